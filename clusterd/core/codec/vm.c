/* vm.c - a VM with all that belongs to it: settings, definition, claims, copies, its replica. */
#include "core/codec/codec.h"

static void c_list(struct codec *c, char text[OPTION_TEXT_SIZE], unsigned level)
{
    if (c->level >= level) {
        c_str(c, text, OPTION_TEXT_SIZE);
    }
}

static void c_settings(struct codec *c, struct vm_settings *set)
{
#define X(field, dflt, min, max, level, help) c_option(c, &set->field, level);
    VM_NUMBERS(X)
#undef X
#define X(field, dflt, choices, level, help) c_option(c, &set->field, level);
    VM_WORDS(X)
#undef X
#define X(field, level, help) c_list(c, set->field, level);
    VM_LISTS(X)
#undef X
    if (set->priority > PRIO_HIGH || set->migration > MIG_NONE) {
        if (c->r != NULL) {
            c->r->bad = true;
        }
    }
}

static void c_saved(struct codec *c, struct saved_state *s)
{
    c_u64(c, &s->tag);
    c_bool(c, &s->consumed);
    C_STR(c, s->path);
}

static void c_hash(struct codec *c, struct hash *h)
{
    c_u64(c, &h->lo);
    c_u64(c, &h->hi);
}

static void c_disks(struct codec *c, unsigned *n, char (**disk)[PATH_SIZE])
{
    *n = c_range(c, *n, DISKS_MAX + 1);
    if (c->r != NULL) {
        *disk = c_alloc(c, *n, sizeof **disk);
    }
    for (unsigned i = 0; *disk != NULL && i < *n; i++) {
        C_STR(c, (*disk)[i]);
    }
}

static void c_networks(struct codec *c, unsigned *n, char (**network)[NAME_SIZE])
{
    *n = c_range(c, *n, NETWORKS_MAX + 1);
    if (c->r != NULL) {
        *network = c_alloc(c, *n, sizeof **network);
    }
    for (unsigned i = 0; *network != NULL && i < *n; i++) {
        C_STR(c, (*network)[i]);
    }
}

static void c_next(struct codec *c, struct vm_next **next)
{
    bool there = *next != NULL;

    c_bool(c, &there);
    if (there && c->r != NULL) {
        *next = c_alloc(c, 1, sizeof **next);
    }
    if (there && *next != NULL) {
        struct vm_next *d = *next;

        c_dup(c, &d->xml, EVENT_TEXT_MAX);
        c_hash(c, &d->xml_hash);
        c_u64(c, &d->memory_mib);
        c_u32(c, &d->cpus);
        c_disks(c, &d->disks, &d->disk);
        c_networks(c, &d->networks, &d->network);
        c_hash(c, &d->based_on);
        C_STR(c, d->left);
        c_u32(c, &d->after);
    }
}

/* By node, those that have any. */
static void c_files(struct codec *c, struct vm *vm)
{
    node_set set = 0;

    for (uint32_t id = 1; id <= NODES_MAX && vm->files != NULL; id++) {
        set |= vm->files[id] != 0 ? NODE_BIT(id) : 0;
    }
    c_u64(c, &set);
    if (set != 0 && c->r != NULL) {
        vm->files = c_alloc(c, NODES_MAX + 1, sizeof *vm->files);
    }
    for (node_set left = set; vm->files != NULL && left != 0; left &= left - 1) {
        c_u64(c, &vm->files[__builtin_ctzll(left) + 1]);
    }
}

/* What level 3 knows of a VM beyond the others. */
static void c_vm_3(struct codec *c, struct vm *vm)
{
    c_next(c, &vm->next);
    C_STR(c, vm->restart);
    c_bool(c, &vm->stuck_live);
    c_bool(c, &vm->found);
    c_bool(c, &vm->suspended);
    c_i64(c, &vm->end.time_ms);
    c_node_id(c, &vm->end.node);
    C_STR(c, vm->end.cause);
    C_STR(c, vm->end.text);
    c_u64(c, &vm->lacks);
    C_STR(c, vm->lacks_what);
    C_STR(c, vm->tied);
    C_STR(c, vm->fixed);
    c_files(c, vm);
    c_u64(c, &vm->files_ran);
}

static void c_copy(struct codec *c, struct vm_copy **copy)
{
    bool there = *copy != NULL;

    c_bool(c, &there);
    if (there && c->r != NULL) {
        *copy = c_alloc(c, 1, sizeof **copy);
    }
    if (there && *copy != NULL) {
        struct vm_copy *v = *copy;

        v->files = c_range(c, v->files, COPIES_MAX + 1);
        if (c->r != NULL) {
            v->file = c_alloc(c, v->files, sizeof *v->file);
        }
        for (unsigned i = 0; v->file != NULL && i < v->files; i++) {
            C_STR(c, v->file[i].from);
            C_STR(c, v->file[i].to);
            v->file[i].is = c_range(c, v->file[i].is, COPIED_ENDS);
        }
        c_u64(c, &v->tag);
        c_bool(c, &v->unsettled);
        c_bool(c, &v->begun);
        c_bool(c, &v->keep);
        c_bool(c, &v->quick);
        c_u64(c, &v->limit);
        c_node_id(c, &v->agent_on);
        c_u32(c, &v->tries);
        c_bool(c, &v->wait);
        C_STR(c, v->error);
    }
}

static void c_away(struct codec *c, struct vm_away **away)
{
    bool there = *away != NULL;

    c_bool(c, &there);
    if (there && c->r != NULL) {
        *away = c_alloc(c, 1, sizeof **away);
    }
    if (there && *away != NULL) {
        struct vm_away *w = *away;

        C_STR(c, w->networks);
        C_STR(c, w->pool);
        C_STR(c, w->host);
        c_u64(c, &w->tag);
        c_u64(c, &w->limit);
        c_bool(c, &w->keep);
        c_bool(c, &w->check);
    }
}

static void c_vm_4(struct codec *c, struct vm *vm)
{
    c_copy(c, &vm->copy);
    vm->abroad = c_range(c, vm->abroad, ABROADS);
    C_STR(c, vm->abroad_uri);
    C_STR(c, vm->abroad_text);
    c_u64(c, &vm->stays);
    c_u64(c, &vm->abroad_limit);
    c_away(c, &vm->away);
}

static void c_replica(struct codec *c, struct vm_replica **replica)
{
    bool there = *replica != NULL;

    c_bool(c, &there);
    if (there && c->r != NULL) {
        *replica = c_alloc(c, 1, sizeof **replica);
    }
    if (there && *replica != NULL) {
        struct vm_replica *r = *replica;

        C_STR(c, r->site);
        C_STR(c, r->disks);
        c_u32(c, &r->every_ms);
        c_u32(c, &r->points);
        c_u64(c, &r->limit);
        C_STR(c, r->hours);
        C_STR(c, r->address);
        c_i64(c, &r->begin_ms);
        c_i64(c, &r->proven_ms);
        c_bool(c, &r->paused);
        c_u64(c, &r->sync);
        r->health = c_range(c, r->health, REPLICA_HEALTHS);
        c_i64(c, &r->since_ms);
        C_STR(c, r->text);
        c_u64(c, &r->asked);
        c_bool(c, &r->taken_over);
        c_u64(c, &r->wish);
        c_bool(c, &r->ran);
    }
}

void c_vm(struct codec *c, struct vm *vm)
{
    C_STR(c, vm->name);
    C_STR(c, vm->uuid);
    c_dup(c, &vm->xml, EVENT_TEXT_MAX);
    c_hash(c, &vm->xml_hash);
    c_u64(c, &vm->memory_mib);
    c_u32(c, &vm->cpus);
    c_disks(c, &vm->disks, &vm->disk);
    c_networks(c, &vm->networks, &vm->network);
    c_settings(c, &vm->set);
    C_ENUM(c, vm->wanted, enum vm_wanted, WANT_PAUSED + 1);
    c_node_id(c, &vm->owner);
    c_node_id(c, &vm->home);
    vm->claims = c_range(c, vm->claims, CLAIMS_MAX + 1);
    for (unsigned i = 0; i < vm->claims; i++) {
        c_node_id(c, &vm->claim[i].node);
        c_u64(c, &vm->claim[i].index);
        C_ENUM(c, vm->claim[i].obs, enum obs_state, OBS_COUNT);
        c_node_id(c, &vm->claim[i].from);
        if (c->level >= 2) {
            c_bool(c, &vm->claim[i].half);
            c_bool(c, &vm->claim[i].ran);
            c_u64(c, &vm->claim[i].arrived);
        }
        if (c->level >= 6) {
            c_bool(c, &vm->claim[i].halted);
            c_bool(c, &vm->claim[i].unflushed);
        }
        if (c->level >= 7) {
            c_u32(c, &vm->claim[i].stale_resumes);
        }
        if (c->r != NULL && vm->claim[i].node == 0) {
            c->r->bad = true;
        }
    }
    c_u64(c, &vm->unseen);
    c_saved(c, &vm->saved);
    c_u64(c, &vm->op);
    c_u64(c, &vm->job);
    c_bool(c, &vm->wait);
    c_u32(c, &vm->tries);
    c_u32(c, &vm->restarts);
    c_i64(c, &vm->restart_since_ms);
    c_u64(c, &vm->changed);
    C_STR(c, vm->error);
    if (c->level >= 2) {
        c_u32(c, &vm->conflicts);
        c_u32(c, &vm->unclear_looks);
        c_u32(c, &vm->nodes_lost_in_start);
        c_bool(c, &vm->ended);
        c_node_id(c, &vm->disk_only_on);
    }
    if (c->level >= 3) {
        c_vm_3(c, vm);
    }
    if (c->level >= 4) {
        c_vm_4(c, vm);
    }
    if (c->level >= 5) {
        c_bool(c, &vm->told_down);
    }
    if (c->level >= 6) {
        vm->guest = c_range(c, vm->guest, GUESTS);
        c_bool(c, &vm->has_agent);
        c_u64(c, &vm->guest_at);
        c_i64(c, &vm->guest_ms);
        c_replica(c, &vm->replica);
        c_u32(c, &vm->pace.kib);
        c_u32(c, &vm->pace.dirty_kib_s);
        c_u32(c, &vm->pace.still_ms);
        c_u64(c, &vm->processor);
        C_STR(c, vm->cpu_model);
    }
    c_images(c, &vm->images);
}
