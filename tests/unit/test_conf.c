/*
 * test_conf.c - the local settings: what is wrong is named with its place and a way out.
 */
#include "adapters/conf.h"
#include "common/rc.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include <cmocka.h>
#include <glib.h>

static int load(const char *text, size_t len, struct conf *c, struct err *err)
{
    char path[] = "/tmp/test_conf.XXXXXX";
    int fd = mkstemp(path), rc;

    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, len), (ssize_t)len);
    (void)close(fd);
    *err = (struct err)ERR_INIT;
    rc = conf_load(c, path, 0, err);
    (void)unlink(path);
    return rc;
}

static void refused(const char *text, const char *line, const char *what)
{
    struct conf c;
    struct err err;

    assert_int_equal(load(text, strlen(text), &c, &err), RC_BAD_INPUT);
    if (!strstr(err.msg, line) || !strstr(err.msg, what)) {
        fail_msg("'%s' says neither '%s' nor '%s'", err.msg, line, what);
    }
}

static void defaults_hold(void **state)
{
    struct conf c;
    struct err err = ERR_INIT;

    (void)state;
    assert_int_equal(conf_load(&c, "/tmp/no-such-file", 1, &err), 0);
    assert_int_equal(conf_log_priority(&c), LOG_INFO);
    assert_string_equal(c.hypervisor, "qemu:///system");
    assert_int_equal(c.election_ms, 0);
    assert_true(c.memory_mib > 0);
    assert_int_equal(conf_load(&c, "/tmp/no-such-file", 0, &err), RC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "/tmp/no-such-file"));
}

static void put_pool(const char *pools, const char *name, const char *pages, const char *surplus)
{
    g_autofree char *pool = g_build_filename(pools, name, NULL);
    g_autofree char *pages_file = g_build_filename(pool, "nr_hugepages", NULL);
    g_autofree char *surplus_file = g_build_filename(pool, "surplus_hugepages", NULL);

    assert_int_equal(g_mkdir_with_parents(pool, 0700), 0);
    assert_true(g_file_set_contents(pages_file, pages, -1, NULL));
    assert_true(g_file_set_contents(surplus_file, surplus, -1, NULL));
}

static void reserved_huge_pages_are_not_for_ordinary_vms(void **state)
{
    g_autofree char *pools = g_dir_make_tmp(NULL, NULL);
    g_autofree char *remove = g_strdup_printf("rm -r %s", pools);
    struct conf c;

    (void)state;
    conf_default_memory(&c, 65536, pools);
    assert_int_equal(c.memory_mib, 57344);
    assert_int_equal(c.hugepages_mib, 0);

    put_pool(pools, "hugepages-1048576kB", "56\n", "0\n");
    put_pool(pools, "hugepages-2048kB", "1524\n", "500\n");
    conf_default_memory(&c, 65536, pools);
    assert_int_equal(c.memory_mib, 57344);
    assert_int_equal(c.memory_mib - c.hugepages_mib, 4096); /* 6 GiB are left, and the host keeps 2 GiB */
    assert_true(g_spawn_command_line_sync(remove, NULL, NULL, NULL, NULL));
}

static void settings_are_taken(void **state)
{
    static const char text[] = "# a comment\n\n  memory_mib=4096   # why\nlog_level = debug\n"
                               "state_dir=/a b/c\nelection_ms = 0\nheartbeat_ms = 10";
    struct conf c;
    struct err err;

    (void)state;
    assert_int_equal(load(text, sizeof text - 1, &c, &err), 0);
    assert_int_equal(c.memory_mib, 4096);
    assert_int_equal(conf_log_priority(&c), LOG_DEBUG);
    assert_string_equal(c.state_dir, "/a b/c");
    assert_int_equal(c.heartbeat_ms, 10);
}

static void mistakes_are_named(void **state)
{
    char text[2100];

    (void)state;
    refused("memory_mib = 4096\nfoo = 1\n", "line 2", "valid keys are state_dir");
    refused("memory_mib 4096\n", "line 1", "key = value");
    refused("memory_mib = many\n", "line 1", "from 64 to");
    refused("memory_mib = 1\n", "line 1", "from 64 to");
    refused("memory_mib = -5\n", "line 1", "from 64 to");
    refused("memory_mib = 99999999999999999999\n", "line 1", "from 64 to");
    refused("log_level = loud\n", "line 1", "error, warning");
    refused("run_dir = run\n", "line 1", "absolute");
    refused("heartbeat_ms = 200\n", "heartbeat_ms (200)", "election_ms (400)");
    refused("heartbeat_ms = 100\nelection_ms = 200\n", "heartbeat_ms (100)", "election_ms (200)");
    memset(text, 'x', sizeof text);
    text[0] = '\n';
    text[sizeof text - 1] = '\0';
    refused(text, "line 2", "key = value");
    (void)snprintf(text, sizeof text, "hypervisor = %0300d\n", 1);
    refused(text, "line 1", "longer than");
}

#define FORM(text)                                                                                           \
    {                                                                                                        \
        text, sizeof text - 1                                                                                \
    }

static void editor_forms_are_read(void **state)
{
    static const struct {
        const char *text;
        size_t len;
    } forms[] = {
        FORM("\xef\xbb\xbf# settings\r\nlog_level = debug\r\nlog_file = /a b\r\n"),
        FORM("\xef\xbb\xbflog_level = debug\nlog_file = /a b"),
        FORM("log_level = \"debug\" ; why\nlog_file = '/a b'# it's here\n"),
        FORM("; why\n\tLog-Level\t=\tDEBUG#why\nLOG_FILE=/a b# why = \"x\n"),
        FORM("# B\xfcro\x85\x1b\nlog_level = 'debug' ; \x93x\x94\nlog_file = /a b "
             "#\xc2\xa0\xe2\x80\x9c\xff\n"),
        FORM("log_level = debug\nlog_file = /a b\nlog_level = debug\n"),
    };
    struct conf c;
    struct err err;

    (void)state;
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        if (load(forms[i].text, forms[i].len, &c, &err) != 0) {
            fail_msg("form %zu: %s", i, err.msg);
        }
        assert_int_equal(conf_log_priority(&c), LOG_DEBUG);
        assert_string_equal(c.log_file, "/a b");
        assert_int_equal(c.warnings, 0);
    }
}

/* UTF-16 and UTF-32, in both byte orders, with and without a byte order mark. */
static void wide_encodings_are_refused(void **state)
{
    static const char text[] = "\ufeff# a\r\nwatchdog = /dev/watchdog\r\n";
    static const char *const encodings[] = {"UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"};
    struct conf c;
    struct err err;

    (void)state;
    for (size_t i = 0; i < 2 * G_N_ELEMENTS(encodings); i++) {
        size_t len = 0;
        g_autofree char *wide =
            g_convert(i % 2 == 0 ? text : strchr(text, '#'), -1, encodings[i / 2], "UTF-8", NULL, &len, NULL);

        assert_int_equal(load(wide, len, &c, &err), RC_BAD_INPUT);
        assert_non_null(
            strstr(err.msg, "line 1: the line contains a NUL byte, so the file is UTF-16, UTF-32"));
        assert_non_null(strstr(err.hint, "UTF-8"));
    }
}

static void misleading_characters_are_refused(void **state)
{
    (void)state;
    refused("\n# a\rwatchdog = /dev/watchdog\r", "line 2", "line ending U+000D");
    refused("# a\xc2\x85watchdog = /dev/watchdog\n", "line 1", "line ending U+0085");
    refused("; a\u2028watchdog = /dev/watchdog\n", "line 1", "line ending U+2028");
    refused("run_dir = /b\xfcro\n", "line 1", "not valid UTF-8");
    refused("run_dir = '/a#\xfc'\n", "line 1", "not valid UTF-8");
    refused("log_file = \u201c/a\u201d\n", "line 1", "column 12 has the typographic quote U+201C");
    refused("log_file = \"/a\u201d # 5\"\n", "line 1", "typographic quote U+201D");
    refused("log_file = `/a`\n", "line 1", "typographic quote U+0060");
    refused("watchdog = /dev/watchdog\u00a0\n", "line 1", "column 25 has the invisible character U+00A0");
    refused("log\u200b_file = /a\n", "line 1", "column 4 has the invisible character U+200B");
    refused("\n\ufefflog_file = /a\n", "line 2", "invisible character U+FEFF");
}

static void values_are_kept(void **state)
{
    char text[4000];
    struct conf c;
    struct err err;

    (void)state;
    (void)snprintf(text, sizeof text,
                   "#%03000d\nmigration_uri = \"qemu+tcp://%%s/system\"\nlog_file = '/a#b'\nwatchdog = \"\"\n"
                   "hypervisor = qemu:///system?a=1;b=2\nstate_dir = /Bob's/voil\xc3\xa0\n",
                   0);
    assert_int_equal(load(text, strlen(text), &c, &err), 0);
    assert_string_equal(c.migration_uri, "qemu+tcp://%s/system");
    assert_string_equal(c.log_file, "/a#b");
    assert_string_equal(c.watchdog, "");
    assert_string_equal(c.hypervisor, "qemu:///system?a=1;b=2");
    assert_string_equal(c.state_dir, "/Bob's/voil\xc3\xa0");
}

/* Released versions accept both forms, so an upgrade must not stop the daemon or move its journal. */
static void ambiguous_lines_are_reported(void **state)
{
    static const char text[] = "state_dir = /srv/a#1\nmemory_mib = 100\nmemory_mib = 200\n";
    struct conf c;
    struct err err;

    (void)state;
    assert_int_equal(load(text, sizeof text - 1, &c, &err), 0);
    assert_string_equal(c.state_dir, "/srv/a");
    assert_int_equal(c.memory_mib, 200);
    assert_int_equal(c.warnings, 2);
    assert_non_null(strstr(c.warning[0], "line 1: '#' begins a comment"));
    assert_non_null(strstr(c.warning[1], "line 3: 'memory_mib' is set again, so its value in line 2"));
}

static void foreign_syntax_is_refused(void **state)
{
    static const char nul[] = "# a\r\nwatchdog = /dev/watch\0dog";
    struct conf c;
    struct err err;

    (void)state;
    refused("\n[node2]\nmemory_mib = 100\n", "line 2", "section header");
    refused("log_file = \"/a\n", "line 1", "no closing quote");
    refused("log_file = /a\"\n", "line 1", "no opening quote");
    refused("log_file = \"/a\" b\n", "line 1", "after the closing quote");
    refused("log_file = /a ; why\n", "line 1", "comment");
    refused("log_file = /a // why\n", "line 1", "comment");
    refused("watchdog = /dev/watchdog;\n", "line 1", "trailing");
    refused("watchdog = /dev/watchdog crash_limit = 3\n", "line 1", "own line");
    refused("log_file == /a\n", "line 1", "another '='");
    assert_int_equal(load(nul, sizeof nul - 1, &c, &err), RC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "line 2: the line contains a NUL byte"));
}

static void a_dangling_link_is_an_error(void **state)
{
    char path[64];
    struct conf c;
    struct err err = ERR_INIT;
    int rc;

    (void)state;
    (void)snprintf(path, sizeof path, "/tmp/test_conf.link.%d", (int)getpid());
    assert_int_equal(symlink("no-such-file", path), 0);
    rc = conf_load(&c, path, 1, &err);
    (void)unlink(path);
    assert_int_equal(rc, RC_BAD_INPUT);
}

/* What the shutdown script and `clusterctl validate` read. */
static void valid_settings_are_printed(void **state)
{
    static const char text[] = "typo\r\nRun-Dir = '/run/c' # why\r\nmemory_mib = 0100\r\n";
    char out[100] = "";
    FILE *f = fmemopen(out, sizeof out, "w");
    struct conf c;
    struct err err;

    (void)state;
    assert_int_equal(load(text, sizeof text - 1, &c, &err), RC_BAD_INPUT);
    conf_print(&c, f);
    (void)fclose(f);
    assert_string_equal(out, "run_dir=/run/c\nmemory_mib=100\n");
}

static void garbage_is_no_setting(void **state)
{
    char text[5000];
    struct conf c;
    struct err err;

    (void)state;
    srand(1);
    for (int i = 0; i < 300; i++) {
        for (size_t n = 0; n < sizeof text; n++) {
            text[n] = (char)rand();
        }
        assert_int_equal(load(text, sizeof text, &c, &err), RC_BAD_INPUT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(defaults_hold),
        cmocka_unit_test(reserved_huge_pages_are_not_for_ordinary_vms),
        cmocka_unit_test(settings_are_taken),
        cmocka_unit_test(mistakes_are_named),
        cmocka_unit_test(editor_forms_are_read),
        cmocka_unit_test(wide_encodings_are_refused),
        cmocka_unit_test(misleading_characters_are_refused),
        cmocka_unit_test(values_are_kept),
        cmocka_unit_test(ambiguous_lines_are_reported),
        cmocka_unit_test(foreign_syntax_is_refused),
        cmocka_unit_test(a_dangling_link_is_an_error),
        cmocka_unit_test(valid_settings_are_printed),
        cmocka_unit_test(garbage_is_no_setting),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
