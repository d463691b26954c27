"""Converts values from a playbook to the form in which the cluster reports them, so that they can be compared.

The units are those of clusterd/common/units.c."""

from __future__ import annotations

import math
import re
from fractions import Fraction

from .clusterctl import Failure

QUANTITY = r"(\d+(?:\.\d+)?) *([A-Za-z]*) *"
DURATION_MS = {name: ms for names, ms in (
    ("ms msec millisecond milliseconds", 1), ("s sec secs second seconds", 1000), ("m min mins minute minutes", 60_000),
    ("h hr hrs hour hours", 3_600_000), ("d day days", 86_400_000), ("w week weeks", 604_800_000),
) for name in names.split()}
SIZE_BYTES: dict[str, int] = {"b": 1, "bytes": 1, **{
    prefix + suffix: (1000 if suffix == "b" else 1024) ** power
    for power, prefix in enumerate("kmgtp", 1) for suffix in ("", "b", "i", "ib")}}
MIB = 1 << 20


def size_bytes(text: str) -> int:
    """Converts a size such as 4G. A number without a unit is in MiB."""
    match = re.fullmatch(QUANTITY, text)
    unit = (match[2].lower() or ("m" if match[1].isdigit() else "")) if match else ""
    if match is None or unit not in SIZE_BYTES:
        raise Failure(f"'{text}' is not a valid size; use a size such as 4G")
    return math.ceil(Fraction(match[1]) * SIZE_BYTES[unit])


def size_mib(text: str) -> int:
    return -(-size_bytes(text) // MIB)


def duration_ms(text: str) -> str:
    """Converts a duration such as 1m30s. Any other text is returned unchanged, for clusterctl to judge."""
    parts = re.findall(QUANTITY, text)
    if not parts or re.sub(QUANTITY, "", text) or any(unit == "M" or unit.lower() not in DURATION_MS
                                                      for _, unit in parts):
        return text
    return str(sum(int(Fraction(number) * DURATION_MS[unit.lower()]) for number, unit in parts))


def setting_text(key: str, value: object) -> str:
    """A VM setting as `vm show` reports it. The empty text stands for no value."""
    if isinstance(value, bool):  # YAML reads yes and no as booleans
        return "yes" if value else "no"
    text = ",".join(map(str, value)) if isinstance(value, list) else "" if value is None else str(value)
    if key == "start_after":
        return text.replace(" ", "")
    unset = {"check": ("none",), "tags": ("none",), "notes": ("none",),
             "backup": ("default",), "backup_to": ("none", "default")}
    if key in unset:
        return "" if text in unset[key] else text
    return duration_ms(text) if key.endswith("_ms") else text.lower()
