"""A cluster in two rooms, the zones a and b, with a witness. Each failure is compared with its forecast."""

import time

from keeping import events, lose_witness, wait_armed
from vms import check, timed_check, wait_until
from witness import add_witness, witness

WATCHDOG_MS = 10000
SPLIT_S = 600
LATE_S = 15  # a restart may be this much later or earlier than its forecast


class Rooms:
    def __init__(self, t):
        self.t = t
        names = [host.name for host in t.lab.hosts]
        self.nodes = {"a": names[:len(names) // 2], "b": names[len(names) // 2:]}
        self.asked = names[0]
        add_witness(t)
        self.ask("option", "set", "no_quorum=keep", "on_split=keep")
        for zone, nodes in self.nodes.items():
            for node in nodes:
                self.ask("node", "set", node, f"zone={zone}")
        self.wait_healthy()

    def ask(self, *words, **options):
        return self.t.ctl(*words, node=self.asked, deadline_s=300, **options)

    def text(self, *words, node=None):
        return self.t.host(node or self.asked).run("clusterctl", *words, check=False, deadline_s=60).stdout

    def show_status(self, node=None):
        self.t.note("".join(self.text("status", node=node).splitlines(keepends=True)[:15]))

    def placement(self):
        return {vm["name"]: vm["node"] for vm in self.ask("vm", "list")["vms"] if vm["state"] == "running"}

    def running(self):
        """What really runs, according to the auditor."""
        return {(qemu["vm"], qemu["host"]) for qemu in self.t.lab.audit()["qemus"] if qemu["running"]}

    def is_idle(self):
        status = self.ask("status", check=False)
        return status.get("cluster", {}).get("quorate") and not status["operations"] and all(
            vm["state"] != "unknown" for vm in status["vms"])

    def wait_healthy(self):
        names = self.nodes["a"] + self.nodes["b"]
        self.t.wait_nodes("online", names, self.asked, 180)
        wait_until("all VMs run", lambda: self.is_idle() and all(
            vm["state"] == "running" or vm["wanted"] != "running" for vm in self.ask("vm", "list")["vms"]), 240, 1)
        wait_armed(self.t, names)
        wait_until("all nodes write to the witness", lambda: len(witness(self.t)["heartbeats"]) == len(names), 30)

    def forecast(self, event, zone):
        found = [one for one in self.ask("quorum")["zone_forecasts"] if (one["event"], one["zone"]) == (event, zone)]
        self.t.note(f"if {found[0]['title']}: {found[0]['text']}")
        return found[0]

    def cut_power(self, zone):
        hosts = [self.t.host(name) for name in self.nodes[zone]]
        for host in hosts:
            host.bmc.kill()
        self.t.lab.cut(hosts, off=True)

    def restore_power(self, zone):
        self.t.lab.power_on([self.t.host(name) for name in self.nodes[zone]])
        self.wait_healthy()

    def problems(self, code):
        return self.t.problems(code, self.asked)

    # ---- the failures ----

    def room_loses_power(self):
        forecast, before = self.forecast("zone-power-loss", "b"), self.running()
        check(forecast["keeps_quorum"] and forecast["vms_down"] and forecast["vms_restarting"], forecast)
        began = time.monotonic()
        self.cut_power("b")
        wait_until("a VM restarts", lambda: self.running() - before, 180, 0.5)
        took_s = time.monotonic() - began
        self.t.wait_nodes("offline", self.nodes["b"], self.asked, 60)
        wait_until("the restarts are done", self.is_idle, 120, 1)
        down = {vm for vm, _ in before} - set(self.placement())
        self.t.note(f"the first VM restarted after {took_s:.0f} s, and {len(down)} stayed down")
        self.show_status()
        check(down == set(forecast["vms_down"]), f"other VMs than forecast: {down ^ set(forecast['vms_down'])}")
        timed_check(abs(took_s - forecast["after_ms"] / 1000) < LATE_S, f"as forecast: {forecast['after_ms']} ms")
        self.restore_power("b")

    def vms_move_back(self):
        self.t.note(self.problems("zone-failback-pending")[0]["text"])
        self.ask("node", "resume", "--zone", "b", "--failback", "now", "--after-crash", check=False)
        self.ask("node", "resume", "--zone", "b", "--failback", "no", check=False)
        check(not self.problems("zone-failback-pending"), "the proposal is gone")

    def link_fails(self):
        winner = "a" if self.ask("quorum")["coordinator"] in self.nodes["a"] else "b"
        loser = "b" if winner == "a" else "a"
        forecast, before, began = self.forecast("zone-split", loser), self.running(), time.time()
        check(forecast["outcome"] == "keep" and not forecast["vms_down"], forecast)
        self.t.lab.partition(list(self.nodes.values()), True)
        for zone, code in ((winner, "node-isolated"), (loser, "no-quorum")):
            node = self.nodes[zone][0]
            wait_until(f"zone {zone} explains the split", lambda node=node, code=code: any(
                "on_split=keep" in problem["text"] for problem in self.t.problems(code, node)), 60, 1)
            self.show_status(node)
        refusal = self.t.ctl("--yes", "node", "confirm-down", "--zone", loser, node=self.nodes[winner][0], check=False)
        check("may still be running" in str(refusal), f"a zone is no evidence: {refusal}")
        while time.time() < began + SPLIT_S:
            check(self.running() == before, f"no VM is touched: {self.running() ^ before}")
            time.sleep(5)
        self.t.lab.network.heal()
        self.wait_healthy()
        check(self.running() == before, "the same VMs run after the split")
        check(len(events(self.t, "split-kept", self.nodes[winner][0])) == 1, "one alert reports the decision")

    def room_is_drained(self):
        before = self.placement()
        moving = {vm for vm, node in before.items() if node in self.nodes["b"]}
        plan = self.ask("node", "drain", "--zone", "b", "--dry-run")["plan"]
        check({row["vm"] for row in plan} == moving and all(row["to"] in self.nodes["a"] for row in plan), plan)
        self.ask("node", "drain", "--zone", "b")
        after = self.placement()
        check(set(after) == set(before) and set(after.values()) <= set(self.nodes["a"]), "all VMs run in zone a")
        self.ask("node", "resume", "--zone", "b", "--failback", "now")
        check(self.placement() == before, "all VMs are back")

    def witness_dies_with_a_room(self):
        self.ask("quorum", "witness", "set", "zone=b")
        self.t.note(self.problems("zone-holds-quorum")[0]["text"])
        forecast, before = self.forecast("zone-power-loss", "b"), self.running()
        check(not forecast["keeps_quorum"] and set(forecast["vms_down"]) == {vm for vm, _ in before}, forecast)
        self.cut_power("b")
        for name in self.nodes["a"]:
            lose_witness(self.t, name)
        wait_until("the surviving room has stopped its VMs", lambda: not self.running(), 120, 1)
