"""Helpers for tests with Debian's cloud image: a DHCP server on the lab's bridge, and SSH access to the guests."""

import pathlib
import re
import shutil
import subprocess
import tempfile

from creating import Creating, check, wait_until
from trial import run

from lablib import cloud_image, net  # noqa: I001 - trial knows where it is

__all__ = ["CREATE", "CloudGuests", "check"]

CREATE = ("--image", "/srv/vol1/debian.qcow2", "--memory", "384M", "--cpus", "1", "--user", "admin", "--ssh-key",
          "/run/key.pub")
DHCP = f"""interface {net.BRIDGE}
start {net.guest_address(40)}
end {net.guest_address(41)}
max_leases 2
option subnet 255.255.0.0
lease_file /dev/null
"""


class CloudGuests(Creating):
    WITH_AGENT = False

    def __enter__(self):
        super().__enter__()
        self.work = pathlib.Path(tempfile.mkdtemp(dir=self.lab.dir))
        self.on_network = ("nsenter", f"--net={self.lab.network.path}")
        self.server, self.leases, self.addresses = None, "", {}
        self.wait_volume(len(self.lab.hosts))
        shutil.copy(cloud_image.path(self.WITH_AGENT), self.host("node1").file("/srv/vol1/debian.qcow2"))
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.work / "key")
        shutil.copy(self.work / "key.pub", self.host("node1").file("/run/key.pub"))
        return self

    def __exit__(self, *failure):
        self.stop_dhcp()
        return super().__exit__(*failure)

    def stop_dhcp(self):
        if self.server:
            self.server.kill()
            self.server.wait()

    def give_address(self, name, node="node1"):
        """The server is restarted with a fixed lease for the VM."""
        xml = self.host(node).run("clusterctl", "vm", "show", "--domain", name).stdout
        self.addresses[name] = net.guest_address(len(self.addresses) + 1)
        self.leases += f"static_lease {re.search('<mac address=.([0-9a-f:]+)', xml)[1]} {self.addresses[name]}\n"
        (self.work / "dhcp").write_text(f"{DHCP}pidfile {self.work}/pid\n{self.leases}", encoding="ascii")
        self.stop_dhcp()
        self.server = subprocess.Popen([*self.on_network, "busybox", "udhcpd", "-f", self.work / "dhcp"],
                                       stderr=subprocess.DEVNULL)

    def ssh(self, name, command, deadline_s=900):
        """Waits until the guest has run the command successfully, and returns its output."""
        def answer():
            done = run(*self.on_network, "ssh", "-F", "none", "-i", self.work / "key", "-o", "BatchMode=yes",
                       "-o", "ConnectTimeout=30", "-o", "StrictHostKeyChecking=no",
                       "-o", "UserKnownHostsFile=/dev/null", f"admin@{self.addresses[name]}", command, check=False,
                       deadline_s=300)
            return done.returncode == 0 and done
        return wait_until(f"{name} answers SSH", answer, deadline_s, 3).stdout.strip()
