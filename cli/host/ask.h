/*
 * ask.h - runs an action of clusterd's helper program `host` (agents/host/host.h), such as `inspect`, on
 * several hosts in parallel, and collects the replies.
 */
#ifndef CLI_ASK_H
#define CLI_ASK_H

#include "cli.h"

enum ask_way {
    ASK_HERE, /* on this host */
    ASK_SSH,  /* over SSH as root, with ssh-agent, a key or a password */
    /* On a node of this cluster, through clusterd. Allows only some actions, such as `inspect` and
     * `probe`, which must finish within 20 s. */
    ASK_CLUSTER,
};

struct asked {
    const char *host; /* name or address, as for ssh: [USER@]HOST; borrowed */
    enum ask_way way;
    const char *program; /* with ASK_HERE, replaces the helper program named `host`; NULL for the default */
    struct json_object *request; /* borrowed */
    /* The reply, owned by the caller. On failure it is NULL, and `err` has the reason. */
    struct json_object *result;
    struct err err;
};

/* Runs `action` on all hosts in parallel. Returns when each host has replied, failed or timed out. */
void ask_hosts_in_parallel(const char *action, struct asked *asked, unsigned n, long timeout_ms);
/* Returns the summary of this host's corosync.conf, owned by the caller, or NULL if the host is in no
 * cluster. */
struct json_object *ask_own_membership(void);
/* Whether this host name or address refers to the local host. */
bool ask_is_local_host(const char *host);
/* How to reach a node of this cluster. A user other than root needs clusterd even for the local node. */
enum ask_way ask_way_to_node(const char *node);
/* Implements `clusterctl _host ACTION` by executing the program `host`. Returns only on failure, with the
 * code of the printed error. */
int ask_exec_host_program(struct cli *c, const char *action);
/* Implements `clusterctl _host ACTION NODE`: has clusterd run the program `host` on a node, and prints the
 * reply. */
int ask_relay_host_action_to_node(struct cli *c, const char *action, const char *node);

#endif
