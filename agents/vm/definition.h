/*
 * definition.h - tells the cluster how the definition of a VM has to change.
 */
#ifndef CLUSTERD_AGENTS_DEFINITION_H
#define CLUSTERD_AGENTS_DEFINITION_H

#include <libvirt/libvirt.h>
#include <stdbool.h>
#include <stddef.h>

#include "common/err.h"
#include "domain/domain.h"
#include "domain/follow.h"

/* ---- definition_compare.c ---- */

/* Ends the name of the empty overlay that a paused VM has while it switches to a copy (move/mirror_exact.c).
 */
#define SWITCH_SUFFIX ".clusterd-switch"

/*
 * A running VM may have been changed (a snapshot, an attached device): says "disks: as defined", or the
 * definition as it has to be from now on. RC_OK, or e says why it is not known.
 */
int vm_tell_changes(virDomainPtr dom, struct err *e);
/* The same after its end, from the XML that it had, with what has moved since. */
int vm_tell_moved(const char *live, struct err *e);
/* The same before the VM ends, when nobody can ask any more; a failure holds up nothing. */
void vm_tell_last_changes(virDomainPtr dom);

/* ---- definition_rename.c ---- */

/*
 * The same of a VM that is off, whose files are copied: names has FROM and TO in turns, n in all. Its
 * snapshots name the copies, too, once it has that definition. described: as for rename_disks().
 */
int vm_tell_renamed(const char *const *names, size_t n, struct _xmlNode *const *described, struct err *e);
/* Only the snapshots, for a running VM that is about to switch to the copies. */
int snapshots_rename(const char *const *names, size_t n, struct err *e);
/* Whether d is such a definition, and the file of its snapshots at path does not name the copies yet. */
bool snapshots_have_moved(const char *path, const struct domain *d);
/* The descriptions that count for d. kept_fini() in any case. */
struct kept;
int snapshots_read(const char *path, const struct domain *d, struct kept *k, struct err *e);
/* Then the file becomes as it is to be. */
int snapshots_take_moved(const char *path, const struct domain *d, struct err *e);

/* ---- definition_report.c ---- */

/* Reads `config` into d and, with `whole`, any `next` into next. Both must be zeroed; domain_fini() in any
 * case. */
int definition_load(struct domain *d, struct domain *next, struct err *e);
/* Prints both with the images that f lists. An empty next means that no edit is pending. */
void definition_report(const struct domain *d, const struct domain *next, const struct follow *f);

#endif
