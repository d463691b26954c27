/*
 * kernlog.h - what the kernel's log says of a QEMU that has died: killed for want of memory, or a fault.
 */
#ifndef CLUSTERD_AGENTS_KERNLOG_H
#define CLUSTERD_AGENTS_KERNLOG_H

#include <stdbool.h>
#include <stddef.h>
#include <time.h>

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
