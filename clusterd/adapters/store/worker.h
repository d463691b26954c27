/*
 * worker.h - runs the store (store.h) in a thread, so that the main loop never waits for the system disk.
 *
 * Only that thread uses the store. It takes jobs from a queue in order, and each job has copies of its input.
 * Finished jobs return through a second queue to the default main context. All functions here, and all
 * callbacks, belong to the main thread.
 */
#ifndef CLUSTERD_ADAPTERS_STORE_WORKER_H
#define CLUSTERD_ADAPTERS_STORE_WORKER_H

#include "ports/ports.h"

#define STORE_WORKER_ROWS_MAX 16384 /* rows of the audit trail that may wait; several snapshots' worth */

struct store_worker_config {
    const char *dir;       /* exists; copied */
    unsigned read_wait_ms; /* a read of the audit trail then fails with RC_TIMED_OUT */
    void (*done)(void *ctx, const struct store_result *r); /* for each call that returned STORE_LATER */
    void (*opened)(void *ctx);                             /* store_worker_open() has a result now */
    void (*say)(void *ctx, const char *text);              /* what an operator must read */
    void *ctx;
};

struct store_worker;

/* Opens nothing yet. NULL: err says why. */
struct store_worker *store_worker_new(const struct store_worker_config *config, struct err *err);
/* The first load, before the port is used. Like the port's load(), but it waits for the result. If the disk
 * takes longer than wait_ms, it returns RC_IO while the load continues; the next call gets that result. */
int store_worker_open(struct store_worker *w, unsigned wait_ms, struct journal_load *out, struct err *err);
void store_worker_port(struct store_worker *w, struct store_port *out);
/* Fails the waiting reads of the audit trail, and begins to close the store behind the queued jobs. From now
 * on, only `say` is called back. NULL is legal. */
void store_worker_stop(struct store_worker *w);
/* Follows store_worker_stop(). Returns false if the disk takes longer than wait_ms; the thread then ends with
 * the process, which the store survives like a crash. NULL is legal. */
bool store_worker_free(struct store_worker *w, unsigned wait_ms);

#endif
