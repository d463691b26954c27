/* Builds simulated hosts' facts, and checks what validation finds in them (cli/validate/judge.h). */
#ifndef TESTS_CLI_JUDGED_H
#define TESTS_CLI_JUDGED_H

#include "validate/judge.h"

struct judged {
    struct json_object *hosts; /* owned; `in` borrows their names */
    struct inspection in;
    struct findings f;
};

/*
 * hosts: {"node1": {"system": {…}}, "node2": {…}…}, the facts of each, and what it has `probed`; also with '
 * for ". status: that of the cluster, with the inspection's "fences", "plans" and "models" in it, or NULL.
 * fn: one topic's, or judge_all_topics() itself. The caller ends it with judged_fini().
 */
void judged_init(struct judged *j, const char *hosts, const char *status,
                 void (*fn)(const struct inspection *in, struct findings *f));
void judged_fini(struct judged *j);
/* What was seen in the first finding of that result and test about that host (NULL: about all); NULL: there
 * is none. */
const char *judged_seen(const struct judged *j, enum verdict verdict, const char *host, const char *test);
/* The same, what is to be done. */
const char *judged_remedy(const struct judged *j, enum verdict verdict, const char *host, const char *test);

#endif
