"""What the tests of a cluster shutdown share: a stand-in for systemd, and three VMs that depend on each other."""

import contextlib
import datetime
import threading
import time

from keeping import start_without_os
from vms import check, play_systemd, wait_until

WANTED = "/run/poweroff-wanted"
BROKEN = "/run/poweroff-fails"
SYSTEMCTL = f"""#!/bin/sh
case $* in
*poweroff) if [ -e {BROKEN} ]; then echo "Failed to power off system" >&2; exit 1; fi; : >{WANTED} ;;
is-system-running) if [ -e {WANTED} ]; then echo stopping; else echo running; fi ;;
*) exit 1 ;;
esac
"""
CHAIN = ("db", "app", "web")  # in start order


class Systemd:
    """Shuts each host down when it calls `systemctl poweroff`, as long as `obeys` is set."""

    def __init__(self, t, slow_s=0):
        self.t, self.slow_s = t, slow_s
        self.obeys = threading.Event()
        self.obeys.set()
        self.asked, self.threads = {}, []
        for host in t.lab.running_hosts():
            if t.lab.stand_in:  # play_systemd() would hide the stand-in's libraries in /usr/lib
                host.run("sh", "-ec", "mkdir -p /run/systemd/system /run/usr/bin; cat >/run/usr/bin/systemctl; "
                         "chmod +x /run/usr/bin/systemctl; "
                         "mount -t overlay -o ro,lowerdir=/run/usr/bin:/usr/bin bin /usr/bin", input=SYSTEMCTL)
            else:
                play_systemd(host, SYSTEMCTL)
            self.threads.append(threading.Thread(target=self._serve, args=(host, host.pid()), daemon=True))
            self.threads[-1].start()

    def _serve(self, host, pid):
        wanted = host.file(WANTED)
        while host.pid() == pid and not wanted.exists():
            time.sleep(0.1)
        if host.pid() == pid:
            self.asked[host.name] = time.time()
            self.obeys.wait()
        if host.pid() == pid:
            said = host.run("/usr/libexec/clusterd/drain-on-shutdown", check=False, deadline_s=200)
            self.t.note(f"{host.name} shuts down: {said.stdout}{said.stderr}")
            for service in ("clusterd", "corosync"):
                host.service(service, "stop")
            time.sleep(self.slow_s)  # a watchdog that is still armed resets the host meanwhile
            host.shutdown()

    def wait_all_off(self, deadline_s=120):
        wait_until("all hosts are off", lambda: not any(one.is_alive() for one in self.threads), deadline_s)
        check(not self.t.lab.running_hosts(), "no host is running")


def shut_down(t, name, *options):
    """Runs the command on that host to its end. Returns its exit status and all its output."""
    said = t.host(name).run("clusterctl", "--yes", "cluster", "shutdown", *options, check=False, deadline_s=200)
    t.note(f"{name}: status {said.returncode}\n{said.stdout}{said.stderr}")
    return said.returncode, said.stdout + said.stderr


def start_chain(t, nodes, timeout_ms):
    """These guests ignore the power button, so each takes most of its timeout to stop."""
    vms = [start_without_os(t, name, node) for name, node in zip(CHAIN, nodes)]
    for first, name in zip(("", *CHAIN), CHAIN):
        t.ctl("vm", "set", name, f"start_after={first}", f"stop_timeout_ms={timeout_ms}")
    return vms


def libvirt_log(t, name, what):
    """The (time, line) of these entries in all hosts' logs of the VM, oldest first."""
    found = []
    for host in t.lab.hosts:
        with contextlib.suppress(FileNotFoundError):
            for line in (host.dir / f"log/libvirt/qemu/{name}.log").read_text(encoding="utf-8").splitlines():
                if f"+0000: {what}" in line:
                    found.append((datetime.datetime.fromisoformat(line[:23] + "+00:00").timestamp(), line))
    return sorted(found)


def stopped_at(t, name):
    return libvirt_log(t, name, "shutting down")[-1][0]


def check_stop_order(t, names=CHAIN, apart_s=0):
    times = [stopped_at(t, name) for name in names]
    check(all(first - later > apart_s for first, later in zip(times, times[1:])),
          f"{names} stopped in reverse order: {times}")


def check_start_order(t, names=CHAIN):
    times = [libvirt_log(t, name, "starting up")[-1][0] for name in names]
    check(times == sorted(times), f"{names} started in order: {times}")


def wait_running(t, names, ask="node1", deadline_s=150):
    wait_until(f"{', '.join(names)} run", lambda: all(t.vm(name, ask).get("state") == "running" for name in names),
               deadline_s, 0.5)


def events(t, ask="node1"):
    return t.host(ask).run("clusterctl", "events", "--since", "1h").stdout
