/*
 * view_problem_rules.c - finds the placement rules that do not hold. The cluster moves no running VM for a
 * rule, so a new rule, a recovery or a manual start can leave one violated.
 */
#include "service/view_impl.h"

#include "core/guest/guest.h"
#include "core/node/zone.h"
#include "core/placement/impl.h"

/* The members of one rule, and the node of each that stays where it is. */
struct members {
    const struct state *s;
    const struct rule *rule;
    uint32_t node[RULE_VMS_MAX]; /* 0: it cannot violate the rule */
};

/* Returns the node where the VM is, or that it migrates to. Returns 0 if the VM is off, if its node is lost,
 * or if it is about to leave for a node that the cluster chooses according to the rules. */
static uint32_t settled_node(const struct state *s, const struct vm *vm)
{
    node_set nodes = place_bound_for(s, vm);
    const struct node *n = state_node(s, node_set_first(nodes));
    const struct op *drain = n != NULL && n->mode == MODE_DRAINING ? state_op(s, n->op) : NULL;

    if (n == NULL || nodes != NODE_BIT(n->id) || n->state != NODE_ONLINE) {
        return 0;
    }
    return drain != NULL && drain->state == OPS_RUNNING ? 0 : n->id;
}

static const char *node_name(const struct members *m, unsigned member)
{
    return m->s->node[m->node[member]].name;
}

/* Writes the hint. `to` is 0 if the cluster can choose the node. */
static void suggest_migration(const struct members *m, const struct vm *vm, uint32_t to,
                              struct rule_violation *out)
{
    text_format(
        out->hint, sizeof out->hint,
        "migrate the VM: clusterctl vm migrate %s%s%s; or remove the rule: clusterctl rule remove %llu",
        vm->name, to != 0 ? " --to " : "", m->s->node[to].name, (unsigned long long)m->rule->id);
}

static void describe_shared_node(const struct members *m, unsigned first, unsigned second,
                                 struct rule_violation *out)
{
    text_format(out->text, sizeof out->text, "VMs '%s' and '%s' are both on node '%s'",
                m->rule->vm[first]->name, m->rule->vm[second]->name, node_name(m, first));
}

/* Prefers a VM that its owners rule allows elsewhere, and then the smaller one. */
static const struct vm *choose_vm_to_move(const struct vm *a, const struct vm *b, uint32_t node)
{
    if (place_possible(a) == NODE_BIT(node)) {
        return b;
    }
    return place_possible(b) == NODE_BIT(node) || a->memory_mib < b->memory_mib ? a : b;
}

static bool find_vms_that_must_be_apart(const struct members *m, struct rule_violation *out)
{
    for (unsigned i = 0; i < m->rule->vms; i++) {
        for (unsigned k = 0; k < i && m->node[i] != 0; k++) {
            if (m->node[k] == m->node[i] && rule_separates(m->rule, m->rule->vm[k], m->rule->vm[i])) {
                describe_shared_node(m, k, i, out);
                suggest_migration(m, choose_vm_to_move(m->rule->vm[k], m->rule->vm[i], m->node[i]), 0, out);
                return true;
            }
        }
    }
    return false;
}

/* Returns an active node that the VM's rules allow, and that has at most `most` members; otherwise 0. */
static uint32_t find_less_crowded_node(const struct members *m, const struct vm *vm,
                                       const unsigned count[NODES_MAX + 1], unsigned most)
{
    node_set allowed = place_possible(vm) & ~place_kept_apart(vm);

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &m->s->node[id];

        if (count[id] <= most && n->state == NODE_ONLINE && n->mode == MODE_ACTIVE &&
            (allowed & NODE_BIT(id)) != 0) {
            return id;
        }
    }
    return 0;
}

/* Members of a guest cluster may share a node if there are too few nodes. */
static bool find_crowded_guests(const struct members *m, struct rule_violation *out)
{
    unsigned count[NODES_MAX + 1] = {0}, last[NODES_MAX + 1] = {0};

    for (unsigned i = 0; i < m->rule->vms; i++) {
        if (m->node[i] == 0 && m->rule->vm[i]->op != 0) {
            return false; /* its migration might repair the rule */
        }
        count[m->node[i]]++;
        last[m->node[i]] = i;
    }
    for (unsigned i = 0; i < m->rule->vms; i++) {
        const struct vm *vm = m->rule->vm[i];
        uint32_t node = m->node[i], to;

        if (node == 0 || last[node] == i) {
            continue;
        }
        to = find_less_crowded_node(m, vm, count, count[node] - 2);
        if (to != 0) {
            describe_shared_node(m, i, last[node], out);
            suggest_migration(m, vm, to, out);
            return true;
        }
    }
    return false;
}

/* Returns a member on the node where the group can gather with the least memory to migrate. */
static unsigned find_anchor(const struct members *m)
{
    uint64_t mib[NODES_MAX + 1] = {0};
    node_set allowed = ~(node_set)0;
    unsigned best = 0;

    for (unsigned i = 0; i < m->rule->vms; i++) {
        allowed &= place_possible(m->rule->vm[i]);
    }
    for (unsigned i = 0; i < m->rule->vms; i++) {
        if (m->node[i] != 0) {
            mib[m->node[i]] += (allowed & NODE_BIT(m->node[i])) != 0 ? m->rule->vm[i]->memory_mib + 1 : 0;
            best = m->node[best] == 0 || mib[m->node[i]] > mib[m->node[best]] ? i : best;
        }
    }
    return best;
}

static bool find_separated_vms(const struct members *m, struct rule_violation *out)
{
    unsigned anchor = find_anchor(m);

    for (unsigned i = 0; i < m->rule->vms; i++) {
        if (m->node[i] != 0 && m->node[i] != m->node[anchor]) {
            text_format(out->text, sizeof out->text, "VM '%s' is on node '%s', but VM '%s' is on node '%s'",
                        m->rule->vm[anchor]->name, node_name(m, anchor), m->rule->vm[i]->name,
                        node_name(m, i));
            suggest_migration(m, m->rule->vm[i], m->node[anchor], out);
            return true;
        }
    }
    return false;
}

/* Preferred owners cannot be violated: they only order the nodes when the VM starts or moves. */
static bool find_vm_on_forbidden_node(const struct members *m, struct rule_violation *out)
{
    const struct rule *r = m->rule;

    if (m->node[0] == 0 || r->possible == 0 || (r->possible & NODE_BIT(m->node[0])) != 0) {
        return false;
    }
    text_format(out->text, sizeof out->text, "VM '%s' is on node '%s', which is not a possible owner",
                r->vm[0]->name, node_name(m, 0));
    suggest_migration(m, r->vm[0], 0, out);
    return true;
}

bool view_find_rule_violation(const struct state *s, const struct rule *r, struct rule_violation *out)
{
    struct members m = {.s = s, .rule = r};

    for (unsigned i = 0; i < r->vms; i++) {
        m.node[i] = settled_node(s, r->vm[i]);
    }
    switch (r->kind) {
    case RULE_APART:
        return find_vms_that_must_be_apart(&m, out);
    case RULE_TOGETHER:
        return find_separated_vms(&m, out);
    case RULE_GUESTS:
        return find_vms_that_must_be_apart(&m, out) || find_crowded_guests(&m, out);
    case RULE_OWNERS:
        return find_vm_on_forbidden_node(&m, out);
    case RULE_KINDS:
        break;
    }
    return false;
}

/* Returns the active node outside `zone` that the VM's rules allow and that has the most free memory, or 0.
 */
static uint32_t find_node_in_other_zone(const struct state *s, const struct vm *vm, node_set zone)
{
    node_set allowed = place_possible(vm) & ~place_kept_apart(vm) & ~zone & view_nodes_online(s);
    int64_t most_mib = INT64_MIN;
    uint32_t best = 0;

    for (; allowed != 0; allowed &= allowed - 1) {
        const struct node *n = &s->node[node_set_first(allowed)];
        int64_t free_mib = (int64_t)node_memory_mib(s, n) - (int64_t)node_memory_used_mib(s, n->id);

        if (n->mode == MODE_ACTIVE && free_mib > most_mib) {
            most_mib = free_mib;
            best = n->id;
        }
    }
    return best;
}

static bool has_vm_from_absent_node(const struct state *s, const struct rule *r)
{
    for (unsigned i = 0; i < r->vms; i++) {
        if (r->vm[i]->lost_from != 0 && s->node[r->vm[i]->lost_from].state != NODE_ONLINE) {
            return true;
        }
    }
    return false;
}

/* Reports a rule whose running VMs are all in one zone, although one could run elsewhere. */
static bool report_group_in_one_zone(const struct state *s, const struct rule *r, struct problems *list)
{
    const struct vm *first = NULL, *smallest = NULL;
    struct problem_entry *problem;
    node_set used = 0, zone;
    char id[32], hint[TEXT_SIZE];
    unsigned count = 0;

    for (unsigned i = 0; i < r->vms; i++) {
        uint32_t node = settled_node(s, r->vm[i]);

        first = first == NULL && node != 0 ? r->vm[i] : first;
        used |= node != 0 ? NODE_BIT(node) : 0;
        count += node != 0;
    }
    zone = zone_nodes(s, s->node[node_set_first(used)].zone);
    for (unsigned i = 0; i < r->vms && count > 1 && (used & ~zone) == 0; i++) {
        const struct vm *vm = r->vm[i];

        if (settled_node(s, vm) != 0 && find_node_in_other_zone(s, vm, zone) != 0 &&
            (smallest == NULL || vm->memory_mib <= smallest->memory_mib)) {
            smallest = vm;
        }
    }
    if (smallest == NULL) {
        return false;
    }
    text_format(id, sizeof id, "rule %llu", (unsigned long long)r->id);
    text_format(hint, sizeof hint, "migrate one to another zone: clusterctl vm migrate %s --to %s",
                smallest->name, s->node[find_node_in_other_zone(s, smallest, zone)].name);
    problem = view_put_problem(
        list, PROBLEM_ZONE_HOLDS_GROUP, id, hint,
        "VM '%s' and the other running VM%s of %s (%s) are in zone '%s', and would fail together",
        first->name, count > 2 ? "s" : "", id, rule_kind_key(r->kind), s->node[node_set_first(used)].zone);
    problem->follows_absence = has_vm_from_absent_node(s, r);
    return true;
}

static void report_groups_in_one_zone(const struct state *s, struct problems *list)
{
    unsigned count = zone_next(s, NULL) != NULL ? 0 : VM_PROBLEMS_MAX;

    for (unsigned i = 0; i < s->rules && count < VM_PROBLEMS_MAX; i++) {
        if (s->rule[i]->kind == RULE_APART || s->rule[i]->kind == RULE_GUESTS) {
            count += report_group_in_one_zone(s, s->rule[i], list);
        }
    }
}

void view_rule_problems(const struct view *v, struct problems *list)
{
    unsigned count = 0;

    for (unsigned i = 0; i < v->s->rules; i++) {
        const struct rule *r = v->s->rule[i];
        struct rule_violation violation;
        char id[32];

        if (view_find_rule_violation(v->s, r, &violation) && ++count <= VM_PROBLEMS_MAX) {
            text_format(id, sizeof id, "rule %llu", (unsigned long long)r->id);
            view_put_problem(list, PROBLEM_RULE_VIOLATED, id, violation.hint, "%s (%s) is violated: %s", id,
                             rule_kind_key(r->kind), violation.text);
        }
    }
    if (count > VM_PROBLEMS_MAX) {
        view_put_problem(list, PROBLEM_RULE_VIOLATED, v->cluster, "to list them: clusterctl rule list",
                         "%u more rules are violated", count - VM_PROBLEMS_MAX);
    }
    report_groups_in_one_zone(v->s, list);
}
