"""The combination test: tries operations on the kinds of VM in shapes.py. A new operation is one row of GROUPS.
Each group has a test, t/combinations-GROUP.

After each pair, the reported result must be true and the disks' contents equal. The VM must survive a TRIM and a
restart, and no file may be left over, missing or unreadable for QEMU. A pair in REFUSED must instead be refused before
anything changes, also by the dry run."""

import contextlib
import copy
import fnmatch
import functools
import html
import os
import pathlib
import pwd
import re
import shutil
import stat
import time
from xml.etree.ElementTree import canonicalize

import exclusive
from ceph import Ceph
from disks import OUTSIDE
from pool import Pool
from san import San
from shapes import SHAPES, VOLUMES, Vm
from sites import PORT
from trial import LabError
from vms import Cluster, check, wait_until

from lablib.relay import Relay  # noqa: I001 - vms knows where it is

TARGET = "vol3"
BACKUPS = "/run/backups"
# The volume's own files, which a saved state is not, and a replica's index and firmware state.
RECORDS = re.compile(r"/\.clusterd/(?!.*\.save)[^/]*$|/replicas/.*(\.json|\.lock|/(uefi|tpm2)\.\d+\.qcow2)$")

# Patterns of SHAPE:OPERATION, with the reason.
REFUSED = {
    "paused:*live": "only a running VM migrates live",
    "paused:storage-and-node": "only a running VM migrates live",
    "saved*:*live": "only a running VM migrates live",
    "saved*:exclusive-quick": "a saved VM has nothing to migrate; a drain moves its volume",
    "paused:external": "only a running VM migrates live",
    "saved*:external": "only a running VM migrates live",
    "saved*:backup": "the disks are consistent only with the saved state",
    "uefi-tpm:exclusive-live": "both nodes would have to open the firmware's files",
    "boot-files:exclusive-live": "only disks have placeholders on the target",
    "serial-log:exclusive-live": "only disks have placeholders on the target",
    "boot-files:external": "only the kernel and the initrd are copied",
    "serial-log:external": "the external host lacks the log's directory",
    "uefi-tpm:external": "the TPM state cannot leave the cluster",
    "read-only-disk:external": "libvirt copies only writable disks",
    "created:external": "libvirt copies only writable disks, and cloud-init's is read-only",
    "cloned:external": "libvirt copies only writable disks, and cloud-init's is read-only",
    "default-*:external": "libvirt copies only writable disks, and cloud-init's is read-only",
    "rbd-snapshot:*storage*": "the snapshot would be lost",
    "*-snapshot:external": "the snapshots would be lost",
    "no-disk:replica": "there is nothing to copy",
    "no-disk:*quick": "no volume would hold the saved state",
    "no-disk:backup": "there is nothing to copy",
    "no-disk:*storage*": "nothing can move",
    "no-disk:resize*": "there is no disk",
    "no-disk:disk-add": "no volume is the default",
    "saved*:snapshot": "the saved state is valid only with unchanged disks",
    "saved*:resize": "the saved state is valid only with unchanged disks",
    **{f"{shape}:*snapshot*": "only qcow2 files and Ceph images hold snapshots" for shape in (
        "raw*", "two-volumes", "*cd", "floppy", "empty-drive", "read-only-disk", "boot-files", "serial-log",
        "no-disk", "default-lvm")},
}


class Refused(Exception):
    """A command was refused, as was its dry run."""


def command(vm, *words, dry_run=True, may_fail=False):
    """Runs clusterctl on the VM's node, and returns the finished process."""
    def clusterctl(*more):
        done = vm.host.run("clusterctl", "--yes", *words, *more, check=False, deadline_s=300)
        done.stdout += done.stderr
        return done

    plan = clusterctl("--dry-run") if dry_run else None
    done = clusterctl()
    vm.told += done.stdout
    check(plan is None or (plan.returncode == 0) == (done.returncode == 0),
          f"the dry run disagrees with the command:\n{plan and plan.stdout}\n{done.stdout}")
    if done.returncode != 0 and not may_fail:
        raise Refused(done.stdout)
    return done


def other_node(vm):
    return "node2" if vm.node == "node1" else "node1"


def on_volume(vm, volume):
    return [path for path in vm.show()["disks"] if path.startswith(f"{VOLUMES}/{volume}/")]


# ---- the operations: each leaves in the Vm what is now expected of it ----

def migrate(vm, *options):
    to = other_node(vm)
    command(vm, "vm", "migrate", vm.name, "--to", to, *options)
    for one in (vm, *vm.others) if vm.volume == exclusive.NAME else (vm,):
        one.node = to


def move_storage(vm, to=TARGET, node=None):
    said = command(vm, "vm", "migrate", vm.name, "--storage", to, *(["--to", node] if node else [])).stdout
    vm.node = node or vm.node
    left = set(vm.show()["disks"]) - set(on_volume(vm, to))
    check(left <= set(vm.foreign) or "still open" in said, f"not moved: {left}\n{said}")
    check(all(path in said for path in left & set(vm.foreign)), f"the command does not mention {left}:\n{said}")


def drain_node(vm):
    drained = vm.node
    try:
        command(vm, "--timeout", "120", "node", "drain", drained)
        for one in (vm, *vm.others):
            one.node = one.show()["node"] or other_node(one)
            check(one.node != drained, f"{one.name} is still on the drained node")
    finally:
        vm.ctl("node", "resume", drained)


def drain_volume(vm):
    """An image that stays makes the drain fail, after it has moved the rest."""
    done = command(vm, "volume", "drain", vm.volume, "--to", TARGET, dry_run=False, may_fail=True)
    left = {path for one in (vm, *vm.others) for path in on_volume(one, vm.volume)}
    must_stay = left & set(vm.foreign) if vm.others or vm.state != "stopped" else set()
    check(left == must_stay and (done.returncode == 0) == (not left), f"left on the volume: {left}\n{done.stdout}")
    check(all(path in done.stdout for path in left), f"the drain does not mention {left}:\n{done.stdout}")
    if f"{VOLUMES}/{vm.volume}/" in vm.definition():
        check("error" in vm.ctl("volume", "remove", vm.volume, check=False), "a volume that the VM needs was removed")


def stopped(operation):
    def run(vm):
        vm.stop()
        operation(vm)
    return run


def fail_over(vm):
    site, lost, survivor = vm.site, vm.host, other_node(vm)
    site.wait_nodes("online")
    lost.crash(off=True)
    for one in (vm, *vm.others):
        one.node = survivor
        if one.state != "saved":
            one.node = wait_until(f"{one.name} runs on another node", functools.partial(runs_elsewhere, one, lost.name),
                                  120, 0.3)
            one.state = "restarted"
    wait_until("the node is fenced", lambda: site.node(lost.name, survivor).get("state") == "offline", 120, 0.3)
    site.bring_back(lost)


def runs_elsewhere(vm, lost):
    seen = vm.site.vm(vm.name, vm.node)
    return seen.get("state") == "running" and seen["node"] != lost and seen["node"]


def back_up_and_restore(vm):
    shutil.rmtree(vm.host.file(BACKUPS), ignore_errors=True)
    vm.host.file(BACKUPS).mkdir()
    command(vm, "vm", "backup", vm.name, "--to", BACKUPS, dry_run=False)
    check_boot_files_were_named(vm)
    vm.stop()
    vm.ctl("vm", "remove", vm.name)
    for path, seen in vm.site.files().items():
        if path not in vm.foreign and not any(other.name in path for other in vm.others):
            seen.unlink()
    vm.site.delete_devices()
    vm.ctl("vm", "restore", BACKUPS)
    vm.snapshots, vm.ceph_snapshot = [], None


def replicate(vm):
    """A planned failover; the VM is then checked at the replica site."""
    paris, berlin = vm.site, vm.site.replica_site
    vm.ctl("vm", "set", vm.name, "stop_timeout_ms=1000")  # the guest ignores the power button
    command(vm, "replica", "add", vm.name, "--to", "berlin", dry_run=False)
    check_boot_files_were_named(vm)
    if vm.state != "running":
        check(f"clusterctl vm start {vm.name}" in vm.told, f"the command says what the copy waits for:\n{vm.told}")
        vm.start()
    wait_until("the replica is complete", lambda: paris.ctl("replica", "list")["replicas"][0]["state"] == "ok", 90, 0.5)
    berlin.ctl("replica", "failover", vm.name, deadline_s=180)
    vm.site, vm.node, vm.state, vm.snapshots = berlin, "node1", "restarted", []
    vm.ceph_snapshot = None
    eject(vm)


def check_boot_files_were_named(vm):
    """Neither a replica nor a backup has them."""
    check(all(path in vm.told for path in vm.boot_files), f"no warning about {vm.boot_files}:\n{vm.told}")


def eject(vm):
    for target in vm.media:
        del vm.contents[target]


def leave_and_return(vm):
    command(vm, "vm", "migrate", vm.name, "--to-host", OUTSIDE)
    node, vm.node = vm.node, "outside1"
    eject(vm)
    vm.check_contents("on the external host")
    vm.node = node
    vm.ctl("vm", "add", "--from", OUTSIDE, vm.name, "--storage", TARGET)
    vm.node = vm.show()["node"]


def edit(vm):
    """Adds a disk, which applies immediately, and a title."""
    text = vm.definition().replace("</devices>", f"{vm.disk('qcow2')}</devices>")
    vm.host.file("/run/edit.xml").write_text(text.replace("</name>", "</name><title>edited</title>", 1), "utf-8")
    command(vm, "vm", "edit", vm.name, "--file", "/run/edit.xml", dry_run=False)
    if vm.state == "saved":  # the saved state has no such disk
        vm.start()
        check(vm.has_its_memory(), "the saved state was not restored")
        vm.stop()


def snapshot_and_revert(vm):
    """A stopped VM is started for the write in between."""
    state, contents = vm.state, copy.deepcopy(vm.contents)
    command(vm, "vm", "snapshot", "add", vm.name, "mine")
    if state != "running":
        vm.start()
    vm.write("write -P 51 1M 200k", 1 << 20, bytes([51]) * (200 << 10))
    if state == "stopped":
        vm.stop()
    command(vm, "vm", "snapshot", "revert", vm.name, "mine")
    command(vm, "vm", "snapshot", "remove", vm.name, "mine")
    vm.contents, vm.state = contents, "stopped" if state == "stopped" else "restarted"
    vm.node = vm.show()["node"] or vm.node


def resize(vm):
    command(vm, "vm", "disk", "resize", vm.name, "vda", "+2M")
    vm.contents["vda"] += bytes(-(-(2 << 20) // vm.extent) * vm.extent)


def add_disk(vm):
    command(vm, "vm", "disk", "add", vm.name, "6M")
    target = f"vd{'abcdef'[sum(target.startswith('vd') for target in vm.contents)]}"
    if vm.state == "saved":  # the saved state has no such disk
        vm.start()
    vm.stop()
    # The test finds a drive by its alias.
    text = re.sub(f"<target dev=.{target}. bus=.virtio./>", rf"\g<0><alias name='ua-{target}'/>", vm.definition())
    vm.host.file("/run/edit.xml").write_text(text, "utf-8")
    command(vm, "vm", "edit", vm.name, "--file", "/run/edit.xml", dry_run=False)
    vm.contents[target] = bytearray(-(-(6 << 20) // vm.extent) * vm.extent)
    vm.writable.append(target)


def remove_with_disks(vm):
    """Another VM of that name takes its place, so that the checks afterwards show what was left or lost."""
    vm.stop()
    command(vm, "vm", "remove", vm.name, "--disks")
    kept = re.findall(r"(?:keeps|kept) '(.*?)'[,:]", vm.told)
    check(all(os.path.lexists(vm.host.file(path)) for path in kept), f"deleted all the same:\n{vm.told}")
    firmware = [path for path in vm.site.files() if "/firmware/" in path]
    check(not firmware or "deleted 0 of" in vm.told, "firmware is left")
    for path in ("console.log", "real.qcow2"):  # no disks of the definition
        vm.host.file(f"{vm.directory}/{path}").unlink(missing_ok=True)
    for path in set(kept) - set(vm.foreign):
        vm.host.file(path).unlink()
    foreign, others = vm.foreign, vm.others
    vm.__init__(vm.site, vm.name, vm.volume, vm.node)
    vm.foreign, vm.others = foreign, others
    vm.add()


def export_and_apply(vm):
    def export():
        return vm.host.run("clusterctl", "config", "export").stdout

    document = export()
    vm.host.file("/run/cluster.xml").write_text(document, "utf-8")
    command(vm, "config", "apply", "/run/cluster.xml")
    check(export() == document, "applying the export has changed the configuration")
    definition = vm.definition()
    vm.stop()
    vm.ctl("vm", "remove", vm.name)
    command(vm, "config", "apply", "/run/cluster.xml")
    check(canonicalize(vm.definition(), strip_text=True) == canonicalize(definition, strip_text=True),
          f"the definition has changed:\n{definition}\n{vm.definition()}")
    vm.stop()


# name: the VM's volume, and the operation
GROUPS = {
    "migrate": {
        "live": ("vol1", lambda vm: migrate(vm, "--live")),
        "quick": ("vol1", lambda vm: migrate(vm, "--quick")),
        "drain": ("vol1", drain_node),
        "external": ("vol1", leave_and_return),
        "failover": ("vol1", fail_over),
    },
    "storage": {
        "storage": ("vol1", move_storage),
        "storage-stopped": ("vol1", stopped(move_storage)),
        "storage-and-node": ("vol1", lambda vm: move_storage(vm, node=other_node(vm))),
        "volume-drain": ("vol1", drain_volume),
        "volume-drain-stopped": ("vol1", stopped(drain_volume)),
    },
    "exclusive": {
        "exclusive-live": (exclusive.NAME, lambda vm: migrate(vm, "--live")),
        "exclusive-quick": (exclusive.NAME, lambda vm: migrate(vm, "--quick")),
        "exclusive-storage": (exclusive.NAME, move_storage),
        "exclusive-drain": (exclusive.NAME, drain_node),
        "exclusive-snapshot": (exclusive.NAME, stopped(snapshot_and_revert)),
    },
    "disks": {
        "edit": ("vol1", edit),
        "resize": ("vol1", resize),
        "resize-stopped": ("vol1", stopped(resize)),
        "disk-add": ("vol1", add_disk),
        "remove-disks": ("vol1", remove_with_disks),
    },
    "copies": {
        "backup": ("vol1", back_up_and_restore),
        "snapshot": ("vol1", snapshot_and_revert),
        "snapshot-stopped": ("vol1", stopped(snapshot_and_revert)),
        "export": ("vol1", export_and_apply),
        "replica": ("vol1", replicate),
    },
}
OPERATIONS = {name: row for group in GROUPS.values() for name, row in group.items()}


# ---- the lab ----

class Site(Cluster):
    san = replica_site = ceph = pool = None

    def add_ceph(self, stack):
        """Quick migration needs the admin keyring."""
        self.ceph = stack.enter_context(Ceph(self))
        for host in self.lab.hosts:
            shutil.copy(self.ceph.dir / "etc/ceph.client.admin.keyring", host.file("/etc/ceph"))
            host.run("sync", "-f", "/run/lab/disk")
        self.ceph.add_volume()

    def add_lvm(self, stack):
        self.pool = Pool(self)
        self.pool.source = pathlib.Path(f"{self.pool.source}-lvm")
        if self.san:
            self.pool.disks = self.san.disks  # so that the LUNs get different WWNs
        stack.enter_context(self.pool)
        for host in self.lab.hosts:
            self.keep_tools(host)
        self.ctl("volume", "add", "lvm", "--type", "device", "--source", self.pool.source)
        self.wait_for_locks()

    def wait_for_locks(self):
        """No logical volume is created until the locks are verified, also after a node has rebooted (D6)."""
        wait_until("the locks are verified", lambda: self.ctl("volume", "show", "vol1")["locks_proven"], 60)

    def keep_tools(self, host):
        """LVM's programs hide those for the exclusive volume."""
        if self.san:
            host.run("sh", "-ec", "cp /run/tools/* /run/lvm")

    def devices(self):
        """The Ceph images and logical volumes."""
        return {*(f"{self.ceph.source}/{name}" for name in (self.ceph.images() if self.ceph else [])),
                *(f"{self.pool.source}/{name}" for name in (self.pool.volumes() if self.pool else []))}

    def delete_devices(self):
        for device in self.devices():
            if device.startswith("rbd:"):
                self.ceph.run("sh", "-ec", 'rbd snap purge "$0"; rbd rm "$0"', device.removeprefix("rbd:"))
            else:
                self.host("node1").run("lvremove", "--yes", device.removeprefix("/dev/"))

    def bring_back(self, host):
        host.power_on()
        if self.ceph:
            self.ceph.install(host)
        if self.san:
            host.run("sh", "-ec", exclusive.TOOLS)
            self.san.show(host, exclusive.NAME)
        if self.pool:
            self.pool.plant(host)
            self.keep_tools(host)
        self.wait_nodes("online", deadline_s=120)
        wait_until("the volumes are online", lambda: all(host.name in one["nodes"] for one in self.status()["volumes"]
                                                         if one["name"] != exclusive.NAME), 60)
        if self.pool:
            self.wait_for_locks()

    def roots(self):
        """{a volume's path: where this machine sees it}"""
        hosts = {f"vol{number + 1}": "node1" for number in range(len(self.lab.volumes))}
        hosts.update({exclusive.NAME: node for node in exclusive.mounted(self)})
        return {f"{VOLUMES}/{name}": self.host(node).file(f"{VOLUMES}/{name}") for name, node in hosts.items()}

    def files(self):
        """{path: where this machine sees it} of all files on the volumes, except the volumes' own records."""
        found = {f"{volume}/{path.relative_to(root)}": path for volume, root in self.roots().items()
                 for path in root.rglob("*") if not path.is_dir()}
        return {path: seen for path, seen in found.items() if not RECORDS.search(path)}

    def clear(self):
        """Removes all VMs and their files."""
        for replica in self.ctl("replica", "list")["replicas"] if self.replica_site else []:
            self.ctl("replica", "remove", "--force", replica["vm"], check=False)
        for vm in self.status()["vms"]:
            if vm["state"] != "stopped":
                self.ctl("vm", "stop", "--force", vm["name"], check=False)
            self.ctl("vm", "remove", vm["name"])
        for seen in self.files().values():
            seen.unlink()
        self.delete_devices()


def prepare(stack, shapes, operations):
    """Starts a lab with what these shapes and operations need."""
    nodes = 3 if "failover" in operations else 2
    site = stack.enter_context(Site(nodes, volumes=3, plain=int("external" in operations)))
    if shapes & {"default-ceph", "rbd-snapshot"}:  # first, because its programs would hide the others'
        site.add_ceph(stack)
    if "external" in operations:
        site.host("outside1").run("sh", "-c", "umount /srv/vol*")
    if any(OPERATIONS[name][0] == exclusive.NAME for name in operations):
        site.san = stack.enter_context(San(site))
        exclusive.add_volume(site, site.san)
    if "default-lvm" in shapes:
        site.add_lvm(stack)
    if "replica" in operations:
        berlin = site.replica_site = stack.enter_context(Site(1, lab=f"{site.lab.name[:14]}-b"))
        line = Relay(site.lab, berlin.lab, berlin.lab.hosts[0], PORT)
        key = berlin.ctl("site", "accept", "paris", "--volume", "vol1")["key"]
        site.ctl("site", "add", "berlin", "--address", line.address, "--key", key)
        line.open()
    return site


# ---- one pair ----

def check_state(vm):
    """The cluster and QEMU agree with what the operation has promised. Leaves the VM running."""
    seen = vm.show()
    kept_memory = vm.state in ("running", "paused", "saved")
    check(seen["state"] == vm.state.replace("restarted", "running"), f"{vm.name} is {seen['state']}, not {vm.state}")
    if vm.state in ("stopped", "saved"):
        vm.start()
    else:
        check(seen["node"] == vm.node, f"{vm.name} is on {seen['node']}, not on {vm.node}")
        with vm.monitor() as qemu:
            check(qemu.call("query-status")["running"] == (vm.state != "paused"), f"QEMU is not {vm.state}")
    if vm.state == "paused":
        vm.start()
    check(vm.has_its_memory() == kept_memory, f"{vm.name} has {'lost' if kept_memory else 'kept'} its memory")


def unreadable_images(vm):
    """QEMU opens its images again for a snapshot or a block job."""
    qemu = pwd.getpwnam("libvirt-qemu").pw_uid
    seen = {path: vm.host.file(path).stat() for path in vm.open_images()}
    return [path for path, file in seen.items() if file.st_uid != qemu and not file.st_mode & stat.S_IROTH]


def with_link_targets(paths, files):
    return paths | {os.path.join(os.path.dirname(path), os.readlink(files[path])) for path in paths
                    if files[path].is_symlink()}


def files_in_use(vm, files):
    named, images = html.unescape(vm.definition()), vm.open_images()
    used = {path for path in files if path in images or path in named
            or (f"/firmware/{vm.name}-" in path and f"-{vm.uuid}/" in path)}
    return with_link_targets(used, files)


# Statistics of replicas, and markers of left disks (D19), which stay until the VM's next disk switch.
BOOKKEEPING = ("/.clusterd/replica/", "/.clusterd/left/")


def check_files(vm, site):
    files = site.files()
    for path, data in vm.foreign.items():
        check(path in files and files[path].read_bytes() == data, f"{path} was deleted or changed")
    files = vm.site.files()
    used = {path for one in (vm, *vm.others) if one.site is vm.site for path in files_in_use(one, files)}
    left = {path for path in files if path not in used and not any(place in path for place in BOOKKEEPING)}
    left -= {*vm.foreign, *with_link_targets({path for path in left if path in vm.told}, files)}
    check(not left, f"left over: {sorted(left)}")
    left = vm.site.devices() - set(vm.show()["disks"])
    check(not left, f"left over: {sorted(left)}")
    check(not site.san or not exclusive.placeholders(site), "placeholders are left over")


def check_vm(vm):
    """Returns the images that QEMU could not have opened again before the restart."""
    check_state(vm)
    vm.check_contents("after the operation")
    unreadable = unreadable_images(vm)
    vm.trim()
    vm.stop()
    vm.start()
    vm.check_contents("after a TRIM and a restart")
    if vm.snapshots:
        wait_until("libvirt has the snapshots", lambda: vm.virsh("snapshot-list", "--name").split() == vm.snapshots,
                   60, 0.5)
    if vm.ceph_snapshot:
        vm.ctl("vm", "snapshot", "revert", vm.name, "old")
        vm.node = vm.show()["node"]
        vm.contents.update(vm.ceph_snapshot)
        vm.check_contents("after a revert to the older snapshot")
    return unreadable


def try_pair(site, name, shape, operation):
    """Returns "works" or "refused"."""
    volume, operate = OPERATIONS[operation]
    vm = Vm(site, name, volume, exclusive.mounted(site)[0] if volume == exclusive.NAME else "node1")
    SHAPES[shape](vm)
    for one in (*vm.others, vm):
        one.add()
    refusal_expected = any(fnmatch.fnmatch(f"{shape}:{operation}", pattern) for pattern in REFUSED)
    before = vm.show()["disks"]
    try:
        operate(vm)
        outcome = "works"
    except Refused as refusal:
        check(vm.show()["disks"] == before, f"the command has failed, but changed the disks: {refusal}")
        outcome = f"refused: {' '.join(str(refusal).split())}"
    unreadable = [path for one in (vm, *vm.others) for path in check_vm(one)]
    check_files(vm, site)
    check(refusal_expected == (outcome != "works"), f"unexpectedly {outcome}")
    check(not unreadable, f"unreadable for QEMU: {unreadable}")
    return outcome


def run(patterns):
    """Tries the pairs that match these patterns of SHAPE:OPERATION. Continues after a pair that fails."""
    pairs = [(shape, operation) for operation in OPERATIONS for shape in SHAPES
             if any(fnmatch.fnmatch(f"{shape}:{operation}", pattern) for pattern in patterns)]
    check(pairs, f"no pair matches {patterns}")
    failed = []
    with contextlib.ExitStack() as stack:
        site = prepare(stack, {shape for shape, _ in pairs}, {operation for _, operation in pairs})
        sites = [one for one in (site, site.replica_site) if one]
        for number, (shape, operation) in enumerate(pairs):
            begin = time.monotonic()
            try:
                outcome = try_pair(site, f"vm{number:03}", shape, operation)
            except (AssertionError, LabError, OSError) as error:
                outcome = f"FAILED: {error}"
                failed.append(f"{shape}:{operation}")
            site.note(f"vm{number:03} {shape}:{operation} ({time.monotonic() - begin:.1f} s) {outcome}")
            for one in sites:
                one.clear()
        check(not failed, f"{len(failed)} of {len(pairs)} pairs have failed: {' '.join(failed)}")


def run_group(name):
    run([f"*:{operation}" for operation in GROUPS[name]])
