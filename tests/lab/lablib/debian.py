"""A Debian guest that is set up like Debian's cloud images: systemd, netplan, cloud-init and sshd."""

import pathlib
import shutil
import struct
import tempfile

from .guest import CACHE, PACKAGE
from .programs import SHELL_PORT
from .shell import locked, run

PACKAGES = f"systemd-sysv,udev,dbus,{PACKAGE},cloud-init,netplan.io,iproute2,openssh-server,busybox,genisoimage"
SHELL_UNIT = f"""[Unit]
After=cloud-init.service
[Service]
ExecStart=/bin/busybox nc -ll -p {SHELL_PORT} -e sh
[Install]
WantedBy=multi-user.target
"""
DISK_SIZE = "900M"
GRUB_CONFIG = """root=hd0,msdos1
linux /vmlinuz root=/dev/vda1 console=ttyS0 no_timer_check mitigations=off apparmor=0 cryptomgr.notests
initrd /initrd.img
boot
"""
GENERALIZE = """cd /etc
rm fstab
write fstab fstab
rm machine-id
write /dev/null machine-id
rm /etc/systemd/system/multi-user.target.wants/shell.service
cd /etc/cloud/cloud.cfg.d
write keys.cfg keys.cfg
"""
KEY_TYPES = "ssh_genkeytypes: [ed25519]\n"  # the others take long without KVM


def image() -> pathlib.Path:
    """The directory with the guest's tree `root`, and `disk.raw`, `vmlinuz` and `initrd`. Built once, in minutes."""
    target = CACHE / "debian/1"
    target.parent.mkdir(parents=True, exist_ok=True)
    with locked(target.parent), tempfile.TemporaryDirectory(dir=target.parent) as work:
        if not target.exists():
            new = pathlib.Path(work, "new")
            root = new / "root"
            new.mkdir()
            run("mmdebstrap", "--mode=root", "--variant=minbase", "--quiet", f"--include={PACKAGES}",
                "--dpkgopt=force-unsafe-io", "bookworm", root, deadline_s=900)
            (root / "etc/systemd/system/shell.service").write_text(SHELL_UNIT, encoding="ascii")
            (root / "etc/fstab").write_text("/dev/vda / ext4 defaults 0 0\n", encoding="ascii")
            run("chroot", root, "systemctl", "enable", "shell", "systemd-networkd")
            shutil.copy(next(root.glob("boot/vmlinuz-*")), new / "vmlinuz")
            shutil.copy(next(root.glob("boot/initrd.img-*")), new / "initrd")
            run("mkfs.ext4", "-q", "-d", root, new / "disk.raw", DISK_SIZE, deadline_s=300)
            new.rename(target)
    return target


def write_seed(target: pathlib.Path, files: dict[str, str]) -> None:
    """Writes a disk image for cloud-init's NoCloud data source."""
    root = image() / "root"
    with tempfile.TemporaryDirectory(dir=root / "tmp") as work:
        for name, text in files.items():
            pathlib.Path(work, name).write_text(text, encoding="ascii")
        inside = f"/tmp/{pathlib.Path(work).name}"
        run("chroot", root, "genisoimage", "-quiet", "-volid", "cidata", "-joliet", "-rock", "-o", f"{inside}/seed.iso",
            *(f"{inside}/{name}" for name in files))
        shutil.copy(pathlib.Path(work, "seed.iso"), target)


def cloud_image() -> pathlib.Path:
    """The same guest as a qcow2 image that boots through GRUB, and has no identity until cloud-init gives it one."""
    base, target = image(), CACHE / "debian/cloud-2.qcow2"
    with locked(target.parent), tempfile.TemporaryDirectory(dir=target.parent) as work:
        if not target.exists():
            disk = pathlib.Path(work, "disk.raw")
            disk.write_bytes(_boot_code(pathlib.Path(work), (base / "disk.raw").stat().st_size))
            run("dd", f"if={base}/disk.raw", f"of={disk}", "bs=1M", "seek=1", "conv=sparse", deadline_s=300)
            pathlib.Path(work, "fstab").write_text("/dev/vda1 / ext4 defaults 0 0\n", encoding="ascii")
            pathlib.Path(work, "keys.cfg").write_text(KEY_TYPES, encoding="ascii")
            keys = "".join(f"rm /etc/ssh/{key.name}\n" for key in (base / "root/etc/ssh").glob("ssh_host_*"))
            run("debugfs", "-w", "-f", "-", f"{disk}?offset={1 << 20}", input=GENERALIZE + keys, cwd=work)
            run("qemu-img", "convert", "-f", "raw", "-O", "qcow2", disk, f"{work}/new", deadline_s=300)
            pathlib.Path(work, "new").rename(target)
    return target


def _boot_code(work: pathlib.Path, partition_bytes: int) -> bytes:
    """The start of a disk with one partition at 1 MiB. GRUB is unpacked, not installed on this machine."""
    run("apt-get", "download", "-q", "grub-common", "grub-pc-bin", cwd=work, deadline_s=300)
    for package in work.glob("*.deb"):
        run("dpkg", "-x", package, work / "grub")
    modules = work / "grub/usr/lib/grub/i386-pc"
    (work / "grub.cfg").write_text(GRUB_CONFIG, encoding="ascii")
    run(work / "grub/usr/bin/grub-mkimage", "-d", modules, "-O", "i386-pc", "-p", "/", "-c", work / "grub.cfg",
        "-o", work / "core.img", "biosdisk", "part_msdos", "ext2", "linux", "boot")
    partition = struct.pack("<B3xB3xII", 0x80, 0x83, 2048, partition_bytes // 512)
    first_sector = (modules / "boot.img").read_bytes()[:446] + partition.ljust(64, b"\0") + b"\x55\xaa"
    return first_sector + (work / "core.img").read_bytes()
