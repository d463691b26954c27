/*
 * leave.c - migrates a VM to an external host (H1).
 *
 * 1. JOB_HAND_OVER migrates the VM. Once that job is committed, the VM may be on the external host
 * (ABROAD_GOES), and the cluster no longer starts it. The VM arrives paused. When the agent succeeds, the
 * VM belongs to the external host permanently (ABROAD_GONE).
 *
 * 2. JOB_RELEASE resumes the VM there. JOB_DELETE deletes its old files, and the cluster removes the VM.
 *
 * If the migration's result is unknown, JOB_ASK queries the external host as soon as no agent can still be
 * migrating the VM. That job stops a copy that this migration created and that never ran. The VM is then
 * certainly absent there, and belongs to the cluster again. Until there is a definite answer, neither side
 * starts the VM, and the cluster keeps querying.
 */
#include "core/storage_move/copy.h"
#include "core/guest/guest.h"
#include "core/op/op.h"
#include "core/vm/images.h"
#include "core/volume/storage_driver.h"
#include "core/volume/volume_identity.h"

#include <stdlib.h>
#include <string.h>

#include "common/net_disk.h"

/* Attempts to contact the external host in an operation that an operator began. An automatic operation makes
 * only one. */
#define QUERY_ATTEMPTS 4

#define LEAVE_GUARD_LEVEL 11 /* from this level, a VM with the last copy of an image cannot leave */

/* Bits of op->phase. */
#define RELEASED 1u /* the external host has resumed the VM */
#define DELETED  2u /* deleting the old files was attempted; the operation can end even if some remain */

/* Whether the disk is a block device or network disk that the cluster did not create and so never deletes
 * (D3). */
static bool is_undeletable_disk(const struct state *s, const char *disk)
{
    const struct volume *v = vm_volume(s, disk);

    return !LEGACY_BELOW(s, 7) && v != NULL && !storage_has_capabilities(v, STORAGE_FILES) &&
           !(storage_has_capabilities(v, STORAGE_CREATE) && disk_name_is_cluster_generated(disk));
}

/* Appends the names of the disks for which is_undeletable_disk() is true to `text`. */
static void list_undeletable_disks(const struct state *s, const struct vm *vm, char text[TEXT_SIZE])
{
    const char *before = "; disks that the cluster did not create are left behind: ";

    for (unsigned i = 0; i < vm->disks; i++) {
        if (is_undeletable_disk(s, vm->disk[i])) {
            text_format(text + strlen(text), TEXT_SIZE - strlen(text), "%s'%s'", before, vm->disk[i]);
            before = ", ";
        }
    }
}

/* ---- encryption ---- */

void external_record_unencrypted(const struct apply *a, struct op *o)
{
    if (a->s->level >= UNENCRYPTED_LEVEL && event_get(a->e, "unencrypted") != NULL) {
        o->flags |= EVF_UNENCRYPTED;
    }
}

bool external_op_is_unencrypted(const struct op *o)
{
    return o != NULL && (o->flags & EVF_UNENCRYPTED) != 0;
}

void external_record_encryption(const struct apply *a, struct op *o)
{
    if (a->s->level >= UNENCRYPTED_LEVEL && o != NULL && event_get(a->e, "encryption") != NULL) {
        text_copy(o->transport, sizeof o->transport, event_get(a->e, "encryption"));
    }
}

/* ---- the command ---- */

static int read_network_mappings(struct apply *a, struct vm_away *migration)
{
    size_t len = 0;

    for (unsigned i = 0; i < a->e->kvs; i++) {
        const struct kv *kv = &a->e->kv[i];

        if (strncmp(kv->key, "network.", 8) != 0) {
            continue;
        }
        if (strpbrk(kv->key, " =") != NULL || strpbrk(kv->value, " =") != NULL ||
            len + strlen(kv->key) + strlen(kv->value) + 2 >= sizeof migration->networks) {
            return reject(a, RC_BAD_INPUT, "'%s=%s' is not a valid network mapping (OLD=NEW)", kv->key + 8,
                          kv->value);
        }
        text_format(migration->networks + len, sizeof migration->networks - len, "%s%s=%s",
                    len > 0 ? " " : "", kv->key + 8, kv->value);
        len = strlen(migration->networks);
    }
    return 0;
}

static int read_external_migration_arguments(struct apply *a, struct vm_away *migration)
{
    const char *uri = event_get(a->e, "uri"), *pool = event_get(a->e, "pool");

    if (uri == NULL || strlen(uri) >= PATH_SIZE || strncmp(uri, "qemu", 4) != 0 ||
        strstr(uri, "://") == NULL) {
        (void)reject(a, RC_BAD_INPUT, "'%.100s' is not a valid libvirt connection URI",
                     uri != NULL ? uri : "");
        advise(a, "use a URI such as qemu+ssh://HOST/system");
        return RC_BAD_INPUT;
    }
    text_copy(migration->pool, sizeof migration->pool, pool);
    migration->limit = event_get_u64(a->e, "limit", 0);
    migration->keep = event_get(a->e, "keep") != NULL;
    migration->check = event_get(a->e, "check") != NULL;
    return read_network_mappings(a, migration);
}

static int check_vm_can_leave_cluster(struct apply *a, const struct vm *vm)
{
    const char *stuck = vm_stuck_live(vm);

    if (vm->abroad != ABROAD_NO) {
        (void)reject(a, RC_REFUSED, "VM '%s' may already be on host '%s', outside the cluster (H1)", vm->name,
                     vm->abroad_uri);
        advise(a, "for details: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING) {
        (void)reject(a, RC_REFUSED, "VM '%s' is %s; only a running VM can be migrated to an external host",
                     vm->name, vm_state_text(a->s, vm));
        advise(a, "start the VM first: clusterctl vm start %s", vm->name);
        return RC_REFUSED;
    }
    /* D11: a host that shares the volume would open the image by its path. */
    if (a->s->level >= LEAVE_GUARD_LEVEL && last_copy_reject_if_held_by_vm(a, vm) != 0) {
        return RC_REFUSED;
    }
    if (vm->fixed[0] != '\0') {
        return reject(a, RC_REFUSED, "VM '%s' cannot be live-migrated or saved: %s", vm->name, vm->fixed);
    }
    if (vm->shared != 0) { /* the cluster could no longer tell who writes to that disk (S8) */
        (void)reject(a, RC_REFUSED, "VM '%s' has a shared disk, so it cannot leave the cluster (S8)",
                     vm->name);
        advise(a, "detach the shared disk first: clusterctl vm edit %s", vm->name);
        return RC_REFUSED;
    }
    /* A migration to an external host would not respect that guest cluster members move one at a time, nor
     * the limit on their downtime (G1). */
    if (vm_guests_rule(vm) != NULL) {
        (void)reject(a, RC_REFUSED, "VM '%s' is a member of a guest cluster (rule %llu)", vm->name,
                     (unsigned long long)vm_guests_rule(vm)->id);
        advise(a, "take the VM out of that rule first: clusterctl rule remove %llu",
               (unsigned long long)vm_guests_rule(vm)->id);
        return RC_REFUSED;
    }
    if (LEGACY_BELOW(a->s, 7) && vm_device(a->s, vm) != NULL) {
        (void)reject(a, RC_REFUSED,
                     "disk '%.200s' of VM '%s' is not an image file, and only image files can be migrated to "
                     "a host outside the cluster",
                     vm_device(a->s, vm), vm->name);
        advise(a, "transfer the VM as a backup instead: clusterctl vm backup %s --to DIR", vm->name);
        return RC_REFUSED;
    }
    return stuck == NULL ? 0 : reject(a, RC_REFUSED, "VM '%s': " STUCK, vm->name, WHY_STUCK(vm));
}

static int begin_external_migration(struct apply *a)
{
    struct vm *vm = require_vm(a);
    struct vm_away *w;
    struct op *o;

    if (vm == NULL || check_vm_not_busy(a, vm) != 0 || check_vm_can_leave_cluster(a, vm) != 0) {
        return a->out->rc;
    }
    w = calloc(1, sizeof *w);
    if (w == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    o = read_external_migration_arguments(a, w) == 0 ? vm_begin_op(a, vm, OP_LEAVE) : NULL;
    if (o == NULL) {
        free(w);
        return a->out->rc;
    }
    free(vm->away);
    vm->away = w;
    text_copy(vm->abroad_uri, sizeof vm->abroad_uri, event_get(a->e, "uri"));
    text_copy(vm->abroad_text, sizeof vm->abroad_text, "");
    o->from = vm->claim[0].node;
    external_record_unencrypted(a, o);
    if (vm_device(a->s, vm) != NULL) {
        text_copy(o->why, sizeof o->why,
                  "block devices and network disks are copied, because only files can be verified as shared");
        list_undeletable_disks(a->s, vm, o->why);
    }
    vm_reset_failures(vm);
    return 0;
}

/* ---- jobs ---- */

int check_external_job(struct apply *a, const struct vm *vm)
{
    uint64_t kind = a->e->num;
    enum abroad needs = kind == JOB_HAND_OVER ? ABROAD_NO : kind == JOB_ASK ? ABROAD_GOES : ABROAD_GONE;

    if (vm->away == NULL || vm->abroad != needs) {
        return reject(a, RC_REFUSED,
                      "the requested task does not match the current step of migrating VM '%s' to a host "
                      "outside the cluster (H1)",
                      vm->name);
    }
    for (unsigned i = 0; i < vm->claims && kind == JOB_ASK; i++) {
        if (vm->claim[i].obs == OBS_UNKNOWN) {
            return reject(a, RC_REFUSED,
                          "VM '%s' may still be migrating: its node cannot determine the VM's state (H1)",
                          vm->name);
        }
    }
    return kind == JOB_RELEASE && vm->claims != 0 ? reject(a, RC_REFUSED,
                                                           "VM '%s' may still exist on a cluster node, so it "
                                                           "must not run outside the cluster yet (H1)",
                                                           vm->name)
                                                  : 0;
}

void external_record_job_start(struct apply *a, struct vm *vm, enum job_kind kind)
{
    if (kind == JOB_HAND_OVER && !vm->away->check) { /* recorded before the agent starts (H1) */
        vm->abroad = ABROAD_GOES;
        vm->away->tag = a->index;
        text_copy(vm->away->host, sizeof vm->away->host, "");
        text_copy(vm->abroad_text, sizeof vm->abroad_text,
                  WORDING(a->s, "the VM is being migrated to a host outside the cluster",
                          "it is being moved there"));
    }
}

void external_record_files_deleted(struct apply *a, struct vm *vm)
{
    struct op *o = state_op(a->s, vm->op);
    const char *stays = event_get(a->e, "stays");

    if (o == NULL || o->kind != OP_LEAVE) {
        return;
    }
    o->phase |= DELETED;
    if (!LEGACY_BELOW(a->s, 7) && stays != NULL) {
        size_t used = strlen(vm->abroad_text);

        text_format(vm->abroad_text + used, sizeof vm->abroad_text - used, "; not deleted: %s", stays);
    }
    if (!LEGACY_BELOW(a->s, 8) && stays != NULL) { /* the command prints this as a note */
        size_t used = strlen(o->why);

        text_format(o->why + used, sizeof o->why - used, "%san old file was not deleted: %s",
                    used > 0 ? "; " : "", stays);
    }
}

static void clear_external_state(struct vm *vm)
{
    vm->abroad = ABROAD_NO;
    free(vm->away);
    vm->away = NULL;
    memset(vm->abroad_uri, 0, sizeof vm->abroad_uri);
    memset(vm->abroad_text, 0, sizeof vm->abroad_text);
}

static bool result_pair_names_file_to_delete(const struct state *s, const struct kv *kv)
{
    return strcmp(kv->key, "behind") == 0 && !is_undeletable_disk(s, kv->value);
}

/* Schedules the deletion of the old files that the job's result lists under the key "behind". Only copied
 * files are listed; a file on storage that both sides share now belongs to the external host (D3). */
void external_schedule_old_file_deletion(struct apply *a, struct vm *vm)
{
    struct vm_copied *file;
    struct vm_copy *c;
    unsigned n = 0, had;

    for (unsigned i = 0; i < a->e->kvs; i++) {
        n += result_pair_names_file_to_delete(a->s, &a->e->kv[i]);
    }
    had = vm->copy != NULL ? vm->copy->files : 0; /* files left by an earlier migration */
    if (n == 0 || had + n > COPIES_MAX || (vm->away != NULL && vm->away->keep)) {
        return;
    }
    c = vm->copy != NULL ? vm->copy : calloc(1, sizeof *c);
    file = c != NULL ? realloc(c->file, (had + n) * sizeof *file) : NULL;
    if (file == NULL) { /* out of memory: the files are not deleted */
        if (c != vm->copy) {
            free(c);
        }
        return;
    }
    memset(file + had, 0, n * sizeof *file);
    c->file = file;
    for (unsigned i = 0; i < a->e->kvs; i++) {
        if (result_pair_names_file_to_delete(a->s, &a->e->kv[i])) {
            text_copy(c->file[c->files].from, PATH_SIZE, a->e->kv[i].value);
            c->file[c->files++].is = COPIED_WASTE;
        }
    }
    vm->copy = c;
}

/* Whether the job's result shows that the external host has the VM. `remote_vm_state` is the VM's state on
 * that host.
 */
static bool result_confirms_hand_over(const struct event *e, const struct job *j, const char *remote_vm_state)
{
    if (e->num != 0) {
        return false;
    }
    if (j->kind == JOB_HAND_OVER) {
        return e->obs == OBS_ABSENT;
    }
    return j->kind == JOB_ASK &&
           (strcmp(remote_vm_state, "running") == 0 || strcmp(remote_vm_state, "off") == 0);
}

void external_apply_job_result(struct apply *a, struct vm *vm, const struct job *j)
{
    const char *there = event_get(a->e, "there"), *host = event_get(a->e, "host");
    struct op *o = state_op(a->s, j->op);

    if (vm->away == NULL || (j->kind != JOB_HAND_OVER && j->kind != JOB_ASK && j->kind != JOB_RELEASE)) {
        return;
    }
    external_record_encryption(a, o);
    if (host != NULL && vm->away->host[0] == '\0') {
        text_copy(vm->away->host, sizeof vm->away->host, host);
    }
    there = there != NULL ? there : "unknown";
    if (vm->abroad == ABROAD_GOES && strcmp(there, "absent") == 0) {
        vm->abroad = ABROAD_NO; /* the external host confirms that the VM is absent (H1) */
        text_copy(vm->abroad_text, sizeof vm->abroad_text, "");
    } else if (vm->abroad == ABROAD_GOES && result_confirms_hand_over(a->e, j, there)) {
        vm->abroad = ABROAD_GONE;
        text_copy(
            vm->abroad_text, sizeof vm->abroad_text,
            WORDING(a->s,
                    "the VM now belongs to a host outside the cluster and is waiting to be resumed there",
                    "it is that host's, and is to run there"));
        external_schedule_old_file_deletion(a, vm);
    } else if (vm->abroad == ABROAD_GOES) {
        text_copy(
            vm->abroad_text, sizeof vm->abroad_text,
            WORDING(
                a->s,
                "the migration result is unknown, so the VM will not be restarted until the target host "
                "outside the cluster answers",
                "whether it is there is not known, and nothing starts it anew before that host has said so"));
    } else if (j->kind == JOB_RELEASE && a->e->num == 0 && o != NULL) {
        o->phase |= RELEASED;
        text_format(vm->abroad_text, sizeof vm->abroad_text,
                    WORDING(a->s, "the VM is %s on the external host", "it is %s there"), there);
    }
}

/* ---- the next step ---- */

/* Returns the node that should contact the external host, or 0. Attempts alternate between the VM's last
 * node and another ready node, in case only one of them can reach that host. */
static uint32_t choose_node_to_contact_external_host(const struct decide *d, const struct vm *vm)
{
    uint32_t first = vm->claims != 0 ? vm->claim[0].node : vm->owner;

    if (decide_ready(d, first) && vm->tries % 2 == 0) {
        return first;
    }
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        uint32_t id = (first + i) % NODES_MAX + 1;

        if (decide_ready(d, id)) {
            return id;
        }
    }
    return 0;
}

static void emit_external_job(struct decide *d, const struct vm *vm, const struct op *o, enum job_kind kind,
                              const char *why)
{
    uint32_t node = choose_node_to_contact_external_host(d, vm);
    char text[TEXT_SIZE];
    struct event *e;

    if (vm->wait) {
        decide_note(d, "%s: %s; the cluster retries automatically (H1)", vm->abroad_text, vm->error);
    } else if (o->tries >= (o->recovery ? 1 : QUERY_ATTEMPTS) || (o->cancel && o->tries > 0)) {
        text_format(text, sizeof text, "%.150s; the cluster keeps trying to contact the target host: %.250s",
                    vm->abroad_text, vm->error);
        decide_op_end(d, o, o->cancel ? OPS_CANCELLED : OPS_FAILED, text);
    } else if (node == 0) {
        decide_note(d, "no node is ready to contact host '%s' outside the cluster (H1)", vm->abroad_uri);
    } else {
        e = decide_emit_job(d, vm, kind, node, why);
        if (e != NULL && kind == JOB_ASK) {
            e->flags = EVF_FORCE; /* also stop the VM on that host if it never ran there */
        }
    }
}

/* Returns a node that has the VM's volumes and can delete its old files (D3). Returns 0 and sets
 * *node_ready_soon if such a node should be ready shortly, as after an election or a power failure. */
static uint32_t choose_node_to_delete_old_files(const struct decide *d, const struct vm *vm,
                                                bool *node_ready_soon)
{
    const struct place p = {.prefer = vm->owner};
    char why[TEXT_SIZE];
    uint32_t node = place_choose(d, vm, &p, node_ready_soon, why);
    const struct volume *v;

    node = node != 0 || *node_ready_soon ? node : choose_node_to_contact_external_host(d, vm);
    v = node != 0 ? copy_find_unverified_volume(d->s, vm, node) : NULL;
    if (v == NULL) {
        return node;
    }
    /* The node has not verified that volume v is the right storage, so a job there would be rejected (D9).
     * Set *soon only if v will be usable there shortly. Do not wait for an exclusive volume that is
     * mounted elsewhere, because it does not move automatically (L2). */
    *node_ready_soon = volume_is_exclusive(v) ? volume_is_being_verified(v, node)
                                              : volume_unavailability_is_temporary(v, node, why);
    return copy_choose_node(d, vm, true);
}

static void finish_external_migration(struct decide *d, const struct vm *vm, const struct op *o)
{
    bool waste = copy_list_deletable(d->s, vm, NULL) > 0, soon = false;
    uint32_t node = waste ? choose_node_to_delete_old_files(d, vm, &soon) : 0;
    int state_length = (int)strcspn(vm->abroad_text, ";"); /* without any appended "; not deleted: ..." */
    char why[TEXT_SIZE];

    /* Keep the VM's record until the agent that deletes its old files has exited. */
    if (vm->copy != NULL && vm->copy->agent_on != 0) {
        decide_note(d, "node '%s' may still be deleting the VM's old disk files (D3)",
                    decide_node_name(d, vm->copy->agent_on));
        return;
    }
    if ((o->phase & DELETED) == 0 && node != 0 && copy_lvm_volume_group_is_busy(d->s, vm, why)) {
        decide_note(d, "%s", why);
        return;
    }
    if ((o->phase & DELETED) == 0 && node != 0) {
        (void)decide_emit_job(d, vm, JOB_DELETE, node,
                              "the VM now uses its own disk files on the host outside the cluster, so the "
                              "old files in this cluster can be deleted (D3)");
        return;
    }
    if ((o->phase & DELETED) == 0 && soon) {
        decide_note(d, "no node is ready yet to delete the VM's old disk files (D3)");
        return;
    }
    text_format(why, sizeof why, "migration out of the cluster is complete: %.*s ('%.250s')%s%s",
                state_length, vm->abroad_text, vm->abroad_uri, vm->abroad_text + state_length,
                waste ? "; some of its old disk files could not be deleted" : "");
    list_undeletable_disks(d->s, vm, why);
    decide_op_end(d, o, OPS_DONE, why);
}

static void decide_external_migration_step(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (vm->abroad == ABROAD_GONE && vm->claims != 0) {
        decide_note(d, "the VM is on external host '%s', but was also found on a cluster node (H1)",
                    vm->abroad_uri);
    } else if (vm->abroad == ABROAD_GONE && (o->phase & RELEASED) != 0) {
        finish_external_migration(d, vm, o);
    } else if (vm->abroad == ABROAD_GONE) {
        emit_external_job(
            d, vm, o, JOB_RELEASE,
            "the cluster has recorded that the VM now belongs to a host outside the cluster, so that host "
            "may now run it (H1)");
    } else if (vm->abroad == ABROAD_GOES) {
        emit_external_job(d, vm, o, JOB_ASK,
                          "the result of the migration to the host outside the cluster is unknown (H1)");
    } else if (vm->claims == 0 && !o->recovery) {
        decide_op_failed(d, o, "the VM stopped before the migration was complete");
    } else if (o->recovery) {
        decide_op_end(
            d, o, OPS_DONE,
            "the VM is not on the target host outside the cluster, so this cluster manages it again");
    } else if (op_is_spent(o)) {
        decide_op_failed(d, o, "the VM did not reach the external host, so it stays in this cluster");
    } else if (vm->away != NULL && vm->away->check && o->state != OPS_QUEUED) {
        decide_op_end(d, o, OPS_DONE, "the check found nothing that prevents the migration");
    } else {
        (void)decide_emit_job(d, vm, JOB_HAND_OVER, vm->claim[0].node,
                              "an operator requested migration to a host outside the cluster");
    }
}

/* ---- finishing the operation ---- */

static void handle_external_migration_end(struct apply *a, const struct op *o)
{
    struct vm *vm = state_vm(a->s, o->subject);

    if (vm == NULL || vm->op != 0 || vm->away == NULL) {
        return;
    }
    if (vm->abroad == ABROAD_GONE && o->state == OPS_DONE && vm->claims == 0) {
        state_remove_vm(a->s, vm);
    } else if (vm->abroad == ABROAD_NO) {
        clear_external_state(vm);
    }
}

bool decide_external_host_query(struct decide *d, const struct vm *vm)
{
    if (vm->abroad != ABROAD_GOES && vm->abroad != ABROAD_GONE) {
        return false;
    }
    if (vm->wait) {
        decide_note(d, "the VM may be on host '%s' outside the cluster: %s (H1)", vm->abroad_uri,
                    vm->abroad_text);
    } else {
        (void)decide_emit_begin(
            d, vm, OP_LEAVE, 0, vm->owner, 0,
            vm->abroad == ABROAD_GOES
                ? "it is not known whether the VM has reached the target host outside the cluster (H1)"
                : "the VM is on the target host outside the cluster and has yet to be resumed there (H1)");
    }
    return true;
}

/* ---- operator overrides ---- */

void external_cancel_op_for_removed_vm(struct apply *a, struct vm *vm)
{
    if ((vm->abroad == ABROAD_GOES || vm->abroad == ABROAD_GONE) && vm->claims == 0 && vm->job == 0 &&
        vm->op != 0) {
        op_finish(a, state_op(a->s, vm->op), OPS_CANCELLED,
                  WORDING(a->s,
                          "an operator removed the VM from the cluster, leaving it to the host that it was "
                          "being migrated to",
                          "an operator has said that it is that host's"));
    }
}

int cmd_vm_reclaim(struct apply *a)
{
    struct vm *vm = require_vm(a);
    struct op *o;

    if (vm == NULL) {
        return a->out->rc;
    }
    if (vm->abroad != ABROAD_GOES && vm->abroad != ABROAD_GONE) {
        return reject(a, RC_REFUSED, "VM '%s' has not been migrated to a host outside the cluster", vm->name);
    }
    if (vm->job != 0) {
        (void)reject(a, RC_REFUSED,
                     "the cluster is still working on the migration of VM '%s' to a host outside the cluster",
                     vm->name);
        advise(a, "try again in a moment; for details: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    o = state_op(a->s, vm->op);
    if (o != NULL && (o->phase & RELEASED) != 0) {
        return reject(a, RC_REFUSED, "VM '%s' is running on host '%s' outside the cluster", vm->name,
                      vm->abroad_uri);
    }
    if (o != NULL) {
        op_finish(a, o, OPS_CANCELLED,
                  WORDING(a->s,
                          "an operator confirmed that the VM is not on the target host outside the cluster",
                          "an operator has said that the VM is not there"));
    }
    clear_external_state(vm);
    copy_tidy(a->s, vm); /* keep the VM's disks, but delete leftovers of earlier migrations (D3) */
    vm_reset_failures(vm);
    vm->changed = a->index;
    return 0;
}

const struct op_driver op_leave = {.command = EV_CMD_VM_LEAVE,
                                   .begin = begin_external_migration,
                                   .ended = handle_external_migration_end,
                                   .next_of_vm = decide_external_migration_step};
