/*
 * host_checks.h - checks that this host has the objects that a definition names, such as libvirt's networks,
 * secrets and network filters. host_dependencies.h checks the files whose contents matter.
 *
 * tests/agents/domain-schema.txt says for each part of libvirt's domain schema which check covers it.
 */
#ifndef CLUSTERD_AGENTS_HOST_CHECKS_H
#define CLUSTERD_AGENTS_HOST_CHECKS_H

#include "domain/domain.h"

#define HOST_CHECK_SIZE 512

/* What the cluster does with a node that fails a check (core/vm/readiness.h). */
enum host_check_effect {
    HOST_EXCLUDED, /* it never starts the VM there */
    HOST_UNFIT,    /* it expects a start to fail, and uses the node only as a last resort */
    HOST_DEGRADED, /* it expects a start to succeed, but uses the node only as a last resort */
};

/*
 * Runs the checks with this effect. `why` receives the first failure with its remedy, or "". `root` is a
 * prefix for all paths, "" except in tests. Returns RC_OK, or sets e (which may be NULL) if the result is
 * unknown. Connects to libvirt only if the definition names one of its objects.
 */
int host_checks_run(const struct domain *d, enum host_check_effect effect, const char *root,
                    char why[HOST_CHECK_SIZE], struct err *e);

#endif
