"""The module clusterd.cluster.node."""

from __future__ import annotations

from ..module_utils.clusterctl import Task, options

DOCUMENTATION = r"""
module: node
short_description: Drain or resume a node, or set its zone
description:
  - A drain moves all VMs to other nodes. The task fails if a VM stays on the node; run it again to retry.
options:
  name:
    description: The node's name.
    type: str
    required: true
  state:
    description: A drained node has no VMs and accepts none.
    type: str
    choices: [drained, active]
  zone:
    description: The room, rack or power feed that the node can fail with, or C(none). By default, it is not changed.
    type: str
  method:
    description: Use this kind of migration for all VMs. By default, the cluster chooses for each VM.
    type: str
    choices: [live, quick]
  blocked:
    description: What the drain does with a VM that cannot be migrated normally. The default leaves it on the node.
    type: str
    choices: [wait, quick, shutdown]
  by:
    description: Finish the drain within this time, such as C(10m), by using quick migration where necessary.
    type: str
  failback:
    description: When the VMs return to a resumed node. By default they do not.
    type: str
    choices: [now, later, "no"]
extends_documentation_fragment: clusterd.cluster.common
"""

EXAMPLES = r"""
- name: Reboot the hosts one at a time
  hosts: clusterd
  serial: 1
  become: true
  tasks:
    - name: Move the VMs away
      clusterd.cluster.node:
        name: "{{ ansible_facts.hostname }}"
        state: drained
    - name: Reboot
      ansible.builtin.reboot:
    - name: Move the VMs back, once the node has rejoined
      clusterd.cluster.node:
        name: "{{ ansible_facts.hostname }}"
        state: active
        failback: now
      register: resumed
      until: resumed is succeeded
      retries: 30
"""

RETURN = r"""
node:
  description: The output of C(clusterctl --json node show).
  returned: success
  type: dict
"""

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["drained", "active"]},
    "zone": {"type": "str"},
    "method": {"type": "str", "choices": ["live", "quick"]},
    "blocked": {"type": "str", "choices": ["wait", "quick", "shutdown"]},
    "by": {"type": "str"},
    "failback": {"type": "str", "choices": ["now", "later", "no"]},
}


def drain(task: Task) -> None:
    params = task.params
    words = ["node", "drain", params["name"], *options({
        "live": params["method"] == "live", "quick": params["method"] == "quick", "blocked": params["blocked"],
        "by": params["by"]})]
    task.preview(*words)
    task.result["changed"] = True  # even a drain that fails has closed the node
    task.change(*words)


def converge(task: Task) -> None:
    name = task.params["name"]
    node = task.query("node", "show", name)
    state = task.params["state"] or node["mode"]
    task.show_difference({"state": node["mode"]}, {"state": state})
    task.set_zone(node, "node", "set", name)
    if node["mode"] != state and state == "drained":
        drain(task)
    elif node["mode"] != state:
        task.change("node", "resume", name, *options({"failback": task.params["failback"]}))
    task.result["node"] = task.query("node", "show", name)


if __name__ == "__main__":
    Task(ARGUMENTS).run(converge)
