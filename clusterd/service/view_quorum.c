/* view_quorum.c - builds the `clusterctl quorum` document: voters, the witness, and tolerable failures. */
#include "service/view_impl.h"
#include "service/view_host_storage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/units.h"
#include "core/fence/policy.h"
#include "service/view_cold_start.h"
#include "service/view_forecast.h"
#include "service/view_zone.h"
#include "shell/cluster/members.h"

static bool is_witness(const struct journal_peer_status *p)
{
    return p->member.kind == JOURNAL_WITNESS;
}

/* Counts the nodes that have a vote, including those whose vote is temporarily suspended. The witness has
 * a vote only while this number is even. */
static unsigned count_voting_nodes(const struct journal_status *j)
{
    unsigned n = 0;

    for (size_t i = 0; i < j->n_peers; i++) {
        n += !is_witness(&j->peers[i]) && (j->peers[i].member.votes > 0 || j->peers[i].member.rests);
    }
    return n;
}

static node_set nodes_writing_to_witness(const struct view *v)
{
    return v->shell != NULL ? shell_witness_writers(v->shell) : 0;
}

static struct json_object *quorum_member_to_json(const struct view *v, const struct journal_peer_status *p)
{
    const struct node *node = is_witness(p) ? NULL : state_node(v->s, p->member.node);
    struct json_object *o = json_object_new_object();

    view_put(o, "name",
             is_witness(p) ? json_object_new_string("witness") : view_node_name(v, p->member.node));
    view_put_int(o, "id", p->member.node);
    view_put_int(o, "votes", p->member.votes);
    view_put_bool(o, "present", p->present);
    view_put_bool(o, "counted", p->counted);
    view_put_bool(o, "can_vote", view_member_can_vote(v, p));
    view_put_bool(o, "slow_disk", p->disk.write_ms != 0);
    view_put_bool(o, "catching_up", p->lagging);
    view_put_bool(o, "cut_off", !is_witness(p) && (v->world.beating & NODE_BIT(p->member.node)) != 0);
    view_put_bool(o, "keeps_vms", node != NULL && node_might_keep_vms(v->s, node));
    return o;
}

/* ---- the witness ---- */

/* Returns the witness's state:
 * - "votes": it has a vote;
 * - "idle": it works, but has no vote because the number of voting nodes is odd;
 * - "joining": it is about to get a vote;
 * - "missing": this node cannot reach it. */
static const char *witness_state(const struct journal_status *j, bool is_reachable)
{
    for (size_t i = 0; i < j->n_peers; i++) {
        if (is_reachable && is_witness(&j->peers[i])) {
            return j->peers[i].member.votes > 0     ? "votes"
                   : count_voting_nodes(j) % 2 != 0 ? "idle"
                                                    : "joining";
        }
    }
    return is_reachable ? "joining" : "missing";
}

static struct json_object *witness_status_to_json(const struct view *v, const struct journal_status *j)
{
    const struct witness *w = &v->s->witness;
    struct journal_witness_status s = {0};
    struct err err = ERR_INIT;
    struct json_object *o;
    char slow[80] = "";

    if (w->index == 0) {
        return NULL;
    }
    if (v->shell != NULL) {
        (void)shell_witness(v->shell, &s, &err);
    }
    if (s.slow_ms != 0) {
        (void)snprintf(slow, sizeof slow, "the witness is slow: each request takes %s",
                       duration_text(s.slow_ms).text);
    }
    o = json_object_new_object();
    view_put_text(o, "volume", w->volume);
    view_put_text(o, "device", w->volume[0] == '\0' ? w->path : NULL);
    view_put_text(o, "zone", w->zone);
    view_put_time(o, "since", w->since_ms);
    view_put_text(o, "state", w->removing ? "removing" : witness_state(j, s.here));
    view_put_text(o, "problem", err.msg[0] != '\0' ? err.msg : s.slow_ms != 0 ? slow : s.warning);
    view_put_int(o, "latency_ms", (int64_t)s.latency_ms);
    view_put_int(o, "takeover_ms", (int64_t)s.takeover_ms);
    view_put(o, "heartbeats", view_node_names(v, nodes_writing_to_witness(v)));
    return o;
}

/* ---- tolerable failures ---- */

/* Lists the present voters, such as "node1, node2, the witness". Returns their number. */
static unsigned list_present_voters(const struct view *v, const struct journal_status *j, char *out,
                                    size_t size)
{
    unsigned n = 0;
    size_t at = 0;

    out[0] = '\0';
    for (size_t i = 0; i < j->n_peers; i++) {
        const struct journal_peer_status *p = &j->peers[i];
        const struct node *node = is_witness(p) ? NULL : state_node(v->s, p->member.node);

        if (p->member.votes == 0 || !view_member_can_vote(v, p) || at >= size) {
            continue;
        }
        at += (size_t)snprintf(out + at, size - at, "%s%s", n++ > 0 ? ", " : "",
                               is_witness(p) ? "the witness"
                               : node        ? node->name
                                             : "a node that has never joined");
    }
    return n;
}

bool view_half_goes_on(const struct view *v)
{
    return v->shell != NULL && shell_has_arbiter(v->shell) && journal_halves_count(v->journal);
}

static node_set nodes_not_reaching_witness(const struct view *v, const struct journal_status *j)
{
    for (size_t i = 0; i < j->n_peers && v->quorate; i++) {
        /* Judge the other nodes only if the witness has a vote, and this node itself already writes to it. */
        if (is_witness(&j->peers[i]) && j->peers[i].member.votes > 0 && j->peers[i].present &&
            (nodes_writing_to_witness(v) & NODE_BIT(j->node)) != 0) {
            return view_nodes_online(v->s) & v->world.present & ~nodes_writing_to_witness(v);
        }
    }
    return 0;
}

node_set view_far_from_witness(const struct view *v)
{
    struct journal_status *j = calloc(1, sizeof *j);
    node_set far = 0;

    if (j != NULL && v->journal != NULL) {
        journal_status(v->journal, j);
        far = nodes_not_reaching_witness(v, j);
    }
    free(j);
    return far;
}

static void put_failure_tolerance(struct json_object *o, const struct view *v, const struct journal_status *j)
{
    unsigned spare = view_spare_votes(v, j), n;
    node_set far = nodes_not_reaching_witness(v, j);
    char names[600], text[1200] = "";

    n = list_present_voters(v, j, names, sizeof names);
    if (v->quorate && n == 1) {
        (void)snprintf(text, sizeof text, "only %s has a vote: if that node fails, the cluster stops", names);
    } else if (v->quorate && spare == 0 && view_half_goes_on(v)) {
        (void)snprintf(text, sizeof text,
                       "the cluster survives the loss of one node (any of %s): the remaining nodes get "
                       "quorum through corosync-qnetd, but only after the lost node is powered off",
                       names);
    } else if (v->quorate && spare == 0) {
        (void)snprintf(text, sizeof text, "the cluster loses quorum if any one of %s is lost", names);
    } else if (v->quorate && spare == 1) {
        (void)snprintf(text, sizeof text, "the cluster survives the loss of any one of %s", names);
    } else if (v->quorate) {
        (void)snprintf(text, sizeof text, "the cluster survives the loss of any %u of %s", spare, names);
    }
    if (spare > 0 && far != 0) {
        char there[400];
        size_t at = strlen(text);

        (void)snprintf(text + at, sizeof text - at,
                       ", unless the only survivors (%s) cannot reach the witness",
                       view_names_text(v, far, there, sizeof there));
    }
    if (v->quorate && n > 1) {
        view_storage_caveat(v, spare == 0 && view_half_goes_on(v) ? 1 : spare, text + strlen(text),
                            sizeof text - strlen(text));
    }
    view_describe_takeover(v, text, sizeof text);
    view_put_text(o, "next_loss", text);
}

/* Returns a volume that all online nodes have, to suggest as the witness's location, or NULL. */
static const char *suggest_witness_volume(const struct view *v)
{
    for (unsigned i = 0; i < v->s->volumes; i++) {
        if (!v->s->volume[i]->removing && (view_nodes_online(v->s) & ~v->s->volume[i]->online) == 0) {
            return v->s->volume[i]->name;
        }
    }
    return NULL;
}

unsigned view_witness_advice(const struct view *v, char *text, size_t size, char *hint, size_t hint_size)
{
    struct journal_status *j = calloc(1, sizeof *j);
    const char *volume = suggest_witness_volume(v);
    unsigned nodes = 0;

    if (j != NULL && v->journal != NULL) {
        journal_status(v->journal, j);
        nodes = count_voting_nodes(j);
    }
    free(j);
    if ((v->shell != NULL && shell_has_arbiter(v->shell)) || v->s->witness.index != 0 || nodes == 0 ||
        nodes % 2 != 0) {
        return 0;
    }
    (void)snprintf(
        text, size,
        nodes == 2 ? "the cluster has two nodes and no witness: if either node fails, the other loses quorum"
                   : "the cluster has %u nodes and no witness: if half of them fail, the others lose quorum",
        nodes);
    (void)snprintf(hint, hint_size, "clusterctl quorum witness add %s", volume != NULL ? volume : "VOLUME");
    return nodes;
}

/* Returns the nodes whose clusterd is absent or cannot vote. */
static node_set nodes_unable_to_vote(const struct view *v, const struct journal_status *j)
{
    node_set unable = 0;

    for (const struct journal_peer_status *p = j->peers; p < j->peers + j->n_peers; p++) {
        unable |= is_witness(p) || view_member_can_vote(v, p) ? 0 : NODE_BIT(p->member.node);
    }
    return unable;
}

static bool witness_is_missing(const struct journal_status *j)
{
    for (const struct journal_peer_status *p = j->peers; p < j->peers + j->n_peers; p++) {
        if (is_witness(p) && !p->present) {
            return true;
        }
    }
    return false;
}

/* A17: a witness gives a spare vote if two nodes are left. */
static void suggest_spare_vote(const struct view *v, const struct journal_status *j, node_set unable,
                               char *hint, size_t size)
{
    const char *volume = suggest_witness_volume(v);
    char names[400];

    if (unable == 0) {
        text_format(hint, size, "repair the witness; for its state: clusterctl quorum witness");
        return;
    }
    view_names_text(v, unable, names, sizeof names);
    if (witness_is_missing(j)) {
        text_format(hint, size, "bring %s back online, or repair the witness: clusterctl quorum witness",
                    names);
    } else if (v->s->witness.index == 0 && __builtin_popcountll(v->world.members & ~unable) >= 2 &&
               (v->shell == NULL || !shell_has_arbiter(v->shell))) {
        text_format(hint, size, "bring %s back online, or add a witness: clusterctl quorum witness add %s",
                    names, volume != NULL ? volume : "VOLUME");
    } else {
        text_format(hint, size, "bring %s back online; to see the votes: clusterctl quorum", names);
    }
}

static void report_no_spare_vote(const struct view *v, const struct journal_status *j, struct problems *list)
{
    unsigned votes = view_present_votes(v, j);
    node_set unable = nodes_unable_to_vote(v, j);
    char hint[TEXT_SIZE + 400], text[1000];

    /* With all members present, two nodes without a witness have their own problem. */
    if ((unable == 0 && !witness_is_missing(j)) || __builtin_popcountll(v->world.members) < 2) {
        return;
    }
    if (votes > j->quorum || (votes == j->quorum && view_half_goes_on(v))) {
        return;
    }
    suggest_spare_vote(v, j, unable, hint, sizeof hint);
    text_format(text, sizeof text,
                "one more failure would cost the cluster its quorum: it needs %u vote%s, and has no more",
                j->quorum, j->quorum == 1 ? "" : "s");
    view_describe_takeover(v, text, sizeof text);
    view_put_problem(list, PROBLEM_NO_SPARE_VOTE, v->cluster, hint, "%s", text);
}

void view_spare_vote_problem(const struct view *v, struct problems *list)
{
    struct journal_status *j = calloc(1, sizeof *j);

    if (j != NULL && v->journal != NULL && v->quorate) {
        journal_status(v->journal, j);
        report_no_spare_vote(v, j, list);
    }
    free(j);
}

struct json_object *view_quorum(const struct view *v)
{
    struct json_object *o = view_cluster(v), *list = json_object_new_array();
    struct journal_status *j = calloc(1, sizeof *j);
    struct wiring wiring = v->shell != NULL ? shell_wiring(v->shell) : (struct wiring){0};
    char advice[200] = "", hint[NAME_SIZE + 64] = "", cold_start[COLD_START_TEXT_SIZE];

    if (j != NULL && v->journal != NULL) {
        journal_status(v->journal, j);
        for (size_t i = 0; i < j->n_peers; i++) {
            append_json(list, quorum_member_to_json(v, &j->peers[i]));
        }
        view_put_text(o, "role", journal_role_name(j->role));
    }
    view_put_time(o, "time", v->s->time_ms);
    view_put(o, "witness", j != NULL ? witness_status_to_json(v, j) : NULL);
    view_put(o, "members", list);
    view_put(o, "network_outage", v->quorate ? view_network_outage(v, &wiring) : json_object_new_array());
    view_put(o, "wiring", view_wiring(v, &wiring));
    if (j != NULL) {
        view_put_incident_forecasts(o, v, &wiring);
        view_put(o, "zone_forecasts", view_zone_forecasts(v));
        put_failure_tolerance(o, v, j);
    }
    (void)view_witness_advice(v, advice, sizeof advice, hint, sizeof hint);
    view_describe_cold_start(v, cold_start);
    view_put_text(o, "cold_start", cold_start);
    view_put_text(o, "advice", advice);
    view_put_text(o, "hint", hint);
    free(j);
    return o;
}
