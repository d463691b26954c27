/*
 * query.h - commands that ask one question and print its answer.
 */
#ifndef CLI_QUERY_H
#define CLI_QUERY_H

#include "cli.h"
#include "core/objects/field.h"

/* Asks, and prints the document as JSON or XML, or through text(). args are taken over. what, for the error:
 * "cannot WHAT". element as for output_document. */
int query_print(struct cli *c, const char *command, struct json_object *args, const char *element,
                void (*text)(struct json_object *document), const char *what);
/* Asks; on failure the error is printed. */
int query_get(struct cli *c, const char *command, struct json_object *args, struct json_object **result,
              const char *what);
/* Changes the object that the first argument names, and says what was done: a document of one member, or text
 * for people. what: as above; NULL: made of the command, which is "OBJECT VERB". */
int query_change(struct cli *c, const char *command, struct json_object *args, const char *member,
                 const char *what, const char *text);
/* The arguments from the n-th on, as an array (owned by the caller). */
struct json_object *query_words(const struct cli *c, unsigned from);
/* "KEY=VALUE" arguments from the n-th on, as an object (owned by the caller); NULL with the error printed. */
struct json_object *query_pairs(struct cli *c, unsigned from);
/* The "KEY=VALUE,…" of an option, where it was given, as member `key` of args: an object of texts. One key
 * has one value. 0, or the code of the printed error; form: how it is written, for that. */
int query_option_pairs(struct cli *c, const char *option, const char *key, const char *form,
                       struct json_object *args);
/* Adds an option to the request if it was given, with the key and type that the table has for it. */
void query_option(const struct cli *c, const char *option, struct json_object *args);
/* The same for all options that the command has from a field table. */
void query_fields(const struct cli *c, const struct object_type *type, struct json_object *args);
/* Reads --at and --until as wall clock times: now, and 0, if they were not given. 0, or the code of the
 * printed error. */
int query_window(struct cli *c, int64_t *start_ms, int64_t *until_ms);
/* "a,b,c" as an array. */
struct json_object *query_split(const char *text);
/* Whether the VM patterns of a role, or of a user's grant, include this VM. */
bool query_role_covers(struct json_object *role, const char *vm);

#endif
