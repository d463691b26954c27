"""The plans of make_room: their speed, and their result against CBC's optimum. room.c runs the core.

Needs the package coinor-cbc.
"""
import json
import pathlib
import re
import subprocess
import tempfile
from typing import Any

from balancing import BUILD
from figures import row

CLUSTERS = 60
Cluster = dict[str, Any]  # hosts, the mib of each, and vms with mib, priority, and their node before and after


def play(*words: object) -> list[Cluster]:
    out = subprocess.run([BUILD / "tests/bench/room", *map(str, words)], check=True, capture_output=True, text=True)
    return [json.loads(line) for line in out.stdout.splitlines()]


def maximize(goal: list[str], limits: list[str], variables: list[str]) -> int:
    with tempfile.TemporaryDirectory() as work:
        model, solution = pathlib.Path(work, "model.lp"), pathlib.Path(work, "solution")
        lines = ["Maximize", " + ".join(goal), "Subject To", *limits, "Binaries", *variables, "End", ""]
        model.write_text("\n".join(lines))
        subprocess.run(["cbc", model, "sec", "5", "solve", "solution", solution], check=True, capture_output=True)
        found = re.search(r"objective value\s+(\S+)", solution.read_text())
        assert found
        return round(abs(float(found[1])))


def optimum(cluster: Cluster) -> tuple[int, int]:
    """The most high-priority VMs that can run, if any VM may move. Then the fewest VMs that must be shut down, so that
    those of the lost node run which run with clusterd."""
    nodes, vms = range(1, cluster["hosts"] + 1), list(enumerate(cluster["vms"]))
    variables = [f"x{i}_{n}" for i, _ in vms for n in nodes]
    runs = {i: " + ".join(f"x{i}_{n}" for n in nodes) for i, _ in vms}
    limits = [" + ".join(f"{vm['mib']} x{i}_{n}" for i, vm in vms) + f" <= {cluster['mib']}" for n in nodes]
    limits += [f"{text} <= 1" for text in runs.values()]
    high = [runs[i] for i, vm in vms if vm["priority"] == 3]
    ran = [runs[i] for i, vm in vms if vm["before"]]
    served = [f"{runs[i]} = 1" for i, vm in vms if vm["after"] and (not vm["before"] or vm["priority"] == 3)]
    return maximize(high, limits, variables) if high else 0, len(ran) - maximize(ran, limits + served, variables)


def against_optimum() -> None:
    clusters = [play(seed)[0] for seed in range(1, CLUSTERS + 1)]
    best = [optimum(cluster) for cluster in clusters]
    vms = [vm for cluster in clusters for vm in cluster["vms"]]
    high = sum(vm["priority"] == 3 and vm["after"] != 0 for vm in vms)
    displaced = sum(vm["before"] != 0 and vm["after"] == 0 for vm in vms)
    row(f"high-priority VMs that run, in {CLUSTERS} clusters", f"{high}; CBC: {sum(b[0] for b in best)}", "")
    row("VMs that stay displaced", f"{displaced}; CBC: {sum(b[1] for b in best)}", "")


def measure() -> None:
    for run in play():
        row(f"first decision, 64 nodes, {run['case']}",
            f"{run['auto_ms']} ms with a plan of {run['steps']} steps; {run['off_ms']} ms with make_room=off; "
            f"{run['vms']} VMs", "< 100 ms")
    against_optimum()
