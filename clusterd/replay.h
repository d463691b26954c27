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
#include "core/core.h"
#include "ports/ports.h"

/* `journal_copy_dir` must hold a copy of the journal's files, because the replay modifies them. It is refused
 * if it is state_dir, the daemon's own directory. */
int replay_journal_and_print_results(const char *journal_copy_dir, const char *state_dir, struct err *err);

/* ---- the steps, which dump.c shares ---- */

struct journal_copy {
    struct store *store;
    struct store_port port;
    struct journal_load load;
};

/* On failure there is nothing to close. */
int replay_open_copy(struct journal_copy *copy, const char *journal_copy_dir, const char *state_dir,
                     struct err *err);
void replay_close_copy(struct journal_copy *copy);
/* The state of the journal's snapshot, owned by the caller, or NULL with err set. */
struct state *replay_initial_state(const struct journal_load *load, struct err *err);
/* Decodes an entry in the same way as shell/consensus/driver.c. */
int replay_decode_entry(const struct state *s, const struct journal_entry *entry, struct event *e,
                        struct err *err);
/* Derives the membership from the state, because the journal does not record which nodes the coordinator
 * saw. The two clusterd versions whose replays are compared must derive it in the same way. */
struct world replay_derive_membership(const struct state *s);

#endif
