/*
 * shell_impl.h - all modules of the shell. Only the files at the top of clusterd/shell/ and tests include it.
 *
 * The subdirectories, lowest first. Each includes only itself and those before it (tests/includes):
 *
 *   base        settings, ports, messages to other nodes, the local copy of the state
 *   consensus   drives the journal; leases; proposals
 *   run         starts programs and reads their output
 *   host        periodic checks of this host
 *   vm          periodic checks of this host's VMs
 *   job         carries out jobs, including fencing
 *   cluster     the coordinator's decisions, membership, self-fencing, shutdown
 */
#ifndef CLUSTERD_SHELL_SHELL_IMPL_H
#define CLUSTERD_SHELL_SHELL_IMPL_H

#include "shell/host/address.h"
#include "shell/vm/app_checks.h"
#include "shell/cluster/arbiter.h"
#include "shell/host/certificates.h"
#include "shell/consensus/counts.h"
#include "shell/cluster/deadlines.h"
#include "shell/cluster/decider.h"
#include "shell/cluster/departure.h"
#include "shell/job/fence_prestart.h"
#include "shell/job/fence_probe.h"
#include "shell/vm/guests.h"
#include "shell/vm/images.h"
#include "shell/job/job_params.h"
#include "shell/job/job_result.h"
#include "shell/job/jobs.h"
#include "shell/vm/libvirt_watch.h"
#include "shell/host/load.h"
#include "shell/cluster/members.h"
#include "shell/host/networks.h"
#include "shell/host/processors.h"
#include "shell/base/progress.h"
#include "shell/run/remote.h"
#include "shell/cluster/self_stop.h"
#include "shell/host/uplinks.h"
#include "shell/cluster/watchdog.h"

struct shell {
    struct base base;
    struct outbox outbox;
    struct replica replica;
    struct progress progress;
    struct presence presence;
    struct pulse pulse;
    struct lease lease;
    struct doubt doubt;
    struct counts counts;
    struct trail trail;
    struct persist persist;
    struct witness_link witness;
    struct driver driver;
    struct digest digest;
    struct intake intake;
    struct proposals proposals;
    struct status status;
    struct runs runs;
    struct remote remote;
    struct follow follow;
    struct image_watch images;
    struct firmware firmware;
    struct writes writes;
    struct volume_checks volume_checks;
    struct volumes volumes;
    struct places places;
    struct networks networks;
    struct address address;
    struct inventory inventory;
    struct libvirt_watch libvirt_watch;
    struct guests guests;
    struct app_checks app_checks;
    struct uplinks uplinks;
    struct certificates certificates;
    struct processors processors;
    struct load_watch load;
    struct jobs jobs;
    struct fence_probe fence_probe;
    struct self_stop self_stop;
    struct watchdog watchdog;
    struct decider decider;
    struct deadlines deadlines;
    struct members members;
    struct arbiter arbiter;
    struct departure departure;
    bool busy;        /* inside; a port that calls back is a programmer's error */
    uint64_t dropped; /* messages that made no sense */
    bool newer_said;  /* a message of a newer format was heard (A13) */
};

/* An entry point begins, false: nothing is done any more; and ends: does everything that can be done now. */
bool shell_enter(struct shell *sh);
void shell_settle(struct shell *sh);
/* A program of a probe has ended. */
void shell_probe_done(struct shell *sh, struct run *r, const struct run_result *res);

#endif
