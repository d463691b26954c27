/*
 * address.h - `cluster setup --address`: the cluster's floating address.
 */
#ifndef CLI_SETUP_ADDRESS_H
#define CLI_SETUP_ADDRESS_H

#include "cli.h"
#include "validate/judge.h"

/* Parses the cluster's floating address `cluster_address` into in->new_address, and checks that every host is
 * in that address's subnet. Does nothing if `cluster_address` is NULL. */
int setup_address_check(const char *cluster_address, struct inspection *in, struct err *err);
/* Sets the option `address` if --address was given, and waits until a node holds the address. Prints any
 * error. */
int setup_address_set_and_wait_until_held(struct cli *c);

#endif
