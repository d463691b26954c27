/*
 * new_disks.h - creates the disks and files of a VM, for cli/vm/new_disks.h.
 *
 * On a volume with files, a disk is VOLUME/VM/TARGET-ID.qcow2. On LVM and Ceph it is a raw device, which the
 * drivers of storage migration create (move/target.h). Other files are then on a directory volume. No name
 * was used before (D3). pending.h sees to it that nothing is left after a failure.
 *
 * The request has "id", "vm", "uuid", "quiet", "dry_run", "place" (clusterd's answer to `disks target`) and
 * "disks". To copy a stopped VM, it also has "source_vm": {"name", "off_since"}; the creation fails if that
 * VM does not stay stopped. Each disk has "kind", "target" and an optional "size":
 *
 *   empty
 *   image       a copy of "source" in "format". With "of_vm", it is a file of "source_vm", and is
 *               reflinked if possible.
 *   linked      an overlay of "source" in "format"
 *   file        an exact copy of the file "source", which is "path" on the volume or else an ISO image
 *   cloud-init  a NoCloud ISO image (cloud_init.h)
 *   stream      the caller writes "source_size" bytes, of which "data" are not zero. With "raw", a file is
 *               raw instead of qcow2. With "secret", a UUID, the caller makes it a LUKS image.
 *
 * The result is {"disks": [{"target", "path", "format", "size", "source_xml"}…], "bytes": the space needed}.
 */
#ifndef CLUSTERD_CREATE_NEW_DISKS_H
#define CLUSTERD_CREATE_NEW_DISKS_H

#include <json-c/json.h>
#include <stdint.h>

#include "common/err.h"
#include "common/net_disk.h"

enum new_disk_kind { NEW_EMPTY, NEW_IMAGE, NEW_LINKED, NEW_FILE, NEW_CLOUD_INIT, NEW_STREAM, NEW_KINDS };

struct new_disk {
    struct json_object *request; /* borrowed */
    enum new_disk_kind kind;
    const char *target, *format;
    char *source; /* owned */
    const char *source_format;
    uint64_t source_size, size;
    uint64_t data; /* bytes that will be written */
    char path[NET_DISK_SIZE];
    bool is_device;
    bool may_reflink, is_reflinked;
    bool was_activated;
};

/* Fills the disks of the kind "stream", which exist and have their full size. */
struct new_disks_stream {
    int (*write)(void *ctx, const struct new_disk *disks, unsigned count, struct err *e);
    void *ctx;
    const char *vm_uuid, *scratch; /* "reads_vm" and "scratch" of pending.h, or NULL */
    struct json_object
        *files; /* the paths of other new files that write() makes on the home volume, or NULL */
};

/* `stream` may be NULL. After a failure, the disks are deleted again. */
int new_disks_run_request(struct json_object *request, const struct new_disks_stream *stream,
                          struct json_object *result, struct err *e);

/* ---- new_disk.c: one disk ---- */

/* Reads the disk's part of the request, and examines its source. */
int new_disk_init(struct new_disk *d, struct json_object *request, bool on_devices, struct err *e);
void new_disk_fini(struct new_disk *d);
/* Shares the source's blocks if the file system can, and then sets `is_reflinked`. */
int new_disk_try_reflink(struct new_disk *d, struct err *e);
/* Creates the file or device. Apart from the first `source_size` bytes, it reads as zeros. */
int new_disk_allocate(struct new_disk *d, const char *vm_uuid, struct err *e);
int new_disk_fill(const struct new_disk *d, struct err *e);
/* Makes the disk durable. */
int new_disk_sync(const struct new_disk *d, struct err *e);

#endif
