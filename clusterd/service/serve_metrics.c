/*
 * serve_metrics.c - builds the metric families that clusterctl prints in Prometheus format
 * (docs/monitoring.md).
 *
 * Each node reports its own metrics. Only the coordinator reports those of all nodes, VMs and volumes: a
 * dead node cannot report itself, and if all 64 nodes reported 8,000 VMs, they would overload Prometheus.
 * A node's counters cover only the time when it was the coordinator, so their sum over all nodes is the
 * cluster's total.
 */
#include "common/clock.h"
#include "core/fence/verify.h"
#include "core/node/failure.h"
#include "core/node/zone.h"
#include "core/state_edit.h"
#include "service/handler.h"
#include "service/backup.h"
#include "service/view_forecast.h"
#include "service/view_impl.h"
#include "service/view_state.h"
#include "core/vm/condition.h"
#include "service/view_load.h"

#include "config.h"
#include "core/volume/host_storage.h"
#include "core/volume/volume_identity.h"
#include "service/view_zone.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MIB UINT64_C(1048576)

/* The list of metric families being built. `samples` belongs to the last family. */
struct families {
    const struct view *v;
    struct json_object *list, *samples;
};

static void begin_metric_family(struct families *f, const char *name, const char *type, const char *help)
{
    struct json_object *o = json_object_new_object();

    f->samples = json_object_new_array();
    view_put_text(o, "name", name);
    view_put_text(o, "type", type);
    view_put_text(o, "help", help);
    view_put(o, "samples", f->samples);
    append_json(f->list, o);
}

/* Adds a sample to the current metric family, and returns its labels object so that the caller can add
 * more. `suffix` is a suffix for the metric's name, such as "_bucket", or NULL. Every sample has a cluster
 * label, because one Prometheus server can monitor several clusters. */
static struct json_object *add_sample_with_name_suffix(struct families *f, const char *suffix,
                                                       struct json_object *value)
{
    struct json_object *o = json_object_new_object(), *labels = json_object_new_object();

    view_put_text(labels, "cluster", f->v->cluster);
    view_put_text(o, "part", suffix);
    view_put(o, "labels", labels);
    view_put(o, "value", value);
    append_json(f->samples, o);
    return labels;
}

/* Adds a sample. The variable arguments are pairs of label name and value, followed by NULL. */
static __attribute__((sentinel)) void add_sample(struct families *f, uint64_t value, ...)
{
    struct json_object *labels = add_sample_with_name_suffix(f, NULL, json_object_new_int64((int64_t)value));
    const char *label;
    va_list ap;

    va_start(ap, value);
    while ((label = va_arg(ap, const char *)) != NULL) {
        view_put_text(labels, label, va_arg(ap, const char *));
    }
    va_end(ap);
}

static void add_gauge(struct families *f, const char *name, const char *help, uint64_t value)
{
    begin_metric_family(f, name, "gauge", help);
    add_sample(f, value, NULL);
}

/* ---- metrics of the local node ---- */

static void add_local_metrics(struct families *f, bool is_coordinator)
{
    struct journal_status *j = calloc(1, sizeof *j);

    begin_metric_family(
        f, "clusterd_build_info", "gauge",
        "A label gives the version of clusterd on this node. The metric's value is always 1.");
    add_sample(f, 1, "version", PACKAGE_VERSION, NULL);
    add_gauge(f, "clusterd_quorate", "Whether this node has quorum.", f->v->quorate);
    add_gauge(
        f, "clusterd_coordinator",
        "Whether this node is the cluster coordinator. With quorum, only the coordinator exports node, VM "
        "and volume metrics.",
        is_coordinator);
    if (j != NULL && f->v->journal != NULL) {
        journal_status(f->v->journal, j);
        add_gauge(f, "clusterd_votes", "Number of votes present, as seen by this node.",
                  view_present_votes(f->v, j));
        add_gauge(f, "clusterd_votes_expected", "Total number of votes of all cluster members.", j->votes);
        add_gauge(f, "clusterd_votes_needed", "Number of votes needed for quorum.", j->quorum);
        add_gauge(f, "clusterd_votes_spare", "Number of votes that can be lost without losing quorum.",
                  view_spare_votes(f->v, j));
    }
    add_gauge(f, "clusterd_journal_applied_index",
              "Index of the last entry that this node has applied from the journal (the log of cluster state "
              "changes).",
              f->v->s->index);
    free(j);
}

/* Returns a JSON number of seconds with exactly three decimals. */
static struct json_object *json_seconds(uint64_t ms)
{
    char text[32];

    (void)snprintf(text, sizeof text, "%" PRIu64 ".%03u", ms / 1000, (unsigned)(ms % 1000));
    return json_object_new_double_s((double)ms / 1000, text);
}

static void add_vm_recovery_time_histogram(struct families *f, const char *cause, const struct tally_times *t)
{
    struct json_object *labels;
    uint64_t n = 0;
    char le[16];

    for (unsigned i = 0; i < TALLY_BOUND_COUNT; i++) {
        n += t->within[i];
        labels = add_sample_with_name_suffix(f, "_bucket", json_object_new_int64((int64_t)n));
        (void)snprintf(le, sizeof le, "%u", tally_bounds[i] / 1000);
        view_put_text(labels, "cause", cause);
        view_put_text(labels, "le", le);
    }
    labels = add_sample_with_name_suffix(f, "_bucket", json_object_new_int64((int64_t)t->n));
    view_put_text(labels, "cause", cause);
    view_put_text(labels, "le", "+Inf");
    view_put_text(add_sample_with_name_suffix(f, "_sum", json_seconds(t->ms)), "cause", cause);
    view_put_text(add_sample_with_name_suffix(f, "_count", json_object_new_int64((int64_t)t->n)), "cause",
                  cause);
}

/* Includes counters that are 0, because Prometheus detects an increase only in an existing series. */
static void add_event_counter_metrics(struct families *f)
{
    struct tally t;

    if (f->v->shell == NULL) {
        return;
    }
    shell_tally(f->v->shell, &t);
    begin_metric_family(f, "clusterd_operations_ended_total", "counter",
                        "Number of operations that finished while this node was the coordinator.");
    for (unsigned k = OP_NONE + 1; k < OP_KINDS; k++) {
        for (unsigned st = OPS_DONE; st <= OPS_CANCELLED; st++) {
            add_sample(f, t.ended[k][st], "kind", op_row(k)->word, "result", op_state_key((enum op_state)st),
                       NULL);
        }
    }
    begin_metric_family(f, "clusterd_node_losses_total", "counter",
                        "Number of node losses while this node was the coordinator.");
    add_sample(f, t.losses, NULL);
    begin_metric_family(
        f, "clusterd_fences_total", "counter",
        "Number of fencing attempts that finished while this node was the coordinator (the cluster's "
        "elected leader).");
    add_sample(f, t.fences[1], "result", "done", NULL);
    add_sample(f, t.fences[0], "result", "failed", NULL);
    begin_metric_family(
        f, "clusterd_vm_recovery_duration_seconds", "histogram",
        "Downtime of VMs that were restarted after a node loss or an unexpected stop, while this node was "
        "the coordinator.");
    add_vm_recovery_time_histogram(f, "node", &t.recovered[TALLY_NODE]);
    add_vm_recovery_time_histogram(f, "vm", &t.recovered[TALLY_VM]);
}

/* ---- nodes ---- */

/* Adds a gauge with one sample per node. */
static void add_node_gauge(struct families *f, const char *name, const char *help,
                           uint64_t (*get_value)(const struct state *s, const struct node *n))
{
    begin_metric_family(f, name, "gauge", help);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(f->v->s, id);

        if (n != NULL) {
            add_sample(f, get_value(f->v->s, n), "node", n->name, NULL);
        }
    }
}

/* Adds a gauge for a node attribute with a fixed set of values, `possible_values`. Each node gets one sample
 * per value: 1 for the value that the callback `get_value` returns, and 0 for the others. */
static void add_node_state_gauge(struct families *f, const char *name, const char *label, const char *help,
                                 const char *const *possible_values,
                                 const char *(*get_value)(const struct view *v, const struct node *n))
{
    begin_metric_family(f, name, "gauge", help);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(f->v->s, id);

        for (const char *const *w = possible_values; n != NULL && *w != NULL; w++) {
            add_sample(f, strcmp(*w, get_value(f->v, n)) == 0, "node", n->name, label, *w, NULL);
        }
    }
}

static const char *metric_node_state(const struct view *v, const struct node *n)
{
    return view_node_state(v, n).key;
}

static const char *metric_node_mode(const struct view *v, const struct node *n)
{
    (void)v;
    return node_mode_key(n->mode);
}

static uint64_t metric_node_memory(const struct state *s, const struct node *n)
{
    return node_memory_mib(s, n) * MIB;
}

static uint64_t metric_node_memory_used(const struct state *s, const struct node *n)
{
    return node_memory_used_mib(s, n->id) * MIB;
}

static uint64_t metric_node_cpus(const struct state *s, const struct node *n)
{
    (void)s;
    return n->cpus;
}

static uint64_t metric_node_cpus_used(const struct state *s, const struct node *n)
{
    return s->used.cpus[n->id];
}

static uint64_t metric_node_vm_count(const struct state *s, const struct node *n)
{
    return view_vms_on(s, n->id);
}

static uint64_t metric_node_asleep(const struct state *s, const struct node *n)
{
    (void)s;
    return n->sleep.state == SLEEP_OFF || n->sleep.state == SLEEP_WAKING;
}

static uint64_t metric_node_drill_time(const struct state *s, const struct node *n)
{
    (void)s;
    return (uint64_t)n->drill.passed_ms / 1000;
}

static uint64_t metric_node_failed(const struct state *s, const struct node *n)
{
    (void)s;
    return failure_lasts(n);
}

static void add_node_failure_times(struct families *f)
{
    begin_metric_family(f, "clusterd_node_failure_timestamp_seconds", "gauge",
                        "Time of the node's last failure. A label says how the node was declared off.");
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &f->v->s->node[id];

        if (n->failure.by != OFF_BY_NOTHING) {
            add_sample(f, (uint64_t)n->failure.time_ms / 1000, "node", n->name, "off_by",
                       failure_key(n->failure.by), NULL);
        }
    }
}

static void add_node_disk_metrics(struct families *f)
{
    node_set nodes = f->v->journal != NULL ? f->v->world.members : 0;

    begin_metric_family(
        f, "clusterd_node_slow_write_seconds", "gauge",
        "Time that a write takes on the node's system disk if that disk is slow, otherwise 0.");
    for (node_set left = nodes; left != 0; left &= left - 1) {
        const struct node *n = state_node(f->v->s, node_set_first(left));

        if (n != NULL) {
            struct json_object *seconds = json_seconds(journal_disk_of(f->v->journal, n->id).write_ms);

            view_put_text(add_sample_with_name_suffix(f, NULL, seconds), "node", n->name);
        }
    }
    begin_metric_family(f, "clusterd_node_journal_unwritable", "gauge",
                        "1 if the node's system disk is full, has failed or hangs.");
    for (node_set left = nodes; left != 0; left &= left - 1) {
        const struct node *n = state_node(f->v->s, node_set_first(left));

        if (n != NULL) {
            add_sample(f, (f->v->world.unstored & NODE_BIT(n->id)) != 0, "node", n->name, NULL);
        }
    }
}

static void add_node_states(struct families *f)
{
    static const char *const states[] = {"online",  "joining", "awaited", "daemon-stopped", "daemon-lost",
                                         "unclean", "fencing", "offline", STATE_UNKNOWN,    NULL};

    add_node_state_gauge(
        f, "clusterd_node_state", "state",
        "1 if the node is in the state that the label names, otherwise 0. A lost node has the "
        "state unclean or fencing, and its VMs are not restarted until it is confirmed to be off.",
        states, metric_node_state);
}

static void add_node_metrics(struct families *f)
{
    static const char *const modes[] = {"active", "draining", "drained", NULL};

    add_node_states(f);
    add_node_state_gauge(
        f, "clusterd_node_mode", "mode",
        "1 if the node is in the mode named by the 'mode' label, otherwise 0. Only an active node "
        "accepts VMs.",
        modes, metric_node_mode);
    add_node_gauge(f, "clusterd_node_memory_bytes", "Memory available for VMs on the node.",
                   metric_node_memory);
    add_node_gauge(f, "clusterd_node_memory_used_bytes", "Memory allocated to VMs on the node.",
                   metric_node_memory_used);
    add_node_gauge(f, "clusterd_node_cpus", "Number of CPUs of the node.", metric_node_cpus);
    add_node_gauge(f, "clusterd_node_cpus_used", "Number of vCPUs allocated to VMs on the node.",
                   metric_node_cpus_used);
    add_node_gauge(f, "clusterd_node_asleep",
                   "1 if the node is powered off to save power, or is being woken.", metric_node_asleep);
    add_node_gauge(f, "clusterd_node_failed",
                   "1 if the node has failed, was declared off, and has not returned.", metric_node_failed);
    add_node_failure_times(f);
    add_node_disk_metrics(f);
    add_node_gauge(f, "clusterd_node_vms", "Number of VMs that are running, or may be running, on the node.",
                   metric_node_vm_count);
    add_node_gauge(f, "clusterd_node_drill_timestamp_seconds",
                   "Time when the node last passed a drill, or 0 if it never has.", metric_node_drill_time);
}

static void add_zone_metrics(struct families *f)
{
    const struct state *s = f->v->s;

    if (zone_next(s, NULL) == NULL) {
        return;
    }
    begin_metric_family(f, "clusterd_node_zone", "gauge",
                        "A label gives the node's zone. The value is always 1.");
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].zone[0] != '\0') {
            add_sample(f, 1, "node", s->node[id].name, "zone", s->node[id].zone, NULL);
        }
    }
    begin_metric_family(f, "clusterd_zone_nodes_online", "gauge",
                        "Number of the zone's nodes that are online.");
    EACH_ZONE(s, zone)
    {
        add_sample(f, (uint64_t)__builtin_popcountll(zone_nodes(s, zone) & view_nodes_online(s)), "zone",
                   zone, NULL);
    }
    begin_metric_family(f, "clusterd_zone_loss_keeps_quorum", "gauge",
                        "Whether the other nodes would keep quorum if the zone failed.");
    EACH_ZONE(s, zone)
    {
        add_sample(f, view_zone_loss_keeps_quorum(f->v, zone), "zone", zone, NULL);
    }
}

/* ---- VMs ---- */

static void add_failover_sample(void *ctx, const struct vm_forecast *forecast)
{
    add_sample(ctx, forecast->outcome == VM_RESTARTS, "vm", forecast->vm->name, NULL);
}

static void add_vm_counts(struct families *f)
{
    static const char *const states[] = {"running", "starting", "restoring",  "migrating",
                                         "saving",  "stopping", "paused",     "saved",
                                         "stopped", "failed",   STATE_UNKNOWN};
    unsigned vms[G_N_ELEMENTS(states)] = {0};

    for (unsigned i = 0; i < f->v->s->vms; i++) {
        const char *state = view_vm_state(f->v, f->v->s->vm[i]).key;

        for (unsigned k = 0; k < G_N_ELEMENTS(states); k++) {
            vms[k] += strcmp(states[k], state) == 0;
        }
    }
    begin_metric_family(f, "clusterd_vms", "gauge", "Number of VMs in each state.");
    for (unsigned k = 0; k < G_N_ELEMENTS(states); k++) {
        add_sample(f, vms[k], "state", states[k], NULL);
    }
}

static void add_vm_metrics(struct families *f)
{
    const struct state *s = f->v->s;

    begin_metric_family(
        f, "clusterd_vm_up", "gauge",
        "1 if the VM is running, 0 if it should be running but is not. Manually suspended VMs and VMs "
        "that should be off have no sample.");
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm->wanted == WANT_RUNNING && !vm->suspended) {
            add_sample(f, view_vm_is_up(f->v, vm), "vm", vm->name, NULL);
        }
    }
    begin_metric_family(f, "clusterd_vm_ready", "gauge",
                        "1 if the VM is up and ready: its application check has passed since it booted or, "
                        "without a check, its guest agent answers, if it ever has. Otherwise 0.");
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm->wanted == WANT_RUNNING && !vm->suspended) {
            add_sample(f, view_vm_is_up(f->v, vm) && view_vm_is_ready(f->v, vm, view_vm_state(f->v, vm)),
                       "vm", vm->name, NULL);
        }
    }
    begin_metric_family(f, "clusterd_vm_can_fail_over", "gauge",
                        "1 if another node could restart the running VM, otherwise 0. VMs that are not "
                        "restarted automatically have no sample.");
    (void)view_forecast_each_crash(f->v, add_failover_sample, f);
    add_vm_counts(f);
}

/* ---- load ---- */

static const struct {
    const char *of_node, *of_vm; /* metric names; of_vm may be NULL */
    uint64_t bytes;              /* bytes per unit of the measured value; 0 if it is not a size */
    const char *help;
} load_families[LOAD_FIGURES] = {
    [LOAD_CPU] = {"clusterd_node_load_cpus", "clusterd_vm_load_cpus", 0, "Average number of CPUs in use."},
    [LOAD_READY] = {"clusterd_node_load_waiting_cpus", "clusterd_vm_load_waiting_cpus", 0,
                    "Average number of vCPUs that are ready to run, but wait for a CPU."},
    [LOAD_STALL] = {"clusterd_node_load_memory_stall_ratio", NULL, 0,
                    "Share of the time in which tasks wait for memory."},
    [LOAD_SWAP] = {"clusterd_node_load_swap_bytes", "clusterd_vm_load_swap_bytes", MIB,
                   "VM memory that the host has swapped out."},
    [LOAD_DISK] = {"clusterd_node_load_disk_bytes_per_second", "clusterd_vm_load_disk_bytes_per_second", 1024,
                   "Average rate of VM disk reads and writes."},
    [LOAD_NETWORK] = {"clusterd_node_load_network_bytes_per_second",
                      "clusterd_vm_load_network_bytes_per_second", 1024,
                      "Average rate of VM network traffic in both directions."},
};

/* Adds one load measurement of a node or VM as a sample. If *unstarted_family_name is not NULL, first begins
 * the metric family with that name, and sets *unstarted_family_name to NULL so that later calls add to the
 * same family. */
static void add_load_sample(struct families *f, const char **unstarted_family_name, enum load_figure figure,
                            const struct load_series *series, const char *label_name, const char *label_value)
{
    uint64_t bytes = load_families[figure].bytes;

    if (series == NULL) {
        return;
    }
    if (*unstarted_family_name != NULL) {
        begin_metric_family(f, *unstarted_family_name, "gauge", load_families[figure].help);
        *unstarted_family_name = NULL;
    }
    view_put_text(add_sample_with_name_suffix(
                      f, NULL,
                      bytes != 0 ? json_object_new_int64((int64_t)series->window.of[figure] * (int64_t)bytes)
                                 : view_load_measurement_json(&series->window, figure)),
                  label_name, label_value);
}

static void add_node_loads(struct families *f)
{
    for (unsigned figure = 0; figure < LOAD_FIGURES; figure++) {
        const char *name = load_families[figure].of_node;

        for (uint32_t id = 1; id <= NODES_MAX; id++) {
            const struct node *n = state_node(f->v->s, id);

            if (n != NULL) {
                add_load_sample(f, &name, (enum load_figure)figure, view_node_load_series(f->v, n), "node",
                                n->name);
            }
        }
    }
}

/* Each node reports the load of only its own VMs, because five samples for each of 8,000 VMs would be too
 * many for one node. */
static void add_vm_loads(struct families *f)
{
    unsigned n;
    struct vm *const *here = state_on(f->v->s, f->v->world.self, &n);

    for (unsigned figure = 0; figure < LOAD_FIGURES; figure++) {
        const char *name = load_families[figure].of_vm;

        for (unsigned i = 0; i < n && load_families[figure].of_vm != NULL; i++) {
            if (vm_where(f->v->s, here[i]) == f->v->world.self) {
                add_load_sample(f, &name, (enum load_figure)figure, view_vm_load_series(f->v, here[i]), "vm",
                                here[i]->name);
            }
        }
    }
}

/* ---- volumes, fence devices, operations ---- */

/* Adds a gauge with one sample per volume. The callback also receives the set of online nodes. */
static void add_volume_gauge(struct families *f, const char *name, const char *help,
                             uint64_t (*get_value)(const struct volume *vol, node_set online))
{
    const struct state *s = f->v->s;
    node_set online = view_nodes_online(s);

    begin_metric_family(f, name, "gauge", help);
    for (unsigned i = 0; i < s->volumes; i++) {
        add_sample(f, get_value(s->volume[i], online), "volume", s->volume[i]->name, NULL);
    }
}

static uint64_t metric_volume_size(const struct volume *vol, node_set online)
{
    (void)online;
    return vol->size_bytes;
}

static uint64_t metric_volume_free(const struct volume *vol, node_set online)
{
    (void)online;
    return vol->free_bytes;
}

static uint64_t metric_volume_low_space_threshold(const struct volume *vol, node_set online)
{
    (void)online;
    /* A volume of block devices or network disks has no low-space threshold, because its disks are
     * allocated at full size. */
    return volume_has_files(vol) ? volume_low_bytes(vol->size_bytes) : 0;
}

static uint64_t metric_volume_verified_node_count(const struct volume *vol, node_set online)
{
    return (uint64_t)__builtin_popcountll(online & volume_verified_nodes(vol));
}

static uint64_t metric_volume_missing_node_count(const struct volume *vol, node_set online)
{
    return volume_is_exclusive(vol) ? volume_verified_nodes(vol) == 0
                                    : (uint64_t)__builtin_popcountll(online & ~volume_verified_nodes(vol));
}

/* Unlike the two older metrics, these include manual backups and all directories. */
static void add_backup_summaries(struct families *f, int64_t now_ms)
{
    const struct state *s = f->v->s;
    g_autofree int64_t *newest_ms = g_new(int64_t, s->vms);
    struct backup_summary summary;

    begin_metric_family(
        f, "clusterd_vm_backup_state", "gauge",
        "A label gives the state of the VM's backups, including manual ones. The value is always "
        "1. VMs without a backup directory or a backup have no sample.");
    for (unsigned i = 0; i < s->vms; i++) {
        backup_summarize(s, s->vm[i], f->v->world.self, now_ms, &summary);
        newest_ms[i] = summary.newest_ms;
        if (summary.is_known) {
            add_sample(f, 1, "vm", s->vm[i]->name, "state", backup_state_key(summary.state), NULL);
        }
    }
    begin_metric_family(f, "clusterd_vm_backup_newest_timestamp_seconds", "gauge",
                        "Time of the VM's newest recovery point in any directory.");
    for (unsigned i = 0; i < s->vms; i++) {
        if (newest_ms[i] != 0) {
            add_sample(f, (uint64_t)newest_ms[i] / 1000, "vm", s->vm[i]->name, NULL);
        }
    }
}

static void add_backup_metrics(struct families *f)
{
    const struct state *s = f->v->s;
    int64_t now_ms = realtime_ms();

    begin_metric_family(
        f, "clusterd_vm_backup_ok", "gauge",
        "0 if the VM's last scheduled backup failed or has shortcomings that are not accepted, or "
        "the next is overdue, otherwise 1. VMs without a backup schedule have no sample.");
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (backup_schedule_text(s, vm)[0] != '\0') {
            add_sample(f, backup_is_good(s, vm, f->v->world.self, now_ms), "vm", vm->name, NULL);
        }
    }
    begin_metric_family(f, "clusterd_vm_backup_timestamp_seconds", "gauge",
                        "Time of the VM's newest recovery point in its backup_to directory.");
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->backup.done_ms != 0) {
            add_sample(f, (uint64_t)s->vm[i]->backup.done_ms / 1000, "vm", s->vm[i]->name, NULL);
        }
    }
    add_backup_summaries(f, now_ms);
}

static void add_volume_metrics(struct families *f)
{
    add_volume_gauge(f, "clusterd_volume_size_bytes", "Size of the volume's file system.",
                     metric_volume_size);
    add_volume_gauge(f, "clusterd_volume_free_bytes", "Free space in the volume's file system.",
                     metric_volume_free);
    add_volume_gauge(f, "clusterd_volume_low_bytes",
                     "Free space below which the volume is reported as nearly full.",
                     metric_volume_low_space_threshold);
    add_volume_gauge(f, "clusterd_volume_nodes", "Number of online nodes on which the volume is available.",
                     metric_volume_verified_node_count);
    add_volume_gauge(f, "clusterd_volume_missing_nodes",
                     "Number of online nodes on which the volume is not available.",
                     metric_volume_missing_node_count);
}

static uint64_t metric_node_needed_by_storage(const struct state *s, const struct node *n)
{
    return (storage_nodes_with_tolerance(s, 0) & NODE_BIT(n->id)) != 0;
}

static void add_storage_metrics(struct families *f)
{
    static const char *const conditions[STORAGE_HEALTH_FINDINGS] = {[STORAGE_STOPPED] = "stopped",
                                                                    [STORAGE_DEGRADED] = "degraded",
                                                                    [STORAGE_NEARLY_FULL] = "nearly-full",
                                                                    [STORAGE_UNKNOWN] = "unknown"};

    begin_metric_family(f, "clusterd_storage_condition", "gauge",
                        "1 if a node reports that Ceph or DRBD is in the condition that the label names.");
    for (enum storage_finding i = 0; i < STORAGE_HEALTH_FINDINGS; i++) {
        add_sample(f, storage_first_reporter(f->v->s, i) != NULL, "condition", conditions[i], NULL);
    }
    add_node_gauge(f, "clusterd_node_needed_by_storage", "1 if the loss of the node would stop the storage.",
                   metric_node_needed_by_storage);
}

static void add_fence_device_metrics(struct families *f)
{
    begin_metric_family(
        f, "clusterd_fence_device_up", "gauge",
        "1 if the fence device works, 0 if it does not or is untested. It works if its last action "
        "succeeded and it has reported ON for each of its nodes while that node was running.");
    for (unsigned i = 0; i < f->v->s->fences; i++) {
        const struct fence_device *d = f->v->s->fence[i];
        bool failed = d->error[0] != '\0' || d->failing != 0;

        add_sample(f, d->tested && !failed && fence_unverified_nodes(f->v->s, d) == 0, "device", d->name,
                   NULL);
    }
}

static void add_operation_metrics(struct families *f)
{
    unsigned ops[OP_KINDS] = {0};

    for (unsigned i = 0; i < f->v->s->ops; i++) {
        ops[f->v->s->op[i].kind] += f->v->s->op[i].state < OPS_DONE;
    }
    begin_metric_family(f, "clusterd_operations", "gauge", "Number of operations in progress.");
    for (unsigned k = OP_NONE + 1; k < OP_KINDS; k++) {
        add_sample(f, ops[k], "kind", op_row(k)->word, NULL);
    }
}

static void add_cluster_wide_metrics(struct families *f)
{
    struct problems *problems = view_problems(f->v);
    struct spare sp;

    add_gauge(f, "clusterd_problems", "Number of problems that clusterctl status reports.",
              problems_count(problems));
    problems_free(problems);
    add_gauge(f, "clusterd_high_availability_paused",
              "Whether high availability (automatic fencing and VM restarts) is paused.",
              f->v->s->disarm.index != 0);
    if (view_spare(f->v, &sp)) {
        add_gauge(f, "clusterd_spare_nodes",
                  "Number of nodes that can fail while the others still have capacity for all VMs.",
                  view_spare_nodes(f->v, &sp));
    }
    add_gauge(f, "clusterd_spare_nodes_wanted", "Value of the spare_nodes option.", f->v->s->opt.spare_nodes);
    add_node_metrics(f);
    add_zone_metrics(f);
    add_node_loads(f);
    add_vm_metrics(f);
    add_backup_metrics(f);
    add_volume_metrics(f);
    add_storage_metrics(f);
    add_fence_device_metrics(f);
    add_operation_metrics(f);
}

/* Only one node of a partition without quorum exports the states, so that sums count each VM once. */
static bool speaks_for_partition(const struct view *v)
{
    return !v->quorate && node_set_first(~view_unreachable_nodes(v)) == v->world.self;
}

static int handle_metrics(struct call *c, struct json_object **result)
{
    struct families f = {&c->view, json_object_new_array(), NULL};
    bool coordinator = f.v->quorate && f.v->s->coordinator == f.v->world.self;

    add_local_metrics(&f, coordinator);
    add_event_counter_metrics(&f);
    add_vm_loads(&f);
    if (coordinator) {
        add_cluster_wide_metrics(&f);
    } else if (speaks_for_partition(f.v)) {
        add_node_states(&f);
        add_vm_counts(&f);
    }
    *result = answer_wrap("metrics", f.list);
    return 0;
}

const struct handler metrics_handlers[] = {
    {"metrics", EV_NONE, handle_metrics},
    {.name = NULL},
};
