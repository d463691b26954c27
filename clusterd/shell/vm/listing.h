/* listing.h - parses the list of this host's VMs that the agent's `inventory` action prints. */
#ifndef CLUSTERD_SHELL_LISTING_H
#define CLUSTERD_SHELL_LISTING_H

#include "common/err.h"
#include "core/state.h"

struct listed_vm {
    char uuid[40];
    enum obs_state obs; /* OBS_UNKNOWN if an agent holds the VM's lock (C3) */
    uint64_t rev;       /* revision: changes whenever the VM might have changed; 0 if not reported */
    /* The VM was started by clusterd. The agent reports this only on request (S2). */
    bool marked;
    /* The VM is absent because its guest shut down. The agent reports this only on request. */
    bool shut_down;
    bool suspended; /* paused manually by an administrator */
    bool halted;    /* paused by clusterd for lack of quorum (W5) */
    bool autostart; /* libvirt would start the VM when this host boots */
    /* The VM is off, but defined in libvirt. The agent reports this only on request. */
    bool defined;
    /* The agent reports these only on request (agents/vm/stall.h). */
    bool sleeping;     /* the guest is in ACPI S3 */
    bool stopped;      /* a signal has stopped QEMU */
    bool blocked;      /* QEMU's main thread is blocked at the moment, … */
    uint64_t progress; /* … and has done no work for as long as this stays the same */
    /* Why an absent VM stopped; listed only on request. Empty if the cause is unknown or a cluster job
     * stopped it. */
    char cause[NAME_SIZE];
    char *why;       /* owned; describes `cause`, or why the state is unknown; or NULL */
    struct buf left; /* an image list of the disks that it has left, and that have no marker (D19) */
};

struct listing {
    bool reachable;     /* libvirt responds */
    bool needs_restart; /* libvirtd keeps a domain whose start has died, so that VM cannot start here */
    unsigned n;
    struct listed_vm *vm; /* owned; sorted by uuid */
};

/* Parses the agent's untrusted output. Returns 0, RC_BAD_INPUT or RC_NO_MEMORY. *out is empty after a
 * failure. */
int listing_parse(const char *text, struct listing *out, struct err *err);
void listing_fini(struct listing *list);
/* Returns NULL if the VM is not listed. */
const struct listed_vm *listing_find_vm(const struct listing *list, const char *uuid);
bool listing_has_vm(const struct listing *list, const char *uuid);
/* Returns the VM's observed state, or OBS_ABSENT if the VM is not listed. */
enum obs_state listing_obs(const struct listing *list, const char *uuid);
/* Returns true if the VM is absent because its guest shut down. */
bool listing_vm_was_shut_down(const struct listing *list, const char *uuid);
/* Returns true if an administrator has paused the VM manually. */
bool listing_vm_is_suspended(const struct listing *list, const char *uuid);
/* Returns true if clusterd has paused the VM for lack of quorum (W5). */
bool listing_vm_paused_for_no_quorum(const struct listing *list, const char *uuid);
/* Returns the VM's entry if it is absent and the cause is known, otherwise NULL. */
const struct listed_vm *listing_find_stopped_vm(const struct listing *list, const char *uuid);
/* Returns true if libvirt has completed the cluster's live migration of the VM to another node (C5). */
bool listing_vm_was_sent(const struct listing *list, const char *uuid);
/* Returns why the VM's state is unknown, or NULL if it is known or the agent gave no reason. */
const char *listing_why_vm_is_unknown(const struct listing *list, const char *uuid);
/* Returns true if libvirt's autostart is enabled for the VM (S1). */
bool listing_vm_has_autostart(const struct listing *list, const char *uuid);
/* Returns true if the VM is off but defined in libvirt, so that it could be started outside the cluster
 * (S1). */
bool listing_vm_is_defined(const struct listing *list, const char *uuid);

#endif
