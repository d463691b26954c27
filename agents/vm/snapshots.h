/*
 * snapshots.h - a VM's snapshots and checkpoints stay known to libvirt, whatever becomes of its domain.
 *
 * libvirt forgets them when a transient domain ends, and refuses to migrate one that has any. Their data stay
 * in the images. So a file on the VM's volume (kept.h) follows what libvirt knows while the VM runs, and each
 * new life of the VM gets it back, wherever it begins. Which of the two is right is noted on this host, with
 * the QEMU process that it holds for: that one's libvirt has got the file's, and what is missing there since
 * was deleted by somebody.
 *
 * A VM that has none costs two questions to libvirt and one look at its volume.
 */
#ifndef CLUSTERD_AGENTS_SNAPSHOTS_H
#define CLUSTERD_AGENTS_SNAPSHOTS_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

#include "common/err.h"

/*
 * Makes libvirt and the file agree. What people should know is printed in lines "event: …": a checkpoint that
 * is dropped because its bitmap is damaged, a snapshot that this libvirt does not take back. RC_OK; RC_BUSY:
 * another agent is about to do so; else e says why it could not be done.
 */
int snapshots_follow(virDomainPtr dom, struct err *e);
/* The same, said to clusterd: "again: …" where it has to ask once more. */
void snapshots_tell(virDomainPtr dom);
/* Before the domain ends: the file has what libvirt knows. RC_OK, or e says why not. */
int snapshots_keep(virDomainPtr dom, struct err *e);
/*
 * Before a running VM switches to copies of its images; names has FROM and TO in turns, n in all. Its
 * snapshots name the copies as soon as its definition does. RC_OK, or e says why not.
 */
int snapshots_move(virDomainPtr dom, const char *const *names, size_t n, struct err *e);
/* The same before a stop, which must wait for no volume that hangs (S2). */
void snapshots_keep_last(virDomainPtr dom);
/*
 * Before a live migration: the file has it, and libvirt here does not any more; snapshots_follow() waits
 * until this process has ended. RC_OK, or e says why not, and all is as it was.
 */
int snapshots_take(virDomainPtr dom, struct err *e);
/* The migration has failed, and the domain stays: libvirt gets back what snapshots_take() took. */
void snapshots_return(virDomainPtr dom);

#endif
