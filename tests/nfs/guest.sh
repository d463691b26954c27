#!/bin/sh
# Runs the cases inside the emulated machine. Each has its own bridge, NAS and two nodes. A host is a set of
# network, mount and UTS namespaces, which gives it its own NFS client or server.
export PATH=/bin:/usr/bin
VOLUME=/var/lib/clusterd/volumes/vol1
PARAMETERS=/sys/module/nfs/parameters
version=4.2 server=10.0.0.9 identifier='' unique_id=''

on() { # HOST COMMAND...
    read -r pid <"$D/$1.pid"
    shift
    nsenter -t "$pid" -n -m -u -- "$@"
}

await() {
    tries=0
    until "$@" 2>/dev/null; do
        [ $((tries += 1)) -lt 50 ] || return 1
        sleep $((tries / 6)).3
    done
}

boot() { # HOST NUMBER
    rm -f "$D/$1.pid"
    unshare -n -m -u sh -c "hostname $1; mount -t tmpfs run /run; mount -t sysfs sys /sys
        mkdir -p $D/$1/nfs/rpc_pipefs; mount --bind $D/$1 /var/lib; echo \$\$ >$D/$1.pid; exec sleep 99999" &
    await test -s "$D/$1.pid"
    /usr/bin/ip link add "$1" up master br0 type veth peer eth0 address "02:00:00:00:00:0$2" netns "$(cat "$D/$1.pid")"
    on "$1" sh -c "ifconfig lo up; ifconfig eth0 10.0.0.$2; /usr/bin/ip address add fd00::$2/64 dev eth0 nodad"
}

boot_nas() {
    boot nas 9
    on nas sh -ec "mount --bind $D/export /srv; mount -t nfsd nfsd /proc/fs/nfsd; touch /var/lib/nfs/etab
        mount -t rpc_pipefs pipefs /var/lib/nfs/rpc_pipefs; ln -s /var/lib/nfs/rpc_pipefs /run
        exportfs -i -o rw,sync,no_subtree_check,no_root_squash,fsid=0 '*:/srv'
        rpc.mountd -N 3; nfsdcld; sleep 1 # nfsdcld detaches before it is ready
        rpc.nfsd -N 3 4"
}

agent() { # NODE ACTION [PARAMETER=VALUE...]
    node=$1 action=$2
    shift 2
    set -- name=vol1 source=/mnt "node=$node" "$@"
    for parameter; do
        set -- "$@" "OCF_RESKEY_$parameter"
        shift
    done
    on "$node" env "$@" SharedVolume "$action"
}

record_client() { agent "$1" "$2" | sed -n 's/^storage_client: //p' >"$D/$1.client"; }

boot_node() { # NUMBER
    boot "node$1" "$1"
    [ -z "$identifier" ] || on "node$1" sh -c "echo $identifier >/sys/fs/nfs/net/nfs_client/identifier"
    on "node$1" mount.nfs "$server:/" /mnt -n -o "vers=$version"
    record_client "node$1" start
}

set_up() {
    echo N >$PARAMETERS/recover_lost_locks
    printf '%s\0' "$unique_id" >$PARAMETERS/nfs4_unique_id
    /usr/bin/ip link add br0 up type bridge mcast_snooping 0
    mkdir "$D/export"
    mount -t tmpfs export "$D/export"
    tee "$D/export/image" </empty.qcow2 >"$D/export/other"
    boot_nas
    boot_node 1
    boot_node 2
}

# shellcheck source=tests/nfs/cases.sh
. /cases.sh
if [ "$1" = --case ]; then
    D=$2
    eval "$(echo "$3" | cut -s -d : -f 2- | tr : ' ')"
    set -ex
    set_up
    "${3%%:*}"
    exit
fi

echo 'root:x:0:0::/:/bin/sh' >/etc/passwd
printf '127.0.0.1 localhost\nfd00::9 nas6\n' >/etc/hosts
echo 'hosts: files' >/etc/nsswitch.conf
echo 'tcp 6 TCP' >/etc/protocols
echo 'nfs 2049/tcp' >/etc/services
printf 'tcp tpi_cots_ord v inet tcp - -\ntcp6 tpi_cots_ord v inet6 tcp - -\n' >/etc/netconfig
ln -s /proc/self/mounts /etc/mtab
ln -s /run /var/run
export VOLUME
echo "kernel $(uname -r)"
passed=0 failed=0 chosen=${*:-$CASES}
for one in $chosen; do
    D=$(mktemp -d)
    if unshare -n -m sh "$0" --case "$D" "$one" >"$D/log" 2>&1; then
        echo "PASS $one"
        passed=$((passed + 1))
    else
        echo "FAIL $one"
        grep -vE '^\+ (shift|read|nsenter|set|sleep)' "$D/log" | tail -n 12
        failed=$((failed + 1))
    fi
done
echo "$passed passed, $failed failed, 0 skipped"
