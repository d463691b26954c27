"""Helpers for tests of the migration transports: TLS with valid and invalid certificates, and SSH."""

import time

from trial import CommandFailed
from vms import check, wait_until

# There is no sshd in the lab. What ssh would start at the other end, virt-ssh-helper, hands all on to libvirt's socket:
# this one does so by the port that libvirt has open there. clusterctl's own program is run there by SSHD.
SSH = """#!/usr/bin/python3
import os, select, socket, sys
if {"-fN", "-Oexit"} & set(sys.argv):
    sys.exit()
host, *command = sys.argv[sys.argv.index("--") + 1:]
if command[:2] == ["clusterctl", "_host"]:
    there = socket.create_connection((host, 2222))
    there.sendall(command[2].encode() + b"\\n" + sys.stdin.buffer.read())
    there.shutdown(socket.SHUT_WR)
    answer = there.makefile("rb").read()
    sys.stdout.buffer.write(answer[1:])
    sys.exit(answer[0])
there = socket.create_connection((host, 16509))
open("/var/ssh-used", "w").close()
while True:
    ready, _, _ = select.select([0, there], [], [])
    for source in ready:
        data = os.read(source if source == 0 else there.fileno(), 65536)
        if not data:
            sys.exit()
        there.sendall(data) if source == 0 else os.write(1, data)
"""
SSHD = """
import socketserver, subprocess, sys
class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        action = self.rfile.readline().decode().strip()
        done = subprocess.run(["clusterctl", "_host", action], input=self.rfile.read(), stdout=subprocess.PIPE)
        self.wfile.write(bytes([done.returncode]) + done.stdout)
socketserver.ThreadingTCPServer((sys.argv[1], 2222), Handler).serve_forever()
"""

# Another certificate for the key that the host has, with a time of its own; what QEMU trusts stays as it is.
SHORT = r"""
cd /etc/clusterd/pki
: >/run/index
printf '[ca]\ndefault_ca=d\n[d]\nnew_certs_dir=/run\ndatabase=/run/index\nserial=/run/serial\n' >/run/conf
printf 'default_md=sha256\npolicy=p\n[p]\norganizationName=supplied\ncommonName=supplied\n' >>/run/conf
printf 'subjectAltName=DNS:%s,IP:%s\nkeyUsage=digitalSignature,keyEncipherment\n' "$1" "$2" >/run/ext
printf 'extendedKeyUsage=serverAuth,clientAuth\n' >>/run/ext
openssl req -new -key host.key -subj "/O=lab/CN=$1" -out /run/csr
openssl ca -batch -notext -config /run/conf -rand_serial -cert ca.pem -keyfile ca.key -extfile /run/ext \
    -startdate "$3" -enddate "$4" -in /run/csr -out /run/new.pem 2>/run/said || { cat /run/said >&2; exit 1; }
cp /run/new.pem /etc/pki/libvirt/servercert.pem
cp /run/new.pem /etc/pki/libvirt/clientcert.pem
awk 'n > 0; /END CERT/ { n++ }' host.pem >>/run/new.pem
cp /run/new.pem host.pem
virt-admin -c libvirtd:///system server-update-tls libvirtd
"""


def give_ssh(host):
    """The host reaches the others by SSH; /var/ssh-used is there once it has."""
    host.run("sh", "-c", "cat >/var/ssh; chmod +x /var/ssh; mount --bind /var/ssh /usr/bin/ssh", input=SSH)


def serve_ssh(host, address):
    """The others can run clusterctl there, which takes its host's program only."""
    host.run("sh", "-c", "cat >/var/sshd; python3 /var/sshd \"$1\" >/var/log/sshd 2>&1 &", "sh", address, input=SSHD)


def listen(host):
    """Its libvirt takes connections by TLS."""
    host.run("sed", "-i", "s/listen_tls = 0/listen_tls = 1/", "/etc/libvirt/libvirtd.conf")
    host.service("libvirtd", "restart")


def take_own_way(t):
    """All hosts choose the way to each other as they do outside of the lab."""
    for host in t.lab.hosts:
        host.run("sed", "-i", "/migration_uri/d", "/etc/clusterd/clusterd.conf")
        host.service("clusterd", "restart")
    t.wait_nodes("online")
    t.wait_volume(len(t.lab.hosts))
    # Without that proof libvirt would have to know that the disks are shared, which it cannot in the lab.
    wait_until("image locks are proven", lambda: t.ctl("volume", "show", "vol1").get("locks_proven"), 60)


def utc(seconds):
    return time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + seconds))


def shorten(host, address, since_s, until_s):
    """Its certificate is good from then till then, in seconds from this moment on."""
    host.run("sh", "-ec", SHORT, "sh", host.name, address, utc(since_s), utc(until_s))


def want(t, transport):
    t.ctl("option", "set", f"migration_transport={transport}")


def move(t, one, target, transport=None):
    """It goes live, and its memory as said."""
    since = time.time()
    done = t.ctl("vm", "migrate", one.name, "--to", target)["operation"]
    check(done["kind"] == "live-migrate" and done["state"] == "done", done)
    check(transport in (None, done["transport"]), f"its memory went by {transport}: {done}")
    t.moved(one, since, target, gap_ms=5000)


def refused(t, one, target, *words):
    """The words reach the operator, and the VM runs on."""
    node, = one.hosts()
    try:
        t.ctl("vm", "migrate", one.name, "--to", target, "--live")
    except CommandFailed as error:
        t.note(f"refused: {error}")
        check(all(word in str(error) for word in words), f"it says {words}: {error}")
    else:
        check(False, f"it has moved to {target}")
    wait_until("it ticks", one.ticking, 20)
    check(one.hosts() == [node], f"it runs on on {node}")


def close_tls_port(host):
    host.run("nft", "add table inet tls; add chain inet tls in { type filter hook input priority 0; }; "
             "add rule inet tls in tcp dport 16514 reject with tcp reset")


def open_tls_port(host):
    host.run("nft", "delete table inet tls")
