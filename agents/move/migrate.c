/* migrate_to (on the source) and migrate_from (on the target): live migration, libvirtd to libvirtd (peer to
 * peer). */
#include "move/migrate.h"

#include <ctype.h>
#include <libvirt/virterror.h>
#include <libxml/tree.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "common/rc.h"
#include "common/units.h"
#include "base/job.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "disk/image_set.h"
#include "vm/action.h"
#include "vm/definition.h"
#include "vm/firmware.h"
#include "vm/snapshots.h"
#include "vm/vm.h"
#include "move/placeholder.h"
#include "move/route.h"
#include "move/steer.h"
#include "move/transport.h"

#define X(text)        ((const xmlChar *)(text))
#define STOP_MS        300   /* QEMU's own default */
#define STALLED_MS     15000 /* without a byte; then another network is tried, if there is one */
#define FIGURES_MS     500   /* for the last ones to come, once the VM has left */
#define BUSY_PERCENT   40
#define ARRIVE_LOOK_MS 50

/* ---- removable media ---- */

/* A medium that only this host has, such as an ISO image that virt-manager inserted, holds up no move. */

static bool is_hosts_medium(const struct domain_disk *k)
{
    const char *volumes = ocf_get("volume_dir");
    size_t n = strlen(volumes);

    return k->below == 0 && k->source[0] == '/' && image_is_medium(k) &&
           (strncmp(k->source, volumes, n) != 0 || k->source[n] != '/') &&
           xmlHasProp(k->source_node, X("startupPolicy")) == NULL;
}

/* libvirt leaves it out where it is missing, and the drive is empty there. The guest notices nothing here. */
static void make_optional(virDomainPtr dom, const struct domain_disk *k)
{
    xmlBuffer *b = xmlBufferCreate();

    (void)xmlSetProp(k->source_node, X("startupPolicy"), X("optional"));
    if (b == NULL || xmlNodeDump(b, k->node->doc, k->node, 0, 0) <= 0 ||
        virDomainUpdateDeviceFlags(dom, (const char *)xmlBufferContent(b), VIR_DOMAIN_AFFECT_LIVE) < 0) {
        ocf_say("note: cannot set startupPolicy='optional' on '%s' in drive %s, so the migration may fail if "
                "the target host lacks that file: %s",
                k->source, k->target, virt_why());
    }
    xmlBufferFree(b);
}

void migrate_make_media_optional(virDomainPtr dom)
{
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};

    (void)vm_load_live(dom, &d, NULL); /* after a failure it has no disks */
    for (size_t i = 0; i < d.n_disks; i++) {
        if (is_hosts_medium(&d.disks[i])) {
            make_optional(dom, &d.disks[i]);
        }
    }
}

/* ---- copying the memory: libvirt's call and its parameters ---- */

struct copying {
    enum channel channel;
    struct route route; /* to the target's libvirt */
    char data_uri[512]; /* the operator's, for the memory; "": the route's */
    const char *xml;    /* what the target makes of it; NULL: the same */
    bool stands_still;  /* an I/O error has paused it */
    /* What has come of it. */
    struct steer steer;
    char why[512]; /* libvirt's reason, kept by the thread that got it, … */
    int code;      /* … and its virErrorNumber */
    /* Its own. */
    struct lanes lanes;
    unsigned long limit_mib; /* a second, as it begins; 0: any */
    virDomainPtr dom;
    const char *target;
    enum transport transport; /* what the operator has chosen */
    enum method method;       /* what is tried now */
    bool may_pack;            /* it may switch to method_for_slow_link() */
    bool resumes;             /* after a failure in post-copy */
    bool no_post_copy;        /* the other host's kernel does not let QEMU */
    unsigned long long line;  /* bytes a second that it carried of what was not; 0: not known */
};

/* QEMU has to know from the beginning that it may slow the guest. So it begins with one percent, until
 * steer.h wants more. */
static int add_slow(virTypedParameterPtr *params, int *n, int *max)
{
    int rc = virTypedParamsAddInt(params, n, max, VIR_MIGRATE_PARAM_AUTO_CONVERGE_INITIAL, 1);

    return rc == 0 ? virTypedParamsAddInt(params, n, max, VIR_MIGRATE_PARAM_AUTO_CONVERGE_INCREMENT, 1) : rc;
}

static int add_limit(const struct copying *c, unsigned long long mib_s, virTypedParameterPtr *params, int *n,
                     int *max)
{
    int rc = virTypedParamsAddULLong(params, n, max, VIR_MIGRATE_PARAM_BANDWIDTH, mib_s);

    return rc == 0 && c->steer.may_post_copy
               ? virTypedParamsAddULLong(params, n, max, VIR_MIGRATE_PARAM_BANDWIDTH_POSTCOPY, mib_s)
               : rc;
}

static unsigned flags_of(const struct copying *c)
{
    unsigned flags = VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER;

    flags |= c->stands_still ? 0 : VIR_MIGRATE_ABORT_ON_ERROR;
    flags |= ocf_bool("migrate_paused") ? VIR_MIGRATE_PAUSED
                                        : 0; /* C5: it resumes after "source ended" is committed */
    flags |=
        ocf_bool("migrate_unsafe") ? VIR_MIGRATE_UNSAFE : 0; /* only where the cluster itself knows: shared */
    flags |= c->steer.may_slow ? VIR_MIGRATE_AUTO_CONVERGE : 0;
    flags |= c->steer.may_post_copy ? VIR_MIGRATE_POSTCOPY : 0;
    flags |= c->resumes ? post_copy_resume_flag() : 0;
    flags |= c->route.tls && c->method != METHOD_RDMA ? VIR_MIGRATE_TLS : 0;
    flags |= c->route.tunnelled ? VIR_MIGRATE_TUNNELLED : 0;
    return flags;
}

/* Where the memory is sent; "": libvirt decides. */
static void find_data_uri(const struct copying *c, char out[600])
{
    char lane[80];
    const char *uri = lanes_uri(&c->lanes, lane, sizeof lane) ? lane
                      : c->data_uri[0] != '\0'                ? c->data_uri
                                                              : c->route.data_uri;

    if (c->method == METHOD_RDMA) {
        const char *host = strstr(uri, "://");

        (void)snprintf(out, 600, "rdma://%s", host != NULL ? host + 3 : c->target);
    } else {
        (void)snprintf(out, 600, "%s", uri);
    }
}

/* If the target's hook has refused the VM, libvirt puts the hook's whole command line before its reason. */
static void keep_reason(struct copying *c)
{
    static const char mark[] = "ocf-exit-reason:";
    const char *why = virt_why(), *own = strstr(why, mark);

    if (own == NULL) {
        (void)snprintf(c->why, sizeof c->why, "%s", why);
        return;
    }
    own += sizeof mark - 1;
    (void)snprintf(c->why, sizeof c->why, "%.*s", (int)strcspn(own, "\n"), own);
}

static int perform(void *arg)
{
    struct copying *c = arg;
    unsigned flags = flags_of(c);
    virTypedParameterPtr params = NULL;
    int n = 0, max = 0, rc = 0;
    char uri[600];

    find_data_uri(c, uri);
    if (uri[0] != '\0' && !c->route.tunnelled) {
        rc = virTypedParamsAddString(&params, &n, &max, VIR_MIGRATE_PARAM_URI, uri);
    }
    rc = rc == 0 ? lanes_put_host(&c->lanes, &c->route, &params, &n, &max) : rc;
    if (rc == 0 && c->xml != NULL) {
        rc = virTypedParamsAddString(&params, &n, &max, VIR_MIGRATE_PARAM_DEST_XML, c->xml);
    }
    if (rc == 0 && c->limit_mib != 0) {
        rc = add_limit(c, c->limit_mib, &params, &n, &max);
    }
    if (rc == 0 && c->steer.may_slow) {
        rc = add_slow(&params, &n, &max);
    }
    if (rc == 0) {
        rc = method_add(c->method, &flags, &params, &n, &max);
    }
    if (rc == 0 && !c->resumes) { /* else it is what the last migration has left */
        rc = virDomainMigrateSetMaxDowntime(c->dom, c->steer.stop_ms, 0);
    }
    if (rc == 0) {
        rc = virDomainMigrateToURI3(c->dom, c->route.uri, params, (unsigned)n, flags);
    }
    if (rc < 0) {
        c->code = virGetLastErrorCode();
        keep_reason(c);
    }
    virTypedParamsFree(params, n);
    return rc;
}

/* C5: what arrives paused cannot go on there before all of its memory has come. Nor does libvirt do post-copy
 * through a tunnel. */
static bool wants_post_copy(const struct copying *c)
{
    return ocf_bool("migrate_post_copy") && !c->no_post_copy && !ocf_bool("migrate_paused") &&
           !c->route.tunnelled;
}

/* QEMU does not survive post-copy with several streams. */
static void steer_begin(struct copying *c, virDomainPtr dom, long until)
{
    c->steer = (struct steer){.dom = dom, .until = until};
    c->steer.stop_ms = (uint32_t)ocf_int("migrate_max_downtime_ms");
    c->steer.stop_ms = c->steer.stop_ms != 0 ? c->steer.stop_ms : STOP_MS;
    c->steer.stop_max_ms = (uint32_t)ocf_int("migrate_stop_max_ms");
    c->steer.may_slow = ocf_bool("migrate_auto_converge");
    c->steer.may_post_copy = wants_post_copy(c) && !method_is_parallel(c->method) && c->method != METHOD_RDMA;
    c->steer.may_pack = c->may_pack;
    c->steer.compresses = method_compresses(c->method);
    share_begin(&c->steer.share, &c->lanes, dom);
    c->limit_mib = c->steer.share.mib;
}

/* Whether it can go the way that `migrate_method` says; before copying_run(). RC_OK, or err says why not. */
static int copying_check(struct copying *c, virDomainPtr dom, struct err *e)
{
    c->transport = transport_from(ocf_get("migrate_method"));
    if (c->transport == TRANSPORT_COUNT) {
        return err_set(e, RC_USAGE, "invalid parameter 'migrate_method' ('%.100s'): expected %s",
                       ocf_get("migrate_method"), TRANSPORT_WORDS);
    }
    if (channel_check(c->channel, c->transport == TRANSPORT_RDMA, c->transport == TRANSPORT_PARALLEL, e) !=
        RC_OK) {
        return RC_REFUSED;
    }
    return c->transport == TRANSPORT_RDMA ? transport_check_rdma(dom, c->route.uri, e) : RC_OK;
}

/* What the guest has touched of its memory, in KiB; 0: not known. */
static unsigned long long used_kib(virDomainPtr dom)
{
    virDomainMemoryStatStruct stats[VIR_DOMAIN_MEMORY_STAT_NR];
    int n = virDomainMemoryStats(dom, stats, VIR_DOMAIN_MEMORY_STAT_NR, 0);

    for (int i = 0; i < n; i++) {
        if (stats[i].tag == VIR_DOMAIN_MEMORY_STAT_RSS) {
            return stats[i].val;
        }
    }
    return 0;
}

/* Memory that is packed waits for them, with its guest: the last stop would be many times as long. Linux says
 * for how much of the last ten seconds something had to wait for a CPU. */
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

/* The target's QEMU does not run yet, so only its refusal tells what it lacks. */
static struct method_facts method_facts(const struct copying *c)
{
    return (struct method_facts){.mt = steer_qemu_offers(c->dom, "compress"),
                                 .streams = !c->route.tunnelled && !wants_post_copy(c)};
}

static void use_slow_link_method(struct copying *c)
{
    struct method_facts facts = method_facts(c);

    c->method = method_for_slow_link(&facts);
    c->may_pack = false;
}

/* Earlier migrations have shown that the line is slow; else steer.h sees it when something has crossed it. */
static void pack_from_the_beginning(struct copying *c, virDomainPtr dom)
{
    unsigned long long kib_s = (unsigned long long)ocf_int("migrate_line_kib_s");

    if (kib_s != 0 && transport_should_pack(kib_s * 1024, used_kib(dom) * 1000 / kib_s)) {
        use_slow_link_method(c);
        ocf_say("progress: step: compressing memory because the network link is slow (%.1f MiB/s)",
                (double)kib_s / 1024);
    }
}

static void choose_method(struct copying *c, virDomainPtr dom)
{
    struct transport_facts facts = {.memory = virDomainGetMaxMemory(dom) * 1024ull,
                                    .tls = c->route.tls,
                                    .post_copy = ocf_bool("migrate_post_copy")};

    c->may_pack =
        c->transport == TRANSPORT_COMPRESSED || (c->transport == TRANSPORT_AUTO && !cpus_are_busy());
    c->method = method_of(c->transport == TRANSPORT_AUTO ? transport_choose(&facts) : c->transport);
    if (c->may_pack) {
        pack_from_the_beginning(c, dom);
    }
}

static bool goes_by_next_method(struct copying *c)
{
    enum method refused = c->method;
    struct method_facts facts;

    if (refused == METHOD_SINGLE || !method_is_refusal(c->code, c->why)) {
        return false;
    }
    facts = method_facts(c);
    c->method = method_next(refused, &facts);
    ocf_say("progress: step: continuing with %s, because libvirt or QEMU refused %s: %.150s",
            method_text(c->method), method_text(refused), c->why);
    return true;
}

/* Linux lets only root wait for memory that is still to come, unless it is told otherwise. */
static bool goes_without_post_copy(struct copying *c)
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

/* Before anything has switched another try may do: without post-copy, by another method, or by another
 * network. C5: the VM runs here, and is certainly not there. */
static bool tries_again(struct copying *c, enum job_end end, long until)
{
    bool stalled = end == JOB_TIMED_OUT && c->steer.why[0] == '\0' && !c->steer.slow_line;

    if (end == JOB_TIMED_OUT && c->steer.slow_line) { /* QEMU cannot change its method during a migration */
        use_slow_link_method(c);
        return true;
    }
    return (end == JOB_FAILED || stalled) && !c->steer.switched && ocf_now_ms() < until &&
           vm_state_afterwards() == VIRT_RUNNING && vm_state_at(c->route.uri) == VIRT_ABSENT &&
           (goes_without_post_copy(c) || (!stalled && goes_by_next_method(c)) ||
            lanes_next(&c->lanes, stalled ? "stopped transferring data" : c->why));
}

/* C5: the link has failed after the switch to post-copy. Each failed attempt moves on to the next network. */
static enum job_end resume(struct copying *c, const struct job_watch *watch, enum job_end end,
                           long long *remaining)
{
    char given_up[100] = "", last[sizeof c->why];

    while (end != JOB_DONE && c->steer.switched &&
           post_copy_await(&c->steer, c->route.uri, given_up, sizeof given_up)) {
        if (!c->resumes) {
            ocf_say("progress: step: the network link failed during post-copy; the guest may freeze for up "
                    "to %s until the migration resumes",
                    duration_text(POST_COPY_STALL_MS).text);
        }
        c->resumes = true;
        end = job_run_watched(c->steer.dom, perform, c, watch, remaining);
        if (end == JOB_DONE) {
            ocf_say("progress: step: the migration resumed after the network failure, and all memory has "
                    "been transferred");
        } else if (lanes_next(&c->lanes, c->why)) {
            share_begin(&c->steer.share, &c->lanes, c->steer.dom);
            c->limit_mib = c->steer.share.mib;
        }
    }
    if (given_up[0] != '\0') {
        (void)snprintf(last, sizeof last, "%s", c->why);
        (void)snprintf(c->why, sizeof c->why, "%s; libvirt reported: %.380s", given_up, last);
    }
    return end;
}

/* As job_run_watched(): until that time. */
static enum job_end copying_run(struct copying *c, virDomainPtr dom, const char *target, long until,
                                long long *remaining)
{
    struct job_watch watch = {.until = until,
                              .lost = post_copy_stalled,
                              .free = post_copy_pause,
                              .gets_on = steer,
                              .arg = &c->steer};
    virDomainPtr beside;

    enum job_end end;

    c->dom = dom;
    c->target = target;
    (void)snprintf(c->why, sizeof c->why, "cannot start a thread");
    (void)virt_run_events();
    beside = virt_beside(dom);
    pace_await_last(beside);
    choose_method(c, dom);
    lanes_read(&c->lanes, c->data_uri[0] != '\0' || c->route.tunnelled ? "" : ocf_get("migration_networks"));
    lanes_try(&c->lanes);
    do {
        watch.stalled_ms = lanes_are_left(&c->lanes) ? STALLED_MS : 0;
        steer_begin(c, beside, until);
        end = job_run_watched(beside, perform, c, &watch, remaining);
        if (!method_packs(c->method) && c->steer.rate_max != 0) {
            c->line = c->steer.rate_max;
        }
    } while (tries_again(c, end, until));
    return resume(c, &watch, end, remaining);
}

static void end_half(virConnectPtr conn)
{
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(conn, vm.uuid);

    if (dom != NULL && virt_state(dom) == VIRT_CRASHED) {
        (void)virDomainDestroy(dom);
    }
}

/*
 * C5: it has failed after the switch to post-copy, and could not be resumed. What is at either end lacks a
 * part of its memory, or is older than the disks: both are ended, so that the VM starts anew. The other one
 * only if its host answers; else its claim waits for the fence.
 */
static void copying_end_halves(struct copying *c)
{
    AUTO_CONNECTION virConnectPtr there = NULL;

    end_half(virDomainGetConnect(c->dom));
    if (virt_open(c->route.uri, false, &there, NULL) == RC_OK) {
        end_half(there);
    }
}

/* Prints what the cluster learns of a move from: "migrated: total_ms=…"; it has begun then. */
static void copying_say_moved(struct copying *c, long began)
{
    ocf_say("transport: %s", channel_taken(&c->route, c->method == METHOD_RDMA));
    lanes_say(&c->lanes);
    pace_take_last(&c->steer.pace, FIGURES_MS);
    pace_say_moved(&c->steer.pace, ocf_now_ms() - began, c->line, method_packs(c->method));
}

/* ---- the actions ---- */

/*
 * Peer to peer: the source's libvirtd drives the migration and holds a connection to the target's, so the
 * death of this agent leaves nothing half done, and the death of either libvirtd ends the incoming half.
 */
static struct {
    virDomainPtr dom;
    char uri[512];    /* where there is no better route */
    char *xml;        /* owned: what the target makes of it; NULL: the same */
    struct copying c; /* of its memory */
} m;

/* Node names go into a URI that libvirt may hand to ssh. */
static bool is_node_name(const char *s)
{
    size_t n = strlen(s);

    for (const char *c = s; *c; c++) {
        if (!isalnum((unsigned char)*c) && !strchr("-._:", *c)) {
            return false;
        }
    }
    return n > 0 && n < 256 && *s != '-';
}

/* Puts the node's name where the template has its %s. */
static int fill(const char *param, const char *node, char *out, size_t size)
{
    const char *t = ocf_get(param), *s = strstr(t, "%s");

    if (!s || strchr(s + 2, '%') || memchr(t, '%', (size_t)(s - t)) ||
        snprintf(out, size, "%.*s%s%s", (int)(s - t), t, node, s + 2) >= (int)size) {
        return ocf_fail(
            OCF_ERR_CONFIGURED,
            "invalid parameter '%s' ('%.100s'): expected a URI with one %%s for the name of the target node",
            param, t);
    }
    return OCF_SUCCESS;
}

/* Checks the ends that OCF names. */
static int check_ends(struct action *a)
{
    const char *source = ocf_meta("migrate_source"), *target = ocf_meta("migrate_target");
    char here[256] = "";

    (void)a;
    (void)gethostname(here, sizeof here - 1);
    if (!is_node_name(source) || !is_node_name(target)) {
        return ocf_fail(
            OCF_ERR_ARGS,
            "cannot migrate VM '%s' from '%.100s' to '%.100s': OCF_RESKEY_CRM_meta_migrate_source and "
            "OCF_RESKEY_CRM_meta_migrate_target must be node names",
            vm.name, source, target);
    }
    if (strcasecmp(source, target) == 0 ||
        (strcmp(ocf_action(), "migrate_to") == 0 && strcasecmp(target, here) == 0)) {
        return ocf_fail(OCF_ERR_ARGS,
                        "cannot migrate VM '%s' to '%s': the VM is already on that node; choose another node",
                        vm.name, target);
    }
    return OCF_SUCCESS;
}

/*
 * S6: after a failure the VM runs on at its source. libvirt sees to it; nothing is resumed here, because a
 * source that libvirt left paused may have a target that runs (C5): that is the cluster's to decide, and it
 * is told what is known.
 */
static int fail(enum job_end end, enum virt_state here, const char *source, const char *target,
                long long remaining)
{
    enum virt_state there;
    char what[600];
    int pid;

    if (end == JOB_TIMED_OUT && m.c.steer.why[0] != '\0') {
        (void)snprintf(what, sizeof what, "was aborted: %s", m.c.steer.why);
    } else if (end == JOB_TIMED_OUT) { /* it has only been too slow */
        (void)snprintf(what, sizeof what, "timed out after %s (memory left to copy: %s)",
                       duration_text(ocf_timeout_ms()).text,
                       remaining < 0 ? "unknown" : size_text((uint64_t)remaining).text);
    } else if (end == JOB_CANCELLED) {
        (void)snprintf(what, sizeof what, "was cancelled");
    } else if (strstr(m.c.why, "features: ht") != NULL) { /* libvirt 11.10 ignores this difference */
        (void)snprintf(what, sizeof what,
                       "failed: %.120s (QEMU 7.2 and 10 describe a socket with several vCPUs differently, so "
                       "the VM needs a restart: "
                       "clusterctl vm stop %.64s && clusterctl vm start %.64s --node %.64s)",
                       m.c.why, vm.name, vm.name, target);
    } else {
        (void)snprintf(what, sizeof what, "failed: %s", m.c.why);
    }
    if (end == JOB_TIMED_OUT || end == JOB_CANCELLED) {
        pace_say_tried(&m.c.steer.pace, m.c.line, method_packs(m.c.method));
    }
    if (here == VIRT_RUNNING) {
        ocf_say("stayed: yes");
        if (end == JOB_TIMED_OUT && m.c.steer.pace.pass > 0) {
            ocf_say("busy: yes"); /* nothing was wrong but that */
        }
        return ocf_fail(OCF_ERR_GENERIC,
                        "live migration of VM '%s' from %s to %s %s; the VM is still running on %s", vm.name,
                        source, target, what, source);
    }
    if (here == VIRT_PAUSED && virt_never_switched(m.c.why)) {
        ocf_say("switched: no"); /* C5: its memory here is the only one, and can go on */
        return ocf_fail(OCF_ERR_GENERIC,
                        "live migration of VM '%s' from %s to %s %s; the VM is still on %s and is %s; check "
                        "whether its volume is full or unreachable",
                        vm.name, source, target, what, source, virt_state_word(here));
    }
    there = vm_state_at(m.c.route.uri);
    if (m.c.stands_still && here == VIRT_PAUSED && there == VIRT_ABSENT) {
        return ocf_fail(
            OCF_ERR_GENERIC,
            "live migration of VM '%s' from %s to %s %s; the VM is still on %s, paused by a disk I/O error",
            vm.name, source, target, what, source);
    }
    pid = qemu_find(vm.uuid);
    if (here == VIRT_ABSENT && there == VIRT_ABSENT && pid == 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "live migration of VM '%s' from %s to %s %s; the VM stopped during the migration "
                        "(the guest may have shut down) and runs on neither node",
                        vm.name, source, target, what);
    }
    return ocf_fail(OCF_ERR_GENERIC,
                    "live migration of VM '%s' from %s to %s %s; the VM's state on %s is %s (QEMU pid %d), "
                    "and on %s it is %s; find out which copy is current before resuming either",
                    vm.name, source, target, what, source, virt_state_word(here), pid, target,
                    virt_state_word(there));
}

/* What an abort, and saying what came of it, may take at the end. */
static long reserve_ms(void)
{
    long ms = ocf_timeout_ms() / 5;

    return ms > 8000 ? 8000 : ms;
}

/*
 * Asks the target first, in a child that can be killed: this host's libvirtd, once it waits for a target that
 * hangs, can be called back by nobody, and the VM's lock would be held for as long.
 */
static int check_target(const char *source, const char *target)
{
    enum virt_state there;
    struct err e = ERR_INIT;

    m.c.channel = channel_from(ocf_get("migrate_transport"));
    if (m.c.channel == CHANNEL_COUNT) {
        ocf_say("begun: no");
        return ocf_fail(OCF_ERR_CONFIGURED, "invalid parameter 'migrate_transport' ('%.100s'): expected %s",
                        ocf_get("migrate_transport"), CHANNEL_WORDS);
    }
    if (reach(m.c.channel, ocf_get("node_addresses"), m.uri, ocf_left_ms() / 3, &m.c.route, &there, &e) !=
        RC_OK) {
        ocf_say("begun: no");
        return ocf_fail(OCF_ERR_GENERIC, "cannot migrate VM '%s': %s; the VM is still running on %s; %s",
                        vm.name, e.msg, source, e.hint);
    }
    if (there != VIRT_ABSENT) {
        return ocf_fail(
            OCF_ERR_GENERIC,
            "cannot migrate VM '%s': it already exists on target node %s (state: %s); stop that copy first",
            vm.name, target, virt_state_word(there));
    }
    return OCF_SUCCESS;
}

/*
 * C4: a VM that was started outside of the cluster may write through this host's page cache. Its definition
 * says otherwise, but only from the next start on. D1: so may its disks be others than their names say.
 */
static int check_running(void)
{
    struct err e = ERR_INIT;
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};
    int rc = vm_load_live(m.dom, &d, &e);
    int moves = OCF_SUCCESS;

    if (rc == RC_OK) {
        moves = vm_check_moves(&d);
        rc = domain_safe(&d, &e);
    }
    if (moves == OCF_SUCCESS && rc != RC_REFUSED) {
        return OCF_SUCCESS; /* libvirt tells why it cannot be read, if that stays so */
    }
    ocf_say("begun: no");
    if (moves != OCF_SUCCESS) {
        return moves;
    }
    return ocf_fail(OCF_ERR_GENERIC, "%s; stop and start the VM to make live migration possible", e.msg);
}

static int check_method(void)
{
    struct err e = ERR_INIT;

    if (copying_check(&m.c, m.dom, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    ocf_say("begun: no");
    return ocf_fail(OCF_ERR_GENERIC, "cannot migrate VM '%s': %s%s%s", vm.name, e.msg,
                    e.hint[0] != '\0' ? "; " : "", e.hint);
}

/* D13. *xml is the caller's. */
static int plan_placeholders(char **xml)
{
    struct err e = ERR_INIT;

    if (placeholder_plan(m.dom, xml, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    ocf_say("begun: no");
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot live-migrate VM '%s' with its exclusive volume: %s; for quick migration, run: "
                    "clusterctl vm migrate %s --quick",
                    vm.name, e.msg, vm.name);
}

/* libvirt moves no VM that has snapshots or checkpoints. */
static int take_snapshots(void)
{
    struct err e = ERR_INIT;

    if (snapshots_take(m.dom, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    ocf_say("begun: no");
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot live-migrate VM '%s' because its snapshots would be lost: %s; fix that error, or "
                    "delete the snapshots (virsh snapshot-list %s)",
                    vm.name, e.msg, vm.name);
}

/* D4: what its firmware keeps goes where its disks are already. */
static int take_firmware(void)
{
    struct err e = ERR_INIT;

    if (firmware_move_begin(m.dom, &m.xml, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    snapshots_return(m.dom);
    ocf_say("begun: no");
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot live-migrate VM '%s': cannot move its firmware state (UEFI variables, TPM) to "
                    "the volume of its disks: %s",
                    vm.name, e.msg);
}

/* D2: the VM resumes only after this is committed, for it arrives paused. */
static int say_firmware(void)
{
    struct err e = ERR_INIT;
    int rc;

    /* A failure here would have the VM stopped, although QEMU rewrites the file when the VM resumes. */
    if (firmware_move_finish(&e) != RC_OK) {
        ocf_say("note: the new copy of the UEFI variables may be outdated until the VM resumes: %s", e.msg);
    }
    rc = m.xml != NULL ? vm_tell_moved(m.xml, &e) : RC_OK;
    if (m.xml != NULL && rc == RC_OK) {
        ocf_say("settled: yes");
    }
    free(m.xml);
    m.xml = NULL;
    return rc == RC_OK
               ? OCF_SUCCESS
               : ocf_fail(OCF_ERR_GENERIC,
                          "VM '%s' was migrated, but its updated domain XML cannot be passed to clusterd: %s",
                          vm.name, e.msg);
}

static int migrate_dom(const char *source, const char *target)
{
    enum virt_state state = virt_state(m.dom);
    long began = ocf_now_ms();
    time_t since = time(NULL);
    AUTO_FREE char *on_placeholders = NULL;
    long long remaining;
    enum job_end end;
    int left, rc;

    /* D8: its disk fails on this host alone. Its memory goes as it is, and finds the disk at the other one.
     */
    m.c.stands_still = ocf_bool("migrate_paused") && virt_has_io_error(m.dom);
    if (state != VIRT_RUNNING && !m.c.stands_still) {
        if (!virt_may_have_moved(m.dom)) {
            ocf_say("begun: no"); /* C5: paused by a full volume, or by hand, it can go on here */
        }
        return ocf_fail(
            OCF_ERR_GENERIC,
            "cannot live-migrate VM '%s' in state %s; use quick migration (save and restore) instead",
            vm.name, virt_state_word(state));
    }
    rc = check_running();
    rc = rc == OCF_SUCCESS ? check_target(source, target) : rc;
    rc = rc == OCF_SUCCESS ? check_method() : rc;
    if (rc == OCF_SUCCESS) {
        migrate_make_media_optional(m.dom);
        rc = plan_placeholders(&on_placeholders);
    }
    rc = rc == OCF_SUCCESS ? take_snapshots() : rc;
    rc = rc == OCF_SUCCESS ? take_firmware() : rc;
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    m.c.xml = on_placeholders != NULL ? on_placeholders : m.xml;
    end = copying_run(&m.c, m.dom, target, ocf_now_ms() + ocf_left_ms() - reserve_ms(), &remaining);
    if (end != JOB_DONE) {
        enum virt_state here = vm_state_afterwards();

        if (here == VIRT_CRASHED && m.c.steer.switched) {
            copying_end_halves(&m.c);
            return ocf_fail(OCF_ERR_GENERIC,
                            "VM '%s' crashed during post-copy migration: it was already running on %s, but "
                            "its remaining memory could not be copied from %s: %s",
                            vm.name, target, source, m.c.why);
        }
        /* libvirt may have gone on without us. It says "migrated" only once the target has confirmed it. */
        if (here != VIRT_ABSENT || !ending_was(vm.name, "migrated", since)) {
            if (here != VIRT_ABSENT && here != VIRT_UNKNOWN) {
                snapshots_return(m.dom);
                firmware_move_undo();
            }
            return fail(end, here, source, target, remaining);
        }
    }
    left = qemu_wait_end(vm.uuid, ocf_left_ms());
    if (left != 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s' was migrated to %s, but its old QEMU process %d on %s has not exited (C4)",
                        vm.name, target, left, source);
    }
    copying_say_moved(&m.c, began);
    return say_firmware();
}

static int prepare_migrate_to(struct action *a)
{
    const char *target = ocf_meta("migrate_target");
    int rc = check_ends(a);

    if (rc == OCF_SUCCESS) {
        rc = fill("migration_uri", target, m.uri, sizeof m.uri);
    }
    if (rc == OCF_SUCCESS && *ocf_get("migration_data_uri")) {
        rc = fill("migration_data_uri", target, m.c.data_uri, sizeof m.c.data_uri);
    }
    return rc;
}

/* C1: a VM that is not here may be at the target, so only a failed connection releases the target's claim. */
static int unmet_migrate_to(struct action *a, enum action_unmet what)
{
    if (what == UNMET_RUNNING) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot migrate VM '%s': it is not running on %s", vm.name,
                        ocf_meta("migrate_source"));
    }
    if (what == UNMET_LIBVIRT) {
        ocf_say("begun: no");
    }
    return action_unmet(a, what);
}

static int migrate_to(struct action *a)
{
    int rc;

    m.dom = a->dom;
    (void)vm_adopt(m.dom);
    rc = migrate_dom(ocf_meta("migrate_source"), ocf_meta("migrate_target"));
    if (rc == OCF_SUCCESS) {
        vm_say_gone(a->conn);
    }
    return rc;
}

const struct action_row action_migrate_to = {
    .name = "migrate_to",
    .timeout_s = 600,
    .needs = NEEDS_UUID | NEEDS_NO_PENDING_STOP | NEEDS_LOCK | NEEDS_RUNNING | NEEDS_LIVE_NAME,
    .prepare = prepare_migrate_to,
    .unmet = unmet_migrate_to,
    .run = migrate_to,
};

/* libvirt's own figures of the migration that brought the VM here, if it still has them. */
static void say_figures(virDomainPtr dom)
{
    virTypedParameterPtr params = NULL;
    unsigned long long total = 0, down = 0;
    int n = 0, type;

    if (virDomainGetJobStats(dom, &type, &params, &n, VIR_DOMAIN_JOB_STATS_COMPLETED) < 0) {
        return;
    }
    if (virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_TIME_ELAPSED, &total) == 1 &&
        virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_DOWNTIME, &down) == 1) {
        ocf_say("migrated: total_ms=%llu downtime_ms=%llu", total, down);
    }
    virTypedParamsFree(params, n);
}

/* Waits for an incoming half to become something else; what it is by then. *dom is the caller's unless absent
 * or unknown. */
static enum virt_state arrival(virConnectPtr conn, virDomainPtr *dom)
{
    long until = ocf_now_ms() + ocf_left_ms() / 2;

    for (;;) {
        int found = virt_find(conn, vm.uuid, dom);
        enum virt_state state = found > 0 ? virt_state(*dom) : found == 0 ? VIRT_ABSENT : VIRT_UNKNOWN;

        if (state != VIRT_INCOMING || ocf_now_ms() >= until) {
            return state;
        }
        (void)virDomainFree(*dom);
        ocf_sleep_ms(ARRIVE_LOOK_MS);
    }
}

static int migrate_from(struct action *a)
{
    enum virt_state wanted = ocf_bool("migrate_paused") ? VIRT_PAUSED : VIRT_RUNNING;
    AUTO_DOMAIN virDomainPtr dom = NULL;
    enum virt_state state = arrival(a->conn, &dom);

    ocf_say("state: %s", virt_state_word(state));
    if (state != wanted) {
        return ocf_fail(
            OCF_ERR_GENERIC,
            "VM '%s' has not arrived from %s (state on this host: %s); check whether it still runs on the "
            "source node. To remove a copy left on this host, run this agent's stop action with force=1",
            vm.name, ocf_meta("migrate_source"), virt_state_word(state));
    }
    say_figures(dom);
    return state == VIRT_RUNNING ? vm_check_exclusive(dom) : OCF_SUCCESS;
}

/* It changes nothing, so it takes no lock. */
const struct action_row action_migrate_from = {
    .name = "migrate_from",
    .timeout_s = 60,
    .needs = NEEDS_UUID | NEEDS_LIBVIRT,
    .hangs = "libvirtd or the VM's storage",
    .prepare = check_ends,
    .run = migrate_from,
};
