/* nodes.c - follows a node from its loss until it is confirmed off or rejoins. */
#include "recoveries/impl.h"

#include "core/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TOGETHER_MS 5000 /* VMs that are found stopped within this time have stopped for the same reason */

static struct recovery *add_node_recovery(struct recoveries *r, const char *node, const struct row *e)
{
    return recoveries_known_node(r, node)->loss = recoveries_add(r, node, e);
}

static struct recovery *find_latest_node_loss(struct recoveries *r, const char *node)
{
    return recoveries_known_node(r, node)->loss;
}

static void record_node_lost(struct recoveries *r, const struct row *e, const char *why)
{
    struct recovery *v = find_latest_node_loss(r, e->node);

    /* Start a new recovery, unless one is already open because the node's clusterd failed first. */
    if (v == NULL || v->how != HOW_OPEN) {
        v = add_node_recovery(r, e->node, e);
        v->heard_ms =
            row_has_field(e, "silent_ms") ? e->ms - strtoll(row_field(e, "silent_ms", ""), NULL, 10) : 0;
        vms_add_interrupted_starts(r, v);
    }
    recovery_copy_reason(v->why, why);
}

/* Records that the node is confirmed off, so no VM runs there any more. */
static void record_node_confirmed_off(struct recoveries *r, const struct row *e, const char *node,
                                      enum recovery_how how)
{
    struct recovery *v = find_latest_node_loss(r, node);
    struct known_node *n = recoveries_known_node(r, node);

    n->down_ms = e->ms;
    n->how = how;
    if (v != NULL && v->how == HOW_OPEN) {
        v->how = how;
        v->confirmed_ms = e->ms;
        v->confirmed_index = e->index;
    }
}

static void record_node_up(struct recoveries *r, const struct row *e)
{
    struct recovery *v = find_latest_node_loss(r, e->node);
    struct known_node *n = recoveries_known_node(r, e->node);

    n->was_lost = row_has_field(e, "was_lost");
    if (!row_has_field(e, "same_boot")) {
        n->up_ms = e->ms;
    }
    if (v != NULL && v->how == HOW_OPEN) {
        v->how = HOW_RETURNED;
        v->confirmed_index = e->index;
        v->confirmed_ms = e->ms;
        (void)g_strlcpy(v->off_by, row_field(e, "off_by", ""), sizeof v->off_by);
    }
    if (v != NULL && v->back_ms == 0) {
        v->back_ms = e->ms;
    }
}

static void record_fencing_begin(struct recoveries *r, const struct row *e)
{
    struct recovery *v = find_latest_node_loss(r, row_field(e, "fenced_node", e->node));

    if (v != NULL && v->how == HOW_OPEN) {
        v->fences++;
        v->fence_ms = e->ms;
        (void)g_strlcpy(v->by, row_field(e, "device", ""), NAME_SIZE);
        (void)g_strlcpy(v->from, row_field(e, "agent_node", ""), NAME_SIZE);
    }
}

/* Returns the recovery of the lost node that a fencing result belongs to, or NULL. `fence_device` is the
 * fence device, and `agent_node` is the node that ran its agent. LEGACY: rows of 0.1.0 name only these two,
 * so the oldest unconfirmed loss that matches both is chosen. */
static struct recovery *find_loss_for_fence_result(struct recoveries *r, const struct row *e,
                                                   const char *fence_device, const char *agent_node)
{
    /* Use e->node only if it differs from `agent_node`: in those rows, it is the node that ran
     * the fence agent, not the fenced node. */
    if (e->node[0] != '\0' && strcmp(e->node, agent_node) != 0) {
        return find_latest_node_loss(r, e->node);
    }
    if (row_has_field(e, "fenced_node")) {
        return find_latest_node_loss(r, row_field(e, "fenced_node", ""));
    }
    for (guint i = 0; i < r->all->len; i++) {
        struct recovery *v = r->all->pdata[i];

        if (v->how == HOW_OPEN && strcmp(v->by, fence_device) == 0 && strcmp(v->from, agent_node) == 0) {
            return v;
        }
    }
    return NULL;
}

static void record_fencing_result(struct recoveries *r, const struct row *e)
{
    const char *by = row_field(e, "device", ""), *from = row_field(e, "agent_node", "");
    struct recovery *v = find_loss_for_fence_result(r, e, by, from);

    if (v == NULL || v->how != HOW_OPEN ||
        strcmp(v->by, by) != 0) { /* ignore a result that belongs to an earlier loss of the node */
        return;
    }
    v->by[0] = '\0';
    if (row_has_field(e, "failed")) {
        (void)snprintf(v->error, sizeof v->error, "device '%.63s' from node '%.63s': %.220s", by, from,
                       row_field(e, "detail", "no reason given"));
    } else if (!row_has_field(e, "still_lost")) {
        record_node_confirmed_off(r, e, v->node, HOW_FENCED);
    }
}

/* A node that a forced quorum evicts has no row for its loss. */
void nodes_record_declared_off(struct recoveries *r, const struct row *e)
{
    const char *by = row_field(e, "off_by", ""), *names = row_field(e, "off_nodes", "");
    bool by_operator = strcmp(by, "operator") == 0 || strcmp(by, "forced-quorum") == 0;
    bool at_start = strcmp(by, "power-status") == 0 || strcmp(by, "forced-quorum") == 0;
    char name[NAME_SIZE];

    while (strcmp(by, "reboot") != 0 && list_next(&names, name)) {
        struct recovery *v = find_latest_node_loss(r, name);

        if (v == NULL && (r->cut || r->gap_ms != 0) && !at_start) {
            continue; /* the row of its loss is missing */
        }
        if (v == NULL || v->how != HOW_OPEN) {
            v = add_node_recovery(r, name, e);
            v->unseen = true;
            (void)g_strlcpy(v->why, "the node was absent when the cluster got quorum", sizeof v->why);
        }
        (void)g_strlcpy(v->off_by, by, sizeof v->off_by);
        record_node_confirmed_off(r, e, name,
                                  by_operator                       ? HOW_OPERATOR
                                  : strcmp(by, "power-status") == 0 ? HOW_OFF
                                                                    : HOW_FENCED);
    }
}

struct recovery *nodes_add_undetected_loss(struct recoveries *r, const struct row *e)
{
    const struct known_node *n = recoveries_known_node(r, e->node);
    struct recovery *v = add_node_recovery(r, e->node, e);

    recovery_copy_reason(
        v->why,
        "no other node detected the failure: either all nodes were down, or the node came back immediately");
    v->unseen = true;
    v->how = n->down_ms > n->up_ms ? n->how : HOW_RETURNED;
    v->lost_ms = v->confirmed_ms = n->down_ms > n->up_ms ? n->down_ms : n->up_ms;
    v->back_ms = n->down_ms > n->up_ms ? 0 : n->up_ms;
    v->confirmed_index = e->index;
    return v;
}

struct recovery *nodes_find_or_add_unseen_stop(struct recoveries *r, const struct row *e, const char *why)
{
    const struct recovered *last = recoveries_known_vm(r, e->vm)->last;
    struct recovery *v = find_latest_node_loss(r, e->node);

    if (v == NULL || v->how != HOW_ENDED || e->ms - v->lost_ms > TOGETHER_MS ||
        (last != NULL && last->recovery == v)) {
        v = add_node_recovery(r, e->node, e);
        recovery_copy_reason(v->why, why);
        v->unseen = true;
        v->confirmed_ms = e->ms;
        v->how = HOW_ENDED;
    }
    return v;
}

void nodes_record_fencing(struct recoveries *r, const struct row *e)
{
    if (strcmp(e->kind, "job") == 0) {
        record_fencing_begin(r, e);
    } else {
        record_fencing_result(r, e);
    }
}

void nodes_record_row(struct recoveries *r, const struct row *e)
{
    if (strcmp(e->kind, "node-lost") == 0) {
        record_node_lost(r, e, row_field(e, "detail", ""));
    } else if (strcmp(e->kind, "node-fence") == 0) {
        record_node_lost(r, e, "an operator requested fencing of the node");
    } else if (strcmp(e->kind, "node-up") == 0) {
        record_node_up(r, e);
    } else if (strcmp(e->kind, "node-confirmed-down") == 0) {
        record_node_confirmed_off(r, e, e->node, row_has_field(e, "by_devices") ? HOW_OFF : HOW_OPERATOR);
    }
}
