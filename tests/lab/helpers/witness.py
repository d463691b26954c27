"""Helpers for tests of the disk witness (A12)."""

from trial import check, wait_until

FILE = "clusterd-witness"


def add_witness(t, volume="vol1", node="node1"):
    """It has its vote when clusterctl is back, and corosync counts it soon."""
    seen = t.ctl("quorum", "witness", "add", volume, node=node)["witness"]
    check(seen["state"] in ("votes", "idle"), f"the witness is as it should be: {seen}")
    if seen["state"] == "votes":
        wait_until("corosync counts it on all nodes", lambda: all(map(device_votes, t.lab.running_hosts())), 20)
    t.note(f"the witness is there: {seen['state']}")


def device_votes(host):
    """Whether corosync has its vote on this host."""
    return "Qdevice" in host.run("corosync-quorumtool", "-s", check=False).stdout


def votes(t, node="node1"):
    """Those that are here, and all."""
    seen = t.ctl("quorum", node=node, check=False)
    return seen.get("votes"), seen.get("expected_votes")


def witness(t, node="node1"):
    return t.ctl("quorum", node=node, check=False).get("witness") or {}
