#include "vm/kernlog.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/buf.h"

#define RECORD_MAX  8192
#define RECORDS_MAX 100000 /* more than the largest buffer of a kernel holds */
#define SLACK_US    5000000LL
#define DRIFT       10000 /* the log's clock is nobody's: it may be off by 0.01 % of the time since the boot */

/* "machine-qemu\x2d3\x2dweb1.scope": letters and digits of the domain's name, cut after some. */
static bool is_scope_of(const char *scope, const char *name)
{
    const char *end = strstr(scope, ".scope");
    size_t same = 0;

    while (scope < end && !isdigit((unsigned char)*scope)) { /* \x2d is a hyphen, and no digit */
        scope += strncmp(scope, "\\x2d", 4) == 0 ? 4 : 1;
    }
    while (scope < end && isdigit((unsigned char)*scope)) {
        scope++;
    }
    while (scope < end) {
        if (strncmp(scope, "\\x2d", 4) == 0) {
            scope += 4;
        } else if (!isalnum((unsigned char)*scope)) {
            scope++;
        } else {
            while (*name && !isalnum((unsigned char)*name)) {
                name++;
            }
            if (*scope++ != *name++) {
                return false;
            }
            same++;
        }
    }
    return same >= 40 || (same > 0 && strpbrk(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                                    "0123456789") == NULL);
}

static enum kernlog_said read_text(const char *text, const char *name)
{
    if (strncmp(text, "oom-kill:", 9) == 0) {
        const char *scope = strstr(text, "machine-qemu"), *group = strstr(text, "task_memcg=");

        if (scope != NULL && group != NULL && scope > group ? !is_scope_of(scope, name)
                                                            : strstr(text, "task=qemu") == NULL) {
            return KERNLOG_NOTHING;
        }
        return strstr(text, "CONSTRAINT_MEMCG") != NULL ? KERNLOG_LIMIT : KERNLOG_MEMORY;
    }
    return strstr(text, " in qemu") != NULL &&
                   (strstr(text, "segfault at") != NULL || strncmp(text, "traps: ", 7) == 0)
               ? KERNLOG_FAULT
               : KERNLOG_NOTHING;
}

enum kernlog_said kernlog_find(const char *records, const char *name, long long at_us, long long slack_us,
                               char *line, size_t size)
{
    enum kernlog_said found = KERNLOG_NOTHING;
    char text[1024];

    for (const char *at = records, *nl; *at != '\0'; at = nl + (*nl == '\n')) {
        const char *semi = strchr(at, ';');
        enum kernlog_said said;
        long long us;

        nl = at + strcspn(at, "\n");
        if (semi == NULL || semi > nl || sscanf(at, "%*u,%*u,%lld,", &us) != 1 ||
            llabs(us - at_us) > slack_us) {
            continue;
        }
        (void)snprintf(text, sizeof text, "%.*s", (int)(nl - semi - 1), semi + 1);
        said = read_text(text, name);
        if (said != KERNLOG_NOTHING) {
            found = said;
            (void)snprintf(line, size, "%s", text);
        }
    }
    return found;
}

/* Each read gives one record, with lines for programs after its first. */
static void read_records(struct buf *out)
{
    int fd = open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    char record[RECORD_MAX + 1];

    for (unsigned i = 0; fd >= 0 && i < RECORDS_MAX; i++) {
        ssize_t n = read(fd, record, sizeof record - 1);

        if (n < 0 && errno == EPIPE) {
            continue; /* it was overwritten meanwhile; the next one is there */
        }
        if (n <= 0) {
            break;
        }
        record[n] = '\0';
        record[strcspn(record, "\n")] = '\0';
        if (strstr(record, "qemu") != NULL) {
            buf_raw(out, record, strlen(record));
            buf_u8(out, '\n');
        }
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    buf_u8(out, 0);
}

enum kernlog_said kernlog_of(const char *name, time_t ended, char *line, size_t size)
{
    struct buf b = BUF_INIT;
    struct timespec up = {0, 0};
    enum kernlog_said said;
    long long now_us;

    (void)clock_gettime(CLOCK_MONOTONIC, &up);
    now_us = (long long)up.tv_sec * 1000000;
    read_records(&b);
    said = b.failed
               ? KERNLOG_NOTHING
               : kernlog_find((const char *)b.data, name, now_us - (long long)(time(NULL) - ended) * 1000000,
                              SLACK_US + now_us / DRIFT, line, size);
    buf_fini(&b);
    return said;
}
