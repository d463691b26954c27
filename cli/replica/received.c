#include "received.h"

#include <stdlib.h>
#include <string.h>

#include "output/output.h"
#include "replica/replica_runner.h"

#define READ_TIMEOUT_MS 3000

int replicas_run_local_action(const char *action, struct json_object *request, long timeout_ms,
                              struct json_object **result, struct err *err)
{
    struct asked asked = {
        .host = "this host", .way = ASK_HERE, .program = replica_runner_program(action), .request = request};

    ask_hosts_in_parallel(action, &asked, 1, timeout_ms);
    *result = asked.result;
    *err = asked.err;
    return asked.result != NULL ? 0 : err->rc;
}

/* Returns the request for the program `replicas` to read the volume at `path`, creating it if needed.
 * `requests_by_volume_path` holds one such request per volume: {PATH: {"volume", "vms", "sites"}}. */
static struct json_object *find_or_add_volume_request(struct json_object *requests_by_volume_path,
                                                      const char *path)
{
    struct json_object *o = out_get(requests_by_volume_path, path);

    if (o == NULL) {
        o = json_object_new_object();
        put_text(o, "volume", path);
        put_json(o, "vms", json_object_new_array());
        put_json(o, "sites", json_object_new_array());
        put_json(requests_by_volume_path, path, o);
    }
    return o;
}

static void add_ids_to_volume_read_requests(struct json_object *requests_by_volume_path,
                                            struct json_object *replicas_or_sites,
                                            const char *request_list_key, const char *item_id_key)
{
    for (size_t i = 0; i < out_length(replicas_or_sites); i++) {
        struct json_object *o = json_object_array_get_idx(replicas_or_sites, i);

        if (!out_is_null(o, "folder")) {
            append_text(out_get(find_or_add_volume_request(requests_by_volume_path, out_text(o, "folder")),
                                request_list_key),
                        out_text(o, item_id_key));
        }
    }
}

static void merge_replica_data_from_volume(struct json_object *answer, struct json_object *sent_replicas,
                                           struct json_object *received_replicas_out)
{
    struct json_object *list = out_get(answer, "received");

    for (size_t i = 0; i < out_length(sent_replicas); i++) {
        struct json_object *r = json_object_array_get_idx(sent_replicas, i);
        struct json_object *figures = out_get(out_get(answer, "figures"), out_text(r, "uuid"));

        if (figures != NULL) {
            put_json(r, "figures", json_object_get(figures));
        }
    }
    for (size_t i = 0; i < out_length(list); i++) {
        append_json(received_replicas_out, json_object_get(json_object_array_get_idx(list, i)));
    }
}

struct json_object *replicas_read_state_from_volumes(struct json_object *sent_replicas,
                                                     struct json_object *sites)
{
    struct json_object *volumes = json_object_new_object(), *received = json_object_new_array();
    struct asked *asked;
    unsigned n = 0;

    for (size_t i = 0; i < out_length(sent_replicas); i++) {
        put_json(json_object_array_get_idx(sent_replicas, i), "figures", NULL);
    }
    add_ids_to_volume_read_requests(volumes, sent_replicas, "vms", "uuid");
    add_ids_to_volume_read_requests(volumes, sites, "sites", "name");
    asked = calloc((size_t)json_object_object_length(volumes) + 1, sizeof *asked);
    JSON_EACH(volumes, it)
    {
        if (asked != NULL) {
            asked[n++] = (struct asked){.host = json_object_iter_peek_name(&it),
                                        .way = ASK_HERE,
                                        .program = CLUSTERD_REPLICAS_PROGRAM,
                                        .request = json_object_iter_peek_value(&it)};
        }
    }
    if (n > 0) {
        ask_hosts_in_parallel("look", asked, n, READ_TIMEOUT_MS);
    }
    for (unsigned i = 0; i < n; i++) {
        merge_replica_data_from_volume(asked[i].result, sent_replicas, received);
        json_object_put(asked[i].result);
    }
    free(asked);
    json_object_put(volumes);
    return received;
}

int64_t replica_newest_point_ms(struct json_object *replica)
{
    struct json_object *points = out_get(replica, "points");
    size_t n = out_length(points);

    return n > 0 ? out_int(json_object_array_get_idx(points, n - 1), "time_ms") : 0;
}

bool replica_matches(struct json_object *replica, const char *name_or_uuid)
{
    return strcmp(out_text(replica, "vm"), name_or_uuid) == 0 ||
           strcmp(out_text(replica, "uuid"), name_or_uuid) == 0;
}

static bool have_same_name_and_site(struct json_object *a, struct json_object *b)
{
    return strcmp(out_text(a, "vm"), out_text(b, "vm")) == 0 &&
           strcmp(out_text(a, "site"), out_text(b, "site")) == 0;
}

/* A replica without a point counts as the latest, so that a failover never silently starts the removed VM
 * while the first copy of its successor is in progress. */
static int64_t last_update_ms(struct json_object *replica)
{
    return replica_newest_point_ms(replica) != 0 ? replica_newest_point_ms(replica) : INT64_MAX;
}

struct json_object *replica_find_current(struct json_object *received, struct json_object *replica)
{
    struct json_object *current = NULL;

    for (size_t i = 0; i < out_length(received); i++) {
        struct json_object *o = json_object_array_get_idx(received, i);

        if (have_same_name_and_site(o, replica) &&
            (current == NULL || last_update_ms(o) > last_update_ms(current))) {
            current = o;
        }
    }
    return current;
}

bool replica_is_selected(struct json_object *received, struct json_object *replica, const char *name_or_uuid)
{
    return strcmp(out_text(replica, "uuid"), name_or_uuid) == 0 ||
           (replica_matches(replica, name_or_uuid) && replica_find_current(received, replica) == replica);
}

bool replica_shares_name(struct json_object *received, struct json_object *replica)
{
    unsigned n = 0;

    for (size_t i = 0; i < out_length(received); i++) {
        n += have_same_name_and_site(json_object_array_get_idx(received, i), replica);
    }
    return n > 1;
}
