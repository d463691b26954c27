/* Guest clusters (G1), application checks (G3) and lost uplinks, in a third of the seeds. */
#include "sim_guest.h"

#include <stdio.h>

#include "core/exclusive/exclusive.h"
#include "core/guest/guest.h"

#define SPELL_US (25 * SECOND) /* an uplink stays as it is for so long */

bool guest_is_played(void)
{
    return sim.seed % 3 == 0 && options.split_ms == 0;
}

/* The check of these VMs names the wrong port. */
static bool never_passes(int vm)
{
    return vm % 3 == 2;
}

/* ---- the operator ---- */

static void declares_cluster(struct event *e)
{
    e->kind = EV_CMD_RULE_ADD;
    event_put(e, "kind", "guests");
    event_put(e, "heartbeat_ms", chance(850) ? "1000" : "300");
    for (int i = chance(800) ? 0 : sim.vms / 2; i < sim.vms && e->kvs < 6; i++) {
        event_put(e, "vm", sim.vm[i].name);
    }
}

static bool runs_quietly(const struct state *st, int i)
{
    const struct vm *vm = state_vm(st, sim.vm[i].name);

    return vm != NULL && vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING && vm->op == 0;
}

static void sets_check(struct event *e, const struct state *st)
{
    static const char *const actions[] = {"report", "reset", "restart", "move"};
    int vm = (int)draw((uint64_t)sim.vms);

    for (int tries = 0; tries < sim.vms && !runs_quietly(st, vm); tries++) {
        vm = (vm + 1) % sim.vms;
    }
    e->kind = EV_CMD_VM_SET;
    (void)snprintf(e->subject, sizeof e->subject, "%s", sim.vm[vm].name);
    event_put(e, "check", chance(900) ? "tcp:5432" : "none");
    event_put(e, "check_interval_ms", "1000");
    event_put(e, "check_failures", "2");
    event_put(e, "check_grace_ms", "2000");
    event_put(e, "on_check_failed", actions[draw(4)]);
}

bool guest_wish(struct event *e, const struct host *h)
{
    const struct state *st = shell_state(h->sh);

    if (!guest_is_played() || st->vms == 0 || !chance(200)) {
        return false;
    }
    if (chance(300)) {
        declares_cluster(e);
    } else if (st->opt.network_loss != LOSS_MOVE && chance(500)) {
        e->kind = EV_CMD_OPTION_SET;
        event_put(e, "network_loss", "move");
        event_put(e, "network_loss_ms", "10000");
    } else {
        sets_check(e, st);
    }
    return true;
}

/* ---- the guests and their networks ---- */

/* An application that hangs does so until its VM is reset or started again. */
void guest_checks(struct agent *a)
{
    for (int i = 0; i < sim.vms; i++) {
        struct vm_world *w = &sim.vm[i];

        if (w->q[a->host] == Q_RUNNING) {
            w->app_hangs = w->app_hangs || (sim.phase == PHASE_CHAOS && chance(150));
            agent_say(a, "check %s %s\n", w->uuid,
                      w->app_hangs || never_passes(i) ? "failed connection refused" : "passed connected");
        }
    }
}

enum uplink guest_uplink(void *host, const char *name)
{
    const struct host *h = host;

    (void)name;
    return sim.phase == PHASE_CHAOS && (sim.now / SPELL_US * 3 + (uint64_t)h->id) % 7 == 0 ? UPLINK_DOWN
                                                                                           : UPLINK_UP;
}

/* ---- what must be true ---- */

/* The job by which the member moves, if it was decided under the rule; NULL: none. The coordinator may have
 * decided it just before the rule was committed, so the operation must be younger than the rule. */
static const struct job *move_of(const struct state *st, const struct rule *r, const struct vm *vm)
{
    const struct job *j = state_job(st, vm->job);

    return j != NULL && j->to != 0 && j->op > r->id && (j->flags & EVF_LOSS) == 0 &&
                   vm_exclusive(st, vm) == NULL
               ? j
               : NULL;
}

static void check_members(const struct state *st, const struct rule *r)
{
    const struct vm *moving = NULL;

    for (unsigned i = 0; i < r->vms; i++) {
        const struct vm *vm = r->vm[i];
        const struct job *j = move_of(st, r, vm);

        if (j != NULL && moving != NULL) {
            fail("G1: %s and %s of one guest cluster migrate at the same time", moving->name, vm->name);
        }
        if (j != NULL && j->kind == JOB_SAVE && (j->flags & EVF_WARM) != 0) {
            fail("G1: %s is saved although it runs in a guest cluster", vm->name);
        }
        if (j != NULL && j->kind == JOB_MIGRATE && (j->flags & EVF_PAUSED) != 0 && r->heartbeat_ms < 500) {
            fail("G1: %s arrives paused, for longer than its heartbeat", vm->name);
        }
        moving = j != NULL ? vm : moving;
    }
}

void guest_look(void)
{
    for (int i = 0; i < sim.n && guest_is_played(); i++) {
        const struct host *h = &sim.hosts[i];
        const struct state *st =
            h->sh != NULL && local_state_is_coordinator(&h->sh->replica) ? h->sh->replica.st : NULL;

        for (unsigned k = 0; st != NULL && k < st->rules; k++) {
            if (st->rule[k]->kind == RULE_GUESTS) {
                check_members(st, st->rule[k]);
            }
        }
        for (int k = 0; st != NULL && k < sim.vms; k++) {
            const struct vm *vm = state_vm(st, sim.vm[k].name);
            const struct op *o = vm != NULL ? state_op(st, vm->op) : NULL;

            if (o != NULL && (o->flags & EVF_CHECK) != 0 && never_passes(k)) {
                fail("G3: a check that has never passed has acted on %s", vm->name);
            }
        }
    }
}
