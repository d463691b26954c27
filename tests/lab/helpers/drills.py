"""Helpers for tests of `clusterctl drill`.

The hosts run on this machine's kernel, so each has an /etc/clusterd/drill-host (host/boot) that only leaves a file
in its /var/log. A thread of the test then shuts that host down, or crashes it."""

import contextlib
import threading

from vms import check

CANARY = "clusterd-drill"


@contextlib.contextmanager
def hosts_obey(t):
    """Yields the list of (host's name, "shutdown" or "crash") that were carried out."""
    done, stop = [], threading.Event()

    def serve():
        while not stop.wait(0.02):
            for host in t.lab.hosts:
                for verb in ("shutdown", "crash"):
                    request = host.dir / "log" / f"drill-{verb}"
                    if request.exists():
                        request.unlink()
                        done.append((host.name, verb))
                        getattr(host, verb)()

    for host in t.lab.hosts:
        check(host.file("/etc/clusterd/drill-host").exists(), f"a drill of {host.name} cannot reach the kernel")
    thread = threading.Thread(target=serve)
    thread.start()
    try:
        yield done
    finally:
        stop.set()
        thread.join()


def last_drill(t):
    """The drill's operation, from any node that has quorum; {} while none answers."""
    for host in t.lab.hosts:
        with contextlib.suppress(Exception):  # the host may go down at any moment
            if t.quorate(host.name):
                return t.ctl("drill", "--report", node=host.name)["operation"]
    return {}


def check_canary_is_gone(t):
    check(not t.vm(CANARY), "the canary is removed")
    left = t.host("node1").run("find", "/srv/vol1", "-name", f"{CANARY}*", "-o", "-name", "c1a57e4d-*").stdout
    check(not left, f"the canary's files are deleted: {left}")


def check_kept_running(guests):
    for one in guests:
        seen = one.evidence()
        check(seen["lives"] == 1 and seen["lost_writes"] == 0 and len(one.hosts()) == 1,
              f"{one.name} has neither stopped nor lost a write: {seen}")
