/* progress.c - shows the progress of operations. */
#include "progress.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/agent_protocol.h"
#include "common/clock.h"
#include "common/units.h"
#include "output/output.h"

#define BAR_WIDTH         30
#define WAITS_MS          1500 /* why an operation waits is printed only once it has waited this long */
#define PRINT_INTERVAL_MS 30000

bool progress_operation_has_ended(struct json_object *op)
{
    return !out_is_null(op, "ended");
}

bool progress_op_is_rolling_update(struct json_object *op)
{
    return strcmp(out_text(op, "kind"), "rolling-update") == 0 || strcmp(out_text(op, "kind"), "drill") == 0;
}

const char *progress_format_copied_bytes(struct json_object *op, char out[128])
{
    size_t n;

    out[0] = '\0';
    if (out_is_null(op, "total_bytes") || progress_operation_has_ended(op)) {
        return out;
    }
    n = (size_t)snprintf(out, 128, "%s of %s", size_text((uint64_t)out_int(op, "done_bytes")).text,
                         size_text((uint64_t)out_int(op, "total_bytes")).text);
    if (!out_is_null(op, "expected_end")) {
        n += (size_t)snprintf(out + n, 128 - n, ", %s/s, ETA %s",
                              size_text((uint64_t)out_int(op, "bytes_per_s")).text,
                              out_when(out_text(op, "expected_end")));
    }
    if (n < 128 && !out_is_null(op, "pass") && out_int(op, "pass") > 1) {
        (void)snprintf(out + n, 128 - n, "; pass %lld, dirty rate %s/s", (long long)out_int(op, "pass"),
                       size_text((uint64_t)out_int(op, "dirty_bytes_per_s")).text);
    }
    return out;
}

void progress_describe_operation(struct json_object *op, char *out, size_t size)
{
    const char *about = out_text(op, "vm");
    size_t n;

    if (progress_op_is_rolling_update(op) || strcmp(out_text(op, "kind"), "cluster-shutdown") == 0 ||
        strcmp(out_text(op, "kind"), "make-room") == 0) {
        about = "cluster";
    } else if (!out_is_null(op, "vms")) {
        about = out_join(out_get(op, "vms"));
    } else if (out_is_null(op, "vm")) {
        about = !out_is_null(op, "node")     ? out_text(op, "node")
                : !out_is_null(op, "volume") ? out_text(op, "volume")
                                             : out_text(op, "fence");
    }
    n = (size_t)snprintf(out, size, "%s: %s", about,
                         out_text(op, out_is_null(op, "action") ? "kind" : "action"));
    if (n < size && !out_is_null(op, "from") && !out_is_null(op, "to") &&
        strcmp(out_text(op, "kind"), "reboot") != 0) {
        (void)snprintf(out + n, size - n, " %s -> %s", out_text(op, "from"), out_text(op, "to"));
    } else if (n < size && !out_is_null(op, "to")) {
        (void)snprintf(out + n, size - n, " on %s", out_text(op, "to"));
    }
}

static bool involves_external_host(struct json_object *op)
{
    return strcmp(out_text(op, "kind"), "hand-over") == 0 || strcmp(out_text(op, "kind"), "take-over") == 0;
}

/* Prints an operation's result. Adds the error only for a sub-operation, such as a drain's migration; a
 * top-level error is printed later. */
static void print_operation_result(struct json_object *op, const char *indent)
{
    const char *state = out_text(op, "state");
    char what[256];

    progress_describe_operation(op, what, sizeof what);
    printf("%s%s: %s%s%s after %s", indent, what, colour(state_colour(state)), state, colour(COLOUR_NONE),
           out_lasted(out_text(op, "started"), out_text(op, "ended")));
    if (indent[0] != '\0' && !out_is_null(op, "error")) {
        printf(": %s", out_text(op, "error"));
    } else if (!out_is_null(op, "warning")) {
        printf("; warning: %s", out_clean(out_text(op, "warning")));
    } else if (!out_is_null(op, "summary")) {
        printf(": %s", out_text(op, "summary"));
    } else if (strcmp(state, "done") == 0 && involves_external_host(op) && !out_is_null(op, "transport")) {
        printf("; memory and disks: %s", transport_text(out_text(op, "transport")));
    }
    printf("\n");
}

void progress_init(struct progress *p, bool quiet)
{
    p->quiet = quiet;
    p->bar = !quiet && isatty(STDERR_FILENO) && isatty(STDOUT_FILENO);
    p->line = (struct progress_line){0};
    p->told_ms = 0;
    p->said = json_object_new_object();
}

void progress_fini(struct progress *p)
{
    json_object_put(p->said);
}

void progress_erase_bar(struct progress *p)
{
    progress_line_erase(&p->line);
}

static void draw_bar(struct progress *p, struct json_object *op)
{
    char what[256], copied[128], bar[BAR_WIDTH + 1];
    double part = json_object_get_double(out_get(op, "progress"));
    int full = (int)(part * BAR_WIDTH);
    const char *lasted = out_lasted(out_text(op, "started"), NULL);

    progress_describe_operation(op, what, sizeof what);
    for (int i = 0; i < BAR_WIDTH; i++) {
        bar[i] = i < full ? '#' : '.';
    }
    bar[BAR_WIDTH] = '\0';
    if (out_is_null(op, "progress")) {
        progress_line_show(&p->line, "%.60s  %s  %s", what, out_text(op, "state"), lasted);
    } else if (progress_format_copied_bytes(op, copied)[0] !=
               '\0') { /* the byte counts leave no space on the line for a bar */
        progress_line_show(&p->line, "%.40s %3.0f %%  %s", what, part * 100, copied);
    } else {
        progress_line_show(&p->line, "%.60s  [%s] %3.0f %%  %s", what, bar, part * 100, lasted);
    }
}

/* Whether the same error was already printed for an earlier attempt on this VM. Records the error
 * otherwise. */
static bool is_repeated_failure(struct progress *p, struct json_object *op)
{
    char key[600];

    if (out_is_null(op, "vm") || out_is_null(op, "error")) {
        return false;
    }
    (void)snprintf(key, sizeof key, "%.64s failed: %.500s", out_text(op, "vm"), out_text(op, "error"));
    if (out_get(p->said, key) != NULL) {
        return true;
    }
    put_bool(p->said, key, true);
    return false;
}

/* Prints a line when an operation starts running, unless a progress bar shows that, and a line when it has
 * finished. Prints each line only once. */
static void print_state_change(struct progress *p, struct json_object *op, const char *indent)
{
    const char *id = out_text(op, "id");
    struct json_object *said = out_get(p->said, id);
    char what[256];

    if (p->quiet || (said != NULL && json_object_get_boolean(said))) {
        return;
    }
    if (progress_operation_has_ended(op)) {
        progress_erase_bar(p);
        if (indent[0] == '\0' || !is_repeated_failure(p, op)) {
            print_operation_result(op, indent);
        }
        put_bool(p->said, id, true);
    } else if (!p->bar && said == NULL && strcmp(out_text(op, "state"), "running") == 0) {
        progress_describe_operation(op, what, sizeof what);
        printf("%s%s: running (operation %s)\n", indent, what, id);
        put_bool(p->said, id, false);
    }
    (void)fflush(stdout);
}

/* Prints "who: what: text" only once, and not before after_ms have passed since the first call with this
 * message. */
static void print_message_once(struct progress *p, const char *indent, const char *subject, const char *label,
                               const char *text, int64_t delay_ms)
{
    int64_t now = monotonic_ms(), since;
    char key[600];

    (void)snprintf(key, sizeof key, "%.64s %s: %.500s", subject, label, text);
    if (out_get(p->said, key) == NULL) {
        put_int(p->said, key, now);
    }
    since = json_object_get_int64(out_get(p->said, key));
    if (!p->quiet && since >= 0 && now - since >= delay_ms) {
        progress_erase_bar(p);
        printf("%s%s: %s%s%s: %s\n", indent, subject, colour(COLOUR_YELLOW), label, colour(COLOUR_NONE),
               text);
        put_int(p->said, key, -1);
    }
}

static void print_wait_reason(struct progress *p, const char *indent, const char *subject, const char *why)
{
    print_message_once(p, indent, subject, "waiting", why, WAITS_MS);
}

void progress_report_vm_busy(struct progress *p, const char *vm)
{
    print_wait_reason(p, "", vm, "another operation on this VM is in progress");
}

/* Prints the steps taken to make a live migration converge. */
static void print_migration_steps(struct progress *p, struct json_object *op, const char *indent)
{
    struct json_object *list = out_get(op, "steps");
    const char *kind = out_text(op, "kind");
    /* For these kinds of operation, also print the operation's reason as a note, because they might
     * surprise the operator: a quick migration is not live, and a migration to an external host can leave
     * disks behind. */
    bool surprising = strcmp(kind, "quick-migrate") == 0 || strcmp(kind, "hand-over") == 0;

    for (size_t i = 0; i < out_length(list); i++) {
        print_message_once(p, indent, out_text(op, "vm"), "step", text_at(list, i), 0);
    }
    if (indent[0] == '\0' && surprising && !out_is_null(op, "why")) {
        print_message_once(p, indent, out_text(op, "vm"), "note", out_text(op, "why"), 0);
    }
}

static void print_blocked_vms(struct progress *p, struct json_object *op)
{
    struct json_object *list = out_get(op, "blocked");
    /* A volume drain skips blocked VMs instead of waiting for them. */
    bool stay = strcmp(out_text(op, "kind"), "volume-drain") == 0;

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        print_message_once(p, "  ", out_text(o, "vm"), stay ? "skipped" : "waiting", out_text(o, "why"),
                           stay ? 0 : WAITS_MS);
    }
    if (!out_is_null(op, "waits") && !progress_op_is_rolling_update(op)) {
        print_wait_reason(p, "", out_text(op, out_is_null(op, "vm") ? "volume" : "vm"),
                          out_text(op, "waits"));
    }
}

/* Prints hints for the VMs that a drain cannot move. After the drain has finished, prints them without
 * delay. */
static void print_blocked_vm_hints(struct progress *p, struct json_object *op)
{
    struct json_object *list = out_get(op, "remedies");

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        print_message_once(p, "  ", out_text(o, "vm"), "hint", out_text(o, "hint"),
                           progress_operation_has_ended(op) ? 0 : WAITS_MS);
    }
}

static void print_rolling_update_activity(struct progress *p, struct json_object *op)
{
    const char *who = out_is_null(op, "node") ? "cluster" : out_text(op, "node");

    if (!out_is_null(op, "activity")) {
        print_message_once(p, "", who, "step", out_text(op, "activity"), 0);
    }
    if (!out_is_null(op, "waits")) {
        print_wait_reason(p, "", who, out_text(op, "waits"));
    }
}

/* This host may power off before the operation has ended, so a warning cannot wait until then. */
static void print_shutdown_activity(struct progress *p, struct json_object *op)
{
    if (!out_is_null(op, "warning")) {
        print_message_once(p, "", "cluster", "warning", out_text(op, "warning"), 0);
    }
    if (!out_is_null(op, "activity")) {
        print_message_once(p, "", "cluster", "step", out_text(op, "activity"), 0);
    }
    (void)fflush(stdout);
}

void progress_print_operation_changes(struct progress *p, struct json_object *op)
{
    struct json_object *parts = out_get(op, "operations");

    if (!progress_operation_has_ended(op)) {
        print_state_change(p, op, "");
    }
    print_migration_steps(p, op, "");
    for (size_t i = 0; i < out_length(parts); i++) {
        print_migration_steps(p, json_object_array_get_idx(parts, i), "  ");
        print_state_change(p, json_object_array_get_idx(parts, i), "  ");
    }
    if (progress_op_is_rolling_update(op)) {
        print_rolling_update_activity(p, op);
    } else if (strcmp(out_text(op, "kind"), "cluster-shutdown") == 0 && !progress_operation_has_ended(op)) {
        print_shutdown_activity(p, op);
    }
    print_blocked_vms(p, op);
    print_blocked_vm_hints(p, op);
    print_state_change(p, op, "");
}

/* Returns the operation to draw: the first running sub-operation, or else `op` itself. */
static struct json_object *operation_to_draw(struct json_object *op)
{
    struct json_object *parts = out_get(op, "operations");

    for (size_t i = 0; i < out_length(parts); i++) {
        struct json_object *part = json_object_array_get_idx(parts, i);

        if (!progress_operation_has_ended(part) && strcmp(out_text(part, "state"), "running") == 0) {
            return part;
        }
    }
    return op;
}

/* Without a bar, periodically prints a line with the progress of a long copy. */
static void print_copy_progress(struct progress *p, struct json_object *op)
{
    int64_t now = monotonic_ms();
    char what[256], copied[128];

    p->told_ms = p->told_ms == 0 ? now : p->told_ms;
    if (!p->quiet && now - p->told_ms >= PRINT_INTERVAL_MS &&
        progress_format_copied_bytes(op, copied)[0] != '\0') {
        progress_describe_operation(op, what, sizeof what);
        printf("%s: %s\n", what, copied);
        (void)fflush(stdout);
        p->told_ms = now;
    }
}

void progress_draw(struct progress *p, struct json_object *op)
{
    if (p->bar) {
        draw_bar(p, operation_to_draw(op));
    } else {
        print_copy_progress(p, operation_to_draw(op));
    }
}
