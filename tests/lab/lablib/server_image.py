"""A Debian server for a lab guest: systemd, the QEMU guest agent, PostgreSQL, Pacemaker and the fence agents. Only the
agent and a shell start by default. To boot quickly without KVM, it has no udev and uses the lab's kernel directly."""

import pathlib
import shutil
import tempfile

from . import debian, guest
from .programs import SHELL_PORT
from .shell import locked, run

DIRECTORY = guest.CACHE / "server"
PACKAGES = ("systemd-sysv", "iproute2", "busybox", "procps", "netbase", "qemu-guest-agent", "postgresql", "pacemaker",
            "pacemaker-cli-utils", "corosync", "fence-agents", "python3-requests")
UNUSED = ("/usr/share/doc/*", "/usr/share/man/*", "/usr/share/locale/*", "/usr/lib/*/libLLVM*", "/usr/lib/*/libz3*",
          "/usr/lib/postgresql/*/lib/bitcode/*")
DISK_SIZE = "1G"
SERVICE = "[Install]\nWantedBy=multi-user.target\n[Service]\nRestart=always\nExecStart="
FILES = {
    "etc/systemd/system/shell.service": f"{SERVICE}/bin/busybox nc -ll -p {SHELL_PORT} -e /bin/sh\n",
    # Debian's unit waits for a link that udev creates. Logging each request would slow the guest down.
    "etc/systemd/system/qemu-guest-agent.service": f"{SERVICE}/bin/sh -c 'exec qemu-ga --path /dev/vport*'\n"
                                                   "LogLevelMax=notice\n",
    "etc/systemd/journald.conf": "[Journal]\nReadKMsg=no\nAudit=no\nForwardToConsole=yes\n",
    "etc/postgresql/15/main/conf.d/lab.conf": "listen_addresses = '*'\nssl = off\njit = off\nshared_buffers = 16MB\n"
                                              "max_connections = 20\nautovacuum = off\nwal_keep_size = 128MB\n",
    "etc/postgresql/15/main/pg_hba.conf": "local all all peer\nhost all all samenet trust\n"
                                          "host replication all samenet trust\n",
}
CONFIGURE = """
rm -r /etc/systemd/system/*.wants /lib/systemd/system-generators/* /var/log/journal
cd /lib/systemd/system
rm multi-user.target.wants/* timers.target.wants/*
find sysinit.target.wants -type l ! -name systemd-journald.service ! -name systemd-tmpfiles-setup.service -delete
systemctl -q set-default multi-user.target
systemctl -q enable shell qemu-guest-agent
systemd-machine-id-setup
ip link set lo up
pg_ctlcluster --skip-systemctl-redirect 15 main start
runuser -u postgres -- pgbench --initialize --quiet
pg_ctlcluster --skip-systemctl-redirect 15 main stop
"""


def _packages() -> pathlib.Path:
    target = DIRECTORY / "packages-1"  # another name when PACKAGES change
    if not target.exists():
        with tempfile.TemporaryDirectory(dir=DIRECTORY) as work:
            debian.bootstrap(pathlib.Path(work, "root"), "--variant=essential", f"--include={','.join(PACKAGES)}",
                             *(f"--dpkgopt=path-exclude={pattern}" for pattern in UNUSED), deadline_s=1800)
            pathlib.Path(work, "root").rename(target)
    return target


def write_files(root: pathlib.Path, files: dict[str, str]) -> None:
    """A file that begins with #! becomes executable."""
    for name, text in files.items():
        file = root / name.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="ascii")
        file.chmod(0o755 if text.startswith("#!") else 0o644)


def path() -> pathlib.Path:
    """The raw disk image. It is built once, in minutes. Its database has pgbench's tables."""
    target = DIRECTORY / "2.raw"  # another name when its contents change
    DIRECTORY.mkdir(parents=True, exist_ok=True)
    with locked(DIRECTORY), tempfile.TemporaryDirectory(dir=DIRECTORY) as work:
        if not target.exists():
            root, new = pathlib.Path(work, "root"), pathlib.Path(work, "new")
            run("cp", "-a", _packages(), root, deadline_s=600)
            write_files(root, FILES)
            run("chroot", root, "sh", "-ec", f"mount -t proc proc /proc; mount -t tmpfs shm /dev/shm{CONFIGURE}",
                prefix=(*debian.OWN_NAMESPACES, "--net", "--ipc"), deadline_s=600,
                env={"PATH": "/usr/sbin:/usr/bin", "LANG": "C.UTF-8"})
            run("mkfs.ext4", "-q", "-d", root, new, DISK_SIZE, deadline_s=600)
            new.rename(target)
    return target


def write_initrd(lab, target: pathlib.Path, files: dict[str, str], setup: str) -> None:
    """At the guest's first boot, this initramfs copies FILES to its disk and runs the script SETUP there."""
    shutil.copy(lab.dir / "guests/usr/share/lab-guest/initrd", target)
    with tempfile.TemporaryDirectory() as work:
        root = pathlib.Path(work)
        shutil.copy(guest.HERE / "lablib/server-init", root / "init")
        write_files(root / "files", {**files, "setup": setup})
        run("sh", "-c", 'find . -mindepth 1 | cpio -o -H newc --quiet >>"$1"', "sh", target, cwd=root)
