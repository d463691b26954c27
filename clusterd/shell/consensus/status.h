/* status.h - why there is no open term, for people: who is missing, or what ails this host. */
#ifndef CLUSTERD_SHELL_STATUS_H
#define CLUSTERD_SHELL_STATUS_H

#include "shell/consensus/persist.h"

struct status {
    struct base *base;
    struct replica *replica;
    struct presence *presence;
    struct lease *lease;
    struct persist *persist;
    uint64_t look_ms;           /* whom this node waits for is looked at again then, … */
    char why[JOURNAL_TEXT_MAX]; /* … and was said so last */
    bool spared;                /* the alarm was given */
    char arbiter[TEXT_SIZE];    /* why the quorum device's vote does not help here; empty: nothing of it */
};

/* True while commands can be taken here: an open term that was heard lately. why says what is missing. */
bool status_quorate(const struct status *s, char *why, size_t size);
/* "node 3" where the name is not known; out may hold it. */
const char *status_node_name(const struct status *s, uint32_t id, char out[NAME_SIZE]);
/* A minority that waits says for whom, once for each answer. */
void status_log_waits(struct status *s);
uint64_t status_next_ms(const struct status *s);
/* S2: VMs run on though this host's disk fails. Here an operator has to do something about it. */
void status_log_spared(struct status *s);

#endif
