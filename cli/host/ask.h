/*
 * ask.h - asks several hosts at once: runs the program `host` (agents/host/host.h) on each of them.
 */
#ifndef CLI_ASK_H
#define CLI_ASK_H

#include "cli.h"

enum ask_way {
    ASK_HERE, /* this host */
    ASK_SSH,  /* as root, by whatever its ssh takes: an agent, a key, a password */
    /* a node of this host's cluster, through clusterd: `inspect` and `probe` alone, which have to end within
     * 20 s */
    ASK_CLUSTER,
};

struct asked {
    const char *host; /* as ssh takes it; borrowed */
    enum ask_way way;
    const char *program;         /* ASK_HERE: another one that speaks like `host`; NULL: that */
    struct json_object *request; /* borrowed */
    struct json_object *result;  /* owned by the caller; NULL: err says why */
    struct err err;
};

/* Runs `action` on all of them at the same time, and returns when each has answered, has failed, or its time
 * is over. */
void ask_hosts(const char *action, struct asked *asked, unsigned n, long timeout_ms);
/* Whether an operator who names this host means the one that we run on. */
bool ask_is_here(const char *host);
/* `clusterctl _host ACTION`: becomes the program `host` here. Returns the code of the printed error. */
int ask_serve(struct cli *c, const char *action);
/* `clusterctl _host ACTION NODE`: has clusterd ask a node, and prints what the program there has answered. */
int ask_node(struct cli *c, const char *action, const char *node);

#endif
