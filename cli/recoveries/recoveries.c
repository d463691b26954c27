#include "recoveries/recoveries.h"

#include "common/why.h"
#include "core/options.h"
#include "output/output.h"
#include "recoveries/old_rows.h"

#include <ctype.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A VM start or a guest's boot this long after an event is treated as unrelated to it. */
#define LATE_MS     900000
#define BEGIN_INDEX 10 /* an audit trail whose first row has a higher index lacks its beginning */
/* VMs restarted within this time are assumed to have stopped for the same reason. */
#define TOGETHER_MS 5000
#define NO_RESTART  "priority=none" /* the setting with which `explain vm` begins its reason */

/* A VM's last known state, according to the rows so far. */
struct known_vm {
    char vm[NAME_SIZE], starts_on[NAME_SIZE];
    struct recovery *in; /* the VM's last recovery; its entry there is in->of[part] */
    unsigned part;
    int64_t up_ms, ended_ms;
    uint64_t index; /* audit trail index of the row that reports the VM's stop */
    char why[RECOVERY_TEXT];
};

struct known_node {
    char node[NAME_SIZE];
    /* up_ms: when the node last joined after a boot; down_ms: when it was last confirmed off. */
    int64_t up_ms, down_ms;
    enum recovery_how how;
};

struct recoveries {
    struct recovery **all;
    unsigned n;
    struct known_vm *vm;
    unsigned vms;
    struct json_object *vm_positions; /* in `vm`, by name */
    struct known_node *node;
    unsigned nodes;
    bool cut;
    bool begun;
    int64_t gap_ms; /* time of the first row after a gap in the trail, or 0 */
};

/* A row of the audit trail. Its strings are never NULL. */
struct row {
    const char *kind, *node, *vm, *why;
    struct json_object *fields; /* see clusterd/shell/consensus/trail_fields.h */
    int64_t ms;
    uint64_t index, op;
};

/* ---- helpers ---- */

static const char *member_text_or_empty(struct json_object *e, const char *key)
{
    struct json_object *value = out_get(e, key);

    return value != NULL ? json_object_get_string(value) : "";
}

static const char *field_or(const struct row *e, const char *key, const char *otherwise)
{
    const char *value = get_text(e->fields, key);

    return value != NULL ? value : otherwise;
}

static bool has_field(const struct row *e, const char *key)
{
    return get_json(e->fields, key) != NULL;
}

static bool has_action(const struct row *e, const char *action)
{
    return strcmp(field_or(e, "action", ""), action) == 0;
}

static void copy_text(char *out, size_t size, const char *text)
{
    (void)snprintf(out, size, "%s", text);
}

/* If `text` begins with a safety rule citation such as " (S3)" or " (C5, S6)", followed by ';' or the end
 * of the text, returns the citation's length. Otherwise returns 0. */
static size_t rule_citation_length(const char *text)
{
    const char *at = text;

    while (strncmp(at, at == text ? " (" : ", ", 2) == 0 && isupper((unsigned char)at[2]) &&
           isdigit((unsigned char)at[3])) {
        at += 3 + strspn(at + 3, "0123456789");
    }
    return at != text && at[0] == ')' && (at[1] == '\0' || at[1] == ';') ? (size_t)(at + 1 - text) : 0;
}

/* Copies a reason without its safety rule numbers, which appear as "text (S3)", or as "S3: text" in older
 * versions. */
static void copy_without_rule_citations(char *out, size_t size, const char *why)
{
    size_t n = 0;

    for (const char *at = why_strip_rule_prefix(why);
         *(at += rule_citation_length(at)) != '\0' && n + 1 < size; at++) {
        out[n++] = *at;
    }
    out[n] = '\0';
}

static void *grow_array_by_one(void *list, unsigned current_count, size_t element_size)
{
    void *more = (current_count & (current_count - 1)) == 0
                     ? reallocarray(list, current_count ? 2 * (size_t)current_count : 1, element_size)
                     : list;

    if (more == NULL) {
        abort();
    }
    memset((char *)more + current_count * element_size, 0, element_size);
    return more;
}

static struct known_vm *find_or_add_known_vm(struct recoveries *r, const char *name)
{
    struct json_object *position = out_get(r->vm_positions, name);

    if (position != NULL) {
        return &r->vm[json_object_get_int(position)];
    }
    put_int(r->vm_positions, name, r->vms);
    r->vm = grow_array_by_one(r->vm, r->vms, sizeof *r->vm);
    copy_text(r->vm[r->vms].vm, NAME_SIZE, name);
    return &r->vm[r->vms++];
}

static struct known_node *find_or_add_known_node(struct recoveries *r, const char *name)
{
    for (unsigned i = 0; i < r->nodes; i++) {
        if (strcmp(r->node[i].node, name) == 0) {
            return &r->node[i];
        }
    }
    r->node = grow_array_by_one(r->node, r->nodes, sizeof *r->node);
    copy_text(r->node[r->nodes].node, NAME_SIZE, name);
    return &r->node[r->nodes++];
}

static struct recovery *add_recovery(struct recoveries *r, const char *node, const struct row *e)
{
    struct recovery *new = calloc(1, sizeof *new);

    if (new == NULL) {
        abort();
    }
    r->all = grow_array_by_one(r->all, r->n, sizeof(struct recovery *));
    r->all[r->n++] = new;
    copy_text(new->node, NAME_SIZE, node);
    new->index = e->index;
    new->lost_ms = e->ms;
    return new;
}

/* Returns the node's most recent loss, or NULL. */
static struct recovery *find_latest_node_loss(const struct recoveries *r, const char *node)
{
    for (unsigned i = r->n; i-- > 0;) {
        if (r->all[i]->vm[0] == '\0' && strcmp(r->all[i]->node, node) == 0) {
            return r->all[i];
        }
    }
    return NULL;
}

static struct recovered *find_recovered_vm(const struct recovery *v, const char *vm)
{
    for (unsigned i = 0; i < v->vms; i++) {
        if (strcmp(v->of[i].vm, vm) == 0) {
            return &v->of[i];
        }
    }
    return NULL;
}

static struct recovered *add_recovered_vm(struct recoveries *r, struct recovery *v, const char *vm,
                                          const char *previous_node)
{
    struct recovered *p = find_recovered_vm(v, vm);
    struct known_vm *known = find_or_add_known_vm(r, vm);

    if (p == NULL) {
        v->of = grow_array_by_one(v->of, v->vms, sizeof *v->of);
        p = &v->of[v->vms++];
        copy_text(p->vm, NAME_SIZE, vm);
        copy_text(p->from, NAME_SIZE, previous_node);
    }
    known->in = v;
    known->part = (unsigned)(p - v->of);
    return p;
}

/* Returns the VM's entry in a recovery that is still trying to start it, or NULL. */
static struct recovered *pending_recovered_vm(struct recoveries *r, const char *vm)
{
    const struct known_vm *known = find_or_add_known_vm(r, vm);
    struct recovered *p = known->in != NULL ? &known->in->of[known->part] : NULL;

    return p == NULL || p->state == RECOVERED_UP || p->closed ? NULL : p;
}

/* ---- node loss and fencing ---- */

/* Adds the VMs that were starting on the lost node to that node's recovery `v`, because their starts
 * continue elsewhere. The node's other VMs cannot be added yet, because the audit trail does not list
 * them. */
static void add_interrupted_vm_starts(struct recoveries *r, struct recovery *v)
{
    for (unsigned i = 0; i < r->vms; i++) {
        struct recovered *old;

        if (strcmp(r->vm[i].starts_on, v->node) != 0) {
            continue;
        }
        old = pending_recovered_vm(r, r->vm[i].vm);
        if (old != NULL) {
            old->state = RECOVERED_FAILED;
            old->closed = true;
            (void)snprintf(old->error, sizeof old->error,
                           "node '%s' was also lost while the VM was starting on it", v->node);
        }
        r->vm[i].starts_on[0] = '\0';
        (void)add_recovered_vm(r, v, r->vm[i].vm, v->node);
    }
}

static void record_node_lost(struct recoveries *r, const struct row *e, const char *why)
{
    struct recovery *v = find_latest_node_loss(r, e->node);

    /* Start a new recovery, unless one is already open because the node's clusterd failed first. */
    if (v == NULL || v->how != HOW_OPEN) {
        v = add_recovery(r, e->node, e);
        v->heard_ms = has_field(e, "silent_ms") ? e->ms - strtoll(field_or(e, "silent_ms", ""), NULL, 10) : 0;
        add_interrupted_vm_starts(r, v);
    }
    copy_without_rule_citations(v->why, sizeof v->why, why);
}

/* Records that the node is confirmed off, so no VM runs there any more. */
static void record_node_confirmed_off(struct recoveries *r, const struct row *e, const char *node,
                                      enum recovery_how how)
{
    struct recovery *v = find_latest_node_loss(r, node);
    struct known_node *n = find_or_add_known_node(r, node);

    n->down_ms = e->ms;
    n->how = how;
    if (v != NULL && v->how == HOW_OPEN) {
        v->how = how;
        v->confirmed_ms = e->ms;
    }
}

static void record_node_up(struct recoveries *r, const struct row *e)
{
    struct recovery *v = find_latest_node_loss(r, e->node);
    struct known_node *n = find_or_add_known_node(r, e->node);

    if (!has_field(e, "same_boot")) {
        n->up_ms = e->ms;
    }
    if (v != NULL && v->how == HOW_OPEN) {
        v->how = HOW_RETURNED;
        v->confirmed_ms = e->ms;
        copy_text(v->off_by, sizeof v->off_by, field_or(e, "off_by", ""));
    }
    if (v != NULL && v->back_ms == 0) {
        v->back_ms = e->ms;
    }
}

static void record_fencing_begin(struct recoveries *r, const struct row *e)
{
    struct recovery *v = find_latest_node_loss(r, field_or(e, "fenced_node", e->node));

    if (v != NULL && v->how == HOW_OPEN) {
        v->fences++;
        v->fence_ms = e->ms;
        copy_text(v->by, NAME_SIZE, field_or(e, "device", ""));
        copy_text(v->from, NAME_SIZE, field_or(e, "agent_node", ""));
    }
}

/* Returns the recovery of the lost node that a fencing result belongs to, or NULL. `fence_device` is the
 * fence device, and `agent_node` is the node that ran its agent. LEGACY: rows of 0.1.0 name only these two,
 * so the oldest unconfirmed loss that matches both is chosen. */
static struct recovery *find_loss_for_fence_result(const struct recoveries *r, const struct row *e,
                                                   const char *fence_device, const char *agent_node)
{
    /* Use e->node only if it differs from `agent_node`: in those rows, it is the node that ran
     * the fence agent, not the fenced node. */
    if (e->node[0] != '\0' && strcmp(e->node, agent_node) != 0) {
        return find_latest_node_loss(r, e->node);
    }
    if (has_field(e, "fenced_node")) {
        return find_latest_node_loss(r, field_or(e, "fenced_node", ""));
    }
    for (unsigned i = 0; i < r->n; i++) {
        if (r->all[i]->how == HOW_OPEN && strcmp(r->all[i]->by, fence_device) == 0 &&
            strcmp(r->all[i]->from, agent_node) == 0) {
            return r->all[i];
        }
    }
    return NULL;
}

static void record_fencing_result(struct recoveries *r, const struct row *e)
{
    const char *by = field_or(e, "device", ""), *from = field_or(e, "agent_node", "");
    struct recovery *v = find_loss_for_fence_result(r, e, by, from);

    if (v == NULL || v->how != HOW_OPEN ||
        strcmp(v->by, by) != 0) { /* ignore a result that belongs to an earlier loss of the node */
        return;
    }
    v->by[0] = '\0';
    if (has_field(e, "failed")) {
        (void)snprintf(v->error, sizeof v->error, "device '%.63s' from node '%.63s': %.220s", by, from,
                       field_or(e, "detail", "no reason given"));
    } else if (!has_field(e, "still_lost")) {
        record_node_confirmed_off(r, e, v->node, HOW_FENCED);
    }
}

/* Any kind of row can declare nodes off. A node that a forced quorum evicts has no row for its loss. */
static void record_nodes_declared_off(struct recoveries *r, const struct row *e)
{
    const char *by = field_or(e, "off_by", ""), *names = field_or(e, "off_nodes", "");
    bool by_operator = strcmp(by, "operator") == 0 || strcmp(by, "forced-quorum") == 0;
    bool at_start = strcmp(by, "power-status") == 0 || strcmp(by, "forced-quorum") == 0;
    char name[NAME_SIZE];

    while (strcmp(by, "reboot") != 0 && list_next(&names, name)) {
        struct recovery *v = find_latest_node_loss(r, name);

        if (v == NULL && (r->cut || r->gap_ms != 0) && !at_start) {
            continue; /* the row of its loss is missing */
        }
        if (v == NULL || v->how != HOW_OPEN) {
            v = add_recovery(r, name, e);
            v->unseen = true;
            copy_text(v->why, sizeof v->why, "the node was absent when the cluster got quorum");
        }
        copy_text(v->off_by, sizeof v->off_by, by);
        record_node_confirmed_off(r, e, name,
                                  by_operator                       ? HOW_OPERATOR
                                  : strcmp(by, "power-status") == 0 ? HOW_OFF
                                                                    : HOW_FENCED);
    }
}

/* ---- restarting the VMs ---- */

/* Creates a recovery for a single VM that stopped unexpectedly, with the reason that its node reported. */
static struct recovery *add_vm_crash_recovery(struct recoveries *r, const struct row *e,
                                              const struct known_vm *vm)
{
    struct recovery *v = add_recovery(r, e->node, e);

    copy_text(v->vm, NAME_SIZE, vm->vm);
    copy_text(v->why, sizeof v->why, vm->why);
    v->index = vm->index;
    v->lost_ms = v->confirmed_ms = vm->ended_ms;
    v->how = HOW_ENDED;
    return v;
}

/* Creates a recovery for a node whose failure no other node detected, as after a power outage. */
static struct recovery *add_undetected_loss_recovery(struct recoveries *r, const struct row *e,
                                                     const struct known_node *n)
{
    struct recovery *v = add_recovery(r, e->node, e);

    copy_text(
        v->why, sizeof v->why,
        "no other node detected the failure: either all nodes were down, or the node came back immediately");
    v->unseen = true;
    v->how = n->down_ms > n->up_ms ? n->how : HOW_RETURNED;
    v->lost_ms = v->confirmed_ms = n->down_ms > n->up_ms ? n->down_ms : n->up_ms;
    v->back_ms = n->down_ms > n->up_ms ? 0 : n->up_ms;
    return v;
}

/* Returns a recovery for VMs whose stop the cluster did not observe, creating it with the reason `why` if
 * needed. VMs of one node that are restarted at about the same time share a recovery. */
static struct recovery *find_or_add_unseen_stop_recovery(struct recoveries *r, const struct row *e,
                                                         const char *why)
{
    struct recovery *v = find_latest_node_loss(r, e->node);

    if (v == NULL || v->how != HOW_ENDED || e->ms - v->lost_ms > TOGETHER_MS ||
        find_recovered_vm(v, e->vm) != NULL) {
        v = add_recovery(r, e->node, e);
        copy_text(v->why, sizeof v->why, why);
        v->unseen = true;
        v->confirmed_ms = e->ms;
        v->how = HOW_ENDED;
    }
    return v;
}

/* Returns the recovery that explains why a VM being started was not running. Returns NULL if there was no
 * failure (for example, a drain shut the VM down), or if the relevant rows were not read. */
static struct recovery *find_or_add_recovery_for_start(struct recoveries *r, const struct row *e,
                                                       const struct known_vm *vm)
{
    const struct known_node *n = find_or_add_known_node(r, e->node);
    struct recovery *v = find_latest_node_loss(r, e->node);
    int64_t word = n->up_ms > n->down_ms ? n->up_ms : n->down_ms;

    if (vm->ended_ms != 0) {
        return add_vm_crash_recovery(r, e, vm);
    }
    if (v != NULL && v->how != HOW_OPEN && v->how != HOW_ENDED && vm->up_ms <= v->lost_ms &&
        (v->back_ms == 0 || e->ms - v->back_ms < LATE_MS)) {
        return v;
    }
    if (word != 0 && word > vm->up_ms && e->ms - word < LATE_MS) {
        return add_undetected_loss_recovery(r, e, n);
    }
    if (has_field(e, "stopped_unseen")) {
        return find_or_add_unseen_stop_recovery(
            r, e,
            "the VMs were no longer running when their node rejoined, probably because it "
            "stopped them after losing quorum");
    }
    return r->gap_ms != 0 && e->ms - r->gap_ms < LATE_MS
               ? find_or_add_unseen_stop_recovery(
                     r, e,
                     "the cause is missing from this node's audit trail; try the command on another node")
               : NULL;
}

static void record_vm_start_begin(struct recoveries *r, const struct row *e)
{
    struct known_vm *vm = find_or_add_known_vm(r, e->vm);
    struct recovered *p = pending_recovered_vm(r, e->vm);

    if (p == NULL) {
        struct recovery *v = find_or_add_recovery_for_start(r, e, vm);

        if (v == NULL) {
            return;
        }
        p = add_recovered_vm(r, v, e->vm, e->node);
    }
    p->op = e->op;
    p->state = RECOVERED_STARTING;
    p->decided_ms = p->decided_ms ? p->decided_ms : e->ms;
    copy_without_rule_citations(p->place, sizeof p->place, e->why);
    vm->ended_ms = 0;
}

static void record_job_begin(struct recoveries *r, const struct row *e)
{
    struct recovered *p = pending_recovered_vm(r, e->vm);
    bool launch = has_action(e, "start");

    if (launch) {
        copy_text(find_or_add_known_vm(r, e->vm)->starts_on, NAME_SIZE, e->node);
    }
    if (!launch || p == NULL) {
        return;
    }
    p->op = e->op;
    p->starts++;
    p->state = RECOVERED_STARTING;
    p->decided_ms = p->decided_ms ? p->decided_ms : e->ms;
    p->started_ms = p->started_ms ? p->started_ms : e->ms;
    copy_text(p->to, NAME_SIZE, e->node);
    if (!has_field(e, "same_reason")) { /* otherwise keep the reason why the node was chosen */
        copy_without_rule_citations(p->place, sizeof p->place, e->why);
    }
}

static void record_job_result(struct recoveries *r, const struct row *e)
{
    struct recovered *p = pending_recovered_vm(r, e->vm);
    struct known_vm *vm = find_or_add_known_vm(r, e->vm);

    vm->starts_on[0] = '\0';
    if (has_field(e, "running")) {
        vm->up_ms = e->ms;
        vm->ended_ms = 0;
    }
    if (p == NULL) {
        return;
    }
    if (has_field(e, "running")) {
        copy_text(p->to, NAME_SIZE, e->node);
        p->up_ms = e->ms;
        p->state = RECOVERED_UP;
    } else if (has_field(e, "failed")) {
        p->state = RECOVERED_FAILED; /* a later start attempt overwrites this state */
        (void)snprintf(p->error, sizeof p->error, "node '%s': %.300s", e->node,
                       field_or(e, "detail", "no reason given"));
    }
}

/* Marks the VM as up when its start operation succeeds, in case no job result reported it as running. */
static void record_operation_end(struct recoveries *r, const struct row *e)
{
    struct recovered *p = pending_recovered_vm(r, e->vm);

    if (p != NULL && p->op == e->op && has_field(e, "running")) {
        p->up_ms = e->ms;
        p->state = RECOVERED_UP;
    }
}

/* Closes the VM's recovery, because an operator stopped or removed the VM. */
static void close_vm_recovery(struct recoveries *r, const struct row *e, const char *reason)
{
    struct recovered *p = pending_recovered_vm(r, e->vm);

    if (p != NULL) {
        p->state = RECOVERED_FAILED;
        p->closed = true;
        copy_text(p->error, sizeof p->error, reason);
    }
}

/* Records when the guest agent first responded, as the end of the guest's boot. Ignores a response that
 * comes LATE_MS or more after the VM started. */
static void record_guest_agent_response(struct recoveries *r, const struct row *e)
{
    const struct known_vm *known = find_or_add_known_vm(r, e->vm);
    struct recovered *p = known->in != NULL ? &known->in->of[known->part] : NULL;

    if (p != NULL && p->state == RECOVERED_UP && p->guest_ms == 0 && has_field(e, "answers") &&
        e->ms - p->up_ms < LATE_MS) {
        p->guest_ms = e->ms;
    }
}

static void record_unexpected_vm_stop(struct recoveries *r, const struct row *e)
{
    struct known_vm *vm = find_or_add_known_vm(r, e->vm);

    vm->ended_ms = e->ms;
    vm->index = e->index;
    copy_text(vm->why, sizeof vm->why, field_or(e, "detail", "the VM stopped unexpectedly"));
}

/* ---- dispatching rows ---- */

static void handle_node_row(struct recoveries *r, const struct row *e)
{
    if (strcmp(e->kind, "node-lost") == 0) {
        record_node_lost(r, e, field_or(e, "detail", ""));
    } else if (strcmp(e->kind, "node-fence") == 0) {
        record_node_lost(r, e, "an operator requested fencing of the node");
    } else if (strcmp(e->kind, "node-up") == 0) {
        record_node_up(r, e);
    } else if (strcmp(e->kind, "node-confirmed-down") == 0) {
        record_node_confirmed_off(r, e, e->node, has_field(e, "by_devices") ? HOW_OFF : HOW_OPERATOR);
    }
}

static void handle_vm_row(struct recoveries *r, const struct row *e)
{
    if (strcmp(e->kind, "op-begin") == 0 && has_action(e, "start")) {
        record_vm_start_begin(r, e);
    } else if (strcmp(e->kind, "job") == 0) {
        record_job_begin(r, e);
    } else if (strcmp(e->kind, "job-result") == 0) {
        record_job_result(r, e);
    } else if (strcmp(e->kind, "op-end") == 0) {
        record_operation_end(r, e);
    } else if (strcmp(e->kind, "vm-ended") == 0) {
        record_unexpected_vm_stop(r, e);
    } else if (strcmp(e->kind, "vm-guest") == 0) {
        record_guest_agent_response(r, e);
    } else if (strcmp(e->kind, "vm-stop") == 0) {
        close_vm_recovery(r, e, "an operator stopped the VM");
    } else if (strcmp(e->kind, "vm-remove") == 0) {
        close_vm_recovery(r, e, "the VM was removed from the cluster");
    }
}

void recoveries_add_row(struct recoveries *r, struct json_object *event)
{
    struct row e = {.kind = member_text_or_empty(event, "kind"),
                    .node = member_text_or_empty(event, "node"),
                    .vm = member_text_or_empty(event, "vm"),
                    .fields = out_get(event, "fields"),
                    .why = member_text_or_empty(event, "why"),
                    .ms = out_time_ms(member_text_or_empty(event, "time")),
                    .index = (uint64_t)out_int(event, "index"),
                    .op = strtoull(member_text_or_empty(event, "op"), NULL, 10)};
    AUTO_JSON struct json_object *parsed = NULL;

    if (e.fields == NULL || old_row_is_watchdog_takeover(e.kind, e.fields, e.why)) { /* LEGACY */
        parsed = old_row_parse_fields(e.kind, member_text_or_empty(event, "text"), e.why);
        e.fields = parsed;
    }
    if (strcmp(field_or(&e, "result", ""), "rejected") == 0) {
        return; /* a rejected event changed nothing */
    }
    if ((!r->begun && !r->cut && e.index > BEGIN_INDEX) || strcmp(e.kind, "missing") == 0) {
        r->gap_ms = e.ms;
    }
    r->begun = true;
    record_nodes_declared_off(r, &e);
    if (strcmp(e.kind, "job") == 0 && has_action(&e, "fence")) {
        record_fencing_begin(r, &e);
    } else if (strcmp(e.kind, "job-result") == 0 && has_action(&e, "fence")) {
        record_fencing_result(r, &e);
    } else if (e.vm[0] != '\0') {
        handle_vm_row(r, &e);
    } else if (e.node[0] != '\0') {
        handle_node_row(r, &e);
    }
}

void recoveries_add_waiting_vm(struct recoveries *r, const char *vm, const char *owner_node,
                               const char *wait_reason)
{
    const struct known_vm *known = find_or_add_known_vm(r, vm);
    struct recovered *p = pending_recovered_vm(r, vm);
    struct recovery *v = find_latest_node_loss(r, owner_node);

    if (p == NULL && known->ended_ms != 0) { /* it stopped unexpectedly and is not being restarted */
        p = add_recovered_vm(r, add_vm_crash_recovery(r, &(struct row){.node = owner_node}, known), vm,
                             owner_node);
    }
    /* Attribute the waiting VM to the node's loss only until the node rejoins. After that, the VM might be
     * down for another reason. */
    if (p == NULL && v != NULL && v->how != HOW_ENDED && v->back_ms == 0 &&
        find_recovered_vm(v, vm) == NULL && find_or_add_known_vm(r, vm)->up_ms <= v->lost_ms) {
        p = add_recovered_vm(r, v, vm, owner_node);
    }
    if (p != NULL) {
        p->state = p->state == RECOVERED_FAILED ? p->state : RECOVERED_WAITING;
        /* A VM with priority=none is never restarted automatically. */
        p->closed = g_str_has_prefix(wait_reason, NO_RESTART);
        copy_without_rule_citations(p->error, sizeof p->error, wait_reason);
    }
}

struct recoveries *recoveries_new(bool older_rows_omitted)
{
    struct recoveries *r = calloc(1, sizeof *r);

    if (r == NULL) {
        abort();
    }
    r->cut = older_rows_omitted;
    r->vm_positions = json_object_new_object();
    return r;
}

void recoveries_free(struct recoveries *r)
{
    for (unsigned i = 0; i < r->n; i++) {
        free(r->all[i]->of);
        free(r->all[i]);
    }
    free(r->all);
    free(r->vm);
    json_object_put(r->vm_positions);
    free(r->node);
    free(r);
}

const struct recovery *recoveries_get_by_index(const struct recoveries *r, unsigned n)
{
    return n < r->n ? r->all[n] : NULL;
}
