/*
 * guests.h - whether the guests of the VMs that run here are up: by their guest agent, and where that has
 * fallen silent by what the guest still does. One that has no agent is not asked, and nothing is guessed of
 * it.
 */
#ifndef CLUSTERD_SHELL_GUESTS_H
#define CLUSTERD_SHELL_GUESTS_H

#include "shell/host/probe.h"

/* What was seen of one. */
struct guest_seen {
    char uuid[40];
    uint64_t claim;      /* with which it came here: another one is another run of it */
    bool has_agent;      /* its definition has a channel for one */
    bool answered;       /* … that has spoken since the VM's start */
    bool closed;         /* … and was not there at the last look */
    bool answers;        /* … or has answered then */
    bool awaited;        /* other members of its guest cluster wait for an answer */
    unsigned silent;     /* looks in a row at which it neither answered nor did anything */
    uint64_t came_ms;    /* when it was first seen here */
    uint64_t asked_ms;   /* the last look; 0: there was none */
    uint64_t lived_ms;   /* when it last did anything, or something was done with it */
    uint64_t done;       /* what it had asked of its disks at the last silent look, … */
    uint64_t sent;       /* … the packets that it had sent, … */
    uint64_t sent_ms;    /* … and when that was */
    uint64_t picture[2]; /* checksums of the last two pictures: a cursor may blink without it */
};

struct guests {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    struct runs *runs;
    struct guest_seen *seen; /* owned; of all VMs that run here */
    unsigned n;
    uint64_t look_ms; /* when it is to be seen who is due */
    uint64_t index;   /* applied when the look that runs began */
};

extern const struct probe guests_probe;

#endif
