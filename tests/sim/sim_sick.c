/*
 * sim_sick.c - when all has settled, one part of one host fails halfway, and sometimes another host crashes.
 * The healthy hosts must keep their VMs and their power, and must go on deciding (L4).
 *
 * Amid the random faults nothing of that could be demanded, so this is a phase of its own.
 */
#include "sim_sick.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "adapters/corosync/packet_limit.h"
#include "core/shutdown/shutdown.h"
#include "journal/internal.h"

#define PREPARE_US  (12 * SECOND) /* for the new options, and for watchdogs that follow them */
#define OUTLAST_US  (75 * SECOND) /* after the last event; longer than a lease and a watchdog's timeout */
#define PROGRESS_US (30 * SECOND) /* the healthy hosts commit something within the last so long */
#define RECOVERY_US (20 * SECOND) /* the checks go on for this long after the repair */
#define TIMEOUT_MS  30000         /* the default of no_quorum_timeout_ms */
#define NOTICE_US   (45 * SECOND) /* by then the witness votes in place of a slow node (A18) */
#define JUMBO_BYTES 9000
#define LARGE_BYTES 8000

enum step { STEP_NOT, STEP_PREPARES, STEP_RUNS, STEP_RECOVERS, STEP_OVER };

struct part {
    const char *name;
    void (*begin)(void);
    void (*look)(void); /* while it is sick; may be NULL */
    void (*end)(void);  /* may be NULL */
    enum { HOST_IS_HEALTHY, HOST_IS_IN_RING, HOST_IS_CUT_OFF } effect;
};

static struct {
    enum step step;
    uint64_t rng;
    const struct part *part;
    struct host *host, *victim; /* victim: the host that crashes, or NULL */
    node_set healthy;
    bool must_commit;
    uint64_t powers[HOSTS_MAX];
    uint64_t command_at, sick_at, crash_at; /* 0: it has happened, or never will */
    uint64_t until, work_at;                /* of this step; of the operator's next command */
    uint64_t index, committed_at;           /* the newest entry, and when it was first seen */

    uint64_t fsync_us;
    bool disk_hangs;
    unsigned port_bytes, packet_bytes; /* what the bad port passes, or 0; what corosync sends */
    uint64_t blocked_ring, probed_at;  /* its serial; when the daemons will have measured the port */
    struct host *other_end;
    uint64_t merge_at;
} run;

static node_set bit(const struct host *h)
{
    return NODE_BIT(h->id + 1);
}

static struct host *draw_host(node_set among)
{
    for (uint64_t skip = draw((uint64_t)__builtin_popcountll(among)); skip > 0; skip--) {
        among &= among - 1;
    }
    return &sim.hosts[node_set_first(among) - 1];
}

/* ---- the system disk ---- */

static void slow_disk(void)
{
    sim.stats.sick_slow_disks++;
    run.fsync_us = chance(500) ? between(300 * MS, 3 * SECOND) : between(3 * SECOND, 12 * SECOND);
    trace("%s: each fsync takes about %llu ms", run.host->name, (unsigned long long)(run.fsync_us / MS));
}

static void hang_disk(void)
{
    sim.stats.sick_hung_disks++;
    run.disk_hangs = true;
}

static void repair_disk(void)
{
    run.fsync_us = 0;
    run.disk_hangs = false;
}

uint64_t sick_fsync_us(const struct host *h)
{
    if (h != run.host) {
        return 0;
    }
    if (run.disk_hangs) {
        return run.until > sim.now ? run.until - sim.now : 0;
    }
    return run.fsync_us != 0 ? between(run.fsync_us / 2, run.fsync_us * 3 / 2) : 0;
}

/* ---- a switch port that drops large frames ---- */

/* The daemon's own decision, after it has probed the link. */
static void limit_packets(enum packet_verdict verdict, unsigned largest)
{
    const struct packet_link link = {.path = {.verdict = verdict, .mtu = JUMBO_BYTES, .largest = largest},
                                     .answers_pings = true,
                                     .connected = true};
    const struct packet_facts facts = {.knet = true, .knet_mtu = run.packet_bytes, .link = &link, .links = 1};

    run.packet_bytes = packet_limit_choose(&facts);
    trace("corosync sends packets of %u bytes", run.packet_bytes);
}

static void drop_large_frames(void)
{
    sim.stats.sick_ports++;
    limit_packets(PACKETS_PASS, JUMBO_BYTES); /* long ago */
    run.port_bytes = chance(400) ? PACKET_ETHERNET : (unsigned)between(PACKET_MIN, PACKET_SAFE - 1);
    trace("%s: its port passes %u bytes", run.host->name, run.port_bytes);
}

static void unblock_ring(void)
{
    run.blocked_ring = 0;
    net_release_held();
}

static void probe_blocked_ring(void)
{
    if (run.blocked_ring == 0 || sim.now < run.probed_at) {
        return;
    }
    limit_packets(PACKETS_LARGE_LOST, run.port_bytes);
    run.probed_at = sim.now + SECOND;
    if (run.packet_bytes <= run.port_bytes) {
        unblock_ring();
    }
}

static void repair_port(void)
{
    run.port_bytes = 0;
    unblock_ring();
}

/* The token is small and keeps the host in the ring, which repeats the lost packet and delivers no more. */
bool sick_blocks_ring(const struct ring *r, size_t len)
{
    if (run.port_bytes != 0 && run.blocked_ring != r->serial && (r->members & bit(run.host)) != 0 &&
        MIN(len, run.packet_bytes) > run.port_bytes) {
        sim.stats.rings_blocked++;
        trace("a large message blocks the ring");
        run.blocked_ring = r->serial;
        run.probed_at = sim.now + between(SECOND, 5 * SECOND);
    }
    return run.blocked_ring == r->serial;
}

bool sick_stalls_migration(const struct host *source, const struct host *target)
{
    return run.port_bytes != 0 && (source == run.host || target == run.host);
}

/* ---- a link that works in one direction ---- */

static void break_link(void)
{
    sim.stats.sick_links++;
    run.other_end = draw_host(sim.members & ~bit(run.host));
    trace("%s: does not hear %s", run.host->name, run.other_end->name);
}

/* corosync excludes one end for as long as the other one is there. The remaining hosts still hear both, so
 * the ring breaks at each attempt to merge. */
static void exclude_one_end(void)
{
    unsigned component = run.other_end->on ? 1 : 0;

    if (run.host->component != component) {
        run.host->component = component;
        net_changed();
    } else if (component != 0 && run.host->on && sim.now >= run.merge_at) {
        net_disturb(run.other_end);
    } else {
        return;
    }
    run.merge_at = sim.now + sim.ring_us + between(3 * SECOND, 15 * SECOND);
}

static void repair_link(void)
{
    run.host->component = 0;
    net_changed();
}

/* ---- the wall clock ---- */

static void step_clock(void)
{
    clock_step(run.host);
}

static const struct part parts[] = {
    {"slow-disk", slow_disk, NULL, repair_disk, HOST_IS_IN_RING},
    {"hung-disk", hang_disk, NULL, repair_disk, HOST_IS_IN_RING},
    {"large-messages", drop_large_frames, probe_blocked_ring, repair_port, HOST_IS_IN_RING},
    {"one-way-link", break_link, exclude_one_end, repair_link, HOST_IS_CUT_OFF},
    {"clock-step", step_clock, NULL, NULL, HOST_IS_HEALTHY},
};
#define PARTS (sizeof parts / sizeof parts[0])

bool sick_pattern_matches_a_part(const char *pattern)
{
    for (size_t i = 0; i < PARTS; i++) {
        if (fnmatch(pattern, parts[i].name, 0) == 0) {
            return true;
        }
    }
    return false;
}

static const struct part *draw_part(void)
{
    const struct part *part;

    do {
        part = &parts[draw(PARTS)];
    } while (options.sick != NULL && fnmatch(options.sick, part->name, 0) != 0);
    return part;
}

/* ---- who is healthy ---- */

static struct host *coordinator(void)
{
    for (int i = 0; i < sim.n; i++) {
        if (sim.hosts[i].sh != NULL && local_state_is_coordinator(&sim.hosts[i].sh->replica)) {
            return &sim.hosts[i];
        }
    }
    return NULL;
}

static bool is_well(const struct host *h, const struct journal_members *m)
{
    bool has_vote = false;

    for (size_t i = 0; i < m->n; i++) {
        has_vote = has_vote || (m->v[i].node == (uint32_t)h->id + 1 && m->v[i].votes != 0);
    }
    return has_vote && h->sh != NULL && !h->broken && h->sick == SICK_NOT && !h->sh->base.leaving &&
           !(h->dog.armed && host_clock_ms(h) >= h->dog.until_ms);
}

static bool all_are_well(void)
{
    const struct host *lead = coordinator();

    for (node_set left = sim.members; left != 0; left &= left - 1) {
        if (lead == NULL ||
            !is_well(&sim.hosts[node_set_first(left) - 1], journal_members(lead->sh->replica.j))) {
            return false;
        }
    }
    return __builtin_popcountll(sim.members) >= 2 && !sim.flipped && !sim.witness.broken;
}

/*
 * Whether these hosts and the witness are a majority. With an odd number of nodes, the witness gets its vote
 * only by a commit, which a host that is cut off cannot help with. Of two equal parts, it may favor either.
 */
static bool is_majority(node_set healthy)
{
    int all = __builtin_popcountll(sim.members), votes = __builtin_popcountll(healthy);

    if (shell_state(coordinator()->sh)->witness.index == 0) {
        return 2 * votes > all;
    }
    if (run.part->effect == HOST_IS_CUT_OFF) {
        return 2 * votes >= all && votes > 1;
    }
    return 2 * votes + 1 >= all && votes > 0;
}

static struct host *draw_coordinator_or_other(node_set among)
{
    return chance(400) && (among & bit(coordinator())) != 0 ? coordinator() : draw_host(among);
}

/* Returns false if the cluster is too small for the sick part. */
static bool plan(void)
{
    struct host *victim;

    run.host = draw_coordinator_or_other(sim.members);
    victim = draw_coordinator_or_other(sim.members & ~bit(run.host));
    run.healthy = sim.members & ~(run.part->effect == HOST_IS_HEALTHY ? 0 : bit(run.host));
    run.command_at = sim.now + 10 * SECOND;
    run.sick_at = run.command_at + (chance(700) ? draw(300 * MS) : draw(5 * SECOND));
    if (chance(600) && is_majority(run.healthy & ~bit(victim))) {
        run.victim = victim;
        run.healthy &= ~bit(victim);
        run.crash_at =
            chance(400) ? run.sick_at - 2 * SECOND + draw(4 * SECOND) : sim.now + draw(90 * SECOND);
    }
    /* Until the witness has its vote, each commit after the crash needs the sick host. */
    run.must_commit = 2 * __builtin_popcountll(run.healthy) >= __builtin_popcountll(sim.members) ||
                      run.part->end != repair_disk || run.crash_at > run.sick_at + NOTICE_US;
    run.until = MAX(run.sick_at, run.crash_at) + OUTLAST_US + 2 * sim.ring_us;
    for (int i = 0; i < sim.n; i++) {
        run.powers[i] = sim.hosts[i].powers;
        sim.hosts[i].bound = 0; /* S2 follows the new timeout */
    }
    return is_majority(run.healthy);
}

/* ---- the operator ---- */

/* The other phases have the shortest possible timeouts. Nor may a VM be displaced on purpose now. */
static void set_default_options(void)
{
    struct event e;

    event_init(&e, EV_CMD_OPTION_SET);
    event_putf(&e, "no_quorum_timeout_ms", "%llu", (unsigned long long)MAX(TIMEOUT_MS, 4 * sim.ring_us / MS));
    event_put(&e, "restart_grace_ms", "15000");
    event_put(&e, "make_room", "ask");
    operator_asks(coordinator(), &e);
}

/* Entries keep the disks busy, and some are as large as a VM's definition. */
static void work(void)
{
    static char text[LARGE_BYTES];
    struct event e;

    run.work_at = sim.now + between(200 * MS, 6 * SECOND);
    if (chance(250)) {
        event_init(&e, EV_CMD_VM_MIGRATE);
        snprintf(e.subject, sizeof e.subject, "%s", sim.vm[draw((uint64_t)sim.vms)].name);
        event_put(&e, "mode", "live");
    } else {
        event_init(&e, EV_CMD_OPTION_SET);
        event_put(&e, "starts_per_node", chance(500) ? "4" : "5");
    }
    if (e.kind == EV_CMD_OPTION_SET && chance(300)) {
        memset(text, 'x', sizeof text - 1);
        event_set_text(&e, text);
    }
    operator_asks(draw_host(run.healthy), &e);
}

/* ---- checks ---- */

static const struct state *newest_healthy_state(void)
{
    const struct state *newest = NULL;

    for (node_set left = run.healthy; left != 0; left &= left - 1) {
        const struct shell *sh = sim.hosts[node_set_first(left) - 1].sh;

        if (sh != NULL && (newest == NULL || shell_state(sh)->index > newest->index)) {
            newest = shell_state(sh);
        }
    }
    return newest;
}

static void fail_for(const struct host *h, const char *what, const char *object)
{
    fail("L4: %s on %s%s%s: healthy %s %s%s", run.part->name, run.host->name,
         run.victim != NULL ? " and a crash of " : "", run.victim != NULL ? run.victim->name : "", h->name,
         what, object);
}

static bool is_checked(void)
{
    return run.step == STEP_RUNS || run.step == STEP_RECOVERS;
}

void sick_check_agent(const struct agent *a)
{
    const struct host *h = &sim.hosts[a->host];

    if (!is_checked() || (run.healthy & bit(h)) == 0 || (a->act != ACT_STOP && a->act != ACT_PAUSE) ||
        sim.vm[a->vm].q[h->id] != Q_RUNNING) {
        return;
    }
    if (agent_self_stop(a) || !shutdown_is_active(shell_state(h->sh))) {
        fail_for(h, a->act == ACT_STOP ? "stops " : "pauses ", sim.vm[a->vm].name);
    }
}

static void check_healthy_hosts(const struct state *st)
{
    for (node_set left = run.healthy; left != 0; left &= left - 1) {
        const struct host *h = &sim.hosts[node_set_first(left) - 1];

        if (!h->on || h->powers != run.powers[h->id]) {
            fail_for(h, "is fenced or reset", "");
        } else if (st != NULL && st->node[h->id + 1].state != NODE_ONLINE) {
            fail_for(h, "is ", node_state_key(st, &st->node[h->id + 1]));
        }
    }
}

static void check_progress(const struct state *st)
{
    const struct host *h = &sim.hosts[node_set_first(run.healthy) - 1];

    if (!run.must_commit) {
        return;
    }
    if (sim.now > run.committed_at + PROGRESS_US) {
        fail_for(h, "commits nothing", "");
    } else if (run.victim != NULL && run.victim->away && st->node[run.victim->id + 1].state == NODE_ONLINE) {
        fail_for(h, "has not recorded the loss of ", run.victim->name);
    }
}

/* ---- the phase ---- */

void sick_init(void)
{
    memset(&run, 0, sizeof run);
    run.rng = stream(STREAM_CHARACTER, 134);
    clock_init();
}

bool sick_has_begun(void)
{
    return run.step != STEP_NOT;
}

bool sick_begins(void)
{
    uint64_t *before = stream_use(&run.rng);
    bool begins = !sick_has_begun() && (chance(500) || options.sick != NULL) && all_are_well();

    if (begins) {
        sim.phase = PHASE_SICK;
        run.step = STEP_PREPARES;
        run.until = sim.now + PREPARE_US;
        run.part = draw_part();
        set_default_options();
        if (run.part->begin == step_clock) {
            clock_prepare(coordinator());
        }
    }
    stream_use(before);
    return begins;
}

static void end_phase(void)
{
    run.step = STEP_OVER;
    sim.phase = PHASE_LIVENESS;
    sim.healed_at = sim.now;
}

static void repair(void)
{
    trace("%s: is repaired", run.host->name);
    if (run.part->end != NULL) {
        run.part->end();
    }
    if (run.victim != NULL) {
        run.victim->comes_at = sim.now;
    }
    run.step = STEP_RECOVERS;
    run.until = sim.now + RECOVERY_US;
}

static bool is_due(uint64_t *at)
{
    bool due = *at != 0 && sim.now >= *at;

    *at = due ? 0 : *at;
    return due;
}

static void play(void)
{
    if (is_due(&run.command_at)) {
        clock_send_command(draw_host(run.healthy));
    }
    if (is_due(&run.sick_at)) {
        trace("%s: falls sick: %s", run.host->name, run.part->name);
        run.part->begin();
    }
    if (run.sick_at == 0 && run.part->look != NULL) {
        run.part->look();
    }
    if (is_due(&run.crash_at)) {
        sim.stats.sick_with_crash++;
        run.victim->away = chance(700);
        run.victim->comes_at = UINT64_MAX;
        host_crash(run.victim);
    }
    if (sim.now >= run.work_at) {
        work();
    }
}

static void advance(void)
{
    const struct state *st = newest_healthy_state();

    if (st != NULL && st->shutdown.phase == SHUTDOWN_POWER_OFF) {
        repair();
        end_phase();
        return;
    }
    check_healthy_hosts(st);
    if (st == NULL) {
        return;
    }
    clock_check_state(st);
    run.committed_at = st->index != run.index ? sim.now : run.committed_at;
    run.index = st->index;
    if (run.step == STEP_RUNS && sim.now < run.until) {
        play();
    } else if (run.step == STEP_RUNS) {
        check_progress(st);
        repair();
    } else if (sim.now >= run.until) {
        end_phase();
    }
}

void sick_look(void)
{
    uint64_t *before = stream_use(&run.rng);

    if (is_checked()) {
        advance();
    } else if (run.step == STEP_PREPARES && sim.now >= run.until) {
        run.step = STEP_RUNS;
        if (!all_are_well() || !plan()) {
            end_phase();
        }
    }
    stream_use(before);
}
