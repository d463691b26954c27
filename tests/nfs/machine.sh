# shellcheck shell=bash disable=SC2154
# One emulated machine with Debian's kernel and no network device, for tests/nfs/run and similar tests.
#
# The script that sources this sets `here`, `packages`, `modules`, and `name`, which must change whenever the cached
# base system does. Its function copy_base_programs fills the directory `base`. Afterwards, it fills `top` and boots.
# `unused_drivers` matches the first letter of the kernel's driver directories that are not unpacked.
build=$(realpath "${LAB_BUILD:-$here/../../build/run}")
package=${NFS_KERNEL:-$(apt-cache depends linux-image-amd64 | awk '/Depends: linux-image/ {print $2}')}
release=${package#linux-image-}
cache=/var/cache/clusterd-lab/$name-$release
libs=usr/lib/x86_64-linux-gnu
work=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$work"' EXIT

unpack_packages() {
    mkdir -p debs/partial root/usr/{bin,sbin,lib}
    ln -s usr/{bin,sbin,lib} root
    apt-get install -qq --download-only --reinstall --no-install-recommends -o Debug::NoLocking=1 \
        -o APT::Sandbox::User=root -o Dir::Cache::archives="$work/debs" "${packages[@]}" kmod >/dev/null
    (cd debs && apt-get -qq -o APT::Sandbox::User=root download "$package")
    for deb in debs/*.deb; do
        dpkg-deb --fsys-tarfile "$deb" | tar -x --keep-directory-symlink -C root \
            --exclude="*/drivers/${unused_drivers:-[g-mo-u]}*" --exclude='*/drivers/net/*/*' --exclude='*/sound'
    done
}

kmod() { (LD_LIBRARY_PATH=$work/root/$libs exec -a "$1" root/bin/kmod "${@:2}"); }

# Decompressing in the emulator would take longer than the rest of the boot.
decompress_kernel() {
    local image=root/boot/vmlinuz-$release sectors offset length program=xz
    sectors=$(od -An -tu1 -j497 -N1 "$image")
    read -r offset length < <(od -An -tu4 -j584 -N8 "$image")
    if grep -q KERNEL_ZSTD=y "root/boot/config-$release"; then program=zstd; fi
    dd if="$image" bs=1M iflag=skip_bytes,count_bytes skip=$(((sectors + 1) * 512 + offset)) count=$((length - 4)) \
        status=none | $program -dc
}

copy_modules() {
    local target=base/lib/modules/$release
    mkdir -p "$target"
    kmod depmod -b root "$release"
    kmod modprobe -aq -d root -S "$release" --show-depends "${modules[@]}" | awk '$1 == "insmod" {print $2}' |
        while read -r file; do xz -dcf "$file" >"$target/$(basename "$file" .xz)"; done
    strip -g -R .BTF "$target"/*.ko # they load faster
    cp root/lib/modules/"$release"/modules.{builtin*,order} "$target"
    kmod depmod -b base "$release"
}

copy_programs() { # DIRECTORY PROGRAM...: with their libraries
    install -D -t "$1/usr/bin" "${@:2}"
    install -D -t "$1/lib64" /lib64/ld-linux-x86-64.so.2
    LD_LIBRARY_PATH=$work/root/$libs ldd "${@:2}" | awk '$3 ~ /^\// && !seen[$1]++ {print $3}' |
        xargs install -D -t "$1/$libs"
}

archive() { (cd "$1" && find . | cpio -o -H newc --quiet); }

prepare() {
    unpack_packages
    copy_modules
    copy_base_programs
    install -D -t base/bin /bin/busybox
    mkdir -p "$cache"
    decompress_kernel >"$cache/vmlinux"
    archive base >"$cache/initrd.$$"
    mv "$cache/initrd.$$" "$cache/initrd"
}

boot() { # ARGUMENT...: runs top/guest.sh, which must print "N passed, 0 failed"
    cat >top/init <<END
#!/bin/busybox sh
mkdir -p /proc /sys /dev /tmp /run /etc /mnt /var/lib /srv
/bin/busybox mount -t proc proc /proc
/bin/busybox --install -s /bin
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
modprobe -a ${modules[*]}
sh /guest.sh $*
reboot -f
END
    chmod +x top/init
    archive top | cat "$cache/initrd" - >initrd
    timeout 900 qemu-system-x86_64 -nodefaults -nic none -display none -serial stdio -no-reboot -m 768 \
        -icount shift=0,sleep=off -rtc clock=vm -cpu qemu64,+rdrand -kernel "$cache/vmlinux" -initrd initrd \
        -append "console=ttyS0 loglevel=1 panic=-1 mitigations=off cryptomgr.notests no_timer_check tsc=reliable \
            rodata=off nowatchdog init_on_alloc=0 norandmaps \
            initcall_blacklist=tracer_init_tracefs,trace_eval_init,ftrace_check_for_weak_functions" </dev/null |
        sed -u 's/\r//' | tee log
    grep -q '^[1-9][0-9]* passed, 0 failed' log
}

cd "$work"
[ -e "$cache/initrd" ] || prepare
