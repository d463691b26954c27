/*
 * problem_list.h - the problems of `status` as typed values. They are collected (view_problem.c), grouped
 * (view_cause.h), and only then rendered.
 */
#ifndef CLUSTERD_SERVICE_PROBLEM_LIST_H
#define CLUSTERD_SERVICE_PROBLEM_LIST_H

#include <glib.h>

#include "service/problem.h"

struct json_object;

/* It owns its texts. */
struct problem_entry {
    enum problem kind;
    enum severity severity;
    char *about; /* the object's name */
    char *text;
    char *hint; /* may be NULL */
    /* It would not exist if all nodes and the witness were present, so their absence can be its cause. */
    bool follows_absence;

    /* Set by the grouping. */
    bool is_cause;
    char *impact; /* of a cause; may be NULL */
    const struct problem_entry *cause;
};

struct problems {
    GPtrArray *entries;
};

struct problems *problems_new(void);
void problems_free(struct problems *list);

/* Appends a problem, and returns it. The entry keeps its address while the list grows. */
struct problem_entry *view_put_problem(struct problems *list, enum problem kind, const char *about,
                                       const char *hint, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));

static inline size_t problems_count(const struct problems *list)
{
    return list->entries->len;
}

static inline struct problem_entry *problems_at(const struct problems *list, size_t index)
{
    return g_ptr_array_index(list->entries, index);
}

struct json_object *problems_to_json(const struct problems *list);

#endif
