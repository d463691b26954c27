/* A disk image must be reported as in use while another NFS 4 client holds a read lock on it (D3). Linux can
 * hide such a lock from a process that opens the file read-only, because of NFS read delegations. The test
 * imitates this with a mock fcntl(), and checks that the agent still finds the lock. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "agents/volume/imagelock.h"

static int lock_errno; /* the server's answer to F_OFD_GETLK; 0: it works */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
int __real_fcntl(int fd, int cmd, ...);
int __wrap_fcntl(int fd, int cmd, struct flock *l);

/* All locks in this test belong to other hosts, which only read. So a read-only open gets a delegation. */
int __wrap_fcntl(int fd, int cmd, struct flock *l)
{
    if (cmd == F_OFD_GETLK && (__real_fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY) {
        l->l_type = F_UNLCK;
        return 0;
    }
    if (cmd == F_OFD_GETLK && lock_errno != 0) {
        errno = lock_errno;
        return -1;
    }
    return __real_fcntl(fd, cmd, l);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void an_image_that_another_nfs_client_is_reading_is_reported_as_in_use(void **unused)
{
    char path[] = "/tmp/imagelock.XXXXXX";
    int reader = mkstemp(path);

    (void)unused;
    assert_int_equal(imagelock_is_used(path), 0);
    assert_int_equal(imagelock_take_to_read(reader), 1);
    assert_int_equal(imagelock_is_used(path), 1);
    assert_int_equal(close(reader), 0);
    assert_int_equal(imagelock_is_used(path), 0);

    lock_errno = ENOLCK;
    assert_int_equal(imagelock_is_used(path), -1);
    assert_int_equal(errno, ENOLCK);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(imagelock_is_used(path), 0);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_image_that_another_nfs_client_is_reading_is_reported_as_in_use)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
