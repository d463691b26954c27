#include "shell/runs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/copy.h"
#include "core/images.h"
#include "core/network.h"
#include "shell/agent_output.h"

struct run *run_new(struct runs *rs, enum run_purpose purpose)
{
    struct run *r = calloc(1, sizeof *r);

    if (r == NULL) {
        base_fail(rs->base, "out of memory");
        return NULL;
    }
    r->purpose = purpose;
    r->index = rs->replica->applied;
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
        /* C3: it worked on the VM while the inventory looked; what that saw of it may be older. */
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

struct run *run_of_vm(const struct runs *rs, const char *uuid)
{
    for (struct run *r = rs->first; r != NULL; r = r->next) {
        if (r->uuid[0] != '\0' && strcmp(r->uuid, uuid) == 0) {
            return r;
        }
    }
    return NULL;
}

bool runs_touch(const struct runs *rs, const char *uuid)
{
    for (unsigned i = 0; i < rs->touches && i < TOUCHED_MAX; i++) {
        if (strcmp(rs->touched[i], uuid) == 0) {
            return true;
        }
    }
    return rs->touches > TOUCHED_MAX || run_of_vm(rs, uuid) != NULL;
}

void run_cancel(struct runs *rs, struct run *r)
{
    r->cancelled = true;
    rs->base->p.run.cancel(rs->base->p.run.ctx, r->id);
}

void runs_cancel(struct runs *rs, enum run_purpose purpose)
{
    for (struct run *r = rs->first; r != NULL; r = r->next) {
        if (r->purpose == purpose && !r->cancelled) {
            run_cancel(rs, r);
        }
    }
}

bool runs_has(const struct runs *rs, enum run_purpose purpose)
{
    const struct run *r = rs->first;

    while (r != NULL && r->purpose != purpose) {
        r = r->next;
    }
    return r != NULL;
}

/* ---- starting ---- */

int run_program(struct runs *rs, struct run *r, struct run_spec *spec, struct event *param)
{
    int rc;

    spec->id = r->id = ++rs->last_id;
    base_put(rs->base, param, "CRM_meta_timeout", "%u", spec->timeout_ms);
    spec->param = param->kv;
    spec->params = param->kvs;
    rc = rs->base->failed ? RC_NO_MEMORY : rs->base->p.run.run(rs->base->p.run.ctx, spec);
    event_fini(param);
    return rc;
}

int run_agent(struct runs *rs, struct run *r, struct run_spec *spec, struct event *param)
{
    base_put(rs->base, param, "hypervisor", "%s", rs->base->cfg.hypervisor);
    base_put(rs->base, param, "lock_dir", "%s", rs->base->cfg.agent_lock_dir);
    base_put(rs->base, param, "volume_dir", "%s", rs->base->cfg.volume_dir);
    return run_program(rs, r, spec, param);
}

void run_whole(struct runs *rs, struct run *r, const struct vm *vm, struct run_spec *spec,
               struct event *param)
{
    if (rs->replica->st->level >= 3) {
        base_put(rs->base, param, "whole", "1");
    }
    if (vm->set.host_cache != 0) {
        base_put(rs->base, param, "host_cache", "1");
    }
    if (vm->next != NULL && vm->next->after == AFTER_NOTHING) { /* else it is being installed */
        spec->next_xml = vm->next->xml;
        r->next_hash = vm->next->xml_hash;
    }
}

/* The files that the job moves or deletes, a path a line. False: it is about none. */
static bool list_paths(const struct runs *rs, const struct run *r, const struct vm *vm, struct buf *b)
{
    if (r->purpose != RUN_JOB || vm->copy == NULL ||
        ((r->job.flags & EVF_FOLLOWS) == 0 && r->job.kind != JOB_MIRROR && r->job.kind != JOB_SETTLE &&
         r->job.kind != JOB_COPY && r->job.kind != JOB_DELETE && r->job.kind != JOB_MAKE_DISKS)) {
        return false;
    }
    if (r->job.kind == JOB_DELETE) {
        (void)copy_waste(rs->replica->st, vm, b);
    } else {
        copy_list(vm->copy, r->job.kind, b);
    }
    buf_u8(b, 0);
    return true;
}

/* D10, D11: what the agent checks before a start or a stop. False: the job has nothing to do with that. */
static bool list_images(struct runs *rs, const struct run *r, const struct vm *vm, struct buf *b,
                        struct event *param)
{
    const struct state *st = rs->replica->st;
    const struct op *o = state_op(st, r->job.op);
    uint32_t self = rs->base->cfg.self;
    bool starts =
        r->job.kind == JOB_START || (r->job.kind == JOB_RESTORE && o != NULL && o->kind == OP_START);
    bool asked = o != NULL && !o->recovery && o->parent == 0;
    bool stops = (r->job.kind == JOB_STOP || r->job.kind == JOB_SAVE) && vm->claims > 0 &&
                 vm->claim[0].node == self && !vm->claim[0].half &&
                 (vm_volumes_online(st, vm) & NODE_BIT(self)) != 0;

    if (r->purpose != RUN_JOB || st->level < IMAGES_LEVEL || (!starts && !stops)) {
        return false;
    }
    images_list_record(vm, b);
    if (starts) {
        images_list_others(st, vm, self, asked, b);
        base_put(rs->base, param, "image_check", "%s",
                 o != NULL && o->kind == OP_START && (o->phase & START_CONFIRMED) != 0 ? "confirmed"
                 : vm->images.record == NULL                                           ? "first"
                                                                                       : "start");
        base_put(rs->base, param, "images_sealed", "%d", vm->images.sealed && vm->images.launches == 1);
    } else if (images_job_is_guarded(st, vm, r->job.kind, self)) {
        base_put(rs->base, param, "image_check", "guard");
    }
    return starts || vm->images.learned;
}

/* ---- networks ---- */

#define WAYS_SIZE (NETWORKS_KEPT * (NAME_SIZE + SUBNET_ADDRESS + 16))

/* By which networks the memory of a migration's VM may go, and how fast. False: its agent knows that. */
static bool list_ways(const struct runs *rs, struct run *r, char out[WAYS_SIZE])
{
    struct hash now;

    network_list_ways(rs->replica->st, &r->job, out, WAYS_SIZE);
    now = hash_bytes((struct hash){0, 0}, out, strlen(out));
    if (out[0] == '\0' || memcmp(&now, &r->ways, sizeof now) == 0) {
        return false;
    }
    r->ways = now;
    return true;
}

static void put_networks(struct runs *rs, struct run *r, struct event *param)
{
    unsigned own = network_own_limit(rs->replica->st, &r->job);
    char ways[WAYS_SIZE];

    if (list_ways(rs, r, ways)) {
        base_put(rs->base, param, "migration_networks", "%s", ways);
    }
    if (own != 0) {
        base_put(rs->base, param, "migrate_bandwidth", "%u", own);
    }
}

void runs_share(struct runs *rs)
{
    char ways[WAYS_SIZE];

    for (struct run *r = rs->first; r != NULL; r = r->next) {
        if (r->purpose == RUN_JOB && r->job.kind == JOB_MIGRATE && !r->cancelled &&
            rs->base->p.run.tell != NULL && state_job(rs->replica->st, r->job.id) != NULL &&
            list_ways(rs, r, ways)) {
            rs->base->p.run.tell(rs->base->p.run.ctx, r->id, ways);
        }
    }
}

/* ---- agents ---- */

int run_vm_agent(struct runs *rs, struct run *r, const struct vm *vm, const char *action, uint32_t timeout_ms,
                 struct event *param)
{
    struct buf paths = BUF_INIT, images = BUF_INIT;
    int rc;
    struct run_spec spec = {.agent = "VirtualMachine", .action = action, .timeout_ms = timeout_ms};

    /* S2: a kill waits for no agent that it is to overrule; the VM's lock keeps them apart, and it knows how
     * to do without. */
    spec.serial = r->force ? NULL : vm->uuid;
    r->xml_hash = vm->xml_hash;
    /* A guest stands still until it is resumed. */
    spec.urgent = r->force || (r->purpose == RUN_JOB && r->job.kind == JOB_RESUME);
    spec.xml_uuid = vm->uuid;
    spec.xml = vm->xml;
    snprintf(r->uuid, sizeof r->uuid, "%s", vm->uuid);
    base_put(rs->base, param, "uuid", "%s", vm->uuid);
    if (r->purpose == RUN_JOB && r->job.kind == JOB_MIGRATE) {
        put_networks(rs, r, param);
        spec.is_told = true;
    }
    run_whole(rs, r, vm, &spec, param); /* for one that ends it: how it was when it ended */
    if (list_paths(rs, r, vm, &paths)) {
        spec.paths = paths.failed ? NULL : (const char *)paths.data;
    }
    if (list_images(rs, r, vm, &images, param)) {
        spec.images = image_list_text(&images);
    }
    if (paths.failed || images.failed) {
        event_fini(param);
    }
    rc = paths.failed || images.failed ? RC_NO_MEMORY : run_agent(rs, r, &spec, param);
    buf_fini(&images);
    buf_fini(&paths);
    return rc;
}

void run_vm_look(struct runs *rs, struct run *r, const struct vm *vm, struct run_spec *spec,
                 struct event *param)
{
    r->xml_hash = vm->xml_hash;
    snprintf(r->job.subject, sizeof r->job.subject, "%s", vm->name);
    spec->xml_uuid = vm->uuid;
    spec->xml = vm->xml;
    base_put(rs->base, param, "uuid", "%s", vm->uuid);
    if (run_agent(rs, r, spec, param) != 0) {
        run_free(rs, r);
    }
}

int run_volume_agent(struct runs *rs, struct run *r, const struct volume *v, const char *action,
                     uint32_t timeout_ms, struct event *param)
{
    struct run_spec spec = {.agent = "SharedVolume", .action = action, .timeout_ms = timeout_ms};

    /* Starts wait for `verify`, so it must not queue behind a lock test. */
    spec.serial = r->purpose == RUN_VERIFY ? NULL : v->path;
    base_put(rs->base, param, "name", "%s", v->name);
    base_put(rs->base, param, "path", "%s", v->path);
    base_put(rs->base, param, "type", "%s", v->type);
    if (v->secret[0] != '\0') {
        base_put(rs->base, param, "secret", "%s", v->secret);
    }
    if (volume_is_exclusive(v)) {
        base_put(rs->base, param, "agents", "%s", v->agents);
        if (event_get(param, "source") == NULL) {
            base_put(rs->base, param, "source", "%s", v->source);
        }
    }
    base_put(rs->base, param, "node", "%s", rs->base->cfg.name);
    return run_program(rs, r, &spec, param);
}

/* ---- results ---- */

void run_keep_output(struct runs *rs, struct run *r, const struct run_result *res)
{
    /* The rest is for people who run the agent by hand. */
    static const char *const keys[] = {"size_bytes", "free_bytes", "lock",     "conflict",  "begun",
                                       "switched",   "left",       "copied",   "stays",     "there",
                                       "host",       "abroad",     "settled",  "luns",      "dead",
                                       "network",    "passed",     "migrated", "tried",     "saved",
                                       "restored",   "different",  "owner",    "has_nonce", "storage_id"};
    static const char behind[] = "behind: "; /* one for each file */
    const char *at = res->output, *line;
    char value[TEXT_SIZE];
    size_t len;

    while ((line = output_line(&at, &len)) != NULL) {
        if (len > sizeof behind - 1 && strncmp(line, behind, sizeof behind - 1) == 0) {
            base_put(rs->base, &r->result, "behind", "%.*s", (int)(len - (sizeof behind - 1)),
                     line + sizeof behind - 1);
        }
    }
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (output_value(res->output, keys[i], value, sizeof value)) {
            base_put(rs->base, &r->result, keys[i], "%s", value);
        }
    }
}
