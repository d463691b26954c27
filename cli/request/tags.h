/* tags.h - selects VMs by the option --tag. */
#ifndef CLI_TAGS_H
#define CLI_TAGS_H

#include "cli.h"

/* Fetches the answer to `vm list`, which the caller owns. With --tag, keeps only the VMs that have all given
 * tags, and for which the user has the command's level. Returns 0, or the code of the printed error. */
int tags_list_vms(struct cli *c, struct json_object **list);
/* Its second half: removes the other VMs from a reply to `vm list`. */
int tags_keep_selected_vms(struct cli *c, struct json_object *list);
/* Refuses a command line that has none, or several, of VM names, --all and --tag. */
int tags_check_selection(struct cli *c);
/* Calls `run` with the selected VMs as the command's arguments. VMs on the node `except_node` are left out.
 */
int tags_run_for_selection(struct cli *c, const char *except_node, int (*run)(struct cli *c));
/* The VMs are the `count` arguments from `first` on, or those of --tag or --all. Calls `run` for each, with
 * that VM in their place. A failure does not stop the others. Unless exactly one VM was named, --json and
 * --xml print one list of results, which have what `run` prints under `key`, if that is not NULL. */
int tags_run_for_each(struct cli *c, unsigned first, unsigned count, const char *key,
                      int (*run)(struct cli *c));

#endif
