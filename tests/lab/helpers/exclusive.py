"""An exclusive volume on a LUN of the lab, and guests whose disks are on it."""

import json
import pathlib

from trial import run

from lablib import guest
from lablib.loop import Disk

NAME = "lun7"
PATH = f"/var/lib/clusterd/volumes/{NAME}"

# This machine has no kmod, which the agent asks for: its file systems are in the kernel.
# mount and umount fail on a host that has the file /run/no-mount or /run/no-umount. With /run/slow-umount,
# umount waits until that file is removed.
TOOLS = """mkdir /run/tools
printf '#!/bin/sh\\n' >/run/tools/modprobe
for tool in mount umount; do
    cat >/run/tools/$tool <<END
#!/bin/sh
while [ -e /run/slow-$tool ]; do sleep 0.1; done
[ ! -e /run/no-$tool ] && exec /bin/$tool "\\$@"
END
done
chmod 755 /run/tools/*
mount --bind /run/tools /usr/local/sbin"""


def make_lun(t, san):
    """Returns its device, and the options of `volume add` that mount it."""
    for host in t.lab.hosts:
        host.run("sh", "-ec", TOOLS)
    image = t.lab.dir / f"{NAME}.img"
    Disk(image).create(1024, 1024)
    device = san.add(NAME, image)
    return device, ("--agent", "ocf:heartbeat:Filesystem", f"device={device}", "fstype=ext4")


def add_volume(t, san):
    """Returns the node that has mounted it."""
    device, mount = make_lun(t, san)
    t.ctl("volume", "add", NAME, "--type", "exclusive", "--source", device, *mount)
    return t.ctl("volume", "show", NAME)["owner"]


def mounted(t):
    """The hosts that have it mounted, according to their kernels."""
    return [host.name for host in t.lab.running_hosts()
            if f" {PATH} " in pathlib.Path(f"/proc/{host.pid()}/mountinfo").read_text(encoding="ascii")]


def placeholders(t):
    """Files below the mount point on any host, also where the mount hides them."""
    script = f"/bin/mount --bind $(dirname {PATH}) /mnt; [ ! -d /mnt/{NAME} ] || find /mnt/{NAME} -mindepth 1"
    return [(host.name, line) for host in t.lab.running_hosts()
            for line in host.run("unshare", "-m", "sh", "-ec", script).stdout.split()]


def say(t, node, *words):
    done = t.host(node).run("clusterctl", *words, check=False, deadline_s=180)
    t.note(f"clusterctl {' '.join(words)}\n{done.stdout}{done.stderr}")
    return done.returncode, done.stdout + done.stderr


def check_writes_on(t, name, node):
    """Lost writes are looked for in the guest's raw disk on NODE; None: only the guest itself checks."""
    known = guest.guests(t.lab)
    known[name]["disk"] = [node, f"{PATH}/{name}/disk.raw"] if node else None
    (t.lab.dir / "guests.json").write_text(json.dumps(known), encoding="ascii")


def edit_xml(t, name, old, new):
    xml = t.lab.any_host().file(f"/srv/vol1/{name}/{name}.xml")
    xml.write_text(xml.read_text(encoding="ascii").replace(old, new), encoding="ascii")


def put_disk(t, name, node, file="disk.raw"):
    """Copies a disk of a guest that is not added yet to the volume, which NODE has mounted."""
    host = t.host(node)
    (host.file(PATH) / name).mkdir()
    run("cp", host.file(f"/srv/vol1/{name}/{file}"), host.file(PATH) / name / file)
    edit_xml(t, name, f"/var/lib/clusterd/volumes/vol1/{name}/{file}", f"{PATH}/{name}/{file}")
    check_writes_on(t, name, None)
