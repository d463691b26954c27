#include "import/layer.h"

#include <inttypes.h>
#include <libnbd.h>
#include <string.h>

#include "common/rc.h"
#include "common/units.h"
#include "disk/image_length.h"
#include "disk/qemu_img.h"
#include "import/foreign_vm.h"
#include "create/progress.h"
#include "import/report.h"
#include "import/scratch.h"
#include "volume/volume.h"

#define SECTOR       512
#define CLUSTER_SIZE 65536

DEFINE_CLEANUP(cleanup_nbd_handle, struct nbd_handle *, nbd_close)

/* ---- the chain ---- */

static int keep_extent(void *context, const struct vmdk_extent *extent, struct err *e)
{
    (void)e;
    *(struct vmdk_extent *)context = *extent;
    return RC_OK;
}

static int read_layer(const struct esxi *host, const char *name, struct layer *out,
                      struct vmdk_descriptor *descriptor, struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc = esxi_read_file(host, name, &text, e);

    rc = rc != RC_OK
             ? rc
             : vmdk_descriptor_parse((const char *)text.data, keep_extent, &out->extent, descriptor, e);
    if (rc != RC_OK) {
        return rc;
    }
    out->id = descriptor->id;
    if (descriptor->extent_count != 1 || !descriptor->has_id || out->extent.first_sector != 0 ||
        out->extent.sectors > FOREIGN_DISK_BYTES_MAX / SECTOR ||
        out->extent.flat != (descriptor->parent[0] == '\0')) {
        (void)err_set(e, RC_BAD_INPUT, "the disk is not stored as on a VMFS or NFS datastore");
        err_hint(e, "export the VM as an OVF or OVA, and import that");
        return RC_BAD_INPUT;
    }
    return untrusted_name_check(out->extent.name, e);
}

int layer_read_chain(const struct esxi *host, const char *descriptor_name, struct chain *out, struct err *e)
{
    struct vmdk_descriptor child = {0}, descriptor = {0};

    (void)snprintf(child.parent, sizeof child.parent, "%s", descriptor_name);
    for (out->layers = 0; child.parent[0] != '\0'; child = descriptor) {
        struct layer layer;
        int rc = out->layers < CHAIN_MAX ? read_layer(host, child.parent, &layer, &descriptor, e)
                                         : err_set(e, RC_BAD_INPUT, "the disk has too many snapshots");

        if (rc == RC_OK && out->layers > 0 &&
            (layer.id != child.parent_id || layer.extent.sectors != out->layer[0].extent.sectors)) {
            rc = err_set(e, RC_BAD_INPUT, "the disk does not match its snapshot");
            err_hint(e, "if VMware is removing a snapshot, wait for that and repeat the command");
        }
        if (rc != RC_OK) {
            err_wrap(e, "disk '%s'", printable(child.parent).text);
            return rc;
        }
        memmove(out->layer + 1, out->layer, out->layers++ * sizeof layer);
        out->layer[0] = layer;
    }
    return RC_OK;
}

/* ---- downloading ---- */

struct download {
    const char *name;
    uint64_t at, expected;
    struct nbd_handle *nbd; /* the base goes straight to the image, */
    int fd;                 /* and a delta to a scratch file */
};

static void advance(struct download *d, size_t len)
{
    d->at += len;
    if (d->expected > 0 && d->at <= d->expected) {
        (void)progress_report_to_operation((double)d->at / (double)d->expected);
    }
    report_progress("copying '%s': %s of %s", printable(d->name).text, size_text(d->at).text,
                    size_text(d->at > d->expected ? d->at : d->expected).text);
}

static int fail_nbd(struct err *e)
{
    return err_set(e, RC_IO, "cannot write the disk: %s", nbd_get_error());
}

static bool is_zero_cluster(const uint8_t *data, size_t left)
{
    return left >= CLUSTER_SIZE && scratch_is_zero(data, CLUSTER_SIZE);
}

static int write_base(void *context, const uint8_t *data, size_t len, struct err *e)
{
    struct download *d = context;

    if (d->at + len > d->expected) {
        return err_set(e, RC_BAD_INPUT, "the file is longer than its descriptor states");
    }
    for (size_t at = 0, end; at < len; at = end) {
        bool is_zero = is_zero_cluster(data + at, len - at);

        for (end = at + CLUSTER_SIZE; end < len && is_zero_cluster(data + end, len - end) == is_zero;) {
            end += CLUSTER_SIZE;
        }
        end = end < len ? end : len;
        if ((is_zero ? nbd_zero(d->nbd, end - at, d->at + at, 0)
                     : nbd_pwrite(d->nbd, data + at, end - at, d->at + at, 0)) != 0) {
            return fail_nbd(e);
        }
    }
    advance(d, len);
    return RC_OK;
}

static int copy_base(const struct esxi *host, const struct layer *layer, const char *image, struct err *e)
{
    const char *argv[] = {"qemu-nbd", "--format=qcow2", "--cache=none", "--discard=unmap", "--", image, NULL};
    CLEANUP(cleanup_nbd_handle) struct nbd_handle *nbd = nbd_create();
    struct download d = {.name = layer->extent.name, .expected = layer->extent.sectors * SECTOR, .nbd = nbd};
    int rc;

    if (nbd == NULL || nbd_connect_systemd_socket_activation(nbd, (char **)(uintptr_t)argv) != 0) {
        return fail_nbd(e);
    }
    rc = esxi_stream_file(host, d.name, write_base, &d, e);
    if (rc == RC_OK && d.at != d.expected) {
        return err_set(e, RC_BAD_INPUT, "the file is shorter than its descriptor states");
    }
    return rc == RC_OK && (nbd_flush(nbd, 0) != 0 || nbd_shutdown(nbd, 0) != 0) ? fail_nbd(e) : rc;
}

static int write_delta(void *context, const uint8_t *data, size_t len, struct err *e)
{
    struct download *d = context;
    int rc = scratch_write(d->fd, d->at, data, len, e);

    advance(d, len);
    return rc;
}

/* ---- applying a delta ---- */

/* Only these two kinds of sparse file are accepted, because neither can refer to another file. */
static int write_descriptor(int fd, int delta_fd, const char *delta_path, uint64_t sectors, struct err *e)
{
    char magic[8] = "";
    bool is_vmfs_sparse = pread(delta_fd, magic, sizeof magic, 0) > 0 && memcmp(magic, "COWD", 4) == 0;

    if (!is_vmfs_sparse && memcmp(magic, "\xbe\xba\xfe\xca\0\0\0\0", sizeof magic) != 0) {
        return err_set(e, RC_BAD_INPUT, "the snapshot is in neither vmfsSparse nor seSparse format");
    }
    return dprintf(fd, "version=1\nCID=1\nparentCID=ffffffff\ncreateType=\"%s\"\nRW %" PRIu64 " %s \"%s\"\n",
                   is_vmfs_sparse ? "vmfsSparse" : "seSparse", sectors,
                   is_vmfs_sparse ? "VMFSSPARSE" : "SESPARSE", delta_path) > 0
               ? RC_OK
               : err_set(e, RC_IO, "cannot write a temporary file: %s", strerror(errno));
}

static bool on_merge_progress(double fraction)
{
    (void)fraction;
    report_progress("merging a snapshot into the disk");
    return true;
}

/* `convert -B` copies only what the delta has, provided that the delta has a backing file. Without one, it
 * would write zeros everywhere else. The stand-in is never read. */
static int merge_delta(const char *descriptor, uint64_t sectors, const char *image, struct err *e)
{
    char overlay[PATH_MAX], source[PATH_MAX + 256];
    AUTO_CLOSE int overlay_fd = scratch_create(overlay, e);
    const struct qemu_img_convert convert = {.source = source,
                                             .target = overlay,
                                             .target_format = "qcow2",
                                             .target_cache = "none",
                                             .backing = image,
                                             .on_progress = on_merge_progress};
    const char *const commit[] = {"qemu-img", "commit", "-d", "-t", "none", "-f", "qcow2", overlay, NULL};
    int rc;

    (void)snprintf(source, sizeof source,
                   "json:{\"driver\":\"vmdk\",\"file\":{\"driver\":\"file\",\"filename\":\"%s\"},"
                   "\"backing\":{\"driver\":\"null-co\",\"size\":%" PRIu64 "}}",
                   descriptor, sectors * SECTOR);
    if (overlay_fd < 0) {
        return overlay_fd;
    }
    rc = qemu_img_convert(&convert, e);
    if (rc != RC_OK) {
        return rc;
    }
    return qemu_img_run(commit, on_merge_progress, e);
}

static int copy_delta(const struct esxi *host, const struct layer *layer, uint64_t bytes, const char *image,
                      struct err *e)
{
    struct untrusted_file delta;
    char descriptor[PATH_MAX];
    AUTO_CLOSE int delta_fd = scratch_begin_file(layer->extent.name, &delta, e);
    AUTO_CLOSE int descriptor_fd = delta_fd < 0 ? delta_fd : scratch_create(descriptor, e);
    struct download d = {.name = layer->extent.name, .expected = bytes, .fd = delta_fd};
    int rc = descriptor_fd < 0 ? descriptor_fd : esxi_stream_file(host, d.name, write_delta, &d, e);

    delta.size = d.at;
    if (rc == RC_OK) {
        rc = scratch_finish_file(delta_fd, &delta, e);
    }
    if (rc == RC_OK) {
        rc = image_length_check_vmdk(&delta, e);
    }
    if (rc == RC_OK) {
        rc = write_descriptor(descriptor_fd, delta_fd, delta.path, layer->extent.sectors, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    return merge_delta(descriptor, layer->extent.sectors, image, e);
}

int layer_copy(const struct esxi *host, const struct layer *layer, const char *image, struct err *e)
{
    unsigned long long needed, available = 0;
    uint64_t bytes;
    int rc = esxi_allocated_bytes(host, layer->extent.name, &bytes, e);

    /* A delta is downloaded, converted and merged. */
    needed = layer->extent.flat ? bytes : 3 * bytes;
    if (rc == RC_OK && volume_check_space(image, needed, &available) == RC_REFUSED) {
        rc = err_set(e, RC_REFUSED, "the copy needs %s, but the volume has only %s free, including a reserve",
                     size_text(needed).text, size_text(available).text);
        err_hint(e, "free some space, then repeat the command");
    }
    if (rc == RC_OK) {
        rc = layer->extent.flat ? copy_base(host, layer, image, e) : copy_delta(host, layer, bytes, image, e);
    }
    if (rc != RC_OK) {
        err_wrap(e, "'%s'", printable(layer->extent.name).text);
    }
    return rc;
}
