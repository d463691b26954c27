#include "core/vm/readiness.h"

#include <stdlib.h>
#include <string.h>

#include "common/image_list.h"
#include "core/guest/guest.h"
#include "core/guest/mtu.h"
#include "core/op/op.h"

#define VMS_PER_EVENT 500

static const char *const finding_keys[START_FINDINGS] = {
    [FINDING_UNFIT_HOST] = "unfit",
    [FINDING_MISSING_FILE] = "missing",
    [FINDING_EMPTY_DRIVE] = "empty_drive",
    [FINDING_DEGRADED] = "degraded_by",
};

/* ---- findings ---- */

static uint32_t first_online_node(const struct state *s, node_set nodes)
{
    while (nodes != 0 && s->node[node_set_first(nodes)].state != NODE_ONLINE) {
        nodes &= nodes - 1;
    }
    return node_set_first(nodes);
}

const char *readiness_finding(const struct state *s, const struct vm *vm, enum start_finding finding)
{
    return first_online_node(s, vm->readiness.reporters[finding]) != 0 ? vm->readiness.finding[finding]
                                                                       : NULL;
}

const char *readiness_first_finding(const struct event *e)
{
    const char *text = NULL;

    for (unsigned i = 0; i < START_FINDINGS && text == NULL; i++) {
        text = event_get(e, finding_keys[i]);
    }
    return text;
}

static bool finding_differs(const struct state *s, const struct vm *vm, const struct event *e, node_set self,
                            enum start_finding finding)
{
    const char *text = event_get(e, finding_keys[finding]);
    node_set reporters = vm->readiness.reporters[finding];

    if ((text != NULL) != ((reporters & self) != 0)) {
        return true;
    }
    /* Only one node updates the text, or nodes with different texts would overwrite each other forever. */
    return text != NULL && first_online_node(s, reporters) == e->node &&
           strcmp(text, vm->readiness.finding[finding]) != 0;
}

static void withdraw_finding(struct vm_readiness *r, enum start_finding finding, uint32_t node)
{
    r->reporters[finding] &= ~NODE_BIT(node);
    if (r->reporters[finding] == 0) {
        free(r->finding[finding]);
        r->finding[finding] = NULL;
    }
}

void readiness_remove_node(struct vm *vm, uint32_t node)
{
    for (enum start_finding finding = 0; finding < START_FINDINGS; finding++) {
        withdraw_finding(&vm->readiness, finding, node);
    }
}

/* ---- backing files outside the volumes (D1) ---- */

static bool lists_all_backing_files(const struct vm *vm, const struct event *e)
{
    return event_get(e, "unopened") == NULL && (e->num == 0 || vm_claim(vm, e->node) != NULL);
}

/* Returns the event's list, which the caller frees, or NULL if memory runs out. */
static char *join_backing_files(const struct event *e)
{
    struct buf list = BUF_INIT;
    char *text;

    for (unsigned i = 0; i < e->kvs; i++) {
        size_t length = strlen(e->kv[i].value);

        if (strcmp(e->kv[i].key, "backing") == 0 && list.len + length < IMAGE_RECORD_MAX) {
            buf_raw(&list, e->kv[i].value, length);
        }
    }
    buf_u8(&list, 0);
    text = list.failed ? NULL : strdup((const char *)list.data);
    buf_fini(&list);
    return text;
}

static bool backing_files_differ(const struct vm *vm, const struct event *e)
{
    char *list;
    bool differs;

    if (!lists_all_backing_files(vm, e)) {
        return false;
    }
    if (vm->readiness.host_backing == NULL) {
        return event_get(e, "backing") != NULL;
    }
    if (vm_claim(vm, e->node) == NULL) { /* hosts can disagree, and the VM's own host is right */
        return false;
    }
    list = join_backing_files(e);
    differs = list == NULL || strcmp(list, vm->readiness.host_backing) != 0;
    free(list);
    return differs;
}

/* ---- reports ---- */

bool readiness_report_differs(const struct state *s, const struct vm *vm, const struct event *e)
{
    const node_set self = NODE_BIT(e->node);

    for (enum start_finding finding = 0; finding < START_FINDINGS; finding++) {
        if (finding_differs(s, vm, e, self, finding)) {
            return true;
        }
    }
    return backing_files_differ(vm, e);
}

int readiness_apply_report(struct apply *a, struct vm *vm)
{
    struct vm_readiness *r = &vm->readiness;

    for (enum start_finding finding = 0; finding < readiness_findings_at_level(a->s->level); finding++) {
        const char *text = event_get(a->e, finding_keys[finding]);
        char *copy;

        if (text == NULL) {
            withdraw_finding(r, finding, a->e->node);
            continue;
        }
        copy = strdup(text);
        if (copy == NULL) {
            return reject(a, RC_NO_MEMORY, "out of memory");
        }
        free(r->finding[finding]);
        r->finding[finding] = copy;
        r->reporters[finding] |= NODE_BIT(a->e->node);
    }
    if (!lists_all_backing_files(vm, a->e)) {
        return 0;
    }
    free(r->host_backing);
    r->host_backing = NULL;
    if (event_get(a->e, "backing") == NULL) {
        return 0;
    }
    r->host_backing = join_backing_files(a->e);
    return r->host_backing != NULL ? 0 : reject(a, RC_NO_MEMORY, "out of memory");
}

/* ---- placement ---- */

node_set readiness_degraded_nodes(const struct decide *d, const struct vm *vm)
{
    return vm->readiness.reporters[FINDING_DEGRADED] | mtu_last_resorts(d, vm);
}

/* L1, L3: a plan degrades a VM only if another VM would otherwise stay down (room/search.c). */
static bool moves_to_make_room(const struct decide *d, const struct vm *vm)
{
    const struct op *o = state_op(d->s, vm->op);

    return d->may_degrade || vm->room.action == ROOM_MIGRATE ||
           (o != NULL && d->room_op != NULL && o->parent == d->room_op->id);
}

node_set readiness_nodes_barred_from_move(const struct decide *d, const struct vm *vm)
{
    node_set barred = vm->readiness.reporters[FINDING_UNFIT_HOST];
    const node_set degraded = vm->readiness.reporters[FINDING_DEGRADED];

    if (((barred | degraded) == 0 && !d->mtus_differ) || vm->claims == 0 ||
        d->s->node[vm->claim[0].node].state != NODE_ONLINE || vm_move_is_last_resort(d, vm)) {
        return 0;
    }
    if (!moves_to_make_room(d, vm)) {
        barred |=
            (degraded & NODE_BIT(vm->claim[0].node)) == 0 ? degraded : 0; /* else a move loses nothing */
        barred |= mtu_nodes_barred_from_move(d, vm);
    }
    return barred & ~vm_claim_set(vm);
}

bool readiness_bars_move(const struct decide *d, const struct vm *vm, uint32_t node, char why[TEXT_SIZE])
{
    const struct vm_readiness *r = &vm->readiness;
    char mtu[TEXT_SIZE];

    if ((readiness_nodes_barred_from_move(d, vm) & NODE_BIT(node)) == 0) {
        return false;
    }
    if ((r->reporters[FINDING_UNFIT_HOST] & NODE_BIT(node)) != 0) {
        text_format(why, TEXT_SIZE, "the VM would not start there: %s", r->finding[FINDING_UNFIT_HOST]);
    } else {
        text_format(why, TEXT_SIZE,
                    "the VM would be degraded there: %.300s; fix that, or add --ignore-uplink",
                    mtu_describe_shortfall(d->s, vm, node, mtu) ? mtu : r->finding[FINDING_DEGRADED]);
    }
    return true;
}

void readiness_warn_if_degraded(const struct state *s, const struct vm *vm, uint32_t node,
                                char why[TEXT_SIZE])
{
    char mtu[TEXT_SIZE];
    bool is_small = mtu_describe_shortfall(s, vm, node, mtu);

    if (is_small || (vm->readiness.reporters[FINDING_DEGRADED] & NODE_BIT(node)) != 0) {
        text_append(why, TEXT_SIZE, "; warning: the VM is degraded there: %s",
                    is_small ? mtu : vm->readiness.finding[FINDING_DEGRADED]);
    }
}

/* ---- alerts ---- */

struct alert_round {
    struct decide d;
    /* For good and for bad news: the position of its event among the decisions, from 1. One cause often
     * affects many VMs, which share an alert. */
    unsigned position[2];
};

static void add_vm_to_alert(struct alert_round *round, const struct restart_forecast *f)
{
    struct decisions *out = round->d.out;
    unsigned *position = &round->position[f->to == 0];

    if (*position == 0 || out->e[*position - 1].kvs == VMS_PER_EVENT) {
        struct event *e = decide_emit(&round->d, EV_VM_READINESS, "%s", f->why);

        if (e == NULL) {
            return;
        }
        e->num = f->to == 0;
        text_copy(e->subject, sizeof e->subject, f->vm->name);
        *position = out->n;
    }
    if (event_put(&out->e[*position - 1], "vm", f->vm->name) != 0) {
        round->d.rc = RC_NO_MEMORY;
    }
}

static void compare_forecast_with_alert(void *ctx, const struct restart_forecast *f)
{
    struct vm_readiness *r = &f->vm->readiness;
    bool contradicts = !f->no_other_node && (f->to == 0) != r->alerted;

    if (contradicts && r->changing) {
        add_vm_to_alert(ctx, f);
    }
    r->changing = contradicts && !r->changing;
}

int core_decide_readiness_alerts(struct state *s, const struct world *w, struct decisions *out)
{
    struct alert_round round = {.position = {0, 0}};
    int rc;

    if (s->alerts == 0) {
        return 0;
    }
    decide_init(&round.d, s, w, out);
    rc = core_forecast_restarts(s, w, compare_forecast_with_alert, &round);
    decide_fini(&round.d);
    return rc != 0 ? rc : round.d.rc;
}

int apply_vm_readiness(struct apply *a)
{
    if (require_vm(a) == NULL) {
        return a->out->rc;
    }
    for (unsigned i = 0; i < a->e->kvs; i++) {
        struct vm *vm = state_vm(a->s, a->e->kv[i].value);

        if (vm != NULL) {
            state_touch(a->s, vm);
            vm->readiness.alerted = a->e->num != 0;
        }
    }
    return 0;
}

void readiness_describe_event(const struct event *e, char *out, size_t size)
{
    char others[64] = "";

    if (e->kvs > 1) {
        text_format(others, sizeof others, " (and %u more)", e->kvs - 1);
    }
    if (e->num == 0) {
        text_format(out, size, "VM '%s'%s can fail over again", e->subject, others);
    } else {
        text_format(out, size, "VM '%s'%s would stay down if its node failed: %s", e->subject, others,
                    e->why);
    }
}
