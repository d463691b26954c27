/* explain_node.c - explains why a node is in its state, and what its VMs are waiting for. */
#include "core/explain/explain.h"

#include "common/units.h"
#include "core/fence/lock_release.h"
#include "core/fence/verify.h"
#include "core/node/failure.h"
#include "core/node/hung_libvirt.h"
#include "core/node/losses.h"
#include "core/op/op.h"
#include "core/rolling/rolling.h"
#include "core/volume/host_storage.h"
#include "core/room/room.h"

static void explain_capacity(const struct explanation *e, const struct state *s, const struct node *n)
{
    explain_line(e, "memory: %s of %s allocated", mib_text(s->used.mib[n->id]).text,
                 mib_text(node_memory_mib(s, n)).text);
    if (n->hugepages_mib != 0) {
        explain_line(e, "huge pages: %s of that memory is only for VMs that use them (%s allocated)",
                     mib_text(n->hugepages_mib).text, mib_text(s->used.huge_mib[n->id]).text);
    }
    if (node_vcpus(s, n) != UINT32_MAX) {
        explain_line(e, "CPUs: %u of %u vCPUs allocated (%u CPUs, cpu_overcommit_percent=%u)",
                     s->used.cpus[n->id], node_vcpus(s, n), n->cpus, s->opt.cpu_overcommit_percent);
    }
}

/* Describes the node's watchdog (W2) and its failing or unverified fence devices (N5). */
static void explain_fencing(const struct explanation *e, const struct state *s, const struct node *n)
{
    char text[TEXT_SIZE];

    if (n->armed_ms != 0 && n->state != NODE_UNCLEAN) {
        core_takeover_parts(s, n, text, sizeof text);
        explain_line(
            e,
            "watchdog: if the node is lost, it resets itself; nodes that have quorum may restart its "
            "VMs after %s (%s)",
            duration_text(core_takeover_ms(s, n)).text, text);
    }
    for (unsigned i = 0; i < s->fences; i++) {
        const struct fence_device *f = s->fence[i];

        if ((fence_unverified_nodes(s, f) & NODE_BIT(n->id)) != 0) {
            explain_line(e, "fencing: %s (N5)",
                         fence_why_unverified(f, (f->refuted & NODE_BIT(n->id)) != 0, n->name, text));
        } else if ((f->failing & NODE_BIT(n->id)) != 0) {
            explain_line(e, "fencing: fence device '%s' is failing: %s", f->name, f->query_error);
        }
    }
}

static void explain_health(const struct explanation *e, const struct world *w, const struct node *n)
{
    const char *ailment = core_ailment(w, n->id);
    char reason[TEXT_SIZE];

    if (ailment != NULL) {
        text_format(reason, sizeof reason, "%s; the node gets no new VMs, and operations do not wait for it",
                    ailment);
        explain_blocker(e, "unhealthy: ", reason, "to see how to fix this: clusterctl status");
    }
}

static void explain_libvirt_health(const struct explanation *e, const struct state *s, const struct world *w,
                                   const struct node *n)
{
    char outlook[TEXT_SIZE];

    if (n->libvirt.health == LIBVIRT_HUNG && (n->state == NODE_ONLINE || n->state == NODE_JOINING)) {
        libvirt_describe_fencing_plan(s, w, n, outlook);
        explain_line(e, "libvirt: %s; %s (N6)", n->libvirt.text, outlook);
    } else if (n->libvirt.health != LIBVIRT_OK) {
        explain_line(e, "libvirt%s: %s (N6)", n->state == NODE_OFFLINE ? ", before the node went down" : "",
                     n->libvirt.text);
    }
}

static void explain_node_migration_settings(const struct explanation *e, const struct state *s,
                                            const struct node *n)
{
    if (n->no_live) {
        explain_line(e,
                     "live migration to and from this node is disabled; to enable it: clusterctl node set %s "
                     "migration=auto",
                     n->name);
    }
    if (n->certificate[0] != '\0') {
        explain_line(e, "certificates: %s", n->certificate);
    }
    if (s->opt.migrations_per_node == MOVES_AUTO) {
        explain_line(e, "simultaneous migrations: %u (migrations_per_node=auto, %s)",
                     max_parallel_migrations(s, n->id),
                     n->pace.line_kib_s != 0 ? "based on the measured bandwidth"
                                             : "bandwidth not measured yet");
    }
    if (n->home_later) {
        explain_line(e, "VMs that were moved off this node by a drain will fail back during quiet_hours");
    }
    if (n->unsteady) {
        explain_line(e,
                     "unstable: the node was lost %u times within %s and gets VMs only as a last resort; to "
                     "clear this: clusterctl node resume %s",
                     losses_count_recent(s, n), duration_text(s->opt.unsteady_window_ms).text, n->name);
    }
}

static void explain_power_saving_state(const struct explanation *e, const struct node *n)
{
    if (n->sleep.state == SLEEP_EMPTYING || n->sleep.state == SLEEP_OFF) {
        explain_line(
            e,
            "power saving: the node is %s, and is woken when needed; to wake it now: clusterctl node wake %s",
            n->state == NODE_OFFLINE ? "asleep" : "going to sleep", n->name);
    }
}

static void explain_rolling_update(const struct explanation *e, const struct state *s, const struct node *n)
{
    char why[TEXT_SIZE];

    if (s->rolling.node == n->id && storage_gate_is_closed(s, why)) {
        explain_line(e, "%s (operation %llu) waits: %s", rolling_title(s), (unsigned long long)s->rolling.op,
                     why);
    } else if ((rolling_pending_nodes(s) & NODE_BIT(n->id)) != 0) {
        explain_line(e, "%s (operation %llu): %s", rolling_title(s), (unsigned long long)s->rolling.op,
                     s->rolling.node == n->id ? rolling_table[s->rolling.step].activity
                                              : "the node is waiting for its turn");
    } else if (n->update.held) {
        explain_line(e, "a %s has left the node in maintenance%s", rolling_title(s),
                     n->update.changed ? "; the host was changed, and has not passed the checks" : "");
    }
}

static void explain_vms_of_node(const struct explanation *e, struct decide *d, const struct node *n)
{
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];
        char state[NAME_SIZE];

        if (vm->owner != n->id && vm_claim(vm, n->id) == NULL) {
            continue;
        }
        if (!e->viewpoint.lacks_quorum) {
            decide_vm(d, vm);
        }
        explain_line(e, "VM '%s': state %s, desired state %s%s%s", vm->name,
                     explain_vm_state(e, d->s, vm, state), vm_wanted_key(vm->wanted),
                     d->note[0] ? "; " EXPLAIN_WAITS : "", d->note);
        if (e->listener != NULL) {
            e->listener->vm(e->ctx, vm, d->note);
        }
    }
}

static void explain_storage_locks(const struct explanation *e, const struct node *n)
{
    char outcome[TEXT_SIZE];

    if (lock_release_describe(n, outcome)[0] != '\0') {
        explain_line(e, "after the node was last fenced: %s", outcome);
    }
}

static void explain_work_that_drain_awaits(const struct explanation *e, const struct state *s,
                                           const struct node *n)
{
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < s->ops && n->mode == MODE_DRAINING && n->op != 0; i++) {
        if (drain_waits_for_op(s, n->id, &s->op[i], why)) {
            explain_line(e, "%s", why);
        }
    }
}

static void explain_what_node_waits_for(const struct explanation *e, struct decide *d, const struct node *n)
{
    char hint[TEXT_SIZE];

    place_plan(d, d->s->vm, d->s->vms);
    room_plan_round(d, false);
    decide_node(d, n);
    if (d->note[0] != '\0') {
        (void)explain_confirm_hint(d, n, hint);
        explain_blocker(e, EXPLAIN_WAITS, d->note, hint);
    }
}

void explain_node(const struct state *s, const struct world *w, const struct node *n,
                  const struct explanation *e)
{
    char state[NAME_SIZE];
    struct decide d;

    decide_init(&d, s, w, NULL);
    d.all = true;
    explain_line(e, "node '%s' (id %u): state %s, mode %s; clusterd is %s; the node is %s", n->name, n->id,
                 explain_node_state(e, s, n, state), node_mode_key(n->mode),
                 (w->present & NODE_BIT(n->id)) != 0 ? "reachable" : "not reachable",
                 (w->ring & NODE_BIT(n->id)) != 0 ? "in the corosync membership"
                                                  : "not in the corosync membership");
    if (n->unlisted) {
        explain_line(e, "corosync.conf on this node does not yet list the node that is being added");
    }
    if (n->zone[0] != '\0') {
        explain_line(e, "zone: %s", n->zone);
    }
    if (n->failure.by != OFF_BY_NOTHING) {
        explain_line(e, "%s: the node %s", n->failure.lasts ? "failure" : "last failure",
                     n->failure.by == OFF_BY_POWER && !n->failure.lasts
                         ? "was fenced"
                         : failure_phrase(n->failure.by, false));
    }
    explain_capacity(e, s, n);
    explain_fencing(e, s, n);
    explain_storage_locks(e, n);
    explain_health(e, w, n);
    explain_libvirt_health(e, s, w, n);
    explain_node_migration_settings(e, s, n);
    explain_power_saving_state(e, n);
    explain_rolling_update(e, s, n);
    explain_work_that_drain_awaits(e, s, n);
    if (!e->viewpoint.lacks_quorum) {
        explain_what_node_waits_for(e, &d, n);
    }
    if (n->error[0] != '\0') {
        explain_line(e, "last error: %s", n->error);
    }
    explain_vms_of_node(e, &d, n);
    decide_fini(&d);
}

int core_explain_node(const struct state *s, const struct world *w, const char *name, struct buf *out)
{
    const struct node *n = state_node_by_name(s, name);

    if (n == NULL) {
        return RC_NOT_FOUND;
    }
    explain_node(s, w, n, &(struct explanation){.text = out});
    return 0;
}
