#!/bin/sh
# Runs inside the emulated machine. Each LUN has a SCSI host with its own memory.
#   0  a guest's volume group, on the whole LUN    4  the second physical volume of the host's group, without extents
#   1  a guest's array, with a volume group in it  5  the cluster's volume group, inactive
#   2  the host's array                            6  two paths and a map, with a guest's volume group on a partition
#   3  the host's volume group, with swap space
export PATH=/usr/bin:/bin LVM_SUPPRESS_FD_WARNINGS=1
passed=0 failed=0
rules=/etc/udev/rules.d/61-clusterd-guest-luns.rules
debug=/sys/bus/pseudo/drivers/scsi_debug

check() { # TITLE ACTUAL PATTERN
    # shellcheck disable=SC2254 # a pattern
    case $2 in
        $3) passed=$((passed + 1)) && echo "$1: ok" ;;
        *) failed=$((failed + 1)) && echo "$1: FAILED: '$2' is not '$3'" ;;
    esac
}

node() { echo "/dev/$(ls /sys/class/scsi_device/"${2:-$1}:0:0:$1"/device/block)"; } # LUN [SCSI-HOST]
digits() { sed 's/^naa\.//' "/sys/class/scsi_device/$1:0:0:$1/device/wwid"; }
wwn() { echo "/dev/disk/by-id/wwn-0x$(digits "$1")"; }
plug() { echo "0 0 $1" >"/sys/class/scsi_host/host${2:-$1}/scan"; }
unplug() { echo 1 >"/sys/class/scsi_device/${2:-$1}:0:0:$1/device/delete"; }
tell_paths() { for path in "$(node 6)" "$(node 6 7)"; do dmsetup message mpatha 0 "$1" "$path"; done; }
settle() { udevadm settle && udevadm settle; } # an activation causes more events
filtered() { grep -s -o 'wwid}=="naa.[^"]*' $rules | wc -l; }

# Prints the active logical volumes, and the LUNs of the active arrays.
active() {
    {
        dmsetup ls --target linear | awk '/-lv/ {print $1}'
        for member in /sys/block/md*/slaves/*; do
            [ ! -e "$member" ] || echo "md$(readlink "$member/device" | sed 's/.*://')"
        done
    } | sort | xargs
}

make_map() {
    dmsetup create mpatha --uuid "mpath-3$(digits 6)" \
        --table "0 $(cat "/sys/block/$(basename "$(node 6)")/size") multipath 0 0 1 1 round-robin 0 2 1 $(node 6) 1 $(node 6 7) 1"
}

power_off() {
    settle
    udevadm control --exit
    swapoff -a
    dmsetup remove_all
    mdadm -q --stop --scan
    for lun in 0 1 2 3 4 5 6; do unplug $lun 2>/dev/null; done
    unplug 6 7
    rm -rf /run/* /dev/disk /dev/md /dev/host /dev/guest[0-9] /dev/mapper/*-* /dev/mapper/mpath*
}

boot() { # LUN...: without clusterd
    mkdir -p /run/lock
    systemd-udevd --daemon --resolve-names=never --children-max=16 2>/dev/null
    for lun; do plug "$lun"; done
    plug 6
    plug 6 7
    settle
    make_map
    settle
}

update() { # LINE...
    printf '%s\n' "$@" "storage /dev/san" end | host guest-luns | grep -v unfinished
    settle
}

validate() { echo '{"topics": ["volumes"]}' | host inspect | sed 's/\\\(.\)/\1/g'; }
visible() { lvm vgs --noheadings -o vg_name 2>/dev/null | xargs; }

group() { # NAME DEVICE...
    lvm vgcreate -qq -s 1m "$@" && lvm lvcreate -qq -an -Zn -n lv -l 2 "$1" "$2" 2>/dev/null
}

array() { # NAME DEVICE
    mdadm -q --create "/dev/md/$1" --run --metadata=1.2 --homehost="$1" --level=1 --force --raid-devices=1 "$2"
}

# ---- the disks ----

hostname host
mkdir -p /var/lib/clusterd /etc/udev/rules.d /usr/libexec/clusterd
ln -s /usr/bin/host /usr/libexec/clusterd
touch /etc/fstab
echo sync >/sys/module/scsi_mod/parameters/scan
rmmod scsi_debug
modprobe scsi_debug dev_size_mb=16 max_luns=7 vpd_use_hostno=0 per_host_store=1 add_host=7 delay=0
echo 0 >$debug/per_host_store
echo 1 >$debug/add_host
for device in /sys/class/scsi_device/*; do echo 1 >"$device/device/delete"; done
# What multipath's own rules do for the paths of a map.
echo 'KERNELS=="[67]:0:0:6", ENV{DM_MULTIPATH_DEVICE_PATH}="1"' >/etc/udev/rules.d/60-multipath.rules
cat >/usr/bin/update-initramfs <<END
#!/bin/sh
[ ! -e /boot-is-full ] || { echo "No space left on device" >&2; exit 1; }
cat $rules >/initramfs 2>/dev/null || :
END
chmod +x /usr/bin/update-initramfs
sed -i '/^\s*#/d' /etc/lvm/lvm.conf # faster
cp /etc/lvm/lvm.conf /etc/lvm/lvmlocal.conf /tmp

boot 0 1 2 3 4 5
group guest0 "$(node 0)"
array guest "$(node 1)"
group guest1 /dev/md/guest
array host "$(node 2)"
group host "$(node 3)" "$(node 4)"
group san "$(node 5)"
lvm vgchange -qq --setautoactivation n san
printf 'n\np\n1\n64\n\nw\n' | fdisk -u /dev/mapper/mpatha >/dev/null 2>&1
udevadm trigger --settle /dev/mapper/mpatha
settle
group guest6 /dev/mapper/mpatha-part1
power_off
boot 0 1 2 3 4 5
check "without a filter, the host activates the guests' LUNs" "$(active)" "guest0-lv *guest6-lv host-lv md1 md2"
lvm vgchange -qq -ay guest1
mkswap /dev/host/lv >/dev/null
swapon /dev/host/lv

# ---- what is not filtered ----

check "no disks" "$(update; ls /var/lib/clusterd; filtered)" 0
check "a LUN with the host's swap space" "$(update "disk a 1 $(wwn 3)"; filtered)" "*VM 'a' is not filtered: a mount*0"
check "an empty physical volume of the host" "$(update "disk a 1 $(wwn 4)"; filtered)" "*host's volume group 'host'*0"
check "a physical volume of the cluster" "$(update "disk a 1 $(wwn 5)"; filtered)" "*cluster's volume group 'san'*0"
check "an exclusive volume" "$(update "disk a 1 $(wwn 0)" "storage $(node 0)"; filtered)" "*is not filtered*0"
echo "$(ls /dev/md/*host*) /srv ext4 noauto" >/etc/fstab
check "the host's array in fstab" "$(update "disk a 1 $(wwn 2)"; filtered)" "*is not filtered*0"
check "a partition, a logical volume, a directory" \
    "$(update "disk a 1 /dev/mapper/mpatha-part1" "disk a 1 /dev/host/lv" "disk a 1 /dev/mapper"; filtered)" 0
check "an unconfirmed name" "$(update "disk a 0 /dev/mapper/mpatha"; filtered)" "*may be the disk of VM 'a'*0"
tell_paths fail_path
check "a LUN that cannot be checked" "$(update "disk a 1 /dev/mapper/mpatha"; filtered)" "*it has no path*0"
tell_paths reinstate_path
check "LVM's configuration is untouched" "$(cmp /tmp/lvmlocal.conf /etc/lvm/lvmlocal.conf)" ""

# ---- VMs get their LUNs ----

db="disk db 1 $(wwn 0)" raid="disk raid 0 $(wwn 1)" web="disk web 1 /dev/mapper/mpatha"
answer=$(update "$db" "$raid" "$web")
check "three LUNs are filtered" "$(filtered)" 3
check "paths, maps and partitions are linked" "$(find /dev/disk/clusterd-guest -type l | wc -l)" 8
check "holders are problems" "$answer" "*'guest0-lv' is active*VM 'db'*guest1-lv; mdadm --stop /dev/md*'guest6-lv'*"
check "status gets the first" "$(echo "0 0 keep" | host storage)" \
    "*guest_lun: *'db' (and 2 more*guest_lun_remedy: run on that node: dmsetup remove guest0-lv*"
echo "$answer" | sed 's/.*run on that node: //' | sh 2>/dev/null
settle
check "the remedies work" "$(update "$db" "$raid" "$web"; active)" "host-lv md2"
check "status is clean" "$(echo "0 0 keep" | host storage | grep -c guest_lun)" 0
check "validate passes" "$(validate)" '*"guest_luns":{"count":3,"problems":??}*'
lvm vgchange -qq -ay
check "vgchange -ay leaves the guests alone" "$(active)" "host-lv md2 san-lv"
check "the initramfs is rebuilt" "$(cmp $rules /initramfs 2>&1)" ""
check "a truncated request changes nothing" "$(echo "$db" | host guest-luns 2>&1; filtered)" "*incomplete*3"

power_off
boot 0 1 2 3 4 5
check "after a reboot, only the host's are active" "$(active)" "host-lv md2"
check "and visible" "$(visible)" "host san"
udevadm trigger --action=add --subsystem-match=block
settle
check "also after udev's coldplug" "$(active)" "host-lv md2"

# ---- LUNs that are absent, and names that change ----

unplug 0
dmsetup rename mpatha mpathb
settle
ln -s "$(node 4)" /dev/mapper/mpatha
cp $rules /tmp/rules
check "the filter stays as it was" "$(update "$db" "$raid" "$web"; cmp $rules /tmp/rules)" ""
rm /dev/mapper/mpatha
dmsetup rename mpathb mpatha
update "$raid" "$web"
update "$db" "$raid" "$web"
plug 0
settle
check "a LUN that is mapped after its VM was added" "$(active)" "host-lv md2"
mistake="disk a 0 $(wwn 5)"
unplug 5
settle
update "$db" "$raid" "$web" "$mistake"
plug 5
settle
check "such a LUN is released if it is the cluster's" "$(update "$db" "$raid" "$web" "$mistake"; visible)" \
    "*cluster's volume group*host san"

# ---- the host's own LVM settings ----

echo 'devices { global_filter = [ "a|.*|", "r|^/dev/zd|" ] }' >>/etc/lvm/lvm.conf
check "a global_filter is not in the way" "$(visible; validate)" 'host san*"problems":?{"seen":"LUN*}?}*'
update "$db" "$raid" "$web"
cp /tmp/lvm.conf /etc/lvm
echo 'devices { filter = [ "a|^/dev/sd|", "r|.*|" ] }' >>/etc/lvm/lvm.conf
check "a filter that accepts devices is" "$(visible)" "guest0*"
setting=$(validate | sed -n 's/.*devices section: \(.* \]\)".*/\1/p')
echo "devices { $setting }" >>/etc/lvm/lvm.conf
check "validate's setting works" "$(visible; validate)" 'host san*"problems":??}*'
cp /tmp/lvm.conf /etc/lvm
echo 'devices { use_devicesfile = 1 }' >>/etc/lvm/lvm.conf
for lun in 0 3 4; do lvm lvmdevices -qq --adddev "$(node $lun)" 2>/dev/null; done
update "$db" "$raid" "$web"
check "a devices file needs no filter" "$(cmp /tmp/lvmlocal.conf /etc/lvm/lvmlocal.conf; visible)" "guest0 host"
validate | sed -n 's/.*"run: \([^"]*\)".*/\1/p' | sh
check "validate's command corrects it" "$(visible; validate)" 'host?{*"problems":??}*'
cp /tmp/lvm.conf /etc/lvm

# ---- VMs give their LUNs up ----

touch /boot-is-full
update "$db" "$web"
sleep 2
check "a failed rebuild is a problem" "$(update "$db" "$web")" "*initramfs*No space left*"
check "a released array is not assembled" "$(active)" "host-lv md2"
rm /boot-is-full /run/clusterd/guest-luns/initramfs.error
update "$web"
check "a released LUN is visible" "$(visible)" "guest0 host san"
check "a purge keeps the filter of attached LUNs" "$(sh /postrm purge; filtered)" "*$rules stays*1"
sleep 2
update
sleep 2
check "nothing is left" "$(cat /initramfs; ls /var/lib/clusterd; filtered; cmp /tmp/lvmlocal.conf /etc/lvm/lvmlocal.conf)" 0
unplug 0
settle
update "$db"
sleep 2
check "an absent LUN is in the initramfs" "$(cat /initramfs)" "*naa.${db##*0x}*"
sh /postrm purge >/dev/null
check "a purge removes the filter of absent LUNs" \
    "$(cat /initramfs; ls /var/lib/clusterd; filtered; cmp /tmp/lvmlocal.conf /etc/lvm/lvmlocal.conf)" 0

echo "$passed passed, $failed failed"
