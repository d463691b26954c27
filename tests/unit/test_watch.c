/*
 * test_watch.c - changes in libvirt's run directory are seen soon, once for many, and through the folder's
 * own end.
 */
#include "adapters/watch.h"

#include <glib.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static unsigned looks;
static struct vm_change last; /* without its name */

static void on_look(void *ctx, const struct vm_change *change)
{
    (void)ctx;
    looks++;
    last = change != NULL ? *change : (struct vm_change){};
    last.name = NULL;
}

static gboolean nothing(gpointer ctx)
{
    (void)ctx;
    return G_SOURCE_CONTINUE;
}

/* Runs the loop until there were n looks, at most ms. Returns the time that it took. */
static int wait_for(unsigned n, int ms)
{
    gint64 begin = g_get_monotonic_time();
    guint tick = g_timeout_add(5, nothing, NULL);

    while (looks < n && g_get_monotonic_time() - begin < ms * 1000) {
        (void)g_main_context_iteration(NULL, TRUE);
    }
    (void)g_source_remove(tick);
    return (int)((g_get_monotonic_time() - begin) / 1000);
}

static void write_file(const char *dir, const char *name)
{
    char *path = g_strdup_printf("%s/%s", dir, name);

    assert_true(g_file_set_contents(path, "x", 1, NULL)); /* by rename, as libvirt does */
    g_free(path);
}

static void remove_file(const char *dir, const char *name)
{
    char *path = g_strdup_printf("%s/%s", dir, name);

    assert_int_equal(unlink(path), 0);
    g_free(path);
}

static void changes_are_seen(void **state)
{
    char dir[] = "/tmp/test_watch.XXXXXX";
    struct watch *w;

    (void)state;
    assert_non_null(mkdtemp(dir));
    write_file(dir, "web1.xml");
    looks = 0;
    w = watch_new(dir, on_look, NULL);
    assert_in_range(wait_for(1, 2000), 0, 1000); /* what happened before the watch began */
    remove_file(dir, "web1.xml");
    assert_in_range(wait_for(2, 2000), 20, 1000);
    for (int i = 0; i < 50; i++) {
        write_file(dir, "web2.xml");
        write_file(dir, "web3.xml");
    }
    (void)wait_for(3, 2000);
    (void)wait_for(99, 300);
    assert_in_range(looks, 3, 5); /* a hundred changes, few looks */
    looks = 0;
    (void)wait_for(1, 400);
    assert_int_equal(looks, 0); /* at rest: nothing */
    /* libvirt's package is removed and installed again. */
    remove_file(dir, "web2.xml");
    remove_file(dir, "web3.xml");
    assert_int_equal(rmdir(dir), 0);
    (void)wait_for(1, 1000);
    assert_int_equal(mkdir(dir, 0700), 0);
    looks = 0;
    (void)wait_for(1, 6000);
    looks = 0;
    write_file(dir, "web4.xml");
    assert_in_range(wait_for(1, 2000), 20, 1000);
    watch_free(w);
    remove_file(dir, "web4.xml");
    assert_int_equal(rmdir(dir), 0);
}

static void rewrite_domain(const char *dir, const char *state, const char *job, const char *devices)
{
    g_autofree char *path = g_build_filename(dir, "web1.xml", NULL), *next = g_strconcat(path, ".new", NULL);
    FILE *file = fopen(next, "w");

    fprintf(file, "<domstatus state='%s'>%s\n  <domain id='1'>%s</domain>\n</domstatus>\n", state, job,
            devices);
    assert_int_equal(fclose(file) + rename(next, path), 0);
}

static void rewrite_status(const char *dir, const char *state, const char *job)
{
    rewrite_domain(dir, state, job, "");
}

static void expect_change(bool definition, bool disks)
{
    looks = 0;
    (void)wait_for(1, 5000);
    assert_int_equal(looks, 1);
    assert_int_equal(last.definition, definition);
    assert_int_equal(last.disks, disks);
}

static void the_phases_of_a_migration_are_told_from_a_disk_switch(void **state)
{
    static const char in[] = "<job async='migration in'/>",
                      out[] = "<job async='migration out'><disk dev='vda'/></job>";
    static const char base[] = "<disk type='file'>base</disk>", top[] = "<disk type='file'>top</disk>";
    char dir[] = "/tmp/test_watch.XXXXXX";
    struct watch *w;

    (void)state;
    assert_non_null(mkdtemp(dir));
    w = watch_new(dir, on_look, NULL);
    (void)wait_for(looks + 1, 5000);
    rewrite_domain(dir, "paused", in, base);
    expect_change(false, false);
    rewrite_domain(dir, "running", "", base);
    expect_change(false, false);
    rewrite_domain(dir, "running", out, base);
    expect_change(false, false);
    rewrite_domain(dir, "running", out, top);
    expect_change(true, true);
    rewrite_domain(dir, "paused", out, top);
    expect_change(false, false);
    remove_file(dir, "web1.xml");
    expect_change(false, false);
    assert_true(last.is_gone);
    rewrite_domain(dir, "paused", "", base); /* started by hand, from the image that it has left */
    expect_change(false, true);
    rewrite_domain(dir, "running", "", base);
    expect_change(false, true);
    watch_free(w);
    remove_file(dir, "web1.xml");
    assert_int_equal(rmdir(dir), 0);
}

static void a_qmp_command_is_not_a_change(void **state)
{
    char dir[] = "/tmp/test_watch.XXXXXX";
    struct watch *w;

    (void)state;
    assert_non_null(mkdtemp(dir));
    w = watch_new(dir, on_look, NULL);
    rewrite_status(dir, "running", "");
    (void)wait_for(looks + 99, 300);
    looks = 0;
    rewrite_status(dir, "running", "\n  <job type='modify' async='none'/>");
    (void)wait_for(1, 200);
    rewrite_status(dir, "running", "");
    (void)wait_for(1, 200);
    assert_int_equal(looks, 0);
    rewrite_status(dir, "running", "\n  <job type='none' async='migration out'/>");
    (void)wait_for(1, 2000);
    rewrite_status(dir, "paused", "");
    (void)wait_for(2, 2000);
    assert_int_equal(looks, 2);
    watch_free(w);
    remove_file(dir, "web1.xml");
    assert_int_equal(rmdir(dir), 0);
}

/* libvirt keeps a VM's snapshots in SNAPSHOTS/VM/, which comes with the first one. */
static void folders_below_are_seen(void **state)
{
    char dir[] = "/tmp/test_watch.XXXXXX", above[] = "/tmp/test_watch.XXXXXX";
    char *old, *new;
    struct watch *w;

    (void)state;
    assert_non_null(mkdtemp(dir));
    assert_non_null(mkdtemp(above));
    old = g_build_filename(above, "web1", NULL);
    new = g_build_filename(above, "web2", NULL);
    assert_int_equal(mkdir(old, 0700), 0);
    w = watch_new(dir, on_look, NULL);
    watch_below(w, above);
    watch_below(w, "/tmp/test_watch.nowhere");
    (void)wait_for(99, 300);
    looks = 0;
    write_file(old, "a.xml");
    assert_in_range(wait_for(1, 2000), 20, 1000);
    assert_int_equal(mkdir(new, 0700), 0);
    assert_in_range(wait_for(2, 2000), 20, 1000);
    write_file(new, "b.xml");
    assert_in_range(wait_for(3, 2000), 20, 1000);
    watch_free(w);
    remove_file(old, "a.xml");
    remove_file(new, "b.xml");
    assert_int_equal(rmdir(old) + rmdir(new) + rmdir(above) + rmdir(dir), 0);
    g_free(old);
    g_free(new);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(folders_below_are_seen),
        cmocka_unit_test(changes_are_seen),
        cmocka_unit_test(a_qmp_command_is_not_a_change),
        cmocka_unit_test(the_phases_of_a_migration_are_told_from_a_disk_switch),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
