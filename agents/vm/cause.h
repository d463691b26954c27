/*
 * cause.h - why a VM has ended that is gone from this host, by what the host still knows: libvirt's log of it
 * (base/qemu.h), the kernel's log, what libvirt-guests has noted.
 */
#ifndef CLUSTERD_AGENTS_CAUSE_H
#define CLUSTERD_AGENTS_CAUSE_H

#include <stdbool.h>
#include <stddef.h>
#include <time.h>

/* X(word for programs, text for people: what has ended it, as after "because") */
#define CAUSES(X)                                                                                            \
    /* its owner's wish; libvirt keeps no word of who has asked the guest */                                 \
    X(CAUSE_SHUTDOWN, "shutdown",                                                                            \
      "the guest OS shut down, either on its own or at the request of virsh or virt-manager")                \
    X(CAUSE_DESTROYED, "destroyed",                                                                          \
      "the VM was forcibly stopped on its host, for example with virsh destroy")                             \
    X(CAUSE_HOST, "host", "the host's libvirt-guests service shut the VM down")                              \
    X(CAUSE_KILLED, "killed", "a process on the host terminated the VM's QEMU process")                      \
    X(CAUSE_MEMORY, "memory", "the host ran out of memory, and the kernel killed the VM's QEMU process")     \
    X(CAUSE_PANICKED, "panicked", "the guest crashed (kernel panic)")                                        \
    X(CAUSE_CRASHED, "crashed", "QEMU crashed or was killed; neither its log nor the kernel log shows why")  \
    X(CAUSE_SAVED, "saved", "the VM was saved outside the cluster's control, for example with virsh save")   \
    X(CAUSE_MOVED, "moved",                                                                                  \
      "the VM was migrated outside the cluster's control, for example with virsh migrate")                   \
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

const char *cause_word(enum cause_kind kind);
/* What the log of a domain (its last lines, a string) says of its last life's end. */
void cause_in_log(const char *log, struct cause *c);
/* The last line that QEMU wrote to the domain's log since it was last started. False: there is none. */
bool cause_last_line(const char *name, char *line, size_t size);
/* Whether libvirt-guests was shutting this VM down when it ended. list: what it has written into its file,
 * and when. */
bool cause_is_guests(const char *list, time_t listed, const char *uuid, time_t began, time_t ended);
/*
 * Why the VM's last life on this host has ended. False when there was none, or an agent of ours has ended,
 * saved or moved it (its lock in lock_dir tells): that is no end without the cluster's order.
 */
bool cause_find(const char *lock_dir, const char *uuid, const char *name, struct cause *c);

/* ---- what the kernel's log says of a QEMU that has died: killed for want of memory, or a fault ---- */

enum kernlog_said {
    KERNLOG_NOTHING,
    KERNLOG_MEMORY, /* its host had no memory left, and the kernel chose it */
    KERNLOG_LIMIT,  /* its control group may not have more */
    KERNLOG_FAULT   /* a fault in it, such as a segfault: `line` is the kernel's own */
};

/*
 * records: those of /dev/kmsg, a line each ("PRIORITY,NUMBER,MICROSECONDS,FLAGS;TEXT"). name: the domain's.
 * The last one counts that is about it and no more than slack_us away from at_us, the kernel's clock when it
 * ended. libvirt puts each QEMU into a control group that bears the domain's name; where it has none, a QEMU
 * that was killed at that time is taken for this one. A fault names the program alone.
 */
enum kernlog_said kernlog_find(const char *records, const char *name, long long at_us, long long slack_us,
                               char *line, size_t size);
/* The same by this host's log, of a domain that ended then. Nothing where that cannot be read. */
enum kernlog_said kernlog_of(const char *name, time_t ended, char *line, size_t size);

#endif
