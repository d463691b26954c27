/*
 * part.h - one part of one node's report, such as its corosync log, and how it is packed for the transfer.
 *
 * A part is {"items": [ITEM…], "notes": [TEXT…]}. An item is [FILE NAME, text or JSON value], or in a log
 * [MICROSECONDS, TEXT]. If the part is too large, its first items are dropped.
 */
#ifndef CLUSTERD_AGENTS_HOST_REPORT_PART_H
#define CLUSTERD_AGENTS_HOST_REPORT_PART_H

#include "host/report/knowledge.h"

struct part {
    struct knowledge known;
    int64_t since_us;
    size_t log_bytes_max;
    struct json_object *items, *notes;
};

/* Both take ownership of their JSON arguments. Nothing is masked yet. */
void part_add_item(struct part *p, struct json_object *name_or_time, struct json_object *content);
/* A note tells the report's reader what is missing. */
void part_add_note(struct part *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Masks the part, and puts it into `result` as {"data": BASE64, "bytes": UNPACKED SIZE, "items": COUNT}. The
 * data is compressed, because it may travel through corosync, and has at most `data_max` bytes. */
void part_pack(struct part *p, size_t data_max, struct json_object *result);
/* Returns {"items", "notes"}, owned by the caller, or NULL if `packed` is malformed. */
struct json_object *part_unpack(struct json_object *packed);

/* part_logs.c: adds the log of this name. Returns false if there is no such log. */
bool part_collect_log(struct part *p, const char *name);

#endif
