/*
 * shell_impl.h - struct shell, which holds all modules. Only tests and the files directly in
 * clusterd/shell/ include it.
 *
 * The subdirectories are layers, lowest first. Each may include only its own headers and those of lower
 * layers (tests/includes):
 *
 * - base: settings, ports, messages to other nodes, the local copy of the state
 * - consensus: drives the journal; leases; proposals
 * - run: starts programs and reads their output
 * - host: periodic checks of this host
 * - vm: periodic checks of this host's VMs
 * - job: carries out jobs, including fencing
 * - cluster: the coordinator's decisions, membership, self-fencing, shutdown
 */
#ifndef CLUSTERD_SHELL_SHELL_IMPL_H
#define CLUSTERD_SHELL_SHELL_IMPL_H

#include "ports/packets.h"
#include "shell/host/address.h"
#include "shell/vm/app_checks.h"
#include "shell/vm/hooks.h"
#include "shell/cluster/arbiter.h"
#include "shell/host/certificates.h"
#include "shell/host/route_tests.h"
#include "shell/consensus/barrier.h"
#include "shell/consensus/counts.h"
#include "shell/cluster/deadlines.h"
#include "shell/cluster/decider.h"
#include "shell/cluster/departure.h"
#include "shell/job/fence_prestart.h"
#include "shell/job/fence_probe.h"
#include "shell/vm/guest_failures.h"
#include "shell/vm/guests.h"
#include "shell/vm/images.h"
#include "shell/vm/rescue.h"
#include "shell/job/job_params.h"
#include "shell/job/job_result.h"
#include "shell/job/jobs.h"
#include "shell/job/key_paths.h"
#include "shell/vm/libvirt_watch.h"
#include "shell/host/guest_luns.h"
#include "shell/host/load.h"
#include "shell/cluster/members.h"
#include "shell/cluster/power_off.h"
#include "shell/cluster/quorum_alert.h"
#include "shell/host/networks.h"
#include "shell/host/processors.h"
#include "shell/base/progress.h"
#include "shell/run/remote.h"
#include "shell/cluster/self_stop.h"
#include "shell/vm/lun_watch.h"
#include "shell/host/start_tests.h"
#include "shell/host/storage_watch.h"
#include "shell/host/vlans.h"
#include "shell/vm/details.h"
#include "shell/host/uplinks.h"
#include "shell/cluster/watchdog.h"
#include "shell/cluster/witness_pulse.h"
#include "shell/vm/lock_watch.h"
#include "shell/vm/sizes.h"
#include "shell/vm/switches.h"

struct shell {
    struct base base;
    struct err later_odd_quorum;
    struct packet_problems packets;
    struct outbox outbox;
    struct local_state replica;
    struct progress progress;
    struct presence presence;
    struct pulse pulse;
    struct lease lease;
    struct fence_prestart doubt;
    struct counts counts;
    struct trail trail;
    struct persist persist;
    struct witness_link witness;
    struct driver driver;
    struct digest digest;
    struct intake intake;
    struct proposals proposals;
    struct barrier barrier;
    struct status status;
    struct runs runs;
    struct remote remote;
    struct follow follow;
    struct other_disks other_disks;
    struct image_watch images;
    struct switches switches;
    struct rescue rescue;
    struct firmware firmware;
    struct writes writes;
    struct volume_checks volume_checks;
    struct volumes volumes;
    struct places places;
    struct networks networks;
    struct address address;
    struct outage outage;
    struct inventory inventory;
    struct libvirt_watch libvirt_watch;
    struct guests guests;
    struct guest_failures guest_failures;
    struct app_checks app_checks;
    struct hooks hooks;
    struct uplinks uplinks;
    struct certificates certificates;
    struct route_tests route_tests;
    struct storage_watch storage_watch;
    struct key_paths key_paths;
    struct lun_watch lun_watch;
    struct guest_luns guest_luns;
    struct vlans vlans;
    struct details details;
    struct lock_watch lock_watch;
    struct sizes sizes;
    struct processors processors;
    struct start_tests start_tests;
    struct load_watch load;
    struct jobs jobs;
    struct fence_probe fence_probe;
    struct self_stop self_stop;
    struct quorum_alert quorum_alert;
    struct watchdog watchdog;
    struct survivor survivor;
    struct witness_pulse witness_pulse;
    struct decider decider;
    struct deadlines deadlines;
    struct members members;
    struct arbiter arbiter;
    struct departure departure;
    struct power_off power_off;
    bool busy;        /* a shell_*() call is running; ports must not call the shell meanwhile */
    uint64_t dropped; /* number of malformed messages */
    bool newer_said;  /* the alarm about a newer message format was logged (A13) */
};

/* Each entry point begins with shell_begin_entry_point(), which returns false if the shell has failed. It
 * ends with shell_run_pending_work(), which lets every module do its pending work. */
bool shell_begin_entry_point(struct shell *sh);
void shell_run_pending_work(struct shell *sh);
/* Passes a program's result to the probe that started it. */
void shell_dispatch_probe_result(struct shell *sh, struct run *r, const struct run_result *res);

#endif
