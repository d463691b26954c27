"""Compares `vm clone` with `cp --reflink` on XFS."""

import os
import shutil
import time

from figures import p50
from vms import Cluster

VOLUME = "/var/lib/clusterd/volumes/vol1"


def measure(pairs, gib):
    with Cluster(nodes=2, volumes=["xfs"]) as t:
        t.wait_volume(2)
        host = t.host("node1")
        with open(host.file(f"{VOLUME}/image.raw"), "wb") as file:
            block = os.urandom(1 << 20)
            file.writelines(block for _ in range(int(gib * 1024)))
            os.fsync(file.fileno())
        t.ctl("vm", "create", "base", "--image", f"{VOLUME}/image.raw", deadline_s=600)
        disk = t.ctl("vm", "show", "base")["disks"][0]

        def seconds(*command):
            begin = time.monotonic()
            host.run(*command, deadline_s=600)
            took = time.monotonic() - begin
            t.ctl("vm", "remove", "new", check=False)
            shutil.rmtree(host.file(f"{VOLUME}/new"), ignore_errors=True)
            host.file(f"{VOLUME}/copy").unlink(missing_ok=True)
            host.run("sync", "-f", VOLUME, deadline_s=600)
            return took

        commands = ("cp", "--reflink", disk, f"{VOLUME}/copy"), ("clusterctl", "vm", "clone", "base", "new")
        times = [[seconds(*command) for command in commands] for _ in range(pairs)]
        bare, ours = (p50(column) for column in zip(*times))
        print(f"{gib} GiB: vm clone {ours:.2f} s, cp --reflink {bare:.3f} s, limit {1.1 * bare + 2:.2f} s")
