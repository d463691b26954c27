/* The client of a fenced host is blocklisted (C7). rbd and ceph are scripts that reply as Ceph 12 and 16 do.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
    make("cd $D; printf '#!/bin/sh\\necho \"$LOCKS\"\\n' >rbd; cat >ceph <<'E'\n"
         "#!/bin/sh\n"
         "[ $4 = $COMMAND ] || { echo 'Error EINVAL: invalid command' >&2; exit 22; }\n"
         "echo $6 >>$D/blocked\n"
         "E\n"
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
    return rbd_locks_break(&d, &e);
}

static void both_formats_name_the_client(void **unused)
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

static void an_unknown_format_is_reported(void **unused)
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

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_formats_name_the_client),
        cmocka_unit_test(an_unknown_format_is_reported),
    };

    return cmocka_run_group_tests(tests, set_up, clean);
}
