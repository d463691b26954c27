/* sim_room.c - in one seed of six, memory is short, and room is made amid the faults (L3). */
#include "sim_room.h"

#include <sys/param.h>

#include "core/room/room.h"
#include "sim_operator.h"

#define MEAN_VM_MIB    1280
#define LARGEST_VM_MIB 2304

static bool is_played(void)
{
    return sim.seed % 6 == 4;
}

static bool is_automatic(void)
{
    return is_played() && sim.seed % 18 != 4;
}

void room_draw_host_memory(void)
{
    uint64_t share_mib = (uint64_t)sim.vms * MEAN_VM_MIB / (uint64_t)sim.n;

    if (is_played()) {
        sim.host_memory_mib = MAX(share_mib + share_mib / 8, LARGEST_VM_MIB);
    }
}

void room_options(struct event *e)
{
    if (is_automatic()) {
        event_put(e, "make_room", "auto");
    }
}

bool room_wish(struct host *h)
{
    struct decide d;
    struct world w;
    struct event e;
    unsigned steps;

    if (!is_played() || is_automatic() || !local_state_is_current(&h->sh->replica)) {
        return false;
    }
    shell_world(h->sh, &w);
    room_propose(&d, shell_state(h->sh), &w);
    (void)room_steps(&d, &steps);
    event_init(&e, EV_CMD_MAKE_ROOM);
    (void)room_fill_event(&d, &e);
    decide_fini(&d);
    if (steps == 0) {
        event_fini(&e);
        return false;
    }
    operator_asks(h, &e);
    return true;
}

void room_check_displaced_vms(const struct state *st, uint64_t before)
{
    for (unsigned i = 0; i < st->ops; i++) {
        const struct op *stop = &st->op[i];
        const struct vm *vm = state_vm(st, stop->subject);

        if (stop->kind != OP_STOP || stop->id <= before || !room_owns_op(st, stop) || vm == NULL) {
            continue;
        }
        if (!is_automatic() && state_op(st, stop->parent)->by[0] == '\0') {
            fail("L3: %s is displaced without make_room=auto or an operator's approval", vm->name);
        }
        if (stop->id == st->index && (vm->wanted != WANT_RUNNING || vm->room.displaced_by[0] == '\0')) {
            fail("L3: %s is displaced, but would not return", vm->name);
        }
    }
}
