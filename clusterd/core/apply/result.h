/* result.h - reads the details that an agent has reported with a job's result. */
#ifndef CLUSTERD_CORE_APPLY_RESULT_H
#define CLUSTERD_CORE_APPLY_RESULT_H

#include "core/event.h"

/* False also if the agent did not report `key`. */
bool result_says_no(const struct event *e, const char *key);

#endif
