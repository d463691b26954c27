/* claim.c - updates a VM's claims, the nodes where the VM might exist, from committed evidence (C1). */
#include "core/fence/disk_fence.h"
#include "core/guest/boot.h"
#include "core/storage_move/copy.h"
#include "core/op/op.h"
#include "core/vm/condition.h"
#include "core/vm/lock_wait.h"
#include "core/vm/open_save.h"
#include "core/vm/power.h"
#include "core/vm/processor.h"

#include <string.h>

static void claim_drop(struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].node == node) {
            memmove(&vm->claim[i], &vm->claim[i + 1], (vm->claims - i - 1) * sizeof vm->claim[0]);
            vm->claims--;
            vm->unclear_looks = 0;
            vm->unclear_why[0] = '\0';
            memset(&vm->claim[vm->claims], 0, sizeof vm->claim[0]);
            if (i == 0) {
                condition_forget(vm);
            }
            if (vm->claims == 0) {
                guest_forget(vm);
                boot_record_exit(vm);
                copy_gone(vm);
            }
            return;
        }
    }
}

/*
 * Records that the node `source_node` can no longer migrate the VM anywhere, because it has reported the VM's
 * state with no job running, or its QEMU is gone. `vm_runs_on_source` says whether the VM still runs there.
 * Earlier reports from the migration's target are now outdated (C1, C5).
 */
static void record_source_can_no_longer_send_vm(struct apply *a, struct vm *vm, uint32_t source_node,
                                                bool vm_runs_on_source)
{
    for (unsigned i = vm->claims; i-- > 0;) {
        struct claim *c = &vm->claim[i];
        struct node *n = state_node(a->s, c->node);

        if (c->from != source_node) {
            continue;
        }
        c->from = 0;
        c->obs = OBS_UNKNOWN;
        vm->changed = a->index;
        if (n == NULL || n->state != NODE_OFFLINE) {
            /* Note that the VM may have arrived now: the target might have rebooted and then received the
             * VM, without the journal knowing yet (N1). */
            c->arrived = !vm_runs_on_source && !LEGACY_BELOW(a->s, 7) ? a->index : c->arrived;
            continue; /* the target's next report, or its fencing, resolves the claim */
        }
        if (vm_runs_on_source) {
            claim_drop(vm, c->node); /* the target is off, and the VM stayed on the source */
        } else {
            /* Treat it as lost: it might have booted and received the VM. Its new boot ID must then not
             * release this claim (C1). */
            c->arrived = LEGACY_BELOW(a->s, 8) ? c->arrived : a->index;
            node_lose_again(a, n);
        }
    }
}

bool claim_record_arrival(const struct state *s, struct vm *vm, uint32_t source, uint64_t job)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].from != source || (job != 0 && vm->claim[i].index != job)) {
            continue;
        }
        vm->claim[i].half = false;
        /* D4: the VM has new firmware files there, and its definition may still name the old ones. */
        if (!LEGACY_BELOW(s, 7) && vm->copy != NULL && copy_has_postponed_files(vm->copy)) {
            vm->copy->unsettled = true;
        }
        return true;
    }
    return false;
}

bool claim_is_received(const struct vm *vm, uint32_t node)
{
    const struct claim *c = &vm->claim[0];

    return vm->claims == 1 && c->node == node && c->half && c->index == vm->saved.tag && vm_is_saved(vm);
}

bool claim_may_be_received(const struct state *s, const struct vm *vm, uint32_t node)
{
    const struct claim *c = &vm->claim[0];

    if (LEGACY_BELOW(s, 6) || vm->claims != 1 || c->node != node) {
        return false;
    }
    if (!c->half || c->halted || c->from != 0) {
        return false;
    }
    return vm->saved.tag == 0 && vm->saved.path[0] != '\0' && !vm_is_disk_fenced(s, vm, node);
}

bool claim_saved_from(const struct vm *vm, uint32_t node, uint64_t save)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].node != node && vm->claim[i].index != save) {
            return false;
        }
    }
    return vm_claim(vm, node) != NULL;
}

/*
 * Records `obs`, the VM's observed state on the claim's node.
 *
 * Any report that the VM is running discards its saved memory, because the disks are changing (S7). This
 * holds even if the saved memory was not marked as used. It also holds for inventories and probes, because
 * the result of the resume job is lost if its clusterd dies.
 */
void claim_seen(struct apply *a, struct vm *vm, struct claim *c, enum obs_state obs)
{
    uint32_t node = c->node;
    /* A copy that survives on a node whose disk access was blocked can only be stopped, because the VM may
     * have restarted elsewhere (D7). */
    bool dead = (obs == OBS_RUNNING || obs == OBS_PAUSED) && vm_is_disk_fenced(a->s, vm, node);

    /* The same holds on a node that kept its VMs running, but was declared down (K4). */
    dead = dead || (obs == OBS_RUNNING && c->superseded);
    /* If the VM ran with empty placeholder files instead of its images, its memory no longer matches its
     * disks (D13). */
    dead = dead || (obs == OBS_RUNNING && c->placeholders == PLACEHOLDERS_OPEN);
    /* If the VM was switching from placeholder files to its real images, only the resume job can verify
     * that it did. Record the VM as paused, so that the job is repeated (D13). */
    obs = dead || (obs == OBS_RUNNING && c->placeholders == PLACEHOLDERS_REPLACING) ? OBS_PAUSED : obs;
    c->obs = obs;
    c->half = c->half || dead;
    if (obs != OBS_UNKNOWN && vm->unclear_looks != 0) {
        vm->unclear_looks = 0;
        vm->unclear_why[0] = '\0';
        vm->wait = false; /* the state is known now, so stop waiting to probe it again */
    }
    /* The QEMU that is being saved may run until the save ends. Any other that runs outdates the save (S7).
     */
    if (obs == OBS_RUNNING && (node != vm->open_save.node || c->index > vm->open_save.job)) {
        open_save_forget(vm);
    }
    if (obs == OBS_RUNNING) {
        vm->nodes_lost_in_start = 0;
        memset(&vm->saved, 0, sizeof vm->saved);
        c->half = false; /* a running copy cannot have outdated memory */
        vm->suspended = vm->told_down = false;
        c->ran = true;
        c->halted = false;
        c->stale_resumes = c->failed_resumes = 0;
        boot_record_progress(a, vm);
    }
    if (obs == OBS_RUNNING || obs == OBS_PAUSED) {
        memset(vm->reverting, 0,
               sizeof vm->reverting); /* D15: a revert stops the VM before it changes a disk */
    }
    processor_record_vm_host_cpu(a->s, vm, c);
    if (obs != OBS_UNKNOWN) {
        c->arrived = 0;
    }
    for (unsigned i = 0; obs == OBS_INCOMING && c->from == 0 && i < vm->claims; i++) {
        /* The VM never ran on the target, so the source is allowed to resume it. */
        vm->claim[i].half = vm->claim[i].half && &vm->claim[i] == c;
    }
    if (obs == OBS_ABSENT && c->from == 0) {
        claim_drop(vm, node);
        vm->ended = vm->claims == 0 && vm->wanted == WANT_RUNNING;
    }
    if (obs != OBS_UNKNOWN) {
        record_source_can_no_longer_send_vm(a, vm, node, obs == OBS_RUNNING);
    }
    if (vm->op == 0 && vm->wanted == WANT_RUNNING && vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING) {
        vm->owner = vm->claim[0].node; /* otherwise a drain of the old owner would wait forever (L2) */
    }
}

/*
 * Lets a VM restart immediately after its node was lost, which is not the VM's fault (L1). Clears the
 * failure counters. Also caps `restarts`, because restart_limit may have been lowered since the VM's last
 * start.
 */
static void reset_failure_counters(const struct state *s, struct vm *vm)
{
    if (LEGACY_BELOW(s, 2)) {
        return;
    }
    vm->tries = vm->conflicts = 0;
    vm->wait = false;
    vm->restarts = vm->restarts < vm->set.restart_limit ? vm->restarts : vm->set.restart_limit;
}

/* Releases the VM's claim on a node that was fenced or has rebooted. The claim stays in two cases: a
 * migration might still bring the VM there, or a migration that ended after journal entry `since_entry_index`
 * may have done so. Returns true only in the second case. */
static bool release_claim_of_down_node(struct apply *a, struct vm *vm, uint32_t node,
                                       uint64_t since_entry_index)
{
    struct claim *c = vm_claim(vm, node);
    bool brought;

    vm->unseen &= ~NODE_BIT(node);
    copy_node_down(vm, node);
    if (vm->open_save.node == node) {
        open_save_forget(vm);
    }
    if (c == NULL) {
        return false;
    }
    brought = c->arrived > since_entry_index;
    vm->changed = a->index;
    claim_seen(a, vm, c, c->from != 0 || brought ? OBS_UNKNOWN : OBS_ABSENT);
    reset_failure_counters(a->s, vm);
    lock_wait_record_lost_node(a->s, vm, node);
    failback_record_lost_node(a->s, vm, node);
    start_handle_lost_node(a->s, vm);
    return brought;
}

bool node_drop_claims(struct apply *a, uint32_t node, uint64_t since)
{
    bool doubt = false;

    for (unsigned i = 0; i < a->s->vms; i++) {
        doubt = release_claim_of_down_node(a, a->s->vm[i], node, since) || doubt;
        a->s->vm[i]->cut_off_on &= ~NODE_BIT(node);
    }
    return doubt;
}

void node_keep_claims_of_failed_migrations(struct apply *a, uint32_t node)
{
    for (unsigned i = 0; i < a->s->vms && !LEGACY_BELOW(a->s, 9); i++) {
        struct claim *c = vm_claim(a->s->vm[i], node);

        if (c != NULL && c->half && c->from == 0 && c->obs == OBS_UNKNOWN && a->s->vm[i]->owner != node) {
            c->arrived = a->index;
        }
    }
}

void node_drop_cut_off(struct apply *a, uint32_t node, uint64_t since)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm *vm = a->s->vm[i];

        if (!vm_is_disk_fenced(a->s, vm, node)) {
            continue;
        }
        if (a->s->level >= POWER_OFF_LEVEL) { /* G4: its guest may still be on the network */
            vm->cut_off_on |= (vm_claim_set(vm) | vm->unseen) & NODE_BIT(node);
        }
        (void)release_claim_of_down_node(a, vm, node, since);
    }
    state_touch(a->s, NULL);
}

void node_doubt_claims(struct apply *a, uint32_t node)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct claim *c = vm_claim(a->s->vm[i], node);

        if (c != NULL) {
            c->obs = OBS_UNKNOWN;
        }
    }
}
