/* shell_command.h - runs a test's own shell command. */
#ifndef CLUSTERD_TESTS_SHELL_COMMAND_H
#define CLUSTERD_TESTS_SHELL_COMMAND_H

#include <glib.h>

/* Returns the wait status, which is 0 on success, or -1 if the shell cannot be started. */
static inline int run_shell_command(const char *command)
{
    g_auto(GStrv) argv = g_new0(char *, 4);
    int status = -1;

    argv[0] = g_strdup("/bin/sh");
    argv[1] = g_strdup("-c");
    argv[2] = g_strdup(command);
    (void)g_spawn_sync(NULL, argv, NULL, G_SPAWN_DEFAULT, NULL, NULL, NULL, NULL, &status, NULL);
    return status;
}

#endif
