"""The VM agent starts, stops, monitors and lists VMs on hosts with real libvirt. It reports each VM's state and the
cause of a stop correctly. If libvirtd crashes or hangs, the agent times out and never reports a running VM as
stopped."""

import datetime
import re
import time

from hosts import (
    LAB,
    QUICK_STOP,
    VOLUME,
    Vm,
    background,
    definition,
    expect,
    host,
    hung_libvirtd,
    libvirt_hook_blocked,
    libvirt_log,
    marked,
    test,
    until,
    wait_progress,
)
from lablib.questions import ask


@test
def starting_a_running_vm_succeeds_on_its_host_and_fails_on_another_host():
    vm = Vm("g1").fresh(1)
    vm.ok(1, "start")
    vm.is_at(1)
    vm.is_at(2, "absent")
    expect(vm.line(2) is None)
    line = vm.line(1)
    expect(line[2:4] == ["running", vm.name] and line[4] != "pid=0" and line[5] == "lock=free", line)
    answer = vm.fails(2, "start", "the image is locked", "vda", vm.disk)  # C7
    expect(f"conflict: image-lock {vm.disk}" in answer.out, answer)
    vm.is_at(2, "absent")
    vm.is_at(1)
    vm.ok(1, "stop", uuid=vm.uuid, config="/nonexistent.xml", **QUICK_STOP)
    vm.is_at(1, "absent")


@test
def stop_shuts_a_guest_down_cleanly_and_destroys_it_after_the_grace_period():
    vm = Vm("g1").fresh(1)
    answer = vm.ok(1, "stop", CRM_meta_timeout="40000")  # while it boots: the request is sent again
    returned = time.time()
    last = libvirt_log(vm, 1).splitlines()[-1]
    expect("reason=shutdown" in last, last)
    exited = datetime.datetime.strptime(last.split(": ")[0], "%Y-%m-%d %H:%M:%S.%f%z").timestamp()
    expect(answer.seconds > 1 and returned - exited < 5, "it does not wait out the grace period:", last, answer)
    vm.ok(1, "stop")
    vm.ok(1, "start")
    answer = vm.ok(1, "stop", CRM_meta_timeout="4000", grace_ms="100")  # too short: by force
    expect("reason=destroyed" in libvirt_log(vm, 1).splitlines()[-1], libvirt_log(vm, 1)[-300:])


@test
def a_stop_with_a_6_second_timeout_waits_over_4_seconds_before_killing_qemu():
    """S2: without quorum there are some seconds only, and the ring may be back before they are over."""
    vm = Vm("g1")
    vm.ok(1, "stop", **QUICK_STOP)
    config = f"{VOLUME}/g1/deaf.xml"  # the firmware finds nothing to boot, and knows no power button
    host(1).file(config).write_text(re.sub("<(kernel|initrd|cmdline)>.*</\\1>", "", vm.text()), encoding="utf-8")
    vm.ok(1, "start", config=config)
    answer = vm.ok(1, "stop", CRM_meta_timeout="6000")
    expect(4.4 < answer.seconds < 6, answer)


@test
def a_stop_spares_only_a_writing_guest_even_if_libvirtd_hangs():
    vm = Vm("g1").fresh(1)
    vm.booted()
    with hung_libvirtd(1):
        answer = vm.fails(1, "stop", "still writing", CRM_meta_timeout="6000", spare_writing="1")
    expect("writing: yes" in answer.out and vm.line(1)[4] != "pid=0", answer)
    vm.ok(1, "stop", **QUICK_STOP)
    config = f"{VOLUME}/g1/idle.xml"
    host(1).file(config).write_text(re.sub("<(kernel|initrd|cmdline)>.*</\\1>", "", vm.text()), encoding="utf-8")
    vm.ok(1, "start", config=config)
    with hung_libvirtd(1):
        answer = vm(1, "stop", CRM_meta_timeout="6000", spare_writing="1")
    expect("writing: yes" not in answer.out, answer)
    until("the idle guest is off", lambda: (line := vm.line(1)) is None or line[4] == "pid=0")


@test
def adopting_a_vm_started_by_libvirt_removes_its_persistent_definition():
    """S1: else its host would start it again at its next boot, when it runs elsewhere."""
    vm = Vm("g1")
    vm.ok(1, "stop", **QUICK_STOP)
    host(1).run("virsh", "define", vm.xml)
    host(1).run("virsh", "autostart", vm.name)
    host(1).run("virsh", "start", vm.name)
    try:
        expect(not marked(1, vm))
        vm.ok(1, "adopt")
        expect(marked(1, vm) and re.search("Persistent: *no", host(1).run("virsh", "dominfo", vm.name).stdout))
        vm.ok(1, "stop", **QUICK_STOP)
        # A definition alone, on a host that the VM was never started on by the cluster, is as dangerous.
        host(1).run("virsh", "define", vm.xml)
        expect(vm.line(1, definitions="1")[2:] == ["absent", vm.name, "pid=0", "lock=free", "defined"], vm.line(1))
        host(1).run("virsh", "autostart", vm.name)
        expect(vm.line(1)[2:] == ["absent", vm.name, "pid=0", "lock=free", "autostart"], vm.line(1))
        vm.ok(1, "adopt")
        expect(vm.line(1, definitions="1") is None, vm.line(1))
        vm.ok(2, "adopt")  # no libvirt knows it there: nothing to take over
    finally:
        host(1).run("virsh", "undefine", vm.name, check=False)


@test
def dump_returns_a_remote_domains_xml_including_console_passwords():
    """From any host; with the passwords of its consoles, or they would be lost."""
    vm = Vm("foreign").fresh(1)
    vm.ok(1, "stop", **QUICK_STOP)
    own = f"{VOLUME}/foreign/own.xml"
    text = vm.text().replace("<memballoon", "<graphics type='vnc' port='-1' passwd='secret'/><memballoon")
    host(1).file(own).write_text(text, encoding="utf-8")
    there = {"hypervisor": "qemu+tcp://node1/system", "domain": vm.name}
    try:
        vm.fails(2, "dump", f"VM '{vm.name}' does not exist in libvirt", rc=5, **there)
        host(1).run("virsh", "define", own)
        answer = "\n".join(vm.ok(2, "dump", **there).out)
        expect("passwd='secret'" in answer and "<domain type" in answer, answer)
        vm.fails(1, "dump", "VM 'other' does not exist", f"available VMs: {vm.name}", rc=5, domain="other")
        host(1).run("virsh", "start", vm.name)
        answer = "\n".join(vm.ok(2, "dump", **{**there, "domain": vm.uuid}).out)
        expect("passwd='secret'" in answer and " id='" in answer, answer)
        host(1).run("virsh", "managedsave", vm.name)
        vm.fails(2, "dump", "managed save", rc=6, **there)
    finally:
        host(1).run("virsh", "undefine", "--managed-save", vm.name, check=False)
        host(1).run("rm", "-f", own)


@test
def a_vm_is_reported_as_shut_down_after_virsh_shutdown_but_not_after_a_kill():
    """Only a guest that its owner has shut down stays down: not one that an agent, the host's shutdown or a crash has ended."""
    vm = Vm("g1").fresh(1).booted()
    asked = {"ended": f"{vm.uuid} {vm.name} 2bf6e765-61bc-43f6-9e92-854d597c9066 other"}
    expect(vm.line(1, **asked)[2] == "running", vm.line(1, **asked))
    host(1).run("virsh", "shutdown", vm.name)  # to the guest it is its power button
    until("it has shut down", lambda: vm.line(1) is None, 20)
    expect(vm.line(1, **asked)[2:] == ["shutdown", vm.name, "pid=0", "lock=free"], vm.line(1, **asked))
    for way in (lambda: vm.ok(1, "stop"),
                lambda: host(1).run("kill", "-TERM", vm.line(1)[4].removeprefix("pid=")),  # as systemd does
                lambda: host(1).run("kill", "-KILL", vm.line(1)[4].removeprefix("pid="))):
        time.sleep(1)  # times in files are compared by seconds
        vm.ok(1, "start")
        vm.booted()
        way()
        until("it has ended", lambda: vm.line(1) is None)
        expect(vm.line(1, **asked) is None, libvirt_log(vm, 1)[-400:])


@test
def a_guest_shutdown_after_a_live_migration_is_reported_by_the_target():
    """No agent is at work on a migration's target: the last note there may be of a stop, from before it came."""
    vm = Vm("g1").fresh(1).booted()
    expect("(stop)" in host(2).file(f"/run/clusterd/vms/{vm.uuid}.lock").read_text(encoding="ascii"))
    vm.ok(1, "migrate_to", **vm.move(1, 2))
    host(2).run("virsh", "shutdown", vm.name)
    until("it has shut down", lambda: vm.line(2) is None, 20)
    line = vm.line(2, ended=f"{vm.uuid} {vm.name}")
    expect(line and line[2] == "shutdown", line, libvirt_log(vm, 2)[-400:])


@test
def a_migration_or_save_fails_if_an_earlier_stop_request_shuts_the_guest_down():
    """A stop was called off, and a drain goes on: at the other end it would seem that the guest's owner wanted it off."""
    for way in ("migrate_to", "save"):
        vm = Vm("g1").fresh(1).booted()
        host(1).file(f"/run/clusterd/vms/{vm.uuid}.lock").write_text("1 (stop)\n", encoding="ascii")
        with vm.background(1, way, **vm.move(1, 2)) as (process, _):
            time.sleep(1)
            host(1).run("virsh", "shutdown", vm.name, check=False)
            answer = vm.finish(process)
        expect(answer.rc == 1 and "in response to an earlier stop request" in answer.reason, answer)
        for number in (1, 2):
            line = vm.line(number, ended=f"{vm.uuid} {vm.name}")
            expect(line is None, way, line)


def expect_rollback_without_blame(vm, action):
    with libvirt_hook_blocked("started") as waits, vm.background(1, action) as (process, pid):
        until("QEMU has started", waits.exists, 60)
        host(1).run("kill", "-KILL", pid)
        vm.finish(process)
    until("the VM is gone", lambda: vm.line(1) is None, 30)
    expect("reason=destroyed" in libvirt_log(vm, 1).splitlines()[-1], libvirt_log(vm, 1)[-400:])
    line = vm.line(1, detail="1", ended=f"{vm.uuid} {vm.name}")
    expect(line is None, action, line)


@test
def an_aborted_vm_start_or_restore_is_not_mistaken_for_a_manual_virsh_destroy():
    vm = Vm("g1").fresh(1)
    vm.ok(1, "save")
    expect_rollback_without_blame(vm, "restore")
    host(1).run("rm", "-f", vm.state, f"{vm.state}.meta")
    expect_rollback_without_blame(vm, "start")


@test
def the_agent_does_not_mistake_its_own_stop_of_a_paused_vm_for_virsh_destroy():
    """A restore stops a paused QEMU, and then fails because there is no saved state."""
    vm = Vm("g1")
    ended = {"detail": "1", "ended": f"{vm.uuid} {vm.name}"}
    host(1).run("rm", "-f", vm.state, f"{vm.state}.meta")
    for warm, pause in (("0", lambda: vm.ok(1, "pause")), ("1", lambda: host(1).run("virsh", "suspend", vm.name))):
        vm.fresh(1)
        pause()
        vm.fails(1, "restore", warm=warm)
        expect(vm.line(1, **ended) is None, warm, vm.line(1, **ended))

    vm.fresh(1).ok(1, "pause")
    vm.ok(1, "start")
    host(1).run("virsh", "destroy", vm.name)
    expect("cause=destroyed" in (vm.line(1, **ended) or []), "the new QEMU's end is reported", vm.line(1, **ended))


@test
def a_paused_vm_is_reported_as_paused_and_can_be_resumed_or_stopped():
    vm = Vm("g1").fresh(1)
    host(1).run("virsh", "suspend", vm.name)
    vm.is_at(1, "paused")
    expect(vm.line(1)[2] == "paused")
    vm.fails(1, "start", "paused")
    vm.fails(1, "migrate_to", "paused", **vm.move(1, 2))
    vm.ok(1, "resume")
    vm.is_at(1)
    vm.ok(1, "reset")
    host(1).run("virsh", "suspend", vm.name)
    expect(vm.ok(1, "stop").seconds < 3, "a paused guest hears nothing: no grace")
    vm.fails(1, "resume", "is not running on this host")
    vm.fails(1, "reset", "is not running on this host")


@test
def a_pause_by_clusterd_is_distinguished_from_virsh_suspend():
    """W5: it is told from what an operator has suspended, until it goes on; a start finds it in the way, and ends it."""
    vm = Vm("g1").fresh(1)
    vm.ok(1, "pause")
    vm.ok(1, "pause")
    expect(vm.line(1, detail=1)[2] == "halted", vm.line(1, detail=1))
    vm.ok(1, "resume")
    vm.is_at(1)
    host(1).run("virsh", "suspend", vm.name)
    vm.ok(1, "pause")
    expect(vm.line(1, detail=1)[2] == "suspended", vm.line(1, detail=1))
    vm.ok(1, "resume")
    vm.ok(1, "pause")
    vm.ok(1, "start")
    vm.is_at(1)
    vm.ok(1, "stop", force=1)
    vm.fails(1, "pause", "is not running on this host")


@test
def stop_waits_for_a_memory_dump_and_then_shuts_the_guest_down_cleanly():
    """libvirt has it paused for as long as it writes the guest's memory: no reason to cut its power."""
    vm = Vm("g1").fresh(1).booted()
    with background(1, ["sh", "-c", "echo $$; exec virsh dump $0 /run/dump", vm.name]) as (dump, _):
        helper = until("the dump is being written", lambda: host(1).run("pidof", "libvirt_iohelper", check=False).stdout.strip())
        host(1).run("kill", "-STOP", helper)
        expect(vm.line(1)[2] == "paused", vm.line(1))
        with vm.background(1, "stop") as (process, _):
            time.sleep(1)
            host(1).run("kill", "-CONT", helper)
            answer = vm.finish(process)
        dump.communicate(timeout=20)
    expect(answer.rc == 0 and "reason=shutdown" in libvirt_log(vm, 1).splitlines()[-1], answer, libvirt_log(vm, 1)[-300:])
    host(1).run("rm", "/run/dump")


@test
def resume_reboots_a_crashed_guest():
    """<on_crash>preserve</on_crash> keeps its QEMU for whoever wants to look; the cluster wants it to run.
    It is stopped for a restart, or reset if QEMU has the only copy of an image (D11)."""
    vm = Vm("g1")
    vm.ok(1, "stop", **QUICK_STOP)
    config = f"{VOLUME}/g1/crash.xml"
    host(1).file(config).write_text(vm.text().replace("<on_crash>destroy", "<on_crash>preserve")
                                    .replace("<devices>", "<devices><panic model='isa'/>"), encoding="utf-8")
    for path in (vm.state, f"{vm.state}.tmp"):
        host(1).file(path).write_bytes(b"discarded")
    vm.ok(1, "start", config=config)
    for path in (vm.state, f"{vm.state}.tmp"):
        expect(not host(1).file(path).exists(), "a start deletes the state that was discarded for it, half ones too (S7)")
    vm.booted()
    boots = vm.evidence()["boots"]
    host(1).run("virsh", "qemu-monitor-command", "--hmp", vm.name, "o/b 0x505 1")  # as the guest's kernel does
    until("it has crashed", lambda: vm.line(1)[2] == "crashed")
    host(1).run("mv", vm.disk, f"{vm.disk}.away")
    try:
        vm.ok(1, "resume")
    finally:
        host(1).run("mv", f"{vm.disk}.away", vm.disk)
    vm.is_at(1)
    expect(vm.booted().evidence()["boots"] == boots + 1)

    host(1).run("virsh", "qemu-monitor-command", "--hmp", vm.name, "o/b 0x505 1")
    until("it has crashed again", lambda: vm.line(1)[2] == "crashed")
    vm.fails(1, "resume", "kernel panic", "was stopped")
    line = vm.line(1, detail="1", ended=f"{vm.uuid} {vm.name}")
    expect("cause=panicked" in line, line)


def restore_with_internal_error(vm):
    """Without KVM: the saved state names QEMU's run state, and QEMU enters that state when it loads the file."""
    vm.fresh(1)
    path = "/var/tmp/internal-error.save"
    host(1).run("virsh", "save", vm.name, path, "--paused")
    saved = host(1).file(path).read_bytes()
    at = saved.index(b"paused\0", saved.index(b"\x0bglobalstate"))
    host(1).file(path).write_bytes(saved[:at] + b"internal-error" + saved[at + len("internal-error"):])
    host(1).run("virsh", "restore", path)
    host(1).file(path).unlink()


def forget_pause_reason(vm):
    """A libvirtd that remembers the VM as running reads its run state, and reports the same as under KVM."""
    status = host(1).file(f"/run/libvirt/qemu/{vm.name}.xml")
    host(1).service("libvirtd", "stop")
    status.write_text(re.sub("<domstatus state='paused' reason='[^']*'", "<domstatus state='running' reason='booted'",
                             status.read_text(encoding="utf-8")), encoding="utf-8")
    host(1).service("libvirtd", "start")
    until("libvirt cannot explain the pause", lambda: "paused (unknown)" in host(1).run(
        "virsh", "domstate", "--reason", vm.name, check=False).stdout, 30)


def expect_stopped_by_internal_error(vm):
    vm.is_at(1, "absent")
    line = vm.line(1, detail="1", ended=f"{vm.uuid} {vm.name}")
    expect("cause=internal-error" in line, line)


@test
def a_guest_with_a_kvm_internal_error_is_stopped():
    vm = Vm("g1")
    restore_with_internal_error(vm)
    host(1).run("mv", vm.disk, f"{vm.disk}.away")
    try:
        vm.fails(1, "resume", "is not stopped", "D11")
    finally:
        host(1).run("mv", f"{vm.disk}.away", vm.disk)
    vm.fails(1, "resume", "KVM internal error", "was stopped")
    expect_stopped_by_internal_error(vm)

    for action, more in (("save", {}), ("migrate_to", vm.move(1, 2))):
        restore_with_internal_error(vm)
        forget_pause_reason(vm)
        vm.fails(1, "monitor", "crashed")
        vm.fails(1, action, "KVM internal error", **more)
        expect_stopped_by_internal_error(vm)


@test
def a_vm_started_by_virsh_with_a_cached_disk_migrates_only_after_a_restart():
    """Its image under the name of the volume's source has not moved; one on the page cache stays until a restart."""
    vm = Vm("foreign").fresh(1)
    vm.ok(1, "stop", **QUICK_STOP)
    own, text = f"{VOLUME}/foreign/own.xml", vm.text()
    expect("cache='none'" in text and vm.disk in text, text)
    host(1).file(own).write_text(text.replace(VOLUME, "/srv/vol1").replace("cache='none'", ""), encoding="utf-8")
    try:
        host(1).run("virsh", "create", own)
        expect(vm.ok(1, "disks").out == ["disks: as defined"])
        answer = vm.fails(1, "migrate_to", "cache mode 'default'", "stop and start the VM", **vm.move(1, 2))
        expect("begun: no" in answer.out, answer)
        vm.is_at(1)
        vm.ok(1, "stop", **QUICK_STOP)
        vm.ok(1, "start")
        vm.ok(1, "migrate_to", **vm.move(1, 2))
        vm.is_at(2)
    finally:
        vm.ok(1, "stop", **QUICK_STOP)
        vm.ok(2, "stop", **QUICK_STOP)
        host(1).run("rm", "-f", own)


@test
def the_agent_reports_the_new_disk_path_after_a_virsh_snapshot_or_pivot():
    """A cold start from the old image would lose all that was written since; the new definition loses nothing."""
    vm = Vm("moved").fresh(1).booted()
    config, copy = f"{VOLUME}/moved/follow.xml", f"{VOLUME}/moved/copy.raw"
    overlay = f"{VOLUME}/moved/disk.snap"

    def virsh(*words):
        rev = vm.line(1)[6]
        host(1).run("virsh", *words, deadline_s=60)
        expect(vm.line(1)[6] != rev, "the inventory tells that something may have changed")

    def keeps_all():
        """By the guest's own word: what it finds on its disk when it boots is what it has written."""
        seen = ask(LAB.dir / "collector.sock", {"guest": vm.name, "since": None})
        expect(not seen["lost_writes"], seen)

    def crash():
        vm.booted()
        host(1).run("kill", "-KILL", vm.line(1)[4].removeprefix("pid="))
        until("it has ended", lambda: vm.line(1) is None)
        vm.ok(1, "start", config=config)
        vm.booted()
        keeps_all()

    try:
        expect(vm.ok(1, "disks").out == ["disks: as defined"])
        virsh("snapshot-create-as", vm.name, "snap", "--disk-only", "--no-metadata")
        answer = vm.ok(1, "disks")
        expect(answer.out[:3] == [f"moved: vda: {vm.disk} -> {overlay}", f"image: {overlay}", f"below: {vm.disk}"], answer)
        host(1).file(config).write_text(definition(answer), encoding="utf-8")
        expect(vm.ok(1, "disks", config=config).out == ["disks: as defined"])
        vm.ok(1, "validate-all", config=config)
        crash()
        virsh("blockcommit", vm.name, "vda", "--active", "--pivot", "--wait")
        answer = vm.ok(1, "disks", config=config)
        expect(answer.out[:2] == [f"moved: vda: {overlay} -> {vm.disk}", f"image: {vm.disk}"], answer)
        host(1).file(config).write_text(definition(answer), encoding="utf-8")
        host(1).file(overlay).unlink()
        virsh("blockcopy", vm.name, "vda", copy, "--pivot", "--wait", "--format", "raw")
        answer = vm.ok(1, "stop", config=config, **QUICK_STOP)  # nobody has asked before
        expect(f"image: {copy}" in answer.out, answer)
        host(1).file(config).write_text(definition(answer), encoding="utf-8")
        vm.ok(1, "start", config=config)
        vm.booted()
        keeps_all()
        virsh("blockcopy", vm.name, "vda", vm.disk, "--pivot", "--wait", "--format", "raw", "--reuse-external")
        answer = vm.ok(1, "disks")
        expect(answer.out == ["disks: as defined"], answer)
    finally:
        vm.ok(1, "stop", **QUICK_STOP)
        host(1).run("rm", "-f", overlay, copy)


@test
def a_vm_paused_by_a_full_volume_is_reported_and_resumes_once_space_is_free():
    vm = Vm("full")  # its own: on another disk than before a guest misses what it has written
    folder, config = "/run/full", f"{VOLUME}/full/full.xml"
    host(1).run("sh", "-ec", f"mkdir -p {folder}; truncate -s 16M {folder}.img; mkfs.ext4 -q -F -m 0 {folder}.img; mount -o loop {folder}.img {folder};"
                f"truncate -s $(stat -c %s {vm.disk}) {folder}/disk.raw; dd if=/dev/zero of={folder}/filler bs=4k 2>/dev/null || true")
    host(1).file(config).write_text(vm.text().replace(vm.disk, f"{folder}/disk.raw"), encoding="utf-8")
    try:
        vm.ok(1, "start", config=config)
        until("QEMU has paused it", lambda: vm.line(1)[2] == "paused", 60)
        answer = vm.fails(1, "resume", "whether its volume is full")
        expect("conflict: io-error" in answer.out, answer)
        answer = vm.fails(1, "migrate_to", "in state paused", **vm.move(1, 2))
        expect("begun: no" in answer.out, "C5: it can go on at home", answer)
        vm.fails(1, "save", f"cannot save VM '{vm.name}': its memory needs", state_file=f"{folder}/state")
        host(1).run("rm", f"{folder}/filler")
        vm.ok(1, "resume")
        vm.is_at(1)
        # C5: libvirt gives a live migration up when the disk is full; the VM has never left.
        host(2).run("sh", "-ec", f"mkdir -p {folder}; mount $0 {folder}",
                    host(1).run("findmnt", "-n", "-o", "SOURCE", folder).stdout.strip())
        with vm.background(1, "migrate_to", **vm.slow(1, 2)) as (process, _):
            wait_progress(process)
            host(1).run("sh", "-c", f"dd if=/dev/zero of={folder}/filler bs=4k 2>/dev/null; true")
            answer = vm.finish(process)
        expect(answer.rc == 1 and "switched: no" in answer.out and "is still on node1" in answer.reason, answer)
        vm.is_at(1, "paused")
        vm.is_at(2, "absent")
        host(1).run("rm", f"{folder}/filler")
        vm.ok(1, "resume")
    finally:
        vm.ok(1, "stop", **QUICK_STOP)
        host(2).run("umount", folder, check=False)
        host(1).run("umount", folder)


@test
def a_running_vm_is_not_reported_as_stopped_while_libvirtd_is_down():
    vm = Vm("g1").fresh(1).booted()
    pid = vm.line(1)[4]
    boots = vm.evidence()["boots"]
    host(1).service("libvirtd", "kill")
    answer = vm(1, "monitor")
    expect(answer.rc == 0 and "state: unknown" in answer.out and pid.removeprefix("pid=") in answer.out[1], answer)
    expect(vm.line(1)[2:] == ["unknown", vm.name, pid, "lock=free"])
    Vm("g2").fails(1, "monitor", "cannot determine whether")
    # C1: nothing was begun, unless a QEMU says otherwise: the cluster starts it elsewhere.
    expect("begun: no" in Vm("g2").fails(1, "start", "libvirt").out)
    expect("begun: no" not in vm.fails(1, "start", "libvirt").out)
    host(1).service("libvirtd", "start")
    vm.is_at(1)
    expect(vm.line(1)[4] == pid and vm.evidence()["boots"] == boots)


@test
def agent_actions_time_out_instead_of_hanging_when_libvirtd_hangs():
    vm, other = Vm("g1").fresh(1), Vm("g2")
    other.ok(1, "stop", **QUICK_STOP)
    with hung_libvirtd(1):
        answer = vm(1, "monitor", CRM_meta_timeout="1500")
        expect(answer.rc == 0 and "state: unknown" in answer.out, answer)
        expect(vm.line(1, CRM_meta_timeout="1000")[2] == "unknown")
        other.fails(1, "monitor", "libvirtd is not responding", CRM_meta_timeout="1500")
        other.fails(1, "start", "blocks other actions", CRM_meta_timeout="1500")
        # What hangs in libvirtd may still be carried out: the lock is held for as long (C3).
        expect(other.line(1, CRM_meta_timeout="1000")[2:] == ["unknown", "-", "pid=0", "lock=held"])
        other.fails(1, "stop", "(start)", CRM_meta_timeout="1000")
        # S2: the VM can be ended all the same; that nothing will come back cannot be said yet.
        answer = vm.fails(1, "stop", "libvirtd", CRM_meta_timeout="3000", **QUICK_STOP)
        expect("pid=0" in vm.line(1, CRM_meta_timeout="1000"), "its QEMU should have ended")
    until("the locks are free and nobody was started late", lambda: other.line(1) is None and vm.line(1) is None)
    vm.is_at(1, "absent")
    other.is_at(1, "absent")


@test
def a_stop_cancelled_while_libvirtd_hangs_does_not_stop_the_vm_later():
    """S2: the quorum is back. What libvirt has kept of the stop meanwhile comes back later than the guest's time was over."""
    vm = Vm("g1").fresh(1)
    pid = vm.line(1)[4]
    note = host(1).file(f"/run/clusterd/vms/{vm.uuid}.lock")
    for sig in ("-TERM", "-KILL"):
        with hung_libvirtd(1):
            began = time.monotonic()
            with vm.background(1, "stop", CRM_meta_timeout="3000") as (process, agent_pid):
                until("its child is at work", lambda: re.match(r"(\d+) \(stop\)", note.read_text(encoding="ascii"))
                      and not note.read_text(encoding="ascii").startswith(f"{agent_pid} "))
                host(1).run("kill", sig, "--", f"-{agent_pid}")
                vm.finish(process)
            expect(time.monotonic() - began < 2, "it has to end at once, whatever its child waits for")
            time.sleep(began + 3 - time.monotonic())
        until("its lock is free", lambda: "lock=held" not in (vm.line(1) or []))
        expect((vm.line(1) or [])[2:5] == ["running", vm.name, pid], vm.line(1))


@test
def a_qemu_unknown_to_libvirt_is_detected_and_can_be_stopped():
    vm = Vm("g1").fresh(1)
    host(1).service("libvirtd", "stop")
    host(1).file(f"/run/libvirt/qemu/{vm.name}.xml").unlink()
    host(1).service("libvirtd", "start")
    vm.is_at(1, "unknown")
    line = vm.line(1)
    expect(line[2] == "unknown" and line[4] != "pid=0", line)
    vm.fails(1, "start", "S1")
    vm.ok(1, "stop", **QUICK_STOP)
    vm.is_at(1, "absent")


@test
def the_agent_starts_no_vm_if_the_process_that_launched_it_has_exited():
    vm = Vm("g1")
    vm.ok(1, "stop", **QUICK_STOP)
    vm.fails(1, "start", "(pid 999999) has exited", launcher="999999")
    vm.is_at(1, "absent")


def images(number, vm):
    """Of its second disk, from the top down, as libvirt would write them down for another start."""
    text = host(number).run("virsh", "dumpxml", "--inactive", "--migratable", vm.name).stdout
    disk = next(part for part in text.split("<disk ") if "dev='vdb'" in part)
    return re.findall("<source file='[^']*/([^/']*)'", disk)


@test
def start_passes_the_whole_backing_chain_of_a_disk_to_libvirt():
    """What confines a VM (AppArmor) has its rules before any image is read, and knows not every name."""
    vm = Vm("g1")
    for number in (1, 2):
        vm.ok(number, "stop", **QUICK_STOP)
    folder, names = f"{VOLUME}/g1", ["second.daily", "second.first", "second.raw"]
    host(1).run("sh", "-ec", f"""cd {folder}; rm -f second.*; qemu-img create -q -f raw second.raw 8M
        qemu-img create -q -f qcow2 -b second.raw -F raw second.first
        qemu-img create -q -f qcow2 -b second.first -F qcow2 second.daily""")
    more = f"""<disk type='file' device='disk'><driver name='qemu' type='qcow2' cache='none'/>
        <source file='{folder}/second.daily'/><target dev='vdb' bus='virtio'/></disk>"""
    config = f"{folder}/chain.xml"
    options = {"config": config, "CRM_meta_timeout": "90000"}
    host(1).file(config).write_text(vm.text().replace("<interface", more + "<interface", 1), encoding="utf-8")
    vm.ok(1, "start", **options)
    expect(images(1, vm) == names, images(1, vm))
    vm.ok(1, "migrate_to", **options, **vm.move(1, 2))
    vm.ok(2, "migrate_from", **options, **vm.move(1, 2))
    expect(images(2, vm) == names, images(2, vm))
    vm.ok(2, "save", **options)
    vm.ok(1, "restore", **options)
    expect(images(1, vm) == names, images(1, vm))
    vm.ok(1, "resume", **options)
    host(1).run("virsh", "blockcommit", vm.name, "vdb", "--active", "--pivot", "--wait", deadline_s=60)
    expect(images(1, vm) == names[2:], images(1, vm))
    vm.ok(1, "stop", **QUICK_STOP)
    host(1).file(config).write_text(host(1).file(config).read_text(encoding="utf-8").replace(names[0], names[2]),
                                    encoding="utf-8")
    answer = vm.fails(1, "start", "Image is not in qcow2 format", **options)
    expect("{" not in answer.reason and len(answer.reason) < 200, answer)


@test
def a_vm_is_reported_absent_if_libvirtd_died_before_launching_its_qemu():
    """libvirtd died before it launched QEMU. Its successor lists the domain as starting, and cannot destroy it."""
    vm = Vm("g1").fresh(1)
    path = host(1).file(f"/run/libvirt/qemu/{vm.name}.xml")
    running = path.read_text(encoding="utf-8")
    vm.ok(1, "stop", **QUICK_STOP)
    path.write_text(re.sub("<domstatus [^>]*>", "<domstatus state='paused' reason='starting up' pid='0'>", running),
                    encoding="utf-8")
    host(1).service("libvirtd", "restart")
    expect(vm.name in host(1).run("virsh", "list").stdout, "libvirt lists it")
    for _ in range(2):
        expect(vm.line(1) is None, vm.line(1))
    host(1).service("libvirtd", "restart")
    expect(vm.name not in host(1).run("virsh", "list").stdout, "a restart of libvirtd removes it")
