/*
 * cipher.h - encrypts the blocks of an encrypted disk for a recovery point (file-formats.md).
 *
 * QEMU delivers plain blocks, which are encrypted before they are written anywhere. Equal blocks at one
 * offset stay equal, and blocks of zeros stay zeros. So deltas, checksums, comparisons and merges need no
 * key.
 *
 * The key is derived from the disk's passphrase. A point's definition has a label for each such disk, which
 * tells how to derive the key again.
 */
#ifndef CLUSTERD_REPLICA_CIPHER_H
#define CLUSTERD_REPLICA_CIPHER_H

#include "disk/luks.h"

#define CIPHER_KEY_BYTES 64

struct cipher_label {
    struct disk_secret secret;
    char salt[80];
    char check[33]; /* identifies the key; "" for a plain disk */
};

struct cipher {
    struct cipher_label label;
    uint8_t key[CIPHER_KEY_BYTES];
};

/* Takes a second or two, on purpose. */
int cipher_derive(const struct passphrase *p, const char *salt, struct cipher *out, struct err *e);
/* Like cipher_derive(), but returns RC_DENIED unless the result is the label's key. */
int cipher_derive_again(const struct passphrase *p, const struct cipher_label *label, struct cipher *out,
                        struct err *e);

/* Both work in place. `offset` is a multiple of DELTA_BLOCK, and `len` of 512. */
int cipher_encrypt(const struct cipher *c, uint64_t offset, uint8_t *data, size_t len, struct err *e);
int cipher_decrypt(const struct cipher *c, uint64_t offset, uint8_t *data, size_t len, struct err *e);
/* One unit of AES-256-XTS, whose tweak is the little-endian `number`. Returns false after an error. */
bool cipher_run_xts(const uint8_t key[CIPHER_KEY_BYTES], bool encrypts, uint64_t number, uint8_t *data,
                    size_t len);

/* ---- labels ---- */

void cipher_add_label(struct _xmlDoc *domain, const char *disk, const struct cipher_label *label);
/* Returns false, and clears *out, if the point holds the disk in plain form. `xml` may be NULL. */
bool cipher_find_label(const char *xml, const char *disk, struct cipher_label *out);
bool cipher_has_labels(const char *xml);
void cipher_remove_labels(struct _xmlDoc *domain);

#endif
