/*
 * read.h - facts as the system tells them: small files, programs, systemd's units, settings.
 */
#ifndef CLUSTERD_AGENTS_HOST_READ_H
#define CLUSTERD_AGENTS_HOST_READ_H

#include "base/bounded.h"
#include "common/buf.h"
#include "host/host.h"

/* What a child has printed as JSON, owned by the caller; NULL: it has failed, or did not end in time. */
struct json_object *read_child(struct bounded_child *child);
/* The first line of a small file without its end; false, and "": there is none. */
bool read_line(const char *path, char *out, size_t size);
/* The number that a file begins with; -1: there is none. */
int64_t read_number(const char *path);
/* All programs that this process runs from now on get ms together; one that has none left is not run. */
void read_within(long ms);
/* All that the program prints within 6 s, with a NUL; false: it is not there, or has failed. args ends with
 * NULL. The caller ends out. */
bool read_program(const char *const *args, struct buf *out);
/* Its first line; "" with false. */
bool read_output(const char *const *args, char *out, size_t size);
/* A member for each unit that systemd knows, {"UNIT": {"active": "inactive", "enabled": "disabled"}}; units
 * ends with NULL. */
void read_units(const char *const *units, struct json_object *o);
/*
 * Members for the keys that a file of lines `KEY = VALUE` sets (also `KEY="VALUE"`), as texts without their
 * quotes; the last one counts. keys ends with NULL: a file may hold passwords, so nothing else is taken.
 */
void read_settings(const char *path, const char *const *keys, struct json_object *o);
/* The same for clusterd.conf, as the daemon reads it. */
void read_clusterd_settings(const char *const *keys, struct json_object *o);

/* Microseconds of CLOCK_MONOTONIC. */
int64_t monotonic_us(void);
/* Comparisons for qsort() and json_object_array_sort(). */
int compare_int64(const void *a, const void *b);
int compare_json_text(const void *a, const void *b);

#endif
