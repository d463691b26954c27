#include "core/volume/luns.h"

#include <stdlib.h>
#include <string.h>

#include "core/volume/lost_path.h"

#define NO_NAMES "-"

static const char *const health_keys[LUN_HEALTHS] = {
    [LUN_REACHABLE] = "reachable", [LUN_UNREACHABLE] = "unreachable", [LUN_ABSENT] = "absent"};

/* ---- queries ---- */

bool volume_has_luns(const struct state *s, const struct volume *v)
{
    return s->level >= LUNS_LEVEL && strcmp(v->type, "device") == 0;
}

bool disk_is_lun(const struct state *s, const char *disk)
{
    const struct volume *v = vm_volume(s, disk);

    return v != NULL && volume_has_luns(s, v);
}

static struct vm_lun *find_lun(const struct vm_luns *luns, const char *disk)
{
    for (unsigned i = 0; i < luns->n; i++) {
        if (strcmp(luns->lun[i].disk, disk) == 0) {
            return &luns->lun[i];
        }
    }
    return NULL;
}

const struct vm_lun *vm_lun(const struct vm *vm, const char *disk)
{
    return find_lun(&vm->luns, disk);
}

bool lun_is_reported_by(const struct vm_lun *lun, uint32_t node)
{
    return lun != NULL && ((lun->on.reachable | lun->on.failed | lun->on.absent) & NODE_BIT(node)) != 0;
}

node_set vm_nodes_with_failed_lun(const struct vm *vm)
{
    node_set nodes = 0;

    for (unsigned i = 0; i < vm->luns.n; i++) {
        nodes |= vm->luns.lun[i].on.failed;
    }
    return nodes;
}

const struct vm_lun *vm_failed_lun(const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->luns.n; i++) {
        if ((vm->luns.lun[i].on.failed & NODE_BIT(node)) != 0) {
            return &vm->luns.lun[i];
        }
    }
    return NULL;
}

bool lun_excludes_node(const struct vm *vm, uint32_t node, char why[TEXT_SIZE])
{
    const struct vm_lun *lun = vm_failed_lun(vm, node);

    if (lun != NULL) {
        text_format(why, TEXT_SIZE, "the node has lost access to LUN '%s' (D8)", lun->disk);
    }
    return lun != NULL;
}

/* ---- the format of reports ---- */

bool lun_report_next(const struct event *e, unsigned *position, struct lun_report *out)
{
    while (*position + 3 <= e->kvs) {
        const struct kv *kv = &e->kv[(*position)++];

        if (strcmp(kv[0].key, "vm") != 0 || strcmp(kv[1].key, "lun") != 0) {
            continue;
        }
        for (enum lun_health health = 0; health < LUN_HEALTHS; health++) {
            if (strcmp(kv[2].key, health_keys[health]) == 0) {
                *out = (struct lun_report){kv[0].value, kv[1].value, health, kv[2].value};
                return true;
            }
        }
    }
    return false;
}

int lun_report_put(struct event *e, const struct lun_report *report)
{
    int rc = event_put(e, "vm", report->vm);

    rc = rc != 0 ? rc : event_put(e, "lun", report->disk);
    return rc != 0 ? rc : event_put(e, health_keys[report->health], report->detail);
}

/* ---- the effect of a report ---- */

/* Returns NULL if the report is obsolete. */
static struct vm *reported_vm(const struct state *s, const struct lun_report *r)
{
    struct vm *vm = state_vm(s, r->vm);

    return vm != NULL && disks_have(vm->disk, vm->disks, r->disk) && disk_is_lun(s, r->disk) ? vm : NULL;
}

/* A host need not have every LUN, and the check of a VM's host resources reports that (D1). So an absent
 * device is a failure only under a VM that it may have paused. It holds no queued writes either. */
static bool is_failure(const struct vm *vm, const struct event *e, const struct lun_report *r)
{
    const struct claim *c = vm_claim(vm, e->node);

    if (r->health != LUN_ABSENT) {
        return r->health == LUN_UNREACHABLE;
    }
    return c != NULL && c->ran && c->obs == OBS_PAUSED && c->index <= e->index;
}

static bool is_being_resized(const struct state *s, const struct vm *vm)
{
    const struct op *o = vm->luns.n > 0 ? state_op(s, vm->op) : NULL;

    return o != NULL && o->kind == OP_DISK_CHANGE && o->change.action == DISK_RESIZE;
}

static struct lun_nodes without_node(struct lun_nodes on, uint32_t node)
{
    const node_set others = ~NODE_BIT(node);

    return (struct lun_nodes){on.reachable & others, on.failed & others, on.absent & others,
                              on.named & others, on.confirmed & others};
}

/* A LUN as it is once a report has been applied. */
struct outcome {
    struct lun_nodes on;
    bool takes_names;
};

static struct outcome outcome_of(const struct state *s, const struct vm *vm, const struct vm_lun *lun,
                                 const struct event *e, const struct lun_report *r)
{
    const node_set bit = NODE_BIT(e->node);
    const struct lun_loss *loss = &vm->luns.loss;
    struct outcome o = {without_node(lun->on, e->node), false};

    if (is_failure(vm, e, r)) {
        o.on.failed |= bit;
        o.on.named |= lun->on.named & bit; /* a map without paths no longer shows its WWN */
        return o;
    }
    if (r->health == LUN_ABSENT) {
        o.on.absent |= bit;
        return o;
    }
    if (is_being_resized(s, vm) || e->index < vm->luns.resized) {
        return o; /* D7: the logical volume may have grown onto another LUN since the check */
    }
    o.on.reachable |= bit;
    if (loss->long_at != 0 && e->index >= loss->long_at) {
        o.on.confirmed |= bit;
    }
    if (strcmp(r->detail, NO_NAMES) == 0 || r->detail[0] == '\0' || strlen(r->detail) >= LUN_NAMES_SIZE) {
        return o;
    }
    if (lun->names != NULL && strcmp(lun->names, r->detail) == 0) {
        o.on.named |= bit;
    } else if (o.on.named == 0 || vm_claim(vm, e->node) != NULL) { /* the VM's own node knows best */
        o.on.named = bit;
        o.takes_names = true;
    }
    return o;
}

bool lun_report_is_news(const struct state *s, const struct event *e, const struct lun_report *report)
{
    static const struct vm_lun unreported;
    const struct vm *vm = reported_vm(s, report);
    const struct vm_lun *lun;
    struct outcome o;

    if (vm == NULL) {
        return false;
    }
    lun = vm_lun(vm, report->disk);
    lun = lun != NULL ? lun : &unreported;
    o = outcome_of(s, vm, lun, e, report);
    return o.takes_names || memcmp(&o.on, &lun->on, sizeof o.on) != 0;
}

/* ---- applying ---- */

static struct vm_lun *find_or_add_lun(struct vm_luns *luns, const char *disk)
{
    struct vm_lun *lun = find_lun(luns, disk);

    if (lun != NULL || (lun = realloc(luns->lun, (luns->n + 1) * sizeof *lun)) == NULL) {
        return lun;
    }
    luns->lun = lun;
    lun = memset(&luns->lun[luns->n++], 0, sizeof *lun);
    text_copy(lun->disk, sizeof lun->disk, disk);
    return lun;
}

static bool replace_text(char **text, const char *value)
{
    char *copy = strdup(value);

    if (copy != NULL) {
        free(*text);
        *text = copy;
    }
    return copy != NULL;
}

/* Returns false if memory runs out. */
static bool record_report(struct apply *a, struct vm *vm, const struct lun_report *r)
{
    const uint32_t node = a->e->node;
    struct vm_lun *lun = find_or_add_lun(&vm->luns, r->disk);
    char error[TEXT_SIZE];
    struct outcome o;
    node_set before;

    if (lun == NULL) {
        return false;
    }
    o = outcome_of(a->s, vm, lun, a->e, r);
    before = lun->on.failed;
    text_copy(error, sizeof error, r->detail);
    if ((o.takes_names && !replace_text(&lun->names, r->detail)) ||
        ((o.on.failed & ~before) != 0 && !replace_text(&lun->error, error))) {
        return false;
    }
    lun->on = o.on;
    if ((o.on.failed & ~before) != 0) {
        lun->failed_ms = a->e->time_ms;
    }
    if ((before & ~o.on.failed) != 0 && vm_claim(vm, node) != NULL && vm_failed_lun(vm, node) == NULL) {
        loss_cancel_retry_delay(a, vm);
    }
    return true;
}

int apply_node_luns(struct apply *a)
{
    struct lun_report r;

    if (a->e->node != a->e->origin || state_node(a->s, a->e->node) == NULL) {
        return reject(a, RC_REFUSED, "node %u is not the sender of its LUN report, so the report is ignored",
                      a->e->node);
    }
    for (unsigned position = 0; lun_report_next(a->e, &position, &r);) {
        struct vm *vm = reported_vm(a->s, &r);

        if (vm == NULL) {
            continue;
        }
        state_touch(a->s, vm);
        if (!record_report(a, vm, &r)) {
            return reject(a, RC_NO_MEMORY, "out of memory");
        }
    }
    return 0;
}

static enum lun_news news_of(const struct state *s, const struct event *e, const struct lun_report *r)
{
    const struct vm *vm = reported_vm(s, r);
    const struct vm_lun *lun = vm != NULL ? vm_lun(vm, r->disk) : NULL;
    const bool had_failed = lun != NULL && (lun->on.failed & NODE_BIT(e->node)) != 0;

    if (had_failed) {
        return r->health == LUN_REACHABLE ? LUN_NEWS_REGAINED : LUN_NEWS_NONE;
    }
    return vm != NULL && is_failure(vm, e, r) ? LUN_NEWS_LOST : LUN_NEWS_NONE;
}

enum lun_news luns_describe_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    const struct node *n = state_node(s, e->node);
    struct lun_report r, first = {0};
    enum lun_news worst = LUN_NEWS_NONE;
    char others[48] = "";
    unsigned count = 0;

    for (unsigned position = 0; n != NULL && lun_report_next(e, &position, &r);) {
        enum lun_news news = news_of(s, e, &r);

        if (news > worst || count == 0) {
            worst = news;
            first = r;
            count = 0;
        }
        count += news == worst;
    }
    if (count == 0) {
        text_format(out, size, "node %u reported its LUNs", e->node);
        return worst;
    }
    if (count > 1) {
        text_format(others, sizeof others, " (and %u more)", count - 1);
    }
    text_format(out, size, "node '%s' %s LUN '%s' of VM '%s'%s%s%s", n->name,
                worst == LUN_NEWS_LOST       ? "has lost access to"
                : worst == LUN_NEWS_REGAINED ? "has regained access to"
                                             : "checked",
                first.disk, first.vm, others, first.health != LUN_REACHABLE ? ": " : "",
                first.health != LUN_REACHABLE ? first.detail : "");
    return worst;
}

/* ---- upkeep ---- */

static void lun_fini(struct vm_lun *lun)
{
    free(lun->names);
    free(lun->error);
}

void luns_fini(struct vm_luns *luns)
{
    for (unsigned i = 0; i < luns->n; i++) {
        lun_fini(&luns->lun[i]);
    }
    free(luns->lun);
}

/* A path that the VM uses again later may lead to other LUNs. */
static void drop_unused_luns(struct vm *vm)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < vm->luns.n; i++) {
        if (disks_have(vm->disk, vm->disks, vm->luns.lun[i].disk)) {
            vm->luns.lun[kept++] = vm->luns.lun[i];
        } else {
            lun_fini(&vm->luns.lun[i]);
        }
    }
    vm->luns.n = kept;
}

/* Begins or ends the loss that storage_loss acts on: that of a node which has the VM (D8). */
static void settle_loss(struct apply *a, struct vm *vm)
{
    const node_set stalled = vm_nodes_with_failed_lun(vm) & vm_claim_set(vm);
    struct lun_loss *loss = &vm->luns.loss;

    if (loss->node == 0 || (stalled & NODE_BIT(loss->node)) == 0) {
        *loss = stalled != 0 ? (struct lun_loss){node_set_first(stalled), a->index, 0} : (struct lun_loss){0};
    }
    for (unsigned i = 0; i < vm->luns.n && loss->long_at == 0; i++) {
        vm->luns.lun[i].on.confirmed = 0;
    }
    for (unsigned i = 0; i < vm->claims; i++) {
        if ((stalled & NODE_BIT(vm->claim[i].node)) != 0) {
            loss_mark_claim(&vm->claim[i]);
        }
    }
}

void luns_settle(struct apply *a, struct vm *vm)
{
    if (vm->luns.n == 0) {
        return;
    }
    drop_unused_luns(vm);
    if (is_being_resized(a->s, vm)) { /* D7 */
        vm->luns.resized = a->index;
        for (unsigned i = 0; i < vm->luns.n; i++) {
            vm->luns.lun[i].on.named = vm->luns.lun[i].on.reachable = 0;
        }
    }
    settle_loss(a, vm);
}

void luns_forget_node(struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->luns.n; i++) {
        vm->luns.lun[i].on = without_node(vm->luns.lun[i].on, node);
    }
}
