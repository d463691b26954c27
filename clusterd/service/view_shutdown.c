/* view_shutdown.c - the result of a cluster shutdown. The journal ends with the order to power off, so the
 * rest comes from the hosts' reports (shell/cluster/power_off.h). */
#include "service/view_impl.h"

#include <string.h>

#include "common/clock.h"
#include "core/shutdown/shutdown.h"
#include "shell/cluster/power_off.h"

#define RESULT_SIZE (2 * TEXT_SIZE)

/* Returns NULL unless the shutdown covers this boot. */
static const struct power_off *followed_shutdown(const struct view *v)
{
    const struct power_off *p = v->shell != NULL ? shell_power_off(v->shell) : NULL;

    return p != NULL && p->own.order.op != 0 ? p : NULL;
}

static node_set hosts_at_stage(const struct power_off *p, enum host_stage stage)
{
    node_set hosts = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        hosts |= power_off_report_of(p, id)->stage == stage ? NODE_BIT(id) : 0;
    }
    return hosts;
}

static bool is_unconfirmed(const struct view *v, const struct power_off *p, const struct node *n)
{
    const struct shutdown_report *r = power_off_report_of(p, n->id);
    bool is_in_ring = (v->world.ring & NODE_BIT(n->id)) != 0;

    if ((p->own.order.hosts & NODE_BIT(n->id)) == 0) {
        return n->state == NODE_OFFLINE && is_in_ring &&
               r->stage == HOST_UNHEARD; /* it is on, but not a member */
    }
    if (r->stage == HOST_UNHEARD && v->s->level < SHUTDOWN_REPORTS_LEVEL) { /* no host reports */
        return (v->world.unstored & NODE_BIT(n->id)) != 0 ||
               (n->state != NODE_OFFLINE && n->state != NODE_ONLINE);
    }
    if (r->stage == HOST_READY) { /* a host that has a client powers off together with this one */
        return !r->has_client && (v->world.connected & NODE_BIT(n->id)) != 0;
    }
    if (r->stage == HOST_WAITS) { /* it may have been shut down by hand */
        return n->state != NODE_OFFLINE || is_in_ring;
    }
    return r->stage < HOST_READY;
}

static void append_part(char *out, size_t size, const char *label, const char *text)
{
    size_t len = strlen(out);

    text_format(out + len, size - len, "%s%s%s", len > 0 ? "; " : "", label, text);
}

static void append_hosts(const struct view *v, char *out, size_t size, const char *label, node_set hosts)
{
    char names[TEXT_SIZE];

    if (hosts != 0) {
        append_part(out, size, label, view_names_text(v, hosts, names, sizeof names));
    }
}

/* Writes what is known to have gone wrong so far. Returns the hosts that it names. */
static node_set describe_failures(const struct view *v, const struct power_off *p, char out[RESULT_SIZE])
{
    node_set failed = hosts_at_stage(p, HOST_FAILED);
    node_set emptied = failed | hosts_at_stage(p, HOST_READY) | hosts_at_stage(p, HOST_GOES_OFF);
    node_set unreachable = shutdown_unreachable_hosts(v->s, &v->world) & ~emptied;
    char text[TEXT_SIZE];

    out[0] = '\0';
    if (unreachable != 0) {
        append_part(out, RESULT_SIZE, "", shutdown_describe_unreachable(v->s, unreachable, text));
    }
    if (failed != 0) {
        append_hosts(v, out, RESULT_SIZE, "these hosts could not power off: ", failed);
        text_format(out + strlen(out), RESULT_SIZE - strlen(out), " (%s)",
                    power_off_report_of(p, node_set_first(failed))->error);
    }
    return unreachable | failed;
}

static void describe_result(const struct view *v, const struct power_off *p, char out[RESULT_SIZE])
{
    node_set named = describe_failures(v, p, out), unconfirmed = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        unconfirmed |= v->s->node[id].id != 0 && is_unconfirmed(v, p, &v->s->node[id]) ? NODE_BIT(id) : 0;
    }
    append_hosts(v, out, RESULT_SIZE, "these hosts have not confirmed the power-off: ", unconfirmed & ~named);
}

static void describe_activity(const struct view *v, const struct power_off *p, char out[TEXT_SIZE])
{
    node_set stopping = hosts_at_stage(p, HOST_STOPS_VMS);

    out[0] = '\0';
    append_hosts(v, out, TEXT_SIZE,
                 "waiting for the hosts that stop their VMs without the cluster: ", stopping);
    if (stopping == 0) {
        text_copy(out, TEXT_SIZE,
                  shutdown_phase_text(p->own.ordered_ms != 0 ? SHUTDOWN_POWER_OFF : SHUTDOWN_STOPPING));
    }
}

static void replace_text(struct json_object *o, const char *key, const char *text)
{
    json_object_object_del(o, key);
    view_put_text(o, key, text);
}

static void replace_time(struct json_object *o, const char *key, int64_t ms)
{
    json_object_object_del(o, key);
    view_put_time(o, key, ms);
}

/* The operation lasts until this host has tried to power off. A client that failed any earlier would make a
 * UPS monitor power the host off while other hosts still use it. */
void view_shutdown(const struct view *v, const struct op *op, struct json_object *o)
{
    const struct power_off *p = followed_shutdown(v);
    char text[RESULT_SIZE];

    if (p == NULL || p->own.order.op != op->id) {
        return;
    }
    if (p->own.has_ended) {
        describe_result(v, p, text);
        replace_text(o, "state", op_state_key(text[0] != '\0' ? OPS_FAILED : OPS_DONE));
        replace_text(o, "error", text);
        replace_time(o, "ended", realtime_ms() - (int64_t)(p->base->now - p->own.result_ms));
        view_put_text(o, "remedy", text[0] != '\0' ? POWER_OFF_HINT : NULL);
        return;
    }
    replace_text(o, "state", op_state_key(OPS_RUNNING));
    replace_text(o, "progress", NULL);
    replace_text(o, "error", NULL);
    replace_time(o, "ended", 0);
    (void)describe_failures(v, p, text);
    if (op->warning[0] != '\0') {
        append_part(text, sizeof text, "", op->warning);
    }
    replace_text(o, "warning", text);
    describe_activity(v, p, text);
    view_put_text(o, "activity", text);
}

struct json_object *view_shutdown_of_host(const struct view *v)
{
    const struct power_off *p = followed_shutdown(v);
    struct json_object *o = json_object_new_object();
    char text[RESULT_SIZE];

    view_put_bool(o, "follows", p != NULL);
    if (p == NULL) {
        return o;
    }
    if (p->own.stop_ms != 0) {
        view_put_int(o, "stop_in_ms", p->own.stop_ms > p->base->now ? p->own.stop_ms - p->base->now : 0);
    }
    view_put_bool(o, "ended", p->own.has_ended);
    describe_result(v, p, text);
    view_put_text(o, "error", text);
    return o;
}

void view_shutdown_problems(const struct view *v, struct problems *list)
{
    const struct power_off *p = followed_shutdown(v);
    node_set failed = p != NULL ? hosts_at_stage(p, HOST_FAILED) : 0;

    /* A host that has left corosync since its report may be off by now. */
    for (failed &= v->world.ring | NODE_BIT(v->world.self); failed != 0; failed &= failed - 1) {
        uint32_t id = node_set_first(failed);

        view_put_problem(list, PROBLEM_POWER_OFF_FAILED, v->s->node[id].name,
                         "run on that host: systemctl poweroff",
                         "node '%s' could not power off, and keeps trying: %s", v->s->node[id].name,
                         power_off_report_of(p, id)->error);
    }
}
