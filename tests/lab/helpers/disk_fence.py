"""Simulates SCSI reservation fencing for three lab hosts.

The lab has no SCSI target. A script replaces fence_scsi and stores the registered keys in a file, and fake sysfs
entries present the volume's device as a SAN disk."""

from vms import check

LUN = "600a0b80"
KEYS = "/srv/vol1/keys"
AGENT = f"""#!/bin/sh
while IFS== read -r name value; do
    case $name in action) action=$value ;; key) key=$value ;; esac
done
touch {KEYS}
case $action in
    on) grep -qx "$key" {KEYS} || echo "$key" >>{KEYS} ;;
    off) sed -i "/^$key\\$/d" {KEYS} ;;
    status) if grep -qx "$key" {KEYS}; then echo "Status: ON"; else echo "Status: OFF"; exit 2; fi ;;
esac
"""
PLANT = f"""set -e
device=$(mountpoint -d /srv/vol1)
mount -t tmpfs none /sys/dev/block
mkdir -p /sys/dev/block/$device/device
echo naa.{LUN} >/sys/dev/block/$device/device/wwid
cat >/run/fence_scsi
chmod 755 /run/fence_scsi
mount --bind /run/fence_scsi /usr/sbin/fence_scsi"""


def plant(t, name):
    t.host(name).run("sh", "-c", PLANT, input=AGENT)


def keys(t):
    """The numbers of the nodes that may write."""
    return sorted(int(line[-4:], 16) for line in t.host("node1").file(KEYS).read_text(encoding="ascii").split())


def replace_bmcs_with_reservations(t):
    t.ctl("volume", "remove", "vol1")
    for name in ("node1", "node2", "node3"):
        t.ctl("fence", "remove", f"ipmi-{name}")
        plant(t, name)
    t.ctl("fence", "add", "san", "--agent", "fence_scsi", "--nodes", "node1,node2,node3", "--force",
          f"devices=/dev/disk/by-id/wwn-0x{LUN}")
    t.ctl("fence", "test", "san")
    check(keys(t) == [1, 2, 3], f"all have registered their keys: {keys(t)}")
    t.ctl("volume", "add", "vol1", "--source", "/srv/vol1")
    t.wait_volume()
