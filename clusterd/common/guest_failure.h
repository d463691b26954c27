/*
 * guest_failure.h - watchdog expiries and panics after which a guest's QEMU keeps running. A failure that
 * ends QEMU is reported as the cause of that stop instead (agents/vm/cause.h).
 */
#ifndef CLUSTERD_COMMON_GUEST_FAILURE_H
#define CLUSTERD_COMMON_GUEST_FAILURE_H

#include <stdint.h>
#include <string.h>

enum failure_outcome {
    GUEST_RECOVERS,    /* QEMU, libvirt or the guest itself reboots the guest */
    GUEST_MAY_HANG,    /* the definition asks for no reset */
    GUEST_NEEDS_RESET, /* if it runs again: libvirt resumes it after a dump, and so does a migration */
};

/* X(name, outcome, text). The journal stores the position, so new rows go to the end. */
#define GUEST_FAILURE_LIST(X)                                                                                \
    X(WATCHDOG_RESET, GUEST_RECOVERS, "the guest's watchdog expired and reset the guest")                    \
    X(WATCHDOG_SHUTDOWN, GUEST_MAY_HANG, "the guest's watchdog expired and requested a shutdown")            \
    X(WATCHDOG_NMI, GUEST_MAY_HANG, "the guest's watchdog expired and sent an NMI")                          \
    X(WATCHDOG_NONE, GUEST_MAY_HANG, "the guest's watchdog expired, and its action is 'none'")               \
    X(WATCHDOG_DUMP, GUEST_MAY_HANG, "the guest's watchdog expired, and libvirt began a core dump")          \
    X(WATCHDOG_DUMPED, GUEST_NEEDS_RESET, "the guest's watchdog expired, and the core dump has ended")       \
    X(WATCHDOG_PAUSE, GUEST_NEEDS_RESET, "the guest's watchdog expired and paused the guest")                \
    X(PANIC_RESTART, GUEST_RECOVERS, "the guest crashed (kernel panic), and libvirt reset it")               \
    X(PANIC_DUMP, GUEST_RECOVERS, "the guest crashed (kernel panic), and libvirt began a core dump")         \
    X(PANIC_KDUMP, GUEST_RECOVERS, "the guest crashed (kernel panic), and started its crash kernel")

enum guest_failure {
#define X(name, outcome, text) GUEST_##name,
    GUEST_FAILURE_LIST(X)
#undef X
        GUEST_FAILURES
};

/* Failures of one VM belong to one series until this long has passed without any. */
#define GUEST_FAILURE_SERIES_MS 3600000

/* A line of agents/guest_events.c: the VM's UUID, its last enum guest_failure, and the number of failures. */
#define GUEST_FAILURE_LINE "progress: %36s %u %u"
/* The other kind of line, which is not a failure: the guest with the UUID that follows has been reset. */
#define GUEST_REBOOT_PREFIX "progress: rebooted "

/* `failure` must be below GUEST_FAILURES. */
static inline enum failure_outcome guest_failure_outcome(uint64_t failure)
{
    static const enum failure_outcome outcomes[] = {
#define X(name, outcome, text) outcome,
        GUEST_FAILURE_LIST(X)
#undef X
    };

    return outcomes[failure];
}

static inline const char *guest_failure_text(uint64_t failure)
{
    static const char *const texts[] = {
#define X(name, outcome, text) text,
        GUEST_FAILURE_LIST(X)
#undef X
    };

    return failure < GUEST_FAILURES ? texts[failure] : "";
}

/* Whether this cause of a stop, a keyword of agents/vm/cause.h, is the guest's watchdog or panic. */
static inline bool cause_is_watchdog_or_panic(const char *cause)
{
    return strcmp(cause, "watchdog") == 0 || strcmp(cause, "panicked") == 0;
}

#endif
