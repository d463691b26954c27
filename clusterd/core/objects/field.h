/*
 * field.h - each type of object in the state is one table of its fields (tables.c, vm.c).
 *
 * The row of a field drives:
 *
 *   the snapshot and the digest      core/codec/field.c: c_fields()
 *   usage, help and the man page     commands/commands.c: command_arg_next()
 *   command line -> request          cli/request/query.c: query_fields()
 *   request -> event                 service/handler.c: fill_fields()
 *   event -> object                  core/objects/field.c: fields_apply()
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

/* Where the generic code handles a field. Elsewhere it is absent, or the type's own code handles it. */
enum field_use {
    IN_EVENT = 1, /* from the request into the event, and from there into the object, under arg.key */
    IN_JSON = 2,
    IN_CONFIG = 4,
    SETTING = IN_EVENT | IN_JSON | IN_CONFIG
};

struct field {
    /* These three come from MEMBER(). */
    enum field_storage storage;
    uint32_t offset, size;
    unsigned level; /* the feature level that added it (A13); 0: as old as its type */
    unsigned range; /* of an enum, a count or a node id: a stored value must be below this; 0: any */
    void (*codec)(struct codec *c, void *object); /* instead of MEMBER(), for lists and nested structures */

    unsigned use;        /* enum field_use */
    const char *name;    /* in JSON and XML; NULL: arg.key */
    const char *element; /* of a list in a configuration: the XML element of each item */
    const char *command; /* that has it as an argument; NULL: the type's */
    uint64_t min, max;   /* a request is refused outside of these: a number, or a text's length; 0, 0: any */
    struct command_arg arg; /* its type also selects the form in JSON */
};

/* The member of `struct type` that holds a field. An unsupported C type does not compile. */
/* clang-format off */
#define MEMBER(type, member)                                                                                 \
    .offset = offsetof(struct type, member), .size = sizeof(((struct type *)0)->member),                     \
    .storage = _Generic(&((struct type *)0)->member,                                                         \
                        bool *: STORED_BOOL, uint32_t *: STORED_32, uint64_t *: STORED_64,                   \
                        int64_t *: STORED_64, char (*)[sizeof(((struct type *)0)->member)]: STORED_TEXT)
/* clang-format on */

struct object_type {
    const char *command; /* that creates one: "network add" */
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
/* True for a plain number, but not for a flag, words or nodes that are stored as one. */
bool field_is_number(const struct field *f);
/* The value of a field that is not a text. */
uint64_t field_number(const struct field *f, const void *object);

/*
 * A field of type ARG_WORD that is stored as a number holds the index of one of its choices; with arg.many it
 * holds one bit for each. This returns the bits of "a,b", or 0 if a word is not among the choices.
 */
uint32_t choices_parse(const char *choices, const char *words);
/* The reverse. */
void choices_text(const char *choices, uint32_t bits, char out[TEXT_SIZE]);

/* Sets the IN_EVENT fields of a command from its event; those that the event lacks become 0 or empty. It
 * validates nothing. level: the cluster's. */
void fields_apply(const struct object_type *type, const char *command, const struct event *e, unsigned level,
                  void *object);

#endif
