/*
 * tpm.h - the emulator of a VM's TPM (swtpm), which the agents run themselves.
 *
 * It has its state on the VM's volume, and listens at TPM_DIR/UUID.sock for the VM's QEMU. It ends when that
 * one closes the connection, and with it the VM has ended (C4): qemu.h counts an emulator without a QEMU as
 * what is left of one. The state is written by one emulator at a time because a VM has one claim (C1); during
 * a live migration the target's reads nothing and writes nothing before the source's guest has stopped. The
 * lock that each of them takes on the state is the second wall.
 */
#ifndef CLUSTERD_AGENTS_TPM_H
#define CLUSTERD_AGENTS_TPM_H

#include <stdbool.h>

#include "common/err.h"
#include "domain/domain.h"

#define TPM_DIR         "/run/clusterd/tpm"
#define TPM_SOCKET_SIZE 108 /* as in struct sockaddr_un */

/* Where the emulator of that VM listens. */
void tpm_socket(const char *uuid, char out[TPM_SOCKET_SIZE]);
/* Makes a new TPM, with an endorsement key and its certificates, in the empty folder `state`. */
int tpm_make(const struct domain *d, const char *state, struct err *e);
/*
 * Starts the emulator of a domain's TPM, whose state is in the folder `state`. comes: the VM is coming from
 * another host, where an emulator has that state open. RC_OK, or RC_FAILED, RC_IO, RC_NOT_FOUND (no swtpm).
 */
int tpm_start(const struct domain *d, const char *state, bool comes, struct err *e);
/* Ends an emulator that no QEMU has come to use. */
void tpm_end(const char *uuid);

#endif
