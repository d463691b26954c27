/* The shell looks around: what inventories, disks and volumes tell, and when they tell nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "core/vm/processor.h"
#include "core/state_edit.h"
#include "tests/unit/shell_kit.h"

static struct vm *web(const struct kit *k)
{
    return state_vm(k->sh->replica.st, "web");
}

/* Its next inventory is under way. */
static struct kit_run *begin_look(struct kit *k)
{
    shell_look(k->sh);
    kit_pass(k, 1200);
    return kit_find(k, "inventory");
}

static void running(struct kit *k)
{
    kit_add_vm(k);
    kit_end(k, kit_find(k, "start"), 0, "state: running\n");
}

/* --------------------------------------------------------------------------------------------- inventories
 */

/* S2: libvirt hangs, and the VMs are to end all the same. */
static void without_quorum_libvirt_is_not_waited_for(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "no_quorum_timeout_ms", "10000", NULL), 0);
    r = begin_look(&k);
    assert_int_equal(r->timeout_ms, AGENT_LOOK_MS);
    kit_end(&k, r, 0, NOTHING);
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 5500);
    assert_int_equal(kit_find(&k, "inventory")->timeout_ms, 1000);
    kit_close(&k);
}

/* Inconclusive inventories during a long job have raised the retry delay. Then libvirtd restarts. */
static void the_first_failed_inventory_is_retried_after_a_second(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_open(&k);
    r = begin_look(&k);
    k.sh->inventory.pause_ms = 9000;
    kit_end(&k, r, 1, "libvirt: unreachable\n");
    kit_pass(&k, 1200);
    assert_non_null(kit_find(&k, "inventory"));
    kit_close(&k);
}

/* The core ignores a report during the VM's job, which can be a migration of half an hour. */
static void no_inventory_is_reported_for_a_vm_with_a_job_on_another_node(void **state)
{
    uint64_t index;
    struct job *j;
    struct kit k;

    (void)state;
    running(&k);
    j = state_add_job(k.sh->replica.st, 9999, JOB_MIGRATE);
    assert_non_null(j);
    j->node = 2;
    web(&k)->job = j->id;
    web(&k)->unseen = NODE_BIT(1);
    index = web(&k)->inventoried;
    kit_end(&k, begin_look(&k), 0, RUNS);
    assert_int_equal(web(&k)->inventoried, index);
    kit_pass(&k, 500);
    assert_null(kit_find(&k, "inventory"));
    web(&k)->job = 0;
    kit_pass(&k, 1000);
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    assert_int_equal(web(&k)->unseen, 0);
    kit_close(&k);
}

/* Lets the inventories fail until the node checks its libvirtd, and returns that program. */
static struct kit_run *fail_inventories(struct kit *k)
{
    for (unsigned seconds = 0; seconds < 60; seconds++) {
        struct kit_run *check = kit_find(k, "check-libvirtd"), *restart = kit_find(k, "restart-libvirtd");

        if (check != NULL || restart != NULL) {
            return check != NULL ? check : restart;
        }
        inventory_request_refresh(&k->sh->inventory, true);
        kit_pass(k, 1000);
        if (kit_find(k, "inventory") != NULL) {
            kit_end(k, kit_find(k, "inventory"), 1, "libvirt: unreachable\nend 0\n");
        }
    }
    fail_msg("libvirtd was never checked");
    return NULL;
}

/* N6 */
static void libvirtd_is_not_restarted_during_a_start(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    r = fail_inventories(&k);
    assert_string_equal(r->action, "check-libvirtd");
    kit_end(&k, r, 0, "libvirtd: hung\ntrouble: \n");
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    assert_string_equal(fail_inventories(&k)->action, "restart-libvirtd");
    kit_close(&k);
}

/* C3: its node was lost for a moment, and its job with it. The agent launches the VM just after the inventory
 * has looked for it, and nobody takes its result. */
static void an_agent_that_ends_during_a_look_is_minded(void **state)
{
    struct kit_run *r;
    uint64_t since;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    state_remove_job(k.sh->replica.st, state_job(k.sh->replica.st, web(&k)->job));
    web(&k)->job = 0;
    web(&k)->wait = true; /* it is not asked at once */
    since = web(&k)->claim[0].index;
    r = begin_look(&k);
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    kit_end(&k, r, 0, NOTHING);
    assert_int_equal(web(&k)->claims, 1);
    assert_int_equal(web(&k)->claim[0].index, since); /* else it was let go, and is started anew */
    assert_string_equal(k.sh->inventory.ended, "");   /* nor is the agent asked why it stopped */
    kit_close(&k);
}

/* C3: the same, after more others than are remembered. */
static void many_agents_that_end_during_a_look_are_minded(void **state)
{
    struct kit_run *r;
    uint64_t since;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    state_remove_job(k.sh->replica.st, state_job(k.sh->replica.st, web(&k)->job));
    web(&k)->job = 0;
    web(&k)->wait = true;
    since = web(&k)->claim[0].index;
    r = begin_look(&k);
    for (unsigned i = 0; i < TOUCHED_MAX; i++) {
        struct run *other = run_new(&k.sh->runs, RUN_JOB);

        snprintf(other->uuid, sizeof other->uuid, "%u", i);
        run_free(&k.sh->runs, other);
    }
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    kit_end(&k, r, 0, NOTHING);
    assert_int_equal(web(&k)->claims, 1);
    assert_int_equal(web(&k)->claim[0].index, since);
    assert_string_equal(k.sh->inventory.ended, "");
    kit_close(&k);
}

/* C1: the source of a live migration reports its end while the target's inventory is in progress. */
static void an_inventory_does_not_override_a_newer_report(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    running(&k);
    r = begin_look(&k);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "no_quorum_timeout_ms", "10000", NULL), 0);
    web(&k)->changed = web(&k)->claim[0].index = shell_state(k.sh)->index;
    kit_end(&k, r, 0, "libvirt: ok\nvm " UUID " paused web pid=12 lock=free\nend 1\n");
    assert_int_equal(web(&k)->claim[0].obs, OBS_RUNNING);
    kit_close(&k);
}

/* N1: the inventory would let the agent's target rejoin, and the agent could then power it off. */
static void no_inventory_while_an_old_fence_agent_runs(void **state)
{
    struct kit k;

    (void)state;
    kit_start(&k);
    k.fence_orphans = true;
    kit_settle(&k);
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_JOINING);
    k.fence_orphans = false;
    kit_end(&k, begin_look(&k), 0, NOTHING);
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_ONLINE);
    kit_close(&k);
}

/* D3, N2: the node cannot leave cleanly until an inventory shows that its killed copy agent is gone. */
static void a_leaving_node_reports_its_copy_agents_exit(void **state)
{
    struct kit k;

    (void)state;
    running(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VM_STOP, "web", NULL, NULL), 0);
    kit_end(&k, kit_find(&k, "stop"), 0, "state: absent\n");
    kit_end(&k, begin_look(&k), 0, NOTHING);
    web(&k)->copy = calloc(1, sizeof *web(&k)->copy);
    assert_non_null(web(&k)->copy);
    web(&k)->copy->agent_on = 1;
    state_touch(k.sh->replica.st, NULL);
    state_touch_end(k.sh->replica.st);
    shell_leave(k.sh);
    for (int i = 0; i < 10 && !shell_may_exit(k.sh); i++) {
        kit_pass(&k, 1000);
        kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    }
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_OFFLINE);
    kit_close(&k);
}

/* In a new term libvirt cannot tell yet what there is of the VM, whose guest has shut down meanwhile. That is
 * its owner's word, also where a later look finds it out. */
static void a_probe_asks_how_a_vm_ended(void **state)
{
    struct journal_event resign = {.type = JOURNAL_EV_RESIGN};
    struct kit_run *r;
    struct kit k;

    (void)state;
    running(&k);
    assert_int_equal(driver_feed(&k.sh->driver, &resign, NULL), 0);
    kit_pass(&k, 4000);
    kit_end(&k, kit_find(&k, "inventory"), 0,
            "libvirt: ok\nvm " UUID " unknown web pid=0 lock=free\nend 1\n");
    assert_int_equal(web(&k)->claim[0].obs, OBS_UNKNOWN);
    r = kit_find(&k, "inventory");
    assert_string_equal(event_get(&r->param, "uuid"), UUID);
    assert_string_equal(event_get(&r->param, "ended"), UUID " web");
    kit_end(&k, r, 0, "libvirt: ok\nvm " UUID " shutdown web pid=0 lock=free\nend 1\n");
    assert_int_equal(web(&k)->claims, 0);
    assert_int_equal(web(&k)->wanted, WANT_STOPPED);
    kit_close(&k);
}

#define GONE "libvirt: ok\nvm " UUID " absent web pid=0 lock=free cause=memory why=the%20kernel\nend 1\n"

/* It is gone: a second look tells why, and that is what is said of it. Its memory has no room there, so it
 * starts elsewhere if it can. */
static void a_look_tells_why_a_vm_has_ended(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    running(&k);
    kit_end(&k, begin_look(&k), 0, NOTHING);
    r = kit_find(&k, "inventory");
    assert_string_equal(event_get(&r->param, "ended"), UUID " web ");
    assert_string_equal(event_get(&r->param, "detail"), "1");
    assert_int_equal(web(&k)->claims, 1);
    kit_end(&k, r, 0, GONE);
    assert_string_equal(web(&k)->end.cause, "memory");
    assert_string_equal(web(&k)->end.text, "the kernel");
    assert_int_equal(web(&k)->wanted, WANT_RUNNING);
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    assert_string_equal(web(&k)->end.text, "the kernel"); /* it is kept */
    kit_end(&k, begin_look(&k), 0, NOTHING);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    assert_int_equal(web(&k)->end.time_ms, 0); /* but is not why it has ended this time */
    kit_close(&k);
}

/* A resume that finds a crashed guest stops it. That counts as a crash, with its cause. */
static void a_failed_resume_reports_a_crashed_guest(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    running(&k);
    kit_end(&k, begin_look(&k), 0, "libvirt: ok\nvm " UUID " paused web pid=3 lock=free\nend 1\n");
    kit_end(&k, kit_find(&k, "resume"), 1, "");
    r = kit_find(&k, "inventory");
    assert_string_equal(event_get(&r->param, "ended"), UUID " web");
    kit_end(&k, r, 0,
            "libvirt: ok\nvm " UUID " absent web pid=0 lock=free cause=internal-error why=KVM\nend 1\n");
    assert_string_equal(web(&k)->end.cause, "internal-error");
    assert_int_equal(web(&k)->restarts, 1);
    kit_close(&k);
}

#define WATCHDOG_RESET  "progress: " UUID " 0 1"
#define WATCHDOG_DUMPED "progress: " UUID " 5 0"

static void a_guest_that_fails_in_a_loop_is_reported_in_sums(void **state)
{
    struct kit k;

    (void)state;
    running(&k);
    shell_guest_failed(k.sh, "progress: " UUID " 99 1");
    shell_guest_failed(k.sh, "progress: no-such-vm 0 1");
    for (unsigned i = 0; i < 50; i++) {
        shell_guest_failed(k.sh, WATCHDOG_RESET);
        kit_pass(&k, 100);
    }
    assert_int_equal(web(&k)->failure.count, GUEST_FAILURE_PROMPT_REPORTS);
    kit_pass(&k, GUEST_FAILURE_REPORT_MS);
    assert_int_equal(web(&k)->failure.count, 50);
    shell_guest_failed(k.sh, WATCHDOG_DUMPED); /* a reset does not wait for the next sum */
    kit_pass(&k, 100);
    assert_non_null(kit_find(&k, "reset"));
    kit_close(&k);
}

/* Its start has failed, and nobody has seen it run: its host knows of no end, for there was none. */
static void what_never_ran_has_not_ended(void **state)
{
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 1, "");
    kit_end(&k, kit_find(&k, "inventory"), 0,
            "libvirt: ok\nvm " UUID " absent web pid=0 lock=free cause=unknown why=?\nend 1\n");
    assert_int_equal(web(&k)->end.time_ms, 0);
    kit_close(&k);
}

/* Nothing resumes it but its start. */
static void what_was_suspended_by_hand_stays_so(void **state)
{
    struct kit k;

    (void)state;
    running(&k);
    kit_end(&k, begin_look(&k), 0, "libvirt: ok\nvm " UUID " suspended web pid=3 lock=free\nend 1\n");
    assert_true(web(&k)->suspended);
    kit_pass(&k, 5000);
    assert_int_equal(web(&k)->op, 0);
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, NULL), 0);
    assert_null(event_get(&kit_find(&k, "resume")->param, "stay_paused"));
    kit_end(&k, kit_find(&k, "resume"), 0, "state: running\n");
    assert_false(web(&k)->suspended);
    kit_close(&k);
}

/* --------------------------------------------------------------------------------------------------- disks
 */

#define REV   "libvirt: ok\nvm " UUID " running web pid=3 lock=free rev=1f\nend 1\n"
#define BASE  "/var/lib/clusterd/volumes/v/base.img"
#define MOVED "image: /var/lib/clusterd/volumes/v/new.img\nbelow: " BASE "\nxml: <new/>\ndisks: 6 bytes\n"

/* The VM starts only where that image is, too, and the volume under it is not taken away. */
static void an_image_below_a_disk_is_needed(void **state)
{
    struct kit k;

    (void)state;
    running(&k);
    kit_end(&k, begin_look(&k), 0, REV);
    kit_end(&k, kit_find(&k, "disks"), 0, MOVED);
    assert_string_equal(web(&k)->xml, "<new/>");
    assert_int_equal(web(&k)->disks, 2);
    assert_string_equal(web(&k)->disk[1], BASE);
    kit_close(&k);
}

/* It has moved away and back since the agent looked, and its disks may be other ones now. */
static void an_old_look_at_disks_tells_nothing(void **state)
{
    struct kit k;

    (void)state;
    running(&k);
    kit_end(&k, begin_look(&k), 0, REV);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), 0);
    web(&k)->claim[0].index = k.sh->replica.applied;
    kit_end(&k, kit_find(&k, "disks"), 0, MOVED);
    assert_string_equal(web(&k)->xml, "<domain/>");
    kit_end(&k, begin_look(&k), 0, REV);
    kit_end(&k, kit_find(&k, "disks"), 0, MOVED); /* it was asked again */
    assert_string_equal(web(&k)->xml, "<new/>");
    kit_close(&k);
}

/* The agent breaks its lines anywhere between two bytes. */
static void a_character_may_span_two_lines_of_xml(void **state)
{
    struct kit k;

    (void)state;
    running(&k);
    kit_end(&k, begin_look(&k), 0, REV);
    kit_end(&k, kit_find(&k, "disks"), 0, "image: " BASE "\nxml: <a>+%C3\nxml: %A4</a>\ndisks: 10 bytes\n");
    assert_string_equal(web(&k)->xml, "<a>+\xc3\xa4</a>");
    kit_close(&k);
}

static int parse_stopped_vm(const char *uuid, const char *why, struct listing *list)
{
    char text[200];

    snprintf(text, sizeof text, "libvirt: ok\nvm %s absent web pid=0 lock=free why=%s\nend 1\n", uuid, why);
    return listing_parse(text, list, NULL);
}

static void an_inventory_has_only_canonical_uuids_and_printable_reasons(void **state)
{
    static const char *const bad[] = {"a%", "a%2", "%zz", "%00", "%01", "%0A", "%1b", "%1F"};
    struct listing list;

    (void)state;
    assert_int_equal(parse_stopped_vm(UUID, "a%20+%25%FF%7f", &list), 0);
    assert_string_equal(list.vm[0].why, "a +%\xff\x7f");
    listing_fini(&list);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(parse_stopped_vm(UUID, bad[i], &list), RC_BAD_INPUT);
    }
    assert_int_equal(parse_stopped_vm("00000000-0000-4000-8000-00000000000A", "a", &list), RC_BAD_INPUT);
    assert_int_equal(parse_stopped_vm("00000000-0000-4000-80000-0000000000a", "a", &list), RC_BAD_INPUT);
}

/* What it was given is in its definition, and counts for its place. Why it cannot move is known without that.
 */
static void the_whole_definition_follows(void **state)
{
    static const char stuck[] = "restart: it has a host device\nstuck_live: 1\n";
    char output[512];
    struct kit k;

    (void)state;
    running(&k);
    kit_end(&k, begin_look(&k), 0, REV);
    assert_string_equal(event_get(&kit_find(&k, "disks")->param, "whole"), "1");
    (void)snprintf(output, sizeof output, "%sdisks: as defined\n", stuck);
    kit_end(&k, kit_find(&k, "disks"), 0, output);
    assert_string_equal(web(&k)->restart, "it has a host device");
    assert_true(web(&k)->stuck_live);
    assert_string_equal(web(&k)->xml, "<domain/>");
    kit_end(&k, begin_look(&k), 0, "libvirt: ok\nvm " UUID " running web pid=3 lock=free rev=20\nend 1\n");
    kit_end(&k, kit_find(&k, "disks"), 0,
            "image: /var/lib/clusterd/volumes/v/new.img\nmemory_mib: 300\ncpus: 3\nnetwork: bridge:br1\n"
            "xml: <new/>\ndisks: 6 bytes\n");
    assert_string_equal(web(&k)->xml, "<new/>");
    assert_int_equal(web(&k)->memory_mib, 300);
    assert_int_equal(web(&k)->cpus, 3);
    assert_string_equal(web(&k)->network[0], "bridge:br1");
    assert_string_equal(web(&k)->restart, "");
    assert_false(web(&k)->stuck_live);
    kit_close(&k);
}

static void a_running_blocker_comes_and_goes(void **state)
{
    static const char blocked[] = "disks: as defined\nblocker: nvme\n";
    static const char changed[] = "libvirt: ok\nvm " UUID " running web pid=3 lock=free rev=20\nend 1\n";
    struct kit k;

    (void)state;
    running(&k);
    for (int i = 0; i < 2; i++) { /* the second check confirms that the state has it */
        kit_end(&k, begin_look(&k), 0, REV);
        kit_end(&k, kit_find(&k, "disks"), 0, blocked);
        assert_string_equal(web(&k)->fixed, "nvme");
    }
    kit_end(&k, begin_look(&k), 0, REV);
    assert_null(kit_find(&k, "disks"));
    kit_end(&k, begin_look(&k), 0, changed);
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\nagain: QEMU is busy\n");
    assert_string_equal(web(&k)->fixed, "nvme");
    kit_end(&k, begin_look(&k), 0, changed);
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\n");
    assert_string_equal(web(&k)->fixed, "");
    kit_close(&k);
}

static void a_block_job_is_reported_but_is_not_a_blocker(void **state)
{
    struct kit k;

    (void)state;
    running(&k);
    kit_end(&k, begin_look(&k), 0, REV);
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\ndisk_job: copy:vda\n");
    assert_string_equal(web(&k)->disk_job, "copy:vda");
    assert_string_equal(web(&k)->fixed, "");
    kit_end(&k, begin_look(&k), 0, REV);
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\n");
    assert_string_equal(web(&k)->disk_job, "");
    kit_close(&k);
}

/* Simulator seed 1798650025. The new revision is chosen so that a sum of revision and level stays the same.
 */
static void a_disk_move_during_a_level_change_is_noticed(void **state)
{
    char changed[200];
    struct kit k;
    uint64_t hash;

    (void)state;
    running(&k);
    k.sh->replica.st->level = 10;
    kit_end(&k, begin_look(&k), 0, REV);
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\n");
    k.sh->replica.st->level = 11;
    hash = web(&k)->xml_hash.lo;
    (void)snprintf(changed, sizeof changed,
                   "libvirt: ok\nvm " UUID " running web pid=3 lock=free rev=%llx\nend 1\n",
                   (unsigned long long)(((0x1f ^ hash) - 1) ^ hash));
    kit_end(&k, begin_look(&k), 0, changed);
    assert_non_null(kit_find(&k, "disks"));
    kit_end(&k, kit_find(&k, "disks"), 0, MOVED);
    assert_string_equal(web(&k)->xml, "<new/>");
    kit_close(&k);
}

/* S6: an edit that waits for the next start gets what the running VM was given, and is dropped once the VM
 * has all of it; another edit that came in between is left alone. */
static void the_next_definition_follows_too(void **state)
{
    static const char both[] =
        "moved: more\nimage: /var/lib/clusterd/volumes/v/d.img\nmemory_mib: 64\ncpus: 1\nxml: <d2/>\n"
        "disks: 5 bytes\nleft: memory\nimage: /var/lib/clusterd/volumes/v/d.img\nmemory_mib: 128\n"
        "cpus: 1\nxml: <n2/>\nnext: 5 bytes\n";
    static const char done[] =
        "moved: all\nnext_is: done\nimage: /var/lib/clusterd/volumes/v/d.img\nmemory_mib: 128\n"
        "cpus: 1\nxml: <n2/>\ndisks: 5 bytes\n";
    char hash[33];
    struct kit k;

    (void)state;
    running(&k);
    hash_hex(web(&k)->xml_hash, hash);
    assert_int_equal(kit_command(&k, EV_CMD_VM_EDIT, "web", "<n1/>", "uuid", UUID, "memory_mib", "128",
                                 "disk", "/var/lib/clusterd/volumes/v/d.img", "was", hash, "left", "memory",
                                 NULL),
                     0);
    kit_end(&k, begin_look(&k), 0, REV);
    kit_end(&k, kit_find(&k, "disks"), 0, both);
    assert_string_equal(web(&k)->xml, "<d2/>");
    assert_string_equal(web(&k)->next->xml, "<n2/>");
    assert_true(hash_eq(web(&k)->next->based_on, web(&k)->xml_hash));
    assert_string_equal(web(&k)->next->left, "memory");
    kit_end(&k, begin_look(&k), 0, "libvirt: ok\nvm " UUID " running web pid=3 lock=free rev=20\nend 1\n");
    kit_end(&k, kit_find(&k, "disks"), 0, done);
    assert_string_equal(web(&k)->xml, "<n2/>");
    assert_null(web(&k)->next);
    assert_int_equal(web(&k)->memory_mib, 128);
    kit_close(&k);
}

/* An edit is committed while the agent compares the VM: the result would drop that edit, so it is repeated.
 */
static void an_edit_during_a_comparison_is_kept(void **state)
{
    static const char moved[] =
        "moved: more\nimage: /var/lib/clusterd/volumes/v/e.img\nmemory_mib: 64\ncpus: 1\nxml: <d2/>\n"
        "disks: 5 bytes\n";
    char hash[33];
    struct kit k;

    (void)state;
    running(&k);
    hash_hex(web(&k)->xml_hash, hash);
    kit_end(&k, begin_look(&k), 0, REV);
    assert_int_equal(kit_command(&k, EV_CMD_VM_EDIT, "web", "<n1/>", "uuid", UUID, "memory_mib", "128",
                                 "disk", "/var/lib/clusterd/volumes/v/d.img", "was", hash, "left", "memory",
                                 NULL),
                     0);
    kit_end(&k, kit_find(&k, "disks"), 0, moved);
    assert_string_equal(web(&k)->next->left, "memory");
    assert_true(vm_next_counts(web(&k)));
    assert_non_null(kit_find(&k, "disks"));
    kit_close(&k);
}

/* ------------------------------------------------------------------------------------------------- volumes
 */

/* The host had no memory for another process, say: that says nothing of the storage. */
static void a_look_that_did_not_start_fails_no_volume(void **state)
{
    static const struct run_result none = {.code = -1, .reason = "not started", .output = ""};
    struct kit_run *r;
    struct kit k;

    (void)state;
    running(&k);
    for (int i = 0; i < 3; i++) {
        kit_pass(&k, 90000);
        r = kit_find(&k, "monitor");
        assert_non_null(r);
        r->over = true;
        shell_run_done(k.sh, r->id, &none);
        kit_pass(&k, 100);
        assert_int_equal(state_volume(shell_state(k.sh), "v")->online, 1);
    }
    kit_close(&k);
}

/* All see the same room, and one of those who have the volume tells. */
static void the_first_that_has_a_volume_tells_its_room(void **state)
{
    static const struct run_result less = {.started = true, .output = "size_bytes: 10\nfree_bytes: 1\n"};

    (void)state;
    for (int first = 0; first < 2; first++) {
        struct run *r;
        struct kit k;

        kit_add_vm(&k);
        k.sh->base.cfg.self = 2; /* as that node sees it */
        state_volume(k.sh->replica.st, "v")->online = first ? 6 : 7;
        r = run_new(&k.sh->runs, RUN_VOLUME);
        assert_non_null(r);
        snprintf(r->job.subject, sizeof r->job.subject, "v");
        volumes_on_monitor_done(&k.sh->volumes, r, &less);
        assert_int_equal(proposal_waits(&k.sh->proposals, EV_VOLUME_SEEN), first);
        kit_close(&k);
    }
}

/* For so long each start and each look for its storage ends with that code. Returns how many starts there
 * were. */
static unsigned let_fail(struct kit *k, unsigned seconds, int start, int mount)
{
    unsigned starts = 0;

    for (unsigned s = 0; s < seconds; s++) {
        struct kit_run *r = kit_find(k, "start");

        starts += r != NULL;
        kit_end(k, r, start, "size_bytes: 10\nfree_bytes: 5\n");
        kit_end(k, kit_find(k, "mount"), mount, "");
        kit_pass(k, 1000);
    }
    return starts;
}

/* Each try is three events on every node. */
static void storage_that_is_away_is_tried_seldom(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VOLUME_ADD, "v", NULL, "type", "directory", "source", "/s", NULL),
                     0);
    assert_in_range(let_fail(&k, 60, 5, 5), 2, 4);
    assert_in_range(let_fail(&k, 1200, 5, 5), 8, 14);
    assert_int_equal(state_volume(shell_state(k.sh), "v")->online, 0);
    /* It has come: nobody waits for the next try. */
    assert_int_equal(let_fail(&k, 13, 0, 0), 1);
    assert_int_equal(state_volume(shell_state(k.sh), "v")->online, 1);
    kit_close(&k);
}

/* The storage is there, and something else is in the way: to look at it again and again changes nothing. */
static void storage_that_was_never_away_is_no_news(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VOLUME_ADD, "v", NULL, "type", "directory", "source", "/s", NULL),
                     0);
    assert_in_range(let_fail(&k, 1200, 1, 0), 9, 16);
    kit_close(&k);
}

static bool has_bridge;

static bool has(void *ctx, const char *name)
{
    (void)ctx;
    return has_bridge || strcmp(name, "bridge:br9") != 0;
}

/* REQ-L10: nobody has to touch the VM for it to be known. */
static void a_bridge_that_goes_is_seen(void **state)
{
    struct kit k;

    (void)state;
    has_bridge = true;
    kit_open(&k);
    k.sh->base.cfg.networks.has = has;
    assert_int_equal(kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64",
                                 "network", "network:office", "network", "bridge:br9", NULL),
                     0);
    kit_pass(&k, 15000);
    assert_int_equal(web(&k)->lacks, 0);
    has_bridge = false;
    k.needs = "lacks: its bridge 'br9' is not there\nneeds: 1\n";
    kit_pass(&k, 11000);
    assert_int_equal(web(&k)->lacks, NODE_BIT(1));
    assert_string_equal(web(&k)->lacks_what, "its bridge 'br9' is not there");
    has_bridge = true;
    k.needs = NULL;
    kit_pass(&k, 11000);
    assert_int_equal(web(&k)->lacks, 0);
    kit_close(&k);
}

/* A daemon relies on the reports of its predecessor, unless that has run below feature level 10. */
static void vms_are_checked_again_after_an_upgrade(void **state)
{
    for (unsigned level = 9; level <= 10; level++) {
        struct kit k;

        (void)state;
        kit_open(&k);
        assert_int_equal(
            kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64", NULL), 0);
        kit_pass(&k, 20000);
        k.needs = "blocker: it has invtsc\nneeds: 1\n";
        k.sh->places.began = false; /* as after a restart */
        k.sh->replica.st->level = level;
        places_probe.applied(&k.sh->places, &(struct event){.kind = EV_NODE_UP});
        k.sh->replica.st->level = FEATURE_LEVEL; /* as by a snapshot */
        kit_pass(&k, 5000);
        assert_string_equal(web(&k)->fixed, level == 9 ? "it has invtsc" : "");
        kit_close(&k);
    }
}

/* A host's report is hourly, but not while it keeps a VM off the host. */
static void a_repaired_host_is_soon_reported(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.processors = "offers: cpus=0-3\noffers: hugepages=2048/0\nend: yes\n";
    kit_pass(&k, 10000);
    assert_string_equal(node_reported_host_features(k.sh->replica.st, 1), "cpus=0-3 hugepages=2048/0");
    k.needs = "feature: yes\nlacks: huge pages\nneeds: 1\n";
    assert_int_equal(
        kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64", NULL), 0);
    kit_pass(&k, 200000);
    assert_int_equal(web(&k)->lacks_feature, NODE_BIT(1));
    k.needs = NULL; /* a check would now clear it, but none is due while the offers stay the same */
    kit_pass(&k, 120000);
    assert_int_equal(web(&k)->lacks_feature, NODE_BIT(1));
    k.processors = "offers: cpus=0-3 hugepages=2048/64\nend: yes\n";
    kit_pass(&k, 61000);
    assert_string_equal(node_reported_host_features(k.sh->replica.st, 1), "cpus=0-3 hugepages=2048/64");
    kit_pass(&k, 1000);
    assert_int_equal(web(&k)->lacks | web(&k)->lacks_feature, 0);
    kit_close(&k);
}

/* cpu=cluster gets the flags that protect a guest, but no other features beyond its model. */
static void cpus_are_reported(void **state)
{
    char flags[CPU_FLAGS_SIZE];
    struct kit k;

    (void)state;
    running(&k);
    k.processors = "features: avx2 md-clear\nfeatures: mds-no phys-bits=46 vmx\nhost: yes\nend: yes\n"
                   "features: avx2 phys-bits=46\nhost_cpu: yes\nvm: " UUID "\nend: yes\n";
    kit_pass(&k, 10000);
    assert_true(web(&k)->has_host_cpu);
    assert_string_equal(processor_find(k.sh->replica.st, web(&k)->processor)->features, "avx2 phys-bits=46");
    cluster_cpu_flags(k.sh->replica.st, flags);
    assert_string_equal(flags, "md-clear mds-no phys-bits=46");
    kit_close(&k);
}

#define MANY_UUID "00000000-0000-4000-8000-0000000000"

static void add_vms(struct kit *k, unsigned first, unsigned end)
{
    char name[NAME_SIZE], uuid[48];

    for (unsigned i = first; i < end; i++) {
        snprintf(name, sizeof name, "vm%u", i);
        snprintf(uuid, sizeof uuid, MANY_UUID "%u", i % 100);
        assert_int_equal(kit_command(k, EV_CMD_VM_ADD, name, name, "uuid", uuid, "memory_mib", "64", NULL),
                         0);
    }
}

static void answer_inventories(struct kit *k)
{
    for (kit_pass(k, 200); kit_find(k, "inventory") != NULL; kit_pass(k, 200)) {
        kit_end(k, kit_find(k, "inventory"), 0, RUNS);
    }
}

/* Until the additions pause, or another command needs the result. */
static void checks_wait_while_many_vms_are_added(void **state)
{
    struct kit k;

    (void)state;
    running(&k);
    add_vms(&k, 10, 30);
    answer_inventories(&k);
    add_vms(&k, 30, 40);
    kit_pass(&k, 500);
    assert_null(kit_find(&k, "inventory"));
    assert_null(kit_find(&k, "needs-many"));
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "vm39", NULL, NULL), 0);
    assert_non_null(kit_find(&k, "inventory"));
    assert_non_null(kit_find(&k, "needs-many"));
    answer_inventories(&k);

    add_vms(&k, 40, 60);
    answer_inventories(&k);
    add_vms(&k, 60, 61);
    assert_true(inventory_has_unseen_vms(&k.sh->inventory));
    kit_pass(&k, 3000);
    answer_inventories(&k);
    assert_false(inventory_has_unseen_vms(&k.sh->inventory));
    kit_close(&k);
}

/* Each VM gets its own part of the output; one whose part is missing or cut off is checked alone. */
static void one_agent_checks_many_vms(void **state)
{
    char name[NAME_SIZE], output[2048] = "";
    struct kit k;

    (void)state;
    running(&k);
    add_vms(&k, 10, 30);
    kit_pass(&k, 4000);
    k.needs = "lacks: checked alone\nneeds: 1\n";
    for (unsigned i = 10; i < 30; i++) {
        size_t len = strlen(output);

        snprintf(name, sizeof name, "vm%u", i);
        places_recheck_vm(&k.sh->places, state_vm(shell_state(k.sh), name));
        if (i != 11) {
            snprintf(output + len, sizeof output - len, "vm: " MANY_UUID "%u\n%s", i,
                     i == 12   ? "lacks: half a result\n"
                     : i == 13 ? "lacks: a bridge\nneeds: 1\n"
                               : "needs: 1\n");
        }
    }
    kit_pass(&k, 50);
    kit_end(&k, kit_find(&k, "needs-many"), 0, output);
    kit_pass(&k, 1000);
    assert_null(kit_find(&k, "needs-many"));
    for (unsigned i = 10; i < 30; i++) {
        snprintf(name, sizeof name, "vm%u", i);
        assert_string_equal(state_vm(shell_state(k.sh), name)->lacks_what, i == 11 || i == 12
                                                                               ? "checked alone"
                                                                           : i == 13 ? "a bridge"
                                                                                     : "");
    }
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_quorum_libvirt_is_not_waited_for),
        cmocka_unit_test(the_first_failed_inventory_is_retried_after_a_second),
        cmocka_unit_test(an_agent_that_ends_during_a_look_is_minded),
        cmocka_unit_test(many_agents_that_end_during_a_look_are_minded),
        cmocka_unit_test(an_inventory_does_not_override_a_newer_report),
        cmocka_unit_test(no_inventory_while_an_old_fence_agent_runs),
        cmocka_unit_test(libvirtd_is_not_restarted_during_a_start),
        cmocka_unit_test(a_leaving_node_reports_its_copy_agents_exit),
        cmocka_unit_test(a_probe_asks_how_a_vm_ended),
        cmocka_unit_test(a_look_tells_why_a_vm_has_ended),
        cmocka_unit_test(a_failed_resume_reports_a_crashed_guest),
        cmocka_unit_test(a_guest_that_fails_in_a_loop_is_reported_in_sums),
        cmocka_unit_test(what_never_ran_has_not_ended),
        cmocka_unit_test(what_was_suspended_by_hand_stays_so),
        cmocka_unit_test(no_inventory_is_reported_for_a_vm_with_a_job_on_another_node),
        cmocka_unit_test(an_image_below_a_disk_is_needed),
        cmocka_unit_test(an_old_look_at_disks_tells_nothing),
        cmocka_unit_test(the_whole_definition_follows),
        cmocka_unit_test(a_running_blocker_comes_and_goes),
        cmocka_unit_test(a_block_job_is_reported_but_is_not_a_blocker),
        cmocka_unit_test(a_character_may_span_two_lines_of_xml),
        cmocka_unit_test(an_inventory_has_only_canonical_uuids_and_printable_reasons),
        cmocka_unit_test(a_disk_move_during_a_level_change_is_noticed),
        cmocka_unit_test(the_next_definition_follows_too),
        cmocka_unit_test(an_edit_during_a_comparison_is_kept),
        cmocka_unit_test(a_look_that_did_not_start_fails_no_volume),
        cmocka_unit_test(the_first_that_has_a_volume_tells_its_room),
        cmocka_unit_test(storage_that_is_away_is_tried_seldom),
        cmocka_unit_test(storage_that_was_never_away_is_no_news),
        cmocka_unit_test(a_bridge_that_goes_is_seen),
        cmocka_unit_test(vms_are_checked_again_after_an_upgrade),
        cmocka_unit_test(a_repaired_host_is_soon_reported),
        cmocka_unit_test(cpus_are_reported),
        cmocka_unit_test(checks_wait_while_many_vms_are_added),
        cmocka_unit_test(one_agent_checks_many_vms),
    };

    return cmocka_run_group_tests_name("shell looks", tests, NULL, NULL);
}
