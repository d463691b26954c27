/* store_impl.h - the internal types and functions of the replica store. */
#ifndef CLUSTERD_REPLICA_STORE_IMPL_H
#define CLUSTERD_REPLICA_STORE_IMPL_H

#include "common/net_disk.h"
#include "replica/store/store.h"

/* An index gets the lowest version that describes it, so that 1.2.0 can read it if possible. */
#define STORE_VERSION         3 /* with encrypted disks */
#define STORE_VERSION_DEVICES 2
#define STORE_VERSION_FILES   1
#define STORE_STORAGE_SIZE    128
#define STORE_ACTIVE_MAX      (2 * DELTA_DISKS_MAX)
#define STORE_DEVICE_SUFFIX   ".device"
#define STORE_LAYERS_MAX      272 /* 1.2.0 reads no more */
#define STORE_WAITING_MAX     64
#define STORE_TESTS_MAX       8
#define STORE_PATH            4096
#define STORE_INDEX_FILE      "replica.json"
#define STORE_LOCK_FILE       "store.lock"
#define STORE_FOLDER_MODE     0711 /* QEMU runs as a different user */

/* A backup's directory may have one of these suffixes, followed by a number (backup_history.h). */
#define STORE_HISTORY ".history-"
#define STORE_DAMAGED ".damaged-"

struct layer_sums {
    bool exist;
    uint32_t file;        /* the number in the file's name */
    uint64_t digest;      /* of the file, once the point is complete */
    uint64_t image_bytes; /* the length of the image file at that time */
};

struct layer_disk {
    char name[32];
    uint64_t size;
    uint32_t image; /* the number in the image's file name */
    bool below;     /* the image is an overlay of the lower layer's image */
    bool device;    /* the image is a logical volume or RBD image; never with `below` */
    struct layer_sums sums;
};

struct layer {
    struct store_point at;
    uint64_t coming; /* the point still being received, or 0; `parts` of its delta files are applied */
    uint32_t parts;
    bool by_operator; /* see backup/retention.h */
    unsigned disks;
    struct layer_disk disk[DELTA_DISKS_MAX];
    char *xml; /* the VM's definition (owned); NULL if the same as in the layer below */
};

/* A delta that has been received but not yet applied to the images. */
struct pending_delta {
    uint64_t point, base, bytes;
    uint32_t part;
    bool last, quiesced;
    int64_t time_ms;
};

struct test_copy {
    char folder[STORE_PATH];
    uint64_t point;
};

/* A logical volume that this process has made sure is active. */
struct active_device {
    char name[NET_DISK_SIZE];
    bool stays; /* a test copy might be using it on this host */
};

struct store_index {
    char storage[STORE_STORAGE_SIZE], secret[40]; /* see store_choose_storage(); "" for files */
    uint64_t created;                             /* when `storage` was chosen, in seconds since 1970 */
    struct active_device active[STORE_ACTIVE_MAX];
    unsigned actives;
    struct layer *layer[STORE_LAYERS_MAX]; /* owned; bottom layer first */
    unsigned layers;
    /* The overlays that the VM writes to after a failover, or NULL; owned. own->at is the recovery point
     * that they are based on. On devices, it has no disks, and own->coming is the highest point so far. */
    struct layer *own;
    uint32_t image; /* the number for the next image file */
    struct test_copy test[STORE_TESTS_MAX];
    struct pending_delta waiting[STORE_WAITING_MAX]; /* in the order to apply them */
    unsigned waitings;
    struct json_object *settings;          /* in a backup, the VM's cluster settings; owned; may be NULL */
    uint32_t keep_weekly, keep_monthly;    /* see backup/retention.h */
    int64_t before_jump_ms, after_jump_ms; /* the points around a suspected jump of the clock; 0: none */
    uint64_t operator_point; /* the point whose layer gets `by_operator` when its delta is applied */
    bool lost;               /* replica.json could not be reloaded after an error */
};

struct placed_disk {
    const char *name;
    char path[STORE_PATH];
};

/* ---- store_index.c ---- */
int store_load_index(struct store *s, struct err *e);
int store_save_index(struct store *s, struct err *e);
/* Reloads replica.json after an error, which discards all unsaved changes. */
void store_reload_index(struct store *s);

/* ---- store.c ---- */
void store_drop_layer(struct store *s, unsigned layer_index); /* does not delete its images */
void layer_free(struct layer *l);
const struct layer_disk *layer_find_disk(const struct layer *l, const char *disk);
/* Returns where STORE_HISTORY or STORE_DAMAGED begins in the path, or else its end. */
const char *store_history_suffix(const char *folder);
/* Gets VOLUME/replicas/SITE from a replica's directory. */
void store_site_dir(const char *replica_dir, char out[STORE_PATH]);
void store_format_file_path(const struct store *s, char out[STORE_PATH], const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Gets the path of the volume that has the replica's directory. */
void store_volume_path(const struct store *s, char out[STORE_PATH]);
/* Gets the name by which QEMU's tools open the image. */
void store_image_path(const struct store *s, const struct layer_disk *d, char out[STORE_PATH]);
/* Gets the name by which an overlay in the replica's directory refers to the image. For a file, that is a
 * relative path, so that it stays valid if the directory is moved. */
void store_backing_name(const struct store *s, const struct layer_disk *d, char out[STORE_PATH]);
/* Recomputes s->point[], s->newest, s->coming and s->parts from the layers and the pending deltas. */
void store_rebuild_recovery_point_list(struct store *s);
/* Returns RC_REFUSED if the VM has failed over or the store is open read-only. */
int store_check_writable(const struct store *s, struct err *e);
/* Like store_check_writable(), but also refuses during a test or a planned failover. */
int store_check_not_in_use(const struct store *s, struct err *e);
/* Returns the top layer if its point is incomplete, or NULL. */
struct layer *store_unfinished_layer(const struct store *s);
/* Returns the layer of a point (0 for the newest applied one), or NULL. */
struct layer *store_find_layer_for_point(const struct store *s, uint64_t point);
/* Returns the VM's definition at this layer, or NULL if none has been received. */
const char *store_domain_xml_for_layer(const struct store *s, const struct layer *l);
/* Deletes the images, deltas, partial uploads and memory files that the replica no longer needs. After
 * a failure, the next call tries again. */
void store_delete_unused_files(struct store *s);

/* ---- store_device.c ---- */
bool store_is_valid_storage(const char *storage);
/* True if an image of this disk must be a device, unless it is an overlay. */
bool store_disk_needs_device(const struct store *s, const char *disk);
/* Gets the name of the logical volume or RBD image, as a VM's list of disks has it. */
void store_device_name(const struct store *s, const struct layer_disk *d, char out[NET_DISK_SIZE]);
void store_device_qemu_filename(const struct store *s, const struct layer_disk *d, char out[STORE_PATH]);
/* Returns the bottom image of the disk's backing chain in this layer, or NULL if that is not a device. */
const struct layer_disk *store_find_device_below(const struct store *s, const struct layer *l,
                                                 const char *disk);
/* Call this before opening an image. store_close() deactivates the logical volumes again (D6). */
int store_activate_devices(struct store *s, struct err *e);
void store_deactivate_devices(struct store *s);
/* Gets the device's actual size, or 0 if it does not exist. */
int store_get_device_size(const struct store *s, const struct layer_disk *d, uint64_t *bytes, struct err *e);
/* Creates or enlarges the device so that it can hold `bytes`, and activates it. */
int store_reserve_device(struct store *s, const struct layer_disk *d, uint64_t bytes, struct err *e);
/* Makes the device's disk grow from `old_size` (0 for a new device) to d->size, with zeros. */
int store_extend_device(struct store *s, const struct layer_disk *d, uint64_t old_size, struct err *e);
/* Creates the device as a copy of the image `source`, whose size is d->size. */
int store_copy_to_device(struct store *s, const struct layer_disk *d, const char *source, const char *format,
                         struct err *e);
int store_delete_device(struct store *s, const struct layer_disk *d, struct err *e);
/* Checks that the storage has space for devices that are `added_bytes` larger, and for `data_bytes` of
 * writes. */
int store_check_device_space(const struct store *s, uint64_t added_bytes, uint64_t data_bytes, struct err *e);
/* Returns RC_BUSY if a VM on any host has locked the device (C7). */
int store_check_device_unused(const struct store *s, const struct layer_disk *d, struct err *e);
/* Returns RC_REFUSED if this host cannot tie a saved state to the devices, as a live failover must (C6). */
int store_check_devices_allow_saved_state(const struct store *s, struct err *e);
/* Replaces the sanitized definition *xml with one whose disks are the devices below this layer, or with
 * `as_backing` are backed by them. After an error, *xml is NULL. */
int store_put_devices_in_definition(const struct store *s, const struct layer *l, bool as_backing, char **xml,
                                    struct err *e);

/* ---- store_take.c ---- */
/* True if the name has only lowercase letters and digits, and so is safe in a file name. */
bool store_is_valid_disk_name(const char *name);
/* Checks that `bytes` additional bytes fit on the volume and within the sending site's quota. */
int store_check_quota_and_space(const struct store *s, uint64_t bytes, struct err *e);
/* The two halves of store_check_quota_and_space(). */
int store_check_quota(const struct store *s, uint64_t bytes, struct err *e);
int store_check_volume_space(const struct store *s, uint64_t bytes, struct err *e);

/* Returns the disk space used by the files below a directory, and by the devices that they stand for. */
uint64_t store_dir_bytes(const char *folder);

/* ---- store_copy.c ---- */
/* Gets the image paths of a recovery point, for reading. After a failover, gets the overlays that the VM
 * writes to instead. `images` must hold DELTA_DISKS_MAX entries. *xml is the unsanitized definition, owned by
 * the store. */
int store_get_recovery_point_images(struct store *s, uint64_t point, struct placed_disk *images,
                                    unsigned *image_count, const char **xml, struct err *e);

/* ---- store_cipher.c ---- */
struct cipher_label;
/* Checks that this host has the passphrases and the space for LUKS copies of the newest point, which must
 * exist. */
int store_check_can_decrypt(struct store *s, struct err *e);
/* Creates `path` as a qcow2 image with LUKS that holds the disk's contents. */
int store_create_luks_copy(const struct store *s, const struct layer_disk *d,
                           const struct cipher_label *label, const char *path, struct err *e);

/* ---- store_move.c ---- */
/* Gets the new location of a replica that has moved out of `old_dir`. Returns false if it has not moved. */
bool store_find_moved_dir(const char *old_dir, char new_dir[STORE_PATH]);

/* ---- store_apply.c ---- */
void store_pending_delta_path(const struct store *s, const struct pending_delta *w, char path[STORE_PATH]);
/* Returns RC_CORRUPT if a pending delta is damaged. */
int store_check_pending_deltas(const struct store *s, struct err *e);
/* Applies all pending deltas to the images. */
int store_flush(struct store *s, struct err *e);
/* Merges each layer that neither a recovery point nor a test copy needs with the layer above. */
int store_merge_unneeded_layers(struct store *s, struct err *e);

/* ---- firmware_disks.c ---- */
struct domain;
/* Restores the firmware state from these images into the VM's firmware directory on the volume. `d` is the
 * definition that the VM will have here: it must already have the VM's name and UUID, and its disks on
 * that volume. */
int store_restore_firmware(const struct placed_disk *disk, unsigned disk_count, const struct domain *d,
                           const char *volume_dir, struct err *e);

/* ---- definition.c ---- */
/* Removes all references to host files, devices and programs from a definition that another site has sent,
 * and makes these images its disks. The caller owns *out. */
int store_sanitize_definition(const char *xml, const struct placed_disk *disk, unsigned disk_count,
                              char **out, struct err *e);

#endif
