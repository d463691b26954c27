/* field.c - reads and writes the fields of an object through its table. */
#include "core/objects/field.h"

#include <string.h>

#include "core/apply/apply.h"

const char *field_name(const struct field *f)
{
    return f->name != NULL ? f->name : f->arg.key;
}

bool field_is_argument(const struct object_type *type, const struct field *f, const char *command)
{
    return (f->arg.key != NULL || f->arg.option != NULL) &&
           strcmp(f->command != NULL ? f->command : type->command, command) == 0;
}

bool field_is_number(const struct field *f)
{
    return (f->storage == STORED_32 || f->storage == STORED_64) && f->arg.type != ARG_WORD &&
           f->arg.type != ARG_NODES;
}

uint64_t field_get_number(const struct field *f, const void *object)
{
    const void *at = (const char *)object + f->offset;

    return f->storage == STORED_BOOL ? *(const bool *)at
           : f->storage == STORED_32 ? *(const uint32_t *)at
                                     : *(const uint64_t *)at;
}

/* Returns the next choice in "a|b|c", or "" at the end. */
static const char *next_choice(const char *choice)
{
    choice += strcspn(choice, "|");
    return choice + (*choice == '|');
}

static uint32_t choice_bit(const char *choices, const char *word)
{
    for (uint32_t bit = 1; *choices != '\0'; bit <<= 1, choices = next_choice(choices)) {
        if (strcspn(choices, "|") == strlen(word) && strncmp(choices, word, strlen(word)) == 0) {
            return bit;
        }
    }
    return 0;
}

uint32_t choices_parse(const char *choices, const char *words)
{
    char word[NAME_SIZE];
    uint32_t bits = 0;

    while (words != NULL && list_next(&words, word)) {
        uint32_t bit = choice_bit(choices, word);

        if (bit == 0) {
            return 0;
        }
        bits |= bit;
    }
    return words != NULL && *words == '\0' ? bits : 0;
}

void choices_format(const char *choices, uint32_t bits, char out[TEXT_SIZE])
{
    out[0] = '\0';
    for (; *choices != '\0'; bits >>= 1, choices = next_choice(choices)) {
        size_t len = strlen(out);

        if ((bits & 1) != 0) {
            text_format(out + len, TEXT_SIZE - len, "%s%.*s", len > 0 ? "," : "", (int)strcspn(choices, "|"),
                        choices);
        }
    }
}

static uint64_t parse_argument_to_stored_number(const struct command_arg *arg, const char *text)
{
    if (arg->type == ARG_WORD) {
        uint32_t bits = choices_parse(arg->choices, text);

        return arg->many || bits == 0 ? bits : (uint32_t)__builtin_ctz(bits);
    }
    return arg->type == ARG_NODES ? nodes_parse(text) : number_of(text, 0);
}

static void set_field(const struct field *f, const char *text, void *object)
{
    void *at = (char *)object + f->offset;

    switch (f->storage) {
    case STORED_NOT:
        break;
    case STORED_BOOL:
        *(bool *)at = parse_argument_to_stored_number(&f->arg, text) != 0;
        break;
    case STORED_32:
        *(uint32_t *)at = (uint32_t)parse_argument_to_stored_number(&f->arg, text);
        break;
    case STORED_64:
        *(uint64_t *)at = parse_argument_to_stored_number(&f->arg, text);
        break;
    case STORED_TEXT:
        text_copy(at, f->size, text);
        break;
    }
}

void fields_set_from_event(const struct object_type *type, const char *command, const struct event *e,
                           unsigned level, void *object)
{
    EACH_FIELD(type, f)
    {
        /* If the cluster is below the field's feature level, the field is ignored rather than rejected,
         * because older nodes ignore it too (S5). */
        if ((f->use & IN_EVENT) != 0 && f->level <= level && field_is_argument(type, f, command)) {
            set_field(f, event_get(e, f->arg.key), object);
        }
    }
}
