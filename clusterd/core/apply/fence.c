/* fence.c - an operator's commands about fence devices. */
#include "core/fence/disk_fence.h"
#include "core/fence/fence.h"
#include "core/fence/keys.h"
#include "core/fence/verify.h"
#include "core/rolling/drill.h"

#include <stdlib.h>
#include <string.h>

/* "1,2,3" -> a set; 0 when it is not a list of node ids. */
node_set nodes_parse(const char *text)
{
    node_set set = 0;

    while (text != NULL && *text != '\0') {
        uint32_t id = 0;

        for (; *text >= '0' && *text <= '9' && id <= NODES_MAX; text++) {
            id = id * 10 + (uint32_t)(*text - '0');
        }
        if (id == 0 || id > NODES_MAX || (*text != ',' && *text != '\0')) {
            return 0;
        }
        set |= NODE_BIT(id);
        text += *text == ',';
    }
    return set;
}

static int fence_fill(struct fence_device *f, const struct event *e)
{
    f->param = calloc(e->kvs ? e->kvs : 1, sizeof *f->param);
    if (f->param == NULL) {
        return RC_NO_MEMORY;
    }
    for (unsigned i = 0; i < e->kvs; i++) {
        if (strncmp(e->kv[i].key, "param.", 6) != 0) {
            continue;
        }
        f->param[f->params].key = strdup(e->kv[i].key + 6);
        f->param[f->params].value = strdup(e->kv[i].value);
        f->params++;
        if (f->param[f->params - 1].key == NULL || f->param[f->params - 1].value == NULL) {
            return RC_NO_MEMORY;
        }
    }
    return 0;
}

/* The agent is told which node is its target (S1). */
static int check_params(struct apply *a, const struct fence_device *f)
{
    const char *node[NODES_MAX];
    unsigned nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((f->nodes & NODE_BIT(id)) != 0) {
            node[nodes++] = a->s->node[id].name;
        }
    }
    if (!LEGACY_BELOW(a->s, 2)) {
        a->out->rc = fence_check(LEGACY_BELOW(a->s, 6) ? "" : f->agent, node, nodes, f->param, f->params,
                                 &a->out->err);
    }
    return a->out->rc;
}

/* Whether a device works is known before it is needed. */
void fence_note(struct apply *a, const char *device, const char *error)
{
    struct fence_device *f = state_fence(a->s, device);

    if (f != NULL && !LEGACY_BELOW(a->s, 2)) {
        f->tested = true;
        text_copy(f->error, sizeof f->error, error);
    }
}

/* A fence runs that needs it: by itself, or with the others of its level. */
static bool is_at_work(const struct state *s, const struct fence_device *f)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        const struct job *j = &s->job[i];
        const struct fence_device *first = j->kind == JOB_FENCE ? state_fence(s, j->subject) : NULL;

        if (first == f || (!LEGACY_BELOW(s, 2) && first != NULL && first->level == f->level &&
                           (f->nodes & NODE_BIT(j->to)) != 0)) {
            return true;
        }
    }
    return false;
}

/* S3: whether a node is off was asked of other devices than it has now. */
static void devices_changed(struct apply *a)
{
    drill_handle_fence_device_change(a->s);
    for (unsigned i = 0; i < a->s->ops; i++) {
        struct op *o = &a->s->op[i];

        if (o->kind == OP_CONFIRM && o->recovery && o->state < OPS_DONE) {
            op_finish(a, o, OPS_FAILED,
                      WORDING(a->s, "the node's fence devices were changed during the power status check",
                              "its fence devices have changed"));
        }
    }
}

int cmd_fence_add(struct apply *a)
{
    const char *agent = event_get(a->e, "agent");
    node_set nodes = nodes_parse(event_get(a->e, "nodes"));
    struct fence_device *f, *old = state_fence(a->s, a->e->subject);
    int rc;

    if (a->e->subject[0] == '\0' || agent == NULL || strncmp(agent, "fence_", 6) != 0 ||
        strlen(agent) >= NAME_SIZE || strchr(agent, '/') != NULL) {
        return reject(a, RC_USAGE, "'%s' is not a valid fence agent name, which must begin with fence_",
                      agent ? agent : "");
    }
    if (nodes == 0) {
        return reject(a, RC_USAGE, "fence device '%s' needs the list of nodes that it can fence (--nodes)",
                      a->e->subject);
    }
    if (old != NULL && (LEGACY_BELOW(a->s, 2) || (a->e->flags & EVF_FORCE) == 0)) {
        (void)reject(a, RC_REFUSED, "fence device '%s' already exists", a->e->subject);
        if (!LEGACY_BELOW(a->s, 2)) {
            advise(a, "to replace it, repeat the command with --replace");
        }
        return RC_REFUSED;
    }
    if (old != NULL && is_at_work(a->s, old)) {
        (void)reject(a, RC_REFUSED, "fence device '%s' is currently fencing a node", old->name);
        advise(a, "try again in a few seconds, when the current fencing attempt has finished");
        return RC_REFUSED;
    }
    f = calloc(1, sizeof *f);
    if (f == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    text_copy(f->name, sizeof f->name, a->e->subject);
    fields_set_from_event(&fence_type, fence_type.command, a->e, a->s->level, f);
    f->level = (uint32_t)a->e->num;
    rc = fence_fill(f, a->e);
    if (rc == 0 && check_params(a, f) == 0 && check_mpath_keys(a, f) == 0 &&
        check_disk_fence_device_change(a, f, old) == 0) {
        fence_inherit_verification(a, f, old);
        f->registering = old != NULL ? old->registering & f->nodes : 0; /* D20 */
        rc = state_add_fence(a->s, f);
    }
    if (rc != 0) {
        (void)reject(a, RC_NO_MEMORY, "out of memory");
    }
    if (a->out->rc != 0) {
        fence_free(f);
        return a->out->rc;
    }
    if (old != NULL) {
        state_remove_fence(a->s, old); /* at no time a node has fewer of those that it needs (S3) */
    }
    devices_changed(a);
    return a->out->rc;
}

int cmd_fence_remove(struct apply *a)
{
    struct fence_device *f = state_fence(a->s, a->e->subject);

    if (f == NULL) {
        return reject(a, RC_NOT_FOUND, "fence device '%s' does not exist", a->e->subject);
    }
    if (is_at_work(a->s, f)) {
        (void)reject(a, RC_REFUSED, "fence device '%s' is currently fencing a node", f->name);
        advise(a, "try again in a few seconds, when the current fencing attempt has finished");
        return RC_REFUSED;
    }
    if (check_disk_fence_device_change(a, NULL, f) != 0) {
        return a->out->rc;
    }
    state_remove_fence(a->s, f);
    devices_changed(a);
    return 0;
}
