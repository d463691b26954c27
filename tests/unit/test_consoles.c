/*
 * Tests the sockets that give users access to a VM's console. Each socket is opened for one user, and serves
 * a single connection from that user. The tests use clusterd's real `console` helper program and libvirt's
 * test driver.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <glib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "adapters/consoles.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/consoles.h"

#define DOMAIN(devices) "<domain><devices>" devices "</devices></domain>"

static struct consoles *consoles;
static struct console_port port;

static int set_up(void **state)
{
    g_autofree char *here = g_get_current_dir();

    *state = g_strdup_printf("%s/agents/console/console", here);
    consoles = consoles_new(*state, "test:///default", 0);
    consoles_init_port(consoles, &port);
    return 0;
}

/* No program may outlive the adapter. */
static int tear_down(void **state)
{
    int status;

    consoles_free(consoles);
    while (wait(&status) > 0) {
        assert_false(WIFEXITED(status) && WEXITSTATUS(status) == rc_exit_status(RC_TIMED_OUT));
    }
    g_free(*state);
    return 0;
}

static int open_for(uid_t uid, char name[CONSOLE_SOCKET_SIZE])
{
    const struct console_order order = {
        .request = {.vm = "web1", .uuid = "0b7f2c1e-5a3d-4c8e-9f10-2a6b8d4e7c31", .by = "alice@node1"},
        .uid = uid,
        .node = "node1",
        .addresses = ""};

    return port.open(port.ctx, &order, name, NULL);
}

/* Returns the length of the reply, or -1 if nothing listens. */
static ssize_t fetch_reply(const char *name, char line[CONSOLE_LINE_SIZE])
{
    AUTO_CLOSE int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_un a = {.sun_family = AF_UNIX};

    memset(line, 0, CONSOLE_LINE_SIZE);
    memcpy(a.sun_path + 1, name, strlen(name));
    if (connect(fd, (struct sockaddr *)&a, (socklen_t)(sizeof a.sun_family + 1 + strlen(name))) != 0) {
        return -1;
    }
    return recv(fd, line, CONSOLE_LINE_SIZE - 1, MSG_WAITALL);
}

static void a_vm_console_socket_accepts_only_one_connection(void **state)
{
    char name[CONSOLE_SOCKET_SIZE], line[CONSOLE_LINE_SIZE];
    struct err e = ERR_INIT;

    (void)state;
    assert_int_equal(open_for(geteuid(), name), RC_OK);
    assert_true(fetch_reply(name, line) > 0);
    assert_int_equal(console_parse_reply(line, &e), RC_BUSY); /* the test driver has no such VM */
    assert_int_equal(fetch_reply(name, line), -1);
}

static void a_console_socket_rejects_another_user_and_stays_open(void **state)
{
    char name[CONSOLE_SOCKET_SIZE], line[CONSOLE_LINE_SIZE];

    (void)state;
    assert_int_equal(open_for(geteuid() + 1, name), RC_OK);
    assert_int_equal(fetch_reply(name, line), 0);
    assert_int_equal(fetch_reply(name, line), 0);
}

static void one_user_reaching_the_console_limit_does_not_block_other_users(void **state)
{
    char name[CONSOLE_SOCKET_SIZE];

    (void)state;
    for (unsigned i = 0; i < CONSOLES_PER_USER; i++) {
        assert_int_equal(open_for(1000, name), RC_OK);
    }
    assert_int_equal(open_for(1000, name), RC_REFUSED);
    assert_int_equal(open_for(1001, name), RC_OK);
    assert_int_equal(open_for(0, name), RC_OK);
}

static void vnc_displays_and_serial_consoles_are_detected_in_the_domain_xml(void **state)
{
    (void)state;
    assert_int_equal(domain_find_consoles(DOMAIN("<graphics type='spice'/>")).vnc_display, -1);
    assert_int_equal(
        domain_find_consoles(DOMAIN("<graphics type='spice'/> <video/> <graphics type='vnc'/>")).vnc_display,
        1);
    assert_false(domain_find_consoles(DOMAIN("<serial type='file'/>")).has_serial);
    assert_false(domain_find_consoles("<domain/>").has_serial);
    assert_true(domain_find_consoles(DOMAIN("<serial/>")).has_serial);
    assert_true(domain_find_consoles(DOMAIN("<console type='pty'/>")).has_serial);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_vm_console_socket_accepts_only_one_connection, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_console_socket_rejects_another_user_and_stays_open, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(one_user_reaching_the_console_limit_does_not_block_other_users,
                                        set_up, tear_down),
        cmocka_unit_test(vnc_displays_and_serial_consoles_are_detected_in_the_domain_xml),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
