/*
 * mirror_backing.c - copies the backing files of a running VM during a storage migration. QEMU only reads
 * them, so a plain file copy is enough.
 */
#include "move/mirror.h"

#include <fcntl.h>
#include <string.h>

#include "common/net_disk.h"
#include "common/rc.h"
#include "domain/xml_read.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "volume/volume.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "move/reuse.h"

#define X(text) ((const xmlChar *)(text))

/* Returns the backing file of image k in domain d, or NULL if it has none. */
static const struct domain_disk *backing_file_of_image(const struct domain *d, const struct domain_disk *k)
{
    return k + 1 < d->disks + d->n_disks && k[1].below > 0 ? k + 1 : NULL;
}

static const char *format_of_image(const struct mirrors *m, const struct domain_disk *k)
{
    const xmlNode *format = xml_child(k->node, "format", false);
    AUTO_XML_TEXT xmlChar *type = format != NULL ? xmlGetNoNsProp(format, X("type")) : NULL;
    const xmlChar *kept = type != NULL ? xmlDictLookup(m->live.texts, type, -1) : NULL;

    return k->below == 0 ? image_format(k) : kept != NULL ? (const char *)kept : "raw";
}

/* Returns the new path of an image, or NULL if the image does not move. */
static const char *new_path_of_image(const struct mirrors *m, const char *image)
{
    for (size_t i = 0; i + 1 < m->paths.n; i += 2) {
        if (strcmp(m->paths.v[i], image) == 0 || files_same(m->paths.v[i], image)) {
            return m->paths.v[i + 1];
        }
    }
    return NULL;
}

/* Returns true if the image's own header gives everything that the live XML says about it, such as its
 * backing file. After the VM switches to the copies, libvirt can learn this only from the headers. */
static bool header_matches_xml(const struct mirrors *m, const struct domain_disk *k)
{
    const struct domain_disk *below = backing_file_of_image(&m->live, k);
    const char *format = format_of_image(m, k);
    struct image_backing header;
    struct qcow2 q;

    if (k->file[0] == '\0' || xml_child(k->source_node, "slices", false) != NULL ||
        xml_child(k->source_node, "encryption", false) != NULL ||
        xml_child(k->node, "encryption", false) != NULL) {
        return false;
    }
    if (strcmp(format, "qcow2") != 0) {
        return strcmp(format, "raw") == 0;
    }
    if (qcow2_read_header(k->source, &q, NULL) != RC_OK || q.encrypted || q.data_file ||
        image_read_backing_info(k->source, format, &header) != RC_OK) {
        return false;
    }
    return below == NULL ? header.whole
                         : header.by_path && files_same(header.backing, below->source) &&
                               strcmp(header.format, format_of_image(m, below)) == 0;
}

static void add_backing_file(struct mirrors *m, struct mirror *v, const struct domain_disk *backing_image)
{
    const struct domain_disk *below = backing_file_of_image(&m->live, backing_image);
    struct backing_file *f = &m->backing[m->backings];

    *f = (struct backing_file){
        .from = backing_image->source, .to = new_path_of_image(m, backing_image->source), .disk = v};
    if (below != NULL) {
        f->below =
            new_path_of_image(m, below->source) != NULL ? new_path_of_image(m, below->source) : below->source;
    }
    for (size_t i = 0; i < m->backings; i++) {
        if (m->backing[i].to == f->to) {
            return; /* already added for another disk */
        }
    }
    m->backings++;
}

void backing_plan_file_copies(struct mirrors *m, const struct domain_disk *disk, struct mirror *v)
{
    const struct domain_disk *first = backing_file_of_image(&m->live, disk);
    bool copyable = true;
    size_t moving = 0;

    if (first != NULL && new_path_of_image(m, first->source) != NULL &&
        strcmp(new_path_of_image(m, first->source), v->to) == 0) {
        return; /* same destination as the disk itself: flatten the chain */
    }
    for (const struct domain_disk *k = first; k != NULL; k = backing_file_of_image(&m->live, k)) {
        const char *to = new_path_of_image(m, k->source);

        if (to != NULL) { /* Every image between the disk and this backing file must move too, or it would
                             keep its old backing file. */
            copyable = copyable && ++moving == k->below && !disk_is_device_or_network(to) &&
                       header_matches_xml(m, k);
        }
    }
    if (!copyable || m->backings + moving > MIRRORS_MAX) {
        ocf_say("note: the backing files of disk %s cannot be copied separately, so they are merged into the "
                "copy",
                v->disk);
        return;
    }
    for (size_t i = 0; i < moving; i++) {
        add_backing_file(m, v, first + i);
    }
    if (first != NULL) {
        v->below = moving > 0 ? new_path_of_image(m, first->source) : first->source;
        v->below_format = format_of_image(m, first);
    }
    v->can_be_exact = disk->writable && header_matches_xml(m, disk);
}

int mirror_open_source_image(const struct mirrors *m, const char *path, struct stat *st, struct err *e)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0) {
        return err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    }
    if (fstat(fd, st) < 0 || qemu_has_open(m->pace.qemu, st) != 1) {
        (void)close(fd);
        return err_set(e, RC_REFUSED, "'%s' is not the file that the VM has open (D1)", path);
    }
    return fd;
}

static int copy_backing_file(struct mirrors *m, struct backing_file *f, struct err *e)
{
    AUTO_CLOSE int from = mirror_open_source_image(m, f->from, &f->st, e);
    AUTO_CLOSE int to = -1;
    bool reused = false;
    int rc = from < 0 ? from : volume_make_parent_dirs(f->to, e);

    to = rc == RC_OK ? reuse_kept_file_or_create_target(f->from, f->to, &reused, e) : rc;
    if (to < 0) {
        return to;
    }
    f->made = true;
    (void)fchmod(to, f->st.st_mode & 0777);
    rc = reused ? copy_all_changed_blocks(&m->pace, &(struct copy_pair){from, to, f->from, f->to}, e)
                : copy_file_contents(&m->pace, from, f->from, to, f->to, e);
    rc = rc == RC_OK && f->below != NULL ? image_change_backing_file(f->to, f->below, e) : rc;
    return rc == RC_OK ? files_sync_folder(f->to, e) : rc;
}

int backing_copy_all_files(struct mirrors *m, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < m->backings && rc == RC_OK; i++) {
        rc = copy_backing_file(m, &m->backing[i], e);
    }
    return rc;
}

static bool is_backing_chain_unchanged(const struct domain *before, const struct domain *after,
                                       const char *disk_name)
{
    const struct domain_disk *a = domain_disk(before, disk_name), *b = domain_disk(after, disk_name);

    while (a != NULL && b != NULL && strcmp(a->source, b->source) == 0) {
        a = backing_file_of_image(before, a);
        b = backing_file_of_image(after, b);
    }
    return a == NULL && b == NULL;
}

int backing_check_files_unchanged(const struct mirrors *m, const struct domain *current_domain, struct err *e)
{
    for (size_t i = 0; i < m->n; i++) {
        if (!is_backing_chain_unchanged(&m->live, current_domain, m->v[i].disk)) {
            return err_set(e, RC_FAILED,
                           "a snapshot or block job changed the images of disk %s during the copy",
                           m->v[i].disk);
        }
    }
    for (size_t i = 0; i < m->backings; i++) {
        const struct backing_file *f = &m->backing[i];
        struct stat st = {0};
        AUTO_CLOSE int fd = mirror_open_source_image(m, f->from, &st, e);

        if (fd < 0) {
            return fd;
        }
        if (st.st_mtim.tv_sec != f->st.st_mtim.tv_sec || st.st_mtim.tv_nsec != f->st.st_mtim.tv_nsec) {
            return err_set(e, RC_FAILED, "backing file '%s' was modified during the copy", f->from);
        }
    }
    return RC_OK;
}
