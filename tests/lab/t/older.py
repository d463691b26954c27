"""Older versions of clusterd on some hosts of a lab, beside today's on the others."""

import os
import pathlib
import shutil
import subprocess

SOURCE = pathlib.Path(__file__).resolve().parents[3]
RELEASED = "c52f9d1"  # the commit whose data and commands work for ever
LEVEL_6 = "4088aa94"  # a release from before the stored texts were reworded
PLACE = "/var/lib/clusterd/older"
DAEMON = {"clusterd/clusterd": "/usr/sbin/clusterd"}
AGENTS = {f"agents/{name}": f"/usr/lib/ocf/resource.d/clusterd/{name}" for name in ("VirtualMachine", "SharedVolume")}


def build(lab, name, targets, *options, source=SOURCE):
    """A build of SOURCE with these options of configure; only the targets are compiled."""
    tree = lab.build / name
    tree.mkdir(exist_ok=True)
    environment = {**os.environ, "MAKEFLAGS": ""}
    if not (tree / "config.status").exists():
        subprocess.run([source / "configure", "-q", "--prefix=/usr", "--sysconfdir=/etc", "--localstatedir=/var",
                        *options], cwd=tree, check=True, env=environment)
    subprocess.run(["make", "-s", "-j2", *targets], cwd=tree, check=True, env=environment)
    return tree


def has_released(commit=RELEASED):
    """Whether this clone has the history for it."""
    return subprocess.run(["git", "-C", SOURCE, "cat-file", "-e", f"{commit}^{{commit}}"], check=False,
                          stderr=subprocess.DEVNULL).returncode == 0


def build_released(lab, targets, *options, commit=RELEASED, name="released"):
    """A tree is configured only once, so other OPTIONS need another NAME."""
    source = lab.build / f"released-{commit}-source"
    if not (source / "configure").exists():
        source.mkdir(exist_ok=True)
        text = subprocess.run(["git", "-C", SOURCE, "archive", commit], check=True, capture_output=True).stdout
        subprocess.run(["tar", "-x"], cwd=source, input=text, check=True)
        subprocess.run(["./autogen.sh"], cwd=source, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return build(lab, f"{name}-{commit}", targets, *options, source=source)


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
