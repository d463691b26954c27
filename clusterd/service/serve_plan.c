/* serve_plan.c - handles --dry-run requests, by applying the command to a copy of the state. */
#include "service/handler.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/ipc.h"
#include "core/op/op.h"
#include "service/plan.h"
#include "service/view_host_storage.h"

#define STATE_COPY_MAX (IPC_ANSWER_MAX / 2 - 1024) /* bytes; leaves room for the rest of the response */

static int simulate_command_with_migration_args(struct call *c, struct plan *p)
{
    int rc;

    fill_ignore_uplink(c);
    c->event.flags |= arg_flag(c, "override_hook") ? EVF_OVERRIDE_HOOK : 0;
    if (fill_by(c) != 0 || fill_word(c, "mode") != 0 || fill_word(c, "blocked") != 0 ||
        fill_word(c, "until") != 0 || fill_number(c, "limit") != 0) {
        rc = err_set(c->err, RC_NO_MEMORY, "out of memory");
    } else {
        rc = plan_command(p, &c->event, c->err);
    }
    event_fini(&c->event);
    return rc;
}

static void plan_vm_storage_migration(struct call *c, struct plan *p, const char *vm_name)
{
    int rc;

    event_init(&c->event, EV_CMD_VM_STORAGE);
    rc = fill_storage(c, vm_name);
    rc = rc != 0 ? rc : plan_command(p, &c->event, c->err);
    if (rc != 0) {
        plan_refused(p, vm_name, c->err->msg);
    } else {
        plan_storage(p, &c->event);
    }
    event_fini(&c->event);
}

/* Does not run the core's decision functions, because the command alone determines where each disk goes. */
static int handle_storage_migration_dry_run(struct call *c, struct json_object **result)
{
    struct json_object *vms = arg_get(c, "vms");
    struct plan p;
    int rc = plan_init(&p, &c->view, c->err);

    for (size_t i = 0; rc == 0 && i < json_object_array_length(vms); i++) {
        plan_vm_storage_migration(c, &p, text_at(vms, i));
    }
    if (rc == 0) {
        *result = answer_wrap("plan", json_object_get(p.rows));
        put_json(*result, "room", plan_room(&p));
    }
    plan_fini(&p);
    return rc;
}

static int handle_vm_migrate_dry_run(struct call *c, struct json_object **result)
{
    const struct node *to = arg_node(c, "to");
    struct json_object *vms = arg_get(c, "vms");
    struct plan p;
    int rc;

    if (!c->view.quorate) {
        return refuse_without_quorum(c);
    }
    if (arg_get(c, "storage") != NULL || arg_get(c, "disks") != NULL) {
        return handle_storage_migration_dry_run(c, result);
    }
    rc = plan_init(&p, &c->view, c->err);
    for (size_t i = 0; rc == 0 && i < json_object_array_length(vms); i++) {
        const char *name = text_at(vms, i);

        event_init(&c->event, EV_CMD_VM_MIGRATE);
        (void)snprintf(c->event.subject, sizeof c->event.subject, "%s", name);
        c->event.to = to ? to->id : 0;
        if (simulate_command_with_migration_args(c, &p) != 0) {
            plan_refused(&p, name, c->err->msg);
        }
    }
    if (rc == 0) {
        *result = answer_wrap("plan", plan_finish(&p, 0));
    }
    plan_fini(&p);
    return rc;
}

/* Returns the warnings of a drain's dry run, or NULL if there are none. */
static struct json_object *list_drain_warnings(const struct view *v, node_set drained)
{
    struct json_object *warnings = view_storage_drain_warnings(v, drained);
    char why[TEXT_SIZE];

    for (; drained != 0; drained &= drained - 1) {
        for (unsigned i = 0; i < v->s->ops; i++) {
            if (drain_waits_for_op(v->s, node_set_first(drained), &v->s->op[i], why)) {
                warnings = warnings != NULL ? warnings : json_object_new_array();
                append_text(warnings, why);
            }
        }
    }
    return warnings;
}

static int handle_node_drain_dry_run(struct call *c, struct json_object **result)
{
    struct json_object *nodes;
    node_set drained = 0;
    struct plan p;
    int rc;

    if (!c->view.quorate) {
        return refuse_without_quorum(c);
    }
    rc = plan_init(&p, &c->view, c->err);
    (void)json_object_object_get_ex(c->args, "nodes", &nodes);
    for (size_t i = 0; rc == 0 && i < json_object_array_length(nodes); i++) {
        const char *name = text_at(nodes, i);
        uint32_t id = state_node_by_name(c->view.s, name)->id;

        event_init(&c->event, EV_CMD_NODE_DRAIN);
        c->event.node = id;
        drained |= NODE_BIT(id);
        rc = simulate_command_with_migration_args(c, &p);
    }
    if (rc == 0) {
        struct json_object *risks = list_drain_warnings(&c->view, drained);

        *result = answer_wrap("plan", plan_finish(&p, drained));
        put_json(*result, "guess", view_guess(c->view.s, drained));
        if (risks != NULL) {
            put_json(*result, "risks", risks);
        }
    }
    plan_fini(&p);
    return rc;
}

/* Returns the encoded state in hexadecimal, for trial.h. It contains secrets, so only admins may request
 * it. */
static int handle_state_copy_query(struct call *c, struct json_object **result)
{
    CLEANUP(buf_fini) struct buf state = BUF_INIT;
    char *hex;

    state_encode(c->view.s, &state);
    hex = !state.failed && state.len <= STATE_COPY_MAX ? malloc(2 * state.len) : NULL;
    if (hex == NULL) {
        return err_set(c->err, RC_FAILED, "the cluster state is too large to copy");
    }
    for (size_t i = 0; i < state.len; i++) {
        hex[2 * i] = "0123456789abcdef"[state.data[i] >> 4];
        hex[2 * i + 1] = "0123456789abcdef"[state.data[i] & 0xf];
    }
    *result = answer_wrap("state", json_object_new_string_len(hex, (int)(2 * state.len)));
    free(hex);
    return 0;
}

const struct handler plan_handlers[] = {
    {"state copy", EV_NONE, handle_state_copy_query},
    {"node drain plan", EV_NONE, handle_node_drain_dry_run},
    {"vm migrate plan", EV_NONE, handle_vm_migrate_dry_run},
    {.name = NULL},
};
