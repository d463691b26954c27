/* log.h - parses logs into timed entries, and removes the parts that may hold secrets of any form. */
#ifndef CLUSTERD_AGENTS_HOST_REPORT_LOG_H
#define CLUSTERD_AGENTS_HOST_REPORT_LOG_H

#include <glib.h>
#include <stdint.h>

#define LOG_ENTRY_MAX (32 * 1024)

enum log_format {
    LOG_FORMAT_PLAIN,
    LOG_FORMAT_LIBVIRT, /* debug and info messages are dropped, because they quote XML and QEMU commands */
    LOG_FORMAT_QEMU,    /* the command line keeps only the values of known options */
};

/* A line with a time, and the lines without one that follow it. */
struct log_entry {
    int64_t time_us; /* since 1970 */
    char *text;      /* owned; without the time */
};

struct log {
    GArray *entries; /* of struct log_entry */
    int64_t since_us;
    size_t bytes_max;
    bool is_cut; /* older entries were dropped to stay within bytes_max */
};

struct log_text {
    const char *text;
    enum log_format format;
    int64_t
        written_us; /* when it was last written; gives the year, or the whole time, where that is missing */
    const char *label; /* is put before each entry; may be NULL */
    const char
        *program; /* for a shared log such as syslog: keeps only entries with "HOST PROGRAM"; may be NULL */
};

void log_init(struct log *log, int64_t since_us, size_t bytes_max);
void log_fini(struct log *log);
/* Adds a text's entries. Afterwards the log is sorted by time, and has the newest entries that fit. */
void log_add_text(struct log *log, const struct log_text *source);
/* Parses a time as ISO 8601, "Dec 30 05:54:23" or "1700000000.123456". Without a zone it is local time.
 * Returns the rest of the line, or NULL. */
const char *log_parse_time(const char *line, int64_t written_us, int64_t *time_us);

#endif
