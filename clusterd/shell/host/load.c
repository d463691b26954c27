#include "shell/host/load.h"

#include <sys/param.h>

#include "common/cleanup.h"
#include "shell/base/presence.h"

/* A reading waits for neither libvirt nor a volume, and normally takes some milliseconds. */
#define STARVED_MS   5000
#define RECOVERED_MS 1000
#define RECHECK_MS   10000 /* the interval of readings while a resource is exhausted */

void load_update_table_clocks(struct load_watch *w)
{
    w->table.now_ms = w->base->now + 1;
    w->table.wall_ms = w->base->p.clock.wall_ms(w->base->p.clock.ctx);
}

static void send_sample(struct load_watch *w, const struct node_sample *sample)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    buf_u8(&b, SHELL_LOAD);
    buf_u8(&b, SHELL_MESSAGE_FORMAT);
    buf_u32(&b, sample->cpu);
    buf_u32(&b, sample->stall);
    buf_u32(&b, sample->available_mib);
    buf_u32(&b, sample->vms);
    for (unsigned i = 0; i < sample->vms; i++) {
        buf_u64(&b, sample->vm[i].key);
        for (unsigned f = 0; f < LOAD_FIGURES; f++) {
            buf_u32(&b, sample->vm[i].of[f]);
        }
    }
    if (!b.failed) {
        outbox_send(w->outbox, b.data, b.len);
    }
}

bool load_on_message(struct load_watch *w, uint32_t from, struct rd *r)
{
    struct node_sample sample;

    sample.cpu = rd_u32(r);
    sample.stall = rd_u32(r);
    sample.available_mib = rd_u32(r);
    sample.vms = rd_u32(r);
    if (sample.vms > LOAD_VMS_MAX || from == 0 || from > NODES_MAX) {
        return false;
    }
    for (unsigned i = 0; i < sample.vms; i++) {
        sample.vm[i].key = rd_u64(r);
        for (unsigned f = 0; f < LOAD_FIGURES; f++) {
            sample.vm[i].of[f] = rd_u32(r);
        }
    }
    if (rd_done(r)) {
        load_update_table_clocks(w);
        loads_add_node_sample(&w->table, w->local->st, from, &sample);
    }
    return rd_done(r);
}

bool load_has_expired_sample(struct load_watch *w)
{
    node_set before = w->measured;

    w->measured = 0;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        w->measured |= load_of_node(&w->table, &w->local->st->opt, id) != NULL ? NODE_BIT(id) : 0;
    }
    return (before & ~w->measured) != 0;
}

unsigned load_exhausted_resources(const struct load_watch *w)
{
    return (w->is_starved ? 1u << AIL_STARVED : 0) | (w->counters.is_full ? 1u << AIL_FULL : 0);
}

static uint64_t load_next_wakeup_ms(const void *module)
{
    const struct load_watch *w = module;
    uint32_t interval_ms = load_sample_interval_ms(&w->local->st->opt);

    return w->read_ms + (load_exhausted_resources(w) != 0 ? MIN(interval_ms, RECHECK_MS) : interval_ms);
}

static void load_start_sampling_if_due(void *module)
{
    struct load_watch *w = module;
    struct run_spec spec = {
        .agent = "VirtualMachine", .action = "load", .urgent = true, .timeout_ms = AGENT_LOOK_MS};
    struct run *r = w->base->now >= load_next_wakeup_ms(w) ? run_new(w->runs, RUN_LOAD) : NULL;
    struct params param = {0};

    if (r == NULL) {
        return;
    }
    w->read_ms = w->base->now;
    if (w->base->cfg.libvirt_run_dir != NULL) {
        params_put(&param, VM_PARAM(libvirt_run_dir), "%s", w->base->cfg.libvirt_run_dir);
    }
    if (run_agent(w->runs, r, &spec, &param) != 0) {
        run_free(w->runs, r);
    }
}

static void load_on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct load_watch *w = module;
    struct node_sample sample;
    struct load_counters now = {0};
    bool read = res->started && !res->timed_out && res->code == 0 && load_counters_parse(res->output, &now);

    if (!read && !w->failing && !r->cancelled) {
        base_log(w->base, LOG_L_WARNING, "cannot measure the load of this host: %s",
                 res->reason[0] != '\0' ? res->reason : "the agent's output is incomplete");
    }
    if (read && load_counters_compute_rates(&w->counters, &now, w->local->st, w->base->cfg.self, &sample)) {
        send_sample(w, &sample);
    }
    w->failing = !read;
    w->is_starved = !r->cancelled && (!res->started || w->base->now - w->read_ms >=
                                                           (w->is_starved ? RECOVERED_MS : STARVED_MS));
    load_counters_fini(&w->counters);
    w->counters = now;
    run_free(w->runs, r);
}

static void load_watch_fini(void *module)
{
    struct load_watch *w = module;

    load_counters_fini(&w->counters);
    loads_fini(&w->table);
}

const struct probe load_probe = {
    .purpose = RUN_LOAD,
    .one_at_a_time = true,
    .consider = load_start_sampling_if_due,
    .next_ms = load_next_wakeup_ms,
    .done = load_on_agent_done,
    .fini = load_watch_fini,
};
