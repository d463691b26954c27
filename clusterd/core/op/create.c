#include "core/op/create.h"

#include <string.h>

#include "common/creation.h"
#include "core/op/replace.h"

static bool is_unfinished_creation(const struct op *o)
{
    return o != NULL && o->kind == OP_CREATE && o->state < OPS_DONE;
}

unsigned create_count_unfinished(const struct state *s, uint32_t node)
{
    unsigned count = 0;

    for (unsigned i = 0; i < s->ops && s->node_ops > 0; i++) {
        count += is_unfinished_creation(&s->op[i]) && (node == 0 || s->op[i].node == node);
    }
    return count;
}

/* Without its job, the operation's failure may already be decided. */
struct op *require_running_creation(struct apply *a)
{
    struct op *o = state_op(a->s, a->e->id);

    if (!is_unfinished_creation(o) || !op_has_job(a->s, o->id)) {
        (void)reject(a, RC_REFUSED, "the creation was cancelled or has failed (D14)");
        return NULL;
    }
    return o;
}

/* ---- the command ---- */

/* Of two creations for one VM, the slower would fail only after its copy. */
static int check_other_creations(struct apply *a, const struct op *own)
{
    unsigned count = 0;

    for (unsigned i = 0; i < a->s->ops; i++) {
        const struct op *o = &a->s->op[i];

        if (o == own || !is_unfinished_creation(o)) {
            continue;
        }
        if (o->phase != CREATE_COMMITTED && o->subject[0] != '\0' && strcmp(o->subject, a->e->subject) == 0) {
            (void)reject(a, RC_REFUSED, "another creation is making disks for VM '%s'", o->subject);
            advise(a, "wait for it, or cancel it: clusterctl ops cancel %llu", (unsigned long long)o->id);
            return RC_REFUSED;
        }
        count++;
    }
    if (count >= CREATIONS_MAX) {
        (void)reject(a, RC_REFUSED, "%d creations are in progress, which is the limit", CREATIONS_MAX);
        advise(a, "wait until one has finished: clusterctl ops list");
        return RC_REFUSED;
    }
    return 0;
}

/* An import or a restore learns the VM's name from its files. Others report only the size of their disks. */
static int update_creation(struct apply *a)
{
    struct op *o = require_running_creation(a);

    if (o == NULL || check_other_creations(a, o) != 0) {
        return a->out->rc;
    }
    a->out->routine = strcmp(o->subject, a->e->subject) == 0;
    text_copy(o->subject, sizeof o->subject, a->e->subject);
    return 0;
}

static const struct op *find_op_with_key(const struct state *s, const char *id)
{
    for (unsigned i = 0; i < s->ops; i++) {
        if (strcmp(s->op[i].creation_key.id, id) == 0) {
            return &s->op[i];
        }
    }
    return NULL;
}

static const struct vm *find_vm_with_key(const struct state *s, const char *id)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (strcmp(s->vm[i]->creation_key.id, id) == 0) {
            return s->vm[i];
        }
    }
    return NULL;
}

bool create_knows_key(const struct state *s, const char *id)
{
    return id[0] != '\0' && (find_op_with_key(s, id) != NULL || find_vm_with_key(s, id) != NULL);
}

static struct creation_key read_key(const struct apply *a)
{
    const char *id = event_get(a->e, "key"), *digest = event_get(a->e, "digest");
    struct creation_key key = {};

    if (a->s->level >= CREATION_KEY_LEVEL) {
        text_copy(key.id, sizeof key.id, id != NULL ? id : "");
        text_copy(key.digest, sizeof key.digest, digest != NULL ? digest : "");
    }
    return key;
}

/* Answers with the first request's operation. Once that is forgotten, there is only its VM. */
static int repeat_creation(struct apply *a, const struct creation_key *key)
{
    const struct op *o = find_op_with_key(a->s, key->id);
    const struct vm *vm = find_vm_with_key(a->s, key->id);

    if (strcmp(o != NULL ? o->creation_key.digest : vm->creation_key.digest, key->digest) != 0) {
        (void)reject(a, RC_REFUSED, "this idempotency key was used for a different request");
        advise(a, "repeat that request unchanged, or use a new key");
        return RC_REFUSED;
    }
    if (vm != NULL && strcmp(vm->name, a->e->subject) != 0) {
        return reject(a, RC_REFUSED, "the VM that was created with this idempotency key has been renamed");
    }
    a->out->op = o != NULL ? o->id : 0;
    a->out->routine = true;
    return 0;
}

static bool can_run_worker(const struct state *s, uint32_t node)
{
    const struct node *n = state_node(s, node);

    return n != NULL && n->state == NODE_ONLINE && !node_is_leaving(s, n);
}

static int begin_creation(struct apply *a)
{
    const struct creation_key key = read_key(a);
    struct op *o;

    if (a->e->id != 0) {
        return update_creation(a);
    }
    if (create_knows_key(a->s, key.id)) {
        return repeat_creation(a, &key);
    }
    if (event_get(a->e, "template") != NULL && state_vm(a->s, a->e->subject) != NULL) {
        (void)reject(a, RC_REFUSED, "VM '%s' already exists", a->e->subject);
        advise(a, "choose another name");
        return RC_REFUSED;
    }
    if (!creation_id_is_valid(event_get(a->e, "order"))) {
        return reject(a, RC_BAD_INPUT, "the request does not say what to create");
    }
    if (!can_run_worker(a->s, a->e->node)) {
        (void)reject(a, RC_REFUSED, "the node for this creation is not online");
        advise(a, "check the nodes: clusterctl status");
        return RC_REFUSED;
    }
    if (check_other_creations(a, NULL) != 0) {
        return a->out->rc;
    }
    o = op_new(a, OP_CREATE, a->e->subject);
    if (o == NULL) {
        return a->out->rc;
    }
    o->node = a->e->node;
    o->creation_key = key;
    text_copy(o->order, sizeof o->order, event_get(a->e, "order"));
    text_copy(o->why, sizeof o->why, event_get(a->e, "command"));
    return 0;
}

static int cancel_creation(struct apply *a, struct op *o)
{
    if (o->phase == CREATE_COMMITTED) {
        return reject(a, RC_REFUSED, "the creation is complete: VM '%s' has its new disks", o->subject);
    }
    return 0;
}

bool create_is_commit(enum event_kind kind)
{
    return kind == EV_CMD_VM_ADD || kind == EV_CMD_VM_EDIT || kind == EV_CMD_VM_REPLACE;
}

int create_apply_commit(struct apply *a, int (*command)(struct apply *a))
{
    uint64_t id = a->e->id;
    struct op *o;
    struct vm *vm;
    int rc;

    if (id == 0 || LEGACY_BELOW(a->s, 9)) {
        return command(a);
    }
    if (require_running_creation(a) == NULL) {
        return a->out->rc;
    }
    rc = command(a);
    o = state_op(a->s, id); /* the command may have moved the operations in memory */
    if (rc != 0 || o == NULL) {
        return rc;
    }
    o->phase = CREATE_COMMITTED;
    vm = a->e->kind == EV_CMD_VM_ADD ? state_vm(a->s, a->e->subject) : NULL;
    if (vm != NULL && o->creation_key.id[0] != '\0') {
        vm->creation_key = o->creation_key;
    }
    /* The owner controls the guest, so a template's setting would let it block the VM's moves (G5). */
    if (vm != NULL && (o->flags & EVF_OWNER) != 0) {
        vm->set.on_hook_failed = HOOK_CONTINUE;
    }
    return 0;
}

/* ---- the job ---- */

int create_apply_job_start(struct apply *a)
{
    struct op *o = state_op(a->s, a->e->id);

    if (!is_unfinished_creation(o) || o->state != OPS_QUEUED || o->node != a->e->node) {
        return reject(a, RC_REFUSED, "no creation is waiting for this job");
    }
    if (state_add_job(a->s, a->index, JOB_CREATE) == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    op_become(a, o, OPS_RUNNING);
    return 0;
}

/* After the commit, the worker only waits for the VM's start or update, which is another operation. */
void create_apply_job_result(struct apply *a, const struct job *j)
{
    struct op *o = state_op(a->s, j->op);

    if (!is_unfinished_creation(o)) {
        return;
    }
    if (a->e->num == 0 || o->phase == CREATE_COMMITTED) {
        op_finish(a, o, OPS_DONE, NULL);
    } else {
        op_finish(a, o, OPS_FAILED, a->e->text != NULL ? a->e->text : NO_REASON(a->s));
    }
}

static void decide_job(struct decide *d, const struct op *o)
{
    struct event *e = decide_emit(d, EV_JOB, "an operator has requested the creation");

    if (e != NULL) {
        e->num = JOB_CREATE;
        e->id = o->id;
        e->node = o->node;
        text_copy(e->subject, sizeof e->subject, o->subject[0] != '\0' ? o->subject : o->why);
    }
}

static void decide_creation_step(struct decide *d, const struct op *o)
{
    if (op_has_job(d->s, o->id)) {
        return;
    }
    if (o->phase == CREATE_COMMITTED) {
        decide_op_end(d, o, OPS_DONE, "the creation was complete before its node was lost");
    } else if (o->state != OPS_QUEUED || !can_run_worker(d->s, o->node)) {
        decide_op_end(d, o, OPS_FAILED, "the node was lost, or its clusterd stopped, during the creation");
    } else if (decide_ready(d, o->node)) {
        decide_job(d, o);
    } else if (core_ailment(d->w, o->node) != NULL && (d->w->slow & NODE_BIT(o->node)) == 0) {
        decide_op_end(d, o, OPS_FAILED, core_ailment(d->w, o->node)); /* L2 */
    }
}

const struct op_driver op_create = {.command = EV_CMD_CREATE,
                                    .begin = begin_creation,
                                    .cancel = cancel_creation,
                                    .ended = replace_end_with_creation,
                                    .next = decide_creation_step};
