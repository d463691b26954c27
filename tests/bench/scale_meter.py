"""The processor time, memory and traffic of a lab's hosts, read from outside them."""

import collections
import contextlib
import os
import pathlib
import re
import time

from trial import LabError

DAEMONS = ("clusterd", "corosync")
TICK_S = 1 / os.sysconf("SC_CLK_TCK")
SENT_MESSAGES = "runtime.services.cpg.3.tx"  # corosync's count of the multicasts that local programs have sent


def read(path):
    return pathlib.Path(path).read_text(encoding="utf-8", errors="replace")


def log_times(host, log, pattern):
    """When the lines that match PATTERN were written, in seconds since 1970."""
    lines = re.findall(rf"(?m)^(\w+ +\d+ [\d:]+)(\.\d+) .*{pattern}", read(host.dir / "log" / log))
    return [time.mktime(time.strptime(f"{time.localtime().tm_year} {second}", "%Y %b %d %H:%M:%S")) + float(fraction)
            for second, fraction in lines]


def daemons(host):
    """{name: pid} of those that run."""
    found = {}
    with contextlib.suppress(OSError):
        init = host.pid()
        for pid in read(f"/proc/{init}/task/{init}/children").split():
            if (name := read(f"/proc/{pid}/comm").strip()) in DAEMONS:
                found.setdefault(name, pid)
    return found


def daemon_cpu_s(host):
    """Of clusterd's main thread, since its start."""
    return int(read(f"/proc/{daemons(host)['clusterd']}/schedstat").split()[0]) / 1e9


class Meter:
    """Counters die with their process or host, so each is remembered by its owner. sample() a host before it is
    crashed or restarted: what it uses after its last sample counts as "other" CPU time, and not as traffic."""

    def __init__(self, lab):
        self.lab = lab
        self.first, self.last, self.peak_kib = {}, {}, collections.Counter()

    def _count_messages(self, host):
        pid = daemons(host).get("corosync")
        with contextlib.suppress(LabError):
            if pid and (text := host.run("corosync-cmapctl", "-g", SENT_MESSAGES).stdout):
                self.last["messages", pid] = int(text.split()[-1])

    def _count_time_and_bytes(self, host):
        self.last["all", host.name] = int(read(host.cgroup.path / "cpu.stat").split()[1]) / 1e6
        with contextlib.suppress(OSError):  # the host is off, or the process has just exited
            init = host.pid()
            self.last["bytes", init] = int(re.search(r"eth0:(.*)", read(f"/proc/{init}/net/dev"))[1].split()[8])
            for name, pid in daemons(host).items():
                ticks = [int(word) for word in read(f"/proc/{pid}/stat").rsplit(")", 1)[1].split()[11:15]]
                self.last[name, pid] = sum(ticks[:2]) * TICK_S
                if name == "clusterd":
                    self.last["agents", pid] = sum(ticks[2:]) * TICK_S
                for kib in re.findall(r"VmHWM:\s+(\d+)", read(f"/proc/{pid}/status")):
                    self.peak_kib[f"{name}_kib"] = max(self.peak_kib[f"{name}_kib"], int(kib))

    def sample(self, hosts, messages=True):
        for host in hosts:
            self._count_time_and_bytes(host)
        for host in hosts if messages else []:
            self._count_messages(host)

    def reset(self):
        self.last = {}
        for host in self.lab.hosts:  # first, because asking corosync takes CPU time
            self._count_messages(host)
            for pid in daemons(host).values():
                pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5", encoding="ascii")  # resets VmHWM
        self.peak_kib.clear()
        self.sample(self.lab.hosts, messages=False)
        self.first = dict(self.last)

    def read(self):
        """The sums of all hosts since reset(): CPU seconds of clusterd, corosync, agents and other; messages; bytes.
        clusterd_kib and corosync_kib are the peak memory of the largest process."""
        self.sample(self.lab.hosts)
        cost = collections.Counter(self.peak_kib)
        for key, value in self.last.items():
            cost[key[0]] += value - self.first.get(key, 0)
        cost["other"] = max(cost["all"] - cost["clusterd"] - cost["corosync"] - cost["agents"], 0)
        return cost
