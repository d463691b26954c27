/*
 * boot_test.h - a replica is known to work: once a day a copy of it is started, until its guest says that it
 * is up, and then deleted.
 *
 * The copy is a VM of the cluster, NAME-proof, so its room is found and counted as that of any other. It has
 * the lowest priority, no VM gives way to it, and it ends at once when one needs the room (work.h: prove).
 * It has no network at all, and writes to images of its own (H3).
 */
#ifndef CLUSTERD_REPLICA_BOOT_TEST_H
#define CLUSTERD_REPLICA_BOOT_TEST_H

#include "replica/protocol/work.h"

#define PROVE_EVERY_MS 86400000
#define PROVE_AGAIN_MS 3600000 /* after one that did not come up, or could not be tried */
#define PROVE_LOOKS    300     /* at the copy, until it is to be up */
#define PROVE_LOOK_S   2       /* between two */

struct boot_tester {
    const struct daemon *daemon;
    void (*rest)(void); /* takes PROVE_LOOK_S seconds */
};

/*
 * Deletes what an earlier one has left of its copy; then tries the replica of this site that has waited the
 * longest, if one is due, and tells clusterd what has come of it. 1: one was tried; 0: none is due; or a
 * code, and e says what went wrong here.
 */
int boot_test_next(const struct boot_tester *p, const struct work_site *site, struct err *e);

#endif
