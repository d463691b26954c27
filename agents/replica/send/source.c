#include "replica/send/source.h"

#include <errno.h>
#include <fcntl.h>
#include <libxml/tree.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "base/virt.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/image_list.h"
#include "common/rc.h"
#include "common/units.h"
#include "domain/domain.h"
#include "domain/firmware.h"
#include "domain/restore.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "replica/send/capture.h"

#define X(text)  ((const xmlChar *)(text))
#define PID_FILE "/run/libvirt/qemu/%s.pid"

/* ---- the VM's disks ---- */

static bool is_disk_selected(const char *selected_disks, const char *disk_name)
{
    size_t n = strlen(disk_name);

    for (const char *at = strstr(selected_disks, disk_name); at != NULL; at = strstr(at + 1, disk_name)) {
        if ((at == selected_disks || at[-1] == ' ') && (at[n] == '\0' || at[n] == ' ')) {
            return true;
        }
    }
    return *selected_disks == '\0';
}

static bool is_file_backed_disk(const struct domain_disk *disk)
{
    return strcmp(disk->type, "block") != 0 && strcmp(disk->type, "network") != 0;
}

/* True for a regular disk: not a CD-ROM, a passed-through LUN, a shared disk or a backing file. */
static bool is_regular_unshared_disk(const struct domain_disk *disk)
{
    return disk->below == 0 && strcmp(disk->device, "disk") == 0 && !(disk->shareable && disk->writable);
}

int source_check_no_shared_or_lun_disk(const struct source *s, const char *selected_disks, struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc = domain_load(s->xml, strlen(s->xml), "the VM's definition", &d, e);

    for (size_t i = 0; i < d.n_disks && rc == RC_OK; i++) {
        const struct domain_disk *disk = &d.disks[i];

        if (domain_why_disk_is_untracked(disk) == NULL || !is_disk_selected(selected_disks, disk->target)) {
            continue;
        }
        if (disk->shareable) {
            rc = err_set(
                e, RC_REFUSED,
                "cannot copy shared disk %s, because QEMU cannot track the writes of other VMs; select "
                "the other disks with --disks, and back up this one from inside a guest",
                disk->target);
        } else {
            rc = err_set(e, RC_REFUSED,
                         "cannot copy disk %s, because QEMU cannot track writes to a passed-through LUN; "
                         "change device='lun' to device='disk': clusterctl vm edit %s",
                         disk->target, d.name);
        }
    }
    return rc;
}

int source_refuse_plain_copy(const char *vm, const char *accepted, const char *disk, struct err *e)
{
    err_wrap(e, "disk %s is encrypted, and its copy would not be encrypted", disk);
    err_hint(e, "to accept a plain copy: clusterctl vm set %s accept_shortcomings=%s%sunencrypted:%s", vm,
             accepted, accepted[0] != '\0' ? "," : "", disk);
    return e->rc = RC_REFUSED;
}

static int add_disk_to_replication_list(struct source *s, const struct domain_disk *disk, struct err *e)
{
    xmlNode *alias = xml_child(disk->node, "alias", true);
    xmlChar *name = alias != NULL ? xmlGetNoNsProp(alias, X("name")) : NULL;
    struct mark_disk *d = &s->disks.disk[s->disks.disks];

    if (name == NULL) {
        return err_set(e, RC_REFUSED, "cannot copy disk %s: it has no <alias> in the live domain XML",
                       disk->target);
    }
    if (s->disks.disks == DELTA_DISKS_MAX) {
        xmlFree(name);
        return err_set(e, RC_REFUSED, "cannot copy disk %s: at most %u disks per VM are supported",
                       disk->target, DELTA_DISKS_MAX);
    }
    s->disks.disks++;
    d->no_file = !is_file_backed_disk(disk);
    d->read_only = !disk->writable;
    d->is_encrypted = encryption_find_secret(disk, &d->secret);
    (void)snprintf(d->name, sizeof d->name, "%s", disk->target);
    (void)snprintf(d->device, sizeof d->device, "%s", (const char *)name);
    xmlFree(name);
    return RC_OK;
}

static bool is_connected_guest_agent(const xmlNode *channel)
{
    const xmlNode *target = xml_child(channel, "target", true);
    xmlChar *name = target != NULL ? xmlGetNoNsProp(target, X("name")) : NULL;
    xmlChar *state = target != NULL ? xmlGetNoNsProp(target, X("state")) : NULL;
    bool is = xmlStrcmp(name, X("org.qemu.guest_agent.0")) == 0 && xmlStrcmp(state, X("connected")) == 0;

    xmlFree(name);
    xmlFree(state);
    return is;
}

static bool has_connected_guest_agent(const struct domain *d)
{
    const xmlNode *devices = xml_child(xmlDocGetRootElement(d->tree), "devices", true);

    for (const xmlNode *n = devices != NULL ? devices->children : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && xmlStrcmp(n->name, X("channel")) == 0 &&
            is_connected_guest_agent(n)) {
            return true;
        }
    }
    return false;
}

/* Fills s->disks with the disks to copy. Read-only disks count too, because the VM needs them to run. */
static int collect_disks_to_copy(struct source *s, const char *selected_disks, struct err *e)
{
    AUTO_FREE char *live = virDomainGetXMLDesc(s->dom, 0);
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc = live != NULL ? domain_load(live, strlen(live), "the running domain's XML", &d, e)
                          : err_set(e, RC_FAILED, "cannot get the domain XML from libvirt: %s", virt_why());

    for (size_t i = 0; i < d.n_disks && rc == RC_OK; i++) {
        const struct domain_disk *disk = &d.disks[i];

        if (is_regular_unshared_disk(disk) && is_disk_selected(selected_disks, disk->target)) {
            rc = add_disk_to_replication_list(s, disk, e);
        }
    }
    if (rc == RC_OK && s->disks.disks == 0) {
        rc = *selected_disks == '\0'
                 ? err_set(e, RC_REFUSED, "the VM has no disk to copy")
                 : err_set(e, RC_REFUSED, "the VM has no disk to copy among '--disks %s'", selected_disks);
    }
    s->agent = rc == RC_OK && has_connected_guest_agent(&d);
    return rc;
}

/* Reads a definition that the other site can start. The running VM's XML connects its TPM to an emulator
 * on this host, so that connection is converted back to an ordinary emulated TPM. */
static int read_portable_vm_definition(struct source *s, struct err *e)
{
    AUTO_FREE char *xml = virDomainGetXMLDesc(s->dom, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc = xml != NULL ? domain_load(xml, strlen(xml), "the domain's XML", &d, e)
                         : err_set(e, RC_FAILED, "cannot get the domain XML from libvirt: %s", virt_why());

    if (rc == RC_OK && firmware_undo_external_tpm(&d)) {
        rc = domain_renew(&d);
    }
    if (rc == RC_OK && restore_set_disk_set_active(&d, false)) {
        rc = domain_renew(&d);
    }
    s->xml = rc == RC_OK ? strdup(d.xml) : NULL;
    if (rc == RC_OK && (s->xml == NULL || strlen(s->xml) >= DELTA_XML_MAX)) {
        return err_set(e, RC_REFUSED, "the VM's domain XML exceeds the limit of %s",
                       size_text(DELTA_XML_MAX).text);
    }
    return rc;
}

/* ---- the VM's QEMU process ---- */

/* Reads the user and group from the QEMU process itself, because a host might use a different user for
 * each VM. */
static int find_qemu_user(struct source *s, struct err *e)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[300], process[64];
    struct stat st;
    int rc;

    (void)snprintf(path, sizeof path, PID_FILE, virDomainGetName(s->dom));
    rc = files_read(path, 32, &b, e);
    if (rc == RC_OK) {
        (void)snprintf(process, sizeof process, "/proc/%ld", strtol((const char *)b.data, NULL, 10));
        rc = stat(process, &st) == 0 ? RC_OK : err_set(e, RC_NOT_FOUND, "the VM's QEMU process has exited");
    }
    if (rc == RC_OK) {
        s->capture.uid = st.st_uid;
        s->capture.gid = st.st_gid;
    }
    return rc;
}

/* Creates the directory for the NBD socket. QEMU creates the socket, so its user must own the directory. */
static int make_socket_dir(struct source *s, const char *uuid, struct err *e)
{
    char folder[100];
    int rc;

    (void)snprintf(folder, sizeof folder, CAPTURE_SOCKETS "/%.40s", uuid);
    (void)snprintf(s->socket, sizeof s->socket, "%s/nbd", folder);
    rc = files_mkdirs(CAPTURE_SOCKETS, 0711, e);
    rc = rc == RC_OK ? files_mkdirs(folder, 0700, e) : rc;
    return rc == RC_OK && chown(folder, s->capture.uid, s->capture.gid) < 0
               ? err_set(e, RC_IO, "cannot give the QEMU user ownership of '%s': %s", folder, strerror(errno))
               : rc;
}

static int open_domain_for_capture(struct source *s, const char *uuid, const char *selected_disks,
                                   const char *spool_dir, bool ignore_block, struct err *e)
{
    int rc;

    (void)snprintf(s->uuid, sizeof s->uuid, "%s", uuid);
    if (!ignore_block && captures_check_not_blocked(uuid, e) != RC_OK) {
        return RC_BUSY;
    }
    rc = virt_open("qemu:///system", false, &s->conn, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = virt_find(s->conn, uuid, &s->dom);
    if (rc != 1) {
        return rc == 0 ? err_set(e, RC_NOT_FOUND, "the VM is not running on this host")
                       : err_set(e, RC_FAILED, "cannot get the VM's state from libvirt: %s", virt_why());
    }
    qmp_init_for_domain(&s->qmp, s->dom);
    s->capture =
        (struct capture){.qmp = &s->qmp, .disks = &s->disks, .socket = s->socket, .folder = spool_dir};
    s->capture.uuid = s->uuid;
    s->capture.leaving = ignore_block;
    rc = collect_disks_to_copy(s, selected_disks, e);
    rc = rc == RC_OK ? read_portable_vm_definition(s, e) : rc;
    rc = rc == RC_OK ? find_qemu_user(s, e) : rc;
    return rc == RC_OK ? make_socket_dir(s, uuid, e) : rc;
}

int source_open_running_vm(struct source *s, const char *uuid, const char *selected_disks,
                           const char *spool_dir, bool ignore_block, struct err *e)
{
    memset(s, 0, sizeof *s);
    return open_domain_for_capture(s, uuid, selected_disks, spool_dir, ignore_block, e);
}

/* ---- a stopped VM ---- */

#define MEMORY    "64"       /* MiB of memory for the paused QEMU that opens a stopped VM's disks */
#define NAME_ENDS "+replica" /* no VM of the cluster can have a "+" in its name */

/*
 * The state for restoring the modification times of a stopped VM's images. The paused helper QEMU that
 * opens them writes dirty bitmaps into them, though no guest data. At the VM's next start, the new times
 * would make the images look as if they had been replaced by a restored copy (D10). Each image therefore
 * has a marker file next to it until its old time is restored.
 */
struct offline {
    char uuid[VIR_UUID_STRING_BUFLEN]; /* UUID of the domain that opens the disks; "" if none */
    size_t n;
    struct offline_image {
        char path[IMAGE_PATH_SIZE], mark[IMAGE_PATH_SIZE + sizeof IMAGE_OPEN_MARK];
        struct timespec mtime;
        /* True if this cycle created the image's marker file. False if a killed cycle had left one;
         * `mtime` is then not the time of the VM's last write. */
        bool marked;
    } image[];
};

static struct offline *record_mtimes_and_create_markers(const struct domain *d, bool read_only)
{
    struct offline *r = calloc(1, sizeof *r + d->n_disks * sizeof r->image[0]);

    for (size_t i = 0; r != NULL && i < d->n_disks && !read_only; i++) {
        struct offline_image *image = &r->image[r->n];
        struct stat st;
        AUTO_CLOSE int fd = -1;

        if (d->disks[i].below != 0 || !d->disks[i].writable ||
            strlen(d->disks[i].file) >= sizeof image->path) {
            continue;
        }
        fd = open(d->disks[i].file, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* refreshes NFS's cached mtime */
        if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode)) {
            (void)snprintf(image->path, sizeof image->path, "%s", d->disks[i].file);
            (void)snprintf(image->mark, sizeof image->mark, "%s" IMAGE_OPEN_MARK, d->disks[i].file);
            image->mtime = st.st_mtim;
            image->marked = mknod(image->mark, S_IFREG | 0644, 0) == 0;
            r->n++;
        }
    }
    return r;
}

/* Stops the paused QEMU that was started to open a stopped VM's disks, and restores the images'
 * modification times. */
static void close_stopped_vm_disks(struct source *s)
{
    struct offline *r = s->offline;
    virDomainPtr dom =
        r != NULL && r->uuid[0] != '\0' ? virDomainLookupByUUIDString(s->keeper, r->uuid) : NULL;
    bool stopped = dom != NULL && virDomainDestroy(dom) == 0;

    for (size_t i = 0; r != NULL && i < r->n; i++) {
        const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, r->image[i].mtime};

        if (r->image[i].marked &&
            (r->uuid[0] == '\0' || (stopped && utimensat(AT_FDCWD, r->image[i].path, times, 0) == 0))) {
            (void)unlink(r->image[i].mark);
        }
    }
    if (dom != NULL) {
        (void)virDomainFree(dom);
    }
    free(r);
    s->offline = NULL;
}

/*
 * Makes a disk read-only in the helper domain that opens a stopped VM's disks. This is for storage without
 * image locks, where another host could start the VM meanwhile (S8), because even a paused QEMU might
 * write qcow2 metadata. IDE and SATA disks cannot be read-only, so the disk becomes a virtio disk, with a
 * unique alias.
 */
static void make_disk_read_only(xmlNode *disk, const char *disk_name)
{
    char alias[64];

    (void)snprintf(alias, sizeof alias, "ua-%.40s", disk_name);
    (void)xmlSetProp(xml_child(disk, "target", true), X("bus"), X("virtio"));
    (void)xmlUnsetProp(xml_child(disk, "target", true), X("rotation_rate"));
    (void)xmlUnsetProp(xml_child(disk, "target", true), X("removable"));
    (void)xmlUnsetProp(xml_child(disk, "driver", true), X("copy_on_read"));
    (void)xmlNewProp(xmlNewChild(disk, NULL, X("alias"), NULL), X("name"), X(alias));
    (void)xmlNewChild(disk, NULL, X("readonly"), NULL);
}

/* Copies a <disk> into the helper domain that opens a stopped VM's disks, keeping only its location and
 * how QEMU opens it. */
static void copy_disk_element(xmlNode *devices, const struct domain_disk *disk, bool read_only)
{
    static const char *const gone[] = {"address", "boot", "alias",  "iotune",
                                       "serial",  "wwn",  "vendor", "product"};
    xmlNode *copy = xmlCopyNode(disk->node, 1);

    for (size_t i = 0; copy != NULL && i < sizeof gone / sizeof gone[0]; i++) {
        xmlNode *n = xml_child(copy, gone[i], true);

        if (n != NULL) {
            xml_remove_element(n);
        }
    }
    read_only = read_only ||
                (!is_file_backed_disk(disk) && disk->format[0] != '\0' && strcmp(disk->format, "raw") != 0);
    if (copy != NULL && disk->writable && read_only) {
        make_disk_read_only(copy, disk->target);
    }
    if (copy != NULL) {
        (void)xmlAddChild(devices, copy);
    }
}

/* Returns the XML of a helper domain that has only the VM's disks. The caller owns it; NULL if out of
 * memory. */
static char *make_disks_only_domain_xml(const struct domain *d, bool read_only)
{
    xmlDoc *doc = xmlNewDoc(X("1.0"));
    xmlNode *root = xmlNewNode(NULL, X("domain")), *os, *type, *devices;
    xmlBuffer *text = xmlBufferCreate();
    char name[300], *out = NULL;

    if (doc != NULL && root != NULL && text != NULL) {
        (void)xmlDocSetRootElement(doc, root);
        (void)xmlNewProp(root, X("type"), X(d->type));
        if (read_only) { /* several readers can have the disks open */
            (void)snprintf(name, sizeof name, "%.200s-%d" NAME_ENDS, d->name, (int)getpid());
        } else {
            (void)snprintf(name, sizeof name, "%.200s" NAME_ENDS, d->name);
        }
        (void)xmlNewTextChild(root, NULL, X("name"), X(name));
        (void)xmlNewProp(xmlNewTextChild(root, NULL, X("memory"), X(MEMORY)), X("unit"), X("MiB"));
        (void)xmlNewTextChild(root, NULL, X("vcpu"), X("1"));
        os = xmlNewChild(root, NULL, X("os"), NULL);
        type = xmlNewTextChild(os, NULL, X("type"), X("hvm"));
        if (d->arch != NULL && d->arch[0] != '\0') {
            (void)xmlNewProp(type, X("arch"), X(d->arch));
        }
        devices = xmlNewChild(root, NULL, X("devices"), NULL);
        for (size_t i = 0; i < d->n_disks; i++) {
            if (is_regular_unshared_disk(&d->disks[i])) {
                copy_disk_element(devices, &d->disks[i], read_only);
            }
        }
        out = xmlNodeDump(text, doc, root, 0, 0) >= 0 ? strdup((const char *)xmlBufferContent(text)) : NULL;
    }
    xmlBufferFree(text);
    xmlFreeDoc(doc);
    return out;
}

/* The domain is started with libvirt's autodestroy flag, so that it stops when the connection closes, even
 * if this process is killed. */
static int start_paused_disks_only_domain(virConnectPtr conn, const char *xml,
                                          char uuid[VIR_UUID_STRING_BUFLEN], struct err *e)
{
    AUTO_DOMAIN virDomainPtr dom =
        virDomainCreateXML(conn, xml, VIR_DOMAIN_START_PAUSED | VIR_DOMAIN_START_AUTODESTROY);

    return dom != NULL && virDomainGetUUIDString(dom, uuid) == 0
               ? RC_OK
               : err_set(e, RC_BUSY, "cannot open the disks of the stopped VM: %s", virt_why());
}

bool source_image_locks_cannot_block_start(const char *definition)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    if (domain_load(definition, strlen(definition), "the VM's definition", &d, NULL) != RC_OK) {
        return true;
    }
    for (size_t i = 0; i < d.n_disks; i++) {
        const struct domain_disk *disk = &d.disks[i];

        if (!is_regular_unshared_disk(disk) || !disk->writable) {
            continue;
        }
        return !is_file_backed_disk(disk); /* if the first disk is a file, its lock prevents a start (C7) */
    }
    return false;
}

int source_open_stopped_vm(struct source *s, const char *definition, const char *selected_disks,
                           const char *spool_dir, bool read_only, struct err *e)
{
    struct offline *offline = NULL;
    char *xml = NULL;
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    virConnectPtr conn = NULL;
    int rc = domain_load(definition, strlen(definition), "the VM's definition", &d, e);

    memset(s, 0, sizeof *s);
    if (rc == RC_OK && ((xml = make_disks_only_domain_xml(&d, read_only)) == NULL ||
                        (offline = record_mtimes_and_create_markers(&d, read_only)) == NULL)) {
        rc = err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = rc == RC_OK ? virt_open("qemu:///system", false, &conn, e) : rc;
    rc = rc == RC_OK ? start_paused_disks_only_domain(conn, xml, offline->uuid, e) : rc;
    s->keeper = conn;
    s->offline = offline;
    rc = rc == RC_OK ? open_domain_for_capture(s, offline->uuid, selected_disks, spool_dir, false, e) : rc;
    if (rc == RC_OK && restore_set_disk_set_active(&d, false)) {
        rc = domain_renew(&d);
        definition = d.xml;
    }
    if (rc == RC_OK) {
        free(s->xml);
        s->xml = strdup(definition);
        rc = s->xml != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
    }
    free(xml);
    return rc;
}

bool source_qemu_has_exited(const struct source *s)
{
    AUTO_DOMAIN virDomainPtr now = NULL;
    int found;

    if (s->dom == NULL || s->offline != NULL) {
        return false;
    }
    found = virt_find(s->conn, s->uuid, &now);
    return found == 0 || (found > 0 && virDomainGetID(now) != virDomainGetID(s->dom));
}

void source_close(struct source *s)
{
    free(s->xml);
    if (s->dom != NULL) {
        (void)virDomainFree(s->dom);
    }
    if (s->conn != NULL) {
        (void)virConnectClose(s->conn);
    }
    close_stopped_vm_disks(s);
    if (s->keeper != NULL) {
        (void)virConnectClose(s->keeper);
    }
    memset(s, 0, sizeof *s);
}
