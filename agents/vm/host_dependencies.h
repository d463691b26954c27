/*
 * host_dependencies.h - what a VM takes from its host, judged by where it leads (D1).
 *
 * The definition has names only. On each host they may lead elsewhere: a link on a volume to the host's own
 * disk, an image whose header names another one, a kernel in /srv. Two hosts' files of one name are never
 * taken for one: what lies on no volume gets a checksum, and only hosts with the same may run the VM.
 */
#ifndef CLUSTERD_AGENTS_HOST_DEPENDENCIES_H
#define CLUSTERD_AGENTS_HOST_DEPENDENCIES_H

#include "domain/needs.h"

struct places {
    uint64_t files;    /* checksum of all that it has here and on no volume; 0: nothing */
    char own[512];     /* the first of that: "its kernel '/srv/vmlinuz'"; "" */
    char lacks[512];   /* the first that is missing here; "" */
    bool unnamed;      /* it runs on a file that its name does not lead to any more */
    const char *fixed; /* why the format of a backing file prevents migration; NULL: none does */
    size_t looked;     /* at so many things */
};

/*
 * Looks at what the domain needs. sums: a file that keeps the checksums of large files from one look to the
 * next; it need not exist. running: pid of the VM's QEMU here, or 0: of what it has open that counts, not
 * what has the name now. RC_OK, or e says why it cannot be told.
 */
int places_look(const struct domain_needs *needs, const char *volume_dir, const char *sums, int running,
                struct places *out, struct err *e);

#endif
