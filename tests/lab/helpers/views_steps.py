"""The random commands and faults of the test views-agree. Each function plans a step, or raises Impossible.

A seed decides the choices, but not where the cluster places a VM, nor the speed of the machine."""

import contextlib
import dataclasses
import os
import random
import signal
import time
from collections.abc import Callable

from trial import CommandFailed
from views_truth import BACKUP_DIRECTORIES, NAS_VOLUME, PAGE_HOST, SETTLE_S, SMALL_VMS_MAX, VOLUMES, Period, Vm
from vms import check, wait_until

FAULT_EVERY = 8
TAGS = ("prod", "test", "web", "db")
MISSING_DIRECTORY = "/srv/vol2/typo"


class Impossible(Exception):
    """The cluster is in no state for this step."""


@dataclasses.dataclass
class Step:
    title: str
    run: Callable[[], None]
    vm: Vm | None = None  # the one that it is about
    moves_vms: bool = False  # so a new QEMU process is no sign of an outage
    is_command: bool = False


def pick(rng, choices):
    if not choices:
        raise Impossible
    return rng.choice(choices)


def need(condition):
    if not condition:
        raise Impossible


def vms_in(site, *states):
    return [vm for vm in site.vms if vm.state in states]


def command(site, rng, line, event, vm=None, then=lambda: None, moves_vms=False, may_fail=False):
    """Runs clusterctl on any node. EVENT is the kind of the row that it must leave in the audit trail."""
    node = rng.choice(sorted(site.boots))

    def run():
        began = time.time()
        with contextlib.suppress(*[CommandFailed] if may_fail else []):
            site.ctl(*line.split(), node=node, deadline_s=SETTLE_S)
        site.events.append((event, Period(began, time.time())))
        then()
    return Step(f"{node}: clusterctl {line}", run, vm, moves_vms, is_command=True)


def sets(target, member, value):
    return lambda: setattr(target, member, value)


# ---- commands ----

def start(site, rng):
    vm = pick(rng, [vm for vm in site.vms if vm.wanted == "paused" or
                    (vm.wanted == "stopped" and site.hosts_with_room(vm))])
    return command(site, rng, f"vm start {vm.name}", "vm-start", vm, sets(vm, "wanted", "running"))


def stop(site, rng):
    vm = pick(rng, [vm for vm in site.vms if vm.wanted == "running"])
    how = rng.choice(["", " --force", " --force"])
    return command(site, rng, f"vm stop {vm.name}{how}", "vm-stop", vm, sets(vm, "wanted", "stopped"))


def pause(site, rng):
    vm = pick(rng, [vm for vm in vms_in(site, "running") if not vm.is_large])  # a paused VM is never displaced

    def run():
        site.host(vm.host).run("virsh", "suspend", vm.name)
        vm.wanted = "paused"
    return Step(f"{vm.host}: virsh suspend {vm.name}", run, vm, is_command=True)


def migrate(site, rng):
    vm = pick(rng, vms_in(site, "running", "paused"))
    how = rng.choice(["--live", "--live", "--quick"]) if vm.state == "running" else "--live"
    return command(site, rng, f"vm migrate {vm.name} {how} --to {pick(rng, site.hosts_with_room(vm))}", "vm-migrate",
                   vm, moves_vms=True)


def drain(site, rng):
    need(not site.drained)
    node = pick(rng, [name for name in site.active_hosts()
                      if all(site.hosts_with_room(vm) for vm in site.vms if vm.host == name)])
    return command(site, rng, f"node drain {node}", "node-drain", then=sets(site, "drained", node), moves_vms=True)


def resume(site, rng):
    """A failback fails if a large VM no longer fits."""
    need(site.drained in site.boots)
    when = rng.choice(["no", "now"])
    return command(site, rng, f"node resume {site.drained} --failback {when}", "node-resume",
                   then=sets(site, "drained", None), moves_vms=True, may_fail=when == "now")


def tag(site, rng):
    vm, tags = rng.choice(site.vms), sorted(rng.sample(TAGS, rng.randint(0, 2)))
    need(tags != vm.tags)
    return command(site, rng, f"vm set {vm.name} tags={','.join(tags) or 'none'}", "vm-set", vm, sets(vm, "tags", tags))


def rename(site, rng):
    vm, name = pick(rng, [vm for vm in site.vms if vm.wanted == "stopped"]), site.new_name()
    return command(site, rng, f"vm rename {vm.name} {name}", "vm-rename", vm, lambda: vm.names.append(name))


def add(site, rng):
    need(sum(not vm.is_large for vm in site.vms) < SMALL_VMS_MAX)
    name, volume = site.new_name(), rng.choice(VOLUMES)
    return Step(f"add {name} on {volume}", lambda: site.add_vm(name, volume), is_command=True)


def remove(site, rng):
    vm = pick(rng, [vm for vm in site.vms if vm.wanted == "stopped" and not vm.is_large])
    return command(site, rng, f"vm remove {vm.name}", "vm-remove", vm, lambda: site.vms.remove(vm))


def set_option(site, rng):
    value = rng.choice([value for value in ("ask", "auto", "off") if value != site.make_room])
    return command(site, rng, f"option set make_room={value}", "option-set", then=sets(site, "make_room", value))


def make_room(site, rng):
    need(site.make_room == "ask")
    vm = pick(rng, [vm for vm in vms_in(site, "stopped") if vm.wanted == "running" and site.can_displace(vm)])

    def then():
        wait_until(f"{vm.name} runs", lambda: any(
            qemu["vm"] == vm.name and qemu["running"] for qemu in site.lab.audit()["qemus"]), SETTLE_S, 0.1)
    return command(site, rng, "make-room", "make-room", vm, then)


def back_up(site, rng):
    vm = pick(rng, vms_in(site, "running") + ([] if site.crashed else vms_in(site, "stopped")))
    directory = rng.choice([*BACKUP_DIRECTORIES, *BACKUP_DIRECTORIES, MISSING_DIRECTORY])
    node = rng.choice(sorted(site.boots))

    def run():
        began = time.time()
        answer = site.ctl("vm", "backup", vm.name, "--to", directory, node=node, check=False, deadline_s=SETTLE_S)
        vm.has_backup_failed = directory == MISSING_DIRECTORY
        check(bool(answer.get("error")) == vm.has_backup_failed, f"only a missing directory fails a backup: {answer}")
        if not vm.has_backup_failed:
            vm.last_backup = Period(began, time.time())
    return Step(f"{node}: clusterctl vm backup {vm.name} --to {directory}", run, vm, is_command=True)


# ---- faults ----

def mortal_hosts(site):
    return [name for name in sorted(site.boots) if name != PAGE_HOST]


def note_trouble(site, names):
    for name in names:
        site.troubles[name].append(Period(time.time()))


def note_power_loss(site, names):
    for name in names:
        del site.boots[name]
        site.crashed.append(name)
    for vm in site.vms:
        if vm.host in names and vm.wanted == "paused":
            vm.wanted = "running"  # it boots again


def crash(site, names):
    def run():
        note_trouble(site, names)
        site.lab.cut([site.host(name) for name in names], off=True)
        note_power_loss(site, names)
        site.wait_for_corosync()
    return Step(f"crash {' and '.join(names)}", run, next((vm for vm in site.vms if vm.host in names), None))


def crash_one(site, rng):
    need(not site.crashed)
    return crash(site, [rng.choice(mortal_hosts(site))])


def crash_majority(site, _rng):
    return crash(site, mortal_hosts(site))


def partition(site, groups, cuts_bmcs):
    def run():
        note_trouble(site, site.boots)
        site.lab.partition(groups, cuts_bmcs)
        site.groups = groups
        site.wait_for_corosync()
    return Step(f"partition {' | '.join(map(' '.join, groups))}", run)


def partition_all(site, _rng):
    return partition(site, [[name] for name in sorted(site.boots)], False)


def isolate_one(site, rng):
    """The others cannot reach its BMC, so it stays lost."""
    need(not site.crashed)
    name = rng.choice(mortal_hosts(site))
    return partition(site, [site.others(name), [name]], True)


def kill_qemu(site, rng):
    vm = pick(rng, vms_in(site, "running"))
    pid = vm.qemu["pid"]

    def run():
        os.kill(pid, signal.SIGKILL)
        wait_until("it has ended", lambda: all(qemu["pid"] != pid for qemu in site.lab.audit()["qemus"]), SETTLE_S)
    return Step(f"kill the QEMU of {vm.name}", run, vm)


def kill_daemon(site, rng):
    host = site.host(rng.choice(sorted(site.boots)))

    def run():
        note_trouble(site, [host.name])
        host.file("/run/clusterd/crashes").unlink(missing_ok=True)  # five deaths would cause observer mode (A15)
        host.service("clusterd", "kill")
        host.service("clusterd", "start")
    return Step(f"kill clusterd on {host.name}", run)


def lose_storage(site, rng):
    users = [vm for vm in site.vms if vm.volume == NAS_VOLUME and vm.qemu]
    vm = pick(rng, [vm for vm in users if all(other.state == "running" for other in users if other.host == vm.host)])

    def run():
        site.lose(vm.host)
        site.without_storage = vm.host
    return Step(f"{vm.host} loses {NAS_VOLUME}", run, vm)


# ---- repairs ----

def boot(site, _rng):
    need(site.crashed)
    host = site.host(site.crashed[-1])

    def run():
        host.power_on()
        site.mount(host.name)
        host.wait_ready()
        site.boots[site.crashed.pop()] = host.pid()
        site.wait_for_corosync()
    return Step(f"boot {host.name}", run)


def heal(site):
    def run():
        site.lab.network.heal()
        site.groups = None
        site.wait_for_corosync()
    return Step("heal the partition", run)


def let_fence(site):
    """Healing first would be a race between the host's return and its fencing."""
    name, = site.groups[1]

    def run():
        site.lab.partition(site.groups, False)
        wait_until(f"{name} is fenced", lambda: not site.host(name).pid(), SETTLE_S, 0.1)
        note_power_loss(site, [name])
        heal(site).run()
    return Step(f"make the BMC of {name} reachable", run)


def restore_storage(site):
    def run():
        site.find(site.without_storage)
        site.without_storage = None
    return Step(f"{site.without_storage} gets {NAS_VOLUME} back", run)


def urgent_repair(site, rng):
    """Of a fault in which commands would be refused or hang. None if there is none."""
    if site.groups:
        return let_fence(site) if site.has_quorum(PAGE_HOST) else heal(site)
    if not site.has_quorum(PAGE_HOST):
        return boot(site, rng)
    return restore_storage(site) if site.without_storage else None


COMMANDS = {start: 8, stop: 3, pause: 1, migrate: 3, drain: 2, resume: 5, tag: 4, rename: 2, add: 1, remove: 1,
            set_option: 2, make_room: 12, back_up: 3, boot: 4}  # with their weights
FAULTS = [crash_one, crash_one, crash_majority, partition_all, isolate_one, kill_qemu, kill_daemon, lose_storage]


class Planner:
    """Draws the faults like cards, so that each kind has its turn."""

    def __init__(self, site, seed):
        self.site, self.seed = site, seed
        self.deck, self.faults_drawn = [], 0

    def plan(self, number):
        rng = random.Random(f"{self.seed}/{number}")  # so a different placement changes as few steps as possible
        is_fault_due = number + FAULT_EVERY // 2 >= FAULT_EVERY * (self.faults_drawn + 1)
        return urgent_repair(self.site, rng) or (is_fault_due and self._fault(rng)) or self._command(rng)

    def _fault(self, rng):
        self.deck = self.deck or rng.sample(FAULTS, len(FAULTS))
        for fault in self.deck:
            with contextlib.suppress(Impossible):
                step = fault(self.site, rng)
                self.deck.remove(fault)
                self.faults_drawn += 1
                return step
        if not self.site.crashed:  # no boot would make the remaining ones possible
            self.deck = []
        return None

    def _command(self, rng):
        while True:
            with contextlib.suppress(Impossible):
                return rng.choices(list(COMMANDS), list(COMMANDS.values()))[0](self.site, rng)
