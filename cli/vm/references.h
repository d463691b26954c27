/* references.h - the rules and start dependencies that name a VM, and that its removal drops. */
#ifndef CLI_REFERENCES_H
#define CLI_REFERENCES_H

#include "cli.h"

/* Returns a list of phrases, such as "rule 7 (apart db1 db2)", which the caller owns. It is empty if the VM
 * cannot be queried; the removal then reports why. */
struct json_object *references_fetch(struct cli *c, const char *vm);
/* Returns " It also drops: …." for a confirmation, or "". The caller frees it. */
char *references_format_sentence(struct json_object *references);
/* Prints "VM: VERB PHRASE" for each one, unless the output is a document. */
void references_print(const struct cli *c, const char *vm, const char *verb, struct json_object *references);

#endif
