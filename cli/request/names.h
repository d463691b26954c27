/*
 * names.h - compares the names on the command line with the objects that the cluster has.
 */
#ifndef CLI_NAMES_H
#define CLI_NAMES_H

#include "cli.h"

/* Returns the names of all objects of an argument type, owned by the caller. Returns NULL with *err set if
 * the query fails, or with *err unchanged if the type does not name objects. */
struct json_object *names_fetch_existing(struct cli *c, enum arg_type type, struct err *err);
/* Refuses a command for several VMs or nodes unless all of them exist, so that a typo never makes it run
 * only in part. Returns 0, or the code of the printed error. */
int names_check_arguments_exist(struct cli *c);
/* The same check for a command whose VMs are only the `count` arguments from `first` on. */
int names_check_vms_exist(struct cli *c, unsigned first, unsigned count, const char *verb);
/* If the error is about an unknown name or key on the command line, suggests a similar one in its hint. */
void names_add_hint_to_error(struct cli *c, struct err *err);

/* Returns the entry of `candidates` that is equivalent to another tool's command or option, or NULL. */
const char *names_find_known_synonym(const char *word, const char *const *candidates, unsigned n);
/* Whether the word is a command or option of another tool, such as pcs or virsh, or begins with "un". Such
 * a word is not a typo, so a similarly spelled command must not be suggested. */
bool names_is_synonym_or_opposite(const char *word);

#endif
