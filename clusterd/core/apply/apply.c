#include "core/fence/lock_release.h"
#include "core/guest/crash.h"
#include "core/guest/hook.h"
#include "core/network/address.h"
#include "core/alert/alert.h"
#include "core/clock_step.h"
#include "core/defaults.h"
#include "core/node/certificate.h"
#include "core/fence/policy.h"
#include "core/fence/paths.h"
#include "core/fence/verify.h"
#include "core/guest/guest.h"
#include "core/guest/mtu.h"
#include "core/node/hung_libvirt.h"
#include "core/vm/backup_result.h"
#include "core/vm/blocker.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"
#include "core/node/isolation.h"
#include "core/node/losses.h"
#include "core/node/slow_disk.h"
#include "core/node/start_test.h"
#include "core/vm/lock_wait.h"
#include "core/vm/power.h"
#include "core/vm/processor.h"
#include "core/vm/readiness.h"
#include "core/network/network.h"
#include "core/network/vlan.h"
#include "core/load/optimize.h"
#include "core/quota.h"
#include "core/rolling/drill.h"
#include "core/room/room.h"
#include "core/site/site.h"
#include "core/transition.h"
#include "core/volume/host_storage.h"
#include "core/volume/volume_identity.h"
#include "core/vm/last_run.h"
#include "core/volume/lock_test.h"
#include "core/shutdown/shutdown.h"
#include "core/upgrade.h"
#include "core/volume/luns.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int reject(struct apply *a, int rc, const char *fmt, ...)
{
    va_list ap;

    a->out->rc = a->out->err.rc = rc;
    a->out->err.hint[0] = '\0';
    va_start(ap, fmt);
    (void)vsnprintf(a->out->err.msg, sizeof a->out->err.msg, fmt, ap);
    va_end(ap);
    return rc;
}

void advise(struct apply *a, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(a->out->err.hint, sizeof a->out->err.hint, fmt, ap);
    va_end(ap);
}

void alarm_raise(struct apply *a, const char *fmt, ...)
{
    va_list ap;

    a->out->alarm = true;
    va_start(ap, fmt);
    (void)vsnprintf(a->out->err.msg, sizeof a->out->err.msg, fmt, ap);
    va_end(ap);
}

void node_become(struct apply *a, struct node *n, enum node_state st)
{
    const char *wrong = node_move_wrong(n->state, st);
    struct policies before;

    policies_capture(a->s, &before);
    a->out->broken = wrong != NULL ? wrong : a->out->broken;
    if (st == NODE_UNCLEAN && n->state != st) {
        tally_record_node_loss(a, n);
        guests_lost(a, n->id);
        if (!drill_record_expected_loss(a, n)) {
            rolling_abort_update(a->s, n, "was lost");
        }
        n->sleep.state = SLEEP_AWAKE; /* like any lost node, it is powered on only by an operator */
    }
    if (st == NODE_ONLINE || st == NODE_JOINING) {
        n->absent_ms = 0;
        n->failure.lasts = false;
    } else if (n->state == NODE_ONLINE || n->state == NODE_JOINING) {
        n->absent_ms = a->e->time_ms;
    }
    lock_release_on_node_state(n, st);
    n->unattended = !LEGACY_BELOW(a->s, 10) && st == NODE_UNCLEAN && (n->stopped || n->unattended);
    n->state = st;
    n->stopped = n->left_running = false;
    n->patience = PATIENCE_NONE;
    policies_remember_lenient(a, &before); /* K7: a node might not learn that it is no longer the last one */
}

void op_become(struct apply *a, struct op *o, enum op_state st)
{
    const char *wrong = op_move_wrong(o->state, st);

    a->out->broken = wrong != NULL ? wrong : a->out->broken;
    if (op_is_scheduled(o) && st != OPS_QUEUED) {
        a->s->scheduled--;
        a->s->node_ops++;
    }
    if (o->state < OPS_DONE && st >= OPS_DONE) {
        a->s->ended++;
        a->s->node_ops -= op_row(o->kind)->subject != OF_VM;
    }
    o->state = st;
}

uint64_t name_hash(const char *name)
{
    const struct hash zero = {0, 0};

    return hash_bytes(zero, name, strlen(name)).lo;
}

/* C3: nothing is decided about a node's VMs before its inventory in this very term. */
static int apply_open(struct apply *a)
{
    const struct node *n = state_node(a->s, a->e->origin);
    const char *boot = event_get(a->e, "boot");
    bool cold = n == NULL || boot == NULL || strcmp(n->boot, boot) != 0;

    a->s->coordinator = a->e->origin <= NODES_MAX ? a->e->origin : 0;
    /* A coordinator that has itself just booted has seen no loss: the others may be booting as well, and are
     * so in the next term, too, until all have come or their time is over (below level 2 that was forgotten).
     */
    a->s->startup = (a->s->startup && !LEGACY_BELOW(a->s, 2)) || cold;
    a->s->opened_ms = LEGACY_BELOW(a->s, 6) ? 0 : a->e->time_ms;
    if (cold) {
        a->s->cold = (struct cold_start){a->s->term, a->index};
        replicas_mark_unconfirmed(a);
    }
    return 0;
}

/*
 * C5, S6: which paused memory may be older than its disks was not written down below level 2. Whatever is not
 * known to run, and was not restored from a saved state, may be such; and so may both ends of a live
 * migration that is under way, wherever it was seen to run before.
 */
static void level_halves(struct state *s)
{
    for (unsigned i = 0; i < s->vms; i++) {
        struct vm *vm = s->vm[i];

        for (unsigned k = 0; k < vm->claims && vm->saved.tag == 0; k++) {
            vm->claim[k].half = vm->claim[k].obs != OBS_RUNNING || vm->claims > 1;
            vm->claim[k].ran = vm->claim[k].obs == OBS_RUNNING;
        }
    }
}

/*
 * A13: raised only, and never beyond what this build knows: its digest would be another one. What the new
 * level adds begins at its defaults on every node alike: one that was given the state as a snapshot of the
 * old level has nothing else (S5).
 */
int level_raise(struct apply *a, unsigned level)
{
    struct buf b = BUF_INIT;
    struct state *as_written, old;

    state_encode(a->s, &b);
    as_written = b.failed ? NULL : state_decode(b.data, b.len, NULL);
    buf_fini(&b);
    if (as_written == NULL || !backup_results_adopt(as_written, level)) {
        state_free(as_written);
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    old = *a->s;
    *a->s = *as_written;
    *as_written = old;
    state_free(as_written);
    if (LEGACY_BELOW(a->s, 2)) {
        level_halves(a->s);
    }
    if (LEGACY_BELOW(a->s, 2) && a->s->opt.startup_grace_ms == STARTUP_GRACE_1_MS) {
        struct options now;

        options_init(&now);
        a->s->opt.startup_grace_ms = now.startup_grace_ms;
    }
    if (a->s->startup) { /* whoever has not come yet keeps its time */
        a->s->cold = (struct cold_start){a->s->term, a->index};
    }
    a->s->level = level;
    if (LEGACY_BELOW(&old, 7) && !LEGACY_BELOW(a->s, 7)) {
        fence_init_verified_from_keys(a->s);
    }
    defaults_handle_level_raise(a, old.level);
    outage_handle_level_raise(a, old.level);
    power_handle_level_raise(a->s, old.level);
    processor_record_host_cpu_for_all_vms(a->s);
    return 0;
}

/*
 * A1: a proposal is repeated until it is seen; its (session, seq) makes it count once. Requests of a session
 * count in their order, so that a later fact never overtakes an earlier one.
 */
static bool admit(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->origin);

    if (event_who(e->kind) == 'D') {
        return true;
    }
    if (e->kind == EV_NODE_UP && (n == NULL || n->session != e->session)) {
        return true; /* a new session begins */
    }
    if (n == NULL || n->session != e->session) {
        (void)reject(a, RC_BUSY,
                     "the clusterd that sent this request from node %u has not joined the cluster",
                     e->origin);
        return false;
    }
    if (e->seq <= n->seq) {
        a->out->duplicate = true;
        return false;
    }
    if (e->seq != n->seq + 1) {
        (void)reject(a, RC_BUSY, "request %llu from node '%s' arrived out of order, before request %llu",
                     (unsigned long long)e->seq, n->name, (unsigned long long)n->seq + 1);
        return false;
    }
    n->seq = e->seq;
    return true;
}

static void touch_named(struct apply *a, const char *name)
{
    struct vm *vm = state_vm(a->s, name);

    if (vm != NULL) {
        state_touch(a->s, vm);
    }
}

/*
 * Which VMs an entry may change, beyond those that its own function names (state_touch): what is derived from
 * the state follows only these. A kind that is not listed may change any.
 */
enum reach { REACH_ALL, REACH_SUBJECT, REACH_JOB, REACH_OP, REACH_NAMED, REACH_CLUSTER };

static const enum reach reaches[EV_COUNT] = {
    [EV_JOB] = REACH_SUBJECT,
    [EV_JOB_RESULT] = REACH_JOB,
    [EV_DEADLINE] = REACH_JOB,
    [EV_OP_BEGIN] = REACH_SUBJECT,
    [EV_OP_END] = REACH_OP,
    [EV_CMD_OP_CANCEL] = REACH_OP,
    [EV_CONSUME] = REACH_SUBJECT,
    [EV_VOID] = REACH_SUBJECT,
    [EV_ASSIGN] = REACH_SUBJECT,
    [EV_CMD_VM_ADD] = REACH_NAMED,
    [EV_CMD_VM_SET] = REACH_SUBJECT,
    [EV_CMD_VM_START] = REACH_SUBJECT,
    [EV_CMD_VM_STOP] = REACH_SUBJECT,
    [EV_CMD_VM_RESET] = REACH_SUBJECT,
    [EV_CMD_VM_REBOOT] = REACH_SUBJECT,
    [EV_CMD_VM_DISK_CHANGE] = REACH_SUBJECT,
    [EV_CMD_VM_BACKUP] = REACH_SUBJECT,
    [EV_CMD_BACKUP_REPORT] = REACH_SUBJECT,
    [EV_CMD_VM_MIGRATE] = REACH_SUBJECT,
    [EV_INVENTORY] = REACH_NAMED,
    [EV_WITHDRAWN] = REACH_NAMED,
    [EV_VM_DISKS] = REACH_SUBJECT,
    [EV_VOLUME_SEEN] = REACH_NAMED,
    [EV_VOLUME_NONCE] = REACH_NAMED,
    [EV_NODE_LISTS] = REACH_NAMED,
    [EV_NODE_FORGOTTEN] = REACH_NAMED,
    [EV_CMD_VM_HOLD] = REACH_SUBJECT,
    [EV_CMD_VM_REPLACE] = REACH_SUBJECT,
    [EV_CMD_VM_EDIT] = REACH_SUBJECT,
    [EV_CMD_VM_DISCARD] = REACH_SUBJECT,
    [EV_VM_FALLBACK] = REACH_SUBJECT,
    [EV_VM_ENDED] = REACH_SUBJECT,
    [EV_VM_HOST] = REACH_SUBJECT,
    [EV_VM_IMAGES] = REACH_SUBJECT,
    [EV_VM_SNAPSHOTS] = REACH_NAMED,
    [EV_VM_STEP] = REACH_NAMED,
    [EV_CMD_VM_STORAGE] = REACH_SUBJECT,
    [EV_CMD_VOLUME_SET] = REACH_NAMED,
    [EV_CMD_VM_LEAVE] = REACH_SUBJECT,
    [EV_CMD_VM_RECLAIM] = REACH_SUBJECT,
    [EV_CMD_ALERT_REMOVE] = REACH_NAMED,
    [EV_CMD_ALERT_TEST] = REACH_NAMED,
    [EV_VM_DOWN] = REACH_SUBJECT,
    [EV_VM_READINESS] = REACH_NAMED,
    [EV_VM_GUEST] = REACH_SUBJECT,
    [EV_GUEST_FAILURE] = REACH_SUBJECT,
    [EV_VM_CONDITION] = REACH_SUBJECT,
    [EV_VM_CHECK] = REACH_SUBJECT,
    [EV_HOOK_CALL] = REACH_SUBJECT,
    [EV_HOOK_RESULT] = REACH_SUBJECT,
    [EV_CMD_BACKUP_HOOK] = REACH_SUBJECT,
    [EV_NODE_UPLINKS] = REACH_CLUSTER,
    [EV_NODE_MTUS] = REACH_CLUSTER,
    [EV_NODE_STORAGE] = REACH_CLUSTER,
    [EV_CMD_WITNESS_ADD] = REACH_NAMED,
    [EV_NODE_ARMED] = REACH_NAMED,
    [EV_NODE_POLICY] = REACH_NAMED,
    [EV_BARRIER] = REACH_NAMED,
    [EV_QUORUM_OUTAGE] = REACH_NAMED,
    [EV_WITNESS_REMOVED] = REACH_NAMED,
    [EV_CMD_SITE_ACCEPT] = REACH_NAMED,
    [EV_CMD_SITE_ADD] = REACH_NAMED,
    [EV_CMD_SITE_REMOVE] = REACH_NAMED,
    [EV_CMD_SITE_PAIR] = REACH_NAMED,
    [EV_CMD_REPLICA_ADD] = REACH_SUBJECT,
    [EV_CMD_REPLICA_SET] = REACH_SUBJECT,
    [EV_CMD_REPLICA_REMOVE] = REACH_SUBJECT,
    [EV_CMD_REPLICA_REPORT] = REACH_SUBJECT,
    [EV_CMD_REPLICA_GIVE] = REACH_SUBJECT,
    [EV_CMD_SITE_REPORT] = REACH_NAMED,
    [EV_VM_PROCESSOR] = REACH_SUBJECT,
    [EV_VM_MACHINE] = REACH_SUBJECT,
    [EV_VM_BLOCKER] = REACH_SUBJECT,
    [EV_VM_UNLOCKED] = REACH_SUBJECT,
    [EV_VM_SIZE] = REACH_NAMED,
    [EV_NODE_CERTIFICATE] = REACH_NAMED,
    [EV_NODE_ROUTE] = REACH_NAMED,
    [EV_CMD_NETWORK_ADD] = REACH_NAMED,
    [EV_CMD_NETWORK_REMOVE] = REACH_NAMED,
    [EV_CMD_ROLE_ADD] = REACH_NAMED,
    [EV_CMD_ROLE_REMOVE] = REACH_NAMED,
    [EV_CMD_TOKEN_ADD] = REACH_NAMED,
    [EV_CMD_TOKEN_REMOVE] = REACH_NAMED,
    [EV_NODE_NETWORKS] = REACH_NAMED,
    [EV_CMD_VLAN_ADD] = REACH_NAMED,
    [EV_CMD_VLAN_REMOVE] = REACH_NAMED,
    [EV_NODE_VLANS] = REACH_NAMED,
    [EV_NODE_STP] = REACH_NAMED,
    [EV_NODE_SLOW_DISK] = REACH_NAMED,
    [EV_NODE_START_TEST] = REACH_CLUSTER,
    [EV_NODE_LUNS] = REACH_CLUSTER,
    [EV_CLUSTER_ADDRESS] = REACH_NAMED,
    [EV_BALANCE_RESULT] = REACH_NAMED,
    [EV_CMD_RULE_ADD] = REACH_CLUSTER,
    [EV_FENCE_SEEN] = REACH_CLUSTER,
    [EV_FENCE_PATHS] = REACH_CLUSTER,
    [EV_NODE_ADDRESS] = REACH_CLUSTER,
    [EV_NODE_PROCESSOR] = REACH_CLUSTER,
    [EV_NODE_OFFERS] = REACH_CLUSTER,
};

/* A large cluster runs thousands of lock tests. They matter only to VMs with a migration, which every round
 * of decisions looks at anyway. */
static bool is_lock_test_of_large_volume(const struct state *s, uint64_t kind, const char *volume)
{
    const struct volume *v = kind == JOB_LOCK_HOLD || kind == JOB_LOCK_TRY ? state_volume(s, volume) : NULL;

    return v != NULL && lock_test_is_large(v) && !v->removing &&
           !LEGACY_BELOW(s, 7); /* see state_touch_cluster() */
}

static void touch_subjects(struct apply *a)
{
    const struct event *e = a->e;
    enum reach reach = e->kind < EV_COUNT ? reaches[e->kind] : REACH_ALL;
    const struct job *j =
        reach == REACH_JOB && (e->kind != EV_DEADLINE || e->num == DL_JOB) ? state_job(a->s, e->id) : NULL;
    const struct op *o = reach == REACH_OP ? state_op(a->s, e->id) : NULL;
    bool named = reach == REACH_NAMED || (j != NULL && j->kind == JOB_ALERT) ||
                 (e->kind == EV_JOB && e->num == JOB_ALERT) ||
                 (e->kind == EV_DEADLINE &&
                  (e->num == DL_VM || e->num == DL_COPY || e->num == DL_ALERT || e->num == DL_HOOK));

    if (reach == REACH_SUBJECT && (e->kind != EV_JOB || job_row(e->num)->subject == OF_VM)) {
        touch_named(a, e->subject);
    } else if (j != NULL && job_row(j->kind)->subject == OF_VM) {
        touch_named(a, j->subject);
    } else if (o != NULL && op_row(o->kind)->subject == OF_VM) {
        touch_named(a, o->subject);
    } else if (reach == REACH_CLUSTER ||
               (e->kind == EV_DEADLINE && (e->num == DL_BOOT || e->num == DL_ORDER))) {
        state_touch_cluster(a->s);
    } else if ((e->kind == EV_JOB && is_lock_test_of_large_volume(a->s, e->num, e->subject)) ||
               (e->kind == EV_JOB_RESULT && j != NULL &&
                is_lock_test_of_large_volume(a->s, j->kind, j->subject))) {
        a->s->look_nodes = true;
    } else if (!named) {
        state_touch(a->s, NULL);
    }
}

/* Its number counts, and nothing else. */
static int apply_nothing(struct apply *a)
{
    (void)a;
    return 0;
}

static int apply_barrier(struct apply *a)
{
    a->out->routine = true;
    return 0;
}

static int dispatch(struct apply *a)
{
    static int (*const kinds[EV_COUNT])(struct apply *) = {
        [EV_OPEN] = apply_open,
        [EV_LEVEL] = apply_level,
        [EV_UPGRADE] = apply_upgrade,
        [EV_NODE_UP] = apply_node_up,
        [EV_NODE_LOST] = apply_node_lost,
        [EV_NODE_LEFT] = apply_node_left,
        [EV_INVENTORY] = apply_inventory,
        [EV_JOB] = apply_job,
        [EV_JOB_RESULT] = apply_job_result,
        [EV_DEADLINE] = apply_deadline,
        [EV_OP_BEGIN] = apply_op_begin,
        [EV_OP_END] = apply_op_end,
        [EV_CONSUME] = apply_consume,
        [EV_VOID] = apply_void,
        [EV_VM_FALLBACK] = apply_vm_fallback,
        [EV_ASSIGN] = apply_assign,
        [EV_NODE_DRAINED] = apply_node_drained,
        [EV_NODE_DOWN] = apply_node_confirmed,
        [EV_NODE_ADDED] = apply_node_added,
        [EV_NODE_REMOVED] = apply_node_removed,
        [EV_QUORUM_FORCED] = apply_quorum_forced,
        [EV_NODE_GIVEN_UP] = apply_node_given_up,
        [EV_NODE_ADDRESS] = apply_node_address,
        [EV_WITHDRAWN] = apply_nothing,
        [EV_VM_DISKS] = apply_vm_disks,
        [EV_NODE_STOPPED] = apply_node_stopped,
        [EV_VOLUME_SEEN] = apply_volume_seen,
        [EV_VOLUME_NONCE] = apply_volume_nonce_report,
        [EV_VOLUME_UNVERIFIED] = apply_volume_unverified,
        [EV_NODE_LISTS] = apply_node_lists,
        [EV_NODE_FORGOTTEN] = apply_node_forgotten,
        [EV_VM_ENDED] = apply_vm_ended,
        [EV_VM_HOST] = apply_vm_host,
        [EV_VM_IMAGES] = apply_vm_images_report,
        [EV_VM_SNAPSHOTS] = apply_nothing,
        [EV_VM_STEP] = apply_nothing,
        [EV_VM_DOWN] = apply_vm_down,
        [EV_VM_READINESS] = apply_vm_readiness,
        [EV_VM_GUEST] = apply_vm_guest,
        [EV_GUEST_FAILURE] = apply_guest_failure,
        [EV_VM_CONDITION] = apply_vm_condition,
        [EV_VM_CHECK] = apply_app_check_result,
        [EV_HOOK_CALL] = apply_hook_call,
        [EV_HOOK_RESULT] = apply_hook_result,
        [EV_NODE_UPLINKS] = apply_node_uplinks,
        [EV_NODE_STP] = apply_node_stp,
        [EV_NODE_MTUS] = apply_node_mtus,
        [EV_NODE_START_TEST] = apply_node_start_test,
        [EV_NODE_LUNS] = apply_node_luns,
        [EV_NODE_STORAGE] = apply_node_storage,
        [EV_NODE_AWAITED] = apply_outage_grace_start,
        [EV_NODE_SLOW_DISK] = apply_node_slow_disk,
        [EV_NODE_UNSTEADY] = apply_node_unsteady,
        [EV_NODE_ARMED] = apply_node_armed,
        [EV_NODE_ISOLATED] = apply_node_isolated,
        [EV_OUTAGE_OVER] = apply_outage_over,
        [EV_SPLIT_KEPT] = apply_split_kept,
        [EV_DEFAULTS] = apply_new_defaults,
        [EV_NODE_POLICY] = apply_node_policy_acknowledged,
        [EV_QUORUM_OUTAGE] = apply_nothing,
        [EV_BARRIER] = apply_barrier,
        [EV_FENCE_SEEN] = apply_fence_status_report,
        [EV_FENCE_PATHS] = apply_path_report,
        [EV_FENCE_REFUTED] = apply_false_power_off_report,
        [EV_WITNESS_REMOVED] = apply_witness_removed,
        [EV_NODE_PROCESSOR] = apply_node_cpu_report,
        [EV_VM_PROCESSOR] = apply_vm_cpu_report,
        [EV_NODE_OFFERS] = apply_node_host_features_report,
        [EV_VM_MACHINE] = apply_vm_machine_type_report,
        [EV_VM_BLOCKER] = apply_vm_migration_blocker_report,
        [EV_VM_UNLOCKED] = apply_vm_unlocked,
        [EV_VM_SIZE] = apply_vm_size,
        [EV_NODE_CERTIFICATE] = apply_node_certificate,
        [EV_NODE_ROUTE] = routes_apply_test_result,
        [EV_NODE_LIBVIRT] = apply_node_libvirt_health,
        [EV_NODE_NETWORKS] = apply_node_networks,
        [EV_NODE_VLANS] = apply_node_vlans,
        [EV_CLUSTER_ADDRESS] = apply_cluster_address_report,
        [EV_BALANCE_RESULT] = apply_balance_result,
        [EV_ROLLING_STEP] = apply_rolling_step,
        [EV_SHUTDOWN_STEP] = apply_shutdown_step,
        [EV_SHUTDOWN_HOST_OFF] = apply_shutdown_host_off,
        [EV_POWER_OFF_FAILED] = apply_power_off_failure,
        [EV_CLOCK_STEP] = apply_clock_step,
        [EV_ROOM_RELEASED] = apply_room_released,
    };
    enum event_kind kind = a->e->kind;

    if (kind <= EV_NONE || kind >= EV_COUNT) {
        return reject(a, RC_BAD_INPUT, "unknown event kind %d", (int)kind);
    }
    return kinds[kind] != NULL ? kinds[kind](a) : apply_command(a);
}

void core_apply(struct state *s, const struct event *e, uint64_t term, uint64_t index, struct applied *out)
{
    struct apply a = {s, e, index, out};
    struct notice_baseline before;

    memset(out, 0, sizeof *out);
    s->term = term;
    s->index = index;
    s->time_ms = e->time_ms;
    state_touch_begin(s);
    if (e->node > NODES_MAX || e->to > NODES_MAX || e->origin > NODES_MAX) {
        (void)reject(&a, RC_BAD_INPUT, "the event has a node ID above the maximum of %d", NODES_MAX);
    } else if (!admit(&a)) {
        return;
    } else if (event_level(e->kind) > s->level && !event_raises_level(e->kind) &&
               e->kind != EV_QUORUM_FORCED) {
        out->rc = refuse_level(&out->err, event_key(e->kind), event_level(e->kind), s->level);
    } else {
        touch_subjects(&a);
        notice_capture_baseline(&a, &before);
        if (dispatch(&a) == 0 && notice_queue_for_changes(&a, &before) == 0) {
            definitions_settle(&a);
            state_touch_end(s);
        } else {
            state_touch_begin(s); /* nothing has changed */
        }
    }
}
