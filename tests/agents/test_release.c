/* The agent releases the file locks that a fenced host still holds on NFS or CephFS (C8). These tests use a
 * mock NFS server and a mock `ceph` command. tests/nfs/run tests the release with a real NFS server. */
#include "tests/agents/folder.h"

#include <arpa/inet.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "volume/ceph_blocklist.h"
#include "volume/nfs_release.h"
#include "volume/nfs_reply.h"
#include "volume/server.h"

static struct err e;

/* Answers each call with the next error, until 0. Exits with 0 if the client then resets the connection. */
static void serve_errors(int listener, const uint32_t *errors)
{
    int fd = accept(listener, NULL, NULL);
    uint32_t call[256];
    ssize_t n;

    while ((n = read(fd, call, sizeof call)) > 0) {
        uint32_t reply[] = {htonl(RPC_LAST_FRAGMENT | 28), call[1], htonl(1), 0, 0, 0, 0, htonl(*errors)};

        if (*errors != 0 && write(fd, reply, sizeof reply) > 0) {
            errors++;
        }
    }
    _exit(n < 0 && errno == ECONNRESET ? 0 : 1);
}

static int release_against(const uint32_t *errors, long timeout_ms)
{
    struct storage_client client = {.protocol = CLIENT_NFS42, .server = "127.0.0.1"};
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    AUTO_CLOSE int listener = socket(AF_INET, SOCK_STREAM, 0);
    socklen_t size = sizeof address;
    int rc, status = -1;

    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    (void)snprintf(client.access, sizeof client.access, "%u", ntohs(address.sin_port));
    memset(client.name, 'x', sizeof client.name - 1);
    if (fork() == 0) {
        serve_errors(listener, errors);
    }
    rc = nfs_release_client(&client, timeout_ms, &e);
    (void)wait(&status);
    assert_int_equal(status, 0);
    return rc;
}

static void releasing_nfs_locks_is_retried_if_the_server_is_busy_but_not_if_denied(void **state)
{
    (void)state;
    assert_int_equal(release_against((uint32_t[]){10008, 10017, 0}, 30000), RC_REFUSED);
    assert_non_null(strstr(e.msg, "Kerberos"));
}

static void releasing_nfs_locks_times_out_if_the_server_does_not_reply(void **state)
{
    (void)state;
    assert_int_equal(release_against((uint32_t[]){0}, 300), RC_IO);
    assert_non_null(strstr(e.msg, "timed out"));
}

static void a_ceph_client_address_is_accepted_only_with_a_nonzero_nonce(void **state)
{
    char address[CEPH_ADDRESS_SIZE];

    (void)state;
    assert_true(ceph_parse_client_status("instance: client.4123 (3)[fd00::1]:0/27", address));
    assert_string_equal(address, "[fd00::1]:0/27");
    assert_false(ceph_parse_client_status("instance: client.4123 (3)10.0.0.1:0/0", address));
    assert_false(ceph_parse_client_status("instance: client.4123 (3)10.0.0.1:0", address));
}

static int release_with_ceph_script(const char *script)
{
    struct storage_client client = {.protocol = CLIENT_CEPH, .access = "vms", .name = "10.0.0.1:0/27"};
    char text[256];

    (void)ceph_fsid(CEPH_CONF, client.server, sizeof client.server);
    (void)snprintf(text, sizeof text, "#!/bin/sh\n%s\n", script);
    put("ceph", text);
    assert_int_equal(chmod(in_dir("ceph"), 0700), 0);
    (void)snprintf(text, sizeof text, "%s:/usr/bin:/bin", dir);
    assert_int_equal(setenv("PATH", text, 1), 0);
    return ceph_release_client(&client, &e);
}

static void cephfs_locks_are_released_by_blocklisting_their_client(void **state)
{
    (void)state;
    assert_int_equal(release_with_ceph_script("[ \"$1 $2 $3 $4\" = 'osd blocklist add 10.0.0.1:0/27' ]"),
                     RC_OK);
    assert_int_equal(release_with_ceph_script("echo 'Error EACCES: access denied' >&2; exit 13"), RC_REFUSED);
    assert_int_equal(release_with_ceph_script("echo '[errno 110] RADOS timed out' >&2; exit 1"), RC_IO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(releasing_nfs_locks_is_retried_if_the_server_is_busy_but_not_if_denied),
        cmocka_unit_test(releasing_nfs_locks_times_out_if_the_server_does_not_reply),
        cmocka_unit_test(a_ceph_client_address_is_accepted_only_with_a_nonzero_nonce),
        cmocka_unit_test(cephfs_locks_are_released_by_blocklisting_their_client),
    };

    return cmocka_run_group_tests_name("lock release", tests, folder_make, folder_remove);
}
