"""Helpers for tests of encryption: guests with markers, a packet capture on the lab's bridge, and a real SSH server."""

import contextlib
import json
import subprocess

from trial import run
from vms import check

from lablib import net, programs  # noqa: I001 - vms knows where it is

MEMORY, DISK = "SECRET-IN-GUEST-MEMORY", "SECRET-ON-GUEST-DISK"
MARKED_BYTES = 1 << 20
# Counts the markers in all frames that cross the bridge, until its standard input is closed.
CAPTURE = """
import json, select, socket, struct, sys
SOL_PACKET, ADD_MEMBERSHIP, STATISTICS, PROMISCUOUS, ALL_PROTOCOLS, SO_RCVBUFFORCE = 263, 1, 6, 1, 3, 33
bridge, *markers = sys.argv[1:]
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
wire.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 512 << 20)
wire.bind((bridge, ALL_PROTOCOLS))
wire.setsockopt(SOL_PACKET, ADD_MEMBERSHIP, struct.pack("iHH8s", socket.if_nametoindex(bridge), PROMISCUOUS, 0, b""))
seen = dict.fromkeys(["bytes", *markers], 0)
print(flush=True)
while wire in select.select([wire, sys.stdin], [], [])[0]:
    frame = wire.recv(1 << 17)
    seen["bytes"] += len(frame)
    for marker in markers:
        seen[marker] += frame.count(marker.encode())
seen["dropped"] = struct.unpack("II", wire.getsockopt(SOL_PACKET, STATISTICS, 8))[1]
print(json.dumps(seen))
"""
# All hosts have the key on the standard input: for root's login, and as their host key.
INSTALL_SSH = """
mount -t tmpfs -o mode=700 root /root
cp -r "$1/usr" /run/sshd-usr
mount -t overlay -o ro,lowerdir=/run/sshd-usr:/usr usr /usr
id sshd || useradd --system sshd
usermod -p '*' root
mkdir -p /run/sshd /root/.ssh
cd /root/.ssh
umask 077
cat >id_ed25519
ssh-keygen -y -f id_ed25519 >authorized_keys
echo "* $(cat authorized_keys)" >known_hosts
"""


def install_ssh(t, hosts):
    """Root can log in from each of HOSTS to the others."""
    key = t.lab.dir / "ssh-key"
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    for host in hosts:
        host.run("sh", "-ec", INSTALL_SSH, "sh", programs.unpacked("usr/sbin/sshd"), input=key.read_text("ascii"))
        start_sshd(host)


def start_sshd(host, *options):
    host.run("/usr/sbin/sshd", "-f", "/dev/null", "-E", "/var/log/sshd.log", "-h", "/root/.ssh/id_ed25519",
             "-oPidFile=/run/sshd.pid", *(f"-o{option}" for option in options))


def stop_sshd(host):
    host.run("sh", "-ec", "kill $(cat /run/sshd.pid); while ss -Hltn sport 22 | grep -q .; do sleep 0.1; done")


def marked_guest(t, name):
    """A guest that is not started yet, with a marker in its kernel command line, and another at its disk's end."""
    one = t.guest(name, moves=True)
    directory = t.host("node1").file(f"/srv/vol1/{name}")
    xml = directory / f"{name}.xml"
    xml.write_text(xml.read_text("ascii").replace("</cmdline>", f" secret={MEMORY * 20}</cmdline>"), "ascii")
    with open(directory / "disk.raw", "ab") as disk:
        disk.write((DISK.encode() * MARKED_BYTES)[:MARKED_BYTES])
    return one


@contextlib.contextmanager
def wire_shows(t, what, *markers, least_bytes=8 * MARKED_BYTES):
    """While the body runs, the bridge carries at least that much data, and of the markers exactly MARKERS."""
    with subprocess.Popen(["nsenter", f"--net={t.lab.network.path}", "python3", "-c", CAPTURE, net.BRIDGE, MEMORY,
                           DISK], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as capture:
        check(capture.stdout.readline() == "\n", "the capture has started")
        yield
        seen = json.loads(capture.communicate(timeout=120)[0])
    t.note(f"{what}: {seen}")
    check(seen["bytes"] >= least_bytes and seen["dropped"] == 0, f"the capture has all of the migration: {seen}")
    check({marker for marker in (MEMORY, DISK) if seen[marker]} == set(markers), f"it shows {markers}: {seen}")
