/*
 * arrival.h - selects the replica and recovery point that a command refers to, and adds a VM from it to
 * this cluster.
 */
#ifndef CLI_ARRIVAL_H
#define CLI_ARRIVAL_H

#include "cli.h"
#include "request/timestamp.h"

/* Finds the named replica and its recovery point, according to --from and --point. The caller owns
 * *replica; *point is borrowed from it. Returns 0, or the code of the printed error, in which case both
 * are NULL. */
int arrival_find_replica_and_point(struct cli *c, const char *name, struct json_object **replica,
                                   struct json_object **point);
/* Selects the newest recovery point of a replica or backup, or the last one before --point. *point is
 * borrowed from `replica_or_backup`. `noun_for_error` ("replica" or "backup") and `hint_for_error` are for
 * the error. Returns 0, or the code of the printed error. */
int arrival_select_recovery_point(struct cli *c, struct json_object *replica_or_backup,
                                  const char *noun_for_error, const char *hint_for_error,
                                  struct json_object **point);
/* Returns the value of --point that selects this point. */
struct timestamp_text arrival_format_recovery_point(struct json_object *replica_or_backup,
                                                    struct json_object *point);
/* Builds a request for replicas_run_local_action() about this replica and recovery point. A NULL point means
 * the newest. */
struct json_object *arrival_build_recovery_point_request(struct json_object *replica,
                                                         struct json_object *point);

/* Returns the VM's `vm show` document (owned by the caller), or NULL if the query fails. */
struct json_object *arrival_fetch_cluster_vm(struct cli *c, const char *name);
/* Adds a VM that comes from a replica or backup to this cluster. `definition_reply` has its domain "xml", and
 * "saved" if it resumes from saved memory. `settings` is in the form of `vm show`, or NULL. */
int arrival_add_vm_to_cluster(struct cli *c, const char *name, struct json_object *definition_reply,
                              struct json_object *settings);
/* Sends `vm start` or `vm stop`, and waits for the operation. */
int arrival_start_or_stop_vm_and_wait(struct cli *c, const char *command, const char *verb_for_errors,
                                      const char *vm_name, bool force);

#endif
