"""What each kind of event costs in clusters of different sizes, with real daemons and stand-in VMs.

Every step checks its outcome, and a failed step ends the run of that size. The steps share one cluster, and hosts that
return stay empty, so each row says how many VMs were affected."""

import argparse
import collections
import contextlib
import importlib
import json
import pathlib
import re
import shutil
import sys
import time

from figures import p50
from scale_meter import Meter, log_times
from scale_status import Status
from trial import Lab, LabError, Trial, check
from lablib import net, standin

PRIORITIES = ("high", "medium", "low")
PROGRESS_S = 15
QUERIES = 10
RACK = 8
FROM_SETUP_MAX = 4  # nodes that get the corosync settings of `cluster setup`; with 16, corosync takes most of two cores
COLUMNS = ("Step", "Nodes", "Time, s", "CPU clusterd, s", "CPU corosync, s", "CPU agents, s", "CPU other, s",
           "Peak RSS clusterd / corosync, MiB", "Messages", "Sent, MiB", "Journal entries", "Notes")


def markdown(cells):
    return "| " + " | ".join(map(str, cells)) + " |"


class ScaleLab(Lab):
    """Calls AT_RING when corosync has its full ring, before the cluster is configured."""

    def __init__(self, at_ring):
        super().__init__()
        self.at_ring = at_ring

    def wait_quorate(self):
        super().wait_quorate()
        self.at_ring()


class Run(Trial):
    """A cluster of one size. One node, the observer, answers all queries and never crashes alone."""

    def __init__(self, nodes, vms, options, table, from_setup=False):
        super().__init__(nodes=nodes, stand_in=True, real=options.real, from_setup=int(from_setup))
        self.lab = ScaleLab(lambda: first_quorum(self))
        self.lab.progress = self.note
        self.nodes, self.vms, self.idle_s, self.table = nodes, vms, options.idle, table
        self.meter, self.cost = Meter(self.lab), None
        self.deadline_s = 60 + 10 * nodes
        self.observer, self.seen = f"node{nodes}", None

    def __enter__(self):
        if self.lab.dir.exists():
            raise LabError(f"lab '{self.lab.name}' is already up; remove it: LAB={self.lab.name} tests/lab/lab down")
        try:
            return super().__enter__()
        except BaseException:
            super().__exit__(*sys.exc_info())
            raise

    def __exit__(self, *failure):
        if self.seen:
            self.seen.close()
        super().__exit__(*failure)

    def ask(self, *words, **options):
        return self.ctl(*words, node=self.observer, deadline_s=self.deadline_s + self.vms // 4, **options)

    def observe(self, node):
        if self.seen:
            self.seen.close()
        self.observer, self.seen = node, Status(self.host(node))
        self.wait("the observer's status", self.seen.quorate)

    def wait(self, what, condition, extra_s=0):
        """Until CONDITION holds. It is tested twice a second, and should not ask the cluster."""
        begin = reported = time.monotonic()
        while not condition():
            now = time.monotonic()
            if now - begin > self.deadline_s + extra_s:
                raise LabError(f"{what}: not within {now - begin:.0f} s; {self.seen.summary() if self.seen else ''}")
            if now - reported > PROGRESS_S:
                self.note(f"waiting for {what}; {self.seen.summary() if self.seen else ''}")
                reported = now
            time.sleep(0.1 if now - begin < 2 else 0.5)

    def wait_settled(self, down=(), empty=(), confirm=lambda: True):
        """All nodes but DOWN are online, all VMs run on nodes that are neither DOWN nor EMPTY, and CONFIRM holds."""
        quorum = {}

        def answers():  # a node that has just booted can be too busy to accept a client
            quorum.update(self.ask("quorum", check=False))
            return "index" in quorum

        self.wait("the observer to answer", answers)

        def settled():
            status = self.seen.now()
            return (status["cluster"].get("quorate") and status["cluster"]["index"] >= quorum["index"]
                    and not status["operations"]
                    and all(node["state"] == ("offline" if name in down else "online")
                            for name, node in status["nodes"].items())
                    and all(vm["state"] == "running" and vm["node"] not in (*down, *empty)
                            for vm in status["vms"].values()) and confirm())
        self.wait("all VMs to run", settled, self.vms // 2)

    def events(self, since, text):
        """The events after journal index SINCE[1] that contain TEXT. SINCE[0] is a time before the first of them."""
        lines = self.host(self.observer).run(
            "clusterctl", "--json", "events", "--since", f"{int(time.time() - since[0]) + 2}s", "--search", text,
            deadline_s=self.deadline_s).stdout.splitlines()
        return [event for event in map(json.loads, lines) if int(event["index"] or 0) > since[1]]

    def jobs(self, since, action):
        """(subject, node that runs it) of each job of that kind, in the order of the decisions."""
        return [(names[0], names[-1]) for event in self.events(since, action)
                if event["kind"] == "job" and event["text"].startswith(action)
                for names in [re.findall(r"'([^']+)'", event["text"])]]

    def mark(self):
        return time.time(), self.ask("quorum")["index"]

    def placement(self):
        return {name: vm["node"] for name, vm in self.seen.now()["vms"].items()}

    def check_outcome(self, since, fenced):
        audit = self.lab.audit()
        check(not audit["violations"], f"the auditor saw {audit['violations'][:3]}")
        running = collections.Counter((qemu["vm"], qemu["host"]) for qemu in audit["qemus"] if qemu["running"])
        expected = collections.Counter(self.placement().items())
        check(running == expected, f"each VM runs once, on its node: surplus {list(running - expected)[:5]}, "
              f"missing {list(expected - running)[:5]}")
        targets = {target for target, _ in self.jobs(since, "fence node '")}
        check(targets == set(fenced), f"fencing was due for {sorted(fenced)}, and was done to {sorted(targets)}")

    @contextlib.contextmanager
    def step(self, name, fenced=(), restarts=0, since=None):
        """Measures its block, and checks the outcome. RESTARTS: how many VMs have to start; all others keep running.
        The block may add to the list of notes that it gets."""
        notes, since = [], since or self.mark()
        self.meter.reset()
        begin = time.monotonic()
        yield notes
        seconds, cost = time.monotonic() - begin, self.meter.read()
        entries = self.mark()[1] - since[1]
        self.check_outcome(since, fenced)
        starts = self.jobs(since, "start '")
        check(len({vm for vm, _ in starts}) == restarts, f"{restarts} VMs are started, not {len(starts)}: {starts[:5]}")
        if len(starts) > restarts:
            failures = [event["text"] for event in self.events(since, "' failed (") if event["kind"] == "job-result"]
            notes.append(f"{len(starts) - restarts} starts were repeated; first failure: {failures[:1]}")
        self.record(name, seconds, cost, entries, notes)

    def record(self, name, seconds, cost, entries, notes):
        cells = (name, self.nodes, f"{seconds:.1f}",
                 *(f"{cost[key]:.1f}" for key in ("clusterd", "corosync", "agents", "other")),
                 f"{cost['clusterd_kib'] / 1024:.0f} / {cost['corosync_kib'] / 1024:.0f}", f"{cost['messages']:,}",
                 f"{cost['bytes'] / 2**20:.1f}", f"{entries:,}", "; ".join(notes))
        self.table.append(cells)
        self.cost = cost
        print(markdown(cells), flush=True)

    def victims(self, count):
        """Stand-in nodes other than the observer and the coordinator, with the most ordinary numbers of VMs."""
        spared, load = (self.observer, self.seen.coordinator()), collections.Counter(self.placement().values())
        names = [host.name for host in self.lab.hosts if host.stand_in and host.name not in spared]
        return sorted(names, key=lambda name: (load[name] == 0, abs(load[name] - self.vms / self.nodes)))[:count]

    def vms_on(self, nodes):
        return sum(node in nodes for node in self.placement().values())

    def is_member(self, node):
        """Asks that node itself, which the observer may still show as online."""
        if not self.ctl("quorum", node=node, check=False).get("quorate"):
            return False
        return any(one["name"] == node and one["state"] == "online"
                   for one in self.ctl("node", "list", node=node, check=False).get("nodes", []))


# ---- starting ----

def first_quorum(t):
    """The time is from the logs. The cost is that of the hosts' whole boot."""
    waiting = list(t.lab.hosts)

    def all_members():
        while waiting and t.is_member(waiting[-1].name):
            waiting.pop()
        return not waiting

    t.wait("all nodes to be quorate", all_members)
    cost = t.meter.read()
    ring = max(log_times(host, "corosync/corosync.log", rf"Members\[{t.nodes}\]")[0] for host in t.lab.hosts)
    quorate = max(log_times(host, "clusterd.log", "coordinator is active")[0] for host in t.lab.hosts)
    t.record("full ring to all nodes quorate", max(quorate - ring, 0), cost, t.mark()[1], ["costs since power-on"])


def add_vms(t):
    standin.define_vms(t.lab, t.vms)
    t.note(f"added {t.vms} VMs")


def first_start(t):
    for host in t.lab.hosts[:t.lab.real]:
        t.ask("vm", "add", t.guest(f"real{host.number}", pace=10).xml)
        t.ask("rule", "add", "owners", f"real{host.number}", "--possible", host.name)
    t.observe(t.observer)
    names = sorted(t.placement())
    with t.step("first start", restarts=len(names)) as notes:
        t.ask("--no-wait", "vm", "start", "--all", check=False)
        t.wait("the starts", lambda: not t.seen.now()["operations"], t.vms // 2)
        if left := [vm["name"] for vm in t.ask("vm", "list")["vms"] if vm["wanted"] != "running"]:
            notes.append(f"{len(left)} commands failed and were repeated")
            t.ask("--no-wait", "vm", "start", *left)
        t.wait_settled()
        notes.append(f"{len(names):,} VMs")


def check_priority_order(t, since, before):
    """A node starts no VM while one of a higher priority waits for that node.

    A VM waits for the node that it ran on BEFORE. If that node becomes unusable, the VM joins another queue late.
    """
    vms, lowest = t.seen.now()["vms"], {}
    for name, node in dict(t.jobs(since, "start '")).items():
        if node != before[name]:
            continue
        rank = PRIORITIES.index(vms[name]["priority"])
        check(rank >= lowest.get(node, 0), f"{node} started {name} ({vms[name]['priority']}) after a lower priority")
        lowest[node] = rank


def cold_start(t):
    since, before = t.mark(), t.placement()
    count = len(before)
    t.seen.close()
    t.lab.cut(t.lab.hosts, volumes=True)
    with t.step("cold start", restarts=count, since=since) as notes:
        t.lab.power_on(t.lab.hosts)
        t.observe(t.observer)
        t.wait_settled(confirm=lambda: len(t.lab.audit()["qemus"]) >= count)  # the status may be from before the cut
        notes.append(f"{count:,} VMs, from power-on")
    check_priority_order(t, since, before)


# ---- failures ----

def lose(t, name, nodes, strike=None):
    """NODES crash, or STRIKE hits them. They return after the measurement."""
    hosts, count = [t.host(node) for node in nodes], t.vms_on(nodes)
    with t.step(name, fenced=nodes, restarts=count) as notes:
        t.meter.sample(hosts)
        if strike:
            strike()
        else:
            t.lab.cut(hosts)
        t.wait_settled(down=nodes)
        notes.append(f"{len(nodes)} lost, {count:,} VMs restarted")
    t.lab.network.heal()
    while hosts:  # on two cores, corosync has failed to form a ring when 16 hosts joined 48 at once
        t.lab.power_on(hosts[:RACK])
        hosts = hosts[RACK:]
        t.wait_settled(down=[host.name for host in hosts])
    wait_volumes(t)


def wait_volumes(t):
    t.wait("the volumes", lambda: all(len(volume["nodes"]) == t.nodes for volume in t.seen.now()["volumes"].values()))


def lose_coordinator(t):
    """A real host's guest could run nowhere else, and the observer has to survive. So the role moves on from those."""
    for _ in range(t.nodes):
        node = t.seen.coordinator()
        if t.host(node).stand_in:
            if node == t.observer:
                t.observe(t.victims(1)[0])
            return lose(t, "loss of the coordinator", [node])
        t.host(node).service("clusterd", "stop")
        t.wait("another coordinator", lambda: t.seen.coordinator() not in (None, node))
        t.host(node).service("clusterd", "start")
        t.wait(f"{node} to rejoin", lambda: t.is_member(node))
    raise LabError("no stand-in host becomes the coordinator")


def partition(t):
    """A quarter of the nodes are isolated. The majority still reaches their BMCs."""
    minority = t.victims(max(t.nodes // 4, 1))
    majority = [host.name for host in t.lab.hosts if host.name not in minority]
    lose(t, "partition", minority, lambda: t.lab.partition([minority, majority], bmc=False))


# ---- maintenance ----

def drain(t):
    node, = t.victims(1)
    with t.step("drain") as notes:
        notes.append(f"{t.vms_on([node])} VMs moved")
        t.ask("node", "drain", node, "--live")  # stand-in VMs cannot be saved
        t.wait_settled(empty=[node])
    t.ask("node", "resume", node)


def rolling_restart(t):
    with t.step("rolling restart of clusterd"):
        for host in t.lab.hosts:
            t.meter.sample([host], messages=False)
            host.service("clusterd", "restart")
            t.wait(f"{host.name} to rejoin", lambda: t.is_member(host.name))
        t.wait_settled()


def leave_and_join(t):
    """In this order, because a cluster of 64 nodes has no free node ID."""
    load = collections.Counter(t.placement().values())
    host = t.host(min(t.victims(t.nodes), key=lambda name: load[name]))
    t.ask("node", "drain", host.name, "--live")
    t.wait_settled(empty=[host.name])
    conf = "/etc/corosync/corosync.conf"

    def is_listed():
        return [bool(re.search(rf"name: {host.name}\n", other.file(conf).read_text(encoding="ascii")))
                for other in t.lab.hosts if other is not host]

    with t.step("a node leaves"):
        t.meter.sample([host])
        t.wait("the node to finish its lock test",
               lambda: "still busy" not in str(t.ask("node", "remove", host.name, check=False).get("error")))
        t.wait("its removal", lambda: host.name not in t.seen.now()["nodes"] and not any(is_listed()))
    for service in ("clusterd", "corosync"):
        host.service(service, "stop")
    with t.step("a node joins"):
        # Each node makes all corosyncs reload their file, which can delay this answer beyond its deadline.
        error = t.ask("node", "add", host.name, "--address", net.host_address(host.number), check=False).get("error")
        check(not error or "may still take effect" in error["message"], f"node add fails: {error}")
        t.wait("corosync to list it", lambda: all(is_listed()))
        shutil.copy(t.host(t.observer).file(conf), host.file(conf))
        for service in ("corosync", "clusterd"):
            host.service(service, "start")
        t.wait(f"{host.name} to join", lambda: t.is_member(host.name))
        wait_volumes(t)
    t.ask("fence", "add", f"ipmi-{host.name}", "--agent", "fence_ipmilan", "--nodes", host.name,
          *host.bmc.fence_parameters())


# ---- queries and rest ----

def queries(t):
    vm, node = standin.vm_name(t.vms), t.victims(1)[0]
    groups = {
        "`status`": ["clusterctl status"],
        "`explain`": [f"clusterctl explain vm {vm}", f"clusterctl explain node {node}"],
        "`events`": ["clusterctl events", "clusterctl events --recoveries"],
        "`metrics`": ["clusterctl metrics"]}
    for name, commands in groups.items():
        with t.step(f"{name}, {QUERIES} times") as notes:
            for command in commands:
                times = []
                for _ in range(QUERIES):
                    begin = time.monotonic()
                    output = t.host(t.observer).run(*command.split(), deadline_s=t.deadline_s).stdout
                    times.append(time.monotonic() - begin)
                    check(output, f"{command} prints something")
                label = command.removeprefix("clusterctl ")
                notes.append(f"`{label}` {p50(times) * 1000:.0f} ms, {len(output) / 1000:,.0f} kB")


def cockpit_page(t):
    """Chromium opens the page that Cockpit serves on the observer."""
    sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "cockpit"))
    vm, node = standin.vm_name(t.vms), t.victims(1)[0]
    views = {"overview": ("/", node), "VM list": ("/vms", standin.vm_name(1)),
             "one VM": (f"/vm/{vm}", "the VM is on this node")}
    with importlib.import_module("real").cockpit(t.host(t.observer)) as page, t.step("Cockpit page") as notes:
        for name, (place, text) in views.items():
            begin = time.monotonic()
            page.go(place)
            if name == "overview":
                page.driver.refresh()
            page.see(text)
            notes.append(f"{name} {time.monotonic() - begin:.1f} s")
        complaints = page.complaints(importlib.import_module("page").NOVNC_WARNINGS)  # the VM's page has a console
        check(not complaints, f"the browser reports no errors: {complaints}")


def idle(t):
    coordinator = t.seen.coordinator()
    t.seen.close()
    with t.step("idle") as notes:
        end = time.monotonic() + t.idle_s
        while (left := end - time.monotonic()) > 0:
            t.note(f"idle for another {left:.0f} s")
            time.sleep(min(left, 60))
        cost = t.meter.read()
        notes.append("each node: " + ", ".join(f"{key} {cost[key] / t.nodes / t.idle_s * 100:.2f} %"
                                               for key in ("clusterd", "corosync", "agents")) + " of a core")
    t.observe(t.observer)
    check(t.seen.coordinator() == coordinator, f"{coordinator} is still the coordinator")


STEPS = {
    "cold-start": cold_start,
    "queries": queries,
    "page": cockpit_page,
    "idle": idle,
    "rolling-restart": rolling_restart,
    "coordinator": lose_coordinator,  # while no node is empty
    "node": lambda t: lose(t, "loss of a node", t.victims(1)),
    "drain": drain,
    "rack": lambda t: lose(t, "loss of a rack", t.victims(max(t.nodes // 8, 1))),
    "partition": partition,
    "leave-join": leave_and_join,
}


def step_names(text):
    names = [name for name in text.split(",") if name]
    if not set(names) <= STEPS.keys():
        raise argparse.ArgumentTypeError(f"the steps are: {', '.join(STEPS)}")
    return names


def node_counts(text):
    counts = [int(word) for word in text.split(",")]
    if not all(3 <= count <= 64 for count in counts):
        raise argparse.ArgumentTypeError("a cluster must have 3 to 64 nodes")
    return counts


def add_options(parser):
    group = parser.add_argument_group("scale")
    group.add_argument("--nodes", type=node_counts, default=[4, 16, 32, 64], metavar="N,...",
                       help="cluster sizes (default: 4,16,32,64)")
    group.add_argument("--vms-per-node", type=int, default=125, metavar="N", help="default: 125")
    group.add_argument("--real", type=int, default=0, metavar="N",
                       help="nodes that run real libvirt and one real guest each, and no stand-in VMs")
    group.add_argument("--idle", type=int, default=600, metavar="SECONDS", help="default: 600")
    group.add_argument("--steps", type=step_names, default=list(STEPS), metavar="STEP,...",
                       help=f"what follows the first quorum and the first start (default: {','.join(STEPS)})")


def scale(options):
    table, failed = [], []
    head = f"{markdown(COLUMNS)}\n{'|---' * len(COLUMNS)}|"
    print(head, flush=True)
    try:
        for nodes in options.nodes:
            try:
                with Run(nodes, nodes * options.vms_per_node, options, table, nodes <= FROM_SETUP_MAX) as t:
                    add_vms(t)
                    first_start(t)
                    for name in options.steps:
                        t.note(f"step {name}")
                        STEPS[name](t)
            except SystemExit:  # the trial has printed the failure
                failed.append(nodes)
    finally:
        order = list(dict.fromkeys(cells[0] for cells in table))
        print("", head, *map(markdown, sorted(table, key=lambda cells: order.index(cells[0]))), sep="\n")
    if failed:
        sys.exit(f"a step failed with {', '.join(map(str, failed))} nodes")


def start_cost(options):
    """Whether a start costs the same in a cluster with few VMs and in one with many."""
    milliseconds = {}
    for vms in (500, 8000):
        with Run(8, vms, options, []) as t:
            standin.define_vms(t.lab, vms, memory_mib=(1024,))
            t.note(f"added {vms} VMs")
            first_start(t)
            milliseconds[vms] = {key: t.cost[key] / vms * 1000 for key in ("clusterd", "agents")}
    for vms, cost in milliseconds.items():
        print(f"{vms:,} VMs: {cost['clusterd']:.1f} ms in clusterd and {cost['agents']:.1f} ms in agents per start")
    print(f"ratio: {sum(milliseconds[8000].values()) / sum(milliseconds[500].values()):.2f}")
