/*
 * witness_poll.c - parses a poll of the disk witness's label and headers, and checks that the disk is the one
 * and only witness (A12).
 *
 * A storage snapshot, a replica or a disk that was rolled back has the right label, but lacks later headers.
 * Each node therefore remembers the number of its last header, stores it with each journal write, and reports
 * it to the others. A disk with a lower number is outdated. A node neither counts such a disk nor writes to
 * it, which preserves the evidence. The coordinator then gives its own disk a new incarnation. That
 * invalidates all copies, and the member list remembers it.
 */
#include "journal/internal.h"

#include <string.h>

/* ---- the label ---- */

/* Returns false if the disk has no usable label. */
static bool parse_label(struct journal *j, const uint8_t *data, struct wit_label *l)
{
    struct jwitness *w = &j->wit;
    bool is_label = wit_decode_label(data, l);

    w->strange = is_label ? !journal_uuid_eq(l->cluster, j->cluster) : wit_block_has_foreign_data(data);
    if (w->strange) {
        return wit_fail(j, "%s",
                        is_label ? "the disk is the witness of another cluster"
                                 : "the disk contains data that is not a clusterd witness");
    }
    if (is_label && WIT_AREAS + 2 * l->half * l->slots > w->size) {
        return wit_fail(j, "the witness disk has shrunk since it was initialized");
    }
    return is_label && l->slots >= wit_highest_node_id(j);
}

static void read_label(struct journal *j, const uint8_t *data)
{
    struct jwitness *w = &j->wit;
    struct wit_label l;

    if (!parse_label(j, data, &l)) {
        memset(&l, 0, sizeof l);
    }
    if (l.incarnation != w->label.incarnation) {
        jwitness_discard_copy(j);
        memset(w->peer, 0, (WIT_NODES + 1) * sizeof *w->peer);
        memset(&w->own, 0, sizeof w->own);
    }
    w->label = l;
}

/* The disk must be the member, or have been initialized by this coordinator. Any other label might be an old
 * copy's. */
static bool check_incarnation(struct journal *j)
{
    const struct jwitness *w = &j->wit;

    if (wit_disk_is_current_member(j) || wit_disk_is_joining(j)) {
        return true;
    }
    if (w->why[0] != '\0' || !jvoters_has_vote(j, JOURNAL_WITNESS_ID)) {
        wit_mark_absent(j);
        return false;
    }
    return wit_fail(j,
                    "the disk is not the cluster's current witness: it is an outdated copy, or was replaced");
}

/* ---- the headers ---- */

static void read_headers(struct journal *j, const uint8_t *data)
{
    struct jwitness *w = &j->wit;

    for (uint32_t id = 1; id <= w->label.slots; id++) {
        struct wit_peer *p = &w->peer[id];
        struct wit_head h;

        p->state = wit_decode_slot(data + wit_header_offset(id, 0), &w->label, id, &h, &p->previous_beat);
        wit_track_heartbeat(j, p, &h);
        if (h.beat != p->head.beat) {
            p->unreadable = (struct wit_position){0, 0};
        }
        p->head = h;
    }
}

uint32_t wit_node_with_damaged_headers(const struct jwitness *w)
{
    for (uint32_t id = 1; id <= w->label.slots; id++) {
        if (w->peer[id].state == WIT_SLOT_UNKNOWN) {
            return id;
        }
    }
    return 0;
}

/* A write usually precedes the poll, so lost writes may show only in the older of the two blocks. That block
 * can also hold a failed write that has landed late. */
static bool lacks_own_header(const struct journal *j)
{
    const struct jwitness *w = &j->wit;
    const struct wit_peer *p = &w->peer[j->config.node];
    bool is_late_write = w->abandoned_beat != 0 && p->previous_beat == w->abandoned_beat;

    return (w->mark.incarnation == w->label.incarnation && p->head.beat < w->mark.beat) ||
           (p->previous_beat + 1 < p->head.beat && !is_late_write);
}

static uint32_t node_with_missing_header(const struct journal *j)
{
    for (uint32_t id = 1; id <= j->wit.label.slots; id++) {
        const struct wit_peer *p = &j->wit.peer[id];

        if (p->state != WIT_SLOT_UNKNOWN &&
            (id == j->config.node ? lacks_own_header(j) : p->head.beat < p->expected_beat)) {
            return id;
        }
    }
    return 0;
}

bool wit_parse_poll(struct journal *j, const uint8_t *data)
{
    struct jwitness *w = &j->wit;
    const struct wit_peer *own = &w->peer[j->config.node];
    uint32_t missing;

    w->why[0] = '\0';
    w->own.node = 0;
    w->needs_repair = false;
    read_label(j, data);
    if (w->looked_at < w->label.slots) {
        w->look_due = true; /* A12: the read began before the label was known, and missed some headers */
        wit_mark_absent(j);
        return false;
    }
    if (!check_incarnation(j)) {
        return false;
    }
    read_headers(j, data);
    missing = node_with_missing_header(j);
    w->needs_repair = missing != 0 || wit_node_with_damaged_headers(w) != 0;
    if (missing != 0) {
        return wit_fail(j,
                        "the witness disk lacks data that node %u wrote to it: it is a copy, such as a "
                        "storage snapshot, or has lost writes",
                        (unsigned)missing);
    }
    if (own->state != WIT_SLOT_UNKNOWN) {
        w->own = own->head;
        w->own.node = j->config.node;
    }
    return true;
}

/* ---- reports between the nodes ---- */

struct journal_witness_report journal_witness_own_report(const struct journal *j)
{
    const struct jwitness *w = &j->wit;
    struct journal_witness_report r = {.mark = w->mark, .needs_repair = w->needs_repair};

    if (w->needs_repair && w->mark.incarnation != w->label.incarnation) {
        r.mark = (struct journal_witness_mark){w->label.incarnation, 0};
    }
    return r;
}

void journal_witness_receive_report(struct journal *j, uint32_t node, const struct journal_witness_report *r)
{
    struct jwitness *w = &j->wit;

    if (node != j->config.node && node <= w->label.slots && wit_disk_is_current_member(j) &&
        r->mark.incarnation == w->label.incarnation) {
        w->peer[node].report = *r;
    }
}

bool wit_repair_is_wanted(const struct jwitness *w)
{
    for (uint32_t id = 1; id <= w->label.slots; id++) {
        if (w->peer[id].report.needs_repair) {
            return true;
        }
    }
    return w->needs_repair;
}
