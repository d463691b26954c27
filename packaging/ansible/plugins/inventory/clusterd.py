"""The inventory plugin clusterd.cluster.clusterd."""

from __future__ import annotations

import ipaddress
import json
import re
import subprocess
from typing import Any

from ansible.errors import AnsibleParserError
from ansible.plugins.inventory import BaseInventoryPlugin, Constructable

from ..module_utils.clusterctl import Json, describe_error

DOCUMENTATION = r"""
name: clusterd
short_description: The nodes and VMs of a clusterd cluster
description:
  - Reads a YAML file whose name ends in C(clusterd.yml) or C(clusterd.yaml), and runs C(clusterctl --json status) and
    C(vm list). This needs root, or membership in the group C(clusterd).
  - Nodes are in the groups C(clusterd_nodes) and C(clusterd_nodes_STATE), such as C(clusterd_nodes_online).
    A node with a zone is also in C(clusterd_zone_ZONE).
    Their variable C(clusterd_node) has C(name), C(state), C(mode), C(memory_mib), C(cpus) and C(vms).
  - VMs are in C(clusterd_vms), C(clusterd_vms_STATE), C(clusterd_priority_PRIORITY), C(clusterd_on_NODE) and
    C(clusterd_tag_TAG). Templates are left out.
  - A VM's variable C(clusterd_vm) has C(name), C(state), C(wanted), C(node), C(owner), C(priority), C(memory_mib),
    C(cpus), C(tags), C(memory_used_mib), C(disk_usage), and from the guest agent C(addresses) and C(os).
  - Ansible connects to each host by its name. To change that, use I(connect_to_guest_address) or I(compose).
options:
  plugin:
    description: Selects this plugin.
    type: str
    required: true
    choices: [clusterd.cluster.clusterd]
  command:
    description: The command that runs clusterctl on a node.
    type: list
    elements: str
    default: [/usr/sbin/clusterctl]
  vm_prefix:
    description: Is put before each VM's name. Needed if a VM has the same name as a node.
    type: str
    default: ""
  connect_to_guest_address:
    description:
      - Sets C(ansible_host) to the first address that the VM's guest agent reports.
      - A guest can report any address, such as that of another server. Use this only for guests that you trust.
    type: bool
    default: false
  timeout:
    description: How many seconds to wait for the command.
    type: int
    default: 60
extends_documentation_fragment: ansible.builtin.constructed
author:
  - the authors of clusterd
"""

EXAMPLES = r"""
# prod.clusterd.yml
plugin: clusterd.cluster.clusterd
command: [ssh, root@node1, clusterctl]
compose:
  ansible_host: inventory_hostname ~ '.example.com'
groups:
  web: inventory_hostname.startswith('web')
"""

# Free text is left out, because a guest can influence it and Ansible might evaluate it as a template.
NODE_KEYS = ("name", "state", "mode", "memory_mib", "cpus", "vms")
VM_KEYS = ("name", "state", "wanted", "node", "owner", "priority", "memory_mib", "cpus")


def is_address(text: str) -> bool:
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return "%" not in text  # a zone is free text


def vm_variables(vm: Json) -> Json:
    """The name of the operating system loses the characters that could make it a template."""
    return {**{key: vm[key] for key in VM_KEYS}, "tags": vm.get("tags", []),
            "memory_used_mib": vm.get("memory_used_mib"), "disk_usage": vm.get("disk_usage", []),
            "addresses": [address for address in vm.get("addresses", []) if is_address(address)],
            "os": re.sub(r"[^\w .,()/+-]", "", vm.get("os") or "") or None}


class InventoryModule(BaseInventoryPlugin, Constructable):
    NAME = "clusterd.cluster.clusterd"

    def verify_file(self, path: str) -> bool:
        return bool(super().verify_file(path)) and path.endswith(("clusterd.yml", "clusterd.yaml"))

    def _read(self, key: str, *words: str) -> Json:
        """Returns the command's document, which must have the key."""
        command = [*self.get_option("command"), "--json", *words]
        try:
            done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
                                  timeout=self.get_option("timeout"))
        except (OSError, subprocess.TimeoutExpired) as error:
            raise AnsibleParserError(f"cannot read the cluster's status: {error}") from None
        try:
            status: Json = json.loads(done.stdout)
        except ValueError:
            status = {}
        if key not in status:
            reason = describe_error(status) or done.stderr.strip() or "the command printed no status"
            raise AnsibleParserError(f"cannot read the cluster's status: {reason}")
        return status

    def _add_host(self, name: str, variables: Json, groups: list[str]) -> None:
        for group in groups:
            self.inventory.add_host(name, self.inventory.add_group(re.sub(r"\W", "_", f"clusterd_{group}")))
        for key, value in variables.items():
            self.inventory.set_variable(name, key, value)
        known, strict = self.inventory.get_host(name).get_vars(), self.get_option("strict")
        self._set_composite_vars(self.get_option("compose"), known, name, strict)
        self._add_host_to_composed_groups(self.get_option("groups"), known, name, strict)
        self._add_host_to_keyed_groups(self.get_option("keyed_groups"), known, name, strict)

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path, cache)
        self._read_config_data(path)
        status = self._read("cluster", "status")
        if not status["cluster"]["quorate"]:
            self.display.warning("the node has no quorum, so the inventory may be out of date")
        prefix = self.get_option("vm_prefix")
        vms = {prefix + vm["name"]: vm for vm in self._read("vms", "vm", "list")["vms"] if not vm.get("template")}
        if both := vms.keys() & {node["name"] for node in status["nodes"]}:
            raise AnsibleParserError(f"'{both.pop()}' is the name of a node and of a VM; set vm_prefix in {path}")

        for node in status["nodes"]:
            self._add_host(node["name"], {"clusterd_node": {key: node[key] for key in NODE_KEYS}},
                           ["nodes", f"nodes_{node['state']}", *([f"zone_{node['zone']}"] if node.get("zone") else [])])
        for name, vm in vms.items():
            facts = vm_variables(vm)
            variables: Json = {"clusterd_vm": facts}
            groups = ["vms", f"vms_{vm['state']}", f"priority_{vm['priority']}",
                      *(f"tag_{tag}" for tag in facts["tags"])]
            if self.get_option("connect_to_guest_address") and facts["addresses"]:
                variables["ansible_host"] = facts["addresses"][0]
            self._add_host(name, variables, groups + [f"on_{vm['node']}"] if vm["node"] else groups)
