/* notes.c - points out what is valid on a command line, but may not do what the operator means. */
#include "cli.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>

#include "common/units.h"

#define MIB (UINT64_C(1) << 20)

/* The values may be secrets, so they are not shown. */
static void warn_about_repeated_options(const struct cli *c, const struct command *command)
{
    EACH_ARG(command, a)
    {
        if (a->option != NULL && a->value != NULL && !a->many && !a->among &&
            cli_nth_value(c, a->option, 1) != NULL) {
            cli_warn(c, "warning: --%s is given more than once; only its last value is used", a->option);
        }
    }
}

/* VMware and Hyper-V write GB for GiB. */
static void note_decimal_size(const struct cli *c, const char *text)
{
    uint64_t bytes;

    if (text != NULL && fnmatch("*[mgt]b", text, FNM_CASEFOLD) == 0 &&
        size_parse(text + (*text == '+'), 1, INT64_MAX, &bytes)) {
        cli_warn(c,
                 "note: %s counts in powers of 1000, and is %" PRIu64 " MiB; for powers of 1024, write %.*s",
                 text, (bytes + MIB - 1) / MIB, (int)strlen(text) - 1, text);
    }
}

void line_print_notes(const struct cli *c)
{
    if (c->worker != NULL && !c->json && !c->xml) { /* the user's clusterctl has printed them */
        return;
    }
    warn_about_repeated_options(c, c->command);
    warn_about_repeated_options(c, &command_globals);
    EACH_ARG(c->command, a)
    {
        if (a->option != NULL && (a->type == ARG_SIZE || a->type == ARG_BYTES)) {
            note_decimal_size(c, cli_value(c, a->option));
        }
    }
    for (unsigned i = 0; i < c->args; i++) {
        const struct command_arg *a = command_word(c->command, i);
        bool is_setting = a->type == ARG_SETTINGS || a->type == ARG_OPTIONS;

        if (a->type == ARG_BYTES) {
            note_decimal_size(c, c->arg[i]);
        } else if (is_setting && fnmatch("*@(memory|mib)=*", c->arg[i], FNM_CASEFOLD | FNM_EXTMATCH) == 0) {
            note_decimal_size(c, strchr(c->arg[i], '=') + 1);
        }
    }
}
