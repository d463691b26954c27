/* detach.h - runs a command in a process that outlives clusterctl and its terminal. */
#ifndef CLI_REQUEST_DETACH_H
#define CLI_REQUEST_DETACH_H

#include "cli.h"

/*
 * Calls run() in a child process with its own session, relays its output, and returns its result. The child
 * has no standard input. If clusterctl is killed, the child continues, and its output is lost.
 *
 * Ctrl-C ends only the wait, with an error which says that the `work`, such as "backup", continues. In the
 * child, it makes client_was_interrupted() true.
 */
int detach_run(struct cli *c, int (*run)(struct cli *c), const char *work);
/* In the child: makes client_was_interrupted() true. */
void detach_interrupt_self(void);

#endif
