#include "service/view_cold_start.h"

#include <glib.h>

#include "core/state_edit.h"
#include "service/view_impl.h"

struct voters {
    node_set with_vote, without_vote;
    bool witness;
};

/* A node that has never joined has no vote, and does not count as a host. */
static struct voters find_voters(const struct view *v)
{
    const struct journal_members *members = journal_members(v->journal);
    struct voters found = {0};

    for (const struct journal_member *m = members->v; m < members->v + members->n; m++) {
        if (m->kind == JOURNAL_NODE && (m->votes > 0 || state_node(v->s, m->node) != NULL)) {
            *(m->votes > 0 ? &found.with_vote : &found.without_vote) |= NODE_BIT(m->node);
        }
        found.witness = found.witness || (m->kind == JOURNAL_WITNESS && m->votes > 0);
    }
    return found;
}

void view_describe_cold_start(const struct view *v, char out[COLD_START_TEXT_SIZE])
{
    const struct voters voters = v->journal != NULL ? find_voters(v) : (struct voters){0};
    const int with_vote = __builtin_popcountll(voters.with_vote),
              without_vote = __builtin_popcountll(voters.without_vote);
    const int votes = with_vote + voters.witness, needed = votes / 2 + 1;
    char names[400], count[32] = "";

    out[0] = '\0';
    if ((with_vote + without_vote) / 2 + 1 - without_vote >= needed) {
        return;
    }
    if (needed < votes) {
        text_format(count, sizeof count, "any %d of ", needed);
    }
    text_format(out, COLD_START_TEXT_SIZE, "to start, the cluster needs %s%s%s", count,
                view_names_text(v, voters.with_vote, names, sizeof names),
                voters.witness ? ", the witness" : "");
    if (without_vote > 0) {
        text_append(out, COLD_START_TEXT_SIZE, "; %s %s",
                    view_names_text(v, voters.without_vote, names, sizeof names),
                    without_vote == 1 ? "has no vote until it has rejoined"
                                      : "have no vote until they have rejoined");
    }
}

/* Returns a present node whose journal is newer than this node's, or NULL. */
static const struct node *find_node_ahead(const struct view *v)
{
    g_autofree struct journal_status *j = g_new(struct journal_status, 1);

    journal_status(v->journal, j);
    for (const struct journal_peer_status *p = j->peers; p < j->peers + j->n_peers; p++) {
        if (p->member.kind == JOURNAL_NODE && p->present && p->ahead) {
            return state_node(v->s, p->member.node);
        }
    }
    return NULL;
}

bool view_advise_on_cold_start(const struct view *v, char out[COLD_START_TEXT_SIZE])
{
    const struct node *ahead;

    if (v->journal == NULL || journal_heard_ms(v->journal) != 0) {
        return false;
    }
    view_describe_cold_start(v, out);
    ahead = find_node_ahead(v);
    if (ahead != NULL && out[0] == '\0') {
        text_format(
            out, COLD_START_TEXT_SIZE,
            "the votes may have changed while this host was off; to see which hosts are needed, run on %s: "
            "clusterctl status",
            ahead->name);
    }
    return out[0] != '\0';
}
