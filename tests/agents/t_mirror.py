"""The VM agent moves a running VM's disks to new files without losing a write. If the move fails, is cancelled or is
killed, the VM keeps running on consistent disks."""

import contextlib
import json
import random
import re
import threading
from xml.etree import ElementTree

from hosts import QUICK_STOP, SECOND, VOLUME, Vm, definition, expect, host, hung_libvirtd, test, until, wait_progress
from lablib import guest

MIB = 1 << 20
OPTIONS = "cluster_size=128k,lazy_refcounts=on,extended_l2=on"
DISK = """<disk type='file' device='disk'><driver name='qemu' type='{format}' cache='none'{more}/>
<source file='{path}'/><target dev='{target}' bus='virtio'/></disk>"""


class Moving:
    """A guest that writes all the time to its disk vda, which is raw, with more disks beside it."""

    def __init__(self):
        name = "mirrored"
        self.vm = Vm(name)
        self.folder = f"{VOLUME}/{name}"
        self.vm.ok(1, "stop", **QUICK_STOP)
        self.vm.ok(2, "stop", **QUICK_STOP)
        moved = f"{SECOND}/{name}/vda-7.raw"
        host(1).run("sh", "-c", f"if [ -e {moved} ]; then cp {moved} {self.vm.disk}; fi; "
                                f"rm -rf {SECOND}/{name} {self.folder}/more*")
        self.text = self.vm.text()
        self.config = f"{self.folder}/moving.xml"
        self.pairs = [(self.vm.disk, f"{SECOND}/{name}/vda-7.raw")]
        self.disks = 1

    def add(self, file, format="qcow2", size="1G", options="", data="", moves=True, more=""):
        """One more disk; data: qemu-io commands that fill it."""
        path = f"{self.folder}/more-{file}"
        host(1).run("qemu-img", "create", "-q", "-f", format, *(["-o", options] if options else []), path,
                    *([size] if size else []))
        self.write(path, format, data)
        target = f"vd{'abcdef'[self.disks]}"
        self.disks += 1
        disk = DISK.format(format=format, path=path, target=target, more=more)
        self.text = self.text.replace("<interface", disk + "<interface", 1)
        if moves:
            self.pairs.append((path, f"{SECOND}/{self.vm.name}/{target}-7.{format}"))
        return path

    def write(self, path, format, data):
        if data:
            host(1).run("qemu-io", "-f", format, "-c", data, path)

    def start(self):
        host(1).file(self.config).write_text(self.text, encoding="utf-8")
        self.vm.ok(1, "start", config=self.config)
        self.vm.booted()
        return self

    def parameters(self, **more):
        paths = f"{self.folder}/paths"
        text = "".join(f"{old}\n{new}\n" for old, new in self.pairs)
        host(1).file(paths).write_text(text, encoding="utf-8")
        return {"config": self.config, "paths": paths, "CRM_meta_timeout": "120000", **more}

    def mirror(self, **more):
        return self.vm.ok(1, "mirror", **self.parameters(**more))

    def fails(self, *words, **more):
        return self.vm.fails(1, "mirror", *words, **self.parameters(**more))

    def files(self):
        """What QEMU has open for writing, by libvirt."""
        out = host(1).run("virsh", "domblklist", self.vm.name).stdout
        return re.findall(r"^\s*vd\w+\s+(\S+)", out, re.MULTILINE)

    def has_moved(self):
        expect(self.files() == [new for _, new in self.pairs], self.files(), self.pairs)

    def has_stayed(self):
        """It runs on as if nothing had been, and nothing is left."""
        expect(self.files() == [old for old, _ in self.pairs], self.files(), self.pairs)
        self.vm.is_at(1)
        self.vm.booted()
        for _, new in self.pairs:
            expect(not host(1).file(new).exists(), "left behind:", new)

    def are_equal(self):
        """D2: while it stands still, it could start from either."""
        for old, new in self.pairs:
            form = "qcow2" if new.endswith("qcow2") else "raw"
            host(1).run("qemu-img", "compare", "-U", "-f", form, "-F", form, old, new)

    def goes_on(self, before):
        """From the new files, with all that it was told was written."""
        self.vm.ok(1, "resume", config=self.config)
        self.lives_on(before)

    def lives_on(self, before):
        self.vm.booted()
        after = self.vm.evidence()
        on_disk = guest.highest_write(host(1).file(self.files()[0]))
        expect(after["boots"] == before["boots"], before, after)
        expect(on_disk >= after["last_acknowledged_write"], "a write is lost:", after, on_disk)


def mib(path):
    return host(1).file(path).stat().st_blocks * 512 / MIB


def info(path):
    return json.loads(host(1).run("qemu-img", "info", "-U", "--output=json", path).stdout)


def figures(answer, word):
    line, = (line for line in answer.out if line.startswith(word))
    return {key: int(value) for key, value in re.findall(r"(\w+)=(\d+)", line)}


@test
def all_disks_switch_to_their_copies_together():
    """Raw stays raw, qcow2 keeps its options, sparse stays sparse."""
    moving = Moving()
    moving.add("a.qcow2", options=OPTIONS, data="write -P 1 100M 60M")
    # QEMU 10.0 allocates all of a raw copy, unless the disk may discard.
    allocates = "version 10.0." in host(1).run("qemu-img", "--version").stdout
    moving.add("b.raw", "raw", data="write -P 2 300M 30M", more=" discard='unmap'" if allocates else "")
    moving.add("c.qcow2", options="compat=0.10", data="write -P 3 0 5M", more=" discard='unmap'")
    before = moving.start().vm.evidence()
    answer = moving.mirror()
    moving.vm.is_at(1, "paused")
    expect("settled: yes" in answer.out and "state: paused" in answer.out, answer)
    expect(any(line.startswith("xml: ") for line in answer.out), answer)
    for _, new in moving.pairs:
        expect(f"image: {new}" in answer.out, answer)
    moving.has_moved()
    moving.are_equal()
    moving.goes_on(before)
    vda, a, b, c = (new for _, new in moving.pairs)
    expect(mib(vda) <= 10 and 60 <= mib(a) < 64 and 30 <= mib(b) < 33 and mib(c) < 7, [mib(x) for x in (vda, a, b, c)])
    kept = info(a)
    data = kept["format-specific"]["data"]
    expect(kept["cluster-size"] == 128 << 10 and data["lazy-refcounts"] and data["extended-l2"], kept)
    expect(info(c)["format-specific"]["data"]["compat"] == "0.10")


@test
def a_disk_move_copies_only_the_backing_files_that_the_request_lists():
    moving = Moving()
    kept = moving.add("below.qcow2", data="write -P 1 0 40M", moves=False)
    goes = moving.add("gone.qcow2", size="", options=f"backing_file={kept},backing_fmt=qcow2",
                      data="write -P 2 0 20M", moves=False)
    moving.text, moving.disks = moving.vm.text(), 1
    moving.add("a.qcow2", size="", options=f"backing_file={kept},backing_fmt=qcow2", data="write -P 3 10M 10M")
    moving.add("b.qcow2", size="", options=f"backing_file={goes},backing_fmt=qcow2", data="write -P 4 10M 10M")
    moving.start()
    copy = f"{SECOND}/mirrored/gone-7.qcow2"
    moving.pairs.append((goes, copy))
    answer = moving.mirror()
    moving.are_equal()
    moving.pairs.pop()
    moving.has_moved()
    (_, a), (_, b) = moving.pairs[1:]
    expect([info(image).get("backing-filename") for image in (a, b, copy)] == [kept, copy, kept], info(b), info(copy))
    expect(mib(a) < 12 and mib(b) < 12 and f"below: {copy}" in answer.out, answer)
    moving.vm.ok(1, "resume", config=moving.config)


def with_snapshot(moving):
    """Adds vdb: an internal snapshot with pattern 1, partly overwritten since, on a backing file."""
    base = f"{moving.folder}/more-base.raw"
    host(1).run("qemu-img", "create", "-q", base, "1G")
    moving.write(base, "raw", "write -P 7 100M 4M")
    path = moving.add("a.qcow2", size="", options=f"backing_file={base},backing_fmt=raw", data="write -P 1 0 20M",
                      more=" discard='unmap'")
    host(1).run("qemu-img", "snapshot", "-c", "one", path)
    moving.write(path, "qcow2", "write -P 2 10M 20M")
    return path, base


def no_remains(moving):
    nodes = host(1).run("virsh", "qemu-monitor-command", "mirrored", '{"execute":"query-named-block-nodes"}').stdout
    files = host(1).run("sh", "-c", "find /srv /run/clusterd -name '*.clusterd-switch' -o -name 'move-*'").stdout
    expect("storage-migration" not in nodes and "clusterd-switch" not in nodes and not files, files, nodes)


@test
def internal_snapshots_survive_a_storage_migration_and_the_migration_back():
    """vda is raw and gets a block copy first. On the way back, all files are only updated."""
    moving = Moving()
    _, base = with_snapshot(moving)
    before = moving.start().vm.evidence()
    host(1).run("virsh", "checkpoint-create-as", "mirrored", "c1", "--diskspec", "vda,checkpoint=no",
                "--diskspec", "vdb,checkpoint=bitmap")
    moving.pairs.append((base, f"{SECOND}/mirrored/base-7.raw"))
    with moving.vm.background(1, "mirror", **moving.parameters(limit=str(20 * MIB), keep="1")) as (process, _):
        until("it copies", lambda: "progress: 0.5" <= process.stdout.readline() < "progress: 2")
        for command in ("write -P 3 11M 1M", "write -P 4 1M 4k", "discard 20M 2M", "write -P 5 700M 12M"):
            write(moving, "vdb", command)
        answer = moving.vm.finish(process)
    expect(answer.rc == 0, answer)
    expect(figures(answer, "copied:")["stopped_ms"] < 30000, answer)
    moving.are_equal()
    no_remains(moving)
    moving.goes_on(before)

    write(moving, "vdb", "write -P 6 12M 1M")
    host(1).file(moving.config).write_text(definition(answer), encoding="utf-8")
    kept = [old for old, _ in moving.pairs]
    moving.pairs = [(new, old + "-8") for old, new in moving.pairs]
    back = moving.mirror(disk_users=f"{moving.folder}/paths", reuse="1")
    vda, vdb, copy = (new for _, new in moving.pairs)
    took = figures(back, "copied:")
    expect(took["unchanged"] > 50 * MIB and took["bytes"] - took["unchanged"] < 4 * MIB, took)
    expect(moving.files() == [vda, vdb] and not any(host(1).file(path).exists() for path in kept), moving.files())
    host(1).run("cmp", *moving.pairs[0])
    host(1).run("ln", vda, moving.vm.disk)  # the lab reads the guest's writes there
    host(1).run("qemu-img", "compare", "-U", *moving.pairs[1])
    no_remains(moving)
    moving.goes_on(before)
    size = host(1).run("virsh", "checkpoint-dumpxml", "mirrored", "c1", "--size", "--no-domain").stdout
    expect(14 * MIB < int(re.search(r"size='(\d+)'", size)[1]) < 17 * MIB, "the checkpoint has every write:", size)
    moving.vm.ok(1, "stop", **QUICK_STOP)
    host(1).run("rm", vda)
    host(1).run("rm", "-r", f"{SECOND}/mirrored")
    host(1).run("qemu-img", "check", vdb)
    expect(info(vdb)["backing-filename"] == copy, info(vdb))
    moving.write(vdb, "qcow2", "read -P 5 700M 12M")
    host(1).run("qemu-img", "bitmap", "--remove", vdb, "c1")
    host(1).run("qemu-img", "snapshot", "-a", "one", vdb)
    moving.write(vdb, "qcow2", "read -P 1 0 20M")
    host(1).run("sh", "-c", "rm -rf /srv/vol*/firmware/mirrored-*")


@test
def a_failed_move_of_a_disk_with_internal_snapshots_leaves_the_vm_unchanged():
    moving = Moving()
    path, base = with_snapshot(moving)
    before = moving.start().vm.evidence()
    moving.pairs.append((base, moving.pairs[1][1]))  # a merge with the backing file would lose the snapshot
    expect("begun: no" in moving.fails("internal snapshots", "vdb", "vm snapshot list").out)
    moving.pairs.pop()

    def struck(strike, **more):
        with moving.vm.background(1, "mirror", **moving.parameters(limit=str(20 * MIB), **more)) as (process, pid):
            until("it copies", lambda: "progress" in process.stdout.readline())
            strike(pid)
            return moving.vm.finish(process)

    def monitor(command):
        host(1).run("virsh", "qemu-monitor-command", "mirrored", "--hmp", f"{command} {node_of('vdb')} two")

    # With `quick`, the change is noticed only in the last pass, when the VM has its overlay.
    for command, quick in (("snapshot_blkdev_internal", "0"), ("snapshot_delete_blkdev_internal", "1")):
        answer = struck(lambda _, command=command: monitor(command), quick=quick)
        expect("was created or deleted during the copy" in answer.reason and "settled: yes" in answer.out, answer)
        moving.has_stayed()
        no_remains(moving)

    # The agent dies at the switch, and then an operator resumes the VM on the overlay.
    struck(lambda pid: killed(moving, pid))
    host(1).run("virsh", "suspend", "mirrored")
    host(1).run("virsh", "snapshot-create-as", "mirrored", "--disk-only", "--no-metadata", "--diskspec",
                "vda,snapshot=no", "--diskspec", f"vdb,file={moving.pairs[1][1]}.clusterd-switch")
    expect(not definition(moving.vm.ok(1, "disks", config=moving.config)), "the empty overlay is not recorded")
    host(1).run("virsh", "resume", "mirrored")
    write(moving, "vdb", "write -P 9 5M 1M")
    expect("clusterd-switch" in definition(moving.vm.ok(1, "disks", config=moving.config)))
    expect("disks: as defined" in moving.vm.ok(1, "settle", **moving.parameters()).out)
    no_remains(moving)
    host(1).run("qemu-io", "-r", "-U", "-c", "read -P 9 5M 1M", path)
    host(1).run("rm", "-r", f"{SECOND}/mirrored")
    moving.has_stayed()
    moving.lives_on(before)


def node_of(target):
    xml = ElementTree.fromstring(host(1).run("virsh", "dumpxml", "mirrored").stdout)
    return "libvirt-%s-format" % xml.find(f".//target[@dev='{target}']/../source").get("index")


@test
def a_disk_move_to_a_full_volume_fails_and_leaves_the_vm_unchanged():
    moving = Moving()
    small = f"{SECOND}/small"
    host(1).run("sh", "-c", f"mkdir -p {small} && mount -t tmpfs -o size=90M none {small}")
    try:
        path = moving.add("a.raw", "raw", size="200M", data="write -P 1 0 100M")
        moving.pairs[1] = (path, f"{small}/a.raw")
        moving.start()
        moving.fails("free some space")
        moving.has_stayed()
        # Somebody else fills it while the disk is copied.
        host(1).run("mount", "-o", "remount,size=200M", small)
        with moving.vm.background(1, "mirror", **moving.parameters(limit=str(20 * MIB))) as (process, _):
            until("it copies", lambda: "progress" in process.stdout.readline())
            host(1).run("sh", "-c", f"dd if=/dev/zero of={small}/other bs=1M count=150 || true")
            answer = moving.vm.finish(process)
        expect(answer.rc == 1 and "is full" in answer.reason and "VM on this host: running" in answer.reason, answer)
        expect("settled: yes" in answer.out, answer)
        moving.has_stayed()
    finally:
        moving.vm.ok(1, "stop", **QUICK_STOP)
        host(1).run("umount", small)


@test
def a_cancelled_disk_move_leaves_the_vm_running_on_its_old_disks():
    moving = Moving()
    moving.add("a.raw", "raw", data="write -P 1 0 200M")
    moving.start()
    before = moving.vm.evidence()
    with moving.vm.background(1, "mirror", **moving.parameters(limit=str(10 * MIB))) as (process, pid):
        until("it copies", lambda: "progress" in process.stdout.readline())
        host(1).run("kill", pid)
        answer = moving.vm.finish(process)
    expect(answer.rc == 1 and "cancelled" in answer.reason and "settled: yes" in answer.out, answer)
    moving.has_stayed()
    moving.lives_on(before)


@test
def the_bandwidth_limit_is_shared_by_all_disks():
    """Unallocated ranges do not count against the limit."""
    moving = Moving()
    moving.add("a.raw", "raw", size="2G", data="write -P 1 1G 100M")
    moving.add("b.raw", "raw", size="200M", data="write -P 1 0 100M")
    moving.start()
    took = figures(moving.mirror(limit=str(20 * MIB)), "copied:")
    expect(7000 < took["ms"] < 120000, took)
    moving.vm.ok(1, "resume", config=moving.config)


def killed(moving, pid):
    """The agent with its child, at once: nobody ends what it has begun."""
    children = host(1).run("pgrep", "-P", pid).stdout.split()
    host(1).run("kill", "-STOP", *children)  # neither process may react to the other's death
    host(1).run("kill", "-KILL", pid)
    host(1).run("kill", "-KILL", *children, check=False)  # they may have died with their parent


@test
def the_block_jobs_of_a_killed_agent_are_aborted():
    moving = Moving()
    moving.add("a.raw", "raw", data="write -P 1 0 200M")
    moving.start()
    with moving.vm.background(1, "mirror", **moving.parameters(limit=str(10 * MIB))) as (process, pid):
        until("it copies", lambda: "progress" in process.stdout.readline())
        killed(moving, pid)
    expect("<mirror" in host(1).run("virsh", "dumpxml", moving.vm.name).stdout)
    answer = moving.vm.ok(1, "settle", **moving.parameters())
    for line in ("settled: yes", "state: running", "disks: as defined"):
        expect(line in answer.out, answer)
    expect("<mirror" not in host(1).run("virsh", "dumpxml", moving.vm.name).stdout)
    host(1).run("rm", "-r", f"{SECOND}/mirrored")
    moving.has_stayed()


@test
def a_move_that_pivoted_only_some_disks_is_reported_and_can_be_completed():
    """The agent died during the switch: one disk uses its new file, and the other disk's copy is ready."""
    moving = Moving()
    moving.add("a.raw", "raw", data="write -P 1 0 20M")
    before = moving.start().vm.evidence()
    name = moving.vm.name
    host(1).run("mkdir", "-p", f"{SECOND}/{name}")
    for target, (_, new) in zip(("vda", "vdb"), moving.pairs):
        host(1).run("virsh", "blockcopy", name, target, "--dest", new, "--format", "raw", "--transient-job", "--wait")
    host(1).run("virsh", "suspend", name)
    host(1).run("virsh", "blockjob", name, "vda", "--pivot")
    answer = moving.vm.ok(1, "settle", **moving.parameters())
    expect("state: paused" in answer.out and f"image: {moving.pairs[0][1]}" in answer.out, answer)
    expect(f"image: {moving.pairs[1][0]}" in answer.out and "settled: yes" in answer.out, answer)
    moving.goes_on(before)
    # The rest of it can move later.
    host(1).run("rm", moving.pairs[1][1])
    moving.mirror()
    moving.has_moved()
    moving.goes_on(before)


@test
def a_vm_returns_to_its_old_disk_if_qemu_pivoted_without_libvirt_noticing():
    """D2: QEMU has switched to the new file and libvirt names the old one, as when libvirtd dies during a pivot."""
    for state in ("paused", "running"):
        moving = Moving()
        before = moving.start().vm.evidence()
        name, new = moving.vm.name, moving.pairs[0][1]
        host(1).run("mkdir", "-p", f"{SECOND}/{name}")
        host(1).run("virsh", "blockcopy", name, "vda", "--dest", new, "--format", "raw", "--transient-job", "--wait")
        if state == "paused":
            host(1).run("virsh", "suspend", name)
        job, = json.loads(host(1).run("virsh", "qemu-monitor-command", name, "query-jobs").stdout)["return"]
        host(1).run("virsh", "qemu-monitor-command", name,
                    json.dumps({"execute": "job-complete", "arguments": {"id": job["id"]}}))
        until("libvirt has ended the job",
              lambda name=name: "<mirror" not in host(1).run("virsh", "dumpxml", name).stdout)
        answer = moving.vm.ok(1, "settle", **moving.parameters())
        for line in ("settled: yes", f"state: {state}", "disks: as defined"):
            expect(line in answer.out, answer)
        expect(new not in host(1).run("virsh", "qemu-monitor-command", name, "query-named-block-nodes").stdout)
        moving.goes_on(before)
        host(1).run("rm", new)


@test
def vm_snapshots_refer_to_the_moved_files_after_an_interrupted_disk_move():
    """The agent has died after vdb switched to copies of its overlay and its backing file; vda has not switched."""
    moving = Moving()
    base = moving.add("a.qcow2", size="10M", moves=False)
    moving.start()
    top, new_top, new_base = base + "-top", f"{SECOND}/mirrored/top-7.qcow2", f"{SECOND}/mirrored/base-7.qcow2"
    host(1).run("sh", "-ec", f"""
        virsh snapshot-create-as mirrored s1 --disk-only --diskspec vda,snapshot=no --diskspec vdb,file={top}
        mkdir -p {SECOND}/mirrored; cp {base} {new_base}; qemu-img create -q -f qcow2 -b {new_base} -F qcow2 {new_top}
        virsh blockcopy mirrored vdb --dest {new_top} --format qcow2 --shallow --reuse-external --transient-job \\
            --wait --pivot""")
    host(1).file(moving.config).write_text(moving.text.replace(base, top), encoding="utf-8")
    moving.pairs += [(top, new_top), (base, new_base)]
    moving.vm.ok(1, "settle", **moving.parameters())
    kept = host(1).run("sh", "-c", "cat /srv/vol*/firmware/mirrored-*/snapshots.moved").stdout
    moving.vm.ok(1, "stop", **QUICK_STOP)
    host(1).run("sh", "-c", "rm -rf /srv/vol*/firmware/mirrored-*")
    expect(new_top in kept and new_base in kept and base not in kept, kept)


@test
def a_disk_move_survives_a_restart_of_libvirtd():
    moving = Moving()
    moving.add("a.raw", "raw", data="write -P 1 0 100M")
    before = moving.start().vm.evidence()
    with moving.vm.background(1, "mirror", **moving.parameters(limit=str(20 * MIB))) as (process, _):
        until("it copies", lambda: "progress" in process.stdout.readline())
        host(1).service("libvirtd", "restart")
        answer = moving.vm.finish(process)
    expect(answer.rc == 0 and "settled: yes" in answer.out, answer)
    moving.has_moved()
    moving.are_equal()
    moving.goes_on(before)


@test
def a_disk_move_succeeds_despite_qemu_block_nodes_left_by_a_libvirtd_crash():
    """libvirtd died while starting a copy. Its successor does not know those nodes, and would reuse their names."""
    moving = Moving()
    moving.add("a.raw", "raw", data="write -P 1 0 1M")
    moving.start()
    for number in range(1, 9):  # those that the VM's own disks have are refused
        node = {"driver": "null-co", "node-name": f"libvirt-{number}-storage"}
        host(1).run("virsh", "qemu-monitor-command", "mirrored",
                    json.dumps({"execute": "blockdev-add", "arguments": node}))
    moving.vm.ok(1, "mirror", **moving.parameters())
    moving.has_moved()
    moving.vm.ok(1, "resume", config=moving.config)


@test
def a_disk_move_waits_for_another_programs_block_job():
    moving = Moving()
    moving.add("a.raw", "raw", data="write -P 1 0 20M")
    moving.start()
    other = f"{VOLUME}/mirrored/more-other.raw"
    host(1).run("virsh", "blockcopy", "mirrored", "vdb", "--dest", other, "--format", "raw", "--transient-job",
                "--wait")
    answer = moving.fails("vdb", "block job", "virsh blockjob")
    expect("begun: no" in answer.out and 25 < answer.seconds < 120, answer)
    with moving.vm.background(1, "mirror", **moving.parameters()) as (process, _):
        until("it waits", lambda: "waits: " in process.stdout.readline())
        host(1).run("virsh", "blockjob", "mirrored", "vdb", "--abort")
        answer = moving.vm.finish(process)
    expect(answer.rc == 0, answer)
    moving.has_moved()
    moving.vm.ok(1, "resume", config=moving.config)


@test
def a_hung_target_volume_does_not_block_the_guest():
    """The block job cannot end before its last write does. Until then, the agent reports `settled: no`."""
    moving = Moving()
    moving.add("a.raw", "raw", data="write -P 1 0 200M")
    moving.start()
    with moving.vm.background(1, "mirror", **moving.parameters(limit=str(10 * MIB), stall_ms="3000")) as (process, _):
        until("it copies", lambda: "progress" in process.stdout.readline())
        host(1).run("fsfreeze", "-f", "/srv/vol2")
        try:
            answer = moving.vm.finish(process)
            expect(answer.rc == 1 and "is hanging" in answer.reason and "settled: no" in answer.out, answer)
            moving.vm.is_at(1)
            moving.vm.booted()
        finally:
            host(1).run("fsfreeze", "-u", "/srv/vol2")
    answer = moving.vm.ok(1, "settle", **moving.parameters())
    expect("disks: as defined" in answer.out, answer)
    moving.vm.booted()


@test
def checkpoint_bitmaps_move_with_the_disk():
    """An incremental backup after the move contains exactly the blocks written since the checkpoint."""
    moving = Moving()
    moving.add("a.qcow2", data="write -P 1 0 20M")
    moving.start()
    folder = f"{VOLUME}/mirrored"
    host(1).file(f"{folder}/more-c1.xml").write_text(
        "<domaincheckpoint><name>c1</name><disks><disk name='vda' checkpoint='no'/>"
        "<disk name='vdb' checkpoint='bitmap'/></disks></domaincheckpoint>", encoding="utf-8")
    host(1).run("virsh", "checkpoint-create", "mirrored", f"{folder}/more-c1.xml")
    write(moving, "vdb", "write -P 9 5M 1M")
    old, new = (f"{volume}/firmware/mirrored-{moving.vm.uuid}" for volume in (VOLUME, SECOND))
    moving.pairs.append((old, new))
    moving.mirror()
    expect("c1" in host(1).file(f"{new}/snapshots.moved").read_text(encoding="utf-8"), "its description moves too")
    moving.vm.ok(1, "resume", config=moving.config)
    write(moving, "vdb", "write -P 9 15M 1M")
    host(1).file(f"{folder}/more-b.xml").write_text(
        "<domainbackup mode='push'><incremental>c1</incremental><disks><disk name='vda' backup='no'/>"
        f"<disk name='vdb' backup='yes' type='file'><driver type='qcow2'/><target file='{folder}/more-delta'/></disk>"
        "</disks></domainbackup>", encoding="utf-8")
    host(1).run("virsh", "backup-begin", "mirrored", f"{folder}/more-b.xml")
    until("the backup is done", lambda: "None" in host(1).run("virsh", "domjobinfo", "mirrored").stdout, 20)
    out = host(1).run("qemu-img", "map", "-U", "--output=json", f"{folder}/more-delta").stdout
    own = [(part["start"] // MIB, part["length"] // MIB) for part in json.loads(out)
           if part["depth"] == 0 and part["data"]]
    expect(own == [(5, 1), (15, 1)], own)


def write(moving, target, command):
    """As the guest would."""
    alias = {"vda": 0, "vdb": 1, "vdc": 2}[target]
    host(1).run("virsh", "qemu-monitor-command", moving.vm.name, "--hmp",
                f'qemu-io -d /machine/peripheral/virtio-disk{alias}/virtio-backend "{command}"')


@test
def a_disk_written_faster_than_it_is_copied_moves_only_if_the_vm_may_pause():
    """With `quick`, the guest is paused while the remaining blocks are copied."""
    moving = Moving()
    moving.add("a.raw", "raw", size="300M", data="write -P 1 0 300M")
    before = moving.start().vm.evidence()
    # What was copied too fast, QEMU waits for: mirror_watch.c's highest speed is 32 times its lowest.
    limit = {"limit": str(30 * MIB), "stall_ms": "10000"}
    with writing(moving, "vdb", 48):
        moving.fails("writes as fast as", "--quick", **limit)
        moving.has_stayed()
        answer = moving.mirror(quick="1", **limit)
    moving.has_moved()
    moving.are_equal()
    expect(figures(answer, "copied:")["stopped_ms"] < 120000, answer)
    moving.goes_on(before)


@contextlib.contextmanager
def writing(moving, target, mib_s):
    """The disk is written all the time."""
    over = threading.Event()

    def work():
        while not over.wait(0.5):
            write(moving, target, f"write -P 5 {random.randrange(4) * 64}M {mib_s // 2}M")

    thread = threading.Thread(target=work)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


@test
def a_disk_move_times_out_when_libvirtd_hangs():
    """L2: the agent's own time-out is days, and its check for progress is blocked in a call to libvirt."""
    moving = Moving()
    moving.add("a.qcow2", data="write -P 1 0 100M")
    moving.start()
    parameters = moving.parameters(limit=str(MIB), stall_ms="5000", CRM_meta_timeout="864000000")
    with moving.vm.background(1, "mirror", **parameters) as (process, _):
        wait_progress(process)
        with hung_libvirtd(1):
            _, said = process.communicate(timeout=110)
    expect(process.returncode == 1 and "did not respond within 95 s" in said, said)
    until("its child has undone the copy", lambda: moving.vm.line(1)[5] == "lock=free", 60)
    moving.has_stayed()
