/* restore.h - prepares a definition for restored disks. Call domain_renew() after a change. */
#ifndef CLUSTERD_DOMAIN_RESTORE_H
#define CLUSTERD_DOMAIN_RESTORE_H

#include "domain/domain.h"

#define RESTORE_ID_SIZE 40

/* These handle the child of <metadata> that has the XML namespace `uri`. */
struct _xmlNode *restore_find_metadata(const struct _xmlDoc *domain, const char *uri);
struct _xmlNode *restore_add_metadata(struct _xmlDoc *domain, const char *uri, const char *prefix,
                                      const char *name);

/* The restore ID distinguishes a restored VM from the original, as the writer of backups. It is "" for other
 * VMs. */
void restore_read_id(const char *xml, char out[RESTORE_ID_SIZE]);
void restore_set_id(struct _xmlDoc *domain, const char *id);
/* If an edit changes the restore ID, returns the edited XML with the old one, which the caller frees.
 * Otherwise returns NULL. */
char *restore_keep_id(const char *old_xml, const char *new_xml);

/* Sets the ID of common/disk_set.h, or removes it if `id` is NULL. */
void restore_set_disk_set_id(struct domain *d, const char *id);
/*
 * An inactive ID is kept, but does not change the name of the firmware directory. Replicas and backups get
 * the ID that way, and a failover activates it.
 * Returns true if the definition has changed.
 */
bool restore_set_disk_set_active(struct domain *d, bool is_active);
/* Returns the definition with another VM name and the same firmware directory, or NULL. The caller frees it.
 */
char *restore_rename_definition(const char *xml, const char *name);
/* If an edit has lost that ID or the earlier name but keeps a writable disk, returns the edited XML with
 * them, which the caller frees. Otherwise returns NULL. */
char *restore_keep_disk_set_id(const char *old_xml, const char *new_xml);
/* Removes the paths of the UEFI variables and the TPM state, wherever they are. */
void restore_clear_firmware_paths(struct domain *d);

/*
 * Gives the present definition the drives of a recovery point's definition: adds those in `restored` (target
 * names, NULL-terminated) that it lacks, and detaches the writable disks that were added since. A disk that
 * is needed for booting gets its place in the boot order back. Appends a
 * line to `notes` for each. Returns RC_REFUSED if the present hardware could not use the restored data.
 */
int restore_match_drives(struct domain *present, const struct domain *point, const char *const *restored,
                         struct buf *notes, struct err *e);

#endif
