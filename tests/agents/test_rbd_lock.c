/* If a fenced host still holds the lock on an RBD image, the agent blocklists that host's Ceph client (C7).
 * The tests replace the `rbd` and `ceph` commands with scripts that imitate Ceph 12 and 16. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/disk/rbd_image.h"
#include "agents/vm/rbd_lock.h"
#include "shell.h"

#define CLIENT "10.0.0.1:0/2361748452"

static char dir[] = "/tmp/rbd_lock.XXXXXX";
static struct err e;

static int set_up(void **unused)
{
    char path[4096];

    (void)unused;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(setenv("D", dir, 1), 0);
    make("cd $D; cat >rbd <<'E'; cat >ceph <<'F'\n"
         "#!/bin/sh\n"
         "eval \"$RBD_FAULT\"\n"
         "echo \"$LOCKS\"\n"
         "E\n"
         "#!/bin/sh\n"
         "eval \"$CEPH_FAULT\"\n"
         "[ $2 = $COMMAND ] || { echo 'Error EINVAL: invalid command' >&2; exit 22; }\n"
         "echo $4 >>$D/blocked\n"
         "F\n"
         "chmod +x rbd ceph");
    (void)snprintf(path, sizeof path, "%s:%s", dir, getenv("PATH"));
    return setenv("PATH", path, 1);
}

static int clean(void **unused)
{
    (void)unused;
    make("rm -r $D");
    return 0;
}

static int break_locks(const char *locks, const char *command)
{
    char source[] = "rbd:vms/web1";
    struct domain_disk disk = {.source = source, .writable = true};
    struct domain d = {.disks = &disk, .n_disks = 1};

    assert_int_equal(setenv("LOCKS", locks, 1) | setenv("COMMAND", command, 1), 0);
    make(": >$D/blocked");
    e = (struct err)ERR_INIT;
    return rbd_locks_break(&d, 600000, &e);
}

static void the_holder_of_an_rbd_lock_is_blocklisted_on_both_old_and_new_ceph_versions(void **unused)
{
    (void)unused;
    assert_int_equal(break_locks("[{\"id\":\"auto 1396\",\"locker\":\"client.42\",\"address\":\"" CLIENT
                                 "\"},"
                                 "{\"id\":\"mine\",\"locker\":\"client.43\",\"address\":\"10.0.0.2:0/1\"}]",
                                 "blocklist"),
                     RC_OK);
    make("[ \"$(cat $D/blocked)\" = " CLIENT " ]");
    assert_int_equal(break_locks("{\"auto 1396\":{\"locker\":\"client.42\",\"address\":\"" CLIENT "\"},"
                                 "\"mine\":{\"locker\":\"client.43\",\"address\":\"10.0.0.2:0/1\"}}",
                                 "blacklist"),
                     RC_OK);
    make("[ \"$(cat $D/blocked)\" = " CLIENT " ]");
}

static void unrecognized_output_of_rbd_lock_ls_is_an_error(void **unused)
{
    static const char *const none[] = {"[]", "{}", ""};
    static const char *const unknown[] = {"1 lock", "[{\"cookie\":\"auto 1\"}]", "{\"locks\":[]}"};

    (void)unused;
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(break_locks(none[i], "blocklist"), RC_OK);
        make("[ ! -s $D/blocked ]");
        assert_int_equal(break_locks(unknown[i], "blocklist"), RC_BAD_INPUT);
        assert_non_null(strstr(e.msg, "rbd lock ls vms/web1"));
    }
}

/* `program` is RBD_FAULT or CEPH_FAULT, and first runs `script`. */
static int break_locks_with_fault(const char *program, const char *script)
{
    int rc;

    make("rm -f $D/once");
    assert_int_equal(setenv(program, script, 1), 0);
    rc = break_locks("[{\"id\":\"auto 1\",\"address\":\"" CLIENT "\"}]", "blocklist");
    assert_int_equal(unsetenv(program), 0);
    return rc;
}

/* The exit status 124 is that of timeout(1). */
static void an_rbd_or_ceph_command_that_times_out_is_retried(void **unused)
{
    static const char once[] = "[ -e $D/once ] || { touch $D/once; exit 124; }";

    (void)unused;
    assert_int_equal(break_locks_with_fault("RBD_FAULT", once), RC_OK);
    make("[ \"$(cat $D/blocked)\" = " CLIENT " ]");
    assert_int_equal(break_locks_with_fault("CEPH_FAULT", once), RC_OK);
    make("[ \"$(cat $D/blocked)\" = " CLIENT " ]");
}

static void the_error_hint_mentions_the_ceph_keyring_only_if_access_was_denied(void **unused)
{
    static const struct {
        const char *program, *script;
        int rc;
    } faults[] = {
        {"CEPH_FAULT", "echo 'blocklisting " CLIENT " until 10:00' >&2; exit 124", RC_TIMED_OUT},
        {"RBD_FAULT", "echo 'rbd: error opening image web1: (2) No such file' >&2; exit 2", RC_FAILED},
        {"CEPH_FAULT", "echo 'Traceback' >&2; exit 1", RC_FAILED},
        {"RBD_FAULT", "echo \"rbd: couldn't connect to the cluster!\" >&2; exit 13", RC_DENIED},
        {"RBD_FAULT", "echo 'rbd: error opening image: (1) Operation not permitted' >&2; exit 1", RC_DENIED},
        {"CEPH_FAULT", "echo 'Error EACCES: access denied' >&2; exit 13", RC_DENIED},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        assert_int_equal(break_locks_with_fault(faults[i].program, faults[i].script), faults[i].rc);
        assert_int_equal(strstr(e.hint, "keyring") != NULL, faults[i].rc == RC_DENIED);
        assert_null(strstr(e.msg, "blocklisting"));
    }
}

/* The VM's client is gone at the second query. */
static void a_revert_waits_for_the_clients_of_an_image_but_not_for_rbd_mirror(void **unused)
{
    char source[] = "rbd:vms/web1";
    struct domain_disk disk = {.source = source};

    (void)unused;
    make("cd $D; rm -f once again; cat >rados <<'E'; chmod +x rados\n"
         "#!/bin/sh\n"
         "[ \"$2 $4\" = 'rbd_mirroring vms' ] && echo 'watcher=10.9.0.1:0/77 client.4151 cookie=94'\n"
         "E\n");
    assert_int_equal(
        setenv("LOCKS", "{\"watchers\":[{\"address\":\"10.9.0.1:0/77\"},{\"address\":\"10.9.0.1:0/7\"}]}", 1),
        0);
    assert_int_equal(setenv("RBD_FAULT",
                            "[ -e $D/once ] && touch $D/again && "
                            "LOCKS='{\"watchers\":[{\"address\":\"10.9.0.1:0/77\"}]}'; touch $D/once",
                            1),
                     0);
    assert_int_equal(rbd_image_wait_for_clients(&disk, 0, &e), RC_OK);
    assert_int_equal(unsetenv("RBD_FAULT"), 0);
    make("[ -e $D/again ]");
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_holder_of_an_rbd_lock_is_blocklisted_on_both_old_and_new_ceph_versions),
        cmocka_unit_test(a_revert_waits_for_the_clients_of_an_image_but_not_for_rbd_mirror),
        cmocka_unit_test(unrecognized_output_of_rbd_lock_ls_is_an_error),
        cmocka_unit_test(an_rbd_or_ceph_command_that_times_out_is_retried),
        cmocka_unit_test(the_error_hint_mentions_the_ceph_keyring_only_if_access_was_denied),
    };

    return cmocka_run_group_tests(tests, set_up, clean);
}
