/*
 * witness.h - the disk of the witness (A12): opened wherever the newest state says that it is, tried again
 * while it cannot be reached, and read and written as the journal orders. All on it is the journal's.
 *
 * After a blackout a node may need the witness's vote before any term is open, and the cluster's volumes are
 * mounted only in one: so the file is opened in the folder that the volume is made of, which the host mounts
 * by itself.
 */
#ifndef CLUSTERD_SHELL_WITNESS_H
#define CLUSTERD_SHELL_WITNESS_H

#include "shell/consensus/persist.h"

struct witness_link {
    struct base *base;
    struct replica *replica;
    struct persist *persist;
    struct witness at; /* what is open, or was tried last */
    enum { WITNESS_CLOSED, WITNESS_OPENING, WITNESS_OPEN } phase;
    uint64_t size;     /* of the disk that is open */
    uint64_t open_ms;  /* when it was opened */
    uint64_t retry_ms; /* no try before */
    uint32_t pause_ms; /* … and after that one, if it fails */
    struct err
        error; /* why it cannot be used, or could not a moment ago; rc 0: it can, or nobody knows yet */
    struct {
        bool busy;      /* something is under way */
        bool forgotten; /* … and its answer is of no interest any more */
        uint64_t seq, offset, len, snapshot;
        enum journal_witness_op op;
        uint64_t done; /* bytes of it */
        size_t piece;  /* … and in the piece that is under way */
        uint8_t *data; /* owned: what is read or written; of a copy one piece */
    } io;
    struct journal_event news; /* for the journal: driver.c feeds it; type 0: none */
};

void witness_fini(struct witness_link *w);
/* Opens and closes, as the state says. */
void witness_consider(struct witness_link *w);
uint64_t witness_next_ms(const struct witness_link *w);
/* JOURNAL_WITNESS_IO. */
void witness_io(struct witness_link *w, const struct journal_action *a);
/* The journal was loaded anew, and has forgotten the disk and what it has asked of it. */
void witness_forgotten(struct witness_link *w);
/* The port's answers. */
void witness_opened(struct witness_link *w, uint64_t size, const struct err *err);
void witness_done(struct witness_link *w, const uint8_t *data, const struct err *err);
/* It is on this volume, and cannot be opened: the volume's storage may have to be mounted. */
bool witness_waits_for(const struct witness_link *w, const struct volume *v);

#endif
