"""Helpers for tests of the commands that change a VM. The guests come from shapes.py."""

import copy
import json

from shapes import VOLUMES, Vm
from vms import Cluster, check


class Changing(Cluster):
    def new_vm(self, name, *shapes, volume="vol1"):
        """A running VM on node1."""
        vm = Vm(self, name, volume, "node1")
        for shape in shapes:
            shape(vm)
        for one in (*vm.others, vm):
            one.add()
        return vm

    def clusterctl(self, *words, node="node2"):
        """By default on the node where the VMs do not run."""
        done = self.host(node).run("clusterctl", *words, check=False, deadline_s=180)
        done.stdout += done.stderr
        return done

    def does(self, *words, node="node2"):
        done = self.clusterctl("--yes", *words, node=node)
        check(done.returncode == 0, f"{' '.join(words)}: {done.stdout}")
        self.note(f"{' '.join(words)}: {done.stdout.strip()}")
        return done.stdout

    def refuses(self, reason, *words, yes=True):
        done = self.clusterctl(*(["--yes"] if yes else []), *words)
        check(done.returncode != 0 and reason in done.stdout, f"{' '.join(words)} must say '{reason}': {done.stdout}")
        self.note(done.stdout.strip())

    def files(self, volume="vol1"):
        """Paths below the volume, except the cluster's own records."""
        root = self.lab.any_host().file(f"/srv/{volume}")
        return {f"{VOLUMES}/{volume}/{path.relative_to(root)}" for path in root.rglob("*")
                if ".clusterd" not in path.parts and path.name != "lost+found"}

    def image_info(self, path, node="node1"):
        return json.loads(self.host(node).run("qemu-img", "info", "-U", "--output=json", path).stdout)


def scribble(vm, byte):
    """Changes all writable disks, and returns what they held before."""
    before = copy.deepcopy(vm.contents)
    vm.write(f"write -P {byte} 1M 200k", 1 << 20, bytes([byte]) * (200 << 10))
    return before


def two_disks(vm):
    vm.disk("qcow2")
    vm.disk("qcow2")
