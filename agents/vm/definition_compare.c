/*
 * definition_compare.c - the action `disks`: compares a running VM with its definition, and prints an
 * updated definition if they differ.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/files.h"
#include "domain/admit.h"
#include "domain/generation_id.h"
#include "domain/restart.h"
#include "domain/xml_read.h"
#include "vm/action.h"
#include "vm/images.h"
#include "vm/blockers.h"
#include "vm/definition.h"
#include "vm/definition_verdict.h"
#include "vm/firmware.h"
#include "vm/snapshots.h"

/* ---- the memory balloon ---- */

/* The domain being compared, or NULL if only its XML is available. */
static virDomainPtr compared;
static bool has_printed_update;

#define FULL_S   300 /* seconds that a newly started guest gets to load its balloon driver */
#define PAUSE_MS 150

static uint64_t read_balloon_size_kib(void)
{
    return virt_memory_stat(compared, VIR_DOMAIN_MEMORY_STAT_ACTUAL_BALLOON);
}

/* Returns true if a recently started guest has all its memory, which suggests that its balloon driver is
 * not loaded yet. */
static bool balloon_driver_might_be_missing(uint64_t balloon_kib)
{
    struct qemu q;

    return balloon_kib >= virDomainGetMaxMemory(compared) && qemu_get(vm.uuid, &q) > 0 &&
           time(NULL) < qemu_began(q.pid) + FULL_S;
}

/* Returns the balloon's size, or 0 if it is unknown or still changing. libvirt rewrites the VM's status
 * file when the balloon settles, which triggers another comparison. */
static uint64_t settled_balloon_size_kib(void)
{
    uint64_t now = compared != NULL ? read_balloon_size_kib() : 0; /* NULL: the VM might have stopped */

    if (now == 0 || balloon_driver_might_be_missing(now)) {
        return 0;
    }
    ocf_sleep_ms(PAUSE_MS);
    return read_balloon_size_kib() == now ? now : 0;
}

/* ---- the comparison ---- */

#define UNSTORED_SIZE 380 /* the cluster stores this many bytes */
#define CHANGES_SHOWN 160

/* Prints why the VM needs a restart to match definition d, and whether live migration is blocked until
 * then. `host_local_devices` lists the host-local devices that the running VM has but d lacks. */
static int report_restart_reasons(const struct domain *d, const char *live_xml,
                                  const struct buf *host_local_devices, struct err *e)
{
    static const char given[] = "the running VM uses host-local resources that are not in its definition: ";
    static const char firmware[] = "the VM's UEFI variables or TPM state exist only on its host; they move "
                                   "to the VM's volume when the VM stops";
    bool stuck = host_local_devices->len > 0;
    CLEANUP(domain_fini) struct domain now = {.n_disks = 0};
    CLEANUP(buf_fini) struct buf why = BUF_INIT;
    int rc = domain_load(live_xml, strlen(live_xml), "the running domain's XML", &now, e);

    if (host_local_devices->len > 0) {
        buf_raw(&why, given, sizeof given - 1);
        buf_raw(&why, host_local_devices->data, host_local_devices->len);
    }
    if (rc == RC_OK) {
        stuck = domain_needs_restart(d, &now, &why) || stuck;
    }
    if (rc == RC_OK && firmware_is_host_local(d)) {
        buf_raw(&why, "; ", why.len > 0 ? 2 : 0);
        buf_raw(&why, firmware, sizeof firmware - 1);
    }
    if (rc == RC_OK && why.len > 0) {
        ocf_say("restart: %.*s", (int)why.len, (const char *)why.data);
    }
    if (rc == RC_OK && stuck) {
        ocf_say("stuck_live: 1");
    }
    return rc;
}

enum comparison {
    COMPARE_PLAIN,
    /* The guest is running on the temporary overlay of a storage migration (SWITCH_SUFFIX), and so might have
     * written to it. */
    COMPARE_ON_TEMP_OVERLAY,
    COMPARE_FOR_REVERT /* the XML has a new generation ID */
};

/* The running VM's migratable XML, as last read. It outlives the domain, because a stop may report again. */
static char *settings_xml;

static int read_settings(virDomainPtr dom, struct err *e)
{
    if (!ocf_bool("whole")) {
        return RC_OK;
    }
    free(settings_xml);
    settings_xml = virDomainGetXMLDesc(dom, VIR_DOMAIN_XML_MIGRATABLE | VIR_DOMAIN_XML_SECURE);
    return settings_xml != NULL ? RC_OK : err_set(e, RC_FAILED, "cannot read the domain XML: %s", virt_why());
}

/* The definitions, with the running VM's changes. */
struct update {
    struct domain d, next;
    char *old_xml, *old_next_xml;
    struct follow f;
};

static void update_fini(struct update *u)
{
    domain_fini(&u->d);
    domain_fini(&u->next);
    free(u->old_xml);
    free(u->old_next_xml);
    follow_fini(&u->f);
}

static int make_update(struct update *u, const char *live_xml, enum comparison kind, struct err *e)
{
    int rc = definition_load(&u->d, &u->next, e);

    if (rc != RC_OK) {
        return rc;
    }
    u->f = (struct follow){.settings_xml = settings_xml,
                           .whole = ocf_bool("whole"),
                           .addresses = ocf_bool("store_addresses"),
                           .generation_id = ocf_bool("store_addresses") || kind == COMPARE_FOR_REVERT,
                           .balloon_kib = settled_balloon_size_kib,
                           .same = files_same};
    u->old_xml = strdup(u->d.xml);
    u->old_next_xml = strdup(u->next.tree != NULL ? u->next.xml : "");
    if (u->old_xml == NULL || u->old_next_xml == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    return domain_update_from_live(&u->d, u->next.tree != NULL ? &u->next : NULL, live_xml, &u->f, e);
}

/* An error that the old XML has too may be this host's, or a limit of the check. */
static bool libvirt_objects_to_change(const char *old_xml, const char *xml, struct err *why)
{
    struct definition_verdict now, old;

    if (strcmp(old_xml, xml) == 0) {
        return false;
    }
    now = definition_ask_libvirt(virDomainGetConnect(compared), xml);
    if (now.message[0] == '\0') {
        return false;
    }
    old = definition_ask_libvirt(virDomainGetConnect(compared), old_xml);
    if (old.message[0] != '\0' && (!now.invalid || strcmp(old.message, now.message) == 0)) {
        return false;
    }
    (void)err_set(why, RC_REFUSED, "the VM could not start: %s", now.message);
    return true;
}

static bool exceeds_cluster_limits(const struct domain *d, const char *old_xml, struct err *why)
{
    size_t disks = 0, networks = 0;

    for (size_t i = 0; i < d->n_disks; i++) {
        disks += d->disks[i].below == 0 && d->disks[i].source[0] != '\0';
    }
    for (size_t i = 0; i < d->n_devices; i++) {
        networks += strcmp(d->devices[i].type, "network") == 0 || strcmp(d->devices[i].type, "bridge") == 0;
    }
    if (disks > ADMIT_DISKS_MAX || networks > ADMIT_NETWORKS_MAX) {
        (void)err_set(why, RC_REFUSED, "a VM can have at most %d disks and %d network cards", ADMIT_DISKS_MAX,
                      ADMIT_NETWORKS_MAX);
    } else if (strlen(d->xml) > ADMIT_XML_MAX && strlen(d->xml) > strlen(old_xml)) {
        (void)err_set(why, RC_REFUSED, "the definition would be larger than %d KiB", ADMIT_XML_MAX / 1024);
    }
    return why->rc != RC_OK;
}

/* A job that has only the XML reports the cluster's own move of the files, which must be stored (D2). */
static bool can_store(const struct update *u, struct err *why)
{
    if (compared == NULL || u->f.changed.len == 0 || u->f.only_assigned) {
        return true;
    }
    if (libvirt_objects_to_change(u->old_xml, u->d.xml, why)) {
        return false;
    }
    if (u->f.settings_xml == NULL) {
        return true;
    }
    if (u->next.tree != NULL && libvirt_objects_to_change(u->old_next_xml, u->next.xml, why)) {
        const struct err cause = *why;

        (void)err_set(why, RC_REFUSED, "with its pending changes, %s", cause.msg);
        return false;
    }
    return !exceeds_cluster_limits(&u->d, u->old_xml, why);
}

static void print_update(const struct update *u)
{
    if (u->f.changed.len == 0) {
        ocf_say("disks: as defined");
        return;
    }
    has_printed_update = true;
    ocf_say("moved: %.*s", (int)u->f.changed.len, (const char *)u->f.changed.data);
    definition_report(&u->d, &u->next, &u->f);
}

/* The cluster stores a text of limited size, so that the list of changes must leave space for the reason. */
static void print_unstored(const struct follow *f, const struct err *why)
{
    char refused[UNSTORED_SIZE] = "", text[UNSTORED_SIZE];

    if (why->rc != RC_OK) {
        (void)snprintf(refused, sizeof refused, "%.*s%s (%.200s)%s",
                       (int)(f->changed.len < CHANGES_SHOWN ? f->changed.len : CHANGES_SHOWN),
                       (const char *)f->changed.data, f->changed.len > CHANGES_SHOWN ? "..." : "", why->msg,
                       f->unstored.len > 0 ? "; " : "");
    }
    if (snprintf(text, sizeof text, "%s%.*s", refused, (int)f->unstored.len,
                 f->unstored.len > 0 ? (const char *)f->unstored.data : "") > 0) {
        xml_printable(text);
        ocf_say("unstored: %s", text);
    }
}

/* NOLINTBEGIN(clang-analyzer-unix.Malloc): the analyzer overlooks that CLEANUP() frees the update. */

/* The settings were refused, but newer writes exist only in the new images. If those are refused too, the
 * markers beside the old images prevent a start from them (D10). */
static int print_update_of_images(const char *live_xml, enum comparison kind, struct err *e)
{
    CLEANUP(update_fini) struct update u = {.old_xml = NULL};
    struct err why = ERR_INIT;
    int rc;

    free(STEAL(settings_xml));
    rc = make_update(&u, live_xml, kind, e);
    if (rc != RC_OK) {
        return rc;
    }
    if (can_store(&u, &why)) {
        print_update(&u);
    } else if (kind == COMPARE_FOR_REVERT) {
        return err_set(e, RC_REFUSED, "cannot store the changes to the running VM, because %s", why.msg);
    } else {
        ocf_say("disks: as defined");
    }
    return RC_OK;
}

/* Compares the live XML with the definition, and prints the result. `live_xml` is NULL if libvirt failed to
 * return it. */
static int report_live_xml_differences(const char *live_xml, enum comparison kind, struct err *e)
{
    CLEANUP(update_fini) struct update u = {.old_xml = NULL};
    struct err why = ERR_INIT;
    int rc;

    if (live_xml == NULL) {
        return err_set(e, RC_FAILED, "cannot read the domain XML: %s", virt_why());
    }
    rc = make_update(&u, live_xml, kind, e);
    if (rc != RC_OK) {
        return rc;
    }
    if (kind != COMPARE_ON_TEMP_OVERLAY && strstr(live_xml, SWITCH_SUFFIX) != NULL &&
        strstr(u.old_xml, SWITCH_SUFFIX) == NULL) {
        ocf_say("again: the VM is switching to new disk files"); /* nothing was written to the overlay (D2) */
        return RC_OK;
    }
    u.d.host_cache = ocf_bool("host_cache");
    if (u.f.whole && (rc = report_restart_reasons(&u.d, live_xml, &u.f.apart, e)) != RC_OK) {
        return rc;
    }
    if (can_store(&u, &why)) {
        print_update(&u);
    } else {
        rc = print_update_of_images(live_xml, kind, e);
    }
    print_unstored(&u.f, &why);
    return rc;
}
/* NOLINTEND(clang-analyzer-unix.Malloc) */

int vm_report_definition_changes(virDomainPtr dom, struct err *e)
{
    AUTO_FREE char *live = NULL;
    int rc = read_settings(dom, e); /* first, so that the live XML has the backing files of every new disk */
    bool runs;

    if (rc != RC_OK) {
        return rc;
    }
    live = virDomainGetXMLDesc(dom, 0);
    runs = live != NULL && strstr(live, SWITCH_SUFFIX) != NULL && virt_state(dom) == VIRT_RUNNING;
    if (runs) { /* reread the XML: either an operator resumed the VM, or its storage migration just ended */
        free(live);
        live = virDomainGetXMLDesc(dom, 0);
    }
    compared = dom;
    return report_live_xml_differences(live, runs ? COMPARE_ON_TEMP_OVERLAY : COMPARE_PLAIN, e);
}

int vm_report_changes_from_xml(const char *live_xml, struct err *e)
{
    compared = NULL;
    return report_live_xml_differences(live_xml, COMPARE_PLAIN, e);
}

void vm_report_final_changes(virDomainPtr dom)
{
    static bool told;
    struct err e = ERR_INIT;

    if (!told && vm_report_definition_changes(dom, &e) != RC_OK) {
        ocf_say("note: cannot check whether the VM's configuration changed while it was running: %s", e.msg);
    }
    told = true;
}

void vm_report_assigned_values(virDomainPtr dom, bool pending_is_applied)
{
    CLEANUP(follow_fini) struct follow f = {.addresses = true, .generation_id = true};
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    CLEANUP(domain_fini) struct domain next = {.tree = NULL};
    CLEANUP(domain_fini) struct domain live = {.tree = NULL};
    struct err e = ERR_INIT;
    int rc;

    if (!ocf_bool("store_addresses") || definition_load(&d, &next, &e) != RC_OK ||
        vm_load_live(dom, &live, &e) != RC_OK) {
        return;
    }
    if (pending_is_applied && next.tree != NULL) {
        rc = domain_store_assigned_values(&next, NULL, &live, &f, &e);
    } else {
        rc = domain_store_assigned_values(&d, next.tree != NULL ? &next : NULL, &live, &f, &e);
    }
    if (rc == RC_OK && f.changed.len > 0) {
        ocf_say("moved: %.*s", (int)f.changed.len, (const char *)f.changed.data);
        definition_report(&d, &next, &f);
    }
}

int vm_report_new_generation_id(virDomainPtr dom, struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc = dom != NULL ? read_settings(dom, e) : RC_OK;

    if (rc == RC_OK) {
        rc = dom != NULL ? vm_load_live(dom, &d, e) : vm_definition(&d, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    generation_id_renew(d.tree);
    if (domain_renew(&d) != RC_OK) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    compared = dom;
    return report_live_xml_differences(d.xml, COMPARE_FOR_REVERT, e);
}

/* ---- the action ---- */

static int run_compare_definition_action(struct action *a)
{
    int rc;

    if (a->dom == NULL) {
        return OCF_NOT_RUNNING;
    }
    rc = vm_report_definition_changes(a->dom, &a->error) == RC_OK ? OCF_SUCCESS
                                                                  : ocf_fail_err(OCF_ERR_GENERIC, &a->error);
    snapshots_sync_and_report(a->dom);
    vm_report_migration_blocker(a->dom);
    /* The cluster must learn of a change without delay, and would discard a record of the old images. */
    if (rc == OCF_SUCCESS && !has_printed_update) {
        images_record_running_vm();
    }
    return rc;
}

const struct action_row action_disks = {
    .name = "disks",
    .timeout_s = 10,
    .description =
        "reports whether a running VM still matches the domain XML in parameter 'config'. If the VM has "
        "changed (for example by a snapshot or a hot-plugged device), prints the new domain XML. "
        "Otherwise, with image_check=running, also does the work of the action images.",
    .needs = NEEDS_DEFINITION | NEEDS_DOMAIN,
    .hangs = "libvirtd",
    .run = run_compare_definition_action,
};
