"""A quick migration saves a VM's memory to a file on shared storage and restores the VM on another host. These tests
check that the target host loads the file while the source host is still writing it. If either host's part fails, the VM
keeps running on the source or is restored from the file."""

import contextlib

import re
import time

from hosts import QUICK_STOP, Vm, expect, host, libvirt_hook_blocked, test, until

REPLY_OFFSET = 4096  # in the progress file of a save (agents/move/growing.h)


def begun(name="g1", **options):
    return Vm(name, **options).fresh(1).booted()


@contextlib.contextmanager
def receiving(vm, number=2):
    """The target's agent; it must have ended with the block."""
    with vm.background(number, "receive", CRM_meta_timeout="60000") as (process, pid):
        yield process, pid


def end_agents(number, action, signal, but=0):
    """All processes of the action on that host."""
    host(number).run("sh", "-c", f"""for p in /proc/[0-9]*; do
        tr '\\0' ' ' <$p/cmdline 2>/dev/null | grep -q '^[^ ]*VirtualMachine {action}' && [ $p != /proc/{but} ] &&
            kill -{signal} ${{p#/proc/}}
        done; true""")


def defined(number):
    return host(number).run("virsh", "list", "--all", "--name").stdout.split()


@test
def a_quick_migration_target_loads_memory_while_the_source_still_saves_it():
    vm = begun()
    before = vm.evidence()
    with receiving(vm) as (process, _):
        answer = vm.ok(1, "save", warm="1", needs_target="1")
        expect(not [line for line in answer.out if line.startswith("cold:")], answer)
        received = vm.finish(process)
    expect(received.rc == 0, received)
    expect(vm.name not in defined(1), "libvirt keeps no definition of it (S1)", defined(1))
    vm.is_at(2, "paused")
    expect(vm.evidence()["ticks"] <= before["ticks"] + 6000 and vm.line(2)[2] == "paused", vm.line(2))
    vm.fails(2, "restore", "already exists on this host")  # only who knows of it takes it
    vm.ok(2, "restore", warm="1")
    vm.fails(1, "start", "the image is locked")  # S8: even before it resumes
    vm.ok(2, "resume")
    until("its ticks go on", lambda: vm.evidence()["ticks"] > before["ticks"] + 50)
    vm.kept_all(before)
    vm.ok(2, "stop", **QUICK_STOP)


@test
def a_quick_migration_target_loads_a_paused_vms_memory_during_the_save():
    vm = begun()
    before = vm.evidence()
    with receiving(vm) as (process, _):
        answer = vm.ok(1, "save", warm="1", pause_first="1", needs_target="1")
        expect(not [line for line in answer.out if line.startswith("cold:")], answer)
        expect(vm.finish(process).rc == 0)
    expect("restored: while it was written" in vm.ok(2, "restore", warm="1").out)
    vm.ok(2, "resume")
    until("its ticks go on", lambda: vm.evidence()["ticks"] > before["ticks"] + 50)
    vm.kept_all(before)
    vm.ok(2, "stop", **QUICK_STOP)


@test
def a_quick_migration_saves_memory_at_32_mib_per_s_if_the_target_is_silent():
    """Without the parameter needs_target, the save does not wait for a reply."""
    vm = begun()
    unlimited = host(1).run("virsh", "migrate-getspeed", vm.name).stdout
    with vm.background(1, "save", warm="1") as (save, pid):
        until("the save is slow", lambda: host(1).run("virsh", "migrate-getspeed", vm.name).stdout.split() == ["32"])
        host(1).run("kill", pid)
        expect(vm.finish(save).rc == 1)
    vm.is_at(1)
    expect(host(1).run("virsh", "migrate-getspeed", vm.name).stdout == unlimited, "no limit remains")
    vm.ok(1, "stop", **QUICK_STOP)


def target_has_loaded(progress):
    """The bytes that its QEMU has loaded, by its last reply."""
    words = progress.read_bytes()[REPLY_OFFSET:].split()
    return int(words[5]) if len(words) > 5 else 0


def hold_save_until_target_loads(vm, exited, then=lambda: None):
    """The save itself waits only 3 s for the target's QEMU, which needs longer to start on a busy machine."""
    memory, progress = (host(1).file(f"{vm.state}.{suffix}") for suffix in ("tmp", "told"))
    until("the save has begun", lambda: exited.exists() or (memory.exists() and memory.stat().st_size > 16 << 20), 60)
    vm.signal_qemu(1, "STOP", check=False)  # with a fast target, it may have exited
    try:
        until("the target loads", lambda: target_has_loaded(progress), 25)
        then()
    finally:
        vm.signal_qemu(1, "CONT", check=False)


@test
def a_vm_is_restored_from_a_finished_save_even_if_the_source_libvirtd_dies():
    """S7: libvirtd dies between QEMU's exit and its reply. A target that is loading finishes before that."""
    for received in (True, False):
        vm = begun()
        before = vm.evidence()
        with receiving(vm) if received else contextlib.nullcontext((None, 0)) as (process, _), \
                libvirt_hook_blocked("stopped") as waits, \
                vm.background(1, "save", warm="1", CRM_meta_timeout="60000") as (save, _):
            if received:
                hold_save_until_target_loads(vm, waits)
            until("QEMU has exited", waits.exists, 60)
            if received:
                answer = vm.finish(process)
                expect(answer.rc == 0, "the target has all of the memory", answer)
            expect(save.poll() is None, "the save waits for libvirt")
            host(1).service("libvirtd", "kill")
            host(1).service("libvirtd", "start")
            answer = vm.finish(save)
        expect(answer.rc == 0 and answer.out[-1] == "state: absent", answer)
        expect(vm.name not in defined(1), "libvirt keeps no definition of it (S1)", defined(1))
        expect(("restored: while it was written" in vm.ok(2, "restore", warm="1").out) == received)
        vm.ok(2, "resume")
        until("its ticks go on", lambda vm=vm, before=before: vm.evidence()["ticks"] > before["ticks"] + 50)
        vm.kept_all(before)
        vm.ok(2, "stop", **QUICK_STOP)


@test
def a_quick_migration_target_loads_a_save_file_with_a_header_over_1_mib():
    vm = Vm("g1")
    notes = "".join(f"<note>{'x' * 1000}</note>" for _ in range(1000))  # with its padding, over 1 MiB
    for number in (1, 2):
        vm.ok(number, "stop", **QUICK_STOP)
    vm.ok(1, "start")
    host(1).run("virsh", "-q", input=f"metadata g1 urn:example:notes --key n --set <notes>{notes}</notes>\n")
    expect(len(host(1).run("virsh", "dumpxml", "g1").stdout) > 1000000)
    with receiving(vm) as (process, _):
        vm.ok(1, "save", warm="1")
        received = vm.finish(process)
    expect(received.rc == 0, received)
    expect("restored: while it was written" in vm.ok(2, "restore", warm="1").out)
    vm.ok(2, "stop", **QUICK_STOP)


@test
def a_quick_migration_restores_from_the_file_if_the_target_agent_is_killed():
    vm = begun()
    before = vm.evidence()
    with receiving(vm) as (process, pid):
        until("it has begun", lambda: vm.line(2))
        host(2).run("kill", pid)
        answer = vm.ok(1, "save", warm="1")
        vm.finish(process)
    expect(answer.out[-1] == "state: absent", answer)
    until("nothing of it is left there", lambda: vm.line(2) is None)
    vm.ok(2, "restore", warm="1")
    vm.ok(2, "resume")
    until("its ticks go on", lambda: vm.evidence()["ticks"] > before["ticks"] + 50)
    vm.kept_all(before)
    vm.ok(2, "stop", **QUICK_STOP)


@test
def cancelling_a_quick_migration_stops_the_qemu_on_the_target():
    vm = begun("busy1", memory=256, dirty=60)
    boots = vm.evidence()["boots"]
    with receiving(vm) as (process, _):
        with vm.background(1, "save", warm="1") as (save, pid):
            until("it is being written", lambda: host(1).file(f"{vm.state}.tmp").exists())
            host(1).run("kill", pid)
            expect(vm.finish(save).rc == 1)
        received = vm.finish(process)
    expect(received.rc == 1, received)
    vm.is_at(1)
    vm.is_at(2, "absent")
    info = host(1).run("virsh", "dominfo", vm.name).stdout
    expect(re.search(r"Persistent: +no", info), "it is transient again (S1)", info)
    expect(vm.evidence()["boots"] == boots)
    vm.ok(1, "stop", **QUICK_STOP)


@test
def a_vm_stays_paused_on_the_source_if_the_target_fails_after_it_got_all_memory():
    """C6, S8: the target's QEMU may have the disks open, so only the cluster resumes the source."""
    vm = begun()
    before = vm.evidence()
    with receiving(vm) as (process, pid), vm.background(1, "save", warm="1", needs_target="1") as (save, _):
        meta = host(1).file(f"{vm.state}.meta")
        hold_save_until_target_loads(vm, meta, lambda: end_agents(2, "receive", "STOP", pid))
        until("the state is complete", meta.exists, 25)
        vm.is_at(1, "paused")
        vm.signal_qemu(2, "KILL")
        end_agents(2, "receive", "CONT")
        answer = vm.finish(save)
        expect(vm.finish(process).rc == 1)
    expect(answer.rc == 1 and "the target node cannot load its state" in answer.reason, answer)
    expect(not host(1).file(f"{vm.state}.meta").exists(), "the saved state is void")
    vm.is_at(1, "paused")
    vm.ok(1, "resume")
    until("its ticks go on", lambda: vm.evidence()["ticks"] > before["ticks"] + 50)
    vm.kept_all(before)
    vm.ok(1, "stop", **QUICK_STOP)


@test
def a_vm_continues_on_the_source_if_the_target_qemu_never_starts():
    """The target has not got the end of the file, so the source's agent may resume the VM."""
    vm = begun()
    before = vm.evidence()
    with libvirt_hook_blocked("prepare", 2), receiving(vm) as (process, _):
        answer = vm.fails(1, "save", "has not loaded its state in time", warm="1", needs_target="1",
                          CRM_meta_timeout="12000")
        expect(answer.reason.endswith("running"), answer)
        host(2).file("/run/hook-waits").unlink()
        expect(vm.finish(process).rc == 1)
    vm.is_at(2, "absent")
    until("its ticks go on", lambda: vm.evidence()["ticks"] > before["ticks"] + 50)
    vm.kept_all(before)
    vm.ok(1, "stop", **QUICK_STOP)


def killed_save(vm, warm, late):
    """Its agent is killed with all its processes: at once, or when QEMU has ended."""
    with libvirt_hook_blocked("stopped") as exited, \
            vm.background(1, "save", warm=warm, CRM_meta_timeout="60000") as (agent, _):
        if late:
            until("its QEMU has ended", exited.exists, 60)
        elif warm == "1":
            until("it is being written", lambda: host(1).file(f"{vm.state}.tmp").exists())
        else:  # the save must not finish before the next agent has aborted it
            host(1).run("sh", "-c", "until kill -STOP $(pidof libvirt_iohelper) 2>/dev/null; do :; done")
            until("the save has begun", lambda: "Unbounded" in host(1).run("virsh", "domjobinfo", vm.name).stdout)
        end_agents(1, "save", "KILL")
        vm.finish(agent)


@test
def a_vm_keeps_running_if_the_agent_is_killed_halfway_through_saving_it():
    """S6: the next agent aborts the save, and the VM keeps running."""
    vm = begun("busy1", memory=256, dirty=60)
    boots = vm.evidence()["boots"]
    for warm in "10":
        killed_save(vm, warm, False)
        with vm.background(1, "save", warm=warm) as (agent, _):
            time.sleep(3)  # QEMU confirms the abort only once it can write again
            host(1).run("sh", "-c", "kill -CONT $(pidof libvirt_iohelper)", check=False)
            answer = vm.finish(agent)
        expect(answer.rc == 1 and re.search("the agent was killed.*running, as before", answer.reason), answer)
        vm.is_at(1)
        info = host(1).run("virsh", "dominfo", vm.name).stdout
        expect(re.search(r"Persistent: +no", info), "it is transient again (S1)", info)
        expect(not host(1).file(f"{vm.state}.tmp").exists(), "nothing is left")
        host(1).run("rm", "-f", f"{vm.state}.told")  # each save has a tag of its own
    expect(vm.evidence()["boots"] == boots)
    vm.ok(1, "stop", **QUICK_STOP)


@test
def a_vm_save_that_finished_after_its_agent_was_killed_can_be_restored():
    """S7: after a cold save, the memory file still has its temporary name when the next agent starts."""
    for warm in "10":
        vm = begun("busy1", memory=256, dirty=60)
        before = vm.evidence()
        with receiving(vm) if warm == "1" else contextlib.nullcontext((None, 0)) as (process, _):
            killed_save(vm, warm, True)
            answer = vm.ok(1, "save", warm=warm)
            expect(answer.out[-1] == "state: absent", answer)
            expect(process is None or vm.finish(process).rc == 0, "it was received all the same")
        vm.ok(2, "restore", warm=warm)
        vm.ok(2, "resume")
        until("its ticks go on", lambda vm=vm, before=before: vm.evidence()["ticks"] > before["ticks"] + 50)
        vm.kept_all(before)
        vm.ok(2, "stop", **QUICK_STOP)
