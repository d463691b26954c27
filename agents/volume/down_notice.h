/*
 * down_notice.h - tells an isolated host, through a volume, that the cluster has declared it down (K4).
 *
 * A node with quorum adds the line "down NODE INDEX BOOT BOOT…" to its heartbeat file: its ID, its journal
 * index, and the boot IDs of the hosts that are declared down at that index.
 *
 * A host without quorum has the query "NODES INDEX BOOT": the bit set of the nodes that it trusts, the index
 * of its last journal entry, and its boot ID. A notice with no higher index is outdated, because the host
 * has rejoined since. The notice of an evicted node refers to a different journal.
 */
#ifndef CLUSTERD_AGENTS_DOWN_NOTICE_H
#define CLUSTERD_AGENTS_DOWN_NOTICE_H

#define STAMP_FILE_MAX 4600 /* a heartbeat file: the node's name, the time, and a notice */

/* Whether the text of a heartbeat file has a notice that matches the query. */
bool down_notice_matches(const char *stamp, const char *query);
/* Whether any heartbeat file of the volume that is mounted at `root` has such a notice. */
bool down_notice_is_on_volume(const char *root, const char *query);

#endif
