/*
 * tls_rekey.h - keeps a large migration in a single TLS stream from failing when GnuTLS changes its key.
 *
 * Under TLS 1.3, GnuTLS changes the key after 2^24 records, about 32 GiB of memory. That races with the QEMU
 * thread that reads the target's replies from the same connection. Parallel streams carry no replies.
 *
 * libvirt before 11.6 cannot set QEMU's TLS versions. So the target's QEMU, and no other process, is started
 * with a copy of the host's GnuTLS configuration that also disables TLS 1.3.
 */
#ifndef CLUSTERD_AGENTS_TLS_REKEY_H
#define CLUSTERD_AGENTS_TLS_REKEY_H

#include <libvirt/libvirt.h>

/* Returns the domain XML for the target, which the caller frees. `xml` is the XML that the target would get
 * otherwise, or NULL for the running VM's. Returns NULL if that XML should be used unchanged. */
char *tls_rekey_build_target_xml(virDomainPtr dom, const char *xml);

#endif
