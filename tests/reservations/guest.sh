#!/bin/sh
# Runs inside the emulated machine. The LUN has two target ports. This host reaches it through the multipath device
# /dev/mapper/lun with the key a1, and a peer through one path with the key b2. Each login is a new path.
export PATH=/bin:/usr/bin DM_DISABLE_UDEV=1
passed=0 failed=0
config=/sys/kernel/config/target
target=iqn.2026-01.test:lun
disk=/dev/mapper/lun

serve() {
    mount -t configfs none /sys/kernel/config
    mkdir -p /var/target/pr /etc/target/pr /var/run "$config/core/fileio_0/lun"
    echo fd_dev_name=/tmp/lun,fd_dev_size=8388608 >"$config/core/fileio_0/lun/control"
    echo 1 >"$config/core/fileio_0/lun/enable"
    echo 0123456789abcdef >"$config/core/fileio_0/lun/wwn/vpd_unit_serial"
    for port in 1 2; do
        group=$config/iscsi/$target/tpgt_$port
        mkdir -p "$group/lun/lun_0"
        ln -s "$config/core/fileio_0/lun" "$group/lun/lun_0/lun"
        echo 0 >"$group/attrib/authentication"
        echo 0 >"$group/attrib/demo_mode_write_protect"
        echo 1 >"$group/attrib/generate_node_acls"
        echo 1 >"$group/enable"
    done
}

disks() { (cd /sys/block && echo sd*); }

login() { # INITIATOR PORT: prints the new path. iscsistart opens only one session for each portal.
    known=$(disks) portal=$((3260 + $(find /sys/class/iscsi_session | wc -l)))
    mkdir "$config/iscsi/$target/tpgt_$2/np/127.0.0.1:$portal"
    iscsistart -i "iqn.2026-01.test:$1" -t $target -g "$2" -a 127.0.0.1 -p $portal >/dev/null 2>&1
    for _ in $(seq 50); do
        for name in $(disks); do
            case " $known " in *" $name "*) ;; *) echo "$name" && return ;; esac
        done
        sleep 0.2
    done
}

map() { # PATH...
    table="0 16384 multipath 0 0 1 1 round-robin 0 $# 1"
    for path; do table="$table /dev/$path 1"; done
    dmsetup remove lun 2>/dev/null
    dmsetup create lun --uuid "mpath-3$(sed 's/naa.//' "/sys/block/$1/device/wwid")" --table "$table"
}

writes() { # PATH...: prints yes or no for each
    for path; do
        if dd if=/dev/zero of="/dev/$path" bs=4096 count=1 oflag=direct 2>/dev/null; then echo yes; else echo no; fi
    done | xargs
}

agent() { # AGENT ACTION KEY [DEVICE]
    printf 'action=%s\nkey=%s\ndevices=%s\npower_timeout=60\n' "$2" "$3" "${4-$disk}" | "$1" 2>&1
}

check() { echo "a1 ${1--} /dev/absent,$disk" | host check-paths; }
repair() { echo "${1-a1} - ${2-$disk}" | host repair-paths; }
keys() { sg_persist -n -i -k "/dev/$peer"; }
as_peer() { sg_turs "/dev/$peer" >/dev/null; sg_persist -n -o "$@" "/dev/$peer"; }

expect() { # TITLE OUTPUT PATTERN...: a pattern that begins with ! must not match
    title=$1 output=$2 verdict=ok
    shift 2
    for pattern; do
        case $pattern in
            !*) ! echo "$output" | grep -q "${pattern#!}" ;;
            *) echo "$output" | grep -q "$pattern" ;;
        esac || verdict="FAILED at '$pattern'"
    done
    if [ "$verdict" = ok ]; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
    echo "$title: $verdict"
    echo "$output" | sed 's/^/    /'
}

ifconfig lo up
serve
printf 'defaults {\n reservation_key 0xa1\n}\n' >/etc/multipath.conf
peer=$(login peer 1) one=$(login host 1) two=$(login host 2)
map "$one" "$two"

expect "a repair does not register a host without a key" "$(repair; keys)" "unwritable:" "gone from all paths" "!0xa1"
expect "fence_mpath registers and reserves" "$(agent fence_mpath on a1; sg_persist -n -i -r "/dev/$peer")" "Key=0xa1"
as_peer --register-ignore --param-sark=b2 --param-aptpl
answer=$(check)
expect "both paths are registered" "$answer" "multipath: yes" "fingerprint:" "!unregistered"
expect "the test keeps APTPL" "$(sg_persist -n -i -c "/dev/$peer")" "PTPL_A): 1"
fingerprint=$(echo "$answer" | sed -n 's/fingerprint: //p') before=$(keys | head -1)
expect "an unchanged check only reads" "$(check "$fingerprint"; keys)" "fingerprint: $fingerprint" "$before"

sg_persist -n -o --register --param-rk=a1 "/dev/$two"
sg_turs "/dev/$one" >/dev/null
sg_persist -n -o --reserve --param-rk=a1 --prout-type=5 "/dev/$one"
expect "a path loses its registration, unnoticed by the agent" "$(writes "$one" "$two"; agent fence_mpath status a1)" \
    "yes no" "Status: ON"
expect "the check names it and changes nothing" "$(check "$fingerprint"; writes "$two")" \
    "unregistered: path $two to '$disk'" "!fingerprint" "!unwritable" "^no"
echo offline >"/sys/block/$two/device/state"
answer=$(check)
expect "a path that is down is skipped" "$answer" "multipath: yes" "!unregistered" "fingerprint:"
echo running >"/sys/block/$two/device/state"
expect "and tested when it returns" "$(check "$(echo "$answer" | sed -n 's/fingerprint: //p')")" "unregistered: path $two"
echo 0 >"$config/core/fileio_0/lun/attrib/emulate_pr"
expect "a LUN that refuses is reported" "$(repair)" "unregistered: path .* cannot read the keys: SCSI sense key 5"
echo 1 >"$config/core/fileio_0/lun/attrib/emulate_pr"
expect "the repair finds it by the other path's name" "$(repair a1 "/dev/$one"; writes "$one" "$two")" \
    "multipath: yes" "!unregistered" "yes yes"

for fence in fence_scsi fence_mpath; do
    one=$(login host 1) two=$(login host 2)
    map "$one" "$two"
    expect "$fence: the holder reboots, and has new sessions" "$(sg_persist -n -i -r "/dev/$peer"; agent $fence on a1)" \
        "Key=0xa1" "Success"
    check | sed 's/^/    before the repair: /'
    expect "$fence: all paths are then registered" "$(repair; check; writes "$one" "$two")" "multipath: yes" \
        "!unregistered" "yes yes"
done
one=$(login host 1)
[ -n "$two" ] || { dmesg | tail -20; exit; }
map "$one" "$two"
expect "fence_mpath with one old session" "$(agent fence_mpath on a1)" "Success"
check | sed 's/^/    before the repair: /'
expect "all paths are then registered" "$(repair; check; writes "$one" "$two")" "multipath: yes" "!unregistered" \
    "yes yes"
expect "the key that fence_scsi has stored" "$(echo "- - $disk" | host check-paths)" "multipath: yes" "!unregistered"
expect "fence_mpath fences the peer" "$(agent fence_mpath off b2; writes "$peer")" "Powered OFF" "^no"

as_peer --register-ignore --param-sark=b2
as_peer --preempt-abort --param-rk=b2 --param-sark=a1 --prout-type=5
expect "a fenced host stays fenced" "$(check; repair; keys; writes "$one" "$two")" "gone from all paths" "!0xa1" "no no"
expect "an invalid request" "$(echo a1 | host repair-paths 2>&1)" "invalid request"
echo "$passed passed, $failed failed"
