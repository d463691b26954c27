/*
 * A VM must not start if one of its disk images was replaced, or is a backing file of another VM's disk. The
 * resource agent detects both cases. These tests check that the daemon gives the agent the necessary image
 * metadata, and stores the metadata that the agent returns. See rules D10 and D11 in docs/dev/rules.md.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <stdint.h>
#include <cmocka.h>

#include "core/vm/images.h"
#include "tests/unit/shell_kit.h"

#define DISK    "disk,vda,12,100,/var/lib/clusterd/volumes/v/web.img;"
#define STOPPED "disk,vda,12,200,/var/lib/clusterd/volumes/v/web.img;"
#define LOST    "lost,vda,12,100,/var/lib/clusterd/volumes/v/web.img;"

static const char *param(struct kit *k, const char *action, const char *key)
{
    const struct kit_run *r = kit_find(k, action);

    assert_non_null(r);
    return event_get(&r->param, key) != NULL ? event_get(&r->param, key) : "";
}

static void stop(struct kit *k)
{
    kit_add_vm(k);
    kit_end(k, kit_find(k, "start"), 0, "record: " DISK "\nrecorded: running\nstate: running\n");
    assert_string_equal(kit_web(k)->images.record, DISK);
    assert_int_equal(kit_command(k, EV_CMD_VM_STOP, "web", NULL, NULL), 0);
    assert_string_equal(param(k, "stop", "image_check"), "guard");
}

static void stopped(struct kit *k)
{
    stop(k);
    kit_end(k, kit_find(k, "stop"), 0, "state: absent\nrecord: " STOPPED "\nrecorded: stopped\n");
    assert_string_equal(kit_web(k)->images.record, STOPPED);
}

static void a_manual_override_of_the_disk_image_check_applies_to_only_one_vm_start(void **state)
{
    struct kit k;

    (void)state;
    stopped(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, "confirm_images", "yes", NULL), 0);
    assert_string_equal(param(&k, "start", "image_check"), "confirmed");
    kit_end(&k, kit_find(&k, "start"), 0, "record: " DISK "\nrecorded: running\nstate: running\n");
    for (int i = 0; i < 10 && kit_find(&k, "start") == NULL; i++) { /* it crashes */
        shell_look(k.sh);
        kit_pass(&k, 1200);
        kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    }
    assert_string_equal(param(&k, "start", "image_check"), "start");
    assert_string_equal(param(&k, "start", "images_sealed"), "0");
    kit_close(&k);
}

/* Otherwise the VM's own writes would look like a restored copy, or a second attempt would skip the check. */
static void a_failed_vm_start_marks_the_images_as_used_only_if_qemu_was_launched(void **state)
{
    struct kit k;

    (void)state;
    stopped(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, NULL), 0);
    assert_string_equal(param(&k, "start", "images_sealed"), "1");
    kit_end(&k, kit_find(&k, "start"), 1, "begun: no\n");
    assert_int_equal(kit_web(&k)->images.launches, 0);
    kit_close(&k);

    stopped(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, NULL), 0);
    kit_end(&k, kit_find(&k, "start"), 1, "record: " DISK "\nrecorded: running\n");
    assert_int_equal(kit_web(&k)->images.launches, 1);
    assert_string_equal(kit_web(&k)->images.record, STOPPED);
    kit_close(&k);
}

/* The agent may rely on what it has read of other VMs' disks only if it did so after the request. */
static void a_vm_start_requires_a_fresh_scan_of_the_disk_images_of_other_vms(void **state)
{
    unsigned long long before;
    struct kit k;

    (void)state;
    stopped(&k);
    before = k.sh->replica.applied;
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, NULL), 0);
    assert_true(strtoull(strrchr(param(&k, "start", "images_time"), ' '), NULL, 10) > before);
    kit_close(&k);
}

#define OTHER(name) "other,,0,0,/var/lib/clusterd/volumes/v/" name "/disk;"

static void add_vm(struct kit *k, const char *name, char digit)
{
    char uuid[] = "00000000-0000-4000-8000-000000000000", disk[80];

    uuid[0] = digit;
    (void)snprintf(disk, sizeof disk, "/var/lib/clusterd/volumes/v/%s/disk", name);
    assert_int_equal(kit_command(k, EV_CMD_VM_ADD, name, "<domain/>", "uuid", uuid, "memory_mib", "64",
                                 "disk", disk, NULL),
                     0);
}

/* Ends the oldest start with a survey as of this journal index, in which only `clone` has a backing file. */
static void end_start_with_survey(struct kit *k, uint64_t index)
{
    char output[200];

    (void)snprintf(output, sizeof output, "layered: " OTHER("clone") "\nsurveyed: %llu\nstate: running\n",
                   (unsigned long long)index);
    kit_end(k, kit_find(k, "start"), 0, output);
}

static void add_five_vms_that_start_in_turn(struct kit *k)
{
    static const char *const names[] = {"a", "b", "c", "clone", "plain"};

    stopped(k);
    assert_int_equal(kit_command(k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "1", NULL), 0);
    for (unsigned i = 0; i < 5; i++) {
        add_vm(k, names[i], (char)('1' + i));
    }
    for (struct kit_run *r; (r = kit_find(k, "inventory")) != NULL;) {
        kit_end(k, r, 0, NOTHING);
    }
}

static void vms_started_by_one_command_share_one_scan_for_qcow2_overlays(void **state)
{
    char before[24];
    uint64_t surveyed;
    struct kit k;

    (void)state;
    add_five_vms_that_start_in_turn(&k);
    (void)snprintf(before, sizeof before, "%llu", (unsigned long long)k.sh->replica.applied);
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "a", NULL, "requested_at", before, NULL), 0);
    surveyed = k.sh->replica.applied;
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "b", NULL, "requested_at", before, NULL), 0);
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "c", NULL, "requested_at", before, NULL), 0);
    end_start_with_survey(&k, surveyed);
    assert_string_equal(kit_find(&k, "start")->images, OTHER("clone"));
    kit_close(&k);
}

static void a_vm_start_does_not_reuse_a_backing_file_scan_older_than_its_request(void **state)
{
    uint64_t surveyed;
    struct kit k;

    (void)state;
    add_five_vms_that_start_in_turn(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "a", NULL, NULL), 0);
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "b", NULL, NULL), 0);
    assert_string_equal(param(&k, "start", "images_survey"), "1");
    assert_non_null(strstr(kit_find(&k, "start")->images, OTHER("plain")));
    surveyed = k.sh->replica.applied;
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "c", NULL, NULL), 0);

    end_start_with_survey(&k, surveyed); /* b gets the overlay, and the VM that has changed since */
    assert_string_equal(kit_find(&k, "start")->images, OTHER("c") OTHER("clone"));
    assert_string_equal(param(&k, "start", "images_survey"), "");

    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n"); /* c was requested after the survey */
    assert_non_null(strstr(kit_find(&k, "start")->images, OTHER("plain")));
    kit_close(&k);
}

static void stopping_a_vm_is_aborted_if_its_open_disk_image_has_been_deleted(void **state)
{
    struct kit k;

    (void)state;
    stop(&k);
    kit_end(&k, kit_find(&k, "stop"), 1, "record: " LOST "\nrecorded: running\n");
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    assert_true(vm_holds_last_copy_of_image(k.sh->replica.st, kit_web(&k), NULL));
    assert_null(kit_find(&k, "stop"));
    assert_int_equal(kit_web(&k)->wanted, WANT_RUNNING);
    kit_close(&k);
}

static void a_failed_rescue_of_a_deleted_image_is_repeated_after_a_pause(void **state)
{
    struct kit k;

    (void)state;
    stop(&k);
    kit_end(&k, kit_find(&k, "stop"), 1, "record: " LOST "\nrecorded: running\n");
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    kit_pass(&k, 1000);
    assert_non_null(kit_find(&k, "rescue-disks"));
    kit_end(&k, kit_find(&k, "rescue-disks"), 1, "");
    kit_pass(&k, 10000);
    assert_null(kit_find(&k, "rescue-disks"));
    kit_pass(&k, 11000);
    assert_non_null(kit_find(&k, "rescue-disks"));
    kit_close(&k);
}

static void resetting_the_recorded_image_metadata_of_a_volume_skips_running_vms(void **state)
{
    struct kit k;

    (void)state;
    stopped(&k);
    images_clear_records_on_volume(k.sh->replica.st, state_volume(k.sh->replica.st, "v"));
    assert_string_equal(kit_web(&k)->images.record, "");
    kit_close(&k);

    stop(&k); /* it still runs, and its record shows whether its image is lost */
    images_clear_records_on_volume(k.sh->replica.st, state_volume(k.sh->replica.st, "v"));
    assert_string_equal(kit_web(&k)->images.record, DISK);
    kit_close(&k);
}

static unsigned count_image_runs(const struct kit *k)
{
    unsigned count = 0;

    for (unsigned i = 0; i < k->runs; i++) {
        count += strcmp(k->run[i].action, "images") == 0;
    }
    return count;
}

static void the_run_that_compares_a_vm_also_records_its_images(void **state)
{
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 0, "record: " DISK "\nrecorded: running\nstate: running\n");
    kit_take_inventory(&k, REV("1"));
    assert_string_equal(param(&k, "disks", "image_check"), "running");
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\nrecord: " STOPPED "\nrecorded: running\n");
    kit_pass(&k, 1000);
    assert_string_equal(kit_web(&k)->images.record, STOPPED);
    assert_int_equal(count_image_runs(&k), 0);

    kit_take_inventory(&k, REV("2"));
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\n"); /* the storage was slow */
    kit_pass(&k, 1000);
    assert_int_equal(count_image_runs(&k), 1);
    kit_close(&k);
}

/* D2: the source of a long migration may crash, and the VM would then start from its old image. */
static void a_migrating_vm_is_looked_at_only_if_its_definition_changes(void **state)
{
    struct state *s;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_take_inventory(&k, NOTHING);
    s = k.sh->replica.st;
    state_job(s, kit_web(&k)->job)->kind = JOB_MIGRATE;
    shell_look_at_vm(k.sh, &(struct vm_change){.name = "web"});
    assert_false(k.sh->inventory.again);
    shell_look_at_vm(k.sh, &(struct vm_change){.name = "web", .definition = true});
    assert_true(k.sh->inventory.again);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_manual_override_of_the_disk_image_check_applies_to_only_one_vm_start),
        cmocka_unit_test(a_failed_vm_start_marks_the_images_as_used_only_if_qemu_was_launched),
        cmocka_unit_test(a_vm_start_requires_a_fresh_scan_of_the_disk_images_of_other_vms),
        cmocka_unit_test(a_vm_start_does_not_reuse_a_backing_file_scan_older_than_its_request),
        cmocka_unit_test(vms_started_by_one_command_share_one_scan_for_qcow2_overlays),
        cmocka_unit_test(stopping_a_vm_is_aborted_if_its_open_disk_image_has_been_deleted),
        cmocka_unit_test(the_run_that_compares_a_vm_also_records_its_images),
        cmocka_unit_test(a_migrating_vm_is_looked_at_only_if_its_definition_changes),
        cmocka_unit_test(a_failed_rescue_of_a_deleted_image_is_repeated_after_a_pause),
        cmocka_unit_test(resetting_the_recorded_image_metadata_of_a_volume_skips_running_vms),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
