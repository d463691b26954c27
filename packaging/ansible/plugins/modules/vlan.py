"""The module clusterd.cluster.vlan."""

from __future__ import annotations

from ..module_utils.clusterctl import Failure, Json, Task, options

DOCUMENTATION = r"""
module: vlan
short_description: Give every node a bridge on a VLAN, or remove it
description:
  - An existing VLAN cannot be changed, so the task fails if the VLAN differs.
options:
  name:
    description: The name of the bridge, which VMs use as their network.
    type: str
    required: true
  state:
    description: Whether the VLAN exists. A removal fails while a VM uses it.
    type: str
    choices: [present, absent]
    default: present
  id:
    description: The VLAN ID. Required for I(state=present).
    type: int
  parent:
    description: The interface that carries the tagged frames on every node. Required for I(state=present).
    type: str
  force:
    description: Accept a parent bridge with guests, which can then enter the VLAN by tagging their frames.
    type: bool
    default: false
extends_documentation_fragment: clusterd.cluster.common
"""

EXAMPLES = r"""
- name: Add VLAN 20
  clusterd.cluster.vlan:
    name: dmz
    id: 20
    parent: bond1
"""

RETURN = r"""
vlan:
  description: The VLAN's element of C(clusterctl --json network vlan list), or null if it does not exist.
  returned: success
  type: dict
"""

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "id": {"type": "int"},
    "parent": {"type": "str"},
    "force": {"type": "bool", "default": False},
}
KEYS = ("id", "parent")


def find(task: Task) -> Json | None:
    vlans: list[Json] = task.query("network", "vlan", "list")["vlans"]
    return next((vlan for vlan in vlans if vlan["name"] == task.params["name"]), None)


def converge(task: Task) -> None:
    name, vlan = task.params["name"], find(task)
    current = {key: vlan[key] for key in KEYS} if vlan else {}
    wanted = {key: task.params[key] for key in KEYS} if task.params["state"] == "present" else {}
    if current and wanted and current != wanted:
        raise Failure(f"VLAN '{name}' exists with ID {current['id']} on {current['parent']}, which cannot be changed; "
                      "add a VLAN with another name, and move the VMs to it")
    task.show_difference(current, wanted)
    if wanted and not current:
        task.change("network", "vlan", "add", name, *options({**wanted, "force": task.params["force"]}))
    elif current and not wanted:
        task.change("network", "vlan", "remove", name)
    task.result["vlan"] = find(task)


if __name__ == "__main__":
    Task(ARGUMENTS, required_if=[("state", "present", KEYS)]).run(converge)
