/*
 * inventory.h - what libvirt, /proc and the locks say of this host's VMs, put together by C3.
 */
#ifndef CLUSTERD_AGENTS_INVENTORY_H
#define CLUSTERD_AGENTS_INVENTORY_H

#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#include "base/qemu.h"
#include "base/virt.h"
#include "vm/cause.h"
#include "vm/stall.h"

struct inventory_seen {
    bool answered;        /* libvirt did answer */
    enum virt_state said; /* what, if it did */
    pid_t pid;            /* of its QEMU; 0 none; negative: /proc could not be read */
    bool exits;           /* no guest runs in that one any more (C4) */
    bool locked;          /* an agent is at work on it */
    bool migrates;        /* a migration whose agent was killed may still move it (orphans.h) */
};

struct inventory_vm {
    char uuid[QEMU_UUID_SIZE];
    char name[256];
    bool marked;    /* clusterd has started it (virt_mark) */
    bool autostart; /* libvirt starts it at this host's boot, whether it runs now or not */
    bool defined;   /* it is off, and libvirt has a definition of it */
    uint64_t rev;   /* another one whenever libvirt may describe the VM in another way; 0: not known */
    bool suspended; /* it stands paused because somebody has suspended it by hand */
    bool halted;    /* … or because clusterd has paused it for want of a quorum (W5) */
    bool sleeping;  /* it counts as running, but its guest is in ACPI S3 */
    bool ended;     /* if it is absent: `cause` is known */
    struct cause cause;
    struct stall stall;
    char lock_holder[64]; /* "PID (ACTION)" of the agent that holds its lock; may be empty */
    struct inventory_seen seen;
    char *left; /* owned; an image list (unmarked.h), or NULL */
};

struct inventory {
    bool answered;
    bool needs_restart;       /* libvirtd keeps a domain whose start has died (orphans.h) */
    char error[208];          /* " (libvirt's error)" if it returned one, otherwise "" */
    struct inventory_vm *vms; /* owned */
    size_t n;
};

/*
 * C3: running, … only when both libvirt and /proc show it; absent only when libvirt says so, no QEMU exists
 * and no agent is at work; everything else is unknown.
 */
enum virt_state inventory_settle(const struct inventory_seen *s);

void inventory_init(struct inventory *inv);
void inventory_fini(struct inventory *inv);
/* Lines "UUID STATE marked|- NAME" of ask_all(); "autostart", "defined" or "sleeping" in place of a STATE
 * says that alone. RC_OK, RC_NO_MEMORY, or RC_IO for a line of another shape.
 */
int inventory_add_answer(struct inventory *inv, const char *text, size_t len);
int inventory_add_qemu(struct inventory *inv, const struct qemu *q);
int inventory_add_lock(struct inventory *inv, const char *uuid, const char *holder);
int inventory_add_end(struct inventory *inv, const char *uuid, const char *name, const struct cause *c);
/* `list` is as in unmarked.h. */
int inventory_add_unmarked(struct inventory *inv, const char *list);
/* True when libvirt and /proc disagree on some VM that no agent is at work on. */
bool inventory_doubts(const struct inventory *inv);
/*
 * libvirt: ok|unreachable|needs-restart   (the last only with `detail`; libvirt responds)
 * vm UUID STATE NAME pid=PID lock=free|held [rev=HEX] [marked] [autostart] [defined] [cause=WORD why=TEXT]
 *    [stopped] [sleeping] [blocked=PROGRESS]
 * [image ENTRY]…      on request, the disks that this VM has left and that have no marker; it may be absent
 * end N
 *
 * What is absent is not listed, but for a VM whose guest has shut itself down, where that was asked (its
 * STATE is shutdown), and for one that libvirt would start at this host's boot. The last three words are
 * printed on request, and describe the guest or QEMU (stall.h). In detail, each VM is listed whose end was
 * asked for and is known, with its cause (cause.h), and STATE may be suspended: paused by hand; or halted:
 * paused by clusterd for want of a quorum. A VM whose state is unsettled has why=TEXT alone. Bytes of NAME
 * and TEXT outside of printable ASCII, and
 * '%', stand as %XX.
 */
void inventory_print(const struct inventory *inv, bool detail, FILE *out);

#endif
