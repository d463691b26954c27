/*
 * volume_accept.c - decides which underlying storage is a volume's correct one, when a node mounts the
 * volume or an operator runs `volume accept` (D9).
 */
#include "core/volume/volume_identity.h"

#include <string.h>

#include "core/vm/images.h"
#include "core/op/op.h"

/* ---- mounts ---- */

bool identity_report_adds_nonce_flag_or_id(const struct volume *v, const struct event *e)
{
    return (!v->id.has_nonce && event_get(e, "has_nonce") != NULL) ||
           (v->id.storage[0] == '\0' && event_get(e, "storage_id") != NULL);
}

void identity_record_report(struct apply *a, struct volume *v)
{
    if (LEGACY_BELOW(a->s, 7)) {
        return;
    }
    if (!v->id.has_nonce && event_get(a->e, "has_nonce") != NULL) {
        v->id.has_nonce = true;
        state_touch(a->s, NULL);
    }
    if (v->id.storage[0] == '\0') {
        text_copy(v->id.storage, sizeof v->id.storage, event_get(a->e, "storage_id"));
    }
}

bool identity_job_may_adopt_storage(const struct volume *v, const struct job *j)
{
    return j->kind == JOB_VOLUME_START && (v->id.accepted & NODE_BIT(j->node)) != 0 &&
           j->id > v->id.accepted_at;
}

/* Records the storage that this node sees as the volume's correct storage. All other nodes are then
 * verified against it. */
static void adopt_node_storage(struct volume *v, uint32_t node)
{
    nonce_abandon_round(v);
    v->id.current = 0;
    v->id.disputed = v->id.full = false;
    v->id.accepted = 0;
    v->id.storage[0] = '\0';
    v->id.unverified = v->id.has_nonce ? v->online & ~NODE_BIT(node) : 0;
    v->id.different &= ~NODE_BIT(node);
    v->wait = v->failed = 0;
    v->error[0] = '\0';
}

static void record_successful_mount(struct apply *a, struct volume *v, const struct job *j,
                                    bool is_first_mount)
{
    bool accepted = identity_job_may_adopt_storage(v, j);

    identity_clear_node(v, j->node);
    if (volume_is_exclusive(v)) {
        v->id.different = 0; /* the other nodes' storage is checked again when they next mount it */
    }
    if (accepted) {
        adopt_node_storage(v, j->node);
        images_clear_records_on_volume(a->s, v);
        volume_reset_vm_start_retries(a, v);
    }
    identity_record_report(a, v);
    v->id.owner[0] = '\0';
    if (v->id.has_nonce && !is_first_mount && !accepted) {
        v->id.unverified |= NODE_BIT(j->node);
    }
}

static void record_mount_failure(struct apply *a, struct volume *v, const struct job *j)
{
    node_set bit = NODE_BIT(j->node);

    if (identity_job_may_adopt_storage(v, j)) {
        v->id.accepted &= ~bit; /* `volume accept` applies to only one mount attempt */
    }
    v->id.different &= ~bit;
    v->id.different |= event_get(a->e, "different") != NULL ? bit : 0;
    if (event_get(a->e, "owner") != NULL) {
        text_copy(v->id.owner, sizeof v->id.owner, event_get(a->e, "owner"));
    }
}

void identity_record_volume_job_result(struct apply *a, struct volume *v, const struct job *j,
                                       bool is_first_mount)
{
    node_set bit = NODE_BIT(j->node), different = v->id.different & bit;

    if (LEGACY_BELOW(a->s, 7)) {
        return;
    }
    if (a->e->num == 0 && (v->online & bit) != 0) {
        record_successful_mount(a, v, j, is_first_mount);
    } else if (j->kind == JOB_VOLUME_START) {
        record_mount_failure(a, v, j);
    } else if ((v->online & bit) == 0) {
        identity_clear_node(v, j->node);
        v->id.different |= different;
    }
}

bool identity_event_shows_other_storage(const struct event *e)
{
    const char *different = event_get(e, "different");

    return different != NULL && strcmp(different, "empty") != 0;
}

/* ---- volume accept ---- */

/* Returns a VM that would lose its disks if the volume switched to the storage that `new_storage_node` sees,
 * because another node runs the VM from the current storage. Returns NULL if there is none. */
static const struct vm *find_vm_running_on_current_storage(const struct state *s, const struct volume *v,
                                                           uint32_t new_storage_node)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if ((vm_claim_set(s->vm[i]) & volume_verified_nodes(v) & ~NODE_BIT(new_storage_node)) != 0 &&
            vm_uses_volume(s->vm[i], v)) {
            return s->vm[i];
        }
    }
    return NULL;
}

static int check_storage_can_be_accepted(struct apply *a, const struct volume *v, uint32_t node)
{
    const char *holder = a->s->node[node_set_first(volume_verified_nodes(v))].name;
    const struct vm *vm = node != 0 ? find_vm_running_on_current_storage(a->s, v, node) : NULL;

    if (node == 0 || (volume_verified_nodes(v) & NODE_BIT(node)) != 0 ||
        ((v->id.different | v->online) & NODE_BIT(node)) == 0) {
        (void)reject(
            a, RC_REFUSED,
            "%s different storage at the location of volume '%s', so there is no new storage to accept",
            a->e->to != 0 ? "the given node does not see" : "no node sees", v->name);
        advise(a, "check the state of the volume: clusterctl volume show %s", v->name);
        return RC_REFUSED;
    }
    if (v->id.disputed && a->e->to == 0) {
        (void)reject(a, RC_REFUSED, "the nodes see different storage for volume '%s'", v->name);
        advise(a, "specify the node that sees the correct storage: clusterctl volume accept %s --node NODE",
               v->name);
    } else if (volume_verified_nodes(v) != 0 && a->e->to == 0) {
        (void)reject(a, RC_REFUSED,
                     "node '%s' still sees the original storage of volume '%s', so you must choose which "
                     "storage to use",
                     holder, v->name);
        advise(a,
               "to keep the original storage, mount it on node '%s'; to switch all nodes to the new storage: "
               "clusterctl volume accept %s --node %s",
               a->s->node[node].name, v->name, a->s->node[node].name);
    } else if (vm != NULL) {
        (void)reject(a, RC_REFUSED,
                     "VM '%s' is running on the original storage of volume '%s', which would be replaced",
                     vm->name, v->name);
        advise(a, "stop the VM first: clusterctl vm stop %s", vm->name);
    }
    return a->out->rc;
}

/* Chooses among the nodes that see different storage. Prefers those that have mounted it, and then the
 * node where the command was given. */
static uint32_t choose_node_with_different_storage(const struct volume *v, uint32_t command_node)
{
    node_set nodes = (v->id.different & v->online) != 0 ? v->id.different & v->online : v->id.different;

    return command_node != 0 && (nodes & NODE_BIT(command_node)) != 0 ? command_node : node_set_first(nodes);
}

int cmd_volume_accept(struct apply *a)
{
    struct volume *v = state_volume(a->s, a->e->subject);
    uint32_t node = a->e->to;

    if (v == NULL || v->removing) {
        return reject(a, RC_NOT_FOUND, "volume '%s' does not exist", a->e->subject);
    }
    if (node == 0) {
        node = choose_node_with_different_storage(v, a->e->origin);
    }
    if (check_storage_can_be_accepted(a, v, node) != 0) {
        return a->out->rc;
    }
    if ((v->online & NODE_BIT(node)) != 0) {
        adopt_node_storage(v, node);
        images_clear_records_on_volume(a->s, v);
        volume_reset_vm_start_retries(a, v);
    } else {
        v->id.accepted = NODE_BIT(node);
        v->id.accepted_at = a->index;
        v->wait = volume_is_exclusive(v) ? v->failed & ~NODE_BIT(node) : v->wait & ~NODE_BIT(node);
    }
    return 0;
}
