/*
 * host_dependencies.h - resolves the files and devices that a VM uses on this host (D1).
 *
 * A definition has only names, which might lead to different things on each host. Examples are a symbolic
 * link from a volume to the host's own disk, a backing file named in an image header, or a kernel in /srv.
 * Equal names on two hosts therefore prove nothing. Everything outside the volumes goes into a checksum,
 * and only hosts with the same checksum are allowed to run the VM.
 */
#ifndef CLUSTERD_AGENTS_HOST_DEPENDENCIES_H
#define CLUSTERD_AGENTS_HOST_DEPENDENCIES_H

#include "domain/needs.h"

struct host_dependencies {
    /* A checksum of all dependencies outside the volumes, or 0 if there are none. */
    uint64_t files;
    /* Describes the first dependency outside the volumes, such as "its kernel '/srv/vmlinuz'". It is "" if
     * there is none. */
    char own[512];
    char lacks[512];      /* the first missing dependency, or "" */
    bool lacks_on_volume; /* that is a file on a volume, so every host lacks it */
    bool unnamed;         /* an image was replaced while QEMU still has the old file open */
    const char *fixed;    /* why a backing file's format prevents migration, or NULL */
    size_t looked;        /* number of dependencies checked */
};

/* The backing files that are not certain to be the same on all hosts, in the format of common/image_list.h.
 * An entry's inode number identifies the disk that it belongs to. */
struct host_backing {
    /* If not NULL, the list from the VM's own host, which ends at the next IMAGE_VM entry. It replaces the
     * headers of the images, which are then not opened. */
    const char *given;
    struct buf found;                          /* otherwise receives the list */
    void (*on_backing_file)(const char *path); /* optional; called for each one that is not given */
};

/*
 * Checks the domain's dependencies on this host. `checksum_cache_path` is a file that caches checksums
 * between calls; it need not exist. `qemu_pid` is the PID of the VM's QEMU on this host, or 0; if set,
 * replaced disk files are detected. Returns RC_OK, or sets e.
 */
int host_dependencies_check(const struct domain_needs *needs, const char *volume_dir,
                            const char *checksum_cache_path, int qemu_pid, struct host_backing *backing,
                            struct host_dependencies *out, struct err *e);

#endif
