/*
 * net_disk.h - a disk that QEMU itself opens at a server, as one text:
 *
 *     rbd:POOL[/NAMESPACE]/IMAGE        nbd:HOST[:PORT]/EXPORT
 *     iscsi:HOST[:PORT]/TARGET/LUN      gluster:HOST[:PORT]/VOLUME/IMAGE
 *
 * Its source is the text up to one of the slashes: a pool, a server, a target, a volume. Each disk has one
 * text: without the port that its protocol has anyway, and with the host's name in lower case.
 */
#ifndef CLUSTERD_COMMON_NET_DISK_H
#define CLUSTERD_COMMON_NET_DISK_H

#include <stdbool.h>

#define NET_DISK_SIZE 256 /* with the NUL */
#define NET_DISK_HELP "use rbd:POOL, nbd:HOST[:PORT], iscsi:HOST[:PORT]/TARGET or gluster:HOST[:PORT]/VOLUME"

struct net_disk {
    char protocol[16];
    char host[NET_DISK_SIZE]; /* "": Ceph's monitors, which its own configuration names */
    char port[8];
    const char *name; /* behind the server: in the text that was read */
};

/* The text of a disk as libvirt's XML describes it; each may be "". False: it is too long. */
bool net_disk_text(const char *protocol, const char *host, const char *port, const char *name,
                   char out[NET_DISK_SIZE]);
/* Takes a text apart. False: it is none of a protocol above, or names no server. */
bool net_disk_read(const char *text, struct net_disk *out);
/* The source that a disk needs. False: as above. */
bool net_disk_source(const char *disk, char out[NET_DISK_SIZE]);
/* As QEMU's programs take it. False: as above. */
bool net_disk_url(const char *disk, char out[NET_DISK_SIZE + 8]);

/* An operator's source, as disks have it. NULL, or what is wrong with it. */
const char *net_source(const char *text, char out[NET_DISK_SIZE]);

/* It is no file: a block device, or a server's disk. */
bool disk_is_bare(const char *disk);

/* D3: the name has the form of a block device or network disk that the cluster creates: vm-NAME.mTERM-INDEX.
 */
bool disk_name_is_generated(const char *disk);
/* D12: as the target of a copy, it is an existing block device or network disk that an operator has named. */
bool disk_is_named_target(const char *disk);

/* Each host has another server of that name (D1). */
bool net_host_is_local(const char *host);

#endif
