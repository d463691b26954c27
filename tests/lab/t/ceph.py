"""A small Ceph on the lab's network: one monitor, and one OSD that keeps its data in memory. Its programs come from
Debian's packages, which are unpacked and not installed; hosts have them below /usr."""

import platform

from san import San
from trial import run, wait_until

from lablib import net
from lablib.programs import unpack

PACKAGES = ("ceph-mon", "ceph-osd", "ceph-common")
POOL, USER, SECRET = "vms", "libvirt", "6695eb01-f6a4-8304-79aa-97f2502e193f"
CONF = f"""[global]
fsid = 6695eb01-f6a4-8304-79aa-97f2502e193e
mon_host = v2:{net.COLLECTOR}:3300/0
auth_allow_insecure_global_id_reclaim = false
mon_allow_pool_size_one = true
mon_data_avail_warn = 1
mon_data_avail_crit = 0
ms_bind_msgr1 = false
osd_class_dir = /usr/lib/x86_64-linux-gnu/rados-classes
osd_crush_chooseleaf_type = 0
osd_objectstore = memstore
osd_pool_default_size = 1
osd_pool_default_min_size = 1
osd_pool_default_pg_num = 8
osd_pool_default_pg_autoscale_mode = off
"""
USR = 'mount -t overlay -o "ro,lowerdir=$1/usr:/usr" usr /usr'
INSIDE = f"""set -e
mount --make-rprivate /
{USR}
mount -t tmpfs run /run
mkdir /run/ceph
mkdir -p "$2/etc"
mkdir -p /etc/ceph
mount --bind "$2/etc" /etc/ceph
cd "$2"
"""
SERVE = INSIDE + f"""
mkdir mon osd
ceph-authtool --create-keyring mon.keyring --gen-key -n mon. --cap mon 'allow *'
ceph-authtool --create-keyring etc/ceph.client.admin.keyring --gen-key -n client.admin --cap mon 'allow *' \\
    --cap osd 'allow *'
ceph-authtool mon.keyring --import-keyring etc/ceph.client.admin.keyring
monmaptool --create --addv a '[v2:{net.COLLECTOR}:3300]' --fsid 6695eb01-f6a4-8304-79aa-97f2502e193e monmap
ceph-mon --mkfs -i a --monmap monmap --keyring mon.keyring --mon-data mon
ceph-mon -i a --mon-data "$PWD/mon" --log-file "$PWD/mon.log"
uuid=$(cat /proc/sys/kernel/random/uuid)
ceph osd new "$uuid"
ceph auth get-or-create osd.0 osd 'allow *' mon 'allow profile osd' -o osd/keyring
ceph-osd -i 0 --osd-data osd --osd-uuid "$uuid" --mkfs --log-file "$PWD/osd.log"
ceph-osd -i 0 --osd-data "$PWD/osd" --log-file "$PWD/osd.log"
ceph osd pool create {POOL}
ceph osd pool application enable {POOL} rbd
ceph auth get-or-create client.{USER} mon 'profile rbd' osd 'profile rbd pool={POOL}' \\
    -o etc/ceph.client.{USER}.keyring
touch ready
"""


def programs():
    """The folder with Ceph's packages, and those that they need and this machine has not."""
    return unpack(f"ceph-{platform.freedesktop_os_release().get('VERSION_CODENAME')}", *PACKAGES)


class Ceph(San):
    TYPE = "network"
    SOURCE = (f"<source protocol='rbd' name='{POOL}/{{}}'><auth username='{USER}'>"
              f"<secret type='ceph' uuid='{SECRET}'/></auth></source>")

    def __init__(self, trial):
        super().__init__(trial)
        self.dir = trial.lab.dir / "ceph"
        self.source = f"rbd:{POOL}"
        self.programs = programs()

    def __enter__(self):
        (self.dir / "etc").mkdir(parents=True)
        (self.dir / "etc/ceph.conf").write_text(CONF, encoding="ascii")
        self.trial.lab.spawn_outside(["unshare", "--mount", "sh", "-c", SERVE, "sh", self.programs, self.dir],
                                     self.dir / "out")
        wait_until("Ceph serves", (self.dir / "ready").exists, 120)
        for host in self.trial.lab.hosts:
            self.install(host)
            self.equip(host)
        return self

    def __exit__(self, *_):
        pass  # it ends with the lab

    def run(self, *words):
        """One of its programs, as client.admin."""
        return run("nsenter", f"--net={self.trial.lab.network.path}", "unshare", "--mount", "sh", "-c",
                   INSIDE + 'shift 2; exec "$@"', "sh", self.programs, self.dir, *words, deadline_s=60).stdout

    def install(self, host):
        """Its packages are there; until the host boots."""
        host.run("sh", "-c", USR, "sh", self.programs)

    def equip(self, host):
        """What an operator gives each host: the configuration, the key, and libvirt's secret."""
        key = (self.dir / f"etc/ceph.client.{USER}.keyring").read_text(encoding="ascii")
        host.run("mkdir", "-p", "/etc/ceph")
        host.file("/etc/ceph/ceph.conf").write_text(CONF, encoding="ascii")
        host.file(f"/etc/ceph/ceph.client.{USER}.keyring").write_text(key, encoding="ascii")
        host.run("virsh", "secret-define", "/dev/stdin", input=f"<secret ephemeral='no' private='yes'><uuid>{SECRET}"
                 f"</uuid><usage type='ceph'><name>client.{USER}</name></usage></secret>")
        host.run("virsh", "secret-set-value", SECRET, "--file", "/dev/stdin",
                 input=key.split("key = ")[1].split()[0])
        host.run("sync", "-f", "/run/lab/disk")

    def add(self, name, image, hosts=None):
        self.run("rbd", "import", image, f"{POOL}/{name}")
        return name

    def seen(self, image):
        return None  # by no host's kernel

    def judge(self, name):
        """The guest's disk is looked at as it is now."""
        copy = self.dir / f"{name}.now"
        self.run("rbd", "export", f"{POOL}/{name}", copy)
        self.lies_at(name, None, copy)
