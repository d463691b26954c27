/* Not in shell_kit.c, which the fuzzers have as well: it asserts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "tests/unit/shell_kit.h"

void kit_add_vm(struct kit *k)
{
    kit_open(k);
    assert_int_equal(kit_command(k, EV_CMD_VOLUME_ADD, "v", NULL, "type", "directory", "source", "/s", NULL),
                     0);
    assert_string_equal(event_get(&kit_find(k, "start")->param, "source"), "/s");
    assert_null(event_get(&kit_find(k, "start")->param, "known"));
    kit_end(k, kit_find(k, "start"), 0, "size_bytes: 10\nfree_bytes: 5\nsomething: else\n");
    assert_int_equal(state_volume(shell_state(k->sh), "v")->free_bytes, 5);
    assert_int_equal(kit_command(k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64",
                                 "disk", "/var/lib/clusterd/volumes/v/d.img", "start", "1", NULL),
                     0);
    assert_int_not_equal(k->answer_op, 0);
    kit_end(k, kit_find(k, "inventory"), 0, NOTHING); /* C1: does it run here already? */
}

void kit_run_vm(struct kit *k)
{
    kit_add_vm(k);
    kit_end(k, kit_find(k, "start"), 0, "state: running\n");
}

struct vm *kit_web(const struct kit *k)
{
    return state_vm(k->sh->replica.st, "web");
}

struct kit_run *kit_begin_inventory(struct kit *k)
{
    shell_look(k->sh);
    kit_pass(k, 1200);
    return kit_find(k, "inventory");
}

void kit_take_inventory(struct kit *k, const char *text)
{
    kit_end(k, kit_begin_inventory(k), 0, text);
}

struct kit_run *kit_stop_web(struct kit *k, unsigned flags, const char *action)
{
    struct event e;

    event_init(&e, EV_CMD_VM_STOP);
    snprintf(e.subject, sizeof e.subject, "web");
    e.flags = flags;
    shell_command(k->sh, 1, &e);
    kit_pass(k, 100);
    assert_int_equal(k->answer_rc, 0);
    return kit_find(k, action);
}

void kit_add_node(struct kit *k)
{
    struct event e;

    event_init(&e, EV_CMD_NODE_ADD);
    snprintf(e.subject, sizeof e.subject, "other");
    e.node = 2;
    event_put(&e, "address", "10.0.0.2");
    shell_command(k->sh, 1, &e);
    kit_pass(k, 100);
    assert_int_equal(k->answer_rc, 0);
}
