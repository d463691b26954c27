/*
 * run_secrets.h - collects the secrets in a program's parameters. The runner removes them from the
 * program's error message, which reaches the log, the journal, alerts and read-only users.
 */
#ifndef CLUSTERD_ADAPTERS_RUN_SECRETS_H
#define CLUSTERD_ADAPTERS_RUN_SECRETS_H

#include "common/secret.h"
#include "ports/ports.h"

/* Adds the secrets in `spec` to a list for secret_mask_listed_values(). */
void run_secrets_collect_from_params(const struct run_spec *spec, struct buf *list);

#endif
