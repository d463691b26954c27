/*
 * follow.h - updates a VM's definition to match changes made to the running VM.
 *
 * virsh, virt-manager and Cockpit can change a running VM without notifying the cluster: a snapshot gives
 * a disk another image, a device is attached, or a medium is ejected. The next cold start must include
 * these changes.
 *
 * The live XML is compared with the definition part by part. Disks are matched by target, and network
 * interfaces by MAC address. Values that libvirt filled in at the start are not changes. Everything
 * unchanged is preserved byte for byte.
 */
#ifndef CLUSTERD_DOMAIN_FOLLOW_H
#define CLUSTERD_DOMAIN_FOLLOW_H

#include <stdint.h>

#include "domain/domain.h"

/* Returns true if two paths lead to the same file on this host. With the same path twice, it tests whether
 * the file exists. */
typedef bool domain_same_file(const char *a, const char *b);

struct follow {
    bool whole; /* if true, compare the whole domain; if false, only the disk images */
    /* Returns the memory balloon's size, or 0 while the size is changing. May be NULL. */
    uint64_t (*balloon_kib)(void);
    /* Recognises an image that the VM has open under another path. May be NULL. */
    domain_same_file *same;
    struct buf changed; /* output: a description of the changes; empty if none */
    /* If the definition has changed, receives a line "image: PATH" for each disk and a line "below: PATH"
     * for each backing file. */
    struct buf images;
    struct buf next_images; /* Receives the lines described for `images`, but for the pending definition. */
    struct buf apart;       /* output: host-local devices, which are not added to the definition */
    /* For internal use. A disk that was attached to the running VM stays <shareable/> only if this
     * definition also marks it as shareable (S8). */
    const struct domain *admitted;
};

void follow_fini(struct follow *f);

/*
 * Updates the definition d to match `live`, the running VM's XML. `next` is the pending definition,
 * derived from d, or NULL. It gets the same changes, except where it already differs from d. Returns
 * RC_OK, RC_BAD_INPUT or RC_NO_MEMORY. After an error, d and next may only be passed to domain_fini().
 */
int domain_update_from_live(struct domain *d, struct domain *next, const char *live, struct follow *f,
                            struct err *e);

/* Appends a stopped VM's images, as far as d names them, in the format of `images` in struct follow.
 * `whole` is as in that struct. */
void domain_list_images(const struct domain *d, bool whole, struct buf *images);

#endif
