/* channel.h - the option migration_transport, which selects the encryption of a live migration. */
#ifndef CLUSTERD_AGENTS_CHANNEL_H
#define CLUSTERD_AGENTS_CHANNEL_H

#include "common/err.h"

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
    X(CHANNEL_AUTO, "auto")   /* TLS, or else the tunnel; unencrypted only for a qemu+tcp URI */             \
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

/* How a libvirt URI reaches its host. */
enum uri_kind { URI_LOCAL, URI_TCP, URI_TLS, URI_SSH, URI_OTHER };
enum uri_kind channel_uri_kind(const char *uri);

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

/* Whether libvirt's error from a migration with TLS says that a QEMU lacks a usable certificate. */
bool channel_error_blames_certificate(const char *error);
/* After such an error, switches the route to the tunnel and returns true, if `c` allows that. libvirt's own
 * connection is encrypted too. */
bool channel_fall_back_to_tunnel(enum channel c, struct route *route, const char *error);

/* Checks that the migration_transport setting `c` allows RDMA or parallel streams, if requested. Returns
 * RC_OK, or RC_REFUSED with a hint in e. */
int channel_check_supports_method(enum channel c, bool wants_rdma, bool wants_parallel_streams,
                                  struct err *e);

/* Returns the transport that the memory actually used: "tls", "plain" or "ssh". */
const char *channel_name_used_for_memory(const struct route *route, bool rdma);

/* Returns the encryption of a migration between two libvirt hosts, at least one of which is outside the
 * cluster: CHANNEL_TLS, CHANNEL_SSH, CHANNEL_PLAIN if the operator has chosen a qemu+tcp URI, or
 * CHANNEL_COUNT if the URIs offer no encryption. */
enum channel channel_for_external_hosts(const char *from_uri, const char *to_uri);
const char *channel_word(enum channel c);

#endif
