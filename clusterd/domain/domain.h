/*
 * domain.h - libvirt's domain XML, as daemon, agents and CLI read it.
 *
 * read.c fills one struct from the text. What a caller then asks of the domain are functions over that:
 * agent.c has the agents' demands, follow.h lets a definition follow the running VM, and admit.h says what
 * the cluster takes. Who changes a domain changes its tree, to which each part of the struct leads, and
 * calls domain_renew().
 */
#ifndef CLUSTERD_DOMAIN_DOMAIN_H
#define CLUSTERD_DOMAIN_DOMAIN_H

#include <stddef.h>

#include "common/buf.h"
#include "common/err.h"

struct _xmlDoc; /* libxml2's xmlDoc, xmlNode, xmlDict */
struct _xmlNode;
struct _xmlDict;

/* The bounds of what the agents take: bytes, images, interfaces. */
#define DOMAIN_XML_MAX   (1u << 20)
#define DOMAIN_DISKS_MAX 256
#define DOMAIN_NICS_MAX  64

/* An element that has a text. */
struct domain_text {
    struct _xmlNode *node; /* NULL: there is none */
    const char *text;
};

/* An image: a disk's own, or one below it. */
struct domain_disk {
    struct _xmlNode *node;        /* <disk>, <backingStore>, <nvram> */
    struct _xmlNode *source_node; /* its <source>; NULL: it has none */
    const char *target;           /* vda */
    const char *device;           /* disk, cdrom, … */
    const char *type;             /* file, block, network, volume, … */
    const char *file, *dev;       /* as <source> has them */
    const char
        *source; /* either of these; of a network disk the text of net_disk.h; else its volume or folder */
    const char *format, *cache; /* as <driver> has them */
    unsigned below;             /* 0: the disk's own image; else how far below that this one is */
    bool writable, shareable, transient;
    bool reservations; /* the guest's SCSI-3 persistent reservations reach the LUN */
};

/* A device that names something of its host. */
struct domain_device {
    struct _xmlNode *node;
    const char *kind;    /* interface, hostdev, tpm */
    const char *type;    /* network, bridge, user, pci, emulator, … */
    const char *source;  /* an interface's network, bridge or device; where a TPM keeps its state */
    const char *managed; /* "yes": libvirt takes it away from the host */
    const char *kept;    /* "yes": what a TPM holds outlives the domain */
};

/* All texts are owned by the struct; "" where the XML has none. */
struct domain {
    struct _xmlDoc *tree;
    struct _xmlDict *texts;
    char *xml;        /* the whole as text */
    bool tidy;        /* how it was read */
    const char *root; /* "domain", or it is none */
    const char *type; /* kvm, qemu */
    const char *name;
    struct domain_text uuid_text; /* as written */
    char uuid[40];                /* the same in lower case, with dashes; "" if it is no UUID */
    struct domain_text memory, vcpu;
    const char *memory_unit;
    const char *cpu;     /* <cpu><model> */
    const char *cpu_xml; /* the <cpu> element */
    const char *arch, *emulator;
    struct _xmlNode *os;
    const char *firmware, *loader_type, *stateless;
    struct domain_disk nvram;  /* its node is NULL when there is none */
    const char *nvram_text;    /* its path in the short form */
    bool unlocked;             /* its QEMU arguments switch image locks off */
    bool host_cache;           /* its owner accepts the page cache; whoever has read it may set this */
    bool may_share;            /* the same for <shareable/> disks: the cluster restricts who runs on them */
    struct domain_disk *disks; /* each followed by those below it */
    size_t n_disks;
    struct domain_device *devices;
    size_t n_devices;
};

/*
 * Fills d from a tree, which it takes over. tidy: blanks around a text, and elements that are in a namespace,
 * are nothing; the cluster reads so, the agents do not. RC_OK or RC_NO_MEMORY; domain_fini() in both cases.
 */
int domain_read(struct domain *d, struct _xmlDoc *tree, bool tidy);
/* Reads d anew after a change of its tree; its xml as well. RC_OK or RC_NO_MEMORY. */
int domain_renew(struct domain *d);
/* The disk of that target, such as vda: its own image; NULL: there is none. */
const struct domain_disk *domain_disk(const struct domain *d, const char *target);
/* Whether the disk is a CD-ROM or floppy drive. */
bool domain_disk_is_removable(const struct domain_disk *disk);
/* Releases what d has; one of zeros is fine. */
void domain_fini(struct domain *d);

/* Writes a UUID as libvirt reads it (32 hexadecimal digits, with dashes anywhere) in its canonical way.
 * False: it is none, and out is "". */
bool domain_uuid(const char *text, char out[40]);

/* ---- for the agents: texts from an operator, or from libvirt, of at most DOMAIN_XML_MAX ---- */

/* Reads any domain; `what` names the text in messages. d is the caller's after RC_OK; else RC_BAD_INPUT (says
 * what and where) or RC_NO_MEMORY. */
int domain_load(const char *xml, size_t len, const char *what, struct domain *d, struct err *e);
/* The same of one that has a name and a UUID, and is within the bounds. */
int domain_parse(const char *xml, size_t len, const char *what, struct domain *d, struct err *e);
/*
 * The rules that no VM of the cluster may break: C4 (disks bypass the host's cache, so that its writes have
 * ended when QEMU has) and S8 (image locks stay on). RC_REFUSED with what to change, or RC_OK.
 */
int domain_safe(const struct domain *d, struct err *e);
/* S8: a raw file or block device that bypasses the cache; only such a disk can have several writers. */
bool domain_can_share(const struct domain_disk *disk);
/* The domain writes to this image as a <shareable/> disk. */
bool domain_shares(const struct domain *d, const char *source);
/* "shared with other VMs" or "a passed-through LUN" if this VM's QEMU does not see all writes to the disk;
 * otherwise NULL. */
const char *domain_why_disk_is_untracked(const struct domain_disk *disk);
/* Whether a disk's cache mode is one for C4. */
bool domain_bypasses_cache(const struct domain_disk *disk);
#endif
