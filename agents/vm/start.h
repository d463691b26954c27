/* start.h - the action `start`, and what it shares with `resume`. */
#ifndef CLUSTERD_AGENTS_START_H
#define CLUSTERD_AGENTS_START_H

/*
 * S7: the VM runs again, so the file that it was restored from, or that was discarded, is spent, and so is
 * what an interrupted save has left: it would only take up space, with all that the guest had in memory.
 */
void start_delete_spent_state(void);

#endif
