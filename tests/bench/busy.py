"""Compares live migrations of VMs that write to memory with `virsh migrate` using the same flags, and drains with a
script that runs as many migrations in parallel. The two variants alternate within one run."""

import collections
import re
import threading
import time

import released
from figures import compare, row
from storage import alternate, timed, turns
from transports import shape
from vms import Cluster, wait_until

FLAGS = ("--live", "--p2p", "--tls", "--abort-on-error", "--unsafe")
RATES_MIB_S = (0, 5, 20, 40)
LINE, BURST = "1gbit", "2m"
LANES = 2  # as migrations_per_node is by default
AFTERMATH_S = 3  # the checks of the last VMs belong to the drain
AGENT_RUN = re.compile(r"running agent VirtualMachine, action (\S+)")
SETTLE_S = 15  # restarted daemons test the locks and check all VMs, which is no part of the next drain


def virsh(t, name, source, to, deadline_s=200, flags=("--auto-converge",)):
    """As with clusterd, TLS encrypts both libvirt's connection and the memory."""
    t.host(source).run("virsh", "migrate", *FLAGS, *flags, name, f"qemu+tls://{to}/system", deadline_s=deadline_s)


def ready(t):
    t.wait_volume()
    wait_until("image locks are proven", lambda: t.ctl("volume", "show", "vol1").get("locks_proven"), 60)
    shape(t.lab.hosts[:2], LINE, BURST)


def busy(pairs):
    with Cluster() as t:
        ready(t)
        for rate in RATES_MIB_S:
            guests = t.add(f"ours{rate}", node="node1", memory=256, dirty_rate=rate), \
                t.guest(f"bare{rate}", memory=256, dirty_rate=rate)
            guests[1].create("node1")
            for guest in guests:
                guest.wait_boots(1, 200)
            goes, follows = turns("node2", "node1"), turns("node2", "node1")

            def ours(name=guests[0].name, goes=goes):
                t.ctl("vm", "migrate", name, "--live", "--to", goes(), deadline_s=200)

            def bare(name=guests[1].name, follows=follows):
                to = follows()
                virsh(t, name, "node1" if to == "node2" else "node2", to)
            compare(f"live migration, {rate} MiB/s change", *alternate(pairs, ours, bare), "<= 1.05 x", "virsh migrate")
            t.ctl("vm", "stop", guests[0].name, "--force")
            t.host(guests[1].hosts()[0]).run("virsh", "destroy", guests[1].name)


def script(t, names, source, to):
    """LANES moves at any time, until all have gone."""
    left = list(names)

    def lane():
        while left:
            virsh(t, left.pop(0), source, to)
    lanes = [threading.Thread(target=lane) for _ in range(LANES)]
    for one in lanes:
        one.start()
    for one in lanes:
        one.join()


def daemons(t, verb):
    for host in t.lab.hosts:
        host.service("clusterd", verb)


def agent_runs(t):
    """Counts the VM agent's runs on all hosts by action."""
    logs = ((host.dir / "log/clusterd.log").read_text(encoding="utf-8", errors="replace") for host in t.lab.hosts)
    return collections.Counter(action for log in logs for action in AGENT_RUN.findall(log))


def log_agent_runs(t):
    for host in t.lab.hosts:
        with host.file("/etc/clusterd/clusterd.conf").open("a", encoding="utf-8") as conf:
            conf.write("log_level = debug\n")
        host.service("clusterd", "restart")
        t.wait_nodes("online")


def drain(pairs, vms, commit):
    """The same VMs leave by a drain, and by the script while all clusterd are stopped, in turns.

    corosync has the settings of `cluster setup`: with the lab's short timers, it takes an eighth of two cores."""
    with released.cluster(commit, from_setup=1) as t:
        log_agent_runs(t)
        ready(t)
        t.ctl("node", "drain", "node3")
        guests = [t.add(f"vm{n}", node="node1", memory=96, pace=40) for n in range(vms)]
        for guest in guests:
            guest.wait_boots(1, 300)
        ways = turns(("node1", "node2"), ("node2", "node1"))
        runs = []

        def arrive(to):
            wait_until("all are known there", lambda: all(
                vm["node"] == to and vm["state"] == "running" for vm in t.status()["vms"]), 60)

        def ours():
            source, to = ways()
            before = agent_runs(t)
            took = timed(lambda: t.ctl("node", "drain", source, deadline_s=600))
            arrive(to)
            time.sleep(AFTERMATH_S)
            runs.append(agent_runs(t) - before)
            t.ctl("node", "resume", source, "--failback", "no")
            return took

        def bare():
            source, to = ways()
            daemons(t, "stop")
            took = timed(lambda: script(t, [guest.name for guest in guests], source, to))
            daemons(t, "start")
            t.wait_nodes("online")
            arrive(to)
            time.sleep(SETTLE_S)
            return took
        compare(f"{vms} VMs leave a node", *alternate(pairs, ours, bare, lambda way: way()), "<= 1.05 x",
                f"a script, {LANES} at once")
        if not commit:  # 1.2.0 does not log them
            typical = sorted(runs, key=collections.Counter.total)[len(runs) // 2]
            row("runs of the VM agent in one drain", str(typical.total()), f"<= {5 * vms}",
                ", ".join(f"{action} {count}" for action, count in typical.most_common()))
