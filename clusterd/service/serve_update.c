/* serve_update.c - handles the requests that start a rolling update or a drill, and their dry runs. */
#include "service/handler.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "core/exclusive/exclusive.h"
#include "core/rolling/drill.h"
#include "core/volume/host_storage.h"
#include "service/plan.h"
#include "service/view_host_storage.h"
#include "service/view_impl.h"

#define BOOT_MIN_MS 1000

static node_set get_node_set_argument(const struct call *c, const char *name)
{
    struct json_object *list = arg_get(c, name);
    node_set set = 0;

    for (size_t i = 0; i < list_length(list); i++) {
        set |= NODE_BIT(state_node_by_name(c->view.s, text_at(list, i))->id);
    }
    return set;
}

static int add_node_ids_to_event(struct call *c, node_set nodes)
{
    char ids[4 * NODES_MAX] = "";
    size_t len = 0;

    for (; nodes != 0; nodes &= nodes - 1) {
        len +=
            (size_t)snprintf(ids + len, sizeof ids - len, "%s%u", len > 0 ? "," : "", node_set_first(nodes));
    }
    return len > 0 ? event_put(&c->event, "nodes", ids) : 0;
}

int fill_start_time(struct call *c)
{
    if (arg_get(c, "at_ms") == NULL) {
        return 0;
    }
    if (arg_number(c, "at_ms", 0) / 1000 + 60 < (uint64_t)time(NULL)) {
        return err_set(c->err, RC_USAGE, "the start time (--at) is in the past");
    }
    return fill_number(c, "at_ms");
}

static int handle_rolling_update(struct call *c, struct json_object **result)
{
    static const char *const words[] = {"program", "reboot", "blocked", "volume"};
    static const char *const numbers[] = {"settle_ms",  "boot_ms",       "until_ms",        "list",
                                          "planned_ms", "planned_moves", "planned_still_ms"};
    struct json_object *vms = arg_get(c, "vms");
    const char *program = arg_text(c, "program");
    int rc;

    (void)result;
    if (program != NULL && (program[0] != '/' || strlen(program) >= PATH_SIZE)) {
        return err_set(c->err, RC_USAGE, "--run needs an absolute path of fewer than %d bytes", PATH_SIZE);
    }
    if (arg_number(c, "boot_ms", BOOT_MIN_MS) < BOOT_MIN_MS) {
        return err_set(c->err, RC_USAGE, "--boot-timeout must be at least one second");
    }
    if (arg_flag(c, "ignore_storage") && event_put(&c->event, "ignore_storage", "yes") != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    rc = add_node_ids_to_event(c, get_node_set_argument(c, "nodes"));
    rc = rc != 0 ? rc : fill_start_time(c);
    for (size_t i = 0; i < sizeof words / sizeof *words && rc == 0; i++) {
        rc = fill_word(c, words[i]);
    }
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers && rc == 0; i++) {
        rc = fill_number(c, numbers[i]);
    }
    for (size_t i = 0; i < list_length(vms) && rc == 0; i++) {
        if (event_put(&c->event, "vm", text_at(vms, i)) != 0) {
            rc = err_set(c->err, RC_REFUSED,
                         "too many VMs cannot leave their nodes; update fewer nodes at a time");
        }
    }
    return rc != 0 ? rc : check_event_size(c);
}

/* ---- the dry run: simulates one drain after another on a copy of the state ---- */

struct planning {
    const struct view *view;
    struct state *s;
    struct json_object *moves; /* borrowed */
    uint32_t node, drain_ms, count;
    bool found_blocker;
};

static void add_vm_move_to_plan(void *ctx, const struct rolling_move *m)
{
    struct planning *p = ctx;
    struct json_object *o = json_object_new_object();
    bool named = m->vm->blocks_update == p->s->rolling.op && !op_row(m->kind)->moves;
    bool awaited = named && strcmp(p->s->rolling.blocked, "wait") == 0;
    bool refused = m->no_room || (m->kind == OP_NONE && !awaited);
    bool stays_off = refused && !m->may_stop && m->vm->set.priority == PRIO_NONE &&
                     strcmp(p->s->rolling.blocked, "shutdown") == 0;
    char why[TEXT_SIZE + 32];

    (void)snprintf(why, sizeof why, "%s%s", m->why, stays_off ? " (priority=none)" : "");
    view_put_text(o, "vm", m->vm->name);
    view_put(o, "from", view_node_name(p->view, p->node));
    view_put(o, "to", view_node_name(p->view, m->to));
    view_put_text(o, "how", m->kind != OP_NONE ? op_row(m->kind)->word : awaited ? "wait" : NULL);
    view_put(o, "still_ms", op_row(m->kind)->moves ? json_object_new_int64(m->still_ms) : NULL);
    view_put_bool(o, "blocked", named);
    view_put_bool(o, "refused", refused);
    if (refused) {
        view_put_bool(o, "may_wait", !m->no_room);
        view_put_bool(o, "may_shut_down", !m->no_room && m->may_stop);
    }
    view_put_text(o, "why", m->to == 0 ? why : NULL);
    append_json(p->moves, o);
    if (m->kind != OP_NONE && m->end_ms > p->drain_ms && m->end_ms < INT32_MAX) {
        p->drain_ms = m->end_ms;
    }
    p->count += op_row(m->kind)->moves;
}

static void add_vm_move_and_mark_blocker(void *ctx, const struct rolling_move *m)
{
    struct planning *p = ctx;

    if (m->kind == OP_NONE && !m->no_room) {
        m->vm->blocks_update = p->s->rolling.op;
        p->found_blocker = true;
    }
    add_vm_move_to_plan(p, m);
}

/* Appends the moves of the host's drain to p->moves. The update treats a VM differently once it is known to
 * block the drain, so the prediction is repeated if it finds such a VM. */
static int plan_host_drain(struct planning *p, const struct world *w)
{
    const size_t first = list_length(p->moves);
    int rc;

    p->drain_ms = p->count = 0;
    p->found_blocker = false;
    rc = rolling_predict_drain(p->s, w, p->node, add_vm_move_and_mark_blocker, p);
    if (rc != 0 || !p->found_blocker) {
        return rc;
    }
    (void)json_object_array_del_idx(p->moves, first, list_length(p->moves) - first);
    p->drain_ms = p->count = 0;
    return rolling_predict_drain(p->s, w, p->node, add_vm_move_to_plan, p);
}

/* Applies the planned moves in p->moves, from index `first_move_index` on, to the copy of the state, so that
 * the next host's drain is planned with the VMs on their new nodes. */
static void simulate_planned_vm_moves(struct planning *p, size_t first_move_index)
{
    for (size_t i = first_move_index; i < list_length(p->moves); i++) {
        struct json_object *o = json_object_array_get_idx(p->moves, i);
        struct vm *vm = state_vm(p->s, get_text(o, "vm"));
        const struct node *to =
            get_text(o, "to") != NULL ? state_node_by_name(p->s, get_text(o, "to")) : NULL;
        const struct volume *exclusive = vm_exclusive(p->s, vm);

        if (to != NULL) {
            vm->owner = vm->claim[0].node = to->id;
        }
        if (to != NULL && exclusive != NULL) {
            struct volume *v = state_volume(p->s, exclusive->name);

            v->online = v->held = NODE_BIT(to->id);
        }
    }
    p->s->lists_invalid = true;
    state_account(p->s);
}

static int plan_host_update(struct planning *p, const struct world *w, struct json_object *host_rows)
{
    struct json_object *o = json_object_new_object();
    struct node *n = &p->s->node[p->node];
    const struct state *timed = p->s->rolling.drill.on ? p->s : p->view->s;
    size_t first = list_length(p->moves);
    bool guess;
    int rc = plan_host_drain(p, w);

    simulate_planned_vm_moves(p, first);
    view_put_text(o, "node", n->name);
    view_put_bool(o, "asleep", n->sleep.state != SLEEP_AWAKE);
    view_put_int(o, "migrations", p->count);
    view_put_int(o, "duration_ms",
                 (uint64_t)p->drain_ms + rolling_estimate_host_update_ms(timed, p->node, &guess) -
                     timed->rolling.settle_ms + p->s->rolling.settle_ms);
    view_put_bool(o, "guess", guess);
    append_json(host_rows, o);
    p->s->rolling.done |= NODE_BIT(p->node);
    n->mode = n->update.held ? MODE_ACTIVE : n->mode;
    return rc;
}

/* Appends the problems of `status` that would hinder the recovery from a failure during the update. */
static void append_recovery_problems(const struct view *v, struct json_object *risks)
{
    static const bool hinders_recovery[PROBLEM_KINDS] = {
        [PROBLEM_NO_FENCE_DEVICE] = true,     [PROBLEM_NO_POWER_FENCE_DEVICE] = true,
        [PROBLEM_FENCE_DEVICE_FAILED] = true, [PROBLEM_FENCE_DEVICE_UNVERIFIED] = true,
        [PROBLEM_NO_WATCHDOG] = true,         [PROBLEM_WITNESS_UNREACHABLE] = true};
    struct problems *problems = view_problems(v);

    for (size_t i = 0; i < problems_count(problems); i++) {
        const struct problem_entry *problem = problems_at(problems, i);

        if (hinders_recovery[problem->kind]) {
            append_json(risks, view_text(problem->text, strlen(problem->text)));
        }
    }
    problems_free(problems);
}

/* Lists the risks of a further node failure while the largest of these hosts is out of service. */
static struct json_object *list_update_risks(const struct view *v, node_set hosts, bool may_reboot,
                                             bool is_drill)
{
    struct json_object *list = json_object_new_array();
    unsigned votes = (unsigned)__builtin_popcountll(v->world.members) - 1 + v->world.witness;
    uint32_t largest = node_set_first(hosts);
    struct spare spare;

    for (node_set left = hosts; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);

        largest = v->s->node[id].memory_mib > v->s->node[largest].memory_mib ? id : largest;
    }
    if (is_drill && __builtin_popcountll(v->world.members) == 2) {
        append_text(list, "while a host is down, the cluster has no spare vote: it loses quorum if the other "
                          "host or the witness fails");
    } else if (may_reboot && votes - 1 < votes / 2 + 1) {
        append_text(list, "while a host reboots, the failure of another one can cost the cluster its quorum");
    }
    if (core_spare_if(v->s, &v->world, &(struct spare_case){.without = NODE_BIT(largest), .enough = 1},
                      &spare) == 0 &&
        spare.vms != 0 && spare.nodes == 0) {
        append_text(list, is_drill
                              ? "while a host is tested, not all VMs could restart if another one fails"
                              : "while a host is updated, not all VMs could restart if another one fails");
    }
    append_recovery_problems(v, list);
    return list;
}

static node_set hosts_to_update(const struct call *c)
{
    node_set asked = get_node_set_argument(c, "nodes"), idle = get_node_set_argument(c, "idle"), hosts = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(c->view.s, id);

        if (n != NULL && (asked == 0 || (asked & NODE_BIT(id)) != 0) &&
            ((idle & NODE_BIT(id)) == 0 || n->update.held || n->update.changed)) {
            hosts |= NODE_BIT(id);
        }
    }
    return hosts;
}

/* `s` is the state in which the drill has begun. */
static int check_drill_is_possible(struct call *c, const struct state *s, struct json_object *result)
{
    char why[TEXT_SIZE];

    view_put_text(result, "volume", s->rolling.drill.volume);
    view_put_bool(result, "includes_this_host", (s->rolling.hosts & NODE_BIT(c->view.world.self)) != 0);
    if (drill_is_impossible(s, s->rolling.hosts, why) || drill_lacks_witness(s, &c->view.world, why)) {
        return err_set(c->err, RC_REFUSED, "%s", why);
    }
    return 0;
}

static int plan_all_host_updates(struct call *c, enum event_kind kind, node_set hosts,
                                 struct json_object *result)
{
    struct planning p = {.view = &c->view, .moves = get_json(result, "moves")};
    struct plan plan;
    int rc = plan_init(&plan, &c->view, c->err);

    event_init(&c->event, kind);
    rc = rc != 0 ? rc : add_node_ids_to_event(c, hosts);
    rc = rc != 0 ? rc : fill_word(c, "blocked");
    rc = rc != 0 ? rc : fill_number(c, "settle_ms");
    rc = rc != 0 ? rc : fill_word(c, "volume");
    rc = rc != 0 ? rc : plan_command(&plan, &c->event, c->err);
    rc = rc != 0 || kind != EV_CMD_DRILL ? rc : check_drill_is_possible(c, plan.s, result);
    event_fini(&c->event);
    for (p.s = plan.s; rc == 0 && rolling_pending_nodes(p.s) != 0;) {
        p.node = rolling_next_host(p.s, rolling_pending_nodes(p.s));
        if (plan_host_update(&p, &plan.world, get_json(result, "hosts")) != 0) {
            rc = err_set(c->err, RC_NO_MEMORY, "out of memory");
        }
    }
    plan_fini(&plan);
    return rc;
}

static int plan_update_or_drill(struct call *c, enum event_kind kind, struct json_object **result)
{
    AUTO_JSON struct json_object *o = json_object_new_object();
    node_set hosts = hosts_to_update(c);
    bool may_reboot = arg_text(c, "reboot") == NULL || strcmp(arg_text(c, "reboot"), "never") != 0;
    char why[TEXT_SIZE];
    struct decide d;
    int rc;

    if (!c->view.quorate) {
        return refuse_without_quorum(c);
    }
    decide_init(&d, c->view.s, &c->view.world, NULL);
    view_put_text(o, "obstacle", rolling_cluster_is_not_ready(&d, true, why) ? why : NULL);
    decide_fini(&d);
    put_json(o, "hosts", json_object_new_array());
    put_json(o, "moves", json_object_new_array());
    rc = hosts != 0 ? plan_all_host_updates(c, kind, hosts, o) : 0;
    if (rc == 0) {
        put_json(o, "risks",
                 hosts != 0 ? list_update_risks(&c->view, hosts, may_reboot, kind == EV_CMD_DRILL)
                            : json_object_new_array());
        view_storage_update_risks(&c->view, hosts, kind == EV_CMD_DRILL, arg_flag(c, "ignore_storage"),
                                  get_json(o, "risks"));
        *result = STEAL(o);
    }
    return rc;
}

static int handle_rolling_update_dry_run(struct call *c, struct json_object **result)
{
    return plan_update_or_drill(c, EV_CMD_ROLLING_UPDATE, result);
}

static int handle_drill_dry_run(struct call *c, struct json_object **result)
{
    struct json_object *plan = NULL;
    int rc = plan_update_or_drill(c, EV_CMD_DRILL, &plan);

    if (rc == 0) {
        *result = answer_wrap("drill_plan", plan);
    }
    return rc;
}

static int handle_drill_report(struct call *c, struct json_object **result)
{
    const struct state *s = c->view.s;
    const struct op *op = s->rolling.drill.on ? state_op(s, s->rolling.op) : NULL;

    if (op == NULL) {
        (void)err_set(c->err, RC_NOT_FOUND, "no drill is among the recent operations");
        err_hint(c->err, "to see when each node last passed a drill: clusterctl node list");
        return RC_NOT_FOUND;
    }
    *result = answer_wrap("operation", view_operation(&c->view, op, false));
    return 0;
}

const struct handler update_handlers[] = {
    {"drill", EV_CMD_DRILL, handle_rolling_update},
    {"drill plan", EV_NONE, handle_drill_dry_run},
    {"drill report", EV_NONE, handle_drill_report},
    {"update", EV_CMD_ROLLING_UPDATE, handle_rolling_update},
    {"update plan", EV_NONE, handle_rolling_update_dry_run},
    {.name = NULL},
};
