/*
 * arrival.h - VMs that come to this cluster from a replica: which replica a command means, and the VM that is
 * made of it.
 */
#ifndef CLI_ARRIVAL_H
#define CLI_ARRIVAL_H

#include "cli.h"

/* The replica of that name, owned by the caller, and which of its points, borrowed from it, as --from and
 * --point say. 0, or the code of the printed error: then there is neither. */
int arrival_find(struct cli *c, const char *name, struct json_object **replica, struct json_object **point);
/* The newest point of a replica or a backup (kind says which), or the last before --point; borrowed from it.
 * 0, or the code of the printed error, which has that hint. */
int arrival_point(struct cli *c, struct json_object *of, const char *kind, const char *hint,
                  struct json_object **point);
/* A request for replicas_call() about this replica at that point; NULL: the newest. */
struct json_object *arrival_request(struct json_object *replica, struct json_object *point);

/* As `vm show` has it, owned by the caller; NULL: there is none. */
struct json_object *arrival_show(struct cli *c, const char *name);
/* answer: has its definition. settings: as `vm show` has them, or NULL. */
int arrival_add(struct cli *c, const char *name, struct json_object *answer, struct json_object *settings);
/* Begins `vm start` or `vm stop`, and waits for it. */
int arrival_run(struct cli *c, const char *command, const char *verb, const char *name, bool force);

#endif
