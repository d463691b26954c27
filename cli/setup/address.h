/*
 * address.h - `cluster setup --address`: the cluster's floating address.
 */
#ifndef CLI_SETUP_ADDRESS_H
#define CLI_SETUP_ADDRESS_H

#include "cli.h"
#include "validate/judge.h"

/* Parses the cluster's floating address `given` into in->new_address, and checks that every host is in
 * that address's subnet. Does nothing if `given` is NULL. */
int setup_address_check(const char *given, struct inspection *in, struct err *err);
/* Sets the option `address` if --address was given, and waits until a node holds the address. Prints any
 * error. */
int setup_address_assign(struct cli *c);

#endif
