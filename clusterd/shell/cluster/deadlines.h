/*
 * deadlines.h - on the coordinator, runs a timer for each deadline in the state, and proposes EV_DEADLINE
 * when one expires.
 */
#ifndef CLUSTERD_SHELL_DEADLINES_H
#define CLUSTERD_SHELL_DEADLINES_H

#include "shell/consensus/digest.h"

struct deadlines {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct lease *lease;
    struct driver *driver;
    struct digest *digest;
    struct deadline_timer { /* starts when this node, as the coordinator, first sees the deadline (W2) */
        enum deadline_kind kind;
        uint64_t id, n;
        uint64_t due_ms;
        uint64_t expired_ms; /* when a grace period was first found to be over, or 0 */
        bool put_off;        /* already postponed once because this daemon hung */
    } * watched;             /* owned; sorted */
    unsigned watches;
    struct volume_backoff { /* backoff for a volume whose start on a node keeps failing */
        uint64_t id, at_ms;
        unsigned times;
    } * retried; /* owned */
    unsigned retries;
    uint64_t index, term; /* the applied index and the term when the timers were last rebuilt */
    uint64_t term_ms;     /* when this node first built the timers in `term` */
    /* The last forced quorum, and how often the state had been replaced, when the timers were last rebuilt.
     */
    uint64_t forced, renewals;
    uint64_t led_ms; /* when this node last checked the timers as the coordinator */
};

void deadlines_fini(struct deadlines *dl);
/* Returns true if an expired deadline was proposed. */
bool deadlines_propose_expired(struct deadlines *dl);
/* Makes the node retry the volume now, by expiring its retry timer. The node has reported that the
 * volume's storage is available again. */
void deadlines_retry_volume_now(struct deadlines *dl, uint32_t node, const char *volume);
uint64_t deadlines_next_wakeup_ms(const struct deadlines *dl);

#endif
