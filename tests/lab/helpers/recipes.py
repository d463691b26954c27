"""Runs the manual's recipes on a lab host, and provides the Debian packages that they install."""

import pathlib
import tempfile

from trial import check
from lablib import debian, guest
from lablib.shell import locked

HOME = "/run/home"
PACKAGES = ("cron", "guestmount", "restic")


def tools() -> pathlib.Path:
    """A Debian tree with PACKAGES, built once. On this machine, guestmount would also install udev, LVM and mdadm."""
    target = guest.CACHE / "recipes/1"  # another name when PACKAGES change
    target.parent.mkdir(parents=True, exist_ok=True)
    with locked(target.parent), tempfile.TemporaryDirectory(dir=target.parent) as work:
        if not target.exists():
            debian.bootstrap(pathlib.Path(work, "root"), "--variant=apt",
                             f"--include={','.join((*PACKAGES, guest.PACKAGE))}", deadline_s=1800)
            pathlib.Path(work, "root").rename(target)
    return target


def install(host, name, script):
    """Gives the commands of type_in() a program."""
    host.file(f"{HOME}/bin").mkdir(parents=True, exist_ok=True)
    host.file(f"{HOME}/bin/{name}").write_text(f"#!/bin/sh -e\n{script}\n", encoding="utf-8")
    host.file(f"{HOME}/bin/{name}").chmod(0o755)


def type_in(host, block, status=0):
    """Runs the lines in one shell, on a terminal where every question gets a yes. Returns the output."""
    host.file(HOME).mkdir(exist_ok=True)
    script = "\n".join(f"{line} || exit" if " && " in line else line for line in block)  # `set -e` ignores these
    host.file(f"{HOME}/block").write_text(f"PATH={HOME}/bin:$PATH\n{script}\n", encoding="utf-8")
    done = host.run("env", "-C", HOME, f"HOME={HOME}", "EDITOR=true", "script", "-qec", "bash -ev block", "/dev/null",
                    input="yes\n" * len(block), check=False, deadline_s=600)
    print(done.stdout, flush=True)
    check(done.returncode == status, f"the block exits with {status}, not {done.returncode}: {block}")
    return done.stdout
