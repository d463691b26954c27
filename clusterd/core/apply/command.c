/* command.c - what an operator asked for: checked, refused with a reason, or begun. */
#include "core/network/address.h"
#include "core/alert/alert.h"
#include "core/defaults.h"
#include "core/fence/policy.h"
#include "core/guest/hook.h"
#include "core/node/zone.h"
#include "core/op/create.h"
#include "core/op/replace.h"
#include "core/volume/default_volume.h"
#include "core/op/op.h"
#include "core/network/network.h"
#include "core/network/vlan.h"
#include "core/vm/rename.h"
#include "core/quota.h"
#include "core/token.h"
#include "core/rolling/rolling.h"
#include "core/site/site.h"
#include "core/vm/backup.h"
#include "core/volume/volume_identity.h"
#include "core/vm/last_run.h"
#include "core/shutdown/shutdown.h"

#include <string.h>

struct node *the_node(struct apply *a, uint32_t id)
{
    struct node *n = state_node(a->s, id);

    if (n == NULL) {
        (void)reject(a, RC_NOT_FOUND, "node %u does not exist", id);
        advise(a, "list the nodes: clusterctl node list");
    }
    return n;
}

static int cmd_option_set(struct apply *a)
{
    struct options o = a->s->opt;

    for (unsigned i = 0; i < a->e->kvs; i++) {
        int rc = options_set(&o, a->s->level, a->e->kv[i].key, a->e->kv[i].value, &a->out->err);

        if (rc != 0) {
            return a->out->rc = rc;
        }
    }
    if (backup_check_options(a, &o) != 0 ||
        default_volume_check_new_value(a, a->s->opt.default_volume, o.default_volume) != 0 ||
        address_prepare_cluster_ip_change(a, o.address) != 0) {
        return a->out->rc;
    }
    backup_note_options(a, &o);
    a->s->opt = o;
    for (unsigned i = 0; i < a->e->kvs; i++) {
        defaults_note_explicit(a->s, a->e->kv[i].key);
    }
    return 0;
}

/* ---- high availability pauses (N4) ---- */

static int cmd_disarm(struct apply *a)
{
    const struct disarm *p = &a->s->disarm;
    uint64_t ms = event_get_u64(a->e, "for_ms", 0);

    if (ms > DISARM_MS_MAX) {
        return reject(a, RC_USAGE, "high availability can be paused for at most %u days",
                      (unsigned)(DISARM_MS_MAX / 86400000));
    }
    if (p->index != 0 && ms != 0 && (p->ms == 0 || p->since_ms + p->ms > a->e->time_ms + (int64_t)ms)) {
        (void)reject(a, RC_REFUSED, "user '%s' has already paused high availability for a longer time (N4)",
                     p->by);
        advise(a, "to see when the pause expires: clusterctl status; to re-enable high availability now: "
                  "clusterctl arm");
        return RC_REFUSED;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(a->s, id);

        if (n != NULL && n->state == NODE_UNCLEAN &&
            a->s->disarm.index == 0 /* else it only lasts longer */) {
            (void)reject(a, RC_REFUSED,
                         "node '%s' is %s; pausing high availability now would stop fencing and keep its VMs "
                         "down (N4)",
                         n->name, node_state_text(a->s, n));
            advise(a,
                   "wait until the node is fenced or rejoins; if you are sure that it is powered off: "
                   "clusterctl node confirm-down %s",
                   n->name);
            return RC_REFUSED;
        }
    }
    a->s->disarm.index = a->index;
    a->s->disarm.ms = (uint32_t)ms;
    a->s->disarm.since_ms = a->e->time_ms;
    text_copy(a->s->disarm.by, sizeof a->s->disarm.by, a->e->by);
    node_disarm(a, NULL);
    return 0;
}

static int cmd_arm(struct apply *a)
{
    if (a->s->disarm.index == 0) {
        return reject(a, RC_REFUSED, "high availability is not paused, so there is nothing to re-enable");
    }
    memset(&a->s->disarm, 0, sizeof a->s->disarm);
    return 0;
}

/* K2: runs a command that might change what a node does without quorum. */
static int change_policy(struct apply *a)
{
    struct policies before;
    int rc;

    policies_capture(a->s, &before);
    if (a->e->kind == EV_CMD_OPTION_SET) {
        rc = cmd_option_set(a);
    } else {
        rc = a->e->kind == EV_CMD_FENCE_ADD ? cmd_fence_add(a) : cmd_fence_remove(a);
    }
    policies_remember_lenient(a, &before);
    return rc;
}

static int run_command(struct apply *a)
{
    static int (*const commands[EV_COUNT])(struct apply *) = {
        [EV_CMD_OPTION_SET] = change_policy,
        [EV_CMD_NODE_SET] = cmd_node_set,
        [EV_CMD_VM_ADD] = cmd_vm_add,
        [EV_CMD_VM_REMOVE] = cmd_vm_remove,
        [EV_CMD_VM_SET] = cmd_vm_set,
        [EV_CMD_VM_RECLAIM] = cmd_vm_reclaim,
        [EV_CMD_VM_EDIT] = cmd_vm_edit,
        [EV_CMD_VM_REPLACE] = cmd_vm_replace,
        [EV_CMD_VM_DISCARD] = cmd_vm_discard,
        [EV_CMD_VM_BACKUP] = cmd_vm_backup,
        [EV_CMD_BACKUP_REPORT] = cmd_backup_report,
        [EV_CMD_BACKUP_HOOK] = cmd_backup_hook,
        [EV_CMD_VOLUME_ADD] = cmd_volume_add,
        [EV_CMD_FENCE_ADD] = change_policy,
        [EV_CMD_FENCE_REMOVE] = change_policy,
        [EV_CMD_OP_CANCEL] = cmd_op_cancel,
        [EV_CMD_OP_PAUSE] = cmd_op_pause,
        [EV_CMD_OP_RESUME] = cmd_op_pause,
        [EV_CMD_DISARM] = cmd_disarm,
        [EV_CMD_ARM] = cmd_arm,
        [EV_CMD_RULE_ADD] = cmd_rule_add,
        [EV_CMD_RULE_REMOVE] = cmd_rule_remove,
        [EV_CMD_VOLUME_SET] = cmd_volume_set,
        [EV_CMD_VOLUME_ACCEPT] = cmd_volume_accept,
        [EV_CMD_ALERT_ADD] = cmd_alert_add,
        [EV_CMD_ALERT_REMOVE] = cmd_alert_remove,
        [EV_CMD_ALERT_TEST] = cmd_alert_test,
        [EV_CMD_WITNESS_ADD] = cmd_witness_add,
        [EV_CMD_WITNESS_REMOVE] = cmd_witness_remove,
        [EV_CMD_WITNESS_SET] = cmd_witness_set,
        [EV_CMD_SITE_ACCEPT] = cmd_site_accept,
        [EV_CMD_SITE_ADD] = cmd_site_add,
        [EV_CMD_SITE_REMOVE] = cmd_site_remove,
        [EV_CMD_SITE_PAIR] = cmd_site_pair,
        [EV_CMD_REPLICA_ADD] = cmd_replica_add,
        [EV_CMD_REPLICA_SET] = cmd_replica_set,
        [EV_CMD_REPLICA_REMOVE] = cmd_replica_remove,
        [EV_CMD_REPLICA_REPORT] = cmd_replica_report,
        [EV_CMD_REPLICA_GIVE] = cmd_replica_give,
        [EV_CMD_SITE_REPORT] = cmd_site_report,
        [EV_CMD_NETWORK_ADD] = cmd_network_add,
        [EV_CMD_NETWORK_REMOVE] = cmd_network_remove,
        [EV_CMD_ROLE_ADD] = cmd_role_add,
        [EV_CMD_ROLE_REMOVE] = cmd_role_remove,
        [EV_CMD_TOKEN_ADD] = cmd_token_add,
        [EV_CMD_TOKEN_REMOVE] = cmd_token_remove,
        [EV_CMD_VM_RENAME] = apply_vm_rename,
        [EV_CMD_VLAN_ADD] = cmd_vlan_add,
        [EV_CMD_VLAN_REMOVE] = cmd_vlan_remove,
    };

    if (shutdown_intercepts_command(a)) {
        return a->out->rc;
    }
    if (create_is_commit(a->e->kind)) {
        return create_apply_commit(a, commands[a->e->kind]);
    }
    if (commands[a->e->kind] != NULL) {
        return commands[a->e->kind](a);
    }
    for (unsigned k = 0; k < OP_KINDS; k++) {
        const struct op_driver *driver = op_row(k)->driver;

        if (driver->command == a->e->kind) {
            return driver->begin(a);
        }
    }
    return reject(a, RC_BAD_INPUT, "unknown event kind %d", (int)a->e->kind);
}

int apply_command(struct apply *a)
{
    return quota_apply_command(a, run_command);
}
