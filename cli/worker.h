/*
 * worker.h - clusterctl as the worker of a creation: clusterd runs a user's command line in it
 * (docs/dev/creation.md). It has no terminal, so it talks to the user's clusterctl through files.
 */
#ifndef CLI_WORKER_H
#define CLI_WORKER_H

#include "common/err.h"
#include "common/json_access.h"

struct worker {
    int64_t op;                /* 0: it has none, so the command must change nothing */
    struct json_object *order; /* owned; see common/creation.h */
    char **word;               /* owned; the command line, whose texts belong to `order` */
    unsigned words;
    int directory, daemon; /* the creation's files; clusterd's end of standard error */
    char error[1024];      /* the first one that was printed */
};

/* Reads the order. Like worker_begin(), returns false after printing an error. */
bool worker_init(struct worker *w, const char *op);
/* From now on, output goes to the user, and relative paths begin in the user's directory. */
bool worker_begin(struct worker *w);
/* Asks the user's clusterctl (CREATION_QUESTION). Returns the answer, which the caller owns, or NULL with err
 * set. Instead of refusing, that clusterctl cancels the operation. */
struct json_object *worker_ask(const struct worker *w, const char *topic, const char *text, struct err *err);
/* Reports the command's result. */
void worker_fini(struct worker *w, int rc);

#endif
