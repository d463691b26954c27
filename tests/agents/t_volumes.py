"""The SharedVolume resource agent mounts, monitors and unmounts the storage for VM disks. It also checks that a file
locked on one host cannot be locked on another. If the storage hangs, the agent times out instead of hanging too."""

import contextlib
import os
import re
import subprocess
import threading
import time

from hosts import (
    AGENTS,
    LAB,
    QUICK_STOP,
    VOLUME,
    Vm,
    agent,
    background,
    environment,
    expect,
    host,
    test,
    until,
    volume,
)
from lablib.loop import Disk


@test
def start_bind_mounts_a_volume_and_monitor_reports_it_as_running():
    there = {"name": "two", "source": "/srv/vol1"}
    path = "/var/lib/clusterd/volumes/two"
    expect(agent(1, "SharedVolume", "monitor", **there).rc == 7)
    for number in (1, 2):
        answer = agent(number, "SharedVolume", "start", **there)
        expect(answer.rc == 0 and re.fullmatch(r"latency_ms: \d+ free_bytes: \d+ size_bytes: \d+", " ".join(answer.out)),
               answer)
        expect(agent(number, "SharedVolume", "start", **there).rc == 0)
        expect(agent(number, "SharedVolume", "monitor", **there).rc == 0)
        expect(host(1).file(f"/srv/vol1/.clusterd/node{number}.stamp").read_text(encoding="ascii").startswith(f"node{number} "))
    for script in (f"exec 7<{path}/.clusterd/node1.stamp", f"cd {path}"):
        with background(1, ["sh", "-c", f"{script}; echo $$; exec sleep 60"]) as (_, pid):
            answer = agent(1, "SharedVolume", "stop", **there)
            expect(answer.rc == 1 and f"sleep ({pid})" in answer.reason, answer)
    for number in (1, 2):
        expect(agent(number, "SharedVolume", "stop", **there).rc == 0)
        expect(agent(number, "SharedVolume", "stop", **there).rc == 0)
        expect(agent(number, "SharedVolume", "monitor", **there).rc == 7)
    for parameters, rc, words in (({"source": "/nonexistent"}, 5, "No such file"), ({"source": "/etc/passwd"}, 6, "is not a directory"),
                                  ({"source": "relative"}, 6, "absolute"), ({"path": "/a/../b"}, 6, "absolute"),
                                  ({"node": "../x"}, 6, "invalid volume name"), ({"source": "/proc"}, 1, "cannot create")):
        answer = agent(1, "SharedVolume", "start", **{**there, **parameters})
        expect(answer.rc == rc and words in answer.reason, parameters, answer)
    expect(agent(1, "SharedVolume", "monitor", **there).rc == 7, "a failed start leaves nothing")


@test
def an_exclusive_volume_is_stopped_only_when_nothing_has_its_device_open():
    """Its agents' word is not enough: nothing on the host may have the disk open (D5)."""
    disk = Disk(LAB.dir / "lun7.img")
    disk.create(64, 64)
    device = disk.device()
    there = {"name": "lun7", "type": "exclusive", "source": device,
             "agents": f"ocf:heartbeat:Filesystem\ndevice={device}\nfstype=ext4\n"}
    path = "/var/lib/clusterd/volumes/lun7"
    # This machine has no kmod, which the agent asks for.
    host(1).run("sh", "-ec", "mkdir /run/tools; printf '#!/bin/sh\\n' >/run/tools/modprobe; "
                             "chmod 755 /run/tools/modprobe; mount --bind /run/tools /usr/local/sbin")
    expect(agent(1, "SharedVolume", "monitor", **there).rc == 7)
    late = agent(1, "SharedVolume", "start", **there, launcher="1")
    expect(late.rc == 1 and "was skipped" in late.reason, "C3: its daemon has died since:", late)
    for action in ("start", "start", "monitor"):
        answer = agent(1, "SharedVolume", action, **there)
        expect(answer.rc == 0 and any(line.startswith("size_bytes: ") for line in answer.out), answer)
    with background(1, ["sh", "-c", f"exec 7<{path}/.clusterd/node1.stamp; echo $$; exec sleep 60"]):
        host(1).run("umount", "--lazy", path)
        for action in ("monitor", "stop"):
            answer = agent(1, "SharedVolume", action, **there)
            expect(answer.rc == 1 and "still in use on this host" in answer.reason, answer)
    for action, rc in (("stop", 0), ("monitor", 7), ("stop", 0)):
        expect(agent(1, "SharedVolume", action, **there).rc == rc, action)
    for mount in (f"mkdir /run/second; mount --bind {path} /run/second",
                  f"mkdir {path}/sub; mount -t tmpfs none {path}/sub"):
        expect(agent(1, "SharedVolume", "start", **there).rc == 0)
        host(1).run("sh", "-ec", mount)
        answer = agent(1, "SharedVolume", "stop", **there)
        expect(answer.rc == 0, "the Filesystem agent removes further mounts:", mount, answer)
    checked = {**there, "cluster_id": "0123456789abcdef" * 2, "cluster": "lab"}
    answer = agent(1, "SharedVolume", "start", **checked)
    expect(answer.rc == 0 and "has_nonce: yes" in answer.out, "D9: the volume can store a nonce:", answer)
    stale = agent(1, "SharedVolume", "start", **checked, nonce="7")
    expect(stale.rc == 5 and "different: yes" in stale.out, "D9: this disk lacks the cluster's nonce:", stale)
    expect(agent(1, "SharedVolume", "stop", **checked).rc == 0)
    wrong = agent(1, "SharedVolume", "start", **{**there, "agents": "ocf:heartbeat:None\n"})
    expect(wrong.rc == 5 and "ocf:heartbeat:None is not installed" in wrong.reason, wrong)
    expect(agent(1, "SharedVolume", "stop", **{**there, "agents": "ocf:heartbeat:None\n"}).rc == 0, "the disk is free")


@test
def a_mounted_volume_is_reported_healthy_even_if_a_helper_ocf_agent_is_slow():
    """A slow OCF agent does not decide whether a mounted volume works, but must confirm an unmount (D5)."""
    disk = Disk(LAB.dir / "lun8.img")
    disk.create(64, 64)
    device = disk.device()
    there = {"name": "lun8", "type": "exclusive", "source": device, "agents": "ocf:heartbeat:Dummy\n",
             "CRM_meta_timeout": "4000"}
    path, dummy = "/var/lib/clusterd/volumes/lun8", "/usr/lib/ocf/resource.d/heartbeat/Dummy"
    host(1).run("sh", "-ec", f"""printf '#!/bin/sh\\n[ ! -e /run/slow ] || sleep 6\\n' >/run/agent
        chmod 755 /run/agent; mount --bind /run/agent {dummy}; mkdir -p {path}; mount {device} {path}""")

    def monitor(rc, unfinished):
        answer = agent(1, "SharedVolume", "monitor", **there)
        expect(answer.rc == rc and ("unfinished: yes" in answer.out) == unfinished, answer)

    host(1).run("fsfreeze", "--freeze", path)
    try:
        monitor(1, True)
        monitor(1, True)  # the first one still holds the lock
    finally:
        host(1).run("fsfreeze", "--unfreeze", path)
    host(1).run("touch", "/run/slow")
    monitor(0, False)
    host(1).run("mount", "-o", "remount,ro", path)
    monitor(1, False)
    host(1).run("umount", path)
    monitor(1, False)
    host(1).run("umount", "--lazy", dummy)


# Lets a test install a mount helper.
WRITABLE_SBIN = """
    mkdir -p /run/sbin/upper /run/sbin/work
    grep -q '^sbin ' /proc/mounts ||
        mount -t overlay sbin -o lowerdir=/usr/sbin,upperdir=/run/sbin/upper,workdir=/run/sbin/work /usr/sbin"""


@test
def an_fstab_mount_that_failed_at_boot_is_mounted_once_its_server_is_up():
    """Its server boots later than the host, whose boot has given up; /etc/fstab says how."""
    comes = {"name": "comes", "source": "/run/comes"}
    host(1).run("sh", "-ec", WRITABLE_SBIN + """
        mkdir -p /run/comes
        cat >/usr/sbin/mount.glusterfs <<'END'
#!/bin/sh
[ -e /run/server ] || { echo "nobody answers at $1" >&2; exit 32; }
exec mount --bind /srv/vol1 "$2"
END
        chmod 755 /usr/sbin/mount.glusterfs
        echo 'nas:/comes /run/comes glusterfs defaults 0 0' >>/etc/fstab""")
    for action in ("start", "mount"):
        answer = agent(1, "SharedVolume", action, **comes)
        expect(answer.rc == 5 and "from /etc/fstab" in answer.reason and "nobody answers at nas:/comes" in answer.reason, answer)
    expect(agent(1, "SharedVolume", "validate-all", **comes).rc == 5, "it does not mount")
    host(1).run("touch", "/run/server")
    for _ in range(2):
        expect(agent(1, "SharedVolume", "mount", **comes, known="1").rc == 0)
    host(1).run("umount", "/run/comes")
    expect(agent(1, "SharedVolume", "start", **comes, known="1").rc == 0)
    host(1).run("test", "-d", "/var/lib/clusterd/volumes/comes/.clusterd")
    expect(agent(1, "SharedVolume", "stop", **comes).rc == 0)


@test
def nothing_is_written_into_a_mount_point_whose_storage_is_not_mounted():
    """Even a file that is deleted again shows in the directory's modification time."""
    host(1).run("sh", "-ec", WRITABLE_SBIN + """
        mkdir -p /run/bare/fuse /run/bare/bg/vms /run/bare/unit
        ln -s bg /run/bare/link
        ln -sf /bin/true /usr/sbin/mount.fuse.ceph  # which exits with 0 even if the mount has failed
        echo 'none /run/bare/fuse fuse.ceph defaults 0 0' >>/etc/fstab
        echo 'nas:/vms /run/bare/bg/ nfs4 bg 0 0' >>/etc/fstab
        touch -d @1 /run/bare/fuse /run/bare/bg/vms /run/bare/unit""")
    for source, known in (("fuse", "0"), ("bg/vms", "0"), ("link/vms", "0"), ("unit", "1")):
        for action in ("start", "mount", "validate-all"):
            answer = agent(1, "SharedVolume", action, name="bare", source=f"/run/bare/{source}", known=known)
            expect(answer.rc == 5 and "mount" in answer.reason, source, action, answer)
        expect(host(1).run("stat", "-c%Y", f"/run/bare/{source}").stdout.strip() == "1", f"{source} was written to")
    host(1).run("mount", "--bind", "/srv/vol1", "/run/bare/bg/vms")
    answer = agent(1, "SharedVolume", "validate-all", name="bare", source="/run/bare/link/vms")
    expect(answer.rc == 0, "other storage may be mounted below the bare mount point:", answer)
    host(1).run("umount", "/run/bare/bg/vms")


@test
def a_volume_whose_path_contains_a_symlink_is_mounted_only_once():
    """The state's folder may have moved behind a link, and mountinfo knows no links: each look would bind it once more."""
    there = {"name": "linked", "source": "/srv/vol1", "path": "/run/link/linked"}
    host(1).run("sh", "-ec", "mkdir -p /run/fast; ln -sfn /run/fast /run/link")
    for _ in range(2):
        expect(agent(1, "SharedVolume", "start", **there).rc == 0)
        expect(agent(1, "SharedVolume", "monitor", **there).rc == 0)
    mounts = host(1).run("cat", "/proc/self/mountinfo").stdout
    expect(mounts.count(" /run/fast/linked ") == 1, mounts)
    expect(agent(1, "SharedVolume", "stop", **there).rc == 0)
    expect(agent(1, "SharedVolume", "monitor", **there).rc == 7)
    mounts = host(1).run("cat", "/proc/self/mountinfo").stdout
    expect("/run/fast/linked" not in mounts, mounts)


@test
def a_volume_without_free_space_still_starts():
    source, there = "/srv/tight", {"name": "tight", "source": "/srv/tight"}
    host(1).run("sh", "-ec", f"mkdir -p {source}; truncate -s 8M /run/tight.img; mkfs.ext4 -q -F -m 0 /run/tight.img; mount -o loop /run/tight.img {source}")
    try:
        expect(agent(1, "SharedVolume", "start", **there).rc == 0)
        expect(agent(1, "SharedVolume", "stop", **there).rc == 0)
        host(1).run("sh", "-c", f"dd if=/dev/zero of={source}/filler bs=1k 2>/dev/null; true")
        answer = agent(1, "SharedVolume", "start", **there)
        expect(answer.rc == 0 and "free_bytes: 0" in answer.out, "its stamp is written where it stands:", answer)
        host(1).run("sh", "-c", f"rm {source}/.clusterd/node1.stamp; dd if=/dev/zero of={source}/more bs=1k 2>/dev/null; true")
        answer = agent(1, "SharedVolume", "monitor", **there)
        expect(answer.rc == 0 and "is full" in answer.out[0], "there is no room for one:", answer)
        expect(agent(1, "SharedVolume", "stop", **there).rc == 0)
    finally:
        host(1).run("umount", source)


@test
def a_previously_used_volume_fails_to_start_until_its_storage_is_mounted():
    """A host's clusterd may be faster than its file server: what is written to then is a folder of the host."""
    there = {"name": "late", "source": "/run/late"}
    path = "/var/lib/clusterd/volumes/late"
    host(1).run("mkdir", "/run/late")
    answer = agent(1, "SharedVolume", "start", known="1", **there)
    expect(answer.rc == 5 and "its '.clusterd' directory is missing" in answer.reason, answer)
    expect(agent(1, "SharedVolume", "monitor", **there).rc == 7, "a failed start leaves nothing")
    # The volume's very first start cannot know. It gives way once the storage is there, but not under whoever uses it.
    expect(agent(1, "SharedVolume", "start", **there).rc == 0)
    host(1).run("mount", "-t", "tmpfs", "late", "/run/late")
    host(1).run("mkdir", "/run/late/.clusterd", "/run/late/disks")
    with background(1, ["sh", "-c", f"cd {path}; echo $$; exec sleep 60"]) as (_, pid):
        answer = agent(1, "SharedVolume", "start", known="1", **there)
        expect(answer.rc == 1 and "was remounted" in answer.reason and f"sleep ({pid})" in answer.reason, answer)
    expect(agent(1, "SharedVolume", "start", known="1", **there).rc == 0)
    host(1).run("test", "-d", f"{path}/disks")
    expect(agent(1, "SharedVolume", "stop", **there).rc == 0)
    host(1).run("mount", "-t", "tmpfs", "foreign", path)
    answer = agent(1, "SharedVolume", "start", known="1", **there)
    expect(answer.rc == 1 and "something else is mounted" in answer.reason, "what others have mounted stays:", answer)
    host(1).run("umount", path, "/run/late")


# A FUSE file system that can say no more than that it is one, and has an empty folder.
FUSE = """
import ctypes, os, struct, sys
fd = os.open("/dev/fuse", os.O_RDWR)
options = f"fd={fd},rootmode=40000,user_id=0,group_id=0".encode()
if ctypes.CDLL(None, use_errno=True).mount(b"test", sys.argv[1].encode(), b"fuse", 0, options):
    sys.exit(os.strerror(ctypes.get_errno()))
print(os.getpid(), flush=True)
while True:
    _, op, unique = struct.unpack_from("<IIQ", os.read(fd, 1 << 20))
    body = {26: struct.pack("<IIII", 7, 31, 0, 0) + bytes(48), 17: bytes(80),
            3: struct.pack("<QII6Q10I", 1, 0, 0, 1, *[0] * 8, 0o40755, 2, *[0] * 5)}.get(op)
    os.write(fd, struct.pack("<IiQ", 16 + len(body or b""), 0 if body else -38, unique) + (body or b""))
"""


@test
def a_volume_on_a_fuse_file_system_always_fails_the_file_locking_check():
    """GlusterFS grants and refuses them like any other, and loses them when its bricks restart (C5)."""
    host(1).run("mkdir", "-p", "/run/fuse")
    with background(1, ["python3", "-c", FUSE, "/run/fuse"]):
        for action in ("lock-hold", "lock-try"):
            answer = agent(1, "SharedVolume", action, name="fuse", path="/run/fuse", hold_ms="100")
            expect(answer.rc == 1 and "C5" in answer.reason and not answer.out, answer)
    host(1).run("umount", "/run/fuse")


@test
def a_volume_is_mounted_again_after_its_fuse_client_has_crashed():
    """The client of a GlusterFS crashes. Its storage is mounted anew; the volume, a bind of the old mount, has to be as well."""
    there = {"name": "dead", "source": "/run/dead", "known": "1"}
    path = "/var/lib/clusterd/volumes/dead"
    host(1).run("mkdir", "-p", "/run/dead", path)
    with background(1, ["python3", "-c", FUSE, "/run/dead"]) as (process, pid):
        host(1).run("mount", "--bind", "/run/dead", path)
        with background(1, ["sh", "-c", f"cd {path}; echo $$; exec sleep 60"]) as (_, user):
            host(1).run("kill", "-KILL", pid)
            process.wait(10)
            answer = agent(1, "SharedVolume", "start", **there)
            expect(answer.rc == 5 and "not connected" in answer.reason, "its storage is not there yet:", answer)
            host(1).run("umount", "/run/dead")
            host(1).run("mount", "-t", "tmpfs", "fresh", "/run/dead")
            host(1).run("mkdir", "/run/dead/.clusterd")
            answer = agent(1, "SharedVolume", "start", **there)
            expect(answer.rc == 1 and f"sleep ({user})" in answer.reason and "dead: yes" in answer.out, answer)
    expect(agent(1, "SharedVolume", "start", **there).rc == 0)
    expect(host(1).file("/run/dead/.clusterd/node1.stamp").exists())
    expect(agent(1, "SharedVolume", "stop", **there).rc == 0)
    host(1).run("umount", "/run/dead")


@contextlib.contextmanager
def holder(number, proof):
    words = host(number)._enter([*environment({"name": "vol1", "source": "/srv/vol1", "proof": proof}),
                                 f"{AGENTS}/SharedVolume", "lock-hold"])
    process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    try:
        yield process.stdout.readline().strip()
    finally:
        process.stdin.close()
        expect(process.wait(10) == 0)


@test
def an_image_lock_held_on_one_node_is_refused_on_the_other():
    for one, other in ((1, 2), (2, 1)):
        with holder(one, "pair") as word:
            expect(word == "lock: held", word)
            expect(volume(other, "lock-try", proof="pair").out == ["lock: refused"])
            expect(volume(other, "lock-try", proof="apart").out == ["lock: granted"])
            answer = volume(other, "lock-try", proof="pair", want="granted", hold_ms="300")
            expect(answer.out == ["lock: refused"] and answer.seconds >= 0.3, answer)
        expect(volume(other, "lock-try", proof="pair").out == ["lock: granted"])
    # One that has it for a moment only (as who tries has it) does not end a hold before it began.
    with holder(2, "brief") as word:
        expect(word == "lock: held", word)
        first = threading.Thread(target=lambda: answers.append(volume(1, "lock-hold", proof="brief", hold_ms="100")))
        answers = []
        first.start()
        time.sleep(0.2)
    first.join()
    expect(answers[0].out == ["lock: held"], answers)
    # It is QEMU's own lock: with a VM's disk in place of the proof's file each refuses the other.
    vm = Vm("g1")
    vm.ok(1, "stop", **QUICK_STOP)
    proof = host(1).file("/srv/vol1/.clusterd/real.lock")
    proof.write_bytes(b"")
    os.truncate(proof, 1 << 20)
    path = f"{VOLUME}/g1/real.xml"
    host(1).file(path).write_text(vm.text().replace(vm.disk, f"{VOLUME}/.clusterd/real.lock"), encoding="utf-8")
    with holder(2, "real"):
        vm.fails(1, "start", "the image is locked", "vda", config=path)
    vm.ok(1, "start", config=path)
    expect(volume(2, "lock-try", proof="real").out == ["lock: refused"])
    vm.ok(1, "stop", config=path, **QUICK_STOP)
    expect(volume(2, "lock-try", proof="real").out == ["lock: granted"])


@test
def a_killed_qemu_is_not_reported_as_stopped_while_its_writes_hang():
    """C4: the kernel has them (io='native'), and waits for them when the process has neither arguments nor memory any more."""
    vm = Vm("late")
    vm.ok(1, "stop", **QUICK_STOP)
    below, folder, config = "/run/below", "/run/above", f"{VOLUME}/late/native.xml"
    host(1).run("sh", "-ec", f"mkdir -p {below} {folder}; truncate -s 400M {below}.img; mkfs.ext4 -q -F {below}.img; mount -o loop {below}.img {below};"
                f"truncate -s 300M {below}/img; mkfs.ext4 -q -F {below}/img; mount -o loop {below}/img {folder}; cp --sparse=always {vm.disk} {folder}/disk.raw; sync")
    host(1).file(config).write_text(vm.text().replace(vm.disk, f"{folder}/disk.raw").replace("cache='none'", "cache='none' io='native'"), encoding="utf-8")
    try:
        vm.ok(1, "start", config=config)
        pid = vm.booted().line(1)[4]
        host(1).run("fsfreeze", "-f", below)
        time.sleep(0.5)  # until the guest's next write hangs
        host(1).run("kill", "-KILL", pid.removeprefix("pid="))
        until("it exits", lambda: vm.line(1)[2:5] == ["unknown", vm.name, pid])
        vm.fails(1, "monitor", "may be stuck on storage")
        # As libvirt does by itself a minute after a stop.
        host(1).service("libvirtd", "stop")
        host(1).run("sh", "-c", f"rm /run/libvirt/qemu/{vm.name}.*")
        host(1).service("libvirtd", "start")
        expect((vm.line(1) or [])[2:5] == ["unknown", vm.name, pid], vm.line(1))
        vm.fails(1, "stop", "C4", "cannot be killed", CRM_meta_timeout="4000", **QUICK_STOP)
    finally:
        host(1).run("fsfreeze", "-u", below)
        until("its QEMU has ended", lambda: vm.line(1) is None, 20)
        for path in (folder, below):  # the kernel releases the files of asynchronous writes shortly after the exit
            until(f"{path} is unmounted", lambda: host(1).run("umount", path, check=False).returncode == 0, 10)


@test
def agent_actions_time_out_instead_of_hanging_when_the_storage_hangs():
    """Last: it stops the whole volume. C4: a QEMU that hangs in a write has not ended."""
    vm = Vm("g1").fresh(1).booted()
    host(1).run("fsfreeze", "-f", "/srv/vol1")
    try:
        answer = volume(1, "monitor", CRM_meta_timeout="1000")
        expect(answer.rc == 1 and "storage" in answer.reason, answer)
        answer = volume(1, "monitor", CRM_meta_timeout="1000")
        expect(answer.rc == 1 and "(monitor)" in answer.reason, "the one that hangs is named:", answer)
        time.sleep(0.5)  # until the guest's next write hangs
        answer = vm.fails(1, "stop", "C4", "cannot be killed", CRM_meta_timeout="4000", **QUICK_STOP)
        line = vm.line(1, CRM_meta_timeout="2000")
        expect(line and line[4] != "pid=0", "a QEMU that cannot end is still there:", line, answer)
        expect(vm(1, "monitor", CRM_meta_timeout="2000").rc != 7)
    finally:
        host(1).run("fsfreeze", "-u", "/srv/vol1")
    until("its QEMU has ended", lambda: vm.line(1) is None, 20)
    vm.ok(1, "stop", **QUICK_STOP)
    expect(volume(1, "monitor").rc == 0)
