"""The shell commands of docs/install.md. Each block in a numbered step begins with a comment that names its host."""

import collections
import pathlib
import re

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs/install.md"
PLACES = ("a build machine", "every host", "each host with a watchdog, one at a time", "the NAS", "node1")

Block = collections.namedtuple("Block", "place commands")


def steps():
    """{NUMBER: [Block…]}, in the order of the page."""
    found = {}
    for number, text in re.findall(r"^## (\d+)\. (.*?)(?=^## |\Z)", PAGE.read_text(encoding="utf-8"), re.M | re.S):
        found[int(number)] = [_block(one) for one in re.findall(r"^ *```sh\n(.*?)^ *```", text, re.M | re.S)]
    return found


def add_a_node():
    """The block of the page on maintenance that adds a third host."""
    text = PAGE.with_name("maintenance.md").read_text(encoding="utf-8").partition("\n## Add a node\n")[2]
    return _block(re.search(r"^```sh\n(.*?)^```", text, re.M | re.S)[1])


def _block(text):
    comment, *commands = (line.strip() for line in re.sub(r"\\\n *", "", text).splitlines())
    place = comment.removeprefix("# on ")
    if place not in PLACES:
        raise ValueError(f"{PAGE}: '{comment}' must be '# on PLACE', where PLACE is one of {PLACES}")
    return Block(place, commands)
