"""Disks that are files: a file system in a loop device, so that a power cut can lose what was not synced."""

import contextlib
import os
import pathlib

from .shell import run, wait_until


class Disk:
    def __init__(self, image, filesystem="ext4"):
        self.image, self.filesystem = pathlib.Path(image), filesystem

    def create(self, size_mib, inodes):
        with open(self.image, "wb") as file:
            file.truncate(size_mib << 20)
        if self.filesystem == "xfs":  # with reflinks, as its default is
            run("mkfs.xfs", "-q", "-K", self.image)
        else:
            run("mkfs.ext4", "-q", "-F", "-m", 0, "-N", inodes, "-J", "size=8", "-E", "lazy_itable_init=0,nodiscard",
                self.image)
        self.attach()

    def device(self):
        """/dev/loopN, or None when it is not attached."""
        for device in attached():
            if device["back-file"] == str(self.image):
                return device["name"]
        return None

    def attach(self):
        return self.device() or run("losetup", "--find", "--show", self.image).stdout.strip()

    def mounted(self):
        device = self.device()
        return bool(device) and os.path.exists(f"/sys/fs/{self.filesystem}/{os.path.basename(device)}")

    def wait_unmounted(self):
        """A dead host's file system may outlive it by a moment; mounting it again would find it shut down."""
        wait_until(f"{self.image.name} is unmounted", lambda: not self.mounted(), 10, 0.01)


def attached():
    devices = []
    for name in os.listdir("/sys/block"):
        with contextlib.suppress(OSError), open(f"/sys/block/{name}/loop/backing_file", encoding="utf-8") as file:
            devices.append({"name": f"/dev/{name}", "back-file": file.read().rstrip("\n")})
    return devices


def detach_below(directory):
    for device in attached():
        if (device["back-file"] or "").startswith(f"{directory}/"):
            run("losetup", "--detach", device["name"])
