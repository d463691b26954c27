/*
 * test_daemon.c - the whole daemon (main.c), on the only node of its cluster and without a corosync: how it
 * begins after it has failed (A15).
 */
#include "common/rc.h"
#include "shell/shell.h"
#include "tests/unit/corosync_double.h"

#include <glib.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static char dir[32];
static bool no_memory; /* the daemon cannot begin */

/* The linker hands these over: the process begins with the tests, and __real_main is the daemon's. */
int __real_main(int argc, char **argv);
int __wrap_main(void);
struct shell *__real_shell_new(const struct shell_config *c, const struct ports *p, struct journal_load *load,
                               struct err *err);
struct shell *__wrap_shell_new(const struct shell_config *c, const struct ports *p, struct journal_load *load,
                               struct err *err);

struct shell *__wrap_shell_new(const struct shell_config *c, const struct ports *p, struct journal_load *load,
                               struct err *err)
{
    if (no_memory) {
        journal_load_fini(load);
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    return __real_shell_new(c, p, load, err);
}

static char *path_of(const char *name)
{
    return g_build_filename(dir, name, NULL);
}

static int setup(void **state)
{
    char *conf, *corosync, *text;
    bool ok;

    (void)state;
    (void)g_strlcpy(dir, "/tmp/test_daemon.XXXXXX", sizeof dir);
    ok = g_mkdtemp(dir) != NULL;
    conf = path_of("conf");
    corosync = path_of("corosync.conf");
    text =
        g_strdup_printf("state_dir = %s/state\nrun_dir = %s/run\nlog_file = %s/log\nagent_dir = %s\n"
                        "libvirt_run_dir = %s\ncorosync_conf = %s\ncrash_limit = 1\ncrash_window_ms = 1000\n",
                        dir, dir, dir, dir, dir, corosync);
    ok = ok && g_file_set_contents(conf, text, -1, NULL) &&
         g_file_set_contents(corosync, "nodelist {\n}\n", -1, NULL);
    g_free(conf);
    g_free(corosync);
    g_free(text);
    return ok ? 0 : -1;
}

static int teardown(void **state)
{
    char *argv[] = {(char[]){"rm"}, (char[]){"-rf"}, dir, NULL};

    (void)state;
    return g_spawn_sync("/", argv, NULL, G_SPAWN_SEARCH_PATH, NULL, NULL, NULL, NULL, NULL, NULL) ? 0 : -1;
}

/* In a network of its own, where nobody else listens for clusterctl. */
static pid_t begin(void)
{
    pid_t pid = fork();

    if (pid == 0) {
        char *argv[] = {(char[]){"clusterd"}, (char[]){"-f"}, (char[]){"-c"}, path_of("conf"), NULL};

        _exit(unshare(CLONE_NEWNET) == 0 ? __real_main(4, argv) : 99);
    }
    return pid;
}

static int status_of(pid_t pid)
{
    int status;

    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

/* Within ten seconds. */
static bool logs(const char *what)
{
    char *path = path_of("log");
    bool found = false;

    for (int i = 0; i < 200 && !found; i++) {
        char *text = NULL;

        found = g_file_get_contents(path, &text, NULL, NULL) && strstr(text, what) != NULL;
        g_free(text);
        (void)usleep(found ? 0 : 50000);
    }
    g_free(path);
    return found;
}

/* Whoever begins again and again only to fail must not do so for ever. Later it takes part in the ring that
 * is there by then, of which nobody tells it once more. */
static void after_failures_it_observes_and_then_takes_part(void **state)
{
    bool observed, leads;
    pid_t pid;

    (void)state;
    no_memory = true;
    assert_int_equal(status_of(begin()), 1);
    no_memory = false;
    pid = begin();
    observed = logs("is in observer mode");
    leads = observed && logs("elected coordinator: node 1");
    assert_int_equal(kill(pid, SIGTERM), 0);
    assert_int_equal(status_of(pid), 0);
    assert_true(observed);
    assert_true(leads);
}

int __wrap_main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(after_failures_it_observes_and_then_takes_part, setup, teardown),
    };

    if (geteuid() != 0) {
        puts("skipped: the daemon must run as root");
        return 77;
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
