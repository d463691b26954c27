"""Holds a host's backups after they have begun, for as long as it has the file /run/hold."""

GATE = """#!/bin/sh
while [ -e /run/hold ]; do sleep 0.1; done
exec /run/qemu-nbd/qemu-nbd "$@"
"""


def install_gate(host):
    host.run("sh", "-ec", "mkdir /run/qemu-nbd; cp /usr/bin/qemu-nbd /run/qemu-nbd;"
             "cat >/run/gate; chmod +x /run/gate; mount --bind /run/gate /usr/bin/qemu-nbd", input=GATE)
