"""Makes one part of a host fail halfway, and checks that this costs at most that host."""

import contextlib
import itertools
import os
import time

from vms import Cluster, check, wait_until
from lablib import standin

HOSTS = 5  # three healthy hosts are a majority when one is sick and another has crashed
DISK = "/run/lab/disk"
NAMED_WITHIN_S = 60
SLOW_START_S = 15


def processor(_, host):
    """corosync gets the real-time priority that it has on real hosts, and that stand-in labs turn off."""
    host.run("sh", "-c", "chrt --all-tasks --rr --pid 50 $(pidof corosync)")
    return host.cgroup.limited({"cpu.cfs_period_us": "200000", "cpu.cfs_quota_us": "1000"},
                               {"cpu.max": ("1000 200000", "max")})


def memory(_, host):
    return host.cgroup.limited({"memory.limit_in_bytes": "1M"}, {"memory.max": ("16M", "max")})


def processes(_, host):
    return host.cgroup.limited({"pids.max": "1"}, {"pids.max": ("1", "max")})


def throttled(host, disk):
    number = os.stat(disk.device()).st_rdev
    device = f"{os.major(number)}:{os.minor(number)}"
    return host.cgroup.limited({f"blkio.throttle.{way}_iops_device": f"{device} 2" for way in ("read", "write")},
                               {"io.max": (f"{device} riops=2 wiops=2", f"{device} riops=max wiops=max")})


def slow_disk(_, host):
    return throttled(host, host.disk)


def slow_volume(t, host):
    return throttled(host, t.lab.volumes[0])


@contextlib.contextmanager
def between(host, begin, end):
    """Runs two scripts on the host. The second is omitted if the host has been powered off."""
    boot = host.pid()
    host.run("sh", "-c", begin)
    try:
        yield
    finally:
        if host.pid() == boot:
            host.run("sh", "-c", end)


def filled(host, directory):
    return between(host, f"cd {directory}; fallocate -l $(df -B1 --output=avail . | tail -1) ballast1; "
                         "cat /dev/zero >ballast2; dd if=/dev/zero of=ballast3 bs=512; true",
                   f"rm {directory}/ballast?")


def full_disk(_, host):
    return filled(host, DISK)


def full_run(_, host):
    return filled(host, "/run")


def hung_disk(_, host):
    return between(host, f"fsfreeze --freeze {DISK}", f"fsfreeze --unfreeze {DISK}")


@contextlib.contextmanager
def read_only_disk(_, host):
    host.run("mount", "-o", "remount,abort", "/var/lib/clusterd")
    yield
    if host.pid():
        host.crash()  # only a new mount repairs the file system


@contextlib.contextmanager
def one_way_link(t, host):
    t.lab.partition([[host.name], t.others(host.name)], bmc=False, one_way=True)
    try:
        yield
    finally:
        t.lab.network.heal()


class Ward(Cluster):
    """Hosts with watchdogs, a witness and the options of `cluster setup`. Each host runs one VM."""

    def __init__(self):
        os.environ.setdefault("LAB_TOKEN_MS", "3000")
        super().__init__(nodes=HOSTS, stand_in=True, watchdog=10000)
        self.days = itertools.count(50)

    def __enter__(self):
        super().__enter__()
        self.wait_volume(HOSTS)
        self.ctl("option", "set", "no_quorum=keep", "on_split=keep", "no_quorum_timeout_ms=30000")
        self.ctl("quorum", "witness", "add", "vol1")
        for name in [f"on-{host.name}" for host in self.lab.hosts] + ["extra"]:
            self.ctl("vm", "add", standin.write_vm(self.lab, name, 1024))
        self.host("node1").run("sync", "--file-system", "/srv/vol1")
        return self

    def running(self):
        return {qemu["vm"]: qemu["host"] for qemu in self.lab.audit()["qemus"] if qemu["running"]}

    def boot_all(self):
        def online():
            self.lab.power_on([host for host in self.lab.hosts if not host.pid()])
            status = self.ctl("status", check=False)
            return [node["state"] for node in status.get("nodes", [])] == ["online"] * HOSTS and \
                status["cluster"]["votes"] >= HOSTS and len(status["volumes"][0]["nodes"]) == HOSTS
        wait_until("all nodes are online and vote", online, 180, 1)

    def spread_vms(self):
        self.ctl("vm", "stop", "extra", "--force")
        for host in self.lab.hosts:
            name = f"on-{host.name}"
            if self.running().get(name) != host.name:
                self.ctl("vm", "stop", name, "--force")
                self.ctl("vm", "start", name, "--node", host.name)

    def naming(self, sick, ask):
        """The problems that name the sick host, apart from those of earlier parts."""
        return [problem["text"] for problem in self.ctl("status", "--all", node=ask, check=False).get("problems", [])
                if sick in problem["text"] and problem["code"] != "node-unstable"]

    def starts_promptly(self, sick, ask):
        self.ctl("vm", "start", "extra", "--node", sick, "--no-wait", node=ask, check=False)
        end = time.monotonic() + SLOW_START_S
        while self.running().get("extra") != sick and time.monotonic() < end:
            time.sleep(0.5)
        return self.running().get("extra") == sick

    def check_named(self, sick, ask, since, always):
        """`status` names a host that cannot start a VM in time. ALWAYS: the part has an effect in any case."""
        if self.starts_promptly(sick, ask) and not always:
            self.note(f"{sick} still starts VMs; problems: {self.naming(sick, ask)}")
            return
        named = wait_until(f"status names {sick}", lambda: self.naming(sick, ask),
                           since + NAMED_WITHIN_S - time.time(), 1)
        self.note(f"named after {time.time() - since:.0f} s: {named}")

    def check_undisturbed(self, healthy, since):
        stops = [row for row in self.lab.audit(history=True)["history"]
                 if row["time"] >= since and row["what"] in ("stopped", "gone") and row["host"] in healthy]
        check(not stops, f"VMs of healthy hosts were stopped: {stops}")
        for name in healthy:
            check(self.running().get(f"on-{name}") == name, f"{name} still runs its VM: {self.running()}")
        wait_until("the healthy hosts can change the cluster", lambda: "error" not in self.ctl(
            "option", "set", f"history_max_days={next(self.days)}", node=healthy[0], check=False), 90, 1)

    def play(self, part, always_named=False):
        """The coordinator falls sick, and then another host crashes."""
        self.boot_all()
        self.spread_vms()
        sick = self.leader()
        dead, *healthy = self.others(sick)
        since = time.time()
        self.note(f"{part.__name__}: {sick} is sick")
        with part(self, self.host(sick)):
            self.check_named(sick, healthy[0], since, always_named)
            self.check_undisturbed([dead, *healthy], since)
            crashed = time.monotonic()
            self.host(dead).crash()
            wait_until(f"the VM of {dead} runs elsewhere", lambda: self.running().get(f"on-{dead}", dead) != dead,
                       120, 1)
            self.note(f"its VM runs on {self.running()[f'on-{dead}']}, {time.monotonic() - crashed:.0f} s after "
                      f"the crash of {dead}")
            self.check_undisturbed(healthy, since)
        self.boot_all()
        self.check_undisturbed(healthy, since)
