/* host_storage.c - applies and combines the nodes' reports about their storage (N10). */
#include "core/volume/host_storage.h"

#include <string.h>

#define GUEST_LUN_LEVEL 11

static const char *const finding_keys[STORAGE_FINDINGS] = {
    [STORAGE_STOPPED] = "io_stopped",      [STORAGE_DEGRADED] = "degraded",
    [STORAGE_NEARLY_FULL] = "nearly_full", [STORAGE_UNKNOWN] = "unknown_health",
    [STORAGE_NEEDS_HOST] = "needed",       [STORAGE_OUTDATED] = "outdated",
    [STORAGE_HAS_WITNESS] = "has_witness"};

bool storage_read_report(const struct event *e, struct host_storage *out)
{
    uint64_t serves = event_get_u64(e, "serves", 0), noout = event_get_u64(e, "noout", NOOUT_NONE);
    uint64_t tolerance = event_get_u64(e, "tolerance", TOLERANCE_UNKNOWN);

    memset(out, 0, sizeof *out);
    if (serves > SERVES_ANY || noout >= NOOUT_FLAGS || tolerance > TOLERANCE_UNKNOWN) {
        return false;
    }
    out->serves = (uint32_t)serves;
    out->noout = (uint32_t)noout;
    out->tolerance = serves != 0 ? (uint32_t)tolerance : 0;
    text_copy(out->servers, sizeof out->servers, event_get(e, "servers"));
    text_copy(out->guest_lun, sizeof out->guest_lun, event_get(e, "guest_lun"));
    text_copy(out->guest_lun_remedy, sizeof out->guest_lun_remedy, event_get(e, "guest_lun_remedy"));
    for (unsigned i = 0; i < STORAGE_FINDINGS; i++) {
        text_copy(out->finding[i], sizeof out->finding[i], event_get(e, finding_keys[i]));
    }
    return true;
}

/* The cluster takes only a flag that nobody has set, and records that before the host sets it. It gives the
 * flag up only after the host has seen it cleared (N10). */
static bool owns_noout_after(const struct state *s, const struct node *n, const struct host_storage *report)
{
    return report->noout == NOOUT_UNSET ? storage_gate_wants_noout(s, n) : n->storage.owns_noout;
}

bool storage_report_is_news(const struct state *s, const struct node *n, const struct host_storage *report)
{
    const struct host_storage *known = &n->storage.report;

    for (unsigned i = 0; i < STORAGE_FINDINGS; i++) {
        if (strcmp(known->finding[i], report->finding[i]) != 0) {
            return true;
        }
    }
    return known->serves != report->serves || known->tolerance != report->tolerance ||
           known->noout != report->noout || strcmp(known->servers, report->servers) != 0 ||
           strcmp(known->guest_lun, report->guest_lun) != 0 ||
           strcmp(known->guest_lun_remedy, report->guest_lun_remedy) != 0 ||
           n->storage.owns_noout != owns_noout_after(s, n, report);
}

int apply_node_storage(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);
    struct host_storage report;

    if (n == NULL || e->node != e->origin || e->index >= a->index || !storage_read_report(e, &report)) {
        return reject(a, RC_BAD_INPUT, "an invalid report about the storage of node %u is ignored", e->node);
    }
    if (a->s->level < GUEST_LUN_LEVEL) {
        report.guest_lun[0] = report.guest_lun_remedy[0] = '\0';
    }
    n->storage.owns_noout = owns_noout_after(a->s, n, &report);
    n->storage.report = report;
    n->storage.checked = e->index;
    return 0;
}

void storage_describe_report(const struct event *e, const char *node, char *out, size_t size)
{
    struct host_storage report;
    const char *text;

    (void)storage_read_report(e, &report);
    text = report.guest_lun[0] != '\0' ? report.guest_lun : "no problem";
    for (unsigned i = STORAGE_FINDINGS; i-- > 0;) {
        text = report.finding[i][0] != '\0' ? report.finding[i] : text;
    }
    text_format(out, size, "storage check on node '%s': %s%s", node, text,
                report.noout == NOOUT_SET ? "; the host has Ceph's flag noout" : "");
}

/* ---- all nodes together ---- */

const struct node *storage_first_reporter(const struct state *s, enum storage_finding finding)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        if (n != NULL && n->state == NODE_ONLINE && n->storage.report.finding[finding][0] != '\0') {
            return n;
        }
    }
    return NULL;
}

unsigned storage_health(const struct state *s)
{
    unsigned findings = 0;

    for (enum storage_finding i = 0; i < STORAGE_HEALTH_FINDINGS; i++) {
        findings |= storage_first_reporter(s, i) != NULL ? 1U << i : 0;
    }
    return findings;
}

const char *storage_health_text(enum storage_finding finding)
{
    static const char *const texts[STORAGE_HEALTH_FINDINGS] = {
        [STORAGE_STOPPED] = "the storage has stopped serving I/O",
        [STORAGE_DEGRADED] = "the storage is degraded",
        [STORAGE_NEARLY_FULL] = "the storage is nearly full",
        [STORAGE_UNKNOWN] = "the health of the storage is unknown"};

    return texts[finding];
}

static bool is_online_storage_host(const struct node *n)
{
    return n != NULL && n->state == NODE_ONLINE && n->storage.report.serves != 0;
}

uint32_t storage_tolerated_losses(const struct state *s)
{
    uint32_t least = TOLERANCE_UNLIMITED;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        if (is_online_storage_host(n) && n->storage.report.tolerance < least) {
            least = n->storage.report.tolerance;
        }
    }
    return least;
}

node_set storage_nodes_with_tolerance(const struct state *s, uint32_t tolerance)
{
    node_set nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        nodes |= is_online_storage_host(n) && n->storage.report.tolerance == tolerance ? NODE_BIT(id) : 0;
    }
    return nodes;
}
