#include "shell/consensus/trail_availability.h"

#include <string.h>

#include "common/guest_failure.h"
#include "common/units.h"
#include "core/decide/decide.h"
#include "core/state_edit.h"
#include "shell/consensus/vm_availability.h"

#define CURRENT_MS 60000 /* at most this much more is unknown after all hosts have lost power */
#define RETRY_MS   10000
#define ALL_TRACKS (TRACK_BIT(TRACKS) - 1)

/* What the record has last been told about a VM. */
struct told {
    uint64_t name, tags; /* hashes */
    enum availability_state state;
    enum downtime_cause cause;
    uint32_t node;        /* where it last ran */
    uint64_t lost_claim;  /* its claim on a lost node, until the VM is known to run or not */
    uint64_t measured_op; /* the last live migration whose downtime was noted */
    int64_t backup_ms;
    struct copy_age replica;
};

/* The notes of one entry, or of a baseline. */
struct batch {
    struct trail_availability *t;
    const struct state *s;
    const struct event *e; /* NULL for a baseline */
    const struct trail_vms *vms;
    GArray *notes;
};

static struct availability_note *add_note(struct batch *b)
{
    g_array_set_size(b->notes, b->notes->len + 1);
    return &g_array_index(b->notes, struct availability_note, b->notes->len - 1);
}

static GArray *new_notes(void)
{
    return g_array_new(FALSE, TRUE, sizeof(struct availability_note));
}

static void send_notes(struct trail_availability *t, const struct base *base, GArray *notes)
{
    t->has_failed =
        base->p.store.availability_add(base->p.store.ctx, (const void *)notes->data, notes->len) != 0;
    if (t->has_failed) {
        g_clear_pointer(&t->known, g_hash_table_unref);
    }
    g_array_unref(notes);
}

void trail_availability_reset(struct trail_availability *t)
{
    g_clear_pointer(&t->known, g_hash_table_unref);
    *t = (struct trail_availability){};
}

/* ---- what only the entry shows ---- */

/* The state says only that the VM is not running, or is booting. */
static void add_cause_from_entry(const struct batch *b, const struct vm *vm, struct vm_verdict *verdict)
{
    const enum downtime_cause cause = trail_vms_get_unplanned_stop(b->vms, b->s, vm);

    if (cause != DOWNTIME_NONE &&
        (verdict->state == AVAILABILITY_PLANNED || verdict->cause == DOWNTIME_START)) {
        verdict->cause = cause;
        verdict->detail = b->e->kind == EV_VM_ENDED ? b->e->text : NULL;
    } else if (verdict->state == AVAILABILITY_PLANNED && b->e->kind == EV_GUEST_FAILURE &&
               strcmp(b->e->subject, vm->name) == 0) {
        verdict->cause = DOWNTIME_CRASHED;
        verdict->detail = guest_failure_text(b->e->num);
    } else if (verdict->state == AVAILABILITY_PLANNED && b->e->kind == EV_JOB_RESULT && b->e->num != 0 &&
               vm->claims == 0 && vm->changed == b->s->index) {
        verdict->cause = DOWNTIME_START;
        verdict->detail = b->e->text;
    } else {
        return;
    }
    verdict->state = AVAILABILITY_UNPLANNED;
}

static int64_t find_ago_ms(const struct batch *b, const struct vm_verdict *verdict)
{
    if (b->e == NULL) {
        return 0;
    }
    if (verdict->cause == DOWNTIME_NODE && b->e->kind == EV_NODE_LOST) {
        return (int64_t)MIN(event_get_u64(b->e, "silent_ms", 0), INT32_MAX); /* since the last contact */
    }
    if (verdict->cause == DOWNTIME_QUORUM && b->t->silence.end_ms != 0 &&
        b->s->time_ms - b->t->silence.end_ms < CURRENT_MS) {
        return MAX(b->s->time_ms - b->t->silence.end_ms, 0); /* it was already down when quorum returned */
    }
    return verdict->detection_ms;
}

/* ---- samples ---- */

static struct availability_sample *add_sample(struct batch *b, const char *uuid, unsigned tracks)
{
    struct availability_note *note = add_note(b);

    note->kind = NOTE_VM;
    note->vm.tracks = tracks;
    text_copy(note->vm.uuid, sizeof note->vm.uuid, uuid);
    return &note->vm;
}

static struct availability_sample *add_state(struct batch *b, const struct vm *vm,
                                             const struct vm_verdict *verdict, uint32_t node)
{
    struct availability_sample *sample = add_sample(b, vm->uuid, TRACK_BIT(TRACK_STATE));

    sample->state = verdict->state;
    sample->cause = verdict->cause;
    sample->ago_ms = find_ago_ms(b, verdict);
    text_copy(sample->node, sizeof sample->node, b->s->node[node].name);
    text_copy(sample->detail, sizeof sample->detail, verdict->detail != NULL ? verdict->detail : "");
    return sample;
}

/* The journal does not see a live migration's short pause, but has its length afterwards. */
static void note_live_migration(struct batch *b, const struct vm *vm, struct told *told)
{
    const struct op *o = vm->op != 0 ? state_op(b->s, vm->op) : NULL;
    struct vm_verdict pause = {.state = AVAILABILITY_PLANNED, .cause = DOWNTIME_MIGRATION};

    if (o == NULL || o->kind == OP_QUICK || o->stood_ms == 0 || told->measured_op == o->id) {
        return;
    }
    told->measured_op = o->id;
    if (b->e != NULL && told->state == AVAILABILITY_UP) {
        pause.detection_ms = o->stood_ms;
        (void)add_state(b, vm, &pause, o->from);
        told->state = pause.state;
        told->cause = pause.cause;
    }
}

/* Returns whether the VM turns out to have kept running on a node that was lost. */
static bool follow_lost_claim(struct told *told, const struct vm_verdict *verdict)
{
    const uint64_t claim = verdict->claim != NULL ? verdict->claim->index : 0, lost = told->lost_claim;

    if (verdict->state == AVAILABILITY_UNKNOWN) {
        return false;
    }
    told->lost_claim = verdict->cause == DOWNTIME_NODE ? claim : 0;
    return lost != 0 && lost == claim && verdict->state == AVAILABILITY_UP;
}

static void note_state(struct batch *b, const struct vm *vm, struct told *told, bool is_new)
{
    struct vm_verdict verdict = vm_availability_judge(b->s, vm);
    const struct vm_verdict never_run = {.state = AVAILABILITY_OFF};
    const bool has_survived = follow_lost_claim(told, &verdict);

    told->node = verdict.claim != NULL ? verdict.claim->node : told->node;
    if (b->e != NULL) {
        add_cause_from_entry(b, vm, &verdict);
    }
    if (is_new && (b->e != NULL || verdict.state == AVAILABILITY_OFF)) {
        (void)add_state(b, vm, &never_run, 0);
    } else if (is_new && verdict.cause == DOWNTIME_RESTART) { /* a baseline does not know why it is down */
        (void)add_state(b, vm, &(struct vm_verdict){.state = AVAILABILITY_UNPLANNED}, told->node);
    }
    if (is_new || verdict.state != told->state || verdict.cause != told->cause) {
        add_state(b, vm, &verdict, told->node)->has_survived = has_survived;
    }
    told->state = verdict.state;
    told->cause = verdict.cause;
}

static void note_name_and_copies(struct batch *b, const struct vm *vm, struct told *told, unsigned tracks)
{
    const uint64_t name = name_hash(vm->name), tags = name_hash(vm->set.tags);
    const int64_t backup_ms = vm_availability_backup_time(vm);
    const struct copy_age replica = vm_availability_replica_age(b->s, vm);
    struct availability_sample *sample;

    tracks |= name != told->name || tags != told->tags ? TRACK_BIT(TRACK_NAME) : 0;
    tracks |= backup_ms != told->backup_ms ? TRACK_BIT(TRACK_BACKUP) : 0;
    if (replica.trend != told->replica.trend ||
        (replica.trend == COPY_CURRENT && replica.ms != told->replica.ms)) {
        tracks |= TRACK_BIT(TRACK_REPLICA);
    }
    if (tracks == 0) {
        return;
    }
    sample = add_sample(b, vm->uuid, tracks);
    text_copy(sample->name, sizeof sample->name, vm->name);
    text_copy(sample->tags, sizeof sample->tags, vm->set.tags);
    sample->backup =
        (struct copy_age){backup_ms != 0 ? COPY_AGING : COPY_NONE, MAX(b->s->time_ms - backup_ms, 0)};
    sample->replica = told->replica = replica;
    told->name = name;
    told->tags = tags;
    told->backup_ms = backup_ms;
}

static void note_vm(struct batch *b, const struct vm *vm)
{
    struct told *told = g_hash_table_lookup(b->t->known, vm->uuid);
    const bool is_new = told == NULL;

    if (is_new) {
        told = g_new0(struct told, 1);
        g_hash_table_insert(b->t->known, g_strdup(vm->uuid), told);
    }
    note_name_and_copies(b, vm, told, is_new ? ALL_TRACKS & ~TRACK_BIT(TRACK_STATE) : 0);
    note_live_migration(b, vm, told);
    note_state(b, vm, told, is_new);
}

static gboolean note_if_removed(gpointer uuid, gpointer told G_GNUC_UNUSED, gpointer ctx)
{
    struct batch *b = ctx;

    if (state_vm_by_uuid(b->s, uuid) != NULL) {
        return FALSE;
    }
    add_sample(b, uuid, 0)->is_removed = true;
    return TRUE;
}

static void note_vms(struct batch *b, bool all)
{
    const struct state *s = b->s;

    for (unsigned i = 0; i < (all ? s->vms : s->touches); i++) {
        note_vm(b, all ? s->vm[i] : s->touched[i]);
    }
    if (g_hash_table_size(b->t->known) > s->vms) {
        (void)g_hash_table_foreach_remove(b->t->known, note_if_removed, b);
    }
}

/* ---- entries ---- */

static struct availability_note *note_position(struct batch *b)
{
    struct availability_note *note = add_note(b);

    note->kind = b->e != NULL ? NOTE_ENTRY : NOTE_BASELINE;
    note->at.term = b->s->term;
    note->at.index = b->s->index;
    note->at.time_ms = b->s->time_ms;
    return note;
}

static void send_baseline_if_due(struct trail_availability *t, const struct local_state *local)
{
    const struct base *base = local->base;
    struct batch b = {.t = t, .s = local->st};

    if (t->known != NULL || base->p.store.availability_add == NULL || base->now < t->retry_ms) {
        return;
    }
    t->known = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    t->retry_ms = base->now + RETRY_MS;
    t->entry_ms = t->entry_ms != 0 ? t->entry_ms : base->now;
    b.notes = new_notes();
    note_position(&b)->at.follows_failure = t->has_failed;
    note_vms(&b, true);
    send_notes(t, base, b.notes);
}

static void note_gap(struct batch *b, enum record_gap cause, int64_t begin_ms)
{
    struct availability_note *note = add_note(b);

    note->kind = NOTE_GAP;
    note->gap.cause = cause;
    note->gap.begin_ms = MAX(begin_ms, b->t->silence.begin_ms);
    note->gap.end_ms = b->t->silence.end_ms;
}

/* A silence is harmless if the new coordinator has had quorum until its election. It reports otherwise. */
static void note_silence(struct batch *b, bool was_accepted)
{
    const struct event *e = b->e;
    struct trail_availability *t = b->t;

    if (t->silence.is_open) {
        t->silence.is_open = false;
        t->silence.end_ms = e->time_ms;
        if (t->silence.is_unwatched && t->silence.begin_ms != 0) {
            note_gap(b, GAP_CLUSTER_DOWN, 0);
        }
    }
    if (was_accepted && e->kind == EV_QUORUM_OUTAGE && e->origin == b->s->coordinator &&
        e->subject[0] == '\0' && e->time_ms - t->silence.end_ms < CURRENT_MS) {
        note_gap(b, GAP_NO_QUORUM, t->silence.end_ms - (int64_t)MIN(e->num, AVAILABILITY_OPEN));
    }
}

void trail_availability_begin_entry(struct trail_availability *t, const struct local_state *local,
                                    const struct event *e)
{
    const struct node *coordinator = state_node(local->st, e->origin);

    send_baseline_if_due(t, local);
    if (e->kind == EV_OPEN) {
        t->silence.is_unwatched = (t->silence.is_open && t->silence.is_unwatched) || coordinator == NULL ||
                                  coordinator->session != e->session;
        t->silence.is_open = true;
        t->silence.begin_ms = local->st->time_ms;
    }
}

void trail_availability_end_entry(struct trail_availability *t, const struct local_state *local,
                                  const struct event *e, bool was_accepted, const struct trail_vms *vms)
{
    /* The entry that opens a term has no time of its own, so the next one gets its changes. */
    const bool all =
        t->silence.is_open || local->st->touched_all || e->kind == EV_VOLUME_SEEN || e->kind == EV_NODE_LUNS;
    struct batch b = {t, local->st, e, vms, NULL};

    t->entry_ms = local->base->now;
    if (t->known == NULL) {
        t->silence.is_open = e->kind == EV_OPEN;
        return;
    }
    b.notes = new_notes();
    note_position(&b)->at.step_ms = was_accepted && e->kind == EV_CLOCK_STEP ? (int64_t)e->num : 0;
    if (e->kind != EV_OPEN) {
        note_silence(&b, was_accepted);
        note_vms(&b, all);
    }
    send_notes(t, local->base, b.notes);
}

void trail_availability_keep_current(struct trail_availability *t, const struct local_state *local,
                                     bool is_current)
{
    const struct base *base = local->base;
    struct batch b = {};
    struct availability_note *note;

    send_baseline_if_due(t, local);
    if (t->known == NULL) {
        return;
    }
    is_current = is_current && !t->silence.is_open;
    if (is_current ? base->now >= t->current_ms : t->was_current) {
        t->current_ms = base->now + CURRENT_MS;
        b.notes = new_notes();
        note = add_note(&b);
        note->kind = NOTE_CURRENT;
        /* This host's wall clock may differ from the cluster's. */
        note->at.time_ms =
            local->st->time_ms + (int64_t)excess(is_current ? base->now : t->seen_current_ms, t->entry_ms);
        send_notes(t, base, b.notes);
    }
    t->was_current = is_current;
    t->seen_current_ms = base->now;
}
