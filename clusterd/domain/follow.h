/*
 * follow.h - a VM's definition follows what is changed while the VM runs.
 *
 * virsh, virt-manager and Cockpit change the running VM, and libvirt tells nobody: a snapshot gives a disk
 * another image, a device is attached, a medium ejected. The next cold start has to begin with that. The
 * running VM's XML is compared part by part, each device known by what stays: a disk by its target, a network
 * card by its MAC address. What libvirt has filled in at the start is no change, and all that has none stays
 * byte for byte.
 */
#ifndef CLUSTERD_DOMAIN_FOLLOW_H
#define CLUSTERD_DOMAIN_FOLLOW_H

#include <stdint.h>

#include "domain/domain.h"

/* Whether two paths lead to one file on this host; of a path and itself, whether there is any. */
typedef bool domain_same_file(const char *a, const char *b);

struct follow {
    bool whole;                    /* all parts; else only the images of its disks */
    uint64_t (*balloon_kib)(void); /* the memory that the guest has now, by its balloon, or 0 while that is on
                                      its way; asked only where it matters; NULL: not known */
    domain_same_file *same; /* a VM that was started outside of the cluster may have an image under another
                               name, such as the path of its volume's source; NULL: it has not */
    struct buf changed;     /* gets what has changed, for people; empty: nothing */
    struct buf images; /* gets a line for each image that the VM needs from now on: "image: PATH", or "below:
                          PATH" for what lies below a disk's own; empty when nothing has changed */
    struct buf next_images; /* the same for the next definition */
    struct buf apart;       /* gets what the VM has of this host alone: it is in no definition */
    const struct domain
        *admitted; /* internal: an attached disk stays <shareable/> only if it is so here (S8) */
};

void follow_fini(struct follow *f);

/*
 * d, a definition, becomes what the running VM is, whose XML is `live`. next (may be NULL) is another
 * definition that was made from d, for the VM's next start: it gets the same changes, except where it differs
 * from d already. RC_OK, or RC_BAD_INPUT or RC_NO_MEMORY: d and next are good for domain_fini() only.
 */
int domain_follow(struct domain *d, struct domain *next, const char *live, struct follow *f, struct err *e);

/* Appends to `images` the lines that struct follow describes, for a VM that is off: its images as far as d
 * names them. whole: as there. */
void domain_images(const struct domain *d, bool whole, struct buf *images);

#endif
