"""Translates the files *.schema (README.md) to one JSON Schema."""
import re
import shlex

DESCRIPTION = (
    "What `clusterctl --json` prints. Later versions may add members and values. `x-commands` lists the outputs of "
    "each command: the first one whose `option` was given applies, or else the one without an option; `severalVms` "
    "marks the output for several VMs. `form` is `document`, `lines` (one document per line), `stream` (any number of "
    "documents), `nothing` or `bytes` (not JSON). Any command may print a Failure instead, and any document may have "
    "`notices`.")
NOTICES = {"description": "Warnings that would otherwise go to standard error.",
           "type": "array", "items": {"type": "string", "x-multiline": True}}
SIMPLE_TYPES = {
    "string": {"type": "string"},
    "text": {"type": "string", "x-multiline": True},
    "time": {"type": "string", "format": "date-time"},
    "id": {"type": "string", "pattern": "^[0-9]+$"},
    "count": {"type": "integer", "minimum": 0},
    **{name: {"type": name} for name in ("integer", "number", "boolean", "null")},
}
REFERENCE = "#/$defs/"


class SourceError(Exception):
    pass


def name_of(reference):
    return reference["$ref"].removeprefix(REFERENCE)


def alternatives(schema):
    """The schemas of a union, or else the schema itself, each with a single type."""
    if isinstance(schema.get("type"), list):
        return [{**schema, "type": schema["type"][0]}, {"type": "null"}]
    return schema.get("anyOf", [schema])


def described(schema, description):
    return {"description": description, **schema} if description else schema


def parse_type(text):
    tokens = re.findall(r"<[^>]*>|\w+|\S", text)

    def take():
        if not tokens:
            raise SourceError(f"the type '{text}' is incomplete")
        return tokens.pop(0)

    def single():
        token = take()
        if token in ("[", "{"):
            inner = union()
            if take() != {"[": "]", "{": "}"}[token]:
                raise SourceError(f"'{token}' is not closed in '{text}'")
            return {"type": "array", "items": inner} if token == "[" else \
                {"type": "object", "additionalProperties": inner}
        if token.startswith("<"):
            return {"enum": shlex.split(token[1:-1])}
        return SIMPLE_TYPES.get(token) or {"$ref": REFERENCE + token}

    def union():
        choices = [single()]
        while tokens[:1] == ["|"]:
            take()
            choices.append(single())
        if choices[1:] == [SIMPLE_TYPES["null"]] and "type" in choices[0]:
            return {**choices[0], "type": [choices[0]["type"], "null"]}
        return {"anyOf": choices} if choices[1:] else choices[0]

    schema = union()
    if tokens:
        raise SourceError(f"unexpected '{tokens[0]}' in '{text}'")
    return schema


def parse_members(lines):
    """Returns {name: (schema, is required)}."""
    members = {}
    for line in lines:
        match = re.fullmatch(r" +(\w+\??(?:, \w+\??)*): (.+?)(?:  # (.+))?", line)
        if not match:
            raise SourceError(f"not a member: '{line.strip()}'")
        for name in match[1].split(", "):
            if name.rstrip("?") in members:
                raise SourceError(f"the member '{name}' is repeated")
            members[name.rstrip("?")] = (described(parse_type(match[2]), match[3]), not name.endswith("?"))
    return members


class Reader:
    def __init__(self):
        self.definitions, self.members, self.bases, self.commands = {}, {}, {}, {}

    def read_paragraph(self, lines):
        description = " ".join(line[2:] for line in lines if line.startswith("# "))
        lines = [line for line in lines if not line.startswith("# ")]
        if all(line.startswith("clusterctl ") for line in lines):
            for line in lines:
                self.read_commands(line)
        elif alias := re.fullmatch(r"([A-Z]\w*) = (.+)", " ".join(lines)):
            self.define(alias[1], described(parse_type(alias[2]), description))
        elif head := re.fullmatch(r"([A-Z]\w*)(?: extends (\w+(?:, \w+)*))?(?: as (\w+))?", lines[0]):
            name, bases, element = head.groups()
            self.define(name, described({"type": "object", **({"x-xml": element} if element else {})}, description))
            self.members[name], self.bases[name] = parse_members(lines[1:]), bases.split(", ") if bases else []
        else:
            raise SourceError("this is neither a definition nor a list of commands")

    def define(self, name, schema):
        if name in self.definitions:
            raise SourceError(f"'{name}' is defined twice")
        self.definitions[name] = schema

    def read_commands(self, line):
        match = re.fullmatch(r"clusterctl (.+) -> (?:(nothing|bytes)|(?:(lines|stream) )?(.+))", line)
        if not match:
            raise SourceError(f"not a command's output: '{line}'")
        output = {"form": match[2] or match[3] or "document", **({"schema": parse_type(match[4])} if match[4] else {})}
        for command in match[1].split(", "):
            name, option, several = re.fullmatch(r"(.+?)(?: (--\S+)| (VM\.\.\.))?", command).groups()
            condition = {"option": option} if option else {"severalVms": True} if several else {}
            self.commands.setdefault(name, []).append({**condition, **output})

    def all_members(self, name):
        if name not in self.members:
            raise SourceError(f"the object '{name}' is extended, but not defined")
        inherited = [member for base in self.bases[name] for member in self.all_members(base).items()]
        return dict(inherited) | self.members[name]

    def schema(self):
        for name in self.members:
            members = self.all_members(name)
            self.definitions[name]["properties"] = {key: schema for key, (schema, _) in members.items()}
            self.definitions[name]["required"] = [key for key, (_, is_required) in members.items() if is_required]
        commands = {name: sorted(outputs, key=lambda output: "option" not in output)
                    for name, outputs in sorted(self.commands.items())}
        documents = {name_of(choice) for outputs in commands.values() for output in outputs if "schema" in output
                     for choice in alternatives(output["schema"]) if "$ref" in choice}
        return {
            "$schema": "https://json-schema.org/draft/2020-12/schema",
            "$comment": "Generated by xml/output/generate from xml/output/*.schema.",
            "title": "The output of clusterctl",
            "description": DESCRIPTION,
            "properties": {"notices": NOTICES},
            "anyOf": [{"$ref": REFERENCE + name} for name in sorted({"Failure", *documents})],
            "x-commands": commands,
            "$defs": dict(sorted(self.definitions.items())),
        }


def read(paths):
    reader = Reader()
    for path in paths:
        text = path.read_text("utf-8")
        for paragraph in re.finditer(r"(?:.+\n?)+", text):
            try:
                reader.read_paragraph(paragraph[0].splitlines())
            except SourceError as error:
                line = text.count("\n", 0, paragraph.start()) + 1
                raise SourceError(f"{path}:{line}: {error}") from error
    schema = reader.schema()
    undefined = set(re.findall(f"'{re.escape(REFERENCE)}(.*?)'", repr(schema))) - set(schema["$defs"])
    if undefined:
        raise SourceError(f"not defined: {', '.join(sorted(undefined))}")
    return schema
