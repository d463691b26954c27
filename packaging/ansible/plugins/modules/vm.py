"""The module clusterd.cluster.vm."""

from __future__ import annotations

import os
from xml.etree import ElementTree

from ..module_utils.clusterctl import Failure, Json, Task, options
from ..module_utils.devices import device_changes
from ..module_utils.values import MIB, setting_text, size_mib

DOCUMENTATION = r"""
module: vm
short_description: Create, change, start, stop, migrate or remove a VM
description:
  - A missing VM is created from I(image), I(template), I(iso) or I(xml).
  - For an existing VM, only I(state), I(node), I(memory), I(cpus), I(settings), I(boot_order), I(disk_limits) and
    I(links) are changed.
    A different I(network), I(storage), I(disk) or I(firmware) gives a warning.
  - The module never confirms a risk for you. For example, a start from a disk that may be outdated fails.
options:
  name:
    description: The VM's name.
    type: str
    required: true
  state:
    description:
      - C(present) neither starts nor stops the VM. C(stopped) shuts the guest down; a saved VM stays saved.
      - C(absent) shuts the guest down and removes the VM from the cluster.
    type: str
    choices: [present, running, stopped, absent]
    default: present
  node:
    description:
      - The node that runs the VM, or that will start it. A VM on another node is migrated.
      - The cluster may move the VM later, for example in a failover. The next run then moves it back.
    type: str
  memory:
    description: The memory size, such as C(4G). A running VM may get it only at its next cold start.
    type: str
  cpus:
    description: The number of vCPUs. A running VM may get them only at its next cold start.
    type: int
  settings:
    description: The keys of C(clusterctl vm set --help), such as C(priority), C(tags) or C(notes).
      Other settings stay as they are.
    type: dict
    default: {}
  boot_order:
    description: The boot devices, each a disk such as C(vda), or an interface's MAC address or network.
    type: list
    elements: str
  disk_limits:
    description: For each disk, its C(bandwidth) per second and its C(iops). 0 removes a limit.
    type: dict
    default: {}
  links:
    description: For each interface, named by its MAC address or network, C(up) or C(down).
    type: dict
    default: {}
  image:
    description: Create the VM from a copy of this disk image on the target host.
    type: path
  template:
    description: Create the VM as a clone of this template.
    type: str
  linked:
    description: Store only the differences from I(template).
    type: bool
    default: false
  iso:
    description: Create the VM with an empty disk and this installation medium on the target host.
    type: path
  xml:
    description: Add the VM from this libvirt domain XML. Its disks must exist. It may contain passwords.
    type: str
  storage:
    description: The volume for a new VM's disks.
    type: str
  disk:
    description: The size of a new VM's first disk, such as C(20G).
    type: str
  network:
    description: The bridge or libvirt network of a new VM, or C(none).
    type: str
  address:
    description: A static address for a new VM, such as C(10.0.0.15/24,gateway=10.0.0.1,dns=10.0.0.53).
    type: str
  os:
    description: Selects the devices of a new VM. The default is C(linux).
    type: str
    choices: [linux, windows]
  firmware:
    description: The firmware of a new VM.
    type: str
    choices: [bios, uefi, secure-boot]
  user:
    description: The user that cloud-init creates in a new VM, for I(ssh_keys).
    type: str
  ssh_keys:
    description: Public SSH keys that may log in to a new VM.
    type: list
    elements: str
  user_data:
    description: cloud-init's user data for a new VM, instead of I(user) and I(ssh_keys). It may contain passwords.
    type: str
  remove_disks:
    description: With I(state=absent), also delete the VM's own disks.
    type: bool
    default: false
extends_documentation_fragment: clusterd.cluster.common
"""

EXAMPLES = r"""
- name: Make a template from a cloud image
  clusterd.cluster.vm:
    name: debian13
    image: /mnt/vol1/debian-13-genericcloud-amd64.qcow2
    network: br0
    settings: {template: true}

- name: Run a clone of it
  clusterd.cluster.vm:
    name: web1
    state: running
    template: debian13
    memory: 4G
    ssh_keys: ["{{ lookup('ansible.builtin.file', '~/.ssh/id_ed25519.pub') }}"]
    settings: {priority: high, stop_timeout_ms: 5m, tags: [web, prod]}
    disk_limits: {vda: {bandwidth: 100M, iops: 2000}}

- name: Add a VM from domain XML, on node2
  clusterd.cluster.vm:
    name: db1
    state: running
    node: node2
    xml: "{{ lookup('ansible.builtin.template', 'db1.xml.j2') }}"

- name: Delete a VM and its disks
  clusterd.cluster.vm:
    name: web1
    state: absent
    remove_disks: true
"""

RETURN = r"""
vm:
  description:
    - The output of C(clusterctl --json vm show), or null if the VM does not exist.
    - Its member C(next) lists the changes that wait for the next cold start.
  returned: success
  type: dict
"""

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["present", "running", "stopped", "absent"], "default": "present"},
    "node": {"type": "str"},
    "memory": {"type": "str"},
    "cpus": {"type": "int"},
    "settings": {"type": "dict", "default": {}},
    "boot_order": {"type": "list", "elements": "str"},
    "disk_limits": {"type": "dict", "default": {}},
    "links": {"type": "dict", "default": {}},
    "image": {"type": "path"},
    "template": {"type": "str"},
    "linked": {"type": "bool", "default": False},
    "iso": {"type": "path"},
    "xml": {"type": "str", "no_log": True},
    "storage": {"type": "str"},
    "disk": {"type": "str"},
    "network": {"type": "str"},
    "address": {"type": "str"},
    "os": {"type": "str", "choices": ["linux", "windows"]},
    "firmware": {"type": "str", "choices": ["bios", "uefi", "secure-boot"]},
    "user": {"type": "str"},
    "ssh_keys": {"type": "list", "elements": "str", "no_log": False},
    "user_data": {"type": "str", "no_log": True},
    "remove_disks": {"type": "bool", "default": False},
}
SOURCES = ("image", "template", "iso", "xml")
CREATE_OPTIONS = ("storage", "disk", "network", "address", "os", "firmware", "user")
EXCLUSIVE = [SOURCES, *(("xml", other) for other in (*CREATE_OPTIONS, "ssh_keys", "user_data"))]


def wanted_values(task: Task) -> dict[str, str]:
    """The arguments for `vm set`."""
    params = task.params
    values = {key: setting_text(key, value) for key, value in params["settings"].items()}
    if misplaced := {"memory", "cpus"} & values.keys():
        raise Failure(f"'{misplaced.pop()}' is an option of this module; move it out of 'settings'")
    if params["memory"] is not None:
        values["memory"] = str(size_mib(params["memory"]))
    if params["cpus"] is not None:
        values["cpus"] = str(params["cpus"])
    return values


def current_values(vm: Json) -> dict[str, str]:
    """The size is that of the next cold start, so that a pending change is not repeated."""
    values = {key: value or "" for key, value in vm["settings"].items()}
    domain = ElementTree.fromstring(vm.get("next_xml") or vm["xml"])
    memory, cpus = [*domain.findall("currentMemory"), *domain.findall("memory")][0], domain.find("vcpu")
    values["memory"] = str(size_mib((memory.text or "").strip() + memory.get("unit", "KiB")))
    values["cpus"] = "1" if cpus is None else cpus.get("current", cpus.text or "1").strip()
    return values


def validate_settings(task: Task, wanted: dict[str, str]) -> None:
    """The values are checked even if the VM does not exist."""
    if not wanted:
        return
    try:
        task.query("vm", "set", task.params["name"], *(f"{key}={value}" for key, value in wanted.items()), "--dry-run")
    except Failure as failure:
        if failure.code == "usage":
            raise


def create(task: Task) -> None:
    params, name = task.params, task.params["name"]
    if all(params[source] is None for source in SOURCES):
        raise Failure(f"VM '{name}' does not exist; to create it, give one of: {', '.join(SOURCES)}")
    if params["xml"] is not None:
        task.change("vm", "add", task.private_file(params["xml"]), f"--name={name}")
        return
    words = ["vm", "create", name, *options({
        **{key: params[key] for key in (*CREATE_OPTIONS, "iso", "linked", "memory", "cpus")},
        "image": os.path.abspath(params["image"]) if params["image"] else params["template"],
        "ssh-key": task.private_file("\n".join(params["ssh_keys"]) + "\n") if params["ssh_keys"] else None,
        "user-data": task.private_file(params["user_data"]) if params["user_data"] else None})]
    task.preview(*words)
    task.change(*words)


def is_down(vm: Json) -> bool:
    return vm["wanted"] in ("stopped", "saved") and vm["state"] in ("stopped", "saved")


def location(vm: Json) -> str | None:
    node: str | None = vm["node"] or vm["owner"]
    return node


def update(task: Task, vm: Json, wanted: dict[str, str]) -> tuple[Json, Json]:
    """Returns the values that differ, before and after. A stop comes first, and a start last."""
    name, state, node = task.params["name"], task.params["state"], task.params["node"]
    current = current_values(vm)
    if unknown := wanted.keys() - current.keys():
        raise Failure(f"'{unknown.pop()}' is not a VM setting; valid settings: {', '.join(vm['settings'])}")
    after = {key: value for key, value in wanted.items() if current[key] != value}
    pairs = [f"{key}={value}" for key, value in after.items()]
    starts = state == "running" and (vm["wanted"] != "running" or vm["state"] not in ("running", "migrating"))

    if state == "stopped" and not is_down(vm):
        task.change("vm", "stop", name)
        after["state"] = state
    if pairs:
        task.preview("vm", "set", name, *pairs)
        task.change("vm", "set", name, *pairs)
    for change in device_changes(task.params, ElementTree.fromstring(vm.get("next_xml") or vm["xml"])):
        task.preview(*change.command)
        task.change(*change.command)
        current[change.key], after[change.key] = change.before, change.after
    if node not in (None, location(vm)):
        after["node"] = node
        if not starts or vm["node"] is not None:
            task.change("vm", "migrate", name, f"--to={node}")
    if starts:
        task.change("vm", "start", name, *options({"node": node}))
        after["state"] = state
    before = {**current, "state": vm["state"], "node": location(vm)}
    return {key: before[key] for key in after}, after


def firmware_of(domain: ElementTree.Element) -> str:
    if domain.find("os[@firmware='efi']") is None and domain.find("os/loader[@type='pflash']") is None:
        return "bios"
    is_secure = any(domain.find(f"os/{path}") is not None
                    for path in ("loader[@secure='yes']", "firmware/feature[@name='secure-boot'][@enabled='yes']"))
    return "secure-boot" if is_secure else "uefi"


def warn_about_creation_options(task: Task, vm: Json) -> None:
    name, network, storage, size = (task.params[key] for key in ("name", "network", "storage", "disk"))
    domain = ElementTree.fromstring(vm.get("next_xml") or vm["xml"])
    networks = {source.get("network") or source.get("bridge") for source in domain.findall("devices/interface/source")}

    def warn(option: str, command: str) -> None:
        task.module.warn(f"VM '{name}' does not have {option}={task.params[option]}, because that option applies only "
                         f"to a new VM; to change the VM, use: clusterctl vm {command}")

    if network is not None and network.split(":")[-1] not in (networks or {"none"}):
        warn("network", "nic")
    if storage is not None and name not in (task.find("volume", storage) or {}).get("vm_names", []):
        warn("storage", f"migrate {name} --storage {storage}")
    if task.params["firmware"] not in (None, firmware_of(domain)):
        warn("firmware", "edit")
    first = next((target.get("dev") for target in domain.findall("devices/disk[@device='disk']/target")), None)
    actual = [-(-disk["size_bytes"] // MIB) for disk in vm.get("disk_usage", []) if disk["target"] == first]
    if size is not None and actual not in ([], [size_mib(size)]):
        warn("disk", "disk resize")


def remove(task: Task, vm: Json) -> None:
    name, disks = task.params["name"], task.params["remove_disks"]
    task.show_difference({"state": vm["state"], **({"disks": vm["disks"]} if disks else {})}, {"state": "absent"})
    if not is_down(vm):
        task.change("vm", "stop", name)
    task.change("--yes", "vm", "remove", name, *options({"disks": disks}))


def find_after_start(task: Task) -> Json | None:
    """Waits for a start in progress, because the next task may need the running VM."""
    vm = task.find("vm", task.params["name"], "--domain")
    starting = vm and vm["operation"] and vm["wanted"] == "running" and vm["state"] not in ("running", "migrating")
    if vm is None or not starting or task.check_mode or task.params["state"] != "running":
        return vm
    task.query("ops", "wait", vm["operation"])
    return task.find("vm", task.params["name"], "--domain")


def converge(task: Task) -> None:
    name, state, wanted = task.params["name"], task.params["state"], wanted_values(task)
    vm = find_after_start(task)
    if state == "absent":
        if vm is not None:
            remove(task, vm)
    elif vm is not None:
        warn_about_creation_options(task, vm)
        task.show_difference(*update(task, vm, wanted))
    else:
        task.show_difference({"state": "absent"}, {"state": state, **wanted})
        validate_settings(task, wanted)
        create(task)
        if not task.check_mode:
            update(task, task.query("vm", "show", "--domain", name), wanted)
    task.result["vm"] = task.find("vm", name)


if __name__ == "__main__":
    Task(ARGUMENTS, mutually_exclusive=EXCLUSIVE).run(converge)
