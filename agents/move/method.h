/* method.h - the ways to send a VM's memory, and libvirt's flags and parameters for them. */
#ifndef CLUSTERD_AGENTS_METHOD_H
#define CLUSTERD_AGENTS_METHOD_H

#include <libvirt/libvirt.h>

#include "move/transport.h"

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
