/* The cause of a VM's stop is read correctly from real logs of libvirt 9.0, QEMU 7.2 and Linux 6. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "agents/vm/cause.h"

#define UP                                                                                                   \
    "2026-12-21 09:22:22.806+0000: starting up libvirt version: 9.0.0, package: 9.0.0-4+deb12u2 (Debian), "  \
    "qemu version: 7.2.22Debian 1:7.2+dfsg-7+deb12u18+b3, kernel: 6.1.0, hostname: node1\n"                  \
    "LC_ALL=C \\\n/usr/bin/qemu-system-x86_64 \\\n-name guest=w1,debug-threads=on \\\n-msg timestamp=on\n"   \
    "2026-12-21 09:22:22.818+0000: Domain id=1 is tainted: custom-argv\n"
#define TERM(who)                                                                                            \
    "2026-12-21T09:24:46.040239Z qemu-system-x86_64: terminating on signal 15 from pid " who "\n"
#define LIBVIRT TERM("51 (/usr/sbin/libvirtd)")
#define DOWN    "2026-12-21 09:24:46.267+0000: shutting down, reason="

static void the_stop_cause_is_read_from_the_domain_log(void **unused)
{
    static const struct {
        const char *log;
        enum cause_kind kind;
        const char *text; /* a part of it */
    } table[] = {
        {UP LIBVIRT DOWN "shutdown\n", CAUSE_SHUTDOWN, "the guest OS shut down"},
        {DOWN "shutdown\n", CAUSE_SHUTDOWN, "virsh"},
        {UP TERM("1 (/sbin/init)") DOWN "shutdown\n", CAUSE_HOST, "systemd"},
        {UP TERM("162 (bash)") DOWN "shutdown\n", CAUSE_KILLED, "process 162 (bash)"},
        {UP TERM("175 (<unknown process>)") DOWN "shutdown\n", CAUSE_KILLED, "process 175 on the host"},
        {UP LIBVIRT DOWN "destroyed\n", CAUSE_DESTROYED, "virsh destroy"},
        {UP DOWN "crashed\n", CAUSE_CRASHED, "neither"},
        {UP DOWN "crashed\n" LIBVIRT, CAUSE_PANICKED, "kernel panic"},
        {UP DOWN "failed\n" LIBVIRT, CAUSE_NO_LIFE,
         "before the guest began to run"}, /* a migration to here was called off */
        {UP "2026-12-21T09:24:46.1Z qemu-system-x86_64: load of migration failed: Invalid argument\n" DOWN
            "crashed\n",
         CAUSE_NO_LIFE, "before the guest began to run"},
        {UP DOWN "saved\n" LIBVIRT, CAUSE_SAVED, "saved"},
        {UP "2026-12-21 09:24:58.738+0000: initiating migration\n" DOWN "migrated\n" LIBVIRT, CAUSE_MOVED,
         "migrated"},
        {UP "2026-12-21T09:24:46.1Z qemu-system-x86_64: warning: no feature\n"
            "qemu-system-x86_64: ../../block/io.c:1817: bdrv_x: Assertion `!waited' failed.\n" DOWN
            "crashed\n",
         CAUSE_CRASHED, "last log line was: ../../block/io.c:1817: bdrv_x: Assertion `!waited' failed."},
        /* only the last life counts */
        {UP TERM("1 (/sbin/init)") DOWN "shutdown\n" UP LIBVIRT DOWN "shutdown\n", CAUSE_SHUTDOWN, "guest"},
        {UP DOWN "shutdown\n" UP, CAUSE_UNKNOWN, "for an unknown reason"},
        {"\n\n", CAUSE_UNKNOWN, "for an unknown reason"},
        {"", CAUSE_UNKNOWN, "for an unknown reason"},
    };
    struct cause c;

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        cause_from_domain_log(table[i].log, &c);
        assert_string_equal(cause_keyword(c.kind), cause_keyword(table[i].kind));
        if (strstr(c.text, table[i].text) == NULL) {
            fail_msg("'%s' lacks '%s'", c.text, table[i].text);
        }
    }
}

static void a_kvm_internal_error_is_quoted_from_the_log(void **unused)
{
#define FAULT "KVM internal error. Suberror: 1\nemulation failure\nEAX=00000011 EBX=00000000\n"
    struct cause c;

    (void)unused;
    cause_describe_kvm_internal_error(UP FAULT LIBVIRT DOWN "destroyed\n", &c);
    assert_string_equal(c.text, "the guest crashed with a KVM internal error; QEMU's log says: "
                                "KVM internal error. Suberror: 1");
    cause_describe_kvm_internal_error(UP FAULT DOWN "destroyed\n" UP DOWN "destroyed\n", &c);
    assert_string_equal(c.text, "the guest crashed with a KVM internal error");
}

static void a_shutdown_by_libvirt_guests_is_recognized(void **unused)
{
    static const char list[] =
        "default 25d566f7-4b78-4dda-9558-ac2e92d2e455 ad4f5cd2-5bc1-4902-ac4d-14ce5dca8248\n";
    static const char uuid[] = "ad4f5cd2-5bc1-4902-ac4d-14ce5dca8248";

    (void)unused;
    assert_true(cause_matches_libvirt_guests_stop(list, 1000, uuid, 500,
                                                  1420)); /* as long as that it took, after another one */
    assert_false(
        cause_matches_libvirt_guests_stop(list, 1000, "1cae6135-e0e7-4b4e-8c79-f93c3bec823b", 500, 1420));
    assert_false(
        cause_matches_libvirt_guests_stop(list, 1000, uuid, 1100, 1420)); /* the list is of an earlier life */
    assert_false(cause_matches_libvirt_guests_stop(list, 1000, uuid, 500,
                                                   90000)); /* it had not heard, and ran on for a day */
}

static void oom_kills_and_segfaults_are_found_in_the_kernel_log(void **unused)
{
#define KILL(constraint, group)                                                                              \
    "4,11786,12673382557,-;qemu-system-x86 invoked oom-killer: gfp_mask=0xcc0(GFP_KERNEL), order=0, "        \
    "oom_score_adj=0\n"                                                                                      \
    "6,11876,12673383541,-;oom-kill:constraint=" constraint ",nodemask=(null),cpuset=/,mems_allowed=0,"      \
    "global_oom,task_memcg=" group ",task=qemu-system-x86,pid=26324,uid=0\n"                                 \
    "3,11877,12673383590,-;Memory cgroup out of memory: Killed process 26324 (qemu-system-x86) "             \
    "total-vm:1442908kB, anon-rss:58152kB, file-rss:22060kB\n"
#define SCOPE(of) "/machine.slice/machine-qemu\\x2d13\\x2d" of ".scope/libvirt/emulator"
    static const char fault[] =
        "6,12001,12677826904,-;qemu-system-x86[26678]: segfault at 8 ip 0000563d5908b132 sp 00007ffe3d1ef910 "
        "error 6 in qemu-system-x86_64[1132,563d5908b000+1000] likely on CPU 1 (core 1, socket 0)\n";
    static const long long at = 12673900000, slack = 2000000;
    char line[200] = "";

    (void)unused;
    assert_int_equal(kernlog_find_qemu_crash(KILL("CONSTRAINT_NONE", SCOPE("web\\x2d1")), "web-1", at, slack,
                                             line, sizeof line),
                     KERNLOG_MEMORY);
    assert_int_equal(kernlog_find_qemu_crash(KILL("CONSTRAINT_MEMCG", SCOPE("web1")), "web_1", at, slack,
                                             line, sizeof line),
                     KERNLOG_LIMIT);
    assert_int_equal(
        kernlog_find_qemu_crash(KILL("CONSTRAINT_NONE", SCOPE("web1")), "web", at, slack, line, sizeof line),
        KERNLOG_NOTHING);
    assert_int_equal(
        kernlog_find_qemu_crash(KILL("CONSTRAINT_NONE", SCOPE("web")), "web1", at, slack, line, sizeof line),
        KERNLOG_NOTHING);
    assert_int_equal(
        kernlog_find_qemu_crash(KILL("CONSTRAINT_NONE", "/"), "web1", at, slack, line, sizeof line),
        KERNLOG_MEMORY);
    assert_int_equal(
        kernlog_find_qemu_crash(KILL("CONSTRAINT_NONE", "/"), "web1", at + 9000000, slack, line, sizeof line),
        KERNLOG_NOTHING);
    assert_int_equal(kernlog_find_qemu_crash(fault, "web1", at + 4000000, slack, line, sizeof line),
                     KERNLOG_FAULT);
    assert_non_null(strstr(line, "segfault at 8"));
    assert_int_equal(kernlog_find_qemu_crash("", "web1", at, slack, line, sizeof line), KERNLOG_NOTHING);
    assert_int_equal(kernlog_find_qemu_crash("6,1,2,-\n;\n6;x", "web1", at, slack, line, sizeof line),
                     KERNLOG_NOTHING);
}

static void a_shutdown_just_before_a_job_counts_unless_the_job_starts_the_vm(void **unused)
{
    static const char log[] = "2027-01-02 10:00:00.000+0000: shutting down, reason=shutdown\n";

    (void)unused;
    assert_true(cause_log_is_current(log, 100, "42 (start)", 100));
    assert_true(cause_log_is_current(log, 100, "42 (save)", 102));
    assert_false(cause_log_is_current(log, 100, "42 (start)", 102));
    assert_false(cause_log_is_current(log, 100, "42 (save)", 1000));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_stop_cause_is_read_from_the_domain_log),
        cmocka_unit_test(a_kvm_internal_error_is_quoted_from_the_log),
        cmocka_unit_test(a_shutdown_by_libvirt_guests_is_recognized),
        cmocka_unit_test(a_shutdown_just_before_a_job_counts_unless_the_job_starts_the_vm),
        cmocka_unit_test(oom_kills_and_segfaults_are_found_in_the_kernel_log),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
