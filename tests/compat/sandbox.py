"""Isolates clusterctl from this machine, so that commands such as `cluster setup` are safe to run, even as root.

The test gets its own network, mount table and host name. Directories with a host's configuration, state and sockets
are replaced by empty ones, and programs that would inspect or change a host are replaced by the script `mock`.
"""

import os
import pathlib
import re
import socket
import subprocess
import sys

from desk import in_own_network

HERE = pathlib.Path(__file__).resolve().parent
EMPTIED = ("/run", "/etc/corosync", "/var/lib/clusterd")
# These only work on the files that they are given. cib is built only where Pacemaker's libraries are installed.
REAL_PROGRAMS = ("cli/validate/page", "cli/import/cib", "agents/import/import")
MOCKED_PROGRAMS = ("disks", "host", "replica", "replicas", "ssh", "virsh")


def unshare():
    """Restarts this program in its own namespaces."""
    in_own_network("--mount", "--uts", env="COMPAT_SANDBOX")


def libexec_directory(build):
    """Where the clusterctl of that build looks for its helper programs."""
    variables = dict(re.findall(r"^(\w+) = (.*)$", (build / "Makefile").read_text(encoding="utf-8"), re.M))
    path, replaced = "$(pkglibexecdir)", 1
    while replaced:
        path, replaced = re.subn(r"\$[({](\w+)[)}]", lambda match: variables[match[1]], path)
    if f"{path}/host\0".encode() not in (build / "clusterctl").read_bytes():
        sys.exit(f"clusterctl does not run {path}/host, so that program cannot be mocked")
    return pathlib.Path(path)


def mount_empty(path, scratch):
    """Mounts a tmpfs at PATH. A missing mount point is added by a read-only overlay, not created on this machine."""
    if not path.exists():
        parent = next(parent for parent in path.parents if parent.exists())
        layer = scratch / str(path).replace("/", "_")
        (layer / path.relative_to(parent)).mkdir(parents=True)
        subprocess.run(["mount", "-n", "-t", "overlay", "-o", f"lowerdir={layer}:{parent}", "none", parent], check=True)
    subprocess.run(["mount", "-n", "-t", "tmpfs", "none", path], check=True)


def isolate(build, scratch):
    """Sets up the namespaces of unshare() for that build. SCRATCH is a directory that lasts as long as the test."""
    libexec = libexec_directory(build)
    socket.sethostname("node1")
    for path in (*EMPTIED, libexec):
        mount_empty(pathlib.Path(path), scratch)
    for program in REAL_PROGRAMS:
        (libexec / os.path.basename(program)).symlink_to(build / program)
    for program in MOCKED_PROGRAMS:
        (libexec / program).symlink_to(HERE / "mock")
    agents = scratch / "ocf/resource.d/clusterd"  # for vm migrate --from-host
    agents.mkdir(parents=True)
    (agents / "VirtualMachine").symlink_to(HERE / "mock")
    os.environ.update(PATH=f"{libexec}:{build}:{HERE.parent / 'cli'}:{os.environ['PATH']}", TMPDIR=str(scratch),
                      BUILD=str(build), TESTS=str(HERE.parent), TZ="UTC", OCF_ROOT=str(scratch / "ocf"))
