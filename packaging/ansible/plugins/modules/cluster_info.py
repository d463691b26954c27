"""The module clusterd.cluster.cluster_info."""

from __future__ import annotations

from ..module_utils.clusterctl import Failure, Task, own_node_name

DOCUMENTATION = r"""
module: cluster_info
short_description: Get a host's cluster membership and the cluster's status
description:
  - Works on any host, even one without clusterd. Changes nothing.
extends_documentation_fragment: clusterd.cluster.common
"""

EXAMPLES = r"""
- name: Wait until the cluster has no problems
  clusterd.cluster.cluster_info:
  register: info
  until: info.status and not info.status.problems
  retries: 60
"""

RETURN = r"""
cluster:
  description: The name of the cluster that the host is configured for, or null.
  returned: success
  type: str
node:
  description: The host's name, without its domain. This is its node name.
  returned: success
  type: str
status:
  description: The output of C(clusterctl --json status), or null if the daemon does not answer.
  returned: success
  type: dict
"""


def gather(task: Task) -> None:
    membership = task.membership()
    task.result.update(cluster=membership and membership["cluster"], node=own_node_name())
    try:
        task.result["status"] = task.query("status")
    except Failure:
        task.result["status"] = None


if __name__ == "__main__":
    Task({}).run(gather)
