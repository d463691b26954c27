/*
 * alert.h - people are told of what happens: by alerts, which an operator has added (struct alert).
 *
 * notice.c makes a notice of an applied entry that an alert is for, and keeps it until each of them has told
 * it, or it is dropped: the list is bounded. Each alert tells its notices one after the other, by jobs of the
 * kind JOB_ALERT on one node at a time. All of that is in the state, so whichever node is coordinator goes on
 * with it. A notice is told once, but for one whose program ended while its node was lost: that nobody knows.
 *
 * Which entries make a notice is part of a feature level, as any outcome of an event is (A13).
 */
#ifndef CLUSTERD_CORE_ALERT_H
#define CLUSTERD_CORE_ALERT_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define ALERTS_MAX  32
#define NOTICES_MAX 100 /* that wait to be told; the oldest gives way, and is counted */
/* So many tries a notice gets, two hours with the pauses between them. After that each gets one, until one
 * goes through. */
#define ALERT_TRIES    20
#define ALERT_PAUSE_MS 600000 /* at most, between two tries */

/* What an alert can be for, besides kinds of entries: X(class, bit, word). The bits stand in the state. */
#define ALERT_CLASSES(X)                                                                                     \
    X(ALERT_PROBLEM, 1u, "problem") /* what somebody should be woken for */                                  \
    X(ALERT_NODE, 2u, "node")       /* nodes come and go */                                                  \
    X(ALERT_FENCING, 4u, "fencing")                                                                          \
    X(ALERT_VM, 8u, "vm") /* VMs that end, come back, or cannot be started */                                \
    X(ALERT_VOLUME, 16u, "volume")                                                                           \
    X(ALERT_QUORUM, 32u, "quorum")                                                                           \
    X(ALERT_TEST, 64u, "test") /* by `alert test`, for one alert alone */

enum alert_class {
#define X(class, bit, word) class = bit,
    ALERT_CLASSES(X)
#undef X
};

#define ALERT_KINDS_HINT                                                                                     \
    "valid kinds: problem, node, fencing, vm, volume, quorum, or any event kind (clusterctl events)"
/* The kind of entries of that name, or 0 and a class; neither is set when it is none. */
uint32_t alert_kind(const char *word, uint32_t *class);
bool alert_is_for(const struct alert *al, const struct notice *n);
/* The words of what an alert is for, each after the one before it ("": the first); NULL: there are no more.
 */
const char *alert_kind_next(const struct alert *al, const char *after);
/* The class that a program is told of first: "node", …; "other" for a kind of entry that is in none. */
const char *notice_class(const struct notice *n);
/* What it is to tell next; NULL: nothing. */
const struct notice *alert_next(const struct state *s, const struct alert *al);
/* Its job in flight; NULL: none. */
const struct job *alert_job(const struct state *s, const struct alert *al);
/* May the node run an alert's program? What else it runs does not matter. */
bool alert_may_run(const struct state *s, uint32_t node);

/* ---- apply/alert.c ---- */

int cmd_alert_add(struct apply *a);
int cmd_alert_remove(struct apply *a);
int cmd_alert_test(struct apply *a);
int apply_vm_down(struct apply *a);
int apply_alert_job(struct apply *a);
/* error: why it has failed; NULL: it has not. */
void alert_result(struct apply *a, const struct job *j, const char *error);
int deadline_alert(struct apply *a);

/* ---- notice.c ---- */

/* What an entry is compared with once it is applied. */
struct before {
    bool wanted; /* there are alerts; else nothing of it is set, and nothing is compared */
    struct job job;
    uint64_t op; /* of the VM that it is about */
    int64_t end_ms;
    bool spent, broken; /* all that reaches the job's target has been tried; the volume has an error */
    uint32_t unproven;  /* of the site's replicas */
    node_set lost;      /* nodes that have lost the volume */
    char subject[NAME_SIZE], node[NAME_SIZE];
    char text[TEXT_SIZE]; /* as core_describe() has it */
};
void notice_begin(const struct apply *a, struct before *b);
/* The entry was applied. 0, or RC_NO_MEMORY: rejected. */
int notice_end(struct apply *a, const struct before *b);
/* A notice for whoever wants it. 0, or RC_NO_MEMORY: rejected. */
int notice_add(struct apply *a, const struct notice *n);
/* Those that nobody has yet to tell are forgotten. */
void notices_tidy(struct state *s);

/* ---- decide/alert.c ---- */

void decide_alerts(struct decide *d);
/* A VM that is wanted running is down, and stays so: alerts tell it, once. */
void decide_down(struct decide *d, const struct vm *vm, const char *why);

#endif
