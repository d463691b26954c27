/*
 * app_checks.h - runs the application checks of this node's VMs, and reports when one passes or fails (G3).
 *
 * A failure is reported only after the grace period, and only if the VM's volumes were seen to work since the
 * failures began. core/guest/app_check.c decides what follows.
 */
#ifndef CLUSTERD_SHELL_APP_CHECKS_H
#define CLUSTERD_SHELL_APP_CHECKS_H

#include "shell/host/probe.h"
#include "shell/host/volumes.h"

struct checked_vm {
    char uuid[40];
    uint64_t claim, check; /* the index of its claim and the hash of its check: a change resets the rest */
    uint64_t changed;      /* vm->changed when the grace period began … */
    uint64_t grace_ms;     /* … and when it ends */
    uint64_t probed_ms;    /* when the last probe began; 0: there was none */
    bool probing;
    unsigned failures;   /* in a row */
    uint64_t doubted;    /* a bit for each disk whose volume was not seen to work since the first failure */
    bool storage_worked; /* no disk was doubted when the running probe began */
};

struct app_checks {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    struct runs *runs;
    struct volumes *volumes;
    struct checked_vm *vm; /* owned */
    unsigned n;
    uint64_t next_ms;
    uint64_t index; /* applied when the running probes began */
};

extern const struct probe app_checks_probe;

/* This node has just checked the volume successfully. */
void app_checks_volume_works(struct app_checks *c, const char *volume);

#endif
