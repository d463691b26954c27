"""One set of hosts: its folder, its network, and what its hosts share. The network is the lab's (lablib/net.py)."""

import filecmp
import json
import os
import pathlib
import platform
import re
import shutil
import subprocess

from lablib import net
from lablib.cgroup import Cgroup
from lablib.shell import LabError, locked, run, wait_until

from .host import CABLE, Container, Machine

BASE = pathlib.Path("/var/tmp/clusterd-hosts")
RELEASES = ("bookworm", "trixie")
OWN_RELEASE = platform.freedesktop_os_release().get("VERSION_CODENAME")
DEFAULT_RELEASE = os.environ.get("HOSTS_RELEASE") or (OWN_RELEASE if OWN_RELEASE in RELEASES else RELEASES[-1])
HERE = pathlib.Path(__file__).resolve().parent.parent
TOP = HERE.parent.parent
BUILD = TOP / "build/run"
NODES_MAX = 9  # ../identity knows their names
STORAGE = 200  # the number, and so the end of the address, of the host that serves NFS


class Hosts:
    def __init__(self, name=None):
        self.name = name or os.environ.get("HOSTS", "hosts")
        if not re.fullmatch(r"[a-z0-9][a-z0-9-]{0,15}", self.name):
            raise LabError(f"bad name '{self.name}' for a set of hosts (a-z, 0-9 and -, at most 16)")
        self.id = f"clusterd-hosts-{self.name}"
        self.dir = BASE / self.name
        self.release, self.agent = DEFAULT_RELEASE, self.dir / "agent"
        self.network = net.Network(self.id)
        self.cgroup, self.outside = Cgroup(self.id), Cgroup(f"{self.id}/outside")
        self.hosts, self.lean, self.models = [], False, {}
        if (self.dir / "hosts.json").exists():
            self._configure(self._settings())

    @property
    def image(self):
        return pathlib.Path(os.environ.get("HOSTS_IMAGE", f"/var/cache/clusterd-hosts-{self.release}"))

    def _settings(self):
        return json.loads((self.dir / "hosts.json").read_text(encoding="ascii"))

    def _configure(self, settings):
        self.release, self.lean = settings["release"], settings.get("lean", False)
        self.models = settings.get("models") or {}
        kind = Machine if settings["machines"] else Container
        self.hosts = [kind(self, f"node{number}", number) for number in range(1, settings["nodes"] + 1)]
        if settings["storage"]:
            self.hosts.append((Machine if settings["storage"] == "machine" else kind)(self, "storage", STORAGE))

    def host(self, name):
        return self.chosen([name])[0]

    def chosen(self, names):
        """Those with these names, or all."""
        if not self.hosts:
            raise LabError(f"there are no hosts '{self.name}' (hosts up)")
        known = {host.name: host for host in self.hosts}
        for name in names:
            if name not in known:
                raise LabError(f"no host '{name}'; there are {', '.join(known)}")
        return [known[name] for name in names] or self.hosts

    def up(self, nodes, machines, storage, release=DEFAULT_RELEASE, lean=False, models=None):
        """LEAN: machines have one CPU and no AppArmor, which makes them much cheaper to emulate. STORAGE: whether
        there is such a host; "machine" makes it one also among containers. MODELS: for each machine's name, its "cpu"
        (QEMU's -cpu) and the systemd units that are "masked" from its first boot; both are optional."""
        if self.dir.exists() or self.network.path.exists():
            raise LabError(f"there are hosts '{self.name}' already, or something of them was left (hosts down)")
        if not 1 <= nodes <= NODES_MAX:
            raise LabError(f"1 to {NODES_MAX} hosts")
        self.release = release
        self._provide_image(machines or storage == "machine")
        (self.dir / "shared").mkdir(parents=True)
        self._keep({"nodes": nodes, "machines": machines, "storage": storage, "release": release, "lean": lean,
                    "models": models})
        self.cgroup.create()
        self.outside.create()
        self.network.create(0)
        self.network.ip("link", "add", CABLE, "up", "type", "bridge")
        self.spawn_outside(["ssh-agent", "-D", "-a", self.agent], self.dir / "agent.log")
        wait_until("the SSH agent answers", self.agent.exists)
        run("ssh-add", "-q", self.image / "key", env={**os.environ, "SSH_AUTH_SOCK": str(self.agent)})
        self._boot(self.hosts)

    def add(self):
        """One more; returns it."""
        settings = self._settings()
        if settings["nodes"] == NODES_MAX:
            raise LabError(f"there are {NODES_MAX} hosts already")
        self._keep({**settings, "nodes": settings["nodes"] + 1})
        new = self.host(f"node{settings['nodes'] + 1}")
        self._boot([new])
        return new

    def set_cpu(self, name, cpu):
        """The machine has this CPU from its next power-on."""
        model = {**self.models.get(name, {}), "cpu": cpu}
        self._keep({**self._settings(), "models": {**self.models, name: model}})

    def _keep(self, settings):
        (self.dir / "hosts.json").write_text(json.dumps(settings), encoding="ascii")
        self._configure(settings)

    def _boot(self, hosts):
        for host in hosts:
            self.network.ip("address", "add", f"{host.bmc_address}/{net.PREFIX}", "dev", net.BRIDGE)
            host.create()
            host.power_on()
        for host in hosts:
            host.wait_up()

    def _provide_image(self, machines):
        self.image.mkdir(parents=True, exist_ok=True)
        with locked(self.image):
            if self._image_is_old():
                shutil.rmtree(self.image / "root")
                (self.image / "disk.qcow2").unlink(missing_ok=True)
            if not (self.image / "root").exists():
                print("Making a Debian host: some minutes", flush=True)
                subprocess.run([HERE / "image", self.image, self.release], stdin=subprocess.DEVNULL, check=True)
            if machines and not (self.image / "disk.qcow2").exists():
                subprocess.run([HERE / "disk", self.image], stdin=subprocess.DEVNULL, check=True)

    def _image_is_old(self):
        """It has other packages than hosts need now; while others are copies of it, it stays."""
        made, needed = self.image / "packages", HERE / "packages"
        used = BASE.exists() and any(BASE.iterdir())
        same = made.exists() and filecmp.cmp(made, needed, False)
        return (self.image / "root").exists() and not used and not same

    def down(self):
        self.outside.destroy()  # first, the BMCs: nothing may boot a host again
        for host in self.hosts:
            host.destroy()
        self.cgroup.destroy()
        self.network.destroy()
        if self.dir.exists():
            shutil.rmtree(self.dir)

    @property
    def build_directory(self):
        """The directory build/ of the hosts' release."""
        return TOP / "build" / ("" if self.release == OWN_RELEASE else self.release)

    def build(self, command):
        """Runs a shell COMMAND at the top of the checkout, on the hosts' release. Returns build_directory."""
        run(TOP / "tests/on", self.release, "sh", "-ec", command, deadline_s=3600)
        return self.build_directory

    def install(self, hosts):
        """Puts this checkout's build on HOSTS, as `make install` does."""
        name, stage = f"stage-{self.name}", self.dir / "stage"
        files = self.build(f"[ -e build/run/Makefile ] || tests/prepare; rm -rf build/{name}; "
                           f"make -s -C build/run install noinst_PROGRAMS= DESTDIR=$PWD/build/{name}") / name
        run("tar", "-C", files, "-czf", f"{stage}.tar.gz", ".", deadline_s=300)
        shutil.rmtree(files)
        for host in hosts:
            with open(f"{stage}.tar.gz", "rb") as archive:
                host.run("tar -C / -xz --keep-directory-symlink --no-overwrite-dir && systemctl daemon-reload && "
                         "systemctl try-restart clusterd", stdin=archive, deadline_s=300)

    # ---- what the lab's BMC needs of its lab ----

    @staticmethod
    def tool(name):
        """The wire from a BMC to its host's power supply is another one here."""
        return HERE / "wire" if name == "lab-power" else BUILD / "tests/lab" / name

    def spawn_outside(self, command, log):
        """Starts COMMAND on the network, outside the hosts; returns its pid."""
        return self.spawn(command, log, self.outside)

    def spawn(self, command, log, cgroup):
        words = ["nsenter", f"--net={self.network.path}", "--", *[str(word) for word in command]]
        with open(log, "a", encoding="ascii") as file:
            return subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=file, stderr=file, start_new_session=True,
                                    cwd="/", preexec_fn=cgroup.enter).pid
