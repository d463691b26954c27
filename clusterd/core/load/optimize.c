#include "core/load/optimize.h"

#include "core/exclusive/exclusive.h"
#include "core/guest/guest.h"
#include "core/guest/hook.h"
#include "core/node/zone.h"
#include "core/op/create.h"
#include "core/vm/images.h"
#include "core/volume/lost_path.h"
#include "core/placement/impl.h"

const char *optimize_why_suspended(const struct state *s)
{
    if (s->disarm.index != 0) {
        return "high availability is paused";
    }
    if (s->node_ops > create_count_unfinished(s, 0)) {
        return "a drain or another operation on a node or volume is in progress";
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].id != 0 && (s->node[id].state == NODE_UNCLEAN || node_may_come(s, &s->node[id]))) {
            return "a node is lost or has not joined yet";
        }
    }
    for (unsigned i = 0; i < s->ops; i++) {
        if (s->op[i].state < OPS_DONE && s->op[i].recovery && s->op[i].kind == OP_START) {
            return "VMs are being recovered";
        }
    }
    return NULL;
}

bool optimize_vm_can_live_migrate(const struct decide *d, const struct vm *vm)
{
    if (member_live_migration_obstacle(d->s, vm) != NULL) {
        return false;
    }
    if (vm->set.migration != MIG_AUTO && vm->set.migration != MIG_LIVE) {
        return false;
    }
    if (vm->wanted != WANT_RUNNING || vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING) {
        return false;
    }
    if (vm->op != 0 || vm->job != 0 || vm->wait || vm->copy != NULL) {
        return false;
    }
    if (vm->abroad != ABROAD_NO || vm->fixed[0] != '\0' || vm_stuck_live(vm) != NULL) {
        return false;
    }
    if (place_has_rule(vm, RULE_TOGETHER) || (d->live_closed & NODE_BIT(vm->claim[0].node)) != 0) {
        return false;
    }
    if (vm_exclusive(d->s, vm) != NULL || vm_holds_last_copy_of_image(d->s, vm, NULL)) {
        return false;
    }
    return vm_find_volume_lost_on_node(d->s, vm, vm->claim[0].node) == NULL;
}

bool optimize_may_rebalance_vm(const struct decide *d, const struct vm *vm)
{
    return vm->set.balance != 0 && !hook_has_refused_recently(d->s, vm) &&
           optimize_vm_can_live_migrate(d, vm);
}

node_set optimize_acceptable_targets_for_vm(const struct decide *d, const struct vm *vm)
{
    return member_nodes_with_no_more_members_than(vm, vm->claim[0].node) &
           zone_nodes_with_no_more_peers_than(d->s, vm, vm->claim[0].node) & ~vm_nodes_without_uplink(d, vm) &
           ~place_doubtful_nodes(d, vm);
}

/* Whether the wall clock time since_ms is less than span_ms ago. A future time, which occurs after the
 * clock was set back, also counts if it is less than span_ms ahead. */
bool optimize_time_is_recent(const struct decide *d, int64_t wall_time_ms, int64_t max_age_ms)
{
    int64_t ms = d->w->loads->wall_ms - wall_time_ms;

    return wall_time_ms != 0 && ms < max_age_ms && ms > -max_age_ms;
}

uint32_t optimize_required_spare_nodes(const struct state *s)
{
    return s->opt.spare_nodes > 1 ? s->opt.spare_nodes : 1;
}

static void emit_advised_operation(struct decide *d, const struct advice *advice)
{
    struct event *e = decide_emit(d, EV_OP_BEGIN, "%s", advice->why);

    if (e == NULL) {
        return;
    }
    e->node = advice->node;
    if (advice->kind == ADVICE_MIGRATE) {
        e->num = OP_LIVE;
        d->rc = balance_fill_migration_event(advice, e);
    } else if (advice->kind == ADVICE_SLEEP) {
        e->num = OP_DRAIN;
        e->flags = EVF_SLEEP;
    } else {
        e->num = OP_WAKE;
    }
}

/* Reacts to failed application checks, lost uplinks and guest cluster members that share a node. These
 * take priority over load balancing and power saving. Handles only one of the three per call, because two
 * might choose the same VM. */
static int decide_reactions_to_guest_problems(const struct state *s, const struct world *w,
                                              struct decisions *out)
{
    unsigned before = out->n;
    struct decide d;

    decide_init(&d, s, w, out);
    app_checks_decide_recovery(&d);
    if (out->n == before) {
        uplinks_decide_migrations(&d);
    }
    if (out->n == before && optimize_why_suspended(s) == NULL) {
        members_spread_across_nodes(&d);
    }
    decide_fini(&d);
    return d.rc;
}

int core_decide_optimizations(const struct state *s, const struct world *w, struct decisions *out)
{
    unsigned before = out->n;
    struct advice advice;
    struct decide d;
    int rc = decide_reactions_to_guest_problems(s, w, out);

    if (rc != 0 || out->n > before) {
        return rc;
    }
    power_recommend_sleep_or_wake(s, w, &advice);
    if (advice.kind == ADVICE_SLEEP && s->opt.power_saving != OPTIMIZE_AUTO) {
        advice.kind = ADVICE_NONE;
    }
    if (advice.kind == ADVICE_NONE && s->opt.balance == OPTIMIZE_AUTO) {
        balance_recommend_migration(s, w, false, &advice);
    }
    decide_init(&d, s, w, out);
    if (advice.kind != ADVICE_WAKE) { /* report first: a new migration would distort the measurement */
        balance_report_migration_effects(&d);
    }
    if (advice.kind != ADVICE_NONE && out->n == before) {
        emit_advised_operation(&d, &advice);
    }
    decide_fini(&d);
    return d.rc;
}
