/* view_update.c - builds the JSON document for a rolling update, and reports a failed update as a problem. */
#include "service/view_impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "core/rolling/drill.h"

#define NAMES_SIZE (NODES_MAX * (NAME_SIZE + 2))
#define HINT_SIZE  (NAMES_SIZE + PATH_SIZE + 512)
#define SHOWN_S    86400 /* how long a failure is shown if no host is left in maintenance */

static node_set nodes_in_maintenance_for_update(const struct state *s)
{
    node_set set = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        set |= s->node[id].update.held ? NODE_BIT(id) : 0;
    }
    return set;
}

/* Formats the hint for a rolling update that has stopped: the command that continues with the remaining
 * hosts, and the command that abandons the update. */
static void format_stopped_update_hint(const struct view *v, char out[HINT_SIZE])
{
    static const char *const reboot[] = {"", " --reboot always", " --reboot never"};
    const struct rolling *u = &v->s->rolling;
    node_set held = nodes_in_maintenance_for_update(v->s);
    bool is_off = u->drill.on && u->node != 0 && v->s->node[u->node].state != NODE_ONLINE;
    size_t len = (size_t)snprintf(out, HINT_SIZE, "fix the cause, %sthen continue: clusterctl %s",
                                  is_off ? "boot the host, " : "", rolling_noun(v->s));

    for (node_set left = (u->hosts & ~u->done) | held; left != 0; left &= left - 1) {
        len += (size_t)snprintf(out + len, HINT_SIZE - len, " %s", v->s->node[node_set_first(left)].name);
    }
    len += (size_t)snprintf(out + len, HINT_SIZE - len, "%s%s%s%s%s", u->program[0] != '\0' ? " --run " : "",
                            u->program, reboot[u->reboot], u->blocked[0] != '\0' ? " --blocked " : "",
                            u->blocked);
    if (held != 0) {
        (void)snprintf(out + len, HINT_SIZE - len, "; or use the host as it is: clusterctl node resume %s",
                       v->s->node[node_set_first(held)].name);
    } else {
        (void)snprintf(out + len, HINT_SIZE - len, "; or dismiss this: clusterctl ops cancel %" PRIu64,
                       u->op);
    }
}

void view_update_problem(const struct view *v, struct problems *list)
{
    const struct rolling *u = &v->s->rolling;
    node_set held = nodes_in_maintenance_for_update(v->s), untouched = u->hosts & ~u->done & ~held;
    char done[NAMES_SIZE], kept[NAMES_SIZE], rest[NAMES_SIZE], hint[HINT_SIZE];

    if (rolling_unfinished_op(v->s) != NULL || u->error[0] == '\0' ||
        (held == 0 && time(NULL) - u->failed_ms / 1000 > SHOWN_S)) {
        return;
    }
    format_stopped_update_hint(v, hint);
    view_put_problem(
        list, u->drill.on ? PROBLEM_DRILL_FAILED : PROBLEM_UPDATE_FAILED, v->cluster, hint,
        u->drill.on ? "the drill has stopped: %s. Passed: %.200s. In maintenance: %.200s. Not tested: %.200s"
                    : "the rolling update has stopped: %s. Updated: %.200s. In maintenance: %.200s. Not "
                      "updated: %.200s",
        u->error, u->done != 0 ? view_names_text(v, u->done, done, sizeof done) : "none",
        held != 0 ? view_names_text(v, held, kept, sizeof kept) : "none",
        untouched != 0 ? view_names_text(v, untouched, rest, sizeof rest) : "none");
}

/* Lists the VM operations, such as migrations, that the rolling update started by draining hosts. */
static struct json_object *list_vm_operations_of_update(const struct view *v, const struct op *op)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->ops; i++) {
        const struct op *part = &v->s->op[i], *parent = state_op(v->s, part->parent);

        if (parent != NULL && parent->parent == op->id) {
            append_json(list, view_operation(v, part, false));
        }
    }
    return list;
}

static struct json_object *update_results_to_json(const struct view *v)
{
    const struct rolling *u = &v->s->rolling;
    struct json_object *o = json_object_new_object();

    view_put_text(o, "step", rolling_table[u->step].word);
    view_put_bool(o, "paused", u->paused);
    view_put_time(o, "until", u->until_ms);
    view_put(o, "hosts", view_node_names(v, u->hosts));
    view_put(o, "updated", view_node_names(v, u->done & ~u->skipped));
    view_put(o, "rebooted", view_node_names(v, u->rebooted));
    view_put_int(o, "migrations", u->moves);
    view_put_int(o, "longest_downtime_ms", u->still_ms);
    view_put_text(o, "longest_downtime_vm", u->still_vm);
    view_put_int(o, "planned_ms", u->planned_ms);
    view_put_int(o, "planned_migrations", u->planned_moves);
    view_put_int(o, "planned_downtime_ms", u->planned_still_ms);
    return o;
}

void view_update(const struct view *v, const struct op *op, struct json_object *o, bool full)
{
    const struct rolling *u = &v->s->rolling;
    char text[HINT_SIZE];

    if (op->id != u->op) { /* the state describes only the last update */
        return;
    }
    view_put(o, rolling_noun(v->s), u->drill.on ? view_drill(v, op) : update_results_to_json(v));
    if (op->state == OPS_RUNNING) {
        (void)snprintf(text, sizeof text, "%s%s",
                       u->paused && !(u->drill.on && drill_must_continue(v->s)) ? "paused after " : "",
                       rolling_table[u->step].activity);
        view_put_text(o, "activity", text);
        rolling_describe_wait_reason(v->s, &v->world, text);
        view_put_text(o, "waits", text);
    } else if (op->state > OPS_DONE &&
               (op->state == OPS_FAILED || nodes_in_maintenance_for_update(v->s) != 0)) {
        format_stopped_update_hint(v, text);
        view_put_text(o, "remedy", text);
    }
    if (full) {
        view_put(o, "operations", list_vm_operations_of_update(v, op));
        view_put(o, "blocked", json_object_new_array());
    }
}
