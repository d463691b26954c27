/* The simulated disk witness (A12), which each host reaches by its own path. An I/O takes effect in two
 * parts, at some time between its request and its completion. By then the host may be paused or dead, or may
 * have given up on it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "journal/witness.h"
#include "sim.h"
#include "sim_lease.h"

#define BLOCK  4096
#define SECTOR 512
#define DISKS  3 /* two devices, and a file on the first volume */

static const char *const paths[DISKS] = {"/dev/disk/a", "/dev/disk/b", ("/shared/0/" WITNESS_FILE)};

struct shared_disk {
    uint64_t size;
    uint8_t **block; /* owned, and so is each; NULL: zeros */
};

enum asked { ASKED_OPEN, ASKED_READ, ASKED_WRITE };

struct request {
    struct request *next;
    uint64_t number;
    int host, disk;
    uint64_t session, powers; /* of the daemon and the host that have asked */
    enum asked asked;
    uint64_t offset;
    size_t len, done; /* done: bytes of it that have happened */
    uint8_t *data;    /* owned */
    bool inside;      /* it has not left the host yet, and waits with it */
    bool forgotten;   /* nobody waits for the answer */
    int rc;
};

/* ---------------------------------------------------------------------------------------------------- disks
 */

static void disk_put(struct shared_disk *d, uint64_t offset, const uint8_t *data, size_t len)
{
    for (size_t at = 0; at < len; at += SECTOR) {
        uint64_t where = offset + at;

        if (d->block[where / BLOCK] == NULL) {
            d->block[where / BLOCK] = calloc(1, BLOCK);
        }
        memcpy(d->block[where / BLOCK] + where % BLOCK, data + at, SECTOR);
    }
}

static void disk_get(const struct shared_disk *d, uint64_t offset, uint8_t *data, size_t len)
{
    for (size_t at = 0; at < len; at += SECTOR) {
        const uint8_t *block = d->block[(offset + at) / BLOCK];

        if (block != NULL) {
            memcpy(data + at, block + (offset + at) % BLOCK, SECTOR);
        } else {
            memset(data + at, 0, SECTOR);
        }
    }
}

static void disk_empty(struct shared_disk *d)
{
    for (uint64_t i = 0; i < d->size / BLOCK; i++) {
        free(d->block[i]);
        d->block[i] = NULL;
    }
}

/* Draws from a stream of its own, so that other seeds stay as they were. */
void lun_draw(void)
{
    uint64_t rng = stream(STREAM_CHARACTER, 3), *before = stream_use(&rng);

    sim.witness.wanted = (chance(250) && !options.forced_quorum) || options.witness;
    if (sim.witness.wanted) {
        sim.n = chance(500) ? 2 : chance(500) ? 4 : (int)between(3, 5);
        sim.witness.disk = calloc(DISKS, sizeof *sim.witness.disk);
        for (int i = 0; i < DISKS; i++) {
            sim.witness.disk[i].size = chance(300) ? JOURNAL_WITNESS_MIN : 4 * JOURNAL_WITNESS_MIN;
            sim.witness.disk[i].block = calloc(sim.witness.disk[i].size / BLOCK, sizeof(uint8_t *));
        }
    }
    (void)stream_use(before);
}

/* It is under way no more. */
static void request_take(struct request *r)
{
    struct request **at = &sim.witness.request;

    while (*at != r) {
        at = &(*at)->next;
    }
    *at = r->next;
}

static void request_free(struct request *r)
{
    free(r->data);
    free(r);
}

void lun_fini(void)
{
    for (struct request *r; (r = sim.witness.request) != NULL;) {
        request_take(r);
        request_free(r);
    }
    for (int i = 0; i < DISKS && sim.witness.disk != NULL; i++) {
        disk_empty(&sim.witness.disk[i]);
        free(sim.witness.disk[i].block);
    }
    free(sim.witness.disk);
    sim.witness.disk = NULL;
}

/* --------------------------------------------------------------------------------------------- what is asked
 */

static struct request *request_find(uint64_t number)
{
    struct request *r = sim.witness.request;

    while (r != NULL && r->number != number) {
        r = r->next;
    }
    return r;
}

static uint64_t latency(void)
{
    if (sim.witness.slow_until > sim.now) {
        return between(20 * MS, chance(100) ? 5 * SECOND : 500 * MS);
    }
    return chance(10) ? between(5 * MS, 60 * MS) : between(150, 2 * MS);
}

static bool is_cut_off(const struct host *h)
{
    return sim.witness.broken || h->witness.away_until > sim.now;
}

static struct request *ask(struct host *h, enum asked what, uint64_t offset, const void *data, size_t len)
{
    struct request *r = calloc(1, sizeof *r);

    *r = (struct request){.next = sim.witness.request,
                          .number = ++sim.witness.requests,
                          .host = h->id,
                          .disk = h->witness.disk,
                          .session = h->session,
                          .powers = h->powers,
                          .asked = what,
                          .offset = offset,
                          .len = len,
                          .data = calloc(1, len ? len : 1),
                          .inside = chance(500)};
    if (data != NULL) {
        memcpy(r->data, data, len);
    }
    sim.witness.request = r;
    sim.stats.witness_ios++;
    at(sim.now + h->stall_us + latency(), ITEM_WITNESS, h->id, r->number, 0);
    return r;
}

static int port_open(void *ctx, const char *path, bool device, struct err *err)
{
    struct host *h = ctx;

    (void)err;
    h->witness.disk = -1;
    for (int i = 0; i < DISKS; i++) {
        if (strcmp(path, paths[i]) == 0 && device == (strncmp(path, "/dev/", 5) == 0)) {
            h->witness.disk = i;
        }
    }
    if (h->witness.disk < 0) {
        fail("A12: %s opens '%s', where no witness is", h->name, path);
    } else if (daemon_effect(h)) {
        (void)ask(h, ASKED_OPEN, 0, NULL, 0);
    }
    return 0;
}

static int port_read(void *ctx, uint64_t offset, size_t len)
{
    struct host *h = ctx;

    if (daemon_effect(h)) {
        (void)ask(h, ASKED_READ, offset, NULL, len);
    }
    return 0;
}

static int port_write(void *ctx, uint64_t offset, const void *data, size_t len)
{
    struct host *h = ctx;

    if (daemon_effect(h)) {
        (void)ask(h, ASKED_WRITE, offset, data, len);
    }
    return 0;
}

static void port_close(void *ctx)
{
    struct host *h = ctx;

    h->witness.disk = -1;
    for (struct request *r = sim.witness.request; r != NULL; r = r->next) {
        r->forgotten = r->forgotten || r->host == h->id;
    }
}

struct witness_port lun_port(struct host *h)
{
    return (struct witness_port){sim.witness.wanted ? h : NULL, port_open, port_read, port_write, port_close};
}

/* ------------------------------------------------------------------------------------------------ what
 * happens
 */

/* Another process of that host is at work on the disk: an earlier daemon's, whose write hangs. */
static bool is_taken(const struct request *r)
{
    for (const struct request *o = sim.witness.request; o != NULL; o = o->next) {
        if (o != r && o->host == r->host && o->disk == r->disk && o->asked != ASKED_OPEN) {
            return true;
        }
    }
    return false;
}

static void check_range(const struct request *r)
{
    uint64_t size = sim.witness.disk[r->disk].size;

    if (r->offset % BLOCK != 0 || r->len % BLOCK != 0 || r->len > WITNESS_PIECE ||
        r->offset + r->len > size) {
        fail("A12: %s asks for %zu bytes at %llu of a disk of %llu", sim.hosts[r->host].name, r->len,
             (unsigned long long)r->offset, (unsigned long long)size);
    }
}

/* The first half of it, or what is left. True: that was all. */
static bool do_part(struct request *r)
{
    struct shared_disk *d = &sim.witness.disk[r->disk];
    size_t part = r->len - r->done;

    if (r->done == 0 && (r->len > BLOCK || chance(20))) {
        part = (size_t)draw(r->len / SECTOR) * SECTOR;
    }
    if (r->asked == ASKED_WRITE) {
        disk_put(d, r->offset + r->done, r->data + r->done, part);
    } else {
        disk_get(d, r->offset + r->done, r->data + r->done, part);
    }
    r->done += part;
    return r->done == r->len;
}

static void answer_in(struct request *r, uint64_t us)
{
    at(sim.now + us, ITEM_WITNESS_DONE, r->host, r->number, 0);
}

void lun_happens(struct host *h, uint64_t number)
{
    struct request *r = request_find(number);
    bool cut, same;

    if (r == NULL || sim.failed) {
        return;
    }
    same = h->on && h->powers == r->powers; /* else it is on its way alone */
    if (same && h->paused && r->inside) {
        at(h->resume_at + 1, ITEM_WITNESS, h->id, number, 0);
        return;
    }
    cut = same && is_cut_off(h);
    if (cut && h->witness.hangs && !sim.witness.broken) {
        sim.stats.witness_hangs++;
        at(h->witness.away_until + latency(), ITEM_WITNESS, h->id, number, 0);
        return;
    }
    if (cut || (r->asked == ASKED_WRITE && sim.witness.full_until > sim.now && chance(700))) {
        sim.stats.witness_failed++;
        r->rc = RC_IO;
        if (!cut && chance(500)) {
            (void)do_part(r); /* nobody knows what of it is there */
        }
        answer_in(r, latency());
        return;
    }
    if (r->asked == ASKED_OPEN) {
        r->rc = is_taken(r) ? RC_BUSY : 0;
        answer_in(r, 100);
        return;
    }
    check_range(r);
    if (sim.failed) {
        return;
    }
    sim.stats.witness_late += r->asked == ASKED_WRITE && r->forgotten;
    if (do_part(r)) {
        answer_in(r, latency() / 2);
    } else {
        at(sim.now + latency() / 4, ITEM_WITNESS, h->id, number, 0);
    }
}

void lun_answers(struct host *h, uint64_t number)
{
    struct request *r = request_find(number);
    struct err err = ERR_INIT;

    if (r == NULL) {
        return;
    }
    request_take(r); /* the next one may be asked, or the host die, before this returns */
    if (r->rc != 0) {
        err_set(&err, r->rc, "simulated failure of the witness's disk");
    }
    if (!r->forgotten && r->session == h->session && daemon_enter(h)) {
        if (r->asked == ASKED_OPEN) {
            shell_witness_opened(h->sh, sim.witness.disk[r->disk].size, &err);
        } else {
            keep_replay_notes(h, r->asked == ASKED_READ && r->offset < WIT_AREAS ? r->data : NULL, r->len);
            answers_note_headers(h, r->asked == ASKED_READ && r->offset == 0 ? r->data : NULL, r->len);
            shell_witness_done(h->sh, r->data, &err);
        }
        daemon_left(h);
    }
    request_free(r);
}

/* What had left it still happens, all of it or a part; the rest never does. */
void lun_host_died(struct host *h)
{
    for (struct request *r = sim.witness.request, *next; r != NULL; r = next) {
        next = r->next;
        if (r->host == h->id && r->powers == h->powers) {
            if (r->asked == ASKED_WRITE && !r->inside && r->done == 0 && r->rc == 0) {
                r->done = (size_t)draw(r->len / SECTOR + 1) * SECTOR;
                disk_put(&sim.witness.disk[r->disk], r->offset, r->data, r->done);
            }
            sim.stats.witness_torn += r->asked == ASKED_WRITE && r->done > 0 && r->done < r->len;
            request_take(r);
            request_free(r);
        }
    }
    h->witness.away_until = 0;
    h->witness.disk = -1;
}

/* --------------------------------------------------------------------------------------------------- faults
 */

/* A9: all others keep what they know, so one may forget. */
static bool may_forget(void)
{
    return !sim.store_lost && sim.changes == 0 && !sim.creates && sim.newest_index > 0 && sim.gone == 0 &&
           !member_vote_rests();
}

void lun_fault(void)
{
    struct host *h = &sim.hosts[draw((uint64_t)sim.n)];
    uint64_t kind = draw(100);

    if (!sim.witness.wanted) {
        return;
    }
    if (kind < 55) {
        h->witness.away_until = sim.now + between(50 * MS, chance(700) ? 4 * SECOND : 30 * SECOND);
        h->witness.hangs = chance(600);
        sim.stats.witness_cuts++;
        trace("%s: the way to the witness is cut, and what is asked %s", h->name,
              h->witness.hangs ? "waits" : "fails");
    } else if (kind < 80) {
        sim.witness.slow_until = sim.now + between(SECOND, 15 * SECOND);
        trace("the witness is slow");
    } else if (kind < 92) {
        sim.witness.full_until = sim.now + between(SECOND, 10 * SECOND);
        trace("the witness is full");
    } else if (may_forget()) {
        sim.store_lost = true;
        sim.stats.witness_replaced++;
        trace("the witness is replaced by an empty one");
        for (int i = 0; i < DISKS; i++) {
            disk_empty(&sim.witness.disk[i]);
        }
    }
}

void lun_heal(void)
{
    sim.witness.slow_until = sim.witness.full_until = 0;
    for (int i = 0; i < sim.n; i++) {
        sim.hosts[i].witness.away_until = 0;
    }
    for (struct request *r = sim.witness.request; r != NULL; r = r->next) {
        at(sim.now + latency(), ITEM_WITNESS, r->host, r->number, 0);
    }
}

void lun_break(void)
{
    trace("the witness is broken for good");
    sim.stats.witness_broken++;
    sim.witness.broken = true;
}

/* ------------------------------------------------------------------------------------------------- operator
 */

bool lun_wish(struct event *e, const struct state *st)
{
    int disk = (int)draw(DISKS);

    if (!sim.witness.wanted || st->witness.removing) {
        return false;
    }
    if (st->witness.index != 0) {
        e->kind = EV_CMD_WITNESS_REMOVE;
        return true;
    }
    e->kind = EV_CMD_WITNESS_ADD;
    if (strncmp(paths[disk], "/dev/", 5) == 0) {
        event_put(e, "path", paths[disk]);
    } else {
        snprintf(e->subject, sizeof e->subject, "vol0");
    }
    sim.stats.witness_moves++;
    return true;
}

/* --------------------------------------------------------------------------------------------------- checks
 */

unsigned lun_less(const struct journal_members *m, unsigned *nodes)
{
    unsigned votes = 0;

    *nodes = 0;
    for (size_t i = 0; i < m->n; i++) {
        votes += m->v[i].kind == JOURNAL_NODE ? m->v[i].votes : 0;
        *nodes += m->v[i].kind == JOURNAL_NODE;
    }
    return votes;
}

unsigned lun_votes(const struct host *h)
{
    const struct journal_members *m = journal_members(h->sh->replica.j);
    unsigned votes = 0;

    for (size_t i = 0; i < m->n && journal_witness_favours(h->sh->replica.j); i++) {
        votes += m->v[i].kind == JOURNAL_WITNESS ? m->v[i].votes : 0;
    }
    return votes;
}

/* Half of the nodes, or fewer, have elected somebody. */
bool lun_decided(const struct host *h)
{
    const struct journal_members *m = journal_members(h->sh->replica.j);
    unsigned nodes, votes = lun_less(m, &nodes), here = 0;

    for (size_t i = 0; i < m->n; i++) {
        here += m->v[i].kind == JOURNAL_NODE && sim.hosts[m->v[i].node - 1].net.ring == h->net.ring
                    ? m->v[i].votes
                    : 0;
    }
    return 2 * here <= votes;
}

/* It votes where that helps: while the nodes' votes are even in number. */
bool lun_settled(char *why, size_t size)
{
    for (int i = 0; i < sim.n && !sim.witness.broken; i++) {
        const struct shell *sh = sim.hosts[i].sh;
        const struct journal_members *m;
        unsigned nodes, votes = 0;

        if (sh == NULL || !local_state_is_coordinator(&sh->replica)) {
            continue;
        }
        if (sh->replica.st->witness.removing || local_state_has_member(&sh->replica, JOURNAL_WITNESS_ID) !=
                                                    (sh->replica.st->witness.index != 0)) {
            snprintf(why, size, "A12: the witness is being added or removed");
            return false;
        }
        if (sh->replica.st->witness.index == 0) {
            continue;
        }
        m = journal_members(sh->replica.j);
        for (size_t k = 0; k < m->n; k++) {
            votes += m->v[k].kind == JOURNAL_WITNESS ? m->v[k].votes : 0;
        }
        if ((votes != 0) != (lun_less(m, &nodes) % 2 == 0)) {
            snprintf(why, size, "A12: the witness has %u votes, and the nodes have %u", votes,
                     lun_less(m, &nodes));
            return false;
        }
    }
    return true;
}
