/*
 * transport.h - how a live migration sends the memory: its encryption, streams and compression.
 */
#ifndef CLUSTERD_AGENTS_TRANSPORT_H
#define CLUSTERD_AGENTS_TRANSPORT_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

#include "common/err.h"

/* ---- the option migration_transport: who else could read it ---- */

/* How this host reaches another node (route.h). */
struct route {
    char uri[512];     /* libvirt's */
    char data_uri[80]; /* of a migration's memory; "": libvirt decides */
    bool tls;          /* by the cluster's own certificates, which QEMU has, too */
    bool tunnelled;    /* the memory goes the same way, in libvirt's own connection */
};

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
 * Which routes to the other host are to be tried: *tls: TLS to its addresses, which need a certificate here;
 * *other: the `uri`. RC_OK, or RC_REFUSED: none can be what was asked for, and e has the remedy.
 */
int channel_routes(enum channel c, bool has_certificate, bool has_addresses, const char *uri, bool *tls,
                   bool *other, struct err *e);

/* The memory takes the route that was found as the channel wants it. */
void channel_set(enum channel c, struct route *route);

/* Whether memory can go so that way: RC_OK, or RC_REFUSED and e says why, with the remedy. */
int channel_check(enum channel c, bool rdma, bool parallel, struct err *e);

/* How the memory went, for the cluster: "tls", "plain" or "ssh". */
const char *channel_taken(const struct route *route, bool rdma);

/* ---- the option migration_method ---- */

/* X(name, word): the words are those of the option migration_method. */
#define TRANSPORTS(X)                                                                                        \
    X(TRANSPORT_AUTO, "auto")                                                                                \
    X(TRANSPORT_SINGLE, "single")     /* one stream */                                                       \
    X(TRANSPORT_PARALLEL, "parallel") /* several */                                                          \
    X(TRANSPORT_COMPRESSED,                                                                                  \
      "compressed") /* only what has changed in a page; on a slow line all is packed */                      \
    X(TRANSPORT_RDMA, "rdma")

enum transport {
#define X(name, word) name,
    TRANSPORTS(X)
#undef X
        TRANSPORT_COUNT
};

#define TRANSPORT_WORDS "auto, single, parallel, compressed or rdma"

/* TRANSPORT_COUNT for any other word. */
enum transport transport_from(const char *word);

/* What `auto` goes by. Pure. */
struct transport_facts {
    unsigned long long memory; /* bytes of the VM */
    bool tls;                  /* a stream costs much of a CPU */
    bool post_copy;            /* may be needed: with several streams it kills the guest */
};
enum transport transport_choose(const struct transport_facts *f);

/*
 * Whether so many bytes that are left, sent at that rate, are worth beginning anew with all memory packed:
 * the line is slow, and it would take long.
 */
bool transport_should_pack(unsigned long long line, unsigned long long left_ms);

/* RDMA needs a device on both hosts, and a limit of the VM's memory: RC_OK, or what is missing. */
int transport_check_rdma(virDomainPtr dom, const char *there, struct err *e);

/* ---- what libvirt is asked for ---- */

/* Each is followed by the next best one (method_next()). */
enum method {
    METHOD_MT,     /* compresses all memory; QEMU 9.1 removed it */
    METHOD_ZSTD,   /* the same in parallel streams; needs libvirt 9.4 */
    METHOD_XBZRLE, /* resends only the changed parts of a page */
    METHOD_RDMA,
    METHOD_PARALLEL,
    METHOD_SINGLE,
};

/* What a migration can use, as far as the source knows. */
struct method_facts {
    bool mt;      /* its QEMU offers METHOD_MT */
    bool streams; /* neither a tunnel nor post-copy rules out parallel streams */
};

/* For a transport other than `auto`. */
enum method method_of(enum transport t);
/* The best method for a slow link. It may not compress all memory: see method_packs(). */
enum method method_for_slow_link(const struct method_facts *f);
/* The method to try when m is refused. METHOD_SINGLE is the last. */
enum method method_next(enum method m, const struct method_facts *f);
/* Whether it compresses all memory. */
bool method_packs(enum method m);
/* Whether it sends fewer bytes than the memory has. */
bool method_compresses(enum method m);
bool method_is_parallel(enum method m);
/* For messages: "zstd compression". */
const char *method_text(enum method m);
/* Whether libvirt's error says that it or QEMU, on either host, does not support an option. */
bool method_is_refusal(int code, const char *message);

/* Adds libvirt's flags and parameters for it. -1: no memory. */
int method_add(enum method m, unsigned *flags, virTypedParameterPtr *params, int *n, int *max);

#endif
