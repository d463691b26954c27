/* view_drill.c - builds the JSON report of a drill. */
#include "service/view_impl.h"

#include "core/fence/lock_release.h"
#include "core/rolling/drill.h"

static void put_measured(struct json_object *o, const char *key, uint32_t ms, bool is_measured)
{
    view_put(o, key, is_measured ? json_object_new_int64(ms) : NULL);
}

static void put_times(struct json_object *o, const struct drill_times *t)
{
    put_measured(o, "detection_ms", t->detection_ms, t->detection_ms != 0);
    put_measured(o, "fence_ms", t->fence_ms, t->fence_ms != 0);
    put_measured(o, "restart_ms", t->restart_ms, t->restart_ms != 0);
    put_measured(o, "live_ms", t->live_ms, t->live_ms != 0);
    put_measured(o, "live_downtime_ms", t->live_downtime_ms, t->live_ms != 0);
    put_measured(o, "quick_ms", t->quick_ms, t->quick_ms != 0);
    put_measured(o, "quick_downtime_ms", t->quick_downtime_ms, t->quick_ms != 0);
}

static const char *host_result(const struct rolling *u, const struct op *op, uint32_t id)
{
    return (u->done & NODE_BIT(id)) != 0 ? "passed" : u->node == id ? op_state_key(op->state) : "untested";
}

/* A server also accepts a release that has no effect, so only the canary's restart shows that it has worked.
 */
static struct json_object *lock_release_to_json(const struct rolling *u, const struct node *n,
                                                const struct drill_times *times)
{
    uint64_t loss = n->locks.loss != 0 ? n->locks.loss : n->loss; /* a skipped release records none */
    bool is_of_this_drill = times->fence_ms != 0 && loss > u->op && loss <= u->step_index;
    bool accepted = n->locks.state == RELEASE_DONE && !n->locks.delayed_vm;
    char text[TEXT_SIZE];
    struct json_object *o;

    if (!is_of_this_drill || n->locks.state == RELEASE_NONE || (accepted && times->restart_ms == 0)) {
        return NULL;
    }
    o = json_object_new_object();
    view_put_bool(o, "worked", accepted);
    view_put_text(o, "text", lock_release_describe(n, text));
    return o;
}

static struct json_object *host_to_json(const struct view *v, const struct op *op, const struct node *n)
{
    static const struct drill_times none;
    const struct rolling *u = &v->s->rolling;
    bool passed = (u->done & NODE_BIT(n->id)) != 0;
    const struct drill_times *times = passed ? &n->drill.times : u->node == n->id ? &u->drill.times : &none;
    struct json_object *o = json_object_new_object();

    view_put_text(o, "node", n->name);
    view_put_text(o, "result", host_result(u, op, n->id));
    view_put_time(o, "passed", passed ? n->drill.passed_ms : 0);
    put_times(o, times);
    view_put(o, "lock_release", lock_release_to_json(u, n, times));
    return o;
}

struct json_object *view_drill(const struct view *v, const struct op *op)
{
    const struct rolling *u = &v->s->rolling;
    struct json_object *o = json_object_new_object(), *results = json_object_new_array();

    for (node_set left = u->hosts; left != 0; left &= left - 1) {
        append_json(results, host_to_json(v, op, &v->s->node[node_set_first(left)]));
    }
    view_put_text(o, "cluster", v->cluster);
    view_put_text(o, "step", rolling_table[u->step].word);
    view_put_bool(o, "paused", u->paused);
    view_put_time(o, "until", u->until_ms);
    view_put_text(o, "volume", u->drill.volume);
    view_put(o, "results", results);
    return o;
}
