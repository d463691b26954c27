/*
 * store.h - the replica of one VM at the replica site, stored in the directory
 * VOLUME/replicas/SITE/NAME-UUID.
 *
 *   replica.json            the index of points and their images; replaced atomically
 *   POINT.PART.BYTES.delta  validated but not yet applied; BYTES is the space that it will need
 *   POINT.PART.part         being received
 *   DISK.N.qcow2            the images
 *   DISK.N.device           stands for an image that is a logical volume or RBD image (store_device.c)
 *   DISK.N.sums             in a backup, the checksums of a disk at one point (store_sums.h)
 *   store.lock              held by any process that changes the directory
 *
 * A point exists as soon as its last delta is stored, which takes a single rename. The deltas are applied
 * to the images later, in batches. After a crash, the remaining deltas are simply applied again.
 *
 * The images form layers, with one image per disk in each. Only the top layer is written. To keep a
 * recovery point, a new layer is started above it. A point that arrives in parts has its own layer until
 * it is complete.
 */
#ifndef CLUSTERD_REPLICA_STORE_H
#define CLUSTERD_REPLICA_STORE_H

#include "common/err.h"
#include "replica/delta/delta.h"

#define STORE_KEEP_MAX   255                  /* limit of `keep` */
#define STORE_POINTS_MAX (STORE_KEEP_MAX + 5) /* the newest point and those of operators are extra */
/* The maximum size of one delta file. Larger transfers come in parts. */
#define STORE_DELTA_MAX (1ull << 30)

enum store_state {
    STORE_RECEIVING,
    STORE_TAKEN_OVER, /* the VM has failed over to this site; nothing more is received (H2) */
};

/* The state of a planned failover to this site (H1). */
enum store_failover_state {
    WANTED_NOT,
    WANTED,       /* requested; the primary site might still be running the VM */
    WANTED_GIVEN, /* the primary site has sent all writes and will not start the VM again */
};

/* The VM's settings at the primary site, so that this site can use the same after a failover. */
struct store_settings {
    char priority[16];
    uint32_t every_ms;
    uint64_t limit; /* bytes per second; 0 for no limit */
};

struct store_point {
    uint64_t point; /* 0 if there is none yet */
    int64_t time_ms;
    /* `quiesced` means that the guest's file systems were frozen. `kept` means that the point is retained
     * as a recovery point. */
    bool quiesced, kept;
};

struct store {
    char folder[4096], uuid[40], name[64], site[64];
    char first_name[64]; /* the VM's name in those of the directory and the devices */
    enum store_state state;
    struct store_point point[STORE_POINTS_MAX]; /* the points that can be recovered, oldest first */
    unsigned points;
    /*
     * The next delta can be based on either of these points; 0 means none. `newest` is the newest complete
     * point. `coming` is an incomplete point, of which the first `parts` delta files have arrived. If
     * `coming` is not 0, store_compute_block_checksums() reads the disks of that incomplete point.
     */
    uint64_t newest, coming;
    uint32_t parts;
    enum store_failover_state wanted;
    uint64_t wish;    /* number of the last failover request; never reused */
    bool ran;         /* the VM was running before the primary site gave it up */
    int64_t still_ms; /* when the VM was paused for the failover, by this site's clock */
    char memory[33];  /* checksum of the VM's memory file for the last failover request, or "" */
    struct store_settings terms;
    uint32_t keep;    /* hourly recovery points to keep; the caller is allowed to change it */
    bool each;        /* keep every point, with checksums, as backups do; set by the caller */
    bool is_compared; /* the next delta comes from comparing all blocks with the VM; set by the caller */
    /* The quota in bytes for all replicas from this site, or 0 for no limit. The caller sets it. */
    uint64_t limit;
    /* The number of test copies (temporary VMs on overlays of the replica's images). The images that they
     * use as backing files are not changed. */
    unsigned tests;
    void (*on_progress)(void); /* called during long work; the caller is allowed to set it */
    int lock;                  /* the descriptor of store.lock, or -1 if the store is read-only */
    struct store_index *has;
};

/* A store that is not open. store_close() accepts it, and also a store that failed to open. */
#define STORE_INIT ((struct store){.lock = -1})

/* Opens and locks a replica. With `create_if_missing`, creates a missing one. Returns RC_NOT_FOUND if the
 * replica does not exist, or RC_BUSY if another process holds the lock; the error names that process. Returns
 * RC_CORRUPT if the index is damaged, or is missing although there are images. */
int store_open(struct store *s, const char *folder, bool create_if_missing, struct err *e);
/* Opens a replica read-only, without taking its lock. */
int store_open_readonly(struct store *s, const char *folder, struct err *e);
/* Records that the VM was renamed. Does nothing if the name is empty or unchanged. */
int store_set_name(struct store *s, const char *name, struct err *e);
void store_close(struct store *s);

/* Makes a replica that is still empty keep its disks in the LVM volume group or Ceph pool `storage`, which
 * is a volume's source. `secret` is that volume's libvirt secret, or "". Does nothing if `storage` is "". */
int store_choose_storage(struct store *s, const char *storage, const char *secret, struct err *e);
/* True if the replica keeps its disks on LVM or Ceph. */
bool store_is_on_devices(const struct store *s);
/* Deactivates the logical volumes of the site's replicas that a killed process has left active on this host
 * (D6). `volume_path` is the site's directory volume. */
void store_deactivate_leftovers(const char *volume_path, const char *site, const char *storage);
/* Deletes the replica with all its images and devices. Safe to repeat. Close the store afterwards. */
int store_delete_replica(struct store *s, struct err *e);

/*
 * Prepares to receive one delta file of `bytes` bytes, resuming an interrupted upload. With RC_OK, the caller
 * appends the data from offset *resume_offset to the file `path`, and then calls store_commit_delta(). If
 * *resume_offset equals `bytes`, nothing is missing. Returns RC_REFUSED if the delta is based on the wrong
 * point, space is short, or the VM has failed over.
 */
int store_prepare_delta_upload(struct store *s, uint64_t point, uint64_t base_point, uint32_t part,
                               uint64_t bytes, char path[4096], uint64_t *resume_offset, struct err *e);
/* Validates a completely received delta, syncs it and gives it its final name. The last part creates the
 * point. After an error, the file is deleted. RC_BAD_INPUT means that the file was damaged, and that the
 * sender is allowed to offer it again. */
int store_commit_delta(struct store *s, uint64_t point, uint32_t part, struct err *e);
#define STORE_DUE_BYTES (64ull << 20)
/* True if store_apply_deltas_and_prune() should run, because enough deltas are pending or one of them is a
 * recovery point. */
bool store_should_apply_deltas(const struct store *s);
/* Applies the pending deltas, and creates and expires recovery points. Safe to repeat after a crash. */
int store_apply_deltas_and_prune(struct store *s, struct err *e);
/* True if the point at `time_ms` is in another hour than the previous point at `previous_ms`. The first
 * point of each hour becomes a recovery point. The primary site also calls this, to decide when to freeze
 * the guest's file systems. */
bool store_times_in_different_hours(int64_t previous_ms, int64_t time_ms);

/*
 * Fills a disk of a new replica from an offline copy: a raw file, a device or a qcow2 image. An old or
 * inconsistent copy is fine, because the first replication compares it with the VM's disk and sends the
 * differences. Returns RC_REFUSED if the replica already has a complete point.
 */
int store_seed_disk_from_file(struct store *s, const char *disk, const char *file, struct err *e);
/*
 * Like store_seed_disk_from_file(), for a block device or URL that a VM definition of this cluster names.
 * That definition's `format` is trusted, so the image is not probed (H3). Needs free space for the disk's
 * full size. With a NULL format, behaves as store_seed_disk_from_file().
 */
int store_seed_disk_from_trusted_file(struct store *s, const char *disk, const char *file, const char *format,
                                      struct err *e);
/* True if the replica has an image for this disk, even an incomplete one. */
bool store_has_disk(const struct store *s, const char *disk);

/*
 * The checksum of a disk block (DELTA_BLOCK bytes): a 128-bit XXH3. It is zero for a block of zeros, for a
 * block beyond the disk's end, and for a disk that has not arrived yet.
 *
 * store_compute_block_checksums() computes it for `n` blocks from block `first`, in the disk contents that
 * the next delta will be applied to. The primary site requests at most 65536 at a time, in order.
 */
struct block_sum {
    uint64_t lo, hi;
};
int store_compute_block_checksums(struct store *s, const char *disk, uint64_t first_block, size_t n,
                                  struct block_sum *out, struct err *e);
struct block_sum compute_block_checksum(const void *data, size_t len);

/* The keys of the disks that the next delta will be applied to (delta/cipher.h). Disks that were only seeded
 * are not listed. */
struct disk_keys {
    struct {
        char name[32];
        char check[33]; /* "" for a plain disk */
    } disk[DELTA_DISKS_MAX];
    unsigned disks;
};
int store_get_disk_keys(const struct store *s, struct disk_keys *out, struct err *e);

/*
 * Creates a test copy of a point (0 for the newest) as overlays in `folder` (H3). *xml receives the VM's
 * definition with those overlays as its disks, and is owned by the caller.
 */
int store_create_test_copy(struct store *s, uint64_t point, const char *folder, char **xml, struct err *e);
int store_delete_test_copy(struct store *s, const char *folder, struct err *e);
/*
 * Fails the VM over to this site, so that nothing more is received (H2). The VM continues from `point` (0
 * for the newest); later points are kept but not used. *xml receives the VM's definition with its images
 * as disks, and is owned by the caller. Safe to repeat.
 *
 * On LVM or Ceph, the VM runs from the devices themselves. The point is merged into them, and all other
 * points and test copies are deleted. Returns RC_BUSY while a test copy runs.
 */
int store_fail_over_to_point(struct store *s, uint64_t point, char **xml, struct err *e);
/* Records a failover request, unless one is pending (H1). `s->wish` is its number. */
int store_request_failover(struct store *s, struct err *e);
struct store_release {
    bool ran;         /* the VM was running before the failover request */
    bool memory;      /* the VM resumes from the memory that was received */
    int64_t still_ms; /* when the VM was paused */
};
/* Records that the primary site has released the VM for this failover request: it has sent all writes, and
 * will not start the VM again. Returns RC_REFUSED if the request was cancelled. */
int store_record_vm_handover(struct store *s, uint64_t request_number, const struct store_release *handover,
                             struct err *e);
/* The VM's memory is uploaded in two steps, like a delta (see store_prepare_delta_upload()). `request_number`
 * is the failover request's number. In the second step, `sum` is the checksum of the whole file
 * (agents/disk/state.h). */
int store_prepare_memory_upload(struct store *s, uint64_t request_number, uint64_t bytes, char path[4096],
                                uint64_t *resume_offset, struct err *e);
int store_commit_received_memory(struct store *s, uint64_t request_number, const char *checksum,
                                 struct err *e);
/* After a failover, moves the received memory to the path from which this site's agents restore it. It is
 * restored only once. `xml` is the VM's definition at this site. *saved_state_tag identifies the saved state,
 * or is 0 if there is none and the VM must boot. `volume_path` is the volume for the VM's saved state. */
int store_install_received_memory(struct store *s, const char *volume_path, const char *xml,
                                  uint64_t *saved_state_tag, struct err *e);
/* Cancels the failover request, so that the primary site is allowed to start the VM again. Returns
 * RC_REFUSED if the VM has already failed over. */
int store_cancel_failover(struct store *s, struct err *e);
/* Call this before a planned failover completes. Returns RC_REFUSED unless the primary site has given up
 * the VM for the request with the number `request_number`, or the VM has already failed over. */
int store_check_vm_handed_over(const struct store *s, uint64_t request_number, struct err *e);
int store_update_settings(struct store *s, uint32_t points_to_keep, const struct store_settings *t,
                          struct err *e);

/*
 * Turns the images back into a replica after the VM has failed back. The next replication compares them
 * with the VM's disks and sends only the differences. The caller must have checked that this cluster no
 * longer has the VM. Returns RC_BUSY if the VM is running.
 */
int store_revert_to_replica(struct store *s, struct err *e);

/*
 * Moves the replica to the volume at the path `volume_path`. `configured_replica_dir` is the replica's
 * directory on the volume that is configured for replicas from its site; a file in it records the new
 * location. Close the store afterwards.
 */
int store_move_to_volume(struct store *s, const char *volume_path, const char *configured_replica_dir,
                         struct err *e);

/* ---- finding a replica's directory ---- */

/*
 * Gets the path of a VM's replica, which need not exist yet. The directory keeps the VM's original name
 * after a rename. `volume_path` is the path of the site's replica volume. Returns RC_REFUSED if `volume_path`
 * is "", or RC_IO if the volume is not mounted.
 */
int store_find_replica_dir(const char *volume_path, const char *site, const char *name, const char *uuid,
                           char out[4096], struct err *e);

#endif
