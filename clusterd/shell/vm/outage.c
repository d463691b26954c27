#include "shell/vm/outage.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/units.h"
#include "core/state_edit.h"

#define MIN_OUTAGE_MS 5000   /* a shorter one is an election or a change of the membership */
#define SHUTDOWN_MS   600000 /* a guest that was asked to shut down might finish this long after the outage */
#define NAMES_SHOWN   4

static const char *const fate_texts[OUTAGE_FATES] = {
    [OUTAGE_KEPT] = "kept running", [OUTAGE_EXITED] = "stopped without the cluster's doing",
    [OUTAGE_PAUSED] = "paused",     [OUTAGE_SHUT_DOWN] = "shut down",
    [OUTAGE_KILLED] = "killed",
};

void outage_fini(struct outage *o)
{
    free(o->vm);
}

/* ---- during the outage ---- */

static struct outage_vm *find_vm(const struct outage *o, const char *uuid)
{
    for (unsigned i = 0; i < o->vms; i++) {
        if (strcmp(o->vm[i].uuid, uuid) == 0) {
            return &o->vm[i];
        }
    }
    return NULL;
}

/* Returns NULL if memory runs out. The VM is then missing from the report. */
static struct outage_vm *find_or_add_vm(struct outage *o, const char *uuid)
{
    struct outage_vm *vm = find_vm(o, uuid), *grown;

    if (vm != NULL) {
        return vm;
    }
    grown = realloc(o->vm, (o->vms + 1) * sizeof *grown);
    if (grown == NULL) {
        return NULL;
    }
    o->vm = grown;
    vm = &grown[o->vms++];
    *vm = (struct outage_vm){.fate = OUTAGE_KEPT, .obs = OBS_UNKNOWN};
    text_copy(vm->uuid, sizeof vm->uuid, uuid);
    return vm;
}

/* If the last outage is not reported yet, this one counts as its continuation. */
static void begin_outage(struct outage *o, uint64_t began_ms)
{
    const struct state *st = local_state_last_known(o->local);
    const struct node *self = local_state_own_node_of_this_boot(o->local);

    o->ended_ms = 0;
    if (o->unreported) {
        return;
    }
    o->unreported = true;
    o->lost_majority = false;
    o->began_ms = began_ms;
    o->vms = 0;
    for (unsigned i = 0; i < st->vms && self != NULL; i++) {
        if (vm_claim(st->vm[i], self->id) != NULL) {
            (void)find_or_add_vm(o, st->vm[i]->uuid);
        }
    }
}

bool outage_is_in_progress(const struct outage *o)
{
    return o->unreported && o->ended_ms == 0;
}

void outage_record_action(struct outage *o, const struct vm *vm, enum outage_fate fate)
{
    struct outage_vm *known;

    begin_outage(o, lease_last_contact_ms(o->lease));
    known = find_or_add_vm(o, vm->uuid);
    /* The kill stage also covers VMs that have finished shutting down. */
    if (known != NULL && known->obs != OBS_ABSENT && fate > known->fate) {
        known->fate = fate;
    }
}

void outage_record_inventory(struct outage *o, const struct listing *list)
{
    for (unsigned i = 0; i < o->vms && outage_is_in_progress(o); i++) {
        struct outage_vm *vm = &o->vm[i];

        vm->obs = list != NULL && list->reachable ? listing_obs(list, vm->uuid) : OBS_UNKNOWN;
        if (vm->obs == OBS_ABSENT && vm->fate == OUTAGE_KEPT) {
            vm->fate = OUTAGE_EXITED;
        }
    }
}

enum obs_state outage_vm_state(const struct outage *o, const char *uuid)
{
    const struct outage_vm *vm = outage_is_in_progress(o) ? find_vm(o, uuid) : NULL;

    return vm != NULL ? vm->obs : OBS_UNKNOWN;
}

/* ---- afterwards ---- */

static struct unit_text outage_start_time_text(const struct outage *o)
{
    const struct clock_port *clock = &o->base->p.clock;
    time_t seconds = (clock->wall_ms(clock->ctx) - (int64_t)(o->base->now - o->began_ms)) / 1000;
    struct unit_text out = {"an unknown time"};
    struct tm utc;

    if (gmtime_r(&seconds, &utc) != NULL) {
        (void)strftime(out.text, sizeof out.text, "%Y-%m-%d %H:%M:%S UTC", &utc);
    }
    return out;
}

/* Appends the VMs with this fate, such as "; shut down: web1, db1". */
static void append_vms_with_fate(const struct outage *o, enum outage_fate fate, char *text, size_t size)
{
    unsigned count = 0;

    for (unsigned i = 0; i < o->vms; i++) {
        const struct vm *vm = state_vm_by_uuid(o->local->st, o->vm[i].uuid);
        size_t len = strlen(text);

        if (o->vm[i].fate != fate || vm == NULL || ++count > NAMES_SHOWN) {
            continue;
        }
        if (count == 1) {
            text_format(text + len, size - len, "; %s: %s", fate_texts[fate], vm->name);
        } else {
            text_format(text + len, size - len, ", %s", vm->name);
        }
    }
    if (count > NAMES_SHOWN) {
        text_format(text + strlen(text), size - strlen(text), " and %u more", count - NAMES_SHOWN);
    }
}

/* Whether the node has only waited for a new coordinator, as after the loss of the previous one. */
static bool was_only_an_election(const struct outage *o)
{
    for (unsigned i = 0; i < o->vms; i++) {
        if (o->vm[i].fate >= OUTAGE_PAUSED) {
            return false;
        }
    }
    return !o->lost_majority && o->ended_ms - o->began_ms < OUTAGE_ELECTION_MS;
}

/* A stopped VM gets no event here, because its stop is reported with this cause (EV_VM_ENDED). */
static void report_outage(struct outage *o)
{
    const struct event e = {.kind = EV_QUORUM_OUTAGE, .num = o->ended_ms - o->began_ms};
    char text[2 * TEXT_SIZE];

    if (was_only_an_election(o)) {
        base_log(o->base, LOG_L_INFO, "this node had no coordinator for %s",
                 duration_text((int64_t)e.num).text);
        return;
    }
    text_format(text, sizeof text, "%s at %s",
                o->lost_majority ? "it lost quorum"
                                 : "it stayed in contact with a majority, but lost the coordinator",
                outage_start_time_text(o).text);
    for (int fate = OUTAGE_FATES - 1; fate >= 0; fate--) {
        append_vms_with_fate(o, (enum outage_fate)fate, text, sizeof text);
    }
    (void)propose_event_about_subject(o->proposals, "", &e, text);
    for (unsigned i = 0; i < o->vms; i++) {
        const struct vm *vm = state_vm_by_uuid(o->local->st, o->vm[i].uuid);

        if (vm != NULL && o->vm[i].fate == OUTAGE_PAUSED) {
            text_format(text, sizeof text, "it paused VM '%s' (no_quorum=pause)", vm->name);
            (void)propose_event_about_subject(o->proposals, vm->name, &e, text);
        }
    }
}

void outage_track_quorum(struct outage *o, node_set present)
{
    o->steady = local_state_is_current(o->local) ? present : o->steady & present;
    if (!journal_is_open(o->local->j) || lease_is_expired(o->lease)) {
        if (!outage_is_in_progress(o) && o->base->now >= o->quorum_ms + MIN_OUTAGE_MS) {
            begin_outage(o, o->quorum_ms);
        }
        o->lost_majority =
            o->lost_majority || (outage_is_in_progress(o) && !o->lease->presence->has_majority);
        return;
    }
    o->quorum_ms = journal_heard_ms(o->local->j);
    o->ended_ms = outage_is_in_progress(o) ? o->base->now : o->ended_ms;
    if (!local_state_has_joined(o->local) || o->base->leaving) {
        return;
    }
    /* A host that has just booted has not lost anything while it waited for the others. */
    if (o->unreported && (o->had_quorum || o->vms > 0)) {
        report_outage(o);
    }
    o->unreported = false;
    o->had_quorum = true;
}

bool outage_take_stop_reason(struct outage *o, const char *uuid, char why[TEXT_SIZE])
{
    struct outage_vm *vm = find_vm(o, uuid);

    if (vm == NULL || vm->fate < OUTAGE_SHUT_DOWN || o->base->now > o->ended_ms + SHUTDOWN_MS) {
        return false;
    }
    text_format(why, TEXT_SIZE, "its node %s the VM, because it had no quorum from %s (S2)",
                fate_texts[vm->fate], outage_start_time_text(o).text);
    vm->uuid[0] = '\0';
    return true;
}
