/*
 * cli.h - clusterctl: reads the command line, and runs the command that it names.
 *
 * What a command is, with its arguments, options and help, stands in commands/table*.c. Each file in cmd/ has
 * what is done for one group of them. Such a function gets its arguments checked against the table, talks to
 * clusterd through client.h, and answers with an exit status (rc.h).
 */
#ifndef CLI_CLI_H
#define CLI_CLI_H

#include "commands/commands.h"
#include "common/err.h"
#include "common/json_access.h"
#include "common/rc.h"

#include <stddef.h>
#include <stdint.h>

struct client;
struct worker;

/* An option as it was typed. Both texts are borrowed. */
struct given_option {
    const char *name, *value;
};

struct cli {
    const struct command *command;
    char **arg; /* the arguments after the command's name; borrowed */
    unsigned args;
    char *value[COMMAND_ARGS_MAX];    /* owned; of the command's options; "" for a flag that was given */
    int64_t number[COMMAND_ARGS_MAX]; /* of the arguments that are numbers (request/value.h) */
    struct given_option *given;       /* owned; in the order of the command line */
    unsigned given_count;
    bool json, xml, no_wait, yes;
    long timeout_ms; /* of waiting; -1: none */
    struct client *client;
    struct worker *worker; /* NULL unless clusterd runs this process (worker.h) */
    /* Borrowed, or NULL. With --json or --xml, output_document() appends to this list instead of printing. */
    struct json_object *collected;
    /* Owned, or NULL. By path, what read_file() has read, because a pipe cannot be read twice. */
    struct json_object *files;
};

/* What is done for a command of commands/table*.c. */
struct cli_handler {
    const char *name;
    int (*run)(struct cli *c); /* returns 0 or a code of rc.h, printed already */
};

/* Of each file in cmd/; each list ends with a NULL name. */
extern const struct cli_handler cmd_alert[], cmd_arm[], cmd_load[], cmd_cluster[], cmd_config[], cmd_events[],
    cmd_explain[], cmd_fence[], cmd_fence_agents[], cmd_metrics[], cmd_node[], cmd_ops[], cmd_option[],
    cmd_quorum[], cmd_rule[], cmd_status[], cmd_validate[], cmd_vm[], cmd_vm_adding[], cmd_vm_console[],
    cmd_vm_editing[], cmd_vm_import[], cmd_volume[], cmd_witness[], cmd_site[], cmd_network[], cmd_replica[],
    cmd_failover[], cmd_seed[], cmd_trial[], cmd_backup[], cmd_update[], cmd_vm_create[], cmd_vm_clone[];
extern const struct cli_handler cmd_report[], cmd_drill[], cmd_availability[];
extern const struct cli_handler cmd_vm_disks[], cmd_vm_devices[], cmd_vm_screen[];
extern const struct cli_handler cmd_role[], cmd_token[], cmd_vm_rename[], cmd_vm_power[], cmd_vlan[],
    cmd_upload[], cmd_vm_device_settings[], cmd_vm_nic[];
extern const struct cli_handler cmd_commands[], cmd_api[];
extern const struct cli_handler *const cli_handlers[]; /* all these lists (handlers.c); ends with NULL */
/* NULL when there is none. */
const struct cli_handler *cli_handler_find(const char *name);

/* The value of an option of the command ("" for a flag), its default, or NULL when it was not given. */
const char *cli_value(const struct cli *c, const char *name);
/* One value of a repeated option, exactly as it was typed. Counts from 0, and returns NULL after the last. */
const char *cli_nth_value(const struct cli *c, const char *name, unsigned n);
/* A whole number, a duration or time in milliseconds, a size in bytes, or a rate in bytes per second; 0 if it
 * was not given. `name` is that of an option, or of a positional argument such as "SIZE". */
int64_t cli_number(const struct cli *c, const char *name);
/* Gives an option this value unless it has one. Does nothing for NULL, or an option that the command lacks.
 */
void cli_set_default(struct cli *c, const char *name, const char *value);
/* NULL if the command has no such option. */
const struct command_arg *cli_option(const struct cli *c, const char *name);
static inline bool cli_flag(const struct cli *c, const char *name)
{
    return cli_value(c, name) != NULL;
}

/* ---- errors (output.c) ---- */

/* Prints "clusterctl: WHAT: MESSAGE" and its hint (in JSON or XML where asked for). what may be NULL.
 * Returns err->rc. */
int cli_fail(struct cli *c, const struct err *err, const char *what, ...)
    __attribute__((format(printf, 3, 4)));
/* The same of several, as json_errors() lists them; of one alone, or NULL: cli_fail() of err. */
int cli_fail_all(struct cli *c, const struct err *err, struct json_object *causes, const char *what);
/* The same of all that are in `all`, at least one. */
int cli_fail_errs(struct cli *c, const struct errs *all, const char *what, ...)
    __attribute__((format(printf, 3, 4)));
/* Appends ": REASON" to "cannot VERB OBJECT 'NAME'". */
void cli_reason(char *msg, size_t size, const char *reason);
/* The same for an error made here. */
int cli_refuse(struct cli *c, int rc, const char *hint, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* A hint that names an object. Returned by value, so that `cli_format(…).text` can be an argument. */
struct cli_text {
    char text[512];
};
struct cli_text cli_format(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* A remark for people: standard error, not with --json or --xml. */
void cli_note(const struct cli *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The same for what programs must not miss: with --json or --xml, it goes into the document's "notices". */
void cli_warn(const struct cli *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Asks before something is destroyed. 0, or RC_REFUSED with the error printed. */
int cli_confirm(struct cli *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* ---- the command line ---- */

/* Finds the command that the first words name (find.c). Sets c->command and returns how many words it took; 0
 * when there is none, with *rc of what was printed instead. help: the line asks for help. */
unsigned find_command(struct cli *c, char **word, unsigned n, bool help, int *rc);
/* The command's name without its group's. */
const char *find_word_of(const struct command_group *g, const struct command *command);
#define COMMAND_WORD_SIZE 32
/* Writes and returns the first word of that: "disk" for `vm disk add`. Returns NULL if the previous command
 * has the same one. */
const char *find_first_word_of(const struct command_group *g, const struct command *m,
                               char out[COMMAND_WORD_SIZE]);
bool find_begins_with_word(const char *name, const char *word);
/* The known word nearest to `word`, or NULL when none is near (nearest.c). */
const char *nearest(const char *word, const char *const *known, unsigned n);
/* Whether two names differ at most in case, or in that only one has a domain. */
bool nearest_is_same(const char *a, const char *b);

/* What is left of the line once the words before are read. */
struct line {
    char **v;
    unsigned n;
    bool help, version;
};

/* Reads the options before the command's name (line.c). Both return 0, or the error's code, printed. */
int line_begin(struct cli *c, struct line *l, char **word, unsigned n);
/* Reads the rest, after the `from` words of the name: options anywhere, the others are arguments. */
int line_rest(struct cli *c, struct line *l, unsigned from);
/* Checks that all is there and nothing else, and reads the values by their types. */
int line_check(struct cli *c);
/* After that, points out repeated options and sizes such as 4GB (notes.c). */
void line_print_notes(const struct cli *c);
bool line_is_help(const char *word);
void line_fini(struct cli *c);

/* ---- help ---- */

void help_main(void);
void help_command(const struct command *command);
void help_group(const struct command_group *group);
/* Lists the n commands from `first` on, which share their first two words. */
void help_subcommands(const struct command *first, unsigned n);
/* The usage line of a command, without "usage: ". */
void help_usage(const struct command *command, char *out, size_t size);
/* The words of that line after the command's name: "VM KEY=VALUE…". */
void help_words(const struct command *command, char *out, size_t size);
/* A sentence that says which level the command and its options need, and what needs root. */
void help_level(const struct command *command, char *out, size_t size);
/* The options of the cluster, or the settings of a VM, where the command takes them as KEY=VALUE; else NULL.
 */
const struct option_row *help_keys(const struct command *command, unsigned *n);
/* Such a row's meaning, values and default. */
void help_key(const struct option_row *row, char *out, size_t size);

/* The section COMMANDS of the manual page, in troff (manual.c). */
void manual_print(void);
/* Candidates for the last of n words, one a line (complete.c). */
int complete_line(struct cli *c, char **word, unsigned n);

#endif
