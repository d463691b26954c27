"""The application `shop` in Debian guests: PostgreSQL in db1, its standby in db2, and a web server in app1 that fails
for good if it starts before the database. A prober outside the hosts records when each of them answers."""

import collections
import itertools
import pathlib
import sys
import time

from servers import PATIENCE_S, Server
from vms import Cluster, check, wait_until
from lablib import guest, net

__all__ = ["DETECTION_S", "GRACE_S", "HOOK", "POSTGRESQL", "SLOWEST_DETECTION_S", "TAG", "Gap", "Shop"]

HERE = pathlib.Path(__file__).resolve().parent
TAG = "shop"
NAMES = ("db1", "db2", "app1")
DB1, DB2 = net.guest_address(1), net.guest_address(2)
POSTGRESQL = "postgresql@15-main"
PROGRAMS = "/usr/lib/postgresql/15/bin"  # those in /usr/bin are Perl wrappers, which take seconds without KVM
PRIMARY = f"host={DB1},{DB2} user=postgres target_session_attrs=read-write"
HOOK = "/usr/local/sbin/switchover"
CHECK_INTERVAL_S, CHECK_TIMEOUT_S, CHECK_FAILURES = 2, 5, 3
GRACE_S = 30  # after a start, failed checks are ignored this long
DETECTION_S = CHECK_FAILURES * CHECK_INTERVAL_S
SLOWEST_DETECTION_S = CHECK_FAILURES * (CHECK_INTERVAL_S + CHECK_TIMEOUT_S)  # each probe takes all of its time

WEB_SERVER = f"""[Service]
ExecStartPre={PROGRAMS}/psql '{PRIMARY}' -XHc 'TABLE pgbench_branches' -o /srv/index.html
ExecStart=/bin/busybox httpd -f -h /srv
TimeoutStartSec={PATIENCE_S}
[Install]
WantedBy=multi-user.target
"""
# Each run of pgbench has one client, which numbers its orders. It ends when it loses its connection.
ORDERS = "\\set number :number + 1\nINSERT INTO orders VALUES (:run, :number, inet_server_addr());\n"
BUYER = f"""#!/bin/sh
run=0
until [ -e /run/enough ]; do
    run=$((run + 1))
    {PROGRAMS}/pgbench -n -T 10 -R 100 -D run=$run -D number=0 -f /srv/orders.sql '{PRIMARY}' |
        sed -n "s/^number of transactions actually processed:/$run/p" >>/run/committed
done
: >/run/finished
"""

Gap = collections.namedtuple("Gap", "begin end")  # the last answer before an outage, and the first after it


class Shop(Cluster):
    """db2 stays on node2, which never fails. db1 and app1 share one of the other hosts."""

    def boot(self, hook):
        """HOOK is the text of a program that both databases get."""
        self.wait_volume()
        self.db1 = self._database("db1", DB2, hook, "")
        self.db2 = self._database("db2", DB1, hook, "touch /var/lib/postgresql/15/main/standby.signal")
        self.app1 = Server(self, "app1", {"/etc/systemd/system/shop.service": WEB_SERVER, "/srv/orders.sql": ORDERS,
                                          "/srv/buyer": BUYER}, "systemctl enable shop", memory=192)
        self.ctl("vm", "set", "app1", f"check=http:{self.app1.address}:80/", "start_after=db1")
        self.ctl("rule", "add", "together", "db1", "app1")
        self.ctl("rule", "add", "apart", "db1", "db2")
        self._start_prober()
        for name in NAMES:
            self.ctl("vm", "set", name, f"tags={TAG}", f"check_interval_ms={CHECK_INTERVAL_S * 1000}",
                     f"check_failures={CHECK_FAILURES}", f"check_grace_ms={GRACE_S * 1000}")
        self.ctl("vm", "start", "db1", "--node", "node3")
        self.ctl("vm", "start", "db2", "--node", "node2")
        self.wait_serving(["db1"])  # start_after ignores a check that has never passed
        self.ctl("vm", "start", "app1", "--node", "node3")
        self.wait_serving()
        self.note("the shop is open")

    def _database(self, name, peer, hook, setup):
        files = {"/etc/postgresql/15/main/conf.d/peer.conf": f"primary_conninfo = 'host={peer} user=postgres'\n",
                 HOOK: hook}
        server = Server(self, name, files, f"ln -sf {PROGRAMS}/psql /usr/bin\nsystemctl enable {POSTGRESQL}\n{setup}")
        self.ctl("vm", "set", name, f"check=agent:{PROGRAMS}/pg_isready")
        return server

    def ctl(self, *words, node="node2", **options):
        return super().ctl(*words, node=node, **options)

    def place(self, name):
        return self.vm(name, "node2")["node"]

    # ---- the prober ----

    def _start_prober(self):
        for known in guest.guests(self.lab).values():  # ARP would retry only once a second
            self.lab.network.ip("neighbour", "replace", known["address"], "lladdr", net.guest_mac(known["number"]),
                                "dev", net.BRIDGE, "nud", "permanent")
        self.lab.spawn_outside([sys.executable, "-B", HERE / "database_prober.py", f"db1=postgresql:{DB1}",
                                f"db2=postgresql:{DB2}", f"app1=http:{self.app1.address}"], self.lab.dir / "prober.log")

    def probes(self, name, outcome="answered"):
        lines = (self.lab.dir / "prober.log").read_text(encoding="ascii").splitlines()
        return [float(line.split()[2]) for line in lines if line.startswith(f"{name} {outcome} ")]

    def wait_serving(self, names=NAMES):
        """Until the prober gets new answers, and the cluster calls the VMs ready."""
        since = time.time()
        for name in names:
            wait_until(f"{name} answers", lambda: max(self.probes(name), default=0) > since, PATIENCE_S, 0.5)
            wait_until(f"{name} is ready", lambda: self.vm(name, "node2").get("ready"), PATIENCE_S, 0.5)

    def longest_gap(self, name, since):
        gaps = [Gap(*pair) for pair in itertools.pairwise(self.probes(name)) if pair[1] > since]
        return max(gaps, key=lambda gap: gap.end - gap.begin)

    # ---- the database ----

    @staticmethod
    def query(server, sql):
        return server.run(f'psql -h {server.address} -U postgres -XAtF " " -c "{sql}"', PATIENCE_S)

    def wait_streaming(self, primary):
        wait_until(f"a standby streams from {primary.name}",
                   lambda: self.query(primary, "SELECT state FROM pg_stat_replication") == "streaming", PATIENCE_S, 1)

    def start_buying(self):
        self.query(self.db1, "CREATE TABLE orders (run int, number int, server inet, PRIMARY KEY (run, number))")
        self.app1.run("systemd-run /srv/buyer")

    def orders_taken_by(self, server):
        return int(self.query(server, f"SELECT count(*) FROM orders WHERE server = '{server.address}'"))

    def stop_buying(self):
        """Returns each (run, number) whose commit pgbench saw."""
        self.app1.run(": >/run/enough")
        self.app1.wait_for("test -e /run/finished")
        runs = [map(int, line.split()) for line in self.app1.run("cat /run/committed").splitlines()]
        committed = {(run, number) for run, count in runs for number in range(1, count + 1)}
        check(committed, "pgbench has reported its commits")
        return committed

    def stored_orders(self, server):
        rows = self.query(server, "SELECT run, number FROM orders").splitlines()
        return {tuple(map(int, row.split())) for row in rows}
