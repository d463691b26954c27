"""Measures live migration with each method at several link speeds, and compares `auto` with the fastest method."""

import os
import re
import sys

from figures import p50, row
from lablib import guest
from lablib.lab import Lab

AGENT = "/usr/lib/ocf/resource.d/clusterd/VirtualMachine"
METHODS = ("single", "parallel", "compressed", "auto")
# Rate, tbf's burst, moves by each method, and KiB/s: what the cluster knows of the line after one move.
LINES = (("100mbit", "256k", 2, 12000), ("1gbit", "2m", 4, 120000), (None, None, 4, 0))
MEMORY_MIB, DIRTY_MIB_S = 256, 5


def agent(host, xml, action, **parameters):
    values = {"config": xml, "migration_uri": "qemu+tcp://%s/system", "migrate_unsafe": "1",
              "CRM_meta_timeout": "200000", **parameters}
    return host.run("env", "OCF_ROOT=/usr/lib/ocf", *[f"OCF_RESKEY_{key}={value}" for key, value in values.items()],
                    AGENT, action, deadline_s=210).stdout


def shape(hosts, rate, burst):
    for host in hosts:
        host.run("tc", "qdisc", "del", "dev", "eth0", "root", check=False)
        if rate:
            host.run("tc", "qdisc", "add", "dev", "eth0", "root", "tbf",
                     "rate", rate, "burst", burst, "latency", "50ms")


def measure():
    lab = Lab(os.environ["LAB"])
    lab.up(2, ["ext4"], True, False)
    try:
        xml = guest.add(lab, "web1", MEMORY_MIB, DIRTY_MIB_S)
        here, there = lab.hosts[:2]
        here.run("mkdir", "-p", "/run/clusterd/vms")
        there.run("mkdir", "-p", "/run/clusterd/vms")
        agent(here, xml, "start")
        here.run("sleep", 12)  # it boots, and goes through its memory
        for rate, burst, rounds, known in LINES:
            shape(lab.hosts[:2], rate, burst)
            took = {method: [] for method in METHODS}
            for number in range(rounds):  # there and back, for one host may be faster
                for method in METHODS[::-1 if number % 2 else 1]:
                    said = agent(here, xml, "migrate_to", CRM_meta_migrate_source=here.name,
                                 CRM_meta_migrate_target=there.name, migrate_method=method,
                                 migrate_line_kib_s=str(known))
                    took[method].append(int(re.search(r"migrated: total_ms=(\d+)", said)[1]))
                    here, there = there, here
            best = min(p50(took[method]) for method in METHODS if method != "auto")
            row(f"live migration, {rate or 'unshaped'} line",
                ", ".join(f"{method} {p50(took[method]) / 1000:.2f} s" for method in METHODS),
                f"auto {p50(took['auto']) / best:.2f} of the best", f"{MEMORY_MIB} MiB, {DIRTY_MIB_S} MiB/s change")
    finally:
        lab.down()


if __name__ == "__main__":
    sys.exit("call: tests/bench/run transports")
