/*
 * Tests the daemon's cache of user and group lookups. A slow or failing directory server (such as LDAP) must
 * not block the daemon's clients. Mocks replace getgrnam_r() and getpwuid_r().
 */
#include "service/directory.h"

#include <errno.h>
#include <glib.h>
#include <grp.h>
#include <pwd.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static struct directory *directory;
static gint server_hangs, server_error, server_gid, queries; /* atomic */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
int __wrap_getgrnam_r(const char *name, struct group *group, char *buffer, size_t size, struct group **found);
int __wrap_getpwuid_r(uid_t uid, struct passwd *user, char *buffer, size_t size, struct passwd **found);

/* The group "local" does not depend on the server, and "huge" has many members. */
int __wrap_getgrnam_r(const char *name, struct group *group, char *buffer, size_t size, struct group **found)
{
    bool is_local = strcmp(name, "local") == 0;

    (void)buffer;
    *found = NULL;
    g_atomic_int_inc(&queries);
    while (!is_local && g_atomic_int_get(&server_hangs)) {
        (void)usleep(1000);
    }
    if (strcmp(name, "huge") == 0 && size < 1000000) {
        return ERANGE;
    }
    if (!is_local && g_atomic_int_get(&server_error) != 0) {
        return g_atomic_int_get(&server_error);
    }
    group->gr_gid = is_local ? 7 : (gid_t)g_atomic_int_get(&server_gid);
    *found = group->gr_gid != 0 ? group : NULL;
    return 0;
}

int __wrap_getpwuid_r(uid_t uid, struct passwd *user, char *buffer, size_t size, struct passwd **found)
{
    (void)g_strlcpy(buffer, uid == 1 ? "alice@example.org" : "a.very.long.name@of.a.domain.example.org",
                    size);
    user->pw_name = buffer;
    *found = user;
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier) */

static int setup(void **unused)
{
    (void)unused;
    g_atomic_int_set(&server_hangs, 0);
    g_atomic_int_set(&server_error, 0);
    g_atomic_int_set(&server_gid, 100);
    g_atomic_int_set(&queries, 0);
    directory = directory_new();
    return 0;
}

static int teardown(void **unused)
{
    (void)unused;
    directory_free(directory);
    return 0;
}

/* Asks again while the answer is awaited, as a client does. */
static struct directory_answer await_group(const char *name, int64_t now_ms)
{
    while (directory_find_group(directory, name, now_ms).awaited) {
        (void)usleep(1000);
    }
    return directory_find_group(directory, name, now_ms);
}

static void a_group_lookup_is_cached_until_the_refresh_interval_has_passed(void **unused)
{
    (void)unused;
    assert_int_equal(await_group("ops", 0).gid, 100);
    g_atomic_int_set(&server_gid, 200);
    assert_int_equal(await_group("ops", DIRECTORY_REFRESH_MS - 1).gid, 100);
    assert_int_equal(g_atomic_int_get(&queries), 1);
    assert_int_equal(await_group("ops", DIRECTORY_REFRESH_MS).gid, 200);
    g_atomic_int_set(&server_gid, 0);
    assert_false(await_group("ops", INT64_C(2) * DIRECTORY_REFRESH_MS).found);
}

static void a_hung_directory_server_delays_only_the_first_lookup(void **unused)
{
    const int64_t much_later = INT64_C(100) * DIRECTORY_REFRESH_MS;
    struct directory_answer answer;

    (void)unused;
    assert_true(await_group("ops", 0).found);
    g_atomic_int_set(&server_hangs, 1);
    assert_true(directory_find_group(directory, "ops", DIRECTORY_REFRESH_MS).awaited);
    answer = directory_find_group(directory, "ops", DIRECTORY_REFRESH_MS + DIRECTORY_WAIT_MS);
    assert_true(answer.found && answer.gid == 100 && !answer.awaited);
    assert_false(directory_find_group(directory, "ops", much_later).awaited);
    assert_int_equal(await_group("local", much_later).gid, 7);

    g_atomic_int_set(&server_gid, 200);
    g_atomic_int_set(&server_hangs, 0);
    while (directory_find_group(directory, "ops", much_later).gid != 200) {
        (void)usleep(1000);
    }
}

static void the_cached_group_is_used_when_the_directory_server_returns_an_error(void **unused)
{
    (void)unused;
    g_atomic_int_set(&server_gid, 1234567); /* no local group has it */
    assert_true(await_group("ops", 0).found);
    g_atomic_int_set(&server_error, EIO);
    assert_true(await_group("ops", DIRECTORY_REFRESH_MS).found);
    assert_false(await_group("other", DIRECTORY_REFRESH_MS).found);
    g_atomic_int_set(&server_error, ENOENT); /* as from sssd or nslcd when it is not running */
    assert_true(await_group("ops", INT64_C(2) * DIRECTORY_REFRESH_MS).found);
}

static void the_cached_group_is_dropped_when_a_local_group_has_its_id(void **unused)
{
    (void)unused;
    g_atomic_int_set(&server_gid, 1); /* "daemon" or "bin" */
    assert_true(await_group("ops", 0).found);
    g_atomic_int_set(&server_error, ENOENT);
    assert_false(await_group("ops", DIRECTORY_REFRESH_MS).found);
}

static void a_group_lookup_succeeds_even_if_it_needs_a_very_large_buffer(void **unused)
{
    (void)unused;
    assert_true(await_group("huge", 0).found);
}

/* A shortened name could be that of another user. */
static void a_user_name_is_never_truncated(void **unused)
{
    (void)unused;
    while (directory_find_user(directory, 1, 0).awaited || directory_find_user(directory, 2, 0).awaited) {
        (void)usleep(1000);
    }
    assert_string_equal(directory_find_user(directory, 1, 0).user, "alice@example.org");
    assert_false(directory_find_user(directory, 2, 0).found);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(a_group_lookup_is_cached_until_the_refresh_interval_has_passed),
        T(a_hung_directory_server_delays_only_the_first_lookup),
        T(the_cached_group_is_used_when_the_directory_server_returns_an_error),
        T(the_cached_group_is_dropped_when_a_local_group_has_its_id),
        T(a_group_lookup_succeeds_even_if_it_needs_a_very_large_buffer),
        T(a_user_name_is_never_truncated),
    };

    (void)alarm(120);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
