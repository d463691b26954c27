/* The core's codecs, digests, options and walls, one by one; its decisions are in tests/scenarios. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "core/role.h"
#include "core/token.h"
#include "core/alert/alert.h"
#include "core/storage_move/copy.h"
#include "core/core.h"
#include "core/fence/fence.h"
#include "core/state_edit.h"
#include "core/vm/backup_result.h"

#define UUID "00000000-0000-0000-0000-000000000001"

static uint64_t seqs[NODES_MAX + 1];

static struct applied put(struct state *s, struct event *e)
{
    struct applied out;

    core_apply(s, e, 1, s->index + 1, &out);
    event_fini(e);
    return out;
}

static struct applied fact(struct state *s, struct event *e, uint32_t node)
{
    e->origin = node;
    e->session = 100 + node;
    e->seq = ++seqs[node];
    return put(s, e);
}

/* Nothing. */
static void says_what_it_runs(struct state *s, uint32_t id)
{
    struct event e;

    event_init(&e, EV_INVENTORY);
    e.node = id;
    e.num = 1;
    e.index = s->index;
    e.flags = EVF_COMPLETE;
    assert_int_equal(fact(s, &e, id).rc, 0);
}

static void node_comes(struct state *s, uint32_t id, const char *boot)
{
    struct event e;

    event_init(&e, EV_NODE_UP);
    e.node = id;
    event_putf(&e, "name", "n%u", id);
    event_put(&e, "boot", boot);
    event_put(&e, "memory_mib", "4096");
    event_putf(&e, "feature_level", "%d", FEATURE_LEVEL);
    assert_int_equal(fact(s, &e, id).rc, 0);
    says_what_it_runs(s, id);
}

static struct applied job(struct state *s, enum job_kind kind, uint32_t node, uint32_t to)
{
    const struct vm *vm = state_vm(s, "web1");
    struct event e;

    if (vm->op == 0 && vm->job == 0) { /* a launch has an operation */
        event_init(&e, EV_OP_BEGIN);
        e.num = OP_START;
        snprintf(e.subject, sizeof e.subject, "web1");
        assert_int_equal(put(s, &e).rc, 0);
    }
    event_init(&e, EV_JOB);
    e.num = kind;
    e.node = node;
    e.to = to;
    e.id = vm->op;
    e.flags = kind == JOB_MIGRATE ? EVF_PAUSED : 0;
    snprintf(e.subject, sizeof e.subject, "web1");
    return put(s, &e);
}

static struct applied result(struct state *s, uint64_t id, uint32_t node, uint64_t num, enum obs_state obs)
{
    struct event e;

    event_init(&e, EV_JOB_RESULT);
    e.id = id;
    e.node = node;
    e.num = num;
    e.obs = obs;
    return fact(s, &e, node);
}

/* Three nodes, a volume, a fence device, a VM. */
static struct state *cluster(void)
{
    struct state *s = state_new();
    struct event e;

    memset(seqs, 0, sizeof seqs);
    s->level = FEATURE_LEVEL;
    s->term = 1;
    node_comes(s, 1, "boot1");
    node_comes(s, 2, "boot2");
    node_comes(s, 3, "boot3");
    event_init(&e, EV_CMD_VOLUME_ADD);
    snprintf(e.subject, sizeof e.subject, "vol1");
    event_put(&e, "type", "directory");
    event_put(&e, "source", "/srv/vol1");
    assert_int_equal(fact(s, &e, 1).rc, 0);
    event_init(&e, EV_CMD_FENCE_ADD);
    snprintf(e.subject, sizeof e.subject, "ipmi2");
    event_put(&e, "agent", "fence_ipmilan");
    event_put(&e, "nodes", "2");
    event_put(&e, "param.ip", "10.0.0.2");
    assert_int_equal(fact(s, &e, 1).rc, 0);
    state_fence(s, "ipmi2")->verified = NODE_BIT(2);
    event_init(&e, EV_CMD_VM_ADD);
    snprintf(e.subject, sizeof e.subject, "web1");
    event_set_text(&e, "<domain/>");
    event_put(&e, "uuid", UUID);
    event_put(&e, "memory_mib", "512");
    event_put(&e, "disk", "/var/lib/clusterd/volumes/vol1/web1.img");
    event_put(&e, "network", "bridge:br0");
    assert_int_equal(fact(s, &e, 1).rc, 0);
    assert_int_equal(state_vm(s, "web1")->unseen, 7); /* C1: it may run there already */
    for (uint32_t id = 1; id <= 3; id++) {
        says_what_it_runs(s, id);
    }
    state_vm(s, "web1")->wanted = WANT_RUNNING;
    return s;
}

static void a_second_launch_is_refused_while_a_claim_is_elsewhere(void **unused)
{
    struct state *s = cluster();
    struct applied out;

    (void)unused;
    assert_int_equal(job(s, JOB_START, 1, 0).rc, 0);
    out = job(s, JOB_START, 2, 0);
    assert_int_equal(out.rc, RC_REFUSED);
    assert_int_equal(result(s, s->index - 1, 1, 1, OBS_UNKNOWN).rc, 0);
    out = job(s, JOB_START, 2, 0); /* S1: the job has ended, the claim has not */
    assert_int_equal(out.rc, RC_REFUSED);
    assert_non_null(strstr(out.err.msg, "S1"));
    state_free(s);
}

/* C7: tried again on the same node, to a bound, and neither counted against the VM nor against the node. */
static void a_lock_conflict_is_not_the_vms_failure(void **unused)
{
    struct state *s = cluster();
    struct vm *vm = state_vm(s, "web1");
    struct event e;
    unsigned tries = 0;

    (void)unused;
    for (; vm->tries == 0 && tries < 100; tries++) {
        assert_int_equal(job(s, JOB_START, 1, 0).rc, 0);
        event_init(&e, EV_JOB_RESULT);
        e.id = vm->job;
        e.node = 1;
        e.num = 1;
        e.obs = OBS_ABSENT;
        event_put(&e, "conflict", "image-lock /x.img");
        assert_int_equal(fact(s, &e, 1).rc, 0);
        assert_int_equal(state_op(s, vm->op)->tried, vm->tries ? NODE_BIT(1) : 0);
        assert_true(vm->wait == (vm->tries == 0));
    }
    assert_int_equal(tries, 11);
    assert_int_equal(job(s, JOB_START, 1, 0).rc, 0);
    assert_int_equal(result(s, vm->job, 1, 0, OBS_RUNNING).rc, 0);
    assert_int_equal(vm->conflicts, 0);
    state_free(s);
}

static void a_saved_state_has_one_life(void **unused)
{
    struct state *s = cluster();
    struct vm *vm = state_vm(s, "web1");
    struct event e;

    (void)unused;
    assert_int_equal(job(s, JOB_START, 1, 0).rc, 0);
    assert_int_equal(result(s, s->index, 1, 0, OBS_RUNNING).rc, 0);
    assert_int_equal(job(s, JOB_SAVE, 1, 2).rc, 0);
    assert_int_equal(result(s, s->index, 1, 0, OBS_ABSENT).rc, 0);
    assert_int_not_equal(vm->saved.tag, 0);
    assert_int_equal(job(s, JOB_START, 2, 0).rc, RC_REFUSED); /* a cold start beside a usable state */
    assert_int_equal(job(s, JOB_RESTORE, 2, 0).rc, 0);
    assert_int_equal(result(s, s->index, 2, 0, OBS_PAUSED).rc, 0);
    assert_int_equal(job(s, JOB_RESUME, 2, 0).rc, RC_REFUSED); /* before "consumed" */
    event_init(&e, EV_CONSUME);
    snprintf(e.subject, sizeof e.subject, "web1");
    assert_int_equal(put(s, &e).rc, 0);
    assert_int_equal(job(s, JOB_RESUME, 2, 0).rc, 0);
    assert_int_equal(result(s, s->index, 2, 1, OBS_ABSENT).rc, 0); /* it died in the middle */
    assert_int_equal(job(s, JOB_RESTORE, 3, 0).rc, RC_REFUSED);    /* S7 */
    assert_int_equal(job(s, JOB_START, 3, 0).rc, RC_REFUSED);      /* C6: "void" first */
    event_init(&e, EV_VOID);
    snprintf(e.subject, sizeof e.subject, "web1");
    assert_int_equal(put(s, &e).rc, 0);
    assert_int_equal(job(s, JOB_START, 3, 0).rc, 0);
    state_free(s);
}

static void a_stale_inventory_frees_nothing(void **unused)
{
    struct state *s = cluster();
    struct vm *vm = state_vm(s, "web1");
    uint64_t before = s->index;
    struct event e;

    (void)unused;
    assert_int_equal(job(s, JOB_START, 1, 0).rc, 0);
    assert_int_equal(result(s, s->index, 1, 0, OBS_RUNNING).rc, 0);
    event_init(&e, EV_INVENTORY); /* C1: looked at before the start was decided */
    e.node = 1;
    e.num = 1;
    e.index = before;
    e.flags = EVF_COMPLETE;
    assert_int_equal(fact(s, &e, 1).rc, 0);
    assert_int_equal(vm->claims, 1);
    event_init(&e, EV_INVENTORY);
    e.node = 1;
    e.num = 1;
    e.index = s->index;
    e.flags = EVF_COMPLETE;
    assert_int_equal(fact(s, &e, 1).rc, 0);
    assert_int_equal(vm->claims, 0);
    state_free(s);
}

static struct applied lost(struct state *s, uint32_t node)
{
    struct event e;

    event_init(&e, EV_NODE_LOST);
    e.node = node;
    e.num = 1;
    e.id = 100 + node;
    return put(s, &e);
}

static void only_the_fence_of_this_loss_counts(void **unused)
{
    struct state *s = cluster();
    struct event e;
    uint64_t first;

    (void)unused;
    assert_int_equal(job(s, JOB_START, 2, 0).rc, 0);
    assert_int_equal(result(s, s->index, 2, 0, OBS_RUNNING).rc, 0);
    assert_int_equal(lost(s, 2).rc, 0);
    event_init(&e, EV_JOB);
    e.num = JOB_FENCE;
    e.node = 1;
    e.to = 2;
    e.index = s->node[2].loss;
    snprintf(e.subject, sizeof e.subject, "ipmi2");
    assert_int_equal(put(s, &e).rc, 0);
    first = s->index;
    event_init(&e, EV_NODE_UP); /* back with the same boot, then lost again */
    e.node = 2;
    event_put(&e, "name", "n2");
    event_put(&e, "boot", "boot2");
    event_putf(&e, "feature_level", "%d", FEATURE_LEVEL);
    assert_int_equal(fact(s, &e, 2).rc, 0);
    assert_int_equal(s->node[2].state, NODE_JOINING);
    assert_int_equal(lost(s, 2).rc, 0);
    assert_int_equal(result(s, first, 1, 0, OBS_UNKNOWN).rc, 0);
    assert_int_equal(s->node[2].state, NODE_UNCLEAN); /* N1 */
    assert_int_equal(state_vm(s, "web1")->claims, 1);
    state_free(s);
}

static void a_new_boot_proves_that_the_old_vms_are_gone(void **unused)
{
    struct state *s = cluster();
    struct event e;

    (void)unused;
    assert_int_equal(job(s, JOB_START, 2, 0).rc, 0);
    assert_int_equal(result(s, s->index, 2, 0, OBS_RUNNING).rc, 0);
    event_init(&e, EV_NODE_UP);
    e.node = 2;
    event_put(&e, "name", "n2");
    event_put(&e, "boot", "boot2b");
    event_putf(&e, "feature_level", "%d", FEATURE_LEVEL);
    assert_int_equal(fact(s, &e, 2).rc, 0);
    assert_int_equal(state_vm(s, "web1")->claims, 0);
    state_free(s);
}

static void requests_count_once_and_in_order(void **unused)
{
    struct state *s = cluster();
    struct applied out;
    struct event e;

    (void)unused;
    event_init(&e, EV_CMD_OPTION_SET);
    event_put(&e, "starts_per_node", "7");
    e.origin = 1;
    e.session = 101;
    e.seq = seqs[1] + 2;
    out = put(s, &e);
    assert_int_equal(out.rc, RC_BUSY); /* it overtook another */
    event_init(&e, EV_CMD_OPTION_SET);
    event_put(&e, "starts_per_node", "8");
    e.origin = 1;
    e.session = 101;
    e.seq = seqs[1];
    out = put(s, &e);
    assert_true(out.duplicate);
    assert_int_equal(s->opt.starts_per_node, 4);
    event_init(&e, EV_CMD_OPTION_SET);
    e.origin = 1;
    e.session = 999; /* an older daemon's */
    e.seq = 1;
    assert_int_equal(put(s, &e).rc, RC_BUSY);
    state_free(s);
}

static void events_survive_their_encoding(void **unused)
{
    struct buf b = BUF_INIT;
    struct event e, back;

    (void)unused;
    for (int k = EV_NONE + 1; k < EV_COUNT; k++) {
        event_init(&e, (enum event_kind)k);
        e.origin = 1;
        e.session = UINT64_MAX;
        e.seq = 3;
        e.time_ms = -4;
        e.flags = 5;
        e.node = 6;
        e.to = 7;
        e.id = 8;
        e.index = 9;
        e.num = 10;
        e.obs = OBS_PAUSED;
        snprintf(e.subject, sizeof e.subject, "subject");
        snprintf(e.by, sizeof e.by, "root@n1");
        snprintf(e.why, sizeof e.why, "because");
        event_set_text(&e, "text");
        event_put(&e, "key", "value");
        event_put(&e, "key2", "");
        buf_reset(&b);
        event_encode(&e, &b);
        assert_int_equal(event_decode(&back, b.data, b.len, NULL), 0);
        assert_int_equal(back.kind, k);
        assert_true(back.session == UINT64_MAX && back.seq == 3 && back.time_ms == -4 && back.flags == 5);
        assert_true(back.node == 6 && back.to == 7 && back.id == 8 && back.index == 9 && back.num == 10);
        assert_string_equal(back.subject, "subject");
        assert_string_equal(back.by, "root@n1");
        assert_string_equal(back.why, "because");
        assert_string_equal(back.text, "text");
        assert_string_equal(event_get(&back, "key2"), "");
        for (size_t len = 0; len < b.len; len++) { /* no shorter one passes */
            struct event cut;
            assert_int_equal(event_decode(&cut, b.data, len, NULL), RC_CORRUPT);
        }
        event_fini(&e);
        event_fini(&back);
    }
    buf_fini(&b);
}

static void bounds_of_events_are_kept(void **unused)
{
    char big[EVENT_VALUE_MAX + 2];
    struct event e;

    (void)unused;
    memset(big, 'x', sizeof big);
    big[sizeof big - 1] = '\0';
    event_init(&e, EV_CMD_VM_SET);
    assert_int_equal(event_put(&e, "key", big), RC_BAD_INPUT);
    for (int i = 0; i < EVENT_KV_MAX; i++) {
        assert_int_equal(event_put(&e, "k", "v"), 0);
    }
    assert_int_equal(event_put(&e, "k", "v"), RC_BAD_INPUT);
    event_fini(&e);
}

/* A key has less than NAME_SIZE bytes: where it is put in, and where it is read. */
static void a_key_of_name_size_bytes_is_refused(void **unused)
{
    char key[NAME_SIZE + 1] = "";
    struct event e, back;
    struct buf b;

    (void)unused;
    memset(key, 'k', NAME_SIZE);
    event_init(&e, EV_CMD_VM_SET);
    assert_int_equal(event_put(&e, key, "v"), RC_BAD_INPUT);
    assert_int_equal(event_put(&e, key + 1, "v"), 0);
    buf_init(&b);
    event_encode(&e, &b);
    assert_int_equal(event_decode(&back, b.data, b.len, NULL), 0);
    assert_string_equal(event_get(&back, key + 1), "v");
    event_fini(&back);

    free(e.kv[0].key);
    e.kv[0].key = strdup(key);
    b.len = 0;
    event_encode(&e, &b);
    assert_int_equal(event_decode(&back, b.data, b.len, NULL), RC_CORRUPT);
    event_fini(&e);
    buf_fini(&b);
}

static bool skipped(size_t at, const size_t *skip, unsigned skips)
{
    for (unsigned i = 0; i < skips; i += 2) {
        if (at >= skip[i] && at < skip[i] + skip[i + 1]) {
            return true;
        }
    }
    return false;
}

/* Flips one bit in each byte that is not skipped, and expects another digest each time (S5, A14). */
static void flip_all(struct state *s, void *base, size_t size, const size_t *skip, unsigned skips,
                     const char *what)
{
    struct hash before = state_digest(s);
    uint8_t *p = base;

    for (size_t at = 0; at < size; at++) {
        bool same;

        if (skipped(at, skip, skips)) {
            continue;
        }
        p[at] ^= 1;
        same = hash_eq(before, state_digest(s));
        p[at] ^= 1;
        if (same) {
            fail_msg("the digest does not see byte %zu of %s", at, what);
        }
    }
}

/* What is no field's value is named: pointers and counts (FIELD), the NUL of a full string (END), and the
 * padding between two fields (GAP) or behind the last (TAIL). */
#define FIELD(type, field)     offsetof(type, field), sizeof(((type *)0)->field)
#define AFTER(type, field)     (offsetof(type, field) + sizeof(((type *)0)->field))
#define END(type, field)       AFTER(type, field) - 1, 1
#define GAP(type, field, next) AFTER(type, field), offsetof(type, next) - AFTER(type, field)
#define TAIL(type, field)      AFTER(type, field), sizeof(type) - AFTER(type, field)
#define FILL(array)            (memset((array), 'x', sizeof(array) - 1), (array)[sizeof(array) - 1] = '\0')
#define FLIP(s, object, type, ...)                                                                           \
    do {                                                                                                     \
        const size_t skip_[] = {__VA_ARGS__};                                                                \
        flip_all(s, object, sizeof(type), skip_, sizeof skip_ / sizeof skip_[0], #type);                     \
    } while (0)

static void the_digest_covers_every_field(void **unused)
{
    struct state *s = cluster();
    struct vm *vm = state_vm(s, "web1");
    struct volume *v = state_volume(s, "vol1");
    struct fence_device *f = state_fence(s, "ipmi2");
    struct op *o = state_add_op(s, 77, OP_LIVE);
    struct job *j = state_add_job(s, 78, JOB_MIGRATE);
    struct node *n = state_node(s, 2);
    struct rule *r = calloc(1, sizeof *r);
    struct network *net = calloc(1, sizeof *net);
    struct hash before;

    (void)unused;
    r->kind = RULE_OWNERS;
    r->vm = calloc(1, sizeof(struct vm *));
    r->vm[r->vms++] = vm;
    assert_int_equal(state_add_rule(s, r), 0);
    vm->claims = CLAIMS_MAX;
    FILL(n->name), FILL(n->boot), FILL(n->error), FILL(n->address);
    FLIP(s, n, struct node, FIELD(struct node, id), END(struct node, name), GAP(struct node, mode, session),
         END(struct node, boot), END(struct node, error), GAP(struct node, error, op),
         END(struct node, address), TAIL(struct node, address));
    vm->next = calloc(1, sizeof *vm->next);
    vm->next->xml = strdup("<domain/>");
    FILL(vm->name), FILL(vm->uuid), FILL(vm->saved.path), FILL(vm->error);
    FILL(vm->set.start_after), FILL(vm->set.check), FILL(vm->unclear_why);
    FILL(vm->set.backup), FILL(vm->set.backup_to), FILL(vm->set.tags), FILL(vm->set.notes);
    FILL(vm->set.accept_shortcomings), FILL(vm->set.hook);
    FILL(vm->restart), FILL(vm->end.cause), FILL(vm->end.text), FILL(vm->lacks_what), FILL(vm->tied);
    FLIP(s, vm, struct vm, END(struct vm, name), END(struct vm, uuid), FIELD(struct vm, xml),
         GAP(struct vm, cpus, disks), FIELD(struct vm, disks), FIELD(struct vm, networks),
         FIELD(struct vm, disk), FIELD(struct vm, network), GAP(struct vm, networks, disk),
         END(struct vm, set.start_after), END(struct vm, set.check), END(struct vm, set.backup),
         END(struct vm, set.backup_to), END(struct vm, set.tags), END(struct vm, set.notes),
         END(struct vm, set.accept_shortcomings), END(struct vm, set.hook), GAP(struct vm, home, claim),
         GAP(struct vm, claim[0].node, claim[0].index), GAP(struct vm, claim[0].ran, claim[0].arrived),
         GAP(struct vm, claim[1].node, claim[1].index), GAP(struct vm, claim[1].ran, claim[1].arrived),
         GAP(struct vm, claim[2].node, claim[2].index), GAP(struct vm, claim[2].ran, claim[2].arrived),
         GAP(struct vm, claim[3].node, claim[3].index), GAP(struct vm, claim[3].ran, claim[3].arrived),
         FIELD(struct vm, claims), GAP(struct vm, claims, saved), END(struct vm, saved.path),
         GAP(struct vm, saved.path, open_save), GAP(struct vm, open_save.node, op),
         GAP(struct vm, ended, tries), END(struct vm, unclear_why),
         GAP(struct vm, restarts, restart_since_ms), END(struct vm, error), GAP(struct vm, error, restart),
         END(struct vm, restart), GAP(struct vm, suspended, end), GAP(struct vm, end.node, end.cause),
         END(struct vm, end.cause), END(struct vm, end.text), GAP(struct vm, end.text, lacks),
         END(struct vm, lacks_what), END(struct vm, tied), TAIL(struct vm, tied));
    vm->backup.request = calloc(1, sizeof *vm->backup.request);
    FILL(vm->backup.error), FILL(vm->backup.request->to), FILL(vm->backup.request->error);
    FILL(vm->backup.request->folder), FILL(vm->backup.request->by);
    FLIP(s, &vm->backup, struct vm_backup, END(struct vm_backup, error), TAIL(struct vm_backup, error));
    FLIP(s, vm->backup.request, struct backup_request, END(struct backup_request, by),
         END(struct backup_request, to), END(struct backup_request, error),
         END(struct backup_request, folder), GAP(struct backup_request, folder, time_ms),
         TAIL(struct backup_request, copied));
    vm->backup.result = calloc(1, sizeof *vm->backup.result);
    vm->backup.results = s->former_backup_count = 1;
    FILL(vm->backup.result->directory), FILL(vm->backup.result->error), FILL(s->former_backups[0].directory);
    FLIP(s, vm->backup.result, struct backup_result, END(struct backup_result, directory),
         END(struct backup_result, error), TAIL(struct backup_result, state));
    FLIP(s, s->former_backups, struct former_backups, END(struct former_backups, directory));
    FILL(vm->next->left);
    FLIP(s, vm->next, struct vm_next, FIELD(struct vm_next, xml), GAP(struct vm_next, cpus, based_on),
         END(struct vm_next, left), TAIL(struct vm_next, after));
    vm->copy = calloc(1, sizeof *vm->copy);
    vm->copy->file = calloc(1, sizeof *vm->copy->file);
    vm->copy->files = 1;
    FILL(vm->copy->error), FILL(vm->copy->file[0].from), FILL(vm->copy->file[0].to);
    FLIP(s, vm->copy, struct vm_copy, FIELD(struct vm_copy, file), FIELD(struct vm_copy, files),
         GAP(struct vm_copy, files, tag), GAP(struct vm_copy, quick, limit), GAP(struct vm_copy, wait, error),
         END(struct vm_copy, error), TAIL(struct vm_copy, error));
    FLIP(s, &vm->copy->file[0], struct vm_copied, END(struct vm_copied, from), END(struct vm_copied, to),
         TAIL(struct vm_copied, is));
    FILL(v->name), FILL(v->type), FILL(v->source), FILL(v->path), FILL(v->error);
    FLIP(s, v, struct volume, END(struct volume, name), END(struct volume, type), END(struct volume, source),
         END(struct volume, path), END(struct volume, error), offsetof(struct volume, proven),
         sizeof(node_set), GAP(struct volume, holding, refused), TAIL(struct volume, error));
    FILL(f->name), FILL(f->agent);
    FLIP(s, f, struct fence_device, END(struct fence_device, name), END(struct fence_device, agent),
         GAP(struct fence_device, level, param), FIELD(struct fence_device, param),
         FIELD(struct fence_device, params), TAIL(struct fence_device, params));
    FILL(o->subject), FILL(o->method), FILL(o->by), FILL(o->why), FILL(o->error), FILL(o->network);
    FLIP(s, o, struct op, END(struct op, subject), GAP(struct op, node, parent), GAP(struct op, phase, tried),
         FIELD(struct op, blocked), END(struct op, method), GAP(struct op, cancel, started_ms),
         END(struct op, by), END(struct op, why), END(struct op, error), GAP(struct op, error, limit),
         END(struct op, network), TAIL(struct op, network));
    o->kind = OP_DISK_CHANGE;
    FILL(o->change.name), FILL(o->change.description);
    FLIP(s, &o->change, struct disk_change, END(struct disk_change, name),
         END(struct disk_change, description), TAIL(struct disk_change, description));
    o->kind = OP_DRAIN;
    before = state_digest(s);
    FILL(o->blocked);
    assert_false(hash_eq(before, state_digest(s)));
    FILL(j->subject), FILL(j->network);
    FLIP(s, j, struct job, GAP(struct job, node, session), GAP(struct job, to, op),
         GAP(struct job, orphan, subject), END(struct job, subject), END(struct job, network),
         TAIL(struct job, network));
    assert_int_equal(state_add_network(s, net), 0);
    net->told = ~(node_set)0;
    FILL(net->name), FILL(net->subnet), FILL(net->address[7]);
    FLIP(s, net, struct network, END(struct network, name), END(struct network, subnet),
         GAP(struct network, subnet, roles), GAP(struct network, order, limit),
         offsetof(struct network, address), 7 * sizeof net->address[0], END(struct network, address[7]),
         AFTER(struct network, address[7]), sizeof *net - AFTER(struct network, address[7]));
    FILL(s->opt.backup), FILL(s->opt.backup_to);
    FILL(s->disarm.by), FILL(s->opt.address), FILL(s->opt.default_volume), FILL(s->address.error);
    FILL(s->rolling.program), FILL(s->rolling.blocked), FILL(s->rolling.abort), FILL(s->rolling.error);
    FILL(s->rolling.still_vm), FILL(s->rolling.drill.volume), FILL(s->rolling.drill.failure);
    FLIP(s, &s->rolling, struct rolling, END(struct rolling, program), END(struct rolling, blocked),
         GAP(struct rolling, boot_ms, list), GAP(struct rolling, ignores_storage, node),
         GAP(struct rolling, step, step_index), GAP(struct rolling, paused, install_ms),
         END(struct rolling, abort), END(struct rolling, error), END(struct rolling, still_vm),
         END(struct rolling, drill.volume), GAP(struct rolling, drill.on, drill.volume),
         GAP(struct rolling, drill.volume, drill.power), GAP(struct rolling, drill.has_disk, drill.began_ms),
         END(struct rolling, drill.failure));
    FILL(s->shutdown.earlier.by);
    FLIP(s, &s->shutdown, struct shutdown, GAP(struct shutdown, phase, op),
         GAP(struct shutdown, waited, members), GAP(struct shutdown, earlier.ms, earlier.since_ms),
         END(struct shutdown, earlier.by));
    FLIP(s, &vm->shutdown, struct vm_shutdown, GAP(struct vm_shutdown, killed, stops));
    FLIP(s, s, struct state, FIELD(struct state, rolling), FIELD(struct state, shutdown),
         GAP(struct state, level, term), GAP(struct state, startup, cold), END(struct state, opt.address),
         END(struct state, opt.backup), END(struct state, opt.backup_to),
         END(struct state, opt.default_volume), GAP(struct state, opt.address, address),
         END(struct state, address.error), GAP(struct state, address.node, rolling),
         GAP(struct state, disarm.ms, disarm.since_ms), END(struct state, disarm.by),
         FIELD(struct state, node), offsetof(struct state, vm),
         sizeof(struct state) - offsetof(struct state, vm));
    /* What is owned, apart. */
    flip_all(s, vm->xml, strlen(vm->xml), NULL, 0, "a VM's XML");
    flip_all(s, vm->next->xml, strlen(vm->next->xml), NULL, 0, "the XML of its next definition");
    flip_all(s, vm->disk[0], strlen(vm->disk[0]), NULL, 0, "a disk's path");
    flip_all(s, vm->network[0], strlen(vm->network[0]), NULL, 0, "a network");
    flip_all(s, f->param[0].key, strlen(f->param[0].key), NULL, 0, "a parameter's name");
    flip_all(s, f->param[0].value, strlen(f->param[0].value), NULL, 0, "a parameter");
    flip_all(s, r->vm[0]->name, 1, NULL, 0, "a rule's VM");
    r->possible = 3;
    FLIP(s, r, struct rule, FIELD(struct rule, vm), FIELD(struct rule, vms), GAP(struct rule, kind, vm),
         GAP(struct rule, vms, possible), TAIL(struct rule, heartbeat_ms));
    state_free(s);
}
/* Two builds of one level may put a notice into other words: that alone is no other state. */
static void alerts_survive_in_a_snapshot(void **unused)
{
    struct state *s = cluster(), *back;
    struct alert *al = calloc(1, sizeof *al);
    struct notice *n = calloc(1, sizeof *n);
    struct buf b = BUF_INIT;

    (void)unused;
    FILL(al->name), FILL(al->program), FILL(al->recipient), FILL(al->error);
    assert_int_equal(state_add_alert(s, al), 0);
    assert_int_equal(state_add_notice(s, n), 0);
    FLIP(s, al, struct alert, END(struct alert, name), END(struct alert, program),
         END(struct alert, recipient), GAP(struct alert, recipient, param), FIELD(struct alert, param),
         FIELD(struct alert, params), GAP(struct alert, classes, events), GAP(struct alert, wait, error),
         END(struct alert, error), TAIL(struct alert, error));
    FILL(n->node), FILL(n->subject);
    FLIP(s, n, struct notice, GAP(struct notice, good, node), END(struct notice, node),
         END(struct notice, subject), TAIL(struct notice, subject));
    (void)snprintf(n->text, sizeof n->text, "node 'node3' is lost");
    state_encode(s, &b);
    back = state_decode(b.data, b.len, NULL);
    assert_non_null(back);
    assert_string_equal(back->notice[0]->text, "node 'node3' is lost");
    n->text[0] = 'N';
    assert_true(hash_eq(state_digest(s), state_digest(back)));
    state_free(back);
    state_free(s);
    buf_fini(&b);
}

static void roles_survive_in_a_snapshot(void **unused)
{
    struct state *s = cluster(), *back;
    struct role *r = calloc(1, sizeof *r);
    struct buf b = BUF_INIT;

    (void)unused;
    FILL(r->name), FILL(r->group), FILL(r->vms), FILL(r->templates), FILL(r->networks), FILL(r->volumes);
    assert_int_equal(state_add_role(s, r), 0);
    FLIP(s, r, struct role, END(struct role, name), END(struct role, group), END(struct role, vms),
         END(struct role, templates), END(struct role, networks), END(struct role, volumes),
         GAP(struct role, volumes, memory), TAIL(struct role, cpus));
    state_encode(s, &b);
    back = state_decode(b.data, b.len, NULL);
    assert_non_null(back);
    assert_memory_equal(state_role(back, r->name), r, sizeof *r);
    state_free(back);
    state_free(s);
    buf_fini(&b);
}

static void tokens_survive_in_a_snapshot(void **unused)
{
    struct state *s = cluster(), *back;
    struct token *t = calloc(1, sizeof *t);
    struct buf b = BUF_INIT;

    (void)unused;
    FILL(t->name), FILL(t->role), FILL(t->power), FILL(t->hash);
    assert_int_equal(state_add_token(s, t), 0);
    FLIP(s, t, struct token, END(struct token, name), END(struct token, role), END(struct token, power),
         END(struct token, hash), GAP(struct token, hash, created_ms));
    state_encode(s, &b);
    back = state_decode(b.data, b.len, NULL);
    assert_non_null(back);
    assert_memory_equal(state_token(back, t->name), t, sizeof *t);
    state_free(back);
    state_free(s);
    buf_fini(&b);
}

/* A mail server that is away for long costs no more than a hundred notices; how many were missed is known. */
static void notices_are_bounded(void **unused)
{
    struct state *s = cluster();
    struct applied out;
    struct event e;

    (void)unused;
    for (uint64_t i = 0; i < NOTICES_MAX + 6; i++) {
        event_init(&e, i == 0 ? EV_CMD_ALERT_ADD : EV_CMD_ALERT_TEST);
        e.origin = 1;
        e.session = s->node[1].session;
        e.seq = s->node[1].seq + 1;
        (void)snprintf(e.subject, sizeof e.subject, "ops");
        assert_int_equal(event_put(&e, "mail", "ops@example.org"), 0);
        core_apply(s, &e, s->term, s->index + 1, &out);
        assert_int_equal(out.rc, 0);
        event_fini(&e);
    }
    assert_int_equal(s->notices, NOTICES_MAX);
    assert_int_equal(s->alert[0]->missed, 5);
    assert_ptr_equal(alert_next_notice(s, s->alert[0]), s->notice[0]);
    state_free(s);
}

/* D3: whatever it was called, and however often it moves. */
static void copies_have_new_names(void **unused)
{
    static const struct {
        const char *from;
        unsigned again;
        const char *to;
    } cases[] = {
        {"/v/1/web.qcow2", 0, "/v/2/web.m3-7.qcow2"},
        {"/v/1/web.qcow2", 2, "/v/2/web.m3-7-2.qcow2"},
        {"/v/1/a/b/web", 0, "/v/2/a/b/web.m3-7"},
        {"/v/1/web.m1-5.qcow2", 0, "/v/2/web.m3-7.qcow2"},
        {"/v/1/web.m1-5-3.qcow2", 0, "/v/2/web.m3-7.qcow2"},
        {"/v/1/web.m1-5", 0, "/v/2/web.m3-7"},
        {"/v/1/web.2026.img", 0, "/v/2/web.2026.m3-7.img"},
        {"/v/1/.m1-5", 0, "/v/2/.m1-5.m3-7"},
        {"/srv/elsewhere/web.img", 0, "/v/2/web.m3-7.img"},
    };
    char to[PATH_SIZE], longest[PATH_SIZE], tag[COPY_TAG_SIZE];

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        copy_format_migration_tag(3, 7, cases[i].again, tag);
        assert_true(copy_build_target_path(cases[i].from, "/v/1", "/v/2", tag, to));
        assert_string_equal(to, cases[i].to);
    }
    memset(longest, 'x', sizeof longest);
    memcpy(longest, "/v/1/", 5);
    longest[PATH_SIZE - 1] = '\0';
    assert_false(copy_build_target_path(longest, "/v/1", "/v/2", "3-7", to));
}

/* A13: what announces less than the cluster has is no member of it. N4: no pause over a lost node. */
static void what_is_refused_by_level_and_pause(void **unused)
{
    struct state *s = cluster();
    struct node *n = state_node(s, 2);
    struct applied out;
    struct event e;

    (void)unused;
    event_init(&e, EV_NODE_UP);
    e.origin = e.node = 2;
    e.session = 4711;
    event_put(&e, "name", n->name);
    event_put(&e, "boot", n->boot);
    event_putf(&e, "feature_level", "%d", FEATURE_LEVEL - 1);
    core_apply(s, &e, s->term, 1000, &out);
    assert_int_equal(out.rc, RC_REFUSED);
    assert_int_not_equal(n->session, 4711);
    event_fini(&e);

    n->state = NODE_UNCLEAN;
    event_init(&e, EV_CMD_DISARM);
    e.origin = 1;
    e.session = state_node(s, 1)->session;
    e.seq = state_node(s, 1)->seq + 1;
    core_apply(s, &e, s->term, 1001, &out);
    assert_int_equal(out.rc, RC_REFUSED);
    assert_int_equal(s->disarm.index, 0);
    n->state = NODE_ONLINE;
    e.seq++;
    core_apply(s, &e, s->term, 1002, &out);
    assert_int_equal(out.rc, 0);
    assert_int_equal(s->disarm.index, 1002);
    state_free(s);
}

static bool raises_level(struct state *s)
{
    const struct world w = {.self = 1, .level = s->level + 1, .present = 7, .ring = 7, .members = 7};
    struct decisions d = {NULL, 0, 0};
    bool raises = false;

    assert_int_equal(core_decide_all(s, &w, &d), 0);
    for (unsigned i = 0; i < d.n; i++) {
        raises = raises || d.e[i].kind == EV_LEVEL;
    }
    decisions_fini(&d);
    return raises;
}

/* Plays a requested backup of web1 that ends in this state. */
static void back_up(struct state *s, const char *directory, const char *state)
{
    struct event e;

    event_init(&e, EV_CMD_VM_BACKUP);
    snprintf(e.subject, sizeof e.subject, "web1");
    event_put(&e, "dir", directory);
    assert_int_equal(fact(s, &e, 1).rc, 0);
    event_init(&e, EV_CMD_BACKUP_REPORT);
    snprintf(e.subject, sizeof e.subject, "web1");
    e.id = s->index;
    e.time_ms = (int64_t)s->index;
    event_put(&e, "dir", directory);
    event_put(&e, "state", state);
    event_putf(&e, "time_ms", "%d", (int)s->index);
    assert_int_equal(fact(s, &e, 2).rc, 0);
}

static void back_up_to_many(struct state *s, const char *prefix, unsigned n, const char *state)
{
    for (unsigned i = 0; i < n; i++) {
        char directory[32];

        snprintf(directory, sizeof directory, "%s%u", prefix, i);
        back_up(s, directory, state);
    }
}

static void backup_directories_are_bounded_and_survive_in_a_snapshot(void **unused)
{
    struct state *s = cluster(), *back;
    const struct vm_backup *b = &state_vm(s, "web1")->backup;
    struct buf bytes = BUF_INIT;

    (void)unused;
    back_up(s, "/real/", "done");
    back_up(s, "/real", "failed");
    assert_int_equal(b->results, 1);
    assert_true(b->result[0].state == OPS_FAILED && b->result[0].point_ms != 0);
    back_up_to_many(s, "/typo", 2 * BACKUP_RESULTS_KEPT, "failed");
    assert_int_equal(b->results, BACKUP_RESULTS_KEPT);
    assert_string_equal(b->result[BACKUP_RESULTS_KEPT - 1].directory, "/real");
    assert_int_equal(s->former_backup_count, 0);

    back_up_to_many(s, "/a", BACKUP_RESULTS_KEPT, "done");
    assert_int_equal(s->former_backup_count, 1);
    assert_string_equal(s->former_backups[0].directory, "/real");
    assert_int_equal(s->former_backups[0].nodes, NODE_BIT(2));
    back_up_to_many(s, "/b", FORMER_BACKUPS_KEPT, "done");
    assert_int_equal(s->former_backup_count, FORMER_BACKUPS_KEPT);
    assert_string_equal(s->former_backups[FORMER_BACKUPS_KEPT - 1].directory, "/a0");

    state_encode(s, &bytes);
    back = state_decode(bytes.data, bytes.len, NULL);
    assert_non_null(back);
    assert_true(hash_eq(state_digest(s), state_digest(back)));
    buf_fini(&bytes);
    state_free(back);
    state_free(s);
}

static void backups_from_before_an_upgrade_stay_known(void **unused)
{
    struct state *s = cluster();
    struct backup_result before[BACKUP_RESULTS_KEPT], after[BACKUP_RESULTS_KEPT];
    struct applied out;
    struct event e;

    (void)unused;
    s->level = BACKUP_RESULTS_LEVEL - 1;
    snprintf(s->opt.backup_to, sizeof s->opt.backup_to, "/regular");
    back_up(s, "/regular", "done");
    back_up(s, "/manual", "done");
    assert_int_equal(state_vm(s, "web1")->backup.results, 0);
    assert_int_equal(backup_results_get(s, state_vm(s, "web1"), before), 2);
    event_init(&e, EV_LEVEL);
    e.num = BACKUP_RESULTS_LEVEL;
    core_apply(s, &e, s->term, s->index + 1, &out);
    assert_int_equal(out.rc, 0);
    assert_int_equal(backup_results_get(s, state_vm(s, "web1"), after), 2);
    for (unsigned i = 0; i < 2; i++) {
        assert_string_equal(after[i].directory, i == 0 ? "/manual" : "/regular");
        assert_true(after[i].point_ms != 0 && after[i].point_ms == before[i].point_ms);
    }
    state_free(s);
}

/* A13: until all hosts have passed their checks, one may have to be downgraded. */
static void the_level_rises_only_after_an_update(void **unused)
{
    struct state *s = cluster();
    struct event e;

    (void)unused;
    for (uint32_t id = 1; id <= 3; id++) {
        s->node[id].feature_level = FEATURE_LEVEL + 1;
    }
    assert_true(raises_level(s));
    event_init(&e, EV_CMD_ROLLING_UPDATE);
    assert_int_equal(fact(s, &e, 1).rc, 0);
    assert_false(raises_level(s));
    event_init(&e, EV_OP_END);
    e.id = s->rolling.op;
    e.num = OPS_DONE;
    assert_int_equal(put(s, &e).rc, 0);
    assert_true(raises_level(s));
    s->node[2].update.held = true;
    assert_false(raises_level(s));
    state_free(s);
}

/* N4: a launch that was decided before the pause was known comes too late. */
static void a_pause_holds_a_recovery_that_had_begun(void **unused)
{
    struct state *s = cluster();
    struct event e;

    (void)unused;
    event_init(&e, EV_OP_BEGIN);
    e.num = OP_START;
    snprintf(e.subject, sizeof e.subject, "web1");
    assert_int_equal(put(s, &e).rc, 0);
    event_init(&e, EV_CMD_DISARM);
    assert_int_equal(fact(s, &e, 1).rc, 0);
    assert_int_equal(job(s, JOB_START, 1, 0).rc, RC_REFUSED);
    event_init(&e, EV_CMD_ARM);
    assert_int_equal(fact(s, &e, 1).rc, 0);
    assert_int_equal(job(s, JOB_START, 1, 0).rc, 0);
    state_free(s);
}

/* A13, S5: when the level rises, who has applied all entries and who was given a snapshot are the same. */
static void a_new_level_begins_alike_everywhere(void **unused)
{
    struct state *s = cluster(), *given;
    struct applied out;
    struct buf b = BUF_INIT;
    struct event e;

    (void)unused;
    s->level = s->node[1].feature_level = 1;
    s->opt.startup_grace_ms = STARTUP_GRACE_1_MS;
    s->disarm.index = 5; /* nothing of level 1 says so */
    state_encode(s, &b);
    given = state_decode(b.data, b.len, NULL);
    buf_fini(&b);
    assert_non_null(given);
    event_init(&e, EV_LEVEL);
    e.num = 2;
    core_apply(s, &e, s->term, 1000, &out);
    assert_int_equal(out.rc, RC_REFUSED); /* a node knows less */
    core_apply(given, &e, s->term, 1000, &out);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        s->node[id].feature_level = given->node[id].feature_level = 2;
    }
    core_apply(s, &e, s->term, 1001, &out);
    assert_int_equal(out.rc, 0);
    core_apply(given, &e, s->term, 1001, &out);
    assert_int_equal(s->level, 2);
    assert_int_equal(s->opt.startup_grace_ms, 600000);
    assert_true(hash_eq(state_digest(s), state_digest(given)));
    core_apply(s, &e, s->term, 1002, &out);
    assert_int_equal(out.rc, RC_REFUSED);
    state_free(given);
    state_free(s);
}

static void snapshots_survive_and_garbage_is_refused(void **unused)
{
    struct state *s = cluster(), *back;
    struct buf b = BUF_INIT;

    (void)unused;
    state_encode(s, &b);
    back = state_decode(b.data, b.len, NULL);
    assert_non_null(back);
    assert_true(hash_eq(state_digest(s), state_digest(back)));
    state_free(back);
    for (size_t len = 0; len < b.len; len += 7) {
        assert_null(state_decode(b.data, len, NULL));
    }
    buf_fini(&b);
    state_free(s);
}

static void options_say_what_they_take(void **unused)
{
    struct options o;
    struct err err;
    char text[OPTION_TEXT_SIZE];
    unsigned n;
    const struct option_row *rows = option_rows(&n);

    (void)unused;
    options_init(&o);
    assert_int_equal(o.no_quorum_timeout_ms, 30000);
    assert_int_equal(options_set(&o, FEATURE_LEVEL, "quick_priority", "high", &err), 0);
    assert_int_equal(options_set(&o, FEATURE_LEVEL, "quick_priority", "higher", &err), RC_USAGE);
    assert_non_null(strstr(err.msg, "none|low|medium|high"));
    assert_int_equal(options_set(&o, FEATURE_LEVEL, "nonsense", "1", &err), RC_USAGE);
    assert_non_null(strstr(err.hint, "clusterctl option list"));
    assert_int_equal(options_set(&o, 1, "memory_reserve_mib", "1", &err), RC_REFUSED); /* A13 */
    assert_int_equal(options_set(&o, 2, "memory_reserve_mib", "1", &err), 0);
    assert_int_equal(options_set(&o, 8, "quiet_hours", "2:00-4:00", &err), RC_USAGE);
    assert_int_equal(options_set(&o, 9, "quiet_hours", "2:00-4:00", &err), 0);
    assert_int_equal(options_set(&o, FEATURE_LEVEL, "migrations_per_node", "-1", &err), RC_USAGE);
    assert_int_equal(options_set(&o, FEATURE_LEVEL, "migrations_per_node", "99999999999", &err), RC_USAGE);
    for (unsigned i = 0; i < n; i++) { /* each default is a value that it takes itself */
        option_text(&rows[i], &o, text, sizeof text);
        assert_int_equal(options_set(&o, FEATURE_LEVEL, rows[i].key, text, &err), 0);
    }
}

/* N1: sessions are random numbers of 64 bits; nearly half of them have twenty digits. */
static void a_late_announcement_is_refused_whatever_its_session(void **unused)
{
    static const char *const others[] = {"18446744073709551615", "18446744073709551616", "x"};
    struct state *s = cluster();
    struct event e;

    (void)unused;
    for (unsigned i = 0; i < sizeof others / sizeof others[0]; i++) {
        event_init(&e, EV_NODE_UP);
        e.node = e.origin = 1;
        e.session = 7;
        e.seq = 1;
        event_put(&e, "name", "n1");
        event_put(&e, "boot", "late");
        event_putf(&e, "feature_level", "%d", FEATURE_LEVEL);
        event_put(&e, "after", others[i]);
        assert_int_equal(event_get_u64(&e, "after", 0), i == 0 ? UINT64_MAX : 0);
        assert_int_equal(put(s, &e).rc, RC_REFUSED);
    }
    assert_int_equal(s->node[1].session, 101);
    state_free(s);
}

/* A PDU with an outlet for n2 and one for n3. */
static const struct fence_device *pdu_is_added(struct state *s)
{
    struct event e;

    event_init(&e, EV_CMD_FENCE_ADD);
    snprintf(e.subject, sizeof e.subject, "pdu");
    event_put(&e, "agent", "fence_apc");
    event_put(&e, "nodes", "2,3");
    event_put(&e, "param.plug.n2", "2");
    event_put(&e, "param.plug.n3", "3");
    assert_int_equal(fact(s, &e, 1).rc, 0);
    return state_fence(s, "pdu");
}

static void node_is_called(struct state *s, uint32_t id, const char *name)
{
    struct event e;

    event_init(&e, EV_NODE_UP);
    e.node = id;
    event_put(&e, "name", name);
    event_put(&e, "boot", "next");
    event_putf(&e, "feature_level", "%d", FEATURE_LEVEL);
    assert_int_equal(fact(s, &e, id).rc, 0);
}

#define LONG_NAME "virtualization-host-2.rack-17.datacentre-north.example-hospital"

/* S1: a node was given another name, and another node the name that it had. Each keeps its outlet. */
static void an_outlet_follows_the_nodes_name(void **unused)
{
    struct state *s = cluster();
    const struct fence_device *f = pdu_is_added(s);

    (void)unused;
    node_is_called(s, 2, LONG_NAME);
    node_is_called(s, 3, "n2");
    assert_string_equal(fence_own(f->param, f->params, "plug", 4, LONG_NAME), "2");
    assert_string_equal(fence_own(f->param, f->params, "plug", 4, "n2"), "3");
    state_free(s);
}

/* S1: a node was removed, and another one gets its name, but not its outlet. */
static void an_outlet_goes_with_its_node(void **unused)
{
    static const enum event_kind removal[] = {EV_NODE_LEFT, EV_CMD_NODE_REMOVE, EV_NODE_REMOVED};
    struct state *s = cluster();
    const struct fence_device *f = pdu_is_added(s);
    struct event e;

    (void)unused;
    for (unsigned i = 0; i < sizeof removal / sizeof removal[0]; i++) {
        event_init(&e, removal[i]);
        e.node = 2;
        assert_int_equal(i == 2 ? put(s, &e).rc : fact(s, &e, i == 0 ? 2 : 1).rc, 0);
    }
    node_is_called(s, 3, "n2");
    assert_string_equal(fence_own(f->param, f->params, "plug", 4, "n2"), "3");
    state_free(s);
}

/*
 * What a node says of itself is believed, whatever follows from it: that it runs nothing, that it leaves. So
 * it comes from that node alone. The coordinator's shell takes nothing else; but the journal's word is the
 * last.
 */
static void a_fact_about_a_node_comes_from_that_node(void **unused)
{
    static const enum event_kind facts[] = {EV_NODE_ADDRESS, EV_NODE_LISTS,   EV_INVENTORY,
                                            EV_VOLUME_SEEN,  EV_NODE_STOPPED, EV_NODE_LEFT};

    (void)unused;
    for (unsigned i = 0; i < 2 * sizeof facts / sizeof facts[0]; i++) {
        struct state *s = cluster();
        bool own = i % 2 == 1;
        struct event e;

        state_volume(s, "vol1")->online = NODE_BIT(2);
        event_init(&e, facts[i / 2]);
        e.node = 2;
        e.num = facts[i / 2] == EV_INVENTORY;
        e.index = s->index;
        snprintf(e.subject, sizeof e.subject, "vol1");
        event_put(&e, "address", "10.0.0.2");
        assert_int_equal(fact(s, &e, own ? 2 : 1).rc == 0, own);
        state_free(s);
    }
}

/* N1: a fence agent of the daemon before this one may still act: what this one says of it is no result. */
static void a_result_comes_from_the_session_that_has_the_job(void **unused)
{
    struct state *s = cluster();
    struct event e;
    uint64_t fence;

    (void)unused;
    assert_int_equal(lost(s, 2).rc, 0);
    event_init(&e, EV_JOB);
    e.num = JOB_FENCE;
    e.node = 1;
    e.to = 2;
    e.index = s->node[2].loss;
    snprintf(e.subject, sizeof e.subject, "ipmi2");
    assert_int_equal(put(s, &e).rc, 0);
    fence = s->index;
    event_init(&e, EV_NODE_UP);
    e.node = e.origin = 1;
    e.session = 201;
    e.seq = 1;
    event_put(&e, "name", "n1");
    event_put(&e, "boot", "boot1");
    event_putf(&e, "feature_level", "%d", FEATURE_LEVEL);
    assert_int_equal(put(s, &e).rc, 0);
    event_init(&e, EV_JOB_RESULT);
    e.id = fence;
    e.node = e.origin = 1;
    e.session = 201;
    e.seq = 2;
    assert_int_equal(put(s, &e).rc, RC_REFUSED);
    assert_int_equal(s->node[2].state, NODE_UNCLEAN);
    state_free(s);
}

/* N2: else its grace would begin anew each time. */
static void a_lost_daemon_is_lost_once(void **unused)
{
    struct state *s = cluster();
    uint64_t loss;

    (void)unused;
    for (unsigned i = 0; i < 2; i++) {
        struct event e;

        event_init(&e, EV_NODE_LOST);
        e.node = 2;
        e.id = 102;
        assert_int_equal(put(s, &e).rc, i == 0 ? 0 : RC_REFUSED);
        loss = i == 0 ? s->index : loss;
    }
    assert_int_equal(s->node[2].loss, loss);
    state_free(s);
}

/* N3, S3: a node counts as down by the confirmation that an operator gave for it, and by nothing else. */
static void an_operators_word_is_for_one_node(void **unused)
{
    static const struct {
        enum event_kind command;
        uint32_t node;
        int rc;
    } words[] = {{EV_CMD_NODE_CONFIRM_DOWN, 3, RC_REFUSED},
                 {EV_CMD_NODE_FENCE, 2, RC_REFUSED},
                 {EV_CMD_NODE_CONFIRM_DOWN, 2, 0}};
    struct state *s = cluster();

    (void)unused;
    assert_int_equal(lost(s, 2).rc, 0);
    assert_int_equal(lost(s, 3).rc, 0);
    for (unsigned i = 0; i < sizeof words / sizeof words[0]; i++) {
        struct applied begun;
        struct event e;

        event_init(&e, words[i].command);
        e.node = words[i].node;
        begun = fact(s, &e, 1);
        assert_int_equal(begun.rc, 0);
        event_init(&e, EV_NODE_DOWN);
        e.node = 2;
        e.id = begun.op;
        assert_int_equal(put(s, &e).rc, words[i].rc);
        assert_int_equal(s->node[2].state, words[i].rc != 0 ? NODE_UNCLEAN : NODE_OFFLINE);
    }
    state_free(s);
}

/* L1, S2: a node was without quorum for a while, in which no other coordinator was elected. */
static void what_ended_for_want_of_quorum_has_not_crashed(void **unused)
{
    (void)unused;
    for (unsigned ended = 0; ended < 2; ended++) {
        struct state *s = cluster();
        struct vm *vm = state_vm(s, "web1");
        struct event e;

        vm->claims = 1;
        vm->claim[0].node = vm->owner = 1;
        state_node(s, 1)->inventory_term = s->term;
        vm->claim[0].obs = OBS_RUNNING;
        event_init(&e, EV_INVENTORY);
        e.node = 1;
        e.num = s->term;
        e.index = s->index;
        e.flags = EVF_COMPLETE | (ended ? EVF_FORCE : 0);
        event_put(&e, UUID, "absent");
        assert_int_equal(fact(s, &e, 1).rc, 0);
        assert_int_equal(vm->claims, 0);
        assert_int_equal(vm->restarts, ended ? 0 : 1);
        state_free(s);
    }
}

/* A16, S1: where the others had put a VM is not known to those who are left. What they saw before they were
 * told so does not say that it is nowhere. */
static void a_look_before_a_forced_quorum_does_not_count(void **unused)
{
    struct state *s = cluster();
    uint64_t before = s->index;
    struct event e;

    (void)unused;
    event_init(&e, EV_QUORUM_FORCED);
    e.id = NODE_BIT(3);
    assert_int_equal(put(s, &e).rc, 0);
    for (uint64_t i = before; i <= before + 1; i++) {
        event_init(&e, EV_INVENTORY);
        e.node = 1;
        e.num = 1;
        e.index = i;
        e.flags = EVF_COMPLETE;
        assert_int_equal(fact(s, &e, 1).rc, 0);
        assert_int_equal((state_vm(s, "web1")->unseen & NODE_BIT(1)) != 0, i == before);
    }
    state_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_late_announcement_is_refused_whatever_its_session),
        cmocka_unit_test(a_second_launch_is_refused_while_a_claim_is_elsewhere),
        cmocka_unit_test(a_lock_conflict_is_not_the_vms_failure),
        cmocka_unit_test(a_saved_state_has_one_life),
        cmocka_unit_test(an_outlet_follows_the_nodes_name),
        cmocka_unit_test(an_outlet_goes_with_its_node),
        cmocka_unit_test(a_stale_inventory_frees_nothing),
        cmocka_unit_test(a_fact_about_a_node_comes_from_that_node),
        cmocka_unit_test(a_result_comes_from_the_session_that_has_the_job),
        cmocka_unit_test(a_lost_daemon_is_lost_once),
        cmocka_unit_test(an_operators_word_is_for_one_node),
        cmocka_unit_test(a_look_before_a_forced_quorum_does_not_count),
        cmocka_unit_test(what_ended_for_want_of_quorum_has_not_crashed),
        cmocka_unit_test(only_the_fence_of_this_loss_counts),
        cmocka_unit_test(a_new_boot_proves_that_the_old_vms_are_gone),
        cmocka_unit_test(requests_count_once_and_in_order),
        cmocka_unit_test(events_survive_their_encoding),
        cmocka_unit_test(bounds_of_events_are_kept),
        cmocka_unit_test(a_key_of_name_size_bytes_is_refused),
        cmocka_unit_test(the_digest_covers_every_field),
        cmocka_unit_test(alerts_survive_in_a_snapshot),
        cmocka_unit_test(roles_survive_in_a_snapshot),
        cmocka_unit_test(tokens_survive_in_a_snapshot),
        cmocka_unit_test(notices_are_bounded),
        cmocka_unit_test(backup_directories_are_bounded_and_survive_in_a_snapshot),
        cmocka_unit_test(backups_from_before_an_upgrade_stay_known),
        cmocka_unit_test(copies_have_new_names),
        cmocka_unit_test(what_is_refused_by_level_and_pause),
        cmocka_unit_test(the_level_rises_only_after_an_update),
        cmocka_unit_test(a_pause_holds_a_recovery_that_had_begun),
        cmocka_unit_test(a_new_level_begins_alike_everywhere),
        cmocka_unit_test(snapshots_survive_and_garbage_is_refused),
        cmocka_unit_test(options_say_what_they_take),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
