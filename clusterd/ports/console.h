/* console.h - the port through which a request opens a VM's screen or serial console. */
#ifndef CLUSTERD_PORTS_CONSOLE_H
#define CLUSTERD_PORTS_CONSOLE_H

#include <sys/types.h>

#include "common/console.h"

struct console_order {
    struct console_request request;
    uid_t uid;             /* the only user who may connect */
    const char *node;      /* the name of the VM's node */
    const char *addresses; /* that node's, separated by commas; "" if it is this node */
};

struct console_port {
    void *ctx;
    /* Never blocks. Gets the name of an abstract Unix socket, which accepts one connection of the order's
     * user, and sends it the reply (common/console.h). Returns 0, or a code with err set. */
    int (*open)(void *ctx, const struct console_order *order, char socket_name[CONSOLE_SOCKET_SIZE],
                struct err *err);
};

#endif
