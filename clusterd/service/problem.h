/*
 * problem.h - the problems that `clusterctl status` can report.
 *
 * Each problem has a code, such as "no-quorum", which appears as "code" in JSON and XML output. Programs
 * compare it, so a released code never changes. Each code has a row in docs/problems.md.
 * `clusterctl validate` treats a code that begins with "vm-" as a problem of the VM that it is about.
 *
 * The last column is the problem's severity. `status` lists the most severe problems first.
 */
#ifndef CLUSTERD_SERVICE_PROBLEM_H
#define CLUSTERD_SERVICE_PROBLEM_H

enum severity {
    SEVERITY_DOWN, /* something is out of service now, or data is being damaged */
    SEVERITY_RISK, /* everything runs, but the next failure may cause an outage or lose data */
    SEVERITY_INFO, /* neither */
};

/* clang-format off */
#define PROBLEMS(X) \
    /* The cluster and the local node. */ \
    X(NO_CLUSTER, "no-cluster", DOWN) /* this node has never been part of a cluster with quorum */ \
    X(NO_QUORUM, "no-quorum", DOWN) \
    X(SELF_FENCING, "self-fencing", DOWN) /* without quorum, this node stops or pauses its VMs, or resets */ \
    X(NODE_REMOVED, "node-removed", INFO) /* this node was removed from the cluster */ \
    X(CLUSTER_STARTING, "cluster-starting", INFO) /* a new cluster has not raised its feature level */ \
    X(STATE_MISMATCH, "state-mismatch", RISK) /* the replicated state differs between nodes (A14) */ \
    X(HISTORY_UNWRITABLE, "history-unwritable", RISK) /* this node cannot write its event history */ \
    X(NO_WITNESS, "no-witness", RISK) /* two nodes without a tie-breaker */ \
    X(NO_SPARE_VOTE, "no-spare-vote", RISK) /* a member is missing, and one more failure costs quorum */ \
    X(WITNESS_DEGRADED, "witness-degraded", RISK) /* nearly too small, or a copy on it was damaged */ \
    X(WITNESS_ON_NODES, "witness-on-nodes", RISK) /* a node serves its storage (A12) */ \
    X(WITNESS_SLOW, "witness-slow", RISK) \
    X(WITNESS_UNREACHABLE, "witness-unreachable", RISK) /* this node or another cannot access the witness */ \
    X(SLOW_FAILURE_DETECTION, "slow-failure-detection", RISK) /* corosync's token timeout is too long */ \
    X(UNSAFE_QUORUM_SETTING, "unsafe-quorum-setting", RISK) /* corosync's quorum is not a majority (A10) */ \
    X(LARGE_PACKETS_LOST, "large-packets-lost", RISK) /* on a link from this node to another */ \
    X(UNSAFE_PACKET_SIZE, "unsafe-packet-size", RISK) /* corosync sends jumbo frames */ \
    X(NO_WATCHDOG, "no-watchdog", RISK) /* no_quorum=reset needs a watchdog */ \
    X(SHUTTING_DOWN, "shutting-down", RISK) /* by `clusterctl cluster shutdown` */ \
    X(POWER_OFF_FAILED, "power-off-failed", RISK) /* a host stays on in a cluster shutdown (N11) */ \
    X(HA_PAUSED, "ha-paused", RISK) /* by `clusterctl disarm` */ \
    X(LOW_FAILOVER_CAPACITY, "low-failover-capacity", RISK) /* less than the option spare_nodes asks for */ \
    X(MIXED_VERSIONS, "mixed-versions", INFO) /* an older clusterd keeps the feature level from rising */ \
    X(UPGRADE_INCOMPLETE, "upgrade-incomplete", RISK) /* VMs are not managed until the level rises (A13) */ \
    X(DEFAULTS_WILL_CHANGE, "defaults-will-change", INFO) /* after an upgrade (K1) */ \
    X(ADDRESS_UNASSIGNED, "address-unassigned", DOWN) /* the floating address cannot be assigned */ \
    /* Nodes. */ \
    X(NODE_LOST, "node-lost", DOWN) /* its VMs wait until it is fenced or confirmed to be off */ \
    X(NODE_FENCED, "node-fenced", DOWN) /* the node was powered off */ \
    X(NODE_DISKS_FENCED, "node-disks-fenced", DOWN) /* rejoined, but has no disk access until it reboots */ \
    X(NODE_SHUT_DOWN, "node-shut-down", DOWN) /* clusterd and corosync stopped; not yet declared lost */ \
    X(NODE_ISOLATED, "node-isolated", DOWN) /* unreachable, but unfenced because it keeps its VMs (K8) */ \
    X(NODE_AWAITED, "node-awaited", DOWN) /* absent since a cold start or quorum loss; not yet lost */ \
    X(NODE_NOT_WOKEN, "node-not-woken", DOWN) /* it was powered off to save power, and did not wake */ \
    X(NODE_JOINING, "node-joining", INFO) \
    X(NODE_CANNOT_JOIN, "node-cannot-join", RISK) \
    X(NODE_IN_OTHER_CLUSTER, "node-in-other-cluster", RISK) \
    X(NODE_EVICTED, "node-evicted", RISK) /* evicted by a forced quorum; the node must reboot (A16) */ \
    X(NODE_EXHAUSTED, "node-exhausted", RISK) /* out of CPU time, memory, processes or local disk space */ \
    X(NODE_UNSTABLE, "node-unstable", RISK) /* lost repeatedly */ \
    X(NODE_UNRESPONSIVE, "node-unresponsive", RISK) /* has not reported its VMs for a long time */ \
    X(NODE_ADD_BLOCKED, "node-add-blocked", INFO) /* a node's outdated corosync.conf delays `node add` */ \
    X(DAEMON_LOST, "daemon-lost", DOWN) /* only clusterd exited; the node will be fenced */ \
    X(DAEMON_STOPPED, "daemon-stopped", RISK) /* clusterd was stopped on purpose */ \
    X(DAEMON_OBSERVING, "daemon-observing", RISK) /* in observer mode after repeated crashes (A15) */ \
    X(DAEMON_SILENT, "daemon-silent", RISK) /* it hangs, while its corosync runs */ \
    X(JOURNAL_SLOW, "journal-slow", RISK) /* its system disk is slow (A18) */ \
    X(JOURNAL_UNWRITABLE, "journal-unwritable", RISK) \
    X(LIBVIRT_UNRESPONSIVE, "libvirt-unresponsive", DOWN) \
    X(DRAIN_INCOMPLETE, "drain-incomplete", INFO) \
    X(START_TEST_FAILED, "start-test-failed", RISK) /* a node cannot start a test VM */ \
    X(MEMORY_OVERCOMMITTED, "memory-overcommitted", RISK) \
    X(DRAINED_NODE_NEEDED, "drained-node-needed", RISK) /* no active node could restart VMs, but it could */ \
    X(DUPLICATE_HOST_UUID, "duplicate-host-uuid", RISK) /* libvirt refuses to migrate between the hosts */ \
    X(BAD_CERTIFICATE, "bad-certificate", RISK) \
    X(NO_MIGRATION_ROUTE, "no-migration-route", RISK) /* neither TLS nor SSH reaches another node */ \
    /* Causes that involve several nodes or volumes (view_cause.h). */ \
    X(ZONE_DOWN, "zone-down", DOWN) \
    X(NODES_DOWN, "nodes-down", DOWN) \
    X(NODES_ISOLATED, "nodes-isolated", DOWN) \
    X(VOLUMES_LOST, "volumes-lost", DOWN) \
    /* Zones. */ \
    X(ZONE_HOLDS_QUORUM, "zone-holds-quorum", RISK) /* the cluster loses quorum with the zone */ \
    X(ZONE_HOLDS_VOLUME, "zone-holds-volume", RISK) \
    X(ZONE_WITHOUT_WATCHDOG, "zone-without-watchdog", RISK) \
    X(ZONE_HOLDS_GROUP, "zone-holds-group", RISK) /* all VMs of an `apart` or `guests` rule are in one zone */ \
    X(ZONE_FAILBACK, "zone-failback-pending", INFO) \
    /* Fence devices. */ \
    X(NO_FENCE_DEVICE, "no-fence-device", RISK) /* a node has neither a fence device nor a watchdog */ \
    X(NO_POWER_FENCE_DEVICE, "no-power-fence-device", RISK) /* disk fencing does not cover a volume (D7) */ \
    X(FENCE_DEVICE_FAILED, "fence-device-failed", RISK) \
    X(FENCE_DEVICE_UNVERIFIED, "fence-device-unverified", RISK) /* not seen to report power ON (N5) */ \
    X(PATH_UNREGISTERED, "path-unregistered", RISK) /* a path lacks its node's reservation key (D20) */ \
    X(FENCE_SCSI_ON_MULTIPATH, "fence-scsi-on-multipath", RISK) \
    /* Volumes. */ \
    X(VOLUME_NEARLY_FULL, "volume-nearly-full", RISK) \
    X(VOLUME_MISSING, "volume-missing", DOWN) /* failed to come online on some nodes */ \
    X(LUN_LOST, "lun-lost", DOWN) /* a VM's node has lost access to one of its LUNs (D8) */ \
    X(LUN_UNREACHABLE, "lun-unreachable", RISK) /* other nodes have */ \
    X(LUN_NOT_FENCED, "lun-not-fenced", RISK) /* disk fencing does not cover a VM's disk (D7) */ \
    X(VOLUME_LOST, "volume-lost", DOWN) /* a node has lost access to the volume (D8) */ \
    X(VOLUME_UNVERIFIED, "volume-unverified", RISK) /* a node cannot check that its storage is right (D9) */ \
    X(VOLUME_WRONG_STORAGE, "volume-wrong-storage", DOWN) /* a node has mounted other storage (D9) */ \
    X(VOLUME_IN_OTHER_CLUSTER, "volume-in-other-cluster", RISK) \
    X(VOLUME_NOT_MOUNTED, "volume-not-mounted", DOWN) /* an exclusive volume is mounted nowhere (D5) */ \
    X(VOLUME_MOUNTED_TWICE, "volume-mounted-twice", DOWN) /* an exclusive volume is on several nodes (D5) */ \
    X(VOLUME_REMOVAL_BLOCKED, "volume-removal-blocked", INFO) \
    X(STORAGE_STOPPED, "storage-stopped", DOWN) /* Ceph or DRBD does not serve all I/O (N10) */ \
    X(STORAGE_DEGRADED, "storage-degraded", RISK) \
    X(STORAGE_NEARLY_FULL, "storage-nearly-full", RISK) \
    X(STORAGE_UNKNOWN, "storage-health-unknown", RISK) \
    X(STORAGE_NOOUT_LEFT, "storage-noout-left", RISK) \
    X(GUEST_LUN_EXPOSED, "guest-lun-exposed", RISK) /* to a host's LVM or RAID */ \
    /* VMs. */ \
    X(ROOM_CAN_BE_MADE, "room-can-be-made", DOWN) /* with make_room=ask, a plan waits for approval (L3) */ \
    X(VM_NOT_RUNNING, "vm-not-running", DOWN) \
    X(VM_BLOCKS_DRAIN, "vm-blocks-drain", INFO) \
    X(VM_TIED_TO_HOST, "vm-tied-to-host", RISK) /* needs a disk, file or device that some nodes lack */ \
    X(VM_CANNOT_FAIL_OVER, "vm-cannot-fail-over", RISK) /* no other node could restart it */ \
    X(VM_DEGRADED, "vm-degraded-on-node", RISK) /* it starts on a node, but lacks something there */ \
    X(MEDIUM_MISSING, "medium-missing", INFO) /* a VM would start with an empty drive */ \
    X(VM_CANNOT_MIGRATE, "vm-cannot-migrate", INFO) /* neither live nor quick migration is possible */ \
    X(VM_STATE_UNKNOWN, "vm-state-unknown", DOWN) /* its node responds, but cannot tell if it runs */ \
    X(VM_NEEDS_RESTART, "vm-needs-restart", INFO) \
    X(VM_CHANGES_NOT_STORED, "vm-changes-not-stored", RISK) /* made to the running VM; a crash loses them */ \
    X(VM_CHANGES_FAILED, "vm-changes-failed", INFO) /* restarted without its pending changes (D16) */ \
    X(VM_ON_WRONG_STORAGE, "vm-on-wrong-storage", DOWN) /* its node has mounted the wrong storage */ \
    X(VM_IMAGE_OUTDATED, "vm-image-outdated", DOWN) /* an image is outdated, so the VM stays off (D10) */ \
    X(VM_IMAGE_DELETED, "vm-image-deleted", RISK) /* an image of a stopped VM was deleted */ \
    X(VM_REVERT_UNFINISHED, "vm-revert-unfinished", DOWN) /* its disks may not match each other (D15) */ \
    X(VM_HOLDS_LAST_COPY, "vm-holds-last-copy", RISK) /* runs from a deleted image; a stop loses it (D11) */ \
    X(VM_AT_BOTH_SITES, "vm-at-both-sites", DOWN) /* runs here, but has failed over to another site (H2) */ \
    X(VM_CANNOT_RESTORE, "vm-cannot-restore", DOWN) /* its saved state is damaged or outdated (S7) */ \
    X(RULE_VIOLATED, "rule-violated", RISK) /* a placement rule does not hold */ \
    X(MORE_VM_PROBLEMS, "more-vm-problems", RISK) /* the number of further VMs with problems */ \
    X(QEMU_FROZEN, "qemu-frozen", DOWN) \
    X(GUEST_SLEEPING, "guest-sleeping", INFO) \
    X(GUEST_HUNG, "guest-hung", DOWN) \
    X(GUEST_CRASHED, "guest-crashed", INFO) /* a recent watchdog expiry or panic */ \
    X(GUEST_WATCHDOG, "guest-watchdog", RISK) /* it has expired, and the guest may still be hung */ \
    X(CHECK_FAILED, "check-failed", DOWN) \
    X(HOOK_OVERDUE, "hook-overdue", RISK) /* `after` cannot be called (G5) */ \
    X(UPLINK_LOST, "uplink-lost", DOWN) \
    X(STP_DELAY, "stp-delay", RISK) /* a bridge would interrupt a VM that migrates to it */ \
    X(OVERLAY_CORRUPT, "overlay-corrupt", DOWN) /* another VM writes to the backing file of a VM's disk */ \
    X(DISK_MISASSIGNED, "disk-misassigned", RISK) /* an image of another VM, a backup or a replica */ \
    X(OVERLAY_LEFT_OVER, "overlay-left-over", INFO) /* an unused overlay whose backing file was modified */ \
    /* Other problems. */ \
    X(REPLICA_BEHIND, "replica-behind", RISK) /* replication lags or fails */ \
    X(REPLICA_SHORTCOMING, "replica-shortcoming", RISK) \
    X(REPLICA_TEST_FAILED, "replica-test-failed", RISK) \
    X(BACKUP_FAILED, "backup-failed", RISK) /* the last scheduled backup */ \
    X(BACKUP_DAMAGED, "backup-damaged", RISK) \
    X(BACKUP_SHORTCOMING, "backup-shortcoming", RISK) \
    X(BACKUP_OVERDUE, "backup-overdue", RISK) \
    X(SITE_FAILOVER_STUCK, "site-failover-stuck", DOWN) /* the VM waits for the other site's answer (H1) */ \
    X(NETWORK_DOWN, "network-down", RISK) \
    X(NETWORK_MISSING, "network-missing", RISK) /* a node has no address in a migration network */ \
    X(VLAN_MISSING, "vlan-missing", RISK) \
    X(VLAN_EXPOSED, "vlan-exposed", RISK) /* its parent bridge has guests */ \
    X(ALERT_FAILED, "alert-failed", RISK) \
    X(API_FAILED, "api-failed", RISK) /* on this node */ \
    X(TOKEN_EXPIRING, "token-expiring", RISK) \
    X(UPDATE_FAILED, "update-failed", RISK) /* a rolling update failed, or was cancelled during a host */ \
    X(DRILL_FAILED, "drill-failed", RISK) /* a drill failed, or was cancelled partway through a host */ \
    X(OPERATION_STALLED, "operation-stalled", RISK)
/* clang-format on */

enum problem {
#define X(name, code, severity) PROBLEM_##name,
    PROBLEMS(X)
#undef X
        PROBLEM_KINDS
};

#endif
