/* archive.c - the action `report-archive`, which turns the nodes' parts into one tar archive. */
#include <glib.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/program.h"
#include "common/rc.h"
#include "host/host.h"
#include "host/report/part.h"

#define NAME_CHARACTERS G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "._-"
#define PROGRAM_S       300

static const char legend[] =
    "\n"
    "timeline.log    all logs and events, in UTC by each node's own clock: TIME NODE SOURCE TEXT\n"
    "nodes/NODE/     the node's logs, status and configuration; host.json and packages.txt have the "
    "versions\n"
    "vms/            each VM's settings and domain XML\n"
    "\n"
    "Secrets appear as ********. Left out are libvirt's debug messages, the guests' consoles and user data,\n"
    "and all key files. Host names, addresses, user names and VM names are included.\n";

struct archive {
    struct knowledge known; /* a node whose journal is lost or outdated cannot mask all secrets itself */
    char *top;              /* the directory that is packed */
    FILE *timeline;
    GHashTable *events; /* those in the timeline; most nodes have the same ones */
    GString *summary;
    struct err *err;
};

static void fail_to_write(struct archive *a, const char *path)
{
    if (a->err->rc == 0) {
        (void)err_set(a->err, RC_IO, "cannot write '%s': %s", path, strerror(errno));
        err_hint(a->err, "free up space, or set TMPDIR to another directory");
    }
}

/* The names come from other hosts, so they must not lead out of the directory. */
static char *safe_name(const char *name)
{
    char *safe =
        g_strcanon(g_strndup(name != NULL && name[0] != '\0' ? name : "_", 200), NAME_CHARACTERS, '_');

    safe[0] = (char)(safe[0] == '.' ? '_' : safe[0]);
    return safe;
}

static void write_file(struct archive *a, const char *directory, const char *name, const char *text)
{
    g_autofree char *safe = safe_name(name), *parent = g_build_filename(a->top, directory, NULL);
    g_autofree char *path = g_build_filename(parent, safe, NULL);
    FILE *f = g_mkdir_with_parents(parent, 0700) == 0 ? fopen(path, "we") : NULL;
    bool written = f != NULL && fputs(text, f) >= 0 && (g_str_has_suffix(text, "\n") || fputc('\n', f) >= 0);

    if (f == NULL || fclose(f) != 0 || !written) {
        fail_to_write(a, path);
    }
}

static void format_time(int64_t us, char out[32])
{
    time_t seconds =
        (time_t)(CLAMP(us, 0, INT64_C(253402300799000000)) / G_USEC_PER_SEC); /* up to year 9999 */
    struct tm tm;
    size_t len = strftime(out, 32, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &tm));

    (void)snprintf(out + len, 32 - len, ".%06dZ", (int)(MAX(us, 0) % G_USEC_PER_SEC));
}

static void add_log_entry(struct archive *a, const char *node, const char *source, struct json_object *item,
                          GString *file)
{
    g_auto(GStrv) lines = g_strsplit(text_at(item, 1), "\n", -1);
    bool is_event = strcmp(source, "events") == 0, is_new = true;
    char time[32];

    format_time(json_object_get_int64(json_object_array_get_idx(item, 0)), time);
    if (is_event) {
        is_new = g_hash_table_add(a->events, g_strconcat(time, text_at(item, 1), NULL));
    }
    for (char **line = lines; *line != NULL; line++) {
        g_string_append_printf(file, "%s %s\n", time, *line);
        if (is_new) {
            (void)fprintf(a->timeline, "%s %s %s %s\n", time, is_event ? "cluster" : node, source, *line);
        }
    }
}

static void add_items(struct archive *a, const char *node, const char *source, struct json_object *items)
{
    g_autofree char *directory =
        strcmp(source, "vms") == 0 ? g_strdup("vms") : g_strconcat("nodes/", node, NULL);
    g_autofree char *log_name = g_strconcat(source, ".log", NULL);
    g_autoptr(GString) log = g_string_new("");

    for (size_t i = 0; i < list_length(items); i++) {
        struct json_object *item = json_object_array_get_idx(items, i);
        struct json_object *content = list_length(item) == 2 ? json_object_array_get_idx(item, 1) : NULL;

        if (content == NULL) {
            continue;
        }
        mask_json(a->known.mask, content);
        if (json_object_is_type(json_object_array_get_idx(item, 0), json_type_int)) {
            add_log_entry(a, node, source, item, log);
        } else if (json_object_is_type(content, json_type_string)) {
            write_file(a, directory, text_at(item, 0), json_object_get_string(content));
        } else {
            write_file(a, directory, text_at(item, 0),
                       json_object_to_json_string_ext(content, JSON_C_TO_STRING_PRETTY |
                                                                   JSON_C_TO_STRING_SPACED |
                                                                   JSON_C_TO_STRING_NOSLASHESCAPE));
        }
    }
    if (log->len > 0) {
        write_file(a, directory, log_name, log->str);
    }
}

static void add_reply(struct archive *a, const char *line)
{
    AUTO_JSON struct json_object *reply = json_tokener_parse(line),
                                 *part = part_unpack(get_json(reply, "result"));
    g_autofree char *node = safe_name(get_text(reply, "node")), *source = safe_name(get_text(reply, "part"));
    struct json_object *notes = get_json(part, "notes");

    if (part == NULL) {
        g_string_append_printf(a->summary, "%s: %s: the node's reply is malformed\n", node, source);
    }
    for (size_t i = 0; i < list_length(notes); i++) {
        g_string_append_printf(a->summary, "%s: %s: %s\n", node, source,
                               text_at(notes, i) ? text_at(notes, i) : "");
    }
    add_items(a, node, source, get_json(part, "items"));
}

static void add_replies(struct archive *a, const char *path)
{
    AUTO_FCLOSE FILE *replies = fopen(path, "re");
    AUTO_FREE char *line = NULL;
    size_t size = 0;

    if (replies == NULL) {
        (void)err_set(a->err, RC_IO, "cannot read '%s': %s", path, strerror(errno));
    }
    while (a->err->rc == 0 && getline(&line, &size, replies) > 0) {
        add_reply(a, line);
    }
}

/* sort needs little memory for a long timeline, and -s keeps the lines of an entry in order. */
static void write_files(struct archive *a, const char *replies, const char *work)
{
    g_autofree char *timeline = g_build_filename(a->top, "timeline.log", NULL), *summary = NULL;
    bool failed;

    a->timeline = mkdir(a->top, 0700) == 0 ? fopen(timeline, "we") : NULL;
    if (a->timeline == NULL) {
        fail_to_write(a, timeline);
        return;
    }
    add_replies(a, replies);
    failed = ferror(a->timeline) != 0;
    if (fclose(a->timeline) != 0 || failed) {
        fail_to_write(a, timeline);
    }
    summary = mask_text(a->known.mask, g_string_append(a->summary, legend)->str);
    write_file(a, ".", "summary.txt", summary);
    if (a->err->rc == 0) {
        (void)program_run_with_timeout(
            (const char *const[]){"sort", "-s", "-k1,1", "-S64M", "-T", work, "-o", timeline, timeline, NULL},
            PROGRAM_S, a->err);
    }
}

static void pack(struct archive *a, struct json_object *request, const char *work)
{
    g_autofree char *name = safe_name(get_text(request, "name"));

    a->top = g_build_filename(work, name, NULL);
    a->events = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    a->summary = g_string_new(get_text(request, "summary"));
    write_files(a, get_text(request, "replies"), work);
    if (a->err->rc == 0) {
        (void)program_run_with_timeout((const char *const[]){"tar", "--create", "--gzip", "--sort=name",
                                                             "--file", get_text(request, "output"), "-C",
                                                             work, "--", name, NULL},
                                       PROGRAM_S, a->err);
    }
    g_free(a->top);
    g_hash_table_unref(a->events);
    (void)g_string_free(a->summary, TRUE);
}

int report_write_archive(struct json_object *request, struct json_object *result, struct err *err)
{
    const char *parent = getenv("TMPDIR");
    g_autofree char *work =
        g_build_filename(parent && *parent ? parent : "/var/tmp", "clusterd-report.XXXXXX", NULL);
    struct archive a = {.err = err};

    *err = (struct err)ERR_INIT;
    if (get_text(request, "replies") == NULL || get_text(request, "output") == NULL) {
        return err_set(err, RC_BAD_INPUT, "the request must name the replies and the output");
    }
    (void)signal(SIGINT, SIG_IGN); /* finish, so that the directory is removed */
    (void)umask(0077);
    (void)setenv("LC_ALL", "C", 1);
    (void)unsetenv("TAR_OPTIONS");
    if (mkdtemp(work) == NULL) {
        fail_to_write(&a, work);
        return err->rc;
    }
    knowledge_init(&a.known, false);
    put_text(result, "journal_error", a.known.err.rc != 0 ? a.known.err.msg : NULL);
    pack(&a, request, work);
    knowledge_fini(&a.known);
    (void)program_run((const char *const[]){"rm", "-rf", "--", work, NULL}, NULL);
    return err->rc;
}
