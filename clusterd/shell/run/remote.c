#include "shell/run/remote.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_MAX (1024 * 1024) /* largest reply accepted; far more than a program can output */

struct outgoing_request {
    struct outgoing_request *next;
    uint64_t id, request;
    uint32_t node;
    bool heard;
    uint64_t until_ms;
    struct buf answer; /* the reply received so far */
};

struct incoming_request {
    struct incoming_request *next;
    uint64_t id; /* chosen by the requesting node */
    uint32_t from;
    uint64_t run;      /* the run's ID; 0 after the program has exited */
    struct buf answer; /* the program's output */
    size_t sent;       /* bytes of the output sent so far */
    uint64_t until_ms;
};

static void free_outgoing_request(struct remote *rm, struct outgoing_request *q)
{
    struct outgoing_request **at = &rm->asked;

    while (*at != q) {
        at = &(*at)->next;
    }
    *at = q->next;
    buf_fini(&q->answer);
    free(q);
}

static void free_incoming_request(struct remote *rm, struct incoming_request *e)
{
    struct incoming_request **at = &rm->errands;

    while (*at != e) {
        at = &(*at)->next;
    }
    *at = e->next;
    buf_fini(&e->answer);
    free(e);
}

void remote_fini(struct remote *rm)
{
    while (rm->asked != NULL) {
        free_outgoing_request(rm, rm->asked);
    }
    while (rm->errands != NULL) {
        free_incoming_request(rm, rm->errands);
    }
}

/* ---- the requesting node ---- */

static void send_client_error(struct remote *rm, uint64_t client_request_id, const struct err *err)
{
    rm->base->p.client.answer(rm->base->p.client.ctx, client_request_id, err->rc, err, 0);
}

static void fail_request(struct remote *rm, struct outgoing_request *q, const struct err *err)
{
    uint64_t request = q->request;

    free_outgoing_request(rm, q);
    send_client_error(rm, request, err);
}

/* Checks for errors that are known without contacting the node: its clusterd is absent, or the request is
 * too long. */
static int check_request_can_be_sent(const struct remote *rm, uint32_t node, const char *request_json,
                                     struct err *err)
{
    if ((rm->presence->group & NODE_BIT(node)) == 0) {
        (void)err_set(err, RC_UNREACHABLE, "clusterd on that node is not reachable");
        err_hint(err, "check that the host is powered on, then run there: systemctl status clusterd");
    } else if (strlen(request_json) > EVENT_TEXT_MAX) {
        (void)err_set(err, RC_BAD_INPUT, "the request is longer than %d bytes", EVENT_TEXT_MAX);
    }
    return err->rc;
}

void remote_send_request(struct remote *rm, uint64_t client_request_id, uint32_t node, const char *action,
                         const char *request_json, uint32_t timeout_ms)
{
    struct outgoing_request *q = NULL;
    struct err err = ERR_INIT;
    struct buf b = BUF_INIT;

    if (check_request_can_be_sent(rm, node, request_json, &err) != 0) {
        send_client_error(rm, client_request_id, &err);
        return;
    }
    while (rm->last_id == 0) { /* random start, so that replies to an earlier daemon match nothing */
        rm->last_id = rm->base->p.clock.random(rm->base->p.clock.ctx);
    }
    timeout_ms = timeout_ms < REMOTE_MAX_MS ? timeout_ms : REMOTE_MAX_MS;
    buf_u8(&b, SHELL_ASK);
    buf_u8(&b, SHELL_MESSAGE_FORMAT);
    buf_u32(&b, node);
    buf_u64(&b, ++rm->last_id);
    buf_u32(&b, timeout_ms);
    buf_str(&b, action);
    buf_str(&b, request_json);
    if (b.failed || (q = calloc(1, sizeof *q)) == NULL) {
        (void)err_set(&err, RC_NO_MEMORY, "out of memory");
        send_client_error(rm, client_request_id, &err);
    } else {
        *q = (struct outgoing_request){.next = rm->asked,
                                       .id = rm->last_id,
                                       .request = client_request_id,
                                       .node = node,
                                       .until_ms = rm->base->now + REMOTE_HEARD_MS,
                                       .answer = BUF_INIT};
        rm->asked = q;
        outbox_send(rm->outbox, b.data, b.len);
    }
    buf_fini(&b);
}

static struct outgoing_request *find_outgoing_request(const struct remote *rm, uint32_t from, uint64_t id)
{
    struct outgoing_request *q = rm->asked;

    while (q != NULL && (q->id != id || q->node != from)) {
        q = q->next;
    }
    return q;
}

static void receive_reply_piece(struct remote *rm, struct outgoing_request *q, const uint8_t *part,
                                size_t len, size_t total_reply_len)
{
    struct err err = ERR_INIT;
    uint64_t request = q->request;

    buf_raw(&q->answer, part, len);
    if (q->answer.len >= total_reply_len) {
        buf_u8(&q->answer, '\0');
    }
    if (q->answer.failed) {
        (void)err_set(&err, RC_NO_MEMORY, "out of memory");
        fail_request(rm, q, &err);
    } else if (q->answer.len > total_reply_len) {
        rm->base->p.client.told(rm->base->p.client.ctx, request, (const char *)q->answer.data);
        free_outgoing_request(rm, q);
    }
}

/* Sends the next piece of a reply once corosync has delivered the previous piece to this node, its sender.
 * A reply thus never floods the ring. */
static void send_next_piece_or_finish_reply(struct remote *rm, uint32_t to, uint64_t id);

bool remote_on_reply(struct remote *rm, uint32_t from, struct rd *r)
{
    uint32_t to = rd_u32(r);
    uint64_t id = rd_u64(r);
    uint8_t word = rd_u8(r);
    uint32_t n = rd_u32(r); /* REMOTE_HEARD: the program's timeout; REMOTE_PART: total bytes */
    size_t len;
    const uint8_t *data = rd_blob(r, &len);
    struct err err = ERR_INIT;
    struct outgoing_request *q;

    if (!rd_done(r) || word > REMOTE_FAILED || n > ANSWER_MAX) {
        return false;
    }
    q = to == rm->base->cfg.self ? find_outgoing_request(rm, from, id) : NULL;
    if (q != NULL && word == REMOTE_HEARD) {
        q->heard = true;
        q->until_ms = rm->base->now + n + REMOTE_TRAVEL_MS;
    } else if (q != NULL && word == REMOTE_PART) {
        receive_reply_piece(rm, q, data, len, n);
    } else if (q != NULL) {
        (void)err_set(&err, RC_FAILED, "%.*s", (int)len, (const char *)data);
        fail_request(rm, q, &err);
    }
    if (from == rm->base->cfg.self && word == REMOTE_PART) {
        send_next_piece_or_finish_reply(rm, to, id);
    }
    return true;
}

/* ---- the serving node ---- */

static void send_reply(struct remote *rm, uint32_t to, uint64_t id, enum remote_reply_kind kind,
                       size_t timeout_ms_or_total_len, const void *data, size_t len)
{
    struct buf b = BUF_INIT;

    buf_u8(&b, SHELL_TELL);
    buf_u8(&b, SHELL_MESSAGE_FORMAT);
    buf_u32(&b, to);
    buf_u64(&b, id);
    buf_u8(&b, (uint8_t)kind);
    buf_u32(&b, (uint32_t)timeout_ms_or_total_len);
    buf_blob(&b, data, len);
    if (!b.failed) { /* if encoding failed, the requester times out */
        outbox_send(rm->outbox, b.data, b.len);
    }
    buf_fini(&b);
}

static void send_failure_reply(struct remote *rm, uint32_t to, uint64_t id, const char *why)
{
    send_reply(rm, to, id, REMOTE_FAILED, 0, why, strlen(why));
}

static void send_next_reply_piece(struct remote *rm, struct incoming_request *e)
{
    size_t left = e->answer.len - e->sent, len = left < REMOTE_PIECE ? left : REMOTE_PIECE;

    send_reply(rm, e->from, e->id, REMOTE_PART, e->answer.len, e->answer.data + e->sent, len);
    e->sent += len;
}

static void send_next_piece_or_finish_reply(struct remote *rm, uint32_t to, uint64_t id)
{
    struct incoming_request *e = rm->errands;

    while (e != NULL && (e->id != id || e->from != to || e->run != 0)) {
        e = e->next;
    }
    if (e != NULL && e->sent < e->answer.len) {
        send_next_reply_piece(rm, e);
    } else if (e != NULL) {
        free_incoming_request(rm, e);
    }
}

static void start_host_program(struct remote *rm, uint32_t from, uint64_t id, const char *action,
                               const char *request_json, uint32_t timeout_ms)
{
    struct run_spec spec = {
        .agent = "host", .action = action, .timeout_ms = timeout_ms, .request = request_json};
    struct incoming_request *e = calloc(1, sizeof *e);
    struct run *r = e != NULL ? run_new(rm->runs, RUN_HOST) : NULL;
    struct params none = {0};

    if (r == NULL || run_program(rm->runs, r, &spec, &none) != 0) {
        if (r != NULL) {
            run_free(rm->runs, r);
        }
        free(e);
        send_failure_reply(rm, from, id,
                           "that node is running too many helper programs (agents); try again later");
        return;
    }
    *e = (struct incoming_request){.next = rm->errands,
                                   .id = id,
                                   .from = from,
                                   .run = r->id,
                                   .answer = BUF_INIT,
                                   .until_ms = rm->base->now + timeout_ms + REMOTE_TRAVEL_MS};
    rm->errands = e;
    send_reply(rm, from, id, REMOTE_HEARD, timeout_ms, "", 0);
}

static unsigned count_incoming_requests(const struct remote *rm)
{
    unsigned n = 0;

    for (const struct incoming_request *e = rm->errands; e != NULL; e = e->next) {
        n++;
    }
    return n;
}

static bool is_allowed_action(const char *action)
{
    static const char *const actions[] = {"inspect", "probe",    "life",         "packages",  "snapshots",
                                          "report",  "creation", "check-domain", "check-vlan"};

    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        if (strcmp(actions[i], action) == 0) {
            return true;
        }
    }
    return false;
}

bool remote_on_request(struct remote *rm, uint32_t from, struct rd *r)
{
    uint32_t to = rd_u32(r);
    uint64_t id = rd_u64(r);
    uint32_t timeout_ms = rd_u32(r);
    char action[16], *text;

    rd_str(r, action, sizeof action);
    text = rd_strdup(r, EVENT_TEXT_MAX);
    if (!rd_done(r) || text == NULL || timeout_ms > REMOTE_MAX_MS) {
        free(text);
        return false;
    }
    if (to != rm->base->cfg.self) {
        /* addressed to another node */
    } else if (!is_allowed_action(action)) {
        send_failure_reply(rm, from, id,
                           "clusterd on that node does not accept this type of request from another node");
    } else if (rm->base->leaving) {
        send_failure_reply(rm, from, id, "clusterd is stopping on that node");
    } else if (count_incoming_requests(rm) >= REMOTE_RUNS_MAX) {
        send_failure_reply(rm, from, id, "that node is busy with other requests; try again later");
    } else {
        start_host_program(rm, from, id, action, text, timeout_ms);
    }
    free(text);
    return true;
}

void remote_on_program_done(struct remote *rm, struct run *r, const struct run_result *res)
{
    struct incoming_request *e = rm->errands;

    while (e != NULL && e->run != r->id) {
        e = e->next;
    }
    run_free(rm->runs, r);
    if (e == NULL) {
        return;
    }
    e->run = 0;
    if (res->started && !res->timed_out &&
        res->output[0] != '\0') { /* even after a failure: the output describes it */
        buf_raw(&e->answer, res->output, strlen(res->output));
    }
    if (e->answer.len == 0 || e->answer.failed) {
        send_failure_reply(rm, e->from, e->id,
                           res->reason[0] != '\0' ? res->reason
                                                  : "the resource agent on that node returned no output");
        free_incoming_request(rm, e);
    } else {
        send_next_reply_piece(rm, e);
    }
}

/* ---- timeouts ---- */

static void fail_expired_request(struct remote *rm, struct outgoing_request *q)
{
    struct err err = ERR_INIT;

    if ((rm->presence->group & NODE_BIT(q->node)) == 0) {
        (void)err_set(&err, RC_UNREACHABLE, "clusterd on that node disconnected before it replied");
    } else if (q->heard) {
        (void)err_set(&err, RC_TIMED_OUT, "timed out waiting for that node to reply");
    } else {
        (void)err_set(&err, RC_TIMED_OUT, "clusterd on that node is not responding");
        err_hint(&err, "check its log on that node: journalctl -u clusterd");
    }
    fail_request(rm, q, &err);
}

static bool request_has_expired(const struct remote *rm, const struct outgoing_request *q)
{
    return rm->base->now >= q->until_ms || (rm->presence->group & NODE_BIT(q->node)) == 0;
}

void remote_expire_requests(struct remote *rm)
{
    if (rm->base->leaving) { /* cancel, because the daemon's exit waits for all programs (N2) */
        runs_cancel_by_purpose(rm->runs, RUN_HOST);
    }
    for (struct outgoing_request *q = rm->asked, *next; q != NULL; q = next) {
        next = q->next;
        if (request_has_expired(rm, q)) {
            fail_expired_request(rm, q);
        }
    }
    for (struct incoming_request *e = rm->errands, *next; e != NULL; e = next) {
        next = e->next;
        if (e->run == 0 && rm->base->now >= e->until_ms) { /* a piece of the reply was lost: give up */
            free_incoming_request(rm, e);
        }
    }
}

uint64_t remote_next_wakeup_ms(const struct remote *rm)
{
    uint64_t next = NEVER;

    for (const struct outgoing_request *q = rm->asked; q != NULL; q = q->next) {
        next = q->until_ms < next ? q->until_ms : next;
    }
    for (const struct incoming_request *e = rm->errands; e != NULL; e = e->next) {
        next = e->run == 0 && e->until_ms < next ? e->until_ms : next;
    }
    return next;
}
