/* read.h - helpers that read system information from small files, programs, systemd units and settings. */
#ifndef CLUSTERD_AGENTS_HOST_READ_H
#define CLUSTERD_AGENTS_HOST_READ_H

#include "base/bounded.h"
#include "common/buf.h"
#include "host/host.h"

/* Waits for a child and parses its output as JSON, owned by the caller. Returns NULL if the child failed
 * or timed out. */
struct json_object *read_child_json(struct bounded_child *child);
/* Returns the number at the start of a file, or -1 if there is none. */
int64_t read_number_from_file(const char *path);
/* Sets a total time limit for all programs that this process runs from now on. After it, no program is
 * started. */
void read_set_program_time_limit(long ms);
bool read_is_program_installed(const char *name);
/*
 * Runs a program for at most 6 s. args ends with NULL. out gets the program's output and a NUL, and the
 * caller frees it. Returns RC_OK, RC_NOT_FOUND (not installed), RC_TIMED_OUT or RC_FAILED.
 */
int read_program_output_and_status(const char *const *args, struct buf *out);
/* If programs have timed out, lists their names as the fact "slow_programs", because the other facts might
 * then be incomplete. */
void read_put_names_of_timed_out_programs(struct json_object *facts);
/* Whether read_program_output_and_status() returns RC_OK. */
bool read_program_output(const char *const *args, struct buf *out);
/* Like read_program_output(), but returns only the first line. On failure, `out` is "". */
bool read_first_line_of_program_output(const char *const *args, char *out, size_t size);
/* Adds a member to `o` for each unit that systemd has loaded: {"UNIT": {"active": "inactive", "enabled":
 * "disabled"}}. `units` is NULL-terminated. */
void read_systemd_unit_states(const char *const *units, struct json_object *o);
/*
 * Adds a string member to `o` for each of `keys` that the file sets, as `KEY = VALUE` or `KEY="VALUE"`.
 * The last assignment wins. Other keys are not read, because the file may contain passwords. `keys` is
 * NULL-terminated.
 */
void read_settings_from_file(const char *path, const char *const *keys, struct json_object *o);
/* Like read_settings_from_file(), for clusterd.conf as the daemon parses it. */
void read_clusterd_settings(const char *const *keys, struct json_object *o);

/* Comparisons for qsort() and json_object_array_sort(). */
int compare_int64(const void *a, const void *b);
int compare_json_text(const void *a, const void *b);

#endif
