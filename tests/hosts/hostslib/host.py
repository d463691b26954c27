"""A whole host: a container with systemd as its PID 1, or a machine in QEMU; its power supply and its BMC."""

import os
import shlex
import shutil
import socket

from lablib import net
from lablib.bmc import Bmc
from lablib.cgroup import Cgroup
from lablib.shell import LabError, locked, run, wait_until

# A host that switches itself off ends with its command; a container that reboots ends with 133 (systemd-nspawn(1)).
# Linux weighs sessions against each other before processes (sched(7)), so the caller's priority has to be said twice.
SUPPLY = ('nice 2>/dev/null >/proc/self/autogroup; power=$1; shift; while "$@"; [ $? = 133 ]; do :; done; '
          'echo off >"$power"')
CABLE = "direct"  # the bridge that stands for a direct cable between eth1 of node1 and node2


class Host:
    boot_deadline_s = 180

    def __init__(self, hosts, name, number):
        self.hosts, self.name, self.number = hosts, name, number
        self.dir = hosts.dir / name
        self.address, self.bmc_address = net.host_address(number), net.bmc_address(number)
        self.cgroup = Cgroup(f"{hosts.id}/{name}")
        self.bmc = Bmc(hosts, name, number)
        self.cable_port = f"{name}-{CABLE}" if number <= 2 else None

    def create(self):
        self.dir.mkdir()
        (self.dir / "lock").touch()

    def destroy(self):
        self.cgroup.destroy()

    # ---- power ----

    def runs(self):
        return self.cgroup.populated()

    def power_on(self):
        """Boots it; fine when it runs already."""
        with locked(self.dir / "lock"):
            self._power_on()

    def _power_on(self):
        if self.runs():
            return
        self._say("on")
        self.bmc.start()
        self.cgroup.create()
        self.hosts.spawn(["sh", "-c", SUPPLY, "sh", self.dir / "power", *self.command()],
                         self.dir / "console", self.cgroup)

    def _say(self, power):
        """What its BMC knows: a host that has crashed is still on."""
        (self.dir / "power").write_text(f"{power}\n", encoding="ascii")

    def crash(self):
        with locked(self.dir / "lock"):
            self._cut()

    def _cut(self):
        self.cgroup.destroy()
        (self.dir / "ssh").unlink(missing_ok=True)

    def set_power(self, what, on):
        """What its BMC was told: "power" off or on, "reset"."""
        with locked(self.dir / "lock"):
            if what == "reset" or not on:
                self._cut()
                self._say("off")
            if what == "reset" or on:
                self._power_on()

    def plug(self, on):
        """Its network cable; its BMC has another one."""
        self.hosts.network.ip("link", "set", self.name, "up" if on else "down")

    # ---- inside ----

    def _ssh(self, program, *words):
        """One connection for all commands, and the agent with root's key comes along, as yours would."""
        return ["nsenter", f"--net={self.hosts.network.path}", "--", "env", f"SSH_AUTH_SOCK={self.hosts.agent}",
                program, "-F", "none", "-o", "ForwardAgent=yes", "-o", "StrictHostKeyChecking=no",
                "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR", "-o", "ConnectTimeout=10",
                "-o", "ServerAliveInterval=10", "-o", "ControlMaster=auto", "-o", f"ControlPath={self.dir / 'ssh'}",
                "-o", "ControlPersist=10m", *words]

    def run(self, command, deadline_s=60, **options):
        """Runs a shell's COMMAND on the host and returns the finished process."""
        return run(*self._ssh("ssh", f"root@{self.address}", command), deadline_s=deadline_s,
                   preexec_fn=self.hosts.outside.enter, **options)

    def exec(self, words):
        """Becomes the command WORDS on the host; a login without any."""
        terminal = ["-t"] if os.isatty(0) and os.isatty(1) else []
        command = self._ssh("ssh", *terminal, f"root@{self.address}", *([shlex.join(words)] if words else []))
        self.hosts.outside.enter()
        os.execvp(command[0], command)

    def copy(self, files):
        run(*self._ssh("scp", "-q", "-r", *files, f"root@{self.address}:"), deadline_s=600,
            preexec_fn=self.hosts.outside.enter)

    def wait_up(self):
        def answers():
            if not self.runs():
                raise LabError(f"{self.name} died at its boot: see {self.dir}/console")
            try:
                return self.run("true", check=False).returncode == 0
            except LabError:  # it takes more time
                return False
        wait_until(f"{self.name} boots (see {self.dir}/console)", answers, self.boot_deadline_s, 0.2)


# Devices are this machine's business, and its kernel need not have NFS.
NOT_IN_CONTAINERS = ["systemd-udevd.service", "systemd-udev-trigger.service", "ifupdown-pre.service",
                     "proc-fs-nfsd.mount", "run-rpc_pipefs.mount", "rpc-statd.service", "rpc-statd-notify.service"]


class Container(Host):
    """Its disk is an overlay of the image's tree. All containers see one folder, /srv/shared: this machine's kernel may
    have no NFS."""

    def __init__(self, hosts, name, number):
        super().__init__(hosts, name, number)
        self.root = self.dir / "root"
        self.network = net.Network(f"{hosts.id}-{name}")

    def create(self):
        super().create()
        for name in ("upper", "work", "root"):
            (self.dir / name).mkdir()
        run("mount", "-t", "overlay", "-o",
            f"lowerdir={self.hosts.image / 'root'},upperdir={self.dir / 'upper'},workdir={self.dir / 'work'}",
            self.hosts.id, self.root)
        run("chroot", self.root, "/usr/local/sbin/identity", self.name, f"{self.address}/{net.PREFIX}")
        run("systemctl", "--quiet", f"--root={self.root}", "mask", *NOT_IN_CONTAINERS)
        run("ip", "netns", "add", self.network.name)
        self.hosts.network.plug(self.name, self.number, self.network.name)
        if self.cable_port:
            self.hosts.network.ip("link", "add", self.cable_port, "master", CABLE, "up", "type", "veth",
                                  "peer", "name", "eth1", "netns", self.network.name)

    def command(self):
        return ["nsenter", f"--net={self.network.path}", "--",  # so that /sys, too, is of this network
                "env", "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1", "SYSTEMD_NSPAWN_API_VFS_WRITABLE=1",
                "systemd-nspawn", "--quiet", "--boot", "--keep-unit", "--register=no", "--capability=all",
                f"--machine={self.name}", f"--directory={self.root}",
                "--bind=/dev/net/tun", f"--bind={self.hosts.dir / 'shared'}:/srv/shared"]

    def destroy(self):
        super().destroy()
        if os.path.ismount(self.root):
            run("umount", self.root)
        self.network.destroy()
        shutil.rmtree(self.dir, ignore_errors=True)


OWN_DISK = "256M"  # an empty one, /dev/vdb
# QEMU 7.2's emulation of this instruction can corrupt the flags register, and Debian 13's kernel then panics.
NO_CMPXCHG16B = "clearcpuid=cx16"
# These CPU features, address space randomization and the zeroing of allocations are expensive to emulate.
DEFAULT_CPU = "max,la57=off,erms=off,fsrm=off,smap=off,pku=off,pks=off,pclmulqdq=off"
# The self-tests of ciphers take minutes, after which udev gives up and never loads KVM.
FASTER_KERNEL = "mitigations=off norandmaps init_on_alloc=0 cryptomgr.notests"


class Machine(Host):
    boot_deadline_s = 1800

    def create(self):
        super().create()
        run("qemu-img", "create", "-q", "-f", "qcow2", "-F", "qcow2", "-b", self.hosts.image / "disk.qcow2",
            self.dir / "disk.qcow2")
        run("truncate", "-s", OWN_DISK, self.dir / "own.raw")
        for port, bridge in self._ports():
            self.hosts.network.ip("tuntap", "add", port, "mode", "tap")
            self.hosts.network.ip("link", "set", port, "master", bridge, "up")

    def _ports(self):
        return [(self.name, net.BRIDGE), *([(self.cable_port, CABLE)] if self.cable_port else [])]

    def _network_options(self):
        for index, (port, _) in enumerate(self._ports()):
            yield from ("-netdev", f"tap,id=eth{index},ifname={port},script=no,downscript=no",
                        "-device", f"virtio-net-pci,netdev=eth{index},mac=02:77:00:0{index}:00:{self.number:02x}")

    def plug(self, on):
        """QEMU does not pass a tap device's state on, so the carrier is set through its monitor."""
        super().plug(on)
        if not self.runs():
            return
        with socket.socket(socket.AF_UNIX) as monitor:
            monitor.settimeout(60)
            monitor.connect(str(self.dir / "monitor"))
            monitor.sendall(f"set_link eth0 {'on' if on else 'off'}\ninfo status\n".encode())
            if not any(b"VM status" in line for line in monitor.makefile("rb")):
                raise LabError(f"the monitor of {self.name} did not answer")

    def _kernel_options(self, model):
        options = [f"systemd.mask={unit}" for unit in model.get("masked", [])]
        # Without this instruction, libvirt offers no 64-bit CPU model for KVM. Debian 12's kernel can keep it.
        keeps_cmpxchg16b = "cpu" in model and self.hosts.release == "bookworm"
        return " ".join(options if keeps_cmpxchg16b else [*options, NO_CMPXCHG16B])

    def command(self):
        model = self.hosts.models.get(self.name, {})
        memory = 1024 if self.name == "storage" else 1536
        cpus, apparmor = (1, 0) if self.hosts.lean else (2, 1)
        return ["qemu-system-x86_64", "-name", self.name, "-accel", "tcg,thread=multi,tb-size=256",
                "-cpu", model.get("cpu", DEFAULT_CPU), "-smp", cpus, "-m", memory,
                "-nodefaults", "-no-user-config", "-display", "none",
                "-kernel", self.hosts.image / "vmlinuz", "-initrd", self.hosts.image / "initrd.img",
                "-append", f"root=/dev/vda rw console=ttyS0 net.ifnames=0 no_timer_check {FASTER_KERNEL} "
                           "systemd.default_timeout_start_sec=900 systemd.show_status=0 "
                           f"{self._kernel_options(model)} apparmor={apparmor} "
                           f"host={self.name},{self.address}/{net.PREFIX}",
                "-drive", f"file={self.dir / 'disk.qcow2'},if=virtio,cache=unsafe",
                "-drive", f"file={self.dir / 'own.raw'},if=virtio,format=raw,cache=unsafe",
                *self._network_options(), "-device", "virtio-rng-pci", "-device", "i6300esb",
                "-monitor", f"unix:{self.dir / 'monitor'},server=on,wait=off", "-serial", "stdio"]
