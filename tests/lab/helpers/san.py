"""Simulated SAN disks that all lab hosts share.

The lab has neither a SCSI target nor a device mapper. The disks are loop devices, which fake sysfs entries on each host
present as LUNs."""

import json
import os
import pathlib
import shutil

from targets import IQN, ISCSI, serve_iscsi
from trial import run

from lablib import guest, net
from lablib.loop import Disk

SHOW = """set -e
mountpoint -q /sys/dev/block || mount -t tmpfs none /sys/dev/block
mkdir -p /sys/dev/block/$1
echo naa.$2 >/sys/dev/block/$1/wwid"""


class San:
    TYPE, SOURCE = "block", "<source dev='{}'/>"

    def __init__(self, trial):
        self.trial = trial
        self.source = pathlib.Path(f"/dev/{trial.lab.name}-san")
        self.devices = []
        self.disks = {}  # name: its number in the kernel, and its world wide name

    def __enter__(self):
        self.source.mkdir()
        return self

    def __exit__(self, *_):
        for device in self.devices:
            os.chmod(device, 0o660)
        run("rm", "-r", self.source)

    def attach(self, image):
        device = Disk(image).attach()
        self.devices.append(device)
        os.chmod(device, 0o666)  # a host that a VM has left takes it from QEMU's user, here on all hosts
        return device

    def add(self, name, image, hosts=None):
        """IMAGE becomes a disk that is called NAME on all hosts, and known by its own name on HOSTS."""
        device = self.attach(image)
        number = pathlib.Path(f"/sys/class/block/{device[5:]}/dev").read_text(encoding="ascii").strip()
        (self.source / name).symlink_to(device)
        self.disks[name] = (number, f"600a0b80{len(self.disks):08x}")
        for host in hosts or self.trial.lab.hosts:
            self.show(host, name)
        return str(self.source / name)

    def show(self, host, name, wwid=None):
        """HOST sees the disk; with WWID another one."""
        host.run("sh", "-c", SHOW, "sh", self.disks[name][0], wwid or self.disks[name][1])

    def guest(self, name, **options):
        """A guest whose disk lies there."""
        trial = self.trial
        one = trial.guest(name, **options)
        host = trial.host("node1")
        image = trial.lab.dir / f"{name}.img"
        shutil.copy(host.file(f"/srv/vol1/{name}/disk.raw"), image)
        device = self.add(name, image)
        xml = host.file(f"/srv/vol1/{name}/{name}.xml")
        text = xml.read_text(encoding="ascii").replace("<disk type='file'", f"<disk type='{self.TYPE}'")
        file = f"/var/lib/clusterd/volumes/vol1/{name}/disk.raw"
        xml.write_text(text.replace(f"<source file='{file}'/>", self.SOURCE.format(device)), encoding="ascii")
        self.lies_at(name, None, self.seen(image))
        return one

    def seen(self, image):
        """What has the disk's data, on all hosts; the folder is gone when the lab is judged."""
        return Disk(image).device()

    def lies_at(self, name, host, path):
        """Where the guest's disk is looked at in the end; path: None if nowhere."""
        known = guest.guests(self.trial.lab)
        known[name]["disk"] = [host, str(path)] if path else None
        (self.trial.lab.dir / "guests.json").write_text(json.dumps(known), encoding="ascii")


class Server(San):
    """A server on the lab's network: QEMU itself opens its disks, by NBD."""

    TYPE, SOURCE = "network", f"<source protocol='nbd' name='{{}}'><host name='{net.COLLECTOR}'/></source>"

    def __init__(self, trial):
        super().__init__(trial)
        self.source = f"nbd:{net.COLLECTOR}"
        self.pid = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        pass  # it ends with the lab

    def add(self, name, image, hosts=None):
        self.disks[name] = Disk(image).attach()
        self.serve(name)
        return name

    def serve(self, name):
        """One disk, to any number of clients: in a live migration it has two."""
        lab = self.trial.lab
        self.pid = lab.spawn_outside(["qemu-nbd", "--persistent", "--shared=0", "--format=raw", "--cache=none",
                                      f"--export-name={name}", f"--bind={net.COLLECTOR}", self.disks[name]],
                                     lab.dir / "nbd.log")


class Target(Server):
    """An iSCSI target on the lab's network, with one LUN: QEMU itself logs in."""

    SOURCE = f"<source protocol='iscsi' name='{IQN}/1'><host name='{net.COLLECTOR}'/></source>"

    def __init__(self, trial):
        super().__init__(trial)
        self.source = ISCSI

    def serve(self, name):
        self.pid = serve_iscsi(self.trial.lab, self.disks[name])


# What LVM's programs print and do, with one group on one LUN. Each host has its own /dev/GROUP, as with device mappers.
LVM = """#!/bin/sh
for about; do :; done
case ${0##*/} in
vgs) [ "$about" = GROUP ] && echo '  8388608|0||PHYSICAL' ;;
lvs) [ "${about%/*}" = /dev/GROUP ] && echo "  1-${about##*/}|-wi-------|PHYSICAL(0)" ;;
lvchange)
    echo "$*" >>/run/lvm.log
    case $2 in y) ln -s DEVICE "/dev/$about" ;; n) rm "/dev/$about" ;; esac ;;
esac
"""
PLANT = """set -e
mount -t tmpfs none /dev/$1
mkdir /run/lvm
cat >/run/lvm/vgs
chmod 755 /run/lvm/vgs
ln -s vgs /run/lvm/lvs
ln -s vgs /run/lvm/lvchange
mount --bind /run/lvm /usr/local/sbin"""


class Group(San):
    """An LVM group of the hosts; its volumes are where somebody has activated them."""

    def add(self, name, image, hosts=None):
        """As with real LVM, only the physical volume has a WWN."""
        empty = self.trial.lab.dir / f"{name}-physical.img"
        empty.write_bytes(bytes(1 << 20))
        physical = os.path.realpath(super().add(name, empty, hosts))
        (self.source / name).unlink()
        text = LVM.replace("GROUP", self.source.name).replace("PHYSICAL", physical)
        text = text.replace("DEVICE", self.attach(image))
        for host in hosts or self.trial.lab.hosts:
            host.run("sh", "-c", PLANT, "sh", self.source.name, input=text)
        return str(self.source / name)

    def said(self, host):
        """What LVM was told to do there."""
        log = host.file("/run/lvm.log")
        return log.read_text(encoding="ascii").splitlines() if log.exists() else []
