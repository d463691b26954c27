/*
 * exclusive_volume.h - a file system that one node mounts at a time (D5), by the field's own OCF agents:
 * started in the order given, stopped in reverse. Its device proves that nothing of it is left: while anybody
 * on this host has it mounted, or made something of it, the kernel lets nobody have it for himself.
 */
#ifndef CLUSTERD_AGENTS_EXCLUSIVE_VOLUME_H
#define CLUSTERD_AGENTS_EXCLUSIVE_VOLUME_H

struct exclusive_volume {
    const char *name, *node;
    const char *path;   /* where it is mounted */
    const char *device; /* the disk that all nodes reach */
    const char *agents; /* common/ocf_agents.h */
};

/* Each returns an OCF code, with its reason. Monitor: OCF_NOT_RUNNING only if nothing of it is left on this
 * host. */
int exclusive_volume_start(const struct exclusive_volume *v);
int exclusive_volume_stop(const struct exclusive_volume *v);
int exclusive_volume_monitor(const struct exclusive_volume *v);
/* Whether its agents are written as they are to be. */
int exclusive_volume_validate(const struct exclusive_volume *v);

#endif
