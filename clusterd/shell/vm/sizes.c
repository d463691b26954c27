#include "shell/vm/sizes.h"

#include <string.h>

#include "common/cleanup.h"
#include "core/quota.h"
#include "core/state_edit.h"
#include "core/vm/images.h"
#include "shell/run/agent_output.h"

#define PAUSE_MS   1000 /* between rounds */
#define RETRY_MS   10000
#define TIMEOUT_MS 20000

/* Prefers the VM's own node, which has the latest metadata in its cache. */
static uint32_t choose_node(const struct state *s, const struct vm *vm)
{
    node_set able = vm_nodes_with_volumes_online(s, vm);

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        able &= s->node[id].state == NODE_ONLINE ? ~(node_set)0 : ~NODE_BIT(id);
    }
    return vm->owner != 0 && (able & NODE_BIT(vm->owner)) != 0 ? vm->owner : node_set_first(able);
}

static const struct vm *find_next_vm(const struct sizes *m)
{
    const struct state *s = m->runs->local->st;

    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (strcmp(vm->name, m->vm) > 0 && quota_awaits_measurement(s, vm) &&
            choose_node(s, vm) == m->runs->base->cfg.self) {
            return vm;
        }
    }
    return NULL;
}

static uint64_t sizes_next_ms(const void *module)
{
    const struct sizes *m = module;

    if (proposal_waits(m->proposals, EV_VM_SIZE)) {
        return NEVER;
    }
    return m->vm[0] != '\0' ? m->runs->base->now : m->needs_round ? m->round_ms : NEVER;
}

/* agents/host/host.h has the request and the output. */
static void start_measurement(struct sizes *m, const struct vm *vm)
{
    const char *volume_dir = m->runs->base->cfg.volume_dir,
               *xml = vm_next_counts(vm) ? vm->next->xml : vm->xml;
    struct run_spec spec = {.agent = "host", .action = "size", .timeout_ms = TIMEOUT_MS};
    CLEANUP(buf_fini) struct buf request = BUF_INIT;
    struct run *r;

    buf_raw(&request, volume_dir, strlen(volume_dir));
    buf_u8(&request, '\n');
    buf_raw(&request, xml, strlen(xml) + 1);
    spec.request = (const char *)request.data;
    m->disks = quota_hash_disks(vm);
    r = request.failed ? NULL : run_new(m->runs, RUN_SIZE);
    if (r != NULL && run_program(m->runs, r, &spec, &(struct params){}) != 0) {
        run_free(m->runs, r);
        m->needs_round = true;
    }
}

static void measure_if_due(void *module)
{
    struct sizes *m = module;
    const struct vm *vm;

    if (m->runs->base->now < sizes_next_ms(m)) {
        return;
    }
    if (m->vm[0] == '\0') {
        m->needs_round = false;
        m->round_ms = m->runs->base->now + PAUSE_MS;
    }
    vm = find_next_vm(m);
    text_copy(m->vm, sizeof m->vm, vm != NULL ? vm->name : "");
    if (vm != NULL) {
        start_measurement(m, vm);
    }
}

static void on_event_applied(void *module, const struct event *e)
{
    struct sizes *m = module;
    const struct state *s = m->runs->local->st;

    (void)e; /* too many kinds can change a VM's disks, or the node that measures them */
    for (unsigned i = 0; i < s->roles && !m->needs_round; i++) {
        m->needs_round = s->role[i]->level == ROLE_LEVEL_OWN;
    }
}

static bool propose_size(struct sizes *m, const struct run *r, const char *output)
{
    CLEANUP(event_fini) struct event e;
    char bytes[24], snapshots[24];

    event_init(&e, EV_VM_SIZE);
    text_copy(e.subject, sizeof e.subject, m->vm);
    e.node = m->runs->base->cfg.self;
    e.index = r->index;
    e.num = m->disks;
    return output_find_value(output, RESULT_disk_bytes, bytes, sizeof bytes) &&
           output_find_value(output, RESULT_snapshots, snapshots, sizeof snapshots) &&
           event_put(&e, "disk_bytes", bytes) == 0 && event_put(&e, "snapshots", snapshots) == 0 &&
           propose_event(m->proposals, &e, 0) == 0;
}

static void report_size(void *module, struct run *r, const struct run_result *res)
{
    struct sizes *m = module;

    if (!res->started || res->timed_out || res->code != 0 || !propose_size(m, r, res->output)) {
        base_log(m->runs->base, LOG_L_DEBUG, "cannot measure the disks of VM '%s': %s", m->vm, res->reason);
        m->needs_round = true;
        m->round_ms = m->runs->base->now + RETRY_MS;
    }
    run_free(m->runs, r);
}

const struct probe sizes_probe = {
    .purpose = RUN_SIZE,
    .one_at_a_time = true,
    .consider = measure_if_due,
    .next_ms = sizes_next_ms,
    .applied = on_event_applied,
    .done = report_size,
};
