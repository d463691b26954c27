/*
 * judge.h - from facts to findings. Judges are pure: they read what the hosts have said, and nothing else, so
 * a test gives them any host that it can think of.
 */
#ifndef CLI_JUDGE_H
#define CLI_JUDGE_H

#include "common/err.h"
#include "common/subnet.h"
#include "findings.h"

struct inspected {
    const char *host;          /* its name, as in the findings */
    struct json_object *facts; /* of `inspect`, a member for each topic (agents/host/inspect.c); or NULL: … */
    struct json_object *probed; /* of `probe`: what it has reached of the others; NULL: not tried */
    struct err err;             /* … it did not answer; or why nothing was probed */
};

struct inspection {
    struct inspected *host; /* owned, with what hangs on it */
    unsigned hosts;
    const char *joining;              /* the host that `cluster join` adds, or NULL; borrowed */
    char new_address[SUBNET_ADDRESS]; /* of `cluster setup --address`, or empty */
    /* Of the cluster that they are nodes of; owned, NULL: there is none. */
    struct json_object *status;  /* `clusterctl --json status` */
    struct json_object *fences;  /* those of `fence list`; "test": the operation that has asked the device, or
                                    "untested": why it was not asked */
    struct json_object *plans;   /* by the name of a node: what its drain would do, as `--dry-run` has it */
    struct json_object *models;  /* by the name of a VM of the type kvm: its processor's model, or
                                    "host-model", "host-passthrough" */
    struct json_object *stops;   /* by the name of a VM: its stop_timeout_ms */
    struct json_object *options; /* those of `option list` */
    struct json_object *volumes; /* those of the status; kept when only the hosts are judged */
    struct json_object *networks; /* the same, and those of `cluster setup --roles` */
};

/* All topics, in the report's order. */
void judge(const struct inspection *in, struct findings *f);
/* One alone. */
void judge_topic(const struct inspection *in, struct findings *f, const char *topic);

/* The facts of a topic of one host; NULL: it said nothing, or only why not. */
struct json_object *judge_facts(const struct inspected *host, const char *topic);
/* A text member, or "-". Valid as long as its object, which out_text()'s is not. */
const char *judge_text(struct json_object *o, const char *key);

/* Whether a node of the status was powered off to save power. */
bool judge_is_asleep(struct json_object *node);
/* Whether a node can be called so: with a name that begins with "localhost" libvirt moves no VM to it. */
bool judge_is_node_name(const char *name);

/* Whether the address is on a network with that role. With NULL: whether any network has the role. */
bool judge_has_role(const struct inspection *in, const char *address, const char *role);
/* Whether the address is on a storage or migration network, whose traffic can delay corosync's packets. */
bool judge_is_busy_network(const struct inspection *in, const char *address);
/* A part of the topic `network`. */
void judge_roles(const struct inspection *in, struct findings *f);

/* The topics. Each looks at all hosts. */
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
