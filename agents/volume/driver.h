/*
 * driver.h - the parts of the SharedVolume agent: one driver for each type of volume, and what they share.
 *
 * Functions that return int return an OCF code, and have printed the reason for a failure.
 */
#ifndef CLUSTERD_AGENTS_VOLUME_DRIVER_H
#define CLUSTERD_AGENTS_VOLUME_DRIVER_H

#include <limits.h>
#include <stdbool.h>

#include "base/bounded.h"

/* The volume that the agent acts on. */
struct volume {
    const char *name, *source;
    /* common/ocf_agents.h. Kept here, because running these agents clears the parameters of this one. */
    const char *agents;
    const char *location; /* of a volume that is not mounted: its source, or else the parameter `path` */
    char path[PATH_MAX];  /* where it is mounted */
    char node[256];
    char stamp[PATH_MAX + 300]; /* this node's stamp file */
    /* VMs on block devices keep lock files open on a directory volume. These tell them to begin and end. */
    void (*join_locks)(const char *name, const char *stamp);
    void (*leave_locks)(const char *name);
};

typedef int volume_operation(const struct volume *v);

struct volume_driver {
    const char *type;
    bool remote;       /* the source names a server, and the volume has no path */
    bool needs_source; /* also for monitor and stop */
    /* What happens to a start, monitor or stop that is still running at the deadline. */
    enum bounded_late late;

    /* These may hang with the storage, so they run in a child; all but validate hold the volume's lock. */
    volume_operation *start, *monitor, *stop, *validate, *mount;

    /* These are optional. They run in the agent itself, without the lock, and must not touch the storage. */
    volume_operation *before_monitor; /* any result but OCF_SUCCESS is the monitor's result */
    volume_operation *detach;         /* all that stop does, for a driver without `stop` */
};

extern const struct volume_driver directory_driver, device_driver, network_driver, exclusive_driver;

/* ---- filesystem.c ---- */

/* Checks that this node can write to the mounted volume. Prints its LUNs and its free space. */
int filesystem_check(const struct volume *v);
/* Reports "cannot WHAT 'PATH'" with errno, and returns rc. */
int filesystem_fail(const struct volume *v, int rc, const char *what, const char *path);
int filesystem_fail_mountinfo(const struct volume *v);
/* The actions lock-hold and lock-try. They print `lock: held`, `lock: granted` or `lock: refused`. */
int filesystem_lock_hold(const struct volume *v);
int filesystem_lock_try(const struct volume *v);

/* ---- volume_verify.c ---- */

/* These recognise a volume's storage (D9). They read the agent's parameters, and do nothing without
 * `cluster_id`. root: where the storage is. */

/* Fails, and prints `different: yes`, if the storage is a copy or belongs to another cluster. */
int verify_storage(const char *root);
/* The same for storage without files, which reports this id. */
int verify_storage_id(const char *id);
/* The volume is about to be bound at the root. */
int verify_starting(const char *root);
/* A start has succeeded. bound: the root is a bind mount that the start has made or checked. */
void verify_started(const char *root, bool bound);
/* Tells the daemon that the volume supports the action `verify`. */
void verify_advertise(void);
/* The volume is about to be unmounted. */
void verify_stopping(const char *root);
/* The action `verify`. */
int verify_nonce(const char *root);

#endif
