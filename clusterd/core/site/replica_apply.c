/* replica_apply.c - applies the `replica` commands, and the reports of the replication service. */
#include "core/exclusive/exclusive.h"
#include "common/time_of_day.h"
#include "core/op/op.h"
#include "core/vm/images.h"
#include "core/site/site.h"
#include "core/volume/storage_driver.h"
#include "core/volume/volume_identity.h"
#include "core/vm/template.h"

#include <stdlib.h>
#include <string.h>

static const char *const healths[REPLICA_HEALTHS] = {"new", "copying", "ok", "behind", "failed", "unproven"};

const char *replica_health_name(uint32_t health)
{
    return healths[health < REPLICA_HEALTHS ? health : REPLICA_NEW];
}

bool vm_may_be_at_site(const struct vm *vm)
{
    return vm->replica != NULL && (vm->replica->asked != 0 || vm->replica->taken_over);
}

/* Whether the volume can hold temporary replication files. An exclusive volume cannot, because a slow
 * transfer would keep a file open, so that the volume could not be unmounted (D5). */
static bool volume_can_hold_scratch_files(const struct volume *v)
{
    return v != NULL && storage_has_capabilities(v, STORAGE_FILES | STORAGE_TWO_HOSTS);
}

const char *vm_replication_scratch_dir(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (volume_can_hold_scratch_files(v)) {
            return v->path;
        }
    }
    for (unsigned i = 0; i < s->volumes && node != 0; i++) {
        const struct volume *v = s->volume[i];

        if (volume_can_hold_scratch_files(v) && !v->removing &&
            (volume_verified_nodes(v) & NODE_BIT(node)) != 0) {
            return v->path;
        }
    }
    return REPLICA_LOCAL_SCRATCH;
}

static bool node_id_is_online(const struct state *s, uint32_t id)
{
    const struct node *n = state_node(s, id);

    return n != NULL && n->state == NODE_ONLINE;
}

uint32_t vm_replicating_node(const struct state *s, const struct vm *vm)
{
    uint32_t where = vm->claims > 0 ? vm_where(s, vm) : vm->owner;
    uint32_t usual = node_id_is_online(s, where) ? where : s->coordinator;
    node_set able = vm->claims == 0 && !LEGACY_BELOW(s, 7) ? vm_nodes_with_volumes_online(s, vm) : 0;

    if (usual != 0 && (able & NODE_BIT(usual)) != 0) {
        return usual;
    }
    for (uint32_t id = 1; id <= NODES_MAX && able != 0; id++) {
        if ((able & NODE_BIT(id)) != 0 && node_id_is_online(s, id)) {
            return id; /* the usual node lacks a volume of the stopped VM, such as an exclusive one (D5) */
        }
    }
    return usual;
}

/* ---- commands ---- */

struct vm_replica *find_replica_or_reject(struct apply *a, struct vm **vm)
{
    *vm = require_vm(a);
    if (*vm != NULL && (*vm)->replica == NULL) {
        (void)reject(a, RC_NOT_FOUND, "VM '%s' has no replica", (*vm)->name);
        advise(a, "create a replica: clusterctl replica add %s --to SITE", (*vm)->name);
    }
    return *vm != NULL ? (*vm)->replica : NULL;
}

/* Validates the IP addresses that the guest gets at the replica site. An empty value is valid: the guest
 * then keeps its addresses. */
static bool guest_address_is_empty_or_valid(const char *address)
{
    return address == NULL || address[0] == '\0' || guest_address_list_is_valid(address);
}

/* Validates and copies the replication settings that the command gives. The others stay unchanged. */
static int read_replica_settings(struct apply *a, struct vm_replica *r)
{
    uint64_t every_ms = event_get_u64(a->e, "every_ms", r->every_ms), any;
    uint64_t points = event_get_u64(a->e, "points", r->points);
    const char *hours = event_get(a->e, "hours"), *address = event_get(a->e, "address");
    char read[RATE_HOURS_SIZE];

    if (every_ms < REPLICA_EVERY_MIN_MS || every_ms > REPLICA_EVERY_MAX_MS) {
        return reject(a, RC_USAGE, "the replication interval (--every) must be between 10 seconds and 1 day");
    }
    if (points > REPLICA_POINTS_MAX) {
        return reject(a, RC_USAGE, "a replica can keep at most %d recovery points", REPLICA_POINTS_MAX);
    }
    if (!guest_address_is_empty_or_valid(address)) {
        return reject(a, RC_USAGE, "'%.200s' is not a valid guest IP address", address);
    }
    /* clusterctl sends hours with two digits, which every release accepts. */
    if (hours != NULL && hours[0] != '\0' &&
        (time_of_day_has_short_hour(hours) || !rate_hours_parse(hours, &any, read))) {
        return reject(a, RC_USAGE, "'%.200s' is not a valid schedule of bandwidth limits", hours);
    }
    r->every_ms = (uint32_t)every_ms;
    r->points = (uint32_t)points;
    r->limit = event_get_u64(a->e, "limit", r->limit);
    r->begin_ms = (int64_t)event_get_u64(a->e, "begin_ms", (uint64_t)r->begin_ms);
    text_copy(r->hours, sizeof r->hours, hours != NULL ? hours : r->hours);
    text_copy(r->address, sizeof r->address, address != NULL ? address : r->address);
    return 0;
}

/* Rejects a VM with a block device, a network disk or an exclusive volume. LEGACY: below level 7. */
static int check_disks_are_shared_files(struct apply *a, const struct vm *vm)
{
    const struct volume *exclusive = vm_exclusive(a->s, vm);
    const char *disk = vm_device(a->s, vm);

    if (exclusive == NULL && disk == NULL) {
        return 0;
    }
    (void)reject(
        a, RC_REFUSED,
        "cannot replicate VM '%s': its volume '%s' can be replicated only at feature level 7, but the "
        "cluster is at level %u",
        vm->name, (disk != NULL ? vm_volume(a->s, disk) : exclusive)->name, a->s->level);
    advise(a, LEVEL_HINT);
    return RC_REFUSED;
}

static int check_replica_add(struct apply *a, const struct vm *vm)
{
    const char *name = event_get(a->e, "site"), *disks = event_get(a->e, "disks");
    const struct site *site = name != NULL ? state_site(a->s, name) : NULL;

    if (vm_is_template(vm)) {
        (void)reject(a, RC_REFUSED, "VM '%s' is a template, which cannot be replicated", vm->name);
        advise(a, "to copy it to another site, restore a backup there: clusterctl vm backup %s --to DIR",
               vm->name);
        return RC_REFUSED;
    }
    if (vm->replica != NULL) {
        (void)reject(a, RC_REFUSED, "VM '%s' is already replicated to site '%s'", vm->name,
                     vm->replica->site);
        advise(a,
               "change the settings (clusterctl replica set %s --every TIME), or stop replicating: "
               "clusterctl replica remove %s",
               vm->name, vm->name);
        return RC_REFUSED;
    }
    if (site == NULL) {
        (void)reject(a, RC_NOT_FOUND, "site '%.63s' does not exist", name ? name : "");
        advise(a, "list the sites (clusterctl site list), or add this one: clusterctl site add NAME "
                  "--address ADDRESS --key KEY");
        return RC_NOT_FOUND;
    }
    if (site->addresses[0] == '\0') {
        (void)reject(a, RC_REFUSED,
                     "no address is configured for site '%s', so this cluster can receive replicas from that "
                     "site but cannot send any to it",
                     site->name);
        advise(a,
               "run 'clusterctl site accept' at that site, then add its address here: clusterctl site add %s "
               "--address ADDRESS",
               site->name);
        return RC_REFUSED;
    }
    if (vm->abroad != ABROAD_NO) {
        return reject(a, RC_REFUSED, "VM '%s' may be on host '%s' outside the cluster (H1)", vm->name,
                      vm->abroad_uri);
    }
    if (LEGACY_BELOW(a->s, 7) && check_disks_are_shared_files(a, vm) != 0) {
        return a->out->rc;
    }
    return disks != NULL && strlen(disks) >= TARGETS_SIZE
               ? reject(a, RC_USAGE, "the list of disks to replicate for VM '%s' is too long", vm->name)
               : 0;
}

int cmd_replica_add(struct apply *a)
{
    struct vm *vm = require_vm(a);
    struct vm_replica *r;

    if (vm == NULL || check_replica_add(a, vm) != 0) {
        return a->out->rc;
    }
    r = calloc(1, sizeof *r);
    if (r == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    r->every_ms = REPLICA_EVERY_MS;
    if (read_replica_settings(a, r) != 0) {
        free(r);
        return a->out->rc;
    }
    text_copy(r->site, sizeof r->site, event_get(a->e, "site"));
    text_copy(r->disks, sizeof r->disks, event_get(a->e, "disks"));
    r->since_ms = a->e->time_ms;
    vm->replica = r;
    return 0;
}

int cmd_replica_set(struct apply *a)
{
    struct vm *vm;
    struct vm_replica *r = find_replica_or_reject(a, &vm);

    if (r == NULL || read_replica_settings(a, r) != 0) {
        return a->out->rc;
    }
    r->paused = event_get_u64(a->e, "paused", r->paused) != 0;
    if (event_get(a->e, "sync") != NULL) {
        r->sync = a->index;
        r->begin_ms = 0;
    }
    return 0;
}

int cmd_replica_remove(struct apply *a)
{
    struct vm *vm;
    struct vm_replica *r = find_replica_or_reject(a, &vm);

    if (r == NULL) {
        return a->out->rc;
    }
    /* Without its replica record, the VM could start here automatically while it runs at the other site. */
    if (vm_may_be_at_site(vm) && (a->e->flags & EVF_FORCE) == 0) {
        (void)reject(a, RC_REFUSED, "VM '%s' may be running at site '%s' (H2)", vm->name, r->site);
        advise(
            a,
            "if you are sure that the VM is not running at that site: clusterctl replica remove --force %s",
            vm->name);
        return RC_REFUSED;
    }
    free(r);
    vm->replica = NULL;
    return 0;
}

/* ---- reports ---- */

/* After a planned failover, discards the VM's saved state, because the replica site has restored it (C6,
 * H1). */
static void discard_transferred_saved_state(struct vm *vm)
{
    if (vm->replica->wish != 0) {
        vm->saved.tag = 0;
        vm->saved.consumed = false;
    }
}

/* Applies the replica site's report on whether it has taken over the VM (H2). */
static int apply_takeover_report(struct apply *a, struct vm *vm, bool taken_over)
{
    struct vm_replica *r = vm->replica;

    if (!taken_over && (r->asked == 0 || a->e->id != r->asked)) {
        return reject(a, RC_REFUSED,
                      "the replica site reported that it has not taken over VM '%s', but the report is "
                      "outdated and is ignored (H2)",
                      vm->name);
    }
    if (!taken_over && vm_is_failing_over(vm) && replica_cancel_failover(a, vm) != 0) {
        return a->out->rc;
    }
    if (taken_over && vm->claims == 0) {
        vm->wanted = WANT_STOPPED;
        discard_transferred_saved_state(vm);
    }
    if (taken_over && !r->taken_over) {
        r->since_ms = a->e->time_ms;
    }
    r->taken_over = taken_over;
    r->asked = 0;
    return 0;
}

int cmd_replica_report(struct apply *a)
{
    struct vm *vm;
    struct vm_replica *r = find_replica_or_reject(a, &vm);
    const char *state = event_get(a->e, "state"), *taken_over = event_get(a->e, "taken_over");
    uint64_t proven_ms = event_get_u64(a->e, "proven", 0);
    uint32_t health = REPLICA_COPYING;

    if (r == NULL) {
        return a->out->rc;
    }
    if (taken_over != NULL) {
        return apply_takeover_report(a, vm, strcmp(taken_over, "1") == 0);
    }
    if (event_get(a->e, "known_as") != NULL && !LEGACY_BELOW(a->s, 9)) {
        r->new_name_acknowledged = strcmp(event_get(a->e, "known_as"), r->new_name) == 0;
        return 0;
    }
    if (event_get(a->e, "shortcomings") != NULL && a->s->level >= SHORTCOMINGS_LEVEL) {
        text_copy(r->shortcomings, sizeof r->shortcomings, event_get(a->e, "shortcomings"));
        return 0;
    }
    if (proven_ms != 0) {
        r->proven_ms = (int64_t)proven_ms;
        return 0;
    }
    while (health < REPLICA_HEALTHS && (state == NULL || strcmp(healths[health], state) != 0)) {
        health++;
    }
    if (health == REPLICA_HEALTHS) {
        return reject(a, RC_USAGE, "'%.63s' is not a valid replica state", state ? state : "");
    }
    if (health != r->health) {
        r->since_ms = a->e->time_ms;
    }
    r->health = health;
    text_copy(r->text, sizeof r->text, a->e->text);
    return 0;
}

/* ---- after all hosts were off: VMs that may have failed over meanwhile (H2) ---- */

void replicas_mark_unconfirmed(struct apply *a)
{
    for (unsigned i = 0; i < a->s->vms && !LEGACY_BELOW(a->s, 6); i++) {
        struct vm_replica *r = a->s->vm[i]->replica;

        if (r != NULL && r->asked == 0 && !r->taken_over) {
            r->asked = a->index;
        }
    }
}

void replicas_clear_possible_failover_mark(struct apply *a, const struct node *n)
{
    unsigned count;
    struct vm *const *asked = state_subset(a->s, VMS_ASKED, &count);

    for (unsigned i = 0; i < count && !LEGACY_BELOW(a->s, 6); i++) {
        struct vm_replica *r = asked[i]->replica;

        if (r != NULL && r->asked > n->booted && !vm_is_failing_over(asked[i])) {
            r->asked = 0;
            state_touch(a->s, asked[i]);
        }
    }
}

int replica_check_vm_may_start(struct apply *a, struct vm *vm)
{
    struct vm_replica *r = vm->replica;

    if (!vm_may_be_at_site(vm)) {
        return 0;
    }
    if ((a->e->flags & EVF_FORCE) == 0) {
        (void)reject(a, RC_REFUSED,
                     r->taken_over  ? "site '%s' has taken over VM '%s' (H2)"
                     : r->wish != 0 ? "site '%s' is taking over VM '%s' (H1)"
                                    : "site '%s' has not yet reported whether it has taken over VM '%s' (H2)",
                     r->site, vm->name);
        advise(a, "if you are sure that the VM is not running at that site%s: clusterctl vm start --force %s",
               r->taken_over || r->wish == 0 ? "" : " and will not start there", vm->name);
        return RC_REFUSED;
    }
    r->asked = r->wish = 0;
    r->taken_over = r->ran = false;
    return 0;
}

bool vm_waits_for_site(const struct vm *vm, char why[TEXT_SIZE])
{
    const struct vm_replica *r = vm->replica;
    bool failed = r != NULL && r->health == REPLICA_FAILED;

    if (!vm_may_be_at_site(vm)) {
        return false;
    }
    if (r->taken_over) {
        text_format(why, TEXT_SIZE, "site '%s' has taken over the VM (H2)", r->site);
    } else if (r->wish != 0) {
        text_format(why, TEXT_SIZE, "site '%s' is taking over the VM (H1)", r->site);
    } else {
        text_format(why, TEXT_SIZE,
                    "all nodes were down, and site '%s' has not yet reported whether it took over the "
                    "VM%s%.80s (H2); if you are sure that it did not: clusterctl vm start --force %s",
                    r->site, failed ? ": " : "", failed ? r->text : "", vm->name);
    }
    return true;
}
