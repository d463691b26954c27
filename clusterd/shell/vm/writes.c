#include "shell/vm/writes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void writes_fini(struct writes *w)
{
    noted_fini(&w->synced);
}

bool writes_are_unflushed(const struct writes *w, const struct vm *vm)
{
    const struct claim *c = vm_claim(vm, w->base->cfg.self);

    return c != NULL && (vm_uses_page_cache(vm) || c->unflushed) &&
           noted_get_vm_value(&w->synced, vm->uuid) != c->index;
}

int writes_run_flush_agent(struct writes *w, struct run *r, const struct vm *vm)
{
    struct params param = {0};

    r->index = w->local->applied;
    return run_vm_agent(w->runs, r, vm, "sync", AGENT_LOOK_MS, &param);
}

void writes_start_flush_if_vm_has_no_agent(struct writes *w, const struct vm *vm)
{
    struct run *r;

    if (run_find_by_vm_uuid(w->runs, vm->uuid) != NULL) {
        return;
    }
    r = run_new(w->runs, RUN_SYNC);
    if (r != NULL && writes_run_flush_agent(w, r, vm) != 0) {
        run_free(w->runs, r);
    }
}

bool writes_handle_flush_result(struct writes *w, const struct run *r, const struct run_result *res)
{
    const struct vm *vm = state_vm_by_uuid(w->local->st, r->uuid);
    const struct claim *c = vm != NULL ? vm_claim(vm, w->base->cfg.self) : NULL;

    if (!res->started || res->timed_out || res->code != 0) {
        base_log(w->base, LOG_L_ERROR,
                 "VM %s has stopped on this node, but cannot start on any node until its cached writes are "
                 "flushed to its volumes: %s (C4)",
                 r->uuid, res->reason);
        return false;
    }
    base_log(w->base, LOG_L_INFO, "flushed the cached writes of VM %s from this host to its volumes",
             r->uuid);
    if (c != NULL) {
        noted_set_vm_value(&w->synced, r->uuid, c->index);
    }
    return true;
}

void writes_forget_flush_of_vm(struct writes *w, const char *uuid)
{
    noted_remove_vm(&w->synced, uuid);
}
