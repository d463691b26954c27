/*
 * field.h - each type of object in the state is one table of its fields (tables.c, vm.c).
 *
 * The row of a field drives:
 *
 *   the snapshot and the digest      core/codec/field.c: c_fields()
 *   usage, help and the man page     commands/commands.c: command_arg_next()
 *   command line -> request          cli/request/query.c: query_fields()
 *   request -> event                 service/handler.c: fill_fields()
 *   event -> object                  core/objects/field.c: fields_set_from_event()
 *   object -> JSON and --xml         service/view_put.c: view_put_fields()
 *   config export, diff and apply    cli/config/
 *
 * The order of the rows is the stored format: never reorder or remove a stored row, or change the type of its
 * member. docs/dev/extending.md shows how to add one.
 */
#ifndef CLUSTERD_CORE_OBJECTS_FIELD_H
#define CLUSTERD_CORE_OBJECTS_FIELD_H

#include "core/event.h"
#include "core/objects/argument.h"

struct codec;

enum field_storage { STORED_NOT, STORED_BOOL, STORED_32, STORED_64, STORED_TEXT };

/* Flags that say where table-driven code handles a field. Where a flag is not set, the field is either
 * absent or handled by code specific to the object type. */
enum field_use {
    /* The field is copied from the request to the event, and from the event to the object. Its key is
     * arg.key. */
    IN_EVENT = 1,
    IN_JSON = 2,
    IN_CONFIG = 4,
    SETTING = IN_EVENT | IN_JSON | IN_CONFIG
};

struct field {
    /* MEMBER() sets storage, offset and size. */
    enum field_storage storage;
    uint32_t offset, size;
    /* The feature level that added the field (A13), or 0 if the object type has always had it. LEGACY: a
     * level up to 10 describes the snapshots and entries of earlier releases. */
    unsigned level;
    /* For a stored enum, count or node ID, the value must be less than this. 0 means no limit. */
    unsigned range;
    /* Encodes and decodes a list or nested structure. Such a field sets this instead of using MEMBER(). */
    void (*codec)(struct codec *c, void *object);

    unsigned use;        /* enum field_use */
    const char *name;    /* The field's name in JSON and XML. If this is NULL, arg.key is used. */
    const char *element; /* for a list: the XML element of each item in a configuration */
    /* The command that takes this field as an argument. If this is NULL, it is the object type's command. */
    const char *command;
    /* The allowed range of a number, or of a text's length. There is no limit if both are 0. */
    uint64_t min, max;
    struct command_arg arg; /* arg.type also selects the JSON representation */
};

/* Initializes a struct field's storage, offset and size from the member of `struct type` that holds its
 * value. A member of an unsupported C type does not compile. */
/* clang-format off */
#define MEMBER(type, member)                                                                                 \
    .offset = offsetof(struct type, member), .size = sizeof(((struct type *)0)->member),                     \
    .storage = _Generic(&((struct type *)0)->member,                                                         \
                        bool *: STORED_BOOL, uint32_t *: STORED_32, uint64_t *: STORED_64,                   \
                        int64_t *: STORED_64, char (*)[sizeof(((struct type *)0)->member)]: STORED_TEXT)
/* clang-format on */

struct object_type {
    const char *command; /* the command that creates such an object, as in "network add" */
    const struct field *field;
    size_t fields;
};

extern const struct object_type network_type, volume_type, fence_type, alert_type, rule_type, site_type,
    node_type, vm_type, replica_type, rolling_type;

#define EACH_FIELD(type, f)                                                                                  \
    for (const struct field *f = (type)->field; f < (type)->field + (type)->fields; f++)

const char *field_name(const struct field *f);
/* True if the field is an argument of the command. */
bool field_is_argument(const struct object_type *type, const struct field *f, const char *command);
/* True for a plain number; false for a flag, or for choices or nodes that are stored as a number. */
bool field_is_number(const struct field *f);
/* Returns the value of a numeric or boolean field. */
uint64_t field_get_number(const struct field *f, const void *object);

/*
 * Converts a list such as "a,b" to a bit mask of `choices`, or returns 0 if a word is not among them. A
 * numeric ARG_WORD field stores this mask if arg.many is set, and otherwise the index of its one choice.
 */
uint32_t choices_parse(const char *choices, const char *words);
/* Converts a bit mask of `choices` to a comma-separated list. */
void choices_format(const char *choices, uint32_t bits, char out[TEXT_SIZE]);

/* Sets the IN_EVENT fields of a command from its event, without validation. Fields that the event lacks
 * become 0 or empty. `level` is the cluster's feature level. */
void fields_set_from_event(const struct object_type *type, const char *command, const struct event *e,
                           unsigned level, void *object);

#endif
