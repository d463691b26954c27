#include "shell/host/start_tests.h"

#include <stdio.h>
#include <string.h>

#include "common/start_profile.h"
#include "core/node/start_test.h"
#include "core/placement/placement.h"
#include "shell/run/agent_output.h"

#define FIRST_CHECK_MS      60000 /* after a boot, the VMs start first */
#define CHECK_MS            120000
#define CONFIRM_MS          30000 /* longer than a restart of libvirtd during an upgrade */
#define RETEST_MS           60000
#define PAUSE_MS            2000 /* between two tests */
#define BUSY_MS             10000
#define SOFTWARE_TIMEOUT_MS 20000
#define FAILURES_TO_REPORT  2
#define SCANS_MAX           200 /* definitions in one turn of the main loop, and … */
#define SCAN_PAUSE_MS       100 /* … the pause before the next ones */

static const struct state *state_of(const struct start_tests *t)
{
    return t->runs->local->st;
}

static bool is_enabled(const struct start_tests *t)
{
    return state_of(t)->opt.start_test_interval_ms != 0;
}

/* A short start_test_interval_ms shortens all other delays too. */
static uint64_t delay_ms(const struct start_tests *t, uint64_t usual_ms)
{
    const uint64_t interval = state_of(t)->opt.start_test_interval_ms;

    if (!is_enabled(t) || interval > usual_ms) {
        return usual_ms;
    }
    return interval > PAUSE_MS ? interval : PAUSE_MS;
}

/* ---- the profiles ---- */

static struct tested_profile *find_profile(struct start_tests *t, uint32_t profile)
{
    for (unsigned i = 0; i < t->profiles; i++) {
        if (t->tested[i].profile == profile) {
            return &t->tested[i];
        }
    }
    return NULL;
}

/* A failure that an earlier daemon has reported stands until a test passes. */
static struct tested_profile *add_profile(struct start_tests *t, const struct node *self, uint32_t profile)
{
    struct tested_profile *p = &t->tested[t->profiles++];

    *p = (struct tested_profile){.profile = profile};
    if (start_test_profile_has_failed(self, profile)) {
        p->failures = FAILURES_TO_REPORT;
        memcpy(p->error, self->start_test.error, sizeof p->error);
    }
    return p;
}

static void add_vm(struct start_tests *t, const struct node *self, const struct vm *vm)
{
    const uint32_t profile = vm_start_profile(vm);
    struct tested_profile *p = find_profile(t, profile);

    if ((place_possible(vm) & NODE_BIT(self->id)) == 0) {
        return;
    }
    /* A VM that has never been able to run here needs no test. */
    if (p == NULL && (vm->lacks & NODE_BIT(self->id)) != 0 && !start_test_profile_has_failed(self, profile)) {
        return;
    }
    if (p == NULL && t->profiles < START_PROFILES_MAX) {
        p = add_profile(t, self, profile);
    }
    if (p != NULL && p->vm_uuid[0] == '\0') {
        memcpy(p->vm_uuid, vm->uuid, sizeof p->vm_uuid);
    }
}

/* Returns true if the profiles of all VMs are cached. Otherwise it has computed some more. */
static bool scan_definitions(const struct state *st)
{
    unsigned scans = 0;

    for (unsigned i = 0; i < st->vms && scans < SCANS_MAX; i++) {
        scans += !vm_start_profile_is_cached(st->vm[i]);
        (void)vm_start_profile(st->vm[i]);
    }
    return scans < SCANS_MAX;
}

static void update_profiles(struct start_tests *t)
{
    const struct state *st = state_of(t);
    const struct node *self = local_state_self(t->runs->local);
    unsigned kept = 0;

    for (unsigned i = 0; i < t->profiles; i++) {
        t->tested[i].vm_uuid[0] = '\0';
    }
    for (unsigned i = 0; i < st->vms && is_enabled(t); i++) {
        add_vm(t, self, st->vm[i]);
    }
    for (unsigned i = 0; i < t->profiles; i++) {
        if (t->tested[i].vm_uuid[0] != '\0') {
            t->tested[kept++] = t->tested[i];
        }
    }
    t->profiles = kept;
}

/* ---- reporting ---- */

/* Leaves out words with numbers or paths, because IDs and temporary names change with each test. */
static uint64_t hash_error(const char *text)
{
    struct hash hash = {0, 0};

    while (*text != '\0') {
        const size_t length = strcspn(text, " ");

        if (strcspn(text, " /0123456789") == length) {
            hash = hash_bytes(hash, text, length);
        }
        text += length + strspn(text + length, " ");
    }
    return hash.lo;
}

static void report_changes(struct start_tests *t)
{
    const struct node *self = local_state_self(t->runs->local);
    char failed[sizeof self->start_test.failed] = "";
    const char *error = NULL;
    struct event e;

    if (self == NULL || proposal_waits(t->proposals, EV_NODE_START_TEST)) {
        return;
    }
    event_init(&e, EV_NODE_START_TEST);
    e.node = self->id;
    for (unsigned i = 0; i < t->profiles; i++) {
        const struct tested_profile *p = &t->tested[i];
        const size_t used = strlen(failed);

        if (p->failures >= FAILURES_TO_REPORT) {
            (void)snprintf(failed + used, sizeof failed - used, START_PROFILE_FORMAT, p->profile);
            base_add_event_field(t->runs->base, &e, "profile", "%08x", p->profile);
            error = error != NULL ? error : p->error;
        }
    }
    if (strcmp(failed, self->start_test.failed) != 0 ||
        (error != NULL && hash_error(error) != hash_error(self->start_test.error))) {
        if ((error != NULL && event_set_text(&e, error) != 0) || propose_event(t->proposals, &e, 0) != 0) {
            base_fail_fatally(t->runs->base, "cannot report the result of the start test to the cluster");
        }
    }
    event_fini(&e);
}

/* ---- scheduling ---- */

static bool has_other_work(const struct start_tests *t)
{
    const struct state *st = state_of(t);
    const struct node *self = local_state_self(t->runs->local);

    for (unsigned i = 0; i < st->jobs; i++) {
        if (st->job[i].node == self->id || st->job[i].to == self->id) {
            return true;
        }
    }
    return self->state != NODE_ONLINE || self->mode != MODE_ACTIVE || self->libvirt.health != LIBVIRT_OK;
}

/* With the tests turned off, one check still cleans up after the previous daemon. */
static uint64_t next_check_ms(const struct start_tests *t)
{
    if (t->checked_ms == 0) {
        return t->started_ms + delay_ms(t, FIRST_CHECK_MS);
    }
    return is_enabled(t) || t->profiles > 0 ? t->checked_ms + delay_ms(t, CHECK_MS) : NEVER;
}

static uint64_t next_test_ms(const struct start_tests *t, const struct tested_profile *p)
{
    if (!is_enabled(t)) {
        return NEVER;
    }
    if (p->tested_ms == 0) {
        return 0;
    }
    if (p->failures == 0) {
        return p->tested_ms + state_of(t)->opt.start_test_interval_ms;
    }
    return p->tested_ms + delay_ms(t, p->failures < FAILURES_TO_REPORT ? CONFIRM_MS : RETEST_MS);
}

/* Returns the position of the profile that is due first, or 0 if there is no profile. */
static unsigned most_urgent_profile(const struct start_tests *t)
{
    unsigned first = 0;

    for (unsigned i = 1; i < t->profiles; i++) {
        if (next_test_ms(t, &t->tested[i]) < next_test_ms(t, &t->tested[first])) {
            first = i;
        }
    }
    return first;
}

static uint64_t start_tests_next_wakeup_ms(const void *module)
{
    const struct start_tests *t = module;
    uint64_t next = next_check_ms(t);

    if (!t->runs->base->cfg.tests_vm_starts || runs_any_with_purpose(t->runs, RUN_START_TEST)) {
        return NEVER;
    }
    if (t->profiles > 0) {
        uint64_t test_ms = next_test_ms(t, &t->tested[most_urgent_profile(t)]);

        next = test_ms < next ? test_ms : next;
    }
    return next > t->pause_ms ? next : t->pause_ms;
}

static bool run_action(struct start_tests *t, struct run_spec *spec)
{
    struct run *r = run_new(t->runs, RUN_START_TEST);
    struct params none = {0};

    spec->agent = "VirtualMachine";
    if (r != NULL && run_agent(t->runs, r, spec, &none) != 0) {
        run_free(t->runs, r);
        return false;
    }
    return r != NULL;
}

static void check_profiles_and_software(struct start_tests *t)
{
    if (is_enabled(t) && !scan_definitions(state_of(t))) {
        t->pause_ms = t->runs->base->now + SCAN_PAUSE_MS;
        return;
    }
    t->checked_ms = t->runs->base->now;
    update_profiles(t);
    report_changes(t);
    (void)run_action(t, &(struct run_spec){.action = "software", .timeout_ms = SOFTWARE_TIMEOUT_MS});
}

static void test_profile(struct start_tests *t, struct tested_profile *p)
{
    const struct vm *vm = state_vm_by_uuid(state_of(t), p->vm_uuid);
    struct run_spec spec = {
        .action = "test-start", .timeout_ms = START_TIMEOUT_DEFAULT_MS, .xml_uuid = START_TEST_UUID};

    t->pause_ms = t->runs->base->now + delay_ms(t, BUSY_MS);
    if (vm == NULL || vm_start_profile(vm) != p->profile) {
        return; /* the next check finds another VM, or drops the profile */
    }
    spec.xml = vm->xml;
    if (!has_other_work(t) && run_action(t, &spec)) {
        t->running = p;
    }
}

static void start_tests_run_if_due(void *module)
{
    struct start_tests *t = module;
    const uint64_t now = t->runs->base->now;

    if (t->running != NULL && has_other_work(t)) {
        runs_cancel_by_purpose(t->runs, RUN_START_TEST);
    }
    if (now < start_tests_next_wakeup_ms(t)) {
        return;
    }
    if (now >= next_check_ms(t)) {
        check_profiles_and_software(t);
    } else {
        test_profile(t, &t->tested[most_urgent_profile(t)]);
    }
}

/* ---- results ---- */

static void compare_fingerprint(struct start_tests *t, const char *output)
{
    char now[sizeof t->fingerprint];

    if (!output_find_value(output, RESULT_fingerprint, now, sizeof now) || strcmp(now, t->fingerprint) == 0) {
        return;
    }
    memcpy(t->fingerprint, now, sizeof now);
    for (unsigned i = 0; i < t->profiles; i++) {
        t->tested[i].tested_ms = 0;
    }
}

static void record_result(struct start_tests *t, struct tested_profile *p, const struct run_result *res)
{
    p->tested_ms = t->runs->base->now;
    t->pause_ms = p->tested_ms + PAUSE_MS;
    if (res->started && !res->timed_out && res->code == 0) {
        p->failures = 0;
        return;
    }
    (void)snprintf(p->error, sizeof p->error, "%s", res->timed_out ? "the start timed out" : res->reason);
    if (p->failures++ == 0) {
        base_log(t->runs->base, LOG_L_WARNING, "cannot start a test VM, will retry: %s", p->error);
    }
}

static void start_tests_on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct start_tests *t = module;

    if (t->running == NULL) {
        t->checked_ms = t->runs->base->now; /* so that slow checks leave time for the tests */
        compare_fingerprint(t, res->started ? res->output : "");
    } else if (!r->cancelled) {
        record_result(t, t->running, res);
        report_changes(t);
    }
    t->running = NULL;
    run_free(t->runs, r);
}

const struct probe start_tests_probe = {
    .purpose = RUN_START_TEST,
    .consider = start_tests_run_if_due,
    .next_ms = start_tests_next_wakeup_ms,
    .done = start_tests_on_agent_done,
};
