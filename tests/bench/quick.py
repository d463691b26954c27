"""The downtime of a quick migration, compared with saving the VM first."""

import contextlib
import functools
import itertools
import os
import pathlib
import threading
import time
from collections.abc import Iterator

import released
from downtimes import SMALL_MIB, downtime_ms, wait_for_lock_test
from figures import compare, p50, row
from storage import alternate, move, turns
from trial import Guest
from lablib.shell import run
from vms import Cluster

FULL_MIB = (512, 1024, 2048)
SYSTEM_MIB = 96
RATE = 10  # MiB that it changes each second
# REQ-Q4: each link's bytes per second, and the downtimes in seconds that were published for Hyper-V by MiB of memory.
LINKS = {"1 GbE": (125_000_000, {512: 8, 1024: 16, 2048: 32, 4096: 64, 8192: 120}),
         "2 Gb FC": (250_000_000, {512: 4, 1024: 8, 2048: 16, 4096: 32, 8192: 64}),
         "4 Gb FC": (500_000_000, {512: 2, 1024: 4, 2048: 8, 4096: 16, 8192: 32})}
SIZES = list(LINKS["1 GbE"][1])


def idle(pairs):
    """A small idle VM, against `vm stop --save` and `vm start`."""
    with Cluster(nodes=2) as t:
        guest = t.add("web1", node="node1", memory=SMALL_MIB)
        guest.wait_boots(1, 200)
        wait_for_lock_test(t)
        target = turns("node2", "node1")

        def migrate():
            move(t, "web1", "--quick", "--to", target())

        def save_and_start():  # in one shell, so that the lab adds no delay between the commands
            commands = f"clusterctl vm stop web1 --save && clusterctl vm start web1 --node {target()}"
            t.host("node1").run("sh", "-c", commands, deadline_s=300)

        compare(f"quick migration of an idle {SMALL_MIB} MiB VM, downtime",
                *alternate(pairs, migrate, save_and_start, lambda action: downtime_ms(guest, action)),
                "<= 0.35 x", "vm stop --save and vm start")


def quick(pairs):
    """Busy VMs of several sizes, against quick_method=cold."""
    with Cluster(nodes=2) as t:
        wait_for_lock_test(t)
        for full in FULL_MIB:
            guest = full_guest(t, f"full{full}", full)
            target = turns("node2", "node1")

            def measure(method, guest=guest, target=target):
                t.ctl("option", "set", f"quick_method={method}")
                return downtime_ms(guest, lambda: move(t, guest.name, "--quick", "--to", target()))

            compare(f"quick migration, {full} MiB in use, downtime", *alternate(pairs, "warm", "cold", measure),
                    "<= 0.2 x", "saved first")
            t.ctl("vm", "stop", guest.name, "--force")


def full_guest(t: Cluster, name: str, mib: int) -> Guest:
    guest = t.add(name, node="node1", memory=SYSTEM_MIB, ballast_mib=mib, dirty_rate=RATE)
    guest.wait_boots(1, 600)
    return guest


def first_and_later(runs: int, sizes: list[int], commit: str | None) -> None:
    """In each run, a new VM of each size migrates twice. In a drain, nearly every quick migration is a VM's first."""
    times: dict[int, tuple[list[float], list[float]]] = {mib: ([], []) for mib in sizes}
    with released.cluster(commit, nodes=2) as t:
        wait_for_lock_test(t)
        for number, mib in itertools.product(range(runs), sizes):
            guest = full_guest(t, f"full{mib}-{number}", mib)
            for values, target in zip(times[mib], ("node2", "node1")):
                time.sleep(2)  # lets the guest's boot, or the previous migration, finish its writes
                values.append(downtime_ms(guest, functools.partial(move, t, guest.name, "--quick", "--to", target)))
            print(f"  {guest.name}: {times[mib][0][-1]} ms, then {times[mib][1][-1]} ms", flush=True)
            t.ctl("vm", "stop", guest.name, "--force")
    for mib in sizes:
        compare(f"first quick migration, {mib} MiB, downtime", *times[mib], "<= 1.2 x", "in the second")
    for mib in sizes[1:]:
        compare(f"first quick migration, {mib} MiB, downtime", times[mib][0], times[sizes[0]][0], "<= 2 x",
                f"with {sizes[0]} MiB")


@contextlib.contextmanager
def throttled(device: str, rate: int) -> Iterator[None]:
    """Limits reads and writes of the lab's loop device to RATE bytes per second each. Needs cgroup v1's blkio."""
    number = pathlib.Path("/sys/block", os.path.basename(device), "dev").read_text(encoding="ascii").strip()

    def limit(value: int) -> None:
        for way in ("read", "write"):
            pathlib.Path(f"/sys/fs/cgroup/blkio/blkio.throttle.{way}_bps_device").write_text(f"{number} {value}",
                                                                                             encoding="ascii")
    limit(rate)
    try:
        yield
    finally:
        limit(0)


@contextlib.contextmanager
def uncached_restore(t: Cluster, target: str) -> Iterator[None]:
    """The lab's hosts share one page cache. Drops the saved state from it as soon as TARGET begins to restore."""
    done = threading.Event()

    def watch() -> None:
        with open(t.host(target).dir / "log/clusterd.log", encoding="utf-8", errors="replace") as log:
            log.seek(0, os.SEEK_END)
            while "(restore '" not in log.read() and not done.wait(0.005):
                pass
        for path in t.host(target).file("/srv/vol1/.clusterd").glob("*.save*"):
            with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield
    finally:
        done.set()
        watcher.join()


def mib_read_and_written(device: str) -> tuple[int, int]:
    fields = pathlib.Path("/sys/block", os.path.basename(device), "stat").read_text(encoding="ascii").split()
    return int(fields[2]) // 2048, int(fields[6]) // 2048


def migrate_on_link(t: Cluster, guest: Guest, target: str, rate: int) -> tuple[float, int, int]:
    """Returns the downtime in seconds, and the MiB that were read from and written to the volume."""
    device, = t.lab.volume_devices()
    before = mib_read_and_written(device)
    with throttled(device, rate), uncached_restore(t, target):
        ms = downtime_ms(guest, functools.partial(move, t, guest.name, "--quick", "--to", target))
    read, written = (now - old for now, old in zip(mib_read_and_written(device), before))
    return ms / 1000, read, written


def dump_seconds(t: Cluster, guest: Guest) -> float:
    """How long libvirt alone needs to write the paused guest's memory to the volume, without a limit."""
    host, path = t.host(t.vm(guest.name)["node"]), "/srv/vol1/memory.dump"
    begin = time.monotonic()
    host.run("sh", "-c", f"virsh dump {guest.name} {path} && sync {path}", deadline_s=600)
    seconds = time.monotonic() - begin
    host.file(path).unlink()
    return seconds


def on_links(sizes: list[int]) -> None:
    """Guests with full memory on a volume as slow as a storage link, beside the published times."""
    with Cluster(nodes=2) as t:
        wait_for_lock_test(t)
        run("losetup", "--direct-io=on", *t.lab.volume_devices())  # or this machine caches the storage's side too
        for mib in sizes:
            guest = full_guest(t, f"full{mib}", mib)
            targets = turns("node2", "node1")
            for link, (rate, published) in LINKS.items():
                runs: dict[str, list[tuple[float, int, int]]] = {"cold": [], "auto": []}
                for _, method in itertools.product(range(3 if mib <= 2048 else 1), runs):
                    t.ctl("option", "set", f"quick_method={method}")
                    runs[method].append(migrate_on_link(t, guest, targets(), rate))
                for method, results in runs.items():
                    seconds, read, written = map(p50, zip(*results))
                    row(f"quick migration, {mib} MiB, {link}, {method}",
                        f"{seconds:.1f} s: {seconds / published[mib]:.2f} x published",
                        f"<= {1.0 if method == 'cold' else 0.15} x", f"{written} MiB written, {read} MiB read")
            row(f"virsh dump, {mib} MiB, no limit", f"{dump_seconds(t, guest):.1f} s", "", "")
            t.ctl("vm", "stop", guest.name, "--force")
