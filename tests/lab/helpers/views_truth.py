"""The cluster of the test views-agree, and the truth about it.

The truth comes from the auditor, the hosts' processes, corosync, and what the test itself has done. It never comes from
clusterd, so no view that is under test can make itself right. The exception is the node to which a stopped VM is
assigned, which exists only in the cluster's state.

Each node has room for all small VMs and one large VM. So it is clear which VMs must run, and which must wait."""

import collections
import dataclasses
import math
import re
import time

import shapes
from nas import Nas
from vms import check, wait_until

SMALL_MIB, LARGE_MIB, SMALL_VMS_MAX = 16, 128, 5
NODE_MIB = LARGE_MIB + SMALL_VMS_MAX * SMALL_MIB
VOLUMES = ("vol1", "vol2")
NAS_VOLUME = "vol1"
BACKUP_DIRECTORIES = ("/srv/vol2/daily", "/srv/vol2/weekly")
PAGE_HOST = "node2"  # never crashes, because the page would end with it; the first coordinator, node1, does
SETTLE_S = 120


class OneOf:
    """Equals each of its values."""

    def __init__(self, *values):
        self.values = values

    def __eq__(self, other):
        return other in self.values

    def __repr__(self):
        return " or ".join(map(repr, self.values))


@dataclasses.dataclass
class Period:
    begin: float
    end: float = math.inf

    def contains(self, moment, slack_s):
        return self.begin - slack_s <= moment <= self.end + slack_s


@dataclasses.dataclass(eq=False)
class Vm:
    names: list[str]  # the last one is the current one; no name is used twice
    volume: str
    is_large: bool
    priority: str
    wanted: str = "stopped"  # or "running" or "paused"
    tags: list[str] = dataclasses.field(default_factory=list)
    last_backup: Period | None = None  # the last one that succeeded
    has_backup_failed: bool = False
    qemu: dict | None = None  # the auditor's description, as of the last time that the cluster had settled

    @property
    def name(self):
        return self.names[-1]

    @property
    def host(self):
        return self.qemu and self.qemu["host"]

    @property
    def state(self):
        return "stopped" if not self.qemu else "running" if self.qemu["running"] else "paused"


@dataclasses.dataclass
class Outage:
    """A VM that should run went down."""

    vm: Vm
    noticed: Period  # when the cluster can have noticed the failure that caused it
    is_over: bool = False
    up: float | None = None  # stays None if an operator stopped the VM instead
    host: str | None = None

    @property
    def is_known(self):
        """Whether the cluster has had quorum since it began."""
        return self.noticed.end < math.inf


class Site(Nas):
    def __init__(self):
        super().__init__(volumes=len(VOLUMES))
        self.began = time.time()
        self.vms, self.names_used = [], 0
        self.boots = {}  # the PID 1 of each host that is on
        self.crashed = []  # in the order of their crashes
        self.groups = None  # of a partition
        self.drained = self.without_storage = None  # a host
        self.make_room = "ask"
        self.outages = []
        self.troubles = collections.defaultdict(list)  # by host: the periods in which it can count as lost
        self.events = []  # (kind, Period) of the commands
        self.connected_at = 0  # the last time that all running hosts had quorum; `last_known` is of then
        self.last_known = {}  # by node: its state; by Vm: its state and host
        self.owners = {}  # by the VM's name

    def __enter__(self):
        super().__enter__()
        self.boots = {host.name: host.pid() for host in self.lab.hosts}
        return self

    def configure(self):
        reserve_mib = self.node(PAGE_HOST)["memory_mib"] - NODE_MIB
        self.ctl("option", "set", f"memory_reserve_mib={reserve_mib}", "vm_overhead_mib=0", "starts_per_volume=0",
                 "storage_loss=wait", "no_quorum=keep")
        self.host(PAGE_HOST).run("mkdir", *BACKUP_DIRECTORIES)
        for number, node in enumerate(self.boots):
            small = self.add_vm(self.new_name(), VOLUMES[number % 2])
            large = self.add_vm(self.new_name(), VOLUMES[1 - number % 2], True, "high" if number == 2 else "low")
            self.ctl("vm", "start", small.name, large.name, "--node", node)
            small.wanted = large.wanted = "running"
        self.add_vm(self.new_name(), NAS_VOLUME)

    def new_name(self):
        self.names_used += 1
        return f"vm{self.names_used}"

    def add_vm(self, name, volume, is_large=False, priority="medium"):
        """Its firmware only halts, so it needs no CPU and ignores the request to shut down."""
        shape = shapes.Vm(self, name, volume, PAGE_HOST)
        shape.disk(size=shapes.MIB)
        xml = shapes.XML.format(name=name, uuid=shape.uuid, **shape.xml)
        self.ctl("vm", "add", shape.file("domain.xml", xml.encode()), "--priority", priority, node=PAGE_HOST)
        self.ctl("vm", "set", name, f"memory={LARGE_MIB if is_large else SMALL_MIB}", "restart_limit=1000",
                 "stop_timeout_ms=2000", node=PAGE_HOST)
        self.vms.append(Vm([name], volume, is_large, priority))
        return self.vms[-1]

    # ---- hosts ----

    def reachable_from(self, node):
        return [name for name in sorted(self.boots)
                if not self.groups or any(node in group and name in group for group in self.groups)]

    def has_quorum(self, node):
        return 2 * len(self.reachable_from(node)) > len(self.lab.hosts)

    def is_connected(self):
        return all(map(self.has_quorum, self.boots))

    def active_hosts(self):
        return [name for name in sorted(self.boots) if self.has_quorum(name) and name != self.drained]

    def hosts_with_room(self, vm):
        taken = [other.host for other in self.vms if other.is_large and vm.is_large]
        return [name for name in self.active_hosts() if name != vm.host and name not in taken]

    def wait_for_corosync(self):
        def members(name):
            found = re.search(r"Nodes:\s+(\d+)", self.host(name).run("corosync-quorumtool", "-s", check=False).stdout)
            return found and int(found[1])
        wait_until("corosync has noticed the change", lambda: all(
            members(name) == len(self.reachable_from(name)) for name in self.boots), SETTLE_S, 0.2)

    # ---- settling ----

    def has_lost_disk(self, vm):
        return vm.volume == NAS_VOLUME and vm.qemu is not None and vm.host == self.without_storage

    def can_displace(self, vm):
        return vm.priority == "high" and any(
            other.priority == "low" and other.host in self.active_hosts() for other in self.vms)

    def must_wait(self, vm):
        return not self.hosts_with_room(vm) and not (self.make_room == "auto" and self.can_displace(vm))

    def _unsettled(self):
        """What is still to happen; an empty list if nothing."""
        boots = {host.name: pid for host in self.lab.hosts if (pid := host.pid())}
        check(boots == self.boots, f"no host is fenced without a reason: {self.boots} ran, and now {boots}")
        qemus = self.lab.audit()["qemus"]
        left = []
        for vm in self.vms:
            own = [qemu for qemu in qemus if qemu["vm"] == vm.name]
            vm.qemu = own[0] if own else None
            if len(own) > 1 or any(qemu["state"] == "unknown" for qemu in own):
                left.append(f"{vm.name} has {own}")
        return left + [f"{vm.name} is {vm.state}, not {vm.wanted}" for vm in self.vms if vm.state != vm.wanted and
                       not (vm.qemu is None and self.must_wait(vm)) and not self.has_lost_disk(vm)]

    def settle(self, moves_vms=False):
        """Waits until each VM is in its wanted state, or cannot be. Then records the outages."""
        before = {vm: vm.qemu for vm in self.vms}
        deadline = time.monotonic() + SETTLE_S
        while left := self._unsettled():
            check(time.monotonic() < deadline, f"not settled within {SETTLE_S} s: {'; '.join(left)}")
            time.sleep(0.1)
        for vm, old in before.items():
            is_replaced = old and vm.qemu and vm.qemu["pid"] != old["pid"] and not moves_vms
            if is_replaced or (old and not vm.qemu and vm.wanted != "stopped"):
                self.outages.append(Outage(vm, Period(self.connected_at)))
        self._end_outages()

    def _end_outages(self):
        for outage in self.outages:
            vm = outage.vm
            if not outage.is_over and (vm.qemu or vm.wanted == "stopped"):
                outage.is_over, outage.host = True, vm.host
                outage.up = vm.qemu and vm.qemu["running_since"]

    def remember(self):
        """Call it when the views have caught up: the nodes know all this, even if they lose quorum next."""
        if not self.is_connected():
            return
        self.connected_at = time.time()
        self.last_known = {host.name: "online" if host.name in self.boots else "offline" for host in self.lab.hosts}
        self.last_known |= {vm: (vm.state, vm.host) for vm in self.vms}
        self.owners = {vm["name"]: vm["owner"] for vm in self.status(PAGE_HOST)["vms"]}
        for period in [outage.noticed for outage in self.outages] + sum(self.troubles.values(), []):
            period.end = min(period.end, self.connected_at)


class Knowledge:
    """What NODE can know of the settled cluster. `nodes` and `vms` have members of `status --json`, by name."""

    def __init__(self, site, node):
        self.site, self.node = site, node
        self.reachable, self.has_quorum = site.reachable_from(node), site.has_quorum(node)
        self.nodes = {host.name: self._node(host.name) for host in site.lab.hosts}
        self.vms = {vm.name: self._vm(vm) for vm in site.vms}

    def _node(self, name):
        known = {"mode": "drained" if name == self.site.drained else "active", "last_known_state": None}
        if name in self.reachable:
            return known | {"state": "online"}
        if not self.has_quorum:
            return known | {"state": "unknown", "last_known_state": self.site.last_known[name]}
        # It is "awaited" if the others have lost quorum too, for a moment or shortly before (K8).
        return known | {"state": OneOf("unclean", "fencing", "awaited") if name in self.site.boots else "offline"}

    def _may_have_started_elsewhere(self, vm):
        return not self.has_quorum and (vm.wanted == "running" or
                                        self.site.owners[vm.name] not in (None, *self.reachable))

    def _vm(self, vm):
        state, host = (vm.state, vm.host) if self.site.is_connected() else self.site.last_known[vm]
        known = {"node": host, "tags": vm.tags}
        if host and host not in self.reachable:
            reason = "node-lost" if self.has_quorum else "no-quorum"
        elif not host and self._may_have_started_elsewhere(vm):
            reason = "no-quorum"
        elif self.site.has_lost_disk(vm) and vm.state == "running":
            reason = "storage"
        else:
            return known | {"state": vm.state, "node": vm.host, "last_known_state": None, "unknown_reason": None}
        return known | {"state": "unknown", "last_known_state": state, "unknown_reason": reason}

    def vm_counts(self):
        return dict(collections.Counter(vm["state"] for vm in self.vms.values()))


@dataclasses.dataclass
class Fact:
    """One thing that a view shows."""

    topic: str
    shown: object
    truth: object
    subject: str = ""


def each(topic, shown, truth):
    """A fact for each key of two dictionaries."""
    return [Fact(topic, shown.get(key, "nothing"), truth.get(key, "nothing"), key) for key in sorted({*shown, *truth})]


def only(keys, objects):
    """Of each object in a dictionary, these members."""
    return {name: {key: one.get(key) for key in keys} for name, one in objects.items()}
