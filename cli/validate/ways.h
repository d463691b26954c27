/*
 * ways.h - the network paths (`struct way`) that the probes tested, each from one host to an address of
 * another.
 */
#ifndef CLI_WAYS_H
#define CLI_WAYS_H

#include "judge.h"

#include <stdbool.h>

struct way {
    const struct inspected *from, *to;
    struct json_object *tried;     /* the result from `probe`; borrowed */
    const char *address, *network; /* of the host `to`, e.g. "10.0.0.12", "10.0.0.0/24" */
};

struct ways {
    struct way *way; /* owned */
    size_t n;
};

void ways_init(struct ways *w, const struct inspection *in);
void ways_fini(struct ways *w);
/* Whether any reply arrived over this path. */
bool way_reaches(const struct way *w);
/* Whether a port ("corosync", "libvirt", "migration") is open at the host's cluster address, or at any
 * address if it has none yet. Also true if the port was not tested or the host is unreachable, which is
 * reported separately. */
bool ways_open(const struct ways *w, const struct inspected *from, const struct inspected *to,
               const char *port);

/* Checks that each host's cluster ports are reachable, as part of the topic `network`. */
void judge_ports(const struct inspection *in, const struct ways *w, struct findings *f);

#endif
