"""VMs with LUKS disks (see shapes.py), and a search for their data in plain form."""

import base64
import os
import shutil

from shapes import DISK_BYTES, MIB, Vm
from vms import check

SECRET = "11111111-2222-4333-8444-555555555555"
PASSPHRASE = "correct-horse-battery"
ENCRYPTION = f"<encryption format='luks'><secret type='passphrase' uuid='{SECRET}'/></encryption>"
SAMPLE = os.urandom(64 << 10)  # a block that all these disks hold, and that does not compress
DATA = (SAMPLE * 32).ljust(DISK_BYTES, b"\0")
KEY = ("--object", f"secret,id=key,data={PASSPHRASE}")


def define_secret(site, passphrase=PASSPHRASE, ephemeral="no", private="yes"):
    """Replaces the secret on all hosts. With ephemeral='yes', only libvirtd knows a private one."""
    for host in site.lab.hosts:
        host.run("virsh", "secret-undefine", SECRET, check=False)
        if passphrase is not None:
            host.run("virsh", "secret-define", "/dev/stdin",
                     input=f"<secret ephemeral='{ephemeral}' private='{private}'><uuid>{SECRET}</uuid></secret>")
            host.run("virsh", "secret-set-value", SECRET, base64.b64encode(passphrase.encode()).decode())


def luks_image(vm, name, form):
    """Creating a LUKS header takes seconds, so each format is made only once."""
    model = f"/run/model.{form}"
    if not vm.host.file(model).exists():
        vm.host.file("/run/data").write_bytes(DATA)
        options = ("-O", "luks", "-o", "key-secret=key,iter-time=10") if form == "raw" else (
            "-O", "qcow2", "-o", "encrypt.format=luks,encrypt.key-secret=key,encrypt.iter-time=10")
        # QEMU's measurement of the CPU's speed often fails.
        check(any(vm.host.run("qemu-img", "convert", *KEY, "-f", "raw", *options, "/run/data", model, check=False,
                              deadline_s=120).returncode == 0 for _ in range(20)), "qemu-img encrypts an image")
    path = vm.file(name, b"")
    shutil.copyfile(vm.host.file(model), vm.host.file(path))
    return path


def in_disk(vm):
    vm.attach(luks_image(vm, "in-disk.qcow2", "qcow2"), DATA, "qcow2", ENCRYPTION)


def in_source(vm):
    plain = vm.attach(luks_image(vm, "in-source.raw", "raw"), DATA)
    vm.xml["devices"] = vm.xml["devices"].replace(plain, plain.replace('"/>', f'">{ENCRYPTION}</source>'))


def in_backing_file(vm):
    base, top = luks_image(vm, "base.qcow2", "qcow2"), f"{vm.directory}/top.qcow2"
    vm.host.run("qemu-img", "create", "-q", "-f", "qcow2", "-u", "-b", base, "-F", "qcow2", top, str(DISK_BYTES))
    vm.attach(top, DATA, "qcow2", f"<backingStore type='file'><format type='qcow2'/><source file='{base}'>"
              f"{ENCRYPTION}</source><backingStore/></backingStore>")


def write_sample(vm, offset):
    """Writes SAMPLE to all disks."""
    vm.host.file("/run/lab/sample").write_bytes(SAMPLE)
    vm.host.file("/run/lab/sample").chmod(0o644)
    vm.write(f"write -s /run/lab/sample {offset * MIB} {len(SAMPLE)}", offset * MIB, SAMPLE)


def leaks(site, directory="/srv"):
    """The files that hold the disks' data or the passphrase, except the plain overlay of in_backing_file()."""
    root = site.host("node1").file(directory)
    files = [path for path in root.rglob("*") if path.is_file() and path.name != "top.qcow2"]
    return [str(path.relative_to(root)) for path in files if is_plain(path)]


def is_plain(path):
    try:
        data = path.read_bytes()
    except FileNotFoundError:  # a temporary file
        return False
    return SAMPLE[:64] in data or PASSPHRASE.encode() in data


def check_copy(site, name, contents, encrypted_disks=None):
    """Starts a copy of a VM, and compares its disks. By default, all must be encrypted. Returns the VM."""
    vm = Vm(site, name, "vol1", "node1")
    vm.first_site, vm.contents, vm.writable = None, contents, sorted(contents)
    if vm.show()["state"] != "running":
        vm.start()
    vm.check_contents("as a copy")
    check(vm.definition().count(SECRET) == (len(contents) if encrypted_disks is None else encrypted_disks),
          vm.definition())
    return vm
