#include "shell/consensus/proposals.h"

#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"

#define WINDOW         64    /* maximum number of proposals in flight */
#define RESEND_MS      300   /* proposals are resent after this time without progress */
#define COMMAND_MS     10000 /* a command that is not committed within this time fails */
#define COMMAND_MAX_MS 25000 /* longest command timeout, used if messages are slow; clients wait 30 s */

/* The number of message delays that a commit takes; timeouts are extended by that many. Only the latest
 * measured delay is used, because a leaving node must resend its last proposal within seconds once
 * messages are fast again (A9). */
#define COMMIT_STEPS 4

/* The delay after a rejected EV_NODE_UP. It doubles up to 16 s, because each attempt adds a journal entry. */
#define UP_PAUSE_MS  1000u
#define UP_DOUBLINGS 4

void proposals_init(struct proposals *q, struct base *base, struct local_state *local, struct outbox *outbox,
                    struct intake *intake)
{
    *q = (struct proposals){base, local, outbox, intake, .queue_end = &q->queue};
}

int propose_event(struct proposals *q, struct event *e, uint64_t client_request_id)
{
    struct proposal *p = calloc(1, sizeof *p);
    struct buf b = BUF_INIT;

    e->origin = q->base->cfg.self;
    e->session = q->base->cfg.session;
    e->seq = q->seq + 1;
    event_encode(e, &b);
    if (p == NULL || b.failed || b.len > JOURNAL_PAYLOAD_MAX) {
        int rc = p == NULL || b.failed ? RC_NO_MEMORY : RC_BAD_INPUT;

        free(p);
        buf_fini(&b);
        return rc;
    }
    q->seq++;
    p->seq = e->seq;
    p->kind = e->kind;
    p->request = client_request_id;
    p->asked_ms = event_who(e->kind) == 'C' ? q->base->now : NEVER;
    p->data = b.data;
    p->len = b.len;
    *q->queue_end = p;
    q->queue_end = &p->next;
    q->queued++;
    return 0;
}

int propose_event_about_subject(struct proposals *q, const char *subject, const struct event *template_event,
                                const char *text)
{
    CLEANUP(event_fini) struct event e = *template_event;
    int rc = text != NULL ? event_set_text(&e, text) : 0;

    e.node = q->base->cfg.self;
    (void)snprintf(e.subject, sizeof e.subject, "%s", subject);
    return rc != 0 ? rc : propose_event(q, &e, 0);
}

bool proposal_waits(const struct proposals *q, enum event_kind kind)
{
    for (const struct proposal *p = q->queue; p != NULL; p = p->next) {
        if (p->kind == kind) {
            return true;
        }
    }
    return false;
}

static void drop_oldest_proposal(struct proposals *q)
{
    struct proposal *p = q->queue;

    q->queue = p->next;
    if (q->queue == NULL) {
        q->queue_end = &q->queue;
    }
    q->queued--;
    free(p->data);
    free(p);
}

void proposals_fini(struct proposals *q)
{
    while (q->queue != NULL) {
        drop_oldest_proposal(q);
    }
}

/* ---- answering clients ---- */

static void answer_client(struct proposals *q, struct proposal *p, int rc, const struct err *err, uint64_t op)
{
    if (p->asked_ms != NEVER) {
        p->asked_ms = NEVER;
        q->base->p.client.answer(q->base->p.client.ctx, p->request, rc, err, op);
    }
}

/* Dequeues the proposals that the state already contains, and answers their clients. `e` is the applied
 * event, or NULL after a snapshot. */
static void dequeue_committed(struct proposals *q, const struct event *e, const struct applied *a)
{
    const struct node *n = state_node(q->local->st, q->base->cfg.self);
    struct err unseen = ERR_INIT;

    if (n == NULL || n->session != q->base->cfg.session) {
        return;
    }
    q->announced = true;
    while (q->queue != NULL && q->queue->seq <= n->seq) {
        if (e != NULL && e->origin == q->base->cfg.self && e->session == q->base->cfg.session &&
            e->seq == q->queue->seq) {
            answer_client(q, q->queue, a->rc, a->rc ? &a->err : NULL, a->op);
        } else { /* a snapshot skipped the entry, so its result is unknown */
            err_set(&unseen, RC_TIMED_OUT,
                    "this node did not receive the result of the command; the command may have taken effect");
            err_hint(&unseen, "to check whether it took effect, run: clusterctl events");
            answer_client(q, q->queue, RC_TIMED_OUT, &unseen, 0);
        }
        drop_oldest_proposal(q);
        q->sent_ms = q->base->now;
    }
}

static bool is_own_join_rejected(const struct proposals *q, const struct event *e, const struct applied *a)
{
    return e->kind == EV_NODE_UP && e->origin == q->base->cfg.self && e->session == q->base->cfg.session &&
           a->rc != 0 && !a->duplicate;
}

void proposals_on_event_applied(struct proposals *q, const struct event *e, const struct applied *a)
{
    if (is_own_join_rejected(q, e, a)) {
        q->up_ms = q->base->now + (UP_PAUSE_MS << q->up_refused);
        q->up_refused += q->up_refused < UP_DOUBLINGS;
    }
    dequeue_committed(q, e, a);
}

void proposals_on_state_replaced(struct proposals *q)
{
    dequeue_committed(q, NULL, NULL);
}

/* Replaces a queued proposal's event, keeping its sequence number. */
static void replace_proposal(struct proposal *p, struct event *e)
{
    struct buf b = BUF_INIT;

    e->seq = p->seq;
    event_encode(e, &b);
    if (b.failed) {
        buf_fini(&b);
        return;
    }
    free(p->data);
    p->data = b.data;
    p->len = b.len;
}

/* Replaces a timed-out command with EV_WITHDRAWN, so that it cannot take effect hours later when quorum
 * returns. */
static void withdraw_command(struct proposals *q, struct proposal *p)
{
    struct event old, e;

    if (event_decode(&old, p->data, p->len, NULL) != 0) {
        return;
    }
    event_init(&e, EV_WITHDRAWN);
    e.node = e.origin = q->base->cfg.self;
    e.session = q->base->cfg.session;
    memcpy(e.subject, old.subject, sizeof e.subject);
    if (event_set_text(&e, event_key(old.kind)) == 0) {
        replace_proposal(p, &e);
        p->kind = EV_WITHDRAWN;
    }
    event_fini(&e);
    event_fini(&old);
}

static uint64_t command_expiry_ms(const struct proposals *q, const struct proposal *p)
{
    uint64_t ms = COMMAND_MS + COMMIT_STEPS * q->outbox->transit_ms;

    return p->asked_ms == NEVER ? NEVER : p->asked_ms + (ms < COMMAND_MAX_MS ? ms : COMMAND_MAX_MS);
}

static void fail_timed_out_commands(struct proposals *q)
{
    struct err err = ERR_INIT;

    for (struct proposal *p = q->queue; p != NULL; p = p->next) {
        if (q->base->now >= command_expiry_ms(q, p)) {
            err_set(
                &err, RC_TIMED_OUT,
                "a majority of the nodes did not confirm the command within %d s; it may still take effect",
                (int)((command_expiry_ms(q, p) - p->asked_ms) / 1000));
            err_hint(&err, "check whether it took effect (clusterctl events) and whether the cluster has "
                           "quorum (clusterctl quorum)");
            answer_client(q, p, RC_TIMED_OUT, &err, 0);
            withdraw_command(q, p);
        }
    }
}

/* ---- announcing this node ---- */

static int put_soft_reboot_count(const struct proposals *q, struct event *e)
{
    uint64_t n = q->base->cfg.userspace;

    return n != 0 ? event_putf(e, "userspace", "%llu", (unsigned long long)n) : 0;
}

/* Fills in EV_NODE_UP. Returns false if out of memory. */
static bool fill_node_up_event(struct proposals *q, struct event *e, uint64_t previous_session)
{
    if (event_put(e, "name", q->base->cfg.name) != 0 || event_put(e, "boot", q->base->cfg.boot) != 0) {
        return false;
    }
    if (event_putf(e, "memory_mib", "%llu", (unsigned long long)q->base->cfg.memory_mib) != 0 ||
        event_putf(e, "cpus", "%u", q->base->cfg.cpus) != 0) {
        return false;
    }
    if (event_putf(e, "feature_level", "%u", q->base->cfg.feature_level) != 0 ||
        event_putf(e, "after", "%llu", (unsigned long long)previous_session) != 0) {
        return false;
    }
    return put_soft_reboot_count(q, e) == 0 && event_put(e, "version", PACKAGE_VERSION) == 0;
}

/* Proposes EV_NODE_UP until the state shows this daemon's session as joining or online. */
static void propose_node_up_if_needed(struct proposals *q)
{
    const struct node *n = state_node(q->local->st, q->base->cfg.self);
    struct proposal *waits = q->queue;
    struct event e;
    bool known = n != NULL && n->session == q->base->cfg.session;
    uint64_t after = n != NULL ? n->session : 0;

    while (waits != NULL && waits->kind != EV_NODE_UP) {
        waits = waits->next;
    }
    if (!local_state_is_current(q->local) || q->base->leaving) {
        return;
    }
    if (known && (n->state == NODE_JOINING || n->state == NODE_ONLINE)) {
        return;
    }
    if (waits != NULL && (known || q->up_after == after)) {
        return;
    }
    if (waits == NULL && q->base->now < q->up_ms) {
        return;
    }
    if (q->announced && !known && n != NULL && n->session != 0) {
        base_fail_fatally(q->base, "another clusterd has joined the cluster with this node's ID (%u)",
                          q->base->cfg.self);
        return;
    }
    event_init(&e, EV_NODE_UP);
    e.node = q->base->cfg.self;
    if (fill_node_up_event(q, &e, after)) {
        if (waits != NULL) {
            e.origin = q->base->cfg.self;
            e.session = q->base->cfg.session;
            replace_proposal(waits, &e);
        } else {
            (void)propose_event(q, &e, 0);
        }
        q->up_after = after;
    }
    event_fini(&e);
    q->up_ms = q->base->now + UP_PAUSE_MS;
    q->up_refused = 0;
}

/* Reports this node's corosync address and soft reboot count when they differ from the state (A9). */
static void propose_node_address_if_changed(struct proposals *q)
{
    const struct node *n = local_state_self(q->local);
    uint64_t hugepages_mib = q->base->cfg.hugepages_mib;
    struct event e;

    if (n == NULL || q->base->cfg.address[0] == '\0') {
        return;
    }
    if (strcmp(n->address, q->base->cfg.address) == 0 && n->hugepages_mib == hugepages_mib &&
        n->userspace == q->base->cfg.userspace) {
        return;
    }
    if (!local_state_may_act(q->local) || q->base->leaving || proposal_waits(q, EV_NODE_ADDRESS)) {
        return;
    }
    event_init(&e, EV_NODE_ADDRESS);
    e.node = q->base->cfg.self;
    if (event_put(&e, "address", q->base->cfg.address) == 0 && put_soft_reboot_count(q, &e) == 0 &&
        (hugepages_mib == 0 ||
         event_putf(&e, "hugepages_mib", "%llu", (unsigned long long)hugepages_mib) == 0)) {
        propose_event(q, &e, 0);
    }
    event_fini(&e);
}

/* Lets the cluster forget the earlier settings that this node might have followed without quorum (K2). */
static void acknowledge_policy(struct proposals *q)
{
    const struct event e = {.kind = EV_NODE_POLICY, .index = q->local->applied};

    if (local_state_has_joined(q->local) && local_state_self(q->local)->earlier.replaced != 0 &&
        !q->base->leaving && !proposal_waits(q, EV_NODE_POLICY)) {
        (void)propose_event_about_subject(q, "", &e, NULL);
    }
}

/* ---- sending ---- */

static uint64_t next_resend_ms(const struct proposals *q)
{
    return q->sent_ms + RESEND_MS + COMMIT_STEPS * q->outbox->transit_ms;
}

static void send_proposal(struct proposals *q, const struct proposal *p)
{
    struct buf b = BUF_INIT;

    buf_u8(&b, SHELL_PROPOSE);
    buf_u8(&b, SHELL_MESSAGE_FORMAT);
    buf_u32(&b, q->local->coordinator);
    buf_blob(&b, p->data, p->len);
    if (!b.failed) {
        outbox_send_unless_in_flight(q->outbox, b.data, b.len);
    }
    buf_fini(&b);
}

bool proposals_flush(struct proposals *q)
{
    bool known = local_state_self(q->local) != NULL;
    bool own = local_state_is_coordinator(q->local), done = false;

    fail_timed_out_commands(q);
    propose_node_up_if_needed(q);
    propose_node_address_if_changed(q);
    acknowledge_policy(q);
    if (q->queue == NULL || q->local->coordinator == 0 || !journal_is_open(q->local->j)) {
        return false;
    }
    if (q->sent_term != q->local->term || q->base->now >= next_resend_ms(q)) {
        q->sent_term = q->local->term;
        q->sent_seq = 0;
        q->sent_ms = own ? q->base->now : q->sent_ms; /* even if a busy journal takes none of them */
    }
    for (struct proposal *p = q->queue; p != NULL && (p->seq < q->queue->seq + WINDOW || !known);
         p = p->next) {
        /* Only the oldest WINDOW proposals are sent, except for EV_NODE_UP: the coordinator accepts
         * nothing from an unknown session before that event. */
        if (p->seq <= q->sent_seq || (p->seq >= q->queue->seq + WINDOW && p->kind != EV_NODE_UP)) {
            continue;
        }
        if (p->kind == EV_NODE_UP && q->up_refused > 0 && q->base->now < q->up_ms) {
            q->sent_seq = p->seq; /* skip it until the next resend */
            q->sent_ms = q->base->now;
            continue;
        }
        if (own) {
            if (!intake_accept_proposal(q->intake, q->base->cfg.self, p->data, p->len)) {
                continue; /* retried later; keep going, as an EV_NODE_UP behind it might be accepted */
            }
            q->sent_seq = p->seq; /* p is not freed yet: the commit waits for a queued disk result */
            q->sent_ms = q->base->now;
            done = true;
            continue;
        }
        send_proposal(q, p);
        q->sent_seq = p->seq;
        if (p == q->queue) { /* only the oldest proposal restarts the resend timer */
            q->sent_ms = q->base->now;
        }
        done = true;
    }
    return done;
}

uint64_t proposals_next_wakeup_ms(const struct proposals *q)
{
    uint64_t next = q->outbox->retry_ms;

    if (q->queue != NULL && q->local->coordinator != 0 && journal_is_open(q->local->j) &&
        next_resend_ms(q) < next) {
        next = next_resend_ms(q);
    }
    for (const struct proposal *p = q->queue; p != NULL; p = p->next) {
        next = command_expiry_ms(q, p) < next ? command_expiry_ms(q, p) : next;
    }
    if (q->up_ms > q->base->now && q->up_ms < next) {
        next = q->up_ms;
    }
    return next;
}
