/*
 * core.c - how fast the core alone is: 64 nodes, 8,000 VMs with rules; what it costs to apply facts, to
 * decide after one change, after the crash of a node, and from nothing; to say why all VMs wait; and how
 * large the state is. Then the same steps with 1,000 and 8,000 VMs, to show how their cost grows.
 *
 *   tests/bench/core [--facts N]        facts to apply (1000000)
 *
 * The state is built by applying what a cluster would: commands, jobs, results, inventories. Times are the
 * processor's, of the calls that are named; making the facts is not in them. Exit status 1 when a goal
 * is missed, 2 when the benchmark itself fails.
 */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "service/view.h"
#include "core/core.h"
#include "core/state_edit.h"
#include "tests/bench/model.h"

#define NODES     64
#define VMS       8000
#define RESULTS   16 /* that arrive between two rounds of decisions in a cold start */
#define CRASHES   20
#define CHANGES   2000
#define GROUP     4    /* VMs of an apart rule */
#define INVENTORY 1000 /* facts between two inventories */

static double goals_missed;

static void goal(const char *what, double value, const char *unit, double max)
{
    printf("%-58s %9.2f %-3s  goal %g%s\n", what, value, unit, max, value <= max ? "" : "  MISSED");
    goals_missed += value > max;
}

/* ---- the cluster ---- */

static void add_vm(unsigned i)
{
    static const char *const priorities[] = {"high", "medium", "low"};
    char name[32];
    struct event e;

    (void)snprintf(name, sizeof name, "vm%04u", i);
    e = make(EV_CMD_VM_ADD, name);
    (void)event_set_text(&e, "<domain/>"); /* the domain XML is counted apart */
    (void)event_putf(&e, "uuid", "00000000-0000-4000-8000-%012x", (i * 2654435761u) & 0xffffffff);
    (void)event_putf(&e, "memory_mib", "%u", 1024 + 512 * (i % 9));
    (void)event_putf(&e, "cpus", "%u", 1 + i % 4);
    (void)event_putf(&e, "disk", "/var/lib/clusterd/volumes/vol%u/%s.img", i % 4, name);
    (void)event_put(&e, "priority", priorities[i % 3]);
    fact(&e, 1);
}

/* Four VMs apart, and each fifth VM may only be on 32 of the nodes. */
static void add_rules(void)
{
    for (unsigned i = 0; i + GROUP <= s->vms; i += GROUP) {
        struct event e = make(EV_CMD_RULE_ADD, "");

        (void)event_put(&e, "kind", "apart");
        for (unsigned k = 0; k < GROUP; k++) {
            (void)event_putf(&e, "vm", "vm%04u", i + k);
        }
        fact(&e, 1);
    }
    for (unsigned i = 0; i < s->vms; i += 5) {
        struct event e = make(EV_CMD_RULE_ADD, "");
        char nodes[256] = "";

        for (unsigned id = 1 + i % 2; id <= NODES; id += 2) {
            size_t len = strlen(nodes);

            (void)snprintf(nodes + len, sizeof nodes - len, "%s%u", len ? "," : "", id);
        }
        (void)event_put(&e, "kind", "owners");
        (void)event_putf(&e, "vm", "vm%04u", i);
        (void)event_put(&e, "possible", nodes);
        fact(&e, 1);
    }
}

static void add_vms(unsigned vms)
{
    for (unsigned i = 0; i < vms; i++) {
        add_vm(i);
    }
    for (uint32_t id = 1; id <= NODES; id++) {
        inventory(id); /* C1: it does not run there already */
    }
}

/* ---- what is measured ---- */

static void want_all(void)
{
    for (unsigned i = 0; i < s->vms; i++) {
        s->vm[i]->wanted = WANT_RUNNING; /* as after a power cut: they ran, and no operation is under way */
    }
    state_account(s);
}

/* The largest cluster, with every VM waiting to start. */
static void build_cluster(void)
{
    build_nodes(NODES);
    option("starts_per_node", "256");
    option("starts_per_volume", "0"); /* it limits starts by the clock */
    add_vms(VMS);
    add_rules();
    want_all();
}

static void storage_is(node_set online, const char *error)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        s->volume[i]->online = online;
        s->volume[i]->wait = ~online;
        text_copy(s->volume[i]->error, sizeof s->volume[i]->error, error);
    }
}

/* `status` is asked for most when all is down, and the daemon has one thread: an election waits 400 ms. */
static void measure_status(void)
{
    struct view v = {.s = s, .cluster = "bench", .world = w, .quorate = true};
    struct json_object *status;
    double before;

    storage_is(0, "mount: connection timed out");
    before = now_s();
    status = view_status(&v);
    goal("status while 8,000 VMs wait for their storage", since_s(before) * 1e3, "ms", 100);
    json_object_put(status);
    storage_is(w.present, "");
}

static void measure_from_nothing(void)
{
    unsigned decided;
    double spent;

    spent = settle(&decided);
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->claims != 1) {
            fprintf(stderr, "VM %s has no place\n", s->vm[i]->name);
            exit(2);
        }
    }
    goal("decide from nothing: 8,000 VMs placed, all rounds", spent * 1e3, "ms", 250);
    printf("  (%u decisions)\n", decided);
    jobs_end(OBS_RUNNING);
}

/* What `status --changes` asks for; the milliseconds that it takes, with its text. */
static double news(const char *after, char stamp[128], size_t *bytes)
{
    struct view v = {.s = s, .cluster = "bench", .world = w, .quorate = true};
    double before = now_s(), spent;
    struct json_object *o = view_news(&v, after), *value = NULL;

    *bytes = strlen(json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
    (void)json_object_object_get_ex(o, "stamp", &value);
    (void)snprintf(stamp, 128, "%s", json_object_get_string(value));
    json_object_put(o);
    spent = since_s(before) * 1e3;
    return spent;
}

/* A page that shows the cluster must not keep it from its work. */
static void measure_news(void)
{
    char stamp[128], next[128];
    size_t bytes;
    struct event e = make(EV_CMD_VM_SET, s->vm[7]->name);

    goal("status of 8,000 running VMs", news(NULL, stamp, &bytes), "ms", 100);
    printf("  (%zu bytes)\n", bytes);
    goal("status after nothing has changed", news(stamp, next, &bytes), "ms", 0.1);
    (void)event_put(&e, "priority", "low");
    fact(&e, 1);
    goal("status after one VM has changed", news(stamp, next, &bytes), "ms", 10);
    printf("  (%zu bytes)\n", bytes);
}

static void measure_spare(void)
{
    double before = now_s();
    struct spare sp;

    (void)core_spare(s, &w, NULL, 0, &sp);
    goal("how many nodes may be lost", since_s(before) * 1e3, "ms", 20);
    printf("  (%u; with one more %u VMs find no place)\n", sp.nodes, sp.without);
}

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;

    return x < y ? -1 : x > y;
}

/* A guest ends by itself: its node's inventory says so, and the coordinator decides. */
static void measure_change(void)
{
    static double took[CHANGES];
    double sum = 0;

    for (unsigned i = 0; i < CHANGES; i++) {
        struct vm *vm = s->vm[(i * 37) % s->vms];
        struct event e = make(EV_INVENTORY, "");
        unsigned decided;

        e.node = vm->claim[0].node;
        e.index = s->index;
        (void)event_put(&e, vm->uuid, "absent");
        fact(&e, e.node);
        took[i] = settle(&decided); /* one call that decides, one that sees nothing */
        sum += took[i];
        if (decided != 2) {
            fprintf(stderr, "%u decisions about VM %s\n", decided, vm->name);
            exit(2);
        }
        jobs_end(OBS_RUNNING);
    }
    qsort(took, CHANGES, sizeof took[0], by_value);
    goal("decide after one VM's change, mean of 2,000", sum / CHANGES * 1e6, "us", 20);
    printf("  (median %.2f us, p99 %.2f us)\n", took[CHANGES / 2] * 1e6, took[CHANGES * 99 / 100] * 1e6);
}

static struct job *fence_job(void)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        if (s->job[i].kind == JOB_FENCE) {
            return &s->job[i];
        }
    }
    return NULL;
}

/* From the confirmed fence to the last of the node's VMs decided. */
static void measure_crash(void)
{
    double worst = 0, sum = 0;
    unsigned vms = 0;

    for (unsigned i = 0; i < CRASHES; i++) {
        uint32_t id = 2 + i * 3 % (NODES - 1);
        unsigned ignored, on;
        struct job fence;
        double spent;

        w.present &= ~NODE_BIT(id);
        w.ring &= ~NODE_BIT(id);
        spent = settle(&ignored);
        fence = *fence_job();
        (void)state_on(s, id, &on);
        result(&fence, OBS_UNKNOWN);
        spent += settle(&ignored);
        vms += on;
        sum += spent;
        worst = spent > worst ? spent : worst;
        jobs_end(OBS_RUNNING);
        w.present |= NODE_BIT(id);
        w.ring |= NODE_BIT(id);
        node_up(id);
        inventory(id);
        (void)settle(&ignored);
        jobs_end(OBS_UNKNOWN);
    }
    printf("  (%u crashes, %u VMs of a node on average)\n", CRASHES, vms / CRASHES);
    goal("decide after the crash of one node, mean", sum / CRASHES * 1e3, "ms", 5);
    goal("decide after the crash of one node, worst", worst * 1e3, "ms", 5);
}

static void measure_apply(uint64_t facts)
{
    uint32_t node = 1;
    unsigned turn = 0;
    uint64_t next = INVENTORY;

    applying = 0;
    applied_facts = 0;
    /* A VM is stopped by an operator, started again; between, nodes say what they run. */
    while (applied_facts < facts) {
        struct vm *vm = s->vm[(turn++ * 7919) % s->vms];
        struct event e = make(vm->wanted == WANT_RUNNING ? EV_CMD_VM_STOP : EV_CMD_VM_START, vm->name);
        bool stop = vm->wanted == WANT_RUNNING;
        struct job j;

        fact(&e, 1);
        e = make(EV_JOB, vm->name);
        e.num = stop ? JOB_STOP : JOB_START;
        e.node = stop ? vm->claim[0].node : vm->owner;
        e.id = vm->op;
        (void)put(&e);
        j = *state_job(s, vm->job);
        result(&j, stop ? OBS_ABSENT : OBS_RUNNING);
        e = make(EV_OP_END, "");
        e.id = vm->op;
        e.num = OPS_DONE;
        (void)put(&e);
        if (applied_facts >= next) {
            next += INVENTORY;
            inventory(node = node % NODES + 1);
        }
    }
    goal("apply a fact, mean", applying / (double)applied_facts * 1e6, "us", 2);
    printf("  (%llu facts: stop, start, their jobs, results and ends; an inventory each %d)\n",
           (unsigned long long)applied_facts, INVENTORY);
}

static void measure_size(void)
{
    size_t xml = 0;

    for (unsigned i = 0; i < s->vms; i++) {
        xml += malloc_usable_size(s->vm[i]->xml);
    }
    goal("state in memory, domain XML apart", ((double)mallinfo2().uordblks - (double)xml) / (1 << 20), "MiB",
         64);
}

/* A zone with almost half of the nodes is lost, and the others have no capacity for all of its VMs. While its
 * nodes are fenced one by one, capacity is reserved for them, and each round plans the waiting VMs again. */
static void measure_zone_loss(void)
{
    const unsigned usual_mib = host_mib;
    const node_set lost = ~(node_set)0 << (NODES / 2 + 1);
    double worst = 0, worst_idle = 0;
    unsigned ignored;

    host_mib = 512 * 1024;
    build_cluster();
    host_mib = usual_mib;
    (void)settle(&ignored);
    jobs_end(OBS_RUNNING);
    w.present &= ~lost;
    w.ring &= ~lost;
    (void)settle(&ignored);
    if (fence_job() == NULL) {
        fprintf(stderr, "no lost node is fenced\n");
        exit(2);
    }
    while (fence_job() != NULL) {
        struct job fence = *fence_job();
        double spent;

        result(&fence, OBS_UNKNOWN);
        spent = settle(&ignored);
        worst = spent > worst ? spent : worst;
        spent = settle(&ignored);
        worst_idle = spent > worst_idle ? spent : worst_idle;
    }
    goal("one round while 31 lost nodes are fenced, worst", worst_idle * 1e3, "ms", 100);
    printf("  (all rounds after one of them is fenced, worst: %.0f ms)\n", worst * 1e3);
    state_free(s);
}

/* ---- growth ---- */

enum step { ADD, RULE, APPLY, TIMERS, DECIDE, INVENTORIES, NEW_TERM, STEPS };

/* Microseconds per entry since the last call. */
static double apply_us(void)
{
    double us = applying / (double)applied_facts * 1e6;

    applying = 0;
    applied_facts = 0;
    return us;
}

static void ignore(void *ctx, const struct deadline *d)
{
    (void)ctx;
    (void)d;
}

/* With the default starts_per_node, most VMs wait in a queue. */
static void cold_start(double us[STEPS])
{
    unsigned ignored, rounds = 0;
    double deciding, timers = 0;

    want_all();
    deciding = settle(&ignored);
    for (; s->jobs > 0; rounds++) {
        double before;

        for (unsigned i = 0; i < RESULTS && s->jobs > 0; i++) {
            struct job j = s->job[0];

            result(&j, OBS_RUNNING);
        }
        deciding += settle(&ignored);
        before = now_s();
        core_deadlines(s, ignore, NULL);
        timers += since_s(before);
    }
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->claims != 1 || s->vm[i]->op != 0) {
            fprintf(stderr, "VM %s has not started\n", s->vm[i]->name);
            exit(2);
        }
    }
    us[APPLY] = apply_us();
    us[TIMERS] = timers / rounds * 1e6;
    us[DECIDE] = deciding / s->vms * 1e6;
}

static void measure_steps(unsigned vms, double us[STEPS])
{
    struct event open = make(EV_OPEN, "");

    build_nodes(NODES);
    option("starts_per_volume", "0"); /* it limits starts by the clock */
    (void)apply_us();
    add_vms(vms);
    us[ADD] = apply_us();
    add_rules();
    us[RULE] = apply_us();
    cold_start(us);
    for (uint32_t id = 1; id <= NODES; id++) {
        inventory(id);
    }
    us[INVENTORIES] = apply_us() * NODES / vms;
    open.origin = 1;
    open.num = ++term;
    (void)event_put(&open, "boot", s->node[1].boot);
    (void)put(&open);
    for (uint32_t id = 1; id <= NODES; id++) {
        inventory(id);
    }
    us[NEW_TERM] = apply_us() * (NODES + 1) / vms;
    state_free(s);
}

/* Each figure is per unit of work, so it stays the same if the cost is linear. */
static void measure_growth(void)
{
    static const char *const names[STEPS] = {
        [ADD] = "add a VM, per entry",
        [RULE] = "add a rule",
        [APPLY] = "cold start: apply, per entry",
        [TIMERS] = "cold start: list the timers, per round",
        [DECIDE] = "cold start: decide, per VM",
        [INVENTORIES] = "inventories of all nodes, per VM",
        [NEW_TERM] = "a new term and its inventories, per VM",
    };
    double few[STEPS], many[STEPS];

    checks = true;
    measure_steps(VMS / 8, few);
    measure_steps(VMS, many);
    printf("\n%-42s %10s %10s  factor\n", "growth, in microseconds", "1,000 VMs", "8,000 VMs");
    for (unsigned i = 0; i < STEPS; i++) {
        printf("%-42s %10.2f %10.2f  %6.1f\n", names[i], few[i], many[i], many[i] / few[i]);
    }
}

int main(int argc, char **argv)
{
    uint64_t facts = argc == 3 && strcmp(argv[1], "--facts") == 0 ? strtoull(argv[2], NULL, 10) : 1000000;
    const char *wrong;

    (void)mallopt(M_MMAP_THRESHOLD, 1 << 30); /* so that mallinfo2 sees all of it */
    measure_clock();
    build_cluster();
    printf("%d nodes, %u VMs, %u rules, %d volumes\n", NODES, s->vms, s->rules, 4);
    measure_status();
    measure_from_nothing();
    measure_news();
    measure_spare();
    measure_change();
    measure_crash();
    measure_apply(facts);
    measure_size();
    wrong = core_check(s);
    if (wrong != NULL) {
        printf("the state is broken: %s\n", wrong);
    }
    state_free(s);
    measure_zone_loss();
    measure_growth();
    return wrong != NULL ? 2 : goals_missed > 0;
}
