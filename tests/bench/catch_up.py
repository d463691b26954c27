"""The CPU time that a node needs to catch up with 8,000 changes."""

import os
import re
import time

from scale import Run, add_vms
from scale_meter import daemon_cpu_s
from trial import wait_until


def change_notes(t):
    """Adds one journal entry for each VM, and returns their number."""
    host, path = t.host(t.observer), "/run/lab/configuration.xml"
    exported = host.run("clusterctl", "config", "export", deadline_s=t.deadline_s).stdout
    changed, count = re.subn(r"<vm name=.*>", rf'\g<0><setting name="notes" value="{time.time()}"/>',
                             re.sub(r'<setting name="notes".*/>', "", exported))
    host.file(path).write_text(changed, encoding="utf-8")
    host.run("clusterctl", "--yes", "config", "apply", path, deadline_s=t.deadline_s + count)
    return count


def rejoin(t, node):
    """Compares the CPU time of a node's catch-up with that of loading its own, older state."""
    host = t.host(node)
    host.service("clusterd", "stop")
    missed = change_notes(t)
    since = t.mark()
    t.meter.reset()
    with open(host.dir / "log/clusterd.log", encoding="utf-8", errors="replace") as log:
        log.seek(0, os.SEEK_END)

        def cpu_s_at(text):
            wait_until(f"{node} logs '{text}'", lambda: text in log.read(), t.deadline_s, 0.02)
            return daemon_cpu_s(host), time.monotonic()

        host.init("start", "clusterd")
        (load_s, begin), (total_s, end) = cpu_s_at("coordinator is active"), cpu_s_at(f"node '{node}' is up")
    t.record("a node catches up", end - begin, t.meter.read(), t.mark()[1] - since[1],
             [f"{missed:,} changes missed; its CPU time: {total_s - load_s:.2f} s, or "
              f"{total_s / load_s - 1:.1f} times the {load_s:.2f} s for loading its state"])


def measure(options):
    """The VMs stay stopped, because 8,000 running stand-ins keep two cores busy."""
    for nodes in options.nodes:
        with Run(nodes, 8000, options, []) as t:
            add_vms(t)
            coordinator = t.ask("status")["cluster"]["coordinator"]
            for _ in range(options.runs):
                rejoin(t, next(host.name for host in t.lab.hosts if host.name != coordinator))
