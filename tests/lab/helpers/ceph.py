"""A real Ceph pool for the lab's hosts, which get Ceph's programs below /usr."""

import json

from san import San

from lablib.ceph_server import CONF, POOL, USER, USR, CephServer, programs

SECRET = "6695eb01-f6a4-8304-79aa-97f2502e193f"


def define_secret(host, keyring):
    host.run("virsh", "secret-define", "/dev/stdin", input=f"<secret ephemeral='no' private='yes'><uuid>{SECRET}"
             f"</uuid><usage type='ceph'><name>client.{USER}</name></usage></secret>")
    host.run("virsh", "secret-set-value", SECRET, "--file", "/dev/stdin",
             input=keyring.split("key = ")[1].split()[0])
    host.run("sync", "-f", "/run/lab/disk")


class Ceph(San):
    TYPE = "network"
    SOURCE = (f"<source protocol='rbd' name='{POOL}/{{}}'><auth username='{USER}'>"
              f"<secret type='ceph' uuid='{SECRET}'/></auth></source>")

    def __init__(self, trial):
        super().__init__(trial)
        self.server = CephServer(trial.lab)
        self.dir, self.run = self.server.dir, self.server.run
        self.source = f"rbd:{POOL}"
        self.programs = programs()

    def __enter__(self):
        self.server.start()
        for host in self.trial.lab.hosts:
            self.install(host)
            self.equip(host)
        return self

    def __exit__(self, *_):
        pass  # it ends with the lab

    def install(self, host):
        """Its packages are there; until the host boots."""
        host.run("sh", "-c", USR, "sh", self.programs)

    def equip(self, host):
        """What an operator gives each host: the configuration, the key, and libvirt's secret."""
        key = (self.dir / f"etc/ceph.client.{USER}.keyring").read_text(encoding="ascii")
        host.run("mkdir", "-p", "/etc/ceph")
        host.file("/etc/ceph/ceph.conf").write_text(CONF, encoding="ascii")
        host.file(f"/etc/ceph/ceph.client.{USER}.keyring").write_text(key, encoding="ascii")
        define_secret(host, key)

    def add(self, name, image, hosts=None):
        self.run("rbd", "import", image, f"{POOL}/{name}")
        return name

    def images(self):
        return self.run("rbd", "ls", POOL).split()

    def snapshots(self, disk):
        """The names of the snapshots of a disk such as rbd:POOL/IMAGE."""
        listed = self.run("rbd", "snap", "ls", "--format", "json", disk.removeprefix("rbd:"))
        return [one["name"] for one in json.loads(listed)]

    def add_volume(self):
        self.trial.ctl("volume", "add", "ceph", "--type", "network", "--source", self.source, "--secret", SECRET)

    def seen(self, image):
        return None  # by no host's kernel

    def judge(self, name):
        """The guest's disk is looked at as it is now."""
        copy = self.dir / f"{name}.now"
        self.run("rbd", "export", f"{POOL}/{name}", copy)
        self.lies_at(name, None, copy)
