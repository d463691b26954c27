/* part_logs.c - where a host's logs are: in systemd's journal, in files of their own, or in syslog. */
#include <fcntl.h>
#include <glib.h>
#include <glob.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "base/files.h"
#include "common/rc.h"
#include "host/corosync_conf.h"
#include "host/read.h"
#include "host/report/log.h"
#include "host/report/part.h"

#define TAIL_BYTES        (8 << 20) /* how much of a file's end is read */
#define JOURNAL_BYTES_MAX (4 << 20) /* read_program_output() keeps no more */
#define QEMU_LOGS         "/var/log/libvirt/qemu/"
#define QEMU_LOGS_MS      10000

/* The allow list: nothing else is read. */
static const struct source {
    const char *name;
    enum log_format format;
    const char *journal_matches[8];
    const char *files[6];
    const char *syslog_programs[4];
} sources[] = {
    {"clusterd",
     LOG_FORMAT_PLAIN,
     {"-uclusterd.service", "-uclusterd-drain.service", "-uclusterd-replica.service",
      "-uclusterd-certificate.service", "-uclusterd-mounted.service"},
     {"/var/log/clusterd.log"},
     {"clusterd", "replica["}},
    {"corosync",
     LOG_FORMAT_PLAIN,
     {"-ucorosync.service", "-ucorosync-qdevice.service"},
     {"/var/log/corosync/corosync.log"},
     {"corosync"}},
    {"libvirt",
     LOG_FORMAT_LIBVIRT,
     {"-ulibvirtd.service", "-uvirtqemud.service", "-uvirtlogd.service"},
     {"/var/log/libvirt/libvirtd.log", "/var/log/libvirt/virtqemud.log", "/var/log/libvirtd.log"},
     {"libvirtd", "virtqemud", "virtlogd"}},
    {"kernel",
     LOG_FORMAT_PLAIN,
     {"_TRANSPORT=kernel"},
     {NULL},
     {"kernel:"}}, /* -k would omit earlier boots */
};

/* ---- files ---- */

/* Appends the whole lines at the end of a file, unless it is older than the report. Returns when it was last
 * written, or 0. */
static int64_t append_file(struct part *p, const char *path, GString *out)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    g_autofree char *text = NULL;
    const char *start;
    struct stat st;
    ssize_t len;
    off_t from;

    if (fd < 0 || fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) || st.st_mtime < p->since_us / G_USEC_PER_SEC) {
        return 0;
    }
    from = MAX(st.st_size - TAIL_BYTES, 0);
    text = g_malloc0((size_t)(st.st_size - from) + 1);
    len = pread(fd, text, (size_t)(st.st_size - from), from);
    if (len < 0) {
        part_add_note(p, "cannot read '%s': %s", path, strerror(errno));
    } else if (from > 0) {
        part_add_note(p, "only the last %d MiB of '%s' were read", TAIL_BYTES >> 20, path);
    }
    for (ssize_t i = 0; i < len; i++) {
        text[i] = (char)(text[i] != '\0' ? text[i] : '\n'); /* a host crash leaves zeros */
    }
    start = from > 0 ? text + strcspn(text, "\n") : text;
    g_string_append(out, start);
    return (int64_t)st.st_mtime * G_USEC_PER_SEC + st.st_mtim.tv_nsec / 1000;
}

/* Reads a log and its newest rotated file, which is not compressed. */
static GString *read_rotated_file(struct part *p, const char *path, const char *suffix, struct log_text *text)
{
    g_autofree char *rotated = g_strconcat(path, suffix, NULL);
    GString *out = g_string_new("");
    int64_t older_us = append_file(p, rotated, out), newer_us = append_file(p, path, out);

    text->written_us = MAX(older_us, newer_us);
    text->text = out->str;
    return out;
}

static void add_file(struct part *p, struct log *log, const char *path, struct log_text text)
{
    g_autoptr(GString) content = read_rotated_file(p, path, ".1", &text);

    if (content->len > 0) {
        log_add_text(log, &text);
    }
}

/* The log file that the program's configuration names, or NULL. */
static char *find_configured_file(const struct part *p, const char *name)
{
    g_autoptr(GRegex) regex =
        g_regex_new("^\\s*logfile:\\s*(/\\S+)", G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
    CLEANUP(buf_fini) struct buf conf = BUF_INIT;
    g_autoptr(GMatchInfo) match = NULL;

    if (strcmp(name, "corosync") == 0 && files_read(COROSYNC_CONF, COROSYNC_MAX, &conf, NULL) == RC_OK &&
        g_regex_match(regex, (const char *)conf.data, 0, &match)) {
        return g_match_info_fetch(match, 1);
    }
    return strcmp(name, "clusterd") == 0 ? g_strdup(get_text(p->known.settings, "log_file")) : NULL;
}

/* The directory may also have the guests' serial consoles, which show passwords. Only libvirt's own logs have
 * these lines. */
static void add_qemu_logs(struct part *p, struct log *log)
{
    g_autoptr(GRegex) own = g_regex_new("^[\\d :.-]{23}\\+0000: (starting up libvirt|shutting down, reason=)",
                                        G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
    int64_t until_us = g_get_monotonic_time() + (int64_t)QEMU_LOGS_MS * 1000;
    glob_t found = {0};
    size_t i = 0;

    (void)glob(QEMU_LOGS "*.log", 0, NULL, &found);
    for (; i < found.gl_pathc && g_get_monotonic_time() < until_us; i++) {
        const char *name = found.gl_pathv[i] + strlen(QEMU_LOGS);
        g_autofree char *label = g_strdup_printf("%.*s: ", (int)(strlen(name) - strlen(".log")), name);
        struct log_text text = {.format = LOG_FORMAT_QEMU, .label = label};
        g_autoptr(GString) content = read_rotated_file(p, found.gl_pathv[i], ".0", &text);

        if (g_regex_match(own, content->str, 0, NULL)) {
            log_add_text(log, &text);
        }
    }
    if (i < found.gl_pathc) {
        part_add_note(p, "the time ran out before '%s' and the files after it", found.gl_pathv[i]);
    }
    globfree(&found);
}

/* ---- programs ---- */

static void add_program_output(struct part *p, struct log *log, const char *const *args,
                               enum log_format format)
{
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    int rc = read_program_output_and_status(args, &out);
    char *last_newline = out.failed ? NULL : strrchr((char *)out.data, '\n');

    if (rc == RC_TIMED_OUT || out.len >= JOURNAL_BYTES_MAX) {
        part_add_note(p, "the output of %s is incomplete, because of the time or size limit", args[0]);
    }
    if (last_newline != NULL) {
        *last_newline = '\0';
        log_add_text(log, &(struct log_text){
                              .text = (char *)out.data, .format = format, .written_us = g_get_real_time()});
    }
}

/* Newest first, so that a limit drops the oldest entries. */
static void add_journal(struct part *p, struct log *log, const struct source *source)
{
    g_autofree char *since = g_strdup_printf("--since=@%" PRId64, p->since_us / G_USEC_PER_SEC);
    const char *args[20] = {"journalctl", "--quiet",   "--no-pager",     "--no-hostname",
                            "--all",      "--reverse", "--lines=100000", "--output=short-unix",
                            since};
    size_t n = g_strv_length((char **)(uintptr_t)args);

    for (const char *const *match = source->journal_matches; *match != NULL; match++) {
        args[n++] = *match;
    }
    add_program_output(p, log, args, source->format);
}

static void add_source(struct part *p, struct log *log, const struct source *source)
{
    g_autofree char *configured = find_configured_file(p, source->name);
    bool has_journal;

    add_journal(p, log, source);
    has_journal = log->entries->len > 0;
    for (const char *const *program = source->syslog_programs; !has_journal && *program != NULL; program++) {
        add_file(p, log, "/var/log/syslog", (struct log_text){.format = source->format, .program = *program});
    }
    for (const char *const *path = source->files; *path != NULL; path++) {
        add_file(p, log, *path, (struct log_text){.format = source->format});
    }
    if (configured != NULL && !g_strv_contains(source->files, configured)) {
        add_file(p, log, configured, (struct log_text){.format = source->format});
    }
    if (log->entries->len == 0 && strcmp(source->name, "kernel") == 0) {
        add_program_output(p, log, (const char *const[]){"dmesg", "--time-format=iso", NULL}, source->format);
    }
}

/* ---- the audit trail ---- */

static void add_events(struct part *p, struct log *log)
{
    struct json_object *events = get_json(p->known.dump, "events");
    g_autoptr(GString) text = g_string_new("");

    for (size_t i = 0; i < list_length(events); i++) {
        struct json_object *e = json_object_array_get_idx(events, i);
        const char *what = get_text(e, "text"), *why = get_text(e, "why");

        if (get_text(e, "time") != NULL) { /* the cluster's first event has none */
            g_string_append_printf(text, "%s ", get_text(e, "time"));
        }
        g_string_append_printf(text, "#%s %s: %s", get_text(e, "index"), get_text(e, "kind"),
                               what != NULL ? what : "");
        if (why != NULL && (what == NULL || strstr(what, why) == NULL)) {
            g_string_append_printf(text, "\nwhy: %s", why);
        }
        g_string_append_c(text, '\n');
    }
    log_add_text(log, &(struct log_text){.text = text->str});
    if (get_bool(p->known.dump, "has_older_events") && log->entries->len == list_length(events)) {
        log->is_cut = true;
    }
    if (p->known.events_err.rc != 0) {
        part_add_note(p, "%s", p->known.events_err.msg);
    }
}

bool part_collect_log(struct part *p, const char *name)
{
    CLEANUP(log_fini) struct log log;
    size_t i = 0;

    log_init(&log, p->since_us, p->log_bytes_max);
    while (i < G_N_ELEMENTS(sources) && strcmp(sources[i].name, name) != 0) {
        i++;
    }
    if (i < G_N_ELEMENTS(sources)) {
        add_source(p, &log, &sources[i]);
    } else if (strcmp(name, "qemu") == 0) {
        add_qemu_logs(p, &log);
    } else if (strcmp(name, "events") == 0) {
        add_events(p, &log);
    } else {
        return false;
    }
    for (unsigned k = 0; k < log.entries->len; k++) {
        const struct log_entry *e = &g_array_index(log.entries, struct log_entry, k);

        part_add_item(p, json_object_new_int64(e->time_us), json_object_new_string(e->text));
    }
    if (log.is_cut) {
        part_add_note(p, "the oldest entries are left out, because of the size limit");
    }
    return true;
}
