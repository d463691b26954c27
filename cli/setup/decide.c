#include "decide.h"

#include "common/rc.h"
#include "links.h"
#include "output/output.h"
#include "validate/ring.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static struct json_object *membership_facts(const struct inspection *in, unsigned host_index)
{
    return judge_get_host_topic_facts(&in->host[host_index], "membership");
}

/* Returns the host's corosync.conf, or NULL if the file does not make the host a cluster node, as with a
 * distribution's sample file. */
static struct json_object *host_corosync_conf(const struct inspection *in, unsigned host_index)
{
    struct json_object *conf = out_get(membership_facts(in, host_index), "corosync");

    return conf == NULL || out_bool(conf, "free") ? NULL : conf;
}

static bool json_members_are_set_and_equal(struct json_object *a, struct json_object *b, const char *key)
{
    return !out_is_null(a, key) && !out_is_null(b, key) && strcmp(out_text(a, key), out_text(b, key)) == 0;
}

static void add_error(struct errs *all, int rc, const char *hint, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

static void add_error(struct errs *all, int rc, const char *hint, const char *fmt, ...)
{
    struct err *e = errs_next(all);
    char msg[sizeof e->msg];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(msg, sizeof msg, fmt, ap);
    va_end(ap);
    (void)err_set(e, rc, "%s", msg);
    err_hint(e, "%s", hint);
    (void)errs_keep(all, rc);
}

/* ---- names ---- */

static void read_and_check_host_names(const struct inspection *in, struct setup_plan *plan, struct errs *all)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        const char *name = out_text(judge_get_host_topic_facts(&in->host[i], "system"), "name");

        (void)snprintf(plan->node[i].name, sizeof plan->node[i].name, "%s", name);
        if (!judge_is_valid_node_name(name)) {
            add_error(all, RC_BAD_INPUT,
                      "set a host name of letters, digits, '.', '_' and '-': hostnamectl set-hostname NAME",
                      "%s has the host name '%s', which is not a valid node name", in->host[i].host, name);
        }
        for (unsigned k = 0; k < i; k++) {
            if (strcmp(plan->node[k].name, name) == 0) {
                add_error(
                    all, RC_BAD_INPUT,
                    "if you listed the same host twice, list it once; if one host is a clone, rename it: "
                    "hostnamectl set-hostname NAME",
                    "%s and %s have the same host name, '%s'", in->host[k].host, in->host[i].host, name);
            }
        }
    }
}

static struct setup_node *find_plan_node(struct setup_plan *plan, const char *name)
{
    for (unsigned i = 0; i < plan->nodes; i++) {
        if (strcmp(plan->node[i].name, name) == 0) {
            return &plan->node[i];
        }
    }
    return NULL;
}

/* ---- other clusters ---- */

/* Checks that every node in the host's corosync.conf was listed on the command line. */
static void check_all_cluster_nodes_listed(const struct inspection *in, unsigned host_index,
                                           struct setup_plan *plan, struct errs *all)
{
    struct json_object *nodes = out_get(host_corosync_conf(in, host_index), "nodes");

    for (size_t k = 0; k < out_length(nodes); k++) {
        const char *name = out_text(json_object_array_get_idx(nodes, k), "name");

        if (find_plan_node(plan, name) == NULL) {
            add_error(
                all, RC_REFUSED,
                "include all hosts of the existing cluster in the command, or choose a different name to "
                "create a new cluster",
                "cluster '%s' already exists on %s and also includes node '%s', which you did not list",
                plan->cluster, in->host[host_index].host, name);
        }
    }
}

/* Returns the hint for the error that a host belongs to another cluster. `is_local_host` is true if
 * clusterctl runs on that host. */
static const char *other_cluster_hint(struct json_object *membership, bool is_local_host)
{
    struct json_object *nodes = out_get(out_get(membership, "corosync"), "nodes");

    if (out_is_null(membership, "journal")) {
        /* The host has no clusterd journal, so its corosync configuration might be in use by another
         * cluster manager. Therefore do not simply advise deleting it. */
        return "run the command without that host. If an unfinished setup left its corosync configuration "
               "behind, repeat that setup, or remove /etc/corosync/corosync.conf on that host";
    }
    if (is_local_host) {
        return "to add a host to the existing cluster: clusterctl cluster join HOST";
    }
    return out_length(nodes) > 1
               ? "omit that host, or first remove it from its current cluster: clusterctl node remove NODE"
               : "to discard that cluster, run on that host: systemctl disable --now clusterd corosync; then "
                 "move /etc/corosync/corosync.conf and /var/lib/clusterd/clusterd.* elsewhere";
}

/* Checks that the host belongs to no cluster or to this one. Adds any error to `all`. */
static void check_host_not_in_other_cluster(const struct inspection *in, unsigned host_index,
                                            unsigned local_host_index, struct setup_plan *plan,
                                            struct errs *all)
{
    const char *host = in->host[host_index].host;
    struct json_object *own = membership_facts(in, host_index),
                       *mine = membership_facts(in, local_host_index),
                       *conf = host_corosync_conf(in, host_index);
    /* Host i can have a journal that the local host seems to lack: after an interrupted setup, the cluster
     * can start running between the inspections of the two hosts. The same corosync key shows that this is
     * our cluster. */
    bool formed_meanwhile =
        conf != NULL && json_members_are_set_and_equal(own, mine, "key") && out_is_null(mine, "journal");

    if (conf != NULL && strcmp(out_text(conf, "cluster"), plan->cluster) != 0) {
        add_error(all, RC_REFUSED, other_cluster_hint(own, host_index == local_host_index),
                  "%s already belongs to cluster '%s'", host, out_text(conf, "cluster"));
    } else if (conf != NULL && host_index != local_host_index &&
               host_corosync_conf(in, local_host_index) == NULL) {
        add_error(
            all, RC_REFUSED, "repeat this command on that host; the setup continues where it was interrupted",
            "an earlier setup of cluster '%s' was started on %s, and must be continued there because that "
            "host has the corosync key",
            plan->cluster, host);
    } else if (conf != NULL && host_index != local_host_index && !out_is_null(own, "key") &&
               !json_members_are_set_and_equal(own, mine, "key")) {
        add_error(all, RC_REFUSED,
                  "omit that host, or first remove it from its current cluster: clusterctl node remove NODE",
                  "%s belongs to a different cluster that is also named '%s' (its corosync key differs)",
                  host, plan->cluster);
    } else if (!out_is_null(own, "journal") && !(host_index == local_host_index && conf != NULL) &&
               !formed_meanwhile && !json_members_are_set_and_equal(own, mine, "journal")) {
        add_error(all, RC_REFUSED,
                  "if that cluster's data is no longer needed, stop clusterd on that host (systemctl stop "
                  "clusterd) and move /var/lib/clusterd/clusterd.* elsewhere",
                  "%s still holds the journal (stored cluster state) of another cluster", host);
    } else if (conf != NULL &&
               host_index == local_host_index) { /* check one corosync.conf only; all members have the same */
        check_all_cluster_nodes_listed(in, host_index, plan, all);
    }
}

/* ---- existing configuration ---- */

/* Copies a node's ID and addresses from an existing corosync.conf. Returns the number of links. */
static unsigned read_node_config(struct json_object *corosync_node, struct setup_node *n)
{
    struct json_object *list = out_get(corosync_node, "addresses");
    unsigned links = 0;

    n->id = (unsigned)out_int(corosync_node, "id");
    for (; links < out_length(list) && links < SETUP_LINKS; links++) {
        (void)snprintf(n->address[links], sizeof n->address[links], "%s", text_at(list, links));
    }
    return links;
}

static void read_nodes_from_local_corosync_conf(const struct inspection *in, unsigned local_host_index,
                                                struct setup_plan *plan, struct errs *all)
{
    struct json_object *nodes = out_get(host_corosync_conf(in, local_host_index), "nodes");

    for (size_t k = 0; k < out_length(nodes); k++) {
        struct json_object *from = json_object_array_get_idx(nodes, k);
        struct setup_node *n = find_plan_node(plan, out_text(from, "name"));

        if (n != NULL) {
            plan->links = read_node_config(from, n);
        }
    }
    for (unsigned i = 0; i < plan->nodes; i++) {
        if (plan->node[i].id == 0) {
            add_error(all, RC_REFUSED, "omit that host, then add it afterwards: clusterctl cluster join HOST",
                      "cluster '%s' already exists, and %s is not one of its nodes", plan->cluster,
                      in->host[i].host);
        }
    }
}

static void detect_completed_setup_steps(const struct inspection *in, unsigned local_host_index,
                                         struct setup_plan *plan)
{
    struct json_object *mine = membership_facts(in, local_host_index);

    plan->exists = host_corosync_conf(in, local_host_index) != NULL && !out_is_null(mine, "key");
    /* Ignore an earlier cluster's CA. */
    plan->has_ca = strcmp(out_text(mine, "ca_cluster"), plan->cluster) == 0;
    plan->empty = true;
    for (unsigned i = 0; i < plan->nodes; i++) {
        struct json_object *own = membership_facts(in, i);

        plan->empty = plan->empty && out_is_null(own, "journal");
        plan->two = plan->two || out_bool(own, "other_ca");
        plan->node[i].member = plan->exists && host_corosync_conf(in, i) != NULL &&
                               json_members_are_set_and_equal(own, mine, "key");
        plan->node[i].certified =
            plan->has_ca && json_members_are_set_and_equal(own, mine, "ca") && out_bool(own, "certificate");
    }
}

/* Refuses a host that has not reported both its name and its cluster membership. */
static void check_host_replied(const struct inspection *in, unsigned host_index, struct errs *all)
{
    const struct err *why = &in->host[host_index].err;
    bool belongs = membership_facts(in, host_index) != NULL,
         is_called = judge_get_host_topic_facts(&in->host[host_index], "system") != NULL;

    if (why->rc != 0 && !(belongs && is_called)) {
        add_error(all, why->rc, why->hint, "%s", why->msg);
    } else if (!belongs || !is_called) {
        add_error(all, RC_FAILED,
                  "check whether the host is overloaded or its disk hangs, then repeat the command",
                  "timed out waiting for %s to report its %s", in->host[host_index].host,
                  belongs ? "host name" : "cluster membership");
    }
}

int setup_plan_cluster(const char *cluster_name, const char *networks, const struct inspection *in,
                       unsigned local_host_index, struct setup_plan *plan, struct errs *all)
{
    *plan = (struct setup_plan){.nodes = in->hosts <= SETUP_NODES ? in->hosts : 0, .networks = in->networks};
    (void)snprintf(plan->cluster, sizeof plan->cluster, "%s", cluster_name);
    if (!name_valid(cluster_name)) {
        add_error(all, RC_BAD_INPUT, "use only letters, digits, '.', '_' and '-'",
                  "'%s' is not a valid cluster name", cluster_name);
    }
    if (plan->nodes == 0) {
        add_error(all, RC_BAD_INPUT, "", "a cluster must have 1 to %d hosts", SETUP_NODES);
        return all->v[0].rc;
    }
    for (unsigned i = 0; i < in->hosts; i++) {
        plan->node[i].host = in->host[i].host;
        plan->node[i].here = i == local_host_index;
        check_host_replied(in, i, all);
    }
    if (all->n > 0) {
        return all->v[0].rc;
    }
    read_and_check_host_names(in, plan, all);
    for (unsigned i = 0, misnamed = all->n; i < in->hosts && misnamed == 0; i++) {
        check_host_not_in_other_cluster(in, i, local_host_index, plan, all);
    }
    detect_completed_setup_steps(in, local_host_index, plan);
    if (all->n == 0 && host_corosync_conf(in, local_host_index) != NULL) {
        read_nodes_from_local_corosync_conf(in, local_host_index, plan, all);
    } else if (all->n == 0) {
        (void)errs_keep(all,
                        setup_choose_corosync_links(plan, networks, in, local_host_index, errs_next(all)));
        for (unsigned i = 0; i < plan->nodes; i++) {
            plan->node[i].id = i + 1;
        }
    }
    return all->n > 0 ? all->v[0].rc : 0;
}

bool setup_plan_ca_renewal(struct setup_plan *plan)
{
    plan->renews = plan->nodes > 0;
    for (unsigned i = 0; i < plan->nodes; i++) {
        plan->renews = plan->renews && plan->node[i].certified;
    }
    for (unsigned i = 0; i < plan->nodes && plan->renews; i++) {
        plan->node[i].certified = false;
    }
    plan->has_ca = plan->has_ca && !plan->renews;
    return plan->renews;
}

/* ---- adding a host ---- */

static void add_existing_cluster_nodes_to_plan(const struct inspection *in, struct setup_plan *plan)
{
    struct json_object *nodes = out_get(host_corosync_conf(in, 0), "nodes");
    const char *here = judge_get_text_or_dash(judge_get_host_topic_facts(&in->host[0], "system"), "name");

    for (size_t k = 0; k < out_length(nodes) && plan->nodes < SETUP_NODES; k++) {
        struct json_object *from = json_object_array_get_idx(nodes, k);
        struct setup_node *n = &plan->node[plan->nodes++];

        (void)snprintf(n->name, sizeof n->name, "%s", out_text(from, "name"));
        plan->links = read_node_config(from, n);
        n->host = n->name;
        n->here = strcmp(n->name, here) == 0;
        n->member = true;
    }
}

/* Makes the new host the plan's last node, even if the cluster already knows it from an interrupted join. */
static void add_joining_node(const struct inspection *in, struct setup_plan *plan, const char *link_addresses,
                             struct errs *all)
{
    const char *name = out_text(judge_get_host_topic_facts(&in->host[1], "system"), "name");
    struct setup_node *known = find_plan_node(plan, name), *last, new = {.id = 0}, *here;

    if (known != NULL) {
        new = *known;
        *known = plan->node[--plan->nodes];
    }
    if (plan->nodes == SETUP_NODES) {
        add_error(all, RC_REFUSED, "", "the cluster already has the maximum of %d nodes", SETUP_NODES);
        return;
    }
    last = &plan->node[plan->nodes++];
    *last = new;
    (void)snprintf(last->name, sizeof last->name, "%s", name);
    last->host = in->host[1].host;
    last->certified = !plan->has_ca; /* without a CA, no certificate is needed */
    here = find_plan_node(plan, out_text(judge_get_host_topic_facts(&in->host[0], "system"), "name"));
    if (!judge_is_valid_node_name(name) || here == last) {
        add_error(all, RC_BAD_INPUT, "give the host a valid, unique name: hostnamectl set-hostname NAME",
                  "the host name of %s, '%s', %s", in->host[1].host, name,
                  here == last ? "is already in use by this host" : "is not a valid node name");
    } else if (here == NULL) {
        add_error(all, RC_BAD_INPUT, "run the command on a node whose host name matches its node name",
                  "this host's name is not in the node list of corosync.conf");
    } else if (known == NULL) {
        (void)errs_keep(all, setup_choose_joining_node_links(plan, link_addresses, in, here, errs_next(all)));
    }
}

int setup_plan_host_join(const char *link_addresses, const struct inspection *in, struct setup_plan *plan,
                         struct errs *all)
{
    *plan = (struct setup_plan){.exists = true, .networks = in->networks};
    for (unsigned i = 0; i < 2; i++) {
        check_host_replied(in, i, all);
    }
    if (all->n == 0 && host_corosync_conf(in, 0) == NULL) {
        add_error(all, RC_REFUSED, "create a cluster first: clusterctl cluster setup NAME HOST…",
                  "this host does not belong to a cluster");
    }
    if (all->n > 0) {
        return all->v[0].rc;
    }
    (void)snprintf(plan->cluster, sizeof plan->cluster, "%s", out_text(host_corosync_conf(in, 0), "cluster"));
    plan->has_ca = strcmp(out_text(membership_facts(in, 0), "ca_cluster"), plan->cluster) == 0;
    add_existing_cluster_nodes_to_plan(in, plan);
    add_joining_node(in, plan, link_addresses, all);
    if (all->n == 0) {
        check_host_not_in_other_cluster(in, 1, 0, plan, all);
    }
    return all->n > 0 ? all->v[0].rc : 0;
}

/* ---- corosync.conf ---- */

static void append_format(struct buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void append_format(struct buf *b, const char *fmt, ...)
{
    char line[512];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(line, sizeof line, fmt, ap);
    va_end(ap);
    buf_raw(b, line, strlen(line));
}

void setup_summarize_link_measurements(struct setup_plan *plan, const struct inspection *in)
{
    AUTO_JSON struct json_object *addresses = json_object_new_array();

    for (unsigned i = 0; i < plan->nodes; i++) {
        for (unsigned k = 0; k < plan->links; k++) {
            append_text(addresses, plan->node[i].address[k]);
        }
    }
    plan->network = ring_summarize_link_measurements(in, addresses);
}

void setup_generate_corosync_conf(const struct setup_plan *plan, struct buf *out)
{
    struct totem totem = totem_derive_settings(plan->nodes, plan->links, &plan->network);

    append_format(
        out,
        "# The same on all nodes. clusterd keeps the nodelist in step with the cluster's members.\n"
        "totem {\n  version: 2\n  cluster_name: %s\n  transport: knet\n"
        "  crypto_cipher: aes256\n  crypto_hash: sha256\n"
        "  # let corosync hold the idle token between clusterd's heartbeats\n  seqno_unchanged_const: 10\n"
        "  # derived from the measured network; to check these settings, run: clusterctl validate\n",
        plan->cluster);
    totem_write_settings(&totem, plan->links, out);
    append_format(
        out, "}\nquorum {\n  provider: corosync_votequorum\n}\nlogging {\n  to_syslog: yes\n}\nnodelist {\n");
    for (unsigned i = 0; i < plan->nodes; i++) {
        append_format(out, "  node {\n    name: %s\n    nodeid: %u\n", plan->node[i].name, plan->node[i].id);
        for (unsigned k = 0; k < plan->links; k++) {
            append_format(out, "    ring%u_addr: %s\n", k, plan->node[i].address[k]);
        }
        append_format(out, "  }\n");
    }
    append_format(out, "}\n");
}
