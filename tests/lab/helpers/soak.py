"""Random commands with a random fault: the rounds of the tests soak-operations and soak-two-hosts.

A seed decides everything that a round does, but not the state that it starts from, nor the speed of the machine.
"""

import os
import random
import signal
import time

from disks import Order
from vms import check, wait_until

RECOVERY_S = 180
AGENTS = ("VirtualMachine", "SharedVolume")


# ---- commands: each returns the words of a clusterctl command for one VM ----

def other_node(t, rng, vm):
    return rng.choice(t.others(vm["node"]))


def other_volume(t, vm):
    return "vol2" if t.volumes_of(vm["name"]) == ["vol1"] else "vol1"


def live(t, rng, vm):
    return ["vm", "migrate", vm["name"], "--live", "--to", other_node(t, rng, vm)]


def quick(t, rng, vm):
    return ["vm", "migrate", vm["name"], "--quick", "--to", other_node(t, rng, vm)]


def storage(t, _, vm):
    return ["vm", "migrate", vm["name"], "--storage", other_volume(t, vm)]


def storage_and_node(t, rng, vm):
    return [*storage(t, rng, vm), "--to", other_node(t, rng, vm)]


def save(_t, _rng, vm):
    return ["vm", "stop", vm["name"], "--save"]


def drain(_t, _rng, vm):
    return ["node", "drain", vm["node"]]


COMMANDS = {live: 4, quick: 4, storage: 3, storage_and_node: 1, save: 1, drain: 2}  # with their weights


# ---- faults: each gets the affected hosts ----

def stop_for_a_while(hosts, service, rng):
    for host in hosts:
        host.init("kill", service)
    time.sleep(rng.uniform(1, 6))
    for host in hosts:
        host.init("start", service)


def clusterd_killed(t, _rng, hosts):
    for host in hosts:
        t.kill(host.name, "clusterd")


def clusterd_down(_t, rng, hosts):
    stop_for_a_while(hosts, "clusterd", rng)


def agents_killed(t, _rng, hosts):
    for host in hosts:
        t.kill(host.name, *AGENTS)


def clusterd_and_agents_killed(t, _rng, hosts):
    for host in hosts:
        t.kill(host.name, "clusterd", *AGENTS)


def libvirtd_killed(t, _rng, hosts):
    for host in hosts:
        t.kill(host.name, "libvirtd")


def libvirtd_down(_t, rng, hosts):
    stop_for_a_while(hosts, "libvirtd", rng)


def network_cut(t, rng, _hosts):
    t.lab.partition([[host.name] for host in t.lab.hosts], False)
    time.sleep(rng.uniform(1, 6))
    t.lab.network.heal()


def host_crashed(_t, _rng, hosts):
    hosts[0].crash(off=True)


def power_lost(t, _rng, hosts):
    """The BMC fails too. The other host must take over with the witness's vote, and rely on the watchdog."""
    lost, survivor = hosts[0], t.host(t.others(hosts[0].name)[0])
    boot = survivor.pid()
    lost.crash(off=True, cord=True)
    t.wait_nodes("offline", [lost.name], survivor.name, RECOVERY_S)
    check(survivor.pid() == boot, f"{survivor.name} has survived")


def witness_stalled(t, rng, hosts):
    """Stops the process that does the hosts' I/O to the witness."""
    for host in hosts:
        t.kill(host.name, "witness", how=signal.SIGSTOP)
    time.sleep(rng.uniform(1, 6))
    for host in hosts:
        t.kill(host.name, "witness", how=signal.SIGCONT)


FAULTS = {clusterd_killed: 8, clusterd_down: 4, agents_killed: 5, clusterd_and_agents_killed: 5, libvirtd_killed: 6,
          libvirtd_down: 2, network_cut: 1, host_crashed: 1}
TWO_HOST_FAULTS = {**FAULTS, network_cut: 4, host_crashed: 2, power_lost: 2, witness_stalled: 3}


def choose(rng, weights):
    return rng.choices(list(weights), list(weights.values()))[0]


class Round:
    """One to three commands, one fault, the repair, and the checks."""

    def __init__(self, t, seed, faults):
        self.t, self.seed, self.rng, self.faults = t, seed, random.Random(seed), faults
        self.began = time.time()
        self.boots = {host.name: host.pid() for host in t.lab.hosts}
        self.lives = {name: one.evidence()["lives"] for name, one in t.guests.items()}
        self.vms = t.status()["vms"]
        self.commands = []

    def play(self):
        orders = self.give_commands()
        self.inject_fault()
        self.repair(orders)
        if self.lost_hosts():
            self.t.note(f"seed {self.seed}: rebooted: {', '.join(self.lost_hosts())}")
        self.check_guests()
        self.check_files()

    def give_commands(self):
        t, rng = self.t, self.rng
        t.ctl("option", "set", f"quick_method={rng.choice(['auto', 'auto', 'cold', 'sequential'])}")
        self.commands = [choose(rng, COMMANDS)(t, rng, vm) for vm in rng.sample(self.vms, rng.randint(1, 3))]
        return [Order(t, words, rng.choice(t.lab.hosts).name) for words in self.commands]

    def inject_fault(self):
        t, rng = self.t, self.rng
        fault, delay_s = choose(rng, self.faults), rng.uniform(0, rng.choice([1, 3, 6]))
        hosts = rng.sample(t.lab.hosts, rng.choice([1, 1, len(t.lab.hosts)]))
        t.note(f"seed {self.seed}: {'; '.join(map(' '.join, self.commands))}; after {delay_s:.2f} s "
               f"{fault.__name__} on {', '.join(host.name for host in hosts)}")
        for host in hosts:  # five deaths within five minutes would put clusterd into observer mode (A15)
            host.file("/run/clusterd/crashes").unlink(missing_ok=True)
        time.sleep(delay_s)
        fault(t, rng, hosts)

    def status(self):
        """Hosts that are off are powered on first: one can be fenced at any time during the recovery."""
        self.t.lab.power_on([host for host in self.t.lab.hosts if not host.pid()])
        return self.t.ctl("status", check=False)

    def unsettled(self):
        """What the cluster still has to do; an empty list if nothing. Undoes drains and saves."""
        status = self.status()
        if not status.get("cluster", {}).get("quorate"):
            return ["no quorum"]
        if status["operations"]:
            return status["operations"]
        saved = {words[2] for words in self.commands if "--save" in words}
        for node in status["nodes"]:
            if node["state"] == "online" and node["mode"] != "active":
                self.t.ctl("node", "resume", node["name"], "--no-wait", check=False)
        for vm in status["vms"]:
            if vm["name"] in saved and vm["wanted"] != "running":
                self.t.ctl("vm", "start", vm["name"], "--no-wait", check=False)
        return ([node for node in status["nodes"] if (node["state"], node["mode"]) != ("online", "active")] +
                [vm for vm in status["vms"] if vm["state"] != "running"] +
                [volume for volume in status["volumes"] if len(volume["nodes"]) != len(status["nodes"])])

    def repair(self, orders):
        deadline = time.monotonic() + RECOVERY_S
        while any(order.is_alive() for order in orders) and time.monotonic() < deadline:
            if not all(host.pid() for host in self.t.lab.hosts):
                self.status()
            time.sleep(0.2)
        while left := self.unsettled():
            check(time.monotonic() < deadline, f"seed {self.seed}: the cluster has recovered: {left}")
            time.sleep(0.5)
        for order in orders:
            order.end(1)

    def lost_hosts(self):
        return [host.name for host in self.t.lab.hosts if host.pid() != self.boots[host.name]]

    def had_qemu_on_lost_host(self, name):
        lost = self.lost_hosts()
        return any(entry["vm"] == name and entry["host"] in lost and entry["time"] >= self.began
                   for entry in self.t.lab.audit(history=True)["history"]) if lost else False

    def check_guests(self):
        written = {name: one.evidence()["acknowledged_writes"] for name, one in self.t.guests.items()}
        for name, one in self.t.guests.items():
            wait_until(f"seed {self.seed}: {name} writes",
                       lambda one=one: one.evidence()["acknowledged_writes"] > written[one.name], RECOVERY_S, 0.2)
            seen = one.evidence()
            check(seen["lost_writes"] == 0 and seen["double_writers"] == 0, f"seed {self.seed}: {name}: {seen}")
            check(seen["lives"] == self.lives[name] or self.had_qemu_on_lost_host(name),
                  f"seed {self.seed}: {name} has not rebooted, because its host was not lost")
            self.t.one_place(one)
        violations = self.t.lab.audit()["violations"]
        check(not violations, f"seed {self.seed}: the auditor saw {violations}")

    def check_files(self):
        """No copy of a disk is left over, and QEMU could reopen each disk."""
        self.t.no_orphans()
        wait_until(f"seed {self.seed}: QEMU's user owns all disks", lambda: not self.t.host("node1").run(
            "find", "/srv", "-name", "disk*", "!", "-user", "libvirt-qemu", check=False).stdout, 60, 0.5)


def soak(t, faults):
    rounds, first_seed = int(os.environ.get("SOAK_ROUNDS", 40)), int(os.environ.get("SOAK_SEED", time.time()))
    t.ctl("option", "set", "no_quorum=keep")
    t.add("raw", node="node1", moves=True, pace=5)
    t.add("two-disks", node="node2", moves=True, pace=5, disks=2)
    t.add("qcow2", node=t.lab.hosts[-1].name, moves=True, pace=5, form="qcow2")
    for one in t.guests.values():
        one.wait_boots(1, 200)
    t.ctl("vm", "set", "qcow2", "migration=quick")
    for seed in range(first_seed, first_seed + rounds):
        Round(t, seed, faults).play()
    t.note(f"{rounds} rounds passed")
