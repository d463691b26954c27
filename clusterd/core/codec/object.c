/*
 * object.c - encodes and decodes the parts of the state that have no field table: the cluster-wide values,
 * operations, jobs and notices.
 */
#include "core/codec/codec.h"
#include "core/vm/backup_result.h"
#include "core/vm/processor.h"
#include "core/rolling/rolling.h"
#include "core/shutdown/shutdown.h"

static void serialize_disk_change(struct codec *c, struct disk_change *change)
{
    serialize_u64(c, &change->disks);
    serialize_u64(c, &change->bytes);
    C_ENUM(c, change->action, enum disk_action, DISK_ACTIONS);
    serialize_bool(c, &change->relative);
    C_STR(c, change->name);
    C_STR(c, change->description);
}

void serialize_op(struct codec *c, struct op *o)
{
    serialize_u64(c, &o->id);
    C_ENUM(c, o->kind, enum op_kind, OP_KINDS);
    C_ENUM(c, o->state, enum op_state, OPS_STATES);
    C_STR(c, o->subject);
    serialize_node_id(c, &o->from);
    serialize_node_id(c, &o->to);
    serialize_node_id(c, &o->node);
    serialize_u64(c, &o->parent);
    serialize_u32(c, &o->phase);
    serialize_u64(c, &o->tried);
    serialize_u32(c, &o->tries);
    serialize_u32(c, &o->flags);
    C_ENUM(c, o->mode, enum migration_mode, MIG_NONE + 1);
    if (o->kind == OP_DRAIN) { /* `blocked` and `method` share one stored field */
        C_STR(c, o->blocked);
    } else {
        C_STR(c, o->method);
    }
    serialize_bool(c, &o->recovery);
    serialize_bool(c, &o->cancel);
    serialize_i64(c, &o->started_ms);
    serialize_i64(c, &o->ended_ms);
    C_STR(c, o->by);
    C_STR(c, o->why);
    C_STR(c, o->error);
    if (!LEGACY_BELOW(c, 6)) {
        serialize_u64(c, &o->limit);
        C_STR(c, o->network);
        serialize_i64(c, &o->by_ms);
        serialize_u32(c, &o->ends_ms);
        serialize_u32(c, &o->still_ms);
        serialize_i64(c, &o->job_ms);
        serialize_u32(c, &o->stood_ms);
    }
    if (!LEGACY_BELOW(c, 7)) {
        serialize_i64(c, &o->at_ms);
    }
    if (!LEGACY_BELOW(c, 8)) {
        serialize_i64(c, &o->until_ms);
    }
    if (o->kind == OP_CREATE) {
        C_STR(c, o->order);
    }
    if (o->kind == OP_CREATE && c->level >= CREATION_KEY_LEVEL) {
        C_STR(c, o->creation_key.id);
        C_STR(c, o->creation_key.digest);
    }
    if (o->kind == OP_CREATE && c->level >= 11) {
        serialize_u64(c, &o->adds.memory_mib);
        serialize_u64(c, &o->adds.cpus);
        serialize_u64(c, &o->adds.disk_mib);
    }
    if (c->level >= HOOK_LEVEL) {
        o->hook = serialize_bounded_uint(c, o->hook, OP_HOOK_STATES);
        C_STR(c, o->hook_failure);
    }
    if (o->kind == OP_DISK_CHANGE) {
        serialize_disk_change(c, &o->change);
    }
#define X(key, job, ops, since, size)                                                                        \
    if (c->level >= (since)) {                                                                               \
        C_STR(c, o->key);                                                                                    \
    }
    OPERATION_RESULTS(X)
#undef X
}

void serialize_job(struct codec *c, struct job *j)
{
    serialize_u64(c, &j->id);
    C_ENUM(c, j->kind, enum job_kind, JOB_KINDS);
    serialize_node_id(c, &j->node);
    serialize_u64(c, &j->session);
    serialize_node_id(c, &j->to);
    serialize_u64(c, &j->op);
    serialize_u64(c, &j->loss);
    serialize_u32(c, &j->flags);
    serialize_u32(c, &j->timeout_ms);
    serialize_bool(c, &j->orphan);
    C_STR(c, j->subject);
    if (!LEGACY_BELOW(c, 6)) {
        C_STR(c, j->network);
    }
}

void serialize_notice(struct codec *c, struct notice *n)
{
    serialize_u64(c, &n->index);
    serialize_i64(c, &n->time_ms);
    serialize_u32(c, &n->event);
    serialize_u32(c, &n->classes);
    serialize_bool(c, &n->good);
    C_STR(c, n->node);
    C_STR(c, n->subject);
    if (!c->digests) { /* not in the digest: two versions might word a notice differently */
        C_STR(c, n->text);
        C_STR(c, n->why);
    }
}

void serialize_cpu_description(struct codec *c, struct processor *p)
{
    serialize_u64(c, &p->id);
    serialize_heap_string(c, &p->features, EVENT_TEXT_MAX);
    serialize_heap_string(c, &p->models, EVENT_TEXT_MAX);
}

static void serialize_cluster_options(struct codec *c, struct options *o)
{
#define X(field, dflt, min, max, level, ...) serialize_u32_since_level(c, &o->field, level);
    OPTION_NUMBERS(X)
#undef X
#define X(field, dflt, choices, level, ...) serialize_u32_since_level(c, &o->field, level);
    OPTION_WORDS(X)
#undef X
#define X(field, level, help) serialize_u32_since_level(c, &o->field, level);
    OPTION_HOURS(X)
#undef X
}

static void serialize_defaults(struct codec *c, struct defaults *d)
{
    unsigned count;
    const struct option_row *rows = option_rows(&count);

    for (unsigned i = 0; i < count; i++) {
        if (c->level >= rows[i].level) {
            serialize_bool(c, &d->is_explicit[i]);
        }
    }
    serialize_i64(c, &d->due_ms);
}

static void serialize_disarm(struct codec *c, struct disarm *p)
{
    serialize_u64(c, &p->index);
    serialize_u32(c, &p->ms);
    serialize_i64(c, &p->since_ms);
    C_STR(c, p->by);
}

static void serialize_shutdown(struct codec *c, struct shutdown *sd)
{
    C_ENUM(c, sd->phase, uint32_t, SHUTDOWN_PHASES);
    serialize_u64(c, &sd->op);
    serialize_u64(c, &sd->since);
    serialize_i64(c, &sd->stop_ms);
    serialize_i64(c, &sd->off_ms);
    serialize_bool(c, &sd->save);
    serialize_bool(c, &sd->late);
    serialize_bool(c, &sd->waited);
    serialize_u64(c, &sd->members);
    serialize_u64(c, &sd->hosts);
    serialize_disarm(c, &sd->earlier);
}

static void serialize_former_backups(struct codec *c, struct state *s)
{
    s->former_backup_count = serialize_bounded_uint(c, s->former_backup_count, FORMER_BACKUPS_KEPT + 1);
    for (unsigned i = 0; i < s->former_backup_count; i++) {
        C_STR(c, s->former_backups[i].directory);
        serialize_u64(c, &s->former_backups[i].nodes);
        serialize_i64(c, &s->former_backups[i].point_ms);
    }
}

/* The list ends at an index of 0. */
static void serialize_outages(struct codec *c, struct state *s)
{
    for (struct announced_outage *o = s->outage; o < s->outage + OUTAGES_MAX; o++) {
        serialize_u64(c, &o->index);
        if (o->index == 0) {
            return;
        }
        serialize_i64(c, &o->since_ms);
        serialize_u64(c, &o->last_index);
        serialize_i64(c, &o->last_ms);
        serialize_u64(c, &o->nodes);
        C_STR(c, o->first_failure);
    }
}

void serialize_cluster_wide_state(struct codec *c, struct state *s)
{
    serialize_u64(c, &s->term);
    serialize_u64(c, &s->index);
    serialize_i64(c, &s->time_ms);
    serialize_node_id(c, &s->coordinator);
    serialize_bool(c, &s->startup);
    if (!LEGACY_BELOW(c, 2)) {
        serialize_u64(c, &s->cold.term);
        serialize_u64(c, &s->cold.index);
        serialize_u64(c, &s->listed);
        serialize_u64(c, &s->former);
        serialize_u64(c, &s->lingering);
        serialize_disarm(c, &s->disarm);
    }
    if (!LEGACY_BELOW(c, 6)) {
        serialize_u64(c, &s->witness.index);
        serialize_i64(c, &s->witness.since_ms);
        C_STR(c, s->witness.volume);
        C_STR(c, s->witness.path);
        serialize_bool(c, &s->witness.removing);
        serialize_i64(c, &s->opened_ms);
        C_STR(c, s->revoked);
    }
    serialize_cluster_options(c, &s->opt);
    if (!LEGACY_BELOW(c, 7)) {
        C_STR(c, s->opt.address);
        serialize_u64(c, &s->address.term);
        C_STR(c, s->address.error);
    }
    if (c->level >= 11) {
        serialize_node_id(c, &s->address.node);
    }
    if (!LEGACY_BELOW(c, 7)) {
        C_STR(c, s->opt.default_volume);
    }
    if (!LEGACY_BELOW(c, 9)) {
        C_STR(c, s->opt.backup);
        C_STR(c, s->opt.backup_to);
    }
    if (!LEGACY_BELOW(c, 7)) {
        c_fields(c, &rolling_type, &s->rolling);
    }
    if (!LEGACY_BELOW(c, 10)) {
        serialize_shutdown(c, &s->shutdown);
        C_STR(c, s->witness.zone);
        serialize_u64(c, &s->outage[0].index);
        serialize_i64(c, &s->outage[0].since_ms);
    }
    if (c->level >= DEFAULTS_LEVEL) {
        serialize_defaults(c, &s->defaults);
    }
    if (c->level >= BACKUP_RESULTS_LEVEL) {
        serialize_former_backups(c, s);
    }
    if (c->level >= OUTAGES_LEVEL) {
        serialize_outages(c, s);
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        bool there = s->node[id].id != 0;

        serialize_bool(c, &there);
        if (there) {
            s->node[id].id = id;
            c_fields(c, &node_type, &s->node[id]);
        }
    }
}
