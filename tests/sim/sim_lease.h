/* Leases and disk fencing, as the simulated world sees them. */
#ifndef TESTS_SIM_LEASE_H
#define TESTS_SIM_LEASE_H

#include "sim.h"

/* ---- sim_lease.c ---- */
struct contact_port contact_port(struct host *h);
/* These record the answers to the host's heartbeats in a message, or in the witness's headers. */
void answers_note_message(struct host *h, uint32_t from, const void *data, size_t len);
void answers_note_headers(struct host *h, const uint8_t *blocks, size_t len);
/* Whether the host's watchdog has a deadline; and whether it has that or a disk fence (K3). */
bool host_is_bound(const struct host *h);
bool host_is_timed(const struct host *h);
/* By the newest committed state: whether voters answer the host (W1), and whether they could take over (K7).
 */
bool host_is_answerable(const struct host *h);
bool host_is_replaceable(const struct host *h);

/* ---- sim_luns.c ---- */
bool luns_are_played(void);
void luns_setup(struct event *e);
/* Gives a VM with one disk a block device as its second. */
void luns_add_disk(int vm);
/* Plays `host luns`. */
void luns_check(struct agent *a);
/* Whether the VM has run on that host with a LUN that it still uses, and that the fence device does not list.
 */
bool luns_escape_fence(const struct vm_world *w, int host);

/* ---- sim_san.c ---- */
void san_setup(struct event *e);
/* Advances the isolation of one host, with which these seeds begin. */
void san_look(void);
/* Plays an action of the disk fence agent. Returns false for any other agent. */
bool san_act(struct agent *a);
/* Checks the VMs that a new committed state has taken from disk-fenced nodes. */
void san_check_takeovers(const struct state *st);
/* Reboots a host that was fenced from its disks, as `status` advises. Returns false if there is none. */
bool san_repair(const struct state *st);

/* ---- sim_paths.c ---- */
void paths_check(struct agent *a);
void paths_begin_repair(struct agent *a);
void paths_repair(struct agent *a);

#endif
