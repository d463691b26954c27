#include "shell/vm/follow.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shell/run/agent_output.h"

void follow_fini(struct follow *d)
{
    noted_fini(&d->settled);
}

/* With this rev and this definition there is nothing to find. */
static uint64_t settled_key(uint64_t rev, struct hash xml)
{
    uint64_t key = rev ^ xml.lo;

    return key != 0 ? key : 1;
}

/* What is not here any more. */
static void forget(struct follow *d, const struct listing *list)
{
    for (unsigned i = d->settled.vms; i-- > 0;) {
        if (listing_obs(list, d->settled.vm[i].uuid) == OBS_ABSENT) {
            d->settled.vm[i] = d->settled.vm[--d->settled.vms];
        }
    }
}

static bool is_asked(const struct follow *d, const struct vm *vm)
{
    for (const struct run *r = d->runs->first; r != NULL; r = r->next) {
        if (r->purpose == RUN_FOLLOW && strcmp(r->job.subject, vm->name) == 0) {
            return true;
        }
    }
    return false;
}

static void ask(struct follow *d, const struct vm *vm, uint64_t rev)
{
    struct run_spec spec = {.agent = "VirtualMachine", .action = "disks", .timeout_ms = AGENT_LOOK_MS};
    struct run *r = run_new(d->runs, RUN_FOLLOW);
    struct params param = {0};

    if (r == NULL) {
        return;
    }
    r->rev = rev;
    run_whole(d->runs, r, vm, &spec, &param);
    run_vm_look(d->runs, r, vm, &spec, &param);
}

/* Whatever job is at work on it: a live migration takes half an hour, and its source may die before its end.
 */
void follow_consider(struct follow *d, const struct listing *list)
{
    if (d->replica->st->level < event_level(EV_VM_DISKS)) {
        return;
    }
    forget(d, list);
    for (unsigned i = 0; i < list->n; i++) {
        const struct vm *vm =
            list->vm[i].rev != 0 ? state_vm_by_uuid(d->replica->st, list->vm[i].uuid) : NULL;
        const struct claim *c = vm != NULL ? vm_claim(vm, d->base->cfg.self) : NULL;

        if (c != NULL && (c->obs == OBS_RUNNING || list->vm[i].obs == OBS_RUNNING) && !is_asked(d, vm) &&
            noted_get(&d->settled, vm->uuid) != settled_key(list->vm[i].rev, vm->xml_hash)) {
            ask(d, vm, list->vm[i].rev);
        }
    }
}

/* Appends text in which %XX stands for a byte. False when it makes no sense. */
static bool unescape(struct buf *b, const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        char hex[3] = "", c = text[i];

        if (c == '%') {
            if (i + 2 >= len || !isxdigit((unsigned char)text[i + 1]) ||
                !isxdigit((unsigned char)text[i + 2])) {
                return false;
            }
            memcpy(hex, text + i + 1, 2);
            c = (char)strtoul(hex, NULL, 16);
            i += 2;
        }
        if (c == '\0') {
            return false;
        }
        buf_raw(b, &c, 1);
    }
    return true;
}

/* A definition is said: all of it, as its last line has its size. One of no bytes is none. */
static int take_text(struct event *e, struct buf *xml, const char *value)
{
    size_t size = strtoul(value, NULL, 10); /* 0: "as defined" */
    int rc = xml->len != size ? RC_CORRUPT : 0;

    if (rc == 0 && size > 0) {
        buf_u8(xml, 0);
        rc = xml->failed ? RC_NO_MEMORY : event_set_text(e, (const char *)xml->data);
    }
    buf_reset(xml);
    return rc;
}

/*
 * Fills e from what the agent has printed, and next with what it says of the VM's next definition; their
 * texts stay NULL where it has none. RC_NOT_FOUND: it says nothing of the VM's definition.
 */
static int read_output(const char *output, struct event *e, struct event *next)
{
    struct buf xml = BUF_INIT;
    struct event *of = e; /* whose pairs come */
    const char *line, *value;
    bool told = false;
    size_t len;
    int rc = 0;

    while (rc == 0 && (line = output_line(&output, &len)) != NULL) {
        if ((value = line_value(line, &len, RESULT_xml)) != NULL) {
            rc = unescape(&xml, value, len) ? 0 : RC_BAD_INPUT;
        } else if ((value = line_value(line, &len, RESULT_moved)) != NULL) {
            snprintf(e->why, sizeof e->why, "%.*s", (int)len, value);
            of = e; /* a stop tells again what has moved after the end (D4) */
        } else if ((value = line_value(line, &len, RESULT_disks)) != NULL) {
            rc = take_text(e, &xml, value);
            of = next;
            told = true;
        } else if ((value = line_value(line, &len, RESULT_next)) != NULL) {
            rc = take_text(next, &xml, value);
        } else {
            rc = line_copy(line, len, TO_DEFINITION, of);
        }
    }
    rc = rc == 0 && !told ? (xml.len > 0 ? RC_CORRUPT : RC_NOT_FOUND) : rc;
    buf_fini(&xml);
    return rc;
}

/* Why it needs a restart is another reason than the state has; or this was never compared. */
static bool has_news(const struct vm *vm, const struct event *e)
{
    const char *restart = event_get(e, "restart");

    return vm->found || strcmp(restart ? restart : "", vm->restart) != 0 ||
           (event_get_u64(e, "stuck_live", 0) == 1) != vm->stuck_live;
}

/* The definition as it is, for an event that changes only what is said beside it. */
static int put_definition(struct event *e, const struct vm *vm)
{
    int rc = event_set_text(e, vm->xml);

    for (unsigned i = 0; i < vm->disks && rc == 0; i++) {
        rc = event_put(e, "disk", vm->disk[i]);
    }
    for (unsigned i = 0; i < vm->networks && rc == 0; i++) {
        rc = event_put(e, "network", vm->network[i]);
    }
    rc = rc == 0 ? event_putf(e, "memory_mib", "%llu", (unsigned long long)vm->memory_mib) : rc;
    return rc == 0 ? event_putf(e, "cpus", "%u", vm->cpus) : rc;
}

/* The edit that waits for the next start follows as well: said first, it is never without the change. */
static int tell_next(struct follow *d, const struct run *r, const struct vm *vm, struct event *next)
{
    char hash[33];
    int rc;

    hash_hex(r->next_hash, hash);
    next->num = r->xml_hash.hi; /* what it is based on from then on */
    next->id = r->xml_hash.lo;
    rc = event_put(next, "next", hash);
    return rc == 0 && vm->next != NULL ? propose(d->proposals, next, 0) : rc;
}

/* Proposes what has changed, if anything has. */
static int tell(struct follow *d, struct run *r, const struct vm *vm, struct event *e, struct event *next)
{
    const struct hash zero = {0, 0};
    bool news = d->replica->st->level >= 3 && has_news(vm, e);
    char hash[33];
    int rc = 0;

    if (e->text != NULL) {
        r->xml_hash = hash_bytes(zero, e->text, strlen(e->text)); /* once it is committed */
        news = news || strcmp(e->text, vm->xml) != 0;
    } else if (news) {
        rc = put_definition(e, vm);
    }
    if (rc == 0 && next->text != NULL) {
        rc = tell_next(d, r, vm, next);
    } else if (rc == 0 && event_get(e, "next_is") != NULL) {
        hash_hex(r->next_hash, hash);
        rc = event_put(e, "next", hash);
    }
    return rc == 0 && news ? propose(d->proposals, e, 0) : rc;
}

static void begin_event(const struct follow *d, const struct run *r, const struct vm *vm, struct event *e)
{
    event_init(e, EV_VM_DISKS);
    e->node = d->base->cfg.self;
    e->index = r->index;
    snprintf(e->subject, sizeof e->subject, "%s", vm->name);
}

int follow_told(struct follow *d, struct run *r, const char *output)
{
    const struct state *st = d->replica->st;
    const struct vm *vm =
        r->purpose == RUN_FOLLOW ? state_vm(st, r->job.subject) : state_vm_by_uuid(st, r->uuid);
    struct event e, next;
    int rc;

    if (vm == NULL || st->level < event_level(EV_VM_DISKS)) {
        return RC_NOT_FOUND;
    }
    begin_event(d, r, vm, &e);
    begin_event(d, r, vm, &next);
    rc = read_output(output, &e, &next);
    rc = rc == 0 ? tell(d, r, vm, &e, &next) : rc;
    if (rc != 0 && rc != RC_NOT_FOUND) {
        base_log(d->base, LOG_L_ERROR,
                 "VM '%s' was changed while running (%s), but its stored definition cannot be updated (%s); "
                 "the next cold start would use the old definition",
                 vm->name, e.why, rc_key(rc));
    }
    event_fini(&e);
    event_fini(&next);
    return rc;
}

/* So that everybody can read it; before that level, in this node's log. */
static void tell_all(struct follow *d, const struct run *r, const char *text, int len)
{
    char said[TEXT_SIZE];
    struct event e;

    snprintf(said, sizeof said, "%.*s", len, text);
    event_init(&e, EV_VM_SNAPSHOTS);
    e.node = d->base->cfg.self;
    snprintf(e.subject, sizeof e.subject, "%s", r->job.subject);
    if (d->replica->st->level < event_level(e.kind) || event_set_text(&e, said) != 0 ||
        propose(d->proposals, &e, 0) != 0) {
        base_log(d->base, LOG_L_WARNING, "VM '%s': %s", r->job.subject, said);
    }
    event_fini(&e);
}

/* What the agent has done about the VM's snapshots. False: not all, it has to be asked again. */
static bool hear_of_snapshots(struct follow *d, const struct run *r, const char *output)
{
    const char *line, *value;
    bool done = true;
    size_t len;

    while ((line = output_line(&output, &len)) != NULL) {
        if ((value = line_value(line, &len, RESULT_event)) != NULL) {
            tell_all(d, r, value, (int)len);
        } else if ((value = line_value(line, &len, RESULT_note)) != NULL) {
            base_log(d->base, LOG_L_WARNING, "VM '%s': %.*s", r->job.subject, (int)len, value);
        } else if (line_value(line, &len, RESULT_again) != NULL) {
            done = false;
        }
    }
    return done;
}

/* The VM's definition, or the edit that waits for its next start, changed while the agent compared them. */
static bool is_outdated(const struct run *r, const struct vm *vm)
{
    const struct vm_next *edit = run_pending_edit(vm);

    return !hash_eq(r->xml_hash, vm->xml_hash) || (edit != NULL && !hash_eq(r->next_hash, edit->xml_hash));
}

void follow_done(struct follow *d, struct run *r, const struct run_result *res)
{
    const struct vm *vm = state_vm(d->replica->st, r->job.subject);

    bool ended = vm == NULL || (res->started && res->code == 7); /* OCF_NOT_RUNNING: meanwhile */
    bool done = hear_of_snapshots(d, r, res->output);

    if (!ended && (!res->started || res->timed_out || res->code != 0)) {
        base_log(
            d->base, LOG_L_WARNING,
            "cannot check whether the running VM '%s' still matches the domain XML stored in the cluster: %s",
            vm->name, res->reason);
    } else if (!ended && is_outdated(r, vm)) {
        ask(d, vm, r->rev);
    } else if (!ended && follow_told(d, r, res->output) == 0 && done) {
        noted_put(&d->settled, vm->uuid, settled_key(r->rev, r->xml_hash));
    }
    run_free(d->runs, r);
}
