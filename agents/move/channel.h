/*
 * channel.h - who else could read what a live migration sends: the option migration_transport.
 */
#ifndef CLUSTERD_AGENTS_CHANNEL_H
#define CLUSTERD_AGENTS_CHANNEL_H

#include <stdbool.h>

#include "common/err.h"

struct way;

/* X(name, word): the words are those of the option. */
#define CHANNELS(X)                                                                                          \
    X(CHANNEL_AUTO, "auto")   /* as TLS where both hosts have a certificate; else libvirt by its URI, and    \
                                 the memory plain */                                                         \
    X(CHANNEL_TLS, "tls")     /* all by the cluster's certificates, or not at all */                         \
    X(CHANNEL_PLAIN, "plain") /* libvirt as by `auto`, the memory never encrypted */                         \
    X(CHANNEL_SSH, "ssh")     /* all through SSH, the memory in libvirt's own connection */

enum channel {
#define X(name, word) name,
    CHANNELS(X)
#undef X
        CHANNEL_COUNT
};

#define CHANNEL_WORDS "auto, tls, plain or ssh"
#define CHANNEL_ANY   "clusterctl option set migration_transport=auto"

/* CHANNEL_COUNT for any other word. */
enum channel channel_from(const char *word);

/*
 * Which ways to the other host are to be tried: *tls: TLS to its addresses, which need a certificate here;
 * *other: the `uri`. RC_OK, or RC_REFUSED: none can be what was asked for, and e has the remedy.
 */
int channel_ways(enum channel c, bool has_certificate, bool has_addresses, const char *uri, bool *tls,
                 bool *other, struct err *e);

/* The memory takes the way that was found as the channel wants it. */
void channel_set(enum channel c, struct way *way);

/* Whether memory can go so that way: RC_OK, or RC_REFUSED and e says why, with the remedy. */
int channel_check(enum channel c, bool rdma, bool parallel, struct err *e);

/* How the memory went, for the cluster: "tls", "plain" or "ssh". */
const char *channel_taken(const struct way *way, bool rdma);

#endif
