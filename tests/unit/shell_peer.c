#include "tests/unit/shell_peer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "journal/internal.h"

void tell_as(struct kit *k, uint32_t from, struct event *e, uint64_t seq)
{
    struct buf one = BUF_INIT, b = BUF_INIT;

    e->origin = e->node = from;
    e->session = 70 + from;
    e->seq = seq;
    event_encode(e, &one);
    buf_u8(&b, SHELL_PROPOSE);
    buf_u8(&b, SHELL_MESSAGE_FORMAT);
    buf_u32(&b, 1);
    buf_blob(&b, one.data, one.len);
    shell_message(k->sh, from, b.data, b.len);
    event_fini(e);
    buf_fini(&one);
    buf_fini(&b);
}

void ask_as(struct kit *k, uint32_t from, enum event_kind kind, uint64_t seq)
{
    struct event e;

    event_init(&e, kind);
    e.flags = EVF_COMPLETE;
    e.num = shell_state(k->sh)->term;
    e.index = shell_state(k->sh)->index;
    if (kind == EV_NODE_UP) {
        event_putf(&e, "name", "node%u", from);
        event_put(&e, "boot", "b2");
        event_putf(&e, "feature_level", "%d", FEATURE_LEVEL);
    }
    tell_as(k, from, &e, seq);
}

void say_as(struct kit *k, uint32_t from, enum event_kind kind, uint64_t seq)
{
    ask_as(k, from, kind, seq);
    kit_pass(k, 50);
}

void member_add(struct kit *k, uint32_t node)
{
    struct journal_event ev = {.type = JOURNAL_EV_MEMBER_ADD, .member = {node}};

    assert_int_equal(driver_feed(&k->sh->driver, &ev, NULL), 0);
    kit_pass(k, 50);
}

const struct node *two_nodes(struct kit *k)
{
    kit_open(k);
    shell_view(k->sh, 3, 3, true, 2);
    member_add(k, 2);
    say_as(k, 2, EV_NODE_UP, 1);
    say_as(k, 2, EV_INVENTORY, 2);
    return state_node(shell_state(k->sh), 2);
}

struct fence_device *add_unverified(struct kit *k)
{
    assert_int_equal(kit_command(k, EV_CMD_FENCE_ADD, "ipmi2", NULL, "agent", "fence_x", "nodes", "2", NULL),
                     0);
    return state_fence(k->sh->replica.st, "ipmi2");
}

void add_device(struct kit *k)
{
    add_unverified(k)->verified = NODE_BIT(2);
}

void node_2_leads(struct kit *k)
{
    struct jmsg m = {.type = JMSG_APPEND, .cluster.lo = 12, .from = 2, .incarnation = 12, .session = 72};
    struct buf b = BUF_INIT;

    m.term = m.held_term = m.held_index = m.append.prev_index = m.append.prev_term = m.append.commit = 1;
    m.append.stamp = k->now;
    jmsg_write(&b, &m);
    shell_message(k->sh, 2, b.data, b.len);
    buf_fini(&b);
}
