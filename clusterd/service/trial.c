#include "service/trial.h"

#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "service/handler.h"
#include "service/plan.h"

struct trial {
    struct plan plan;
    struct request_ctx ctx;
    struct json_object *disks; /* all VMs' disk paths as keys, so that 'vm add' need not search */
};

static void record_vm_disk_paths(struct trial *t, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        put_bool(t->disks, vm->disk[i], true);
    }
    for (unsigned i = 0; vm->next != NULL && i < vm->next->disks; i++) {
        put_bool(t->disks, vm->next->disk[i], true);
    }
}

/* Creates a trial that takes ownership of the state. Its commands appear to come from the state's first
 * node, because the core accepts commands only from members. */
static struct trial *trial_new(struct state *s, const char *volume_dir)
{
    struct trial *t = s != NULL ? calloc(1, sizeof *t) : NULL;

    for (uint32_t id = 1; t != NULL && id <= NODES_MAX; id++) {
        if (state_node(s, id) != NULL) {
            t->plan = (struct plan){.s = s, .world = {.self = id, .level = FEATURE_LEVEL}};
            t->ctx.volume_dir = volume_dir;
            t->disks = json_object_new_object();
            for (unsigned i = 0; i < s->vms; i++) {
                record_vm_disk_paths(t, s->vm[i]);
            }
            return t;
        }
    }
    state_free(s);
    free(t);
    return NULL;
}

struct trial *trial_new_from_state_copy(struct json_object *response, const char *volume_dir)
{
    const char *hex = get_text(response, "state");
    size_t len = hex != NULL ? strlen(hex) / 2 : 0;
    uint8_t *data = len > 0 ? malloc(len) : NULL;
    struct state *s;

    if (data == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < len; i++) {
        data[i] = (uint8_t)(g_ascii_xdigit_value(hex[2 * i]) * 16 + g_ascii_xdigit_value(hex[2 * i + 1]));
    }
    s = state_decode(data, len, NULL);
    free(data);
    return trial_new(s, volume_dir);
}

struct trial *trial_new_from_node_names(struct json_object *names, unsigned feature_level,
                                        const char *volume_dir)
{
    struct state *s = state_new();
    size_t n = json_object_array_length(names);

    if (s == NULL) {
        return NULL;
    }
    s->level = feature_level < FEATURE_LEVEL ? feature_level : FEATURE_LEVEL;
    for (uint32_t id = 1; id == 1 || (id <= n && id <= NODES_MAX); id++) {
        s->node[id].id = id;
        s->node[id].state = NODE_ONLINE;
        (void)snprintf(s->node[id].name, sizeof s->node[id].name, "%s",
                       id <= n ? text_at(names, id - 1) : "");
    }
    return trial_new(s, volume_dir);
}

void trial_free(struct trial *t)
{
    if (t != NULL) {
        plan_fini(&t->plan);
        json_object_put(t->disks);
        free(t);
    }
}

/* Completes a pending witness removal, as the real cluster would, unless a node is offline. */
static void complete_witness_removal(struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (state_node(s, id) != NULL && s->node[id].state != NODE_ONLINE) {
            return;
        }
    }
    if (s->witness.removing) {
        memset(&s->witness, 0, sizeof s->witness);
    }
}

/* Ends the update of a running VM, for which `config apply` waits. Its changes stay pending. */
static void complete_vm_update(struct trial *t, const struct vm *vm)
{
    struct err err = ERR_INIT;
    struct event e;

    if (vm->op == 0) {
        return;
    }
    event_init(&e, EV_OP_END);
    e.id = vm->op;
    e.num = OPS_DONE;
    (void)plan_command(&t->plan, &e, &err);
    event_fini(&e);
}

int trial_run_command(struct trial *t, const char *command, struct json_object *args, struct errs *all)
{
    const struct handler *handler = handler_find(command);
    struct json_object *result = NULL;
    struct err err = ERR_INIT;
    struct call c = {.ctx = &t->ctx,
                     .command = command_find(command),
                     .args = args != NULL ? json_object_get(args) : json_object_new_object(),
                     .view = {.s = t->plan.s, .cluster = "", .world = t->plan.world, .quorate = true},
                     .err = &err,
                     .all = all,
                     .disks = t->disks};
    int rc;

    all->n = all->more = 0;
    event_init(&c.event, handler->kind);
    rc = request_check(&c);
    rc = rc != 0 ? rc : handler->run(&c, &result);
    rc = rc != 0 ? rc : check_event_size(&c);
    rc = rc != 0 ? rc : plan_command(&t->plan, &c.event, &err);
    if (rc == 0 && (c.event.kind == EV_CMD_VM_ADD || c.event.kind == EV_CMD_VM_EDIT)) {
        record_vm_disk_paths(t, state_vm(t->plan.s, c.event.subject));
    }
    if (rc == 0 && c.event.kind == EV_CMD_VM_EDIT) {
        complete_vm_update(t, state_vm(t->plan.s, c.event.subject));
    }
    if (rc == 0 && c.event.kind == EV_CMD_WITNESS_REMOVE) {
        complete_witness_removal(t->plan.s);
    }
    if (rc != 0 && all->n == 0) {
        *errs_next(all) = err;
        (void)errs_keep(all, err.rc != 0 ? rc : err_set(errs_next(all), rc, "the request is too large"));
    }
    event_fini(&c.event);
    json_object_put(c.args);
    json_object_put(c.adapted);
    json_object_put(c.warnings);
    json_object_put(result);
    return rc;
}
