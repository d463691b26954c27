/* Tests the agent's checks of network disks (NBD and Ceph RBD). The agent detects whether the storage server
 * responds, which Ceph cluster the host uses, and whether a disk was modified. The servers are simulated, and
 * scripts imitate qemu-img and qemu-io 7.2. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/disk/state.h"
#include "agents/volume/server.h"
#include "shell.h"

static char dir[] = "/tmp/served.XXXXXX", conf[64];

static int set_up(void **unused)
{
    char path[4096];

    (void)unused;
    assert_non_null(mkdtemp(dir));
    (void)snprintf(conf, sizeof conf, "%s/ceph.conf", dir);
    (void)snprintf(path, sizeof path, "%s:%s", dir, getenv("PATH"));
    return setenv("D", dir, 1) + setenv("PATH", path, 1);
}

static int clean(void **unused)
{
    (void)unused;
    make("rm -rf $D");
    return 0;
}

static void the_ceph_fsid_and_monitors_are_read_from_ceph_conf(void **unused)
{
    static const char *const monitors[][2] = {{"10.0.0.1", "3300"},
                                              {"10.0.0.1", "6789"},
                                              {"10.0.0.2", ""},
                                              {"mon3", "6790"},
                                              {"2001:db8::1", "6789"}};
    char text[256], host[256], port[8];
    const char *at = text;

    (void)unused;
    assert_false(ceph_cluster_id(conf, text, sizeof text));
    make(
        "printf '[global]\\n# fsid = x\\n\\tfsid = 0d3c-1 \\r\\n"
        "mon host = [v2:10.0.0.1:3300/0,v1:10.0.0.1:6789/0] 10.0.0.2, mon3:6790 [2001:db8::1]:6789 # all\\n' "
        ">$D/ceph.conf");
    assert_true(ceph_cluster_id(conf, text, sizeof text));
    assert_string_equal(text, "0d3c-1");
    assert_true(ceph_read_monitor_list(conf, text, sizeof text));
    for (size_t i = 0; i < sizeof monitors / sizeof *monitors; i++) {
        assert_true(ceph_parse_next_monitor(&at, host, port));
        assert_string_equal(host, monitors[i][0]);
        assert_string_equal(port, monitors[i][1]);
    }
    assert_false(ceph_parse_next_monitor(&at, host, port));
    make("printf 'mon_host=10.0.0.2\\n' >$D/ceph.conf");
    assert_true(ceph_cluster_id(conf, text, sizeof text));
    assert_string_equal(text, "10.0.0.2");
}

/* A server on loopback that says this to each client; its port. */
static pid_t serve(const char *greeting, char port[8])
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof to;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    pid_t pid;

    assert_int_equal(bind(fd, (struct sockaddr *)&to, size), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&to, &size), 0);
    assert_int_equal(listen(fd, 4), 0);
    (void)snprintf(port, 8, "%u", ntohs(to.sin_port));
    pid = fork();
    while (pid == 0) {
        int client = accept(fd, NULL, NULL);

        if (client < 0 || write(client, greeting, strlen(greeting)) < 0) {
            _exit(1);
        }
    }
    (void)close(fd);
    return pid;
}

static void end(pid_t pid)
{
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
}

static void an_unusable_nbd_server_is_reported_with_the_reason(void **unused)
{
    char port[8], why[256];
    pid_t pid = serve("NBDMAGICIHAVEOPT", port);

    (void)unused;
    assert_true(server_responds("127.0.0.1", port, "NBDMAGIC", 5000, why));
    assert_true(server_responds("127.0.0.1", port, NULL, 5000, why));
    end(pid);
    assert_false(server_responds("127.0.0.1", port, "NBDMAGIC", 5000, why));
    assert_string_equal(why, "Connection refused");
    pid = serve("220 smtp", port);
    assert_false(server_responds("127.0.0.1", port, "NBDMAGIC", 5000, why));
    assert_string_equal(why, "the server at that address uses a different protocol");
    end(pid);
    pid = serve("", port);
    assert_false(server_responds("127.0.0.1", port, "NBDMAGIC", 100, why));
    assert_string_equal(
        why, "the server accepted the connection but sent no greeting; it may have reached its client limit");
    end(pid);
}

#define MONITOR_SOCKETS 4

/* Listens on both of Ceph's ports. A silent monitor drops new connections, because its queues are full. */
static void open_monitor(const char *address, bool silent, int fd[MONITOR_SOCKETS])
{
    static const uint16_t ports[] = {3300, 6789};

    for (size_t i = 0; i < 2; i++) {
        struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(ports[i])};

        assert_int_equal(inet_pton(AF_INET, address, &to.sin_addr), 1);
        fd[i] = socket(AF_INET, SOCK_STREAM, 0);
        fd[2 + i] = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(bind(fd[i], (struct sockaddr *)&to, sizeof to), 0);
        assert_int_equal(listen(fd[i], 0), 0);
        assert_true(!silent || connect(fd[2 + i], (struct sockaddr *)&to, sizeof to) == 0);
    }
}

static void ceph_is_reachable_if_one_monitor_responds_while_another_times_out(void **unused)
{
    char address[2][20], list[64], why[256];
    int fd[2][MONITOR_SOCKETS];

    (void)unused;
    for (int i = 0; i < 2; i++) { /* addresses on loopback that a parallel run does not use */
        (void)snprintf(address[i], sizeof address[i], "127.%d.%d.%d", 100 + i, getpid() >> 7 & 255,
                       1 + (getpid() & 127));
        open_monitor(address[i], i == 0, fd[i]);
    }
    assert_false(ceph_any_monitor_responds(address[0], 100, why));
    assert_string_equal(why, "Connection timed out");
    (void)snprintf(list, sizeof list, "%s %s", address[0], address[1]);
    assert_true(ceph_any_monitor_responds(list, 5000, why));
    for (int i = 0; i < MONITOR_SOCKETS; i++) {
        assert_int_equal(close(fd[0][i]) | close(fd[1][i]), 0);
    }
}

static void a_write_to_a_network_disk_changes_its_fingerprint(void **unused)
{
    uint64_t bytes = 0, mark = 0, later = 0;
    struct err e = ERR_INIT;

    (void)unused;
    make("cat >$D/qemu-img <<'END'\n#!/bin/sh\necho '{ \"virtual-size\": 8388608, \"format\": \"raw\" "
         "}'\nEND\n"
         "cat >$D/qemu-io <<'END'\n#!/bin/sh\nfor url; do :; done\n[ \"$url\" = nbd://storage/web1 ] || exit "
         "1\n"
         "case \"$*\" in *'read -v 0 1048576 '*) ;; *) exit 1 ;; esac\n"
         "echo \"00000000:  $(cat $D/content)  ....\"\necho \"4 KiB, 1 ops; $$ sec\"\nEND\n"
         "chmod 755 $D/qemu-img $D/qemu-io; echo 00 >$D/content");
    assert_int_equal(disk_mark_served("nbd:storage/web1", &bytes, &mark, &e), RC_OK);
    assert_int_equal(bytes, 8388608);
    assert_int_equal(disk_mark_served("nbd:storage/web1", &bytes, &later, &e), RC_OK);
    assert_int_equal(mark, later);
    make("echo 01 >$D/content");
    assert_int_equal(disk_mark_served("nbd:storage/web1", &bytes, &later, &e), RC_OK);
    assert_int_not_equal(mark, later);
    assert_int_equal(disk_mark_served("nbd:storage/web2", &bytes, &later, &e), RC_IO);
    assert_non_null(strstr(e.msg, "cannot read disk 'nbd:storage/web2'"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_ceph_fsid_and_monitors_are_read_from_ceph_conf),
        cmocka_unit_test(an_unusable_nbd_server_is_reported_with_the_reason),
        cmocka_unit_test(ceph_is_reachable_if_one_monitor_responds_while_another_times_out),
        cmocka_unit_test(a_write_to_a_network_disk_changes_its_fingerprint),
    };

    return cmocka_run_group_tests(tests, set_up, clean);
}
