/*
 * quorum_device.h - registers the disk witness as corosync's quorum device (A12). libvotequorum is called
 * in a separate thread, because its calls block while corosync hangs (S2).
 *
 * After a membership change, corosync waits on all nodes until each device has voted with the new ring ID.
 * The thread replies immediately with the vote that the daemon last set. If both halves of a partition
 * vote yes, corosync briefly considers both quorate. This is safe: no rule relies on corosync's quorum,
 * and the journal gives the witness's vote to only one half.
 */
#ifndef CLUSTERD_ADAPTERS_QUORUM_DEVICE_H
#define CLUSTERD_ADAPTERS_QUORUM_DEVICE_H

struct quorum_device;

struct quorum_device *quorum_device_new(void);
/* quorum_device_set_vote() sets whether a witness exists (`there`) and whether corosync counts its vote on
 * this node (`vote`). The call must be repeated within this time, so that a hung daemon loses the vote. */
#define QUORUM_DEVICE_HELD_MS 5000
void quorum_device_set_vote(struct quorum_device *d, bool witness_exists, bool casts_vote);
/* Unregisters the device if corosync responds promptly, and frees it. d may be NULL. */
void quorum_device_free(struct quorum_device *d);

#endif
