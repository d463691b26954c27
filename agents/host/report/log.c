#include "host/report/log.h"

#include <string.h>
#include <time.h>

#include "common/secret.h"

#define DAY_S      86400
#define TIME_BYTES 28 /* what the time adds to an entry in the report */

/* ---- times ---- */

static const char *read_fraction(const char *text, int64_t *us)
{
    *us = 0;
    if ((*text != '.' && *text != ',') || !g_ascii_isdigit(text[1])) {
        return text;
    }
    text++;
    for (int64_t unit = G_USEC_PER_SEC / 10; g_ascii_isdigit(*text); text++, unit /= 10) {
        *us += (*text - '0') * unit;
    }
    return text;
}

static time_t local_time(struct tm tm)
{
    tm.tm_isdst = -1;
    return mktime(&tm);
}

static const char *read_iso_time(const char *line, time_t *seconds, int64_t *us)
{
    struct tm tm = {0}, zone = {0};
    const char *rest = strptime(line, "%Y-%m-%d", &tm), *after_zone;

    rest = rest != NULL && (*rest == 'T' || *rest == ' ') ? strptime(rest + 1, "%H:%M:%S", &tm) : NULL;
    if (rest == NULL) {
        return NULL;
    }
    rest = read_fraction(rest, us);
    after_zone = *rest != ' ' ? strptime(rest, "%z", &zone) : NULL;
    *seconds = after_zone != NULL ? timegm(&tm) - zone.tm_gmtoff : local_time(tm);
    return after_zone != NULL ? after_zone : rest;
}

static const char *read_syslog_time(const char *line, time_t written, time_t *seconds, int64_t *us)
{
    struct tm tm;
    const char *rest = localtime_r(&written, &tm) != NULL ? strptime(line, "%b %d %H:%M:%S", &tm) : NULL;

    if (rest == NULL) {
        return NULL;
    }
    *seconds = local_time(tm);
    if (*seconds > written + DAY_S) {
        tm.tm_year--;
        *seconds = local_time(tm);
    }
    return read_fraction(rest, us);
}

const char *log_parse_time(const char *line, int64_t written_us, int64_t *time_us)
{
    size_t digits = strspn(line, "0123456789");
    const char *rest = NULL;
    time_t seconds = 0;
    int64_t us = 0;

    if (digits == 4) {
        rest = read_iso_time(line, &seconds, &us);
    } else if (digits == 10 && line[digits] == '.') {
        seconds = (time_t)g_ascii_strtoll(line, NULL, 10);
        rest = read_fraction(line + digits, &us);
    } else if (g_ascii_isupper(line[0])) {
        rest = read_syslog_time(line, (time_t)(written_us / G_USEC_PER_SEC), &seconds, &us);
    }
    if (rest == NULL) {
        return NULL;
    }
    *time_us = (int64_t)seconds * G_USEC_PER_SEC + us;
    return rest + strspn(rest, ": ");
}

/* ---- what is left out ---- */

static bool is_listed(const char *list, const char *word, size_t len)
{
    g_autofree char *padded = g_strdup_printf(" %.*s ", (int)MIN(len, 40), word);

    return strstr(list, padded) != NULL;
}

/* libvirt logs one variable or option per line. Options such as -fw_cfg, -smbios and -append carry any data.
 */
static void append_command_line(GString *out, const char *line)
{
    static const char allowed[] =
        " -S -accel -audiodev -blockdev -boot -chardev -compat -cpu -device -display -drive -global "
        "-incoming -initrd"
        " -kernel -m -machine -mem-path -mon -msg -name -netdev -no-acpi -no-hpet -no-reboot -no-shutdown"
        " -no-user-config -nodefaults -numa -object -overcommit -rtc -sandbox -smp -spice -tpmdev -uuid -vnc"
        " HOME LC_ALL PATH XDG_CACHE_HOME XDG_CONFIG_HOME XDG_DATA_HOME ";
    size_t name = strcspn(line, " =");

    if (is_listed(allowed, line, name) || g_str_has_prefix(line, "/usr/")) {
        g_string_append(out, line);
    } else if (line[0] == '-' && line[name] == ' ' && g_ascii_islower(line[1])) {
        g_string_append_printf(out, "%.*s " SECRET_MASK, (int)name, line);
    } else {
        g_string_append(out, SECRET_MASK);
    }
}

static bool ends_in_quotes(const char *line, bool in_quotes)
{
    for (const char *c = line; *c != '\0'; c++) {
        if (!in_quotes && c[0] == '\\' && c[1] != '\0') {
            c++;
        } else if (*c == '\'') {
            in_quotes = !in_quotes;
        }
    }
    return in_quotes;
}

static char *filter_qemu_command(const char *entry)
{
    g_auto(GStrv) lines = g_strsplit(entry, "\n", -1);
    GString *out = g_string_new(lines[0]);
    bool in_command = true, in_quotes = false;

    for (char **line = lines + 1; *line != NULL; line++) {
        g_string_append_c(out, '\n');
        if (!in_command) {
            g_string_append(out, *line);
        } else if (in_quotes) { /* a value of several lines */
            g_string_append(out, SECRET_MASK);
        } else {
            append_command_line(out, *line);
            in_command = strcmp(*line, "-msg timestamp=on") != 0; /* libvirt's last option */
        }
        in_quotes = ends_in_quotes(*line, in_quotes);
    }
    return g_string_free(out, FALSE);
}

/* Returns what may be shown of an entry, or NULL. */
static char *filter_entry(const struct log_text *source, const char *entry)
{
    const char *after_host = strchr(entry, ' ');

    if (source->program != NULL &&
        (after_host == NULL || !g_str_has_prefix(after_host + 1, source->program))) {
        return NULL;
    }
    if (source->format == LOG_FORMAT_LIBVIRT && (strstr(entry, ": debug : ") || strstr(entry, ": info : "))) {
        return NULL;
    }
    return source->format == LOG_FORMAT_QEMU && g_str_has_prefix(entry, "starting up")
               ? filter_qemu_command(entry)
               : g_strdup(entry);
}

/* ---- entries ---- */

static void clear_entry(void *entry)
{
    g_free(((struct log_entry *)entry)->text);
}

void log_init(struct log *log, int64_t since_us, size_t bytes_max)
{
    *log = (struct log){.entries = g_array_new(FALSE, FALSE, sizeof(struct log_entry)),
                        .since_us = since_us,
                        .bytes_max = bytes_max};
    g_array_set_clear_func(log->entries, clear_entry);
}

void log_fini(struct log *log)
{
    g_array_unref(log->entries);
}

static void add_entry(struct log *log, const struct log_text *source, int64_t time_us, GString *entry)
{
    g_autofree char *text =
        entry->len > 0 && time_us >= log->since_us ? filter_entry(source, g_strchomp(entry->str)) : NULL;

    if (text != NULL) {
        struct log_entry e = {time_us, g_strconcat(source->label != NULL ? source->label : "", text, NULL)};

        g_array_append_val(log->entries, e);
    }
    g_string_truncate(entry, 0);
}

static int compare_times(const void *a, const void *b)
{
    const struct log_entry *x = a, *y = b;

    return (x->time_us > y->time_us) - (x->time_us < y->time_us);
}

static void keep_newest_entries(struct log *log)
{
    size_t bytes = 0;

    g_array_sort(log->entries, compare_times); /* stable */
    for (unsigned n = log->entries->len; n > 0; n--) {
        bytes +=
            TIME_BYTES + strnlen(g_array_index(log->entries, struct log_entry, n - 1).text, LOG_ENTRY_MAX);
        if (bytes > log->bytes_max) {
            g_array_remove_range(log->entries, 0, n);
            log->is_cut = true;
            return;
        }
    }
}

static int64_t first_time(char **lines, int64_t written_us)
{
    int64_t time_us = written_us;

    while (*lines != NULL && log_parse_time(*lines, written_us, &time_us) == NULL) {
        lines++;
    }
    return time_us;
}

void log_add_text(struct log *log, const struct log_text *source)
{
    g_auto(GStrv) lines = g_strsplit(source->text, "\n", -1);
    g_autoptr(GString) entry = g_string_new("");
    int64_t time_us = first_time(lines, source->written_us), next_us = 0;
    bool has_time = false;

    for (char **line = lines; *line != NULL; line++) {
        const char *rest = log_parse_time(*line, source->written_us, &next_us);

        if (rest != NULL) {
            add_entry(log, source, time_us, entry);
            g_string_assign(entry, rest);
            time_us = next_us;
            has_time = true;
        } else if (has_time) {
            g_string_append_c(entry, '\n');
            g_string_append(entry, *line);
        } else if (source->format ==
                   LOG_FORMAT_PLAIN) { /* elsewhere, it may be the rest of a filtered entry */
            add_entry(log, source, time_us, g_string_assign(entry, *line));
        }
    }
    add_entry(log, source, time_us, entry);
    keep_newest_entries(log);
}
