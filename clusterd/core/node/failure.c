#include "core/node/failure.h"

static const struct {
    const char *key, *one, *several;
} ways[OFF_WAYS] = {
    [OFF_BY_NOTHING] = {NULL, "is powered off", "are powered off"},
    [OFF_BY_POWER] = {"power", "was fenced and is powered off", "were fenced and are powered off"},
    [OFF_BY_QUERY] = {"power-status", "was found powered off", "were found powered off"},
    [OFF_BY_RESERVATION] = {"reservation", "was fenced from its disks", "were fenced from their disks"},
    [OFF_BY_WATCHDOG] = {"watchdog", "was fenced by its watchdog", "were fenced by their watchdogs"},
    [OFF_BY_OPERATOR] = {"operator", "was confirmed off by an operator", "were confirmed off by an operator"},
    [OFF_BY_FORCE] = {"forced-quorum", "was declared off when quorum was forced",
                      "were declared off when quorum was forced"},
    [OFF_BY_REBOOT] = {"reboot", "rebooted unexpectedly", "rebooted unexpectedly"},
};

void failure_record(struct apply *a, struct node *n, enum off_by by)
{
    if (n->state == NODE_UNCLEAN && by != OFF_BY_RESERVATION && by != OFF_BY_REBOOT) {
        return; /* a VM has arrived there since the loss, so the node is fenced again */
    }
    n->failure.by = by;
    n->failure.index = a->index;
    n->failure.time_ms = n->absent_ms != 0 ? n->absent_ms : a->e->time_ms;
    n->failure.lasts = by != OFF_BY_REBOOT;
}

bool failure_lasts(const struct node *n)
{
    /* LEGACY: 1.1.0 and earlier stored no record of a failure, only these signs of one. */
    return n->failure.lasts ||
           (n->state == NODE_OFFLINE && n->sleep.state == SLEEP_AWAKE && (n->fenced || n->error[0] != '\0'));
}

bool failure_has_stopped_host(const struct node *n)
{
    return n->state == NODE_OFFLINE && n->failure.lasts && n->failure.by != OFF_BY_RESERVATION;
}

const char *failure_key(enum off_by by)
{
    return ways[by].key;
}

const char *failure_phrase(enum off_by by, bool plural)
{
    return plural ? ways[by].several : ways[by].one;
}
