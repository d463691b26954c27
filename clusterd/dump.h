/*
 * dump.h - `clusterd --dump DIR` prints a stored journal as JSON. With it, `clusterctl report` needs neither
 * the daemon nor quorum (agents/host/report/knowledge.h).
 *
 *   {"configuration": {"options", "nodes", "volumes", "fences", …},  as a read-only user sees them
 *    "vms": [as in `vm show`, with "xml" and "next_xml"],            the XML may contain passwords
 *    "secrets": [TEXT…],                                             also those of earlier commands
 *    "events": [the newest of the audit trail, oldest first]}
 *
 * If the journal is missing or damaged, "error" replaces the first three members.
 */
#ifndef CLUSTERD_DUMP_H
#define CLUSTERD_DUMP_H

#include "common/err.h"

/* The arguments are those of replay_journal_and_print_results(). */
int dump_journal_as_json(const char *journal_copy_dir, const char *state_dir, struct err *err);

#endif
