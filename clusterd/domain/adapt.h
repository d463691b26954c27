/*
 * adapt.h - what has only one right answer is changed in a domain XML, and each change is said.
 *
 * People's domain XMLs were written for one host. Each function here makes one change in a domain's tree, and
 * appends a line about it to `said`; where there is nothing to change, it leaves both as they are. After a
 * change the caller has to call domain_renew(). What an owner has chosen is never changed.
 */
#ifndef CLUSTERD_DOMAIN_ADAPT_H
#define CLUSTERD_DOMAIN_ADAPT_H

#include <stdint.h>

#include "domain/domain.h"

#define ADAPT_DOCUMENTS_MAX 8

/* A volume of the cluster: each node sees the folder `source` as VOLUME_DIR/NAME. */
struct domain_volume {
    const char *name, *source;
    bool devices; /* block devices, or disks at a server: they keep their paths below the source */
};

/* What a VM gets that comes from a host outside of the cluster; all is borrowed. */
struct domain_arrival {
    const char *folder; /* of its volume: VOLUME_DIR/NAME */
    uint32_t chance;    /* stands in the names of its disks, which no file has had */
    bool host_cache;    /* its owner accepts the cache mode that it has */
    const struct domain_network {
        const char *from, *to;
    } * network;
    unsigned networks;
    /* Optional. The path on a cluster volume of an image that the source host shares, or NULL. */
    const char *(*shared)(void *context, const struct domain_disk *image);
    void *context;
};

/* Where a document's element begins, and ends. */
struct document {
    size_t begin, end;
};

/* The documents of a text, for `virt-install --print-xml` prints one for each phase of the installation.
 * Returns how many there are, of which all[] gets the first ADAPT_DOCUMENTS_MAX. 1 also where
 * there is none; where the text is malformed, the last one has the fault. */
unsigned adapt_documents(const char *text, size_t len, struct document all[ADAPT_DOCUMENTS_MAX]);

#define ADAPT_NEW_PATH                                                                                       \
    "%s now uses the path '%s' instead of '%s', because the new path is valid on every node"

/* Appends one line to `said`. */
void adapt_say(struct buf *said, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Removes white space around names, numbers and paths, which XML formatters add and libvirt does not ignore.
 */
void adapt_blanks(struct domain *d, struct buf *said);
/* Writes the path that a file has on its volume. Returns false if it is on none, or already has that path. */
bool adapt_path(const char *path, const char *volume_dir, const struct domain_volume *volume,
                unsigned volumes, char out[256]);
/* Like adapt_paths(), for files other than disks: firmware, kernels, ROMs and shared directories. */
void adapt_other_paths(struct domain *d, const char *volume_dir, const struct domain_volume *volume,
                       unsigned volumes, struct buf *said);
/* A writable disk that names no cache mode gets 'none' (C4). */
void adapt_cache(struct domain *d, struct buf *said);
/* The volume of block devices that has this path; NULL: none. */
const struct domain_volume *adapt_device(const char *path, const struct domain_volume *volume,
                                         unsigned volumes);
/* The same for a disk of type network, by its text of net_disk.h. A file may have any name. */
const struct domain_volume *adapt_served(const char *disk, const struct domain_volume *volume,
                                         unsigned volumes);
/* An image that is below a volume's source gets its path on that volume; that of the nearest one, where a
 * source is below another. One with '..' in it stays, for a link before that leads elsewhere. A block device
 * that was given as a file is given as what it is. */
void adapt_paths(struct domain *d, const char *volume_dir, const struct domain_volume *volume,
                 unsigned volumes, struct buf *said);
/* Each disk that it writes gets a name on the volume, and each network the one that takes its place here. */
void adapt_arrival(struct domain *d, const char *name, const struct domain_arrival *in, struct buf *said);
/* True if adapt_arrival() has left this disk in place. */
bool adapt_is_shared(const struct domain *d, const char *target);
/* A medium that lies on a host keeps no VM with a disk of its own from starting elsewhere: its drive is empty
 * there. */
void adapt_media(struct domain *d, const char *volume_dir, struct buf *said);
/* The end at a reboot is for the installation alone: the VM restarts. */
void adapt_reboot(struct domain *d, struct buf *said);
/* Each network card without a MAC address gets one that is in none of the n other domain XMLs. chance: where
 * to look for it first; NULL: it only says that they will get one. */
void adapt_macs(struct domain *d, const char *const *other, unsigned n, const uint32_t *chance,
                struct buf *said);
/* Of the XML of a running domain (it has an id), what libvirt has put in at the start and what would bind the
 * next start to that host and moment goes. Where there is nothing of that, it says nothing, and may have
 * taken out of the tree what libvirt reads over anyway. */
void adapt_running(struct domain *d, struct buf *said);

#endif
