/* sim_clock.c - a host's wall clock is stepped while a command's deadline runs. None may end early (L4). */
#include <stdio.h>
#include <string.h>

#include "core/shutdown/shutdown.h"
#include "sim_sick.h"

#define HOUR_MS  UINT64_C(3600000)
#define BY_MS    (6 * HOUR_MS) /* far more than any drain or shutdown needs */
#define PAUSE_MS 50000

enum timed_command { COMMAND_NONE, COMMAND_DISARM, COMMAND_DRAIN, COMMAND_SHUTDOWN, COMMANDS };

static struct {
    enum timed_command command;
    uint64_t sent_at; /* 0: not yet */
    bool was_paused;
} run;

void clock_init(void)
{
    memset(&run, 0, sizeof run);
}

/* VMs that stop one after the other get their time limits before and after the step. */
static void chain_running_vms(struct host *asked)
{
    char previous[NAME_SIZE] = "";

    for (int i = 0, links = 0; i < sim.vms && links < 3; i++) {
        const struct vm *vm = state_vm(shell_state(asked->sh), sim.vm[i].name);
        struct event e;

        if (vm == NULL || vm->claims == 0) {
            continue;
        }
        if (previous[0] != '\0') {
            event_init(&e, EV_CMD_VM_SET);
            snprintf(e.subject, sizeof e.subject, "%s", sim.vm[i].name);
            event_put(&e, "start_after", previous);
            operator_asks(asked, &e);
            links++;
        }
        snprintf(previous, sizeof previous, "%s", sim.vm[i].name);
    }
}

void clock_prepare(struct host *asked)
{
    run.command = (enum timed_command)draw(COMMANDS);
    if (run.command == COMMAND_SHUTDOWN) {
        chain_running_vms(asked);
    }
}

static uint32_t busiest_node(const struct state *st)
{
    uint32_t busiest = 0;
    unsigned most = 0;

    for (uint32_t id = 1; id <= (uint32_t)sim.n; id++) {
        unsigned vms = 0;

        for (unsigned i = 0; i < st->vms; i++) {
            vms += vm_claim(st->vm[i], id) != NULL;
        }
        if (state_node(st, id) != NULL && vms >= most) {
            most = vms;
            busiest = id;
        }
    }
    return busiest;
}

void clock_send_command(struct host *asked)
{
    struct event e;

    if (run.command == COMMAND_NONE) {
        return;
    }
    if (run.command == COMMAND_DISARM) {
        event_init(&e, EV_CMD_DISARM);
        event_putf(&e, "for_ms", "%u", PAUSE_MS);
    } else {
        event_init(&e, run.command == COMMAND_DRAIN ? EV_CMD_NODE_DRAIN : EV_CMD_SHUTDOWN);
        e.node = run.command == COMMAND_DRAIN ? busiest_node(shell_state(asked->sh)) : 0;
        event_putf(&e, "by_ms", "%llu", (unsigned long long)BY_MS);
    }
    if (run.command == COMMAND_SHUTDOWN) {
        asked->asked_to_shut_down = asked->powers;
    }
    run.sent_at = sim.now;
    operator_asks(asked, &e);
}

void clock_step(struct host *h)
{
    int64_t ms = (int64_t)(chance(200) ? between(1000, BY_MS) : between(BY_MS, 30 * 24 * HOUR_MS));
    bool is_forward = chance(600);

    sim.stats.clocks_stepped_forward += is_forward;
    sim.stats.clocks_stepped_back += !is_forward;
    h->wall_offset_ms += is_forward ? ms : -ms;
    trace("%s: its clock is stepped %s by %lld s", h->name, is_forward ? "forward" : "back",
          (long long)(ms / 1000));
}

static void check_pause(const struct state *st)
{
    if (run.was_paused && st->disarm.index == 0 && sim.now < run.sent_at + PAUSE_MS * MS) {
        fail("L4: after a clock step, a pause of high availability ends after %llu of %u ms",
             (unsigned long long)((sim.now - run.sent_at) / MS), PAUSE_MS);
    }
    run.was_paused = st->disarm.index != 0;
}

static void check_shutdown(const struct state *st)
{
    if (st->shutdown.phase != SHUTDOWN_STOPPING) {
        return;
    }
    if (st->shutdown.late) {
        fail("L4: after a clock step, the cluster shutdown is late, although hours remain");
    }
    for (unsigned i = 0; i < st->jobs; i++) {
        const struct job *j = &st->job[i];
        const struct vm *vm = state_vm(st, j->subject);

        if (j->kind == JOB_STOP && (j->flags & EVF_FORCE) == 0 && vm != NULL &&
            j->timeout_ms < vm->set.stop_timeout_ms) {
            fail("L4: after a clock step, %s gets %u of its %u ms to shut down, although hours remain",
                 vm->name, j->timeout_ms, vm->set.stop_timeout_ms);
        }
    }
}

void clock_check_state(const struct state *st)
{
    if (run.sent_at != 0 && run.command == COMMAND_DISARM) {
        check_pause(st);
    } else if (run.sent_at != 0 && run.command == COMMAND_SHUTDOWN) {
        check_shutdown(st);
    }
}

/* A drain's forecast is not in the state. Only the reasons of its decisions show it. */
void clock_check_event(const struct event *e)
{
    if (run.sent_at != 0 && run.command == COMMAND_DRAIN && sim.phase == PHASE_SICK &&
        (strstr(e->why, "after the deadline") != NULL || strstr(e->why, "miss the drain deadline") != NULL)) {
        fail("L4: after a clock step, a drain hurries, although hours remain: %s", e->why);
    }
}
