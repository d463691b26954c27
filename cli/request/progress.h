/*
 * progress.h - what people are told of operations while they go on: a line when one begins and when it ends,
 * or on a terminal a bar.
 */
#ifndef CLI_PROGRESS_H
#define CLI_PROGRESS_H

#include <json-c/json.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct progress {
    bool quiet;               /* nothing is said */
    bool bar;                 /* a terminal: one line is redrawn */
    bool drawn;               /* that line stands on the screen */
    struct json_object *said; /* owned; ids whose end was said -> true; ids whose start was said -> false */
    int64_t told_ms;          /* where there is no bar: when it was last said how much is copied */
};

void progress_init(struct progress *p, bool quiet);
void progress_fini(struct progress *p);
/* Says what is new about an operation and its parts, and for what they wait. */
void progress_say(struct progress *p, struct json_object *op);
/* Says that a VM is busy, so that it is asked again later. */
void progress_say_busy(struct progress *p, const char *vm);
/* Draws the bar of an operation, or of the part of it that runs; progress_wipe() takes it away. */
void progress_draw(struct progress *p, struct json_object *op);
void progress_wipe(struct progress *p);

bool progress_ended(struct json_object *op);
bool progress_is_update(struct json_object *op);
/* "4.2 GiB of 10.0 GiB, 110.0 MiB/s, done about 14:32:10" of one that copies; "" where that is not known.
 * Returns out. */
const char *progress_copied(struct json_object *op, char out[128]);
/* "web1: live-migrate node1 -> node2" */
void progress_describe(struct json_object *op, char *out, size_t size);

#endif
