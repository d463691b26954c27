/*
 * new_disks.h - creates disks for a VM on a directory, exclusive, LVM or Ceph volume.
 *
 *     CLEANUP(new_disks_fini) struct new_disks n = NEW_DISKS_INIT;
 *
 *     new_disks_init(&n, c, name, NULL, volume, NULL);
 *     new_disks_add(&n, &(struct disk_request){.kind = "empty", .target = "vda", .size = 20 << 30});
 *     new_disks_create(&n);
 *     new_disks_describe(&n, &drive);    and add or edit the VM
 *
 * new_disks_fini() deletes the disks again, unless a VM uses them by then. If this process or its host dies
 * first, the cluster does the same (D14). agents/create/new_disks.h describes the work itself.
 *
 * The functions that return an int return 0, or the code of the printed error.
 */
#ifndef CLI_NEW_DISKS_H
#define CLI_NEW_DISKS_H

#include "cli.h"
#include "domain/spec.h"

struct disk_request {
    /* "empty"; "image", a converted copy of `source`; "linked", an overlay of `source`; or "file", an exact
     * copy of `source` that is a file even if the disks are not, such as an ISO image. */
    const char *kind;
    const char *target; /* the drive, such as vda */
    /* Anything that qemu-img can open, also in the syntax "json:{…}". It must be trusted or checked. */
    const char *source;
    const char *format; /* of the source */
    uint64_t size;      /* 0: the size of the source; a smaller one than that is refused */
};

struct new_disks {
    struct cli *c;
    bool is_restore;             /* the disks come from a backup (restore.h) */
    const char *near_disk;       /* if set before new_disks_init(), the volume of this path is preferred */
    char uuid[40];               /* of the VM */
    struct json_object *place;   /* owned; clusterd's answer to `disks target` */
    struct json_object *request; /* owned */
    struct json_object *result;  /* owned; NULL until the disks are created */
    int lock;                    /* keeps the cleanup away; -1 until the creation begins */
};

#define NEW_DISKS_INIT                                                                                       \
    {                                                                                                        \
        .lock = -1                                                                                           \
    }

/* `uuid` is NULL for a new VM, which gets one. If `volume` is NULL, uses the volume of the first disk of the
 * VM `near_vm`, or without that the default volume. */
int new_disks_init(struct new_disks *n, struct cli *c, const char *vm_name, const char *uuid,
                   const char *volume, const char *near_vm);
/* Returns the disk's part of the request (borrowed), for the members that struct disk_request lacks. */
struct json_object *new_disks_add(struct new_disks *n, const struct disk_request *disk);
/* Checks the free space, and creates the disks. With --dry-run, only checks and prints them. */
int new_disks_create(struct new_disks *n);
/* Fills in the image and format of a drive whose `target` was created, and otherwise returns false. The texts
 * belong to n. */
bool new_disks_describe(const struct new_disks *n, struct spec_drive *drive);
/* The caller owns the list. */
struct json_object *new_disks_list_paths(const struct new_disks *n);
/* Keeps the disks although no VM uses them. From now on, the caller must see to their deletion. */
int new_disks_keep(struct new_disks *n);
void new_disks_fini(struct new_disks *n);

#endif
