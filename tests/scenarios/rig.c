/* rig.c - one state and what its core sees: facts go in, and it decides until it has nothing more to do. */
#include "rig.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "rows.h"
#include "shown.h"

#include "core/quota.h"

void die(const char *what, const char *word)
{
    fprintf(stderr, "scenario: %s '%s'\n", what, word);
    exit(2);
}

/* The operations that an event has ended by itself. */
static void ops_ended(const struct state *s, const struct event *e)
{
    for (unsigned i = 0; i < s->ops && e->kind != EV_OP_END; i++) {
        const struct op *o = &s->op[i];

        if (o->state >= OPS_DONE && o->ended_ms == e->time_ms) { /* no two events have one time */
            printf("      operation %llu, %s, is %s%s%s\n", (unsigned long long)o->id, op_row(o->kind)->word,
                   op_state_key(o->state), o->error[0] ? ": " : "", o->error);
            if (o->kind == OP_SHUTDOWN && o->warning[0] != '\0') {
                printf("      warning: %s\n", o->warning);
            }
        }
    }
}

/* Applies one event, prints what it was and what came of it. */
void put(struct rig *r, struct event *e)
{
    struct applied out;
    char text[512];
    const char *wrong;

    if (r->corpus != NULL) {
        struct buf one = BUF_INIT, framed = BUF_INIT;

        event_encode(e, &one);
        buf_blob(&framed, one.data, one.len);
        fwrite(framed.data, 1, framed.len, r->corpus);
        buf_fini(&one);
        buf_fini(&framed);
    }
    r->index++;
    r->now_ms += 10;
    e->time_ms = r->now_ms;
    core_describe(r->s, e, text, sizeof text); /* before: the job that ends is still known */
    rows_before(r->s, e);
    shown_before(r->s);
    core_apply(r->s, e, r->term, r->index, &out);
    rows_after(e, r->term, r->index, &out);
    wrong = shown_after(r->s);
    wrong = out.broken != NULL ? out.broken : wrong != NULL ? wrong : core_check(r->s);
    if (r->quiet && out.rc == 0 && wrong == NULL) {
        event_fini(e);
        return;
    }
    printf("%3llu %c %s\n", (unsigned long long)r->index, event_who(e->kind), text);
    if (e->why[0] != '\0' && strstr(text, e->why) == NULL) {
        printf("      why: %s\n", e->why);
    }
    if (out.rc != 0) {
        printf("      REJECTED (%s): %s\n", rc_key(out.rc), out.err.msg);
        if (out.err.hint[0] != '\0') {
            printf("      hint: %s\n", out.err.hint);
        }
    } else if (out.alarm) {
        printf("      ALARM: %s\n", out.err.msg);
    }
    ops_ended(r->s, e);
    if (wrong != NULL) {
        printf("      BROKEN: %s\n", wrong);
    }
    event_fini(e);
}

/* What core_decide does not look at again needs nothing. */
static void nothing_missed(struct rig *r)
{
    struct decisions d = {NULL, 0, 0};
    char text[512];

    if (core_decide_all(r->s, &r->w, &d) != 0) {
        die("out of memory", "");
    }
    for (unsigned i = 0; i < d.n; i++) {
        core_describe(r->s, &d.e[i], text, sizeof text);
        printf("      BROKEN: it overlooked: %s\n", text);
    }
    decisions_fini(&d);
}

/* What the shell makes of it (shell/base/presence.c). */
static void see_stopped(struct rig *r)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        node_set bit = NODE_BIT(id);

        r->w.stopped = !r->s->node[id].stopped  ? r->w.stopped & ~bit
                       : (r->w.ring & bit) != 0 ? r->w.stopped | bit
                                                : r->w.stopped;
    }
}

void settle(struct rig *r)
{
    for (unsigned i = 0; i < r->held.n; i++) {
        put(r, &r->held.e[i]);
    }
    decisions_fini(&r->held);
    if (r->w.self == 0 || (r->w.present & NODE_BIT(r->w.self)) == 0) {
        return; /* the coordinator is gone: nobody decides before the next opens its term */
    }
    see_stopped(r);
    if (r->hold) {
        r->hold = false;
        if (core_decide(r->s, &r->w, &r->held) != 0) {
            die("out of memory", "");
        }
        return;
    }
    for (int round = 0; round < 100; round++) {
        struct decisions d = {NULL, 0, 0};

        if (core_decide(r->s, &r->w, &d) != 0) {
            die("out of memory", "");
        }
        if (d.n == 0) {
            decisions_fini(&d);
            nothing_missed(r);
            return;
        }
        for (unsigned i = 0; i < d.n; i++) {
            put(r, &d.e[i]);
        }
        decisions_fini(&d);
    }
    printf("      BROKEN: it decides for ever\n");
}

void fact(struct rig *r, struct event *e, uint32_t node)
{
    e->origin = node;
    e->session = r->node[node].session;
    e->seq = ++r->node[node].seq;
    put(r, e);
}

uint64_t number(const char *word)
{
    char *end;
    unsigned long long v = strtoull(word, &end, 10);

    if (end == word || *end != '\0') {
        die("no number", word);
    }
    return v;
}

uint32_t node_id(const char *word)
{
    long id = strtol(word + strspn(word, "node"), NULL, 10);

    if (id < 1 || id > NODES_MAX) {
        die("no node", word);
    }
    return (uint32_t)id;
}

enum job_kind job_named(const char *word)
{
    for (int k = JOB_NONE; k < JOB_KINDS; k++) {
        if (strcmp(job_row((enum job_kind)k)->word, word) == 0) {
            return (enum job_kind)k;
        }
    }
    die("no job", word);
    return JOB_NONE;
}

/* A number, `op` or `op:KIND` (the operation begun last, of that kind), `job` (the last one), `job:KIND` (of
 * that kind, which may be gone), `rule` or `rule:N` (the last one, the Nth of those that there are). */
static uint64_t id_named(const struct rig *r, const char *word)
{
    const struct state *s = r->s;

    for (unsigned i = s->ops; i-- > 0 && strncmp(word, "op", 2) == 0;) {
        if (word[2] == '\0' || strcmp(word + 3, op_row(s->op[i].kind)->word) == 0) {
            return s->op[i].id;
        }
    }
    if (strcmp(word, "rule") == 0 && s->rules > 0) {
        return s->rule[s->rules - 1]->id;
    }
    if (strncmp(word, "rule:", 5) == 0 && number(word + 5) - 1 < s->rules) {
        return s->rule[number(word + 5) - 1]->id;
    }
    if (strncmp(word, "job:", 4) == 0) {
        return r->begun[job_named(word + 4)];
    }
    if (strcmp(word, "job") == 0 && s->jobs > 0) {
        return s->job[s->jobs - 1].id;
    }
    for (unsigned i = 0; i < s->vms && strcmp(word, "asked") == 0; i++) {
        if (s->vm[i]->replica != NULL && s->vm[i]->replica->asked != 0) {
            return s->vm[i]->replica->asked;
        }
    }
    return number(word);
}

static uint64_t hook_call_of(const struct rig *r, const char *name)
{
    const struct vm *vm = state_vm(r->s, name);

    return vm != NULL ? vm->hook.since : 0;
}

static uint32_t flag_of_word(const char *word)
{
    static const struct {
        const char *word;
        uint32_t flag;
    } flags[] = {
        {"force", EVF_FORCE},
        {"override", EVF_OVERRIDE_HOOK},
        {"save", EVF_SAVE},
        {"owner", EVF_OWNER},
        {"warm", EVF_WARM},
        {"sleep", EVF_SLEEP},
        {"loss", EVF_LOSS},
        {"check", EVF_CHECK},
        {"paused", EVF_PAUSED},
        {"volume", EVF_VOLUME},
        {"ignore-uplink", EVF_IGNORE_UPLINK},
        {"after-crash", EVF_AFTER_CRASH},
        {"repair", EVF_REPAIR},
    };

    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        if (strcmp(word, flags[i].word) == 0) {
            return flags[i].flag;
        }
    }
    return 0;
}

/* One word behind KIND. A field of the event, a flag, the subject, or a pair of its own. */
static void event_word(const struct rig *r, struct event *e, char *word)
{
    char *eq = strchr(word, '='), *value = eq ? eq + 1 : NULL;

    if (eq == NULL) {
        uint32_t flag = flag_of_word(word);

        e->flags |= flag;
        if (flag == 0) {
            snprintf(e->subject, sizeof e->subject, "%s", word);
        }
        return;
    }
    *eq = '\0';
    if (strcmp(word, "node") == 0) {
        e->node = node_id(value);
    } else if (strcmp(word, "to") == 0 && e->kind != EV_CMD_VOLUME_DRAIN &&
               e->kind != EV_CMD_VM_RENAME) { /* whose `to` is a name */
        e->to = node_id(value);
    } else if (strcmp(word, "id") == 0 && e->kind != EV_CMD_VLAN_ADD) {
        e->id = strcmp(value, "hook") == 0 ? hook_call_of(r, e->subject) : id_named(r, value);
    } else if (strcmp(word, "index") == 0) {
        e->index = strcmp(value, "loss") == 0   ? r->s->node[e->to].loss
                   : strcmp(value, "now") == 0  ? r->index
                   : strcmp(value, "step") == 0 ? r->s->rolling.step_index
                                                : number(value);
    } else if (strcmp(word, "num") == 0 && strcmp(value, "definition") == 0) {
        e->num = state_vm(r->s, e->subject)->xml_hash.lo;
    } else if (strcmp(word, "num") == 0 && strcmp(value, "disks") == 0) {
        e->num = quota_hash_disks(state_vm(r->s, e->subject));
    } else if (strcmp(word, "num") == 0 || (strcmp(word, "level") == 0 && e->kind != EV_CMD_ROLE_ADD)) {
        e->num = number(value);
    } else if (strcmp(word, "job") == 0) {
        e->num = job_named(value);
    } else if (strcmp(word, "text") == 0) {
        for (char *plus = strchr(value, '+'); plus != NULL && value[0] == '<'; plus = strchr(plus, '+')) {
            *plus = ' ';
        }
        event_set_text(e, value);
    } else {
        for (char *plus = strchr(value, '+');
             plus != NULL &&
             (e->kind == EV_NODE_STORAGE || e->kind == EV_CMD_MAKE_ROOM || e->kind == EV_OP_BEGIN ||
              strcmp(word, "backup") == 0 || strcmp(word, "storage_client") == 0);
             plus = strchr(plus, '+')) {
            *plus = ' ';
        }
        event_put(e, word, value);
    }
}

void event_words(const struct rig *r, struct event *e, char **words, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        event_word(r, e, words[i]);
    }
}
