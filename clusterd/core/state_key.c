/* state_key.c - what people and programs see of a state: its words. */
#include <string.h>

#include "core/op/disk_change.h"
#include "core/state.h"

static const char *const mode_keys[] = {"active", "draining", "drained"};
static const char *const wanted_keys[] = {"stopped", "running", "saved", "paused"};
static const char *const priority_keys[] = {"none", "low", "medium", "high"};
static const char *const op_state_keys[OPS_STATES] = {"queued", "running",   "done",
                                                      "failed", "cancelled", "timed-out"};
static const char *const rule_kind_keys[RULE_KINDS] = {"apart", "together", "owners", "guests"};

const char *node_mode_key(enum node_mode m)
{
    return mode_keys[m];
}

const char *vm_wanted_key(enum vm_wanted w)
{
    return wanted_keys[w];
}

const char *priority_key(enum priority p)
{
    return priority_keys[p];
}

const char *op_state_key(enum op_state st)
{
    return op_state_keys[st];
}

const char *rule_kind_key(enum rule_kind k)
{
    return rule_kind_keys[k];
}

const char *guest_key(const struct vm *vm)
{
    static const char *const keys[GUESTS] = {"", "answers", "hangs"};

    return keys[vm->guest];
}

/* Online, and not by what was known before all hosts lost their power. */
static bool node_is_here(const struct state *s, const struct node *n)
{
    return n->state != NODE_ONLINE || LEGACY_BELOW(s, 2) || !s->startup || node_has_come(s, n);
}

const char *node_state_key(const struct state *s, const struct node *n)
{
    static const char *const keys[NODE_STATES] = {"offline", "joining", "online", "daemon-lost", "unclean"};

    if (n->stopped) {
        return "daemon-stopped";
    }
    if (!node_is_here(s, n) || n->patience == PATIENCE_RUNS || node_is_isolated(n)) {
        return "awaited"; /* since the cold start, or since half of the nodes were lost: it may be off */
    }
    if (n->state == NODE_UNCLEAN) {
        for (unsigned i = 0; i < s->jobs; i++) {
            if (s->job[i].kind == JOB_FENCE && s->job[i].to == n->id) {
                return "fencing";
            }
        }
    }
    return keys[n->state];
}

/* While a job is in flight, the VM is what the job makes of it. */
static const char *vm_job_state(const struct state *s, const struct vm *vm)
{
    const struct job *j = vm->job ? state_job(s, vm->job) : NULL;
    const struct op *o = vm->op ? state_op(s, vm->op) : NULL;

    if (j == NULL) {
        return NULL;
    }
    if (j->kind == JOB_RESUME && o != NULL && o->kind == OP_LIVE) {
        return "migrating"; /* it has arrived paused */
    }
    return disk_change_job_is_offline(vm, j) ? "stopped" : job_row(j->kind)->state;
}

const char *vm_state_key(const struct state *s, const struct vm *vm)
{
    const char *key = vm_job_state(s, vm);
    bool paused = false, unknown = false, running = false;

    if (key != NULL) {
        return key;
    }
    for (unsigned i = 0; i < vm->claims; i++) {
        const struct node *n = state_node(s, vm->claim[i].node);
        bool known = n != NULL && n->state == NODE_ONLINE && node_is_here(s, n);

        running |= known && vm->claim[i].obs == OBS_RUNNING;
        paused |= known && (vm->claim[i].obs == OBS_PAUSED || vm->claim[i].obs == OBS_INCOMING);
        unknown |= !known || vm->claim[i].obs == OBS_UNKNOWN;
    }
    if (running) {
        return "running";
    }
    if (unknown) {
        return "unknown";
    }
    if (paused) {
        return "paused";
    }
    if (vm_is_saved(vm)) {
        return "saved";
    }
    return vm->wanted == WANT_RUNNING && vm->error[0] != '\0' && vm->op == 0 ? "failed" : "stopped";
}

const char *node_state_text(const struct state *s, const struct node *n)
{
    const char *key = node_state_key(s, n);

    return strcmp(key, "fencing") == 0 ? "being fenced" : key;
}

const char *vm_state_text(const struct state *s, const struct vm *vm)
{
    const char *key = vm_state_key(s, vm);

    return strcmp(key, "unknown") == 0 ? "in an unknown state" : key;
}
