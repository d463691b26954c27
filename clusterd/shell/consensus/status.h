/*
 * status.h - explains why this node has no quorum: which nodes are missing, or what is wrong with this
 * host.
 */
#ifndef CLUSTERD_SHELL_STATUS_H
#define CLUSTERD_SHELL_STATUS_H

#include "shell/consensus/persist.h"

struct status {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct lease *lease;
    struct persist *persist;
    uint64_t look_ms;           /* when to check again why there is no quorum */
    char why[JOURNAL_TEXT_MAX]; /* the last logged reason for having no quorum */
    unsigned upgrade_looks;     /* consecutive checks that found the cluster waiting for its upgrade */
    bool spared;                /* status_log_disk_failure() has raised its alarm */
    char arbiter[TEXT_SIZE];    /* why qnetd cannot break the tie; may be empty */
};

/* Returns true if the cluster has an active coordinator, so that commands are accepted. Otherwise writes
 * the reason to `why`. */
bool status_has_quorum(const struct status *s, char *why, size_t size);
/* Returns the node's name, or "node 3" (written to `out`) if it is unknown. */
const char *status_node_name(const struct status *s, uint32_t id, char out[NAME_SIZE]);
/* Refuses with the reason and the remedy while the cluster awaits its upgrade (A13). */
int status_check_upgraded(const struct status *s, struct err *err);
/* Logs why there is no quorum, whenever the reason changes, and an upgrade that does not finish. */
void status_log_no_quorum(struct status *s);
uint64_t status_next_wakeup_ms(const struct status *s);
/* Raises an alarm if this host's journal is unwritable while its VMs keep running (S2). An operator must
 * fix the disk. */
void status_log_disk_failure(struct status *s);

#endif
