/*
 * mirror_disks.c - finds the disks that a live storage migration moves, creates their new files, and
 * queries their block copies.
 */
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "common/units.h"
#include "domain/encryption.h"
#include "domain/xml_read.h"
#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "base/virt.h"
#include "volume/imagelock.h"
#include "volume/volume.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "vm/definition.h"
#include "vm/firmware_dir.h"
#include "vm/vm.h"
#include "move/mirror.h"
#include "move/reuse.h"

#define POLL_MS    100
#define LIBVIRT_MS 40000 /* a restarting libvirtd exits within 30 s */
#define X(text)    ((const xmlChar *)(text))
#define FULL       (1ull << 20)

/* Returns true if the paths are equal or lead to the same inode. Equal paths suffice, because a path might
 * no longer lead to the file that QEMU opened (D1). */
static bool is_same_file(const char *a, const char *b)
{
    return strcmp(a, b) == 0 || files_same(a, b);
}

/* ---- selecting the disks ---- */

static int add_mirror(struct mirrors *m, size_t disk_index, const char *from, const char *to,
                      bool plan_backing_copies, struct err *e)
{
    const struct domain_disk *k = &m->live.disks[disk_index];
    struct mirror *v = &m->v[m->n];

    if (m->n == MIRRORS_MAX) {
        return err_set(e, RC_REFUSED, "cannot move more than %d disks at a time", MIRRORS_MAX);
    }
    *v = (struct mirror){.from = from, .to = to, .format = image_format(k)};
    v->old_format = v->format;
    v->device = disk_is_device_or_network(to);
    (void)snprintf(v->disk, sizeof v->disk, "%s", k->target);
    v->switched = is_same_file(k->source, to);
    if (!v->device) {
        (void)snprintf(v->overlay, sizeof v->overlay, "%s" SWITCH_SUFFIX, to);
    }
    if (v->device || from[0] != '/') { /* a network disk's header cannot be read here */
        v->format = "raw";             /* flattens the backing chain */
    } else if (plan_backing_copies && !v->switched) {
        backing_plan_file_copies(m, k, v);
    }
    m->n++;
    return RC_OK;
}

/* Finds the disk or backing file whose source is `from` or `to`, and sets *disk_index to its index in
 * m->live.disks. */
static bool find_disk_by_old_or_new_path(const struct mirrors *m, const char *from, const char *to,
                                         size_t *disk_index)
{
    for (size_t i = 0; i < m->live.n_disks; i++) {
        if (is_same_file(m->live.disks[i].source, from) || is_same_file(m->live.disks[i].source, to)) {
            *disk_index = i;
            return true;
        }
    }
    return false;
}

static bool disk_uses_temporary_overlay(const struct domain_disk *k, const char *destination_path)
{
    return strncmp(k->source, destination_path, strlen(destination_path)) == 0 &&
           strcmp(k->source + strlen(destination_path), SWITCH_SUFFIX) == 0;
}

/* A medium cannot move, because the guest would see a media change. Skipping it would make this agent's list
 * of files differ from the cluster's (D2). LEGACY: only a migration that began under 0.1.0 lists one. */
static int refuse_removable_medium(const struct domain_disk *k, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "the medium in drive %s cannot move while the VM is running", k->target);
    err_hint(e, "eject it, or select the other disks with --disk");
    return RC_REFUSED;
}

int mirrors_init(struct mirrors *m, bool starting_move, struct err *e)
{
    size_t disk;
    int rc;

    m->pace = (struct copy_pace){.limit = (uint64_t)ocf_int("limit"), .qemu = qemu_find(vm.uuid)};
    rc = paths_read(&m->paths, true, e);
    rc = rc == RC_OK ? vm_load_live(m->dom, &m->live, e) : rc;
    for (size_t i = 0; rc == RC_OK && i < m->paths.n; i += 2) {
        const char *from = m->paths.v[i], *to = m->paths.v[i + 1];

        if (firmware_is_dir_of_current_vm(from)) {
            continue;
        }
        if (!find_disk_by_old_or_new_path(m, from, to, &disk)) {
            rc = starting_move
                     ? err_set(e, RC_NOT_FOUND,
                               "cannot move image '%s', because the running VM no longer uses it", from)
                     : RC_OK;
        } else if (domain_disk_is_removable(&m->live.disks[disk])) {
            rc = starting_move ? refuse_removable_medium(&m->live.disks[disk], e) : RC_OK;
        } else if (m->live.disks[disk].below == 0) {
            rc = add_mirror(m, disk, from, to, starting_move, e);
        } else if (!starting_move && disk_uses_temporary_overlay(&m->live.disks[disk - 1], to)) {
            rc = add_mirror(m, disk - 1, from, to, false, e);
        } else if (!starting_move && is_same_file(m->live.disks[disk].source, to) &&
                   m->backings < MIRRORS_MAX) {
            m->backing[m->backings++] = (struct backing_file){.from = from, .to = to};
        }
    }
    return rc;
}

void mirrors_fini(struct mirrors *m)
{
    exact_free_all_copy_state(m);
    domain_fini(&m->live);
    paths_fini(&m->paths);
}

/* ---- XML for libvirt ---- */

char *mirror_build_target_disk_xml(const struct mirrors *m, const struct mirror *v, struct err *e)
{
    const struct domain_disk *k = domain_disk(&m->live, v->disk);
    xmlNode *disk = target_build_disk_xml(v->to, v->part, e),
            *driver = k ? xml_child(k->node, "driver", false) : NULL;
    xmlBuffer *b = xmlBufferCreate();
    char *xml = NULL;

    driver = driver != NULL ? xmlCopyNode(driver, 1) : xmlNewNode(NULL, X("driver"));
    if (disk != NULL && driver != NULL && b != NULL) {
        (void)xmlSetProp(driver, X("type"), X(v->format));
        (void)xmlAddChild(disk, driver);
        driver = NULL;
        xml = xmlNodeDump(b, NULL, disk, 0, 0) > 0 ? strdup((const char *)xmlBufferContent(b)) : NULL;
    }
    if (disk != NULL && xml == NULL) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
    }
    xmlFreeNode(driver);
    xmlFreeNode(disk);
    xmlBufferFree(b);
    return xml;
}

/* ---- block job state ---- */

static const char *text_or_empty(const xmlChar *attribute)
{
    return attribute != NULL ? (const char *)attribute : "";
}

/* Returns true if the <source> element refers to this file, device or network disk. */
static bool source_element_refers_to(const xmlNode *source, const char *location)
{
    const xmlNode *server = xml_child(source, "host", false);
    AUTO_XML_TEXT xmlChar *path =
        xmlGetNoNsProp(source, X(disk_is_device_or_network(location) ? "dev" : "file"));
    AUTO_XML_TEXT xmlChar *protocol = xmlGetNoNsProp(source, X("protocol"));
    AUTO_XML_TEXT xmlChar *image = xmlGetNoNsProp(source, X("name"));
    AUTO_XML_TEXT xmlChar *host = server != NULL ? xmlGetNoNsProp(server, X("name")) : NULL;
    AUTO_XML_TEXT xmlChar *port = server != NULL ? xmlGetNoNsProp(server, X("port")) : NULL;
    char text[NET_DISK_SIZE];

    if (protocol == NULL) {
        return strcmp(text_or_empty(path), location) == 0;
    }
    return net_disk_format_name(text_or_empty(protocol), text_or_empty(host), text_or_empty(port),
                                text_or_empty(image), text) &&
           strcmp(text, location) == 0;
}

/* Derives the block copy's state from the disk's <mirror> element in the live XML. Just before a job ends,
 * libvirt shows that element without a job type or ready state, while the disk still names the old file;
 * that counts as MIRROR_ENDS. */
static enum mirror_state block_copy_state(const struct domain_disk *k, const struct mirror *v)
{
    const xmlNode *job = xml_child(k->node, "mirror", false), *source = xml_child(job, "source", false);
    AUTO_XML_TEXT xmlChar *kind = job != NULL ? xmlGetNoNsProp(job, X("job")) : NULL;
    AUTO_XML_TEXT xmlChar *ready = job != NULL ? xmlGetNoNsProp(job, X("ready")) : NULL;
    enum mirror_state state = MIRROR_ENDS;

    if (source == NULL || (v->xml == NULL && !source_element_refers_to(source, v->to))) {
        state = MIRROR_NONE; /* no job, or another tool's job */
    } else if (ready != NULL && strcmp((const char *)ready, "yes") == 0) {
        state = MIRROR_READY;
    } else if (ready == NULL && kind != NULL && *kind != '\0') {
        state = MIRROR_COPIES;
    }
    return state;
}

static void refresh_block_copy_state(struct mirrors *m, struct mirror *v, const struct domain *current_domain)
{
    const struct domain_disk *k = domain_disk(current_domain, v->disk);
    virDomainBlockJobInfo info;

    v->state = k != NULL ? block_copy_state(k, v) : MIRROR_NONE;
    v->switched = k != NULL && is_same_file(k->source, v->to);
    v->on_overlay = k != NULL && disk_uses_temporary_overlay(k, v->to);
    if ((v->state == MIRROR_COPIES || v->state == MIRROR_READY) &&
        virDomainGetBlockJobInfo(m->dom, v->disk, &info, 0) == 1) {
        v->done = info.cur;
        v->total = info.end;
    }
}

/* Reconnects after a restart of libvirtd. The block jobs keep running, and the new libvirtd finds them. */
static int reconnect_libvirt(struct mirrors *m, struct err *e)
{
    long until = monotonic_ms() + LIBVIRT_MS;
    struct err ignored = ERR_INIT;
    virConnectPtr new;
    virDomainPtr dom;

    do {
        if (virt_open(ocf_get("hypervisor"), false, &new, &ignored) == RC_OK) {
            int found = virt_find(new, vm.uuid, &dom);

            if (found > 0) {
                (void)virDomainFree(m->dom);
                (void)virConnectClose(m->conn);
                m->dom = dom;
                m->conn = new;
                return RC_OK;
            }
            (void)virConnectClose(new);
            if (found == 0) {
                return err_set(e, RC_NOT_FOUND, "the VM stopped during the copy");
            }
        }
        ocf_sleep_ms(POLL_MS);
    } while (monotonic_ms() < until);
    return err_set(e, RC_UNREACHABLE, "libvirtd stopped responding");
}

int mirrors_refresh_job_states(struct mirrors *m, struct err *e)
{
    CLEANUP(domain_fini) struct domain now = {.n_disks = 0};
    struct err ignored = ERR_INIT;
    int rc = vm_load_live(m->dom, &now, &ignored);

    if (rc != RC_OK) {
        rc = reconnect_libvirt(m, e);
        rc = rc == RC_OK ? vm_load_live(m->dom, &now, e) : rc;
    }

    for (size_t i = 0; rc == RC_OK && i < m->n; i++) {
        refresh_block_copy_state(m, &m->v[i], &now);
    }
    return rc;
}

/* ---- the new files: sparse, with the options of the old ones ---- */

/* ---- checks ---- */

static int check_qcow2_movable_live(const struct mirror *v, const struct qcow2 *q, struct err *e)
{
    const char *has = q->snapshots > 0 ? "internal snapshots, which would be lost in a live storage migration"
                      : q->data_file ? "an external data file, which cannot be copied while the VM is running"
                                     : NULL;

    if (has == NULL) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED, "disk %s (%s) has %s", v->disk, v->from, has);
    err_hint(e, q->snapshots > 0 ? "delete the snapshots (clusterctl vm snapshot list VM); to keep them, "
                                   "stop the VM and then move the disk"
                                 : "stop the VM, then move the disk");
    return RC_REFUSED;
}

/* Returns the bytes allocated to a file, or 0 if it is missing. */
static unsigned long long allocated_bytes(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 ? (unsigned long long)st.st_blocks * 512 : 0;
}

unsigned long long mirrors_total_bytes_written(const struct mirrors *m)
{
    unsigned long long sum = 0;

    for (size_t i = 0; i < m->n; i++) {
        const struct mirror *v = &m->v[i];

        sum += v->made && v->exact == NULL ? allocated_bytes(v->to) : v->device ? v->done : 0;
    }
    return sum;
}

static bool is_same_volume(const char *a, const char *b)
{
    struct stat x, y;

    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev;
}

unsigned long long mirror_disk_virtual_size(const struct mirrors *m, const struct mirror *v)
{
    virDomainBlockInfo info;

    return virDomainGetBlockInfo(m->dom, v->disk, &info, 0) == 0 ? info.capacity : 0;
}

/* Returns the additional space that the copy of a file needs. If the copy reuses an old image that --keep
 * left behind, that image's data is subtracted. */
static unsigned long long extra_space_for_copy(const char *path)
{
    unsigned long long all = allocated_bytes(path), kept = reuse_kept_file_allocated_bytes(path);

    return all > kept ? all - kept : 0;
}

/* Returns the space needed for a disk and its backing files. A device counts in full, because it does not
 * report holes. */
static unsigned long long space_needed_for_disk(const struct mirrors *m, const struct mirror *v)
{
    struct stat st;
    unsigned long long sum = stat(v->from, &st) == 0 && S_ISREG(st.st_mode) ? extra_space_for_copy(v->from)
                                                                            : mirror_disk_virtual_size(m, v);

    for (size_t i = 0; i < m->backings; i++) {
        sum += m->backing[i].disk == v ? extra_space_for_copy(m->backing[i].from) : 0;
    }
    return sum;
}

/* Checks that the destination volume of disk `moving_disk` has space for all disks that move to it, because a
 * full volume pauses every VM that writes to it. */
static int check_free_space(const struct mirrors *m, const struct mirror *moving_disk, struct err *e)
{
    g_autofree char *folder = g_path_get_dirname(moving_disk->to);
    unsigned long long need = 0, room;
    int rc;

    for (size_t i = 0; i < m->n; i++) {
        g_autofree char *other = g_path_get_dirname(m->v[i].to);

        need += !m->v[i].switched && is_same_volume(folder, other) ? space_needed_for_disk(m, &m->v[i]) : 0;
    }
    rc = volume_check_space(folder, need, &room);
    if (rc == RC_IO) {
        return err_set(e, RC_IO, "'%s': %s", folder, strerror(errno));
    }
    return rc == RC_OK
               ? RC_OK
               : err_set(e, RC_REFUSED,
                         "not enough free space: the disks need %s, but '%s' has %s free, including "
                         "%s reserved for running VMs; free some space first",
                         size_text(need).text, folder, size_text(room).text, size_text(VOLUME_RESERVE).text);
}

/* ---- creating the files ---- */

static int init_raw_file(const struct mirrors *m, const struct mirror *v, int fd, struct err *e)
{
    unsigned long long size = mirror_disk_virtual_size(m, v);

    if (size == 0) {
        return err_set(e, RC_FAILED, "cannot get the size of disk %s from libvirt: %s", v->disk, virt_why());
    }
    return files_init_raw_image(fd, size) ? RC_OK
                                          : err_set(e, RC_IO, "cannot resize '%s' to the size of disk %s: %s",
                                                    v->to, v->disk, strerror(errno));
}

static int init_qcow2_file(const struct mirror *v, struct err *e)
{
    struct qcow2 q = {0};
    int rc = qcow2_read_header(v->from, &q, e);

    rc = rc == RC_OK ? check_qcow2_movable_live(v, &q, e) : rc;
    return rc == RC_OK ? qcow2_create_image(v->to, &q, v->below, v->below_format, e) : rc;
}

/* Activates and opens a destination that is a block device or network disk. An earlier job has created or
 * checked it (D6, D12). If it is larger than the disk, only the range v->part is used, because QEMU copies
 * only between disks of equal size. */
static int open_non_file_target(const struct mirrors *m, struct mirror *v, struct err *e)
{
    unsigned long long size = mirror_disk_virtual_size(m, v);
    bool qcow2 = strcmp(v->old_format, "qcow2") == 0 && v->from[0] == '/', activated;
    struct qcow2 q = {0};
    int rc = qcow2 ? qcow2_read_header(v->from, &q, e) : RC_OK;

    if (size == 0) {
        return err_set(e, RC_FAILED, "cannot get the size of disk %s from libvirt: %s", v->disk, virt_why());
    }
    rc = rc == RC_OK && qcow2 ? check_qcow2_movable_live(v, &q, e) : rc;
    rc = rc == RC_OK ? target_activate_logical_volume(v->to, &activated, e) : rc;
    return rc == RC_OK ? target_verify_disk_before_copy(v->to, size, &v->part, e) : rc;
}

/* Creates the disk's new file, under a name that was never used before (D3). */
static int create_target_file(struct mirrors *m, struct mirror *v, struct err *e)
{
    struct stat st;
    bool reused;
    int fd, rc = RC_OK;

    if (strcmp(v->format, "raw") != 0 && strcmp(v->format, "qcow2") != 0) {
        return err_set(
            e, RC_REFUSED,
            "disk %s (%s) has format %s; only raw and qcow2 images can be moved while the VM is running",
            v->disk, v->from, v->format);
    }
    fd = reuse_kept_file_or_create_target(v->from, v->to, &reused, e);
    if (fd < 0) {
        return fd;
    }
    v->made = true;
    if (stat(v->from, &st) == 0 && S_ISREG(st.st_mode)) {
        (void)fchmod(fd, st.st_mode & 0777); /* libvirt sets the owner to QEMU's user */
    }
    if (v->exact != NULL) {
        m->pace.total += allocated_bytes(v->from);
    } else {
        rc = strcmp(v->format, "raw") == 0 ? init_raw_file(m, v, fd, e) : init_qcow2_file(v, e);
    }
    (void)close(fd);
    return rc == RC_OK ? files_sync_folder(v->to, e) : rc;
}

/* QEMU's block copy writes what the guest sees. */
static int check_disks_are_plain(const struct mirrors *m, struct err *e)
{
    for (size_t i = 0; i < m->n; i++) {
        const struct domain_disk *k = domain_disk(&m->live, m->v[i].disk);

        if (k != NULL && !m->v[i].switched && encryption_refuse_plain_copy(k, "a live copy", e) != RC_OK) {
            err_hint(e, "stop the VM, then move the disk");
            return RC_REFUSED;
        }
    }
    return RC_OK;
}

int mirrors_create_target_files(struct mirrors *m, struct err *e)
{
    int rc = check_disks_are_plain(m, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = exact_choose_disks_to_byte_copy(m, e);
    for (size_t i = 0; i < m->backings; i++) {
        (void)reuse_add_candidate_file(m->backing[i].from, m->backing[i].to);
        m->pace.total += allocated_bytes(m->backing[i].from);
    }
    reuse_none_if_any_is_a_backing_file();
    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        rc = m->v[i].device ? RC_OK : volume_make_parent_dirs(m->v[i].to, e);
        rc = rc == RC_OK && !m->v[i].device ? check_free_space(m, &m->v[i], e) : rc;
    }
    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        rc = m->v[i].switched ? RC_OK
             : m->v[i].device ? open_non_file_target(m, &m->v[i], e)
                              : create_target_file(m, &m->v[i], e);
    }
    if (rc != RC_OK) {
        bitmaps_remove(m);
        mirrors_delete_unused_files(m);
    }
    return rc;
}

static void sync_file(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);

    if (fd >= 0) {
        (void)fdatasync(fd); /* errors are ignored: QEMU syncs again and sees them */
        (void)close(fd);
    }
}

static const struct mirrors *synced;

static int sync_source_and_target_files(void)
{
    for (size_t i = 0; i < synced->n; i++) {
        if (!synced->v[i].switched) {
            sync_file(synced->v[i].from);
            sync_file(synced->v[i].to);
        }
    }
    return OCF_SUCCESS;
}

void mirrors_sync_files_with_timeout(const struct mirrors *m)
{
    CLEANUP(buf_fini) struct buf said = BUF_INIT;

    synced = m;
    (void)bounded_ask(sync_source_and_target_files, ocf_int("stall_ms"), &said);
}

bool mirror_volume_is_full(const struct mirror *v)
{
    unsigned long long room;

    return !v->device && volume_check_space(v->to, 0, &room) != RC_IO && room < FULL;
}

void mirrors_delete_unused_files(struct mirrors *m)
{
    bool unused = true;

    exact_free_all_copy_state(m);
    for (size_t i = 0; i < m->n; i++) {
        struct mirror *v = &m->v[i];

        /* Delete the file only if no block job, VM or other writer uses it (D3). */
        if (v->made && !v->switched && v->state == MIRROR_NONE && imagelock_is_written(v->to) != 1) {
            v->made = unlink(v->to) < 0;
        }
        unused = unused && !v->made && !v->switched;
    }
    for (size_t i = 0; i < m->backings && unused; i++) {
        m->backing[i].made = m->backing[i].made && unlink(m->backing[i].to) < 0;
    }
}
