/*
 * creation.h - has the cluster run a command that makes a VM or a disk (docs/dev/creation.md).
 *
 * The functions that return an int return 0, or the code of the printed error.
 */
#ifndef CLI_CREATION_H
#define CLI_CREATION_H

#include "cli.h"

/* Whether the parsed command is for creation_run(). */
bool creation_is_command(const struct cli *c);
/* Calls the handler in this process if it is the worker, or for root if the command changes nothing or no
 * worker can start, as without quorum. Otherwise hands `words`, the command line, to a worker, or sends typed
 * fields instead. */
int creation_run(struct cli *c, const struct cli_handler *handler, struct json_object *words);
/* Whether the location, which may be NULL, is an HTTP or HTTPS address. */
bool creation_is_download(const char *location);
/* Refuses a source that is not a download, and that does not exist on this host. `verb` is for the error. */
int creation_check_source(struct cli *c, const char *verb);
/* Whether the value of --image, which may be NULL, names a template. Without a token, a file of that name
 * takes precedence. */
bool creation_image_is_template(const char *image);
/* Returns the template that --template or --image names, or NULL. */
const char *creation_find_template(const struct cli *c);

/* ---- the files in cmd/: the mistakes that need no operation to be found ---- */

int vm_create_check(struct cli *c);
int vm_disk_add_check(struct cli *c);
int vm_import_check(struct cli *c);
int upload_check(struct cli *c);

/* ---- creation_follow.c ---- */

struct creation_order {
    const char *node;
    const char *vm;               /* NULL if only the worker can know it */
    bool changes_nothing;         /* then it is not an operation */
    struct json_object *contents; /* CREATION_ORDER */
};

/* Starts a worker, and passes on its output, its questions and its result. Ctrl-C cancels it. For a detached
 * order, prints only the operation. */
int creation_send_and_follow(struct cli *c, const struct creation_order *order);
/* Like client_call(), for a request that clusterd passes to the worker's node. Retries while that is busy. */
int creation_call_node(struct cli *c, const char *command, struct json_object *args,
                       struct json_object **result, struct err *err);

/* ---- creation_typed.c: clusterd builds the worker's command ---- */

bool creation_can_be_typed(const struct cli *c);
/* The error blames the token, or else the idempotency key. */
int creation_check_can_be_typed(struct cli *c, bool has_token);
/* Begins the creation for `vm`, waits unless --no-wait was given, and prints the result. */
int creation_send_typed(struct cli *c, const char *vm);

#endif
