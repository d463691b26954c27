/*
 * released.c - checks that Pacemaker no longer manages the VMs before an imported configuration is applied
 * (S1).
 *
 * Pacemaker and clusterd do not know about each other, so they could start the same VM on different hosts.
 */
#include "import.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "host/ask.h"
#include "request/client.h"
#include "config/model.h"
#include "domain/domain.h"
#include "output/output.h"
#include "request/query.h"

#define ASK_MS 30000

/* Whether Pacemaker on a host still manages the VMs. */
enum word { RELEASED, MANAGED, UNKNOWN };

static enum word judge_whether_pacemaker_manages_vms(struct json_object *host_reply,
                                                     struct json_object *import_origin)
{
    struct json_object *facts = out_get(host_reply, "pacemaker"), *has = out_get(facts, "resources"),
                       *vms = out_get(import_origin, "resources"), *ids;
    enum word word = RELEASED;

    if (out_get(facts, "runs") ==
        NULL) { /* the host did not answer, or its clusterd is too old to report whether Pacemaker runs */
        return UNKNOWN;
    }
    if (!out_bool(facts, "runs") && !out_bool(facts, "boots")) {
        return RELEASED;
    }
    if (has == NULL) {
        return MANAGED;
    }
    ids = json_object_new_object();
    for (size_t i = 0; i < out_length(has); i++) {
        put_json(ids, text_at(has, i), NULL);
    }
    for (size_t i = 0; i < out_length(vms) && word == RELEASED; i++) {
        if (json_object_object_get_ex(ids, text_at(vms, i), NULL)) {
            word = MANAGED;
        }
    }
    json_object_put(ids);
    return word;
}

/* Sets *hosts (owned by the caller) to a JSON object whose keys are the names of Pacemaker's hosts and of
 * clusterd's nodes. The value is true for a clusterd node. */
static int list_pacemaker_and_cluster_hosts(struct cli *c, struct json_object *import_origin,
                                            struct json_object **hosts)
{
    struct json_object *answer, *nodes, *names = out_get(import_origin, "nodes");
    int rc = query_get(c, "node list", NULL, &answer, "check whether Pacemaker has stopped managing the VMs");

    *hosts = json_object_new_object();
    for (size_t i = 0; i < out_length(names); i++) {
        put_bool(*hosts, text_at(names, i), false);
    }
    nodes = out_get(answer, "nodes");
    for (size_t i = 0; i < out_length(nodes); i++) {
        put_bool(*hosts, get_text(json_object_array_get_idx(nodes, i), "name"), true);
    }
    json_object_put(answer);
    return rc;
}

/* Asks each of `hosts` that is a clusterd node whether Pacemaker still manages the imported VMs there.
 * Appends the hosts where it does to `managed_hosts_out`, and the hosts that could not be checked to
 * `unchecked_hosts_out`. */
static void find_hosts_still_managed_by_pacemaker(struct json_object *hosts,
                                                  struct json_object *import_origin,
                                                  struct json_object *managed_hosts_out,
                                                  struct json_object *unchecked_hosts_out)
{
    struct asked *asked = calloc((size_t)json_object_object_length(hosts) + 1, sizeof *asked);
    struct json_object *request = json_object_new_object(), *topics = json_object_new_array();
    unsigned n = 0;

    if (asked == NULL) {
        abort();
    }
    append_text(topics, "pacemaker");
    put_json(request, "topics", topics);
    JSON_EACH(hosts, it)
    {
        const char *host = json_object_iter_peek_name(&it);

        if (json_object_get_boolean(json_object_iter_peek_value(&it))) {
            asked[n++] = (struct asked){.host = host, .way = ask_way_to_node(host), .request = request};
        } else {
            append_text(unchecked_hosts_out, host);
        }
    }
    ask_hosts_in_parallel("inspect", asked, n, ASK_MS);
    for (unsigned i = 0; i < n; i++) {
        enum word word = judge_whether_pacemaker_manages_vms(asked[i].result, import_origin);

        if (word != RELEASED) {
            append_text(word == MANAGED ? managed_hosts_out : unchecked_hosts_out, asked[i].host);
        }
        json_object_put(asked[i].result);
    }
    json_object_put(request);
    free(asked);
}

/* Refuses a VM without a UUID. The cluster recognizes a running VM only by its UUID, and could otherwise
 * start the VM twice. */
static int check_all_vms_have_uuids(struct cli *c, struct json_object *vms)
{
    JSON_EACH(vms, it)
    {
        const char *name = json_object_iter_peek_name(&it),
                   *xml = get_text(json_object_iter_peek_value(&it), "xml");
        struct err err = ERR_INIT;
        struct domain d;
        bool has;

        if (domain_load(xml, strlen(xml), "domain XML", &d, &err) != RC_OK) {
            continue;
        }
        has = d.uuid[0] != '\0';
        domain_fini(&d);
        if (!has) {
            return cli_refuse(c, RC_REFUSED,
                              "add <uuid> to the VM's domain XML: get it with 'virsh domuuid VM' on the host "
                              "where the VM runs, or with uuidgen if the VM is not running",
                              "VM '%s' has no UUID, so the cluster cannot tell whether it is already "
                              "running, and could start it a second time",
                              name);
        }
    }
    return 0;
}

static bool has_exclusive_volume(struct json_object *model)
{
    JSON_EACH(out_get(model, "volumes"), it)
    {
        if (import_json_member_equals(json_object_iter_peek_value(&it), "type", "exclusive")) {
            return true;
        }
    }
    return false;
}

int import_check_pacemaker_released_vms(struct cli *c, struct json_object *model)
{
    struct json_object *origin = out_get(model, "origin");
    AUTO_JSON struct json_object *hosts = NULL, *managed = json_object_new_array(),
                                 *unknown = json_object_new_array();
    int rc = origin != NULL ? list_pacemaker_and_cluster_hosts(c, origin, &hosts) : 0;

    if (rc == 0 && origin != NULL) {
        find_hosts_still_managed_by_pacemaker(hosts, origin, managed, unknown);
        rc = check_all_vms_have_uuids(c, out_get(model, "vms"));
    }
    if (rc == 0 && out_length(managed) > 0) {
        rc = cli_refuse(c, RC_REFUSED,
                        "run: crm_attribute --name maintenance-mode --update true; then on each host: "
                        "systemctl disable --now pacemaker; then apply the file again. The VMs keep running",
                        "Pacemaker still manages these VMs%s on %s, so they could run twice",
                        has_exclusive_volume(model) ? " or their storage" : "", out_join(managed));
    } else if (rc == 0 && out_length(unknown) > 0) {
        rc = cli_confirm(c,
                         "Cannot check whether Pacemaker or any of these VMs still runs on %s. If either "
                         "does, a VM could run on two hosts at the same time. Confirm that Pacemaker is "
                         "stopped and disabled there, and that no VM runs there.%s",
                         out_join(unknown),
                         has_exclusive_volume(model)
                             ? " Also confirm that no exclusive volume's file system is "
                               "mounted there, because a second mount would destroy it."
                             : "");
    }
    return rc;
}
