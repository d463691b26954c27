#include "base/pause.h"

#include <string.h>

/* libvirt's headers define this reason since 9.2. The running libvirt might be newer than the headers of
 * this build. */
#define PAUSED_API_ERROR 14

/*
 * Lists every pause reason of libvirt 11.3. The cluster resumes a VM that is VIRT_PAUSED, reboots one that
 * is VIRT_CRASHED, and waits in the other states. clusterd/core/vm/resume.h limits the attempts.
 */
static const struct pause_reason reasons[] = {
    [VIR_DOMAIN_PAUSED_UNKNOWN] = {.state = VIRT_PAUSED, .may_have_moved = true, .unexplained = true},
    [VIR_DOMAIN_PAUSED_USER] = {.state = VIRT_PAUSED}, /* not resumed if an operator suspended it */
    [VIR_DOMAIN_PAUSED_MIGRATION] = {.state = VIRT_PAUSED,
                                     .may_have_moved =
                                         true}, /* on the migration target, reported as VIRT_INCOMING */
    [VIR_DOMAIN_PAUSED_SAVE] = {.state = VIRT_SAVING, .held = true},
    [VIR_DOMAIN_PAUSED_DUMP] = {.state = VIRT_PAUSED, .held = true},
    [VIR_DOMAIN_PAUSED_IOERROR] = {.state = VIRT_PAUSED},
    [VIR_DOMAIN_PAUSED_WATCHDOG] = {.state = VIRT_PAUSED}, /* never resumed: vm/failed_guest.h */
    [VIR_DOMAIN_PAUSED_FROM_SNAPSHOT] = {.state = VIRT_PAUSED},
    [VIR_DOMAIN_PAUSED_SHUTTING_DOWN] = {.state = VIRT_STOPPING},
    [VIR_DOMAIN_PAUSED_SNAPSHOT] = {.state = VIRT_PAUSED, .held = true},
    [VIR_DOMAIN_PAUSED_CRASHED] = {.state = VIRT_CRASHED},
    [VIR_DOMAIN_PAUSED_STARTING_UP] = {.state = VIRT_STARTING},
    /* C5: in post-copy, the guest has continued on the target. */
    [VIR_DOMAIN_PAUSED_POSTCOPY] = {.state = VIRT_PAUSED, .may_have_moved = true},
    [VIR_DOMAIN_PAUSED_POSTCOPY_FAILED] = {.state = VIRT_CRASHED, .may_have_moved = true},
    /* A job such as a migration paused the VM, and could not resume it. */
    [PAUSED_API_ERROR] = {.state = VIRT_PAUSED, .may_have_moved = true, .unexplained = true},
};

/*
 * Lists every run state of QEMU 7.2 and 10. Only internal-error is marked as fatal, because libvirt has no
 * pause reason that would reveal it. In the other states the guest's memory is kept, and the VM is handled
 * according to the state that libvirt reports.
 */
static const struct run_state run_states[] = {
    {"colo", false, "QEMU is taking a COLO checkpoint"},
    {"debug", false, "a debugger has stopped the guest"},
    {"finish-migrate", false, "a migration or save is finishing"},
    {"guest-panicked", false, "the guest OS has crashed"},
    {"inmigrate", false, "QEMU is still receiving the guest's memory"},
    {"internal-error", true, "KVM or a host device has failed, and the guest cannot continue"},
    {"io-error", false, "a disk has failed or is full"},
    {"paused", false, "the guest was paused on request"},
    {"postmigrate", false, "a migration or save has sent the guest's memory"},
    {"prelaunch", false, "the guest has not started yet"},
    {"restore-vm", false, "QEMU is loading a snapshot"},
    {"running", false, "the guest is running"},
    {"save-vm", false, "QEMU is writing a snapshot or dump"},
    {"shutdown", false, "the guest has shut down"},
    {"suspended", false, "the guest has suspended itself to RAM"},
    {"watchdog", false, "the guest's watchdog has expired"},
};

const struct pause_reason *pause_reason_find(int reason)
{
    bool known = reason >= 0 && (size_t)reason < sizeof reasons / sizeof *reasons;

    return &reasons[known ? reason : VIR_DOMAIN_PAUSED_UNKNOWN];
}

const struct run_state *qemu_run_state_find(const char *name)
{
    static const struct run_state unknown = {"unknown", false, "QEMU gave no state that clusterd knows"};

    for (size_t i = 0; i < sizeof run_states / sizeof *run_states; i++) {
        if (strcmp(run_states[i].name, name) == 0) {
            return &run_states[i];
        }
    }
    return &unknown;
}
