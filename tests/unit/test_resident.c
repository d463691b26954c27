/* Tests that probes are forked from a resident agent, and are supervised like any other agent. A copy of this
 * program is that agent. */
#include "adapters/runner/runner.h"
#include "agents/base/resident.h"

#include <errno.h>
#include <glib.h>
#include <glib/gstdio.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define RUNS 40

/* ---- the agent ---- */

static pid_t loaded_by;

static int run_action(int argc, char **argv)
{
    (void)argc;
    if (strcmp(argv[1], "hang") == 0) {
        (void)pause();
    }
    printf("%d %d %d %s\n", (int)loaded_by, getpgrp() == getpid(), (int)getppid(), getenv("OCF_RESKEY_word"));
    (void)fputs("ocf-exit-reason:as asked\n", stderr);
    return 7;
}

/* ---- the tests ---- */

struct fixture {
    char *dir, *agent;
    struct runner *r;
    struct runner_port port;
    struct result {
        bool done;
        struct run_result res;
        int resident, leads_group, parent;
        char word[16];
    } result[RUNS];
};

static void on_done(void *ctx, uint64_t id, const struct run_result *res)
{
    struct result *r = &((struct fixture *)ctx)->result[id];

    r->done = true;
    r->res = *res;
    (void)sscanf(res->output, "%d %d %d %15s", &r->resident, &r->leads_group, &r->parent, r->word);
}

static void install_agent(const struct fixture *f)
{
    g_autofree char *program = NULL;
    gsize len = 0;

    assert_true(g_file_get_contents("/proc/self/exe", &program, &len, NULL));
    assert_true(
        g_file_set_contents_full(f->agent, program, (gssize)len, G_FILE_SET_CONTENTS_CONSISTENT, 0755, NULL));
}

static int setup(void **state)
{
    struct fixture *f = g_new0(struct fixture, 1);

    f->dir = g_dir_make_tmp("test_resident.XXXXXX", NULL);
    f->agent = g_build_filename(f->dir, "VirtualMachine", NULL);
    install_agent(f);
    f->r = runner_new(
        &(struct runner_config){.agent_dir = f->dir, .run_dir = f->dir, .done = on_done, .ctx = f}, NULL);
    runner_port(f->r, &f->port);
    *state = f;
    return 0;
}

/* Also shows that the agent and its spare end with the daemon. */
static int teardown(void **state)
{
    struct fixture *f = *state;
    g_autofree char *locks = g_build_filename(f->dir, "fence", NULL);

    runner_free(f->r);
    (void)alarm(60);
    while (wait(NULL) > 0) {
    }
    (void)alarm(0);
    (void)g_unlink(f->agent);
    assert_int_equal(g_rmdir(locks) + g_rmdir(f->dir), 0);
    g_free(f->agent);
    g_free(f->dir);
    g_free(f);
    return 0;
}

static void start(struct fixture *f, uint64_t id, const char *action, uint32_t timeout_ms)
{
    char key[] = "word", value[16];
    const struct run_spec spec = {.id = id,
                                  .agent = "VirtualMachine",
                                  .action = action,
                                  .is_probe = true,
                                  .timeout_ms = timeout_ms,
                                  .param = &(struct kv){key, value},
                                  .params = 1};

    (void)snprintf(value, sizeof value, "run%u", (unsigned)id);
    assert_int_equal(f->port.run(f->port.ctx, &spec), 0);
}

static const struct result *finish(struct fixture *f, uint64_t id)
{
    while (!f->result[id].done) {
        (void)g_main_context_iteration(NULL, TRUE);
    }
    return &f->result[id];
}

static const struct result *probe(struct fixture *f, uint64_t id)
{
    start(f, id, "look", 60000);
    return finish(f, id);
}

static void all_probes_are_children_of_the_daemon_forked_from_one_agent(void **state)
{
    struct fixture *f = *state;

    for (unsigned id = 0; id < RUNS; id++) {
        start(f, id, "look", 60000);
    }
    for (unsigned id = 0; id < RUNS; id++) {
        const struct result *r = finish(f, id);
        g_autofree char *word = g_strdup_printf("run%u", id);

        assert_int_equal(r->res.code, 7);
        assert_string_equal(r->res.reason, "as asked");
        assert_string_equal(r->word, word);
        assert_int_equal(r->resident, f->result[0].resident);
        assert_int_equal(r->parent, getpid());
        assert_true(r->leads_group);
    }
}

static void a_hung_probe_blocks_no_other_and_ends_at_its_deadline(void **state)
{
    struct fixture *f = *state;
    int resident = probe(f, 0)->resident;

    start(f, 1, "hang", 60000);
    start(f, 2, "hang", 1000);
    assert_int_equal(probe(f, 3)->resident, resident);
    assert_true(finish(f, 2)->res.timed_out);
    assert_false(f->result[1].done);
    f->port.cancel(f->port.ctx, 1);
    assert_non_null(strstr(finish(f, 1)->res.reason, "cancelled"));
    assert_int_equal(probe(f, 4)->resident, resident);
}

static void a_crash_of_the_agent_ends_no_probe_and_fails_none(void **state)
{
    struct fixture *f = *state;
    int resident = probe(f, 0)->resident;

    start(f, 1, "hang", 60000);
    (void)probe(f, 2);
    assert_int_equal(kill(resident, SIGKILL), 0);
    assert_int_equal(probe(f, 3)->res.code, 7); /* possibly by the last spare */
    assert_int_equal(probe(f, 4)->res.code, 7);
    assert_int_not_equal(f->result[4].resident, resident);
    assert_false(f->result[1].done);
    f->port.cancel(f->port.ctx, 1);
    (void)finish(f, 1);
}

static void an_updated_agent_replaces_the_resident_one(void **state)
{
    struct fixture *f = *state;
    int resident = probe(f, 0)->resident;

    install_agent(f);
    assert_int_equal(probe(f, 1)->res.code, 7);
    assert_int_not_equal(f->result[1].resident, resident);
}

static void an_agent_that_cannot_start_fails_its_probes_with_the_reason(void **state)
{
    struct fixture *f = *state;

    assert_true(g_file_set_contents_full(f->agent, "#!/bin/sh\necho libvirt.so is missing >&2; exit 127\n",
                                         -1, G_FILE_SET_CONTENTS_CONSISTENT, 0755, NULL));
    assert_false(probe(f, 0)->res.started);
    assert_non_null(strstr(f->result[0].res.reason, "libvirt.so is missing"));
    assert_int_equal(g_unlink(f->agent), 0);
    assert_non_null(strstr(probe(f, 1)->res.reason, strerror(ENOENT)));
    install_agent(f);
    assert_int_equal(probe(f, 2)->res.code, 7);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(all_probes_are_children_of_the_daemon_forked_from_one_agent, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_hung_probe_blocks_no_other_and_ends_at_its_deadline, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_crash_of_the_agent_ends_no_probe_and_fails_none, setup, teardown),
        cmocka_unit_test_setup_teardown(an_updated_agent_replaces_the_resident_one, setup, teardown),
        cmocka_unit_test_setup_teardown(an_agent_that_cannot_start_fails_its_probes_with_the_reason, setup,
                                        teardown),
    };

    loaded_by = getpid();
    if (argc == 2) {
        return resident_main(run_action, argc, argv);
    }
    return cmocka_run_group_tests_name("resident agent", tests, NULL, NULL);
}
