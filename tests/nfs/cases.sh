#!/bin/sh
# The cases of tests/nfs/run: releasing a fenced node's NFS locks frees its images at once, and never lets two nodes
# write to one image. Each case begins with the volume started on node1 and node2, and a lease of 90 s.
export CASES='released released:version=4.1:unique_id=module:server=nas6
    released:version=4.0:identifier=sysfs:unique_id=module wrong_owner unsafe_mounts released_while_alive heartbeat
    returns_before_release unreachable_server no_delegations size_of_growing_file'

unplug() { /usr/bin/ip link set "$1" nomaster; }
plug() { /usr/bin/ip link set "$1" master br0; }
crash() { /usr/bin/ip link del "$1"; }
# shellcheck disable=SC2120 # fails() and within() pass parameters
release() { agent node2 release-locks "clients=$(cat "$D/node1.client")" "$@"; }
write_image() { on node2 qemu-io -f qcow2 -t none -c 'write -P 2 0 4k' "$VOLUME/image"; }
image_is_locked() { fails 1 'Failed to get "write" lock' write_image; }

fails() { # STATUS MESSAGE COMMAND...
    wanted=$1 message=$2 status=0
    shift 2
    (set +x; "$@") >"$D/said" 2>&1 || status=$?
    cat "$D/said"
    [ "$status" = "$wanted" ] && grep -q "$message" "$D/said"
}

within() { # SECONDS COMMAND...
    limit=$(($(date +%s) + $1))
    shift
    "$@"
    [ "$(date +%s)" -le $limit ]
}

start_vm() { # NODE FILE: QEMU's block layer keeps the file open
    mkfifo "$D/$2.in"
    on "$1" qemu-io -f qcow2 -t none "$VOLUME/$2" <>"$D/$2.in" >>"$D/$2.out" 2>&1 &
    vm_writes "$2"
}

queue_write() { : >"$D/$1.out"; echo 'write -P 1 0 4k' >"$D/$1.in"; }
vm_writes() { queue_write "$1"; await grep -q wrote "$D/$1.out"; }

released() {
    grep "^nfs${version:?} none 90 " "$D/node1.client"
    start_vm node1 image
    start_vm node2 other
    image_is_locked
    crash node1
    image_is_locked
    within 1 release
    within 1 write_image
    release
    vm_writes other
}

# The server reports success, which therefore proves nothing.
wrong_owner() {
    start_vm node1 image
    crash node1
    sed -i 's/node1$/node10/' "$D/node1.client"
    release
    image_is_locked
    sleep 95
    write_image
}

unsafe_mounts() {
    start_vm node1 image
    echo Y >"$PARAMETERS/recover_lost_locks"
    record_client node1 monitor
    fails 4 'nfs4.2 recovers-locks' release
    echo N >"$PARAMETERS/recover_lost_locks"
    on node1 hostname localhost
    record_client node1 monitor
    fails 4 'nfs4.2 localhost' release
    vm_writes image
}

# The fence device has powered off another host. Neither a queued write nor a later one reaches the image.
released_while_alive() {
    start_vm node1 image
    unplug node1
    queue_write image
    release
    write_image
    plug node1
    await grep -q 'write failed' "$D/image.out"
    queue_write image
    await grep -q 'write failed' "$D/image.out"
    qemu-io -U -r -f qcow2 -c 'read -P 2 0 4k' "$D/export/image"
}

heartbeat() {
    start_vm node1 image
    sleep 10
    for pause in 1 2 2; do sleep $pause; agent node1 monitor; done &
    fails 4 'still writes its heartbeat' release watch_node=node1 watch_ms=2000 # before the first heartbeat
    fails 4 'still writes its heartbeat' release watch_node=node1               # between two
    wait $!
    vm_writes image
    crash node1
    sleep 3
    within 1 release watch_node=node1
    write_image
}

# A node that is still joining has open files, such as the witness, but no locks.
returns_before_release() {
    start_vm node1 image
    crash node1
    boot_node 1
    write_image
    release
    agent node1 monitor
    start_vm node1 other
}

# The attempt can be repeated, and has no effect later.
unreachable_server() {
    start_vm node1 image
    unplug node2
    within 4 fails 1 'cannot connect to NFS server 10.0.0.9' release
    within 4 fails 1 'cannot check the heartbeat' release watch_node=node1
    plug node2
    sleep 20
    vm_writes image
}

# A host that has read another's heartbeat file must not block that host's volume check after a crash.
no_delegations() {
    sleep 65 # the server grants none for a file that it has recently recalled
    agent node1 monitor 'down_query=3 1 boot'
    crash node1
    within 1 agent node2 monitor 'down_query=3 1 boot'
}

size_of_growing_file() { on node1 save_size /mnt/memory "$D/export/memory" >/dev/console; }
