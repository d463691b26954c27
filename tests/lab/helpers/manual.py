"""Reads the example commands of the manual, so that tests can run them as written."""

import pathlib
import re

from trial import check

DOCS = pathlib.Path(__file__).resolve().parents[3] / "docs"


def examples(page, placeholders):
    """Returns all lines of the page's shell blocks, and the lines with a prompt in its other blocks."""
    text = re.sub(r"\\\n *", "", (DOCS / page).read_text(encoding="utf-8"))
    for placeholder, value in placeholders.items():
        text = text.replace(placeholder, value)
    commands = []
    for language, block in re.findall(r"^```(\w*)\n(.*?)^```", text, re.M | re.S):
        commands += block.splitlines() if language == "sh" else re.findall(r"^# (.*)", block, re.M)
    check(commands, f"{page} has examples")
    return commands
