"""Compares storage migration with the same copy by libvirt alone. The two variants alternate within one run. The
cluster has one host, because more would only compete for the lab's two cores."""

import time

from disks import Disks
from figures import check_median, compare, job_times, p50, row

GIB = 1024
BARE = "/var/lib/clusterd/volumes/{volume}/bare1/disk.raw"


def timed(what):
    begin = time.monotonic()
    what()
    return (time.monotonic() - begin) * 1000


def move(t, name, *words):
    t.ctl("vm", "migrate", name, *words, deadline_s=300)


def alternate(pairs, one, other, measure=timed, first=0):
    """Two lists of ms; with another MEASURE what that makes of ONE and OTHER."""
    times = [], []
    for number in range(first, first + pairs):
        for index in (1, 0) if number % 2 else (0, 1):
            time.sleep(2)  # what the move before has left to write is no part of this one
            times[index].append(measure((one, other)[index]))
        print(f"  pair {number + 1}: {times[0][-1]:.0f} ms, {times[1][-1]:.0f} ms", flush=True)
    return times


def turns(*values):
    """Each in its turn, again and again."""
    values = list(values)

    def following():
        values.append(values.pop(0))
        return values[-1]
    return following


def bare_guest(t, **options):
    """One that the cluster does not know."""
    one = t.guest("bare1", moves=True, **options)
    one.create("node1")
    one.wait_boots(1, 200)


def storage(pairs, gib):
    """Both sides copy the data, switch to the copy and delete the old file."""
    with Disks(nodes=1, volumes=["ext4", "ext4"]) as t:
        t.writer("web1", disks=1, data_mib=gib * GIB)
        bare_guest(t, data_mib=gib * GIB)
        t.host("node1").run("mkdir", "-p", "/srv/vol2/bare1")
        goes, follows, since = turns("vol2", "vol1"), turns("vol2", "vol1"), time.time()

        def bare():
            to = follows()
            t.host("node1").run("virsh", "blockcopy", "bare1", "vda", BARE.format(volume=to), "--format", "raw",
                                "--transient-job", "--wait", "--pivot", deadline_s=300)
            t.host("node1").run("rm", BARE.format(volume="vol1" if to == "vol2" else "vol2"))

        def clusterd():
            move(t, "web1", "--storage", goes())

        alternate(2, clusterd, bare)  # not counted: the first writes to a lab's volume also allocate its loop file
        ours, theirs = [], []
        for number in range(pairs):  # the direction changes with each pair, so the order changes with every second
            for series, took in zip((ours, theirs), alternate(1, clusterd, bare, first=number // 2)):
                series.extend(took)
        compare(f"storage live migration of {gib} GiB, total", ours, theirs, "<= 1.10 x", "virsh blockcopy --pivot")
        stops = t.stops_ms("web1", since)
        row("storage live migration, the guest's stop", f"p50 {p50(stops):.0f} ms, longest {max(stops)} ms",
            "<= 300 ms", f"{len(stops)} moves")
        check_median("storage live migration, the guest's stop", stops, 1500)
        took = {}
        for job in job_times(t.lab.hosts):
            took.setdefault(job.action, []).append(job.ended - job.began)
        row("storage live migration, its actions",
            ", ".join(f"{action} {p50(took[action]):.0f} ms" for action in ("mirror", "resume", "delete")), "", "p50")


def sparse_and_reflinks(pairs):
    with Disks(nodes=1, volumes=["ext4", "ext4", "xfs"]) as t:
        reflinks(t, pairs)
        sparse(t, pairs)


def sparse(t, pairs):
    """VMs that run, and then the same that are off."""
    for name, size in (("wide", 10 * GIB), ("full", GIB + 8)):
        t.writer(name, disks=1, size_mib=size, data_mib=GIB)
    for state in ("running", "off"):
        one, other = turns("vol2", "vol1"), turns("vol2", "vol1")
        compare(f"10 GiB with 1 GiB of data, {state}",
                *alternate(pairs, lambda: move(t, "wide", "--storage", one()),
                           lambda: move(t, "full", "--storage", other())), "1.0 x", "for 1 GiB")
        if pairs % 2:
            for name in ("wide", "full"):
                move(t, name, "--storage", "vol1")
        for name in ("wide", "full"):
            t.ctl("vm", "stop", name, "--force")


def reflinks(t, pairs):
    """Two volumes on one XFS."""
    t.host("node1").run("mkdir", "/srv/vol3/twin")
    t.ctl("volume", "add", "twin", "--type", "directory", "--source", "/srv/vol3/twin")
    idle = t.guest("idle1", volume=3, data_mib=4 * GIB, moves=True)
    t.ctl("vm", "add", idle.xml)
    to = turns("twin", "vol3")
    times = [timed(lambda: move(t, "idle1", "--storage", to())) for _ in range(pairs)]
    row("a VM that is off, 4 GiB, on a file system with reflinks",
        f"p50 {p50(times):.0f} ms, longest {max(times):.0f} ms", "< 1000 ms", f"{pairs} moves")
