#include "base/ending.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/rc.h"
#include "base/files.h"
#include "base/lock.h"

#define LOG_DIR "/var/log/libvirt/qemu"
#define RUN_DIR "/run/libvirt/qemu"
#define LOG_MAX (16u << 20) /* virtlogd begins another one after 2 MiB */
#define SHUT    ": shutting down, reason="
#define HEARD_S 600 /* what a guest may take to shut down once it was asked to */

static bool line_has(const char *line, size_t len, const char *what)
{
    return memmem(line, len, what, strlen(what)) != NULL;
}

static bool line_ends(const char *line, size_t len, const char *with)
{
    size_t n = strlen(with);

    return len >= n && memcmp(line + len - n, with, n) == 0;
}

/* The last line of text[0..*len), which is then cut off; its length in *line_len. */
static const char *take_last(const char *text, size_t *len, size_t *line_len)
{
    const char *nl = memrchr(text, '\n', *len), *line = nl != NULL ? nl + 1 : text;

    *line_len = (size_t)(text + *len - line);
    *len = nl != NULL ? (size_t)(nl - text) : 0;
    return line;
}

bool ending_reason_is(const char *log, const char *reason)
{
    size_t left = strlen(log), len;

    while (left > 0) {
        const char *line = take_last(log, &left, &len), *said = memmem(line, len, SHUT, strlen(SHUT));

        if (said != NULL) { /* QEMU may have had a word after it */
            said += strlen(SHUT);
            return (size_t)(line + len - said) == strlen(reason) && line_ends(line, len, reason);
        }
        if (line_has(line, len, ": starting up libvirt")) {
            break;
        }
    }
    return false;
}

time_t ending_life_began(const char *log)
{
    size_t left = strlen(log), len;

    while (left > 0) {
        const char *line = take_last(log, &left, &len), *rest;
        struct tm t = {0};

        if (line_has(line, len, ": starting up libvirt")) {
            rest = strptime(line, "%Y-%m-%d %H:%M:%S", &t); /* .882+0000: it is always UTC */
            return rest != NULL && strspn(rest, ".0123456789") == 4 &&
                           strncmp(rest + 4, "+0000: starting", 15) == 0
                       ? timegm(&t)
                       : 0;
        }
    }
    return 0;
}

/* libvirt writes QEMU's arguments there, each option on a line of its own: "-uuid UUID \". */
bool ending_uuid(const char *log, char uuid[QEMU_UUID_SIZE])
{
    size_t left = strlen(log), len;

    while (left > 0) {
        const char *line = take_last(log, &left, &len);
        char word[QEMU_UUID_SIZE] = "";

        if (line_has(line, len, ": starting up libvirt")) {
            return false;
        }
        if (len >= 6 + sizeof word - 1 && strncmp(line, "-uuid ", 6) == 0) {
            memcpy(word, line + 6, sizeof word - 1);
            return qemu_uuid(word, uuid);
        }
    }
    return false;
}

bool ending_was_ordered(const char *note, time_t noted, time_t began, time_t ended)
{
    return strstr(note, "(stop)") != NULL && noted >= began && ended - noted <= HEARD_S;
}

bool ending_tail(const char *name, char *out, size_t size, time_t *when)
{
    char path[512];
    struct stat st;
    ssize_t n = -1;
    int fd;

    if (strchr(name, '/') != NULL ||
        snprintf(path, sizeof path, LOG_DIR "/%s.log", name) >= (int)sizeof path) {
        return false;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode)) {
        off_t at = st.st_size > (off_t)size - 1 ? st.st_size - (off_t)size + 1 : 0;

        n = pread(fd, out, size - 1, at);
        *when = st.st_mtime;
    }
    out[n > 0 ? n : 0] = '\0';
    if (fd >= 0) {
        (void)close(fd);
    }
    return n > 0;
}

bool ending_was(const char *name, const char *reason, time_t since)
{
    char log[4096];
    time_t when;

    return ending_tail(name, log, sizeof log, &when) && when >= since && ending_reason_is(log, reason);
}

/* libvirt's file of an active domain: its <domain> begins with the name and the UUID. */
static bool status_uuid(const char *xml, char uuid[QEMU_UUID_SIZE])
{
    const char *at = strstr(xml, "<domain ");
    char word[QEMU_UUID_SIZE];

    at = at != NULL ? strstr(at, "<uuid>") : NULL;
    return at != NULL && sscanf(at, "<uuid>%36s", word) == 1 && qemu_uuid(word, uuid);
}

static bool uuid_in(const char *path, bool (*find)(const char *, char *), char uuid[QEMU_UUID_SIZE])
{
    struct buf text = BUF_INIT;
    struct err e = ERR_INIT;
    bool found = files_read(path, LOG_MAX, &text, &e) == RC_OK && find((const char *)text.data, uuid);

    buf_fini(&text);
    return found;
}

bool ending_whose(const char *root, const char *name, char uuid[QEMU_UUID_SIZE])
{
    static const char *const older[] = {"", ".0", ".1", ".2"}; /* virtlogd's, and logrotate's */
    char path[PATH_MAX];
    bool found = snprintf(path, sizeof path, "%s" RUN_DIR "/%s.xml", root, name) < (int)sizeof path &&
                 uuid_in(path, status_uuid, uuid);

    for (size_t i = 0; !found && i < sizeof older / sizeof *older; i++) {
        found =
            snprintf(path, sizeof path, "%s" LOG_DIR "/%s.log%s", root, name, older[i]) < (int)sizeof path &&
            uuid_in(path, ending_uuid, uuid);
    }
    return found;
}

time_t ending_boot_time(void)
{
    struct timespec up = {0, 0};

    (void)clock_gettime(CLOCK_BOOTTIME, &up);
    return time(NULL) - up.tv_sec;
}
