/* Gives every number, size, rate and duration in the command table the values that people mistype. Each must
 * be understood correctly or refused. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli.h"
#include "core/options.h"
#include "request/query.h"

#define REFUSED   (-1)
#define WORDS_MAX (2 * COMMAND_ARGS_MAX)

static const char *const mistakes[] = {
    "2k",    "2,000",  "1.000",  "abc",    "-1",     "",     "2x",
    "2 000", "64.000", "2,000M", "1.000G", "1.000s", "2e3x", "99999999999999999999"};

struct line_words {
    struct cli_text text[WORDS_MAX];
    char *word[WORDS_MAX];
    unsigned n;
};

static void add_word(struct line_words *w, struct cli_text text)
{
    w->text[w->n] = text;
    w->word[w->n] = w->text[w->n].text;
    w->n++;
}

static const char *name_of(const struct command_arg *a)
{
    return a->option != NULL ? a->option : a->word;
}

/* Judges by the placeholder too, so that a number declared as text fails. Returns NULL for other arguments.
 */
static const char *valid_number(const struct command_arg *a)
{
    const char *shown = a->option != NULL ? a->value : a->word;

    if (shown == NULL) {
        return NULL;
    }
    if (a->type == ARG_DURATION || strcmp(shown, "DURATION") == 0) {
        return "90s";
    }
    if (a->type == ARG_SIZE || a->type == ARG_BYTES || a->type == ARG_RATE || a->type == ARG_RATE_HOURS ||
        strcmp(shown, "SIZE") == 0 || strcmp(shown, "BYTES") == 0 || strcmp(shown, "RATE") == 0) {
        return "1.5G";
    }
    return a->type == ARG_NUMBER || strcmp(shown, "N") == 0 ? "12" : NULL;
}

static struct cli_text valid_value(const struct command_arg *a)
{
    if (a->choices != NULL) {
        return cli_format("%.*s", (int)strcspn(a->choices, "|"), a->choices);
    }
    return cli_format("%s", valid_number(a) != NULL ? valid_number(a) : "x");
}

/* Parses a line with the required arguments, and with `value` for `tested`. */
static int64_t parse(const struct command *command, const struct command_arg *tested, const char *value)
{
    struct cli c = {.command = command};
    struct line_words w = {.n = 0};
    int64_t number;

    for (int positional = 0; positional < 2; positional++) {
        EACH_ARG(command, a)
        {
            struct cli_text text = a == tested ? cli_format("%s", value) : valid_value(a);

            if ((a == tested || (a->needed & ON_LINE) != 0) && (a->word != NULL) == positional) {
                add_word(&w, positional ? text : cli_format("--%s=%s", a->option, text.text));
            }
        }
        if (!positional) {
            add_word(&w, cli_format("--"));
        }
    }
    number = line_rest(&c, &(struct line){.v = w.word, .n = w.n}, 0) == 0 && line_check(&c) == 0
                 ? cli_number(&c, name_of(tested))
                 : REFUSED;
    line_fini(&c);
    return number;
}

static void check_argument(const struct command *command, const struct command_arg *a)
{
    const char *valid = valid_number(a);
    const int64_t meant = strcmp(valid, "12") == 0 ? 12 : strcmp(valid, "90s") == 0 ? 90000 : 3 << 29;

    if (parse(command, a, valid) != meant) {
        fail_msg("'%s' misreads '%s' for %s", command->name, valid, name_of(a));
    }
    for (size_t i = 0; i < sizeof mistakes / sizeof *mistakes; i++) {
        const int64_t number = parse(command, a, mistakes[i]);
        const bool is_2_kib = a->type == ARG_BYTES && strcmp(mistakes[i], "2k") == 0 && number == 2048;

        if (number != REFUSED && !is_2_kib) {
            fail_msg("'%s' reads '%s' for %s as %" PRId64, command->name, mistakes[i], name_of(a), number);
        }
    }
}

static void each_number_of_each_command_is_understood_or_refused(void **unused)
{
    unsigned checked = 0;

    (void)unused;
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            EACH_ARG(m, a)
            {
                if (valid_number(a) != NULL) {
                    check_argument(m, a);
                    checked++;
                }
            }
        }
    }
    assert_true(checked > 30);
}

static void a_mistyped_timeout_is_refused(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < sizeof mistakes / sizeof *mistakes; i++) {
        struct cli_text option = cli_format("--timeout=%s", mistakes[i]);
        struct cli c = {.command = NULL};

        assert_int_equal(line_begin(&c, &(struct line){.n = 0}, (char *[]){option.text}, 1), RC_USAGE);
        line_fini(&c);
    }
}

/* Returns true if both clusterctl and the core accept KEY=VALUE. */
static bool accepts_setting(const struct command *command, const char *key, const char *value)
{
    const bool of_vm = strcmp(command->name, "vm set") == 0;
    struct cli_text pair = cli_format("%s=%s", key, value);
    struct cli c = {.command = command, .arg = (char *[]){pair.text, pair.text}, .args = 1 + of_vm};
    AUTO_JSON struct json_object *pairs = query_pairs(&c, of_vm);
    struct vm_settings settings;
    struct options options;

    vm_settings_init(&settings);
    options_init(&options);
    if (pairs == NULL) {
        return false;
    }
    return of_vm ? vm_settings_set(&settings, FEATURE_LEVEL, key, get_text(pairs, key), NULL) == 0
                 : options_set(&options, FEATURE_LEVEL, key, get_text(pairs, key), NULL) == 0;
}

static void check_settings(const struct command *command)
{
    unsigned n;
    const struct option_row *rows = help_keys(command, &n);

    for (const struct option_row *row = rows; row < rows + n; row++) {
        if (row->max == 0) {
            continue;
        }
        assert_true(accepts_setting(command, row->key, cli_format("%u", row->max).text));
        for (size_t i = 0; i < sizeof mistakes / sizeof *mistakes; i++) {
            const bool is_2_kib = strstr(row->key, "_mib") != NULL && strcmp(mistakes[i], "2k") == 0;

            if (!is_2_kib && accepts_setting(command, row->key, mistakes[i])) {
                fail_msg("'%s' accepts %s=%s", command->name, row->key, mistakes[i]);
            }
        }
    }
}

static void each_numeric_option_and_setting_is_understood_or_refused(void **unused)
{
    (void)unused;
    check_settings(command_find("option set"));
    check_settings(command_find("vm set"));
    assert_true(accepts_setting(command_find("vm set"), "tags", "web, prod"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_number_of_each_command_is_understood_or_refused),
        cmocka_unit_test(a_mistyped_timeout_is_refused),
        cmocka_unit_test(each_numeric_option_and_setting_is_understood_or_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
