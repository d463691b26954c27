"""VMs that run a Debian server (lablib/server_image.py), each on an overlay of one image on the first volume."""

from vms import check, wait_until
from trial import run
from lablib import net, programs, server_image

__all__ = ["Server", "outside"]

VOLUME = "/var/lib/clusterd/volumes/vol1"
BASE = "debian.raw"
PATIENCE_S = 600  # for a boot on a busy machine


def outside(lab, *command, **options):
    """Runs COMMAND on the lab's network, outside the hosts."""
    return run(*command, prefix=("nsenter", f"--net={lab.network.path}"), **options)


class Server:
    """Adds a stopped VM. At its first boot it gets FILES ({path: text}), and runs the script SETUP before systemd
    starts. CHANGES: (old, new) texts in its definition. Its journal goes to nodeN/log/NAME.console. The Nth guest of
    a lab has net.guest_address(N)."""

    def __init__(self, t, name, files=None, setup="", changes=(), memory=256):
        self.t, self.name = t, name
        self.guest = t.guest(name, memory=memory, form="qcow2", agent=True)
        self.address = self.guest.address
        directory = t.lab.any_host().file(f"/srv/vol1/{name}")
        self._create_overlay(directory / "disk.qcow2")
        hosts = f"127.0.0.1 localhost\n{self.address} {name}\n{net.COLLECTOR} collector\n"
        server_image.write_initrd(t.lab, directory / "initrd", {"/etc/hosts": hosts, **(files or {})}, setup)
        text = (directory / f"{name}.xml").read_text(encoding="ascii")
        for old, new in [("/usr/share/lab-guest/initrd", f"{VOLUME}/{name}/initrd"), *changes]:
            check(old in text, f"the definition contains {old}")
            text = text.replace(old, new, 1)
        (directory / f"{name}.xml").write_text(text, encoding="ascii")
        t.ctl("vm", "add", self.guest.xml)

    @staticmethod
    def _create_overlay(disk):
        base = disk.parents[1] / BASE
        if not base.exists():
            run("cp", "--sparse=always", server_image.path(), base, deadline_s=300)
        run("qemu-img", "create", "-q", "-f", "qcow2", "-u", "-F", "raw", "-b", f"{VOLUME}/{BASE}", disk,
            server_image.DISK_SIZE)

    def attempt(self, script, deadline_s=120):
        """Runs SCRIPT as root. Returns its exit status, or None if the guest did not answer, and its output."""
        output = outside(self.t.lab, *programs.shell_command(self.address, 2), check=False, deadline_s=deadline_s,
                         input=f"(set -e\n{script}\n) </dev/null 2>&1; printf '\\nstatus: %s' $?; exit\n").stdout
        text, marker, status = output.rpartition("\nstatus: ")
        return (int(status), text.strip()) if marker else (None, output)

    def run(self, script, deadline_s=120):
        """Returns the output of SCRIPT, which must succeed."""
        status, output = self.attempt(script, deadline_s)
        check(status == 0, f"{self.name}: {script}: exit {status}: {output}")
        return output

    def wait_for(self, script="true", deadline_s=PATIENCE_S):
        """Waits until SCRIPT succeeds in the guest; by default, until the guest has booted."""
        wait_until(f"{self.name}: {script}", lambda: self.attempt(script)[0] == 0, deadline_s, 1)
