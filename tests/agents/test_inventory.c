/* The VM agent's inventory lists the state of every VM on a host. A VM whose state cannot be determined is
 * reported as unknown, never as absent (C3). The reason why a VM stopped is read from libvirt's logs. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "agents/base/qemu.h"
#include "agents/vm/inventory.h"
#include "agents/vm/stall.h"
#include "agents/base/ocf.h"
#include "common/rc.h"
#include "tests/agents/folder.h"

#define UUID "0f0e0d0c-0b0a-0908-0706-050403020100"

static void a_vm_whose_state_is_uncertain_is_reported_as_unknown_not_absent(void **unused)
{
    static const struct {
        struct inventory_seen seen;
        enum virt_state state;
    } table[] = {
        {{true, VIRT_ABSENT, 0, false, false, false}, VIRT_ABSENT},
        {{true, VIRT_ABSENT, 0, false, true, false}, VIRT_UNKNOWN},   /* an agent may be about to start it */
        {{true, VIRT_ABSENT, 17, false, false, false}, VIRT_UNKNOWN}, /* a QEMU that libvirt does not know */
        {{true, VIRT_ABSENT, -1, false, false, false}, VIRT_UNKNOWN}, /* /proc cannot be read */
        {{false, VIRT_ABSENT, 0, false, false, false}, VIRT_UNKNOWN},
        {{false, VIRT_RUNNING, 17, false, false, false}, VIRT_UNKNOWN},
        {{true, VIRT_RUNNING, 17, false, false, false}, VIRT_RUNNING},
        {{true, VIRT_RUNNING, 17, false, true, false}, VIRT_RUNNING},
        {{true, VIRT_RUNNING, 0, false, false, false}, VIRT_UNKNOWN},
        {{true, VIRT_RUNNING, 17, true, false, false}, VIRT_UNKNOWN}, /* C4: it hangs in its last writes */
        {{true, VIRT_ABSENT, 17, true, false, false}, VIRT_UNKNOWN},
        {{true, VIRT_INCOMING, 17, false, false, false}, VIRT_INCOMING},
        {{true, VIRT_RUNNING, 17, false, false, true}, VIRT_UNKNOWN}, /* a migration may still move it */
    };

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        assert_int_equal(inventory_settle(&table[i].seen), table[i].state);
    }
}

/* The VM of the next test, as libvirt says; -1: it does not answer. */
static int domain_state, domain_reason;

/* NOLINTBEGIN(bugprone-reserved-identifier): the name that the linker wants (--wrap) */
int __wrap_virDomainGetState(virDomainPtr dom, int *state, int *reason, unsigned flags);
int __wrap_virDomainGetState(virDomainPtr dom, int *state, int *reason, unsigned flags)
{
    (void)dom;
    (void)flags;
    *state = domain_state;
    *reason = domain_reason;
    return domain_state < 0 ? -1 : 0;
}
/* NOLINTEND(bugprone-reserved-identifier) */

/* C5: if libvirt has left a VM paused for a migration, another host may have a copy too. */
static void the_agent_assumes_that_a_vm_paused_for_migration_may_run_on_another_host(void **unused)
{
    static const struct {
        int state, reason;
        bool may;
    } table[] = {
        {-1, 0, true},
        {VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_UNKNOWN, true},
        {VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_MIGRATION, true},
        {VIR_DOMAIN_PAUSED, 14 /* VIR_DOMAIN_PAUSED_API_ERROR: it could not be resumed after one */, true},
        {VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_POSTCOPY, true},
        {VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_POSTCOPY_FAILED, true},
        {VIR_DOMAIN_PAUSED, 99 /* of a future libvirt */, true},
        {VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_USER, false},
        {VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_IOERROR, false},
        {VIR_DOMAIN_RUNNING, VIR_DOMAIN_RUNNING_MIGRATION_CANCELED, false},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        domain_state = table[i].state;
        domain_reason = table[i].reason;
        assert_int_equal(virt_may_have_moved(NULL), table[i].may);
    }
}

static void print_to(const struct inventory *inv, bool detail, char *out, size_t size)
{
    FILE *f = tmpfile();
    size_t n;

    assert_non_null(f);
    inventory_print(inv, detail, f);
    assert_int_equal(fseek(f, 0, SEEK_SET), 0);
    n = fread(out, 1, size - 1, f);
    out[n] = '\0';
    (void)fclose(f);
}

/* C5: these errors prove that the source aborted, or that the target did not receive all memory. */
static void a_migration_failure_before_switchover_is_recognized_from_the_libvirt_error(void **unused)
{
    (void)unused;
    assert_true(virt_never_switched("operation failed: migration out: failed due to I/O error"));
    assert_true(virt_never_switched("operation failed: job 'migration out' failed due to I/O error"));
    assert_false(virt_never_switched("operation failed: job 'migration in' failed due to I/O error"));
    assert_false(
        virt_never_switched("operation failed: job 'migration out' failed due to I/O error at the end"));
    assert_false(virt_never_switched("operation failed: job 'migration out' unexpectedly failed"));
    assert_true(virt_never_switched("internal error: qemu unexpectedly closed the monitor: "
                                    "qemu-system-x86_64: load of migration failed: Invalid argument"));
    assert_false(virt_never_switched("internal error: qemu unexpectedly closed the monitor"));
    assert_false(virt_never_switched(""));
}

static void the_inventory_merges_libvirt_and_process_data_into_one_line_per_vm(void **unused)
{
    static const char answer[] =
        UUID " running marked web 1%\n"
             "11111111-1111-1111-1111-111111111111 incoming - db\n"
             "22222222-2222-2222-2222-222222222222 paused - gone\n"
             "55555555-5555-5555-5555-555555555555 autostart - boot\n" UUID " autostart - web 1%\n";
    static const char held[] = UUID " suspended - web\n";
    struct qemu q = {42, UUID, "other", false, false},
                stray = {43, "33333333-3333-3333-3333-333333333333", "", false, false},
                in = {44, "11111111-1111-1111-1111-111111111111", "db", false, false};
    const struct cause off = {CAUSE_SHUTDOWN, "its guest shut down"}, dead = {CAUSE_CRASHED, "it crashed"};
    struct inventory inv;
    char text[1024];

    (void)unused;
    inventory_init(&inv);
    inv.answered = true;
    assert_int_equal(inventory_add_lock(&inv, UUID, "7 (save)"), 0);
    assert_int_equal(inventory_add_answer(&inv, answer, sizeof answer - 1), 0);
    assert_int_equal(inventory_add_qemu(&inv, &q), 0);
    assert_int_equal(inventory_add_qemu(&inv, &stray), 0);
    assert_int_equal(inventory_add_qemu(&inv, &in), 0);
    assert_int_equal(inventory_add_end(&inv, "44444444-4444-4444-4444-444444444444", "off", &off), 0);
    assert_int_equal(inventory_add_end(&inv, UUID, "web", &off), 0); /* it runs again */
    assert_true(inventory_doubts(&inv));
    inv.vms[0].rev = 0x1f;
    print_to(&inv, false, text, sizeof text);
    assert_string_equal(text,
                        "libvirt: ok\n"
                        "vm " UUID " running web%201%25 pid=42 lock=held rev=1f marked autostart\n"
                        "vm 11111111-1111-1111-1111-111111111111 incoming db pid=44 lock=free\n"
                        "vm 22222222-2222-2222-2222-222222222222 unknown gone pid=0 lock=free\n"
                        "vm 55555555-5555-5555-5555-555555555555 absent boot pid=0 lock=free autostart\n"
                        "vm 33333333-3333-3333-3333-333333333333 unknown - pid=43 lock=free\n"
                        "vm 44444444-4444-4444-4444-444444444444 shutdown off pid=0 lock=free\n"
                        "end 6\n");
    inventory_fini(&inv);
    inventory_init(&inv);
    inv.answered = true;
    assert_int_equal(inventory_add_answer(&inv, held, sizeof held - 1), 0);
    assert_int_equal(inventory_add_qemu(&inv, &q), 0);
    assert_int_equal(inventory_add_end(&inv, "44444444-4444-4444-4444-444444444444", "off", &off), 0);
    assert_int_equal(inventory_add_end(&inv, "66666666-6666-6666-6666-666666666666", "dead", &dead), 0);
    print_to(&inv, true, text, sizeof text);
    assert_string_equal(text,
                        "libvirt: ok\n"
                        "vm " UUID " suspended web pid=42 lock=free\n"
                        "vm 44444444-4444-4444-4444-444444444444 shutdown off pid=0 lock=free cause=shutdown "
                        "why=its%20guest%20shut%20down\n"
                        "vm 66666666-6666-6666-6666-666666666666 absent dead pid=0 lock=free cause=crashed "
                        "why=it%20crashed\n"
                        "end 3\n");
    inventory_fini(&inv);
    inventory_init(&inv);
    print_to(&inv, false, text, sizeof text);
    assert_string_equal(text, "libvirt: unreachable\nend 0\n");
    assert_int_equal(inventory_add_answer(&inv, "rubbish\n", 8), RC_IO);
    assert_int_equal(inventory_add_answer(&inv, answer, 40), RC_IO);
    inventory_fini(&inv);
}

static void the_inventory_says_why_the_state_of_a_vm_is_unknown(void **unused)
{
    static const char answer[] = UUID " running - web\n"
                                      "22222222-2222-2222-2222-222222222222 paused - gone\n";
    const struct qemu q = {42, UUID, "web", false, false};
    struct inventory inv;
    char text[1024];

    (void)unused;
    inventory_init(&inv);
    inv.answered = true;
    assert_int_equal(inventory_add_lock(&inv, UUID, "7 (migrate_to)"), 0);
    assert_int_equal(inventory_add_answer(&inv, answer, sizeof answer - 1), 0);
    assert_int_equal(inventory_add_qemu(&inv, &q), 0);
    print_to(&inv, true, text, sizeof text);
    assert_non_null(strstr(text, "lock=held why=agent%20process%207%20(migrate_to)"));
    assert_non_null(strstr(text, "unknown gone pid=0 lock=free why=libvirt%20reports%20state%20paused"));
    inventory_fini(&inv);
}

#define ENDED "2026-12-18 00:16:09.882+0000: shutting down, reason="

static void the_last_shutdown_reason_is_read_from_the_log(void **unused)
{
    (void)unused;
    assert_true(ending_reason_is(ENDED "saved\n", "saved"));
    assert_true(
        ending_reason_is(ENDED "saved\n2026-12-18T00:16:09Z qemu: terminating on signal 15\n", "saved"));
    assert_false(ending_reason_is(ENDED "saved\n", "migrated"));
    assert_false(ending_reason_is(ENDED "saved\n" ENDED "crashed\n", "saved")); /* it has run since */
    assert_false(ending_reason_is(ENDED "saved\nt: starting up libvirt\n", "saved"));
    /* libvirtd died after it had stopped QEMU; or before, and QEMU was stopped much later. */
    assert_true(ending_reason_is(
        ENDED "saved\n2026-12-18T00:16:10.1Z qemu: terminating on signal 15\n" ENDED "unknown\n", "saved"));
    assert_false(ending_reason_is(
        ENDED "saved\n2026-12-18T00:17:10.1Z qemu: terminating on signal 15\n" ENDED "unknown\n", "saved"));
    /* The next libvirtd has killed QEMU: immediately, or after the guest may have run. */
    assert_true(ending_reason_is(
        ENDED "saved\n" ENDED "crashed\n2026-12-18T00:16:10.1Z qemu: terminating on signal 15\n", "saved"));
    assert_false(ending_reason_is(
        ENDED "saved\n" ENDED "crashed\n2026-12-18T00:17:10.1Z qemu: terminating on signal 15\n", "saved"));
    assert_false(ending_reason_is(
        ENDED "saved\n" ENDED "daemon\n2026-12-18T00:16:10.1Z qemu: terminating on signal 15\n", "saved"));
    assert_false(ending_reason_is("", "saved"));
    assert_false(ending_was("no such domain", "saved", 0));
}

/* After an incoming live migration, the lock file still has the note from the VM's last stop on this host. */
static void a_qemu_exit_is_not_attributed_to_a_stop_request_from_before_qemu_started(void **unused)
{
    static const char up[] = "2026-12-18 00:16:09.882+0000: starting up libvirt version: 9.0.0\nargs \\\n";
    const time_t began = 1797552969;

    (void)unused;
    assert_int_equal(ending_life_began(up), began);
    assert_int_equal(ending_life_began("2026-12-18 00:16:09: starting up libvirt\n"), 0);
    assert_int_equal(ending_life_began("t: starting up libvirt\n"), 0);
    assert_int_equal(ending_life_began(ENDED "shutdown\n"), 0);
    assert_true(ending_was_ordered("7 (stop)", began, began, began + 60));
    assert_true(ending_was_ordered("7 (stop)", began, 0, began + 60));
    assert_false(ending_was_ordered("7 (start)", began, began, began + 60));
    assert_false(ending_was_ordered("7 (stop)", began - 1, began, began + 60)); /* of an earlier life */
    assert_false(ending_was_ordered("7 (stop)", began, began, began + 86400));  /* it was called off */
}

static void the_uuid_of_a_vm_is_read_from_the_last_qemu_command_line_in_its_log(void **unused)
{
    static const char life[] = "t: starting up libvirt version: 9.0.0\nqemu \\\n-name guest=web1 \\\n"
                               "-uuid 0F0E0D0C-0b0a-0908-0706-050403020100 \\\n-S \\\n";
    char uuid[QEMU_UUID_SIZE], again[sizeof life + 50];

    (void)unused;
    assert_true(ending_uuid(life, uuid));
    assert_string_equal(uuid, UUID);
    (void)snprintf(again, sizeof again, "%st: starting up libvirt\n-uuid 1\n", life);
    assert_false(ending_uuid(again, uuid)); /* that was an earlier life */
    assert_false(ending_uuid("", uuid));
}

/* A log can be rotated while the VM runs. */
static void the_uuid_of_a_vm_is_found_in_rotated_domain_logs_and_libvirt_status_files(void **unused)
{
    static const char noise[] = "t qemu: terminating on signal 15 from pid 51 (/usr/sbin/libvirtd)\n";
    char uuid[QEMU_UUID_SIZE];

    (void)unused;
    assert_false(ending_whose(dir, "web1", uuid));
    put("var/log/libvirt/qemu/web1.log", "");
    put("var/log/libvirt/qemu/web1.log.0", noise);
    assert_false(ending_whose(dir, "web1", uuid));
    put("var/log/libvirt/qemu/web1.log.1", "t: starting up libvirt\n-uuid " UUID " \\\n");
    assert_true(ending_whose(dir, "web1", uuid));
    assert_string_equal(uuid, UUID);
    put("run/libvirt/qemu/db.xml", "<domstatus state='running' pid='7'>\n  <domain type='kvm' id='1'>\n"
                                   "    <name>db</name>\n    <uuid>" UUID "</uuid>\n");
    uuid[0] = '\0';
    assert_true(ending_whose(dir, "db", uuid));
    assert_string_equal(uuid, UUID);
    put("run/libvirt/qemu/db.xml", "<domstatus state='running' pid='7'>\n");
    assert_false(ending_whose(dir, "db", uuid));
}

/* An event has room for 383 bytes: they must not end before "Permission denied". */
static void a_long_qemu_error_is_shortened_without_losing_its_cause(void **unused)
{
    static const struct {
        const char *was, *is;
    } reason[] = {
        {"VM 'web1': cannot start it: internal error: process exited while connecting to monitor: "
         "2026-12-21T17:00:16.646031Z qemu-system-x86_64: -blockdev {\"driver\":\"file\",\"filename\":"
         "\"/v/web1.s1.daily\",\"cache\":{\"direct\":true},\"discard\":\"unmap\"}: Could not open "
         "'/v/web1.s1.daily': Permission denied",
         "VM 'web1': cannot start it: QEMU exited: Could not open '/v/web1.s1.daily': Permission denied"},
        {"qemu-system-x86_64: -netdev {\"type\":\"tap\"}: no", "no"},
        {"2026-12-21 is no time, -x {\"a\" has no end, and {} stays",
         "2026-12-21 is no time, -x {\"a\" has no end, and {} stays"},
        {"", ""},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof reason / sizeof *reason; i++) {
        char text[1024];

        (void)snprintf(text, sizeof text, "%s", reason[i].was);
        reason_shorten(text);
        assert_string_equal(text, reason[i].is);
    }
}

static struct stall sample(char state, const char *function, int sleeps, int cpu_ticks,
                           enum stall_phase phase)
{
    char text[200];

    (void)snprintf(text, sizeof text, "7 (qemu (x) T) %c 1 7 7 0 -1 0 0 0 0 0 %d 0 0 0\n", state, cpu_ticks);
    put("7/stat", text);
    (void)snprintf(text, sizeof text, "Name:\tqemu\nvoluntary_ctxt_switches:\t%d\n", sleeps);
    put("7/status", text);
    put("7/wchan", function);
    return stall_sample(in_dir("7"), phase);
}

/* Whether a blocked QEMU counts as working if only its other threads use the CPU. */
static bool cpu_time_is_progress(char state, const char *function, enum stall_phase phase)
{
    return sample(state, function, 5, 100, phase).progress != sample(state, function, 5, 200, phase).progress;
}

static void a_frozen_qemu_is_distinguished_from_an_idle_or_busy_one(void **unused)
{
    (void)unused;
    assert_int_equal(sample('S', "do_sys_poll", 5, 1, PHASE_IDLE).kind, STALL_NONE);
    assert_int_equal(sample('R', "0", 5, 1, PHASE_IDLE).kind, STALL_NONE);
    assert_int_equal(stall_sample(in_dir("gone"), PHASE_IDLE).kind, STALL_NONE);
    assert_int_equal(sample('T', "do_signal_stop", 5, 1, PHASE_JOB).kind, STALL_STOPPED);
    assert_int_equal(sample('D', "rpc_wait", 5, 1, PHASE_IDLE).kind, STALL_BLOCKED);
    assert_int_equal(sample('S', "futex_wait_queue", 5, 1, PHASE_IDLE).kind, STALL_BLOCKED);
    assert_int_not_equal(sample('D', "0", 5, 1, PHASE_IDLE).progress,
                         sample('D', "0", 6, 1, PHASE_IDLE).progress);

    assert_true(cpu_time_is_progress('D', "0", PHASE_TRANSIENT));            /* preallocation */
    assert_true(cpu_time_is_progress('S', "futex_wait_queue", PHASE_JOB));   /* the end of a migration */
    assert_false(cpu_time_is_progress('S', "futex_wait_queue", PHASE_IDLE)); /* a deadlock */
    assert_false(cpu_time_is_progress('D', "rpc_wait", PHASE_JOB));          /* hung storage */
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_vm_whose_state_is_uncertain_is_reported_as_unknown_not_absent),
        cmocka_unit_test(the_agent_assumes_that_a_vm_paused_for_migration_may_run_on_another_host),
        cmocka_unit_test(a_migration_failure_before_switchover_is_recognized_from_the_libvirt_error),
        cmocka_unit_test(the_inventory_merges_libvirt_and_process_data_into_one_line_per_vm),
        cmocka_unit_test(the_inventory_says_why_the_state_of_a_vm_is_unknown),
        cmocka_unit_test(a_long_qemu_error_is_shortened_without_losing_its_cause),
        cmocka_unit_test(a_frozen_qemu_is_distinguished_from_an_idle_or_busy_one),
        cmocka_unit_test(the_last_shutdown_reason_is_read_from_the_log),
        cmocka_unit_test(a_qemu_exit_is_not_attributed_to_a_stop_request_from_before_qemu_started),
        cmocka_unit_test(the_uuid_of_a_vm_is_read_from_the_last_qemu_command_line_in_its_log),
        cmocka_unit_test(the_uuid_of_a_vm_is_found_in_rotated_domain_logs_and_libvirt_status_files),
    };

    return cmocka_run_group_tests(tests, folder_make, folder_remove);
}
