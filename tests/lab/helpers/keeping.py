"""Helpers for tests of no_quorum=keep and of network outages."""

import contextlib
import json
import re
import time

from vms import check, wait_until
from witness import FILE

TIMEOUT_S = 8  # no_quorum_timeout_ms


class Guests:
    """One VM on each host, which must stay in the same QEMU process."""

    def __init__(self, t):
        self.t = t
        t.ctl("option", "set", "no_quorum=keep", f"no_quorum_timeout_ms={TIMEOUT_S * 1000}")
        self.on = {host.name: t.add(f"web{host.number}", node=host.name) for host in t.lab.hosts}
        for one in self.on.values():
            one.wait_boots(1)
        self.remember()

    def processes(self):
        return {name: self.t.host(name).run("pgrep", "-f", f"guest={one.name},", check=False).stdout
                for name, one in self.on.items()}

    def remember(self):
        self.since, self.pids = time.time(), self.processes()
        check(all(self.pids.values()), f"each host runs its VM: {self.pids}")

    def check_untouched(self, when):
        check(self.processes() == self.pids, f"{when}: the same QEMU processes: {self.processes()} {self.pids}")
        for one in self.on.values():
            one.never_paused(self.since)
        self.t.note(f"{when}: no VM was touched")

    def check_recovered(self, when):
        self.t.wait_nodes("online", deadline_s=60)
        wait_until("all VMs are known to run",
                   lambda: all(vm["state"] == "running" for vm in self.t.status()["vms"]), 30)
        self.check_untouched(when)


def events(t, kind, node="node1"):
    lines = t.host(node).run("clusterctl", "--json", "events").stdout.splitlines()
    return [row for row in map(json.loads, filter(str.strip, lines)) if row["kind"] == kind]


def outage_actions(t):
    """What `clusterctl quorum` predicts for a total loss of the cluster network."""
    return [group["action"] for group in t.ctl("quorum")["network_outage"]]


def start_without_os(t, name, node, devices=""):
    """Starts a VM that stays in its firmware, and so needs almost no CPU time. It ignores a shutdown request."""
    one = t.guest(name)
    file = t.host(node).file(f"/srv/vol1/{name}/{name}.xml")
    text = re.sub(r"<(kernel|initrd|cmdline)>.*?</\1>", "", file.read_text(encoding="ascii"), flags=re.S)
    file.write_text(text.replace("</devices>", devices + "</devices>"), encoding="ascii")
    t.ctl("vm", "add", one.xml)
    t.ctl("vm", "start", name, "--node", node)
    wait_until(f"{name} runs", lambda: one.hosts() == [node], 30)
    return one


def check_left_alone(t, one, since):
    """The VM has run all the time, and its node has never asked it to shut down."""
    stops = [entry for entry in t.lab.audit(history=True)["history"]
             if entry["vm"] == one.name and entry["what"] in ("stopped", "gone") and entry["time"] >= since]
    check(one.hosts() and not stops, f"{one.name} has kept running: {stops}")
    log = (t.lab.dir / one.hosts()[0] / "log/clusterd.log").read_text(encoding="utf-8")
    check(f"no quorum: VM '{one.name}'" not in log, f"{one.name} was not asked to shut down")


def wait_armed(t, names, armed=True):
    wait_until(f"the watchdogs of {', '.join(names)} are {'armed' if armed else 'disarmed'}", lambda: all(
        bool(t.ctl("node", "show", name, node=name).get("takeover_ms")) == armed for name in names), 30)


@contextlib.contextmanager
def frozen(host, volume):
    """All hosts' writes to the volume hang."""
    host.run("fsfreeze", "-f", f"/srv/{volume}")
    try:
        yield
    finally:
        host.run("fsfreeze", "-u", f"/srv/{volume}")


def lose_witness(t, node):
    """The host's I/O to the witness hangs, and it cannot open the witness again."""
    host = t.host(node)
    host.run("mount", "--bind", "/dev/null", f"/var/lib/clusterd/volumes/vol1/{FILE}")
    host.run("kill", "-STOP", *host.run("pgrep", "-x", "witness").stdout.split())
    wait_until("the host reports it", lambda: t.problems("witness-unreachable", node), 30)


def isolate_all(t, seconds):
    """Cuts the hosts off from each other, but not from the BMCs."""
    names = [host.name for host in t.lab.hosts]
    t.lab.partition([[name] for name in names], False)
    wait_until("no node has quorum", lambda: not any(map(t.quorate, names)), 20)
    time.sleep(seconds)


def survive_network_outage(t, guests, outage_s, apart_s):
    isolate_all(t, outage_s)
    guests.check_untouched("all nodes are isolated")
    t.lab.partition([["node1", "node2"], ["node3"]], False)
    wait_until("node3 is awaited", lambda: t.quorate() and t.problems("node-isolated"), 30)
    time.sleep(apart_s)
    check(t.node("node3")["state"] == "awaited", t.node("node3"))
    t.lab.network.heal()
    guests.check_recovered(f"healed {apart_s} s apart")


def survive_death_of(t, guests, service, outage_s):
    for host in t.lab.hosts:
        host.service(service, "kill")
    time.sleep(outage_s)
    for host in t.lab.hosts:
        host.service(service, "start")
    guests.check_recovered(f"{service} was dead everywhere")
