/* availability_impl.h - what the files of the availability record share. After an error, which a->code keeps,
 * these functions do nothing. */
#ifndef CLUSTERD_ADAPTERS_STORE_AVAILABILITY_IMPL_H
#define CLUSTERD_ADAPTERS_STORE_AVAILABILITY_IMPL_H

#include "adapters/store/availability.h"
#include "common/units.h"

#define HOUR_MS 3600000

/* Lets SQLite use the primary key of `availability_spans` for all VMs. */
#define IN_ALL_TRACKS "track IN (0, 1, 2, 3)"
#define OF_ALL_VMS    "vm IN (SELECT id FROM availability_vms)"

/* The numbers for the parameters ?1, ?2, … of a statement. */
struct numbers {
    const int64_t *value;
    size_t count;
};
#define NUMBERS(...)                                                                                         \
    ((struct numbers){(const int64_t[]){__VA_ARGS__},                                                        \
                      sizeof((const int64_t[]){__VA_ARGS__}) / sizeof(int64_t)})
#define NO_NUMBERS ((struct numbers){})

/* How far the record goes. */
struct availability_mark {
    int64_t term, index; /* of the last entry; 0: there is none */
    int64_t time_ms;
    int64_t current_ms; /* of the last NOTE_CURRENT */
    int64_t oldest_ms;  /* where the record begins */
    int64_t bytes;
};

/* ---- availability.c ---- */

/* `sql` must be static. Returns NULL after an error. */
sqlite3_stmt *availability_prepare(struct availability *a, const char *sql, struct numbers numbers);
/* Returns true if there is a row. Call it until it returns false, or else reset the statement. */
bool availability_step(struct availability *a, sqlite3_stmt *stmt);
void availability_run(struct availability *a, const char *sql, struct numbers numbers);
/* The two texts are the parameters after the numbers. */
void availability_run_with_texts(struct availability *a, const char *sql, struct numbers numbers,
                                 const char *first, const char *second);
/* Reads the first row into `out`, where NULL leaves a number unchanged. Returns false if there is no row. */
bool availability_get(struct availability *a, const char *sql, struct numbers numbers, int64_t *out);
struct availability_mark availability_get_mark(struct availability *a);

/* ---- availability_spans.c ---- */

/* A VM that is new in a baseline has existed since `exists_ms`. Otherwise, that is `now_ms`. */
void availability_add_sample(struct availability *a, const struct availability_sample *sample, int64_t now_ms,
                             int64_t exists_ms);

#endif
