/*
 * encryption.h - the rule for copies of encrypted disks.
 *
 * A disk is encrypted if its image or one of its backing files has <encryption>. Every operation that copies
 * such a disk encrypts the copy with the same libvirt secret. If it cannot, it needs the operator's consent
 * to a plain copy, or refuses beforehand.
 */
#ifndef CLUSTERD_DOMAIN_ENCRYPTION_H
#define CLUSTERD_DOMAIN_ENCRYPTION_H

#include "domain/domain.h"

/* Names a libvirt secret. One member is "", or both if <encryption> has no <secret>. */
struct disk_secret {
    char uuid[40];
    char usage[512];
};

bool encryption_covers_disk(const struct domain_disk *k);
/* Returns false if the disk is not encrypted. Of several secrets, gets that of the topmost image. */
bool encryption_find_secret(const struct domain_disk *k, struct disk_secret *out);
/* Like encryption_find_secret(), but ignores the backing files. */
bool encryption_find_secret_of_image(const struct domain_disk *k, struct disk_secret *out);

/* Declares the image of a <disk> without <encryption> as LUKS. */
void encryption_set_secret(struct _xmlNode *disk, const char *secret_uuid);

/* Returns RC_REFUSED if the disk is encrypted, for an operation that cannot encrypt its copy. `copy` names
 * that, as in "a linked clone". The caller adds the hint. */
int encryption_refuse_plain_copy(const struct domain_disk *k, const char *copy, struct err *e);

#endif
