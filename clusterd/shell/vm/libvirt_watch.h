/*
 * libvirt_watch.h - restarts this host's libvirtd when it hangs or keeps a dead start, and reports the
 * result (N6). The program `host` does the work (agents/host/libvirtd.c).
 */
#ifndef CLUSTERD_SHELL_LIBVIRT_WATCH_H
#define CLUSTERD_SHELL_LIBVIRT_WATCH_H

#include "shell/vm/inventory.h"
#include "shell/host/probe.h"

#define LIBVIRT_RESTART_PAUSE_MS 600000 /* minimum interval between restarts */

struct libvirt_watch {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    struct inventory *inventory;
    uint64_t check_ms;    /* time of the next check; 0 if the last inventory succeeded */
    uint64_t restart_ms;  /* earliest time at which libvirtd is restarted again */
    bool restarted;       /* the last attempt is known to have restarted libvirtd */
    bool may_restart;     /* the running check is allowed to restart libvirtd */
    char held[TEXT_SIZE]; /* why the running check must not restart libvirtd; may be empty */
};

extern const struct probe libvirt_watch_probe;

#endif
