/* The table of commands against the handlers of both sides: each row has its own, and each handler its row.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <string.h>

#include "cli/cli.h"
#include "service/handler.h"
#include "tests/cli/shell_double.h"

static void each_command_has_its_handlers(void **unused)
{
    (void)unused;
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            if (cli_handler_find(m->name) == NULL) {
                fail_msg("clusterctl does nothing for '%s': see cli/cmd/", m->name);
            }
            if (!m->local && handler_find(m->name) == NULL) {
                fail_msg("clusterd does nothing for '%s': see clusterd/service/serve_*.c", m->name);
            }
            if (m->local && handler_find(m->name) != NULL) {
                fail_msg("'%s' is local, and clusterd has a handler for it", m->name);
            }
        }
    }
    for (const struct command *m = command_requests; m->name != NULL; m++) {
        if (handler_find(m->name) == NULL) {
            fail_msg("clusterd does nothing for '%s': see clusterd/service/serve_*.c", m->name);
        }
    }
}

static void each_handler_has_its_row(void **unused)
{
    (void)unused;
    for (const struct cli_handler *const *list = cli_handlers; *list != NULL; list++) {
        for (const struct cli_handler *h = *list; h->name != NULL; h++) {
            const struct command *m = command_find(h->name);

            if (m == NULL || m->summary == NULL || cli_handler_find(h->name) != h) {
                fail_msg("clusterctl's handler of '%s' has no row of its own in commands/table.c", h->name);
            }
        }
    }
    for (const struct handler *const *list = handlers; *list != NULL; list++) {
        for (const struct handler *h = *list; h->name != NULL; h++) {
            if (command_find(h->name) == NULL || handler_find(h->name) != h) {
                fail_msg("clusterd's handler of '%s' has no row of its own in commands/table.c", h->name);
            }
        }
    }
}

/* What the parsers take for granted of each row. */
static void check_row(const struct command *m, const char *group)
{
    const struct command_arg *last = &m->arg[COMMAND_ARGS_MAX - 1], *many = NULL;

    if (command_find(m->name) != m) {
        fail_msg("two rows are called '%s'", m->name);
    }
    if (group != NULL && (strncmp(m->name, group, strlen(group)) != 0 || m->name[strlen(group)] != ' ')) {
        fail_msg("'%s' stands in the group '%s'", m->name, group);
    }
    if (last->word != NULL || last->option != NULL || last->key != NULL) {
        fail_msg("'%s' has no empty argument at its end: see COMMAND_ARGS_MAX", m->name);
    }
    EACH_ARG(m->arg, a)
    {
        const char *name = a->option != NULL ? a->option : a->key != NULL ? a->key : a->word;

        if (a->key != NULL && (m->local || command_key(m, a->key) != a)) {
            fail_msg("'%s' of '%s' cannot travel as '%s'", name, m->name, a->key);
        }
        if (a->option != NULL &&
            (a->help == NULL || a->word != NULL || (a->value == NULL) != (a->type == ARG_FLAG))) {
            fail_msg("--%s of '%s' lacks its help, or the name or type of its value", name, m->name);
        }
        if ((a->type == ARG_WORD) != (a->choices != NULL)) {
            fail_msg("'%s' of '%s': choices belong to words", name, m->name);
        }
        if (a->word != NULL && many != NULL) {
            fail_msg("'%s' of '%s' comes after a word that may be repeated", name, m->name);
        }
        many = a->many && a->word != NULL ? a : many;
    }
}

static void rows_are_whole(void **unused)
{
    (void)unused;
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            assert_non_null(m->summary);
            check_row(m, g->name);
        }
    }
    for (const struct command *m = command_requests; m->name != NULL; m++) {
        assert_null(m->summary);
        check_row(m, NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_command_has_its_handlers),
        cmocka_unit_test(each_handler_has_its_row),
        cmocka_unit_test(rows_are_whole),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
