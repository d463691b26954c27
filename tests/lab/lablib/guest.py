"""Test guests: their kernel and initramfs, their disks and domain XML, and the evidence of what became of them."""

import json
import lzma
import mmap
import os
import pathlib
import re
import shutil
import struct
import tempfile
import uuid
import zlib

from . import net
from .questions import ask
from .shell import LabError, locked, run

HERE = pathlib.Path(__file__).resolve().parent.parent
CACHE = pathlib.Path("/var/cache/clusterd-lab")
PACKAGE = "linux-image-cloud-amd64"
MODULES = ["virtio_ring", "virtio", "virtio_pci_legacy_dev", "virtio_pci_modern_dev", "virtio_pci", "virtio_blk",
           "failover", "net_failover", "virtio_net", "button", "evdev"]
BLOCK, SLOTS, MAGIC = 4096, 1024, 0x4742414C  # as in guest/guest.c
OPTIONAL_MODULES = ["efivarfs", "virtio_console", "virtio_balloon", "qemu_fw_cfg"]  # loaded where needed
SCSI_MODULES = ["scsi_common", "scsi_mod", "virtio_scsi", "sg"]  # see programs.py
DISK_MIB = 8
IMAGES = "/var/lib/libvirt/images"  # on a host's own disk
PROBE_DEADLINE_S = 10
HALT = bytes(0xFFF0) + b"\xfa\xf4\xeb\xfd".ljust(16, b"\0")  # firmware whose reset vector has: cli; hlt; jmp back

# What a kernel does to protect itself (mitigations … notests) costs a fifth of a boot without KVM.
XML = """<domain type='{type}' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
  <name>{name}</name>
  <uuid>{uuid}</uuid>
  <memory unit='MiB'>{memory}</memory>
  <vcpu>1</vcpu>
  <os{uefi}
    <type arch='x86_64' machine='{machine}'>hvm</type>
    <kernel>/usr/share/lab-guest/vmlinuz</kernel>
    <initrd>/usr/share/lab-guest/initrd</initrd>
    <cmdline>quiet console=ttyS0 no_timer_check panic=5 \
mitigations=off nokaslr rodata=off apparmor=0 cryptomgr.notests lab_name={name} lab_address={address}/{prefix} \
lab_collector={collector} lab_port={port} lab_dirty={dirty}{more}</cmdline>
  </os>
  <features>
    <acpi/>{tcg}
  </features>
  <cpu mode='custom' match='exact' check='none'>
    <model fallback='forbid'>Nehalem</model>
  </cpu>
  <clock offset='utc'/>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
{disks}    <interface type='bridge'>
      <mac address='{mac}'/>
      <source bridge='br0'/>
      <model type='virtio'/>
    </interface>
    <serial type='file'>
      <source path='/var/log/{name}.console' append='on'/>
    </serial>
    <memballoon model='none'/>{tpm}{agent}
  </devices>
  <qemu:commandline>
    <qemu:arg value='-qmp'/>
    <qemu:arg value='unix:/run/lab/qmp-{name},server=on,wait=off'/>{odd}
  </qemu:commandline>
</domain>
"""

DISK = """    <disk type='file' device='disk'>
      <driver name='qemu' type='{format}' cache='none'/>
      <source file='{file}'/>
      <target dev='{target}' bus='virtio'/>
    </disk>
"""

# Without KVM, QEMU before 9.0 loses some of a guest's writes while it migrates, and one guest in twenty hangs
# afterwards: physmem.c clears the marks of 64 pages at once without telling TCG. It goes page by page, and well,
# where the memory is no multiple of that.
ODD = """
    <qemu:arg value='-object'/>
    <qemu:arg value='memory-backend-ram,id=odd,size={kib}k'/>
    <qemu:arg value='-machine'/>
    <qemu:arg value='memory-backend=odd'/>
    <qemu:arg value='-m'/>
    <qemu:arg value='{kib}k'/>"""

# Going page by page stalls the guest for 1 to 3 s per GiB when a migration begins, which KVM does not. So benchmarks
# keep the main memory small, and fill this device's instead. A write that is lost there does no harm.
BALLAST = """
    <qemu:arg value='-object'/>
    <qemu:arg value='memory-backend-ram,id=ballast,size={mib}M'/>
    <qemu:arg value='-device'/>
    <qemu:arg value='ivshmem-plain,memdev=ballast,master=on,addr=0x10'/>"""

AGENT = """
    <channel type='unix'>
      <target type='virtio' name='org.qemu.guest_agent.0'/>
    </channel>"""

# What a guest with UEFI or with a TPM has; both keep something (guest/firmware). Without KVM, UEFI alone takes half a
# minute.
UEFI = """ firmware='efi'>
    <firmware>
      <feature enabled='no' name='secure-boot'/>
    </firmware>"""
TPM = """
    <tpm model='tpm-crb'>
      <backend type='emulator' version='2.0'/>
    </tpm>"""


# ---- kernel and initramfs ----

def kernel():
    """The folder with vmlinuz and the modules, unpacked (not installed) from the distribution's package."""
    return cached_kernel("kernel-5", PACKAGE, _pick)  # another name when _pick() changes


def cached_kernel(name, package, pick):
    """Returns the directory NAME in the cache, which pick(unpacked package, directory) creates the first time."""
    target = CACHE / name
    CACHE.mkdir(parents=True, exist_ok=True)
    with locked(CACHE):
        if not target.exists():
            _fetch_kernel(target, package, pick)
    return target


def _fetch_kernel(target, metapackage, pick):
    found = re.search(r"Depends: (linux-image-\S+)", run("apt-cache", "depends", metapackage).stdout)
    if not found:
        raise LabError(f"apt knows no package {metapackage} (apt-get update?)")
    with tempfile.TemporaryDirectory(dir=CACHE) as work:
        run("apt-get", "download", "-q", found[1], cwd=work, deadline_s=300)
        package, = pathlib.Path(work).glob("*.deb")
        run("dpkg", "-x", package, f"{work}/all")
        pick(pathlib.Path(work) / "all", pathlib.Path(work) / "kernel")
        os.rename(f"{work}/kernel", target)


def _pick(unpacked, target):
    (target / "scsi").mkdir(parents=True)
    image, = (unpacked / "boot").glob("vmlinuz-*")
    shutil.copy(image, target / "vmlinuz")
    for file in unpacked.rglob("*.ko*"):  # a driver that is built into the kernel has none
        name = file.name.split(".")[0].replace("-", "_")
        if name in [*MODULES, *OPTIONAL_MODULES, *SCSI_MODULES]:
            data, name = file.read_bytes(), f"scsi/{name}" if name in SCSI_MODULES else name
            (target / f"{name}.ko").write_bytes(lzma.decompress(data) if file.suffix == ".xz" else data)


def initrd(lab, target):
    with tempfile.TemporaryDirectory() as work:
        root = pathlib.Path(work)
        for name in ("bin", "dev", "proc", "sys", "modules"):
            (root / name).mkdir()
        shutil.copy("/bin/busybox", root / "bin")
        shutil.copy(HERE / "guest/init", root / "init")
        shutil.copy(HERE / "guest/firmware", root / "firmware")
        shutil.copy(lab.tool("lab-guest"), root / "lab-guest")
        for module in kernel().glob("*.ko"):
            shutil.copy(module, root / "modules" / module.stem)
        order = [name for name in MODULES if (root / "modules" / name).exists()]
        (root / "modules/order").write_text(" ".join(order), encoding="ascii")
        run("sh", "-c", 'find . | cpio -o -H newc --quiet >"$1"', "sh", target, cwd=root)


def provide_kernel(lab):
    """Every host finds the guests' kernel below /usr, as if a package had brought it: their volumes hold disks only."""
    target = lab.dir / "guests/usr/share/lab-guest"
    target.mkdir(parents=True)
    shutil.copy(kernel() / "vmlinuz", target / "vmlinuz")
    initrd(lab, target / "initrd")
    (target / "halt.rom").write_bytes(HALT)
    (target / "variables.fd").write_bytes(bytes(len(HALT)))


def kvm_works(lab):
    """/dev/kvm may exist and yet hang every guest (nested machines): boots one, once for each boot of the machine."""
    verdict = CACHE / "kvm"
    boot = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text(encoding="ascii").strip()
    if not os.path.exists("/dev/kvm"):
        return False
    if not verdict.exists() or verdict.read_text(encoding="ascii").split()[0] != boot:
        with tempfile.NamedTemporaryFile() as file:
            initrd(lab, file.name)
            try:
                works = run("qemu-system-x86_64", "-accel", "kvm", "-m", "128", "-nodefaults", "-display", "none",
                            "-no-reboot", "-kernel", kernel() / "vmlinuz", "-initrd", file.name,
                            check=False, deadline_s=PROBE_DEADLINE_S).returncode == 0
            except LabError:
                works = False
        verdict.write_text(f"{boot} {'works' if works else 'hangs'}\n", encoding="ascii")
    return verdict.read_text(encoding="ascii").split()[1] == "works"


# ---- guests ----

def _sync(directory):
    """A guest that was added survives the power cut of the next moment."""
    for path in [*directory.iterdir(), directory, directory.parent]:
        fd = os.open(path, os.O_RDONLY)
        os.fsync(fd)
        os.close(fd)


def _make_disk(path, size_mib, data_mib, form):
    """Sparse but for DATA_MIB that no file system or program can make smaller, behind what the guest writes."""
    with open(path, "wb") as file:
        file.truncate(max(size_mib, DISK_MIB + data_mib) << 20)
        file.seek(DISK_MIB << 20)
        for _ in range(data_mib):
            file.write(os.urandom(1 << 20))
    if form != "raw":
        run("qemu-img", "convert", "-f", "raw", "-O", form, path, f"{path}.{form}", deadline_s=300)
        os.rename(f"{path}.{form}", path)


def add(lab, name, memory_mib=128, dirty_mib_s=0, volume=1, uefi=False, tpm=False, host=None, disks=1,
        size_mib=DISK_MIB, data_mib=0, form="raw", moves=False, agent=False, plain=False, pace=1,
        full_mib=0, ballast_mib=0):
    """Makes the disks (disk.raw, disk2.raw ...) and the XML on a shared volume, or on HOST's own disk; returns the
    XML's path on the hosts. MOVES: its disks will not stay there; what they hold is then for the guest alone to say.
    PLAIN: it never moves live, and has no hardware that only arguments of QEMU can give it. PACE: it says and
    writes something so many times more seldom. FULL_MIB of its memory are in use. BALLAST_MIB, a power of two, are in
    use beside it."""
    if not re.fullmatch(r"[a-z0-9][a-z0-9-]{0,29}", name):
        raise LabError(f"bad guest name '{name}' (a-z, 0-9 and -, at most 30)")
    known = guests(lab)
    if name in known:
        raise LabError(f"there is a guest '{name}' already")
    if not lab.vms or not 1 <= volume <= len(lab.volumes):
        raise LabError("this lab has no libvirt (--no-vms), or no such volume")
    images = IMAGES if host else f"/srv/vol{volume}"
    path = IMAGES if host else f"/var/lib/clusterd/volumes/vol{volume}"
    root = (lab.host(host) if host else lab.any_host()).file(images)
    root.mkdir(parents=True, exist_ok=True)
    number = 1 + max((guest["number"] for guest in known.values()), default=0)
    (root / name).mkdir()
    files = [f"{name}/disk{number if number > 1 else ''}.{form}" for number in range(1, disks + 1)]
    for file in files:
        _make_disk(root / file, size_mib, data_mib, form)
    (root / name / f"{name}.xml").write_text(XML.format(
        type="kvm" if lab.kvm else "qemu", name=name, uuid=uuid.uuid4(), memory=memory_mib, path=path,
        tcg="" if lab.kvm else "\n    <tcg>\n      <tb-cache unit='MiB'>64</tb-cache>\n    </tcg>",
        odd=("" if lab.kvm or plain else ODD.format(kib=1024 * memory_mib - 8)) +
        (BALLAST.format(mib=ballast_mib) if ballast_mib else ""),
        address=net.guest_address(number), prefix=net.PREFIX, collector=net.COLLECTOR, port=net.COLLECTOR_PORT,
        dirty=dirty_mib_s, mac=net.guest_mac(number),
        machine="q35" if uefi else "pc", uefi=UEFI if uefi else ">", tpm=TPM if tpm else "",
        agent=AGENT if agent else "",
        disks="".join(DISK.format(format=form, file=f"{path}/{file}", target=f"vd{letter}")
                      for file, letter in zip(files, "abcd")),
        more=f" lab_disks={disks} lab_pace={pace} lab_full={full_mib}" +
        (" lab_firmware=1" if uefi or tpm else "") + (" lab_agent=1" if agent else "")),
        encoding="ascii")
    _sync(root / name)
    known[name] = {"number": number, "address": net.guest_address(number), "xml": f"{path}/{name}/{name}.xml",
                   "disk": None if moves or form != "raw" else [host, f"{images}/{files[0]}"]}
    (lab.dir / "guests.json").write_text(json.dumps(known), encoding="ascii")
    return known[name]["xml"]


def guests(lab):
    """{name: {"number", "address", "xml", "disk"}}; disk: the host that has it (null: all), and its path; or null."""
    file = lab.dir / "guests.json"
    return json.loads(file.read_text(encoding="ascii")) if file.exists() else {}


def check(lab, name, since=None):
    """The collector's evidence, and whether every acknowledged write is on the disk now."""
    if name not in guests(lab):
        raise LabError(f"no guest '{name}'")
    evidence = ask(lab.dir / "collector.sock", {"guest": name, "since": since})
    home, disk = guests(lab)[name]["disk"] or (None, None)
    hosts = [lab.host(home)] if home else lab.running_hosts()
    if disk and hosts and evidence["acknowledged_writes"]:
        highest = highest_write(_find_disk(hosts[0], name, disk))
        evidence["highest_write_on_disk"] = highest
        evidence["lost_writes"] += max(0, evidence["last_acknowledged_write"] - highest)
    return evidence


def _find_disk(host, name, disk):
    """The guest's first disk. A storage migration takes it to another volume, under a new name."""
    if host.file(disk).exists():
        return host.file(disk)
    moved = json.loads(host.run("clusterctl", "--json", "vm", "show", name).stdout)["disks"][0]
    return host.file(moved.replace("/var/lib/clusterd/volumes/", "/srv/", 1))


def highest_write(image):
    """Of the disk as it is: read past the page cache, which would otherwise disturb the guest's own writes."""
    size = BLOCK * (1 + SLOTS)
    with mmap.mmap(-1, size) as memory:
        fd = os.open(image, os.O_RDONLY | os.O_DIRECT)
        try:
            os.preadv(fd, [memory], 0)
        finally:
            os.close(fd)
        highest = 0
        for at in range(BLOCK, size, BLOCK):
            magic, _, _, counter, crc = struct.unpack_from("<IIQQI", memory, at)
            if magic == MAGIC and crc == zlib.crc32(memory[at:at + 24]):
                highest = max(highest, counter)
        return highest
