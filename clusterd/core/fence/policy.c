#include "core/fence/policy.h"

#include "core/fence/disk_fence.h"

bool node_is_out_of_service(const struct state *s, uint32_t node)
{
    const struct node *n = state_node(s, node);

    return n == NULL || n->state == NODE_OFFLINE || n->stopped ||
           (n->state == NODE_UNCLEAN && n->armed_ms == 0);
}

static bool is_last_node_in_service(const struct state *s, uint32_t node)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (id != node && !node_is_out_of_service(s, id)) {
            return false;
        }
    }
    return s->node[node].state == NODE_ONLINE || s->node[node].state == NODE_JOINING;
}

bool node_is_timed_by_disk_fence(const struct state *s, uint32_t node)
{
    bool last_node_keeps = !LEGACY_BELOW(s, 9) && s->opt.no_quorum == NO_QUORUM_KEEP; /* K7 */

    return node_has_disk_fence(s, node) && !(last_node_keeps && is_last_node_in_service(s, node));
}

bool node_is_timed(const struct state *s, const struct node *n)
{
    return n->armed_ms != 0 || node_is_timed_by_disk_fence(s, n->id);
}

static struct node_policy current_policy(const struct state *s, const struct node *n)
{
    bool keeps = s->opt.no_quorum == NO_QUORUM_KEEP;
    bool never_stops = keeps && !node_is_timed_by_disk_fence(s, n->id);

    return (struct node_policy){.keeps = keeps,
                                .stop_ms = never_stops ? NEVER_STOPS : s->opt.no_quorum_timeout_ms};
}

bool node_might_keep_vms(const struct state *s, const struct node *n)
{
    return s->opt.no_quorum == NO_QUORUM_KEEP || n->earlier.keeps;
}

uint32_t node_max_stop_ms(const struct state *s, const struct node *n)
{
    uint32_t current_ms = current_policy(s, n).stop_ms;

    return current_ms > n->earlier.stop_ms ? current_ms : n->earlier.stop_ms;
}

void policies_capture(const struct state *s, struct policies *out)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        out->of[id] = n != NULL ? current_policy(s, n) : (struct node_policy){0};
    }
}

static void remember_if_lenient(struct apply *a, struct node *n, struct node_policy before)
{
    struct node_policy now = current_policy(a->s, n);
    bool drops_keep = before.keeps && !now.keeps;

    if (!drops_keep && before.stop_ms <= now.stop_ms) {
        return;
    }
    n->earlier.keeps = n->earlier.keeps || before.keeps;
    n->earlier.stop_ms = before.stop_ms > n->earlier.stop_ms ? before.stop_ms : n->earlier.stop_ms;
    n->earlier.replaced = a->index;
}

void policies_remember_lenient(struct apply *a, const struct policies *before)
{
    for (uint32_t id = 1; id <= NODES_MAX && !LEGACY_BELOW(a->s, 8); id++) {
        if (state_node(a->s, id) != NULL) {
            remember_if_lenient(a, &a->s->node[id], before->of[id]);
        }
    }
}

int apply_node_policy_acknowledged(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);

    if (n == NULL || a->e->origin != n->id || a->e->index < n->earlier.replaced) {
        return reject(a, RC_REFUSED,
                      "node %u has acknowledged settings for a loss of quorum that have changed again (K2)",
                      a->e->node);
    }
    n->earlier = (struct node_policy){0};
    a->out->routine = true;
    return 0;
}
