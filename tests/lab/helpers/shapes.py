"""The kinds of VM that the combination test tries. A new kind is one row of SHAPES.

These guests need no boot and no CPU: their firmware only halts. The test reads and writes their disks through QEMU's
monitor, and keeps a mark in their CMOS memory, which shows whether a guest has kept its state."""

import copy
import json
import os
import re
import shutil
import socket
import uuid
from xml.sax.saxutils import escape

from ceph import POOL
from trial import check, run, wait_until

from lablib.guest import HALT  # noqa: I001 - trial knows where it is

VOLUMES = "/var/lib/clusterd/volumes"
FIRMWARE = "/usr/share/lab-guest"
MIB = 1 << 20
DISK_BYTES = 6 * MIB  # three of the largest qcow2 clusters
CMOS_CELL, CMOS_MARK = 0x70, 0xA5
# Each is unaligned for some cluster size. The last one covers the others, because discarded data is undefined.
TRIMS = ("discard 64k 4M", "discard 512 16k", "write -z 1k 8k", "write -z 64k 4M", "write -z 512 4160k")

MONITORS = """<qemu:commandline>
<qemu:arg value='-qmp'/><qemu:arg value='unix:/run/lab/qmp-{name},server=on,wait=off'/>
<qemu:arg value='-qmp'/><qemu:arg value='unix:/run/lab/test-{name},server=on,wait=off'/>
</qemu:commandline>"""
QEMU_NAMESPACE = "xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'"
XML = """<domain type='qemu' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
<name>{name}</name><uuid>{uuid}</uuid><memory unit='MiB'>16</memory>
<os><type arch='x86_64' machine='pc'>hvm</type>{loader}{os}</os>{top}
<features><acpi/><tcg><tb-cache unit='MiB'>1</tb-cache></tcg></features>
<devices>{devices}<controller type='usb' model='none'/><memballoon model='none'/></devices>
""" + MONITORS + "</domain>"
DISK = """<disk type='file' device='{device}'><driver name='qemu' type='{form}' cache='none'{discard}/>
<source file="{path}"/><target dev='{target}' bus='{bus}'/><alias name='ua-{target}'/>{more}</disk>"""


class Monitor:
    """The test's own QMP connection to a VM."""

    def __init__(self, host, name):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(60)
        self.socket.connect(str(host.file(f"/run/lab/test-{name}")))
        self.lines = self.socket.makefile()
        self.call("qmp_capabilities")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.lines.close()
        self.socket.close()

    def answers(self, request):
        self.socket.sendall(request.encode())
        return self.lines

    def call(self, command, **arguments):
        arguments = {key.replace("_", "-"): value for key, value in arguments.items()}
        for answer in map(json.loads, self.answers(json.dumps({"execute": command, "arguments": arguments}))):
            check("error" not in answer, f"QEMU refuses {command} {arguments}: {answer}")
            if "return" in answer:
                return answer["return"]
        raise AssertionError(f"QEMU has died during {command} {arguments}")

    def human(self, line):
        return self.call("human-monitor-command", command_line=line)

    def drives(self):
        """{target: QEMU's description} of the drives that have an image."""
        return {drive["qdev"].partition("ua-")[2].partition("/")[0]: drive for drive in self.call("query-block")
                if "ua-" in drive.get("qdev", "") and "inserted" in drive}


class LibvirtMonitor(Monitor):
    """For a VM at the replica site, whose definition has lost its QEMU arguments."""

    def __init__(self, host, name):
        self.host, self.name = host, name

    def __exit__(self, *_):
        pass

    def answers(self, request):
        return [self.host.run("virsh", "-q", "qemu-monitor-command", self.name, request, deadline_s=60).stdout]


class Vm:
    """A VM under construction, and then what the test expects of it."""

    def __init__(self, site, name, volume, node):
        self.site, self.name, self.volume, self.node = site, name, volume, node
        self.first_site = site
        self.uuid = str(uuid.uuid4())
        self.directory = f"{VOLUMES}/{volume}/{name}"
        self.xml = {"loader": f"<loader type='rom'>{FIRMWARE}/halt.rom</loader>", "os": "", "top": "", "devices": ""}
        self.contents = {}  # target: the bytes that the guest must see
        self.writable = []  # targets
        self.extent = 1  # the sizes of its disks are multiples of this
        self.media = {}  # target: path
        self.foreign = {}  # path: contents of a file that is not this VM's alone, and must never change
        self.boot_files = []  # paths
        self.others = []  # VMs that share a file with this one
        self.after_start = []  # functions that complete the shape
        self.exists = False  # a command has already added it to the cluster
        self.snapshots = []
        self.ceph_snapshot = None  # the contents at the snapshot "old", which libvirt does not know
        self.state = "running"
        self.told = ""  # the output of the operation's commands

    @property
    def host(self):
        return self.site.host(self.node)

    # ---- building ----

    def file(self, name, data, foreign=False):
        path = os.path.normpath(os.path.join(self.directory, name))
        self.host.file(path).parent.mkdir(parents=True, exist_ok=True)
        with open(self.host.file(path), "wb") as file:
            file.write(data)
            os.fsync(file.fileno())
        if foreign:
            self.foreign[path] = data
        return path

    def image(self, name, data, form, options=None):
        path = self.file(name, data)
        if form != "raw":
            seen = self.host.file(path)
            run("qemu-img", "convert", "-t", "writeback", "-f", "raw", "-O", form,
                *(["-o", options] if options else []), seen, f"{seen}.new")
            os.rename(f"{seen}.new", seen)
        self.host.file(path).chmod(0o600)
        return path

    def overlay(self, name, below, form):
        path = os.path.join(self.directory, name)
        self.host.file(self.directory).mkdir(exist_ok=True)
        self.host.run("qemu-img", "create", "-q", "-f", "qcow2", "-b", below, "-F", form, path)
        return path

    def attach(self, path, data, form="raw", more=""):
        """Returns the disk's XML."""
        target = f"vd{'abcdef'[sum(target.startswith('vd') for target in self.contents)]}"
        self.contents[target] = bytearray(data)
        if "readonly" not in more:
            self.writable.append(target)
        xml = DISK.format(device="disk", form=form, discard=" discard='unmap'", path=escape(path), target=target,
                          bus="virtio", more=more)
        self.xml["devices"] += xml
        return xml

    def disk(self, form="raw", options=None, name=None, more="", size=DISK_BYTES):
        data = os.urandom(size)
        path = self.image(name or f"disk{len(self.contents)}.{form}", data, form, options)
        return self.attach(path, data, form, more)

    def rbd_disk(self):
        """Its image is named as if the cluster had created it."""
        data, ceph = os.urandom(DISK_BYTES), self.site.ceph
        image = f"vm-{self.name}-{self.uuid}.m1-{len(self.contents)}"
        (ceph.dir / "new.raw").write_bytes(data)
        ceph.add(image, ceph.dir / "new.raw")
        as_file = self.attach(f"rbd:{POOL}/{image}", data)
        as_rbd = re.sub("<source .*?>", ceph.SOURCE.format(image), as_file).replace("'file'", "'network'")
        self.xml["devices"] = self.xml["devices"].replace(as_file, as_rbd)

    def medium(self, path, data, device="cdrom"):
        target, bus = ("hdc", "ide") if device == "cdrom" else ("fda", "fdc")
        self.contents[target], self.media[target] = data, path
        self.xml["devices"] += DISK.format(device=device, form="raw", discard="", path=path, target=target, bus=bus,
                                           more="<readonly/>")

    def other(self):
        self.others.append(Vm(self.site, f"{self.name}-b", self.volume, self.node))
        return self.others[-1]

    def add(self):
        if not self.exists:
            self.host.file("/run/new.xml").write_text(XML.format(name=self.name, uuid=self.uuid, **self.xml), "utf-8")
            self.ctl("vm", "add", "/run/new.xml")
        self.ctl("vm", "start", self.name, "--node", self.node)
        self.mark_memory()
        self.write("write -P 17 5M 3k", 5 * MIB, bytes([17]) * 3072)
        for step in self.after_start:
            step(self)

    # ---- the VM in the cluster ----

    def ctl(self, *words, **options):
        return self.site.ctl(*words, node=self.node, deadline_s=180, **options)

    def virsh(self, command, *words):
        return self.host.run("virsh", "-q", command, self.name, *words, deadline_s=60).stdout

    def show(self):
        return self.ctl("vm", "show", self.name)

    def definition(self):
        return self.host.run("clusterctl", "vm", "show", "--domain", self.name).stdout

    def stop(self):
        self.ctl("vm", "stop", "--force", self.name)
        self.state = "stopped"

    def start(self):
        self.ctl("vm", "start", self.name)
        self.state, self.node = "running", self.show()["node"]

    # ---- the guest's view ----

    def monitor(self):
        return (Monitor if self.site is self.first_site else LibvirtMonitor)(self.host, self.name)

    def mark_memory(self):
        with self.monitor() as qemu:
            qemu.human(f"o /b 0x70 {CMOS_CELL}")
            qemu.human(f"o /b 0x71 {CMOS_MARK}")

    def has_its_memory(self):
        with self.monitor() as qemu:
            qemu.human(f"o /b 0x70 {CMOS_CELL}")
            return int(qemu.human("i /b 0x71").split("=")[1], 16) == CMOS_MARK

    def request(self, *requests):
        with self.monitor() as qemu:
            drives = qemu.drives()
            for target in self.writable:
                for request in (*requests, "flush"):
                    said = qemu.human(f'qemu-io -d {drives[target]["qdev"]} "{request}"')
                    check("rror" not in said, f"{target}: {request}: {said}")

    def write(self, request, offset, data):
        self.request(request)
        for target in self.writable:
            self.contents[target][offset:offset + len(data)] = data

    def trim(self):
        self.request(*TRIMS[:-1])
        self.write(TRIMS[-1], 512, bytes(4160 << 10))

    def check_contents(self, when):
        """Copies each drive through the running QEMU, and compares the copy."""
        copied = "/run/lab/contents"
        with self.monitor() as qemu:
            check(qemu.call("query-status")["running"], f"{when}: {self.name} is not running")
            drives = qemu.drives()
            check(sorted(drives) == sorted(self.contents), f"{when}: {self.name} has the drives {sorted(drives)}")
            for target, expected in self.contents.items():
                form = "qcow2" if len(expected) % 4096 else "raw"  # QEMU cannot create a raw file of that size here
                qemu.call("drive-backup", job_id="test", device=drives[target]["inserted"]["node-name"], target=copied,
                          format=form, sync="full")
                wait_until("QEMU has copied the disk",
                           lambda: all(job["id"] != "test" for job in qemu.call("query-jobs")), 60, 0.02)
                if form != "raw":
                    self.host.run("sh", "-ec", 'qemu-img convert -U -O raw "$0" "$0.raw"; mv "$0.raw" "$0"', copied)
                seen = self.host.file(copied).read_bytes()
                self.host.file(copied).unlink()
                check(seen == expected, f"{when}: {target} of {self.name} has other contents")

    def open_images(self):
        """{path: whether it is read-only} of the files in QEMU's backing chains."""
        with self.monitor() as qemu:
            return {node["file"]: node["ro"] for node in qemu.call("query-named-block-nodes", flat=True)
                    if node["drv"] == "file"}


# ---- the shapes ----

def two_volumes(vm):
    vm.disk()
    vm.disk("qcow2", name=f"../../vol2/{vm.name}/data.qcow2")
    vm.disk("qcow2")


def chain(vm):
    data = os.urandom(DISK_BYTES)
    vm.image("base.raw", data, "raw")
    middle = vm.overlay("middle.qcow2", "base.raw", "raw")
    vm.attach(vm.overlay("top.qcow2", middle, "qcow2"), data, "qcow2")


def shared_template(vm):
    data = os.urandom(DISK_BYTES)
    template = vm.file(f"../library/{vm.name}.raw", data, foreign=True)
    for one in (vm, vm.other()):
        one.attach(one.overlay("top.qcow2", template, "raw"), data, "qcow2")


def with_medium(vm, device="cdrom", shared=False):
    data = os.urandom(1440 << 10)
    path = vm.file(f"../library/{vm.name}.iso", data, foreign=True)
    for one in (vm, vm.other()) if shared else (vm,):
        one.disk()
        one.medium(path, data, device)


def empty_drive(vm):
    vm.xml["devices"] += "<disk type='file' device='cdrom'><target dev='hdc' bus='ide'/><readonly/></disk>"
    vm.disk()


def read_only_disk(vm):
    vm.disk()
    vm.disk(more="<readonly/>")


def boot_files(vm):
    """Files that QEMU reads when it starts. The kernel has only the header that QEMU asks for."""
    kernel = bytearray(8192)
    kernel[0x1F1], kernel[0x202:0x208], kernel[0x211] = 4, b"HdrS\x02\x02", 1
    table = b"SSDT" + (36).to_bytes(4, "little") + bytes(28)
    files = {name: vm.file(f"../library/{vm.name}.{name}", bytes(data), foreign=True) for name, data in
             {"kernel": kernel, "initrd": bytes(512), "acpi": table, "config": b"{}", "bios": HALT}.items()}
    vm.boot_files = list(files.values())
    vm.xml["loader"] = f"<loader type='rom'>{files['bios']}</loader>"
    vm.xml["os"] = (f"<kernel>{files['kernel']}</kernel><initrd>{files['initrd']}</initrd>"
                    f"<acpi><table type='slic'>{files['acpi']}</table></acpi>")
    vm.xml["top"] = f"<sysinfo type='fwcfg'><entry name='opt/test/config' file='{files['config']}'/></sysinfo>"
    vm.disk()


def serial_log(vm):
    vm.xml["devices"] += f"<serial type='file'><source path='{vm.file('console.log', b'')}' append='on'/></serial>"
    vm.disk()


def symbolic_link(vm):
    data = os.urandom(DISK_BYTES)
    vm.image("real.qcow2", data, "qcow2")
    vm.host.file(f"{vm.directory}/link.qcow2").symlink_to("real.qcow2")
    vm.attach(f"{vm.directory}/link.qcow2", data, "qcow2")


def snapshot(vm, *options):
    def take(vm):
        vm.virsh("snapshot-create-as", "before", *options)
        vm.snapshots.append("before")
        top = vm.virsh("domblklist").split()[1]
        wait_until("the cluster knows the top image", lambda: top in vm.show()["disks"], 60, 0.3)
        vm.write("write -P 34 4500k 3k", 4500 << 10, bytes([34]) * 3072)
    vm.disk("qcow2")
    vm.after_start.append(take)


def rbd_snapshot(vm):
    def take(vm):
        vm.ctl("vm", "snapshot", "add", vm.name, "old")
        vm.ceph_snapshot = copy.deepcopy(vm.contents)
        vm.write("write -P 34 4500k 3k", 4500 << 10, bytes([34]) * 3072)
    vm.rbd_disk()
    vm.disk("qcow2")
    vm.after_start.append(take)


def uefi_tpm(vm, add_disk=lambda vm: vm.disk("qcow2")):
    vm.xml["loader"] = (f"<loader readonly='yes' type='pflash'>{FIRMWARE}/halt.rom</loader>"
                        f"<nvram template='{FIRMWARE}/variables.fd'/>")
    vm.xml["devices"] += "<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>"
    add_disk(vm)


def created(vm, cloned=False, default_volume=None):
    """The definition is that of `vm create`, with the test's firmware, monitors and aliases."""
    data = bytes(512) + os.urandom(DISK_BYTES - 512)
    vm.host.file("/run/image.raw").write_bytes(data)
    first = f"{vm.name}-original" if cloned else vm.name
    create = ("vm", "create", first, "--image", "/run/image.raw", "--memory", "32M", "--cpus", "1")
    if default_volume:
        vm.ctl("option", "set", f"default_volume={default_volume}")
        vm.ctl(*create)
        vm.ctl("option", "set", "default_volume=none")
        check(vm.show()["disks"][0].startswith(vm.ctl("volume", "show", default_volume)["source"]), vm.show()["disks"])
    else:
        vm.ctl(*create, "--storage", vm.volume)
    if cloned:
        vm.ctl("vm", "clone", first, vm.name)
        vm.ctl("vm", "remove", first)
        shutil.rmtree(vm.host.file(f"{VOLUMES}/{vm.volume}/{first}"))
    text = re.sub(r'<target dev="(vd.)"[^>]*>', r'\g<0><alias name="ua-\1"/>', vm.definition())
    text = text.replace("<domain ", f"<domain {QEMU_NAMESPACE} ").replace("</os>", vm.xml["loader"] + "</os>")
    vm.host.file("/run/new.xml").write_text(text.replace("</domain>", MONITORS.format(name=vm.name) + "</domain>"))
    vm.ctl("vm", "edit", vm.name, "--file", "/run/new.xml")
    seen = vm.show()
    if default_volume == "lvm":
        vm.extent = 4 * MIB
        data = data.ljust(2 * vm.extent, b"\0")
    vm.exists, vm.uuid, vm.writable = True, seen["uuid"], ["vda"]
    vm.contents = {"vda": bytearray(data), "vdb": vm.host.file(seen["disks"][1]).read_bytes()}


def pause(vm):
    vm.virsh("suspend")
    vm.state = "paused"
    wait_until("the cluster knows of the pause", lambda: vm.show()["state"] == "paused", 60, 0.3)


def save(vm):
    vm.ctl("vm", "stop", "--save", vm.name)
    vm.state = "saved"


def then(shape, step):
    def build(vm):
        shape(vm)
        vm.after_start.append(step)
    return build


SHAPES = {
    "raw": lambda vm: vm.disk(),
    "raw-odd-size": lambda vm: vm.disk(size=DISK_BYTES + 512),
    "qcow2": lambda vm: vm.disk("qcow2"),
    "clusters-4k": lambda vm: vm.disk("qcow2", "cluster_size=4k"),
    "clusters-2m": lambda vm: vm.disk("qcow2", "cluster_size=2M"),
    "extended-l2": lambda vm: vm.disk("qcow2", "extended_l2=on"),
    "two-volumes": two_volumes,
    "chain": chain,
    "shared-template": shared_template,
    "cd": with_medium,
    "shared-cd": lambda vm: with_medium(vm, shared=True),
    "floppy": lambda vm: with_medium(vm, "floppy"),
    "empty-drive": empty_drive,
    "read-only-disk": read_only_disk,
    "boot-files": boot_files,
    "serial-log": serial_log,
    "symlink": symbolic_link,
    "spaces": lambda vm: vm.disk("qcow2", name="my disks/Bob's R&D, 100%.qcow2"),
    "internal-snapshot": snapshot,
    "external-snapshot": lambda vm: snapshot(vm, "--disk-only"),
    "uefi-tpm": uefi_tpm,
    "created": created,
    "cloned": lambda vm: created(vm, cloned=True),
    "default-ceph": lambda vm: created(vm, default_volume="ceph"),
    "default-lvm": lambda vm: created(vm, default_volume="lvm"),
    "rbd-snapshot": rbd_snapshot,
    "no-disk": lambda vm: None,
    "paused": then(lambda vm: vm.disk("qcow2"), pause),
    "saved": then(lambda vm: vm.disk("qcow2"), save),
    "saved-cd": then(with_medium, save),
}
