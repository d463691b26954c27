"""How long corosync needs for a membership when many of 64 hosts start at once, as after a power failure.

The hosts run only corosync, with the settings of `cluster setup`. As they share two cores, each is 32 times slower
than a host that gives corosync a core. Multiplying all timeouts by some number makes up for that much of it."""

import time

from scale_meter import Meter, log_times
from trial import Trial, wait_until

NODES = 64


def has_formed(host, members, since):
    return any(moment > since for moment in log_times(host, "corosync/corosync.log", rf"Members\[{members}\]"))


def join_at_once(t, count, slowdown):
    hosts, meter = t.lab.hosts[-count:], Meter(t.lab)
    begin = time.time()
    for host in hosts:
        host.init("kill", "corosync")
    if count < NODES:
        wait_until("the others form a membership", lambda: has_formed(t.lab.hosts[0], NODES - count, begin),
                   20 * slowdown, 0.5)
    wait_until("they are gone", lambda: all(host.services()["corosync"][0] == "stopped" for host in hosts), 30, 0.5)
    meter.reset()
    begin = time.time()
    for host in hosts:
        host.init("start", "corosync")
    wait_until("all form a membership", lambda: all(has_formed(host, NODES, begin) for host in t.lab.hosts),
               30 * slowdown, 0.5)
    seconds = time.time() - begin
    print(f"{count} hosts at once: one membership after {seconds:.1f} s, with timeouts times {slowdown}; "
          f"{meter.read()['corosync'] / NODES:.2f} s of CPU time on each host", flush=True)


def measure(slowdown, runs):
    with Trial(nodes=NODES, vms=False, clusterd=False, from_setup=slowdown) as t:
        for _ in range(runs):
            for count in (16, NODES):
                join_at_once(t, count, slowdown)
