"""The downtime of a live migration with the default settings, for a small and a large guest."""

import time

import large_vms
import released
from downtimes import downtime_ms, wait_for_lock_test
from figures import interval, p50, row
from storage import turns
from vms import check

DIMMS = 12
HOST_GIB = 128


def migrate(t, guest, target):
    """Returns the longest gap between the guest's packets and its longest pause, in ms."""
    def command():
        done = t.ctl("vm", "migrate", guest.name, "--to", target, deadline_s=400)["operation"]
        check((done["kind"], done["transport"]) == ("live-migrate", "tls"), f"a live migration over TLS: {done}")

    time.sleep(2)  # let the previous migration finish its cleanup
    since = time.time()
    gap = downtime_ms(guest, command)
    return gap, max(t.stops_ms(guest.name, since))


def measure_guest(t, guest, size, runs):
    targets, results = turns("node2", "node1"), []
    for number in range(runs):
        results.append(migrate(t, guest, targets()))
        print(f"  {size}, run {number + 1}: gap {results[-1][0]:.0f} ms, pause {results[-1][1]} ms", flush=True)
    for what, values in zip(("gap between packets", "pause by QEMU's events"), zip(*results)):
        low, high = interval(values)
        row(f"live migration of {size}, {what}",
            f"p50 {p50(values):.0f} ms [{low:.0f}, {high:.0f}], longest {max(values):.0f} ms", "", f"{runs} runs")
    t.ctl("vm", "stop", guest.name, "--force")


def measure(runs, commit):
    with released.cluster(commit, nodes=2) as t:
        large_vms.raise_host_memory(t, HOST_GIB)
        t.wait_volume(2)
        wait_for_lock_test(t)
        small = t.add("small", node="node1")
        small.wait_boots(1)
        measure_guest(t, small, "128 MiB", runs)

        large = large_vms.guest(t, "large", DIMMS, pace=1)
        t.ctl("vm", "add", large.xml)
        t.ctl("vm", "start", "large", "--node", "node1")
        large.wait_boots(1, 200)
        large_vms.Written(t.host("node1"), "large", dimms=(0, 5, 11), mib=128)
        measure_guest(t, large, "96 GiB", runs)
