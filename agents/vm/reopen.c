#include "vm/reopen.h"

#include <dirent.h>
#include <errno.h>
#include <json.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/qmp.h"
#include "domain/xml_read.h"
#include "vm/ownership.h"
#include "vm/vm.h"
#include "volume/mounts.h"
#include "volume/placeholder_file.h"

#define RESUMED_EARLY "somebody tried to resume it before its disk images were reopened"

/* The byte offsets that QEMU locks in an image file while it is in use, to show that it writes to the
 * image and that it forbids other writers. */
enum { LOCK_WRITES = 101, LOCK_NO_WRITERS = 201 };

DEFINE_CLEANUP(cleanup_object, struct json_object *, json_object_put)

const char *placeholder_attribute(const xmlNode *element, const char *name)
{
    const xmlAttr *a = xmlHasProp(element, (const xmlChar *)name);

    return a != NULL && a->children != NULL && a->children->content != NULL ? (char *)a->children->content
                                                                            : "";
}

static bool is_image_element(const xmlNode *n)
{
    return n->type == XML_ELEMENT_NODE && strcmp((const char *)n->name, "image") == 0;
}

/* ---- the files ---- */

/* Checks that the image is the file that the VM had open on the source (D10), and lets QEMU's user open
 * it. */
static int check_and_chown_image(const xmlNode *image, pid_t qemu, struct err *e)
{
    const char *path = placeholder_attribute(image, "path"), *volume = placeholder_attribute(image, "volume");
    bool writable = *placeholder_attribute(image, "writable") != '\0';
    struct stat st;

    if (mounts_at(volume) != 1) {
        return err_set(e, RC_REFUSED, "its exclusive volume is not mounted at '%s'", volume);
    }
    if (stat(path, &st) < 0) {
        return err_set(e, RC_IO, "cannot access image '%s': %s", path, strerror(errno));
    }
    if (st.st_ino != strtoull(placeholder_attribute(image, "inode"), NULL, 10)) {
        return err_set(e, RC_REFUSED, "image '%s' is not the file that the VM used on the source node", path);
    }
    if (writable || (st.st_mode & S_IROTH) == 0) {
        ownership_repair_file(path, ownership_get_user(qemu));
    }
    return RC_OK;
}

/* Returns 1 if QEMU's descriptor `fd_name` holds one of the byte locks that QEMU takes when it begins to use
 * (activates) an image, 0 if not, or -1 if unknown. */
static int fd_holds_active_image_lock(pid_t qemu, const char *fd_name)
{
    AUTO_FCLOSE FILE *f = NULL;
    char path[PATH_MAX], line[200];

    (void)snprintf(path, sizeof path, "/proc/%d/fdinfo/%s", (int)qemu, fd_name);
    f = fopen(path, "re");
    while (f != NULL && fgets(line, sizeof line, f) != NULL) {
        int range = 0;
        long first, last;
        char *rest;

        /* Example line: "lock: 2: OFDLCK ADVISORY READ -1 fe:00:1234 201 201" */
        (void)sscanf(line, "lock: %*s %*s %*s %*s %*s %*s %n", &range);
        first = strtol(line + range, &rest, 10);
        last = strtol(rest, NULL, 10);
        if (range > 0 && ((first <= LOCK_WRITES && LOCK_WRITES <= last) ||
                          (first <= LOCK_NO_WRITERS && LOCK_NO_WRITERS <= last))) {
            return 1;
        }
    }
    return f != NULL ? 0 : -1;
}

/*
 * Fails if QEMU has activated the image, that is, begun to use it. Even a failed resume activates some
 * images, and QEMU then keeps the empty qcow2 tables that it read from the placeholder file. QEMU's byte
 * locks on the image show the activation, even after a reopen. Other VMs might lock the same file, so only
 * this QEMU's locks count.
 */
static int check_image_inactive(pid_t qemu, const struct stat *image, struct err *e)
{
    AUTO_CLOSEDIR DIR *dir = NULL;
    const struct dirent *de;
    char path[64];
    struct stat st;
    int active;

    (void)snprintf(path, sizeof path, "/proc/%d/fd", (int)qemu);
    dir = opendir(path);
    active = dir != NULL ? 0 : -1;
    while (active == 0 && (de = readdir(dir)) != NULL) {
        if (fstatat(dirfd(dir), de->d_name, &st, 0) == 0 && st.st_dev == image->st_dev &&
            st.st_ino == image->st_ino) {
            active = fd_holds_active_image_lock(qemu, de->d_name);
        }
    }
    if (active < 0) {
        return err_set(e, RC_IO, "cannot read QEMU's image locks: %s", strerror(errno));
    }
    return active == 0 ? RC_OK : err_set(e, RC_CORRUPT, RESUMED_EARLY);
}

/* Checks that QEMU has every real image open, and no placeholder. QEMU reports no error when it keeps a
 * placeholder open, and the guest would read zeros. */
static int verify_images_reopened(xmlNode *image_list, pid_t qemu, struct err *e)
{
    for (xmlNode *n = image_list->children; n != NULL; n = n->next) {
        struct stat st;
        int rc;

        if (!is_image_element(n)) {
            continue;
        }
        if (stat(placeholder_attribute(n, "path"), &st) < 0 || qemu_has_open(qemu, &st) != 1) {
            return err_set(e, RC_FAILED, "QEMU has not reopened image '%s'",
                           placeholder_attribute(n, "path"));
        }
        rc = check_image_inactive(qemu, &st, e);
        if (rc != RC_OK) {
            return rc;
        }
    }
    return placeholder_is_open(qemu) ? err_set(e, RC_FAILED, "QEMU still has a placeholder open") : RC_OK;
}

/* ---- QEMU's block nodes ---- */

static bool is_block_node_in_image_list(xmlNode *list, struct json_object *node)
{
    const char *filename = json_object_get_string(json_object_object_get(node, "filename"));

    for (xmlNode *n = list->children; n != NULL && filename != NULL; n = n->next) {
        if (is_image_element(n) && strcmp(placeholder_attribute(n, "path"), filename) == 0) {
            return true;
        }
    }
    return false;
}

/*
 * Reads the -blockdev options from QEMU's command line. blockdev-reopen needs all options that a node was
 * opened with, and they differ between libvirt versions. The list is complete, because a QEMU that has
 * never run has no hot-plugged disks.
 */
static int read_blockdev_options(pid_t qemu, struct json_object *nodes, struct err *e)
{
    AUTO_FCLOSE FILE *f = NULL;
    AUTO_FREE char *argument = NULL;
    bool is_blockdev = false;
    size_t size = 0;
    char path[64];

    (void)snprintf(path, sizeof path, "/proc/%d/cmdline", (int)qemu);
    f = fopen(path, "re");
    if (f == NULL) {
        return err_set(e, RC_IO, "cannot read '%s': %s", path, strerror(errno));
    }
    while (getdelim(&argument, &size, '\0', f) > 0) {
        CLEANUP(cleanup_object) struct json_object *node = is_blockdev ? json_tokener_parse(argument) : NULL;

        if (node != NULL) {
            (void)json_object_array_add(nodes, json_object_get(node));
        }
        is_blockdev = strcmp(argument, "-blockdev") == 0;
    }
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer does not know AUTO_FREE */
    return RC_OK;
}

/*
 * Makes QEMU forget the qcow2 tables of the placeholder files: it rereads the tables of an inactive image
 * when the VM resumes. With QEMU 10, libvirt activates the images even of a VM that has arrived paused, so
 * QEMU has already read those tables.
 *
 * The activation might have stopped halfway, so each node is deactivated separately. Parents go first;
 * they come last on the command line.
 */
static int deactivate_block_nodes(const struct qmp *q, struct json_object *nodes, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = json_object_array_length(nodes); i > 0 && rc == RC_OK; i--) {
        const char *name = qmp_get_member_text(json_object_array_get_idx(nodes, i - 1), "node-name");

        rc = qmp_call(q, "blockdev-set-active", qmp_build_object("active:b node-name:s", false, name), NULL,
                      e);
    }
    return rc == RC_USAGE ? RC_OK : rc; /* older QEMU versions do not activate the images */
}

/* Fails if the guest has made any disk request since it arrived. That detects that somebody resumed the VM
 * too early, which QEMU's image locks no longer show after deactivate_block_nodes(). */
static int check_no_guest_io(virDomainPtr dom, struct err *e)
{
    virDomainBlockStatsStruct all;

    if (virDomainBlockStats(dom, "", &all, sizeof all) < 0) {
        return err_set(e, RC_FAILED, "cannot read the VM's disk statistics: %s", virt_why());
    }
    return all.rd_req > 0 || all.wr_req > 0 ? err_set(e, RC_CORRUPT, RESUMED_EARLY) : RC_OK;
}

static void toggle_direct_io(struct json_object *node)
{
    struct json_object *cache = json_object_object_get(node, "cache");
    bool direct = json_object_get_boolean(json_object_object_get(cache, "direct"));

    if (cache == NULL) {
        cache = json_object_new_object();
        (void)json_object_object_add(node, "cache", cache);
    }
    if (cache != NULL) {
        (void)json_object_object_add(cache, "direct", json_object_new_boolean(!direct));
    }
}

/* Reopens the listed images. QEMU opens a file by name again only if O_DIRECT changes, which `toggle` does.
 */
static int reopen_block_nodes(const struct qmp *q, xmlNode *image_list, struct json_object *block_nodes,
                              bool toggle, struct err *e)
{
    struct json_object *files = json_object_new_array();

    for (size_t i = 0; files != NULL && i < json_object_array_length(block_nodes); i++) {
        struct json_object *node = json_object_array_get_idx(block_nodes, i);

        if (!is_block_node_in_image_list(image_list, node)) {
            continue;
        }
        if (toggle) {
            toggle_direct_io(node);
        }
        (void)json_object_array_add(files, json_object_get(node));
    }
    return qmp_call(q, "blockdev-reopen", qmp_build_object("options:o", files), NULL, e);
}

static int reopen_listed_images(virDomainPtr dom, xmlNode *image_list, struct err *e)
{
    CLEANUP(cleanup_object) struct json_object *nodes = json_object_new_array();
    int qemu = qemu_find(vm.uuid);
    int rc = qemu > 0 && nodes != NULL ? RC_OK : err_set(e, RC_FAILED, "cannot find the VM's QEMU process");
    struct qmp q;

    qmp_init_for_domain(&q, dom);
    for (xmlNode *n = image_list->children; n != NULL && rc == RC_OK; n = n->next) {
        rc = is_image_element(n) ? check_and_chown_image(n, qemu, e) : RC_OK;
    }
    rc = rc == RC_OK ? read_blockdev_options(qemu, nodes, e) : rc;
    rc = rc == RC_OK ? deactivate_block_nodes(&q, nodes, e) : rc;
    rc = rc == RC_OK ? check_no_guest_io(dom, e) : rc;
    rc = rc == RC_OK ? reopen_block_nodes(&q, image_list, nodes, true, e) : rc;
    /* The second toggle restores the cache mode (C4). */
    rc = rc == RC_OK ? reopen_block_nodes(&q, image_list, nodes, true, e) : rc;
    /* QEMU has probed the alignment for O_DIRECT with its previous, cached descriptor, and so assumes 4 KiB.
     * That slows small writes, and the VM could not resume if an image's size is not a multiple of it. */
    rc = rc == RC_OK ? reopen_block_nodes(&q, image_list, nodes, false, e) : rc;
    return rc == RC_OK ? verify_images_reopened(image_list, qemu, e) : rc;
}

int reopen_images(virDomainPtr dom, struct err *e)
{
    AUTO_FREE char *text =
        virDomainGetMetadata(dom, VIR_DOMAIN_METADATA_ELEMENT, PLACEHOLDERS_URI, VIR_DOMAIN_AFFECT_LIVE);
    AUTO_XML_DOC xmlDoc *doc = NULL;
    int rc;

    if (text == NULL) {
        return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN_METADATA
                   ? RC_OK
                   : err_set(e, RC_FAILED, "cannot read the VM's metadata: %s", virt_why());
    }
    if (virt_state(dom) == VIRT_RUNNING) {
        return err_set(e, RC_CORRUPT, RESUMED_EARLY);
    }
    doc = xml_read(text, strlen(text), "the list of placeholders", e);
    rc = doc != NULL ? reopen_listed_images(dom, xmlDocGetRootElement(doc), e) : RC_BAD_INPUT;
    if (rc == RC_OK && virDomainSetMetadata(dom, VIR_DOMAIN_METADATA_ELEMENT, NULL, NULL, PLACEHOLDERS_URI,
                                            VIR_DOMAIN_AFFECT_LIVE) < 0) {
        return err_set(e, RC_FAILED, "cannot update the VM's metadata: %s", virt_why());
    }
    return rc;
}
