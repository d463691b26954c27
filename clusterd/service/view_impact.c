/* view_impact.c - describes a failure of several nodes or volumes as one problem, and counts what it costs.
 */
#include "service/view_cause.h"

#include <string.h>

#include "core/fence/verify.h"
#include "core/node/failure.h"
#include "core/node/zone.h"
#include "core/op/op.h"
#include "core/placement/impl.h"

#define LONG_TEXT_SIZE 900

/* ---- nodes ---- */

/* Returns the zone that consists of exactly these nodes, or NULL. */
static const char *zone_of_exactly(const struct state *s, node_set nodes)
{
    const char *zone = s->node[node_set_first(nodes)].zone;

    return zone_nodes(s, zone) == nodes ? zone : NULL;
}

/* Writes "zone 'a' is down since 03:12", or "3 nodes are down since 03:12". */
static void describe_subject(const struct state *s, node_set nodes, const char *state,
                             char out[LONG_TEXT_SIZE])
{
    const char *zone = zone_of_exactly(s, nodes);
    int64_t since_ms = 0;
    char since[32];

    for (node_set left = nodes; left != 0; left &= left - 1) {
        int64_t ms = s->node[node_set_first(left)].absent_ms;

        since_ms = ms > since_ms ? ms : since_ms;
    }
    if (zone != NULL) {
        text_format(out, LONG_TEXT_SIZE, "zone '%s' is %s", zone, state);
    } else {
        text_format(out, LONG_TEXT_SIZE, "%d nodes are %s", __builtin_popcountll(nodes), state);
    }
    if (view_local_time(since_ms, since)) {
        text_append(out, LONG_TEXT_SIZE, " since %s", since);
    }
}

/* Writes the words that select the nodes in a command. */
static const char *select_nodes(const struct state *s, node_set nodes, char out[TEXT_SIZE])
{
    const char *zone = zone_of_exactly(s, nodes);

    text_format(out, TEXT_SIZE, "%s%s", zone != NULL ? "--zone " : "NODE", zone != NULL ? zone : "");
    return out;
}

static void append_group(const struct view *v, node_set group, const char *one, const char *several,
                         char out[LONG_TEXT_SIZE])
{
    char names[200];

    if (group != 0) {
        text_append(out, LONG_TEXT_SIZE, "%s%s %s", strstr(out, ": ") != NULL ? "; " : ": ",
                    view_names_text(v, group, names, sizeof names),
                    (group & (group - 1)) == 0 ? one : several);
    }
}

/* Whether nothing but an operator can declare the lost node off. */
static bool waits_for_operator(const struct state *s, const struct node *n)
{
    return n->state == NODE_UNCLEAN && n->armed_ms == 0 &&
           (!fence_node_has_verified_level(s, n->id) || n->fence_tries > 0);
}

struct problem_entry *view_report_down_nodes(const struct view *v, node_set nodes, struct problems *list)
{
    const char *zone = zone_of_exactly(v->s, nodes);
    node_set off[OFF_WAYS] = {0}, stuck = 0, pending = 0;
    char text[LONG_TEXT_SIZE], hint[TEXT_SIZE], selection[TEXT_SIZE];

    for (node_set left = nodes; left != 0; left &= left - 1) {
        const struct node *n = &v->s->node[node_set_first(left)];

        if (failure_lasts(n)) {
            off[n->failure.lasts ? n->failure.by : OFF_BY_NOTHING] |= NODE_BIT(n->id);
        } else {
            *(waits_for_operator(v->s, n) ? &stuck : &pending) |= NODE_BIT(n->id);
        }
    }
    describe_subject(v->s, nodes, "down", text);
    append_group(v, stuck, "is lost and cannot be fenced", "are lost and cannot be fenced", text);
    append_group(v, pending, "is not confirmed off yet", "are not confirmed off yet", text);
    for (enum off_by by = 0; by < OFF_WAYS; by++) {
        append_group(v, off[by], failure_phrase(by, false), failure_phrase(by, true), text);
    }
    if (stuck != 0) {
        text_format(hint, sizeof hint,
                    "if you are sure that the hosts are powered off: clusterctl node confirm-down %s",
                    select_nodes(v->s, nodes, selection));
    } else if (pending != 0) {
        text_copy(
            hint, sizeof hint,
            "check the power and network of these hosts; to follow the failover: clusterctl events --follow");
    } else {
        text_copy(hint, sizeof hint, "check the power and network of these hosts, and power them on");
    }
    return view_put_problem(list, zone != NULL ? PROBLEM_ZONE_DOWN : PROBLEM_NODES_DOWN,
                            zone != NULL ? zone : v->cluster, hint, "%s", text);
}

struct problem_entry *view_report_isolated_nodes(const struct view *v, node_set nodes, struct problems *list)
{
    const char *zone = zone_of_exactly(v->s, nodes);
    char text[LONG_TEXT_SIZE], hint[TEXT_SIZE], selection[TEXT_SIZE], outlook[TEXT_SIZE];

    describe_subject(v->s, nodes, "unreachable", text);
    append_group(v, nodes & v->world.beating, "still runs, and writes to the witness",
                 "still run, and write to the witness", text);
    append_group(v, nodes & ~v->world.beating, "might still run", "might still run", text);
    view_describe_isolation(v, &v->s->node[node_set_first(nodes)], outlook);
    text_format(
        hint, sizeof hint,
        "repair the network between the hosts. Only if users cannot reach those VMs, power their hosts off, "
        "although VMs that do not fit here then stay down: clusterctl node fence %s",
        select_nodes(v->s, nodes, selection));
    return view_put_problem(list, PROBLEM_NODES_ISOLATED, zone != NULL ? zone : v->cluster, hint, "%s; %s",
                            text, outlook);
}

/* ---- their VMs ---- */

static bool is_among(uint32_t node, node_set nodes)
{
    return node != 0 && (nodes & NODE_BIT(node)) != 0;
}

bool view_vm_is_hit_by_nodes(const struct vm *vm, node_set nodes)
{
    if (vm->claims != 0) {
        return (vm_claim_set(vm) & nodes) != 0;
    }
    return nodes != 0 && vm->wanted == WANT_RUNNING &&
           (is_among(vm->lost_from, nodes) || is_among(vm->owner, nodes) || vm->room.displaced_in != 0);
}

void view_describe_vm_count(const unsigned by_priority[PRIO_HIGH + 1], const char *one, const char *several,
                            char out[TEXT_SIZE])
{
    unsigned count = 0;
    char priorities[TEXT_SIZE];

    for (int p = PRIO_NONE; p <= PRIO_HIGH; p++) {
        count += by_priority[p];
    }
    if (count > 0) {
        text_append(out, TEXT_SIZE, "%s%u VM%s %s (%s)", out[0] != '\0' ? "; " : "", count,
                    count == 1 ? "" : "s", count == 1 ? one : several,
                    view_count_by_priority(by_priority, priorities));
    }
}

enum fate { FATE_UNFENCED, FATE_UNMANAGED, FATE_NO_MEMORY, FATE_DOWN, FATE_STARTING, FATES };

static bool lacks_only_memory(const struct decide *d, const struct vm *vm)
{
    node_set nodes = place_restart_nodes(d, vm) & ~place_kept_apart(vm);

    for (node_set left = nodes; left != 0; left &= left - 1) {
        if (place_free_mib(d, node_set_first(left)) >= place_need_mib(d->s, vm)) {
            return false;
        }
    }
    return nodes != 0 && vm_comes_back(vm);
}

static enum fate fate_of(const struct decide *d, const struct vm *vm)
{
    if (vm->claims != 0) {
        return node_is_isolated(&d->s->node[vm->claim[0].node]) ? FATE_UNMANAGED : FATE_UNFENCED;
    }
    if (vm->op != 0) {
        return FATE_STARTING;
    }
    return lacks_only_memory(d, vm) ? FATE_NO_MEMORY : FATE_DOWN;
}

void view_describe_node_impact(const struct view *v, node_set nodes, char out[TEXT_SIZE])
{
    static const char *const words[FATES][2] = {
        [FATE_UNFENCED] = {"is down until its host is confirmed off",
                           "are down until their hosts are confirmed off"},
        [FATE_UNMANAGED] = {"cannot be managed, and users may not reach it",
                            "cannot be managed, and users may not reach them"},
        [FATE_NO_MEMORY] = {"is down for lack of memory", "are down for lack of memory"},
        [FATE_DOWN] = {"stays down for another reason", "stay down for other reasons"},
        [FATE_STARTING] = {"is starting", "are starting"}};
    unsigned count[FATES][PRIO_HIGH + 1] = {{0}}, restarted = 0;
    struct decide d;

    decide_init(&d, v->s, &v->world, NULL);
    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];

        if (view_vm_is_hit_by_nodes(vm, nodes)) {
            count[fate_of(&d, vm)][vm->set.priority]++;
        } else if (vm->claims != 0 && is_among(vm->lost_from, nodes)) {
            count[FATE_STARTING][vm->set.priority] += vm->claim[0].obs == OBS_UNKNOWN && !vm->claim[0].ran;
            restarted += vm->claim[0].obs != OBS_UNKNOWN || vm->claim[0].ran;
        }
    }
    decide_fini(&d);
    out[0] = '\0';
    for (enum fate fate = 0; fate < FATES; fate++) {
        view_describe_vm_count(count[fate], words[fate][0], words[fate][1], out);
    }
    if (restarted > 0) {
        text_append(out, TEXT_SIZE, "%s%u VM%s restarted on other nodes",
                    out[0] != '\0' ? "; " : "no VM is down; ", restarted, restarted == 1 ? " has" : "s have");
    }
}

/* ---- volumes ---- */

struct problem_entry *view_report_unreachable_volumes(const struct view *v, struct problems *list)
{
    char names[TEXT_SIZE] = "", hint[TEXT_SIZE] = "";
    unsigned count = 0;

    for (unsigned i = 0; i < v->s->volumes; i++) {
        const struct volume *vol = v->s->volume[i];

        if (view_volume_is_unreachable(v->s, vol)) {
            text_append(names, sizeof names, "%s%s", count > 0 ? ", " : "", vol->name);
            if (count++ == 0) {
                text_format(
                    hint, sizeof hint,
                    "check the storage server and its network; for the last error: clusterctl volume show %s",
                    vol->name);
            }
        }
    }
    return view_put_problem(list, PROBLEM_VOLUMES_LOST, v->cluster, hint,
                            "no node has access to %u volumes: %s", count, names);
}
