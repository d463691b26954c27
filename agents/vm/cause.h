/*
 * cause.h - finds out why a VM on this host has stopped. The sources are libvirt's log of the domain
 * (base/qemu.h), the kernel log, and the libvirt-guests service's list of the VMs that it stops at host
 * shutdown.
 */
#ifndef CLUSTERD_AGENTS_CAUSE_H
#define CLUSTERD_AGENTS_CAUSE_H

#include <stddef.h>
#include <time.h>

/* The trace event with which QEMU logs a press of the VM's power button (app_checks.c). */
#define POWER_BUTTON_TRACE "qemu_system_powerdown_request"

/* X(enum name, keyword for programs, message text that can follow "because") */
#define CAUSES(X)                                                                                            \
    /* a deliberate shutdown; libvirt does not record who requested it */                                    \
    X(CAUSE_SHUTDOWN, "shutdown",                                                                            \
      "the guest OS shut down, either on its own or at the request of virsh or virt-manager")                \
    X(CAUSE_DESTROYED, "destroyed",                                                                          \
      "the VM was forcibly stopped on its host, for example with virsh destroy")                             \
    X(CAUSE_HOST, "host", "the host's libvirt-guests service shut the VM down")                              \
    X(CAUSE_KILLED, "killed", "a process on the host terminated the VM's QEMU process")                      \
    X(CAUSE_MEMORY, "memory", "the host ran out of memory, and the kernel killed the VM's QEMU process")     \
    X(CAUSE_PANICKED, "panicked", "the guest crashed (kernel panic)")                                        \
    X(CAUSE_WATCHDOG, "watchdog", "the guest's watchdog expired")                                            \
    X(CAUSE_INTERNAL_ERROR, "internal-error", "the guest crashed with a KVM internal error")                 \
    X(CAUSE_CRASHED, "crashed", "QEMU crashed or was killed; neither its log nor the kernel log shows why")  \
    X(CAUSE_SAVED, "saved", "the VM was saved outside the cluster's control, for example with virsh save")   \
    X(CAUSE_MOVED, "moved",                                                                                  \
      "the VM was migrated outside the cluster's control, for example with virsh migrate")                   \
    X(CAUSE_SENT, "sent", "the cluster has migrated the VM to another node")                                 \
    X(CAUSE_NO_LIFE, "no-life", "the VM's start or incoming migration failed before the guest began to run") \
    X(CAUSE_UNKNOWN, "unknown", "QEMU exited for an unknown reason")

enum cause_kind {
#define X(kind, word, text) kind,
    CAUSES(X)
#undef X
        CAUSE_KINDS
};

struct cause {
    enum cause_kind kind;
    char text[320];
};

const char *cause_keyword(enum cause_kind kind);
/* Determines the cause of the last QEMU exit from `log`, the tail of the domain's log. */
void cause_from_domain_log(const char *log, struct cause *c);
/* Like cause_from_domain_log(), for a guest that is known to have ended in the run state internal-error. */
void cause_describe_kvm_internal_error(const char *log, struct cause *c);
/* Records that the VM's watchdog has expired, and will end QEMU in a way that the log shows as `looks_like`.
 */
void cause_note_watchdog(const char *lock_dir, const char *uuid, enum cause_kind looks_like);
/* Gets the last line that QEMU wrote to the domain's log since it was last started. Returns false if there
 * is none. */
bool cause_read_last_qemu_message(const char *domain_name, char *line, size_t size);
/* Returns true if libvirt-guests was shutting this VM down when it stopped. `list_contents` is the contents
 * of that service's list file, and `list_mtime` is the file's modification time. */
bool cause_matches_libvirt_guests_stop(const char *list_contents, time_t list_mtime, const char *uuid,
                                       time_t vm_start_time, time_t vm_stop_time);
/* Whether the domain's log, last written at `ended`, describes the run that the last agent worked on. `note`
 * and `noted` are the contents and the time of the VM's lock file. */
bool cause_log_is_current(const char *log, time_t ended, const char *note, time_t noted);
/*
 * Finds out why the VM last stopped on this host. Returns false if the guest never ran, or if the VM's
 * lock file in lock_dir shows that one of our agents stopped, saved or migrated it.
 */
bool cause_find_why_vm_stopped(const char *lock_dir, const char *uuid, const char *name, struct cause *c);

/* ---- the kernel log's explanation of a QEMU crash: out of memory, or a fault ---- */

enum kernlog_verdict {
    KERNLOG_NOTHING,
    KERNLOG_MEMORY, /* killed because the host ran out of memory */
    KERNLOG_LIMIT,  /* killed because its cgroup exceeded its memory limit */
    KERNLOG_FAULT   /* a fault such as a segfault; `line` has the message */
};

/*
 * Searches the kernel log for an OOM kill or a fault of the QEMU of the domain `domain_name`. `records` has
 * one /dev/kmsg record per line ("PRIORITY,NUMBER,MICROSECONDS,FLAGS;TEXT"). Uses the last match within
 * `tolerance_us` of `exit_time_us`, the exit time on the kernel's clock.
 *
 * An OOM kill is matched by the cgroup, which libvirt names after the domain. Without such a cgroup, any
 * QEMU killed at that time matches. So does any QEMU fault, because a fault message names only the
 * program.
 */
enum kernlog_verdict kernlog_find_qemu_crash(const char *records, const char *domain_name,
                                             long long exit_time_us, long long tolerance_us, char *line,
                                             size_t size);
/* Runs kernlog_find_qemu_crash() on this host's kernel log, for a domain that stopped at `vm_stop_time`.
 * Returns KERNLOG_NOTHING if the log cannot be read. */
enum kernlog_verdict kernlog_find_qemu_crash_on_host(const char *domain_name, time_t vm_stop_time, char *line,
                                                     size_t size);

#endif
