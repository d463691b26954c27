/* describe.c - describes each event in one line, for the log and the audit trail. */
#include "core/explain/describe.h"

#include <stdio.h>
#include <string.h>

#include "common/units.h"
#include "core/alert/alert.h"
#include "core/clock_step.h"
#include "core/defaults.h"
#include "core/guest/hook.h"
#include "core/rolling/rolling.h"
#include "core/shutdown/shutdown.h"
#include "core/volume/volume_identity.h"

static void append_node_names(const struct state *s, const char *prefix, node_set set, char *out, size_t size)
{
    const char *between = prefix;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        size_t len = strlen(out);

        if ((set & NODE_BIT(id)) != 0 && len + 1 < size) {
            (void)snprintf(out + len, size - len, "%s%s", between,
                           state_node(s, id) ? s->node[id].name : "?");
            between = ", ";
        }
    }
}

void core_describe_rule(const struct state *s, const struct rule *r, char *out, size_t size)
{
    text_format(out, size, "%s", rule_kind_key(r->kind));
    for (unsigned i = 0; i < r->vms; i++) {
        size_t len = strlen(out);

        if (len + 1 < size) {
            (void)snprintf(out + len, size - len, " %s", r->vm[i]->name);
        }
    }
    append_node_names(s, ", possible owners: ", r->possible, out, size);
    if (r->possible_zone[0] != '\0') {
        text_append(out, size, " (zone '%s')", r->possible_zone);
    }
    append_node_names(s, ", preferred owners: ", r->preferred, out, size);
    if (r->preferred_zone[0] != '\0') {
        text_append(out, size, " (zone '%s')", r->preferred_zone);
    }
    if (r->kind == RULE_GUESTS) {
        text_format(out + strlen(out), size - strlen(out), ", heartbeat: %s",
                    duration_text(r->heartbeat_ms).text);
    }
}

static void describe_forced_quorum(const struct state *s, const struct event *e, char *out, size_t size)
{
    size_t at;

    text_format(out, size,
                "%s forced quorum; the cluster continues from entry %llu of its state log (election term "
                "%llu); evicted nodes:",
                e->by, (unsigned long long)e->index, (unsigned long long)e->num);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        at = strlen(out);
        if ((e->id & NODE_BIT(id)) != 0 && at + 1 < size) {
            (void)snprintf(out + at, size - at, " %s%s", describe_node_name(s, id),
                           (event_get_u64(e, "alive", 0) & NODE_BIT(id)) != 0 ? " (may still be running)"
                                                                              : "");
        }
    }
}

static bool describe_cluster_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    if (e->kind == EV_OPEN) {
        text_format(out, size, "term %llu started; the coordinator is node %u", (unsigned long long)e->num,
                    e->origin);
    } else if (event_raises_level(e->kind)) {
        text_format(out, size, "the cluster's feature level was raised to %llu", (unsigned long long)e->num);
    } else if (e->kind == EV_QUORUM_FORCED) {
        describe_forced_quorum(s, e, out, size);
    } else if (e->kind == EV_ROLLING_STEP) {
        text_format(out, size, "%s of node '%s': %s", rolling_noun(s), describe_node_name(s, e->node),
                    e->num != ROLLING_CHECK && e->num < ROLLING_STEPS ? rolling_table[e->num].activity
                                                                      : "done");
    } else if (e->kind == EV_SHUTDOWN_STEP && e->num < SHUTDOWN_PHASES) {
        text_format(out, size, "cluster shutdown: %s", shutdown_phase_text((enum shutdown_phase)e->num));
    } else if (e->kind == EV_POWER_OFF_FAILED) {
        text_format(out, size, "node '%s' could not power off: %s", describe_node_name(s, e->node),
                    e->text != NULL ? e->text : "?");
    } else if (e->kind == EV_CLOCK_STEP) {
        clock_step_describe(e, out, size);
    } else if (e->kind == EV_ROOM_RELEASED) {
        text_format(out, size, "the plan is given up for VM '%s'", e->subject);
    } else if (e->kind == EV_SPLIT_KEPT) {
        out[0] = '\0';
        append_node_names(s, "isolated nodes are left running: ", e->id, out, size);
    } else if (e->kind == EV_OUTAGE_OVER) {
        outage_describe_end(s, e, out, size);
    } else if (e->kind == EV_DEFAULTS) {
        char values[TEXT_SIZE];

        defaults_list_new_values(s, values);
        text_format(out, size, "new defaults apply: %s", values[0] != '\0' ? values : "none");
    } else if (e->kind == EV_WITNESS_REMOVED) {
        text_format(out, size, "the witness was removed");
    } else if (e->kind == EV_VOLUME_SEEN && e->num == 0 && event_get(e, "latency_ms") != NULL) {
        text_format(out, size, "volume '%s' is working on node '%s'; a write took %s", e->subject,
                    describe_node_name(s, e->node),
                    duration_text((int64_t)(event_get_u64(e, "latency_ms", 0) & INT32_MAX)).text);
    } else if (e->kind == EV_VOLUME_SEEN) {
        text_format(out, size, "volume '%s' %s on node '%s'%s%s", e->subject,
                    e->num == 0 ? "is working" : "has failed", describe_node_name(s, e->node),
                    e->text ? ": " : "", e->text ? e->text : "");
    } else if (e->kind == EV_VOLUME_NONCE) {
        describe_nonce_event(e, describe_node_name(s, e->node), out, size);
    } else if (e->kind == EV_VOLUME_UNVERIFIED) {
        text_format(out, size,
                    "volume '%s' cannot be used on node '%s' until the node confirms again that it sees the "
                    "shared storage",
                    e->subject, describe_node_name(s, e->node));
    } else if (e->kind == EV_WITHDRAWN) {
        text_format(out, size,
                    "command %s%s%s from node '%s' was withdrawn and has no effect, because the cluster did "
                    "not commit it in time",
                    e->text ? e->text : "?", e->subject[0] ? " " : "", e->subject,
                    describe_node_name(s, e->node));
    } else {
        return false;
    }
    return true;
}

void core_describe(const struct state *s, const struct event *e, char *out, size_t size)
{
    if (hook_describe_event(s, e, out, size)) {
        return;
    }
    if (event_who(e->kind) == 'C') {
        describe_command_event(s, e, out, size);
    } else if (!describe_op_job_or_timer_event(s, e, out, size) && !describe_vm_event(s, e, out, size) &&
               !describe_node_event(s, e, out, size) && !describe_membership_event(s, e, out, size) &&
               !describe_cluster_event(s, e, out, size)) {
        text_format(out, size, "%s%s%s%s%s", event_key(e->kind), e->subject[0] ? " " : "", e->subject,
                    e->node ? " node " : "", e->node ? describe_node_name(s, e->node) : "");
    }
}
