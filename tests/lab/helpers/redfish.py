"""The Redfish service on the cluster address, as docs/guest-clusters.md sets it up."""

from servers import outside
from vms import wait_until

__all__ = ["ADDRESS", "PORT", "Redfish"]

ADDRESS, PORT = "10.77.0.100", 5415


class Redfish:
    def __init__(self, t):
        self.t = t
        t.ctl("option", "set", "api=yes", f"address={ADDRESS}")
        t.ctl("role", "add", "fencing", "--group", "root", "--level", "operate")
        self.ca = t.lab.dir / "api-ca.pem"
        self.ca.write_text(t.ctl("api", "ca")["certificate"], encoding="ascii")
        self.tokens = {}
        wait_until("the cluster address answers", lambda: self.curl("/redfish/v1")[0] == 200, 60, 0.5)

    def add_token(self, vm):
        self.tokens[vm] = self.t.ctl("token", "add", f"fence-{vm}", "--role", "fencing", "--power", vm,
                                     "--expires", "365d")["token"]

    def parameters(self, vm):
        """Those of fence_redfish."""
        return {"ip": ADDRESS, "ipport": PORT, "username": f"fence-{vm}", "password": self.tokens[vm],
                "systems_uri": f"/redfish/v1/Systems/{vm}"}

    def curl(self, path, *options):
        """Returns the status, which is 0 without a reply, and the body."""
        output = outside(self.t.lab, "curl", "-s", "--noproxy", "*", "--connect-timeout", "2", "--cacert", self.ca,
                         "-w", "%{http_code}", *options, f"https://{ADDRESS}:{PORT}{path}", check=False,
                         deadline_s=120).stdout
        return int(output[-3:]), output[:-3]
