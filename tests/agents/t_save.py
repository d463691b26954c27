"""The VM agent saves a running VM's memory to a file, and restores the VM from that file on any host. A failed save
does not lose the guest's memory. A restore is refused if the file is damaged or a disk has changed since the save."""

import contextlib
import fcntl
import os
import re
import signal
import threading
import time
from xml.etree import ElementTree

from hosts import (
    AGENTS,
    QUICK_STOP,
    VOLUME,
    Vm,
    background,
    environment,
    expect,
    host,
    hung_libvirtd,
    libvirt_log,
    marked,
    test,
    until,
)


def saved_somewhere():
    """A VM saved on node 1; its evidence before."""
    vm = Vm("g1").fresh(1).booted()
    before = vm.evidence()
    answer = vm.ok(1, "save")
    figures = " ".join(rf"{key}=\d+" for key in ("bytes", "save_ms", "fsync_ms", "checksum_ms", "still_ms"))
    expect(re.fullmatch(f"saved: {figures}", answer.out[-2]), answer)
    expect(answer.out[-1] == "state: absent", answer)
    vm.is_at(1, "absent")
    return vm, before


@test
def a_saved_vm_is_restored_paused_and_cannot_be_restored_twice():
    vm, before = saved_somewhere()
    vm.fails(2, "restore", "S7", "save ID", "'op-1'", "'op-2'", tag="op-2")
    vm.is_at(2, "absent")
    answer = vm.ok(2, "restore")
    expect("state: paused" in answer.out, answer)
    vm.is_at(2, "paused")
    expect(marked(2, vm), "the mark was saved with it")
    expect(host(2).file(vm.state).exists(), "restore never deletes the state")
    vm.fails(2, "restore", "already exists on this host")
    vm.fails(1, "restore", "the image is locked", "vda", vm.disk)  # S8, C7: QEMU alone would not refuse it
    vm.is_at(1, "absent")
    vm.ok(2, "resume")
    until("its ticks go on", lambda: vm.evidence()["ticks"] > before["ticks"] + 50)
    vm.kept_all(before)
    expect(not host(2).file(vm.state).exists(), "it is spent once the VM runs again (S7)")
    vm.fails(2, "save", "'state_file'", rc=6, state_file="relative")


@test
def a_vm_with_hyperv_reenlightenment_is_neither_saved_nor_migrated():
    vm = Vm("g1").fresh(1)
    vm.ok(1, "stop", **QUICK_STOP)
    nested = f"{VOLUME}/g1/nested.xml"
    domain = ElementTree.fromstring(vm.text())
    features = domain.find("features")
    if features is None:
        features = ElementTree.SubElement(domain, "features")
    features.append(ElementTree.fromstring("<hyperv><reenlightenment state='on'/></hyperv>"))
    host(1).file(nested).write_bytes(ElementTree.tostring(domain))
    vm.ok(1, "start", config=nested)
    for warm in ("0", "1"):  # the definition lacks the feature: the running domain counts
        vm.fails(1, "save", "remove <reenlightenment>", warm=warm)
    vm.fails(1, "migrate_to", "remove <reenlightenment>", **vm.move(1, 2))
    vm.is_at(1)
    vm.ok(1, "stop", **QUICK_STOP)


@test
def a_device_that_blocks_migration_is_reported_until_a_restart_removes_it():
    vm = Vm("g1").fresh(1)
    status = host(1).file("/run/libvirt/qemu/g1.xml")

    def blockers():
        return [line for line in vm.ok(1, "disks").out if line.startswith("blocker:")]

    expect(not blockers() and "custom-monitor" not in status.read_text(), "an ordinary VM is not tainted")
    host(1).run("virsh", "qemu-monitor-command", "g1", "--hmp", "device_add nvme,serial=1")
    expect("nvme" in str(blockers()), "QEMU's reason is reported")
    written = status.stat().st_mtime_ns
    expect(blockers() and status.stat().st_mtime_ns == written, "the second answer is from the cache")
    vm.fresh(1)
    expect(not blockers(), "a restart ends it")
    host(1).run("virsh", "qemu-monitor-command", "g1", "--hmp", "info status")
    expect(not blockers(), "a tainted VM need not be blocked")
    host(1).run("virsh", "qemu-monitor-command", "g1", "--hmp", "device_add nvme,serial=1")
    vm.fails(1, "save", "nvme")
    expect("nvme" in str(blockers()), "libvirt's refusal discards the cached answer")
    vm.ok(1, "stop", **QUICK_STOP)


@test
def resuming_a_second_instance_of_a_vm_fails_because_its_disk_is_locked():
    """Two of one saved state stand paused: only libvirt's own restore, past claims and agent, can make the second.
    QEMU merely logs the lock conflict when that one resumes, so the agent sees it a moment later and suspends it; until then it may
    have ticked, which is why no evidence is asked here (C7: the second wall, never the barrier)."""
    vm, _ = saved_somewhere()
    vm.ok(2, "restore")
    host(1).run("virsh", "restore", "--paused", vm.state)
    vm.fails(1, "resume", "the image is locked", vm.disk)
    vm.is_at(1, "paused")
    vm.ok(1, "stop", **QUICK_STOP)
    vm.ok(2, "stop", **QUICK_STOP)


@test
def a_restore_is_refused_if_the_state_file_is_damaged_or_a_disk_has_changed():
    vm, _ = saved_somewhere()
    disk, state, meta = (host(1).file(path) for path in (vm.disk, vm.state, vm.state + ".meta"))
    was = disk.stat()
    text = meta.read_bytes()

    def refused(*words):
        vm.fails(1, "restore", "nothing was started", *words)
        vm.is_at(1, "absent")

    with open(disk, "r+b") as file:
        file.seek(0)
        file.write(file.read(0) or b"")
        os.utime(disk, ns=(was.st_atime_ns, was.st_mtime_ns + 1))
    refused("disk", "contents were modified")
    os.utime(disk, ns=(was.st_atime_ns, was.st_mtime_ns))
    with open(state, "r+b") as file:
        size = state.stat().st_size
        for offset in (0, 100, size // 2, size - 200000, size - 1):  # libvirt's header, its XML, memory, devices
            byte = os.pread(file.fileno(), 1, offset)
            os.pwrite(file.fileno(), bytes([byte[0] ^ 1]), offset)
            refused("damaged", "the file's checksum has changed")
            os.pwrite(file.fileno(), byte, offset)
        end = os.pread(file.fileno(), 4096, size - 4096)
        file.truncate(size - 4096)
        refused("damaged", "size")
        os.pwrite(file.fileno(), end, size - 4096)
        file.seek(0, os.SEEK_END)
        file.write(b"x")
        file.flush()
        refused("damaged", "size")
        file.truncate(file.tell() - 1)
    for damage in (b"", text[:-1], text[:50], os.urandom(500), text.replace(b"op-1", b"op-2"), b"\0" * 200):
        meta.write_bytes(damage)
        refused("damaged")
    meta.unlink()
    refused("No such file")
    meta.write_bytes(text)
    Vm("g2").fails(1, "restore", "another VM", state_file=vm.state)
    vm.ok(1, "restore")
    vm.ok(1, "resume", state_file="")
    until("the guest writes", lambda: disk.stat().st_mtime_ns != was.st_mtime_ns)
    vm.ok(1, "stop", **QUICK_STOP)
    refused(vm.disk, "has changed since the VM was saved")


@test
def a_save_that_fails_leaves_the_guest_running():
    vm = Vm("g1").fresh(1).booted()
    boots = vm.evidence()["boots"]
    host(1).run("mkdir", "-p", "/run/small")
    host(1).run("mount", "-t", "tmpfs", "-o", "size=512k", "small", "/run/small")
    vm.fails(1, "save", "its memory needs", "free, including", state_file="/run/small/state")
    expect(host(1).run("ls", "/run/small").stdout == "", "nothing is left behind")
    vm.is_at(1)
    vm.fails(1, "save", "running", state_file=f"{VOLUME}/no/such/folder")
    vm.is_at(1)
    # The state is whole, but its meta file cannot be written: the VM comes back from it.
    host(1).file(vm.state + ".meta").unlink(missing_ok=True)
    host(1).file(vm.state + ".meta").mkdir()
    vm.fails(1, "save", "running as before")
    host(1).file(vm.state + ".meta").rmdir()
    expect(not host(1).file(vm.state).exists() and not host(1).file(vm.state + ".tmp").exists(), "nothing is left behind")
    vm.is_at(1)
    expect(vm.evidence()["boots"] == boots)
    vm.ok(1, "stop", **QUICK_STOP)
    vm.fails(1, "save", "has just shut down")


@test
def a_libvirtd_crash_during_a_save_leaves_no_partial_state_file():
    """Half of a guest's memory would lie on the volume until its next save or start."""
    vm = Vm("g1").fresh(1).booted()
    boots = vm.evidence()["boots"]
    with vm.background(1, "save") as (process, _):
        helper = until("it is being written", lambda: host(1).run("pidof", "libvirt_iohelper", check=False).stdout.strip())
        host(1).run("kill", "-STOP", helper)
        expect(host(1).file(f"{vm.state}.tmp").exists())
        host(1).service("libvirtd", "kill")
        time.sleep(0.5)
        host(1).service("libvirtd", "start")
        host(1).run("kill", "-KILL", helper, check=False)
        answer = vm.finish(process)
    expect(answer.rc == 1 and not host(1).file(f"{vm.state}.tmp").exists(), answer)
    vm.ok(1, "resume")
    expect(vm.booted().evidence()["boots"] == boots)


@test
def a_save_completes_despite_a_restart_of_libvirtd():
    """A libvirtd that ends in order cuts its callers off, and then finishes what they have asked for: QEMU is gone after all."""
    vm = Vm("g1").fresh(1).booted()
    boots = vm.evidence()["boots"]
    with vm.background(1, "save") as (process, _):
        helper = until("it is being written", lambda: host(1).run("pidof", "libvirt_iohelper", check=False).stdout.strip())
        host(1).run("kill", "-STOP", helper)
        restart = threading.Thread(target=host(1).service, args=("libvirtd", "restart"))
        restart.start()
        time.sleep(1)
        host(1).run("kill", "-CONT", helper)
        restart.join()
        answer = vm.finish(process)
    expect(answer.rc == 0 and answer.out[-1] == "state: absent", answer, libvirt_log(vm, 1)[-300:])
    vm.ok(2, "restore")
    vm.ok(2, "resume")
    expect(vm.booted().evidence()["boots"] == boots, "it has kept its memory")


@test
def retrying_a_vm_save_recreates_its_missing_metadata_unless_a_disk_changed():
    """S7: libvirt has completed the save, but the agent died before it recorded the disks' fingerprints."""
    vm, before = saved_somewhere()
    meta, disk = host(1).file(f"{vm.state}.meta"), host(1).file(vm.disk)
    meta.unlink()
    vm.ok(1, "save", again="1")
    vm.ok(2, "restore")
    vm.ok(2, "resume")
    expect(vm.booted().evidence()["boots"] == before["boots"], "it has kept its memory")
    vm.ok(2, "save")
    meta.unlink()
    os.utime(disk, (time.time() + 60,) * 2)
    answer = vm(2, "save", again="1")
    os.utime(disk)
    expect(answer.rc == 1 and not meta.exists(), answer)


@test
def a_save_does_not_stop_the_vm_if_the_daemon_that_requested_it_has_died():
    """S7: the daemon that has launched it is gone, so nobody would ever restore what it saves."""
    vm = Vm("g1").fresh(1).booted()
    boots = vm.evidence()["boots"]
    words = [*environment(vm.parameters({})), f"{AGENTS}/VirtualMachine", "save"]
    with hung_libvirtd(1):  # so that it is at work as its launcher ends
        with background(1, ["sh", "-c", 'OCF_RESKEY_launcher=$$ "$@" >/dev/null 2>&1 & echo $$; wait', "sh", *words]) as (process, pid):
            until("it holds the lock", lambda: "lock=held" in (vm.line(1, CRM_meta_timeout="1000") or []))
            host(1).run("kill", "-KILL", pid)
            process.wait(10)
    until("the lock is free", lambda: "lock=free" in (vm.line(1) or []))
    expect(vm.line(1)[2] in ("running", "paused"), vm.line(1))
    vm.ok(1, "resume")
    expect(vm.booted().evidence()["boots"] == boots, "it has kept its memory")


@test
def a_save_is_cancelled_if_an_image_is_replaced_meanwhile():
    """D11: the restored VM would open the other file."""
    vm = Vm("g1").fresh(1).booted()
    boots = vm.evidence()["boots"]
    host(1).run("cp", "-a", vm.disk, f"{vm.disk}.older")
    host(1).run("ln", vm.disk, f"{vm.disk}.current")
    try:
        with contextlib.ExitStack() as stack:
            with hung_libvirtd(1):  # so that the save cannot end too early
                process, pid = stack.enter_context(vm.background(1, "save", image_check="guard"))
                until("it holds the lock", lambda: "lock=held" in (vm.line(1, CRM_meta_timeout="1000") or []))
                host(1).run("mv", f"{vm.disk}.older", vm.disk)
                until("the watch has ended", lambda: host(1).run("pgrep", "-P", pid, "-r", "Z", check=False).stdout)
            answer = vm.finish(process)
    finally:
        host(1).run("mv", f"{vm.disk}.current", vm.disk)
    expect(answer.rc == 1 and "deleted or replaced" in answer.reason and "cancelled" in answer.reason, answer)
    expect(any(line.startswith("record: lost,") for line in answer.out), answer)
    vm.ok(1, "resume")
    expect(vm.booted().evidence()["boots"] == boots, "it has kept its memory")


@test
def a_vm_is_restored_if_its_save_is_cancelled_after_all_memory_was_written():
    """S7: its volume stalls when the state has its name already; its success would be heard by nobody."""
    vm = Vm("g1").fresh(1).booted()
    boots = vm.evidence()["boots"]
    host(1).run("rm", "-f", vm.state, f"{vm.state}.meta")
    # Who opens a leased file for writing waits until the lease is given back.
    lease = os.open(host(1).file(f"{vm.state}.meta.tmp"), os.O_RDONLY | os.O_CREAT, 0o600)
    told = signal.signal(signal.SIGIO, signal.SIG_IGN)
    try:
        fcntl.fcntl(lease, fcntl.F_SETLEASE, fcntl.F_RDLCK)
        with vm.background(1, "save") as (process, pid):
            until("the state has its name", host(1).file(vm.state).exists, 20)
            host(1).run("kill", "-KILL", pid)
            vm.finish(process)
    finally:
        os.close(lease)
        signal.signal(signal.SIGIO, told)
    until("the lock is free", lambda: "lock=held" not in (vm.line(1) or []))
    expect("paused" in (vm.line(1) or []) and not host(1).file(vm.state).exists(), vm.line(1))
    vm.ok(1, "resume")
    expect(vm.booted().evidence()["boots"] == boots, "it has kept its memory")
