/* availability.h - the availability report: made from the pages of a node's record, and printed. */
#ifndef CLI_VIEW_AVAILABILITY_H
#define CLI_VIEW_AVAILABILITY_H

#include <glib.h>

#include "common/availability.h"
#include "common/json_access.h"
#include "common/units.h"

#define AVAILABILITY_ABSENT AVAILABILITY_STATES /* the VM did not exist, or no VM had the tag */

/* A time in one state. Its texts belong to the report. */
struct stretch {
    int64_t begin_ms, end_ms;
    enum availability_state state;
    enum downtime_cause cause;
    const char *vm, *node, *detail;
    int64_t ms;         /* without the gaps in it */
    int64_t count;      /* above 1, this summarizes so many outages */
    int64_t longest_ms; /* of these */
    bool is_ongoing;
};

struct report_gap {
    int64_t begin_ms, end_ms;
    enum record_gap cause;
    int64_t before_ms; /* the length of all earlier gaps */
};

/* The figures of a VM or a tag. */
struct figures {
    const char *name;
    const char *uuid; /* NULL for a tag */
    bool is_removed;
    GPtrArray *related; /* a VM's former names, or a tag's VMs */
    int64_t ms[AVAILABILITY_STATES];
    int64_t unplanned_outages;
    int64_t longest_recovery_ms, backup_age_ms, replica_age_ms; /* -1: there was none */
    bool is_approximate;
    GArray *outages, *periods; /* of struct stretch, oldest first; a period is off, unknown or absent */
    GArray *edges;             /* until the report is finished */
};

struct availability_report {
    const char *cluster, *node;
    const char *tag; /* NULL: all VMs */
    int64_t since_ms, until_ms;
    GArray *gaps;          /* of struct report_gap, in order and without overlaps */
    GPtrArray *tags, *vms; /* of struct figures, by name once the report is finished */
    GHashTable *tags_by_name;
    GPtrArray *spans; /* arrays of struct stretch */
    GStringChunk *texts;
};

/* ---- availability.c ---- */

void availability_report_init(struct availability_report *r, int64_t since_ms, const char *tag);
void availability_report_clear(struct availability_report *r);
/* Adds an answer to the request "availability". The first one sets the end of the period. */
void availability_report_add_page(struct availability_report *r, struct json_object *page);
void availability_report_finish(struct availability_report *r);

/* ---- availability_text.c ---- */

#define FIGURE_COLUMNS 8
extern const char *const figure_headings[FIGURE_COLUMNS];

/* In thousandths of a percent, rounded down. -1 if there is no time that counts. */
int64_t figures_get_percentage(const struct figures *f);
struct unit_text figures_format(const struct figures *f, unsigned column);
/* Such as "removed", or "". The caller frees it. */
char *figures_describe_name(const struct figures *f);
/* The caller frees it. */
char *outage_describe_cause(const struct stretch *outage);
const char *downtime_cause_key(enum downtime_cause cause);
const char *downtime_cause_text(enum downtime_cause cause);
const char *record_gap_key(enum record_gap cause);
const char *record_gap_text(enum record_gap cause);
const char *availability_state_key(enum availability_state state);
/* The date and time in the local time zone. */
struct unit_text availability_format_time(int64_t ms);
void availability_print(const struct availability_report *r);

/* ---- availability_json.c, availability_html.c; the caller owns the results ---- */

/* With `is_only_printed`, which is much faster, the lists of outages cannot be read from the document. */
struct json_object *availability_to_json(const struct availability_report *r, bool is_only_printed);
GString *availability_to_html(const struct availability_report *r);

#endif
