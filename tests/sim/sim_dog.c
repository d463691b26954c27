/* Hosts with a watchdog, which resets its host even if everything else hangs (W1). When other nodes take over
 * a VM after the watchdog's timeout, it must no longer run on that host (W2). */
#include <string.h>

#include "adapters/watchdog.h"
#include "sim.h"

#define PETS 5 /* as adapters/watchdog.c */
#define ALONE_US                                                                                             \
    (60 * SECOND) /* so long after the last fault a host that was never armed waits for its BMC */

/* A daemon that waits for its disk has a thread that does not, and one that only observes keeps the lease. */
static bool is_petted(const struct host *h)
{
    bool lives = h->observing || (h->sh != NULL && (!h->daemon_paused || h->stalling));

    return lives && !h->paused && host_clock_ms(h) < h->dog.until_ms;
}

static void pet(struct host *h)
{
    h->dog.wait_ms = watchdog_wait_ms((uint32_t)sim.dog_ms, h->dog.until_ms - host_clock_ms(h));
    h->dog.petted_at = sim.now;
}

/* The kernel pets it once more, whatever its holder died of. */
void dog_closed(struct host *h)
{
    h->dog.petted_at = sim.now;
}

void dog_look(struct host *h)
{
    uint64_t next, bite;

    if (!h->on || !h->dog.armed) {
        return;
    }
    if (is_petted(h)) {
        pet(h);
    }
    next = sim.now + h->dog.wait_ms * MS / PETS;
    bite = h->dog.petted_at + h->dog.wait_ms * MS;
    if (sim.now >= bite) {
        sim.stats.dog_resets++;
        trace("%s: its watchdog resets it", h->name);
        host_crash(h);
        return;
    }
    at(bite < next ? bite : next, ITEM_DOG, h->id, h->powers, 0);
}

bool dog_alone(void)
{
    return sim.dog_ms % 2 == 1 &&
           (chaos() || (sim.phase == PHASE_LIVENESS && sim.now < sim.healed_at + ALONE_US));
}

static void lease(void *ctx, uint64_t until_ms, uint64_t span_ms)
{
    struct host *h = ctx;

    if (daemon_effect(h)) {
        h->dog.until_ms = until_ms;
        h->dog.span_ms = span_ms;
    }
}

static void release(void *ctx)
{
    struct host *h = ctx;

    if (daemon_effect(h)) {
        h->dog.armed = false;
        h->dog.until_ms = 0;
    }
}

struct watchdog_port dog_port(struct host *h)
{
    uint64_t held_ms = h->dog.until_ms;

    if (sim.dog_ms == 0 || (held_ms != 0 && held_ms <= host_clock_ms(h))) {
        return (struct watchdog_port){0}; /* to open it would be to pet it */
    }
    h->dog.until_ms = held_ms != 0 ? held_ms : UINT64_MAX;
    pet(h);
    if (!h->dog.armed) {
        h->dog.armed = true;
        at(sim.now + 1, ITEM_DOG, h->id, h->powers, 0);
    }
    return (struct watchdog_port){.ctx = h,
                                  .lease = lease,
                                  .release = release,
                                  .held_ms = held_ms,
                                  .span_ms = held_ms != 0 ? h->dog.span_ms : 0,
                                  .timeout_ms = (uint32_t)sim.dog_ms,
                                  .trusted = true};
}

bool dog_took_again(const struct host *h, const struct node *n)
{
    const struct journal_entry *entry = journal_entry_at(h->sh->replica.j, n->loss);
    struct event e;
    bool took;

    if (entry == NULL || entry->kind != JOURNAL_DATA ||
        event_decode(&e, entry->payload, entry->len, NULL) != 0) {
        return false;
    }
    took = e.kind == EV_DEADLINE && e.num == DL_SELF_FENCE;
    event_fini(&e);
    return took;
}

bool dog_took(struct host *h, const struct node *n)
{
    static const char current[] = "the node was reset by its watchdog", released[] = "its watchdog";

    if (strncmp(n->error, current, strlen(current)) != 0 &&
        strncmp(n->error, released, strlen(released)) != 0) {
        return false;
    }
    sim.stats.dog_takeovers++;
    for (int vm = 0; vm < sim.vms; vm++) {
        const struct vm_world *w = &sim.vm[vm];
        bool ours = ((w->by_hand | w->stray) & NODE_BIT(h->id + 1)) == 0 && w->known && !w->lied;

        if (ours && (w->q[h->id] == Q_RUNNING || w->q[h->id] == Q_PAUSED)) {
            fail("W2: %s is taken over, and still has %s", h->name, w->name);
        }
    }
    world_returned(h);
    return true;
}
