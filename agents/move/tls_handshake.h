/*
 * tls_handshake.h - gives the TLS handshake of a live migration a deadline.
 *
 * The source's QEMU does the handshake in its main thread, on a blocking socket without a timeout. If the
 * network or the target fails at that moment, the guest freezes, and so does the monitor through which
 * libvirt would abort the migration. Only a shutdown of the socket releases them.
 */
#ifndef CLUSTERD_AGENTS_TLS_HANDSHAKE_H
#define CLUSTERD_AGENTS_TLS_HANDSHAKE_H

#include <pthread.h>
#include <stddef.h>

struct tls_handshake_watch {
    const char *uuid;
    pthread_t thread;
    int stop_fd; /* -1: nothing is watched */
    bool timed_out;
};

/* Watches the VM's QEMU on this host during a migration, if the libvirt flags `flags` ask for TLS. */
void tls_handshake_watch_begin(struct tls_handshake_watch *w, const char *uuid, unsigned flags);
/* Replaces `why` if the watch has aborted a handshake. */
void tls_handshake_watch_end(struct tls_handshake_watch *w, char *why, size_t size);

#endif
