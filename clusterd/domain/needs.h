/*
 * needs.h - what a domain takes from its host by name: files, folders, devices, addresses.
 *
 * The XML knows only names. Where they lead is looked at on a node (agents/vm/host_dependencies.c): two
 * hosts' files of one name are never taken for one (D1).
 */
#ifndef CLUSTERD_DOMAIN_NEEDS_H
#define CLUSTERD_DOMAIN_NEEDS_H

#include "domain/admit.h"

enum need_kind {
    NEED_IMAGE,    /* of a disk; others may lie below it */
    NEED_SERVED,   /* a disk at a server: a text of net_disk.h */
    NEED_FILE,     /* that QEMU reads: a kernel, a ROM */
    NEED_FOLDER,   /* that the guest sees */
    NEED_PATH,     /* a device node, or a socket that somebody else serves */
    NEED_EMULATOR, /* the QEMU program */
    NEED_PARENT,   /* QEMU makes that file itself: the folder has to be there */
    NEED_NETDEV,   /* a network device's name */
    NEED_NETWORK,  /* one of libvirt's networks */
    NEED_ADDRESS,  /* to listen on */
    NEED_PCI,      /* 0000:3b:00.0, bound to vfio-pci */
    NEED_USB,      /* 1050:0407: vendor and product */
    NEED_MDEV,     /* a mediated device's UUID */
    NEED_OTHER,    /* nobody can look whether a host has it */
};

struct domain_need {
    struct _xmlNode *node; /* the device, or the element */
    enum need_kind kind;
    const char *what;   /* "its kernel"; for people */
    const char *name;   /* as the XML has it */
    const char *format; /* an image's: "qcow2"; "": not said */
    bool ends;          /* the XML itself says what lies below the image */
    bool optional;      /* the VM starts without it */
    bool writable;      /* the guest writes to it */
    bool any_copy;      /* the hosts' files need not be identical */
    bool bare;          /* the XML does not say where the server is */
};

/* All texts are the domain's. */
struct domain_needs {
    struct domain_need *v; /* owned */
    size_t n;
    const char *fixed;   /* why the VM can neither move live nor be saved; NULL: it can */
    const char *blocker; /* another such reason, from blockers.h */
};

/* Fills out (initialised by this call; domain_needs_fini in any case). RC_OK or RC_NO_MEMORY. */
int domain_needs(const struct domain *d, struct domain_needs *out);
void domain_needs_fini(struct domain_needs *n);

/* Every host has it by the distribution's packages, such as QEMU's ROMs and ovmf's firmware. */
bool need_is_packaged(const char *path);

/* Appends a line for each that ties the VM to hosts that have it, with the way out; what is on a volume does
 * not. */
void domain_tell_needs(const struct domain_needs *n, const struct admission *in, struct buf *said);

#endif
