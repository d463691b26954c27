/*
 * snapshot_file.h - finds, reads and writes the file with a VM's snapshot metadata (snapshot_list.h).
 *
 * A storage migration writes the metadata with the new paths to a separate ".moved" file, which becomes
 * valid once the VM's definition has one of the new paths.
 */
#ifndef CLUSTERD_AGENTS_SNAPSHOT_FILE_H
#define CLUSTERD_AGENTS_SNAPSHOT_FILE_H

#include <limits.h>

#include "domain/domain.h"
#include "vm/snapshot_list.h"

/* Returns false if none of the VM's disks is on a volume. */
bool snapshots_file_path(const struct domain *d, const char *volume_dir, char out[PATH_MAX]);
/* Makes this host see the file even if another host has just created it, or its directory. */
void snapshots_refresh_file(const char *path);
/* Reads the snapshot metadata that is valid for definition d. Call snapshot_list_fini() even after a
 * failure. */
int snapshots_read_metadata(const char *path, const struct domain *d, struct snapshot_list *k, struct err *e);
/* Replaces the file, or deletes it if the list is empty. */
int snapshots_write_metadata(const char *path, const struct snapshot_list *k, struct err *e);

/* Returns true if one of the definition's disks has this path, which is len bytes long. */
bool snapshots_definition_has_disk(const struct domain *d, const char *path, size_t len);
/* Writes the ".moved" file. It becomes valid once the VM's definition has the disk `new_disk_path`. */
int snapshots_write_moved_metadata(const char *metadata_path, const char *new_disk_path,
                                   const struct snapshot_list *k, struct err *e);
/* Returns true if a storage migration has changed the disk paths in definition d, but the snapshot
 * metadata file at `metadata_path` still has the old paths. */
bool snapshots_have_moved_metadata(const char *metadata_path, const struct domain *d);
/* If snapshots_have_moved_metadata() is true, replaces the snapshot metadata file with the prepared
 * version that has the new disk paths. */
int snapshots_commit_moved_metadata(const char *metadata_path, const struct domain *d, struct err *e);

/* A start must not depend on other volumes than the VM's own, because they might hang. */
enum snapshot_search { SEARCH_OWN_VOLUMES, SEARCH_ALL_VOLUMES };
/* Like snapshots_file_path(), but finds the file on another volume if the VM had another first disk before.
 */
bool snapshots_find_file(const struct domain *d, const char *volume_dir, enum snapshot_search search,
                         char out[PATH_MAX]);
/* Moves that file to snapshots_file_path(). */
int snapshots_fetch_file(const struct domain *d, const char *volume_dir, enum snapshot_search search,
                         struct err *e);

#endif
