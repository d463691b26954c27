/* rows.h - the audit trail of a scenario, as a node would have written it: for who reads trails. */
#ifndef TESTS_SCENARIOS_ROWS_H
#define TESTS_SCENARIOS_ROWS_H

#include "core/core.h"

/* Each row becomes a line: time in ms, term, index, op, kind, node, vm, text, why, with tabs between them.
 * They go to CORPUS.rows, and the availability record's notes to CORPUS.notes. False: these cannot be
 * written. */
bool rows_open(const char *corpus);
/* Around core_apply(); both do nothing where no file is open. */
void rows_before(struct state *s, const struct event *e);
void rows_after(const struct event *e, uint64_t term, uint64_t index, const struct applied *a);
void rows_close(void);

#endif
