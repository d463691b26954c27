"""The module clusterd.cluster.config."""

from __future__ import annotations

from ..module_utils.clusterctl import Failure, Json, Task

DOCUMENTATION = r"""
module: config
short_description: Make the cluster match a configuration document
description:
  - Runs C(clusterctl config diff), and then C(clusterctl config apply) if the cluster differs.
  - The document describes the whole cluster, including its VMs. Start from the output of C(clusterctl config export).
options:
  content:
    description: The XML document. It may contain passwords, so it appears in no log and on no command line.
    type: str
  path:
    description: The path of the document on the target host, instead of I(content).
    type: path
  remove:
    description:
      - Allow the removal of VMs, fence devices and other objects that the document lacks or replaces.
      - Without this option, the task fails and changes nothing.
    type: bool
    default: false
  lower_protection:
    description:
      - Allow changes that can lower protection, such as a lower backup retention or another value of a safety option.
      - Without this option, the task fails and changes nothing.
    type: bool
    default: false
  force:
    description:
      - Add or edit a VM despite warnings, for example that its disk images may be outdated. This can lose data.
      - Allow guests on the parent bridge of a VLAN.
    type: bool
    default: false
extends_documentation_fragment: clusterd.cluster.common
"""

EXAMPLES = r"""
- name: Apply the configuration from version control
  clusterd.cluster.config:
    content: "{{ lookup('ansible.builtin.template', 'cluster.xml.j2') }}"
    remove: true
"""

RETURN = r"""
changes:
  description: The differences, as in C(clusterctl --json config diff).
  returned: success
  type: list
  elements: dict
  sample: [{change: change, object: option, name: spare_nodes, text: 0 -> 1}]
"""

ARGUMENTS = {
    "content": {"type": "str", "no_log": True},
    "path": {"type": "path"},
    "remove": {"type": "bool", "default": False},
    "lower_protection": {"type": "bool", "default": False},
    "force": {"type": "bool", "default": False},
}
SIGNS = {"add": "+", "remove": "-", "change": "~"}


def subject(change: Json) -> str:
    return f"{change['object']} {change['name']}"


def describe(change: Json) -> str:
    return f"{SIGNS.get(change['change'], '>')} {subject(change)}: {change['text']}".rstrip(": ")


def converge(task: Task) -> None:
    path = task.params["path"] or task.private_file(task.params["content"])
    arguments = [*["--force"] * task.params["force"], "--", path]
    changes = task.result["changes"] = task.query("config", "diff", *arguments)["changes"]
    if not changes:
        return
    task.result["diff"] = {"prepared": "\n".join(map(describe, changes))}
    refusals = [f"{subject(one)}: {one['refused']}" for one in changes if one.get("refused")]
    removals = [subject(one) for one in changes if one["change"] == "remove"]
    lowered = [f"{subject(one)} ({one['text']})" for one in changes if one.get("lowers_protection")]
    warnings = [f"{subject(one)}: {text}" for one in changes for text in one.get("warnings", [])]
    if refusals:
        raise Failure(f"the document cannot be applied: {'; '.join(refusals)}")
    if removals and not task.params["remove"]:
        raise Failure(f"the document would remove {', '.join(removals)}; to allow this, set 'remove: true'")
    # --yes also confirms lower protection, and outdated disk images (D10).
    if lowered and not task.params["lower_protection"]:
        raise Failure(f"the document can lower protection: {', '.join(lowered)}; "
                      "to allow this, set 'lower_protection: true'")
    if warnings and not task.params["force"]:
        raise Failure(f"{'; '.join(warnings)}; to apply the document anyway, set 'force: true'")
    task.change(*["--yes"] * bool(removals or lowered or warnings), "config", "apply", *arguments)


if __name__ == "__main__":
    Task(ARGUMENTS, mutually_exclusive=[("content", "path")], required_one_of=[("content", "path")]).run(converge)
