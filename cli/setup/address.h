/*
 * address.h - `cluster setup --address`: the cluster's floating address.
 */
#ifndef CLI_SETUP_ADDRESS_H
#define CLI_SETUP_ADDRESS_H

#include "cli.h"
#include "validate/judge.h"

/* Parses the address into in->new_address, and checks that every host could hold it. `given` may be NULL. */
int setup_address_check(const char *given, struct inspection *in, struct err *err);
/* Sets the option `address` if --address was given, and waits until a node holds the address. Prints any
 * error. */
int setup_address_assign(struct cli *c);

#endif
