"""Debian's programs in a test guest: an archive that is appended to its initramfs, and a shell to run them."""

import os
import pathlib
import re
import shutil
import tempfile
from collections.abc import Iterable

from .guest import CACHE, SCSI_MODULES, kernel
from .shell import locked, run

SHELL_PORT = 23
# The packages are unpacked, not installed: they would start services on this machine.
PACKAGES = {"usr/bin/etcd": "etcd-server", "usr/sbin/qemu-ga": "qemu-guest-agent",
            "usr/bin/sg_persist": "sg3-utils", "usr/bin/sg_dd": "sg3-utils", "usr/sbin/sshd": "openssh-server"}
START = f"""/bin/busybox --install -s /bin
export PATH=/bin:/usr/bin:/usr/sbin
mkdir -p /tmp /run /var/run /dev/shm /etc
echo root:x:0:0::/:/bin/sh >/etc/passwd
nc -ll -p {SHELL_PORT} -e sh &
"""


def unpack(name: str, *packages: str) -> pathlib.Path:
    """A cached root directory with these packages, and with their dependencies that are not installed."""
    target = CACHE / name
    CACHE.mkdir(parents=True, exist_ok=True)
    with locked(CACHE), tempfile.TemporaryDirectory(dir=CACHE) as work:
        if not target.exists():
            plan = run("apt-get", "install", "--simulate", "--no-install-recommends", *packages, deadline_s=120).stdout
            missing = re.findall(r"^Inst (\S+)", plan, re.MULTILINE)
            run("apt-get", "download", "-q", *{*packages, *missing}, cwd=work, deadline_s=300)
            for package in pathlib.Path(work).glob("*.deb"):
                run("dpkg", "-x", package, f"{work}/all", deadline_s=60)
            pathlib.Path(work, "all").rename(target)
    return target


def unpacked(program: str) -> pathlib.Path:
    """The root directory that contains PROGRAM."""
    return unpack(f"package-{PACKAGES[program]}", PACKAGES[program]) if program in PACKAGES else pathlib.Path("/")


def _copy(source: pathlib.Path, target: pathlib.Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def copy_with_libraries(program: str, root: pathlib.Path) -> None:
    source = unpacked(program)
    _copy(source / program, root / program)
    needs = run("env", f"LD_LIBRARY_PATH={source}/usr/lib/x86_64-linux-gnu", "ldd", source / program).stdout
    for library in map(pathlib.Path, re.findall(r"(/\S+) \(0x", needs)):
        directory = "lib64" if library.name.startswith("ld-") else "lib/x86_64-linux-gnu"
        if not os.path.lexists(root / directory / library.name):  # an absolute link would lead out of ROOT
            _copy(library, root / directory / library.name)


def append(initrd: pathlib.Path, programs: Iterable[str], script: str, scsi: bool = False) -> None:
    """Adds PROGRAMS with their libraries to an initramfs. The guest runs SCRIPT at each boot."""
    with tempfile.TemporaryDirectory() as work:
        root = pathlib.Path(work)
        for program in programs:
            copy_with_libraries(program, root)
        modules = [name for name in SCSI_MODULES if scsi and (kernel() / f"scsi/{name}.ko").exists()]
        for name in modules:
            _copy(kernel() / f"scsi/{name}.ko", root / "modules" / name)
        load = "".join(f"insmod /modules/{name}\n" for name in modules)
        (root / "programs").write_text(START + load + script, encoding="ascii")
        run("sh", "-c", 'find . | cpio -o -H newc --quiet >>"$1"', "sh", initrd, cwd=root)


def shell_command(address: str, timeout_s: int = 5) -> list[str]:
    """Runs its standard input in the guest. The input must end with `exit`."""
    return ["busybox", "nc", "-w", str(timeout_s), address, str(SHELL_PORT)]
