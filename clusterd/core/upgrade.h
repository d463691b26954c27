/* upgrade.h - when and how the feature level rises (A13). */
#ifndef CLUSTERD_CORE_UPGRADE_H
#define CLUSTERD_CORE_UPGRADE_H

#include "core/core.h"

struct apply;
struct decide;

/* Decides a rise of the level, if one is due. While state_awaits_upgrade(), this is the only decision. */
void upgrade_decide_level(struct decide *d);
int apply_level(struct apply *a);
int apply_upgrade(struct apply *a);

/* The nodes that were absent at an upgrade, and whose clusterd cannot rejoin until it is replaced. */
node_set upgrade_outdated_nodes(const struct state *s);
/* While state_awaits_upgrade(): says what the cluster waits for, and what to do. Returns RC_BUSY. */
int upgrade_describe_wait(const struct state *s, const struct world *w, struct err *err);

#endif
