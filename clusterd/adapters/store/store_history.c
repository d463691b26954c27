#include "adapters/store/store_impl.h"

#include "common/rc.h"

#include <stdio.h>
#include <string.h>

/* The audit trail follows the journal into another cluster; what is wrong with it must not stop the journal.
 */
void store_history_follows(struct store *st)
{
    const struct journal_uuid *cluster = &st->meta.cluster;
    struct err err = ERR_INIT;
    char note[PATH_MAX];

    if (st->history_open && (cluster->lo | cluster->hi) != 0) {
        (void)history_belongs(&st->history, *cluster, note, &err);
        store_say(st, note);
        if (!st->history.db.h) {
            store_say(st, err.msg);
            history_close(&st->history);
            st->history_open = false;
        }
    }
}

int store_history_open(struct store *st, struct err *err)
{
    const struct history_gap gap = st->history.gap; /* the rows that came while it was closed */
    char note[PATH_MAX];
    int rc;

    if (st->history_open) {
        return 0;
    }
    rc = history_open(&st->history, st->dir, note, err);
    st->history.gap = gap;
    st->history_open = rc == 0;
    store_say(st, note);
    return rc;
}

/* A trail that is damaged is begun anew; what waits enters that one. */
static int history_result(struct store *st, int rc, struct err *err)
{
    char text[PATH_MAX];

    if (rc == RC_CORRUPT) {
        rc = history_renew(&st->history, text, err);
        st->history_open = rc == 0;
        if (rc) {
            history_close(&st->history);
        }
        store_say(st, text);
    }
    if (rc == 0) {
        st->history_said[0] = '\0';
    } else if (strcmp(err->msg, st->history_said) != 0) { /* once, not for each entry */
        memcpy(st->history_said, err->msg, sizeof st->history_said);
        (void)snprintf(text, sizeof text, "%s%s%s", err->msg, err->hint[0] ? "; " : "", err->hint);
        store_say(st, text);
    }
    return rc;
}

int store_history_add(void *ctx, const struct history_row *row)
{
    struct store *st = ctx;
    struct err err = ERR_INIT;
    int rc;

    if (!st->history_open) {
        history_extend_gap(&st->history.gap, row);
        return RC_IO;
    }
    rc = history_result(st, history_add(&st->history, row, &err), &err);
    if (rc == 0 && st->history.pendings == 1 && st->pending) {
        st->pending(st->ctx);
    }
    return rc;
}

bool store_history_trim(void *ctx, uint32_t max_days, uint32_t max_mib, int64_t now_ms)
{
    struct store *st = ctx;
    struct err err = ERR_INIT;
    bool more = false;

    if (!st->history_open && store_history_open(st, &err) == 0) { /* it is tried again */
        store_history_follows(st);
    }
    if (st->history_open) {
        (void)history_result(st, history_trim(&st->history, max_days, max_mib, now_ms, &more, &err), &err);
    }
    return more;
}

const char *store_history_error(void *ctx)
{
    const struct store *st = ctx;

    return !st->history_open              ? "its database could not be opened"
           : st->history.error[0] != '\0' ? st->history.error
                                          : NULL;
}

int store_history_read(void *ctx, const struct history_filter *f,
                       void (*cb)(void *cb_ctx, const struct history_row *row), void *cb_ctx)
{
    struct store *st = ctx;
    struct err err = ERR_INIT;

    return !st->history_open ? RC_IO
                             : history_result(st, history_read(&st->history, f, cb, cb_ctx, &err), &err);
}

bool store_history_flush(struct store *st)
{
    struct err err = ERR_INIT;

    if (st->history_open) {
        (void)history_result(st, history_flush(&st->history, &err), &err);
    }
    return st->history_open && st->history.pendings != 0;
}

/* ---- the availability record ---- */

/* Other errors than damage also hit the audit trail, which reports them. */
static int availability_result(struct store *st, int rc, struct err *err)
{
    if (rc == RC_CORRUPT) {
        (void)history_result(st, rc, err);
    }
    return rc;
}

int store_availability_add(void *ctx, const struct availability_note *notes, size_t count)
{
    struct store *st = ctx;
    struct err err = ERR_INIT;

    if (!st->history_open) {
        return RC_IO;
    }
    return availability_result(st, availability_add(&st->history.availability, notes, count, &err), &err);
}

int store_availability_get_page(struct store *st, const struct availability_query *query,
                                struct availability_page *page)
{
    struct err err = ERR_INIT;

    if (!st->history_open) {
        return RC_IO;
    }
    return availability_result(st, availability_read(&st->history.availability, query, page, &err), &err);
}

void store_availability_read(void *ctx, const struct availability_query *query)
{
    struct availability_page page = {};
    const int rc = store_availability_get_page(ctx, query, &page);

    query->done(query->ctx, rc, rc == 0 ? &page : NULL);
    availability_page_clear(&page);
}
