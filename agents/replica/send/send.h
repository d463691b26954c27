/*
 * send.h - the requests that the primary site sends to the replica site.
 *
 * The first request opens the connection, and a later one reopens it after a failure. Each request is
 * independent and safe to repeat. The wait for a reply is extended while the replica site keeps sending
 * "busy" messages.
 */
#ifndef CLUSTERD_REPLICA_SEND_H
#define CLUSTERD_REPLICA_SEND_H

#include "common/rc.h"
#include "replica/delta/delta.h"
#include "replica/protocol/failover_request.h"
#include "replica/store/store.h"
#include "replica/protocol/wire.h"
#include "replica/protocol/work.h"

struct sender;
struct replica_state;

/* Where a cycle stores its recovery points: at another site, or in a backup directory. The functions have the
 * contracts of send_replica_state_request(), send_delta() and send_block_checksums_request(). */
struct sender_target {
    int (*get_state)(struct sender *s, struct replica_state *out, struct err *e);
    int (*store_delta)(struct sender *s, int fd, const struct delta_head *head,
                       void (*progress)(void *ctx, uint64_t bytes), void *ctx, struct err *e);
    int (*get_checksums)(struct sender *s, const char *disk, uint64_t first, size_t n, struct block_sum *out,
                         struct err *e);
};

struct sender {
    const struct sender_target *target;
    const struct work *work; /* borrowed, like the pointers below */
    const struct work_site *site;
    const struct work_vm *vm;
    const char *pki;
    const char *definition;    /* the VM's definition if it is stopped (source.h), or NULL if it runs */
    bool backup;               /* the target is a backup directory, not a site */
    bool is_scheduled;         /* no operator has requested this backup */
    const char *secret;        /* asks the site whether it could decrypt with this libvirt secret; or NULL */
    bool is_template;          /* its disks must not be opened for writing (D10) */
    bool precopy;              /* the VM's memory is being saved and sent while it runs (move/precopy.h) */
    struct wire *wire;         /* NULL if not connected */
    bool paired;               /* the other site has accepted our pairing secret, which is no longer needed */
    bool taken_over;           /* the other site has reported that it has taken the VM over (H2) */
    int64_t pending;           /* bytes of unsent disk changes to report to the other site; -1 if unknown */
    void (*alive)(void);       /* called on progress, so that the task is not killed as hung; optional */
    const volatile bool *stop; /* another process sets it to interrupt a transfer; optional */
    /* Used only if `definition` is set. Returns true if the VM has not been started since the cycle began.
     * May be NULL. */
    bool (*stayed_off)(const struct sender *s);
    bool compares_all; /* a backup is comparing all blocks with the VM; set by the cycle */
    /* Called during a backup's large copy, while no capture is open. An error stops the copy. May be NULL. */
    int (*between_batches)(struct sender *s, struct err *e);
    /* Called before and after the instant at which a backup captures a running VM. An error stops the backup.
     * after_capture() gets no `e` if the capture has failed. Both may be NULL. */
    int (*before_capture)(struct sender *s, struct err *e);
    int (*after_capture)(struct sender *s, struct err *e);
    const struct daemon *daemon; /* for calls to clusterd; NULL in a backup */
};

struct replica_state { /* `there`: the replica exists; for the other fields see struct store */
    bool there, taken_over;
    bool must_compare; /* all blocks, because the newest point of this backup has no checksums */
    uint64_t disk_size[DELTA_DISKS_MAX]; /* at the newest point of a backup */
    bool has_keys;                       /* false if the site cannot hold encrypted disks yet */
    struct disk_keys keys;
    char cannot_decrypt[300]; /* why the site could not use the sender's `secret`, or "" */
    uint64_t newest, coming;
    uint32_t parts;
    char known_as[NAME_SIZE]; /* the name that the site shows for the replica; empty if unknown */
    int64_t proven_ms;        /* time of the last successful boot test; 0 for never */
    char unproven[512];       /* why the last boot test failed; "" if it passed */
};

/* Initializes the sender without connecting. */
void send_init_sender(struct sender *s, const struct work *work, const struct work_vm *vm,
                      const char *pki_dir);
void send_close_connection(struct sender *s);

/* Returns RC_BUSY if *s->stop is set, else RC_OK. `s` may be NULL. */
static inline int send_check_not_stopped(const struct sender *s, struct err *e)
{
    return s != NULL && s->stop != NULL && *s->stop
               ? err_set(e, RC_BUSY, "the transfer was interrupted, because replication was paused")
               : RC_OK;
}

/* The primary site's report on a failover request (H1). */
struct failover_report {
    uint64_t wish;
    bool whole;       /* all writes are sent, and this site will not start the VM again */
    bool refused;     /* the VM stays at this site */
    bool ran;         /* the VM was running before the request */
    bool memory;      /* the VM's memory has been sent too */
    int64_t still_ms; /* how long the VM has been paused */
    const char *text; /* for the operator: the progress, or the reason for refusing */
};
enum failover_outcome { OUTCOME_OPEN, OUTCOME_TAKEN_OVER, OUTCOME_CANCELLED };

/*
 * Gets the replica's state. Like all requests below, returns one of:
 * - RC_OK;
 * - RC_UNREACHABLE or RC_TIMED_OUT: the connection failed, so retry later;
 * - RC_DENIED: the other site does not accept this cluster;
 * - RC_REFUSED: the other site rejected the request, and e has the reason.
 */
int send_replica_state_request(struct sender *s, struct replica_state *out, struct err *e);
/* Polls for failover requests. The other site replies immediately if there are any, and otherwise after a
 * delay. `no_quorum` reports that this node is running, but cannot handle them (K4). */
int send_failover_poll(struct sender *s, bool no_quorum, struct failover_request out[FAILOVER_REQUESTS_MAX],
                       unsigned *n, struct err *e);
/* Reports on a failover request, and gets its state in *outcome. It is safe to call this repeatedly. */
int send_failover_report(struct sender *s, const struct failover_report *g, enum failover_outcome *outcome,
                         struct err *e);
/* Opens the connection if necessary, without sending a request. The first connection to a site also pairs
 * with it. */
int send_ensure_connected(struct sender *s, struct err *e);
/*
 * Sends the delta in `fd`, and returns once the other site has stored it durably. Resumes an interrupted
 * transfer. `progress` (may be NULL) is called periodically with the bytes sent so far.
 */
int send_delta(struct sender *s, int fd, const struct delta_head *head,
               void (*progress)(void *ctx, uint64_t bytes), void *ctx, struct err *e);
/* Like send_delta(), but sends the VM's saved memory for the failover request with the number
 * `failover_request_number`. `checksum_hex` is the memory's checksum (agents/disk/state.h). */
int send_memory(struct sender *s, int fd, uint64_t failover_request_number, const char *checksum_hex,
                struct err *e);
/* Sends the VM's memory file up to offset `bytes_saved_so_far`, while the save is still writing it. */
int send_memory_part(struct sender *s, int fd, uint64_t failover_request_number, uint64_t bytes_saved_so_far,
                     struct err *e);
/*
 * Asks the replica site to run its failover command for the VM (H1, switchover.h). `network_map` maps this
 * site's network names to that site's, as "OLD=NEW,…", or is "". With `dry_run`, the site only checks the
 * migration. With `use_precopy`, the memory is sent while the VM runs. say() receives the command's output.
 * Returns RC_OK once the VM runs at that site. Closing the connection cancels the migration.
 */
int send_migration_request(struct sender *s, const char *network_map, bool dry_run, bool use_precopy,
                           void (*say)(const char *text), struct err *e);
/* Gets from the other site the checksums of `n` blocks of the replica's disk, starting at block `first`
 * (store_compute_block_checksums()). A large `n` is split into several requests. */
int send_block_checksums_request(struct sender *s, const char *disk, uint64_t first, size_t n,
                                 struct block_sum *out, struct err *e);

#endif
