/* run.h - runs commands for a caller. route.h declares api_run(). */
#ifndef CLUSTERD_API_RUN_H
#define CLUSTERD_API_RUN_H

#include "api/route.h"

struct api_caller {
    const char *address;
    char *token, *hash; /* owned */
    bool is_throttled;  /* its last error came from a limit of the server */
};

/* Asks clusterd about a token that is not known, so that invalid tokens never get a command's slot. */
int run_login(struct api_caller *caller, struct err *err);
/* Like api_run(), for a command without arguments and without --json. The caller frees *text. */
int run_for_text(const struct api_request *request, const char *command, char **text, struct err *err);

#endif
