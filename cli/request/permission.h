/* permission.h - refuses, before anything changes, what a user other than root could do only in part. */
#ifndef CLI_PERMISSION_H
#define CLI_PERMISSION_H

#include "cli.h"

/* Whether clusterd will take this process for root, which a token prevents. */
bool permission_is_unlimited(void);

/* Each returns 0, or the code of the printed error. */

/* Requires root for `what`, such as "--to-site". */
int permission_require_root(struct cli *c, const char *what);
/* Requires root if the command table says so for the command or a given option. */
int permission_check_root(struct cli *c);
/* Asks the daemon whether the user may operate all of several VMs. `chooses_nodes` is true if the command
 * migrates them, or starts them on a given node. `verb` is for the error: "stop". */
int permission_check_vms(struct cli *c, struct json_object *names, bool chooses_nodes, const char *verb);

#endif
