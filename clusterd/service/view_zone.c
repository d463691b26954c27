#include "service/view_zone.h"

#include <string.h>
#include <sys/param.h>

#include "common/units.h"
#include "core/explain/failover.h"
#include "core/node/isolation.h"
#include "core/node/zone.h"
#include "service/plan.h"
#include "service/view_impl.h"
#include "service/view_takeover.h"

#define VMS_NAMED      5
#define ZONE_TEXT_SIZE 1200

/* Nodes that lose their power, or the connection to the others. */
struct failure {
    const char *zone;
    bool is_split;
    node_set nodes; /* those of the zone; in a split, possibly all the others instead */
};

/* Whether something with this label is among `nodes`. A label without nodes is a third place. */
static bool is_located_at(const struct state *s, const char *label, node_set nodes)
{
    return (zone_nodes(s, label) & nodes) != 0;
}

static bool uses_volume_at(const struct state *s, const struct vm *vm, node_set nodes)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *volume = vm_volume(s, vm->disk[i]);

        if (volume != NULL && is_located_at(s, volume->zone, nodes)) {
            return true;
        }
    }
    return false;
}

static bool has_volume_at(const struct state *s, node_set nodes)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if (is_located_at(s, s->volume[i]->zone, nodes)) {
            return true;
        }
    }
    return false;
}

static void lose_volumes_at(struct state *scratch, node_set nodes)
{
    for (unsigned i = 0; i < scratch->volumes; i++) {
        if (is_located_at(scratch, scratch->volume[i]->zone, nodes)) {
            scratch->volume[i]->online = 0;
        }
    }
}

void view_lose_volumes_of_zone(struct state *scratch, const char *zone)
{
    lose_volumes_at(scratch, zone_nodes(scratch, zone));
}

/* ---- quorum and times ---- */

/* K11 */
static bool others_would_leave_running(const struct view *v, node_set nodes)
{
    struct split_forecast forecast;

    return !has_volume_at(v->s, ~nodes) && split_forecast(v->s, &v->world, nodes, &forecast) &&
           forecast.keeps;
}

/* Returns the outcome for the node that recovers last, or not at all. */
static struct group_outcome forecast_outcome(const struct view *v, const struct failure *f)
{
    const struct incident_facts cluster = view_incident_facts(v);
    const char *witness = zone_of_witness(v->s);
    const struct group_facts group = {
        .voters = (unsigned)__builtin_popcountll(cluster.present_nodes & f->nodes),
        .is_split = f->is_split,
        .reaches_witness = !is_located_at(v->s, witness, ~f->nodes),
        .others_reach_witness = !is_located_at(v->s, witness, f->nodes),
        .loses_volume = has_volume_at(v->s, ~f->nodes),
        .is_left_running = f->is_split && others_would_leave_running(v, f->nodes)};
    struct group_outcome worst = {.keeps_quorum = true};
    bool is_first = true;

    for (node_set left = f->nodes & view_nodes_online(v->s); left != 0; left &= left - 1) {
        struct incident_facts facts = cluster;
        struct group_outcome o;

        incident_read_state(v->s, &v->s->node[node_set_first(left)], &facts);
        o = incident_forecast_group(&facts, &group);
        if (is_first ||
            (worst.own.start_ms != 0 && (o.own.start_ms == 0 || o.own.after_ms > worst.own.after_ms))) {
            worst = o;
        }
        is_first = false;
    }
    return worst;
}

struct group_outcome view_zone_power_loss(const struct view *v, const char *zone)
{
    return forecast_outcome(v, &(struct failure){.zone = zone, .nodes = zone_nodes(v->s, zone)});
}

/* ---- the VMs ---- */

struct fates {
    unsigned own, restarting;   /* VMs of the failed nodes */
    uint32_t first_ms, last_ms; /* of the restarts */
    struct json_object *down;   /* names, by priority; with the displaced VMs */
    unsigned by_priority[PRIO_HIGH + 1];
    struct json_object *hanging; /* names of the VMs that keep running without a volume */
};

static void count_restart(void *ctx, const struct vm_failover *f)
{
    struct fates *fates = ctx;

    if (f->to != 0) {
        fates->first_ms = fates->restarting++ == 0 ? f->down_ms : MIN(fates->first_ms, f->down_ms);
        fates->last_ms = MAX(fates->last_ms, f->down_ms);
    }
}

static void ignore_step(void *ctx, const struct room_step *step, bool needs_approval)
{
    (void)ctx;
    (void)step;
    (void)needs_approval;
}

static bool stops_vms(const struct incident_outcome *o)
{
    return o->effect != EFFECT_NONE && o->effect != EFFECT_KEEPS_WITHOUT_QUORUM;
}

/* `after` is the state after the failover, or NULL if there is none. */
static void list_fates(const struct view *v, const struct failure *f, const struct group_outcome *o,
                       const struct state *after, struct fates *fates)
{
    for (int priority = PRIO_HIGH; priority >= PRIO_NONE; priority--) {
        for (unsigned i = 0; i < v->s->vms; i++) {
            const struct vm *vm = v->s->vm[i];
            bool is_own = (vm_claim_set(vm) & f->nodes) != 0;

            if ((int)vm->set.priority != priority || vm->claims == 0) {
                continue;
            }
            fates->own += is_own;
            if (after != NULL ? after->vm[i]->claims == 0 : stops_vms(is_own ? &o->own : &o->others)) {
                append_text(fates->down, vm->name);
                fates->by_priority[priority]++;
            } else if (uses_volume_at(v->s, vm, is_own && after == NULL ? ~f->nodes : f->nodes)) {
                append_text(fates->hanging, vm->name);
            }
        }
    }
}

static void forecast_fates(const struct view *v, const struct failure *f, const struct group_outcome *o,
                           struct fates *fates)
{
    struct err err = ERR_INIT;
    struct plan p;

    if (o->own.start_ms == 0 || plan_init(&p, v, &err) != 0) {
        list_fates(v, f, o, NULL, fates);
        return;
    }
    view_assume_takeover(v, &p);
    lose_volumes_at(p.s, f->nodes);
    (void)failover_predict(p.s, &p.world, f->nodes & view_nodes_online(v->s),
                           o->own.after_ms - o->own.start_ms,
                           &(struct failover_listener){
                               .vm = count_restart, .step = ignore_step, .ctx = fates, .unattended = true});
    list_fates(v, f, o, p.s, fates);
    plan_fini(&p);
}

/* ---- the words ---- */

static void append_names(char text[ZONE_TEXT_SIZE], struct json_object *names)
{
    for (size_t i = 0; i < list_length(names) && i <= VMS_NAMED; i++) {
        text_append(text, ZONE_TEXT_SIZE, "%s%s", i > 0 ? ", " : ": ",
                    i < VMS_NAMED ? text_at(names, i) : "…");
    }
}

static const char *name_of_stop(const struct incident_outcome *o)
{
    return o->effect == EFFECT_PAUSE ? "paused" : "stopped";
}

static void describe_restarts(const struct group_outcome *o, const struct fates *fates,
                              char text[ZONE_TEXT_SIZE])
{
    if (fates->restarting == 0) {
        text_append(text, ZONE_TEXT_SIZE, "none of its VMs can restart elsewhere");
        return;
    }
    text_append(text, ZONE_TEXT_SIZE, "VMs that restart elsewhere: %u of %u, after about %s",
                fates->restarting, fates->own, view_whole_seconds(fates->first_ms).text);
    if (fates->last_ms > fates->first_ms + 1000) {
        text_append(text, ZONE_TEXT_SIZE, " to %s", view_whole_seconds(fates->last_ms).text);
    }
    if (o->needs_fence_devices) {
        text_append(text, ZONE_TEXT_SIZE, ", if its fence devices stay reachable");
    }
}

static void describe_own_vms(const struct failure *f, const struct group_outcome *o,
                             const struct fates *fates, char text[ZONE_TEXT_SIZE])
{
    if (fates->own == 0) {
        text_append(text, ZONE_TEXT_SIZE, "no VM runs there");
    } else if (o->own.start_ms != 0) {
        describe_restarts(o, fates, text);
    } else if (!stops_vms(&o->own)) {
        text_append(text, ZONE_TEXT_SIZE, "its VMs (%u) keep running, but cannot be managed", fates->own);
    } else if (f->is_split) {
        text_append(text, ZONE_TEXT_SIZE, "its VMs (%u) are %s after about %s", fates->own,
                    name_of_stop(&o->own), view_whole_seconds(o->own.after_ms).text);
    } else {
        text_append(text, ZONE_TEXT_SIZE, "its VMs (%u) stay down%s", fates->own,
                    o->own.effect == EFFECT_DOWN_UNFENCED ? " until you confirm that the hosts are off"
                    : o->own.effect == EFFECT_DOWN_PAUSED ? ", because high availability is paused"
                                                          : "");
    }
}

static void describe_failure(const struct failure *f, const struct group_outcome *o,
                             const struct fates *fates, char text[ZONE_TEXT_SIZE])
{
    char priorities[TEXT_SIZE];

    text_copy(text, ZONE_TEXT_SIZE, o->keeps_quorum ? "quorum holds; " : "the cluster loses quorum; ");
    describe_own_vms(f, o, fates, text);
    if (stops_vms(&o->others)) {
        text_append(text, ZONE_TEXT_SIZE, "; all other VMs are %s after about %s", name_of_stop(&o->others),
                    view_whole_seconds(o->others.after_ms).text);
    } else if (o->own.start_ms != 0 && list_length(fates->down) > 0) {
        text_append(text, ZONE_TEXT_SIZE, "; %zu stay%s down (%s)", list_length(fates->down),
                    list_length(fates->down) == 1 ? "s" : "",
                    view_count_by_priority(fates->by_priority, priorities));
        append_names(text, fates->down);
    }
    if (list_length(fates->hanging) > 0) {
        text_append(text, ZONE_TEXT_SIZE, "; %zu running VM%s a volume", list_length(fates->hanging),
                    list_length(fates->hanging) == 1 ? " loses" : "s lose");
        append_names(text, fates->hanging);
    }
}

#define QUORUM_HINT                                                                                          \
    "give no zone half of the votes: use a witness in a third place, and equally many nodes in each zone"
#define WATCHDOG_HINT "set 'watchdog' in /etc/clusterd/clusterd.conf on those hosts, and restart clusterd"

static const char *suggest_remedy(const struct view *v, const struct failure *f,
                                  const struct group_outcome *o, const struct fates *fates,
                                  char hint[TEXT_SIZE])
{
    if (!o->keeps_quorum) {
        return QUORUM_HINT;
    }
    if (o->own.effect == EFFECT_DOWN_UNFENCED) {
        return WATCHDOG_HINT;
    }
    if (f->is_split && v->s->opt.no_quorum != NO_QUORUM_KEEP) {
        return "to keep the VMs running: clusterctl option set no_quorum=keep on_split=keep";
    }
    if (list_length(fates->down) == 0) {
        return NULL;
    }
    if (f->is_split && v->s->opt.on_split != SPLIT_KEEP) {
        return "to keep the VMs running: clusterctl option set on_split=keep";
    }
    text_format(hint, TEXT_SIZE, "for each VM: clusterctl explain node --zone %s --if-lost", f->zone);
    return hint;
}

static void put_title(const struct view *v, const struct failure *f, struct json_object *entry)
{
    char title[TEXT_SIZE];

    if (!f->is_split) {
        text_format(title, sizeof title, "zone '%s' loses power", f->zone);
    } else if (f->nodes == zone_nodes(v->s, f->zone)) {
        text_format(title, sizeof title, "zone '%s' is isolated from the other nodes", f->zone);
    } else {
        text_format(title, sizeof title, "the other nodes are isolated from zone '%s'", f->zone);
    }
    view_put_text(entry, "title", title);
}

static void append_forecast(struct json_object *list, const struct view *v, const struct failure *f,
                            const struct group_outcome *o, const char *condition)
{
    struct fates fates = {.down = json_object_new_array(), .hanging = json_object_new_array()};
    struct json_object *entry = json_object_new_object();
    char text[ZONE_TEXT_SIZE], hint[TEXT_SIZE];

    forecast_fates(v, f, o, &fates);
    describe_failure(f, o, &fates, text);
    view_put_text(entry, "event", f->is_split ? "zone-split" : "zone-power-loss");
    view_put_text(entry, "zone", f->zone);
    put_title(v, f, entry);
    view_put(entry, "nodes", view_node_names(v, f->nodes));
    view_put_text(entry, "condition", condition);
    view_put_bool(entry, "keeps_quorum", o->keeps_quorum);
    view_put_text(entry, "outcome", view_effect_key(o->own.effect));
    view_put(entry, "after_ms", fates.restarting > 0 ? json_object_new_int64(fates.first_ms) : NULL);
    view_put(entry, "until_ms", fates.restarting > 0 ? json_object_new_int64(fates.last_ms) : NULL);
    view_put_int(entry, "vms_restarting", fates.restarting);
    view_put_text(entry, "text", text);
    view_put_text(entry, "hint", suggest_remedy(v, f, o, &fates, hint));
    view_put(entry, "vms_down", fates.down);
    view_put(entry, "vms_without_volume", fates.hanging);
    append_json(list, entry);
}

/* Lists each side that can lose the split. The other side is left out if it is a zone with its own entry. */
static void append_split_forecasts(struct json_object *list, const struct view *v, const char *zone)
{
    const struct failure own = {zone, true, zone_nodes(v->s, zone)};
    const struct failure rest = {zone, true, v->world.members & ~own.nodes};
    const struct group_outcome own_loses = forecast_outcome(v, &own), rest_loses = forecast_outcome(v, &rest);
    const char *condition =
        own_loses.keeps_quorum && rest_loses.keeps_quorum ? "the coordinator is on the other side" : NULL;

    if (own_loses.keeps_quorum || !rest_loses.keeps_quorum) {
        append_forecast(list, v, &own, &own_loses, condition);
    }
    if (rest_loses.keeps_quorum &&
        zone_nodes(v->s, v->s->node[node_set_first(rest.nodes)].zone) != rest.nodes) {
        append_forecast(list, v, &rest, &rest_loses, condition);
    }
}

/* Whether online nodes are both inside and outside the zone. */
static bool can_be_forecast(const struct view *v, const char *zone)
{
    node_set online = view_nodes_online(v->s), inside = zone_nodes(v->s, zone);

    return v->shell != NULL && v->journal != NULL && v->quorate && (online & inside) != 0 &&
           (online & ~inside) != 0;
}

struct json_object *view_zone_forecasts(const struct view *v)
{
    struct json_object *list = json_object_new_array();

    EACH_ZONE(v->s, zone)
    {
        if (can_be_forecast(v, zone)) {
            const struct failure f = {zone, false, zone_nodes(v->s, zone)};
            const struct group_outcome o = forecast_outcome(v, &f);

            append_forecast(list, v, &f, &o, NULL);
            append_split_forecasts(list, v, zone);
        }
    }
    return list;
}

/* ---- problems ---- */

static void report_lost_quorum(const struct view *v, const char *zone, struct problems *list)
{
    bool has_witness = v->s->witness.index != 0 && strcmp(zone_of_witness(v->s), zone) == 0;

    if (!view_zone_power_loss(v, zone).keeps_quorum) {
        view_put_problem(list, PROBLEM_ZONE_HOLDS_QUORUM, zone, QUORUM_HINT,
                         "the cluster loses quorum if zone '%s' fails%s", zone,
                         has_witness ? ", because the witness is in that zone" : "");
    }
}

static void report_volumes(const struct view *v, const char *zone, struct problems *list)
{
    for (unsigned i = 0; i < v->s->volumes; i++) {
        if (strcmp(v->s->volume[i]->zone, zone) == 0) {
            char hint[TEXT_SIZE];

            text_format(hint, sizeof hint,
                        "mirror its storage to another zone, then remove the label: clusterctl volume set %s "
                        "zone=none",
                        v->s->volume[i]->name);
            view_put_problem(list, PROBLEM_ZONE_HOLDS_VOLUME, zone, hint,
                             "volume '%s' fails with zone '%s', so its VMs cannot run in another zone then",
                             v->s->volume[i]->name, zone);
        }
    }
}

static void report_missing_watchdogs(const struct view *v, const char *zone, struct problems *list)
{
    node_set without = 0;
    char names[400];

    for (node_set left = zone_nodes(v->s, zone) & view_nodes_online(v->s); left != 0; left &= left - 1) {
        struct incident_facts facts = {0};

        incident_read_state(v->s, &v->s->node[node_set_first(left)], &facts);
        without |= facts.timeout_ms == INCIDENT_NEVER && !facts.paused ? NODE_BIT(node_set_first(left)) : 0;
    }
    if (without != 0) {
        view_put_problem(
            list, PROBLEM_ZONE_WITHOUT_WATCHDOG, zone, WATCHDOG_HINT,
            "if zone '%s' loses power with its fence devices, the VMs of %s wait for an operator, "
            "because no watchdog is armed there",
            zone, view_names_text(v, without, names, sizeof names));
    }
}

static void report_pending_failback(const struct view *v, const char *zone, struct problems *list)
{
    node_set nodes = zone_nodes(v->s, zone);
    unsigned count = 0;
    char hint[TEXT_SIZE];

    for (node_set left = nodes; left != 0; left &= left - 1) {
        const struct node *n = &v->s->node[node_set_first(left)];

        if (n->state != NODE_ONLINE || n->mode != MODE_ACTIVE || n->op != 0 || n->home_later) {
            return;
        }
    }
    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];
        uint32_t origin = vm->lost_from != 0 ? vm->lost_from : vm->home;

        count += origin != 0 && (nodes & NODE_BIT(origin)) != 0 && (vm_claim_set(vm) & ~nodes) != 0;
    }
    if (count > 0) {
        text_format(
            hint, sizeof hint,
            "to move them back: clusterctl node resume --zone %s --failback now --after-crash; to leave "
            "them: clusterctl node resume --zone %s --failback no",
            zone, zone);
        view_put_problem(list, PROBLEM_ZONE_FAILBACK, zone, hint,
                         "zone '%s' is online, but %u of its VMs still run%s in another zone", zone, count,
                         count == 1 ? "s" : "");
    }
}

void view_zone_problems(const struct view *v, struct problems *list)
{
    EACH_ZONE(v->s, zone)
    {
        if (can_be_forecast(v, zone)) {
            report_lost_quorum(v, zone, list);
            report_volumes(v, zone, list);
            report_missing_watchdogs(v, zone, list);
            report_pending_failback(v, zone, list);
        }
    }
}
