"""Guests that run Debian's programs (lablib/programs.py)."""

import json
import shutil

from vms import check
from lablib import guest, programs

__all__ = ["BALLOON", "REAL_AGENT", "add", "events", "shell"]

BALLOON = ("<memballoon model='none'/>", "<memballoon model='virtio'><stats period='5'/></memballoon>")
REAL_AGENT = ("</devices>", f"{guest.AGENT}\n  </devices>")


def add(t, name, needs, script, changes=(), **options):
    """Adds a stopped VM that has the programs NEEDS and runs SCRIPT. CHANGES: (old, new) texts in its definition."""
    one = t.guest(name, **options)
    directory = t.lab.any_host().file(f"/srv/vol1/{name}")
    shutil.copy(t.lab.dir / "guests/usr/share/lab-guest/initrd", directory)
    programs.append(directory / "initrd", needs, script)
    text = (directory / f"{name}.xml").read_text(encoding="ascii")
    for old, new in [("/usr/share/lab-guest/initrd", f"/var/lib/clusterd/volumes/vol1/{name}/initrd"), *changes]:
        check(old in text, f"the definition contains {old}")
        text = text.replace(old, new, 1)
    (directory / f"{name}.xml").write_text(text, encoding="ascii")
    t.ctl("vm", "add", one.xml)
    return one


def shell(t, one, command, node="node1"):
    """The output of COMMAND in the guest; empty if the guest does not answer."""
    return t.host(node).run(*programs.shell_command(one.address), input=f"{command}\nexit\n", check=False).stdout


def events(t, *options):
    lines = t.host("node1").run("clusterctl", "--json", "events", "--since", "1d", *options).stdout.splitlines()
    return [json.loads(line) for line in lines]
