/* snapshot_tree.h - edits a VM's snapshot metadata in memory, as libvirt would. */
#ifndef CLUSTERD_AGENTS_SNAPSHOT_TREE_H
#define CLUSTERD_AGENTS_SNAPSHOT_TREE_H

#include "domain/snapshot.h"
#include "vm/snapshot_list.h"

/* Returns the name of the snapshot that the disks descend from, or "". */
const char *snapshot_tree_current(const struct snapshot_list *list);
void snapshot_tree_set_current(struct snapshot_list *list, const char *name);
/* Removes the item, whose XML is `parsed`. Its parent takes its place. Returns RC_OK, or a code of rc.h. */
int snapshot_tree_remove(struct snapshot_list *list, struct snapshot_list_item *item,
                         const struct snapshot *parsed, struct err *e);
/* Returns how many there were. */
unsigned snapshot_tree_drop_checkpoints(struct snapshot_list *list);

#endif
