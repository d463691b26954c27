#include "shell/run/runs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shell/run/agent_output.h"

struct run *run_new(struct runs *rs, enum run_purpose purpose)
{
    struct run *r = calloc(1, sizeof *r);

    if (r == NULL) {
        base_fail_fatally(rs->base, "out of memory");
        return NULL;
    }
    r->purpose = purpose;
    r->created_ms = rs->base->now;
    r->index = rs->local->applied;
    event_init(&r->result, EV_JOB_RESULT);
    r->next = rs->first;
    rs->first = r;
    return r;
}

void run_free(struct runs *rs, struct run *r)
{
    for (struct run **at = &rs->first; *at != NULL; at = &(*at)->next) {
        if (*at == r) {
            *at = r->next;
            break;
        }
    }
    if (r->uuid[0] != '\0' && rs->inventory) {
        /* This run finished during an inventory, which might therefore show an older state for its VM
         * (C3). */
        if (rs->touches < TOUCHED_MAX) {
            snprintf(rs->touched[rs->touches], sizeof rs->touched[0], "%s", r->uuid);
        }
        rs->touches++;
    }
    event_fini(&r->result);
    free(r);
}

void runs_fini(struct runs *rs)
{
    while (rs->first != NULL) {
        run_free(rs, rs->first);
    }
}

struct run *run_find(const struct runs *rs, uint64_t id)
{
    struct run *r = rs->first;

    while (r != NULL && r->id != id) {
        r = r->next;
    }
    return r;
}

struct run *run_find_by_vm_uuid(const struct runs *rs, const char *uuid)
{
    for (struct run *r = rs->first; r != NULL; r = r->next) {
        if (r->uuid[0] != '\0' && strcmp(r->uuid, uuid) == 0) {
            return r;
        }
    }
    return NULL;
}

bool runs_might_have_changed_vm(const struct runs *rs, const char *uuid)
{
    for (unsigned i = 0; i < rs->touches && i < TOUCHED_MAX; i++) {
        if (strcmp(rs->touched[i], uuid) == 0) {
            return true;
        }
    }
    return rs->touches > TOUCHED_MAX || run_find_by_vm_uuid(rs, uuid) != NULL;
}

void run_cancel(struct runs *rs, struct run *r)
{
    r->cancelled = true;
    rs->base->p.run.cancel(rs->base->p.run.ctx, r->id);
}

void runs_cancel_by_purpose(struct runs *rs, enum run_purpose purpose)
{
    for (struct run *r = rs->first; r != NULL; r = r->next) {
        if (r->purpose == purpose && !r->cancelled) {
            run_cancel(rs, r);
        }
    }
}

bool runs_any_with_purpose(const struct runs *rs, enum run_purpose purpose)
{
    const struct run *r = rs->first;

    while (r != NULL && r->purpose != purpose) {
        r = r->next;
    }
    return r != NULL;
}

/* ---- starting ---- */

int run_program(struct runs *rs, struct run *r, struct run_spec *spec, struct params *param)
{
    int rc;

    spec->id = r->id = ++rs->last_id;
    params_put(param, META_PARAM(timeout), "%u", spec->timeout_ms);
    if (param->failed) {
        base_fail_fatally(rs->base, "out of memory");
    }
    base_log(rs->base, LOG_L_DEBUG, "running agent %s, action %s", spec->agent, spec->action);
    spec->param = param->kv;
    spec->params = param->n;
    rc = rs->base->failed ? RC_NO_MEMORY : rs->base->p.run.run(rs->base->p.run.ctx, spec);
    params_fini(param);
    return rc;
}

static int run_with_host_params(struct runs *rs, struct run *r, struct run_spec *spec, struct params *param)
{
    params_put(param, VM_PARAM(hypervisor), "%s", rs->base->cfg.hypervisor);
    params_put(param, VM_PARAM(lock_dir), "%s", rs->base->cfg.agent_lock_dir);
    params_put(param, VM_PARAM(volume_dir), "%s", rs->base->cfg.volume_dir);
    return run_program(rs, r, spec, param);
}

int run_agent(struct runs *rs, struct run *r, struct run_spec *spec, struct params *param)
{
    spec->is_probe = true;
    return run_with_host_params(rs, r, spec, param);
}

const struct vm_next *run_get_pending_vm_edit(const struct vm *vm)
{
    return vm->next != NULL && vm->next->after == AFTER_NOTHING ? vm->next : NULL;
}

void run_put_xml_comparison_params(struct run *r, const struct vm *vm, struct run_spec *spec,
                                   struct params *param)
{
    params_put(param, VM_PARAM(whole), "1");
    /* For a VM that was added while it ran, addresses would count as a difference from the given XML. */
    if (!vm->found) {
        params_put(param, VM_PARAM(store_addresses), "1");
    }
    if (vm->set.host_cache != 0) {
        params_put(param, VM_PARAM(host_cache), "1");
    }
    if (vm->shared != 0 || (vm->next != NULL && vm->next->shared != 0)) {
        params_put(param, VM_PARAM(shared_disks), "1"); /* see core/guest/shared_disk.c (S8) */
    }
    if (run_get_pending_vm_edit(vm) != NULL) {
        spec->next_xml = vm->next->xml;
        r->next_hash = vm->next->xml_hash;
    }
}

int run_vm_agent_with_spec(struct runs *rs, struct run *r, const struct vm *vm, struct run_spec *spec,
                           struct params *param)
{
    spec->agent = "VirtualMachine";
    /* Agents for one VM run one after another, but a forced stop must not wait for the agent that it
     * overrides (S2). The VM's lock file keeps the two apart, and the forced stop can proceed without that
     * lock. */
    spec->serial = r->force ? NULL : vm->uuid;
    spec->urgent = spec->urgent || r->force;
    spec->xml_uuid = vm->uuid;
    spec->xml = vm->xml;
    r->xml_hash = vm->xml_hash;
    snprintf(r->uuid, sizeof r->uuid, "%s", vm->uuid);
    params_put(param, VM_PARAM(uuid), "%s", vm->uuid);
    /* An action that stops the VM reports its final definition. */
    run_put_xml_comparison_params(r, vm, spec, param);
    spec->is_probe = strcmp(spec->action, "monitor") == 0;
    return run_with_host_params(rs, r, spec, param);
}

int run_vm_agent(struct runs *rs, struct run *r, const struct vm *vm, const char *action, uint32_t timeout_ms,
                 struct params *param)
{
    struct run_spec spec = {.action = action, .timeout_ms = timeout_ms};

    return run_vm_agent_with_spec(rs, r, vm, &spec, param);
}

void run_read_only_vm_agent(struct runs *rs, struct run *r, const struct vm *vm, struct run_spec *spec,
                            struct params *param)
{
    r->xml_hash = vm->xml_hash;
    snprintf(r->job.subject, sizeof r->job.subject, "%s", vm->name);
    spec->xml_uuid = vm->uuid;
    spec->xml = vm->xml;
    params_put(param, VM_PARAM(uuid), "%s", vm->uuid);
    if (run_agent(rs, r, spec, param) != 0) {
        run_free(rs, r);
    }
}

void run_put_volume_secrets(struct params *param, const struct state *st,
                            bool (*is_needed)(const void *ctx, const struct volume *v), const void *ctx)
{
    char secrets[EVENT_VALUE_MAX];
    size_t len = 0;

    for (unsigned i = 0; i < st->volumes; i++) {
        const struct volume *v = st->volume[i];

        if (v->secret[0] != '\0' && (is_needed == NULL || is_needed(ctx, v)) &&
            len + strlen(v->source) + sizeof v->secret + 2 < sizeof secrets) {
            len += (size_t)snprintf(secrets + len, sizeof secrets - len, "%s%s=%s", len > 0 ? " " : "",
                                    v->source, v->secret);
        }
    }
    if (len > 0) {
        params_put(param, VM_PARAM(secrets), "%s", secrets);
    }
}

int run_volume_agent(struct runs *rs, struct run *r, const struct volume *v, const char *action,
                     uint32_t timeout_ms, struct params *param)
{
    struct run_spec spec = {.agent = "SharedVolume", .action = action, .timeout_ms = timeout_ms};

    /* Agents for one volume run one after another, except for `verify`: VM starts wait for it, so it must
     * not be delayed by a test of the volume's file locks. */
    spec.serial = r->purpose == RUN_VERIFY ? NULL : v->path;
    params_put(param, VOLUME_PARAM(name), "%s", v->name);
    params_put(param, VOLUME_PARAM(path), "%s", v->path);
    params_put(param, VOLUME_PARAM(type), "%s", v->type);
    if (v->secret[0] != '\0') {
        params_put(param, VOLUME_PARAM(secret), "%s", v->secret);
    }
    if (volume_is_exclusive(v)) {
        params_put(param, VOLUME_PARAM(agents), "%s", v->agents);
        if (!params_has(param, VOLUME_PARAM(source))) {
            params_put(param, VOLUME_PARAM(source), "%s", v->source);
        }
    }
    params_put(param, VOLUME_PARAM(node), "%s", rs->base->cfg.name);
    return run_program(rs, r, &spec, param);
}

/* ---- results ---- */

void run_copy_output_to_result_event(struct runs *rs, struct run *r, const struct run_result *res)
{
    if (output_copy(res->output, TO_JOB, rs->local->st->level, &r->result) != 0) {
        base_fail_fatally(rs->base, "out of memory");
    }
}
