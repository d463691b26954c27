"""Servers and data checks for tests of storage migration to LUNs, NBD, iSCSI and Ceph."""

import hashlib
import os
import re
import signal
from pathlib import Path

from disks import Disks, check, wait_until, why

from lablib import net
from lablib.guest import DISK_MIB
from lablib.loop import Disk

DATA_MIB = 7  # the disk is then no multiple of an LVM extent or a Ceph object
SIZE = (DISK_MIB + DATA_MIB) << 20
LARGER = SIZE + (5 << 20)
PLACES = ("vol1", "single", "san:a", "nbd:disk", "iscsi:1")
# This machine has no kmod, which the Filesystem agent asks for.
MODPROBE = """mkdir /run/tools
printf '#!/bin/sh\\n' >/run/tools/modprobe
chmod 755 /run/tools/modprobe
mount --bind /run/tools /usr/local/sbin"""
IQN = "iqn.2000-01.example.lab:vms"
ISCSI = f"iscsi:{net.COLLECTOR}/{IQN}"
TOOLS = Path(__file__).resolve().parents[3] / "build/tools"  # tests/prepare puts tgtd and tgtadm there
TGT = f"""set -e
PATH="$PATH:{TOOLS}"
mount --make-rprivate /
mount -t tmpfs run /run
tgtd --foreground --iscsi portal={net.COLLECTOR}:3260 &
until tgtadm --lld iscsi --mode target --op new --tid 1 --targetname {IQN}; do sleep 0.2; done
tgtadm --lld iscsi --mode logicalunit --op new --tid 1 --lun 1 --backing-store "$1"
tgtadm --lld iscsi --mode target --op bind --tid 1 --initiator-address ALL
touch "$2"
wait"""


def serve_iscsi(lab, disk):
    """Serves DISK as LUN 1 of the target IQN. Returns the server's pid."""
    ready = lab.dir / "tgt.ready"
    pid = lab.spawn_outside(["unshare", "--mount", "sh", "-c", TGT, "sh", disk, ready], lab.dir / "tgt.log")
    wait_until("tgtd serves", ready.exists, 30)
    return pid


def digest(path):
    """Of the part of a raw disk that the guest never writes."""
    with open(path, "rb") as file:
        file.seek(DISK_MIB << 20)
        return hashlib.sha256(file.read(DATA_MIB << 20)).hexdigest()


def error_of(answer):
    return why(answer.get("operation", answer).get("error"))


class Targets(Disks):
    """A cluster with one VM, web1, whose disk moves."""

    SIZES = {"san:a": LARGER, "san:b": SIZE, "nbd:disk": SIZE, "iscsi:1": LARGER}
    one = data = first = nbd = None

    def prepare(self, san):
        """Adds a volume for each of PLACES, and starts the VM on the node that mounts the exclusive one."""
        for host in self.lab.hosts:
            host.run("sh", "-ec", MODPROBE)
        (san.source / "luns").mkdir()
        for name in "ab":
            san.add(f"luns/{name}", self.blank(f"san:{name}"))
        Disk(self.image("fs")).create(256, 256)
        fs = san.add("fs", self.image("fs"))
        self.serve_nbd(self.blank("nbd:disk"))
        serve_iscsi(self.lab, self.blank("iscsi:1"))
        self.ctl("volume", "add", "san", "--type", "device", "--source", san.source / "luns")
        self.ctl("volume", "add", "nbd", "--type", "network", "--source", f"nbd:{net.COLLECTOR}")
        self.ctl("volume", "add", "iscsi", "--type", "network", "--source", ISCSI)
        self.ctl("volume", "add", "single", "--type", "exclusive", "--source", fs, "--agent",
                 "ocf:heartbeat:Filesystem", f"device={fs}", "fstype=ext4")
        node = self.first = self.ctl("volume", "show", "single")["owner"]
        self.one = self.guest("web1", moves=True, data_mib=DATA_MIB)
        self.data = digest(self.host(node).file("/srv/vol1/web1/disk.raw"))
        self.ctl("vm", "add", self.one.xml)
        self.ctl("vm", "start", "web1", "--node", node)
        self.one.wait_boots(1, 200)

    def image(self, name):
        return self.lab.dir / f"{name.replace(':', '-')}.img"

    def blank(self, name, size=None):
        """A disk that counts as empty, although old data lies between its ends. The copy must replace that too."""
        image, size = self.image(name), size or self.SIZES[name]
        image.touch()
        with open(image, "r+b") as file:
            file.write(bytes(size))
            file.seek(4 << 20)
            file.write(b"x" * max(size - (8 << 20), 0))
        return image

    def serve_nbd(self, image):
        self.nbd = self.lab.spawn_outside(["qemu-nbd", "--persistent", "--shared=0", "--format=raw",
                                           "--export-name=disk", f"--bind={net.COLLECTOR}", image],
                                          self.lab.dir / "nbd.log")

    def kill_nbd(self):
        os.kill(self.nbd, signal.SIGKILL)

    def disk(self):
        return self.disks("web1")[0]

    def move(self, target, blank=True, read=None):
        """BLANK: an existing target is emptied first. READ returns a file with the data of the new disk."""
        if blank and target in self.SIZES:
            self.blank(target)
        words = ("vm", "migrate", "web1", "--disk", f"vda={target}")
        wait_until("the nodes have identified the VM's disk, and the last migration is cleaned up",
                   lambda: not re.search("confirmed the identity|is busy|has not finished",
                                         why(self.ctl(*words, "--dry-run", check=False))), 60)
        self.ctl(*words, deadline_s=120)
        disk = self.disk()
        self.note(f"web1 is on {disk}")
        path = read(disk) if read else self.image(target) if ":" in target else self.host(self.first).file(disk)
        check(digest(path) == self.data, f"{target} has the disk's data")
        check(":" in target or os.path.getsize(path) == SIZE, "the disk has kept its size")

    def migrate(self, method, node):
        """The running VM migrates to NODE by METHOD, "live" or "quick", and keeps writing."""
        lives = self.one.evidence()["lives"]
        done = self.ctl("vm", "migrate", "web1", "--to", node, f"--{method}", deadline_s=120)["operation"]
        check(done["kind"] == f"{method}-migrate" and self.one.hosts() == [node], f"{self.one.hosts()}: {done}")
        self.keeps_all(self.one, lives)
        self.note(f"{method} migration with the disk on {self.disk()}")

    def refused(self, target, reason):
        before = self.disk()
        answer = error_of(self.ctl("vm", "migrate", "web1", "--disk", f"vda={target}", check=False))
        self.note(answer)
        check(reason in answer and self.disk() == before, f"{target} is refused: {reason}")

    def interrupted(self, target, strike):
        """STRIKE hits a copy of the running VM that has begun to write."""
        before, node = self.disk(), self.one.hosts()[0]
        order = self.order("vm", "migrate", "web1", "--disk", f"vda={target}", "--limit", "500K")
        self.at("copy", "web1", node, lambda: None, still=False)
        written = self.one.evidence()["acknowledged_writes"]
        wait_until("the guest writes meanwhile", lambda: self.one.evidence()["acknowledged_writes"] > written + 20, 60)
        strike()
        self.note(error_of(order.end()))
        check(self.disk() == before, "the VM has kept its disk")

    def cancel(self):
        running = [op for op in self.ctl("ops", "list")["operations"] if op["state"] == "running"]
        self.ctl("ops", "cancel", running[0]["id"])

    def files(self):
        """The VM's disk files on the shared volume."""
        return self.host("node1").run("find", "/srv/vol1", "-name", "*.raw", "-o", "-name", "*.img").stdout.split()

    def capacity(self):
        """The size of the disk, as the guest sees it."""
        said = self.host(self.one.hosts()[0]).run("virsh", "domblkinfo", "web1", "vda").stdout
        return int(said.split()[1])

    def text(self, *words):
        return self.host("node1").run("clusterctl", *words).stdout
