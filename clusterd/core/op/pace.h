/*
 * pace.h - speed statistics of nodes and VMs, learned from past migrations and used for forecasts.
 *
 * Most figures are moving averages, so that one outlier has little effect. A measured bandwidth that is
 * less than half or more than twice the average replaces it, because the network link has probably
 * changed.
 */
#ifndef CLUSTERD_CORE_PACE_H
#define CLUSTERD_CORE_PACE_H

#include <stdint.h>

#include "core/op/forecast.h"

struct state;

/* Statistics of the migrations that left a node. 0 means not measured. Feature level 6. */
struct pace {
    uint32_t line_kib_s;  /* total bandwidth of simultaneous live migrations */
    uint32_t one_kib_s;   /* bandwidth of a live migration that ran alone */
    uint32_t begin_ms;    /* overhead of a live migration, beyond the transfer */
    uint32_t kib;         /* memory sent per migration */
    uint32_t dirty_kib_s; /* dirty page rate of the migrated VMs */
    uint32_t save_kib_s, restore_kib_s;
    uint32_t peak_kib_s; /* peak bandwidth of the link */
    /* The number of consecutive migrations that could not measure the peak bandwidth, because they were
     * compressed. */
    uint32_t unseen;
    /* Time from this node's loss until it was fenced. Recorded from feature level 7 on. */
    uint32_t fence_ms;
};

/* Statistics of a VM's own migrations and starts. 0 means not measured. */
struct vm_pace {
    uint32_t kib, dirty_kib_s;
    uint32_t still_ms; /* downtime of a live migration */
    uint32_t start_ms; /* Duration of a cold start, until QEMU runs. Recorded from feature level 7 on. */
    /* Level 10. */
    uint32_t scan_ms; /* time that a migration or save spends on empty memory, which `kib` excludes */
    uint32_t exit_ms; /* time that QEMU needs to exit after a live migration */
    uint32_t stop_ms; /* duration of the guest's last shutdown */
};

/* Forecasts and timeouts allow for the time that the memory of so large a VM costs even if it is empty. */
#define LARGE_VM_MIB 4096

/* Defaults for figures that have not been measured. */
#define GUESS_KIB_S       (110 * 1024) /* a 1 Gbit/s link */
#define GUESS_BEGIN_MS    1000
#define GUESS_DOWNTIME_MS 300 /* QEMU's default downtime limit */
#define GUESS_DISK_KIB_S  (200 * 1024)
#define GUESS_STOP_MS     60000 /* for a guest to shut down and boot elsewhere */

/*
 * Records a successful live migration. `statistics` is the agent's statistics ("total_ms=… bytes=…
 * rate_mib_s=… dirty_mib_s=… downtime_ms=…"); figures may be missing. took_ms is the job's duration, and
 * `other_migrations` the number of other migrations that left the node at the same time.
 */
void pace_record_migration(const struct state *s, struct pace *node_pace, struct vm_pace *vm,
                           uint64_t memory_mib, const char *statistics, uint32_t took_ms,
                           unsigned other_migrations);
/* Records the bandwidth of an aborted live migration. `statistics` is "bytes=… rate_mib_s=… …". */
void pace_record_aborted_migration(const struct state *s, struct pace *node_pace, const char *statistics,
                                   unsigned other_migrations);
/* These update the statistics from the agent's figures for a save ("bytes=… save_ms=… fsync_ms=…
 * checksum_ms=…") and for a restore ("checksum_ms=… restore_ms=…"). A restore reports no size, so vm->kib
 * is used. */
void pace_record_save(const struct state *s, struct pace *node_pace, struct vm_pace *vm, uint64_t memory_mib,
                      const char *statistics);
void pace_record_restore(const struct state *s, struct pace *node_pace, const struct vm_pace *vm,
                         uint64_t memory_mib, const char *statistics);
/* Returns the number after "KEY=" in an agent's statistics, or 0 if the key is missing. */
uint64_t pace_parse_number(const char *statistics, const char *key);
/* Sets the bandwidths in *capacity to the measured values, or to the default. */
void pace_get_bandwidth(const struct pace *node_pace, struct exit_capacity *capacity);
/* Returns the link's peak bandwidth in KiB/s. Returns 0 if it is unknown, or so old that the next
 * migration should measure it again. */
uint32_t pace_recent_peak_bandwidth_kib_s(const struct pace *node_pace);
/* Returns the best number of simultaneous migrations for a node with these statistics, or 2 if there are
 * none. */
uint32_t pace_best_parallelism(const struct pace *node_pace);

#endif
