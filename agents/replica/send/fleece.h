/*
 * fleece.h - creates the temporary qcow2 image into which QEMU copies each block of a disk before the guest
 * overwrites it. QEMU calls this "fleecing". Running qemu-img would take longer than the whole capture.
 */
#ifndef CLUSTERD_REPLICA_FLEECE_H
#define CLUSTERD_REPLICA_FLEECE_H

#include <stdint.h>

#define FLEECE_PASSPHRASE_SIZE 65

/* Writes an empty image to the empty file. Unless `passphrase` is NULL, the image is encrypted, and that gets
 * its new, random passphrase. Returns false with errno set. */
bool fleece_write_image(int fd, uint64_t size, char passphrase[FLEECE_PASSPHRASE_SIZE]);

#endif
