/* settings.h - this daemon's identity and configuration, which are passed to the shell at startup. */
#ifndef CLUSTERD_SHELL_SETTINGS_H
#define CLUSTERD_SHELL_SETTINGS_H

#include "core/state.h"
#include "ports/network.h"

struct shell_config {
    uint32_t self;           /* corosync node id, 1 to NODES_MAX */
    char name[NAME_SIZE];    /* node name */
    char cluster[NAME_SIZE]; /* corosync's cluster_name */
    char boot[40];           /* boot id of the host */
    /* Starts at 1 when the host boots, and rises with each `systemctl soft-reboot`. It is 0 if unknown. */
    uint64_t userspace;
    uint64_t session;           /* random, new at each start of the daemon (A1, C2) */
    char address[ADDRESS_SIZE]; /* corosync addresses, one per link, comma-separated; may be empty */
    uint64_t memory_mib;        /* memory available to VMs */
    uint64_t hugepages_mib;     /* the part of memory_mib that only VMs with huge pages can use */
    uint32_t cpus;
    uint32_t configured[NODES_MAX]; /* corosync's node list, used to create the cluster */
    unsigned configureds;
    /* Set if corosync's quorum is not configured as a plain majority: the reason and a hint. Otherwise its
     * rc is 0. */
    struct err odd_quorum;
    bool arbiter; /* corosync uses corosync-qnetd, a stateless tie-breaker (A11) */
    uint32_t election_ms, heartbeat_ms, commit_ms; /* journal timing (struct journal_config); 0: default */
    const char *hypervisor;                        /* the agents' `hypervisor` parameter; borrowed */
    const char *migration_uri;   /* the agents' `migration_uri`; borrowed; "" for their default */
    const char *volume_dir;      /* /var/lib/clusterd/volumes */
    const char *agent_lock_dir;  /* the agents' `lock_dir` parameter */
    const char *libvirt_run_dir; /* the agents' `libvirt_run_dir`; NULL for their default */
    uint32_t decision_portion;   /* decisions that are proposed together; 0 selects the default */
    uint32_t snapshot_entries;   /* journal entries between snapshots; 0 selects the default */
    bool reports_vm_details;     /* see vm/details.h */
    bool tests_vm_starts;        /* see host/start_tests.h */
    struct network_port networks;
    /* The highest feature level that this daemon supports (A13). The value 0 selects FEATURE_LEVEL;
     * simulations set a lower level. */
    unsigned feature_level;
};

#endif
