"""Guests without an operating system (see shapes.py), for tests that observe the cluster rather than disk contents."""

from shapes import XML, Vm
from vms import check, wait_until

WORK_CELL = 0x71
# The reset vector reads WORK_CELL from the CMOS memory. It loops forever if that is not 0, and otherwise halts:
# mov al, WORK_CELL; out 0x70, al; in al, 0x71; test al, al; jnz $; cli; hlt; jmp back
FIRMWARE = bytes(0xFFF0) + bytes.fromhex(f"b0{WORK_CELL:x} e670 e471 84c0 75fe fa f4 ebfd 0000")


class Bare(Vm):
    """A VM without disks, which uses no CPU until work() is called."""

    def __init__(self, site, name, node, devices=""):
        super().__init__(site, name, "vol1", node)
        self.xml["loader"] = f"<loader type='rom'>{self.file('firmware.rom', FIRMWARE)}</loader>"
        self.xml["devices"] = devices

    def add_anywhere(self):
        """Like add(), but the cluster chooses the node."""
        self.host.file("/run/new.xml").write_text(XML.format(name=self.name, uuid=self.uuid, **self.xml), "utf-8")
        self.ctl("vm", "add", "/run/new.xml")
        self.start()

    def hosts(self):
        """Where a QEMU of it runs, according to the auditor."""
        return [qemu["host"] for qemu in self.site.lab.audit()["qemus"] if qemu["vm"] == self.name and qemu["running"]]

    def has_migrated_to(self, node):
        wait_until(f"{self.name} runs only on {node}", lambda: self.hosts() == [node], 60, 0.2)
        self.node = node
        check(self.has_its_memory(), f"{self.name} was not restarted")

    def work(self):
        """From now on the guest needs one whole CPU."""
        with self.monitor() as qemu:
            qemu.human(f"o /b 0x70 {WORK_CELL}")
            qemu.human("o /b 0x71 1")
            qemu.call("system_reset")


def running(site, name, node, devices=""):
    vm = Bare(site, name, node, devices)
    vm.add()
    return vm
