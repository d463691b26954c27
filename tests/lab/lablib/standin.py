"""Stand-in hosts and their VMs: only libvirt and QEMU are replaced, by the programs in tests/lab/standin."""

import contextlib
import pathlib
import re
import shutil
import uuid
from xml.etree import ElementTree

from . import cluster
from .shell import run, wait_until

RECORDED = pathlib.Path(__file__).resolve().parent.parent / "standin/recorded"
PROGRAMS = ("lab-libvirt", "lab-libvirtd", "lab-qemu")
HOST_MEMORY_MIB = 4 << 20
HOST_CPUS = 256
REAL_HOST_MEMORY_MIB = 1024  # less than any stand-in VM has, so that none of them starts on a real host
MEMORY_MIB = (2048, 4096, 8192)
PRIORITIES = ("high",) + ("medium",) * 6 + ("low",) * 3
APPLY_REPEATS_MAX = 3  # when 64 hosts share two cores and one disk, a command can time out
DISK_BYTES = 1 << 20

XML = """<domain type='qemu'>
  <name>{name}</name>
  <uuid>{uuid}</uuid>
  <memory unit='MiB'>{memory}</memory>
  <vcpu>{cpus}</vcpu>
  <os>
    <type arch='x86_64' machine='pc'>hvm</type>
  </os>
  <devices>
    <disk type='file' device='disk'>
      <driver name='qemu' type='raw' cache='none'/>
      <source file='/var/lib/clusterd/volumes/vol{volume}/{name}/disk.raw'/>
      <target dev='vda' bus='virtio'/>
    </disk>
    <interface type='bridge'>
      <mac address='52:{mac}'/>
      <source bridge='br0'/>
      <model type='virtio'/>
    </interface>
  </devices>
</domain>
"""


def provide(lab):
    """Creates the directory that the stand-in hosts share as /run/lab/stand-in."""
    shared = lab.dir / "stand-in"
    (shared / "running").mkdir(parents=True)
    (shared / "record").touch()
    shutil.copytree(RECORDED, shared / "recorded")
    for program in PROGRAMS:
        shutil.copy(lab.tool(program), shared)
    (shared / "cpus").write_text(f"0-{HOST_CPUS - 1}\n", encoding="ascii")
    meminfo = pathlib.Path("/proc/meminfo").read_text(encoding="ascii")
    (shared / "meminfo").write_text(
        re.sub(r"(?m)^(Mem\w+:) +\d+", rf"\1 {HOST_MEMORY_MIB << 10}", meminfo), encoding="ascii")


@contextlib.contextmanager
def failing_writes(lab, names):
    """These VMs pause with an I/O error, as QEMU does when their volume is full."""
    directory = lab.dir / "stand-in/io-errors"
    directory.mkdir()
    for name in names:
        (directory / name).touch()
    try:
        yield
    finally:
        shutil.rmtree(directory)


def vm_name(number):
    return f"vm{number:04}"


def make_vm(volumes, name, memory_mib, cpus=2, volume=1):
    """Creates a VM's disk below VOLUMES, a host's /srv, and returns its domain XML."""
    directory = volumes / f"vol{volume}" / name
    directory.mkdir()
    with open(directory / "disk.raw", "wb") as disk:
        disk.truncate(DISK_BYTES)
    identity = uuid.uuid5(uuid.NAMESPACE_DNS, name)
    return XML.format(name=name, uuid=identity, memory=memory_mib, cpus=cpus, volume=volume,
                      mac=identity.bytes[:5].hex(":"))


def write_vm(lab, name, memory_mib, cpus=2):
    """Creates a VM's disk and domain XML, and returns the path of the XML on the hosts, for `vm add`."""
    volumes = lab.any_host().file("/srv")
    xml = make_vm(volumes, name, memory_mib, cpus)
    (volumes / "vol1" / name / "domain.xml").write_text(xml, encoding="ascii")
    return f"/srv/vol1/{name}/domain.xml"


def define_vms(lab, count, memory_mib=MEMORY_MIB):
    """Adds COUNT stopped VMs to a cluster that has none, with one `config apply`."""
    host = lab.any_host()
    volumes = host.file("/srv")
    vms = []
    for number in range(1, count + 1):
        xml = make_vm(volumes, vm_name(number), memory_mib[number % len(memory_mib)],
                      volume=1 + number % len(lab.volumes))
        vms.append(f'<vm name="{vm_name(number)}" wanted="stopped">\n'
                   f'<setting name="priority" value="{PRIORITIES[number % len(PRIORITIES)]}"/>\n{xml}</vm>\n')
    for number in range(1, len(lab.volumes) + 1):
        run("sync", "--file-system", volumes / f"vol{number}")
    wait_until("the volumes are online on all nodes (clusterctl status)", lambda: all(
        len(volume["nodes"]) == lab.settings["nodes"] for volume in cluster.ctl(host, "status")["volumes"]),
        lab.deadline_s(30), 0.5)
    exported = re.sub(r"<vms\s*/>", "", host.run("clusterctl", "config", "export").stdout)
    document = host.file("/run/lab/configuration.xml")
    document.write_text(exported.replace("</fences>", f"</fences>\n<vms>\n{''.join(vms)}</vms>"), encoding="utf-8")
    for repeats in range(APPLY_REPEATS_MAX + 1):
        done = host.run("clusterctl", "--yes", "config", "apply", "/run/lab/configuration.xml", deadline_s=60 + count,
                        check=repeats == APPLY_REPEATS_MAX or not lab.very_large)
        if done.returncode == 0:
            break
        lab.progress(f"repeating `config apply`, as it advises: {done.stderr[-400:]}")
    document.unlink()


def _capabilities(text):
    """Removes what describes the recording machine, and the guests of other architectures."""
    root = ElementTree.fromstring(text)
    host = root.find("host")
    for parent, kept in ((host.find("cpu"), {"arch"}), (host, {"cpu", "migration_features"})):
        parent[:] = [child for child in parent if child.tag in kept]
    root[:] = [host, *root.findall("guest/arch[@name='x86_64']/..")]
    for arch in root.iter("arch"):
        arch[:] = [child for child in arch if child.get("type") != "kvm"]
    ElementTree.indent(root)
    return ElementTree.tostring(root, encoding="unicode").replace('"', "'") + "\n"


def record(lab, host):
    """Asks the real libvirt on HOST, and returns the files of standin/recorded by name."""
    def virsh(*words, **options):
        return host.run("virsh", "--quiet", *words, deadline_s=60, **options).stdout.strip() + "\n"

    # Firmware and devices depend on the packages that are installed.
    domain_capabilities = re.sub(r"(?s)  <(os|devices|features)\b.*?</\1>\n", "",
                                 virsh("domcapabilities", "--virttype", "qemu"))
    models = ["[features]"]
    for model in sorted({element.text for element in ElementTree.fromstring(domain_capabilities).iter("model")
                         if element.get("usable") != "no"}):
        host.file("/run/cpu.xml").write_text(f"<cpu mode='custom' match='exact'><model>{model}</model></cpu>")
        cpu = ElementTree.fromstring(virsh("hypervisor-cpu-baseline", "/run/cpu.xml", "--virttype=qemu", "--features"))
        models.append(f"{model}=" + ";".join(one.get("name") for one in cpu.findall("feature[@policy='require']")))
    virsh("create", write_vm(lab, "recorded", 128))
    domain = virsh("dumpxml", "recorded")
    virsh("destroy", "recorded")
    major, minor, release = map(int, virsh("--version").split("."))
    return {"version": f"{major * 1000000 + minor * 1000 + release}\n",
            "capabilities.xml": _capabilities(virsh("capabilities")),
            "domain-capabilities.xml": domain_capabilities,
            "cpu-models.ini": "\n".join(models) + "\n",
            "domain.xml": domain}
