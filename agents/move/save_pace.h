/*
 * save_pace.h - chooses how fast QEMU may write a running guest's memory to a save file.
 *
 * QEMU counts data as sent once it is in the page cache. Without a limit it would soon pause the guest,
 * which would then wait until the storage has taken all of its memory. The limit keeps the backlog, the data
 * that is written but not yet consumed by the storage and the target, at a fraction of a second.
 */
#ifndef CLUSTERD_AGENTS_SAVE_PACE_H
#define CLUSTERD_AGENTS_SAVE_PACE_H

#include <stdint.h>

#define SAVE_PACE_MS                50 /* the interval between calls */
#define SAVE_PACE_SAMPLES           10
#define SAVE_PACE_FIRST_DOWNTIME_MS 100u

struct save_pace { /* starts as zeros */
    struct {
        long ms;
        uint64_t consumed;
    } sample[SAVE_PACE_SAMPLES]; /* a ring */
    unsigned samples;
    unsigned pass, doublings;        /* QEMU's pass over the memory; of the allowed downtime */
    uint64_t pass_began, pass_bytes; /* the file offset of that pass; the size of the one before */
};

/* Returns the new limit in MiB/s. `written` and `consumed` are offsets in the file. */
unsigned long save_pace_choose_speed(struct save_pace *p, long now_ms, uint64_t written, uint64_t consumed);
/* Returns the downtime in ms at which QEMU may pause the guest. It rises only while the passes over the
 * memory fail to shrink, so it depends on what the guest changes, and not on its size. */
unsigned save_pace_choose_downtime(struct save_pace *p, unsigned pass, uint64_t written);

#endif
