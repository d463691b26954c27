/* package.h - opens an OVA, OVF, VMX or single disk image, and checks the VM's disks. */
#ifndef CLUSTERD_AGENTS_PACKAGE_H
#define CLUSTERD_AGENTS_PACKAGE_H

#include "common/buf.h"
#include "disk/untrusted_image.h"
#include "import/foreign_vm.h"
#include "import/tar.h"

struct package {
    bool ignores_snapshots; /* the caller may set this before package_open() */
    const char *format;     /* "ova", "ovf", "vmx" or an image's format */
    struct foreign_vm vm;
    bool is_windows;
    /* For each disk of the VM. An empty disk has no source. */
    struct untrusted_image image[FOREIGN_DISKS_MAX];
    uint64_t size[FOREIGN_DISKS_MAX];

    struct untrusted_files files;
    struct archive_member members[TAR_MEMBERS_MAX];
    struct buf manifest; /* empty if there is none */
};

/* `p` must be zeroed. It needs package_fini() after any result. */
int package_open(struct package *p, const char *path, struct err *e);
/* Verifies the checksums of the large files, which package_open() has left out. */
int package_verify(const struct package *p, struct err *e);
void package_fini(struct package *p);

#endif
