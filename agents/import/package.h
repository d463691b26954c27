/* package.h - opens an OVA, OVF, VMX or single disk image, and checks the VM's disks. */
#ifndef CLUSTERD_AGENTS_PACKAGE_H
#define CLUSTERD_AGENTS_PACKAGE_H

#include "common/buf.h"
#include "disk/untrusted_image.h"
#include "import/ovf.h"
#include "import/source.h"

struct package {
    /* The caller may set these before package_open(). */
    const char *checksum;
    bool ignores_snapshots;
    struct ovf_choices choices;
    unsigned boot_disk; /* from 1; 0 to detect it */
    bool is_base_image; /* a qcow2 overlay beside it causes only a warning */

    const char *format; /* "ova", "ovf", "vmx" or an image's format */
    struct foreign_vm vm;
    bool is_single_image;
    /* For each disk of the VM. An empty disk has no source. */
    struct untrusted_image image[FOREIGN_DISKS_MAX];
    uint64_t size[FOREIGN_DISKS_MAX];
    struct untrusted_file medium[FOREIGN_MEDIA_MAX]; /* the size is 0 if the package lacks it */
    struct buf environment;                          /* see ovf_parse() */

    struct source source;
    struct buf manifest; /* empty if there is none */
};

/* `p` must be zeroed. It needs package_fini() after any result. */
int package_open(struct package *p, const char *location, struct err *e);
/* Verifies the checksums of the large files, which package_open() has left out. */
int package_verify(const struct package *p, struct err *e);
void package_fini(struct package *p);

#endif
