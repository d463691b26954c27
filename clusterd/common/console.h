/*
 * console.h - the two messages that precede the stream of a VM's screen or serial console.
 *
 * The node that runs the VM receives a request, and sends a reply. Each is one line of JSON. After a
 * successful reply, the connection carries the raw stream. docs/dev/consoles.md describes the whole path.
 */
#ifndef CLUSTERD_COMMON_CONSOLE_H
#define CLUSTERD_COMMON_CONSOLE_H

#include "common/err.h"
#include "common/name.h"

#define CONSOLE_PORT        5413
#define CONSOLE_LINE_SIZE   8192 /* enough for any struct err, even if JSON escapes every character */
#define CONSOLE_SOCKET_SIZE 16   /* the name of an abstract Unix socket, without its leading NUL */
#define CONSOLE_OPEN_S      60   /* the longest time until the reply */

/* The environment in which clusterd starts the program `console`. */
#define CONSOLE_ENV_HYPERVISOR "CONSOLE_HYPERVISOR"
#define CONSOLE_ENV_REQUEST    "CONSOLE_REQUEST"
#define CONSOLE_ENV_UID        "CONSOLE_UID"
#define CONSOLE_ENV_NODE       "CONSOLE_NODE"
#define CONSOLE_ENV_ADDRESSES  "CONSOLE_ADDRESSES"

enum console_kind { CONSOLE_SCREEN, CONSOLE_SERIAL };

struct console_request {
    enum console_kind kind;
    char vm[NAME_SIZE], uuid[40];
    char by[NAME_SIZE]; /* who asks ("alice@node1"), for the log */
    unsigned display;   /* the index of the VNC display among the VM's <graphics> elements */
    bool force;         /* disconnect an existing session of the serial console */
};

/* "screen" or "serial", as in requests. */
const char *console_kind_key(enum console_kind kind);
/* "screen" or "serial console", for messages. */
const char *console_kind_text(enum console_kind kind);

/* The formatted lines end with a line feed. The parsers ignore unknown members. */
void console_format_request(const struct console_request *r, char line[CONSOLE_LINE_SIZE]);
/* Returns RC_OK or RC_BAD_INPUT. The texts in *r have no control characters. */
int console_parse_request(const char *line, struct console_request *r, struct err *e);
/* `result->rc` is RC_OK if the stream follows. */
void console_format_reply(const struct err *result, char line[CONSOLE_LINE_SIZE]);
/* Returns RC_OK if the stream follows, or the reply's error. */
int console_parse_reply(const char *line, struct err *e);

#endif
