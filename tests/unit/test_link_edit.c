/*
 * Tests adding and removing a corosync network link (knet) in a corosync.conf that an administrator wrote.
 * The edit must preserve the unrelated settings in the file.
 */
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

static void adding_a_link_creates_missing_interface_sections_in_corosync_conf(void **unused)
{
    (void)unused;
    expect(&add, CONF("", "", ""), LINKED(INTERFACE(0) INTERFACE(1)));
}

static void adding_a_corosync_link_preserves_an_existing_links_port_setting(void **unused)
{
    (void)unused;
    expect(&add, CONF("interface {\nknet_pong_count: 1\nmcastport: 6000\n}\n", "", ""),
           LINKED("interface {\nmcastport: 6000\n" TIMERS "}\n" INTERFACE(1)));
}

static void removing_a_link_deletes_its_interface_section_from_corosync_conf(void **unused)
{
    (void)unused;
    expect(&(struct link_edit){.link = 1, .remove = true},
           LINKED("interface {\nmcastport: 6000\nringnumber: 1\n}\n" INTERFACE(0)),
           CONF(INTERFACE(0), "", ""));
}

static void adding_a_link_fails_if_corosync_conf_is_malformed_or_has_an_unknown_node(void **unused)
{
    (void)unused;
    expect(&add, "nodelist {\nnode {\nnodeid: 3\n}\n}\n", NULL);
    expect(&add, "totem {\n", NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(adding_a_link_creates_missing_interface_sections_in_corosync_conf),
        cmocka_unit_test(adding_a_corosync_link_preserves_an_existing_links_port_setting),
        cmocka_unit_test(removing_a_link_deletes_its_interface_section_from_corosync_conf),
        cmocka_unit_test(adding_a_link_fails_if_corosync_conf_is_malformed_or_has_an_unknown_node)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
