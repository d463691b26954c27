#include "move/transport.h"

#include <libvirt/virterror.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "base/virt.h"

#define MIB            (1024ull * 1024)
#define SLOW_LINK_RATE (40 * MIB)   /* bytes per second; about what one CPU can compress */
#define WORTH_MS       5000         /* restart with compression only if more time than this is left */
#define LARGE          (4096 * MIB) /* with less VM memory than this, parallel streams are slower */
#define STREAMS        4
#define CACHE          (256 * MIB) /* size of xbzrle's cache of sent pages */
#define PACK_LEVEL     1
#define PACK_THREAD    4

/* ---- encryption ---- */

static const char *const channel_words[] = {
#define X(name, word) word,
    CHANNELS(X)
#undef X
};

/* Returns the index of word in words, or n if it is not found. */
static int find_word(const char *const *words, int n, const char *word)
{
    int i = 0;

    while (i < n && strcmp(words[i], word) != 0) {
        i++;
    }
    return i;
}

enum channel channel_parse(const char *word)
{
    return (enum channel)find_word(channel_words, CHANNEL_COUNT, word);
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

/* ---- the method ---- */

static const char *const transport_words[] = {
#define X(name, word) word,
    TRANSPORTS(X)
#undef X
};

enum transport transport_parse_migration_method(const char *word)
{
    return (enum transport)find_word(transport_words, TRANSPORT_COUNT, word);
}

bool transport_should_compress(unsigned long long link_rate, unsigned long long left_ms)
{
    return link_rate < SLOW_LINK_RATE && left_ms > WORTH_MS;
}

enum transport transport_choose_single_or_parallel(const struct transport_facts *f)
{
    return f->tls && f->memory >= LARGE && !f->post_copy ? TRANSPORT_PARALLEL : TRANSPORT_SINGLE;
}

/* ---- RDMA ---- */

/* Returns true if libvirt lists a network adapter with the RDMA feature on this connection's host. */
static bool host_has_rdma_adapter(virConnectPtr conn)
{
    virNodeDevicePtr *devices = NULL;
    int n = virConnectListAllNodeDevices(conn, &devices, VIR_CONNECT_LIST_NODE_DEVICES_CAP_NET);
    bool has = false;

    for (int i = 0; i < n; i++) {
        AUTO_FREE char *xml = has ? NULL : virNodeDeviceGetXMLDesc(devices[i], 0);

        has = has || (xml != NULL && strstr(xml, "<feature name='rdma'/>") != NULL);
        (void)virNodeDeviceFree(devices[i]);
    }
    free(devices);
    return has;
}

int transport_check_rdma_usable(virDomainPtr dom, const char *target_uri, struct err *e)
{
    virConnectPtr conn = NULL;
    AUTO_FREE char *xml = NULL;
    bool limited;

    if (!host_has_rdma_adapter(virDomainGetConnect(dom))) {
        return err_set(e, RC_REFUSED, "the source node has no RDMA-capable network adapter");
    }
    if (virt_open(target_uri, true, &conn, e) != RC_OK) {
        return RC_UNREACHABLE;
    }
    limited = host_has_rdma_adapter(conn);
    (void)virConnectClose(conn);
    if (!limited) {
        return err_set(e, RC_REFUSED, "the target node has no RDMA-capable network adapter");
    }
    xml = virDomainGetXMLDesc(dom, 0);
    limited = xml != NULL && strstr(xml, "<hard_limit") != NULL;
    if (!limited) {
        (void)err_set(
            e, RC_REFUSED,
            "RDMA locks the VM's memory and requires a memory hard limit, but the domain XML has none");
        err_hint(e, "add <memtune><hard_limit> to the domain XML: clusterctl vm edit VM");
        return RC_REFUSED;
    }
    return RC_OK;
}

/* ---- migration methods, and libvirt's flags and parameters for them ---- */

enum method method_for_transport(enum transport t)
{
    return t == TRANSPORT_COMPRESSED ? METHOD_XBZRLE
           : t == TRANSPORT_RDMA     ? METHOD_RDMA
           : t == TRANSPORT_PARALLEL ? METHOD_PARALLEL
                                     : METHOD_SINGLE;
}

enum method method_for_slow_link(const struct method_facts *f)
{
    return f->mt ? METHOD_MT : method_fallback_if_refused(METHOD_MT, f);
}

enum method method_fallback_if_refused(enum method m, const struct method_facts *f)
{
    if (m == METHOD_MT && f->streams) {
        return METHOD_ZSTD;
    }
    return method_compresses_all_pages(m) ? METHOD_XBZRLE : METHOD_SINGLE;
}

bool method_compresses_all_pages(enum method m)
{
    return m == METHOD_MT || m == METHOD_ZSTD;
}

bool method_compresses(enum method m)
{
    return method_compresses_all_pages(m) || m == METHOD_XBZRLE;
}

bool method_is_parallel(enum method m)
{
    return m == METHOD_ZSTD || m == METHOD_PARALLEL;
}

const char *method_text(enum method m)
{
    static const char *const texts[] = {
        [METHOD_MT] = "multithreaded compression",
        [METHOD_ZSTD] = "zstd compression",
        [METHOD_XBZRLE] = "compression of changed pages (xbzrle)",
        [METHOD_RDMA] = "RDMA",
        [METHOD_PARALLEL] = "parallel streams",
        [METHOD_SINGLE] = "one uncompressed stream",
    };

    return texts[m];
}

bool method_error_means_unsupported(int code, const char *message)
{
    /* When QEMU rejects an option, libvirt has no specific error code. So look for the QMP command's name
     * in the message; that name is never translated. */
    return code == VIR_ERR_ARGUMENT_UNSUPPORTED || code == VIR_ERR_OPERATION_UNSUPPORTED ||
           code == VIR_ERR_INVALID_ARG || strstr(message, "migrate-set-capabilities") != NULL ||
           strstr(message, "migrate-set-parameters") != NULL;
}

static int add_compression_params(enum method m, virTypedParameterPtr *params, int *n_params, int *max_params)
{
    int rc = virTypedParamsAddString(params, n_params, max_params, VIR_MIGRATE_PARAM_COMPRESSION,
                                     m == METHOD_ZSTD ? "zstd" : "xbzrle");

    if (m == METHOD_ZSTD) {
        return rc; /* zstd needs no level parameter: the default is the fastest */
    }
    rc = rc == 0 ? virTypedParamsAddULLong(params, n_params, max_params,
                                           VIR_MIGRATE_PARAM_COMPRESSION_XBZRLE_CACHE, CACHE)
                 : rc;
    if (m == METHOD_XBZRLE) {
        return rc;
    }
    rc = rc == 0 ? virTypedParamsAddString(params, n_params, max_params, VIR_MIGRATE_PARAM_COMPRESSION, "mt")
                 : rc;
    rc = rc == 0 ? virTypedParamsAddInt(params, n_params, max_params,
                                        VIR_MIGRATE_PARAM_COMPRESSION_MT_THREADS, PACK_THREAD)
                 : rc;
    return rc == 0 ? virTypedParamsAddInt(params, n_params, max_params,
                                          VIR_MIGRATE_PARAM_COMPRESSION_MT_LEVEL, PACK_LEVEL)
                   : rc;
}

int method_add_migration_params(enum method m, unsigned *flags, virTypedParameterPtr *params, int *n_params,
                                int *max_params)
{
    int rc = 0;

    if (method_is_parallel(m)) {
        *flags |= VIR_MIGRATE_PARALLEL;
        rc = virTypedParamsAddInt(params, n_params, max_params, VIR_MIGRATE_PARAM_PARALLEL_CONNECTIONS,
                                  STREAMS);
    }
    if (rc == 0 && method_compresses(m)) {
        *flags |= VIR_MIGRATE_COMPRESSED;
        rc = add_compression_params(m, params, n_params, max_params);
    }
    return rc;
}
