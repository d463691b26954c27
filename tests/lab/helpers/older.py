"""Builds older versions of clusterd, and installs them on chosen lab hosts."""

import os
import pathlib
import re
import shutil
import subprocess
import sys

SOURCE = pathlib.Path(__file__).resolve().parents[3]
BUILD = pathlib.Path(os.environ.get("LAB_BUILD", SOURCE / "build/run")).resolve()
TRIXIE = pathlib.Path("/var/cache/clusterd-roots/trixie")
CURRENT_LEVEL = int(re.search(r"#define FEATURE_LEVEL (\d+)", (SOURCE / "clusterd/core/event.h").read_text("utf-8"))[1])
LEVEL_6 = "4088aa94"
LEVEL_7 = "3d94991f"
LEVEL_9 = "27472658"
LEVEL_10 = "c5e12064"
PLACE = "/var/lib/clusterd/older"
DAEMON = {"clusterd/clusterd": "/usr/sbin/clusterd"}
AGENTS = {f"agents/{name}": f"/usr/lib/ocf/resource.d/clusterd/{name}" for name in ("VirtualMachine", "SharedVolume")}

PROGRAMS = {**DAEMON, **AGENTS, "clusterctl": "/usr/sbin/clusterctl",
            "clusterd/witness": "/usr/libexec/clusterd/witness",
            "agents/fence-keeper": "/usr/libexec/clusterd/fence-keeper"}


def skip(why):
    print(f"skipped: {why}")
    sys.exit(77)


def build(name, targets, *options, source=SOURCE):
    """A build of SOURCE with these options of configure; only the targets are compiled."""
    tree = BUILD / name
    tree.mkdir(exist_ok=True)
    environment = {**os.environ, "MAKEFLAGS": ""}
    if not (tree / "Makefile").exists():
        subprocess.run([source / "configure", "-q", "--prefix=/usr", "--sysconfdir=/etc", "--localstatedir=/var",
                        *options], cwd=tree, check=True, env=environment)
    subprocess.run(["make", "-s", "-j2", *targets], cwd=tree, check=True, env=environment)
    return tree


def released_source(commit):
    """The sources of a release. Skips the test if this clone lacks the commit."""
    git = ["git", "-c", "safe.directory=*", "-C", SOURCE]
    if subprocess.run([*git, "cat-file", "-e", f"{commit}^{{commit}}"], check=False, capture_output=True).returncode:
        skip("this clone has no history of the released version")
    source = BUILD / f"released-{commit}-source"
    if not (source / "Makefile.in").exists():
        source.mkdir(exist_ok=True)
        text = subprocess.run([*git, "archive", commit], check=True, capture_output=True).stdout
        subprocess.run(["tar", "-x"], cwd=source, input=text, check=True)
        subprocess.run(["./autogen.sh"], cwd=source, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return source


def build_released(commit):
    """The daemon, the agents and clusterctl of a release."""
    return build(f"released-{commit}", PROGRAMS, "CFLAGS=-O0", source=released_source(commit))


def trixie_root():
    """A root of Debian 13 for a host of the lab. Skips the test unless this is Debian 12."""
    if "VERSION_CODENAME=bookworm" not in pathlib.Path("/etc/os-release").read_text(encoding="utf-8"):
        skip("the programs must be built on Debian 12 to run on both releases")
    if not (TRIXIE / "src").exists():
        subprocess.run([SOURCE / "tests/on", "trixie", "true"], check=True)
    return TRIXIE


def put(host, tree, name):
    """A file of that build on the host, beside today's; returns its path there."""
    host.file(PLACE).mkdir(exist_ok=True)
    path = f"{PLACE}/{pathlib.Path(name).name}"
    shutil.copy(tree / name, host.file(path))
    return path


def install(host, tree, files):
    """Puts the files of that build over today's, until remove(). Its clusterd stops."""
    host.service("clusterd", "stop")
    for name, path in files.items():
        host.run("mount", "--bind", put(host, tree, name), path)


def remove(host, files):
    host.service("clusterd", "stop")
    for path in files.values():
        host.run("umount", path)


def forget(host):
    """Its next clusterd is one that has never belonged to a cluster."""
    host.run("sh", "-c", "rm -f /var/lib/clusterd/*.db* /var/lib/clusterd/clusterd.mark* /var/lib/clusterd/crashes")
