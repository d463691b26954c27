"""Two clusters in separate labs, named Paris and Berlin. The link between them can be slow, corrupt data, or fail."""

import concurrent.futures
import contextlib
import copy
import json

from vms import Cluster, check, wait_until
from lablib import guest
from lablib.relay import Relay

__all__ = ["PORT", "Command", "arrived", "check", "connect_back", "sites", "wait_until"]

PORT = 5414


@contextlib.contextmanager
def sites(nodes=1, paris_nodes=None, **options):
    """Paris, Berlin, and the line from the first one's hosts to the second one's first; it is not open yet."""
    with (Cluster(paris_nodes or nodes, **options) as paris,
          Cluster(nodes, lab=f"{paris.lab.name[:14]}-b", **options) as berlin):
        yield paris, berlin, Relay(paris.lab, berlin.lab, berlin.lab.hosts[0], PORT)


def connect_back(paris, berlin, host="node1"):
    """Lets Berlin replicate to a host in Paris, which already replicates to Berlin. Returns the open line."""
    line = Relay(berlin.lab, paris.lab, paris.host(host), PORT)
    line.open()
    check("key" not in paris.ctl("site", "accept", "berlin", "--volume", "vol1"), "they know each other already")
    berlin.ctl("site", "add", "paris", "--address", line.address)
    return line


def arrived(site, one):
    """The guest of the other site, as this one's collector hears it from now on."""
    known = {**guest.guests(site.lab), one.name: {**guest.guests(one.lab)[one.name], "disk": None}}
    (site.lab.dir / "guests.json").write_text(json.dumps(known), encoding="ascii")
    here = copy.copy(one)
    here.lab = site.lab
    site.guests[one.name] = here
    return here


class Command:
    """clusterctl runs on a site's first host in the background, in its own process group as on a terminal."""

    def __init__(self, site, *words):
        self.host = site.host("node1")
        self.future = concurrent.futures.ThreadPoolExecutor(1).submit(
            self.host.run, "setsid", "-w", "sh", "-c", 'echo $$ >/run/command.pid; exec clusterctl "$@"', "sh", *words,
            check=False, deadline_s=300)

    def until(self, what, reached):
        """Waits for a phase of the command, which must not end before."""
        wait_until(what, lambda: reached() or self.future.done(), 120, 0.01)
        if self.future.done():
            check(False, f"{what}: the command has ended first: {self.wait()}")

    def interrupt(self):
        """Ctrl-C."""
        self.host.run("sh", "-c", "kill -INT -$(cat /run/command.pid)")

    def wait(self):
        """Its exit status and its output."""
        done = self.future.result()
        return done.returncode, done.stdout + done.stderr
