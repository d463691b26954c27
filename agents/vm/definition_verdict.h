/* definition_verdict.h - asks libvirt whether a definition could start on this host. */
#ifndef CLUSTERD_AGENTS_DEFINITION_VERDICT_H
#define CLUSTERD_AGENTS_DEFINITION_VERDICT_H

#include <libvirt/libvirt.h>

struct definition_verdict {
    bool invalid;      /* no host would accept the definition */
    char message[512]; /* empty if libvirt has no objection */
};

/* To build QEMU's command line, libvirt validates the definition as for a start, but opens no disk. */
struct definition_verdict definition_ask_libvirt(virConnectPtr conn, const char *xml);

#endif
