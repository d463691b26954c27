/*
 * notes.h - small JSON status files of a replica (docs/dev/data-formats.md). The replica site records the
 * last boot test and the primary site's last report. The primary site records replication statistics.
 */
#ifndef CLUSTERD_REPLICA_NOTES_H
#define CLUSTERD_REPLICA_NOTES_H

#include <json-c/json.h>
#include <stdint.h>

#include "common/err.h"
#include "common/guest_address.h"

#define NOTES_SETTINGS "settings.json" /* the VM's cluster settings, as in `vm show` */

/* Parses a small JSON file. The caller owns the result. Returns NULL if the file is missing or damaged. */
struct json_object *notes_read_json_file(const char *folder, const char *name);
/* Replaces NOTES_SETTINGS durably. */
int notes_save_vm_settings(const char *folder, struct json_object *settings, struct err *e);

struct boot_test_result { /* the last boot test; times are ms since 1970, or 0 for never */
    int64_t proven_ms, tried_ms;
    int64_t took_ms; /* time from the test's start until the guest had booted */
    char by[32];     /* what showed that it had booted: "its guest agent" or "its console" */
    char error[512]; /* why the last test failed; "" if it passed */
    char waits[512]; /* why the last test could not run; "" if it ran */
};

struct source_report {
    int64_t heard_ms;
    int64_t since_ms;                 /* time of the replica's newest point when this report arrived */
    int64_t pending_bytes;            /* bytes that the guest has written since `since_ms`; -1 if unknown */
    char address[GUEST_ADDRESS_SIZE]; /* the guest's IP address at this site; "" to keep its own */
};

/* These read the status file in the replica's directory `folder`. A missing or damaged file gives empty
 * values. */
void boot_test_result_read(struct boot_test_result *p, const char *folder);
void primary_site_report_read(struct source_report *w, const char *folder);
/* Write errors are ignored, because these files are only informational. */
void boot_test_result_write(const struct boot_test_result *p, const char *folder);
void primary_site_report_write(const struct source_report *w, const char *folder);
/* Deletes the boot test result, after the VM has failed over to this site. */
void boot_test_result_delete(const char *folder);

/* Convert to the JSON that `clusterctl replica` shows. The caller owns the result. */
struct json_object *boot_test_result_json(const struct boot_test_result *p);
struct json_object *primary_site_report_json(const struct source_report *w);

/* ---- statistics ---- */

/*
 * Statistics of a VM's replication. They are stored as `state.json` in the VM's spool
 * (docs/dev/data-formats.md), which `clusterctl replica list` reads on any node.
 */

struct replica_stats {
    int64_t point_ms; /* time of the newest complete point at the replica site */
    int64_t cycles_done, cycles_missed;
    /* The bytes sent and the duration, for the last cycle and as a mean per cycle. */
    int64_t last_bytes, last_ms, mean_bytes, mean_ms;
    int64_t pending_bytes;
    int64_t tried_ms;   /* missed cycles are counted up to this time */
    int64_t disk_bytes; /* total size of the disks at the newest point; 0 if unknown */
    int64_t line_rate;  /* bytes per second in the last cycle that sent 4 MiB or more; 0: none yet */
    int64_t copied_bytes, copy_bytes; /* during a full copy of the disks: bytes done, and bytes in all */
    /* The ID (tag) of the memory save for which the VM was paused when a cycle captured its disks. It
     * shows that the replica site has all disk writes for that save (H1). 0 if there was no such cycle. */
    int64_t still;
};

/* Reads a VM's replication statistics or, if `for_backup` is set, its backup statistics (`for_backup.json`).
 * Missing or damaged values are 0. */
void replica_stats_read(struct replica_stats *f, const char *folder, bool for_backup);
/* Write errors are ignored, because only statistics are lost. */
void replica_stats_write(const struct replica_stats *f, const char *folder, bool for_backup);
/* Records a successful cycle that ran from `begin_ms` until `now_ms`. */
void replica_stats_add_success(struct replica_stats *f, int64_t begin_ms, int64_t now_ms,
                               uint64_t bytes_sent);
/* Records a failed cycle. One missed cycle is counted for each replication interval (`cycle_interval_ms`)
 * that passes, however many retries fail within it. */
void replica_stats_add_failure(struct replica_stats *f, int64_t now_ms, uint32_t cycle_interval_ms);

#endif
