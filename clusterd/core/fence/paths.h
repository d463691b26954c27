/*
 * paths.h - keeps a node's SCSI reservation key registered on each path to the disks (D20).
 *
 * A registration belongs to one path, and a new or reconnected path may lack it. The node reports that
 * (EV_FENCE_PATHS), and the coordinator orders a JOB_KEY with EVF_REPAIR.
 *
 * A fence can remove the key between the repair's check and its registration, which then gives the host
 * write access again. No disk fence therefore counts while the node is in `registering`. Only a reboot or a
 * successful JOB_KEY ends that, because a job succeeds only after all earlier agents have ended
 * (shell/job/key_paths.h). tests/models/repair.pml is the model.
 */
#ifndef CLUSTERD_CORE_FENCE_PATHS_H
#define CLUSTERD_CORE_FENCE_PATHS_H

#include "core/apply/apply.h"

#define PATHS_LEVEL 11

/* Whether this result of a node's check would change the state. */
bool path_report_is_news(const struct fence_device *f, uint32_t node, bool multipath, bool lacks_key);
/* Returns the nodes whose last repair did not finish, so that the device cannot fence them. */
node_set paths_nodes_with_stuck_repair(const struct fence_device *f);

/* ---- applying events ---- */

int apply_path_report(struct apply *a);
/* Checks and records the start of a JOB_KEY. */
int paths_begin_job(struct apply *a, struct fence_device *f);
/* Applies the end of a JOB_KEY; `error` is NULL on success. Returns false if the job was a registration,
 * whose result the caller must also record. */
bool paths_apply_job_result(struct apply *a, struct fence_device *f, const struct job *j, const char *error);
/* Forgets the paths of a node that has rebooted or was removed. */
void paths_reset_node(struct fence_device *f, uint32_t node);

#endif
