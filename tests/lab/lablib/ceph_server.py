"""A small Ceph on the lab's network: one monitor, and one OSD that keeps its data in memory. Its programs come from
Debian's packages, which are unpacked and not installed."""

import platform

from . import net
from .programs import unpack
from .shell import run, wait_until

PACKAGES = ("ceph-mon", "ceph-osd", "ceph-mds", "ceph-common")
POOL, USER = "vms", "libvirt"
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
SERVE_FILES = INSIDE + """
ceph osd pool create metadata
ceph osd pool create files
ceph fs new cephfs metadata files
mkdir mds
ceph auth get-or-create mds.a mon 'allow profile mds' osd 'allow *' mds allow -o mds/keyring
ceph-mds -i a --mds-data "$PWD/mds" --log-file "$PWD/mds.log"
ceph auth get-or-create client.files mon 'allow r, profile rbd' mds 'allow rw' osd 'allow rw pool=files' \\
    -o etc/ceph.client.files.keyring
until ceph mds stat | grep -q up:active; do sleep 1; done
touch ready
"""


def programs():
    """The folder with Ceph's packages, and those that they need and this machine has not."""
    return unpack(f"ceph-2-{platform.freedesktop_os_release().get('VERSION_CODENAME')}", *PACKAGES)


class CephServer:
    """Runs outside the hosts of SITE, which is a lab or a set of whole hosts, and ends with it."""

    def __init__(self, site):
        self.site, self.dir, self.programs = site, site.dir / "ceph", programs()

    def _start(self, script):
        (self.dir / "ready").unlink(missing_ok=True)
        self.site.spawn_outside(["unshare", "--mount", "sh", "-c", script, "sh", self.programs, self.dir],
                                self.dir / "out")
        wait_until("Ceph serves", (self.dir / "ready").exists, 120)

    def start(self):
        (self.dir / "etc").mkdir(parents=True)
        (self.dir / "etc/ceph.conf").write_text(CONF, encoding="ascii")
        self._start(SERVE)

    def add_file_system(self):
        """Starts CephFS, and creates the user client.files for it."""
        self._start(SERVE_FILES)

    def run(self, *words):
        """Runs one of Ceph's programs as client.admin."""
        return run("nsenter", f"--net={self.site.network.path}", "unshare", "--mount", "sh", "-c",
                   INSIDE + 'shift 2; exec "$@"', "sh", self.programs, self.dir, *words, deadline_s=60).stdout
