"""Measures the cost of replication: the slowdown of a lab guest, and the CPU time for sending many VMs (replica.c)."""

import pathlib
import re
import subprocess
import time

from figures import interval, p50, row
from sites import sites, wait_until

WINDOW_S = 10
EVERY_S = 30


def ours(t):
    """CPU in ms that the replicator has used, with what it has started and what has ended."""
    return sum(float(ms) for ms in t.host("node1").run(
        "sh", "-c", "for p in $(pidof replica); do awk '{print ($14+$15+$16+$17)*10}' /proc/$p/stat; done",
        check=False).stdout.split())


def cycles(t):
    return (t.ctl("replica", "show", "web1")["figures"] or {"cycles_done": 0})["cycles_done"]


def window(t, one, with_cycle):
    """Ticks in it: 100 a second if nothing has stopped the guest."""
    time.sleep(2)  # what is left of the window before
    before, begin = one.evidence()["ticks"], time.monotonic()
    if with_cycle:
        t.ctl("replica", "sync", "web1", deadline_s=60)
    else:
        t.ctl("replica", "show", "web1")
    time.sleep(max(0, WINDOW_S - (time.monotonic() - begin)))
    return (one.evidence()["ticks"] - before) / (time.monotonic() - begin) * WINDOW_S


def guest(pairs):
    with sites() as (paris, berlin, line):
        key = berlin.ctl("site", "accept", "paris", "--volume", "vol1")["key"]
        paris.ctl("site", "add", "berlin", "--address", line.address, "--key", key)
        line.open()
        one = paris.add("web1", disks=2, data_mib=8)
        one.wait_boots(1)
        paris.ctl("replica", "add", "web1", "--to", "berlin", "--every", "15m")
        wait_until("Berlin has a first copy", lambda: cycles(paris) > 0, 180, 0.5)
        found, cpu = ([], []), []
        for number in range(pairs):
            for with_cycle in (True, False) if number % 2 else (False, True):
                done, used = cycles(paris), ours(paris)
                found[with_cycle].append(window(paris, one, with_cycle))
                if with_cycle:
                    cpu.append((ours(paris) - used) / max(1, cycles(paris) - done))
            print(f"  pair {number + 1}: {found[0][-1]:.1f} ticks, {found[1][-1]:.1f} with a cycle", flush=True)
    lost = [(without - with_one) * 10 for without, with_one in zip(*found)]
    low, high = interval(lost)
    row("a cycle of a guest in the lab, what it costs the guest",
        f"p50 {p50(lost):.0f} ms [{low:.0f}, {high:.0f}] = {p50(lost) / EVERY_S / 10:.2f} % every {EVERY_S} s", "< 1 %",
        f"{pairs} pairs")
    row("the same, CPU of the replicator", f"p50 {p50(cpu):.0f} ms", "", "the site that sends")


def alone(*words):
    folders = pathlib.Path.cwd(), *sorted(pathlib.Path(__file__).parents[2].glob("build/*"))
    program = next(d / "tests/bench/replica" for d in folders if (d / "tests/bench/replica").exists())
    return subprocess.run([program, *map(str, words)], stdout=subprocess.PIPE, text=True, check=True).stdout


def cpu_ms(said):
    """Of the first line: the cycle's, and QEMU's."""
    return map(float, re.search(r"CPU: +(\S+) ms of the cycle, +(\S+) ms of QEMU", said).groups())


def many(vms):
    said = alone("cycles", vms, 1)
    print(said, end="")
    own, qemu = cpu_ms(said)
    row(f"{vms} VMs that change 10 MiB each, every {EVERY_S} s",
        f"{(own + qemu) * vms / EVERY_S / 10:.0f} % of a core", "<= 100 %",
        f"{own:.0f} ms for each, and {qemu:.0f} of its QEMU")
    row("bytes on the line for each that has changed", re.search(r"(\S+) bytes stored", said)[1], "<= 1.05")


def replicas(pairs, vms):
    many(vms)
    said = alone("compare")
    own, qemu = cpu_ms(said)
    row("1 GiB compared after a crash", f"{(own + qemu) / 1000:.2f} s of CPU", "<= 1.5 s")
    said = dict(line.split(": ", 1) for line in alone("writes").splitlines())
    row("a write of 4 KiB, with a cycle each second", said["with cycles"], "", f"without: {said['without']}")
    guest(pairs)
