"""A site of six stand-in hosts and 150 VMs, which use about three quarters of the memory."""

import collections

from lablib import standin
from vms import Cluster, check, wait_until

HOSTS = [f"node{number}" for number in range(1, 7)]
VMS = 150
SIZES_MIB = (2048, 4096, 4096, 8192, 8192, 16384, 12288)
HOST_MIB = 280 * 1024


class CrowdedSite(Cluster):
    """`self.asked` is the node that answers the queries."""

    def __init__(self, **settings):
        super().__init__(nodes=len(HOSTS), stand_in=True, **settings)
        self.asked = "node1"

    def ask(self, *words, **options):
        return self.ctl(*words, node=self.asked, deadline_s=240, **options)

    def text(self, *words):
        return self.host(self.asked).run("clusterctl", *words, check=False, deadline_s=60).stdout

    def __enter__(self):
        super().__enter__()
        self.wait_volume(len(HOSTS))
        reserve = self.ask("node", "list")["nodes"][0]["memory_mib"] - HOST_MIB
        self.ask("option", "set", f"memory_reserve_mib={reserve}", f"starts_per_node={VMS}")  # so the nodes fill evenly
        standin.define_vms(self.lab, VMS, SIZES_MIB)
        return self

    def start_all(self):
        self.ask("vm", "start", "--all")
        self.ask("option", "set", "starts_per_node=4")
        self.note(f"{len(self.placement())} VMs run")

    def forecast_placement(self, *lost):
        """The running VMs and their nodes, after `explain node LOST --if-lost` has come true."""
        forecast, nodes = self.ask("explain", "node", *lost, "--if-lost"), self.placement()
        nodes.update({one["vm"]: one["to"] for one in forecast["failovers"]})
        nodes.update({step["vm"]: step["to"] for step in forecast["room_steps"]})
        return {vm: node for vm, node in nodes.items() if node}

    def lose(self, names):
        for name in names:
            self.host(name).crash(off=True)
        self.wait_nodes("offline", names, self.asked, 120)
        self.wait_idle()

    def bring_back(self, names):
        self.lab.power_on([self.host(name) for name in names])
        self.wait_nodes("online", names, self.asked, 120)
        wait_until("all VMs run again", lambda: not self.down_by_priority(), 240, 1)
        self.wait_idle()

    def vms(self):
        return self.ask("vm", "list")["vms"]

    def placement(self):
        return {vm["name"]: vm["node"] for vm in self.vms() if vm["state"] == "running"}

    def down_by_priority(self):
        return collections.Counter(vm["priority"] for vm in self.vms() if vm["state"] != "running")

    def wait_idle(self, deadline_s=180):
        """Until no VM's state is unknown and no operation runs, twice in a row."""
        def is_idle():
            status = self.ask("status", check=False)
            return status.get("cluster", {}).get("quorate") and not status["operations"] and all(
                vm["state"] != "unknown" for vm in status["vms"])
        wait_until("the cluster is idle", lambda: is_idle() and is_idle(), deadline_s, 1)

    def check_each_vm_runs_once(self):
        audit = self.lab.audit()
        check(not audit["violations"], f"the auditor saw {audit['violations'][:3]}")
        running = sorted((qemu["vm"], qemu["host"]) for qemu in audit["qemus"] if qemu["running"])
        check(running == sorted(self.placement().items()), "the hosts run exactly the VMs that the cluster shows")
