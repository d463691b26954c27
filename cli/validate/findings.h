/*
 * findings.h - what a validation has found: topics, each with its tests.
 *
 *     [{"topic": "system", "title": "System and versions",
 *       "tests": [{"result": "warning", "host": "node2", "test": "kernel", "title": "kernel",
 *                  "seen": "6.1.0-18, the others have 6.1.0-28", "remedy": "apt upgrade"}…]}…]
 *
 * "test" is an id for programs and never changes; reports show "title".
 *
 * A test that is about all hosts has no "host"; one that has passed has no "remedy". Where several hosts have
 * the same result, test, seen and remedy, people read it once: what differs from host to host without need,
 * such as a host's own name, is left out of them.
 */
#ifndef CLI_FINDINGS_H
#define CLI_FINDINGS_H

#include "common/json_access.h"

#include <stdbool.h>

enum verdict { PASSED, WARNING, FAILED, VERDICTS };

struct findings {
    struct json_object *topics; /* owned */
    struct json_object *tests;  /* of the last topic; borrowed */
    unsigned count[VERDICTS];
};

void findings_init(struct findings *f);
void findings_fini(struct findings *f);
/* What is found from now on belongs to this topic. */
void findings_topic(struct findings *f, const char *topic, const char *title);
/* host NULL: it is about all of them. remedy: what to do; NULL where it has passed. seen: what there is. */
void findings_add(struct findings *f, enum verdict verdict, const char *host, const char *test,
                  const char *remedy, const char *seen, ...) __attribute__((format(printf, 6, 7)));
/* Replaces the title of the test that was added last. */
void findings_title(struct findings *f, const char *title);
/* Hosts and operators say what they like: it becomes one line of text that JSON, XML and a terminal can have.
 * Owned by the caller; NULL: text is. */
struct json_object *findings_text(const char *text);
/* Forgets the tests for which drop() is true. */
void findings_drop(struct findings *f, bool (*drop)(struct json_object *topic, struct json_object *test));
/* The worst of all. */
enum verdict findings_verdict(const struct findings *f);
/* "passed", "warning", "failed" */
const char *verdict_word(enum verdict v);

#endif
