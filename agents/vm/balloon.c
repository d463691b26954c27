#include "vm/balloon.h"

#include <inttypes.h>

#include "base/bounded.h"
#include "base/ocf.h"
#include "base/virt.h"
#include "common/clock.h"
#include "common/rc.h"

#define KIB_OF_MIB 1024
#define POLL_MS    100
#define STALL_MS   5000 /* without progress for this long, the guest is not complying */

static int set_target(virDomainPtr dom, uint64_t mib)
{
    return virDomainSetMemoryFlags(dom, (unsigned long)mib * KIB_OF_MIB, VIR_DOMAIN_AFFECT_LIVE);
}

int balloon_resize(virDomainPtr dom, uint64_t old_mib, uint64_t new_mib, long deadline_ms, struct err *e)
{
    const bool shrinks = new_mib < old_mib;
    uint64_t mib = 0;
    long changed_ms;

    if (set_target(dom, new_mib) < 0) {
        return err_set(e, RC_FAILED, "%s", virt_why());
    }
    for (changed_ms = monotonic_ms(); monotonic_ms() < changed_ms + STALL_MS; ocf_sleep_ms(POLL_MS)) {
        uint64_t actual = virt_memory_stat(dom, VIR_DOMAIN_MEMORY_STAT_ACTUAL_BALLOON) / KIB_OF_MIB;

        if (actual == new_mib || (!shrinks && actual > new_mib)) {
            return RC_OK;
        }
        if (actual != 0 && actual != mib) {
            mib = actual;
            changed_ms = monotonic_ms();
        }
        if (monotonic_ms() >= deadline_ms || bounded_cancelled()) {
            return err_set(e, RC_BUSY,
                           "the guest has not finished the change, and has %" PRIu64 " MiB so far", mib);
        }
    }
    if (shrinks) {
        (void)set_target(dom, old_mib);
    }
    return err_set(e, RC_FAILED, "the guest stayed at %" PRIu64 " MiB: %s", mib,
                   shrinks && mib < old_mib ? "it may be using that memory" : "it may lack a balloon driver");
}
