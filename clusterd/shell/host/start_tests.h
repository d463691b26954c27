/*
 * start_tests.h - tests whether this host can start the cluster's VMs, and reports changes
 * (core/node/start_test.h).
 *
 * Each profile (common/start_profile.h) is tested after the daemon starts, after the host's QEMU, libvirt or
 * firmware has changed, and every start_test_interval_ms. A failure is reported once it has occurred twice in
 * a row. Tests run only while the node has no job.
 */
#ifndef CLUSTERD_SHELL_START_TESTS_H
#define CLUSTERD_SHELL_START_TESTS_H

#include "shell/host/probe.h"

struct tested_profile {
    uint32_t profile;
    char vm_uuid[40];      /* of a VM that has it; empty: none is left */
    uint64_t tested_ms;    /* 0: a test is due */
    unsigned failures;     /* in a row */
    char error[TEXT_SIZE]; /* of the last one */
};

struct start_tests {
    struct proposals *proposals;
    struct runs *runs;
    uint64_t started_ms; /* of the daemon */
    uint64_t checked_ms; /* the last check for new profiles and software; 0: none yet */
    uint64_t pause_ms;   /* nothing is done before this time */
    char fingerprint[40];
    struct tested_profile tested[START_PROFILES_MAX];
    unsigned profiles;
    struct tested_profile *running; /* NULL: no test runs */
};

extern const struct probe start_tests_probe;

#endif
