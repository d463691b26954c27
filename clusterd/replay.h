/*
 * replay.h - `clusterd --replay DIR` replays a stored journal and prints this version's results.
 *
 * `clusterctl update --dry-run` compares the output of two versions line by line
 * (agents/host/update_replay.c). The format must therefore never change, and contains no prose:
 *
 * - for each entry: INDEX KIND accepted|rejected[; DECISION]…
 * - at the end: state DIGEST
 */
#ifndef CLUSTERD_REPLAY_H
#define CLUSTERD_REPLAY_H

#include "common/err.h"

/* `journal_copy_dir` must hold a copy of the journal's files, because the replay modifies them. It is refused
 * if it is state_dir, the daemon's own directory. */
int replay_journal_and_print_results(const char *journal_copy_dir, const char *state_dir, struct err *err);

#endif
