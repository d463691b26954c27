/* explain.c - what decide sees, in words: for `clusterctl explain`. */
#include "core/losses.h"
#include "core/fence/verify.h"
#include "core/op/op.h"
#include "core/processor.h"
#include "core/site.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define JUST_MS 600000 /* what failed before that says little about a node now */

static void line(struct buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void line(struct buf *b, const char *fmt, ...)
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
    buf_raw(b, text, (size_t)n + 1);
}

static void explain_claims(struct buf *b, const struct decide *d, const struct vm *vm)
{
    char gives[TEXT_SIZE];

    for (unsigned i = 0; i < vm->claims; i++) {
        const struct node *n = state_node(d->s, vm->claim[i].node);

        line(b, "  may exist on node '%s' (%s) since index %llu; last seen there: %s", n ? n->name : "?",
             n ? node_state_key(d->s, n) : "?", (unsigned long long)vm->claim[i].index,
             obs_key(vm->claim[i].obs));
    }
    if (vm->claims == 0) {
        line(b, "  exists nowhere (its claims are empty)");
    }
    if (vm_processor_differs(d->s, vm, gives)) {
        line(b, "  %s", gives);
    }
    if (vm->saved.tag != 0) {
        line(b, "  has a saved state (%s): %s", vm->saved.consumed ? "consumed" : "usable", vm->saved.path);
    }
}

static void explain_op(struct buf *b, const struct decide *d, const struct vm *vm)
{
    const struct op *o = vm->op ? state_op(d->s, vm->op) : NULL;

    if (o != NULL) {
        line(b, "operation %llu: %s, %s%s%s%s%s", (unsigned long long)o->id, op_row(o->kind)->word,
             op_state_key(o->state), o->by[0] ? ", asked by " : "", o->by, o->why[0] ? ", because " : "",
             o->why);
    }
    if (o != NULL && o->network[0] != '\0') {
        line(b, "its memory goes by network '%s'", o->network);
    }
}

/* What its owner has to know, and no rule of placement says. */
static void explain_notes(struct buf *b, const struct vm *vm)
{
    if (vm->next != NULL) {
        line(b, "changes at its next start: %s", vm->next->left);
    }
    if (vm->restart[0] != '\0') {
        line(b, "restart needed: %s%s", vm->restart,
             vm->stuck_live ? "; it cannot move live before that" : "");
    }
}

/* A rule that is broken now stays so until the VM moves for another reason: nothing moves for it. */
static void explain_rules(struct buf *b, const struct decide *d, const struct vm *vm)
{
    uint32_t where = vm_where(d->s, vm);
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < vm->rules; i++) {
        core_describe_rule(d->s, vm->rule[i], why, sizeof why);
        line(b, "rule %llu: %s", (unsigned long long)vm->rule[i]->id, why);
    }
    if (where != 0 && vm->claims == 1 && place_barred(d->s, &d->used, vm, where, why) == BAR_RULE) {
        line(b, "against a rule: %s; it is not moved for that by itself", why);
    }
}

/* What it takes from its host; the list of nodes says which have it. */
static void explain_host(struct buf *b, const struct vm *vm)
{
    if (vm->tied[0] != '\0') {
        line(b, "takes from its host: %s", vm->tied);
    }
    if (vm->fixed[0] != '\0') {
        line(b, "can neither move live nor be saved: %s", vm->fixed);
    }
}

/* A move has failed on the node that the VM was to leave: that node refuses it only when it was to take it
 * back, after it was saved. */
static bool is_failed_leave(const struct vm *vm, const struct op *o, uint32_t node)
{
    return op_row(o->kind)->moves && o->from == node && vm->saved.tag < o->id;
}

/* Its last operation that was to bring it to this node and failed there, a moment ago or still at work; NULL:
 * none, or it has been there since, or is on its way there. */
static const struct op *failed_there(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = s->ops; i-- > 0;) {
        const struct op *o = &s->op[i];
        bool moves = op_row(o->kind)->moves;

        if (op_row(o->kind)->subject != OF_VM || strcmp(o->subject, vm->name) != 0) {
            continue;
        }
        if (o->state >= OPS_DONE && s->time_ms - o->ended_ms > JUST_MS) {
            return NULL;
        }
        if ((moves || o->kind == OP_START) && (o->tried & NODE_BIT(node)) != 0 &&
            !is_failed_leave(vm, o, node)) {
            return o;
        }
        if ((o->state <= OPS_DONE && o->to == node) || (o->state == OPS_DONE && moves && o->from == node)) {
            return NULL;
        }
    }
    return NULL;
}

/* An operation keeps the reason of its last failure, which names the node; the history has all. What fails
 * between two nodes may be the other one's fault. */
static void explain_failure(struct buf *b, const struct state *s, const struct node *n, const struct op *o)
{
    const struct node *from = state_node(s, o->from);
    char where[NAME_SIZE + 16], between[2 * NAME_SIZE + 32];
    const char *why;

    (void)snprintf(where, sizeof where, "node '%s': ", n->name);
    (void)snprintf(between, sizeof between, "from node '%s' to %s", from != NULL ? from->name : "", where);
    why = strstr(o->error, between);
    if (why != NULL) {
        line(b, "  %s: its way there from node '%s' has just failed: %s", n->name, from->name,
             why + strlen(between));
        return;
    }
    why = strstr(o->error, where);
    if (why != NULL) {
        line(b, "  %s: it has just failed there: %s", n->name, why + strlen(where));
    } else {
        line(b, "  %s: it has just failed there; clusterctl events --vm %s says why", n->name, o->subject);
    }
}

static void explain_place(struct buf *b, const struct decide *d, const struct vm *vm, const struct node *n)
{
    const struct place p = {.need_room = true};
    const struct op *failed = failed_there(d->s, vm, n->id);
    char why[TEXT_SIZE];
    bool soon = false;

    if (place_fits(d, vm, n->id, &p, &soon, why) && failed != NULL) {
        explain_failure(b, d->s, n, failed);
    } else {
        line(b, "  %s: %s%s", n->name, why,
             n->unsteady ? "; only if no other node can take it: it was lost again and again" : "");
    }
}

/* H1 */
static void explain_away(struct buf *b, const struct vm *vm)
{
    if (vm->abroad == ABROAD_GOES || vm->abroad == ABROAD_GONE) {
        line(b, "it may be at '%s': %s", vm->abroad_uri, vm->abroad_text);
        line(b,
             "  if that host never answers, you decide: clusterctl vm reclaim %s says that it does not run "
             "there, "
             "clusterctl vm remove %s that it is that host's",
             vm->name, vm->name);
    }
}

static void explain_replica(struct buf *b, const struct vm *vm)
{
    const struct vm_replica *r = vm->replica;

    if (r != NULL && r->taken_over) {
        line(b, "H2: site '%s' has taken it over; if it does not run there: clusterctl %s --force %s",
             r->site, vm->claims == 0 ? "vm start" : "replica remove", vm->name);
    } else if (vm_goes_to_site(vm)) {
        line(b, "H1: site '%s' is taking it over, so it starts nowhere here before that is called off there",
             r->site);
        line(b,
             "  if that site never answers, you decide: clusterctl vm start --force %s says that it does not "
             "run there, and never will",
             vm->name);
    } else if (r != NULL) {
        line(b, "replicated to site '%s': %s%s%s", r->site,
             r->paused ? "paused" : replica_health_key(r->health), r->text[0] != '\0' ? ": " : "", r->text);
    }
}

int core_explain_vm(const struct state *s, const struct world *w, const char *name, struct buf *out)
{
    const struct vm *vm = state_vm(s, name);
    char remedy[TEXT_SIZE];
    struct decide d;

    if (vm == NULL) {
        return RC_NOT_FOUND;
    }
    decide_init(&d, s, w, NULL);
    d.all = true;
    line(out, "VM '%s' is %s, wanted %s, owner %s, priority %s", vm->name, vm_state_key(s, vm),
         vm_wanted_key(vm->wanted), decide_node_name(&d, vm->owner),
         priority_key((enum priority)vm->set.priority));
    explain_claims(out, &d, vm);
    explain_op(out, &d, vm);
    explain_notes(out, vm);
    explain_away(out, vm);
    explain_replica(out, vm);
    explain_rules(out, &d, vm);
    explain_host(out, vm);
    place_plan(&d, s->vm, s->vms);
    drain_remedy(&d, vm, remedy);
    if (vm->ahead_of != NULL) {
        line(out, "starts with priority %s, for VM '%s' starts after it",
             priority_key((enum priority)order_priority(vm)), vm->ahead_of->name);
    }
    decide_vm(&d, vm);
    if (d.note[0] != '\0') {
        line(out, "waits: %s", d.note);
    }
    if (remedy[0] != '\0') {
        line(out, "hint: %s", remedy);
    }
    if (vm->error[0] != '\0') {
        line(out, "last error: %s", vm->error);
    }
    if (vm->home != 0) {
        line(out, "home: node '%s' (a drain took it from there)", decide_node_name(&d, vm->home));
    }
    line(out, "nodes:");
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].id == 0) {
            continue;
        }
        if (vm_claim(vm, id) != NULL && vm_where(s, vm) == id) {
            line(out, "  %s: it %s here", s->node[id].name,
                 vm_claim(vm, id)->obs == OBS_UNKNOWN || node_may_come(s, &s->node[id]) ? "may be" : "is");
        } else {
            explain_place(out, &d, vm, &s->node[id]);
        }
    }
    decide_fini(&d);
    return 0;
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

const char *core_remedy_of(struct waits *r, const struct vm *vm)
{
    if (r == NULL) {
        return "";
    }
    drain_remedy(&r->round, vm, r->remedy);
    return r->remedy;
}

/* N5 */
static void explain_fences(const struct state *s, const struct node *n, struct buf *out)
{
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < s->fences; i++) {
        const struct fence_device *f = s->fence[i];

        if ((fence_unverified(s, f) & NODE_BIT(n->id)) != 0) {
            line(out, "fencing: %s (N5)",
                 fence_why_unverified(f, (f->refuted & NODE_BIT(n->id)) != 0, n->name, why));
        }
    }
}

int core_explain_node(const struct state *s, const struct world *w, const char *name, struct buf *out)
{
    const struct node *n = state_node_by_name(s, name);
    const char *ails = n != NULL ? core_ailment(w, n->id) : NULL;
    char parts[TEXT_SIZE];
    struct decide d;

    if (n == NULL) {
        return RC_NOT_FOUND;
    }
    decide_init(&d, s, w, NULL);
    d.all = true;
    line(out, "node '%s' (id %u) is %s, %s; clusterd %s, corosync %s", n->name, n->id, node_state_key(s, n),
         node_mode_key(n->mode), (w->present & NODE_BIT(n->id)) != 0 ? "there" : "not there",
         (w->ring & NODE_BIT(n->id)) != 0 ? "in the ring" : "not in the ring");
    if (n->unlisted) {
        line(out, "its corosync.conf does not name the node that is being added yet");
    }
    line(out, "memory: %llu of %llu MiB are spoken for", (unsigned long long)s->used.mib[n->id],
         (unsigned long long)node_memory_mib(s, n));
    if (node_vcpus(s, n) != UINT32_MAX) {
        line(out, "CPUs: %u of %u vCPUs are spoken for (%u CPUs, cpu_overcommit_percent=%u)",
             s->used.cpus[n->id], node_vcpus(s, n), n->cpus, s->opt.cpu_overcommit_percent);
    }
    if (n->armed_ms != 0 && n->state != NODE_UNCLEAN) {
        core_takeover_parts(s, n, parts, sizeof parts);
        line(out, "watchdog: were it lost, its VMs would start elsewhere after %.1f s without a fence (%s)",
             core_takeover_ms(s, n) / 1e3, parts);
    }
    explain_fences(s, n, out);
    if (ails != NULL) {
        line(out, "ails: %s; it gets no VMs, and nothing waits for its word", ails);
    }
    if (n->no_live) {
        line(
            out,
            "live migration is switched off: no VM leaves it live, and none comes so; clusterctl node set %s "
            "migration=auto allows it",
            n->name);
    }
    if (n->certificate[0] != '\0') {
        line(out, "certificates: %s", n->certificate);
    }
    if (s->opt.migrations_per_node == MOVES_AUTO) {
        line(out, "migrations_per_node=auto: %u at once%s", moves_at_once(s, n->id),
             n->pace.line_kib_s != 0 ? ", by what its moves have shown"
                                     : ", for none has shown yet what its line bears");
    }
    if (n->home_later) {
        line(out, "the VMs that a drain took from it come home in the quiet hours");
    }
    if (n->unsteady) {
        line(out,
             "unsteady: it was lost %u times within %u s, and gets no VMs that other nodes can take; "
             "clusterctl node resume %s ends that",
             losses_of(s, n), s->opt.unsteady_window_ms / 1000, n->name);
    }
    place_plan(&d, s->vm, s->vms);
    decide_node(&d, n);
    if (d.note[0] != '\0') {
        line(out, "waits: %s", d.note);
    }
    if (n->error[0] != '\0') {
        line(out, "last error: %s", n->error);
    }
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm->owner != n->id && vm_claim(vm, n->id) == NULL) {
            continue;
        }
        d.note[0] = '\0';
        decide_vm(&d, vm);
        line(out, "VM '%s': %s, wanted %s%s%s", vm->name, vm_state_key(s, vm), vm_wanted_key(vm->wanted),
             d.note[0] ? "; waits: " : "", d.note);
    }
    decide_fini(&d);
    return 0;
}
