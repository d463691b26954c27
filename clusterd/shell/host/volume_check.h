/*
 * volume_check.h - this node's part in verifying that all nodes see the same storage for a volume (D9).
 *
 * The node reads each new nonce (verification marker), and announces and writes nonces when it is the
 * writer. The rules are in core/volume/volume_identity.h.
 */
#ifndef CLUSTERD_SHELL_VOLUME_CHECK_H
#define CLUSTERD_SHELL_VOLUME_CHECK_H

#include "shell/consensus/proposals.h"
#include "shell/run/runs.h"

struct volume_check {
    char name[NAME_SIZE];
    uint64_t read;        /* the highest nonce that a read was started for */
    uint64_t written;     /* the last nonce that a write was started for */
    uint64_t read_ms;     /* when to read again, even without a new nonce */
    uint64_t renew_ms;    /* when the next periodic nonce announcement is due */
    uint64_t announce_ms; /* earliest time at which this node announces a new nonce */
};

struct volume_checks {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    struct volume_check *check; /* owned; in the order of the state's volumes */
    unsigned checks;
    uint64_t next_ms;
};

void volume_checks_fini(struct volume_checks *vc);
void volume_checks_run_if_due(struct volume_checks *vc);
uint64_t volume_checks_next_wakeup_ms(const struct volume_checks *vc);
void volume_checks_on_event_applied(struct volume_checks *vc, const struct event *e, const struct applied *a);
/* Schedules an immediate read of the volume's nonce. */
void volume_checks_read_nonce_soon(struct volume_checks *vc, const struct volume *v);
void volume_checks_on_agent_done(struct volume_checks *vc, struct run *r, const struct run_result *res);
/* Adds the parameters with which the SharedVolume agent identifies the volume's storage. `job` is NULL for
 * a monitor or a mount outside a job. */
void volume_checks_put_params(struct volume_checks *vc, const struct volume *v, const struct job *job,
                              struct params *param);
/* Adds the parameters with which the VirtualMachine agent verifies the VM's volumes immediately before a
 * job. */
void volume_checks_put_vm_params(struct volume_checks *vc, const struct vm *vm, enum job_kind kind,
                                 struct params *param);

#endif
