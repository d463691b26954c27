/* Tests that every kind of event has a text that an operator can read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "core/core.h"
#include "core/state_edit.h"

/* These are shown as the operator has typed them. Every other kind needs a sentence in describe*.c. */
static const char typed_commands[] =
    " option-set node-drain node-resume node-fence node-confirm-down node-add node-remove node-set node-wake"
    " vm-add vm-remove vm-set vm-start vm-stop vm-reset vm-migrate vm-edit vm-storage vm-hand-over vm-reclaim"
    " vm-backup vm-discard vm-reboot vm-rename volume-add volume-remove volume-drain volume-set volume-accept"
    " fence-add fence-remove fence-test op-cancel op-pause op-resume disarm arm rule-add rule-remove "
    "alert-add"
    " alert-remove alert-test witness-add witness-remove witness-set site-accept site-add site-remove "
    "replica-add"
    " replica-set replica-remove network-add network-remove vlan-add vlan-remove role-add role-remove"
    " token-add token-remove rolling-update drill cluster-shutdown ";

static int make_state(void **state)
{
    struct state *s = state_new();

    s->level = FEATURE_LEVEL;
    for (uint32_t id = 1; id <= 2; id++) {
        s->node[id].id = id;
        text_format(s->node[id].name, sizeof s->node[id].name, "node%u", id);
    }
    *state = s;
    return 0;
}

static int free_state(void **state)
{
    state_free(*state);
    return 0;
}

static void every_kind_is_a_sentence_or_a_typed_command(void **state)
{
    unsigned unreadable = 0;

    for (enum event_kind kind = EV_NONE + 1; kind < EV_COUNT; kind++) {
        const struct event e = {.kind = kind, .node = 1, .id = 1, .num = 1, .subject = "web1"};
        char text[TEXT_SIZE] = "", word[NAME_SIZE], raw[NAME_SIZE];

        text_format(word, sizeof word, " %s ", event_key(kind));
        text_format(raw, sizeof raw, "%s web1", event_key(kind));
        core_describe(*state, &e, text, sizeof text);
        if (strstr(typed_commands, word) == NULL &&
            (strchr(text, ' ') == NULL || strstr(text, raw) == text)) {
            print_error("%s: %s\n", event_key(kind), text);
            unreadable++;
        }
    }
    assert_int_equal(unreadable, 0);
}

static void expect_text(const struct state *s, enum event_kind kind, const char *const *pairs,
                        const char *expected)
{
    char text[TEXT_SIZE];
    struct event e;

    event_init(&e, kind);
    for (; pairs[0] != NULL; pairs += 2) {
        assert_int_equal(event_put(&e, pairs[0], pairs[1]), 0);
    }
    core_describe(s, &e, text, sizeof text);
    event_fini(&e);
    assert_string_equal(text, expected);
}

static void nodes_and_steps_are_named(void **state)
{
    static const char *const plan[] = {"for", "big",     "displace", "0 fill1", "start", "1 big", "for",
                                       "db1", "migrate", "1 web1",   "start",   "2 db1", NULL};
    static const char *const nodes[] = {"nodes", "1,2", NULL};
    struct state *s = *state;

    expect_text(s, EV_CMD_MAKE_ROOM, plan,
                "make room for VM 'big': shut down 'fill1', start 'big' on node 'node1'; "
                "for VM 'db1': migrate 'web1' to node 'node1', start 'db1' on node 'node2'");
    expect_text(s, EV_CMD_DRILL, nodes, "drill nodes=node1,node2");
    s->level = 10; /* the previous release computes the same text for a notice */
    expect_text(s, EV_CMD_DRILL, nodes, "drill nodes=1,2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_kind_is_a_sentence_or_a_typed_command, make_state, free_state),
        cmocka_unit_test_setup_teardown(nodes_and_steps_are_named, make_state, free_state),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
