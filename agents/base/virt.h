/*
 * virt.h - libvirt as the agents ask it: one connection, a VM's state, errors as text.
 *
 * Any call may hang with libvirtd: call these only in a child of bounded.h.
 */
#ifndef CLUSTERD_AGENTS_VIRT_H
#define CLUSTERD_AGENTS_VIRT_H

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <stdint.h>

#include "common/buf.h"
#include "common/cleanup.h"
#include "common/err.h"

DEFINE_CLEANUP(cleanup_domain, virDomainPtr, virDomainFree)
DEFINE_CLEANUP(cleanup_connection, virConnectPtr, virConnectClose)
#define AUTO_DOMAIN CLEANUP(cleanup_domain)
/* libvirtd logs an error for each connection that is not closed. */
#define AUTO_CONNECTION CLEANUP(cleanup_connection)

/* X(name, word, rc of monitor): states of a VM on this host; the words are in `state:` lines and in the
 * inventory. */
#define VIRT_STATES(X)                                                                                       \
    X(VIRT_ABSENT, "absent", OCF_NOT_RUNNING)                                                                \
    X(VIRT_RUNNING, "running", OCF_SUCCESS)                                                                  \
    X(VIRT_PAUSED, "paused", OCF_SUCCESS)                                                                    \
    X(VIRT_STARTING, "starting", OCF_SUCCESS)                                                                \
    X(VIRT_SAVING, "saving", OCF_SUCCESS)                                                                    \
    X(VIRT_STOPPING, "stopping", OCF_SUCCESS)     /* the guest has shut down, QEMU not yet ended */          \
    X(VIRT_INCOMING, "incoming", OCF_ERR_GENERIC) /* C5: an incoming half is never taken as running */       \
    X(VIRT_CRASHED, "crashed", OCF_ERR_GENERIC)                                                              \
    X(VIRT_UNKNOWN, "unknown", OCF_ERR_GENERIC)

enum virt_state {
#define X(name, word, rc) name,
    VIRT_STATES(X)
#undef X
};

const char *virt_state_word(enum virt_state s);
/* The state for a word; VIRT_UNKNOWN for any other. */
enum virt_state virt_state_from(const char *word);
/* What monitor answers for it, an OCF code. */
int virt_state_rc(enum virt_state s);

/* Opens the connection; RC_UNREACHABLE when libvirtd does not answer. */
int virt_open(const char *uri, bool readonly, virConnectPtr *conn, struct err *e);
/*
 * Runs libvirt's event loop, in a thread. Only connections that are opened afterwards hear events, and notice
 * a silent peer. RC_OK, also when it runs already; or RC_FAILED.
 */
int virt_run_events(void);
/* libvirt's last error as text; static storage until the next call. */
const char *virt_why(void);
/* The *active* domain of that UUID: 1 and *dom (the caller's), 0 when there is none, RC_FAILED when not
 * known. */
int virt_find(virConnectPtr conn, const char *uuid, virDomainPtr *dom);
/*
 * The same domain by a connection of its own, for a second thread: in libvirt before 10.0 a call now and then
 * waits for ever when another thread has one under way on the same connection. Both are open until the
 * process ends. Where that fails it is dom itself.
 */
virDomainPtr virt_beside(virDomainPtr dom);
/* Marks a running domain as one that clusterd has started; the mark goes with it wherever it is moved, saved
 * and restored. Without one a node that has lost its journal does not know it (S2). */
void virt_mark(virDomainPtr dom);
bool virt_is_marked(virDomainPtr dom);
/* W5: a note in the domain that clusterd itself pauses it, for want of a quorum; a daemon that begins anew
 * reads it, too. false: it was not written. */
bool virt_note_halt(virDomainPtr dom, bool halted);
/* It stands paused, and has that note. */
bool virt_is_halted(virDomainPtr dom);
/* By libvirt's numbers: it stands paused because somebody has suspended it. Or it has arrived so by a live
 * migration; after a restore libvirt gives another reason. */
bool virt_is_by_hand(int state, int reason);
/* It stands paused because its disk could not be written: the volume is full, or its storage has failed. */
bool virt_has_io_error(virDomainPtr dom);
/* Whether the guest has suspended itself to RAM (ACPI S3). Such a VM counts as VIRT_RUNNING. */
bool virt_is_sleeping(virDomainPtr dom);
/* It stands paused for as long as libvirt saves it, dumps it or takes a snapshot; then it goes on by itself.
 */
bool virt_is_held(virDomainPtr dom);
/*
 * Whether libvirt's reason for a failed live migration says that the VM has never changed sides: the target's
 * half, which runs only after its source's success, has never run.
 */
bool virt_never_switched(const char *why);
/* It stands paused for a live migration, or why it does is not known: the VM may run at the other end (C5).
 */
bool virt_may_have_moved(virDomainPtr dom);
/* A domain's state; VIRT_ABSENT when it has gone, VIRT_UNKNOWN when libvirt cannot say. */
enum virt_state virt_state(virDomainPtr dom);
/* The same from libvirt's numbers, which the inventory gets for all domains at once. */
enum virt_state virt_state_of(virDomainPtr dom, int state, int reason);

/* ---- libvirt's job on a domain, such as a migration or a backup ---- */

#define VIRT_NO_JOB (-1)

/* Returns the job's virDomainJobOperation, or VIRT_NO_JOB. */
int virt_job_operation(virDomainPtr dom);
/* Aborts the job only if it is of this operation, because any other belongs to another program. Returns true
 * if libvirt has accepted the abort. */
bool virt_abort_job(virDomainPtr dom, int operation);
/* Returns RC_BUSY if the domain has a job, which a migration or save would have to wait for. */
int virt_check_no_job(virDomainPtr dom, struct err *e);

/* ---- why a request to a guest's agent has failed ---- */

/* In the XML of a running domain while something in the guest has the agent's channel open. */
#define GUEST_AGENT_CONNECTED "name='org.qemu.guest_agent.0' state='connected'"

enum guest_agent_failure {
    GUEST_AGENT_REFUSED,   /* the agent replied with an error */
    GUEST_AGENT_NO_REPLY,  /* it is not connected or did not reply in time; it may still run the request */
    GUEST_AGENT_NOT_KNOWN, /* the error says nothing about the agent */
};

/* error: from virGetLastError(); may be NULL. */
enum guest_agent_failure guest_agent_failure(const virError *error);
/* Reads libvirt's status file of a running domain, which never waits for QEMU. Returns the text, or "". */
const char *virt_read_status_file(const char *name, struct buf *out);
/* One of VIR_DOMAIN_MEMORY_STAT_*, in KiB; 0: unknown. */
uint64_t virt_memory_stat(virDomainPtr dom, int tag);

#endif
