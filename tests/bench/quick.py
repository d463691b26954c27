"""The downtime of a quick migration, compared with saving the VM first."""

from downtimes import SMALL_MIB, downtime_ms, wait_for_lock_test
from figures import compare
from storage import alternate, move, turns
from vms import Cluster

FULL_MIB = (512, 1024, 2048)
SYSTEM_MIB = 384
RATE = 10  # MiB that it changes each second


def idle(pairs):
    """A small idle VM, against `vm stop --save` and `vm start`."""
    with Cluster(nodes=2) as t:
        guest = t.add("web1", node="node1", memory=SMALL_MIB)
        guest.wait_boots(1, 200)
        wait_for_lock_test(t)
        target = turns("node2", "node1")

        def migrate():
            move(t, "web1", "--quick", "--to", target())

        def save_and_start():  # in one shell, so that the lab adds no delay between the commands
            commands = f"clusterctl vm stop web1 --save && clusterctl vm start web1 --node {target()}"
            t.host("node1").run("sh", "-c", commands, deadline_s=300)

        compare(f"quick migration of an idle {SMALL_MIB} MiB VM, downtime",
                *alternate(pairs, migrate, save_and_start, lambda action: downtime_ms(guest, action)),
                "<= 0.35 x", "vm stop --save and vm start")


def quick(pairs):
    """Busy VMs of several sizes, against quick_method=cold."""
    with Cluster(nodes=2) as t:
        wait_for_lock_test(t)
        for full in FULL_MIB:
            guest = t.add(f"full{full}", node="node1", memory=full + SYSTEM_MIB, full_mib=full, dirty_rate=RATE)
            guest.wait_boots(1, 200)
            target = turns("node2", "node1")

            def measure(method, guest=guest, target=target):
                t.ctl("option", "set", f"quick_method={method}")
                return downtime_ms(guest, lambda: move(t, guest.name, "--quick", "--to", target()))

            compare(f"quick migration, {full} MiB in use, downtime", *alternate(pairs, "warm", "cold", measure),
                    "<= 0.2 x", "saved first")
            t.ctl("vm", "stop", guest.name, "--force")
