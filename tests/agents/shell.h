/* Runs shell commands for a test. The test's directories are in the environment. */
#ifndef CLUSTERD_TESTS_AGENTS_SHELL_H
#define CLUSTERD_TESTS_AGENTS_SHELL_H

#include "common/rc.h"
#include "agents/base/program.h"

static inline void make(const char *command)
{
    const char *const args[] = {"sh", "-ec", command, NULL};
    struct err e = ERR_INIT;

    if (program_run(args, &e) != RC_OK) {
        fail_msg("failed: %s: %s", command, e.msg);
    }
}

#endif
