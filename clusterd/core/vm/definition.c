/*
 * definition.c - a VM's definition: the domain XML that its next cold start uses.
 *
 * An operator sets the definition with `vm add` or `vm edit`. The cluster also updates it when the running
 * VM is changed. An edit that cannot apply yet is stored as the pending definition, vm->next.
 */
#include "core/storage_move/copy.h"
#include "core/guest/guest.h"
#include "core/op/op.h"

#include <stdlib.h>
#include <string.h>

#include "common/net_disk.h"
#include "core/vm/disk_owner.h"
#include "core/vm/blocker.h"
#include "core/vm/images.h"
#include "core/vm/template.h"
#include "core/vm/last_run.h"
#include "core/vm/pending_definition.h"
#include "core/volume/luns.h"

/* ---- reading a definition from an event ---- */

static unsigned count_event_pairs_with_key(const struct event *e, const char *key)
{
    unsigned n = 0;

    for (unsigned i = 0; i < e->kvs; i++) {
        n += strcmp(e->kv[i].key, key) == 0;
    }
    return n;
}

bool definition_has_key(const char *key)
{
    static const char *const keys[] = {"uuid",  "memory_mib", "cpus",     "disk",      "network",
                                       "was",   "left",       "from_uri", "limit",     "off",
                                       "saved", "shared",     "reserved", NEW_DISK_KEY};

    for (unsigned i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (strcmp(keys[i], key) == 0) {
            return true;
        }
    }
    return pending_definition_has_key(key);
}

bool definition_is_whole(const struct event *e)
{
    const char *uuid = event_get(e, "uuid");

    return e->subject[0] != '\0' && e->text != NULL && uuid != NULL && strlen(uuid) == 36 &&
           event_get_u64(e, "memory_mib", 0) != 0 && count_event_pairs_with_key(e, "disk") <= DISKS_MAX &&
           count_event_pairs_with_key(e, "network") <= NETWORKS_MAX;
}

struct vm_next *definition_read(struct apply *a)
{
    const struct event *e = a->e;
    const struct hash zero = {0, 0};
    struct vm_next *d = calloc(1, sizeof *d);

    if (d != NULL) {
        d->disk = calloc(count_event_pairs_with_key(e, "disk") + count_event_pairs_with_key(e, "below") + 1,
                         sizeof *d->disk);
        d->network = calloc(count_event_pairs_with_key(e, "network") + 1, sizeof *d->network);
        d->xml = strdup(e->text);
    }
    if (d == NULL || d->disk == NULL || d->network == NULL || d->xml == NULL) {
        next_free(d);
        (void)reject(a, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    d->xml_hash = hash_bytes(zero, e->text, strlen(e->text));
    d->memory_mib = event_get_u64(e, "memory_mib", 0);
    d->cpus = (uint32_t)event_get_u64(e, "cpus", 1);
    for (unsigned i = 0; i < e->kvs; i++) {
        if (strcmp(e->kv[i].key, "disk") == 0) {
            text_copy(d->disk[d->disks++], PATH_SIZE, e->kv[i].value);
        } else if (strcmp(e->kv[i].key, "network") == 0) {
            text_copy(d->network[d->networks++], NAME_SIZE, e->kv[i].value);
        }
    }
    shared_disks_parse(e, "", d);
    return d;
}

int definition_check(struct apply *a, const struct vm_next *d)
{
    const struct vm *vm = state_vm(a->s, a->e->subject);

    for (unsigned i = 0; i < d->disks; i++) {
        const struct volume *v = vm_volume(a->s, d->disk[i]);

        if (v != NULL && v->removing && !LEGACY_BELOW(a->s, 2)) {
            (void)reject(a, RC_REFUSED, "disk '%.200s' of VM '%s' is on volume '%s', which is being removed",
                         d->disk[i], a->e->subject, v->name);
            advise(a, "put the disk on another volume, or cancel the removal: clusterctl ops list, then "
                      "clusterctl ops cancel ID");
            return RC_REFUSED;
        }
        /* Refuse a new disk on a draining volume, because the drain moves only existing disks. */
        if (v != NULL && v->drains_to[0] != '\0' &&
            (vm == NULL || !disks_have(vm->disk, vm->disks, d->disk[i]))) {
            (void)reject(a, RC_REFUSED, "disk '%.200s' of VM '%s' is on volume '%s', which is being drained",
                         d->disk[i], a->e->subject, v->name);
            advise(a, "put the disk on volume '%s', the target of the drain", v->drains_to);
            return RC_REFUSED;
        }
        if (check_not_a_target(a, vm, d->disk[i]) != 0) {
            return a->out->rc;
        }
        if (v == NULL) {
            (void)reject(a, RC_REFUSED, "disk '%.200s' of VM '%s' is not on a shared volume", d->disk[i],
                         a->e->subject);
            advise(a, "move the disk under the path of a volume, so that every node can run the VM: "
                      "clusterctl volume list");
            return RC_REFUSED;
        }
    }
    if (disk_owner_check_event(a, d) != 0) {
        return a->out->rc;
    }
    return shared_disk_check_vm_definition(a, vm, d);
}

/* Whether the n paths in `other_list` include a block device or network disk that is missing from the paths
 * in `list`. The nodes must then confirm the identity of the VM's devices again (D1). Either list may be
 * NULL. */
static bool list_lacks_non_file_disk(char (*list)[PATH_SIZE], unsigned list_count,
                                     char (*other_list)[PATH_SIZE], unsigned other_count)
{
    for (unsigned i = 0; other_list != NULL && i < other_count; i++) {
        if (disk_is_device_or_network(other_list[i]) &&
            (list == NULL || !disks_have(list, list_count, other_list[i]))) {
            return true;
        }
    }
    return false;
}

void definition_take(struct vm *vm, struct vm_next *d)
{
    if (list_lacks_non_file_disk(d->disk, d->disks, vm->disk, vm->disks) ||
        list_lacks_non_file_disk(vm->disk, vm->disks, d->disk, d->disks)) {
        vm_host_unknown(vm);
    }
    free(vm->xml);
    free(vm->disk);
    free(vm->network);
    vm->xml = d->xml;
    vm->xml_hash = d->xml_hash;
    vm->memory_mib = d->memory_mib;
    vm->cpus = d->cpus;
    vm->disk = d->disk;
    vm->disks = d->disks;
    vm->shared = d->shared;
    vm->reserved = d->reserved;
    vm->network = d->network;
    vm->networks = d->networks;
    vm_host_renew(vm);
    copy_follow(vm);
    free(d);
}

/* ---- the pending definition ---- */

static void drop_pending_definition(struct vm *vm)
{
    next_free(vm->next);
    vm->next = NULL;
}

bool vm_next_counts(const struct vm *vm)
{
    return vm->next != NULL && hash_eq(vm->next->based_on, vm->xml_hash);
}

bool vm_disk_is_only_pending(const struct vm *vm, const char *path)
{
    return vm->next != NULL && disks_have(vm->next->disk, vm->next->disks, path) &&
           !disks_have(vm->disk, vm->disks, path);
}

static bool all_disks_are_on_volumes(const struct state *s, char (*disk)[PATH_SIZE], unsigned disks)
{
    for (unsigned i = 0; i < disks; i++) {
        if (vm_volume(s, disk[i]) == NULL) {
            return false;
        }
    }
    return true;
}

void definition_forget_missing_resources(const struct state *s, struct vm *vm)
{
    vm_host_doubt(vm, vm->lacks);
    if (!LEGACY_BELOW(s, 9)) {
        vm->lacks = 0;
    }
}

static void make_pending_definition_current(const struct state *s, struct vm *vm)
{
    definition_take(vm, vm->next);
    vm->next = NULL;
    definition_forget_missing_resources(s, vm);
    if (all_disks_are_on_volumes(s, vm->disk, vm->disks)) {
        vm->disk_only_on = 0;
        memset(vm->tied, 0, sizeof vm->tied);
    }
}

void definition_replace(const struct state *s, struct vm *vm, struct vm_next *d)
{
    drop_pending_definition(vm);
    vm->next = d;
    make_pending_definition_current(s, vm);
}

/*
 * Makes the pending definition current once the VM has no claim and no saved state, so that nothing
 * depends on the old definition.
 */
static void apply_pending_definition_if_stopped(const struct state *s, struct vm *vm)
{
    bool due = pending_definition_is_due(vm);

    if (vm->claims != 0 || vm->saved.tag != 0) {
        return;
    }
    memset(vm->restart, 0, sizeof vm->restart);
    memset(vm->unstored, 0, sizeof vm->unstored);
    vm->stuck_live = vm->found = false;
    vm_set_runtime_migration_blocker(vm, NULL);
    memset(vm->disk_job, 0, sizeof vm->disk_job);
    /* Clear the mark that an operator suspended the VM, unless the VM should run: then only `vm start`
     * clears it. */
    vm->suspended = vm->suspended && vm->wanted == WANT_RUNNING;
    if (!due || vm->next == NULL || last_run_stays_current(s, vm)) {
        return;
    }
    if (vm_next_counts(vm)) {
        last_run_keep(s, vm);
        make_pending_definition_current(s, vm);
    }
    drop_pending_definition(vm);
    last_run_settle(s, vm);
}

/* Each of the n VMs might be allowed to overwrite target disks that hold its partial copies. Withdraws
 * that permission for disks that now belong to one of the `changed_vm_count` VMs that this journal entry
 * changed. Such a disk holds real data, even after that VM is gone (D12). */
static void forbid_overwriting_targets_now_in_use(struct state *s, struct vm *const *vm, unsigned n,
                                                  unsigned changed_vm_count)
{
    for (unsigned i = 0; i < n; i++) {
        for (unsigned k = 0; k < changed_vm_count && vm[i]->targets > 0; k++) {
            const struct vm *user = s->touched_all ? s->vm[k] : s->touched[k];

            for (unsigned d = 0; d < user->disks; d++) {
                if (copy_forbid_overwriting_target_disk(vm[i], user->disk[d])) {
                    state_touch(s, vm[i]);
                }
            }
        }
    }
}

void definitions_settle(struct apply *a)
{
    unsigned n = a->s->touched_all ? a->s->vms : a->s->touches;

    for (unsigned i = 0; i < n && !LEGACY_BELOW(a->s, 3); i++) {
        struct vm *vm = a->s->touched_all ? a->s->vm[i] : a->s->touched[i];

        last_run_settle(a->s, vm);
        apply_pending_definition_if_stopped(a->s, vm);
        copy_release_targets(a->s, vm);
        luns_settle(a, vm);
    }
    last_run_check_released_disks(a->s);
    if (!LEGACY_BELOW(a->s, 7) && n > 0) {
        unsigned listed;
        struct vm *const *with_targets = state_subset(a->s, VMS_TARGETS, &listed);

        /* Check the changed VMs as well as VMS_TARGETS, because a VM that got its first target disk from
         * this journal entry is not in that list yet. */
        forbid_overwriting_targets_now_in_use(a->s, a->s->touched_all ? a->s->vm : a->s->touched, n, n);
        forbid_overwriting_targets_now_in_use(a->s, with_targets, listed, n);
    }
}

/* Takes over d, the VM's edited definition. */
static int store_edit(struct apply *a, struct vm *vm, struct vm_next *d)
{
    bool applies_now = vm->claims == 0 && vm->saved.tag == 0 && vm->next == NULL;
    bool had_pending = vm->next != NULL;
    struct op *update;

    drop_pending_definition(vm);
    if (hash_eq(d->xml_hash, vm->xml_hash)) {
        next_free(d); /* same as the current definition */
        return 0;
    }
    vm->next = d;
    vm->pending.fallback = FALLBACK_NONE;
    memset(vm->pending.failure, 0, sizeof vm->pending.failure);
    if (applies_now) {
        last_run_add_edit(vm);
        make_pending_definition_current(a->s, vm);
    }
    if (vm->claims == 0) {
        return 0;
    }
    vm->pending.unconfirmed = event_get(a->e, "unconfirmed") != NULL;
    update = vm_begin_op(a, vm, OP_UPDATE);
    if (update == NULL) {
        return a->out->rc;
    }
    if (!LEGACY_BELOW(a->s, 10) && !had_pending) {
        update->phase = UPDATE_IS_ONLY_CHANGE;
    }
    return 0;
}

void definition_handle_refused_update(struct apply *a, struct vm *vm, const struct job *j)
{
    struct op *o = state_op(a->s, j->op);
    const char *why = a->e->text != NULL ? a->e->text : "";
    char error[TEXT_SIZE];

    if (o == NULL || o->state >= OPS_DONE) {
        return;
    }
    if (o->phase == UPDATE_IS_ONLY_CHANGE) {
        drop_pending_definition(vm);
        text_format(error, sizeof error, "%.400s; the VM is unchanged", why);
    } else { /* dropping the pending definition would lose the earlier changes in it */
        text_format(error, sizeof error,
                    "%.330s; remove the disk from the pending changes: clusterctl vm edit %s", why, vm->name);
    }
    op_finish(a, o, OPS_FAILED, error);
}

int cmd_vm_edit(struct apply *a)
{
    const struct event *e = a->e;
    const char *was = event_get(e, "was"), *left = event_get(e, "left");
    struct vm *vm = require_vm(a);
    struct vm_settings set;
    struct vm_next *d;
    char hash[33];

    if (vm == NULL || check_vm_not_busy(a, vm) != 0) {
        return a->out->rc;
    }
    if (!definition_is_whole(e) || was == NULL) {
        return reject(a, RC_BAD_INPUT, "the definition of VM '%s' is incomplete", e->subject);
    }
    if (strcmp(event_get(e, "uuid"), vm->uuid) != 0) {
        (void)reject(a, RC_REFUSED, "the UUID of VM '%s' cannot be changed from %s", vm->name, vm->uuid);
        advise(a, "leave <uuid> unchanged, or add the definition as a new VM: clusterctl vm add FILE");
        return RC_REFUSED;
    }
    hash_hex(vm_next_counts(vm) ? vm->next->xml_hash : vm->xml_hash, hash);
    if (strcmp(was, hash) != 0) {
        (void)reject(a, RC_REFUSED, "the definition of VM '%s' changed while you were editing it", vm->name);
        advise(a, "repeat your changes on the current definition: clusterctl vm edit %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->pending.ends_install && event_get(e, "unconfirmed") != NULL) {
        return reject(a, RC_REFUSED,
                      "the change must be confirmed, because VM '%s' restarts with it after its installation",
                      vm->name);
    }
    set = vm->set;
    d = definition_read(a);
    if (d == NULL || definition_check(a, d) != 0 || settings_take(a, &set) != 0 ||
        template_check_settings(a, vm, &set) != 0 || template_check_definition(a, vm, d) != 0) {
        next_free(d);
        return a->out->rc;
    }
    settings_put(a, vm, &set);
    d->based_on = vm->xml_hash;
    text_copy(d->left, sizeof d->left, left);
    return store_edit(a, vm, d);
}

void definition_left(struct vm *vm, const char *left)
{
    if (vm->next == NULL) {
        return;
    }
    if (left != NULL) {
        text_copy(vm->next->left, sizeof vm->next->left, left);
        return;
    }
    /* All pending changes were applied to the running VM. Make the pending definition current, unless a
     * report from the running VM has already updated the current one (S6). */
    if (vm_next_counts(vm)) {
        definition_take(vm, vm->next);
        vm->next = NULL;
    }
    drop_pending_definition(vm);
}

/* ---- changes to the running VM ---- */

/*
 * Whether this key=value pair of a node's report names a file that belongs in the VM's list of disks. A
 * backing file (key "below") is skipped if it is outside all volumes and not in the list yet: it is taken
 * to be a template that every node has. So only a file that was put outside the volumes while the VM ran
 * ties the VM to its node.
 */
static bool report_pair_names_vm_disk(const struct state *s, const struct vm *vm, const struct kv *kv)
{
    bool known = strcmp(kv->key, "disk") == 0;

    if (strcmp(kv->key, "below") == 0) {
        known = vm_volume(s, kv->value) != NULL;
        for (unsigned i = 0; i < vm->disks && !known; i++) {
            known = strcmp(vm->disk[i], kv->value) == 0;
        }
    }
    return known;
}

/* Copies memory, CPUs and networks from the VM, for a report that covers only disks. Returns 0 or
 * RC_NO_MEMORY. */
static int keep_non_disk_fields(const struct vm *vm, struct vm_next *d)
{
    char(*network)[NAME_SIZE] = calloc(vm->networks + 1, sizeof *network);

    if (network == NULL) {
        return RC_NO_MEMORY;
    }
    if (vm->networks > 0) {
        memcpy(network, vm->network, vm->networks * sizeof *network);
    }
    free(d->network);
    d->network = network;
    d->networks = vm->networks;
    d->memory_mib = vm->memory_mib;
    d->cpus = vm->cpus;
    return 0;
}

/* Keeps the pending definition valid when the current one is replaced by `new_definition`, which reflects the
 * running VM. If `new_definition` has other disks or networks, the pending changes are abandoned with an
 * alarm instead, because they would undo those device changes. */
static void rebase_pending_definition(struct apply *a, struct vm *vm, const struct vm_next *new_definition)
{
    struct vm_next *next = vm->next;
    char left[TEXT_SIZE];

    if (pending_definition_rebase_during_install(vm, new_definition) || next == NULL || !vm_next_counts(vm) ||
        hash_eq(new_definition->xml_hash, vm->xml_hash)) {
        return;
    }
    if (new_definition->disks == vm->disks && new_definition->networks == vm->networks &&
        memcmp(new_definition->disk, vm->disk, new_definition->disks * sizeof *new_definition->disk) == 0 &&
        memcmp(new_definition->network, vm->network,
               new_definition->networks * sizeof *new_definition->network) == 0) {
        next->based_on = new_definition->xml_hash;
        return;
    }
    text_copy(left, sizeof left, next->left);
    alarm_raise(
        a,
        "the devices of VM '%s' changed, so these pending changes will not be applied at its next start: %s",
        vm->name, left);
    text_format(
        next->left, sizeof next->left,
        WORDING(a->s, "none, because the VM's devices changed later; make these changes again: %.200s",
                "nothing: it was given other devices after this was changed: %.200s; change it again"),
        left);
}

/* Fills d's disks from the event. */
static void read_disks_from_event(struct apply *a, const struct vm *vm, struct vm_next *d)
{
    d->disks = 0;
    for (unsigned i = 0; i < a->e->kvs && d->disks < DISKS_MAX; i++) {
        if (report_pair_names_vm_disk(a->s, vm, &a->e->kv[i])) {
            text_copy(d->disk[d->disks++], PATH_SIZE, a->e->kv[i].value);
        }
    }
    shared_disks_parse(a->e, "", d);
}

/* Whether the event carries the hash of the VM's present pending definition, rather than of an earlier
 * one. */
static bool event_refers_to_pending_definition(const struct event *e, const struct vm *vm)
{
    const char *next = event_get(e, "next");
    char hash[33];

    if (next == NULL || vm->next == NULL) {
        return false;
    }
    hash_hex(vm->next->xml_hash, hash);
    return strcmp(next, hash) == 0;
}

/* Replaces the pending definition with a version that also includes the changes made to the running VM.
 * That version is valid only once the definition from which the node derived it has become the current one
 * (S6). */
static int update_pending_definition_from_report(struct apply *a, struct vm *vm)
{
    struct vm_next *d = event_refers_to_pending_definition(a->e, vm) ? definition_read(a) : NULL;

    if (d == NULL) {
        return a->out->rc != 0 ? a->out->rc
                               : reject(a, RC_REFUSED,
                                        "a node's report about pending changes to VM '%s' is ignored, "
                                        "because those changes are no longer the pending ones",
                                        vm->name);
    }
    read_disks_from_event(a, vm, d);
    d->based_on = (struct hash){.hi = a->e->num, .lo = a->e->id};
    text_copy(d->left, sizeof d->left, event_get(a->e, "left"));
    drop_pending_definition(vm);
    vm->next = d;
    return 0;
}

static int update_definition_from_running_vm(struct apply *a, struct vm *vm, bool covers_all_settings)
{
    const struct event *e = a->e;
    struct vm_next *d = definition_read(a);

    if (d == NULL) {
        return a->out->rc;
    }
    if (!covers_all_settings && keep_non_disk_fields(vm, d) != 0) {
        next_free(d);
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    read_disks_from_event(a, vm, d);
    vm->disk_only_on = all_disks_are_on_volumes(a->s, d->disk, d->disks) ? 0 : e->node;
    if (event_refers_to_pending_definition(e, vm)) {
        drop_pending_definition(vm); /* the running VM already has the pending changes */
    }
    rebase_pending_definition(a, vm, d);
    if (covers_all_settings) {
        pending_definition_adopt_running(a, vm, d);
    } else {
        definition_take(vm, d);
    }
    if (covers_all_settings) {
        text_copy(vm->restart, sizeof vm->restart, event_get(e, "restart"));
        vm->stuck_live = event_get_u64(e, "stuck_live", 0) == 1;
    }
    if (a->s->level >= 11 && event_get(e, "not_stored") != NULL) {
        text_copy(vm->unstored, sizeof vm->unstored, event_get(e, "not_stored"));
    }
    return 0;
}

/* Whether the report comes from the job that copied the stopped VM's files (D2). */
static bool is_from_offline_copy(const struct apply *a, const struct vm *vm)
{
    const struct job *j = vm->job != 0 ? state_job(a->s, vm->job) : NULL;

    return j != NULL && j->kind == JOB_COPY && j->node == a->e->node && j->session == a->e->session &&
           a->e->index >= j->id && vm->claims == 0;
}

/*
 * Updates the definition after the running VM was changed, for example by a snapshot, a block copy, a
 * block commit or an attached device. The next cold start must use the new images, because newer writes
 * exist only there. So the report is accepted even if a command to make that change would be refused. It
 * is ignored if it describes a QEMU process that a migration left behind, which might not be the current
 * VM.
 */
int apply_vm_disks(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = require_vm(a);
    const struct claim *c = vm != NULL ? vm_claim(vm, e->node) : NULL;
    bool whole = !LEGACY_BELOW(a->s, 3) && event_get_u64(e, "memory_mib", 0) != 0;

    if (vm == NULL) {
        return a->out->rc;
    }
    if (e->text == NULL || (count_event_pairs_with_key(e, "disk") == 0 && !whole) ||
        count_event_pairs_with_key(e, "network") > NETWORKS_MAX) {
        return reject(a, RC_BAD_INPUT, "the definition of VM '%s' is incomplete", e->subject);
    }
    if (e->node != e->origin ||
        (!is_from_offline_copy(a, vm) &&
         (c == NULL || c->index > e->index || (c->obs != OBS_RUNNING && (c->half || vm->claims > 1))))) {
        return reject(a, RC_REFUSED,
                      "VM '%s' is not known to be running on node %u, so that node's report of a changed VM "
                      "definition is ignored",
                      vm->name, e->node);
    }
    if (whole && event_get(e, "left") != NULL) {
        return update_pending_definition_from_report(a, vm);
    }
    if (update_definition_from_running_vm(a, vm, whole) != 0 || images_sync_with_definition(a, vm) != 0) {
        return a->out->rc;
    }
    copy_committed(a, vm);
    for (unsigned i = 0; i < vm->disks && !LEGACY_BELOW(a->s, 2); i++) {
        const struct volume *v = vm_volume(a->s, vm->disk[i]);
        char why[TEXT_SIZE];

        if (v != NULL && v->removing) { /* stop the removal, or the VM could not start later (L1) */
            text_format(
                why, sizeof why,
                WORDING(a->s,
                        "the volume cannot be removed, because a disk of VM '%s' has just been moved to it",
                        "a disk of VM '%s' has moved to it"),
                vm->name);
            volume_fail_removal(a, state_volume(a->s, v->name), why);
        }
    }
    return 0;
}
