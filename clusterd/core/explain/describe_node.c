/* describe_node.c - describes the events of nodes. */
#include "core/explain/describe.h"

#include <string.h>

#include "common/units.h"
#include "core/fence/fence.h"
#include "core/guest/guest.h"
#include "core/guest/mtu.h"
#include "core/node/start_test.h"
#include "core/volume/host_storage.h"
#include "core/volume/luns.h"

static void describe_node_vlans_event(const char *name, const struct event *e, char *out, size_t size)
{
    text_format(out, size, "node '%s'", name);
    for (unsigned i = 0; i < e->kvs; i++) {
        const bool works = e->kv[i].value[0] == '\0';
        size_t len = strlen(out);

        text_format(out + len, size - len, "%s %s VLAN '%s'%s%s", i > 0 ? ";" : "",
                    works ? "is connected to" : "cannot connect to", e->kv[i].key, works ? "" : ": ",
                    e->kv[i].value);
    }
}

static void describe_node_networks_event(const char *name, const struct event *e, char *out, size_t size)
{
    text_format(out, size, "node '%s' has", name);
    for (unsigned i = 0; i < e->kvs; i++) {
        const char *value = e->kv[i].value;
        size_t len = strlen(out);

        text_format(out + len, size - len, "%s %.*s%s on network '%s'%s", i > 0 ? "," : "",
                    (int)strcspn(value, ","), value, value[0] == '\0' ? "no address" : "", e->kv[i].key,
                    strchr(value, ',') != NULL ? " (link down)" : "");
    }
}

static void describe_cluster_address_event(const char *name, const struct event *e, char *out, size_t size)
{
    const char *address = event_get(e, "address") != NULL ? event_get(e, "address") : "?";

    if (e->text == NULL) {
        text_format(out, size, "node '%s' holds the cluster address %s", name, address);
    } else {
        text_format(out, size, "cannot assign the cluster address %s to node '%s': %s", address, name,
                    e->text);
    }
}

bool describe_node_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    const char *name = describe_node_name(s, e->node);

    if (e->kind == EV_NODE_UP) {
        text_format(out, size, "node '%s' is up", event_get(e, "name") ? event_get(e, "name") : "?");
    } else if (e->kind == EV_INVENTORY) {
        text_format(out, size, "node '%s' reported which VMs it has: %u VM%s%s", name, e->kvs,
                    e->kvs == 1 ? "" : "s", (e->flags & EVF_COMPLETE) != 0 ? " (complete list)" : "");
    } else if (e->kind == EV_NODE_AWAITED) {
        text_format(out, size, "node '%s' is lost; fencing is delayed to give the node time to rejoin", name);
    } else if (e->kind == EV_NODE_UNSTEADY) {
        text_format(out, size, "node '%s' is unstable: it was lost repeatedly", name);
    } else if (e->kind == EV_NODE_SLOW_DISK) {
        text_format(out, size, "the system disk of node '%s' is %s", name,
                    e->num != 0 ? "slow" : "no longer slow");
    } else if (e->kind == EV_NODE_STOPPED) {
        text_format(out, size, "clusterd on node '%s' was stopped; its VMs keep running", name);
    } else if (e->kind == EV_NODE_ARMED) {
        if (e->num == 0) {
            text_format(out, size, "the watchdog of node '%s' is no longer armed", name);
        } else {
            text_format(
                out, size,
                "the watchdog of node '%s' is armed: if the node becomes isolated, it is reset within %s",
                name, duration_text((int64_t)e->num).text);
        }
    } else if (e->kind == EV_NODE_NETWORKS) {
        describe_node_networks_event(name, e, out, size);
    } else if (e->kind == EV_NODE_VLANS) {
        describe_node_vlans_event(name, e, out, size);
    } else if (e->kind == EV_CLUSTER_ADDRESS) {
        describe_cluster_address_event(name, e, out, size);
    } else if (e->kind == EV_NODE_PROCESSOR) {
        text_format(out, size, "node '%s' reported its CPU features", name);
    } else if (e->kind == EV_NODE_OFFERS) {
        text_format(out, size, "node '%s' reported its machine types and other host features", name);
    } else if (e->kind == EV_NODE_ROUTE) {
        text_format(out, size, "live migration from node '%s' to node '%s': %s", name,
                    state_node(s, e->to) != NULL ? s->node[e->to].name : "?",
                    e->text != NULL ? e->text : "no longer known to fail");
    } else if (e->kind == EV_NODE_CERTIFICATE) {
        text_format(out, size, "certificates of node '%s': %s", name, e->text != NULL ? e->text : "valid");
    } else if (e->kind == EV_NODE_LIBVIRT) {
        text_format(out, size, "node '%s': %s", name, e->text != NULL ? e->text : "libvirt responds again");
    } else if (e->kind == EV_QUORUM_OUTAGE) {
        text_format(out, size, "node '%s' had no quorum for %s: %s", name,
                    duration_text((int64_t)(e->num & INT64_MAX)).text, e->text != NULL ? e->text : "?");
    } else if (e->kind == EV_NODE_STORAGE) {
        storage_describe_report(e, name, out, size);
    } else if (e->kind == EV_NODE_START_TEST) {
        start_test_describe_event(e, name, out, size);
    } else if (e->kind == EV_NODE_LUNS) {
        (void)luns_describe_event(s, e, out, size);
    } else if (e->kind == EV_NODE_MTUS) {
        mtu_describe_event(e, name, out, size);
    } else if (e->kind == EV_NODE_STP) {
        char delayed[TEXT_SIZE];

        uplinks_format_list(e->text != NULL ? e->text : "", delayed);
        text_format(out, size, "node '%s' has %s%s", name,
                    e->text != NULL ? "an STP delay on " : "no STP delay on any VM network", delayed);
    } else if (e->kind == EV_NODE_UPLINKS) {
        char lost[TEXT_SIZE];

        uplinks_format_list(e->text != NULL ? e->text : "", lost);
        text_format(out, size, "node '%s' has %s%s", name,
                    e->text != NULL ? "no uplink for " : "an uplink for all networks again", lost);
    } else if (e->kind == EV_FENCE_SEEN) {
        text_format(out, size, "node '%s' queried fence device '%s' about node '%s': %s", name, e->subject,
                    describe_node_name(s, e->to),
                    e->num == FENCE_SAYS_ON    ? "ON"
                    : e->num == FENCE_SAYS_OFF ? "OFF"
                    : e->text != NULL          ? e->text
                                               : "no response");
    } else if (e->kind == EV_FENCE_PATHS) {
        text_format(out, size, "node '%s' checked its paths to the disks of fence device '%s': %s", name,
                    e->subject, e->text != NULL ? e->text : "none lacks the reservation key");
    } else if (e->kind == EV_FENCE_REFUTED) {
        text_format(out, size, "node '%s' is running, although fence device '%s' reported it as powered off",
                    name, e->subject);
    } else if (e->kind == EV_NODE_LISTS) {
        text_format(out, size, "corosync.conf on node '%s' now lists all cluster nodes", name);
    } else if (e->kind == EV_NODE_FORGOTTEN) {
        text_format(out, size, "removed node %u no longer needs to be listed in corosync.conf", e->node);
    } else {
        return false;
    }
    return true;
}

/* Describes a change in a node's membership. Returns false for any other event. */
bool describe_membership_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    static const char *const phrases[EV_COUNT] = {
        [EV_NODE_LOST] = "is lost",
        [EV_NODE_ISOLATED] = "is unreachable; it has time to rejoin before it is fenced",
        [EV_NODE_POLICY] = "has applied the changed settings for a loss of quorum",
        [EV_BARRIER] = "has confirmed that its cluster state is current",
        [EV_NODE_LEFT] = "left the cluster cleanly",
        [EV_NODE_DRAINED] = "is drained",
        [EV_SHUTDOWN_HOST_OFF] = "went down with the cluster",
        [EV_NODE_DOWN] = "is confirmed as powered off",
        [EV_NODE_ADDED] = "was added to the cluster",
        [EV_NODE_REMOVED] = "was removed from the cluster",
        [EV_NODE_ADDRESS] = "reported its corosync addresses",
        [EV_NODE_GIVEN_UP] = "was evicted by forced quorum",
    };

    if (e->kind == EV_NODE_LOST && e->num == 0) {
        text_format(out, size, "clusterd on node '%s' is not responding", describe_node_name(s, e->node));
    } else if (e->kind < EV_COUNT && phrases[e->kind] != NULL) {
        text_format(out, size, "node '%s' %s", describe_node_name(s, e->node), phrases[e->kind]);
    } else {
        return false;
    }
    return true;
}
