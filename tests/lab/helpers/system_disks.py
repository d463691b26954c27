"""Helpers for tests of slow and hung system disks (A18), in a stand-in lab with watchdogs."""

import time

from trial import check, wait_until
from lablib import standin

HANG_S = 900
STORE = [f"/var/lib/clusterd/clusterd.{one}" for one in ("db", "db-wal", "mark")]


def start_one_vm_on_each_host(t):
    """Each VM has its host's name with the prefix `vm-`."""
    t.wait_volume(len(t.lab.hosts))
    t.ctl("option", "set", "no_quorum=keep", "no_quorum_timeout_ms=30000")  # stand-in labs raise it
    for host in t.lab.hosts:
        t.ctl("vm", "add", standin.write_vm(t.lab, f"vm-{host.name}", 1024))
        t.ctl("vm", "start", f"vm-{host.name}", "--node", host.name)
    wait_until("all watchdogs are armed",
               lambda: all(t.ctl("node", "show", host.name).get("takeover_ms") for host in t.lab.hosts), 30)


def _delay_calls(host, threads, calls, seconds, paths=()):
    targets = [f"-p {one}" for one in threads] + [f"-P {one}" for one in paths]
    host.run("sh", "-c", f"setsid strace -o /dev/null {' '.join(targets)} -e trace={calls} "
             f"-e inject={calls}:delay_enter={seconds}s </dev/null >/dev/null 2>&1 & echo $! >/run/strace.pid")
    wait_until("strace is attached", lambda: all(
        "TracerPid:\t0" not in host.run("cat", f"/proc/{one}/status").stdout for one in threads), 20)


def hang_main_thread(host):
    """Until end_delay(). The thread that feeds the watchdog keeps running."""
    _delay_calls(host, [host.services()["clusterd"][1]], "poll,ppoll", HANG_S)


def delay_fsyncs(host, seconds):
    """Delays each fsync of the host's journal, until end_delay()."""
    threads = host.run("ls", f"/proc/{host.services()['clusterd'][1]}/task").stdout.split()
    _delay_calls(host, threads, "fsync,fdatasync", seconds, STORE)


def end_delay(host):
    host.run("sh", "-c", "kill -KILL $(cat /run/strace.pid)")


def wait_for_problem(t, code, about, deadline_s=60):
    """All running hosts report it."""
    wait_until(f"all nodes report {code}", lambda: all(
        [one["about"] for one in t.problems(code, host.name)] == [about] for host in t.lab.running_hosts()),
        deadline_s, 1)


def voters(t, ask):
    return {one["name"] for one in t.ctl("quorum", node=ask, check=False).get("members", []) if one["votes"]}


def crash_forecast(t, victim, ask):
    return next(one for one in t.ctl("quorum", node=ask)["forecasts"]
                if one["event"] == "host-crash" and victim in one["nodes"])


def changes_of_vms(t, since):
    return [one for one in t.lab.audit(history=True)["history"] if one["time"] > since]


def check_no_vm_stopped(t, since, but_on):
    stopped = [one for one in changes_of_vms(t, since) if one["what"] == "gone" and one["host"] != but_on]
    check(not stopped, f"no VM of a running host has stopped: {stopped}")


def check_failover(t, victim, ask):
    """Crashes a host. Its VM restarts within three times the forecast, and no other VM stops. Returns its new host."""
    forecast_s, since = crash_forecast(t, victim, ask)["after_ms"] / 1000, time.time()
    t.host(victim).crash()
    start = wait_until("the VM restarts", lambda: [
        one for one in changes_of_vms(t, since) if one["vm"] == f"vm-{victim}" and one["what"] == "running"],
        3 * forecast_s, 1)[0]
    t.note(f"the VM runs on {start['host']} after {start['time'] - since:.0f} s; the forecast was {forecast_s:.0f} s")
    time.sleep(max(0, since + 40 - time.time()))  # a lease that nothing renews has expired by then
    check_no_vm_stopped(t, since, victim)
    return start["host"]
