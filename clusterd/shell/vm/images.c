#include "shell/vm/images.h"

#include <stdio.h>
#include <string.h>

#include "core/vm/images.h"
#include "core/state_edit.h"
#include "shell/run/agent_output.h"

#define WATCH_MS           15000 /* interval to find a lost image within a minute, despite a timeout (D11) */
#define AGENT_MS           20000
#define SOON_MS            200
#define EXAMINE_AGENTS_MAX 2
#define NO_VM              "00000000-0000-0000-0000-000000000000"
/* In `examined`: retry the VM at the next periodic check; real hashes there are odd. */
#define IMAGES_RETRY 2
/* Likewise: a disk of another VM is an overlay of one of this VM's disks. */
#define IMAGES_HAS_OVERLAY 4
/* Likewise: the run that compares the VM with its definition examines its images too. */
#define IMAGES_IN_COMPARISON 6

static void images_fini(void *module)
{
    struct image_watch *im = module;

    noted_fini(&im->examined);
}

static void schedule_image_check_soon(struct image_watch *im)
{
    if (im->look_ms > im->base->now + SOON_MS) {
        im->look_ms = im->base->now + SOON_MS;
    }
}

/* ---- selecting VMs ---- */

static bool vm_runs_on_this_node(const struct image_watch *im, const struct vm *vm)
{
    const struct claim *c = &vm->claim[0];

    return vm->claims == 1 && c->node == im->base->cfg.self && !c->half &&
           (c->obs == OBS_RUNNING || c->obs == OBS_PAUSED) &&
           (vm_nodes_with_volumes_online(im->local->st, vm) & NODE_BIT(c->node)) != 0;
}

/* Returns true if this node must record the final modification times of a VM's images, because the VM
 * stopped without a stop job and stays off. That is the task of the lowest-numbered node on which the VM's
 * volumes are online. */
static bool must_record_final_image_times(const struct image_watch *im, const struct vm *vm)
{
    node_set nodes;

    if (vm->claims != 0 || vm->op != 0 || vm->wanted == WANT_RUNNING || !vm->images.learned ||
        (vm->images.sealed && vm->images.launches == 0)) {
        return false;
    }
    nodes = vm_nodes_with_volumes_online(im->local->st, vm);
    return (nodes & (~nodes + 1)) == NODE_BIT(im->base->cfg.self);
}

/* Returns a value that changes whenever the VM's images must be examined again, or 0 if this node is not
 * responsible for examining them. */
static uint64_t hash_of_reasons_to_recheck_images(const struct image_watch *im, const struct vm *vm)
{
    uint64_t part[3] = {vm->xml_hash.lo, vm->images.changed, 0};

    if (vm_runs_on_this_node(im, vm)) {
        part[1] = vm->changed; /* a QEMU that exited on another node may have changed the files' owner */
        part[2] = noted_get_vm_value(&im->follow->settled, vm->uuid);
    } else if (!must_record_final_image_times(im, vm)) {
        return 0;
    }
    return hash_bytes((struct hash){0, 0}, part, sizeof part).lo | 1;
}

/* ---- running the agent ---- */

static unsigned count_running_image_agents(const struct image_watch *im, const char *vm_name_or_null)
{
    unsigned n = 0;

    for (const struct run *r = im->runs->first; r != NULL; r = r->next) {
        n += r->purpose == RUN_IMAGES &&
             (vm_name_or_null == NULL || strcmp(r->job.subject, vm_name_or_null) == 0);
    }
    return n;
}

/* `list` must live until the run has been started. */
static void put_image_check_params(struct image_watch *im, struct run *r, const struct vm *vm,
                                   struct run_spec *spec, struct buf *list, struct params *param)
{
    bool has_overlay = noted_get_vm_value(&im->examined, vm->uuid) == IMAGES_HAS_OVERLAY ||
                       vm->images.next_refusal[0] != '\0';

    images_list_recorded_files(vm, list);
    if (vm->claims != 0) {
        /* Results of any age suffice, unless this check must predict that of the next start. */
        other_disks_list(im->other_disks, vm, false, has_overlay ? im->local->applied : 0, r, list, param);
    }
    spec->images = image_list_text(list);
    params_put(param, VM_PARAM(image_check), "%s", vm->claims != 0 ? "running" : "stopped");
    if (list->failed) {
        base_fail_fatally(im->base, "out of memory");
    }
}

static void examine_vm_images(struct image_watch *im, const struct vm *vm)
{
    struct run_spec spec = {.agent = "VirtualMachine", .action = "images", .timeout_ms = AGENT_MS};
    struct run *r = run_new(im->runs, RUN_IMAGES);
    struct buf list = BUF_INIT;
    struct params param = {0};

    if (r == NULL) {
        return;
    }
    put_image_check_params(im, r, vm, &spec, &list, &param);
    run_read_only_vm_agent(im->runs, r, vm, &spec, &param);
    buf_fini(&list);
}

void images_add_check_to_comparison(struct image_watch *im, struct run *r, const struct vm *vm,
                                    struct run_spec *spec, struct buf *list, struct params *param)
{
    if (!vm_runs_on_this_node(im, vm) || vm->job != 0 || count_running_image_agents(im, vm->name) != 0) {
        return;
    }
    put_image_check_params(im, r, vm, spec, list, param);
    noted_set_vm_value(&im->examined, vm->uuid, IMAGES_IN_COMPARISON);
}

static void start_check_of_all_images(struct image_watch *im)
{
    struct run_spec spec = {
        .agent = "VirtualMachine", .action = "images", .timeout_ms = AGENT_MS, .xml_uuid = NO_VM};
    const struct state *st = im->local->st;
    struct buf list = BUF_INIT;
    struct params param = {0};
    struct run *r;
    unsigned n;
    struct vm *const *here = state_on(st, im->base->cfg.self, &n);

    for (unsigned i = 0; i < n; i++) {
        if (vm_runs_on_this_node(im, here[i]) && here[i]->images.learned) {
            image_list_add_path(&list, IMAGE_VM, here[i]->uuid);
            images_list_recorded_files(here[i], &list);
        }
    }
    spec.images = image_list_text(&list);
    if (spec.images[0] != '\0' && (r = run_new(im->runs, RUN_IMAGES)) != NULL) {
        params_put(&param, VM_PARAM(image_check), "watch");
        if (run_agent(im->runs, r, &spec, &param) != 0) {
            run_free(im->runs, r);
        }
    }
    buf_fini(&list);
}

/* The comparison of a VM that has just come here, or has changed, examines its images. It needs libvirt,
 * which may hang, so a VM waits for it only until the next periodic check. */
static bool awaits_comparison(const struct image_watch *im, const struct vm *vm)
{
    return vm->claims != 0 && vm->changed > im->watch_index && follow_comparison_is_pending(im->follow, vm);
}

/* Queuing a migration counts as a change of the VM, but touches none of its files. */
static bool is_only_queued_to_migrate(const struct image_watch *im, const struct vm *vm)
{
    const struct op *o = state_op(im->local->st, vm->op);

    return o != NULL && op_row(o->kind)->moves && o->state == OPS_QUEUED && o->tries == 0 &&
           noted_get_vm_value(&im->examined, vm->uuid) % 2 == 1;
}

static bool may_examine_now(const struct image_watch *im, const struct vm *vm)
{
    if (vm->job != 0 || awaits_comparison(im, vm) || is_only_queued_to_migrate(im, vm)) {
        return false;
    }
    return count_running_image_agents(im, vm->name) == 0 &&
           count_running_image_agents(im, NULL) - count_running_image_agents(im, "") < EXAMINE_AGENTS_MAX;
}

/* Starts agents for the VMs that are due. Returns true if this node is responsible for any VM. */
static bool start_due_image_checks(struct image_watch *im)
{
    const struct state *st = im->local->st;
    unsigned n, unsealed;
    struct vm *const *candidate = state_on(st, im->base->cfg.self, &n);
    bool any = false;

    (void)state_subset(st, VMS_UNSEALED, &unsealed);
    if (unsealed > 0) { /* rare: a stop job normally records the images' final file times */
        candidate = st->vm;
        n = st->vms;
    }
    for (unsigned i = im->examined.vms; i-- > 0;) {
        const struct vm *vm = state_vm_by_uuid(st, im->examined.vm[i].uuid);

        if (vm == NULL || hash_of_reasons_to_recheck_images(im, vm) == 0) {
            im->examined.vm[i] = im->examined.vm[--im->examined.vms];
        }
    }
    for (unsigned i = 0; i < n && !im->base->failed; i++) {
        const struct vm *vm = candidate[i];
        uint64_t now = hash_of_reasons_to_recheck_images(im, vm),
                 before = now != 0 ? noted_get_vm_value(&im->examined, vm->uuid) : 0;

        any = any || now != 0;
        if (now != before && before != IMAGES_RETRY && before != IMAGES_IN_COMPARISON &&
            may_examine_now(im, vm)) {
            examine_vm_images(im, vm);
            noted_set_vm_value(&im->examined, vm->uuid, now);
        }
    }
    return any;
}

static void images_check_if_due(void *module)
{
    struct image_watch *im = module;
    bool round = im->base->now >= im->watch_ms;

    if (im->base->now < im->look_ms && !round) {
        return;
    }
    for (unsigned i = im->examined.vms; round && i-- > 0;) {
        const struct vm *vm = state_vm_by_uuid(im->local->st, im->examined.vm[i].uuid);

        if (im->examined.vm[i].value == IMAGES_RETRY || (vm != NULL && vm->images.next_refusal[0] != '\0')) {
            im->examined.vm[i] = im->examined.vm[--im->examined.vms];
        }
    }
    im->watch_index = round ? im->local->applied : im->watch_index;
    if (round && count_running_image_agents(im, "") == 0) {
        start_check_of_all_images(im);
    }
    im->look_ms = NEVER;
    if (!start_due_image_checks(im)) {
        im->watch_ms = NEVER;
    } else if (round || im->watch_ms == NEVER) {
        im->watch_ms = im->base->now + WATCH_MS;
    }
}

static uint64_t images_next_wakeup_ms(const void *module)
{
    const struct image_watch *im = module;

    return im->look_ms < im->watch_ms ? im->look_ms : im->watch_ms;
}

/* Schedules a check after any entry, because a VM may have arrived or stopped. */
static void images_on_event_applied(void *module, const struct event *e)
{
    struct image_watch *im = module;

    (void)e;
    schedule_image_check_soon(im);
}

void images_recheck_writers(struct image_watch *im, const char *path)
{
    unsigned n;
    struct vm *const *here = state_on(im->local->st, im->base->cfg.self, &n);

    for (unsigned i = 0; i < n; i++) {
        if (disks_have(here[i]->disk, here[i]->disks, path) &&
            image_list_kind_of(here[i]->images.record, path) == IMAGE_DISK) {
            noted_set_vm_value(&im->examined, here[i]->uuid, IMAGES_HAS_OVERLAY);
            schedule_image_check_soon(im);
        }
    }
}

/* ---- the agent's output ---- */

static void propose_image_list_if_changed(struct image_watch *im, const struct run *r, const struct vm *vm,
                                          const char *image_list, bool has_final_mtimes, const char *output)
{
    char refusal[TEXT_SIZE] = "";
    struct event e;

    (void)output_find_value(output, RESULT_next_refusal, refusal, sizeof refusal);
    if (vm->images.learned && vm->images.launches == 0 && vm->images.sealed == has_final_mtimes &&
        strcmp(vm->images.record, image_list) == 0 && strcmp(vm->images.next_refusal, refusal) == 0) {
        return;
    }
    event_init(&e, EV_VM_IMAGES);
    e.node = im->base->cfg.self;
    e.index = r->index;
    e.num = has_final_mtimes;
    snprintf(e.subject, sizeof e.subject, "%s", vm->name);
    if (refusal[0] != '\0') {
        base_add_event_field(im->base, &e, "start_refusal", "%s", refusal);
    }
    if (event_set_text(&e, image_list) != 0 || propose_event(im->proposals, &e, 0) != 0) {
        base_fail_fatally(im->base, "cannot report the disk images of VM '%s' to the cluster", vm->name);
    }
    event_fini(&e);
}

/* Proposes the list of the VM's image files (its image record) that the agent printed. Returns false if
 * the list is incomplete, or the VM has changed since the agent started. */
static bool report_image_list_from_output(struct image_watch *im, const struct run *r, const char *output)
{
    const struct vm *vm = state_vm(im->local->st, r->job.subject);
    struct buf record = BUF_INIT;
    const char *at = output, *line, *value;
    char end[16];
    size_t len;
    bool whole;

    if (vm == NULL || !output_find_value(output, RESULT_recorded, end, sizeof end) ||
        !hash_eq(vm->xml_hash, r->xml_hash) || vm->images.changed > r->index) {
        return false;
    }
    while ((line = output_next_line(&at, &len)) != NULL) {
        if ((value = line_value_for_key(line, &len, RESULT_record)) != NULL) {
            buf_raw(&record, value, len);
        }
    }
    buf_u8(&record, 0);
    whole = !record.failed && record.len <= IMAGE_RECORD_MAX && image_list_is_valid((char *)record.data);
    if (whole) {
        propose_image_list_if_changed(im, r, vm, (const char *)record.data, strcmp(end, "stopped") == 0,
                                      output);
    }
    buf_fini(&record);
    return whole;
}

void images_on_agent_done(struct image_watch *im, const struct run *r, const struct run_result *res)
{
    /* Ignore the image list that a failed start printed, because QEMU might not have opened those files. */
    if (r->purpose == RUN_JOB && res->started &&
        (!job_row(r->job.kind)->brings_up || (res->code == 0 && !res->timed_out))) {
        (void)report_image_list_from_output(im, r, res->output);
    }
}

void images_on_comparison_done(struct image_watch *im, const struct run *r, const struct run_result *res)
{
    const struct vm *vm = state_vm(im->local->st, r->job.subject);

    schedule_image_check_soon(im);
    if (vm == NULL || noted_get_vm_value(&im->examined, vm->uuid) != IMAGES_IN_COMPARISON) {
        return;
    }
    if (res->started && vm_runs_on_this_node(im, vm) && vm->changed <= r->index &&
        report_image_list_from_output(im, r, res->output)) {
        noted_set_vm_value(&im->examined, vm->uuid, hash_of_reasons_to_recheck_images(im, vm));
    } else {
        noted_remove_vm(&im->examined, vm->uuid);
    }
}

static void images_on_check_done(void *module, struct run *r, const struct run_result *res)
{
    struct image_watch *im = module;
    const struct vm *vm = state_vm(im->local->st, r->job.subject);
    const char *at = res->started ? res->output : "", *line, *value;
    char uuid[40];
    size_t len;

    if (vm != NULL && !report_image_list_from_output(im, r, at)) {
        bool outdated = vm->images.changed > r->index || !hash_eq(vm->xml_hash, r->xml_hash);

        if (outdated) {
            noted_remove_vm(&im->examined, vm->uuid);
        } else {
            noted_set_vm_value(&im->examined, vm->uuid, IMAGES_RETRY);
        }
        if (res->timed_out || res->code != 0) {
            base_log(im->base, LOG_L_INFO, "cannot check the disk images of VM '%s': %s", vm->name,
                     res->reason);
        }
    }
    while ((line = output_next_line(&at, &len)) != NULL) {
        if ((value = line_value_for_key(line, &len, RESULT_changed)) != NULL) {
            snprintf(uuid, sizeof uuid, "%.*s", (int)len, value);
            noted_remove_vm(&im->examined, uuid);
        }
    }
    schedule_image_check_soon(im);
    run_free(im->runs, r);
}

const struct probe images_probe = {
    .purpose = RUN_IMAGES,
    .consider = images_check_if_due,
    .next_ms = images_next_wakeup_ms,
    .applied = images_on_event_applied,
    .done = images_on_check_done,
    .fini = images_fini,
};
