/* settings.h - what this daemon is and may use, as it is told at its start. */
#ifndef CLUSTERD_SHELL_SETTINGS_H
#define CLUSTERD_SHELL_SETTINGS_H

#include "core/state.h"
#include "ports/network.h"

struct shell_config {
    uint32_t self;           /* corosync node id, 1 to NODES_MAX */
    char name[NAME_SIZE];    /* node name */
    char cluster[NAME_SIZE]; /* corosync's cluster_name */
    char boot[40];           /* boot id of the host */
    uint64_t userspace; /* which of this boot, from 1: systemctl soft-reboot begins another; 0: unknown */
    uint64_t session;   /* random, new at each start of the daemon (A1, C2) */
    char address[ADDRESS_SIZE]; /* corosync's, one for each link, with commas; empty: not known */
    uint64_t memory_mib;        /* that VMs may use */
    uint32_t cpus;
    uint32_t configured[NODES_MAX]; /* corosync's node list, for the first creation */
    unsigned configureds;
    struct err odd_quorum; /* why corosync's quorum is no majority of them; rc 0: it is */
    bool arbiter;          /* corosync has a quorum device whose vote remembers nothing (A11) */
    uint32_t election_ms, heartbeat_ms, commit_ms; /* the journal's E, H, N; 0: its defaults */
    const char *hypervisor;                        /* agents' `hypervisor`; borrowed */
    const char *migration_uri;   /* agents' `migration_uri`; borrowed; "": the agents' own way */
    const char *volume_dir;      /* /var/lib/clusterd/volumes */
    const char *agent_lock_dir;  /* agents' `lock_dir` */
    const char *libvirt_run_dir; /* agents' `libvirt_run_dir`; NULL: its default */
    uint32_t snapshot_entries;   /* as in journal_config; 0: its default */
    struct network_port networks;
    unsigned feature_level; /* what this build knows (A13); 0: FEATURE_LEVEL, less only in simulations */
};

#endif
