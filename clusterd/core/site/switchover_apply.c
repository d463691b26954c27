/* switchover_apply.c - applies a replica site's request for a planned failover of a VM (H1). */
#include "core/op/op.h"
#include "core/site/site.h"

#include <string.h>

bool vm_is_failing_over(const struct vm *vm)
{
    return vm->replica != NULL && vm->replica->wish != 0 && vm->replica->asked != 0;
}

bool vm_is_failing_over_live(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    return vm_is_failing_over(vm) && o != NULL && o->kind == OP_SAVE && (o->flags & EVF_WARM) != 0;
}

static int check_failover_request(struct apply *a, const struct vm *vm, const struct vm_replica *r)
{
    const char *site = event_get(a->e, "site");

    if (site == NULL || strcmp(site, r->site) != 0 || a->e->id == 0) {
        return reject(a, RC_REFUSED, "VM '%s' can fail over only to its replica site '%s'", vm->name,
                      r->site);
    }
    if (r->taken_over || vm->abroad != ABROAD_NO) {
        return reject(a, RC_REFUSED,
                      "VM '%s' may no longer be here: its replica site has taken it over, or it is being "
                      "moved into or out of the cluster",
                      vm->name);
    }
    if (r->paused) {
        (void)reject(a, RC_REFUSED, "replication of VM '%s' is paused", vm->name);
        advise(a, "run this at the primary site: clusterctl replica resume %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->saved.tag != 0) {
        (void)reject(a, RC_REFUSED, "VM '%s' has a saved state, which would be lost", vm->name);
        advise(a,
               "at the primary site, restore the VM (clusterctl vm start %s) or discard its saved state: "
               "clusterctl vm stop --force %s",
               vm->name, vm->name);
        return RC_REFUSED;
    }
    return 0;
}

int cmd_replica_give(struct apply *a)
{
    struct vm *vm;
    struct vm_replica *r = find_replica_or_reject(a, &vm);
    bool runs;

    if (r == NULL || check_failover_request(a, vm, r) != 0) {
        return a->out->rc;
    }
    if (vm_is_failing_over(vm)) { /* a repeated or renewed request */
        r->asked = r->wish != a->e->id ? a->index : r->asked;
        r->wish = a->e->id;
        return 0;
    }
    runs = vm->wanted == WANT_RUNNING || vm->claims != 0;
    /* Stop the VM. If the event has EVF_SAVE, the VM is saved instead of shut down, so that its memory can
     * be sent to the replica site too. */
    if (runs ? op_row(OP_STOP)->driver->begin(a) != 0 : check_vm_not_busy(a, vm) != 0) {
        return a->out->rc;
    }
    /* From now on, the VM counts as possibly running at the replica site. All writes until it stops here
     * are still replicated. */
    r->ran = runs;
    r->wish = a->e->id;
    r->asked = a->index;
    return 0;
}

int replica_cancel_failover(struct apply *a, struct vm *vm)
{
    struct vm_replica *r = vm->replica;
    bool restarts = r->ran && !vm->stop.forced; /* G4 */

    if (check_vm_not_busy(a, vm) != 0 || (restarts && vm->claims == 0 && vm_begin_start_op(a, vm, 0) != 0)) {
        return a->out->rc;
    }
    if (restarts) {
        vm_set_wanted_running(vm); /* even if the VM's stop for the failover had failed */
    }
    r->wish = 0;
    r->ran = false;
    return 0;
}
