/*
 * save.h - the parts of the action `save`: save.c runs a new save, save_state.c makes its files a saved state
 * or withdraws them, and save_recovery.c finishes the save of an agent that was killed (C6, S7).
 */
#ifndef CLUSTERD_AGENTS_SAVE_H
#define CLUSTERD_AGENTS_SAVE_H

#include "base/job.h"
#include "base/virt.h"
#include "disk/state.h"
#include "move/save_files.h"
#include "move/warm.h"

#define SAVE_POLL_MS 10

/* The one save of this process. */
extern struct saving {
    struct save_files files;
    virConnectPtr conn; /* save_reconnect() can replace this */
    virDomainPtr dom;
    struct domain live; /* the live XML, including the backing chains */
    struct state state;
    struct warm warm;
    bool followed; /* the target reads the file during the save, and awaits the result */
    long save_ms, fsync_ms, checksum_ms;
    char why[512];
    bool is_renamed; /* the memory file has its final name */
} saving;

/* ---- save_state.c ---- */

/* Returns true if the memory is sent to another site while the guest runs (precopy.h). */
bool save_is_precopy(void);
void save_tell_target(bool save_complete);
/* Reports a failed save without restoring the VM from the save file. Normally the VM still exists and has
 * been resumed. */
int save_report_failure(enum job_end end, enum virt_state state);
/* Resumes the VM, unless an operator paused it during a pre-copy. Looks the VM up again, because the
 * connection may have been replaced. */
bool save_resume_vm(void);
/* Clears the note in the domain that says clusterd paused the VM, so that a later pause by someone else is
 * not mistaken for clusterd's (W5). */
void save_clear_pause_mark(void);
/* Deletes the .meta file durably, because a VM that keeps running must not have a valid saved state, even
 * after a host crash (S7). */
bool save_invalidate_state(void);
/* Syncs and checksums the temporary save file. */
int save_sync_and_checksum(struct err *e);
int save_await_qemu_exit(struct err *e);
/*
 * Records a fingerprint of each disk, with which `restore` detects later changes to it, so QEMU must have
 * closed them. Renames the state file to its final name, then writes the .meta file. files_replace() syncs
 * the directory, which makes both names durable. A crash in between leaves a mismatched pair, which `restore`
 * refuses.
 */
int save_commit_files(struct err *e);
int save_report_state(void);
/* After libvirt has stopped the VM, commits the save files and prints the result. If the commit fails,
 * restores the VM on this host. */
int save_commit_and_report(void);
/* Replaces a connection that may have broken. */
bool save_reconnect(void);
/* Stops the paused QEMU of a committed warm save, even if libvirtd has died, and prints the result. */
int save_stop_vm_and_report(void);

/* ---- save_recovery.c ---- */

/* Returns true if an earlier run of this job created the progress file. */
bool save_was_started(void);
/* Aborts the save that a killed agent has left, and returns true if it was libvirt's. A job of another
 * program is left alone. */
bool save_abort_own(virDomainPtr dom);
/* Recovers a save whose agent was killed. It succeeds if QEMU has exited with a complete state, or the target
 * has accepted that state. Otherwise it is abandoned. */
int save_recover_interrupted(void);

#endif
