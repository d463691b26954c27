#include "replica/send/schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "common/replica_lag.h"

#define BUSY_MS   5000   /* retry delay while another job uses the VM */
#define RETRY_MS  5000   /* retry delay after a cycle's first failure; doubles with each further one */
#define RETRY_MAX 300000 /* maximum retry delay */
#define ASK_MS    10000  /* retry delay for asking the replica site if it took the VM over (H2) */

const struct work_vm *schedule_find_vm_in_work_list(const struct work *w, const char *uuid)
{
    for (unsigned i = 0; i < w->vms; i++) {
        if (strcmp(w->vm[i].uuid, uuid) == 0) {
            return &w->vm[i];
        }
    }
    return NULL;
}

struct schedule_entry *schedule_find_entry(const struct schedule *s, const char *uuid)
{
    for (unsigned i = 0; i < s->turns; i++) {
        if (strcmp(s->turn[i].uuid, uuid) == 0) {
            return &s->turn[i];
        }
    }
    return NULL;
}

int schedule_sync_with_work_list(struct schedule *s, const struct work *w, int64_t now_ms)
{
    struct schedule_entry *next = calloc(w->vms + s->turns + 1, sizeof *next);
    unsigned n = 0;

    if (next == NULL) {
        return RC_NO_MEMORY;
    }
    for (unsigned i = 0; i < w->vms; i++) {
        const struct schedule_entry *known = schedule_find_entry(s, w->vm[i].uuid);

        if (known != NULL) {
            next[n] = *known;
            if ((w->vm[i].off && !known->off) || w->vm[i].asked != known->asked) {
                next[n].due = now_ms; /* due now: a failover or a VM start might be waiting for it */
            }
            next[n].asked = w->vm[i].asked;
            next[n].off = w->vm[i].off;
            next[n].told = known->told && w->vm[i].leaving;
            if (known->whole && w->vm[i].sync != known->sync) { /* no cycle will run, but `vm rename` waits */
                next[n].sync = w->vm[i].sync;
                next[n].due = now_ms;
            }
            next[n].since = w->vm[i].paused ? now_ms : known->since;
            next[n++].whole = known->whole && w->vm[i].off && w->vm[i].changed == known->changed;
        } else {
            next[n] = (struct schedule_entry){
                .due = now_ms, .since = now_ms, .sync = w->vm[i].sync, .asked = w->vm[i].asked};
            (void)snprintf(next[n++].uuid, sizeof next->uuid, "%s", w->vm[i].uuid);
        }
    }
    for (unsigned i = 0; i < s->turns; i++) {
        if (s->turn[i].runs && schedule_find_vm_in_work_list(w, s->turn[i].uuid) == NULL) {
            next[n++] = s->turn[i]; /* keep a removed VM's entry until its task has finished */
        }
    }
    free(s->turn);
    *s = (struct schedule){next, n};
    return RC_OK;
}

void schedule_fini(struct schedule *s)
{
    free(s->turn);
    *s = (struct schedule){NULL, 0};
}

bool schedule_has_free_full_copy_slot(const struct schedule *s)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->turns; i++) {
        n += s->turn[i].runs && s->turn[i].copies;
    }
    return n < SCHEDULE_PARALLEL;
}

bool schedule_must_interrupt_cycle(const struct schedule_entry *t, const struct work_vm *vm)
{
    if (vm == NULL) {
        return t->copies;
    }
    return vm->paused && vm->wish == 0 && !vm->leaving; /* a failover needs its last cycle (H1) */
}

/* Returns true if a cycle is allowed for the VM in its current state. During a planned failover, a stopped
 * VM sends its last changes only while the replica site still requests that failover (H1). */
static bool vm_is_allowed_to_send_changes(const struct schedule_entry *t, const struct work_vm *vm)
{
    if (vm->paused) {
        return false;
    }
    if (vm->leaving) {
        return t->told;
    }
    if (!vm->running && (!vm->off || t->whole)) {
        return false;
    }
    return vm->asked == 0 || (vm->wish != 0 && vm->off && t->wanted);
}

static bool is_cycle_due(const struct schedule_entry *t, const struct work *w, int64_t now_ms)
{
    const struct work_vm *vm = schedule_find_vm_in_work_list(w, t->uuid);

    return !t->runs && vm != NULL && vm_is_allowed_to_send_changes(t, vm) &&
           (t->due <= now_ms || vm->sync != t->sync);
}

bool schedule_must_ask_if_site_took_over(const struct schedule_entry *t, const struct work_vm *vm,
                                         int64_t now_ms)
{
    return !t->runs && t->due <= now_ms &&
           (t->whole || (vm->asked != 0 && !vm_is_allowed_to_send_changes(t, vm)));
}

struct schedule_entry *schedule_pick_next_due_vm(const struct schedule *s, const struct work *w,
                                                 int64_t now_ms)
{
    struct schedule_entry *next = NULL;
    unsigned running = 0;

    for (unsigned i = 0; i < s->turns; i++) {
        struct schedule_entry *t = &s->turn[i];

        running += t->runs && !t->copies;
        if (is_cycle_due(t, w, now_ms) && (next == NULL || t->due < next->due)) {
            next = t;
        }
    }
    if (next != NULL) {
        next->rests = schedule_find_vm_in_work_list(w, next->uuid)->off;
    }
    return running < SCHEDULE_PARALLEL ? next : NULL;
}

static int64_t retry_delay_ms(const struct schedule_entry *t, const struct work_vm *vm)
{
    int64_t ms = RETRY_MS;

    for (unsigned i = 1; i < t->failures && ms < RETRY_MAX; i++) {
        ms *= 2;
    }
    ms = ms < RETRY_MAX ? ms : RETRY_MAX;
    return ms < vm->every_ms ? ms : vm->every_ms;
}

void schedule_record_cycle_result(struct schedule_entry *t, const struct work_vm *vm, int rc,
                                  const struct err *e, int64_t newest_point_age_ms, int64_t cycle_begin_ms,
                                  int64_t now_ms)
{
    t->runs = t->copies = t->wanted = false;
    t->safe = newest_point_age_ms >= 0 ? now_ms - newest_point_age_ms : t->safe;
    if (vm == NULL) {
        return;
    }
    if (t->rests && !vm->off) { /* the cycle was killed so that the VM can start */
        t->due = now_ms;
        return;
    }
    t->whole = rc == RC_OK && t->rests && vm->changed == t->changed;
    if (rc == RC_OK) {
        t->failures = 0;
        t->err = (struct err)ERR_INIT;
        t->due = vm->wish != 0 ? now_ms : cycle_begin_ms + vm->every_ms;
    } else {
        t->err = *e;
        t->failures += rc != RC_BUSY;
        t->due = now_ms + (rc == RC_BUSY ? BUSY_MS : retry_delay_ms(t, vm));
    }
}

void schedule_record_takeover_answer(struct schedule_entry *t, const struct work_vm *vm, int rc,
                                     const struct err *e, int64_t now_ms)
{
    t->runs = false;
    t->told = vm != NULL && vm->leaving;
    t->failures = rc == RC_OK ? 0 : t->failures + 1;
    t->err = rc == RC_OK ? (struct err)ERR_INIT : *e;
    t->due = now_ms + (rc != RC_OK ? ASK_MS : vm == NULL || vm->asked != 0 ? 0 : vm->every_ms);
}

/* True for an error that clears without an operator, such as a network failure or a busy VM. */
static bool is_transient_error(int rc)
{
    return rc == RC_UNREACHABLE || rc == RC_TIMED_OUT || rc == RC_BUSY || rc == RC_NOT_FOUND;
}

static void set_health(struct schedule_entry *t, const char *state, const char *text)
{
    (void)snprintf(t->state, sizeof t->state, "%s", state);
    (void)snprintf(t->text, sizeof t->text, "%s", text);
}

bool schedule_update_replica_health(struct schedule_entry *t, const struct work_vm *vm, int64_t now_ms)
{
    int64_t late = replica_lag_limit_ms(vm->every_ms), age = now_ms - (t->safe != 0 ? t->safe : t->since);

    if (vm->asked != 0 ? t->failures == 0 : vm->paused || (!vm->running && !vm->off)) {
        return false; /* keep the health that was last reported */
    }
    if (vm->asked != 0 /* the query to the replica site failed, so the VM cannot start (H2) */ ||
        (!t->whole && t->failures > 0 && !is_transient_error(t->err.rc))) {
        set_health(t, "failed", t->err.msg);
    } else if (t->whole) {
        set_health(t, "ok", "the VM is stopped, and the replica has all its writes");
    } else if (t->copies) {
        set_health(t, "copying", "");
    } else if (age > late) {
        set_health(
            t, "behind",
            t->err.msg[0] != '\0'
                ? t->err.msg
                : "sending the VM's disk changes takes too long for the configured replication interval");
    } else if (t->safe != 0 && t->failures == 0) {
        set_health(t, t->unproven[0] != '\0' ? "unproven" : "ok", t->unproven);
    }
    return t->state[0] != '\0' &&
           (strcmp(t->state, t->told_state) != 0 || strcmp(t->text, t->told_text) != 0);
}
