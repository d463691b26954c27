#include "wait.h"

#include <errno.h>
#include <glib.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client.h"
#include "common/call.h"
#include "common/clock.h"
#include "common/ipc.h"
#include "names.h"
#include "outcome.h"
#include "output/output.h"
#include "progress.h"

#define USER_GROUP_MAX  8 /* half of the clients that clusterd takes from a user other than root */
#define POLL_MIN_MS     5
#define POLL_MAX_MS     500
#define LOST_MAX_MS     60000 /* how long to wait for a restarting daemon */
#define AGAIN_MS        500   /* how often to check whether a busy VM can take its refused request */
#define SENT_MAX        64    /* requests between polls; the daemon keeps only 256 finished operations */
#define GROUPS_PAUSE_MS 30000
#define SENT_IN_A_ROW   8  /* after this many requests, let the daemon do its other work */
#define POLLED_MAX      64 /* maximum number of unfinished operations to query per poll */

static volatile sig_atomic_t interrupted;

static void on_interrupt(int sig)
{
    (void)sig;
    interrupted = 1;
}

struct watch {
    struct batch *b;
    struct progress progress;
    int64_t begin_ms, deadline_ms, lost_ms, again_ms;
    unsigned sent;                        /* requests sent since the last poll */
    unsigned unfinished;                  /* number of operations that were unfinished at the last poll */
    size_t next;                          /* index of the operation that the next poll begins with */
    struct json_object *along;            /* owned; keys: the VMs that this batch's operations already move */
    struct client *line[BATCH_GROUP_MAX]; /* owned; connections for batch_send_group() */
    int64_t groups_ms;    /* after a refused connection, send requests singly until this time */
    struct sigaction old; /* the previous SIGINT handler */
};

void batch_init(struct batch *b, struct cli *c, const char *verb)
{
    /* A second Ctrl-C terminates the program immediately. */
    const struct sigaction act = {.sa_handler = on_interrupt, .sa_flags = (int)SA_RESETHAND};

    memset(b, 0, sizeof *b);
    b->c = c;
    b->verb = verb;
    b->quiet = c->json || c->xml;
    b->ops = json_object_new_array();
    b->errors = json_object_new_array();
    b->names = json_object_new_array();
    b->later = json_object_new_array();
    b->watch = calloc(1, sizeof *b->watch);
    if (b->watch == NULL) {
        abort();
    }
    b->watch->b = b;
    b->watch->along = json_object_new_object();
    progress_init(&b->watch->progress, b->quiet);
    (void)sigaction(SIGINT, &act, &b->watch->old);
}

/* Closes the extra connections that batch_send_group() opened, because clusterd accepts only a limited
 * number of clients. */
static void close_group_send_connections(struct watch *w)
{
    for (unsigned i = 0; i < BATCH_GROUP_MAX; i++) {
        call_free_client(STEAL(w->line[i]));
    }
}

void batch_fini(struct batch *b)
{
    close_group_send_connections(b->watch);
    json_object_put(b->watch->along);
    json_object_put(b->adapted);
    (void)sigaction(SIGINT, &b->watch->old, NULL);
    progress_fini(&b->watch->progress);
    free(b->watch);
    json_object_put(b->ops);
    json_object_put(b->errors);
    json_object_put(b->names);
    json_object_put(b->later);
}

void batch_add(struct batch *b, const char *name, struct json_object *op)
{
    struct json_object *vms = out_get(op, "vms");

    for (size_t i = 0; i < out_length(vms); i++) {
        put_bool(b->watch->along, text_at(vms, i), true);
    }
    append_json(b->ops, json_object_get(op));
    append_json(b->names, name ? json_object_new_string(name) : NULL);
}

/* ---- polling the operations ---- */

/* Sends a query. While the daemon has been unreachable for less than LOST_MAX_MS, returns 0 without a
 * result, because the daemon might be restarting. */
static int query_tolerating_daemon_restart(struct watch *w, const char *command, struct json_object *args,
                                           struct json_object **result, struct err *err)
{
    int rc = client_call(w->b->c, command, args, result, err);

    if (rc == RC_UNREACHABLE || rc == RC_TIMED_OUT) {
        w->lost_ms = w->lost_ms ? w->lost_ms : monotonic_ms();
        return monotonic_ms() - w->lost_ms < LOST_MAX_MS ? 0 : rc;
    }
    w->lost_ms = 0;
    return rc;
}

/* Whether the VM is in the state that this operation would leave it in if successful. */
static bool vm_state_shows_operation_succeeded(struct json_object *op, struct json_object *vm)
{
    const char *kind = out_text(op, "kind"), *state = out_text(vm, "state");

    if (strcmp(kind, "start") == 0 || strcmp(kind, "reset") == 0 || strcmp(kind, "reboot") == 0) {
        return strcmp(state, "running") == 0;
    }
    if (strcmp(kind, "stop") == 0 || strcmp(kind, "save") == 0) {
        return strcmp(state, "stopped") == 0 || strcmp(state, "saved") == 0;
    }
    if (strcmp(kind, "update") == 0) {
        return true; /* an update cannot get lost: what was not applied stays pending for the next start */
    }
    return !out_is_null(op, "to") && strcmp(out_text(vm, "owner"), out_text(op, "to")) == 0;
}

/* Infers an operation's result from its VM's state. This is needed when so many later operations have
 * finished that the daemon has dropped this one. */
static int infer_dropped_operation_result(struct watch *w, struct json_object *op, struct err *err)
{
    struct json_object *vm = NULL;
    char now[32], why[128];
    time_t t = time(NULL);
    struct tm tm;
    bool done;
    int rc = out_is_null(op, "vm") ? 0
                                   : query_tolerating_daemon_restart(
                                         w, "vm show", client_args("vm", out_text(op, "vm"), NULL), &vm, err);

    if (rc != 0 && rc != RC_NOT_FOUND) {
        return rc;
    }
    if (w->lost_ms != 0) {
        return 0; /* the daemon is unreachable; the next poll retries */
    }
    done = vm != NULL ? vm_state_shows_operation_succeeded(op, vm)
                      : strcmp(out_text(op, "kind"), "hand-over") == 0;
    (void)snprintf(why, sizeof why,
                   "the result of the operation is unknown: clusterd keeps only the most recent operations, "
                   "and no longer has this one%s%s",
                   vm ? "; the VM is " : "", vm ? out_text(vm, "state") : "");
    (void)strftime(now, sizeof now, "%Y-%m-%dT%H:%M:%S.000Z", gmtime_r(&t, &tm));
    put_text(op, "state", done ? "done" : "failed");
    put_json(op, "error", done ? NULL : json_object_new_string(why));
    put_text(op, "ended", now);
    json_object_put(vm);
    return 0;
}

/* Fetches the current state of operation i. */
static int refresh_operation(struct watch *w, size_t i, struct err *err)
{
    struct json_object *op = json_object_array_get_idx(w->b->ops, i), *result = NULL;
    int rc;

    if (progress_operation_has_ended(op)) {
        return 0;
    }
    rc = query_tolerating_daemon_restart(w, "ops show", client_args("op", out_text(op, "id"), NULL), &result,
                                         err);
    if (rc == RC_NOT_FOUND) {
        return infer_dropped_operation_result(w, op, err);
    }
    if (result != NULL && strcmp(out_text(op, "kind"), "node-remove") == 0) {
        /* Keep the node's name from the earlier reply, because the daemon knows only the ID of a removed
         * node. */
        put_json(result, "node", json_object_get(out_get(op, "node")));
    }
    if (result != NULL) {
        (void)json_object_array_put_idx(w->b->ops, i, result);
    }
    return rc;
}

/* Polls the operations once, and sets *running to the number that are unfinished. Stops after
 * `max_unfinished` unfinished ones, and the next poll continues there, so that waiting for thousands of
 * operations does not overload the daemon. */
static int poll_operations(struct watch *w, size_t max_unfinished, unsigned *unfinished_out, struct err *err)
{
    struct json_object *show = NULL;
    size_t n = json_object_array_length(w->b->ops), first = w->next;

    *unfinished_out = 0;
    w->next = 0;
    for (size_t k = 0; k < n; k++) {
        size_t i = (first + k) % n;
        struct json_object *op;
        int rc;

        if (*unfinished_out == max_unfinished) {
            w->next = i;
            break;
        }
        rc = refresh_operation(w, i, err);
        if (rc != 0) {
            return rc;
        }
        op = json_object_array_get_idx(w->b->ops, i);
        progress_print_operation_changes(&w->progress, op);
        if (!progress_operation_has_ended(op)) {
            (*unfinished_out)++;
            show = show ? show : op;
        }
    }
    if (show != NULL) {
        progress_draw(&w->progress, show);
    }
    return 0;
}

/* ---- sending ---- */

/* Converts a list of objects to a map, keyed by each object's member `key`. */
static struct json_object *index_list_by_key(struct json_object *list, const char *key)
{
    struct json_object *index = json_object_new_object();

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        put_json(index, out_text(o, key), json_object_get(o));
    }
    return index;
}

/* Collects finished operations while requests are still being sent, because the daemon might drop them
 * before the last request is sent. */
static void collect_finished_operations(struct watch *w)
{
    struct json_object *args = json_object_new_object();
    AUTO_JSON struct json_object *result = NULL, *index = NULL;
    struct err err = ERR_INIT;

    w->sent = 0;
    w->unfinished = 0;
    put_bool(args, "all", true);
    (void)client_call(w->b->c, "ops list", args, &result, &err);
    index = index_list_by_key(out_get(result, "operations"), "id");
    for (size_t i = 0; i < json_object_array_length(w->b->ops); i++) {
        struct json_object *op = json_object_array_get_idx(w->b->ops, i),
                           *now = out_get(index, out_text(op, "id"));

        if (!progress_operation_has_ended(op) && now != NULL && progress_operation_has_ended(now)) {
            (void)json_object_array_put_idx(w->b->ops, i, json_object_get(now));
            progress_print_operation_changes(&w->progress, now);
        }
        w->unfinished += now != NULL && !progress_operation_has_ended(now);
    }
}

static bool can_obtain_confirmation(const struct batch *b)
{
    return b->c->yes || (!b->quiet && isatty(STDIN_FILENO) && isatty(STDERR_FILENO));
}

/*
 * If the daemon's refusal `refusal` says that the VM can move only by being shut down and restarted, asks the
 * operator, and returns true if they agree. --yes does not count: existing scripts pass it, and rely on
 * `vm migrate` never shutting a VM down.
 */
static bool confirm_moving_vm_by_restart(struct batch *b, const struct err *refusal)
{
    if (!g_str_has_prefix(refusal->hint, IPC_RESTART_HINT) || b->c->yes || !can_obtain_confirmation(b)) {
        return false;
    }
    return cli_confirm(
               b->c,
               "%s. It will be shut down (powered off if that exceeds stop_timeout_ms) and started on "
               "another node.",
               refusal->msg) == 0;
}

/* Sends one request. With `retry_if_refused`, a refused request is queued for a retry instead of being
 * reported. */
static int send_batch_request(struct batch *b, const char *command, const char *object_name,
                              struct json_object *args, bool retry_if_refused)
{
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;
    int rc = client_call(b->c, command, json_object_get(args), &result, &err);

    if (rc == RC_REFUSED && confirm_moving_vm_by_restart(b, &err)) {
        put_bool(args, "restart", true);
        err = (struct err)ERR_INIT;
        rc = client_call(b->c, command, json_object_get(args), &result, &err);
    }
    json_object_put(b->adapted);
    b->adapted = json_object_get(out_get(result, "adapted"));
    if (rc == RC_REFUSED && retry_if_refused) {
        struct json_object *entry = client_args("command", command, "name", object_name, NULL);

        put_json(entry, "args", json_object_get(args));
        append_json(b->later, entry);
        rc = 0;
    } else if (rc != 0) {
        outcome_report_error(b, object_name, &err);
    } else if (!out_is_null(result, "operation")) {
        batch_add(b, object_name, out_get(result, "operation"));
    }
    json_object_put(args);
    return rc;
}

/* Counts n sent requests, and periodically collects the finished operations. The more operations are
 * unfinished, the less often it collects, because sending would otherwise take quadratic time. */
static void record_sent_requests(struct batch *b, unsigned n)
{
    struct watch *w = b->watch;

    w->sent += n;
    if (!b->c->no_wait && w->sent > SENT_MAX && w->sent > w->unfinished / 2 && out_length(b->ops) > 0) {
        collect_finished_operations(w);
    }
}

int batch_send(struct batch *b, const char *command, const char *name, struct json_object *args)
{
    /* Skip a VM that is already moving, because a rule keeps it together with an earlier VM of this
     * command. */
    if (name != NULL && out_get(b->watch->along, name) != NULL) {
        json_object_put(args);
        return 0;
    }
    if (interrupted) {
        json_object_put(args);
        b->cut = true;
        return RC_TIMED_OUT;
    }
    record_sent_requests(b, 1);
    return send_batch_request(b, command, name, args, b->wants != NULL && !b->c->no_wait);
}

/* Sends a cheap query, in order to wait for one iteration of the daemon's main loop. Without such pauses,
 * the daemon would write a whole group of requests to its journal, one fsync each, without reading the
 * other nodes' messages, and could lose quorum. */
static void yield_to_daemon(struct cli *c)
{
    AUTO_JSON struct json_object *ignored = NULL;
    struct err err = ERR_INIT;

    (void)client_call(c, "node libvirt", NULL, &ignored, &err);
}

/* Sends each request on its own connection, without waiting for the replies. Stops at the first that
 * cannot be sent, for example because the daemon has no free connection. Returns the number sent. */
static unsigned send_request_group(struct batch *b, struct batch_request *r, unsigned n, struct err *err)
{
    for (unsigned i = 0; i < n; i++) {
        r[i].rc = call_send_request(&b->watch->line[i], r[i].command, json_object_get(r[i].args), err);
        if (r[i].rc != 0) {
            return i;
        }
        if ((i + 1) % SENT_IN_A_ROW == 0 && i + 1 < n) {
            yield_to_daemon(b->c);
        }
    }
    return n;
}

unsigned batch_send_group(struct batch *b, struct batch_request *r, unsigned n)
{
    struct err err = ERR_INIT;
    unsigned sent = 0;

    n = geteuid() != 0 && n > USER_GROUP_MAX ? USER_GROUP_MAX : n;
    if (n > 1 && !interrupted && monotonic_ms() >= b->watch->groups_ms) {
        record_sent_requests(b, n);
        sent = send_request_group(b, r, n, &err);
        b->watch->groups_ms = sent < n ? monotonic_ms() + GROUPS_PAUSE_MS : 0;
    }
    for (unsigned i = 0; i < sent; i++) {
        AUTO_JSON struct json_object *result = NULL;

        err = (struct err)ERR_INIT;
        r[i].rc = call_receive_reply(b->watch->line[i], &result, &err);
        r[i].adapted = json_object_get(out_get(result, "adapted"));
        if (r[i].rc != 0) {
            names_add_hint_to_error(b->c, &err);
            outcome_report_error(b, r[i].name, &err);
        } else if (!out_is_null(result, "operation")) {
            batch_add(b, r[i].name, out_get(result, "operation"));
        }
    }
    if (b->watch->groups_ms != 0) {
        close_group_send_connections(b->watch);
    }
    if (sent > 0) {
        return sent;
    }
    r->rc = batch_send(b, r->command, r->name, json_object_get(r->args));
    r->adapted = STEAL(b->adapted);
    return 1;
}

/* Resends the refused requests whose VMs are no longer busy. A second refusal is an error. */
static int resend_refused_requests(struct watch *w, struct err *err)
{
    struct batch *b = w->b;
    struct json_object *entries = b->later, *result = NULL, *vms;
    int rc;

    if (out_length(entries) == 0 || monotonic_ms() < w->again_ms) {
        return 0;
    }
    w->again_ms = monotonic_ms() + AGAIN_MS;
    rc = query_tolerating_daemon_restart(w, "vm list", NULL, &result, err);
    if (result == NULL) {
        return rc;
    }
    vms = index_list_by_key(out_get(result, "vms"), "name");
    b->later = json_object_new_array();
    for (size_t i = 0; i < out_length(entries); i++) {
        struct json_object *entry = json_object_array_get_idx(entries, i);
        const char *name = get_text(entry, "name");
        struct json_object *vm = out_get(vms, name);

        if (vm == NULL || !b->wants(vm)) {
            continue; /* the VM is gone, or no longer needs this request */
        }
        if (out_is_null(vm, "operation") && !interrupted) {
            (void)send_batch_request(b, get_text(entry, "command"), name,
                                     json_object_get(out_get(entry, "args")), false);
        } else {
            progress_report_vm_busy(&w->progress, name);
            append_json(b->later, json_object_get(entry));
        }
    }
    json_object_put(entries);
    json_object_put(vms);
    json_object_put(result);
    return 0;
}

/* ---- waiting for completion ---- */

static int report_stopped_waiting(struct watch *w, const char *why)
{
    struct batch *b = w->b;
    char ids[160];
    struct err err = ERR_INIT;

    for (size_t i = 0; i < out_length(b->later); i++) {
        (void)err_set(&err, RC_TIMED_OUT,
                      "%s; the request was not sent, because another operation on the VM is in progress",
                      why);
        outcome_report_error(b, out_text(json_object_array_get_idx(b->later, i), "name"), &err);
    }
    outcome_list_unfinished_op_ids(b, ids, sizeof ids);
    (void)err_set(&err, RC_TIMED_OUT, "%s%s", why, ids[0] ? "; the operation continues" : "");
    if (ids[0] != '\0') {
        err_hint(&err, "clusterctl ops wait %s", ids);
    }
    if (b->quiet) {
        outcome_report_error(b, NULL, &err);
    } else {
        (void)cli_fail(b->c, &err, NULL);
        b->rc = RC_TIMED_OUT;
    }
    return RC_TIMED_OUT;
}

/* Returns the poll interval: 1/40 of the time waited so far, so that polling adds little delay to a short
 * operation. */
static int poll_interval_ms(const struct watch *w)
{
    int64_t ms = (monotonic_ms() - w->begin_ms) / 40;

    return (int)(ms < POLL_MIN_MS ? POLL_MIN_MS : ms > POLL_MAX_MS ? POLL_MAX_MS : ms);
}

static int watch_operations(struct watch *w)
{
    struct err err = ERR_INIT;
    unsigned running = 0;
    int rc;

    for (;;) {
        bool last = interrupted || (w->deadline_ms >= 0 && monotonic_ms() >= w->deadline_ms);

        rc = resend_refused_requests(w, &err);
        rc = rc != 0 ? rc : poll_operations(w, last ? SIZE_MAX : POLLED_MAX, &running, &err);
        if (rc != 0) {
            progress_erase_bar(&w->progress);
            outcome_report_error(w->b, NULL, &err);
            return rc;
        }
        if (running == 0 && out_length(w->b->later) == 0 && !w->b->cut) {
            progress_erase_bar(&w->progress);
            return 0;
        }
        if (last) {
            progress_erase_bar(&w->progress);
            return report_stopped_waiting(w, interrupted ? "interrupted" : "timed out waiting");
        }
        client_pause(w->b->c, poll_interval_ms(w));
    }
}

static struct json_object *build_repeated_start(struct json_object *op)
{
    struct json_object *args = client_args("vm", out_text(op, "vm"), "node", get_text(op, "to"), NULL);

    put_bool(args, "use_spare", true); /* the refused start had passed the spare capacity check */
    return args;
}

/* Asks the user to confirm each VM start that was refused because a disk image was replaced or is
 * outdated, and then repeats that start (D10). Returns true if any start was repeated. */
static bool confirm_and_retry_vm_starts(struct batch *b)
{
    bool asks = can_obtain_confirmation(b), again = false;

    for (size_t i = 0; asks && !interrupted && i < json_object_array_length(b->ops); i++) {
        struct json_object *op = json_object_array_get_idx(b->ops, i), *args, *result = NULL;
        struct err err = ERR_INIT;

        if (!outcome_start_needs_image_confirmation(op) ||
            (!out_is_null(op, "action") && b->repeat == NULL) ||
            cli_confirm(b->c, "VM '%s': %s.", out_text(op, "vm"), out_text(op, "error")) != 0) {
            continue;
        }
        args = b->repeat != NULL ? json_object_get(b->repeat) : build_repeated_start(op);
        put_bool(args, "confirm_images", true);
        if (b->c->yes) {
            cli_warn(b->c, "warning: VM '%s': %s", out_text(op, "vm"), out_text(op, "error"));
        }
        if (client_call(b->c, b->repeat != NULL ? b->c->command->name : "vm start", args, &result, &err) ==
            0) {
            (void)json_object_array_put_idx(b->ops, i, json_object_get(out_get(result, "operation")));
            again = true;
        } else {
            outcome_report_error(b, out_text(op, "vm"), &err);
        }
        json_object_put(result);
    }
    return again;
}

int batch_finish(struct batch *b, bool several, struct json_object *extra)
{
    struct watch *w = b->watch;

    close_group_send_connections(w);
    w->begin_ms = monotonic_ms();
    w->deadline_ms = b->c->timeout_ms < 0 ? -1 : w->begin_ms + b->c->timeout_ms;
    if (b->c->no_wait) {
        outcome_print_submitted(b);
        if (b->cut) {
            (void)report_stopped_waiting(w, "interrupted");
        }
    } else if (json_object_array_length(b->ops) > 0 || out_length(b->later) > 0 || b->cut) {
        if (watch_operations(w) == 0 && confirm_and_retry_vm_starts(b)) {
            (void)watch_operations(w);
        }
        outcome_report_failures(b);
    }
    if (b->quiet) {
        outcome_print_batch_result(b, several, extra);
    } else {
        json_object_put(extra);
    }
    return b->rc;
}
