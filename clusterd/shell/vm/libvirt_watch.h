/*
 * libvirt_watch.h - restarts this host's libvirtd when it hangs, and reports the result (N6). The program
 * `host` does the work (agents/host/libvirtd.c).
 */
#ifndef CLUSTERD_SHELL_LIBVIRT_WATCH_H
#define CLUSTERD_SHELL_LIBVIRT_WATCH_H

#include "shell/vm/inventory.h"
#include "shell/host/probe.h"

#define LIBVIRT_RESTART_PAUSE_MS 600000 /* between two restarts */

struct libvirt_watch {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    struct runs *runs;
    struct inventory *inventory;
    uint64_t check_ms;    /* of the next check; 0: the last inventory succeeded */
    uint64_t restart_ms;  /* no restart before this time */
    bool restarted;       /* the check that set restart_ms is known to have restarted libvirtd */
    bool may_restart;     /* of the running check */
    char held[TEXT_SIZE]; /* why the running check must leave libvirtd alone; empty: no such reason */
};

extern const struct probe libvirt_watch_probe;

#endif
