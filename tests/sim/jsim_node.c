/* A node: its daemon from start to crash, and what each step of its journal wants of the world. */
#include "tests/sim/jsim.h"

#include <string.h>

#include "common/rc.h"
#include "journal/internal.h"

/* ------------------------------------------------------------------------------------------ its daemon */

static uint64_t draw64(void)
{
    return draw(UINT64_MAX - 1) + 1;
}

uint64_t node_now(const struct node *n)
{
    return n->clock_base + sim.now * n->clock_ppm / 1000000;
}

static void start(struct node *n)
{
    struct journal_config c = {.node = n->id, .open_data = "boot", .open_len = 4};

    c.seed = draw64();
    c.disk_recovery_ms = 6000;
    c.snapshot_entries = (uint32_t)(8 + draw(64)) + (sim.large ? 300 : 0);
    c.snapshot_entries = sim.snapshot_entries != 0 ? sim.snapshot_entries : c.snapshot_entries;
    c.tail_entries = (uint32_t)(1 + draw(16));
    c.message_bytes = sim.message_bytes;
    for (uint32_t id = 1; id <= sim.n; id++) {
        if (id != n->lacks) {
            c.configured[c.n_configured++] = id;
        }
    }
    c.session = n->session = draw64();
    n->j = journal_new(&c);
    n->up = true;
    n->host_down = n->paused = n->host_paused = false;
    n->commit = 0;
    n->tick_at = n->stands_until = 0;
    n->last_delivery = sim.now;
    n->view_number = n->witness_slowest_ms = 0;
    trace("node %u: starts", n->id);
    net_announce_views(draw(50));
}

/* Reads the disk, as at the start; the core begins at the snapshot. */
static void load(struct node *n)
{
    struct journal_event ev = {.type = JOURNAL_EV_START};
    struct journal_load *s = &n->disk.now;
    struct rd r;

    s->fresh.incarnation = draw64();
    s->fresh.cluster.lo = draw64(); /* one draw a statement: the order is then every compiler's */
    s->fresh.cluster.hi = draw64();
    memset(&n->core, 0, sizeof n->core);
    if (s->incarnation != 0 && s->snapshot.index > 0) {
        rd_init(&r, s->blob, (size_t)s->snapshot.size);
        n->core.applied = rd_u64(&r);
        n->core.state.lo = rd_u64(&r);
        n->core.state.hi = rd_u64(&r);
    }
    n->commit = n->core.applied;
    n->lead_term = 0;
    if (journal_load(n->j, s) != RC_OK) {
        fail("node %u: load", n->id);
        return;
    }
    node_step(n, &ev);
    if (n->up && n->aside_expected) {
        fail("node %u goes on with a store that has lost what it promised or acknowledged (A10)", n->id);
    }
}

void node_boot(struct node *n)
{
    start(n);
    load(n);
    witness_open(n);
    if (sim.witness) {
        push_node(n, ITEM_WITNESS_REPORT, 100);
    }
}

/* The write that was under way is there, or not, or there without its mark. */
static void lose_power(struct node *n)
{
    if (n->write.busy) {
        if (chance(500)) {
            write_apply(n, chance(500));
            check_written(n);
        }
        write_fini(&n->write);
    }
}

void node_crash(struct node *n, bool host)
{
    sim.stats.crashes++;
    trace("node %u: %s dies", n->id, host ? "host" : "daemon");
    lose_power(n);
    journal_free(n->j);
    n->j = NULL;
    n->up = n->paused = n->host_paused = n->fsync_pending = false;
    n->host_down = host;
    n->lead_term = 0;
}

void node_lose_disk(struct node *n, const char *how)
{
    trace("node %u: %s", n->id, how);
    disk_wipe(&n->disk, (enum lost_part)draw(3));
    /* The mark tells that there was a store, a store that is of a cluster that there was a mark. */
    n->aside_expected =
        n->disk.now.mark.incarnation != 0 || (n->disk.now.cluster.lo | n->disk.now.cluster.hi) != 0;
    n->left_behind = n->strange = false;
    sim.stats.amnesia++;
}

/* A10: the disk of another cluster's host. The other members of that one are not here. */
void node_strange_disk(struct node *n)
{
    struct journal_load *s = &n->disk.now;
    struct journal_members *m = &s->snapshot.members;

    trace("node %u: its disk is of another cluster", n->id);
    sim.stats.strange_disks++;
    n->strange = true;
    disk_wipe(&n->disk, LOST_ALL);
    s->cluster.lo = draw64();
    for (m->n = 0; m->n < sim.n; m->n++) {
        m->v[m->n] = (struct journal_member){(uint32_t)m->n + 1, draw64(), 1, JOURNAL_NODE, false};
    }
    s->incarnation = m->v[n->id - 1].incarnation;
    (void)jsnap_base_chain(&s->snapshot.chain, s->cluster, m);
    s->prev.chain = s->snapshot.chain;
    s->promise.term = draw(100);
    s->mark = (struct journal_mark){s->incarnation, s->cluster, s->promise.term, 0, {0}};
    n->aside_expected = false; /* that store is whole, whatever this node's own had lost */
}

void node_resume(struct node *n)
{
    if (!n->paused) {
        return;
    }
    trace("node %u: resumes", n->id);
    n->paused = false;
    n->resume_at = 0;
    if (n->host_paused) {
        n->host_paused = false;
        net_reform(draw(500));
    }
}

bool node_stands(const struct node *n)
{
    return n->paused || sim.now < n->stands_until;
}

struct node *node_coordinator(void)
{
    struct node *found = NULL;

    for (unsigned i = 0; i < sim.n; i++) {
        struct node *n = &sim.nodes[i];

        if (n->up && !node_stands(n) && journal_is_coordinator(n->j) && (found == NULL || chance(500))) {
            found = n; /* there may be two: one of them does not know yet */
        }
    }
    return found;
}

/* ----------------------------------------------------------------------------------- what a step wants */

static void take_snapshot(struct node *n)
{
    static const struct hash zero;
    struct journal_event ev = {.type = JOURNAL_EV_SNAPSHOT_TAKEN};
    struct journal_snapshot s;
    struct buf b = BUF_INIT;
    static uint8_t padding[150000];

    buf_u64(&b, n->core.applied);
    buf_u64(&b, n->core.state.lo);
    buf_u64(&b, n->core.state.hi);
    buf_raw(&b, padding, sim.large || chance(sim.big_permille * 10) ? draw(sizeof padding) : draw(64));
    while (b.len < sim.state_bytes) {
        buf_raw(&b, padding, sizeof padding);
    }
    if (!journal_snapshot_describe(n->j, n->core.applied, &s)) {
        buf_fini(&b);
        return; /* the journal is about to install a newer one */
    }
    check_snapshot(n, &s);
    ev.taken.index = n->core.applied;
    ev.taken.renew_witness = n->core.applied % 4 == 0;
    s.size = ev.taken.size = b.len;
    s.digest = ev.taken.digest = hash_bytes(zero, b.data, b.len);
    disk_snapshot(&n->disk, &s, b.data);
    sim.stats.snapshots++;
    buf_fini(&b);
    node_step(n, &ev);
}

/* How long a write takes, and how it ends. */
static void schedule_write(struct node *n)
{
    struct write *w = &n->write;
    uint64_t delay = draw(sim.write_ms_max + 1);

    w->result = JOURNAL_PERSIST_OK;
    if (sim.now < n->disk.full_until || (!sim.healed && chance(1))) {
        w->result = JOURNAL_PERSIST_FAILED;
        sim.stats.write_failed++;
    } else if (!sim.healed && chance(1) && check_may_lose(n)) {
        w->result = JOURNAL_FSYNC_FAILED;
        n->fsync_pending = true;
        sim.stats.fsync_failed++;
    }
    if (sim.now < n->disk.slow_until) {
        delay += draw(1000);
    }
    if (sim.now < n->disk.hung_until) {
        delay += n->disk.hung_until - sim.now;
        sim.stats.hung++;
    }
    if (sim.stand_ms > 0 &&
        (sim.slow_nodes >> n->id & 1) !=
            0) { /* a new promise is in the second file, too, before anybody hears of it */
        bool promised = w->p.promise.term == n->disk.now.mark.term;

        delay += (sim.stand_ms / 2 + draw(sim.stand_ms)) * (promised ? 1 : 2);
        n->stands_until = sim.disks_block ? sim.now + delay : 0;
    }
    delay += n->disk.write_ms * (w->p.promise.term == n->disk.now.mark.term ? 1 : 2);
    push_node(n, ITEM_WRITTEN, delay);
}

/* Its place is not its own, and that is committed (A9, A10); or was not once, and it has just heard of it. Or
 * it has stored nothing yet, and so cannot tell that who rules there was given up (A16). */
static bool is_removed(const struct node *n)
{
    const struct journal_member *m = jvoters_find(&sim.members, n->id);
    const struct journal_load *l = &n->disk.now;

    return m == NULL || (sim.word_broken && l->n_entries == 0 && l->snapshot.index == 0) ||
           m->incarnation != n->disk.now.incarnation || raft_put_out(m->incarnation);
}

static void set_aside(struct node *n, const char *why)
{
    sim.stats.set_aside++;
    trace("node %u: set aside: %s", n->id, why);
    if (!n->aside_expected && !n->fsync_pending && !n->left_behind &&
        (strstr(why, "removed from the cluster") == NULL || !is_removed(n))) {
        fail("node %u sets a healthy journal aside: %s", n->id, why);
    }
    n->aside_expected = n->fsync_pending = n->left_behind = false;
    write_fini(&n->write);
    disk_wipe(&n->disk, LOST_ALL);
    n->disk.now.lost = true; /* what was set aside is still there to be seen */
    memset(&n->core, 0, sizeof n->core);
    push_node(n, ITEM_RELOAD, draw(50));
}

static void carry_out(struct node *n, const struct journal_action *a)
{
    switch (a->type) {
    case JOURNAL_SEND:
        check_send(n, a->send.data, a->send.len);
        net_multicast(n, a->send.data, a->send.len);
        if (a->send.data[0] == JMSG_STAND && force_is_heard(n) && chance(500)) {
            push((struct item){.at = sim.now + draw(30), .type = ITEM_SIDES});
        }
        break;
    case JOURNAL_PERSIST:
        write_begin(n, &a->persist);
        schedule_write(n);
        break;
    case JOURNAL_COMMIT:
        check_apply(n, a->commit.index);
        break;
    case JOURNAL_TAKE_SNAPSHOT:
        push_node(n, ITEM_SNAPSHOT, draw(3));
        break;
    case JOURNAL_READ_SNAPSHOT:
        push(
            (struct item){.at = sim.large ? 0 : sim.now + draw(4), /* 0: before all else, as the shell does */
                          .type = ITEM_DATA,
                          .node = (unsigned)(n - sim.nodes),
                          .session = n->session,
                          .data = {a->read.index, a->read.offset, a->read.len}});
        break;
    case JOURNAL_WITNESS_IO:
        witness_io(n, a);
        break;
    case JOURNAL_RELOAD:
        sim.stats.reloads++;
        trace("node %u: reload in %u ms", n->id, a->reload.delay_ms);
        push_node(n, ITEM_RELOAD, a->reload.delay_ms);
        break;
    case JOURNAL_SET_ASIDE:
        set_aside(n, a->text);
        break;
    case JOURNAL_RESIGNED:
        sim.stats.resigned++;
        trace("node %u: resigned term %llu: %s", n->id, (unsigned long long)a->role.term, a->text);
        break;
    case JOURNAL_COORDINATOR:
        trace("node %u: coordinator of term %llu", n->id, (unsigned long long)a->role.term);
        break;
    case JOURNAL_OPENED:
        trace("node %u: term %llu is open", n->id, (unsigned long long)a->role.term);
        break;
    case JOURNAL_FOLLOWING:
    case JOURNAL_SEARCHING:
        trace("node %u: %s node %u term %llu %s", n->id,
              a->type == JOURNAL_FOLLOWING ? "follows" : "searches", a->role.node,
              (unsigned long long)a->role.term, a->text);
        break;
    case JOURNAL_CREATED:
        trace("node %u: belongs to the cluster", n->id);
        /* Without a coordinator, it has received the first member list, which predates any eviction. */
        n->left_behind = a->role.node != 0 ? sim.nodes[a->role.node - 1].left_behind : n->given_up;
        break;
    case JOURNAL_ALARM:
        trace("node %u: ALARM %s", n->id, a->text);
        break;
    }
}

static void schedule_tick(struct node *n, uint64_t deadline)
{
    uint64_t local = node_now(n), at = sim.now + 1;

    if (deadline == UINT64_MAX) {
        n->tick_at = 0;
        return;
    }
    if (deadline > local) {
        at = sim.now + (deadline - local) * 1000000 / n->clock_ppm + 1;
    }
    if (n->tick_at == 0 || at < n->tick_at || n->tick_at <= sim.now) {
        n->tick_at = at;
        push((struct item){
            .at = at, .type = ITEM_TICK, .node = (unsigned)(n - sim.nodes), .session = n->session});
    }
}

int node_step(struct node *n, struct journal_event *ev)
{
    struct journal_actions out;
    int rc;

    if (!n->up) {
        return RC_REFUSED; /* it died in the middle of what it did */
    }
    ev->now_ms = node_now(n);
    n->more = ev->more;
    n->had_timed_out = n->j->role == JOURNAL_SEARCH && ev->now_ms >= n->j->fallback_ms;
    journal_set_stand_in(n->j, stand_in_as_told_by_shell());
    rc = journal_step(n->j, ev, &out);
    sim.stats.events++;
    if (ev->type == JOURNAL_EV_FORCE && rc == RC_OK) {
        force_give_up(n, ev);
    }
    if (rc == RC_NO_MEMORY || (rc == RC_USAGE && ev->type != JOURNAL_EV_SNAPSHOT_TAKEN)) {
        fail("node %u: step answers %d", n->id, rc);
        return rc;
    }
    check_step(n, &out);
    for (size_t i = 0; i < out.n && !sim.failed; i++) {
        if (!sim.healed && chance(sim.now < n->fragile_until ? 100 : 0)) {
            sim.stats.cut_short++;
            fault_crash(n); /* between any two effects */
            return rc;
        }
        carry_out(n, &out.v[i]);
        if (out.v[i].type == JOURNAL_COORDINATOR && chance(sim.fragile_permille)) {
            n->fragile_until =
                sim.now + draw(100); /* it dies early in its term, as in figure 8 of the paper */
        }
    }
    check_after(n);
    if (sim.just_forced) {
        force_break_the_word();
    }
    schedule_tick(n, out.deadline_ms);
    return rc;
}

/* ------------------------------------------------------------------------------------ what comes to it */

static void written(struct node *n)
{
    struct journal_event ev = {.type = JOURNAL_EV_PERSISTED};
    struct write *w = &n->write;
    uint64_t before = sim.stats.set_aside;
    struct rd r;

    if (!w->busy) {
        return;
    }
    ev.persisted.seq = w->p.seq;
    ev.persisted.result = w->result;
    if (w->result == JOURNAL_PERSIST_OK || (w->result == JOURNAL_PERSIST_FAILED && chance(200))) {
        write_apply(n, w->result == JOURNAL_PERSIST_OK || chance(500)); /* one cannot know (A4) */
        check_written(n);
    }
    if (w->result == JOURNAL_PERSIST_OK && w->p.install) {
        sim.stats.installs++;
        rd_init(&r, w->blob, (size_t)w->install.size);
        n->core.applied = rd_u64(&r);
        n->core.state.lo = rd_u64(&r);
        n->core.state.hi = rd_u64(&r);
        check_install(n);
    }
    write_fini(w);
    node_step(n, &ev);
    if (ev.persisted.result == JOURNAL_FSYNC_FAILED && n->up && sim.stats.set_aside == before) {
        fail("node %u goes on after a failed fsync (A4)", n->id);
    }
}

static void read_snapshot(struct node *n, const struct item *item)
{
    const struct journal_load *s = &n->disk.now;
    struct journal_event ev = {.type = JOURNAL_EV_SNAPSHOT_DATA};

    ev.data.index = item->data.index;
    ev.data.offset = item->data.offset;
    if (s->snapshot.index == item->data.index && item->data.offset + item->data.len <= s->snapshot.size) {
        ev.data.data = s->blob + item->data.offset;
        ev.data.len = item->data.len;
    }
    node_step(n, &ev);
}

void node_item(struct node *n, struct item *item)
{
    struct journal_event ev = {.type = JOURNAL_EV_TICK};

    switch (item->type) {
    case ITEM_DELIVER:
        ev.type = JOURNAL_EV_MESSAGE;
        ev.message.from = item->message->from;
        ev.message.data = item->message->data;
        ev.message.len = item->message->len;
        ev.more = chance(300);
        node_step(n, &ev);
        if (ev.more && n->up) { /* what waits is written with the next event, which is due */
            schedule_tick(n, 0);
        }
        check_heard(n, &ev);
        break;
    case ITEM_TICK:
        if (n->tick_at == item->at || n->tick_at <= sim.now) {
            n->tick_at = 0;
            ev.tick.quiet_ms = sim.quiet_ms;
            node_step(n, &ev);
        }
        break;
    case ITEM_WRITTEN:
        written(n);
        break;
    case ITEM_VIEW:
        if (item->view.quorum_known) {
            n->view_number = item->view.number > n->view_number ? item->view.number : n->view_number;
        }
        if (item->view.quorum_known || item->view.number > n->view_number) { /* a pause may swap the two */
            net_deliver_view(n, item->view.quorum_known);
        }
        break;
    case ITEM_RELOAD:
        load(n);
        break;
    case ITEM_SNAPSHOT:
        if (n->core.applied > 0) {
            take_snapshot(n);
        }
        break;
    case ITEM_DATA:
        read_snapshot(n, item);
        break;
    case ITEM_WITNESS_REOPEN:
        witness_open(n);
        break;
    case ITEM_WITNESS_REPORT:
        witness_send_report(n);
        break;
    case ITEM_RESUME:
    case ITEM_RESTART:
    case ITEM_CLIENT:
    case ITEM_FAULT:
    case ITEM_DISASTER:
    case ITEM_OPERATOR:
    case ITEM_CREATE:
    case ITEM_LISTS:
    case ITEM_BLACKOUT:
    case ITEM_SIDES:
    case ITEM_REUNITE:
    case ITEM_RETURN:
    case ITEM_WITNESS:
        break;
    }
}
