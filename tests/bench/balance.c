/*
 * balance.c - plays hours of synthetic load against the core, and prints the outcome as JSON.
 *
 *   tests/bench/balance none|balance|power|external HOSTS VMS SHAPE LOAD_PERCENT HOURS SEED
 *
 * The hosts get so many CPUs that the mean demand is LOAD_PERCENT of them. VMs wait when a host's demand
 * exceeds its CPUs. With `external`, another balancer decides: each hour, it is sent the state as a line of
 * JSON, and answers with one line of "VM NODE" pairs. balancing.py drives this program.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/load/optimize.h"
#include "tests/bench/model.h"
#include "tests/bench/workload.h"

#define LINE_MIB_S 1100 /* 10 Gbit/s */
#define DOWNTIME_S 0.3
#define BOOT_S     300
#define IDLE_POWER 0.5 /* of a fully loaded host's */
#define WINDOW_S   300

static struct guest *guest;
static unsigned hosts, guests, time_s;
static struct loads loads;
static double copying[NODES_MAX + 1]; /* CPUs that migrations use in this step */
static unsigned boots_at_s[NODES_MAX + 1];
static struct {
    double waiting_s, last_waiting, energy, least_energy, slowest_s;
    unsigned moves, reversed, waited_for_host_s;
} total;

static void move(struct guest *g, uint32_t to)
{
    double cpus = 0.5 * (1 + (double)g->mib / LINE_MIB_S) / STEP_S;

    copying[g->host] += cpus;
    copying[to] += cpus;
    total.waiting_s += DOWNTIME_S * g->demand;
    total.moves++;
    total.reversed += g->came_from == to && time_s - g->moved_s < 3600;
    g->came_from = g->host;
    g->moved_s = time_s;
    g->host = to;
}

/* ---- the cluster ---- */

static void power_off(uint32_t node)
{
    struct event e = make(EV_NODE_LEFT, "");

    e.node = node;
    fact(&e, node);
    w.present &= ~NODE_BIT(node);
    w.ring = w.present;
}

/* Every job succeeds at once. */
static void run_jobs(void)
{
    unsigned ignored;

    for ((void)settle(&ignored); s->jobs > 0; (void)settle(&ignored)) {
        while (s->jobs > 0) {
            struct job j = s->job[0];

            result(&j, j.kind == JOB_START || j.kind == JOB_RESUME ? OBS_RUNNING : OBS_ABSENT);
            if (j.kind == JOB_POWER_OFF) {
                power_off(j.node);
            } else if (j.kind == JOB_POWER_ON) {
                boots_at_s[j.to] = time_s + BOOT_S;
            } else if (j.kind == JOB_MIGRATE) {
                move(&guest[strtoul(j.subject + 2, NULL, 10)], j.to);
            }
        }
    }
}

static void add_guest(unsigned i)
{
    char name[16];
    struct event e;

    (void)snprintf(name, sizeof name, "vm%05u", i);
    e = make(EV_CMD_VM_ADD, name);
    (void)event_set_text(&e, "<domain/>");
    (void)event_putf(&e, "uuid", "00000000-0000-4000-8000-%012x", i);
    (void)event_putf(&e, "memory_mib", "%u", guest[i].mib);
    (void)event_putf(&e, "cpus", "%u", guest[i].cpus);
    (void)event_putf(&e, "disk", "/var/lib/clusterd/volumes/vol%u/%s.img", i % 4, name);
    fact(&e, 1);
}

static void build(const char *policy)
{
    build_nodes(hosts);
    option("starts_per_volume", "0");
    option("balance", "auto");
    option("power_saving", strcmp(policy, "power") == 0 ? "auto" : "off");
    for (unsigned i = 0; i < guests; i++) {
        add_guest(i);
    }
    for (uint32_t id = 1; id <= hosts; id++) {
        inventory(id);
        s->node[id].sleep.verified = true;
        s->node[id].pace.line_kib_s = LINE_MIB_S * 1024;
    }
    for (unsigned i = 0; i < guests; i++) {
        struct event e = make(EV_CMD_VM_START, s->vm[i]->name);

        e.to = guest[i].host;
        fact(&e, 1);
        run_jobs();
    }
    w.loads = &loads;
}

/* The placement is random, as if it had grown over time. A quarter of the hosts has twice as many VMs. */
static void draw_guests(unsigned load_percent)
{
    unsigned heavy = (hosts + 3) / 4, mib[NODES_MAX + 1] = {0}, all_mib = 0;
    double mean = 0;

    for (unsigned i = 0; i < guests; i++) {
        guest[i] = workload_guest();
        mean += guest[i].mean;
        all_mib += guest[i].mib;
    }
    host_cpus = (unsigned)ceil(mean * 100 / load_percent / hosts);
    host_mib = 3 * all_mib / hosts + 32768;
    for (unsigned i = 0; i < guests; i++) {
        do {
            guest[i].host = 1 + (uint32_t)(workload_random() * (hosts + heavy)) % hosts;
        } while (mib[guest[i].host] + guest[i].mib > host_mib * 0.8);
        mib[guest[i].host] += guest[i].mib;
    }
}

/* ---- one step ---- */

/* The fewest hosts that could run this demand, and still survive the loss of one. */
static unsigned fewest_hosts(double demand)
{
    unsigned for_quorum = hosts / 2 + 2, for_cpu = (unsigned)ceil(demand / host_cpus) + 1;

    return (unsigned)fmin(hosts, fmax(for_quorum, for_cpu));
}

static void send_sample(uint32_t node, double served)
{
    static struct node_sample sample;
    unsigned n;
    struct vm *const *on = state_on(s, node, &n);

    sample.cpu = sample.vms = 0;
    sample.available_mib = host_mib - (uint32_t)s->used.mib[node];
    for (unsigned i = 0; i < n && sample.vms < LOAD_VMS_MAX; i++) {
        const struct guest *g = &guest[strtoul(on[i]->name + 2, NULL, 10)];

        if (g->host == node) {
            sample.vm[sample.vms++] =
                (struct vm_sample){load_table_key_for_vm(on[i]),
                                   {[LOAD_CPU] = (uint32_t)(g->demand * served * ONE_CPU),
                                    [LOAD_READY] = (uint32_t)(g->demand * (1 - served) * ONE_CPU)}};
        }
    }
    loads_add_node_sample(&loads, s, node, &sample);
}

static void play_step(enum shape shape)
{
    double demand[NODES_MAX + 1] = {0}, all = 0;
    unsigned on = 0;

    loads.now_ms = (uint64_t)time_s * 1000;
    loads.wall_ms = (int64_t)loads.now_ms + 86400000;
    for (unsigned i = 0; i < guests; i++) {
        workload_step(&guest[i], shape, time_s);
        demand[guest[i].host] += guest[i].demand;
        all += guest[i].demand;
    }
    total.last_waiting = 0;
    for (uint32_t id = 1; id <= hosts; id++) {
        double waiting = fmax(demand[id] + copying[id] - host_cpus, 0);
        bool runs = s == NULL || (w.present & NODE_BIT(id)) != 0;

        total.last_waiting += waiting;
        on += runs || boots_at_s[id] != 0;
        copying[id] = 0;
        if (s != NULL && runs) {
            send_sample(id, waiting > 0 ? 1 - waiting / demand[id] : 1);
        }
    }
    total.waiting_s += total.last_waiting * STEP_S;
    total.waited_for_host_s +=
        s != NULL && all > (double)__builtin_popcountll(w.present) * host_cpus ? STEP_S : 0;
    total.energy += IDLE_POWER * on + (1 - IDLE_POWER) * all / host_cpus;
    total.least_energy += IDLE_POWER * fewest_hosts(all) + (1 - IDLE_POWER) * all / host_cpus;
}

static void let_core_decide(void)
{
    for (uint32_t id = 1; id <= hosts; id++) {
        if (boots_at_s[id] != 0 && boots_at_s[id] <= time_s) {
            boots_at_s[id] = 0;
            w.ring = w.present |= NODE_BIT(id);
            node_up(id);
            inventory(id);
            run_jobs();
        }
    }
    for (unsigned turn = 0; turn < OPTIMIZE_PER_SAMPLE; turn++) {
        struct decisions d = {NULL, 0, 0};
        double before = now_s();

        if (core_decide_optimizations(s, &w, &d) != 0) {
            exit(2);
        }
        total.slowest_s = fmax(total.slowest_s, since_s(before));
        if (take(&d) == 0) {
            return;
        }
        run_jobs();
    }
}

static void let_other_decide(void)
{
    char *line = NULL, *at;
    size_t size = 0;

    printf("{\"cpus\": %u, \"mib\": %u, \"hosts\": %u, \"vms\": [", host_cpus, host_mib, hosts);
    for (unsigned i = 0; i < guests; i++) {
        printf("%s[%u, %u, %u, %.4f]", i > 0 ? ", " : "", guest[i].host, guest[i].cpus, guest[i].mib,
               guest[i].demand);
    }
    printf("]}\n");
    if (fflush(stdout) != 0 || getline(&line, &size, stdin) < 0) {
        exit(2);
    }
    for (at = line; *at != '\n' && *at != '\0';) {
        unsigned long vm = strtoul(at, &at, 10), to = strtoul(at, &at, 10);

        if (vm >= guests || to == 0 || to > hosts) {
            exit(2);
        }
        move(&guest[vm], (uint32_t)to);
    }
    free(line);
}

static unsigned number(const char *text)
{
    return (unsigned)strtoul(text, NULL, 10);
}

int main(int argc, char **argv)
{
    if (argc != 8 || shape_named(argv[4]) == SHAPES || number(argv[2]) - 1 >= NODES_MAX ||
        number(argv[5]) == 0) {
        (void)fprintf(stderr, "usage: balance POLICY HOSTS VMS SHAPE LOAD_PERCENT HOURS SEED\n");
        return 2;
    }
    hosts = number(argv[2]);
    guests = number(argv[3]);
    guest = calloc(guests, sizeof *guest);
    if (guest == NULL) {
        return 2;
    }
    measure_clock();
    workload_seed(number(argv[7]));
    draw_guests(number(argv[5]));
    if (strcmp(argv[1], "balance") == 0 || strcmp(argv[1], "power") == 0) {
        build(argv[1]);
    }
    for (time_s = STEP_S; time_s <= number(argv[6]) * 3600; time_s += STEP_S) {
        play_step(shape_named(argv[4]));
        if (s != NULL) {
            let_core_decide();
        } else if (strcmp(argv[1], "external") == 0 && time_s % 3600 == WINDOW_S) {
            let_other_decide();
        }
    }
    printf("{\"waiting_h\": %.4f, \"last_waiting\": %.4f, \"moves\": %u, \"reversed\": %u, \"slowest_ms\": "
           "%.2f, "
           "\"energy\": %.4f, \"waited_for_host_min\": %.1f}\n",
           total.waiting_s / 3600, total.last_waiting, total.moves, total.reversed, total.slowest_s * 1000,
           total.energy / total.least_energy, total.waited_for_host_s / 60.0);
    return 0;
}
