/* jobs.c - how the agents of jobs end, and times that are over. */
#include "core/op/disk_change.h"
#include "core/exclusive/exclusive.h"
#include "rig.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Where that disk is once it has moved. */
static const char *moved_to(const struct vm *vm, const char *disk)
{
    for (unsigned i = 0; i < vm->copy->files; i++) {
        const struct vm_copied *f = &vm->copy->file[i];
        size_t n = strlen(f->from);
        static char path[PATH_SIZE];

        if (f->is != COPIED_WASTE && n > 0 && strncmp(disk, f->from, n) == 0 &&
            (disk[n] == '\0' || disk[n] == '/') &&
            (size_t)snprintf(path, sizeof path, "%s%s", f->to, disk + n) < sizeof path) {
            return path;
        }
    }
    return disk;
}

/* The agent says the definition that the VM has with its new files. */
static void files_move(struct rig *r, const struct job *j)
{
    struct vm *vm = state_vm(r->s, j->subject);
    char text[64];
    struct event e;

    event_init(&e, EV_VM_DISKS);
    e.node = j->node;
    e.index = r->s->index;
    snprintf(e.subject, sizeof e.subject, "%s", vm->name);
    snprintf(text, sizeof text, "<domain><!-- %llu --></domain>", (unsigned long long)vm->copy->tag);
    event_set_text(&e, text);
    for (unsigned i = 0; i < vm->disks; i++) {
        bool stays =
            (j->kind == JOB_MIRROR || j->kind == JOB_SETTLE) && strstr(vm->disk[i], "/firmware/") != NULL;

        event_put(&e, "disk", stays ? vm->disk[i] : moved_to(vm, vm->disk[i]));
    }
    fact(r, &e, j->node);
}

/* How a job about files that move has gone: "unsettled" if the agent cannot say which ones the VM has. */
static void put_files(struct rig *r, const struct job *j, struct event *e, const char *extra)
{
    char hash[33];

    hash_hex(state_vm(r->s, j->subject)->xml_hash, hash);
    event_put(e, "settled", extra != NULL && strcmp(extra, "unsettled") == 0 ? "no" : "yes");
    event_put(e, "definition", hash);
}

/* extra: a pair's key that the agent says, "conflict", "begun", "ended" or "left", or "io-error"; NULL: none
 */
static void end_job(struct rig *r, const struct job *j, uint64_t code, enum obs_state obs, const char *text,
                    const char *extra)
{
    struct event e;
    uint32_t node = j->node;
    struct job job = *j;
    bool moved = extra != NULL && strcmp(extra, "moved") == 0;
    bool unsettled = extra != NULL && strcmp(extra, "unsettled") == 0;

    j = &job;
    if (moved || (code == 0 && !unsettled &&
                  (j->kind == JOB_MIRROR || j->kind == JOB_COPY || (j->flags & EVF_FOLLOWS) != 0))) {
        files_move(r, j);
    }
    event_init(&e, EV_JOB_RESULT);
    e.id = j->id;
    e.node = node;
    e.num = code;
    e.obs = obs;
    if (text != NULL) {
        event_set_text(&e, text);
    }
    if (j->kind == JOB_MIRROR || j->kind == JOB_SETTLE || (j->flags & EVF_FOLLOWS) != 0) {
        put_files(r, j, &e, extra);
    }
    if (extra != NULL && (strcmp(extra, "comes") == 0 || strcmp(extra, "stays") == 0)) {
        event_put(&e, "abroad", strcmp(extra, "comes") == 0 ? "no" : "there");
    } else if (extra != NULL && !moved) {
        event_put(&e, strcmp(extra, "io-error") == 0 ? "conflict" : extra,
                  strcmp(extra, "begun") == 0 || strcmp(extra, "switched") == 0 ? "no" : extra);
    }
    if (code == 0 && r->pairs == 0 && (j->kind == JOB_LOCK_HOLD || j->kind == JOB_LOCK_TRY)) {
        event_put(&e, "lock",
                  j->kind == JOB_LOCK_HOLD ? "held"
                  : j->flags & EVF_HELD    ? "refused"
                                           : "granted");
    }
    for (; r->pairs > 0; r->pairs--, r->pair++) { /* "there=paused" */
        char *value = strchr(*r->pair, '=');

        *value = '\0';
        for (char *plus = value + 1; (plus = strchr(plus, '+')) != NULL;) {
            *plus = ' ';
        }
        event_put(&e, *r->pair, value + 1);
    }
    if (code == 0 && j->kind == JOB_VOLUME_START && event_get(&e, "size_bytes") == NULL) {
        event_put(&e, "size_bytes", "1000000000");
    }
    fact(r, &e, node);
}

/* end KIND [SUBJECT] [node=N] CODE OBS [conflict|io-error|unbegun|unswitched|ended|left|comes|stays]
 * [reason…] */
void play_end(struct rig *r, char **words, unsigned n)
{
    enum job_kind kind = job_named(words[0]);
    const char *subject = NULL;
    char reason[512] = "";
    uint32_t node = 0;
    const char *extra = NULL;
    unsigned at = 1;

    for (; at < n && (words[at][0] < '0' || words[at][0] > '9'); at++) {
        if (strncmp(words[at], "node=", 5) == 0) {
            node = node_id(words[at] + 5);
        } else {
            subject = words[at];
        }
    }
    if (at + 2 > n) {
        die("end needs KIND [SUBJECT] CODE OBS, not", words[0]);
    }
    if (n > at + 2) {
        extra = strcmp(words[at + 2], "conflict") == 0     ? "conflict"
                : strcmp(words[at + 2], "io-error") == 0   ? "io-error"
                : strcmp(words[at + 2], "unbegun") == 0    ? "begun"
                : strcmp(words[at + 2], "unswitched") == 0 ? "switched"
                : strcmp(words[at + 2], "ended") == 0      ? "ended"
                : strcmp(words[at + 2], "left") == 0       ? "left"
                : strcmp(words[at + 2], "comes") == 0      ? "comes"
                : strcmp(words[at + 2], "stays") == 0      ? "stays"
                : strcmp(words[at + 2], "moved") == 0      ? "moved"
                : strcmp(words[at + 2], "unsettled") == 0  ? "unsettled"
                : strcmp(words[at + 2], "dead") == 0       ? "dead"
                                                           : NULL;
    }
    at += extra != NULL;
    r->pair = words + at + 2;
    while (at + 2 + r->pairs < n && strchr(words[at + 2 + r->pairs], '=') != NULL) {
        r->pairs++;
    }
    for (unsigned i = at + 2 + r->pairs; i < n; i++) {
        size_t len = strlen(reason);

        snprintf(reason + len, sizeof reason - len, "%s%s", len ? " " : "", words[i]);
    }
    for (unsigned i = 0; i < r->s->jobs; i++) {
        const struct job *j = &r->s->job[i];

        if (j->kind == kind && (subject == NULL || strcmp(j->subject, subject) == 0) &&
            (node == 0 || j->node == node)) {
            at -= extra != NULL;
            end_job(r, j, number(words[at]), obs_from_key(words[at + 1]), reason[0] ? reason : NULL, extra);
            return;
        }
    }
    die("no such job in flight:", words[0]);
}

/* What a job that goes well leaves on its executor. */
static enum obs_state good_end(const struct job *j, const struct vm *vm)
{
    static const enum obs_state ends[JOB_KINDS] = {
        [JOB_START] = OBS_RUNNING,    [JOB_RESUME] = OBS_RUNNING,     [JOB_RESET] = OBS_RUNNING,
        [JOB_RESTORE] = OBS_PAUSED,   [JOB_STOP] = OBS_ABSENT,        [JOB_SAVE] = OBS_ABSENT,
        [JOB_MIGRATE] = OBS_ABSENT,   [JOB_PROBE] = OBS_ABSENT,       [JOB_UPDATE] = OBS_RUNNING,
        [JOB_TAKE_OVER] = OBS_PAUSED, [JOB_MIRROR] = OBS_PAUSED,      [JOB_SETTLE] = OBS_PAUSED,
        [JOB_COPY] = OBS_ABSENT,      [JOB_FINISH_SAVE] = OBS_ABSENT, [JOB_WAKE] = OBS_RUNNING,
    };

    if (j->kind == JOB_CHANGE_DISKS) {
        return disk_change_job_is_offline(vm, j) || vm->reverting[0] != '\0' ? OBS_ABSENT : vm->claim[0].obs;
    }
    if (j->kind == JOB_DELETE || j->kind == JOB_MAKE_DISKS) { /* wherever the VM is */
        return vm_claim(vm, j->node) != NULL ? vm_claim(vm, j->node)->obs : OBS_ABSENT;
    }
    return j->kind == JOB_RESUME && (j->flags & EVF_PAUSED) != 0 ? OBS_PAUSED : ends[j->kind];
}

/* The number with which it ends well. What no VM is on was not mounted there. */
static uint64_t good_code(const struct rig *r, const struct job *j)
{
    if (j->kind == JOB_VOLUME_LOOK) {
        return exclusive_find_vm_using_volume(r->s, state_volume(r->s, j->subject), j->node) != NULL
                   ? 0
                   : VOLUME_ABSENT;
    }
    return j->kind == JOB_FENCE_STATUS ? 2 : 0;
}

void end_job_well(struct rig *r, const struct job *j)
{
    end_job(r, j, good_code(r, j), good_end(j, state_vm(r->s, j->subject)), NULL,
            j->kind == JOB_TAKE_OVER ? "comes" : NULL);
    settle(r);
}

void play_well(struct rig *r, char **w, unsigned n)
{
    (void)w, (void)n;
    for (int i = 0; i < 1000 && r->s->jobs > 0; i++) {
        const struct job *j = &r->s->job[0];

        for (unsigned k = 1; k < r->s->jobs && j->kind == JOB_LOCK_HOLD; k++) {
            j = &r->s->job[k]; /* who holds a lock does so while the others try */
        }
        end_job_well(r, j);
    }
}

struct wanted_deadline {
    int kind; /* 0: any */
    struct deadline first;
};

static void fire(void *ctx, const struct deadline *d)
{
    struct wanted_deadline *w = ctx;

    if (w->first.kind == 0 && (w->kind == 0 || w->kind == (int)d->kind)) {
        w->first = *d;
    }
}

/* deadline [KIND] */
void play_deadline(struct rig *r, char **words, unsigned n)
{
    struct wanted_deadline w = {0, {0}};
    struct event e;

    for (int k = DL_GRACE; n > 0 && strcmp(deadline_key((enum deadline_kind)k), "unknown") != 0; k++) {
        w.kind = strcmp(words[0], deadline_key((enum deadline_kind)k)) == 0 ? k : w.kind;
    }
    core_deadlines(r->s, fire, &w);
    if (w.first.kind == 0 || (n > 0 && w.kind == 0)) {
        die("nothing waits so:", n > 0 ? words[0] : "");
    }
    if (!r->repeats) {
        printf("      after %u ms (%s)\n", w.first.ms, deadline_key(w.first.kind));
    }
    event_init(&e, EV_DEADLINE);
    e.origin = r->w.self;
    e.num = w.first.kind;
    e.id = w.first.id;
    e.index = w.first.n;
    core_deadline_why(r->s, w.first.kind, w.first.id, e.why);
    put(r, &e);
}
