/*
 * To speed up fencing, the daemon prespawns fence agents, which wait for their parameters on stdin. These
 * tests check that such an agent never fences a node without an order from the daemon, even if the daemon is
 * killed. The risk is that a fence agent defaults to `reboot` when its stdin is closed without any input.
 */
#include "adapters/runner/runner.h"

#include <fcntl.h>
#include <glib.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

/* Says that it is there; notes whatever it is told, be it nothing; ends with what it was told to do. */
#define AGENT_BEGINS "echo $PPID >>$D/began; all=$(cat); echo \"[$all]\" >>$D/told"
#define AGENT        AGENT_BEGINS "; [ \"${all%%\n*}\" = action=off ] && exit 7"

struct fixture {
    char dir[64];
    char *keeper;
    struct runner *r;
    struct runner_port port;
    unsigned dones;
    struct run_result last;
};

static void on_done(void *ctx, uint64_t id, const struct run_result *r)
{
    struct fixture *f = ctx;

    (void)id;
    f->dones++;
    f->last = *r;
    f->last.output = NULL;
}

static void begin(struct fixture *f, uint64_t session)
{
    struct runner_config c = {.agent_dir = f->dir,
                              .fence_dir = f->dir,
                              .run_dir = f->dir,
                              .keeper_program = f->keeper,
                              .session = session,
                              .done = on_done,
                              .ctx = f};

    f->r = runner_new(&c, NULL);
    assert_non_null(f->r);
    runner_port(f->r, &f->port);
}

static void script(const struct fixture *f, const char *name, const char *text)
{
    char *path = g_strdup_printf("%s/%s", f->dir, name);
    char *all = g_strdup_printf("#!/bin/sh\nD=%s\n%s\n", f->dir, text);

    assert_true(g_file_set_contents(path, all, -1, NULL));
    assert_int_equal(chmod(path, 0755), 0);
    g_free(path);
    g_free(all);
}

static int setup(void **state)
{
    struct fixture *f = g_new0(struct fixture, 1);
    char *here = g_get_current_dir();

    (void)signal(SIGPIPE, SIG_IGN);
    f->keeper = g_strdup_printf("%s/agents/fence-keeper", here);
    g_free(here);
    (void)snprintf(f->dir, sizeof f->dir, "/tmp/test_standby.XXXXXX");
    *state = f;
    if (!mkdtemp(f->dir)) {
        return -1;
    }
    script(f, "fence_made_up", AGENT);
    begin(f, 1);
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    char *argv[] = {(char[]){"rm"}, (char[]){"-rf"}, f->dir, NULL};

    runner_free(f->r);
    assert_true(g_spawn_sync("/", argv, NULL, G_SPAWN_SEARCH_PATH, NULL, NULL, NULL, NULL, NULL, NULL));
    g_free(f->keeper);
    g_free(f);
    return 0;
}

/* What stands in this file of the agent's. Owned. */
static char *read_agent_file(const struct fixture *f, const char *name)
{
    char *path = g_strdup_printf("%s/%s", f->dir, name), *text = NULL;

    (void)g_file_get_contents(path, &text, NULL, NULL);
    g_free(path);
    return text ? text : g_strdup("");
}

static bool has(const struct fixture *f, const char *name)
{
    char *path = g_strdup_printf("%s/%s", f->dir, name);
    bool there = access(path, F_OK) == 0;

    g_free(path);
    return there;
}

static unsigned begun(const struct fixture *f)
{
    char *text = read_agent_file(f, "began");
    unsigned n = 0;

    for (const char *at = text; (at = strchr(at, '\n')) != NULL; at++) {
        n++;
    }
    g_free(text);
    return n;
}

/* Neither any that has begun lives any more, nor what it has started: their keepers lead a group each. */
static bool all_gone(const struct fixture *f)
{
    char *text = read_agent_file(f, "began"), **keeper = g_strsplit(text, "\n", -1);
    bool gone = true;

    for (unsigned i = 0; keeper[i] && keeper[i][0]; i++) {
        gone &= kill(-(pid_t)strtol(keeper[i], NULL, 10), 0) < 0;
    }
    g_strfreev(keeper);
    g_free(text);
    return gone;
}

#define WAIT_UNTIL(what)                                                                                     \
    do {                                                                                                     \
        for (unsigned turns = 0; !(what); turns++) {                                                         \
            assert_in_range(turns, 0, 2000);                                                                 \
            (void)g_main_context_iteration(NULL, FALSE);                                                     \
            (void)usleep(5000);                                                                              \
        }                                                                                                    \
    } while (0)

static void prepare(struct fixture *f, unsigned count)
{
    unsigned before = begun(f);

    f->port.prepare(f->port.ctx, "fence_made_up", count);
    WAIT_UNTIL(begun(f) == before + count);
}

static void fence(struct fixture *f, const char *action)
{
    struct kv kv[] = {{(char[]){"ip"}, (char[]){"10.0.0.1"}}, {(char[]){"action"}, (char[]){"on"}}};
    struct run_spec spec = {.id = 1,
                            .fence = true,
                            .agent = "fence_made_up",
                            .action = action,
                            .timeout_ms = 5000,
                            .param = kv,
                            .params = 2};
    unsigned before = f->dones;

    assert_int_equal(f->port.run(f->port.ctx, &spec), 0);
    WAIT_UNTIL(f->dones == before + 1);
    assert_true(f->last.started);
}

static void assert_told(const struct fixture *f, const char *wanted)
{
    char *told = read_agent_file(f, "told");

    assert_string_equal(told, wanted);
    g_free(told);
}

static void fencing_uses_a_prespawned_fence_agent_instead_of_a_new_process(void **state)
{
    struct fixture *f = *state;

    prepare(f, 2);
    f->port.prepare(f->port.ctx, "fence_made_up", 2); /* so many do */
    (void)usleep(100000);
    assert_told(f, "");
    fence(f, "off");
    assert_int_equal(f->last.code, 7); /* its own exit code */
    assert_told(f, "[action=off\nip=10.0.0.1]\n");
    assert_int_equal(begun(f), 2);
    fence(f, "status");
    assert_int_equal(begun(f), 2);
    fence(f, "status"); /* nobody waits any more */
    assert_int_equal(begun(f), 3);
    assert_told(f, "[action=off\nip=10.0.0.1]\n[action=status\nip=10.0.0.1]\n[action=status\nip=10.0.0.1]\n");
}

static void an_unneeded_prespawned_fence_agent_exits_without_fencing(void **state)
{
    struct fixture *f = *state;

    prepare(f, 2);
    f->port.prepare(f->port.ctx, NULL, 0);
    WAIT_UNTIL(all_gone(f));
    assert_told(f, "");
    fence(f, "off");
    assert_int_equal(begun(f), 3);
}

/* The daemon is killed, as in a crash. */
static void prespawned_fence_agents_exit_without_fencing_when_the_daemon_is_killed(void **state)
{
    struct fixture *f = *state;
    int status;
    pid_t pid = fork();

    if (pid == 0) {
        runner_free(f->r);
        begin(f, 77);
        prepare(f, 2);
        (void)raise(SIGKILL);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFSIGNALED(status));
    WAIT_UNTIL(all_gone(f));
    assert_told(f, "");
    assert_false(f->port.fence_orphans(f->port.ctx));
}

static void a_prespawned_fence_agent_exits_without_fencing_when_its_parent_is_killed(void **state)
{
    struct fixture *f = *state;
    char *path = g_strdup_printf("/proc/self/task/%d/children", (int)getpid()), *children = NULL;

    prepare(f, 1);
    assert_true(g_file_get_contents(path, &children, NULL, NULL));
    assert_int_equal(kill((pid_t)strtol(children, NULL, 10), SIGKILL), 0);
    WAIT_UNTIL(all_gone(f));
    assert_told(f, "");
    fence(f, "off");
    assert_int_equal(f->last.code, 7);
    g_free(children);
    g_free(path);
}

static bool lock_is_free(const struct fixture *f)
{
    char *path = g_strdup_printf("%s/fence/%016x.lock", f->dir, 1);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    bool is_free = flock(fd, LOCK_EX | LOCK_NB) == 0;

    assert_true(fd >= 0);
    (void)close(fd);
    g_free(path);
    return is_free;
}

/* N1: an idle agent was started early, and has not received its input. */
static void a_restarted_daemon_waits_for_running_fence_agents_but_not_idle_ones(void **state)
{
    struct fixture *f = *state;
    struct run_spec spec = {
        .id = 1, .fence = true, .agent = "fence_made_up", .action = "off", .timeout_ms = 5000};

    script(f, "fence_made_up", AGENT_BEGINS "; touch $D/acts; sleep 0.5");
    prepare(f, 1);
    assert_true(lock_is_free(f));
    assert_int_equal(f->port.run(f->port.ctx, &spec), 0);
    WAIT_UNTIL(has(f, "acts"));
    runner_free(f->r); /* its daemon ends; the agent goes on */
    begin(f, 2);
    assert_true(f->port.fence_orphans(f->port.ctx));
    WAIT_UNTIL(!f->port.fence_orphans(f->port.ctx));
}

/* A daemon can die while it writes the input. */
static void truncated_parameters_are_never_passed_to_a_prespawned_fence_agent(void **state)
{
    static const char *const given[] = {"", "action=off\n", "action=off\nip=10.0.0.1\n"};
    struct fixture *f = *state;
    char *agent = g_strdup_printf("%s/fence_made_up", f->dir), *argv[] = {f->keeper, agent, NULL};

    for (unsigned i = 0; i <= 3; i++) {
        const char *text = given[MIN(i, 2)];
        int in, status;
        GPid pid;

        assert_true(g_spawn_async_with_pipes("/", argv, NULL, G_SPAWN_DO_NOT_REAP_CHILD, NULL, NULL, &pid,
                                             &in, NULL, NULL, NULL));
        WAIT_UNTIL(begun(f) == i + 1);
        assert_int_equal(write(in, text, strlen(text) + (i == 3)), strlen(text) + (i == 3));
        (void)close(in);
        assert_int_equal(waitpid(pid, &status, 0), pid);
        WAIT_UNTIL(all_gone(f));
        assert_told(f, i < 3 ? "" : "[action=off\nip=10.0.0.1]\n");
    }
    g_free(agent);
}

/* Ended, and not reaped: its keeper does that when it has something to hand on. */
static bool has_ended(const struct fixture *f)
{
    char *pid = read_agent_file(f, "pid"), *path = g_strdup_printf("/proc/%d/stat", atoi(pid)), *stat = NULL;
    bool ended = g_file_get_contents(path, &stat, NULL, NULL) && strstr(stat, ") Z ") != NULL;

    g_free(stat);
    g_free(path);
    g_free(pid);
    return ended;
}

static void fencing_starts_a_new_agent_process_if_the_prespawned_one_has_exited(void **state)
{
    struct fixture *f = *state;

    script(f, "fence_made_up",
           "[ -e $D/began ] || { echo $$ >$D/pid; echo $PPID >>$D/began; exit 1; }\n" AGENT);
    prepare(f, 1);
    WAIT_UNTIL(has_ended(f));
    fence(f, "off");
    assert_int_equal(f->last.code, 7);
    assert_told(f, "[action=off\nip=10.0.0.1]\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(fencing_uses_a_prespawned_fence_agent_instead_of_a_new_process, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_unneeded_prespawned_fence_agent_exits_without_fencing, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(
            prespawned_fence_agents_exit_without_fencing_when_the_daemon_is_killed, setup, teardown),
        cmocka_unit_test_setup_teardown(
            a_prespawned_fence_agent_exits_without_fencing_when_its_parent_is_killed, setup, teardown),
        cmocka_unit_test_setup_teardown(a_restarted_daemon_waits_for_running_fence_agents_but_not_idle_ones,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(truncated_parameters_are_never_passed_to_a_prespawned_fence_agent,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(fencing_starts_a_new_agent_process_if_the_prespawned_one_has_exited,
                                        setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
