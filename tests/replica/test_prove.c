/* Once a day, the replica site boots a temporary copy of each replicated VM. This boot test records whether
 * the guest started, and then removes the copy. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <json-c/json.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"
#include "model.h"
#include "replica/protocol/message.h"
#include "replica/protocol/notes.h"
#include "replica/failover/boot_test.h"
#include "../unit/shell_command.h"

#define MIB   (1ull << 20)
#define ENTRY "web1-0f2a6a52-0c5c-4a0b-9d63-5a2b6a1c7e11"

/* What the cluster has of the copy, and what becomes of it. */
static struct {
    bool there, running, calm;
    unsigned looks, up_after; /* 0: never */
    const char *console;      /* what it says there */
    int start_rc;
    bool ends; /* by itself, soon */
    char disk[4200], added[8192];
    unsigned starts, reports, unproven;
    char text[1024];
} vm;

static struct model m;
static struct work_site site;
#define VOLUME "/dev/shm/prove.XXXXXX"
static char volume[] = VOLUME, replica[4096], copy[4096];
static char tpm[200]; /* of the copy */
static struct err e;

static void rest(void)
{
    vm.looks += vm.running;
}

static int show(struct json_object **result)
{
    struct json_object *disks = json_object_new_array();
    bool up = vm.running && vm.up_after > 0 && vm.looks >= vm.up_after;

    if (!vm.there) {
        json_object_put(disks);
        return RC_NOT_FOUND;
    }
    vm.running = vm.running && !(vm.ends && vm.looks > 1);
    *result = json_object_new_object();
    put_text(*result, "state", vm.running ? "running" : "stopped");
    put_text(*result, "error", "no node can take it");
    put_text(*result, "guest", up && vm.console == NULL ? "answers" : "");
    (void)json_object_array_add(disks, json_object_new_string(vm.disk));
    (void)json_object_array_add(disks, json_object_new_string(tpm));
    (void)json_object_object_add(*result, "disks", disks);
    return RC_OK;
}

static void say_on_console(void)
{
    char path[4200];
    FILE *f;

    (void)snprintf(path, sizeof path, "%s/console.log", copy);
    f = fopen(path, "w");
    assert_non_null(f);
    (void)fputs(vm.console, f);
    (void)fclose(f);
}

static void make_file_of_tpm(void)
{
    char command[500];

    (void)snprintf(command, sizeof command, "mkdir -p %s && touch %s/tpm2-00.permall", tpm, tpm);
    assert_int_equal(run_shell_command(command), 0);
}

static int change(const char *command, struct json_object *args)
{
    if (strcmp(command, "vm add") == 0) {
        if (vm.there) {
            return err_set(&e, RC_REFUSED, "there is a VM of that name");
        }
        vm.there = true;
        assert_string_equal(message_get_text(args, "name"), "web1-proof");
        (void)snprintf(vm.added, sizeof vm.added, "%s", message_get_text(args, "xml"));
        (void)snprintf(vm.disk, sizeof vm.disk, "%s/vda.qcow2", copy);
        assert_int_equal(access(vm.disk, F_OK), 0);
    } else if (strcmp(command, "vm start") == 0) {
        vm.starts++;
        make_file_of_tpm();
        vm.running = vm.start_rc == RC_OK;
        if (vm.running && vm.console != NULL) {
            say_on_console();
        }
        return vm.start_rc == RC_OK ? RC_OK : err_set(&e, vm.start_rc, "it would take room that is kept");
    } else if (strcmp(command, "vm stop") == 0) {
        vm.running = false;
    } else if (strcmp(command, "vm remove") == 0) {
        assert_false(vm.running);
        vm.there = false;
    } else {
        assert_string_equal(command, "site report");
        assert_string_equal(message_get_text(args, "site"), "paris");
        assert_int_equal(message_get_number(args, "replicas"), 1);
        vm.reports++;
        vm.unproven = (unsigned)message_get_number(args, "unproven");
        (void)snprintf(vm.text, sizeof vm.text, "%s", message_get_text(args, "text"));
    }
    return RC_OK;
}

static struct json_object *work(void)
{
    struct json_object *answer = json_object_new_object(), *sites = json_object_new_array();
    struct json_object *one = json_object_new_object();

    put_text(one, "name", "paris");
    put_bool(one, "prove", vm.calm);
    (void)json_object_array_add(sites, one);
    (void)json_object_object_add(answer, "sites", sites);
    return answer;
}

static int call(void *ctx, const char *command, struct json_object *args, struct json_object **result,
                struct err *err)
{
    int rc;

    (void)ctx;
    if (strcmp(command, "replica work") == 0) {
        *result = work();
        return RC_OK;
    }
    rc = strcmp(command, "vm show") == 0 ? show(result) : change(command, args);
    if (rc != RC_OK && err != NULL) {
        *err = e;
    }
    json_object_put(args);
    return rc;
}

static const struct daemon daemon_of_test = {call, NULL};
static const struct boot_tester boot_tester = {&daemon_of_test, rest};

static void make_folder(const char *folder)
{
    char command[4300];

    (void)snprintf(command, sizeof command, "mkdir -p %s", folder);
    assert_int_equal(run_shell_command(command), 0);
}

/* A replica with one point. */
static int begin(void **state)
{
    static struct store s;
    char folder[4096];

    (void)state;
    memset(&vm, 0, sizeof vm);
    vm.calm = true;
    assert_non_null(mkdtemp(volume));
    site = (struct work_site){.name = "paris", .prove = true};
    (void)snprintf(site.folder, sizeof site.folder, "%s", volume);
    (void)snprintf(folder, sizeof folder, "%s/replicas/paris", volume);
    make_folder(folder);
    (void)snprintf(replica, sizeof replica, "%s/replicas/paris/" ENTRY, volume);
    (void)snprintf(copy, sizeof copy, "%s/replica-proofs/paris/" ENTRY, volume);
    (void)snprintf(tpm, sizeof tpm, "%s/firmware/web1-proof-0b1c2d3e-0001-4a5b-8c6d-7e8f90a1b2c4/tpm",
                   volume);
    model_begin(&m, 7, 4 * MIB);
    assert_int_equal(store_open(&s, m.folder, true, &e), RC_OK);
    model_step(&m, 10, 0);
    assert_int_equal(model_send(&m, &s, 0, &e), RC_OK);
    store_close(&s);
    return rename(m.folder, replica);
}

static int end(void **state)
{
    char command[200];

    (void)state;
    model_end(&m);
    (void)snprintf(command, sizeof command, "rm -rf %s", volume);
    (void)snprintf(volume, sizeof volume, "%s", VOLUME);
    return run_shell_command(command);
}

static void nothing_is_left(void)
{
    struct store s;

    assert_false(vm.there);
    assert_int_not_equal(access(copy, F_OK), 0);
    assert_int_not_equal(access(tpm, F_OK), 0);
    assert_int_equal(store_open_readonly(&s, replica, &e), RC_OK);
    assert_int_equal(s.tests, 0);
    store_close(&s);
}

static void prove(struct boot_test_result *p)
{
    int rc = boot_test_run_next_due(&boot_tester, &site, &e);

    if (rc != 1) {
        fail_msg("%d: %s", rc, e.msg);
    }
    boot_test_result_read(p, replica);
    nothing_is_left();
}

static void a_replica_passes_its_boot_test_if_the_guest_agent_responds(void **state)
{
    struct boot_test_result p;

    (void)state;
    vm.up_after = 5;
    prove(&p);
    assert_string_equal(p.by, "its guest agent");
    assert_true(p.proven_ms > 0 && p.proven_ms == p.tried_ms);
    assert_non_null(strstr(vm.added, "console.log"));
    assert_null(strstr(vm.added, "<uuid>0b1c2d3e-")); /* the original's */
    assert_int_equal(vm.reports, 1);
    assert_int_equal(vm.unproven, 0);
    assert_int_equal(boot_test_run_next_due(&boot_tester, &site, &e), 0); /* until tomorrow */
    assert_int_equal(vm.starts, 1);

    p.tried_ms += INT64_C(30) * BOOT_TEST_EVERY_MS; /* as if the clock had been ahead */
    boot_test_result_write(&p, replica);
    prove(&p);
    assert_int_equal(vm.starts, 2);
}

static void a_replica_passes_its_boot_test_if_the_console_shows_a_login_prompt(void **state)
{
    struct boot_test_result p;

    (void)state;
    vm.console = "Debian GNU/Linux 12 web1 ttyS0\r\n\r\nweb1 login: ";
    prove(&p);
    assert_string_equal(p.by, "its console");
}

static void a_replica_fails_its_boot_test_if_the_guest_kernel_panics(void **state)
{
    struct boot_test_result p;

    (void)state;
    vm.console = "Begin: Mounting root ...\r\nKernel panic - not syncing: VFS\r\n";
    prove(&p);
    assert_int_equal(p.proven_ms, 0);
    assert_non_null(strstr(p.error, "Kernel panic - not syncing: VFS"));
    assert_int_equal(vm.unproven, 1);
    assert_non_null(strstr(vm.text, "VM 'web1': "));
    assert_int_equal(boot_test_run_next_due(&boot_tester, &site, &e), 0); /* for a while */

    p.tried_ms -= BOOT_TEST_RETRY_MS; /* mended */
    boot_test_result_write(&p, replica);
    vm.console = NULL;
    vm.up_after = 1;
    prove(&p);
    assert_string_equal(p.error, "");
    assert_int_equal(vm.unproven, 0);
}

static void a_replica_fails_its_boot_test_if_the_vm_stops_while_booting(void **state)
{
    struct boot_test_result p;

    (void)state;
    vm.ends = true;
    prove(&p);
    assert_non_null(strstr(p.error, "stopped before it finished booting"));
}

static void a_replicas_boot_test_is_postponed_if_production_vms_need_the_capacity(void **state)
{
    struct boot_test_result p;

    (void)state;
    vm.calm = false;
    prove(&p);
    assert_non_null(strstr(p.waits, "another VM is waiting"));
    assert_string_equal(p.error, "");
    assert_int_equal(vm.unproven, 0);

    p.tried_ms -= BOOT_TEST_RETRY_MS;
    boot_test_result_write(&p, replica);
    vm.start_rc = RC_REFUSED;
    prove(&p);
    assert_non_null(strstr(p.waits, "room that is kept"));
    assert_string_equal(p.error, "");
}

/* The boot tester was killed while its copy was running. */
static void a_vm_left_behind_by_a_killed_boot_test_is_removed(void **state)
{
    struct store s;
    struct boot_test_result p = {.tried_ms = 0};
    char *xml = NULL;

    (void)state;
    assert_int_equal(store_open(&s, replica, false, &e), RC_OK);
    assert_int_equal(store_create_test_copy(&s, 0, copy, &xml, &e), RC_OK);
    store_close(&s);
    free(xml);
    vm.there = vm.running = true;
    (void)snprintf(vm.disk, sizeof vm.disk, "%s/vda.qcow2", copy);
    vm.console = "";
    say_on_console();
    p.tried_ms = realtime_ms(); /* none is due */
    boot_test_result_write(&p, replica);
    assert_int_equal(boot_test_run_next_due(&boot_tester, &site, &e), 0);
    nothing_is_left();
}

static void a_boot_test_does_not_remove_an_unrelated_vm_that_has_the_test_vms_name(void **state)
{
    struct boot_test_result p;

    (void)state;
    make_folder(copy);
    vm.there = vm.running = true;
    (void)snprintf(vm.disk, sizeof vm.disk, "/srv/web1-proof.qcow2");
    assert_int_equal(boot_test_run_next_due(&boot_tester, &site, &e), 1);
    assert_true(vm.there && vm.running);
    boot_test_result_read(&p, replica);
    assert_string_equal(p.error, "there is a VM of that name");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_replica_passes_its_boot_test_if_the_guest_agent_responds, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_replica_passes_its_boot_test_if_the_console_shows_a_login_prompt,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_replica_fails_its_boot_test_if_the_guest_kernel_panics, begin, end),
        cmocka_unit_test_setup_teardown(a_replica_fails_its_boot_test_if_the_vm_stops_while_booting, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_replicas_boot_test_is_postponed_if_production_vms_need_the_capacity,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_vm_left_behind_by_a_killed_boot_test_is_removed, begin, end),
        cmocka_unit_test_setup_teardown(
            a_boot_test_does_not_remove_an_unrelated_vm_that_has_the_test_vms_name, begin, end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
