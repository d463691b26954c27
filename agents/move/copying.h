/*
 * copying.h - copies the memory of a running VM to another node: libvirt's call, its parameters and retries.
 */
#ifndef CLUSTERD_AGENTS_COPYING_H
#define CLUSTERD_AGENTS_COPYING_H

#include <libvirt/libvirt.h>

#include "common/err.h"
#include "base/job.h"
#include "move/lanes.h"
#include "move/method.h"
#include "move/route.h"
#include "move/steer.h"

struct copying {
    enum channel channel;
    struct route route; /* the URIs and TLS settings with which the target is reached */
    /* The URI that the operator set for the memory transfer. If it is "", the route's URI is used. */
    char data_uri[512];
    const char *xml;   /* domain XML for the target; NULL: unchanged */
    bool stands_still; /* the VM is paused by an I/O error */
    /* Results. */
    struct steer steer;
    char why[512]; /* libvirt's error, saved by the migration thread */
    int code;      /* the virErrorNumber of that error */
    /* Private to copying.c. */
    struct lanes lanes;
    unsigned long limit_mib; /* initial bandwidth limit in MiB/s; 0: none */
    virDomainPtr dom;
    const char *target;
    enum transport transport; /* the value of the option migration_method */
    enum method method;       /* how the current attempt transfers the memory, such as compressed */
    /* If the link turns out to be slow, the migration is allowed to restart with compression (see
     * method_for_slow_link()). */
    bool may_pack;
    bool resumes;      /* this attempt resumes an interrupted post-copy */
    bool no_post_copy; /* the target's kernel does not allow post-copy */
    /* The link's peak rate without compression, in bytes per second, or 0 if unknown. */
    unsigned long long link_rate;
};

/* Expands the %s in the URI parameter `param` to the node's name. Returns an OCF code. Defined in
 * migrate.c. */
int migrate_fill_uri(const char *param, const char *node, char *out, size_t size);
/* Checks that the agent parameter `migrate_method` is usable for this VM and route, and that the VM has no
 * other job. Call it before copying_migrate_with_retries(). */
int copying_prepare(struct copying *c, virDomainPtr dom, struct err *e);
/* Live-migrates the VM to the node `target_node`, with the deadline `deadline_ms`. Returns how the last
 * attempt ended. *remaining_bytes gets the bytes that were still to be copied, or -1 if unknown. */
enum job_end copying_migrate_with_retries(struct copying *c, virDomainPtr dom, const char *target_node,
                                          long deadline_ms, long long *remaining_bytes);
/* After a failed migration, tests its network. Lists the faults of all networks that were tried, or writes
 * "".
 */
void copying_describe_network_faults(const struct copying *c, char *out, size_t size);
/* After the VM has arrived, waits until it runs on the target, unless `migrate_paused` is set. */
int copying_await_resume(struct err *e);
/* Stops both copies of the VM after a failed post-copy migration (C5). */
void copying_destroy_vm_on_both_hosts(struct copying *c);
/* Prints the statistics of a successful migration that started at `began_ms`: "migrated: total_ms=…". */
void copying_print_stats(struct copying *c, long began_ms);

#endif
