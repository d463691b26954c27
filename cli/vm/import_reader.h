/*
 * import_reader.h - runs the program `import` (agents/import/import.c), which reads a stranger's files.
 *
 * The functions that return an int return 0, or an error code with `err` set.
 */
#ifndef CLI_IMPORT_READER_H
#define CLI_IMPORT_READER_H

#include <sys/types.h>

#include "cli.h"

/* Zeros are a reader that is not running. */
struct import_reader {
    pid_t pid;
    int socket;
    struct buf received;
};

/* A path or address for messages, which the journal may store. An address loses its credentials and query. */
struct cli_text import_reader_display_name(const char *location);
/* Returns a request for the step "open" or "medium", with the command's --checksum and --ignore-snapshots. */
struct json_object *import_reader_build_open(const struct cli *c, const char *step, const char *location);
/* Sends a request (taken over), and starts the program first if necessary. */
int import_reader_send(struct import_reader *r, struct json_object *request, struct err *err);
/* Waits for the oldest request's result, which the caller owns. Prints the progress meanwhile. */
int import_reader_receive(struct import_reader *r, const struct cli *c, struct json_object **result,
                          struct err *err);
/* Both of these. */
int import_reader_call(struct import_reader *r, const struct cli *c, struct json_object *request,
                       struct json_object **result, struct err *err);
/* Terminates the program. The sources that it has named may vanish with it. */
void import_reader_fini(struct import_reader *r);

#endif
