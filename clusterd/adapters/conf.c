#include "adapters/conf.h"

#include "adapters/conf_text.h"
#include "common/hugepages.h"
#include "common/rc.h"
#include "config.h"
#include "journal/journal.h"

#include <ctype.h>
#include <errno.h>
#include <glib.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <syslog.h>

enum conf_kind { CONF_TEXT, CONF_PATH, CONF_DEVICE, CONF_LEVEL, CONF_NUMBER };

/* One table: parsing, defaults and help are made from it. */
static const struct conf_row {
    const char *key;
    enum conf_kind kind;
    size_t offset;
    uint32_t min, max;
    const char *dflt, *help;
} conf_rows[] = {
#define WORD(field, kind, dflt, help)                                                                        \
    {                                                                                                        \
#field, kind, offsetof(struct conf, field), 0, 0, dflt, help                                         \
    }
#define NUMBER(field, min, max, help)                                                                        \
    {                                                                                                        \
#field, CONF_NUMBER, offsetof(struct conf, field), min, max, "0", help                               \
    }
    WORD(state_dir, CONF_PATH, CLUSTERD_STATE_DIR,
         "directory for the stored cluster state and the mount points of shared volumes"),
    WORD(run_dir, CONF_PATH, CLUSTERD_RUN_DIR, "directory for locks and runtime files"),
    WORD(log_level, CONF_LEVEL, "info", "minimum severity to log: error, warning, notice, info or debug"),
    WORD(log_file, CONF_TEXT, "", "log to this file instead of the system log"),
    WORD(hypervisor, CONF_TEXT, "qemu:///system", "libvirt URI of this host"),
    WORD(migration_uri, CONF_TEXT, "",
         "libvirt URI of a migration target; %s is replaced by the node name (default: TLS if the hosts have "
         "cluster certificates, otherwise SSH)"),
    WORD(libvirt_run_dir, CONF_PATH, "/run/libvirt/qemu",
         "libvirt's runtime directory, which clusterd watches for VM state changes"),
    WORD(corosync_conf, CONF_PATH, "/etc/corosync/corosync.conf",
         "corosync's configuration file; clusterd keeps its nodelist in sync with the cluster members"),
    WORD(agent_dir, CONF_PATH, CLUSTERD_AGENT_DIR, "directory of clusterd's OCF agents"),
    WORD(fence_dir, CONF_PATH, "/usr/sbin", "directory of the fence agents"),
    NUMBER(memory_mib, 64, UINT32_MAX,
           "memory available to VMs, in MiB (default: host memory minus a reserve; the reserve is one "
           "eighth, but at least 2 GiB and at most half)"),
    NUMBER(election_ms, 100, 60000,
           "milliseconds without a heartbeat from the coordinator before the nodes elect a new one (default: "
           "400)"),
    NUMBER(heartbeat_ms, 10, 10000,
           "milliseconds between the coordinator's heartbeats (default: 100, or a quarter of election_ms if "
           "that is less; up to 400 more while all nodes are healthy)"),
    NUMBER(commit_ms, 500, 600000,
           "the coordinator (leader node) resigns if it cannot commit changes to the cluster state for this "
           "many milliseconds (default: 5 times election_ms, at least 2000)"),
    WORD(watchdog, CONF_DEVICE, "",
         "hardware watchdog for self-fencing, such as /dev/watchdog; lets the other nodes recover this "
         "host's VMs without a fence device"),
    NUMBER(watchdog_timeout_ms, 2000, 600000,
           "milliseconds from the last watchdog keepalive until the host is reset (default: 10000)"),
    NUMBER(watchdog_trusted, 1, 1,
           "for tests only: if 1, the other nodes trust this host's watchdog to fence it, even if the "
           "watchdog is a software or virtual one"),
    NUMBER(replica_port, 1, 65535,
           "TCP port on which this node receives VM replicas from other sites (default: 5414)"),
    NUMBER(crash_limit, 1, 1000,
           "if clusterd crashes this many times within crash_window_ms, it temporarily stops managing VMs "
           "(observer mode; default: 5)"),
    NUMBER(crash_window_ms, 1000, 86400000,
           "time window in which crashes count toward crash_limit, in milliseconds (default: 300000)"),
#undef WORD
#undef NUMBER
};
#define CONF_ROWS (sizeof conf_rows / sizeof conf_rows[0])
static_assert(CONF_ROWS <= 32, "conf.given needs a bit for each key");

static const struct {
    const char *key;
    int priority;
} conf_levels[] = {{"error", LOG_ERR},
                   {"warning", LOG_WARNING},
                   {"notice", LOG_NOTICE},
                   {"info", LOG_INFO},
                   {"debug", LOG_DEBUG}};

static int level_priority(const char *key)
{
    for (size_t i = 0; i < sizeof conf_levels / sizeof conf_levels[0]; i++) {
        if (strcasecmp(conf_levels[i].key, key) == 0) {
            return conf_levels[i].priority;
        }
    }
    return -1;
}

int conf_log_priority(const struct conf *c)
{
    return level_priority(c->log_level);
}

void conf_help(FILE *out)
{
    for (size_t i = 0; i < CONF_ROWS; i++) {
        const struct conf_row *row = &conf_rows[i];

        (void)fprintf(out, "  %-16s %s", row->key, row->help);
        if (row->kind != CONF_NUMBER && row->dflt[0]) {
            (void)fprintf(out, " (default: %s)", row->dflt);
        }
        (void)fputc('\n', out);
    }
}

static void known_keys(char *out, size_t size)
{
    size_t used = 0;

    out[0] = '\0';
    for (size_t i = 0; i < CONF_ROWS && used < size; i++) {
        int n = snprintf(out + used, size - used, "%s%s", i ? ", " : "", conf_rows[i].key);

        used += n > 0 ? (size_t)n : 0;
    }
}

static int set_word(struct conf *c, const struct conf_row *row, const char *value, struct err *err)
{
    if (strlen(value) >= CONF_TEXT_SIZE) {
        return err_set(err, RC_BAD_INPUT, "the value of '%s' is longer than %d bytes", row->key,
                       CONF_TEXT_SIZE - 1);
    }
    if ((row->kind == CONF_PATH || (row->kind == CONF_DEVICE && value[0] != '\0')) && value[0] != '/') {
        return err_set(err, RC_BAD_INPUT, "invalid value '%s' for '%s': expected an absolute path", value,
                       row->key);
    }
    if (row->kind == CONF_LEVEL && level_priority(value) < 0) {
        return err_set(err, RC_BAD_INPUT,
                       "invalid value '%s' for '%s': expected error, warning, notice, info or debug", value,
                       row->key);
    }
    (void)snprintf((char *)c + row->offset, CONF_TEXT_SIZE, "%s", value);
    return 0;
}

static int set_number(struct conf *c, const struct conf_row *row, const char *value, struct err *err)
{
    unsigned long long n;
    uint32_t number;
    char *end = NULL;

    errno = 0;
    n = strtoull(value, &end, 10);
    if (!isdigit((unsigned char)value[0]) || *end || errno || (n && n < row->min) || n > row->max) {
        return err_set(err, RC_BAD_INPUT, "invalid value '%s' for '%s': expected an integer from %u to %u",
                       value, row->key, row->min, row->max);
    }
    number = (uint32_t)n;
    memcpy((char *)c + row->offset, &number, sizeof number);
    return 0;
}

static int set_row(struct conf *c, const struct conf_row *row, const char *value, struct err *err)
{
    return row->kind == CONF_NUMBER ? set_number(c, row, value, err) : set_word(c, row, value, err);
}

static void row_text(const struct conf *c, const struct conf_row *row, char out[CONF_TEXT_SIZE])
{
    const char *at = (const char *)c + row->offset;
    uint32_t number;

    if (row->kind == CONF_NUMBER) {
        memcpy(&number, at, sizeof number);
        (void)snprintf(out, CONF_TEXT_SIZE, "%u", number);
    } else {
        (void)g_strlcpy(out, at, CONF_TEXT_SIZE);
    }
}

void conf_print(const struct conf *c, FILE *out)
{
    char value[CONF_TEXT_SIZE];

    for (size_t i = 0; i < CONF_ROWS; i++) {
        if ((c->given >> i & 1) != 0) {
            row_text(c, &conf_rows[i], value);
            (void)fprintf(out, "%s=%s\n", conf_rows[i].key, value);
        }
    }
}

struct reader {
    struct conf *conf;
    const char *path;
    unsigned line_of[CONF_ROWS]; /* where each key was last set; 0: not yet */
};

__attribute__((format(printf, 3, 4))) static void warn(struct reader *r, unsigned line, const char *fmt, ...)
{
    struct conf *c = r->conf;
    char text[sizeof c->warning[0]];
    va_list ap;

    va_start(ap, fmt);
    (void)g_vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    c->warnings = MIN(c->warnings + 1, CONF_WARNINGS);
    (void)g_snprintf(c->warning[c->warnings - 1], sizeof text, "%s, line %u: %s", r->path, line,
                     c->warnings < CONF_WARNINGS
                         ? text
                         : "this line is also ambiguous, and earlier lines may be; fix those above first");
}

static int set_key(void *ctx, const struct conf_line *line, struct err *err)
{
    struct reader *r = ctx;
    char known[500], before[CONF_TEXT_SIZE], after[CONF_TEXT_SIZE];
    const struct conf_row *row;
    size_t i = 0;

    while (i < CONF_ROWS && strcmp(conf_rows[i].key, line->key) != 0) {
        i++;
    }
    if (i == CONF_ROWS) {
        known_keys(known, sizeof known);
        return err_set(err, RC_BAD_INPUT, "unknown key '%.100s'; valid keys are %s", line->key, known);
    }
    row = &conf_rows[i];
    row_text(r->conf, row, before);
    if (set_row(r->conf, row, line->value, err) != 0) {
        return err->rc;
    }
    row_text(r->conf, row, after);
    if (r->line_of[i] != 0 && strcmp(before, after) != 0) {
        warn(r, line->number,
             "'%s' is set again, so its value in line %u is ignored; remove one of the lines", row->key,
             r->line_of[i]);
    }
    if (line->cut && row->kind != CONF_NUMBER && row->kind != CONF_LEVEL) {
        warn(r, line->number,
             "'#' begins a comment, so '%s' is '%.100s'; put a space before a comment, or put the value in "
             "quotes",
             row->key, after);
    }
    r->line_of[i] = line->number;
    r->conf->given &= ~(1u << i);
    r->conf->given |= (uint32_t)(row->kind != CONF_NUMBER || strcmp(after, "0") != 0)
                      << i; /* 0: the default */
    return 0;
}

/* What the host has, less 2 GiB or an eighth, whichever is more; at least half of a small host. */
static uint32_t default_memory_mib(uint64_t mib)
{
    uint64_t reserve = mib / 8 > 2048 ? mib / 8 : 2048;

    mib = reserve < mib / 2 ? mib - reserve : mib / 2;
    return mib > UINT32_MAX ? UINT32_MAX : (uint32_t)(mib ? mib : 1);
}

static uint64_t host_memory_mib(void)
{
    struct sysinfo si;

    return sysinfo(&si) == 0 ? (uint64_t)si.totalram * si.mem_unit >> 20 : 2048;
}

/* Pages allocated on demand do not count: the kernel frees them when their VM stops. */
static uint64_t reserved_huge_mib(const char *directory)
{
    struct hugepage_pool pools[HUGEPAGE_POOLS_MAX];
    size_t count = hugepages_read_pools(directory, pools);
    uint64_t kib = 0;

    for (size_t i = 0; i < count; i++) {
        kib += pools[i].reserved * pools[i].page_kib;
    }
    return kib / 1024;
}

/* Ordinary VMs get what a host without the huge pages would give them. */
void conf_default_memory(struct conf *c, uint64_t host_mib, const char *pools)
{
    uint64_t huge_mib = reserved_huge_mib(pools);

    c->memory_mib = default_memory_mib(host_mib);
    c->hugepages_mib = c->memory_mib - default_memory_mib(host_mib - MIN(huge_mib, host_mib));
}

/* One heartbeat that is late must not cost a coordinator its role. */
static int check_timings(const struct conf *c, const char *path, struct err *err)
{
    uint32_t election_ms = c->election_ms ? c->election_ms : JOURNAL_ELECTION_MS;

    if (c->heartbeat_ms > election_ms / 3) {
        return err_set(err, RC_BAD_INPUT, "%s: heartbeat_ms (%u) must be at most a third of election_ms (%u)",
                       path, c->heartbeat_ms, election_ms);
    }
    return 0;
}

int conf_load(struct conf *c, const char *path, int missing_ok, struct err *err)
{
    struct reader reader = {.conf = c, .path = path};
    struct stat st;
    int rc = 0;

    *c = (struct conf){0};
    for (size_t i = 0; i < CONF_ROWS; i++) {
        (void)set_row(c, &conf_rows[i], conf_rows[i].dflt, NULL);
    }
    /* A dangling symbolic link is not a missing file: its settings would be lost silently. */
    if (!missing_ok || lstat(path, &st) == 0 || errno != ENOENT) {
        rc = conf_text_parse_file(path, set_key, &reader, err);
    }
    rc = rc ? rc : check_timings(c, path, err);
    if (rc == 0 && !c->memory_mib) {
        conf_default_memory(c, host_memory_mib(), HUGEPAGES_DIRECTORY);
    }
    return rc;
}
