/*
 * signs_of_life.h - checks the witness and the shared volumes for activity of unreachable nodes, before an
 * operator declares them to be down (A16, K4).
 */
#ifndef CLI_CMD_SIGNS_OF_LIFE_H
#define CLI_CMD_SIGNS_OF_LIFE_H

#include "cli.h"

struct life {
    struct json_object *absent; /* the names of the nodes to check; borrowed */
    struct json_object *alive;  /* the names of those that might be running; owned by the caller */
    bool on_witness;            /* one of them is still writing to the witness */
    char said[320];             /* the signs that were found, as text for a message */
};

/* Fills in `alive` and `said`. `quorum` is the reply to the request `quorum`. `only_node` limits the check
 * of the volumes to one node, or is NULL. A volume that cannot be checked causes only a warning, because
 * the storage might have failed together with the nodes. */
void life_find_signs(struct cli *c, struct json_object *quorum, const char *only_node, struct life *l);
/* Whether the node would leave its VMs running while it is isolated. `quorum` is as above. */
bool life_node_keeps_vms(struct json_object *quorum, const char *node);

#endif
