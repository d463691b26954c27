"""Checks that a VM keeps the markers that its guest has stored in UEFI variables and in the TPM (guest/firmware)."""

import re

from vms import check, wait_until


def words(t, one):
    """(variable, TPM, endorsement key) at each boot of the guest."""
    text = "".join(path.read_text(encoding="latin-1") for path in t.lab.dir.glob(f"*/log/{one.name}.console"))
    return re.findall(r"lab-firmware: variable=(\S*) tpm=(\S*) key=(\S*)", text)


def keeps(t, one, boots, deadline_s=90):
    """It has booted so often, and has found the same each time."""
    wait_until(f"{one.name} has booted {boots} times", lambda: len(words(t, one)) == boots, deadline_s, 0.2)
    check(len(set(words(t, one))) == 1 and any(len(word) == 16 for word in words(t, one)[0]),
          f"the same each time: {words(t, one)}")
    t.note(f"{one.name}, boot {boots}: {words(t, one)[-1]}")


def only_on(t, one, volume, ask="node1"):
    """The VM's definition and all its files on the volumes, its saved state included, are on VOLUME."""
    left = t.host(ask).run("find", "/srv", "(", "-path", f"*/firmware/{one.name}-*", "-o", "-name", "*.save*", ")",
                           "-not", "-path", f"/srv/{volume}/*").stdout.split()
    return t.volumes_of(one.name, ask) == [volume] and not left


def moves(t, one, volume, says, *command):
    """The command prints SAYS. When it returns, all has moved to VOLUME and the VM runs where it ran."""
    hosts = one.hosts()
    printed = t.host("node1").run("clusterctl", "--yes", *command, deadline_s=200).stdout
    t.note(printed)
    check(says in printed, printed)
    check(only_on(t, one, volume), f"all is on {volume}: {t.disks(one.name)}")
    wait_until(f"{one.name} runs on {hosts}", lambda: one.hosts() == hosts, 5)
