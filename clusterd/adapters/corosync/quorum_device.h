/*
 * quorum_device.h - corosync counts the disk witness as its quorum device (A12): libvotequorum, in a thread
 * of its own, for its calls wait for as long as corosync hangs (S2).
 *
 * A change of the ring stops corosync on all nodes until each device has been heard with the new ring's id.
 * The thread answers at once with what this node last said of the vote. If both halves of a split say yes,
 * corosync finds both quorate for a moment: no rule rests on its word, and the journal gives the witness's
 * vote to one of them only.
 */
#ifndef CLUSTERD_ADAPTERS_QUORUM_DEVICE_H
#define CLUSTERD_ADAPTERS_QUORUM_DEVICE_H

#include <stdbool.h>

struct quorum_device;

struct quorum_device *quorum_device_new(void);
/* there: there is a witness; vote: corosync is to count its vote here. To be said again within
 * QUORUM_DEVICE_HELD_MS: the vote of a daemon that stands still is taken away. */
#define QUORUM_DEVICE_HELD_MS 5000
void quorum_device_tell(struct quorum_device *d, bool there, bool vote);
/* Takes the vote away, in order where corosync answers soon. NULL is legal. */
void quorum_device_free(struct quorum_device *d);

#endif
