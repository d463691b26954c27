"""The views of clusterctl, for the test views-agree. Each function reads one on the node of a Knowledge, and yields
what it shows beside the truth."""

import datetime
import json
import math
import re
import time

from views_truth import NAS_VOLUME, VOLUMES, Fact, each, only

SLACK_S = 1  # between the cluster's clock and the test's
REPORT_S = 10  # from a QEMU's start until the cluster has recorded it, on a busy machine
NODE_MEMBERS = ("state", "mode", "last_known_state")
VM_MEMBERS = ("state", "node", "last_known_state", "unknown_reason", "tags")


class Unreadable(Exception):
    """The view shows an error, as it may while a daemon starts."""


def output(known, *words):
    done = known.site.host(known.node).run("clusterctl", *words, check=False, deadline_s=60)
    if done.returncode != 0:
        raise Unreadable(f"exit {done.returncode}: {done.stderr.strip() or done.stdout.strip()}")
    return done.stdout


def document(known, *words):
    return json.loads(output(known, "--json", *words))


def by_name(objects):
    return {one["name"]: one for one in objects}


def seconds(text):
    return text and datetime.datetime.fromisoformat(text).timestamp()


def clock(moment):
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(moment))


# ---- status ----

def status_json(known):
    site, status = known.site, document(known, "status")
    vms = {vm["name"]: vm | {"tags": sorted(vm.get("tags") or [])} for vm in status["vms"]}
    yield Fact("quorum", status["cluster"]["quorate"], known.has_quorum)
    yield from each("node", only(NODE_MEMBERS, by_name(status["nodes"])), known.nodes)
    yield from each("VM", only(VM_MEMBERS, vms), known.vms)
    if site.is_connected():
        yield Fact("operations", status["operations"], [])
        yield from each("nodes of volume", {one["name"]: sorted(one["nodes"]) for one in status["volumes"]}, {
            volume: [name for name in known.reachable if (volume, name) != (NAS_VOLUME, site.without_storage)]
            for volume in VOLUMES})


def table(text, title):
    """The rows, by their first cell, of the table whose first column has that title."""
    head, *lines = re.search(rf"^{title}  .*(\n\S+  .*)*", text, re.MULTILINE)[0].splitlines()
    columns = {match[0]: match.start() for match in re.finditer(r"\S+( \S+)*", head)}
    ends = [*list(columns.values())[1:], None]
    return {line.split()[0]: {name: line[begin:end].strip() for (name, begin), end in zip(columns.items(), ends)}
            for line in lines}


def state_in_text(state, whole=None):
    """The members of `status --json` that a STATE stands for. The last known state is in the WHOLE text around it."""
    last_known = re.search(r"(?:\(was|last known:) ([\w-]+)", whole or state)
    return {"state": re.match(r"[\w-]*", state)[0].replace("suspended", "paused"),
            "last_known_state": last_known and last_known[1]}


def status_text(known):
    text = output(known, "status")
    nodes = {name: state_in_text(row["STATE"]) | {"mode": row["MODE"]} for name, row in table(text, "NODE").items()}
    vms = {name: state_in_text(row["STATE"]) | {"node": None if row["NODE"] == "-" else row["NODE"]}
           for name, row in table(text, "VM").items()}
    yield Fact("quorum", "NO QUORUM" not in text.splitlines()[0], known.has_quorum)
    yield from each("node", nodes, known.nodes)
    yield from each("VM", vms, only(("state", "last_known_state", "node"), known.vms))


def forecasts(known):
    """Nothing can restart without quorum. A refusal to answer promises nothing."""
    if known.has_quorum:
        return
    for name in known.nodes:
        loss = known.site.ctl("explain", "node", name, "--if-lost", node=known.node, check=False)
        yield Fact("restarts promised", {one["vm"]: one["to"] for one in loss.get("failovers", []) if one["to"]}, {},
                   f"if {name} is lost")
    quorum = known.site.ctl("quorum", node=known.node, check=False)
    yield Fact("restarts promised", [one["title"] for one in quorum.get("forecasts") or []
                                     if one["outcome"] in ("restart", "takeover")], [], "by clusterctl quorum")


# ---- metrics ----

def samples(text, metric):
    """The labels and the value of each."""
    return [(dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value))
            for labels, value in re.findall(rf"^{metric}{{(.*)}} (\S+)$", text, re.MULTILINE)]


def labels_set(text, metric, label):
    """By node: the LABEL of its sample that is 1."""
    return {labels["node"]: labels[label] for labels, value in samples(text, metric) if value}


def vms_with(text, metric, value):
    return sorted(labels["vm"] for labels, shown in samples(text, metric) if shown == value)


def metrics(known):
    """Of the nodes that reach each other, only one reports the whole cluster."""
    text = output(known, "metrics")
    yield Fact("quorum", [value for _, value in samples(text, "clusterd_quorate")], [known.has_quorum])
    if not samples(text, "clusterd_vms"):
        return
    states = {name: node["state"] for name, node in known.nodes.items()}
    yield from each("node", labels_set(text, "clusterd_node_state", "state"), states)
    yield Fact("VM counts", {labels["state"]: value for labels, value in samples(text, "clusterd_vms") if value},
               known.vm_counts())
    if not known.has_quorum:
        yield Fact("samples of clusterd_vm_up", samples(text, "clusterd_vm_up"), [])
        yield Fact("restarts promised", vms_with(text, "clusterd_vm_can_fail_over", 1), [])
        return
    yield from each("mode", labels_set(text, "clusterd_node_mode", "mode"),
                    {name: node["mode"] for name, node in known.nodes.items()})
    up = sorted(name for name, vm in known.vms.items() if vm["state"] == "running")
    yield Fact("VMs that are up", vms_with(text, "clusterd_vm_up", 1), up)
    yield Fact("VMs that are down", vms_with(text, "clusterd_vm_up", 0),
               sorted(vm.name for vm in known.site.vms if vm.wanted == "running" and vm.name not in up))


def metrics_of_all(knowledge):
    reporters = [known.node for known in knowledge if samples(output(known, "metrics"), "clusterd_vms")]
    for group in {tuple(known.reachable) for known in knowledge}:
        yield Fact("number of nodes that report the cluster", len({*group} & {*reporters}), 1, f"of {' '.join(group)}")


# ---- the recovery report ----

def reports(entry, outage):
    """Whether a VM's entry in the report is that of the outage."""
    lost, up = seconds(entry["lost"]), seconds(entry["up"])
    if entry["vm"] not in outage.vm.names or not outage.noticed.contains(lost, SLACK_S):
        return False
    if outage.up is None:
        return up is None and entry["state"] != "up"
    return (entry["state"], entry["to"]) == ("up", outage.host) and lost <= up and \
        outage.up - SLACK_S <= up <= outage.up + REPORT_S


def describe(outage):
    end = f"up at {clock(outage.up)} on {outage.host}" if outage.up else "stopped" if outage.is_over else "still down"
    return f"down after {clock(outage.noticed.begin)}, {end}"


def brief(entry):
    return {key: entry[key] for key in ("vm", "state", "lost", "up", "to")}


def recovery_report(known):
    return document(known, "events", "--recoveries", "--since", clock(known.site.began))


def is_hidden(outage, gaps):
    """A node that was off for long gets a snapshot instead of the events, and says so."""
    return any((seconds(row["gap"]["from"]) or 0) <= (outage.up or math.inf) + REPORT_S and
               outage.noticed.begin <= (seconds(row["gap"]["until"]) or math.inf) + SLACK_S for row in gaps)


def outages_in(report, known):
    """Each outage has one entry. A VM of unknown state may have another, and nothing else has."""
    entries = [entry | {"incomplete": recovery.get("incomplete")} for recovery in reversed(report["recoveries"])
               for entry in recovery["vms"] + recovery.get("displaced", [])]
    for outage in known.site.outages:
        entry = next((entry for entry in entries if reports(entry, outage)), None)
        if entry:
            entries.remove(entry)
        elif (outage.is_known or known.has_quorum) and not is_hidden(outage, report.get("gaps", [])):
            yield Fact("outage", [brief(entry) for entry in entries if entry["vm"] in outage.vm.names] or "nothing",
                       describe(outage), outage.vm.name)
    unknown = [name for name, vm in known.vms.items() if vm["state"] == "unknown"]
    yield Fact("entries without an outage", [brief(entry) for entry in entries if not entry["incomplete"] and
                                             (entry["up"] or entry["vm"] not in unknown)], [])


def recoveries(known):
    report = recovery_report(known)
    yield from outages_in(report, known)
    for recovery in report["recoveries"]:
        vms, subject = recovery["vms"], f"{recovery['vm'] or recovery['node']} at {recovery['lost']}"
        if not vms and not recovery.get("room_for"):
            faults = known.site.troubles[recovery["node"]]
            yield Fact("failure of a node", True, any(fault.contains(seconds(recovery["lost"]), SLACK_S)
                                                      for fault in faults), subject)
        elif vms and all(entry["up"] for entry in vms):
            yield Fact("end of a recovery", recovery["ended"], max(entry["up"] for entry in vms), subject)
        elif any(entry["state"] == "waiting" for entry in vms):
            yield Fact("end of a recovery", recovery["ended"], None, subject)


# ---- events ----

def read_events(known, since):
    return [json.loads(line) for line in output(known, "--json", "events", "--since", clock(since)).splitlines()]


def is_in_gap(rows, index):
    return any(row["gap"]["first_index"] <= index <= row["gap"]["last_index"] for row in rows if row.get("gap"))


def events_of_all(knowledge, since):
    """Rows keep coming, so a node need not have those after its last one. But it has the rows of all commands."""
    trails = {known.node: read_events(known, since) for known in knowledge}
    every = {row["index"]: row for rows in trails.values() for row in rows if row["kind"] != "missing"}
    for node, rows in trails.items():
        own = {row["index"]: row for row in rows if row["kind"] != "missing"}
        last = max(own, default=0)
        due = [index for index in every if index in own or (index < last and not is_in_gap(rows, index))]
        yield from each(f"row on {node}", own, {index: every[index] for index in due})
        for kind, period in knowledge[0].site.events:
            if period.begin >= since:
                found = [index for index, row in every.items()
                         if row["kind"] == kind and period.contains(seconds(row["time"]), SLACK_S)]
                yield Fact(f"command on {node}", any(index in own or is_in_gap(rows, index) for index in found), True,
                           f"{kind} at {clock(period.begin)} has a row")


OF_EACH_NODE = {"status --json": status_json, "status": status_text, "metrics": metrics, "forecasts": forecasts,
                "events --recoveries": recoveries}
