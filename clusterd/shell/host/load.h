/* load.h - samples this host's load, multicasts it, and collects the samples of all nodes (core/load/load.h).
 */
#ifndef CLUSTERD_SHELL_LOAD_H
#define CLUSTERD_SHELL_LOAD_H

#include "shell/host/load_counters.h"
#include "shell/base/outbox.h"
#include "shell/host/probe.h"

struct load_watch {
    struct base *base;
    struct local_state *local;
    struct outbox *outbox;
    struct runs *runs;
    struct loads table;
    node_set measured; /* the nodes with a current sample, at the last call of load_has_expired_sample() */
    struct load_counters counters; /* from the last reading */
    uint64_t read_ms;              /* when the last reading began */
    bool failing;
    bool is_starved; /* programs cannot start on this host, or take far too long */
};

extern const struct probe load_probe;

/* Sets the current monotonic and wall clock time in w->table, which holds the load samples of all nodes. */
void load_update_table_clocks(struct load_watch *w);
/* Whether a node's load has become unknown since the last call. */
bool load_has_expired_sample(struct load_watch *w);
/* Returns what this host has run out of, as bits of enum health_problem. */
unsigned load_exhausted_resources(const struct load_watch *w);
/* Handles a SHELL_LOAD message. Returns false if it is malformed. */
bool load_on_message(struct load_watch *w, uint32_t from, struct rd *r);

#endif
