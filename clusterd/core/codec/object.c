/*
 * object.c - encodes and decodes the parts of the state that have no field table: the cluster-wide values,
 * operations, jobs and notices.
 */
#include "core/codec/codec.h"
#include "core/vm/processor.h"
#include "core/rolling/rolling.h"

void c_op(struct codec *c, struct op *o)
{
    c_u64(c, &o->id);
    C_ENUM(c, o->kind, enum op_kind, OP_KINDS);
    C_ENUM(c, o->state, enum op_state, OPS_STATES);
    C_STR(c, o->subject);
    c_node_id(c, &o->from);
    c_node_id(c, &o->to);
    c_node_id(c, &o->node);
    c_u64(c, &o->parent);
    c_u32(c, &o->phase);
    c_u64(c, &o->tried);
    c_u32(c, &o->tries);
    c_u32(c, &o->flags);
    C_ENUM(c, o->mode, enum migration_mode, MIG_NONE + 1);
    if (o->kind == OP_DRAIN) { /* `blocked` and `method` share one stored field */
        C_STR(c, o->blocked);
    } else {
        C_STR(c, o->method);
    }
    c_bool(c, &o->recovery);
    c_bool(c, &o->cancel);
    c_i64(c, &o->started_ms);
    c_i64(c, &o->ended_ms);
    C_STR(c, o->by);
    C_STR(c, o->why);
    C_STR(c, o->error);
    if (c->level >= 6) {
        c_u64(c, &o->limit);
        C_STR(c, o->network);
        c_i64(c, &o->by_ms);
        c_u32(c, &o->ends_ms);
        c_u32(c, &o->still_ms);
        c_i64(c, &o->job_ms);
        c_u32(c, &o->stood_ms);
    }
    if (c->level >= ROLLING_LEVEL) {
        c_i64(c, &o->at_ms);
    }
#define X(key, job, ops, since, size)                                                                        \
    if (c->level >= (since)) {                                                                               \
        C_STR(c, o->key);                                                                                    \
    }
    OPERATION_RESULTS(X)
#undef X
}

void c_job(struct codec *c, struct job *j)
{
    c_u64(c, &j->id);
    C_ENUM(c, j->kind, enum job_kind, JOB_KINDS);
    c_node_id(c, &j->node);
    c_u64(c, &j->session);
    c_node_id(c, &j->to);
    c_u64(c, &j->op);
    c_u64(c, &j->loss);
    c_u32(c, &j->flags);
    c_u32(c, &j->timeout_ms);
    c_bool(c, &j->orphan);
    C_STR(c, j->subject);
    if (c->level >= 6) {
        C_STR(c, j->network);
    }
}

void c_notice(struct codec *c, struct notice *n)
{
    c_u64(c, &n->index);
    c_i64(c, &n->time_ms);
    c_u32(c, &n->event);
    c_u32(c, &n->classes);
    c_bool(c, &n->good);
    C_STR(c, n->node);
    C_STR(c, n->subject);
    if (!c->digests) { /* not in the digest: two versions may word a notice differently */
        C_STR(c, n->text);
        C_STR(c, n->why);
    }
}

void c_processor(struct codec *c, struct processor *p)
{
    c_u64(c, &p->id);
    c_alloc_str(c, &p->features, EVENT_TEXT_MAX);
    c_alloc_str(c, &p->models, EVENT_TEXT_MAX);
}

static void c_options(struct codec *c, struct options *o)
{
#define X(field, dflt, min, max, level, help) c_option(c, &o->field, level);
    OPTION_NUMBERS(X)
#undef X
#define X(field, dflt, choices, level, help) c_option(c, &o->field, level);
    OPTION_WORDS(X)
#undef X
#define X(field, level, help) c_option(c, &o->field, level);
    OPTION_HOURS(X)
#undef X
}

void c_head(struct codec *c, struct state *s)
{
    c_u64(c, &s->term);
    c_u64(c, &s->index);
    c_i64(c, &s->time_ms);
    c_node_id(c, &s->coordinator);
    c_bool(c, &s->startup);
    if (c->level >= 2) {
        c_u64(c, &s->cold.term);
        c_u64(c, &s->cold.index);
        c_u64(c, &s->listed);
        c_u64(c, &s->former);
        c_u64(c, &s->lingering);
        c_u64(c, &s->disarm.index);
        c_u32(c, &s->disarm.ms);
        c_i64(c, &s->disarm.since_ms);
        C_STR(c, s->disarm.by);
    }
    if (c->level >= 6) {
        c_u64(c, &s->witness.index);
        c_i64(c, &s->witness.since_ms);
        C_STR(c, s->witness.volume);
        C_STR(c, s->witness.path);
        c_bool(c, &s->witness.removing);
        c_i64(c, &s->opened_ms);
        C_STR(c, s->revoked);
    }
    c_options(c, &s->opt);
    if (c->level >= CLUSTER_ADDRESS_LEVEL) {
        C_STR(c, s->opt.address);
        c_u64(c, &s->address.term);
        C_STR(c, s->address.error);
    }
    if (c->level >= DEFAULT_VOLUME_LEVEL) {
        C_STR(c, s->opt.default_volume);
    }
    if (c->level >= ROLLING_LEVEL) {
        c_fields(c, &rolling_type, &s->rolling);
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        bool there = s->node[id].id != 0;

        c_bool(c, &there);
        if (there) {
            s->node[id].id = id;
            c_fields(c, &node_type, &s->node[id]);
        }
    }
}
