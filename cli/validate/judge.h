/*
 * judge.h - turns the hosts' facts into findings, with one judge_*() function per topic.
 *
 * These functions do no I/O and read only the facts, so unit tests can give them any imaginable host.
 */
#ifndef CLI_JUDGE_H
#define CLI_JUDGE_H

#include "common/err.h"
#include "common/subnet.h"
#include "findings.h"

struct inspected {
    const char *host;           /* the name under which the findings show this host */
    struct json_object *facts;  /* reply to `inspect`, by topic (agents/host/inspect.c); NULL if none */
    struct json_object *probed; /* reply to `probe`, which tests the paths to other hosts; may be NULL */
    struct err err;             /* why `facts` or `probed` is NULL */
};

struct inspection {
    struct inspected *host; /* owned, including each host's JSON objects */
    unsigned hosts;
    const char *joining;              /* the host that `cluster join` adds, or NULL; borrowed */
    char new_address[SUBNET_ADDRESS]; /* from `cluster setup --address`, or empty */
    /* The members from here on describe the cluster that the hosts belong to. Each is owned, and NULL if
     * there is no such cluster. */
    struct json_object *status; /* `clusterctl --json status` */
    /* The devices from `fence list`. A tested device has its test operation in "test"; any other has the
     * reason for skipping it in "untested". */
    struct json_object *fences;
    struct json_object *plans;   /* by node name: the plan of `node drain --dry-run` */
    struct json_object *models;  /* by VM name (KVM only): a CPU model, "host-model" or "host-passthrough" */
    struct json_object *stops;   /* by VM name: its stop_timeout_ms */
    struct json_object *options; /* from `option list` */
    struct json_object *quorum;  /* `clusterctl --json quorum` */
    /* The cluster's volumes, from the status. They remain available when `status` is dropped in order to
     * validate only the hosts. */
    struct json_object *volumes;
    /* The cluster's networks, from the status, plus those given to `cluster setup --roles`. */
    struct json_object *networks;
};

/* Checks all topics, in the report's order. */
void judge_all_topics(const struct inspection *in, struct findings *f);
/* Checks a single topic. */
void judge_topic(const struct inspection *in, struct findings *f, const char *topic);

/* Returns a host's facts for a topic, or NULL if the host reported none or only an error. */
struct json_object *judge_get_host_topic_facts(const struct inspected *host, const char *topic);
/* Returns the text of the JSON member `key`, or "-" if it is missing. The result is valid as long as `o`,
 * whereas out_text() can return a temporary string. */
const char *judge_get_text_or_dash(struct json_object *o, const char *key);

/* Whether a node from the `status` reply was powered off to save energy. */
bool judge_node_is_asleep(struct json_object *node);
/* Whether the name is valid for a node. libvirt refuses to migrate to a host whose name begins with
 * "localhost". */
bool judge_is_valid_node_name(const char *name);

/* Whether the address is on one of the cluster's networks that has this role, such as "heartbeat". If
 * `address` is NULL, whether any network has the role. */
bool judge_address_has_network_role(const struct inspection *in, const char *address, const char *role);
/* Whether the address is on a storage or migration network, whose traffic can delay corosync's packets. */
bool judge_is_storage_or_migration_net(const struct inspection *in, const char *address);
/* Checks the network roles, as part of the topic `network`. */
void judge_network_roles(const struct inspection *in, struct findings *f);
/* Checks that a host can resolve the names that recovery needs without DNS, as part of the topic `names`. */
void judge_dependence_on_dns(const struct inspection *in, const struct inspected *host, struct findings *f);
/* Checks a host's filter for the LUNs of VMs, as part of the topic `volumes`. */
void judge_guest_luns(const struct inspected *host, struct findings *f);
/* Checks the locks of one mount on one host, as part of the topic `volumes`. Returns true if they are fine.
 */
bool judge_mount_locks(const struct inspection *in, const char *host, const char *test_name,
                       struct json_object *mount_facts, struct findings *f);

/* One function per topic. Each checks all hosts. */
void judge_system(const struct inspection *in, struct findings *f);
void judge_processors(const struct inspection *in, struct findings *f);
void judge_memory(const struct inspection *in, struct findings *f);
void judge_libvirt(const struct inspection *in, struct findings *f);
void judge_watchdog(const struct inspection *in, struct findings *f);
void judge_certificates(const struct inspection *in, struct findings *f);
void judge_names(const struct inspection *in, struct findings *f);
void judge_clocks(const struct inspection *in, struct findings *f);
void judge_network(const struct inspection *in, struct findings *f);
void judge_cluster(const struct inspection *in, struct findings *f);
void judge_volumes(const struct inspection *in, struct findings *f);
void judge_vms(const struct inspection *in, struct findings *f);
void judge_timing(const struct inspection *in, struct findings *f);

#endif
