/* creation_follow.c - starts the worker of a creation, and acts as its terminal. */
#include "creation.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/creation.h"
#include "domain/clone.h"
#include "host/ssh.h"
#include "output/output.h"
#include "request/client.h"
#include "request/progress.h"
#include "request/wait.h"

#define PAUSE_MS   100   /* between queries for the operation's state */
#define OUTPUT_MS  1000  /* between queries for output, each of which runs a program on the node */
#define LOG_MS     10000 /* between lines of progress, without a terminal */
#define BUSY_MS    20000 /* for a node that is serving too many requests */
#define SILENCE_MS 60000 /* for a node that does not answer, or a worker that outlives its operation */

struct follower {
    struct cli *c;
    const char *node;
    char id[40];
    struct json_object *op;   /* owned; NULL if the command changes nothing */
    struct json_object *poll; /* owned; the node's last reply */
    int64_t printed[2];       /* bytes of standard output and standard error */
    struct progress bar;
    int64_t logged_ms;
    int refusal; /* the code with which this process has refused the worker's question */
};

static volatile sig_atomic_t interrupted;

static void on_interrupt(int number)
{
    (void)number;
    interrupted = 1;
}

/* Ctrl-C must not interrupt a request, whose outcome would then be unknown. */
static void allow_interrupt(bool allowed)
{
    sigset_t set;

    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGINT);
    (void)sigprocmask(allowed ? SIG_UNBLOCK : SIG_BLOCK, &set, NULL);
}

static void pause_for(struct cli *c, int ms)
{
    sigset_t before;

    (void)sigprocmask(SIG_BLOCK, NULL, &before);
    allow_interrupt(true);
    client_pause(c, ms);
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
}

/* ---- requests ---- */

int creation_call_node(struct cli *c, const char *command, struct json_object *args,
                       struct json_object **result, struct err *err)
{
    AUTO_JSON struct json_object *request = args;
    const int64_t until = monotonic_ms() + BUSY_MS;

    for (;; pause_for(c, OUTPUT_MS / 4)) {
        AUTO_JSON struct json_object *reply = NULL;
        int rc = client_call(c, command, json_object_get(request), &reply, err);

        if (rc == 0 && result != NULL) {
            json_object_put(*result);
            *result = STEAL(reply);
        }
        if (rc != RC_FAILED || monotonic_ms() > until) {
            return rc;
        }
    }
}

/* Runs a step of agents/host/creation.h. Takes over `args`. `result` may be NULL. */
static int exchange(const struct follower *f, const char *step, struct json_object *args,
                    struct json_object **result, struct err *err)
{
    struct json_object *request = args != NULL ? args : json_object_new_object();

    put_text(request, "node", f->node);
    put_text(request, "id", f->id);
    put_text(request, "step", step);
    return creation_call_node(f->c, "creation exchange", request, result, err);
}

static int send_file(const struct follower *f, const char *step, struct json_object *contents,
                     struct err *err)
{
    const char *text = json_object_to_json_string_ext(contents, JSON_C_TO_STRING_PLAIN);
    const size_t length = strlen(text);
    char piece[2 * CREATION_PIECE + 1];
    int rc = 0;

    for (size_t at = 0; at < length && rc == 0; at += CREATION_PIECE) {
        struct json_object *args = json_object_new_object();

        creation_encode(text + at, length - at < CREATION_PIECE ? length - at : CREATION_PIECE, piece);
        put_text(args, "data", piece);
        put_int(args, "offset", (int64_t)at);
        rc = exchange(f, step, args, NULL, err);
    }
    return rc;
}

static int call_for_operation(const struct follower *f, const char *command, struct json_object **result,
                              struct err *err)
{
    struct json_object *args = json_object_new_object();

    put_int(args, "op", out_int(f->op, "id"));
    return client_call(f->c, command, args, result, err);
}

static int start_worker(struct follower *f, const struct creation_order *order, struct err *err)
{
    AUTO_JSON struct json_object *answer = NULL;
    int rc = send_file(f, "order", order->contents, err);

    if (rc != 0) {
        return rc;
    }
    if (order->changes_nothing) {
        return exchange(f, "try", NULL, NULL, err);
    }
    rc = client_call(
        f->c, "creation begin",
        client_args("vm", order->vm, "node", f->node, "order", f->id, "command", f->c->command->name, NULL),
        &answer, err);
    f->op = json_object_get(get_json(answer, "operation"));
    return rc;
}

/* Returns false if no operation has been cancelled. */
static bool cancel(const struct follower *f, struct err *err)
{
    AUTO_JSON struct json_object *answer = NULL;

    if (f->op == NULL) {
        (void)err_set(err, RC_FAILED, "the command was cancelled");
        return false;
    }
    return call_for_operation(f, "ops cancel", &answer, err) == 0;
}

/* ---- the worker's terminal ---- */

/* Returns true if more may be waiting. */
static bool print_piece(struct follower *f, FILE *stream)
{
    CLEANUP(buf_fini) struct buf data = BUF_INIT;

    if (!creation_decode(get_text(f->poll, stream == stdout ? CREATION_STDOUT : CREATION_STDERR), &data) ||
        data.len == 0) {
        return false;
    }
    progress_erase_bar(&f->bar);
    (void)fwrite(data.data, 1, data.len, stream);
    (void)fflush(stream);
    f->printed[stream == stderr] += (int64_t)data.len;
    return data.len == CREATION_PIECE;
}

static int print_new_output(struct follower *f, struct err *err)
{
    for (bool has_more = true; has_more;) {
        struct json_object *args = json_object_new_object(), *result;
        bool has_failed;

        put_int(args, CREATION_STDOUT, f->printed[0]);
        put_int(args, CREATION_STDERR, f->printed[1]);
        if (exchange(f, "poll", args, &f->poll, err) != 0) {
            return err->rc;
        }
        result = get_json(f->poll, CREATION_RESULT);
        has_failed = result != NULL && out_int(result, "rc") != 0; /* the result or the error comes last */
        has_more = print_piece(f, has_failed ? stdout : stderr);
        has_more = print_piece(f, has_failed ? stderr : stdout) || has_more;
    }
    return 0;
}

/* Returns 0, or the code of the printed error. */
static int answer_question(struct follower *f, struct json_object *question)
{
    AUTO_JSON struct json_object *answer = json_object_new_object();
    const char *host = get_text(question, "ssh");
    struct err err = ERR_INIT;

    progress_erase_bar(&f->bar);
    if (host != NULL) { /* the worker decides what a failure means */
        ssh_login(&host, 1, &err);
        put_text(answer, "sockets", ssh_socket_directory());
        put_int(answer, "rc", err.rc);
        put_text(answer, "message", err.msg);
        put_text(answer, "hint", err.hint);
    } else if (cli_confirm(f->c, "%s", out_text(question, "confirm")) != 0) {
        return RC_REFUSED;
    }
    return send_file(f, "answer", answer, &err) == 0 ? 0 : cli_fail(f->c, &err, "cannot send the answer");
}

static void show_progress(struct follower *f)
{
    if (out_is_null(f->op, "progress") || strcmp(out_text(f->op, "state"), "running") != 0) {
        return;
    }
    if (f->bar.bar) {
        progress_draw(&f->bar, f->op);
    } else if (monotonic_ms() - f->logged_ms >= LOG_MS) {
        cli_note(f->c, "%s: %.0f %% (operation %" PRId64 ")", out_text(f->op, "vm"),
                 100 * json_object_get_double(out_get(f->op, "progress")), out_int(f->op, "id"));
        f->logged_ms = monotonic_ms();
    }
}

/* ---- waiting ---- */

static bool is_operation_open(const struct follower *f)
{
    return f->op != NULL && !progress_operation_has_ended(f->op);
}

/* Returns when it is time to ask for output. */
static void watch_operation(struct follower *f)
{
    const int64_t until = monotonic_ms() + OUTPUT_MS;

    if (!is_operation_open(f)) {
        pause_for(f->c, OUTPUT_MS / 4);
    }
    while (is_operation_open(f) && !interrupted && monotonic_ms() < until) {
        AUTO_JSON struct json_object *op = NULL;
        int rc;

        pause_for(f->c, PAUSE_MS);
        rc = call_for_operation(f, "ops show", &op, &(struct err)ERR_INIT);
        if (rc == 0 || rc == RC_NOT_FOUND) { /* only finished operations are dropped */
            json_object_put(f->op);
            f->op = STEAL(op);
        }
        show_progress(f);
    }
}

/* Returns when the worker has exited. Otherwise sets `err` or f->refusal. */
static void follow(struct follower *f, struct err *err)
{
    for (int64_t until = monotonic_ms() + SILENCE_MS; monotonic_ms() < until;) {
        watch_operation(f);
        if (interrupted && !cancel(f, err)) {
            (void)print_new_output(f, &(struct err)ERR_INIT); /* it may have just finished */
            return;
        }
        interrupted = 0;
        if (print_new_output(f, err) != 0) {
            if (is_operation_open(f)) {
                continue;
            }
            return;
        }
        if (!is_operation_open(f) && !out_bool(f->poll, "running")) {
            return;
        }
        if (f->op != NULL && !is_operation_open(f)) {
            continue; /* the worker is deleting its disks */
        }
        if (!out_is_null(f->poll, CREATION_QUESTION)) {
            allow_interrupt(true);
            f->refusal = answer_question(f, out_get(f->poll, CREATION_QUESTION));
            allow_interrupt(false);
        }
        if (f->refusal != 0) {
            (void)cancel(f, err);
            return;
        }
        until = monotonic_ms() + SILENCE_MS;
    }
}

/* Explains why the worker's own result is missing. */
static int report_missing_result(const struct follower *f, struct err *err)
{
    const int64_t id = out_int(f->op, "id");

    if (err->rc == 0) {
        (void)err_set(err, RC_FAILED, "the command was interrupted on node '%s'", f->node);
    }
    if (f->op == NULL) {
        return cli_fail(f->c, err, "cannot run '%s'", f->c->command->name);
    }
    if (is_operation_open(f)) {
        err_hint(err, "to see its result: clusterctl ops list --all");
        return cli_fail(f->c, err, "stopped waiting for operation %" PRId64, id);
    }
    if (out_is_null(f->op, "error")) {
        err_hint(err, "check the VM: clusterctl vm show %s", out_text(f->op, "vm"));
        return cli_fail(f->c, err, "operation %" PRId64 " has succeeded, but its output is lost", id);
    }
    return cli_refuse(f->c, RC_FAILED, "the cluster deletes any unfinished disks; you can repeat the command",
                      "'%s' did not finish on node '%s': %s", f->c->command->name, f->node,
                      out_text(f->op, "error"));
}

static int conclude(const struct follower *f, struct err *err)
{
    struct json_object *result = get_json(f->poll, CREATION_RESULT);

    if (f->refusal != 0 || !is_operation_open(f)) {
        (void)exchange(f, "remove", NULL, NULL, &(struct err)ERR_INIT);
    }
    if (f->refusal != 0) {
        return f->refusal;
    }
    if (result == NULL) {
        return report_missing_result(f, err);
    }
    if (out_bool(f->poll, "interrupted") && strcmp(out_text(f->op, "state"), "failed") == 0) {
        cli_note(
            f->c,
            "node '%s' cancelled the command, because its clusterd stopped or lost contact with the cluster",
            f->node);
    }
    return (int)out_int(result, "rc");
}

static int print_submitted(const struct follower *f)
{
    struct batch b;
    int rc;

    batch_init(&b, f->c, "create disks");
    batch_add(&b, out_text(f->op, "vm"), f->op);
    rc = batch_finish(&b, false, NULL);
    batch_fini(&b);
    return rc;
}

int creation_send_and_follow(struct cli *c, const struct creation_order *order)
{
    /* A second Ctrl-C terminates this process immediately. */
    const struct sigaction action = {.sa_handler = on_interrupt, .sa_flags = (int)SA_RESETHAND};
    const bool is_detached = get_bool(order->contents, "detached");
    struct follower f = {.c = c, .node = order->node, .logged_ms = monotonic_ms()};
    struct err err = ERR_INIT;
    int rc;

    clone_generate_uuid(f.id);
    f.id[CREATION_ID_LENGTH] = '\0';
    allow_interrupt(false);
    (void)sigaction(SIGINT, &action, NULL);
    progress_init(&f.bar, c->json || c->xml);
    rc = start_worker(&f, order, &err);
    if (rc == 0 && !is_detached) {
        follow(&f, &err);
    }
    progress_erase_bar(&f.bar);
    rc = rc == 0 && is_detached ? print_submitted(&f) : conclude(&f, &err);
    progress_fini(&f.bar);
    json_object_put(f.op);
    json_object_put(f.poll);
    return rc;
}
