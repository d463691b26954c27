/* storage.h - storage migration with `vm migrate`: the plan (--dry-run), and the move itself. */
#ifndef CLI_STORAGE_H
#define CLI_STORAGE_H

#include "cli.h"

/* The next two functions take ownership of `options`, a JSON object with the options for the `vm migrate`
 * request. They act on the VMs named on the command line. */

/* Prints which files would move where, the space that they need, and the estimated time. Returns
 * RC_REFUSED if a VM cannot move or space is short, otherwise 0 or the code of the printed error. */
int storage_print_migration_plan(struct cli *c, struct json_object *options);
/* Moves the disks, and waits until that has finished. */
int storage_migrate_vm_disks(struct cli *c, struct json_object *options);
/* Prints a line for each old file that should have been deleted after a move, but still exists as far as
 * this host can see. `vm` is from `vm show`. `message_suffix` is the text printed after the file's name. */
void storage_print_leftover_files(struct json_object *vm, const char *message_suffix);

#endif
