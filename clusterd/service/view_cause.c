#include "service/view_cause.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "core/state_edit.h"
#include "core/volume/luns.h"

#define CAUSE_IS_CAPACITY "capacity" /* a mark until the problems are grouped */

/* Patterns of problem codes. */
#define OF_ABSENT_NODE "node-@(lost|fenced|shut-down|isolated|awaited)"
#define OF_VM                                                                                                \
    "@(vm-not-running|vm-state-unknown|qemu-frozen|guest-hung|check-failed|backup-failed|backup-overdue)"
#define OF_LOST_VOTES  "@(no-spare-vote|zone-holds-@(quorum|group))"
#define OF_CAPACITY    "@(room-can-be-made|low-failover-capacity|drained-node-needed)"
#define OF_STALLED_IO  "@(libvirt-unresponsive|operation-stalled|node-unresponsive)"
#define OF_STALE_STATE "@(self-fencing|node-*|nodes-*|zone-*|daemon-lost|vm-not-running|operation-stalled)"

struct grouping {
    const struct view *v;
    struct json_object *list;
    struct json_object *no_quorum, *down, *isolated, *storage; /* the causes, or NULL */
    node_set down_nodes, isolated_nodes;
};

static bool has_code(struct json_object *problem, const char *pattern)
{
    return fnmatch(pattern, get_text(problem, "code"), FNM_EXTMATCH) == 0;
}

/* `about` may be NULL. */
static struct json_object *find_problem(const struct grouping *g, const char *pattern, const char *about)
{
    for (size_t i = 0; i < list_length(g->list); i++) {
        struct json_object *problem = json_object_array_get_idx(g->list, i);

        if ((about == NULL || strcmp(get_text(problem, "about"), about) == 0) && has_code(problem, pattern)) {
            return problem;
        }
    }
    return NULL;
}

void view_mark_capacity_problem(struct json_object *list)
{
    put_text(json_object_array_get_idx(list, list_length(list) - 1), "cause", CAUSE_IS_CAPACITY);
}

/* ---- the causes ---- */

static void make_cause(struct json_object *problem, const char *impact)
{
    char id[2 * NAME_SIZE];

    text_format(id, sizeof id, "%s:%s", get_text(problem, "code"), get_text(problem, "about"));
    view_put_text(problem, "id", id);
    if (impact != NULL && impact[0] != '\0') {
        view_put_text(problem, "impact", impact);
    }
}

/* A single node's own problem is the cause. Several nodes get a problem that names them all. */
static struct json_object *add_node_cause(struct grouping *g, node_set nodes, bool are_isolated)
{
    struct json_object *cause;
    char impact[TEXT_SIZE];

    if (nodes == 0) {
        return NULL;
    }
    if ((nodes & (nodes - 1)) == 0) {
        cause = find_problem(g, OF_ABSENT_NODE, g->v->s->node[node_set_first(nodes)].name);
    } else {
        cause = (are_isolated ? view_report_isolated_nodes : view_report_down_nodes)(g->v, nodes, g->list);
    }
    view_describe_node_impact(g->v, nodes, impact);
    make_cause(cause, impact);
    return cause;
}

static void add_node_causes(struct grouping *g)
{
    for (size_t i = 0; i < list_length(g->list); i++) {
        struct json_object *problem = json_object_array_get_idx(g->list, i);
        const struct node *n = has_code(problem, OF_ABSENT_NODE)
                                   ? state_node_by_name(g->v->s, get_text(problem, "about"))
                                   : NULL;

        if (n != NULL) {
            *(node_is_isolated(n) ? &g->isolated_nodes : &g->down_nodes) |= NODE_BIT(n->id);
        }
    }
    g->down = add_node_cause(g, g->down_nodes, false);
    g->isolated = add_node_cause(g, g->isolated_nodes, true);
}

/* Returns the problem of a volume that keeps the VM from working, or NULL. */
static struct json_object *find_volume_cause(const struct grouping *g, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *vol = vm_volume(g->v->s, vm->disk[i]);

        if (vol != NULL && vol->lost != 0 && view_volume_is_unreachable(g->v->s, vol)) {
            return g->storage;
        }
        if (vol != NULL && (vol->lost & vm_claim_set(vm)) != 0) {
            return find_problem(g, "volume-lost", vol->name);
        }
        if (vol != NULL && view_vm_is_paused_by_full_volume(vm, vol)) {
            return find_problem(g, "volume-nearly-full", vol->name);
        }
    }
    return vm_nodes_with_failed_lun(vm) != 0 ? find_problem(g, "lun-lost", vm->name) : NULL;
}

static void describe_volume_impact(const struct grouping *g, struct json_object *cause)
{
    unsigned running[PRIO_HIGH + 1] = {0}, down[PRIO_HIGH + 1] = {0};
    bool is_lost = !has_code(cause, "volume-nearly-full");
    char impact[TEXT_SIZE] = "";

    for (unsigned i = 0; i < g->v->s->vms; i++) {
        const struct vm *vm = g->v->s->vm[i];

        if ((vm->claims != 0 || vm->wanted == WANT_RUNNING) && find_volume_cause(g, vm) == cause) {
            (vm->claims != 0 ? running : down)[vm->set.priority]++;
        }
    }
    view_describe_vm_count(
        running, is_lost ? "hangs without its disks" : "is paused because the volume is full",
        is_lost ? "hang without their disks" : "are paused because the volume is full", impact);
    view_describe_vm_count(down, "cannot start", "cannot start", impact);
    if (impact[0] != '\0' || cause == g->storage) {
        view_put_text(cause, "severity", "down");
        make_cause(cause, impact);
    }
}

static void add_volume_causes(struct grouping *g)
{
    const struct state *s = g->v->s;
    unsigned unreachable = 0;

    for (unsigned i = 0; i < s->volumes; i++) {
        if (view_volume_is_unreachable(s, s->volume[i]) && unreachable++ == 0) {
            g->storage = find_problem(g, "volume-lost", s->volume[i]->name);
        }
    }
    if (unreachable > 1) {
        g->storage = view_report_unreachable_volumes(g->v, g->list);
    }
    for (size_t i = 0; i < list_length(g->list); i++) {
        struct json_object *problem = json_object_array_get_idx(g->list, i);

        if (has_code(problem, "@(volume-lost|volumes-lost|lun-lost|volume-nearly-full)")) {
            describe_volume_impact(g, problem);
        }
    }
}

/* ---- their consequences ---- */

static struct json_object *find_cause_of_vm(const struct grouping *g, const struct vm *vm)
{
    struct json_object *volume = find_volume_cause(g, vm);

    if (view_vm_is_hit_by_nodes(vm, g->isolated_nodes) && vm->claims != 0) {
        return g->isolated;
    }
    return volume == NULL && view_vm_is_hit_by_nodes(vm, g->down_nodes) ? g->down : volume;
}

static struct json_object *find_cause_of_nodes(const struct grouping *g, node_set nodes)
{
    if (nodes == 0 || (nodes & ~g->down_nodes & ~g->isolated_nodes) != 0) {
        return NULL;
    }
    return (nodes & g->down_nodes) != 0 ? g->down : g->isolated;
}

static struct json_object *find_cause_of_storage_problem(const struct grouping *g,
                                                         struct json_object *problem)
{
    const struct state *s = g->v->s;
    const struct volume *vol = NULL;

    if (has_code(problem, "volume-@(lost|missing|unverified)")) {
        vol = state_volume(s, get_text(problem, "about"));
    } else if (has_code(problem, "@(witness-unreachable|witness-slow|" OF_LOST_VOTES ")")) {
        vol = state_volume(s, s->witness.volume);
    } else if (has_code(problem, OF_STALLED_IO)) {
        return g->storage;
    }
    return vol != NULL && view_volume_is_unreachable(s, vol) ? g->storage : NULL;
}

static struct json_object *find_cause(const struct grouping *g, struct json_object *problem)
{
    const struct state *s = g->v->s;
    const char *about = get_text(problem, "about");
    struct json_object *absence = g->down != NULL ? g->down : g->isolated;

    if (g->no_quorum != NULL) {
        return has_code(problem, OF_STALE_STATE) ? g->no_quorum : NULL;
    }
    if (has_code(problem, OF_VM) && state_vm(s, about) != NULL) {
        return find_cause_of_vm(g, state_vm(s, about));
    }
    if (has_code(problem, OF_ABSENT_NODE) && state_node_by_name(s, about) != NULL) {
        return find_cause_of_nodes(g, NODE_BIT(state_node_by_name(s, about)->id));
    }
    if (has_code(problem, "fence-device-failed") && state_fence(s, about) != NULL) {
        return find_cause_of_nodes(g, state_fence(s, about)->nodes);
    }
    if (absence != NULL && (get_text(problem, "cause") != NULL || has_code(problem, OF_CAPACITY) ||
                            has_code(problem, OF_LOST_VOTES))) {
        return absence;
    }
    return g->storage != NULL ? find_cause_of_storage_problem(g, problem) : NULL;
}

/* The plan is the quickest way to bring important VMs back. */
static void promote_plan(const struct grouping *g)
{
    char hint[2 * TEXT_SIZE];

    if (g->down != NULL && find_problem(g, "room-can-be-made", NULL) != NULL) {
        text_format(hint, sizeof hint,
                    "%s. Meanwhile, less important VMs could be shut down for the others; to see that plan "
                    "first: clusterctl make-room",
                    get_text(g->down, "hint"));
        view_put_text(g->down, "hint", hint);
    }
}

/* ---- the order ---- */

struct entry {
    struct json_object *problem;
    int key[6]; /* compared in order */
};

static bool repeats_cause(struct json_object *problem)
{
    return has_code(problem, "@(node-fenced|node-isolated)");
}

/* Below a cause: what an operator can act on, then the VMs by priority. */
static int rank_of_consequence(const struct state *s, struct json_object *problem)
{
    const struct vm *vm =
        has_code(problem, "@(" OF_VM "|vm-*)") ? state_vm(s, get_text(problem, "about")) : NULL;

    if (vm != NULL) {
        return 1 + PRIO_HIGH - (int)vm->set.priority;
    }
    return has_code(problem, "more-vm-problems") ? 2 + PRIO_HIGH : 0;
}

static int position_of(struct json_object *list, struct json_object *problem)
{
    int at = 0;

    while (json_object_array_get_idx(list, (size_t)at) != problem) {
        at++;
    }
    return at;
}

static struct entry assign_cause(const struct grouping *g, struct json_object *problem, int position)
{
    struct json_object *cause = get_text(problem, "id") == NULL ? find_cause(g, problem) : NULL;
    struct json_object *head;

    cause = get_text(cause, "id") != NULL ? cause : NULL; /* a volume that affects no VM is not a cause */
    head = cause != NULL ? cause : problem;
    view_put_text(problem, "cause", cause != NULL ? get_text(cause, "id") : NULL);
    return (struct entry){problem,
                          {(int)view_problem_severity(head), get_text(head, "id") == NULL,
                           position_of(g->list, head),
                           cause == NULL            ? 0
                           : repeats_cause(problem) ? INT_MAX
                                                    : 1 + (int)view_problem_severity(problem),
                           cause != NULL ? rank_of_consequence(g->v->s, problem) : 0, position}};
}

static int compare_entries(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;

    for (size_t i = 0; i < sizeof x->key / sizeof *x->key; i++) {
        if (x->key[i] != y->key[i]) {
            return x->key[i] < y->key[i] ? -1 : 1;
        }
    }
    return 0;
}

struct json_object *view_group_problems(const struct view *v, struct json_object *problems)
{
    struct grouping g = {.v = v, .list = problems};
    AUTO_FREE struct entry *entries = NULL;
    struct json_object *grouped;
    size_t count;

    g.no_quorum = find_problem(&g, "no-quorum", NULL);
    if (g.no_quorum != NULL) {
        make_cause(g.no_quorum, NULL);
    } else {
        add_node_causes(&g);
        add_volume_causes(&g);
        promote_plan(&g);
    }
    count = list_length(problems);
    entries = calloc(count + 1, sizeof *entries);
    if (entries == NULL) {
        return problems;
    }
    for (size_t i = 0; i < count; i++) {
        entries[i] = assign_cause(&g, json_object_array_get_idx(problems, i), (int)i);
    }
    qsort(entries, count, sizeof *entries, compare_entries);
    grouped = json_object_new_array();
    for (size_t i = 0; i < count; i++) {
        append_json(grouped, json_object_get(entries[i].problem));
    }
    json_object_put(problems);
    return grouped;
}
