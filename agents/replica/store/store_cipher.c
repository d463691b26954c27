/*
 * store_cipher.c - the disks that a replica holds in encrypted form (delta/cipher.h).
 *
 * QEMU cannot read that form. So instead of an overlay, a failover or test gets a full copy in a LUKS image.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/rc.h"
#include "replica/delta/cipher.h"
#include "replica/delta/disk.h"
#include "replica/store/store_impl.h"

#define COPY_BYTES (2u << 20)

/* ---- which keys are in use ---- */

static void add_key(struct disk_keys *keys, const char *xml, const char *disk)
{
    struct cipher_label label;

    (void)cipher_find_label(xml, disk, &label);
    (void)snprintf(keys->disk[keys->disks].name, sizeof keys->disk->name, "%.31s", disk);
    memcpy(keys->disk[keys->disks++].check, label.check, sizeof label.check);
}

static int get_keys_of_pending_delta(const struct store *s, struct disk_keys *out, struct err *e)
{
    static struct delta_head head;
    AUTO_DELTA struct delta_reader *reader = NULL;
    AUTO_CLOSE int fd = -1;
    char path[STORE_PATH];

    store_pending_delta_path(s, &s->has->waiting[s->has->waitings - 1], path);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return err_set(e, RC_BUSY, "the replica site is applying the last disk changes");
    }
    if (delta_open_reader(&reader, fd, &head, e) != RC_OK) {
        return RC_CORRUPT;
    }
    for (unsigned i = 0; i < head.disks; i++) {
        add_key(out, head.xml, head.disk[i].name);
    }
    return RC_OK;
}

int store_get_disk_keys(const struct store *s, struct disk_keys *out, struct err *e)
{
    const struct layer *top = s->has->layers > 0 ? s->has->layer[s->has->layers - 1] : NULL;
    const char *xml = top != NULL ? store_domain_xml_for_layer(s, top) : NULL;

    out->disks = 0;
    if (s->has->waitings > 0) {
        return get_keys_of_pending_delta(s, out, e);
    }
    for (unsigned i = 0; xml != NULL && i < top->disks; i++) {
        add_key(out, xml, top->disk[i].name);
    }
    return RC_OK;
}

/* ---- LUKS copies ---- */

/* Returns the size of the disk's backing chain, which its data cannot exceed. */
static uint64_t estimate_data(const struct store *s, const struct layer_disk *d)
{
    char path[STORE_PATH];
    uint64_t bytes = 0;
    struct stat st;

    for (unsigned i = 0; i < s->has->layers; i++) {
        const struct layer_disk *image = layer_find_disk(s->has->layer[i], d->name);

        if (image != NULL) {
            store_image_path(s, image, path);
            bytes += stat(path, &st) == 0 ? (uint64_t)st.st_blocks * 512 : 0;
        }
    }
    return bytes < d->size ? bytes : d->size;
}

static int find_key(const struct cipher_label *label, const char *disk, struct passphrase **passphrase,
                    struct cipher *cipher, struct err *e)
{
    if (passphrase_read(&label->secret, passphrase, e) != RC_OK ||
        cipher_derive_again(*passphrase, label, cipher, e) != RC_OK) {
        err_wrap(e, "disk %s is encrypted", disk);
        return e->rc;
    }
    return RC_OK;
}

static int check_can_decrypt_layer(const struct store *s, const struct layer *l, struct err *e)
{
    uint64_t bytes = 0;

    for (unsigned i = 0; i < l->disks; i++) {
        AUTO_PASSPHRASE struct passphrase *passphrase = NULL;
        struct cipher_label label;
        struct cipher cipher;

        if (!cipher_find_label(store_domain_xml_for_layer(s, l), l->disk[i].name, &label)) {
            continue;
        }
        if (find_key(&label, l->disk[i].name, &passphrase, &cipher, e) != RC_OK) {
            return e->rc;
        }
        bytes += estimate_data(s, &l->disk[i]);
    }
    return store_check_volume_space(s, bytes, e);
}

int store_check_can_decrypt(struct store *s, struct err *e)
{
    struct disk_keys keys;
    int rc = store_get_disk_keys(s, &keys, e);

    for (unsigned i = 0; i < keys.disks && rc == RC_OK; i++) {
        if (keys.disk[i].check[0] != '\0') {
            rc = store_flush(s, e);
            return rc != RC_OK ? rc : check_can_decrypt_layer(s, store_find_layer_for_point(s, 0), e);
        }
    }
    return rc;
}

static int decrypt_range(struct disk *from, struct disk *to, const struct cipher *cipher, uint64_t at,
                         uint32_t len, struct err *e)
{
    static uint8_t data[COPY_BYTES];

    if (disk_read(from, at, data, len, e) != RC_OK || cipher_decrypt(cipher, at, data, len, e) != RC_OK) {
        return e->rc;
    }
    disk_read_ahead(from, at + len, COPY_BYTES);
    return disk_begin_write(to, at, data, len, e);
}

static int decrypt_disk(const struct store *s, struct disk *from, struct disk *to,
                        const struct cipher *cipher, struct err *e)
{
    uint64_t len;
    bool is_zero;

    for (uint64_t at = 0; at < disk_size(from); at += len) {
        if (disk_query_extent(from, at, &len, &is_zero, e) != RC_OK) {
            return e->rc;
        }
        if (is_zero && len >= DELTA_BLOCK) {
            len -= len % DELTA_BLOCK;
            continue;
        }
        len = len < COPY_BYTES ? (len + DELTA_BLOCK - 1) / DELTA_BLOCK * DELTA_BLOCK : COPY_BYTES;
        len = len < disk_size(from) - at ? len : disk_size(from) - at;
        if (store_check_volume_space(s, len, e) != RC_OK ||
            decrypt_range(from, to, cipher, at, (uint32_t)len, e) != RC_OK) {
            return e->rc;
        }
        if (s->on_progress != NULL) {
            s->on_progress();
        }
    }
    return RC_OK;
}

int store_create_luks_copy(const struct store *s, const struct layer_disk *d,
                           const struct cipher_label *label, const char *path, struct err *e)
{
    AUTO_PASSPHRASE struct passphrase *passphrase = NULL;
    struct disk *from = NULL, *to = NULL;
    char source[STORE_PATH];
    struct cipher cipher;

    store_image_path(s, d, source);
    if (find_key(label, d->name, &passphrase, &cipher, e) != RC_OK ||
        store_check_volume_space(s, estimate_data(s, d), e) != RC_OK ||
        image_create(path, d->size, NULL, e) != RC_OK || disk_open(&from, source, false, e) != RC_OK ||
        disk_create_encrypted(&to, path, "qcow2", d->size, passphrase, e) != RC_OK ||
        decrypt_disk(s, from, to, &cipher, e) != RC_OK) {
        (void)disk_close(from, NULL);
        (void)disk_close(to, NULL);
        (void)unlink(path);
        return e->rc;
    }
    (void)disk_close(from, NULL);
    return disk_close(to, e);
}
