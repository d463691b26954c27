/*
 * mirror_exact.c - makes an exact (byte for byte) copy of a running VM's image.
 *
 * Unlike QEMU's block copy, an exact copy keeps internal snapshots, skips holes, and can update a file
 * kept from an earlier move. The agent copies the file itself, and then the parts that the guest has
 * written since.
 *
 * libvirt switches files only at the end of a block copy. The paused VM therefore gets an empty overlay,
 * whose shallow block copy has nothing to do. The guest never runs on the overlay, so the old file has
 * every write (D2).
 */
#include "common/clock.h"
#include "move/mirror.h"

#include <fcntl.h>
#include <string.h>

#include "common/rc.h"
#include "common/units.h"
#include "domain/xml_read.h"
#include "base/ocf.h"
#include "base/virt.h"
#include "disk/image.h"
#include "disk/qcow2_walk.h"
#include "vm/vm.h"
#include "move/block_node.h"
#include "move/reuse.h"

#define SERVER_MS 10000
/* The guest can be paused once one round of copying its recent writes covers at most this many bytes, or
 * takes at most SHORT_MS. */
#define SMALL    (8u << 20)
#define SHORT_MS 200
#define UNDO_MS  15000
#define POLL_MS  5
#define LARGE    (UINT64_C(256) << 30)
#define SPARSE   16          /* a disk is sparse if at most 1/16 of it is data */
#define L2_MAX   (64u << 20) /* most bytes of qcow2 L2 tables to compare while the guest is paused */
#define X(text)  ((const xmlChar *)(text))

struct exact {
    char node[BLOCK_NODE_NAME_SIZE]; /* QEMU's block node name of the image */
    uint64_t size;                   /* the disk's virtual size */
    struct copy_pace *pace;
    struct copy_pair files;
    struct qcow2_walk walk;
};

static bool is_qcow2(const struct mirror *v)
{
    return strcmp(v->format, "qcow2") == 0;
}

static int copy_changes_in_image_range(void *ctx, struct range part, struct err *e)
{
    struct exact *x = ctx;

    return copy_changed_blocks_in_range(x->pace, &x->files, part.at, part.end, e);
}

/* ---- selecting the disks ---- */

static void free_exact_copy(struct mirror *v)
{
    struct exact *x = STEAL(v->exact);

    if (x != NULL) {
        cleanup_close(&x->files.from);
        cleanup_close(&x->files.to);
        qcow2_walk_fini(&x->walk);
        free(x);
    }
}

/* Adds a dirty bitmap to the image's block node. Since libvirt 10, a raw image has only a storage node. */
static int start_tracking_guest_writes(const struct mirrors *m, struct mirror *v, struct err *e)
{
    const unsigned long index = block_node_index_of_disk(domain_disk(&m->live, v->disk));
    struct exact *x = v->exact;

    block_node_name(x->node, index, "format");
    if (is_qcow2(v)) {
        return bitmap_start_tracking_writes(m, x->node, e);
    }
    if (bitmap_start_tracking_writes(m, x->node, &(struct err)ERR_INIT) == RC_OK) {
        return RC_OK;
    }
    block_node_name(x->node, index, "storage");
    return bitmap_start_tracking_writes(m, x->node, e);
}

/* Sets up an exact copy, and tries out reading the dirty bitmap and the qcow2 tables, so that problems
 * show before anything is copied. */
static int prepare_exact_copy(struct mirrors *m, struct mirror *v, uint64_t max_l2_table_bytes, struct err *e)
{
    CLEANUP(buf_fini) struct buf written = BUF_INIT;
    struct exact *x = calloc(1, sizeof *x);
    struct stat st;
    int rc;

    if (x == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    v->exact = x;
    x->size = mirror_disk_virtual_size(m, v);
    x->pace = &m->pace;
    x->files = (struct copy_pair){mirror_open_source_image(m, v->from, &st, e), -1, v->from, v->to};
    x->walk = (struct qcow2_walk){
        .fd = x->files.from, .path = v->from, .visit = copy_changes_in_image_range, .ctx = x};
    x->walk.most_l2_bytes = max_l2_table_bytes;
    if (x->files.from < 0) {
        return x->files.from;
    }
    copy_enable_direct_io(x->files.from);
    rc = start_tracking_guest_writes(m, v, e);
    rc = rc == RC_OK ? bitmap_collect_writes(m, x->node, SERVER_MS, &written, e) : rc;
    return rc == RC_OK && is_qcow2(v) ? qcow2_walk_changed_ranges(&x->walk, NULL, 0, e) : rc;
}

/*
 * Returns true if the disk is large and sparse and its copy has no backing file. A block copy would then
 * be wasteful: it writes zeros over the whole disk, its time grows with the disk's size, and a qcow2 copy
 * gets 128 MiB of tables per TiB.
 */
static bool is_large_and_sparse(const struct mirrors *m, const struct mirror *v)
{
    uint64_t size = mirror_disk_virtual_size(m, v);
    struct stat st;

    return v->below == NULL && size >= LARGE && stat(v->from, &st) == 0 && S_ISREG(st.st_mode) &&
           copy_estimate_bytes_for_file(&st) < size / SPARSE;
}

/* Chooses an exact copy for a disk that has internal snapshots, mostly holes, or an old image that --keep
 * left at the destination. A qcow2 disk also gets one if the parameter `keep` is set, because a block copy
 * rearranges the file, and a move back could then reuse nothing. */
static int choose_copy_method(struct mirrors *m, struct mirror *v, struct err *e)
{
    struct qcow2 q = {0};
    struct err why = ERR_INIT;
    bool needed = is_qcow2(v) && qcow2_read_header(v->from, &q, NULL) == RC_OK && q.snapshots > 0;
    bool useful = reuse_add_candidate_file(v->from, v->to) || (is_qcow2(v) && ocf_bool("keep"));
    bool sparse = !needed && !useful && is_large_and_sparse(m, v);

    if ((!needed && !useful && !sparse) || prepare_exact_copy(m, v, sparse ? L2_MAX : 0, &why) == RC_OK) {
        return RC_OK;
    }
    free_exact_copy(v);
    reuse_drop_candidate_file(v->from, why.msg);
    if (sparse) {
        ocf_say("note: the copy of disk %s cannot skip its holes: %s", v->disk, why.msg);
    }
    return needed ? err_set(e, why.rc, "cannot copy the internal snapshots of disk %s: %s", v->disk, why.msg)
                  : RC_OK;
}

int exact_choose_disks_to_byte_copy(struct mirrors *m, struct err *e)
{
    int rc = RC_OK;

    bitmaps_remove(m);
    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        rc = m->v[i].can_be_exact ? choose_copy_method(m, &m->v[i], e) : RC_OK;
    }
    return rc;
}

bool has_exact_copies(const struct mirrors *m)
{
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].exact != NULL) {
            return true;
        }
    }
    return false;
}

/* ---- copying ---- */

int exact_run_initial_image_copy(struct mirrors *m, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        struct exact *x = m->v[i].exact;

        if (x != NULL) {
            x->files.to = open(x->files.to_name, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
            rc = x->files.to >= 0
                     ? copy_all_changed_blocks(x->pace, &x->files, e)
                     : err_set(e, RC_IO, "cannot open '%s': %s", x->files.to_name, strerror(errno));
        }
    }
    return rc;
}

static int copy_changed_ranges(const struct mirrors *m, const struct mirror *v, struct err *e)
{
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    struct exact *x = v->exact;
    int rc = bitmap_collect_writes(m, x->node, 0, &list, e);
    const struct range *written = (const void *)list.data;
    size_t n = list.len / sizeof *written;

    for (size_t i = 0; i < n; i++) {
        x->pace->total += written[i].end - written[i].at;
    }
    rc = rc == RC_OK && is_qcow2(v) ? qcow2_walk_changed_ranges(&x->walk, written, n, e) : rc;
    for (size_t i = 0; i < n && rc == RC_OK && !is_qcow2(v); i++) {
        rc = copy_changes_in_image_range(x, written[i], e);
    }
    return rc == RC_OK ? copy_resize_and_sync_target(&x->files, e) : rc;
}

static int copy_changed_ranges_of_all_disks(struct mirrors *m, struct err *e)
{
    int rc = mirrors_refresh_job_states(m, e);

    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        rc = m->v[i].exact != NULL ? copy_changed_ranges(m, &m->v[i], e) : RC_OK;
    }
    return rc;
}

int exact_copy_changes_until_caught_up(struct mirrors *m, struct err *e)
{
    uint64_t least = UINT64_MAX;
    long better_ms = 0;

    while (has_exact_copies(m) && !ocf_bool("quick")) {
        uint64_t before = m->pace.total, written;
        long began = monotonic_ms();
        int rc = copy_changed_ranges_of_all_disks(m, e);

        written = m->pace.total - before;
        if (rc != RC_OK || written <= SMALL || monotonic_ms() - began <= SHORT_MS) {
            return rc;
        }
        if (written < least) {
            least = written - written / 8;
            better_ms = monotonic_ms();
        } else if (monotonic_ms() - better_ms > ocf_int("stall_ms")) {
            return mirrors_fail_guest_writes_too_fast(written, e);
        }
    }
    return RC_OK;
}

/* ---- the overlay ---- */

static void add_snapshot_disk_xml(const struct mirrors *m, const char *disk_name, xmlNode *disks_element)
{
    xmlNode *disk = xmlNewChild(disks_element, NULL, X("disk"), NULL);

    (void)xmlSetProp(disk, X("name"), X(disk_name));
    (void)xmlSetProp(disk, X("snapshot"), X("no"));
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].exact != NULL && strcmp(m->v[i].disk, disk_name) == 0) {
            (void)xmlSetProp(disk, X("snapshot"), X("external"));
            (void)xmlSetProp(xmlNewChild(disk, NULL, X("source"), NULL), X("file"), X(m->v[i].overlay));
        }
    }
}

/* Puts an empty overlay on each disk with an exact copy. QEMU then flushes the old images' metadata and
 * bitmaps, and reopens them read-only. */
static int add_temporary_overlays(const struct mirrors *m, const struct domain *current_domain, struct err *e)
{
    static const char empty[] = "<domainsnapshot><name>clusterd-switch</name><disks/></domainsnapshot>";
    AUTO_XML_DOC xmlDoc *doc = xml_read(empty, sizeof empty - 1, "the description of a snapshot", e);
    AUTO_XML_TEXT xmlChar *text = NULL;
    virDomainSnapshotPtr snapshot;
    int len;

    for (size_t i = 0; doc != NULL && i < current_domain->n_disks; i++) {
        if (current_domain->disks[i].below == 0 && current_domain->disks[i].target[0] != '\0') {
            add_snapshot_disk_xml(m, current_domain->disks[i].target,
                                  xml_child(xmlDocGetRootElement(doc), "disks", false));
        }
    }
    if (doc != NULL) {
        xmlDocDumpMemory(doc, &text, &len);
    }
    if (text == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    snapshot =
        virDomainSnapshotCreateXML(m->dom, (const char *)text,
                                   VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY | VIR_DOMAIN_SNAPSHOT_CREATE_ATOMIC |
                                       VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA);
    if (snapshot == NULL) {
        return err_set(e, RC_FAILED, "cannot create a temporary overlay for the switch: %s", virt_why());
    }
    (void)virDomainSnapshotFree(snapshot);
    return RC_OK;
}

/* Fails if a disk that QEMU's block copy moves has gained an internal snapshot, which the copy would lose.
 * libvirt refuses snapshots during a block copy, but block copies start only after the agent has copied
 * the other files itself. */
static int check_no_internal_snapshots(const struct mirror *v, struct err *e)
{
    struct qcow2 q = {0};
    bool qcow2 = strcmp(v->old_format, "qcow2") == 0 && v->from[0] == '/';
    int rc = qcow2 && v->exact == NULL && !v->switched ? qcow2_read_header(v->from, &q, e) : RC_OK;

    return rc == RC_OK && q.snapshots > 0
               ? err_set(e, RC_FAILED, "a snapshot of disk %s was created during the copy", v->disk)
               : rc;
}

int exact_finish_copies_while_paused(struct mirrors *m, struct err *e)
{
    CLEANUP(domain_fini) struct domain now = {.n_disks = 0};
    int rc;

    if (!has_exact_copies(m) && m->backings == 0) {
        return RC_OK;
    }
    rc = vm_load_live(m->dom, &now, e);
    rc = rc == RC_OK ? backing_check_files_unchanged(m, &now, e) : rc;
    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        if (m->v[i].exact != NULL && mirror_disk_virtual_size(m, &m->v[i]) != m->v[i].exact->size) {
            rc = err_set(e, RC_FAILED, "disk %s was resized during the copy", m->v[i].disk);
        }
        rc = rc == RC_OK ? check_no_internal_snapshots(&m->v[i], e) : rc;
    }
    m->pace.limit = 0;
    rc = rc == RC_OK && has_exact_copies(m) ? add_temporary_overlays(m, &now, e) : rc;
    rc = rc == RC_OK ? copy_changed_ranges_of_all_disks(m, e) : rc;
    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        const struct mirror *v = &m->v[i];

        rc = v->exact != NULL && v->below != NULL ? image_change_backing_file(v->to, v->below, e) : RC_OK;
    }
    return rc;
}

/* Removes the disk's temporary overlay. A block commit is used, because an operator might have resumed the
 * VM, which then wrote to the overlay. The pivot is retried, because libvirt refuses it until the commit
 * is ready. */
static int remove_overlay(struct mirrors *m, const struct mirror *v, struct err *e)
{
    long until = monotonic_ms() + UNDO_MS;
    virDomainBlockJobInfo job;
    int rc = RC_OK;

    while (rc == RC_OK && v->on_overlay) {
        if (virDomainGetBlockJobInfo(m->dom, v->disk, &job, 0) == 1) {
            (void)virDomainBlockJobAbort(m->dom, v->disk, VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT);
        } else {
            (void)virDomainBlockCommit(m->dom, v->disk, NULL, NULL, 0,
                                       VIR_DOMAIN_BLOCK_COMMIT_ACTIVE | VIR_DOMAIN_BLOCK_COMMIT_SHALLOW);
        }
        if (monotonic_ms() >= until) {
            return err_set(e, RC_TIMED_OUT, "cannot remove the temporary overlay '%s' from disk %s: %s",
                           v->overlay, v->disk, virt_why());
        }
        ocf_sleep_ms(POLL_MS);
        rc = mirrors_refresh_job_states(m, e);
    }
    return rc;
}

int exact_remove_overlays(struct mirrors *m, struct err *e)
{
    int rc = RC_OK;

    bitmaps_remove(m);
    for (size_t i = 0; i < m->n && rc == RC_OK; i++) {
        rc = remove_overlay(m, &m->v[i], e);
        rc = rc == RC_OK ? overlay_check_unused(m, &m->v[i], e) : rc;
        if (rc == RC_OK && access(m->v[i].overlay, F_OK) == 0 && unlink(m->v[i].overlay) == 0) {
            (void)files_sync_folder(m->v[i].overlay, NULL);
        }
    }
    return rc;
}

void exact_free_all_copy_state(struct mirrors *m)
{
    for (size_t i = 0; i < m->n; i++) {
        free_exact_copy(&m->v[i]);
    }
}
