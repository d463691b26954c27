/* zone.h - the nodes that a command names, either one by one or with --zone. */
#ifndef CLI_CMD_ZONE_H
#define CLI_CMD_ZONE_H

#include "cli.h"

/* Whether a command applies to a node of the zone. `node` is its entry in `list`, the reply to `node list`.
 */
typedef bool zone_filter(const struct cli *c, struct json_object *list, struct json_object *node);

/* Sets *names, which the caller owns. With --zone, it lists the nodes that `applies` accepts, or all if it is
 * NULL; and the coordinator and this host come last. `otherwise` describes the other nodes, such as "already
 * active", for the error if none is accepted; without it, all are then listed. Returns 0, or the code of a
 * printed error. */
int zone_select_nodes(struct cli *c, zone_filter *applies, const char *otherwise, struct json_object **names);

#endif
