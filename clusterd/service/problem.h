/*
 * problem.h - the problems that `clusterctl status` can report.
 *
 * Each problem has a code, such as "no-quorum", which appears as "code" in JSON and XML output. Programs
 * compare it, so a released code never changes. Each code has a row in docs/troubleshooting.md.
 * `clusterctl validate` treats a code that begins with "vm-" as a problem of the VM that it is about.
 */
#ifndef CLUSTERD_SERVICE_PROBLEM_H
#define CLUSTERD_SERVICE_PROBLEM_H

/* clang-format off */
#define PROBLEMS(X) \
    /* The cluster and the local node. */ \
    X(NO_CLUSTER, "no-cluster") /* this node has never been part of a cluster with quorum */ \
    X(NO_QUORUM, "no-quorum") \
    X(SELF_FENCING, "self-fencing") /* without quorum, this node stops or pauses its VMs, or resets */ \
    X(NODE_REMOVED, "node-removed") /* this node was removed from the cluster */ \
    X(CLUSTER_STARTING, "cluster-starting") /* below feature level 2; later node-awaited */ \
    X(STATE_MISMATCH, "state-mismatch") /* the replicated state differs between nodes (A14) */ \
    X(HISTORY_UNWRITABLE, "history-unwritable") /* this node cannot write its event history */ \
    X(NO_WITNESS, "no-witness") /* two nodes without a tie-breaker */ \
    X(WITNESS_SLOW, "witness-slow") \
    X(WITNESS_UNREACHABLE, "witness-unreachable") /* this node or another cannot access the witness */ \
    X(SLOW_FAILURE_DETECTION, "slow-failure-detection") /* corosync's token timeout is too long */ \
    X(UNSAFE_QUORUM_SETTING, "unsafe-quorum-setting") /* corosync's quorum is not a majority (A10) */ \
    X(NO_WATCHDOG, "no-watchdog") /* no_quorum=reset needs a watchdog */ \
    X(HA_PAUSED, "ha-paused") /* by `clusterctl disarm` */ \
    X(LOW_FAILOVER_CAPACITY, "low-failover-capacity") /* fewer spare nodes than the option spare_nodes */ \
    X(MIXED_VERSIONS, "mixed-versions") /* an older clusterd keeps the feature level from rising */ \
    X(ADDRESS_UNASSIGNED, "address-unassigned") /* the floating address cannot be assigned */ \
    /* Nodes. */ \
    X(NODE_LOST, "node-lost") /* its VMs wait until it is fenced or confirmed to be off */ \
    X(NODE_FENCED, "node-fenced") /* the node was powered off */ \
    X(NODE_DISKS_FENCED, "node-disks-fenced") /* rejoined, but has no disk access until it reboots */ \
    X(NODE_SHUT_DOWN, "node-shut-down") /* clusterd and corosync were stopped; not yet declared lost */ \
    X(NODE_ISOLATED, "node-isolated") /* unreachable, but not fenced yet because it keeps its VMs (K8) */ \
    X(NODE_AWAITED, "node-awaited") /* absent since a cold start or quorum loss; not yet declared lost */ \
    X(NODE_NOT_WOKEN, "node-not-woken") /* it was powered off to save power, and did not wake */ \
    X(NODE_JOINING, "node-joining") \
    X(NODE_CANNOT_JOIN, "node-cannot-join") \
    X(NODE_IN_OTHER_CLUSTER, "node-in-other-cluster") \
    X(NODE_EVICTED, "node-evicted") /* evicted by a forced quorum; the node must reboot (A16) */ \
    X(NODE_UNSTABLE, "node-unstable") /* lost repeatedly */ \
    X(NODE_UNRESPONSIVE, "node-unresponsive") /* has not reported its VMs for a long time */ \
    X(NODE_ADD_BLOCKED, "node-add-blocked") /* a node's outdated corosync.conf delays `node add` */ \
    X(DAEMON_LOST, "daemon-lost") /* only clusterd exited; the node will be fenced */ \
    X(DAEMON_STOPPED, "daemon-stopped") /* clusterd was stopped on purpose */ \
    X(DAEMON_OBSERVING, "daemon-observing") /* in observer mode after repeated crashes (A15) */ \
    X(JOURNAL_UNWRITABLE, "journal-unwritable") \
    X(LIBVIRT_UNRESPONSIVE, "libvirt-unresponsive") \
    X(DRAIN_INCOMPLETE, "drain-incomplete") \
    X(MEMORY_OVERCOMMITTED, "memory-overcommitted") \
    X(BAD_CERTIFICATE, "bad-certificate") \
    /* Fence devices. */ \
    X(NO_FENCE_DEVICE, "no-fence-device") /* a node has neither a fence device nor a watchdog */ \
    X(NO_POWER_FENCE_DEVICE, "no-power-fence-device") /* disk fencing does not cover a volume (D7) */ \
    X(FENCE_DEVICE_FAILED, "fence-device-failed") \
    X(FENCE_DEVICE_UNVERIFIED, "fence-device-unverified") /* not seen to report power ON (N5) */ \
    /* Volumes. */ \
    X(VOLUME_NEARLY_FULL, "volume-nearly-full") \
    X(VOLUME_MISSING, "volume-missing") /* failed to come online on some nodes */ \
    X(VOLUME_LOST, "volume-lost") /* a node has lost access to the volume (D8) */ \
    X(VOLUME_UNVERIFIED, "volume-unverified") /* a node cannot check that its storage is right (D9) */ \
    X(VOLUME_WRONG_STORAGE, "volume-wrong-storage") /* a node has mounted other storage (D9) */ \
    X(VOLUME_IN_OTHER_CLUSTER, "volume-in-other-cluster") \
    X(VOLUME_NOT_MOUNTED, "volume-not-mounted") /* an exclusive volume is mounted nowhere (D5) */ \
    X(VOLUME_MOUNTED_TWICE, "volume-mounted-twice") /* an exclusive volume is on several nodes (D5) */ \
    X(VOLUME_REMOVAL_BLOCKED, "volume-removal-blocked") \
    /* VMs. */ \
    X(VM_NOT_RUNNING, "vm-not-running") \
    X(VM_BLOCKS_DRAIN, "vm-blocks-drain") \
    X(VM_TIED_TO_HOST, "vm-tied-to-host") /* needs a disk, file or device that some nodes lack */ \
    X(VM_CANNOT_MIGRATE, "vm-cannot-migrate") /* neither live nor quick migration is possible */ \
    X(VM_STATE_UNKNOWN, "vm-state-unknown") /* its node responds, but cannot tell whether the VM runs */ \
    X(VM_NEEDS_RESTART, "vm-needs-restart") \
    X(VM_ON_WRONG_STORAGE, "vm-on-wrong-storage") /* its node has mounted the wrong storage */ \
    X(VM_IMAGE_OUTDATED, "vm-image-outdated") /* a disk image is outdated, so the VM stays off (D10) */ \
    X(VM_IMAGE_DELETED, "vm-image-deleted") /* an image of a stopped VM was deleted */ \
    X(VM_REVERT_UNFINISHED, "vm-revert-unfinished") /* its disks may not match each other (D15) */ \
    X(VM_HOLDS_LAST_COPY, "vm-holds-last-copy") /* runs from a deleted image; a stop loses it (D11) */ \
    X(VM_AT_BOTH_SITES, "vm-at-both-sites") /* runs here, but has failed over to another site (H2) */ \
    X(MORE_VM_PROBLEMS, "more-vm-problems") /* the number of further VMs with problems */ \
    X(GUEST_HUNG, "guest-hung") \
    X(CHECK_FAILED, "check-failed") \
    X(UPLINK_LOST, "uplink-lost") \
    X(OVERLAY_CORRUPT, "overlay-corrupt") /* another VM writes to the backing file of a VM's disk */ \
    X(OVERLAY_LEFT_OVER, "overlay-left-over") /* an unused overlay whose backing file was modified */ \
    /* Other problems. */ \
    X(REPLICA_BEHIND, "replica-behind") /* replication lags or fails */ \
    X(REPLICA_TEST_FAILED, "replica-test-failed") \
    X(BACKUP_FAILED, "backup-failed") /* the last scheduled backup */ \
    X(BACKUP_OVERDUE, "backup-overdue") \
    X(SITE_FAILOVER_STUCK, "site-failover-stuck") /* the VM waits for the other site's answer (H1) */ \
    X(NETWORK_DOWN, "network-down") \
    X(NETWORK_MISSING, "network-missing") /* a node has no address in a migration network */ \
    X(ALERT_FAILED, "alert-failed") \
    X(DRILL_FAILED, "drill-failed") /* a drill failed, or was cancelled partway through a host */ \
    X(UPDATE_FAILED, "update-failed") /* a rolling update failed, or was cancelled partway through a host */ \
    X(OPERATION_STALLED, "operation-stalled")
/* clang-format on */

enum problem {
#define X(name, code) PROBLEM_##name,
    PROBLEMS(X)
#undef X
};

#endif
