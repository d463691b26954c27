#include "shell/cluster/shutdown_messages.h"

#include <sys/param.h>

#include "core/shutdown/shutdown.h"

struct shutdown_order shutdown_order_of_state(const struct state *s, uint32_t node)
{
    const struct shutdown *sd = &s->shutdown;
    const struct node *n = &s->node[node];
    struct shutdown_order o = {.node = node, .userspace = n->userspace, .term = s->term, .index = s->index};

    text_copy(o.boot, sizeof o.boot, n->boot);
    if (!shutdown_is_active(s) || (sd->hosts & NODE_BIT(node)) == 0) {
        return o;
    }
    o.op = sd->op;
    o.powers_off = sd->phase == SHUTDOWN_POWER_OFF;
    o.disarmed = n->armed_ms == 0;
    o.hosts = sd->hosts;
    if (sd->off_ms != 0) {
        o.stop_in_ms = (uint32_t)MIN(MAX(sd->stop_ms - s->time_ms, 1), SHUTDOWN_BY_MAX_MS);
        o.reserve_ms = (uint32_t)MIN(MAX(sd->off_ms - sd->stop_ms, 0), SHUTDOWN_BY_MAX_MS);
    }
    return o;
}

static void begin_message(struct buf *b, enum shell_message_type type)
{
    buf_u8(b, (uint8_t)type);
    buf_u8(b, SHELL_MESSAGE_FORMAT);
}

static void send_message(struct outbox *out, struct buf *b)
{
    if (!b->failed) {
        outbox_send_unless_in_flight(out, b->data, b->len);
    }
    buf_fini(b);
}

void shutdown_order_send(struct outbox *out, const struct shutdown_order *o)
{
    struct buf b = BUF_INIT;

    begin_message(&b, SHELL_SHUTDOWN_ORDER);
    buf_u32(&b, o->node);
    buf_str(&b, o->boot);
    buf_u64(&b, o->userspace);
    buf_u64(&b, o->term);
    buf_u64(&b, o->index);
    buf_u64(&b, o->op);
    buf_u8(&b, o->powers_off);
    buf_u8(&b, o->disarmed);
    buf_u64(&b, o->hosts);
    buf_u32(&b, o->stop_in_ms);
    buf_u32(&b, o->reserve_ms);
    send_message(out, &b);
}

bool shutdown_order_read(struct rd *r, struct shutdown_order *o)
{
    o->node = rd_u32(r);
    rd_str(r, o->boot, sizeof o->boot);
    o->userspace = rd_u64(r);
    o->term = rd_u64(r);
    o->index = rd_u64(r);
    o->op = rd_u64(r);
    o->powers_off = rd_u8(r) != 0;
    o->disarmed = rd_u8(r) != 0;
    o->hosts = rd_u64(r);
    o->stop_in_ms = rd_u32(r);
    o->reserve_ms = rd_u32(r);
    return rd_done(r);
}

void shutdown_report_send(struct outbox *out, const struct shutdown_report *r)
{
    struct buf b = BUF_INIT;

    begin_message(&b, SHELL_SHUTDOWN_REPORT);
    buf_u64(&b, r->op);
    buf_u64(&b, r->index);
    buf_u8(&b, (uint8_t)r->stage);
    buf_u8(&b, r->has_client);
    buf_str(&b, r->error);
    send_message(out, &b);
}

bool shutdown_report_read(struct rd *r, struct shutdown_report *report)
{
    uint8_t stage;

    report->op = rd_u64(r);
    report->index = rd_u64(r);
    stage = rd_u8(r);
    report->stage = stage < HOST_STAGES ? (enum host_stage)stage : HOST_UNHEARD;
    report->has_client = rd_u8(r) != 0;
    rd_str(r, report->error, sizeof report->error);
    return rd_done(r) && report->stage != HOST_UNHEARD;
}
