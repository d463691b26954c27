"""Compares VMs on each type of volume with VMs whose disks are files. The variants alternate within one run."""

import time

from figures import compare
from san import San, Server
from storage import move, timed
from vms import Cluster, wait_until

FILES = "directory"


def starts_elsewhere_ms(t, name, node):
    """From the power cut of its node until a QEMU of it runs elsewhere."""
    cut = time.time()
    t.host(node).crash()
    time.sleep(2)  # asking would take part of the two cores away
    seen = wait_until("a QEMU of it runs elsewhere", lambda: [
        h["time"] for h in t.lab.audit(history=True)["history"]
        if h["vm"] == name and h["what"] == "running" and h["time"] > cut and h["host"] != node], 30, 0.05)
    return (seen[0] - cut) * 1000


def crash(t, san, name, node):
    """Alone there, so that it starts first; afterwards all is as before."""
    took = starts_elsewhere_ms(t, name, node)
    t.host(node).power_on()
    san.show(t.host(node), "dev1")
    t.host(node).service("clusterd", "restart")  # it looks at VMs' disks at once then, and else every ten minutes
    ask = t.others(node)[0]
    t.wait_nodes("online", [node], ask)
    t.wait_volume(3, ask)
    time.sleep(3)
    return took


def in_turns(kinds, number):
    """Each is the first as often as the others."""
    return kinds[number % len(kinds):] + kinds[:number % len(kinds)]


def volumes(pairs):
    with Cluster() as t, San(t) as san, Server(t) as server:
        guests = {FILES: t.guest("file1"), "device": san.guest("dev1"), "network": server.guest("net1")}
        t.ctl("volume", "add", "san", "--type", "device", "--source", san.source)
        t.ctl("volume", "add", "nbd", "--type", "network", "--source", server.source)
        kinds, moves, starts = list(guests), {k: [] for k in guests}, {k: [] for k in guests}
        for one in guests.values():
            t.ctl("vm", "add", one.xml)
            t.ctl("vm", "start", one.name, "--node", "node1")
            one.wait_boots(1)
        wait_until("image locks are proven", lambda: t.ctl("volume", "show", "vol1").get("locks_proven"), 60)
        for number in range(pairs):
            for kind in in_turns(kinds, number):
                time.sleep(1)  # what the move before has left to write is no part of this one
                moves[kind].append(timed(lambda: move(t, guests[kind].name, "--to", f"node{2 - number % 2}")))
            print(f"  moves {number + 1}:", {k: round(v[-1]) for k, v in moves.items()}, flush=True)
        for number in range(pairs // 3 + 1):
            for kind in in_turns(kinds, number):
                name = guests[kind].name
                for other in guests.values():
                    to = "node3" if other.name == name else "node1"
                    if t.vm(other.name, "node1")["node"] != to:
                        move(t, other.name, "--to", to)
                starts[kind].append(crash(t, san, name, "node3"))
            print(f"  crashes {number + 1}:", {k: round(v[-1]) for k, v in starts.items()}, flush=True)
        for kind in kinds[1:]:
            compare(f"live migration, {kind}", moves[kind], moves[FILES], "<= 1.05 x", FILES)
            compare(f"power cut -> QEMU elsewhere, {kind}", starts[kind], starts[FILES], "<= 1.05 x", FILES)
