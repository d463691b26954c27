/*
 * machine.h - a real QEMU for tests, whose guest never runs: its writes are made through QEMU's monitor.
 */
#ifndef CLUSTERD_TESTS_REPLICA_MACHINE_H
#define CLUSTERD_TESTS_REPLICA_MACHINE_H

#include <sys/types.h>

#include "replica/send/source.h"

#define MACHINE_DISKS    2
#define MACHINE_MONITORS 2

/* One that has come to a monitor: QEMU speaks with one at a time at each. */
struct monitor {
    struct qmp qmp;
    int fd;
    char unread[65536];
    size_t unread_len;
};

struct machine {
    char folder[64];        /* its own, made anew; disks are there as DISK.FORMAT */
    struct monitor monitor; /* of the test itself */
    struct qmp qmp;         /* … the same */
    const char *disk[MACHINE_DISKS], *format[MACHINE_DISKS];
    char size[16]; /* of each, for qemu-img */
    pid_t pid;
};

#define MACHINE_IN_MEMORY "/dev/shm" /* where no disk makes anybody wait */

/* A new folder there with empty images: vda is raw, vdb is qcow2. */
void machine_make(struct machine *m, const char *where, const char *size);
/* Starts a QEMU with them: again after machine_stop(). */
void machine_start(struct machine *m);
/* kill: by SIGKILL, as a power cut does. */
void machine_stop(struct machine *m, bool kill);
/* Removes the folder; a QEMU that still runs is ended. */
void machine_drop(struct machine *m);

/* Comes to the monitor of that number; 0 is the test's own. */
void machine_connect(const struct machine *m, int number, struct monitor *to);

/* What a cycle needs of it, through the second monitor. folder: the spool's. */
void machine_source(const struct machine *m, struct source *s, struct monitor *monitor, const char *folder);

/* The guest writes, as in "write -P 7 1M 64k" of qemu-io. */
void machine_io(struct machine *m, const char *disk, const char *command);

#endif
