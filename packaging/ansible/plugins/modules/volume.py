"""The module clusterd.cluster.volume."""

from __future__ import annotations

from ..module_utils.clusterctl import SECRET_ASSIGNMENT, Failure, Json, Task, options

DOCUMENTATION = r"""
module: volume
short_description: Add or remove a shared volume
description:
  - The storage must already be mounted or attached on every host.
  - Only the zone of an existing volume can be changed, so the task fails if the volume differs otherwise.
options:
  name:
    description: The volume's name.
    type: str
    required: true
  state:
    description: Whether the volume exists. A removal keeps the files, and fails while a VM uses the volume.
    type: str
    choices: [present, absent]
    default: present
  type:
    description: The kind of storage; see C(clusterctl volume add --help).
    type: str
    choices: [directory, device, network, exclusive]
    default: directory
  source:
    description: The storage's path, or an address such as C(rbd:POOL). Required for I(state=present).
    type: str
  secret_uuid:
    description: For I(type=network), the UUID of the libvirt secret that holds the key.
    type: str
  agents:
    description:
      - For I(type=exclusive), the OCF agents that mount the volume, each followed by its C(KEY=VALUE) parameters.
      - These appear on a command line, so passwords are refused. Add such a volume with M(clusterd.cluster.config).
    type: list
    elements: str
    default: []
  zone:
    description: The zone that the storage fails with, or C(none). By default, it is not changed.
    type: str
extends_documentation_fragment: clusterd.cluster.common
"""

EXAMPLES = r"""
- name: Add an NFS share that all hosts have mounted
  clusterd.cluster.volume:
    name: vol1
    source: /mnt/vol1

- name: Add a LUN that one node mounts at a time
  clusterd.cluster.volume:
    name: lun7
    type: exclusive
    source: /dev/mapper/lun7
    agents: [ocf:heartbeat:Filesystem, device=/dev/mapper/lun7, fstype=xfs]
"""

RETURN = r"""
volume:
  description: The output of C(clusterctl --json volume show), or null if the volume does not exist.
  returned: success
  type: dict
"""

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "type": {"type": "str", "choices": ["directory", "device", "network", "exclusive"], "default": "directory"},
    "source": {"type": "str"},
    "secret_uuid": {"type": "str", "no_log": False},
    "agents": {"type": "list", "elements": "str", "default": []},
    "zone": {"type": "str"},
}


def add(task: Task, wanted: Json) -> None:
    words = []
    for word in wanted["agents"]:
        if SECRET_ASSIGNMENT.search(word):
            raise Failure(f"agent parameter '{word.split('=')[0]}' seems to contain a secret, which all users could "
                          "see on the command line; add the volume with the module clusterd.cluster.config")
        words += [word] if "=" in word else ["--agent", word]
    task.show_difference({}, wanted)
    given = options({key: wanted[key] for key in ("type", "source", "secret")})
    task.change("volume", "add", task.params["name"], *given, *words)


def converge(task: Task) -> None:
    params, name = task.params, task.params["name"]
    volume = task.find("volume", name)
    if params["state"] == "absent":
        if volume is not None:
            task.show_difference({"type": volume["type"], "source": volume["source"]}, {})
            task.change("--yes", "volume", "remove", name)
    else:
        wanted = {"type": params["type"], "source": params["source"].rstrip("/"), "secret": params["secret_uuid"],
                  "agents": params["agents"]}
        if volume is None:
            add(task, wanted)
        elif differing := [key for key, value in wanted.items() if (volume.get(key) or None) != (value or None)]:
            raise Failure(f"volume '{name}' exists with a different {' and '.join(differing)}, which cannot be "
                          f"changed; add a new volume and move the disks: clusterctl volume drain {name} --to VOLUME")
        task.set_zone(volume or {}, "volume", "set", name)
    task.result["volume"] = task.find("volume", name)
    if task.result["volume"] is not None:
        task.result["volume"].pop("agents", None)  # they may contain passwords


if __name__ == "__main__":
    Task(ARGUMENTS, required_if=[("state", "present", ("source",))]).run(converge)
