"""One lab: its folder, its hosts, its network, and what runs outside the hosts."""

import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

from . import cluster, guest, net, qnetd, standin
from .cgroup import Cgroup
from .host import Host
from .loop import Disk, detach_below
from .questions import ask
from .shell import LabError, locked, run, wait_until

BASE = pathlib.Path("/var/tmp/clusterd-lab")
CACHE = pathlib.Path("/var/cache/clusterd-lab")
HERE = pathlib.Path(__file__).resolve().parent
SOURCE = pathlib.Path(__file__).resolve().parents[3]
# What a volume can be: its file system and size. Files take room in this machine only where something was written.
VOLUMES = {"ext4": ("ext4", 16384), "xfs": ("xfs", 16384), "small": ("ext4", 256)}

# Each message keeps the token going round for seqno_unchanged_const rounds, by default 30; clusterd's heartbeats would
# never let it rest. 10 costs two thirds of the CPU time and no latency that can be measured.
COROSYNC_CONF = """totem {{
  version: 2
  cluster_name: {name}
  seqno_unchanged_const: 10
{transport}}}
quorum {{
  provider: corosync_votequorum
{device}}}
logging {{
  to_stderr: no
  to_syslog: no
  to_logfile: yes
  logfile: /var/log/corosync/corosync.log
  timestamp: hires
}}
nodelist {{
{nodes}}}
"""

FAST = """  transport: knet
  token: TOKEN_MS
  token_coefficient: 0
  interface {
    linknumber: 0
    knet_ping_interval: 200
    knet_ping_timeout: 2000
    knet_pong_count: 1
  }
"""

# On two cores many hosts cannot pass a token in 300 ms, nor lock 200 MB each, as real-time scheduling does.
# A node sends at most 17 frames per token rotation, and rotations are slow here, so the frames are large.
LARGE = """  transport: udpu
  # clusterd: large packets accepted
  netmtu: 8982
  window_size: 150
  token: {token}
  token_coefficient: 0
  join: {join}
  send_join: {send_join}
}}
system {{
  sched_rr: no
"""

# `cluster setup` writes these beside the settings that it derives.
FROM_SETUP = """  transport: knet
  crypto_cipher: aes256
  crypto_hash: sha256
  key: {key}
{derived}"""
TIMES = re.compile(r"\b(token|token_coefficient|join|send_join|merge|knet_ping_interval|knet_ping_timeout): (\d+)")
DEFAULT_TIMES = {"join": 50, "merge": 200}
LARGE_FROM = 10
NODES_MAX = 64
BOOTS_AT_ONCE = 8

NODE = """  node {{
    nodeid: {number}
    name: node{number}
    ring0_addr: {address}
  }}
"""


class Lab:
    def __init__(self, name=None):
        self.name = name or os.environ.get("LAB", "lab")
        if not re.fullmatch(r"[a-z0-9][a-z0-9-]{0,15}", self.name):
            raise LabError(f"bad lab name '{self.name}' (a-z, 0-9 and -, at most 16)")
        self.id = f"clusterd-lab-{self.name}"
        self.dir = BASE / self.name
        self.network = net.Network(self.id)
        self.cgroup = Cgroup(self.id)
        self.outside = Cgroup(f"{self.id}/outside")
        self.settings = {}
        self.progress = lambda text: None  # hears each step of starting a large lab
        self.hosts, self.plain_hosts = [], []
        if (self.dir / "lab.json").exists():
            self._configure(json.loads((self.dir / "lab.json").read_text(encoding="ascii")))

    def _configure(self, settings):
        self.settings = settings
        self.vms, self.clusterd, self.kvm = settings["vms"], settings["clusterd"], settings["kvm"]
        self.build = pathlib.Path(settings["build"])
        self.arbiter = qnetd.Qnetd(self) if settings.get("arbiter") else None
        self.volumes = [Disk(self.dir / f"vol{number}.img", VOLUMES[kind][0])
                        for number, kind in enumerate(settings["volumes"], 1)]
        members = settings["nodes"] + settings["spare"]
        self.stand_in, self.real = settings.get("stand_in", False), settings.get("real", 0)
        self.certificates = settings.get("certificates", False) and self.clusterd and not self.stand_in
        # A stand-in lab has the same settings at every size, so that sizes can be compared.
        self.large = self.stand_in or members >= LARGE_FROM
        self.very_large = members > 32
        self.hosts = [Host(self, number) for number in range(1, members + 1)]
        self.plain_hosts = [Host(self, members + number, f"outside{number}")
                            for number in range(1, settings["plain"] + 1)]

    def deadline_s(self, small_lab_s):
        """Scales a deadline for work that all hosts do at once: they share this machine's processors."""
        return small_lab_s * max(1, len(self.hosts) // 16)

    def need_up(self):
        if not self.hosts:
            raise LabError(f"lab '{self.name}' is not up (lab up)")

    def host(self, name):
        self.need_up()
        for host in self.every_host():
            if host.name == name:
                return host
        raise LabError(f"no host '{name}'; there are {', '.join(host.name for host in self.every_host())}")

    def every_host(self):
        """The plain ones, too, which have nothing to do with the cluster."""
        return self.hosts + self.plain_hosts

    def running_hosts(self):
        return [host for host in self.hosts if host.pid()]

    def any_host(self):
        for host in self.running_hosts():
            return host
        raise LabError("no host is running")

    # ---- what the hosts need ----

    def tool(self, name):
        return self.build / "tests/lab" / name

    def _installed(self, path):
        return (self.dir / "stage/usr" / path).exists()

    def hosts_file(self):
        lines = ["127.0.0.1 localhost", f"{net.COLLECTOR} collector"]
        for host in self.every_host():
            lines.append(f"{net.host_address(host.number)} {host.name}")
            lines.append(f"{net.bmc_address(host.number)} bmc{host.number}")
        return "\n".join(lines) + "\n"

    def _transport_from_setup(self, slowdown):
        derived = run(self.tool("lab-totem"), len(self.hosts)).stdout
        if slowdown > 1:
            derived += "".join(f"  {key}: {ms}\n" for key, ms in DEFAULT_TIMES.items() if f" {key}:" not in derived)
            derived = TIMES.sub(lambda setting: f"{setting[1]}: {int(setting[2]) * slowdown}", derived)
        scheduling = "}\nsystem {\n  sched_rr: no\n" if self.very_large else ""
        return FROM_SETUP.format(key="lab-" * 32, derived=derived) + scheduling

    def _transport(self):
        if self.settings.get("from_setup"):
            return self._transport_from_setup(self.settings["from_setup"])
        if not self.large:
            # After a split, four hosts on two cores can take longer than half of 300 ms to read each other's join
            # messages. corosync then discards them as outdated, and never forms a ring again.
            return FAST.replace("TOKEN_MS", os.environ.get("LAB_TOKEN_MS", "300" if len(self.hosts) <= 3 else "1000"))
        # corosync.conf(5): above 32 nodes, join messages must be spread out. 50 and 0 are the defaults.
        join, send_join = (500, 80) if self.very_large else (50, 0)
        return LARGE.format(token=os.environ.get("LAB_TOKEN_MS", max(5000, 150 * len(self.hosts))), join=join,
                            send_join=send_join)

    def corosync_conf(self):
        return COROSYNC_CONF.format(name=self.name, transport=self._transport(),
                                    device=qnetd.DEVICE if self.arbiter else "", nodes="".join(
            NODE.format(number=host.number, address=net.host_address(host.number))
            for host in self.hosts[:self.settings["nodes"]]))

    def issue_certificates(self, hosts):
        """Creates a certificate authority. Returns the request that `cluster setup` would send to each of HOSTS."""
        words = [word for host in hosts for word in (host.name, net.host_address(host.number))]
        return list(zip(hosts, run(self.tool("lab-pki"), self.name, *words).stdout.splitlines(), strict=True))

    def volume_devices(self):
        return [volume.device() for volume in self.volumes]

    def spawn_outside(self, command, log, **environment):
        """Starts COMMAND on the lab's network, outside the hosts; returns its pid."""
        words = self.outside.wrap(["nsenter", f"--net={self.network.path}", "--", *command])
        with open(log, "a", encoding="ascii") as file:
            return subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=file, stderr=file, start_new_session=True,
                                    cwd="/", env={**os.environ, "LAB": self.name, **environment}).pid

    # ---- up and down ----

    def up(self, nodes, volumes=1, vms=True, clusterd=True, spare=0, absent=0, plain=0, arbiter=False, watchdog=0,
           stand_in=False, real=0, from_setup=0, certificates=True):
        """VOLUMES: how many, or a list of their kinds. SPARE hosts are prepared and no members; the last ABSENT nodes
        stay off, and nothing is configured then. PLAIN hosts have libvirt alone. ARBITER: one more has corosync-qnetd.
        WATCHDOG: so many ms after its last petting a host is reset; 0: they have none.
        STAND_IN: libvirt and QEMU are replaced on all nodes but the first REAL. VMS: whether the hosts have libvirt,
        or, with STAND_IN, the number of stopped VMs to add to the cluster.
        FROM_SETUP: corosync gets the settings of `cluster setup`, with all times multiplied by this number.
        CERTIFICATES: nodes with clusterd and the real libvirt get them, and migrate over TLS. Otherwise, their
        clusterd.conf chooses unencrypted migration."""
        count, vms = 0 if isinstance(vms, bool) else vms, bool(vms) or stand_in
        if not 1 <= nodes <= NODES_MAX or not 0 <= real <= nodes or count < 0:
            raise LabError(f"--nodes must be 1 to {NODES_MAX}, --real at most --nodes, and --vms not negative")
        if (count or real) and not stand_in:
            raise LabError("--vms and --real need --stand-in")
        if count and (absent or not clusterd):
            raise LabError("--vms needs a configured cluster: remove --absent and --no-clusterd")
        if self.dir.exists() or self.network.path.exists():
            raise LabError(f"lab '{self.name}' is up already, or a part of it was left (lab down)")
        usual = SOURCE / ("build/run" if (SOURCE / "build/run").exists() else "build/tour")
        build = pathlib.Path(os.environ.get("LAB_BUILD", usual)).resolve()
        if not (build / "tests/lab" / ("lab-libvirtd" if stand_in else "lab-init")).exists():
            raise LabError(f"no build in {build}: run ./tests/run, or set LAB_BUILD to a build tree")
        self._stage(build)
        CACHE.mkdir(parents=True, exist_ok=True)
        self._configure({"nodes": nodes, "spare": spare, "absent": absent, "plain": plain, "vms": vms, "kvm": False,
                         "arbiter": arbiter, "stand_in": stand_in, "real": real,
                         "watchdog": watchdog, "from_setup": from_setup, "certificates": certificates,
                         "volumes": ["ext4"] * volumes if isinstance(volumes, int) else volumes,
                         "build": str(build), "clusterd": clusterd and self._installed("sbin/clusterd")})
        self.kvm = self.settings["kvm"] = self._has_real_qemu() and guest.kvm_works(self)
        (self.dir / "lab.json").write_text(json.dumps(self.settings), encoding="ascii")
        self._start()
        if count:
            standin.define_vms(self, count)
            self._report(f"added {count} VMs")

    def _has_real_qemu(self):
        return self.vms and not all(host.stand_in for host in self.every_host())

    def _report(self, text):
        if self.large:
            self.progress(text)

    def _stage(self, build):
        """Installs the build into the lab's folder; the hosts see it as their /usr."""
        prefix = re.search(r"^prefix = (.*)$", (build / "Makefile").read_text(encoding="utf-8"), re.MULTILINE)
        if prefix[1] != "/usr":
            raise LabError(f"{build} is for {prefix[1]}: configure it with --prefix=/usr --sysconfdir=/etc "
                           "--localstatedir=/var")
        run("make", "-s", "-C", build, "install", f"DESTDIR={self.dir / 'stage'}", deadline_s=600)

    def _start(self):
        self.cgroup.create()
        self.outside.create()
        self.network.create(len(self.every_host()))
        for volume, kind in zip(self.volumes, self.settings["volumes"]):
            volume.create(VOLUMES[kind][1], 65536 if self.stand_in and kind != "small" else 16384)
        for host in self.every_host():
            host.create()
        if self.certificates:
            for host, request in self.issue_certificates(self.hosts):
                host.give_certificates(request)
        self._report(f"created {len(self.every_host())} hosts")
        if self.stand_in:
            standin.provide(self)
        if self._has_real_qemu():
            guest.provide_kernel(self)
        if self.vms:
            self._start_evidence()
        if self.arbiter:
            self.arbiter.start()
        self.power_on(self.hosts[:self.settings["nodes"] - self.settings["absent"]] + self.plain_hosts)
        if 2 * self.settings["absent"] < self.settings["nodes"]:
            self.wait_quorate()
        self._report("corosync has formed one ring")
        if self.clusterd and not self.settings["absent"] and self._installed("sbin/clusterctl"):
            cluster.configure(self, self._report)

    def _start_evidence(self):
        self.spawn_outside([sys.executable, "-B", HERE / "collector.py", net.COLLECTOR, net.COLLECTOR_PORT,
                            self.dir / "collector.sock"], self.dir / "collector.log")
        self.spawn_outside([sys.executable, "-B", HERE / "auditor.py", self.dir, self.cgroup.path,
                            self.dir / "auditor.sock"], self.dir / "auditor.log")

    def power_on(self, hosts):
        # A large lab boots several hosts at once, because a boot mostly waits for the kernel.
        with concurrent.futures.ThreadPoolExecutor(BOOTS_AT_ONCE) as pool:
            for done, _ in enumerate((pool.map if self.large else map)(Host.power_on, hosts), 1):
                if done % BOOTS_AT_ONCE == 0 or done == len(hosts):
                    self._report(f"booted {done} of {len(hosts)} hosts")
        for host in hosts:
            host.wait_ready()

    def quorate(self):
        """Every running host is quorate and sees all that run."""
        hosts = self.running_hosts()
        for host in hosts:
            text = host.run("corosync-quorumtool", "-s", check=False).stdout
            counted = {name: int(number) for name, number in re.findall(r"(Nodes|Total votes):\s+(\d+)", text)}
            if not re.search(r"Quorate:\s+Yes", text) or counted.get("Nodes") != len(hosts) or (
                    self.arbiter and counted["Total votes"] != len(hosts) + 1):  # that of a witness comes and goes
                return False
        return bool(hosts)

    def wait_quorate(self):
        wait_until("the hosts are quorate (lab exec node1 corosync-quorumtool)", self.quorate, self.deadline_s(60),
                   0.1)

    def down(self):
        """Ends and removes everything, whatever state it is in; fine when nothing is there."""
        BASE.mkdir(parents=True, exist_ok=True)
        with locked(BASE):  # against another `down` of the same lab
            self.cgroup.destroy()
            self.network.destroy()
            if self.dir.exists():
                wait_until("the disks are free", lambda: not self._busy_disks(), self.deadline_s(20), 0.02)
                detach_below(self.dir)
                shutil.rmtree(self.dir)

    def _busy_disks(self):
        return [disk for disk in [*self.volumes, *(host.disk for host in self.every_host())]
                if disk.mounted()] if self.hosts else []

    # ---- bad days ----

    def cut(self, hosts, volumes=False, off=False):
        """OFF: their BMCs say off."""
        run(self.tool("lab-power"), "cut", *(["--volumes"] if volumes else []), *[host.dir for host in hosts])
        for disk in [host.disk for host in hosts] + (self.volumes if volumes else []):
            disk.wait_unmounted()
        for host in hosts if off else []:
            host.switched_off()

    def audit(self, reset=False, history=False):
        if not self.vms:
            return {"samples": 0, "violations": []}
        return ask(self.dir / "auditor.sock", {"reset": reset, "history": history})

    def partition(self, groups, bmc, one_way=False):
        self.network.cut([[self.host(name).name for name in group] for group in groups],
                         {host.name: host.number for host in self.every_host()}, bmc, one_way)
