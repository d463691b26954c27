/* describe_job.c - describes the events of operations, jobs and timers. */
#include "core/explain/describe.h"

#include <string.h>

#include "core/fence/disk_fence.h"

/* Returns the phrase that precedes a job's subject in the log, such as "activate volume". For start,
 * restore and fence jobs it is the job kind's name, because cli/recoveries/recoveries.c parses those
 * lines. For the job of a fence device, it precedes the target node. */
static const char *job_verb_phrase(enum job_kind kind)
{
    static const char *const phrases[JOB_KINDS] = {
        [JOB_PROBE] = "check the status of",
        [JOB_POWER_ON] = "power on",
        [JOB_FENCE_STATUS] = "query the status of",
        [JOB_KEY] = "register the disk reservation key of",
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
        [JOB_VOLUME_LOOK] = "check the status of volume",
        [JOB_MAKE_DISKS] = "prepare target disks for",
        [JOB_FINISH_SAVE] = "check the interrupted save of",
        [JOB_CHANGE_DISKS] = "change the disks of",
        [JOB_POWER_OFF] = "shut down host",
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

/* Names the target first, because the agent runs on another node. */
static void describe_fence_device_job(const struct state *s, enum job_kind kind, const char *device,
                                      uint32_t target, uint32_t agent_node, char *out, size_t size)
{
    text_format(out, size, "%s node '%s' by device '%s' from node '%s'", job_verb_phrase(kind),
                describe_node_name(s, target), device, describe_node_name(s, agent_node));
}

static void describe_key_repair(const struct state *s, const char *device, uint32_t node, char *out,
                                size_t size)
{
    text_format(out, size,
                "register the reservation key of node '%s' on all paths to the disks of fence device '%s'",
                describe_node_name(s, node), device);
}

static void describe_job(const struct state *s, const struct event *e, char *out, size_t size)
{
    enum job_kind kind = job_kind_of(e->num);

    if (kind == JOB_ALERT) {
        text_format(out, size, "send alert '%s' from node '%s'", e->subject, describe_node_name(s, e->node));
    } else if (kind == JOB_POWER_OFF) {
        text_format(out, size, "power off node '%s' to save power", describe_node_name(s, e->node));
    } else if (kind == JOB_WAKE_ON_LAN) {
        text_format(out, size, "wake node '%s' by Wake-on-LAN from node '%s'", describe_node_name(s, e->to),
                    describe_node_name(s, e->node));
    } else if (kind == JOB_KEY && (e->flags & EVF_REPAIR) != 0) {
        describe_key_repair(s, e->subject, e->node, out, size);
    } else if (job_row(kind)->subject == OF_FENCE) {
        describe_fence_device_job(s, kind, e->subject, e->to, e->node, out, size);
    } else if (kind == JOB_LOCK_TRY || (kind == JOB_LOCK_HOLD && e->to != 0)) {
        text_format(out, size, "%s '%s' on node '%s' against node '%s'", job_verb_phrase(kind), e->subject,
                    describe_node_name(s, e->node), describe_node_name(s, e->to));
    } else if (e->to != 0 && kind != JOB_RELEASE_LOCKS) {
        text_format(out, size, "%s '%s' from node '%s' to node '%s'%s", job_verb_phrase(kind), e->subject,
                    describe_node_name(s, e->node), describe_node_name(s, e->to),
                    (e->flags & EVF_PAUSED) != 0 ? ", leaving the VM paused on the target" : "");
    } else {
        text_format(out, size, "%s '%s' on node '%s'%s", job_verb_phrase(kind), e->subject,
                    describe_node_name(s, e->node), (e->flags & EVF_FORCE) != 0 ? " (forced)" : "");
    }
}

/* Whether the job's fence device blocks disk access instead of cutting the power (D7). */
static bool is_disk_fence_job(const struct state *s, const struct job *j)
{
    const struct fence_device *f = state_fence(s, j->subject);

    return f != NULL && fence_blocks_disks(s, f);
}

/* `j` is NULL if the job is no longer in the state. */
static void describe_ended_job(const struct state *s, const struct event *e, const struct job *j, char *out,
                               size_t size)
{
    if (j == NULL) {
        text_format(out, size, "job %llu on node '%s'", (unsigned long long)e->id,
                    describe_node_name(s, e->node));
    } else if (j->kind == JOB_KEY && (j->flags & EVF_REPAIR) != 0) {
        describe_key_repair(s, j->subject, e->node, out, size);
    } else if (job_row(j->kind)->subject == OF_FENCE) {
        describe_fence_device_job(s, j->kind, j->subject, j->to, e->node, out, size);
    } else {
        text_format(out, size, "%s '%s' on node '%s'", job_verb_phrase(j->kind), j->subject,
                    describe_node_name(s, e->node));
    }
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
    char end[64] = "done";

    if (j) {
        if (power) {
            text_format(end, sizeof end,
                        is_disk_fence_job(s, j) ? "done: the queried node can%s write to the shared disks"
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
        text_format(end, sizeof end, "finished with exit code %llu", (unsigned long long)e->num);
    }
    describe_ended_job(s, e, j, out, size);
    text_append(out, size, " %s%s%s%s%s", end, of_vm || !j ? ", VM " : "", of_vm || !j ? obs_key(e->obs) : "",
                text ? ": " : "", text ? text : "");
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
bool describe_op_job_or_timer_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    if (e->kind == EV_JOB) {
        describe_job(s, e, out, size);
    } else if (e->kind == EV_JOB_RESULT) {
        describe_job_result(s, e, out, size);
    } else if (e->kind == EV_OP_BEGIN) {
        if (e->num == OP_CONFIRM) {
            text_format(out, size, "checking whether node '%s' is powered off",
                        describe_node_name(s, e->node));
        } else if (e->num == OP_MAKE_ROOM) {
            text_format(out, size, "making room for VMs that fit on no node");
        } else {
            bool vm = op_row(e->num)->subject != OF_NODE || e->subject[0] != '\0';

            text_format(out, size, "%s %s '%s': operation started", op_row(e->num)->word, vm ? "VM" : "node",
                        vm ? e->subject : describe_node_name(s, e->node));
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
                        describe_node_name(s, e->id <= NODES_MAX ? (uint32_t)e->id : 0));
        } else {
            text_format(out, size, "%s timer expired (%s)", deadline_key((enum deadline_kind)e->num),
                        deadline_phrase(e->num));
        }
    } else {
        return false;
    }
    return true;
}
