/*
 * pace.h - what moves have shown of how fast nodes and VMs move: small figures, for forecasts. Moving
 * averages, so that one odd move does not count for much; a line that has become another one is as it was
 * last.
 */
#ifndef CLUSTERD_CORE_PACE_H
#define CLUSTERD_CORE_PACE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/op/forecast.h"

/* Of a node that VMs have left. 0: not measured. Level 6. */
struct pace {
    uint32_t line_kib_s;  /* what its live migrations send together */
    uint32_t one_kib_s;   /* … and one that was alone */
    uint32_t begin_ms;    /* what one takes besides sending */
    uint32_t kib;         /* what one has sent … */
    uint32_t dirty_kib_s; /* … and its guest wrote to meanwhile */
    uint32_t save_kib_s, restore_kib_s;
    uint32_t peak_kib_s; /* what the line has carried at most in a migration … */
    uint32_t unseen;     /* … and how many have not shown it since, for their memory was packed */
    uint32_t fence_ms;   /* from the node's own loss until it was fenced; level 7 */
};

/* Of a VM, from its own last moves; the same. */
struct vm_pace {
    uint32_t kib, dirty_kib_s;
    uint32_t still_ms; /* live */
    uint32_t start_ms; /* a cold start, until QEMU runs; level 7 */
};

/* What is not measured. */
#define GUESS_KIB_S      (110 * 1024) /* a line of 1 Gbit/s */
#define GUESS_BEGIN_MS   1000
#define GUESS_STILL_MS   300 /* QEMU's own limit */
#define GUESS_DISK_KIB_S (200 * 1024)
#define GUESS_STOP_MS    60000 /* a guest shuts down, and boots elsewhere */

/*
 * One live migration has ended well: said is what its agent has printed ("total_ms=… bytes=… rate_mib_s=…
 * dirty_mib_s=… downtime_ms=…"; what is missing there counts for nothing), after took_ms in all, beside so
 * many others from that node. level: the cluster's feature level.
 */
void pace_migrated(struct pace *n, struct vm_pace *vm, const char *said, uint32_t took_ms, unsigned others,
                   unsigned level);
/* One was given up after it had sent for a while: said is "bytes=… rate_mib_s=… …". */
void pace_tried(struct pace *n, const char *said, unsigned others, unsigned level);
/* Its memory was saved ("bytes=… save_ms=… fsync_ms=… checksum_ms=…"), or restored ("checksum_ms=…
 * restore_ms=…"), which are as many bytes. */
void pace_saved(struct pace *n, struct vm_pace *vm, const char *said, unsigned level);
void pace_restored(struct pace *n, const struct vm_pace *vm, const char *said);
/* The number behind "KEY=" in such a text; 0: there is none. */
uint64_t pace_figure(const char *said, const char *key);
/* *l: what is known of the line, else what is guessed. */
void pace_line(const struct pace *n, struct exit_line *l);
/* KiB/s that migrations may count on; 0: not measured, or so long ago that the next one should do it anew. */
uint32_t pace_known_line(const struct pace *n);
/* How many moves at once end soonest from, or to, a node with these figures; 2 where there are none. */
uint32_t pace_lanes(const struct pace *n);

#endif
