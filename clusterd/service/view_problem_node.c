/* view_problem_node.c - reports problems with nodes. */
#include "common/start_profile.h"
#include "common/units.h"
#include "core/fence/disk_fence.h"
#include "core/fence/lock_release.h"
#include "core/fence/verify.h"
#include "core/node/failure.h"
#include "core/node/hung_libvirt.h"
#include "core/node/isolation.h"
#include "core/node/start_test.h"
#include "core/op/op.h"
#include "core/volume/luns.h"
#include "service/view_impl.h"

#include <stdio.h>
#include <string.h>

static bool has_fence_device(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->fences; i++) {
        if ((s->fence[i]->nodes & NODE_BIT(node)) != 0) {
            return true;
        }
    }
    return false;
}

static const char *waiting_vms_text(unsigned vm_count, char out[32])
{
    (void)snprintf(out, 32, vm_count == 1 ? "%u VM is waiting" : "%u VMs are waiting", vm_count);
    return out;
}

/* Reports a lost node: the state of its fencing, and how many VMs are waiting for it (S3). */
static void report_lost_node(const struct view *v, const struct node *n, struct problems *problems)
{
    bool fencing = strcmp(node_state_key(v->s, n), "fencing") == 0;
    /* Keep showing the last fencing error while the next attempt runs, which can take long. */
    bool failed = n->fence_tries > 0 && n->error[0] != '\0';
    unsigned waiting = view_vms_on(v->s, n->id);
    char wait[TEXT_SIZE + 128], hint[200], vms[32];

    (void)snprintf(hint, sizeof hint,
                   "if you are sure that the host is powered off: clusterctl node confirm-down %s", n->name);
    if (fencing && failed) {
        (void)snprintf(wait, sizeof wait, "fencing is in progress (attempt %u); last error: %s",
                       n->fence_tries + 1, n->error);
    } else if (fencing) {
        (void)snprintf(wait, sizeof wait, "fencing is in progress (attempt 1)");
        (void)snprintf(hint, sizeof hint,
                       "wait for the result; to follow it: clusterctl events --follow --node %s", n->name);
    } else if (!fence_node_has_verified_level(v->s, n->id) && n->armed_ms != 0) {
        (void)snprintf(wait, sizeof wait,
                       "the node's watchdog resets the host at most %s after the node becomes unreachable",
                       duration_text(core_takeover_ms(v->s, n)).text);
    } else if (!has_fence_device(v->s, n->id)) {
        (void)snprintf(wait, sizeof wait,
                       "it has no fence device, so an operator must confirm that it is powered off");
    } else if (!fence_node_has_verified_level(v->s, n->id)) {
        (void)snprintf(wait, sizeof wait,
                       "it has no verified fence device, so an operator must confirm that it is powered off");
    } else if (node_is_disk_fenced(v->s, n->id)) {
        (void)snprintf(wait, sizeof wait,
                       "%.300s; a VM restarts on another node only if the lost node is blocked from writing "
                       "to all of that VM's disks%s",
                       n->error, n->ended ? "" : ", and has had time to stop the VM");
    } else if (v->s->disarm.index != 0 && !n->fence_wanted) {
        (void)snprintf(wait, sizeof wait, "the node will not be fenced while high availability is paused");
    } else if (n->patience == PATIENCE_RUNS) {
        (void)snprintf(wait, sizeof wait,
                       "at least half of the nodes were lost together, which suggests a network failure; "
                       "fencing is delayed by %s",
                       duration_text(v->s->opt.outage_grace_ms).text);
    } else if (n->error[0] != '\0') {
        (void)snprintf(wait, sizeof wait, "fencing failed %u time%s and will be retried: %s", n->fence_tries,
                       n->fence_tries == 1 ? "" : "s", n->error);
    } else {
        (void)snprintf(wait, sizeof wait, "fencing has not started yet");
    }
    view_put_problem(problems, PROBLEM_NODE_LOST, n->name, hint, "node '%s' is lost%s: %s; %s", n->name,
                     (v->world.beating & NODE_BIT(n->id)) != 0
                         ? " (unreachable, but still running: it writes to the witness)"
                         : "",
                     wait, waiting_vms_text(waiting, vms));
}

static void report_exhausted_node(const struct view *v, const struct node *n, struct problems *problems)
{
    if ((v->world.starved & NODE_BIT(n->id)) != 0) {
        view_put_problem(
            problems, PROBLEM_NODE_EXHAUSTED, n->name, "on that host, run: top; systemctl status clusterd",
            "node '%s' seems to be out of CPU time, memory or processes: programs start slowly or not "
            "at all; it gets VMs only if no other node can run them",
            n->name);
    } else if ((v->world.full & NODE_BIT(n->id)) != 0) {
        view_put_problem(
            problems, PROBLEM_NODE_EXHAUSTED, n->name,
            "free up space or inodes on that host: df /run /var/lib/libvirt /var/log",
            "the system disk or /run of node '%s' is full, so libvirt may fail to start VMs; the node "
            "gets VMs only if no other node can run them",
            n->name);
    }
}

/* Reports a node that was lost repeatedly, in addition to any problem with its current state. */
static void report_unstable_node(const struct view *v, const struct node *n, struct problems *problems)
{
    char hint[300];

    (void)snprintf(
        hint, sizeof hint,
        "find and fix the cause (clusterctl events --node %s), then run: clusterctl node resume %s", n->name,
        n->name);
    view_put_problem(problems, PROBLEM_NODE_UNSTABLE, n->name, hint,
                     "node '%s' became unreachable repeatedly; for %s after the last failure, VMs are placed "
                     "on it only if no other node can run them",
                     n->name, duration_text(v->s->opt.unsteady_window_ms).text);
}

/* Reports an unresponsive libvirtd, with the node's own diagnosis (N6). */
static void report_unresponsive_libvirt(const struct view *v, const struct node *n, struct problems *problems)
{
    char outlook[TEXT_SIZE] = "the node is not fenced", hint[300];

    if (n->libvirt.health == LIBVIRT_HUNG) {
        libvirt_describe_fencing_plan(v->s, &v->world, n, outlook);
    }
    (void)snprintf(
        hint, sizeof hint,
        "check the storage and libvirt on that host: journalctl -u libvirtd; to power the host off "
        "and restart its VMs on other nodes: clusterctl node fence %s",
        n->name);
    view_put_problem(problems, PROBLEM_LIBVIRT_UNRESPONSIVE, n->name, hint,
                     "libvirt on node '%s' is not responding, so its VMs cannot be managed: %s; %s", n->name,
                     n->libvirt.text, outlook);
}

#define CHECK_DISK_HINT "check that host's system disk (dmesg, iostat -x 1)"

static struct journal_disk disk_of(const struct view *v, const struct node *n)
{
    return v->journal != NULL ? journal_disk_of(v->journal, n->id) : (struct journal_disk){0};
}

static void report_slow_disk(const struct view *v, const struct node *n, struct problems *problems)
{
    bool delays_all = journal_majority_write_ms(v->journal, 0) != 0;
    char hint[300];

    text_format(hint, sizeof hint, CHECK_DISK_HINT "; to move its VMs away: clusterctl node drain %s",
                n->name);
    view_put_problem(problems, PROBLEM_JOURNAL_SLOW, n->name, hint,
                     "the system disk of node '%s' is slow: a write has taken about %s; %s", n->name,
                     view_whole_seconds((uint32_t)disk_of(v, n).write_ms).text,
                     delays_all ? "every command and failover waits for a slow disk"
                                : "the node gets VMs only if no other node can run them");
}

static void report_silent_daemon(const struct node *n, struct problems *problems)
{
    view_put_problem(problems, PROBLEM_DAEMON_SILENT, n->name,
                     CHECK_DISK_HINT " and its load, then run there: systemctl status clusterd",
                     "clusterd on node '%s' seems to hang: it sends nothing, although its corosync runs; "
                     "unless it recovers, the host is %s",
                     n->name, n->armed_ms != 0 ? "reset by its watchdog" : "declared lost");
}

/* Reports a node that is reachable but unhealthy. */
static void report_unhealthy_node(const struct view *v, const struct node *n, struct problems *problems)
{
    node_set bit = NODE_BIT(n->id);
    enum problem problem = PROBLEM_NODE_UNRESPONSIVE;
    const char *hint = "check the logs on that host: journalctl -u clusterd -u libvirtd";

    if ((v->world.stopped & bit) != 0) {
        problem = PROBLEM_DAEMON_STOPPED;
        hint =
            "run on that host: systemctl start clusterd; until then, VMs that stop there are not restarted";
    } else if ((v->world.observing & bit) != 0) {
        problem = PROBLEM_DAEMON_OBSERVING;
        hint = "on that host, find and fix the cause (journalctl -u clusterd), then run: systemctl restart "
               "clusterd";
    } else if ((v->world.unstored & bit) != 0 && disk_of(v, n).is_hung) {
        problem = PROBLEM_JOURNAL_UNWRITABLE;
        hint = "its writes do not finish; " CHECK_DISK_HINT
               "; until it is repaired, the host's VMs cannot be migrated";
    } else if ((v->world.unstored & bit) != 0) {
        problem = PROBLEM_JOURNAL_UNWRITABLE;
        hint = "on that host, free some space in /var/lib/clusterd or repair the disk (journalctl -u "
               "clusterd shows the error). Until you do, the host's VMs cannot be migrated. Do not reboot "
               "other nodes meanwhile: if the host's file system is read-only, its corosync exits when a "
               "node leaves or joins";
    } else if ((v->world.blind & bit) != 0 && n->libvirt.health != LIBVIRT_OK) {
        report_unresponsive_libvirt(v, n, problems);
        return;
    } else if ((v->world.blind & bit) != 0) {
        problem = PROBLEM_LIBVIRT_UNRESPONSIVE;
        hint = "check libvirt on that host: systemctl status libvirtd";
    }
    view_put_problem(problems, problem, n->name, hint,
                     "node '%s' gets no new VMs, and its running VMs are left untouched: %s", n->name,
                     core_ailment(&v->world, n->id));
}

/* Reports a node whose clusterd was stopped deliberately, and whose corosync has stopped since (N2). */
static void report_shut_down_node(const struct view *v, const struct node *n, struct problems *problems)
{
    int64_t gone = v->shell != NULL ? shell_gone_ms(v->shell, n->id) : 0;
    unsigned vms = view_vms_on(v->s, n->id);
    char when[32] = "soon", then[128] = "";

    (void)view_local_time(gone != 0 ? gone + v->s->opt.restart_grace_ms : 0, when);
    if (vms > 0) {
        (void)snprintf(then, sizeof then, "; %u VM%s on other nodes once the node is confirmed to be off",
                       vms, vms == 1 ? " restarts" : "s restart");
    }
    view_put_problem(
        problems, PROBLEM_NODE_SHUT_DOWN, n->name,
        "boot the host; if it is already up, run on it: systemctl start clusterd",
        "node '%s' has shut down; unless it rejoins, it will be treated as failed (declared lost) %s%s%s",
        n->name, gone != 0 ? "at " : "", when, then);
}

/* Reports an evicted node that has returned without rebooting (A16). */
static void report_evicted_node(const struct node *n, struct problems *problems)
{
    view_put_problem(
        problems, PROBLEM_NODE_EVICTED, n->name,
        "reboot the host, unless the cluster is already fencing it; run on that host: systemctl reboot",
        "node '%s' was evicted by a forced quorum (clusterctl quorum force); until it reboots, it has no "
        "vote and gets no VMs (A16)",
        n->name);
}

/* Reports an incomplete drain. Stopped VMs count too, if the drain could not assign them to another node. */
static void report_incomplete_drain(const struct view *v, const struct node *n, struct problems *problems)
{
    unsigned left = 0;
    char hint[300];

    for (unsigned i = 0; i < v->s->vms; i++) {
        left += v->s->vm[i]->owner == n->id || vm_claim(v->s->vm[i], n->id) != NULL;
    }
    /* With none left, the drain is waiting for a VM to start elsewhere, or for an exclusive volume, which has
     * its own problem. */
    if (left > 0) {
        (void)snprintf(
            hint, sizeof hint,
            "to retry: clusterctl node drain %s; to put the node back in service: clusterctl node resume %s",
            n->name, n->name);
        view_put_problem(problems, PROBLEM_DRAIN_INCOMPLETE, n->name, hint,
                         "node '%s' could not be drained: %u VM%s still on it", n->name, left,
                         left == 1 ? " is" : "s are");
    }
}

/* Reports a node that cannot finish joining, because node `fencing_node` might still be running a fence agent
 * against it (N1). */
static void report_join_blocked_by_fence_attempt(const struct state *s, const struct node *n,
                                                 const struct node *fencing_node, struct problems *problems)
{
    bool lost = fencing_node->state == NODE_UNCLEAN;
    char hint[300];

    if (lost) {
        (void)snprintf(hint, sizeof hint,
                       "if you are sure that node '%s' is powered off: clusterctl node confirm-down %s",
                       fencing_node->name, fencing_node->name);
    } else {
        (void)snprintf(hint, sizeof hint,
                       "wait for that attempt to finish; to follow it: clusterctl events --follow");
    }
    view_put_problem(
        problems, PROBLEM_NODE_JOINING, n->name, hint,
        "node '%s' cannot finish joining yet, because an earlier attempt to %s may still "
        "be running on node '%s'%s",
        n->name, lock_release_may_act(s, n->id, fencing_node->id) ? "release its storage locks" : "fence it",
        fencing_node->name, lost ? ", which is lost" : "");
}

/* Formats the deadline and the hint for a node that is absent after a cold start. The host might still be
 * booting, which only an operator can tell. */
static void format_join_deadline_and_hint(const struct view *v, const struct node *n, char deadline[64],
                                          char hint[200])
{
    bool fenced = fence_node_has_verified_level(v->s, n->id);
    char when[32];

    if (view_local_time(v->s->opened_ms != 0 ? v->s->opened_ms + v->s->opt.startup_grace_ms : 0, when)) {
        (void)snprintf(deadline, 64, "at %s", when);
    } else {
        (void)snprintf(deadline, 64, "within %s", duration_text(v->s->opt.startup_grace_ms).text);
    }
    (void)snprintf(hint, 200,
                   fenced ? "unless the host is still booting, fence it: clusterctl node fence %s"
                          : "if you are sure that the host is powered off: clusterctl node confirm-down %s",
                   n->name);
}

static void report_node_absent_since_cluster_start(const struct view *v, const struct node *n,
                                                   struct problems *problems)
{
    char until[64], hint[200], vms[32];

    format_join_deadline_and_hint(v, n, until, hint);
    view_put_problem(problems, PROBLEM_NODE_AWAITED, n->name, hint,
                     "node '%s' has not joined since the cluster started and will be treated as failed "
                     "(declared lost) %s; %s",
                     n->name, until, waiting_vms_text(view_vms_on(v->s, n->id), vms));
}

void view_explain_awaited(const struct view *v, node_set nodes, const struct explanation *e)
{
    char until[64], hint[200], text[400];

    for (; nodes != 0; nodes &= nodes - 1) {
        const struct node *n = state_node(v->s, (uint32_t)__builtin_ctzll(nodes) + 1);

        if (n != NULL && node_may_come(v->s, n)) {
            format_join_deadline_and_hint(v, n, until, hint);
            (void)snprintf(text, sizeof text,
                           "node '%s' has not joined since the cluster started and will be declared lost %s",
                           n->name, until);
            explain_blocker(e, "", text, hint);
        }
    }
}

/* Returns true if the node disappeared while there was no quorum. It has not been declared lost yet, so
 * its state is still online (N2). */
static bool is_absent_since_quorum_loss(const struct view *v, const struct node *n)
{
    return v->quorate && n->state == NODE_ONLINE &&
           (v->world.coming & ~v->world.present & NODE_BIT(n->id)) != 0;
}

void view_describe_isolation(const struct view *v, const struct node *n, char out[TEXT_SIZE])
{
    node_set isolated = split_isolated_nodes(v->s, &v->world);
    struct split_forecast f;

    if (v->s->opt.on_split == SPLIT_KEEP && (isolated & NODE_BIT(n->id)) != 0 &&
        split_forecast(v->s, &v->world, isolated, &f) && f.keeps) {
        text_format(
            out, TEXT_SIZE,
            "nothing is fenced, because %u of the %u protected VMs on isolated nodes could not restart "
            "elsewhere (on_split=keep)",
            f.stay_down, f.vms);
    } else if (n->patience == PATIENCE_RUNS) {
        text_format(out, TEXT_SIZE, "it has up to %s to rejoin before it is fenced (rejoin_grace_ms)",
                    duration_text(v->s->opt.rejoin_grace_ms).text);
    } else {
        text_copy(out, TEXT_SIZE, "it is not fenced while none of its VMs could restart elsewhere");
    }
}

/* Reports a node that is not fenced yet, because its VMs are probably running (K8). */
static void report_isolated_node(const struct view *v, const struct node *n, struct problems *problems)
{
    char hint[300], outlook[TEXT_SIZE];

    view_describe_isolation(v, n, outlook);
    (void)snprintf(
        hint, sizeof hint,
        "restore the host's connection to the cluster network; to power it off and restart its VMs "
        "on other nodes now: clusterctl node fence %s",
        n->name);
    view_put_problem(
        problems, PROBLEM_NODE_ISOLATED, n->name, hint, "node '%s' is unreachable, and %s; %s", n->name,
        (v->world.beating & NODE_BIT(n->id)) != 0 ? "keeps its VMs running: it still writes to the witness"
                                                  : "might be keeping its VMs running",
        outlook);
}

/* Reports a node whose outdated corosync.conf delays the addition of a new node (A9). */
static void report_node_blocking_node_add(const struct view *v, const struct node *n,
                                          struct problems *problems)
{
    char hint[300];

    for (unsigned i = 0; i < v->s->ops; i++) {
        const struct op *o = &v->s->op[i];
        const struct node *added = o->kind == OP_NODE_ADD ? state_node(v->s, o->node) : NULL;

        if (added != NULL && o->state < OPS_DONE) {
            (void)snprintf(hint, sizeof hint,
                           "bring the existing node back online, or remove it: clusterctl node remove %s; to "
                           "cancel adding the new node: clusterctl ops cancel %llu",
                           n->name, (unsigned long long)o->id);
            view_put_problem(problems, PROBLEM_NODE_ADD_BLOCKED, n->name, hint,
                             "node '%s' cannot be added until node '%s' has updated its corosync.conf",
                             added->name, n->name);
        }
    }
}

/* For a node without a power fence device, returns a volume from which disk fencing cannot cut the node
 * off, or NULL. VMs on that volume cannot restart if the node is lost (D7). */
static const struct volume *find_volume_not_covered_by_fencing(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes && count_power_fences(s, node) == 0; i++) {
        const struct volume *v = s->volume[i];

        if ((v->online & NODE_BIT(node)) != 0 && !volume_has_luns(s, v) &&
            !volume_is_disk_fenced(s, v, node, true)) {
            return v;
        }
    }
    return NULL;
}

/* Reports nodes that are fenced from their disks, and nodes whose disk fencing does not cover all volumes
 * (D7). */
static void report_disk_fencing_problems(const struct view *v, struct problems *problems)
{
    const struct volume *open = NULL;
    node_set nodes = 0;
    char names[400], hint[200];

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n == NULL || n->state != NODE_ONLINE || !has_fence_device(v->s, id)) {
            continue;
        }
        if (node_is_disk_fenced(v->s, id)) {
            (void)snprintf(hint, sizeof hint,
                           "drain the node (clusterctl node drain %s), then reboot the host", n->name);
            view_put_problem(problems, PROBLEM_NODE_DISKS_FENCED, n->name, hint,
                             "node '%s' was fenced from its disks and cannot use them until it has rebooted",
                             n->name);
        }
        if (n->armed_ms == 0 && find_volume_not_covered_by_fencing(v->s, id) !=
                                    NULL) { /* with a watchdog, VMs could restart (W2) */
            open = find_volume_not_covered_by_fencing(v->s, id);
            nodes |= NODE_BIT(id);
        }
    }
    if (open != NULL) {
        view_put_problem(
            problems, PROBLEM_NO_POWER_FENCE_DEVICE, open->name,
            "add a power fence device at a fencing level that the node does not use yet: "
            "clusterctl fence add NAME --agent AGENT --nodes NODE --level LEVEL",
            "the fence devices of %s block disk access instead of cutting power, and do not cover volume "
            "'%s'; if a node named here is lost, its VMs on that volume are not restarted",
            view_names_text(v, nodes, names, sizeof names), open->name);
    }
}

/* Reports a node's TLS or certificate problem. Certificates are renewed years before they expire, so the
 * operator has time to fix a failed renewal. */
static void report_certificate_problem(const struct node *n, struct problems *problems)
{
    view_put_problem(
        problems, PROBLEM_BAD_CERTIFICATE, n->name,
        "fix the cause, then run on that host: systemctl restart clusterd; to test the "
        "certificates: clusterctl validate",
        "node '%s' has a TLS or certificate problem that can prevent live migration to and from it: %s",
        n->name, n->certificate);
}

/* Reports the nodes to which this node cannot live-migrate (core/node/routes.h). */
static void report_closed_routes(const struct view *v, const struct node *n, struct problems *problems)
{
    const struct routes *r = &n->routes;
    node_set closed = r->closed & view_nodes_online(v->s);
    char names[TEXT_SIZE];

    if (closed == 0 || n->state != NODE_ONLINE || n->no_tls) {
        return;
    }
    view_put_problem(
        problems, PROBLEM_NO_MIGRATION_ROUTE, n->name,
        "open TCP port 16514 between the nodes and test the certificates (clusterctl validate), or "
        "let root log in by SSH; until then, a drain uses quick migration where necessary",
        "node '%s' has no encrypted connection for live migration to %s%s%s", n->name,
        view_names_text(v, closed, names, sizeof names), r->why[0] != '\0' ? ": " : "", r->why);
}

static void report_fenced_node(const struct node *n, struct problems *problems)
{
    enum off_by by = n->failure.lasts ? n->failure.by : OFF_BY_NOTHING;
    char hint[200], since[32] = "";

    (void)snprintf(hint, sizeof hint, "find out why the node was lost (clusterctl events --node %s), then %s",
                   n->name, by == OFF_BY_RESERVATION ? "reboot it" : "power it on");
    (void)view_local_time(n->absent_ms, since);
    view_put_problem(problems, PROBLEM_NODE_FENCED, n->name, hint, "node '%s' is down%s%s: it %s", n->name,
                     since[0] != '\0' ? " since " : "", since, failure_phrase(by, false));
}

/* Reports a wake-up that continues although an attempt has failed or the boot is overdue. */
static void report_doubtful_wake(const struct view *v, const struct node *n, struct problems *problems)
{
    const struct op *o = state_op(v->s, n->op);
    char since[32] = "?", why[TEXT_SIZE];

    (void)view_local_time(o->started_ms, since);
    text_format(why, sizeof why, "it has not %s since %s", n->state == NODE_OFFLINE ? "joined" : "shut down",
                since);
    view_put_problem(problems, PROBLEM_NODE_NOT_WOKEN, n->name,
                     n->state == NODE_OFFLINE
                         ? "check the host's console, and power it on by hand if it is off"
                         : "reboot the host; it then accepts VMs again",
                     "node '%s' could not be woken so far, and the cluster keeps trying: %s", n->name,
                     o->error[0] != '\0' ? o->error : why);
}

static void report_failed_start_test(const struct view *v, const struct node *n, struct problems *problems)
{
    const struct vm *first = NULL;
    unsigned count = 0;
    char others[48] = "";

    for (unsigned i = v->s->vms; i-- > 0;) {
        if (start_test_failed_nodes(v->s, v->s->vm[i], NODE_BIT(n->id)) != 0) {
            first = v->s->vm[i];
            count++;
        }
    }
    if (first == NULL) {
        return;
    }
    if (count > 1) {
        (void)snprintf(others, sizeof others, " (and %u more)", count - 1);
    }
    view_put_problem(problems, PROBLEM_START_TEST_FAILED, n->name,
                     "fix the cause on that host (QEMU's log is /var/log/libvirt/qemu/" START_TEST_NAME
                     ".log); the test is repeated every minute",
                     "node '%s' cannot start a test VM like VM '%s'%s: %s", n->name, first->name, others,
                     n->start_test.error);
}

/* Reports the node's problems that can occur alongside its main one: it delays a `node add`, was evicted,
 * was lost repeatedly, has a bad certificate, or cannot start VMs. */
static void report_additional_node_problems(const struct view *v, const struct node *n,
                                            struct problems *problems)
{
    node_set bit = NODE_BIT(n->id);

    if (n->unlisted && (n->state != NODE_ONLINE || (v->world.unstored & bit) != 0)) {
        report_node_blocking_node_add(v, n, problems);
    }
    if (n->outcast && n->state == NODE_UNCLEAN && (v->world.present & bit) != 0) {
        report_evicted_node(n, problems);
    }
    if (disk_of(v, n).write_ms != 0 && (v->world.unstored & bit) == 0) {
        report_slow_disk(v, n, problems);
    }
    if (n->unsteady) {
        report_unstable_node(v, n, problems);
    }
    if (n->certificate[0] != '\0') {
        report_certificate_problem(n, problems);
    }
    report_exhausted_node(v, n, problems);
    report_closed_routes(v, n, problems);
    if (start_test_has_failed(v->s, n) && n->state == NODE_ONLINE && n->mode == MODE_ACTIVE) {
        report_failed_start_test(v, n, problems);
    }
}

/* Reports the most serious reason, if any, why the node is not fully in service. */
static void report_most_serious_node_problem(const struct view *v, const struct node *n,
                                             struct problems *problems)
{
    node_set bit = NODE_BIT(n->id);
    char vms[32];

    if (node_may_come(v->s, n) && (v->world.present & bit) == 0) {
        report_node_absent_since_cluster_start(v, n, problems);
        /* NOLINTNEXTLINE(bugprone-branch-clone): the order of the branches matters */
    } else if (n->state == NODE_UNCLEAN && failure_lasts(n) && view_vms_on(v->s, n->id) == 0) {
        report_fenced_node(n, problems); /* by a reservation (D7) */
    } else if (n->state == NODE_UNCLEAN) {
        report_lost_node(v, n, problems);
    } else if (node_is_isolated(n)) {
        report_isolated_node(v, n, problems);
    } else if (node_barred_by(v->s, n) != NULL) {
        report_join_blocked_by_fence_attempt(v->s, n, node_barred_by(v->s, n), problems);
    } else if ((v->world.stopped & ~v->world.ring & bit) != 0) {
        report_shut_down_node(v, n, problems);
    } else if (core_ailment(&v->world, n->id) != NULL) {
        report_unhealthy_node(v, n, problems);
    } else if ((v->world.silent & v->world.present & bit) != 0) {
        report_silent_daemon(n, problems);
    } else if (is_absent_since_quorum_loss(v, n)) {
        view_put_problem(
            problems, PROBLEM_NODE_AWAITED, n->name,
            "check that the host is up, then run on that host: systemctl status corosync clusterd",
            "quorum is restored, but node '%s' has not rejoined; the node will be treated as failed "
            "(declared lost) after a grace period of %s; %s",
            n->name, duration_text(v->s->opt.restart_grace_ms).text,
            waiting_vms_text(view_vms_on(v->s, n->id), vms));
    } else if (n->state == NODE_GRACE) {
        view_put_problem(problems, PROBLEM_DAEMON_LOST, n->name,
                         "check clusterd on that host: systemctl status clusterd",
                         "clusterd on node '%s' is not responding; its VMs keep running, but the node "
                         "will be fenced unless clusterd returns within %s",
                         n->name, duration_text(v->s->opt.restart_grace_ms).text);
    } else if (n->state == NODE_ONLINE && n->mode == MODE_DRAINING && n->op == 0) {
        report_incomplete_drain(v, n, problems);
    } else if (n->state == NODE_OFFLINE && failure_lasts(n) && n->sleep.state == SLEEP_AWAKE) {
        report_fenced_node(n, problems);
    } else if (n->sleep.state == SLEEP_FAILED) {
        view_put_problem(problems, PROBLEM_NODE_NOT_WOKEN, n->name,
                         "power the host on by hand; it then accepts VMs again",
                         "node '%s' could not be woken: %s", n->name, n->error);
    } else if (sleep_wake_is_in_doubt(v->s, n)) {
        report_doubtful_wake(v, n, problems);
    } else if (n->state == NODE_JOINING) {
        view_put_problem(problems, PROBLEM_NODE_JOINING, n->name,
                         "if this takes more than a minute, check on that host: systemctl status libvirtd",
                         "node '%s' is joining and has not yet reported which VMs it runs", n->name);
    }
}

/* Reports the problems that can affect several nodes. Each is reported once, with the names of the
 * affected nodes. */
static void report_overcommit_and_missing_fencing(const struct view *v, struct problems *problems)
{
    node_set unfenced = 0, full = 0;
    char names[400];

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n != NULL && n->state == NODE_ONLINE) {
            unfenced |= !has_fence_device(v->s, id) && n->armed_ms == 0 ? NODE_BIT(id) : 0;
            full |= node_memory_used_mib(v->s, id) > node_memory_mib(v->s, n) ? NODE_BIT(id) : 0;
        }
    }
    if (full != 0) {
        view_put_problem(
            problems, PROBLEM_MEMORY_OVERCOMMITTED, v->cluster,
            "move VMs to other nodes (clusterctl vm migrate VM), or review memory_reserve_mib and "
            "vm_overhead_mib: clusterctl option list",
            "memory is overcommitted on %s: a VM that crashes there may not have enough memory to restart",
            view_names_text(v, full, names, sizeof names));
    }
    if (unfenced != 0) {
        view_put_problem(problems, PROBLEM_NO_FENCE_DEVICE, v->cluster,
                         "choose a fence agent (clusterctl fence agents), then add a device: clusterctl "
                         "fence add NAME --agent AGENT --nodes NODE",
                         "no fence device is configured for %s: if such a node fails, its VMs are not "
                         "restarted automatically",
                         view_names_text(v, unfenced, names, sizeof names));
    }
}

void view_node_problems(const struct view *v, struct problems *list)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n != NULL) {
            report_additional_node_problems(v, n, list);
            report_most_serious_node_problem(v, n, list);
        }
    }
    report_disk_fencing_problems(v, list);
    report_overcommit_and_missing_fencing(v, list);
}
