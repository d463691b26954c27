/*
 * certificates.h - checks this host's certificates and TLS socket every five minutes, and whenever the
 * revocation list changes. The `host` program does the work (agents/host/certificates.c), and changes are
 * reported to the cluster.
 */
#ifndef CLUSTERD_SHELL_CERTIFICATES_H
#define CLUSTERD_SHELL_CERTIFICATES_H

#include "shell/host/probe.h"

/* Delay of the first check, because the certificates are already checked at startup
 * (agents/host/certificates.c). */
#define CERTIFICATES_FIRST_MS 60000

struct certificates {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    uint64_t look_ms;
    struct hash refused; /* hash of the revocation list used in the last check */
    bool needed;         /* migration_transport=tls was set at the last check */
};

extern const struct probe certificates_probe;

#endif
