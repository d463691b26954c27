/* Test hosts with certificates, and connections between them that can be slow, lossy, silent or cut. */
#ifndef TESTS_REPLICA_LINE_KIT_H
#define TESTS_REPLICA_LINE_KIT_H

#include <pthread.h>
#include <stddef.h>

#include "pki/pki.h"

/* Makes the folder (a template of mkdtemp) of a host whose authority's certificate is shown as `shown`. */
void make_host(char *folder, const struct pki_pair *ca, const char *shown);
void remove_host(const char *folder);

/* On loopback. */
int listen_somewhere(int *port);
int connect_to(int port);

/* What the relay does to the bytes from the client once it has passed so many of them. */
enum harm { NONE, CORRUPTS, CUTS, SWALLOWS };

struct relay {
    int listener, port, to;
    enum harm harm;
    size_t after;
    size_t piece; /* at most so many bytes a millisecond; 0: any */
    pthread_t thread;
};

/* Serves one connection, and passes it on to port `to`. */
void begin_relay(struct relay *r, int to);
void end_relay(struct relay *r);

#endif
