/*
 * save.h - the files of one save: the memory, what ties it to its VM and disks (state.h), and how far
 * it is (growing.h).
 */
#ifndef CLUSTERD_AGENTS_SAVE_H
#define CLUSTERD_AGENTS_SAVE_H

#include <limits.h>

#include "common/err.h"
#include "disk/state.h"

struct save_files {
    const char *tag; /* of the save */
    char file[PATH_MAX], meta[PATH_MAX];
    char tmp[PATH_MAX]; /* the memory, as long as it has no name */
    char told[PATH_MAX];
};

/* From the parameters state_file and tag. OCF_SUCCESS, or fails. */
int save_files_find(struct save_files *f);

/*
 * A VM goes to another site with its memory (H1): all that it has written has to be there
 * before it is saved, and it writes nothing after.
 *
 * The replicator runs cycle after cycle meanwhile (agents/replica). Once they are short the VM is suspended;
 * FOLDER/still says for which save. A cycle that finds both has all that the VM has written, and names that
 * save in its figures. In a live migration, QEMU chooses when to pause the VM (precopy.h).
 */

#define LAST_CYCLE_STILL "still" /* the file; and the figure, which has the save's tag */

#endif
