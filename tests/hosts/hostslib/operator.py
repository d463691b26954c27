"""Runs the commands of docs/install.md on the test hosts as an operator would, and reads clusterctl's answers."""

import argparse
import concurrent.futures
import contextlib
import json
import subprocess
import time

from lablib import bmc
from lablib.shell import LabError, wait_until

from . import page
from .hosts import DEFAULT_RELEASE, RELEASES

EXIT_TIMED_OUT = 8

# What differs between docs/install.md and the test's hosts: (text on the page, text that is typed).
SUBSTITUTIONS = [
    ("10.0.0.0/24", "10.77.0.0/16"),
    ("ip=10.0.1.1", "ip=10.77.1."),
    ("password=-", f"password=- <<<{bmc.PASSWORD}"),
    ("apt install", "DEBIAN_FRONTEND=noninteractive apt install -y"),
    ("--memory 2048", "--memory 128"),
]
ON_MACHINES = [("nas:", "storage:"), ("setup prod", "setup --timeout 1800 prod"),
               ("cluster join", "cluster join --timeout 1800")]
IN_CONTAINERS = [("nas:/srv/vol1 /mnt/vol1 nfs4 bg,", "/srv/shared /mnt/vol1 none bind,")]  # they have no NFS


def check(true, what):
    if not true:
        raise LabError(f"not so: {what}")


class Operator:
    TOKEN_MS = 5000  # corosync's token timeout on whole machines
    HEARTBEAT_MS = 500  # clusterd's heartbeat interval on whole machines; its timeouts are multiples of this
    POLL_S = 1  # the pause between two checks of a condition on whole machines
    LEAN = False  # see Hosts.up()
    MODELS = None  # likewise
    STEPS = []

    def __init__(self, hosts, machines):
        self.hosts, self.machines = hosts, machines

    @property
    def slow(self):
        """The factor for all deadlines."""
        return 10 if self.machines else 1

    def play(self, begin, steps, keep):
        """BEGIN makes the hosts, then one step after the other; returns 1 if one has failed. KEEP: they stay."""
        start, passed, failed = time.monotonic(), 0, 0

        def say(what):
            print(f"{time.monotonic() - start:6.0f} s  {what}", flush=True)
        try:
            begin()
            say("the hosts are up")
            for step in steps:
                step(self)
                passed += 1
                say(f"{step.__name__.replace('_', ' ')}: done")
        except (LabError, subprocess.CalledProcessError) as error:
            failed = 1
            say(f"FAILED: {error}")
            self.show_the_cluster()
        finally:
            if not keep:
                self.hosts.down()
        print(f"{passed} passed, {failed} failed, {len(steps) - passed - failed} skipped")
        return failed

    def show_the_cluster(self):
        """Prints the status and events of the first node that answers, because the hosts are removed next."""
        for host in self.nodes():
            with contextlib.suppress(LabError):
                print(host.run("clusterctl status; clusterctl events --since 30m").stdout, flush=True)
                return

    def up(self, release):
        """By default, two machines and the host 'storage'."""
        self.hosts.up(2, True, True, release, self.LEAN, self.MODELS)

    def parse_arguments(self, parser):
        """A test with options of its own overrides this."""
        return parser.parse_args()

    def main(self, description):
        """The command line of a test that runs STEPS."""
        parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
        parser.add_argument("--release", choices=RELEASES, default=DEFAULT_RELEASE, help="default: %(default)s")
        parser.add_argument("--keep", action="store_true", help="leave the hosts running")
        parser.add_argument("step", nargs="*", help="run only the steps whose names contain one of these words, on "
                                                    "hosts that an earlier run has left running")
        args = self.parse_arguments(parser)
        steps = [step for step in self.STEPS if not args.step or any(word in step.__name__ for word in args.step)]
        if not steps:
            parser.error(f"no such step; the steps are: {', '.join(step.__name__ for step in self.STEPS)}")
        return self.play(lambda: args.step or self.up(args.release), steps, args.keep or args.step)

    def on(self, name, command):
        return self.hosts.host(name).run(command, deadline_s=120 * self.slow).stdout

    def everywhere(self, command, nodes=None):
        """On all nodes that run VMs, or on NODES; returns what each has said."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda host: self.on(host.name, command), nodes or self.nodes()))

    def nodes(self):
        return [host for host in self.hosts.hosts if host.name != "storage"]

    def ask(self, command, node=None):
        """What clusterctl says on NODE, or on any that runs."""
        node = node or next(host.name for host in self.nodes() if host.runs())
        return json.loads(self.on(node, f"clusterctl --json {command}"))

    def where(self, name="web1"):
        """The node where the VM runs; None while it does not, or while nobody answers."""
        try:
            vm, = (vm for vm in self.ask("status")["vms"] if vm["name"] == name)
        except (LabError, ValueError):
            return None
        return vm["node"] if vm["state"] == "running" else None

    def wait(self, what, condition, deadline_s=120):
        return wait_until(what, condition, deadline_s * self.slow, self.POLL_S if self.machines else 1)

    def online(self):
        try:
            seen = self.ask("status")
        except (LabError, ValueError):
            return False
        return seen["cluster"]["quorate"] and all(node["state"] == "online" for node in seen["nodes"])

    # ---- the installation page ----

    def typed(self, command):
        for text, instead in SUBSTITUTIONS + (ON_MACHINES if self.machines else IN_CONTAINERS):
            command = command.replace(text, instead)
        return command

    def type(self, host, command):
        """Runs a command and shows it with its output. Test hosts may lack KVM, but must pass all other tests."""
        done = host.run(command, deadline_s=240 * self.slow, check=False)
        print(f"{host.name}# {command}\n{done.stderr}{done.stdout}", end="", flush=True)
        if done.returncode != 0 and "clusterctl validate" in command:
            check(self.findings("failed", host.name).keys() == {"KVM"}, "only the test of KVM fails")
        elif done.returncode != 0 and "cluster setup" in command and "--force" not in command:
            lacks_kvm = "KVM guests cannot run" in done.stdout
            check(lacks_kvm and f" {len(self.nodes())} validation tests failed" in done.stderr, "only KVM is missing")
            self.type(host, f"{command} --force")
        else:
            check(done.returncode == 0, f"the command succeeds on {host.name}: {command}")

    def findings(self, result, node="node1"):
        """{TEST: what was seen} of `clusterctl validate`."""
        said = self.hosts.host(node).run("clusterctl --json validate", deadline_s=240 * self.slow, check=False)
        return {test["test"]: test["seen"] for topic in json.loads(said.stdout)["topics"] for test in topic["tests"]
                if test["result"] == result}

    def follow(self, step, new_host=None):
        """Runs a numbered step of the page; with NEW_HOST, only what that host needs before it joins."""
        places = {"every host": [new_host]} if new_host else {
            "every host": self.nodes(),
            "each host with a watchdog, one at a time": self.nodes() if self.machines else [],
            "the NAS": [self.hosts.host("storage")] if self.machines else [],
            "node1": [self.hosts.host("node1")]}
        for block in page.steps()[step]:
            for host in places.get(block.place, []):
                for command in block.commands:
                    self.type(host, self.typed(command))
                if "one at a time" in block.place:
                    self.wait("all nodes are online", self.online)

    def connect_the_direct_cable(self):
        """With the addresses of step 2."""
        for host in self.nodes()[:2]:
            stanza = f"\\nauto eth1\\niface eth1 inet static\\n    address 10.0.2.1{host.number}/24\\n"
            self.on(host.name, f"printf '{stanza}' >>/etc/network/interfaces && ifup eth1")

    def mount_the_shared_folder(self):
        self.follow(3)

    def prepare_hosts(self, hosts):
        """An operator accepts each host's SSH key at the first login."""
        if self.machines:
            timers = (f"heartbeat_ms = {self.HEARTBEAT_MS}\\nelection_ms = {6 * self.HEARTBEAT_MS}\\n"
                      f"commit_ms = {40 * self.HEARTBEAT_MS}\\n")
            self.everywhere(f"mkdir -p /etc/clusterd && printf '{timers}' >/etc/clusterd/clusterd.conf && "
                            "systemctl try-restart clusterd", hosts)
            # Under emulation, libvirt's first probe of QEMU takes longer than the validation waits.
            self.everywhere("virsh capabilities", hosts)
            # A VM's start compiles its AppArmor profile five times. This gives the same policy faster.
            self.everywhere("echo Optimize=no-expr-simplify >>/etc/apparmor/parser.conf", hosts)
        for host in hosts:
            self.on("node1", f"ssh -o StrictHostKeyChecking=accept-new {host.name} true")

    def await_the_cluster(self, hosts, **corosync_settings):
        if self.machines:
            self.configure_corosync(hosts, token=self.TOKEN_MS, knet_ping_timeout=self.TOKEN_MS * 2 // 5,
                                    knet_ping_interval=self.TOKEN_MS // 25, **corosync_settings)
        self.wait("all nodes are online", self.online)

    # ---- clusters that differ from the page's ----

    def set_up_the_cluster(self, hosts):
        self.prepare_hosts(hosts)
        others = " ".join(host.name for host in hosts[1:])
        setup = f"clusterctl cluster setup prod {others} --force --timeout {180 * self.slow}"
        if self.machines:  # an emulated host can take too long to configure; setup then says to repeat the command
            setup += f" || {{ [ $? -eq {EXIT_TIMED_OUT} ] && {setup}; }}"
        print(self.on("node1", setup))
        self.await_the_cluster(hosts)

    def configure_corosync(self, hosts, **settings):
        script = "; ".join(f"s/{key}: .*/{key}: {value}/" for key, value in settings.items())
        self.everywhere(f"sed -i '{script}' /etc/corosync/corosync.conf", hosts)
        self.on("node1", "corosync-cfgtool -R")

    def reduce_idle_load(self, hosts, **corosync_settings):
        """An emulated host needs several seconds for each check of its VMs, and spends much of its time passing
        corosync's idle token."""
        self.configure_corosync(hosts, seqno_unchanged_const=2, **corosync_settings)
        self.on("node1", "clusterctl option set monitor_interval_ms=120000")

    def reduce_cpu_load(self, hosts):
        """Also disables encryption, which is slow on an emulated host."""
        self.reduce_idle_load(hosts, crypto_cipher="none", crypto_hash="none")
        self.on("node1", "clusterctl option set migration_transport=plain")

    def shared(self, name, addresses=""):
        """Both hosts log in to the iSCSI LUN (../lun). Returns its path, which is the same on both."""
        first, second = self.everywhere(f"./lun use {name} {addresses}")
        check(first == second, f"one disk, not '{first}' and '{second}'")
        return first.strip()

    def active(self, logical_volume):
        """The hosts where the logical volume is active."""
        said = self.everywhere(f"lvs --noheadings -o lv_active {logical_volume}")
        return [host.name for host, text in zip(self.nodes(), said) if text.strip() == "active"]

    def mounted(self, path):
        """The hosts where PATH is a mount point."""
        said = self.everywhere(f"mountpoint -q {path} && echo yes || :")
        return [host.name for host, text in zip(self.nodes(), said) if text]

    def other(self, name):
        return next(host.name for host in self.nodes() if host.name != name)

    def add_fence_devices(self):
        for host in self.nodes():
            self.on("node1", f"clusterctl fence add ipmi-{host.name} --agent fence_ipmilan --nodes {host.name} "
                             f"{' '.join(host.bmc.fence_parameters())} && clusterctl fence test ipmi-{host.name}")
