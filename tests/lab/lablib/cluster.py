"""What an operator would configure first: fencing and the shared volumes, through clusterctl."""

import concurrent.futures
import json

from .shell import LabError, wait_until

DEVICES_AT_ONCE = 8
FAILED, REFUSED = 1, 4  # exit statuses of clusterctl


class CommandFailed(LabError):
    """The cluster has refused a command, or its operation has failed. A timeout or a lost daemon is not this."""


def ctl(host, *words, check=True, deadline_s=60):
    """clusterctl --json on HOST; returns what it printed, parsed. An error object is returned only without CHECK."""
    done = host.run("clusterctl", "--json", "--yes", *words, check=False, deadline_s=deadline_s)
    try:
        answer = json.loads(done.stdout) if done.stdout.strip() else {}
    except ValueError as error:
        raise LabError(f"clusterctl {' '.join(map(str, words))}: not JSON: {done.stdout!r}") from error
    if check and done.returncode != 0:
        what = answer.get("error", {})
        kind = CommandFailed if done.returncode in (FAILED, REFUSED) else LabError
        raise kind(f"clusterctl {' '.join(map(str, words))}: exit {done.returncode}: "
                   f"{what.get('message') or done.stderr.strip() or done.stdout.strip()}")
    return answer


def quorate(host):
    return ctl(host, "status", check=False).get("cluster", {}).get("quorate")


def configure(lab, report=lambda text: None):
    first = lab.any_host()
    wait_until("the cluster decides (clusterctl status)", lambda: quorate(first), lab.deadline_s(30),
               0.5 if lab.large else 0.05)
    report("clusterd is quorate")

    def add_fence_device(host):
        ctl(first, "fence", "add", f"ipmi-{host.name}", "--agent", "fence_ipmilan", "--nodes", host.name,
            *host.bmc.fence_parameters())
        ctl(first, "fence", "test", f"ipmi-{host.name}", deadline_s=lab.deadline_s(60))

    with concurrent.futures.ThreadPoolExecutor(DEVICES_AT_ONCE if lab.large else 1) as pool:
        list(pool.map(add_fence_device, lab.hosts[:lab.settings["nodes"]]))
    report("added and tested the fence devices")
    if lab.stand_in:  # its VMs cannot be saved, and read nothing when they boot
        ctl(first, "option", "set", "quick_priority=none", "starts_per_volume=0")
    if lab.large:  # its corosync needs up to 21 s to detect a crash, and 10 s more to report quorum
        ctl(first, "option", "set", "no_quorum_timeout_ms=120000")
    for number in range(1, len(lab.volumes) + 1):
        ctl(first, "volume", "add", f"vol{number}", "--type", "directory", "--source", f"/srv/vol{number}")
