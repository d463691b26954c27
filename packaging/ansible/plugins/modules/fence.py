"""The module clusterd.cluster.fence."""

from __future__ import annotations

from ..module_utils.clusterctl import SECRET_ASSIGNMENT, Failure, Json, Task, options

DOCUMENTATION = r"""
module: fence
short_description: Add, change or remove a fence device
description:
  - A device that differs is replaced in one step, so its nodes can always be fenced.
options:
  name:
    description: The device's name.
    type: str
    required: true
  state:
    description: Whether the device exists.
    type: str
    choices: [present, absent]
    default: present
  agent:
    description: The fence agent, such as C(fence_ipmilan). Required for I(state=present).
    type: str
  nodes:
    description: The nodes that the device can fence. Required for I(state=present).
    type: list
    elements: str
  level:
    description: Lower levels are tried first, and all devices of a level are used together.
    type: int
  parameters:
    description:
      - The agent's parameters; C(clusterctl fence describe AGENT) lists them. C(KEY.NODE) sets a key for one node.
      - Parameters that are listed neither here nor in I(secrets) are removed from the device.
    type: dict
    default: {}
  secrets:
    description: The secret parameters, such as C(password). They appear in no log and on no command line.
    type: dict
    default: {}
  test:
    description: Query a device that is new or not verified, and fail if it does not work. Nothing is powered off.
    type: bool
    default: true
extends_documentation_fragment: clusterd.cluster.common
"""

EXAMPLES = r"""
- name: Add the BMC of node1
  clusterd.cluster.fence:
    name: ipmi1
    agent: fence_ipmilan
    nodes: [node1]
    parameters: {ip: 10.0.1.11, username: admin, lanplus: 1, cipher: 3}
    secrets:
      password: "{{ vault_bmc_password }}"
"""

RETURN = r"""
fence:
  description: The device as in C(clusterctl --json fence list), or null if it does not exist.
  returned: success
  type: dict
"""

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "agent": {"type": "str"},
    "nodes": {"type": "list", "elements": "str"},
    "level": {"type": "int"},
    "parameters": {"type": "dict", "default": {}},
    "secrets": {"type": "dict", "default": {}, "no_log": True},
    "test": {"type": "bool", "default": True},
}
MASK = "********"


def find_device(task: Task) -> Json | None:
    return next((one for one in task.query("fence", "list")["fences"] if one["name"] == task.params["name"]), None)


def wanted_parameters(task: Task) -> dict[str, str]:
    for key in task.params["parameters"]:
        if SECRET_ASSIGNMENT.search(f"{key}=") or key in task.params["secrets"]:
            raise Failure(f"parameter '{key}' is a secret; list it only in 'secrets', which Ansible does not log")
    given = {**task.params["parameters"], **task.params["secrets"]}
    return {key: str(int(value) if isinstance(value, bool) else value)
            for key, value in given.items() if value is not None}


def stored_parameters(task: Task, device: Json) -> dict[str, str]:
    if MASK in device["parameters"].values():
        device = task.query("config", "export")["fences"][device["name"]]
    return dict(device["parameters"])


def summary(device: Json) -> Json:
    return {"agent": device["agent"], "nodes": sorted(device["nodes"]), "level": device["level"],
            "parameters": device["parameters"]}


def add_or_replace(task: Task, device: Json | None) -> None:
    params = task.params
    wanted, stored = wanted_parameters(task), stored_parameters(task, device) if device else {}
    before = summary(device) if device else {}
    shown = {key: before["parameters"][key] if stored.get(key) == value else
             f"{MASK} (new)" if key in params["secrets"] else value for key, value in wanted.items()}
    after = summary({**params, "level": params["level"] or before.get("level", 1), "parameters": shown})
    if before == after and wanted == stored:
        return
    task.show_difference(before, after)
    # --from-file cannot read an empty value.
    pairs = [f"--from-file={key}={task.private_file(value)}" if value else f"{key}=" for key, value in wanted.items()]
    given = options({"agent": params["agent"], "nodes": ",".join(params["nodes"]), "replace": device is not None,
                     "level": params["level"] or before.get("level")})
    task.change("fence", "add", params["name"], *given, *pairs)


def converge(task: Task) -> None:
    name, device = task.params["name"], find_device(task)
    if task.params["state"] == "present":
        add_or_replace(task, device)
        unverified = task.result["changed"] or (device is not None and device["unverified"])
        if task.params["test"] and unverified and not task.check_mode:
            task.query("fence", "test", name)
    elif device is not None:
        task.show_difference(summary(device), {})
        task.change("--yes", "fence", "remove", name)
    task.result["fence"] = find_device(task)


if __name__ == "__main__":
    Task(ARGUMENTS, required_if=[("state", "present", ("agent", "nodes"))]).run(converge)
