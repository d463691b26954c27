#include "shell/vm/follow.h"

#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "shell/run/agent_output.h"
#include "shell/vm/images.h"

void follow_records_fini(struct follow *d)
{
    noted_fini(&d->settled);
}

/* Combines a running VM's revision (from the inventory) and the hash of its definition into a nonzero key.
 * The VM need not be compared with its definition again while this key stays the same. */
static uint64_t matched_definition_key(const struct follow *d, const struct vm *vm, uint64_t vm_revision,
                                       struct hash definition_hash)
{
    /* The feature level is included so that VMs are compared again at a higher level, which might record
     * more details. So does the second comparison of a VM that was found running. A pending edit can contain,
     * or conflict with, the changes that are not stored. */
    const bool differs = vm->unstored[0] != '\0' || vm->stuck_live;
    const uint64_t parts[] = {vm_revision, d->local->st->level, vm->found,
                              differs && vm->next != NULL ? vm->next->xml_hash.lo : 0};
    uint64_t key = hash_bytes(definition_hash, parts, sizeof parts).lo;

    return key != 0 ? key : 1;
}

/* Drops the records of VMs that are no longer on this host. */
static void drop_records_of_absent_vms(struct follow *d, const struct listing *list)
{
    for (unsigned i = d->settled.vms; i-- > 0;) {
        if (listing_obs(list, d->settled.vm[i].uuid) == OBS_ABSENT) {
            d->settled.vm[i] = d->settled.vm[--d->settled.vms];
        }
    }
}

static struct run *find_running_comparison(const struct follow *d, const struct vm *vm)
{
    for (struct run *r = d->runs->first; r != NULL; r = r->next) {
        if (r->purpose == RUN_FOLLOW && strcmp(r->job.subject, vm->name) == 0) {
            return r;
        }
    }
    return NULL;
}

bool follow_comparison_is_pending(const struct follow *d, const struct vm *vm)
{
    return noted_get_vm_value(&d->settled, vm->uuid) == 0 || find_running_comparison(d, vm) != NULL;
}

static void start_definition_comparison(struct follow *d, const struct vm *vm, uint64_t vm_revision)
{
    struct run_spec spec = {.agent = "VirtualMachine", .action = "disks", .timeout_ms = AGENT_LOOK_MS};
    struct run *r = run_new(d->runs, RUN_FOLLOW);
    CLEANUP(buf_fini) struct buf images = BUF_INIT;
    struct params param = {0};

    if (r == NULL) {
        return;
    }
    r->rev = vm_revision;
    run_put_xml_comparison_params(r, vm, &spec, &param);
    images_add_check_to_comparison(d->images, r, vm, &spec, &images, &param);
    run_read_only_vm_agent(d->runs, r, vm, &spec, &param);
}

/* VMs with a running job are compared too, because a live migration can take half an hour and its source
 * may crash meanwhile. */
void follow_compare_changed_vms(struct follow *d, const struct listing *list)
{
    drop_records_of_absent_vms(d, list);
    for (unsigned i = 0; i < list->n; i++) {
        const struct vm *vm = list->vm[i].rev != 0 ? state_vm_by_uuid(d->local->st, list->vm[i].uuid) : NULL;
        const struct claim *c = vm != NULL ? vm_claim(vm, d->base->cfg.self) : NULL;

        if (c != NULL && (c->obs == OBS_RUNNING || list->vm[i].obs == OBS_RUNNING) &&
            find_running_comparison(d, vm) == NULL &&
            noted_get_vm_value(&d->settled, vm->uuid) !=
                matched_definition_key(d, vm, list->vm[i].rev, vm->xml_hash)) {
            start_definition_comparison(d, vm, list->vm[i].rev);
        }
    }
}

/* Appends text, decoding %XX escapes. Returns false for an invalid escape or a NUL byte. */
static bool append_percent_decoded(struct buf *b, const char *text, size_t len)
{
    g_autofree char *plain = g_uri_unescape_segment(text, text + len, NULL);

    if (plain != NULL) {
        buf_raw(b, plain, strlen(plain));
    }
    return plain != NULL;
}

/* Moves the collected XML into the event. `reported_size` is the XML's size in bytes as the agent reported
 * it; a different size means truncation and returns RC_CORRUPT. Size 0 leaves the event's text NULL. */
static int move_collected_xml_to_event(struct event *e, struct buf *xml, const char *reported_size)
{
    size_t size = strtoul(reported_size, NULL, 10); /* 0 if the agent printed "as defined" (no change) */
    int rc = xml->len != size ? RC_CORRUPT : 0;

    if (rc == 0 && size > 0) {
        buf_u8(xml, 0);
        rc = xml->failed ? RC_NO_MEMORY : event_set_text(e, (const char *)xml->data);
    }
    buf_reset(xml);
    return rc;
}

/*
 * Parses the agent's output into `definition_event` for the current definition and `pending_edit_event` for a
 * pending edit. An event's text stays NULL if the agent printed no XML for it. Returns RC_NOT_FOUND if the
 * output does not describe the definition.
 */
static int parse_definitions_from_output(const char *output, struct event *definition_event,
                                         struct event *pending_edit_event)
{
    struct buf xml = BUF_INIT;
    struct event *of = definition_event; /* the event that receives the next `key: value` lines */
    const char *line, *value;
    bool told = false;
    size_t len;
    int rc = 0;

    while (rc == 0 && (line = output_next_line(&output, &len)) != NULL) {
        if ((value = line_value_for_key(line, &len, RESULT_xml)) != NULL) {
            rc = append_percent_decoded(&xml, value, len) ? 0 : RC_BAD_INPUT;
        } else if ((value = line_value_for_key(line, &len, RESULT_moved)) != NULL) {
            snprintf(definition_event->why, sizeof definition_event->why, "%.*s", (int)len, value);
            of = definition_event; /* a stop prints a second report if files moved after QEMU exited (D4) */
        } else if ((value = line_value_for_key(line, &len, RESULT_disks)) != NULL) {
            rc = move_collected_xml_to_event(definition_event, &xml, value);
            of = pending_edit_event;
            told = true;
        } else if ((value = line_value_for_key(line, &len, RESULT_next)) != NULL) {
            rc = move_collected_xml_to_event(pending_edit_event, &xml, value);
        } else {
            rc = line_copy_result_to_event(line, len, TO_DEFINITION, of);
        }
    }
    rc = rc == 0 && !told ? (xml.len > 0 ? RC_CORRUPT : RC_NOT_FOUND) : rc;
    buf_fini(&xml);
    return rc;
}

/* Returns true if `e` and the state disagree on why the VM needs a restart or on its changes that are not
 * stored, or if the VM has never been compared with its definition. */
static bool findings_have_changed(const struct vm *vm, const struct event *e)
{
    const char *restart = event_get(e, "restart"), *unstored = event_get(e, "not_stored");

    if (unstored != NULL && strcmp(unstored, vm->unstored) != 0) {
        return true;
    }
    return vm->found || strcmp(restart ? restart : "", vm->restart) != 0 ||
           (event_get_u64(e, "stuck_live", 0) == 1) != vm->stuck_live;
}

/* Returns true if the VM's definition or its pending edit changed while the agent was comparing. */
static bool comparison_is_outdated(const struct run *r, const struct vm *vm)
{
    const struct vm_next *edit = run_get_pending_vm_edit(vm);

    return !hash_eq(r->xml_hash, vm->xml_hash) || (edit != NULL && !hash_eq(r->next_hash, edit->xml_hash));
}

/* Adds the disks, networks, memory and CPUs of a stored definition to the event. */
static int put_resources(struct event *e, const struct vm_next *d)
{
    int rc = event_putf(e, "memory_mib", "%llu", (unsigned long long)d->memory_mib);

    for (unsigned i = 0; i < d->disks && rc == 0; i++) {
        rc = event_put(e, "disk", d->disk[i]);
        if (rc == 0 && (d->shared >> i & 1) != 0) {
            rc = event_put(e, "shared", d->disk[i]);
        }
        if (rc == 0 && (d->reserved >> i & 1) != 0) {
            rc = event_put(e, "reserved", d->disk[i]);
        }
    }
    for (unsigned i = 0; i < d->networks && rc == 0; i++) {
        rc = event_put(e, "network", d->network[i]);
    }
    return rc == 0 ? event_putf(e, "cpus", "%u", d->cpus) : rc;
}

static int put_current_resources(struct event *e, const struct vm *vm)
{
    return put_resources(e, &(struct vm_next){.memory_mib = vm->memory_mib,
                                              .cpus = vm->cpus,
                                              .disks = vm->disks,
                                              .disk = vm->disk,
                                              .shared = vm->shared,
                                              .reserved = vm->reserved,
                                              .networks = vm->networks,
                                              .network = vm->network});
}

/* Fills `e` with the VM's stored definition. This is used when the definition is unchanged, and the event
 * only updates the findings of the comparison. */
static int copy_definition_to_event(struct event *e, const struct vm *vm)
{
    int rc = event_set_text(e, vm->xml);

    return rc == 0 ? put_current_resources(e, vm) : rc;
}

/* Proposes the VM's pending edit (its definition for the next start), updated with the changes found in
 * the running VM. It is proposed before the current definition, so that the edit always has every change
 * that the definition has. */
static int propose_pending_edit(struct follow *d, const struct run *r, const struct vm *vm,
                                struct event *pending_edit_event)
{
    char hash[33];
    int rc;

    hash_hex(r->next_hash, hash);
    pending_edit_event->num = r->xml_hash.hi; /* the hash of the definition that the edit is now based on */
    pending_edit_event->id = r->xml_hash.lo;
    rc = event_put(pending_edit_event, "next", hash);
    return rc == 0 && vm->next != NULL ? propose_event(d->proposals, pending_edit_event, 0) : rc;
}

/* Proposes the VM's changed definition (`definition_event`) and its changed pending edit
 * (`pending_edit_event`), if there are any changes. */
static int propose_definition_changes(struct follow *d, struct run *r, const struct vm *vm,
                                      struct event *definition_event, struct event *pending_edit_event)
{
    const struct hash zero = {0, 0};
    bool news = findings_have_changed(vm, definition_event);
    char hash[33];
    int rc = 0;

    if (definition_event->text != NULL) {
        /* The VM's hash once this is committed. */
        r->xml_hash = hash_bytes(zero, definition_event->text, strlen(definition_event->text));
        news = news || strcmp(definition_event->text, vm->xml) != 0;
    } else if (news) {
        rc = copy_definition_to_event(definition_event, vm);
    }
    if (rc == 0 && pending_edit_event->text != NULL) {
        rc = propose_pending_edit(d, r, vm, pending_edit_event);
    } else if (rc == 0 && event_get(definition_event, "next_is") != NULL) {
        hash_hex(r->next_hash, hash);
        rc = event_put(definition_event, "next", hash);
    }
    return rc == 0 && news ? propose_event(d->proposals, definition_event, 0) : rc;
}

/* The agent lists no resources if only device addresses or the generation ID have changed. A stop may print a
 * full report after such a one. */
static bool has_only_assigned_values(const char *output, const struct event *e)
{
    char value[8];

    return output_find_value(output, RESULT_assigned, value, sizeof value) && e->text != NULL &&
           event_get(e, "disk") == NULL && event_get(e, "memory_mib") == NULL;
}

/* Such a report repeats the disks that the agent was given. So it must not overtake a report of moved disks
 * (S6), or change the definition that a storage migration confirms (D2). A later comparison repeats it. */
static bool assigned_values_must_wait(const struct run *r, const struct vm *vm)
{
    if (r->purpose != RUN_JOB) {
        return vm->job != 0 || comparison_is_outdated(r, vm);
    }
    if (r->job.kind == JOB_CHANGE_DISKS) {
        return false; /* only a revert knows its new generation ID */
    }
    return r->job.kind == JOB_MIRROR || r->job.kind == JOB_SETTLE || (r->job.flags & EVF_FOLLOWS) != 0 ||
           comparison_is_outdated(r, vm);
}

/* Most jobs do not check whether the VM needs a restart. */
static int keep_restart_reason(struct event *e, const struct vm *vm)
{
    int rc;

    if (vm->restart[0] == '\0' || event_get(e, "restart") != NULL) {
        return 0;
    }
    rc = event_put(e, "restart", vm->restart);
    return rc == 0 && vm->stuck_live ? event_put(e, "stuck_live", "1") : rc;
}

/* Returns RC_NOT_FOUND if a comparison must be repeated. */
static int propose_assigned_values(struct follow *d, struct run *r, const struct vm *vm,
                                   struct event *definition_event, struct event *pending_edit_event)
{
    const struct hash given = r->xml_hash;
    int rc;

    if (assigned_values_must_wait(r, vm)) {
        return r->purpose == RUN_FOLLOW ? RC_NOT_FOUND : 0;
    }
    if (!vm_next_counts(vm)) { /* abandoned changes must not come back */
        free(STEAL(pending_edit_event->text));
    }
    rc = put_current_resources(definition_event, vm);
    if (rc == 0 && r->purpose == RUN_JOB) {
        rc = keep_restart_reason(definition_event, vm);
    }
    if (rc == 0 && vm->next != NULL) {
        rc = put_resources(pending_edit_event, vm->next);
    }
    if (rc == 0 && vm->next != NULL) {
        rc = event_put(pending_edit_event, "left", vm->next->left);
    }
    if (rc == 0) {
        rc = event_put(definition_event, "only_assigned", "1");
    }
    if (rc == 0) {
        rc = propose_definition_changes(d, r, vm, definition_event, pending_edit_event);
    }
    r->xml_hash = given; /* what the agent reports about the images is still valid (D10) */
    return rc;
}

static void init_definition_event(const struct follow *d, const struct run *r, const struct vm *vm,
                                  struct event *e)
{
    event_init(e, EV_VM_DISKS);
    e->node = d->base->cfg.self;
    e->index = r->index;
    snprintf(e->subject, sizeof e->subject, "%s", vm->name);
}

/* Most jobs compare only a part of the VM, so only the action `disks` can show that everything is stored. */
static int put_unstored_changes(const struct state *st, const struct run *r, const struct vm *vm,
                                const char *output, struct event *e)
{
    char text[TEXT_SIZE] = "";

    if (st->level < 11) {
        return 0;
    }
    if (output_find_value(output, RESULT_unstored, text, sizeof text) ||
        (r->purpose == RUN_FOLLOW && vm->unstored[0] != '\0')) {
        return event_put(e, "not_stored", text);
    }
    return 0;
}

/* S6: a comparison that is running may have seen the VM before the job changed it, such as between two
 * pivots. Its report would undo the job's if it ended before that one is committed. */
static void outdate_running_comparison(struct follow *d, const struct vm *vm)
{
    struct run *r = find_running_comparison(d, vm);

    if (r != NULL) {
        r->xml_hash = (struct hash){0, 0};
    }
}

int follow_report_definition_changes(struct follow *d, struct run *r, const char *output)
{
    const struct state *st = d->local->st;
    const struct vm *vm =
        r->purpose == RUN_FOLLOW ? state_vm(st, r->job.subject) : state_vm_by_uuid(st, r->uuid);
    struct event e, next;
    int rc;

    if (vm == NULL) {
        return RC_NOT_FOUND;
    }
    init_definition_event(d, r, vm, &e);
    init_definition_event(d, r, vm, &next);
    rc = parse_definitions_from_output(output, &e, &next);
    if (r->purpose != RUN_FOLLOW && e.text != NULL) {
        outdate_running_comparison(d, vm);
    }
    if (rc == 0) {
        rc = put_unstored_changes(st, r, vm, output, &e);
    }
    if (rc == 0 && has_only_assigned_values(output, &e)) {
        rc = propose_assigned_values(d, r, vm, &e, &next);
    } else if (rc == 0) {
        rc = propose_definition_changes(d, r, vm, &e, &next);
    }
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

/* Reports a snapshot problem as a cluster event, or only in this node's log if that is not possible. */
static void report_vm_snapshot_problem(struct follow *d, const struct run *r, const char *text, int len)
{
    char said[TEXT_SIZE];
    struct event e;

    snprintf(said, sizeof said, "%.*s", len, text);
    event_init(&e, EV_VM_SNAPSHOTS);
    e.node = d->base->cfg.self;
    snprintf(e.subject, sizeof e.subject, "%s", r->job.subject);
    if (event_set_text(&e, said) != 0 || propose_event(d->proposals, &e, 0) != 0) {
        base_log(d->base, LOG_L_WARNING, "VM '%s': %s", r->job.subject, said);
    }
    event_fini(&e);
}

/* Handles the agent's messages about the VM's snapshots. Returns false if the agent asks to be run again. */
static bool handle_snapshot_output(struct follow *d, const struct run *r, const char *output)
{
    const char *line, *value;
    bool done = true;
    size_t len;

    while ((line = output_next_line(&output, &len)) != NULL) {
        if ((value = line_value_for_key(line, &len, RESULT_event)) != NULL) {
            report_vm_snapshot_problem(d, r, value, (int)len);
        } else if ((value = line_value_for_key(line, &len, RESULT_note)) != NULL) {
            base_log(d->base, LOG_L_WARNING, "VM '%s': %.*s", r->job.subject, (int)len, value);
        } else if (line_value_for_key(line, &len, RESULT_again) != NULL) {
            done = false;
        }
    }
    return done;
}

/* A storage migration and a move to an external host have block jobs of their own. */
static bool cluster_copies_disks(const struct vm *vm)
{
    return vm->copy != NULL || vm->away != NULL;
}

/* Reports why the VM cannot migrate (its blocker), if that differs from the state. Returns true if the
 * state is already correct. Otherwise returns false, so that the VM is checked again, because the report
 * might be rejected. */
static bool report_migration_blocker(struct follow *d, const struct run *r, const struct vm *vm,
                                     const char *output)
{
    struct event e = {.kind = EV_VM_BLOCKER, .index = r->index};
    char text[TEXT_SIZE] = "", job[DISK_JOB_SIZE] = "";

    (void)output_find_value(output, RESULT_blocker, text, sizeof text);
    if (d->local->st->level >= DISK_JOB_LEVEL && !cluster_copies_disks(vm)) {
        (void)output_find_value(output, RESULT_disk_job, job, sizeof job);
    }
    if (strcmp(text, vm->blocker) == 0 && strcmp(job, vm->disk_job) == 0) {
        return true;
    }
    if (vm->claims != 1) {
        return false;
    }
    if ((job[0] != '\0' && event_put(&e, "disk_job", job) != 0) ||
        propose_event_about_subject(d->proposals, vm->name, &e, text[0] != '\0' ? text : NULL) != 0) {
        base_fail_fatally(d->base, "cannot report the migration blockers of VM '%s' to the cluster",
                          vm->name);
    }
    return false;
}

void follow_on_comparison_done(struct follow *d, struct run *r, const struct run_result *res)
{
    const struct vm *vm = state_vm(d->local->st, r->job.subject);

    bool ended = vm == NULL || (res->started && res->code == 7); /* 7 is OCF_NOT_RUNNING */
    bool done = handle_snapshot_output(d, r, res->output);

    if (!ended && (!res->started || res->timed_out || res->code != 0)) {
        base_log(
            d->base, LOG_L_WARNING,
            "cannot check whether the running VM '%s' still matches the domain XML stored in the cluster: %s",
            vm->name, res->reason);
    } else if (!ended && comparison_is_outdated(r, vm)) {
        start_definition_comparison(d, vm, r->rev);
    } else if (!ended && follow_report_definition_changes(d, r, res->output) == 0 && done &&
               report_migration_blocker(d, r, vm, res->output)) {
        noted_set_vm_value(&d->settled, vm->uuid, matched_definition_key(d, vm, r->rev, r->xml_hash));
    }
    images_on_comparison_done(d->images, r, res);
    run_free(d->runs, r);
}
