"""Helpers for tests of `vm create` and `vm clone`.

Their guest is one boot sector, which stores a mark in the CMOS memory and halts. The mark shows what the VM's real
firmware has booted."""

import json
import os
import pathlib
import tempfile

from trial import check, run, wait_until
from vms import Cluster

__all__ = ["FROM_DISK", "FROM_MEDIUM", "KEY", "MIB", "SERVER", "SMALL", "VOLUMES", "Creating", "boot_sector", "check",
           "wait_until", "write_image", "write_iso"]

VOLUMES = "/var/lib/clusterd/volumes"
SERVER = "127.0.0.1:8099"
MIB = 1 << 20
CMOS_CELL, FROM_DISK, FROM_MEDIUM = 0x71, 0xD1, 0xCD
SMALL = ("--memory", "64M", "--cpus", "1")
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPYP1FnnVvpOMvS5cBjyvrMvtUOWEIaxM0Yf8kqiQ1vM bob's \"key\": #1"
# These copy slowly, so that a test can act during a copy.
SLOW_QEMU_IMG = """#!/bin/sh
[ "$1 $2" != "convert -n" ] || { shift; set -- convert -m 1 -r 1M "$@"; }
exec /usr/bin/qemu-img "$@"
"""
SLOW_QEMU_NBD = """#!/bin/sh
for image; do :; done
exec /usr/bin/qemu-nbd --allocation-depth --object throttle-group,id=slow,x-bps-total=8388608 --image-opts \\
    "driver=throttle,throttle-group=slow,file.driver=$2,file.file.filename=$image"
"""
SLOW_COMMAND = """exec </dev/null >/run/slow/output 2>&1
PATH=/run/slow:$PATH setsid -w sh -c 'echo $$ >/run/slow/pid; exec clusterctl "$@"' sh "$@"
echo $? >/run/slow/status"""


def boot_sector(mark):
    code = bytes([0xB0, CMOS_CELL, 0xE6, 0x70, 0xB0, mark, 0xE6, 0x71, 0xFA, 0xF4, 0xEB, 0xFD])
    return code.ljust(510, b"\0") + b"\x55\xaa"


def write_image(path, form="qcow2", mib=6):
    """Writes a bootable image with a hole in it, and returns its contents."""
    data = boot_sector(FROM_DISK) + os.urandom(MIB - 512) + bytes(MIB) + os.urandom((mib - 2) * MIB)
    with tempfile.NamedTemporaryFile() as raw:
        raw.write(data)
        raw.flush()
        run("qemu-img", "convert", "-f", "raw", "-O", form, raw.name, path)
    return data


def write_iso(path):
    with tempfile.TemporaryDirectory() as tree:
        pathlib.Path(tree, "boot").write_bytes(boot_sector(FROM_MEDIUM).ljust(2048, b"\0"))
        run("xorriso", "-as", "mkisofs", "-quiet", "-b", "boot", "-no-emul-boot", "-o", f"{tree}.iso", tree)
    path.write_bytes(pathlib.Path(f"{tree}.iso").read_bytes())
    os.unlink(f"{tree}.iso")


class Creating(Cluster):
    def say(self, *words, node="node1"):
        """Runs clusterctl as a person would; returns its exit status and all that it printed."""
        done = self.host(node).run("clusterctl", *words, check=False, deadline_s=180)
        self.note(f"clusterctl {' '.join(words)}\n{done.stdout}{done.stderr}")
        return done.returncode, done.stdout + done.stderr

    def does(self, *words, node="node1"):
        status, said = self.say(*words, node=node)
        check(status == 0, f"the command has failed: {said}")
        return said

    def refuses(self, reason, *words, node="node1"):
        before = self.files(node)
        status, said = self.say(*words, node=node)
        check(status != 0 and reason in said, f"expected a refusal with '{reason}': {said}")
        check(self.files(node) == before, f"a refused command has left {self.files(node) - before}")

    def serve_over_http(self, directory):
        """Serves a directory of node1 at SERVER."""
        host = self.host("node1")
        host.run("setsid", "-f", "sh", "-c", f"exec busybox httpd -f -p {SERVER} -h {directory} <&- >/dev/null 2>&1")
        wait_until("the server listens", lambda: SERVER in host.run("ss", "-ltn").stdout, 30)

    def begin_slowly(self, *words, node="node1"):
        """Returns once the command is copying. It leads a process group, like a command in a terminal."""
        host = self.host(node)
        host.run("sh", "-ec", "rm -rf /run/slow; mkdir /run/slow")
        for program, script in (("qemu-img", SLOW_QEMU_IMG), ("qemu-nbd", SLOW_QEMU_NBD)):
            host.file(f"/run/slow/{program}").write_text(script, encoding="ascii")
            host.file(f"/run/slow/{program}").chmod(0o755)
        host.run("setsid", "-f", "sh", "-c", SLOW_COMMAND, "sh", *words)
        output = host.file("/run/slow/output")
        wait_until("the command is copying", lambda: output.exists() and "copying" in output.read_text("utf-8"), 60)

    def signal_slow_command(self, name, node="node1", group=True):
        self.host(node).run("sh", "-c", f"kill -{name} {'-' if group else ''}$(cat /run/slow/pid)")

    def signal_worker(self, name, node="node1", group=True):
        """Signals the process in which clusterd runs the slow command."""
        pid = self.host(node).run("pgrep", "-f", "^/usr/sbin/clusterctl _create").stdout.strip()
        self.host(node).run("sh", "-c", f"kill -{name} {'-' if group else ''}{pid}")

    def end_slow_command(self, node="node1"):
        """Returns its exit status and output."""
        status = self.host(node).file("/run/slow/status")
        wait_until("the command has ended", lambda: status.exists() and status.read_text("ascii"), 120)
        said = self.host(node).file("/run/slow/output").read_text("utf-8")
        self.note(said)
        return int(status.read_text("ascii")), said

    def show(self, name, node="node1"):
        return self.ctl("vm", "show", name, node=node)

    def definition(self, name):
        return self.host("node1").run("clusterctl", "vm", "show", "--domain", name).stdout

    def files(self, node="node1"):
        """The paths of all files and directories on the volumes, with the records of creations but no others."""
        root = self.host(node).file(VOLUMES)
        paths = {str(path.relative_to(root)) for path in root.glob("*/**/*")}
        return {path for path in paths if "/.clusterd" not in path or "/new-disks/" in path or "/clone-" in path}

    def monitor(self, name, line):
        host = self.host(self.show(name)["node"])
        return host.run("virsh", "-q", "qemu-monitor-command", "--hmp", name, line, deadline_s=60).stdout

    def boots(self, name, mark):
        def read_mark():
            self.monitor(name, f"o /b 0x70 {CMOS_CELL}")
            return int(self.monitor(name, "i /b 0x71").split("=")[1], 16)
        wait_until(f"{name} has booted the sector with mark {mark:#x}", lambda: read_mark() == mark, 90, 1)

    def disk(self, name, number=0):
        """The path of one of the VM's disks."""
        return [path for path in self.show(name)["disks"]
                if not path.endswith(".iso") and "/firmware/" not in path][number]

    def contents(self, path, node="node1"):
        host = self.host(node)
        host.run("qemu-img", "convert", "-U", "-O", "raw", path, "/run/contents")
        return host.file("/run/contents").read_bytes()

    def cloud_init(self, name, file):
        """Parses a file on the VM's cloud-init image."""
        image, = [path for path in self.show(name)["disks"] if path.endswith(".iso")]
        host = self.host("node1")
        host.run("xorriso", "-osirrox", "on", "-indev", image, "-extract", f"/{file}", f"/run/{file}")
        return json.loads(host.file(f"/run/{file}").read_text(encoding="utf-8").removeprefix("#cloud-config\n"))
