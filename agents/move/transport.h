/*
 * transport.h - how a live migration sends the memory: its encryption, streams and compression.
 */
#ifndef CLUSTERD_AGENTS_TRANSPORT_H
#define CLUSTERD_AGENTS_TRANSPORT_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

#include "common/err.h"

/* ---- enum channel: the option migration_transport, which selects the encryption ---- */

/* How this host reaches another node (route.h). */
struct route {
    char uri[512]; /* libvirt's URI */
    /* The URI for the memory transfer. If it is "", libvirt chooses one. */
    char data_uri[80];
    /* The route uses TLS with the cluster's certificates, so QEMU can encrypt the memory with them too. */
    bool tls;
    bool tunnelled; /* the memory goes through libvirt's own connection */
};

/* X(name, word): each word is a value of the option migration_transport. */
#define CHANNELS(X)                                                                                          \
    X(CHANNEL_AUTO, "auto")   /* TLS if both hosts have certificates, otherwise unencrypted */               \
    X(CHANNEL_TLS, "tls")     /* only TLS with the cluster's certificates */                                 \
    X(CHANNEL_PLAIN, "plain") /* like `auto`, but the memory is never encrypted */                           \
    X(CHANNEL_SSH, "ssh")     /* SSH, with the memory tunnelled through libvirt */

enum channel {
#define X(name, word) name,
    CHANNELS(X)
#undef X
        CHANNEL_COUNT
};

#define CHANNEL_WORDS "auto, tls, plain or ssh"
#define CHANNEL_ANY   "clusterctl option set migration_transport=auto"

/* Parses a value of the option migration_transport. Returns CHANNEL_COUNT if it is invalid. */
enum channel channel_parse(const char *word);

/*
 * Decides which routes to the other host's libvirt the migration_transport setting `c` allows.
 * *try_tls_addresses says whether to try TLS to that host's addresses, which needs a local certificate.
 * *try_uri says whether to try `uri`. Returns RC_OK, or RC_REFUSED with a hint in e if neither is allowed.
 */
int channel_get_allowed_route_kinds(enum channel c, bool has_certificate, bool has_addresses, const char *uri,
                                    bool *try_tls_addresses, bool *try_uri, struct err *e);

/* Sets the route's `tls` and `tunnelled` fields as the migration_transport setting `c` requires. */
void channel_apply_to_route(enum channel c, struct route *route);

/* Checks that the migration_transport setting `c` allows RDMA or parallel streams, if requested. Returns
 * RC_OK, or RC_REFUSED with a hint in e. */
int channel_check_supports_method(enum channel c, bool wants_rdma, bool wants_parallel_streams,
                                  struct err *e);

/* Returns the transport that the memory actually used: "tls", "plain" or "ssh". */
const char *channel_name_used_for_memory(const struct route *route, bool rdma);

/* ---- enum transport: the option migration_method, which selects streams and compression ---- */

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

/*
 * Returns true if restarting the migration with all memory compressed is worthwhile. link_rate is in
 * bytes per second, and left_ms is the estimated remaining time.
 */
bool transport_should_compress(unsigned long long link_rate, unsigned long long left_ms);

/* Checks that both hosts have an RDMA device and that the VM has a memory hard limit. `target_uri` is the
 * target's libvirt URI. On failure, e says what is missing. */
int transport_check_rdma_usable(virDomainPtr dom, const char *target_uri, struct err *e);

/* ---- migration methods, and libvirt's flags and parameters for them ---- */

/* The ways to send a VM's memory. If libvirt or QEMU rejects one, method_fallback_if_refused() chooses the
 * next. */
enum method {
    METHOD_MT,     /* multithreaded compression of all memory; removed in QEMU 9.1 */
    METHOD_ZSTD,   /* compresses all memory in parallel streams; needs libvirt 9.4 */
    METHOD_XBZRLE, /* resends only the changed parts of a page */
    METHOD_RDMA,
    METHOD_PARALLEL,
    METHOD_SINGLE,
};

/* The features that a migration can use, as far as the source knows. */
struct method_facts {
    bool mt; /* the source's QEMU supports METHOD_MT */
    /* Parallel streams are possible, because neither a tunnel nor post-copy rules them out. */
    bool streams;
};

/* Returns the method that implements the migration_method setting `t`, which must not be `auto`. */
enum method method_for_transport(enum transport t);
/* Returns the best available method for a slow network link. That might be one that compresses only resent
 * pages: see method_compresses_all_pages(). */
enum method method_for_slow_link(const struct method_facts *f);
/* Returns the method to try when m is refused. METHOD_SINGLE is the last resort. */
enum method method_fallback_if_refused(enum method m, const struct method_facts *f);
/* Returns true if the method compresses all memory, not only resent pages. */
bool method_compresses_all_pages(enum method m);
/* Returns true if the method uses any compression, including xbzrle. */
bool method_compresses(enum method m);
bool method_is_parallel(enum method m);
/* Returns the method's description for messages, such as "zstd compression". */
const char *method_text(enum method m);
/* Returns true if libvirt's error means that libvirt or QEMU, on either host, does not support an option. */
bool method_error_means_unsupported(int code, const char *message);

/* Adds the method's flags and parameters for libvirt. Returns 0, or -1 if out of memory. */
int method_add_migration_params(enum method m, unsigned *flags, virTypedParameterPtr *params, int *n_params,
                                int *max_params);

#endif
