/*
 * problem.h - the problems that `clusterctl status` can report.
 *
 * A code is the "code" of a problem in JSON and XML. Programs compare it, so a released code never changes.
 * Each code has a row in docs/troubleshooting.md. `clusterctl validate` counts the codes that begin with
 * "vm-" against their VM.
 */
#ifndef CLUSTERD_SERVICE_PROBLEM_H
#define CLUSTERD_SERVICE_PROBLEM_H

/* clang-format off */
#define PROBLEMS(X) \
    /* The cluster, and the node that answers. */ \
    X(NO_CLUSTER, "no-cluster") /* this node has never been part of a cluster with quorum */ \
    X(NO_QUORUM, "no-quorum") \
    X(SELF_FENCING, "self-fencing") /* without quorum, this node stops or pauses its VMs, or resets */ \
    X(NODE_REMOVED, "node-removed") /* this node was removed from the cluster */ \
    X(CLUSTER_STARTING, "cluster-starting") /* feature level 1 only; later: node-awaited */ \
    X(STATE_MISMATCH, "state-mismatch") /* the replicated state differs between nodes (A14) */ \
    X(HISTORY_UNWRITABLE, "history-unwritable") /* this node cannot record events */ \
    X(NO_WITNESS, "no-witness") /* two nodes, and no tie-breaker */ \
    X(WITNESS_SLOW, "witness-slow") \
    X(WITNESS_UNREACHABLE, "witness-unreachable") /* this node or another cannot use it */ \
    X(SLOW_FAILURE_DETECTION, "slow-failure-detection") /* corosync's token timeout is too long */ \
    X(UNSAFE_QUORUM_SETTING, "unsafe-quorum-setting") /* corosync's quorum is not a majority (A10) */ \
    X(NO_WATCHDOG, "no-watchdog") /* although no_quorum=reset needs one */ \
    X(HA_PAUSED, "ha-paused") /* by `clusterctl disarm` */ \
    X(LOW_FAILOVER_CAPACITY, "low-failover-capacity") /* less than spare_nodes asks for */ \
    X(MIXED_VERSIONS, "mixed-versions") /* an older clusterd holds the feature level back */ \
    X(ADDRESS_UNASSIGNED, "address-unassigned") /* the coordinator cannot hold the floating address */ \
    /* Nodes. */ \
    X(NODE_LOST, "node-lost") /* its VMs wait until it is fenced or confirmed to be off */ \
    X(NODE_FENCED, "node-fenced") /* it is powered off */ \
    X(NODE_DISKS_FENCED, "node-disks-fenced") /* it is back, but has no disk access until it reboots */ \
    X(NODE_SHUT_DOWN, "node-shut-down") /* clusterd and corosync were stopped; soon it counts as lost */ \
    X(NODE_AWAITED, "node-awaited") /* absent after a cold start or a loss of quorum; in its grace period */ \
    X(NODE_NOT_WOKEN, "node-not-woken") /* it was put to sleep to save power */ \
    X(NODE_JOINING, "node-joining") \
    X(NODE_CANNOT_JOIN, "node-cannot-join") \
    X(NODE_IN_OTHER_CLUSTER, "node-in-other-cluster") \
    X(NODE_EVICTED, "node-evicted") /* by a forced quorum; it has to reboot (A16) */ \
    X(NODE_UNSTABLE, "node-unstable") /* it was lost repeatedly */ \
    X(NODE_UNRESPONSIVE, "node-unresponsive") /* it has not reported its VMs for a long time */ \
    X(NODE_ADD_BLOCKED, "node-add-blocked") /* this node holds up the addition of another */ \
    X(DAEMON_LOST, "daemon-lost") /* clusterd is gone, corosync is not; the node is fenced soon */ \
    X(DAEMON_STOPPED, "daemon-stopped") /* clusterd was stopped on purpose */ \
    X(DAEMON_OBSERVING, "daemon-observing") /* clusterd crashed repeatedly and only observes (A15) */ \
    X(JOURNAL_UNWRITABLE, "journal-unwritable") \
    X(LIBVIRT_UNRESPONSIVE, "libvirt-unresponsive") \
    X(DRAIN_INCOMPLETE, "drain-incomplete") \
    X(MEMORY_OVERCOMMITTED, "memory-overcommitted") \
    X(BAD_CERTIFICATE, "bad-certificate") \
    /* Fence devices. */ \
    X(NO_FENCE_DEVICE, "no-fence-device") /* and no watchdog either */ \
    X(NO_POWER_FENCE_DEVICE, "no-power-fence-device") /* disk fencing does not cover a volume (D7) */ \
    X(FENCE_DEVICE_FAILED, "fence-device-failed") \
    X(FENCE_DEVICE_UNVERIFIED, "fence-device-unverified") /* never tested, or not reported ON (N5) */ \
    /* Volumes. */ \
    X(VOLUME_NEARLY_FULL, "volume-nearly-full") \
    X(VOLUME_MISSING, "volume-missing") /* it did not come online on some nodes */ \
    X(VOLUME_LOST, "volume-lost") /* a node had it and lost access (D8) */ \
    X(VOLUME_UNVERIFIED, "volume-unverified") /* its identity cannot be read (D9) */ \
    X(VOLUME_WRONG_STORAGE, "volume-wrong-storage") /* a snapshot, an old mirror, an empty mount point */ \
    X(VOLUME_IN_OTHER_CLUSTER, "volume-in-other-cluster") \
    X(VOLUME_NOT_MOUNTED, "volume-not-mounted") /* an exclusive volume, on no node (D5) */ \
    X(VOLUME_MOUNTED_TWICE, "volume-mounted-twice") /* an exclusive volume, on several nodes (D5) */ \
    X(VOLUME_REMOVAL_BLOCKED, "volume-removal-blocked") \
    /* VMs. */ \
    X(VM_NOT_RUNNING, "vm-not-running") \
    X(VM_BLOCKS_DRAIN, "vm-blocks-drain") \
    X(VM_TIED_TO_HOST, "vm-tied-to-host") /* it needs a disk, file or device that some nodes lack */ \
    X(VM_CANNOT_MIGRATE, "vm-cannot-migrate") /* neither live nor by saving it */ \
    X(VM_NEEDS_RESTART, "vm-needs-restart") \
    X(VM_ON_WRONG_STORAGE, "vm-on-wrong-storage") /* it runs on a node with volume-wrong-storage */ \
    X(VM_IMAGE_OUTDATED, "vm-image-outdated") /* a disk is not its newest state, so it stays off (D10) */ \
    X(VM_IMAGE_DELETED, "vm-image-deleted") /* and the VM is off */ \
    X(VM_HOLDS_LAST_COPY, "vm-holds-last-copy") /* of a deleted image; a stop loses the data (D11) */ \
    X(VM_AT_BOTH_SITES, "vm-at-both-sites") /* it runs here and has failed over to another site (H2) */ \
    X(MORE_VM_PROBLEMS, "more-vm-problems") /* counts the VMs that are not listed */ \
    X(GUEST_HUNG, "guest-hung") \
    X(CHECK_FAILED, "check-failed") \
    X(UPLINK_LOST, "uplink-lost") \
    X(OVERLAY_CORRUPT, "overlay-corrupt") /* a VM's disk, whose backing file another VM writes to */ \
    X(OVERLAY_LEFT_OVER, "overlay-left-over") /* the same, but no VM uses the overlay */ \
    /* The rest. */ \
    X(REPLICA_BEHIND, "replica-behind") /* replication lags or fails */ \
    X(REPLICA_TEST_FAILED, "replica-test-failed") \
    X(SITE_FAILOVER_STUCK, "site-failover-stuck") /* the VM waits for the other site's answer (H1) */ \
    X(NETWORK_DOWN, "network-down") \
    X(NETWORK_MISSING, "network-missing") /* a node has no address in a migration network */ \
    X(ALERT_FAILED, "alert-failed") \
    X(UPDATE_FAILED, "update-failed") /* or a cancelled one has left a changed host in maintenance */ \
    X(OPERATION_STALLED, "operation-stalled")
/* clang-format on */

enum problem {
#define X(name, code) PROBLEM_##name,
    PROBLEMS(X)
#undef X
};

#endif
