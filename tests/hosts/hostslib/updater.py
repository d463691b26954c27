"""What the tests of rolling updates share: three containers with six VMs, and an apt repository."""

import json
import shutil
import subprocess

from .guest import Guest
from .hosts import Hosts
from .operator import Operator, check

NODES = ["node1", "node2", "node3"]
VMS = [f"web{n}" for n in range(1, 7)]
QUICKLY = "--settle 3s --boot-timeout 60s"


class Updater(Operator):
    def __init__(self):
        super().__init__(Hosts(), False)

    def up(self, release):
        self.hosts.up(len(NODES), False, False, release)

    def offer(self, package):
        """Copies a package file to the repository."""
        repository = self.hosts.dir / "shared/packages"
        repository.mkdir(exist_ok=True)
        shutil.copy(package, repository)
        (repository / "Packages").write_bytes(subprocess.run(
            ["dpkg-scanpackages", "--multiversion", "."], cwd=repository, check=True, capture_output=True).stdout)

    def install_from_repository(self, packages):
        self.everywhere("rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] file:/srv/shared/packages ./' "
                        f">/etc/apt/sources.list && apt-get update && apt-get install -y {packages}", self.hosts.hosts)

    def versions(self, package):
        return self.everywhere(f"dpkg-query -W -f '${{Version}}' {package}")

    def cluster(self):
        self.set_up_the_cluster(self.nodes())
        self.add_fence_devices()
        self.on("node1", "clusterctl volume add vol1 --source /mnt/vol1")
        for number, name in enumerate(VMS):
            guest = Guest(self.hosts, name, pace=3)
            guest.copy_to(self.hosts.host("node1"), "/mnt/vol1")
            self.on("node1", f"clusterctl vm add /root/{name}/{name}.xml --priority high && "
                             f"clusterctl vm start {name} --node {NODES[number % len(NODES)]}")
        self.wait("all guests run", lambda: all(Guest(self.hosts, name).ticking() for name in VMS))

    def update(self, options, node, status):
        """Runs the command, shows it and returns its output."""
        done = self.hosts.host(node).run(f"clusterctl update {options} 2>&1", deadline_s=900, check=False)
        print(f"{node}# clusterctl update {options}\n{done.stdout}", flush=True)
        check(done.returncode == status, f"the exit status is {status}, not {done.returncode}")
        return done.stdout

    def ask(self, command, node=None):
        """`status` has another exit status while there is a problem."""
        return json.loads(self.hosts.host(node or "node1").run(f"clusterctl --json {command}", check=False).stdout)

    def last_update(self):
        for node in NODES:  # one of them may be rebooting
            try:
                return [op for op in self.ask("ops list --all", node)["operations"] if "update" in op][-1]
            except (ValueError, KeyError, IndexError):
                continue
        return {"ended": None, "node": None, "update": {"step": None}}

    def guests_are_whole(self, names=VMS):
        for name in names:
            seen = Guest(self.hosts, name).evidence()
            check(seen["lives"] == 1 and seen["lost_writes"] == seen["double_writers"] == 0,
                  f"{name} has kept running and lost no write: {seen}")
