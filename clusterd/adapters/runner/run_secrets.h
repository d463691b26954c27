/*
 * run_secrets.h - the secrets that a program is given. The runner removes them from the reason for its
 * failure, which reaches the log, the journal, alerts and read-only users.
 */
#ifndef CLUSTERD_ADAPTERS_RUN_SECRETS_H
#define CLUSTERD_ADAPTERS_RUN_SECRETS_H

#include "common/secret.h"
#include "ports/ports.h"

/* Adds them to a list for secret_scrub(). */
void run_secrets(const struct run_spec *spec, struct buf *list);

#endif
