"""Checks that the build tree which the tests install matches these sources, and reads how it was configured."""

import contextlib
import functools
import os
import pathlib
import platform
import re
import shlex
import subprocess

from .sources import TOP

TREE = pathlib.Path(os.environ.get("LAB_BUILD", TOP / "build/run")).resolve()
USUAL_OPTIONS = {"--prefix=/usr", "--sysconfdir=/etc", "--localstatedir=/var", "--enable-werror"}
PACKAGES = ["corosync", "libvirt0", "qemu-system-x86"]
VARIABLES = ["LAB_TOKEN_MS", "LAB_TIMED"]


def source_directory():
    """What the tree is a build of, or None if it is not configured."""
    if not (TREE / "Makefile").exists():
        return None
    found = re.search(r"^abs_top_srcdir = (.*)$", (TREE / "Makefile").read_text(encoding="utf-8"), re.MULTILINE)
    return pathlib.Path(found[1]).resolve()


def _output(*command):
    with contextlib.suppress(FileNotFoundError):
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=60).stdout
    return ""


@functools.cache
def environment():
    """What else decides a test's result, besides the sources."""
    options = set(shlex.split(_output(TREE / "config.status", "--config"))) - USUAL_OPTIONS
    return [platform.freedesktop_os_release().get("VERSION_CODENAME", ""), _output("dpkg-query", "-W", *PACKAGES),
            *sorted(options), *(os.environ.get(name, "") for name in VARIABLES)]
