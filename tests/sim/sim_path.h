/* sim_path.h - systematic runs: each migration path, with each fault at each of its steps. */
#ifndef TESTS_SIM_SIM_PATH_H
#define TESTS_SIM_SIM_PATH_H

#include "sim.h"

enum path_role { ROLE_SOURCE, ROLE_TARGET, ROLE_THIRD, ROLES };

enum path_flag {
    PATH_EXCLUSIVE = 1 << 0, /* the VMs are on an exclusive volume */
    PATH_NO_LIVE = 1 << 1,   /* every live migration fails */
    PATH_DEVICE = 1 << 2,    /* the VM has a passthrough device */
    PATH_STOPPED = 1 << 3,   /* the VM is stopped */
    PATH_OUTSIDE = 1 << 4,   /* the VM begins on the external host; the source node receives it */
    PATH_NO_TARGET = 1 << 5, /* no second node takes part */
    PATH_FAILOVER = 1 << 6,  /* the source is fenced, and the VM starts on any other node */
};

struct path {
    const char *name;
    int vms;
    unsigned flags;
    void (*begin)(const char *words);
    const char *words;     /* KEY=VALUE pairs of its command */
    const uint64_t *proof; /* a count of sim.stats that rises for each VM if the path is really taken */
};

struct step_fault {
    const char *name;
    enum path_role role;
    void (*inject)(struct host *h, uint64_t us);
    uint64_t us;              /* how long it lasts */
    bool (*applies)(void);    /* NULL: always */
    bool (*may_reboot)(void); /* the guest may lose its memory although no host goes down; NULL: never */
};

/* ---- sim_path.c: both tables end with a row without a name ---- */

extern const struct path paths[];
/* Sets up a cluster of three nodes, and begins the path. The seed chooses which role the coordinator has. */
void path_begin(const struct path *p);
struct host *path_host(enum path_role role);
struct host *path_coordinator(void); /* when the path began */
/* Handles the next item. Returns true five times a second, when it is time to check the state. */
bool path_advance(void);
/* The cluster is idle and in a good state. Else `why` says what is wrong. */
bool path_is_well(char *why, size_t size);
/* The VMs are where the path was to bring them. */
bool path_is_complete(const struct path *p);
/* Without faults: the path is complete, and only background work such as lock tests follows. */
bool path_is_over(const struct path *p);
uint64_t path_cold_starts(void);

/* ---- sim_path_fault.c ---- */

extern const struct step_fault step_faults[];
void path_hang_libvirt(struct host *h, bool survives_restart);
/* Ends whatever a step_fault has left. */
void path_repair(void);

#endif
