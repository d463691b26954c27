"""Helpers for the agent tests: two lab hosts, their VMs, and a way to call the agents with OCF parameters."""

import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lab"))

from lablib import guest  # noqa: E402
from lablib.lab import Lab  # noqa: E402
from lablib.shell import wait_until  # noqa: E402

AGENTS = "/usr/lib/ocf/resource.d/clusterd"
VOLUME = "/var/lib/clusterd/volumes/vol1"
SECOND = "/var/lib/clusterd/volumes/vol2"
THIRD = "/var/lib/clusterd/volumes/vol3"  # with reflinks
QUICK_STOP = {"force": "1"}
LAB = Lab(os.environ.setdefault("LAB", "agents"))
TESTS = []


class Answer:
    """An agent's exit code, lines of standard output, exit reason and run time."""

    def __init__(self, rc, out, err, seconds):
        self.rc, self.out, self.seconds = rc, out, seconds
        reasons = [line for line in err.splitlines() if line.startswith("ocf-exit-reason:")]
        self.reason = reasons[-1].removeprefix("ocf-exit-reason:") if reasons else ""
        self.extra = [line for line in err.splitlines() if not line.startswith("ocf-exit-reason:")]

    def __repr__(self):
        return f"rc {self.rc} in {self.seconds:.2f} s, out {self.out!r}, reason {self.reason!r}, stderr {self.extra!r}"


def test(function):
    TESTS.append(function)
    return function


def expect(condition, *what):
    if not condition:
        raise AssertionError(" ".join(map(str, what)))


def host(number):
    return LAB.hosts[number - 1]


def environment(parameters):
    return ["env", "OCF_ROOT=/usr/lib/ocf", "OCF_RESKEY_CRM_meta_timeout=20000",
            *[f"OCF_RESKEY_{key}={value}" for key, value in parameters.items()]]


def agent(number, agent_name, action, **parameters):
    """Runs an agent's action on host NUMBER, and checks that it finishes within its timeout."""
    limit = parameters.get("CRM_meta_timeout", "20000")
    limit = int(limit) / 1000 if limit.isdigit() else 20
    began = time.monotonic()
    done = host(number).run(*environment(parameters), f"{AGENTS}/{agent_name}", action, check=False,
                            deadline_s=limit + 10)
    answer = Answer(done.returncode, done.stdout.splitlines(), done.stderr, time.monotonic() - began)
    expect(answer.seconds < limit, action, "took longer than its time-out", answer)
    expect(not answer.extra, action, "wrote more than its reason on stderr:", answer)
    expect(bool(answer.reason) == (answer.rc not in (0, 7)), action, "a failure has a reason, a success none:", answer)
    return answer


@contextlib.contextmanager
def background(number, command):
    """COMMAND on host NUMBER, which first prints its pid there; the process and that pid. It ends with the block."""
    process = subprocess.Popen(host(number)._enter(command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                               stderr=subprocess.PIPE, text=True, preexec_fn=host(number).cgroup.enter)
    pid = int(process.stdout.readline())
    try:
        yield process, pid
    finally:
        if process.poll() is None:
            host(number).run("kill", pid, check=False)
            process.communicate(timeout=20)


class Vm:
    def __init__(self, name, **options):
        LAB.need_up()
        self.name = name
        if name in guest.guests(LAB):
            self.xml = guest.guests(LAB)[name]["xml"]
        else:
            self.xml = guest.add(LAB, name, options.get("memory", 128), options.get("dirty", 0))
        self.uuid = re.search("<uuid>(.*)</uuid>", self.text())[1]
        self.state = f"{VOLUME}/{name}/state"
        self.disk = f"{VOLUME}/{name}/disk.raw"

    def text(self):
        return host(1).file(self.xml).read_text(encoding="utf-8")

    def parameters(self, more):
        return {"config": self.xml, "migration_uri": "qemu+tcp://%s/system", "migrate_unsafe": "1",
                "state_file": self.state, "tag": "op-1", **more}

    def __call__(self, number, action, **more):
        return agent(number, "VirtualMachine", action, **self.parameters(more))

    def ok(self, number, action, **more):
        answer = self(number, action, **more)
        expect(answer.rc == 0, action, "of", self.name, "on node", number, "failed:", answer)
        return answer

    def fails(self, number, action, *words, rc=1, **more):
        answer = self(number, action, **more)
        expect(answer.rc == rc, action, "should have failed with", rc, answer)
        for word in words:
            expect(word in answer.reason, f"no '{word}' in the reason of", answer)
        return answer

    def background(self, number, action, **more):
        return background(number, ["setsid", "sh", "-c", 'echo $$; exec "$@"', "sh",
                                   *environment(self.parameters(more)), f"{AGENTS}/VirtualMachine", action])

    def finish(self, process):
        out, err = process.communicate(timeout=60)
        return Answer(process.returncode, out.splitlines(), err, 0)

    def is_at(self, number, state="running"):
        answer = self(number, "monitor")
        wanted = {"running": 0, "paused": 0, "absent": 7, "incoming": 1, "unknown": 1}[state]
        expect(answer.rc == wanted and f"state: {state}" in answer.out,
               self.name, "should be", state, "on node", number, answer)

    def line(self, number, **more):
        """Its line of the host's inventory, split; None when it has none."""
        _, lines = inventory(number, **more)
        return next((line.split() for line in lines if line.startswith(f"vm {self.uuid} ")), None)

    def signal_qemu(self, number, name, check=True):
        """Sends the signal NAME, such as STOP, to its QEMU on host NUMBER."""
        host(number).run("pkill", f"-{name}", "-f", f"^/usr/bin/qemu.*guest={self.name},", check=check)

    def evidence(self):
        return guest.check(LAB, self.name)

    def kept_all(self, before):
        """Since BEFORE, for an earlier test may have taken its disk back: no boot, no write lost, no second writer."""
        after = self.evidence()
        same = ("boots", "lost_writes", "double_writers")
        expect([after[key] for key in same] == [before[key] for key in same], before, after)

    def booted(self):
        """Waits until it has booted far enough to hear and to write."""
        before = self.evidence()["acknowledged_writes"]
        wait_until(f"guest {self.name} writes", lambda: self.evidence()["acknowledged_writes"] > before, 60, 0.1)
        return self

    def fresh(self, number):
        """Running on host NUMBER alone, whatever was before."""
        for other in range(1, len(LAB.hosts) + 1):
            self.ok(other, "stop", **QUICK_STOP)
        self.ok(number, "start")
        return self

    def move(self, source, target):
        return {"CRM_meta_migrate_source": f"node{source}", "CRM_meta_migrate_target": f"node{target}"}

    def slow(self, source, target):
        """A migration that takes many seconds."""
        return {**self.move(source, target), "migrate_bandwidth": "1", "migrate_method": "single",
                "CRM_meta_timeout": "60000"}


def inventory(number, **more):
    answer = agent(number, "VirtualMachine", "inventory", **{"CRM_meta_timeout": "5000", **more})
    expect(answer.out and answer.out[0] in ("libvirt: ok", "libvirt: unreachable"), answer)
    expect(answer.out[-1] == f"end {len(answer.out) - 2}", "the last line counts the others:", answer)
    expect(answer.rc == (0 if answer.out[0] == "libvirt: ok" else 1), answer)
    return answer, answer.out[1:-1]


def definition(answer):
    """What an agent says that the definition has to be."""
    text = "".join(line.removeprefix("xml: ") for line in answer.out if line.startswith("xml: "))
    return urllib.parse.unquote(text)


@contextlib.contextmanager
def libvirt_hook_blocked(operation, number=1):
    """libvirt on the host waits in this operation of its QEMU hook. Yields a file that exists from then on."""
    hook, waits = host(number).file("/etc/libvirt/hooks/qemu.d/wait"), host(number).file("/run/hook-waits")
    hook.write_text(f'#!/bin/sh\n[ "$2" = {operation} ] && [ ! -e /run/hook-waits ] || exit 0\n'
                    'touch /run/hook-waits; while [ -e /run/hook-waits ]; do sleep 0.1; done\n')
    hook.chmod(0o755)
    try:
        yield waits
    finally:
        hook.unlink()
        waits.unlink(missing_ok=True)


def marked(number, vm):
    """Whether the inventory tells that clusterd has started it (S2)."""
    _, lines = inventory(number, marks="1")
    line, = (line for line in lines if vm.uuid in line)
    return line.endswith(" marked")


def volume(number, action, **more):
    return agent(number, "SharedVolume", action, **{"name": "vol1", "source": "/srv/vol1", **more})


def libvirtd(number):
    """Its pid on the host."""
    return host(number).services()["libvirtd"][1]


@contextlib.contextmanager
def hung_libvirtd(number):
    pid = libvirtd(number)
    host(number).run("kill", "-STOP", pid)
    try:
        yield
    finally:
        host(number).run("kill", "-CONT", pid)


def until(what, condition, seconds=10):
    return wait_until(what, condition, seconds, 0.05)


def libvirt_log(vm, number):
    return host(number).file(f"/var/log/libvirt/qemu/{vm.name}.log").read_text(encoding="utf-8")


def wait_progress(process):
    for line in process.stdout:
        if line.startswith("progress: "):
            return line
    raise AssertionError("the migration printed no progress")


@contextlib.contextmanager
def link_cut():
    """Nothing that host 1 sends to the host outside arrives there."""
    address = re.search(r"(\S+)\s", host(1).run("getent", "hosts", "outside1").stdout)[1]
    host(1).run("ip", "route", "add", "blackhole", address)
    try:
        yield
    finally:
        host(1).run("ip", "route", "del", "blackhole", address)
