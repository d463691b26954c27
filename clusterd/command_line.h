/* command_line.h - clusterd's options, and the modes that exit without starting the daemon. */
#ifndef CLUSTERD_COMMAND_LINE_H
#define CLUSTERD_COMMAND_LINE_H

#include "common/err.h"

#define RUN_DAEMON (-1)

struct command_line {
    const char *conf_path, *replay_dir, *dump_dir;
    bool conf_given, foreground, check;
};

/* Parses the options, and runs a mode such as --check. Returns the exit status, or RUN_DAEMON. */
int command_line_handle(struct command_line *args, int argc, char **argv);

/* Prints the error to standard error. Returns the exit status. */
int command_line_fail(const struct err *err);

#endif
