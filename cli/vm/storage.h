/* storage.h - disks that move: what is known before, and the command itself. */
#ifndef CLI_STORAGE_H
#define CLI_STORAGE_H

#include "cli.h"

/* Both take the options of `vm migrate` over, as members of its request; the VMs are the line's arguments. */

/* Prints which files would go where, how much room they need, and how long it takes. RC_REFUSED when one
 * cannot move, or there is too little room; or the printed error's code. */
int storage_plan(struct cli *c, struct json_object *options);
/* Moves them, and waits for the end. */
int storage_move(struct cli *c, struct json_object *options);
/* A line for each old file that was to be deleted after a move, and is still there as far as this host sees.
 * vm: as `vm show` has it. becomes: what the line says of the file. */
void storage_print_left(struct json_object *vm, const char *becomes);

#endif
