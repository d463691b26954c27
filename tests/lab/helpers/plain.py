"""Helpers for tests of `vm migrate --from-host`: two standalone libvirt hosts, and a third that runs the command."""

import re

from disks import Disks, check, wait_until

__all__ = ["IMAGES", "Plain", "check", "uri", "wait_until"]

IMAGES = "/var/lib/libvirt/images"
# Runs a command on a terminal. The first argument is what the operator types.
# The command's end stays open here: a read can otherwise fail with EIO before the last output has arrived.
TYPIST = """
import os, pty, select, subprocess, sys
terminal, theirs = pty.openpty()
command = subprocess.Popen(sys.argv[2:], stdin=theirs, stdout=theirs, stderr=theirs)
os.write(terminal, sys.argv[1].encode())
while True:
    status = command.poll()
    if select.select([terminal], [], [], 0.1)[0]:
        sys.stdout.buffer.write(os.read(terminal, 4096))
    elif status is not None:
        sys.exit(status)
"""


def uri(host):
    return f"qemu+tcp://{host}/system"


class Plain(Disks):
    def __init__(self, hosts=2):
        super().__init__(nodes=1, plain=hosts)

    def virsh(self, host, *words, **options):
        return self.host(host).run("virsh", *words, **options).stdout.strip()

    def define(self, name, start=True, **options):
        """A guest on outside1's own disk."""
        one = self.guest(name, host="outside1", moves=True, **options)
        self.virsh("outside1", "define", one.xml)
        if start:
            self.virsh("outside1", "start", name)
            one.wait_boots(1, 200)
        return one

    def edit(self, host, name, old, new):
        xml = self.virsh(host, "dumpxml", "--inactive", name)
        check(old in xml, f"{old} is in {xml}")
        self.virsh(host, "define", "/dev/stdin", input=xml.replace(old, new))

    def words(self, name, source, target, *more):
        return ["vm", "migrate", name, "--from-host", uri(source), *(["--to-host", uri(target)] if target else []),
                *more]

    def migrate(self, *words):
        return self.ctl(*self.words(*words), deadline_s=200)["migration"]

    def says(self, command, status, *texts):
        """Runs a command on node1, and checks what an operator sees."""
        done = self.host("node1").run(*command, check=False, deadline_s=200)
        output = (done.stdout + done.stderr).strip()
        self.note(re.sub(r"\x1b\[K.*\n", "", output))  # without the progress bar
        check(done.returncode == status and all(text in output for text in texts),
              f"exit {status} with {texts}, but it was {done.returncode}")
        return output

    def prints(self, words, status, *texts):
        return self.says(["clusterctl", *words], status, *texts)

    def answers(self, typed, words, status, *texts):
        return self.says(["python3", "-c", TYPIST, typed, "clusterctl", *words], status, *texts)

    def signal(self, name):
        """Sends a signal to the clusterctl that is running on node1."""
        node = self.host("node1")
        node.run("kill", f"-{name}", node.run("pidof", "clusterctl").stdout.strip())

    def files(self, host, directory=IMAGES):
        return sorted(self.host(host).run("find", directory, "-type", "f", "!", "-name", "*.xml").stdout.split())

    def sources(self, host, name):
        """The disks of the VM's definition."""
        return re.findall(r"^ *vd\w +(\S+)", self.virsh(host, "domblklist", "--inactive", name), re.MULTILINE)

    def only_on(self, host, name):
        """One host has the VM's definition, and no host has a temporary pool or domain."""
        for other in self.lab.plain_hosts:
            found = self.virsh(other.name, "list", "--all", "--name").split()
            check((name in found) == (other.name == host), f"{other.name} has {found}")
            check("clusterd" not in self.virsh(other.name, "pool-list", "--all") + " ".join(found),
                  f"{other.name} has nothing temporary")
        check(name in self.virsh(host, "list", "--all", "--persistent", "--name").split(), f"{name} is persistent")

    def runs_on(self, host, one):
        self.keeps_all(one)
        check(one.hosts() == [host], f"{one.name} runs on {host}: {one.hosts()}")
        self.only_on(host, one.name)
