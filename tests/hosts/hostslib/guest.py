"""A small guest for whole hosts: the lab's kernel, program and collector (lablib/guest.py), with the definition that an
operator would write."""

import pathlib
import sys

from lablib import guest, net, programs
from lablib.questions import ask
from lablib.shell import run, wait_until

AT = "/var/lib/clusterd/volumes/vol1"

XML = """<domain type='{kind}'>
  <name>{name}</name>
  <memory unit='MiB'>128</memory>
  <vcpu>1</vcpu>
  <os>
    <type arch='x86_64' machine='pc'>hvm</type>
    <kernel>{at}/{name}/vmlinuz</kernel>
    <initrd>{at}/{name}/initrd</initrd>
    <cmdline>{cmdline}</cmdline>
  </os>
  <features><acpi/></features>
  <cpu mode='custom' match='exact' check='none'><model fallback='forbid'>{cpu}</model></cpu>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
    <disk type='{type}' device='disk'>
      <driver name='qemu' type='raw' cache='none'/>
      <source {source}/>
      <target dev='vda' bus='virtio'/>
    </disk>
    <interface type='bridge'><source bridge='br0'/><model type='virtio'/></interface>
    <serial type='pty'/>
    <memballoon model='none'/>{devices}
  </devices>{odd}
</domain>
"""
ODD = """
  <qemu:commandline xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>{}
  </qemu:commandline>""".format(guest.ODD.format(kib=128 * 1024 - 8))


class Guest:
    """Its name ends with its number: 'web1'. Its files are on the volume AT, and so is its disk, unless that is the
    block device DISK. PACE: as the lab's guests have it. Without KVM, it has the lab's workaround for the writes that
    QEMU loses during a live migration."""

    def __init__(self, hosts, name, at=AT, disk=None, pace=1):
        self.hosts, self.name, self.at, self.disk, self.pace = hosts, name, at, disk, pace
        self.address = net.guest_address(int(name[-1]))
        self.socket = hosts.dir / "collector.sock"
        if not self.socket.exists():
            hosts.spawn_outside([sys.executable, "-B", pathlib.Path(guest.__file__).with_name("collector.py"),
                                 net.COLLECTOR, net.COLLECTOR_PORT,
                                 self.socket], hosts.dir / "collector.log")
        wait_until("the collector listens", self.socket.exists)

    def _cmdline(self):
        return ("quiet console=ttyS0 no_timer_check panic=5 mitigations=off nokaslr rodata=off apparmor=0 "
                f"cryptomgr.notests lab_name={self.name} lab_address={self.address}/{net.PREFIX} "
                f"lab_collector={net.COLLECTOR} lab_port={net.COLLECTOR_PORT} lab_dirty=0 lab_disks=1 "
                f"lab_pace={self.pace}")

    def _create_files(self, needs=()):
        """Returns the directory with its kernel, initramfs and disk."""
        folder = self.hosts.dir / self.name
        folder.mkdir()
        guest.CACHE.mkdir(parents=True, exist_ok=True)
        guest.initrd(self.hosts, folder / "initrd")
        if needs:
            programs.append(folder / "initrd", needs, "", scsi=True)
        run("cp", guest.kernel() / "vmlinuz", folder)
        run("truncate", "-s", f"{guest.DISK_MIB}M", folder / "disk.raw")
        return folder

    def _copy_files(self, host, volume):
        host.copy([self.hosts.dir / self.name])
        host.run(f"cp -r /root/{self.name} {volume}/", deadline_s=300)

    def copy_to(self, host, volume, devices="", needs=()):
        """Its files: to the VOLUME, and its definition to /root/NAME of the HOST. DEVICES: more XML. NEEDS: programs,
        which come with SCSI drivers and a shell."""
        folder = self._create_files(needs)
        file = f"file='{self.at}/{self.name}/disk.raw'"
        kvm = host.run("test -e /dev/kvm", check=False).returncode == 0
        (folder / f"{self.name}.xml").write_text(XML.format(
            name=self.name, at=self.at, kind="kvm" if kvm else "qemu", cpu="qemu64" if kvm else "Nehalem",
            type="block" if self.disk else "file", source=f"dev='{self.disk}'" if self.disk else file,
            devices=devices, cmdline=self._cmdline(), odd="" if kvm else ODD), encoding="ascii")
        self._copy_files(host, volume)

    def virt_install(self, host, volume):
        """Like copy_to(), but virt-install writes the definition, with its defaults for a Debian guest."""
        self._create_files()
        self._copy_files(host, volume)
        at = f"{volume}/{self.name}"
        host.run(f"virt-install --name {self.name} --memory 160 --vcpus 1 --import --osinfo debian11 "
                 f"--disk {at}/disk.raw,format=raw --network bridge=br0 "
                 f"--boot 'kernel={at}/vmlinuz,initrd={at}/initrd,kernel_args=\"{self._cmdline()}\"' "
                 f"--print-xml >/root/{self.name}/{self.name}.xml", deadline_s=1200)

    def evidence(self):
        return ask(self.socket, {"guest": self.name, "since": None})

    def ticking(self):
        seen = self.evidence()["last_tick_ms_ago"]
        return seen is not None and seen < 2000
