/*
 * guest_events.h - keeps the program `guest-events` (agents/guest_events.c) running. The daemon itself never
 * connects to libvirt, which can hang.
 */
#ifndef CLUSTERD_ADAPTERS_GUEST_EVENTS_H
#define CLUSTERD_ADAPTERS_GUEST_EVENTS_H

struct guest_events;

struct guest_events_config {
    const char *program, *hypervisor, *lock_dir, *libvirt_run_dir; /* borrowed */
    void (*line)(void *ctx, const char *line);                     /* gets each GUEST_FAILURE_LINE */
    void *ctx;
};

struct guest_events *guest_events_new(const struct guest_events_config *c);
/* The program exits with the daemon. NULL is legal. */
void guest_events_free(struct guest_events *g);

#endif
