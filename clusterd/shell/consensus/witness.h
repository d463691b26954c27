/*
 * witness.h - opens the witness disk (A12), retries while it is unreachable, and does the I/O that the
 * journal requests. The journal alone interprets the disk's contents.
 *
 * After a power failure, a node might need the witness's vote to elect a coordinator, and so before the
 * cluster has mounted its volumes. A witness file is therefore opened in the volume's source directory,
 * which the host mounts itself.
 */
#ifndef CLUSTERD_SHELL_WITNESS_H
#define CLUSTERD_SHELL_WITNESS_H

#include "shell/base/outbox.h"
#include "shell/consensus/persist.h"

struct witness_link {
    struct base *base;
    struct local_state *local;
    struct persist *persist;
    struct witness at; /* the witness that is open or was last tried */
    enum { WITNESS_CLOSED, WITNESS_OPENING, WITNESS_OPEN } phase;
    uint64_t size;     /* size of the open disk */
    uint64_t open_ms;  /* when the disk was opened */
    uint64_t retry_ms; /* earliest time of the next attempt to open the witness disk */
    uint32_t pause_ms; /* current retry delay */
    struct err error;  /* the last failure; rc 0 if the disk works or is untested */
    struct {
        bool busy;      /* a request is in progress */
        bool forgotten; /* the journal was reloaded, and no longer needs this request's result */
        uint64_t seq, offset, len, snapshot;
        enum journal_witness_op op;
        uint64_t done; /* bytes completed */
        size_t piece;  /* size in bytes of the part that is being read or written now */
        /* Buffer for the data to read or write (owned). When a snapshot is copied, it holds only the
         * current piece. */
        uint8_t *data;
    } io;
    struct journal_event news;     /* result that driver.c passes to the journal; type 0 if none */
    uint64_t report_ms;            /* when to send the next SHELL_WITNESS message */
    char logged[JOURNAL_TEXT_MAX]; /* the journal's last complaint about the disk */
};

void witness_fini(struct witness_link *w);
/* Opens or closes the witness disk, so that the witness configured in the cluster state is the one in use. */
void witness_open_or_close_as_needed(struct witness_link *w);
uint64_t witness_next_wakeup_ms(const struct witness_link *w);
/* Starts a JOURNAL_WITNESS_IO action. */
void witness_start_io(struct witness_link *w, const struct journal_action *a);
/* Call after a journal reload, which discards the journal's knowledge of the disk and of its pending
 * request. */
void witness_on_journal_reload(struct witness_link *w);
/* Callbacks for the witness port's results. */
void witness_on_open_result(struct witness_link *w, uint64_t size, const struct err *err);
void witness_on_io_done(struct witness_link *w, const uint8_t *data, const struct err *err);
/* Logs new faults, and sends this node's report to the others. It needs no timer, because the journal's
 * heartbeats wake the shell. */
void witness_report_if_due(struct witness_link *w, struct outbox *outbox);
/* Handles a SHELL_WITNESS message. Returns false if it is malformed. */
bool witness_on_report(struct witness_link *w, uint32_t from, struct rd *r);
/* Returns true if the witness is on this volume and cannot be opened, so the volume's storage may need
 * mounting. */
bool witness_waits_for_volume(const struct witness_link *w, const struct volume *v);

#endif
