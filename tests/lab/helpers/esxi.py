#!/usr/bin/python3
"""A mock of an ESXi host with one VM. Installed as ssh, it runs the command itself, on files in /run/esxi.

It has the commands of VMware's knowledge base (vim-cmd, cat, du), and their output as published from real hosts.
Disks are a descriptor with a flat file. Snapshots are vmfsSparse deltas, as in VMware's Virtual Disk Format 5.0. A
running VM locks its top layers, and gives a layer a new CID at its first write after opening it."""

import json
import os
import pathlib
import random
import shlex
import struct
import sys

DIRECTORY = "datastore1 (2)/bob's erp"
VMX = f"/vmfs/volumes/{DIRECTORY}/erp.vmx"
NAME, ID, SECTOR, TABLE = "ERP [prod] 1", "12", 512, 4096
DESCRIPTOR = """# Disk DescriptorFile
version=1
encoding="UTF-8"
CID={cid:08x}
parentCID={parent_cid:08x}
createType="{kind}"
{hint}# Extent description
RW {sectors} {extent_kind} "{extent}"

# The Disk Data Base
#DDB
"""


def delta_file(sectors, written):
    """WRITTEN maps sector numbers to their data."""
    tables = -(-sectors // TABLE)
    first_table = 4 + -(-tables * 4 // SECTOR)
    first_grain = first_table + tables * TABLE * 4 // SECTOR
    entries = [0] * (tables * TABLE)
    for position, sector in enumerate(written):
        entries[sector] = first_grain + position
    header = struct.pack("<4s7I", b"COWD", 1, 3, sectors, 1, 4, tables, first_grain + len(written))
    directory = struct.pack(f"<{tables}I", *(first_table + i * TABLE * 4 // SECTOR for i in range(tables)))
    return ((header.ljust(4 * SECTOR, b"\0") + directory).ljust(first_table * SECTOR, b"\0")
            + struct.pack(f"<{len(entries)}I", *entries) + b"".join(written.values()))


class Esxi:
    """`with Esxi(root) as host:` loads the host's state, and afterwards stores it and renews the VM's files."""

    def __init__(self, root):
        self.root = pathlib.Path(root)
        self.directory = self.root / DIRECTORY
        self.state = {}

    def __enter__(self):
        file = self.root / "state.json"
        self.state = json.loads(file.read_text("utf-8")) if file.exists() else {}
        return self

    def __exit__(self, *_):
        (self.root / "state.json").write_text(json.dumps(self.state), "utf-8")
        tops = [f"{chain[-1]['name']}.vmdk" for chain in self.state["disks"]]
        (self.directory / "erp.vmx").write_text(self.state["vmx"].format(name=NAME, disks=tops), "utf-8")
        for chain in self.state["disks"]:
            for parent, layer in zip([None, *chain], chain):
                self._write_descriptor(layer, parent)

    def _write_descriptor(self, layer, parent):
        (self.directory / f"{layer['name']}.vmdk").write_text(DESCRIPTOR.format(
            cid=layer["cid"], parent_cid=parent["cid"] if parent else 0xFFFFFFFF, sectors=layer["sectors"],
            kind="vmfsSparse" if parent else "vmfs", extent_kind="VMFSSPARSE" if parent else "VMFS",
            hint=f'parentFileNameHint="{parent["name"]}.vmdk"\n' if parent else "", extent=layer["extent"]), "utf-8")

    def _write_delta(self, name):
        """A delta's file exists only once a command needs it."""
        for layer in (layer for chain in self.state["disks"] for layer in chain[1:] if layer["extent"] == name):
            written = {int(sector): bytes.fromhex(data) for sector, data in layer["written"].items()}
            (self.directory / name).write_bytes(delta_file(layer["sectors"], written))

    def create(self, vmx, raw_disks):
        """What the guest sees of disk N is kept in expected-N."""
        self.directory.mkdir(parents=True, exist_ok=True)
        self.state = {"vmx": vmx, "on": True, "registered": True, "snapshots": [], "serial": 0, "disks": [],
                      "faults": [], "opened": []}
        for number, raw in enumerate(raw_disks):
            layer = {"name": f"erp_{number}", "extent": f"erp_{number}-flat.vmdk", "cid": 1,
                     "sectors": raw.stat().st_size // SECTOR}
            for copy in (self.directory / layer["extent"], self.root / f"expected-{number}"):
                copy.write_bytes(raw.read_bytes())
            self.state["disks"].append([layer])

    def _apply(self, layer, sector, data):
        if "written" in layer:
            layer["written"][str(sector)] = data.hex()
            return
        with open(self.directory / layer["extent"], "r+b") as file:
            os.pwrite(file.fileno(), data, sector * SECTOR)

    def guest_writes(self):
        """Changes sectors in the last MiB of each disk, some of them to zeros."""
        for number, chain in enumerate(self.state["disks"]):
            top = chain[-1]
            if top["name"] not in self.state["opened"]:
                self.state["opened"].append(top["name"])
                top["cid"] = random.randrange(2, 1 << 31)
            with open(self.root / f"expected-{number}", "r+b") as expected:
                for i in range(8):
                    sector = top["sectors"] - 1 - random.randrange(2048)
                    data = os.urandom(SECTOR) if i % 4 else bytes(SECTOR)
                    self._apply(top, sector, data)
                    os.pwrite(expected.fileno(), data, sector * SECTOR)

    def power(self, on):
        self.state.update(on=on, opened=[])

    def snapshot(self, name):
        self.state["serial"] += 1
        self.state["snapshots"].append([str(self.state["serial"]), name])
        for chain in self.state["disks"]:
            child = f"{chain[0]['name']}-{self.state['serial']:06}"
            chain.append({**chain[-1], "name": child, "extent": f"{child}-delta.vmdk", "written": {}})

    def remove_snapshot(self, snapshot_id):
        """Merges the layer after the snapshot into the one before it."""
        index = [number for number, _ in self.state["snapshots"]].index(snapshot_id)
        del self.state["snapshots"][index]
        for chain in self.state["disks"]:
            child = chain.pop(index + 1)
            for sector, data in child["written"].items():
                self._apply(chain[index], int(sector), bytes.fromhex(data))
            chain[index]["cid"] = child["cid"]
            for file in (f"{child['name']}.vmdk", child["extent"]):
                (self.directory / file).unlink(missing_ok=True)

    def _list_vms(self):
        datastore, directory = DIRECTORY.split("/")
        print("Vmid       Name                       File                        Guest OS       Version   Annotation")
        print("7      ERP            [datastore1] ERP/ERP.vmx          otherGuest         vmx-19    two\nlines")
        if self.state["registered"]:
            print(f"{ID}     {NAME}   [{datastore}] {directory}/erp.vmx   debian12_64Guest   vmx-19              ")

    def _list_snapshots(self):
        print("Get Snapshot:")
        for depth, (number, name) in enumerate(self.state["snapshots"]):
            dashes = "--" * (depth + 1)
            print(f"{dashes[2:]}|-{'CHILD' if depth else 'ROOT'}\n{dashes}Snapshot Name        : {name}\n"
                  f"{dashes}Snapshot Id        : {number}\n{dashes}Snapshot Desciption  :")

    def _vim_cmd(self, action, *arguments):
        if f"ignore {action}" in self.state["faults"]:  # as vim-cmd often fails: with exit status 0
            print("Failed to login: Connection refused")
        elif action == "vmsvc/getallvms":
            self._list_vms()
        elif (action, *arguments) == ("solo/registervm", VMX):
            self.state["registered"] = True
        elif arguments[0] != ID or not self.state["registered"]:
            sys.exit("(vim.fault.NotFound) {")
        elif action == "vmsvc/power.getstate":
            print(f"Retrieved runtime info\nPowered {'on' if self.state['on'] else 'off'}")
        elif action == "vmsvc/power.shutdown" and "no tools" not in self.state["faults"]:
            self.guest_writes()
            self.power(False)
        elif action == "vmsvc/unregister" and not self.state["on"]:
            self.state["registered"] = False
        elif action == "vmsvc/snapshot.get":
            self._list_snapshots()
        elif action == "vmsvc/snapshot.create":
            self.snapshot(arguments[1])
        elif action == "vmsvc/snapshot.remove":
            self.remove_snapshot(arguments[1])
        else:
            sys.exit("(vim.fault.InvalidState) {")

    def _is_locked(self, name):
        first = 0 if "lock all layers" in self.state["faults"] else -1
        return self.state["on"] and any(name == x["extent"] for chain in self.state["disks"] for x in chain[first:])

    def run(self, program, *arguments):
        if self.state["on"]:
            self.guest_writes()
        if program == "vim-cmd":
            self._vim_cmd(*arguments)
            return
        path = self.root / arguments[-1].removeprefix("if=").removeprefix("/vmfs/volumes/")
        self._write_delta(path.name)
        if program == "du":
            print(f"{path.stat().st_blocks // 2}\t{arguments[-1]}")
        elif self._is_locked(path.name):
            sys.exit(f"{program}: can't open '{path.name}': Device or resource busy")
        elif program == "dd":
            sys.stdout.buffer.write(path.read_bytes()[:SECTOR])
        elif f"cut {path.name}" in self.state["faults"]:
            sys.stdout.buffer.write(path.read_bytes()[:path.stat().st_size // 2])
            sys.exit("Connection closed by remote host")
        else:
            sys.stdout.buffer.write(path.read_bytes())


if __name__ == "__main__" and not {"-fN", "-Oexit"} & set(sys.argv):
    with Esxi("/run/esxi") as mock:
        mock.run(*shlex.split(sys.argv[-1]))
