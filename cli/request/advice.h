/* advice.h - warns of what a new fence device, volume, network, backup directory or copy of a VM needs from
 * the hosts. */
#ifndef CLI_REQUEST_ADVICE_H
#define CLI_REQUEST_ADVICE_H

#include "cli.h"

/* Prints the advice for a request, such as "volume add" with its arguments. Most commands have none. */
void advice_print(const struct cli *c, const char *command, struct json_object *args);
/* Warns of each file, such as a kernel, that a replica or backup of the VM lacks. `vm` is the reply to
 * `vm show`, with the definition. */
void advice_print_uncopied_files(const struct cli *c, struct json_object *vm);

/* Warns that `copy`, such as "the clone", gets the definition that the VM runs with. `vm` is from `vm show`.
 */
void advice_print_pending_changes(const struct cli *c, struct json_object *vm, const char *copy);
/* Warns of those files, and of the disks that backups omit, for backups that the VM's node makes. Prints
 * nothing if the user may not read the definition. */
void advice_print_backup_omissions(struct cli *c, const char *vm_name);

#endif
