"""A simulated host: namespaces around real services, a disk of its own, and a power supply."""

import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import sys
import uuid

from . import net, outputs, qnetd, standin
from .bmc import Bmc
from .cgroup import Cgroup
from .loop import Disk
from .shell import LabError, locked, run, wait_until

HERE = pathlib.Path(__file__).resolve().parent.parent
KILLED = 128  # exit statuses from here on report a signal, which may have cut the output
DISK_MIB = 1024
PLAIN_DISK_MIB = 16384  # the disks of its guests lie there

LIBVIRTD_CONF = """listen_tls = 0
listen_tcp = 1
auth_tcp = "none"
auth_unix_ro = "none"
auth_unix_rw = "none"
host_uuid = "{uuid}"
"""

# As on NFS, a file does not remember whom it belonged to before QEMU's user got it.
QEMU_CONF = """remember_owner = 0
cgroup_controllers = []
security_driver = "none"
namespaces = []
"""
# Without clusterd a test's own hands move files and folders that are root's.
ROOTS_QEMU = """user = "root"
group = "root"
dynamic_ownership = 0
"""

# Without certificates, real hosts migrate through SSH, which the lab's hosts lack.
UNENCRYPTED = "migration_uri = qemu+tcp://%s/system\n"

# name, restarted after a death, says READY=1, after, command
SERVICES = """corosync no yes - /usr/sbin/corosync -f
virtlogd yes no - /usr/sbin/virtlogd
libvirtd yes yes virtlogd /usr/sbin/libvirtd --listen
clusterd yes yes corosync,libvirtd /usr/sbin/clusterd -f
replica yes no clusterd /usr/libexec/clusterd/replica
"""

STAND_IN_SERVICE = "libvirtd yes yes - /run/lab/stand-in/lab-libvirtd\n"

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


class Host:
    """NAME: of a plain host, which has libvirt and no cluster."""

    def __init__(self, lab, number, name=None):
        self.lab, self.number, self.name, self.plain = lab, number, name or f"node{number}", name is not None
        self.stand_in = lab.stand_in and not self.plain and number > lab.real
        self.dir = lab.dir / self.name
        self.disk = Disk(self.dir / "disk.img")
        self.cgroup = Cgroup(f"{lab.id}/{self.name}")
        self.bmc = Bmc(lab, self.name, number)

    def create(self):
        for name in ("conf", "log"):
            (self.dir / name).mkdir(parents=True)
        self._write("netns", f"{self.lab.network.path}\n")
        self._write("lab", f"{HERE / 'lab'}\n")
        self._write("lock", "")
        self._write("power", "off\n")
        self._write("conf/hostname", f"{self.name}\n")
        self._write("conf/machine-id", f"{uuid.uuid4().hex}\n")
        self._write("conf/hosts", self.lab.hosts_file())
        self._write("conf/address", f"{net.host_address(self.number)}/{net.PREFIX}\n")
        self._write("conf/corosync.conf", self.lab.corosync_conf())
        self._write("conf/libvirtd.conf", LIBVIRTD_CONF.format(uuid=uuid.uuid4()))
        self._write("conf/qemu.conf", QEMU_CONF + ("" if self.lab.clusterd else ROOTS_QEMU))
        self._write("conf/clusterd.conf",
                    self._migration_conf() + self._watchdog_conf() + self._memory_conf() + self._timer_conf())
        self._write("conf/services", self._services())
        if self.stand_in:
            self._write("conf/stand-in", "")
        if os.environ.get("LAB_START_TEST"):
            self._write("conf/start-test", "")
        if self.lab.large:
            self._write("conf/neighbours", net.neighbours(len(self.lab.every_host())))
        if not self.lab.kvm:
            self._write("conf/no-kvm", "")
        if self.plain:
            self._write("conf/plain", "")
        elif not self.lab.clusterd:
            self._write("conf/bind-volumes", "")
        self.disk.create(PLAIN_DISK_MIB if self.plain else DISK_MIB, 8192)

    def give_certificates(self, request):
        """Its first boot passes REQUEST to the program that `cluster setup` runs on each host."""
        self._write("conf/certificates.json", request)

    def withhold_certificates(self):
        """Before its first boot, for a spare host that will not join this cluster."""
        (self.dir / "conf/certificates.json").unlink()

    def _migration_conf(self):
        return "" if self.lab.certificates else UNENCRYPTED

    def _memory_conf(self):
        if not self.lab.stand_in:
            return ""
        return f"memory_mib = {standin.HOST_MEMORY_MIB if self.stand_in else standin.REAL_HOST_MEMORY_MIB}\n"

    def _timer_conf(self):
        """At the default pace, delivering the heartbeats of 64 nodes takes most of two cores."""
        return "election_ms = 1200\n" if self.lab.very_large else ""

    def _watchdog_conf(self):
        bite_ms = self.lab.settings.get("watchdog", 0)
        if not bite_ms:
            return ""
        os.mkfifo(self.dir / "conf/watchdog")
        self.lab.spawn_outside([sys.executable, "-B", HERE / "lablib/watchdog.py", self.lab.tool("lab-power"), self.dir,
                                bite_ms], self.dir / "watchdog.log")
        return f"watchdog = /run/lab/conf/watchdog\nwatchdog_timeout_ms = {bite_ms}\nwatchdog_trusted = 1\n"

    def _write(self, name, text):
        (self.dir / name).write_text(text, encoding="ascii")

    def _services(self):
        lines = SERVICES.splitlines(keepends=True)
        if self.stand_in:
            lines = [STAND_IN_SERVICE if line.startswith("libvirtd") else line
                     for line in lines if not line.startswith("virtlogd")]
        if not self.lab.vms:
            lines = [line.replace(",libvirtd", "") for line in lines if not line.startswith(("libvirtd", "virtlogd"))]
        if self.plain or not self.lab.clusterd:
            lines = [line for line in lines if not line.startswith(("clusterd", "replica"))]
        if self.plain:
            lines = [line for line in lines if not line.startswith("corosync")]
        elif self.lab.arbiter:
            lines.append(qnetd.SERVICE)
        return "".join(lines)

    def use_root(self, root):
        """From its next boot on, it runs the programs in ROOT/usr: those of a newer Debian release (tests/on)."""
        self._write("conf/root", f"{root}\n")

    def add_software(self, directories: list[pathlib.Path], services: str) -> None:
        """From its next boot on, it has these DIRECTORIES in its /usr, and starts SERVICES first."""
        self._write("conf/layers", ":".join(map(str, directories)) + "\n")
        self._write("conf/services", services + self._services())

    def pid(self):
        """Its PID 1 as the machine sees it, or None when it is dead."""
        with contextlib.suppress(FileNotFoundError, ValueError):
            pid = int((self.dir / "pid").read_text(encoding="ascii"))
            # The file may outlive the host, and a process of another host may get the same number.
            if os.path.exists(f"/proc/{pid}/root/run/lab") and pid in self.cgroup.pids():
                return pid
        return None

    def power_on(self):
        """Boots it; fine when it runs already. Returns when its services have been told to start."""
        with locked(self.dir / "lock"):
            if self.pid():
                return
            self.bmc.start()
            self.disk.wait_unmounted()
            self._write("power", "on\n")
            self._write("conf/boot_id", f"{uuid.uuid4()}\n")
            self._boot()

    def _boot(self):
        command = [self.lab.tool("lab-spawn"), self.dir, self.cgroup.path, HERE / "host/boot", self.lab.dir, self.name,
                   self.disk.device(), self.lab.tool("lab-init"), *self.lab.volume_devices()]
        if self.lab.large:  # otherwise the receiver of each message preempts its sender
            command = ["chrt", "--batch", "0", *command]
        self.cgroup.create()
        self.cgroup.thaw()  # it may have been frozen when it died
        with open(self.dir / "console.log", "a", encoding="ascii") as console:
            spawn = subprocess.Popen(self.lab.outside.wrap(command), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                     stderr=console, text=True, start_new_session=True, cwd="/",
                                     env={"PATH": PATH, "LANG": "C.UTF-8"})
        pid = spawn.stdout.readline().strip()
        if not pid:
            raise LabError(f"{self.name} does not boot: see {self.dir}/console.log")
        self._write("pid", f"{pid}\n")
        self.lab.network.plug(self.name, self.number, pid, 9000 if self.lab.large else 1500)
        spawn.stdin.write("\n")
        spawn.stdin.close()
        wait_until(f"{self.name} boots (see {self.dir}/console.log)",
                   lambda: os.path.exists(f"/proc/{pid}/root/run/lab/init.sock") or spawn.poll() is not None,
                   self.lab.deadline_s(20), 0.01)
        if spawn.poll() is not None:
            raise LabError(f"{self.name} died at its boot: see {self.dir}/console.log")

    def crash(self, off=False, cord=False):
        self.lab.cut([self], off=off)
        if cord:
            self.bmc.kill()

    def freeze(self):
        self.need_running()
        self.cgroup.freeze()

    def thaw(self):
        self.need_running()
        self.cgroup.thaw()

    def shutdown(self):
        """An orderly one: services stop in order, then the power goes off."""
        pid = self.pid()
        if pid:
            os.kill(pid, signal.SIGTERM)
            wait_until(f"{self.name} shuts down", lambda: not self.pid(), 180)
        self.switched_off()

    def switched_off(self):
        self._write("power", "off\n")

    def need_running(self):
        if not self.pid():
            raise LabError(f"{self.name} is not running")

    def need_awake(self):
        self.need_running()
        if self.cgroup.frozen():
            raise LabError(f"{self.name} is frozen")

    def _enter(self, command):
        self.need_awake()
        return ["nsenter", "--target", str(self.pid()), "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd",
                "--", *[str(word) for word in command]]

    def exec(self, command):
        """Becomes COMMAND on the host."""
        words = self._enter(command)
        self.cgroup.enter()
        sys.stdout.flush()
        os.execvpe(words[0], words, {**os.environ, "PATH": PATH, "HOME": "/root"})

    def run(self, *command, check=True, deadline_s=30, **options):
        """Runs COMMAND on the host and returns the finished process."""
        done = run(*command, prefix=self.cgroup.wrap(self._enter([])), check=check, deadline_s=deadline_s, **options)
        if command[0] == "clusterctl" and 0 <= done.returncode < KILLED:
            outputs.compare(self, command[1:], done.stdout)
        return done

    def file(self, path):
        """A path on the host as the machine reaches it."""
        return pathlib.Path(f"/proc/{self.pid()}/root{path}")

    def init(self, *words):
        """One command to its PID 1, and the answer."""
        self.need_awake()
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as sock:
            sock.settimeout(5)
            sock.connect(str(self.file("/run/lab/init.sock")))
            sock.sendall(" ".join(words).encode())
            sock.shutdown(socket.SHUT_WR)
            return sock.makefile().read()

    def services(self):
        """{name: (state, pid inside the host, starts)}"""
        rows = [line.split() for line in self.init("status").splitlines()]
        return {name: (state, int(pid), int(starts)) for name, state, pid, starts in rows}

    def service(self, name, verb):
        """start, stop (orderly), kill (SIGKILL; it stays down) or restart; returns when it is done."""
        if verb == "restart":
            self.service(name, "stop")
            verb = "start"
        refusal = self.init(verb, name)
        if refusal:
            raise LabError(f"{self.name}: {refusal.strip()}")
        wanted = "ready" if verb == "start" else "stopped"
        wait_until(f"{name} on {self.name} is {wanted}", lambda: self.services()[name][0] == wanted, 60)

    def wait_ready(self):
        wait_until(f"the services of {self.name} are ready (see {self.dir}/log)",
                   lambda: all(state == "ready" for state, _, _ in self.services().values()), self.lab.deadline_s(60))
