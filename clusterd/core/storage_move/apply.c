/* apply.c - applies the jobs and results of a storage migration to the VM's list of files (D2, D3). */
#include "core/apply/result.h"
#include "core/storage_move/copy.h"
#include "core/op/op.h"
#include "core/op/storage_firmware.h"

#include <stdio.h>
#include <string.h>

#include "common/net_disk.h"

void copy_follow(struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        /* Now in use, so never overwrite it (D12). */
        (void)copy_forbid_overwriting_target_disk(vm, vm->disk[i]);
    }
    for (unsigned i = 0; vm->copy != NULL && i < vm->copy->files; i++) {
        struct vm_copied *f = &vm->copy->file[i];

        if (f->is == COPIED_WASTE) {
            continue;
        }
        if (f->to[0] != '\0' && copy_definition_has_path(vm, f->to)) {
            f->is = COPIED;
        } else if (f->is == COPIED && copy_definition_has_path(vm, f->from)) {
            f->is = COPIED_NOT;
        }
    }
}

void copy_tidy(const struct state *s, struct vm *vm)
{
    struct vm_copy *c = vm->copy;
    unsigned kept = 0;

    if (c == NULL || c->unsettled || vm->job != 0) {
        return;
    }
    for (unsigned i = 0; i < c->files; i++) {
        const struct vm_copied *f = &c->file[i];
        const char *waste = f->is == COPIED_NOT                       ? (c->begun ? f->to : NULL)
                            : f->is == COPIED && (c->keep || f->keep) ? NULL
                                                                      : f->from;
        /* Keep the entry of an existing disk that the operator named as the target, so that nothing else
         * uses that disk while an agent on a lost node might still write to it (D12). */
        bool reserved =
            f->is == COPIED_NOT && c->agent_on != 0 && disk_is_user_named_device_or_network(f->to);

        if (f->is == COPIED_LATER || reserved || (waste != NULL && copy_path_is_deletable(s, waste))) {
            c->file[kept++] = *f;
        }
    }
    c->files = kept;
    if (kept == 0 && c->agent_on == 0) {
        copy_free(c);
        vm->copy = NULL;
    }
}

void copy_release_targets(const struct state *s, struct vm *vm)
{
    for (unsigned i = 0; vm->op == 0 && vm->copy != NULL && i < vm->copy->files; i++) {
        if (disk_is_user_named_device_or_network(vm->copy->file[i].to)) {
            copy_tidy(s, vm);
            return;
        }
    }
}

void copy_gone(struct vm *vm)
{
    if (vm->copy != NULL) {
        vm->copy->unsettled = false;
    }
}

void copy_node_down(struct vm *vm, uint32_t node)
{
    if (vm->copy != NULL && vm->copy->agent_on == node) {
        vm->copy->agent_on = 0;
    }
}

void copy_heard(struct apply *a, const struct node *n)
{
    unsigned count;
    struct vm *const *timed = state_subset(a->s, VMS_TIMED, &count);

    for (unsigned i = 0; i < count; i++) {
        struct vm *vm = timed[i];
        const char *how;

        if (vm->copy == NULL || vm->copy->agent_on != n->id || vm->job != 0 || a->e->index < vm->changed) {
            continue;
        }
        how = event_get(a->e, vm->uuid);
        if (how == NULL || strcmp(how, obs_key(OBS_UNKNOWN)) != 0) {
            state_touch(a->s, vm);
            vm->copy->agent_on = 0;
        }
    }
}

void copy_begins(struct apply *a, struct vm *vm, enum job_kind kind)
{
    struct vm_copy *c = vm->copy;

    if (c == NULL) {
        return;
    }
    c->begun = c->begun || kind == JOB_MIRROR || kind == JOB_COPY || kind == JOB_MAKE_DISKS;
    if (kind == JOB_MIRROR) {
        c->unsettled = true; /* until the job reports whether the VM uses its old or new files (D2) */
    } else if (kind == JOB_DELETE || kind == JOB_COPY || kind == JOB_MAKE_DISKS) {
        c->agent_on = a->e->node;
    }
}

/* ---- results ---- */

/* Returns the number that follows the key, such as " ms=", or 0 if the key is missing. */
static uint64_t parse_number_after_key(const char *statistics, const char *key)
{
    const char *at = strstr(statistics, key);
    uint64_t n = 0;

    for (at = at != NULL ? at + strlen(key) : ""; *at >= '0' && *at <= '9' && n < UINT64_MAX / 16; at++) {
        n = n * 10 + (uint64_t)(*at - '0');
    }
    return n;
}

/* Stores the measured speed of the copy in the target's struct volume, to estimate later copies. */
static void record_copy_rate(struct apply *a, const struct vm_copy *c)
{
    const char *said = event_get(a->e, "copied");
    uint64_t bytes = said != NULL ? parse_number_after_key(said, "bytes=") : 0,
             ms = said != NULL ? parse_number_after_key(said, " ms=") : 0;
    const struct volume *v = c->files > 0 ? vm_volume(a->s, c->file[0].to) : NULL;

    if (v != NULL && ms > 0 && bytes / ms < UINT64_MAX / 1000) {
        state_volume(a->s, v->name)->copy_rate = bytes >= ms ? bytes / ms * 1000 : 0;
    }
}

/* After the disks have moved, updates the status of the other files, such as the firmware directory and
 * the saved state. */
static void update_status_of_remaining_files(struct apply *a, struct vm *vm, enum job_kind kind)
{
    const char *stays = event_get(a->e, "stays");

    for (unsigned i = 0; i < vm->copy->files; i++) {
        struct vm_copied *f = &vm->copy->file[i];

        if (kind != JOB_COPY && f->is == COPIED_NOT) {
            if (copy_definition_has_path(vm, f->from) || (stays != NULL && strcmp(stays, f->from) == 0)) {
                f->is = COPIED_LATER; /* QEMU has the file open (D4) */
            } else { /* a backing file merged into the copy, or an unused firmware directory */
                f->is = COPIED;
            }
        } else if (kind == JOB_COPY && f->is != COPIED_WASTE) {
            if (vm->saved.path[0] != '\0' && strcmp(vm->saved.path, f->from) == 0) {
                text_copy(vm->saved.path, sizeof vm->saved.path, f->to);
            }
            f->is = COPIED;
        }
    }
}

/* Whether the VM's definition no longer uses any disk file that is still to be copied. */
static bool all_disks_have_moved(const struct vm *vm)
{
    for (unsigned i = 0; i < vm->copy->files; i++) {
        if (vm->copy->file[i].is == COPIED_NOT && disks_have(vm->disk, vm->disks, vm->copy->file[i].from)) {
            return false;
        }
    }
    return true;
}

/* Called when a new definition of the VM is committed. If it names the copies of a JOB_COPY, marks all
 * files as copied, because the agent reports that definition only after it has copied everything. The VM
 * must switch to the copy of its saved state now, not when the job ends: the old saved state names the old
 * disks, and the job might still fail or its result be lost (D2, C6). */
void copy_committed(struct apply *a, struct vm *vm)
{
    const struct job *j = state_job(a->s, vm->job);

    if (!LEGACY_BELOW(a->s, 7) && j != NULL && j->kind == JOB_COPY && vm->copy != NULL &&
        all_disks_have_moved(vm)) {
        update_status_of_remaining_files(a, vm, JOB_COPY);
    }
}

/* Whether the definition that the agent reported is the VM's committed definition (D2). */
static bool reported_definition_is_committed(const struct apply *a, const struct vm *vm)
{
    const char *said = event_get(a->e, "definition");
    char hash[33];

    hash_hex(vm->xml_hash, hash);
    return said != NULL && strcmp(said, hash) == 0;
}

static bool result_confirms_which_files_vm_uses(const struct apply *a, const struct vm *vm)
{
    const char *settled = event_get(a->e, "settled");

    return settled != NULL && strcmp(settled, "yes") == 0 && reported_definition_is_committed(a, vm);
}

static void record_copy_failure(struct apply *a, struct vm *vm, const struct job *j, const char *why)
{
    struct op *o = state_op(a->s, vm->op);
    char text[TEXT_SIZE];

    text_format(text, sizeof text, "%s on node '%s': %s", job_error_name(a->s, j), a->s->node[j->node].name,
                why);
    if (j->op != 0 && (j->kind == JOB_MIRROR || j->kind == JOB_COPY || j->kind == JOB_MAKE_DISKS)) {
        if (o != NULL && o->id == j->op) {
            o->tries++;
            text_copy(o->error, sizeof o->error, text);
        }
        return;
    }
    vm->copy->tries++;
    vm->copy->wait = true;
    text_copy(vm->copy->error, sizeof vm->copy->error, text);
}

/* Clears the entries of the files that have been deleted (D3). */
static void clear_deleted_files(struct vm_copy *c)
{
    for (unsigned i = 0; i < c->files; i++) {
        if (c->file[i].is != COPIED_LATER) {
            c->file[i] = (struct vm_copied){.is = COPIED_WASTE};
        }
    }
}

/* Tells the operator about an old file that the agent has decided to keep. */
static void note_undeleted_file(struct apply *a, const struct vm *vm, const struct job *j)
{
    const char *stays = event_get(a->e, "stays");
    struct op *o = state_op(a->s, vm->op);

    if (!LEGACY_BELOW(a->s, 8) && stays != NULL && o != NULL && o->id == j->op && o->kind == OP_STORAGE) {
        o->phase |= FIRMWARE_NOTED;
        text_format(o->why, sizeof o->why, "an old file was not deleted: %s", stays);
    }
}

static void mark_phase_of_job_op(struct state *s, const struct vm *vm, const struct job *j, uint32_t phase)
{
    struct op *o = state_op(s, vm->op);

    if (o != NULL && o->id == j->op) {
        o->phase |= phase;
    }
}

/* Whether the agent was killed, so that its child process might still create files. The node's next
 * inventory shows whether that process is gone (D3). */
static bool agent_child_might_still_run(const struct apply *a)
{
    return !LEGACY_BELOW(a->s, 7) && a->e->num != 0 && a->e->obs == OBS_UNKNOWN;
}

bool copy_result(struct apply *a, struct vm *vm, const struct job *j)
{
    struct vm_copy *c = vm->copy;
    const char *why = NULL;

    if (c != NULL && j->kind == JOB_MIGRATE && (j->flags & EVF_FOLLOWS) != 0 && a->e->num == 0) {
        /* The VM is paused on the target node, with new firmware files. Keep it paused until its committed
         * definition names those files (D2, D4). */
        c->unsettled = vm->claims != 0 && !reported_definition_is_committed(a, vm);
    }
    if (j->kind != JOB_MIRROR && j->kind != JOB_SETTLE && j->kind != JOB_COPY && j->kind != JOB_DELETE &&
        j->kind != JOB_MAKE_DISKS) {
        return false;
    }
    if (c == NULL) {
        return true;
    }
    if (!LEGACY_BELOW(a->s, 8) && (j->kind == JOB_MIRROR || j->kind == JOB_COPY)) {
        mark_phase_of_job_op(a->s, vm, j, STORAGE_REPORTED);
    }
    if (a->e->num != 0) {
        why = a->e->text ? a->e->text : NO_REASON(a->s);
    }
    if (j->kind == JOB_MIRROR || j->kind == JOB_SETTLE) {
        bool untouched = j->kind == JOB_MIRROR && why != NULL && result_says_no(a->e, "begun");

        c->unsettled = vm->claims != 0 && !untouched && !result_confirms_which_files_vm_uses(a, vm);
        if (why == NULL && c->unsettled && j->kind == JOB_SETTLE) {
            why = WORDING(
                a->s, "the VM's definition could not be updated with the disk paths that the running VM uses",
                "the definition that it has there could not be committed");
        }
    }
    if (j->kind == JOB_DELETE ||
        ((j->kind == JOB_COPY || j->kind == JOB_MAKE_DISKS) && !agent_child_might_still_run(a))) {
        c->agent_on = 0;
    }
    if (j->kind == JOB_DELETE) {
        external_record_files_deleted(a, vm);
    }
    /* If the definition still names the old disks, treat the copy as failed, so that the VM does not
     * switch to the copy of its saved state. */
    if (why == NULL && j->kind == JOB_COPY && !all_disks_have_moved(vm)) {
        why = WORDING(a->s, "the VM's definition was not updated to use the copied disks",
                      "the definition that names the copies was not committed");
    }
    if (why != NULL) {
        record_copy_failure(a, vm, j, why);
        return true;
    }
    c->tries = 0;
    c->error[0] = '\0';
    if (j->kind == JOB_MAKE_DISKS) {
        mark_phase_of_job_op(a->s, vm, j, STORAGE_MADE);
        copy_remember_targets(a, vm);
        return true;
    }
    if (j->kind == JOB_COPY || (j->kind != JOB_DELETE && !c->unsettled && all_disks_have_moved(vm))) {
        record_copy_rate(a, c);
        update_status_of_remaining_files(a, vm, j->kind);
    } else if (j->kind == JOB_DELETE) {
        note_undeleted_file(a, vm, j);
        clear_deleted_files(c);
    }
    if (vm->op == 0 || j->kind == JOB_DELETE) {
        copy_tidy(a->s, vm);
    }
    return true;
}
