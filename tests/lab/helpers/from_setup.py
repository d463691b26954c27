"""A lab whose cluster is created by the real `cluster setup`, and not from the lab's own corosync.conf."""

import re

from trial import Trial, check, wait_until
from lablib import bmc, net
from vms import Cluster
from ways import give_ssh, serve_ssh

CONF = "/etc/corosync/corosync.conf"
LOG = "/var/log/setup.log"


class BareHosts(Cluster):
    """Running hosts without a cluster."""

    def __init__(self, **options):
        super().__init__(absent=1, **options)  # while a node is absent, the lab creates no cluster

    def __enter__(self):
        Trial.__enter__(self)
        for host in self.lab.hosts:
            self.lab.power_on([host])
            host.service("clusterd", "stop")
            host.service("corosync", "stop")
            host.run("sh", "-c", f"rm -f {CONF} /var/lib/clusterd/clusterd.*")
            serve_ssh(host, net.host_address(host.number))
            wait_until("its SSH server listens", lambda host=host: ":2222 " in host.run("ss", "-ltn").stdout, 20)
        give_ssh(self.lab.hosts[0])
        return self

    def set_up(self, *options, force=True):
        """Runs `cluster setup` and returns its output. --force is needed if the hosts lack KVM."""
        first, *others = self.lab.hosts
        first.run("sh", "-c", f'(clusterctl cluster setup "$@"; echo "exit $?") >{LOG} 2>&1 &', "sh", self.lab.name,
                  *[host.name for host in others], *["--force"] * force, *options)

        def output(pattern):
            text = first.run("cat", LOG, check=False).stdout
            return text if re.search(pattern, text, re.MULTILINE) else None

        text = wait_until("the hosts are configured", lambda: output("waiting for quorum|^exit "), 90, 0.5)
        check("waiting for quorum" in text, text)
        for service in ("corosync", "clusterd"):  # the lab has no systemd to do this
            for host in self.lab.hosts:
                host.service(service, "start")
        text = wait_until("the setup ends", lambda: output("^exit "), 60, 0.5)
        check(text.endswith("exit 0\n"), text)
        return text

    def add_fences(self, output):
        """Runs the commands that the setup has printed."""
        commands = re.findall(r"clusterctl fence add ipmi-.*", output)
        for host, command in zip(self.lab.hosts, commands, strict=True):
            command = command.replace("ADDRESS", net.bmc_address(host.number)).replace("USER", bmc.USER)
            self.lab.hosts[0].run(*command.split(), input=bmc.PASSWORD)


class ClusterFromSetup(BareHosts):
    """Like Cluster, with only the settings that `cluster setup` proposes."""

    def __enter__(self):
        super().__enter__()
        try:
            output = self.set_up()
            print(output[output.index("Expected failover"):output.index("Next steps")], flush=True)
            self.add_fences(output)
            self.ctl("volume", "add", "vol1", "--source", "/srv/vol1")
        except BaseException as error:
            self.__exit__(type(error), error, None)
            raise
        return self
