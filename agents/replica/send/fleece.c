#include "replica/send/fleece.h"

#include <endian.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>

#include "replica/delta/cipher.h"

/* ---- the LUKS1 header; all its numbers are big-endian ---- */

#define SECTOR        512
#define STRIPES       4000
#define SLOTS         8
#define FIRST_SECTOR  8   /* of the key material */
#define SLOT_SECTORS  504 /* for the stripes of one slot */
#define SLOT_ENABLED  0x00ac71f3
#define SLOT_DISABLED 0x0000dead
#define DIGEST_BYTES  32

/* The passphrase is as strong as a key, so one iteration suffices. QEMU reads only the enabled slot. */
struct luks {
    char magic[6];
    uint16_t version;
    char cipher[32], mode[32], hash[32];
    uint32_t payload_sector, key_bytes;
    uint8_t key_digest[20], key_salt[32];
    uint32_t key_iterations;
    char uuid[40];
    struct {
        uint32_t state, iterations;
        uint8_t salt[32];
        uint32_t sector, stripes;
    } slot[SLOTS];
    uint8_t padding[FIRST_SECTOR * SECTOR - 592];
    uint8_t stripe[STRIPES][CIPHER_KEY_BYTES];
};

static_assert(offsetof(struct luks, stripe) == FIRST_SECTOR * SECTOR, "the header has 592 bytes");

static bool run_pbkdf2(void *secret, size_t secret_len, uint8_t salt[32], void *out, size_t len)
{
    return gnutls_pbkdf2(GNUTLS_MAC_SHA256, &(gnutls_datum_t){secret, (unsigned)secret_len},
                         &(gnutls_datum_t){salt, 32}, 1, out, len) == 0;
}

static bool diffuse(uint8_t key[CIPHER_KEY_BYTES])
{
    uint8_t input[4 + DIGEST_BYTES] = {0};

    for (size_t part = 0; part < CIPHER_KEY_BYTES / DIGEST_BYTES; part++) {
        input[3] = (uint8_t)part;
        memcpy(input + 4, key + part * DIGEST_BYTES, DIGEST_BYTES);
        if (gnutls_hash_fast(GNUTLS_DIG_SHA256, input, sizeof input, key + part * DIGEST_BYTES) != 0) {
            return false;
        }
    }
    return true;
}

/* The stripes are random, and the image's key is what they merge to. */
static bool choose_key(struct luks *h)
{
    uint8_t key[CIPHER_KEY_BYTES] = {0};
    bool ok = gnutls_rnd(GNUTLS_RND_KEY, h->stripe, sizeof h->stripe) == 0;

    for (size_t i = 0; i < STRIPES && ok; i++) {
        for (size_t k = 0; k < sizeof key; k++) {
            key[k] ^= h->stripe[i][k];
        }
        ok = i == STRIPES - 1 || diffuse(key);
    }
    return ok && run_pbkdf2(key, sizeof key, h->key_salt, h->key_digest, sizeof h->key_digest);
}

static bool encrypt_stripes(struct luks *h, char passphrase[FLEECE_PASSPHRASE_SIZE])
{
    uint8_t random[FLEECE_PASSPHRASE_SIZE / 2], key[CIPHER_KEY_BYTES];
    bool ok = gnutls_rnd(GNUTLS_RND_KEY, random, sizeof random) == 0;

    for (size_t i = 0; i < sizeof random && ok; i++) {
        (void)snprintf(passphrase + 2 * i, 3, "%02x", random[i]);
    }
    ok = ok && run_pbkdf2(passphrase, strlen(passphrase), h->slot[0].salt, key, sizeof key);
    for (size_t i = 0; i < sizeof h->stripe / SECTOR && ok; i++) {
        ok = cipher_run_xts(key, true, i, h->stripe[i * SECTOR / CIPHER_KEY_BYTES], SECTOR);
    }
    return ok;
}

static bool write_luks_header(int fd, off_t at, char passphrase[FLEECE_PASSPHRASE_SIZE])
{
    AUTO_FREE struct luks *h = calloc(1, sizeof *h);

    if (h == NULL) {
        return false;
    }
    memcpy(h->magic, "LUKS\xba\xbe", sizeof h->magic);
    (void)snprintf(h->cipher, sizeof h->cipher, "aes");
    (void)snprintf(h->mode, sizeof h->mode, "xts-plain64");
    (void)snprintf(h->hash, sizeof h->hash, "sha256");
    h->version = htobe16(1);
    h->payload_sector = htobe32(FIRST_SECTOR + SLOTS * SLOT_SECTORS);
    h->key_bytes = htobe32(CIPHER_KEY_BYTES);
    h->key_iterations = h->slot[0].iterations = htobe32(1);
    for (uint32_t i = 0; i < SLOTS; i++) {
        h->slot[i].state = htobe32(i == 0 ? SLOT_ENABLED : SLOT_DISABLED);
        h->slot[i].sector = htobe32(FIRST_SECTOR + i * SLOT_SECTORS);
        h->slot[i].stripes = htobe32(STRIPES);
    }
    if (!choose_key(h) || !encrypt_stripes(h, passphrase)) {
        errno = ENOTSUP;
        return false;
    }
    return pwrite(fd, h, sizeof *h, at) == sizeof *h;
}

/* ---- the qcow2 image ---- */

/* The layout, in 64 KiB clusters: the header, the refcount table, its first refcount block, the L1 table, and
 * then the LUKS header, if any. */
#define CLUSTER        65536u
#define PER_L1         ((uint64_t)CLUSTER / 8 * CLUSTER) /* disk bytes covered by one L1 entry */
#define L1_AT          (3 * CLUSTER)
#define LUKS_CLUSTERS  ((sizeof(struct luks) + CLUSTER - 1) / CLUSTER)
#define METHOD_LUKS    2
#define EXTENSION_LUKS 0x0537be77

struct qcow2_header { /* see QEMU's docs/interop/qcow2.txt; all fields are big-endian */
    uint32_t magic, version;
    uint64_t backing_at;
    uint32_t backing_len, cluster_bits;
    uint64_t size;
    uint32_t encryption, l1_size;
    uint64_t l1_at, refs_at;
    uint32_t refs_clusters, snapshots;
    uint64_t snapshots_at, incompatible, compatible, autoclear;
    uint32_t refcount_order, length;
    struct {
        uint32_t type, length;
        uint64_t luks_at, luks_bytes;
    } extension;
};

static_assert(offsetof(struct qcow2_header, extension) == 104, "the header of version 3");

bool fleece_write_image(int fd, uint64_t size, char passphrase[FLEECE_PASSPHRASE_SIZE])
{
    uint64_t entries = (size + PER_L1 - 1) / PER_L1;
    uint64_t luks_at = L1_AT + (entries * 8 + CLUSTER - 1) / CLUSTER * CLUSTER;
    uint64_t clusters = luks_at / CLUSTER + (passphrase != NULL ? LUKS_CLUSTERS : 0);
    uint64_t block_at = htobe64(2 * CLUSTER);
    uint16_t refs[64 + LUKS_CLUSTERS];
    struct qcow2_header h = {
        .magic = htobe32(0x514649fb), /* "QFI\xfb" */
        .version = htobe32(3),
        .cluster_bits = htobe32(16),
        .size = htobe64(size),
        .l1_size = htobe32((uint32_t)entries),
        .l1_at = htobe64(L1_AT),
        .refs_at = htobe64(CLUSTER),
        .refs_clusters = htobe32(1),
        .refcount_order = htobe32(4),
        .length = htobe32(offsetof(struct qcow2_header, extension)),
    };

    if (clusters > sizeof refs / sizeof *refs) {
        errno = EFBIG;
        return false;
    }
    for (size_t i = 0; i < clusters; i++) {
        refs[i] = htobe16(1);
    }
    if (passphrase != NULL) {
        h.encryption = htobe32(METHOD_LUKS);
        h.extension.type = htobe32(EXTENSION_LUKS);
        h.extension.length = htobe32(2 * sizeof(uint64_t));
        h.extension.luks_at = htobe64(luks_at);
        h.extension.luks_bytes = htobe64(sizeof(struct luks));
    }
    return ftruncate(fd, (off_t)(clusters * CLUSTER)) == 0 && pwrite(fd, &h, sizeof h, 0) == sizeof h &&
           pwrite(fd, &block_at, sizeof block_at, CLUSTER) == sizeof block_at &&
           pwrite(fd, refs, clusters * 2, 2 * CLUSTER) == (ssize_t)(clusters * 2) &&
           (passphrase == NULL || write_luks_header(fd, (off_t)luks_at, passphrase));
}
