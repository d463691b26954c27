/*
 * send.h - what a cycle asks of the site that has the replica.
 *
 * The line is opened by the first question, and again after it has died: each question stands for itself, and
 * may be repeated. An answer may take as long as the other site is heard to work on it.
 */
#ifndef CLUSTERD_REPLICA_SEND_H
#define CLUSTERD_REPLICA_SEND_H

#include "replica/delta/delta.h"
#include "replica/protocol/failover_request.h"
#include "replica/store/store.h"
#include "replica/protocol/wire.h"
#include "replica/protocol/work.h"

struct sender {
    const struct work *work; /* borrowed, as are those below */
    const struct work_site *site;
    const struct work_vm *vm;
    const char *pki;
    const char *definition; /* of a VM that is off (source.h); NULL: it runs */
    bool backup;            /* there is no other site: backup.c has a folder in its place */
    bool precopy;           /* QEMU is migrating the VM for switchover_precopy() */
    struct wire *wire;      /* NULL: not open */
    bool paired;            /* the other site has taken the secret, and needs it no more */
    bool taken_over;        /* it has said so (H2) */
    int64_t pending;        /* bytes that it lacks, for it to know; -1: not known */
    void (*alive)(void);    /* something has moved; may be NULL */
    /* With `definition`: whether the VM has not been started since the cycle began. May be NULL. */
    bool (*stayed_off)(const struct sender *s);
    const struct daemon *daemon; /* of the replicator; NULL in a backup */
};

struct sent { /* what the other site says of the replica: as in struct store */
    bool there, taken_over;
    uint64_t newest, coming;
    uint32_t parts;
    int64_t proven_ms;  /* when a copy came up there; 0: never */
    char unproven[512]; /* why it did not the last time; "": it did */
};

/* Nothing is opened yet. */
void send_begin(struct sender *s, const struct work *work, const struct work_vm *vm, const char *pki);
void send_end(struct sender *s);

/* H1: what this site has done for a wish of the other one's. */
struct gift {
    uint64_t wish;
    bool whole;       /* all that the VM has written is there, and it starts here no more */
    bool refused;     /* the VM stays here */
    bool ran;         /* before that */
    bool memory;      /* what it had in memory is there, too */
    int64_t still_ms; /* so long it stands still */
    const char *text; /* for the operator there: what is being done, or why it stays */
};
enum given { GIVEN_OPEN, GIVEN_TAKEN, GIVEN_CALLED_OFF };

/*
 * All of them: RC_OK; RC_UNREACHABLE or RC_TIMED_OUT: the line is bad, later; RC_DENIED: this cluster is not
 * accepted there (any more); RC_REFUSED: the other site does not take it, and e says why.
 */
int send_state(struct sender *s, struct sent *out, struct err *e);
/* Which VMs the other site wants; it answers at once when there are some, else after a while. */
int send_wishes(struct sender *s, struct wish out[WISHES_MAX], unsigned *n, struct err *e);
/* … and what becomes of one there: it may be asked for again and again. */
int send_gift(struct sender *s, const struct gift *g, enum given *said, struct err *e);
/* Only opens the line: the site gets to know this one. */
int send_hello(struct sender *s, struct err *e);
/*
 * The delta in fd, until the other site has it for good: `part` of point `point`, on top of `base`. It goes
 * on where an earlier try has ended. progress (may be NULL) hears now and then how much is there.
 */
int send_delta(struct sender *s, int fd, const struct delta_head *head,
               void (*progress)(void *ctx, uint64_t bytes), void *ctx, struct err *e);
/* The same with the VM's saved memory, which goes there by this wish. sum: its checksum
 * (agents/disk/state.h). */
int send_memory(struct sender *s, int fd, uint64_t wish, const char *sum, struct err *e);
/* The first `bytes` of that memory, while the file still grows. */
int send_memory_part(struct sender *s, int fd, uint64_t wish, uint64_t bytes, struct err *e);
/*
 * H1: an operator here moves the VM there: that site's own command asks for it (switchover.h).
 * networks: "OLD=NEW,…", or "". dry: it is only asked whether it could. say() hears what that command says.
 * RC_OK: it runs there; the line's end calls it off.
 */
int send_come(struct sender *s, const char *networks, bool dry, bool live, void (*say)(const char *text),
              struct err *e);
/* store_sums() there; any n. */
int send_sums(struct sender *s, const char *disk, uint64_t first, size_t n, struct block_sum *out,
              struct err *e);

#endif
