#include "host/read.h"

#include <ctype.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"

#define OUTPUT_MS    6000 /* time limit per program; a busy host can be slow to load one */
#define SETTINGS_MAX (1 << 20)

struct json_object *read_child_json(struct bounded_child *child)
{
    struct json_object *said = NULL;
    CLEANUP(buf_fini) struct buf out = BUF_INIT;

    if (bounded_end(child, &out) == 0) {
        buf_u8(&out, '\0');
        said = out.failed ? NULL : json_tokener_parse((const char *)out.data);
    }
    return said;
}

int64_t read_number_from_file(const char *path)
{
    char line[64], *end = line;
    long long n = read_first_line_of_file(path, line, sizeof line) ? strtoll(line, &end, 10) : 0;

    return end != line ? n : -1;
}

/* The argument vector that the child process executes. */
static const char *const *program;

static int exec_program(void)
{
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);

    (void)dup2(null, STDIN_FILENO);
    (void)dup2(null, STDERR_FILENO);
    (void)setenv("LC_ALL", "C", 1);
    (void)execvp(program[0], (char *const *)(uintptr_t)program);
    return 127;
}

static long until; /* monotonic_ms() after which no program runs; 0 for no limit */

void read_set_program_time_limit(long ms)
{
    until = monotonic_ms() + ms;
}

static struct json_object *slow;

static void record_timed_out_program(const char *name)
{
    slow = slow != NULL ? slow : json_object_new_array();
    for (size_t i = 0; i < list_length(slow); i++) {
        if (strcmp(text_at(slow, i), name) == 0) {
            return;
        }
    }
    append_text(slow, name);
}

void read_put_names_of_timed_out_programs(struct json_object *facts)
{
    if (slow != NULL) {
        put_json(facts, "slow_programs", slow);
        slow = NULL;
    }
}

bool read_is_program_installed(const char *name)
{
    const char *search = getenv("PATH");
    char directories[PATH_MAX], path[PATH_MAX], *rest = NULL;

    if (name[0] == '/') {
        return access(name, X_OK) == 0;
    }
    (void)snprintf(directories, sizeof directories, "/usr/bin:/usr/sbin:%s", search != NULL ? search : "");
    for (char *dir = strtok_r(directories, ":", &rest); dir != NULL; dir = strtok_r(NULL, ":", &rest)) {
        if (snprintf(path, sizeof path, "%s/%s", dir, name) < (int)sizeof path && access(path, X_OK) == 0) {
            return true;
        }
    }
    return false;
}

int read_program_output_and_status(const char *const *args, struct buf *out)
{
    long ms = until == 0 ? OUTPUT_MS : until - monotonic_ms();
    long began = monotonic_ms();
    int status;

    program = args;
    ms = ms < OUTPUT_MS ? ms : OUTPUT_MS;
    status = ms > 0 ? bounded_ask(exec_program, ms, out) : -1;
    buf_u8(out, '\0');
    if (status == 0 && !out->failed) {
        return RC_OK;
    }
    if (!read_is_program_installed(args[0])) {
        return RC_NOT_FOUND;
    }
    if (status >= 0 || monotonic_ms() - began < ms) {
        return RC_FAILED;
    }
    record_timed_out_program(args[0]);
    return RC_TIMED_OUT;
}

bool read_program_output(const char *const *args, struct buf *out)
{
    return read_program_output_and_status(args, out) == RC_OK;
}

bool read_first_line_of_program_output(const char *const *args, char *out, size_t size)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    bool is = read_program_output(args, &b);

    (void)snprintf(out, size, "%s", is ? (const char *)b.data : "");
    out[strcspn(out, "\n")] = '\0';
    return is;
}

/* Parses one unit's block of `systemctl show`. Blocks are separated by empty lines. */
static void parse_systemctl_output_for_unit(char *block, struct json_object *o)
{
    char id[256] = "", active[32] = "", enabled[32] = "", loaded[32] = "";
    struct json_object *unit;
    char *rest = NULL;

    for (char *line = strtok_r(block, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        (void)sscanf(line, "Id=%255s", id);
        (void)sscanf(line, "LoadState=%31s", loaded);
        (void)sscanf(line, "ActiveState=%31s", active);
        (void)sscanf(line, "UnitFileState=%31s", enabled);
    }
    if (id[0] != '\0' && strcmp(loaded, "loaded") == 0) {
        unit = json_object_new_object();
        put_text(unit, "active", active);
        put_text(unit, "enabled", enabled);
        put_json(o, id, unit);
    }
}

void read_systemd_unit_states(const char *const *units, struct json_object *o)
{
    const char *args[32] = {"systemctl", "show", "--property=Id,LoadState,ActiveState,UnitFileState", "--"};
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    size_t n = 4;

    for (size_t i = 0; units[i] != NULL && n < sizeof args / sizeof *args - 1; i++) {
        args[n++] = units[i];
    }
    if (read_program_output(args, &b)) {
        char *block = (char *)b.data, *end;

        for (; (end = strstr(block, "\n\n")) != NULL; block = end + 2) {
            *end = '\0';
            parse_systemctl_output_for_unit(block, o);
        }
        parse_systemctl_output_for_unit(block, o);
    }
}

/* Returns the value of a line `KEY = VALUE`, terminated in place, or NULL if the line does not set `key`. */
static char *parse_setting_value(char *line, const char *key)
{
    size_t n = strlen(key);
    char *end;

    line += strspn(line, " \t");
    if (strncmp(line, key, n) != 0) {
        return NULL;
    }
    line += n;
    line += strspn(line, " \t");
    if (*line++ != '=') {
        return NULL;
    }
    line += strspn(line, " \t");
    if (*line == '"' || *line == '\'') {
        end = strchr(line + 1, *line);
        line++;
    } else {
        end = strchr(line, '#');
    }
    if (end != NULL) {
        *end = '\0';
    }
    for (end = line + strlen(line); end > line && isspace((unsigned char)end[-1]);) {
        *--end = '\0';
    }
    return line;
}

static void parse_settings(char *text, const char *const *keys, struct json_object *o)
{
    char *rest = NULL;

    for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        const char *value = NULL;

        for (size_t i = 0; keys[i] != NULL && value == NULL; i++) {
            value = parse_setting_value(line, keys[i]);
            put_text(o, keys[i], value);
        }
    }
}

void read_settings_from_file(const char *path, const char *const *keys, struct json_object *o)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    if (files_read(path, SETTINGS_MAX, &b, NULL) == RC_OK) {
        parse_settings((char *)b.data, keys, o);
    }
}

void read_clusterd_settings(const char *const *keys, struct json_object *o)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    (void)read_program_output((const char *const[]){"clusterd", "--check", NULL}, &b);
    if (!b.failed) {
        parse_settings((char *)b.data, keys, o);
    }
}

int compare_int64(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;

    return (*x > *y) - (*x < *y);
}

int compare_json_text(const void *a, const void *b)
{
    return strcmp(json_object_get_string(*(struct json_object *const *)a),
                  json_object_get_string(*(struct json_object *const *)b));
}
