"""The VM agent migrates a running VM to a libvirt host outside the cluster. If that fails, the VM keeps running in the
cluster and nothing is left on the external host."""

import time

from hosts import LAB, QUICK_STOP, Vm, expect, host, link_cut, test, until
from lablib import guest
from t_firmware import keeper

URI = "qemu+tcp://outside1/system"


def outside(*command, check=True):
    return LAB.plain_hosts[0].run(*command, check=check).stdout


def move(**more):
    return {"remote_uri": URI, "tag": "118", "CRM_meta_timeout": "200000", **more}


def copied(vm, tag=118):
    return f"/var/lib/libvirt/images/{vm.name}-{vm.uuid[:8]}-{tag}-vda.raw"


def alone_again(vm):
    """It runs on host 1 and nowhere else, with nothing left on the host outside."""
    outside("virsh", "destroy", vm.name, check=False)
    outside("virsh", "undefine", vm.name, check=False)
    outside("sh", "-c", f"rm -f /var/lib/libvirt/images/{vm.name}-*; virsh pool-refresh default", check=False)
    return vm.fresh(1).booted()


def has_all_writes(vm, disk):
    """After its end there: its disk there has each write that it was told of."""
    outside("virsh", "destroy", vm.name)
    evidence = vm.evidence()
    highest = guest.highest_write(LAB.plain_hosts[0].file(disk))
    expect(highest >= evidence["last_acknowledged_write"], "writes are missing there:", highest, evidence)
    return evidence


@test
def a_running_vm_migrates_to_an_external_host():
    vm = alone_again(Vm("g1"))
    boots = vm.evidence()["boots"]
    answer = vm.ok(1, "hand_over", check="1", **move())
    expect("there: absent" in answer.out and any(line.startswith("copies: ") for line in answer.out), answer)
    answer = vm.ok(1, "hand_over", **move())
    expect("state: absent" in answer.out and "there: paused" in answer.out, answer)
    expect(f"behind: {vm.disk}" in answer.out, "what it leaves behind is named:", answer)
    vm.is_at(1, "absent")
    expect("there: paused" in vm.ok(2, "ask", **move()).out, "any node can ask")
    expect("Persistent:     no" in outside("virsh", "dominfo", vm.name), "nobody there can start it before its release")
    for _ in range(2):  # its first answer may have been lost
        expect("there: running" in vm.ok(2, "release", **move()).out)
    expect("Persistent:     yes" in outside("virsh", "dominfo", vm.name))
    expect("clusterd.invalid" not in outside("virsh", "dumpxml", vm.name), "no node takes it for its own")
    expect("there: running" in vm.ok(1, "ask", force="1", **move()).out, "one that runs is never ended")
    before = vm.evidence()["acknowledged_writes"]
    until("it writes there", lambda: vm.evidence()["acknowledged_writes"] > before + 3, 20)
    expect(has_all_writes(vm, copied(vm))["boots"] == boots, "it went on where it was:", vm.evidence())
    expect("there: off" in vm.ok(1, "ask", force="1", **move()).out, "it is that host's all the same")


@test
def disks_shared_with_the_external_host_are_not_copied():
    vm = alone_again(Vm("g1"))
    answer = vm.ok(1, "hand_over", sources="vol1=/srv/vol1", **move())
    expect("there: paused" in answer.out and not any("behind:" in line for line in answer.out), answer)
    expect(f"/srv/vol1/{vm.name}/disk.raw" in outside("virsh", "dumpxml", vm.name))
    vm.ok(1, "release", **move())
    has_all_writes(vm, f"/srv/vol1/{vm.name}/disk.raw")


@test
def an_unsuitable_external_host_is_refused_before_the_migration_starts():
    vm = alone_again(Vm("g1"))
    vm.fails(1, "hand_over", "network or bridge 'lan'", "--network br0=NAME", rc=6, networks="br0=lan", **move())
    vm.fails(1, "hand_over", "the same host", rc=6, **move(remote_uri="qemu+tcp://node1/system"))
    vm.fails(1, "hand_over", "no storage pool 'x'", rc=6, remote_pool="x", **move())
    vm.fails(1, "hand_over", "not a libvirt QEMU URI", **move(remote_uri="node1"))
    vm.fails(1, "ask", "now connects to host", "but the VM was migrated to the host", remote_host=vm.uuid, **move())
    outside("sh", "-c", f"virsh dumpxml {vm.name} 2>&1; echo \"<domain type='qemu'><name>{vm.name}</name>"
            "<memory>1024</memory><os><type>hvm</type></os></domain>\" >/tmp/x.xml; virsh define /tmp/x.xml")
    vm.fails(1, "hand_over", "a different VM named", rc=6, **move())
    outside("virsh", "undefine", vm.name)
    vm.is_at(1)


@test
def a_vm_export_is_refused_if_the_vm_has_a_tpm_or_the_target_lacks_memory():
    vm, config, _, _ = keeper("stays", tpm=True)
    outside("sh", "-c", "sed -E 's/^(MemFree|Buffers|Cached):.*/\\1: 20480 kB/' /proc/meminfo >/run/meminfo; "
            "mount --bind /run/meminfo /proc/meminfo")
    try:
        vm.fails(1, "hand_over", "has only 60 MiB of free memory", "a VM with a TPM", rc=6, config=config, check="1",
                 **move())
    finally:
        outside("umount", "/proc/meminfo")
        vm.ok(1, "stop", config=config, **QUICK_STOP)


@test
def a_network_failure_during_an_export_leaves_the_vm_running_in_the_cluster():
    vm = alone_again(Vm("g1"))
    host(1).run("truncate", "-s", "+64M", vm.disk)  # unseen by the guest, and by QEMU
    with vm.background(1, "hand_over", **move(tag="119", limit="1048576")) as (process, _):
        for line in process.stdout:
            if line.startswith("progress: "):
                break
        before = vm.evidence()["acknowledged_writes"]
        began = time.monotonic()
        with link_cut():
            answer = vm.finish(process)
            took = time.monotonic() - began
        expect(answer.rc == 1 and "the external host is not responding" in answer.reason
               and "state is 'running' on this node" in answer.reason, answer)
        expect("there: unknown" in answer.out, "nobody knows what is there:", answer)
        expect(took < 40, "libvirt hung for", took)
    vm.is_at(1)
    until("it goes on", lambda: vm.evidence()["acknowledged_writes"] > before + 3, 20)
    answer = vm.ok(1, "ask", force="1", **move(tag="119"))
    expect("there: absent" in answer.out, answer)
    expect("-119-" not in outside("ls", "/var/lib/libvirt/images"), "nothing is left there")


@test
def a_cancelled_migration_leaves_nothing_on_the_external_host():
    vm = alone_again(Vm("g1"))
    with vm.background(1, "hand_over", **move(tag="120", limit="1048576")) as (process, pid):
        for line in process.stdout:
            if line.startswith("progress: "):
                break
        host(1).run("kill", pid)
        answer = vm.finish(process)
    expect(answer.rc == 1 and "was cancelled" in answer.reason and "there: absent" in answer.out, answer)
    vm.is_at(1)
    expect("-120-" not in outside("ls", "/var/lib/libvirt/images"))
