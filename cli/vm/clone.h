/* clone.h - makes a new VM from a VM or a template, for `vm clone` and `vm create --image TEMPLATE`. */
#ifndef CLI_CLONE_H
#define CLI_CLONE_H

#include "cli.h"

/* Reads the options that the two commands have in common. Returns 0, or the code of the printed error. */
int clone_vm(struct cli *c, const char *original, const char *name);

#endif
