"""`vm import` against a bare `qemu-img convert` of the same disk to the same volume."""

import os
import time

from figures import p50
from foreign import write_ova, write_ovf
from trial import run
from vms import Cluster

MIB = 1 << 20
TARGET = "/srv/vol1/bare.qcow2"


def write_sources(directory, mib):
    """Half of the disk is data that compresses to about half, like a system's files."""
    with open(directory / "raw", "wb") as disk:
        for _ in range(mib):
            disk.write(os.urandom(MIB // 2).hex().encode())
        disk.truncate(2 * mib * MIB)
    for name, *form in (("disk1.vmdk", "vmdk", "-o", "subformat=streamOptimized"), ("disk.vhdx", "vhdx"),
                        ("disk.qcow2", "qcow2")):
        run("qemu-img", "convert", "-f", "raw", "-O", *form, directory / "raw", directory / name, deadline_s=900)
    (directory / "raw").unlink()
    os.link(directory / "disk1.vmdk", directory / "stream.vmdk")
    write_ovf(directory, "bench", "disk1.vmdk", 2 * mib * MIB)
    write_ova(directory)
    os.sync()


def seconds(host, *command):
    begin = time.monotonic()
    host.run(*command, deadline_s=900)
    return time.monotonic() - begin


def compare(t, source, bare_source):
    """Returns the times of the bare copy, of that with the fsync that `vm import` includes, and of `vm import`."""
    host = t.host("node1")
    bare = seconds(host, "qemu-img", "convert", "-O", "qcow2", bare_source, TARGET)
    durable = bare + seconds(host, "sync", TARGET)
    host.run("rm", TARGET)
    os.sync()
    ours = seconds(host, "clusterctl", "vm", "import", source, "--name", "bench", "--network", "br0")
    disks = t.ctl("vm", "show", "bench")["disks"]
    t.ctl("--yes", "vm", "remove", "bench")
    host.run("rm", *disks)
    os.sync()
    return bare, durable, ours


def measure(runs, mib=1024):
    with Cluster(nodes=2) as t:
        t.wait_volume(2)
        directory = t.host("node1").file(f"/tmp/clusterd-bench-import-{os.getpid()}")
        directory.mkdir()
        try:
            write_sources(directory, mib)
            print(f"{mib} MiB of data, medians of {runs} pairs\n")
            print("source      qemu-img  + fsync  vm import  goal: 1.1 x (with fsync) + 2 s")
            for source, bare_source in (("vm.ova", "stream.vmdk"), ("disk.vhdx",) * 2, ("disk.qcow2",) * 2):
                paths = [f"/tmp/{directory.name}/{name}" for name in (source, bare_source)]
                bare, durable, ours = map(p50, zip(*(compare(t, *paths) for _ in range(runs))))
                print(f"{source:10} {bare:7.1f} s {durable:6.1f} s {ours:8.1f} s {1.1 * durable + 2:6.1f} s")
        finally:
            run("rm", "-rf", directory)
