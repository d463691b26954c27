/*
 * alert.h - alerts, which notify people of cluster events by mail, webhook or program (struct alert).
 * notice.c turns an applied journal entry into a notice if some alert subscribes to it. The notice stays
 * queued until every such alert has sent it, or until the queue overflows. Each alert sends its notices in
 * order, with one JOB_ALERT job at a time. The queue is part of the cluster state, so a new coordinator
 * continues the delivery. A notice is sent once, but might be repeated if a node is lost before it reports
 * the program's result.
 *
 * A mail carries all queued notices, and the next one waits for mail_interval_ms.
 *
 * The set of entries that cause a notice must not change without a new feature level, like any other
 * effect of an event (A13).
 */
#ifndef CLUSTERD_CORE_ALERT_H
#define CLUSTERD_CORE_ALERT_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define ALERTS_MAX 32
/* Maximum length of the queue. If it overflows, the oldest notice is dropped and counted as missed. */
#define NOTICES_MAX     1000
#define NOTICES_MAX_OLD 100 /* LEGACY: below level 10 */
/* From this level, the class `quorum` includes the return of quorum. */
#define QUORUM_ALERT_LEVEL 11
#define WEBHOOK_LEVEL      11
/* The maximum number of attempts to send one notice; with the delays between them, they take two hours.
 * Once that many have failed, each further notice gets only one attempt, until a delivery succeeds. */
#define ALERT_TRIES    20
#define ALERT_PAUSE_MS 600000 /* longest delay between two attempts */

/* X(class, bit, word): classes of notices that an alert can subscribe to, in addition to single event
 * kinds. The bit values are stored in the cluster state. */
#define ALERT_CLASSES(X)                                                                                     \
    X(ALERT_PROBLEM, 1u, "problem") /* urgent: needs an operator's attention */                              \
    X(ALERT_NODE, 2u, "node")       /* nodes join, leave or are lost */                                      \
    X(ALERT_FENCING, 4u, "fencing")                                                                          \
    X(ALERT_VM, 8u, "vm") /* VMs stop, restart or cannot be started */                                       \
    X(ALERT_VOLUME, 16u, "volume")                                                                           \
    X(ALERT_QUORUM, 32u, "quorum")                                                                           \
    X(ALERT_TEST, 64u, "test") /* sent by `alert test` to one alert only */

enum alert_class {
#define X(class, bit, word) class = bit,
    ALERT_CLASSES(X)
#undef X
};

#define ALERT_KINDS_HINT                                                                                     \
    "valid kinds: problem, node, fencing, vm, volume, quorum, or any event kind (clusterctl events)"
/* Looks up a --kind value. Returns the event kind with that name, or returns 0 and sets *class if the word
 * names a class. For an unknown word, returns 0 and leaves *class unchanged. */
uint32_t alert_kind(const char *word, uint32_t *class);
bool alert_subscribes_to(const struct alert *al, const struct notice *n);
/* Iterates over the names of the classes and event kinds that the alert subscribes to. Pass "" to get the
 * first name, and then the previous result. Returns NULL at the end. */
const char *alert_next_subscribed_kind(const struct alert *al, const char *previous_name);
/* Returns the notice's main class for the alert program, such as "node", or "other" if it has no class. */
const char *notice_class_name(const struct notice *n);
/* Returns the next notice that the alert must send, or NULL. */
const struct notice *alert_next_notice(const struct state *s, const struct alert *al);
/* Returns NULL unless the alert is a webhook, which has neither a program nor a recipient. */
const char *alert_webhook_url(const struct alert *al);
bool alert_sends_mail(const struct alert *al);
bool alert_combines_notices(const struct state *s, const struct alert *al);
/* Returns the last notice that the alert's next job sends, or NULL. */
const struct notice *alert_last_notice_of_job(const struct state *s, const struct alert *al);
/* Returns the alert's running job, or NULL. */
const struct job *alert_find_running_job(const struct state *s, const struct alert *al);
/* Whether the node is allowed to run an alert's program. The node need not have reported its VMs yet. */
bool alert_node_is_eligible(const struct state *s, uint32_t node);

/* ---- alert/apply.c ---- */

int cmd_alert_add(struct apply *a);
int cmd_alert_remove(struct apply *a);
int cmd_alert_test(struct apply *a);
int apply_vm_down(struct apply *a);
int apply_alert_job_start(struct apply *a);
/* Records the result of a JOB_ALERT job. `error` is NULL on success. */
void alert_apply_job_result(struct apply *a, const struct job *j, const char *error);
int apply_alert_retry_timeout(struct apply *a);

/* ---- notice.c ---- */

/* Values saved before an entry is applied, so that notice_queue_for_changes() can find out what the entry
 * changed. */
struct notice_baseline {
    bool wanted; /* false if no alerts exist; the other members are then not set */
    struct job job;
    uint64_t op; /* the operation of the VM that the entry refers to */
    int64_t end_ms;
    /* `spent` is true if all fence devices of the node have been tried. `broken` is true if the volume has
     * an error. */
    bool spent, broken;
    bool device_failing; /* the fence device is failing for some node */
    bool backup_failed, backup_overdue;
    struct hash backup_damage;
    struct hash backup_shortcomings, replica_shortcomings; /* the open ones */
    struct hash unstored;                                  /* of the VM's changes that are not stored */
    uint32_t unproven; /* number of the site's replicas that failed their test boot */
    node_set lost;     /* nodes that have lost the volume */
    unsigned storage;  /* storage_health() */
    unsigned luns;     /* enum lun_news */
    char subject[NAME_SIZE], node[NAME_SIZE];
    char text[TEXT_SIZE]; /* the entry's description from core_describe() */
};
void notice_capture_baseline(const struct apply *a, struct notice_baseline *b);
/* Queues a notice for an entry that has just been applied. Returns 0, or rejects with RC_NO_MEMORY. */
int notice_queue_for_changes(struct apply *a, const struct notice_baseline *b);
/* Queues a copy of the notice if any alert subscribes to it. Returns 0, or rejects with RC_NO_MEMORY. */
int notice_add(struct apply *a, const struct notice *n);
/* Removes the notices that no alert still has to send. */
void notices_tidy(struct state *s);

/* ---- outage.c ---- */

/* Begins or extends an outage if the notice reports a lost node, a lost volume or a VM that is down. */
void outage_note_notice(struct apply *a, const struct notice *n);
/* Call this after each entry. `subject` is the entry's VM, or NULL. */
void outage_track_recoveries(struct apply *a, struct vm *subject);
void outage_handle_level_raise(struct apply *a, unsigned old_level);
/* The entry that began the newest outage in progress, or 0. */
uint64_t outage_newest_index(const struct state *s);
/* Describes an EV_OUTAGE_OVER before it is applied. */
void outage_describe_end(const struct state *s, const struct event *e, char *out, size_t size);
/* Writes what is wrong now, such as "node1, node2 are off; 56 VMs are down", or nothing. */
void outage_describe(const struct state *s, char out[TEXT_SIZE]);
void decide_outage_end(struct decide *d);
int apply_outage_over(struct apply *a);

/* ---- alert/decide.c ---- */

void decide_alert_jobs(struct decide *d);
/* Reports to the log and the alerts, once, that a VM which should be running cannot be started. */
void decide_vm_down_alert(struct decide *d, const struct vm *vm, const char *why);

#endif
