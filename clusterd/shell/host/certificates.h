/*
 * certificates.h - this host's certificates and TLS socket are checked every five minutes, and when those of
 * another one are to be refused. The program `host` does the work (agents/host/certificates.c); what the
 * others have to know is proposed.
 */
#ifndef CLUSTERD_SHELL_CERTIFICATES_H
#define CLUSTERD_SHELL_CERTIFICATES_H

#include "shell/host/probe.h"

/* After a start, at which they are looked at anyway (host/certificates.c). */
#define CERTIFICATES_FIRST_MS 60000

struct certificates {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    struct runs *runs;
    uint64_t look_ms;
    struct hash refused; /* the list that was given to the last look */
    bool needed;         /* VMs could move by TLS alone then */
};

extern const struct probe certificates_probe;

#endif
