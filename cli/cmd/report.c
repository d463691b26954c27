/* report.c - the command `report`, which writes an archive for a bug report. */
#include "config.h"

#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>

#include "cli.h"
#include "common/units.h"
#include "host/ask.h"
#include "output/output.h"
#include "read_file.h"
#include "report/gather.h"
#include "request/client.h"
#include "write_file.h"

#define ARCHIVE_MS    (15 * 60 * 1000)
#define ARCHIVE_BYTES (1u << 30)

static struct cli_text format_utc(int64_t ms, bool for_name)
{
    time_t seconds = (time_t)(ms / 1000);
    struct cli_text t = {""};
    struct tm tm;

    if (gmtime_r(&seconds, &tm) != NULL) {
        (void)strftime(t.text, sizeof t.text, for_name ? "%Y%m%d-%H%M%S" : "%Y-%m-%dT%H:%M:%S.000Z", &tm);
    }
    return t;
}

/* Fails before the long work, not after it. */
static int check_output(struct cli *c, const char *path)
{
    char copy[PATH_MAX];
    struct stat st;

    (void)snprintf(copy, sizeof copy, "%s", path);
    if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode)) {
        return cli_refuse(c, RC_BAD_INPUT, "give a file name, such as --output report.tar.gz",
                          "cannot write the report to '%s': it is not a regular file", path);
    }
    if (access(dirname(copy), W_OK) != 0) {
        return cli_refuse(c, RC_IO, "choose another place with --output FILE",
                          "cannot write the report to '%s': %s", path, strerror(errno));
    }
    return 0;
}

/* The start of summary.txt, owned by the caller. */
static char *summarize(struct json_object *document)
{
    struct json_object *nodes = out_get(document, "nodes");
    char *text = NULL;
    size_t len = 0;
    FILE *f = open_memstream(&text, &len);

    if (f == NULL) {
        abort();
    }
    (void)fprintf(f, "Report by clusterctl " PACKAGE_VERSION " on %s, from %s to %s\n\n",
                  out_text(json_object_array_get_idx(nodes, 0), "name"), out_text(document, "since"),
                  out_text(document, "time"));
    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i), *errors = out_get(node, "errors");

        (void)fprintf(f, "%s: %s\n", out_text(node, "name"),
                      !out_bool(node, "reached") ? "not reached"
                      : out_length(errors) > 0   ? "incomplete"
                                                 : "reached");
        for (size_t k = 0; k < out_length(errors); k++) {
            (void)fprintf(f, "  %s\n", text_at(errors, k));
        }
    }
    (void)fputc('\n', f);
    (void)fclose(f);
    return text;
}

static struct cli_text path_of_descriptor(int fd)
{
    return cli_format("/proc/%d/fd/%d", (int)getpid(), fd);
}

/* Has the program `host` pack the replies. Adds "bytes" and any "warning" to the document. */
static int write_archive(struct cli *c, const char *name, int replies, struct json_object *document)
{
    AUTO_CLOSE int archive = memfd_create("archive", MFD_CLOEXEC);
    AUTO_FREE char *summary = summarize(document), *data = NULL;
    AUTO_JSON struct json_object *result = NULL,
                                 *request = client_args("name", name, "summary", summary, "replies",
                                                        path_of_descriptor(replies).text, "output",
                                                        path_of_descriptor(archive).text, NULL);
    struct asked here = {.host = "this host", .way = ASK_HERE, .request = request};
    size_t len = 0;

    cli_note(c, "writing the archive");
    ask_hosts_in_parallel("report-archive", &here, 1, ARCHIVE_MS);
    result = here.result;
    if (result == NULL) {
        return cli_fail(c, &here.err, "cannot write the report");
    }
    data = read_all(archive, ARCHIVE_BYTES, &len);
    if (data == NULL || len > ARCHIVE_BYTES) {
        return cli_refuse(c, RC_NO_MEMORY, "choose a shorter time with --since",
                          "cannot write the report: out of memory");
    }
    put_int(document, "bytes", (int64_t)len);
    if (!out_is_null(result, "journal_error")) {
        put_text(
            document, "warning",
            cli_format(
                "this host's logs were not searched for the cluster's passwords, so read them before you "
                "share the report: %.300s",
                out_text(result, "journal_error"))
                .text);
    }
    return write_private_file(c, get_text(document, "file"), data, len);
}

static void print_result(const struct cli *c, struct json_object *document)
{
    struct json_object *nodes = out_get(document, "nodes");

    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i), *errors = out_get(node, "errors");

        for (size_t k = 0; k < out_length(errors); k++) {
            cli_note(c, "warning: %s: %s", out_text(node, "name"), out_clean(text_at(errors, k)));
        }
        if (!out_bool(node, "reached")) {
            cli_note(c, "hint: to include %s, run this there when it is up: clusterctl report",
                     out_text(node, "name"));
        }
    }
    if (!out_is_null(document, "warning")) {
        cli_note(c, "warning: %s", out_text(document, "warning"));
    }
    printf("%s\n", out_text(document, "file"));
}

static int run_report(struct cli *c)
{
    int64_t now_ms = (int64_t)time(NULL) * 1000;
    int64_t since_ms = cli_flag(c, "since") ? cli_number(c, "since") : now_ms - DAY_MS;
    const struct cli_text name = cli_format("clusterd-report-%.40s", format_utc(now_ms, true).text),
                          file = cli_format("%.100s.tar.gz", name.text);
    const char *path = cli_flag(c, "output") ? cli_value(c, "output") : file.text;
    AUTO_JSON struct json_object *document = client_args("file", path, "time", format_utc(now_ms, false).text,
                                                         "since", format_utc(since_ms, false).text, NULL);
    AUTO_FCLOSE FILE *replies = fdopen(memfd_create("replies", MFD_CLOEXEC), "w");
    int rc = check_output(c, path);

    if (rc != 0) {
        return rc;
    }
    if (since_ms > now_ms + 1000) {
        return cli_refuse(c, RC_USAGE, "give a time in the past, such as --since 2h",
                          "--since is in the future");
    }
    if (replies != NULL) {
        put_json(document, "nodes", gather_report_parts(c, since_ms, replies));
    }
    if (replies == NULL || fflush(replies) != 0 || ferror(replies)) {
        return cli_refuse(c, RC_IO, NULL, "cannot store the nodes' replies: %s", strerror(errno));
    }
    rc = write_archive(c, name.text, fileno(replies), document);
    if (rc == 0 && !output_document(c, document, "report")) {
        print_result(c, document);
    }
    return rc;
}

const struct cli_handler cmd_report[] = {
    {"report", run_report},
    {NULL, NULL},
};
