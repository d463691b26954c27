/* serve_witness.c - handles requests to add and remove the disk witness (A12). `quorum` shows its status. */
#include "service/handler.h"

#include <stdlib.h>

static int handle_witness_add(struct call *c, struct json_object **result)
{
    (void)result;
    if ((arg_text(c, "volume") != NULL) == (arg_text(c, "path") != NULL)) {
        (void)err_set(c->err, RC_USAGE, "a witness needs either a volume or a device, but not both");
        return RC_USAGE;
    }
    if (c->ctx->shell != NULL && shell_has_arbiter(c->ctx->shell)) {
        (void)err_set(c->err, RC_REFUSED,
                      "corosync already uses a quorum device (corosync-qnetd) as its tie-breaker");
        err_hint(c->err, "to switch to a witness, remove the 'device' section from corosync.conf on every "
                         "node; then restart corosync and clusterd, one node at a time");
        return RC_REFUSED;
    }
    if (arg_text(c, "volume") != NULL) {
        return fill_subject(c, result);
    }
    return fill_word(c, "path");
}

/* Returns true if the present nodes have no majority without the witness. In that case the journal would
 * refuse to remove the witness's vote (A9). */
static bool witness_vote_is_needed(const struct view *v)
{
    struct journal_status *j = calloc(1, sizeof *j);
    unsigned nodes = 0, here = 0;
    bool needed;

    if (j == NULL || v->journal == NULL) {
        free(j);
        return false;
    }
    journal_status(v->journal, j);
    for (size_t i = 0; i < j->n_peers; i++) {
        const struct journal_peer_status *p = &j->peers[i];

        nodes += p->member.kind == JOURNAL_NODE ? p->member.votes : 0;
        here += p->member.kind == JOURNAL_NODE && p->present ? p->member.votes : 0;
    }
    needed = 2 * here <= nodes;
    free(j);
    return needed;
}

static int handle_witness_remove(struct call *c, struct json_object **result)
{
    (void)result;
    if (c->view.s->witness.index != 0 && witness_vote_is_needed(&c->view)) {
        (void)err_set(c->err, RC_REFUSED, "the cluster would lose quorum without the witness's vote");
        err_hint(c->err, "start the missing nodes first; to list them: clusterctl quorum");
        return RC_REFUSED;
    }
    return 0;
}

static int handle_witness_set(struct call *c, struct json_object **result)
{
    (void)result;
    if (json_object_object_length(arg_get(c, "set")) != 1 || get_json(arg_get(c, "set"), "zone") == NULL) {
        return err_set(c->err, RC_USAGE, "the witness has only one setting: zone=NAME|none");
    }
    return fill_pairs(c, "set", "");
}

const struct handler witness_handlers[] = {
    {"quorum witness add", EV_CMD_WITNESS_ADD, handle_witness_add},
    {"quorum witness remove", EV_CMD_WITNESS_REMOVE, handle_witness_remove},
    {"quorum witness set", EV_CMD_WITNESS_SET, handle_witness_set},
    {.name = NULL},
};
