/* fence_test.c - `fence test`: queries a fence device for the power status of each of its nodes. */
#include "core/fence/disk_fence.h"
#include "core/fence/health.h"
#include "core/fence/verify.h"
#include "core/op/op.h"

static int fence_test_begin(struct apply *a)
{
    struct fence_device *f = state_fence(a->s, a->e->subject);
    struct op *o;

    if (f == NULL) {
        return reject(a, RC_NOT_FOUND, "fence device '%s' does not exist", a->e->subject);
    }
    o = op_new(a, OP_FENCE_TEST, a->e->subject);
    if (o == NULL) {
        return a->out->rc;
    }
    /* D20: these nodes register again, because no repair brings back a missing key. */
    f->keyed &= ~(f->unrepaired | f->repair_due | f->registering);
    op_become(a, o, OPS_RUNNING);
    return 0;
}

static void handle_fence_test_end(struct apply *a, const struct op *o)
{
    if (o->state != OPS_CANCELLED) {
        fence_note(a, o->subject, o->error);
    }
}

static void fail_fence_test(struct apply *a, struct op *o, const struct job *j, const char *why)
{
    char text[TEXT_SIZE];

    o->tries++;
    text_format(text, sizeof text, "node '%s': %s", a->s->node[j->to].name, why);
    op_finish(a, o, OPS_FAILED, LEGACY_BELOW(a->s, 2) ? why : text);
}

/* Handles the status from a disk fence device, for which ON means that the node can write to the disks
 * (D7). */
static void handle_disk_fence_status(struct apply *a, struct op *o, const struct job *j, enum power status)
{
    const struct fence_device *f = state_fence(a->s, o->subject);

    if (status == POWER_OFF && (f->keyed & NODE_BIT(j->to)) != 0) {
        fail_fence_test(
            a, o, j,
            WORDING(a->s,
                    "the node's reservation key is missing from its disks and will be registered again (D7)",
                    "D7: its disks have lost the key that it had registered; it does so again"));
        disk_fence_record_keys_lost(a, f->name);
    } else if (status == POWER_OFF && (f->failed & NODE_BIT(j->to)) != 0) {
        fail_fence_test(a, o, j,
                        WORDING(a->s, "the node's reservation key is not registered on the disks (D7)",
                                "D7: its key is not registered with the disks"));
    } else {
        o->tried |= NODE_BIT(j->to);
    }
}

/* Handles a fence device's answer about one node. A device that reports an online node as OFF must be
 * connected to the wrong machine, so the test fails (S1). */
static void handle_fence_test_power_status(struct apply *a, struct op *o, const struct job *j,
                                           enum power power, const char *error)
{
    const struct node *n = state_node(a->s, j->to);
    struct fence_device *f = state_fence(a->s, o->subject);

    if (f != NULL && power != POWER_UNKNOWN) {
        /* The answer counts towards the device's verification (N5). */
        fence_record_status(a, f, j->to, j->id, power == POWER_ON);
    }
    if (f != NULL && power == POWER_UNKNOWN && j->id >= f->added) {
        fence_record_failure(a, f, j->to, error, true);
    } else if (f != NULL && j->id >= f->added) {
        fence_record_answer(f, j->to); /* also about a node that is down */
    }
    if (power == POWER_UNKNOWN) {
        fail_fence_test(a, o, j, error);
    } else if (LEGACY_BELOW(a->s, 2)) {
        op_finish(a, o, OPS_DONE, NULL);
    } else if (f != NULL && fence_blocks_disks(a->s, f)) {
        handle_disk_fence_status(a, o, j, power);
    } else if (power == POWER_OFF && n != NULL && n->state == NODE_ONLINE && node_has_come(a->s, n)) {
        fail_fence_test(
            a, o, j,
            WORDING(
                a->s,
                "the device reports this online node as powered off, so it controls a different machine (S1)",
                "S1: it is online, and the device says that it is off: it switches another one"));
    } else {
        o->tried |= NODE_BIT(j->to);
    }
}

static void decide_fence_test_step(struct decide *d, const struct op *o)
{
    const struct fence_device *f = state_fence(d->s, o->subject);

    if (f == NULL) {
        decide_op_end(d, o, OPS_FAILED, "the fence device was removed");
    } else if ((f->nodes & ~o->tried) == 0) {
        decide_op_end(d, o, OPS_DONE, "the fence device reported the status of all its nodes");
    } else if (!op_has_job(d->s, o->id) && (fence_nodes_awaiting_key(d->s, f) & d->open) == 0) {
        fence_ask_status(d, o, f, (uint32_t)__builtin_ctzll(f->nodes & ~o->tried) + 1);
    }
}

const struct op_driver op_fence_test = {.command = EV_CMD_FENCE_TEST,
                                        .begin = fence_test_begin,
                                        .ended = handle_fence_test_end,
                                        .power = handle_fence_test_power_status,
                                        .next = decide_fence_test_step};
