/* storage_ceph.c - evaluates Ceph's health, asks whether Ceph can spare this host, and sets noout (N10). */
#include "host/storage.h"

#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"

#define DOWN_NAMED 3

struct check {
    const struct ceph_query *query;
    struct host_storage *report;
    struct json_object *status, *osd_map; /* borrowed */
    char down[80];                        /* " (down: osd.1)", or "" */
};

static struct json_object *new_command(const char *prefix)
{
    struct json_object *command = json_object_new_object();

    put_text(command, "prefix", prefix);
    put_text(command, "format", "json");
    return command;
}

/* Takes ownership of the command. Fails unless the reply is an object. */
static int fetch(const struct ceph_query *q, struct json_object *command, struct json_object **reply,
                 struct err *err)
{
    int rc = q->send(q->ctx, false, command, reply, err);

    if (rc == 0 && !json_object_is_type(*reply, json_type_object)) {
        rc = err_set(err, RC_FAILED, "Ceph's answer to '%s' is not valid", get_text(command, "prefix"));
    }
    json_object_put(command);
    return rc;
}

static int64_t get_number(struct json_object *o, const char *key)
{
    return json_object_get_int(get_json(o, key));
}

static const char *text_or_empty(const char *text)
{
    return text != NULL ? text : "";
}

/* ---- health ---- */

/* An OSD that is out has no data that Ceph waits for. */
static bool osd_is_missed(struct json_object *osd)
{
    return get_number(osd, "in") != 0 && get_number(osd, "up") == 0;
}

static void name_missed_osds(struct check *c)
{
    struct json_object *osds = get_json(c->osd_map, "osds");
    char names[sizeof c->down - 16] = "";
    unsigned count = 0;

    for (size_t i = 0; i < list_length(osds); i++) {
        struct json_object *osd = json_object_array_get_idx(osds, i);
        size_t len = strlen(names);

        if (osd_is_missed(osd) && ++count <= DOWN_NAMED) {
            (void)snprintf(names + len, sizeof names - len, "%sosd.%d", len > 0 ? ", " : "",
                           (int)get_number(osd, "osd"));
        }
    }
    if (count > 0) {
        (void)snprintf(c->down, sizeof c->down, " (down: %s%s)", names, count > DOWN_NAMED ? ", …" : "");
    }
}

/* A state is a list such as "active+undersized+degraded". */
static bool state_has(const char *state, const char *word)
{
    for (size_t len; *state != '\0'; state += len + (state[len] == '+')) {
        len = strcspn(state, "+");
        if (len == strlen(word) && strncmp(state, word, len) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_manager(const struct check *c)
{
    return get_bool(get_json(c->status, "mgrmap"), "available");
}

/* Returns whether all placement groups are active and clean. */
static bool check_placement_groups(const struct check *c)
{
    struct json_object *states = get_json(get_json(c->status, "pgmap"), "pgs_by_state");
    /* A manager that has just started lists no groups. */
    bool all_clean = list_length(states) > 0 || list_length(get_json(c->osd_map, "pools")) == 0;

    for (size_t i = 0; i < list_length(states); i++) {
        const char *state = text_or_empty(get_text(json_object_array_get_idx(states, i), "state_name"));
        bool is_active = state_has(state, "active") && !state_has(state, "stale");

        if (state_has(state, "peered") || state_has(state, "down") || state_has(state, "incomplete")) {
            storage_note(c->report, STORAGE_STOPPED, "Ceph has placement groups with too few copies%s",
                         c->down);
        } else if (state_has(state, "unknown")) {
            storage_note(c->report, STORAGE_UNKNOWN, "Ceph has placement groups in an unknown state%s",
                         c->down);
        } else if (state_has(state, "degraded") || state_has(state, "undersized")) {
            storage_note(c->report, STORAGE_DEGRADED, "Ceph has placement groups that lack a copy%s",
                         c->down);
        } else if (!is_active) {
            /* Peering is brief, and a group is also stale for a moment after its primary OSD has stopped. */
            storage_note(c->report, STORAGE_DEGRADED, "Ceph has placement groups that are not active%s",
                         c->down);
        }
        all_clean = all_clean && is_active && state_has(state, "clean");
    }
    return all_clean;
}

static void check_health_codes(const struct check *c)
{
    static const struct {
        const char *code;
        enum storage_finding finding;
    } rows[] = {{"OSD_FULL", STORAGE_STOPPED},          {"POOL_FULL", STORAGE_STOPPED},
                {"MDS_ALL_DOWN", STORAGE_STOPPED},      {"FS_WITH_FAILED_MDS", STORAGE_STOPPED},
                {"OSD_DOWN", STORAGE_DEGRADED},         {"MON_DOWN", STORAGE_DEGRADED},
                {"PG_DAMAGED", STORAGE_DEGRADED},       {"FS_DEGRADED", STORAGE_DEGRADED},
                {"POOL_NEARFULL", STORAGE_NEARLY_FULL}, {"POOL_NEAR_FULL", STORAGE_NEARLY_FULL},
                {"OSD_NEARFULL", STORAGE_NEARLY_FULL},  {"OSD_BACKFILLFULL", STORAGE_NEARLY_FULL}};
    struct json_object *checks = get_json(get_json(c->status, "health"), "checks");

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct json_object *found = get_json(checks, rows[i].code);

        if (found != NULL) {
            storage_note(c->report, rows[i].finding, "Ceph reports %s: %s%s", rows[i].code,
                         text_or_empty(get_text(get_json(found, "summary"), "message")),
                         strcmp(rows[i].code, "OSD_DOWN") == 0 ? c->down : "");
        }
    }
}

/* Returns why the copies are not known to be complete (static storage), or NULL. */
static const char *check_health(const struct check *c)
{
    static const char no_manager[] = "Ceph has no active manager, so its placement groups are unknown";
    /* Without a manager, the monitors repeat the last states that they were told. */
    bool is_clean = has_manager(c) && check_placement_groups(c);
    int64_t osds_up = get_number(get_json(c->status, "osdmap"), "num_up_osds");

    if (list_has(get_json(c->osd_map, "flags_set"), "pausewr")) {
        storage_note(c->report, STORAGE_STOPPED, "Ceph has the flag pause");
    }
    if (osds_up == 0 && c->down[0] != '\0') {
        storage_note(c->report, STORAGE_STOPPED, "all OSDs of Ceph are down");
    }
    check_health_codes(c);
    if (!has_manager(c)) {
        storage_note(c->report, STORAGE_UNKNOWN, "%s", no_manager);
        return no_manager;
    }
    return is_clean ? NULL : "Ceph has placement groups that are not clean";
}

/* ---- this host's daemons ---- */

/* Returns this host's entry in a part of `ceph node ls`, whose names may lack or have the domain. */
static struct json_object *daemons_of_host(struct json_object *by_host, const char *hostname)
{
    size_t len = strcspn(hostname, ".");

    if (!json_object_is_type(by_host, json_type_object) || get_json(by_host, hostname) != NULL) {
        return get_json(by_host, hostname);
    }
    JSON_EACH(by_host, it)
    {
        const char *name = json_object_iter_peek_name(&it);

        if (strncmp(name, hostname, len) == 0 &&
            (name[len] == '\0' || (name[len] == '.' && hostname[len] == '\0'))) {
            return json_object_iter_peek_value(&it);
        }
    }
    return NULL;
}

static int64_t spare_copies(const struct check *c)
{
    struct json_object *pools = get_json(c->osd_map, "pools");
    int64_t least = TOLERANCE_UNLIMITED;

    for (size_t i = 0; i < list_length(pools); i++) {
        struct json_object *pool = json_object_array_get_idx(pools, i);
        int64_t spare = get_number(pool, "size") - get_number(pool, "min_size") - (c->down[0] != '\0');

        least = spare < least ? spare : least;
    }
    return least;
}

static int64_t spare_monitors(const struct check *c)
{
    return (int64_t)list_length(get_json(c->status, "quorum_names")) -
           (get_number(get_json(c->status, "monmap"), "num_mons") / 2 + 1);
}

static int64_t spare_metadata_servers(const struct check *c)
{
    return get_number(get_json(c->status, "fsmap"), "up:standby");
}

static const struct daemon_type {
    const char *name, *question, *refusal;
    bool asks_manager;
    int64_t (*spare)(const struct check *c);
} daemon_types[] = {
    {"osd", "osd ok-to-stop", "Ceph would have too few copies to serve I/O", true, spare_copies},
    {"mon", "mon ok-to-stop", "the Ceph monitors would lose their quorum", false, spare_monitors},
    {"mds", "mds ok-to-stop", "CephFS has no standby MDS, or is recovering", false, spare_metadata_servers},
};

static void ask_ok_to_stop(const struct check *c, const struct daemon_type *type, struct json_object *daemons)
{
    AUTO_JSON struct json_object *command = new_command(type->question), *reply = NULL;
    struct json_object *ids = json_object_new_array();
    int64_t spare = type->spare(c);
    struct err err = ERR_INIT;
    int rc;

    for (size_t i = 0; i < list_length(daemons); i++) {
        append_text(ids, text_or_empty(text_at(daemons, i)));
    }
    put_json(command, "ids", ids);
    rc = c->query->send(c->query->ctx, type->asks_manager, command, &reply, &err);
    if (rc == RC_BUSY) {
        storage_note(c->report, STORAGE_NEEDS_HOST, "%s%s", type->refusal, type->asks_manager ? c->down : "");
        storage_limit_tolerance(c->report, 0);
    } else if (rc != 0) {
        storage_note_no_answer(c->report, err.msg);
    } else {
        storage_limit_tolerance(c->report, spare < 1                     ? 1
                                           : spare < TOLERANCE_UNLIMITED ? (uint32_t)spare
                                                                         : TOLERANCE_UNLIMITED);
    }
}

static void check_own_daemons_are_up(const struct check *c, struct json_object *osds,
                                     struct json_object *monitors)
{
    struct json_object *all = get_json(c->osd_map, "osds");

    for (size_t i = 0; i < list_length(all); i++) {
        struct json_object *osd = json_object_array_get_idx(all, i);
        const char *id = text_or_empty(get_text(osd, "osd"));

        if (osd_is_missed(osd) && list_has(osds, id)) {
            storage_note(c->report, STORAGE_OUTDATED, "Ceph's osd.%s is down", id);
        }
    }
    for (size_t i = 0; i < list_length(monitors); i++) {
        const char *name = text_or_empty(text_at(monitors, i));

        if (!list_has(get_json(c->status, "quorum_names"), name)) {
            storage_note(c->report, STORAGE_OUTDATED, "Ceph's mon.%s is out of quorum", name);
        }
    }
}

/* ---- the flag noout ---- */

static int change_noout(const struct ceph_query *q, const char *bucket, struct err *err)
{
    AUTO_JSON struct json_object *command =
        new_command(q->noout == NOOUT_DO_SET ? "osd set-group" : "osd unset-group");
    AUTO_JSON struct json_object *reply = NULL;
    struct json_object *who = json_object_new_array();

    append_text(who, bucket);
    put_text(command, "flags", "noout");
    put_json(command, "who", who);
    return q->send(q->ctx, false, command, &reply, err);
}

/* The flag is on the host's CRUSH bucket, so an administrator's flags on the cluster and on single OSDs stay
 * as they are. */
static int update_noout(const struct check *c, struct json_object *osd, struct err *err)
{
    struct json_object *command = new_command("osd find");
    AUTO_JSON struct json_object *place = NULL;
    const char *bucket;
    bool is_set;

    put_int(command, "id", json_object_get_int(osd));
    if (fetch(c->query, command, &place, err) != 0) {
        return err->rc;
    }
    bucket = get_text(get_json(place, "crush_location"), "host");
    if (bucket == NULL) {
        return 0;
    }
    is_set = list_has(get_json(get_json(c->osd_map, "crush_node_flags"), bucket), "noout");
    if (c->query->noout == (is_set ? NOOUT_DO_CLEAR : NOOUT_DO_SET)) {
        if (change_noout(c->query, bucket, err) != 0) {
            return err->rc;
        }
        is_set = !is_set;
    }
    c->report->noout = is_set ? NOOUT_SET : NOOUT_UNSET;
    return 0;
}

/* ---- the whole check ---- */

static int check_host(const struct check *c, const char *incomplete, struct err *err)
{
    AUTO_JSON struct json_object *nodes = NULL;
    struct json_object *osds;
    bool is_listed = false;

    if (fetch(c->query, new_command("node ls"), &nodes, err) != 0) {
        return err->rc;
    }
    osds = daemons_of_host(get_json(nodes, "osd"), c->query->hostname);
    check_own_daemons_are_up(c, osds, daemons_of_host(get_json(nodes, "mon"), c->query->hostname));
    for (size_t i = 0; i < sizeof daemon_types / sizeof *daemon_types; i++) {
        const struct daemon_type *type = &daemon_types[i];
        struct json_object *daemons = daemons_of_host(get_json(nodes, type->name), c->query->hostname);

        if (list_length(daemons) == 0) {
            continue;
        }
        is_listed = true;
        if (type->asks_manager && !has_manager(c)) {
            storage_note_no_answer(c->report, incomplete);
        } else {
            ask_ok_to_stop(c, type, daemons);
        }
    }
    if (!is_listed && c->query->runs_daemon) {
        return err_set(err, RC_FAILED, "the host runs Ceph daemons, but 'ceph node ls' lists none on '%s'",
                       c->query->hostname);
    }
    if (is_listed && incomplete != NULL) {
        storage_note(c->report, STORAGE_NEEDS_HOST, "%s%s", incomplete, c->down);
        storage_note(c->report, STORAGE_OUTDATED, "%s%s", incomplete, c->down);
    }
    return list_length(osds) > 0 ? update_noout(c, json_object_array_get_idx(osds, 0), err) : 0;
}

static int check_cluster_and_host(const struct ceph_query *query, struct host_storage *report,
                                  struct err *err)
{
    AUTO_JSON struct json_object *status = NULL, *osd_map = NULL;
    struct check c = {.query = query, .report = report};
    const char *incomplete;

    if (fetch(query, new_command("status"), &status, err) != 0 ||
        fetch(query, new_command("osd dump"), &osd_map, err) != 0) {
        return err->rc;
    }
    c.status = status;
    c.osd_map = osd_map;
    name_missed_osds(&c);
    incomplete = check_health(&c);
    return (report->serves & SERVES_CEPH) != 0 ? check_host(&c, incomplete, err) : 0;
}

void storage_check_ceph(const struct ceph_query *query, struct host_storage *report)
{
    struct err err = ERR_INIT;

    if (check_cluster_and_host(query, report, &err) == 0) {
        return;
    }
    if ((report->serves & SERVES_CEPH) != 0) {
        storage_note_no_answer(report, err.msg);
    } else {
        storage_note(report, STORAGE_UNKNOWN, "%s", err.msg);
    }
}
