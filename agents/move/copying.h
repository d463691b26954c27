/*
 * copying.h - copies the memory of a running VM to another node: libvirt's call, its parameters and retries.
 */
#ifndef CLUSTERD_AGENTS_COPYING_H
#define CLUSTERD_AGENTS_COPYING_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

#include "common/err.h"
#include "base/job.h"
#include "move/route.h"
#include "move/steer.h"
#include "move/transport.h"

struct copying {
    enum channel channel;
    struct route route; /* to the target's libvirt */
    char data_uri[512]; /* the operator's, for the memory; "": the route's */
    const char *xml;    /* what the target makes of it; NULL: the same */
    bool stands_still;  /* an I/O error has paused it */
    /* What has come of it. */
    struct steer steer;
    char why[512]; /* libvirt's reason, kept by the thread that got it, … */
    int code;      /* … and its virErrorNumber */
    /* Its own. */
    struct lanes lanes;
    unsigned long limit_mib; /* a second, as it begins; 0: any */
    virDomainPtr dom;
    const char *target;
    enum transport transport; /* what the operator has chosen */
    enum method method;       /* what is tried now */
    bool may_pack;            /* it may switch to method_for_slow_link() */
    bool resumes;             /* after a failure in post-copy */
    bool no_post_copy;        /* the other host's kernel does not let QEMU */
    unsigned long long line;  /* bytes a second that it carried of what was not; 0: not known */
};

/* migrate.c: puts the node's name where the URI in that parameter has its %s. Returns an OCF code. */
int migrate_fill_uri(const char *param, const char *node, char *out, size_t size);
/* Checks that the parameter `migrate_method` can be used. Call it before copying_run(). */
int copying_check(struct copying *c, virDomainPtr dom, struct err *e);
/* Migrates the VM, at most until the given time. The results are those of job_run_watched(). */
enum job_end copying_run(struct copying *c, virDomainPtr dom, const char *target, long until,
                         long long *remaining);
/* Stops both copies of the VM after a failed post-copy migration (C5). */
void copying_end_halves(struct copying *c);
/* Prints the statistics of a successful migration that started at `began`: "migrated: total_ms=…". */
void copying_say_moved(struct copying *c, long began);

#endif
