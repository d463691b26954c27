/*
 * guests.h - monitors whether the guests of this node's VMs are responsive.
 *
 * It pings the guest agent, and checks for disk, network and display activity if the agent is silent. A VM
 * without a guest agent is not monitored.
 */
#ifndef CLUSTERD_SHELL_GUESTS_H
#define CLUSTERD_SHELL_GUESTS_H

#include "shell/host/probe.h"

/* The observations of one guest. */
struct guest_seen {
    char uuid[40];
    uint64_t claim;       /* the claim's index; a new claim resets this record */
    bool has_agent;       /* the definition has a guest agent channel */
    bool has_dependents;  /* other VMs start after it */
    bool answered;        /* the agent has answered since the VM started */
    bool closed;          /* the agent's channel was closed at the last check */
    bool answers;         /* the agent answered at the last check */
    bool awaited;         /* other members of its guest cluster wait for its guest agent to answer */
    unsigned silent;      /* consecutive checks without an answer or any activity */
    uint64_t came_ms;     /* when the VM was first seen here */
    uint64_t asked_ms;    /* the last check, or 0 */
    uint64_t lived_ms;    /* the last activity, or the last operation on the VM */
    uint64_t done;        /* disk request count at the last check without a guest agent answer */
    uint64_t sent;        /* sent packet count at the last check without a guest agent answer */
    uint64_t sent_ms;     /* when `done` and `sent` were read */
    uint64_t missed_ms;   /* since when the cluster waits for an agent whose channel is closed, or 0 */
    uint64_t missed_sent; /* the sent packet count at that time */
    /* Checksums of the last two distinct screens. Two are kept so that a blinking cursor does not count as
     * activity. */
    uint64_t picture[2];
};

struct guests {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    struct guest_seen *seen; /* owned; one for each VM that runs here */
    unsigned n;
    uint64_t look_ms; /* when to look for guests that are due */
    uint64_t index;   /* index of the last applied journal entry when the current check began */
};

extern const struct probe guests_probe;

#endif
