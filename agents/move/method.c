#include "move/method.h"

#include <libvirt/virterror.h>
#include <string.h>

#define STREAMS     4
#define CACHE       (256ull << 20) /* size of xbzrle's cache of sent pages */
#define PACK_LEVEL  1
#define PACK_THREAD 4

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
