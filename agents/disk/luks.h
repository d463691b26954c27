/*
 * luks.h - reads the passphrases of encrypted disks, and passes them to QEMU's tools.
 *
 * A tool reads the passphrase from an anonymous file of this process, so it is in no argument and on no disk.
 */
#ifndef CLUSTERD_AGENTS_LUKS_H
#define CLUSTERD_AGENTS_LUKS_H

#include <stdint.h>

#include "common/cleanup.h"
#include "domain/encryption.h"

/* A raw LUKS image of QEMU is this much larger than its disk. */
#define LUKS_HEADER_BYTES 2068480

/* Where libvirt stores the value of a secret that is not ephemeral. The argument is its UUID. */
#define SECRET_VALUE_FILE "/etc/libvirt/secrets/%s.base64"

struct passphrase {
    char secret[40]; /* the UUID of its libvirt secret */
    char object[80]; /* the value of a tool's option --object */
    int fd;
    size_t len;
    uint8_t value[];
};

/* Returns RC_DENIED if this host does not have the passphrase, and another code if that is unknown. */
int passphrase_read(const struct disk_secret *secret, struct passphrase **out, struct err *e);
/* Accepts NULL. */
void passphrase_free(struct passphrase *p);
DEFINE_CLEANUP(cleanup_passphrase, struct passphrase *, passphrase_free)
#define AUTO_PASSPHRASE CLEANUP(cleanup_passphrase)

/* Returns the "json:" name of an image without its backing file. A tool that opens an encrypted one needs
 * --object. `image` is a result of target_build_qemu_filename(), and `format` is "qcow2" or "raw". The caller
 * owns the name; NULL if out of memory. */
char *luks_build_qemu_filename(const char *image, const char *format, bool is_encrypted);

/* Overwrites the file with an empty encrypted image. A raw one has only its header if `size` is 0. */
int luks_create_image(const char *path, const char *format, uint64_t size, const struct passphrase *p,
                      struct err *e);

#endif
