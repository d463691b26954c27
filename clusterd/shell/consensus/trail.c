#include "shell/consensus/trail.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "common/secret.h"
#include "core/decide/decide.h"
#include "core/state_edit.h"
#include "shell/consensus/trail_fields.h"

#define TRIM_MS      (10 * 60 * 1000)
#define TRIM_SOON_MS 1000 /* delay between deletions of old history rows while more remain */

void trail_init(struct trail *t, struct base *base, struct local_state *local)
{
    *t = (struct trail){.base = base, .local = local, .trim_ms = base->now + TRIM_MS};
}

void trail_fini(struct trail *t)
{
    trail_vms_reset(&t->vms);
    trail_availability_reset(&t->availability);
}

void trail_on_state_replaced(struct trail *t)
{
    const struct state *st = t->local->st;
    const struct history_row gap = {.term = st->term,
                                    .kind = HISTORY_KIND_GAP,
                                    .gap = {.last = st->index, .until_ms = st->time_ms, .cause = "snapshot"}};

    trail_vms_reset(&t->vms);
    trail_availability_reset(&t->availability);
    if (st->index != 0) {
        t->base->p.store.history_add(t->base->p.store.ctx, &gap);
    }
}

static bool get_vm_name_of_event(const struct trail *t, const struct event *e, const struct job *job,
                                 char vm[NAME_SIZE])
{
    const struct op *op =
        e->kind == EV_OP_END || e->kind == EV_CMD_OP_CANCEL ? state_op(t->local->st, e->id) : NULL;
    const char *name = job != NULL ? job->subject : op != NULL ? op->subject : e->subject;

    if (name[0] == '\0' || state_vm(t->local->st, name) == NULL) {
        return false;
    }
    snprintf(vm, NAME_SIZE, "%s", name);
    return true;
}

/* Appends whether a joining node has rebooted, and that an election has no time of its own. */
static void append_node_detail_to_text(const struct state *st, const struct event *e, char *text, size_t size)
{
    const struct node *n = state_node(st, e->node);
    const char *boot = event_get(e, "boot");
    size_t len = strlen(text);

    if (e->kind == EV_NODE_UP && n != NULL && boot != NULL) {
        snprintf(text + len, size - len, strcmp(n->boot, boot) == 0 ? " again" : " after a boot");
    } else if (e->kind == EV_OPEN && e->time_ms != 0) { /* it has the previous entry's time */
        snprintf(text + len, size - len, " (elected after the time shown)");
    }
}

/* Joins multi-line text into one line. */
static void join_lines(char *text)
{
    char *to = text;

    for (const char *at = text; *at != '\0'; at++) { /* a volume's agents are separated by newlines */
        if (*at != '\n') {
            *to++ = *at;
        } else if (at[1] != ' ' && at[1] != '\0') {
            *to++ = ' ';
        }
    }
    *to = '\0';
}

/* Returns the node that the event is about. For fencing, that is the target, not the node that runs the
 * agent. */
static const struct node *node_affected_by_event(const struct state *st, const struct event *e,
                                                 const struct job *job)
{
    if (job != NULL && job_row(job->kind)->bars_node) {
        return state_node(st, job->to);
    }
    return state_node(st, e->kind == EV_JOB && job_row(e->num)->bars_node ? e->to : e->node);
}

void trail_begin_history_row(struct trail *t, const struct event *e, struct history_row *row)
{
    const struct state *st = t->local->st;
    const struct job *job = e->kind == EV_JOB_RESULT ? state_job(st, e->id) : NULL;
    const struct node *n = node_affected_by_event(st, e, job);

    memset(row, 0, sizeof *row);
    snprintf(row->kind, sizeof row->kind, "%s", event_key(e->kind));
    if (event_who(e->kind) == 'C' && e->by[0] != '\0') {
        text_format(row->why, sizeof row->why, HISTORY_REQUESTED_BY "%s%s%s", e->by, e->why[0] ? ": " : "",
                    e->why);
    } else {
        snprintf(row->why, sizeof row->why, "%s", e->why);
    }
    core_describe(st, e, row->text, sizeof row->text);
    secret_mask_command(row->text, sizeof row->text);
    join_lines(row->text);
    append_node_detail_to_text(st, e, row->text, sizeof row->text);
    trail_set_fields(st, e, row);
    trail_vms_begin_entry(&t->vms, st, e);
    trail_availability_begin_entry(&t->availability, t->local, e);
    get_vm_name_of_event(t, e, job, row->vm);
    if (n != NULL) {
        snprintf(row->node, sizeof row->node, "%s", n->name);
    }
    if (job != NULL) {
        row->op = job->op;
    } else if (e->kind == EV_JOB || e->kind == EV_OP_END || e->kind == EV_CMD_OP_CANCEL) {
        row->op = e->id;
    }
}

/* A daemon repeats its join request until it has joined. Returns true if the request has failed in the same
 * way as that daemon's previous one. */
static bool repeats_failed_join(struct trail *t, const struct event *e, const struct applied *a)
{
    uint64_t before;
    bool joined;

    if (e->kind != EV_NODE_UP || e->origin > NODES_MAX) {
        return false;
    }
    before = t->failed_join[e->origin];
    joined = a->rc == 0 && t->local->st->node[e->origin].state == NODE_JOINING;
    t->failed_join[e->origin] = joined ? 0 : (name_hash(a->err.msg) ^ e->session) | 1;
    return !joined && t->failed_join[e->origin] == before;
}

/* Truncates a message that does not fit. */
static void append_to_text(struct history_row *row, const char *separator, const char *message)
{
    (void)g_strlcat(row->text, separator, sizeof row->text);
    (void)g_strlcat(row->text, message, sizeof row->text);
}

static void write_row(struct trail *t, const struct event *e, const struct journal_entry *entry,
                      const struct applied *a, struct history_row *row)
{
    enum log_level level = entry->index <= t->local->replayed ? LOG_L_DEBUG : LOG_L_NOTICE;
    g_autoptr(GArray) changes = NULL;
    const char *why;

    if (a->routine || repeats_failed_join(t, e, a)) {
        base_log(t->base, LOG_L_DEBUG, "%s", row->text);
        return;
    }
    row->time_ms = e->time_ms;
    row->term = entry->term;
    row->index = entry->index;
    if (a->op != 0) {
        row->op = a->op;
    }
    if (row->vm[0] == '\0') {
        get_vm_name_of_event(t, e, NULL, row->vm); /* the event may have just created the VM */
    }
    if (a->rc != 0) {
        append_to_text(row, " - rejected: ", a->err.msg);
        trail_set_fields_of_rejected_event(row);
    } else {
        changes = trail_vms_find_changes(&t->vms, t->local->st, e, row);
        trail_add_fields_of_applied_event(t->local->st, e, row);
    }
    why = strstr(row->text, row->why) == NULL ? row->why : ""; /* omit a reason that is in the text */
    base_log(t->base, level, "%s%s%s%s", row->text, why[0] ? " (" : "", why, why[0] ? ")" : "");
    if (a->alarm && level == LOG_L_NOTICE) {
        base_log(t->base, LOG_L_ERROR, "alarm: %s", a->err.msg);
    }
    if (a->rc == 0 && a->alarm) {
        append_to_text(row, " - ", a->err.msg);
    }
    t->base->p.store.history_add(t->base->p.store.ctx, row);
    for (guint i = 0; changes != NULL && i < changes->len; i++) {
        t->base->p.store.history_add(t->base->p.store.ctx, &g_array_index(changes, struct history_row, i));
    }
}

void trail_write_history_row(struct trail *t, const struct event *e, const struct journal_entry *entry,
                             const struct applied *a, struct history_row *row)
{
    if (!a->duplicate) {
        write_row(t, e, entry, a, row);
    }
    trail_availability_end_entry(&t->availability, t->local, e, a->rc == 0 && !a->duplicate, &t->vms);
}

void trail_run_periodic_work(struct trail *t, bool is_current)
{
    trail_availability_keep_current(&t->availability, t->local, is_current);
    if (t->base->now >= t->trim_ms) {
        bool more = t->base->p.store.history_trim(t->base->p.store.ctx, t->local->st->opt.history_max_days,
                                                  t->local->st->opt.history_max_mib,
                                                  t->base->p.clock.wall_ms(t->base->p.clock.ctx));

        t->trim_ms = t->base->now + (more ? TRIM_SOON_MS : TRIM_MS);
    }
}

const char *trail_history_write_error(const struct trail *t)
{
    return t->base->p.store.history_error != NULL ? t->base->p.store.history_error(t->base->p.store.ctx)
                                                  : NULL;
}
