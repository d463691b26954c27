/*
 * stall.h - samples whether a QEMU process is stopped or blocked, from /proc alone.
 *
 * A query through QEMU's monitor would occupy a thread of libvirtd for as long as QEMU is frozen. A healthy
 * QEMU blocks briefly all the time, so clusterd compares several samples (shell/vm/stalls.h).
 */
#ifndef CLUSTERD_AGENTS_STALL_H
#define CLUSTERD_AGENTS_STALL_H

#include <stdint.h>

/* What QEMU is expected to be doing. */
enum stall_phase {
    PHASE_IDLE,      /* no agent works on the VM */
    PHASE_JOB,       /* the main thread may wait long for the thread of a migration or save */
    PHASE_TRANSIENT, /* QEMU starts, saves or stops; the kernel may block it too, as during preallocation */
};

enum stall_kind { STALL_NONE, STALL_STOPPED, STALL_BLOCKED };

struct stall {
    enum stall_kind kind;
    uint64_t progress; /* of STALL_BLOCKED: differs between two samples if QEMU has done any work */
};

/* `process` is the QEMU's directory in /proc. Returns STALL_NONE if it cannot be read. */
struct stall stall_sample(const char *process, enum stall_phase phase);

#endif
