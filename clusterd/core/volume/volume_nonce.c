/* volume_nonce.c - the rounds in which the nonce of a volume is replaced and read back (D9). */
#include "core/volume/volume_identity.h"

#include "core/op/op.h"

uint32_t nonce_choose_writer_node(const struct volume *v)
{
    node_set mounted = v->online & ~v->id.different;

    if (!v->id.has_nonce || v->removing) {
        return 0;
    }
    /* An unverified node might have mounted a recent copy of the storage, so it writes only if no node is
     * verified (D9). */
    if (volume_verified_nodes(v) != 0) {
        return node_set_first(volume_usable_nodes(v));
    }
    return v->id.disputed && __builtin_popcountll(mounted) < 2 ? 0 : node_set_first(mounted & ~v->id.unknown);
}

/* Returns the nodes that have yet to read the new nonce and confirm or contradict it. A verified node is
 * included even if its last read failed; otherwise a writer that has mounted a copy of the storage would
 * confirm its own nonce. */
static node_set nodes_yet_to_read_pending_nonce(const struct volume *v)
{
    node_set readers = volume_verified_nodes(v) | (v->online & v->id.eligible & ~v->id.unknown);

    return readers & ~v->id.dissent & ~NODE_BIT(v->id.writer);
}

bool nonce_new_round_is_due(const struct volume *v)
{
    node_set waiting = v->online & v->id.unverified & ~v->id.unknown & ~v->id.different;

    if (v->id.writer == 0) {
        return (waiting & ~v->id.eligible) != 0 || (v->id.current == 0 && !v->id.full);
    }
    return v->id.written && ((waiting & ~v->id.eligible) != 0 || nodes_yet_to_read_pending_nonce(v) == 0);
}

uint64_t nonce_expected_by_node(const struct volume *v, uint32_t node)
{
    node_set others;

    if (v->id.writer == 0 || v->id.writer == node || !v->id.written) {
        return v->id.current;
    }
    /* Only one of the verified nodes must find the new nonce; the others are asked only if a node has
     * missed it. So replacing a nonce takes three journal entries in a cluster of any size. */
    others = volume_usable_nodes(v) & ~NODE_BIT(v->id.writer);
    return (nodes_yet_to_read_pending_nonce(v) & NODE_BIT(node)) != 0 &&
                   ((others & NODE_BIT(node)) == 0 || node == node_set_first(others) || v->id.dissent != 0)
               ? v->id.pending
               : v->id.current;
}

static bool read_confirms_nonce(const struct volume *v, uint32_t node, uint64_t found_nonce)
{
    return v->id.writer != 0 && v->id.writer != node && v->id.written && found_nonce >= v->id.pending;
}

/* Whether this read verifies the node: the nonce was announced after the node mounted the volume, and is
 * current now (D9). */
static bool read_verifies_node(const struct volume *v, uint32_t node, uint64_t found_nonce)
{
    return (v->id.unverified & v->id.eligible & NODE_BIT(node)) != 0 && v->id.current >= v->id.pending &&
           found_nonce >= v->id.current;
}

bool nonce_read_changes_state(const struct volume *v, uint32_t node, uint64_t expected_nonce,
                              uint64_t found_nonce)
{
    node_set bit = NODE_BIT(node);

    if (found_nonce < expected_nonce) {
        return ((v->id.different | v->id.dissent) & bit) == 0 || (v->id.unknown & bit) != 0;
    }
    return ((v->id.unknown | v->id.different) & bit) != 0 || read_confirms_nonce(v, node, found_nonce) ||
           read_verifies_node(v, node, found_nonce);
}

static void close_nonce_round(struct volume *v)
{
    v->id.writer = 0;
    v->id.written = false;
    v->id.dissent = 0;
}

void nonce_abandon_round(struct volume *v)
{
    close_nonce_round(v);
    v->id.eligible = 0;
}

void identity_clear_node(struct volume *v, uint32_t node)
{
    node_set others = ~NODE_BIT(node);

    v->id.unverified &= others;
    v->id.different &= others;
    v->id.unknown &= others;
    v->id.eligible &= others;
    v->id.dissent &= others;
    if (v->id.writer == node) {
        nonce_abandon_round(v);
    }
}

/* Deliberately does not mark the volume as lost on the node: seeing the wrong storage must never move a VM
 * or fence a node. */
void identity_mark_different(struct apply *a, struct volume *v, uint32_t node)
{
    node_set bit = NODE_BIT(node);

    if (volume_is_exclusive(v)) { /* the volume stays mounted, and the node stays its only owner (D5) */
        identity_clear_node(v, node);
    } else {
        volume_forget(v, node);
        v->wait |= bit;
        v->failed |= bit;
    }
    v->id.different |= bit;
    text_format(v->error, sizeof v->error, "node '%s' sees different storage at '%s'", a->s->node[node].name,
                v->source);
    volume_set_error_node(a->s, v, node);
    alarm_raise(a, "%s (D9)", v->error);
    state_touch(a->s, NULL);
}

static void make_pending_nonce_current(struct volume *v)
{
    v->id.current = v->id.pending;
    v->id.unverified &= ~NODE_BIT(v->id.writer);
    v->id.disputed = false;
    close_nonce_round(v);
}

/* Ends the attempt to replace the nonce, if no second node has found the new nonce and no node is left to
 * read it. The outcome depends on how many nodes read an older nonce instead. */
static void close_nonce_round_if_no_reader_left(struct apply *a, struct volume *v)
{
    uint32_t writer = v->id.writer, dissenter = node_set_first(v->id.dissent);

    if (writer == 0 || !v->id.written || nodes_yet_to_read_pending_nonce(v) != 0) {
        return;
    }
    if (__builtin_popcountll(v->id.dissent) > 1) {
        identity_mark_different(a, v, writer);
    } else if (dissenter != 0) {
        /* Two nodes disagree, and either of them might be the one that has mounted a copy of the storage.
         * No VM starts until two nodes agree again or an operator decides (D9). */
        make_pending_nonce_current(v);
        v->id.unverified |= NODE_BIT(writer);
        v->id.eligible = 0;
        v->id.disputed = true;
        identity_mark_different(a, v, dissenter);
    } else if (v->id.disputed) {
        nonce_abandon_round(v);
    } else {
        make_pending_nonce_current(v);
    }
}

static int apply_nonce_announcement(struct apply *a, struct volume *v)
{
    if (a->e->node != nonce_choose_writer_node(v)) {
        return reject(
            a, RC_REFUSED,
            "the node was not chosen to start the check that all nodes see the same storage for volume '%s'",
            v->name);
    }
    close_nonce_round(v);
    v->id.writer = a->e->node;
    v->id.pending++;
    v->id.eligible = v->online & ~v->id.different;
    return 0;
}

static bool report_is_for_pending_nonce(const struct apply *a, const struct volume *v)
{
    return v->id.writer == a->e->node && v->id.pending == a->e->index;
}

static void apply_nonce_read_report(struct apply *a, struct volume *v)
{
    uint32_t node = a->e->node;
    node_set bit = NODE_BIT(node);
    uint64_t expected = a->e->index, found = a->e->id;

    v->id.unknown &= ~bit;
    /* `expected` was on the volume before the read began, so a lower nonce shows the wrong storage. The
     * current nonce alone proves nothing, because it might have been written after the read. */
    if (found < expected && found < v->id.current) {
        identity_mark_different(a, v, node);
    } else if (found < expected && v->id.written && expected == v->id.pending) {
        if ((v->id.unverified & bit) != 0 && (volume_verified_nodes(v) & NODE_BIT(v->id.writer)) != 0) {
            identity_mark_different(a, v, node);
        } else {
            v->id.dissent |= bit;
        }
    } else if (found >= v->id.current) {
        if ((v->id.different & bit) != 0) {
            v->id.different &= ~bit;
            v->id.unverified |= bit;
            v->error[0] = '\0';
        }
        if (read_confirms_nonce(v, node, found)) {
            make_pending_nonce_current(v);
        }
        if (read_verifies_node(v, node, found)) {
            v->id.unverified &= ~bit;
        }
    }
}

static void apply_nonce_written_report(struct apply *a, struct volume *v)
{
    if (a->e->id < v->id.current) {
        identity_mark_different(a, v, a->e->node);
    } else if (a->e->id > v->id.pending) {
        /* The storage has a higher nonce than any in this journal, after a forced quorum or because the
         * volume was added again. A copy of the storage might have that nonce too, so the next nonce must
         * be higher still. */
        v->id.pending = a->e->id;
        nonce_abandon_round(v);
    } else {
        v->id.written = true;
        v->id.full = false;
    }
}

/* Handles a volume that is too full for a new nonce. The waiting nodes count as verified without one, so
 * that a full volume does not prevent its VMs from starting. */
static void apply_volume_full_report(struct volume *v)
{
    v->id.unverified &= v->id.disputed ? ~(node_set)0 : ~v->id.eligible;
    v->id.full = true;
    nonce_abandon_round(v);
}

static void apply_nonce_check_failure(struct apply *a, struct volume *v)
{
    v->id.unknown |= NODE_BIT(a->e->node);
    text_copy(v->id.error, sizeof v->id.error, a->e->text != NULL ? a->e->text : "no reason given");
    if (v->id.writer == a->e->node && !v->id.written) {
        nonce_abandon_round(v);
    }
}

void volume_reset_vm_start_retries(struct apply *a, const struct volume *v)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm *vm = a->s->vm[i];

        if (vm->claims == 0 && vm->wait && vm->wanted == WANT_RUNNING && vm_uses_volume(vm, v)) {
            vm->tries = 0;
            vm->wait = false;
        }
    }
}

static int apply_nonce_round_step(struct apply *a, struct volume *v)
{
    switch ((enum nonce_step)a->e->num) {
    case NONCE_ANNOUNCE:
        return apply_nonce_announcement(a, v);
    case NONCE_WRITTEN:
    case NONCE_FULL:
        if (!report_is_for_pending_nonce(a, v)) {
            return reject(a, RC_REFUSED,
                          "the report is out of date, because this check of shared access to volume '%s' has "
                          "already ended",
                          v->name);
        }
        if (a->e->num == NONCE_WRITTEN) {
            apply_nonce_written_report(a, v);
        } else {
            apply_volume_full_report(v);
        }
        break;
    case NONCE_READ:
        apply_nonce_read_report(a, v);
        break;
    case NONCE_UNKNOWN:
        apply_nonce_check_failure(a, v);
        break;
    case NONCE_REMOUNTED:
        volume_forget(v, a->e->node); /* the node mounts it again, and is verified again */
        break;
    case NONCE_STEPS:
        break;
    }
    close_nonce_round_if_no_reader_left(a, v);
    return 0;
}

int apply_volume_nonce_report(struct apply *a)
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
    usable = volume_usable_nodes(v);
    if (apply_nonce_round_step(a, v) != 0) {
        return a->out->rc;
    }
    if ((volume_usable_nodes(v) & ~usable) != 0 && usable == 0) {
        volume_reset_vm_start_retries(a, v);
    }
    a->out->routine = online == v->online && before.different == v->id.different &&
                      before.unknown == v->id.unknown && before.disputed == v->id.disputed;
    if (!a->out->routine || volume_usable_nodes(v) != usable) {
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
    identity_clear_node(v, node);
    v->id.unverified |= NODE_BIT(node);
    v->id.unknown |= NODE_BIT(node);
    text_copy(v->id.error, sizeof v->id.error, "the node cannot write its journal");
    close_nonce_round_if_no_reader_left(a, v);
    return 0;
}

void describe_nonce_event(const struct event *e, const char *node_name, char *out, size_t size)
{
    if (e->num == NONCE_UNKNOWN) {
        text_format(out, size, "cannot confirm that node '%s' sees the shared storage of volume '%s': %s",
                    node_name, e->subject, e->text != NULL ? e->text : "no reason given");
    } else if (e->num == NONCE_REMOUNTED) {
        text_format(out, size, "a different file system was mounted at the path of volume '%s' on node '%s'",
                    e->subject, node_name);
    } else if (e->num == NONCE_ANNOUNCE || e->num == NONCE_FULL) {
        text_format(out, size,
                    "node '%s' %s a new test value to volume '%s' (used to verify that all nodes see the "
                    "same storage)",
                    node_name, e->num == NONCE_FULL ? "has no free space to write" : "is about to write",
                    e->subject);
    } else if (e->id < e->index) {
        text_format(out, size,
                    "node '%s' read test value %llu from volume '%s' while verifying shared access, but "
                    "expected %llu",
                    node_name, (unsigned long long)e->id, e->subject, (unsigned long long)e->index);
    } else {
        text_format(out, size,
                    "node '%s' read test value %llu from volume '%s' while verifying shared access",
                    node_name, (unsigned long long)e->id, e->subject);
    }
}
