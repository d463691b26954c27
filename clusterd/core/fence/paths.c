#include "core/fence/paths.h"

bool path_report_is_news(const struct fence_device *f, uint32_t node, bool multipath, bool lacks_key)
{
    node_set bit = NODE_BIT(node);

    if (multipath != ((f->multipath & bit) != 0)) {
        return true;
    }
    return lacks_key ? (f->repair_due & bit) == 0 : ((f->repair_due | f->unrepaired) & bit) != 0;
}

node_set paths_nodes_with_stuck_repair(const struct fence_device *f)
{
    return f->registering & f->unrepaired;
}

static void clear_failure(struct fence_device *f, uint32_t node)
{
    f->unrepaired &= ~NODE_BIT(node);
    if (f->unrepaired == 0) {
        text_copy(f->path_error, sizeof f->path_error, "");
    }
}

static void record_failure(struct apply *a, struct fence_device *f, uint32_t node, const char *error)
{
    f->unrepaired |= NODE_BIT(node);
    text_format(f->path_error, sizeof f->path_error, "node '%s': %.300s", a->s->node[node].name, error);
}

int apply_path_report(struct apply *a)
{
    const struct event *e = a->e;
    struct fence_device *f = state_fence(a->s, e->subject);
    node_set bit = state_node(a->s, e->node) != NULL && e->node == e->origin ? NODE_BIT(e->node) : 0;

    if (f == NULL || (f->keyed & bit) == 0 || e->index < f->added) {
        return reject(a, RC_REFUSED, "the check of node %u's paths for fence device '%s' is out of date",
                      e->node, e->subject);
    }
    f->multipath = e->num != 0 ? f->multipath | bit : f->multipath & ~bit;
    f->repair_due = e->text != NULL ? f->repair_due | bit : f->repair_due & ~bit;
    if (e->text == NULL && (f->registering & bit) == 0) {
        clear_failure(f, e->node);
    }
    return 0;
}

int paths_begin_job(struct apply *a, struct fence_device *f)
{
    node_set bit = NODE_BIT(a->e->node);

    if (a->s->level < PATHS_LEVEL) {
        return 0;
    }
    if ((a->e->flags & EVF_REPAIR) != 0 && (f->keyed & bit) == 0) {
        return reject(a, RC_REFUSED, "node '%s' cannot repair a path before it has registered its key (D20)",
                      a->s->node[a->e->node].name);
    }
    if ((a->e->flags & EVF_REPAIR) == 0) {
        f->keyed &= ~bit; /* only another registration would wait for this job's fence agent */
    }
    f->registering |= bit;
    f->repair_due &= ~bit;
    return 0;
}

bool paths_apply_job_result(struct apply *a, struct fence_device *f, const struct job *j, const char *error)
{
    bool is_repair = (j->flags & EVF_REPAIR) != 0;
    const char *unregistered = event_get(a->e, "unregistered");
    node_set bit = NODE_BIT(j->node);

    if (a->s->level < PATHS_LEVEL) {
        return false;
    }
    if (j->id < f->added) {
        return true; /* the device was replaced, and a later job may be running */
    }
    if (error != NULL) {
        if (is_repair) {
            f->wait |= bit; /* the retry clears `busy` */
            record_failure(a, f, j->node, error);
        }
        return is_repair;
    }
    f->registering &= ~bit;
    f->busy &= ~bit;
    if (unregistered != NULL) {
        record_failure(a, f, j->node, unregistered);
    } else {
        clear_failure(f, j->node);
    }
    return is_repair;
}

void paths_reset_node(struct fence_device *f, uint32_t node)
{
    f->registering &= ~NODE_BIT(node);
    f->repair_due &= ~NODE_BIT(node);
    f->multipath &= ~NODE_BIT(node);
    clear_failure(f, node);
}
