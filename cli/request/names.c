#include "names.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/call.h"
#include "common/name.h"
#include "core/options.h"
#include "outcome.h"
#include "output/output.h"
#include "value.h"
#include "wait.h"

#define DIGITS "0123456789"

/* For each argument type: the query that lists its objects, the list's key in the reply, the member that
 * has an object's name, and the noun for messages. */
static const struct source {
    const char *query, *list, *member, *noun;
} sources[] = {
    [ARG_VM] = {"vm list", "vms", "name", "VM"},
    [ARG_VMS] = {"vm list", "vms", "name", "VM"},
    [ARG_NODE] = {"node list", "nodes", "name", "node"},
    [ARG_NODES] = {"node list", "nodes", "name", "node"},
    [ARG_ANY_NODE] = {"node list", "nodes", "name", "node"},
    [ARG_VOLUME] = {"volume list", "volumes", "name", "volume"},
    [ARG_FENCE] = {"fence list", "fences", "name", "fence device"},
    [ARG_ALERT] = {"alert list", "alerts", "name", "alert"},
    [ARG_SITE] = {"site list", "sites", "name", "site"},
    [ARG_ROLE] = {"role list", "roles", "name", "role"},
    [ARG_TOKEN] = {"token list", "tokens", "name", "token"},
    [ARG_NETWORK] = {"network list", "networks", "name", "network"},
    [ARG_OP] = {"ops list", "operations", "id", NULL},
    [ARG_RULE] = {"rule list", "rules", "id", NULL},
};

static const struct source *list_query_for_arg_type(enum arg_type type)
{
    static const struct source none;

    return type < sizeof sources / sizeof *sources ? &sources[type] : &none;
}

struct json_object *names_fetch_existing(struct cli *c, enum arg_type type, struct err *err)
{
    const struct source *of = list_query_for_arg_type(type);
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *items, *names;

    if (of->query == NULL || call_clusterd(&c->client, of->query, NULL, &result, err) != 0) {
        return NULL;
    }
    items = out_get(result, of->list);
    names = json_object_new_array();
    for (size_t i = 0; i < out_length(items); i++) {
        append_text(names, out_text(json_object_array_get_idx(items, i), of->member));
    }
    return names;
}

/* ---- suggestions ---- */

/* clusterctl's equivalents for words of other tools (pcs, crm, virsh and qm). A suggestion based on
 * spelling alone would mislead: "move" is close to "remove". */
static const struct {
    const char *ours, *theirs;
} synonyms[] = {
    /* commands */
    {"migrate", "move|relocate"},
    {"drain", "move|evacuate|standby|maintenance"},
    {"resume", "online|ready"},
    {"confirm-down", "clearstate"},
    {"add", "create|define"},
    {"remove", "delete|del|rm|undefine"},
    {"start", "enable"},
    {"stop", "shutdown|destroy|disable"},
    {"show", "info|dominfo|config|get"},
    {"list", "ls|status|show|get"},
    {"vm", "resource"},
    {"fence", "stonith"},
    {"rule", "constraint"},
    {"option", "property"},
    {"", "restart|reboot|reset|stop"}, /* no equivalent; listed so that they are not taken for typos of start,
                                          set or setup */
    /* options */
    {"live", "online"},
    {"to", "target|node"},
    {"node", "on|to"},
    {"force", "f"},
    {"follow", "f"},
    {"yes", "y"},
};

static bool word_is_in_synonym_row(size_t row, const char *word)
{
    struct cli_text copy = cli_format("%s", word);

    return value_normalize(&(struct command_arg){.choices = synonyms[row].theirs}, copy.text);
}

const char *names_find_known_synonym(const char *word, const char *const *candidates, unsigned n)
{
    const char *undone =
        strncasecmp(word, "un", 2) == 0 ? names_find_known_synonym(word + 2, candidates, n) : NULL;

    if (undone != NULL && strcmp(undone, "drain") == 0) {
        return names_find_known_synonym("resume", candidates, n);
    }
    for (unsigned k = 0; k < n; k++) {
        if (strcasecmp(candidates[k], word) == 0) {
            return candidates[k];
        }
    }
    for (size_t i = 0; i < sizeof synonyms / sizeof *synonyms; i++) {
        for (unsigned k = 0; k < n; k++) {
            if (strcmp(candidates[k], synonyms[i].ours) == 0 && word_is_in_synonym_row(i, word)) {
                return candidates[k];
            }
        }
    }
    return NULL;
}

bool names_is_synonym_or_opposite(const char *word)
{
    /* "un…" is an opposite, not a typo: never suggest "fence" for "unfence". */
    bool foreign = strncasecmp(word, "un", 2) == 0;

    for (size_t i = 0; i < sizeof synonyms / sizeof *synonyms; i++) {
        foreign = foreign || word_is_in_synonym_row(i, word);
    }
    return foreign;
}

static bool have_same_digits(const char *a, const char *b)
{
    for (;; a++, b++) {
        a += strcspn(a, DIGITS);
        b += strcspn(b, DIGITS);
        if (*a != *b || *a == '\0') {
            return *a == *b;
        }
    }
}

/* Returns the existing name that the word probably means, or NULL. A name with other digits (node1 for
 * node4) is never suggested, and a word of up to 3 characters is not treated as a typo, because a wrong
 * suggestion could make an operator fence or stop the wrong object. */
static const char *similar_name(struct json_object *names, const char *word)
{
    const char **known = calloc(out_length(names) + 1, sizeof *known), *found;
    unsigned n = 0;

    for (size_t i = 0; known != NULL && i < out_length(names); i++) {
        const char *name = text_at(names, i);

        if (nearest_is_same(word, name) || (strlen(word) > 3 && have_same_digits(word, name))) {
            known[n++] = name;
        }
    }
    found = nearest(word, known, n);
    free((void *)known);
    return found;
}

/* Returns the user's command line, corrected for a hint: without the positional argument `misplaced_word`,
 * and with
 * `--option name` added. */
static struct cli_text corrected_command_line(const struct cli *c, const char *misplaced_word,
                                              const char *option, const char *option_value)
{
    struct cli_text t = cli_format("clusterctl %s", c->command->name);

    for (unsigned i = 0; i < c->args; i++) {
        bool is_preposition = i > 0 && i + 1 < c->args && strcmp(c->arg[i + 1], misplaced_word) == 0 &&
                              (strcmp(c->arg[i], "to") == 0 || strcmp(c->arg[i], "on") == 0);

        t = is_preposition || strcmp(c->arg[i], misplaced_word) == 0 ? t
                                                                     : cli_format("%s %s", t.text, c->arg[i]);
    }
    t = cli_format("%s --%s %s", t.text, option, option_value);
    EACH_ARG(c->command, a)
    {
        const char *value = c->value[command_arg_index(c->command, a)];
        const char *quote = value != NULL && strpbrk(value, " ?&;") != NULL ? "'" : "";

        if (value != NULL) {
            t = cli_format("%s --%s%s%s%s%s", t.text, a->option, *value ? " " : "", quote, value, quote);
        }
    }
    return strlen(t.text) < 300 ? t : cli_format("--%s %s", option, option_value);
}

/* Returns the name of the existing object that `word` names, among the objects that the option `a`
 * accepts, or "". */
static struct cli_text find_object_named_by_word(struct cli *c, const struct command_arg *a, const char *word)
{
    bool has_names = list_query_for_arg_type(a->type)->noun != NULL;
    AUTO_JSON struct json_object *names =
        has_names ? names_fetch_existing(c, a->type, &(struct err)ERR_INIT) : NULL;
    const char *name = similar_name(names, word);

    return cli_format("%s", name != NULL && nearest_is_same(word, name) ? name : "");
}

/* Sets a hint in `err`, and returns true, if the positional argument `word` was probably meant as an
 * option's value, as node2 is in `vm migrate web1 node2` or `--possible node1 node2`. */
static bool suggest_passing_word_as_option(struct cli *c, const char *word, struct err *err)
{
    struct cli_text name;

    EACH_ARG(c->command, a)
    {
        if (a->option != NULL && cli_flag(c, a->option) && value_is_list(a) &&
            (name = find_object_named_by_word(c, a, word)).text[0] != '\0') {
            err_hint(err, "'%s' is a %s; separate the values of an option with commas, such as --%s %s,%s",
                     name.text, list_query_for_arg_type(a->type)->noun, a->option, cli_value(c, a->option),
                     name.text);
            return true;
        }
    }
    EACH_ARG(c->command, a)
    {
        if (a->option != NULL && !cli_flag(c, a->option) &&
            (name = find_object_named_by_word(c, a, word)).text[0] != '\0') {
            err_hint(err, "'%s' is a %s; use: %s", name.text, list_query_for_arg_type(a->type)->noun,
                     corrected_command_line(c, word, a->option, name.text).text);
            return true;
        }
    }
    return false;
}

static void suggest_option_or_similar_name(struct cli *c, const struct command_arg *a,
                                           struct json_object *existing_names, const char *unknown_name,
                                           struct err *err)
{
    const char *name = similar_name(existing_names, unknown_name);

    if ((a->word == NULL || c->args < 2 || !suggest_passing_word_as_option(c, unknown_name, err)) &&
        name != NULL && strcmp(name, unknown_name) != 0) {
        err_hint(err, "did you mean '%s'?", name);
    }
}

/* Adds a hint with a similar key to an error about an unknown VM setting (`is_vm_setting`) or cluster option.
 * Takes the unknown key from the start of the error message, which quotes it as value_put_setting()
 * normalized it. */
static void suggest_similar_setting_key(const struct cli *c, bool is_vm_setting, struct err *err)
{
    unsigned n;
    const struct option_row *rows = help_keys(c->command, &n);
    const char **known = calloc(n + 2, sizeof *known), *near;

    if (known == NULL) {
        return;
    }
    for (unsigned i = 0; i < n; i++) {
        known[i] = rows[i].key;
    }
    known[n] = "memory"; /* also suggest memory and cpus, which are set in the domain XML */
    known[n + 1] = "cpus";
    near = nearest(cli_format("%.*s", (int)strcspn(err->msg + 1, "'"), err->msg + 1).text, known,
                   is_vm_setting ? n + 2 : n);
    if (near != NULL) {
        err_hint(err, "did you mean '%s'?", near);
    }
    free((void *)known);
}

static void hint_to_list_names_or_drop_commas(const struct command_arg *a, const char *word, struct err *err)
{
    if (a->word != NULL && a->many && strchr(word, ',') != NULL) {
        err_hint(err, "separate the names with spaces, without commas");
    } else {
        err_hint(err, "list the %ss: clusterctl %s", list_query_for_arg_type(a->type)->noun,
                 list_query_for_arg_type(a->type)->query);
    }
}

/* Adds a hint to `err` if the error says that a name in this argument is invalid or does not exist. `text`
 * is the argument's value: one name or a comma-separated list. */
static void add_hint_for_argument(struct cli *c, const struct command_arg *a, const char *text,
                                  struct err *err)
{
    const char *noun = a != NULL ? list_query_for_arg_type(a->type)->noun : NULL;
    char word[NAME_SIZE];

    if (noun != NULL && text != NULL &&
        strcmp(err->msg, cli_format("'%s' is not a valid name", text).text) == 0) {
        (void)err_set(err, err->rc, "'%s' is not a valid %s name", text, noun);
        hint_to_list_names_or_drop_commas(a, text, err);
        return;
    }
    while (noun != NULL && text != NULL && list_next(&text, word)) {
        if (strstr(err->msg, cli_format("%s '%s' does not exist", noun, word).text) != NULL) {
            AUTO_JSON struct json_object *names = names_fetch_existing(c, a->type, &(struct err)ERR_INIT);

            suggest_option_or_similar_name(c, a, names, word, err);
        }
    }
}

void names_add_hint_to_error(struct cli *c, struct err *err)
{
    bool of_vm = strstr(err->msg, "' is not a VM setting") != NULL;

    if (c->command == NULL) {
        return;
    }
    if (err->msg[0] == '\'' && (of_vm || strstr(err->msg, "' is not a cluster option") != NULL)) {
        suggest_similar_setting_key(c, of_vm, err);
    }
    if (err->rc != RC_NOT_FOUND && err->rc != RC_USAGE) {
        return;
    }
    for (unsigned i = 0; i < c->args; i++) {
        add_hint_for_argument(c, command_word(c->command, i), c->arg[i], err);
    }
    EACH_ARG(c->command, a)
    {
        add_hint_for_argument(c, a, c->value[command_arg_index(c->command, a)], err);
    }
}

/* ---- commands for several objects ---- */

static void set_unknown_name_error_with_hint(struct cli *c, const struct command_arg *a,
                                             struct json_object *existing_names, const char *unknown_name,
                                             struct err *err)
{
    const struct source *of = list_query_for_arg_type(a->type);

    if (a->type == ARG_VM && !name_valid(unknown_name)) {
        (void)err_set(err, RC_USAGE, "'%.64s' is not a valid VM name", unknown_name);
    } else {
        (void)err_set(err, RC_NOT_FOUND, "%s '%.64s' does not exist", of->noun, unknown_name);
    }
    if (strchr(unknown_name, '=') != NULL && cli_flag(c, "disk")) {
        err_hint(err, "use the form DISK=VOLUME, for example --disk vda=fast,vdb=slow");
    } else {
        hint_to_list_names_or_drop_commas(a, unknown_name, err);
        if (strchr(unknown_name, ',') == NULL) {
            suggest_option_or_similar_name(c, a, existing_names, unknown_name, err);
        }
    }
}

/* Reports an error for each of the `count` arguments from `first` on that is not among `existing_names`, in
 * the format that the command itself would use. If `existing_names` is NULL, they could not be fetched, and
 * *err is reported for each name. */
static int refuse_unknown_names(struct cli *c, const struct command_arg *a, unsigned first, unsigned count,
                                const char *verb, struct json_object *existing_names, struct err *err)
{
    struct batch b;
    int rc;

    batch_init(&b, c, verb);
    for (unsigned i = first; i < first + count; i++) {
        if (!list_has(existing_names, c->arg[i])) {
            if (existing_names != NULL) {
                set_unknown_name_error_with_hint(c, a, existing_names, c->arg[i], err);
            }
            outcome_report_error(&b, c->arg[i], err);
        }
    }
    if (b.rc != 0 && count > 1) {
        cli_note(c, "nothing was changed");
    }
    rc = b.rc != 0 ? batch_finish(&b, count > 1, NULL) : 0;
    batch_fini(&b);
    return rc;
}

/* For a dry run, warns about unknown names instead of refusing them, so that the plan is still printed,
 * with a row for each unknown VM. */
static void warn_about_unknown_names(struct cli *c, const struct command_arg *a,
                                     struct json_object *existing_names, struct err *err)
{
    for (unsigned i = 0; existing_names != NULL && i < c->args; i++) {
        if (!list_has(existing_names, c->arg[i]) && name_valid(c->arg[i])) {
            set_unknown_name_error_with_hint(c, a, existing_names, c->arg[i], err);
            cli_warn(c, "warning: %s, so the command would change nothing\nhint: %s", err->msg,
                     out_clean(err->hint));
        }
    }
}

int names_check_arguments_exist(struct cli *c)
{
    const struct command_arg *a = command_word(c->command, 0);
    const char *space = strchr(c->command->name, ' ');
    AUTO_JSON struct json_object *names = NULL;
    struct cli_text verb;
    struct err err = ERR_INIT;

    if (c->args == 0 || !a->many || list_query_for_arg_type(a->type)->noun == NULL || cli_flag(c, "all") ||
        cli_flag(c, "from-host")) {
        return 0;
    }
    /* Skip the check for a single name, and for the node names of a dry run, because clusterd checks those
     * itself. */
    if ((c->args == 1 && strchr(c->arg[0], ',') == NULL) || (a->type == ARG_NODE && cli_flag(c, "dry-run"))) {
        return 0;
    }
    names = names_fetch_existing(c, a->type, &err);
    /* If the VMs cannot be listed, `vm start` reports one error instead of one per name. */
    if (names == NULL && strcmp(c->command->name, "vm start") == 0) {
        return cli_fail(c, &err, "cannot list the VMs");
    }
    if (cli_flag(c, "dry-run")) {
        warn_about_unknown_names(c, a, names, &err);
        return 0;
    }
    verb = cli_format("%s %s", space != NULL ? space + 1 : c->command->name,
                      list_query_for_arg_type(a->type)->noun);
    return refuse_unknown_names(c, a, 0, c->args, verb.text, names, &err);
}

int names_check_vms_exist(struct cli *c, unsigned first, unsigned count, const char *verb)
{
    static const struct command_arg vms = {.word = "VM", .type = ARG_VM, .many = true};
    AUTO_JSON struct json_object *names = NULL;
    struct err err = ERR_INIT;

    if (count < 2) {
        return 0;
    }
    names = names_fetch_existing(c, ARG_VM, &err);
    return refuse_unknown_names(c, &vms, first, count, verb, names, &err);
}
