#include "volume/volume_id.h"

#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/hash.h"
#include "common/rc.h"

#define NONCE_MAGIC UINT64_C(0x3165636e6f6e6c63) /* "clnonce1" */
#define NONCE_FILE  ((size_t)2 * NONCE_NODES_MAX * NONCE_BLOCK)
#define MOUNTS      "/run/clusterd/volumes"
#define TEXT_MAX    256

/* ---- nonces ---- */

static uint64_t nonce_block_checksum(const uint8_t *block)
{
    return hash_bytes((struct hash){0, 0}, block, 2 * sizeof(uint64_t)).lo;
}

uint64_t nonce_decode(const uint8_t block[NONCE_BLOCK])
{
    uint64_t magic, nonce;
    struct rd r;

    rd_init(&r, block, NONCE_BLOCK);
    magic = rd_u64(&r);
    nonce = rd_u64(&r);
    return magic == NONCE_MAGIC && rd_u64(&r) == nonce_block_checksum(block) ? nonce : 0;
}

static void nonce_encode(uint8_t block[NONCE_BLOCK], uint64_t nonce)
{
    uint64_t field[3] = {htole64(NONCE_MAGIC), htole64(nonce)};

    field[2] = htole64(nonce_block_checksum((const uint8_t *)field));
    memset(block, 0, NONCE_BLOCK);
    memcpy(block, field, sizeof field);
}

static void nonce_path(const struct volume_id *v, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%.3800s/.clusterd/%.32s-%.64s.nonce", v->root, v->cluster, v->volume);
}

/* Opens a file with O_DIRECT. If the file system does not support that, drops the file's cached pages
 * instead. */
static int open_uncached(const char *path, int flags)
{
    int fd = files_open(path, flags | O_DIRECT | O_CLOEXEC | O_NOFOLLOW);

    if (fd < 0 && errno == EINVAL) {
        fd = files_open(path, flags | O_CLOEXEC | O_NOFOLLOW);
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    }
    return fd;
}

/* Reads up to `size` bytes into memory aligned for O_DIRECT, zero-filled past the end of the file. The
 * caller frees the result. Returns NULL with errno set on failure. */
static uint8_t *read_aligned_blocks(int fd, off_t offset, size_t size, size_t *bytes_read)
{
    uint8_t *data = aligned_alloc(NONCE_BLOCK, size);
    ssize_t n = data != NULL ? pread(fd, data, size, offset) : -1;

    if (n < 0) {
        free(data);
        return NULL;
    }
    *bytes_read = (size_t)n;
    memset(data + n, 0, size - *bytes_read);
    return data;
}

int nonce_read(const struct volume_id *v, uint64_t *nonce, struct err *e)
{
    char path[PATH_MAX];
    uint8_t *data = NULL;
    size_t got = 0;
    int rc = RC_OK;
    AUTO_CLOSE int fd = -1;

    *nonce = 0;
    nonce_path(v, path);
    fd = open_uncached(path, O_RDONLY);
    if (fd < 0 && errno == ENOENT) {
        return RC_OK;
    }
    if (fd < 0 || (data = read_aligned_blocks(fd, 0, NONCE_FILE, &got)) == NULL) {
        rc = err_set(e, RC_IO, "cannot read '%s': %s", path, strerror(errno));
    }
    for (size_t at = 0; at < got; at += NONCE_BLOCK) {
        uint64_t found = nonce_decode(data + at);

        *nonce = found > *nonce ? found : *nonce;
    }
    free(data);
    return rc;
}

/* Overwrites the older of this node's two blocks. Returns 0 or errno. */
static int write_node_nonce_block(int fd, unsigned node, uint64_t nonce)
{
    off_t offset = (off_t)(node - 1) * 2 * NONCE_BLOCK;
    size_t got;
    uint8_t *pair = read_aligned_blocks(fd, offset, (size_t)2 * NONCE_BLOCK, &got);
    ssize_t n;
    int why;

    if (pair == NULL) {
        return errno;
    }
    /* Extend the file to its full size now, because other nodes may cache the size and would miss a block
     * beyond it. If ftruncate() fails, the write still works. */
    if (got < (size_t)2 * NONCE_BLOCK) {
        (void)!ftruncate(fd, NONCE_FILE);
    }
    offset += nonce_decode(pair + NONCE_BLOCK) < nonce_decode(pair) ? NONCE_BLOCK : 0;
    nonce_encode(pair, nonce);
    n = pwrite(fd, pair, NONCE_BLOCK, offset);
    why = n >= 0 && n < NONCE_BLOCK ? ENOSPC : n < 0 || fdatasync(fd) < 0 ? errno : 0;
    free(pair);
    return why;
}

int nonce_write(const struct volume_id *v, unsigned node, uint64_t nonce, bool *volume_is_full, struct err *e)
{
    char path[PATH_MAX];
    bool created = false;
    int fd, why;

    nonce_path(v, path);
    fd = open_uncached(path, O_RDWR);
    if (fd < 0 && errno == ENOENT &&
        (fd = files_open_shared(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600)) >= 0) {
        (void)close(fd);
        fd = open_uncached(path, O_RDWR);
        created = true;
    }
    why = fd < 0 ? errno : write_node_nonce_block(fd, node, nonce);
    if (fd >= 0 && close(fd) < 0 && why == 0) {
        why = errno;
    }
    *volume_is_full = why == ENOSPC || why == EDQUOT;
    if (why != 0 && !*volume_is_full) {
        return err_set(e, RC_IO, "cannot write '%s': %s", path, strerror(why));
    }
    return created ? files_sync_folder(path, e) : RC_OK;
}

/* ---- the owner file ---- */

static void format_owner_file_path(const struct volume_id *v, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%.4000s/.clusterd/owner", v->root);
}

bool owner_parse_file_text(const char *text, struct volume_owner *out)
{
    size_t digits = sizeof out->id - 1, len;

    if (strspn(text, "0123456789abcdef") != digits || text[digits] != ' ') {
        return false;
    }
    (void)snprintf(out->id, sizeof out->id, "%.32s", text);
    text += digits + 1;
    for (len = 0; len < sizeof out->name - 1 && text[len] != '\0' && text[len] != '\n'; len++) {
        out->name[len] = (char)(text[len] >= ' ' && text[len] <= '~' ? text[len] : '?');
    }
    out->name[len] = '\0';
    return true;
}

int owner_read(const struct volume_id *v, struct volume_owner *out, struct err *e)
{
    char path[PATH_MAX];
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc;

    format_owner_file_path(v, path);
    files_look_anew(path);
    rc = files_read(path, TEXT_MAX, &b, e);
    if (rc == RC_BAD_INPUT ||
        (rc == RC_OK && (b.len == 0 || !owner_parse_file_text((const char *)b.data, out)))) {
        rc = RC_NOT_FOUND;
    }
    return rc == RC_OK || rc == RC_NOT_FOUND ? rc : RC_IO;
}

int owner_write(const struct volume_id *v, const char *cluster_name, struct err *e)
{
    char path[PATH_MAX], text[TEXT_MAX];
    int len = snprintf(text, sizeof text, "%.32s %.64s\n", v->cluster, cluster_name);

    format_owner_file_path(v, path);
    return files_replace(path, text, (size_t)len, 0600, e);
}

void owner_remove_file_if_ours(const struct volume_id *v)
{
    struct volume_owner owner;
    char path[PATH_MAX];

    format_owner_file_path(v, path);
    if (owner_read(v, &owner, NULL) == RC_OK && strcmp(owner.id, v->cluster) == 0) {
        (void)unlink(path);
    }
}

/* ---- the mount on this host ---- */

/* Gets the path and the text of the file in /run that records which directory is mounted as the volume.
 * The text is that directory's device and inode. Returns the text's length, or 0 if stat() fails. */
static size_t format_mount_identity_file(const struct volume_id *v, char path[PATH_MAX], char text[TEXT_MAX])
{
    struct stat st;

    (void)snprintf(path, PATH_MAX, MOUNTS "/%.32s-%.64s.mount", v->cluster, v->volume);
    return stat(v->root, &st) < 0
               ? 0
               : (size_t)snprintf(text, TEXT_MAX, "%llu %llu\n", (unsigned long long)st.st_dev,
                                  (unsigned long long)st.st_ino);
}

void mount_save_root_identity(const struct volume_id *v)
{
    char path[PATH_MAX], text[TEXT_MAX];
    size_t len = format_mount_identity_file(v, path, text);

    if (len == 0 || files_mkdirs(MOUNTS, 0755, NULL) != RC_OK ||
        files_replace(path, text, len, 0600, NULL) != RC_OK) {
        (void)unlink(path); /* not fatal: the next nonce check still detects wrong storage */
    }
}

bool mount_has_changed(const struct volume_id *v)
{
    char path[PATH_MAX], text[TEXT_MAX];
    size_t len = format_mount_identity_file(v, path, text);
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    return len > 0 && files_read(path, TEXT_MAX, &b, NULL) == RC_OK &&
           (b.len != len || memcmp(b.data, text, len) != 0);
}

/* ---- checks before a VM uses its disks ---- */

static int check_volume_identity(const struct volume_id *v, uint64_t expected_nonce, struct err *e)
{
    uint64_t nonce;
    int rc;

    if (mount_has_changed(v)) {
        return err_set(e, RC_REFUSED,
                       "a different file system is now mounted at '%s', the path of volume '%s' (D9)",
                       v->root, v->volume);
    }
    rc = nonce_read(v, &nonce, e);
    if (rc == RC_OK && nonce < expected_nonce) {
        return err_set(e, RC_REFUSED,
                       "on this node, '%s' is different storage than volume '%s', or an outdated copy of "
                       "that volume (D9)",
                       v->root, v->volume);
    }
    return rc;
}

int volume_id_check_listed_volumes(const char *volume_dir, const char *cluster_id,
                                   const char *name_nonce_list, struct err *e)
{
    int worst = RC_OK;

    for (const char *at = name_nonce_list; *at != '\0' && worst != RC_REFUSED; at += strspn(at, " ")) {
        char name[NAME_SIZE], root[PATH_MAX];
        size_t len = strcspn(at, "= ");
        struct err failure = ERR_INIT;
        int rc;

        (void)snprintf(name, sizeof name, "%.*s", (int)len, at);
        (void)snprintf(root, sizeof root, "%s/%s", volume_dir, name);
        rc = check_volume_identity(&(struct volume_id){root, cluster_id, name},
                                   at[len] == '=' ? strtoull(at + len + 1, NULL, 10) : 0, &failure);
        if (rc != RC_OK) {
            worst = rc;
            *e = failure;
        }
        at += strcspn(at, " ");
    }
    return worst;
}

/* ---- incoming live migrations ---- */

/* This directory has one file for each volume on which incoming live migrations are blocked until it is
 * verified. The file contains "NONCE CLUSTER ROOT": the first nonce read after the mount, the cluster's ID
 * and the mount point. */
#define HOLDS    "/run/clusterd/arrivals"
#define NOT_READ UINT64_MAX

struct hold {
    uint64_t nonce;
    char cluster[33], root[PATH_MAX];
};

static void format_migration_block_file_path(const char *volume, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, HOLDS "/%.64s.hold", volume);
}

static int write_migration_block_file(const struct volume_id *v, uint64_t nonce, struct err *e)
{
    char path[PATH_MAX], text[PATH_MAX];
    int len =
        snprintf(text, sizeof text, "%llu %.32s %.4000s", (unsigned long long)nonce, v->cluster, v->root);
    int rc = files_mkdirs(HOLDS, 0755, e);

    format_migration_block_file_path(v->volume, path);
    return rc == RC_OK ? files_replace(path, text, (size_t)len, 0600, e) : rc;
}

/* Returns RC_NOT_FOUND if incoming migrations are not blocked for the volume. */
static int read_migration_block_file(const char *volume, struct hold *h, struct err *e)
{
    char path[PATH_MAX];
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc;

    format_migration_block_file_path(volume, path);
    rc = files_read(path, PATH_MAX, &b, e);
    if (rc == RC_OK) {
        char *rest;

        h->nonce = strtoull((const char *)b.data, &rest, 10);
        if (sscanf(rest, " %32s %4000[^\n]", h->cluster, h->root) != 2) {
            rc = err_set(e, RC_IO, "'%s' is damaged", path);
        }
    }
    return rc;
}

int arrivals_block_for_volume(const struct volume_id *v, struct err *e)
{
    return write_migration_block_file(v, NOT_READ, e);
}

void arrivals_record_volume_nonce(const struct volume_id *v, uint64_t nonce)
{
    struct hold h;

    if (read_migration_block_file(v->volume, &h, NULL) == RC_OK && h.nonce == NOT_READ) {
        (void)write_migration_block_file(v, nonce, NULL); /* on failure, the next nonce read retries */
    }
}

void arrivals_unblock_for_volume(const struct volume_id *v)
{
    char path[PATH_MAX];

    format_migration_block_file_path(v->volume, path);
    (void)unlink(path);
}

static int check_volume_admits_incoming_vm(const char *volume, const char *xml, struct err *e)
{
    char below[PATH_MAX + 1];
    struct hold h;
    const struct volume_id v = {h.root, h.cluster, volume};
    uint64_t nonce;
    int rc = read_migration_block_file(volume, &h, e);

    if (rc != RC_OK) {
        return rc == RC_NOT_FOUND ? RC_OK : rc;
    }
    (void)snprintf(below, sizeof below, "%s/", h.root);
    if (strstr(xml, below) == NULL) {
        return RC_OK;
    }
    rc = nonce_read(&v, &nonce, e);
    if (rc == RC_OK && nonce <= h.nonce) {
        return err_set(e, RC_REFUSED,
                       "volume '%s' was mounted on this node, but the cluster has not yet confirmed that it "
                       "is the same storage as on the other nodes (D9)",
                       volume);
    }
    return rc;
}

int arrivals_check_vm_volumes_verified(const char *xml, struct err *e)
{
    AUTO_CLOSEDIR DIR *dir = opendir(HOLDS);
    int rc = RC_OK;

    if (dir == NULL) {
        return errno == ENOENT ? RC_OK : err_set(e, RC_IO, "cannot read '%s': %s", HOLDS, strerror(errno));
    }
    for (const struct dirent *d; rc == RC_OK && (d = readdir(dir)) != NULL;) {
        const char *dot = strrchr(d->d_name, '.');
        char volume[NAME_SIZE];

        if (dot != NULL && strcmp(dot, ".hold") == 0) {
            (void)snprintf(volume, sizeof volume, "%.*s", (int)(dot - d->d_name), d->d_name);
            rc = check_volume_admits_incoming_vm(volume, xml, e);
        }
    }
    return rc;
}
