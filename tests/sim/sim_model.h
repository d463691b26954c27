/* sim_model.h - what the simulated world is made of: events, corosync, hosts, QEMU processes, agents. */
#ifndef TESTS_SIM_SIM_MODEL_H
#define TESTS_SIM_SIM_MODEL_H

#include "shell/shell.h"
#include "shell/shell_impl.h"

#define HOSTS_MAX     64
#define VMS_MAX       512
#define VOLUMES_MAX   4
#define VOLUME_ALONE  (VOLUMES_MAX + 1) /* D5: one host mounts it at a time */
#define VOLUME_SERVED (VOLUMES_MAX + 2) /* D12: a Ceph pool */
#define SERVED_SOURCE "rbd:vms"
#define HOST_CPUS     16
#define SECOND        UINT64_C(1000000) /* simulated time is in microseconds */
#define MS            UINT64_C(1000)

/* ------------------------------------------------------------------------------------------------- events */

enum item_type {
    ITEM_NET,    /* the head of a host's queue is due */
    ITEM_QUORUM, /* a quorum notice reaches a host; a: ring, 0: whichever it is in */
    ITEM_REFORM, /* the membership protocol finds out who is there */
    ITEM_CLASH,  /* it hears from another ring */
    ITEM_TICK,   /* a daemon's deadline */
    ITEM_AGENT,  /* an agent's next step; a: its uid */
    ITEM_HOLD,   /* a worker asks to hold its VM */
    ITEM_CREATE, /* a worker sends its command */
    ITEM_CLEAN,  /* a target's libvirt ends an abandoned incoming half; a: VM, b: its life */
    ITEM_POWER,  /* a host is switched on; a: its power count */
    ITEM_DAEMON, /* a daemon is started; a: the host's power count */
    ITEM_RESUME, /* a paused host goes on */
    ITEM_RESUME_DAEMON,
    ITEM_LIBVIRT, /* libvirt is back */
    ITEM_COROSYNC,
    ITEM_FAULT,
    ITEM_OPERATOR,
    ITEM_BUILD,        /* another build is installed; a: the feature level that it knows (A13) */
    ITEM_HEAL,         /* a partition ends; a: its number */
    ITEM_STORM,        /* its next blow; a: its number as a partition, b: blows left */
    ITEM_OBSERVE,      /* A15: a daemon that only observes says so; a: the host's power count */
    ITEM_LIST,         /* corosync's list of nodes is compared; a: the daemon's session */
    ITEM_WITNESS,      /* something happens on the witness's disk; a: the request */
    ITEM_WITNESS_DONE, /* … whose daemon hears of it */
    ITEM_DISK,         /* the system disk finishes a call; a: the daemon's session */
    ITEM_DOG,          /* a watchdog is petted, or bites; a: the host's power count */
    ITEM_LOOK,         /* checks that need time */
};

struct item {
    uint64_t at, order;
    enum item_type type;
    int host;
    uint64_t a, b;
};

/* -------------------------------------------------------------------------------------------------- network
 */

struct message {
    unsigned refs;
    uint32_t from;
    node_set to, seen, skipped; /* by whom */
    size_t len;
    uint8_t data[];
};

/* Something that a host is about to see, in this order: a message, or (m NULL) a change of the group. */
struct delivery {
    uint64_t at, seq;
    struct message *m; /* a reference */
    bool missing;      /* it was lost on the way; nothing behind it is delivered before that is settled */
    int sender;        /* host */
    uint64_t ring, id; /* its serial; what corosync calls it */
    node_set present, members;
};

struct ring {
    unsigned refs;            /* hosts that are in it */
    uint64_t serial, id, seq; /* id: what corosync calls it, which may repeat */
    node_set members;         /* hosts, bit by node id */
    bool broken;              /* somebody of it is silent: nothing more is ordered until it has formed anew */
    uint64_t broken_at;
};

struct net {
    struct delivery *queue; /* owned; queue[head] to queue[head + n - 1] */
    size_t head, n, cap;
    uint64_t last_due;
    uint64_t delivered, delivered_ring; /* the highest seq that its daemon has seen, and in which ring */
    uint64_t due_at;                    /* of the scheduled ITEM_NET; 0: none */
    struct ring *ring;                  /* NULL: corosync is not there */
    struct message **held;              /* sent while the ring is broken: goes out in the next one */
    size_t n_held, cap_held;
    struct message **stalled; /* sent after a write that its daemon still waits for */
    size_t n_stalled, cap_stalled;
    bool joined;                   /* its daemon is in the group */
    node_set present, members;     /* as last told to the daemon, */
    uint64_t told_at;              /* and when they changed */
    uint64_t told_index;           /* the last entry of its journal at that time */
    uint64_t told_ring, quorum_at; /* quorum_at: of the newest notice */
    bool quorate;
    uint64_t views;
    uint64_t disconnected; /* the session of a daemon that has yet to notice corosync's death */
};

/* --------------------------------------------------------------------------------------------------- hosts
 */

struct disk {
    struct journal_uuid cluster;
    uint64_t incarnation;
    struct journal_promise promise;
    uint64_t commit;
    struct journal_snapshot snapshot;
    uint8_t *blob; /* owned, with a NUL behind it for nobody: size may be 0 */
    uint64_t prev_index, prev_term;
    struct hash prev_chain;
    struct journal_entry *v; /* owned, payloads too */
    size_t n, cap;
    struct journal_mark mark, mark_due; /* on the disk; written behind, at mark_due_at */
    uint64_t mark_due_at;               /* 0: nothing waits */
    bool lost;                          /* it was set aside once */
    uint64_t void_session;              /* of the daemon that was told of a failed fsync */
    bool closed; /* since it was set aside, or could not be read: nothing can be written */
};

enum death { DEATH_NONE, DEATH_DAEMON, DEATH_HOST };
enum sick { SICK_NOT, SICK_LIBVIRT, SICK_DISK }; /* for good, and its daemon lives and says so */

/* Of its corosync: see sim_nodelist.c. */
struct nodelist {
    node_set file;      /* whom its corosync.conf names; 0: it has none */
    node_set known;     /* … named when corosync read it */
    node_set wanted;    /* what its daemon wants there */
    uint64_t look_at;   /* when its daemon looks whether corosync has it */
    bool all, unread;   /* all have written it; the ring is to be asked to read it */
    uint64_t session;   /* of the daemon that was told so */
    unsigned expected;  /* votes that corosync was told to expect; 0: those of the list */
    bool witness, vote; /* A12: its quorum device is there, and has cast its vote */
};

/* A12: how a host reaches the witness's disk; sim_witness.c. */
struct witness_way {
    int disk;            /* that its daemon has open, or opens; -1: none */
    uint64_t away_until; /* it is cut off */
    uint64_t reached_at; /* the last time that it was not; only in seeds with updates */
    bool hangs;          /* … and what it asks waits for so long; else it fails */
};

struct host {
    int id; /* index; the node id is id + 1 */
    uint64_t rng, launches;
    char name[NAME_SIZE], boot[40];
    bool on, paused;
    uint64_t resume_at, daemon_resume_at; /* what would end the pause earlier is of one before */
    bool power;                           /* what its BMC says: a crashed host still has it */
    uint64_t powers;                      /* how often it was switched on */
    bool cord;                            /* its BMC does not answer */
    uint64_t off_at;                      /* the last time that its BMC switched it off */
    bool blind;                           /* it reaches no BMC, ever */
    bool bmc_dead;                        /* its BMC never answers; what cuts its power does */
    uint64_t cut;                         /* PDUs of which the outlet that gives it power is off */
    bool belied;                          /* it was said to be off by whomever, and is not */
    bool spared;                          /* it was said to be off, and is not: a lie that may break S1 */
    unsigned level, known; /* A13: the feature level of its build; the highest that it ever had */
    bool broken;           /* stays off: the liveness phase does without it */
    enum sick sick;      /* it stays there and cannot do its part: nothing may wait for it, nobody fence it */
    bool spare, was_out; /* it belongs only once it is added; it did not belong for a while */
    bool away;           /* nobody switches it on, … */
    uint64_t comes_at;   /* … though it belongs, before then */
    bool gone;           /* A16: with the majority that is given up, until it may come back */
    bool begins_anew;    /* … until its daemon has a state of the others' */
    bool old_line;       /* its journal is that majority's */
    struct nodelist nodelist;
    bool store_torn;        /* its disk is damaged: found out when the daemon starts */
    uint64_t observe_until; /* A15: its daemon only observes until then */
    bool observing;
    uint64_t observing_since;
    unsigned component; /* of the partition */
    struct {            /* D19: this daemon learned of a disk switch then, and has not run the agent since */
        uint64_t session, ms;
    } switch_seen;
    struct {
        bool armed;
        uint64_t until_ms, petted_at; /* its lease, by the host's clock; 0: none */
        uint64_t span_ms;             /* how long each answered heartbeat extends the lease */
        uint32_t wait_ms;             /* it bites so long after it was petted */
    } dog;
    struct { /* since its boot */
        struct last_contact saved;
        /* Send times of its newest heartbeats that were answered: by each node; by a majority or a
         * coordinator, on any path; and by a coordinator over the network. */
        uint64_t echoed_at[NODES_MAX], answered_at, granted_at;
        uint64_t answerable_at; /* since when a coordinator could answer them, or 0 */
        uint64_t needless_at;   /* since when it could also disarm its watchdog (K7), or 0 */
        bool must_keep;         /* it has had time for that */
        uint64_t hindered_at;   /* when it was last unable to stop VMs */
        uint64_t daemon_ended_at;
    } lease;
    bool has_key;        /* its SCSI reservation key is registered */
    bool path_lacks_key; /* … but not on every path */
    struct net net;
    struct witness_way witness;
    struct disk disk;
    struct disk_call *disk_calls; /* owned; the unanswered ones, oldest first */
    uint64_t disk_late_until;     /* the end of the last call that took long */
    uint64_t disk_bad_until;      /* writes fail */
    uint64_t disk_slow_until;     /* they take their time */
    uint64_t stall_us;            /* that its daemon waits for the disk in this very call */
    bool stalling;                /* it waits */
    uint64_t quorum_wrong_until;  /* its votequorum counts wrongly */
    uint64_t ring_seq;            /* the highest that its corosync has stored */
    bool ring_torn;               /* that is lost at its next start */
    bool fsync_fails;             /* the next one, */
    bool fsync_of_snapshot;       /* … of a snapshot that this node takes, or of its journal */
    uint64_t clock_base;
    uint64_t load_at, cpu_us;    /* when its load was last read; the CPU time that it has used */
    uint64_t asked_to_shut_down; /* N11: the last of its `powers` in which an operator asked it for that */
    uint64_t shutdown_at;        /* N7: it shuts down from then on; 0: it does not */
    bool shuts_down, asleep;     /* its daemon was asked to end; it stays off until it is woken */
    bool reboots, upgrades;      /* an update shuts it down instead; or restarts its daemon */
    bool libvirt;                /* answers */
    uint64_t libvirt_killed_at, libvirt_killed_by; /* the last restart by clusterd, and its session */
    bool hung_until_boot;                          /* no restart of libvirtd helps */
    bool corosync;
    int64_t wall_offset_ms;
    bool mounted[VOLUME_SERVED + 1];
    struct {
        bool mounted;
        uint64_t nonce, until;
    } stale[VOLUMES_MAX]; /* a copy of the volume at its source (D9) */
    struct {
        bool held;
        uint64_t nonce;
    } arrivals[VOLUMES_MAX]; /* libvirt's hook refuses VMs until the volume has a higher nonce */
    struct {
        uint64_t since, until; /* it is lost */
        bool hangs;            /* … and whoever asks waits in the kernel; else it fails */
    } path[VOLUME_SERVED + 1]; /* its way to each volume */
    bool local_locks;          /* since its boot its image locks are its own: mounted otherwise than before */

    /* The daemon. */
    struct shell *sh;
    uint64_t session;
    bool daemon_paused, inside;
    uint64_t woke_at;          /* its daemon, from a pause */
    uint64_t tick_at, ends_at; /* ends_at: it may exit, and has by then; 0: it goes on */
    unsigned busy_ticks;       /* calls in a row after which it had more work at once */
    unsigned countdown;        /* effects until it dies; 0: not armed */
    enum death death;          /* what then dies; while `dying` its ports have no effect */
    bool dying;
    struct item *deferred; /* owned; what could not happen while it was paused */
    size_t n_deferred, cap_deferred;

    /* What the checks remember. */
    uint64_t bound;     /* after which its VMs have ended (S2) */
    uint64_t open_at;   /* the last time at which it was seen in an open term, or excused (S2) */
    uint64_t served_at; /* since when it could hear the coordinator of an open term; 0: it cannot */
    uint64_t word_at;   /* the last word of an open term that its daemon has heard */
    uint64_t logged;    /* the last entry of its log, */
    bool disputed;      /* and whether it knew of a dispute then (A14) */
    uint64_t checked;   /* entries up to here were compared */
    uint64_t digested;
    struct hash view_checked;      /* the state and world that check_overlooked() saw last */
    uint64_t lead_term, lead_last; /* its log, as long as it leads */
    struct hash lead_chain;
};

/* --------------------------------------------------------------------------------------------------- world
 */

enum q { Q_NONE, Q_RUNNING, Q_PAUSED, Q_INCOMING };

#define DISKS_OF_VM    2 /* at most */
#define PATHS_OF_AGENT 8

/* A file in which a disk of a VM lies, or has lain. */
struct image {
    char path[PATH_SIZE];
    unsigned disk, volume;
    uint64_t gen;         /* what has been written to the disk, up to this count, is in it */
    bool by_hand;         /* an operator has moved the disk there, and no definition names it yet */
    bool copy;            /* the cluster has made it, */
    bool half;            /* … and it is not whole yet; or never will be */
    bool moved;           /* the cluster has moved the disk away from it */
    bool gone;            /* it was deleted */
    bool unannounced;     /* QEMU has switched to it without a marker beside the old image */
    unsigned successor;   /* the file that its marker names, or 0 */
    node_set unmarked_on; /* an operator has moved the disk away from it there, and it has no marker yet */
    bool barred;          /* … and now it has one (D19) */
    bool left;            /* the VM was removed while it could not be deleted */
};

/* By disk, the number of its file: as a QEMU has them open, or a definition names them. */
struct images {
    unsigned of[DISKS_OF_VM];
};

/* What a libvirt host outside of the cluster has of a VM (H1). */
struct abroad_vm {
    enum q q;
    bool defined, off;   /* it can be started there; … and is not, when that host boots */
    bool moved;          /* a migration has taken its memory away, and it has not run since */
    struct images image; /* files there */
    uint64_t memory_gen; /* as below */
    uint64_t tag;        /* of the hand-over that has brought it */
};

struct vm_world {
    bool may_stop_for_update; /* N8: the operator has named it for some update */
    char name[NAME_SIZE], uuid[40];
    int fails;        /* this act never works for it, or -1: what is tried again and again has to end (L2) */
    unsigned crashes; /* its QEMU ended by itself so often */
    enum q q[HOSTS_MAX];
    uint64_t life[HOSTS_MAX]; /* number of the QEMU process */
    /* When another host or an orphaned agent brought it there, or it became stoppable again; 0: neither. */
    uint64_t came[HOSTS_MAX];
    uint64_t restored[HOSTS_MAX],
        restored_gen[HOSTS_MAX];    /* paused with this saved state's memory; tag 0: not */
    uint64_t memory_gen[HOSTS_MAX]; /* paused: disk_gen when its memory last ran */
    uint64_t cpu_us, ready_us;
    uint64_t disk_gen; /* counts what its guest has written */
    struct {
        uint64_t tag, gen; /* tag 0: no file */
    } file;
    uint64_t *used; /* owned; tags that ran (S7) */
    size_t n_used;
    node_set lost;         /* hosts that died with a QEMU of it, of which nobody has proven it yet (S3) */
    uint64_t locked_until; /* a dead host's image lock: the file server keeps it for a while (C7) */
    bool lied;      /* it ran on a host that was falsely reported to be off: from then on it may run twice */
    uint64_t saved; /* of the newest state: the tag of what is saved and not consumed; 0: nothing */
    uint64_t unpacked;          /* the tag that was restored last */
    uint64_t accepted, refused; /* the last save that the target of a quick migration has answered so */
    node_set claims;            /* of the newest state that any node has applied */
    node_set stray; /* A16: it came there by a decision that is lost, and no inventory has told of it yet */
    bool known;     /* that state has it */
    node_set unmarked;     /* an operator started it there himself: no agent has marked it as clusterd's */
    node_set by_hand;      /* an operator started it there himself, and that state has no claim for it yet */
    node_set in_unmount;   /* D5: the state learned of it there after it had ordered an unmount there */
    node_set shut_down;    /* its last QEMU there ended because the guest shut itself down */
    node_set crashed;      /* hosts on which the VM's last QEMU process crashed */
    node_set suspended;    /* an operator has suspended it there himself */
    node_set in_shutdown;  /* N7: an operator started it there after that host's shutdown had begun */
    node_set in_update;    /* N8: … or while that host was being updated */
    node_set halted;       /* W5: its node has paused it there, for want of a quorum */
    node_set placeholders; /* D13: its QEMU there has not reopened its images */
    node_set io_error;     /* D8: its disk has failed there, and QEMU has paused it */
    node_set in_kernel;    /* … its QEMU has ended there, and what it wrote may not have arrived */
    uint64_t lockless;     /* the life of a QEMU whose open files fail for good; 0: none */
    bool hangs;            /* the guest is unresponsive until the VM is reset or restarted */
    bool app_hangs;        /* the same for only its application */
    char prepared_for[8];  /* G5: the guest has had `before` for this work, and no `after`; or empty */
    uint64_t replaced_in;  /* D17: the last operation that gave it new disks */
    bool half_reverted;    /* D15: a revert has changed only some of its disks */
    bool revert_marked;    /* that revert has left markers */
    bool revert_removed;   /* the VM was removed from the cluster since that revert */
    bool virsh_resumes;    /* an operator is resuming it right now */
    node_set unstoppable;  /* S2: only a watchdog could stop it there, until that host's next open term */

    unsigned disks, n_files;
    struct image *files;            /* owned; by number, newer ones have higher ones */
    struct images image[HOSTS_MAX]; /* that its QEMU has open there */
    unsigned mirror[DISKS_OF_VM];   /* by disk, the file that its QEMU copies it to; 0: none */
    int mirrored_on;                /* … where that is */
    struct abroad_vm out;
    bool begins_abroad, has_device;
    bool coming;     /* its files here are to be filled from there, and are not its own yet */
    uint32_t abroad; /* by the newest state */
    /* H2: it has a replica; somebody ends that at this moment; it was started there. */
    bool replicated, unreplicated, at_site;
    uint64_t wish;  /* H1: by which that site wants it; 0: it does not, or not any more */
    uint64_t given; /* … and by which it was given it */
    bool keeps;     /* its last move was to keep the old files */
    struct saved_memory {
        char path[PATH_SIZE]; /* of the file with its saved state, empty: none; */
        struct images image;  /* … and the disks that it goes on with */
    } memory[2];              /* [1]: a copy, since its disks have moved; or the other way round */
    struct images last;       /* those of the QEMU which ran last */
    struct images defined;    /* by the definition in that state */
    uint64_t flaw_that_ran;   /* the last one that the guest ran with (sim_pending.h) */
};

enum act {
    ACT_START,
    ACT_STOP,
    ACT_SAVE,
    ACT_RESTORE,
    ACT_RECEIVE,
    ACT_RESUME,
    ACT_RESET,
    ACT_PAUSE,
    ACT_UPDATE,
    ACT_CHANGE_DISKS,
    ACT_MIGRATE,
    ACT_MIRROR,
    ACT_SETTLE,
    ACT_COPY,
    ACT_DELETE,
    ACT_MAKE_DISKS,
    ACT_HAND_OVER,
    ACT_ASK,
    ACT_RELEASE,
    ACT_TAKE_OVER,
    ACT_ADOPT,
    ACT_INVENTORY,
    ACT_DISKS,
    ACT_NEEDS,
    ACT_IMAGES,
    ACT_SWITCHES,
    ACT_SYNC,
    ACT_TEST_LOCKS,
    ACT_RELEASE_LOCKS,
    ACT_GUESTS,
    ACT_CHECKS,
    ACT_HOOK,
    ACT_PROCESSORS,
    ACT_CERTIFICATES,
    ACT_HOST_STORAGE,
    ACT_CHECK_PATHS,
    ACT_REPAIR_PATHS,
    ACT_LUNS,
    ACT_GUEST_LUNS,
    ACT_CHECK_LIBVIRTD,
    ACT_RESTART_LIBVIRTD,
    ACT_LOAD,
    ACT_POWER_OFF,
    ACT_PREPARE_SHUT_DOWN,
    ACT_SHUT_DOWN,
    ACT_UPDATE_PREPARE,
    ACT_UPDATE_RECORD,
    ACT_UPDATE_INSTALL,
    ACT_UPDATE_REBOOT,
    ACT_UPDATE_VERIFY,
    ACT_DRILL_INSPECT,
    ACT_DRILL_SHUTDOWN,
    ACT_DRILL_CREATE,
    ACT_DRILL_DELETE,
    ACT_CANARY,
    ACT_CREATE,
    ACT_ON,
    ACT_OFF,
    ACT_STATUS,
    ACT_ALERT,
    ACT_MOUNT,
    ACT_UNMOUNT,
    ACT_HOLD,
    ACT_TRY,
    ACT_WATCH,
    ACT_SEEK,
    ACT_VERIFY,
    ACTS
};
enum agent_fault {
    AF_NONE,
    AF_FAIL_BEFORE,
    AF_FAIL_AFTER,
    AF_HANG_BEFORE,
    AF_HANG_AFTER,
    AF_GARBLED,
    AF_DIE_BEFORE,
    AF_DIE_AFTER,
    AF_LIE, /* says that it worked, and has done nothing */
    AGENT_FAULTS
};
enum agent_phase { AP_QUEUED, AP_LAUNCHED, AP_BEGUN, AP_ACTED, AP_LEFT };

struct agent {
    struct agent *next;
    uint64_t uid, id, job; /* id: the shell's; job: 0 when it runs for none */
    int host;
    uint64_t session;
    enum act act;
    enum agent_fault fault;
    enum agent_phase phase;
    int vm, target; /* -1: none */
    unsigned volume;
    bool reverts; /* ACT_CHANGE_DISKS: to a snapshot */
    bool marks, checks_images, confirmed;
    bool off;      /* it is to come, and to be off */
    bool stays;    /* it is to come no more */
    bool mistyped; /* N5: its fence device does not know the plug */
    bool force, spares_writing, arrives_paused, brings_volume, warm, again, torn;
    bool needs_target; /* a save that stops its QEMU only if the target accepts the state */
    bool resumes_late; /* a live migration whose agent resumes the target after it has killed the source */
    uint64_t powers;   /* the target's, as it was decided: another boot of it may not have the locks that were
                          proven */
    bool target_dies;  /* its target loses its power as it begins */
    bool launcher_dies; /* … or the daemon that launched it ends */
    bool endings;       /* it is to tell how VMs ended */
    bool detail;        /* … and why, and which were suspended by hand */
    bool stays_paused;  /* it is to leave its VM paused */
    bool asked;         /* an operator asks for something in the moment in which it ends */
    uint64_t tag, life;
    bool verifies;               /* the cluster verifies its volume … */
    uint64_t nonce, write_nonce; /* … which has this nonce, and is to get that one */
    bool holds_arrivals;
    bool bars_node;
    bool found_key;        /* ACT_REPAIR_PATHS: its host's key was on the LUN when it began */
    struct images defined; /* that its config names */
    uint64_t flaw;         /* of its config (sim_pending.h) */
    char state_file[PATH_SIZE];
    char hook_call[8], hook_work[8];
    int about;                            /* ACT_DISKS: the VM, of which it holds no lock */
    char path[PATHS_OF_AGENT][PATH_SIZE]; /* files that move, from and to in turns; or that are to go */
    unsigned paths, stage;                /* stage: how far a mirror has come */
    bool suspends, pivoted;               /* … it has suspended the VM; some disk has its new file */
    bool refused;                         /* … it has begun nothing */
    unsigned dies_at;                     /* … when it dies; 0: it does not */
    char serial[PATH_SIZE];
    uint64_t not_before; /* its daemon waits for the disk until then */
    uint64_t timeout_at, connect_us, effect_us, done_us, next_at, wait_until;
    uint32_t timeout_ms;
    bool killed;    /* the answer was given; what is left holds its lock */
    bool signalled; /* it has heard that it is to end */
    bool cancelled, acted, hangs, prepared;
    uint64_t number; /* of its stream: its host's, and which of that host's */
    uint8_t steps;
    bool told;  /* its daemon knows that it has ended */
    bool moves; /* its job is part of a live migration */
    int code;
    char reason[TEXT_SIZE];
    struct buf out;
};

/* What each action is, does, and takes. */
struct action {
    const char *agent, *action;
    uint64_t low_ms, high_ms;
    bool changes; /* it is about one VM, and holds its lock */
    void (*effect)(struct agent *a);
};
extern const struct action acts[ACTS];

#endif
