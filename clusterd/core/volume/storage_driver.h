/*
 * storage_driver.h - what each type of storage can do. Migration and replication choose their method from
 * these capabilities, and never from a volume's type.
 */
#ifndef CLUSTERD_CORE_STORAGE_DRIVER_H
#define CLUSTERD_CORE_STORAGE_DRIVER_H

struct volume;

enum storage_capability {
    STORAGE_FILES = 1 << 0,     /* stores any file: images, saved states, firmware state */
    STORAGE_CREATE = 1 << 1,    /* the cluster can create and delete disks */
    STORAGE_COPY_INTO = 1 << 2, /* an existing disk that the operator names can receive a copy */
    STORAGE_TRACK = 1 << 3,     /* a disk can store a bitmap of its changes while the VM is off */
    STORAGE_TWO_HOSTS = 1 << 4, /* two hosts can have a disk open, as during a live migration */
    STORAGE_HAND_OVER =
        1 << 5, /* only one host mounts the volume at a time, and the mount can move to another host (D5) */
    /* The disks are LVM logical volumes: a host must activate a disk before using it, and only one host at
     * a time is allowed to create or delete disks (D6). */
    STORAGE_ACTIVATE = 1 << 6,
};

struct storage_driver {
    const char *name;  /* for messages, such as "LVM" */
    const char *holds; /* what the storage contains, for messages, such as "block devices" */
    unsigned capabilities;
};

const struct storage_driver *storage_driver_for_volume(const struct volume *v);
/* True if the volume has all these capabilities. */
bool storage_has_capabilities(const struct volume *v, unsigned capabilities);

#endif
