#include "shell/vm/places.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/exclusive/exclusive.h"
#include "core/placement/placement.h"
#include "core/vm/images.h"
#include "core/vm/processor.h"
#include "core/vm/readiness.h"
#include "shell/run/agent_output.h"

#define CHECK_INTERVAL_MS 60000
#define HASH_MS           600000 /* the agent's timeout, long enough to checksum a large file */
#define BATCH_MIN         8
#define BATCH_MS          60000 /* timeout of one agent that checks many VMs; the rest then get one each */
#define HUNG_MS           60000 /* an agent running this long no longer counts against PLACES_AT_ONCE */
#define BATCH_UUID        "00000000-0000-0000-0000-%012u" /* fake VM UUID naming a batch's XML file */
#define AGENTS_MAX        8                               /* including hung agents */
#define SAMPLE_VMS        64 /* a routine check also covers this many VMs in turn, whatever their standby node */
#define SLOW_ROUNDS       10
#define FORGOTTEN         2 /* marks a deleted slot in `known`, whose real keys are odd */

static void places_fini(void *module)
{
    struct places *p = module;

    free(p->due);
    free(p->known);
    bridges_fini(&p->bridges);
}

/* ---- the set of checked definitions ---- */

static uint64_t *find_checked_definition_slot(const struct places *p, uint64_t key)
{
    uint64_t i = key & (p->known_cap - 1);

    while (p->known[i] != 0 && p->known[i] != key) {
        i = (i + 1) & (p->known_cap - 1);
    }
    return &p->known[i];
}

static uint64_t definition_key(const struct vm *vm)
{
    return vm->xml_hash.lo | 1;
}

static bool definition_is_checked(const struct places *p, const struct vm *vm)
{
    return p->known_cap > 0 && *find_checked_definition_slot(p, definition_key(vm)) != 0;
}

/* Marks the VM's definition as checked. Entries for obsolete definitions are dropped when the table grows. */
static void mark_definition_checked(struct places *p, const struct vm *vm)
{
    struct places more = {.known_cap = 64};

    if (2 * p->knowns >= p->known_cap) {
        while (more.known_cap < 4 * (p->local->st->vms + 1)) {
            more.known_cap *= 2;
        }
        more.known = calloc(more.known_cap, sizeof *more.known);
        if (more.known == NULL) {
            return; /* the VM will be checked again */
        }
        for (unsigned i = 0; i < p->local->st->vms; i++) {
            const struct vm *other = p->local->st->vm[i];

            if (definition_is_checked(p, other) &&
                *find_checked_definition_slot(&more, definition_key(other)) == 0) {
                *find_checked_definition_slot(&more, definition_key(other)) = definition_key(other);
                more.knowns++;
            }
        }
        free(p->known);
        p->known = more.known;
        p->known_cap = more.known_cap;
        p->knowns = more.knowns;
    }
    if (!definition_is_checked(p, vm)) {
        *find_checked_definition_slot(p, definition_key(vm)) = definition_key(vm);
        p->knowns++;
    }
}

/* Removes a definition from the set of checked ones. If a VM later gets this definition again, it must be
 * checked again, because the state no longer has the nodes' reports for it. */
static void unmark_definition_checked(struct places *p, struct hash definition)
{
    uint64_t *known = p->known_cap > 0 ? find_checked_definition_slot(p, definition.lo | 1) : NULL;

    if (known != NULL && *known != 0) {
        *known = FORGOTTEN;
    }
}

/* ---- checking ---- */

/* Queues a VM that is known not to be queued yet. */
static void append_vm_to_check_queue(struct places *p, const struct vm *vm)
{
    if (vm->abroad == ABROAD_COMES) {
        return; /* the VM is arriving from an external host, and its disks are not here yet */
    }
    if (p->dues == p->cap) {
        unsigned cap = p->cap > 0 ? 2 * p->cap : 16;
        char(*due)[40] = realloc(p->due, cap * sizeof *due);

        if (due == NULL) {
            return; /* skip the check; the VM's next start reports anything missing */
        }
        p->due = due;
        p->cap = cap;
    }
    memcpy(p->due[p->dues++], vm->uuid, sizeof *p->due);
}

static void queue_vm_check_if_not_queued(struct places *p, const struct vm *vm)
{
    for (unsigned i = 0; i < p->dues; i++) {
        if (strcmp(p->due[i], vm->uuid) == 0) {
            return;
        }
    }
    append_vm_to_check_queue(p, vm);
}

/* Queues all VMs for a check. The queue is processed from its end, so the VMs that cannot run here for
 * lack of a host feature are appended last, to be checked first. */
static void queue_all_vms_for_check(struct places *p)
{
    const struct state *st = p->local->st;

    p->dues = 0;
    for (unsigned pass = 0; pass < 2; pass++) {
        for (unsigned i = 0; i < st->vms; i++) {
            if (((st->vm[i]->lacks_feature & NODE_BIT(p->base->cfg.self)) != 0) == (pass == 1)) {
                append_vm_to_check_queue(p, st->vm[i]);
            }
        }
    }
}

/* Lists the VM if it runs on another node. The agent then takes its backing files from the list, because
 * opening an image would recall that node's NFS delegation or SMB lease. */
static void list_vm_if_elsewhere(const struct places *p, const struct vm *vm, struct buf *list)
{
    const char *at = vm->readiness.host_backing;
    struct image_entry entry;

    if ((vm_claim_set(vm) & ~NODE_BIT(p->base->cfg.self)) == 0) {
        return;
    }
    image_list_add_path(list, IMAGE_VM, vm->uuid);
    while (image_list_parse_next_entry(&at, &entry)) {
        image_list_add(list, &entry);
    }
}

static void start_vm_dependency_check(struct places *p, const struct vm *vm)
{
    struct run_spec spec = {.agent = "VirtualMachine", .action = "needs", .timeout_ms = HASH_MS};
    const char *offers = node_reported_host_features(p->local->st, p->base->cfg.self);
    struct run *r = run_new(p->runs, RUN_PLACES);
    struct params param = {0};
    struct buf elsewhere = BUF_INIT;

    if (r == NULL) {
        return;
    }
    list_vm_if_elsewhere(p, vm, &elsewhere);
    spec.images = elsewhere.len > 0 ? image_list_text(&elsewhere) : NULL;
    mark_definition_checked(p, vm);
    if (offers[0] != '\0') {
        params_put(&param, VM_PARAM(offers), "%s", offers);
    }
    run_read_only_vm_agent(p->runs, r, vm, &spec, &param);
    buf_fini(&elsewhere);
}

static void add_vm_to_batch(struct places_batch *b, const struct vm *vm)
{
    memcpy(b->vm[b->n].uuid, vm->uuid, sizeof vm->uuid);
    b->vm[b->n++].xml_hash = vm->xml_hash;
}

/* Checks many VMs with one agent. Every node checks every VM, so with one agent each, 8,000 new VMs on 64
 * nodes would need half a million processes. `number` distinguishes the batches that can run simultaneously.
 */
static bool start_batch(struct places *p, struct places_batch *b, unsigned number)
{
    struct run_spec spec = {.agent = "VirtualMachine", .action = "needs-many", .timeout_ms = BATCH_MS};
    const char *offers = node_reported_host_features(p->local->st, p->base->cfg.self);
    struct run *r = run_new(p->runs, RUN_PLACES);
    struct params param = {0};
    struct buf xml = BUF_INIT, elsewhere = BUF_INIT;
    char uuid[40];

    if (r == NULL) {
        return false;
    }
    for (unsigned i = 0; i < b->n; i++) {
        const struct vm *vm = state_vm_by_uuid(p->local->st, b->vm[i].uuid);

        buf_raw(&xml, vm->xml, strlen(vm->xml));
        buf_u8(&xml, DEFINITION_END);
        list_vm_if_elsewhere(p, vm, &elsewhere);
    }
    buf_u8(&xml, 0);
    (void)snprintf(uuid, sizeof uuid, BATCH_UUID, number);
    spec.xml_uuid = uuid;
    spec.xml = xml.failed || elsewhere.failed ? "" : (const char *)xml.data;
    spec.images = elsewhere.len > 0 ? image_list_text(&elsewhere) : NULL;
    if (offers[0] != '\0') {
        params_put(&param, VM_PARAM(offers), "%s", offers);
    }
    if (run_agent(p->runs, r, &spec, &param) == 0) {
        b->run = r;
    } else {
        run_free(p->runs, r);
    }
    buf_fini(&xml);
    buf_fini(&elsewhere);
    return b->run != NULL;
}

static void start_batch_dependency_check(struct places *p, struct places_batch *b)
{
    const unsigned dues = p->dues;

    for (b->n = 0; p->dues > 0 && b->n < DEFINITIONS_MAX;) {
        const struct vm *vm = state_vm_by_uuid(p->local->st, p->due[--p->dues]);

        if (vm != NULL) {
            mark_definition_checked(p, vm);
            add_vm_to_batch(b, vm);
        }
    }
    if (!start_batch(p, b, (unsigned)(b - p->batch) + 1)) {
        p->singly = dues - p->dues;
        p->dues = dues;
    }
}

static struct places_batch *find_batch_of_run(struct places *p, const struct run *r)
{
    for (unsigned i = 0; i < PLACES_AT_ONCE; i++) {
        if (p->batch[i].run == r) {
            return &p->batch[i];
        }
    }
    return NULL;
}

static void start_next_dependency_check(struct places *p)
{
    struct places_batch *unused = p->dues >= BATCH_MIN && p->singly == 0 ? find_batch_of_run(p, NULL) : NULL;
    const struct vm *vm;

    if (unused != NULL) {
        start_batch_dependency_check(p, unused);
        return;
    }
    p->singly -= p->singly > 0;
    vm = state_vm_by_uuid(p->local->st, p->due[--p->dues]);
    if (vm != NULL) {
        start_vm_dependency_check(p, vm);
    }
}

/* Returns true if another check is allowed to start. Agents that have run for HUNG_MS count only against
 * AGENTS_MAX, because one can hang on a host file for up to HASH_MS, and other VMs must not wait that long
 * for their check (L1). */
static bool can_start_another_dependency_check(const struct places *p)
{
    unsigned all = 0, recent = 0;

    for (const struct run *r = p->runs->first; r != NULL; r = r->next) {
        all += r->purpose == RUN_PLACES;
        recent += r->purpose == RUN_PLACES && p->base->now < r->created_ms + HUNG_MS;
    }
    return recent < PLACES_AT_ONCE && all < AGENTS_MAX;
}

/* At startup, marks all existing definitions as checked by the previous daemon. VMs with host dependencies
 * are still checked periodically. */
static void init_checked_definitions_once(struct places *p)
{
    if (!p->began) {
        bridges_schedule_first_check(&p->bridges, p->base->now);
    }
    for (unsigned i = 0; i < p->local->st->vms && !p->began; i++) {
        mark_definition_checked(p, p->local->st->vm[i]);
    }
    if (!p->began && p->has_old_reports) {
        queue_all_vms_for_check(p);
    }
    p->began = true;
}

static bool vm_lacks_files_or_devices_on_a_node(const struct state *st, const struct vm *vm)
{
    node_set to;
    bool tied = vm_is_tied(st, vm, &to, NULL);

    for (uint32_t id = 1; id <= NODES_MAX && tied; id++) {
        if (state_node(st, id) != NULL && ((to | vm->lacks_feature) & NODE_BIT(id)) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns true if the VM's host dependencies are due in this periodic check. Two cases can affect
 * thousands of VMs, and are checked only every SLOW_ROUNDS times: block devices that are the same on all
 * hosts (also checked at each start), and missing host features (also checked whenever this host's
 * features change). */
static bool periodic_dependency_check_is_due(const struct places *p, const struct vm *vm)
{
    const struct state *st = p->local->st;
    const node_set self = NODE_BIT(p->base->cfg.self);
    bool slow = p->rounds % SLOW_ROUNDS == 0;

    if (vm_device(st, vm) == NULL) {
        return vm_takes_of_host(vm) || (slow && (vm->lacks_feature & self) != 0);
    }
    return slow || (vm_hosts_silent(st, vm) & self) != 0 || vm_lacks_files_or_devices_on_a_node(st, vm);
}

/* ---- the routine check ---- */

static node_set active_nodes(const struct state *st)
{
    node_set nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(st, id);

        if (n != NULL && n->state == NODE_ONLINE && n->mode == MODE_ACTIVE &&
            n->libvirt.health == LIBVIRT_OK) {
            nodes |= NODE_BIT(id);
        }
    }
    return nodes;
}

static node_set nodes_that_cannot_start(const struct vm *vm)
{
    return vm->lacks | vm->readiness.reporters[FINDING_UNFIT_HOST];
}

/* Chooses one of the candidates that could restart the VM, or 0. All nodes make the same choice. */
static uint32_t standby_node(const struct vm *vm, node_set candidates)
{
    candidates &= place_possible(vm) & ~vm_claim_set(vm) & ~nodes_that_cannot_start(vm);
    if (candidates == 0) {
        return 0;
    }
    for (uint64_t skip = vm->xml_hash.hi % (unsigned)__builtin_popcountll(candidates); skip > 0; skip--) {
        candidates &= candidates - 1;
    }
    return node_set_first(candidates);
}

static bool has_reported_finding(const struct vm *vm, node_set self)
{
    for (unsigned i = 0; i < START_FINDINGS; i++) {
        if ((vm->readiness.reporters[i] & self) != 0) {
            return true;
        }
    }
    return false;
}

static bool routine_check_is_due(const struct places *p, unsigned position, node_set active)
{
    const struct state *st = p->local->st;
    const struct vm *vm = st->vm[position];
    const node_set self = NODE_BIT(p->base->cfg.self);
    const unsigned samples = (st->vms + SAMPLE_VMS - 1) / SAMPLE_VMS;
    const bool exclusive = vm_exclusive(st, vm) != NULL;
    node_set with_volumes;

    if (vm->claims == 0 && !has_reported_finding(vm, self)) {
        return false;
    }
    with_volumes = exclusive ? ~(node_set)0 : vm_nodes_with_volumes_online(st, vm);
    if (vm->job != 0 || (with_volumes & self) == 0) { /* files might be moving, or the check might hang */
        return false;
    }
    if (has_reported_finding(vm, self)) {
        return true;
    }
    if (vm_holds_last_copy_of_image(st, vm, NULL)) {
        return false;
    }
    if ((vm_claim_set(vm) & self) != 0) {
        return exclusive; /* no other node sees its files */
    }
    return position % samples == p->rounds % samples ||
           standby_node(vm, active & with_volumes) == p->base->cfg.self;
}

static void continue_routine_check(struct places *p)
{
    const struct state *st = p->local->st;
    const node_set active = active_nodes(st);

    for (p->routine.n = 0; p->routine_left > 0 && p->routine.n < DEFINITIONS_MAX;) {
        unsigned position = --p->routine_left;

        if (position < st->vms && routine_check_is_due(p, position, active)) {
            add_vm_to_batch(&p->routine, st->vm[position]);
        }
    }
    if (p->routine.n > 0 && !start_batch(p, &p->routine, PLACES_AT_ONCE + 1)) {
        p->routine_left = 0;
    }
}

/* Whether another node's report on a running VM suggests that this node's last result is out of date. */
static bool report_contradicts_own_result(const struct places *p, const struct vm *vm, uint32_t reporter)
{
    const uint32_t self = p->base->cfg.self;
    const node_set both = NODE_BIT(self) | NODE_BIT(reporter);
    const node_set failing = nodes_that_cannot_start(vm) & ~vm->lacks_feature & both;
    const node_set degraded = vm->readiness.reporters[FINDING_DEGRADED] & both;

    if (vm->claims == 0) {
        return false;
    }
    return (failing != 0 && failing != both) || (degraded != 0 && degraded != both) ||
           (vm->files != NULL && vm->files[self] != vm->files[reporter]);
}

/* ---- scheduling ---- */

static void on_network_changed(void *arg, const struct vm *vm)
{
    queue_vm_check_if_not_queued(arg, vm);
}

static void places_check_dependencies_if_due(void *module)
{
    struct places *p = module;
    const struct state *st = p->local->st;

    init_checked_definitions_once(p);
    /* Recheck VMs whose networks changed (REQ-L10). */
    bridges_detect_changes(&p->bridges, p->base, st, on_network_changed, p);
    for (unsigned i = 0; p->base->now >= p->look_ms && i < st->vms; i++) {
        if (periodic_dependency_check_is_due(p, st->vm[i])) {
            queue_vm_check_if_not_queued(p, st->vm[i]);
        }
    }
    if (p->base->now >= p->look_ms) {
        p->look_ms = p->base->now + CHECK_INTERVAL_MS;
        /* Not at startup, when libvirt might still be starting its networks. */
        if (p->rounds > 0 && p->routine_left == 0) {
            p->routine_left = st->vms;
        }
        p->rounds++;
    }
    if (p->routine_left > 0 && p->routine.run == NULL) {
        continue_routine_check(p);
    }
    while (p->dues > 0 && can_start_another_dependency_check(p) && !p->base->failed &&
           (p->dues >= DEFINITIONS_MAX || local_state_bulk_add_end_ms(p->local) == 0)) {
        start_next_dependency_check(p);
    }
}

static uint64_t places_next_wakeup_ms(const void *module)
{
    const struct places *p = module;
    uint64_t bridges_ms = bridges_next_wakeup_ms(&p->bridges, p->base);
    uint64_t added_ms = p->dues > 0 ? local_state_bulk_add_end_ms(p->local) : 0;
    uint64_t next = bridges_ms < p->look_ms ? bridges_ms : p->look_ms;

    return added_ms != 0 && added_ms < next ? added_ms : next;
}

/* Queues the VMs whose definitions the applied entry has changed. */
static void places_on_event_applied(void *module, const struct event *e)
{
    struct places *p = module;
    const struct state *st = p->local->st;
    /* If the entry might affect any VM, examine them all. This also finds VMs that were loaded from a
     * journal snapshot. */
    const bool all = st->touched_all || st->touched_cluster;

    /* LEGACY: releases before 1.2.0 have reported less. The level may then rise by an event or a snapshot. */
    if (state_awaits_upgrade(st) && st->vms > 0) {
        p->has_old_reports = true;
    }
    if (p->began && (e->kind == EV_LEVEL || (e->kind == EV_NODE_OFFERS && e->node == p->base->cfg.self))) {
        queue_all_vms_for_check(p);
        return;
    }
    for (unsigned i = 0; p->began && i < (all ? st->vms : st->touches); i++) {
        const struct vm *vm = all ? st->vm[i] : st->touched[i];

        if (e->kind == EV_VM_HOST && report_contradicts_own_result(p, vm, e->node)) {
            queue_vm_check_if_not_queued(p, vm);
        }
        if (vm->next != NULL) {
            unmark_definition_checked(p, vm->next->xml_hash);
        }
        if (vm->last_run.definition != NULL) {
            unmark_definition_checked(p, vm->last_run.definition->xml_hash);
        }
        if ((e->kind == EV_CMD_VM_ADD || e->kind == EV_CMD_VM_EDIT ||
             (e->kind == EV_VM_DISKS &&
              vm_device(st, vm) != NULL)) && /* the VM might use one of its former disks again */
            strcmp(e->subject, vm->name) == 0) {
            unmark_definition_checked(p, vm->xml_hash);
        }
        if (!definition_is_checked(p, vm) && vm->abroad != ABROAD_COMES) {
            /* Mark it now, so that later entries need not search the queue again. */
            mark_definition_checked(p, vm);
            queue_vm_check_if_not_queued(p, vm);
        }
    }
}

void places_recheck_vm(struct places *p, const struct vm *vm)
{
    if (probe_may_run(&places_probe, p->runs)) {
        queue_vm_check_if_not_queued(p, vm);
    }
}

/* ---- results ---- */

/* Fills e from the agent's output. Returns false if the output is incomplete. */
static bool parse_dependencies_into_event(const struct run_result *res, unsigned level, const struct vm *vm,
                                          struct event *e)
{
    char lacks[TEXT_SIZE] = "", value[TEXT_SIZE];
    bool whole = output_find_value(res->output, RESULT_needs, value, sizeof value);
    int rc = 0;

    if (output_find_value(res->output, RESULT_lacks, lacks, sizeof lacks)) {
        e->num = 1;
        rc = event_set_text(e, lacks);
    }
    if (rc == 0 && vm->set.cpu != CPU_CLUSTER &&
        output_find_value(res->output, RESULT_unfit_cpu, value, sizeof value)) {
        rc = event_put(e, "unfit", value);
    }
    return whole && rc == 0 && output_copy(res->output, TO_HOST, level, e) == 0;
}

/* Reports a failed check, because the cluster waits for each node's report on a new VM's block devices
 * (D1, L2). */
static void report_check_failure(struct places *p, const struct vm *vm, const char *reason)
{
    char text[TEXT_SIZE];
    const struct event e = {.kind = EV_VM_HOST, .num = 1};

    snprintf(text, sizeof text,
             "the node cannot determine which block device the VM's disk refers to: %.300s", reason);
    if ((vm_hosts_silent(p->local->st, vm) & NODE_BIT(p->base->cfg.self)) != 0 &&
        propose_event_about_subject(p->proposals, vm->name, &e, text) != 0) {
        base_fail_fatally(
            p->base,
            "cannot report to the cluster whether this host has the files, devices and networks that "
            "VM '%s' needs",
            vm->name);
    }
}

static void recheck_writers_of_base_images(struct places *p, const char *output)
{
    const char *line, *value;
    char path[IMAGE_PATH_SIZE];
    size_t len;

    while ((line = output_next_line(&output, &len)) != NULL) {
        if ((value = line_value_for_key(line, &len, RESULT_base_image)) != NULL) {
            (void)snprintf(path, sizeof path, "%.*s", (int)len, value);
            images_recheck_writers(p->images, path);
        }
    }
}

/* Reports the result of one VM's dependency check, if it differs from the state. `xml_hash` identifies the
 * definition that the agent checked. */
static void handle_vm_dependency_result(struct places *p, const struct run *r, const struct vm *vm,
                                        struct hash xml_hash, const struct run_result *res)
{
    struct event e;

    if (vm == NULL || !hash_eq(vm->xml_hash, xml_hash) || r->cancelled) {
        return; /* a changed definition gets its own check */
    }
    if (res->started) {
        recheck_writers_of_base_images(p, res->output);
    }
    event_init(&e, EV_VM_HOST);
    e.node = p->base->cfg.self;
    e.index = r->index;
    snprintf(e.subject, sizeof e.subject, "%s", vm->name);
    if (!res->started || res->timed_out || res->code != 0 ||
        !parse_dependencies_into_event(res, p->local->st->level, vm, &e)) {
        base_log(p->base, LOG_L_WARNING,
                 "cannot check whether this host has the files, devices and networks that VM '%s' needs: %s",
                 vm->name, res->reason);
        report_check_failure(p, vm, res->reason);
    } else if (vm_host_differs(p->local->st, vm, &e) && propose_event(p->proposals, &e, 0) != 0) {
        base_fail_fatally(
            p->base,
            "cannot report to the cluster whether this host has the files, devices and networks that "
            "VM '%s' needs",
            vm->name);
    }
    event_fini(&e);
}

/* Returns the output from "vm: UUID" up to the next such line, or NULL if it is missing or incomplete. The
 * caller frees it. */
static char *vm_output_section(const char *output, const char *uuid)
{
    char head[64], end[32], *section;
    const char *at, *next;

    (void)snprintf(head, sizeof head, "vm: %s\n", uuid);
    at = strstr(output, head);
    if (at == NULL) {
        return NULL;
    }
    next = strstr(at, "\nvm: ");
    section = next != NULL ? strndup(at, (size_t)(next + 1 - at)) : strdup(at);
    if (section != NULL && !output_find_value(section, RESULT_needs, end, sizeof end)) {
        free(section);
        return NULL;
    }
    return section;
}

/* Handles a batch's results. A VM without a result gets its own agent, which has more time and reports why
 * it fails. The routine check just tries again next time. */
static void handle_batch_result(struct places *p, struct places_batch *b, const struct run_result *res)
{
    for (unsigned i = 0; i < b->n && !b->run->cancelled; i++) {
        const struct vm *vm = state_vm_by_uuid(p->local->st, b->vm[i].uuid);
        char *section = vm != NULL && res->started ? vm_output_section(res->output, vm->uuid) : NULL;

        if (section != NULL) {
            handle_vm_dependency_result(p, b->run, vm, b->vm[i].xml_hash,
                                        &(struct run_result){.started = true, .output = section});
        } else if (vm != NULL && b != &p->routine) {
            queue_vm_check_if_not_queued(p, vm);
            p->singly++;
        }
        free(section);
    }
    b->run = NULL;
}

static void places_on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct places *p = module;
    struct places_batch *b = find_batch_of_run(p, r);

    if (p->routine.run == r) {
        if (res->started) {
            processors_compare_fingerprint(p->processors, res->output);
        }
        if (!r->cancelled && (!res->started || res->timed_out || res->code != 0)) {
            base_log(p->base, LOG_L_WARNING,
                     "cannot check whether this host could restart the VMs of other nodes: %s", res->reason);
        }
        handle_batch_result(p, &p->routine, res);
    } else if (b != NULL) {
        handle_batch_result(p, b, res);
    } else {
        handle_vm_dependency_result(p, r, state_vm(p->local->st, r->job.subject), r->xml_hash, res);
    }
    run_free(p->runs, r);
}

const struct probe places_probe = {
    .purpose = RUN_PLACES,
    .consider = places_check_dependencies_if_due,
    .next_ms = places_next_wakeup_ms,
    .applied = places_on_event_applied,
    .done = places_on_agent_done,
    .fini = places_fini,
};
