/* commands.c - `commands`: describes the command tables, for programs such as the Cockpit page. */
#include <string.h>

#include "cli.h"
#include "commands/owner.h"
#include "core/options.h"
#include "output/output.h"

/* A switch, so that the compiler reports a type without a name. */
static const char *type_name(enum arg_type type)
{
    /* clang-format off */
    switch (type) {
    case ARG_FLAG: return "flag";
    case ARG_WORD: return "word";
    case ARG_NUMBER: return "number";
    case ARG_DURATION: return "duration";
    case ARG_RATE: return "rate";
    case ARG_RATE_HOURS: return "rate-hours";
    case ARG_SIZE:
    case ARG_BYTES: return "size";
    case ARG_FUTURE: return "future-time";
    case ARG_TIME: return "time";
    case ARG_TEXT: return "text";
    case ARG_TEXTS: return "texts";
    case ARG_PATH: return "path";
    case ARG_FILE: return "file";
    case ARG_NAME: return "name";
    case ARG_VM: return "vm";
    case ARG_VOLUME: return "volume";
    case ARG_FENCE: return "fence";
    case ARG_ALERT: return "alert";
    case ARG_SITE: return "site";
    case ARG_ROLE: return "role";
    case ARG_TOKEN: return "token";
    case ARG_NETWORK: return "network";
    case ARG_VMS: return "vms";
    case ARG_NODE: return "node";
    case ARG_NODES: return "nodes";
    case ARG_ANY_NODE: return "any-node";
    case ARG_MEMBERS: return "members";
    case ARG_OP: return "operation";
    case ARG_RULE: return "rule";
    case ARG_PAIRS: return "pairs";
    case ARG_OPTIONS: return "options";
    case ARG_SETTINGS: return "settings";
    }
    /* clang-format on */
    return "text";
}

static void put_text_or_null(struct json_object *o, const char *key, const char *text)
{
    put_json(o, key, text != NULL ? json_object_new_string(text) : NULL);
}

/* Turns "a|b" into a list, and NULL into null. */
static struct json_object *list_choices(const char *choices)
{
    struct json_object *list = choices != NULL ? json_object_new_array() : NULL;

    for (const char *at = choices; at != NULL; at = strchr(at, '|')) {
        at += *at == '|';
        append_json(list, json_object_new_string_len(at, (int)strcspn(at, "|")));
    }
    return list;
}

/* ---- the keys of the `set` commands ---- */

static enum arg_type type_of_key(const struct option_row *row)
{
    if (row->choices != NULL) {
        return ARG_WORD;
    }
    if (row->list || row->volume) {
        return row->list ? ARG_VMS : ARG_VOLUME;
    }
    return row->hours || row->address || row->validate != NULL ? ARG_TEXT : ARG_NUMBER;
}

/* `defaults` is the struct that the row describes, or NULL if the key has no default. */
static struct json_object *describe_key(const struct option_row *row, enum arg_type type,
                                        const void *defaults)
{
    struct json_object *o = json_object_new_object();
    char text[OPTION_TEXT_SIZE] = "";

    if (defaults != NULL) {
        option_text(row, defaults, text, sizeof text);
    }
    put_text(o, "key", row->key);
    put_text(o, "type", type_name(type));
    put_json(o, "choices", list_choices(row->choices));
    put_text_or_null(o, "default", text[0] != '\0' ? text : NULL);
    put_text(o, "help", row->help);
    return o;
}

/* The keys that are neither cluster options nor VM settings. */
static const struct {
    const char *command;
    enum arg_type type;
    struct option_row row;
} other_keys[] = {
    /* clang-format off */
    {"vm set", ARG_SIZE, {.key = "memory", .help = "memory size, such as 4G"}},
    {"vm set", ARG_NUMBER, {.key = "cpus", .help = "number of vCPUs"}},
    {"vm set", ARG_TEXT, {.key = "machine",
        .help = "'cluster' selects the newest version of the machine type that all nodes have"}},
    {"vm set", ARG_TEXT, {.key = "per_host_files",
        .help = "read-only files that may differ between hosts, separated by commas"}},
    {"vm set", ARG_TEXT, {.key = "add_tags", .help = "tags to add to those that the VM has"}},
    {"vm set", ARG_TEXT, {.key = "remove_tags", .help = "tags to remove from those that the VM has"}},
    {"node set", ARG_TEXT, {.key = "zone",
        .help = "the room, rack or power feed that the node can fail with, or none"}},
    {"node set", ARG_WORD, {.key = "migration", .choices = "auto|off",
        .help = "'off' disables live migration to and from the node"}},
    {"node set", ARG_TEXT, {.key = "wake",
        .help = "a MAC address for Wake-on-LAN, or 'fence' to use the node's fence devices"}},
    {"node set", ARG_VOLUME, {.key = "default_volume",
        .help = "overrides the cluster option for VMs that are imported to the node or restored on it"}},
    {"volume set", ARG_TEXT, {.key = "zone", .help = "the zone that the storage fails with, or none"}},
    {"volume set", ARG_RATE, {.key = "limit",
        .help = "bandwidth limit for each storage migration to the volume, such as 100M, or none"}},
    {"volume set", ARG_PATH, {.key = "source",
        .help = "the new location of a directory volume; first stop its VMs"}},
    /* clang-format on */
};

/* The list is empty if the command takes any key, as for an agent's parameters. */
static struct json_object *describe_keys(const struct command *command, bool of_vm)
{
    struct json_object *list = json_object_new_array();
    struct vm_settings settings;
    struct options options;
    const void *defaults = of_vm ? (const void *)&settings : (const void *)&options;
    unsigned n;
    const struct option_row *rows = help_keys(command, &n);

    vm_settings_init(&settings);
    options_init(&options);
    for (size_t i = 0; i < sizeof other_keys / sizeof *other_keys; i++) {
        if (strcmp(other_keys[i].command, command->name) == 0) {
            append_json(list, describe_key(&other_keys[i].row, other_keys[i].type, NULL));
        }
    }
    for (unsigned i = 0; i < n; i++) {
        append_json(list, describe_key(&rows[i], type_of_key(&rows[i]), defaults));
    }
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *key = json_object_array_get_idx(list, i);

        put_bool(key, "own", of_vm && setting_allows_owner(out_text(key, "key")));
    }
    return list;
}

/* ---- commands and their arguments ---- */

static struct json_object *describe_argument(const struct command *command, const struct command_arg *a)
{
    struct json_object *o = json_object_new_object();

    put_text_or_null(o, "word", a->word);
    put_text_or_null(o, "option", a->option);
    put_text_or_null(o, "value", a->value);
    put_text_or_null(o, "key", a->key);
    put_text(o, "type", type_name(a->type));
    put_json(o, "choices", list_choices(a->choices));
    put_text_or_null(o, "default", a->dflt);
    put_text_or_null(o, "help", a->help);
    put_bool(o, "many", a->many);
    put_bool(o, "required", (a->needed & ON_LINE) != 0);
    put_text(o, "level", access_level_word(a->level));
    put_bool(o, "own", command_allows_owner(command, a));
    if (a->word != NULL && (a->type == ARG_SETTINGS || a->type == ARG_OPTIONS || a->type == ARG_PAIRS)) {
        AUTO_JSON struct json_object *keys = describe_keys(command, a->type == ARG_SETTINGS);

        if (out_length(keys) > 0) {
            put_json(o, "keys", json_object_get(keys));
        }
    }
    return o;
}

static struct json_object *describe_command(const struct command *command)
{
    struct json_object *o = json_object_new_object(), *arguments = json_object_new_array();

    EACH_ARG(command, a)
    {
        append_json(arguments, describe_argument(command, a));
    }
    put_text(o, "name", command->name);
    put_text(o, "summary", command->summary);
    put_text_or_null(o, "details", command->details);
    put_text(o, "level", access_level_word(command->level));
    put_bool(o, "own", command_allows_owner(command, NULL));
    put_json(o, "arguments", arguments);
    return o;
}

static void print_commands(struct json_object *list)
{
    struct table *t = table_new(3);

    table_cell(t, "COMMAND");
    table_cell(t, "LEVEL");
    table_cell(t, "SUMMARY");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "name"));
        table_cell(t, "%s", out_text(o, "level"));
        table_cell(t, "%s", out_text(o, "summary"));
    }
    table_print(t, 0);
}

static int run_commands(struct cli *c)
{
    AUTO_JSON struct json_object *document = json_object_new_object();
    struct json_object *list = json_object_new_array();

    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        for (const struct command *command = g->commands; command->name != NULL; command++) {
            append_json(list, describe_command(command));
        }
    }
    put_json(document, "commands", list);
    if (!output_document(c, document, NULL)) {
        print_commands(list);
    }
    return 0;
}

const struct cli_handler cmd_commands[] = {
    {"commands", run_commands},
    {NULL, NULL},
};
