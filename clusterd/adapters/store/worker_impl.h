/* worker_impl.h - shared by worker.c (the thread and the journal) and the other worker_*.c. */
#ifndef CLUSTERD_ADAPTERS_STORE_WORKER_IMPL_H
#define CLUSTERD_ADAPTERS_STORE_WORKER_IMPL_H

#include "adapters/store/history.h"
#include "adapters/store/store.h"
#include "adapters/store/worker.h"

#include <glib.h>

struct disk_job;

/* What only the thread uses, from its start until it is joined. */
struct disk_side {
    struct store *store;
    struct store_port port;
    struct disk_job *job; /* the running one */
    bool is_void;         /* an fsync failed, so nothing more is written (A4) */
};

/* The beginning of each job's structure. A job belongs to the thread that has taken it from a queue. */
struct disk_job {
    const struct disk_job_type *type;
    struct store_result result;
    GPtrArray *said;     /* texts for the operator */
    char *history_error; /* the audit trail's state after the job */
    bool needs_flush;    /* it has left rows or a mark for store_flush() */
};

struct disk_job_type {
    size_t size;
    void (*run)(struct disk_side *disk, struct disk_job *job);    /* in the store's thread */
    void (*finish)(struct store_worker *w, struct disk_job *job); /* in the main thread; may be NULL */
    void (*clear)(struct disk_job *job);                          /* frees its own fields; may be NULL */
};

/* The beginning of a read. Only the main thread uses the other members. */
struct waited_job {
    struct disk_job job;
    struct store_worker *worker;
    void (*answer)(struct waited_job *job, int rc);
    guint timer; /* 0 once the caller has its answer */
};

struct worker_availability {
    GArray *notes;  /* not yet in a job; or NULL */
    size_t waiting; /* those, and the notes of unfinished jobs */
    int rc;         /* of the last finished job */
};

struct worker_history {
    GArray *rows;           /* not yet in a job; or NULL */
    unsigned waiting;       /* those, and the rows of unfinished jobs */
    struct history_gap gap; /* rows beyond STORE_WORKER_ROWS_MAX */
    char *error;            /* as of the last finished job */
    guint flush_timer;
    bool is_flushing;
    enum { TRIM_IDLE, TRIM_RUNS, TRIM_COMPLETE } trim;
    GList *reads; /* the jobs whose callers still wait */
};

struct store_worker {
    GSource source; /* must be first; ready while finished jobs wait */
    struct store_worker_config config;
    GAsyncQueue *todo, *finished;
    GThread *thread;
    struct disk_side disk;
    enum { OPEN_IDLE, OPEN_RUNS, OPEN_HAS_RESULT } open;
    struct store_result open_result;
    bool is_closing, is_closed;
    struct { /* a copy of the stored snapshot, so that reading it needs no disk */
        uint64_t index;
        GBytes *bytes; /* NULL: there is none */
        bool is_being_checked, is_damaged;
    } snapshot;
    struct worker_history history;
    struct worker_availability availability;
};

/* Returns a zeroed job of type->size bytes. */
void *worker_new_job(const struct disk_job_type *type);
void worker_free_job(struct disk_job *job);
void worker_submit(struct store_worker *w, struct disk_job *job);

/* Queues the rows and notes that were added, so that the next job finds them in the store. */
void worker_submit_rows(struct store_worker *w);
/* Calls store_flush() soon. */
void worker_schedule_flush(struct store_worker *w);
/* Calls `answer` exactly once: at the deadline, at the store's end, or from worker_answer(). */
void worker_submit_waited(struct store_worker *w, struct waited_job *job,
                          void (*answer)(struct waited_job *job, int rc));
void worker_answer(struct waited_job *job, int rc);
void worker_submit_notes(struct store_worker *w);
void worker_availability_port(struct store_port *out);
void worker_history_port(struct store_port *out);
/* Fails the waiting reads, and queues the remaining rows. */
void worker_history_stop(struct store_worker *w);

#endif
