/* availability.h - the terms that the availability record and its report share. The numbers are stored. */
#ifndef CLUSTERD_COMMON_AVAILABILITY_H
#define CLUSTERD_COMMON_AVAILABILITY_H

#include <stdint.h>

/* Ordered, so that a tag is in the highest state of its VMs. */
enum availability_state {
    AVAILABILITY_OFF, /* the VM is not meant to run */
    AVAILABILITY_UP,
    AVAILABILITY_UNKNOWN,
    AVAILABILITY_PLANNED,
    AVAILABILITY_UNPLANNED,
    AVAILABILITY_STATES
};

/* Why a VM is down: X(name, key, is planned, text). New rows go to the end. */
#define DOWNTIME_CAUSE_LIST(X)                                                                               \
    X(NONE, "other", false, "it was not running")                                                            \
    X(MIGRATION, "migration", true, "it was migrated")                                                       \
    X(RESTART, "restart", true, "it was restarted")                                                          \
    X(STOPPED, "stopped", true, "it was stopped")                                                            \
    X(SUSPENDED, "suspended", true, "it was paused on purpose")                                              \
    X(SHUTDOWN, "shutdown", true, "its host or the cluster was shut down")                                   \
    X(NODE, "node-failed", false, "its node failed")                                                         \
    X(QUORUM, "no-quorum", false, "its node lost quorum or contact")                                         \
    X(VM, "vm-stopped", false, "it stopped unexpectedly")                                                    \
    X(START, "start-failed", false, "it could not be started")                                               \
    X(DISPLACED, "displaced", false, "it made room for another VM")                                          \
    X(CHECK, "check-failed", false, "its application check failed")                                          \
    X(HUNG, "hung", false, "its guest hung")                                                                 \
    X(CRASHED, "crashed", false, "its guest crashed")                                                        \
    X(SLEEPING, "sleeping", false, "its guest suspended itself")                                             \
    X(FROZEN, "frozen", false, "its QEMU was frozen")                                                        \
    X(PAUSED, "paused", false, "it was paused unexpectedly")                                                 \
    X(STORAGE, "storage", false, "its node lost its storage")

enum downtime_cause {
#define X(name, key, is_planned, text) DOWNTIME_##name,
    DOWNTIME_CAUSE_LIST(X)
#undef X
        DOWNTIME_CAUSES
};

static inline enum availability_state downtime_cause_state(enum downtime_cause cause)
{
    static const bool planned[DOWNTIME_CAUSES] = {
#define X(name, key, is_planned, text) is_planned,
        DOWNTIME_CAUSE_LIST(X)
#undef X
    };

    return cause < DOWNTIME_CAUSES && planned[cause] ? AVAILABILITY_PLANNED : AVAILABILITY_UNPLANNED;
}

/* Why a node has no record of some time: X(name, key, text). New rows go to the end. */
#define RECORD_GAP_LIST(X)                                                                                   \
    X(BEGINS_LATER, "begins-later", "this node was upgraded or joined later, or its history was replaced")   \
    X(SNAPSHOT, "snapshot", "this node was offline or lagged behind; another node may have the record")      \
    X(NOT_WRITTEN, "not-written", "this node could not write the record; another node may have it")          \
    X(PRUNED, "pruned", "the record has been deleted because of its age or size")                            \
    X(NO_QUORUM, "no-quorum", "there was no quorum")                                                         \
    X(CLUSTER_DOWN, "cluster-down", "the hosts were off, or clusterd did not run")                           \
    X(CLOCK, "clock", "the cluster's clock jumped")

enum record_gap {
#define X(name, key, text) GAP_##name,
    RECORD_GAP_LIST(X)
#undef X
        RECORD_GAPS
};

#define AVAILABILITY_OPEN (INT64_C(1) << 52) /* as the end of a span that continues */

/* In the daemon's answer, a span is an array with these columns, because there are very many. */
enum span_column {
    SPAN_BEGIN,
    SPAN_END,
    SPAN_STATE,
    SPAN_CAUSE,
    SPAN_NAME,
    SPAN_TEXT,
    SPAN_COUNT,
    SPAN_MS,
    SPAN_LONGEST,
    SPAN_COLUMNS
};

#endif
