/*
 * Elections in large and slow clusters. Each case creates a cluster, leaves it idle, and then takes away a
 * node and two coordinators. Every election must end, with a number of messages that is linear in the number
 * of nodes.
 *
 * usage: elections [NAME [--trace]]
 */
#include <stdio.h>
#include <string.h>

#include "sim.h"

#define PATIENCE_US (600 * SECOND)
#define IDLE_S      10

/* The first two bounds are per node. Without a coordinator, each node also sends one message per second (S2).
 */
#define CREATION_MESSAGES   40
#define ELECTION_MESSAGES   20
#define IDLE_MESSAGES_PER_S 100

struct sim_options options;

static const struct cluster {
    const char *name;
    int nodes;
    uint64_t delivery_us; /* of a processor that all hosts share, for each message and receiver */
    uint64_t distance_us;
    uint64_t busy_us; /* the coordinator's daemon is busy for so long, every five seconds */
    int warm_ups;     /* periods of IDLE_S until the cluster is idle */
} clusters[] = {
    {"fast-7", 7, .warm_ups = 1},
    {"busy-7", 7, .busy_us = 1500 * MS, .warm_ups = 3},
    {"distant-7", 7, .distance_us = 3 * SECOND, .warm_ups = 6},
    {"crawling-7", 7, .delivery_us = 30 * MS, .warm_ups = 6},
    {"distant-32", 32, .distance_us = SECOND, .warm_ups = 2},
    {"shared-32", 32, .delivery_us = 150, .warm_ups = 1},
    {"shared-64", 64, .delivery_us = 150, .warm_ups = 3},
    {"fast-64", 64, .warm_ups = 1},
};

static struct host *coordinator(void)
{
    for (int i = 0; i < sim.n; i++) {
        if (!sim.hosts[i].broken && sim.hosts[i].sh != NULL &&
            local_state_is_coordinator(&sim.hosts[i].sh->replica)) {
            return &sim.hosts[i];
        }
    }
    return NULL;
}

/* All working hosts are in the open term of one coordinator. */
static bool is_led(void)
{
    const struct host *lead = coordinator();

    for (int i = 0; i < sim.n && lead != NULL; i++) {
        const struct host *h = &sim.hosts[i];

        if (!h->broken && (h->sh == NULL || !journal_is_open(h->sh->replica.j) ||
                           h->sh->replica.term != lead->sh->replica.term)) {
            return false;
        }
    }
    return lead != NULL;
}

/* Returns the number of messages. */
static uint64_t elect(void)
{
    uint64_t until = sim.now + PATIENCE_US, messages = sim.stats.messages;

    while (!sim.failed && !is_led()) {
        sim_advance();
        if (sim.now > until) {
            fail("A3: no coordinator was elected");
        }
    }
    return sim.stats.messages - messages;
}

static uint64_t highest_term(void)
{
    uint64_t term = 0;

    for (int i = 0; i < sim.n; i++) {
        const struct shell *sh = sim.hosts[i].sh;

        term = sh != NULL && sh->replica.term > term ? sh->replica.term : term;
    }
    return term;
}

/* Returns the messages per second. */
static uint64_t idle(const struct cluster *c)
{
    uint64_t messages = sim.stats.messages;

    for (int s = 0; s < IDLE_S; s++) {
        uint64_t until = sim.now + SECOND;

        if (c->busy_us > 0 && s % 5 == 0 && coordinator() != NULL) {
            daemon_pause(coordinator(), c->busy_us);
        }
        while (!sim.failed && sim.now < until) {
            sim_advance();
        }
    }
    return (sim.stats.messages - messages) / IDLE_S;
}

static void create(const struct cluster *c)
{
    sim.phase = PHASE_PATH;
    sim.n = sim.n0 = c->nodes;
    sim.host_memory_mib = 65536;
    sim.ring_us = 6 * SECOND;
    sim.slow =
        (struct slowness){.until = UINT64_MAX, .delivery_us = c->delivery_us, .late_us = c->distance_us};
    for (int i = 0; i < sim.n; i++) {
        host_init(&sim.hosts[i], i);
        at(draw(500 * MS), ITEM_POWER, i, 0, 0);
    }
    member_init();
    at(SECOND, ITEM_LOOK, 0, 0, 0);
}

static void at_most(const char *what, uint64_t count, uint64_t bound)
{
    if (count > bound) {
        fail("%s: %llu, more than %llu", what, (unsigned long long)count, (unsigned long long)bound);
    }
}

static void crash(struct host *h)
{
    h->broken = true;
    host_crash(h);
}

static void hang(struct host *h)
{
    h->broken = true;
    daemon_pause(h, 10 * PATIENCE_US);
}

static void replace_coordinator(const struct cluster *c, const char *cause, void (*fault)(struct host *h))
{
    uint64_t begin, messages;

    (void)elect();
    if (sim.failed) {
        return;
    }
    begin = sim.now;
    fault(coordinator());
    messages = elect();
    printf("; %s: %.1f s, %llu messages", cause, (double)(sim.now - begin) / SECOND,
           (unsigned long long)messages);
    at_most("messages for an election", messages,
            (ELECTION_MESSAGES + (sim.now - begin) / SECOND) * (uint64_t)c->nodes);
    (void)idle(c);
}

static void play(const struct cluster *c)
{
    uint64_t messages, term;

    create(c);
    (void)elect();
    printf("%-12s creation: %.1f s, %llu messages", c->name, (double)sim.now / SECOND,
           (unsigned long long)sim.stats.messages);
    at_most("messages for the creation", sim.stats.messages,
            (CREATION_MESSAGES + sim.now / SECOND) * (uint64_t)c->nodes);
    for (int i = 0; i < c->warm_ups; i++) { /* the nodes announce themselves, and the timeouts adapt */
        (void)idle(c);
    }
    (void)elect(); /* that work can cost the slowest cluster its first coordinator */
    term = highest_term();
    messages = idle(c);
    printf("; idle: %llu messages/s", (unsigned long long)messages);
    at_most("idle messages per second", messages, IDLE_MESSAGES_PER_S);
    crash(&sim.hosts[coordinator() == &sim.hosts[sim.n - 1] ? 0 : sim.n - 1]);
    (void)idle(c);
    at_most("elections while the coordinator was well", highest_term() - term, 0);
    replace_coordinator(c, "crash", crash);
    replace_coordinator(c, "hang", hang);
}

int main(int argc, char **argv)
{
    unsigned played = 0;

    for (size_t i = 0; i < sizeof clusters / sizeof *clusters && !sim.failed; i++) {
        if (argc > 1 && strcmp(argv[1], clusters[i].name) != 0) {
            continue;
        }
        sim_begin(i + 1, argc > 2);
        play(&clusters[i]);
        sim_end();
        printf("\n");
        if (sim.failed) {
            printf("seed %zu FAILED: %s\n    replay: elections %s --trace\n", i + 1, sim.failure,
                   clusters[i].name);
        }
        (void)fflush(stdout);
        played++;
    }
    return played == 0 ? 2 : sim.failed;
}
