"""Helpers for tests in which a team creates its own VMs with a token."""

import json

import applications
from creating import Creating, check, wait_until

__all__ = ["CLUSTER_ADDRESS", "Provisioning", "check", "wait_until"]

CLUSTER_ADDRESS = "10.77.0.100"
AGENT = """insmod /modules/virtio_console
until [ -e /dev/vport*p1 ]; do sleep 0.2; done
qemu-ga -p /dev/vport*p1 &
"""


class Provisioning(Creating):
    def add_template(self):
        """The template "base" is a test guest with a guest agent. All of its clones have its address."""
        self.wait_volume()
        base = applications.add(self, "base", ["usr/sbin/qemu-ga"], AGENT, [applications.REAL_AGENT], plain=True,
                                moves=True, pace=3)
        wait_until("all nodes have reported on the VM",
                   lambda: self.say("vm", "set", "base", "template=yes")[0] == 0, 30, 1)
        return base

    def add_team(self, name, *quotas):
        """Adds a role for the VMs NAME-*, and returns its token."""
        self.ctl("role", "add", name, "--level", "own", "--vms", f"{name}-*", "--templates", "base",
                 "--networks", "br0", "--volumes", "vol1", *quotas)
        return self.ctl("token", "add", name, "--role", name)["token"]

    def with_token(self, token, *words, node="node1", stdin=""):
        """Runs `clusterctl --json` as the API does, and returns its exit status and its document."""
        done = self.host(node).run("setpriv", "--reuid=clusterd-api", "--regid=64020", "--clear-groups", "env",
                                   f"CLUSTERD_TOKEN={token}", "clusterctl", "--json", *words, input=stdin, check=False,
                                   deadline_s=400)
        self.note(f"{node}: {' '.join(words)} -> {done.returncode} {done.stdout[:300]!r} {done.stderr}")
        return done.returncode, json.loads(done.stdout or "{}")

    def address_holders(self):
        return [host.name for host in self.lab.running_hosts()
                if f" {CLUSTER_ADDRESS}/" in host.run("ip", "-o", "address", check=False).stdout]

    def wait_address_holder(self, allowed):
        """Waits until exactly one node has the cluster address, and it is among ALLOWED."""
        def holder():
            name = self.ctl("status", node=allowed[0], check=False).get("cluster", {}).get("address_node")
            return name in allowed and self.address_holders() == [name] and name
        return wait_until(f"one of {allowed} holds the cluster address", holder, 60, 0.5)
