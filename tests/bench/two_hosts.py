"""Failover on the cluster of install.md: two hosts with a direct cable, BMCs, watchdogs and a witness.

The coordinator fails, because that also needs an election through the witness. The volume is a local file system."""

import time

import bare
from figures import p50, row
from from_setup import BareHosts
from links import Link
from trial import wait_until
from witness import add_witness

# watchdog_timeout_ms and no_quorum_timeout_ms. The lab test cli-setup-direct-cable checks setup's proposal.
DEFAULT, PROPOSED = (10000, 30000), (5000, 12000)


def create_cluster(t, no_quorum_ms):
    Link(t.lab, "direct", 90)
    t.add_fences(t.set_up())
    t.ctl("volume", "add", "vol1", "--source", "/srv/vol1")
    t.wait_volume(2)
    add_witness(t)
    t.ctl("option", "set", f"no_quorum_timeout_ms={no_quorum_ms}")


def one_failover(timeouts, loses_power):
    """Returns the seconds until the VM runs again, and those that `quorum` had forecast."""
    watchdog_ms, no_quorum_ms = timeouts
    event = "power-loss" if loses_power else "host-crash"
    with BareHosts(nodes=2, watchdog=watchdog_ms) as t:
        create_cluster(t, no_quorum_ms)
        lost = t.leader()
        bare.running(t, "web1", lost)
        bare.running(t, "web2", t.others(lost)[0])
        wait_until("the watchdog is armed", lambda: t.ctl("node", "show", lost).get("takeover_ms"), 30)
        forecast, = (one for one in t.ctl("quorum")["forecasts"] if one["event"] == event and lost in one["nodes"])
        since = time.time()
        t.host(lost).crash(cord=loses_power)
        starts = wait_until("the VM runs again", lambda: [
            one["time"] for one in t.lab.audit(history=True)["history"]
            if one["vm"] == "web1" and one["what"] == "running" and one["time"] > since], 90, 1)
    return starts[0] - since, forecast["after_ms"] / 1000


def measure(runs):
    for name, timeouts, loses_power in (("crash", DEFAULT, False), ("power loss, default timeouts", DEFAULT, True),
                                        ("power loss, proposed timeouts", PROPOSED, True)):
        seconds, forecasts = zip(*(one_failover(timeouts, loses_power) for _ in range(runs)))
        row(f"two hosts, {name}", f"p50 {p50(seconds):.1f} s ({min(seconds):.1f} to {max(seconds):.1f})",
            f"forecast: {p50(forecasts):.1f} s", f"{runs} runs")
