/*
 * state.h - the fold of all committed facts; identical on every node that applied the same index (S5).
 *
 * Plain data. Only apply.c changes it; decide.c, explain.c and the views read it. Nodes are named by their
 * corosync node id, 1 to 64, so that sets of nodes are 64 bits. All arrays of objects are sorted by name.
 */
#ifndef CLUSTERD_CORE_STATE_H
#define CLUSTERD_CORE_STATE_H

#include "common/agent_protocol.h"
#include "common/disk_job.h"
#include "common/guest_address.h"
#include "common/hash.h"
#include "common/host_storage.h"
#include "common/ocf_agents.h"
#include "common/rate_hours.h"
#include "common/shutdown_time.h"
#include "common/storage_client.h"
#include "common/subnet.h"
#include "core/event.h"
#include "core/kinds.h"
#include "core/legacy.h"
#include "core/node/routes.h"
#include "core/options.h"
#include "core/op/pace.h"
#include "core/tally.h"

#define NODES_MAX         64
#define NODE_BIT(id)      (UINT64_C(1) << ((id)-1))
#define CLAIMS_MAX        4   /* two by rule (source, target); more only when surprises are found running */
#define OPS_KEPT          256 /* ended operations that stay visible */
#define DISKS_MAX         64
#define COPIES_MAX        (DISKS_MAX + 1) /* files that move at once: the disks, and the firmware's folder */
#define NETWORKS_MAX      32
#define PATH_SIZE         256
#define DISARM_MS_MAX     (UINT32_C(30) * 86400000) /* N4; longer ones have no end of their own */
#define RULES_MAX         4096
#define RULE_VMS_MAX      256 /* VMs of one rule, and of VMs that rules keep together */
#define DRAIN_TRIES_MAX   9 /* … after which a drain leaves a VM where it is, however many nodes there are */
#define ADDRESS_SIZE      256 /* corosync's addresses of a node, with their NUL */
#define LOSSES_KEPT       10  /* of each node */
#define SITES_MAX         64
#define SITE_ADDRESSES    512
#define SITE_TEXT         65  /* SHA-256 in hexadecimal digits, or a secret, with its NUL */
#define TARGETS_SIZE      512 /* names of disks: "vda vdb" */
#define NETWORKS_KEPT     32  /* with roles; NETWORKS_MAX are those of one VM */
#define NETWORK_ORDER_MAX 1000
#define VOLUME_SLOW_MAX   3

typedef uint64_t node_set;

/* The lowest node id in the set; 0: it is empty. */
static inline uint32_t node_set_first(node_set set)
{
    return set != 0 ? (uint32_t)__builtin_ctzll(set) + 1 : 0;
}

enum node_state {
    NODE_OFFLINE, /* never seen, left cleanly, fenced, or confirmed down */
    NODE_JOINING, /* its daemon is there; its inventory is not, or a fence against it still runs (N1) */
    NODE_ONLINE,
    NODE_GRACE,   /* clusterd gone, corosync there: its VMs are held out of decisions for a while (N2) */
    NODE_UNCLEAN, /* lost; what it runs is unknown until it is fenced, confirmed down, or back (S3) */
    NODE_STATES
};
enum node_mode { MODE_ACTIVE, MODE_DRAINING, MODE_DRAINED };
/* Of its running loss: whether it gets time to come back before it is fenced (losses.c). */
enum patience { PATIENCE_NONE, PATIENCE_RUNS, PATIENCE_OVER, PATIENCES };

/* N6: what a node reports about its libvirtd. Level 7. */
enum libvirt_health {
    LIBVIRT_OK,
    LIBVIRT_LEFT_ALONE, /* it does not respond, but a restart cannot help or has to wait */
    LIBVIRT_HUNG,       /* a restart has not helped */
    LIBVIRT_HEALTHS
};
struct node_libvirt {
    uint32_t health;    /* enum libvirt_health */
    uint64_t since;     /* the entry that changed it */
    uint32_t waited_ms; /* the libvirt_fence_ms that has expired since; 0: none */
    char text[TEXT_SIZE];
};

/* The balancer's last migration from a node, until its gain is recorded. Level 7. */
struct node_balance {
    char vm[NAME_SIZE];
    uint32_t to;               /* 0: there is none */
    uint32_t before, expected; /* as in struct advice (optimize.h) */
    int64_t ended_ms;          /* wall clock; 0: it is in progress */
    int64_t failed_ms;         /* when the last one failed; 0: it has not */
};

/* N7: power saving (op/sleep.c). SLEEP_FAILED: the node could not be woken, and is left to an operator. */
enum node_sleep { SLEEP_AWAKE, SLEEP_EMPTYING, SLEEP_OFF, SLEEP_WAKING, SLEEP_FAILED, SLEEP_STATES };
#define MAC_SIZE 18
struct node_power {
    uint32_t state;     /* enum node_sleep */
    int64_t changed_ms; /* wall clock */
    bool verified;      /* the node has been woken with these settings */
    char mac[MAC_SIZE]; /* for Wake-on-LAN; empty: its fence devices wake it */
};

/* N8: what rolling updates know of a host. Level 7. */
struct node_update {
    bool held;        /* an update has drained it, and resumes it when it has passed the checks */
    bool changed;     /* an installation has begun there, and the checks have not passed since */
    uint32_t took_ms; /* from its last installation until it was verified; 0: not known */
};

/* N9: what a drill has measured for a host; 0: not measured. Level 8. */
struct drill_times {
    uint32_t detection_ms; /* from the order to crash until the node was declared lost */
    uint32_t fence_ms;     /* from then until it was confirmed off */
    uint32_t restart_ms;   /* from then until the canary ran on another node */
    /* Of the canary's migrations: the longer of the two directions. */
    uint32_t live_ms, live_downtime_ms, quick_ms, quick_downtime_ms;
    uint32_t total_ms;
};
struct node_drill {
    int64_t passed_ms;        /* wall clock; 0: never */
    struct drill_times times; /* of that drill */
    /* A drill has shut the host down, and has not seen its power devices follow. */
    bool devices_in_doubt;
};

/* The networks of VMs that have no connection on a node (guest/uplink.c). Level 7. */
#define UPLINKS_SIZE 2048
#define MTUS_SIZE    4096
struct node_uplinks {
    char lost[UPLINKS_SIZE]; /* one for each line, named as in struct vm */
    int64_t since_ms;        /* wall clock when the last one was added */
    /* Level 10: the networks whose bridge holds back a new port because of STP, and the longest such delay.
     */
    char delayed[TEXT_SIZE];
    uint32_t delay_ms;
    char mtus[MTUS_SIZE]; /* level 11: a line "NETWORK=MTU" for each network with an uplink (guest/mtu.h) */
};

/* K2: a policy for the loss of quorum that has been replaced, but that the node might still follow. */
struct node_policy {
    uint64_t replaced; /* the last entry that replaced one; 0: the node has acknowledged the current one */
    uint32_t stop_ms;  /* time until its VMs are stopped, or NEVER_STOPS */
    bool keeps;        /* no_quorum=keep */
};

/* C8: the release of a node's storage locks after its last loss (fence/lock_release.h). Level 9. */
enum release_state {
    RELEASE_NONE,
    RELEASE_DUE,
    RELEASE_DONE,
    RELEASE_FAILED,
    RELEASE_SKIPPED,
    RELEASE_STATES
};
struct node_locks {
    uint32_t state; /* enum release_state */
    uint32_t tries; /* that have failed */
    uint64_t loss;
    bool wait;           /* the pause before the next attempt runs */
    bool holds_starts;   /* no VM starts meanwhile */
    bool delayed_vm;     /* one of the node's VMs has met a lock afterwards */
    char why[TEXT_SIZE]; /* it failed or was skipped */
};

/* N10: the storage that a node serves or uses (volume/host_storage.h). Level 9. */
struct node_storage {
    struct host_storage report;
    uint64_t checked; /* the last entry that the node had applied when that check began */
    bool owns_noout;  /* the host's flag noout is the cluster's to set and clear */
};

/* The profiles of VMs that a node cannot start (node/start_test.h). Level 10. */
#define START_PROFILES_MAX 32
struct node_start_test {
    char failed[START_PROFILES_MAX * 9 + 1]; /* each as eight hexadecimal digits and a space */
    char error[TEXT_SIZE];                   /* of the first one */
};

/* How the cluster learned that a failed node no longer runs its VMs (node/failure.h). Level 10. */
enum off_by {
    OFF_BY_NOTHING,
    OFF_BY_POWER,
    OFF_BY_QUERY,
    OFF_BY_RESERVATION,
    OFF_BY_WATCHDOG,
    OFF_BY_OPERATOR,
    OFF_BY_FORCE,
    OFF_BY_REBOOT,
    OFF_WAYS
};
struct node_failure {
    uint32_t by;     /* enum off_by */
    uint64_t index;  /* the entry that declared the node off */
    int64_t time_ms; /* wall clock of the failure */
    bool lasts;      /* the node has not returned */
};

struct node {
    uint32_t id; /* 0: this slot is free */
    char name[NAME_SIZE];
    enum node_state state;
    enum node_mode mode;
    uint64_t session;       /* of the daemon that is or was last there; 0: none */
    uint64_t seq;           /* highest request of that session that was applied */
    char boot[40];          /* boot id of the host */
    uint64_t memory_mib;    /* what VMs may use */
    uint64_t hugepages_mib; /* the part of it that only VMs with huge pages can use; level 8 */
    uint32_t cpus, feature_level;
    uint64_t inventory_term; /* term of the last complete inventory of this session; 0: none */
    uint64_t
        userspace; /* which of this boot: systemctl soft-reboot begins another one; 0: unknown; level 3 */
    uint64_t loss; /* id (index) of the running loss; 0: not lost */
    uint32_t fence_tries;       /* for that loss */
    bool fence_wait;            /* the pause after a failed try runs (deadline DL_FENCE) */
    bool fence_wanted;          /* an operator asked for it: it may not come back before that is done */
    bool fenced;                /* it is offline because a fence was confirmed */
    char error[TEXT_SIZE];      /* last failure of a fence, or why it is off, for status and explain */
    uint64_t op;                /* running drain, resume, add or remove, or 0 */
    uint64_t given_up;          /* A16: the loss for which the operator has said that it is down; 0: none */
    bool outcast;               /* A16: given up, and not yet back with another boot */
    char address[ADDRESS_SIZE]; /* corosync's, one for each link, with commas; empty: not told yet */
    bool until_boot;            /* it is drained for as long as its host is down (REQ-F4) */
    bool unlisted;              /* A9: its corosync.conf may lack the node that is being added */
    uint32_t armed_ms;          /* W2: its promise, as in EV_NODE_ARMED; 0: none; level 6 */
    uint32_t watchdog_ms;       /* … and what of that is its watchdog's own time */
    bool stopped; /* NODE_GRACE: its clusterd was asked to end and has said so; left alone, without a time */
    /* Level 6. */
    int64_t lost_ms[LOSSES_KEPT]; /* wall clock of its last losses, the newest first; 0: there were no more */
    enum patience patience;
    bool unsteady;   /* it was lost again and again: it gets VMs only where no other node can take them */
    bool slow_disk;  /* as the last EV_NODE_SLOW_DISK said; level 11 */
    bool unattended; /* NODE_UNCLEAN: its clusterd was stopped before, so nothing stops its VMs (D7); level 10
                      */
    bool ended;      /* NODE_UNCLEAN: it has had the time in which it ends its VMs itself (S2); level 6 */
    uint64_t booted; /* the entry that brought its boot id; level 6 */
    struct pace pace;
    struct routes routes;
    bool home_later;    /* VMs that a drain took from it come home in the quiet hours */
    bool no_live;       /* live migration is switched off there: none leaves it live, and none comes so */
    uint64_t processor; /* what guests can have there (processor.h); 0: not known */
    char host_uuid[40]; /* as libvirt reports it; empty: not known; level 10 */
    uint64_t offers;    /* its other host features, kept like a CPU's; 0: not known; level 7 */
    char serials[70];   /* of its certificates (certificate.h) … */
    char certificate[TEXT_SIZE]; /* … and what is wrong with them */
    bool no_tls;                 /* … which is that VMs can neither leave it nor come by TLS */
    struct node_libvirt libvirt;
    struct node_balance balance;
    struct node_power sleep;
    struct node_update update;
    struct node_uplinks uplinks;
    char default_volume[NAME_SIZE]; /* empty: the option of that name applies */
    bool has_run_vms;               /* level 8: distinguishes maintenance from a node that only votes */
    struct node_policy earlier;     /* level 8 */
    /* K4: it was taken to be off, and has not reported all of its VMs since. Level 8. */
    bool declared_down;
    struct node_drill drill;
    struct node_locks locks;
    struct node_storage storage;
    struct node_start_test start_test;
    /* Level 10. */
    char zone[NAME_SIZE];        /* empty: none (node/zone.h) */
    bool left_running;           /* K11: it is isolated, and alerts know that it is not fenced */
    int64_t absent_ms;           /* wall clock since which it is neither online nor joining; 0: it is */
    struct node_failure failure; /* the last one */
};

/* K8: it is absent, and the cluster waits for it instead of declaring it lost (node/isolation.h). */
static inline bool node_is_isolated(const struct node *n)
{
    return n->state == NODE_GRACE && n->patience != PATIENCE_NONE;
}

enum vm_wanted { WANT_STOPPED, WANT_RUNNING, WANT_SAVED, WANT_PAUSED };
enum priority { PRIO_NONE, PRIO_LOW, PRIO_MEDIUM, PRIO_HIGH };
enum live_arrival { ARRIVE_DIRECT, ARRIVE_PAUSED }; /* the option's choices */
enum quick_method { QUICK_COLD, QUICK_WARM, QUICK_AUTO, QUICK_SEQUENTIAL };
enum no_quorum { NO_QUORUM_STOP, NO_QUORUM_PAUSE, NO_QUORUM_RESET, NO_QUORUM_KEEP };
enum on_split { SPLIT_RECOVER, SPLIT_KEEP };
enum vm_cpu { CPU_DEFINITION, CPU_CLUSTER };              /* the setting's */
enum on_hang { HANG_REPORT, HANG_RESET };                 /* the setting's */
enum storage_loss { LOSS_WAIT, LOSS_MOVE, LOSS_MIGRATE }; /* the option's, and … */
enum vm_storage_loss { VM_LOSS_DEFAULT, VM_LOSS_WAIT, VM_LOSS_MOVE, VM_LOSS_MIGRATE }; /* … the setting's */
enum on_busy { BUSY_QUICK, BUSY_STAY };                           /* the option's, and … */
enum vm_on_busy { VM_BUSY_DEFAULT, VM_BUSY_QUICK, VM_BUSY_STAY }; /* … the setting's */
enum on_live_failed { LIVE_FAILED_STAY, LIVE_FAILED_QUICK };      /* the setting's */
enum migration_transport { MEMORY_BY_ANY, MEMORY_BY_TLS, MEMORY_PLAIN, MEMORY_BY_SSH }; /* the option's */
enum optimize_mode { OPTIMIZE_OFF, OPTIMIZE_ASK, OPTIMIZE_AUTO }; /* balance, power_saving and make_room */
enum on_check_failed { CHECK_REPORT, CHECK_RESET, CHECK_RESTART, CHECK_MOVE }; /* the setting's */
enum migration_mode { MIG_AUTO, MIG_LIVE, MIG_QUICK, MIG_NONE };

/* D13: what a QEMU that migrated ahead of its exclusive volume has open. */
enum placeholders {
    PLACEHOLDERS_NONE,
    PLACEHOLDERS_OPEN,      /* only placeholders, so it does not use the volume */
    PLACEHOLDERS_REPLACING, /* a resume was scheduled: placeholders, the real images, or both */
    PLACEHOLDERS_COUNT
};

/* C1: a QEMU of the VM may exist on this node. */
struct claim {
    uint32_t node;
    uint64_t index; /* entry that entered it */
    enum obs_state obs;
    uint32_t from; /* a migration from this node may still bring it here, whatever is seen here; 0: none */
    bool half;     /* C5: paused here, its memory may be older than the disks: never resumed */
    bool ran;      /* it was seen to run here: paused since, it is the VM all the same */
    bool halted;   /* W5: its node has paused it, as it had lost the quorum; level 6 */
    /* D8: its node has lost a volume of it since: what it wrote may be in the kernel when its QEMU has ended.
     * Level 6. */
    bool unflushed;
    /* D8: consecutive resumes that failed with an I/O error although the storage worked. Level 7. */
    uint32_t stale_resumes;
    uint32_t failed_resumes;        /* since it last ran, not counting I/O errors (vm/resume.h); level 8 */
    bool superseded;                /* K4: it outlived the release of its claim, and must stop; level 8 */
    enum placeholders placeholders; /* level 7 */
    uint32_t mounts_failed;         /* on this node, while the VM waited on placeholders; level 7 */
    /* Index of the entry that ended a migration which may have brought the VM here. 0: there is none, or the
     * node has reported the VM's state since. */
    uint64_t arrived;
};

/* C6. */
struct saved_state {
    uint64_t tag;  /* id of the job that saved it; 0: there is none */
    bool consumed; /* a restored QEMU may have run since: never restore it again (S7) */
    char path[PATH_SIZE];
    /* Why a node has refused to restore it. Only `vm start` tries again. Level 10. */
    char refusal[TEXT_SIZE];
};

/* A save whose outcome is not known yet (vm/open_save.h). Level 8. */
struct open_save {
    uint64_t job; /* 0: there is none */
    uint32_t node;
};

/* What has to be before a next definition counts: the VM is installed first, by the one that it has. */
enum next_after {
    AFTER_NOTHING, /* it only has to be off */
    AFTER_INSTALL, /* it has not been started yet */
    AFTER_END /* … and now its guest has to end, or an operator to stop it; after a crash it is installed anew
               */
};

/* A definition: what a cold start of the VM begins with, and what of it counts for a place. */
struct vm_next {
    char *xml; /* owned */
    struct hash xml_hash;
    uint64_t memory_mib;
    uint32_t cpus;
    unsigned disks, networks;
    char (*disk)[PATH_SIZE];    /* owned, as in struct vm */
    char (*network)[NAME_SIZE]; /* owned */
    uint64_t shared, reserved;  /* as in struct vm */
    struct hash based_on;       /* the xml_hash of the definition that it was made from */
    char left[TEXT_SIZE];       /* what differs from that one, for people */
    uint32_t after;             /* enum next_after */
};

enum fallback {
    FALLBACK_NONE,
    FALLBACK_DUE,    /* the restart uses the current definition, and the pending one stays pending */
    FALLBACK_FAILED, /* the same, but only until the operation ends, because a start has failed */
    FALLBACK_STATES
};

/* How automatic restarts treat a VM's pending definition (vm/last_run.h). Level 9. */
struct vm_pending {
    bool unconfirmed;        /* only an operator's stop or start applies it */
    bool ends_install;       /* the current definition runs an installer */
    uint32_t fallback;       /* enum fallback */
    char failure[TEXT_SIZE]; /* why the last restart could not use it; empty: none has tried */
};

#define FILE_DELETED UINT64_MAX /* as files_ran: the VM ran on a file that has been deleted */

enum last_run_drop { DROPPED_NOT, DROPPED_MAY_HAVE_RUN, DROPPED_DISKS_CHANGED, DROP_REASONS };

/* D16: what a VM last ran with, while its current definition has never run (vm/last_run.h). Level 9. */
struct vm_last_run {
    /* Owned; NULL: none. `based_on` and `left` are the hash and the changes of the current definition. */
    struct vm_next *definition;
    uint64_t own_disks; /* a bit for each of its disks that no other VM used */
    uint64_t files_ran; /* these three as in struct vm */
    uint32_t owner, disk_only_on;
    uint64_t start;    /* the last job that started the current definition; 0: none */
    bool start_failed; /* its agent has reported that the guest did not run */
    bool lost;         /* the VM's desired state has been 'running' ever since */
    uint32_t dropped;  /* enum last_run_drop: why there is no definition */
};

/* The last end of a VM that the cluster did not order. */
struct vm_end {
    int64_t time_ms; /* wall clock; 0: there was none */
    uint32_t node;
    char cause[NAME_SIZE]; /* a word for programs */
    char text[TEXT_SIZE];
};

/* The last EV_GUEST_FAILURE of a VM (guest/crash.h). Level 11. */
struct vm_failure {
    int64_t time_ms;    /* wall clock; 0: there was none */
    uint32_t kind;      /* enum guest_failure */
    uint32_t count;     /* of the failures in its series */
    bool unrecovered;   /* the guest may be hung, and has not been restarted or reset since */
    uint64_t index;     /* the last entry before the failure */
    uint64_t run_ended; /* the entry of the VM's last start, stop or reset */
};

/* The command that stopped or saved a VM. Empty once the VM should run again. */
struct vm_stop {
    char by[NAME_SIZE];
    int64_t time_ms; /* wall clock */
    bool forced;     /* G4: by `vm stop --force`, which only `vm start` undoes; level 11 */
};

/* A guest that was asked to shut down, and has been left running because it was still writing. Level 11. */
struct vm_stop_wait {
    uint64_t op;     /* that asked it; 0: none since the VM's last cold start */
    uint32_t rounds; /* that operation's stop jobs that have ended this way */
};

/* D2, D3: where a file of a VM that moves belongs now. */
enum copied {
    COPIED_NOT,   /* from: what there is at `to` may be half a copy */
    COPIED,       /* to */
    COPIED_LATER, /* from: it follows when the VM is off, or moves live (D4) */
    COPIED_WASTE, /* neither: `from` is what an earlier move has left */
    COPIED_ENDS
};
struct vm_copied {
    char from[PATH_SIZE], to[PATH_SIZE]; /* files, or the folder of the VM's firmware */
    uint32_t is;                         /* enum copied */
    bool keep; /* `from` is never deleted: it is a removable medium, which may belong to a library; level 8 */
};

/* D2, D3: files of a VM that move, or that have moved and are still to be deleted. */
struct vm_copy {
    struct vm_copied *file; /* owned */
    unsigned files;
    uint64_t tag;          /* index of the command; stands in the names of the new files (copy.h) */
    bool unsettled;        /* D2: which files its QEMU has is not known: until then it is never resumed */
    bool begun;            /* an agent was told to copy them: there may be halves of copies */
    bool keep, quick;      /* the old files stay; it stands still for most of the copy */
    bool reuse;            /* the copies may overwrite files that an earlier migration kept; level 11 */
    uint64_t limit;        /* bytes a second; 0: as the volume or the cluster has it */
    uint32_t agent_on;     /* D3: a node whose agent may still be at work on them; 0: none */
    uint32_t tries;        /* to settle, delete or bring after, that failed in a row */
    bool wait;             /* the pause before the next one runs (deadline DL_COPY) */
    char error[TEXT_SIZE]; /* of the last one */
};

/* D12: an existing disk that was found empty for a storage migration, and may now hold a partial copy. */
#define TARGETS_MAX 8
struct vm_target {
    uint64_t path; /* hash of its name */
    uint64_t id;   /* hash of its name and identity, from the agent */
};

/* H1: whether a host outside of the cluster has the VM. But for ABROAD_NO it is started, restored and resumed
 * nowhere here. */
enum abroad {
    ABROAD_NO,
    ABROAD_COMES, /* it is there, and to come here */
    ABROAD_GOES,  /* it may be there */
    ABROAD_GONE,  /* it is that host's for good */
    ABROAD_STAYS, /* it was to come, and has stayed there: it goes out of the cluster again */
    ABROADS
};

/* H1: a VM that goes to a host outside of the cluster. */
struct vm_away {
    char networks[TEXT_SIZE]; /* "OLD=NEW OLD=NEW": which of the networks there take the place of the VM's */
    char pool[PATH_SIZE];     /* storage pool or folder there; empty: any */
    char host[40];    /* the host's own UUID, once it has said it: an address may lead elsewhere later */
    uint64_t tag;     /* job that moves it; it stands in the names of its files there */
    uint64_t limit;   /* bytes a second; 0: any */
    bool keep, check; /* its old files stay; nothing is moved, it is only looked whether it could be */
};

/* What is known of a replica: the program that keeps it says so when that changes. */
enum replica_health {
    REPLICA_NEW,
    REPLICA_COPYING,
    REPLICA_OK,
    REPLICA_BEHIND,
    REPLICA_FAILED,
    REPLICA_UNPROVEN, /* it is up to date, and a copy that the other site has started did not come up */
    REPLICA_HEALTHS
};

/* A VM whose disks are copied to another site, and then what changes on them (site.h). */
struct vm_replica {
    char site[NAME_SIZE];
    char disks[TARGETS_SIZE]; /* empty: all that it writes to */
    uint32_t every_ms, points;
    uint64_t limit;                   /* bytes a second; 0: any */
    char hours[RATE_HOURS_SIZE];      /* … and others at hours of the day (common/rate_hours.h) */
    char address[GUEST_ADDRESS_SIZE]; /* of the guest at the other site; empty: it keeps its own */
    int64_t begin_ms;                 /* not before that; 0: at once */
    int64_t proven_ms; /* when a copy came up at the other site the last time; 0: it has not yet */
    bool paused;
    uint64_t sync;   /* the last entry by which an operator wants it brought up to date at once */
    uint32_t health; /* enum replica_health … */
    int64_t since_ms;
    char text[TEXT_SIZE]; /* … and why, for people */
    /* H2: the cold start of the whole cluster since which the site may have taken the VM over; 0: it has not.
     */
    uint64_t asked;
    bool taken_over; /* H2: it has */
    /* H1: the site wants the VM, by this number of its own: as long as that is asked, it is on its way there.
     * It stays once the VM was taken over: so nothing was lost. 0: none. */
    uint64_t wish;
    bool ran; /* … and it ran before that */
    /* The announced name of a VM that is about to be renamed (vm/rename.h). Level 9. */
    char new_name[NAME_SIZE];
    int64_t new_name_ms;
    bool new_name_acknowledged;
    char shortcomings[SHORTCOMINGS_SIZE]; /* of the last cycle; level 11 */
};

/* Where VMs may run. Hard: apart, together, possible owners. Soft: preferred owners, guests. */
enum rule_kind { RULE_APART, RULE_TOGETHER, RULE_OWNERS, RULE_GUESTS, RULE_KINDS };

struct rule {
    uint64_t id; /* index of the entry that added it */
    enum rule_kind kind;
    struct vm **vm; /* owned array, sorted by name; of owners: one */
    unsigned vms;
    node_set possible, preferred; /* owners: 0: any node, none */
    uint32_t heartbeat_ms;        /* guests: the longest pause that the guest cluster tolerates; level 7 */
    /* If set, `possible` or `preferred` follows the nodes of this zone. Level 10. */
    char possible_zone[NAME_SIZE], preferred_zone[NAME_SIZE];
};

/* G1: the other members of the VM's guest cluster wait for it (guest/turn.c). Level 7. */
struct vm_turn {
    uint64_t index;                  /* the entry that began its migration or reset; 0: nobody waits */
    bool awaits_agent, awaits_check; /* these have shown before that it was responsive */
    bool overdue;
};

/* G3: the last result of the VM's application check (guest/app_check.c). Level 7. */
enum check_state { CHECK_UNKNOWN, CHECK_PASSED, CHECK_FAILED, CHECK_STATES };
/* Level 11 (guest/boot.h). It belongs to the check, so a change of that setting forgets it. */
struct vm_boot {
    bool in_progress;       /* the VM was started or reset, and has not been ready since */
    bool check_passed;      /* since the guest booted */
    bool check_proven;      /* the check has passed at some time */
    int64_t started_ms;     /* wall clock of the cold start that is being timed, or 0 */
    uint32_t took_ms;       /* from the last timed start until the VM was ready; 0: not measured */
    bool node_lost;         /* its node was lost, and the VM has not been ready since */
    uint32_t crash_took_ms; /* took_ms of the last start that followed such a loss */
};
struct vm_check {
    uint32_t state;     /* enum check_state */
    uint64_t index;     /* the entry that reported it … */
    int64_t since_ms;   /* … and its time */
    uint64_t passed_at; /* the last entry that reported success since the VM started; 0: none */
    bool with_others;   /* checks of other VMs failed at the same time */
    char answer[160];
    struct vm_boot boot;
};

/* G5: the calls of a VM's hook for one piece of planned work (guest/hook.h). */
#define HOOK_LEVEL        11
#define HOOK_FAILURE_SIZE 256
enum hook_step { HOOK_IDLE, HOOK_BEFORE, HOOK_PREPARED, HOOK_AFTER, HOOK_STEPS };
enum hook_work { HOOK_MIGRATE, HOOK_STOP, HOOK_BACKUP, HOOK_WORKS };
struct vm_hook {
    uint32_t step;                   /* enum hook_step */
    uint32_t work;                   /* enum hook_work */
    uint64_t since;                  /* the entry that began the step */
    uint64_t serves;                 /* the operation, or the number that a backup has chosen */
    uint64_t session;                /* of the only clusterd that may call `before` */
    bool owes_after;                 /* `before` may have run */
    bool overdue;                    /* `after` could not be called so far, and nothing waits for it */
    char program[OPTION_TEXT_SIZE];  /* the setting when `before` was called */
    char failure[HOOK_FAILURE_SIZE]; /* of the last call; empty: none */
    /* Of the last operation that the hook has refused, until it is called again. */
    int64_t refused_ms;  /* wall clock; 0: there is none */
    uint64_t refused_in; /* that operation's parent */
};
/* What an operation knows of its VM's hook. OP_HOOK_DONE: it has passed, or the work has begun. */
enum op_hook { OP_HOOK_NOT_CALLED, OP_HOOK_AWAITED, OP_HOOK_FAILED, OP_HOOK_DONE, OP_HOOK_STATES };

/* Whether the guest of a VM that runs is up, as far as anybody outside can tell. */
enum guest_state {
    GUEST_UNKNOWN, /* it has no agent, or that has not spoken since the start */
    GUEST_ANSWERS, /* its agent does */
    GUEST_HANGS,   /* its agent did, and neither that nor the console says anything any more */
    GUESTS
};

/* Why the guest of a VM that libvirt lists as running makes no progress (vm/condition.h). Level 10. */
enum vm_condition {
    CONDITION_NORMAL,
    CONDITION_SLEEPING, /* the guest has suspended itself to RAM (ACPI S3) */
    CONDITION_STOPPED,  /* QEMU is frozen by a signal */
    CONDITION_BLOCKED,  /* QEMU is frozen because its main thread is blocked */
    CONDITIONS
};

/* What lets a creation recognize its repetition (docs/dev/creation.md). Both are hexadecimal hashes. */
#define CREATION_KEY_LEVEL 11
#define CREATION_HASH_SIZE 33
struct creation_key {
    char id[CREATION_HASH_SIZE];     /* of the caller and its idempotency key; empty: it gave none */
    char digest[CREATION_HASH_SIZE]; /* of what was requested */
};

/* D10, D11: the image files that a VM last ran on (images.h). */
struct vm_images {
    char *record;            /* owned; common/image_list.h; NULL: LEGACY, added below level 7 */
    bool learned;            /* a node has reported the record */
    bool sealed;             /* it has the times of the files after the VM stopped */
    uint32_t launches;       /* since that report, which may have opened the files */
    uint64_t changed;        /* reports that began before this entry are out of date */
    uint32_t lost_on;        /* the node whose QEMU has the only copy of an image; 0: none */
    uint64_t lost_claim;     /* the index of its claim there */
    char refusal[TEXT_SIZE]; /* why its last start was refused; empty: it was not */
    /* Why the next start of the running VM would be refused, or empty. Only for forecasts. Level 10. */
    char next_refusal[TEXT_SIZE];
};

/* The last `vm backup` that was requested through the cluster, and its result. */
struct backup_request {
    uint64_t id; /* index of the command */
    char by[NAME_SIZE];
    char to[PATH_SIZE];
    uint32_t keep; /* 0: as many recovery points as before */
    bool finished;
    char error[TEXT_SIZE]; /* empty: it succeeded, and the members below describe the new recovery point */
    char folder[TEXT_SIZE];
    int64_t time_ms;
    uint32_t points;
    bool quiesced, copied;
    char warning[TEXT_SIZE];              /* level 9 */
    bool by_operator;                     /* the user has only the role level `operate`; level 9 */
    char shortcomings[SHORTCOMINGS_SIZE]; /* level 11 */
    bool overrides_hook;                  /* level 11 */
};

enum backup_origin { BACKUP_SCHEDULED, BACKUP_REQUESTED, BACKUP_LOCAL, BACKUP_ORIGINS };

/* A backup as `ops list` shows it (vm/backup_op.h). Level 9. */
struct backup_op {
    uint64_t id; /* index of the event that began it */
    int64_t started_ms, ended_ms;
    uint32_t state; /* enum op_state */
    uint32_t node, percent;
    char by[NAME_SIZE];
    char error[TEXT_SIZE];
    char directory[PATH_SIZE]; /* level 11; empty: not known */
};

/* How a VM's last backup to one directory has ended (vm/backup_result.h). Level 11. */
#define BACKUP_RESULTS_KEPT 8
struct backup_result {
    char directory[PATH_SIZE];
    char error[TEXT_SIZE]; /* of OPS_FAILED */
    node_set nodes;        /* those that have added recovery points there */
    int64_t point_ms;      /* of the newest recovery point; 0: there is none */
    int64_t ended_ms;
    uint32_t state; /* OPS_DONE, OPS_FAILED or OPS_CANCELLED */
};

/* A directory with recovery points that no VM's results name any more, as after its removal. Level 11. */
#define FORMER_BACKUPS_KEPT 64
struct former_backups {
    char directory[PATH_SIZE];
    node_set nodes;
    int64_t point_ms;
};

/* The state of a VM's backups to backup_to (vm/backup.h). All times are wall clock; 0: never. Level 8. */
struct vm_backup {
    int64_t since_ms;  /* when the schedule or the directory was set */
    int64_t done_ms;   /* of the newest recovery point */
    int64_t began_ms;  /* when `node` began the backup that is in progress */
    int64_t failed_ms; /* of the last failure since the last success, whose message is `error` */
    uint32_t node;
    bool overdue; /* alerts know it */
    char error[TEXT_SIZE];
    char damage[TEXT_SIZE];         /* names a damaged history that the last backup found; level 9 */
    struct backup_request *request; /* owned; NULL: there was none */
    /* Level 9. The pointers are owned, and may be NULL. */
    int64_t skipped_ms;                   /* when a scheduled backup was last cancelled */
    struct backup_op *op[BACKUP_ORIGINS]; /* the latest of each */
    char *points;                         /* the list of recovery points after the last backup */
    char *deleted;                        /* the list of those that `request` deleted */
    /* Level 10. */
    uint64_t writer;           /* index of the event that added the VM; 0: LEGACY, added below level 10 */
    uint32_t chosen_retention; /* a bit for each enum retention_setting that `vm set` has named */
    char shortcomings[SHORTCOMINGS_SIZE]; /* of the newest recovery point; level 11 */
    struct backup_result *result;         /* owned; in all directories, the latest first; level 11 */
    unsigned results;
};

/* C7: the lock that has refused the VM's last start (vm/lock_wait.h). Level 9. */
struct vm_lock {
    uint32_t met_on;      /* the node of that start; 0: there is no such lock */
    uint32_t lost_node;   /* it was lost with the VM, which has not started since; 0: none */
    uint32_t reports;     /* that the lock is gone */
    char disk[PATH_SIZE]; /* empty: not known */
};

/* What the nodes predict about a VM's next start (vm/readiness.h). Level 9. */
enum start_finding {
    FINDING_UNFIT_HOST,   /* it would fail on the reporting node */
    FINDING_MISSING_FILE, /* it would fail everywhere, because a file on a volume is missing */
    FINDING_EMPTY_DRIVE,  /* it would leave a drive empty */
    FINDING_DEGRADED,     /* the VM starts on the reporting node, but lacks something there. Level 11. */
    START_FINDINGS
};
struct vm_readiness {
    node_set reporters[START_FINDINGS];
    char *finding[START_FINDINGS]; /* owned; NULL without reporters */
    /* Owned, or NULL: the backing files outside the volumes, for nodes that must not open the images. */
    char *host_backing;
    bool alerted;  /* alerts know that no other node could restart the VM */
    bool changing; /* derived: the coordinator's last forecast contradicted `alerted` */
};

/* What a cluster shutdown does with a VM (shutdown/shutdown.h). Level 10. */
struct vm_shutdown {
    bool restarts; /* it ran before, so it starts again whatever its priority */
    bool saves;    /* it is to be saved instead of shut down */
    bool killed;
    uint32_t stops;  /* stop operations that have ended */
    uint64_t rescue; /* D11: the job that rescues its deleted disks; 0: there was none */
};

/* L3: the VM's part in making room (room/room.h). Level 10. */
enum room_action { ROOM_NONE, ROOM_DISPLACE, ROOM_MIGRATE, ROOM_ARRIVE, ROOM_ACTIONS };
struct vm_room {
    uint32_t action;        /* enum room_action: its step in the running plan, until that step begins */
    uint32_t to, order;     /* the step's target node or 0, and its position in the plan */
    char serves[NAME_SIZE]; /* the waiting VM of its last step */
    uint32_t plans;         /* that have served this VM since its last successful operation */
    /* The plan that shut the VM down, and for which VM. Cleared when the VM runs again. */
    uint64_t displaced_in;
    char displaced_by[NAME_SIZE];
    uint32_t awaited_host; /* level 11: the node whose shutdown stopped the VM, while it may be rebooting */
};

/* D7, D8: a disk of a VM on a `device` volume (volume/luns.h). Level 11. */
struct lun_nodes {
    node_set reachable, failed, absent; /* by each node's last report */
    node_set named;                     /* have found the disk on the LUNs in `names` */
    node_set confirmed;                 /* have read it since the VM's loss has lasted for storage_loss_ms */
};
struct vm_lun {
    char disk[PATH_SIZE];
    char *names; /* owned, or NULL: WWNs, as in struct volume */
    struct lun_nodes on;
    char *error;       /* owned, or NULL: of the last failure … */
    int64_t failed_ms; /* … and its time */
};
/* A node that has the VM cannot reach one of its LUNs. */
struct lun_loss {
    uint32_t node;    /* 0: there is none */
    uint64_t index;   /* the entry that began it */
    uint64_t long_at; /* the entry at which storage_loss_ms expired; 0: it has not */
};
struct vm_luns {
    struct vm_lun *lun; /* owned */
    unsigned n;
    uint64_t resized; /* checks that began before this entry are out of date */
    struct lun_loss loss;
};

/* What counts against the quotas of a role (quota.h). Level 11. */
struct resources {
    uint64_t memory_mib, cpus, disk_mib;
};
struct vm_size {
    uint64_t disk_mib; /* the virtual size of its disks; an estimate until a node has measured it */
    uint32_t snapshots;
    uint64_t measured; /* a hash of the disks that were measured; 0: they have changed since */
    uint64_t changed;  /* measurements that began before this entry are out of date */
};

/* D10: a VM that was removed may be added again with older disks. */
#define REMOVED_KEPT 64
struct removed_vm {
    char uuid[40];
    char *xml, *record; /* owned */
    bool sealed;
};

/* Each kind of stop waits only for stops of its own kind, so that no request delays a shutdown. */
enum stop_order { STOPS_WITH_HOST, STOPS_ON_REQUEST, STOP_ORDERS };

struct vm {
    char name[NAME_SIZE];
    char uuid[40];
    char *xml; /* owned; the domain XML as the operator gave it; its disks follow the running VM's */
    struct hash xml_hash;
    uint64_t memory_mib;
    uint32_t cpus;
    unsigned disks, networks;
    char (*disk)[PATH_SIZE];    /* owned; absolute paths below a shared volume's path */
    char (*network)[NAME_SIZE]; /* owned; "network:NAME" or "bridge:NAME" */
    struct vm_settings set;     /* options.h */
    enum vm_wanted wanted;
    uint32_t owner; /* node that runs it or would start it; 0: not placed yet */
    uint32_t home;  /* node that a drain took it from; 0: none */
    struct claim claim[CLAIMS_MAX];
    unsigned claims;
    node_set unseen; /* C1: nodes that have not said yet, since it was added, whether it runs there already */
    /* Node that alone has a file of it, such as a disk that came to lie on no shared volume; 0: none. */
    uint32_t disk_only_on;
    struct saved_state saved;
    struct open_save open_save;
    uint64_t op;        /* running operation or 0 */
    uint64_t job;       /* job in flight or 0 */
    bool wait;          /* the pause before a next try runs (deadline DL_VM) */
    bool ended;         /* the last time it ended it was to run; level 2 */
    uint32_t tries;     /* failed in a row, moves too; resets when it has started. The pauses grow with it */
    uint32_t conflicts; /* C7: launches in a row that an image lock of somebody else refused */
    uint32_t unclear_looks;       /* probes in a row that could not tell; the next one waits longer */
    char unclear_why[256];        /* the reason that the last of them gave; level 8 */
    uint32_t nodes_lost_in_start; /* nodes in a row that went down while it was being launched there */
    uint32_t restarts;            /* restarts within the window that began at restart_since_ms */
    int64_t restart_since_ms;
    uint64_t changed;      /* index of the last entry that touched it */
    char error[TEXT_SIZE]; /* last failure */
    /* Level 3. */
    struct vm_next *next;    /* owned; its definition once it has no claim and no saved state; NULL: none */
    char restart[TEXT_SIZE]; /* why what runs needs a restart to be as it is defined; empty: it does not */
    bool stuck_live;         /* … and must not move live before that */
    bool found;     /* it ran before it was added, and has not been compared with its definition yet */
    bool suspended; /* an administrator has suspended it by hand: it stays so until `vm start` */
    struct vm_end end;
    struct vm_failure failure;
    node_set lacks; /* nodes that have said that they lack something which it takes from its host */
    char lacks_what[TEXT_SIZE];
    char tied[TEXT_SIZE];  /* a file of it that only some nodes have, or disk_only_on has */
    char fixed[TEXT_SIZE]; /* why it can neither move live nor be saved; empty: it can */
    /* D1: by node, a checksum of what it has there on no volume; 0: nothing. Owned; NULL: nowhere anything.
     */
    uint64_t *files;
    uint64_t files_ran; /* … where it ran last: only the same will do; 0: that does not matter */
    /* Level 7, oldest first. */
    struct vm_target target[TARGETS_MAX];
    unsigned targets;
    /* Level 4. */
    struct vm_copy *copy; /* owned; NULL: none of its files moves */
    uint32_t abroad;      /* enum abroad */
    char abroad_uri[PATH_SIZE];
    char abroad_text[TEXT_SIZE]; /* what is known of it there, for people */
    uint64_t
        stays; /* the last drain of a volume (its operation) that could not bring all of it away; 0: none */
    uint64_t abroad_limit; /* bytes a second that its move may take; 0: any */
    struct vm_away *away;  /* owned; NULL: it does not go anywhere */
    uint64_t outage; /* OUTAGES_LEVEL: the index of the outage that took it down, which may be over; or 0 */
    bool told_down;  /* level 5: alerts know that it is down and cannot be started */
    /* Level 6. */
    bool has_agent;    /* its guest has answered once */
    uint32_t guest;    /* enum guest_state */
    uint64_t guest_at; /* the last entry that said so: whatever was done with the VM since, it says no more */
    int64_t guest_ms;  /* wall clock of the first one */
    struct vm_replica *replica; /* owned; NULL: it has none */
    struct vm_pace pace;
    uint64_t processor; /* the features that it uses since its cold start (processor.h); 0: not known */
    char cpu_model[NAME_SIZE]; /* … and the model that the cluster has given it; empty: its definition's */
    struct vm_images images;   /* level 7 */
    struct vm_stop stop;
    struct vm_stop_wait stop_wait;
    node_set cut_off_on; /* G4: a disk fence has released its claim there, but it may still run; level 11 */
    char machine[NAME_SIZE]; /* the machine type of its last cold start; empty: not known */
    char **lacks_why;        /* owned; by node, for those in `lacks`; NULL, or NULL for one: lacks_what */
    node_set lacks_feature;  /* those in `lacks` that lack only a feature of domain/features.h */
    int64_t moved_ms;        /* wall clock when its last migration ended, in any way; 0: it had none */
    uint64_t blocks_update;  /* the rolling update whose plan has named it as unable to leave its node */
    uint64_t shared,
        reserved; /* S8: a bit for each of `disk` that is <shareable/>; that also has reservations */
    struct vm_turn turn;
    struct vm_check check;
    struct vm_hook hook;
    uint32_t check_avoids; /* on_check_failed=move: its next start avoids this node */
    struct vm_readiness readiness;
    /* Level 8. */
    uint64_t cpu_claim; /* index of the claim for which `processor` was reported; 0: a report is due */
    bool has_host_cpu;  /* the guest gets the CPU of each host that it moves to, as with host-passthrough */
    char blocker[TEXT_SIZE]; /* what the running VM's node has reported (vm/blocker.h) */
    bool fixed_by_blocker;   /* `fixed` is a copy of it, because the definition gives no reason */
    /* D15: a revert to this snapshot has begun and not finished, so the disks may not match each other. */
    char reverting[NAME_SIZE];
    struct vm_backup backup;
    struct vm_lock lock;
    struct vm_pending pending;
    struct vm_last_run last_run;
    uint32_t condition;   /* enum vm_condition, on the node of claim[0]; level 10 */
    int64_t condition_ms; /* wall clock when it was reported; 0: CONDITION_NORMAL */
    /* Level 10 (op/failback.c). */
    uint32_t lost_from;        /* the node that the VM went down with, until it returns; 0: none */
    uint64_t left_by_failback; /* the last failback that could not return it */
    struct vm_shutdown shutdown;
    struct vm_size size;
    struct vm_room room;
    struct vm_luns luns;
    struct creation_key creation_key;
    char unstored[TEXT_SIZE]; /* level 11: changes to the running VM that its definition lacks, and why */
    /* Level 11. Only dry runs and hints use these two; the agents check for themselves. */
    char disk_job[DISK_JOB_SIZE];
    bool only_method_failed; /* the cause of its last failed live migration or save spares the other method */

    /* Derived from the above and from the operation; neither written nor part of the digest. */
    struct rule **rule; /* owned array: the rules that name it, by id */
    unsigned rules;
    /* Nodes where its memory and CPUs are kept for it: its claims, and where it is bound. */
    node_set reserved_on;
    uint64_t reserved_mib;      /* what it needs there */
    uint64_t reserved_huge_mib; /* the part of it that is in huge pages */
    uint32_t reserved_cpus;
    uint32_t held_on; /* the node where a plan holds that much for it; 0: none */
    /* From start_after (order.c): the VM whose higher priority it inherits, or NULL; the longest chain of VMs
     * that start after it; and a hash of this VM's settings from which both were derived. */
    const struct vm *ahead_of;
    uint32_t dependents_depth;
    uint64_t order_hash;
    /* The cache of vm_start_profile(), and the xml_hash that it is valid for. */
    uint32_t start_profile;
    uint64_t start_profile_xml;
    bool has_backing_files; /* according to its image record */
    bool parse_xml;         /* LEGACY: false below level 9 (vm/xml_facts.h) */
    uint64_t
        directories;  /* of its disks, as a Bloom filter: two VMs that share one have its bits in common */
    uint64_t walked;  /* the last entry that followed start_after by way of it, in vain (order.c) */
    uint64_t touched; /* the last entry that put it among s->touched */
    uint32_t queued;  /* node where its queued start has its place; 0: it has none */
    bool planned;     /* the last round kept a place for it, which nothing else has recorded yet */
    uint64_t stuck;   /* nothing could be done for it when s->room was this */
    bool looked_at;   /* in s->look */
    uint64_t start_ticket; /* of its entry in s->start_queue; 0: it has none */
    unsigned subsets;      /* in these s->subset, a bit each */
    node_set on;           /* in these s->on: has a claim there, or is unseen there */
    uint64_t inventoried;  /* index of the last inventory that was asked about it */
    uint32_t plan;         /* where the round of decisions that runs will put it; 0: nothing (placement.c) */
    uint32_t unit;         /* its unit in that round, from 1; 0: it is not placed in it */
    /* In that round: a VM that depends on it and stops first, or NULL (op/stop_order.h). */
    const struct vm *stops_after[STOP_ORDERS];
    /* In that round, by room/search.c: the target of its step, and whether it is shut down instead. */
    uint32_t room_planned_on;
    bool is_to_be_displaced;
    struct stop_chain chain; /* the VMs that stop after it, … */
    uint64_t chain_index;    /* … as computed for this entry (shutdown/time.c) */
    /* In that round, of one on a node that is being drained: how it goes, when it has left, counted from now,
     * how long it stands still, and what it would take by way of the storage; 0: it does not go that way
     * (drain_time.c). */
    struct vm_leaves {
        enum exit_method way;
        uint32_t end_ms, still_ms, quick_ms;
        uint32_t takes_ms; /* end_ms without the wait for a migration slot */
    } leaves;
    int64_t down_ms; /* when it was lost or ended by itself, until it runs again (tally.h); 0: it was not */
    enum tally_cause down_by;
};

/* D9: which nodes are known to see a volume's storage (volume_identity.h). Level 7. */
struct volume_identity {
    bool has_nonce;          /* its agent stores a nonce on it */
    uint64_t current;        /* storage with a lower nonce is not the volume; 0: there is none yet */
    uint64_t pending;        /* the last nonce that was announced */
    uint32_t writer;         /* of the pending nonce; 0: no round is open */
    bool written;            /* the writer has read it back */
    bool full;               /* there was no space for the last one */
    bool disputed;           /* two nodes saw different storage, and no third one decided */
    node_set eligible;       /* had mounted the volume when the pending nonce was announced */
    node_set dissent;        /* did not find the written nonce */
    node_set unverified;     /* have mounted it, and not read a new nonce since */
    node_set unknown;        /* their last read failed */
    node_set different;      /* see different storage */
    node_set accepted;       /* their next start takes the storage as it is … */
    uint64_t accepted_at;    /* … by the command in this entry */
    char storage[NAME_SIZE]; /* of a volume without files: the id that its storage reports */
    char owner[NAME_SIZE];   /* the other cluster that the storage of a new volume belongs to */
    char error[TEXT_SIZE];   /* of the last read that failed */
};

struct volume {
    char name[NAME_SIZE];
    char type[NAME_SIZE]; /* "directory", or level 6: "device", "network", "exclusive" */
    char source[PATH_SIZE];
    char path[PATH_SIZE];            /* of one without files: its source, for nothing is mounted */
    node_set online;                 /* nodes where it is mounted and was written to in this session */
    node_set busy;                   /* nodes with a job for it in flight */
    node_set wait;                   /* nodes where the pause after a failure runs (deadline DL_VOLUME) */
    node_set proven[NODES_MAX + 1];  /* C5: bit b of [a]: image locks of a were seen to hold against b */
    uint32_t prover;                 /* C5: node whose lock the proof in progress is about; 0: none */
    bool holding;                    /* its lock-hold job is in flight */
    node_set refused, granted;       /* nodes that were refused while it held; that got the lock afterwards */
    node_set unproven;               /* nodes for which the proof failed: not tried again while they are up */
    node_set failed;                 /* nodes whose last mount of it has failed: nothing waits for the next */
    uint64_t size_bytes, free_bytes; /* as last reported by a node */
    bool removing;
    char error[TEXT_SIZE];
    /* Level 4. */
    uint64_t limit;            /* bytes a second that copies to it may write; 0: as the cluster has it */
    uint64_t copy_rate;        /* … that the last copy has written; 0: not known */
    char drains_to[NAME_SIZE]; /* the volume that its disks move to; empty: it is not being drained */
    uint64_t drain_limit;      /* bytes a second that each of them may write meanwhile; 0: as ever */
    /* Level 6, D7: the disks that it lies on, by their world wide names; empty: not known. */
    char luns[LUN_NAMES_SIZE];
    node_set on_luns; /* nodes that have said so: they reach it no other way */
    /* Level 6: VMs that were started from it since this entry, and its time (order.c). */
    uint32_t starts;
    uint64_t starts_since;
    int64_t starts_ms;
    char secret[40]; /* UUID of libvirt's secret for its server, which each host has to have; empty: none */
    /* Level 6, D5, of one that a single node mounts at a time (exclusive.h). */
    char agents[OCF_AGENTS_SIZE]; /* what mounts it: common/ocf_agents.h */
    node_set held;                /* C1: nodes where it may be mounted */
    node_set unsure; /* of them, those where a stop has begun: only its success ends the claim, or a fence */
    /* Level 6, D8 (lost_path.h): nodes that had it and have lost their way to it; those that miss it for
     * storage_loss_ms; since which entry, and its time; and those that have written to it meanwhile. */
    node_set lost, lost_long, written;
    node_set dead; /* it works there again, but those who have files of its dead mount open are in its way */
    uint64_t lost_at[NODES_MAX + 1];
    int64_t lost_ms[NODES_MAX + 1];
    struct volume_identity id;
    uint32_t slow;       /* level 7: how often starts_per_volume is halved for its latency (order.c) … */
    uint32_t latency_ms; /* … and the latency that changed this last */
    uint32_t error_node; /* the node on which `error` occurred; 0 below level 8 */
    /* Level 8: starts beyond starts_per_volume that fast writes have allowed in the current time window. */
    uint32_t extra_starts;
    /* Level 9, C8: the nodes whose last boot has a client at the volume's file server, and those clients. */
    node_set clients;
    char client[NODES_MAX + 1][STORAGE_CLIENT_SIZE];
    char zone[NAME_SIZE]; /* that its storage fails with; empty: none; level 10 */
    /* Derived: … that are being started from it, as the round of decisions counts them. */
    uint32_t booting;
};

/* Returns the volume's last error, or "" if it is known to have occurred on none of these nodes. */
static inline const char *volume_error_on(const struct volume *v, node_set nodes)
{
    return v->error_node == 0 || (nodes & NODE_BIT(v->error_node)) != 0 ? v->error : "";
}

struct fence_device {
    char name[NAME_SIZE];
    char agent[NAME_SIZE];
    node_set nodes;
    uint32_t level; /* lower ones are tried first; those of one level are needed together */
    struct kv *param;
    unsigned params;
    bool tested; /* since it was given these parameters: by `fence test`, or by a fence that was done */
    char error[TEXT_SIZE]; /* of the last test; empty: it went well */
    /* Level 6, of those that cut disks off (disk_fence.h): nodes that … */
    node_set keyed;  /* have registered their key since they booted */
    node_set busy;   /* do so now, or did as they were lost */
    node_set failed; /* could not, the last time … */
    node_set wait;   /* … and pause before the next (deadline DL_KEY) */
    node_set cut;    /* are cut off, and have not booted since */
    /* Level 7, N5 (fence/verify.h). */
    uint64_t added;       /* the entry that brought these settings; 0: LEGACY, below level 7 */
    node_set verified;    /* it has reported ON for these nodes while they were up */
    node_set said_off;    /* it has reported OFF while they counted as up, … */
    uint64_t said_off_at; /* … the last time by this entry */
    node_set refuted;     /* they were alive after that */
    /* Level 10 (fence/health.h). */
    node_set failed_once;        /* the last query about these nodes failed */
    node_set failing;            /* so did the one before it, or it was an operator's test */
    node_set rejected;           /* the last failure might have been a rejected login */
    uint32_t query_turn;         /* selects the node that runs the queries */
    char query_error[TEXT_SIZE]; /* of the last failure; empty if failed_once is */
    /* Level 11 (fence/paths.h). */
    node_set registering; /* their last JOB_KEY has not succeeded, so an agent might still register a path */
    node_set repair_due;  /* have reported a path without their key */
    node_set unrepaired;  /* could not register it */
    node_set multipath;   /* reach some of the disks through multipath */
    char path_error[TEXT_SIZE]; /* of the last failed repair; empty if unrepaired is */
};

/* What somebody may want to know, and who is told: alert.h. */
struct notice {
    uint64_t index; /* of the entry that it is about */
    int64_t time_ms;
    uint32_t event;   /* enum event_kind of that entry */
    uint32_t classes; /* of alert.h; ALERT_TEST: it is for the alert `subject` alone */
    bool good;        /* it ends a trouble, or is none */
    char node[NAME_SIZE], subject[NAME_SIZE]; /* the latter a VM or a volume */
    /* For people, in the words of the build that applied the entry: no part of the digest. */
    char text[TEXT_SIZE], why[TEXT_SIZE];
};

struct alert {
    char name[NAME_SIZE];
    char program[PATH_SIZE];   /* empty: a mail goes to the recipient */
    char recipient[PATH_SIZE]; /* may be empty for a program */
    struct kv *param;          /* owned; its environment has them, too */
    unsigned params;
    uint32_t classes;      /* which notices it is for, … */
    uint64_t events[3];    /* … and entries of which kinds besides, a bit each */
    uint64_t told;         /* the last notice that it is done with */
    uint32_t missed;       /* notices that were dropped or given up since one got through */
    uint32_t tries;        /* that failed in a row */
    bool wait;             /* the pause before the next one runs (deadline DL_ALERT) */
    char error[TEXT_SIZE]; /* of the last one; empty: it went well */
};

/* Another cluster: VMs are replicated to it, or it sends replicas of its own. Level 6; site.h. */
struct site {
    char name[NAME_SIZE];
    char addresses[SITE_ADDRESSES]; /* "ADDRESS[:PORT],…" of its nodes; empty: no VM is replicated there */
    char peer[SITE_TEXT];           /* fingerprint of its authority; empty: it has not shown that yet */
    /* Until both know each other: of the key that it has given us, and a hash of that which we gave it. */
    char secret[SITE_TEXT], secret_hash[SITE_TEXT];
    char volume[NAME_SIZE]; /* takes its replicas; empty: none are taken */
    /* Level 8: if `volume` is LVM or Ceph, the directory volume for the replicas' other files; else empty. */
    char index_volume[NAME_SIZE];
    uint64_t share; /* bytes that they may take there; 0: any */
    bool prove;     /* a copy of each is started once a day, to see that it comes up */
    bool moves;     /* its operators may move running VMs here */
    /* What has come of that: how many replicas there are, how many of them did not come up the last time, and
     * one of them with the reason. */
    uint32_t received, unproven;
    char unproven_text[TEXT_SIZE];
    int64_t proven_ms; /* since then each has come up; 0: one has not yet */
};

/* A subnet of the hosts, and what it is for. Level 6; network.h. */
struct network {
    char name[NAME_SIZE];
    char subnet[SUBNET_SIZE]; /* "10.9.0.0/24" */
    uint32_t roles;           /* bits of enum network_role */
    uint32_t order;           /* of those for migrations the lowest comes first */
    uint64_t limit;           /* bytes a second that all migrations there may take together; 0: any */
    node_set told, up;        /* nodes that have said where they are in it; whose link there is up */
    char address[NODES_MAX + 1][SUBNET_ADDRESS]; /* of each node; empty: it has none there */
};

enum op_state { OPS_QUEUED, OPS_RUNNING, OPS_DONE, OPS_FAILED, OPS_CANCELLED, OPS_TIMED_OUT, OPS_STATES };

/* REQ-F4: what the host of a drained node does (level 2). */
enum drain_phase {
    DRAIN_HOST_STAYS,
    DRAIN_HOST_DOWN, /* it is about to go down: what cannot leave is shut down, or it would lose its power */
    DRAIN_HOST_LATE  /* the same, and no time is left to move anything (DL_DRAIN) */
};

/* What the fence devices of a node said, asked one after the other, level by level: a level switches the node
 * off by itself, so where all of one say off it is off; an outlet may have power all the same. */
#define CONFIRM_ON   1u /* one says on */
#define CONFIRM_OPEN 2u /* not all of the level that is being asked say off */
#define CONFIRM_OFF  4u /* all of some level do */

/* OP_STORAGE: the old files were tried to be deleted: what is left of them keeps nobody waiting. */
#define STORAGE_DELETED 1u
/* … its new logical volumes are there, and nothing was copied to them yet. */
#define STORAGE_MADE 2u
/* Level 8: the copying node has reported a result; the plan leaves a requested file where it is. */
#define STORAGE_REPORTED 4u
#define STORAGE_PARTIAL  8u
/* OP_QUICK: its source cannot mount the exclusive volume again. */
#define QUICK_NO_RETURN 1u
/* OP_UPDATE: the pending definition has no earlier changes. Level 10. */
#define UPDATE_IS_ONLY_CHANGE 1u
/* OP_START: it has waited long enough for those that it starts after. */
#define START_WAITED 1u
/* D10: the VM was not wanted running before; the operator has confirmed its images as they are. */
#define START_WAS_OFF   2u
#define START_CONFIRMED 4u
/* Level 11: the operator has named the node, so no other one is tried. */
#define START_ON_NODE 8u
/* OP_STOP, OP_SAVE: it waits for the VMs that start after its VM (op/stop_order.h). Level 11. */
#define STOP_ORDERED 1u

/* D15: what an OP_DISK_CHANGE does (op/disk_change.h). */
enum disk_action { SNAPSHOT_ADD, SNAPSHOT_REVERT, SNAPSHOT_REMOVE, DISK_RESIZE, DISKS_DELETE, DISK_ACTIONS };
#define DESCRIPTION_SIZE 201
struct disk_change {
    uint64_t disks; /* a bit for each of vm->disk that it changes */
    uint64_t bytes; /* the new size or, with `relative`, the increase */
    enum disk_action action;
    bool relative;
    char name[NAME_SIZE]; /* of the snapshot, or of the drive, such as vda */
    char description[DESCRIPTION_SIZE];
};

struct op {
    uint64_t id; /* index of the entry that began it */
    enum op_kind kind;
    enum op_state state;
    char subject[NAME_SIZE]; /* VM, fence device or volume; empty for a node's */
    uint32_t from, to;
    uint32_t node;   /* node operations: which */
    uint64_t parent; /* drain or resume that it serves, or 0 */
    uint32_t phase;  /* drain: enum drain_phase; confirmation: what its devices have said, CONFIRM_…;
                        STORAGE_…; START_WAITED */
    node_set tried;  /* nodes where it failed; OP_MAKE_ROOM: the nodes of its steps; OP_DRAIN: those drained
                        with it */
    uint32_t tries;
    uint32_t flags;               /* EVF_FORCE, EVF_SAVE */
    enum migration_mode mode;     /* as asked: auto, live, quick */
    char blocked[16];             /* drain: what to do with VMs that cannot move: wait, quick, shutdown */
    char method[16];              /* migration: the method that an operator asked for; empty: the option's */
    bool recovery;                /* begun by the cluster after a loss or a crash */
    bool cancel;                  /* asked to end */
    int64_t started_ms, ended_ms; /* wall clock; ended 0 while it runs */
    char by[NAME_SIZE];
    char why[TEXT_SIZE], error[TEXT_SIZE];
    uint64_t limit;          /* bytes a second that its VM's memory may take; 0: any; level 6 */
    char network[NAME_SIZE]; /* that the memory takes, or has taken; empty: corosync's; level 6 */
    /* Level 6. */
    int64_t by_ms;             /* drain: wall clock at which the node is to be empty; 0: whenever that is */
    uint32_t ends_ms;          /* foreseen when it began: so long until its VM has left; 0: nothing was */
    uint32_t still_ms;         /* … and for so long that stands still */
    int64_t job_ms;            /* wall clock of its last job's decision */
    uint32_t stood_ms;         /* for so long its VM has stood still */
    int64_t at_ms;             /* wall clock until which it stays queued; 0: it began at once; level 7 */
    int64_t until_ms;          /* drain: wall clock at which the node is resumed; 0: never; level 8 */
    struct resources adds;     /* OP_CREATE: what counts against quotas until its commit; level 11 */
    struct disk_change change; /* level 8 */
    uint32_t hook;             /* enum op_hook; level 11, like the next */
    char hook_failure[HOOK_FAILURE_SIZE]; /* of `before`; empty: none */
    char order[16];                       /* OP_CREATE: the ID of its files on its node (common/creation.h) */
    struct creation_key creation_key;
#define X(key, job, ops, since, size) char key[size]; /* empty: no agent has reported it */
    OPERATION_RESULTS(X)
#undef X
};

static inline bool op_is_scheduled(const struct op *o)
{
    return o->state == OPS_QUEUED && o->at_ms != 0;
}

struct job {
    uint64_t id; /* index of its decision */
    enum job_kind kind;
    uint32_t node;     /* executor */
    uint64_t session;  /* the executor's session when it was decided: only that one may start it (C2) */
    uint32_t to;       /* migration target, or the node to be fenced */
    uint64_t op, loss; /* loss: of an alert, its notice */
    uint32_t flags;
    uint32_t timeout_ms;
    bool orphan; /* its executor's daemon is gone, the agent may live (fence jobs: N1) */
    char subject[NAME_SIZE];
    char network[NAME_SIZE]; /* of a live migration; empty: corosync's; level 6 */
};

/* N4: high availability pauses: nothing is fenced, recovered or started again by itself. Level 2. */
struct disarm {
    uint64_t index; /* of the command; 0: it is armed */
    uint32_t ms;    /* after so long it is armed by itself; 0: only an operator does it */
    int64_t since_ms;
    char by[NAME_SIZE];
};

/* N11: a cluster shutdown, and the cold start after it (shutdown/shutdown.h). Level 10. */
enum shutdown_phase {
    SHUTDOWN_NONE,
    SHUTDOWN_STOPPING,
    SHUTDOWN_POWER_OFF,
    SHUTDOWN_AWAITS_HOSTS,
    SHUTDOWN_STARTING,
    SHUTDOWN_PHASES
};
struct shutdown {
    uint32_t phase; /* enum shutdown_phase */
    uint64_t op;
    uint64_t since;          /* the entry that began the phase, or shortened the deadline */
    int64_t stop_ms, off_ms; /* wall clock by which the VMs are stopped, and the hosts off; 0: no deadline */
    bool save;
    bool late;             /* stop_ms has passed */
    bool waited;           /* the phase has waited long enough */
    node_set members;      /* the nodes that took part */
    node_set hosts;        /* those that have not rebooted since; only they power off */
    struct disarm earlier; /* the operator's pause, which continues afterwards */
};

/* The last term whose coordinator had itself just booted, and its first entry: what is older may have been
 * lost because the power of all was. 0: none that is known. Level 2. */
struct cold_start {
    uint64_t term, index;
};

#define OUTAGES_LEVEL 11
#define OUTAGES_MAX   32 /* a further one replaces the oldest, whose end is then not reported */

/* Failures that the alerts were told of, until their VMs run again (alert/outage.c). Level 10. */
struct announced_outage {
    uint64_t index; /* of its first notice; 0: there is none */
    int64_t since_ms;
    /* OUTAGES_LEVEL */
    uint64_t last_index; /* of its latest failure */
    int64_t last_ms;
    node_set nodes;                     /* that failed in it, and have not returned */
    char first_failure[NAME_SIZE + 16]; /* such as "node 'node1'" */
};

/* K1: which options follow the built-in values (defaults.h). Level 11. */
struct defaults {
    bool is_explicit[OPTION_IDS]; /* an operator has set it */
    int64_t due_ms;               /* wall clock from which the announced values apply; 0: none are awaited */
};

/* A12: the disk witness. Level 6. */
#define WITNESS_FILE "clusterd-witness" /* on its volume */
struct witness {
    uint64_t index;         /* of the command; 0: there is none */
    int64_t since_ms;       /* … and its time */
    char volume[NAME_SIZE]; /* empty: it is a device */
    char path[PATH_SIZE];   /* the same on all nodes */
    /* It is to go, and may have a vote yet that is needed until the others are there: who starts meanwhile
     * has to find it. */
    bool removing;
    char zone[NAME_SIZE]; /* level 10 */
};

/* L3: capacity that a plan holds for the VMs that will come to each node. It can exceed the free capacity. */
struct held_capacity {
    uint64_t mib[NODES_MAX + 1];
    uint32_t cpus[NODES_MAX + 1];
    uint32_t vms[NODES_MAX + 1];
};

/* What is spoken for on each node. */
struct usage {
    uint64_t mib[NODES_MAX + 1];
    uint64_t huge_mib[NODES_MAX + 1]; /* the part of mib that is in huge pages */
    uint32_t cpus[NODES_MAX + 1];
    uint32_t vms[NODES_MAX + 1];
    struct held_capacity held; /* not included in the above */
};

/* What its holder has reported about the floating address (core/network/address.h). Level 7. */
struct address_report {
    uint64_t term;         /* of the report; 0: there is none */
    char error[TEXT_SIZE]; /* empty: the node holds the address */
    uint32_t node;         /* that has reported; level 11, 0 before: the coordinator */
};

/* N8: the rolling update that is scheduled or running, or else the last one (rolling/rolling.h). Level 7. */
enum rolling_step {
    ROLLING_CHECK, /* between two hosts */
    ROLLING_PREPARE,
    ROLLING_DRAIN,
    ROLLING_BLOCKED, /* only with --blocked wait */
    ROLLING_RECORD,
    ROLLING_INSTALL,
    ROLLING_REBOOT,
    ROLLING_VERIFY,
    ROLLING_CANARY_IN,
    ROLLING_CANARY_OUT,
    ROLLING_SETTLE,
    /* N9: only a drill has these (rolling/drill.h). Level 8. */
    DRILL_INSPECT,
    DRILL_POWER_ON_CHECK,
    DRILL_SHUTDOWN,
    DRILL_POWER_OFF_CHECK,
    DRILL_BOOT,
    DRILL_CREATE,
    DRILL_START,
    DRILL_LIVE_OUT,
    DRILL_LIVE_IN,
    DRILL_QUICK_OUT,
    DRILL_QUICK_IN,
    DRILL_WATCH,
    DRILL_CRASH,
    DRILL_FAILOVER,
    DRILL_WRITES,
    /* The remaining steps also follow a failure or cancellation. */
    DRILL_STOP,
    DRILL_DELETE,
    DRILL_POWER_ON,
    ROLLING_STEPS
};
enum step_outcome { STEP_OPEN, STEP_DONE, STEP_NO_UPDATE, STEP_NEEDS_REBOOT, STEP_FAILED, STEP_OUTCOMES };
enum rolling_reboot { REBOOT_AUTO, REBOOT_ALWAYS, REBOOT_NEVER, REBOOT_MODES };
/* N9: what the drill has seen of the current host's power devices. */
enum power_test { POWER_UNTESTED, POWER_ALL_ON, POWER_SHUT_DOWN, POWER_FOLLOWS, POWER_TESTS };
struct drill {
    bool on;                /* the operation is a drill */
    char volume[NAME_SIZE]; /* of the canary's disk */
    /* Of the current host. */
    uint32_t power;             /* enum power_test */
    uint32_t answers;           /* in the current round of status queries */
    uint32_t pauses;            /* that have ended in this step */
    bool pausing;               /* before the next query or power-on attempt */
    bool was_off;               /* its own devices have reported OFF, so they can power it on */
    bool kvm;                   /* the canary's type of domain */
    bool has_disk;              /* the canary's disk might exist */
    int64_t began_ms, event_ms; /* wall clock: of the first step; of the crash, the loss or the fencing */
    struct drill_times times;
    char failure[TEXT_SIZE]; /* why the drill ends after its cleanup */
};
struct rolling {
    uint64_t op; /* 0: there was none */
    /* Its settings. */
    node_set hosts;
    char program[PATH_SIZE]; /* empty: apt */
    char blocked[16];        /* as for a drain; empty: a VM that cannot leave ends the update */
    uint32_t reboot;         /* enum rolling_reboot */
    uint32_t settle_ms, boot_ms;
    uint64_t list;    /* identifies the list of packages that each host has stored for it */
    int64_t until_ms; /* wall clock at which the maintenance window ends; 0: there is none */
    uint32_t planned_ms, planned_moves, planned_still_ms;
    bool ignores_storage; /* N10: --ignore-storage; level 9 */
    /* Its current step. */
    uint32_t node, peer; /* the host, and the node that the canary VM comes from */
    uint32_t step;       /* enum rolling_step */
    uint64_t step_index; /* the entry that began it */
    uint32_t jobs;       /* that were decided for it */
    uint32_t outcome;    /* enum step_outcome, of its job or drain */
    uint64_t timer;      /* the entry since which it waits */
    bool expired, paused;
    int64_t install_ms;    /* wall clock when ROLLING_INSTALL began */
    uint64_t session;      /* of the host's daemon when ROLLING_SETTLE began */
    char abort[TEXT_SIZE]; /* why it must end as soon as no job runs */
    char error[TEXT_SIZE]; /* of the step; afterwards, of the update */
    /* Its results. */
    node_set done, skipped, rebooted;
    int64_t began_ms, failed_ms; /* wall clock; failed_ms is 0 unless a failure is to be shown */
    uint32_t moves, still_ms;    /* migrations, and the longest downtime … */
    char still_vm[NAME_SIZE];    /* … with its VM */
    struct drill drill;          /* level 8 */
};

/* Derived lists of the few VMs that frequent steps need, so that these do not scan all VMs. */
enum vm_subset {
    VMS_TIMED,    /* may have a timer: a retry, a storage migration, a start that follows others, or a turn */
    VMS_TARGETS,  /* remember targets of a storage migration (D12) */
    VMS_ASKED,    /* their replica site may have taken them over (H2) */
    VMS_UNSEALED, /* have stopped, and the final state of their images is not recorded (D10) */
    VMS_SHARING,  /* have a <shareable/> disk, now or after an edit (S8) */
    VMS_RELEASED, /* last ran with a disk that their definition no longer has (D16) */
    VM_SUBSETS
};

/* See vm/start_queue.h. */
#define START_RANKS (2 * (PRIO_HIGH + 1))
struct start_queue {
    struct queued_start {
        struct vm *vm;
        const struct volume *volume; /* whose start limit the VM last waited for, or NULL */
        uint64_t ticket;             /* the entry is obsolete unless the VM still has this ticket */
        uint32_t node;
    } * start; /* owned */
    unsigned n, cap;
};

struct vm_list {
    struct vm **vm; /* owned array, sorted by name */
    unsigned n;
};

struct state {
    unsigned level;       /* the feature level (A13): only what all members can is proposed */
    uint64_t term, index; /* of the last applied entry */
    int64_t time_ms;      /* its wall clock */
    int64_t opened_ms;    /* that of the term's first entry; 0: not known. Level 6 */
    uint32_t coordinator; /* node that opened the term */
    bool startup; /* the coordinator itself has just booted: absent nodes get time to come (DL_STARTUP) */
    struct cold_start cold;
    uint64_t listed; /* A9: the entry since which every corosync.conf names one node more */
    node_set former; /* ids that removed nodes had: corosync may know their addresses yet */
    /* Of them, those that every corosync.conf goes on naming, since that of a node that is away does (A9). */
    node_set lingering;
    struct disarm disarm;
    struct shutdown shutdown;
    struct options opt;
    struct defaults defaults;
    struct address_report address;
    struct rolling rolling;
    struct node node[NODES_MAX + 1]; /* by id; [0] unused */
    struct vm **vm;                  /* sorted by name */
    struct vm **by_uuid;             /* the same, sorted by uuid */
    unsigned vms, vms_cap;
    struct volume **volume;
    unsigned volumes;
    struct fence_device **fence;
    unsigned fences;
    struct op *op;       /* by id, running and the last OPS_KEPT ended ones */
    struct op *op_store; /* owned: what s->op points into */
    unsigned ops, ops_cap;
    struct job *job; /* in flight, by id */
    unsigned jobs, jobs_cap;
    struct rule **rule; /* by id */
    unsigned rules;
    struct witness witness;
    struct alert **alert; /* level 5 */
    unsigned alerts;
    struct notice **notice; /* by index: those that an alert has yet to tell */
    unsigned notices;
    struct announced_outage outage[OUTAGES_MAX]; /* the oldest first */
    struct site **site;                          /* level 6 */
    unsigned sites;
    struct processor *processor; /* owned; processor.h; level 6 */
    unsigned processors;
    char revoked[16384]; /* serial numbers of certificates that all hosts refuse (certificate.h); level 6 */
    struct network **network; /* level 6 */
    unsigned networks;
    struct role **role; /* role.h; level 8 */
    unsigned roles;
    struct token **token; /* token.h; level 11 */
    unsigned tokens;
    struct vlan **vlan; /* network/vlan.h; level 9 */
    unsigned vlans;
    struct removed_vm removed[REMOVED_KEPT]; /* the oldest first; level 7 */
    unsigned removeds;
    struct former_backups former_backups[FORMER_BACKUPS_KEPT]; /* the latest addition first */
    unsigned former_backup_count;
    /* Derived; neither written nor part of the digest. */
    bool shows_all; /* a plan: nothing waits for its turn */
    struct usage used;
    char cpu_model[NAME_SIZE]; /* the newest that all nodes have; empty: none, or not known */
    struct vm **touched;       /* VMs that the last applied entry may have changed … */
    unsigned touches, touched_cap;
    bool touched_all;     /* … or all of them, and the nodes */
    bool touched_cluster; /* it may have changed what any VM waits for, but only the listed VMs */
    uint64_t all_touched; /* the last entry that did either, or the one that the state was read at */
    struct vm **look;     /* by name: VMs that core_decide has to look at … */
    unsigned looks;
    bool look_all;             /* … or all of them, and the nodes */
    bool look_nodes;           /* the nodes and volumes once more */
    uint64_t looked_term;      /* of the last look; another term looks at all … */
    unsigned char looked[216]; /* … and so does another struct world */
    uint64_t room;             /* grows when something was given back that a VM may wait for */
    struct start_queue start_queue[START_RANKS]; /* invalid while look_all is set */
    uint64_t start_tickets;
    struct vm_list subset[VM_SUBSETS];
    struct vm_list on[NODES_MAX + 1];
    bool lists_invalid; /* those two: a VM was removed, or memory ran out */
    unsigned node_ops;  /* operations that are in progress and are no VM's */
    unsigned scheduled; /* operations that wait for their time */
    unsigned ended;     /* operations that have ended */
    struct tally tally;
};

struct state *state_new(void);
void state_free(struct state *s);

struct node *state_node(const struct state *s, uint32_t id); /* NULL when the slot is free */
/* Whose migrations show how long others from there take: its own, or, before it had any, another node's. */
const struct node *state_measured(const struct state *s, uint32_t id);
struct node *state_node_by_name(const struct state *s, const char *name);
/* It was added, and has not come yet. */
bool node_is_awaited(const struct node *n);
/* A9: the first whose corosync.conf may lack the node that is being added: that waits for it; NULL: none. */
const struct node *state_unlisted(const struct state *s);
/* A9: the first that is away, so that its corosync.conf may be an old one when it comes back; NULL: none. */
const struct node *state_absent(const struct state *s);
/* N1: it has come back and said what it runs, and a fence agent of the node returned may still act against
 * it: until that has ended it stays joining. NULL: nothing of the kind. */
const struct node *node_barred_by(const struct state *s, const struct node *n);
/* It has said what it runs since the last cold start (below level 2: in this term). */
bool node_has_come(const struct state *s, const struct node *n);
/* It was there before the cold start, and has time to come (below level 2: false). */
bool node_may_come(const struct state *s, const struct node *n);
/* It is being removed: it gets nothing to do any more. */
bool node_is_leaving(const struct state *s, const struct node *n);
/* The other online nodes with this node's host UUID. libvirt refuses to migrate VMs between such hosts. */
node_set state_nodes_with_same_host_uuid(const struct state *s, uint32_t node);
node_set state_leaving(const struct state *s); /* the nodes that are being removed */
struct vm *state_vm(const struct state *s, const char *name);
/* Returns the VM's index in s->vm, or s->vms if it does not exist. */
unsigned state_vm_position(const struct state *s, const char *name);
/* Its guest hangs by the word of the node that runs it, and nothing was done with it since; and its owner
 * wants it to be reset then. */
bool guest_hangs(const struct vm *vm);
bool guest_is_reset(const struct vm *vm);
const char *guest_reset_reason(const struct vm *vm); /* regardless of restart_limit; or NULL */
const char *guest_key(const struct vm *vm);          /* "answers", "hangs", or "" */
struct vm *state_vm_by_uuid(const struct state *s, const char *uuid);
struct volume *state_volume(const struct state *s, const char *name);
/* How many fence devices reach the node. */
unsigned state_fences_of(const struct state *s, uint32_t node);
/* S3, N3: by what its fence devices have said (CONFIRM_…) this confirmation does not show that the node is
 * off: nobody's word stands for them, or one says on and no level says off. */
bool op_is_refuted(const struct op *o);
struct fence_device *state_fence(const struct state *s, const char *name);
/* The devices of one level switch a node off together (S3): the first ("") or the next by name; NULL: none.
 */
const struct fence_device *state_fence_next(const struct state *s, uint32_t node, uint32_t level,
                                            const char *after);
struct alert *state_alert(const struct state *s, const char *name);
struct site *state_site(const struct state *s, const char *name);
struct network *state_network(const struct state *s, const char *name);
struct op *state_op(const struct state *s, uint64_t id);
struct job *state_job(const struct state *s, uint64_t id);
struct rule *state_rule(const struct state *s, uint64_t id);
/* C5: the image locks of all its disks' volumes were seen to hold between these two nodes, both ways. */
bool vm_locks_proven(const struct state *s, const struct vm *vm, uint32_t x, uint32_t y);
/* C5: a try of its image locks is in flight somewhere; the next round of the proof waits for it. */
bool volume_is_tried(const struct state *s, const struct volume *v);
/* A list of disks, of a VM or of its next definition, has that path. */
bool disks_have(char (*disk)[PATH_SIZE], unsigned disks, const char *path);
/* ---- what a VM takes from its host (placement/host.c) ---- */
bool vm_takes_of_host(const struct vm *vm);
/* D1: the nodes that have it, and the same; all bits are set when it takes nothing. */
node_set vm_hosts(const struct vm *vm);
/* Whether it is missing on that node, or another one; why names it then. */
bool vm_host_lacks(const struct state *s, const struct vm *vm, uint32_t node, char why[TEXT_SIZE]);
/* Those that have not said yet which disk one of it that is no file is there. */
node_set vm_hosts_silent(const struct state *s, const struct vm *vm);
/* Whether not every node has it: *to gets those that do, and why (may be NULL) what it is. */
bool vm_is_tied(const struct state *s, const struct vm *vm, node_set *to, char why[TEXT_SIZE]);
/* Whether an EV_VM_HOST says something new. */
bool vm_host_differs(const struct state *s, const struct vm *vm, const struct event *e);

/* The disk that keeps it off this node: it lies on no shared volume, so at most another node has it; NULL:
 * none. */
const char *vm_missing_disk(const struct state *s, const struct vm *vm, uint32_t node);
/* Whether such a file holds UEFI variables or TPM state, which move to the volume when the VM stops (D4). */
bool path_is_firmware_state(const char *path);
/* What a message calls such a file: "disk", or the kind of firmware state. */
const char *path_kind(const char *path);
/* The shared volume that a disk lies on; NULL: on none. */
const struct volume *vm_volume(const struct state *s, const char *disk);
/* Neither block devices nor a server's disks: files can be made there. */
bool volume_has_files(const struct volume *v);
/* What it has, for people. */
const char *volume_has(const struct volume *v);
/* D5: a single node mounts it at a time. */
bool volume_is_exclusive(const struct volume *v);
/* The first disk of the VM that is no file: a block device of a volume, or at its server; NULL: none is. */
const char *vm_device(const struct state *s, const struct vm *vm);
/* Where what belongs to the VM beside its disks is kept: with the first of them that is a file; else on the
 * first volume that has files. NULL: nowhere. */
const struct volume *vm_home_volume(const struct state *s, const struct vm *vm);
/* With less free than this a volume of that size is nearly full: its VMs pause when nothing is left. */
uint64_t volume_low_bytes(uint64_t size);
/* S6: its next definition becomes the VM's one day. One that was made before a disk has moved does not, for
 * it names the old disk. */
bool vm_next_counts(const struct vm *vm);
/* Whether the VM gets this disk only at its next cold start. */
bool vm_disk_is_only_pending(const struct vm *vm, const char *path);
/* Its memory can be saved, on vm_home_volume(). */
bool vm_savable(const struct state *s, const struct vm *vm);
/* It can be saved to go on elsewhere at once. C1: not where some node has not said yet whether it runs there:
 * nothing could restore it before that. */
bool vm_moves_saved(const struct state *s, const struct vm *vm);
bool vm_has_generation_id(const struct vm *vm);
/* Whether a drain chooses quick migration for the VM if it has migration=auto. */
bool vm_prefers_quick_migration(const struct state *s, const struct vm *vm);
/* Whether the job never pauses its VM, so that its result can report that an operator has suspended the VM.
 */
bool job_reports_suspension(const struct state *s, enum job_kind kind);
/* C4: what it writes may be in its host's page cache: that was found when it runs, or its owner has accepted
 * it. The target of a live migration would read older disks. */
bool vm_uses_page_cache(const struct vm *vm);
/* Why it must not move live, for people; NULL: it may. */
const char *vm_stuck_live(const struct vm *vm);
/* C6: it goes on from its saved state. It did not crash: the cluster saved it, to move it, or an operator
 * did. */
bool vm_is_saved(const struct vm *vm);
/* S7: the VM stays off until an operator discards its saved state, or tries it again. */
static inline bool vm_saved_state_is_refused(const struct vm *vm)
{
    return vm->saved.refusal[0] != '\0' && vm_is_saved(vm);
}
struct claim *vm_claim(const struct vm *vm, uint32_t node); /* NULL: no claim there */
node_set vm_claim_set(const struct vm *vm);
/* C1: some VM may exist there. */
bool node_holds_vms(const struct state *s, uint32_t node);
/* D5: a volume that one node mounts at a time may be mounted there. */
bool node_holds_mounts(const struct state *s, uint32_t node);
/* Its operation, when that is a move that has not begun: no reason for a guest to shut down. 0: it is none.
 */
uint64_t vm_move_waits(const struct state *s, const struct vm *vm);
/* It stands paused on one node where it was never seen to run, and not because a move that is under way has
 * put it there so. */
bool vm_is_found_paused(const struct state *s, const struct vm *vm);
/* W5: it stands paused on its one node, which has paused it itself. */
bool vm_is_halted(const struct vm *vm);

/* A snapshot: encode appends, decode builds a new state (owned by the caller) or sets err (RC_CORRUPT). */
void state_encode(const struct state *s, struct buf *b);
struct state *state_decode(const void *data, size_t len, struct err *err);
/* The digest covers every field (S5, A14). Zeros: out of memory. */
struct hash state_digest(const struct state *s);

/* A13: true in a new cluster and in one of an old release, until the level has risen. Meanwhile, clusterd
 * joins and keeps its lease, but decides nothing else, runs no job and accepts no command. */
static inline bool state_awaits_upgrade(const struct state *s)
{
    return s->level < OLDEST_LEVEL;
}

/* A state as it follows "is" in a message, where "fencing" and "unknown" would mislead. Static storage. */
const char *node_state_text(const struct state *s, const struct node *n);
const char *vm_state_text(const struct state *s, const struct vm *vm);

/* What people and programs see. `node` states add "fencing"; VM states are derived. All static storage. */
const char *node_state_key(const struct state *s, const struct node *n);
const char *node_mode_key(enum node_mode m);
const char *vm_state_key(const struct state *s, const struct vm *vm);
const char *vm_wanted_key(enum vm_wanted w);
const char *priority_key(enum priority p);
const char *op_state_key(enum op_state st);
const char *rule_kind_key(enum rule_kind k);
/* May this node run a fence agent against that one? What it runs itself does not matter to a fence, so its
 * inventory is not waited for; one that still joins may begin only when it has spoken (N1). */
bool node_may_fence(const struct state *s, uint32_t node, uint32_t target);
/* The node that the VM runs on or moves from; 0 when none. */
uint32_t vm_where(const struct state *s, const struct vm *vm);
/* What VMs may use of a node, its reserve taken off; of CPUs in vCPUs, UINT32_MAX when they are not counted.
 * What is spoken for: VMs with a claim there or on their way there, memory with their overhead. */
uint64_t node_memory_mib(const struct state *s, const struct node *n);
/* The node's huge pages that stay idle if its VMs use huge_mib of them. Other VMs cannot use that memory. */
uint64_t node_idle_huge_mib(const struct node *n, uint64_t huge_mib);
/* The VM's memory if its definition asks for huge pages, even for only a part of it; otherwise 0. */
uint64_t vm_huge_mib(const struct vm *vm);
uint32_t node_vcpus(const struct state *s, const struct node *n);
uint64_t node_memory_used_mib(const struct state *s, uint32_t node);
uint32_t node_vcpus_used(const struct state *s, uint32_t node);
/* Whether an entry after this one may have changed every VM, or one of them removed; else this VM. */
bool state_all_touched_since(const struct state *s, uint64_t index);
bool vm_is_touched_since(const struct vm *vm, uint64_t index);

#endif
