/*
 * noted.h - what a module has noted of some of the VMs on this host: a number for each, by UUID.
 */
#ifndef CLUSTERD_SHELL_NOTED_H
#define CLUSTERD_SHELL_NOTED_H

#include <stdint.h>

struct noted {
    struct noted_vm {
        char uuid[40];
        uint64_t value; /* never 0 */
    } * vm;             /* owned */
    unsigned vms;
};

void noted_fini(struct noted *n);
/* 0: nothing. */
uint64_t noted_get(const struct noted *n, const char *uuid);
/* Out of memory, nothing is noted. */
void noted_put(struct noted *n, const char *uuid, uint64_t value);
void noted_drop(struct noted *n, const char *uuid);

#endif
