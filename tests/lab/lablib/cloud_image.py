"""The guest of debian.py as a disk image like Debian's "generic" cloud image: it has the full kernel, boots through
GRUB with BIOS or UEFI, and has no identity until cloud-init gives it one."""

import pathlib
import shutil
import struct
import tempfile

from . import debian, programs
from .guest import CACHE, cached_kernel
from .shell import locked, run

MIB = 1 << 20
EFI_AT_MIB, EFI_MIB, ROOT_MIB = 1, 4, 900
ROOT_AT_MIB = EFI_AT_MIB + EFI_MIB
GRUB_CONFIG = """root=hd0,msdos1
linux /boot/vmlinuz root=LABEL=root console=ttyS0 no_timer_check mitigations=off apparmor=0 cryptomgr.notests
initrd /boot/initrd
boot
"""
GRUB_MODULES = ("part_msdos", "ext2", "linux", "boot")
FILES = {
    "etc/fstab": "LABEL=root / ext4 defaults 0 0\n",
    "etc/machine-id": "",
    # Other key types, and an initrd with all drivers, take long without KVM.
    "etc/cloud/cloud.cfg.d/keys.cfg": "ssh_genkeytypes: [ed25519]\n",
    "etc/initramfs-tools/conf.d/small": "MODULES=list\n",
    "etc/initramfs-tools/modules": "virtio_pci\nvirtio_blk\nvirtio_scsi\nvmw_pvscsi\nahci\nsd_mod\next4\n",
}
REMOVED = ("boot/*", "lib/modules/*", "etc/ssh/ssh_host_*", "etc/systemd/system/*.wants/shell.service")
UNUSED_DRIVERS = shutil.ignore_patterns("sound", "gpu", "media", "wireless", "infiniband", "staging", "usb", "iio",
                                        "comedi", "mellanox", "netfilter", "bluetooth", "xfs", "btrfs", "ocfs2")


def _pick(unpacked: pathlib.Path, target: pathlib.Path) -> None:
    shutil.copytree(unpacked / "boot", target / "boot")
    shutil.copytree(next(unpacked.glob("**/lib/modules")), target / "modules", ignore=UNUSED_DRIVERS)


def _write_tree(root: pathlib.Path) -> None:
    kernel = cached_kernel("generic-kernel-1", "linux-image-amd64", _pick)
    version = next((kernel / "modules").iterdir()).name
    run("cp", "-a", debian.image() / "root", root, deadline_s=600)
    run("rm", "-rf", *(path for pattern in REMOVED for path in root.glob(pattern)), deadline_s=300)
    shutil.copytree(kernel / "boot", root / "boot", dirs_exist_ok=True)
    shutil.copytree(kernel / "modules", root / "lib/modules", dirs_exist_ok=True)
    (root / f"boot/vmlinuz-{version}").rename(root / "boot/vmlinuz")
    for name, text in FILES.items():
        (root / name).unlink(missing_ok=True)
        (root / name).write_text(text, encoding="ascii")
    run("chroot", root, "depmod", version, deadline_s=600)
    run("chroot", root, "mkinitramfs", "-o", "/boot/initrd", version, deadline_s=900)


def _add_guest_agent(root: pathlib.Path) -> None:
    programs.copy_with_libraries("usr/sbin/qemu-ga", root)
    for file in ("systemd/system/qemu-guest-agent.service", "udev/rules.d/60-qemu-guest-agent.rules"):
        shutil.copy(next(programs.unpacked("usr/sbin/qemu-ga").glob(f"**/lib/{file}")), root / "lib" / file)


def mbr_entry(first_mib: int, mib: int, kind: int, active: bool = False) -> bytes:
    return struct.pack("<B3xB3xII", 0x80 if active else 0, kind, first_mib * 2048, mib * 2048)


def _write_boot_loaders(work: pathlib.Path, disk: pathlib.Path) -> None:
    """Creates the disk. GRUB is unpacked, not installed on this machine."""
    grub = programs.unpack("grub", "grub-common", "grub-pc-bin", "grub-efi-amd64-bin")
    (work / "grub.cfg").write_text(GRUB_CONFIG, encoding="ascii")
    (work / "EFI/BOOT").mkdir(parents=True)
    for platform, file, more in (("i386-pc", "core.img", ["biosdisk"]), ("x86_64-efi", "EFI/BOOT/BOOTX64.EFI", [])):
        run(grub / "usr/bin/grub-mkimage", "-d", grub / "usr/lib/grub" / platform, "-O", platform, "-p", "/",
            "-c", work / "grub.cfg", "-o", work / file, *more, *GRUB_MODULES)
    table = mbr_entry(ROOT_AT_MIB, ROOT_MIB, 0x83, active=True) + mbr_entry(EFI_AT_MIB, EFI_MIB, 0xEF)
    code = (grub / "usr/lib/grub/i386-pc/boot.img").read_bytes()[:446]
    with open(disk, "wb") as out:
        out.write(code + table.ljust(64, b"\0") + b"\x55\xaa" + (work / "core.img").read_bytes())
        out.truncate((ROOT_AT_MIB + ROOT_MIB) * MIB)
    partition = f"{disk}@@{EFI_AT_MIB * MIB}"
    run("mformat", "-i", partition, "-T", str(EFI_MIB * 2048), "-h", "64", "-s", "32", "::")
    run("mcopy", "-s", "-i", partition, work / "EFI", "::")


def path(with_agent: bool = False) -> pathlib.Path:
    """The qcow2 image, optionally with the QEMU guest agent. It is built once, in minutes."""
    directory = CACHE / "cloud-image"
    target = directory / ("1-agent.qcow2" if with_agent else "1.qcow2")
    directory.mkdir(parents=True, exist_ok=True)
    with locked(directory), tempfile.TemporaryDirectory(dir=directory) as name:
        if not target.exists():
            work = pathlib.Path(name)
            _write_tree(work / "root")
            if with_agent:
                _add_guest_agent(work / "root")
            _write_boot_loaders(work, work / "disk.raw")
            run("mkfs.ext4", "-q", "-F", "-L", "root", "-d", work / "root", "-E", f"offset={ROOT_AT_MIB * MIB}",
                work / "disk.raw", f"{ROOT_MIB}M", deadline_s=600)
            run("qemu-img", "convert", "-f", "raw", "-O", "qcow2", work / "disk.raw", work / "new", deadline_s=600)
            (work / "new").rename(target)
    return target
