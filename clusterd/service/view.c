/* view.c - builds the cluster-wide JSON documents: status, votes, options and events. */
#include "service/address.h"
#include "service/login.h"
#include "service/view_forecast.h"
#include "service/view_impl.h"
#include "service/view_load.h"
#include "service/view_network.h"

#include "core/defaults.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

unsigned view_present_votes(const struct view *v, const struct journal_status *j)
{
    unsigned votes = 0;

    for (const struct journal_peer_status *p = j->peers; p < j->peers + j->n_peers; p++) {
        bool is_undecided = !v->quorate && !j->quorate && p->member.kind == JOURNAL_WITNESS;

        votes += view_member_can_vote(v, p) && !p->anew && !is_undecided ? p->member.votes : 0;
    }
    return votes;
}

bool view_member_can_vote(const struct view *v, const struct journal_peer_status *p)
{
    node_set unable = v->world.observing | v->world.unstored | v->world.silent;

    return p->present && !p->disk.is_hung &&
           (p->member.node > NODES_MAX || (unable & NODE_BIT(p->member.node)) == 0);
}

unsigned view_spare_votes(const struct view *v, const struct journal_status *j)
{
    unsigned votes = view_present_votes(v, j);

    return votes > j->quorum ? votes - j->quorum : 0;
}

/* Appends the vote counts to the reason why there is no quorum. */
static void append_votes_to_no_quorum_reason(struct view *v)
{
    struct journal_status *j = calloc(1, sizeof *j);
    size_t len = strlen(v->problem);

    if (j != NULL && v->journal != NULL) {
        journal_status(v->journal, j);
        if (view_present_votes(v, j) < j->quorum &&
            j->votes > 0) { /* add counts only if too few votes are the cause */
            (void)snprintf(v->problem + len, sizeof v->problem - len,
                           " (%u of %u votes are present, %u are needed)", view_present_votes(v, j), j->votes,
                           j->quorum);
        }
    }
    free(j);
}

void view_init(struct view *v, const struct shell *sh)
{
    memset(v, 0, sizeof *v);
    v->s = shell_state(sh);
    v->cluster = shell_cluster(sh);
    v->journal = shell_journal(sh);
    v->shell = sh;
    shell_world(sh, &v->world);
    v->quorate = shell_quorate(sh, v->problem, sizeof v->problem);
    if (!v->quorate && strstr(v->problem, "votes") == NULL) {
        append_votes_to_no_quorum_reason(v);
    }
}

/* Adds who paused high availability, since when and until when (N4). The values are null while the cluster
 * is armed. */
static void put_disarm_status(struct json_object *o, const struct disarm *p)
{
    bool paused = p->index != 0;

    view_put_bool(o, "armed", !paused);
    view_put_text(o, "disarmed_by", p->by);
    view_put_time(o, "disarmed_since", paused ? p->since_ms : 0);
    view_put_time(o, "disarmed_until", paused && p->ms != 0 ? p->since_ms + p->ms : 0);
}

#define STAYS_DOWN "failed VMs are not restarted"

/* Adds how many more votes the cluster can lose, as a number and as a sentence. */
static void put_votes_that_can_be_lost(struct json_object *o, const struct view *v, unsigned present_votes,
                                       unsigned needed_votes)
{
    const char *paused = v->s->disarm.index != 0 ? "; high availability is paused, so " STAYS_DOWN : "";
    unsigned spare = v->quorate && present_votes > needed_votes ? present_votes - needed_votes : 0;
    char text[1000];

    if (!v->quorate && present_votes < needed_votes) {
        (void)snprintf(text, sizeof text, STAYS_DOWN " until %u more vote%s present",
                       needed_votes - present_votes, needed_votes - present_votes == 1 ? " is" : "s are");
    } else if (!v->quorate) {
        (void)snprintf(text, sizeof text, STAYS_DOWN " until quorum is restored");
    } else if (spare < 2) {
        (void)snprintf(text, sizeof text, "%s%s",
                       spare == 0 ? "the cluster loses quorum if one more vote is lost"
                                  : "the cluster can lose one more vote and keep quorum",
                       paused);
    } else {
        (void)snprintf(text, sizeof text, "the cluster can lose %u more votes and keep quorum%s", spare,
                       paused);
    }
    if (v->s->disarm.index == 0) {
        view_describe_takeover(v, text, sizeof text);
    }
    view_put_int(o, "can_lose", spare);
    view_put_text(o, "outlook", text);
}

bool view_allows_work(const struct view *v)
{
    return v->quorate && !state_awaits_upgrade(v->s);
}

struct json_object *view_cluster(const struct view *v)
{
    struct json_object *o = json_object_new_object();
    struct journal_status *j = calloc(1, sizeof *j);

    if (j != NULL && v->journal != NULL) {
        journal_status(v->journal, j);
    }
    view_put_text(o, "name", v->cluster);
    view_put_bool(o, "quorate", v->quorate);
    view_put(o, "coordinator", v->quorate ? view_node_name(v, v->s->coordinator) : NULL);
    view_put_cluster_floating_address(v, o);
    view_put_int(o, "term", v->s->term);
    view_put_int(o, "index", v->s->index);
    put_disarm_status(o, &v->s->disarm);
    view_put_int(o, "votes", j ? view_present_votes(v, j) : 0);
    view_put_int(o, "expected_votes", j ? j->votes : 0);
    view_put_int(o, "quorum", j ? j->quorum : 0);
    put_votes_that_can_be_lost(o, v, j ? view_present_votes(v, j) : 0, j && j->votes > 0 ? j->quorum : 0);
    view_put_spare(v, j, o);
    view_put_balance_and_power_advice(v, o);
    view_put_int(o, "feature_level", v->s->level);
    view_put_text(o, "problem", v->quorate ? NULL : v->problem);
    view_put_text(o, "stopped", j ? j->stopped : NULL);
    free(j);
    return o;
}

struct json_object *view_status_of(const struct view *v, struct json_object *vms)
{
    struct json_object *o = json_object_new_object(), *ops = json_object_new_array();
    struct problems *problems = view_problems(v);

    for (unsigned i = 0; i < v->s->ops; i++) {
        if (v->s->op[i].state < OPS_DONE) {
            append_json(ops, view_operation(v, &v->s->op[i], false));
        }
    }
    view_put(o, "cluster", view_cluster(v));
    view_put(o, "problems", problems_to_json(problems));
    problems_free(problems);
    view_put(o, "nodes", view_nodes(v));
    view_put(o, "vms", vms);
    view_put(o, "volumes", view_volumes(v));
    view_put(o, "operations", ops);
    view_put(o, "sites", view_sites(v));
    view_put(o, "networks", view_networks(v));
    return o;
}

struct json_object *view_status(const struct view *v)
{
    return view_status_of(v, view_vms(v));
}

struct json_object *view_options(const struct view *v)
{
    struct json_object *list = json_object_new_array();
    unsigned n;
    const struct option_row *rows = option_rows(&n);
    struct options dflt, built_in;
    char text[OPTION_TEXT_SIZE];

    defaults_of_cluster(v->s, &dflt);
    options_init(&built_in);
    for (unsigned i = 0; i < n; i++) {
        struct json_object *o = json_object_new_object();

        view_put_text(o, "key", rows[i].key);
        option_text(&rows[i], &v->s->opt, text, sizeof text);
        view_put_text(o, "value", text);
        option_text(&rows[i], &dflt, text, sizeof text);
        view_put_text(o, "default", text);
        if (defaults_will_change_option(v->s, (enum option_id)i)) {
            option_text(&rows[i], &built_in, text, sizeof text);
            view_put_text(o, "next_default", text);
        }
        view_put_bool(o, "explicit", v->s->defaults.is_explicit[i]);
        view_put_text(o, "choices", rows[i].choices);
        if (rows[i].choices == NULL) {
            view_put_int(o, "min", rows[i].min);
            view_put_int(o, "max", rows[i].max);
        }
        view_put_text(o, "help", rows[i].help);
        append_json(list, o);
    }
    return list;
}

/* Gets the user from the row's texts, so that rows which older versions wrote have one too. */
static void find_user_of_event(const struct history_row *row, char user[LOGIN_SIZE])
{
    const char *forced = strstr(row->text, " forced quorum;");
    const size_t prefix = strlen(HISTORY_REQUESTED_BY);

    user[0] = '\0';
    if (strncmp(row->why, HISTORY_REQUESTED_BY, prefix) == 0) {
        const char *by = row->why + prefix, *reason = strstr(by, ": "); /* "token:NAME" has a colon too */

        login_get_requester(by, reason != NULL ? (size_t)(reason - by) : strlen(by), user);
    } else if (forced != NULL && strcmp(row->kind, event_key(EV_QUORUM_FORCED)) == 0) {
        login_get_requester(row->text, (size_t)(forced - row->text), user);
    }
}

static struct json_object *gap_to_json(const struct history_row *row)
{
    struct json_object *o = json_object_new_object();

    view_put_int(o, "first_index", row->gap.first);
    view_put_int(o, "last_index", row->gap.last);
    view_put_time(o, "from", row->gap.from_ms);
    view_put_time(o, "until", row->gap.until_ms);
    view_put_text(o, "cause", row->gap.cause);
    return o;
}

struct json_object *view_event(const struct history_row *row)
{
    struct json_object *o = json_object_new_object();
    char user[LOGIN_SIZE];

    find_user_of_event(row, user);
    view_put_time(o, "time", row->time_ms);
    view_put_int(o, "term", row->term);
    view_put_int(o, "index", row->index);
    view_put_text(o, "kind", row->kind);
    view_put_text(o, "node", row->node);
    view_put_text(o, "vm", row->vm);
    view_put_id(o, "op", row->op);
    view_put_text(o, "text", row->text);
    view_put_text(o, "why", row->why);
    view_put_text(o, "user", user);
    if (row->gap.last != 0) {
        view_put(o, "gap", gap_to_json(row));
    }
    return o;
}

void view_append_event_with_fields(void *list, const struct history_row *row)
{
    struct json_object *o = view_event(row),
                       *fields = row->fields[0] != '\0' ? json_object_new_object() : NULL;
    char lines[sizeof row->fields], *rest = NULL;

    memcpy(lines, row->fields, sizeof lines);
    for (char *line = strtok_r(lines, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        const char *key = strsep(&line, "=");

        put_text(fields, key, line);
    }
    put_json(o, "fields", fields);
    append_json(list, o);
}
