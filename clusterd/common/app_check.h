/* app_check.h - the VM setting `check`: how the host tests the application in a guest. */
#ifndef CLUSTERD_COMMON_APP_CHECK_H
#define CLUSTERD_COMMON_APP_CHECK_H

#include <stdint.h>

#include "common/subnet.h"

#define APP_CHECK_SIZE  256 /* size of the setting's text, including the NUL */
#define APP_CHECK_FORMS "tcp:[ADDRESS:]PORT, http:[ADDRESS:]PORT[/PATH] or agent:PROGRAM [ARGUMENT...]"
#define APP_CHECK_MS    5000 /* timeout of one check of the application */

/* The VM setting `hook` names its program like such a check. */
#define HOOK_FORMS "agent:PROGRAM [ARGUMENT...]"

/* How a call of a hook has ended. */
enum hook_outcome {
    HOOK_PASSED,
    HOOK_FAILED,      /* the program has started, and has not succeeded in time */
    HOOK_NOT_STARTED, /* it has certainly not run */
    HOOK_UNKNOWN,     /* it may have started */
    HOOK_OUTCOMES
};

static inline const char *hook_outcome_key(enum hook_outcome outcome)
{
    static const char *const keys[HOOK_OUTCOMES] = {"passed", "failed", "not-started", "unknown"};

    return keys[outcome];
}

enum app_check_kind { APP_CHECK_TCP, APP_CHECK_HTTP, APP_CHECK_AGENT };

struct app_check {
    enum app_check_kind kind;
    /* If this is empty, the check uses the addresses that the guest agent reports. */
    char address[SUBNET_ADDRESS];
    uint16_t port;
    char target[APP_CHECK_SIZE]; /* the HTTP path, or the program and its arguments */
};

/* Returns false if the text matches none of APP_CHECK_FORMS. An IPv6 address must be in brackets. */
bool app_check_parse_setting(const char *text, struct app_check *out);

#endif
