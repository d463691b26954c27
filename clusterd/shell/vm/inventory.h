/* inventory.h - C3: this node looks which VMs it has, and says so where the state has something else. */
#ifndef CLUSTERD_SHELL_INVENTORY_H
#define CLUSTERD_SHELL_INVENTORY_H

#include "shell/vm/firmware.h"
#include "shell/vm/follow.h"
#include "shell/vm/writes.h"

struct inventory {
    struct base *base;
    struct replica *replica;
    struct lease *lease;
    struct proposals *proposals;
    struct runs *runs;
    struct follow *follow;
    struct firmware *firmware;
    struct writes *writes;
    bool again;        /* another one is wanted */
    bool deferred;     /* another one is wanted when the addition of many VMs is over */
    bool failed;       /* the last one: libvirt does not answer */
    uint64_t asked_ms; /* since when it is wanted; 0: at once */
    uint64_t index, term, due_ms, last_ms;
    uint32_t pause_ms;
    bool ends_vms;                   /* some were ended for want of quorum since the last one (S2) */
    char ended[EVENT_VALUE_MAX + 1]; /* "UUID NAME …": the next one is to tell how these VMs ended */
};

void inventory_consider(struct inventory *inv);
uint64_t inventory_next_ms(const struct inventory *inv);
void inventory_start(struct inventory *inv);
/* One is wanted before its interval has passed; at once when somebody waits for it, else soon. */
void inventory_ask(struct inventory *inv, bool at_once);
/* C1: a VM was added that may run here already, and this node has not said so yet. */
bool inventory_owed(const struct inventory *inv);
/* Reads what it says; 0, or why it says nothing. The caller ends *list. */
int inventory_done(struct inventory *inv, const struct run_result *res, struct listing *list);
/* Reports what inventory_done() has read. */
void inventory_report(struct inventory *inv, const struct listing *list);
/* A VM was taken over from libvirt, or could not be. */
void inventory_adopted(struct inventory *inv, struct run *r, const struct run_result *res);
void inventory_applied(struct inventory *inv, const struct event *e, const struct applied *a);

#endif
