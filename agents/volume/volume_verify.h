/*
 * volume_verify.h - the parts of the SharedVolume agent that recognise a volume's storage (D9). They read the
 * agent's parameters, do nothing without `cluster_id`, and return OCF codes. root: where the storage is.
 */
#ifndef CLUSTERD_AGENTS_VOLUME_VERIFY_H
#define CLUSTERD_AGENTS_VOLUME_VERIFY_H

#include <stdbool.h>

/* Fails, and prints `different: yes`, if the storage is a copy or belongs to another cluster. */
int verify_storage(const char *root);
/* The same for storage without files, which reports this id. */
int verify_storage_id(const char *id);
/* The volume is about to be bound at the root. */
int verify_starting(const char *root);
/* A start has succeeded. bound: the root is a bind mount that the start has made or checked. */
void verify_started(const char *root, bool bound);
/* Tells the daemon that the volume supports the action `verify`. */
void verify_advertise(void);
/* The volume is about to be unmounted. */
void verify_stopping(const char *root);
/* The action `verify`. */
int verify_nonce(const char *root);

#endif
