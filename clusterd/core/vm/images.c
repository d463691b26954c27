#include "core/vm/images.h"

#include <stdlib.h>
#include <string.h>

#include "core/apply/result.h"
#include "core/op/op.h"
#include "core/volume/luns.h"

/* ---- the record of the image files that a VM last ran on ---- */

static bool find_image_entry_of_kind(const char *record, enum image_kind kind, struct image_entry *out)
{
    while (image_list_parse_next_entry(&record, out)) {
        if (out->kind == kind) {
            return true;
        }
    }
    return false;
}

static bool record_is_valid(const struct state *s, const char *text)
{
    struct image_entry entry;

    if (strlen(text) > IMAGE_RECORD_MAX || !image_list_is_valid(text)) {
        return false;
    }
    return s->level >= LEFT_IMAGES_LEVEL || !(find_image_entry_of_kind(text, IMAGE_LEFT, &entry) ||
                                              find_image_entry_of_kind(text, IMAGE_SUCCESSOR, &entry));
}

static int set_vm_image_record(struct apply *a, struct vm *vm, const char *text)
{
    char *record;

    text = text != NULL ? text : "";
    if (!record_is_valid(a->s, text)) {
        return reject(a, RC_BAD_INPUT, "the list of disk images of VM '%s' is malformed", vm->name);
    }
    record = strdup(text);
    if (record == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    free(vm->images.record);
    vm->images.record = record;
    return 0;
}

/* Whether the files' modification times can be recorded as final ("sealed"), because no QEMU can write to
 * the files: the VM is off, or the reporting node has just stopped it. */
static bool image_file_times_are_final(const struct apply *a, const struct vm *vm)
{
    const struct job *j = state_job(a->s, vm->job);

    return vm->claims == 0 || (vm->claims == 1 && j != NULL && j->kind == JOB_STOP && j->node == a->e->node);
}

int apply_vm_images_report(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = require_vm(a);
    const struct claim *c = vm != NULL ? vm_claim(vm, e->node) : NULL;
    bool sealed = e->num != 0;
    struct image_entry lost;

    if (vm == NULL) {
        return a->out->rc;
    }
    /* A late report must not replace a newer record (D10). */
    if (e->node != e->origin || e->index < vm->images.changed ||
        (sealed ? !image_file_times_are_final(a, vm) : c == NULL || c->half || c->index > e->index)) {
        return reject(a, RC_REFUSED, "the report on the disk images of VM '%s' is out of date", vm->name);
    }
    if (set_vm_image_record(a, vm, e->text) != 0) {
        return a->out->rc;
    }
    if (!LEGACY_BELOW(a->s, 10)) {
        const char *refusal = event_get(e, "start_refusal");

        text_copy(vm->images.next_refusal, sizeof vm->images.next_refusal, refusal != NULL ? refusal : "");
    }
    vm->images.changed = a->index;
    vm->images.learned = true;
    vm->images.sealed = sealed;
    vm->images.launches = 0;
    vm->images.lost_claim =
        !sealed && find_image_entry_of_kind(vm->images.record, IMAGE_LOST, &lost) ? c->index : 0;
    vm->images.lost_on = vm->images.lost_claim != 0 ? e->node : 0;
    return 0;
}

void images_describe_report_event(const struct event *e, char *out, size_t size)
{
    struct image_entry lost;

    if (e->num == 0 && find_image_entry_of_kind(e->text, IMAGE_LOST, &lost)) {
        text_format(out, size, "disk image '%s' of running VM '%s' was deleted or replaced", lost.path,
                    e->subject);
    } else {
        text_format(out, size, "recorded the disk images that VM '%s' %s", e->subject,
                    e->num == 0 ? "uses" : "had when it stopped");
    }
}

int images_init_record_of_added_vm(struct apply *a, struct vm *vm)
{
    return LEGACY_BELOW(a->s, 7) ? 0 : set_vm_image_record(a, vm, event_get(a->e, "images"));
}

static void drop_removed_vm_record(struct state *s, unsigned i)
{
    free(s->removed[i].xml);
    free(s->removed[i].record);
    memmove(&s->removed[i], &s->removed[i + 1], (--s->removeds - i) * sizeof s->removed[0]);
}

const struct removed_vm *images_find_removed_vm_record(const struct state *s, const char *uuid)
{
    for (unsigned i = 0; i < s->removeds; i++) {
        if (strcmp(s->removed[i].uuid, uuid) == 0) {
            return &s->removed[i];
        }
    }
    return NULL;
}

void images_keep_record_of_removed_vm(struct state *s, struct vm *vm)
{
    const struct removed_vm *earlier = images_find_removed_vm_record(s, vm->uuid);
    struct removed_vm *r;

    if (!vm->images.learned) {
        return;
    }
    if (earlier != NULL || s->removeds == REMOVED_KEPT) {
        drop_removed_vm_record(s, earlier != NULL ? (unsigned)(earlier - s->removed) : 0);
    }
    r = &s->removed[s->removeds++];
    *r = (struct removed_vm){
        .xml = vm->xml, .record = vm->images.record, .sealed = vm->images.sealed && vm->images.launches == 0};
    text_copy(r->uuid, sizeof r->uuid, vm->uuid);
    vm->xml = vm->images.record = NULL;
}

void images_free_removed_vm_records(struct state *s)
{
    while (s->removeds > 0) {
        drop_removed_vm_record(s, s->removeds - 1);
    }
}

static bool event_has_pair(const struct event *e, const char *key, const char *value)
{
    for (unsigned i = 0; i < e->kvs; i++) {
        if (strcmp(e->kv[i].key, key) == 0 && strcmp(e->kv[i].value, value) == 0) {
            return true;
        }
    }
    return false;
}

/* An external snapshot makes a disk a backing file, and a block commit does the reverse. A file that the VM
 * no longer uses stays in the record as IMAGE_KNOWN. Otherwise it could be mistaken for an overlay with
 * newer data, and block the next start (D10). */
static enum image_kind kind_in_new_definition(const struct apply *a, const struct vm *vm,
                                              const struct image_entry *entry)
{
    if ((entry->kind == IMAGE_DISK || entry->kind == IMAGE_LOST) &&
        !disks_have(vm->disk, vm->disks, entry->path)) {
        return IMAGE_KNOWN;
    }
    if (LEGACY_BELOW(a->s, 10) || (entry->kind != IMAGE_DISK && entry->kind != IMAGE_BACKING)) {
        return entry->kind;
    }
    if (event_has_pair(a->e, "below", entry->path)) {
        return IMAGE_BACKING;
    }
    return event_has_pair(a->e, "disk", entry->path) ? IMAGE_DISK : entry->kind;
}

int images_sync_with_definition(struct apply *a, struct vm *vm)
{
    const char *at = vm->images.record;
    struct image_entry entry;
    struct buf b = BUF_INIT;
    bool changed = false;
    int rc;

    if (at == NULL) {
        return 0;
    }
    while (image_list_parse_next_entry(&at, &entry)) {
        enum image_kind kind = kind_in_new_definition(a, vm, &entry);

        if (kind != entry.kind) {
            entry.kind = kind;
            entry.mtime_ns = kind == IMAGE_KNOWN ? 0 : entry.mtime_ns;
            changed = true;
        }
        if (b.len + 4 * sizeof entry < IMAGE_RECORD_MAX) {
            image_list_add(&b, &entry);
        }
    }
    rc =
        b.failed ? reject(a, RC_NO_MEMORY, "out of memory") : set_vm_image_record(a, vm, image_list_text(&b));
    vm->images.changed = changed ? a->index : vm->images.changed;
    buf_fini(&b);
    return rc;
}

void images_clear_records_on_volume(struct state *s, const struct volume *v)
{
    for (unsigned i = 0; i < s->vms; i++) {
        struct vm *vm = s->vm[i];
        char *end = vm->images.record;
        const char *at = end, *from = end;
        struct image_entry entry;

        if (end == NULL || (vm->claims != 0 && vm->claim[0].ran)) {
            continue;
        }
        for (; image_list_parse_next_entry(&at, &entry); from = at) {
            if (!image_was_used_by_vm(&entry) || vm_volume(s, entry.path) != v) {
                memmove(end, from, (size_t)(at - from));
                end += at - from;
            }
        }
        if (end != at) {
            *end = '\0';
            memset(vm->images.refusal, 0, sizeof vm->images.refusal);
            vm->images.changed = s->index;
        }
    }
}

void images_list_recorded_files(const struct vm *vm, struct buf *out)
{
    const char *at = vm->images.record;
    struct image_entry entry;

    while (image_list_parse_next_entry(&at, &entry)) {
        image_list_add(out, &entry);
    }
}

node_set vm_nodes_with_volumes_online(const struct state *s, const struct vm *vm)
{
    node_set nodes = vm->disks > 0 ? ~(node_set)0 : 0;

    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        nodes &= v != NULL ? v->online : nodes;
    }
    for (unsigned i = 0; i < vm->claims; i++) { /* placeholders would be mistaken for lost images (D13) */
        nodes &= vm->claim[i].placeholders != PLACEHOLDERS_NONE ? ~NODE_BIT(vm->claim[i].node) : nodes;
    }
    return nodes & ~vm_nodes_with_failed_lun(vm);
}

/* ---- disks of other VMs ---- */

#define DIRECTORY_BITS 4 /* one in each quarter of the filter */

static size_t directory_length(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? (size_t)(slash + 1 - path) : 0;
}

bool images_record_has_backing_files(const struct vm *vm)
{
    return vm->images.record != NULL && strstr(vm->images.record, "backing,") != NULL;
}

uint64_t images_directory_filter(const struct vm *vm)
{
    uint64_t filter = 0;

    for (unsigned i = 0; i < vm->disks; i++) {
        uint64_t hash = hash_bytes((struct hash){0, 0}, vm->disk[i], directory_length(vm->disk[i])).lo;

        for (unsigned quarter = 0; quarter < DIRECTORY_BITS; quarter++, hash /= 16) {
            filter |= UINT64_C(1) << (16 * quarter + hash % 16);
        }
    }
    return filter;
}

static bool vm_is_overlay_on_disk_of_other_vm(const struct vm *overlay_vm, const struct vm *base_vm)
{
    const char *at = overlay_vm->images.record;
    struct image_entry entry;

    while (image_list_parse_next_entry(&at, &entry)) {
        if (entry.kind == IMAGE_BACKING && disks_have(base_vm->disk, base_vm->disks, entry.path)) {
            return true;
        }
    }
    return false;
}

static bool has_disk_in_same_directory(const struct vm *vm, const char *path)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        size_t length = directory_length(vm->disk[i]);

        if (strncmp(vm->disk[i], path, length) == 0 && strchr(path + length, '/') == NULL) {
            return true;
        }
    }
    return false;
}

static bool has_disk_on_same_volume(const struct state *s, const struct vm *vm, const char *path)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        if (vm_volume(s, vm->disk[i]) == vm_volume(s, path)) {
            return true;
        }
    }
    return false;
}

static bool is_file_readable_on_node(const struct state *s, const char *path, uint32_t node)
{
    const struct volume *v = vm_volume(s, path);

    return v != NULL && volume_has_files(v) && (v->online & NODE_BIT(node)) != 0;
}

static bool is_surveyed(const struct vm *vm, const struct images_survey *survey)
{
    return survey->index != 0 && (vm->changed <= survey->index ||
                                  (vm->op != 0 && vm->op >= survey->first_op && vm->op <= survey->last_op));
}

/* Without `include_all_stopped_vms`, as in an automatic start, the stored image records say which disks of
 * other VMs might be overlays, because reading every image's header would slow down a recovery. */
void images_list_disks_of_other_vms(const struct state *s, const struct vm *vm, uint32_t node,
                                    bool include_all_stopped_vms, struct images_survey survey,
                                    struct buf *out)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *other = s->vm[i];
        bool clone = vm == NULL || (other->has_backing_files && vm_is_overlay_on_disk_of_other_vm(other, vm));
        bool unread = other->claims == 0 && (include_all_stopped_vms || !other->images.learned) &&
                      !is_surveyed(other, &survey);

        if (other == vm || (!clone && !unread &&
                            __builtin_popcountll(other->directories & vm->directories) < DIRECTORY_BITS)) {
            continue;
        }
        for (unsigned k = 0; k < other->disks; k++) {
            const char *path = other->disk[k];
            bool suspect =
                clone || (unread && (include_all_stopped_vms || has_disk_on_same_volume(s, vm, path)));

            if ((suspect || has_disk_in_same_directory(vm, path)) &&
                is_file_readable_on_node(s, path, node)) {
                image_list_add_path(out, suspect ? IMAGE_OTHER : IMAGE_SKIP, path);
            }
        }
    }
}

/* ---- the last copy of a deleted image (D11) ---- */

#define RESCUE_LEVEL 11 /* all nodes rescue a deleted image (shell/vm/rescue.h); alerts store the hint */

bool vm_holds_last_copy_of_image(const struct state *s, const struct vm *vm, struct image_entry *lost)
{
    const struct claim *c = vm->images.lost_on != 0 ? vm_claim(vm, vm->images.lost_on) : NULL;
    const struct volume *v;
    struct image_entry entry;

    lost = lost != NULL ? lost : &entry;
    if (c == NULL || c->index != vm->images.lost_claim || c->half ||
        !find_image_entry_of_kind(vm->images.record, IMAGE_LOST, lost)) {
        return false;
    }
    v = vm_volume(s, lost->path);
    /* If the volume's mount on that node is stale, QEMU cannot read the data any more either (D8). */
    return v == NULL || (v->dead & NODE_BIT(c->node)) == 0;
}

bool last_copy_describe_data_loss_risk(const struct state *s, const struct vm *vm, char why[TEXT_SIZE],
                                       char hint[TEXT_SIZE])
{
    struct image_entry lost;
    const struct volume *v;

    if (!vm_holds_last_copy_of_image(s, vm, &lost)) {
        return false;
    }
    v = vm_volume(s, lost.path);
    text_format(why, TEXT_SIZE,
                "image '%.200s' was deleted or replaced, and only the running VM still has its data (D11)",
                lost.path);
    if (s->level >= RESCUE_LEVEL) {
        text_format(
            hint, TEXT_SIZE,
            "wait until node '%s' has copied the disk to a new file, and watch with: clusterctl status",
            s->node[vm->images.lost_on].name);
        return true;
    }
    text_format(hint, TEXT_SIZE,
                "to save the data, back up the VM on node '%s': clusterctl vm backup %s --to %s",
                s->node[vm->images.lost_on].name, vm->name, v != NULL ? v->path : "/var/tmp");
    return true;
}

int last_copy_reject_if_held_by_vm(struct apply *a, const struct vm *vm)
{
    char why[TEXT_SIZE], hint[TEXT_SIZE];

    if (!last_copy_describe_data_loss_risk(a->s, vm, why, hint)) {
        return 0;
    }
    (void)reject(a, RC_REFUSED, "%s", why);
    advise(a, "%s; or discard the data: clusterctl vm stop --force %s", hint, vm->name);
    return RC_REFUSED;
}

/* Whether the operation terminates the VM's QEMU process without an operator's --force. */
static bool op_terminates_qemu_without_force(const struct op *o)
{
    return o->kind == OP_STOP ? (o->flags & EVF_FORCE) == 0 || op_is_automatic(o)
                              : o->kind == OP_SAVE || op_row(o->kind)->restarts || op_row(o->kind)->moves;
}

bool images_job_ends_qemu(const struct vm *vm, enum job_kind kind, uint32_t node)
{
    return (kind == JOB_STOP || kind == JOB_SAVE || kind == JOB_MIGRATE || kind == JOB_HAND_OVER) &&
           vm->claims > 0 && vm->claim[0].node == node && !vm->claim[0].half;
}

static bool job_could_destroy_last_copy(const struct state *s, const struct vm *vm, enum job_kind kind,
                                        uint32_t node)
{
    const struct op *o = state_op(s, vm->op);

    if (!images_job_ends_qemu(vm, kind, node)) {
        return false;
    }
    if (o == NULL || !(op_terminates_qemu_without_force(o) || o->kind == OP_STORAGE)) {
        return false;
    }
    if (vm->claims != 1 && kind == JOB_STOP) {
        return false;
    }
    return vm->claim[0].obs != OBS_INCOMING;
}

/* A migration to an external host needs the guard too, but op/leave.c handles its command and result (H1). */
bool images_job_needs_guard(const struct state *s, const struct vm *vm, enum job_kind kind, uint32_t node)
{
    return kind == JOB_HAND_OVER || job_could_destroy_last_copy(s, vm, kind, node);
}

int images_check_job_keeps_last_copy(struct apply *a, const struct vm *vm, enum job_kind kind)
{
    return job_could_destroy_last_copy(a->s, vm, kind, a->e->node) ? last_copy_reject_if_held_by_vm(a, vm)
                                                                   : 0;
}

bool decide_to_protect_last_image_copy(struct decide *d, const struct vm *vm, const struct op *o)
{
    char why[TEXT_SIZE], hint[TEXT_SIZE];

    if (!last_copy_describe_data_loss_risk(d->s, vm, why, hint)) {
        return false;
    }
    if (o != NULL && op_terminates_qemu_without_force(o) && vm->claims == 1) {
        decide_op_end(d, o, OPS_FAILED, why);
        return true;
    }
    if (o == NULL && vm->wanted != WANT_RUNNING && vm->claims == 1 && vm->claim[0].obs != OBS_UNKNOWN) {
        decide_note(d, "%s", why);
        return true;
    }
    return false;
}

/* ---- jobs ---- */

static bool job_launches_vm(enum job_kind kind)
{
    return job_row(kind)->needs == NEEDS_NOWHERE;
}

void images_count_vm_launch(const struct apply *a, struct vm *vm, enum job_kind kind)
{
    if (!LEGACY_BELOW(a->s, 7) && job_launches_vm(kind)) {
        vm->images.launches++;
        vm->images.changed = a->index;
    }
}

/* Records whether the agent refused to start or restore the VM because its image files seem outdated
 * (D10). An operator's start then fails, and this returns true. An automatic start is retried as usual, so
 * the VM starts as soon as the right file is back. */
static bool handle_launch_result(struct apply *a, struct vm *vm, struct op *o)
{
    const char *why = a->e->text != NULL ? a->e->text : "";
    bool untouched = a->e->num != 0 && result_says_no(a->e, "begun");
    bool refused = untouched && image_error_needs_confirmation(why);

    vm->images.launches -= untouched && vm->images.launches > 0;
    text_copy(vm->images.refusal, sizeof vm->images.refusal, refused ? why : "");
    if (!refused || o == NULL || o->kind != OP_START || o->recovery || o->parent != 0) {
        return false;
    }
    if ((o->phase & START_WAS_OFF) != 0) {
        vm->wanted = vm_is_saved(vm) ? WANT_SAVED : WANT_STOPPED;
    } else {
        text_copy(vm->error, sizeof vm->error, why);
        vm->wait = true;
        vm->tries++;
    }
    op_finish(a, o, OPS_FAILED, why);
    return true;
}

bool images_handle_job_result(struct apply *a, struct vm *vm, const struct job *j)
{
    struct op *o = vm->op == j->op ? state_op(a->s, j->op) : NULL;
    char why[TEXT_SIZE], hint[TEXT_SIZE];

    if (LEGACY_BELOW(a->s, 7)) {
        return false;
    }
    if (job_launches_vm(j->kind)) {
        return handle_launch_result(a, vm, o);
    }
    if (a->e->num == 0 || o == NULL || !job_could_destroy_last_copy(a->s, vm, j->kind, j->node) ||
        vm->claims != 1 || !last_copy_describe_data_loss_risk(a->s, vm, why, hint)) {
        return false;
    }
    if (!o->recovery && o->parent == 0 && !op_row(o->kind)->moves) {
        vm_set_wanted_running(vm); /* restore the desired state, as if the command had been refused */
    }
    op_finish(a, o, OPS_FAILED, why);
    return true;
}
