/* definition_check.h - has a node's libvirt check a definition before the cluster stores it. */
#ifndef CLI_DEFINITION_CHECK_H
#define CLI_DEFINITION_CHECK_H

#include "cli.h"

/* Checks what the request `vm add`, `vm edit` or `vm set` would store; `args` is borrowed. Prints a warning
 * for what the host lacks. Fails, with `err` set, only if libvirt calls the definition invalid. */
int definition_check_request(struct cli *c, const char *command, struct json_object *args, struct err *err);
/* Like client_call(), after definition_check_request(). */
int definition_check_and_send(struct cli *c, const char *command, struct json_object *args,
                              struct json_object **answer, struct err *err);
/* Refuses to discard a VM's changes if that brings back a deleted disk (D16). Returns 0, or the code of the
 * printed error. */
int definition_check_discard(struct cli *c, const char *vm);
/* Refuses a reboot if the VM's node could not start it with its pending changes. Returns the same. */
int definition_check_next_start(struct cli *c, const char *vm);

#endif
