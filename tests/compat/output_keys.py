"""Reduces the output of clusterctl to the set of keys that programs may rely on.

JSON           operations[].id, and operations[].id:string unless it is null
XML            operations/operation, operations/operation@id
metrics        clusterd_vm_up:gauge, clusterd_vm_up{vm}
configuration  volumes/volume[vol1]@source=/srv/vol1: with values, but without the contents of a domain
"""

import json
import re
from xml.etree import ElementTree

JSON_TYPES = {str: "string", int: "number", float: "number", bool: "boolean", list: "array", dict: "object"}


def json_keys(value, path=""):
    keys = {path, f"{path}:{JSON_TYPES[type(value)]}" if value is not None else path} if path else set()
    if isinstance(value, list):
        return keys.union(*(json_keys(item, path + "[]") for item in value))
    if isinstance(value, dict):
        return keys.union(*(json_keys(item, f"{path}.{name}".lstrip(".")) for name, item in value.items()))
    return keys


def xml_keys(element, path=""):
    keys = {f"{path}@{name}" for name in element.attrib} | {path or element.tag}
    return keys.union(*(xml_keys(child, f"{path}/{child.tag}".lstrip("/")) for child in element))


def configuration_keys(element, path=""):
    if element.tag == "domain":
        return {path}
    if "name" in element.attrib:
        path += f"[{element.get('name')}]"
    keys = {f"{path}@{name}={value}" for name, value in element.attrib.items() if name != "name"}
    return keys.union({path or element.tag},
                      *(configuration_keys(child, f"{path}/{child.tag}".lstrip("/")) for child in element))


def metric_keys(text):
    keys = {f"{name}:{kind}" for name, kind in re.findall(r"^# TYPE (\w+) (\w+)$", text, re.M)}
    for name, labels in re.findall(r"^(\w+)(\{.*\})? \S+$", text, re.M):
        keys |= {name} | {f"{name}{{{label}}}" for label in re.findall(r'(\w+)="', labels)}
    return keys


def output_keys(text):
    """The keys of all complete documents in TEXT; none for text that is meant for people."""
    if text.startswith("# HELP"):
        return metric_keys(text)
    keys = set()
    try:
        if text.startswith("<?xml"):
            for document in re.split(r"^(?=<\?xml)", text, flags=re.M)[1:]:
                root = ElementTree.fromstring(document)
                keys |= configuration_keys(root) if root.tag == "configuration" else xml_keys(root)
        while text.startswith("{"):
            document, end = json.JSONDecoder().raw_decode(text)
            keys |= json_keys(document)
            text = text[end:].lstrip()
    except (ValueError, ElementTree.ParseError):
        pass  # the last document of a command that is still running
    return keys


def without_implied(keys):
    """A sorted list without the keys that follow from longer ones, as vm and vm:object follow from vm.name."""
    implied = {key[:match.start()] + suffix for key in keys for match in re.finditer(r"[.:/@{]|\[\]", key.split("=")[0])
               for suffix in ("", {".": ":object", "[]": ":array"}.get(match[0], ""))}
    return sorted(keys - implied)
