"""The module clusterd.cluster.cluster."""

from __future__ import annotations

import os
import pathlib
import shlex

from ..module_utils.clusterctl import Failure, Json, Task, options, own_node_name

DOCUMENTATION = r"""
module: cluster
short_description: Create a cluster, or add hosts to it
description:
  - Runs C(clusterctl cluster setup) if the target host is in no cluster, or if an earlier setup was interrupted.
    Otherwise runs C(clusterctl cluster join) for each host that is missing.
  - Never removes a node. Fails if the cluster exists but has no quorum.
  - For a setup or join, root needs SSH access from the target host to the new hosts. The role
    C(clusterd.cluster.setup) arranges this.
options:
  name:
    description: The cluster's name.
    type: str
    required: true
  nodes:
    description: The cluster's hosts. The target host always belongs to the cluster.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: The host's name, without its domain.
        type: str
        required: true
      address:
        description: The name or address by which SSH reaches the host. The default is I(name).
        type: str
      configured:
        description: Set this to false to repeat the join of a host that the cluster already lists.
        type: bool
        default: true
  networks:
    description: For a new cluster, the subnets of corosync's links. By default, up to two that all hosts share.
    type: list
    elements: str
    default: []
  roles:
    description: For a new cluster, networks with their roles, such as C(10.9.0.0/24=migration+storage).
    type: list
    elements: str
    default: []
  address:
    description: For a new cluster, its floating IP address.
    type: str
  force:
    description: Continue even if the validation of the hosts fails.
    type: bool
    default: false
  ssh_config:
    description: An SSH configuration file on the target host, to use instead of root's.
    type: path
extends_documentation_fragment: clusterd.cluster.common
"""

EXAMPLES = r"""
- name: Form a cluster of this host and two others
  clusterd.cluster.cluster:
    name: prod
    nodes:
      - name: node2
      - name: node3
        address: 10.0.0.13
"""

RETURN = r"""
added:
  description: The names from I(nodes) that were set up or added.
  returned: success
  type: list
  elements: str
"""

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "nodes": {"type": "list", "elements": "dict", "default": [], "options": {
        "name": {"type": "str", "required": True},
        "address": {"type": "str"},
        "configured": {"type": "bool", "default": True},
    }},
    "networks": {"type": "list", "elements": "str", "default": []},
    "roles": {"type": "list", "elements": "str", "default": []},
    "address": {"type": "str"},
    "force": {"type": "bool", "default": False},
    "ssh_config": {"type": "path"},
}


def use_ssh_config(task: Task, path: str) -> None:
    """The setup finds ssh through PATH, so a wrapper can add the option."""
    wrapper = pathlib.Path(task.module.tmpdir, "bin", "ssh")
    command = shlex.join([task.module.get_bin_path("ssh", required=True), "-F", path])
    wrapper.parent.mkdir(exist_ok=True)
    wrapper.write_text(f'#!/bin/sh\nexec {command} "$@"\n', encoding="utf-8")
    wrapper.chmod(0o700)
    task.module.run_command_environ_update = {"PATH": f"{wrapper.parent}:{os.environ['PATH']}"}


def configure(task: Task, *words: str) -> None:
    for host in task.change("cluster", *words).get("hosts", []):
        for note in host.get("notes") or []:
            task.module.warn(f"{host['host']}: manual step required: {note}")


def set_up(task: Task, nodes: list[Json]) -> None:
    params = task.params
    given = options({"networks": ",".join(params["networks"]) or None, "roles": ",".join(params["roles"]) or None,
                     "address": params["address"], "force": params["force"]})
    others = [node["address"] or node["name"] for node in nodes if node["name"] != own_node_name()]
    configure(task, "setup", *given, "--", params["name"], *others)


def is_created(task: Task) -> bool:
    """False if the setup has not finished, or the daemon is not running. A repeated setup fixes both."""
    try:
        cluster = task.query("status")["cluster"]
    except Failure:
        return False
    if cluster["index"] > 0 and not cluster["quorate"]:
        raise Failure(f"the cluster has no quorum: {cluster['problem']} (hint: clusterctl quorum)")
    return bool(cluster["index"] > 0)


def converge(task: Task) -> None:
    name, nodes = task.params["name"], task.params["nodes"]
    membership = task.membership()
    if membership is not None and membership["cluster"] != name:
        raise Failure(f"this host belongs to cluster '{membership['cluster']}', not to '{name}'")

    if task.params["ssh_config"] and not task.check_mode:
        use_ssh_config(task, task.params["ssh_config"])
    members = [node["name"] for node in membership["nodes"]] if membership else []
    if membership is None or not is_created(task):
        founders = [node for node in nodes if membership is None or node["name"] in members]
        set_up(task, founders)
        joining = [node for node in nodes if node not in founders]
        added = nodes
    else:
        added = joining = [node for node in nodes if node["name"] not in members or not node["configured"]]
    for node in joining:
        configure(task, "join", *options({"force": task.params["force"]}), "--", node["address"] or node["name"])

    task.result["added"] = [node["name"] for node in added]
    task.show_difference({"nodes": sorted(members)}, {"nodes": sorted({*members, *task.result["added"]})})


if __name__ == "__main__":
    Task(ARGUMENTS).run(converge)
