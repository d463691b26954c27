/* console_stream.h - has clusterd open a VM's screen or serial console, wherever the VM runs. */
#ifndef CLI_VM_CONSOLE_STREAM_H
#define CLI_VM_CONSOLE_STREAM_H

#include "cli.h"
#include "common/console.h"

struct console_stream {
    int fd;               /* a non-blocking socket with the raw stream, owned by the caller */
    char node[NAME_SIZE]; /* where the VM runs */
};

/* Opens a console of the VM that the first argument names. If the VM is just changing nodes, waits for that.
 * Returns 0, or a code with err set; RC_UNREACHABLE if the daemons cannot carry the console. Prints nothing.
 */
int console_stream_open(struct cli *c, enum console_kind kind, bool force, struct console_stream *s,
                        struct err *err);
/* Waits a few seconds at most while the VM is on `node` and has an operation. Returns the reply to
 * `vm show`, owned by the caller, or NULL if clusterd does not answer. */
struct json_object *console_stream_wait_for_vm(struct cli *c, const char *node);

#endif
