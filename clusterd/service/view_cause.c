#include "service/view_cause.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "core/state_edit.h"
#include "core/volume/luns.h"

/* What a kind of problem has in common with others. */
enum trait {
    ABSENT_NODE = 1 << 0,   /* about a node that is down or isolated */
    REPEATS_CAUSE = 1 << 1, /* says no more than a cause that names several nodes */
    VM_IS_HIT = 1 << 2,     /* about a VM; its node or its storage can be the cause */
    CAPACITY = 1 << 3,      /* absent nodes are the cause */
    STALLED_IO = 1 << 4,    /* lost storage is the cause */
    STALE = 1 << 5,         /* without quorum, it is a consequence of that, or may be outdated */
    VOLUME_ACCESS = 1 << 6, /* about a volume that some node cannot use */
    WITNESS_VOTE = 1 << 7,  /* the loss of the witness's volume is the cause */
    HURTS_VMS = 1 << 8,     /* a storage problem that is a cause if it affects a VM */
};

static const unsigned traits[PROBLEM_KINDS] = {
    [PROBLEM_SELF_FENCING] = STALE,
    [PROBLEM_NO_SPARE_VOTE] = CAPACITY | WITNESS_VOTE,
    [PROBLEM_WITNESS_SLOW] = WITNESS_VOTE,
    [PROBLEM_WITNESS_UNREACHABLE] = WITNESS_VOTE,
    [PROBLEM_LOW_FAILOVER_CAPACITY] = CAPACITY,
    [PROBLEM_NODE_LOST] = STALE | ABSENT_NODE,
    [PROBLEM_NODE_FENCED] = STALE | ABSENT_NODE | REPEATS_CAUSE,
    [PROBLEM_NODE_DISKS_FENCED] = STALE,
    [PROBLEM_NODE_SHUT_DOWN] = STALE | ABSENT_NODE,
    [PROBLEM_NODE_ISOLATED] = STALE | ABSENT_NODE | REPEATS_CAUSE,
    [PROBLEM_NODE_AWAITED] = STALE | ABSENT_NODE,
    [PROBLEM_NODE_NOT_WOKEN] = STALE,
    [PROBLEM_NODE_JOINING] = STALE,
    [PROBLEM_NODE_CANNOT_JOIN] = STALE,
    [PROBLEM_NODE_IN_OTHER_CLUSTER] = STALE,
    [PROBLEM_NODE_EVICTED] = STALE,
    [PROBLEM_NODE_EXHAUSTED] = STALE,
    [PROBLEM_NODE_UNSTABLE] = STALE,
    [PROBLEM_NODE_UNRESPONSIVE] = STALE | STALLED_IO,
    [PROBLEM_NODE_ADD_BLOCKED] = STALE,
    [PROBLEM_DAEMON_LOST] = STALE,
    [PROBLEM_LIBVIRT_UNRESPONSIVE] = STALLED_IO,
    [PROBLEM_DRAINED_NODE_NEEDED] = CAPACITY,
    [PROBLEM_ZONE_HOLDS_QUORUM] = STALE,
    [PROBLEM_ZONE_HOLDS_VOLUME] = STALE,
    [PROBLEM_ZONE_WITHOUT_WATCHDOG] = STALE,
    [PROBLEM_ZONE_HOLDS_GROUP] = STALE,
    [PROBLEM_ZONE_FAILBACK] = STALE,
    [PROBLEM_VOLUMES_LOST] = HURTS_VMS,
    [PROBLEM_VOLUME_NEARLY_FULL] = HURTS_VMS,
    [PROBLEM_VOLUME_MISSING] = VOLUME_ACCESS,
    [PROBLEM_VOLUME_LOST] = VOLUME_ACCESS | HURTS_VMS,
    [PROBLEM_VOLUME_UNVERIFIED] = VOLUME_ACCESS,
    [PROBLEM_LUN_LOST] = HURTS_VMS,
    [PROBLEM_ROOM_CAN_BE_MADE] = CAPACITY,
    [PROBLEM_VM_NOT_RUNNING] = STALE | VM_IS_HIT,
    [PROBLEM_VM_STATE_UNKNOWN] = VM_IS_HIT,
    [PROBLEM_QEMU_FROZEN] = VM_IS_HIT,
    [PROBLEM_GUEST_HUNG] = VM_IS_HIT,
    [PROBLEM_CHECK_FAILED] = VM_IS_HIT,
    [PROBLEM_BACKUP_FAILED] = VM_IS_HIT,
    [PROBLEM_BACKUP_OVERDUE] = VM_IS_HIT,
    [PROBLEM_OPERATION_STALLED] = STALE | STALLED_IO,
};

struct grouping {
    const struct view *v;
    struct problems *list;
    struct problem_entry *no_quorum, *down, *isolated, *storage; /* the causes, or NULL */
    node_set down_nodes, isolated_nodes;
};

static bool has_trait(const struct problem_entry *problem, enum trait trait)
{
    return (traits[problem->kind] & trait) != 0;
}

/* `about` may be NULL. */
static struct problem_entry *find_problem(const struct grouping *g, enum problem kind, const char *about)
{
    for (size_t i = 0; i < problems_count(g->list); i++) {
        struct problem_entry *problem = problems_at(g->list, i);

        if (problem->kind == kind && (about == NULL || strcmp(problem->about, about) == 0)) {
            return problem;
        }
    }
    return NULL;
}

/* Returns NULL unless the problem says that a node is down or isolated. */
static const struct node *absent_node_of(const struct grouping *g, const struct problem_entry *problem)
{
    return has_trait(problem, ABSENT_NODE) ? state_node_by_name(g->v->s, problem->about) : NULL;
}

/* ---- the causes ---- */

static void make_cause(struct problem_entry *problem, const char *impact)
{
    problem->is_cause = true;
    problem->impact = impact[0] != '\0' ? g_strdup(impact) : NULL;
}

/* A single node's own problem is the cause. Several nodes get a problem that names them all. */
static struct problem_entry *add_node_cause(struct grouping *g, node_set nodes, struct problem_entry *first,
                                            bool are_isolated)
{
    struct problem_entry *cause = first;
    char impact[TEXT_SIZE];

    if (first == NULL) {
        return NULL;
    }
    if ((nodes & (nodes - 1)) != 0) {
        cause = (are_isolated ? view_report_isolated_nodes : view_report_down_nodes)(g->v, nodes, g->list);
    }
    view_describe_node_impact(g->v, nodes, impact);
    make_cause(cause, impact);
    return cause;
}

static void add_node_causes(struct grouping *g)
{
    for (size_t i = problems_count(g->list); i-- > 0;) {
        const struct node *n = absent_node_of(g, problems_at(g->list, i));

        if (n != NULL) {
            *(node_is_isolated(n) ? &g->isolated_nodes : &g->down_nodes) |= NODE_BIT(n->id);
            *(node_is_isolated(n) ? &g->isolated : &g->down) = problems_at(g->list, i);
        }
    }
    g->down = add_node_cause(g, g->down_nodes, g->down, false);
    g->isolated = add_node_cause(g, g->isolated_nodes, g->isolated, true);
}

/* Returns the problem of a volume that keeps the VM from working, or NULL. */
static struct problem_entry *find_volume_cause(const struct grouping *g, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *vol = vm_volume(g->v->s, vm->disk[i]);

        if (vol != NULL && vol->lost != 0 && view_volume_is_unreachable(g->v->s, vol)) {
            return g->storage;
        }
        if (vol != NULL && (vol->lost & vm_claim_set(vm)) != 0) {
            return find_problem(g, PROBLEM_VOLUME_LOST, vol->name);
        }
        if (vol != NULL && view_vm_is_paused_by_full_volume(vm, vol)) {
            return find_problem(g, PROBLEM_VOLUME_NEARLY_FULL, vol->name);
        }
    }
    return vm_nodes_with_failed_lun(vm) != 0 ? find_problem(g, PROBLEM_LUN_LOST, vm->name) : NULL;
}

static void describe_volume_impact(const struct grouping *g, struct problem_entry *cause)
{
    unsigned running[PRIO_HIGH + 1] = {0}, down[PRIO_HIGH + 1] = {0};
    bool is_lost = cause->kind != PROBLEM_VOLUME_NEARLY_FULL;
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
        cause->severity = SEVERITY_DOWN;
        make_cause(cause, impact);
    }
}

static void add_volume_causes(struct grouping *g)
{
    const struct state *s = g->v->s;
    unsigned unreachable = 0;

    for (unsigned i = 0; i < s->volumes; i++) {
        if (view_volume_is_unreachable(s, s->volume[i]) && unreachable++ == 0) {
            g->storage = find_problem(g, PROBLEM_VOLUME_LOST, s->volume[i]->name);
        }
    }
    if (unreachable > 1) {
        g->storage = view_report_unreachable_volumes(g->v, g->list);
    }
    for (size_t i = 0; i < problems_count(g->list); i++) {
        if (has_trait(problems_at(g->list, i), HURTS_VMS)) {
            describe_volume_impact(g, problems_at(g->list, i));
        }
    }
}

/* The plan is the quickest way to bring important VMs back. It is a problem only if it shuts VMs down. */
static void promote_plan(const struct grouping *g)
{
    g_autofree char *hint = NULL;

    if (g->down == NULL || find_problem(g, PROBLEM_ROOM_CAN_BE_MADE, NULL) == NULL) {
        return;
    }
    hint = g->down->hint;
    g->down->hint = g_strconcat(hint,
                                ". Meanwhile, less important VMs could be shut down for the others; to see "
                                "that plan first: clusterctl make-room",
                                NULL);
}

/* ---- their consequences ---- */

static struct problem_entry *find_cause_of_vm(const struct grouping *g, const struct vm *vm)
{
    struct problem_entry *volume = find_volume_cause(g, vm);

    if (view_vm_is_hit_by_nodes(vm, g->isolated_nodes) && vm->claims != 0) {
        return g->isolated;
    }
    return volume == NULL && view_vm_is_hit_by_nodes(vm, g->down_nodes) ? g->down : volume;
}

static struct problem_entry *find_cause_of_nodes(const struct grouping *g, node_set nodes)
{
    if (nodes == 0 || (nodes & ~g->down_nodes & ~g->isolated_nodes) != 0) {
        return NULL;
    }
    return (nodes & g->down_nodes) != 0 ? g->down : g->isolated;
}

static bool follows_loss_of_storage(const struct state *s, const struct problem_entry *problem)
{
    const struct volume *vol = NULL;

    if (has_trait(problem, VOLUME_ACCESS)) {
        vol = state_volume(s, problem->about);
    } else if (has_trait(problem, WITNESS_VOTE) ||
               (problem->kind == PROBLEM_ZONE_HOLDS_QUORUM && problem->follows_absence)) {
        vol = state_volume(s, s->witness.volume);
    }
    return has_trait(problem, STALLED_IO) || (vol != NULL && view_volume_is_unreachable(s, vol));
}

static struct problem_entry *find_cause(const struct grouping *g, const struct problem_entry *problem)
{
    const struct state *s = g->v->s;
    struct problem_entry *absence = g->down != NULL ? g->down : g->isolated;

    if (g->no_quorum != NULL) {
        return has_trait(problem, STALE) ? g->no_quorum : NULL;
    }
    if (has_trait(problem, VM_IS_HIT) && state_vm(s, problem->about) != NULL) {
        return find_cause_of_vm(g, state_vm(s, problem->about));
    }
    if (absent_node_of(g, problem) != NULL) {
        return find_cause_of_nodes(g, NODE_BIT(absent_node_of(g, problem)->id));
    }
    if (problem->kind == PROBLEM_FENCE_DEVICE_FAILED && state_fence(s, problem->about) != NULL) {
        return find_cause_of_nodes(g, state_fence(s, problem->about)->nodes);
    }
    if (absence != NULL && (problem->follows_absence || has_trait(problem, CAPACITY))) {
        return absence;
    }
    return follows_loss_of_storage(s, problem) ? g->storage : NULL;
}

static void assign_causes(const struct grouping *g)
{
    for (size_t i = 0; i < problems_count(g->list); i++) {
        struct problem_entry *problem = problems_at(g->list, i);
        const struct problem_entry *cause = problem->is_cause ? NULL : find_cause(g, problem);

        /* A volume that affects no VM is not a cause. */
        problem->cause = cause != NULL && cause->is_cause ? cause : NULL;
    }
}

/* ---- the order ---- */

struct sort_entry {
    struct problem_entry *problem;
    int key[6]; /* compared in order */
};

/* Below a cause: what an operator can act on, then the VMs by priority. */
static int rank_of_consequence(const struct state *s, const struct problem_entry *problem)
{
    bool is_about_vm = has_trait(problem, VM_IS_HIT) || problem->kind == PROBLEM_VM_CANNOT_FAIL_OVER;
    const struct vm *vm = is_about_vm ? state_vm(s, problem->about) : NULL;

    if (vm != NULL) {
        return 1 + PRIO_HIGH - (int)vm->set.priority;
    }
    return problem->kind == PROBLEM_MORE_VM_PROBLEMS ? 2 + PRIO_HIGH : 0;
}

static struct sort_entry sort_entry_of(const struct grouping *g, unsigned position)
{
    struct problem_entry *problem = problems_at(g->list, position);
    unsigned cause_position = 0;

    if (problem->cause == NULL) {
        return (struct sort_entry){problem, {(int)problem->severity, !problem->is_cause, (int)position}};
    }
    (void)g_ptr_array_find(g->list->entries, problem->cause, &cause_position);
    return (struct sort_entry){problem,
                               {(int)problem->cause->severity, 0, (int)cause_position,
                                has_trait(problem, REPEATS_CAUSE) ? INT_MAX : 1 + (int)problem->severity,
                                rank_of_consequence(g->v->s, problem), (int)position}};
}

static int compare_entries(const void *a, const void *b)
{
    const struct sort_entry *x = a, *y = b;

    for (size_t i = 0; i < G_N_ELEMENTS(x->key); i++) {
        if (x->key[i] != y->key[i]) {
            return x->key[i] < y->key[i] ? -1 : 1;
        }
    }
    return 0;
}

static void sort_problems(const struct grouping *g)
{
    GPtrArray *problems = g->list->entries;
    g_autofree struct sort_entry *entries = g_new(struct sort_entry, problems->len + 1);

    for (unsigned i = 0; i < problems->len; i++) {
        entries[i] = sort_entry_of(g, i);
    }
    qsort(entries, problems->len, sizeof *entries, compare_entries);
    for (unsigned i = 0; i < problems->len; i++) {
        problems->pdata[i] = entries[i].problem;
    }
}

void view_group_problems(const struct view *v, struct problems *list)
{
    struct grouping g = {.v = v, .list = list};

    g.no_quorum = find_problem(&g, PROBLEM_NO_QUORUM, NULL);
    if (g.no_quorum != NULL) {
        make_cause(g.no_quorum, "");
    } else {
        add_node_causes(&g);
        add_volume_causes(&g);
        promote_plan(&g);
    }
    assign_causes(&g);
    sort_problems(&g);
}
