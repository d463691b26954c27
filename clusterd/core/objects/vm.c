/* vm.c - the fields of a VM and of its replica (field.h). A VM's settings have their table in options.h. */
#include "core/codec/codec.h"
#include "common/guest_failure.h"
#include "core/guest/boot.h"
#include "core/op/stop_wait.h"
#include "core/vm/backup.h"
#include "core/vm/backup_result.h"
#include "core/vm/images.h"
#include "core/vm/processor.h"
#include "core/vm/last_run.h"
#include "core/vm/readiness.h"
#include "core/volume/luns.h"

/* ---- fields that are lists or nested structures ---- */

static void serialize_text_setting(struct codec *c, char text[OPTION_TEXT_SIZE], unsigned level)
{
    if (c->level >= level) {
        serialize_string(c, text, OPTION_TEXT_SIZE);
    }
}

static void serialize_vm_settings(struct codec *c, void *object)
{
    struct vm_settings *set = &((struct vm *)object)->set;

#define X(field, dflt, min, max, level, ...) serialize_u32_since_level(c, &set->field, level);
    VM_NUMBERS(X)
#undef X
#define X(field, dflt, choices, level, ...) serialize_u32_since_level(c, &set->field, level);
    VM_WORDS(X)
#undef X
#define X(field, level, help) serialize_text_setting(c, set->field, level);
    VM_LISTS(X)
#undef X
#define X(field, level, validate, ...) serialize_text_setting(c, set->field, level);
    VM_TEXTS(X)
#undef X
    if (set->priority > PRIO_HIGH || set->migration > MIG_NONE) {
        if (c->r != NULL) {
            c->r->bad = true;
        }
    }
}

static void serialize_hash(struct codec *c, struct hash *h)
{
    serialize_u64(c, &h->lo);
    serialize_u64(c, &h->hi);
}

static void serialize_disk_paths(struct codec *c, unsigned *n, char (**disk)[PATH_SIZE])
{
    *n = serialize_bounded_uint(c, *n, DISKS_MAX + 1);
    if (c->r != NULL) {
        *disk = codec_alloc_array(c, *n, sizeof **disk);
    }
    for (unsigned i = 0; *disk != NULL && i < *n; i++) {
        C_STR(c, (*disk)[i]);
    }
}

static void serialize_network_names(struct codec *c, unsigned *n, char (**network)[NAME_SIZE])
{
    *n = serialize_bounded_uint(c, *n, NETWORKS_MAX + 1);
    if (c->r != NULL) {
        *network = codec_alloc_array(c, *n, sizeof **network);
    }
    for (unsigned i = 0; *network != NULL && i < *n; i++) {
        C_STR(c, (*network)[i]);
    }
}

static void serialize_vm_definition(struct codec *c, void *object)
{
    struct vm *vm = object;

    serialize_heap_string(c, &vm->xml, EVENT_TEXT_MAX);
    serialize_hash(c, &vm->xml_hash);
    serialize_u64(c, &vm->memory_mib);
    serialize_u32(c, &vm->cpus);
    serialize_disk_paths(c, &vm->disks, &vm->disk);
    serialize_network_names(c, &vm->networks, &vm->network);
}

/* Encodes or decodes the VM's claims: the nodes where it may exist (C1). */
static void serialize_claims(struct codec *c, void *object)
{
    struct vm *vm = object;

    vm->claims = serialize_bounded_uint(c, vm->claims, CLAIMS_MAX + 1);
    for (unsigned i = 0; i < vm->claims; i++) {
        serialize_node_id(c, &vm->claim[i].node);
        serialize_u64(c, &vm->claim[i].index);
        C_ENUM(c, vm->claim[i].obs, enum obs_state, OBS_COUNT);
        serialize_node_id(c, &vm->claim[i].from);
        if (!LEGACY_BELOW(c, 2)) {
            serialize_bool(c, &vm->claim[i].half);
            serialize_bool(c, &vm->claim[i].ran);
            serialize_u64(c, &vm->claim[i].arrived);
        }
        if (!LEGACY_BELOW(c, 6)) {
            serialize_bool(c, &vm->claim[i].halted);
            serialize_bool(c, &vm->claim[i].unflushed);
        }
        if (!LEGACY_BELOW(c, 7)) {
            serialize_u32(c, &vm->claim[i].stale_resumes);
            C_ENUM(c, vm->claim[i].placeholders, enum placeholders, PLACEHOLDERS_COUNT);
            serialize_u32(c, &vm->claim[i].mounts_failed);
        }
        if (!LEGACY_BELOW(c, 8)) {
            serialize_u32(c, &vm->claim[i].failed_resumes);
            serialize_bool(c, &vm->claim[i].superseded);
        }
        if (c->r != NULL && vm->claim[i].node == 0) {
            c->r->bad = true;
        }
    }
    serialize_u64(c, &vm->unseen);
}

/* Encodes or decodes a flag that says whether an optional structure exists. Returns the structure, newly
 * allocated when decoding, or NULL if it does not exist. */
static void *serialize_whether_struct_exists(struct codec *c, void *structure, size_t size)
{
    bool exists = structure != NULL;

    serialize_bool(c, &exists);
    return exists && c->r != NULL ? codec_alloc_array(c, 1, size) : structure;
}

static void serialize_optional_definition(struct codec *c, struct vm_next **definition)
{
    struct vm_next *d = *definition = serialize_whether_struct_exists(c, *definition, sizeof *d);

    if (d == NULL) {
        return;
    }
    serialize_heap_string(c, &d->xml, EVENT_TEXT_MAX);
    serialize_hash(c, &d->xml_hash);
    serialize_u64(c, &d->memory_mib);
    serialize_u32(c, &d->cpus);
    serialize_disk_paths(c, &d->disks, &d->disk);
    serialize_network_names(c, &d->networks, &d->network);
    serialize_hash(c, &d->based_on);
    C_STR(c, d->left);
    serialize_u32(c, &d->after);
    if (!LEGACY_BELOW(c, 7)) {
        serialize_u64(c, &d->shared);
        serialize_u64(c, &d->reserved);
    }
}

static void serialize_pending_definition(struct codec *c, void *object)
{
    serialize_optional_definition(c, &((struct vm *)object)->next);
}

static void serialize_last_run_definition(struct codec *c, void *object)
{
    serialize_optional_definition(c, &((struct vm *)object)->last_run.definition);
}

/* Encodes or decodes the per-node checksums of the VM's host-local files, omitting nodes that have none. */
static void serialize_host_file_checksums(struct codec *c, void *object)
{
    struct vm *vm = object;
    node_set set = 0;

    for (uint32_t id = 1; id <= NODES_MAX && vm->files != NULL; id++) {
        set |= vm->files[id] != 0 ? NODE_BIT(id) : 0;
    }
    serialize_u64(c, &set);
    if (set != 0 && c->r != NULL) {
        vm->files = codec_alloc_array(c, NODES_MAX + 1, sizeof *vm->files);
    }
    for (node_set left = set; vm->files != NULL && left != 0; left &= left - 1) {
        serialize_u64(c, &vm->files[__builtin_ctzll(left) + 1]);
    }
}

static void serialize_missing_resource_reasons(struct codec *c, void *object)
{
    struct vm *vm = object;

    if (vm->lacks != 0 && c->r != NULL) {
        vm->lacks_why = codec_alloc_array(c, NODES_MAX + 1, sizeof *vm->lacks_why);
    }
    for (node_set left = vm->lacks; left != 0; left &= left - 1) {
        char **why = vm->lacks_why != NULL ? &vm->lacks_why[__builtin_ctzll(left) + 1] : NULL;

        if (c->w != NULL) {
            buf_str(c->w, why != NULL && *why != NULL ? *why : "");
        } else if (why != NULL) {
            serialize_heap_string(c, why, TEXT_SIZE);
        }
    }
}

static void serialize_storage_migration(struct codec *c, void *object)
{
    struct vm *vm = object;
    struct vm_copy *v = vm->copy = serialize_whether_struct_exists(c, vm->copy, sizeof *v);

    if (v == NULL) {
        return;
    }
    v->files = serialize_bounded_uint(c, v->files, COPIES_MAX + 1);
    if (c->r != NULL) {
        v->file = codec_alloc_array(c, v->files, sizeof *v->file);
    }
    for (unsigned i = 0; v->file != NULL && i < v->files; i++) {
        C_STR(c, v->file[i].from);
        C_STR(c, v->file[i].to);
        v->file[i].is = serialize_bounded_uint(c, v->file[i].is, COPIED_ENDS);
        if (!LEGACY_BELOW(c, 8)) {
            serialize_bool(c, &v->file[i].keep);
        }
    }
    serialize_u64(c, &v->tag);
    serialize_bool(c, &v->unsettled);
    serialize_bool(c, &v->begun);
    serialize_bool(c, &v->keep);
    serialize_bool(c, &v->quick);
    serialize_u64(c, &v->limit);
    serialize_node_id(c, &v->agent_on);
    serialize_u32(c, &v->tries);
    serialize_bool(c, &v->wait);
    C_STR(c, v->error);
    if (c->level >= 11) {
        serialize_bool(c, &v->reuse);
    }
}

static void serialize_storage_target_disk_ids(struct codec *c, void *object)
{
    struct vm *vm = object;

    vm->targets = serialize_bounded_uint(c, vm->targets, TARGETS_MAX + 1);
    for (unsigned i = 0; i < vm->targets; i++) {
        serialize_u64(c, &vm->target[i].path);
        serialize_u64(c, &vm->target[i].id);
    }
}

static void serialize_external_migration(struct codec *c, void *object)
{
    struct vm *vm = object;
    struct vm_away *w = vm->away = serialize_whether_struct_exists(c, vm->away, sizeof *w);

    if (w == NULL) {
        return;
    }
    C_STR(c, w->networks);
    C_STR(c, w->pool);
    C_STR(c, w->host);
    serialize_u64(c, &w->tag);
    serialize_u64(c, &w->limit);
    serialize_bool(c, &w->keep);
    serialize_bool(c, &w->check);
}

static void serialize_replica(struct codec *c, void *object)
{
    struct vm *vm = object;

    vm->replica = serialize_whether_struct_exists(c, vm->replica, sizeof *vm->replica);
    if (vm->replica != NULL) {
        c_fields(c, &replica_type, vm->replica);
    }
}

static void serialize_backup_request(struct codec *c, void *object)
{
    struct vm_backup *b = &((struct vm *)object)->backup;
    struct backup_request *r = b->request = serialize_whether_struct_exists(c, b->request, sizeof *r);

    if (r == NULL) {
        return;
    }
    serialize_u64(c, &r->id);
    C_STR(c, r->by);
    C_STR(c, r->to);
    serialize_u32(c, &r->keep);
    serialize_bool(c, &r->finished);
    C_STR(c, r->error);
    C_STR(c, r->folder);
    serialize_i64(c, &r->time_ms);
    serialize_u32(c, &r->points);
    serialize_bool(c, &r->quiesced);
    serialize_bool(c, &r->copied);
    if (!LEGACY_BELOW(c, 9)) {
        C_STR(c, r->warning);
        serialize_bool(c, &r->by_operator);
    }
    if (c->level >= SHORTCOMINGS_LEVEL) {
        C_STR(c, r->shortcomings);
    }
    if (c->level >= HOOK_LEVEL) {
        serialize_bool(c, &r->overrides_hook);
    }
}

static void serialize_optional_string(struct codec *c, char **text, size_t max)
{
    bool exists = *text != NULL;

    serialize_bool(c, &exists);
    if (exists) {
        serialize_heap_string(c, text, max);
    }
}

static void serialize_backup_ops_and_points(struct codec *c, void *object)
{
    struct vm_backup *b = &((struct vm *)object)->backup;

    for (unsigned i = 0; i < BACKUP_ORIGINS; i++) {
        struct backup_op *o = b->op[i] = serialize_whether_struct_exists(c, b->op[i], sizeof *o);

        if (o == NULL) {
            continue;
        }
        serialize_u64(c, &o->id);
        serialize_i64(c, &o->started_ms);
        serialize_i64(c, &o->ended_ms);
        o->state = serialize_bounded_uint(c, o->state, OPS_STATES);
        serialize_node_id(c, &o->node);
        serialize_u32(c, &o->percent);
        C_STR(c, o->by);
        C_STR(c, o->error);
        if (c->level >= BACKUP_RESULTS_LEVEL) {
            C_STR(c, o->directory);
        }
    }
    serialize_optional_string(c, &b->points, EVENT_VALUE_MAX);
    serialize_optional_string(c, &b->deleted, EVENT_VALUE_MAX);
}

static void serialize_backup_results(struct codec *c, void *object)
{
    struct vm_backup *b = &((struct vm *)object)->backup;
    unsigned n = serialize_bounded_uint(c, b->results, BACKUP_RESULTS_KEPT + 1);

    if (c->r != NULL && n > 0) {
        b->result = codec_alloc_array(c, n, sizeof *b->result);
        b->results = b->result != NULL ? n : 0;
    }
    for (unsigned i = 0; i < b->results; i++) {
        struct backup_result *r = &b->result[i];

        C_STR(c, r->directory);
        C_STR(c, r->error);
        serialize_u64(c, &r->nodes);
        serialize_i64(c, &r->point_ms);
        serialize_i64(c, &r->ended_ms);
        r->state = serialize_bounded_uint(c, r->state, OPS_STATES);
    }
}

static void serialize_last_used_disk_images(struct codec *c, void *object)
{
    serialize_optional_string(c, &((struct vm *)object)->images.record, IMAGE_RECORD_MAX);
}

static void serialize_readiness(struct codec *c, void *object)
{
    struct vm_readiness *r = &((struct vm *)object)->readiness;

    for (unsigned i = 0; i < readiness_findings_at_level(c->level); i++) {
        serialize_u64(c, &r->reporters[i]);
        if (r->reporters[i] != 0) {
            serialize_heap_string(c, &r->finding[i], EVENT_VALUE_MAX);
        }
    }
    serialize_optional_string(c, &r->host_backing, IMAGE_RECORD_MAX);
    serialize_bool(c, &r->alerted);
}

static void serialize_luns(struct codec *c, void *object)
{
    struct vm_luns *luns = &((struct vm *)object)->luns;
    unsigned n = serialize_bounded_uint(c, luns->n, DISKS_MAX + 1);

    if (c->r != NULL && n > 0) {
        luns->lun = codec_alloc_array(c, n, sizeof *luns->lun);
        luns->n = luns->lun != NULL ? n : 0;
    }
    for (unsigned i = 0; i < luns->n; i++) {
        struct vm_lun *lun = &luns->lun[i];

        C_STR(c, lun->disk);
        serialize_optional_string(c, &lun->names, LUN_NAMES_SIZE);
        serialize_u64(c, &lun->on.reachable);
        serialize_u64(c, &lun->on.failed);
        serialize_u64(c, &lun->on.absent);
        serialize_u64(c, &lun->on.named);
        serialize_u64(c, &lun->on.confirmed);
        serialize_optional_string(c, &lun->error, TEXT_SIZE);
        serialize_i64(c, &lun->failed_ms);
    }
}

/* ---- the tables ---- */

/* clang-format off */

/* The IN_JSON fields appear in `vm show`. */
static const struct field vm_fields[] = {
    {MEMBER(vm, name)},
    {MEMBER(vm, uuid)},
    {.codec = serialize_vm_definition},
    {.codec = serialize_vm_settings},
    {MEMBER(vm, wanted), .range = WANT_PAUSED + 1},
    {MEMBER(vm, owner), .range = NODES_MAX + 1},
    {MEMBER(vm, home), .range = NODES_MAX + 1},
    {.codec = serialize_claims},
    {MEMBER(vm, saved.tag)},
    {MEMBER(vm, saved.consumed)},
    {MEMBER(vm, saved.path)},
    {MEMBER(vm, op)},
    {MEMBER(vm, job)},
    {MEMBER(vm, wait)},
    {MEMBER(vm, tries), .use = IN_JSON, .name = "tries"},
    {MEMBER(vm, restarts), .use = IN_JSON, .name = "restarts"},
    {MEMBER(vm, restart_since_ms)},
    {MEMBER(vm, changed)},
    {MEMBER(vm, error)},
    {MEMBER(vm, conflicts), .level = 2},
    {MEMBER(vm, unclear_looks), .level = 2},
    {MEMBER(vm, nodes_lost_in_start), .level = 2},
    {MEMBER(vm, ended), .level = 2},
    {MEMBER(vm, disk_only_on), .level = 2, .range = NODES_MAX + 1},
    {.codec = serialize_pending_definition, .level = 3},
    {MEMBER(vm, restart), .level = 3},
    {MEMBER(vm, stuck_live), .level = 3},
    {MEMBER(vm, found), .level = 3},
    {MEMBER(vm, suspended), .level = 3},
    {MEMBER(vm, end.time_ms), .level = 3},
    {MEMBER(vm, end.node), .level = 3, .range = NODES_MAX + 1},
    {MEMBER(vm, end.cause), .level = 3},
    {MEMBER(vm, end.text), .level = 3},
    {MEMBER(vm, lacks), .level = 3},
    {MEMBER(vm, lacks_what), .level = 3},
    {MEMBER(vm, tied), .level = 3},
    {MEMBER(vm, fixed), .level = 3},
    {.codec = serialize_host_file_checksums, .level = 3},
    {MEMBER(vm, files_ran), .level = 3},
    {.codec = serialize_storage_migration, .level = 4},
    {MEMBER(vm, abroad), .level = 4, .range = ABROADS},
    {MEMBER(vm, abroad_uri), .level = 4},
    {MEMBER(vm, abroad_text), .level = 4},
    {MEMBER(vm, stays), .level = 4},
    {MEMBER(vm, abroad_limit), .level = 4},
    {.codec = serialize_external_migration, .level = 4},
    {MEMBER(vm, told_down), .level = 5},
    {MEMBER(vm, guest), .level = 6, .range = GUESTS},
    {MEMBER(vm, has_agent), .level = 6},
    {MEMBER(vm, guest_at), .level = 6},
    {MEMBER(vm, guest_ms), .level = 6},
    {.codec = serialize_replica, .level = 6},
    {MEMBER(vm, pace.kib), .level = 6},
    {MEMBER(vm, pace.dirty_kib_s), .level = 6},
    {MEMBER(vm, pace.still_ms), .level = 6},
    {MEMBER(vm, processor), .level = 6},
    {MEMBER(vm, cpu_model), .level = 6},
    {.codec = serialize_last_used_disk_images, .level = 7},
    {MEMBER(vm, images.learned), .level = 7},
    {MEMBER(vm, images.sealed), .level = 7},
    {MEMBER(vm, images.launches), .level = 7},
    {MEMBER(vm, images.changed), .level = 7},
    {MEMBER(vm, images.lost_on), .level = 7, .range = NODES_MAX + 1},
    {MEMBER(vm, images.lost_claim), .level = 7},
    {MEMBER(vm, images.refusal), .level = 7},
    {MEMBER(vm, stop.by), .level = 7},
    {MEMBER(vm, stop.time_ms), .level = 7},
    {MEMBER(vm, machine), .level = 7},
    {.codec = serialize_missing_resource_reasons, .level = 7},
    {MEMBER(vm, lacks_feature), .level = 7},
    {.codec = serialize_storage_target_disk_ids, .level = 7},
    {MEMBER(vm, moved_ms), .level = 7},
    {MEMBER(vm, pace.start_ms), .level = 7},
    {MEMBER(vm, blocks_update), .level = 7},
    {MEMBER(vm, shared), .level = 7},
    {MEMBER(vm, reserved), .level = 7},
    {MEMBER(vm, turn.index), .level = 7},
    {MEMBER(vm, turn.awaits_agent), .level = 7},
    {MEMBER(vm, turn.awaits_check), .level = 7},
    {MEMBER(vm, turn.overdue), .level = 7},
    {MEMBER(vm, check.state), .level = 7, .range = CHECK_STATES},
    {MEMBER(vm, check.index), .level = 7},
    {MEMBER(vm, check.since_ms), .level = 7},
    {MEMBER(vm, check.passed_at), .level = 7},
    {MEMBER(vm, check.with_others), .level = 7},
    {MEMBER(vm, check.answer), .level = 7},
    {MEMBER(vm, check_avoids), .level = 7, .range = NODES_MAX + 1},
    {MEMBER(vm, cpu_claim), .level = 8},
    {MEMBER(vm, has_host_cpu), .level = 8},
    {MEMBER(vm, blocker), .level = 8},
    {MEMBER(vm, fixed_by_blocker), .level = 8},
    {MEMBER(vm, open_save.job), .level = 8},
    {MEMBER(vm, open_save.node), .level = 8, .range = NODES_MAX + 1},
    {MEMBER(vm, unclear_why), .level = 8},
    {MEMBER(vm, reverting), .level = 8},
    {MEMBER(vm, backup.since_ms), .level = 8},
    {MEMBER(vm, backup.done_ms), .level = 8},
    {MEMBER(vm, backup.began_ms), .level = 8},
    {MEMBER(vm, backup.failed_ms), .level = 8},
    {MEMBER(vm, backup.node), .level = 8, .range = NODES_MAX + 1},
    {MEMBER(vm, backup.overdue), .level = 8},
    {MEMBER(vm, backup.error), .level = 8},
    {.codec = serialize_backup_request, .level = 8},
    {.codec = serialize_readiness, .level = 9},
    {MEMBER(vm, lock.met_on), .level = 9, .range = NODES_MAX + 1},
    {MEMBER(vm, lock.lost_node), .level = 9, .range = NODES_MAX + 1},
    {MEMBER(vm, lock.reports), .level = 9},
    {MEMBER(vm, lock.disk), .level = 9},
    {MEMBER(vm, pending.unconfirmed), .level = 9},
    {MEMBER(vm, pending.ends_install), .level = 9},
    {MEMBER(vm, pending.fallback), .level = 9, .range = FALLBACK_STATES},
    {MEMBER(vm, pending.failure), .level = 9},
    {.codec = serialize_last_run_definition, .level = 9},
    {MEMBER(vm, last_run.own_disks), .level = 9},
    {MEMBER(vm, last_run.files_ran), .level = 9},
    {MEMBER(vm, last_run.owner), .level = 9, .range = NODES_MAX + 1},
    {MEMBER(vm, last_run.disk_only_on), .level = 9, .range = NODES_MAX + 1},
    {MEMBER(vm, last_run.start), .level = 9},
    {MEMBER(vm, last_run.start_failed), .level = 9},
    {MEMBER(vm, last_run.lost), .level = 9},
    {MEMBER(vm, last_run.dropped), .level = 9, .range = DROP_REASONS},
    {MEMBER(vm, backup.damage), .level = 9},
    {MEMBER(vm, backup.skipped_ms), .level = 9},
    {.codec = serialize_backup_ops_and_points, .level = 9},
    {MEMBER(vm, condition), .level = 10, .range = CONDITIONS},
    {MEMBER(vm, condition_ms), .level = 10},
    {MEMBER(vm, backup.writer), .level = 10},
    {MEMBER(vm, backup.chosen_retention), .level = 10},
    {MEMBER(vm, backup.shortcomings), .level = SHORTCOMINGS_LEVEL},
    {MEMBER(vm, pace.scan_ms), .level = 10},
    {MEMBER(vm, pace.exit_ms), .level = 10},
    {MEMBER(vm, lost_from), .level = 10, .range = NODES_MAX + 1},
    {MEMBER(vm, left_by_failback), .level = 10},
    {MEMBER(vm, pace.stop_ms), .level = 10},
    {MEMBER(vm, shutdown.restarts), .level = 10},
    {MEMBER(vm, shutdown.saves), .level = 10},
    {MEMBER(vm, shutdown.killed), .level = 10},
    {MEMBER(vm, shutdown.stops), .level = 10},
    {MEMBER(vm, shutdown.rescue), .level = 10},
    {MEMBER(vm, saved.refusal), .level = 10},
    {MEMBER(vm, images.next_refusal), .level = 10},
    {MEMBER(vm, room.action), .level = 10, .range = ROOM_ACTIONS},
    {MEMBER(vm, room.to), .level = 10, .range = NODES_MAX + 1},
    {MEMBER(vm, room.order), .level = 10},
    {MEMBER(vm, room.serves), .level = 10},
    {MEMBER(vm, room.plans), .level = 10},
    {MEMBER(vm, room.displaced_in), .level = 10},
    {MEMBER(vm, room.displaced_by), .level = 10, .use = IN_JSON, .name = "displaced_by"},
    {MEMBER(vm, room.awaited_host), .level = 11, .range = NODES_MAX + 1},
    {MEMBER(vm, unstored), .level = 11},
    {MEMBER(vm, size.disk_mib), .level = 11},
    {MEMBER(vm, size.snapshots), .level = 11},
    {MEMBER(vm, size.measured), .level = 11},
    {MEMBER(vm, size.changed), .level = 11},
    {.codec = serialize_luns, .level = LUNS_LEVEL},
    {MEMBER(vm, luns.resized), .level = LUNS_LEVEL},
    {MEMBER(vm, luns.loss.node), .level = LUNS_LEVEL, .range = NODES_MAX + 1},
    {MEMBER(vm, luns.loss.index), .level = LUNS_LEVEL},
    {MEMBER(vm, luns.loss.long_at), .level = LUNS_LEVEL},
    {MEMBER(vm, failure.time_ms), .level = 11},
    {MEMBER(vm, failure.kind), .level = 11, .range = GUEST_FAILURES},
    {MEMBER(vm, failure.count), .level = 11},
    {MEMBER(vm, failure.unrecovered), .level = 11},
    {MEMBER(vm, failure.index), .level = 11},
    {MEMBER(vm, failure.run_ended), .level = 11},
    {MEMBER(vm, disk_job), .level = DISK_JOB_LEVEL},
    {MEMBER(vm, only_method_failed), .level = DISK_JOB_LEVEL},
    {MEMBER(vm, creation_key.id), .level = CREATION_KEY_LEVEL},
    {MEMBER(vm, creation_key.digest), .level = CREATION_KEY_LEVEL},
    {MEMBER(vm, stop_wait.op), .level = STOP_WAIT_LEVEL},
    {MEMBER(vm, stop_wait.rounds), .level = STOP_WAIT_LEVEL},
    {MEMBER(vm, stop.forced), .level = 11},
    {MEMBER(vm, cut_off_on), .level = 11},
    {.codec = serialize_backup_results, .level = BACKUP_RESULTS_LEVEL},
    {MEMBER(vm, outage), .level = OUTAGES_LEVEL},
    {MEMBER(vm, hook.step), .level = HOOK_LEVEL, .range = HOOK_STEPS},
    {MEMBER(vm, hook.work), .level = HOOK_LEVEL, .range = HOOK_WORKS},
    {MEMBER(vm, hook.since), .level = HOOK_LEVEL},
    {MEMBER(vm, hook.serves), .level = HOOK_LEVEL},
    {MEMBER(vm, hook.session), .level = HOOK_LEVEL},
    {MEMBER(vm, hook.owes_after), .level = HOOK_LEVEL},
    {MEMBER(vm, hook.overdue), .level = HOOK_LEVEL},
    {MEMBER(vm, hook.program), .level = HOOK_LEVEL},
    {MEMBER(vm, hook.failure), .level = HOOK_LEVEL},
    {MEMBER(vm, hook.refused_ms), .level = HOOK_LEVEL},
    {MEMBER(vm, hook.refused_in), .level = HOOK_LEVEL},
    {MEMBER(vm, check.boot.in_progress), .level = READY_LEVEL},
    {MEMBER(vm, check.boot.check_passed), .level = READY_LEVEL},
    {MEMBER(vm, check.boot.check_proven), .level = READY_LEVEL},
    {MEMBER(vm, check.boot.started_ms), .level = READY_LEVEL},
    {MEMBER(vm, check.boot.took_ms), .level = READY_LEVEL},
    {MEMBER(vm, check.boot.node_lost), .level = READY_LEVEL},
    {MEMBER(vm, check.boot.crash_took_ms), .level = READY_LEVEL},
};
const struct object_type vm_type = {"vm add", vm_fields, sizeof vm_fields / sizeof vm_fields[0]};

/* The replica's arguments are in table_replica.c, because `replica add` and `replica set` describe them
 * differently. */
static const struct field replica_fields[] = {
    {MEMBER(vm_replica, site), .use = IN_JSON | IN_CONFIG, .name = "site"},
    {MEMBER(vm_replica, disks), .use = IN_CONFIG, .name = "disks"},
    {MEMBER(vm_replica, every_ms), .use = IN_JSON | IN_CONFIG, .name = "every_ms"},
    {MEMBER(vm_replica, points), .use = IN_JSON | IN_CONFIG, .name = "points"},
    {MEMBER(vm_replica, limit), .use = IN_JSON | IN_CONFIG, .name = "limit"},
    {MEMBER(vm_replica, hours), .use = IN_JSON | IN_CONFIG, .name = "hours"},
    {MEMBER(vm_replica, address), .use = IN_JSON | IN_CONFIG, .name = "address"},
    {MEMBER(vm_replica, begin_ms), .use = IN_JSON, .name = "begins", .arg = {.type = ARG_TIME}},
    {MEMBER(vm_replica, proven_ms), .use = IN_JSON, .name = "proven", .arg = {.type = ARG_TIME}},
    {MEMBER(vm_replica, paused), .use = IN_CONFIG, .name = "paused"},
    {MEMBER(vm_replica, sync)},
    {MEMBER(vm_replica, health), .range = REPLICA_HEALTHS},
    {MEMBER(vm_replica, since_ms)},
    {MEMBER(vm_replica, text)},
    {MEMBER(vm_replica, asked)},
    {MEMBER(vm_replica, taken_over)},
    {MEMBER(vm_replica, wish)},
    {MEMBER(vm_replica, ran)},
    {MEMBER(vm_replica, new_name), .level = 9},
    {MEMBER(vm_replica, new_name_ms), .level = 9},
    {MEMBER(vm_replica, new_name_acknowledged), .level = 9},
    {MEMBER(vm_replica, shortcomings), .level = SHORTCOMINGS_LEVEL},
};
const struct object_type replica_type = {"replica add", replica_fields, sizeof replica_fields / sizeof replica_fields[0]};

/* clang-format on */
