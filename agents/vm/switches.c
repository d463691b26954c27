#include "vm/switches.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/hash.h"
#include "common/libvirt_status.h"
#include "domain/snapshot.h"
#include "domain/xml_read.h"
#include "vm/action.h"
#include "vm/image_marks.h"
#include "vm/left_images.h"
#include "vm/unmarked.h"

#define LOCK_WAIT_MS 5000
#define CHILDREN_MAX 32

/* What libvirt says of a VM at one moment. */
struct sample {
    const char *name;
    struct domain now;
    bool runs;
    bool in_own_switch;
};

static const char *state_path(const char *name, const char *suffix, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, SWITCHES_DIR "/%s%s", name, suffix);
    return out;
}

static bool has_state(const char *name, const char *suffix)
{
    char path[PATH_MAX];

    return access(state_path(name, suffix, path), F_OK) == 0;
}

static int write_state(const char *name, const char *suffix, const char *text, struct err *e)
{
    char path[PATH_MAX];

    return files_replace(state_path(name, suffix, path), text, strlen(text), 0600, e);
}

static void remove_state(const char *name, const char *suffix)
{
    char path[PATH_MAX];

    (void)unlink(state_path(name, suffix, path));
}

/* ---- storage migrations ---- */

void switches_begin_own(virDomainPtr dom)
{
    (void)write_state(virDomainGetName(dom), ".own", "", NULL);
}

/* Takes no lock, because the guest is waiting. After a failure, the old images are marked when it runs. */
void switches_end_own(virDomainPtr dom)
{
    const char *name = virDomainGetName(dom);
    AUTO_FREE char *xml = has_state(name, ".own") ? virDomainGetXMLDesc(dom, 0) : NULL;

    if (xml != NULL) {
        (void)write_state(name, ".xml", xml, NULL);
    }
    remove_state(name, ".own");
}

/* ---- one VM ---- */

/* Leaves `last` empty if this VM has not been seen yet. */
static void load_last_xml(const struct sample *s, struct domain *last)
{
    CLEANUP(buf_fini) struct buf xml = BUF_INIT;
    char path[PATH_MAX];

    if (files_read(state_path(s->name, ".xml", path), DOMAIN_XML_MAX, &xml, NULL) == RC_OK &&
        domain_load((const char *)xml.data, xml.len, path, last, NULL) == RC_OK &&
        strcmp(last->uuid, s->now.uuid) != 0) {
        domain_fini(last);
    }
}

/* Returns the disk that has taken the place of `old`, or NULL if the VM still uses `old` or has detached it.
 */
static const struct domain_disk *find_successor(const struct sample *s, const struct domain_disk *old)
{
    const struct domain_disk *successor = domain_disk(&s->now, old->target);

    if (!disk_is_writable_image(old) || successor == NULL || !disk_is_writable_image(successor)) {
        return NULL;
    }
    for (size_t i = 0; i < s->now.n_disks; i++) {
        if (disk_is_writable_image(&s->now.disks[i]) &&
            left_image_is_same(old->source, s->now.disks[i].source)) {
            return NULL;
        }
    }
    return successor;
}

/* Stores the sample's XML for the next comparison, with the `unmarked` disks added. */
static int store_last_xml(struct sample *s, const struct domain_disk *const *unmarked, size_t n,
                          struct err *e)
{
    xmlNode *devices = xml_child(xmlDocGetRootElement(s->now.tree), "devices", false);

    for (size_t i = 0; i < n; i++) {
        if (xmlAddChild(devices, xmlDocCopyNode(unmarked[i]->node, s->now.tree, 1)) == NULL) {
            return err_set(e, RC_NO_MEMORY, "out of memory");
        }
    }
    if (domain_renew(&s->now) != RC_OK) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    return write_state(s->name, ".xml", s->now.xml, e);
}

static int mark_left_image(const struct sample *s, const struct domain_disk *old,
                           const struct domain_disk *successor, struct err *e)
{
    /* Only a comparison of the images can tell whether the guest has run since the switch (D2). */
    if (s->in_own_switch && image_mark_exists(old->source, MARK_MOVED)) {
        return RC_OK;
    }
    if (left_image_mark(s->now.uuid, old, successor, e) != RC_OK) {
        err_wrap(e, "cannot record that disk %s has left '%s'", old->target, old->source);
        return e->rc;
    }
    return RC_OK;
}

/* D19. Marks before it unmarks, so that an interruption bars both images and not neither. */
static int compare_with_last_xml(struct sample *s, struct err *e)
{
    CLEANUP(domain_fini) struct domain last = {.tree = NULL};
    const struct domain_disk *unmarked[DOMAIN_DISKS_MAX];
    bool has_switched = false;
    size_t n = 0;
    int rc = RC_OK;

    load_last_xml(s, &last);
    for (size_t i = 0; i < last.n_disks && n < DOMAIN_DISKS_MAX; i++) {
        const struct domain_disk *successor = find_successor(s, &last.disks[i]);

        has_switched = has_switched || successor != NULL;
        if (successor != NULL && mark_left_image(s, &last.disks[i], successor, e) != RC_OK) {
            unmarked[n++] = &last.disks[i];
            rc = e->rc == RC_NOT_FOUND ? rc : e->rc; /* without a place for the marker, a retry is useless */
        }
    }
    if (unmarked_store(&s->now, unmarked, n, e) != RC_OK) {
        rc = e->rc;
    }
    /* A VM that runs without a switch may have been started from a left image with virsh. */
    if ((has_switched || s->runs) && left_images_unmark(&s->now, e) != RC_OK) {
        rc = e->rc;
    }
    return store_last_xml(s, unmarked, n, e) != RC_OK ? e->rc : rc;
}

/* ---- a VM that has stopped ---- */

static int compare_stopped_vm(struct err *e)
{
    struct sample s = {.name = vm.name};
    int lock, rc;

    if (vm_definition(&s.now, e) != RC_OK) {
        return e->rc;
    }
    (void)snprintf(vm.name, sizeof vm.name, "%s", s.now.name);
    lock =
        lock_take(SWITCHES_DIR, s.name, LOCK_WAIT_MS, NULL); /* optional, because this is the last chance */
    s.in_own_switch = has_state(s.name, ".own");
    rc = compare_with_last_xml(&s, e);
    cleanup_close(&lock);
    domain_fini(&s.now);
    return rc;
}

/* ---- the running VMs ---- */

static void checksum_disks(const char *status, char out[33])
{
    hash_hex((struct hash){libvirt_status_hash_disks(status), libvirt_status_says_running(status)}, out);
}

static bool has_unseen_disks(const char *name)
{
    CLEANUP(buf_fini) struct buf status = BUF_INIT;
    CLEANUP(buf_fini) struct buf seen = BUF_INIT;
    char path[PATH_MAX], checksum[33];

    checksum_disks(virt_read_status_file(name, &status), checksum);
    return files_read(state_path(name, ".seen", path), sizeof checksum, &seen, NULL) != RC_OK ||
           seen.len == 0 || strcmp((const char *)seen.data, checksum) != 0;
}

/* The status file is read under the lock, so that an older sample never follows a newer one. */
static int compare_running_vm(struct sample *s, struct err *e)
{
    CLEANUP(buf_fini) struct buf file = BUF_INIT;
    AUTO_CLOSE int lock = lock_take(SWITCHES_DIR, s->name, LOCK_WAIT_MS, e);
    bool was_in_own_switch = has_state(s->name, ".own");
    const char *status = virt_read_status_file(s->name, &file);
    const char *xml = strstr(status, "<domain "), *end = strstr(status, "</domstatus>");
    char checksum[33];

    if (lock < 0) {
        return lock;
    }
    s->runs = libvirt_status_says_running(status);
    if (xml == NULL || end == NULL || end < xml) { /* the VM has stopped */
        return RC_OK;
    }
    if (!s->runs && (was_in_own_switch || has_state(s->name, ".own"))) {
        return RC_OK;
    }
    if (was_in_own_switch) { /* someone has resumed the guest */
        remove_state(s->name, ".own");
    }
    remove_state(s->name, ".seen");
    if (domain_load(xml, (size_t)(end - xml), "libvirt's status file", &s->now, e) != RC_OK ||
        compare_with_last_xml(s, e) != RC_OK) {
        return e->rc;
    }
    checksum_disks(status, checksum);
    return write_state(s->name, ".seen", checksum, e);
}

static int compare_running_vm_in_child(void)
{
    struct sample s = {.name = vm.name};
    struct err e = ERR_INIT;
    int rc = compare_running_vm(&s, &e);

    if (rc != RC_OK) {
        printf("VM '%s': %s\n", vm.name, e.msg);
    }
    domain_fini(&s.now);
    return rc == RC_OK ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

/* Sets vm.name to the next VM whose disks may have changed. */
static bool find_next_changed_vm(DIR *status_files)
{
    const struct dirent *entry;

    while ((entry = readdir(status_files)) != NULL) {
        const char *suffix = strrchr(entry->d_name, '.');

        if (suffix == NULL || strcmp(suffix, ".xml") != 0) {
            continue;
        }
        (void)snprintf(vm.name, sizeof vm.name, "%.*s", (int)(suffix - entry->d_name), entry->d_name);
        if (has_unseen_disks(vm.name)) {
            return true;
        }
    }
    return false;
}

/* Each VM has a child, so that the hung storage of one does not delay the markers of the others. */
static int compare_running_vms(struct err *e)
{
    AUTO_CLOSEDIR DIR *status_files = opendir(ocf_get("libvirt_run_dir"));
    CLEANUP(buf_fini) struct buf errors = BUF_INIT;
    struct bounded_child children[CHILDREN_MAX];
    bool is_complete = true;
    size_t n = CHILDREN_MAX;

    while (status_files != NULL && n == CHILDREN_MAX) {
        for (n = 0; n < CHILDREN_MAX && find_next_changed_vm(status_files);) {
            bool has_begun = bounded_begin(&children[n], compare_running_vm_in_child, ocf_left_ms() / 2);

            is_complete = is_complete && has_begun;
            n += has_begun;
        }
        for (size_t i = 0; i < n; i++) {
            is_complete = bounded_end(&children[i], &errors) == OCF_SUCCESS && is_complete;
        }
    }
    if (is_complete) {
        return RC_OK;
    }
    buf_u8(&errors, 0);
    if (errors.failed || errors.len == 1) {
        return err_set(e, RC_TIMED_OUT, "the storage of a VM is not responding");
    }
    return err_set(e, RC_IO, "%.*s", (int)strcspn((const char *)errors.data, "\n"),
                   (const char *)errors.data);
}

/* ---- the action ---- */

static int run_switches(struct action *a)
{
    return *ocf_get("config") != '\0' ? compare_stopped_vm(&a->error) : compare_running_vms(&a->error);
}

const struct action_row action_switches = {
    .name = "switches",
    .timeout_s = 20,
    .description =
        "marks the disk images that the VMs on this host have left, as by an external snapshot, so "
        "that they do not start from them. With parameter 'config', does so for a VM that has just "
        "stopped with that domain XML.",
    .hangs = "the storage of a VM",
    .run = run_switches,
};
