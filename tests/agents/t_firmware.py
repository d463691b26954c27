"""A live migration can move the files that hold a VM's UEFI variables and TPM state to another storage volume. The VM
has the same UEFI variables and TPM state after the move."""

import re
import threading

from hosts import LAB, QUICK_STOP, SECOND, VOLUME, Vm, definition, expect, host, test, until
from lablib import guest


def keeper(name, **options):
    """Starts a VM with firmware state on vol1. Returns it, its definition, and the state's old and new directory."""
    if name not in guest.guests(LAB):
        guest.add(LAB, name, **options)
    vm = Vm(name)
    for number in (1, 2):
        vm.ok(number, "stop", **QUICK_STOP)
    old, new = (f"{volume}/firmware/{name}-{vm.uuid}" for volume in (VOLUME, SECOND))
    host(1).run("rm", "-rf", old, new)
    text = re.sub("(<backend type='emulator' version='2.0')/>",
                  f"\\1><source type='dir' path='{old}/tpm'/></backend>", vm.text())
    text = text.replace("</os>", f"<nvram>{old}/variables.fd</nvram></os>") if options.get("uefi") else text
    config = f"{VOLUME}/{name}/keeps.xml"
    host(1).file(config).write_text(text, encoding="utf-8")
    vm.ok(1, "firmware", config=config)
    vm.ok(1, "start", config=config, CRM_meta_timeout="60000")
    return vm, config, old, new


def follow(vm, config, old, new, while_paused):
    """Live-migrates the VM to node 2 and moves its firmware state. Returns the path of the new definition."""
    paths = f"{VOLUME}/{vm.name}/paths"
    host(1).file(paths).write_text(f"{old}\n{new}\n", encoding="utf-8")
    answer = vm.ok(1, "migrate_to", config=config, paths=paths, migrate_paused="1", CRM_meta_timeout="60000",
                   **vm.move(1, 2))
    vm.ok(2, "migrate_from", config=config, migrate_paused="1", **vm.move(1, 2))
    text = definition(answer)
    expect(new in text and old not in text, text)
    live = host(2).run("virsh", "dumpxml", vm.name).stdout
    expect(new in live and old not in live, live)
    moved = f"{VOLUME}/{vm.name}/moved.xml"
    host(1).file(moved).write_text(text, encoding="utf-8")
    while_paused()
    host(1).run("rm", "-r", old)
    vm.ok(2, "resume", config=moved)
    return moved


@test
def tpm_state_moves_to_another_volume_during_live_migration():
    vm, config, old, new = keeper("sealed", tpm=True)

    def words(number):
        """What the guest has found in it, at each boot on that host."""
        path = LAB.dir / f"node{number}/log/{vm.name}.console"
        text = path.read_text(encoding="latin-1") if path.exists() else ""
        return re.findall(r"lab-firmware: variable=\S* tpm=(\S*) key=(\S*)", text)

    before = len(words(1)), len(words(2))
    until("it has booted", lambda: len(words(1)) > before[0], 120)

    def written_on_arrival():
        """The copy from before the migration has the original's time."""
        was, now = (host(2).file(f"{folder}/tpm/tpm2-00.permall").stat().st_mtime_ns for folder in (old, new))
        expect(now not in (copied, was), "the target's swtpm has not stored the migrated state")

    copied = host(1).file(f"{old}/tpm/tpm2-00.permall").stat().st_mtime_ns
    moved = follow(vm, config, old, new, written_on_arrival)
    vm.ok(2, "stop", config=moved, **QUICK_STOP)
    vm.ok(2, "start", config=moved)
    until("it has booted again", lambda: len(words(2)) > before[1], 120)
    expect(words(1)[-1] == words(2)[-1] and len(words(1)[-1][0]) == 16, words(1), words(2))
    vm.ok(2, "stop", config=moved, **QUICK_STOP)


@test
def uefi_variables_move_to_another_volume_during_live_migration():
    vm, config, old, new = keeper("uefi", uefi=True, memory_mib=256)
    size = host(1).file(f"{old}/variables.fd").stat().st_size
    stamp = b"written during the migration"

    def write():
        until("the variables are copied", host(1).file(f"{new}/variables.fd").exists, 60)
        with host(1).file(f"{old}/variables.fd").open("r+b") as variables:
            variables.seek(size - len(stamp))
            variables.write(stamp)

    writer = threading.Thread(target=write)
    writer.start()
    # A crash before the VM resumes must not lose the change.
    moved = follow(vm, config, old, new,
                   lambda: expect(host(2).file(f"{new}/variables.fd").read_bytes().endswith(stamp), "stale variables"))
    writer.join()
    expect(host(2).file(f"{new}/variables.fd").stat().st_size == size)
    expect(not host(2).file(old).exists())
    vm.ok(2, "stop", config=moved, **QUICK_STOP)


@test
def a_vm_start_changes_the_tpm_state_directory_from_mode_700_to_711():
    vm, config, old, _ = keeper("sealed", tpm=True)
    vm.ok(1, "stop", config=config, **QUICK_STOP)
    host(1).run("chmod", "700", f"{VOLUME}/firmware", old)
    vm.ok(1, "start", config=config, CRM_meta_timeout="60000")
    expect(host(1).run("stat", "-c", "%a", f"{VOLUME}/firmware", old).stdout.split() == ["711", "711"])
    vm.ok(1, "stop", config=config, **QUICK_STOP)
