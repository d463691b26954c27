"""A volume that each host mounts through its own client, so that one host can lose access to it.

The client is bindfs. While a host has lost access, host/lost.c makes its reads and writes fail."""

from vms import Cluster, wait_until

__all__ = ["Nas"]

MOUNT = "mkdir -p /run/nas; mountpoint -q /run/nas || LD_PRELOAD=$1 bindfs /srv/vol1 /run/nas"


class Nas(Cluster):
    """Its volume vol1 is that one; others are as ever."""

    def __enter__(self):
        super().__enter__()
        self.ctl("volume", "remove", "vol1")
        for host in self.lab.hosts:
            self.mount(host.name)
        self.ctl("volume", "add", "vol1", "--source", "/run/nas")
        wait_until("all have it", lambda: len(self.volume("vol1")["nodes"]) == len(self.lab.hosts), 30)
        return self

    def mount(self, node):
        self.host(node).run("sh", "-ec", MOUNT, "sh", self.lab.tool("lab-lost"))

    def volume(self, name, ask="node1"):
        return self.ctl("volume", "show", name, node=ask)

    def lose(self, *nodes, flushes=True):
        """The nodes cannot read or write there any more; without FLUSHES, not flush either what they have written."""
        for node in nodes:
            self.host(node).run("sh", "-c", f"echo {'data' if flushes else 'flush'} >/run/lost")

    def find(self, *nodes):
        for node in nodes:
            self.host(node).run("rm", "/run/lost")

    def expire_lease(self, node):
        """Files that are open there fail for good; the volume itself keeps working."""
        self.host(node).run("sh", "-c", "echo >>/run/leases")

    def hang(self, node):
        self.host(node).run("pkill", "-STOP", "-x", "bindfs")

    def crash_client(self, node):
        """What is open there stays dead, also once the storage is mounted anew."""
        self.host(node).run("pkill", "-KILL", "-x", "bindfs")

    def mount_anew(self, node):
        self.host(node).run("umount", "/run/nas")
        self.mount(node)

    def told(self, words, ask="node1", deadline_s=30):
        """The problem that has all WORDS in its text or as its code, once the cluster tells one."""
        def problem():
            found = [p["text"] for p in self.status(ask)["problems"]
                     if all(word == p["code"] or word in p["text"] for word in words)]
            return found[0] if found else None
        return wait_until(f"{' '.join(words)} is told", problem, deadline_s, 0.1)
