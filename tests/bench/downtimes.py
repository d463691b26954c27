"""The downtime of each migration method within a cluster, for the table in docs/limits.md."""

import time

from figures import p50, row
from storage import move, turns
from vms import Cluster, wait_until

SMALL_MIB = 512
DISK_DATA_MIB = 64

# Each method's cluster option, its words for `vm migrate`, and the option that names its target.
METHODS = {
    "live migration": ("live_arrival=direct", ["--live"], "--to"),
    "live migration, arriving paused": ("live_arrival=paused", ["--live"], "--to"),
    "quick migration": ("quick_method=auto", ["--quick"], "--to"),
    "quick migration, cold": ("quick_method=cold", ["--quick"], "--to"),
    "storage migration": ("quick_method=auto", [], "--storage"),
    "storage migration, --quick": ("quick_method=auto", ["--quick"], "--storage"),
}


def downtime_ms(guest, action):
    """The longest gap between the packets that the guest sends every 10 ms, measured outside the hosts."""
    since = time.time()
    action()
    ticks = guest.evidence()["ticks"]  # a gap is recorded only when the next packet arrives
    wait_until(f"{guest.name} sends packets again", lambda: guest.evidence()["ticks"] > ticks, 60)
    return guest.evidence(since)["longest_gap_ms"]


def wait_for_lock_test(t):
    """Until then, live migration arrives paused and quick migration is cold."""
    wait_until("image locks are verified",
               lambda: all(t.ctl("volume", "show", volume["name"]).get("locks_proven")
                           for volume in t.status()["volumes"]), 60)


def downtimes(runs):
    times = {name: [] for name in METHODS}
    targets = {"--to": turns("node2", "node1"), "--storage": turns("vol2", "vol1")}
    with Cluster(nodes=2, volumes=2) as t:
        guest = t.add("web1", node="node1", memory=SMALL_MIB, data_mib=DISK_DATA_MIB, moves=True)
        guest.wait_boots(1, 200)
        wait_for_lock_test(t)
        for number in range(runs):
            for name, (option, words, target) in METHODS.items():
                t.ctl("option", "set", option)
                time.sleep(1)  # let the previous migration finish its writes
                command = [*words, target, targets[target]()]
                times[name].append(downtime_ms(guest, lambda command=command: move(t, guest.name, *command)))
            print(f"  run {number + 1}:", {name: values[-1] for name, values in times.items()}, flush=True)
    for name, values in times.items():
        row(f"{name}, downtime", f"p50 {p50(values):.0f} ms, longest {max(values)} ms", "",
            f"{runs} runs, idle {SMALL_MIB} MiB guest")
