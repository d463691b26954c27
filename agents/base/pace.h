/*
 * pace.h - how the memory of a VM gets on in a live migration, as libvirt counts it.
 *
 * QEMU copies all of it once, then again and again what the guest has changed meanwhile: these are the
 * passes. When what is left fits into the stop that is allowed, the guest stops for the rest.
 */
#ifndef CLUSTERD_AGENTS_PACE_H
#define CLUSTERD_AGENTS_PACE_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

/* Rates are bytes a second; 0: not known yet. */
struct pace {
    unsigned long long sent, left, total; /* bytes */
    unsigned long long rate;              /* that it sends */
    unsigned long long dirty, dirty_max;  /* that the guest changes, in the last pass and at most */
    unsigned long long stop_ms;           /* how long the guest stood still */
    unsigned pass;                        /* from 1 */
    unsigned throttle;                    /* percent of its time that the guest is kept from running */
};

/* Adds what a job's statistics say. */
void pace_read(struct pace *p, virTypedParameterPtr params, int n);

/*
 * libvirt forgets a VM that has left, and its job with it: the last figures come as an event. Call the first
 * before the migration, of a domain whose connection was opened after virt_run_events(); the second waits for
 * them, at most ms, and keeps what it has if none come.
 */
void pace_await_last(virDomainPtr dom);
void pace_take_last(struct pace *p, long ms);

/* Prints what the cluster learns of a move from: "migrated: total_ms=… downtime_ms=… …". */
void pace_say_moved(const struct pace *p, long total_ms, unsigned long long line, bool packed);
/* … and from one that was given up: "tried: bytes=… …", if it has sent anything. */
void pace_say_tried(const struct pace *p, unsigned long long line, bool packed);

#endif
