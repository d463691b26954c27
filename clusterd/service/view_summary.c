#include "service/view_summary.h"

#include <string.h>

#include "service/view_impl.h"
#include "service/view_state.h"

static void put_node_counts(struct json_object *o, const struct view *v)
{
    unsigned all = 0, online = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        all += n != NULL;
        online += n != NULL && strcmp(view_node_state(v, n).key, "online") == 0;
    }
    view_put_int(o, "nodes", all);
    view_put_int(o, "nodes_online", online);
}

static void put_vm_counts(struct json_object *o, const struct view *v)
{
    unsigned all = 0, running = 0, unknown = 0, down = 0;

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];
        const char *state = view_vm_state(v, vm).key;

        if (!view_shows_vm(v, vm->name)) {
            continue;
        }
        all++;
        if (strcmp(state, "running") == 0) {
            running++;
        } else if (strcmp(state, STATE_UNKNOWN) == 0) {
            unknown++;
        } else if (vm->wanted == WANT_RUNNING && !vm->suspended) {
            down++;
        }
    }
    view_put_int(o, "vms", all);
    view_put_int(o, "vms_running", running);
    view_put_int(o, "vms_down", down);
    view_put_int(o, "vms_unknown", unknown);
}

struct json_object *view_summary(const struct view *v)
{
    struct json_object *o = json_object_new_object();
    struct problems *problems = view_problems(v);

    view_put(o, "cluster", view_cluster(v));
    view_put(o, "problems", problems_to_json(problems));
    problems_free(problems);
    put_node_counts(o, v);
    put_vm_counts(o, v);
    return o;
}
