/* A reference model of a replica: a VM's changing disks, and a copy of them at each recovery point.
 *
 * model_step() lets the guest write, model_send() sends what has changed as a source would, and
 * model_check() compares every point that a replica offers with the copy.
 */
#ifndef TESTS_REPLICA_MODEL_H
#define TESTS_REPLICA_MODEL_H

#include "agents/replica/store/store_impl.h"

#define MODEL_DISKS  4
#define MODEL_POINTS 200
#define MODEL_MINUTE 60000

struct model_disk {
    char name[32];
    uint64_t size;
    uint8_t *data;
};

struct model_state {
    int64_t time_ms;
    unsigned disks;
    struct model_disk disk[MODEL_DISKS];
};

struct model {
    char folder[256]; /* of the replica */
    unsigned random;
    struct model_state now, at[MODEL_POINTS]; /* by point */
    uint64_t point;                           /* the newest */
};

/* A folder of its own, and a VM with a disk vda. */
void model_begin(struct model *m, unsigned random, uint64_t size);
void model_end(struct model *m);

void model_add_disk(struct model *m, const char *name, uint64_t size);
void model_remove_disk(struct model *m, const char *name);
void model_resize_disk(struct model *m, const char *name, uint64_t size);
/* Writes some blocks, some of them zeros; the next point is this state, so many minutes later. */
void model_step(struct model *m, unsigned blocks, unsigned minutes);

/* Writes the delta from point `base` (0: from nothing) to the newest one. Of `parts` it is this one. */
void model_write(const struct model *m, const char *path, uint64_t base, uint32_t part, uint32_t parts);
/* The same from what the replica has of disk vda, by its checksums. */
int model_send_compared(const struct model *m, struct store *s, const struct block_sum *sums, struct err *e);
/* Offers it, sends what is missing, and hands it over; cut: the line breaks after half of it. */
int model_send_part(const struct model *m, struct store *s, uint64_t base, uint32_t part, uint32_t parts,
                    bool cut, struct err *e);
/* The same as one file. */
int model_send(const struct model *m, struct store *s, uint64_t base, struct err *e);
/* Fails unless the disks of each point that the replica offers are as they were, and the newest is `newest`.
 * With the deltas that wait. */
void model_check(const struct model *m, struct store *s, uint64_t newest);
/* The image at path has the contents of that disk at a point. */
void model_compare(const struct model *m, uint64_t point, const char *disk, const char *path);

#endif
