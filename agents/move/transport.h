/*
 * transport.h - how the memory of a live migration crosses the line.
 */
#ifndef CLUSTERD_AGENTS_TRANSPORT_H
#define CLUSTERD_AGENTS_TRANSPORT_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

#include "common/err.h"
#include "move/reach.h"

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

/* The flags of libvirt for it; the parameters are added. -1: no memory. */
int transport_add(enum transport t, bool pack, unsigned *flags, virTypedParameterPtr *params, int *n,
                  int *max);

#endif
