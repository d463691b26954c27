"""A lab whose cluster is created by the real `cluster setup`, and not from the lab's own corosync.conf."""

import re

from trial import Trial, check, wait_until
from lablib import bmc, net
from vms import Cluster
from ways import give_ssh, listen, serve_ssh

CONF = "/etc/corosync/corosync.conf"
LOG = "/var/log/setup.log"


def make_bare(host):
    """Turns a booted lab host into one where clusterd is only installed."""
    host.service("clusterd", "stop")
    host.service("corosync", "stop")
    host.run("sh", "-c", f"rm -f {CONF} /var/lib/clusterd/clusterd.*")
    accept_ssh(host, net.host_address(host.number))


def accept_ssh(host, address):
    serve_ssh(host, address)
    wait_until("its SSH server listens", lambda: f"{address}:2222 " in host.run("ss", "-ltn").stdout, 20)


def migrate_over_tls(host):
    """Once it has its certificates, and before its clusterd starts."""
    host.run("sed", "-i", "/migration_uri/d", "/etc/clusterd/clusterd.conf")
    if host.lab.vms:
        listen(host)


def configure_hosts(first, hosts, command, configured="waiting for quorum"):
    """Runs `cluster setup` or `cluster join` on FIRST, and returns its output. Starts the services of HOSTS once the
    output contains CONFIGURED."""
    first.run("sh", "-c", f': >{LOG}; ("$@"; echo "exit $?") >{LOG} 2>&1 &', "sh", *command)

    def output(pattern):
        text = first.run("cat", LOG, check=False).stdout
        return text if re.search(pattern, text, re.MULTILINE) else None

    text = wait_until("the hosts are configured", lambda: output(f"{configured}|^exit "), 90, 0.5)
    check(configured in text, text)
    for host in hosts:
        migrate_over_tls(host)
    for service in ("corosync", "clusterd"):  # the lab has no systemd to do this
        for host in hosts:
            if host.services()[service][0] != "ready":
                host.service(service, "start")
    text = wait_until("the setup ends", lambda: output("^exit "), 60, 0.5)
    check(text.endswith("exit 0\n"), text)
    return text


class BareHosts(Cluster):
    """Running hosts without a cluster."""

    def __init__(self, **options):
        # While a node is absent, the lab creates no cluster.
        super().__init__(absent=1, certificates=False, **options)
        self.force = ["--force"]  # hosts without KVM fail the validation

    def __enter__(self):
        Trial.__enter__(self)
        for host in self.lab.hosts:
            self.lab.power_on([host])
            make_bare(host)
        give_ssh(self.lab.hosts[0])
        return self

    def set_up(self, *options):
        """Runs `cluster setup` and returns its output."""
        first, *others = self.lab.hosts
        return configure_hosts(first, self.lab.hosts, ["clusterctl", "cluster", "setup", self.lab.name,
                                                       *[host.name for host in others], *self.force, *options])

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
