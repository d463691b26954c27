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

const char *channel_word(enum channel c)
{
    return channel_words[c];
}

enum uri_kind channel_uri_kind(const char *uri)
{
    /* What follows the driver's name. The first match counts. */
    static const struct {
        const char *prefix;
        enum uri_kind kind;
    } kinds[] = {
        {":///", URI_LOCAL},  {"+unix:///", URI_LOCAL}, {"+tcp://localhost/", URI_LOCAL},
        {"+tcp://", URI_TCP}, {"://", URI_TLS},         {"+tls://", URI_TLS},
        {"+ssh://", URI_SSH}, {"+libssh://", URI_SSH},  {"+libssh2://", URI_SSH},
    };
    const char *rest = uri + strcspn(uri, "+:");

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (strncmp(rest, kinds[i].prefix, strlen(kinds[i].prefix)) == 0) {
            return kinds[i].kind;
        }
    }
    return URI_OTHER;
}

static int refuse_unknown_encryption(const char *uri, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "this host's migration_uri '%.200s' uses neither TLS nor SSH", uri);
    err_hint(e, "remove migration_uri from /etc/clusterd/clusterd.conf and restart clusterd, or run: "
                "clusterctl option set migration_transport=plain");
    return RC_REFUSED;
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
    enum uri_kind kind = channel_uri_kind(uri);

    *try_tls_addresses = c != CHANNEL_SSH && has_certificate && has_addresses;
    *try_uri = c != CHANNEL_TLS || kind == URI_TLS;
    if (c == CHANNEL_AUTO && (kind == URI_LOCAL || kind == URI_OTHER)) {
        return refuse_unknown_encryption(uri, e);
    }
    if (c == CHANNEL_SSH && kind != URI_SSH) {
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
    enum uri_kind kind = channel_uri_kind(route->uri);

    route->tls = c != CHANNEL_PLAIN && kind == URI_TLS;
    route->tunnelled = c != CHANNEL_PLAIN && kind == URI_SSH;
}

bool channel_error_blames_certificate(const char *error)
{
    return strcasestr(error, "certificate") != NULL || strstr(error, "credentials") != NULL ||
           strstr(error, "TLS directory") != NULL;
}

bool channel_fall_back_to_tunnel(enum channel c, struct route *route, const char *error)
{
    if (c != CHANNEL_AUTO || !route->tls || !channel_error_blames_certificate(error)) {
        return false;
    }
    route->tls = false;
    route->tunnelled = true;
    return true;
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
    if (rdma || (!route->tls && !route->tunnelled)) {
        return channel_word(CHANNEL_PLAIN);
    }
    return channel_word(channel_uri_kind(route->uri) == URI_SSH ? CHANNEL_SSH : CHANNEL_TLS);
}

enum channel channel_for_external_hosts(const char *from_uri, const char *to_uri)
{
    enum uri_kind from = channel_uri_kind(from_uri), to = channel_uri_kind(to_uri);

    if (from == URI_TCP || to == URI_TCP) {
        return CHANNEL_PLAIN;
    }
    if (from == URI_TLS || to == URI_TLS) {
        return CHANNEL_TLS;
    }
    if (from == URI_OTHER || to == URI_OTHER) {
        return CHANNEL_COUNT;
    }
    return from == URI_SSH || to == URI_SSH ? CHANNEL_SSH : CHANNEL_COUNT;
}
