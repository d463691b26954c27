/*
 * kinds.h - the kinds of operations and of jobs, each described by one row.
 *
 * An operation (struct op) is what an operator or the cluster wants done. It lasts until that is so, and
 * takes one job after the other for it. A job (struct job) is what one node is told to do, by an agent.
 *
 * To add an operation, say one that makes the disk of a VM larger while it runs
 * (docs/dev/extending.md adds one step by step):
 *
 * 1. core/op/grow.c: what its command is refused for, what it begins and its next step, in one driver
 *    (op/op.h). A row in OP_LIST below names the driver.
 * 2. Its command: a new kind of event at the end of EVENT_LIST (core/event.h), which the driver names,
 *    and a row in commands/table*.c. commands/commands.h says what else a command needs.
 * 3. What a node does for it is a job. If none of JOB_LIST does that, it gets a row: core_apply holds
 *    the job to what the row says of the VM's claims, the shell starts the agent with the row's action.
 * 4. agents/grow.c does it. agents/vm/vm.h declares its function, a row in agents/VirtualMachine.c names it.
 *
 * Older versions know none of these: the rows and the event name the next feature level, and
 * FEATURE_LEVEL (core/event.h) rises. A kind's number stands in journals and snapshots: it never
 * changes, and a new kind takes the next one, at its list's end.
 */
#ifndef CLUSTERD_CORE_KINDS_H
#define CLUSTERD_CORE_KINDS_H

#include <stddef.h>
#include <stdint.h>

/* What an operation or a job is about; an operation's or job's `subject` names it, but for a node. */
enum subject { OF_NONE, OF_VM, OF_NODE, OF_VOLUME, OF_FENCE, OF_ALERT };

struct op_driver;
struct op_row {
    const char *word; /* as people and programs see it */
    enum subject subject;
    unsigned since; /* the feature level that it needs; 0: any */
    uint32_t tries; /* it fails after so many failed tries (L2); 0: nothing but its own next step ends it */
    bool moves;     /* its VM leaves its node with its memory, and has its place at the other one meanwhile */
    bool starts;    /* it starts its VM on the node `to`, where capacity is reserved meanwhile */
    bool restarts;  /* it shuts its VM down, and starts it again */
    const struct op_driver *driver; /* what it does: op/op.h */
};

/* X(kind, number, driver, row) */
#define OP_LIST(X)                                                                                           \
    X(OP_START, 1, op_start, .word = "start", .subject = OF_VM, .starts = true)                              \
    X(OP_STOP, 2, op_stop, .word = "stop", .subject = OF_VM, .tries = 2)                                     \
    X(OP_SAVE, 3, op_save, .word = "save", .subject = OF_VM, .tries = 1)                                     \
    X(OP_RESET, 4, op_reset, .word = "reset", .subject = OF_VM, .tries = 1)                                  \
    X(OP_LIVE, 5, op_live, .word = "live-migrate", .subject = OF_VM, .tries = 1, .moves = true)              \
    X(OP_QUICK, 6, op_quick, .word = "quick-migrate", .subject = OF_VM, .tries = 1, .moves = true)           \
    X(OP_MOVE, 7, op_move, .word = "move", .subject = OF_VM) /* of a VM that is off */                       \
    X(OP_DRAIN, 8, op_drain, .word = "drain", .subject = OF_NODE)                                            \
    X(OP_RESUME, 9, op_resume, .word = "resume", .subject = OF_NODE)                                         \
    /* its tries: of each level of fence devices */                                                          \
    X(OP_FENCE, 10, op_fence, .word = "fence", .subject = OF_NODE, .tries = 3)                               \
    X(OP_CONFIRM, 11, op_confirm, .word = "confirm-down", .subject = OF_NODE)                                \
    X(OP_FENCE_TEST, 12, op_fence_test, .word = "fence-test", .subject = OF_FENCE)                           \
    X(OP_VOLUME_REMOVE, 13, op_volume_remove, .word = "volume-remove", .subject = OF_VOLUME, .tries = 3)     \
    X(OP_NODE_ADD, 14, op_node_add, .word = "node-add", .subject = OF_NODE, .since = 2)                      \
    X(OP_NODE_REMOVE, 15, op_node_remove, .word = "node-remove", .subject = OF_NODE, .since = 2)             \
    X(OP_UPDATE, 16, op_update, .word = "update", .subject = OF_VM, .since = 3, .tries = 1)                  \
    /* the disks of a VM move to other volumes */                                                            \
    X(OP_STORAGE, 17, op_storage, .word = "storage-migrate", .subject = OF_VM, .since = 4, .tries = 1)       \
    X(OP_VOLUME_DRAIN, 18, op_volume_drain, .word = "volume-drain", .subject = OF_VOLUME, .since = 4)        \
    /* to a host outside of the cluster, and from there */                                                   \
    X(OP_LEAVE, 19, op_leave, .word = "hand-over", .subject = OF_VM, .since = 4, .tries = 1)                 \
    X(OP_ARRIVE, 20, op_arrive, .word = "take-over", .subject = OF_VM, .since = 4, .tries = 1)               \
    /* all VMs that rules keep together: `subject` names one, and each has an operation of its own for it */ \
    X(OP_TOGETHER, 21, op_together, .word = "move-together", .since = 6, .tries = 3)                         \
    /* a VM is shut down, and started on another node */                                                     \
    X(OP_RESTART, 22, op_restart, .word = "restart", .subject = OF_VM, .since = 7, .tries = 1,               \
      .moves = true, .restarts = true)                                                                       \
    /* N7: a sleeping node is powered on; its tries are 15 s apart */                                        \
    X(OP_WAKE, 23, op_wake, .word = "wake", .subject = OF_NODE, .since = 7, .tries = 60)                     \
    /* N8: core/rolling/rolling.h; its node is the host that is being updated, or 0 */                       \
    X(OP_ROLLING, 24, op_rolling, .word = "rolling-update", .subject = OF_NODE, .since = 7)                  \
    /* D15: op/disk_change.h; only a revert is tried more than once */                                       \
    X(OP_DISK_CHANGE, 25, op_disk_change, .word = "disk-change", .subject = OF_VM, .since = 8, .tries = 6)   \
    /* N9: core/rolling/drill.h; its node is the host that is being tested, or 0 */                          \
    X(OP_DRILL, 26, op_drill, .word = "drill", .subject = OF_NODE, .since = 8)                               \
    /* D14: op/create.h; `subject` is the VM once its name is known, and `why` the command */                \
    X(OP_CREATE, 27, op_create, .word = "create", .since = 9)                                                \
    /* D17: op/replace.h; its parent is the creation */                                                      \
    X(OP_REPLACE, 28, op_replace, .word = "replace", .subject = OF_VM, .since = 9)                           \
    X(OP_REBOOT, 29, op_reboot, .word = "reboot", .subject = OF_VM, .since = 9, .tries = 1, .starts = true,  \
      .restarts = true)                                                                                      \
    /* N11: core/shutdown/shutdown.h */                                                                      \
    X(OP_SHUTDOWN, 30, op_shutdown, .word = "cluster-shutdown", .since = 10)                                 \
    /* L3: core/room/room.h */                                                                               \
    X(OP_MAKE_ROOM, 31, op_make_room, .word = "make-room", .since = 10)

enum op_kind {
    OP_NONE = 0,
#define X(kind, number, ...) kind = number,
    OP_LIST(X)
#undef X
        OP_KINDS
};
#define OP_BIT(kind) (UINT64_C(1) << (kind))

/* Where the VM may exist (C1: its claims) when a job of it begins, its executor being "here". */
enum claim_need {
    NEEDS_NOTHING,
    NEEDS_ANY,        /* anywhere: its executor does nothing with the VM itself */
    NEEDS_OFF,        /* on no node at all, and that is how it stays */
    NEEDS_NOWHERE,    /* S1: on no node at all: it is launched */
    NEEDS_NOT_AWAY,   /* S1: on no other node */
    NEEDS_HERE,       /* here, and maybe elsewhere */
    NEEDS_ONLY_HERE,  /* S1: here alone; C5: and its memory is not older than its disks */
    NEEDS_PAUSED_HERE /* the same, and it is known to stand paused */
};

/* Where it may exist, too, from then on: the claim is entered before any agent runs (C1). */
enum claim_entry { ENTERS_NOTHING, ENTERS_EXECUTOR, ENTERS_TARGET };

/* How long its agent may take. */
enum job_time {
    TIME_SHORT, /* seconds: QUICK_JOB_MS */
    TIME_START, /* the VM's start_timeout_ms */
    TIME_STOP,  /* the VM's stop_timeout_ms */
    TIME_MOVE,  /* the VM's migrate_timeout_ms */
    TIME_COPY,  /* as long as it takes: its agent ends when it makes no progress */
    TIME_MOUNT, /* a file system may have a journal to replay: MOUNT_MS */
    TIME_FENCE, /* the cluster's fence_timeout_ms */
    TIME_UPDATE /* as long as its step of a rolling update allows */
};

struct job_row {
    const char *word;   /* as people and programs see it */
    const char *noun;   /* in prose; NULL: the word is clear enough */
    const char *action; /* of the agent: what it is told to do */
    const char *state;  /* of the VM, as it is shown meanwhile; NULL: as without the job */
    const char *past;   /* "cannot be …", where it needs the VM on its node alone */
    enum subject subject;
    unsigned since; /* the feature level that it needs; 0: any */
    enum job_time time;
    enum claim_need needs;
    enum claim_entry enters;
    bool brings_up; /* it is to make the VM run */
    bool leaves;    /* when it has ended well there is less on its node */
    bool completes; /* its success is its operation's */
    bool bars_node; /* N1: it would harm node `to`, which stays joining for as long as the agent may act */
    bool unready;   /* its executor need not be ready (C3): node_may_fence() or alert_node_is_eligible() says
                       who may */
};

#define VOLUME_ABSENT 7 /* what a monitor of OCF says of what is not running */

/* X(kind, number, row) */
#define JOB_LIST(X)                                                                                          \
    X(JOB_NONE, 0, .word = "none")                                                                           \
    X(JOB_START, 1, .word = "start", .action = "start", .state = "starting", .subject = OF_VM,               \
      .time = TIME_START, .needs = NEEDS_NOWHERE, .enters = ENTERS_EXECUTOR, .brings_up = true)              \
    X(JOB_STOP, 2, .word = "stop", .action = "stop", .state = "stopping", .subject = OF_VM,                  \
      .time = TIME_STOP, .needs = NEEDS_HERE, .leaves = true)                                                \
    X(JOB_SAVE, 3, .word = "save", .action = "save", .state = "saving", .subject = OF_VM, .time = TIME_MOVE, \
      .needs = NEEDS_ONLY_HERE, .past = "saved", .leaves = true)                                             \
    X(JOB_RESTORE, 4, .word = "restore", .action = "restore", .state = "restoring", .subject = OF_VM,        \
      .time = TIME_MOVE, .needs = NEEDS_NOWHERE, .enters = ENTERS_EXECUTOR, .brings_up = true)               \
    X(JOB_RESUME, 5, .word = "resume", .action = "resume", .state = "restoring", .subject = OF_VM,           \
      .needs = NEEDS_PAUSED_HERE, .past = "resumed", .brings_up = true)                                      \
    X(JOB_RESET, 6, .word = "reset", .action = "reset", .subject = OF_VM, .needs = NEEDS_HERE,               \
      .completes = true)                                                                                     \
    /* on the source; `to` is the target */                                                                  \
    X(JOB_MIGRATE, 7, .word = "migrate", .action = "migrate_to", .state = "migrating", .subject = OF_VM,     \
      .time = TIME_MOVE, .needs = NEEDS_ONLY_HERE, .past = "migrated", .enters = ENTERS_TARGET,              \
      .leaves = true)                                                                                        \
    /* looks at one VM on one node and reports */                                                            \
    X(JOB_PROBE, 8, .word = "probe", .subject = OF_VM, .needs = NEEDS_HERE)                                  \
    /* off, confirmed by status; `to` is the node that is fenced */                                          \
    X(JOB_FENCE, 9, .word = "fence", .action = "off", .subject = OF_FENCE, .time = TIME_FENCE,               \
      .unready = true, .bars_node = true)                                                                    \
    /* is the power of `to` on? Its result's number: 0 on, 2 off */                                          \
    X(JOB_FENCE_STATUS, 10, .word = "fence-status", .action = "status", .subject = OF_FENCE,                 \
      .time = TIME_FENCE, .unready = true)                                                                   \
    X(JOB_VOLUME_START, 11, .word = "volume-start", .noun = "volume activation", .action = "start",          \
      .subject = OF_VOLUME)                                                                                  \
    X(JOB_VOLUME_STOP, 12, .word = "volume-stop", .noun = "volume deactivation", .action = "stop",           \
      .subject = OF_VOLUME)                                                                                  \
    /* C5: does an image lock that one node holds keep the others out? */                                    \
    X(JOB_LOCK_HOLD, 13, .word = "lock-hold", .noun = "image lock test", .action = "lock-hold",              \
      .subject = OF_VOLUME)                                                                                  \
    X(JOB_LOCK_TRY, 14, .word = "lock-try", .noun = "image lock test", .action = "lock-try",                 \
      .subject = OF_VOLUME)                                                                                  \
    /* it becomes what vm->next says, as far as it can while it runs */                                      \
    X(JOB_UPDATE, 15, .word = "update", .action = "update", .subject = OF_VM, .since = 3,                    \
      .needs = NEEDS_ONLY_HERE, .past = "updated", .completes = true)                                        \
    /* D2: the files of vm->copy are copied while it runs, and at the end it stands paused on the new ones   \
     */                                                                                                      \
    X(JOB_MIRROR, 16, .word = "mirror", .noun = "live disk copy", .action = "mirror", .subject = OF_VM,      \
      .since = 4, .time = TIME_COPY, .needs = NEEDS_ONLY_HERE, .past = "mirrored")                           \
    /* D2: ends what an agent that died has left of its copies, and says which files the VM has */           \
    X(JOB_SETTLE, 17, .word = "settle", .noun = "disk copy cleanup", .action = "settle", .subject = OF_VM,   \
      .since = 4, .needs = NEEDS_HERE)                                                                       \
    X(JOB_COPY, 18, .word = "copy", .action = "copy", .subject = OF_VM, .since = 4, .time = TIME_COPY,       \
      .needs = NEEDS_OFF)                                                                                    \
    /* D3: the files of vm->copy that no definition names any more */                                        \
    X(JOB_DELETE, 19, .word = "delete", .action = "delete", .subject = OF_VM, .since = 4, .time = TIME_MOVE, \
      .needs = NEEDS_ANY)                                                                                    \
    /* H1: to a host outside of the cluster, where it stands paused then */                                  \
    X(JOB_HAND_OVER, 20, .word = "hand-over", .action = "hand_over", .state = "migrating", .subject = OF_VM, \
      .since = 4, .time = TIME_COPY, .needs = NEEDS_ONLY_HERE, .past = "handed over", .leaves = true)        \
    /* H1: has that host the VM? */                                                                          \
    X(JOB_ASK, 21, .word = "ask", .noun = "external host query", .action = "ask", .subject = OF_VM,          \
      .since = 4, .needs = NEEDS_ANY)                                                                        \
    /* H1: that host lets it run */                                                                          \
    X(JOB_RELEASE, 22, .word = "release", .noun = "external host resume", .action = "release",               \
      .subject = OF_VM, .since = 4, .needs = NEEDS_ANY)                                                      \
    /* H1: from such a host to here, where it stands paused then */                                          \
    X(JOB_TAKE_OVER, 23, .word = "take-over", .action = "take_over", .state = "migrating", .subject = OF_VM, \
      .since = 4, .time = TIME_COPY, .needs = NEEDS_NOT_AWAY, .enters = ENTERS_EXECUTOR)                     \
    /* somebody is told of a notice (alert.h) */                                                             \
    X(JOB_ALERT, 24, .word = "alert", .action = "alert", .subject = OF_ALERT, .since = 5, .unready = true)   \
    /* D7: its node registers its key, without which it cannot write to the device's disks */                \
    X(JOB_KEY, 25, .word = "register-key", .action = "on", .subject = OF_FENCE, .since = 6,                  \
      .time = TIME_FENCE)                                                                                    \
    /* D5: is it mounted there? Its result's number: 0 yes, VOLUME_ABSENT no, else that is not known */      \
    X(JOB_VOLUME_LOOK, 26, .word = "volume-look", .noun = "volume status check", .action = "monitor",        \
      .subject = OF_VOLUME, .since = 6, .time = TIME_MOUNT)                                                  \
    /* D6, D12: creates or checks the targets of vm->copy */                                                 \
    X(JOB_MAKE_DISKS, 27, .word = "make-disks", .noun = "target disk preparation", .action = "make_disks",   \
      .subject = OF_VM, .since = 6, .time = TIME_MOUNT, .needs = NEEDS_NOT_AWAY)                             \
    /* N7: its node shuts its own host down */                                                               \
    X(JOB_POWER_OFF, 28, .word = "power-off", .action = "power-off", .subject = OF_NODE, .since = 7)         \
    /* N7: the host of `to` is powered on, by a fence device or by a packet to the MAC address `subject` */  \
    X(JOB_POWER_ON, 29, .word = "power-on", .action = "on", .subject = OF_FENCE, .since = 7,                 \
      .time = TIME_FENCE)                                                                                    \
    X(JOB_WAKE_ON_LAN, 30, .word = "wake-on-lan", .action = "wake-on-lan", .subject = OF_NODE, .since = 7)   \
    /* N8: the steps of a rolling update on the host `subject` */                                            \
    X(JOB_HOST_PREPARE, 31, .word = "update-prepare", .action = "update-prepare", .subject = OF_NODE,        \
      .since = 7, .time = TIME_UPDATE)                                                                       \
    X(JOB_HOST_RECORD, 32, .word = "update-record", .action = "update-record", .subject = OF_NODE,           \
      .since = 7, .time = TIME_UPDATE)                                                                       \
    X(JOB_HOST_INSTALL, 33, .word = "update-install", .action = "update-install", .subject = OF_NODE,        \
      .since = 7, .time = TIME_UPDATE)                                                                       \
    X(JOB_HOST_REBOOT, 34, .word = "update-reboot", .action = "update-reboot", .subject = OF_NODE,           \
      .since = 7, .time = TIME_UPDATE)                                                                       \
    X(JOB_HOST_VERIFY, 35, .word = "update-verify", .action = "update-verify", .subject = OF_NODE,           \
      .since = 7, .time = TIME_UPDATE)                                                                       \
    /* a VM that the cluster does not manage migrates to `to` */                                             \
    X(JOB_CANARY, 36, .word = "canary", .action = "canary", .subject = OF_NODE, .since = 7,                  \
      .time = TIME_UPDATE)                                                                                   \
    /* C6: completes or aborts a JOB_SAVE whose result was lost */                                           \
    X(JOB_FINISH_SAVE, 37, .word = "finish-save", .noun = "save recovery", .action = "save",                 \
      .state = "saving", .subject = OF_VM, .since = 8, .time = TIME_MOVE, .needs = NEEDS_NOT_AWAY)           \
    /* D15: does what op->change says; a stopped VM has a claim on the executor meanwhile */                 \
    X(JOB_CHANGE_DISKS, 38, .word = "change-disks", .noun = "disk change", .action = "change_disks",         \
      .subject = OF_VM, .since = 8, .time = TIME_MOVE, .needs = NEEDS_NOT_AWAY)                              \
    /* N9: the steps of a drill of the host `subject` */                                                     \
    X(JOB_DRILL_INSPECT, 39, .word = "drill-inspect", .action = "drill-inspect", .subject = OF_NODE,         \
      .since = 8, .time = TIME_UPDATE)                                                                       \
    X(JOB_DRILL_SHUTDOWN, 40, .word = "drill-shutdown", .action = "drill-shutdown", .subject = OF_NODE,      \
      .since = 8, .time = TIME_UPDATE)                                                                       \
    X(JOB_DRILL_CREATE, 41, .word = "drill-create", .action = "drill-create", .subject = OF_NODE,            \
      .since = 8, .time = TIME_UPDATE)                                                                       \
    X(JOB_DRILL_CHECK, 42, .word = "drill-check", .action = "drill-check", .subject = OF_NODE, .since = 8,   \
      .time = TIME_UPDATE)                                                                                   \
    X(JOB_DRILL_CRASH, 43, .word = "drill-crash", .action = "drill-crash", .subject = OF_NODE, .since = 8,   \
      .time = TIME_UPDATE)                                                                                   \
    X(JOB_DRILL_DELETE, 44, .word = "drill-delete", .action = "drill-delete", .subject = OF_NODE,            \
      .since = 8, .time = TIME_UPDATE)                                                                       \
    /* C8: file servers drop the locks of the fenced node `to` */                                            \
    X(JOB_RELEASE_LOCKS, 45, .word = "release-locks", .action = "release-locks", .subject = OF_NODE,         \
      .since = 9, .bars_node = true)                                                                         \
    /* D14: runs the command of an OP_CREATE */                                                              \
    X(JOB_CREATE, 46, .word = "create", .noun = "disk creation", .action = "create", .subject = OF_NODE,     \
      .since = 9, .time = TIME_COPY)                                                                         \
    /* a guest in ACPI S3 (vm/condition.h) */                                                                \
    X(JOB_WAKE, 47, .word = "wake", .noun = "wake-up", .action = "wake", .subject = OF_VM, .since = 10,      \
      .needs = NEEDS_ONLY_HERE, .past = "woken", .completes = true)                                          \
    /* D11: copies the deleted images of the running VM `subject` to new files */                            \
    X(JOB_RESCUE_DISKS, 48, .word = "rescue-disks", .noun = "disk rescue", .action = "rescue-disks",         \
      .subject = OF_NODE, .since = 10, .time = TIME_COPY)

enum job_kind {
#define X(kind, number, ...) kind = number,
    JOB_LIST(X)
#undef X
        JOB_KINDS
};

/* Both take any number that an event may name: what is no kind is NONE. */
extern const struct op_row op_table[OP_KINDS];
extern const struct job_row job_table[JOB_KINDS];

static inline enum op_kind op_kind_of(uint64_t number)
{
    return number < OP_KINDS ? (enum op_kind)number : OP_NONE;
}

static inline enum job_kind job_kind_of(uint64_t number)
{
    return number < JOB_KINDS ? (enum job_kind)number : JOB_NONE;
}

static inline const struct op_row *op_row(uint64_t number)
{
    return &op_table[op_kind_of(number)];
}

static inline const struct job_row *job_row(uint64_t number)
{
    return &job_table[job_kind_of(number)];
}

static inline const char *job_noun(uint64_t number)
{
    const struct job_row *row = job_row(number);

    return row->noun != NULL ? row->noun : row->word;
}

#endif
