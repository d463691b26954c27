/*
 * creation.h - the files through which clusterctl talks to the worker of a creation (docs/dev/creation.md).
 *
 * They are in CREATION_DIR/ID on the worker's node, because a command line and its input can hold secrets,
 * which must stay out of the journal. Requests carry their bytes in hexadecimal.
 */
#ifndef CLUSTERD_COMMON_CREATION_H
#define CLUSTERD_COMMON_CREATION_H

#include "common/buf.h"

#define CREATION_DIR       "/run/clusterd/creations"
#define CREATION_ID_LENGTH 8
#define CREATION_PIECE     (16u << 10) /* bytes of a file in one request or reply */
#define CREATION_ORDER_MAX (8u << 20)

/* From clusterctl, or if "typed" from clusterd: {"words", "environment", "directory", "files": {PATH:
 * contents}, "vm", "storage", "netrc", "certificates"}. The last two are paths in "files". If it is
 * "detached", nobody reads the worker's output or answers its questions. */
#define CREATION_ORDER  "order"
#define CREATION_ANSWER "answer" /* {}, or for SSH {"sockets", "rc", "message", "hint"} */
/* From the worker */
#define CREATION_STDOUT   "stdout"
#define CREATION_STDERR   "stderr"
#define CREATION_QUESTION "question" /* {"confirm": text} or {"ssh": host} */
#define CREATION_RESULT   "result"   /* {"rc"} */

/* Names the descriptor on which the worker's programs report "progress: FRACTION" to clusterd. */
#define CREATION_PROGRESS_FD "CLUSTERD_PROGRESS_FD"

bool creation_id_is_valid(const char *id);
/* Whether any user may set this "NAME=VALUE" for a worker. Other variables could change what it executes. */
bool creation_passes_variable(const char *variable);
/* `out` needs 2 * length + 1 bytes. */
void creation_encode(const void *data, size_t length, char *out);
/* Appends the bytes. Returns false if the text is NULL or not hexadecimal, or if memory has run out. */
bool creation_decode(const char *text, struct buf *out);
/* Masks the user, password and query of each URL in a text that will be stored. */
void creation_mask_urls(const char *text, char *out, size_t size);

#endif
