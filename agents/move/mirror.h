/*
 * mirror.h - live storage migration: parallel block copies move a running VM's disks, and all switch over
 * together.
 *
 * The old and new files stay identical while the guest is paused. The VM is therefore paused before the
 * first disk switches, and stays paused until the definition with the new files is committed (D2).
 */
#ifndef CLUSTERD_AGENTS_MIRROR_H
#define CLUSTERD_AGENTS_MIRROR_H

#include <libvirt/libvirt.h>
#include <limits.h>
#include <stddef.h>

#include "domain/domain.h"
#include "base/files.h"
#include "disk/copy_data.h"
#include "move/target.h"

#define MIRRORS_MAX 64

enum mirror_state {
    MIRROR_NONE, /* no block job: not started, or finished */
    MIRROR_COPIES,
    MIRROR_READY, /* in sync: new writes go to both files */
    MIRROR_ENDS,  /* the job is pivoting or aborting */
};

/* The state of one disk during a live storage migration. */
struct mirror {
    char disk[64]; /* the disk's <target dev> name, such as "vda" */
    const char *from, *to;
    const char *format, *old_format;
    /* The copy's backing file and its format. If `below` is NULL, the whole backing chain is flattened
     * into the copy. */
    const char *below, *below_format;
    bool made;   /* this process created the new file */
    bool device; /* `to` is an existing block device or network disk */
    /* The byte range of the destination device that holds the disk, if the device is larger than the disk. */
    struct slice part;
    bool switched; /* the VM uses the new file */
    enum mirror_state state;
    unsigned long long done, total; /* the progress of the copy, in bytes */
    /* The new image as a <disk> element. Only mirror_disks_to_prepared_targets() uses it. */
    char *xml;
    bool can_be_exact;
    /* The state of the byte-for-byte copy that the agent makes itself (mirror_exact.c); owned. NULL if
     * QEMU's block copy copies the data. */
    struct exact *exact;
    /* The path of the temporary overlay that the VM uses while it switches to a byte-for-byte copy made by
     * the agent (mirror_exact.c). It is "" if the destination is not a file. */
    char overlay[PATH_MAX];
    bool on_overlay;
};

struct backing_file {
    const char *from, *to;
    const char *below; /* the copy's backing file; NULL: it has none */
    /* The first disk that needs this backing file, or NULL if the VM already uses the copy. */
    const struct mirror *disk;
    struct stat st; /* the original file's status before the copy */
    bool made;
};

struct mirrors {
    /* The caller sets `conn` and `dom` before mirrors_init(). mirrors_refresh_job_states() replaces both
     * if libvirtd restarts. */
    virConnectPtr conn;
    virDomainPtr dom;
    struct paths paths; /* owned */
    struct domain live; /* owned: the domain before the move */
    struct mirror v[MIRRORS_MAX];
    size_t n;
    struct backing_file backing[MIRRORS_MAX]; /* the backing files that move */
    size_t backings;
    struct copy_pace pace; /* bandwidth limit and progress of the agent's own file copies */
};

/*
 * Reads the source and destination pairs in the parameter `paths`, and finds those disks in the running VM
 * by the files that QEMU has open (D1). An entry for the firmware directory (domain/firmware.h) is
 * skipped. `starting_move` is true to start a move: every listed image must then be in use, and the copies
 * are planned. It is false to clean up after an interrupted move. Call mirrors_fini() even after a failure.
 */
int mirrors_init(struct mirrors *m, bool starting_move, struct err *e);
void mirrors_fini(struct mirrors *m);
/* Returns the <disk> XML that describes a disk's new file to libvirt; the caller frees it. On failure,
 * returns NULL and sets e. */
char *mirror_build_target_disk_xml(const struct mirrors *m, const struct mirror *v, struct err *e);
/* Returns the disk's virtual size, or 0 if libvirt does not report it. */
unsigned long long mirror_disk_virtual_size(const struct mirrors *m, const struct mirror *v);
/* Updates each disk's `state`, `switched`, `done` and `total` from libvirt's block jobs. Waits for
 * libvirtd if it is restarting. Returns RC_OK, or sets e. */
int mirrors_refresh_job_states(struct mirrors *m, struct err *e);

struct action;
/* Runs the action `mirror` for new images that the caller has created. After a failure, the caller must
 * delete those images. a->conn may be a connection to another host. Each of the n copies needs `disk`,
 * `from`, `to` and `xml`. Returns an OCF code. */
int mirror_disks_to_prepared_targets(struct action *a, const struct mirror *copies, size_t n);

/* ---- mirror_watch.c ---- */

/*
 * Waits until the block copies are so nearly done that the VM can be paused. If `guest_paused` is true, the
 * VM is already paused, and the wait lasts until all copies are in sync. Prints progress. Returns RC_OK, or
 * sets e if a copy fails or stalls, or the action is cancelled.
 */
int mirrors_wait_until_copies_ready(struct mirrors *m, bool guest_paused, struct err *e);
/* Removes the bandwidth limit, to keep the guest's pause short. */
void mirrors_remove_bandwidth_limit(const struct mirrors *m);
/* Sets e to say that the guest writes too fast for the copy, with `bytes_left` bytes still to copy. Returns
 * RC_TIMED_OUT. */
int mirrors_fail_guest_writes_too_fast(unsigned long long bytes_left, struct err *e);

/* ---- mirror_undo.c ---- */

/* Undoes what a libvirtd that died has done in QEMU without recording it. Call this after all block copies
 * have ended. Fails if QEMU may still use another file than the one that libvirt names. */
int mirrors_undo_unrecorded_steps(const struct mirrors *m, struct err *e);

/* ---- mirror_backing.c ---- */

/* Decides which backing files of a disk are copied, and which backing file the disk's copy gets. */
void backing_plan_file_copies(struct mirrors *m, const struct domain_disk *disk, struct mirror *v);
int backing_copy_all_files(struct mirrors *m, struct err *e);
/* Fails if a backing file, or the chain of a moving disk, has changed. `current_domain` is the VM's current
 * domain. */
int backing_check_files_unchanged(const struct mirrors *m, const struct domain *current_domain,
                                  struct err *e);
/* Opens the image at `path` for reading, and fails unless it is the file that QEMU has open (D1). Returns
 * its descriptor, or a negative code. */
int mirror_open_source_image(const struct mirrors *m, const char *path, struct stat *st, struct err *e);

/* ---- mirror_exact.c, in calling order ---- */

/* Chooses the disks that the agent copies byte for byte instead of using QEMU's block copy, and starts to
 * track the guest's writes to them. */
int exact_choose_disks_to_byte_copy(struct mirrors *m, struct err *e);
bool has_exact_copies(const struct mirrors *m);
int exact_run_initial_image_copy(struct mirrors *m, struct err *e);
/* Repeatedly copies the blocks that the guest has written since the previous pass, until few are left. */
int exact_copy_changes_until_caught_up(struct mirrors *m, struct err *e);
/* While the VM is paused, puts a temporary overlay on each disk that the agent copies itself, and copies
 * the remaining writes. The caller then starts block copies of the overlays, which let libvirt switch
 * files. */
int exact_finish_copies_while_paused(struct mirrors *m, struct err *e);
/* Removes the temporary overlays and dirty bitmaps that mirror_exact.c adds, including those of a crashed
 * agent. Call this after all block copies have ended. */
int exact_remove_overlays(struct mirrors *m, struct err *e);
void exact_free_all_copy_state(struct mirrors *m);

/* ---- mirror_bitmap.c (`node` is QEMU's block node name of an image) ---- */

int bitmap_start_tracking_writes(const struct mirrors *m, const char *block_node, struct err *e);
/* Appends to `written_ranges`, in sorted order, a `struct range` for each part of the disk that the guest has
 * written since the previous call. Waits up to wait_ms if a backup is using QEMU's NBD server. */
int bitmap_collect_writes(const struct mirrors *m, const char *block_node, long wait_ms,
                          struct buf *written_ranges, struct err *e);
/* Fails if QEMU is using the disk's temporary overlay (v->overlay). QEMU itself is asked, because libvirtd
 * might have crashed before it recorded the overlay (D2). */
int overlay_check_unused(const struct mirrors *m, const struct mirror *v, struct err *e);
/* Removes all dirty bitmaps of storage migrations, including those of a crashed agent. */
void bitmaps_remove(const struct mirrors *m);

/* ---- the new files ---- */

/* Creates empty new files with the same options as the old ones. On failure, none is left. */
int mirrors_create_target_files(struct mirrors *m, struct err *e);
/* Returns the bytes that the block copies occupy on their volumes. For targets that are not files, counts
 * the bytes copied. */
unsigned long long mirrors_total_bytes_written(const struct mirrors *m);
/* Flushes this host's cached data of the old and new files, which would otherwise lengthen the guest's
 * pause at the switch. Waits at most for the time in the parameter `stall_ms`, because a volume might
 * hang. */
void mirrors_sync_files_with_timeout(const struct mirrors *m);
/* Returns true if the volume of the disk's new file is full. */
bool mirror_volume_is_full(const struct mirror *v);
/* Deletes the files that this process created and that the VM does not use. */
void mirrors_delete_unused_files(struct mirrors *m);

#endif
