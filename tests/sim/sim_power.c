/*
 * sim_power.c - a guest cluster powers VMs off amid the faults, and asks any node whether they are off (G4).
 *
 * The answer "off" is right if the VM was really off at some moment between the question and the answer.
 */
#include "sim_power.h"

#include <string.h>

#include "sim_operator.h"

#define QUESTIONS_KEPT 32
#define FIRST_QUESTION (UINT64_C(1) << 62) /* its request ID; those of commands are lower */

static struct question {
    uint64_t request; /* 0: the slot is free */
    int vm;
    bool was_off;
} questions[QUESTIONS_KEPT];
static uint64_t next_request;

void power_init(void)
{
    memset(questions, 0, sizeof questions);
    next_request = FIRST_QUESTION;
}

/* A false report or confirmation that a host is off excuses a QEMU. A disk fence does not. */
static bool is_excused(const struct vm_world *w, const struct host *h)
{
    bool survived_disk_fence = sim.has_san && !h->has_key && !h->belied && !h->spared;

    return ((w->stray | w->by_hand) & NODE_BIT(h->id + 1)) != 0 || (w->lied && !survived_disk_fence);
}

/* Returns where the guest still exists, or NULL. */
static const char *find_guest(const struct vm_world *w)
{
    for (int i = 0; i < sim.n; i++) {
        if (w->q[i] != Q_NONE && !is_excused(w, &sim.hosts[i])) {
            return sim.hosts[i].name;
        }
    }
    if (w->lied || sim.forced) {
        return NULL;
    }
    return w->out.q == Q_RUNNING ? "the external host"
           : w->at_site          ? "the replica site"
           : w->saved != 0       ? "its saved state"
                                 : NULL;
}

void power_look(void)
{
    for (struct question *q = questions; q < questions + QUESTIONS_KEPT; q++) {
        q->was_off = q->was_off || (q->request != 0 && find_guest(&sim.vm[q->vm]) == NULL);
    }
}

bool power_take_answer(uint64_t request, int rc)
{
    struct question *q = &questions[request % QUESTIONS_KEPT];
    const char *where;

    if (q->request != request) {
        return request >= FIRST_QUESTION;
    }
    where = q->was_off ? NULL : find_guest(&sim.vm[q->vm]);
    if (rc == 0 && where != NULL) {
        fail("G4: %s is reported as off, but its guest exists: %s", sim.vm[q->vm].name, where);
    }
    sim.stats.reported_off += rc == 0;
    q->request = 0;
    return true;
}

static void power_off(struct host *h, int vm)
{
    struct event e = {.kind = EV_CMD_VM_STOP, .flags = EVF_FORCE};

    text_copy(e.subject, sizeof e.subject, sim.vm[vm].name);
    operator_asks(h, &e);
}

static void ask(struct host *h, int vm)
{
    struct event e = {.kind = EV_BARRIER};
    uint64_t request = next_request++;

    questions[request % QUESTIONS_KEPT] =
        (struct question){.request = request, .vm = vm, .was_off = find_guest(&sim.vm[vm]) == NULL};
    text_copy(e.subject, sizeof e.subject, sim.vm[vm].name);
    trace("%s: question %llu: is %s off?", h->name, (unsigned long long)request, e.subject);
    if (daemon_enter(h)) {
        shell_command(h->sh, request, &e);
        daemon_left(h);
    }
}

/* Whether a power-off would meet an operation, a lost node or a survivor of a disk fence. */
static bool is_hard_to_stop(const struct vm *vm)
{
    return vm->op != 0 || vm->cut_off_on != 0 || (vm->claims != 0 && vm->claim[0].obs == OBS_UNKNOWN);
}

void power_draw_commands(void)
{
    int first = (int)draw((uint64_t)sim.vms);

    for (int i = 0; i < sim.vms && i < 8; i++) {
        int number = (first + i) % sim.vms;
        struct host *h = operator_host();
        const struct vm *vm = h != NULL ? state_vm(shell_state(h->sh), sim.vm[number].name) : NULL;

        if (vm != NULL && vm->wanted != WANT_RUNNING && chance(300)) {
            ask(h, number);
        } else if (vm != NULL && is_hard_to_stop(vm) && chance(sim.has_san ? 100 : 15)) {
            power_off(h, number);
        }
    }
}
