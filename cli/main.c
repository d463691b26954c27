/* main.c - the entry point of clusterctl: parses the command line and runs the command. */
#include "config.h"

#include "host/ask.h"
#include "cli.h"
#include "request/names.h"
#include "request/permission.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/call.h"

static int run_command_line(struct cli *c, char **word, unsigned n)
{
    const struct cli_handler *handler;
    struct line l = {0};
    unsigned words;
    int rc = line_begin(c, &l, word, n);

    if (rc != 0) {
        return rc;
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
    return rc != 0 ? rc : handler->run(c);
}

int main(int argc, char **argv)
{
    struct cli c = {.timeout_ms = -1};
    int rc;

    /* Detect the output format first, so that even a parse error is printed in that format. */
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        c.json |= strcmp(argv[i], "--json") == 0;
        c.xml |= strcmp(argv[i], "--xml") == 0;
    }
    rc = run_command_line(&c, argv + 1, (unsigned)argc - 1);

    call_free_client(c.client);
    line_fini(&c);
    if (fflush(stdout) != 0 && rc == 0) {
        rc = RC_IO;
    }
    return rc_exit_status(rc);
}
