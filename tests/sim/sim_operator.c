/* The operator: sends commands, receives the answers, and chooses what to do in each phase. */
#include "sim_operator.h"
#include "sim_power.h"
#include "sim_room.h"
#include "sim_shutdown.h"
#include "sim_zone.h"

#include <stdio.h>
#include <string.h>

/* A daemon that can be asked now, or NULL. */
struct host *operator_host(void)
{
    int first = (int)draw((uint64_t)sim.n);

    for (int i = 0; i < sim.n; i++) {
        struct host *h = &sim.hosts[(first + i) % sim.n];

        if (h->on && h->sh != NULL && !h->paused && !h->daemon_paused && !h->inside) {
            return h;
        }
    }
    return NULL;
}

bool operator_awaits_voter_removal(void)
{
    return sim.removal.request != 0 && sim.now < sim.removal.expires;
}

void operator_asks(struct host *h, struct event *e)
{
    uint64_t request = ++sim.request;

    if (e->kind == EV_CMD_NODE_REMOVE || e->kind == EV_CMD_WITNESS_REMOVE) {
        sim.removal.request = request;
        sim.removal.expires = sim.now + 10 * SECOND;
    }
    snprintf(e->by, sizeof e->by, "root@%.20s#%llu", h->name, (unsigned long long)request);
    sim.stats.commands++;
    sim.stats.events++;
    trace("%s: command %llu: %s %s node %u to %u", h->name, (unsigned long long)request, event_key(e->kind),
          e->subject, e->node, e->to);
    if (daemon_enter(h)) {
        shell_command(h->sh, request, e);
        daemon_left(h);
    } else {
        event_fini(e);
    }
}

void drive_answer(uint64_t request, int rc, const struct err *err, uint64_t op)
{
    trace("answer %llu: %s%s%s, operation %llu", (unsigned long long)request, rc_key(rc), err ? ": " : "",
          err ? err->msg : "", (unsigned long long)op);
    if (power_take_answer(request, rc)) {
        return;
    }
    sim.stats.commands_ok += rc == 0;
    sim.removal.request = sim.removal.request == request ? 0 : sim.removal.request;
    if (rc == 0) {
        effect_answered(request);
    }
    sim.stats.commands_refused += rc == RC_REFUSED;
    sim.stats.levels_refused += rc == RC_REFUSED && strcmp(err->hint, LEVEL_HINT) == 0;
    sim.stats.commands_no_quorum += rc == RC_NO_QUORUM;
    sim.stats.commands_timed_out += rc == RC_TIMED_OUT;
    if (rc == RC_TIMED_OUT) {
        effect_expired(request);
    }
    if (sim.step_waits && request == sim.step_request) {
        sim.step_waits = false;
        sim.step_retry_at = sim.now + 200 * MS;
        if (rc == 0 || rc == RC_REFUSED) { /* refused: an earlier try of it has happened */
            sim.step++;
            sim.step_retry_at = 0;
        }
    }
}

/* A14: without a majority an operator has to find out who is wrong. */
static void end_dispute(void)
{
    struct host *h = &sim.hosts[sim.flip];

    if (sim.flipped && sim.n0 == 2 && h->sh != NULL && h->sh->digest.disputed && chance(50)) {
        trace("%s: the operator begins its daemon anew", h->name);
        sim.stats.disputes_ended++;
        daemon_kill(h);
    }
}

/* What waits for guests that never answer has to go on before the end (L1). */
static bool has_no_patience(struct host *h)
{
    const struct state *st = shell_state(h->sh);
    struct event e;

    if (st->opt.start_after_timeout_ms <= 20000) {
        return false;
    }
    event_init(&e, EV_CMD_OPTION_SET);
    event_put(&e, "start_after_timeout_ms", "20000");
    operator_asks(h, &e);
    return true;
}

/* H2: the program that keeps replicas has asked the other site. It asks again while it is refused, and others
 * have their turn meanwhile. */
static bool reports(struct host *h)
{
    struct event e;

    event_init(&e, EV_NONE);
    if (!site_answers(&e, shell_state(h->sh)) || chance(sim.phase == PHASE_CHAOS ? 700 : 300)) {
        event_fini(&e);
        return false;
    }
    operator_asks(h, &e);
    return true;
}

/* D9: a dispute between two nodes needs the operator if no second node is left to agree. */
static void end_volume_dispute(struct host *h)
{
    struct event e;

    event_init(&e, EV_NONE);
    if (stale_accept(&e, shell_state(h->sh)) && chance(10)) {
        operator_asks(h, &e);
    }
}

void drive_operator(void)
{
    uint64_t number = sim.asks++, rng = stream(STREAM_COMMAND, number);
    struct host *h;

    stream_use(&rng);
    at(sim.now + 1 + draw(2 * (sim.phase == PHASE_CHAOS ? sim.operator_mean_us : 40 * MS)), ITEM_OPERATOR, 0,
       0, 0);
    end_dispute();
    member_operator();
    h = operator_host();
    if (sim.phase == PHASE_SETUP) {
        setup_next();
    } else if (h != NULL && sim.phase != PHASE_REBOOT && has_no_patience(h)) {
        ; /* that is it */
    } else if (h != NULL && reports(h)) {
        ; /* that as well */
    } else if (h != NULL && sim.phase == PHASE_LIVENESS) {
        if (chance(sim.flipped ? 300 : 20)) {
            repair_next(h);
        } else {
            end_volume_dispute(h);
        }
    } else if (h != NULL && sim.phase == PHASE_CHAOS && !zone_split_is_pending() &&
               kept(STREAM_COMMAND, number) && !shutdown_wish(h) && !room_wish(h)) {
        commands_draw(h);
    }
    stream_use(NULL);
}
