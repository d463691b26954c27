/* verify.c - tracks which fence devices can be trusted when they report OFF (N5). */
#include "core/fence/verify.h"

#include <string.h>

#include "core/fence/disk_fence.h"
#include "core/fence/fence.h"
#include "core/fence/health.h"

bool fence_is_verified(const struct state *s, const struct fence_device *f, uint32_t node)
{
    return LEGACY_BELOW(s, 7) || (f->verified & NODE_BIT(node)) != 0;
}

node_set fence_unverified_nodes(const struct state *s, const struct fence_device *f)
{
    node_set found = 0;

    for (node_set left = f->nodes; left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

        if (state_node(s, id) != NULL && (!fence_is_verified(s, f, id) || fence_is_message(f->agent))) {
            found |= NODE_BIT(id);
        }
    }
    return found;
}

/* If the fence level has a device that cuts the power, its devices that block disk access need no
 * verification, because a powered-off host cannot write. */
const struct fence_device *fence_find_unverified_in_level(const struct state *s, uint32_t node,
                                                          uint32_t fence_level)
{
    bool power = fence_next_power_device(s, node, fence_level, "") != NULL;
    const struct fence_device *f = state_fence_next(s, node, fence_level, "");

    while (f != NULL && (fence_is_verified(s, f, node) || (power && fence_blocks_disks(s, f)))) {
        f = state_fence_next(s, node, fence_level, f->name);
    }
    return f;
}

bool fence_node_has_verified_level(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->fences; i++) {
        const struct fence_device *f = s->fence[i];

        if ((f->nodes & NODE_BIT(node)) != 0 && fence_find_unverified_in_level(s, node, f->level) == NULL) {
            return true;
        }
    }
    return false;
}

const char *fence_why_unverified(const struct fence_device *f, bool reported_off_wrongly,
                                 const char *node_names, char out[TEXT_SIZE])
{
    text_format(out, TEXT_SIZE, "fence device '%s' is not confirmed to work for %.150s: %s", f->name,
                node_names,
                fence_is_message(f->agent) ? FENCE_MESSAGE_WHY
                : reported_off_wrongly     ? "the device reported OFF while the node was running"
                : fence_kind(f->agent) == FENCE_KEYS
                    ? "the node has not yet registered its reservation key on the disks"
                    : "the device has not yet reported this running node as powered ON");
    return out;
}

static const char *why_unverified_for_node(const struct state *s, const struct fence_device *f, uint32_t node,
                                           char out[TEXT_SIZE])
{
    return fence_why_unverified(f, (f->refuted & NODE_BIT(node)) != 0, s->node[node].name, out);
}

const struct fence_device *fence_first_unverified_device(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->fences; i++) {
        const struct fence_device *f = s->fence[i];

        if ((f->nodes & NODE_BIT(node)) != 0 && fence_find_unverified_in_level(s, node, f->level) == f) {
            return f;
        }
    }
    return NULL;
}

const char *fence_why_device_unverified_for_node(const struct state *s, uint32_t node, char out[TEXT_SIZE])
{
    const struct fence_device *f = fence_first_unverified_device(s, node);

    return f != NULL ? why_unverified_for_node(s, f, node, out) : NULL;
}

node_set fence_nodes_known_running(const struct state *s)
{
    node_set up = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        if (n != NULL && (n->state == NODE_JOINING || (n->state == NODE_ONLINE && node_has_come(s, n)))) {
            up |= NODE_BIT(id);
        }
    }
    return up;
}

/* ---- status reports ---- */

/* Whether a status report applies to the device's current settings and to the current boot of a running
 * node. */
static bool status_is_current(const struct state *s, const struct fence_device *f, uint32_t node,
                              uint64_t queried_after_index)
{
    return !LEGACY_BELOW(s, 7) && node != 0 &&
           (f->nodes & fence_nodes_known_running(s) & NODE_BIT(node)) != 0 &&
           queried_after_index >= f->added && queried_after_index >= s->node[node].booted &&
           !fence_is_message(f->agent);
}

void fence_record_status(struct apply *a, struct fence_device *f, uint32_t node, uint64_t queried_after_index,
                         bool powered_on)
{
    if (!status_is_current(a->s, f, node, queried_after_index)) {
        return;
    }
    if (powered_on || !fence_has_keys(a->s, f)) {
        fence_record_answer(f, node);
    }
    if (powered_on) {
        f->verified |= NODE_BIT(node);
        f->said_off &= ~NODE_BIT(node);
        f->refuted &= ~NODE_BIT(node);
    } else if (!fence_has_keys(a->s, f) && ((f->cut | f->refuted) & NODE_BIT(node)) == 0) {
        /* Record that the device reported a running node as OFF. The condition excludes devices that block
         * disk access: they correctly report OFF if the node's key is missing or its storage port is
         * closed (D7). */
        f->said_off |= NODE_BIT(node);
        f->said_off_at = a->index;
    }
}

static void record_failed_query(struct apply *a, struct fence_device *f, uint32_t node, const char *error)
{
    char text[TEXT_SIZE];

    fence_record_failure(a, f, node, error, false);
    if (LEGACY_BELOW(a->s, 10) || !fence_is_verified(a->s, f, node)) {
        text_format(text, sizeof text, "node '%s': %.300s", a->s->node[node].name, error);
        fence_note(a, f->name, text);
    }
}

/* D7: disks that have lost their keys let every node write, so all nodes register again. */
static void record_missing_key(struct apply *a, struct fence_device *f, uint32_t node)
{
    if ((f->keyed & NODE_BIT(node)) != 0) {
        fence_record_failure(a, f, node, "the node's reservation key has disappeared from the disks (D7)",
                             false);
        disk_fence_record_keys_lost(a, f->name);
    }
}

int apply_fence_status_report(struct apply *a)
{
    const struct event *e = a->e;
    struct fence_device *f = state_fence(a->s, e->subject);

    if (f == NULL || !status_is_current(a->s, f, e->to, e->index)) {
        return reject(a, RC_REFUSED, "the status that fence device '%s' reported for node %u is out of date",
                      e->subject, e->to);
    }
    if (e->num != FENCE_SAYS_ON && e->num != FENCE_SAYS_OFF) {
        record_failed_query(a, f, e->to, e->text != NULL ? e->text : NO_REASON(a->s));
        return 0;
    }
    if (e->num == FENCE_SAYS_OFF && fence_has_keys(a->s, f) && !LEGACY_BELOW(a->s, 10)) {
        record_missing_key(a, f, e->to);
        return 0;
    }
    fence_record_status(a, f, e->to, e->index, e->num == FENCE_SAYS_ON);
    if ((f->nodes & fence_nodes_known_running(a->s) & ~f->verified) == 0 && f->failed == 0) {
        fence_note(a, f->name, "");
    }
    return 0;
}

/* Applies a node's statement that it is running although a fence device reported it as OFF, and revokes
 * the device's verification (N5). The node has applied the entry with the OFF report, so it was running
 * after that report. If it had rebooted in between, said_off would already be clear. */
int apply_false_power_off_report(struct apply *a)
{
    const struct event *e = a->e;
    struct fence_device *f = state_fence(a->s, e->subject);

    if (f == NULL || e->node != e->origin || (f->said_off & NODE_BIT(e->node)) == 0 ||
        e->index < f->said_off_at) {
        return reject(a, RC_REFUSED,
                      "node %u reported that it is running although fence device '%s' reported it as OFF; "
                      "the node's report is outdated and is ignored",
                      e->node, e->subject);
    }
    f->verified &= ~NODE_BIT(e->node);
    f->said_off &= ~NODE_BIT(e->node);
    f->refuted |= NODE_BIT(e->node);
    return 0;
}

void fence_revoke_verification(struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->fences; i++) {
        if (!fence_has_keys(s, s->fence[i])) {
            s->fence[i]->verified &= ~NODE_BIT(node);
        }
    }
}

/* Marks a device as verified for each node that has registered a reservation key with it. Below level 7,
 * there is no other evidence that a device works, so all other devices must be queried. */
void fence_init_verified_from_keys(struct state *s)
{
    for (unsigned i = 0; i < s->fences; i++) {
        s->fence[i]->verified = s->fence[i]->keyed;
    }
}

const char *fence_job_failure_reason(const struct apply *a, const struct job *j, char out[TEXT_SIZE])
{
    const struct fence_device *f = state_fence(a->s, j->subject);

    if (a->e->num != 0) {
        return a->e->text != NULL ? a->e->text : "no reason given";
    }
    f = f != NULL ? fence_find_unverified_in_level(a->s, j->to, f->level) : NULL;
    /* An unverified device confirms nothing (N5, S3). */
    return f != NULL ? why_unverified_for_node(a->s, f, j->to, out) : NULL;
}

/* ---- settings ---- */

/* Whether each parameter of f that might select the machine has the same value in `other`, for this node
 * (N5). */
static bool params_are_subset(const struct state *s, const struct fence_device *f,
                              const struct fence_device *other, const char *node)
{
    for (unsigned i = 0; i < f->params; i++) {
        const char *key = f->param[i].key;
        size_t len = strcspn(key, ".");
        const char *x = fence_value(f->param, f->params, key, len, node),
                   *y = fence_value(other->param, other->params, key, len, node);

        if (!LEGACY_BELOW(s, 10) && fence_key_is_password(key)) {
            continue;
        }
        if (x != NULL && (y == NULL || strcmp(x, y) != 0)) {
            return false;
        }
    }
    return true;
}

void fence_inherit_verification(struct apply *a, struct fence_device *f, const struct fence_device *old)
{
    if (LEGACY_BELOW(a->s, 7)) {
        return;
    }
    f->added = a->index;
    if (old == NULL || strcmp(f->agent, old->agent) != 0) {
        return;
    }
    f->said_off_at = old->said_off_at;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const char *name = a->s->node[id].name;
        node_set bit = f->nodes & NODE_BIT(id);

        if (bit != 0 && params_are_subset(a->s, f, old, name) && params_are_subset(a->s, old, f, name)) {
            f->verified |= old->verified & bit;
            f->said_off |= old->said_off & bit;
            f->refuted |= old->refuted & bit;
        }
    }
}
