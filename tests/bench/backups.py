"""Compares a full backup and a restore with `qemu-img convert` and a sync, and measures their peak memory."""

import os
import shutil
import tempfile
import threading
import time
from pathlib import Path

from figures import p50
from vms import Cluster


def memory_mib(namespace):
    """The resident memory of the host's programs that copy."""
    pages = 0
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if (process / "comm").read_text().strip() in ("disks", "qemu-nbd", "qemu-img") and \
                    os.readlink(process / "ns/pid") == namespace:
                pages += int((process / "statm").read_text().split()[1])
        except OSError:
            pass  # it has exited
    return pages * os.sysconf("SC_PAGE_SIZE") >> 20


def timed(host, sources, *command):
    """Returns the seconds and the peak MiB of a command whose source files are not cached."""
    namespace = host.run("readlink", "/proc/self/ns/pid").stdout.strip()
    samples, done = [0], threading.Event()

    def watch():
        while not done.wait(0.5):
            samples.append(memory_mib(namespace))

    for source in sources:
        with open(source, "rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    threading.Thread(target=watch, daemon=True).start()
    begin = time.monotonic()
    host.run(*command, deadline_s=1800)
    done.set()
    return time.monotonic() - begin, max(samples)


def measure_pair(t, folder, disk):
    host, target = t.host("node1"), folder / "backups"
    source = [host.file(disk)]
    target.mkdir()
    bare = timed(host, source, "sh", "-c", f"qemu-img convert -U -O qcow2 {disk} {target}/copy && sync {target}/copy")
    (target / "copy").unlink()
    backup = timed(host, source, "clusterctl", "vm", "backup", "base", "--to", str(target))
    restore = timed(host, target.glob("*/*.qcow2"), "clusterctl", "vm", "restore", str(target), "--name", "new")
    t.ctl("vm", "remove", "new")
    shutil.rmtree(folder / "volume/new")
    shutil.rmtree(target)
    return bare, backup, restore


def measure(pairs, gib):
    # The lab's own volumes are too small, and their loop devices would cache the data twice.
    with tempfile.TemporaryDirectory(dir="/tmp") as name, Cluster(nodes=1) as t:
        folder, host = Path(name), t.host("node1")
        folder.chmod(0o755)
        (folder / "volume").mkdir()
        (folder / "random").write_bytes(os.urandom(1 << 20))
        host.run("mount", "--bind", f"{folder}/volume", f"{folder}/volume")
        t.ctl("volume", "add", "bench", "--source", f"{folder}/volume")
        mib = int(gib * 1024)
        host.run("truncate", "-s", f"{mib}M", f"{folder}/empty.raw")
        t.ctl("vm", "create", "base", "--image", f"{folder}/empty.raw",
              "--storage", "bench", "--memory", "64M", "--network", "none")
        disk = t.ctl("vm", "show", "base")["disks"][0]
        writes = (f"--cmd=write -q -s {folder}/random {at}M {min(64, mib - at)}M" for at in range(0, mib, 64))
        host.run("qemu-io", "--nocache", *writes, disk, deadline_s=1800)
        t.ctl("vm", "start", "base")
        columns = list(zip(*(measure_pair(t, folder, disk) for _ in range(pairs))))
        bare = p50([seconds for seconds, _ in columns[0]])
        print(f"{gib} GiB, limit {1.3 * bare + 2:.2f} s")
        for title, column in zip(("qemu-img convert and sync", "vm backup", "vm restore"), columns):
            times, memory = zip(*column)
            print(f"  {title}: {p50(times):.2f} s ({min(times):.2f} to {max(times):.2f}), "
                  f"ratio {p50(times) / bare:.2f}, {max(memory)} MiB")
