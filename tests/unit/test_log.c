/* The daemon's log never waits for its file. A named pipe that nobody reads stands for a hung disk. */
#include "adapters/log.h"
#include "adapters/log_writer.h"

#include <fcntl.h>
#include <glib.h>
#include <glib/gstdio.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define LINE_BYTES 500
#define LINES      (3 * LOG_WRITER_BYTES_MAX / LINE_BYTES)

static char *dir, *log_path, *dump_path;

static int setup(void **state)
{
    (void)state;
    (void)alarm(120); /* a call that waits for the pipe would never return */
    dir = g_dir_make_tmp("test_log.XXXXXX", NULL);
    log_path = g_build_filename(dir, "log", NULL);
    dump_path = g_build_filename(dir, "blackbox", NULL);
    return dir == NULL;
}

static int teardown(void **state)
{
    int rc;

    (void)state;
    (void)g_unlink(log_path);
    (void)g_unlink(dump_path);
    rc = g_rmdir(dir);
    g_free(log_path);
    g_free(dump_path);
    g_free(dir);
    return rc;
}

static void lines_are_appended_with_time_and_level(void **state)
{
    g_autofree char *text = NULL;

    (void)state;
    assert_true(g_file_set_contents(log_path, "old\n", -1, NULL));
    log_open(log_path, false, LOG_INFO);
    log_warning("first");
    log_debug("not wanted");
    log_notice("last");
    log_close();
    assert_true(g_file_get_contents(log_path, &text, NULL, NULL));
    assert_true(g_regex_match_simple("^old\n.*:\\d\\d\\.\\d+ \\[warning\\] first\n.* \\[notice\\] last\n$",
                                     text, 0, 0));
}

static void lines_beyond_the_limit_are_counted(void **state)
{
    g_autofree char *line = g_strnfill(LINE_BYTES, 'x');
    char got[2 * LINE_BYTES];
    unsigned written = 0, missing = 0, n;
    struct log_writer *w;
    FILE *in;
    int fd[2];

    (void)state;
    assert_int_equal(pipe(fd), 0);
    w = log_writer_new(fd[1]);
    for (unsigned i = 0; i < LINES; i++) {
        log_writer_add(w, line);
    }
    in = fdopen(fd[0], "r");
    while (written + missing < LINES && fgets(got, sizeof got, in) != NULL) {
        if (sscanf(got, "%u lines are missing", &n) == 1) {
            missing += n;
        } else {
            written++;
        }
    }
    log_writer_free(w, 60000);
    assert_int_equal(fclose(in), 0);
    assert_int_equal(written + missing, LINES);
    assert_in_range(written, LINES / 4, 2 * LINES / 3);
}

/* The last test, because it leaves the hung threads behind. */
static void a_hung_disk_stops_neither_the_log_nor_the_exit(void **state)
{
    (void)state;
    assert_int_equal(mkfifo(log_path, 0600), 0);
    assert_int_equal(mkfifo(dump_path, 0600), 0);
    assert_true(open(log_path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) >= 0);
    log_open(log_path, false, LOG_INFO);
    for (unsigned i = 0; i < 2000; i++) {
        log_notice("%0500u", i);
    }
    log_dump(dump_path);
    log_dump(dump_path);
    log_close();
}

static void the_blackbox_has_the_lines_of_all_levels(void **state)
{
    g_autofree char *text = NULL;
    gsize len;

    (void)state;
    log_open(log_path, false, LOG_NOTICE);
    log_debug("a detail");
    log_dump(dump_path);
    log_close();
    assert_true(g_file_get_contents(dump_path, &text, &len, NULL));
    assert_non_null(memmem(text, len, "a detail", strlen("a detail")));
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(lines_are_appended_with_time_and_level),
        T(lines_beyond_the_limit_are_counted),
        T(the_blackbox_has_the_lines_of_all_levels),
        T(a_hung_disk_stops_neither_the_log_nor_the_exit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
