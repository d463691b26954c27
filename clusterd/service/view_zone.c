#include "service/view_zone.h"

#include <glib.h>
#include <string.h>
#include <sys/param.h>

#include "common/units.h"
#include "core/node/zone.h"
#include "service/view_forecast.h"
#include "service/view_impl.h"

#define VMS_NAMED      5
#define ZONE_TEXT_SIZE 1200

/* A failure of a zone, and the count of what it does to the VMs. */
struct zone_case {
    const char *zone;
    struct failure failure; /* in a split, possibly of all nodes outside the zone */
    struct failure_forecast forecast;
    unsigned own, restarting, kept; /* VMs of the failed nodes */
    uint32_t first_ms, last_ms;     /* of the restarts */
    GPtrArray *down;                /* all VMs that do not run afterwards */
    struct json_object *hanging;    /* names */
};

static void count_vm(void *ctx, const struct vm_forecast *f)
{
    struct zone_case *t = ctx;
    const bool is_own = (t->failure.nodes & NODE_BIT(f->from)) != 0;

    t->own += is_own;
    t->kept += is_own && (f->outcome == VM_KEEPS_RUNNING || f->outcome == VM_HANGS);
    if (f->outcome == VM_RESTARTS) {
        t->first_ms = t->restarting++ == 0 ? f->times.down_ms : MIN(t->first_ms, f->times.down_ms);
        t->last_ms = MAX(t->last_ms, f->times.down_ms);
    } else if (f->outcome == VM_HANGS) {
        append_text(t->hanging, f->vm->name);
    } else if (f->outcome != VM_KEEPS_RUNNING) {
        g_ptr_array_add(t->down, f->vm);
    }
}

static int compare_by_priority(const void *a, const void *b)
{
    const struct vm *x = *(struct vm *const *)a, *y = *(struct vm *const *)b;

    return x->set.priority != y->set.priority ? (int)y->set.priority - (int)x->set.priority
                                              : strcmp(x->name, y->name);
}

static struct json_object *list_down_vms(struct zone_case *t, unsigned by_priority[PRIO_HIGH + 1])
{
    struct json_object *names = json_object_new_array();

    g_ptr_array_sort(t->down, compare_by_priority);
    for (unsigned i = 0; i < t->down->len; i++) {
        const struct vm *vm = t->down->pdata[i];

        append_text(names, vm->name);
        by_priority[vm->set.priority]++;
    }
    return names;
}

static bool keeps_quorum(const struct forecast_basis *b, struct failure failure)
{
    struct failure_forecast forecast;

    forecast_nodes(b, failure, &forecast);
    return forecast.keeps_quorum;
}

bool view_zone_loss_keeps_quorum(const struct view *v, const char *zone)
{
    const struct forecast_basis b = view_forecast_basis(v);

    return keeps_quorum(&b, (struct failure){FAILURE_POWER_LOSS, zone_nodes(v->s, zone)});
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

static void describe_restarts(const struct zone_case *t, char text[ZONE_TEXT_SIZE])
{
    text_append(text, ZONE_TEXT_SIZE, "VMs that restart elsewhere: %u of %u, after about %s", t->restarting,
                t->own, view_whole_seconds(t->first_ms).text);
    if (t->last_ms > t->first_ms + 1000) {
        text_append(text, ZONE_TEXT_SIZE, " to %s", view_whole_seconds(t->last_ms).text);
    }
    if (t->forecast.needs_fence_devices) {
        text_append(text, ZONE_TEXT_SIZE, ", if its fence devices stay reachable");
    }
    if (t->kept > 0) {
        text_append(text, ZONE_TEXT_SIZE, "; %u keep%s running there", t->kept, t->kept == 1 ? "s" : "");
    }
}

static void describe_own_vms(const struct zone_case *t, char text[ZONE_TEXT_SIZE])
{
    static const char *const causes[DOWN_CAUSES] = {[DOWN_LOSES_QUORUM] = "",
                                                    [DOWN_UNFENCED] =
                                                        " until you confirm that the hosts are off",
                                                    [DOWN_DISARMED] = ", because high availability is paused",
                                                    [DOWN_STORAGE] = ", because the storage stops"};
    const struct incident_outcome *own = &t->forecast.own;

    if (t->own == 0) {
        text_append(text, ZONE_TEXT_SIZE, "no VM runs there");
    } else if (t->restarting > 0) {
        describe_restarts(t, text);
    } else if (t->kept == t->own) {
        text_append(text, ZONE_TEXT_SIZE, "its VMs (%u) keep running, but cannot be managed", t->own);
    } else if (incident_stops_vms(own)) {
        text_append(text, ZONE_TEXT_SIZE, "its VMs (%u) are %s after about %s", t->own - t->kept,
                    name_of_stop(own), view_whole_seconds(own->after_ms).text);
    } else if (causes[t->forecast.cause] != NULL) {
        text_append(text, ZONE_TEXT_SIZE, "its VMs (%u) stay down%s", t->own, causes[t->forecast.cause]);
    } else {
        text_append(text, ZONE_TEXT_SIZE, "none of its VMs can restart elsewhere");
    }
}

static void put_description(struct json_object *entry, struct zone_case *t)
{
    const struct failure_forecast *f = &t->forecast;
    unsigned by_priority[PRIO_HIGH + 1] = {0};
    struct json_object *down = list_down_vms(t, by_priority);
    char text[ZONE_TEXT_SIZE], priorities[TEXT_SIZE];

    text_copy(text, sizeof text, f->keeps_quorum ? "quorum holds; " : "the cluster loses quorum; ");
    describe_own_vms(t, text);
    if (incident_stops_vms(&f->others)) {
        text_append(text, sizeof text, "; all other VMs are %s after about %s", name_of_stop(&f->others),
                    view_whole_seconds(f->others.after_ms).text);
    } else if ((f->own.start_ms != 0 || t->restarting > 0) && t->down->len > 0) {
        text_append(text, sizeof text, "; %u stay%s down (%s)", t->down->len, t->down->len == 1 ? "s" : "",
                    view_count_by_priority(by_priority, priorities));
        append_names(text, down);
    }
    if (list_length(t->hanging) > 0) {
        text_append(text, sizeof text, "; %zu running VM%s a volume", list_length(t->hanging),
                    list_length(t->hanging) == 1 ? " loses" : "s lose");
        append_names(text, t->hanging);
    }
    view_put_text(entry, "text", text);
    view_put(entry, "vms_down", down);
}

#define QUORUM_HINT                                                                                          \
    "give no zone half of the votes: use a witness in a third place, and equally many nodes in each zone"
#define WATCHDOG_HINT "set 'watchdog' in /etc/clusterd/clusterd.conf on those hosts, and restart clusterd"

static const char *suggest_remedy(const struct state *s, const struct zone_case *t, char hint[TEXT_SIZE])
{
    const bool is_split = t->failure.kind == FAILURE_SPLIT;

    if (!t->forecast.keeps_quorum) {
        return QUORUM_HINT;
    }
    if (t->forecast.cause == DOWN_UNFENCED) {
        return WATCHDOG_HINT;
    }
    if (is_split && s->opt.no_quorum != NO_QUORUM_KEEP) {
        return "to keep the VMs running: clusterctl option set no_quorum=keep on_split=keep";
    }
    if (t->down->len == 0) {
        return NULL;
    }
    if (is_split && s->opt.on_split != SPLIT_KEEP) {
        return "to keep the VMs running: clusterctl option set on_split=keep";
    }
    text_format(hint, TEXT_SIZE, "for each VM: clusterctl explain node --zone %s --if-lost", t->zone);
    return hint;
}

static void put_title(struct json_object *entry, const struct state *s, const struct zone_case *t)
{
    char title[TEXT_SIZE];

    if (t->failure.kind != FAILURE_SPLIT) {
        text_format(title, sizeof title, "zone '%s' loses power", t->zone);
    } else if (t->failure.nodes == zone_nodes(s, t->zone)) {
        text_format(title, sizeof title, "zone '%s' is isolated from the other nodes", t->zone);
    } else {
        text_format(title, sizeof title, "the other nodes are isolated from zone '%s'", t->zone);
    }
    view_put_text(entry, "title", title);
}

static void append_forecast(struct json_object *list, const struct view *v, const char *zone,
                            struct failure failure, const char *condition)
{
    const struct forecast_basis b = view_forecast_basis(v);
    g_autoptr(GPtrArray) down = g_ptr_array_new();
    AUTO_JSON struct json_object *hanging = json_object_new_array();
    struct zone_case t = {.zone = zone, .failure = failure, .down = down, .hanging = hanging};
    struct json_object *entry;
    char hint[TEXT_SIZE];

    if (forecast_failure(&b, failure, &(struct forecast_listener){.vm = count_vm, .ctx = &t}, &t.forecast) !=
        0) {
        return;
    }
    entry = json_object_new_object();
    view_put_text(entry, "event", failure.kind == FAILURE_SPLIT ? "zone-split" : "zone-power-loss");
    view_put_text(entry, "zone", zone);
    put_title(entry, v->s, &t);
    view_put(entry, "nodes", view_node_names(v, failure.nodes));
    view_put_text(entry, "condition", condition);
    view_put_bool(entry, "keeps_quorum", t.forecast.keeps_quorum);
    view_put_text(entry, "outcome", t.restarting > 0 ? "restart" : view_effect_key(t.forecast.own.effect));
    view_put(entry, "after_ms", t.restarting > 0 ? json_object_new_int64(t.first_ms) : NULL);
    view_put(entry, "until_ms", t.restarting > 0 ? json_object_new_int64(t.last_ms) : NULL);
    view_put_int(entry, "vms_restarting", t.restarting);
    put_description(entry, &t);
    view_put_text(entry, "hint", suggest_remedy(v->s, &t, hint));
    view_put(entry, "vms_without_volume", json_object_get(hanging));
    append_json(list, entry);
}

/* Lists each side that can lose the split. The other side is left out if it is a zone with its own entry. */
static void append_split_forecasts(struct json_object *list, const struct view *v, const char *zone)
{
    const struct forecast_basis b = view_forecast_basis(v);
    const struct failure own = {FAILURE_SPLIT, zone_nodes(v->s, zone)};
    const struct failure rest = {FAILURE_SPLIT, v->world.members & ~own.nodes};
    const bool own_can_lose = keeps_quorum(&b, own), rest_can_lose = keeps_quorum(&b, rest);
    const char *condition = own_can_lose && rest_can_lose ? "the coordinator is on the other side" : NULL;

    if (own_can_lose || !rest_can_lose) {
        append_forecast(list, v, zone, own, condition);
    }
    if (rest_can_lose && zone_nodes(v->s, v->s->node[node_set_first(rest.nodes)].zone) != rest.nodes) {
        append_forecast(list, v, zone, rest, condition);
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
            append_forecast(list, v, zone, (struct failure){FAILURE_POWER_LOSS, zone_nodes(v->s, zone)},
                            NULL);
            append_split_forecasts(list, v, zone);
        }
    }
    return list;
}

/* ---- problems ---- */

static bool loss_keeps_quorum_of_complete_cluster(const struct view *v, const char *zone)
{
    const unsigned nodes = (unsigned)__builtin_popcountll(v->world.members);
    const bool witness_votes = v->s->witness.index != 0 && nodes % 2 == 0; /* A12 */
    const struct forecast_basis b = {.s = v->s,
                                     .w = &v->world,
                                     .quorate = true,
                                     .cluster = {.voters = nodes,
                                                 .present = nodes,
                                                 .present_nodes = v->world.members,
                                                 .quorum = (nodes + witness_votes) / 2 + 1,
                                                 .witness_works = true,
                                                 .witness_votes = witness_votes}};

    return keeps_quorum(&b, (struct failure){FAILURE_POWER_LOSS, zone_nodes(v->s, zone)});
}

static void report_lost_quorum(const struct view *v, const char *zone, struct problems *list)
{
    bool has_witness = v->s->witness.index != 0 && strcmp(zone_of_witness(v->s), zone) == 0;

    if (!view_zone_loss_keeps_quorum(v, zone)) {
        view_put_problem(list, PROBLEM_ZONE_HOLDS_QUORUM, zone, QUORUM_HINT,
                         "the cluster loses quorum if zone '%s' fails%s", zone,
                         has_witness ? ", because the witness is in that zone" : "")
            ->follows_absence = loss_keeps_quorum_of_complete_cluster(v, zone);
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
