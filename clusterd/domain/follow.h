/*
 * follow.h - updates a VM's definition to match changes made to the running VM.
 *
 * virsh, virt-manager and Cockpit can change a running VM without notifying the cluster: a snapshot gives
 * a disk another image, a device is attached, or a medium is ejected. The next cold start must include
 * these changes.
 *
 * The whole XML is compared, apart from the exceptions in follow_rules.c. Of the values that libvirt filled
 * in, only device addresses and the generation ID are stored. Everything unchanged is preserved byte for
 * byte.
 */
#ifndef CLUSTERD_DOMAIN_FOLLOW_H
#define CLUSTERD_DOMAIN_FOLLOW_H

#include <stdint.h>

#include "domain/domain.h"

/* Returns true if two paths lead to the same file on this host. With the same path twice, it tests whether
 * the file exists. */
typedef bool domain_same_file(const char *a, const char *b);

struct follow {
    /* The running VM's migratable XML, which has few runtime data and nothing that an interface inherits from
     * its network. If NULL, only the images and the firmware files are compared. */
    const char *settings_xml;
    bool whole;         /* if false, removable media are ignored */
    bool addresses;     /* also store the addresses that libvirt has assigned (addresses.h) */
    bool generation_id; /* also store the running VM's generation ID, which libvirt renews at a restore */
    /* Returns the memory balloon's size, or 0 while the size is changing. May be NULL. */
    uint64_t (*balloon_kib)(void);
    /* Tests whether two paths name one file, so that another path to an image is not taken for a change.
     * May be NULL. */
    domain_same_file *same;
    struct buf changed; /* output: a description of the changes; empty if none */
    bool only_assigned; /* output: only addresses or the generation ID have changed */
    /* Output, only if the definition has changed: a line "image: PATH" for each disk and firmware file,
     * and a line "below: PATH" for each backing file. */
    struct buf images;
    struct buf next_images; /* output: the same list as `images`, for the pending definition */
    struct buf apart;       /* output: host-local devices, which are not added to the definition */
    struct buf unstored;    /* output: the changes that are not stored, each with its reason */
    /* Internal: the pending definition, or NULL. A disk that was attached to the running VM is recorded as
     * <shareable/> only if the pending definition also marks it as shareable (S8). */
    const struct domain *admitted;
};

void follow_fini(struct follow *f);

/*
 * Updates the definition d to match `live_xml`, the running VM's XML. `pending` is the pending definition (an
 * edit of d that applies from the next start), or NULL. It gets the same changes, except in the parts
 * where it already differs from d. Returns RC_OK, RC_BAD_INPUT or RC_NO_MEMORY. After an error, the caller
 * must not use d or next, except to call domain_fini().
 */
int domain_update_from_live(struct domain *d, struct domain *pending, const char *live_xml, struct follow *f,
                            struct err *e);
/* The part of domain_update_from_live() that f->addresses and f->generation_id select. */
int domain_store_assigned_values(struct domain *d, struct domain *pending, const struct domain *live,
                                 struct follow *f, struct err *e);

/* Appends a line "image: PATH" for each disk and firmware file in the definition d of a stopped VM.
 * Backing files are omitted unless d names them, and get "below: PATH". With `read_only_as_backing`,
 * read-only disks get "below: PATH" too. */
void domain_list_files_needed_to_start(const struct domain *d, bool read_only_as_backing, struct buf *images);

#endif
