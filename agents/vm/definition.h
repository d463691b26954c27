/* definition.h - reports to the cluster how a VM's definition must be updated. */
#ifndef CLUSTERD_AGENTS_DEFINITION_H
#define CLUSTERD_AGENTS_DEFINITION_H

#include <libvirt/libvirt.h>
#include <stddef.h>

#include "common/err.h"
#include "domain/domain.h"
#include "domain/follow.h"

/* ---- definition_compare.c ---- */

/* The file name suffix of a temporary, empty overlay. In a storage migration, the paused VM has it on a
 * disk while it switches to the disk's copy (move/mirror_exact.c). */
#define SWITCH_SUFFIX ".clusterd-switch"

/*
 * Compares a running VM with its definition, to detect changes such as a snapshot or an attached device.
 * Prints "disks: as defined", or the updated definition. Returns RC_OK, or sets e.
 */
int vm_report_definition_changes(virDomainPtr dom, struct err *e);
/* Like vm_report_definition_changes(), but uses only the given live XML, so it also works if the VM has
 * stopped or is paused. Compares only the files, unless this process has compared the whole VM before. */
int vm_report_changes_from_xml(const char *live_xml, struct err *e);
/* Calls vm_report_definition_changes() just before the VM stops and can no longer be queried. Later calls do
 * nothing. A failure only prints a note. */
void vm_report_final_changes(virDomainPtr dom);
/* Reports the addresses and the generation ID that libvirt assigned during this action. They are then stored
 * before the operator's command returns, and cannot collide with the next edit. After an error, the next
 * comparison reports them. `pending_is_applied`: the VM now runs with its pending definition. */
void vm_report_assigned_values(virDomainPtr dom, bool pending_is_applied);
/* Like vm_report_definition_changes(), but also renews the generation ID. `dom` is NULL for a stopped VM. */
int vm_report_new_generation_id(virDomainPtr dom, struct err *e);

/* ---- definition_rename.c ---- */

/*
 * Prints the updated definition of a stopped VM whose files were copied. `from_to_paths` holds n paths in
 * FROM, TO pairs. The snapshot metadata switches to the copies once the VM has that definition.
 * `new_disk_elements` has one entry per pair: the new <disk> type and source for a move from or to a block
 * device or network disk, or NULL (see rename_moved_disks_in_xml()).
 */
int vm_report_renamed_files(const char *const *from_to_paths, size_t n,
                            struct _xmlNode *const *new_disk_elements, struct err *e);
/* Writes a second version of the snapshot metadata, with the paths of the copied images, for a running VM
 * that is about to switch to them. `from_to_paths` holds n paths in FROM, TO pairs. */
int snapshots_rename_disk_paths(const char *const *from_to_paths, size_t n, struct err *e);

/* ---- definition_report.c ---- */

/* Loads the VM's definition (the agent parameter `config`) into d. If the agent parameter "whole" is true,
 * so that not only the disks are compared, also loads any pending definition into next. Both must be
 * zeroed. Call domain_fini() on both even after a failure. */
int definition_load(struct domain *d, struct domain *pending, struct err *e);
/* Prints the current definition d and the pending definition `pending` for clusterd, each with its list of
 * image files from f. An empty `pending` means that no edit is pending. */
void definition_report(const struct domain *d, const struct domain *pending, const struct follow *f);

#endif
