/*
 * shutdown_messages.h - what the hosts tell each other outside the journal in a cluster shutdown (N11).
 *
 * Each host reports how far it is, because nothing can be committed once the first hosts are off. The
 * coordinator sends the committed state of the shutdown, as an order, to each host that does not follow the
 * journal. Both messages are repeated, and need level 11.
 */
#ifndef CLUSTERD_SHELL_SHUTDOWN_MESSAGES_H
#define CLUSTERD_SHELL_SHUTDOWN_MESSAGES_H

#include "shell/base/local_state.h"
#include "shell/base/outbox.h"

/* The shutdown as it concerns one boot of one host, after the entry (term, index). */
struct shutdown_order {
    uint32_t node;
    char boot[40];
    uint64_t userspace;
    uint64_t term, index;
    uint64_t op;         /* 0: no shutdown concerns the host */
    bool powers_off;     /* the order to power off is committed */
    bool disarmed;       /* no node relies on the host's watchdog (W3) */
    node_set hosts;      /* all that take part */
    uint32_t stop_in_ms; /* the time left for the VMs; 0: there is no deadline */
    uint32_t reserve_ms; /* the time after that, in which the host must power off */
};

enum host_stage {
    HOST_UNHEARD,
    HOST_WAITS,     /* it knows of the shutdown */
    HOST_STOPS_VMS, /* without the cluster */
    HOST_READY,     /* it has no VMs left to stop */
    HOST_GOES_OFF,  /* systemd has accepted the power-off */
    HOST_FAILED,    /* the last attempt to power off has failed */
    HOST_STAGES
};

struct shutdown_report {
    uint64_t op;
    uint64_t index; /* the last entry that the host has applied, or 0 if it does not follow the journal */
    enum host_stage stage;
    bool has_client; /* the command was given on that host, which therefore powers off last */
    char error[160]; /* HOST_FAILED */
};

/* Returns the order for the node, from the applied and therefore committed state. */
struct shutdown_order shutdown_order_of_state(const struct state *s, uint32_t node);
void shutdown_order_send(struct outbox *out, const struct shutdown_order *o);
void shutdown_report_send(struct outbox *out, const struct shutdown_report *r);
/* These return false if the message is malformed. */
bool shutdown_order_read(struct rd *r, struct shutdown_order *o);
bool shutdown_report_read(struct rd *r, struct shutdown_report *report);

#endif
