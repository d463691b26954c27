/* store_impl.h - what the files of the store share. */
#ifndef CLUSTERD_REPLICA_STORE_IMPL_H
#define CLUSTERD_REPLICA_STORE_IMPL_H

#include "replica/store/store.h"

#define STORE_VERSION     1
#define STORE_LAYERS_MAX  (STORE_POINTS_MAX + 16)
#define STORE_WAITING_MAX 64
#define STORE_TESTS_MAX   8
#define STORE_PATH        4096
#define STORE_FOLDER_MODE 0711 /* QEMU has a user of its own */

struct layer_disk {
    char name[32];
    uint64_t size;
    uint32_t image; /* the number in its file's name */
    bool below;     /* it lies on that of the layer below */
};

struct layer {
    struct store_point at;
    uint64_t coming; /* of a point that is not whole yet so many parts are applied */
    uint32_t parts;
    unsigned disks;
    struct layer_disk disk[DELTA_DISKS_MAX];
    char *xml; /* owned; NULL: as in the layer below */
};

/* A delta that is here, but not in the images. */
struct waiting {
    uint64_t point, base, bytes;
    uint32_t part;
    bool last, quiesced;
    int64_t time_ms;
};

struct test_copy {
    char folder[STORE_PATH];
    uint64_t point;
};

struct store_has {
    struct layer *layer[STORE_LAYERS_MAX]; /* owned; the lowest first */
    unsigned layers;
    struct layer *own; /* owned; the images of the VM once it is taken over; its `at` is where it went on */
    uint32_t image;    /* the next one's number */
    struct test_copy test[STORE_TESTS_MAX];
    struct waiting waiting[STORE_WAITING_MAX]; /* in the order in which they apply */
    unsigned waitings;
    bool lost; /* it could not be read again */
};

struct placed_disk {
    const char *name;
    char path[STORE_PATH];
};

/* ---- store.c ---- */
int store_save(struct store *s, struct err *e);
/* After an error: what was worked out and is not in replica.json counts for nothing. */
void store_read_again(struct store *s);
void store_drop_layer(struct store *s, unsigned i); /* out of the list */
void layer_free(struct layer *l);
const struct layer_disk *layer_find(const struct layer *l, const char *disk);
/* VOLUME/replicas/SITE of a replica's folder. */
void store_site(const char *folder, char out[STORE_PATH]);
void store_path(const struct store *s, char out[STORE_PATH], const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void store_image(const struct store *s, const struct layer_disk *d, char out[STORE_PATH]);
/* Works out the points anew. */
void store_count(struct store *s);
/* RC_REFUSED once it is taken over, or where it is only looked at. */
int store_writable(const struct store *s, struct err *e);
/* The uppermost layer if it is of a point that is not whole; NULL. */
struct layer *store_unfinished(const struct store *s);
/* The one that has a point (0: the newest that is in images), or NULL. */
struct layer *store_layer(const struct store *s, uint64_t point);
/* The VM's definition as it was then; NULL: none has come. */
const char *store_xml_at(const struct store *s, const struct layer *l);
/* Removes files that nothing needs any more. */
void store_sweep(struct store *s);

/* ---- store_take.c ---- */
/* Of small letters and digits: it stands in names of files. */
bool store_is_disk(const char *name);
/* Whether `bytes` more fit, on the volume and in the site's share. */
int store_room(const struct store *s, uint64_t bytes, struct err *e);
/* The same for the volume alone. */
int store_volume_room(const struct store *s, uint64_t bytes, struct err *e);

/* What the files below it take there. */
uint64_t store_folder_bytes(const char *folder);

/* ---- store_copy.c ---- */
/* The images that a point has, to be read; of a VM that was taken over its own. `to` has room for
 * DELTA_DISKS_MAX, and *xml, as it came, is the store's. */
int store_images(struct store *s, uint64_t point, struct placed_disk *to, unsigned *disks, const char **xml,
                 struct err *e);
/* Where the replica has gone that was in this folder; false: nowhere. */
bool store_follow(const char *folder, char out[STORE_PATH]);

/* ---- store_apply.c ---- */
/* Everything that waits is in the images then. */
int store_flush(struct store *s, struct err *e);

/* ---- firmware_disks.c ---- */
struct domain;
/* What the VM's firmware had kept at the point of these images lies in its folder on the volume then. d: the
 * VM as it is going to be: with its name, its UUID, and its disks on that volume. */
int store_firmware(const struct placed_disk *disk, unsigned disks, const struct domain *d,
                   const char *volume_dir, struct err *e);

/* ---- definition.c ---- */
/* The definition of a VM that came from another site, with these disks; *out is owned by the caller. */
int store_definition(const char *xml, const struct placed_disk *disk, unsigned disks, char **out,
                     struct err *e);

#endif
