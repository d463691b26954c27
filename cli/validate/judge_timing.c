/*
 * judge_timing.c - checks that the timeouts of clusterd, corosync and the hosts fit together, so that none
 * expires before what it waits for can finish (timing.h).
 */
#include "timing.h"

void judge_timing(const struct inspection *in, struct findings *f)
{
    struct times t;

    timing_collect_timeouts(in, &t);
    for (unsigned i = 0; i < t.n; i++) {
        const struct time_row *r = &t.row[i];

        findings_add(f, r->verdict, NULL, r->name, r->verdict == PASSED ? NULL : r->remedy, "%s (%s)%s%s: %s",
                     r->value, r->set, r->bound[0] != '\0' ? "; must be " : "", r->bound, r->why);
        findings_set_last_test_title(f, r->title);
    }
}
