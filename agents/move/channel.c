#include "move/channel.h"

#include <string.h>

#include "common/rc.h"
#include "move/reach.h"

static const char *const words[] = {
#define X(name, word) word,
    CHANNELS(X)
#undef X
};

enum channel channel_from(const char *word)
{
    int c = 0;

    while (c < CHANNEL_COUNT && strcmp(words[c], word) != 0) {
        c++;
    }
    return (enum channel)c;
}

static bool is_by(const char *uri, const char *carrier)
{
    const char *plus = strchr(uri, '+');

    return plus != NULL && strncmp(plus + 1, carrier, strlen(carrier)) == 0 &&
           strncmp(plus + 1 + strlen(carrier), "://", 3) == 0;
}

static int refuse_uri(const char *uri, const char *word, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "migration_transport=%s, and this host's migration_uri is '%.200s'", word,
                  uri);
    err_hint(e, "take migration_uri out of /etc/clusterd/clusterd.conf there and restart clusterd, "
                "or: " CHANNEL_ANY);
    return RC_REFUSED;
}

int channel_ways(enum channel c, bool has_certificate, bool has_addresses, const char *uri, bool *tls,
                 bool *other, struct err *e)
{
    *tls = c != CHANNEL_SSH && has_certificate && has_addresses;
    *other = c != CHANNEL_TLS || is_by(uri, "tls");
    if (c == CHANNEL_SSH && !is_by(uri, "ssh")) {
        return refuse_uri(uri, "ssh", e);
    }
    if (*tls || *other) {
        return RC_OK;
    }
    if (!has_addresses) {
        return refuse_uri(uri, "tls", e);
    }
    (void)err_set(e, RC_REFUSED, "migration_transport=tls, and this host has no certificate of the cluster");
    err_hint(e, "repeat clusterctl cluster setup, with the cluster's name and hosts: each gets one; "
                "or: " CHANNEL_ANY);
    return RC_REFUSED;
}

void channel_set(enum channel c, struct way *way)
{
    way->tls = c != CHANNEL_PLAIN && (way->tls || (c == CHANNEL_TLS && is_by(way->uri, "tls")));
    way->tunnelled = c == CHANNEL_SSH;
}

int channel_check(enum channel c, bool rdma, bool parallel, struct err *e)
{
    if (rdma && (c == CHANNEL_TLS || c == CHANNEL_SSH)) {
        (void)err_set(e, RC_REFUSED, "RDMA encrypts nothing, and migration_transport=%s", words[c]);
        err_hint(e, "choose another method: migration_method=auto; or migration_transport=plain");
        return RC_REFUSED;
    }
    if (parallel && c == CHANNEL_SSH) {
        (void)err_set(e, RC_REFUSED, "several streams do not go through SSH, and migration_transport=ssh");
        err_hint(e, "choose another method: migration_method=auto; or migration_transport=tls");
        return RC_REFUSED;
    }
    return RC_OK;
}

const char *channel_taken(const struct way *way, bool rdma)
{
    return way->tunnelled ? "ssh" : way->tls && !rdma ? "tls" : "plain";
}
