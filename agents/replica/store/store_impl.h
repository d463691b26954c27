/* store_impl.h - the internal types and functions of the replica store. */
#ifndef CLUSTERD_REPLICA_STORE_IMPL_H
#define CLUSTERD_REPLICA_STORE_IMPL_H

#include "replica/store/store.h"

#define STORE_VERSION     1
#define STORE_LAYERS_MAX  (STORE_POINTS_MAX + 16)
#define STORE_WAITING_MAX 64
#define STORE_TESTS_MAX   8
#define STORE_PATH        4096
#define STORE_FOLDER_MODE 0711 /* QEMU runs as a different user */

struct layer_disk {
    char name[32];
    uint64_t size;
    uint32_t image; /* the number in the image's file name */
    bool below;     /* the image is an overlay of the lower layer's image */
};

struct layer {
    struct store_point at;
    uint64_t coming; /* the point still being received, or 0; `parts` of its delta files are applied */
    uint32_t parts;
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

struct store_index {
    struct layer *layer[STORE_LAYERS_MAX]; /* owned; bottom layer first */
    unsigned layers;
    /* The overlays that the VM writes to after a failover, or NULL; owned. own->at is the recovery point
     * that they are based on. */
    struct layer *own;
    uint32_t image; /* the number for the next image file */
    struct test_copy test[STORE_TESTS_MAX];
    struct pending_delta waiting[STORE_WAITING_MAX]; /* in the order to apply them */
    unsigned waitings;
    bool lost; /* replica.json could not be reloaded after an error */
};

struct placed_disk {
    const char *name;
    char path[STORE_PATH];
};

/* ---- store.c ---- */
int store_save_index(struct store *s, struct err *e);
/* Reloads replica.json after an error, which discards all unsaved changes. */
void store_reload_index(struct store *s);
void store_drop_layer(struct store *s, unsigned layer_index); /* does not delete its images */
void layer_free(struct layer *l);
const struct layer_disk *layer_find_disk(const struct layer *l, const char *disk);
/* Gets VOLUME/replicas/SITE from a replica's directory. */
void store_site_dir(const char *replica_dir, char out[STORE_PATH]);
void store_format_file_path(const struct store *s, char out[STORE_PATH], const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void store_image_path(const struct store *s, const struct layer_disk *d, char out[STORE_PATH]);
/* Recomputes s->point[], s->newest, s->coming and s->parts from the layers and the pending deltas. */
void store_rebuild_recovery_point_list(struct store *s);
/* Returns RC_REFUSED if the VM has failed over or the store is open read-only. */
int store_check_writable(const struct store *s, struct err *e);
/* Returns the top layer if its point is incomplete, or NULL. */
struct layer *store_unfinished_layer(const struct store *s);
/* Returns the layer of a point (0 for the newest applied one), or NULL. */
struct layer *store_find_layer_for_point(const struct store *s, uint64_t point);
/* Returns the VM's definition at this layer, or NULL if none has been received. */
const char *store_domain_xml_for_layer(const struct store *s, const struct layer *l);
/* Deletes the images, deltas, partial uploads and memory files that the replica no longer needs. */
void store_delete_unused_files(struct store *s);

/* ---- store_take.c ---- */
/* True if the name has only lowercase letters and digits, and so is safe in a file name. */
bool store_is_valid_disk_name(const char *name);
/* Checks that `bytes` additional bytes fit on the volume and within the sending site's quota. */
int store_check_quota_and_space(const struct store *s, uint64_t bytes, struct err *e);
/* Like store_check_quota_and_space(), without the quota. */
int store_check_volume_space(const struct store *s, uint64_t bytes, struct err *e);

/* Returns the disk space used by the files below a directory. */
uint64_t store_dir_bytes(const char *folder);

/* ---- store_copy.c ---- */
/* Gets the image paths of a recovery point, for reading. After a failover, gets the overlays that the VM
 * writes to instead. `images` must hold DELTA_DISKS_MAX entries. *xml is the unsanitized definition, owned by
 * the store. */
int store_get_recovery_point_images(struct store *s, uint64_t point, struct placed_disk *images,
                                    unsigned *image_count, const char **xml, struct err *e);
/* Gets the new location of a replica that has moved out of `old_dir`. Returns false if it has not moved. */
bool store_find_moved_dir(const char *old_dir, char new_dir[STORE_PATH]);

/* ---- store_apply.c ---- */
/* Applies all pending deltas to the images. */
int store_flush(struct store *s, struct err *e);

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
