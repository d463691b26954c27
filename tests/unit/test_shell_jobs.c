/* The shell and its agents: what they are told, what they answer, when they are ended. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "journal/internal.h"
#include "shell/run/agent_output.h"
#include "tests/unit/shell_kit.h"

static enum obs_state claimed(const struct kit *k)
{
    const struct vm *vm = state_vm(shell_state(k->sh), "web");
    const struct claim *c = vm_claim(vm, 1);

    return c != NULL ? c->obs : OBS_ABSENT;
}

static void a_job_runs_once_and_its_state_line_counts(void **state)
{
    struct kit k;
    struct kit_run *r;

    (void)state;
    kit_add_vm(&k);
    r = kit_find(&k, "start");
    assert_string_equal(r->agent, "VirtualMachine");
    assert_string_equal(event_get(&r->param, "uuid"), UUID);
    assert_string_equal(event_get(&r->param, "hypervisor"), "test:///");
    assert_string_equal(event_get(&r->param, "lock_dir"), "/l");
    assert_int_equal(event_get_u64(&r->param, "CRM_meta_timeout", 0), r->timeout_ms);
    kit_pass(&k, 1000);
    kit_end(&k, r, 0, "noise\nstate: absent\nstate: running\n");
    assert_int_equal(claimed(&k), OBS_RUNNING);
    kit_pass(&k, 2000);
    assert_null(kit_find(&k, "start"));
    kit_close(&k);
}

static enum op_state fence_test(struct kit *k, int code, const char *output)
{
    assert_int_equal(kit_command(k, EV_CMD_FENCE_TEST, "pdu", NULL, NULL), 0);
    kit_end(k, kit_find(k, "status"), code, output);
    return state_op(shell_state(k->sh), k->answer_op)->state;
}

/* S1: of a device's parameters the agent gets those of its target. */
static void a_fence_agent_is_told_its_target(void **state)
{
    struct kit k;
    struct kit_run *r;

    (void)state;
    kit_open(&k);
    kit_add_node(&k); /* a device may have two */
    assert_int_equal(kit_command(&k, EV_CMD_FENCE_ADD, "pdu", NULL, "agent", "fence_apc", "nodes", "1,2",
                                 "param.ip", "::1", "param.plug", "9", "param.plug.other", "2",
                                 "param.plug.node1", "1", NULL),
                     0);
    assert_int_equal(kit_command(&k, EV_CMD_FENCE_TEST, "pdu", NULL, NULL), 0);
    r = kit_find(&k, "status");
    assert_int_equal(r->param.kvs, 3); /* and its time */
    assert_string_equal(event_get(&r->param, "ip"), "::1");
    assert_string_equal(event_get(&r->param, "plug"), "1");
    kit_close(&k);
}

/* S1: in a state that was raised from feature level 1, a device's parameters may have a node's old name. */
static void a_fence_agent_without_a_target_is_not_begun(void **state)
{
    const struct op *o;
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_add_node(&k);
    assert_int_equal(kit_command(&k, EV_CMD_FENCE_ADD, "pdu", NULL, "agent", "fence_apc", "nodes", "1,2",
                                 "param.plug.other", "2", "param.plug.node1", "1", NULL),
                     0);
    snprintf(k.sh->replica.st->node[1].name, sizeof k.sh->replica.st->node[1].name, "anew");
    assert_int_equal(kit_command(&k, EV_CMD_FENCE_TEST, "pdu", NULL, NULL), 0);
    assert_null(kit_find(&k, "status"));
    o = state_op(shell_state(k.sh), k.answer_op);
    assert_int_equal(o->state, OPS_FAILED);
    assert_non_null(strstr(o->error, "selects the node to fence"));
    kit_close(&k);
}

/* S3: a broken script ends with 2, too. */
static void a_fence_agent_says_that_it_is_off(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_add_node(&k);
    assert_int_equal(kit_command(&k, EV_CMD_FENCE_ADD, "pdu", NULL, "agent", "fence_apc", "nodes", "2", NULL),
                     0);
    assert_int_equal(fence_test(&k, 2, ""), OPS_FAILED);
    assert_int_equal(fence_test(&k, 2, "usage: fence_apc on|off|status\nblastoff\n"), OPS_FAILED);
    assert_int_equal(fence_test(&k, 1, "Status: OFF\n"), OPS_FAILED);
    assert_int_equal(fence_test(&k, 2, "hello\nStatus: OFF\n"), OPS_DONE);
    assert_int_equal(fence_test(&k, 2, "off"), OPS_DONE);
    kit_close(&k);
}

/* Compares the pairs of e with "key=value key=value ", and empties e. */
static void expect_pairs(struct event *e, const char *expected)
{
    char text[200] = "";
    size_t len = 0;

    for (unsigned i = 0; i < e->kvs && len < sizeof text; i++) {
        len += (size_t)snprintf(text + len, sizeof text - len, "%s=%s ", e->kv[i].key, e->kv[i].value);
    }
    assert_string_equal(text, expected);
    event_fini(e);
}

static void the_table_selects_results_for_the_journal(void **state)
{
    const char *output =
        "transport: tls\nbusy: too long for it\nbegun: yes\nbehind: a\nbegun: no\nstate: absent\n"
        "unlisted: 1\nbehind: b\nlock: \nown: /x\nfiles: 7\nwriting: yes\n";
    struct event e = {0};

    (void)state;
    assert_int_equal(output_copy(output, TO_JOB, 11, &e), 0);
    expect_pairs(&e, "behind=a behind=b begun=no writing=yes transport=tls ");
    assert_int_equal(output_copy(output, TO_JOB, 10, &e), 0); /* A13 */
    expect_pairs(&e, "behind=a behind=b begun=no transport=tls ");
    assert_int_equal(output_copy(output, TO_HOST, 10, &e), 0);
    expect_pairs(&e, "files=7 own=/x ");
    assert_int_equal(line_copy_result_to_event("image: /a", 9, TO_DEFINITION, &e), 0);
    assert_int_equal(line_copy_result_to_event("begun: no", 9, TO_DEFINITION, &e), 0);
    expect_pairs(&e, "disk=/a ");
}

/* C3: what an agent that failed has left behind is seen by the inventory, which looks at its lock too. */
static void after_a_failure_the_inventory_decides(void **state)
{
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 1, "state: absent\n");
    assert_int_equal(claimed(&k), OBS_UNKNOWN);
    kit_end(&k, kit_find(&k, "inventory"), 0, "libvirt: ok\nvm " UUID " absent web pid=0 lock=held\nend 1\n");
    assert_int_equal(claimed(&k), OBS_UNKNOWN);
    kit_pass(&k, 3000); /* the probe that follows */
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    assert_int_equal(claimed(&k), OBS_RUNNING);
    kit_close(&k);
}

/* C1: a launch that has begun nothing gives its claim back; one is not even tried where libvirt does not
 * answer. */
static void what_has_begun_nothing_leaves_no_claim(void **state)
{
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 1, "begun: no\n");
    assert_int_equal(claimed(&k), OBS_ABSENT);
    kit_end(&k, kit_find(&k, "inventory"), 1, "libvirt: unreachable\nend 0\n"); /* it is looked at once */
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, NULL), 0);
    kit_pass(&k, 100);
    assert_null(kit_find(&k, "start"));
    assert_int_equal(claimed(&k), OBS_ABSENT);
    kit_close(&k);
}

/* Its owner's word from inside counts, so the host is asked how it ended before the cluster starts it again.
 */
static void how_a_vm_ended_is_asked(void **state)
{
    static const char *const said[] = {NOTHING,
                                       "libvirt: ok\nvm " UUID " shutdown web pid=0 lock=free\nend 1\n"};
    const struct vm *vm;
    struct kit_run *r;
    struct kit k;

    (void)state;
    for (int i = 0; i < 2; i++) {
        kit_run_vm(&k);
        shell_look(k.sh);
        kit_pass(&k, 3000);
        r = kit_find(&k, "inventory");
        assert_null(event_get(&r->param, "ended"));
        kit_end(&k, r, 0, NOTHING);
        assert_int_equal(claimed(&k), OBS_RUNNING);
        r = kit_find(&k, "inventory");
        assert_string_equal(event_get(&r->param, "ended"), UUID " web ");
        kit_end(&k, r, 0, said[i]);
        vm = state_vm(shell_state(k.sh), "web");
        assert_int_equal(vm->wanted, i == 0 ? WANT_RUNNING : WANT_STOPPED);
        assert_int_equal(vm->restarts, i == 0 ? 1 : 0);
        assert_true((kit_find(&k, "start") != NULL) == (i == 0));
        kit_close(&k);
    }
}

/* A live migration that fails with the end of the VM: its guest may have shut down meanwhile. */
static void how_a_vm_that_moved_ended_is_asked(void **state)
{
    struct kit_run *r;
    struct kit k;
    struct job *j;

    (void)state;
    kit_run_vm(&k);
    j = state_add_job(k.sh->replica.st, 9999, JOB_MIGRATE);
    assert_non_null(j);
    j->node = 1;
    j->to = 2;
    j->session = k.sh->base.cfg.session;
    j->timeout_ms = 60000;
    snprintf(j->subject, sizeof j->subject, "web");
    kit_web(&k)->job = j->id;
    jobs_start(&k.sh->jobs);
    k.sh->replica.job_mark = 9999; /* once: its number is ahead of the journal */
    kit_end(&k, kit_find(&k, "migrate_to"), 1, "switched: no\n");
    /* C5: the core is told. */
    assert_string_equal(event_get(&run_find_by_vm_uuid(&k.sh->runs, UUID)->result, "switched"), "no");
    r = kit_find(&k, "inventory");
    assert_string_equal(event_get(&r->param, "ended"), UUID " web");
    kit_end(&k, r, 0, "libvirt: ok\nvm " UUID " shutdown web pid=0 lock=free\nend 1\n");
    assert_int_equal(state_vm(shell_state(k.sh), "web")->wanted, WANT_STOPPED);
    kit_close(&k);
}

/* S6, S7: its node was out of the ring for a moment: the result of its save, or migration, counts no more,
 * and the VM would be gone. */
static void cancelled_without_its_job(enum job_kind kind)
{
    struct kit_run *r;
    struct kit k;

    kit_add_vm(&k);
    r = kit_find(&k, "start");
    k.sh->runs.first->job.kind = kind;
    kit_pass(&k, 1000);
    assert_false(r->cancelled);
    kit_web(&k)->job = 0;
    state_remove_job(k.sh->replica.st, state_job(k.sh->replica.st, k.sh->runs.first->job.id));
    kit_pass(&k, 1000);
    assert_true(r->cancelled);
    kit_close(&k);
}

static void what_nobody_waits_for_is_cancelled(void **state)
{
    (void)state;
    cancelled_without_its_job(JOB_SAVE);
    cancelled_without_its_job(JOB_MIGRATE);
}

/* REQ-F7, S1: libvirt has started it, and must not do so again once it is the cluster's. */
static void a_vm_that_is_found_running_is_adopted(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(
        kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64", NULL), 0);
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    r = kit_find(&k, "adopt");
    assert_string_equal(event_get(&r->param, "uuid"), UUID);
    kit_end(&k, r, 0, "");
    assert_int_equal(claimed(&k), OBS_RUNNING);
    shell_look(k.sh);
    kit_pass(&k, 1000);
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    assert_null(kit_find(&k, "adopt"));
    kit_close(&k);
}

/* S1: a definition that was left behind on one host would start the VM a second time when that host boots. */
static void libvirts_autostart_goes_off_until_it_is(void **state)
{
    static const char on[] = "libvirt: ok\nvm " UUID " absent web pid=0 lock=free autostart\nend 1\n";
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(
        kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64", NULL), 0);
    kit_end(&k, kit_find(&k, "inventory"), 0, on);
    assert_int_equal(vm_claim_set(state_vm(shell_state(k.sh), "web")), 0);
    for (int i = 0; i < 3; i++) { /* libvirt refuses twice */
        r = kit_find(&k, "adopt");
        assert_string_equal(event_get(&r->param, "uuid"), UUID);
        kit_end(&k, r, i < 2, "");
        shell_look(k.sh);
        kit_pass(&k, 1000);
        kit_end(&k, kit_find(&k, "inventory"), 0, i < 2 ? on : NOTHING);
    }
    assert_null(kit_find(&k, "adopt"));
    kit_close(&k);
}

/* S1: so would one that somebody starts. It is looked for once, when the VM is added. */
static void a_definition_of_libvirts_own_goes(void **state)
{
    static const char defined[] = "libvirt: ok\nvm " UUID " absent web pid=0 lock=free defined\nend 1\n";
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(
        kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64", NULL), 0);
    r = kit_find(&k, "inventory");
    assert_string_equal(event_get(&r->param, "definitions"), "1");
    kit_end(&k, r, 0, defined);
    r = kit_find(&k, "adopt");
    assert_string_equal(event_get(&r->param, "uuid"), UUID);
    kit_end(&k, r, 0, "");
    shell_look(k.sh);
    kit_pass(&k, 1000);
    assert_null(event_get(&kit_find(&k, "inventory")->param, "definitions"));
    kit_close(&k);
}

/* C4: another host would start it without its last writes. */
static void what_is_in_the_page_cache_is_synced_first(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64",
                                 "host_cache", "accept", NULL),
                     0);
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    kit_end(&k, kit_find(&k, "adopt"), 0, "");
    assert_int_equal(claimed(&k), OBS_RUNNING);
    for (int i = 0; i < 3; i++) { /* its storage hangs twice */
        shell_look(k.sh);
        kit_pass(&k, 10000);
        while (kit_find(&k, "inventory") != NULL) {
            kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
        }
        assert_null(kit_find(&k, "start"));
        kit_end(&k, kit_find(&k, "sync"), i < 2, "");
    }
    for (int i = 0; i < 3; i++) {
        kit_pass(&k, 1000);
        while (kit_find(&k, "inventory") != NULL) {
            kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
        }
    }
    assert_non_null(kit_find(&k, "start")); /* it exists nowhere, and is wanted running */
    assert_null(kit_find(&k, "sync"));
    kit_close(&k);
}

/* L1: that a live migration has brought a VM here is known from its source alone, until this node says so:
 * its next boot would not prove that the VM is gone. */
static void what_a_migration_has_brought_is_told(void **state)
{
    uint64_t index;
    struct vm *vm;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    vm = kit_web(&k);
    kit_take_inventory(&k, RUNS);
    vm->claim[0].arrived = vm->changed;
    kit_take_inventory(&k, RUNS);
    assert_int_equal(vm->claim[0].arrived, 0);
    index = k.sh->replica.st->index;
    kit_take_inventory(&k, RUNS); /* once is enough */
    assert_int_equal(k.sh->replica.st->index, index);
    kit_close(&k);
}

/* C7: the core hears of the lock, so it is not the VM's failure. */
static void a_lock_conflict_is_told(void **state)
{
    const struct vm *vm;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 1, "conflict: image-lock /d.img\n");
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    vm = state_vm(shell_state(k.sh), "web");
    assert_int_equal(vm->conflicts, 1);
    assert_int_equal(vm->tries, 0);
    kit_close(&k);
}

static void garbage_from_an_agent_is_no_state(void **state)
{
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 0, "state: runnin\nstate:running\n state: running\n");
    assert_int_equal(claimed(&k), OBS_UNKNOWN);
    kit_end(&k, kit_find(&k, "inventory"), 0, "state: running\n");
    assert_int_equal(claimed(&k), OBS_UNKNOWN);
    kit_close(&k);
}

/* C3: an inventory that was taken while a job was at work proves nothing of that VM. */
static void an_inventory_during_a_job_frees_nothing(void **state)
{
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    shell_look(k.sh);
    kit_pass(&k, 1200);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    assert_int_equal(vm_claim_set(state_vm(shell_state(k.sh), "web")), 1);
    shell_look(k.sh);
    kit_pass(&k, 1200); /* begun before its end … */
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING); /* … and answered after it */
    assert_int_equal(claimed(&k), OBS_RUNNING);
    kit_close(&k);
}

/* C6: the agent removes the memory image, as large as the VM, once that runs again. */
static void a_consumed_state_is_removed_by_its_resume(void **state)
{
    struct job *j;
    struct kit k;
    struct vm *vm;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 0, "state: paused\n");
    kit_pass(&k, 100);
    while (kit_find(&k, "resume") != NULL) { /* the cluster's own */
        kit_end(&k, kit_find(&k, "resume"), 0, "state: paused\n");
    }
    vm = kit_web(&k);
    vm->saved.tag = 7;
    vm->saved.consumed = true;
    snprintf(vm->saved.path, sizeof vm->saved.path, "/v/web.save");
    j = state_add_job(k.sh->replica.st, 9999, JOB_RESUME);
    j->node = 1;
    j->session = k.sh->base.cfg.session;
    j->timeout_ms = 60000;
    snprintf(j->subject, sizeof j->subject, "web");
    jobs_start(&k.sh->jobs);
    assert_string_equal(event_get(&kit_find(&k, "resume")->param, "state_file"), "/v/web.save");
    assert_true(kit_find(&k, "resume")->urgent); /* a guest stands still until then */
    kit_close(&k);
}

/* An operator does not wait for a guest that hangs. */
static void a_forced_stop_asks_no_guest(void **state)
{
    (void)state;
    for (int force = 0; force < 2; force++) {
        struct kit_run *r;
        struct kit k;

        kit_run_vm(&k);
        r = kit_stop_web(&k, force ? EVF_FORCE : 0, "stop");
        assert_true((event_get(&r->param, "force") != NULL) == force);
        kit_close(&k);
    }
}

/* S7: an operator gives its memory up, whose image is as large as the VM: it goes with the next cold start.
 */
static void a_void_state_is_removed_by_the_next_start(void **state)
{
    char file[PATH_SIZE];
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    r = kit_find(&k, "start");
    assert_null(event_get(&r->param, "state_file"));
    kit_end(&k, r, 0, "state: running\n");
    r = kit_stop_web(&k, EVF_SAVE, "save");
    snprintf(file, sizeof file, "%s", event_get(&r->param, "state_file"));
    kit_end(&k, r, 0, "state: absent\n");
    assert_null(kit_stop_web(&k, EVF_FORCE, "stop"));
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, NULL), 0);
    assert_string_equal(event_get(&kit_find(&k, "start")->param, "state_file"), file);
    kit_close(&k);
}

/* S7: libvirt goes on with a save whose agent was killed, and its memory would have no name: another one sees
 * to it, once. */
static void a_save_whose_agent_was_killed_is_taken_up(void **state)
{
    char tag[32];
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    r = kit_stop_web(&k, EVF_SAVE, "save");
    snprintf(tag, sizeof tag, "%s", event_get(&r->param, "tag"));
    kit_end(&k, r, -1, "");
    r = kit_find(&k, "save");
    assert_string_equal(event_get(&r->param, "tag"), tag);
    assert_string_equal(event_get(&r->param, "again"), "1"); /* C2: it begins nothing */
    kit_end(&k, r, -1, "");
    assert_null(kit_find(&k, "save"));
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    assert_int_equal(claimed(&k), OBS_RUNNING);
    kit_close(&k);
}

/* It is not for the cluster to save what it has called off. */
static void a_save_that_was_called_off_is_not_taken_up(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    r = kit_stop_web(&k, EVF_SAVE, "save");
    k.sh->runs.first->cancelled = true;
    kit_end(&k, r, -1, "");
    assert_null(kit_find(&k, "save"));
    kit_close(&k);
}

/* D7: a fence device has taken the disk of volume "v" away from node 2. */
static void cut_off(struct state *s)
{
    struct fence_device *f = calloc(1, sizeof *f);
    struct volume *v = state_volume(s, "v");

    snprintf(f->name, sizeof f->name, "san");
    snprintf(f->agent, sizeof f->agent, "fence_scsi");
    f->param = calloc(1, sizeof *f->param);
    f->param[f->params++] = (struct kv){strdup("devices"), strdup("/dev/disk/by-id/wwn-0x600b")};
    f->cut = v->on_luns = NODE_BIT(2);
    snprintf(v->luns, sizeof v->luns, "600b");
    assert_int_equal(state_add_fence(s, f), 0);
}

/* C7: a file server may keep the locks of a host that was fenced; one that has left in order may be on. */
static void a_start_knows_which_nodes_are_off(void **state)
{
    static const struct {
        enum node_state state;
        bool fenced, cut;
        const char *off;
    } row[] = {{NODE_OFFLINE, false, false, "none"},
               {NODE_OFFLINE, true, false, "other"},
               {NODE_UNCLEAN, false, false, "none"},
               {NODE_UNCLEAN, false, true, "other"}};

    (void)state;
    for (size_t i = 0; i < sizeof row / sizeof *row; i++) {
        const char *off;
        struct kit k;

        kit_run_vm(&k);
        assert_null(kit_stop_web(&k, EVF_FORCE, "start"));
        kit_end(&k, kit_find(&k, "stop"), 0, "state: absent\n");
        k.sh->replica.st->node[2] =
            (struct node){.id = 2, .name = "other", .state = row[i].state, .fenced = row[i].fenced};
        if (row[i].cut) {
            cut_off(k.sh->replica.st);
        }
        assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, NULL), 0);
        off = event_get(&kit_find(&k, "start")->param, "nodes_off");
        assert_string_equal(off != NULL ? off : "none", row[i].off);
        kit_close(&k);
    }
}

/* C3: its node was lost for a moment, and its job with it. The agent waits for its turn, without a lock that
 * an inventory would see, and will launch the VM all the same. */
static void an_agent_without_a_job_is_minded(void **state)
{
    uint64_t since;
    struct vm *vm;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    vm = kit_web(&k);
    state_remove_job(k.sh->replica.st, state_job(k.sh->replica.st, vm->job));
    vm->job = 0;
    vm->wait = true; /* delays the next job */
    since = vm->claim[0].index;
    shell_look(k.sh);
    kit_pass(&k, 1200);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    kit_pass(&k, 1200); /* a VM is reported absent only after a second inventory has asked why it stopped */
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    assert_int_equal(vm->claims, 1);
    assert_int_equal(vm->claim[0].index, since); /* a new claim would mean a restart */
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_runs_once_and_its_state_line_counts),
        cmocka_unit_test(the_table_selects_results_for_the_journal),
        cmocka_unit_test(after_a_failure_the_inventory_decides),
        cmocka_unit_test(what_has_begun_nothing_leaves_no_claim),
        cmocka_unit_test(how_a_vm_ended_is_asked),
        cmocka_unit_test(how_a_vm_that_moved_ended_is_asked),
        cmocka_unit_test(what_nobody_waits_for_is_cancelled),
        cmocka_unit_test(a_vm_that_is_found_running_is_adopted),
        cmocka_unit_test(libvirts_autostart_goes_off_until_it_is),
        cmocka_unit_test(a_definition_of_libvirts_own_goes),
        cmocka_unit_test(what_is_in_the_page_cache_is_synced_first),
        cmocka_unit_test(a_lock_conflict_is_told),
        cmocka_unit_test(what_a_migration_has_brought_is_told),
        cmocka_unit_test(a_fence_agent_is_told_its_target),
        cmocka_unit_test(a_fence_agent_without_a_target_is_not_begun),
        cmocka_unit_test(a_fence_agent_says_that_it_is_off),
        cmocka_unit_test(garbage_from_an_agent_is_no_state),
        cmocka_unit_test(an_inventory_during_a_job_frees_nothing),
        cmocka_unit_test(a_consumed_state_is_removed_by_its_resume),
        cmocka_unit_test(a_forced_stop_asks_no_guest),
        cmocka_unit_test(a_void_state_is_removed_by_the_next_start),
        cmocka_unit_test(a_save_whose_agent_was_killed_is_taken_up),
        cmocka_unit_test(a_save_that_was_called_off_is_not_taken_up),
        cmocka_unit_test(a_start_knows_which_nodes_are_off),
        cmocka_unit_test(an_agent_without_a_job_is_minded),
    };

    return cmocka_run_group_tests_name("shell jobs", tests, NULL, NULL);
}
