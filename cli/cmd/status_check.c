#include "status_check.h"

#include <glib.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "output/output.h"
#include "request/query.h"

#define TIMEOUT_MS 9000 /* NRPE gives up after 10 s */
/* In bytes. Nagios 3 reads 4 KiB of a plugin's output. */
#define HEADLINE_MAX 200
#define TEXT_MAX     400
#define DETAILS_MAX  3000

/* The values are the exit statuses. */
enum check_state { CHECK_OK, CHECK_WARNING, CHECK_CRITICAL, CHECK_UNKNOWN };

static const char *const state_names[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};

/* ---- asking clusterd ---- */

bool status_check_is_requested(char *const *word, unsigned n)
{
    const char *command = NULL;
    bool has_option = false;

    for (unsigned i = 0; i < n && strcmp(word[i], "--") != 0; i++) {
        if (strcmp(word[i], "--check") == 0 || g_str_has_prefix(word[i], "--check=")) {
            has_option = true;
        } else if (command == NULL && word[i][0] != '-' &&
                   (i == 0 || strcmp(word[i - 1], "--timeout") != 0)) {
            command = word[i];
        }
    }
    return has_option && g_strcmp0(command, "status") == 0;
}

static void exit_on_timeout(int)
{
    static const char text[] = "CLUSTERD UNKNOWN - timed out waiting for clusterd\n"
                               "hint: check clusterd on this host: systemctl status clusterd\n";
    [[maybe_unused]] ssize_t written = write(STDOUT_FILENO, text, sizeof text - 1);

    _exit(CHECK_UNKNOWN);
}

/* One limit for connecting, waiting for a client slot and the answer. 0 cancels it. */
static void set_deadline(long ms)
{
    const struct itimerval timer = {.it_value = {.tv_sec = ms / 1000, .tv_usec = ms % 1000 * 1000}};

    (void)sigaction(SIGALRM, &(struct sigaction){.sa_handler = exit_on_timeout}, NULL);
    (void)setitimer(ITIMER_REAL, &timer, NULL);
}

int status_check_run(struct cli *c)
{
    static const char *const conflicts[] = {"json", "xml", "all", "watch", "changes"};
    AUTO_JSON struct json_object *args = json_object_new_object(), *summary = NULL;
    int rc;

    for (size_t i = 0; i < G_N_ELEMENTS(conflicts); i++) {
        if (cli_nth_value(c, conflicts[i], 0) != NULL) {
            return cli_refuse(c, RC_USAGE, NULL, "--check cannot be combined with --%s", conflicts[i]);
        }
    }
    put_bool(args, "summary", true);
    set_deadline(c->timeout_ms < 0 ? TIMEOUT_MS : MAX(c->timeout_ms, 1));
    rc = query_get(c, "status", STEAL(args), &summary, "check the status");
    set_deadline(0);
    if (rc == 0) {
        (void)output_document(c, summary, NULL);
    }
    return rc;
}

/* ---- the plugin's output ---- */

/* Appends about `limit` bytes of a text as part of one line. A '|' would begin performance data. */
static void append_field(GString *out, const char *text, size_t limit)
{
    g_autofree char *valid = g_utf8_make_valid(text, -1);
    const size_t end = out->len + limit;
    char *at = valid;

    for (; *at != '\0' && out->len < end; at = g_utf8_next_char(at)) {
        const gunichar c = g_utf8_get_char(at);

        g_string_append_unichar(out, c == '|'                                       ? U'¦'
                                     : g_unichar_isspace(c) || g_unichar_iscntrl(c) ? U' '
                                                                                    : c);
    }
    g_string_append(out, *at != '\0' ? "…" : "");
}

static void append_line(GString *out, const char *label, struct json_object *o, const char *key)
{
    if (!out_is_null(o, key)) {
        g_string_append_printf(out, "%s: ", label);
        append_field(out, out_text(o, key), TEXT_MAX);
        g_string_append_c(out, '\n');
    }
}

static enum check_state state_of_problem(struct json_object *problem)
{
    const char *severity = out_text(problem, "severity");

    return strcmp(severity, "info") == 0   ? CHECK_OK
           : strcmp(severity, "risk") == 0 ? CHECK_WARNING
                                           : CHECK_CRITICAL;
}

struct verdict {
    enum check_state state;
    struct json_object *worst; /* the first problem of that state; NULL if there is no warning or worse */
    size_t problems[CHECK_CRITICAL + 1];
};

static struct verdict judge(struct json_object *summary)
{
    struct json_object *problems = out_get(summary, "problems");
    struct verdict v = {.state = CHECK_OK};

    for (size_t i = 0; i < out_length(problems); i++) {
        struct json_object *problem = json_object_array_get_idx(problems, i);
        const enum check_state state = state_of_problem(problem);

        v.problems[state]++;
        if (state > v.state) {
            v.state = state;
            v.worst = problem;
        }
    }
    if (!out_bool(out_get(summary, "cluster"), "quorate")) {
        v.state = CHECK_CRITICAL;
    }
    return v;
}

static void append_headline(GString *out, struct json_object *summary, const struct verdict *v)
{
    struct json_object *cluster = out_get(summary, "cluster");
    const size_t serious = v->problems[CHECK_WARNING] + v->problems[CHECK_CRITICAL];

    g_string_append_printf(out, "CLUSTERD %s - ", state_names[v->state]);
    append_field(out, out_text(cluster, "name"), HEADLINE_MAX);
    g_string_append(out, ": ");
    if (!out_bool(cluster, "quorate")) {
        g_string_append_printf(out, "no quorum, %" PRId64 " of %" PRId64 " votes", out_int(cluster, "votes"),
                               out_int(cluster, "expected_votes"));
    } else if (v->worst == NULL) {
        g_string_append_printf(
            out, "%" PRId64 " of %" PRId64 " nodes online, %" PRId64 " of %" PRId64 " VMs running",
            out_int(summary, "nodes_online"), out_int(summary, "nodes"), out_int(summary, "vms_running"),
            out_int(summary, "vms"));
    } else {
        append_field(out, out_text(v->worst, "text"), HEADLINE_MAX);
        if (serious > 1) {
            g_string_append_printf(out, " (and %zu more)", serious - 1);
        }
    }
}

/* Each item is LABEL=VALUE;WARNING;CRITICAL;MIN;MAX. */
static void append_performance_data(GString *out, struct json_object *summary, const struct verdict *v)
{
    static const char *const counts[][2] = {
        {"nodes_online", "nodes"}, {"vms_running", "vms"}, {"vms_down", "vms"}, {"vms_unknown", "vms"}};
    struct json_object *cluster = out_get(summary, "cluster");

    g_string_append_printf(out, " | problems_down=%zu;;0;0 problems_risk=%zu;0;;0",
                           v->problems[CHECK_CRITICAL], v->problems[CHECK_WARNING]);
    g_string_append_printf(out, " votes=%" PRId64 ";;%" PRId64 ":;0;%" PRId64, out_int(cluster, "votes"),
                           out_int(cluster, "quorum"), out_int(cluster, "expected_votes"));
    for (size_t i = 0; i < G_N_ELEMENTS(counts); i++) {
        g_string_append_printf(out, " %s=%" PRId64 ";;;0;%" PRId64, counts[i][0],
                               out_int(summary, counts[i][0]), out_int(summary, counts[i][1]));
    }
    g_string_append_c(out, '\n');
}

/* Causes come first, so that the many consequences of one cannot crowd out another. */
static void append_problems(GString *out, struct json_object *problems)
{
    const size_t n = out_length(problems), end = out->len + DETAILS_MAX;
    size_t shown = 0;

    for (size_t i = 0; i < 2 * n; i++) {
        struct json_object *problem = json_object_array_get_idx(problems, i % n);
        const size_t before = out->len;

        if (out_is_null(problem, "cause") != (i < n)) {
            continue;
        }
        append_line(out, out_text(problem, "severity"), problem, "text");
        append_line(out, "  impact", problem, "impact");
        append_line(out, "  hint", problem, "hint");
        if (out->len > end) {
            g_string_truncate(out, before);
            g_string_append_printf(out, "and %zu more; to list them: clusterctl status --all\n", n - shown);
            return;
        }
        shown++;
    }
}

static enum check_state append_summary(GString *out, struct json_object *summary)
{
    const struct verdict v = judge(summary);

    append_headline(out, summary, &v);
    append_performance_data(out, summary, &v);
    append_problems(out, out_get(summary, "problems"));
    return v.state;
}

static void append_error(GString *out, struct json_object *error)
{
    g_string_append(out, "CLUSTERD UNKNOWN - ");
    append_field(out, out_text(error, "message"), TEXT_MAX);
    g_string_append_c(out, '\n');
    append_line(out, "hint", error, "hint");
}

int status_check_report(struct json_object *documents)
{
    struct json_object *document =
        json_object_array_get_idx(documents, 0); /* NULL after --help or --version */
    g_autoptr(GString) out = g_string_new(NULL);
    enum check_state state = CHECK_UNKNOWN;

    if (!out_is_null(document, "error")) {
        append_error(out, out_get(document, "error"));
    } else if (document != NULL) {
        state = append_summary(out, document);
    }
    return fputs(out->str, stdout) >= 0 && fflush(stdout) == 0 ? (int)state : CHECK_UNKNOWN;
}
