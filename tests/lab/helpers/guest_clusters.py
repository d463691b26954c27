"""Three guests that form an etcd cluster and a corosync cluster, and count their elections."""

import collections
import json
import re
import time

import applications
from vms import Cluster, check, wait_until
from lablib import net

__all__ = ["GuestCluster"]

# etcd's election timeout and corosync's token timeout. Without KVM, the target's QEMU must translate all guest code
# again after a migration, which stalls etcd for up to 2 s more than the migration itself.
TIMEOUT_MS = 4000
NAMES = ["db1", "db2", "db3"]
ADDRESSES = [net.guest_address(number) for number in (1, 2, 3)]
PEERS = ",".join(f"{name}=http://{address}:2380" for name, address in zip(NAMES, ADDRESSES))
NODES = "".join(f"node {{\nname: {name}\nnodeid: {name[-1]}\nring0_addr: {address}\n}}\n"
                for name, address in zip(NAMES, ADDRESSES))
SCRIPT = f"""me=${{lab_address%/*}}
insmod /modules/virtio_balloon
# etcd preallocates two log files of 64 MB. The root file system has no room for both, and etcd exits if it is full.
mkdir /tmp/etcd && mount -t tmpfs -o size=160m tmpfs /tmp/etcd
etcd --name $lab_name --data-dir /tmp/etcd --initial-cluster {PEERS} --election-timeout {TIMEOUT_MS} \\
    --heartbeat-interval {TIMEOUT_MS // 10} --listen-peer-urls http://$me:2380 \\
    --initial-advertise-peer-urls http://$me:2380 --listen-client-urls http://0.0.0.0:2379 \\
    --advertise-client-urls http://$me:2379 >/tmp/etcd.log 2>&1 || tail -n 60 /tmp/etcd.log >&2 &
mkdir -p /etc/corosync /var/lib/corosync
cat >/etc/corosync/corosync.conf <<END
totem {{
version: 2
cluster_name: guests
transport: udpu
token: {TIMEOUT_MS}
token_coefficient: 0
}}
logging {{
to_stderr: yes
to_syslog: no
}}
nodelist {{
{NODES}}}
END
corosync -f >/tmp/corosync.log 2>&1 &
"""


class GuestCluster(Cluster):
    def __init__(self):
        super().__init__(nodes=4)
        self.members = []

    def boot(self):
        self.wait_volume(4)
        self.members = [applications.add(self, name, ["usr/bin/etcd", "usr/sbin/corosync"], SCRIPT,
                                         [applications.BALLOON], memory=320, pace=3)
                        for name in NAMES]
        self.ctl("rule", "add", "guests", *NAMES, "--heartbeat", f"{TIMEOUT_MS}ms")
        for name in NAMES:
            self.ctl("vm", "start", name)
        check(len(self.places()) == 3, f"the members run on three hosts: {self.places()}")
        wait_until("etcd and corosync have formed their clusters", self.formed, 240, 2)
        self.note("etcd has a leader, and corosync has three members")

    def places(self):
        return {self.vm(name)["node"] for name in NAMES}

    def etcd_status(self, one):
        answer = applications.shell(self, one, "wget -qO- --post-data={} http://127.0.0.1:2379/v3/maintenance/status")
        return json.loads(answer or "{}")

    def formed(self):
        return all(self.etcd_status(one).get("leader") and
                   "members[3]" in applications.shell(self, one, "cat /tmp/corosync.log")
                   for one in self.members)

    def elections(self):
        """So far: the terms of etcd, and the memberships of corosync."""
        logs = [applications.shell(self, one, "cat /tmp/corosync.log") for one in self.members]
        return collections.Counter(etcd=max(int(self.etcd_status(one)["raftTerm"]) for one in self.members),
                                   corosync=max(len(re.findall("A new membership", log)) for log in logs))

    def count(self, what, action):
        """Returns the elections during ACTION, and its duration."""
        before, begin = self.elections(), time.monotonic()
        action()
        time.sleep(2 * TIMEOUT_MS / 1000)
        seconds, more = time.monotonic() - begin, self.elections() - before
        gap = max(one.evidence(begin)["longest_gap_ms"] for one in self.members)
        self.note(f"{what}: {seconds:.0f} s, {more['etcd']} etcd elections, {more['corosync']} new corosync "
                  f"memberships, longest gap between ticks {gap} ms")
        return more, seconds

    def migrate(self, times):
        """Each member several times in a row, because the cluster waits 5 timeouts before it moves another one."""
        for number in range(times):
            one = self.members[number // max(4, times // 9) % 3]
            free = min({host.name for host in self.lab.hosts} - self.places())
            self.ctl("vm", "migrate", one.name, "--to", free, deadline_s=180)
            wait_until(f"etcd in {one.name} answers", lambda: self.etcd_status(one), 60)

    def maintain(self, migrations):
        self.migrate(migrations)
        for name in NAMES[:2]:
            node = self.vm(name)["node"]
            self.ctl("node", "drain", node, deadline_s=180)
            check(len(self.places()) == 3, f"the members still run on three hosts: {self.places()}")
            self.ctl("node", "resume", node, "--failback", "no", deadline_s=180)
        self.ctl("update", "--run", "/bin/true", "--reboot", "never", "--settle", "1s", deadline_s=900)

    def compare(self, migrations):
        """Maintenance causes no more elections than an idle time of the same length."""
        busy, seconds = self.count(f"{migrations} migrations, two drains and a rolling update",
                                   lambda: self.maintain(migrations))
        if busy:
            idle, _ = self.count("idle", lambda: time.sleep(seconds))
            check(not busy - idle, f"no more elections than while idle: {busy}, {idle}")
        for one in self.members:
            check(one.evidence()["lives"] == 1, f"{one.name} has kept running")
