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
    /* The OCF agents that mount the volume (common/ocf_agents.h). Saved here, because running these agents
     * clears SharedVolume's own parameters. */
    const char *agents;
    /* Where a volume without a mount is located. This is the source or, if that is empty, the parameter
     * `path`. */
    const char *location;
    char path[PATH_MAX]; /* the mount point */
    char node[256];
    char stamp[PATH_MAX + 300]; /* this node's stamp file */
    /* VMs on block devices keep lock files open on a directory volume. These callbacks make the VMs open
     * and close those files. */
    void (*join_locks)(const char *name, const char *stamp);
    void (*leave_locks)(const char *name);
};

typedef int volume_operation(const struct volume *v);

struct volume_driver {
    const char *type;
    bool remote;       /* the source is a server address, and the volume has no path */
    bool needs_source; /* monitor and stop also need the source */
    /* What happens to a start, monitor or stop that is still running at the deadline. */
    enum bounded_late late;

    /* These operations can hang on failed storage, so they run in a child process. All except `validate`
     * hold the volume's lock. */
    volume_operation *start, *monitor, *stop, *validate, *mount;

    /* Optional operations. They run in the agent's own process without the lock, and must not touch the
     * storage. */
    volume_operation *before_monitor; /* a result other than OCF_SUCCESS becomes the monitor's result */
    volume_operation *detach;         /* implements the stop action for a driver without `stop` */
};

extern const struct volume_driver directory_driver, device_driver, network_driver, exclusive_driver;

/* ---- filesystem.c ---- */

/* Checks that this node can write to the mounted volume. Prints its LUNs and its free space. */
int filesystem_check_writable(const struct volume *v);
/* Reports "cannot WHAT 'PATH'" with errno, and returns rc. */
int filesystem_fail_with_errno(const struct volume *v, int rc, const char *what, const char *path);
int filesystem_fail_reading_mountinfo(const struct volume *v);
/* The actions lock-hold and lock-try. They print `lock: held`, `lock: granted` or `lock: refused`. */
int filesystem_hold_test_lock(const struct volume *v);
int filesystem_try_test_lock(const struct volume *v);

/* ---- volume_verify.c ---- */

/* These functions verify the identity of a volume's storage (D9). They read the agent's parameters, and do
 * nothing without `cluster_id`. `root` is the storage's top directory. */

/* Fails, and prints `different: yes`, if the storage is a copy or belongs to another cluster. */
int verify_storage(const char *root);
/* Like verify_storage(), for storage without a file system, which is identified by `id`. */
int verify_storage_id(const char *id);
/* Call before bind-mounting the volume at `root`. */
int verify_prepare_volume_start(const char *root);
/* Call after a successful start. `bound` means that `root` is a bind mount that the start created or
 * checked. */
void verify_record_volume_start(const char *root, bool bound);
/* Reports to the daemon that the volume supports the action `verify`. */
void verify_print_nonce_support(void);
/* Call before unmounting the volume. */
void verify_release_owner_on_stop(const char *root);
/* Implements the action `verify`. */
int verify_nonce(const char *root);

#endif
