/*
 * net_paths.h - the network paths (`struct net_path`) that the probes tested, each from one host to an
 * address of another.
 */
#ifndef CLI_NET_PATHS_H
#define CLI_NET_PATHS_H

#include "judge.h"

struct net_path {
    const struct inspected *from, *to;
    struct json_object *tried;     /* the result of the action `probe` for this path; borrowed */
    const char *address, *network; /* of the host `to`, e.g. "10.0.0.12", "10.0.0.0/24" */
};

struct net_paths {
    struct net_path *path; /* owned */
    size_t n;
};

void net_paths_init(struct net_paths *w, const struct inspection *in);
void net_paths_fini(struct net_paths *w);
/* Whether any reply arrived over this path. */
bool net_path_responds(const struct net_path *w);
/* Whether the host `from` can reach a port (such as "libvirt") of the host `to`: at the
 * address of its first corosync link, or at any address if it is not a node yet. Also true if the port was
 * not tested, or if the host is unreachable, which is reported separately. */
bool net_paths_port_is_open(const struct net_paths *w, const struct inspected *from,
                            const struct inspected *to, const char *port);

/* Checks that each host's cluster ports are reachable, as part of the topic `network`. */
void judge_port_reachability(const struct inspection *in, const struct net_paths *w, struct findings *f);

#endif
