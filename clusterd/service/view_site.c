/* view_site.c - builds the JSON documents for other sites and for replicas, and reports their problems. */
#include "service/view_impl.h"

#include <stdio.h>
#include <string.h>

#include "common/shortcomings_json.h"
#include "core/site/site.h"

/* Adds the number of VMs replicated to the site. Also adds the time since which all their replicas have
 * passed a boot test: the oldest of their latest passes. */
static void put_outgoing_replica_summary(const struct view *v, const struct site *site, struct json_object *o)
{
    int64_t proven_ms = INT64_MAX;
    unsigned n = 0;

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm_replica *r = v->s->vm[i]->replica;

        if (r != NULL && strcmp(r->site, site->name) == 0) {
            n++;
            proven_ms = r->proven_ms < proven_ms ? r->proven_ms : proven_ms;
        }
    }
    view_put_int(o, "sent", n);
    view_put_time(o, "sent_proven", n > 0 ? proven_ms : 0);
}

struct json_object *view_site(const struct view *v, const struct site *site)
{
    struct json_object *o = json_object_new_object();
    const struct volume *vol = site_directory_volume(v->s, site);

    view_put_text(o, "name", site->name);
    view_put_text(o, "authority", site->peer); /* a known CA replaces the pairing key */
    view_put_text(o, "addresses", site->addresses);
    view_put_text(o, "volume", site->volume);
    view_put_text(o, "folder", vol != NULL ? vol->path : NULL);
    view_put_int(o, "share", site->share);
    view_put_bool(o, "paired", site->peer[0] != '\0' && site->secret[0] == '\0');
    view_put_fields(v, o, &site_type, site);
    put_outgoing_replica_summary(v, site, o);
    view_put_int(o, "received", site->received);
    view_put_time(o, "received_proven", site->proven_ms);
    return o;
}

struct json_object *view_sites(const struct view *v)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->sites; i++) {
        append_json(list, view_site(v, v->s->site[i]));
    }
    return list;
}

static const char *replica_state_name(const struct vm_replica *r)
{
    return r->taken_over  ? "taken-over"
           : r->wish != 0 ? "leaving"
           : r->paused    ? "paused"
                          : replica_health_name(r->health);
}

struct json_object *view_replica(const struct view *v, const struct vm *vm)
{
    const struct vm_replica *r = vm->replica;
    struct json_object *o;

    if (r == NULL) {
        return NULL;
    }
    o = json_object_new_object();
    view_put_text(o, "vm", vm->name);
    view_put_text(o, "uuid", vm->uuid);
    view_put_text(o, "site", r->site);
    view_put_text(o, "state", replica_state_name(r));
    view_put_text(o, "text", r->taken_over ? NULL : r->text); /* no cycles run after a failover */
    view_put_time(o, "since", r->since_ms);
    view_put_fields(v, o, &replica_type, r);
    view_put_text(o, "disks", r->disks);
    view_put_bool(o, "asked", r->asked != 0);
    shortcomings_put_json(o, r->shortcomings, vm->set.accept_shortcomings, vm->name);
    if (r->new_name_acknowledged) {
        view_put_text(o, "acknowledged_name", r->new_name);
    }
    view_put_bool(o, "planned", r->taken_over && r->wish != 0);
    view_put_text(o, "folder", vm_replication_scratch_dir(v->s, vm, vm_replicating_node(v->s, vm)));
    return o;
}

/* Reports a VM that runs here although it has failed over to the other site (H2). */
static void report_vm_running_at_both_sites(const struct vm *vm, struct problems *problems)
{
    char hint[4 * NAME_SIZE + 160];

    (void)snprintf(hint, sizeof hint,
                   "keep only one copy. To keep the VM here: clusterctl replica remove --force %s; to keep "
                   "the VM at the other site: clusterctl vm stop --force %s; then: clusterctl vm remove %s",
                   vm->name, vm->name, vm->name);
    view_put_problem(problems, PROBLEM_VM_AT_BOTH_SITES, vm->name, hint,
                     "VM '%s' is running here, but has also failed over to site '%s' (split brain)", vm->name,
                     vm->replica->site);
}

static void report_replica_problem(const struct vm *vm, struct problems *problems)
{
    const struct vm_replica *r = vm->replica;
    bool unproven = r->health == REPLICA_UNPROVEN;
    char hint[NAME_SIZE + 40];

    (void)snprintf(hint, sizeof hint, "clusterctl replica show %s", vm->name);
    view_put_problem(problems, unproven ? PROBLEM_REPLICA_TEST_FAILED : PROBLEM_REPLICA_BEHIND, vm->name,
                     hint,
                     unproven ? "the replica of VM '%s' failed its boot test at site '%s': %s"
                              : "the replica of VM '%s' at site '%s' is not up to date: %s",
                     vm->name, r->site, r->text);
}

static void report_site_problems(const struct view *v, struct problems *problems)
{
    for (unsigned i = 0; i < v->s->sites; i++) {
        const struct site *site = v->s->site[i];

        if (site->unproven > 0) {
            view_put_problem(
                problems, PROBLEM_REPLICA_TEST_FAILED, site->name,
                "to list the replicas: clusterctl replica list; to repeat a test: clusterctl replica test VM",
                "%u replica%s from site '%s' failed the boot test: %s", site->unproven,
                site->unproven == 1 ? "" : "s", site->name, site->unproven_text);
        }
    }
}

void view_replica_problems(const struct view *v, struct problems *list)
{
    char hint[NAME_SIZE + 40];

    report_site_problems(v, list);
    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];
        const struct vm_replica *r = vm->replica;

        if (r == NULL) {
            continue;
        }
        if (r->taken_over && vm->claims != 0) {
            report_vm_running_at_both_sites(vm, list);
        } else if (vm_is_failing_over(vm) && r->health == REPLICA_FAILED) {
            (void)snprintf(hint, sizeof hint, "clusterctl explain vm %s", vm->name);
            view_put_problem(list, PROBLEM_SITE_FAILOVER_STUCK, vm->name, hint,
                             "the failover of VM '%s' to site '%s' has not completed: %s (H1)", vm->name,
                             r->site, r->text);
        } else if (!r->taken_over && !r->paused && r->health >= REPLICA_BEHIND) {
            report_replica_problem(vm, list);
        }
    }
}
