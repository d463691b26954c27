/* change.h - what the parts of the action `change_disks` share (D15). */
#ifndef CLUSTERD_AGENTS_CHANGE_H
#define CLUSTERD_AGENTS_CHANGE_H

#include <stdint.h>

#include "base/qmp.h"
#include "common/json.h"
#include "vm/action.h"

struct change {
    virConnectPtr conn;
    virDomainPtr dom;       /* NULL if the VM is stopped */
    const struct domain *d; /* of the running VM, or else its definition */
    const char *name;       /* of the snapshot or disk */
    bool has_begun;         /* a disk or the VM may have changed */
    struct err *e;
};

/* Unless said otherwise, the functions return RC_OK, or a code of rc.h with the error set. */

/* ---- change.c ---- */

/* Must succeed before the first change. For a stopped VM, waits until no program has its images open, and
 * checks that they are the ones that the VM last ran on (D10). */
int change_begin(struct change *c);
/* Refuses unless the volume of this file has more free space than it keeps for running VMs. */
int change_check_space(const char *path, struct err *e);
/* Returns QEMU's description of a running VM's disk image, owned by the caller, or NULL with e set. */
struct json_object *change_query_image(const struct qmp *q, const struct domain_disk *disk, struct err *e);

/* ---- snapshot.c, resize.c ---- */

int change_add_snapshot(struct change *c);
int change_revert_to_snapshot(struct change *c);
int change_remove_snapshot(struct change *c);
int change_resize_disk(struct change *c);

/* ---- qcow2_tool.c: qemu-img on a qcow2 file, which must be unused unless it is only read ---- */

#define SNAPSHOT_ID_SIZE 32

/* Gets the ID of the image's snapshot with this name, or "" if there is none. */
int qcow2_find_snapshot(const char *path, const char *name, char id[SNAPSHOT_ID_SIZE], struct err *e);
/* Fails if the image is encrypted, and this host cannot open it. The image may be in use. */
int qcow2_check_passphrase(const struct domain_disk *disk, struct err *e);
/* `option` is -c to create the snapshot, -a to apply it, or -d to delete it. */
int qcow2_run_snapshot_command(const struct domain_disk *disk, const char *option, const char *name,
                               struct err *e);
int qcow2_resize(const struct domain_disk *disk, uint64_t size, struct err *e);
/* Removes the image's dirty bitmaps, or with `only_damaged` those that a crash has left inconsistent. */
int qcow2_remove_bitmaps(const struct domain_disk *disk, bool only_damaged, struct err *e);

#endif
