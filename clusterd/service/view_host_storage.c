#include "service/view_host_storage.h"

#include "core/volume/host_storage.h"
#include "service/view_impl.h"

#define DETAILS_HINT "for details, run on that node: ceph health detail, or drbdadm status"
#define WARNING_SIZE (2 * TEXT_SIZE)

/* ---- problems ---- */

static void report_health(const struct view *v, struct problems *list)
{
    static const enum problem problems[STORAGE_HEALTH_FINDINGS] = {
        [STORAGE_STOPPED] = PROBLEM_STORAGE_STOPPED,
        [STORAGE_DEGRADED] = PROBLEM_STORAGE_DEGRADED,
        [STORAGE_NEARLY_FULL] = PROBLEM_STORAGE_NEARLY_FULL,
        [STORAGE_UNKNOWN] = PROBLEM_STORAGE_UNKNOWN};

    for (enum storage_finding i = 0; i < STORAGE_HEALTH_FINDINGS; i++) {
        const struct node *n = storage_first_reporter(v->s, i);

        if (n != NULL) {
            view_put_problem(list, problems[i], n->name, DETAILS_HINT, "node '%s' reports that %s: %s",
                             n->name, storage_health_text(i), n->storage.report.finding[i]);
        }
    }
}

/* Only the host itself clears its flag. */
static void report_remaining_noout(const struct view *v, struct problems *list)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n == NULL || !n->storage.owns_noout || storage_gate_wants_noout(v->s, n) ||
            (n->state == NODE_ONLINE && n->storage.report.finding[STORAGE_NEEDS_HOST][0] == '\0')) {
            continue;
        }
        view_put_problem(
            list, PROBLEM_STORAGE_NOOUT_LEFT, n->name,
            "the node clears the flag when it can; to clear it now: ceph osd unset-group noout HOST",
            "node '%s' may still have Ceph's flag noout from an update or drill, so Ceph does not "
            "rebuild its copies elsewhere",
            n->name);
    }
}

static void report_guest_luns(const struct view *v, struct problems *list)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n != NULL && n->state == NODE_ONLINE && n->storage.report.guest_lun[0] != '\0') {
            view_put_problem(list, PROBLEM_GUEST_LUN_EXPOSED, n->name, n->storage.report.guest_lun_remedy,
                             "node '%s' can damage a guest's data: %s", n->name, n->storage.report.guest_lun);
        }
    }
}

void view_storage_problems(const struct view *v, struct problems *list)
{
    const struct node *server = storage_first_reporter(v->s, STORAGE_HAS_WITNESS);

    report_health(v, list);
    report_remaining_noout(v, list);
    report_guest_luns(v, list);
    if (server != NULL && v->s->witness.index != 0) {
        view_put_problem(list, PROBLEM_WITNESS_ON_NODES, server->name,
                         "move the witness to storage that no node serves: clusterctl quorum witness remove; "
                         "clusterctl quorum witness add VOLUME",
                         "the witness can fail together with node '%s': %s", server->name,
                         server->storage.report.finding[STORAGE_HAS_WITNESS]);
    }
}

/* ---- the loss of nodes ---- */

void view_storage_caveat(const struct view *v, unsigned losses, char *out, size_t size)
{
    uint32_t tolerated = storage_tolerated_losses(v->s);
    node_set unknown = storage_nodes_with_tolerance(v->s, TOLERANCE_UNKNOWN);
    char names[TEXT_SIZE / 2];

    out[0] = '\0';
    if (losses == 0) {
        return;
    }
    if (tolerated == 0) {
        node_set needed = storage_nodes_with_tolerance(v->s, 0);

        text_format(out, size, "; but the storage stops if %s%s is lost",
                    (needed & (needed - 1)) != 0 ? "any one of " : "",
                    view_names_text(v, needed, names, sizeof names));
    } else if (tolerated < losses) {
        text_format(out, size, "; but the storage can stop if %u nodes are lost", tolerated + 1);
    } else if (unknown != 0) {
        text_format(out, size, "; but it is unknown whether the storage survives the loss of %s",
                    view_names_text(v, unknown, names, sizeof names));
    }
}

/* ---- planned work ---- */

static void append_host_risk(const struct node *n, const char *noun, bool ignores_storage,
                             struct json_object *risks)
{
    const struct host_storage *report = &n->storage.report;
    const char *cause = report->finding[STORAGE_NEEDS_HOST];
    char text[WARNING_SIZE];

    if (cause[0] != '\0' && n->state == NODE_ONLINE) {
        text_format(text, sizeof text, "the storage cannot spare node '%s' now, %s %s %s: %s", n->name,
                    ignores_storage ? "but the" : "so the", noun,
                    ignores_storage ? "will not wait (--ignore-storage)" : "will wait", cause);
        append_text(risks, text);
    }
    if ((report->serves & SERVES_UNCHECKED) != 0) {
        text_format(text, sizeof text,
                    "node '%s' runs %s, and the %s cannot check whether other hosts depend on it; to have it "
                    "checked, install the program /etc/clusterd/" STORAGE_PROGRAM_NAME " there",
                    n->name, report->servers, noun);
        append_text(risks, text);
    }
}

void view_storage_update_risks(const struct view *v, node_set hosts, bool is_drill, bool ignores_storage,
                               struct json_object *risks)
{
    uint32_t serves = 0;

    for (; hosts != 0; hosts &= hosts - 1) {
        const struct node *n = &v->s->node[node_set_first(hosts)];

        append_host_risk(n, is_drill ? "drill" : "update", ignores_storage, risks);
        serves |= n->storage.report.serves;
    }
    if (is_drill && serves != 0) {
        append_text(risks, "the crash of a storage host pauses the disk I/O of other VMs until the storage "
                           "has detected it");
    }
}

struct json_object *view_storage_drain_warnings(const struct view *v, node_set nodes)
{
    struct json_object *list = NULL;
    char text[WARNING_SIZE];

    for (; nodes != 0; nodes &= nodes - 1) {
        const struct node *n = &v->s->node[node_set_first(nodes)];
        const struct host_storage *report = &n->storage.report;
        const char *cause = report->finding[STORAGE_NEEDS_HOST];

        if (cause[0] != '\0') {
            text_format(text, sizeof text, "do not shut node '%s' down, because the storage needs it: %s",
                        n->name, cause);
        } else if ((report->serves & SERVES_UNCHECKED) != 0) {
            text_format(text, sizeof text, "node '%s' runs %s, which other hosts may depend on", n->name,
                        report->servers);
        } else {
            continue;
        }
        list = list != NULL ? list : json_object_new_array();
        append_text(list, text);
    }
    return list;
}
