/* quiet.h - decides how rare the coordinator's heartbeats may be while the journal finds all well. */
#ifndef CLUSTERD_SHELL_QUIET_H
#define CLUSTERD_SHELL_QUIET_H

#include "shell/consensus/lease.h"

/* Returns the time that this node, as the coordinator, may add to the interval of its heartbeats. */
uint32_t quiet_allowed_ms(const struct lease *l);

#endif
