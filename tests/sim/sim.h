/*
 * sim.h - a cluster of simulated hosts that run the production shell, journal and core in a world of faults.
 * One seed draws everything; the same seed replays exactly.
 *
 *   sim.c        one seed from its beginning to its end: drawing, the event queue
 *   sim_range.c  options; many seeds, and what they covered
 *   sim_host.c   hosts and daemons: power, crashes between any two effects, pauses; the shell's ports
 *   sim_net.c    corosync: rings, ordered multicast, virtual synchrony, quorum notices
 *   sim_disk.c   what a host's disk holds: the store port
 *   sim_witness.c  the disk witness: what is on it, and how each host reaches it
 *   sim_world.c  the truth: QEMU processes, memory files, disks, mounts, power
 *   sim_action.c  what agents do to it, with sim_migrate.c, sim_fence.c and sim_volume.c
 *   sim_image.c  the VMs' disks: where they lie, and what is in them
 *   sim_abroad.c … and a host outside of the cluster, from and to which VMs go
 *   sim_site.c   … and another site, which may start their replicas
 *   sim_copy.c   … and what the agents do to move them
 *   sim_load.c   load, balancing and power saving
 *   sim_agent.c  agents and fence agents: launch, lock, effect, answer, and how they fail
 *   sim_operator.c  the operator: setup (sim_setup.c), commands (sim_commands.c), repairs (sim_repair.c)
 *   sim_member.c    … and what he wants of who belongs to the cluster
 *   sim_fault.c  the faults, and their end
 *   sim_sick.c   one sick host among healthy ones, with sim_clock.c
 *   sim_check.c  what must be true after every step;
 *   sim_raft.c   … of the journal's logs
 *   sim_effect.c  … of decisions, and of what is done about them
 *   sim_settled.c  … in the end
 *   sim_sweep.c  instead of random faults: each fault (sim_path_fault.c) at each step of a path (sim_path.c)
 *
 * sim_model.h has what the world is made of, sim_stats.h what a run counts.
 */
#ifndef TESTS_SIM_SIM_H
#define TESTS_SIM_SIM_H

#include "sim_model.h"
#include "sim_stats.h"

#define RING_IDS_MAX 1024

/* ----------------------------------------------------------------------------------------------------- all
 */

enum phase { PHASE_SETUP, PHASE_CHAOS, PHASE_LIVENESS, PHASE_REBOOT, PHASE_SICK, PHASE_PATH, PHASE_DONE };

/* A planned reboot, once all is well. */
enum beside { BESIDE_NOTHING, BESIDE_LEAVES, BESIDE_DIES }; /* another one */
enum reboot { REBOOT_NOT, REBOOT_DRAINS, REBOOT_LEAVES, REBOOT_AWAY, REBOOT_OVER };

struct truth {              /* what was committed, by index */
    uint64_t term, by_term; /* by_term: in which it was committed, or a later one */
    struct hash chain;
    uint64_t digest_term;
    struct hash digest;
};

#define NEW_DISKS_KEPT 16

struct new_disk_world { /* sim_create.c */
    uint64_t op, worker;
    int host;
    char boot[64];
    uint64_t index, used_since; /* journal indexes; used_since is 0 until a VM has the disk */
    bool is_sending, is_deleted;
};

struct sim {
    uint64_t seed, *rng, common, now, order;
    uint64_t lines; /* that a trace has */
    bool trace, failed;
    char failure[1024];
    enum phase phase;
    int n, vms, volumes; /* n: spare hosts included */
    int n0;              /* the first nodes */
    struct host hosts[HOSTS_MAX];
    struct vm_world vm[VMS_MAX];
    bool volume_locks[VOLUME_SERVED + 1]; /* image locks hold there */
    uint64_t nonce[VOLUME_SERVED + 1];    /* on the real storage of each volume */
    uint64_t restored_from[VOLUMES_MAX];  /* its nonce before all of it was restored; 0: it was not */
    bool alone;                           /* there is VOLUME_ALONE */
    struct agent *agents;
    struct new_disk_world new_disk[NEW_DISKS_KEPT];
    unsigned new_disks;
    uint64_t uids;
    struct item *heap;
    size_t n_heap, cap_heap;
    struct stats stats;
    uint64_t applied[EV_COUNT], rejected[EV_COUNT]; /* how often, by kind */
    struct cover cover;
    uint64_t rings, partition;
    uint64_t ring_ids[RING_IDS_MAX]; /* that were used */
    size_t n_ring_ids;
    bool bmc_cut; /* a partition cuts the BMCs too */
    bool reform_due;

    /* Set only by a path or its fault. */
    bool live_fails;             /* every live migration breaks off */
    bool loses_last_answer;      /* of the next migration that switches hosts */
    uint64_t transfer_cut_until; /* no memory gets to another host, although corosync works */

    struct {
        bool wanted;              /* the seed has one */
        struct shared_disk *disk; /* owned; where it may be */
        struct request *request;  /* owned; what is under way */
        uint64_t requests;        /* so many were made */
        uint64_t slow_until, full_until;
        bool broken; /* for good */
    } witness;

    /* The seed's character. */
    struct {
        bool there;        /* a corosync-qnetd, which remembers nothing (A11) */
        uint64_t ring;     /* the serial of that which has its word; 0: none */
        uint64_t until;    /* it is out of reach until then */
        uint64_t split_at; /* see split_in_halves(); 0: not planned yet; UINT64_MAX: done */
    } qnetd;
    uint32_t loss_fenced; /* the last node that was fenced for a lost volume */
    bool loss_last;       /* once all was well, a host has lost one for good */
    uint64_t chaos_us;    /* how long the faults last */
    struct {
        enum { SPLIT_UNPLANNED, SPLIT_PLANNED, SPLIT_RUNS, SPLIT_OVER } step;
        uint64_t at, qemus;
    } split;             /* of --split */
    uint64_t calm_until; /* load_is_calm() */
    uint64_t fault_mean_us, operator_mean_us;
    unsigned agent_fault_permille, guest_end_permille, crash_weight;
    int flip;          /* the host where, when flipped */
    bool flipped;      /* A14: a field of one node's state was changed behind its back */
    bool mixed_builds; /* A13: some hosts begin with an older one */
    bool early_faults, migration_apart, store_lost, lying_bmcs;
    uint64_t dog_ms;             /* each host has a watchdog of this time; 0: none has */
    bool grows, creates, forces; /* nodes are added and removed; begins with fewer; loses its majority */
    bool mounts_differ;          /* a host may come back with local_locks */
    bool has_san;                /* the hosts also have a disk fence device */
    uint64_t san_due_at;         /* the next step of its planned isolation */
    unsigned san_step;
    bool second_devices;      /* each node is reached by two fence devices */
    uint64_t host_memory_mib; /* of each node; sometimes less than all VMs need */
    struct options opt;       /* of the newest state: what was decided under others is not measured by them */
    uint64_t opt_at;          /* when they changed */
    node_set missed_upgrade;  /* A13: their daemon did not run when the first level was left */
    uint32_t snapshot_entries;
    bool clash;        /* some corosyncs that hear each other are in different rings */
    uint64_t ring_us;  /* corosync takes so long at most to take a dead host out of a ring */
    uint64_t fsync_us; /* about so long each takes from the first fault on, to the end; 0: nothing */
    struct slowness {
        uint64_t until;
        uint64_t delivery_us; /* each message takes this long for each receiver, on one shared processor */
        uint64_t late_us;     /* it then travels for this long */
    } slow;
    uint64_t processor_free_at;
    uint64_t delay_us,
        delayed_until; /* the longest delay of the current backlog, and when that backlog ends */

    /* What was drawn and happened, in order: (stream, number); a run can be repeated without some of it. */
    uint64_t *happened;
    size_t n_happened, cap_happened;
    uint64_t faults, asks; /* numbers of the next ones */
    uint64_t wishes;       /* H1: of the site that has the replicas; the last number */

    /* Who belongs. */
    node_set members, seen;     /* by the newest state; that it has ever had */
    node_set gone;              /* given up (A16) */
    bool forced;                /* that is committed */
    uint64_t come_at;           /* of those that were absent at the creation */
    uint64_t top_term, changes; /* changes: how many were asked for */
    bool loses;                 /* voters break for good once all changes are through */

    struct {
        enum reboot step;
        enum beside beside;
        int host, other; /* other: -1 without one */
        uint64_t until, left_at;
        uint64_t other_at; /* its daemon is asked to end as well; 0: no more */
        bool blind;        /* its libvirt has not said whether it is empty: so it may count as lost */
    } reboot;

    /* The operator. */
    unsigned step; /* of the setup */
    uint64_t request, step_request, step_retry_at;
    struct {
        uint64_t request, expires; /* a daemon that dies gives no answer */
    } removal;                     /* the newest unanswered removal of a node or the witness */
    bool step_waits;

    /* The checks. */
    struct raft *raft;       /* owned */
    struct effects *effects; /* owned */
    struct truth *truth;
    size_t n_truth;
    uint64_t newest_index;
    bool paused; /* high availability was, in the newest state before */
    uint64_t healed_at, quiet_at, quiet_index;
    bool turn_delayed_settling; /* G1: see converge_limit_us() */
};

extern struct sim sim;

/* Instead of what the seed draws; 0: as it draws. A seed replays only with the same. */
extern struct sim_options {
    int nodes, vms;
    bool witness;
    bool forced_quorum; /* a majority is lost for good, unless an earlier fault rules that out */
    uint64_t events;    /* the faults last for so many */
    uint64_t chaos_ms;  /* … or for so long */
    uint64_t split_ms;  /* the zones are split for so long before the faults begin (sim_zone.c) */
    const char *sick;   /* a pattern of sim_sick.c's parts, of which one replaces the random faults */
    bool keeps;         /* of faults, commands and agents' faults only those in keep happen */
    uint64_t *keep;     /* sorted; as in sim.happened */
    size_t n_keep;
    bool first_only; /* a range ends with its first failure (of each job) */
} options;

enum stream {
    STREAM_COMMON,
    STREAM_CHARACTER, /* what the seed is like */
    STREAM_HOST,
    STREAM_VM,
    STREAM_SETUP,
    STREAM_FAULT, /* from here on: what kept() can leave out */
    STREAM_COMMAND,
    STREAM_AGENT,
};

/* sim.c */
void run_seed(uint64_t seed, bool traced);
/* The parts of a run: an empty world; its next item; its end. */
void sim_begin(uint64_t seed, bool traced);
void sim_advance(void);
void sim_end(void);
/* The first state of a stream of random numbers; and what draw() draws from until the next item (NULL: the
 * common one). Returns what it did before. */
uint64_t stream(enum stream what, uint64_t number);
uint64_t *stream_use(uint64_t *state);
/* Shall this fault, command or agent's fault happen? */
bool kept(enum stream what, uint64_t number);
uint64_t draw(uint64_t below);                 /* 0 when below is 0 */
uint64_t between(uint64_t low, uint64_t high); /* [low, high] */
bool chance(unsigned permille);
void trace(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* The run has failed; the first word counts. */
void fail(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* ---- sim_alone.c: a volume that one host mounts at a time (D5) ---- */
bool alone_is(const struct agent *a); /* it is about that one */
/* It gets the lock that all agents of that volume share on a host. False: it has failed. */
bool alone_begins(struct agent *a);
void alone_act(struct agent *a);
/* The nodes that have been ordered to unmount it, and have not confirmed that. */
node_set alone_unmounting(const struct state *st);
/* The target has all volumes that the migration needs there. */
bool alone_target_fits(const struct agent *a);
/* D13: what the agent is about to do to a QEMU that may be on placeholders. */
void alone_before(const struct agent *a);
/* The operator migrates a VM that runs on it. False: there is none. */
bool alone_migrates(struct event *e, const struct state *st);
bool alone_settled(const struct state *st, char *why, size_t size);

void at(uint64_t when, enum item_type type, int host, uint64_t a, uint64_t b);
/* Faults happen only while this is true. */
bool chaos(void);

/* sim_host.c */
void host_init(struct host *h, int id);
void host_fini(struct host *h);
void host_on(struct host *h);
void host_crash(struct host *h);
/* Another build is installed, its daemon begins anew with it (A13). */
void host_build(struct host *h, unsigned level);
void host_corosync(struct host *h, bool up);
void daemon_start(struct host *h);
void daemon_observe(struct host *h); /* A15: one more second of it */
void daemon_kill(struct host *h);
void host_pause(struct host *h, uint64_t us);
void host_resume(struct host *h);
void daemon_pause(struct host *h, uint64_t us);
void daemon_resume(struct host *h);
/* Around each call into the shell. */
bool daemon_enter(struct host *h);
void daemon_left(struct host *h);
/* One effect is about to happen; false: the daemon is dead, it does not. */
bool daemon_effect(struct host *h);
void host_tick(struct host *h);
uint64_t host_clock_ms(const struct host *h);
uint64_t daemon_clock_ms(const struct host *h); /* as its daemon sees it, in the middle of a call */
/* Puts what a paused host or daemon cannot do aside; false when it can. */
bool host_defers(struct host *h, const struct item *it);

/* sim_net.c */
void net_init(struct host *h);
void net_fini(struct host *h);
int net_send(struct host *h, const void *data, size_t len);
void net_join(struct host *h);
/* How late the fault of slow messages has made deliveries since that time. */
uint64_t net_delay_us(uint64_t since);
void net_leave(struct host *h);   /* its daemon is gone */
void net_gone(struct host *h);    /* its corosync is gone */
void net_changed(void);           /* who reaches whom */
void net_disturb(struct host *h); /* its ring breaks, and forms again */
void net_release_held(void);      /* the rings that were blocked deliver again */
void net_reform(void);
void net_clash(void);
void net_stall_ends(struct host *h);
void net_resume(struct host *h);
void net_deliver(struct host *h);
void net_quorum(struct host *h, uint64_t ring);
bool net_reaches(const struct host *a, const struct host *b);

/* sim_disk.c */
void disk_fini(struct host *h);
void disk_answers(struct host *h, uint64_t session); /* the oldest call of that daemon */
void disk_daemon_died(struct host *h);               /* what it had not synced is lost */
void disk_wipe(struct host *h);
void disk_tear(struct host *h); /* some of it is lost or damaged, in a way that is noticed (A10) */
struct store_port disk_port(struct host *h);
int disk_load(void *ctx, struct journal_load *out, struct err *err);

/* sim_witness.c */
void lun_draw(void);
struct witness_port lun_port(struct host *h);
void lun_happens(struct host *h, uint64_t request);
void lun_answers(struct host *h, uint64_t request);
void lun_host_died(struct host *h);
void lun_fault(void);

/* sim_keep.c: no_quorum=keep. */
bool keep_is_played(void);
/* Sometimes fills in a command that changes no_quorum. */
bool keep_wish(struct event *e, const struct state *st);
/* Whether S2 does not require the host to stop its VMs now. */
uint64_t keep_allowed_running_at(const struct host *h);
/* Called when the host stops or pauses a VM for lack of quorum. */
void keep_track_spare_votes(struct host *h);
void keep_check_self_stop(const struct host *h, int vm);
/* Sometimes replaces the notes in the witness headers that the host has just read. `blocks` may be NULL. */
void keep_replay_notes(const struct host *h, uint8_t *blocks, size_t len);

void lun_heal(void);
void lun_break(void); /* for good */
void lun_fini(void);
bool lun_wish(struct event *e, const struct state *st);
/* Votes of the nodes alone, and how many members are nodes. */
unsigned lun_less(const struct journal_members *m, unsigned *nodes);
/* Its vote, where it is this host's. */
unsigned lun_votes(const struct host *h);
bool lun_decided(const struct host *h); /* … with its vote was elected */
bool lun_settled(char *why, size_t size);

/* sim_world.c, sim_action.c, sim_migrate.c, sim_fence.c, sim_volume.c */
void world_clean(struct host *h, int vm, uint64_t life);
/* S2: after this agent's failure, only a watchdog could stop its VM. The host's other VMs must still stop. */
void world_excuse_stop_if(const struct agent *a, bool is_unstoppable);
void world_host_died(struct host *h);
void world_lied(struct host *t); /* its VMs may run twice from now on */
/* sim_dog.c */
void dog_look(struct host *h);   /* its watchdog is petted, or bites */
void dog_closed(struct host *h); /* the daemon that held it is gone */
struct watchdog_port dog_port(struct host *h);
bool dog_alone(void); /* no fence device answers yet: what is lost depends on its watchdog */
/* The node counts as off because of its watchdog: checks that (W2). False: for another reason. */
bool dog_took(struct host *h, const struct node *n);
/* … and was lost anew with the same entry, for a VM that had come there since; h: whose state says so. */
bool dog_took_again(const struct host *h, const struct node *n);

void world_returned(const struct host *h); /* its loss is proven, or over (S3) */
void world_set(int vm, int host, enum q q);
/* `by` is the first to know that the operator's word on `node` holds. */
void world_confirmed(const struct host *by, const char *node);
void world_libvirt(struct host *h, bool up);
void world_fini(void);
/* An operator starts it, for a cluster that does not have it. */
void world_start_by_hand(int vm, int host);
void world_act(struct agent *a); /* its effect happens */
/* The agent says the VM's definition, with these images. */
void world_tell_images(struct agent *a, int vm, struct images set);
bool world_migrate_begin(struct agent *a);
/* Its memory comes here while it is saved elsewhere. True: more of it is to come. */
bool world_receives(struct agent *a);
/* Writes the state, leaving the VM paused, and returns true for as long as the target may yet accept it. */
bool world_save_awaits_target(struct agent *a);
/* C5: what one of the two locks there is refused to the other. */
bool world_locks_hold(unsigned volume, int a, int b);
bool world_lock_taken(const struct agent *a); /* C5's proof: somebody holds it */
const char *q_name(enum q q);

/* sim_image.c */
void images_init(int vm, unsigned first_volume, unsigned second_volume, unsigned disks);
unsigned image_volume(const char *path);
unsigned image_new(int vm, unsigned disk, const char *path); /* its number */
/* Those that a definition names, and such a definition. */
struct images images_defined(const char *xml);
void images_define(char *xml, size_t size, struct images set, uint64_t memory);
bool images_same(const struct vm_world *w, struct images a, struct images b);
bool images_have_volumes(const struct vm_world *w, struct images set, const struct host *h);
bool images_mounted(const struct vm_world *w, struct images set, const struct host *h);
uint64_t images_rev(const struct vm_world *w, int host); /* other ones, another number */
unsigned images_volume(const struct vm_world *w);        /* of its first disk, where that is now */
void images_write(struct vm_world *w, int host);         /* the guest does, and is told that it is done */
void images_write_to(struct vm_world *w, const struct images *set);
void images_move(int vm, int host);  /* an operator moves a disk of the running VM */
void check_images(int vm, int host); /* a cold start */
void check_abroad_runs(int vm, bool was_paused);
/* D2: it is to run on: what it writes from now on has to be found by its next start. */
void check_followed(int vm, int host);
/* The disk has switched to a copy which the definition does not name yet. */
bool images_switch_is_unrecorded(const struct vm_world *w, int host, unsigned disk);
/* D3: nothing is left of disks that have moved, nor of moves that have failed. */
bool images_tidy(const struct vm_world *w, char *why, size_t size);
/* The VM was removed while old files could not be deleted: they are the operator's now. */
void images_left(struct vm_world *w);
void check_definition(struct vm_world *w, const struct vm *vm); /* in the newest state */

/* sim_site.c */
void site_dark(void); /* hosts have lost their power: all of them? */
void site_state(struct vm_world *w, const struct vm *vm);
/* The answer to what the cluster asks that site, and what an operator wants of it. False: nothing. */
bool site_answers(struct event *e, const struct state *st);
bool site_wish(struct event *e, const struct state *st);

/* sim_loss.c: a host loses its way to a volume (D8) */
void loss_fault(void);
void loss_of_all_volumes(struct host *h, uint64_t until, bool hangs);
void loss_heal(void);
/* The host cannot open one of these images. */
bool loss_hides_images(const struct vm_world *w, const struct images *set, const struct host *h);
bool loss_fails_copy(const struct agent *a);  /* the agent cannot reach one of its paths */
bool loss_stalls_copy(const struct agent *a); /* … and waits in the kernel */
void loss_ended(int vm, int host);            /* its QEMU there ends */
void loss_started(int vm, int host);          /* it starts there */
void loss_sync(struct agent *a);
bool loss_hinders(struct agent *a); /* what it is to do there has failed */
bool loss_may_move(const struct agent *a);
bool loss_holds(int vm, int host); /* its QEMU there hangs in the kernel: it can neither leave nor end */
void loss_fences(const struct state *st, uint32_t node);
/* All is well: a host may lose a volume for good, whose VMs are to leave it. False: none does. */
bool loss_begins(const struct state *st);
bool loss_lasts(const struct host *h, unsigned volume);
bool loss_settled(char *why, size_t size); /* they have */

/* sim_served.c: disks move to a Ceph pool (D12) */
bool served_setup(struct event *e, const struct state *st); /* false: the pool is not to be added */
bool served_wish(struct event *e, const struct vm *vm);     /* false: the disks go elsewhere */
void served_needs(struct agent *a);
void served_prepare(struct agent *a);
/* sim_copy.c: the file's data is lost. That must be harmless (D3). */
void copy_destroy(const struct agent *a, struct vm_world *w, unsigned number);

/* sim_stale.c: a host mounts a copy of a volume (D9) */
void stale_params(struct agent *a, const char *current, const char *write, const char *cluster);
bool stale_mounts(struct agent *a);                         /* false: the agent has recognised a copy */
bool stale_accept(struct event *e, const struct state *st); /* … a restored or disputed volume */
void stale_advertise(struct agent *a);
void stale_verify(struct agent *a);
bool stale_has(const struct vm_world *w, const struct images *set, const struct host *h);
bool stale_refuses_arrival(const struct vm_world *w, const struct images *set, const struct host *h);
void stale_check(int vm, int host); /* it runs there */

/* sim_abroad.c */
bool abroad_has(const struct vm_world *w); /* that host has it, or could start it */
bool abroad_begin(int vm);                 /* somebody runs it there; false: it is here */
/* The operator has looked there: a VM that may be there is not, and never will be. False: there is none. */
bool abroad_wish(struct event *e, const struct state *st);
void abroad_boots(void);
bool abroad_goes_on(struct agent *a); /* the next step of a hand-over or take-over; false: it is through */
void abroad_ended(struct agent *a);
void abroad_host_died(const struct agent *a);
void abroad_ask(struct agent *a);
void abroad_release(struct agent *a);

/* sim_copy.c */
bool copy_is_mirrored(const struct vm_world *w); /* libvirt has block jobs on its disks */
void copy_cancel(struct vm_world *w);            /* … they end, and the disks stay where they are */
bool copy_mirror(struct agent *a);               /* its next step; false: it is through, or has failed */
void copy_mirror_ends(struct agent *a);          /* … and clears up after itself */
void copy_settle(struct agent *a);
void copy_files(struct agent *a);
void copy_delete(struct agent *a);

/* sim_agent.c */
struct runner_port agent_port(struct host *h);
void agent_step(uint64_t uid);
void agents_host_died(struct host *h);
void agents_daemon_died(struct host *h);
/* Another agent is at work on the VM there. */
/* Left behind, it may still bring the VM to its host: S2 does not hold then. */
bool agent_launches(const struct agent *a);
bool agent_locked(int vm, int host, const struct agent *but);
bool agent_self_stop(const struct agent *a); /* S2's own */
void agent_say(struct agent *a, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void agent_failed(struct agent *a, const char *why);
/* C1: where nothing has been done, it says so, as the agents do. */
void agent_unbegun(struct agent *a);

/* sim_fault.c */
void drive_init(void);
void drive_name_vm(int vm);
void drive_fault(void);
/* Postpones the random faults to leave time for a long partition, and returns when that should begin. */
uint64_t drive_plan_long_partition(void);
/* Splits the network by each host's `component`, until the random faults begin. */
void drive_begin_long_partition(void);
void drive_heal(uint64_t number);
void drive_storm(uint64_t number, uint64_t left);
void drive_liveness(void);
void drive_break(struct host *h); /* for good */
void drive_end_guest(struct host *h, int vm);

/* sim_fool.c */
void fool_decides(struct host *h); /* whoever leads does, whichever host it is said of */
bool fool_began(const struct host *h, uint64_t job);

/* sim_member.c */
void member_draw(void);
void member_init(void);
void member_state(const struct state *st);  /* the newest */
void member_forced(const struct host *h);   /* A16: has the set of the survivors been committed there? */
bool member_expected(const struct host *h); /* it belongs, and is not broken */
struct member_port member_port(struct host *h);
bool member_wish(struct event *e, const struct state *st);
/* A node that was added and never comes, or waits for one that does not; false: there is none. */
bool member_give_up(struct event *e, const struct state *st);
void member_majority_gone(struct host *h);
void member_elected(struct host *h, uint64_t term);
bool member_joined_anew(struct host *h); /* now it has; false: not yet */
void member_begins_anew(struct host *h); /* its journal was set aside, or wiped */
void member_operator(void);
bool member_vote_rests(void);
bool member_leaves(void); /* somebody ends in order */
bool member_settled(char *why, size_t size);

/* sim_nodelist.c */
void nodelist_init(struct host *h);
bool nodelist_hears(const struct host *a, const struct host *b); /* … each other */
bool nodelist_names_itself(const struct host *h);
bool nodelist_start(struct host *h); /* its corosync reads its file; false: it cannot start with it */
unsigned nodelist_votes(const struct host *h); /* that its corosync expects */
bool nodelist_quorate(const struct host *h);
void nodelist_ring(node_set group); /* these form a ring */
void nodelist_expect(struct host *h, unsigned votes);
void qnetd_draw(void);
void qnetd_consider(void);
void qnetd_look(void);
bool qnetd_votes(const struct host *h);
void nodelist_witness(struct host *h, bool there, bool vote); /* A12: its quorum device */
void nodelist_copy(struct host *h);
void nodelist_renew(struct host *h);
void nodelist_drop(struct host *h);
bool nodelist_want(struct host *h, node_set nodes, bool all, bool lead);
void nodelist_leave(struct host *h);
void nodelist_look(struct host *h);

/* sim_reboot.c */
bool reboot_begins(void); /* all has converged; false: it is over */
void reboot_look(void);

/* sim_operator.c, sim_setup.c, sim_commands.c */
void drive_operator(void);
void operator_asks(struct host *h, struct event *e); /* takes the event over */
bool operator_awaits_voter_removal(void);
struct images operator_images(int vm); /* for `vm add` */
void operator_drains(uint32_t node);   /* until it has booted */
/* A command at h that meets the result of an agent that is about vm (-1: none) on its way to the journal. */
void operator_together(struct host *h, int vm);
void drive_answer(uint64_t request, int rc, const struct err *err, uint64_t op);

/* sim_check.c */
void check_init(void);
void check_fini(void);
uint64_t check_term(uint64_t index);                            /* of the committed entry; 0: there is none */
bool check_committed(uint64_t index, const struct hash *chain); /* this very entry was */
/* A16: what was committed behind this entry is lost; the newest state of those who are left. */
void check_cut(uint64_t index, const struct state *newest);
void check_daemon(struct host *h);         /* after each call into its shell */
void check_leaves(const struct host *h);   /* its daemon ends in order */
void check_outdated(const struct host *h); /* … because a newer build is needed */
void check_qemu(int vm, int host);
void check_started(int vm, int host);
void check_resumed(int vm, int host);
void check_memory(int vm, int host, bool was_paused);
void check_digest(struct host *h);

/* sim_settled.c */
void check_look(void);
/* A14: all who are there hold one state again. */
bool check_same_state(char *why, size_t size);
/* L1, L2. */
bool check_converged(char *why, size_t size);
/* Prints what the coordinators think of it. */
void check_explain(void);

/* sim_quorum.c */
void check_heard(struct host *h);      /* within a call, too */
void check_called_off(struct host *h); /* after each call */
void check_daemon_started(struct host *h);
bool check_could_stop(const struct host *h, int vm);
void check_ended(struct host *h);                              /* again and again */
void check_needed(const struct host *h, int vm);               /* its daemon ends it by itself */
void check_asked(const struct host *h, const struct agent *a); /* … not before its time */
void check_halted(const struct agent *a); /* W5: what was paused for want of a quorum goes on */
void check_save(const struct agent *a);   /* it saves a VM now */
void check_excuse(struct host *h); /* the measuring starts again: what happened is beyond a daemon's power */

/* sim_place.c */
void place_wish(struct event *e, const struct state *st);
/* VMs that a rule keeps together move, or two are kept so from now on. False: there are none for that. */
bool place_mates(struct event *e, const struct state *st);
/* Nothing was put where a rule or the memory forbids, by entries after this one. */
void place_check(struct host *h, uint64_t before);
/* No node may take the VM, and those that go with it; nor is it wanted of one that is sick. */
bool place_excused(const struct state *st, struct vm *vm);

/* sim_range.c */
void print_options(void); /* as the command line takes them */
bool write_all(int fd, const void *data, size_t len);
bool read_all(int fd, void *data, size_t len);

/* sim_sweep.c */
struct sweep_options {
    const char *paths, *faults; /* shell patterns */
    unsigned step;              /* only this one; 0: all */
    unsigned sample;            /* so many faults at each step; 0: all */
    bool traced;
};
int sweep(const struct sweep_options *opt, uint64_t first, uint64_t last); /* returns the exit status */

/* sim_shrink.c */
void shrink(uint64_t seed); /* prints the smallest run that it finds which fails in the same way */
bool parse_keep(const char *text);
void print_keep(void);

/* sim_cover.c */
void cover_row(const struct history_row *row); /* one entry, at its first being applied */
void cover_add(struct cover *sum, const struct cover *c);
/* Returns how many that have to be reached were not, or are not known. */
unsigned cover_print(const struct cover *c);

/* sim_effect.c */
void effect_init(void);
void effect_fini(void);
void effect_entry(const struct journal_entry *entry, const struct state *st); /* it is committed, st has it */
void effect_cut(uint64_t index, const struct state *newest); /* A16: what stood behind it is lost */
void effect_unseen(void);                                    /* so is one that is not there any more */
void effect_rejected(uint64_t index);                        /* … it will be, and is rejected */
void effect_started(const struct host *h, struct agent *a);
void effect_answered(uint64_t request);            /* as done */
#define ANOTHER_TIME "the time of another is over" /* a foolish EV_DEADLINE says so */
void effect_expired(uint64_t request);             /* as too late */
void effect_step(struct host *h);                  /* after each call into its shell */
void effect_died(void);                            /* … or when it has died in it */
void effect_state(const struct host *h);           /* it has the newest state */
void effect_told(const struct agent *a);           /* its daemon has what it said */
void effect_stops(const struct agent *a);
void effect_power_off(const struct agent *a);

/* sim_marks.c */
void marks_read_params(struct agent *a, const char *image_marks, const char *image_check);
bool marks_have_newer_image(const struct vm_world *w, struct images set);
bool marks_have_left_image(const struct vm_world *w, struct images set);
void marks_bar_left_images(struct vm_world *w, int host);
void marks_find_switches(struct agent *a);
/* The host's daemon is about to learn of a disk switch. */
void marks_expect_agent(struct host *h);
void marks_host_died(struct host *h);
void marks_remove_successors(struct vm_world *w, struct images set);
bool marks_refuse_start(struct agent *a);
/* Sometimes fills in a command that confirms a refused start. */
bool marks_confirm_start(struct event *e, const struct state *st);
/* Returns false and does nothing during a switch that has no marker, which docs/limits.md excludes. */
bool marks_resume_by_hand(int vm, int host);

/* sim_raft.c */
void raft_init(void);
void raft_fini(void);
uint64_t raft_stored_at(uint64_t term, uint64_t index); /* when the first disk had the entry, or 0 */
bool raft_led_in_earlier_boot(const struct host *h, uint64_t term);
void raft_stored(const struct host *h, const struct journal_entry *entries, size_t n); /* on its disk */
void raft_step(struct host *h); /* after each call into its shell */

/* ---- sim_template.c ---- */

void template_toggle(struct event *e, const struct vm *vm);
/* Makes the VM that the event adds a linked clone, if there is a template. */
void template_link_new_vm(struct event *e, const struct state *st);
void template_check_state(const struct state *st);

/* sim_create.c */
void create_draw_command(void);
void create_send_hold(struct host *h, uint64_t op, uint64_t session);
void create_send_edit(struct host *h, uint64_t op, uint64_t session);
void create_check(const struct host *h);

#endif
