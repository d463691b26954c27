/*
 * availability.h - the availability record: when each VM was down, and how old its copies were.
 *
 * It is stored in side tables of the audit trail's database, and so shares its durability: a replay of the
 * journal restores what a power failure takes. It has its own limits of age and size.
 */
#ifndef CLUSTERD_ADAPTERS_STORE_AVAILABILITY_H
#define CLUSTERD_ADAPTERS_STORE_AVAILABILITY_H

#include "adapters/store/db.h"
#include "ports/availability.h"

#define AVAILABILITY_KEPT_DAYS 400
#define AVAILABILITY_BYTES_MAX (INT64_C(256) << 20)
#define AVAILABILITY_GAPS_MAX  4096
/* If a VM had so many outages in 30 days, further ones are summarized by the hour. */
#define AVAILABILITY_LISTED_MAX 100

struct availability {
    struct db *db;
    GHashTable *statements; /* by the address of their SQL */
    int code;               /* SQLite's first error in the current call */
    bool has_baseline;      /* the next entry follows the stored ones without a hole */
    int64_t bytes_max;
    int64_t pruning_after; /* the ID of the last VM whose old spans were deleted; -1: none are left */
};

/* Functions without an `err` return SQLite's code. */
int availability_open(struct availability *a, struct db *db);
void availability_close(struct availability *a);
/* Stores the notes of whole entries in one transaction. After an error, only a baseline is accepted. */
int availability_add(struct availability *a, const struct availability_note *notes, size_t count,
                     struct err *err);
/* Deletes a few old spans. *more: call again soon. */
int availability_trim(struct availability *a, bool *more);
/* The space that the record takes in the database. */
int availability_get_bytes(struct availability *a, int64_t *bytes);

/* The page must be zeroed before, and cleared afterwards, also after an error. */
int availability_read(struct availability *a, const struct availability_query *q,
                      struct availability_page *page, struct err *err);
void availability_page_clear(struct availability_page *page);

#endif
