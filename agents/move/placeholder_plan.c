/*
 * placeholder_plan.c - on the source: checks that the exclusive volumes can move, and lists the
 * placeholders to create.
 */
#include "common/clock.h"
#include "move/placeholder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/ocf.h"
#include "common/rc.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "domain/encryption.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "vm/reopen.h"
#include "vm/vm.h"
#include "volume/mounts.h"
#include "volume/volume.h"

#define X(text)       ((const xmlChar *)(text))
#define USERS_WAIT_MS 3000 /* wait for the volume's users: the cluster's own checks open files briefly */
#define USERS_POLL_MS 200

static bool disk_is_on_volume(const struct domain_disk *k, const char *volume)
{
    size_t n = strlen(volume);

    return strncmp(k->source, volume, n) == 0 && k->source[n] == '/';
}

/* ---- images ---- */

static const char *disk_image_format(const struct domain_disk *k)
{
    const xmlNode *format = k->below != 0 ? xml_child(k->node, "format", true) : NULL;

    return format != NULL ? placeholder_attribute(format, "type") : image_format(k);
}

/* Checks that the image can have a placeholder, and reads its options; a raw image has only a size. The size
 * must be exact, because an emulated IDE or SCSI disk keeps the placeholder's size. */
static int check_image_and_read_options(const struct domain_disk *k, struct stat *st, struct qcow2 *options,
                                        struct err *e)
{
    bool qcow2 = strcmp(disk_image_format(k), "qcow2") == 0;
    AUTO_CLOSE int fd = open(k->source, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    if (fd < 0 || fstat(fd, st) < 0) {
        return err_set(e, RC_IO, "cannot read image '%s': %s", k->source, strerror(errno));
    }
    if (!S_ISREG(st->st_mode) || (!qcow2 && strcmp(disk_image_format(k), "raw") != 0)) {
        return err_set(e, RC_REFUSED, "image '%s' is neither a raw nor a qcow2 file", k->source);
    }
    *options = (struct qcow2){.size = (uint64_t)st->st_size};
    if (qcow2 && qcow2_read_header(k->source, options, e) != RC_OK) {
        return RC_IO;
    }
    if (encryption_covers_disk(k) || options->encrypted) {
        return err_set(e, RC_REFUSED, "image '%s' is encrypted", k->source);
    }
    if (options->data_file) {
        return err_set(e, RC_REFUSED, "image '%s' has an external data file", k->source);
    }
    return RC_OK;
}

static bool put_number_attribute(xmlNode *n, const char *name, unsigned long long value)
{
    char text[24];

    (void)snprintf(text, sizeof text, "%llu", value);
    return xmlNewProp(n, X(name), X(text)) != NULL;
}

/* Adds an <image> element to `list` that describes the placeholder for disk image k. Returns false if out
 * of memory. */
static bool add_image_element(xmlNode *list, const struct domain_disk *k, const char *volume,
                              const struct qcow2 *options, ino_t inode)
{
    xmlNode *n = xmlNewChild(list, NULL, X("image"), NULL);

    if (n == NULL || xmlNewProp(n, X("path"), X(k->source)) == NULL ||
        xmlNewProp(n, X("volume"), X(volume)) == NULL ||
        xmlNewProp(n, X("format"), X(disk_image_format(k))) == NULL) {
        return false;
    }
    if (options->cluster_bits != 0 &&
        (!put_number_attribute(n, "cluster_bits", options->cluster_bits) ||
         xmlNewProp(n, X("extended_l2"), X(options->extended_l2 ? "yes" : "")) == NULL)) {
        return false;
    }
    return put_number_attribute(n, "bytes", options->size) && put_number_attribute(n, "inode", inode) &&
           xmlNewProp(n, X("writable"), X(k->writable ? "yes" : "")) != NULL;
}

/* Checks that each of the domain's images on the volume can have a placeholder and is the file that QEMU
 * has open. Adds an <image> element for each to `list`, unless that is NULL. */
static int check_and_list_volume_images(const struct domain *d, const char *volume, pid_t qemu, xmlNode *list,
                                        struct err *e)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];
        struct qcow2 options = {0};
        struct stat st = {0};

        if (!disk_is_on_volume(k, volume)) {
            continue;
        }
        if (check_image_and_read_options(k, &st, &options, e) != RC_OK) {
            return RC_REFUSED;
        }
        if (qemu_has_open(qemu, &st) != 1 && qemu_find(d->uuid) == qemu) {
            return err_set(e, RC_REFUSED, "image '%s' was replaced while VM '%s' was running", k->source,
                           d->name);
        }
        if (list != NULL && !add_image_element(list, k, volume, &options, st.st_ino)) {
            return err_set(e, RC_NO_MEMORY, "out of memory");
        }
    }
    return RC_OK;
}

/* ---- processes that use the volume ---- */

static bool is_file_a_domain_disk(const struct domain *d, const char *volume, const struct stat *file)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        struct stat st;

        if (disk_is_on_volume(&d->disks[i], volume) && stat(d->disks[i].source, &st) == 0 &&
            st.st_ino == file->st_ino) {
            return true;
        }
    }
    return false;
}

/* Finds a file on the volume that QEMU has open and that is not a disk of d. If d is NULL, any open file
 * counts. */
static bool find_open_non_disk_file(pid_t qemu, const char *volume, const struct domain *d,
                                    char out[PATH_MAX])
{
    AUTO_CLOSEDIR DIR *dir = NULL;
    const struct dirent *de;
    char real[PATH_MAX];
    struct stat st;

    mounts_resolve(volume, real, sizeof real);
    (void)snprintf(out, PATH_MAX, "/proc/%d/fd", (int)qemu);
    dir = opendir(out);
    while (dir != NULL && (de = readdir(dir)) != NULL) {
        ssize_t n = readlinkat(dirfd(dir), de->d_name, out, PATH_MAX - 1);

        out[n > 0 ? n : 0] = '\0';
        if (strncmp(out, real, strlen(real)) == 0 && out[strlen(real)] == '/' &&
            (d == NULL ||
             (fstatat(dirfd(dir), de->d_name, &st, 0) == 0 && !is_file_a_domain_disk(d, volume, &st)))) {
            return true;
        }
    }
    return false;
}

/* If the VM of process q has files open on the volume, checks that it can migrate with the volume too.
 * Otherwise the VMs that have already reached the target would keep waiting for the volume. */
static int check_vm_using_volume_can_migrate(virConnectPtr conn, const struct qemu *q, const char *volume,
                                             struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};
    AUTO_DOMAIN virDomainPtr dom = NULL;
    char file[PATH_MAX];

    if (!find_open_non_disk_file(q->pid, volume, NULL, file)) {
        return RC_OK;
    }
    if (virt_find(conn, q->uuid, &dom) <= 0 || vm_parse_live(dom, &d, NULL) != RC_OK ||
        !virt_is_marked(dom)) {
        if (qemu_find(q->uuid) == 0) {
            return RC_OK; /* the VM's QEMU has just exited */
        }
        (void)err_set(e, RC_BUSY, "VM '%s' uses '%.200s', and is not managed by the cluster", q->name, file);
        err_hint(e, "stop that VM, then retry; quick migration kills it");
        return RC_BUSY;
    }
    if (find_open_non_disk_file(q->pid, volume, &d, file)) {
        return err_set(e, RC_REFUSED, "VM '%s' has file '%.200s' open, which is not one of its disk images",
                       q->name, file);
    }
    return check_and_list_volume_images(&d, volume, q->pid, NULL, e);
}

struct qemus {
    struct qemu *v; /* owned */
    int n;
};

static bool is_qemu_process(pid_t pid, void *arg)
{
    const struct qemus *all = arg;

    for (int i = 0; i < all->n; i++) {
        if (all->v[i].pid == pid && !all->v[i].emulates_tpm) {
            return true;
        }
    }
    return false;
}

static int check_only_migratable_vms_use_volume(virConnectPtr conn, const char *volume, struct err *e)
{
    struct qemus all = {NULL, 0};
    char who[80];
    int rc;

    all.n = qemu_scan(&all.v);
    rc = all.n >= 0 ? RC_OK : err_set(e, RC_IO, QEMU_BLIND);
    for (int i = 0; i < all.n && rc == RC_OK; i++) {
        rc = check_vm_using_volume_can_migrate(conn, &all.v[i], volume, e);
    }
    if (rc == RC_OK && mounts_users_except(volume, is_qemu_process, &all, who, sizeof who) != 0) {
        rc = err_set(e, RC_BUSY, "'%s' is in use by %s", basename(volume), who);
        err_hint(e, "stop those processes or leave that directory, then retry; quick migration kills them");
    }
    free(all.v);
    return rc;
}

static int await_only_migratable_vms_on_volume(virConnectPtr conn, const char *volume, struct err *e)
{
    long until = monotonic_ms() + USERS_WAIT_MS;
    int rc;

    while ((rc = check_only_migratable_vms_use_volume(conn, volume, e)) == RC_BUSY &&
           monotonic_ms() < until) {
        ocf_sleep_ms(USERS_POLL_MS);
    }
    return rc;
}

/* Flushes the volume now. Otherwise the unmount would write the cached data while the VMs are paused. */
static void flush_volume(const char *volume)
{
    AUTO_CLOSE int fd = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0) {
        (void)syncfs(fd);
    }
}

/* ---- the domain XML for the target ---- */

/* Sets the attributes of a <volume> element. Returns false if out of memory. */
static bool put_volume_attributes(xmlNode *n, const char *mount_point, const char *device,
                                  const struct device_facts *facts, const char *fstype,
                                  const char *ocf_agents)
{
    if (xmlNewProp(n, X("path"), X(mount_point)) == NULL || xmlNewProp(n, X("device"), X(device)) == NULL) {
        return false;
    }
    if (!put_number_attribute(n, "bytes", facts->bytes) || xmlNewProp(n, X("luns"), X(facts->luns)) == NULL) {
        return false;
    }
    return xmlNewProp(n, X("fstype"), X(fstype)) != NULL && xmlNewProp(n, X("agents"), X(ocf_agents)) != NULL;
}

static int add_volume_element(xmlNode *list, const char *mount_point, const char *device,
                              const char *ocf_agents, struct err *e)
{
    CLEANUP(mount_table_fini) struct mount_table s = {.n = 0};
    xmlNode *n = xmlNewChild(list, NULL, X("volume"), NULL);
    const struct mount_entry *own;
    struct device_facts facts;
    int rc;

    if (mount_table_read(&s, MOUNTINFO) != RC_OK) {
        return err_set(e, RC_IO, "cannot read the mount table of this host");
    }
    own = mount_table_find_by_mount_point(&s, mount_point);
    if (own == NULL) {
        return err_set(e, RC_NOT_FOUND, "nothing is mounted at '%s'", mount_point);
    }
    if (mount_table_find_same_device(&s, own) != NULL) { /* a second mount would keep the device busy */
        return err_set(e, RC_BUSY, "the file system of '%s' is also mounted at '%.200s'", mount_point,
                       mount_table_find_same_device(&s, own)->point);
    }
    rc = placeholder_probe_device(device, &facts, e);
    if (rc != RC_OK) {
        return rc;
    }
    if (n == NULL || !put_volume_attributes(n, mount_point, device, &facts, own->type, ocf_agents)) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    return rc;
}

static xmlNode *add_placeholders_element(const struct domain *d)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *metadata = xml_child(root, "metadata", true), *list;

    metadata = metadata != NULL ? metadata : xmlNewChild(root, NULL, X("metadata"), NULL);
    list = metadata != NULL ? xmlNewChild(metadata, NULL, X("placeholders"), NULL) : NULL;
    if (list != NULL) {
        xmlSetNs(list, xmlNewNs(list, X(PLACEHOLDERS_URI), X("clusterd-placeholders")));
    }
    return list != NULL && list->ns != NULL ? list : NULL;
}

/*
 * Copies the backing chains from the live XML into d, the migratable XML, which omits backing files that
 * libvirt found in the image headers. Without them, the target would read the placeholders' headers, find
 * no backing files, and the guest would read zeros.
 */
static int add_backing_chains(virDomainPtr dom, struct domain *migratable_domain, struct err *e)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};
    AUTO_FREE char *text = virDomainGetXMLDesc(dom, VIR_DOMAIN_XML_SECURE);
    int rc = text != NULL ? domain_parse(text, strlen(text), "the VM's domain XML", &live, e)
                          : err_set(e, RC_FAILED, "cannot read the VM's domain XML: %s", virt_why());

    for (size_t i = 0; rc == RC_OK && i < live.n_disks; i++) {
        const struct domain_disk *k =
            live.disks[i].below == 0 ? domain_disk(migratable_domain, live.disks[i].target) : NULL;
        xmlNode *chain = k != NULL ? xml_child(live.disks[i].node, "backingStore", true) : NULL;

        if (chain != NULL && xml_child(k->node, "backingStore", true) != NULL) {
            xml_remove_element(xml_child(k->node, "backingStore", true));
        }
        if (chain != NULL) {
            (void)xmlAddChild(k->node, xmlDocCopyNode(chain, migratable_domain->tree, 1));
        }
    }
    if (rc == RC_OK &&
        (domain_renew(migratable_domain) != RC_OK || migratable_domain->n_disks != live.n_disks)) {
        return err_set(e, RC_FAILED, "cannot list the VM's backing files for the target node");
    }
    return rc;
}

static int add_placeholder_list_to_domain(virDomainPtr dom, const struct domain *d, struct err *e)
{
    char *volumes = strdup(ocf_get("exclusive_volumes"));
    xmlNode *list = add_placeholders_element(d);
    int rc = volumes != NULL && list != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");

    for (char *rest = volumes; rc == RC_OK && rest != NULL && *rest != '\0';) {
        const char *path = strsep(&rest, "\n"), *device = strsep(&rest, "\n"), *agents = strsep(&rest, "\n");

        if (agents == NULL || rest == NULL) {
            rc = err_set(e, RC_USAGE, "parameter 'exclusive_volumes' must have three lines for each volume");
            break;
        }
        flush_volume(path);
        rc = await_only_migratable_vms_on_volume(virDomainGetConnect(dom), path, e);
        rc = rc == RC_OK ? add_volume_element(list, path, device, agents, e) : rc;
        rc = rc == RC_OK ? check_and_list_volume_images(d, path, qemu_find(vm.uuid), list, e) : rc;
    }
    free(volumes);
    return rc;
}

int placeholder_build_migration_xml(virDomainPtr dom, char **xml, struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};
    AUTO_FREE char *live = NULL;
    int rc;

    *xml = NULL;
    if (*ocf_get("exclusive_volumes") == '\0') {
        return RC_OK;
    }
    if (!ocf_bool("migrate_paused")) {
        return err_set(e, RC_USAGE, "parameter 'exclusive_volumes' requires 'migrate_paused'");
    }
    live = virDomainGetXMLDesc(dom, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE);
    rc = live != NULL ? domain_parse(live, strlen(live), "the VM's domain XML", &d, e)
                      : err_set(e, RC_FAILED, "cannot read the VM's domain XML: %s", virt_why());
    rc = rc == RC_OK ? add_backing_chains(dom, &d, e) : rc;
    rc = rc == RC_OK ? add_placeholder_list_to_domain(dom, &d, e) : rc;
    if (rc == RC_OK && (domain_renew(&d) != RC_OK || (*xml = strdup(d.xml)) == NULL)) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    return rc;
}
