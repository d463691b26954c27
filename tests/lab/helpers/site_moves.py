"""Helpers for the tests and the benchmark of `vm migrate --to-site --live`."""

import re

from sites import Command, arrived, check, wait_until

MOVE = ("vm", "migrate", "web1", "--to-site")
# Without KVM, the memory must be no multiple of 256 KiB (lablib/guest.py: ODD). The other site drops a VM's own QEMU
# arguments, so the hosts' QEMU takes 8 KiB away.
WRAPPER = r"""#!/bin/bash
arguments=("${@/#128/131064k}")
arguments=("${arguments[@]/#size=131072k/size=131064k}")
exec /usr/bin/qemu-system-x86_64 "${arguments[@]/\"size\":134217728/\"size\":134209536}"
"""
PLANT = """set -e
mkdir /run/tools
cat >/run/tools/qemu-system-x86_64
chmod 755 /run/tools/qemu-system-x86_64
mount --bind /run/tools /usr/local/sbin"""


def allow_live(site):
    if not site.lab.kvm:
        site.host("node1").run("sh", "-c", PLANT, input=WRAPPER)


def memory_files(site):
    volume = site.host("node1").file("/srv/vol1")
    return [*volume.glob("replicas/*/*/memory.*"), *volume.glob(".clusterd/*.save*")]


def begin(paris, berlin):
    """A live migration whose memory is on its way."""
    command = Command(paris, *MOVE, "berlin", "--live")
    command.until("memory arrives", lambda: any(file.stat().st_size > 4 << 20 for file in memory_files(berlin)))
    return command


def begin_pause(paris, berlin):
    """A live migration in which QEMU has paused the guest."""
    command = begin(paris, berlin)
    still, = paris.host("node1").file("/srv/vol1").glob(".clusterd/replica/*/still")
    command.until("QEMU waits for the last disk writes", lambda: still.read_text() != "0")
    return command


def stays(paris, berlin, guest, command):
    status, output = command.wait()
    paris.note(output)
    check(status != 0, output)
    wait_until("it runs in Paris", lambda: paris.vm("web1")["state"] == "running" and guest.ticking()
               and paris.ctl("replica", "show", "web1")["state"] != "leaving", 90, 0.5)
    check(guest.evidence()["lives"] == 1 and berlin.vm("web1") == {}, "it has neither booted nor moved")
    wait_until("no memory file is left", lambda: not memory_files(paris) + memory_files(berlin), 20)
    wait_until("replication works", lambda: paris.ctl("replica", "show", "web1")["state"] == "ok", 60, 0.5)
    return output


def move(guest, source, target, *words):
    """The guest at TARGET, and for how many seconds neither site's collector has heard it."""
    here = arrived(target, guest)
    command = Command(source, *MOVE, *words)
    wait_until("it runs there", here.ticking, 180, 0.05)
    pause = guest.evidence()["last_tick_ms_ago"] / 1000
    status, output = command.wait()
    target.note(f"{output}measured pause: {pause:.1f} s")
    check(status == 0 and "with its memory" in output, output)
    told = float(re.search(r"downtime ([0-9.]+) s", output)[1])
    check(abs(told - pause) < 3, f"the reported downtime of {told} s is the real one")
    check(here.evidence()["boots"] == 1 and not guest.ticking(), "it has not booted, and runs at one site")
    return here, pause
