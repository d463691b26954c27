/* view_incident.c - builds the forecasts of `clusterctl quorum`. */
#include "service/view_impl.h"

#include <string.h>
#include <sys/param.h>

#include "common/units.h"
#include "core/explain/failover.h"
#include "service/view_forecast.h"
#include "service/view_tag_forecast.h"

#define WAIT_SHOWN_MS 5000 /* a shorter wait for a start is within the error of the other times */

static const struct {
    const char *key, *title;
} incidents[INCIDENTS] = {
    [INCIDENT_CRASH] = {"host-crash", "a host crashes"},
    [INCIDENT_POWER_LOSS] = {"power-loss", "a host and its BMC lose power"},
    [INCIDENT_CABLE] = {"cable-failure", "a host's cluster network cable fails"},
    [INCIDENT_SWITCH] = {"switch-reboot", "the switch reboots"},
    [INCIDENT_NAS] = {"nas-reboot", "the NAS reboots"},
    [INCIDENT_NAS_WITH_HOST_OFF] = {"nas-reboot-host-off", "the NAS reboots while one host is shut down"},
};

static const struct {
    const char *key, *lost, *surviving;
} lifelines[LIFELINES] = {
    [LIFELINE_PEERS] = {"peers", "all paths between the hosts fail", "another path connects the hosts"},
    [LIFELINE_WITNESS] = {"witness", "the witness is lost too", "the witness stays reachable"},
    [LIFELINE_QNETD] = {"qnetd", "corosync-qnetd is lost too", "corosync-qnetd stays reachable"},
    [LIFELINE_VM_UPLINK] = {"vm-uplink", "the VMs lose their uplink", "the VMs keep their uplink"},
};

/* The time, if there is one, stands between `text` and `rest`. */
static const struct {
    const char *key, *text, *rest;
} effects[EFFECTS] = {
    [EFFECT_NONE] = {"keep", "the VMs keep running", ""},
    [EFFECT_OTHER_LINK] = {"keep", "the VMs keep running, and corosync uses its other link", ""},
    [EFFECT_IO_WAITS] = {"keep", "the VMs keep running, but their disk I/O waits for the NAS", ""},
    [EFFECT_KEEPS_WITHOUT_QUORUM] = {"keep",
                                     "the VMs keep running, but cannot be managed until quorum returns", ""},
    [EFFECT_RESTART] = {"restart", "the host is fenced, and its VMs restart elsewhere after about ", ""},
    [EFFECT_RESTART_AFTER_TIMEOUT] = {"restart", "its VMs restart elsewhere after about ",
                                      ", when its self-fencing time has passed"},
    [EFFECT_RESTART_AFTER_LOCK] = {"restart", "its VMs restart elsewhere after about ",
                                   ", when the storage has dropped the host's locks"},
    [EFFECT_RESTART_AFTER_UNKNOWN_LOCK] =
        {"restart", "its VMs restart elsewhere only when the storage has dropped the host's locks, after ",
         " at the earliest"},
    [EFFECT_RESTART_ON_ISOLATED_SIDE] =
        {"restart", "the isolated side takes over, and restarts the host's VMs within about ", ""},
    [EFFECT_RESTART_EITHER] = {"takeover",
                               "either host may be fenced; its VMs restart on the other within about ", ""},
    [EFFECT_TAKEOVER] = {"takeover", "after about ",
                         ", one host declares the other lost, and restarts its VMs once it is fenced"},
    [EFFECT_DOWN_UNFENCED] = {"down",
                              "its VMs stay down until the host returns or you confirm that it is off", ""},
    [EFFECT_DOWN_WITHOUT_QUORUM] = {"down", "the cluster loses quorum, so the host's VMs stay down", ""},
    [EFFECT_DOWN_PAUSED] = {"down", "its VMs stay down, because high availability is paused", ""},
    [EFFECT_DOWN_DRAINED] = {"down", "its VMs stay down, because all other nodes are drained or offline", ""},
    [EFFECT_DOWN_NO_NODE] = {"down", "its VMs stay down, because no other node can start them", ""},
    [EFFECT_STORAGE_STOPS] = {"down", "the storage stops, so the VMs on it hang until the host returns", ""},
    [EFFECT_STOP] = {"stop", "the VMs are stopped after about ", ""},
    [EFFECT_STOP_TIMED] = {"stop", "the VMs are stopped after about ",
                           " despite no_quorum=keep, because another host might take them over (K5)"},
    [EFFECT_PAUSE] = {"pause", "the VMs are paused after about ", ", until quorum returns"},
    [EFFECT_RESET] = {"reset", "after about ", ", each host that runs VMs lets its watchdog reset it"},
};

/* An outcome, and the nodes that share it. Its times are the longest among them. */
struct row {
    struct incident_outcome outcome;
    uint32_t wait_ms;
    node_set nodes;
};

struct rows {
    struct row row[NODES_MAX * INCIDENT_OUTCOMES_MAX];
    unsigned n;
};

/* ---- the facts ---- */

static enum lifeline_fate fate_of_route(enum route_sharing sharing)
{
    return sharing == ROUTE_SHARED ? FATE_LOST : sharing == ROUTE_SEPARATE ? FATE_SURVIVES : FATE_UNKNOWN;
}

/* The facts of each node, with the results of its VMs. */
struct node_facts {
    const struct view *v;
    struct incident_facts of_node[NODES_MAX + 1];
    uint64_t start_sum_ms[NODES_MAX + 1];
    uint32_t wait_ms[NODES_MAX + 1]; /* of the VM that waits longest for its start */
    GHashTable *tags;
};

static void count_vm(void *ctx, const struct vm_forecast *f)
{
    struct node_facts *all = ctx;
    struct incident_facts *node = &all->of_node[f->from];

    node->vms_restarting += f->candidate != 0;
    node->vms_down += f->candidate == 0;
    all->start_sum_ms[f->from] += f->start_ms;
    node->start_ms = (uint32_t)MAX(all->start_sum_ms[f->from] / (node->vms_restarting + node->vms_down), 1);
    all->wait_ms[f->from] = MAX(all->wait_ms[f->from], f->times.wait_ms);
    tag_forecasts_add(all->tags, all->v, f);
}

/* forecast_each_crash() leaves them out, but their tags would not be back. */
static void add_unprotected_vms_to_tags(const struct node_facts *all)
{
    const struct state *s = all->v->s;

    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm_forecast f = {
            .vm = s->vm[i], .outcome = VM_STAYS_DOWN, .from = failover_node_of(s, s->vm[i])};

        if (f.from != 0 && f.vm->wanted == WANT_RUNNING && !vm_comes_back(f.vm)) {
            tag_forecasts_add(all->tags, all->v, &f);
        }
    }
}

static void add_outcome(struct rows *rows, const struct incident_outcome *o, uint32_t node, uint32_t wait_ms)
{
    for (struct row *r = rows->row; r < rows->row + rows->n; r++) {
        struct incident_outcome *known = &r->outcome;

        if (known->effect == o->effect && known->assumed == o->assumed && known->surviving == o->surviving &&
            known->vms_down == o->vms_down) {
            known->start_ms = o->after_ms > known->after_ms ? o->start_ms : known->start_ms;
            known->after_ms = o->after_ms > known->after_ms ? o->after_ms : known->after_ms;
            known->reset_ms = o->reset_ms > known->reset_ms ? o->reset_ms : known->reset_ms;
            r->wait_ms = MAX(r->wait_ms, wait_ms);
            r->nodes |= NODE_BIT(node);
            return;
        }
    }
    rows->row[rows->n++] = (struct row){*o, wait_ms, NODE_BIT(node)};
}

/* ---- the words ---- */

struct unit_text view_whole_seconds(uint32_t ms)
{
    return duration_text(((int64_t)ms + 999) / 1000 * 1000);
}

const char *view_effect_key(enum incident_effect effect)
{
    return effects[effect].key;
}

static void put_description(struct json_object *o, const struct incident_outcome *outcome, uint32_t wait_ms)
{
    char text[TEXT_SIZE], exception[TEXT_SIZE / 2] = "";

    if (outcome->reset_ms != 0) {
        text_format(exception, sizeof exception,
                    "; if storage blocks the stop, the watchdog resets the host within %s",
                    view_whole_seconds(outcome->reset_ms).text);
    } else if (outcome->vms_down != 0) {
        text_format(exception, sizeof exception, "; but no other node can start %u of its VMs",
                    outcome->vms_down);
    }
    if (wait_ms >= WAIT_SHOWN_MS) {
        text_append(exception, sizeof exception,
                    "; the start order and the start limits delay the last VM by another %s",
                    view_whole_seconds(wait_ms).text);
    }
    text_format(text, sizeof text, "%s%s%s%s", effects[outcome->effect].text,
                outcome->after_ms != 0 ? view_whole_seconds(outcome->after_ms).text : "",
                effects[outcome->effect].rest, exception);
    view_put_text(o, "text", text);
}

static void put_condition(struct json_object *o, const struct incident_outcome *outcome)
{
    struct json_object *lost = json_object_new_array(), *surviving = json_object_new_array();
    char text[TEXT_SIZE] = "";

    for (unsigned i = 0; i < LIFELINES; i++) {
        bool survives = (outcome->surviving & 1U << i) != 0;
        size_t len = strlen(text);

        if ((outcome->assumed & 1U << i) != 0) {
            append_text(survives ? surviving : lost, lifelines[i].key);
            text_format(text + len, sizeof text - len, "%s%s", len > 0 ? " and " : "",
                        survives ? lifelines[i].surviving : lifelines[i].lost);
        }
    }
    view_put_text(o, "condition", text);
    view_put(o, "if_lost", lost);
    view_put(o, "if_reachable", surviving);
}

static const char *remedy(enum incident incident, const struct incident_outcome *outcome)
{
    const enum incident_effect effect = outcome->effect;

    if (effect == EFFECT_DOWN_NO_NODE || outcome->vms_down != 0) {
        return "to see which VMs stay down, and why: clusterctl explain node NODE --if-lost";
    }
    if (effect == EFFECT_DOWN_UNFENCED) {
        return incident == INCIDENT_CRASH ? "give each host a working fence device or a watchdog"
                                          : "give each host a watchdog, or a PDU on its own fencing level";
    }
    if (effect == EFFECT_RESTART_AFTER_LOCK || effect == EFFECT_RESTART_AFTER_UNKNOWN_LOCK) {
        return "to see why the cluster cannot release the locks: clusterctl validate";
    }
    if (effect == EFFECT_STOP_TIMED) {
        return incident < INCIDENT_NAS ? TIMED_STOP_HINT : "keep all hosts online while the NAS is down";
    }
    if (effect == EFFECT_RESTART_EITHER || effect == EFFECT_TAKEOVER) {
        return SECOND_LINK_HINT;
    }
    return effect == EFFECT_STOP || effect == EFFECT_PAUSE || effect == EFFECT_RESET ? KEEP_HINT : NULL;
}

static struct json_object *row_to_json(const struct view *v, enum incident incident, const struct row *r)
{
    const struct incident_outcome *outcome = &r->outcome;
    struct json_object *o = json_object_new_object();

    view_put_text(o, "event", incidents[incident].key);
    view_put_text(o, "title", incidents[incident].title);
    view_put(o, "nodes", view_node_names(v, r->nodes));
    view_put_bool(o, "all_nodes", r->nodes == view_nodes_online(v->s));
    put_condition(o, outcome);
    view_put_text(o, "outcome", effects[outcome->effect].key);
    view_put(o, "after_ms", outcome->after_ms != 0 ? json_object_new_int64(outcome->after_ms) : NULL);
    view_put(o, "start_ms", outcome->start_ms != 0 ? json_object_new_int64(outcome->start_ms) : NULL);
    view_put(o, "reset_ms", outcome->reset_ms != 0 ? json_object_new_int64(outcome->reset_ms) : NULL);
    view_put(o, "wait_ms", outcome->start_ms != 0 ? json_object_new_int64(r->wait_ms) : NULL);
    put_description(o, outcome, outcome->start_ms != 0 ? r->wait_ms : 0);
    view_put_text(o, "hint", remedy(incident, outcome));
    return o;
}

static void append_forecast(struct json_object *list, const struct node_facts *all, enum incident incident)
{
    struct rows rows = {.n = 0};

    for (node_set left = view_nodes_online(all->v->s); left != 0; left &= left - 1) {
        const uint32_t node = node_set_first(left);
        struct incident_outcome outcomes[INCIDENT_OUTCOMES_MAX];
        unsigned n = incident_forecast(&all->of_node[node], incident, outcomes);

        for (unsigned i = 0; i < n; i++) {
            add_outcome(&rows, &outcomes[i], node, all->wait_ms[node]);
        }
    }
    for (unsigned i = 0; i < rows.n; i++) {
        append_json(list, row_to_json(all->v, incident, &rows.row[i]));
    }
}

/* Returns false if there is no forecast. */
static bool read_node_facts(struct node_facts *all, const struct wiring *wiring)
{
    const struct view *v = all->v;
    const struct forecast_listener listener = {.vm = count_vm, .ctx = all, .needs_times = true};
    struct forecast_basis b = view_forecast_basis(v);

    if (b.cluster.present == 0 || !v->quorate || __builtin_popcountll(v->world.members) < 2) {
        return false;
    }
    b.cluster.has_spare_cable = wiring->bonded;
    b.cluster.fate[LIFELINE_PEERS] = fate_of_route(wiring->links);
    b.cluster.fate[LIFELINE_WITNESS] = fate_of_route(wiring->witness);
    for (node_set left = view_nodes_online(v->s); left != 0; left &= left - 1) {
        all->of_node[node_set_first(left)] = forecast_node_facts(&b, node_set_first(left));
    }
    add_unprotected_vms_to_tags(all);
    return forecast_each_crash(&b, &listener) == 0;
}

void view_put_incident_forecasts(struct json_object *o, const struct view *v, const struct wiring *wiring)
{
    g_autoptr(GHashTable) tags = tag_forecasts_new();
    struct node_facts all = {.v = v, .tags = tags};
    const bool has_forecast = read_node_facts(&all, wiring);
    struct json_object *list = json_object_new_array();

    for (enum incident incident = 0; has_forecast && incident < INCIDENTS; incident++) {
        append_forecast(list, &all, incident);
    }
    view_put(o, "forecasts", list);
    view_put(o, "tag_forecasts", has_forecast ? tag_forecasts_to_json(tags, v) : json_object_new_array());
}

struct json_object *view_wiring(const struct view *v, const struct wiring *wiring)
{
    static const char *const keys[] = {
        [ROUTE_UNKNOWN] = "unknown", [ROUTE_SHARED] = "shared", [ROUTE_SEPARATE] = "separate"};
    struct json_object *o = json_object_new_object();

    view_put_text(o, "links", keys[wiring->links]);
    view_put_text(o, "witness", v->s->witness.index != 0 ? keys[wiring->witness] : NULL);
    return o;
}
