/* describe.c - describes each event in one line, for the log and the audit trail. */
#include "core/alert/alert.h"
#include "core/clock_step.h"
#include "core/defaults.h"
#include "core/fence/disk_fence.h"
#include "core/age.h"
#include "core/core.h"
#include "core/fence/fence.h"
#include "core/guest/crash.h"
#include "core/guest/guest.h"
#include "core/guest/hook.h"
#include "core/guest/mtu.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"
#include "core/node/start_test.h"
#include "core/vm/readiness.h"
#include "core/rolling/rolling.h"
#include "core/state_edit.h"
#include "core/volume/host_storage.h"
#include "core/volume/volume_identity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/units.h"
#include "core/shutdown/shutdown.h"
#include "core/volume/luns.h"

static void append_node_names(const struct state *s, const char *prefix, node_set set, char *out, size_t size)
{
    const char *between = prefix;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        size_t len = strlen(out);

        if ((set & NODE_BIT(id)) != 0 && len + 1 < size) {
            (void)snprintf(out + len, size - len, "%s%s", between,
                           state_node(s, id) ? s->node[id].name : "?");
            between = ", ";
        }
    }
}

void core_describe_rule(const struct state *s, const struct rule *r, char *out, size_t size)
{
    text_format(out, size, "%s", rule_kind_key(r->kind));
    for (unsigned i = 0; i < r->vms; i++) {
        size_t len = strlen(out);

        if (len + 1 < size) {
            (void)snprintf(out + len, size - len, " %s", r->vm[i]->name);
        }
    }
    append_node_names(s, ", possible owners: ", r->possible, out, size);
    if (r->possible_zone[0] != '\0') {
        text_append(out, size, " (zone '%s')", r->possible_zone);
    }
    append_node_names(s, ", preferred owners: ", r->preferred, out, size);
    if (r->preferred_zone[0] != '\0') {
        text_append(out, size, " (zone '%s')", r->preferred_zone);
    }
    if (r->kind == RULE_GUESTS) {
        text_format(out + strlen(out), size - strlen(out), ", heartbeat: %s",
                    duration_text(r->heartbeat_ms).text);
    }
}

static const char *node_name(const struct state *s, uint32_t id)
{
    const struct node *n = state_node(s, id);

    return n != NULL ? n->name : "?";
}

/* Returns the phrase that precedes a job's subject in the log, such as "activate volume". For start,
 * restore and fence jobs it is the job kind's name, because cli/recoveries/recoveries.c parses those
 * lines. */
static const char *job_verb_phrase(enum job_kind kind)
{
    static const char *const phrases[JOB_KINDS] = {
        [JOB_PROBE] = "check the status of",
        [JOB_FENCE_STATUS] = "query fence device",
        [JOB_VOLUME_START] = "activate volume",
        [JOB_VOLUME_STOP] = "deactivate volume",
        [JOB_LOCK_HOLD] = "lock a test file (to check that other nodes see the lock) on volume",
        [JOB_LOCK_TRY] = "test image locking on volume",
        [JOB_UPDATE] = "apply definition changes to",
        [JOB_MIRROR] = "copy the disks of running VM",
        [JOB_SETTLE] = "clean up the interrupted disk copy of",
        [JOB_COPY] = "copy the disks of",
        [JOB_DELETE] = "delete the unused disk files of",
        [JOB_HAND_OVER] = "hand over",
        [JOB_ASK] = "query the external host about",
        [JOB_RELEASE] = "let the external host resume",
        [JOB_TAKE_OVER] = "take over",
        [JOB_ALERT] = "send alert",
        [JOB_KEY] = "register the disk reservation key for fence device",
        [JOB_VOLUME_LOOK] = "check the status of volume",
        [JOB_MAKE_DISKS] = "prepare target disks for",
        [JOB_FINISH_SAVE] = "check the interrupted save of",
        [JOB_CHANGE_DISKS] = "change the disks of",
        [JOB_POWER_OFF] = "shut down host",
        [JOB_POWER_ON] = "power a host on with device",
        [JOB_WAKE_ON_LAN] = "send a Wake-on-LAN packet to",
        [JOB_HOST_PREPARE] = "prepare the update of host",
        [JOB_HOST_RECORD] = "record the state of host",
        [JOB_HOST_INSTALL] = "install the update of host",
        [JOB_HOST_REBOOT] = "reboot host",
        [JOB_HOST_VERIFY] = "verify host",
        [JOB_CANARY] = "migrate a canary VM to test host",
        [JOB_DRILL_INSPECT] = "inspect host",
        [JOB_DRILL_SHUTDOWN] = "shut down host",
        [JOB_DRILL_CREATE] = "create the canary's disk to test host",
        [JOB_DRILL_CHECK] = "check the canary's disk to test host",
        [JOB_DRILL_CRASH] = "crash host",
        [JOB_DRILL_DELETE] = "delete the canary's disk after the test of host",
        [JOB_CREATE] = "create disks for",
        [JOB_RESCUE_DISKS] = "rescue the deleted disks of",
        [JOB_RELEASE_LOCKS] = "release the storage locks of node",
    };

    return phrases[kind] != NULL ? phrases[kind] : job_row(kind)->word;
}

static void describe_job(const struct state *s, const struct event *e, char *out, size_t size)
{
    enum job_kind kind = job_kind_of(e->num);

    if (kind == JOB_ALERT) {
        text_format(out, size, "send alert '%s' from node '%s'", e->subject, node_name(s, e->node));
    } else if (kind == JOB_POWER_OFF) {
        text_format(out, size, "power off node '%s' to save power", node_name(s, e->node));
    } else if (kind == JOB_WAKE_ON_LAN) {
        text_format(out, size, "wake node '%s' by Wake-on-LAN from node '%s'", node_name(s, e->to),
                    node_name(s, e->node));
    } else if (kind == JOB_KEY && (e->flags & EVF_REPAIR) != 0) {
        text_format(
            out, size,
            "register the reservation key of node '%s' on all paths to the disks of fence device '%s'",
            node_name(s, e->node), e->subject);
    } else if (job_row(kind)->subject == OF_FENCE) {
        text_format(out, size, "%s node '%s' by device '%s' from node '%s'",
                    kind == JOB_FENCE      ? "fence"
                    : kind == JOB_POWER_ON ? "power on"
                    : kind == JOB_KEY      ? "register the disk reservation key of"
                                           : "query the status of",
                    node_name(s, e->to), e->subject, node_name(s, e->node));
    } else if (kind == JOB_LOCK_TRY || (kind == JOB_LOCK_HOLD && e->to != 0)) {
        text_format(out, size, "%s '%s' on node '%s' against node '%s'", job_verb_phrase(kind), e->subject,
                    node_name(s, e->node), node_name(s, e->to));
    } else if (e->to != 0 && kind != JOB_RELEASE_LOCKS) {
        text_format(out, size, "%s '%s' from node '%s' to node '%s'%s", job_verb_phrase(kind), e->subject,
                    node_name(s, e->node), node_name(s, e->to),
                    (e->flags & EVF_PAUSED) != 0 ? ", leaving the VM paused on the target" : "");
    } else {
        text_format(out, size, "%s '%s' on node '%s'%s", job_verb_phrase(kind), e->subject,
                    node_name(s, e->node), (e->flags & EVF_FORCE) != 0 ? " (forced)" : "");
    }
}

/* LEGACY: the texts of lower levels are in notices, and so in the state's digest. */
#define SENTENCES_LEVEL 11

static void append_argument(const struct state *s, const struct kv *kv, char *out, size_t size)
{
    const bool lists_nodes = strcmp(kv->key, "nodes") == 0 || strcmp(kv->key, "possible") == 0 ||
                             strcmp(kv->key, "preferred") == 0;
    const char *ids = kv->value;
    char id[NAME_SIZE];

    if (!lists_nodes || s->level < SENTENCES_LEVEL) {
        text_append(out, size, "%s=%s", kv->key, kv->value);
        return;
    }
    text_append(out, size, "%s=", kv->key);
    for (const char *between = ""; list_next(&ids, id); between = ",") {
        const struct node *n = state_node(s, (uint32_t)number_of(id, 0));

        text_append(out, size, "%s%s", between, n != NULL ? n->name : id);
    }
}

/* Appends the event's pairs, the first one after `prefix`. Returns whether there were any. */
static bool append_arguments(const struct state *s, const struct event *e, const char *prefix, char *out,
                             size_t size)
{
    bool any = false;

    for (unsigned i = 0; i < e->kvs && e->kind != EV_CMD_VM_ADD && e->kind != EV_CMD_VM_REPLACE; i++) {
        /* A fence device's password stays out of the log. */
        bool secret = strncmp(e->kv[i].key, "param.", 6) == 0;
        bool is_point_list = e->kind == EV_CMD_BACKUP_REPORT &&
                             (strcmp(e->kv[i].key, "list") == 0 || strcmp(e->kv[i].key, "deleted") == 0);

        if (!secret && !is_point_list) {
            text_append(out, size, "%s", any ? " " : prefix);
            append_argument(s, &e->kv[i], out, size);
            any = true;
        }
    }
    return any;
}

static void append_reported_text(const struct event *e, char *out, size_t size)
{
    if (e->text != NULL && (e->kind == EV_CMD_REPLICA_REPORT || e->kind == EV_CMD_SITE_REPORT ||
                            e->kind == EV_CMD_BACKUP_REPORT)) {
        text_append(out, size, ": %s", e->text);
    }
}

/* The value of a step is "NODE VM". */
static void describe_room_plan(const struct state *s, const struct event *e, char *out, size_t size)
{
    const char *between = "";

    text_copy(out, size, e->kvs == 0 ? "make room for VMs that fit on no node" : "make room");
    for (unsigned i = 0; i < e->kvs; i++) {
        const char *key = e->kv[i].key, *value = e->kv[i].value, *vm = strchr(value, ' ');

        if (vm == NULL) {
            text_append(out, size, "%s for VM '%s'", i > 0 ? ";" : "", value);
            between = ":";
            continue;
        }
        if (strcmp(key, "displace") == 0) {
            text_append(out, size, "%s shut down '%s'", between, vm + 1);
        } else {
            text_append(out, size, "%s %s '%s' %s node '%s'", between, key, vm + 1,
                        strcmp(key, "start") == 0 ? "on" : "to",
                        node_name(s, (uint32_t)strtol(value, NULL, 10)));
        }
        between = ",";
    }
}

static const char *backup_state_phrase(const char *state)
{
    static const char *const phrases[][2] = {
        {"running", "has started"},         {"progress", "is in progress"}, {"done", "is complete"},
        {"failed", "has failed"},           {"overdue", "is overdue"},      {"damaged", "is damaged"},
        {"interrupted", "was interrupted"},
    };

    for (size_t i = 0; state != NULL && i < sizeof phrases / sizeof phrases[0]; i++) {
        if (strcmp(phrases[i][0], state) == 0) {
            return phrases[i][1];
        }
    }
    return "has changed";
}

/* Describes a command that a program sends, and that nobody would recognize as typed. Returns false for any
 * other command. */
static bool describe_internal_command(const struct state *s, const struct event *e, char *out, size_t size)
{
    static const struct {
        const char *before, *after; /* the subject */
    } phrases[EV_COUNT] = {
        [EV_CMD_SITE_PAIR] = {"site", "was paired with this cluster"},
        [EV_CMD_SITE_REPORT] = {"the replicas of site", "were tested"},
        [EV_CMD_REPLICA_REPORT] = {"the replication of VM", "has reported its state"},
        [EV_CMD_REPLICA_GIVE] = {"the replica site of VM", "has requested a planned failover"},
        [EV_CMD_VM_HOLD] = {"VM", "is kept stopped while its disks are restored"},
        [EV_CMD_VM_REPLACE] = {"VM", "gets its restored disks"},
        [EV_CMD_VM_DISK_CHANGE] = {"a change to the disks or snapshots of VM", "was requested"},
    };

    if (e->kind == EV_CMD_MAKE_ROOM) {
        describe_room_plan(s, e, out, size);
        return true;
    }
    if (e->kind == EV_CMD_CREATE && e->subject[0] == '\0') {
        text_format(out, size, "node '%s' creates the disks of a VM", node_name(s, e->node));
    } else if (e->kind == EV_CMD_CREATE) {
        text_format(out, size, "disks are created for VM '%s'", e->subject);
    } else if (e->kind == EV_CMD_BACKUP_REPORT) {
        text_format(out, size, "the backup of VM '%s' %s", e->subject,
                    backup_state_phrase(event_get(e, "state")));
    } else if (phrases[e->kind].before != NULL) {
        text_format(out, size, "%s '%s' %s", phrases[e->kind].before, e->subject, phrases[e->kind].after);
        text_append(out, size, "%s", (e->flags & EVF_SAVE) != 0 ? ", with the VM's memory" : "");
    } else {
        return false;
    }
    if (append_arguments(s, e, " (", out, size)) {
        text_append(out, size, ")");
    }
    append_reported_text(e, out, size);
    return true;
}

/* Spells a command as it is typed. */
static void describe_command(const struct state *s, const struct event *e, char *out, size_t size)
{
    bool replaces = e->kind == EV_CMD_FENCE_ADD || e->kind == EV_CMD_ROLE_ADD || e->kind == EV_CMD_TOKEN_ADD;
    const char *how = (e->flags & EVF_SAVE) != 0                          ? " --save"
                      : (e->flags & EVF_SLEEP) != 0                       ? " to save power"
                      : (e->flags & (EVF_FORCE | EVF_OVERRIDE_HOOK)) == 0 ? ""
                      : replaces                                          ? " --replace"
                                                                          : " --force";
    bool names_node = e->node != 0 && e->subject[0] == '\0';
    const char *object = names_node ? node_name(s, e->node) : e->subject;
    const char *space = names_node || e->subject[0] != '\0' ? " " : "";

    text_format(out, size, "%s%s%s%s%s%s", event_key(e->kind), space, object, e->to ? " to " : "",
                e->to ? node_name(s, e->to) : "", how);
    if (e->kind == EV_CMD_OP_CANCEL || e->kind == EV_CMD_OP_PAUSE || e->kind == EV_CMD_OP_RESUME ||
        e->kind == EV_CMD_RULE_REMOVE) {
        text_format(out, size, "%s %llu", event_key(e->kind), (unsigned long long)e->id);
    }
    if (e->kind == EV_CMD_VM_EDIT) {
        text_format(out, size, "%s %s: %s", event_key(e->kind), e->subject,
                    event_get(e, "left") ? event_get(e, "left") : "new definition");
        return;
    }
    (void)append_arguments(s, e, " ", out, size);
    append_reported_text(e, out, size);
}

/* Whether the job's fence device blocks disk access instead of cutting the power (D7). */
static bool is_disk_fence_job(const struct state *s, const struct job *j)
{
    const struct fence_device *f = state_fence(s, j->subject);

    return f != NULL && fence_blocks_disks(s, f);
}

/* Describes a job's result. If the job is no longer in the state, only its number is shown. */
static void describe_job_result(const struct state *s, const struct event *e, char *out, size_t size)
{
    const struct job *j = state_job(s, e->id);
    bool of_vm = j && job_row(j->kind)->subject == OF_VM;
    /* A status query that reports the power as off has not failed. */
    bool power = j && j->kind == JOB_FENCE_STATUS && (e->num == 0 || e->num == 2);
    bool absent = j && j->kind == JOB_VOLUME_LOOK && e->num == VOLUME_ABSENT; /* not a failure */
    const char *text = power || absent ? NULL : e->text;
    char what[NAME_SIZE + 80], end[64] = "done";

    if (j) {
        text_format(what, sizeof what, "%s '%s'", job_verb_phrase(j->kind), j->subject);
        if (power) {
            text_format(end, sizeof end,
                        is_disk_fence_job(s, j)
                            ? "done: the node being checked can%s write to the shared disks"
                            : "done, the power is %s",
                        is_disk_fence_job(s, j) ? (e->num == 0 ? "" : "not")
                        : e->num == 0           ? "on"
                                                : "off");
        } else if (absent) {
            text_copy(end, sizeof end, "done, not mounted");
        } else if (e->num != 0) {
            text_format(end, sizeof end, "failed (exit code %lld)", (long long)e->num);
        }
    } else {
        text_format(what, sizeof what, "job %llu", (unsigned long long)e->id);
        text_format(end, sizeof end, "finished with exit code %llu", (unsigned long long)e->num);
    }
    text_format(out, size, "%s on node '%s' %s%s%s%s%s", what, node_name(s, e->node), end,
                of_vm || !j ? ", VM " : "", of_vm || !j ? obs_key(e->obs) : "", text ? ": " : "",
                text ? text : "");
    if (event_get(e, "killed") != NULL) {
        size_t len = strlen(out);

        text_format(out + len, size - len, "%s %s", text != NULL ? ";" : ":", event_get(e, "killed"));
    }
    if (event_get(e, "ended") != NULL) {
        size_t len = strlen(out);

        text_format(out + len, size - len, "%s the guest OS has shut down without a request from the cluster",
                    text != NULL ? ";" : ":");
    }
    if (event_get(e, "passed") != NULL) {
        const char *network = event_get(e, "network");
        size_t len = strlen(out);

        text_format(out + len, size - len, "; migration used network '%s': %s",
                    network != NULL ? network : "corosync", event_get(e, "passed"));
    }
    if (event_get(e, "transport") != NULL) {
        size_t len = strlen(out);

        text_format(out + len, size - len, "; memory was transferred %s",
                    transport_text(event_get(e, "transport")));
    }
    if (event_get(e, "encryption") != NULL) {
        size_t len = strlen(out);

        text_format(out + len, size - len, "; memory and disks travel %s",
                    transport_text(event_get(e, "encryption")));
    }
}

/* Whether the VM has no claim, so that it is off. A change to its definition then comes from an offline
 * disk copy, not from a change to a running VM. */
static bool vm_has_no_claim(const struct state *s, const char *name)
{
    const struct vm *vm = state_vm(s, name);

    return vm != NULL && vm->claims == 0;
}

static void describe_forced_quorum(const struct state *s, const struct event *e, char *out, size_t size)
{
    size_t at;

    text_format(out, size,
                "%s forced quorum; the cluster continues from entry %llu of its state log (election term "
                "%llu); evicted nodes:",
                e->by, (unsigned long long)e->index, (unsigned long long)e->num);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        at = strlen(out);
        if ((e->id & NODE_BIT(id)) != 0 && at + 1 < size) {
            (void)snprintf(out + at, size - at, " %s%s", node_name(s, id),
                           (event_get_u64(e, "alive", 0) & NODE_BIT(id)) != 0 ? " (may still be running)"
                                                                              : "");
        }
    }
}

/* Describes what a timer of this kind was waiting for. */
static const char *deadline_phrase(uint64_t kind)
{
    static const char *const phrases[] = {
        [DL_GRACE] = "time for clusterd on a node to restart",
        [DL_FENCE] = "delay before fencing is retried",
        [DL_VM] = "delay before an action on a VM is retried",
        [DL_VOLUME] = "delay before a failed volume is retried",
        [DL_JOB] = "time for a node to report the result of an action",
        [DL_STARTUP] = "time for nodes to join after the cluster starts",
        [DL_ARM] = "pause of high availability",
        [DL_DRAIN] = "time to migrate VMs off a host that is shutting down",
        [DL_COPY] = "delay before a step of a storage migration is retried",
        [DL_ALERT] = "delay before an alert's next delivery",
        [DL_ORDER] = "maximum wait of a start or stop because of start_after",
        [DL_BOOT] = "delay before more VMs may start from a volume",
        [DL_SELF_FENCE] = "time for the watchdog to reset a lost node",
        [DL_ENDED] = "time for a lost node to stop its VMs",
        [DL_KEY] = "delay before a node retries registering its disk reservation key",
        [DL_LOSS] = "time for a node to regain access to a volume",
        [DL_LIBVIRT] = "time for a hung libvirtd to recover",
        [DL_TURN] = "wait for a guest cluster member after its migration or reset",
        [DL_WAKE] = "delay before a node that is being woken is powered on again",
        [DL_SCHEDULE] = "time until a scheduled operation is checked or started",
        [DL_ROLLING] = "time limit of a step in a rolling update or drill",
        [DL_RELEASE_HOLD] = "time that VMs wait for the release of a fenced node's locks",
        [DL_RELEASE_RETRY] = "delay before the release of a fenced node's locks is retried",
        [DL_SHUTDOWN] = "a cluster shutdown has reached its deadline, or has waited long enough",
        [DL_HOOK] = "time for a call of a VM's hook, or for a backup to capture the prepared guest",
        [DL_DEFAULTS] = "time between the announcement of new defaults and their use",
        [DL_REBOOT] = "time for a host to reboot, before other VMs are shut down for its VMs",
    };

    return kind < sizeof phrases / sizeof phrases[0] && phrases[kind] != NULL ? phrases[kind] : "no details";
}

/* Describes an event about an operation, a job or a timer. Returns false for any other event. */
static bool describe_op_job_or_timer_event(const struct state *s, const struct event *e, char *out,
                                           size_t size)
{
    if (e->kind == EV_JOB) {
        describe_job(s, e, out, size);
    } else if (e->kind == EV_JOB_RESULT) {
        describe_job_result(s, e, out, size);
    } else if (e->kind == EV_OP_BEGIN) {
        if (e->num == OP_CONFIRM) {
            text_format(out, size, "checking whether node '%s' is powered off", node_name(s, e->node));
        } else if (e->num == OP_MAKE_ROOM) {
            text_format(out, size, "making room for VMs that fit on no node");
        } else {
            bool vm = op_row(e->num)->subject != OF_NODE || e->subject[0] != '\0';

            text_format(out, size, "%s %s '%s': operation started", op_row(e->num)->word, vm ? "VM" : "node",
                        vm ? e->subject : node_name(s, e->node));
        }
    } else if (e->kind == EV_OP_END) {
        text_format(out, size, "operation %llu %s%s%s", (unsigned long long)e->id,
                    op_state_key(e->num < OPS_STATES ? (enum op_state)e->num : OPS_DONE), e->text ? ": " : "",
                    e->text ? e->text : "");
    } else if (e->kind == EV_DEADLINE) {
        if (e->num == DL_OUTAGE || e->num == DL_STEADY) {
            text_format(out, size,
                        e->num == DL_OUTAGE ? "node '%s' did not rejoin within the grace period"
                                            : "node '%s' is stable again and accepts VMs",
                        node_name(s, e->id <= NODES_MAX ? (uint32_t)e->id : 0));
        } else {
            text_format(out, size, "%s timer expired (%s)", deadline_key((enum deadline_kind)e->num),
                        deadline_phrase(e->num));
        }
    } else {
        return false;
    }
    return true;
}

/* Describes EV_VM_DISKS: the VM's definition was compared with the running VM, or updated to match it. */
static void describe_vm_definition_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    const char *restart = event_get(e, "restart"), *unstored = event_get(e, "not_stored");

    if (unstored != NULL && unstored[0] != '\0') {
        text_format(out, size, "VM '%s' on node '%s' has changes that are not stored: %s", e->subject,
                    node_name(s, e->node), unstored);
    } else if (event_get(e, "only_assigned") != NULL) {
        text_format(out, size, "the definition of VM '%s' now includes the values assigned on node '%s'",
                    e->subject, node_name(s, e->node));
    } else if (event_get(e, "memory_mib") != NULL && e->why[0] == '\0') {
        text_format(
            out, size, "VM '%s' on node '%s' was checked for differences from its stored definition%s%s",
            e->subject, node_name(s, e->node), restart ? "; restart required: " : "", restart ? restart : "");
    } else if (event_get(e, "memory_mib") != NULL && !vm_has_no_claim(s, e->subject)) {
        text_format(out, size,
                    "VM '%s' was modified while running on node '%s'; its definition was updated to match",
                    e->subject, node_name(s, e->node));
    } else {
        text_format(out, size,
                    "the disks of VM '%s' were moved on node '%s'; its definition was updated to match",
                    e->subject, node_name(s, e->node));
    }
}

static bool describe_vm_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    const char *colon = e->text ? ": " : "", *text = e->text ? e->text : "";

    if (e->kind == EV_VM_DISKS) {
        describe_vm_definition_event(s, e, out, size);
    } else if (e->kind == EV_VM_ENDED) {
        text_format(out, size,
                    WORDING(s, "VM '%s' stopped on node '%s' although the cluster did not request it%s%s",
                            "VM '%s' has ended on node '%s', and the cluster did not order it%s%s"),
                    e->subject, node_name(s, e->node), colon, text);
    } else if (e->kind == EV_CONSUME) {
        text_format(out, size, "the saved state of VM '%s' is marked as used and cannot be restored again",
                    e->subject);
    } else if (e->kind == EV_VOID) {
        text_format(out, size, "the saved state of VM '%s' was discarded", e->subject);
    } else if (e->kind == EV_VM_FALLBACK) {
        text_format(out, size, "VM '%s' restarts without its pending changes", e->subject);
    } else if (e->kind == EV_ASSIGN) {
        text_format(out, size, "VM '%s' was assigned to node '%s'", e->subject, node_name(s, e->to));
    } else if (e->kind == EV_VM_DOWN) {
        text_format(out, size, "VM '%s' is down and cannot be started at the moment", e->subject);
    } else if (e->kind == EV_VM_CONDITION) {
        text_format(out, size, "VM '%s' on node '%s': %s", e->subject, node_name(s, e->node),
                    condition_text(e->num));
    } else if (e->kind == EV_GUEST_FAILURE) {
        guest_failure_describe_event(e, node_name(s, e->node), out, size);
    } else if (e->kind == EV_VM_GUEST) {
        text_format(out, size, "the guest %s of VM '%s' %s%s%s", e->num == GUEST_HANGS ? "OS" : "agent",
                    e->subject,
                    e->num == GUEST_HANGS     ? "is hung"
                    : e->num == GUEST_ANSWERS ? "answers"
                                              : "no longer responds",
                    colon, text);
    } else if (e->kind == EV_VM_CHECK) {
        text_format(out, size, "the application check '%.120s' of VM '%s' %s%s%s",
                    event_get(e, "check") != NULL ? event_get(e, "check") : "", e->subject,
                    e->num == CHECK_PASSED   ? "has passed"
                    : e->num == CHECK_FAILED ? "has failed"
                                             : "has no result",
                    colon, text);
    } else if (e->kind == EV_VM_READINESS) {
        readiness_describe_event(e, out, size);
    } else if (e->kind == EV_VM_HOST && e->num == 0 && readiness_first_finding(e) != NULL) {
        text_format(out, size, "node '%s' checked VM '%s': %s", node_name(s, e->node), e->subject,
                    readiness_first_finding(e));
    } else if (e->kind == EV_VM_HOST) {
        text_format(out, size, "node '%s' %s host resources that VM '%s' needs%s%s", node_name(s, e->node),
                    e->num == 0 ? "has all" : "is missing", e->subject, colon, text);
    } else if (e->kind == EV_VM_IMAGES) {
        images_describe_report_event(e, out, size);
    } else if (e->kind == EV_VM_PROCESSOR) {
        text_format(out, size, "node '%s' reported the CPU features that VM '%s' uses", node_name(s, e->node),
                    e->subject);
    } else if (e->kind == EV_VM_MACHINE) {
        text_format(out, size, "node '%s' reported the machine type of VM '%s'%s%s", node_name(s, e->node),
                    e->subject, colon, text);
    } else if (e->kind == EV_VM_UNLOCKED) {
        text_format(out, size, "node '%s' reported that the disk of VM '%s' is no longer locked",
                    node_name(s, e->node), e->subject);
    } else if (e->kind == EV_VM_BLOCKER && e->text == NULL && event_get(e, "disk_job") != NULL) {
        char job[TEXT_SIZE];

        disk_job_describe(event_get(e, "disk_job"), job, sizeof job);
        text_format(out, size, "node '%s' reported that VM '%s' cannot move while %s", node_name(s, e->node),
                    e->subject, job);
    } else if (e->kind == EV_VM_BLOCKER) {
        text_format(out, size, "node '%s' reported that VM '%s' %s%s%s", node_name(s, e->node), e->subject,
                    e->text != NULL ? "cannot be live-migrated or saved"
                                    : "no longer has a migration blocker",
                    colon, text);
    } else if (e->kind == EV_BALANCE_RESULT) {
        text_format(out, size, "result of migrating VM '%s' from node '%s' to node '%s' to balance the load",
                    e->subject, node_name(s, e->node), node_name(s, e->to));
    } else if (e->kind == EV_VM_STEP) {
        text_format(out, size, "live migration of VM '%s' on node '%s': %s", e->subject,
                    node_name(s, e->node), e->text ? e->text : "?");
    } else if (e->kind == EV_VM_SNAPSHOTS) {
        text_format(out, size, "VM '%s' on node '%s': %s", e->subject, node_name(s, e->node),
                    e->text ? e->text : "?");
    } else {
        return false;
    }
    return true;
}

static void describe_node_vlans_event(const char *name, const struct event *e, char *out, size_t size)
{
    text_format(out, size, "node '%s'", name);
    for (unsigned i = 0; i < e->kvs; i++) {
        const bool works = e->kv[i].value[0] == '\0';
        size_t len = strlen(out);

        text_format(out + len, size - len, "%s %s VLAN '%s'%s%s", i > 0 ? ";" : "",
                    works ? "is connected to" : "cannot connect to", e->kv[i].key, works ? "" : ": ",
                    e->kv[i].value);
    }
}

static void describe_node_networks_event(const char *name, const struct event *e, char *out, size_t size)
{
    text_format(out, size, "node '%s' has", name);
    for (unsigned i = 0; i < e->kvs; i++) {
        const char *value = e->kv[i].value;
        size_t len = strlen(out);

        text_format(out + len, size - len, "%s %.*s%s on network '%s'%s", i > 0 ? "," : "",
                    (int)strcspn(value, ","), value, value[0] == '\0' ? "no address" : "", e->kv[i].key,
                    strchr(value, ',') != NULL ? " (link down)" : "");
    }
}

static void describe_cluster_address_event(const char *name, const struct event *e, char *out, size_t size)
{
    const char *address = event_get(e, "address") != NULL ? event_get(e, "address") : "?";

    if (e->text == NULL) {
        text_format(out, size, "node '%s' holds the cluster address %s", name, address);
    } else {
        text_format(out, size, "cannot assign the cluster address %s to node '%s': %s", address, name,
                    e->text);
    }
}

static bool describe_node_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    const char *name = node_name(s, e->node);

    if (e->kind == EV_NODE_UP) {
        text_format(out, size, "node '%s' is up", event_get(e, "name") ? event_get(e, "name") : "?");
    } else if (e->kind == EV_INVENTORY) {
        text_format(out, size, "node '%s' reported which VMs it has: %u VM%s%s", name, e->kvs,
                    e->kvs == 1 ? "" : "s", (e->flags & EVF_COMPLETE) != 0 ? " (complete list)" : "");
    } else if (e->kind == EV_NODE_AWAITED) {
        text_format(out, size, "node '%s' is lost; fencing is delayed to give the node time to rejoin", name);
    } else if (e->kind == EV_NODE_UNSTEADY) {
        text_format(out, size, "node '%s' is unstable: it was lost repeatedly", name);
    } else if (e->kind == EV_NODE_SLOW_DISK) {
        text_format(out, size, "the system disk of node '%s' is %s", name,
                    e->num != 0 ? "slow" : "no longer slow");
    } else if (e->kind == EV_NODE_STOPPED) {
        text_format(out, size, "clusterd on node '%s' was stopped; its VMs keep running", name);
    } else if (e->kind == EV_NODE_ARMED) {
        if (e->num == 0) {
            text_format(out, size, "the watchdog of node '%s' is no longer armed", name);
        } else {
            text_format(
                out, size,
                "the watchdog of node '%s' is armed: if the node becomes isolated, it is reset within %s",
                name, duration_text((int64_t)e->num).text);
        }
    } else if (e->kind == EV_NODE_NETWORKS) {
        describe_node_networks_event(name, e, out, size);
    } else if (e->kind == EV_NODE_VLANS) {
        describe_node_vlans_event(name, e, out, size);
    } else if (e->kind == EV_CLUSTER_ADDRESS) {
        describe_cluster_address_event(name, e, out, size);
    } else if (e->kind == EV_NODE_PROCESSOR) {
        text_format(out, size, "node '%s' reported its CPU features", name);
    } else if (e->kind == EV_NODE_OFFERS) {
        text_format(out, size, "node '%s' reported its machine types and other host features", name);
    } else if (e->kind == EV_NODE_ROUTE) {
        text_format(out, size, "live migration from node '%s' to node '%s': %s", name,
                    state_node(s, e->to) != NULL ? s->node[e->to].name : "?",
                    e->text != NULL ? e->text : "no longer known to fail");
    } else if (e->kind == EV_NODE_CERTIFICATE) {
        text_format(out, size, "certificates of node '%s': %s", name, e->text != NULL ? e->text : "valid");
    } else if (e->kind == EV_NODE_LIBVIRT) {
        text_format(out, size, "node '%s': %s", name, e->text != NULL ? e->text : "libvirt responds again");
    } else if (e->kind == EV_QUORUM_OUTAGE) {
        text_format(out, size, "node '%s' had no quorum for %s: %s", name,
                    duration_text((int64_t)(e->num & INT64_MAX)).text, e->text != NULL ? e->text : "?");
    } else if (e->kind == EV_NODE_STORAGE) {
        storage_describe_report(e, name, out, size);
    } else if (e->kind == EV_NODE_START_TEST) {
        start_test_describe_event(e, name, out, size);
    } else if (e->kind == EV_NODE_LUNS) {
        (void)luns_describe_event(s, e, out, size);
    } else if (e->kind == EV_NODE_MTUS) {
        mtu_describe_event(e, name, out, size);
    } else if (e->kind == EV_NODE_STP) {
        char delayed[TEXT_SIZE];

        uplinks_format_list(e->text != NULL ? e->text : "", delayed);
        text_format(out, size, "node '%s' has %s%s", name,
                    e->text != NULL ? "an STP delay on " : "no STP delay on any VM network", delayed);
    } else if (e->kind == EV_NODE_UPLINKS) {
        char lost[TEXT_SIZE];

        uplinks_format_list(e->text != NULL ? e->text : "", lost);
        text_format(out, size, "node '%s' has %s%s", name,
                    e->text != NULL ? "no uplink for " : "an uplink for all networks again", lost);
    } else if (e->kind == EV_FENCE_SEEN) {
        text_format(out, size, "node '%s' queried fence device '%s' about node '%s': %s", name, e->subject,
                    node_name(s, e->to),
                    e->num == FENCE_SAYS_ON    ? "ON"
                    : e->num == FENCE_SAYS_OFF ? "OFF"
                    : e->text != NULL          ? e->text
                                               : "no response");
    } else if (e->kind == EV_FENCE_PATHS) {
        text_format(out, size, "node '%s' checked its paths to the disks of fence device '%s': %s", name,
                    e->subject, e->text != NULL ? e->text : "none lacks the reservation key");
    } else if (e->kind == EV_FENCE_REFUTED) {
        text_format(out, size, "node '%s' is running, although fence device '%s' reported it as powered off",
                    name, e->subject);
    } else if (e->kind == EV_NODE_LISTS) {
        text_format(out, size, "corosync.conf on node '%s' now lists all cluster nodes", name);
    } else if (e->kind == EV_NODE_FORGOTTEN) {
        text_format(out, size, "removed node %u no longer needs to be listed in corosync.conf", e->node);
    } else {
        return false;
    }
    return true;
}

/* Describes a change in a node's membership. Returns false for any other event. */
static bool describe_membership_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    static const char *const phrases[EV_COUNT] = {
        [EV_NODE_LOST] = "is lost",
        [EV_NODE_ISOLATED] = "is unreachable; it has time to rejoin before it is fenced",
        [EV_NODE_POLICY] = "has applied the changed settings for a loss of quorum",
        [EV_BARRIER] = "has confirmed that its cluster state is current",
        [EV_NODE_LEFT] = "left the cluster cleanly",
        [EV_NODE_DRAINED] = "is drained",
        [EV_SHUTDOWN_HOST_OFF] = "went down with the cluster",
        [EV_NODE_DOWN] = "is confirmed as powered off",
        [EV_NODE_ADDED] = "was added to the cluster",
        [EV_NODE_REMOVED] = "was removed from the cluster",
        [EV_NODE_ADDRESS] = "reported its corosync addresses",
        [EV_NODE_GIVEN_UP] = "was evicted by forced quorum",
    };

    if (e->kind == EV_NODE_LOST && e->num == 0) {
        text_format(out, size, "clusterd on node '%s' is not responding", node_name(s, e->node));
    } else if (e->kind < EV_COUNT && phrases[e->kind] != NULL) {
        text_format(out, size, "node '%s' %s", node_name(s, e->node), phrases[e->kind]);
    } else {
        return false;
    }
    return true;
}

static bool describe_cluster_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    if (e->kind == EV_OPEN) {
        text_format(out, size, "term %llu started; the coordinator is node %u", (unsigned long long)e->num,
                    e->origin);
    } else if (event_raises_level(e->kind)) {
        text_format(out, size, "the cluster's feature level was raised to %llu", (unsigned long long)e->num);
    } else if (e->kind == EV_QUORUM_FORCED) {
        describe_forced_quorum(s, e, out, size);
    } else if (e->kind == EV_ROLLING_STEP) {
        text_format(out, size, "%s of node '%s': %s", rolling_noun(s), node_name(s, e->node),
                    e->num != ROLLING_CHECK && e->num < ROLLING_STEPS ? rolling_table[e->num].activity
                                                                      : "done");
    } else if (e->kind == EV_SHUTDOWN_STEP && e->num < SHUTDOWN_PHASES) {
        text_format(out, size, "cluster shutdown: %s", shutdown_phase_text((enum shutdown_phase)e->num));
    } else if (e->kind == EV_POWER_OFF_FAILED) {
        text_format(out, size, "node '%s' could not power off: %s", node_name(s, e->node),
                    e->text != NULL ? e->text : "?");
    } else if (e->kind == EV_CLOCK_STEP) {
        clock_step_describe(e, out, size);
    } else if (e->kind == EV_ROOM_RELEASED) {
        text_format(out, size, "the plan is given up for VM '%s'", e->subject);
    } else if (e->kind == EV_SPLIT_KEPT) {
        out[0] = '\0';
        append_node_names(s, "isolated nodes are left running: ", e->id, out, size);
    } else if (e->kind == EV_OUTAGE_OVER) {
        outage_describe_end(s, e, out, size);
    } else if (e->kind == EV_DEFAULTS) {
        char values[TEXT_SIZE];

        defaults_list_new_values(s, values);
        text_format(out, size, "new defaults apply: %s", values[0] != '\0' ? values : "none");
    } else if (e->kind == EV_WITNESS_REMOVED) {
        text_format(out, size, "the witness was removed");
    } else if (e->kind == EV_VOLUME_SEEN && e->num == 0 && event_get(e, "latency_ms") != NULL) {
        text_format(out, size, "volume '%s' is working on node '%s'; a write took %s", e->subject,
                    node_name(s, e->node),
                    duration_text((int64_t)(event_get_u64(e, "latency_ms", 0) & INT32_MAX)).text);
    } else if (e->kind == EV_VOLUME_SEEN) {
        text_format(out, size, "volume '%s' %s on node '%s'%s%s", e->subject,
                    e->num == 0 ? "is working" : "has failed", node_name(s, e->node), e->text ? ": " : "",
                    e->text ? e->text : "");
    } else if (e->kind == EV_VOLUME_NONCE) {
        describe_nonce_event(e, node_name(s, e->node), out, size);
    } else if (e->kind == EV_VOLUME_UNVERIFIED) {
        text_format(out, size,
                    "volume '%s' cannot be used on node '%s' until the node confirms again that it sees the "
                    "shared storage",
                    e->subject, node_name(s, e->node));
    } else if (e->kind == EV_WITHDRAWN) {
        text_format(out, size,
                    "command %s%s%s from node '%s' was withdrawn and has no effect, because the cluster did "
                    "not commit it in time",
                    e->text ? e->text : "?", e->subject[0] ? " " : "", e->subject, node_name(s, e->node));
    } else {
        return false;
    }
    return true;
}

void core_describe(const struct state *s, const struct event *e, char *out, size_t size)
{
    if (hook_describe_event(s, e, out, size)) {
        return;
    }
    if (event_who(e->kind) == 'C') {
        if (s->level < SENTENCES_LEVEL || !describe_internal_command(s, e, out, size)) {
            describe_command(s, e, out, size);
        }
    } else if (!describe_op_job_or_timer_event(s, e, out, size) && !describe_vm_event(s, e, out, size) &&
               !describe_node_event(s, e, out, size) && !describe_membership_event(s, e, out, size) &&
               !describe_cluster_event(s, e, out, size)) {
        text_format(out, size, "%s%s%s%s%s", event_key(e->kind), e->subject[0] ? " " : "", e->subject,
                    e->node ? " node " : "", e->node ? node_name(s, e->node) : "");
    }
}
