/*
 * vm.h - what the actions of VirtualMachine share: which VM is meant, its state, and the checks around a
 * launch.
 */
#ifndef CLUSTERD_AGENTS_VM_H
#define CLUSTERD_AGENTS_VM_H

#include <libvirt/libvirt.h>

#include "base/bounded.h"
#include "domain/domain.h"
#include "base/qemu.h"
#include "base/virt.h"

/* The VM that this process is about; vm_identify() or vm_configure() fills it. */
struct vm {
    char uuid[QEMU_UUID_SIZE];
    char name[256];       /* for messages; the UUID when only that is known */
    struct domain domain; /* empty unless vm_configure() was called */
};
extern struct vm vm;

/* Reads the definition that `config` names; d is the caller's after RC_OK. RC_NOT_FOUND, RC_DENIED,
 * RC_BAD_INPUT (says what and where), RC_IO or RC_NO_MEMORY. */
int vm_definition(struct domain *d, struct err *e);
/* Reads and checks `config`. OCF_SUCCESS, OCF_ERR_INSTALLED (no such file here) or OCF_ERR_CONFIGURED. */
int vm_configure(void);
/*
 * Finds out which VM is meant: by `uuid`, or else by `config`. A config that cannot be read is
 * OCF_ERR_GENERIC: it says nothing of whether the VM runs (S1: unknown is never taken as absent).
 */
int vm_identify(void);
/* In the child: opens libvirt or fails with the reason. OCF_SUCCESS or OCF_ERR_GENERIC. */
int vm_open(virConnectPtr *conn);
/* libvirt and /proc must both say that the VM is gone (C3, C4). 1 gone, 0 not, negative: libvirt is silent.
 */
int vm_is_gone(virConnectPtr conn);
/* In the child, after a VM has left: says "state: absent" if libvirt and /proc both say so (C4); else
 * nothing, and whoever asked has to look. The caller holds the VM's lock, so no other agent is at work on it.
 */
void vm_say_gone(virConnectPtr conn);
/* Asks the libvirt at `uri`, in a child and within ms, for the VM's state: RC_OK, or RC_UNREACHABLE and
 * VIRT_UNKNOWN; err (NULL: not interested) has libvirt's reason then, or that it took too long. */
int vm_ask(const char *uri, long ms, enum virt_state *state, struct err *err);
/* The same within 2 s, after a failure: what was known before it is worth nothing. */
enum virt_state vm_state_at(const char *uri);
/*
 * What became of the VM after a long call to libvirt has failed. A libvirtd that died is back in a moment;
 * one that ends in order, as for an upgrade, cuts its callers off at once, and then finishes what they have
 * asked for. So this waits until there is one that knows, within our time and unless we are cancelled.
 */
enum virt_state vm_state_afterwards(void);
/* The same for the libvirt at `uri`. */
enum virt_state vm_await_state_at(const char *uri);
/*
 * Read the XML of an active domain into d, by domain_load() or domain_parse(). d must be zeroed, and is still
 * empty after a failure.
 */
int vm_load_live(virDomainPtr dom, struct domain *d, struct err *e);
int vm_parse_live(virDomainPtr dom, struct domain *d, struct err *e);
/* Fails with libvirt's last error: "cannot WHAT VM 'x': …". */
int vm_fail(const char *what);

/* C3: refuses (OCF_ERR_CONFIGURED) a VM that something else may start: libvirt's autostart, a managed-save
 * image. */
int vm_refuse_other_starters(virConnectPtr conn);
/*
 * vm_fail(), but an image lock conflict gets a reason of its own that names the disk (C7: the claim or the
 * fence is the barrier, the lock the second wall).
 */
int vm_fail_start(const char *what);
/* Returns libvirt's last error together with QEMU's, in static storage. */
const char *vm_why_start_failed(void);
/* The same after virDomainResume(). */
int vm_fail_resume(virDomainPtr dom);
int vm_fail_locked(const char *image);
/*
 * S8: after a resumption that QEMU itself does not refuse (see imagelock.h), whether it alone may write its
 * images. OCF_SUCCESS also where the file system carries no locks; else fails with the conflict.
 */
int vm_check_exclusive(virDomainPtr dom);
/* Before its QEMU opens its images by their names: its user gets write access to them. */
void vm_take_images(virDomainPtr dom);

/*
 * virt_find() before a launch. The cluster launches a VM only where it counts as gone: what this host had
 * paused for want of a quorum may have run elsewhere since, so it is ended (W5).
 */
int vm_find_before_launch(virConnectPtr conn, virDomainPtr *dom);

/* ---- adopt.c ---- */

/*
 * Takes over a VM that libvirt knows without clusterd: marks it if it runs, and takes away what would start
 * it a second time (S1): libvirt's autostart, at the next boot, and libvirt's definition, by anybody's `virsh
 * start`. False, with a note: the autostart is still on.
 */
bool vm_adopt(virDomainPtr dom);

/* ---- preflight.c ---- */

/*
 * D1: before a launch, what the VM takes from this host has to be what the cluster knows of (`files`); before
 * a live move, its disks have to lie where the other host finds the same ones. OCF_SUCCESS also when the
 * caller does not say what it knows; else fails, and nothing has begun.
 */
int vm_check_needs(void);
int vm_check_moves(const struct domain *live);
/* Fails with RC_REFUSED while this host is shutting down, because the VM would lose its power. */
int vm_check_host_stays_up(struct err *e);

/* ---- lock_disks.c ---- */

/*
 * C7: its block devices are in use on no other host, and from now on are its own. OCF_SUCCESS, or fails with
 * who has them. A launch that fails afterwards gives them back: disk_keeper_stop().
 */
int vm_lock_disks(void);
/* The same for one that runs, and may have been started before there were such locks. */
void vm_keep_disks(void);

#endif
