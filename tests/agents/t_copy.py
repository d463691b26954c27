"""The VM agent copies a stopped VM's files to other volumes and deletes the old ones. A failed copy leaves the VM
unchanged, and files that are in use are never deleted."""

import contextlib
import re
import time
import urllib.parse

from hosts import LAB, QUICK_STOP, SECOND, THIRD, VOLUME, Vm, expect, host, test, until
from lablib import guest
from lablib.loop import Disk

MIB = 1 << 20
MORE = """<disk type='file' device='disk'><driver name='qemu' type='qcow2' cache='none'/><source file='{path}'/>
<target dev='vdb' bus='virtio'/></disk>"""


def sh(command, number=1):
    return host(number).run("sh", "-c", command, deadline_s=60).stdout


@contextlib.contextmanager
def qemu_img_replaced(script):
    sh("mount -t tmpfs none /usr/local/sbin")
    try:
        program = host(1).file("/usr/local/sbin/qemu-img")
        program.write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
        program.chmod(0o755)
        yield
    finally:
        sh("umount -l /usr/local/sbin")  # after a failure, the script can still be running


class Copied:
    """A stopped VM with a raw disk, and a qcow2 disk that has a backing file."""

    def __init__(self, name):
        self.vm = Vm(name)
        for number in (1, 2):
            self.vm.ok(number, "stop", **QUICK_STOP)
        sh(f"rm -rf {SECOND}/* {THIRD}/* {VOLUME}/{name}/more* {VOLUME}/firmware")
        self.config = f"{VOLUME}/{name}/config"
        below, self.more = (f"{VOLUME}/{name}/more-{part}.qcow2" for part in ("below", "top"))
        sh(f"qemu-img create -q -f qcow2 {below} 1G && qemu-io -c 'write -P 3 5M 30M' {below} &&"
           f"qemu-img create -q -f qcow2 -b more-below.qcow2 -F qcow2 {self.more} &&"
           f"qemu-io -c 'write -P 4 20M 5M' {self.more}")
        self.files = [self.vm.disk, self.more, below]
        self.define(self.vm.text().replace("<interface", MORE.format(path=self.more) + "<interface", 1))

    def define(self, text):
        self.text = text
        host(1).file(self.config).write_text(text, encoding="utf-8")

    def use_block_disk(self, form):
        """Makes a new block device the second disk. Returns the device, and a path for its copy."""
        disk = Disk(LAB.dir / f"{self.vm.name}.img")
        disk.create(32, 64)
        device = disk.device()
        more = MORE.replace("'file'", "'block'").replace("file=", "dev=").replace("qcow2", form).format(path=device)
        self.define(self.vm.text().replace("<interface", more + "<interface", 1))
        return device, f"{SECOND}/{self.vm.name}/more.m4.raw"

    def firmware(self, volume):
        return f"{volume}/firmware/{self.vm.name}-{self.vm.uuid}"

    def paths(self, lines):
        path = f"{VOLUME}/{self.vm.name}/more-paths"
        host(1).file(path).write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
        return {"config": self.config, "paths": path, "CRM_meta_timeout": "120000"}

    def pairs(self, to, tag, files=None):
        """FROM and TO as the cluster names them."""
        lines = []
        for file in files or self.files:
            stem, end = re.sub(r"\.m\d+", "", file).replace(self.volume_of(file), to).rsplit(".", 1)
            lines += [file, f"{stem}.m{tag}.{end}"]
        return lines

    @staticmethod
    def volume_of(file):
        return "/".join(file.split("/")[:6])

    def copy(self, to, tag, extra=(), **more):
        """Copies all, and takes over the definition that the agent has told."""
        pairs = self.pairs(to, tag)
        answer = self.vm.ok(1, "copy", **self.paths([*pairs, *extra]), **more)
        xml = "".join(line.removeprefix("xml: ") for line in answer.out if line.startswith("xml: "))
        self.old, self.files = self.files, pairs[1::2]
        self.define(urllib.parse.unquote(xml))
        expect(f"disks: {len(self.text.encode())} bytes" in answer.out, answer)
        for key, file in (("image", 0), ("image", 1), ("below", 2)):
            expect(f"{key}: {self.files[file]}" in answer.out, answer)
        return answer

    def delete(self, files, **more):
        return self.vm.ok(1, "delete", **self.paths(files), **more)

    def runs(self, number=1):
        """From the copies, with all that was written."""
        written = self.vm.evidence()["last_acknowledged_write"]
        expect(guest.highest_write(host(number).file(self.files[0])) >= written, self.files, written)
        self.vm.ok(number, "start", config=self.config)
        self.vm.booted()
        out = host(number).run("virsh", "domblklist", self.vm.name).stdout
        expect(re.findall(r"^\s*vd\w+\s+(\S+)", out, re.MULTILINE) == self.files[:2], out)


def exist(*paths):
    return [path for path in paths if host(1).file(path).exists()]


@test
def a_stopped_vm_is_copied_with_its_backing_files():
    copied = Copied("cold")
    copied.vm.fresh(1).booted()
    copied.vm.ok(1, "stop", **QUICK_STOP)
    sh(f"truncate -s 300M {copied.vm.disk}")
    answer = copied.copy(SECOND, 7)
    expect("copied: " in answer.out[-1], answer)
    sh(f"cmp {copied.old[0]} {copied.files[0]} && qemu-img compare {copied.old[1]} {copied.files[1]}")
    used = int(sh(f"du -cm {' '.join(copied.files)} | tail -1").split()[0])
    expect(34 <= used < 60, "the copies are as sparse as the originals", used)
    copied.runs()
    copied.delete(copied.old)
    expect(not exist(*copied.old), "the old files are gone")
    copied.delete(copied.old)
    copied.vm.ok(1, "stop", **QUICK_STOP)


@test
def a_reflink_copy_transfers_no_data():
    copied = Copied("shared")
    copied.copy(THIRD, 1)
    sh(f"qemu-img resize -q -f raw {copied.files[0]} 20G")
    sh(f"dd if=/dev/urandom of={copied.files[0]} bs=1M count=700 seek=50 conv=notrunc,fsync status=none")
    answer = copied.copy(THIRD, 2)
    figures = dict(re.findall(r"(\w+)=(\d+)", answer.out[-1]))
    expect(int(figures["ms"]) < 1000 and figures["bytes"] == "0", answer)
    sh(f"rm -r {THIRD}/shared")


@test
def a_saved_vm_is_restored_from_the_copies_of_its_disks_and_state_file():
    copied = Copied("sleeper")
    copied.vm.ok(1, "start", config=copied.config)
    before = copied.vm.booted().evidence()
    copied.vm.ok(1, "save", config=copied.config)
    state = f"{SECOND}/sleeper/state"
    copied.copy(SECOND, 3, [copied.vm.state, state])
    copied.copy(THIRD, 4, [state, f"{THIRD}/state"])
    copied.delete([*copied.old, state, copied.vm.state])
    expect(not exist(f"{SECOND}/sleeper", copied.vm.state, f"{copied.vm.state}.meta"))
    answer = copied.vm.ok(2, "restore", config=copied.config, state_file=f"{THIRD}/state")
    expect("state: paused" in answer.out, answer)
    copied.vm.ok(2, "resume", config=copied.config, state_file=f"{THIRD}/state")
    until("its ticks go on", lambda: copied.vm.evidence()["ticks"] > before["ticks"] + 50)
    copied.vm.booted()
    after = copied.vm.evidence()
    on_disk = guest.highest_write(host(2).file(copied.files[0]))
    expect(after["boots"] == before["boots"] and on_disk >= after["last_acknowledged_write"], before, after, on_disk)
    out = host(2).run("virsh", "domblklist", "sleeper").stdout
    expect(all(file in out for file in copied.files[:2]), out)
    copied.vm.ok(2, "stop", **QUICK_STOP)


@test
def a_saved_vm_is_not_copied_if_a_disk_was_modified_after_the_save():
    copied = Copied("stale")
    copied.vm.ok(1, "start", config=copied.config)
    copied.vm.booted()
    copied.vm.ok(1, "save", config=copied.config)
    sh(f"touch {copied.more}")
    pairs = [*copied.pairs(SECOND, 3), copied.vm.state, f"{SECOND}/state"]
    copied.vm.fails(1, "copy", "saved state", "contents were modified", "start the VM", **copied.paths(pairs))
    expect(not exist(*pairs[1::2], f"{SECOND}/stale"))


@test
def vm_snapshots_refer_to_the_new_disk_paths_after_a_copy():
    copied = Copied("snapshots")
    disk = f"{VOLUME}/snapshots/more-vda.qcow2"
    sh(f"qemu-img convert -O qcow2 {copied.vm.disk} {disk}")
    copied.define(copied.text.replace("type='raw'", "type='qcow2'").replace(copied.vm.disk, disk))
    copied.files[0] = disk
    copied.vm.ok(1, "start", config=copied.config)
    copied.vm.booted()
    host(1).run("virsh", "snapshot-create-as", "snapshots", "one", deadline_s=60)
    copied.vm.ok(1, "disks", config=copied.config)
    copied.vm.ok(1, "stop", config=copied.config, **QUICK_STOP)
    old = copied.firmware(VOLUME)
    expect(exist(f"{old}/snapshots"))
    # One disk alone: what has been copied does not count before the definition says so.
    text, files = copied.text, copied.files
    copied.files = copied.files[1:]
    copied.vm.ok(1, "copy", **copied.paths(copied.pairs(SECOND, 4)))
    copied.files = files
    copied.vm.ok(1, "start", config=copied.config)
    copied.vm.ok(1, "disks", config=copied.config)
    expect(copied.more in sh("virsh snapshot-dumpxml snapshots one"))
    copied.vm.ok(1, "stop", config=copied.config, **QUICK_STOP)
    copied.copy(SECOND, 5, [old, copied.firmware(SECOND)])
    copied.vm.ok(1, "start", config=copied.config)
    copied.vm.ok(1, "disks", config=copied.config)
    xml = sh("virsh snapshot-dumpxml snapshots one")
    expect(all(new in xml and was not in xml for was, new in zip(copied.old[:2], copied.files)), xml)
    expect(exist(f"{copied.firmware(SECOND)}/snapshots"), text)
    copied.delete([*copied.old, old])
    expect(not exist(old) and exist(f"{VOLUME}/snapshots"))
    sh("virsh snapshot-revert snapshots one --running")
    copied.vm.ok(1, "stop", config=copied.config, **QUICK_STOP)


@test
def uefi_and_tpm_state_can_be_copied_separately_from_the_disks():
    """The disks were moved while the VM ran, so its snapshot metadata is already on the new volume (D4)."""
    copied = Copied("follower")
    old, new = copied.firmware(VOLUME), copied.firmware(SECOND)
    copied.define(copied.text.replace("</os>", f"<nvram>{old}/variables.fd</nvram></os>"))
    sh(f"mkdir -p {old}/tpm && echo keys >{old}/tpm/tpm2-00.permall && echo one >{old}/variables.fd")
    copied.copy(SECOND, 3)
    sh(f"mkdir -p {new}/tpm && echo kept >{new}/snapshots && touch {new}/new {new}/tpm/tpm-00.permall")
    answer = copied.vm.ok(1, "copy", **copied.paths([old, new]))
    expect(f"image: {new}/variables.fd" in answer.out, answer)
    listed = f"cd {new} && find . -type f | sort | xargs head -n 1 -v | xargs"
    files = [word for word in sh(listed).split() if "=" not in word]
    expect(files == ["./snapshots", "kept", "./tpm/tpm2-00.permall", "keys", "./variables.fd", "one"], files)
    copied.delete([new])
    expect(sh(f"find {new} -type f").split() == [f"{new}/snapshots"], "the definition names the old ones")
    copied.delete([old])
    expect(exist(old))


@test
def a_failed_copy_leaves_no_files():
    copied = Copied("unmoved")
    pairs = copied.pairs(SECOND, 6)
    sh(f"dd if=/dev/urandom of={copied.more}.raw bs=1M count=200 status=none")
    pairs += [f"{copied.more}.raw", f"{SECOND}/unmoved/big.raw"]

    def nothing_is_left():
        expect(not exist(f"{SECOND}/unmoved"), sh(f"find {SECOND}"))

    with copied.vm.background(1, "copy", **copied.paths(pairs), limit=str(10 * MIB)) as (process, pid):
        until("it copies", lambda: "progress: 0.2" in process.stdout.readline(), 30)
        # Meanwhile nobody starts it from files that are being copied, and nobody deletes half a copy.
        copied.vm.fails(2, "start", "lock", config=copied.config)
        answer = copied.vm(2, "delete", **copied.paths([pairs[1]]))
        expect(answer.rc == 1 and "file is open" in answer.reason, answer)
        copied.paths(pairs)
        host(1).run("kill", pid)
        answer = copied.vm.finish(process)
    expect(answer.rc == 1 and "cancelled" in answer.reason and "the VM is unchanged" in answer.reason, answer)
    nothing_is_left()
    sh(f"mkdir {SECOND}/tiny && mount -t tmpfs -o size=100M none {SECOND}/tiny")
    tiny = [path.replace(f"{SECOND}/unmoved", f"{SECOND}/tiny/unmoved") for path in pairs]
    copied.vm.fails(1, "copy", "not enough free space", "free some space", **copied.paths(tiny))
    expect(not sh(f"ls {SECOND}/tiny"))
    sh(f"umount {SECOND}/tiny; rmdir {SECOND}/tiny")
    copied.vm.fails(1, "copy", "not on a cluster volume", **copied.paths([copied.vm.disk, "/srv/elsewhere.raw"]))
    copied.vm.fails(1, "copy", "not mounted", **copied.paths([copied.vm.disk, f"{VOLUME}x/a.raw"]))
    copied.vm.fails(1, "copy", "No such file", **copied.paths([f"{VOLUME}/none.raw", f"{SECOND}/a.raw"]))
    copied.vm.fails(1, "copy", "already exists", **copied.paths([copied.vm.disk, copied.more]))
    nothing_is_left()
    copied.runs()
    copied.vm.fails(1, "copy", "the VM is running on this host", **copied.paths(pairs))
    copied.vm.fails(2, "copy", "is in use", **copied.paths(pairs))
    nothing_is_left()
    copied.vm.ok(1, "stop", **QUICK_STOP)


@test
def a_disk_copy_waits_until_vm_replication_has_closed_the_source_image():
    copied = Copied("captured")
    disk, target = copied.vm.disk, f"{SECOND}/captured/disk.raw"
    sh(f"touch {disk}.clusterd-open; qemu-nbd --fork --format raw --socket /run/captured.sock "
       f"--pid-file /run/captured.pid {disk} >/dev/null 2>&1")
    sh(f"(sleep 3; kill $(cat /run/captured.pid); sleep 1; rm {disk}.clusterd-open) >/dev/null 2>&1 &")
    copied.vm.ok(1, "copy", **copied.paths([disk, target]))
    sh(f"cmp {disk} {target}")


@test
def a_copy_to_a_hung_volume_times_out():
    """The agent's child keeps the VM's lock while it is blocked in the kernel, and then deletes the partial copy."""
    copied = Copied("hanging")
    sh(f"dd if=/dev/urandom of={copied.vm.disk} bs=1M count=100 status=none")
    pairs = copied.pairs(SECOND, 2)
    with copied.vm.background(1, "copy", **copied.paths(pairs), limit=str(10 * MIB), stall_ms="3000") as (process, _):
        until("it copies", lambda: "progress" in process.stdout.readline())
        sh("fsfreeze -f /srv/vol2")
        try:
            answer = copied.vm.finish(process)
            expect(answer.rc == 1 and "source or target volume did not respond within 3 s" in answer.reason, answer)
            copied.vm.fails(1, "copy", "(copy)", **copied.paths(pairs))
        finally:
            sh("fsfreeze -u /srv/vol2")
    until("nothing is left", lambda: not exist(f"{SECOND}/hanging"))
    copied.copy(SECOND, 3)


@test
def a_disk_copy_does_not_time_out_while_qemu_img_is_slow_but_responding():
    """qemu-img runs three times. Each run takes less than stall_ms, and all together take more."""
    copied = Copied("sluggish")
    device, target = copied.use_block_disk("raw")
    with qemu_img_replaced('sleep 4; exec /usr/bin/qemu-img "$@"'):
        answer = copied.vm.ok(1, "copy", **copied.paths([device, target]), stall_ms="8000")
    expect(answer.seconds > 8, "the slow qemu-img was used", answer)
    sh(f"cmp {device} {target}")


@test
def a_copy_to_raw_is_refused_if_the_disk_gains_a_snapshot_after_it_is_checked():
    """Another program creates the snapshot after the agent's first check of the disk."""
    copied = Copied("late")
    device, target = copied.use_block_disk("qcow2")
    sh(f"qemu-img create -q -f qcow2 {device} 16M")
    with qemu_img_replaced(f'/usr/bin/qemu-img "$@" && /usr/bin/qemu-img snapshot -c late {device}'):
        copied.vm.fails(1, "copy", "internal snapshots", **copied.paths([device, target]))
    expect(not exist(target), "nothing was copied")
    sh(f"qemu-img create -q -f qcow2 {device} 16M")
    copied.vm.ok(1, "copy", **copied.paths([device, target]))


@test
def a_copy_obeys_the_bandwidth_limit():
    copied = Copied("slow")
    sh(f"dd if=/dev/urandom of={copied.vm.disk} bs=1M count=4 seek=100 status=none")
    began = time.monotonic()
    copied.copy(SECOND, 8, limit=str(10 * MIB))
    took = time.monotonic() - began
    expect(3.5 < took < 60, took)


@test
def files_in_use_are_not_deleted():
    copied = Copied("useful")
    top, below = copied.files[1:]
    other, link, folder = (f"{VOLUME}/useful/more-{part}" for part in ("other.qcow2", "link", "folder"))
    answer = copied.delete([*copied.files, f"{VOLUME}/useful", "/etc/hostname"])
    expect(sum("definition still refers to the file" in line for line in answer.out) == 3 and exist(*copied.files),
           answer)
    expect(f"stays: {VOLUME}/useful: not a regular file" in answer.out, answer)
    expect("stays: /etc/hostname: the file is not on a cluster volume" in answer.out, answer)
    # Another VM's disk lies on it, on another volume.
    copied.copy(THIRD, 9)
    sh(f"qemu-img create -q -f qcow2 -b {below} -F qcow2 {SECOND}/other.qcow2")
    sh(f"ln -s {copied.vm.disk} {link} && mkdir {folder}")
    answer = copied.delete([below, top, link, f"{folder}/gone", other])
    expect(exist(below, link) and not exist(top, folder), answer)
    expect(f"stays: {below}: image '{SECOND}/other.qcow2' uses the file as its backing file" in answer.out, answer)
    expect(any(line.startswith(f"stays: {link}: the file is a symbolic link") for line in answer.out), answer)
    sh(f"rm {SECOND}/other.qcow2")
    copied.delete([below])
    expect(not exist(below) and exist(copied.vm.disk))


@test
def the_disks_that_a_vm_left_behind_when_it_left_the_cluster_can_be_deleted():
    copied = Copied("left")
    disk, top, below = copied.files
    answer = copied.delete([disk, top])
    expect(exist(disk, top) == [disk, top], "the cluster's own VM keeps its disks", answer)
    copied.vm.ok(2, "start", config=copied.config)
    answer = copied.vm(1, "delete", **copied.paths([disk, top]), gone="1")
    expect(answer.rc == 1 and "file is open" in answer.reason and exist(disk, top) == [disk, top], answer)
    copied.vm.ok(2, "stop", **QUICK_STOP)
    # The qcow2 disk is one that both hosts see: it is the other host's now, with what it lies on.
    answer = copied.delete([disk, below], gone="1")
    expect(exist(disk, top, below) == [top, below], answer)
