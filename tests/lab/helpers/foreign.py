"""The lab's guest as another hypervisor would export it.

It boots from its own disk, through the firmware and SYSLINUX, with Debian's full kernel. The first partition of each
disk takes the guest's writes, and the second partition of the first disk has the kernel."""

import hashlib
import lzma
import os
import pathlib
import re
import shutil
import tarfile
import tempfile

from trial import Guest, run

from lablib import guest  # noqa: I001 - trial knows where it is
from lablib.cloud_image import mbr_entry

MIB = 1 << 20
DISK_MIB, WRITES_MIB = 48, 8
DRIVERS = {
    "vmware": ["vmw_pvscsi", "sd_mod", "vmxnet3"],
    "sata": ["ahci", "sd_mod", "e1000", "e1000e"],
    "virtio": ["virtio_pci", "virtio_blk", "virtio_scsi", "sd_mod", "virtio_net"],
}
# The guest has no udev. Like one that is configured for ens192, it gets its network only in the slot `lab_slot`.
INIT = """#!/bin/busybox sh
b=/bin/busybox
$b mount -t devtmpfs dev /dev
$b mount -t sysfs sys /sys
for module in $($b cat /modules/foreign); do $b insmod "/modules/$module"; done
if [ -n "$lab_slot" ]; then
    address=$($b cat "/sys/bus/pci/slots/$lab_slot/address")
    $b readlink /sys/class/net/eth0 | $b grep -q "/$address.0/" || $b poweroff -f
fi
for letter in $(echo ab | $b cut -c "1-$lab_disks" | $b fold -w1); do
    until [ -b "/dev/${lab_prefix}${letter}1" ]; do $b usleep 100000; done
    $b ln -sf "/dev/${lab_prefix}${letter}1" "/dev/vd$letter"
done
$b umount /sys
exec /lab-init
"""

VMX = """.encoding = "UTF-8"
config.version = "8"
displayName = "{name}"
guestOS = "debian12-64"
memSize = "192"
scsi0.present = "TRUE"
scsi0.virtualDev = "pvscsi"
scsi0:0.present = "TRUE"
scsi0:0.fileName = "{disks[0]}"
scsi0:1.present = "TRUE"
scsi0:1.fileName = "{disks[1]}"
sata0.present = "TRUE"
sata0:0.present = "TRUE"
sata0:0.deviceType = "cdrom-raw"
ethernet0.present = "TRUE"
ethernet0.virtualDev = "vmxnet3"
ethernet0.networkName = "VM Network"
ethernet0.generatedAddress = "00:0c:29:c7:d6:e5"
ethernet0.pciSlotNumber = "160"
ethernet1.present = "TRUE"
ethernet1.virtualDev = "vmxnet3"
ethernet1.networkName = "Backup, vlan=7"
ethernet1.pciSlotNumber = "1184"
ethernet1.startConnected = "FALSE"
"""

OVF = """<?xml version="1.0" encoding="UTF-8"?>
<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
    xmlns:rasd="http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/CIM_ResourceAllocationSettingData"
    xmlns:vmw="http://www.vmware.com/schema/ovf">
  <References><File ovf:id="file1" ovf:href="{disk}"/></References>
  <DiskSection><Disk ovf:diskId="disk1" ovf:fileRef="file1" ovf:capacity="{capacity}"/></DiskSection>
  <VirtualSystem ovf:id="{name}">
    <OperatingSystemSection ovf:id="96" vmw:osType="{system}"/>
    <VirtualHardwareSection>
      <Item><rasd:ResourceType>3</rasd:ResourceType><rasd:VirtualQuantity>1</rasd:VirtualQuantity></Item>
      <Item><rasd:AllocationUnits>byte * 2^20</rasd:AllocationUnits><rasd:ResourceType>4</rasd:ResourceType>
        <rasd:VirtualQuantity>192</rasd:VirtualQuantity></Item>
      <Item><rasd:InstanceID>3</rasd:InstanceID><rasd:ResourceSubType>VirtualSCSI</rasd:ResourceSubType>
        <rasd:ResourceType>6</rasd:ResourceType></Item>
      <Item><rasd:HostResource>ovf:/disk/disk1</rasd:HostResource><rasd:Parent>3</rasd:Parent>
        <rasd:ResourceType>17</rasd:ResourceType></Item>
      <Item><rasd:Connection>VM Network</rasd:Connection><rasd:ResourceSubType>VmxNet3</rasd:ResourceSubType>
        <rasd:ResourceType>10</rasd:ResourceType></Item>
    </VirtualHardwareSection>
  </VirtualSystem>
</Envelope>
"""


def _pick(unpacked, target):
    """Keeps the kernel and the modules, and lists each set of drivers in the order of their dependencies."""
    files = {file.name.split(".")[0].replace("-", "_"): file for file in unpacked.rglob("*.ko*")}
    target.mkdir()
    shutil.copy(next((unpacked / "boot").glob("vmlinuz-*")), target / "vmlinuz")

    def add(name, order):
        if name in order or name not in files:  # the latter is built into the kernel
            return
        data = files[name].read_bytes()
        data = lzma.decompress(data) if files[name].suffix == ".xz" else data
        for needed in re.search(rb"\0depends=([^\0]*)", data)[1].decode().split(","):
            add(needed.replace("-", "_"), order)
        (target / name).write_bytes(data)
        order.append(name)

    for kind, drivers in DRIVERS.items():
        order = []
        for driver in ("crct10dif_generic", "crc64_rocksoft_generic", *drivers, "button", "evdev"):
            add(driver, order)
        (target / f"{kind}.order").write_text(" ".join(order), encoding="ascii")


def kernel():
    return guest.cached_kernel("foreign-kernel-1", "linux-image-amd64", _pick)


def _write_initrd(lab, drivers, target):
    with tempfile.TemporaryDirectory() as work:
        root = pathlib.Path(work)
        for name in ("bin", "dev", "proc", "sys", "modules"):
            (root / name).mkdir()
        shutil.copy("/bin/busybox", root / "bin")
        shutil.copy(guest.HERE / "guest/init", root / "lab-init")
        shutil.copy(lab.tool("lab-guest"), root / "lab-guest")
        (root / "init").write_text(INIT, encoding="ascii")
        (root / "init").chmod(0o755)
        (root / "modules/order").touch()
        shutil.copy(kernel() / f"{drivers}.order", root / "modules/foreign")
        for module in (root / "modules/foreign").read_text(encoding="ascii").split():
            shutil.copy(kernel() / module, root / "modules")
        run("sh", "-c", 'find . | cpio -o -H newc --quiet >"$1"', "sh", target, cwd=root)


def _write_disk(path, boot_files=()):
    """The last MiB is random, so that no two disks are equal."""
    boot_at, boot_mib = 1 + WRITES_MIB, DISK_MIB - WRITES_MIB - 2
    code = pathlib.Path("/usr/lib/SYSLINUX/mbr.bin").read_bytes() if boot_files else b""
    table = mbr_entry(1, WRITES_MIB, 0x83) + mbr_entry(boot_at, boot_mib, 0x0E, active=bool(boot_files))
    with open(path, "wb") as file:
        file.write(code.ljust(446, b"\0") + table.ljust(64, b"\0") + b"\x55\xaa")
        file.seek((DISK_MIB - 1) * MIB)
        file.write(os.urandom(MIB))
    if boot_files:
        partition = f"{path}@@{boot_at * MIB}"
        run("mformat", "-i", partition, "-T", str(boot_mib * 2048), "-h", "64", "-s", "32", "::")
        run("mcopy", "-i", partition, *boot_files, "::")
        run("syslinux", "--offset", str(boot_at * MIB), "--install", path)


class ForeignGuest(Guest):
    """`raw` lists its disks, in `directory`. With `slot`, the guest boots only if its interface is in that slot."""

    def __init__(self, t, name, directory, drivers, disks=1, slot="", prefix="sd"):
        super().__init__(t.lab, name, moves=True, disks=disks)
        t.guests[name] = self
        self.directory = directory
        xml = t.host("node1").file(self.xml)
        options = re.search("<cmdline>(.*)</cmdline>", xml.read_text(encoding="ascii"))[1]
        shutil.rmtree(xml.parent)
        directory.mkdir(parents=True)
        self.raw = [directory / f"{name}-{number}.raw" for number in range(disks)]
        with tempfile.TemporaryDirectory() as work:
            _write_initrd(t.lab, drivers, f"{work}/initrd")
            pathlib.Path(work, "syslinux.cfg").write_text(
                f"DEFAULT lab\nLABEL lab\nKERNEL vmlinuz\nINITRD initrd\n"
                f"APPEND {options} lab_slot={slot} lab_prefix={prefix}\n", encoding="ascii")
            _write_disk(self.raw[0], [kernel() / "vmlinuz", f"{work}/initrd", f"{work}/syslinux.cfg"])
        for path in self.raw[1:]:
            _write_disk(path)

    def convert(self, file, form, options=None, number=0):
        run("qemu-img", "convert", "-f", "raw", "-O", form, *(["-o", options] if options else []), self.raw[number],
            self.directory / file)
        return file

    def write_vmx(self):
        """The first disk has a snapshot, and the second is a descriptor with a flat file, as on ESXi."""
        self.convert("system.vmdk", "vmdk", "subformat=twoGbMaxExtentSparse")
        run("qemu-img", "create", "-q", "-f", "vmdk", "-F", "vmdk", "-b", "system.vmdk", "system-000001.vmdk",
            cwd=self.directory)
        for form, image in (("raw", self.raw[0]), ("vmdk", self.directory / "system-000001.vmdk")):
            run("qemu-io", "-f", form, "-c", f"write -P 7 {(DISK_MIB - 1) * MIB} 4k", image)
        disks = ["system-000001.vmdk", self.convert("data.vmdk", "vmdk", "subformat=monolithicFlat", 1)]
        (self.directory / "vm.vmx").write_text(VMX.format(name=self.name, disks=disks), encoding="utf-8")
        return "vm.vmx"

    def write_ovf(self, compressed=False, system="debian12_64Guest"):
        disk = self.convert("disk1.vmdk", "vmdk", "subformat=streamOptimized")
        if compressed:
            run("gzip", "-1", self.directory / disk)
            disk += ".gz"
        return write_ovf(self.directory, self.name, disk, DISK_MIB * MIB, system)


def write_ovf(directory, name, disk, capacity, system="debian12_64Guest"):
    """Writes vm.ovf and its manifest."""
    (directory / "vm.ovf").write_text(OVF.format(name=name, disk=disk, capacity=capacity, system=system), "utf-8")
    with open(directory / "vm.mf", "w", encoding="utf-8") as manifest:
        for file in ("vm.ovf", disk):
            with open(directory / file, "rb") as data:
                manifest.write(f"SHA256({file})= {hashlib.file_digest(data, 'sha256').hexdigest()}\n")
    return "vm.ovf"


def write_ova(directory):
    """Moves the files of write_ovf() into vm.ova."""
    with tarfile.open(directory / "vm.ova", "w", format=tarfile.USTAR_FORMAT) as archive:
        for file in (directory / "vm.ovf", directory / "vm.mf", *directory.glob("disk1.*")):
            archive.add(file, file.name)
            file.unlink()
    return "vm.ova"


def prepare_for_emulation(t, name):
    """Without KVM, a guest needs the memory size of guest.ODD to survive a live migration."""
    xml, arguments = t.definition(name), guest.ODD.format(kib=1024 * t.show(name)["memory_mib"] - 8)
    if t.lab.kvm or "id=odd" in xml:
        return
    if "<qemu:commandline>" not in xml:
        xml = xml.replace("<domain ", "<domain xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0' ")
        xml = xml.replace("</domain>", "<qemu:commandline></qemu:commandline></domain>")
    t.host("node1").file("/run/edited.xml").write_text(
        xml.replace("</qemu:commandline>", f"{arguments}</qemu:commandline>"), encoding="utf-8")
    t.does("vm", "edit", name, "--file", "/run/edited.xml")
