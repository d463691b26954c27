/*
 * inventory.h - lists the VMs on this host, and reports the list to the cluster when it differs from the
 * state (C3).
 */
#ifndef CLUSTERD_SHELL_INVENTORY_H
#define CLUSTERD_SHELL_INVENTORY_H

#include "shell/vm/firmware.h"
#include "shell/vm/follow.h"
#include "shell/vm/outage.h"
#include "shell/vm/stalls.h"
#include "shell/vm/writes.h"

struct inventory {
    struct base *base;
    struct local_state *local;
    struct lease *lease;
    struct proposals *proposals;
    struct runs *runs;
    struct follow *follow;
    struct firmware *firmware;
    struct writes *writes;
    struct outage *outage;
    struct stalls stalls;
    struct noted migrating;     /* the job of each VM that libvirt has changed during its live migration */
    bool again;                 /* another inventory is requested */
    bool deferred;              /* an inventory is requested, but waits while many VMs are being added */
    bool failed;                /* the last inventory failed, as when libvirt does not respond */
    bool libvirt_needs_restart; /* as in the last listing */
    uint64_t asked_ms; /* when the pending inventory was requested, or 0 if it must run immediately */
    uint64_t index, term, due_ms, last_ms;
    uint32_t pause_ms;
    bool ends_vms; /* VMs were stopped for lack of quorum since the last report (S2) */
    /* The VMs for which the next inventory asks why they stopped, as "UUID NAME" pairs separated by
     * spaces. */
    char ended[EVENT_VALUE_MAX + 1];
};

void inventory_start_if_due(struct inventory *inv);
uint64_t inventory_next_wakeup_ms(const struct inventory *inv);
void inventory_start(struct inventory *inv);
/* Requests an inventory before the regular interval: immediately if `immediately`, otherwise soon. */
void inventory_request_refresh(struct inventory *inv, bool immediately);
/* Requests an inventory soon, or after the VM's live migration. */
void inventory_on_vm_change(struct inventory *inv, const struct vm_change *change);
/* Returns true if this node has not yet reported whether it runs some newly added VM (C1). */
bool inventory_has_unseen_vms(const struct inventory *inv);
/* Parses the agent's output into *list. Returns 0 or an error code. The caller frees *list with
 * listing_fini(). */
int inventory_parse_agent_result(struct inventory *inv, const struct run_result *res, struct listing *list);
/* Reports the list from inventory_parse_agent_result() to the cluster, if needed. */
void inventory_report_to_cluster(struct inventory *inv, const struct listing *list);
/* Handles the result of taking a VM over from libvirt. */
void inventory_on_vm_adoption_done(struct inventory *inv, struct run *r, const struct run_result *res);
void inventory_on_event_applied(struct inventory *inv, const struct event *e, const struct applied *a);
void inventory_records_fini(struct inventory *inv);

#endif
