/* trail.h - the audit trail: one row for each entry that is applied, with what it was about, and the log's
 * line. */
#ifndef CLUSTERD_SHELL_TRAIL_H
#define CLUSTERD_SHELL_TRAIL_H

#include "shell/base/local_state.h"

struct trail {
    struct base *base;
    struct replica *replica;
    uint64_t trim_ms; /* the next time that old rows are dropped */
};

void trail_init(struct trail *t, struct base *base, struct replica *replica);
/* What the entry is about has to be looked up before it is applied: it may be what ends it. */
void trail_begin(const struct trail *t, const struct event *e, struct history_row *row);
void trail_end(struct trail *t, const struct event *e, const struct journal_entry *entry,
               const struct applied *a, struct history_row *row);
/* Drops old rows, now and then. */
void trail_trim(struct trail *t);
/* Why it cannot be written on this node; NULL: it can. */
const char *trail_error(const struct trail *t);

#endif
