/*
 * lock_proof.h - do QEMU's image locks hold between two nodes of a volume?
 *
 * C5: live migration without a pause needs image locks that are proven to hold between its two nodes. One
 * node holds the lock of a file on the volume (lock-hold), the other is refused (lock-try); released, the
 * other gets it; both ways. Which file, and for how long, the agent's parameters say.
 */
#ifndef CLUSTERD_AGENTS_LOCK_PROOF_H
#define CLUSTERD_AGENTS_LOCK_PROOF_H

/* path: where the volume is on this node. OCF's exit status; `lock: held`, `granted` or `refused` is said. */
int lock_proof_hold(const char *volume, const char *node, const char *path);
int lock_proof_try(const char *volume, const char *node, const char *path);

#endif
