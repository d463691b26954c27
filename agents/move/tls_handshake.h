/*
 * tls_handshake.h - gives the TLS handshake of a live migration a deadline.
 *
 * The source's QEMU does the handshake in its main thread, on a blocking socket without a timeout. If the
 * network or the target fails at that moment, the guest freezes, and so does the monitor through which
 * libvirt would abort the migration. Only a shutdown of the socket releases them.
 */
#ifndef CLUSTERD_AGENTS_TLS_HANDSHAKE_H
#define CLUSTERD_AGENTS_TLS_HANDSHAKE_H

#include <libvirt/libvirt.h>

/* Replaces libvirt's error after a timeout, which only names the closed socket. */
#define TLS_HANDSHAKE_TIMEOUT_TEXT "QEMU's TLS handshake got no reply"

/* virDomainMigrateToURI3() with that deadline, which applies only if the VM's QEMU is on this host. */
int migrate_with_handshake_deadline(virDomainPtr dom, const char *uri, virTypedParameterPtr params,
                                    int n_params, unsigned flags, bool *timed_out);

#endif
