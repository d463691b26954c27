/*
 * ports.h - what the shell needs of the world, as tables of functions.
 *
 * The daemon fills them with adapters (corosync, SQLite, agents, …), the simulator with its own world; the
 * shell, the journal and the core are the same in both. All calls come from one thread and return soon;
 * what takes time answers later through a shell_* function (shell.h).
 */
#ifndef CLUSTERD_PORTS_PORTS_H
#define CLUSTERD_PORTS_PORTS_H

#include "common/err.h"
#include "core/event.h"
#include "journal/journal.h"
#include "ports/address.h"

/* The cpg group: ordered multicast, our own messages come back to us too. */
struct message_port {
    void *ctx;
    /* Multicasts len bytes (at most 64 KiB), in order. RC_BUSY: flow control, try again later. */
    int (*send)(void *ctx, const void *data, size_t len);
    /* For how many ms nobody hears anybody when a host has died: until there is a ring without it. */
    uint32_t (*ring_ms)(void *ctx);
};

/* How the `why` of a command's row begins. "USER@NODE" follows. */
#define HISTORY_REQUESTED_BY "requested by "

/* Two kinds of rows describe no single journal entry. A gap stands for entries that this node has no rows of.
 * A VM change follows the row of its entry, and is read only with `recoveries`. */
#define HISTORY_KIND_GAP       "missing"
#define HISTORY_KIND_VM_CHANGE "vm-change"

struct history_range {
    uint64_t first, last;      /* journal entries; history_add() finds `first` if it is 0 */
    int64_t from_ms, until_ms; /* 0: unknown */
    char cause[16];            /* "snapshot", "not-written", "pruned" or "begins-later" */
};

/* One row of the audit trail. */
struct history_row {
    int64_t time_ms;
    uint64_t term, index, op;
    char kind[32];
    char node[NAME_SIZE], vm[NAME_SIZE];
    char text[512], why[TEXT_SIZE];
    char fields[TEXT_SIZE + 256]; /* see shell/consensus/trail_fields.h */
    struct history_range gap;     /* `last` is 0 unless this is a gap */
};
/* Rows are read by their position in this node's trail, because a forced quorum reuses journal indexes. The
 * gaps between the positions that a read has searched are always delivered, and do not count for `limit`. */
struct history_filter {
    uint64_t from_position;   /* not 0: read forward, beginning with this row */
    uint64_t before_position; /* 0: any */
    int64_t since_ms;         /* 0: any */
    const char *vm, *node;    /* NULL: any */
    const char *search;       /* NULL: any; those that have it in a text or a name, in any case */
    bool recoveries;          /* those that tell how losses went; vm, node and search must be NULL then */
    unsigned limit; /* the newest `limit` rows of those (the oldest with from_position), oldest first */
    uint64_t *more; /* may be NULL; gets the position for the next read; 0: there are no older rows */
    /* If not NULL, history_read() may return STORE_LATER. It then delivers the rows later, and finally calls
     * this with its result. The filter must stay valid until then. */
    void (*done)(void *cb_ctx, int rc);
};

/*
 * persist(), snapshot(), set_aside() and load() either return their result, or return STORE_LATER and pass it
 * to shell_store_done(): never from inside a call, and as late as the disk will have it.
 *
 * A store that returns STORE_LATER copies its input first, including the entries, and does not use the output
 * arguments. It carries out and answers all calls in their order. One persist() and one snapshot() can be
 * unanswered at the same time; set_aside() and load() are always alone. After a failed fsync, it fails the
 * other unanswered call without writing (A4). snapshot_read() always returns its result, and sees a new
 * snapshot at the latest when that is answered.
 */
#define STORE_LATER 1

struct availability_note; /* ports/availability.h */
struct availability_query;

struct store_result {
    int rc;
    bool fsync_failed;
    struct err err;
    struct journal_load load; /* of load(); whoever filled it ends it with journal_load_fini() */
};

struct store_port {
    void *ctx;
    /* One transaction, then the mark in its own file; on the disk if the result is 0 (A4, A6). The entries
     * first..last are read from j (journal_entry_at). RC_IO: nothing of it may be relied upon; *fsync_failed
     * says that the store must be set aside (A4, A10). */
    int (*persist)(void *ctx, const struct journal *j, const struct journal_persist *p, bool *fsync_failed,
                   struct err *err);
    /* Stores a snapshot (JOURNAL_TAKE_SNAPSHOT: s->size bytes of blob, digest set) in place of the one
     * before; on the disk if the result is 0. Errors as for persist. */
    int (*snapshot)(void *ctx, const struct journal_snapshot *s, const uint8_t *blob, bool *fsync_failed,
                    struct err *err);
    /* Copies len bytes at offset of the stored snapshot at `index`. RC_NOT_FOUND: that snapshot is not there;
     * RC_CORRUPT: it is not what was stored: take a new one. */
    int (*snapshot_read)(void *ctx, uint64_t index, uint64_t offset, void *out, size_t len);
    /* Closes, opens again and reads everything back, at the start and after a failed write (A4). A store that
     * cannot be read is set aside and *out is that of a new one (A10); RC_IO: the disk does not let us, try
     * again later; RC_REFUSED (a newer format): the daemon cannot go on. End *out with journal_load_fini().
     */
    int (*load)(void *ctx, struct journal_load *out, struct err *err);
    /* Sets the present store and its mark aside (renames them, never deletes them; A10). load() follows.
     * Errors as for load(). */
    int (*set_aside)(void *ctx, const char *why, struct err *err);
    /* Adds a row; it becomes durable with some later persist or within a second. One entry of the journal is
     * one row: a row whose (term, index) is there already (a replay after a restart) is ignored. */
    int (*history_add)(void *ctx, const struct history_row *row);
    /* Drops some of what is too old or too much. True: there is more, call again soon. */
    bool (*history_trim)(void *ctx, uint32_t max_days, uint32_t max_mib, int64_t now_ms);
    int (*history_read)(void *ctx, const struct history_filter *f,
                        void (*cb)(void *cb_ctx, const struct history_row *row), void *cb_ctx);
    /* Why the trail cannot be written at present; NULL: it can. Valid until the next call. */
    const char *(*history_error)(void *ctx);
    /* Adds the notes of whole entries, which become durable like rows. An error may be that of an earlier
     * call; a baseline must follow it. Both are NULL in a store without an availability record. */
    int (*availability_add)(void *ctx, const struct availability_note *notes, size_t count);
    void (*availability_read)(void *ctx, const struct availability_query *query);
};

/* A program to run: an OCF agent's action or a fence agent's. */
struct run_spec {
    uint64_t id;            /* unique in this process; the answer names it */
    bool fence;             /* a fence agent: parameters go to its standard input */
    const char *agent;      /* "VirtualMachine", "SharedVolume", or "fence_ipmilan" */
    const char *action;     /* "start", "migrate_to", …, "off", "status" */
    bool urgent;            /* it waits for no others' starts, as a fence agent does not */
    bool is_probe;          /* an action of VirtualMachine that changes no VM; its resident copy runs it */
    bool goes_on;           /* with what a program before it has begun: ahead of all that wait */
    bool bars_node;         /* N1, D20: a program that counts for fence_orphans() */
    const char *serial;     /* programs with the same word run one after the other; NULL: at once */
    uint32_t timeout_ms;    /* then it is killed, and the result says so */
    const struct kv *param; /* borrowed during the call */
    unsigned params;
    const char *xml_uuid,
        *xml,               /* when not NULL: written to a file first, whose path becomes OCF_RESKEY_config */
        *next_xml,          /* the same, and OCF_RESKEY_next */
        *paths;             /* paths, one a line; the same, and OCF_RESKEY_paths */
    const char *images;     /* common/image_list.h; the same, and OCF_RESKEY_images */
    const char *disk_users; /* D12; the same, and OCF_RESKEY_disk_users */
    bool is_told; /* tell() may follow: the file OCF_RESKEY_told has what was said last, none before */
    const char
        *request; /* not NULL: it is the program `host`, which reads this; its output is kept as it is */
    bool reports_progress; /* with `request`: its output is read in lines instead, like an agent's */
    const char *program; /* not NULL: an alert's program, whose environment has the parameters; "": a mail */
};
struct run_result {
    bool started; /* false: the program could not even be started (reason says why) */
    bool timed_out;
    int code;               /* its exit code */
    char reason[TEXT_SIZE]; /* the last ocf-exit-reason, or what else is known; word for word */
    const char *output;     /* its standard output, cut at 288 KiB, valid during the call */
};
/* What has changed in libvirt's status file of one VM. If no flag is set, it is the VM's state or job. */
struct vm_change {
    const char *name;
    bool is_gone;    /* the file was removed */
    bool definition; /* the domain XML or the block jobs */
    bool disks;      /* the VM may have left a disk image (D19) */
};
struct runner_port {
    void *ctx;
    /* Starts it, or queues it when too many run; answers by shell_run_done, always later, never from inside.
     */
    int (*run)(void *ctx, const struct run_spec *spec);
    void (*cancel)(void *ctx, uint64_t id); /* kills it; its result still comes */
    /* Agents of an earlier daemon on this host that still live (they hold the lock that we hand down, C3). */
    bool (*fence_orphans)(void *ctx);
    /* A fence may be near: so many of this fence agent are started and wait for what run() gives them, for a
     * while. They do nothing before (C2). NULL: none is needed. */
    void (*prepare)(void *ctx, const char *agent, unsigned count);
    /* Something that an agent has to know while it runs. NULL: nobody listens. */
    void (*tell)(void *ctx, uint64_t id, const char *text);
};

struct clock_port {
    void *ctx;
    uint64_t (*now_ms)(void *ctx); /* CLOCK_BOOTTIME: deadlines */
    int64_t (*wall_ms)(void *ctx); /* for people */
    uint64_t (*random)(void *ctx);
    unsigned (*minute)(void *ctx); /* of the day where this host is; NULL: by wall_ms, in Greenwich */
};

/* Answers to clients; also the daemon's log, so that the shell itself prints nothing. */
enum log_level { LOG_L_ERROR, LOG_L_WARNING, LOG_L_NOTICE, LOG_L_INFO, LOG_L_DEBUG };
struct client_port {
    void *ctx;
    /* The answer to a command (shell_command): its result, and the operation that it began (0: none). */
    void (*answer)(void *ctx, uint64_t request, int rc, const struct err *err, uint64_t op);
    void (*log)(void *ctx, enum log_level level, const char *text);
    /* The answer to shell_ask(), as the node's program has given it. */
    void (*told)(void *ctx, uint64_t request, const char *text);
};

/* corosync's own list of the nodes, which is kept in step with the journal's members (A9). */
struct member_node {
    uint32_t id;
    const char *name, *address; /* empty: not known here, whoever lists it already keeps what it has */
};
struct member_port {
    void *ctx; /* NULL: there is nothing to be kept in step */
    /*
     * These are the members now, and corosync counts the witness as well, or does not (A12): it writes
     * corosync.conf, and returns whether it could. all: every node has written them, so that corosync may be
     * told to read them; lead: this node is the coordinator, which tells it first.
     */
    bool (*members)(void *ctx, const struct member_node *node, unsigned nodes, bool witness, bool all,
                    bool lead);
    /* An operator has removed this node: its corosync is to stop, and not to start again with its old list.
     */
    void (*leave)(void *ctx);
    /* A9: corosync is to expect so many votes, those of the log's set, not one for each node of its list. */
    void (*expect)(void *ctx, unsigned votes);
    /* A12: there is a witness, and its vote is this node's as far as is known. Said again and again: corosync
     * takes the vote away from a node that falls silent. May be NULL. */
    void (*witness)(void *ctx, bool there, bool vote);
};

/*
 * The disk of the witness (A12), read and written past every cache. One call is under way at a time. Each
 * that returns 0 is answered by shell_witness_opened() or shell_witness_done(): later, never from inside, as
 * late as the disk will have it, and not at all after a close().
 */
#define WITNESS_PIECE (1024u * 1024) /* at most so much at once */
struct witness_port {
    void *ctx; /* NULL: there are no witnesses */
    /* A device; or a file in the folder of a volume, which is made if it is not there. */
    int (*open)(void *ctx, const char *path, bool device, struct err *err);
    /* Offsets and lengths are multiples of 4096. */
    int (*read)(void *ctx, uint64_t offset, size_t len);
    int (*write)(void *ctx, uint64_t offset, const void *data, size_t len);
    /* What hangs there is left alone: the same disk cannot be opened again before it has ended. */
    void (*close)(void *ctx);
};

/* This host's watchdog, which resets it when it is not petted (W1). */
struct watchdog_port {
    void *ctx;
    /* It is petted until then, CLOCK_BOOTTIME, also while the shell stands still. span_ms: so long after an
     * answered heartbeat, for a daemon that only observes. NULL: there is none. */
    void (*lease)(void *ctx, uint64_t until_ms, uint64_t span_ms);
    void (*release)(void *ctx); /* it resets nothing any more, if it can be stopped */
    uint64_t held_ms, span_ms;  /* the lease of an earlier daemon of this boot; 0: none */
    uint32_t timeout_ms;        /* it bites so long after the last petting */
    bool trusted;               /* W4, W6: it does so whatever becomes of the host's software */
    bool retired;               /* the settings name it no more: it is released once nobody relies on it */
};

/* Passes this node's last contact with a majority to the next daemon of the same boot (S2). */
struct last_contact {
    uint64_t at_ms;     /* CLOCK_BOOTTIME */
    uint64_t waited_ms; /* how long daemons have run since then */
};
struct contact_port {
    void *ctx;
    void (*save)(void *ctx, struct last_contact contact); /* can be NULL */
    struct last_contact inherited;                        /* all 0 for the first daemon of a boot */
};

/* Reads domain XML, which the shell and the core cannot parse. */
struct domain_port {
    /* Adds the VM's removable media to an event that begins a storage migration. Returns 0 or RC_NO_MEMORY.
     * NULL: no VM has any. */
    int (*add_media)(struct event *e, const char *xml);
};

struct ports {
    struct message_port msg;
    struct store_port store;
    struct runner_port run;
    struct clock_port clock;
    struct client_port client;
    struct member_port member;
    struct witness_port witness;
    struct watchdog_port watchdog;
    struct contact_port contact;
    struct address_port address;
    struct domain_port domain;
};

#endif
