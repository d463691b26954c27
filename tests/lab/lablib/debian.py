"""A Debian guest that is set up like Debian's cloud images: systemd, netplan, cloud-init and sshd."""

import pathlib
import shutil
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
# mmdebstrap binds this machine's /dev/shm, /dev/pts and /sys into the new tree. If a timeout left them mounted here,
# deleting the tree would delete their contents. With this prefix, its mounts stay private and its children die with it.
OWN_NAMESPACES = ("unshare", "--mount", "--propagation=private", "--pid", "--mount-proc", "--kill-child")


def image() -> pathlib.Path:
    """The directory with the guest's tree `root`, and `disk.raw`, `vmlinuz` and `initrd`. Built once, in minutes."""
    return _build(CACHE / "debian/1", "--variant=minbase", f"--include={PACKAGES}")


def minimal_image() -> pathlib.Path:
    """Like image(), but without netplan, cloud-init and sshd. It builds and boots faster, and only from virtio."""
    small_initrd = ('d="$1/usr/share/initramfs-tools"; mkdir -p "$d/modules.d" "$1/etc/initramfs-tools/conf.d"; '
                    'echo MODULES=list >"$1/etc/initramfs-tools/conf.d/small"; '
                    'printf "%s\\n" virtio_pci virtio_blk ext4 >"$d/modules.d/small"')
    return _build(CACHE / "debian/minimal-1", "--variant=essential", f"--setup-hook={small_initrd}",
                  f"--include=systemd-sysv,udev,{PACKAGE},busybox,e2fsprogs")


def bootstrap(root: pathlib.Path, *options: str, deadline_s: int = 900) -> None:
    """Installs Debian 12 in the new directory ROOT. OPTIONS are for mmdebstrap."""
    run("mmdebstrap", "--mode=root", "--quiet", *options, "--dpkgopt=force-unsafe-io", "bookworm", root,
        prefix=OWN_NAMESPACES, deadline_s=deadline_s)


def _build(target: pathlib.Path, *options: str) -> pathlib.Path:
    target.parent.mkdir(parents=True, exist_ok=True)
    with locked(target.parent), tempfile.TemporaryDirectory(dir=target.parent) as work:
        if not target.exists():
            new = pathlib.Path(work, "new")
            root = new / "root"
            new.mkdir()
            bootstrap(root, *options)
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
