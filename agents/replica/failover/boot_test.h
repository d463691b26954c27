/*
 * boot_test.h - verifies that replicas can boot. Once a day, a copy of each replica is started, watched
 * until the guest has booted, and then deleted.
 *
 * The copy is an ordinary cluster VM named NAME-proof, so placement and capacity accounting apply to it.
 * It has the lowest priority, never displaces another VM, and is stopped immediately when the cluster
 * needs the capacity (`prove` in work.h). It has no network, and writes only to its own images (H3).
 */
#ifndef CLUSTERD_REPLICA_BOOT_TEST_H
#define CLUSTERD_REPLICA_BOOT_TEST_H

#include "replica/protocol/work.h"

#define BOOT_TEST_EVERY_MS 86400000
#define BOOT_TEST_RETRY_MS 3600000 /* retry interval after a failed or postponed test */
#define BOOT_TEST_POLLS    300     /* number of checks before the boot counts as failed */
#define BOOT_TEST_POLL_S   2       /* seconds between two checks */

struct boot_tester {
    const struct daemon *daemon;
    void (*rest)(void); /* sleeps for BOOT_TEST_POLL_S seconds */
};

/*
 * Deletes the leftovers of earlier tests. Then tests the most overdue replica from `site`, if any, and
 * reports the result to clusterd. Returns 1 if a replica was tested, 0 if none is due, or an error code
 * with e set.
 */
int boot_test_run_next_due(const struct boot_tester *p, const struct work_site *site, struct err *e);

#endif
