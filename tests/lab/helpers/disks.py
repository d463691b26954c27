"""Helpers for storage migration tests: guests that write continuously, and a way to inject a fault in a chosen
phase."""

import contextlib
import os
import pathlib
import re
import signal
import threading
import time

from trial import LabError
from vms import Cluster, check, wait_until

from lablib import cluster  # noqa: I001 - vms knows where it is

__all__ = ["OUTSIDE", "Disks", "check", "wait_until", "why"]

# By what libvirt itself keeps of a running VM, so that no question slows the move down.
MOMENTS = {
    "copy": lambda text: "<mirror" in text and "ready='yes'" not in text,
    "switch": lambda text: "<domstatus state='paused'" in text and "<mirror" in text,
    "overlay": lambda text: ".clusterd-switch" in text and "<domstatus state='paused'" in text,
    "commit": lambda text: "<domstatus state='paused'" in text and "<mirror" not in text,
    "sending": lambda text: "async='migration out'" in text and "migrating='yes'" in text
    and "migrating='no'" not in text,  # each disk has its connection
    "hand-over": lambda text: "async='migration out'" in text and "<domstatus state='paused'" in text,
}
OUTSIDE = "qemu+tcp://outside1/system"


class Order(threading.Thread):
    """A command that goes on beside the test. end(): its answer; an error is one, too."""

    def __init__(self, t, words, node):
        super().__init__(daemon=True)
        self.t, self.words, self.node, self.answer = t, words, node, None
        self.start()

    def run(self):
        try:
            self.answer = cluster.ctl(self.t.host(self.node), *self.words, check=False, deadline_s=200)
        except LabError as error:  # its host has died, say
            self.answer = {"error": {"message": str(error)}}

    def end(self, deadline_s=120):
        self.join(deadline_s)
        check(not self.is_alive(), f"{' '.join(self.words)} ends")
        check(self.answer is not None, f"{' '.join(self.words)} has an answer")
        return self.answer


class Disks(Cluster):
    def writer(self, name, node="node1", **options):
        """A VM with two disks, of which each acknowledged write is on both; it runs on NODE."""
        one = self.add(name, node=node, moves=True, **{"disks": 2, **options})
        one.wait_boots(1, 200)
        return one

    def part(self):
        """outside1 sees none of the cluster's volumes until its next boot: so a VM's disks have to go there, too."""
        self.host("outside1").run("sh", "-c", "umount /srv/vol*")

    def order(self, *words, node="node1"):
        return Order(self, words, node)

    def disks(self, name, ask="node1"):
        return self.ctl("vm", "show", name, node=ask)["disks"]

    def images(self, ask="node1"):
        """Every image on a volume, as definitions name them."""
        found = self.host(ask).run("find", "/srv", "-name", "*.raw*", "-o", "-name", "*.qcow2*").stdout.split()
        return {path.replace("/srv/", "/var/lib/clusterd/volumes/", 1) for path in found}

    def no_orphans(self, ask="node1"):
        """Only what a definition names is left: neither old files nor half copies."""
        def named():
            return {disk for vm in self.status(ask)["vms"] for disk in self.disks(vm["name"], ask)}
        wait_until("only images that a VM has are left", lambda: self.images(ask) == named(), 60, 0.5)

    def volumes_of(self, name, ask="node1"):
        return sorted({disk.split("/")[5] for disk in self.disks(name, ask)})

    def at(self, moment, name, node, strike, still=True, deadline_s=60):
        """Strikes at that moment of a move on NODE, which stands still from then until it was struck."""
        host, is_now = self.host(node), MOMENTS[moment]
        state = host.file(f"/run/libvirt/qemu/{name}.xml")
        end = time.monotonic() + deadline_s
        while not is_now(read(state)):
            check(time.monotonic() < end, f"the move of {name} comes to its {moment}")
            time.sleep(0.002)
        if still:
            host.cgroup.freeze()
        was = read(state)
        try:
            strike()
        finally:
            if still and host.pid():
                host.cgroup.thaw()
        self.note(f"struck at the {moment}{'' if is_now(was) else ', or just after it'}")

    def kill(self, node, *programs, how=signal.SIGKILL):
        """As a crash would: at once, and init starts it again. Its host may be frozen."""
        for pid in self.host(node).cgroup.pids():
            if read(f"/proc/{pid}/comm").strip() in programs:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, how)

    def keeps_all(self, one, lives=1, deadline_s=90):
        """Nothing is lost, by the guest's own word, which it goes on giving."""
        wait_until(f"{one.name} ticks", one.ticking, deadline_s)
        begin = one.evidence()["acknowledged_writes"]
        wait_until(f"{one.name} writes", lambda: one.evidence()["acknowledged_writes"] > begin + 20, 60)
        seen = one.evidence()
        check(seen["lost_writes"] == 0 and seen["double_writers"] == 0, f"{one.name} has lost nothing: {seen}")
        check(seen["lives"] == lives, f"{one.name} lives for the {lives}. time: {seen}")

    def one_place(self, one, deadline_s=120):
        """Where it runs in the end, and nowhere else; what stands paused elsewhere is gone by then, too."""
        def places():
            qemus = [qemu for qemu in self.lab.audit()["qemus"] if qemu["vm"] == one.name]
            return [qemu["host"] for qemu in qemus] if all(qemu["running"] for qemu in qemus) else []
        return wait_until(f"{one.name} runs in one place", lambda: len(places()) == 1 and places(), deadline_s)[0]

    def settled(self, one, ask="node1", deadline_s=120):
        """Until the cluster knows whose it is: before that, it is not moved to that host again (H1)."""
        wait_until(f"the cluster knows whose {one.name} is",
                   lambda: not self.ctl("vm", "show", one.name, node=ask, check=False).get("abroad"), deadline_s, 0.5)


def read(path):
    try:
        return pathlib.Path(path).read_text(encoding="utf-8", errors="replace")
    except OSError:  # it is just being replaced, or its process has ended
        return ""


def why(answer):
    """The words of a command's failure."""
    return re.sub(r"\s+", " ", str(answer))
