#!/bin/sh
# Runs inside the emulated machine, which has neither udev nor multipathd. As with `no_path_retry queue`, the maps
# hold I/O forever once their paths have failed.
export PATH=/bin:/usr/bin DM_DISABLE_UDEV=1
passed=0 failed=0
LUNS=20 target=/sys/kernel/config/target

expect() { # TITLE TEXT PATTERN...: a pattern that begins with ! must not match
    title=$1 text=$2 verdict=ok
    shift 2
    for pattern; do
        case $pattern in
            !*) ! echo "$text" | grep -q "${pattern#!}" ;;
            *) echo "$text" | grep -q "$pattern" ;;
        esac || verdict="FAILED at '$pattern'"
    done
    echo "$title: $verdict"
    if [ "$verdict" = ok ]; then passed=$((passed + 1)); else failed=$((failed + 1)) && echo "$text"; fi
}

timed() { # COMMAND...: also prints "prompt" if that took less than 5 s
    began=$(date +%s)
    "$@" 2>&1
    echo "exit $?"
    [ $(($(date +%s) - began)) -ge 5 ] || echo prompt
}

check() { # DISK...: one line for each
    printf 'vm %s\n' "$@" | host luns | awk '/^lun: / {printf "%s ", $2} !/^(vm|lun): /'
}

volume() { # SOURCE
    OCF_RESKEY_name=san OCF_RESKEY_type=device OCF_RESKEY_source=$1 OCF_RESKEY_CRM_meta_timeout=10000 \
        SharedVolume monitor
}

hook() { # EVENT STAGE DISK
    echo "<source dev='$3'/>" | OCF_ROOT=/ocf timeout -s KILL 10 sh /hook vm "$1" "$2" -
}

port() { echo "$target/loopback/naa.500140500000000$1/tpgt_1"; }
path_of() { cat "/sys/bus/scsi/devices/$(cat "$(port "$1")/address"):$2"/block/*/dev; } # PATH LUN
map() { ln -s "$target/core/rd_mcp_0/disk$2" "$(port "$1")/lun/lun_$2/disk"; }          # PATH LUN
unmap() { rm "$(port "$1")/lun/lun_$2/disk"; }                                          # PATH LUN
stuck() { grep -l '(host) D' /proc/[0-9]*/stat 2>/dev/null | wc -l; }

# multipathd's path checker does this within seconds.
set_paths() { # LUN fail|reinstate
    for path in $(dmsetup deps "lun$1" | tr -d ' ' | grep -o '[0-9]*,[0-9]*' | tr , :); do
        dmsetup message "lun$1" 0 "$2_path $path"
    done
}

create_map() { # LUN
    dmsetup create "lun$1" "--uuid=mpath-$1" --table \
        "0 32768 multipath 1 queue_if_no_path 0 1 1 round-robin 0 2 1 $(path_of 1 "$1") 1 $(path_of 2 "$1") 1"
}

hostname node1
mount -t configfs none /sys/kernel/config
mkdir -p /var/target /run/lock /ocf/resource.d
ln -s /usr/bin /ocf/resource.d/clusterd
for path in 1 2; do
    mkdir -p "$(port $path)"
    echo "naa.500140510000000$path" >"$(port $path)/nexus"
done
for lun in $(seq 0 $LUNS); do
    disk=$target/core/rd_mcp_0/disk$lun
    mkdir -p "$disk" "$(port 1)/lun/lun_$lun" "$(port 2)/lun/lun_$lun"
    echo rd_pages=4096 >"$disk/control"
    echo 1 >"$disk/enable"
    printf '%04d\n' "$lun" >"$disk/wwn/vpd_unit_serial"
    map 1 "$lun"
    map 2 "$lun"
done
sleep 2
for lun in $(seq $LUNS); do create_map "$lun"; done
dmsetup create local --table "0 8192 linear $(path_of 1 0) 0"
all=$(seq $LUNS | sed 's,^,/dev/mapper/lun,')

# shellcheck disable=SC2086
expect "all LUNs" "$(check $all | grep -c ' reachable: 6001405[0-9a-f]\{25\}$')" "^$LUNS\$"
expect "their volume" "$(timed volume /dev/mapper)" "exit 0"
expect "no such device" "$(check /dev/mapper/none)" "none absent: "

unmap 1 1
expect "one path lost" "$(timed check /dev/mapper/lun1)" "lun1 reachable: "

set_paths 2 fail
expect "a map without paths" "$(timed check /dev/mapper/lun2 /dev/mapper/lun3)" prompt \
    "lun2 unreachable: its multipath map has no active path" "lun3 reachable: "
expect "is not read" "$(stuck)" '^0$'
expect "and does not block the volume" "$(timed volume /dev/mapper)" "exit 0" prompt
set_paths 2 reinstate
expect "its paths are back" "$(check /dev/mapper/lun2)" "lun2 reachable: "

unmap 1 4
unmap 2 4
expect "an unmapped LUN whose paths look active" "$(check /dev/mapper/lun4 /dev/mapper/lun3)" \
    "lun4 unreachable: " "lun3 reachable: "
expect "does not block the volume" "$(timed volume /dev/mapper)" "exit 0" prompt
dmsetup message lun4 0 fail_if_no_path

dmsetup suspend lun5
expect "a read that hangs" "$(check /dev/mapper/lun5 /dev/mapper/lun3)" \
    "lun5 unreachable: a read has not finished" "lun3 reachable: "
for round in 1 2 3; do
    expect "is not repeated ($round)" "$(timed check /dev/mapper/lun5 /dev/mapper/lun3) stuck $(stuck)" prompt \
        "lun5 unreachable: a read has not finished" "lun3 reachable: " 'stuck 1$'
done
dmsetup resume lun5
expect "until it returns" "$(check /dev/mapper/lun5) stuck $(stuck)" "lun5 reachable: " 'stuck 0$'

echo 'activation {udev_sync=0 udev_rules=0 monitoring=0} devices {global_filter=["r|^/dev/sd|"]}' >/etc/lvm/lvmlocal.conf
echo 'devices {filter=["r|^/dev/disk/clusterd-guest/|"]}' >>/etc/lvm/lvmlocal.conf
lvm vgcreate -q vg /dev/mapper/lun10 /dev/mapper/lun11 >/dev/null
lvm lvcreate -qq -an -Zn -l1 -n first vg /dev/mapper/lun10
lvm lvcreate -qq -an -Zn -l1 -n second vg /dev/mapper/lun11
lvm lvcreate -qq -an -Zn -l2 -i2 -n both vg
expect "a volume group" "$(timed volume /dev/vg)" "exit 0"
wwn='6001405[0-9a-f]\{25\}'
expect "inactive logical volumes" "$(check /dev/vg/first /dev/vg/both /dev/vg/none)" \
    "first reachable: $wwn\$" "both reachable: $wwn $wwn\$" "none absent: "
lvchange -ay vg/both
expect "an active one" "$(check /dev/vg/both)" "both reachable: $wwn $wwn\$"

set_paths 12 fail
rm -f /run/lvm/hints # as after any change of the host's devices
expect "the host's filter is kept" "$(SharedVolume lvm-config)" '"r|^/dev/dm-.*,"r|^/dev/disk/clusterd-guest/|"]$'
expect "an unused LUN does not block the group" "$(timed volume /dev/vg)" "exit 0" prompt
expect "or the start of a VM" "$(timed hook prepare begin /dev/vg/second; ls /dev/vg)" "exit 0" prompt second
expect "or its stop" "$(timed hook release end /dev/vg/second; ls /dev/vg)" "exit 0" prompt '!second'

set_paths 11 fail
expect "a lost physical volume affects only what is on it" \
    "$(timed check /dev/vg/first /dev/vg/second /dev/vg/both)" prompt "first reachable: " \
    "second unreachable: " "both unreachable: .*no active path"
expect "and not the group" "$(timed volume /dev/vg)" "exit 0" prompt
expect "or the start of other VMs" "$(timed hook prepare begin /dev/vg/first; ls /dev/vg)" "exit 0" prompt first

rm -f /run/lvm/hints
vgs vg >/dev/null 2>&1 &
sleep 10
expect "although LVM by itself hangs" "$(kill -0 $! && echo hangs)" hangs

echo "$passed passed, $failed failed"
