#include "move/channel.h"

#include <string.h>

#include "common/rc.h"

static const char *const channel_words[] = {
#define X(name, word) word,
    CHANNELS(X)
#undef X
};

enum channel channel_parse(const char *word)
{
    int i = 0;

    while (i < CHANNEL_COUNT && strcmp(channel_words[i], word) != 0) {
        i++;
    }
    return (enum channel)i;
}

static bool uri_uses_transport(const char *uri, const char *protocol)
{
    const char *plus = strchr(uri, '+');

    return plus != NULL && strncmp(plus + 1, protocol, strlen(protocol)) == 0 &&
           strncmp(plus + 1 + strlen(protocol), "://", 3) == 0;
}

static int refuse_conflicting_uri(const char *uri, const char *word, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "migration_transport=%s conflicts with this host's migration_uri '%.200s'",
                  word, uri);
    err_hint(e, "remove migration_uri from /etc/clusterd/clusterd.conf on that host and restart clusterd, or "
                "run: " CHANNEL_ANY);
    return RC_REFUSED;
}

int channel_get_allowed_route_kinds(enum channel c, bool has_certificate, bool has_addresses, const char *uri,
                                    bool *try_tls_addresses, bool *try_uri, struct err *e)
{
    *try_tls_addresses = c != CHANNEL_SSH && has_certificate && has_addresses;
    *try_uri = c != CHANNEL_TLS || uri_uses_transport(uri, "tls");
    if (c == CHANNEL_SSH && !uri_uses_transport(uri, "ssh")) {
        return refuse_conflicting_uri(uri, "ssh", e);
    }
    if (*try_tls_addresses || *try_uri) {
        return RC_OK;
    }
    if (!has_addresses) {
        return refuse_conflicting_uri(uri, "tls", e);
    }
    (void)err_set(e, RC_REFUSED,
                  "migration_transport=tls requires a cluster certificate, but this host has none");
    err_hint(e, "issue the certificates (clusterctl cluster setup NAME HOST...), or allow other "
                "transports: " CHANNEL_ANY);
    return RC_REFUSED;
}

void channel_apply_to_route(enum channel c, struct route *route)
{
    route->tls =
        c != CHANNEL_PLAIN && (route->tls || (c == CHANNEL_TLS && uri_uses_transport(route->uri, "tls")));
    route->tunnelled = c == CHANNEL_SSH;
}

int channel_check_supports_method(enum channel c, bool wants_rdma, bool wants_parallel_streams, struct err *e)
{
    if (wants_rdma && (c == CHANNEL_TLS || c == CHANNEL_SSH)) {
        (void)err_set(e, RC_REFUSED,
                      "RDMA is not encrypted, so it cannot be used with migration_transport=%s",
                      channel_words[c]);
        err_hint(e, "choose another method (clusterctl option set migration_method=auto), or allow "
                    "unencrypted migration: clusterctl option set migration_transport=plain");
        return RC_REFUSED;
    }
    if (wants_parallel_streams && c == CHANNEL_SSH) {
        (void)err_set(e, RC_REFUSED,
                      "parallel migration streams cannot be used with migration_transport=ssh");
        err_hint(e, "choose another method (clusterctl option set migration_method=auto), or use TLS: "
                    "clusterctl option set migration_transport=tls");
        return RC_REFUSED;
    }
    return RC_OK;
}

const char *channel_name_used_for_memory(const struct route *route, bool rdma)
{
    return route->tunnelled ? "ssh" : route->tls && !rdma ? "tls" : "plain";
}
