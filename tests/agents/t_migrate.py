"""The VM agent live-migrates a VM between two hosts with real libvirt. A migration that is refused, is cancelled or
fails before the switchover leaves the VM running on the source host."""

import re
import time

from hosts import (
    LAB,
    QUICK_STOP,
    VOLUME,
    Vm,
    expect,
    host,
    hung_libvirtd,
    libvirt_log,
    marked,
    test,
    until,
    volume,
    wait_progress,
)


@test
def a_running_vm_migrates_live_to_another_node_and_back():
    vm = Vm("g1").fresh(1).booted()
    before = vm.evidence()
    vm.fails(1, "migrate_to", "Unsafe", "still running on node1", migrate_unsafe="0", **vm.move(1, 2))
    vm.is_at(1)
    answer = vm.ok(1, "migrate_to", **vm.move(1, 2))
    expect("state: absent" in answer.out, answer)
    figures = dict(re.findall(r"(\w+)=([0-9.]+)", next(line for line in answer.out if line.startswith("migrated: "))))
    expect(list(figures) == ["total_ms", "downtime_ms", "bytes", "dirty_mib_s", "rate_mib_s", "line_mib_s", "packed",
                             "passes", "scan_ms", "scan_bytes", "exit_ms"], answer)
    expect(all(float(figures[key]) > 0 for key in ("total_ms", "downtime_ms", "bytes", "rate_mib_s", "passes")), figures)
    answer = vm.ok(2, "migrate_from", **vm.move(1, 2))
    expect("state: running" in answer.out and any("downtime_ms=" in line for line in answer.out), answer)
    vm.is_at(1, "absent")
    vm.is_at(2)
    expect(marked(2, vm), "the mark has come with it")
    vm.ok(1, "stop")
    vm.kept_all(before)
    vm.ok(2, "migrate_to", **vm.move(2, 1), migrate_paused="1")
    vm.ok(1, "migrate_from", **vm.move(2, 1), migrate_paused="1")
    vm.fails(1, "migrate_from", "paused", **vm.move(2, 1))
    vm.is_at(1, "paused")
    vm.ok(1, "resume")
    vm.fails(2, "migrate_from", "absent", **vm.move(1, 2))


@test
def a_migration_that_times_out_leaves_the_vm_running_on_the_source():
    vm = Vm("g1").fresh(1).booted()
    answer = vm.fails(1, "migrate_to", "timed out after", "still running on node1",
                      **{**vm.slow(1, 2), "CRM_meta_timeout": "10000"})  # a fifth of it is left for the abort
    progress = [line for line in answer.out if line.startswith("progress: ")]
    expect(2 <= len(progress) <= 2 * 10, "at most two a second:", progress)
    expect(all(re.fullmatch(r"progress: \d\.\d\d remaining=\d+ total=\d+ dirty=\d+ pass=\d+", line) for line in progress), progress)
    vm.is_at(1)
    vm.is_at(2, "absent")


@test
def a_test_migration_succeeds_even_if_the_target_libvirtd_hangs_briefly():
    vm = Vm("g1")
    uuid = "c0ffee00-0000-4000-8000-000000000001"
    with vm.background(1, "canary", config="", uuid=uuid, **vm.slow(1, 2)) as (process, pid):
        until("the migration begins", lambda: uuid in host(2).run("virsh", "list", "--uuid").stdout, 20)
        host(1).run("pkill", "-STOP", "-P", pid, check=False)  # the child that talks to libvirt
        until("libvirt finishes it", lambda: uuid not in host(1).run("virsh", "list", "--uuid").stdout, 20)
        with hung_libvirtd(2):
            host(1).run("pkill", "-CONT", "-P", pid, check=False)
            time.sleep(4)  # longer than one query may take
        answer = vm.finish(process)
    expect(answer.rc == 0, answer)
    vm.ok(2, "canary", config="", uuid=uuid, again="1", **vm.move(2, 1))
    expect(all(uuid not in host(n).run("virsh", "list", "--uuid").stdout for n in (1, 2)), "the canary is stopped")


@test
def an_rdma_migration_is_refused_without_an_rdma_adapter():
    vm = Vm("g1").fresh(1)
    answer = vm.fails(1, "migrate_to", "no RDMA-capable network adapter", migrate_method="rdma", **vm.move(1, 2))
    expect("begun: no" in answer.out, answer)
    vm.is_at(1)


@test
def a_tls_or_ssh_migration_is_refused_with_a_plain_tcp_migration_uri():
    vm = Vm("g1").fresh(1)
    for transport, word in (("tls", "migration_transport=tls"), ("ssh", "migration_transport=ssh")):
        answer = vm.fails(1, "migrate_to", word, "remove migration_uri", migrate_transport=transport, **vm.move(1, 2))
        expect("begun: no" in answer.out, answer)
    vm.fails(1, "migrate_to", "expected auto, tls, plain or ssh", rc=6, migrate_transport="any", **vm.move(1, 2))
    vm.is_at(1)


@test
def single_parallel_compressed_and_auto_methods_each_migrate_a_vm():
    vm = Vm("g1").fresh(1).booted()
    for method, source, target in (("single", 1, 2), ("parallel", 2, 1), ("compressed", 1, 2), ("auto", 2, 1)):
        vm.ok(source, "migrate_to", migrate_method=method, **vm.move(source, target))
        vm.is_at(target)


@test
def a_migration_over_a_slow_link_uses_compression_that_qemu_supports():
    vm = Vm("g1").fresh(1).booted()
    before = vm.evidence()
    slow = {"migrate_method": "compressed", "CRM_meta_timeout": "90000"}
    for source, target, more in ((1, 2, {"migrate_line_kib_s": "2048"}), (2, 1, {"migrate_bandwidth": "4"})):
        answer = vm.ok(source, "migrate_to", **vm.move(source, target), **slow, **more)
        said = "\n".join(answer.out)
        expect("network link is slow" in said and "packed=1" in said and "refused" not in said, answer)
        vm.is_at(target)
    vm.booted().kept_all(before)


@test
def post_copy_migrates_a_busy_vm_and_never_resumes_it_if_the_target_dies():
    """Post-copy: the first time it arrives; the second time its target dies meanwhile, and nothing of it is resumed."""
    vm = Vm("busy1", memory=192, dirty=60).fresh(1).booted()
    options = {"migrate_bandwidth": "8", "migrate_auto_converge": "0", "migrate_stop_max_ms": "300",
               "migrate_method": "single", "migrate_post_copy": "1", "CRM_meta_timeout": "120000"}
    answer = vm.ok(1, "migrate_to", **vm.move(1, 2), **options)
    expect(any("(post-copy)" in line for line in answer.out if line.startswith("step: ")), answer)
    vm.is_at(2)
    with vm.background(2, "migrate_to", **vm.move(2, 1), **options) as (process, _):
        for line in process.stdout:
            if line.startswith("step: the VM now runs on the target node"):
                break
        until("it runs there", lambda: any(qemu["vm"] == vm.name and qemu["running"] and qemu["host"] == "node1"
                                           for qemu in LAB.audit()["qemus"]))
        vm.signal_qemu(1, "KILL")
        answer = vm.finish(process)
    expect(answer.rc == 1 and "crashed during post-copy" in answer.reason, answer)
    for number in (1, 2):
        vm.is_at(number, "absent")


@test
def a_migration_does_not_start_if_the_target_hangs_or_already_runs_the_vm():
    vm = Vm("g1").fresh(1)
    with hung_libvirtd(2):
        answer = vm.fails(
            1, "migrate_to", "qemu+tcp://node2/system", "still running on node1", **vm.move(1, 2),
            CRM_meta_timeout="3000"
        )
        expect("begun: no" in answer.out, answer)
        expect("VM 'g1'" in answer.reason and "no response within" in answer.reason, answer)
        expect(vm.line(1)[5] == "lock=free", "nothing of it is left")
    answer = vm.fails(1, "migrate_to", "qemu+tcp://node9/system", "still running on node1", **vm.move(1, 9))
    expect("resolve address 'node9'" in answer.reason and "within" not in answer.reason, "libvirt's own reason:", answer)
    vm.is_at(1)
    copy = f"{VOLUME}/g1/copy.xml"
    host(1).file(copy).write_text(vm.text().replace(vm.disk, vm.disk + ".copy"), encoding="utf-8")
    host(1).file(vm.disk + ".copy").write_bytes(b"x" * 4096)
    vm.ok(2, "start", config=copy)
    vm.fails(1, "migrate_to", "already exists on target node node2 (state: running)", **vm.move(1, 2))
    vm.ok(2, "stop", **QUICK_STOP)


@test
def a_vm_that_is_still_migrating_in_cannot_be_started_or_resumed_on_the_target():
    vm = Vm("g1").fresh(1).booted()
    with vm.background(1, "migrate_to", **vm.slow(1, 2)) as (process, pid):
        wait_progress(process)
        can = host(1).run("virsh", "qemu-monitor-command", "--hmp", vm.name, "info migrate_capabilities").stdout
        expect("auto-converge: on" in can, "a busy guest is slowed, or it would be copied for ever:", can)
        expect(vm.line(2)[2] == "incoming", vm.line(2))
        vm.is_at(2, "incoming")
        vm.fails(2, "resume", "incoming")
        vm.fails(2, "start", "incoming")
        expect(vm.line(1)[2] == "running" and vm.line(1)[5] == "lock=held", vm.line(1))
        vm.fails(1, "stop", "another agent", "(migrate_to)", CRM_meta_timeout="1000")
        vm.ok(2, "stop", **QUICK_STOP)
        answer = vm.finish(process)
        expect(answer.rc == 1 and "still running on node1" in answer.reason, answer)
        vm.is_at(1)
        vm.is_at(2, "absent")


@test
def a_forced_stop_kills_qemu_even_during_a_hung_migration():
    """S2: a node without quorum ends its VMs, whatever a migration towards the other side of the cut waits for."""
    vm = Vm("g1").fresh(1).booted()
    with vm.background(1, "migrate_to", **vm.slow(1, 2)) as (process, pid):
        wait_progress(process)
        pid = vm.line(1)[4]
        with hung_libvirtd(1):
            vm.fails(1, "stop", "another agent", "(migrate_to)", CRM_meta_timeout="4500", **QUICK_STOP)
            expect(not host(1).file(f"/proc/{pid.removeprefix('pid=')}/exe").exists(), "its QEMU should have ended")
        vm.finish(process)
    until("it is nowhere", lambda: vm.line(1) is None and vm.line(2) is None)


@test
def cancelling_or_killing_the_migration_agent_leaves_the_vm_on_the_source():
    vm = Vm("g1").fresh(1).booted()
    for sig in ("-TERM", "-KILL"):
        with vm.background(1, "migrate_to", **vm.slow(1, 2)) as (process, pid):
            wait_progress(process)
            host(1).run("kill", sig, pid)
            answer = vm.finish(process)
            if sig == "-TERM":
                expect(answer.rc == 1 and "cancelled" in answer.reason
                       and "still running on node1" in answer.reason, answer)
            until("its lock is free", lambda: vm.line(1)[5] == "lock=free")
            vm.is_at(1)
            vm.is_at(2, "absent")
    # The whole group, as a time-out in the daemon does it: the half that holds the lock aborts, then goes.
    with vm.background(1, "migrate_to", **vm.slow(1, 2)) as (process, pid):
        wait_progress(process)
        host(1).run("kill", "-KILL", "--", f"-{pid}")
        until("its lock is free", lambda: vm.line(1)[5] == "lock=free")
        vm.finish(process)
        vm.is_at(1)
        vm.is_at(2, "absent")


@test
def a_migration_completes_despite_a_restart_of_the_source_libvirtd():
    """The source's libvirtd finishes it after its callers were cut off. Were that a failure, the guest would be ended at the target."""
    vm = Vm("g1").fresh(1).booted()
    boots = vm.evidence()["boots"]
    with vm.background(1, "migrate_to", **{**vm.slow(1, 2), "migrate_bandwidth": "10"}, migrate_paused="1") as (process, _):
        wait_progress(process)
        host(1).service("libvirtd", "restart")
        answer = vm.finish(process)
    expect(answer.rc == 0, answer, libvirt_log(vm, 1)[-300:])
    vm.is_at(1, "absent")
    vm.is_at(2, "paused")
    vm.ok(2, "resume")
    expect(vm.booted().evidence()["boots"] == boots, "it has kept its memory")


@test
def a_libvirtd_crash_on_source_or_target_leaves_the_vm_running_on_the_source():
    vm = Vm("g1").fresh(1).booted()
    boots = vm.evidence()["boots"]
    for number in (2, 1):
        with vm.background(1, "migrate_to", **vm.slow(1, 2)) as (process, pid):
            wait_progress(process)
            host(number).service("libvirtd", "kill")
            host(number).service("libvirtd", "start")
            answer = vm.finish(process)
            expect(answer.rc == 1 and "node1" in answer.reason, answer)
            until("the guest runs at home", lambda: "state: running" in vm(1, "monitor").out)
            until("the target has nothing", lambda: vm(2, "monitor").rc == 7)
    expect(vm.evidence()["boots"] == boots)


@test
def a_migration_is_refused_until_the_target_has_verified_its_shared_storage():
    """D9: after a start with hold_arrivals, libvirt's hook admits a VM only once the nonce has advanced."""
    cluster = {"cluster_id": "c" * 32, "cluster": "lab"}
    vm = Vm("g1").fresh(1).booted()
    expect(volume(1, "verify", node_id="1", write_nonce="5", **cluster).rc == 0)
    expect(volume(2, "start", hold_arrivals="1", nonce="5", **cluster).rc == 0)
    vm.fails(1, "migrate_to", "volume 'vol1' was mounted on this node, but the cluster has not yet confirmed",
             "still running on node1", **vm.move(1, 2))
    vm.is_at(2, "absent")
    expect(volume(1, "verify", node_id="1", write_nonce="6", **cluster).rc == 0)
    vm.ok(1, "migrate_to", **vm.move(1, 2))
    vm.is_at(2)
    expect(volume(2, "start").rc == 0)
