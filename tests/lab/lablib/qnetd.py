"""Runs corosync-qnetd outside the cluster. It listens on the collector's address, so it stays reachable when the hosts
are partitioned."""

import os
import signal

from . import net
from .shell import wait_until

# The device is asked within `timeout`; with its default of 10 s a dead host keeps its half of the votes for 12 s.
DEVICE = f"""  device {{
    model: net
    votes: 1
    timeout: 1250
    sync_timeout: 5000
    net {{
      host: {net.COLLECTOR}
      algorithm: ffsplit
      tls: off
    }}
  }}
"""
SERVICE = "corosync-qdevice yes no corosync /usr/sbin/corosync-qdevice -f\n"


class Qnetd:
    def __init__(self, lab):
        self.lab, self.dir = lab, lab.dir / "qnetd"
        self.pid_file = self.dir / "pid"

    def start(self):
        self.dir.mkdir(exist_ok=True)
        self.pid_file.write_text(str(self.lab.spawn_outside(
            ["corosync-qnetd", "-f", "-4", "-s", "off", "-l", net.COLLECTOR,
             "-S", f"lock_file={self.dir}/lock,local_socket_file={self.dir}/qnetd.sock"],
            self.dir / "log")), encoding="ascii")
        wait_until("corosync-qnetd runs", (self.dir / "qnetd.sock").exists, 10)

    def kill(self):
        pid = int(self.pid_file.read_text(encoding="ascii"))
        os.kill(pid, signal.SIGKILL)
        wait_until("corosync-qnetd has ended", lambda: pid not in self.lab.outside.pids(), 5, 0.01)
        (self.dir / "qnetd.sock").unlink()
