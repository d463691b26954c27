/*
 * interrupt.c - interrupts recorded journals (record.c) below feature level 10, and continues each with this
 * version, as after an upgrade with all daemons stopped. It uses the player of tests/scenarios.
 *
 *   interrupt JOURNAL...           prints each interruption, and whatever was then rejected or broke a rule
 *   interrupt --trace JOURNAL...   also prints all entries after each interruption
 */
#include <string.h>

#include "../scenarios/rig.h"
#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "journal_file.h"

#define DEADLINES_MAX     8
#define JOBS_FINISHED_MAX 200

static bool traces;

static node_set nodes_in_service(const struct state *s)
{
    node_set nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        nodes |= n != NULL && n->state != NODE_OFFLINE && n->state != NODE_UNCLEAN ? NODE_BIT(id) : 0;
    }
    return nodes;
}

static void start_new_daemon(struct rig *r, const struct node *n)
{
    struct event e;

    r->node[n->id].session = n->session + 1000;
    event_init(&e, EV_NODE_UP);
    e.node = n->id;
    (void)event_put(&e, "name", n->name);
    (void)event_put(&e, "boot", n->boot);
    (void)event_putf(&e, "memory_mib", "%llu", (unsigned long long)n->memory_mib);
    (void)event_putf(&e, "cpus", "%u", n->cpus);
    (void)event_putf(&e, "feature_level", "%d", FEATURE_LEVEL);
    fact(r, &e, e.node);
}

static void restart_cluster(struct rig *r)
{
    char same[] = "same";
    struct event e;

    event_init(&e, EV_OPEN);
    e.origin = r->w.self;
    e.num = ++r->term;
    (void)event_put(&e, "boot", r->s->node[r->w.self].boot);
    put(r, &e);
    for (node_set left = r->w.present; left != 0; left &= left - 1) {
        start_new_daemon(r, &r->s->node[node_set_first(left)]);
    }
    settle(r);
    for (node_set left = r->w.present; left != 0; left &= left - 1) {
        play_inventory(r, node_set_first(left), (char *[]){same}, 1);
    }
    settle(r);
}

/* A job of a new daemon, if there is one. The holder of a test lock waits for the others. */
static const struct job *next_job(const struct rig *r)
{
    const struct job *next = NULL;

    for (unsigned i = 0; i < r->s->jobs; i++) {
        const struct job *j = &r->s->job[i];

        if (!j->orphan && (r->w.present & NODE_BIT(j->node)) != 0 &&
            (next == NULL || next->kind == JOB_LOCK_HOLD)) {
            next = j;
        }
    }
    return next;
}

static void finish_jobs(struct rig *r)
{
    for (unsigned i = 0; i < JOBS_FINISHED_MAX && next_job(r) != NULL; i++) {
        end_job_well(r, next_job(r));
    }
}

static void count_deadline(void *ctx, const struct deadline *d)
{
    *(unsigned *)ctx += d->kind != DL_DEFAULTS;
}

static bool waits_for_deadline(const struct state *s)
{
    unsigned count = 0;

    core_deadlines(s, count_deadline, &count);
    return count > 0;
}

static struct state *copy_state(const struct state *s)
{
    struct buf b = BUF_INIT;
    struct state *copy;

    state_encode(s, &b);
    copy = state_decode(b.data, b.len, NULL);
    buf_fini(&b);
    if (copy == NULL) {
        die("cannot copy", "the state");
    }
    return copy;
}

/* Queries are answered before the level has risen. */
static void explain_everything(const struct rig *r)
{
    struct buf b = BUF_INIT;

    for (unsigned i = 0; i < r->s->vms; i++) {
        (void)core_explain_vm(r->s, &r->w, r->s->vm[i]->name, &b);
    }
    for (node_set left = r->w.members; left != 0; left &= left - 1) {
        (void)core_explain_node(r->s, &r->w, r->s->node[node_set_first(left)].name, &b);
    }
    buf_fini(&b);
}

/* `dead` does not come back, unless it is 0. All jobs succeed. */
static void upgrade(const char *path, const struct state *old, uint32_t dead)
{
    struct rig r = {
        .term = old->term, .index = old->index, .now_ms = old->time_ms, .quiet = !traces, .repeats = true};

    r.w.level = FEATURE_LEVEL;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(old, id);

        r.w.members |= n != NULL && !n->outcast && n->given_up == 0 ? NODE_BIT(id) : 0;
    }
    r.w.present = r.w.connected = r.w.ring =
        r.w.members & nodes_in_service(old) & ~(dead != 0 ? NODE_BIT(dead) : 0);
    if (2 * __builtin_popcountll(r.w.present) <= __builtin_popcountll(r.w.members)) {
        return;
    }
    printf("upgrade of %s after entry %llu, from level %u, without node %u\n", path,
           (unsigned long long)old->index, old->level, dead);
    r.w.self = node_set_first(r.w.present);
    r.s = copy_state(old);
    explain_everything(&r);
    restart_cluster(&r);
    if (r.s->level != FEATURE_LEVEL) {
        printf("      BROKEN: the level stays at %u\n", r.s->level);
    }
    finish_jobs(&r);
    for (unsigned i = 0; i < DEADLINES_MAX && waits_for_deadline(r.s); i++) {
        play_deadline(&r, NULL, 0);
        settle(&r);
        finish_jobs(&r);
    }
    state_free(r.s);
}

/* The player has done this without an entry. */
static void verify_new_fence_device(struct state *s, const struct event *e)
{
    struct fence_device *f = e->kind == EV_CMD_FENCE_ADD ? state_fence(s, e->subject) : NULL;

    if (f != NULL && f->added == s->index && !fence_has_keys(s, f)) {
        f->verified |= f->nodes & fence_nodes_known_running(s);
    }
}

/* Interrupts at each fence, at each job of an operation, and at the end. */
static void interrupt_journal(const char *path)
{
    struct journal_file file;
    struct state *s = state_new();
    uint64_t term, index;
    struct applied out;
    struct event e;

    if (s == NULL) {
        die("out of memory", "");
    }
    journal_file_open(&file, path);
    while (journal_file_next(&file, &term, &index, &e)) {
        core_apply(s, &e, term, index, &out);
        verify_new_fence_device(s, &e);
        if (e.kind == EV_JOB && out.rc == 0 && (e.id != 0 || e.num == JOB_FENCE) && LEGACY_BELOW(s, 10)) {
            upgrade(path, s, 0);
            upgrade(path, s, e.node);
        }
        event_fini(&e);
    }
    if (LEGACY_BELOW(s, 10)) {
        upgrade(path, s, 0);
    }
    journal_file_close(&file);
    state_free(s);
}

int main(int argc, char **argv)
{
    traces = argc > 1 && strcmp(argv[1], "--trace") == 0;
    for (int i = 1 + traces; i < argc; i++) {
        interrupt_journal(argv[i]);
    }
    return 0;
}
