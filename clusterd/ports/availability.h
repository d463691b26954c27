/*
 * availability.h - what the shell tells the store about the availability of VMs, and what it reads back.
 *
 * The shell sends one note for each applied entry, followed by the notes of what the entry has changed. The
 * store ignores the entries that it already has, and joins the changes into spans of time.
 */
#ifndef CLUSTERD_PORTS_AVAILABILITY_H
#define CLUSTERD_PORTS_AVAILABILITY_H

#include <glib.h>

#include "common/availability.h"
#include "core/options.h"

/* The spans of one track of a VM follow each other. The numbers are stored. */
enum availability_track { TRACK_NAME, TRACK_STATE, TRACK_BACKUP, TRACK_REPLICA, TRACKS };

#define TRACK_BIT(track)     (1U << (track))
#define DOWNTIME_DETAIL_SIZE 128

/* The age of a VM's newest backup or replica. */
struct copy_age {
    enum { COPY_NONE, COPY_CURRENT, COPY_AGING, COPY_AGING_IF_ANY } trend; /* a current one does not age */
    int64_t ms;
};

struct availability_sample {
    char uuid[40];
    unsigned tracks; /* those that have changed */
    bool is_removed;
    char name[NAME_SIZE], tags[OPTION_TEXT_SIZE];
    enum availability_state state;
    enum downtime_cause cause;
    int64_t ago_ms;    /* the state began this long before the entry */
    bool has_survived; /* it was taken to be down with its node, but the same QEMU still runs */
    char node[NAME_SIZE], detail[DOWNTIME_DETAIL_SIZE];
    struct copy_age backup, replica;
};

struct availability_note {
    enum {
        NOTE_ENTRY,
        NOTE_BASELINE, /* like an entry, but earlier ones may be missing; a sample of every VM follows */
        NOTE_CURRENT,  /* this node knew all entries at time_ms */
        NOTE_GAP,      /* nobody has watched the VMs */
        NOTE_VM
    } kind;
    union {
        struct {
            uint64_t term, index;
            int64_t time_ms;
            int64_t step_ms;      /* of the clock, before this time */
            bool follows_failure; /* a baseline is needed because notes were lost */
        } at;
        struct {
            enum record_gap cause; /* GAP_CLUSTER_DOWN begins after the last NOTE_CURRENT at the earliest */
            int64_t begin_ms, end_ms;
        } gap;
        struct availability_sample vm;
    };
};

struct availability_span {
    enum availability_track track; /* TRACK_NAME or TRACK_STATE; a VM without such a span is up */
    int64_t begin_ms, end_ms;
    enum availability_state state;
    enum downtime_cause cause;
    char *name, *text; /* owned: the VM's name and tags, or the node and the detail of an outage */
    /* If `count` is not 0, this is a summary of so many outages, with their sum and their maximum. */
    int64_t count, ms, longest_ms;
};

struct availability_vm {
    char uuid[40], name[NAME_SIZE]; /* the latest name */
    bool is_removed;
    int64_t backup_age_ms, replica_age_ms; /* the greatest in the period; -1: there was none */
    unsigned spans;                        /* the next so many in the page */
};

struct availability_gap {
    int64_t begin_ms, end_ms;
    enum record_gap cause;
};

/* The record of some VMs, which takes the store a few milliseconds. */
struct availability_page {
    GArray *vms, *spans;
    GArray *gaps;     /* only in the first page */
    uint64_t more;    /* `after` for the next page, or 0 */
    int64_t known_ms; /* the end of the record */
    bool is_written;  /* false while the store waits for a baseline */
};

struct availability_query {
    int64_t since_ms, until_ms;
    uint64_t after;
    /* Is called exactly once, possibly before the read returns. The page is valid during the call. */
    void (*done)(void *ctx, int rc, const struct availability_page *page);
    void *ctx;
};

#endif
