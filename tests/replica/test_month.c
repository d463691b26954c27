/* The test runs the scheduler of VM disk replication for a simulated month. During that month, VMs migrate,
 * stop and start, the replication service restarts, and the network between the sites fails. The replicas
 * must catch up after each of these events. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "replica/send/schedule.h"

#define NODES  2
#define VMS    5
#define TICK   10000
#define MINUTE 60000
#define HOUR   (60 * MINUTE)
#define MONTH  (30ll * 24 * HOUR)
#define COPY   (20 * MINUTE) /* everything is read and compared */
#define CYCLE  15000
#define CALM   (COPY + 10 * MINUTE) /* nothing has happened for so long: all is as it should be */

/* A VM writes all the time, so what it has written is a time. */
struct guest {
    struct work_vm is;
    unsigned node;
    bool marked;     /* QEMU has counted what was written since `there` */
    int64_t there;   /* all until then is at the other site */
    int64_t stopped; /* … while it is off; then it writes nothing */
    int64_t touched; /* it moved, was started or stopped, or its node's replicator was started anew */
    char told[12];
};

struct running { /* a cycle */
    bool runs, copies;
    int64_t begin, ends;
};

static struct guest guest[VMS];
static struct schedule schedule[NODES];
static struct running running[NODES][VMS];
static bool cut;
static int64_t now, line_changed;
static unsigned seed = 1, done, lost, cuts, moves;

/* About once in so many ms. */
static bool happens(int64_t each)
{
    return rand_r(&seed) % (int)(each / TICK) == 0;
}

static unsigned number(const char *uuid)
{
    return (unsigned)(uuid[0] - '0');
}

/* ---- what happens ---- */

static void move(struct guest *g)
{
    g->node = !g->node;
    g->marked = false; /* a raw image's marks stay behind */
    g->touched = now;
    moves++;
}

static void start_or_stop(struct guest *g)
{
    g->is.running = g->is.off;
    g->is.off = !g->is.running;
    g->is.changed++;
    g->marked = false;
    g->stopped = g->touched = now;
}

static void start_anew(unsigned node)
{
    schedule_fini(&schedule[node]);
    memset(running[node], 0, sizeof running[node]);
    for (unsigned i = 0; i < VMS; i++) {
        guest[i].touched = guest[i].node == node ? now : guest[i].touched;
    }
}

static void disturb(void)
{
    if (happens(cut ? 2 * HOUR : 20 * HOUR)) {
        cut = !cut;
        cuts += cut;
        line_changed = now;
    }
    for (unsigned i = 0; i < VMS; i++) {
        if (happens(30 * HOUR)) {
            move(&guest[i]);
        }
        if (happens(guest[i].is.off ? 3 * HOUR : 60 * HOUR)) {
            start_or_stop(&guest[i]);
        }
    }
    for (unsigned node = 0; node < NODES; node++) {
        if (happens(50 * HOUR)) {
            start_anew(node);
        }
    }
}

/* ---- a node's replicator ---- */

static void begin(unsigned node, struct schedule_entry *t)
{
    unsigned i = number(t->uuid);
    struct running *r = &running[node][i];

    assert_false(r->runs);
    r->runs = t->runs = true;
    r->copies = t->copies = !guest[i].marked && !cut; /* else it ends before */
    r->begin = now;
    r->ends = now + (r->copies ? COPY : CYCLE);
    t->sync = guest[i].is.sync;
    t->changed = guest[i].is.changed;
}

static int result(struct guest *g, unsigned node, const struct running *r, struct err *e)
{
    if (g->node != node || g->touched > r->begin) {
        return err_set(e, RC_NOT_FOUND, "it does not run here");
    }
    if (cut || line_changed > r->begin) {
        return err_set(e, RC_UNREACHABLE, "the line is cut");
    }
    assert_true(r->begin > g->there);
    g->there = r->begin;
    g->marked = true;
    return RC_OK;
}

static void end(unsigned node, const struct work *w)
{
    for (unsigned i = 0; i < VMS; i++) {
        struct running *r = &running[node][i];
        struct schedule_entry *t = schedule_find_entry(&schedule[node], guest[i].is.uuid);
        struct err e = ERR_INIT;
        int rc;

        if (r->runs && r->ends <= now) {
            assert_non_null(t);
            r->runs = false;
            rc = result(&guest[i], node, r, &e);
            *(rc == RC_OK ? &done : &lost) += 1;
            schedule_record_cycle_result(t, schedule_find_vm_in_work_list(w, t->uuid), rc, &e,
                                         rc == RC_OK ? now - guest[i].there : -1, r->begin, now);
        }
    }
}

static void report_health(unsigned node, const struct work *w)
{
    for (unsigned i = 0; i < schedule[node].turns; i++) {
        struct schedule_entry *t = &schedule[node].turn[i];
        const struct work_vm *vm = schedule_find_vm_in_work_list(w, t->uuid);

        if (vm != NULL && schedule_update_replica_health(t, vm, now)) {
            (void)snprintf(t->told_state, sizeof t->told_state, "%s", t->state);
            (void)snprintf(t->told_text, sizeof t->told_text, "%s", t->text);
            (void)snprintf(guest[number(t->uuid)].told, sizeof guest->told, "%s", t->state);
        }
    }
}

static void refresh_schedule(unsigned node)
{
    static struct work_vm here[VMS];
    static struct work w = {.vm = here};
    struct schedule_entry *t;

    w.vms = 0;
    for (unsigned i = 0; i < VMS; i++) {
        if (guest[i].node == node) {
            here[w.vms++] = guest[i].is;
        }
    }
    assert_int_equal(schedule_sync_with_work_list(&schedule[node], &w, now), RC_OK);
    end(node, &w);
    while ((t = schedule_pick_next_due_vm(&schedule[node], &w, now)) != NULL) {
        begin(node, t);
    }
    report_health(node, &w);
}

/* ---- what has to hold ---- */

static void check(const struct guest *g)
{
    int64_t quiet = now - (g->touched > line_changed ? g->touched : line_changed);
    int64_t late = 3 * (int64_t)g->is.every_ms + MINUTE;
    const char *expected = cut && (g->is.running || g->there < g->stopped) ? "behind" : "ok";

    if (quiet < CALM + late) {
        return;
    }
    if (!cut && g->is.off) {
        assert_true(g->there >= g->stopped);
    } else if (!cut) {
        assert_true(now - g->there <= g->is.every_ms + CYCLE + 3 * TICK);
    }
    if (strcmp(g->told, expected) != 0) {
        fail_msg("%s at %lld min: '%s' instead of '%s'", g->is.uuid, (long long)now / MINUTE, g->told,
                 expected);
    }
}

static void replicas_catch_up_after_vm_moves_service_restarts_and_link_failures(void **state)
{
    static const uint32_t every[] = {30000, 5 * MINUTE, 15 * MINUTE};

    (void)state;
    for (unsigned i = 0; i < VMS; i++) {
        (void)snprintf(guest[i].is.uuid, sizeof guest[i].is.uuid, "%u-uuid", i);
        guest[i].is.running = true;
        guest[i].is.every_ms = every[i % 3];
        guest[i].node = i % NODES;
    }
    for (now = TICK; now < MONTH; now += TICK) {
        disturb();
        for (unsigned node = 0; node < NODES; node++) {
            refresh_schedule(node);
        }
        for (unsigned i = 0; i < VMS; i++) {
            check(&guest[i]);
        }
    }
    print_message("%u cycles, %u in vain, %u cuts, %u moves\n", done, lost, cuts, moves);
    assert_true(done > 100000 && lost > 100 && cuts > 10 && moves > 50);
    for (unsigned node = 0; node < NODES; node++) {
        schedule_fini(&schedule[node]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replicas_catch_up_after_vm_moves_service_restarts_and_link_failures)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
