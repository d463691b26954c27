"""What a test can leave out of its emulated hosts, to save CPU time."""

UNUSED = ["apparmor.service", "apt-daily.timer", "apt-daily-upgrade.timer", "blk-availability.service",
          "dpkg-db-backup.timer", "e2scrub_all.timer", "e2scrub_reap.service", "fstrim.timer", "getty.target",
          "iscsid.service", "iscsid.socket", "logd.service", "logrotate.timer", "lvm2-monitor.service",
          "multipathd.service", "multipathd.socket", "open-iscsi.service", "rtslib-fb-targetctl.service"]
UNUSED_ON_NODES = [*UNUSED, "nfs-server.service", "nfs-blkmap.service", "nfsdcld.service"]
UNUSED_ON_STORAGE = [*UNUSED, "corosync.service", "libvirtd.service", "libvirt-guests.service"]
ONLY_NFS = {"node1": {"masked": UNUSED_ON_NODES}, "node2": {"masked": UNUSED_ON_NODES}, "storage": {"masked": UNUSED}}
# A reload of systemd takes an emulated host a long time, and libvirtd must not exit when it is idle.
FASTER = ("rm -f /etc/init.d/* /usr/lib/systemd/system-generators/systemd-{ssh,sysv,gpt-auto,tpm2}-generator && "
          "echo LIBVIRTD_ARGS= >>/etc/default/libvirtd")
