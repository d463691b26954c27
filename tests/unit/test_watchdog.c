/*
 * Tests the code that feeds the watchdog device. Feeding stops when the node's lease expires; the lease is a
 * deadline that contact with the cluster extends. A restarted daemon inherits the deadline of the previous
 * daemon. A FIFO stands in for the device. See rules W1, W3 and W6 in docs/dev/rules.md.
 */
#include "adapters/watchdog.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "adapters/contact_file.h"
#include "adapters/host.h"
#include "common/rc.h"

#define BITES_MS 500

static char dir[] = "/tmp/test_watchdog.XXXXXX";
static struct conf conf;
static struct clock_port os_clock;
static int fifo;

static uint64_t now(void)
{
    return os_clock.now_ms(NULL);
}

/* What it was told within the time in which it is petted at least twice; empty: nothing. */
static const char *heard(void)
{
    static char text[256];
    ssize_t n;

    while (read(fifo, text, sizeof text) > 0) {
    }
    (void)usleep(BITES_MS / 2 * 1000);
    n = read(fifo, text, sizeof text - 1);
    text[n > 0 ? n : 0] = '\0';
    return text;
}

static struct watchdog_device *begin(struct watchdog_port *p, struct err *err)
{
    struct watchdog_device *w;

    *err = (struct err)ERR_INIT;
    *p = (struct watchdog_port){0};
    w = watchdog_open(&conf, "boot-1", err);
    watchdog_init_port_callbacks(w, p);
    return w;
}

static int setup(void **state)
{
    (void)state;
    host_clock_port(&os_clock);
    if (mkdtemp(dir) == NULL) {
        return -1;
    }
    conf.watchdog_timeout_ms = BITES_MS;
    conf.watchdog_trusted = 1;
    (void)snprintf(conf.run_dir, sizeof conf.run_dir, "%s", dir);
    (void)snprintf(conf.watchdog, sizeof conf.watchdog, "%s/dog", dir);
    if (mkfifo(conf.watchdog, 0600) != 0) {
        return -1;
    }
    fifo = open(conf.watchdog, O_RDWR | O_NONBLOCK);
    return fifo < 0 ? -1 : 0;
}

static int teardown(void **state)
{
    char path[300];

    (void)state;
    (void)snprintf(path, sizeof path, "%s/watchdog", dir);
    (void)unlink(path);
    (void)snprintf(path, sizeof path, "%s/dog", dir);
    (void)unlink(path);
    return rmdir(dir);
}

static void the_watchdog_is_fed_only_until_the_nodes_lease_expires(void **state)
{
    struct watchdog_port p;
    struct err err;
    struct watchdog_device *w = begin(&p, &err);

    (void)state;
    assert_non_null(w);
    assert_true(p.trusted && p.held_ms == 0);
    assert_int_equal(heard()[0], '.');
    p.lease(p.ctx, now() + BITES_MS - 1, 5000);
    assert_non_null(strchr(heard(), ','));
    p.lease(p.ctx, now(), 5000);
    assert_string_equal(heard(), "");
    watchdog_close(w);
    w = begin(&p, &err); /* to open it would be to pet it */
    assert_null(w);
    assert_int_equal(err.rc, RC_REFUSED);
    assert_string_equal(heard(), "");
}

/* Closing the device feeds it once more, perhaps after the lease. The reset must still come in time. */
static void the_watchdog_timeout_is_halved_shortly_before_the_nodes_lease_expires(void **state)
{
    (void)state;
    for (uint32_t whole = 2000; whole <= 11000; whole += 1000) {
        for (uint32_t left = 1; left <= 2 * whole;
             left++) { /* it was petted then, and its holder ends at the end of that */
            assert_true(2 * watchdog_wait_ms(whole, left) <= left + whole);
        }
    }
    assert_int_equal(watchdog_wait_ms(10000, UINT64_MAX), 10000);
}

static void a_restarted_daemon_inherits_the_deadline_for_feeding_the_watchdog(void **state)
{
    struct watchdog_port p;
    struct err err;
    struct watchdog_device *w;
    uint64_t until = now() + 60000;
    char path[sizeof conf.watchdog];

    (void)state;
    (void)snprintf(path, sizeof path, "%s/watchdog", dir);
    (void)unlink(path);
    w = begin(&p, &err);
    p.lease(p.ctx, until, 5000);
    watchdog_close(w);
    assert_string_equal(heard(), ""); /* nor was it disarmed */
    conf.watchdog_timeout_ms = 9000;
    w = begin(&p, &err);
    assert_true(p.held_ms == until && p.span_ms == 5000 && p.timeout_ms == BITES_MS && !p.retired);
    watchdog_close(w);
    (void)snprintf(path, sizeof path, "%s", conf.watchdog);
    conf.watchdog[0] = '\0';
    w = begin(&p, &err);
    assert_true(p.retired && !p.trusted);
    assert_int_equal(heard()[0], '.');
    p.release(p.ctx);
    assert_string_equal(heard(), "");
    watchdog_close(w);
    assert_null(begin(&p, &err)); /* nothing is held, and none is named */
    assert_int_equal(err.rc, 0);
    (void)snprintf(conf.watchdog, sizeof conf.watchdog, "%s", path);
    w = begin(&p, &err);
    assert_int_equal(p.timeout_ms, 9000);
    p.release(p.ctx);
    watchdog_close(w);
}

/* S2 */
static void the_time_of_last_cluster_contact_survives_a_daemon_restart_but_not_a_reboot(void **state)
{
    struct contact_file f;
    struct contact_port p;

    (void)state;
    contact_file_init_port(&f, dir, "boot-1", &p);
    assert_int_equal(p.inherited.at_ms, 0);
    p.save(p.ctx, (struct last_contact){123456, 7890});
    p.save(p.ctx, (struct last_contact){234567, 8});
    contact_file_init_port(&f, dir, "boot-1", &p);
    assert_int_equal(p.inherited.at_ms, 234567);
    assert_int_equal(p.inherited.waited_ms, 8);
    contact_file_init_port(&f, dir, "boot-2", &p);
    assert_int_equal(p.inherited.at_ms, 0);
    assert_int_equal(unlink(f.path), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_watchdog_is_fed_only_until_the_nodes_lease_expires),
        cmocka_unit_test(the_watchdog_timeout_is_halved_shortly_before_the_nodes_lease_expires),
        cmocka_unit_test(a_restarted_daemon_inherits_the_deadline_for_feeding_the_watchdog),
        cmocka_unit_test(the_time_of_last_cluster_contact_survives_a_daemon_restart_but_not_a_reboot),
    };

    return cmocka_run_group_tests_name("watchdog", tests, setup, teardown);
}
