#include "shell/vm/guest_failures.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/guest/crash.h"

struct failing_guest {
    char uuid[40];
    bool unreported;
    unsigned kind, count; /* the last unreported failure, and the number of them */
    uint64_t index;       /* the last entry that was applied at that time */
    unsigned reports;     /* in this series */
    uint64_t reported_ms;
};

static struct failing_guest *find_or_add_guest(struct guest_failures *f, const char *uuid)
{
    struct failing_guest *more;

    for (unsigned i = 0; i < f->n; i++) {
        if (strcmp(f->guest[i].uuid, uuid) == 0) {
            return &f->guest[i];
        }
    }
    more = realloc(f->guest, (f->n + 1) * sizeof *more);
    if (more == NULL) {
        return NULL;
    }
    f->guest = more;
    more[f->n] = (struct failing_guest){.count = 0};
    text_copy(more[f->n].uuid, sizeof more->uuid, uuid);
    return &more[f->n++];
}

void guest_failures_add_line(struct guest_failures *f, const char *line)
{
    const struct local_state *local = f->proposals->local;
    struct failing_guest *g;
    unsigned kind, count;
    char uuid[40];

    if (sscanf(line, GUEST_FAILURE_LINE, uuid, &kind, &count) != 3 || kind >= GUEST_FAILURES ||
        local->st->level < GUEST_FAILURE_LEVEL || state_vm_by_uuid(local->st, uuid) == NULL) {
        return;
    }
    g = find_or_add_guest(f, uuid);
    if (g != NULL) {
        g->unreported = true;
        g->kind = kind;
        g->count += count;
        g->index = local->applied;
    }
}

/* Returns when the guest's failures are reported or, if it has none, when its series ends. A report that
 * causes a reset is never delayed, because restart_limit bounds those. */
static uint64_t due_ms(const struct guest_failures *f, const struct failing_guest *g)
{
    const struct vm *vm = state_vm_by_uuid(f->proposals->local->st, g->uuid);

    if (!g->unreported) {
        return g->reported_ms + GUEST_FAILURE_SERIES_MS;
    }
    if (vm == NULL || g->reports < GUEST_FAILURE_PROMPT_REPORTS ||
        (guest_failure_outcome(g->kind) == GUEST_NEEDS_RESET && !guest_failure_needs_reset(vm))) {
        return 0;
    }
    return g->reported_ms + GUEST_FAILURE_REPORT_MS;
}

static void report_failures(struct guest_failures *f, struct failing_guest *g, const struct vm *vm)
{
    struct base *base = f->proposals->base;
    struct event e;

    event_init(&e, EV_GUEST_FAILURE);
    e.node = base->cfg.self;
    e.index = g->index;
    e.num = g->kind;
    text_copy(e.subject, sizeof e.subject, vm->name);
    base_add_event_field(base, &e, "count", "%u", g->count);
    if (propose_event(f->proposals, &e, 0) != 0) {
        base_fail_fatally(base, "cannot report to the cluster that the guest of VM '%s' has failed",
                          vm->name);
    }
    event_fini(&e);
    g->unreported = false;
    g->count = 0;
    g->reports++;
    g->reported_ms = base->now;
}

static uint64_t guest_failures_next_ms(const void *module)
{
    const struct guest_failures *f = module;
    uint64_t next = NEVER;

    for (unsigned i = 0; i < f->n && !proposal_waits(f->proposals, EV_GUEST_FAILURE); i++) {
        uint64_t due = due_ms(f, &f->guest[i]);

        next = MIN(next, due);
    }
    return next;
}

static void report_due_failures(void *module)
{
    struct guest_failures *f = module;
    uint64_t now = f->proposals->base->now;

    if (now < guest_failures_next_ms(f)) {
        return;
    }
    for (unsigned i = f->n; i-- > 0;) {
        struct failing_guest *g = &f->guest[i];
        const struct vm *vm = state_vm_by_uuid(f->proposals->local->st, g->uuid);

        if (now < due_ms(f, g)) {
            continue;
        }
        if (g->unreported && vm != NULL) {
            report_failures(f, g, vm);
        } else {
            *g = f->guest[--f->n];
        }
    }
}

static void guest_failures_fini(void *module)
{
    free(((struct guest_failures *)module)->guest);
}

const struct probe guest_failures_probe = {
    .consider = report_due_failures,
    .next_ms = guest_failures_next_ms,
    .fini = guest_failures_fini,
};
