/*
 * needs.h - lists a domain's host dependencies: the files, directories, devices and addresses that it
 * names.
 *
 * The XML has only names. Each node looks them up on its own host (agents/vm/host_dependencies.c), because
 * the same name can refer to different files on two hosts (D1).
 */
#ifndef CLUSTERD_DOMAIN_NEEDS_H
#define CLUSTERD_DOMAIN_NEEDS_H

#include "domain/admit.h"

enum need_kind {
    NEED_IMAGE,    /* a disk image, which may have backing files */
    NEED_SERVED,   /* a network disk, in the format of net_disk.h */
    NEED_FILE,     /* a file that QEMU reads, such as a kernel or ROM */
    NEED_FOLDER,   /* a directory shared with the guest */
    NEED_PATH,     /* a device node, or another program's socket */
    NEED_EMULATOR, /* the QEMU program */
    NEED_PARENT,   /* a file that QEMU creates; its directory must exist */
    NEED_NETDEV,   /* a network device's name */
    NEED_NETWORK,  /* one of libvirt's networks */
    NEED_ADDRESS,  /* an IP address to listen on */
    NEED_PCI,      /* a PCI address like 0000:3b:00.0, bound to vfio-pci */
    NEED_USB,      /* USB vendor and product IDs, like 1050:0407 */
    NEED_MDEV,     /* a mediated device's UUID */
    NEED_OTHER,    /* something that cannot be checked on a host */
};

struct domain_need {
    struct _xmlNode *node; /* the XML element that names the dependency */
    enum need_kind kind;
    const char *what;               /* for messages, such as "the VM's kernel" */
    const char *name;               /* as written in the XML */
    const char *format;             /* an image's format, such as "qcow2"; "" if not specified */
    const struct domain_disk *disk; /* the image's <disk> or <backingStore>, or NULL */
    bool ends;                      /* the XML lists the image's backing chain */
    bool optional;                  /* the VM can start without it */
    bool writable;                  /* the guest writes to it */
    bool any_copy;                  /* the file's contents are allowed to differ between hosts */
    bool bare;                      /* a network disk without a <host> element */
};

/* All strings are borrowed from the domain. */
struct domain_needs {
    const struct domain *domain;
    struct domain_need *v; /* owned */
    size_t n;
    const char *fixed;   /* which disk or host device prevents live migration and saving, or NULL */
    const char *blocker; /* which other setting prevents them (domain_find_migration_blocker()), or NULL */
};

/* Initialises out and lists the domain's dependencies. Returns RC_OK or RC_NO_MEMORY; call
 * domain_needs_fini() in both cases. */
int domain_needs(const struct domain *d, struct domain_needs *out);
void domain_needs_fini(struct domain_needs *n);

/* Whether an operator can declare that this file differs between hosts (per_host.h). The guest's data must
 * not depend on the host, so it never applies to a writable disk or a backing file (D1). */
bool need_may_differ(const struct domain_need *need);
/* Returns true for a path in libvirt's own directories, where libvirt creates the files at each start. */
bool need_path_is_libvirt_runtime(const char *path);
/* Returns true for a path that the distribution provides on every host, such as QEMU's ROMs or OVMF
 * firmware. */
bool need_path_is_provided_by_distribution(const char *path);

/* Appends to `messages` a line, with a remedy, for each dependency that restricts the VM to certain hosts or
 * prevents its migration. Files on volumes are not reported, because every node has them. */
void domain_report_host_dependencies(const struct domain_needs *n, const struct admission *in,
                                     struct buf *messages);

#endif
