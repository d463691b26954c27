"""Reads the example commands of the manual, so that tests can run them as written."""

import pathlib
import re

from trial import check

DOCS = pathlib.Path(__file__).resolve().parents[3] / "docs"


def example_blocks(page, placeholders, section=None):
    """Returns a list of commands for each block: all lines of a shell block, and the lines with a prompt in others."""
    text = re.sub(r"\\\n *", "", (DOCS / page).read_text(encoding="utf-8"))
    if section:
        text = text.partition(f"\n## {section}\n")[2].partition("\n## ")[0]
    for placeholder, value in placeholders.items():
        text = text.replace(placeholder, value)
    blocks = [block.splitlines() if language == "sh" else re.findall(r"^# (.*)", block, re.M)
              for language, block in re.findall(r"^```(\w*)\n(.*?)^```", text, re.M | re.S)]
    check(any(blocks), f"{section or page} has examples")
    return blocks


def examples(page, placeholders):
    """Returns the commands of all the page's blocks."""
    return [command for block in example_blocks(page, placeholders) for command in block]
