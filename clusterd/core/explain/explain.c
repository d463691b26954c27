/* explain.c - what explain_vm.c and explain_node.c share, and what many VMs wait for at a time. */
#include "core/explain/explain.h"

#include "core/exclusive/exclusive.h"
#include "core/op/op.h"
#include "core/room/room.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void explain_line(const struct explanation *e, const char *fmt, ...)
{
    char text[1024];
    va_list ap;
    int n;

    va_start(ap, fmt);
    n = vsnprintf(text, sizeof text - 1, fmt, ap);
    va_end(ap);
    if (n < 0) {
        return;
    }
    if ((size_t)n > sizeof text - 2) {
        n = (int)sizeof text - 2;
    }
    text[n] = '\n';
    buf_raw(e->text, text, (size_t)n + 1);
}

static const char *format_state(const char *shown, const char *recorded, char out[NAME_SIZE])
{
    if (strcmp(shown, "unknown") == 0 && strcmp(shown, recorded) != 0) {
        text_format(out, NAME_SIZE, "unknown (last known: %s)", recorded);
    } else {
        text_copy(out, NAME_SIZE, shown);
    }
    return out;
}

const char *explain_vm_state(const struct explanation *e, const struct state *s, const struct vm *vm,
                             char out[NAME_SIZE])
{
    const struct explain_viewpoint *v = &e->viewpoint;

    return format_state(v->vm_state != NULL ? v->vm_state(v->ctx, vm) : vm_state_key(s, vm),
                        vm_state_key(s, vm), out);
}

const char *explain_node_state(const struct explanation *e, const struct state *s, const struct node *n,
                               char out[NAME_SIZE])
{
    const struct explain_viewpoint *v = &e->viewpoint;

    return format_state(v->node_state != NULL ? v->node_state(v->ctx, n) : node_state_key(s, n),
                        node_state_key(s, n), out);
}

void explain_blocker(const struct explanation *e, const char *label, const char *reason, const char *hint)
{
    explain_line(e, "%s%s", label, reason);
    if (hint[0] != '\0') {
        explain_line(e, "hint: %s", hint);
    }
    if (e->listener != NULL) {
        e->listener->blocker(e->ctx, reason, hint);
    }
}

bool explain_confirm_hint(const struct decide *d, const struct node *n, char hint[TEXT_SIZE])
{
    hint[0] = '\0';
    if (n->state != NODE_UNCLEAN || ((d->w->present | d->w->ring) & NODE_BIT(n->id)) != 0 ||
        decide_unheard(d, n->id) == NULL) {
        return false;
    }
    text_format(hint, TEXT_SIZE,
                "if you are sure that node '%s' is powered off: clusterctl node confirm-down %s", n->name,
                n->name);
    return true;
}

struct waits {
    struct decide round; /* with the places of all */
    struct decide now;   /* the same after what the last VM that was asked about would take */
    char remedy[TEXT_SIZE];
};

struct waits *core_waits_new(const struct state *s, const struct world *w)
{
    struct waits *r = malloc(sizeof *r);

    if (r == NULL) {
        return NULL;
    }
    decide_init(&r->round, s, w, NULL);
    r->round.all = true;
    place_plan(&r->round, s->vm, s->vms);
    room_plan_round(&r->round, false);
    if (r->round.rc != 0) {
        core_waits_free(r);
        return NULL;
    }
    return r;
}

void core_waits_free(struct waits *r)
{
    if (r != NULL) {
        decide_fini(&r->round);
        free(r);
    }
}

const struct decide *explain_round(const struct waits *r)
{
    return r != NULL ? &r->round : NULL;
}

const char *core_waits_of(struct waits *r, const struct vm *vm)
{
    struct vm *mine = (struct vm *)(uintptr_t)vm; /* its scratch is the round's */
    uint32_t plan = vm->plan;

    if (r == NULL) {
        return "out of memory";
    }
    r->now = r->round; /* the starts and the room that others would take are free for this one */
    decide_vm(&r->now, vm);
    mine->plan = plan;
    r->now.note[strcspn(r->now.note, "\n")] = '\0';
    return r->now.note;
}

bool explain_vm_follows_its_volume(struct waits *r, const struct vm *vm)
{
    const struct op *drain = r != NULL ? decide_node_op(&r->round, vm->owner, OP_DRAIN) : NULL;

    if (drain == NULL || vm->claims != 0 || vm_exclusive(r->round.s, vm) == NULL) {
        return false;
    }
    r->now = r->round;
    return !drain_vm_is_blocked(&r->now, vm, drain);
}

const char *core_remedy_of(struct waits *r, const struct vm *vm)
{
    if (r == NULL) {
        return "";
    }
    explain_suggest_remedy(&r->round, vm, r->remedy);
    return r->remedy;
}
