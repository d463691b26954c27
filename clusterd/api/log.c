#include "api/log.h"

#include <glib.h>
#include <stdio.h>
#include <unistd.h>

void api_log(const char *format, ...)
{
    g_autofree char *text = NULL;
    va_list arguments;

    va_start(arguments, format);
    text = g_strdup_vprintf(format, arguments);
    va_end(arguments);
    (void)dprintf(STDOUT_FILENO, "progress: %s\n", text); /* see adapters/runner/program.h */
}
