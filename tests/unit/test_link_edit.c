/* Adding or removing a link in a handwritten corosync.conf preserves its other settings. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "common/rc.h"
#include "host/link_edit.h"

#define TIMERS       "    knet_ping_interval: 200\n    knet_ping_timeout: 400\n    knet_pong_count: 45\n"
#define INTERFACE(n) "  interface {\n    linknumber: " #n "\n" TIMERS "  }\n"
#define CONF(totem, seventh, second)                                                                         \
    "totem {\n\ttoken: 1000\n" totem                                                                         \
    "}\nnodelist {\n\tnode {\n\t\t# ring1_addr: old\n\t\tnodeid: 7\n" seventh                                \
    "\t}\n\tnode {\n\t\tnodeid: 2\n" second "\t}\n}\n"
#define LINKED(totem) CONF(totem, "    ring1_addr: fd00::7\n", "    ring1_addr: fd00::2\n")

static const struct link_edit add = {.link = 1,
                                     .address = {[2] = "fd00::2", [7] = "fd00::7"},
                                     .timed_links = 3,
                                     .ping_interval = 200,
                                     .ping_timeout = 400,
                                     .pong_count = 45};

static void expect(const struct link_edit *edit, const char *text, const char *expected)
{
    struct err err = ERR_INIT;
    struct buf out = BUF_INIT;

    assert_int_equal(link_edit_apply(edit, text, &out, &err), expected != NULL ? RC_OK : RC_BAD_INPUT);
    buf_u8(&out, 0);
    if (expected != NULL) {
        assert_string_equal((const char *)out.data, expected);
    }
    buf_fini(&out);
}

static void missing_sections_are_added(void **unused)
{
    (void)unused;
    expect(&add, CONF("", "", ""), LINKED(INTERFACE(0) INTERFACE(1)));
}

static void other_settings_of_a_link_stay(void **unused)
{
    (void)unused;
    expect(&add, CONF("interface {\nknet_pong_count: 1\nmcastport: 6000\n}\n", "", ""),
           LINKED("interface {\nmcastport: 6000\n" TIMERS "}\n" INTERFACE(1)));
}

static void a_removed_link_loses_its_section(void **unused)
{
    (void)unused;
    expect(&(struct link_edit){.link = 1, .remove = true},
           LINKED("interface {\nmcastport: 6000\nringnumber: 1\n}\n" INTERFACE(0)),
           CONF(INTERFACE(0), "", ""));
}

static void an_unknown_node_or_a_broken_file_is_refused(void **unused)
{
    (void)unused;
    expect(&add, "nodelist {\nnode {\nnodeid: 3\n}\n}\n", NULL);
    expect(&add, "totem {\n", NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(missing_sections_are_added),
                                       cmocka_unit_test(other_settings_of_a_link_stay),
                                       cmocka_unit_test(a_removed_link_loses_its_section),
                                       cmocka_unit_test(an_unknown_node_or_a_broken_file_is_refused)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
