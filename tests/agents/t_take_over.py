"""The VM agent migrates a VM into the cluster from an external libvirt host. After any failure, the cluster and the
external host are never both able to run the VM (H1)."""

import re
import time

from hosts import LAB, QUICK_STOP, VOLUME, Vm, expect, host, link_cut, test, until, wait_progress
from lablib import guest

URI = "qemu+tcp://outside1/system"


def outside(*command, check=True):
    return LAB.plain_hosts[0].run(*command, check=check).stdout


class Comer(Vm):
    """A guest on the external host. Its definition in the cluster names a disk that has not been copied yet."""

    def __init__(self, name):
        LAB.need_up()
        if name not in guest.guests(LAB):
            guest.add(LAB, name, host="outside1", moves=True)
        self.name, self.theirs = name, f"/var/lib/libvirt/images/{name}/{name}.xml"
        text = outside("cat", self.theirs)
        self.uuid = re.search("<uuid>(.*)</uuid>", text)[1]
        self.xml, self.disk, self.state = (f"{VOLUME}/{name}{end}" for end in (".config", "/vda-1.raw", "/state"))
        text = re.sub("file='[^']*/disk.raw'", f"file='{self.disk}'", text)
        host(1).file(self.xml).write_text(text, encoding="utf-8")
        for number in (1, 2):
            self.ok(number, "stop", **QUICK_STOP)
        host(1).run("rm", "-rf", f"{VOLUME}/{name}")
        outside("virsh", "destroy", name, check=False)
        outside("virsh", "define", self.theirs)

    def text(self):
        return host(1).file(self.xml).read_text(encoding="utf-8")

    def runs_there(self):
        outside("virsh", "start", self.name)
        self.booted()
        self.boots = self.evidence()["boots"]  # with those of tests before this one
        return self

    def parameters(self, more):
        return {**super().parameters({}), "remote_uri": URI, "CRM_meta_timeout": "200000", **more}

    def left_here(self):
        return host(1).run("sh", "-c", f"ls {VOLUME}/{self.name} 2>/dev/null", check=False).stdout.split()


@test
def a_running_vm_is_imported_live():
    vm = Comer("comer").runs_there()
    answer = vm.ok(1, "take_over")
    expect("state: paused" in answer.out and "abroad: no" in answer.out, answer)
    expect(vm.name not in outside("virsh", "list", "--all", "--name"), "that host cannot start it any more")
    expect(vm.left_here() == ["vda-1.raw"], "the copy is whole, and alone:", vm.left_here())
    vm.ok(1, "take_over")  # its first answer may have been lost
    before = vm.evidence()["acknowledged_writes"]
    vm.ok(1, "resume")
    vm.booted()
    expect(vm.evidence()["boots"] == vm.boots, "it went on where it was:", vm.evidence(), before)
    vm.ok(1, "stop", **QUICK_STOP)
    highest = guest.highest_write(host(1).file(vm.disk))
    expect(highest >= vm.evidence()["last_acknowledged_write"], "writes are missing:", highest, vm.evidence())


@test
def a_refused_or_cancelled_migration_leaves_the_vm_on_the_external_host():
    vm = Comer("comer").runs_there()
    text = vm.text()
    host(1).file(vm.xml).write_text(text.replace("bridge='br0'", "bridge='lan'"), encoding="utf-8")
    answer = vm.fails(1, "take_over", "network or bridge 'lan'", rc=6)
    expect("abroad: there" in answer.out, answer)
    host(1).file(vm.xml).write_text(text, encoding="utf-8")
    with vm.background(1, "take_over", limit="1000000") as (process, pid):
        next(line for line in process.stdout if line.startswith("progress:"))
        host(1).run("kill", pid)
        answer = vm.finish(process)
    expect("abroad: there" in answer.out and "still running on 'outside1'" in answer.reason, answer)
    expect(not vm.left_here(), "half copies go:", vm.left_here())
    vm.is_at(1, "absent")
    vm.booted()


@test
def a_stopped_external_vm_is_imported_without_being_started():
    vm = Comer("comer")
    answer = vm.ok(2, "take_over", off="1")
    expect("state: absent" in answer.out and "abroad: no" in answer.out, answer)
    vm.is_at(2, "absent")
    vm.ok(1, "start")
    vm.booted()


@test
def an_import_reports_an_unknown_outcome_if_the_external_host_is_unreachable():
    vm = Comer("comer")
    answer = vm.fails(1, "take_over", "cannot determine whether", remote_uri="qemu+tcp://outside1:9/system")
    expect(not any(line.startswith("abroad:") for line in answer.out), answer)


@test
def a_network_failure_during_an_import_leaves_the_vm_on_the_external_host():
    vm = Comer("comer").runs_there()
    with vm.background(1, "take_over", limit="1048576") as (process, _):
        wait_progress(process)
        before, began = vm.evidence()["acknowledged_writes"], time.monotonic()
        with link_cut():
            answer = vm.finish(process)
        took = time.monotonic() - began
    expect(answer.rc == 1 and "cannot determine whether" in answer.reason, answer)
    expect(not any(line.startswith("abroad:") for line in answer.out), "nobody can tell while it is cut off:", answer)
    expect(took < 50, "libvirt hung for", took)
    until("it goes on there", lambda: vm.evidence()["acknowledged_writes"] > before + 3, 20)
    answer = vm.fails(1, "take_over", "still running on 'outside1'")
    expect("abroad: there" in answer.out and not vm.left_here(), answer, vm.left_here())
    vm.ok(1, "take_over")  # nothing of the first try is in the way
    vm.ok(1, "resume")
    vm.booted()
    expect(vm.evidence()["boots"] == vm.boots, vm.evidence())


@test
def an_import_deletes_the_original_disks_only_if_no_external_vm_may_use_them():
    for name in outside("virsh", "list", "--all", "--name").split():  # their disks have the same name
        outside("virsh", "destroy", name, check=False)
        outside("virsh", "undefine", name, check=False)
    vm = Comer("leaver")
    old = f"/var/lib/libvirt/images/{vm.name}/disk.raw"
    known = {"remote_uri": URI, "old_disks": old, "remote_host": vm.uuid, "uuid": vm.uuid}
    vm.fails(2, "discard", "a different host", **known)
    answer = vm.ok(2, "discard", **{**known, "old_disks": ""})
    known["remote_host"] = next(line for line in answer.out if line.startswith("host: ")).split()[1]
    vm.fails(2, "discard", "the VM may still exist on host", **known)
    text = outside("cat", vm.theirs)
    outside("virsh", "undefine", vm.name)
    other = re.sub("<uuid>.*</uuid>", "", text).replace(f"<name>{vm.name}<", "<name>other<")
    LAB.plain_hosts[0].file("/tmp/other.xml").write_text(other, encoding="utf-8")
    outside("virsh", "define", "/tmp/other.xml")
    answer = vm.ok(2, "discard", **known)
    expect(any("VM 'other' on the external host may be using the file" in line for line in answer.out), answer)
    outside("ls", old)
    outside("virsh", "undefine", "other")
    outside("cp", "--sparse=always", old, "/tmp/old.raw")
    answer = vm.ok(2, "discard", **known)
    expect(not any(line.startswith("kept:") for line in answer.out), answer)
    expect("disk.raw" not in outside("ls", f"/var/lib/libvirt/images/{vm.name}"), "it is deleted")
    outside("cp", "--sparse=always", "/tmp/old.raw", old)


@test
def an_import_reuses_a_shared_disk_only_if_both_hosts_see_the_same_file():
    vm = Comer("comer")
    note = "<metadata><i:import xmlns:i='https://clusterd.invalid/xml/import/1'><i:shared>vda</i:shared></i:import>"
    host(1).file(vm.xml).write_text(vm.text().replace("</uuid>", f"</uuid>{note}</metadata>"), encoding="utf-8")
    host(1).run("sh", "-ec", f"mkdir {VOLUME}/{vm.name}; truncate -s 8M {vm.disk}")
    answer = vm.fails(1, "take_over", "cannot verify that it sees the same file", rc=6, off="1")
    expect("abroad: there" in answer.out and vm.left_here() == ["vda-1.raw"], "the image is not deleted:", answer)
    outside("virsh", "undefine", vm.name)  # it may have gone to a third host
    answer = vm.fails(1, "take_over", "another host may be using its shared disks", off="1")
    expect("abroad: no" not in answer.out, answer)
