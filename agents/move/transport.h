/* transport.h - the option migration_method, and what its value `auto` chooses. */
#ifndef CLUSTERD_AGENTS_TRANSPORT_H
#define CLUSTERD_AGENTS_TRANSPORT_H

#include <libvirt/libvirt.h>
#include <stdint.h>

#include "common/err.h"

/* X(name, word): each word is a value of the option migration_method. */
#define TRANSPORTS(X)                                                                                        \
    X(TRANSPORT_AUTO, "auto")                                                                                \
    X(TRANSPORT_SINGLE, "single")     /* one stream */                                                       \
    X(TRANSPORT_PARALLEL, "parallel") /* several streams */                                                  \
    X(TRANSPORT_COMPRESSED,                                                                                  \
      "compressed") /* resends only a page's changes, or compresses all memory if the link is slow */        \
    X(TRANSPORT_RDMA, "rdma")

enum transport {
#define X(name, word) name,
    TRANSPORTS(X)
#undef X
        TRANSPORT_COUNT
};

#define TRANSPORT_WORDS "auto, single, parallel, compressed or rdma"

/* Parses a value of the option migration_method. Returns TRANSPORT_COUNT if it is invalid. */
enum transport transport_parse_migration_method(const char *word);

/* The inputs from which transport_choose_single_or_parallel() picks one stream or several, if
 * migration_method is `auto`. */
struct transport_facts {
    unsigned long long memory; /* the VM's memory in bytes */
    /* The memory is encrypted, which takes most of a CPU for a single stream. */
    bool tls;
    /* The migration might need post-copy, which crashes the VM if combined with parallel streams. */
    bool post_copy;
};
enum transport transport_choose_single_or_parallel(const struct transport_facts *f);

struct compression_facts {
    uint64_t link_rate;    /* bytes per second */
    uint64_t memory, data; /* bytes of all the VM's memory, and of the part that is not empty */
    uint64_t left_ms;      /* the time that the remaining data needs without compression */
    uint64_t spent_ms;     /* on an attempt that would have to start over */
};

bool transport_link_is_slow(uint64_t link_rate);
/* Returns true if compressing all memory would finish the migration sooner. */
bool transport_should_compress(const struct compression_facts *f);

/* Checks that both hosts have an RDMA device and that the VM has a memory hard limit. `target_uri` is the
 * target's libvirt URI. On failure, e says what is missing. */
int transport_check_rdma_usable(virDomainPtr dom, const char *target_uri, struct err *e);

#endif
