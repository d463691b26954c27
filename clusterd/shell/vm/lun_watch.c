#include "shell/vm/lun_watch.h"

#include <string.h>

#include "core/vm/condition.h"
#include "core/volume/luns.h"
#include "shell/run/agent_output.h"

#define FULL_MS     60000
#define QUICK_MS    10000
#define SOONEST_MS  1000 /* from one quick round to the next */
#define TIMEOUT_MS  90000
#define EVENT_BYTES (JOURNAL_PAYLOAD_MAX / 2)

/* ---- what to check ---- */

static bool is_checked_here(const struct state *s, const char *disk, uint32_t self)
{
    return disk_is_lun(s, disk) && (vm_volume(s, disk)->online & NODE_BIT(self)) != 0 &&
           strchr(disk, '\n') == NULL;
}

/* Whether something hints at a failed LUN, or the VM may have to start here soon. */
static bool is_in_doubt(const struct state *s, const struct vm *vm, uint32_t self)
{
    if (vm->tries > 0 || vm_is_frozen(vm) || vm_nodes_with_failed_lun(vm) != 0) {
        return true;
    }
    for (unsigned i = 0; i < vm->claims; i++) {
        const struct claim *c = &vm->claim[i];

        if (s->node[c->node].state == NODE_UNCLEAN ||
            (c->node == self && c->obs == OBS_PAUSED && !vm->suspended)) {
            return true;
        }
    }
    for (unsigned i = 0; i < vm->disks; i++) {
        if (is_checked_here(s, vm->disk[i], self) &&
            (!lun_is_reported_by(vm_lun(vm, vm->disk[i]), self) || vm_volume(s, vm->disk[i])->lost != 0)) {
            return true;
        }
    }
    return false;
}

/* Appends the request's lines for the VM (agents/host/luns.h), and returns their number. */
static unsigned request_luns(const struct state *s, const struct vm *vm, uint32_t self, struct buf *request)
{
    unsigned count = 0;

    for (unsigned i = 0; i < vm->disks; i++) {
        if (is_checked_here(s, vm->disk[i], self)) {
            buf_raw(request, vm->name, strlen(vm->name));
            buf_u8(request, ' ');
            buf_raw(request, vm->disk[i], strlen(vm->disk[i]));
            buf_u8(request, '\n');
            count++;
        }
    }
    return count;
}

/* Writes the request for the round's next batch, and advances the round. */
static void next_batch(struct lun_watch *w, struct lun_round *round, struct buf *request)
{
    const struct state *s = w->runs->local->st;
    const uint32_t self = w->runs->base->cfg.self;
    const bool is_quick = round == &w->quick;
    unsigned count = 0, i = 0;

    if (round->after[0] == '\0') {
        round->began_ms = w->runs->base->now;
        round->due_ms = round->began_ms + (is_quick ? QUICK_MS : FULL_MS);
    }
    while (i < s->vms && strcmp(s->vm[i]->name, round->after) <= 0) {
        i++;
    }
    for (; i < s->vms && count + s->vm[i]->disks <= LUNS_PER_CHECK; i++) {
        const struct vm *vm = s->vm[i];

        if (vm->abroad != ABROAD_COMES && (!is_quick || is_in_doubt(s, vm, self))) {
            count += request_luns(s, vm, self, request);
        }
    }
    text_copy(round->after, sizeof round->after, i < s->vms ? s->vm[i - 1]->name : "");
}

/* ---- when ---- */

static uint64_t round_due_ms(const struct lun_watch *w, const struct lun_round *round)
{
    return round->after[0] != '\0' ? w->runs->base->now : round->due_ms;
}

static bool has_lun_volume(const struct state *s)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if (volume_has_luns(s, s->volume[i])) {
            return true;
        }
    }
    return false;
}

static uint64_t lun_watch_next_ms(const void *module)
{
    const struct lun_watch *w = module;
    const uint64_t full = round_due_ms(w, &w->full), quick = round_due_ms(w, &w->quick);

    if (!has_lun_volume(w->runs->local->st) || proposal_waits(w->proposals, EV_NODE_LUNS)) {
        return NEVER;
    }
    return full < quick ? full : quick;
}

static void start_check(struct lun_watch *w, const char *request)
{
    struct run_spec spec = {.agent = "host", .action = "luns", .request = request, .timeout_ms = TIMEOUT_MS};
    struct run *r = run_new(w->runs, RUN_LUNS);
    struct params none = {0};

    if (r != NULL && run_program(w->runs, r, &spec, &none) != 0) {
        run_free(w->runs, r);
    }
}

static void check_if_due(void *module)
{
    struct lun_watch *w = module;
    const uint64_t now = w->runs->base->now;
    struct buf request = BUF_INIT;

    while (request.len == 0 && !request.failed && now >= lun_watch_next_ms(w)) {
        /* If both rounds are due, they take turns. */
        w->was_quick =
            now < round_due_ms(w, &w->full) || (!w->was_quick && now >= round_due_ms(w, &w->quick));
        next_batch(w, w->was_quick ? &w->quick : &w->full, &request);
    }
    if (request.len > 0) {
        buf_u8(&request, 0);
        if (!request.failed) {
            start_check(w, (const char *)request.data);
        }
    }
    buf_fini(&request);
}

static bool may_raise_doubt(const struct event *e, uint32_t self)
{
    if (e->kind == EV_INVENTORY || e->kind == EV_JOB_RESULT || e->kind == EV_VM_HOST) {
        return e->origin == self;
    }
    if (e->kind == EV_NODE_LUNS) {
        return e->node != self && event_get(e, "unreachable") != NULL;
    }
    return e->kind == EV_NODE_LOST || e->kind == EV_LEVEL || (e->kind == EV_DEADLINE && e->num == DL_LOSS) ||
           (e->kind == EV_VOLUME_SEEN && e->num != 0);
}

static void on_event_applied(void *module, const struct event *e)
{
    struct lun_watch *w = module;

    if (may_raise_doubt(e, w->runs->base->cfg.self)) {
        w->quick.due_ms = w->quick.began_ms + SOONEST_MS;
    }
}

/* ---- results ---- */

static void begin_event(const struct lun_watch *w, const struct run *r, struct event *e)
{
    event_init(e, EV_NODE_LUNS);
    e->node = w->runs->base->cfg.self;
    e->index = r->index;
}

/* After a failure, the next check reports the same again. */
static void propose_and_release(struct lun_watch *w, struct event *e)
{
    if (e->kvs > 0) {
        (void)propose_event(w->proposals, e, 0);
    }
    event_fini(e);
}

/* Whether the host has the VM's device is for the check of its host resources to report (D1). */
static void recheck_vm_if_device_came_or_went(struct lun_watch *w, const struct lun_report *report)
{
    const struct vm *vm = state_vm(w->runs->local->st, report->vm);
    const struct vm_lun *lun = vm_lun(vm, report->disk);
    const uint32_t self = w->runs->base->cfg.self;
    /* After a boot, that check can run before the LUN appears, and so before its first report. */
    const node_set absent = lun_is_reported_by(lun, self) ? lun->on.absent : vm->lacks;

    if (((absent & NODE_BIT(self)) != 0) != (report->health == LUN_ABSENT)) {
        places_recheck_vm(w->places, vm);
    }
}

static void report_news(struct lun_watch *w, const struct run *r, const char *output)
{
    struct lun_report report;
    struct event found, news;
    const char *line;
    size_t len, bytes = 0;

    begin_event(w, r, &found);
    while ((line = output_next_line(&output, &len)) != NULL &&
           line_copy_result_to_event(line, len, TO_LUNS, &found) == 0) {
    }
    begin_event(w, r, &news);
    for (unsigned position = 0; lun_report_next(&found, &position, &report);) {
        if (!lun_report_is_news(w->runs->local->st, &found, &report)) {
            continue;
        }
        recheck_vm_if_device_came_or_went(w, &report);
        if (bytes > EVENT_BYTES) {
            propose_and_release(w, &news);
            begin_event(w, r, &news);
            bytes = 0;
        }
        if (lun_report_put(&news, &report) != 0) {
            break;
        }
        bytes += strlen(report.vm) + strlen(report.disk) + strlen(report.detail);
    }
    propose_and_release(w, &news);
    event_fini(&found);
}

/* A check that has failed says nothing about the LUNs. Its output may end within a list of WWNs (D7). */
static void on_check_done(void *module, struct run *r, const struct run_result *res)
{
    struct lun_watch *w = module;

    if (!r->cancelled && res->started && !res->timed_out && res->code == 0) {
        report_news(w, r, res->output);
    } else if (!r->cancelled) {
        base_log(w->runs->base, LOG_L_WARNING, "cannot check this host's access to the LUNs of VMs: %s",
                 res->timed_out ? "timed out" : res->reason);
    }
    run_free(w->runs, r);
}

const struct probe lun_watch_probe = {
    .purpose = RUN_LUNS,
    .one_at_a_time = true,
    .consider = check_if_due,
    .next_ms = lun_watch_next_ms,
    .applied = on_event_applied,
    .done = on_check_done,
};
