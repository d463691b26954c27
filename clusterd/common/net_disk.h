/*
 * net_disk.h - the names of network disks, which QEMU opens directly on a storage server:
 *
 *     rbd:POOL[/NAMESPACE]/IMAGE
 *     nbd:HOST[:PORT]/EXPORT
 *     iscsi:HOST[:PORT]/TARGET/LUN
 *     gluster:HOST[:PORT]/VOLUME/IMAGE
 *
 * A disk's "source" is the leading part that names its pool, server, target or volume. Names are
 * canonical: the host name is in lower case, and the protocol's default port is omitted.
 */
#ifndef CLUSTERD_COMMON_NET_DISK_H
#define CLUSTERD_COMMON_NET_DISK_H

#define NET_DISK_SIZE 256 /* including the NUL */
#define NET_DISK_HELP "use rbd:POOL, nbd:HOST[:PORT], iscsi:HOST[:PORT]/TARGET or gluster:HOST[:PORT]/VOLUME"

struct net_disk {
    char protocol[16];
    char host[NET_DISK_SIZE]; /* "" for Ceph, whose own configuration names the monitors */
    char port[8];
    const char *name; /* the part after the server; points into the parsed text */
};

/* Builds a disk's name from the attributes in libvirt's XML, each of which may be "". Returns false if the
 * name is too long. */
bool net_disk_format_name(const char *protocol, const char *host, const char *port,
                          const char *path_on_server, char out[NET_DISK_SIZE]);
/* Parses a disk's name. Returns false if the protocol is unknown, or the server is missing or invalid. */
bool net_disk_parse_name(const char *text, struct net_disk *out);
/* Extracts the part of a disk's name that identifies its pool, server, target or volume, such as
 * "rbd:POOL". Returns false if the name is invalid. */
bool net_disk_derive_volume_source(const char *disk_name, char out[NET_DISK_SIZE]);
/* Converts a disk's name to the URL that QEMU's tools accept. Returns false if the name is invalid. */
bool net_disk_format_url(const char *disk, char out[NET_DISK_SIZE + 8]);

/* Converts a network volume's source, such as "rbd:POOL", from the operator's spelling to its canonical
 * form. Returns NULL, or why the source is invalid. */
const char *net_source_normalize(const char *text, char out[NET_DISK_SIZE]);

/* Whether the disk is a block device or a network disk, rather than a file. */
bool disk_is_device_or_network(const char *disk);

/* Whether the name has the form that the cluster gives to block devices and network disks that it creates:
 * vm-NAME.mTERM-INDEX (D3). */
bool disk_name_is_cluster_generated(const char *disk);
/* Whether `disk`, the destination of a disk copy, is a block device or network disk that an operator
 * supplied, rather than one that the cluster creates (D12). */
bool disk_is_user_named_device_or_network(const char *disk);

/* Whether the name, such as localhost, refers to a different server on each host (D1). */
bool net_host_is_loopback(const char *host);

#endif
