"""Compares clusterctl's output with its schemas. It is stricter than the JSON Schema: each member must be described.

The jsonschema package is too slow for every output of every test. tests/schema/commands checks that it agrees."""
import json
import os
import pathlib
import re
import subprocess

TOP = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("top_builddir") or os.environ.get("LAB_BUILD") or TOP / "build/run").resolve()
SCHEMA = json.loads((TOP / "xml/output/clusterctl.schema.json").read_text("utf-8"))
COMMANDS = SCHEMA["x-commands"]
FAILURE = {"$ref": "#/$defs/Failure"}
TYPE_NAMES = {str: "string", int: "integer", float: "number", bool: "boolean", type(None): "null", list: "array",
              dict: "object"}
TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$"


class Mismatch(AssertionError):
    def __init__(self, text, path=(), is_near=True):
        super().__init__(text)
        self.text, self.path, self.is_near = text, path, is_near

    def __str__(self):
        return f"{'.'.join(map(str, self.path)) or 'the output'} {self.text}"


def definition(reference):
    return SCHEMA["$defs"][reference["$ref"].rpartition("/")[2]]


def check_alternatives(value, schemas, path):
    mismatches = []
    for schema in schemas:
        try:
            return check_value(value, schema, path)
        except Mismatch as mismatch:
            mismatches.append(mismatch)
    raise max(mismatches, key=lambda mismatch: (len(mismatch.path), mismatch.is_near))


def check_object(value, schema, path):
    members = schema.get("properties", {})
    for key, member in value.items():
        if key not in members and "additionalProperties" not in schema:
            raise Mismatch("is not described", (*path, key), is_near=not members.keys().isdisjoint(value))
        check_value(member, members.get(key) or schema["additionalProperties"], (*path, key))
    for key in schema.get("required", ()):
        if key not in value:
            raise Mismatch("is missing", (*path, key))


def check_string(value, schema, path):
    pattern = TIME if "format" in schema else schema.get("pattern")
    if pattern and not re.match(pattern, value):
        raise Mismatch(f"is {value!r}, which does not match {pattern}", path)
    if "\n" in value and "x-multiline" not in schema:
        raise Mismatch("has several lines, so its type must be text", path)


def check_value(value, schema, path=()):
    if "$ref" in schema:
        return check_value(value, definition(schema), path)
    if "anyOf" in schema:
        return check_alternatives(value, schema["anyOf"], path)
    if "enum" in schema:
        if value not in schema["enum"]:
            raise Mismatch(f"is {json.dumps(value)}, not one of {', '.join(schema['enum'])}", path)
        return None
    kind, allowed = TYPE_NAMES[type(value)], schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    if kind not in allowed and not (kind == "integer" and "number" in allowed):
        raise Mismatch(f"is {json.dumps(value)[:60]}, not {' or '.join(allowed)}", path, is_near=False)
    if kind == "object":
        check_object(value, schema, path)
    elif kind == "array":
        for index, item in enumerate(value):
            check_value(item, schema["items"], (*path, index))
    elif kind == "string":
        check_string(value, schema, path)
    elif kind == "integer" and value < schema.get("minimum", value):
        raise Mismatch(f"is {value}, which is negative", path)
    return None


def name_of(command, output):
    """Such as "vm backup", "vm backup --list" or "vm backup VM..."."""
    return " ".join([command, *filter(None, [output.get("option"), "severalVms" in output and "VM..."])])


def possible_outputs(words):
    """Returns {name: entry of x-commands} for the arguments of clusterctl."""
    words = words[:words.index("--")] if "--" in words else words
    options = {word.partition("=")[0] for word in words if word.startswith("--")}
    plain = [word for before, word in zip(["", *words], words) if not word.startswith("--") and before != "--timeout"]
    command = next((name for name in (" ".join(plain[:n]) for n in (3, 2, 1)) if name in COMMANDS), None)
    outputs = COMMANDS.get(command, [])
    chosen = [output for output in outputs if output.get("option") in options][:1]
    return {name_of(command, output): output for output in outputs
            if output in chosen or "severalVms" in output or not (chosen or "option" in output)}


def parse_documents(text):
    """Returns (document, whether it has one line) for each one."""
    documents, text = [], text.lstrip()
    while text:
        try:
            document, end = json.JSONDecoder().raw_decode(text)
        except ValueError:
            raise Mismatch(f"is not JSON: {text[:80]!r}") from None
        documents.append((document, "\n" not in text[:end]))
        text = text[end:].lstrip()
    return documents


def is_failure(document):
    return isinstance(document, dict) and document.keys() - {"notices"} == {"error"}


def check_documents(documents, output):
    if len(documents) > 1 and output["form"] not in ("lines", "stream"):
        raise Mismatch(f"has {len(documents)} documents")
    for document, has_one_line in documents:
        if isinstance(document, dict) and "notices" in document:
            document = dict(document)
            check_value(document.pop("notices"), SCHEMA["properties"]["notices"], ("notices",))
        if is_failure(document):
            check_value(document, FAILURE)
        elif "schema" not in output or (output["form"] == "lines" and not has_one_line):
            raise Mismatch(f"is unexpected: {json.dumps(document)[:80]}")
        else:
            check_value(document, output["schema"])


def check_json(outputs, text):
    documents, mismatches = parse_documents(text), []
    for name, output in outputs.items():
        try:
            check_documents(documents, output)
        except Mismatch as mismatch:
            mismatches.append(mismatch)
            continue
        has_result = any(not is_failure(document) for document, _ in documents)
        return name if has_result or (output["form"] == "nothing" and not documents) else None
    raise max(mismatches, key=lambda mismatch: (len(mismatch.path), mismatch.is_near))


def check_xml(text):
    for document in re.split(r"(?m)^(?=<\?xml )", text)[1:] or filter(None, [text]):
        grammar = "configuration" if re.search(r"(?m)^<configuration ", document) else "status"
        done = subprocess.run([BUILD / "tests/cli/check_xml", TOP / f"xml/{grammar}.rng"], input=document, text=True,
                              capture_output=True, check=False)
        if done.returncode != 0:
            raise Mismatch(f"does not match {grammar}.rng: {done.stderr[:500]}")


def check(words, text):
    """Raises a Mismatch unless clusterctl may print the text for these arguments.

    Returns the name of the output that the text is, or None for a mere error and for what is not JSON."""
    outputs = possible_outputs(words) or {None: {"form": "nothing"}}
    given = set(words[:words.index("--")] if "--" in words else words)
    if given & {"--help", "-h", "help", "--version"} or any(output["form"] == "bytes" for output in outputs.values()):
        return None
    try:
        if "--json" in given:
            return check_json(outputs, text)
        if "--xml" in given:
            check_xml(text)
    except Mismatch as mismatch:
        command = " ".join(words)[:200]
        raise Mismatch(f"of `clusterctl {command}` differs from xml/output/*.schema: {mismatch}") from None
    return None


def outputs_of_lab_tests():
    """Returns {lab test: the names of the outputs that it must validate}."""
    lines = (TOP / "tests/schema/in_lab.txt").read_text("utf-8").splitlines()
    rows = (line.partition(": ") for line in lines if not line.startswith("#"))
    return {test: set(names.split(", ")) for test, _, names in rows}
