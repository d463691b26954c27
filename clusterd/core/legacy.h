/*
 * legacy.h - what remains of the feature levels before the previous release (A13).
 *
 * The journal stores requests, and core_apply() decides again whether each is accepted. Replaying an old
 * journal therefore needs the old behavior. The word LEGACY marks all code that only stored data needs.
 */
#ifndef CLUSTERD_CORE_LEGACY_H
#define CLUSTERD_CORE_LEGACY_H

/* The previous release's level. clusterd manages no VMs below it. */
#define OLDEST_LEVEL 10

/* True while entries of a level below `n` are replayed, or a snapshot of such a level is read or written. */
#define LEGACY_BELOW(s, n) ((s)->level < (n))

/*
 * A text that core_apply() stores is part of the state's digest. Nodes take their snapshots at different
 * entries, so one may load a text that another computes by replay. The texts of old levels must never change.
 */
#define WORDING(s, current, legacy) (LEGACY_BELOW(s, 7) ? (legacy) : (current))

#endif
