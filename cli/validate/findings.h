/*
 * findings.h - the results of a validation: a list of topics, each with its tests.
 *
 *   [{"topic": "system", "title": "System and versions",
 *     "tests": [{"result": "warning", "host": "node2", "test": "kernel", "title": "kernel",
 *                "seen": "6.1.0-18, the others have 6.1.0-28", "remedy": "apt upgrade"}…]}…]
 *
 * "test" is an ID for programs and never changes; reports show "title". A test about all hosts has no
 * "host", and a passed test has no "remedy". Reports merge the hosts that have the same result, test, seen
 * and remedy, so these texts should omit needless per-host details such as the host's name.
 */
#ifndef CLI_FINDINGS_H
#define CLI_FINDINGS_H

#include "common/json_access.h"

enum verdict { PASSED, WARNING, FAILED, VERDICTS };

struct findings {
    struct json_object *topics; /* owned */
    struct json_object *tests;  /* the tests of the topic that was begun last; borrowed */
    unsigned count[VERDICTS];
};

void findings_init(struct findings *f);
void findings_fini(struct findings *f);
/* Starts a topic, to which all following findings belong. */
void findings_begin_topic(struct findings *f, const char *topic, const char *title);
/* Adds a test result. `host` is NULL for a test about all hosts. `remedy` says what to do, and is NULL if
 * the test passed. `observation_format` is a printf format for what was observed. */
void findings_add(struct findings *f, enum verdict verdict, const char *host, const char *test_id,
                  const char *remedy, const char *observation_format, ...)
    __attribute__((format(printf, 6, 7)));
/* Replaces the title of the test that was added last. */
void findings_set_last_test_title(struct findings *f, const char *title);
/* Adds "depends_on_load" to the last test. Such a warning does not stop a rolling update or a drill, whose
 * migrations and storage recovery can cause it. */
void findings_mark_last_test_as_load_dependent(struct findings *f);
/* Sanitizes untrusted text into one line that is safe for JSON, XML and terminals. The caller owns the
 * result, which is NULL if `text` is NULL. */
struct json_object *findings_sanitized_json_string(const char *text);
/* Removes the tests for which should_remove() returns true. */
void findings_remove_matching(struct findings *f,
                              bool (*should_remove)(struct json_object *topic, struct json_object *test));
/* Returns the worst verdict of all tests. */
enum verdict findings_overall_verdict(const struct findings *f);
/* Returns "passed", "warning" or "failed". */
const char *verdict_word(enum verdict v);

#endif
