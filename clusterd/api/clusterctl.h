/* clusterctl.h - runs clusterctl with a token, a deadline and a limit for its output. */
#ifndef CLUSTERD_API_CLUSTERCTL_H
#define CLUSTERD_API_CLUSTERCTL_H

#include <glib.h>

#include "common/err.h"

#define CLUSTERCTL_OUTPUT_MIB 32

struct clusterctl_call {
    const char *const *argv;
    const char *token;
    const GString *input; /* or NULL */
    unsigned timeout_s;
};

/* Appends the standard output to `output`. Returns the exit status, or a negative code of rc.h. */
int clusterctl_run(const struct clusterctl_call *call, GString *output, struct err *err);

#endif
