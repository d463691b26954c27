#include "shell/consensus/status.h"

#include "core/upgrade.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAITS_MS 2000

const char *status_node_name(const struct status *s, uint32_t id, char out[NAME_SIZE])
{
    const struct node *n = state_node(s->local->st, id);

    if (n != NULL) {
        return n->name;
    }
    if (id == JOURNAL_WITNESS_ID) {
        return "the witness";
    }
    (void)snprintf(out, NAME_SIZE, "node %u", id);
    return out;
}

static void describe_missing_votes(const struct status *s, const struct journal_status *j, char *why,
                                   size_t size)
{
    const char *between = "; waiting for ";
    char name[NAME_SIZE];
    size_t at;

    if (!j->missing || j->stopped[0] != '\0') {
        (void)snprintf(why, size, "%s", j->stopped[0] ? j->stopped : j->why);
        return;
    }
    at = (size_t)snprintf(why, size, "only %u of %u votes available, %u needed", j->counted_votes, j->votes,
                          j->quorum);
    for (size_t i = 0; i < j->n_peers && at < size; i++) {
        if (j->peers[i].member.votes > 0 && !j->peers[i].counted && !j->peers[i].anew) {
            at += (size_t)snprintf(why + at, size - at, "%s%s%s", between,
                                   status_node_name(s, j->peers[i].member.node, name),
                                   j->peers[i].disk.is_hung ? " (its system disk hangs)" : "");
            between = ", ";
        }
    }
    for (size_t i = 0; i < j->n_peers && at < size; i++) {
        if (j->peers[i].member.votes > 0 &&
            j->peers[i].anew) { /* waiting does not help for a node that lost its journal */
            at += (size_t)snprintf(why + at, size - at, "; %s has lost its journal and cannot vote",
                                   status_node_name(s, j->peers[i].member.node, name));
        }
    }
}

static void append_arbiter_reason(const struct status *s, char *why, size_t size)
{
    size_t at = strlen(why);

    if (s->arbiter[0] != '\0') {
        (void)snprintf(why + at, size - at, "; %s", s->arbiter);
    }
}

bool status_has_quorum(const struct status *s, char *why, size_t size)
{
    struct journal_status *status;

    why[0] = '\0';
    if (journal_is_open(s->local->j) && s->local->st->term != 0 && !s->base->failed) {
        return true;
    }
    if (s->persist->error[0] != '\0') {
        snprintf(why, size, "%s%s", s->persist->error,
                 lease_relies_on_corosync_ring(s->lease)
                     ? "; VMs on this node keep running as long as corosync has "
                       "quorum, but cannot be managed until the journal is usable again"
                     : "");
        return false;
    }
    if (local_state_self_is_removed(s->local)) {
        snprintf(why, size, "this host was removed from the cluster");
        return false;
    }
    if (s->presence->ring == 0) {
        snprintf(why, size, "corosync is not responding on this host");
        return false;
    }
    if (presence_corosync_delivery_is_stuck(s->presence)) {
        snprintf(why, size,
                 "corosync has quorum but delivers no messages; check that the nodelist in "
                 "/etc/corosync/corosync.conf is the same on all nodes, and that no link drops large "
                 "packets");
        return false;
    }
    status = malloc(sizeof *status);
    if (status != NULL) {
        journal_status(s->local->j, status);
        describe_missing_votes(s, status, why, size);
        free(status);
        append_arbiter_reason(s, why, size);
    }
    return false;
}

int status_check_upgraded(const struct status *s, struct err *err)
{
    struct world w;

    if (!state_awaits_upgrade(s->local->st)) {
        return 0;
    }
    presence_get_cluster_health(s->presence, &w);
    return upgrade_describe_wait(s->local->st, &w, err);
}

/* The first check is not logged, because every new cluster awaits its upgrade for a moment. */
static void log_unfinished_upgrade(struct status *s)
{
    struct err err = ERR_INIT;

    s->upgrade_looks = status_check_upgraded(s, &err) != 0 ? s->upgrade_looks + 1 : 0;
    if (s->upgrade_looks == 2) {
        base_log(s->base, LOG_L_ERROR, "alarm: %s; %s", err.msg, err.hint);
    }
}

void status_log_no_quorum(struct status *s)
{
    char why[JOURNAL_TEXT_MAX];

    if (s->base->now < s->look_ms) {
        return;
    }
    s->look_ms = s->base->now + WAITS_MS;
    if (status_has_quorum(s, why, sizeof why)) {
        s->why[0] = '\0';
        log_unfinished_upgrade(s);
    } else if (strcmp(why, s->why) != 0) {
        memcpy(s->why, why, sizeof why);
        base_log(s->base, LOG_L_NOTICE, "no quorum: %s", why);
    }
}

uint64_t status_next_wakeup_ms(const struct status *s)
{
    return journal_is_open(s->local->j) ? NEVER : s->look_ms;
}

void status_log_disk_failure(struct status *s)
{
    bool spared = s->persist->error[0] != '\0' && lease_relies_on_corosync_ring(s->lease);
    char why[sizeof s->persist->error + 200];

    if (spared && !s->spared && !status_has_quorum(s, why, sizeof why)) {
        base_log(s->base, LOG_L_ERROR, "alarm: %s", why);
    }
    s->spared = spared;
}
