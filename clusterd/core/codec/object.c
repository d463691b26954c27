/* object.c - nodes, volumes, fence devices and whatever else the state has beside VMs. */
#include "core/codec/codec.h"
#include "core/processor.h"

static void c_identity(struct codec *c, struct volume_identity *id)
{
    c_bool(c, &id->has_nonce);
    c_u64(c, &id->current);
    c_u64(c, &id->pending);
    c_node_id(c, &id->writer);
    c_bool(c, &id->written);
    c_bool(c, &id->full);
    c_bool(c, &id->disputed);
    c_u64(c, &id->eligible);
    c_u64(c, &id->dissent);
    c_u64(c, &id->unverified);
    c_u64(c, &id->unknown);
    c_u64(c, &id->different);
    c_u64(c, &id->accepted);
    c_u64(c, &id->accepted_at);
    C_STR(c, id->storage);
    C_STR(c, id->owner);
    C_STR(c, id->error);
}

void c_volume(struct codec *c, struct volume *v)
{
    C_STR(c, v->name);
    C_STR(c, v->type);
    C_STR(c, v->source);
    C_STR(c, v->path);
    c_u64(c, &v->online);
    c_u64(c, &v->busy);
    c_u64(c, &v->wait);
    for (unsigned i = 1; i <= NODES_MAX; i++) {
        c_u64(c, &v->proven[i]);
    }
    c_node_id(c, &v->prover);
    c_bool(c, &v->holding);
    c_u64(c, &v->refused);
    c_u64(c, &v->granted);
    c_u64(c, &v->unproven);
    c_u64(c, &v->size_bytes);
    c_u64(c, &v->free_bytes);
    c_bool(c, &v->removing);
    C_STR(c, v->error);
    if (c->level >= 2) {
        c_u64(c, &v->failed);
    }
    if (c->level >= 4) {
        c_u64(c, &v->limit);
        c_u64(c, &v->copy_rate);
        C_STR(c, v->drains_to);
        c_u64(c, &v->drain_limit);
    }
    if (c->level >= 6) {
        C_STR(c, v->luns);
        c_u64(c, &v->on_luns);
        c_u32(c, &v->starts);
        c_u64(c, &v->starts_since);
        c_i64(c, &v->starts_ms);
        C_STR(c, v->secret);
        C_STR(c, v->agents);
        c_u64(c, &v->held);
        c_u64(c, &v->unsure);
        c_u64(c, &v->lost);
        c_u64(c, &v->lost_long);
        c_u64(c, &v->written);
        c_u64(c, &v->dead);
        for (unsigned i = 1; i <= NODES_MAX; i++) {
            if ((v->lost & NODE_BIT(i)) != 0) {
                c_u64(c, &v->lost_at[i]);
                c_i64(c, &v->lost_ms[i]);
            }
        }
    }
    if (c->level >= 7) {
        c_identity(c, &v->id);
    }
}

static void c_params(struct codec *c, unsigned *params, struct kv **param)
{
    *params = c_range(c, *params, EVENT_KV_MAX + 1);
    if (c->r != NULL) {
        *param = c_alloc(c, *params, sizeof **param);
        if (*param == NULL) {
            *params = 0;
        }
    }
    for (unsigned i = 0; i < *params; i++) {
        c_dup(c, &(*param)[i].key, 2 * NAME_SIZE); /* a renamed node may have a longer name */
        c_dup(c, &(*param)[i].value, EVENT_VALUE_MAX);
    }
}

void c_fence(struct codec *c, struct fence_device *f)
{
    C_STR(c, f->name);
    C_STR(c, f->agent);
    c_u64(c, &f->nodes);
    c_u32(c, &f->level);
    c_params(c, &f->params, &f->param);
    if (c->level >= 2) {
        c_bool(c, &f->tested);
        C_STR(c, f->error);
    }
    if (c->level >= 6) {
        c_u64(c, &f->keyed);
        c_u64(c, &f->busy);
        c_u64(c, &f->failed);
        c_u64(c, &f->wait);
        c_u64(c, &f->cut);
    }
    if (c->level >= 7) {
        c_u64(c, &f->added);
        c_u64(c, &f->verified);
        c_u64(c, &f->said_off);
        c_u64(c, &f->said_off_at);
        c_u64(c, &f->refuted);
    }
}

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
    if (o->kind == OP_DRAIN) { /* one stored field serves both */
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

void c_alert(struct codec *c, struct alert *al)
{
    C_STR(c, al->name);
    C_STR(c, al->program);
    C_STR(c, al->recipient);
    c_params(c, &al->params, &al->param);
    c_u32(c, &al->classes);
    c_u64(c, &al->events[0]);
    c_u64(c, &al->events[1]);
    c_u64(c, &al->told);
    c_u32(c, &al->missed);
    c_u32(c, &al->tries);
    c_bool(c, &al->wait);
    C_STR(c, al->error);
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
    if (!c->digests) { /* two builds of one level may word it differently */
        C_STR(c, n->text);
        C_STR(c, n->why);
    }
}

void c_site(struct codec *c, struct site *site)
{
    C_STR(c, site->name);
    C_STR(c, site->addresses);
    C_STR(c, site->peer);
    C_STR(c, site->secret);
    C_STR(c, site->secret_hash);
    C_STR(c, site->volume);
    c_u64(c, &site->share);
    c_bool(c, &site->prove);
    c_bool(c, &site->moves);
    c_u32(c, &site->received);
    c_u32(c, &site->unproven);
    C_STR(c, site->unproven_text);
    c_i64(c, &site->proven_ms);
}

void c_network(struct codec *c, struct network *n)
{
    C_STR(c, n->name);
    C_STR(c, n->subnet);
    c_u32(c, &n->roles);
    c_u32(c, &n->order);
    c_u64(c, &n->limit);
    c_u64(c, &n->told);
    c_u64(c, &n->up);
    for (unsigned id = 1; id <= NODES_MAX; id++) {
        if ((n->told & NODE_BIT(id)) != 0) {
            C_STR(c, n->address[id]);
        }
    }
}

void c_processor(struct codec *c, struct processor *p)
{
    c_u64(c, &p->id);
    c_dup(c, &p->features, EVENT_TEXT_MAX);
    c_dup(c, &p->models, EVENT_TEXT_MAX);
}

void c_rule(struct codec *c, struct rule *r)
{
    c_u64(c, &r->id);
    C_ENUM(c, r->kind, enum rule_kind, RULE_KINDS);
    c_u64(c, &r->possible);
    c_u64(c, &r->preferred);
    r->vms = c_range(c, r->vms, RULE_VMS_MAX + 1);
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

static void c_pace(struct codec *c, struct pace *p)
{
    c_u32(c, &p->line_kib_s);
    c_u32(c, &p->one_kib_s);
    c_u32(c, &p->begin_ms);
    c_u32(c, &p->kib);
    c_u32(c, &p->dirty_kib_s);
    c_u32(c, &p->save_kib_s);
    c_u32(c, &p->restore_kib_s);
    c_u32(c, &p->peak_kib_s);
    c_u32(c, &p->unseen);
}

static void c_node(struct codec *c, struct node *n)
{
    C_STR(c, n->name);
    C_ENUM(c, n->state, enum node_state, NODE_STATES);
    C_ENUM(c, n->mode, enum node_mode, MODE_DRAINED + 1);
    c_u64(c, &n->session);
    c_u64(c, &n->seq);
    C_STR(c, n->boot);
    c_u64(c, &n->memory_mib);
    c_u32(c, &n->cpus);
    c_u32(c, &n->feature_level);
    c_u64(c, &n->inventory_term);
    c_u64(c, &n->loss);
    c_u32(c, &n->fence_tries);
    c_bool(c, &n->fence_wait);
    c_bool(c, &n->fence_wanted);
    c_bool(c, &n->fenced);
    C_STR(c, n->error);
    c_u64(c, &n->op);
    if (c->level >= 2) {
        c_u64(c, &n->given_up);
        c_bool(c, &n->outcast);
        C_STR(c, n->address);
        c_bool(c, &n->until_boot);
        c_bool(c, &n->unlisted);
        c_bool(c, &n->stopped);
    }
    if (c->level >= 3) {
        c_u64(c, &n->userspace);
    }
    if (c->level >= 6) {
        for (unsigned i = 0; i < LOSSES_KEPT; i++) {
            c_i64(c, &n->lost_ms[i]);
        }
        C_ENUM(c, n->patience, enum patience, PATIENCES);
        c_bool(c, &n->unsteady);
        c_u32(c, &n->armed_ms);
        c_u32(c, &n->watchdog_ms);
        c_bool(c, &n->ended);
        c_u64(c, &n->booted);
        c_pace(c, &n->pace);
        c_bool(c, &n->home_later);
        c_bool(c, &n->no_live);
        c_u64(c, &n->processor);
        C_STR(c, n->serials);
        C_STR(c, n->certificate);
        c_bool(c, &n->no_tls);
    }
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
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        bool there = s->node[id].id != 0;

        c_bool(c, &there);
        if (there) {
            s->node[id].id = id;
            c_node(c, &s->node[id]);
        }
    }
}
