/* listing.h - which VMs are on this host, as the agent's `inventory` prints it. */
#ifndef CLUSTERD_SHELL_LISTING_H
#define CLUSTERD_SHELL_LISTING_H

#include "common/err.h"
#include "core/state.h"

struct listed_vm {
    char uuid[40];
    enum obs_state obs; /* locked ones are unknown already (C3) */
    uint64_t rev;       /* another one when it may have been changed; 0: not told */
    bool marked;        /* clusterd has started it; told only when asked for (S2) */
    bool shut_down;     /* absent, since its guest has shut itself down; told only when asked for */
    bool suspended;     /* it stands paused because somebody has suspended it by hand */
    bool halted;        /* W5: … or clusterd has paused it itself, for want of a quorum */
    bool autostart;     /* libvirt would start it at this host's boot, whether it runs now or not */
    bool defined;       /* it is off, and libvirt has a definition of it; told only when asked for */
    /* Absent, and why: told only when asked for; empty: not known, or a job of ours was the reason. */
    char cause[NAME_SIZE];
    char *why; /* owned; NULL with no cause */
};

struct listing {
    bool reachable; /* libvirt answers */
    unsigned n;
    struct listed_vm *vm; /* owned; sorted by uuid */
};

/* Parses the agent's output, which is untrusted. 0, RC_BAD_INPUT with the line, or RC_NO_MEMORY; *out is
 * empty unless 0. */
int listing_parse(const char *text, struct listing *out, struct err *err);
void listing_fini(struct listing *list);
bool listing_has(const struct listing *list, const char *uuid);
/* OBS_ABSENT when it is not listed. */
enum obs_state listing_obs(const struct listing *list, const char *uuid);
/* It is absent because its guest has shut itself down. */
bool listing_shut_down(const struct listing *list, const char *uuid);
/* It stands paused because somebody has suspended it by hand. */
bool listing_suspended(const struct listing *list, const char *uuid);
/* W5: clusterd has paused it here, for want of a quorum. */
bool listing_halted(const struct listing *list, const char *uuid);
/* The one that is absent and whose cause is known, or NULL. */
const struct listed_vm *listing_ended(const struct listing *list, const char *uuid);
/* S1: libvirt would start it by itself. */
bool listing_autostart(const struct listing *list, const char *uuid);
/* S1: it is off, and anybody could have libvirt start it. */
bool listing_defined(const struct listing *list, const char *uuid);

#endif
