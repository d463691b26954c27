/* rule.c - rules of placement come and go; two that contradict each other are refused. */
#include "common/units.h"
#include "core/apply/apply.h"
#include "core/guest/guest.h"
#include "core/node/zone.h"

#include <stdlib.h>
#include <string.h>

static int bad_rule(struct apply *a, const struct rule *other, const char *what, const struct vm *x,
                    const struct vm *y)
{
    char text[160];

    core_describe_rule(a->s, other, text, sizeof text);
    (void)reject(a, RC_REFUSED, "the new rule conflicts with rule %llu (%s), which %s VMs '%s' and '%s'",
                 (unsigned long long)other->id, text, what, x->name, y->name);
    advise(a, "remove the existing rule first: clusterctl rule remove %llu", (unsigned long long)other->id);
    return RC_REFUSED;
}

static bool names(const struct rule *r, const struct vm *vm)
{
    for (unsigned i = 0; i < r->vms; i++) {
        if (r->vm[i] == vm) {
            return true;
        }
    }
    return false;
}

/* VMs that this rule and those that there are keep together with its own; 0: too many. */
static unsigned whole_group(const struct rule *r, struct vm *out[RULE_VMS_MAX])
{
    struct vm *part[RULE_VMS_MAX];
    unsigned n = 0;

    for (unsigned i = 0; i < r->vms; i++) {
        unsigned parts = place_group(r->vm[i], part);

        for (unsigned k = 0; k < parts; k++) {
            unsigned have = 0;

            while (have < n && out[have] != part[k]) {
                have++;
            }
            if (have == n && n == RULE_VMS_MAX) {
                return 0;
            }
            if (have == n) {
                out[n++] = part[k];
            }
        }
    }
    return n;
}

/* The rule by which VM a possible owner is asked of, for naming it. */
static const struct rule *owners_of(const struct vm *vm)
{
    for (unsigned i = 0; i < vm->rules; i++) {
        if (vm->rule[i]->kind == RULE_OWNERS) {
            return vm->rule[i];
        }
    }
    return NULL;
}

/* Two of a group may not be apart, and its possible owners must have one in common. */
static int check_group(struct apply *a, struct vm **vm, unsigned n, const struct vm *mine, node_set possible)
{
    const struct rule *first = NULL;

    for (unsigned i = 0; i < n; i++) {
        const struct rule *o = owners_of(vm[i]);

        for (unsigned k = 0; k < vm[i]->rules; k++) {
            const struct rule *r = vm[i]->rule[k];

            for (unsigned m = i + 1; (r->kind == RULE_APART || r->kind == RULE_GUESTS) && m < n; m++) {
                if (names(r, vm[m])) {
                    return bad_rule(a, r, "separates", vm[i], vm[m]);
                }
            }
        }
        if (o == NULL || o->possible == 0 || vm[i] == mine) {
            continue;
        }
        possible &= o->possible;
        first = first ? first : o;
        if (possible == 0) {
            return bad_rule(a, o,
                            n > 2 ? "leaves no node that may run the whole 'together' group containing"
                                  : "leaves no common possible owner for",
                            vm[i], mine ? mine : first->vm[0]);
        }
    }
    return 0;
}

static int check_together(struct apply *a, const struct rule *r)
{
    struct vm *group[RULE_VMS_MAX];
    unsigned n = whole_group(r, group);

    if (n == 0) {
        return reject(a, RC_REFUSED, "the rule would keep more than %d VMs together, which is the limit",
                      RULE_VMS_MAX);
    }
    return check_group(a, group, n, NULL, ~(node_set)0);
}

static int check_apart(struct apply *a, const struct rule *r)
{
    struct vm *group[RULE_VMS_MAX];

    for (unsigned i = 0; i < r->vms; i++) {
        unsigned n = place_group(r->vm[i], group);
        node_set here = place_possible(r->vm[i]);

        for (unsigned k = 1; k < n; k++) {
            for (unsigned t = 0; names(r, group[k]) && t < group[k]->rules; t++) {
                if (group[k]->rule[t]->kind == RULE_TOGETHER) {
                    return bad_rule(a, group[k]->rule[t], "colocates", r->vm[i], group[k]);
                }
            }
        }
        for (unsigned k = i + 1; k < r->vms; k++) {
            if (rule_separates(r, r->vm[i], r->vm[k]) &&
                __builtin_popcountll(here | place_possible(r->vm[k])) == 1) {
                return bad_rule(a, owners_of(r->vm[i]), "allows only the same single node for", r->vm[i],
                                r->vm[k]);
            }
        }
    }
    return 0;
}

static int check_owners(struct apply *a, const struct rule *r)
{
    const struct vm *vm = r->vm[0];
    struct vm *group[RULE_VMS_MAX];
    unsigned n = place_group(r->vm[0], group);

    if (owners_of(vm) != NULL) {
        (void)reject(a, RC_REFUSED, "VM '%s' already has an 'owners' rule (rule %llu)", vm->name,
                     (unsigned long long)owners_of(vm)->id);
        advise(a, "remove the existing rule first: clusterctl rule remove %llu",
               (unsigned long long)owners_of(vm)->id);
        return RC_REFUSED;
    }
    if (r->possible != 0 && (r->preferred & ~r->possible) != 0) {
        return reject(a, RC_USAGE, "every preferred owner of VM '%s' must also be a possible owner",
                      vm->name);
    }
    for (unsigned i = 0; r->possible != 0 && i < vm->rules; i++) {
        const struct rule *other = vm->rule[i];

        for (unsigned k = 0; other->kind == RULE_APART && k < other->vms; k++) {
            if (other->vm[k] != vm && __builtin_popcountll(r->possible | place_possible(other->vm[k])) == 1) {
                return bad_rule(a, other, "separates", vm, other->vm[k]);
            }
        }
    }
    return r->possible != 0 ? check_group(a, group, n, vm, r->possible) : 0;
}

/* A VM is in one guest cluster at most. The new rule replaces those whose members it all has. */
static int check_guests(struct apply *a, const struct rule *r)
{
    if (r->heartbeat_ms < HEARTBEAT_MIN_MS || r->heartbeat_ms > HEARTBEAT_MAX_MS) {
        return reject(a, RC_USAGE, "--heartbeat must be between %s and %s",
                      duration_text(HEARTBEAT_MIN_MS).text, duration_text(HEARTBEAT_MAX_MS).text);
    }
    for (unsigned i = 0; i < r->vms; i++) {
        const struct rule *old = vm_guests_rule(r->vm[i]);

        for (unsigned k = 0; old != NULL && k < old->vms; k++) {
            if (!names(r, old->vm[k])) {
                (void)reject(a, RC_REFUSED, "VM '%s' is already in a guest cluster with VM '%s' (rule %llu)",
                             r->vm[i]->name, old->vm[k]->name, (unsigned long long)old->id);
                advise(
                    a,
                    "list all members of that rule to replace it, or remove it: clusterctl rule remove %llu",
                    (unsigned long long)old->id);
                return RC_REFUSED;
            }
        }
    }
    return check_apart(a, r);
}

static void replace_guests(struct state *s, const struct rule *r)
{
    for (unsigned i = 0; r->kind == RULE_GUESTS && i < r->vms; i++) {
        if (vm_guests_rule(r->vm[i]) != r) {
            state_remove_rule(s, state_rule(s, vm_guests_rule(r->vm[i])->id));
        }
        if (r->vm[i]->turn.overdue) {
            r->vm[i]->turn = (struct vm_turn){.index = 0};
        }
    }
}

static int check_rule(struct apply *a, const struct rule *r)
{
    if (r->kind == RULE_GUESTS) {
        return check_guests(a, r);
    }
    for (unsigned i = 0; i < a->s->rules; i++) {
        const struct rule *other = a->s->rule[i];

        if (other->kind == r->kind && other->vms == r->vms &&
            memcmp(other->vm, r->vm, r->vms * sizeof(struct vm *)) == 0 && r->kind != RULE_OWNERS) {
            return reject(a, RC_REFUSED, "the same rule already exists (rule %llu)",
                          (unsigned long long)other->id);
        }
    }
    return r->kind == RULE_APART      ? check_apart(a, r)
           : r->kind == RULE_TOGETHER ? check_together(a, r)
                                      : check_owners(a, r);
}

static int by_name(const void *x, const void *y)
{
    return strcmp((*(struct vm *const *)x)->name, (*(struct vm *const *)y)->name);
}

/* Its VMs, sorted, each once. */
static int rule_vms(struct apply *a, struct rule *r)
{
    unsigned n = 0;

    for (unsigned i = 0; i < a->e->kvs; i++) {
        struct vm *vm;

        if (strcmp(a->e->kv[i].key, "vm") != 0) {
            continue;
        }
        vm = state_vm(a->s, a->e->kv[i].value);
        if (vm == NULL) {
            (void)reject(a, RC_NOT_FOUND, "VM '%.63s' does not exist", a->e->kv[i].value);
            advise(a, "list the VMs: clusterctl vm list");
            return RC_NOT_FOUND;
        }
        if (n == RULE_VMS_MAX) {
            return reject(a, RC_REFUSED, "a rule can contain at most %d VMs", RULE_VMS_MAX);
        }
        r->vm[n++] = vm;
    }
    qsort(r->vm, n, sizeof(struct vm *), by_name);
    for (unsigned i = 0; i < n; i++) {
        if (r->vms == 0 || r->vm[r->vms - 1] != r->vm[i]) {
            r->vm[r->vms++] = r->vm[i];
        }
    }
    if (r->kind == RULE_OWNERS ? r->vms != 1 || (r->possible | r->preferred) == 0 : r->vms < 2) {
        return reject(
            a, RC_USAGE, "%s",
            r->kind == RULE_OWNERS
                ? "an 'owners' rule needs exactly one VM and at least one of --possible and --preferred"
                : "an 'apart', 'together' or 'guests' rule needs at least two different VMs");
    }
    return 0;
}

/* The nodes under a key must be there. */
static int check_nodes(struct apply *a, const char *key, node_set set)
{
    const char *text = event_get(a->e, key);
    node_set leaving;

    if (text != NULL && set == 0) {
        return reject(a, RC_BAD_INPUT, "'%.100s' is not a valid list of nodes", text);
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((set & NODE_BIT(id)) != 0 && state_node(a->s, id) == NULL) {
            return reject(a, RC_NOT_FOUND, "node %u does not exist", id);
        }
    }
    leaving = set & state_leaving(a->s);
    return leaving == 0 ? 0
                        : reject(a, RC_REFUSED, "node '%s' is being removed",
                                 a->s->node[__builtin_ctzll(leaving) + 1].name);
}

static int rule_fill(struct apply *a, struct rule *r)
{
    const char *kind = event_get(a->e, "kind");

    r->id = a->index;
    while (r->kind < RULE_KINDS && (kind == NULL || strcmp(kind, rule_kind_key(r->kind)) != 0)) {
        r->kind++;
    }
    if (r->kind == RULE_KINDS) {
        return reject(a, RC_USAGE, "'%.63s' is not a valid rule type; use apart, together, guests or owners",
                      kind ? kind : "");
    }
    if (r->kind == RULE_GUESTS && LEGACY_BELOW(a->s, 7)) {
        return a->out->rc = refuse_level(&a->out->err, "rule add guests", 7, a->s->level);
    }
    r->vm = calloc(RULE_VMS_MAX, sizeof(struct vm *));
    if (r->vm == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    fields_set_from_event(&rule_type, rule_type.command, a->e, a->s->level, r);
    if (check_nodes(a, "possible", r->possible) != 0 || check_nodes(a, "preferred", r->preferred) != 0 ||
        zone_resolve_new_rule(a, r) != 0 || rule_vms(a, r) != 0) {
        return a->out->rc;
    }
    if (r->kind != RULE_OWNERS && (r->possible | r->preferred) != 0) {
        return reject(a, RC_USAGE, "--possible and --preferred apply only to an 'owners' rule");
    }
    if (r->kind != RULE_GUESTS && r->heartbeat_ms != 0) {
        return reject(a, RC_USAGE, "--heartbeat applies only to a 'guests' rule");
    }
    r->heartbeat_ms = r->kind == RULE_GUESTS && r->heartbeat_ms == 0 ? HEARTBEAT_MS : r->heartbeat_ms;
    return 0;
}

int cmd_rule_add(struct apply *a)
{
    struct rule *r;

    if (a->s->rules == RULES_MAX) {
        return reject(a, RC_REFUSED, "the limit of %d rules is reached", RULES_MAX);
    }
    r = calloc(1, sizeof *r);
    if (r == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    if (rule_fill(a, r) == 0 && check_rule(a, r) == 0) {
        struct vm **fitted = realloc(r->vm, r->vms * sizeof(struct vm *)); /* most have two */

        r->vm = fitted ? fitted : r->vm;
        if (state_add_rule(a->s, r) == 0) {
            replace_guests(a->s, r);
            for (unsigned i = 0; i < r->vms; i++) {
                state_touch(a->s, r->vm[i]);
            }
            return 0;
        }
        (void)reject(a, RC_NO_MEMORY, "out of memory");
    }
    rule_free(r);
    return a->out->rc;
}

int cmd_rule_remove(struct apply *a)
{
    struct rule *r = state_rule(a->s, a->e->id);

    if (r == NULL) {
        (void)reject(a, RC_NOT_FOUND, "rule %llu does not exist", (unsigned long long)a->e->id);
        advise(a, "list the rules: clusterctl rule list");
        return RC_NOT_FOUND;
    }
    if (shared_disk_check_rule_removal(a, r) != 0) {
        return a->out->rc;
    }
    state_remove_rule(a->s, r);
    return 0;
}
