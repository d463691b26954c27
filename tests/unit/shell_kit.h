/*
 * shell_kit.h - a shell that leads a cluster of one, in a world in which all is well until a test says
 * otherwise: messages come back to their sender, the store holds, programs wait for the test to end them.
 */
#ifndef TESTS_UNIT_SHELL_KIT_H
#define TESTS_UNIT_SHELL_KIT_H

#include "shell/shell.h"
#include "shell/shell_impl.h"

#define KIT_RUNS_MAX 32

/* What an inventory may say. */
#define UUID     "00000000-0000-4000-8000-000000000001"
#define RUNS     "libvirt: ok\nvm " UUID " running web pid=12 lock=free\nend 1\n"
#define NOTHING  "libvirt: ok\nend 0\n"
#define REV(rev) "libvirt: ok\nvm " UUID " running web pid=3 lock=free rev=" rev "\nend 1\n"

struct kit_run { /* a program that the shell asked for */
    uint64_t id;
    char agent[NAME_SIZE], action[NAME_SIZE];
    uint32_t timeout_ms;
    char serial[PATH_SIZE], images[PATH_SIZE];
    bool goes_on, urgent; /* as run_spec says */
    bool bars_node;
    char request[PATH_SIZE];
    struct event param; /* its kv */
    bool cancelled, over;
};

struct kit {
    struct shell *sh;
    struct buf sent; /* blobs */
    uint64_t now;
    int64_t wall_offset_ms; /* the wall clock minus `now` */
    struct kit_run run[KIT_RUNS_MAX];
    unsigned runs;
    char ready[NAME_SIZE]; /* the fence agent that was to wait, last, … */
    unsigned readies;      /* … and how many of it */
    int answer_rc;         /* 1: none yet */
    uint64_t answer_op;
    struct err answer_err;
    char *told;                        /* owned; the answer to shell_ask() */
    bool fsync_fails, disk_full;       /* the next one; as long as it is set */
    bool disk_gone;                    /* … and nothing can be read or set aside */
    unsigned disk_ms;                  /* … and it takes so long to fail */
    const struct journal_load *reload; /* what the next load finds; what it owns is taken over */
    unsigned writes, set_asides, rows;
    unsigned quorum_outages;      /* among the rows */
    uint32_t trim_days, trim_mib; /* to which the history was trimmed last */
    bool trim_more;               /* … and there is more to trim */
    node_set listed;              /* corosync's node list, as the shell wants it */
    char address[ADDRESS_SIZE];   /* … and in it that of the last node */
    bool unread;                  /* … and corosync was to wait with it once */
    unsigned expects;             /* votes that corosync was told to expect; 0: it was not */
    uint32_t ring_ms;             /* as message_port says */
    bool holds_load;              /* the test ends the `load` actions itself */
    const char *processors;       /* what the next `processors` actions print; NULL: nothing */
    const char *needs;       /* what the next looks at VMs say that they take from this host; NULL: nothing */
    bool silent;             /* corosync delivers nothing */
    bool busy;               /* … and takes nothing */
    unsigned leaves;         /* how often corosync was to end, as this node was removed */
    const char *trail_error; /* as history_error says */
    char alarm[200];         /* the last error that was logged, … */
    unsigned alarms;         /* … of so many */
    bool fence_orphans;      /* a fence agent of an earlier daemon is still running */
    bool verbose;
};

/* Starts it, and brings it to an open term with its session known and its first inventory answered: nothing
 * runs here. */
void kit_open(struct kit *k);
/* Gives the cluster no_quorum=stop, as if no node had ever known the default (K2). */
void kit_use_no_quorum_stop(struct kit *k);
void kit_start(struct kit *k); /* only starts it */
/* The same as a build that knows this feature level (0: this one's), from what is stored (taken over; NULL:
 * nothing is). 0, or shell_new's error. */
int kit_start_as(struct kit *k, unsigned level, struct journal_load *load, struct err *err);
/* What a node has stored that belongs to a cluster of n: a snapshot of a state of this level after entry 1.
 */
struct journal_load kit_stored(unsigned n, unsigned level);
void kit_settle(struct kit *k); /* what kit_open does after the start */
void kit_close(struct kit *k);
/* Time passes; what was sent is delivered. */
void kit_pass(struct kit *k, unsigned ms);
/* The oldest program that runs with this action, or NULL. */
struct kit_run *kit_find(struct kit *k, const char *action);
/* Ends it with this code and output. */
void kit_end(struct kit *k, struct kit_run *r, int code, const char *output);
/* Gives a command, whose kv are the pairs of strings up to NULL, and lets it be answered. */
int kit_command(struct kit *k, enum event_kind kind, const char *subject, const char *text, ...)
    __attribute__((sentinel));

/* shell_vm.c: kit_open(), and a volume "v" with a VM "web", which is about to be started. */
void kit_add_vm(struct kit *k);
/* The same, and the start succeeds. */
void kit_run_vm(struct kit *k);
struct vm *kit_web(const struct kit *k);
/* Makes the node start an inventory, and returns that program. */
struct kit_run *kit_begin_inventory(struct kit *k);
/* Makes the node take an inventory, whose output is `text`. */
void kit_take_inventory(struct kit *k, const char *text);
/* Sends the command to stop "web", and returns the program that runs `action`, or NULL. */
struct kit_run *kit_stop_web(struct kit *k, unsigned flags, const char *action);
/* Adds node 2, "other", which never comes. */
void kit_add_node(struct kit *k);

#endif
