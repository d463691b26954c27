"""Compares shared-nothing migration with virsh, and measures the downtime of migrations between sites."""

import os
import time

from disks import OUTSIDE, Disks
from downtimes import downtime_ms
from figures import compare, p50, row
from site_moves import allow_live, move
from sites import PORT, Command, arrived, check, sites, wait_until
from storage import timed
from transports import shape

from lablib.relay import Relay

SECOND = "qemu+tcp://outside2/system"
DISK = "/var/lib/clusterd/volumes/vol1/bare1/disk.raw"


def measure(one, migrate):
    """The command's duration and the guest's longest silence, in ms."""
    time.sleep(0.5)  # the previous move's last writes are no part of this one
    took = []
    gap = downtime_ms(one, lambda: took.append(timed(migrate)))
    return took[0], gap


def nothing_shared(pairs, data_mib=1024):
    """Over 1 Gbit/s. In each pair both VMs leave the cluster, move on without one, and come back. Both sides create
    the new disk and delete the old one."""
    with Disks(nodes=1, plain=2) as t:
        for host in t.lab.plain_hosts:
            host.run("sh", "-c", "umount /srv/vol*")
        web = t.add("web1", moves=True, data_mib=data_mib)
        bare = t.guest("bare1", moves=True, data_mib=data_mib)
        bare.create("node1")
        for one in (web, bare):
            one.wait_boots(1, 200)
        shape(t.lab.every_host(), "1gbit", "2m")

        def virsh(source, target):
            t.host(target).run("sh", "-ec", f"mkdir -p {os.path.dirname(DISK)}; truncate -s {data_mib + 8}M {DISK}")
            t.host(source).run("virsh", "migrate", "--live", "--p2p", "--copy-storage-all", "bare1",
                               f"qemu+tcp://{target}/system", deadline_s=300)
            t.host(source).run("rm", DISK)

        legs = {"out of the cluster": (("node1", "outside1"), ["migrate", "web1", "--to-host", OUTSIDE]),
                "without a cluster": (("outside1", "outside2"),
                                      ["migrate", "web1", "--from-host", OUTSIDE, "--to-host", SECOND]),
                "into the cluster": (("outside2", "node1"), ["add", "--from", SECOND, "web1", "--storage", "vol1"])}
        results = {leg: ([], []) for leg in legs}
        for number in range(pairs):
            for leg, (hosts, words) in legs.items():
                sides = ((web, lambda: t.ctl("vm", *words, deadline_s=300)), (bare, lambda: virsh(*hosts)))
                for side in (1, 0) if number % 2 else (0, 1):
                    results[leg][side].append(measure(*sides[side]))
                print(f"  pair {number + 1}, {leg}:", *(f"{side[-1][0]:.0f} ms" for side in results[leg]), flush=True)
    for leg, (ours, theirs) in results.items():
        for index, (what, goal) in enumerate((("total", "<= 1.10 x"), ("downtime", ""))):
            compare(f"shared-nothing migration of {data_mib} MiB at 1 Gbit/s, {leg}, {what}",
                    [one[index] for one in ours], [one[index] for one in theirs], goal,
                    "virsh migrate --copy-storage-all")


def fail_over(one, _source, target, _name):
    """As site_moves.move(), but the guest shuts down and boots."""
    here, boots = arrived(target, one), one.evidence()["boots"]
    command = Command(target, "replica", "failover", "web1")
    wait_until("it has booted", here.ticking, 180, 0.05)
    pause = one.evidence()["last_tick_ms_ago"] / 1000
    status, output = command.wait()
    check(status == 0, output)
    here.wait_boots(boots + 1)
    return here, pause


def between_sites(runs):
    """Over 100 Mbit/s. Each move starts from an up-to-date replica."""
    ways = {"--to-site --live": lambda *where: move(*where, "--live"), "--to-site": move,
            "planned failover, including the guest's boot": fail_over}
    pauses = {way: [] for way in ways}
    with sites() as (paris, berlin, line):
        back = Relay(berlin.lab, paris.lab, paris.lab.hosts[0], PORT)
        for site in (paris, berlin):
            allow_live(site)
            shape(site.lab.hosts, "100mbit", "256k")
        line.open()
        back.open()
        key = berlin.ctl("site", "accept", "paris", "--volume", "vol1", "--moves")["key"]
        paris.ctl("site", "add", "berlin", "--address", line.address, "--key", key)
        one = paris.add("web1", plain=True, moves=True, data_mib=4)
        paris.ctl("replica", "add", "web1", "--to", "berlin")
        one.wait_boots(1, 200)
        paris.ctl("site", "accept", "berlin", "--volume", "vol1", "--moves")
        berlin.ctl("site", "add", "paris", "--address", back.address)
        source, target = paris, berlin
        for way in [*ways] * runs:
            wait_until("the replica is up to date", lambda: source.ctl("replica", "show", "web1")["state"] == "ok",
                       120, 0.2)
            one, pause = ways[way](one, source, target, "berlin" if target is berlin else "paris")
            pauses[way].append(pause)
            source, target = target, source
        back.cut()
    for way, seconds in pauses.items():
        row(f"downtime of a 128 MiB guest at 100 Mbit/s, {way}", f"p50 {p50(seconds):.1f} s", "", f"{runs} runs")
