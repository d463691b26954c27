/*
 * update.c - the action `update`: applies a pending definition to a running VM, as far as libvirt can do
 * that live.
 */
#include <inttypes.h>
#include <libxml/tree.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/captures.h"
#include "base/files.h"
#include "common/clock.h"
#include "domain/change.h"
#include "domain/size.h"
#include "domain/xml_read.h"
#include "vm/action.h"
#include "vm/balloon.h"
#include "vm/definition.h"
#include "common/net_disk.h"
#include "domain/xml_edit.h"
#include "vm/disk_defaults.h"
#include "vm/hotplug_disk.h"
#include "vm/images.h"
#include "volume/imagelock.h"

#define GONE_MS  100
#define SPARE_MS 3000 /* stop waiting for the guest this long before the action's deadline */

/* The pending definition, and its differences from the current one. */
static struct domain next;
static struct domain_changes changes;
/* The pending definition with only the disks to attach, completed as for a start. */
static struct domain added;

/* Has a file for each hot-unplug that a guest has ignored, so that later changes do not wait for it again. */
#define IGNORED_UNPLUGS "/run/clusterd/unplugs"

/* One change that is being applied to the running VM. */
struct live_change {
    virDomainPtr dom;
    const struct domain_change *c;
    char why[200]; /* why the change stays pending; may be empty */
};

/* ---- devices ---- */

/* Returns true if the running VM has the device. With `match_source`, the device's source must match too. If
 * the live XML is unreadable, returns false with `match_source` (before an attach) and true without (before a
 * detach), so that the caller attempts the change. */
static bool vm_has_device(virDomainPtr dom, const xmlNode *device, bool match_source)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};

    return vm_load_live(dom, &live, NULL) == RC_OK ? domain_has_device(&live, device, match_source)
                                                   : !match_source;
}

static bool call_libvirt_with_device_xml(struct live_change *l, const xmlNode *device,
                                         int (*fn)(virDomainPtr, const char *, unsigned))
{
    xmlBuffer *b = xmlBufferCreate();
    bool done = b != NULL && xmlNodeDump(b, device->doc, (xmlNode *)(uintptr_t)device, 0, 0) > 0 &&
                fn(l->dom, (const char *)xmlBufferContent(b), VIR_DOMAIN_AFFECT_LIVE) == 0;

    if (!done) {
        (void)snprintf(l->why, sizeof l->why, "%s", b != NULL ? virt_why() : "out of memory");
    }
    xmlBufferFree(b);
    return done;
}

static bool leave_pending(struct live_change *l, const char *why)
{
    (void)snprintf(l->why, sizeof l->why, "%.*s", (int)sizeof l->why - 1, why);
    return false;
}

/* Returns NULL for a device that is not a disk. */
static const struct domain_disk *disk_of_device(const struct domain *d, const xmlNode *device)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].node == device) {
            return &d->disks[i];
        }
    }
    return NULL;
}

/* Returns the disk's element in `added`, or for another device its own. */
static const xmlNode *element_to_attach(const struct domain_disk *disk, const xmlNode *device)
{
    for (size_t i = 0; disk != NULL && i < added.n_disks; i++) {
        if (added.disks[i].below == 0 && strcmp(added.disks[i].target, disk->target) == 0) {
            return added.disks[i].node;
        }
    }
    return device;
}

/* check_disks_to_attach() has checked the image. QEMU also refuses one that another QEMU has opened since
 * (S8). */
static bool attach_device(struct live_change *l)
{
    const struct domain_disk *disk = disk_of_device(&next, l->c->is);
    struct err e = ERR_INIT;

    if (vm_has_device(l->dom, l->c->is, true)) {
        return true;
    }
    if (hotplug_disk_acquire(l->dom, disk, &e) != RC_OK) {
        return leave_pending(l, e.msg);
    }
    if (!call_libvirt_with_device_xml(l, element_to_attach(disk, l->c->is), virDomainAttachDeviceFlags)) {
        hotplug_disk_release(l->dom, disk);
        return false;
    }
    return true;
}

/* Hot-unplugs a device and waits for it to disappear. The guest must cooperate, which may take long or
 * never happen. */
static bool detach_device(struct live_change *l)
{
    bool there = vm_has_device(l->dom, l->c->was, false);
    char marker[PATH_MAX];

    (void)snprintf(marker, sizeof marker, IGNORED_UNPLUGS "/%s.%u %s", vm.uuid, virDomainGetID(l->dom),
                   l->c->text);
    if (there && !call_libvirt_with_device_xml(l, l->c->was, virDomainDetachDeviceFlags)) {
        return false;
    }
    while (there && ocf_left_ms() > SPARE_MS && !bounded_cancelled()) {
        there = vm_has_device(l->dom, l->c->was, false);
        if (access(marker, F_OK) == 0) {
            break;
        }
        ocf_sleep_ms(there ? GONE_MS : 0);
    }
    if (there) {
        (void)files_mkdirs(IGNORED_UNPLUGS, 0700, NULL);
        (void)files_replace(marker, "", 0, 0600, NULL);
        return leave_pending(l, "the guest OS did not complete the hot-unplug of the device");
    }
    (void)unlink(marker);
    hotplug_disk_release(l->dom, disk_of_device(&vm.domain, l->c->was));
    return true;
}

static bool apply_live_device_change(struct live_change *l)
{
    if (l->c->is == NULL) {
        return detach_device(l);
    }
    if (l->c->was == NULL) {
        return attach_device(l);
    }
    /* A disk's image is never replaced live, because a running guest cannot handle that. */
    return l->c->part != CHANGE_DISK && call_libvirt_with_device_xml(l, l->c->is, virDomainUpdateDeviceFlags);
}

/* The children of <iotune> have the names of libvirt's parameters. This adds those that `except` lacks. */
static bool add_limit_params(const xmlNode *limits, const xmlNode *except, bool as_zero,
                             virTypedParameterPtr *params, int *n, int *capacity)
{
    for (xmlNode *limit = xmlFirstElementChild((xmlNode *)(uintptr_t)limits); limit != NULL;
         limit = xmlNextElementSibling(limit)) {
        const char *name = (const char *)limit->name;
        AUTO_XML_TEXT xmlChar *value = xmlNodeGetContent(limit);
        const int type = strcmp(name, "group_name") == 0 ? VIR_TYPED_PARAM_STRING : VIR_TYPED_PARAM_ULLONG;

        if (xml_child(except, name, true) != NULL || (as_zero && type == VIR_TYPED_PARAM_STRING)) {
            continue;
        }
        if (virTypedParamsAddFromString(params, n, capacity, name, type,
                                        as_zero ? "0" : (const char *)value) < 0) {
            return false;
        }
    }
    return true;
}

static bool change_disk_limits(struct live_change *l)
{
    const xmlNode *was = xml_child(l->c->was, "iotune", true), *is = xml_child(l->c->is, "iotune", true);
    AUTO_XML_TEXT xmlChar *target = xml_value_at_path(l->c->is, "target@dev");
    virTypedParameterPtr params = NULL;
    int n = 0, capacity = 0;
    bool done = add_limit_params(was, is, true, &params, &n, &capacity) &&
                add_limit_params(is, NULL, false, &params, &n, &capacity) &&
                virDomainSetBlockIoTune(l->dom, (const char *)target, params, n, VIR_DOMAIN_AFFECT_LIVE) == 0;

    if (!done) {
        (void)leave_pending(l, virt_why());
    }
    virTypedParamsFree(params, n);
    return done;
}

/* ---- the disks to attach ---- */

static bool is_to_be_attached(virDomainPtr dom, const xmlNode *device)
{
    for (unsigned i = 0; i < changes.n; i++) {
        if (changes.v[i].is == device && changes.v[i].was == NULL) {
            return !vm_has_device(dom, device, true);
        }
    }
    return false;
}

static int collect_disks_to_attach(virDomainPtr dom, struct err *e)
{
    int rc = domain_parse(next.xml, strlen(next.xml), "the VM's pending definition", &added, e);

    if (rc != RC_OK) {
        return rc;
    }
    for (size_t i = 0; i < next.n_disks; i++) { /* both lists have the same order */
        if (next.disks[i].below == 0 && !is_to_be_attached(dom, next.disks[i].node)) {
            xml_remove_element(added.disks[i].node);
        }
    }
    if (domain_renew(&added) != RC_OK || disk_defaults_apply(&added) != RC_OK) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    return RC_OK;
}

/* The VM itself may still hold an image that this change moves to another drive. */
static bool is_locked_by_another_process(const struct domain_disk *disk)
{
    for (size_t i = 0; i < vm.domain.n_disks; i++) {
        if (strcmp(vm.domain.disks[i].source, disk->source) == 0) {
            return false;
        }
    }
    return disk->writable && !disk->shareable && !disk_is_device_or_network(disk->source) &&
           (imagelock_is_written(disk->source) == 1 || imagelock_is_used(disk->source) == 1);
}

/* Applies the checks of a start (D18), before anything is changed. */
static int check_disks_to_attach(void)
{
    for (size_t i = 0; i < added.n_disks; i++) {
        if (is_locked_by_another_process(&added.disks[i])) {
            return ocf_fail(OCF_ERR_GENERIC, "image '%s' is locked by another process, such as qemu-nbd (S8)",
                            added.disks[i].source);
        }
    }
    return added.n_disks > 0 ? images_check_before_hotplug(&added) : OCF_SUCCESS;
}

/* ---- the disks to detach ---- */

static bool detaches_disk(void)
{
    for (unsigned i = 0; i < changes.n; i++) {
        if (changes.v[i].part == CHANGE_DISK && changes.v[i].is == NULL) {
            return true;
        }
    }
    return false;
}

/* QEMU would keep an unplugged disk open for a capture, which then fails. A backup or replication continues
 * once *block is closed. */
static int end_captures(struct action *a, int *block)
{
    if (captures_is_clone_running(vm.uuid)) {
        return ocf_fail(OCF_ERR_GENERIC, "a clone is reading the VM's disks; try again when it has finished");
    }
    *block = captures_block(a->dom, vm.uuid, MIN(CAPTURE_WAIT_MS, ocf_left_ms() / 2), &a->error);
    return *block < 0 ? ocf_fail_err(OCF_ERR_GENERIC, &a->error) : OCF_SUCCESS;
}

/* ---- applying all changes ---- */

static bool change_memory(struct live_change *l, uint64_t mib)
{
    struct err e = ERR_INIT;

    if (ocf_bool("keep_memory")) {
        (void)snprintf(l->why, sizeof l->why,
                       "losing more than half can crash the guest, so confirm it: clusterctl --yes vm set "
                       "%.64s memory=%" PRIu64 "M",
                       vm.name, mib);
        return false;
    }
    return balloon_resize(l->dom, domain_get_memory_and_vcpus(&vm.domain).current_mib, mib,
                          monotonic_ms() + ocf_left_ms() - SPARE_MS, &e) == RC_OK ||
           leave_pending(l, e.msg);
}

/* Applies one change. Returns false if it must wait for the next start. */
static bool apply_change(struct live_change *l)
{
    struct domain_size size = domain_get_memory_and_vcpus(&next);

    switch (l->c->part) {
    case CHANGE_MEMORY:
        return change_memory(l, size.current_mib);
    case CHANGE_CPUS:
        return virDomainSetVcpusFlags(l->dom, size.current_cpus, VIR_DOMAIN_AFFECT_LIVE) == 0 ||
               leave_pending(l, virt_why());
    case CHANGE_DISK_LIMITS:
        return change_disk_limits(l);
    case CHANGE_SCSI_CONTROLLER:
    case CHANGE_DISK:
    case CHANGE_MEDIUM:
    case CHANGE_CARD:
        return apply_live_device_change(l);
    case CHANGE_MEMORY_MAX:
    case CHANGE_CPUS_MAX:
    case CHANGE_REST:
        break;
    }
    return false;
}

/* Removals free target names and slots for new devices, and a disk needs its controller. The balloon may use
 * up all remaining time. */
enum phase { PHASE_REMOVALS, PHASE_CONTROLLERS, PHASE_OTHERS, PHASE_MEMORY, PHASES };

static enum phase phase_of(const struct domain_change *c)
{
    if (c->was != NULL && c->is == NULL) {
        return PHASE_REMOVALS;
    }
    if (c->part == CHANGE_MEMORY) {
        return PHASE_MEMORY;
    }
    return c->part == CHANGE_SCSI_CONTROLLER ? PHASE_CONTROLLERS : PHASE_OTHERS;
}

static int run_live_update_action(struct action *a)
{
    struct change_list left = {.more = 0};
    AUTO_CLOSE int block = -1;
    bool any_applied = false;

    if (collect_disks_to_attach(a->dom, &a->error) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &a->error);
    }
    if (check_disks_to_attach() != OCF_SUCCESS ||
        (detaches_disk() && end_captures(a, &block) != OCF_SUCCESS)) {
        ocf_say("refused: yes");
        return OCF_ERR_GENERIC;
    }
    for (enum phase phase = PHASE_REMOVALS; phase < PHASES; phase++) {
        for (unsigned i = 0; i < changes.n; i++) {
            struct live_change l = {.dom = a->dom, .c = &changes.v[i]};

            if (phase_of(l.c) != phase) {
                continue;
            }
            if (apply_change(&l)) {
                ocf_say("now: %s", l.c->text);
                any_applied = true;
            } else {
                change_list_add(&left, l.c->text, l.why);
            }
        }
    }
    vm_take_images(a->dom); /* for the new disks */
    change_list_append_omitted_count(&left, changes.more);
    if (*left.text && any_applied) { /* D16: a fallback must keep the changes that were applied */
        vm_report_final_changes(a->dom);
    }
    if (*left.text) {
        ocf_say("left: %s", left.text);
    } else {
        vm_report_assigned_values(a->dom, true);
    }
    ocf_say("state: %s", virt_state_word(virt_state(a->dom)));
    return OCF_SUCCESS;
}

static int read_pending_definition(struct action *a)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    struct err *e = &a->error;
    int rc = files_read(ocf_get("next"), DOMAIN_XML_MAX, &b, e);

    rc =
        rc != RC_OK ? rc : domain_parse((const char *)b.data, b.len, "the VM's pending definition", &next, e);
    if (rc == RC_OK && strcmp(next.uuid, vm.uuid) != 0) {
        rc = err_set(e, RC_REFUSED,
                     "the new domain XML that is waiting to be applied has the UUID of a different VM");
    }
    /* Hot-plugged disks must obey the same rules as disks at a start (C4, S8). */
    next.may_share = ocf_bool("shared_disks");
    rc = rc != RC_OK ? rc : domain_safe(&next, e);
    if (rc == RC_OK) {
        domain_list_changes(&vm.domain, &next, &changes);
    }
    return rc;
}

const struct action_row action_update = {
    .name = "update",
    .timeout_s = 30,
    .description =
        "updates a running VM from its old domain XML ('config') to its new one ('next'). Can "
        "change disks, their I/O limits, media and network interfaces, and also memory and vCPUs up to their "
        "maximum. Reports the changes that must wait for the next cold start.",
    .needs = NEEDS_DEFINITION | NEEDS_LOCK | NEEDS_RUNNING,
    .params = {"next"},
    .prepare = read_pending_definition,
    .run = run_live_update_action,
};
