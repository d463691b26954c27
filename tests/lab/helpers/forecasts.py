"""Reads what `clusterctl quorum` predicts for a failure, causes that failure, and compares the outcome.

Each host mounts the volume through its own bindfs, whose source is named like an NFS export. Stopping that process
makes the NAS unreachable for the host. The guests need no boot."""

import contextlib
import time

from bare import Bare
from links import Link
from vms import check, timed_check, wait_until
from ways import give_ssh, serve_ssh
from witness import add_witness, witness

WATCHDOG_MS = 5000
TIMEOUT_S = 14  # no_quorum_timeout_ms
GRACE_S = 25  # rejoin_grace_ms
OUTAGE_S = TIMEOUT_S + WATCHDOG_MS / 1000 + 10  # longer than any timer that could stop or restart a VM
ACCURACY_S = 5  # of a forecast time, on an idle machine
PATIENCE_S = 20  # a busy machine may be this late
NIC = "<interface type='bridge'><source bridge='br0'/><model type='virtio'/><rom enabled='no'/></interface>"
NAS_PID = "/run/nas.pid"
# bindfs replaces fsname by its source directory, unless that has a space.
MOUNT = f"""mkdir -p /run/nas '/run/nas disk'; mount --bind /srv/vol1 '/run/nas disk'
bindfs -f -o "fsname=$0" '/run/nas disk' /run/nas >/dev/null 2>&1 & echo $! >{NAS_PID}
until mountpoint -q /run/nas; do sleep 0.1; done"""


class Forecasts:
    """NAS_ON_SWITCH: the route to the NAS is corosync's. Otherwise the NAS has its own network, which no route shows.
    BRIDGED: the VMs use corosync's cable."""

    def __init__(self, t, with_witness, nas_on_switch=True, bridged=True, no_quorum="keep"):
        self.t, self.hosts = t, t.lab.hosts
        self.with_witness, self.nas_on_switch = with_witness, nas_on_switch
        self.lost_with_cable = {name for name, lost in (("witness", nas_on_switch), ("vm-uplink", bridged)) if lost}
        self.since, self.boots = 0, []
        t.ctl("option", "set", f"no_quorum={no_quorum}", f"no_quorum_timeout_ms={TIMEOUT_S * 1000}",
              f"rejoin_grace_ms={GRACE_S * 1000}")
        t.ctl("volume", "remove", "vol1")
        self.mount_nas()
        t.ctl("volume", "add", "vol1", "--source", "/run/nas")
        t.wait_volume(len(self.hosts))
        if with_witness:
            add_witness(t)
        self.vms = {host: Bare(t, f"web{host.number}", host.name, NIC if bridged else "") for host in self.hosts}
        for vm in self.vms.values():
            vm.disk()
            vm.add()
        self.wait_healthy()
        route = ("shared" if nas_on_switch else "unknown") if with_witness else None
        check(t.ctl("quorum")["wiring"] == {"links": "shared", "witness": route}, t.ctl("quorum")["wiring"])
        t.note(self.hosts[0].run("clusterctl", "quorum").stdout)

    # ---- the hardware ----

    def mount_nas(self, hosts=None):
        source = "10.77.0.254:/vol1" if self.nas_on_switch else "nas:/vol1"
        for host in hosts or self.hosts:
            if not host.file(NAS_PID).exists():
                host.run("sh", "-ec", MOUNT, source)

    @staticmethod
    def signal_nas_clients(hosts, signal):
        for host in hosts:
            if host.file(NAS_PID).exists():
                host.run("kill", signal, host.file(NAS_PID).read_text(encoding="ascii").strip())

    def unplug(self, hosts):
        for host in hosts:
            self.t.lab.network.ip("link", "set", host.name, "down")
        self.signal_nas_clients(hosts if self.nas_on_switch else [], "-STOP")

    def add_second_link(self):
        """It lasts until a host boots."""
        link = Link(self.t.lab, "direct", 90)
        for host in self.hosts:
            serve_ssh(host, f"10.77.0.{host.number}")
        give_ssh(self.hosts[0])
        self.t.ctl("cluster", "link", "add", "10.90.0.0/24", deadline_s=180)
        self.wait_healthy()
        return link

    def wait_healthy(self):
        t = self.t
        t.wait_nodes("online", deadline_s=90)
        wait_until("the volume is online", lambda: len(t.status()["volumes"][0]["nodes"]) == len(self.hosts), 150, 1)
        wait_until("all VMs run", lambda: all(vm["state"] == "running" for vm in t.status()["vms"]), 90, 1)
        if self.with_witness:
            wait_until("all nodes reach the witness", lambda: len(witness(t)["heartbeats"]) == len(self.hosts), 60, 1)
        if t.lab.settings["watchdog"]:
            wait_until("all watchdogs are armed",
                       lambda: all(t.ctl("node", "show", host.name).get("takeover_ms") for host in self.hosts), 30, 1)

    def repair(self):
        self.signal_nas_clients(self.hosts, "-CONT")
        for host in self.hosts:
            host.power_on()
            self.t.lab.network.ip("link", "set", host.name, "up")
        self.mount_nas()
        self.wait_healthy()

    def move(self, vm, host):
        if vm.hosts() != [host.name]:
            vm.stop()
            self.t.ctl("vm", "start", vm.name, "--node", host.name)

    # ---- the comparison ----

    def read(self, event, host):
        """The one forecast whose conditions hold in this lab."""
        rows = [row for row in self.t.ctl("quorum")["forecasts"]
                if row["event"] == event and host.name in row["nodes"]
                and self.lost_with_cable.issuperset(row["if_lost"])
                and self.lost_with_cable.isdisjoint(row["if_reachable"])]
        check(len(rows) == 1, f"one forecast applies to {event}: {rows}")
        return rows[0]

    def begin(self):
        self.since, self.boots = time.time(), [host.pid() for host in self.hosts]

    def history(self, vms, *kinds):
        """Seconds from the event to each such change of these VMs' QEMU processes."""
        names = [vm.name for vm in vms]
        return [entry["time"] - self.since for entry in self.t.lab.audit(history=True)["history"]
                if entry["vm"] in names and entry["what"] in kinds and entry["time"] >= self.since]

    def expect(self, what, seen, earliest_s, latest_s):
        left_s = self.since + latest_s + PATIENCE_S - time.time()
        seen_s = wait_until(what, seen, max(left_s, 1), 0.5)[0]
        self.t.note(f"  {what} after {seen_s:.1f} s; forecast: {earliest_s:.1f} to {latest_s:.1f} s")
        check(seen_s >= earliest_s - 2 * ACCURACY_S, f"{what} long before {earliest_s} s")
        timed_check(earliest_s - ACCURACY_S <= seen_s <= latest_s + ACCURACY_S, f"{what} at the forecast time")

    def compare(self, row, vms):
        """Returns the VMs that the event was allowed to interrupt. The duration of a start depends on the load, and is
        left out."""
        outcome, after_s = row["outcome"], ((row["after_ms"] or 0) - (row["start_ms"] or 0)) / 1000
        if outcome == "restart":
            self.expect("the VM starts", lambda: self.history(vms, "started"), after_s, after_s)
            wait_until("the VM runs", lambda: self.history(vms, "running"), 90, 0.5)
        elif outcome == "takeover":
            everyone = list(self.vms.values())
            fence_s = OUTAGE_S if row["event"] == "switch-reboot" else 0  # no BMC answers
            self.expect("a VM starts", lambda: self.history(everyone, "started"), after_s, after_s + fence_s)
            return [vm for vm in everyone if self.history([vm], "started")][:1]
        elif outcome == "stop":
            end_s = (row["reset_ms"] or TIMEOUT_S * 1000) / 1000
            for vm in vms:
                self.expect(f"{vm.name} has stopped", lambda vm=vm: self.history([vm], "gone"), after_s, end_s)
        else:
            time.sleep(OUTAGE_S)
            check(not self.history(vms, "running"), "no VM was restarted")
        if outcome == "keep":
            check([host.pid() for host in self.hosts] == self.boots, "no host was reset or fenced")
        return [] if outcome == "keep" else vms

    @contextlib.contextmanager
    def event(self, name, outcome, hits_all):
        """Yields the coordinator, whose loss is the harder case. The block causes the event."""
        for host, vm in self.vms.items():
            self.move(vm, host)
        host = self.t.host(self.t.leader())
        row = self.read(name, self.hosts[0] if hits_all else host)
        self.t.note(f"if {row['title']}: {row['text']}")
        check(row["outcome"] == outcome, f"the forecast is '{outcome}': {row}")
        self.begin()
        yield host
        interrupted = self.compare(row, list(self.vms.values()) if hits_all else [self.vms[host]])
        self.repair()
        for vm in self.vms.values():
            check(vm in interrupted or not self.history([vm], "stopped", "gone"), f"{vm.name} has kept running")

    # ---- the events ----

    def host_crashes(self, outcome):
        with self.event("host-crash", outcome, hits_all=False) as host:
            host.crash()

    def host_loses_power(self, outcome):
        with self.event("power-loss", outcome, hits_all=False) as host:
            host.crash(cord=True)

    def cable_fails(self, outcome):
        with self.event("cable-failure", outcome, hits_all=False) as host:
            self.unplug([host])

    def switch_reboots(self, outcome):
        with self.event("switch-reboot", outcome, hits_all=True):
            self.unplug(self.hosts)

    def nas_reboots(self, outcome):
        with self.event("nas-reboot", outcome, hits_all=True):
            self.signal_nas_clients(self.hosts, "-STOP")

    def nas_reboots_with_host_off(self, outcome):
        first, last = self.hosts[0], self.hosts[-1]
        with self.event("nas-reboot-host-off", outcome, hits_all=True):
            self.move(self.vms[last], first)
            last.shutdown()
            self.t.wait_nodes("offline", [last.name])
            wait_until("the forecast for the NAS alone is now the same",
                       lambda: self.read("nas-reboot", first)["outcome"] == outcome, 10, 0.5)
            self.begin()
            self.signal_nas_clients(self.hosts, "-STOP")
