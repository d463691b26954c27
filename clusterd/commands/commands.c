#include "commands/commands.h"

#include <assert.h>
#include <string.h>

#include "core/objects/field.h"

static const struct command *find_command_in_list(const struct command *list, const char *name)
{
    for (; list->name != NULL; list++) {
        if (strcmp(list->name, name) == 0) {
            return list;
        }
    }
    return NULL;
}

const struct command *command_find(const char *name)
{
    const struct command *found = find_command_in_list(command_requests, name);

    for (const struct command_group *g = command_groups; g->commands != NULL && found == NULL; g++) {
        found = find_command_in_list(g->commands, name);
    }
    return found;
}

/* Lists the command's arguments. An entry with `fields` refers to an object's table of fields, and is
 * replaced by the fields that this command accepts. The caller must zero the list. */
static void list_args(const struct command *command, const struct command_arg *list[COMMAND_ARGS_MAX])
{
    unsigned n = 0;

    for (const struct command_arg *a = command->arg; a->word || a->option || a->key || a->fields; a++) {
        if (a->fields == NULL) {
            assert(n + 1 < COMMAND_ARGS_MAX);
            list[n++] = a;
            continue;
        }
        EACH_FIELD(a->fields, f)
        {
            if (field_is_argument(a->fields, f, command->name)) {
                assert(n + 1 < COMMAND_ARGS_MAX);
                list[n++] = &f->arg;
            }
        }
    }
}

static unsigned index_of_arg(const struct command_arg *const *list, const struct command_arg *a)
{
    unsigned i = 0;

    while (list[i] != NULL && list[i] != a) {
        i++;
    }
    assert(list[i] != NULL);
    return i;
}

const struct command_arg *command_arg_next(const struct command *command, const struct command_arg *a)
{
    const struct command_arg *list[COMMAND_ARGS_MAX] = {NULL};

    list_args(command, list);
    return list[a == NULL ? 0 : index_of_arg(list, a) + 1];
}

unsigned command_arg_index(const struct command *command, const struct command_arg *a)
{
    const struct command_arg *list[COMMAND_ARGS_MAX] = {NULL};

    list_args(command, list);
    return index_of_arg(list, a);
}

const struct command_arg *command_key(const struct command *command, const char *key)
{
    EACH_ARG(command, a)
    {
        if (a->key != NULL && strcmp(a->key, key) == 0) {
            return a;
        }
    }
    return NULL;
}

const struct command_arg *command_word(const struct command *command, unsigned i)
{
    EACH_ARG(command, a)
    {
        if (a->word != NULL && (i == 0 || a->many)) {
            return a;
        }
        i -= a->word != NULL;
    }
    return NULL;
}

static bool word_is_in_choices(const char *choices, const char *word, size_t len)
{
    for (const char *p = choices; p != NULL; p = strchr(p, '|')) {
        p += *p == '|';
        if (strcspn(p, "|") == len && strncmp(p, word, len) == 0) {
            return true;
        }
    }
    return false;
}

bool command_choice(const struct command_arg *a, const char *value)
{
    for (; a->many && strchr(value, ',') != NULL; value += strcspn(value, ",") + 1) {
        if (!word_is_in_choices(a->choices, value, strcspn(value, ","))) {
            return false;
        }
    }
    return word_is_in_choices(a->choices, value, strlen(value));
}

const char *access_level_word(enum access_level level)
{
    return level == ACCESS_VIEW ? "view" : level == ACCESS_OPERATE ? "operate" : "admin";
}

bool access_level_includes(enum access_level held, enum access_level needed)
{
    return held <= needed;
}
