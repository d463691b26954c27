/*
 * driver.h - the interface of the SharedVolume agent's drivers, one for each type of volume, and the
 * helpers that they share.
 *
 * Functions that return int return an OCF code, and have printed the reason for a failure.
 */
#ifndef CLUSTERD_AGENTS_VOLUME_DRIVER_H
#define CLUSTERD_AGENTS_VOLUME_DRIVER_H

#include <limits.h>

#include "base/bounded.h"

/* The volume that the agent acts on. */
struct volume {
    const char *name, *source;
    /* The OCF agents that mount the volume (common/ocf_agents.h). Saved here, because running these agents
     * clears SharedVolume's own parameters. */
    const char *agents;
    /* For a volume that is not mounted (type device or network): its device directory or server address.
     * This is `source` or, if that is empty, the agent parameter `path`. */
    const char *location;
    char path[PATH_MAX]; /* the mount point */
    char node[256];
    char stamp[PATH_MAX + 300]; /* the file that this node writes to test the volume */
    /* VMs on block devices keep lock files open on a directory volume. join_locks() makes this host's VMs
     * open those files on the named volume, and leave_locks() makes them close the files. */
    void (*join_locks)(const char *name, const char *stamp);
    void (*leave_locks)(const char *name);
};

typedef int volume_operation(const struct volume *v);

struct volume_driver {
    const char *type;
    bool remote;       /* the source is a server address, and the volume has no path */
    bool needs_source; /* the parameter `source` is required even for monitor and stop */
    /* Whether a start, monitor or stop that is still running at the deadline is killed or left to finish. */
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
int filesystem_fail_with_errno(const struct volume *v, int rc, const char *failed_action, const char *path);
int filesystem_fail_reading_mountinfo(const struct volume *v);
/* The actions lock-hold and lock-try. They print `lock: held`, `lock: granted` or `lock: refused`. */
int filesystem_hold_test_lock(const struct volume *v);
int filesystem_try_test_lock(const struct volume *v);

/* ---- release_locks.c ---- */

/* Fails if the node still writes its heartbeat file on the volume. Watches that for at least `min_ms`. */
int release_check_node_is_silent(const struct volume *v, const char *node, long min_ms);
/* `clients` has lines of common/storage_client.h. */
int release_locks_of_clients(const char *clients);

/* ---- volume_verify.c ---- */

/* These functions verify the identity of a volume's storage (D9). They read the agent's parameters, and do
 * nothing without `cluster_id`. `root` is the storage's top directory. */

/* Fails, and prints `different: yes`, if the storage at `root` is only a copy of the volume, or belongs to
 * another cluster. */
int verify_storage(const char *root);
/* Like verify_storage(), for storage without a file system, which is identified by `id`. */
int verify_storage_id(const char *id);
/* Call before bind-mounting the volume at `root`. If the agent parameter `hold_arrivals` is set, blocks
 * incoming live migrations until this node has verified the storage. */
int verify_prepare_volume_start(const char *root);
/* Call after a successful start. Records what later checks compare with: the storage's nonce, the cluster
 * that owns it and, with `is_bind_mount`, which directory is mounted. `is_bind_mount` means that `root` is a
 * bind mount. */
void verify_record_volume_start(const char *root, bool is_bind_mount);
/* Reports to the daemon that the volume supports the action `verify`. */
void verify_report_that_volume_has_nonce(void);
/* Call before unmounting the volume. If the agent parameter `owner` is "release", deletes the file that
 * marks the storage as this cluster's. */
void verify_release_owner_on_stop(const char *root);
/* Implements the action `verify`: prints the storage's nonce. Depending on the agent's parameters, first
 * writes a new nonce, or waits for one that another node has written. */
int verify_nonce(const char *root);

#endif
