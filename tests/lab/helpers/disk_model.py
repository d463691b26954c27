"""A model of what each disk, snapshot and recovery point must contain, and its comparison with a cluster.

A set of disks is {target: Disk}. The UEFI variables count as the disk FIRMWARE. The guests only halt, so nothing but
the test writes."""

import dataclasses
import hashlib
import json
import os
import threading
import xml.etree.ElementTree as ET

from changing import check
from encrypted import KEY

FIRMWARE = "firmware"
BACKUPS = "/srv/vol2/backups"
READ_IMAGES = """n=0
while [ $# -gt 0 ]; do
    image=$1
    if [ -n "$2" ]; then  # convert -l would give the snapshot the image's present size, so revert a copy
        image=$0.qcow2
        cp "$1" "$image"
        # Clearing the autoclear bits drops the bitmaps, which would prevent the revert.
        dd if=/dev/zero of="$image" bs=8 seek=11 count=1 conv=notrunc status=none
        backing=$(qemu-img info -U "$1" | sed -n 's/^backing file: .*(actual path: \\(.*\\))$/\\1/p')
        [ -z "$backing" ] || qemu-img rebase -u -b "$backing" -F "$(qemu-img info -U "$1" |
            sed -n 's/^backing file format: //p')" "$image"
        qemu-img snapshot -a "$2" "$image"
    fi
    qemu-img convert -U -O raw "$image" "$0-$n"
    n=$((n + 1)); shift 2
done"""
decrypted = {}  # by the snapshot and the checksums of the files


@dataclasses.dataclass(frozen=True)
class Disk:
    data: bytes
    identity: object = dataclasses.field(default_factory=object)  # a later disk can have the same target
    is_encrypted: bool = False

    def written(self, offset, data):
        return dataclasses.replace(self, data=self.data[:offset] + data + self.data[offset + len(data):])

    def is_readable_in(self, content):
        """Only the random parts count, because the test's writes repeat one byte."""
        samples = (self.data[offset:offset + 64] for offset in range(4096, len(self.data), 65536))
        return any(sample in content for sample in samples if len(set(sample)) > 32)


@dataclasses.dataclass
class Vm:
    name: str
    disks: dict
    node: str = None  # None: stopped
    paths: dict = dataclasses.field(default_factory=dict)  # by target
    snapshots: dict = dataclasses.field(default_factory=dict)  # name: disks
    points: list = dataclasses.field(default_factory=list)  # sets of disks, oldest first
    history: str = None  # the directory of the points
    replicated: bool = False
    overlaid: set = dataclasses.field(default_factory=set)  # targets that may have an external snapshot
    old_files: dict = dataclasses.field(default_factory=dict)  # saved definitions, by the name and paths in them

    def drives(self):
        return sorted(set(self.disks) - {FIRMWARE})

    def is_encrypted(self):
        return any(disk.is_encrypted for disk in self.disks.values())

    def part_of_snapshot(self, name):
        """The disks of the snapshot that the VM still has."""
        return {target: disk for target, disk in self.snapshots[name].items()
                if target in self.disks and disk.identity is self.disks[target].identity}


def find_paths(host, name):
    domain = ET.fromstring(host.run("clusterctl", "vm", "show", "--domain", name).stdout)
    paths = {disk.find("target").get("dev"): disk.find("source").get("file")
             for disk in domain.findall("devices/disk[@device='disk']")}
    if domain.findtext("os/nvram"):
        paths[FIRMWARE] = domain.findtext("os/nvram")
    return paths


def pair_with_images(disks, paths):
    check(sorted(paths) == sorted(disks), f"expected the disks {sorted(disks)}, but found {paths}")
    return [(paths[target], "", disk) for target, disk in disks.items()]


def backing_chain(host, path):
    """What qemu-img says of the image and of each backing file."""
    return json.loads(host.run("qemu-img", "info", "-U", "--backing-chain", "--output=json", path).stdout)


def read_encrypted(host, path, snapshot):
    """Unlocking an image takes seconds, so unchanged files are decrypted only once."""
    chain = backing_chain(host, path)
    check(any(image.get("encrypted") for image in chain), f"{path} is not encrypted")
    key = (snapshot, *(hashlib.sha256(host.file(image["filename"]).read_bytes()).digest() for image in chain))
    if key not in decrypted:
        decrypted[key] = decrypt(host, chain, snapshot)
    return decrypted[key]


def decrypt(host, chain, snapshot):
    """An external snapshot's overlay is plain, above an encrypted backing file."""
    path, target, options = chain[0]["filename"], f"/run/decrypted-{threading.get_ident()}", []
    if snapshot:  # as in READ_IMAGES
        chain[0]["filename"] = f"{target}.qcow2"
        host.run("sh", "-ec", 'cp "$0" "$1"; dd if=/dev/zero of="$1" bs=8 seek=11 count=1 conv=notrunc', path,
                 chain[0]["filename"])
    for depth, image in enumerate(chain):
        words = [f"driver={image['format']}", f"file.filename={image['filename']}"]
        if image.get("encrypted"):
            words.append("key-secret=key" if image["format"] == "luks" else "encrypt.key-secret=key")
        options += ["backing." * depth + word for word in words]
    if snapshot:
        host.run("qemu-img", "snapshot", *KEY, "--image-opts", "-a", snapshot, ",".join(options), deadline_s=120)
    host.run("qemu-img", "convert", "-U", *KEY, "--image-opts", "-O", "raw", ",".join(options), target, deadline_s=120)
    return host.file(target).read_bytes()


def compare_images(host, images):
    """IMAGES has (path, snapshot or "", Disk)."""
    copy = f"/run/image-{threading.get_ident()}"
    images = sorted(images, key=lambda image: image[2].is_encrypted)
    host.run("sh", "-ec", READ_IMAGES, copy,
             *(word for image in images if not image[2].is_encrypted for word in image[:2]), deadline_s=120)
    for number, (path, snapshot, disk) in enumerate(images):
        seen = read_encrypted(host, path, snapshot) if disk.is_encrypted else host.file(f"{copy}-{number}").read_bytes()
        if seen != disk.data:
            raise AssertionError(f"{path} {snapshot} has {len(seen)} bytes, and the model {len(disk.data)}; "
                                 f"they differ from byte {len(os.path.commonprefix([seen, disk.data]))}")


def compare_vm(site, vm):
    host = site.host("node1")
    vm.paths = find_paths(host, vm.name)
    listed = sorted(one["name"] for one in site.ctl("vm", "snapshot", "list", vm.name)["snapshots"])
    check(listed == sorted(vm.snapshots), f"{vm.name} lists the snapshots {listed}, not {sorted(vm.snapshots)}")
    snapshots = [(vm.paths[target], name, disk) for name in vm.snapshots
                 for target, disk in vm.part_of_snapshot(name).items() if target != FIRMWARE]
    compare_images(host, pair_with_images(vm.disks, vm.paths) + snapshots)


def compare_test_copy(host, vm):
    """A replica's test copy gets new UEFI variables. The replicated ones are in an image beside its disks, after their
    length (agents/replica/file-formats.md)."""
    paths, disks = find_paths(host, f"{vm.name}-test"), dict(vm.disks)
    if FIRMWARE in disks:
        stored = len(disks[FIRMWARE].data).to_bytes(8, "little") + disks[FIRMWARE].data
        disks[FIRMWARE] = Disk(stored + bytes(-len(stored) % 65536))
        paths[FIRMWARE] = f"{os.path.dirname(paths['vda'])}/uefi.qcow2"
    compare_images(host, pair_with_images(disks, paths))


def list_points(site, vm):
    return site.ctl("vm", "restore", vm.history, "--list")["backups"][0]["points"]


def compare_points(site, vm):
    """The firmware state of a point, and its encrypted disks, are compared when it is restored."""
    listed, images = list_points(site, vm), []
    check(len(listed) == len(vm.points), f"{vm.name} must have {len(vm.points)} recovery points: {listed}")
    for point, disks in zip(listed, vm.points, strict=True):
        images += pair_with_images({target: disk for target, disk in disks.items() if target != FIRMWARE},
                                   {os.path.basename(path).split(".")[0]: path for path in point["images"]})
    host = site.host("node1")
    for path, _, disk in images:
        check(not (disk.is_encrypted and disk.is_readable_in(host.file(path).read_bytes())), f"{path} is plain")
    compare_images(host, [image for image in images if not image[2].is_encrypted])
