"""The module clusterd.cluster.witness."""

from __future__ import annotations

from ..module_utils.clusterctl import Task

DOCUMENTATION = r"""
module: witness
short_description: Add, move or remove the disk witness
description:
  - The witness is a vote on shared storage. A cluster of two hosts needs it to survive the failure of a host.
options:
  location:
    description: A volume's name, or the path of a LUN. Required for I(state=present).
    type: str
  state:
    description: Whether the cluster has a witness. It cannot be moved or removed while quorum depends on it.
    type: str
    choices: [present, absent]
    default: present
  zone:
    description: The zone that the witness fails with, or C(none). By default, it is not changed.
    type: str
extends_documentation_fragment: clusterd.cluster.common
"""

EXAMPLES = r"""
- name: Keep a third vote on the NFS share
  clusterd.cluster.witness:
    location: vol1
"""

RETURN = r"""
witness:
  description: The witness as in C(clusterctl --json quorum), or null if there is none.
  returned: success
  type: dict
"""

ARGUMENTS = {
    "location": {"type": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "zone": {"type": "str"},
}


def converge(task: Task) -> None:
    witness = task.query("quorum").get("witness") or {}
    current = witness.get("volume") or witness.get("device")
    wanted = task.params["location"] if task.params["state"] == "present" else None
    task.show_difference({"location": current}, {"location": wanted})
    if current not in (None, wanted):
        task.change("--yes", "quorum", "witness", "remove")
    if wanted not in (None, current):
        task.change("quorum", "witness", "add", str(wanted))
    if wanted is not None:
        task.set_zone(witness if wanted == current else {}, "quorum", "witness", "set")
    task.result["witness"] = task.query("quorum").get("witness")


if __name__ == "__main__":
    Task(ARGUMENTS, required_if=[("state", "present", ("location",))]).run(converge)
