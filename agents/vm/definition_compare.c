/*
 * definition_compare.c - the action `disks`: compares a running VM with its definition, and prints an
 * updated definition if they differ.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/files.h"
#include "domain/generation_id.h"
#include "domain/restart.h"
#include "vm/action.h"
#include "vm/blockers.h"
#include "vm/definition.h"
#include "vm/firmware.h"
#include "vm/snapshots.h"

/* ---- the memory balloon ---- */

/* The domain being compared, or NULL if only its XML is available. */
static virDomainPtr compared;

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
    char path[PATH_MAX];
    struct stat st;

    return balloon_kib >= virDomainGetMaxMemory(compared) &&
           snprintf(path, sizeof path, "%s/%s.pid", ocf_get("libvirt_run_dir"), vm.name) < PATH_MAX &&
           stat(path, &st) == 0 && time(NULL) < st.st_mtime + FULL_S;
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

/* Compares the live XML with the definition, and prints the result. `live_xml` is NULL if libvirt failed to
 * return it. */
static int report_live_xml_differences(const char *live_xml, enum comparison kind, struct err *e)
{
    CLEANUP(follow_fini)
    struct follow f = {.whole = ocf_bool("whole"),
                       .addresses = ocf_bool("store_addresses"),
                       .generation_id = ocf_bool("store_addresses") || kind == COMPARE_FOR_REVERT,
                       .balloon_kib = settled_balloon_size_kib,
                       .same = files_same};
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};
    CLEANUP(domain_fini) struct domain next = {.n_disks = 0};
    int rc;

    if (live_xml == NULL) {
        return err_set(e, RC_FAILED, "cannot read the domain XML: %s", virt_why());
    }
    rc = definition_load(&d, &next, e);
    if (rc == RC_OK && kind != COMPARE_ON_TEMP_OVERLAY && strstr(live_xml, SWITCH_SUFFIX) != NULL &&
        strstr(d.xml, SWITCH_SUFFIX) == NULL) {
        ocf_say("again: the VM is switching to new disk files"); /* nothing was written to the overlay (D2) */
        return RC_OK;
    }
    d.host_cache = ocf_bool("host_cache");
    if (rc == RC_OK) {
        rc = domain_update_from_live(&d, next.tree != NULL ? &next : NULL, live_xml, &f, e);
    }
    if (rc == RC_OK && f.whole) {
        rc = report_restart_reasons(&d, live_xml, &f.apart, e);
    }
    if (rc == RC_OK && !f.changed.len) {
        ocf_say("disks: as defined");
    } else if (rc == RC_OK) {
        ocf_say("moved: %.*s", (int)f.changed.len, (const char *)f.changed.data);
        definition_report(&d, &next, &f);
    }
    return rc;
}

int vm_report_definition_changes(virDomainPtr dom, struct err *e)
{
    AUTO_FREE char *live = virDomainGetXMLDesc(dom, 0);
    bool runs = live != NULL && strstr(live, SWITCH_SUFFIX) != NULL && virt_state(dom) == VIRT_RUNNING;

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
    int rc = dom != NULL ? vm_load_live(dom, &d, e) : vm_definition(&d, e);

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
    return rc;
}

const struct action_row action_disks = {
    .name = "disks",
    .timeout_s = 10,
    .description =
        "reports whether a running VM still matches the domain XML in parameter 'config'. If the VM has "
        "changed (for example by a snapshot or a hot-plugged device), prints the new domain XML.",
    .needs = NEEDS_DEFINITION | NEEDS_DOMAIN,
    .hangs = "libvirtd",
    .run = run_compare_definition_action,
};
