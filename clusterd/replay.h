/*
 * replay.h - `clusterd --replay DIR` prints what this version makes of a stored journal.
 *
 * `clusterctl update --dry-run` compares the output of two versions line by line
 * (agents/host/update_replay.c). The format must therefore never change, and contains no prose:
 *
 *     INDEX KIND accepted|rejected[; DECISION]…     for each entry
 *     state DIGEST                                  at the end
 */
#ifndef CLUSTERD_REPLAY_H
#define CLUSTERD_REPLAY_H

#include "common/err.h"

/* dir holds a copy of the journal's files, and is written to. It is refused if it is state_dir. */
int replay_print(const char *dir, const char *state_dir, struct err *err);

#endif
