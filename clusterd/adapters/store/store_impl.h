/*
 * store_impl.h - shared by the files of the store: store.c (open, persist, set aside), store_read.c (what is
 * stored), store_history.c (the audit trail beside it).
 */
#ifndef CLUSTERD_ADAPTERS_STORE_IMPL_H
#define CLUSTERD_ADAPTERS_STORE_IMPL_H

#include "adapters/store/history.h"
#include "adapters/store/mark.h"
#include "adapters/store/rows.h"
#include "adapters/store/store.h"

struct store {
    char dir[PATH_MAX];
    struct rows rows;
    struct rows_meta meta; /* as stored */
    uint64_t last;         /* index of the last stored entry; meta.prev_index when there is none */
    uint64_t snapshot;     /* index of the stored snapshot's blob; 0: none */
    struct hash digest;    /* of that blob */
    uint8_t *blob;         /* owned: a copy, while other nodes are fed with it; else NULL */
    size_t blob_len;
    struct mark mark;
    struct journal_mark mark_due; /* what the mark's file is to say soon */
    bool mark_waits;
    bool sync_lost; /* an fsync of the mark failed outside of a persist: the next persist says so (A4) */
    struct history history;
    bool history_open;
    char history_said[sizeof((struct err *)0)->msg]; /* what was last said to be wrong with it */
    void (*say)(void *ctx, const char *text);
    void (*pending)(void *ctx);
    void *ctx;
};

/* Tells the operator, unless the text is empty. */
void store_say(struct store *st, const char *text);

/* Fills *out, which is empty, from the open database. RC_CORRUPT: it is damaged, and may have to be set
 * aside; what *out owns by then is the caller's in any case. */
int store_read(struct store *st, struct journal_load *out, struct err *err);

/* store_history.c: the trail is opened when it is not; where that fails the journal goes on without. */
int store_history_open(struct store *st, struct err *err);
/* It follows the journal into another cluster. */
void store_history_follows(struct store *st);
/* Writes the rows that wait. True: some still do. */
bool store_history_flush(struct store *st);
/* For the port; ctx is the store. */
int store_history_add(void *ctx, const struct history_row *row);
bool store_history_trim(void *ctx, uint32_t max_days, uint32_t max_mib, int64_t now_ms);
int store_history_read(void *ctx, const struct history_filter *f,
                       void (*cb)(void *cb_ctx, const struct history_row *row), void *cb_ctx);
const char *store_history_error(void *ctx);
int store_availability_add(void *ctx, const struct availability_note *notes, size_t count);
void store_availability_read(void *ctx, const struct availability_query *query);

#endif
