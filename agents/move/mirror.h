/*
 * mirror.h - a running VM's disks get other files: block copies that run side by side, and end at one moment.
 *
 * D2: old and new files are the same while the guest stands still, so it is suspended before the first disk
 * takes its new file, and stays so until the definition that names them is committed.
 */
#ifndef CLUSTERD_AGENTS_MIRROR_H
#define CLUSTERD_AGENTS_MIRROR_H

#include <libvirt/libvirt.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "domain/domain.h"
#include "base/files.h"
#include "disk/copy_data.h"
#include "move/target.h"

#define MIRRORS_MAX 64

enum mirror_state {
    MIRROR_NONE, /* there is no job: not begun, or it has ended */
    MIRROR_COPIES,
    MIRROR_READY, /* what is written from now on comes to both files */
    MIRROR_ENDS,  /* the disk is about to take the new file, or to keep the old one */
};

/* One disk that moves. */
struct mirror {
    char disk[64]; /* vda */
    const char *from, *to;
    const char *format, *old_format;
    const char *below,
        *below_format; /* the image that stays below it; NULL: what is below is copied as well */
    bool made;         /* by this process: nobody else has this file */
    bool device;       /* the new one is a block device or network disk, which exists already */
    struct slice part; /* of it, if it is larger than the disk */
    bool switched;     /* the VM has the new file */
    enum mirror_state state;
    unsigned long long done, total; /* bytes */
    char *xml;                      /* only for mirror_prepared(): the new image as a <disk> element */
    bool can_be_exact;
    struct exact *exact;    /* owned; NULL: QEMU's block copy copies the data */
    char overlay[PATH_MAX]; /* for the switch to an exact copy; "": the target is not a file */
    bool on_overlay;
};

struct backing_file {
    const char *from, *to;
    const char *below;         /* the copy's backing file; NULL: it has none */
    const struct mirror *disk; /* the first disk that needs it; NULL: the VM already uses the copy */
    struct stat st;            /* of the original, before the copy */
    bool made;
};

struct mirrors {
    virConnectPtr conn; /* set before mirrors_init(), like dom; mirrors_look() may replace both */
    virDomainPtr dom;
    struct paths paths; /* owned */
    struct domain live; /* owned: the VM as it was before */
    struct mirror v[MIRRORS_MAX];
    size_t n;
    struct backing_file backing[MIRRORS_MAX]; /* that move */
    size_t backings;
    struct copy_pace pace; /* of the files that the agent copies itself */
};

/*
 * Reads `paths`, and finds the disks that it names in the running VM (D1: what QEMU has open counts). The
 * folder of what its firmware keeps (domain/firmware.h) may stand there as well. all: the VM has each of
 * them; else some may have moved before. mirrors_fini() in any case.
 */
int mirrors_init(struct mirrors *m, bool all, struct err *e);
void mirrors_fini(struct mirrors *m);
/* The new file of a disk, as libvirt is told of it; owned by the caller. NULL: see e. */
char *mirror_xml(const struct mirrors *m, const struct mirror *v, struct err *e);
/* The size of the guest's disk; 0: libvirt does not report it. */
unsigned long long mirror_size(const struct mirrors *m, const struct mirror *v);
/* Looks at the jobs anew: state, switched, done, total. A libvirtd that is restarted is awaited. RC_OK, or e
 * says why it is not known. */
int mirrors_look(struct mirrors *m, struct err *e);

struct action;
/* The action `mirror` for new images that the caller has created, and deletes after a failure. a->conn may
 * lead to another host. Each of the n copies needs `disk`, `from`, `to` and `xml`. Returns an OCF code. */
int mirror_prepared(struct action *a, const struct mirror *copies, size_t n);

/* ---- mirror_watch.c ---- */

/*
 * Waits until the VM can be suspended, or, once it is (still), until its disks can take their new files; says
 * how far it is. RC_OK, or e says why that will not be: a copy has failed or gets no further, or somebody has
 * cancelled.
 */
int mirrors_watch(struct mirrors *m, bool still, struct err *e);
/* The limit ends: the guest stands still. */
void mirrors_hurry(const struct mirrors *m);
/* The error for a guest that writes too fast. */
int mirrors_too_busy(unsigned long long left, struct err *e);

/* ---- mirror_backing.c ---- */

/* Decides which backing files of a disk are copied, and what the disk's copy has below it. */
void backing_plan(struct mirrors *m, const struct domain_disk *disk, struct mirror *v);
int backing_copy(struct mirrors *m, struct err *e);
/* Fails if a backing file, or the chain of a moving disk, has changed. now: the running VM. */
int backing_check(const struct mirrors *m, const struct domain *now, struct err *e);
/* Opens an image, if it is the file that QEMU has open (D1). Returns its descriptor, or a negative code. */
int mirror_open_source(const struct mirrors *m, const char *path, struct stat *st, struct err *e);

/* ---- mirror_exact.c, in the order of the calls ---- */

/* Chooses the disks that get an exact copy, and starts to track their writes. */
int exact_choose(struct mirrors *m, struct err *e);
bool exact_any(const struct mirrors *m);
int exact_copy(struct mirrors *m, struct err *e);
/* Copies the guest's writes until few are left. */
int exact_catch_up(struct mirrors *m, struct err *e);
/* The VM is paused: adds the overlays, and copies the rest. The block copies of the overlays come next. */
int exact_complete(struct mirrors *m, struct err *e);
/* After all block copies have ended, even those of a dead agent: removes the overlays and bitmaps. */
int exact_end(struct mirrors *m, struct err *e);
void exact_fini(struct mirrors *m);

/* ---- mirror_bitmap.c; node: QEMU's name for an image ---- */

int bitmap_begin(const struct mirrors *m, const char *node, struct err *e);
/* Appends the sorted `struct range`s written since the previous call. Waits up to wait_ms for a backup. */
int bitmap_take(const struct mirrors *m, const char *node, long wait_ms, struct buf *written, struct err *e);
/* D2: fails if QEMU has the disk on its overlay, which a libvirtd that crashed may not have recorded. */
int overlay_check_unused(const struct mirrors *m, const struct mirror *v, struct err *e);
/* Removes all these bitmaps, even those of a dead agent. */
void bitmaps_end(const struct mirrors *m);

/* ---- the new files ---- */

/* Makes the new files, as empty and with the same options as the old ones. On failure none is left. */
int mirrors_make_files(struct mirrors *m, struct err *e);
/* What the block copies take on their volumes, in bytes; of any other target: what was copied to it. */
unsigned long long mirrors_written(const struct mirrors *m);
/* Has written out what this host still keeps in memory of old and new files, for a suspend waits for that;
 * for stall_ms at most: a volume may hang. */
void mirrors_sync(const struct mirrors *m);
/* Whether the volume of its new file has no room left. */
bool mirror_is_full(const struct mirror *v);
/* Deletes the files that this process has made and the VM does not have. */
void mirrors_drop_files(struct mirrors *m);

#endif
