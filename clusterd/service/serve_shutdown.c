/* serve_shutdown.c - handles `cluster shutdown` and its dry run. */
#include "service/handler.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/shutdown/shutdown.h"
#include "service/plan.h"
#include "service/view_impl.h"

static int handle_shutdown(struct call *c, struct json_object **result)
{
    (void)result;
    c->event.flags = arg_flag(c, "save") ? EVF_SAVE : 0;
    return fill_by(c);
}

static const char *planned_action(const struct vm *vm, const struct stop_forecast *f)
{
    if (vm->shutdown.saves) {
        return "save";
    }
    return f->killed && f->measured ? "kill" : "shutdown";
}

/* Hyper-V enlightenments indicate Windows. */
static bool may_ignore_shutdown(const struct vm *vm)
{
    return !vm->shutdown.saves && !vm->has_agent && strstr(vm->xml, "<hyperv") != NULL;
}

static struct json_object *planned_stop(const struct state *s, const struct vm *vm,
                                        const struct stop_forecast *f)
{
    struct json_object *o = json_object_new_object();

    put_int(o, "step", f->step);
    put_text(o, "vm", vm->name);
    put_text(o, "node", s->node[vm->claim[0].node].name);
    put_text(o, "how", planned_action(vm, f));
    put_int(o, "begins_ms", (int64_t)f->begin_ms);
    put_int(o, "takes_ms", (int64_t)f->takes_ms);
    put_bool(o, "measured", f->measured);
    if (s->shutdown.save && shutdown_protects_generation_id(s, vm)) {
        put_text(o, "why", "it is not saved, because a restore would change its generation ID");
    }
    if (may_ignore_shutdown(vm)) {
        put_text(o, "warning",
                 "no guest agent has responded, and Windows may ignore the power button and be killed; "
                 "install qemu-guest-agent in the guest");
    }
    return o;
}

static struct json_object *describe_plan(const struct view *v, const struct state *s,
                                         const struct stop_forecast *forecast)
{
    struct json_object *plan = json_object_new_object(), *stops = json_object_new_array();
    node_set unreachable = shutdown_unreachable_hosts(s, &v->world);
    char text[TEXT_SIZE];
    uint64_t end_ms = 0;
    uint32_t steps = 1;

    for (uint32_t step = 1; step <= steps; step++) {
        for (unsigned i = 0; i < s->vms; i++) {
            steps = MAX(steps, forecast[i].step);
            if (forecast[i].step == step && (unreachable & NODE_BIT(s->vm[i]->claim[0].node)) == 0) {
                append_json(stops, planned_stop(s, s->vm[i], &forecast[i]));
                end_ms = MAX(end_ms, forecast[i].begin_ms + forecast[i].takes_ms);
            }
        }
    }
    put_int(plan, "vms_ms", (int64_t)end_ms);
    put_int(plan, "hosts_ms",
            s->shutdown.off_ms != 0 ? s->shutdown.off_ms - s->shutdown.stop_ms : SHUTDOWN_RESERVE_MAX_MS);
    put_bool(plan, "stays_paused", s->shutdown.earlier.index != 0);
    put_json(plan, "hosts", view_node_names(v, s->shutdown.hosts & v->world.present));
    put_json(plan, "unreachable", view_node_names(v, unreachable | (s->shutdown.hosts & ~v->world.present)));
    if (unreachable != 0) {
        put_text(plan, "warning", shutdown_describe_unreachable(s, unreachable, text));
    }
    put_json(plan, "stops", stops);
    return plan;
}

static int plan_shutdown(struct call *c, struct plan *p, struct json_object **result)
{
    struct stop_forecast *forecast;

    event_init(&c->event, EV_CMD_SHUTDOWN);
    if (handle_shutdown(c, result) != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    if (plan_command(p, &c->event, c->err) != 0) {
        return c->err->rc;
    }
    forecast = calloc(p->s->vms + 1, sizeof *forecast);
    if (forecast == NULL) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    shutdown_forecast(p->s, forecast);
    *result = answer_wrap("shutdown", describe_plan(&c->view, p->s, forecast));
    free(forecast);
    return 0;
}

static int handle_shutdown_dry_run(struct call *c, struct json_object **result)
{
    struct plan p;
    int rc = plan_init(&p, &c->view, c->err);

    if (rc == 0) {
        rc = plan_shutdown(c, &p, result);
    }
    plan_fini(&p);
    return rc;
}

static int handle_shutdown_of_host(struct call *c, struct json_object **result)
{
    *result = view_shutdown_of_host(&c->view);
    return 0;
}

const struct handler shutdown_handlers[] = {
    {"cluster shutdown", EV_CMD_SHUTDOWN, handle_shutdown},
    {"cluster shutdown plan", EV_NONE, handle_shutdown_dry_run},
    {"cluster shutdown host", EV_NONE, handle_shutdown_of_host},
    {.name = NULL},
};
