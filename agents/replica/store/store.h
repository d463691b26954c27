/*
 * store.h - the replica of one VM at the receiving site: a folder VOLUME/replicas/SITE/NAME-UUID.
 *
 *   replica.json            what there is: the points, the images of each; replaced as a whole
 *   POINT.PART.BYTES.delta  received, judged, not yet applied; BYTES: what it will take
 *   POINT.PART.part         being received
 *   DISK.N.qcow2            the images
 *   store.lock              who changes something here holds it
 *
 * The newest point is there once its last delta is: that is one rename. The images follow later, many deltas
 * at a time, and whatever dies meanwhile, what is left to apply is applied again.
 *
 * Images come in layers, one image for each disk. Only the uppermost layer is written; where a recovery point
 * is to stay, the next layer begins above it. A point that comes in parts has a layer of its own until it is
 * whole.
 */
#ifndef CLUSTERD_REPLICA_STORE_H
#define CLUSTERD_REPLICA_STORE_H

#include "common/err.h"
#include "replica/delta/delta.h"

#define STORE_POINTS_MAX 256
#define STORE_KEEP_MAX   (STORE_POINTS_MAX - 1) /* besides the newest */
#define STORE_DELTA_MAX  (1ull << 30)           /* of one file; larger transfers come in parts */

enum store_state {
    STORE_RECEIVING,
    STORE_TAKEN_OVER, /* the VM is this site's own now: nothing is received any more (H2) */
};

/* H1: an operator here wants the VM for this site. */
enum store_wanted {
    WANTED_NOT,
    WANTED,       /* its own site may run it */
    WANTED_GIVEN, /* it does not, and all that the VM has written is here */
};

/* How its own site keeps it, so that this one can do the same. */
struct store_terms {
    char priority[16];
    uint32_t every_ms;
    uint64_t limit; /* bytes a second; 0: any */
};

struct store_point {
    uint64_t point; /* 0: none yet */
    int64_t time_ms;
    bool quiesced, kept; /* kept: a recovery point, not only the newest */
};

struct store {
    char folder[4096], uuid[40], name[64], site[64];
    enum store_state state;
    struct store_point point[STORE_POINTS_MAX]; /* what it can go back to, the oldest first */
    unsigned points;
    /*
     * What the next delta may build upon: the newest point, or one of which the first `parts` parts are here,
     * but not the last. Hashes are of that one, if there is one. 0: none.
     */
    uint64_t newest, coming;
    uint32_t parts;
    enum store_wanted wanted;
    uint64_t wish;    /* the number of the last one; none is used twice */
    bool ran;         /* before it was given */
    int64_t still_ms; /* … and stands still since then, by this site's clock */
    char memory[33];  /* checksum of what the VM had in memory, which has come by that wish; "": nothing */
    struct store_terms terms;
    uint32_t keep;  /* so many recovery points, one an hour; the caller may change it */
    bool each;      /* each point is one, whenever it was: of a backup; the caller's */
    uint64_t limit; /* bytes that all replicas of the site may take on this volume; 0: any; the caller's */
    unsigned tests; /* copies for a test: what lies below them is not changed */
    int lock;       /* -1: it is only looked at */
    struct store_has *has;
};

/* A store that is not open; store_close() may be called on it, and after a failed open. */
#define STORE_INIT ((struct store){.lock = -1})

/* Opens a replica and takes its lock; make: also one that is not there yet. RC_BUSY names who has it;
 * RC_NOT_FOUND: there is none. */
int store_open(struct store *s, const char *folder, bool make, struct err *e);
/* Only for reading the struct, whoever is at work there. */
int store_look(struct store *s, const char *folder, struct err *e);
void store_close(struct store *s);

/*
 * A delta is offered: RC_OK and *at, from where on it is still missing (a file of *path is appended to). With
 * *at == bytes nothing is: store_take() comes next. RC_REFUSED: it does not fit (e says why: another base is
 * needed, there is no room, it is taken over).
 */
int store_offer(struct store *s, uint64_t point, uint64_t base, uint32_t part, uint64_t bytes,
                char path[4096], uint64_t *at, struct err *e);
/* All of it is there: it is judged, made durable and named. With the last part the replica is at its point.
 * After an error the file is gone: RC_BAD_INPUT: it is damaged, and may be offered again. */
int store_take(struct store *s, uint64_t point, uint32_t part, struct err *e);
#define STORE_DUE_BYTES (64ull << 20)
/* Whether enough waits that store_apply() is worth its while, or none more can be taken before. */
bool store_is_due(const struct store *s);
/* Carries out what is left: applies deltas, makes and drops recovery points. Repeats itself after a crash. */
int store_apply(struct store *s, struct err *e);
/* The first point of each hour stays. The source asks as well: for that one the guest freezes. */
bool store_keeps(int64_t before_ms, int64_t time_ms);

/*
 * A copy of a disk was carried here: a raw file, a device, or a qcow2 image. It may be old, or made while the
 * VM ran: the first copy compares it, and only what differs is sent. RC_REFUSED: the replica is whole
 * already.
 */
int store_seed(struct store *s, const char *disk, const char *file, struct err *e);
/*
 * The same for a block device or URL in a definition of this cluster, whose format can be trusted (H3). It
 * needs free space for its whole size. format NULL: as store_seed().
 */
int store_seed_own(struct store *s, const char *disk, const char *file, const char *format, struct err *e);
/* Something of the disk has come already. */
bool store_has_disk(const struct store *s, const char *disk);

/*
 * The checksums of n blocks of a disk (DELTA_BLOCK bytes each) from block `first` on, as the next delta finds
 * it. XXH3's 128 bits; zeros for a block of zeros, and for what lies beyond its end: a disk that is not there
 * yet has zeros alone. A site asks for at most 65536 at a time, and in order.
 */
struct block_sum {
    uint64_t lo, hi;
};
int store_sums(struct store *s, const char *disk, uint64_t first, size_t n, struct block_sum *out,
               struct err *e);
struct block_sum block_sum(const void *data, size_t len);

/*
 * Images with the contents of a point (0: the newest), each with the point's image below it: for a test (H3).
 * They lie in `folder`; *xml is the VM's definition with its disks there (owned by the caller).
 */
int store_test(struct store *s, uint64_t point, const char *folder, char **xml, struct err *e);
int store_test_end(struct store *s, const char *folder, struct err *e);
/*
 * H2: from here on nothing is received. The VM goes on from `point` (0: the newest); later ones stay aside.
 * *xml is the VM's definition, with its images as its disks (owned by the caller). Repeats itself.
 */
int store_take_over(struct store *s, uint64_t point, char **xml, struct err *e);
/* H1: begins to want the VM, or goes on with that: s->wish is its number. */
int store_wish(struct store *s, struct err *e);
struct store_gift {
    bool ran;         /* before that */
    bool memory;      /* it goes on with what has come of its memory */
    int64_t still_ms; /* since when it stands still */
};
/* Its own site gives it away by that wish: it has sent all that the VM has written, and starts it no more.
 * RC_REFUSED: the wish was called off. */
int store_give(struct store *s, uint64_t wish, const struct store_gift *g, struct err *e);
/* The VM's memory is offered and taken like a delta (store_offer()). sum: of the whole file
 * (agents/disk/state.h).
 */
int store_memory_offer(struct store *s, uint64_t wish, uint64_t bytes, char path[4096], uint64_t *at,
                       struct err *e);
int store_memory_take(struct store *s, uint64_t wish, const char *sum, struct err *e);
/* After it was taken over: the memory lies where this site's agents restore it from, once. xml: the VM's
 * definition here. *tag: of that saved state; 0: there is none, and the VM starts cold. */
int store_memory_place(struct store *s, const char *xml, uint64_t *tag, struct err *e);
/* It is wanted no more: from then on its own site may start it again. RC_REFUSED: it is taken over. */
int store_call_off(struct store *s, struct err *e);
/* Before it is taken over by that wish. RC_REFUSED: it is not given, or not any more. */
int store_check_given(const struct store *s, uint64_t wish, struct err *e);
int store_note_terms(struct store *s, uint32_t keep, const struct store_terms *t, struct err *e);

/*
 * The VM has gone home, and is to be received again. What it has written here is compared with it, so only
 * differences are sent. The caller knows that this site does not have the VM any more. RC_BUSY: it runs.
 */
int store_receive_again(struct store *s, struct err *e);

/*
 * It goes to another volume, whose path is given. home: its folder on the volume that the site's replicas
 * have, which goes on leading to it. The struct is to be closed then.
 */
int store_move(struct store *s, const char *volume, const char *home, struct err *e);

/* ---- the folder of a replica ---- */

/*
 * volume: the path that the site's replicas have, "" when none are taken. The folder keeps the name that the
 * VM had first; it may not be there yet. RC_REFUSED, or RC_IO: the volume is not mounted here.
 */
int folder_find(const char *volume, const char *site, const char *name, const char *uuid, char out[4096],
                struct err *e);
/* The same below any folder: ABOVE/NAME-UUID. RC_BAD_INPUT: its path is too long. */
int folder_in(const char *above, const char *name, const char *uuid, char out[4096], struct err *e);

#endif
