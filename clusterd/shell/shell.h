/*
 * shell.h - facts -> journal -> core -> effects -> ports. No I/O of its own: the daemon and the simulator
 * both run it, one with adapters, one with a world of its own.
 *
 * What it does, in the order in which one command travels (docs/dev/architecture.md):
 *   1. a fact (command, job's result, inventory, node-up) gets (session, seq) and is proposed: appended when
 *      this node is the coordinator, else sent to it; repeated until it is seen committed or answered (A1)
 *   2. the journal replicates and commits it; the shell applies it (core_apply) and answers the command
 *   3. on the coordinator of an open term: core_decide; its events are appended, and decided again only when
 *      all of them were applied
 *   4. jobs in the state that name this node and this session are started, once, under C2's conditions; their
 *      results are facts
 *   5. the deadlines that the state waits for are measured here and proposed when due
 * And: inventories (C3), a node's own end of its VMs without quorum (S2), progress of operations (broadcast,
 * never stored), snapshots of the state for the journal.
 */
#ifndef CLUSTERD_SHELL_H
#define CLUSTERD_SHELL_H

#include "core/core.h"
#include "ports/packets.h"
#include "ports/ports.h"
#include "shell/base/settings.h"

struct shell;

/* The ports' contexts outlive the shell. load is what the store had (taken over). NULL: err says why. */
struct shell *shell_new(const struct shell_config *c, const struct ports *p, struct journal_load *load,
                        struct err *err);
void shell_free(struct shell *sh);

/* From the membership adapter. present: nodes whose clusterd is in the cpg group; ring: nodes in corosync's
 * ring; quorate: libquorum V1's word for exactly this ring (false while unknown). view grows with each call.
 */
void shell_view(struct shell *sh, node_set present, node_set ring, bool quorate, uint64_t view);
/* A message of the group. What follows from it is written and decided at the next shell_tick(), which is due
 * when no other message waits: then one fsync serves them all. */
void shell_message(struct shell *sh, uint32_t from, const void *data, size_t len);
void shell_run_done(struct shell *sh, uint64_t id, const struct run_result *r);
/* A line that a running program printed ("progress: 0.42 …"). */
void shell_run_line(struct shell *sh, uint64_t id, const char *line);
/* A15: what a daemon multicasts each second that only observes, without a shell of its own, so that nobody
 * takes its host for lost. Returns the length. */
size_t shell_observe_message(uint8_t out[8]);
/* … and what it asks then, where it holds the host's watchdog (W1): whether the coordinator still counts on
 * it. */
#define SHELL_OBSERVER_PULSE 32
size_t shell_observer_pulse(uint8_t out[SHELL_OBSERVER_PULSE], uint64_t session, uint64_t now_ms);
/* When it had asked, where this message is the coordinator's answer; else 0. */
uint64_t shell_observer_answer(uint32_t self, uint64_t session, const void *data, size_t len);
/* The witness's disk (ports.h): it is open, and of this size; or it could not be opened. */
void shell_witness_opened(struct shell *sh, uint64_t size, const struct err *err);
/* What was asked of it is done; data: what was read. err->rc is not 0: it failed, and nothing is known of
 * what a write has left. */
void shell_witness_done(struct shell *sh, const uint8_t *data, const struct err *err);
/* The result of the oldest unanswered call of the store that returned STORE_LATER (ports.h). */
void shell_store_done(struct shell *sh, const struct store_result *r);
/* Something happened to VMs outside our jobs (libvirt's events): look soon. */
void shell_look(struct shell *sh);
/* The same for a known change of one VM, which needs no look if a migration explains it. */
void shell_look_at_vm(struct shell *sh, const struct vm_change *change);
/* A guest's watchdog has expired, or it has panicked. `line` is a GUEST_FAILURE_LINE. */
void shell_guest_failed(struct shell *sh, const char *line);
/* Time passes: call at the time that shell_next_ms named, or earlier. */
void shell_tick(struct shell *sh);
uint64_t shell_next_ms(const struct shell *sh);

/* An operator's command: e (kind 'C', taken over) is proposed; the answer comes by client_port.answer under
 * `request`, RC_NO_QUORUM at once when there is no open term, RC_TIMED_OUT when it took too long.
 * EV_BARRIER asks instead whether the VM `subject` is off (consensus/barrier.h). */
void shell_command(struct shell *sh, uint64_t request, struct event *e);
/* `quorum force` (A16): down are the nodes that the operator has confirmed to be powered off, all voters that
 * are not here; alive: those of them that show signs of life. 0: it was begun, and goes on by itself; or err
 * says why not. */
int shell_force(struct shell *sh, node_set down, node_set alive, const char *by, struct err *err);
/* `cluster create`: the first creation although configured nodes are absent (A10). 0, or err says why not. */
int shell_create(struct shell *sh, struct err *err);
/* Has a node run the program `host` with this action (inspect, probe, life) and request, JSON
 * (shell/run/remote.h). Its answer comes by client_port.told; or by .answer what was in the way, maybe at
 * once.
 */
void shell_ask(struct shell *sh, uint64_t request, uint32_t node, const char *action, const char *text,
               uint32_t timeout_ms);
/* Begin an orderly end of this daemon (SIGTERM): says "empty, leaving" when nothing runs here (N2), then
 * shell_may_exit turns true; VMs that run keep running. */
void shell_leave(struct shell *sh);
bool shell_may_exit(const struct shell *sh);
/* How far the hosts are in a cluster shutdown (cluster/power_off.h). */
const struct power_off *shell_power_off(const struct shell *sh);
/* A13: it ended because the cluster's data are of a newer version: to begin again would change nothing. */
bool shell_outdated(const struct shell *sh);

/* For views (borrowed, until the next call into the shell). */
const struct state *shell_state(const struct shell *sh);
/* Its name as this host's corosync.conf has it. No part of the state: corosync does not mind other names. */
const char *shell_cluster(const struct shell *sh);
const struct journal *shell_journal(const struct shell *sh);
void shell_world(const struct shell *sh, struct world *w);
/* True while commands can be taken here: an open term that was heard lately. why says what is missing. */
bool shell_quorate(const struct shell *sh, char *why, size_t size);
/* True if the state has all that was committed before this daemon joined, and all that it has applied since.
 */
bool shell_is_up_to_date(const struct shell *sh);
/* D14: like new_disks_creator_has_ended(), but false while this node's state may lack the creator's VM. */
struct disk_creator;
bool shell_knows_creator_has_ended(const struct shell *sh, const struct disk_creator *creator);
/* What an operator must look at, though the cluster may be quorate: the states of the nodes differ (A14).
 * Empty: nothing. */
const char *shell_alarm(const struct shell *sh);
/* Why the audit trail cannot be written on this node; NULL: it can. */
const char *shell_trail_error(const struct shell *sh);
/* Why this node, whose daemon is here, may not take part: its last announcement was rejected. NULL: it was
 * not. Borrowed. */
const struct err *shell_refusal(const struct shell *sh, uint32_t node);
/* What corosync needs to take a dead host out of its ring (ms), where that is so long that a node without
 * quorum ends its VMs later than no_quorum_timeout_ms says (S2); else 0. */
uint32_t shell_slow_ring_ms(const struct shell *sh);
/* S2, W5: without quorum for too long, what becomes of this node's VMs; NULL: they may run. */
const char *shell_vms_end(const struct shell *sh);
/* See self_stop_keeps_vms(). */
bool shell_keeps_vms_running(const struct shell *sh);
/* Without quorum, the VM's state on this node by its own inventory; otherwise OBS_UNKNOWN. */
enum obs_state shell_own_vm_state(const struct shell *sh, const struct vm *vm);
/* The nodes that have stayed reachable since this node last had quorum. None after the daemon's start. */
node_set shell_nodes_present_since_quorum(const struct shell *sh);
/* See details_find() in vm/details.h. */
const char *shell_vm_details(const struct shell *sh, const struct vm *vm, bool *is_recent);
/* What corosync needs for that, however long it is; 0: not known. */
uint32_t shell_ring_ms(const struct shell *sh);
/* Why corosync's quorum, by its settings, is no majority of its nodes, and what to do; NULL: it is. Borrowed.
 */
const struct err *shell_odd_quorum(const struct shell *sh);
/* Records the same for settings that corosync has loaded since the shell was created; rc 0: they are safe. */
void shell_set_later_odd_quorum(struct shell *sh, const struct err *problem);
/* What this host knows about large packets on its links. Borrowed. */
const struct packet_problems *shell_packet_problems(const struct shell *sh);
void shell_set_packet_problems(struct shell *sh, const struct packet_problems *problems);
/* Replaces this node's corosync addresses, after a link was added or removed. */
void shell_set_address(struct shell *sh, const char *address);
/* How long after its last contact with a majority this node begins to stop or pause its VMs (S2). */
uint32_t shell_self_stop_ms(const struct shell *sh);
struct wiring shell_wiring(const struct shell *sh);
/* Finds the bridge of a VM network on this host. Returns false if it has none. */
bool shell_find_bridge(const struct shell *sh, const char *network, char bridge[BRIDGE_NAME_SIZE]);
/* A11: corosync has a quorum device of its own, corosync-qnetd. */
bool shell_has_arbiter(const struct shell *sh);
/* Returns 0 if this host could hold that floating address (canonical), or err says why not. */
int shell_check_address(const struct shell *sh, const char *address, struct err *err);
/* An operator has removed this node. */
bool shell_is_removed(const struct shell *sh);
/* Wall clock at which this node saw that node's corosync leave the ring; 0: it is in the ring. */
int64_t shell_gone_ms(const struct shell *sh, uint32_t node);
/* Whose heartbeat on the witness moves (A12). */
node_set shell_witness_writers(const struct shell *sh);
/* Progress of an operation, 0 to 1; negative when unknown. */
double shell_progress(const struct shell *sh, uint64_t op);
/* How much it still copies, of how much, and at which rate (bytes a second; 0: not known yet). False: that is
 * not known. */
bool shell_progress_bytes(const struct shell *sh, uint64_t op, uint64_t *remaining, uint64_t *total,
                          uint64_t *rate);
/* When it last made progress, by the wall clock; 0: it has reported none. */
int64_t shell_progress_time(const struct shell *sh, uint64_t op);
/* What is known of a live migration besides; NULL: nothing. Borrowed. */
const struct progress_live *shell_progress_live(const struct shell *sh, uint64_t op);
/* The disk witness as this node sees it. True: there is one; err says what is wrong with it here (rc 0:
 * nothing). */
bool shell_witness(const struct shell *sh, struct journal_witness_status *status, struct err *err);
/* What has come to pass while this node was the coordinator, since its daemon began. */
void shell_tally(const struct shell *sh, struct tally *out);

#endif
