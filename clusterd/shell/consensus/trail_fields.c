#include "shell/consensus/trail_fields.h"

#include <string.h>

#include "core/apply/apply.h"
#include "core/node/failure.h"

void trail_put_field(struct history_row *row, const char *key, const char *value)
{
    size_t len = strlen(row->fields);
    char line[TEXT_SIZE];

    if (value == NULL) {
        return;
    }
    text_copy(line, sizeof line, value);
    for (char *at = strchr(line, '\n'); at != NULL; at = strchr(at, '\n')) {
        *at = ' ';
    }
    text_format(row->fields + len, sizeof row->fields - len, "%s=%s\n", key, line);
}

void trail_put_flag(struct history_row *row, const char *key, bool is_set)
{
    trail_put_field(row, key, is_set ? "1" : NULL);
}

/* Returns false for a job that has no part in a recovery. */
static bool put_job_action(struct history_row *row, uint64_t kind, const char *subject,
                           const struct node *executor)
{
    if (kind == JOB_START || kind == JOB_RESTORE) {
        trail_put_field(row, "action", "start");
        return true;
    }
    if (kind != JOB_FENCE || executor == NULL) {
        return false;
    }
    trail_put_field(row, "action", "fence");
    trail_put_field(row, "device", subject);
    trail_put_field(row, "agent_node", executor->name);
    return true;
}

static void put_start_order(const struct vm *vm, const struct op *o, struct history_row *row)
{
    if (vm != NULL && vm->set.start_after[0] != '\0') {
        trail_put_field(row, "start_after", vm->set.start_after);
        trail_put_flag(row, "wait_timed_out",
                       o != NULL && o->kind == OP_START && (o->phase & START_WAITED) != 0);
    }
}

static void put_job(const struct state *s, const struct event *e, struct history_row *row)
{
    const struct op *o = state_op(s, e->id);

    if (put_job_action(row, e->num, e->subject, state_node(s, e->node))) {
        trail_put_flag(row, "same_reason", o != NULL && strcmp(o->why, e->why) == 0);
    }
    if (e->num == JOB_START) {
        put_start_order(state_vm(s, e->subject), o, row);
    }
}

static void put_job_result(const struct state *s, const struct event *e, struct history_row *row)
{
    const struct job *j = state_job(s, e->id);

    if (j != NULL && put_job_action(row, j->kind, j->subject, state_node(s, e->node))) {
        trail_put_flag(row, "failed", e->num != 0);
        trail_put_flag(row, "running", j->kind != JOB_FENCE && e->obs == OBS_RUNNING);
        trail_put_field(row, "detail", e->num != 0 ? e->text : NULL);
    }
}

static void put_op_begin(const struct state *s, const struct event *e, struct history_row *row)
{
    const struct vm *vm = state_vm(s, e->subject);

    if (e->num == OP_START && vm != NULL && vm->claims == 0) {
        trail_put_field(row, "action", "start");
    }
}

static void put_op_end(const struct state *s, const struct event *e, struct history_row *row)
{
    const struct op *o = state_op(s, e->id);
    const struct vm *vm = o != NULL ? state_vm(s, o->subject) : NULL;

    if (vm != NULL && e->num == OPS_DONE && (o->kind == OP_START || op_row(o->kind)->moves)) {
        trail_put_field(row, "action", "start");
        trail_put_flag(row, "running", vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING);
    }
}

static void put_node_lost(const struct state *s, const struct event *e, struct history_row *row)
{
    const char *reason = event_get(e, "reason");

    if (LEGACY_BELOW(s, 9)) { /* only the text has the last contact */
        row->fields[0] = '\0';
        return;
    }
    trail_put_field(row, "silent_ms", event_get(e, "silent_ms"));
    trail_put_field(row, "detail", reason != NULL ? reason : e->why);
}

static void put_node_up(const struct state *s, const struct event *e, struct history_row *row)
{
    const struct node *n = state_node(s, e->node);
    const char *boot = event_get(e, "boot");

    trail_put_flag(row, "same_boot", n != NULL && boot != NULL && strcmp(n->boot, boot) == 0);
    trail_put_flag(row, "was_lost", n != NULL && n->loss != 0);
}

static void put_node_down(const struct state *s, const struct event *e, struct history_row *row)
{
    const struct op *o = state_op(s, e->id);

    trail_put_flag(row, "by_devices", o != NULL && o->recovery);
}

void trail_set_fields(const struct state *s, const struct event *e, struct history_row *row)
{
    static void (*const put[EV_COUNT])(const struct state *, const struct event *, struct history_row *) = {
        [EV_JOB] = put_job,
        [EV_JOB_RESULT] = put_job_result,
        [EV_OP_BEGIN] = put_op_begin,
        [EV_OP_END] = put_op_end,
        [EV_NODE_LOST] = put_node_lost,
        [EV_NODE_UP] = put_node_up,
        [EV_NODE_DOWN] = put_node_down,
    };

    text_copy(row->fields, sizeof row->fields, "result=applied\ntracks_vms=1\n");
    if (e->kind == EV_VM_ENDED) {
        trail_put_field(row, "detail", e->text);
    } else if (e->kind == EV_VM_GUEST) {
        trail_put_flag(row, "answers", e->num == GUEST_ANSWERS);
    } else if (e->kind < EV_COUNT && put[e->kind] != NULL) {
        put[e->kind](s, e, row);
    }
}

void trail_add_fields_of_applied_event(const struct state *s, const struct event *e, struct history_row *row)
{
    const struct node *fenced = e->kind == EV_JOB_RESULT ? state_node_by_name(s, row->node) : NULL;
    char names[TEXT_SIZE] = "";
    enum off_by by = OFF_BY_NOTHING;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].failure.index == s->index) {
            text_append(names, sizeof names, "%s%s", by != OFF_BY_NOTHING ? "," : "", s->node[id].name);
            by = s->node[id].failure.by;
        }
    }
    trail_put_field(row, "off_by", failure_key(by));
    trail_put_field(row, "off_nodes", by != OFF_BY_NOTHING ? names : NULL);
    trail_put_flag(row, "still_lost",
                   by == OFF_BY_NOTHING && fenced != NULL && fenced->state == NODE_UNCLEAN &&
                       strstr(row->fields, "action=fence") != NULL);
}

void trail_set_fields_of_rejected_event(struct history_row *row)
{
    text_copy(row->fields, sizeof row->fields, "result=rejected\n");
}
