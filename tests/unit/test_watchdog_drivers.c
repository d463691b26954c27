/*
 * Tests the handling of three Linux watchdog drivers. ipmi_watchdog is trusted only if its configured action
 * resets the host. iTCO_wdt is assumed to need twice its timeout to reset the host. hpwdt's pretimeout is
 * disabled. The tests use /dev/null as the device, and the linker replaces ioctl() and fopen() with mocks.
 * See rules W2 and W6 in docs/dev/rules.md.
 */
#include "adapters/watchdog.h"

#include <errno.h>
#include <linux/watchdog.h>
#include <glib.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "adapters/host.h"

#define TIMEOUT_S 6

static struct conf conf = {.watchdog = "/dev/null", .watchdog_timeout_ms = TIMEOUT_S * 1000};
static char dir[] = "/tmp/test_watchdog_drivers.XXXXXX";
static struct watchdog_info driver;
static char action[32]; /* the module parameter of ipmi_watchdog */
static const char *cpuinfo = "processor\t: 0\nflags\t\t: fpu vme\nbugs\t\t: hypervisor\n";
static atomic_int seconds;
static int pretimeout_s;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker chooses these names */
int __wrap_ioctl(int fd, unsigned long request, void *argument);
gboolean __wrap_g_file_get_contents(const char *path, char **text, gsize *length, GError **error);

int __wrap_ioctl(int fd, unsigned long request, void *argument)
{
    (void)fd;
    if (request == WDIOC_GETSUPPORT) {
        *(struct watchdog_info *)argument = driver;
    } else if (request == WDIOC_SETPRETIMEOUT) {
        pretimeout_s = *(int *)argument;
    } else if (request == WDIOC_SETTIMEOUT) {
        if (strcmp((char *)driver.identity, "iTCO_wdt") == 0 && *(int *)argument * 10 / 6 < 4) {
            errno = EINVAL; /* fewer than four ticks of 0.6 s */
            return -1;
        }
        seconds = *(int *)argument;
    }
    return 0;
}

gboolean __wrap_g_file_get_contents(const char *path, char **text, gsize *length, GError **error)
{
    (void)length;
    (void)error;
    *text = strcmp(path, "/sys/module/ipmi_watchdog/parameters/action") == 0 ? g_strdup(action)
            : strcmp(path, "/proc/cpuinfo") == 0                             ? g_strdup(cpuinfo)
                                                                             : NULL;
    return *text != NULL;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static struct watchdog_device *begin(struct watchdog_port *port)
{
    struct err err = ERR_INIT;
    struct watchdog_device *w = watchdog_open(&conf, "boot-1", &err);

    assert_non_null(w);
    watchdog_init_port_callbacks(w, port);
    return w;
}

static bool is_trusted(struct watchdog_info info, const char *ipmi_action)
{
    struct watchdog_port port;
    struct watchdog_device *w;

    driver = info;
    (void)snprintf(action, sizeof action, "%s\n", ipmi_action);
    w = begin(&port);
    assert_int_equal(port.timeout_ms, TIMEOUT_S * 1000);
    watchdog_close(w);
    return port.trusted;
}

static void the_ipmi_watchdog_is_trusted_only_if_its_action_resets_the_host(void **state)
{
    (void)state;
    assert_true(is_trusted((struct watchdog_info){.identity = "IPMI"}, "reset"));
    assert_true(is_trusted((struct watchdog_info){.identity = "IPMI"}, "power_cycle"));
    assert_false(is_trusted((struct watchdog_info){.identity = "IPMI"}, "none"));
    assert_false(is_trusted((struct watchdog_info){.identity = "without magic close"}, "reset"));
}

static void the_watchdog_of_a_virtual_host_is_not_trusted(void **state)
{
    const char *physical = cpuinfo;

    (void)state;
    cpuinfo = "processor\t: 0\nflags\t\t: fpu hypervisor vme\n";
    assert_false(is_trusted((struct watchdog_info){.identity = "IPMI"}, "reset"));
    cpuinfo = physical;
}

static void wait_for_timeout(int wanted)
{
    for (int i = 0; i < 300 && seconds != wanted; i++) {
        (void)usleep(10000);
    }
    assert_int_equal(seconds, wanted);
}

static void the_itco_watchdog_is_assumed_to_reset_the_host_after_twice_its_timeout(void **state)
{
    struct watchdog_port port;
    struct clock_port clock;
    struct watchdog_device *w;

    (void)state;
    host_clock_port(&clock);
    driver = (struct watchdog_info){.options = WDIOF_SETTIMEOUT | WDIOF_MAGICCLOSE, .identity = "iTCO_wdt"};
    w = begin(&port);
    assert_true(port.trusted);
    assert_int_equal(port.timeout_ms, 2 * TIMEOUT_S * 1000);
    wait_for_timeout(TIMEOUT_S);
    /* From here a crash and its last petting could take four timeouts, more than the lease and the promise.
     */
    port.lease(port.ctx, clock.now_ms(clock.ctx) + 2 * TIMEOUT_S * 1000 - 1, 5000);
    wait_for_timeout(TIMEOUT_S / 2);
    watchdog_close(w);

    w = begin(&port); /* the next daemon does not double it again */
    assert_true(port.held_ms != 0);
    assert_int_equal(port.timeout_ms, 2 * TIMEOUT_S * 1000);
    port.release(port.ctx);
    watchdog_close(w);
}

static void the_hpe_watchdog_does_not_fire_before_its_timeout(void **state)
{
    (void)state;
    pretimeout_s = 9;
    assert_true(is_trusted((struct watchdog_info){.options = WDIOF_PRETIMEOUT | WDIOF_MAGICCLOSE,
                                                  .identity = "HPE iLO2+ HW Watchdog Timer"},
                           ""));
    assert_int_equal(pretimeout_s, 0);
}

static int setup(void **state)
{
    (void)state;
    return mkdtemp(dir) != NULL && snprintf(conf.run_dir, sizeof conf.run_dir, "%s", dir) > 0 ? 0 : -1;
}

static int teardown(void **state)
{
    char path[sizeof dir + 16];

    (void)state;
    (void)snprintf(path, sizeof path, "%s/watchdog", dir);
    (void)unlink(path);
    return rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_ipmi_watchdog_is_trusted_only_if_its_action_resets_the_host),
        cmocka_unit_test(the_watchdog_of_a_virtual_host_is_not_trusted),
        cmocka_unit_test(the_hpe_watchdog_does_not_fire_before_its_timeout),
        cmocka_unit_test(the_itco_watchdog_is_assumed_to_reset_the_host_after_twice_its_timeout),
    };

    return cmocka_run_group_tests_name("watchdog drivers", tests, setup, teardown);
}
