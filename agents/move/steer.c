#include "move/steer.h"

#include <fcntl.h>
#include <libvirt/libvirt-qemu.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/rc.h"
#include "common/units.h"
#include "base/bounded.h"
#include "base/ocf.h"
#include "vm/vm.h"
#include "move/converge.h"
#include "move/memory_data.h"
#include "move/transport.h"

#define UNLIMITED_MIB       (INT64_MAX >> 20) /* libvirt's value for unlimited */
#define MIB                 (1024ull * 1024)
#define NETWORK_CHANGES_MAX 3    /* few restarts on another network, because a link might flap */
#define SHORT_MS            1000 /* a migration is left alone for this long at its start */
#define STOP_TOLD_MAX_MS    1000000
#define RETRY_MS            1000
#define ASK_MS              10000

/* ---- the bandwidth limit ---- */

/* Sets the bandwidth limit in MiB/s (0: unlimited). Returns false if libvirt refuses, for example because
 * the migration has just ended. */
static bool set_migration_bandwidth(virDomainPtr dom, unsigned long mib_per_second)
{
    unsigned long most = mib_per_second != 0 ? mib_per_second : (unsigned long)UNLIMITED_MIB;

    if (virDomainMigrateSetMaxSpeed(dom, most, 0) < 0) {
        return false;
    }
    (void)virDomainMigrateSetMaxSpeed(dom, most, VIR_DOMAIN_MIGRATE_MAX_SPEED_POSTCOPY);
    return true;
}

/* Reads the list of migration networks from the file in the parameter `networks`, which clusterd updates
 * during a migration. Returns false if clusterd has sent no list since the migration began. */
static bool read_network_update(struct lanes *networks)
{
    char text[8192];

    (void)read_start_of_file("", ocf_get("told"), text, sizeof text);
    lanes_parse_network_list(networks, text);
    return networks->n > 1;
}

static const struct lane *find_migration_network(const struct lanes *l, const char *name)
{
    for (unsigned i = 0; i + 1 < l->n; i++) {
        if (strcmp(l->lane[i].name, name) == 0) {
            return &l->lane[i];
        }
    }
    return NULL;
}

/* Returns the latest bandwidth limit for the network in use. */
static unsigned long read_bandwidth_limit(const struct lanes *l)
{
    struct lanes told;
    const struct lane *latest =
        read_network_update(&told) ? find_migration_network(&told, lanes_current_network(l)->name) : NULL;

    return (latest != NULL ? latest : lanes_current_network(l))->mib;
}

/* Returns true if the migration should restart on a newly assigned network (REQ-L12). QEMU cannot move a
 * running migration to another connection, so a restart is worthwhile only in the first half of the first
 * pass over the memory, or if the current network has failed. */
static bool should_change_network(struct steer *s, const struct pace *p)
{
    const struct lanes *l = s->share.lanes;
    const char *own = lanes_current_network(l)->name;

    if (!s->may_change_network || l->changes >= NETWORK_CHANGES_MAX || !read_network_update(&s->told) ||
        strcmp(s->told.assigned, l->assigned) == 0 || strcmp(s->told.assigned, own) == 0) {
        return false;
    }
    s->changes_network = (own[0] != '\0' && find_migration_network(&s->told, own) == NULL) ||
                         (p->pass == 1 && p->left > p->total / 2);
    return s->changes_network;
}

void bandwidth_share_init_and_apply(struct share *s, const struct lanes *l, virDomainPtr dom)
{
    *s = (struct share){.lanes = l, .mib = read_bandwidth_limit(l)};
    (void)set_migration_bandwidth(dom, s->mib);
}

/* Applies clusterd's latest bandwidth limit to the migration. */
static void update_bandwidth_share(struct share *s, virDomainPtr dom)
{
    unsigned long mib = read_bandwidth_limit(s->lanes);

    if (mib != s->mib && set_migration_bandwidth(dom, mib)) { /* after a failure, the next call retries */
        s->mib = mib;
    }
}

/* ---- reports ---- */

static void report_convergence_step(const struct converge_next *next, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

static void report_convergence_step(const struct converge_next *next, const char *fmt, ...)
{
    char what[100];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(what, sizeof what, fmt, ap);
    va_end(ap);
    ocf_say("progress: step: %s: %s", what, next->why);
    ocf_say("step: %s: %s", what, next->why);
}

/* ---- QMP commands that libvirt has no API for ---- */

/* Runs a QMP command and returns its result, which the caller releases. Returns NULL on failure. */
static json_object *run_qmp_command(virDomainPtr dom, const char *command)
{
    AUTO_FREE char *answer = NULL;
    AUTO_JSON json_object *doc = NULL;
    json_object *value = NULL;

    if (virDomainQemuMonitorCommand(dom, command, &answer, 0) < 0) {
        return NULL;
    }
    doc = json_tokener_parse(answer);
    if (json_object_object_get_ex(doc, "return", &value)) {
        (void)json_object_get(value);
    }
    return value;
}

bool steer_qemu_has_capability(virDomainPtr dom, const char *capability)
{
    AUTO_JSON json_object *all = run_qmp_command(dom, "{\"execute\":\"query-migrate-capabilities\"}");
    size_t n = json_object_is_type(all, json_type_array) ? json_object_array_length(all) : 0;

    for (size_t i = 0; i < n; i++) {
        json_object *one = json_object_array_get_idx(all, i);
        const char *name = json_object_get_string(json_object_object_get(one, "capability"));

        if (name != NULL && strcmp(name, capability) == 0) {
            return true;
        }
    }
    return false;
}

bool steer_target_is_starting(void *steer)
{
    AUTO_JSON json_object *state =
        run_qmp_command(((struct steer *)steer)->dom, "{\"execute\":\"query-migrate\"}");
    const char *status = json_object_get_string(json_object_object_get(state, "status"));

    return state != NULL &&
           (status == NULL || (strcmp(status, "setup") != 0 && strcmp(status, "active") != 0));
}

/*
 * Has QEMU measure the guest's dirty rate over one second: the first call starts the measurement, and
 * later calls fetch the result. libvirt's own figure is not used, because it counts each page once per
 * pass, and so underestimates a guest that keeps rewriting the same memory.
 */
static void measure_dirty_rate(struct steer *s)
{
    json_object *answer, *rate = NULL;

    if (!s->asked) {
        answer = run_qmp_command(s->dom, "{\"execute\":\"calc-dirty-rate\",\"arguments\":{\"calc-time\":1}}");
        s->asked = true;
    } else {
        answer = run_qmp_command(s->dom, "{\"execute\":\"query-dirty-rate\"}");
        if (json_object_object_get_ex(answer, "dirty-rate", &rate) && json_object_get_int64(rate) >= 0) {
            s->dirty = (unsigned long long)json_object_get_int64(rate) * MIB + 1;
        }
    }
    json_object_put(answer);
}

/* Sets the vCPU throttling that QEMU applies at its next throttling step, between two passes. */
static bool throttle_vcpus(struct steer *s, uint32_t percent)
{
    char command[200];
    AUTO_JSON json_object *answer = NULL;

    (void)snprintf(command, sizeof command,
                   "{\"execute\":\"migrate-set-parameters\",\"arguments\":{\"cpu-throttle-initial\":%u,"
                   "\"cpu-throttle-increment\":%u,\"max-cpu-throttle\":%u}}",
                   percent, percent, percent);
    answer = run_qmp_command(s->dom, command);
    return answer != NULL;
}

/* ---- convergence steps ---- */

/* Applies one decision of converge_decide_next_step(), such as throttling the vCPUs. Returns false if the
 * migration is to be aborted. */
static bool apply_converge_step(struct steer *s, const struct converge_next *next)
{
    switch (next->step) {
    case CONVERGE_STOP:
        s->stop_ms = next->value;
        if (virDomainMigrateSetMaxDowntime(s->dom, next->value, 0) == 0) {
            report_convergence_step(next, "raising the allowed downtime to %s",
                                    duration_text(next->value).text);
        }
        return true;
    case CONVERGE_SLOW:
        s->slow = next->value;
        s->slowed = false;
        s->slow_since = s->pass;
        if (throttle_vcpus(s, next->value)) {
            report_convergence_step(next, "throttling the guest's vCPUs by %u %%", next->value);
        } else {
            s->may_slow = false;
        }
        return true;
    case CONVERGE_POST_COPY:
        if (virDomainMigrateStartPostCopy(s->dom, 0) == 0) {
            s->switched = true;
            s->post_copy_moved = monotonic_ms();
            /* clusterd searches this message for "(post-copy)" */
            report_convergence_step(
                next, "the VM now runs on the target node while its remaining memory is copied (post-copy)");
        } else {
            s->may_post_copy = false;
        }
        return true;
    case CONVERGE_GIVE_UP:
        report_convergence_step(next, "aborting the live migration");
        (void)snprintf(s->why, sizeof s->why, "%s", next->why);
        return false;
    case CONVERGE_GOES_ON:
        break;
    }
    return true;
}

/*
 * Returns the rate of the pass over the memory that has just ended, in bytes of guest memory per second, or 0
 * if it is unknown. Compressed pages make it higher than the network's rate. Short passes appear slower than
 * they are, because they are sampled only twice a second. The result is therefore never less than half the
 * rate of the pass before (s->speed).
 */
static unsigned long long previous_pass_rate(const struct steer *s, const struct pace *p, long now)
{
    unsigned long long speed = s->left * 1000 / ((unsigned long long)(now - s->pass_began) + 1);

    if (s->pass <= 1 &&
        p->meter.scan_ms > SHORT_MS) { /* later passes have no empty memory to speed them up */
        return p->meter.link_ms >= SHORT_MS ? meter_data_rate(&p->meter) : 0;
    }
    return s->pass > 2 && s->speed / 2 > speed ? s->speed / 2 : speed;
}

/*
 * Scales up QEMU's downtime limit by the compression ratio. QEMU divides the remaining uncompressed bytes
 * by the compressed transfer rate, and so overestimates the downtime.
 */
static void scale_downtime_limit(struct steer *s, const struct pace *p)
{
    unsigned long long ms = s->stop_ms;

    if (!s->compresses || s->speed == 0 || p->pass < 2) {
        return;
    }
    ms = p->rate > 0 && p->rate < s->speed ? ms * s->speed / p->rate : ms;
    ms = ms > STOP_TOLD_MAX_MS ? STOP_TOLD_MAX_MS : ms;
    if (ms > s->stop_told_ms + s->stop_told_ms / 4 || ms < s->stop_told_ms / 2) {
        s->stop_told_ms = ms;
        (void)virDomainMigrateSetMaxDowntime(s->dom, ms, 0);
    }
}

static struct converge_facts collect_converge_facts(const struct steer *s, unsigned long long bytes_left)
{
    long time_ms = s->until - monotonic_ms();

    return (struct converge_facts){.pass = s->pass,
                                   .left = bytes_left,
                                   .was = s->left,
                                   .rate = s->speed,
                                   .dirty = s->dirty,
                                   .time_ms = time_ms > 0 ? (uint64_t)time_ms : 0,
                                   .stop_ms = s->stop_ms,
                                   .stop_max_ms = s->stop_max_ms,
                                   .slow = s->slow,
                                   .slowed = s->slowed,
                                   .slow_since = s->slow_since,
                                   .may_slow = s->may_slow,
                                   .may_post_copy = s->may_post_copy};
}

/* When QEMU begins a new pass over the memory, with `bytes_left` bytes to copy, decides and applies the
 * measures that help the migration converge. Returns false to abort the migration. */
static bool apply_convergence_steps_for_pass(struct steer *s, unsigned long long bytes_left)
{
    struct converge_next next;

    do {
        struct converge_facts f = collect_converge_facts(s, bytes_left);

        next = converge_decide_next_step(&f);
        if (!apply_converge_step(s, &next)) {
            return false;
        }
    } while (next.step != CONVERGE_GOES_ON && !s->switched);
    return true;
}

/* Decides once, when the first pass has copied some data, whether the link is so slow that a restart with
 * compression would finish sooner. */
static bool should_restart_with_compression(struct steer *s, const struct pace *p, long now)
{
    struct compression_facts facts = {.link_rate = p->meter.link_peak_rate, .memory = p->total};

    if (p->pass > 1 || p->meter.link_ms < SHORT_MS) {
        return false;
    }
    facts.data = memory_data_of_vm(vm.uuid);
    facts.left_ms = meter_data_left_ms(&p->meter, facts.data);
    facts.spent_ms = (uint64_t)(now - s->began);
    s->slow_link = transport_should_compress(&facts);
    if (s->slow_link) {
        ocf_say("progress: step: restarting with memory compression because the network link is slow (%.1f "
                "MiB/s)",
                (double)facts.link_rate / (double)MIB);
    }
    s->may_pack = false;
    return s->slow_link;
}

/* Records the latest statistics, and whether throttling has taken effect. */
static void record_migration_statistics(struct steer *s, const struct pace *p, long now)
{
    if (s->began == 0 && p->pass > 0) {
        s->began = s->pass_began = s->looked = now;
        s->left = p->total;
    }
    s->pace = *p;
    if (!s->slowed && s->slow != 0 && p->throttle >= s->slow) {
        s->slowed = true;
        s->slow_since = p->pass;
    }
}

/* Aborts the first pass if the memory that is not empty cannot be copied in time. */
static bool judge_first_pass(struct steer *s, const struct pace *p)
{
    if (p->meter.link_ms < METER_JUDGE_MS || meter_data_rate(&p->meter) == 0) {
        return true;
    }
    s->pass = 1;
    s->speed = meter_data_rate(&p->meter);
    return apply_convergence_steps_for_pass(s, meter_data_left(&p->meter, memory_data_of_vm(vm.uuid)));
}

/* On a network that drops large packets, libvirt's small keepalive messages still arrive. The migration would
 * then wait until its timeout. */
static bool is_stalled_by_packet_loss(struct steer *s, const struct pace *p, long now)
{
    char fault[LANE_FAULT_SIZE];

    if (s->sent_at == 0 || p->sent != s->pace.sent) {
        s->sent_at = now;
    }
    if (s->stalled_ms == 0 || s->switched || now - s->sent_at < s->stalled_ms) {
        return false;
    }
    s->sent_at = now;
    if (steer_target_is_starting(s) || lanes_find_fault(s->share.lanes, fault) != LANE_DROPS_LARGE_PACKETS) {
        return false;
    }
    lanes_describe_current_network(s->share.lanes, fault, s->why, sizeof s->why);
    s->network_failed = true;
    return true;
}

bool steer_running_migration(void *arg, const struct pace *p)
{
    struct steer *s = arg;
    long now = monotonic_ms(), since_ms = now - s->looked;
    unsigned long long left;
    bool gets_on;

    if (is_stalled_by_packet_loss(s, p, now)) {
        return false;
    }
    record_migration_statistics(s, p, now);
    update_bandwidth_share(&s->share, s->dom);
    s->looked = now;
    if (p->pass == 0 || s->switched || now - s->began < SHORT_MS) {
        return true;
    }
    if (should_change_network(s, p) || (s->may_pack && should_restart_with_compression(s, p, now))) {
        return false;
    }
    if (s->dirty == 0) {
        measure_dirty_rate(s);
    }
    scale_downtime_limit(s, p);
    if (p->pass == s->pass) {
        return true;
    }
    if (p->pass == 1) {
        return judge_first_pass(s, p);
    }
    s->speed = previous_pass_rate(s, p, now);
    /* Estimates what was left when the pass began. */
    left = p->left + s->speed * (unsigned long long)since_ms / 2000;
    s->pass = p->pass;
    gets_on = s->speed == 0 || apply_convergence_steps_for_pass(s, left);
    s->left = left;
    s->pass_began = now;
    return gets_on;
}

/* ---- post-copy ---- */

#if LIBVIR_CHECK_VERSION(8, 5, 0)
#define RESUME_FLAG VIR_MIGRATE_POSTCOPY_RESUME
#else
#define RESUME_FLAG 0
#endif

unsigned post_copy_resume_flag(void)
{
    return RESUME_FLAG;
}

/* Asks libvirt for the bytes sent instead of relying on the last statistics, because QEMU might still be
 * sending after libvirt's migration call has failed or was cancelled. */
bool post_copy_is_stalled(void *steer)
{
    struct steer *s = steer;
    virDomainJobInfo job;

    if (!s->switched) {
        return false;
    }
    if (virDomainGetJobInfo(s->dom, &job) == 0 && job.memProcessed > s->post_copy_sent) {
        s->post_copy_sent = job.memProcessed;
        s->post_copy_moved = monotonic_ms();
    }
    return monotonic_ms() - s->post_copy_moved > POST_COPY_STALL_MS;
}

void post_copy_pause_if_stalled(void *steer)
{
    if (post_copy_is_stalled(steer)) {
#if LIBVIR_CHECK_VERSION(8, 5, 0)
        (void)virDomainAbortJobFlags(((struct steer *)steer)->dom, VIR_DOMAIN_ABORT_JOB_POSTCOPY);
#endif
    }
}

static const char *asked_uri;

enum { RESUMES, SILENT, CANNOT_RESUME };

static int query_post_copy_resume_support(void)
{
    unsigned long version = 0;
    AUTO_CONNECTION virConnectPtr conn = NULL;

    if (virt_open(asked_uri, true, &conn, NULL) != RC_OK || virConnectGetLibVersion(conn, &version) < 0) {
        return SILENT;
    }
    return libvirt_can_resume_post_copy(version) ? RESUMES : CANNOT_RESUME;
}

/* Checks whether the libvirt at uri can resume post-copy. Uses a child process, because the link to that
 * host might be down. */
static int query_resume_support_in_child(const char *uri)
{
    CLEANUP(buf_fini) struct buf unused = BUF_INIT;
    int answer;

    asked_uri = uri;
    answer = bounded_ask(query_post_copy_resume_support, ASK_MS, &unused);
    return answer < 0 ? SILENT : answer;
}

static bool fail_with_reason(char *why, size_t size, const char *reason)
{
    (void)snprintf(why, size, "%s", reason);
    return false;
}

/*
 * Resuming the migration is safe (C5): only the pages that the target lacks are sent, and the guest never
 * runs on the source again. The agent keeps the VM's lock while it waits, so the claims on both nodes
 * remain. clusterd terminates the agent if the target node is lost.
 */
bool post_copy_await_resumable(struct steer *s, const char *target_uri, char *why, size_t size)
{
    for (;;) {
        enum virt_state here;
        int local, remote;

        ocf_sleep_ms(RETRY_MS);
        here = vm_state_at(ocf_get("hypervisor"));
        if (here != VIRT_CRASHED && here != VIRT_UNKNOWN) {
            return false; /* post-copy never began, or QEMU finished without libvirt */
        }
        if (bounded_cancelled() || monotonic_ms() >= s->until || post_copy_is_stalled(s)) {
            return fail_with_reason(
                why, size, "the interrupted post-copy migration could not be resumed before the timeout");
        }
        if (vm_state_at(target_uri) == VIRT_ABSENT) {
            return fail_with_reason(why, size, "QEMU has exited on the target node");
        }
        local = query_resume_support_in_child(ocf_get("hypervisor"));
        remote = query_resume_support_in_child(target_uri);
        if (RESUME_FLAG == 0 || local == CANNOT_RESUME || remote == CANNOT_RESUME) {
            return fail_with_reason(why, size,
                                    "libvirt 11.2, 11.3 and versions before 8.5 cannot resume a migration");
        }
        if (here == VIRT_CRASHED && local == RESUMES && remote == RESUMES) {
            return true;
        }
    }
}
