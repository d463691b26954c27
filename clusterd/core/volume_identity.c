#include "core/volume_identity.h"

#include <string.h>

#include "core/copy.h"
#include "core/images.h"
#include "core/op/op.h"

static uint32_t first_of(node_set set)
{
    return set != 0 ? (uint32_t)__builtin_ctzll(set) + 1 : 0;
}

node_set volume_verified(const struct volume *v)
{
    return v->online & ~v->id.unverified & ~v->id.different;
}

node_set volume_usable(const struct volume *v)
{
    return volume_verified(v) & ~v->id.unknown;
}

bool volume_is_being_verified(const struct volume *v, uint32_t node)
{
    node_set waiting = v->online & v->id.unverified & ~v->id.unknown & ~v->id.different;

    return (waiting & NODE_BIT(node)) != 0 && !v->id.disputed && nonce_writer(v) != 0;
}

const struct volume *vm_volume_being_verified(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v != NULL && volume_is_being_verified(v, node)) {
            return v;
        }
    }
    return NULL;
}

bool volume_is_missing_briefly(const struct volume *v, uint32_t node, char why[TEXT_SIZE])
{
    if ((v->online & NODE_BIT(node)) == 0) {
        text_format(why, TEXT_SIZE, "volume '%s' is not online there%s%s", v->name, v->error[0] ? ": " : "",
                    v->error);
        return ((v->wait | v->failed) & NODE_BIT(node)) == 0;
    }
    if ((v->id.different & NODE_BIT(node)) != 0) {
        text_format(why, TEXT_SIZE, "the node sees different storage at the source of volume '%s' (D9)",
                    v->name);
    } else if (v->id.disputed) {
        text_format(why, TEXT_SIZE, "the nodes disagree about which storage is volume '%s' (D9)", v->name);
    } else if (!volume_is_being_verified(v, node)) {
        text_format(why, TEXT_SIZE, "volume '%s' cannot be verified on the node: %s", v->name, v->id.error);
    } else {
        text_format(why, TEXT_SIZE, "volume '%s' is being verified on the node (D9)", v->name);
    }
    return volume_is_being_verified(v, node);
}

const struct volume *copy_unverified_volume(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if ((volume_verified(s->volume[i]) & NODE_BIT(node)) == 0 && copy_is_on(vm->copy, s->volume[i])) {
            return s->volume[i];
        }
    }
    return NULL;
}

bool vm_storage_is_shared(const struct state *s, const struct vm *vm, uint32_t x, uint32_t y)
{
    node_set both = NODE_BIT(x) | NODE_BIT(y);

    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v == NULL || (volume_verified(v) & both) != both || (volume_has_files(v) && v->id.current == 0)) {
            return false;
        }
    }
    return s->level >= IDENTITY_LEVEL;
}

bool vm_storage_differs(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if ((s->volume[i]->id.different & NODE_BIT(node)) != 0 && vm_is_on(vm, s->volume[i])) {
            return true;
        }
    }
    return false;
}

bool volume_awaits_arrival(const struct state *s, const struct volume *v, uint32_t node)
{
    for (unsigned i = 0; i < s->vms && v->id.has_nonce; i++) {
        const struct claim *c = vm_claim(s->vm[i], node);

        if (c != NULL && c->from != 0 && vm_is_on(s->vm[i], v)) {
            return true;
        }
    }
    return false;
}

int check_volumes_verified(struct apply *a, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(a->s, vm->disk[i]);

        /* D9: the VM could start from a copy of its disks. A copy may still be mounted where the volume
         * failed. */
        if (v != NULL && ((v->id.has_nonce ? ~volume_usable(v) : v->id.different) & NODE_BIT(node)) != 0) {
            return reject(a, RC_REFUSED, "volume '%s' is not verified on node '%s' (D9)", v->name,
                          a->s->node[node].name);
        }
    }
    return 0;
}

/* ---- rounds ---- */

uint32_t nonce_writer(const struct volume *v)
{
    node_set mounted = v->online & ~v->id.different;

    if (!v->id.has_nonce || v->removing) {
        return 0;
    }
    /* D9: an unverified node may have mounted a fresh copy. It writes only when no node is verified. */
    if (volume_verified(v) != 0) {
        return first_of(volume_usable(v));
    }
    return v->id.disputed && __builtin_popcountll(mounted) < 2 ? 0 : first_of(mounted & ~v->id.unknown);
}

/* The nodes whose read can still decide the open round. A verified node is awaited even if its last read
 * failed: otherwise a writer on a copy would confirm its own nonce. */
static node_set awaited(const struct volume *v)
{
    node_set readers = volume_verified(v) | (v->online & v->id.eligible & ~v->id.unknown);

    return readers & ~v->id.dissent & ~NODE_BIT(v->id.writer);
}

bool nonce_is_due(const struct volume *v)
{
    node_set waiting = v->online & v->id.unverified & ~v->id.unknown & ~v->id.different;

    if (v->id.writer == 0) {
        return (waiting & ~v->id.eligible) != 0 || (v->id.current == 0 && !v->id.full);
    }
    return v->id.written && ((waiting & ~v->id.eligible) != 0 || awaited(v) == 0);
}

uint64_t nonce_expected(const struct volume *v, uint32_t node)
{
    node_set others;

    if (v->id.writer == 0 || v->id.writer == node || !v->id.written) {
        return v->id.current;
    }
    /* One verified reader is enough unless it disagrees, so a round has three entries in any cluster. */
    others = volume_usable(v) & ~NODE_BIT(v->id.writer);
    return (awaited(v) & NODE_BIT(node)) != 0 &&
                   ((others & NODE_BIT(node)) == 0 || node == first_of(others) || v->id.dissent != 0)
               ? v->id.pending
               : v->id.current;
}

static bool confirms(const struct volume *v, uint32_t node, uint64_t found)
{
    return v->id.writer != 0 && v->id.writer != node && v->id.written && found >= v->id.pending;
}

/* D9: the nonce was announced after the node had mounted the volume, and is current now. */
static bool verifies(const struct volume *v, uint32_t node, uint64_t found)
{
    return (v->id.unverified & v->id.eligible & NODE_BIT(node)) != 0 && v->id.current >= v->id.pending &&
           found >= v->id.current;
}

bool nonce_is_news(const struct volume *v, uint32_t node, uint64_t expected, uint64_t found)
{
    node_set bit = NODE_BIT(node);

    if (found < expected) {
        return ((v->id.different | v->id.dissent) & bit) == 0 || (v->id.unknown & bit) != 0;
    }
    return ((v->id.unknown | v->id.different) & bit) != 0 || confirms(v, node, found) ||
           verifies(v, node, found);
}

static void close_round(struct volume *v)
{
    v->id.writer = 0;
    v->id.written = false;
    v->id.dissent = 0;
}

/* The pending nonce never becomes current, so nobody is verified by it. */
static void abandon_round(struct volume *v)
{
    close_round(v);
    v->id.eligible = 0;
}

void identity_forget(struct volume *v, uint32_t node)
{
    node_set others = ~NODE_BIT(node);

    v->id.unverified &= others;
    v->id.different &= others;
    v->id.unknown &= others;
    v->id.eligible &= others;
    v->id.dissent &= others;
    if (v->id.writer == node) {
        abandon_round(v);
    }
}

/* The volume is not marked as lost on the node: different storage never moves a VM or fences a node. */
void identity_differs(struct apply *a, struct volume *v, uint32_t node)
{
    node_set bit = NODE_BIT(node);

    if (volume_is_exclusive(v)) { /* D5: it stays mounted, and keeps its claim */
        identity_forget(v, node);
    } else {
        volume_forget(v, node);
        v->wait |= bit;
        v->failed |= bit;
    }
    v->id.different |= bit;
    text_format(v->error, sizeof v->error, "node '%s' sees different storage at '%s'", a->s->node[node].name,
                v->source);
    alarm_raise(a, "%s (D9)", v->error);
    state_touch(a->s, NULL);
}

static void make_current(struct volume *v)
{
    v->id.current = v->id.pending;
    v->id.unverified &= ~NODE_BIT(v->id.writer);
    v->id.disputed = false;
    close_round(v);
}

/* Ends the round when no second node has found the written nonce and none is left to look for it. */
static void settle(struct apply *a, struct volume *v)
{
    uint32_t writer = v->id.writer, dissenter = first_of(v->id.dissent);

    if (writer == 0 || !v->id.written || awaited(v) != 0) {
        return;
    }
    if (__builtin_popcountll(v->id.dissent) > 1) {
        identity_differs(a, v, writer);
    } else if (dissenter != 0) {
        /* D9: one against one. Either node may have the copy, so no VM starts until two nodes agree again or
         * an operator decides. */
        make_current(v);
        v->id.unverified |= NODE_BIT(writer);
        v->id.eligible = 0;
        v->id.disputed = true;
        identity_differs(a, v, dissenter);
    } else if (v->id.disputed) {
        abandon_round(v);
    } else {
        make_current(v);
    }
}

static int on_announce(struct apply *a, struct volume *v)
{
    if (a->e->node != nonce_writer(v)) {
        return reject(a, RC_REFUSED, "another node writes the nonce of volume '%s'", v->name);
    }
    close_round(v);
    v->id.writer = a->e->node;
    v->id.pending++;
    v->id.eligible = v->online & ~v->id.different;
    return 0;
}

static bool is_its_round(const struct apply *a, const struct volume *v)
{
    return v->id.writer == a->e->node && v->id.pending == a->e->index;
}

static void on_read(struct apply *a, struct volume *v)
{
    uint32_t node = a->e->node;
    node_set bit = NODE_BIT(node);
    uint64_t expected = a->e->index, found = a->e->id;

    v->id.unknown &= ~bit;
    /* `expected` was on the storage before the read began. A later nonce may not have been. */
    if (found < expected && found < v->id.current) {
        identity_differs(a, v, node);
    } else if (found < expected && v->id.written && expected == v->id.pending) {
        if ((v->id.unverified & bit) != 0 && (volume_verified(v) & NODE_BIT(v->id.writer)) != 0) {
            identity_differs(a, v, node);
        } else {
            v->id.dissent |= bit;
        }
    } else if (found >= v->id.current) {
        if ((v->id.different & bit) != 0) {
            v->id.different &= ~bit;
            v->id.unverified |= bit;
            v->error[0] = '\0';
        }
        if (confirms(v, node, found)) {
            make_current(v);
        }
        if (verifies(v, node, found)) {
            v->id.unverified &= ~bit;
        }
    }
}

static void on_written(struct apply *a, struct volume *v)
{
    if (a->e->id < v->id.current) {
        identity_differs(a, v, a->e->node);
    } else if (a->e->id > v->id.pending) {
        /* The storage has nonces that this journal does not know, after a forced quorum or because the volume
         * was added again. A copy may have them too, so the next round begins above them. */
        v->id.pending = a->e->id;
        abandon_round(v);
    } else {
        v->id.written = true;
        v->id.full = false;
    }
}

/* Without a new nonce the current one has to do: a full volume must not keep its VMs from starting. */
static void on_full(struct volume *v)
{
    v->id.unverified &= v->id.disputed ? ~(node_set)0 : ~v->id.eligible;
    v->id.full = true;
    abandon_round(v);
}

static void on_unknown(struct apply *a, struct volume *v)
{
    v->id.unknown |= NODE_BIT(a->e->node);
    text_copy(v->id.error, sizeof v->id.error, a->e->text != NULL ? a->e->text : "no reason given");
    if (v->id.writer == a->e->node && !v->id.written) {
        abandon_round(v);
    }
}

/* L1: VMs whose starts have failed on the volume need not wait for their next retry. */
static void retry_starts(struct apply *a, const struct volume *v)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm *vm = a->s->vm[i];

        if (vm->claims == 0 && vm->wait && vm->wanted == WANT_RUNNING && vm_is_on(vm, v)) {
            vm->tries = 0;
            vm->wait = false;
        }
    }
}

static int apply_step(struct apply *a, struct volume *v)
{
    switch ((enum nonce_step)a->e->num) {
    case NONCE_ANNOUNCE:
        return on_announce(a, v);
    case NONCE_WRITTEN:
    case NONCE_FULL:
        if (!is_its_round(a, v)) {
            return reject(a, RC_REFUSED, "that nonce of volume '%s' is no longer pending", v->name);
        }
        if (a->e->num == NONCE_WRITTEN) {
            on_written(a, v);
        } else {
            on_full(v);
        }
        break;
    case NONCE_READ:
        on_read(a, v);
        break;
    case NONCE_UNKNOWN:
        on_unknown(a, v);
        break;
    case NONCE_REMOUNTED:
        volume_forget(v, a->e->node); /* it is started again there, and verified like any new mount */
        break;
    case NONCE_STEPS:
        break;
    }
    settle(a, v);
    return 0;
}

int apply_volume_nonce(struct apply *a)
{
    const struct event *e = a->e;
    struct volume *v = state_volume(a->s, e->subject);
    struct volume_identity before;
    node_set usable, online;

    a->out->routine = true;
    if (v == NULL || !v->id.has_nonce || e->node != e->origin || (v->online & NODE_BIT(e->node)) == 0 ||
        e->num >= NONCE_STEPS || (e->num == NONCE_REMOUNTED && volume_is_exclusive(v))) {
        return reject(a, RC_REFUSED, "volume '%s' is not online on node %u", e->subject, e->node);
    }
    if (e->num == NONCE_REMOUNTED && (v->busy & NODE_BIT(e->node)) != 0) {
        return reject(a, RC_BUSY, "volume '%s' is busy on node %u", e->subject, e->node);
    }
    before = v->id;
    online = v->online;
    usable = volume_usable(v);
    if (apply_step(a, v) != 0) {
        return a->out->rc;
    }
    if ((volume_usable(v) & ~usable) != 0 && usable == 0) {
        retry_starts(a, v);
    }
    a->out->routine = online == v->online && before.different == v->id.different &&
                      before.unknown == v->id.unknown && before.disputed == v->id.disputed;
    if (!a->out->routine || volume_usable(v) != usable) {
        state_touch(a->s, NULL);
    }
    return 0;
}

int apply_volume_unverified(struct apply *a)
{
    struct volume *v = state_volume(a->s, a->e->subject);
    uint32_t node = a->e->node;

    if (v == NULL || !v->id.has_nonce || node == 0 || (v->online & ~v->id.different & NODE_BIT(node)) == 0) {
        return reject(a, RC_REFUSED, "volume '%s' is not online on node %u", a->e->subject, node);
    }
    identity_forget(v, node);
    v->id.unverified |= NODE_BIT(node);
    v->id.unknown |= NODE_BIT(node);
    text_copy(v->id.error, sizeof v->id.error, "the node cannot write its journal");
    settle(a, v);
    return 0;
}

void describe_nonce(const struct event *e, const char *node, char *out, size_t size)
{
    if (e->num == NONCE_UNKNOWN) {
        text_format(out, size, "volume '%s' cannot be verified on node '%s': %s", e->subject, node,
                    e->text != NULL ? e->text : "no reason given");
    } else if (e->num == NONCE_REMOUNTED) {
        text_format(out, size, "another file system was mounted at the path of volume '%s' on node '%s'",
                    e->subject, node);
    } else if (e->num == NONCE_ANNOUNCE || e->num == NONCE_FULL) {
        text_format(out, size, "node '%s' %s the next nonce of volume '%s'", node,
                    e->num == NONCE_FULL ? "has no space for" : "announces", e->subject);
    } else if (e->id < e->index) {
        text_format(out, size, "node '%s' has read nonce %llu of volume '%s' instead of %llu", node,
                    (unsigned long long)e->id, e->subject, (unsigned long long)e->index);
    } else {
        text_format(out, size, "node '%s' has read nonce %llu of volume '%s'", node,
                    (unsigned long long)e->id, e->subject);
    }
}

/* ---- mounts ---- */

bool identity_is_news(const struct volume *v, const struct event *e)
{
    return (!v->id.has_nonce && event_get(e, "has_nonce") != NULL) ||
           (v->id.storage[0] == '\0' && event_get(e, "storage_id") != NULL);
}

void identity_learn(struct apply *a, struct volume *v)
{
    if (a->s->level < IDENTITY_LEVEL) {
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

bool identity_accepts(const struct volume *v, const struct job *j)
{
    return j->kind == JOB_VOLUME_START && (v->id.accepted & NODE_BIT(j->node)) != 0 &&
           j->id > v->id.accepted_at;
}

/* The storage that this node sees is the volume from now on. All other nodes are verified against it. */
static void take_as_is(struct volume *v, uint32_t node)
{
    abandon_round(v);
    v->id.current = 0;
    v->id.disputed = v->id.full = false;
    v->id.accepted = 0;
    v->id.storage[0] = '\0';
    v->id.unverified = v->id.has_nonce ? v->online & ~NODE_BIT(node) : 0;
    v->id.different &= ~NODE_BIT(node);
    v->wait = v->failed = 0;
    v->error[0] = '\0';
}

static void mounted(struct apply *a, struct volume *v, const struct job *j, bool first)
{
    bool accepted = identity_accepts(v, j);

    identity_forget(v, j->node);
    if (volume_is_exclusive(v)) {
        v->id.different = 0; /* the other nodes are checked when they mount it next */
    }
    if (accepted) {
        take_as_is(v, j->node);
        images_accept_volume(a->s, v);
        retry_starts(a, v);
    }
    identity_learn(a, v);
    v->id.owner[0] = '\0';
    if (v->id.has_nonce && !first && !accepted) {
        v->id.unverified |= NODE_BIT(j->node);
    }
}

static void mount_failed(struct apply *a, struct volume *v, const struct job *j)
{
    node_set bit = NODE_BIT(j->node);

    if (identity_accepts(v, j)) {
        v->id.accepted &= ~bit; /* the operator's decision was about the storage as it was then */
    }
    v->id.different &= ~bit;
    v->id.different |= event_get(a->e, "different") != NULL ? bit : 0;
    if (event_get(a->e, "owner") != NULL) {
        text_copy(v->id.owner, sizeof v->id.owner, event_get(a->e, "owner"));
    }
}

void identity_job_ended(struct apply *a, struct volume *v, const struct job *j, bool first)
{
    node_set bit = NODE_BIT(j->node), different = v->id.different & bit;

    if (a->s->level < IDENTITY_LEVEL) {
        return;
    }
    if (a->e->num == 0 && (v->online & bit) != 0) {
        mounted(a, v, j, first);
    } else if (j->kind == JOB_VOLUME_START) {
        mount_failed(a, v, j);
    } else if ((v->online & bit) == 0) {
        identity_forget(v, j->node);
        v->id.different |= different;
    }
}

bool identity_is_other_storage(const struct event *e)
{
    const char *different = event_get(e, "different");

    return different != NULL && strcmp(different, "empty") != 0;
}

/* ---- volume accept ---- */

/* A VM that would be cut off from its disks if the storage of that node became the volume. */
static const struct vm *runs_elsewhere(const struct state *s, const struct volume *v, uint32_t node)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if ((vm_claim_set(s->vm[i]) & volume_verified(v) & ~NODE_BIT(node)) != 0 && vm_is_on(s->vm[i], v)) {
            return s->vm[i];
        }
    }
    return NULL;
}

static int check_accept(struct apply *a, const struct volume *v, uint32_t node)
{
    const char *holder = a->s->node[first_of(volume_verified(v))].name;
    const struct vm *vm = node != 0 ? runs_elsewhere(a->s, v, node) : NULL;

    if (node == 0 || (volume_verified(v) & NODE_BIT(node)) != 0 ||
        ((v->id.different | v->online) & NODE_BIT(node)) == 0) {
        (void)reject(a, RC_REFUSED, "%s different storage as volume '%s'",
                     a->e->to != 0 ? "that node does not see" : "no node sees", v->name);
        advise(a, "clusterctl volume show %s", v->name);
        return RC_REFUSED;
    }
    if (v->id.disputed && a->e->to == 0) {
        (void)reject(a, RC_REFUSED, "the nodes disagree about which storage is volume '%s'", v->name);
        advise(a, "name the node that sees the right storage: clusterctl volume accept %s --node NODE",
               v->name);
    } else if (volume_verified(v) != 0 && a->e->to == 0) {
        (void)reject(a, RC_REFUSED, "node '%s' still sees the current storage of volume '%s'", holder,
                     v->name);
        advise(a,
               "mount that storage on node '%s'; or switch all nodes to the storage that it sees: clusterctl "
               "volume accept %s --node %s",
               a->s->node[node].name, v->name, a->s->node[node].name);
    } else if (vm != NULL) {
        (void)reject(a, RC_REFUSED, "VM '%s' is running on the current storage of volume '%s'", vm->name,
                     v->name);
        advise(a, "clusterctl vm stop %s", vm->name);
    }
    return a->out->rc;
}

/* The node that has it mounted; otherwise the one where the operator has typed the command, if possible. */
static uint32_t default_node(const struct volume *v, uint32_t origin)
{
    node_set nodes = (v->id.different & v->online) != 0 ? v->id.different & v->online : v->id.different;

    return origin != 0 && (nodes & NODE_BIT(origin)) != 0 ? origin : first_of(nodes);
}

int cmd_volume_accept(struct apply *a)
{
    struct volume *v = state_volume(a->s, a->e->subject);
    uint32_t node = a->e->to;

    if (v == NULL || v->removing) {
        return reject(a, RC_NOT_FOUND, "there is no volume '%s'", a->e->subject);
    }
    if (node == 0) {
        node = default_node(v, a->e->origin);
    }
    if (check_accept(a, v, node) != 0) {
        return a->out->rc;
    }
    if ((v->online & NODE_BIT(node)) != 0) {
        take_as_is(v, node);
        images_accept_volume(a->s, v);
        retry_starts(a, v);
    } else {
        v->id.accepted = NODE_BIT(node);
        v->id.accepted_at = a->index;
        v->wait = volume_is_exclusive(v) ? v->failed & ~NODE_BIT(node) : v->wait & ~NODE_BIT(node);
    }
    return 0;
}
