"""A GlusterFS server with one brick, on the lab's network. Hosts mount it, or QEMU itself opens disks there."""

import os
import shutil
import signal

from san import San
from trial import run, wait_until

from lablib import net

VOLUME, MOUNT = "vms", "/run/vms"  # of the folders, only /run is each host's own

# It has a /run of its own, for its socket's name is fixed.
SERVE = """set -e
mkdir -p "$1/brick" "$1/log" "$1/var"
if [ ! -e "$1/var/groups" ]; then # without the settings that one brick alone refuses
    mkdir "$1/var/groups"
    grep -v '^cluster.shd' /var/lib/glusterd/groups/virt >"$1/var/groups/virt"
fi
mount --make-rprivate /
mount -t tmpfs run /run
mkdir /run/gluster
mount --bind "$1/var" /var/lib/glusterd
mount --bind "$1/log" /var/log/glusterfs
glusterd
if ! gluster --mode=script volume info "$3" 2>/dev/null; then
    gluster --mode=script volume create "$3" "$2:$1/brick" force
    gluster --mode=script volume set "$3" group virt
    gluster --mode=script volume set "$3" server.tcp-user-timeout 5 server.keepalive-time 2 \\
        server.keepalive-interval 1 server.keepalive-count 3
    gluster --mode=script volume start "$3"
fi
"""


class Gluster(San):
    def __init__(self, trial):
        super().__init__(trial)
        self.dir = trial.lab.dir / "gluster"
        self.source = f"gluster:{net.COLLECTOR}/{VOLUME}"

    def __enter__(self):
        self.dir.mkdir()
        self.serve()
        for host in self.trial.lab.hosts:  # clusterd mounts it
            host.run("sh", "-ec", 'mkdir "$2" && echo "$1 $2 glusterfs defaults,_netdev 0 0" >>/etc/fstab', "sh",
                     f"{net.COLLECTOR}:/{VOLUME}", MOUNT)
        return self

    def __exit__(self, *_):
        pass  # it ends with the lab

    def serve(self):
        self.trial.lab.spawn_outside(["unshare", "--mount", "sh", "-c", SERVE, "sh", self.dir, net.COLLECTOR, VOLUME],
                                     self.dir / "out")
        wait_until("its brick serves", lambda: self.pids("glusterfsd"), 60)

    def pids(self, *names):
        """Of the server's processes."""
        def name(pid):
            return run("ps", "-o", "comm=", "-p", pid, check=False).stdout.strip()
        return [pid for pid in self.trial.lab.outside.pids() if name(pid) in names]

    def kill(self):
        for pid in self.pids("glusterd", "glusterfsd"):
            os.kill(pid, signal.SIGKILL)

    def add(self, name, image, hosts=None):
        there = self.trial.host("node1").file(f"{MOUNT}/{image.name}")
        shutil.copy(image, there)
        shutil.chown(there, "libvirt-qemu", "kvm")  # libvirt cannot give it to QEMU's user there
        return image.name

    def seen(self, image):
        return self.dir / "brick" / image.name

    def guest(self, name, opened_by="qemu", **options):
        """Its disk is a file there, which the host opens (`kernel`), or its QEMU."""
        if opened_by == "qemu":
            self.TYPE = "network"
            self.SOURCE = f"<source protocol='gluster' name='{VOLUME}/{{}}'><host name='{net.COLLECTOR}'/></source>"
        else:
            self.TYPE, self.SOURCE = "file", "<source file='/var/lib/clusterd/volumes/files/{}'/>"
        return super().guest(name, **options)
