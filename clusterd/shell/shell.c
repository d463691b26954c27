/* shell.c - connects the shell's modules, and runs the loop in which each module does its pending work. */
#include "shell/shell.h"
#include "shell/consensus/quiet.h"
#include "shell/shell_impl.h"

#include <assert.h>
#include <stdlib.h>

#define TURNS_MAX 1000 /* most passes of shell_run_pending_work(); further work waits for its next call */

/* ---- probes ---- */

enum probe_stage { BEFORE_INVENTORY, AFTER_INVENTORY };

static const struct probe_row {
    const struct probe *probe;
    size_t offset; /* offset of the probe's struct within struct shell */
    enum probe_stage stage;
} probes[] = {
    {&vlans_probe, offsetof(struct shell, vlans), BEFORE_INVENTORY},
    {&places_probe, offsetof(struct shell, places), BEFORE_INVENTORY},
    {&images_probe, offsetof(struct shell, images), BEFORE_INVENTORY},
    {&rescue_probe, offsetof(struct shell, rescue), BEFORE_INVENTORY},
    {&networks_probe, offsetof(struct shell, networks), BEFORE_INVENTORY},
    {&libvirt_watch_probe, offsetof(struct shell, libvirt_watch), AFTER_INVENTORY},
    {&guests_probe, offsetof(struct shell, guests), AFTER_INVENTORY},
    {&guest_failures_probe, offsetof(struct shell, guest_failures), AFTER_INVENTORY},
    {&app_checks_probe, offsetof(struct shell, app_checks), AFTER_INVENTORY},
    {&hooks_probe, offsetof(struct shell, hooks), AFTER_INVENTORY},
    {&uplinks_probe, offsetof(struct shell, uplinks), AFTER_INVENTORY},
    {&certificates_probe, offsetof(struct shell, certificates), AFTER_INVENTORY},
    {&route_tests_probe, offsetof(struct shell, route_tests), AFTER_INVENTORY},
    {&lun_watch_probe, offsetof(struct shell, lun_watch), AFTER_INVENTORY},
    {&storage_watch_probe, offsetof(struct shell, storage_watch), AFTER_INVENTORY},
    {&key_paths_probe, offsetof(struct shell, key_paths), AFTER_INVENTORY},
    {&guest_luns_probe, offsetof(struct shell, guest_luns), AFTER_INVENTORY},
    {&processors_probe, offsetof(struct shell, processors), AFTER_INVENTORY},
    {&start_tests_probe, offsetof(struct shell, start_tests), AFTER_INVENTORY},
    {&load_probe, offsetof(struct shell, load), AFTER_INVENTORY},
    {&details_probe, offsetof(struct shell, details), AFTER_INVENTORY},
    {&sizes_probe, offsetof(struct shell, sizes), AFTER_INVENTORY},
    {&lock_watch_probe, offsetof(struct shell, lock_watch), AFTER_INVENTORY},
    {NULL, 0, AFTER_INVENTORY},
};

static void run_probes_of_stage(struct shell *sh, enum probe_stage stage)
{
    for (const struct probe_row *row = probes; row->probe != NULL; row++) {
        if (row->stage == stage) {
            probe_run_if_allowed(row->probe, &sh->runs, (char *)sh + row->offset);
        }
    }
}

static uint64_t probes_next_wakeup_ms(const struct shell *sh)
{
    uint64_t next = NEVER;

    for (const struct probe_row *row = probes; row->probe != NULL; row++) {
        if (probe_may_run(row->probe, &sh->runs)) {
            uint64_t due = row->probe->next_ms((const char *)sh + row->offset);

            next = due < next ? due : next;
        }
    }
    return next;
}

static void notify_probes_of_applied_event(struct shell *sh, const struct event *e)
{
    for (const struct probe_row *row = probes; row->probe != NULL; row++) {
        if (row->probe->applied != NULL) {
            row->probe->applied((char *)sh + row->offset, e);
        }
    }
}

void shell_dispatch_probe_result(struct shell *sh, struct run *r, const struct run_result *res)
{
    const struct probe_row *row = probes;

    while (row->probe != NULL && (row->probe->done == NULL || row->probe->purpose != r->purpose)) {
        row++;
    }
    assert(row->probe != NULL);
    row->probe->done((char *)sh + row->offset, r, res);
}

static void probes_fini(struct shell *sh)
{
    for (const struct probe_row *row = probes; row->probe != NULL; row++) {
        if (row->probe->fini != NULL) {
            row->probe->fini((char *)sh + row->offset);
        }
    }
}

/* ---- passing journal changes to the modules ---- */

static void on_event_applied(void *ctx, const struct event *e, const struct applied *a)
{
    struct shell *sh = ctx;

    counts_track_coordinator_role(&sh->counts);
    local_state_count_vm_adds(&sh->replica, e);
    presence_on_event_applied(&sh->presence, e, a);
    inventory_on_event_applied(&sh->inventory, e, a);
    volume_checks_on_event_applied(&sh->volume_checks, e, a);
    volumes_on_event_applied(&sh->volumes, e, a);
    other_disks_on_event_applied(&sh->other_disks, e);
    notify_probes_of_applied_event(sh, e);
    intake_on_event_applied(&sh->intake, e, a);
    decider_on_event_applied(&sh->decider, e, a);
    proposals_on_event_applied(&sh->proposals, e, a);
    power_off_on_event_applied(&sh->power_off, e, a);
    digest_applied(&sh->digest, e);
    if (e->kind == EV_VM_STEP && a->rc == 0) {
        progress_record_migration_step(&sh->progress, e->id, e->text != NULL ? e->text : "");
    }
}

static void on_state_replaced(void *ctx)
{
    struct shell *sh = ctx;

    sh->replica.renewals++;
    sh->other_disks.requested_at = 0; /* it has missed commands */
    trail_on_state_replaced(&sh->trail);
    counts_on_state_replaced(&sh->counts);
    digest_on_state_replaced(&sh->digest);
    decider_wake(&sh->decider);
    sh->members.seen = 0;
    proposals_on_state_replaced(&sh->proposals);
}

static void on_leadership_changed(void *ctx, bool new_term)
{
    struct shell *sh = ctx;

    counts_track_coordinator_role(&sh->counts);
    if (new_term) {
        intake_begin_term(&sh->intake);
        sh->decider.decided = 0;
        sh->inventory.pause_ms = 0; /* each term needs a new inventory (C3) */
    }
    decider_wake(&sh->decider);
}

/* ---- setup and teardown ---- */

/* Connects the lowest layer: the modules for membership and the journal. */
static void init_journal_modules(struct shell *sh)
{
    outbox_init(&sh->outbox, &sh->base);
    sh->replica = (struct local_state){
        .base = &sh->base, .listener = {sh, on_event_applied, on_state_replaced, on_leadership_changed}};
    sh->progress = (struct progress){.base = &sh->base, .outbox = &sh->outbox};
    sh->presence = (struct presence){
        .base = &sh->base, .local = &sh->replica, .outbox = &sh->outbox, .alone_ms = sh->base.now};
    sh->pulse = (struct pulse){.base = &sh->base, .local = &sh->replica, .outbox = &sh->outbox};
    sh->lease = (struct lease){.base = &sh->base,
                               .local = &sh->replica,
                               .pulse = &sh->pulse,
                               .presence = &sh->presence,
                               .started_ms = sh->base.now,
                               .open_ms = sh->base.now,
                               .looked_ms = sh->base.now};
    sh->doubt = (struct fence_prestart){.base = &sh->base, .local = &sh->replica, .presence = &sh->presence};
    sh->counts = (struct counts){.local = &sh->replica};
    trail_init(&sh->trail, &sh->base, &sh->replica);
    sh->persist =
        (struct persist){.base = &sh->base, .local = &sh->replica, .lease = &sh->lease, .reload_ms = NEVER};
    sh->witness = (struct witness_link){.base = &sh->base, .local = &sh->replica, .persist = &sh->persist};
    sh->driver = (struct driver){.base = &sh->base,
                                 .local = &sh->replica,
                                 .outbox = &sh->outbox,
                                 .trail = &sh->trail,
                                 .persist = &sh->persist,
                                 .witness = &sh->witness,
                                 .journal_ms = sh->base.now};
}

/* Connects the middle layer: the modules that observe this host and propose events. */
static void init_reporting_modules(struct shell *sh)
{
    sh->digest = (struct digest){.base = &sh->base,
                                 .local = &sh->replica,
                                 .presence = &sh->presence,
                                 .outbox = &sh->outbox,
                                 .driver = &sh->driver};
    sh->intake = (struct intake){.base = &sh->base, .local = &sh->replica, .driver = &sh->driver};
    proposals_init(&sh->proposals, &sh->base, &sh->replica, &sh->outbox, &sh->intake);
    sh->barrier = (struct barrier){
        .base = &sh->base, .local = &sh->replica, .digest = &sh->digest, .proposals = &sh->proposals};
    sh->status = (struct status){.base = &sh->base,
                                 .local = &sh->replica,
                                 .presence = &sh->presence,
                                 .lease = &sh->lease,
                                 .persist = &sh->persist};
    sh->runs = (struct runs){.base = &sh->base, .local = &sh->replica};
    sh->remote = (struct remote){
        .base = &sh->base, .presence = &sh->presence, .outbox = &sh->outbox, .runs = &sh->runs};
    sh->follow = (struct follow){.base = &sh->base,
                                 .local = &sh->replica,
                                 .proposals = &sh->proposals,
                                 .runs = &sh->runs,
                                 .images = &sh->images};
    sh->other_disks = (struct other_disks){.local = &sh->replica};
    sh->images = (struct image_watch){.base = &sh->base,
                                      .local = &sh->replica,
                                      .proposals = &sh->proposals,
                                      .runs = &sh->runs,
                                      .follow = &sh->follow,
                                      .other_disks = &sh->other_disks};
    sh->switches = (struct switches){.runs = &sh->runs};
    sh->rescue = (struct rescue){.base = &sh->base, .local = &sh->replica, .runs = &sh->runs};
    sh->firmware = (struct firmware){.base = &sh->base, .local = &sh->replica, .runs = &sh->runs};
    sh->writes = (struct writes){.base = &sh->base, .local = &sh->replica, .runs = &sh->runs};
    sh->volume_checks = (struct volume_checks){
        .base = &sh->base, .local = &sh->replica, .proposals = &sh->proposals, .runs = &sh->runs};
    sh->volumes = (struct volumes){.base = &sh->base,
                                   .checks = &sh->volume_checks,
                                   .local = &sh->replica,
                                   .witness = &sh->witness,
                                   .outbox = &sh->outbox,
                                   .proposals = &sh->proposals,
                                   .runs = &sh->runs};
    sh->places = (struct places){.processors = &sh->processors,
                                 .images = &sh->images,
                                 .base = &sh->base,
                                 .local = &sh->replica,
                                 .proposals = &sh->proposals,
                                 .runs = &sh->runs};
    sh->networks = (struct networks){.base = &sh->base, .local = &sh->replica, .proposals = &sh->proposals};
    sh->outage = (struct outage){.base = &sh->base,
                                 .local = &sh->replica,
                                 .lease = &sh->lease,
                                 .proposals = &sh->proposals,
                                 .quorum_ms = sh->base.now};
    sh->inventory = (struct inventory){.base = &sh->base,
                                       .local = &sh->replica,
                                       .lease = &sh->lease,
                                       .proposals = &sh->proposals,
                                       .runs = &sh->runs,
                                       .follow = &sh->follow,
                                       .firmware = &sh->firmware,
                                       .writes = &sh->writes,
                                       .outage = &sh->outage};
    sh->app_checks = (struct app_checks){.base = &sh->base,
                                         .local = &sh->replica,
                                         .proposals = &sh->proposals,
                                         .runs = &sh->runs,
                                         .volumes = &sh->volumes};
    sh->hooks = (struct hooks){
        .base = &sh->base, .local = &sh->replica, .proposals = &sh->proposals, .runs = &sh->runs};
    sh->uplinks = (struct uplinks){.base = &sh->base, .local = &sh->replica, .proposals = &sh->proposals};
    sh->guests = (struct guests){
        .base = &sh->base, .local = &sh->replica, .proposals = &sh->proposals, .runs = &sh->runs};
    sh->guest_failures = (struct guest_failures){.proposals = &sh->proposals};
    sh->load = (struct load_watch){.base = &sh->base,
                                   .local = &sh->replica,
                                   .outbox = &sh->outbox,
                                   .runs = &sh->runs,
                                   .read_ms = sh->base.now};
    sh->vlans = (struct vlans){.proposals = &sh->proposals, .runs = &sh->runs};
    sh->details = (struct details){.runs = &sh->runs, .outbox = &sh->outbox};
    sh->sizes = (struct sizes){.proposals = &sh->proposals, .runs = &sh->runs};
    sh->lock_watch = (struct lock_watch){.proposals = &sh->proposals, .runs = &sh->runs};
    sh->certificates = (struct certificates){.base = &sh->base,
                                             .local = &sh->replica,
                                             .proposals = &sh->proposals,
                                             .runs = &sh->runs,
                                             .look_ms = sh->base.now + CERTIFICATES_FIRST_MS};
    sh->key_paths = (struct key_paths){.jobs = &sh->jobs};
    sh->route_tests = (struct route_tests){.proposals = &sh->proposals, .runs = &sh->runs};
    sh->lun_watch = (struct lun_watch){.proposals = &sh->proposals, .runs = &sh->runs, .places = &sh->places};
    sh->storage_watch = (struct storage_watch){
        .proposals = &sh->proposals, .runs = &sh->runs, .due_ms = sh->base.now + STORAGE_FIRST_MS};
    sh->guest_luns = (struct guest_luns){
        .runs = &sh->runs, .storage = &sh->storage_watch, .due_ms = sh->base.now + STORAGE_FIRST_MS};
    sh->start_tests =
        (struct start_tests){.proposals = &sh->proposals, .runs = &sh->runs, .started_ms = sh->base.now};
    sh->processors = (struct processors){.base = &sh->base,
                                         .local = &sh->replica,
                                         .proposals = &sh->proposals,
                                         .runs = &sh->runs,
                                         .whole_ms = sh->base.now + PROCESSORS_FIRST_MS,
                                         .look_ms = NEVER};
}

/* Connects the top layer: the modules that decide and act. */
static void init_acting_modules(struct shell *sh)
{
    sh->jobs = (struct jobs){.base = &sh->base,
                             .progress = &sh->progress,
                             .local = &sh->replica,
                             .presence = &sh->presence,
                             .lease = &sh->lease,
                             .digest = &sh->digest,
                             .proposals = &sh->proposals,
                             .runs = &sh->runs,
                             .volumes = &sh->volumes,
                             .places = &sh->places,
                             .other_disks = &sh->other_disks,
                             .inventory = &sh->inventory};
    sh->libvirt_watch = (struct libvirt_watch){.base = &sh->base,
                                               .local = &sh->replica,
                                               .proposals = &sh->proposals,
                                               .runs = &sh->runs,
                                               .inventory = &sh->inventory};
    sh->fence_probe = (struct fence_probe){.jobs = &sh->jobs};
    sh->self_stop = (struct self_stop){.base = &sh->base,
                                       .local = &sh->replica,
                                       .lease = &sh->lease,
                                       .status = &sh->status,
                                       .runs = &sh->runs,
                                       .inventory = &sh->inventory,
                                       .outage = &sh->outage,
                                       .volumes = &sh->volumes};
    sh->quorum_alert = (struct quorum_alert){.base = &sh->base,
                                             .local = &sh->replica,
                                             .presence = &sh->presence,
                                             .status = &sh->status,
                                             .runs = &sh->runs,
                                             .outage = &sh->outage,
                                             .self_stop = &sh->self_stop};
    sh->survivor = (struct survivor){.base = &sh->base,
                                     .local = &sh->replica,
                                     .presence = &sh->presence,
                                     .driver = &sh->driver,
                                     .volumes = &sh->volumes,
                                     .self_stop = &sh->self_stop};
    sh->witness_pulse = (struct witness_pulse){.base = &sh->base,
                                               .survivor = &sh->survivor,
                                               .local = &sh->replica,
                                               .presence = &sh->presence,
                                               .pulse = &sh->pulse,
                                               .self_stop = &sh->self_stop,
                                               .volumes = &sh->volumes};
    sh->watchdog = (struct watchdog){.base = &sh->base,
                                     .local = &sh->replica,
                                     .pulse = &sh->pulse,
                                     .lease = &sh->lease,
                                     .proposals = &sh->proposals,
                                     .power_off = &sh->power_off,
                                     .self_stop = &sh->self_stop};
    sh->decider = (struct decider){.base = &sh->base,
                                   .local = &sh->replica,
                                   .presence = &sh->presence,
                                   .driver = &sh->driver,
                                   .digest = &sh->digest};
    sh->deadlines = (struct deadlines){.base = &sh->base,
                                       .local = &sh->replica,
                                       .presence = &sh->presence,
                                       .lease = &sh->lease,
                                       .driver = &sh->driver,
                                       .digest = &sh->digest};
    sh->members = (struct members){.base = &sh->base,
                                   .local = &sh->replica,
                                   .presence = &sh->presence,
                                   .persist = &sh->persist,
                                   .driver = &sh->driver,
                                   .digest = &sh->digest,
                                   .intake = &sh->intake,
                                   .proposals = &sh->proposals,
                                   .status = &sh->status};
    sh->arbiter = (struct arbiter){.base = &sh->base,
                                   .local = &sh->replica,
                                   .presence = &sh->presence,
                                   .persist = &sh->persist,
                                   .digest = &sh->digest,
                                   .runs = &sh->runs,
                                   .jobs = &sh->jobs,
                                   .status = &sh->status,
                                   .members = &sh->members};
    sh->address = (struct address){
        .base = &sh->base, .local = &sh->replica, .presence = &sh->presence, .proposals = &sh->proposals};
    sh->power_off = (struct power_off){.base = &sh->base,
                                       .local = &sh->replica,
                                       .presence = &sh->presence,
                                       .outbox = &sh->outbox,
                                       .proposals = &sh->proposals,
                                       .runs = &sh->runs};
    sh->departure = (struct departure){.base = &sh->base,
                                       .local = &sh->replica,
                                       .presence = &sh->presence,
                                       .lease = &sh->lease,
                                       .driver = &sh->driver,
                                       .proposals = &sh->proposals,
                                       .runs = &sh->runs,
                                       .inventory = &sh->inventory};
}

struct shell *shell_new(const struct shell_config *c, const struct ports *p, struct journal_load *load,
                        struct err *err)
{
    struct shell *sh;

    if (c->self < 1 || c->self > NODES_MAX) {
        err_set(err, RC_REFUSED, "node ID %u is not supported; it must be between 1 and %d", c->self,
                NODES_MAX);
        err_hint(err, "change this node's nodeid in corosync.conf");
        journal_load_fini(load);
        return NULL;
    }
    sh = calloc(1, sizeof *sh);
    if (sh == NULL) {
        err_set(err, RC_NO_MEMORY, "out of memory");
        journal_load_fini(load);
        return NULL;
    }
    sh->base.cfg = *c;
    sh->base.cfg.feature_level = c->feature_level ? c->feature_level : FEATURE_LEVEL;
    sh->base.p = *p;
    sh->base.now = sh->base.awake_ms = p->clock.now_ms(p->clock.ctx);
    init_journal_modules(sh);
    init_reporting_modules(sh);
    init_acting_modules(sh);
    sh->presence.world.loads = &sh->load.table;
    sh->presence.world.self = c->self;
    sh->presence.world.level = sh->base.cfg.feature_level;
    sh->driver.cluster = load->cluster;
    sh->replica.st = state_new();
    if (sh->replica.st == NULL) {
        err_set(err, RC_NO_MEMORY, "out of memory");
    }
    if (sh->replica.st == NULL || driver_init(&sh->driver, err) != 0 ||
        persist_load_journal_at_startup(&sh->persist, load, err) != 0) {
        shell_free(sh);
        sh = NULL;
    }
    journal_load_fini(load);
    return sh;
}

void shell_free(struct shell *sh)
{
    if (sh != NULL) {
        decider_fini(&sh->decider);
        deadlines_fini(&sh->deadlines);
        remote_fini(&sh->remote);
        follow_records_fini(&sh->follow);
        probes_fini(sh);
        other_disks_fini(&sh->other_disks);
        firmware_fini(&sh->firmware);
        inventory_records_fini(&sh->inventory);
        volume_checks_fini(&sh->volume_checks);
        fence_probe_fini(&sh->fence_probe);
        self_stop_fini(&sh->self_stop);
        outage_fini(&sh->outage);
        writes_fini(&sh->writes);
        runs_fini(&sh->runs);
        proposals_fini(&sh->proposals);
        driver_fini(&sh->driver);
        trail_fini(&sh->trail);
        witness_fini(&sh->witness);
        persist_fini(&sh->persist);
        presence_fini(&sh->presence);
        local_state_fini(&sh->replica);
        outbox_fini(&sh->outbox);
        free(sh);
    }
}

/* ---- the loop ---- */

bool shell_begin_entry_point(struct shell *sh)
{
    assert(!sh->busy);
    if (sh->base.failed) {
        return false;
    }
    sh->busy = true;
    base_update_time(&sh->base);
    return true;
}

static unsigned own_health_problems(const struct shell *sh)
{
    bool cannot_store =
        sh->persist.error[0] != '\0' || journal_disk_of(sh->replica.j, sh->base.cfg.self).is_hung;

    return (sh->inventory.failed ? 1u << AIL_BLIND : 0) | (cannot_store ? 1u << AIL_UNSTORED : 0) |
           load_exhausted_resources(&sh->load);
}

void shell_run_pending_work(struct shell *sh)
{
    bool more = true;

    load_update_table_clocks(&sh->load);
    if (local_state_is_coordinator(&sh->replica) && load_has_expired_sample(&sh->load)) {
        sh->decider.dirty = true; /* like a new sample, this might change a queued migration's target */
    }
    for (unsigned turn = 0; turn < TURNS_MAX && more && !sh->base.failed; turn++) {
        persist_reload_journal_if_due(&sh->persist);
        witness_open_or_close_as_needed(&sh->witness);
        driver_run_journal_timers(&sh->driver, quiet_allowed_ms(&sh->lease));
        driver_deliver_io_results(&sh->driver);
        witness_pulse_exchange_notes(&sh->witness_pulse);
        if (presence_refresh_if_due(&sh->presence, own_health_problems(sh))) {
            decider_wake(&sh->decider);
        }
        fence_prestart_for_suspect_nodes(&sh->doubt);
        digest_resolve_mismatch(&sh->digest);
        witness_report_if_due(&sh->witness, &sh->outbox);
        pulse_send_heartbeat_if_due(&sh->pulse);
        watchdog_update_feed_deadline(&sh->watchdog); /* arm the watchdog before any VM is started (C2) */
        /* This must precede jobs_start(), because it cancels queries to devices that a fence job needs. */
        fence_probe_query_due_devices(&sh->fence_probe);
        jobs_start(&sh->jobs);
        jobs_cancel(&sh->jobs);
        jobs_update_migration_bandwidth(&sh->jobs);
        switches_check_if_due(&sh->switches);
        run_probes_of_stage(sh, BEFORE_INVENTORY);
        inventory_start_if_due(&sh->inventory);
        run_probes_of_stage(sh, AFTER_INVENTORY);
        volumes_check_if_due(&sh->volumes);
        volume_checks_run_if_due(&sh->volume_checks);
        remote_expire_requests(&sh->remote);
        self_stop_enforce_lease(&sh->self_stop);
        outage_track_quorum(&sh->outage, sh->presence.world.present | NODE_BIT(sh->base.cfg.self));
        quorum_alert_send_if_due(&sh->quorum_alert);
        power_off_if_due(&sh->power_off);
        if (!power_off_delays_exit(&sh->power_off)) {
            departure_advance_shutdown(&sh->departure);
        }
        status_log_no_quorum(&sh->status);
        members_sync_with_state(&sh->members);
        arbiter_advance_tie_break(&sh->arbiter);
        address_hold_or_release(&sh->address);
        barrier_advance(&sh->barrier);
        more = proposals_flush(&sh->proposals);
        survivor_yield_if_degraded(&sh->survivor);
        more = decider_make_due_decisions(&sh->decider) || more;
        more = deadlines_propose_expired(&sh->deadlines) || more;
        more = driver_has_pending_work(&sh->driver) || more;
    }
    outbox_flush(&sh->outbox);
    trail_run_periodic_work(&sh->trail, local_state_is_current(&sh->replica));
    sh->busy = false;
}

uint64_t shell_next_ms(const struct shell *sh)
{
    const uint64_t due[] = {
        sh->driver.journal_ms,
        persist_next_wakeup_ms(&sh->persist),
        witness_next_wakeup_ms(&sh->witness),
        sh->outbox.retry_ms,
        sh->trail.trim_ms,
        proposals_next_wakeup_ms(&sh->proposals),
        barrier_next_wakeup_ms(&sh->barrier),
        decider_next_wakeup_ms(&sh->decider),
        deadlines_next_wakeup_ms(&sh->deadlines),
        inventory_next_wakeup_ms(&sh->inventory),
        switches_next_wakeup_ms(&sh->switches),
        probes_next_wakeup_ms(sh),
        fence_probe_next_wakeup_ms(&sh->fence_probe),
        volumes_next_wakeup_ms(&sh->volumes),
        volume_checks_next_wakeup_ms(&sh->volume_checks),
        remote_next_wakeup_ms(&sh->remote),
        pulse_next_wakeup_ms(&sh->pulse),
        self_stop_next_wakeup_ms(&sh->self_stop),
        watchdog_next_wakeup_ms(&sh->watchdog),
        digest_next_wakeup_ms(&sh->digest),
        status_next_wakeup_ms(&sh->status),
        members_next_wakeup_ms(&sh->members),
        arbiter_next_wakeup_ms(&sh->arbiter),
        address_next_wakeup_ms(&sh->address),
        presence_next_wakeup_ms(&sh->presence),
        fence_prestart_next_wakeup_ms(&sh->doubt),
        jobs_next_wakeup_ms(&sh->jobs),
        power_off_next_wakeup_ms(&sh->power_off),
        departure_next_wakeup_ms(&sh->departure),
    };
    uint64_t next = NEVER;

    if (sh->base.failed) {
        return NEVER;
    }
    for (size_t i = 0; i < sizeof due / sizeof due[0]; i++) {
        next = due[i] < next ? due[i] : next;
    }
    return driver_has_pending_work(&sh->driver) ? sh->base.now : next;
}
