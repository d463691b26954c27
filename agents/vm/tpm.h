/*
 * tpm.h - runs swtpm, the emulator of a VM's TPM.
 *
 * swtpm keeps its state on the VM's volume, and listens at TPM_DIR/UUID.sock for the VM's QEMU. It exits
 * when QEMU closes the connection. The VM counts as stopped only once swtpm has exited too (C4): qemu.h
 * counts a remaining emulator as a process of the VM.
 *
 * swtpm does not sync its state, so it runs with the library of tpm_sync.c.
 *
 * Only one emulator writes the state at a time, because a VM has one claim (C1). In a live migration, the
 * target's emulator does not touch the state until the guest has paused on the source. swtpm's own lock on
 * the state is an extra safeguard.
 */
#ifndef CLUSTERD_AGENTS_TPM_H
#define CLUSTERD_AGENTS_TPM_H

#include "common/err.h"
#include "domain/domain.h"

#define TPM_DIR         "/run/clusterd/tpm"
#define TPM_LOG_DIR     "/var/log/swtpm/libvirt/qemu" /* where libvirt puts its own swtpm logs */
#define TPM_SOCKET_SIZE 108                           /* the size of sun_path in struct sockaddr_un */

#define TPM_NOT_INSTALLED "the host has no TPM emulator (Debian: apt install swtpm swtpm-tools)"
bool tpm_is_installed(void);

/* Gets the path of the socket on which the VM's emulator listens. */
void tpm_socket_path(const char *uuid, char out[TPM_SOCKET_SIZE]);
/* Creates a new TPM, with an endorsement key and its certificates, in the empty directory `state_dir`. */
int tpm_create_state(const struct domain *d, const char *state_dir, struct err *e);
/*
 * Starts the emulator for the domain's TPM, whose state is in the directory `state_dir`.
 * `is_incoming_migration` is true for an incoming migration, while the source's emulator has that state open.
 * Returns RC_OK, RC_FAILED, RC_IO or RC_NOT_FOUND.
 */
int tpm_start(const struct domain *d, const char *state_dir, bool is_incoming_migration, struct err *e);
/* Terminates the VM's emulator if the VM has no QEMU process. */
void tpm_stop_if_unused(const char *uuid);

#endif
