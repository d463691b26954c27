/*
 * progress.h - shows the progress of operations: a line when each begins and finishes, or a progress bar
 * on a terminal.
 */
#ifndef CLI_PROGRESS_H
#define CLI_PROGRESS_H

#include <json-c/json.h>
#include <stddef.h>
#include <stdint.h>

#include "common/progress_line.h"

struct progress {
    bool quiet; /* print nothing */
    bool bar;   /* output is a terminal, so draw a progress bar */
    struct progress_line line;
    /* Records the messages already printed, so that none is repeated (owned). An operation's ID maps to
     * false once its start is printed, and to true once its result is printed. */
    struct json_object *said;
    int64_t told_ms; /* when a copy's progress was last printed as a line instead of a bar */
};

void progress_init(struct progress *p, bool quiet);
void progress_fini(struct progress *p);
/* Prints what has changed since the last call for an operation and its sub-operations: starts, steps,
 * results, and what they wait for. */
void progress_print_operation_changes(struct progress *p, struct json_object *op);
/* Prints that a request is waiting because the VM has another operation in progress. */
void progress_report_vm_busy(struct progress *p, const char *vm);
/* Draws the bar for an operation, or for its running sub-operation. progress_erase_bar() erases the bar. */
void progress_draw(struct progress *p, struct json_object *op);
void progress_erase_bar(struct progress *p);

bool progress_operation_has_ended(struct json_object *op);
bool progress_op_is_rolling_update(struct json_object *op);
/* Writes a copy's progress, such as "4.2 GiB of 10.0 GiB, 110.0 MiB/s, ETA 14:32:10", or "" if it is
 * unknown. Returns `out`. */
const char *progress_format_copied_bytes(struct json_object *op, char out[128]);
/* Writes a short description, such as "web1: live-migrate node1 -> node2". */
void progress_describe_operation(struct json_object *op, char *out, size_t size);

#endif
