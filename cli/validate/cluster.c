#include "cluster.h"

#include <string.h>

#include "common/clock.h"
#include "request/client.h"
#include "domain/xml_read.h"
#include "output/output.h"
#include "request/progress.h"

#define FENCES_MS 60000 /* time limit for testing all fence devices, in parallel */
#define PLANS_MS  20000
#define MODELS_MS 10000
#define POLL_MS   100

struct json_object *cluster_fetch_status(struct cli *c)
{
    struct json_object *status = NULL;
    struct err err = ERR_INIT;

    if (client_call(c, "status", NULL, &status, &err) != 0 || out_length(out_get(status, "nodes")) == 0) {
        json_object_put(status);
        status = NULL;
    }
    return status;
}

void cluster_fetch_watchdog_wait_times(struct cli *c, struct json_object *nodes)
{
    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);
        AUTO_JSON struct json_object *full = NULL;

        if (client_call(c, "node show", client_args("node", out_text(node, "name"), NULL), &full, NULL) ==
            0) {
            put_json(node, "takeover_ms", json_object_get(out_get(full, "takeover_ms")));
        }
    }
}

/* ---- fence devices ---- */

/* Starts a device's test. Adds the operation as the member "test", or the reason for a failure as
 * "untested". */
static void start_fence_device_test(struct cli *c, struct json_object *fence)
{
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;

    if (client_call(c, "fence test", client_args("fence", out_text(fence, "name"), NULL), &result, &err) ==
        0) {
        put_json(fence, "test", json_object_get(out_get(result, "operation")));
    } else {
        put_text(fence, "untested", err.msg);
    }
}

/* Refreshes a device's test operation. Returns true while it is still running. */
static bool poll_fence_device_test(struct cli *c, struct json_object *fence)
{
    struct json_object *op = out_get(fence, "test"), *now = NULL;
    struct err err = ERR_INIT;

    if (op == NULL || progress_operation_has_ended(op)) {
        return false;
    }
    if (client_call(c, "ops show", client_args("op", out_text(op, "id"), NULL), &now, &err) == 0) {
        put_json(fence, "test", now);
        return !progress_operation_has_ended(now);
    }
    (void)json_object_object_del(fence, "test");
    put_text(fence, "untested", err.msg);
    return false;
}

/* Rereads each fence device's "unverified" nodes: those for which it has never reported power ON while
 * they were online. The tests might have verified some (N5). */
static void refresh_unverified_fence_nodes(struct cli *c, struct json_object *fences)
{
    struct json_object *result = NULL, *now;
    struct err err = ERR_INIT;

    now = client_call(c, "fence list", NULL, &result, &err) == 0 ? out_get(result, "fences") : NULL;
    for (size_t i = 0; i < out_length(fences); i++) {
        struct json_object *fence = json_object_array_get_idx(fences, i);

        for (size_t k = 0; k < out_length(now); k++) {
            struct json_object *same = json_object_array_get_idx(now, k);

            if (strcmp(out_text(same, "name"), out_text(fence, "name")) == 0) {
                put_json(fence, "unverified", json_object_get(out_get(same, "unverified")));
            }
        }
    }
    json_object_put(result);
}

static void test_fences(struct cli *c, struct json_object *fences)
{
    int64_t until = monotonic_ms() + FENCES_MS;
    bool running = true;

    for (size_t i = 0; i < out_length(fences); i++) {
        start_fence_device_test(c, json_object_array_get_idx(fences, i));
    }
    while (running && monotonic_ms() < until) {
        running = false;
        for (size_t i = 0; i < out_length(fences); i++) {
            running |= poll_fence_device_test(c, json_object_array_get_idx(fences, i));
        }
        if (running) {
            client_pause(c, POLL_MS);
        }
    }
}

struct json_object *cluster_test_fences(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *fences;

    (void)client_call(c, "fence list", NULL, &result, NULL);
    fences = json_object_get(out_get(result, "fences"));
    test_fences(c, fences);
    refresh_unverified_fence_nodes(c, fences);
    return fences;
}

/* ---- drain plans ---- */

/* Returns each node's `node drain --dry-run` plan, as {"node1": [{"vm", "refused", "why"…}…]}. */
static struct json_object *fetch_drain_plans(struct cli *c, struct json_object *nodes)
{
    struct json_object *all = json_object_new_object();
    int64_t until = monotonic_ms() + PLANS_MS;

    for (size_t i = 0; i < out_length(nodes) && monotonic_ms() < until; i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i), *args, *names, *result = NULL;
        struct err err = ERR_INIT;

        if (out_int(node, "vms") == 0) {
            continue;
        }
        args = json_object_new_object();
        names = json_object_new_array();
        append_json(names, json_object_get(out_get(node, "name")));
        put_json(args, "nodes", names);
        if (client_call(c, "node drain plan", args, &result, &err) == 0) {
            put_json(all, out_text(node, "name"), json_object_get(out_get(result, "plan")));
        }
        json_object_put(result);
    }
    return all;
}

/* ---- VMs ---- */

/* Returns an attribute, or the element's text if `attribute` is NULL. Free the result with xmlFree(). */
static char *xml_attribute_or_content(const xmlNode *n, const char *attribute)
{
    return n == NULL           ? NULL
           : attribute != NULL ? (char *)xmlGetNoNsProp(n, (const xmlChar *)attribute)
                               : (char *)xmlNodeGetContent(n);
}

/* Records a VM's CPU model. Skips an emulated VM, which can have any CPU, and a VM with QEMU's default
 * model, which all hosts support. */
static void record_vm_cpu_model(struct json_object *models, const char *vm, const char *xml)
{
    struct err err = ERR_INIT;
    xmlDoc *doc = xml_read(xml, strlen(xml), "domain XML", &err);
    xmlNode *domain = doc != NULL ? xmlDocGetRootElement(doc) : NULL, *cpu = xml_child(domain, "cpu", true);
    char *type = xml_attribute_or_content(domain, "type"), *mode = xml_attribute_or_content(cpu, "mode"),
         *model = xml_attribute_or_content(xml_child(cpu, "model", true), NULL);
    const char *name = mode != NULL && strncmp(mode, "host-", 5) == 0 ? mode : model;

    if (type != NULL && strcmp(type, "kvm") == 0 && name != NULL) {
        put_text(models, vm, name);
    }
    xmlFree(type);
    xmlFree(mode);
    xmlFree(model);
    xmlFreeDoc(doc);
}

static void fetch_vm_cpu_models_and_stop_timeouts(struct cli *c, struct inspection *in)
{
    struct json_object *vms = out_get(in->status, "vms");
    int64_t until = monotonic_ms() + MODELS_MS;

    in->models = json_object_new_object();
    in->stops = json_object_new_object();
    for (size_t i = 0; i < out_length(vms) && monotonic_ms() < until; i++) {
        const char *vm = judge_get_text_or_dash(json_object_array_get_idx(vms, i), "name");
        struct json_object *args = client_args("vm", vm, NULL), *result = NULL;
        struct err err = ERR_INIT;

        put_bool(args, "xml", true);
        if (client_call(c, "vm show", args, &result, &err) == 0 && !out_is_null(result, "xml")) {
            struct json_object *stop = out_get(out_get(result, "settings"), "stop_timeout_ms");

            record_vm_cpu_model(in->models, vm, get_text(result, "xml"));
            put_int(in->stops, vm, json_object_get_int64(stop));
        }
        json_object_put(result);
    }
}

/* ---- volumes ---- */

/* Replaces each volume in the status with the full reply to `volume show`. */
static void fetch_volume_details(struct cli *c, struct json_object *volumes)
{
    for (size_t i = 0; i < out_length(volumes); i++) {
        struct json_object *v = json_object_array_get_idx(volumes, i), *full = NULL;
        struct err err = ERR_INIT;

        if (client_call(c, "volume show", client_args("volume", out_text(v, "name"), NULL), &full, &err) ==
            0) {
            (void)json_object_array_put_idx(volumes, i, full);
        } else {
            json_object_put(full);
        }
    }
}

/* Adds the member "vlans" to the status. */
static void fetch_vlans(struct cli *c, struct json_object *status)
{
    AUTO_JSON struct json_object *result = NULL;

    if (client_call(c, "network vlan list", NULL, &result, NULL) == 0) {
        put_json(status, "vlans", json_object_get(out_get(result, "vlans")));
    }
}

void cluster_collect_validation_data(struct cli *c, struct inspection *in)
{
    struct json_object *result = NULL;
    struct err err = ERR_INIT;

    if (client_call(c, "option list", NULL, &result, &err) == 0) {
        in->options = json_object_get(out_get(result, "options"));
    }
    json_object_put(result);
    fetch_vlans(c, in->status);
    (void)client_call(c, "quorum", NULL, &in->quorum, NULL);
    in->fences = cluster_test_fences(c);
    cluster_fetch_watchdog_wait_times(c, out_get(in->status, "nodes"));
    fetch_volume_details(c, out_get(in->status, "volumes"));
    in->plans = fetch_drain_plans(c, out_get(in->status, "nodes"));
    fetch_vm_cpu_models_and_stop_timeouts(c, in);
}
