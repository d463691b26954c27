"""Clusters of a released version, and their upgrade to this one while VMs run (A13)."""

import contextlib
import json
import shutil
import sqlite3
import tempfile
import time

import older
from vms import check, wait_until
from lablib import cluster  # vms knows where it is

FILES = {**older.DAEMON, **older.AGENTS}
OLD_CTL = f"{older.PLACE}/clusterctl"
GAP_MS = 5000  # longer than any migration's, shorter than a restart


def old_ctl(host, *words):
    return json.loads(host.run(OLD_CTL, "--json", "--yes", *words, deadline_s=60).stdout)


def same_vms(old, new):
    """What the released version says of its VMs, this one says as well."""
    return [{key: vm.get(key) for key in was} for was, vm in zip(old["vms"], new["vms"], strict=True)] == old["vms"]


def inspect(host, node):
    """What `clusterctl validate` asks a node through the cluster."""
    command = f"echo '{{}}' | clusterctl _host inspect {node}"
    return json.loads(host.run("sh", "-c", command, check=False, deadline_s=60).stdout)


def move(t, one, target, ask):
    since = time.time()
    done = t.ctl("vm", "migrate", one.name, "--to", target, node=ask)["operation"]
    check(done["kind"] == "live-migrate" and done["state"] == "done", done)
    t.moved(one, since, target, gap_ms=GAP_MS)


def replace_cluster(t, tree, files):
    """The lab's cluster is created again, with these files of a release's build."""
    t.ctl("disarm")  # no watchdog may reset a host meanwhile
    for host in t.lab.hosts:
        older.install(host, tree, files)
        older.forget(host)
    t.host("node1").run("rm", "-r", "/srv/vol1/.clusterd")  # it says that the volume belongs to the forgotten cluster
    for host in t.lab.hosts:
        host.service("clusterd", "start")
    cluster.configure(t.lab)
    t.wait_nodes("online")
    t.wait_volume()


def level_of(t, ask="node1"):
    return t.status(ask)["cluster"]["feature_level"]


def problems(t, ask="node1"):
    return {problem["code"]: problem for problem in t.status(ask)["problems"]}


def log_of(host):
    return (host.dir / "log/clusterd.log").read_text(encoding="utf-8", errors="replace")


def snapshot_of(host):
    """Reads a copy of the journal, because the daemon locks it."""
    with tempfile.TemporaryDirectory() as copy:
        for path in host.file("/var/lib/clusterd").glob("clusterd.db*"):
            shutil.copy(path, copy)
        with contextlib.closing(sqlite3.connect(f"{copy}/clusterd.db")) as db:
            return b"".join(data for data, in db.execute("SELECT data FROM blob ORDER BY idx DESC LIMIT 1"))


def wait_for_snapshots(hosts):
    """A snapshot's first number is its feature level."""
    wait_until("each node has a snapshot of the current level", lambda: all(
        int.from_bytes(snapshot_of(host)[:4], "little") == older.CURRENT_LEVEL for host in hosts), 10)


def check_undisturbed(vms):
    for one in vms:
        seen = one.evidence()
        check(seen["lives"] == 1, f"{one.name} was never restarted: {seen}")
        check(one.hosts() and seen["longest_gap_ms"] < GAP_MS, f"{one.name} has kept running: {seen}")


def from_release(t, tree, level):
    """Upgrades node by node. Checks that both versions work together, that each clusterctl works with each daemon, and
    that a node can be downgraded until the level rises. tree: the build of the release; level: its feature level."""
    replace_cluster(t, tree, FILES)
    for host in t.lab.hosts:
        older.put(host, tree, "clusterctl")
    web1, web2 = vms = [t.add("web1", node="node1"), t.add("web2", node="node2")]
    for one in vms:
        one.wait_boots(1)
    t.ctl("rule", "add", "apart", "web1", "web2")
    check(old_ctl(t.host("node2"), "status")["vms"] == t.ctl("status", node="node2")["vms"], "both say the same")
    t.note("three nodes of the released version, configured by today's clusterctl, with two VMs")

    node3 = t.host("node3")
    older.remove(node3, FILES)
    node3.service("clusterd", "start")
    t.wait_nodes("online")
    t.note("node3 is upgraded")
    move(t, web1, "node3", ask="node1")  # from the released version to this one, by its coordinator
    old_ctl(node3, "vm", "set", "web1", "restart_limit=7")
    check(t.ctl("vm", "show", "web1")["settings"]["restart_limit"] == "7", "old clusterctl, new daemon")

    older.remove(t.host("node1"), FILES)
    t.host("node1").service("clusterd", "start")
    t.wait_nodes("online", ask="node3")
    t.note("node1 is upgraded")
    t.host("node2").service("clusterd", "restart")  # it is no coordinator then
    t.wait_nodes("online", ask="node3")
    check(t.leader("node3") != "node2", "today's version leads, a released one follows")
    check("result" in inspect(node3, "node1"), "nodes of this version answer each other")
    check("result" in inspect(node3, "node2"), "the release answers this version")
    move(t, web1, "node1", ask="node2")
    old_ctl(t.host("node2"), "option", "set", "migrations_per_node=3")
    t.same_everywhere([host.name for host in t.lab.hosts])

    older.install(node3, tree, FILES)  # as long as one node is of the released version, others can go back to it
    node3.service("clusterd", "start")
    t.wait_nodes("online")
    wait_until("it knows what happened", lambda: same_vms(t.status("node3"), t.status()), 10)
    check(not node3.file("/var/lib/clusterd/aside").exists(), "what this version has stored the released one reads")
    check(t.status()["cluster"]["feature_level"] == level, t.status()["cluster"])
    t.note("node3 is back at the released version")

    for name in ("node3", "node2"):
        older.remove(t.host(name), FILES)
        t.host(name).service("clusterd", "start")
        t.wait_nodes("online", ask="node1")
    wait_until("the level has risen", lambda: t.status()["cluster"]["feature_level"] == older.CURRENT_LEVEL, 10)
    t.same_everywhere([host.name for host in t.lab.hosts])
    wait_for_snapshots(t.lab.hosts)
    wait_until("the volume has a nonce", lambda: t.ctl("volume", "show", "vol1")["nonce"] > 0, 30)
    wait_until("volumes and fence devices are verified, and the new defaults are announced",
               lambda: [problem["code"] for problem in t.status()["problems"]] == ["defaults-will-change"], 30)
    t.note("all are upgraded")

    for one in vms:
        seen = one.evidence()
        check(seen["lives"] == 1, f"{one.name} was never restarted: {seen}")
        check(seen["longest_gap_ms"] < 60000, f"{one.name} was never left paused: {seen}")
    check(all(host.bmc.power() == "on" for host in t.lab.hosts), "nothing was fenced")
