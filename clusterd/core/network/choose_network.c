/* choose_network.c - chooses the network of a live migration, and its share of the bandwidth. */
#include "core/network/network.h"

#include <string.h>

/* ---- running migrations ---- */

static unsigned count_migrations_on_network(const struct state *s, const struct decisions *pending_decisions,
                                            const char *network, node_set source_or_target_nodes)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->jobs; i++) {
        const struct job *j = &s->job[i];

        n += strcmp(j->network, network) == 0 &&
             ((NODE_BIT(j->node) | NODE_BIT(j->to)) & source_or_target_nodes) != 0;
    }
    for (unsigned i = 0; pending_decisions != NULL && i < pending_decisions->n; i++) {
        const struct event *e = &pending_decisions->e[i];
        const char *taken = e->kind == EV_JOB && e->num == JOB_MIGRATE ? event_get(e, "network") : NULL;

        n += taken != NULL && strcmp(taken, network) == 0 &&
             ((NODE_BIT(e->node) | NODE_BIT(e->to)) & source_or_target_nodes) != 0;
    }
    return n;
}

/* ---- bandwidth limits ---- */

/* Converts a bandwidth limit from bytes/s to whole MiB/s, at least 1. Keeps 0, which means no limit. */
static unsigned limit_to_mib(uint64_t bytes)
{
    uint64_t mib = bytes / NETWORK_LIMIT_MIN;

    return bytes == 0 ? 0 : mib == 0 ? 1 : mib < UINT32_MAX ? (unsigned)mib : UINT32_MAX;
}

unsigned network_op_bandwidth_limit_mib(const struct state *s, const struct job *j)
{
    const struct op *o = state_op(s, j->op);

    return o != NULL ? limit_to_mib(o->limit) : 0;
}

/* Returns the job's limit on network n in MiB/s: an equal share of the network's limit, or the operation's
 * own limit if that is lower. */
static unsigned job_bandwidth_limit_mib(const struct state *s, const struct job *j, const struct network *n)
{
    unsigned moves =
        count_migrations_on_network(s, NULL, n->name, ~(node_set)0) + (strcmp(j->network, n->name) != 0);
    unsigned share = limit_to_mib(n->limit / (moves > 0 ? moves : 1)),
             own = network_op_bandwidth_limit_mib(s, j);

    return own == 0 || (share != 0 && share < own) ? share : own;
}

void network_record_on_op(struct state *s, uint64_t op, const char *network)
{
    struct op *o = state_op(s, op);

    if (o != NULL) {
        text_copy(o->network, sizeof o->network, network);
    }
}

/* ---- choosing the network ---- */

static bool network_is_up_on_node(const struct network *n, uint32_t node)
{
    return node != 0 && (n->up & NODE_BIT(node)) != 0;
}

unsigned network_list_migration_candidates(const struct state *s, const struct decisions *pending_decisions,
                                           uint32_t from, uint32_t to,
                                           const struct network *candidates[NETWORKS_KEPT])
{
    node_set ends = (from != 0 ? NODE_BIT(from) : 0) | (to != 0 ? NODE_BIT(to) : 0);
    unsigned load[NETWORKS_KEPT], n = 0;

    for (unsigned i = 0; i < s->networks; i++) {
        const struct network *net = s->network[i];
        unsigned at = n, moves;

        if ((net->roles & ROLE_MIGRATION) == 0 || !network_is_up_on_node(net, from) ||
            !network_is_up_on_node(net, to)) {
            continue;
        }
        moves = count_migrations_on_network(s, pending_decisions, net->name, ends);
        for (; at > 0 && (candidates[at - 1]->order > net->order ||
                          (candidates[at - 1]->order == net->order && load[at - 1] > moves));
             at--) {
            candidates[at] = candidates[at - 1];
            load[at] = load[at - 1];
        }
        candidates[at] = net;
        load[at] = moves;
        n++;
    }
    return n;
}

/* Returns the migration network with the lowest --order, and among those the first by name. Returns NULL
 * if there is none. */
static const struct network *preferred_network(const struct state *s)
{
    const struct network *best = NULL;

    for (unsigned i = 0; i < s->networks; i++) {
        const struct network *n = s->network[i];

        if ((n->roles & ROLE_MIGRATION) != 0 && (best == NULL || n->order < best->order)) {
            best = n;
        }
    }
    return best;
}

/* Writes why the preferred network n was not chosen. */
static void describe_why_network_skipped(const struct decide *d, const struct network *n, uint32_t from,
                                         uint32_t to, char out[TEXT_SIZE])
{
    uint32_t node = network_is_up_on_node(n, from) ? to : from;

    if (network_is_up_on_node(n, node)) {
        text_format(out, TEXT_SIZE, "network '%s' is busy with other migrations", n->name);
    } else if (n->address[node][0] == '\0') {
        text_format(out, TEXT_SIZE, "node '%s' has no address on network '%s'", decide_node_name(d, node),
                    n->name);
    } else {
        text_format(out, TEXT_SIZE, "network '%s' is down on node '%s'", n->name, decide_node_name(d, node));
    }
}

void network_choose_for_migration(struct decide *d, struct event *job)
{
    const struct network *way[NETWORKS_KEPT], *best = preferred_network(d->s);
    unsigned ways =
        best != NULL ? network_list_migration_candidates(d->s, d->out, job->node, job->to, way) : 0;
    size_t len = strlen(job->why);
    char why[TEXT_SIZE];

    if (best == NULL) {
        return; /* no migration network: use corosync's addresses */
    }
    if (ways > 0 && event_put(job, "network", way[0]->name) != 0) {
        d->rc = RC_NO_MEMORY;
    }
    describe_why_network_skipped(d, best, job->node, job->to, why);
    if (ways == 0) {
        text_format(job->why + len, sizeof job->why - len, "; using the corosync network because %s", why);
    } else if (way[0] != best) {
        text_format(job->why + len, sizeof job->why - len, "; using network '%s' because %s", way[0]->name,
                    why);
    } else {
        text_format(job->why + len, sizeof job->why - len,
                    "; using network '%s', the first available migration network", best->name);
    }
}

/* Returns the network that the job would get if it began now, or its current one, `current_network`, if that
 * is as good. */
static const char *best_network_for_job(const struct state *s, const struct job *j,
                                        const char *current_network)
{
    const struct network *way[NETWORKS_KEPT];
    node_set ends = NODE_BIT(j->node) | NODE_BIT(j->to);
    unsigned n = network_list_migration_candidates(s, NULL, j->node, j->to, way);

    for (unsigned i = 0; i < n && way[i]->order == way[0]->order; i++) {
        if (strcmp(way[i]->name, current_network) == 0 &&
            count_migrations_on_network(s, NULL, current_network, ends) <=
                count_migrations_on_network(s, NULL, way[0]->name, ends)) {
            return current_network;
        }
    }
    return n > 0 ? way[0]->name : "";
}

void networks_reassign_migrations(struct state *s)
{
    /* Reassign the newest job first, because it has the least data to resend. */
    for (unsigned i = LEGACY_BELOW(s, 7) ? 0 : s->jobs; i-- > 0;) {
        struct job *j = &s->job[i];
        char own[sizeof j->network];

        if (j->kind == JOB_MIGRATE) {
            memcpy(own, j->network, sizeof own);
            memset(j->network, 0, sizeof j->network); /* so that the job does not count itself */
            text_copy(j->network, sizeof j->network, best_network_for_job(s, j, own));
        }
    }
}

static void append_network(const struct state *s, const struct job *j, const struct network *n, char *out,
                           size_t size)
{
    size_t len = strlen(out);

    text_format(out + len, size - len, "%s%s=%s/%u", len > 0 ? " " : "", n->name, n->address[j->to],
                job_bandwidth_limit_mib(s, j, n));
}

void network_format_candidates(const struct state *s, const struct job *j, char *out, size_t size)
{
    const struct network *way[NETWORKS_KEPT];
    unsigned n = network_list_migration_candidates(s, NULL, j->node, j->to, way);

    out[0] = '\0';
    for (unsigned pass = 0; pass < 2; pass++) {
        for (unsigned i = 0; i < n; i++) {
            if ((strcmp(way[i]->name, j->network) == 0) == (pass == 0)) {
                append_network(s, j, way[i], out, size);
            }
        }
    }
}
