/*
 * app_checks.h - runs the application checks of this node's VMs, and reports when a check passes or fails
 * (G3).
 *
 * A failure is reported only after the VM's check_grace_ms have passed, and only if the VM's volumes have
 * been seen to work since the failures began. core/guest/app_check.c decides on the action.
 *
 * A VM that is booting gets frequent boot probes, so that it is seen to be ready soon. Their failures never
 * count. They have their own runs of the agent, so that a hung application does not delay them.
 */
#ifndef CLUSTERD_SHELL_APP_CHECKS_H
#define CLUSTERD_SHELL_APP_CHECKS_H

#include "shell/host/probe.h"
#include "shell/host/volumes.h"

enum check_round { ROUND_NONE, ROUND_REGULAR, ROUND_BOOT, CHECK_ROUNDS };

struct checked_vm {
    char uuid[40];
    /* The index of the VM's claim, and the hash of its `check` setting. If either changes, this record is
     * reset. */
    uint64_t claim, check;
    uint64_t changed;   /* copy of vm->changed; when that differs, the grace period restarts */
    uint64_t grace_ms;  /* until when failed checks are ignored */
    uint64_t probed_ms; /* when the VM's last application check began, or 0 */
    uint64_t boot_probed_ms, boot_probes_end_ms;
    enum check_round probing; /* the run whose result is awaited */
    bool stopping;     /* the current check has found that a shutdown began less than stop_timeout_ms ago */
    bool rebooted;     /* the guest has rebooted itself since the check last passed */
    unsigned failures; /* consecutive failures */
    /* The disks whose storage might be causing the failures, one bit per disk. The first failed check sets
     * all bits, and a bit is cleared when the disk's volume is seen to work. */
    uint64_t doubted;
    /* Set if all of the VM's volumes were seen to work after the first failure and before the current
     * check began. Storage then does not explain a failure of this check. */
    bool storage_worked;
};

struct app_checks {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    struct volumes *volumes;
    struct checked_vm *vm; /* owned */
    unsigned n;
    uint64_t next_ms;
    struct {
        const struct run *run; /* NULL unless it is in progress */
        uint64_t earliest_ms;  /* of the next run */
    } round[CHECK_ROUNDS];
};

extern const struct probe app_checks_probe;

/* Takes a line of agents/guest_events.c. If it reports the reboot of a ready VM, the VM is no longer ready.
 */
void app_checks_handle_reboot_line(struct app_checks *c, const char *line);
/* Records that this node has just checked the volume successfully. */
void app_checks_mark_volume_healthy(struct app_checks *c, const char *volume);

#endif
