/*
 * key_paths.h - checks that each path to the disks of a fence device has this node's reservation key, and
 * runs the step of a JOB_KEY that registers the other paths (D20, core/fence/paths.h).
 *
 * That step succeeds only if no earlier one can still act: the runner starts it after this daemon's earlier
 * steps have ended, and it fails while an agent of an earlier daemon lives.
 */
#ifndef CLUSTERD_SHELL_KEY_PATHS_H
#define CLUSTERD_SHELL_KEY_PATHS_H

#include <glib.h>

#include "shell/host/probe.h"
#include "shell/job/job.h"

struct key_paths {
    struct jobs *jobs;
    uint64_t due_ms;
    unsigned next; /* the position of the next fence device in the current round */
    /* Owned, or NULL. Maps a device's name to the fingerprint of its last good check, until forget_ms. */
    GHashTable *fingerprints;
    uint64_t forget_ms;
};

extern const struct probe key_paths_probe;

/* Starts a job with EVF_REPAIR. Returns 0, or an error code for job_why_not_started(). */
int key_paths_start_repair(struct jobs *js, struct run *r);
/* Continues a registration after the fence agent's `on` has succeeded, which can leave paths out. This and
 * the next function take ownership of r. */
void key_paths_continue_registration(struct jobs *js, struct run *r);
void key_paths_on_repair_done(struct jobs *js, struct run *r, const struct run_result *res);
/* Cancels a JOB_KEY if the cluster might be fencing this node. */
void key_paths_cancel_if_obsolete(struct jobs *js, struct run *r);

#endif
