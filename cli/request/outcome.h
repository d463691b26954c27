/* outcome.h - reports the results of a batch of operations (wait.h). */
#ifndef CLI_OUTCOME_H
#define CLI_OUTCOME_H

#include "wait.h"

/* After a cancelled cluster shutdown, a UPS monitor must not power the host off as it does after a failure.
 * Only the exit status differs from RC_FAILED: this result never appears in a message or document. */
#define RC_SHUTDOWN_CANCELLED   (-100)
#define EXIT_SHUTDOWN_CANCELLED 9
/* Likewise for `config diff --exit-code`, so that a script can tell a difference from a failure. */
#define RC_CONFIG_DIFFERS   (-101)
#define EXIT_CONFIG_DIFFERS 10

/* Reports an error about one object: prints it, or keeps it for the JSON or XML document. `object_name` may
 * be NULL. */
void outcome_report_error(struct batch *b, const char *object_name, const struct err *err);
/* Reports an error for each operation that finished without success. */
void outcome_report_failures(struct batch *b);
/* Prints that the operations were submitted or scheduled. */
void outcome_print_submitted(struct batch *b);
/* Prints the batch's JSON or XML document: with `print_as_list`, lists of operations and errors, otherwise a
 * single one of each. `extra_members` has additional members or is NULL; this function takes ownership of it.
 */
void outcome_print_batch_result(struct batch *b, bool print_as_list, struct json_object *extra_members);
/* Writes the IDs of the unfinished operations, such as "911 912", or "--all" if they do not fit. */
void outcome_list_unfinished_op_ids(struct batch *b, char *out, size_t size);
/* Whether the operation is a VM start that was refused because a disk image was replaced or is outdated.
 * An operator can confirm such a start (D10). */
bool outcome_start_needs_image_confirmation(struct json_object *op);

#endif
