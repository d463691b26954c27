"""VMs with much more memory than this machine has. Untouched memory costs nothing."""

import hashlib
import random
import re

from vms import check

MIB, GIB = 1 << 20, 1 << 30
DIMM_GIB = 8  # Linux refuses a single mapping that is larger than the machine's memory
BOOT_MIB = 128
FIRST_DIMM = 4 * GIB  # the guest-physical address


def raise_host_memory(t, gib):
    for host in t.lab.hosts:
        host.run("sh", "-c", f"echo memory_mib = {gib * 1024} >>/etc/clusterd/clusterd.conf")
        host.service("clusterd", "restart")
        t.wait_nodes("online", ask=host.name)


def guest(t, name, dimms, pace=3):
    """A guest with that many DIMMs, which QEMU migrates and the guest does not see. Only its boot memory has the odd
    size of lablib/guest.py."""
    memory_mib = BOOT_MIB + dimms * DIMM_GIB * 1024
    one = t.guest(name, memory=memory_mib, pace=pace)
    odd, boot = f"{memory_mib * 1024 - 8}k", f"{BOOT_MIB * 1024 - 8}k"
    words = [f"{boot},slots={dimms},maxmem={dimms * DIMM_GIB + 1}G"]
    for number in range(dimms):
        words += ["-object", f"memory-backend-ram,id=dimm{number},size={DIMM_GIB}G",
                  "-device", f"pc-dimm,memdev=dimm{number},addr={FIRST_DIMM + number * DIMM_GIB * GIB}"]
    path = t.host("node1").file(one.xml)
    xml = path.read_text(encoding="ascii").replace("<cmdline>", "<cmdline>acpi=off ")
    # libvirt still creates its own, unused memory of the whole size. Linux allows that only for a memfd.
    xml = xml.replace("<vcpu", "<memoryBacking><source type='memfd'/></memoryBacking><vcpu", 1)
    xml = xml.replace(f"size={odd}", f"size={boot}")
    xml = xml.replace(f"<qemu:arg value='{odd}'/>", "".join(f"<qemu:arg value='{word}'/>" for word in words))
    path.write_text(xml, encoding="ascii")
    return one


def qemu_pid(host, name):
    return int(host.run("cat", f"/run/libvirt/qemu/{name}.pid").stdout)


def _address_in_qemu(host, name, dimm):
    said = host.run("virsh", "qemu-monitor-command", name, "--hmp",
                    f"gpa2hva {FIRST_DIMM + dimm * DIMM_GIB * GIB}").stdout
    return int(re.search(r"is (0x[0-9a-f]+)", said)[1], 16)


class Written:
    """Random data at the beginning of some DIMMs of a running VM."""

    def __init__(self, host, name, dimms, mib):
        self.name, self.mib, self.sums = name, mib, {}
        for dimm in dimms:
            data = random.Random(dimm).randbytes(mib * MIB)
            with self._memory(host, dimm) as memory:
                memory.write(data)
            self.sums[dimm] = hashlib.sha256(data).digest()

    def _memory(self, host, dimm):
        memory = host.file(f"/proc/{qemu_pid(host, self.name)}/mem").open("r+b")
        memory.seek(_address_in_qemu(host, self.name, dimm))
        return memory

    def check_on(self, host):
        for dimm, expected in self.sums.items():
            with self._memory(host, dimm) as memory:
                found = hashlib.sha256(memory.read(self.mib * MIB)).digest()
            check(found == expected, f"DIMM {dimm} has its data on {host.name}")
