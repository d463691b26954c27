"""Ceph inside the lab's three hosts: each has a monitor, a manager and a small BlueStore OSD on its own disk.

The failure detection has Ceph's defaults. The hosts have the keys of docs/ceph.md, and no admin keyring in the place
where clusterd would find it."""

import concurrent.futures
import json
import platform
import re
import shutil

from ceph import SECRET, Ceph, define_secret
from san import San
from vms import wait_until

from lablib import net
from lablib.ceph_server import POOL, USER
from lablib.programs import unpack

DATA = "/run/lab/disk/ceph"
ADMIN = ("--keyring", "/etc/ceph/admin.key")
FSID = "6695eb01-f6a4-8304-79aa-97f2502e193d"
MONITORS = {f"node{number}": f"[v2:{net.host_address(number)}:3300/0]" for number in (1, 2, 3)}
CONF = f"""[global]
fsid = {FSID}
mon_host = {" ".join(MONITORS.values())}
public_network = {net.host_address(1)}/{net.PREFIX}
auth_allow_insecure_global_id_reclaim = false
ms_bind_msgr1 = false
ms_async_op_threads = 1
mon_data = {DATA}/mon
mon_data_avail_crit = 0
mon_cluster_log_file_level = debug
mgr_data = {DATA}/mgr
mgr_module_path = {DATA}/no-modules
mgr_initial_modules =
osd_data = {DATA}/osd
osd_class_dir = /usr/lib/x86_64-linux-gnu/rados-classes
osd_op_num_shards = 1
osd_op_queue = wpq
osd_pool_default_pg_autoscale_mode = off
bluestore_block_size = {700 << 20}
"""
KEYS = f"""cd /etc/ceph
ceph-authtool -C admin.key -g -n client.admin --cap mon 'allow *' --cap osd 'allow *' --cap mgr 'allow *' \\
    --cap mds 'allow *'
ceph-authtool -C ceph.client.{USER}.keyring -g -n client.{USER} --cap mon 'profile rbd' \\
    --cap osd 'profile rbd pool={POOL}'
ceph-authtool -C ceph.client.clusterd.keyring -g -n client.clusterd --cap mgr 'allow r' \\
    --cap mon 'allow r, allow command "osd set-group", allow command "osd unset-group"'
ceph-authtool -C mon.key -g -n mon. --cap mon 'allow *'
for n in 1 2 3; do
    ceph-authtool -C mgr.node$n.key -g -n mgr.node$n --cap mon 'profile mgr' --cap osd 'allow *' --cap mds 'allow *'
    ceph-authtool -C osd.$n.key -g -n osd.$n --cap mon 'profile osd' --cap mgr 'profile osd' --cap osd 'allow *'
done
cat ./*.key ./*.keyring >all
monmaptool --create --fsid {FSID} {" ".join(f"--addv {name} '{address}'" for name, address in MONITORS.items())} monmap
"""
MONITOR = f"""mkdir -p {DATA}/mon {DATA}/mgr {DATA}/osd {DATA}/no-modules
ceph-mon --mkfs -i "$(hostname)" --monmap /etc/ceph/monmap --keyring /etc/ceph/all
cp "/etc/ceph/mgr.$(hostname).key" {DATA}/mgr/keyring
touch {DATA}/mon.on {DATA}/mgr.on
"""
OSD = f"""uuid=$(cat /proc/sys/kernel/random/uuid)
ceph {" ".join(ADMIN)} osd new "$uuid" "$1"
cp "/etc/ceph/osd.$1.key" {DATA}/osd/keyring
ceph-osd -i "$1" --osd-uuid "$uuid" --mkfs
touch {DATA}/osd.on
"""
# Stands in for Ceph's systemd units. A daemon starts only while its file KIND.on exists.
SERVICE = f"""#!/bin/sh
mkdir -p /run/ceph /var/log/ceph
until [ -e {DATA}/$1.on ]; do sleep 1; done
id=$(hostname)
[ "$1" != osd ] || id=${{id#node}}
exec "ceph-$1" -f -i "$id"
"""
SYSTEMCTL = '#!/bin/sh\ncase $* in *reboot) : >/var/log/reboot-wanted ;; *) exit 1 ;; esac\n'


def programs():
    release = platform.freedesktop_os_release().get("VERSION_CODENAME")
    return unpack(f"ceph-hosts-1-{release}", "ceph-mon", "ceph-osd", "ceph-mgr", "ceph-common")


class CephHosts(San):
    TYPE, SOURCE = Ceph.TYPE, Ceph.SOURCE

    def __enter__(self):
        hosts = self.trial.lab.hosts
        self._install_packages()
        first = hosts[0]
        first.run("mkdir", "-p", "/etc/ceph")
        first.file("/etc/ceph/ceph.conf").write_text(CONF, encoding="ascii")
        first.run("sh", "-ec", KEYS)
        for host in hosts[1:]:
            shutil.copytree(first.file("/etc/ceph"), host.file("/etc/ceph"), dirs_exist_ok=True)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for script in (MONITOR, OSD):
                list(pool.map(lambda host, text=script: host.run("sh", "-ec", text, "sh", host.number, deadline_s=300),
                              hosts))
        wait_until("all OSDs are up", lambda: self.ask("osd", "stat")["num_up_osds"] == 3, 300, 3)
        self.ask("osd", "pool", "create", POOL, "4")
        self.ask("osd", "pool", "application", "enable", POOL, "rbd")
        for host in hosts:
            define_secret(host, first.file(f"/etc/ceph/ceph.client.{USER}.keyring").read_text(encoding="ascii"))
        self.trial.ctl("volume", "add", "ceph", "--type", "network", "--source", f"rbd:{POOL}", "--secret", SECRET)
        return self

    def __exit__(self, *_):
        pass  # it ends with the lab

    def _install_packages(self):
        """The hosts boot again, because the packages and services must survive their later reboots."""
        lab = self.trial.lab
        scripts = lab.dir / "ceph-scripts/usr/bin"
        scripts.mkdir(parents=True)
        for name, text in (("ceph-service", SERVICE), ("systemctl", SYSTEMCTL)):
            (scripts / name).write_text(text, encoding="ascii")
            (scripts / name).chmod(0o755)
        services = "".join(f"{kind} yes no - /usr/bin/ceph-service {kind}\n" for kind in ("mon", "mgr", "osd"))
        for host in lab.hosts:
            host.shutdown()
            host.add_software([scripts.parent, programs() / "usr"], services)
            host.power_on()
            host.wait_ready()
            self.trial.wait_nodes("online")

    def run(self, *words, node="node1"):
        """Runs `ceph` or `rbd` as client.admin."""
        return self.trial.host(node).run(words[0], *ADMIN, *words[1:], deadline_s=120).stdout

    def ask(self, *words, node="node1"):
        return json.loads(self.run("ceph", "--format", "json", *words, node=node).strip() or "null")

    def add(self, name, image, hosts=None):
        shutil.copy(image, self.trial.host("node1").file("/run/image"))
        self.run("rbd", "import", "/run/image", f"{POOL}/{name}")
        return name

    def seen(self, image):
        return None  # by no host's kernel

    def judge(self, name):
        self.run("rbd", "export", f"{POOL}/{name}", f"/run/{name}.now")
        self.lies_at(name, "node1", f"/run/{name}.now")

    def keep_osd_down(self, host):
        """From its next start on."""
        host.run("sh", "-ec", f"rm {DATA}/osd.on; sync -f {DATA}")

    def let_osd_start(self, host):
        host.run("sh", "-ec", f"touch {DATA}/osd.on; sync -f {DATA}")

    def noout_hosts(self, node="node1"):
        return sorted(self.ask("osd", "dump", node=node)["crush_node_flags"])

    def logged_states(self):
        """Every state that the cluster log has shown for a placement group, such as "active+clean"."""
        lines = [line for host in self.trial.lab.hosts
                 for line in (host.dir / "log/ceph/ceph.log").read_text(errors="replace").splitlines()]
        return {state for line in lines if " pgs: " in line
                for state in re.findall(r"\d+ ([a-z_+]+)[,;]", line.split(" pgs: ")[1].split(";")[0] + ";")}
