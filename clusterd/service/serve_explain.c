/*
 * serve_explain.c - handles `clusterctl explain`: converts the core's explanation to JSON, and adds local
 * times.
 */
#include "service/handler.h"

#include <stdio.h>
#include <string.h>

#include "core/explain/explain.h"
#include "service/view_impl.h"
#include "service/view_state.h"

/* The response while it is being built. */
struct answer {
    const struct view *v;
    struct buf text;
    struct json_object *blockers, *list; /* list: candidate nodes for a VM, or a node's VMs */
};

/* Returns the text's first line as a JSON string, or NULL if the text is empty. Further lines are dropped,
 * because clusterctl's XML output makes attributes only of single-line values. */
static struct json_object *first_line(const char *text)
{
    return text[0] != '\0' ? view_text(text, strcspn(text, "\n")) : NULL;
}

static void append_reason_and_hint_to_answer(void *ctx, const char *reason, const char *hint)
{
    struct answer *a = ctx;
    struct json_object *o = json_object_new_object();

    view_put(o, "reason", first_line(reason));
    view_put(o, "hint", first_line(hint));
    append_json(a->blockers, o);
}

static void append_node_verdict_to_answer(void *ctx, const struct node *n, enum node_verdict verdict,
                                          const struct verdict_reasons *reasons)
{
    struct answer *a = ctx;
    struct json_object *o = json_object_new_object(), *list = json_object_new_array();

    for (unsigned i = 0; i < reasons->n; i++) {
        append_json(list, view_text(reasons->text[i], strlen(reasons->text[i])));
    }
    view_put_text(o, "node", n->name);
    view_put_text(o, "verdict", node_verdict_key(verdict));
    view_put(o, "reasons", list);
    append_json(a->list, o);
}

static void append_vm_state_to_answer(void *ctx, const struct vm *vm, const char *wait_reason)
{
    struct answer *a = ctx;
    struct json_object *o = json_object_new_object();

    view_put_text(o, "vm", vm->name);
    view_put_state(o, view_vm_state(a->v, vm));
    view_put_text(o, "wanted", vm_wanted_key(vm->wanted));
    view_put(o, "waits", first_line(wait_reason));
    append_json(a->list, o);
}

static const char *shown_node_state(const void *v, const struct node *n)
{
    return view_node_state(v, n).key;
}

static const char *shown_vm_state(const void *v, const struct vm *vm)
{
    return view_vm_state(v, vm).key;
}

static struct explain_viewpoint viewpoint_of(const struct view *v)
{
    return (struct explain_viewpoint){!v->quorate, view_unreachable_nodes(v), shown_node_state,
                                      shown_vm_state, v};
}

static struct json_object *text_or_null(const struct buf *text)
{
    return !text->failed && text->len > 0 ? view_text((const char *)text->data, text->len) : NULL;
}

struct json_object *view_explain_node(const struct view *v, const struct node *n)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;

    explain_node(v->s, &v->world, n, &(struct explanation){.text = &text, .viewpoint = viewpoint_of(v)});
    return text_or_null(&text);
}

struct json_object *view_explain_vm(const struct view *v, const struct vm *vm)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;

    explain_vm(v->s, &v->world, vm, &(struct explanation){.text = &text, .viewpoint = viewpoint_of(v)});
    return text_or_null(&text);
}

/* Without quorum, the explanation begins with a warning that it may be out of date. */
static struct explanation begin_explanation_answer(struct answer *a, const struct view *v)
{
    static const struct explain_listener listener = {
        append_reason_and_hint_to_answer, append_node_verdict_to_answer, append_vm_state_to_answer};
    const struct explanation e = {&a->text, &listener, a, viewpoint_of(v)};
    char reason[600], names[400];

    *a = (struct answer){v, BUF_INIT, json_object_new_array(), json_object_new_array()};
    if (!v->quorate) {
        (void)snprintf(reason, sizeof reason,
                       "no quorum: this information may be out of date, and this node can start no VM until "
                       "quorum returns (reachable nodes: %s)",
                       view_who_answers(v, names));
        explain_blocker(&e, "", reason, "to see the votes: clusterctl quorum");
    }
    return e;
}

/* Moves the explanation's text, blockers and list (under `list_key`) from `a` into the JSON object `o`,
 * and returns `o` in *result. Frees `o` on failure. */
static int finish_explanation_answer(struct call *c, struct answer *a, struct json_object *o,
                                     const char *list_key, struct json_object **result)
{
    int rc = 0;

    view_put(o, "blockers", a->blockers);
    view_put(o, list_key, a->list);
    if (a->text.failed) {
        json_object_put(o);
        rc = err_set(c->err, RC_NO_MEMORY, "out of memory");
    } else {
        view_put(o, "text", json_object_new_string_len((const char *)a->text.data, (int)a->text.len));
        *result = o;
    }
    buf_fini(&a->text);
    return rc;
}

static void explain_unexpected_stop(const struct view *v, const struct vm *vm, const struct explanation *e)
{
    const struct node *n = state_node(v->s, vm->end.node);
    bool off = vm->claims == 0 && vm->stop.time_ms <= vm->end.time_ms;
    char when[32];

    if (view_local_time(vm->end.time_ms, when)) {
        explain_line(e, "%s %s because %s (%s%s%s)", off ? "off since" : "last stopped at", when,
                     vm->end.text, n != NULL ? "node '" : "its node was removed", n != NULL ? n->name : "",
                     n != NULL ? "'" : "");
    }
}

static void explain_stop_request(const struct vm *vm, const struct explanation *e)
{
    char when[32];

    if (vm->stop.by[0] != '\0' && view_local_time(vm->stop.time_ms, when)) {
        explain_line(e, "%s requested by %s at %s", vm->wanted == WANT_SAVED ? "save" : "stop", vm->stop.by,
                     when);
    }
}

static void explain_guest_state(const struct vm *vm, const struct explanation *e)
{
    char when[32];

    if (vm->guest != GUEST_UNKNOWN && view_local_time(vm->guest_ms, when)) {
        explain_line(e, "the guest OS has %s since %s",
                     vm->guest == GUEST_HANGS ? "not responded" : "been responding", when);
    }
}

static int handle_explain_vm(struct call *c, struct json_object **result)
{
    const struct view *v = &c->view;
    const struct vm *vm = state_vm(v->s, arg_text(c, "vm"));
    struct json_object *o;
    struct explanation e;
    struct answer a;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    e = begin_explanation_answer(&a, v);
    explain_stop_request(vm, &e);
    explain_unexpected_stop(v, vm, &e);
    explain_vm(v->s, &v->world, vm, &e);
    if (view_vm_state(v, vm).reason == NULL) {
        explain_guest_state(vm, &e);
    }
    view_explain_awaited(v, vm_claim_set(vm), &e);
    o = json_object_new_object();
    view_put_text(o, "vm", vm->name);
    view_put_state(o, view_vm_state(v, vm));
    view_put_text(o, "wanted", vm_wanted_key(vm->wanted));
    view_put_text(o, "stopped_by", vm->stop.by);
    view_put_time(o, "stopped_at", vm->stop.time_ms);
    return finish_explanation_answer(c, &a, o, "nodes", result);
}

static int handle_explain_node(struct call *c, struct json_object **result)
{
    const struct view *v = &c->view;
    const struct node *n = arg_node(c, "node");
    struct json_object *o = json_object_new_object();
    struct answer a;
    const struct explanation e = begin_explanation_answer(&a, v);

    explain_node(v->s, &v->world, n, &e);
    view_explain_awaited(v, NODE_BIT(n->id), &e);
    view_put_text(o, "node", n->name);
    view_put_state(o, view_node_state(v, n));
    view_put_text(o, "mode", node_mode_key(n->mode));
    return finish_explanation_answer(c, &a, o, "vms", result);
}

const struct handler explain_handlers[] = {
    {"explain vm", EV_NONE, handle_explain_vm},
    {"explain node", EV_NONE, handle_explain_node},
    {.name = NULL},
};
