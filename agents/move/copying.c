#include "move/copying.h"

#include <glib.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"
#include "common/units.h"
#include "base/ocf.h"
#include "vm/vm.h"
#include "move/live_switch.h"
#include "move/memory_data.h"
#include "move/tls_handshake.h"
#include "move/tls_rekey.h"

#define DEFAULT_DOWNTIME_MS 300   /* QEMU's default downtime */
#define STALLED_MS          15000 /* after this long without data, try another network */
#define FINAL_STATS_MS      500   /* time to wait for the migration's final statistics */
#define SETUP_KIB_PER_MS    16384 /* QEMU prepares its dirty page log before it sends anything */
#define BUSY_PERCENT        40

/* Enables auto-converge, which QEMU accepts only at the start of a migration. Throttling starts at one
 * percent, until steer.c raises it. */
static int add_auto_converge_params(virTypedParameterPtr *params, int *n, int *max)
{
    int rc = virTypedParamsAddInt(params, n, max, VIR_MIGRATE_PARAM_AUTO_CONVERGE_INITIAL, 1);

    return rc == 0 ? virTypedParamsAddInt(params, n, max, VIR_MIGRATE_PARAM_AUTO_CONVERGE_INCREMENT, 1) : rc;
}

static int add_bandwidth_params(const struct copying *c, unsigned long long mib_s,
                                virTypedParameterPtr *params, int *n, int *max)
{
    int rc = virTypedParamsAddULLong(params, n, max, VIR_MIGRATE_PARAM_BANDWIDTH, mib_s);

    return rc == 0 && c->steer.may_post_copy
               ? virTypedParamsAddULLong(params, n, max, VIR_MIGRATE_PARAM_BANDWIDTH_POSTCOPY, mib_s)
               : rc;
}

/* An operator's choice of RDMA overrides the tunnel. The method that replaces a refused RDMA does not. */
static bool uses_tunnel(const struct copying *c)
{
    return c->route.tunnelled && c->method != METHOD_RDMA;
}

static unsigned migration_flags(const struct copying *c)
{
    unsigned flags = VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER;

    flags |= c->stands_still ? 0 : VIR_MIGRATE_ABORT_ON_ERROR;
    /* C5: live_switch.h or the cluster resumes the VM. libvirt cannot combine that with post-copy. */
    flags |= c->steer.may_post_copy ? VIR_MIGRATE_POSTCOPY : VIR_MIGRATE_PAUSED;
    /* The cluster knows that the storage is shared. */
    flags |= ocf_bool("migrate_unsafe") ? VIR_MIGRATE_UNSAFE : 0;
    flags |= c->steer.may_slow ? VIR_MIGRATE_AUTO_CONVERGE : 0;
    flags |= c->resumes ? post_copy_resume_flag() : 0;
    flags |= c->route.tls && c->method != METHOD_RDMA ? VIR_MIGRATE_TLS : 0;
    flags |= uses_tunnel(c) ? VIR_MIGRATE_TUNNELLED : 0;
    return flags;
}

/* Gets the URI that the memory is sent to, or "" to let libvirt choose. */
static void build_migration_data_uri(const struct copying *c, char out[600])
{
    char lane[80];
    const char *uri = lanes_format_current_network_uri(&c->lanes, lane, sizeof lane) ? lane
                      : c->data_uri[0] != '\0'                                       ? c->data_uri
                                                                                     : c->route.data_uri;

    if (c->method == METHOD_RDMA) {
        const char *host = strstr(uri, "://");

        (void)snprintf(out, 600, "rdma://%s", host != NULL ? host + 3 : c->target);
    } else {
        (void)snprintf(out, 600, "%s", uri);
    }
}

/* Saves the error in c->why. If the target's hook refused the VM, keeps only the hook's reason,
 * without the command line that libvirt puts before it. */
static void save_error(struct copying *c, const char *why)
{
    static const char mark[] = "ocf-exit-reason:";
    const char *own = strstr(why, mark);

    if (own == NULL) {
        (void)snprintf(c->why, sizeof c->why, "%s", why);
        return;
    }
    own += sizeof mark - 1;
    (void)snprintf(c->why, sizeof c->why, "%.*s", (int)strcspn(own, "\n"), own);
}

static int add_target_xml_param(const struct copying *c, unsigned flags, virTypedParameterPtr *params, int *n,
                                int *max)
{
    bool single_tls_stream = (flags & VIR_MIGRATE_TLS) != 0 && !method_is_parallel(c->method) && !c->resumes;
    AUTO_FREE char *changed = single_tls_stream ? tls_rekey_build_target_xml(c->dom, c->xml) : NULL;
    const char *xml = changed != NULL ? changed : c->xml;

    return xml != NULL ? virTypedParamsAddString(params, n, max, VIR_MIGRATE_PARAM_DEST_XML, xml) : 0;
}

static int call_libvirt_migrate(void *arg)
{
    struct copying *c = arg;
    unsigned flags = migration_flags(c);
    virTypedParameterPtr params = NULL;
    int n = 0, max = 0, rc = 0;
    bool handshake_timed_out = false;
    char uri[600];

    build_migration_data_uri(c, uri);
    if (uri[0] != '\0' && !uses_tunnel(c)) {
        rc = virTypedParamsAddString(&params, &n, &max, VIR_MIGRATE_PARAM_URI, uri);
    }
    rc = rc == 0 ? lanes_add_tls_destination(&c->lanes, &c->route, &params, &n, &max) : rc;
    if (rc == 0) {
        rc = add_target_xml_param(c, flags, &params, &n, &max);
    }
    if (rc == 0 && c->limit_mib != 0) {
        rc = add_bandwidth_params(c, c->limit_mib, &params, &n, &max);
    }
    if (rc == 0 && c->steer.may_slow) {
        rc = add_auto_converge_params(&params, &n, &max);
    }
    if (rc == 0) {
        rc = method_add_migration_params(c->method, &flags, &params, &n, &max);
    }
    if (rc == 0 && !c->resumes) { /* replace the downtime limit left by the previous migration */
        rc = virDomainMigrateSetMaxDowntime(c->dom, c->steer.stop_ms, 0);
    }
    if (rc == 0) {
        rc = migrate_with_handshake_deadline(c->dom, c->route.uri, params, n, flags, &handshake_timed_out);
    }
    if (rc < 0) {
        c->code = virGetLastErrorCode();
        save_error(c, handshake_timed_out ? TLS_HANDSHAKE_TIMEOUT_TEXT : virt_why());
    }
    virTypedParamsFree(params, n);
    return rc;
}

/* True if post-copy is enabled and possible. It is ruled out if the VM must arrive paused, because such a
 * VM must not run on the target before all its memory is there (C5). libvirt also does not support
 * post-copy through a tunnel. */
static bool wants_post_copy(const struct copying *c)
{
    return ocf_bool("migrate_post_copy") && !c->no_post_copy && !ocf_bool("migrate_paused") &&
           !c->route.tunnelled;
}

/* Limits the downtime and disables throttling, because a member of a guest cluster must not miss a
 * heartbeat (G1). */
static void limit_downtime_for_guest_heartbeat(struct steer *s, uint32_t heartbeat_ms)
{
    s->stop_max_ms = s->stop_max_ms < heartbeat_ms / 3 ? s->stop_max_ms : heartbeat_ms / 3;
    s->stop_ms = s->stop_ms < s->stop_max_ms ? s->stop_ms : s->stop_max_ms;
    s->may_slow = false;
}

static bool can_use_configured_migration_networks(const struct copying *c)
{
    return c->data_uri[0] == '\0' && !uses_tunnel(c);
}

/* Initialises c->steer for a new attempt. Post-copy is disabled with parallel streams, because QEMU
 * crashes on that combination. */
static void init_convergence_control(struct copying *c, virDomainPtr dom, long deadline_ms)
{
    c->steer = (struct steer){.dom = dom, .until = deadline_ms};
    c->steer.stop_ms = (uint32_t)ocf_int("migrate_max_downtime_ms");
    c->steer.stop_ms = c->steer.stop_ms != 0 ? c->steer.stop_ms : DEFAULT_DOWNTIME_MS;
    c->steer.stop_max_ms = (uint32_t)ocf_int("migrate_stop_max_ms");
    c->steer.may_slow = ocf_bool("migrate_auto_converge");
    if (ocf_int("heartbeat_ms") > 0) {
        limit_downtime_for_guest_heartbeat(&c->steer, (uint32_t)ocf_int("heartbeat_ms"));
    }
    c->steer.may_post_copy = wants_post_copy(c) && !method_is_parallel(c->method) && c->method != METHOD_RDMA;
    c->steer.may_pack = c->may_pack;
    c->steer.may_change_network = can_use_configured_migration_networks(c);
    c->steer.compresses = method_compresses(c->method) && ocf_int("heartbeat_ms") == 0;
    bandwidth_share_init_and_apply(&c->steer.share, &c->lanes, dom);
    c->limit_mib = c->steer.share.mib;
}

static int check_migration_settings(struct copying *c, virDomainPtr dom, struct err *e)
{
    c->transport = transport_parse_migration_method(ocf_get("migrate_method"));
    if (c->transport == TRANSPORT_COUNT) {
        return err_set(e, RC_USAGE, "invalid parameter 'migrate_method' ('%.100s'): expected %s",
                       ocf_get("migrate_method"), TRANSPORT_WORDS);
    }
    if (channel_check_supports_method(c->channel, c->transport == TRANSPORT_RDMA,
                                      c->transport == TRANSPORT_PARALLEL, e) != RC_OK) {
        return RC_REFUSED;
    }
    return c->transport == TRANSPORT_RDMA ? transport_check_rdma_usable(dom, c->route.uri, e) : RC_OK;
}

int copying_prepare(struct copying *c, virDomainPtr dom, struct err *e)
{
    if (virt_check_no_job(dom, e) != RC_OK || check_migration_settings(c, dom, e) != RC_OK) {
        return e->rc;
    }
    return ocf_bool("migrate_paused") ? RC_OK : live_switch_prepare(c->route.uri, e);
}

int copying_await_resume(struct err *e)
{
    return ocf_bool("migrate_paused") ? RC_OK : live_switch_finish(e);
}

/* Returns true if the host's CPUs are too busy for compression, which would multiply the downtime. Linux
 * reports the share of the last ten seconds in which tasks waited for a CPU. */
static bool cpus_are_busy(void)
{
    AUTO_FCLOSE FILE *f = fopen("/proc/pressure/cpu", "re");
    char line[120] = "";
    double percent = 0, load;

    if (f == NULL) {
        return getloadavg(&load, 1) == 1 && load > (double)sysconf(_SC_NPROCESSORS_ONLN);
    }
    if (fgets(line, sizeof line, f) != NULL && strncmp(line, "some avg10=", 11) == 0) {
        percent = strtod(line + 11, NULL);
    }
    return percent > BUSY_PERCENT;
}

/* Lists the ways of transferring memory that the source supports, such as compression threads and parallel
 * streams. The target's QEMU is not running yet, so only a failed attempt reveals what it lacks. */
static struct method_facts get_supported_copy_methods(const struct copying *c)
{
    return (struct method_facts){.mt = steer_qemu_has_capability(c->dom, "compress"),
                                 .streams = !c->route.tunnelled && !wants_post_copy(c)};
}

static void select_compression_method_for_slow_link(struct copying *c)
{
    struct method_facts facts = get_supported_copy_methods(c);

    c->method = method_for_slow_link(&facts);
    c->may_pack = false;
}

/* Compresses from the start if earlier migrations showed that the network link is slow. Otherwise steer.c
 * detects a slow link after some data has been sent. */
static void compress_if_link_is_slow(struct copying *c, uint64_t memory_bytes)
{
    uint64_t kib_s = (uint64_t)ocf_int("migrate_line_kib_s");
    struct compression_facts facts = {.link_rate = kib_s * 1024, .memory = memory_bytes};

    if (kib_s == 0 || !transport_link_is_slow(facts.link_rate)) {
        return;
    }
    facts.data = MIN(memory_data_of_vm(vm.uuid), memory_bytes);
    facts.left_ms = facts.data * 1000 / facts.link_rate;
    if (transport_should_compress(&facts)) {
        select_compression_method_for_slow_link(c);
        ocf_say("progress: step: compressing memory because the network link is slow (%.1f MiB/s)",
                (double)kib_s / 1024);
    }
}

/* The tunnel is a single stream on libvirt's own connection. */
static void adapt_to_tunnel(struct copying *c)
{
    if (!uses_tunnel(c)) {
        return;
    }
    if (method_is_parallel(c->method)) {
        ocf_say("progress: step: continuing with one stream, because the memory travels through a tunnel");
        c->method = METHOD_SINGLE;
    }
    lanes_skip_migration_networks(&c->lanes, "is not used, because the memory travels through a tunnel");
}

static void choose_memory_copy_method(struct copying *c, virDomainPtr dom)
{
    struct transport_facts facts = {.memory = virDomainGetMaxMemory(dom) * 1024ull,
                                    .tls = c->route.tls,
                                    .post_copy = ocf_bool("migrate_post_copy")};

    /* Compressing all memory adds up to a second of downtime, too much for a guest cluster (G1). */
    c->may_pack = ocf_int("heartbeat_ms") == 0 && (c->transport == TRANSPORT_COMPRESSED ||
                                                   (c->transport == TRANSPORT_AUTO && !cpus_are_busy()));
    c->method = method_for_transport(
        c->transport == TRANSPORT_AUTO ? transport_choose_single_or_parallel(&facts) : c->transport);
    if (c->may_pack) {
        compress_if_link_is_slow(c, facts.memory);
    }
}

static bool fall_back_to_next_method(struct copying *c)
{
    enum method refused = c->method;
    struct method_facts facts;

    if (refused == METHOD_SINGLE || !method_error_means_unsupported(c->code, c->why)) {
        return false;
    }
    facts = get_supported_copy_methods(c);
    c->method = method_fallback_if_refused(refused, &facts);
    ocf_say("progress: step: continuing with %s, because libvirt or QEMU refused %s: %.150s",
            method_text(c->method), method_text(refused), c->why);
    return true;
}

/* If the target has refused post-copy, disables it for the next attempt and returns true. This is common,
 * because post-copy needs userfaultfd, which Linux by default allows only root to use. */
static bool disable_post_copy_if_target_refused(struct copying *c)
{
    if (!c->steer.may_post_copy || strstr(c->why, "Postcopy is not supported") == NULL) {
        return false;
    }
    c->no_post_copy = true;
    ocf_say("progress: step: continuing without post-copy, because the kernel on %s does not allow it; to "
            "allow it, run on that node: sysctl vm.unprivileged_userfaultfd=1",
            c->target);
    return true;
}

static bool switch_to_newly_assigned_network(struct copying *c)
{
    if (c->steer.changes_network) {
        ocf_say("progress: step: restarting the migration on network '%s', because the available networks "
                "have changed",
                c->steer.told.assigned);
        lanes_replace_network_list(&c->lanes, &c->steer.told);
    }
    return c->steer.changes_network;
}

/* Describes the last attempt's effect on its network. The caller frees the text. */
static char *describe_symptom(const struct copying *c, bool stalled)
{
    return stalled ? g_strdup("stopped transferring data") : g_strconcat("failed: ", c->why, NULL);
}

static bool switch_to_next_network(struct copying *c, bool stalled)
{
    g_autofree char *symptom = describe_symptom(c, stalled);
    char fault[LANE_FAULT_SIZE];

    if (!lanes_have_untried_network(&c->lanes)) {
        return false;
    }
    return lanes_switch_to_next_network(&c->lanes,
                                        lanes_find_fault(&c->lanes, fault) != LANE_WORKS ? fault : symptom);
}

void copying_describe_network_faults(const struct copying *c, char *out, size_t size)
{
    char fault[LANE_FAULT_SIZE];

    out[0] = '\0';
    if (lanes_find_fault(&c->lanes, fault) != LANE_WORKS) {
        lanes_describe_current_network(&c->lanes, fault, out, size);
    }
    if (out[0] != '\0' && c->lanes.passed[0] != '\0') {
        (void)g_strlcat(out, "; ", size);
        (void)g_strlcat(out, c->lanes.passed, size);
    }
}

/* Prepares another attempt, if there should be one, and then returns true. It runs without post-copy, with
 * another transfer method, or on another network. A failed attempt is retried only if it has not switched
 * to post-copy, and the VM is running here and absent on the target (C5). */
static bool prepare_retry_if_possible(struct copying *c, enum job_end attempt_result, long deadline_ms)
{
    bool stalled = attempt_result == JOB_TIMED_OUT && c->steer.why[0] == '\0' && !c->steer.slow_link;

    if (attempt_result == JOB_TIMED_OUT &&
        c->steer.slow_link) { /* restart the migration to change the method */
        select_compression_method_for_slow_link(c);
        return true;
    }
    if (attempt_result != JOB_FAILED && !stalled) {
        return false;
    }
    if (c->steer.switched || monotonic_ms() >= deadline_ms) {
        return false;
    }
    if (vm_state_afterwards() != VIRT_RUNNING || vm_state_at(c->route.uri) != VIRT_ABSENT) {
        return false;
    }
    if (switch_to_newly_assigned_network(c) || disable_post_copy_if_target_refused(c)) {
        return true;
    }
    if (!stalled && channel_fall_back_to_tunnel(c->channel, &c->route, c->why)) {
        ocf_say(
            "progress: step: continuing through libvirt's connection, because QEMU cannot use TLS: %.150s",
            c->why);
        adapt_to_tunnel(c);
        return true;
    }
    if (!stalled && fall_back_to_next_method(c)) {
        return true;
    }
    return switch_to_next_network(c, stalled);
}

/* Resumes a post-copy migration after a network failure (C5). Each failed attempt moves on to the next
 * network. */
static enum job_end resume_post_copy(struct copying *c, const struct job_watch *watch,
                                     enum job_end attempt_result, long long *remaining_bytes)
{
    char given_up[100] = "", last[sizeof c->why];

    while (attempt_result != JOB_DONE && c->steer.switched &&
           post_copy_await_resumable(&c->steer, c->route.uri, given_up, sizeof given_up)) {
        if (!c->resumes) {
            ocf_say("progress: step: the network link failed during post-copy; the guest may freeze for up "
                    "to %s until the migration resumes",
                    duration_text(POST_COPY_STALL_MS).text);
        }
        c->resumes = true;
        attempt_result = job_run_watched(c->steer.dom, call_libvirt_migrate, c, watch, remaining_bytes);
        if (attempt_result == JOB_DONE) {
            ocf_say("progress: step: the migration resumed after the network failure, and all memory has "
                    "been transferred");
            break;
        }
        g_autofree char *symptom = describe_symptom(c, false);

        if (lanes_switch_to_next_network(&c->lanes, symptom)) {
            bandwidth_share_init_and_apply(&c->steer.share, &c->lanes, c->steer.dom);
            c->limit_mib = c->steer.share.mib;
        }
    }
    if (given_up[0] != '\0') {
        (void)snprintf(last, sizeof last, "%s", c->why);
        (void)snprintf(c->why, sizeof c->why, "%s; libvirt reported: %.380s", given_up, last);
    }
    return attempt_result;
}

enum job_end copying_migrate_with_retries(struct copying *c, virDomainPtr dom, const char *target_node,
                                          long deadline_ms, long long *remaining_bytes)
{
    struct job_watch watch = {.until = deadline_ms,
                              .lost = post_copy_is_stalled,
                              .free = post_copy_pause_if_stalled,
                              .gets_on = steer_running_migration,
                              .preparing = steer_target_is_starting,
                              .arg = &c->steer};
    long stalled_ms = STALLED_MS + (long)(virDomainGetMaxMemory(dom) / SETUP_KIB_PER_MS);
    virDomainPtr beside;

    enum job_end end;

    c->dom = dom;
    c->target = target_node;
    (void)snprintf(c->why, sizeof c->why, "cannot start a thread");
    (void)virt_run_events();
    beside = virt_beside(dom);
    pace_await_last(beside);
    choose_memory_copy_method(c, dom);
    lanes_parse_network_list(&c->lanes, c->data_uri[0] == '\0' ? ocf_get("migration_networks") : "");
    lanes_set_route_address(&c->lanes, c->data_uri[0] != '\0' && !uses_tunnel(c) ? c->data_uri : c->route.uri,
                            ocf_get("node_addresses"));
    adapt_to_tunnel(c);
    lanes_put_reachable_networks_first(&c->lanes);
    do {
        watch.stalled_ms = lanes_have_untried_network(&c->lanes) ? stalled_ms : 0;
        init_convergence_control(c, beside, deadline_ms);
        c->steer.stalled_ms = watch.stalled_ms == 0 ? stalled_ms : 0;
        end = job_run_watched(beside, call_libvirt_migrate, c, &watch, remaining_bytes);
        if (!method_compresses_all_pages(c->method) && c->steer.pace.meter.link_peak_rate != 0) {
            c->link_rate = c->steer.pace.meter.link_peak_rate;
        }
    } while (prepare_retry_if_possible(c, end, deadline_ms));
    return resume_post_copy(c, &watch, end, remaining_bytes);
}

static void destroy_vm_if_crashed(virConnectPtr conn)
{
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(conn, vm.uuid);

    if (dom != NULL && virt_state(dom) == VIRT_CRASHED) {
        (void)virDomainDestroy(dom);
    }
}

/*
 * After an unrecoverable post-copy failure, each side lacks part of the memory or has memory older than
 * the disks. The VM is destroyed on both hosts, so that the cluster restarts it (C5). If the target does
 * not respond, it keeps its claim on the VM until it is fenced.
 */
void copying_destroy_vm_on_both_hosts(struct copying *c)
{
    AUTO_CONNECTION virConnectPtr there = NULL;

    destroy_vm_if_crashed(virDomainGetConnect(c->dom));
    if (virt_open(c->route.uri, false, &there, NULL) == RC_OK) {
        destroy_vm_if_crashed(there);
    }
}

void copying_print_stats(struct copying *c, long began_ms)
{
    ocf_say("transport: %s", channel_name_used_for_memory(&c->route, c->method == METHOD_RDMA));
    lanes_print_used_network(&c->lanes);
    pace_take_last(&c->steer.pace, FINAL_STATS_MS);
    if (c->steer.switched) { /* the source went on copying after the guest had left it */
        c->steer.pace.exit_ms = 0;
    }
    pace_say_moved(&c->steer.pace, monotonic_ms() - began_ms, c->link_rate,
                   method_compresses_all_pages(c->method));
}
