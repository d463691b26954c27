/*
 * shell_impl.h - what a shell is made of. Only its own top floor includes this file, and tests.
 *
 * The files of clusterd/shell/ from the ground up. Each includes only such as stand before it
 * (tests/includes):
 *
 *   settings        what this daemon is and may use
 *   agent_output    what an agent prints: lines, some of them `key: value`
 *   params          the parameters of a program
 *   listing         which VMs are on this host, as an agent prints it
 *   noted           a number for each of some VMs
 *   base            what every module has: settings, ports, the time, the log, the end after a failure
 *
 *   outbox          messages to the other nodes' shells
 *   local_state     this node's copy of what is agreed on: the journal, and the state that follows from it
 *   progress        how far operations are
 *   presence        which nodes are there, and what ails them
 *   pulse           until when a majority has counted on this node, where it has a watchdog (W1)
 *   lease           until when this node's VMs may run without a word of the majority (S2)
 *   fence_prestart  a node may be lost: fence agents are started, and wait
 *
 *   counts          what has come to pass while this node was the coordinator, for monitoring
 *   trail           the audit trail
 *   persist         the journal on this host's disk
 *   witness         the disk of the witness (A12)
 *   driver          gives the journal events, and carries out what it orders; applies what is committed
 *   digest          whether all nodes hold the same state (A14)
 *   intake          what the coordinator takes of the nodes' facts and commands
 *   proposals       this node's facts and commands, until they are seen committed
 *   status          why there is no open term, for people
 *
 *   runs            programs that run for the shell
 *   probe           what the periodic checks of this host have in common
 *   remote          what another node is asked about its host
 *   follow          the definitions of VMs that run here follow them
 *   images          which image files VMs have, and whether one is lost (D10, D11)
 *   firmware        what this host has of a new VM's UEFI variables and TPM
 *   writes          what a VM that has ended may have left in this host's page cache (C4)
 *   volume_check    whether a volume is the same storage as on the other nodes (D9)
 *   volumes         whether the volumes still work
 *   bridges         which host bridges and libvirt networks are there
 *   places          what VMs take from this host (D1)
 *   networks        where this host is in the cluster's networks
 *   address         the cluster's floating address, while this node is the coordinator
 *   processors      what its QEMU can offer to guests, and which features the VMs here use
 *   certificates    whether this host's are good, and whose are to be refused
 *   inventory       which VMs this node has (C3)
 *   libvirt_watch   restarts libvirtd when it hangs (N6)
 *   guests          whether the guests of VMs are up
 *   app_checks      whether the applications in them answer
 *   uplinks         which networks of VMs have lost their uplink here
 *   load_counters   the rates between two readings of this host's counters
 *   load            samples this host's load, and collects that of all nodes
 *   job             a job that runs here, and its end
 *   job_params      … and the parameters of its agent
 *   fencing         … which switches a node off
 *   fence_probe     fence devices are queried until they are verified (N5)
 *   alerting        … which tells people of something
 *   cancel          … whose operation was cancelled (L2)
 *   jobs            starts the jobs of this node, and ends what nobody waits for (C2)
 *   job_result      what follows when a program of a job has ended
 *   self_stop       ends this node's VMs when its lease is over (S2)
 *   watchdog        … and is petted until then (W1)
 *
 *   decider         the coordinator's decisions
 *   deadlines       the times that the coordinator measures
 *   members         who belongs to the cluster, in the journal and in corosync's list (A9)
 *   members_order   … by an operator's order, while there is no coordinator (A10, A16)
 *   arbiter         … by the word of a quorum device that remembers nothing (A11)
 *   departure       an orderly end of this daemon (N2)
 *
 *   shell_impl      this file
 *   shell           puts them together; the loop
 *   shell_entry     the entry points
 *   shell_query     read-only access, for views
 */
#ifndef CLUSTERD_SHELL_SHELL_IMPL_H
#define CLUSTERD_SHELL_SHELL_IMPL_H

#include "shell/address.h"
#include "shell/app_checks.h"
#include "shell/arbiter.h"
#include "shell/certificates.h"
#include "shell/counts.h"
#include "shell/deadlines.h"
#include "shell/decider.h"
#include "shell/departure.h"
#include "shell/fence_prestart.h"
#include "shell/fence_probe.h"
#include "shell/guests.h"
#include "shell/images.h"
#include "shell/job_params.h"
#include "shell/job_result.h"
#include "shell/jobs.h"
#include "shell/libvirt_watch.h"
#include "shell/load.h"
#include "shell/members.h"
#include "shell/networks.h"
#include "shell/processors.h"
#include "shell/progress.h"
#include "shell/remote.h"
#include "shell/self_stop.h"
#include "shell/uplinks.h"
#include "shell/watchdog.h"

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
