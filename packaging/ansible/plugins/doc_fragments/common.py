"""The documentation that all modules share."""


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  timeout:
    description:
      - How many seconds to wait for each operation, such as a migration or a shutdown.
      - After that the task fails, and the operation continues in the cluster.
    type: int
    default: 3600
attributes:
  check_mode:
    description: Predicts the change. On a host that is not in a cluster yet, it assumes an empty cluster.
    support: full
  diff_mode:
    description: Shows what changes, without secrets.
    support: full
requirements:
  - clusterd on the target host
notes:
  - Run the module as root on one node of the cluster, for example with C(run_once).
author:
  - the authors of clusterd
"""
