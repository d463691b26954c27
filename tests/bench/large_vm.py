"""Compares the live migration of a 96 GiB VM with `virsh migrate`, and the agent's memory with that for a small VM."""

import pathlib
import re
import threading

import large_vms
from busy import virsh
from figures import check_median, compare, p50, regressions, row
from storage import alternate, turns
from vms import Cluster, wait_until

DIMMS = 12
AGENT_GROWTH_MAX = 1.2


def migrating_agents_peak_kib():
    peaks = [0]
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if (process / "cmdline").read_bytes().endswith(b"VirtualMachine\0migrate_to\0"):
                status = (process / "status").read_text(encoding="utf-8")
                peaks += map(int, re.findall(r"VmHWM:\s*(\d+)", status))
        except OSError:
            continue
    return max(peaks)


def agent_memory_kib(t, name, to):
    order = threading.Thread(target=lambda: t.ctl("vm", "migrate", name, "--live", "--to", to, deadline_s=400))
    order.start()
    peak = 0
    while order.is_alive():
        peak = max(peak, migrating_agents_peak_kib())
        order.join(0.1)
    return peak


def measure(pairs):
    with Cluster(nodes=2) as t:
        large_vms.raise_host_memory(t, 256)
        t.wait_volume(2)
        wait_until("image locks are proven", lambda: t.ctl("volume", "show", "vol1").get("locks_proven"), 60)
        ours, bare = (large_vms.guest(t, name, DIMMS) for name in ("ours", "bare"))
        t.ctl("vm", "add", ours.xml)
        t.ctl("vm", "start", "ours", "--node", "node1")
        bare.create("node1")
        for guest in (ours, bare):
            guest.wait_boots(1, 200)
            large_vms.Written(t.host("node1"), guest.name, dimms=(0, 5, 11), mib=128)
        goes, ways = turns("node2", "node1"), turns(("node1", "node2"), ("node2", "node1"))
        times = alternate(pairs, lambda: t.ctl("vm", "migrate", "ours", "--live", "--to", goes(), deadline_s=400),
                          lambda: virsh(t, "bare", *ways(), deadline_s=400))
        compare("live migration of 96 GiB", *times, "<= 1.1 x + 1 s", "virsh migrate")
        check_median("live migration of 96 GiB", times[0], 1.1 * p50(times[1]) + 1000)

        t.add("small", node="node1").wait_boots(1)
        small, large = agent_memory_kib(t, "small", "node2"), agent_memory_kib(t, "ours", goes())
        row("the agent's peak memory", f"{large} KiB for 96 GiB, {small} KiB for 128 MiB", f"<= {AGENT_GROWTH_MAX} x")
        if large > AGENT_GROWTH_MAX * small:
            regressions.append(f"the agent's memory grows with the VM's: {large} KiB against {small} KiB")
