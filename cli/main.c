/* main.c - the entry point of clusterctl: parses the command line and runs the command. */
#include "config.h"

#include "host/ask.h"
#include "cli.h"
#include "cmd/status_check.h"
#include "request/names.h"
#include "request/outcome.h"
#include "request/permission.h"
#include "vm/creation.h"
#include "worker.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/call.h"
#include "common/cleanup.h"

static struct json_object *copy_words(char **word, unsigned n)
{
    struct json_object *words = json_object_new_array();

    for (unsigned i = 0; i < n; i++) {
        append_text(words, word[i]);
    }
    return words;
}

static int run_command_line(struct cli *c, char **word, unsigned n)
{
    AUTO_JSON struct json_object *as_typed = copy_words(word, n); /* parsing rearranges them */
    const struct cli_handler *handler;
    struct line l = {0};
    unsigned words;
    int rc = line_begin(c, &l, word, n);

    if (rc != 0) {
        return rc;
    }
    if (c->worker != NULL && (l.n == 0 || l.v[0][0] == '_')) { /* creation_run() refuses other commands */
        return RC_DENIED;
    }
    if (l.version) {
        printf("clusterctl %s\n", PACKAGE_VERSION);
        return 0;
    }
    if (l.n == 0 && !l.help) {
        help_main();
        return RC_USAGE;
    }
    if (l.n == 0 || strcmp(l.v[0], "help") == 0 || line_is_help(l.v[0])) {
        help_main();
        return 0;
    }
    if (strcmp(l.v[0], "_man") == 0) {
        manual_print();
        return 0;
    }
    if (strcmp(l.v[0], "_complete") == 0) {
        return complete_line(c, l.v + 1, l.n - 1);
    }
    if (strcmp(l.v[0], "_host") == 0 && l.n == 2) {
        return ask_exec_host_program(c, l.v[1]);
    }
    if (strcmp(l.v[0], "_host") == 0 && l.n == 3) {
        return ask_relay_host_action_to_node(c, l.v[1], l.v[2]);
    }
    words = find_command(c, l.v, l.n, l.help, &rc);
    if (words == 0) {
        return rc;
    }
    rc = line_rest(c, &l, words);
    if (rc == 0 && l.help) {
        help_command(c->command);
        return 0;
    }
    rc = rc != 0 ? rc : line_check(c);
    if (rc == 0) {
        line_print_notes(c);
    }
    rc = rc != 0 ? rc : permission_check_root(c);
    rc = rc != 0 ? rc : names_check_arguments_exist(c);
    handler = cli_handler_find(c->command->name);
    assert(handler != NULL); /* checked by tests/cli/test_table */
    if (rc == 0 && (c->worker != NULL || creation_is_command(c))) {
        return creation_run(c, handler, as_typed);
    }
    return rc != 0 ? rc : handler->run(c);
}

/* Returns the part of an argument that may be a secret, or NULL: an address, the
 * value of a KEY=VALUE pair, a pairing key, or an alert's recipient or webhook. */
static char *find_secret(char *word, const char *previous)
{
    if (strcmp(previous, "--key") == 0 || strcmp(previous, "--recipient") == 0 ||
        strcmp(previous, "--webhook") == 0 || strchr(word, '@') != NULL || strstr(word, "://") != NULL) {
        return word;
    }
    return strpbrk(word, "=?");
}

/* Every user of the host can read the arguments with ps. Returns a copy, which the caller owns. */
static struct json_object *hide_arguments(char **word, unsigned n)
{
    struct json_object *copy = copy_words(word, n);

    for (unsigned i = 0; i < n; i++) {
        char *secret = find_secret(word[i], i > 0 ? text_at(copy, i - 1) : "");

        if (secret != NULL) {
            memset(secret, '*', strlen(secret));
        }
    }
    return copy;
}

/* If `collected` is not NULL, it receives the result or the error as a document. */
static int run(char **word, unsigned n, struct worker *worker, struct json_object *collected)
{
    struct cli c = {.timeout_ms = -1, .worker = worker, .collected = collected};
    int rc;

    /* Detect the output format first, so that even a parse error is printed in that format. */
    for (unsigned i = 0; i < n && strcmp(word[i], "--") != 0; i++) {
        c.json |= strcmp(word[i], "--json") == 0;
        c.xml |= strcmp(word[i], "--xml") == 0;
    }
    c.json |= collected != NULL && !c.xml;
    rc = run_command_line(&c, word, n);

    call_free_client(c.client);
    line_fini(&c);
    if (fflush(stdout) != 0 && rc == 0) {
        rc = RC_IO;
    }
    return rc;
}

static int run_as_plugin(char **word, unsigned n)
{
    AUTO_JSON struct json_object *documents = json_object_new_array();

    (void)run(word, n, NULL, documents);
    return status_check_report(documents);
}

/* Returns the exit status. */
static int run_for_user(char **typed, unsigned n)
{
    AUTO_JSON struct json_object *copy = hide_arguments(typed, n);
    AUTO_FREE char **word = calloc(n + 1, sizeof *word);
    int rc;

    if (word == NULL) {
        return rc_exit_status(RC_NO_MEMORY);
    }
    for (unsigned i = 0; i < n; i++) {
        word[i] = (char *)(uintptr_t)text_at(copy, i);
    }
    if (status_check_is_requested(word, n)) {
        return run_as_plugin(word, n);
    }
    rc = run(word, n, NULL, NULL);
    if (rc == RC_CONFIG_DIFFERS) {
        return EXIT_CONFIG_DIFFERS;
    }
    return rc == RC_SHUTDOWN_CANCELLED ? EXIT_SHUTDOWN_CANCELLED : rc_exit_status(rc);
}

int main(int argc, char **argv)
{
    struct worker worker;
    int rc;

    if (argc != 3 || strcmp(argv[1], "_create") != 0) {
        return run_for_user(argv + 1, (unsigned)argc - 1);
    }
    rc = worker_init(&worker, argv[2]) ? run(worker.word, worker.words, &worker, NULL) : RC_BAD_INPUT;
    worker_fini(&worker, rc);
    return rc_exit_status(rc);
}
