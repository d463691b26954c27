#include "shell/vm/details.h"

#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "core/state_edit.h"
#include "core/vm/images.h"
#include "shell/run/agent_output.h"

#define FIRST_MS   5000 /* after a change; it doubles, because a guest is slow to get an address */
#define RUNNING_MS 60000
#define STOPPED_MS 3600000
#define RECENT_MS  (3 * RUNNING_MS)
#define SCAN_MS    2000
#define TIMEOUT_MS 60000
#define BATCH_VMS  32
#define LINES_MAX  1900 /* bytes for one VM, so that a batch fits into one message */
#define UUID_CHARS 36
#define BATCH_UUID "00000000-0000-0000-0001-000000000000" /* names the file with the definitions */

/* ---- the table ---- */

static struct vm_details *find_entry(const struct details *d, const char *uuid)
{
    bool found;
    unsigned at =
        list_position((void *const *)d->vm, d->vms, offsetof(struct vm_details, uuid), uuid, &found);

    return found ? d->vm[at] : NULL;
}

/* Returns NULL if memory runs out. */
static struct vm_details *find_or_add_entry(struct details *d, const struct vm *vm)
{
    struct vm_details *e = find_entry(d, vm->uuid);

    if (e != NULL || (e = calloc(1, sizeof *e)) == NULL) {
        return e;
    }
    memcpy(e->uuid, vm->uuid, sizeof e->uuid);
    if (list_insert((void ***)(void *)&d->vm, d->vms, offsetof(struct vm_details, uuid), e) != 0) {
        free(e);
        return NULL;
    }
    d->vms++;
    return e;
}

static void free_entry(struct vm_details *e)
{
    free(e->lines);
    free(e);
}

static void drop_removed_vms(struct details *d)
{
    for (unsigned i = d->vms; i-- > 0;) {
        struct vm_details *e = d->vm[i];

        if (state_vm_by_uuid(d->runs->local->st, e->uuid) == NULL) {
            list_drop((void **)d->vm, d->vms--, e);
            free_entry(e);
        }
    }
}

static void details_fini(void *module)
{
    struct details *d = module;

    for (unsigned i = 0; i < d->vms; i++) {
        free_entry(d->vm[i]);
    }
    free(d->vm);
}

const char *details_find(const struct details *d, const struct vm *vm, bool *is_recent)
{
    const struct vm_details *e = find_entry(d, vm->uuid);

    *is_recent = e != NULL && vm->claims > 0 && d->runs->base->now < e->received_ms + RECENT_MS;
    return e != NULL ? e->lines : NULL;
}

bool details_on_message(struct details *d, struct rd *r)
{
    while (!r->bad && rd_left(r) > 0) {
        char uuid[sizeof d->vm[0]->uuid], lines[LINES_MAX];
        const struct vm *vm;
        struct vm_details *e;

        rd_str(r, uuid, sizeof uuid);
        rd_str(r, lines, sizeof lines);
        vm = r->bad ? NULL : state_vm_by_uuid(d->runs->local->st, uuid);
        e = vm != NULL ? find_or_add_entry(d, vm) : NULL;
        if (e != NULL) {
            free(e->lines);
            e->lines = strdup(lines);
            e->received_ms = d->runs->base->now;
        }
    }
    return rd_done(r);
}

/* ---- asking the agent ---- */

static bool is_reported_by(const struct state *s, const struct vm *vm, uint32_t node)
{
    const node_set able = vm_nodes_with_volumes_online(s, vm);

    if (able == 0 || vm->op != 0 || vm->job != 0 || vm->abroad != ABROAD_NO) {
        return false;
    }
    if (vm->claims > 0) {
        return vm->claims == 1 && vm->claim[0].node == node && (able & vm_claim_set(vm)) != 0;
    }
    return node == (vm->owner != 0 && (able & NODE_BIT(vm->owner)) != 0 ? vm->owner : node_set_first(able));
}

static void restart_schedule_after_change(struct vm_details *e, const struct vm *vm)
{
    const uint64_t circumstances = vm->changed + vm->guest_at + vm->xml_hash.lo;

    if (e->circumstances != circumstances) {
        e->circumstances = circumstances;
        e->due_ms = 0;
        e->interval_ms = FIRST_MS;
    }
}

static void schedule_next(struct vm_details *e, const struct vm *vm, uint64_t now)
{
    const bool answers = vm->guest == GUEST_ANSWERS;

    e->due_ms = now + (vm->claims == 0 ? STOPPED_MS : answers ? e->interval_ms : RUNNING_MS);
    e->interval_ms = 2 * e->interval_ms < RUNNING_MS ? 2 * e->interval_ms : RUNNING_MS;
}

static void append_text(struct buf *b, const char *text, char separator)
{
    buf_raw(b, text, strlen(text));
    buf_u8(b, (uint8_t)separator);
}

static void start_agent(struct details *d, struct buf *definitions, struct buf *guests)
{
    struct run_spec spec = {
        .agent = "VirtualMachine", .action = "details", .timeout_ms = TIMEOUT_MS, .xml_uuid = BATCH_UUID};
    struct params param = {0};
    struct run *r;

    buf_u8(definitions, 0);
    buf_u8(guests, 0);
    if (definitions->failed || guests->failed || (r = run_new(d->runs, RUN_DETAILS)) == NULL) {
        return;
    }
    spec.paths = (const char *)definitions->data;
    params_put(&param, VM_PARAM(guests), "%s", (const char *)guests->data);
    run_put_volume_secrets(&param, d->runs->local->st, NULL, NULL);
    if (run_agent(d->runs, r, &spec, &param) != 0) {
        run_free(d->runs, r);
    }
}

static uint64_t details_next_ms(const void *module)
{
    const struct details *d = module;

    return d->runs->base->cfg.reports_vm_details ? d->scan_ms : NEVER;
}

static void ask_about_due_vms(void *module)
{
    struct details *d = module;
    const struct state *s = d->runs->local->st;
    const uint64_t now = d->runs->base->now;
    CLEANUP(buf_fini) struct buf definitions = BUF_INIT;
    CLEANUP(buf_fini) struct buf guests = BUF_INIT;
    uint64_t next = NEVER;
    unsigned asked = 0;

    if (now < details_next_ms(d)) {
        return;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];
        struct vm_details *e =
            is_reported_by(s, vm, d->runs->base->cfg.self) ? find_or_add_entry(d, vm) : NULL;

        if (e == NULL) {
            continue;
        }
        restart_schedule_after_change(e, vm);
        /* Including those that are nearly due soon puts all VMs into the same runs. */
        if (e->due_ms <= now + e->interval_ms / 2 && asked < BATCH_VMS) {
            append_text(&definitions, vm->xml, '\f');
            if (vm->guest == GUEST_ANSWERS) {
                append_text(&guests, vm->uuid, ' ');
            }
            schedule_next(e, vm, now);
            asked++;
        }
        next = e->due_ms < next ? e->due_ms : next;
    }
    d->scanned_ms = now;
    d->scan_ms = next > now + SCAN_MS ? next : now + SCAN_MS;
    if (asked > 0) {
        start_agent(d, &definitions, &guests);
    }
}

static void on_event_applied(void *module, const struct event *e)
{
    struct details *d = module;
    const uint64_t soonest = d->scanned_ms + SCAN_MS;

    if (e->kind == EV_CMD_VM_REMOVE || e->kind == EV_NODE_UP) {
        drop_removed_vms(d);
    }
    for (unsigned i = 0; e->kind == EV_NODE_UP && i < d->vms; i++) { /* that node has nothing yet */
        d->vm[i]->due_ms = 0;
    }
    d->scan_ms = soonest < d->scan_ms ? soonest : d->scan_ms;
}

/* ---- the agent's answer ---- */

/* Each VM's lines begin with "vm UUID" and finish with "end". Those of an interrupted run lack the end. */
static void append_complete_reports(struct buf *message, const char *output)
{
    const char *start = NULL, *line;
    char uuid[UUID_CHARS + 1], lines[LINES_MAX];
    size_t len;

    while ((line = output_next_line(&output, &len)) != NULL) {
        if (len == strlen("vm ") + UUID_CHARS && strncmp(line, "vm ", strlen("vm ")) == 0) {
            text_copy(uuid, sizeof uuid, line + strlen("vm "));
            start = output;
        } else if (start != NULL && len == strlen("end") && strncmp(line, "end", len) == 0) {
            text_format(lines, sizeof lines, "%.*s", (int)(line - start), start);
            buf_str(message, uuid);
            buf_str(message, lines);
            start = NULL;
        }
    }
}

static void on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct details *d = module;
    CLEANUP(buf_fini) struct buf message = BUF_INIT;
    size_t header;

    buf_u8(&message, SHELL_DETAILS);
    buf_u8(&message, SHELL_MESSAGE_FORMAT);
    header = message.len;
    if (res->started && !r->cancelled) {
        append_complete_reports(&message, res->output);
    }
    if (message.len > header && !message.failed) {
        outbox_send(d->outbox, message.data, message.len);
    }
    run_free(d->runs, r);
}

const struct probe details_probe = {
    .purpose = RUN_DETAILS,
    .one_at_a_time = true,
    .consider = ask_about_due_vms,
    .next_ms = details_next_ms,
    .applied = on_event_applied,
    .done = on_agent_done,
    .fini = details_fini,
};
