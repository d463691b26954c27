"""The VM agent writes marker files beside a VM's disk images while it moves the disks or reverts them to a snapshot. If
the operation is interrupted, the markers prevent the VM from starting on outdated or half-reverted disks (D2, D15).
Other markers keep a VM from starting on a disk that it has left (D19)."""

import uuid

from hosts import QUICK_STOP, SECOND, VOLUME, agent, expect, host, test
from t_copy import Copied, qemu_img_replaced, sh
from t_mirror import Moving

CHECKED = {"image_check": "start", "image_marks": "1"}
COMPARISON_TIMES_OUT = '[ "$1" != compare ] || exit 124; exec /usr/bin/qemu-img "$@"'


def markers():
    return sh("find /srv -name '*.clusterd-moved' -o -name '*.clusterd-revert'").split()


def switched():
    """A paused VM on new images, whose definition still names the old ones. vdc switches through an overlay."""
    moving = Moving()
    moving.add("a.qcow2", data="write -P 1 1M 2M")
    sh(f"qemu-img snapshot -c first {moving.add('b.qcow2', data='write -P 2 1M 2M')}")
    moving.start().mirror(image_marks="1")
    return moving


def crash(vm):
    vm.signal_qemu(1, "KILL")
    vm.ok(1, "stop", **QUICK_STOP)


@test
def a_vm_that_crashed_in_a_disk_move_starts_from_its_old_disks_if_up_to_date():
    moving = switched()
    vm = moving.vm
    crash(vm)
    with qemu_img_replaced(COMPARISON_TIMES_OUT):
        vm.ok(1, "images", config=moving.config, **CHECKED)

    old, new = moving.pairs[2]
    overlay = f"{new}.clusterd-switch"  # as an earlier crash leaves it
    for create in ("touch", f"qemu-img create -q -f qcow2 -F qcow2 -b {old}"):
        sh(f"{create} {overlay}")
        vm.ok(2, "images", config=moving.config, **CHECKED)
    moving.write(overlay, "qcow2", "write -P 9 0 512")
    vm.fails(2, "start", overlay, config=moving.config, **CHECKED)
    sh(f"rm {overlay} {moving.pairs[0][1]}")

    vm.ok(2, "start", config=moving.config, **CHECKED)
    expect(not markers(), markers())
    vm.ok(2, "stop", **QUICK_STOP)


@test
def a_start_from_the_old_disks_is_refused_if_the_guest_wrote_to_their_copies():
    moving = switched()
    vm, new = moving.vm, moving.pairs[0][1]
    host(1).run("virsh", "resume", vm.name)
    crash(vm.booted().booted())
    answer = vm.fails(2, "start", new, "(D10)", config=moving.config, **CHECKED)
    expect("begun: no" in answer.out, answer)
    with qemu_img_replaced(COMPARISON_TIMES_OUT):
        vm.fails(1, "start", new, "timed out", config=moving.config, **CHECKED)
    vm.fails(2, "copy", "may lack the latest writes", **moving.parameters())
    vm.fails(2, "delete", "may lack the latest writes", **moving.parameters())
    expect(host(2).file(new).exists(), "the newer image stays")

    sh(f"mv {new} {vm.disk}")  # later tests need the guest's writes
    moving.write(moving.pairs[1][1], "qcow2", "write -P 9 0 512")
    vm.fails(2, "start", "disk vdb", config=moving.config, **CHECKED)
    vm.ok(2, "start", config=moving.config, image_check="confirmed")
    expect(not markers(), markers())
    vm.ok(2, "stop", **QUICK_STOP)


@test
def resuming_a_vm_after_a_completed_disk_move_deletes_the_marker_files():
    moving = switched()
    expect(len(markers()) == 3, markers())
    moving.vm.ok(1, "resume", **moving.parameters(disks_moved="1"))
    expect(not markers(), markers())
    moving.vm.ok(1, "stop", **QUICK_STOP)


@test
def an_unfinished_snapshot_revert_leaves_a_marker_file_that_prevents_a_start():
    copied = Copied("reverted")
    vm, first = copied.vm, copied.more.replace("top", "first")
    sh(f"qemu-img create -q -f qcow2 {first} 16M")
    copied.files[0] = first
    copied.define(copied.text.replace(vm.disk, first).replace("type='raw'", "type='qcow2'", 1))
    checked = {"config": copied.config, **CHECKED}

    def change(what, name="before"):
        return {"change": f"snapshot-{what}", "change_name": name, **checked}

    def revert_halfway():
        with qemu_img_replaced('case "$*" in *" -a "*top*) exit 1;; esac; exec /usr/bin/qemu-img "$@"'):
            vm.fails(1, "change_disks", **change("revert"))
        vm.fails(2, "start", "the revert to snapshot 'before' did not finish", **checked)

    for name in ("before", "other"):
        vm.ok(1, "change_disks", **change("add", name))
    revert_halfway()
    vm.fails(2, "change_disks", "did not finish", **change("add", "mixed"))
    vm.ok(2, "change_disks", **change("remove", "other"))
    expect(len(markers()) == 2, markers())
    vm.ok(2, "change_disks", **change("revert"))
    expect(not markers(), "repeated", markers())

    revert_halfway()
    vm.ok(2, "start", config=copied.config, image_check="confirmed")
    expect(not markers(), "confirmed", markers())
    vm.ok(2, "stop", **QUICK_STOP)

    revert_halfway()
    host(2).run("virsh", "create", copied.config)
    vm.ok(2, "images", config=copied.config, image_check="running")
    expect(not markers(), "started with virsh", markers())
    vm.ok(2, "stop", **QUICK_STOP)

    revert_halfway()
    copied.copy(SECOND, 5)
    copied.delete(copied.old)
    vm.fails(2, "start", "did not finish", **checked)
    vm.ok(2, "change_disks", **change("remove"))
    expect(not markers(), "given up", markers())


# Keeps the metadata of all images in one file. The arguments end with "-- IMAGE [KEY [VALUE]]".
FAKE_RBD = """#!/bin/sh
verb=$2
while [ "$1" != -- ]; do shift; done
case $verb in
list) [ "$2" != pool/old ] || [ ! -e /run/metadata ] || cat /run/metadata ;;
set) printf '{"%s": "%s"}' "$3" "$(printf %s "$4" | sed 's/[\\"]/\\\\&/g')" >/run/metadata ;;
remove) rm /run/metadata ;;
esac
"""


class Switcher:
    """A VM that exists only as the XML that libvirt passes to the hook. A source is a path or an RBD image."""

    def __init__(self):
        self.uuid = uuid.uuid4()

    def xml(self, source):
        kind, names = ("file", f"file='{source}'") if source[0] == "/" else (
            "network", f"protocol='rbd' name='{source}'")
        return (f"<domain type='qemu'><name>switcher</name><uuid>{self.uuid}</uuid><memory>1024</memory><devices>\n"
                f"<disk type='{kind}' device='disk'><driver name='qemu' type='raw' cache='none'/>\n"
                f"<source {names}/>\n<target dev='vda'/></disk>\n</devices></domain>")

    def switch(self, old, new):
        for event, source in (("prepare begin", old), ("release end", new)):
            host(1).run("/etc/libvirt/hooks/qemu.d/clusterd", "switcher", *event.split(), "-", input=self.xml(source))

    def refusal(self, source, number=2):
        host(number).file("/run/switcher.xml").write_text(self.xml(source), encoding="utf-8")
        return agent(number, "VirtualMachine", "images", config="/run/switcher.xml", **CHECKED).reason

    def markers(self):
        return sh(f"find /srv -name '{self.uuid}-*'").split()


@test
def the_marker_of_a_left_image_applies_to_one_vm_and_one_file():
    vm, (old, new, third) = Switcher(), (f"{VOLUME}/left-{name}.raw" for name in "abc")
    sh(f"truncate -s 1M {old} {new} {third}")
    vm.switch("/srv/vol1/left-a.raw", new)  # as a VM that was added while it ran
    expect(new in vm.refusal(old) and not vm.refusal(new), vm.refusal(old))
    expect(not Switcher().refusal(old), "another VM may use the image")

    vm.switch(new, old)
    expect(old in vm.refusal(new) and not vm.refusal(old), "the pivot back has moved the bar")
    sh(f"rm {new}; sleep 0.1; truncate -s 1M {new}")
    expect(not vm.refusal(new), "a new file has the name of the left one")

    vm.switch(old, third)
    marker, = vm.markers()
    sh(f"truncate -s 0 {marker}")  # as on a full volume
    expect("to another image" in vm.refusal(old), vm.refusal(old))
    sh(f"rm {marker} {old} {new} {third}")


@test
def a_left_rbd_image_is_marked_in_its_metadata():
    vm = Switcher()
    sh("mount -t tmpfs none /usr/local/sbin")
    try:
        host(1).file("/usr/local/sbin/rbd").write_text(FAKE_RBD, encoding="utf-8")
        host(1).file("/usr/local/sbin/rbd").chmod(0o755)
        vm.switch("pool/old", "pool/new")
        expect("rbd:pool/new" in vm.refusal("pool/old"), "a host without rbd finds the marker on a volume")
        sh(f"rm {' '.join(vm.markers())}")
        expect("rbd:pool/new" in vm.refusal("pool/old", 1), "the metadata is enough")
        vm.switch("pool/new", "pool/old")
        expect(not vm.refusal("pool/old", 1), "the pivot back has lifted the bar")
    finally:
        sh("umount /usr/local/sbin")


@test
def a_disk_move_marks_the_old_images_as_left_only_once_the_guest_runs():
    moving = switched()
    vm = moving.vm
    agent(1, "VirtualMachine", "switches")
    vm.ok(2, "images", config=moving.config, **CHECKED)
    host(1).run("virsh", "resume", vm.name)
    agent(1, "VirtualMachine", "switches")
    vm.fails(2, "images", "has switched disk vda", config=moving.config, **CHECKED)
    vm.ok(1, "stop", **QUICK_STOP)
    sh(f"mv {moving.pairs[0][1]} {vm.disk}")  # later tests need the guest's writes
    vm.ok(2, "start", config=moving.config, image_check="confirmed")
    vm.ok(2, "stop", **QUICK_STOP)
