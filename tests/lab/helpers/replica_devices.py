"""The test steps for replicas on LVM and Ceph. The replica site has three hosts, and uses the volume `san`."""

import re
import time

from sites import arrived, check, connect_back, wait_until
from lablib.guest import DISK_MIB

DATA_MIB = 15  # the disk is then no multiple of an LVM extent or a Ceph object
GROWN = (DISK_MIB + DATA_MIB + 6) << 20


class ReplicasOnDevices:
    """A subclass says which devices exist, and what else its storage needs."""

    def __init__(self, paris, berlin, line, source):
        self.paris, self.berlin, self.line, self.source = paris, berlin, line, source

    def devices(self):
        raise NotImplementedError

    def check_in_use_on(self, *nodes):
        """Only these nodes of Berlin hold on to a device."""

    def equip(self, host):
        """HOST has booted."""

    def prepare_live_failover(self):
        pass

    def wait_current(self, site, name="web1"):
        since = time.time() * 1000

        def figures():
            now = site.ctl("replica", "show", name)
            return now["state"] == "ok" and now["figures"]["point_ms"] > since and now["figures"]
        return wait_until(f"the replica of {name} is current", figures, 240, 1)

    def received(self, name="web1"):
        return self.berlin.ctl("replica", "show", name, check=False)

    def node(self):
        return self.berlin.vm("web1")["node"]

    def refused(self, remedy, *words):
        error = self.berlin.ctl(*words, check=False).get("error")
        check(error and remedy in error["hint"], f"{words} is refused, with a remedy: {error}")

    def accept(self, *options):
        return self.berlin.ctl("site", "accept", "paris", "--volume", "san", *options)

    def pair(self):
        """The index is not on the volume that gets the saved states."""
        def key():
            return self.berlin.ctl("site", "accept", "paris", "--volume", "san", "--index-volume", "vol2", "--share",
                                   "10M", check=False).get("key")
        self.paris.ctl("site", "add", "berlin", "--address", self.line.address, "--key",
                       wait_until("Berlin has verified its file locks, and accepts Paris", key, 90, 1))
        self.line.open()
        self.refused("site accept paris", "volume", "remove", "vol2")

    def seed_and_delete(self):
        paris, berlin = self.paris, self.berlin
        paris.add("off1", start=False, data_mib=4, plain=True)
        paris.ctl("replica", "add", "off1", "--to", "berlin", "--every", "10s")
        wait_until("the disk's size counts against the quota",
                   lambda: "quota" in str(paris.ctl("replica", "show", "off1")["text"]), 120, 1)
        check(not self.devices(), self.devices())
        paris.ctl("replica", "pause", "off1")
        self.accept("--share", "0")
        carried = berlin.host("node1").file("/srv/vol1/carried.raw")
        carried.write_bytes(paris.host("node1").file("/srv/vol1/off1/disk.raw").read_bytes())
        berlin.ctl("replica", "seed", "off1", "--disk", "vda=/srv/vol1/carried.raw", node="node2", deadline_s=120)
        check(len(self.devices()) == 1, self.devices())
        self.check_in_use_on()
        paris.ctl("replica", "resume", "off1")
        wait_until("the replica is complete", lambda: paris.ctl("replica", "show", "off1")["state"] == "ok", 180, 1)
        figures = paris.ctl("replica", "show", "off1")["figures"]
        check(figures["mean_bytes"] * figures["cycles_done"] < 1 << 20, f"the seed was used: {figures}")

        paris.ctl("replica", "remove", "off1")
        self.refused("replica delete off1", "vm", "migrate", "off1", "--storage", "vol1")
        self.refused("replica delete off1", "site", "accept", "paris", "--volume", "vol1")
        self.refused("replica delete off1", "site", "remove", "paris")
        exported = berlin.host("node1").run("clusterctl", "config", "export").stdout
        berlin.host("node1").file("/run/no-sites.xml").write_text(re.sub(r"(?s)<sites>.*</sites>", "", exported))
        self.refused("replica delete off1", "config", "apply", "/run/no-sites.xml")
        berlin.ctl("replica", "delete", "off1", "--yes", node="node3", deadline_s=120)
        check(not self.devices() and not berlin.ctl("replica", "list")["received"], "nothing of the replica is left")
        berlin.note("a replica was seeded and deleted")

    def replicate_and_test(self):
        """The first point stays as a recovery point, so the later changes are in overlays."""
        paris, berlin = self.paris, self.berlin
        web1 = paris.add("web1", data_mib=DATA_MIB, plain=True, moves=True, agent=True, tpm=True, pace=3)
        web1.wait_boots(1, 200)
        paris.ctl("replica", "add", "web1", "--to", "berlin", "--every", "10s", "--points", "2")
        self.wait_current(paris)
        paris.host("node1").run("virsh", "blockresize", "web1", "vda", f"{GROWN}B")
        self.wait_current(paris)
        self.wait_current(paris)
        device, = self.received()["devices"]
        check([f"{self.source}/{name}" for name in self.devices()] == [device], self.devices())
        files = berlin.host("node1").file(self.received()["folder"]).glob("*.qcow2")
        check(sum(file.stat().st_size for file in files) < DATA_MIB << 19, "the bulk is on the device")
        self.check_in_use_on()

        self.accept("--prove")
        proof = wait_until("a copy has booted", lambda: (self.received()["proof"].get("by") or
                           self.received()["proof"].get("error")) and self.received()["proof"], 400, 2)
        check(proof["by"] == "its guest agent", proof)
        self.accept("--no-prove")
        berlin.ctl("replica", "test", "web1", deadline_s=180)
        self.wait_current(paris)
        berlin.note("the replica has grown, has passed a boot test, and is updated during another test")
        return web1, device

    def switch(self, guest, target, *command):
        boots = guest.evidence()["boots"]
        here = arrived(target, guest)
        done = target.host("node1").run("clusterctl", "replica", *command, "web1", deadline_s=400)
        target.note(done.stdout + done.stderr)
        last = guest.evidence()["last_acknowledged_write"]
        if "--live" in command:
            check("resumed at this site with its memory" in done.stderr, done.stderr)
            wait_until("it runs on", lambda: here.ticking() and here.evidence()["last_acknowledged_write"] > last, 90)
        seen = here.wait_boots(boots + ("--live" not in command), 200)
        check(seen["lost_writes"] == 0 and seen["last_acknowledged_write"] >= last, f"nothing is lost: {last}, {seen}")
        return here

    def behaves_like_any_vm(self, guest):
        """Ends with all hosts online."""
        berlin = self.berlin
        for node in ("node2", "node3"):
            if self.node() != node:
                berlin.ctl("vm", "migrate", "web1", "--to", node, "--quick", deadline_s=200)
        self.check_in_use_on("node3")
        boots = guest.evidence()["boots"]
        berlin.host("node3").crash()
        guest.wait_boots(boots + 1, 300)
        berlin.host("node3").power_on()
        self.equip(berlin.host("node3"))
        berlin.wait_nodes("online", deadline_s=120)
        self.check_in_use_on(self.node())
        berlin.note("the VM has migrated, and has survived its host")

    def run(self):
        paris, berlin = self.paris, self.berlin
        self.pair()
        self.seed_and_delete()
        web1, device = self.replicate_and_test()
        connect_back(paris, berlin)

        self.prepare_live_failover()
        there = self.switch(web1, berlin, "failover", "--live")
        check(berlin.vm("web1-test") == {}, "the failover has ended the test")
        check(device in berlin.ctl("vm", "show", "web1")["disks"], "the VM runs from the device")
        size = berlin.host(self.node()).run("virsh", "domblkinfo", "web1", "vda").stdout.split()[1]
        check(int(size) == GROWN, f"its disk has the same size as before: {size}")
        self.refused("vm remove web1", "replica", "delete", "web1", "--yes")
        self.behaves_like_any_vm(there)

        self.wait_current(berlin)
        home = self.switch(there, paris, "failback")
        figures = self.wait_current(paris)
        check(figures["last_bytes"] < DATA_MIB << 19 and self.received()["devices"] == [device],
              f"the device holds the replica again: {figures}")
        self.check_in_use_on()

        there = self.switch(home, berlin, "failover")
        berlin.ctl("vm", "migrate", "web1", "--storage", "vol1", deadline_s=200)
        wait_until("a storage migration deletes the device", lambda: not self.devices(), 120, 1)
        self.wait_current(berlin)
        home = self.switch(there, paris, "failback")
        self.wait_current(paris)
        check(len(self.devices()) == 1, f"the replica has a new device: {self.devices()}")

        boots = home.evidence()["boots"]
        paris.lab.cut([paris.host("node1")], volumes=True)
        there = arrived(berlin, home)
        berlin.ctl("replica", "failover", "web1", "--unplanned", deadline_s=300)
        there.wait_boots(boots + 1, 200)
        self.check_in_use_on(self.node())
